#!/usr/bin/env python3.15
"""Compares the simulator's own CPU time per event with that of a bare round trip over pipes.

  speed.py SIMULATOR COMMAND SEEDS

Both are the user and system time of one process, without its children, divided by its calls of
write(2). The simulator makes one for each line that it sends to a node. Needs two CPUs and `cc`.
"""

import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROUND_TRIPS = "20000"


def measure(*arguments: str) -> tuple[float, float]:
    """Returns the microseconds of CPU time per write, and the seconds that have elapsed."""
    start = time.monotonic()
    with subprocess.Popen(arguments, stdout=subprocess.DEVNULL) as process:
        # Until it is reaped, /proc still has the counters of its only thread.
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        thread = Path(f"/proc/{process.pid}/task/{process.pid}")
        nanoseconds = int((thread / "schedstat").read_text().split()[0])
        counters = dict(line.split(": ") for line in (thread / "io").read_text().splitlines())
    if process.returncode != 0:
        sys.exit(f"failed: {' '.join(arguments)}")
    return nanoseconds / 1000 / int(counters["syscw"]), time.monotonic() - start


def main(simulator: str, command: str, seeds: str) -> None:
    first, second = sorted(os.sched_getaffinity(0))[:2]
    with tempfile.TemporaryDirectory() as folder:
        bare = f"{folder}/round_trip"
        subprocess.run(["cc", "-O2", "-o", bare, Path(__file__).with_name("round_trip.c")],
                       check=True)
        for name, own, others in (("one CPU", f"{first}", f"{first}"),
                                  ("two CPUs", f"{first}", f"{second}"),
                                  ("not pinned", f"{first},{second}", f"{first},{second}")):
            pinned, prefix = ("taskset", "-c", own), f"taskset -c {others} "
            before, _ = measure(*pinned, bare, prefix + "cat", ROUND_TRIPS)
            event, seconds = measure(*pinned, simulator, "hashes", f"--exec={prefix}{command}",
                                     f"--seeds={seeds}")
            after, _ = measure(*pinned, bare, prefix + "cat", ROUND_TRIPS)
            print(f"{name}: {event:.1f} µs per event; a round trip {before:.1f} µs before and "
                  f"{after:.1f} µs after; {int(seeds) / seconds:.1f} seeds per second", flush=True)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])

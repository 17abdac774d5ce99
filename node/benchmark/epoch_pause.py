#!/usr/bin/env python3.15
"""For how long a membership change pauses the writes of a bracha cluster.

Four nodes with TLS hold --keys values of 100 bytes. One client writes at node 1 in a closed loop,
and reconnects after any error. The pause is the longest time between two acknowledgements.
"""

import argparse
import contextlib
import itertools
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from endpoint_cluster import wait_for  # noqa: E402
from epoch_cluster import EpochCluster  # noqa: E402


def measure(cluster: EpochCluster, verb: str, node: int) -> float:
    times: list[float] = []
    stopped = threading.Event()

    def write() -> None:
        while not stopped.wait(0.01):
            with contextlib.suppress(OSError):
                redis = cluster.redis(1)
                while not stopped.wait(0.002):
                    redis('SET', 'probe', len(times))
                    times.append(time.monotonic())

    client = threading.Thread(target=write)
    client.start()
    try:
        wait_for('a write before the change', lambda: times)
        cluster.change(verb, node)
        count = len(times)
        wait_for('a write after the change', lambda: len(times) > count)
    finally:
        stopped.set()
        client.join()
    return max(after - before for before, after in itertools.pairwise(times))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--keys', type=int, default=100_000)
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    args = parser.parse_args()
    with EpochCluster(args.distdb) as cluster:
        cluster.found(4)
        cluster.start_all(1, 2, 3, 4)
        print(f'writing {args.keys:,} keys', file=sys.stderr)
        redis = cluster.redis(1)
        for first in range(0, args.keys, 1000):
            keys = range(first, min(first + 1000, args.keys))
            redis('MSET', *(word for key in keys for word in (f'key:{key}', 'v' * 100)))
        for verb, node in ('add', 5), ('remove', 4), ('replace', 3):
            if verb == 'replace':
                cluster.kill(node)
            print(f'members {verb} {node}: {measure(cluster, verb, node):.2f} s', flush=True)


if __name__ == '__main__':
    main()

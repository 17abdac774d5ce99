#!/usr/bin/env python3.15
"""Measures what observers add to the cost of a write, and the latency of requests at an observer.

  ./bazelw run //node/benchmark:observers -- [--observers=8] [--distdb=PROGRAM]

For each mode, two clusters run side by side, one of them with observers. One client writes 256
bytes at the leader, and waits for each reply. The clusters alternate, and the table shows the
median of the rounds. `voter CPU` is the CPU time of all voters per request. Observers run on the
same machine, so they compete with the voters for CPU and disk.
"""

import argparse
import os
import statistics
import subprocess
import sys
import time
from pathlib import Path

from cluster import PATIENCE, Client, Cluster, wait_until

TURNS = 7
REQUESTS = 1000  # In each turn.
VALUE = 'v' * 256


def add_observer(cluster: Cluster) -> int:
    """Returns its port for clients."""
    folder = f'--dir={cluster.data}'
    with subprocess.Popen([cluster.program, 'members', 'add', '--observer', folder],
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as command:
        assert command.stdout is not None
        command.stdout.readline()  # Its files are written.
        cluster.start(len(cluster.processes))
        if command.wait(PATIENCE) != 0:
            raise SystemExit('an observer could not be added')
    address = cluster.ask(0, 'DISTDB.MEMBERS').splitlines()[-1].split()[1]
    return int(address.rpartition(':')[2])


def processor_seconds(cluster: Cluster) -> float:
    """Of all threads of all voters."""
    voters = [cluster.processes[node] for node in range(cluster.nodes)]
    return sum(int(path.read_text().split()[0]) for process in voters
               for path in Path(f'/proc/{process.pid}/task').glob('*/schedstat')) / 1e9


def turn(cluster: Cluster, port: int, writes: bool) -> tuple[float, float]:
    """The median wait and the voters' processor time, in milliseconds for a request."""
    client = Client(port)
    before = processor_seconds(cluster)
    waits = []
    for key in map(str, range(REQUESTS)):
        begun = time.perf_counter()
        answer = client.ask('SET', key, VALUE) if writes else client.ask('GET', key)
        waits.append(time.perf_counter() - begun)
        if answer != ('+OK' if writes else VALUE):
            raise SystemExit(f'unexpected reply: {answer}')
    spent = processor_seconds(cluster) - before
    client.close()
    return 1000 * statistics.median(waits), 1000 * spent / REQUESTS


def port_of_leader(cluster: Cluster) -> int:
    wait_until(lambda: cluster.leader() is not None, 'all voters are up with a leader')
    return cluster.ports[int(cluster.status(0)['leader']) - 1]


def measure(program: str, mode: str, nodes: int, observers: int) -> None:
    with Cluster(program, mode, nodes, []) as plain, Cluster(program, mode, nodes, []) as observed:
        for cluster in (observed, plain):
            cluster.start_all()
            port_of_leader(cluster)
            if cluster is observed:  # Before the other one takes the next ports.
                ports = [add_observer(observed) for _ in range(observers)]
        rows = {'write, no observer': (plain, port_of_leader(plain), True),
                f'write, {observers} observers': (observed, port_of_leader(observed), True),
                'write at an observer': (observed, ports[0], True),
                'read at an observer': (observed, ports[0], False)}
        turns = [{name: turn(*row) for name, row in rows.items()} for _ in range(TURNS)]
    for name in rows:
        wait, spent = (statistics.median(each[name][i] for each in turns) for i in (0, 1))
        print(f'{mode:<9}{name:<24}{wait:>7.2f} ms{spent:>9.2f} ms', flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--observers', type=int, default=4, help='number of observers')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    args = parser.parse_args()
    if not 1 <= args.observers <= 60:
        parser.error(f'--observers={args.observers}: must be 1 to 60')
    if not Path(args.distdb).exists():
        parser.error(f'--distdb={args.distdb}: no such file')
    print(f'{"latency":>43}{"voter CPU":>12}', flush=True)
    for mode, nodes in (('raft', 3), ('ordered', 4)):
        measure(os.path.abspath(args.distdb), mode, nodes, args.observers)
    return 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Measures how long writes stall when the leader fails, over many rounds with real nodes.

  ./bazelw run //node/benchmark:failover -- [--mode=raft] [--times=100] [--election_timeout=500ms]
  ./bazelw run //node/benchmark:failover -- --mode=ordered --liar --times=10

A client writes sequentially at a follower. The stall is the longest time between two of its
acknowledgements. In half of the rounds the leader's process is killed. In the others it is paused,
as if its machine had lost power: its links stay open but silent. Every acknowledged write is read
back at the end.

With --liar the leader turns Byzantine instead, with one strategy after the other. The client then
writes at a node that the attack targets.
"""

import argparse
import os
import statistics
import sys
import threading
import time
from itertools import pairwise
from pathlib import Path

from cluster import Client, Cluster, wait_until

NODES = {'raft': 3, 'ordered': 4}
LIAR = 3
LIED_TO = 1
TRICKS = ('two_logs', 'silence', 'leaves_out', 'slow')  # Those of a leader.


class Writer:
    """Writes at one node until it is stopped, and notes when each answer came."""

    def __init__(self, port: int, name: str) -> None:
        self.port = port
        self.name = name
        self.answered: list[str] = []
        self.times: list[float] = []
        self.stopping = False
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self) -> None:
        client = Client(self.port)
        number = 0
        while not self.stopping:
            key = f'{self.name}-{number}'
            if client.ask('SET', key, key) == '+OK':
                self.answered.append(key)
                self.times.append(time.monotonic())
            number += 1
        client.close()

    def await_answers(self, more: int) -> None:
        goal = len(self.times) + more
        wait_until(lambda: len(self.times) >= goal, 'writes are acknowledged')

    def stop(self) -> None:
        self.stopping = True
        self.thread.join()

    def gap(self) -> float:
        """The longest time between two answers, in milliseconds."""
        return 1000 * max(b - a for a, b in pairwise(self.times))


def one_gap(cluster: Cluster, number: int, kills: bool) -> tuple[float, list[str]]:
    """A leader goes and comes back: the gap, and the keys that were answered."""
    wait_until(lambda: cluster.leader() is not None, 'all nodes are up with a leader')
    leader = cluster.leader()
    assert leader is not None
    writer = Writer(cluster.ports[(leader - 1) % cluster.nodes], f'round-{number}')
    try:
        writer.await_answers(50)
        (cluster.kill if kills else cluster.pause)(leader)
        writer.await_answers(50)
    finally:
        writer.stop()
        if leader in cluster.processes:
            cluster.go_on(leader)
        else:
            cluster.start(leader)
    return writer.gap(), writer.answered


def gap_of_trick(cluster: Cluster, number: int, trick: str) -> tuple[float, list[str]]:
    """The liar leads, and begins to lie: the gap, and the keys that were answered."""
    writer = Writer(cluster.ports[LIED_TO], f'round-{number}')
    try:
        while cluster.leader() != LIAR:
            cluster.operate('lead', str(LIAR + 1))
            writer.await_answers(50)
        (cluster.data / 'trick').write_text(trick)
        writer.await_answers(50)
    finally:
        writer.stop()
        (cluster.data / 'trick').unlink(missing_ok=True)
    return writer.gap(), writer.answered


def show(name: str, gaps: list[float]) -> None:
    if not gaps:
        return
    ordered = sorted(gaps)
    late = ordered[min(len(ordered) - 1, int(0.9 * len(ordered)))]
    print(f'{name:<28}{len(gaps):>6}{statistics.median(gaps):>10.0f} ms{late:>9.0f} ms'
          f'{ordered[-1]:>9.0f} ms')


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--mode', default='raft', choices=list(NODES))
    parser.add_argument('--times', type=int, default=100, help='rounds per kind of failure')
    parser.add_argument('--election_timeout', default='', help='passed to `distdb serve`')
    parser.add_argument('--liar', action='store_true', help='a Byzantine leader (mode ordered)')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    args = parser.parse_args()
    if args.times < 1:
        parser.error(f'--times={args.times}: must be at least 1')
    if args.liar and args.mode != 'ordered':
        parser.error('--liar needs --mode=ordered')
    if not Path(args.distdb).exists():
        parser.error(f'--distdb={args.distdb}: no such file')
    flags = [f'--election_timeout={args.election_timeout}'] if args.election_timeout else []
    kinds = TRICKS if args.liar else ('killed', 'paused, links open')
    gaps: dict[str, list[float]] = {kind: [] for kind in kinds}
    answered: list[str] = []
    with Cluster(os.path.abspath(args.distdb), args.mode, NODES[args.mode], flags) as cluster:
        cluster.start_all()
        if args.liar:
            cluster.kill(LIAR)
            cluster.programs[LIAR] = 'node/testing/lying_node'
            cluster.start(LIAR)
            wait_until(lambda: cluster.leader() is not None, 'all nodes are up with a leader')
        rounds = list(kinds) * args.times
        try:
            for number, kind in enumerate(rounds):
                gap, keys = (gap_of_trick(cluster, number, kind) if args.liar else
                             one_gap(cluster, number, kills=kind == kinds[0]))
                gaps[kind].append(gap)
                answered += keys
                print(f'\r{number + 1} of {len(rounds)} rounds done', end='', file=sys.stderr)
        except KeyboardInterrupt:
            pass
        print(file=sys.stderr)
        wait_until(lambda: cluster.leader() is not None, 'all nodes are up again')
        client = Client(cluster.ports[0])
        lost = [key for key in answered if client.ask('GET', key) != key]
        client.close()
    print(f'{"write stall, by leader fault":<28}{"runs":>6}{"median":>13}{"p90":>12}{"max":>12}')
    for kind in kinds:
        show(f'Byzantine: {kind}' if args.liar else kind, gaps[kind])
    print(f'{len(answered)} writes acknowledged, {len(lost)} of them lost')
    return 1 if lost else 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Measures the cost of slow links between machines, with real nodes in network namespaces.

  ./bazelw run //node/benchmark:slow_links -- [--mode=raft] [--mbit=1,16,100] [--ms=5,50,200]
                                              [--loss=0,1] [--distdb=PROGRAM]

A node that was down catches up on as much data as its link carries in five seconds. Then a follower
is sent large values, each of which occupies a link for half a second. Traffic includes all headers,
and is shown as a multiple of the bytes that must cross. Needs root, iproute2 and Debian's
redis-tools; if the kernel has no netem, also vde-switch and vde-wirefilter for delay and loss.
"""

import argparse
import contextlib
import itertools
import os
import statistics
import sys
import time
from pathlib import Path

from cluster import Client, Cluster, wait_until
from slow_network import CONTROL, PEERS, Line, Network, enter_own_network

PORT = 7001
SECONDS = 5
SIZE = 2000
VALUES = 5
VALUE_MAX = 8 * 2**20


class SlowCluster(Cluster):
    """A cluster, one node on each machine."""

    def __init__(self, program: str, mode: str, network: Network) -> None:
        super().__init__(program, mode, network.machines, ['--listen_host=0.0.0.0'])
        self.network = network

    def start_all(self) -> None:
        hosts = ','.join(f'{PEERS}{node + 1}' for node in range(self.nodes))
        self.operate('init', f'--hosts={hosts}', f'--mode={self.mode}', '--open_to_all',
                     f'--value_max={VALUE_MAX // 2**20}MiB')
        for node in range(self.nodes):
            self.configure(node, 'request_timeout_ms: 30000\n')
            self.start(node)

    def command(self, node: int) -> list[str]:
        return [*self.network.on(node), *super().command(node)]

    def client(self, node: int) -> Client:
        return Client(PORT, host=f'{CONTROL}{node + 1}')

    def are_up(self) -> bool:
        return all(self.status(node).get('nodes_up') == str(self.network.machines)
                   for node in range(self.network.machines))

    def keys(self, node: int) -> int:
        return int(self.status(node).get('keys', '0').split()[0])

    def term(self) -> int:
        return int(self.status(0).get('term', '0').split()[0])

    def follower(self) -> int:
        leader = self.status(0).get('leader', '')
        return 1 if leader == '1' else 0


def random_text(size: int) -> str:
    return os.urandom(size // 2).hex()


def write_without_last(nodes: SlowCluster, line: Line) -> int:
    """Writes what takes the line SECONDS to a node that is away; then lines are slow."""
    count = line.megabits * 125_000 * SECONDS // SIZE
    nodes.kill(nodes.network.machines - 1)
    client = nodes.client(0)
    for first in range(0, count, 500):
        keys = range(first, min(first + 500, count))
        words = [word for key in keys for word in (f'key-{key}', random_text(SIZE))]
        answer = client.ask('MSET', *words)
        if answer != '+OK':
            raise SystemExit(f'a write was refused before the links were limited: {answer}')
    nodes.network.slow(line)
    # To lay the lines takes a moment, in which a leader may be lost.
    wait_until(lambda: client.ask('SET', 'slow', 'yes') == '+OK', 'the nodes accept writes again')
    client.close()
    return count


def catch_up(nodes: SlowCluster, count: int, patience: float) -> tuple[str, str]:
    """How long the last node takes to have all, and how often that has crossed."""
    last = nodes.network.machines - 1
    received = nodes.network.received(last)
    keys = nodes.keys(0)
    begun = time.monotonic()
    nodes.start(last)
    while (has := nodes.keys(last)) < keys and time.monotonic() - begun < patience:
        time.sleep(0.1)
    took = time.monotonic() - begun
    ratio = (nodes.network.received(last) - received) / (count * SIZE)
    return (f'{took:.1f} s' if has >= keys else f'only {100 * has // keys}% after {took:.0f} s',
            f'{ratio:.2f}')


def write_large(nodes: SlowCluster, line: Line, copies: int) -> tuple[str, str]:
    """How long large writes take, and how much of it crosses beside what must."""
    size = min(line.megabits * 125_000 // 2, VALUE_MAX)
    value = random_text(size)
    client = nodes.client(nodes.follower())
    machines = range(nodes.network.machines)
    before = sum(nodes.network.sent(machine) for machine in machines)
    took = []
    for number in range(VALUES):
        begun = time.monotonic()
        if client.ask('SET', f'large-{number}', value) == '+OK':
            took.append(time.monotonic() - begun)
    client.close()
    time.sleep(2 * copies * size / (line.megabits * 125_000) + 1)  # For the last copies.
    ratio = (sum(nodes.network.sent(machine) for machine in machines) - before) / (
        VALUES * size * copies)
    median = f'{statistics.median(took):.1f} s' if took else 'none'
    return (median if len(took) == VALUES else f'{len(took)} of {VALUES}, {median}',
            f'{ratio:.2f}')


def measure(program: str, mode: str, line: Line, network: Network) -> str:
    with contextlib.ExitStack() as stack:
        stack.callback(network.free)
        nodes = stack.enter_context(SlowCluster(program, mode, network))
        nodes.start_all()
        wait_until(nodes.are_up, 'all nodes are up')
        client = nodes.client(0)
        wait_until(lambda: client.ask('SET', 'first', 'value') == '+OK', 'the nodes accept writes')
        client.close()
        count = write_without_last(nodes, line)
        before = nodes.term()
        caught, crossed = catch_up(nodes, count, patience=6 * SECONDS)
        # In mode raft to the leader and from there to the others, else to all others.
        copies = network.machines - (mode != 'raft')
        large, crossed_large = write_large(nodes, line, copies)
        elections = nodes.term() - before
    return f'| {line} | {caught} | {crossed} | {large} | {crossed_large} | {elections} |'


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(',')]


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--mode', default='raft', choices=['raft', 'bracha'])
    parser.add_argument('--mbit', type=numbers, default=[1, 16, 100], help='link rates in Mbit/s')
    parser.add_argument('--ms', type=numbers, default=[5, 50, 200], help='round-trip times in ms')
    parser.add_argument('--loss', type=numbers, default=[0, 1], help='packet loss in percent')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    args = parser.parse_args()
    if not Path(args.distdb).exists():
        parser.error(f'{args.distdb}: no such file')
    enter_own_network()
    print('| link | catches up after | traffic | a large write takes | traffic '
          '| elections |\n|---|---|---|---|---|---|', flush=True)
    network = Network(3 if args.mode == 'raft' else 4)
    lines = [Line(*line) for line in itertools.product(args.mbit, args.ms, args.loss)]
    for line in filter(network.can, lines):
        print(measure(os.path.abspath(args.distdb), args.mode, line, network), flush=True)
    if not all(map(network.can, lines)):
        print('skipped: links with delay or loss. This kernel has no netem; install vde-switch '
              'and vde-wirefilter', file=sys.stderr)
        return 3  # Incomplete, as for the simulator's campaigns.
    return 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Measures how fast a node catches up: four real nodes in mode bracha, in three rounds.

  ./bazelw run //node/benchmark:absence -- [--keys=1000000] [--gib=3]

First the last node is down while --gib GiB are written. Then it restarts with an empty disk. Then
it does so again, while one of the other three is Byzantine. After each round all its values are
compared with those of the first node; no client writes meanwhile. Values have 1,000 bytes.
"""

import argparse
import os
import sys
import threading
import time
from pathlib import Path

from cluster import Client, Cluster, wait_until

NODES = 4
LAST = NODES - 1
LIAR = 2
SIZE = 1000
BATCH = 500
WRITERS = 4


def key(number: int) -> bytes:
    return b'key:%012d' % number


def set_command(number: int, text: bytes) -> bytes:
    value = (text * (SIZE // len(text) + 1))[:SIZE]
    return b'*3\r\n$3\r\nSET\r\n$16\r\n%s\r\n$%d\r\n%s\r\n' % (key(number), SIZE, value)


def write(port: int, keys: range, text: bytes, failed: list[str]) -> None:
    """Writes each key once, in pipelines."""
    client = Client(port)
    for first in range(keys.start, keys.stop, BATCH):
        numbers = range(first, min(first + BATCH, keys.stop))
        client.socket.sendall(b''.join(set_command(number, text) for number in numbers))
        for _ in numbers:
            answer = client.file.readline()
            if answer != b'+OK\r\n':
                failed.append(answer.decode().strip())
    client.close()


def write_all(cluster: Cluster, keys: int, text: bytes) -> float:
    """At the first two nodes; returns how long it took."""
    begun = time.monotonic()
    failed: list[str] = []
    share = -(-keys // WRITERS)
    threads = [threading.Thread(target=write, args=(
        cluster.ports[writer % 2], range(writer * share, min(keys, (writer + 1) * share)), text,
        failed)) for writer in range(WRITERS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failed:
        raise SystemExit(f'{len(failed)} writes were refused; the first: {failed[0]}')
    return time.monotonic() - begun


def values(client: Client, numbers: range) -> bytes:
    """The whole answer to an MGET of these keys."""
    client.socket.sendall(b'*%d\r\n$4\r\nMGET\r\n' % (len(numbers) + 1) +
                          b''.join(b'$16\r\n%s\r\n' % key(number) for number in numbers))
    parts = [client.file.readline()]
    for _ in numbers:
        parts.append(client.file.readline())
        if not parts[-1].startswith(b'$-'):
            parts.append(client.file.read(int(parts[-1][1:]) + 2))
    return b''.join(parts)


def differing(cluster: Cluster, keys: int) -> int:
    """How many batches of keys the last node does not hold as the first one does."""
    clients = [Client(cluster.ports[0]), Client(cluster.ports[LAST])]
    batches = [range(first, min(first + BATCH, keys)) for first in range(0, keys, BATCH)]
    count = sum(1 for batch in batches if len({values(client, batch) for client in clients}) > 1)
    for client in clients:
        client.close()
    return count


def come_back(cluster: Cluster, name: str, keys: int) -> bool:
    """Starts the last node, and prints how long it takes to have all."""
    begun = time.monotonic()
    cluster.start(LAST)

    def is_whole() -> bool:
        return ('filling' not in cluster.status(LAST)
                and cluster.delivered(LAST) == cluster.delivered(0) != '')
    wait_until(is_whole, f'the node has caught up ({name})', patience=600)
    took = time.monotonic() - begun
    wrong = differing(cluster, keys)
    print(f'{name:<52}{took:>6.1f} s{"" if wrong == 0 else f"   {wrong} batches of keys differ"}')
    return wrong == 0


def lose_disk(cluster: Cluster) -> None:
    cluster.kill(LAST)
    cluster.lose_disk(LAST)


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--keys', type=int, default=1_000_000, help='number of keys')
    parser.add_argument('--gib', type=float, default=3, help='GiB written while a node is down')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--liar', default='node/testing/lying_node', help='the Byzantine binary')
    args = parser.parse_args()
    if args.keys < 1:
        parser.error(f'--keys={args.keys}: must be at least 1')
    for program in (args.distdb, args.liar):
        if not Path(program).exists():
            parser.error(f'{program}: no such file')
    with Cluster(os.path.abspath(args.distdb), 'bracha', NODES, []) as cluster:
        cluster.start_all()
        wait_until(lambda: cluster.status(0).get('nodes_up') == str(NODES), 'all nodes are up')
        took = write_all(cluster, args.keys, b'first')
        print(f'{args.keys} keys written in {took:.0f} s', file=sys.stderr)
        cluster.kill(LAST)
        rounds = max(1, round(args.gib * 2**30 / SIZE / args.keys))
        took = sum(write_all(cluster, args.keys, b'round %d ' % number) for number in range(rounds))
        print(f'{rounds * args.keys} writes while a node was down, in {took:.0f} s',
              file=sys.stderr)
        is_right = come_back(cluster, 'after downtime', args.keys)
        lose_disk(cluster)
        is_right &= come_back(cluster, 'after disk loss', args.keys)
        cluster.kill(LIAR)
        cluster.programs[LIAR] = os.path.abspath(args.liar)
        cluster.start(LIAR)
        lose_disk(cluster)
        is_right &= come_back(cluster, 'after disk loss, with a Byzantine peer', args.keys)
    return 0 if is_right else 1


if __name__ == '__main__':
    sys.exit(main())

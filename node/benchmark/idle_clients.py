#!/usr/bin/env python3.15
"""Measures a node's memory per idle client, and read latency while another client misbehaves.

  ./bazelw run //node/benchmark:idle_clients -- [--clients=10000] [--seconds=10]

First, thousands of clients connect, without TLS and then with it. Each reads a value of 10 kB and
stays idle. The growth of the node's private memory (/proc/PID/smaps_rollup) after the first hundred
clients is divided among the rest. With TLS, OpenSSL 3.0 keeps 13.5 KiB of it for the lifetime of a
connection.

Then 256 clients each read a small value 20 times a second. Their latency is shown alone, and while
one more client sends pipelines continuously, requests large values without reading them, or has
sent half a request. The last column is the share of time for which the node was runnable but waited
for a CPU: on a busy machine, that dominates the latencies.
"""

import argparse
import multiprocessing
import os
import re
import resource
import selectors
import socket
import ssl
import sys
import time
from collections.abc import Callable
from pathlib import Path

from cluster import Cluster, connect, wait_until

FIRST = 100  # Clients that are there before memory is measured.
MOST = 10_000
LARGE = 10_000
BUSY = 256
PAUSE = 0.05  # Seconds between two requests of a busy client.
ROUNDS = 10
OTHER_FILES = 300  # That the node opens or keeps room for, beside its clients.


def request(*words: str) -> bytes:
    return b''.join([b'*%d\r\n' % len(words)] +
                    [b'$%d\r\n%s\r\n' % (len(word), word.encode()) for word in words])


GET_SMALL = request('GET', 'small')
GET_LARGE = request('GET', 'large')


def raise_limit(clients: int) -> None:
    """Lets this process, and the node that it starts, open as many files as the system allows."""
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    spare = hard - clients - OTHER_FILES
    if hard != resource.RLIM_INFINITY and spare < 0:
        raise SystemExit(
            f'{clients} clients need {hard - spare} open files, but this system allows {hard}: '
            f'raise that limit (ulimit -Hn), or pass --clients={clients + spare}')


def start(cluster: Cluster) -> int:
    """The one node's process, with a small and a large value."""
    cluster.start_all()
    cluster.wait_for(0)
    client = cluster.client(0)
    wait_until(lambda: client.ask('MSET', 'small', 'v', 'large', 'v' * LARGE) == '+OK',
               'the node accepts writes')
    client.close()
    return cluster.processes[0].pid


def private_kib(process: int) -> int:
    text = Path(f'/proc/{process}/smaps_rollup').read_text()
    return sum(int(kib) for kib in re.findall(r'^Private_(?:Clean|Dirty): +(\d+)', text, re.M))


def processor_wait(process: int) -> float:
    """Seconds that its first thread was ready to run and did not."""
    return int(Path(f'/proc/{process}/schedstat').read_text().split()[1]) / 1e9


def idle_client(port: int, tls: ssl.SSLContext | None) -> socket.socket:
    client = connect(port, tls)
    client.sendall(GET_LARGE)
    missing = len(f'${LARGE}\r\n\r\n') + LARGE
    while missing > 0:
        answer = client.recv(missing)
        if not answer:
            raise SystemExit('the node closed a connection; its log may show why')
        missing -= len(answer)
    return client


def idle_cost(program: str, clients: int, with_tls: bool) -> float:
    """KiB of the node for each."""
    with Cluster(program, 'bracha', 1, [], with_tls) as cluster:
        process = start(cluster)
        if cluster.tls is not None:
            # What clients begin with, unless their system says otherwise.
            cluster.tls.set_groups('X25519')
        idle: list[socket.socket] = []
        before = 0
        while len(idle) < clients:
            if len(idle) == FIRST:
                before = private_kib(process)
            idle.append(idle_client(cluster.ports[0], cluster.tls))
            if len(idle) % 100 == 0:
                print(f'\r{len(idle)} of {clients} clients', end='', file=sys.stderr)
        print(file=sys.stderr)
        after = private_kib(process)
        for client in idle:
            client.close()
    return (after - before) / (clients - FIRST)


# --- Clients that go too far: each goes on until it is killed ---


def send_pipelines(port: int) -> None:
    client = connect(port)
    count = 50_000
    pipeline = GET_SMALL * count
    while True:
        client.sendall(pipeline)
        missing = len('$1\r\nv\r\n') * count
        while missing > 0:
            missing -= len(client.recv(min(missing, 1 << 20)))


def read_nothing(port: int) -> None:
    client = connect(port)
    client.settimeout(None)
    try:
        while True:
            client.sendall(GET_LARGE * 1000)
    except OSError:
        time.sleep(3600)  # It has been cut off.


def send_half(port: int) -> None:
    client = connect(port)
    client.sendall(request('SET', 'half', 'v' * 1_000_000)[:500_000])
    time.sleep(3600)


def latencies(port: int, seconds: float) -> list[float]:
    """Of all busy clients, in milliseconds."""
    found: list[float] = []
    with selectors.DefaultSelector() as selector:
        clients = [connect(port) for _ in range(BUSY)]
        sent = [0.0] * BUSY  # When; 0: it has its answer.
        for number, client in enumerate(clients):
            selector.register(client, selectors.EVENT_READ, number)
        begun = time.monotonic()
        due = [begun + PAUSE * number / BUSY for number in range(BUSY)]
        turn = 0
        while time.monotonic() < begun + seconds:
            # Each has its own moment, in the same order in every round.
            while due[turn] <= time.monotonic():
                if sent[turn] == 0:
                    sent[turn] = time.monotonic()
                    clients[turn].sendall(GET_SMALL)
                due[turn] += PAUSE
                turn = (turn + 1) % BUSY
            for key, _ in selector.select(max(0.0, due[turn] - time.monotonic())):
                clients[key.data].recv(100)
                found.append(1000 * (time.monotonic() - sent[key.data]))
                sent[key.data] = 0
        found += [1000 * (time.monotonic() - since) for since in sent if since > 0]
        for client in clients:
            client.close()
    return found


def show_latencies(program: str, seconds: float) -> None:
    cases: list[tuple[str, Callable[[int], None] | None]] = [
        ('(no extra client)', None), ('sends pipelines', send_pipelines),
        ('never reads its replies', read_nothing), ('sends half a request', send_half)]
    found: dict[str, list[float]] = {name: [] for name, _ in cases}
    waited = dict.fromkeys(found, 0.0)
    with Cluster(program, 'bracha', 1, []) as cluster:
        process = start(cluster)
        # In turns, as the machine may have other work at times.
        for name, misbehave in cases * ROUNDS:
            other = None
            if misbehave is not None:
                other = multiprocessing.Process(target=misbehave, args=(cluster.ports[0],))
                other.start()
            before = processor_wait(process)
            try:
                found[name] += latencies(cluster.ports[0], seconds / ROUNDS)
                waited[name] += processor_wait(process) - before
            finally:
                if other is not None:
                    other.kill()
                    other.join()
    print(f'\n{f"{BUSY} busy clients, and one that":<34}{"median":>10}{"p99":>10}{"max":>10}'
          f'{"CPU wait":>10}')
    for name, times in found.items():
        times.sort()
        shown = (times[len(times) // 2], times[int(0.99 * len(times))], times[-1])
        print(f'{name:<34}' + ''.join(f'{value:>7.2f} ms' for value in shown) +
              f'{100 * waited[name] / seconds:>9.0f}%')


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument('--clients', type=int, default=MOST, help='number of idle clients')
    parser.add_argument('--seconds', type=float, default=10, help='duration of each latency test')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    args = parser.parse_args()
    if not FIRST < args.clients <= MOST:
        parser.error(f'--clients={args.clients}: must be {FIRST + 1} to {MOST} (the node limit)')
    if not Path(args.distdb).exists():
        parser.error(f'--distdb={args.distdb}: no such file')
    raise_limit(args.clients)
    program = os.path.abspath(args.distdb)
    for with_tls in (False, True):
        cost = idle_cost(program, args.clients, with_tls)
        print(f'{args.clients} idle clients{" with TLS" if with_tls else ""}: {cost:.1f} KiB each',
              flush=True)
    show_latencies(program, args.seconds)
    return 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Checks that a cluster keeps etcd's consistency guarantees while faults are injected.

  ./bazelw run //node/clients:histories [-- --seconds=60 --nodes=3 --seed=7]

Clients at all nodes put, read, delete and compare-and-swap. Meanwhile one node after the other is
killed, paused or restarted. A watch at each node resumes where it was interrupted. The history must
be linearizable, which revisions make easy to check (history_rules.py).

--upgrade_from=PROGRAM starts with an older release, and upgrades it under that load. After each
step all nodes must have the same keys.

--etcd=PROGRAM tests etcd instead of distdb. Exits with 1 if a guarantee is violated.
"""

import argparse
import itertools
import random
import sys
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import python_packages

python_packages.use()

import grpc  # noqa: E402
from compare_session import OPTIONS  # noqa: E402
from etcd_messages import METHODS, Message  # noqa: E402
from etcd_servers import Distdb, Etcd, Faults, Servers, rolling_upgrade  # noqa: E402
from history_rules import Done, Event, Kind, find_mistake  # noqa: E402

CLIENTS = 2  # At each node.
KEYS = [b'a', b'b', b'c']
PATIENCE = 3.0  # Seconds for an answer; after that nobody knows whether it was done.
CATCH_UP = 60.0  # Seconds for the watches, once all nodes are well.
EQUAL = 0
BY_VALUE = 3
DELETE = 1


class Caller:

    def __init__(self, address: str) -> None:
        self.channel = grpc.insecure_channel(address, options=OPTIONS)

    def __call__(self, kind: str, timeout: float = PATIENCE, /, **fields: Any) -> Message:
        method = METHODS[kind]
        call = self.channel.unary_unary(method.path, method.request.SerializeToString,
                                        method.answer.FromString)
        return call(method.request(**fields), timeout=timeout)


class Watcher(threading.Thread):
    """Hears of all writes from one node, from the revision `first` on."""

    def __init__(self, address: str, first: int) -> None:
        super().__init__(daemon=True)
        self.address = address
        self.first = first
        self.events: list[Event] = []
        self.mistake = ''

    def run(self) -> None:
        method = METHODS['watch']
        while not self.mistake:
            start = self.events[-1].revision + 1 if self.events else self.first
            request = method.request(create_request={
                'key': b'\0', 'range_end': b'\0', 'start_revision': start})
            with grpc.insecure_channel(self.address, options=OPTIONS) as channel:
                call = channel.stream_stream(method.path, method.request.SerializeToString,
                                             method.answer.FromString)
                asked = threading.Event()
                try:
                    for answer in call(self.requests(request, asked)):
                        self.take(answer)
                except grpc.RpcError:
                    time.sleep(0.05)
                asked.set()

    @staticmethod
    def requests(first: Message, asked: threading.Event) -> Any:
        yield first
        asked.wait()  # The stream stays open.

    def take(self, answer: Message) -> None:
        if answer.canceled:
            self.mistake = f'a watch was canceled: {answer}'
        self.events += [Event(event.kv.mod_revision, event.kv.key,
                              None if event.type == DELETE else event.kv.value)
                        for event in answer.events]


class Client(threading.Thread):
    """Does one thing after the other until it is told to stop."""

    def __init__(self, name: str, address: str, seed: int, stopped: threading.Event) -> None:
        super().__init__(daemon=True)
        self.name = name
        self.call = Caller(address)
        self.random = random.Random(seed)
        self.stopped = stopped
        self.numbers = itertools.count()
        self.seen: dict[bytes, bytes] = {}
        self.done: list[Done] = []

    def run(self) -> None:
        while not self.stopped.is_set():
            key = self.random.choice(KEYS)
            # No other write has it. The longer ones stay in the write-ahead log.
            value = f'{self.name}.{next(self.numbers)}'.ljust(self.random.choice([0, 200])).encode()
            kind = self.random.choice([Kind.PUT, Kind.PUT, Kind.READ, Kind.READ, Kind.CHANGE,
                                       Kind.DELETE])
            begun = time.monotonic()
            try:
                done = self.do(kind, key, value)
            except grpc.RpcError:
                done = Done(kind, key, value)
                time.sleep(0.05)
            self.done.append(done._replace(begun=begun, ended=time.monotonic()))

    def do(self, kind: Kind, key: bytes, value: bytes) -> Done:
        if kind == Kind.PUT:
            return Done(kind, key, value, self.call('put', key=key, value=value).header.revision)
        if kind == Kind.DELETE:
            answer = self.call('delete', key=key)
            if answer.deleted:
                return Done(kind, key, None, answer.header.revision)
            return Done(Kind.READ, key, None, answer.header.revision)
        if kind == Kind.READ:
            answer = self.call('range', key=key)
            return self.read(key, answer, answer.header.revision)
        was = self.seen.get(key, b'?')
        answer = self.call('txn', compare=[{'key': key, 'result': EQUAL, 'target': BY_VALUE,
                                            'value': was}],
                           success=[{'request_put': {'key': key, 'value': value}}],
                           failure=[{'request_range': {'key': key}}])
        if answer.succeeded:
            return Done(kind, key, value, answer.header.revision, was)
        return self.read(key, answer.responses[0].response_range, answer.header.revision)

    def read(self, key: bytes, answer: Message, revision: int) -> Done:
        value = answer.kvs[0].value if answer.kvs else None
        self.seen[key] = value or b'?'
        return Done(Kind.READ, key, value, revision)


def have_same_keys(addresses: list[str]) -> bool:
    revision = Caller(addresses[0])('range', key=KEYS[0]).header.revision
    states = [Caller(address)('range', key=b'\0', range_end=b'\0', revision=revision).kvs
              for address in addresses]
    return all(state == states[0] for state in states)


def put_last(address: str, until: float) -> int:
    """Returns its revision. The node may still be recovering, and only a read can be retried."""
    call = Caller(address)
    while True:
        try:
            call('range', key=KEYS[0])
            break
        except grpc.RpcError:
            if time.monotonic() > until:
                raise
            time.sleep(0.05)
    return int(call('put', CATCH_UP, key=KEYS[0], value=b'last').header.revision)


def run(servers: Servers, seconds: float, seed: int, upgrade: Iterable[str]) -> str:
    """What is wrong, if anything is."""
    addresses = [f'127.0.0.1:{port}' for port in servers.ports]
    first = Caller(addresses[0])('put', key=KEYS[0], value=b'first').header.revision
    watchers = [Watcher(address, first) for address in addresses]
    stopped = threading.Event()
    clients = [Client(f'{node}.{number}', address, seed * 1000 + node * 10 + number, stopped)
               for node, address in enumerate(addresses) for number in range(CLIENTS)]
    for thread in (*watchers, *clients):
        thread.start()
    for step in upgrade:
        time.sleep(1)
        print(f'   {step}', flush=True)
        if not have_same_keys(addresses):
            return 'the nodes have different keys at the same revision'
    faults = Faults(servers)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(1)
        print(f'   {faults.strike()}, after '
              f'{sum(len(client.done) for client in clients):,} requests', flush=True)
    stopped.set()
    for client in clients:
        client.join()
    until = time.monotonic() + CATCH_UP
    last = put_last(addresses[0], until)
    for node, watcher in enumerate(watchers):
        while not watcher.events or watcher.events[-1].revision < last:
            if watcher.mistake or time.monotonic() > until:
                return f'node {node + 1}: {watcher.mistake or "its watch has stalled"}'
            time.sleep(0.05)
    done = [each for client in clients for each in client.done]
    answered = sum(each.revision is not None for each in done)
    print(f'{len(done):,} requests, {answered:,} acknowledged, {last - first:,} revisions')
    return find_mistake(done, [watcher.events for watcher in watchers], {b'first', b'last'})


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--seconds', type=float, default=60)
    parser.add_argument('--nodes', type=int)
    parser.add_argument('--seed', type=int, default=1)
    parser.add_argument('--etcd', help='test this etcd binary instead of distdb')
    parser.add_argument('--mode', choices=('raft', 'ordered'), default='raft')
    parser.add_argument('--upgrade_from', help='path of the distdb binary of an older release')
    options = parser.parse_args()
    program = str(Path('node/distdb').resolve())
    nodes = options.nodes or (4 if options.mode == 'ordered' else 3)
    with (Etcd(options.etcd, nodes) if options.etcd else
          Distdb(options.upgrade_from or program, nodes, mode=options.mode)) as servers:
        upgrade: Iterable[str] = ()
        if options.upgrade_from and isinstance(servers, Distdb):
            upgrade = rolling_upgrade(servers, program)
        mistake = run(servers, options.seconds, options.seed, upgrade)
    print(mistake or 'the history is linearizable, and all watches agree with it')
    return int(bool(mistake))


if __name__ == '__main__':
    sys.exit(main())

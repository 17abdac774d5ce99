#!/usr/bin/env python3.15
"""Sends the same random requests to etcd and to distdb, and compares all responses.

  ./bazelw run //node/clients:compare -- --etcd=PROGRAM [--requests=100000] [--seed=7]

There are few keys, revisions and leases, so that requests conflict. Both servers run on this
machine, and are removed at the end. Requests are sent in sequences, each starting from an empty
store. If the servers differ, the sequence is shrunk and printed, and can be replayed:

  ./bazelw run //node/clients:compare -- --etcd=PROGRAM --sequence=FILE

--faults compares the error codes of gRPC and JSON instead: without a quorum, at a partitioned or
starting node, and without space.

--other=PROGRAM compares with another etcd instead of distdb. --planted tests the comparison itself:
a proxy in front of etcd falsifies responses, and every kind of injected fault must be detected.
Exits with 1 if the servers differ.
"""

import argparse
import os
import sys
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

import python_packages

python_packages.use()

import grpc  # noqa: E402
from compare_draw import draw  # noqa: E402
from compare_faults import compare_faults  # noqa: E402
from compare_planted import FAULTS, Proxy  # noqa: E402
from compare_rules import refusal_of, rule_for  # noqa: E402
from compare_session import Session  # noqa: E402
from etcd_messages import Message, Step, read  # noqa: E402
from etcd_servers import Distdb, Etcd, Servers  # noqa: E402

SETTLE_EVERY = 50
LINE_LENGTH = 2000  # Of answers that are printed.
PATIENCE = 10.0  # Seconds for an answer.
LESS_PATIENCE = 2.0  # While looking for a shorter sequence, where silence is common.
SHORTENING_TIME = 60.0  # Seconds.


class Difference(NamedTuple):
    place: int  # Of the step.
    what: str
    etcd: str
    other: str

    def __str__(self) -> str:
        return (f'{self.what}\n  etcd:  {self.etcd[:LINE_LENGTH]}\n'
                f'  other: {self.other[:LINE_LENGTH]}')


class Comparison:

    def __init__(self, etcd: Servers, other: Servers, other_is_etcd: bool, verbose: bool,
                 proxy: str = '') -> None:
        self.servers = (etcd, other)
        self.addresses = (etcd.address, proxy or other.address)
        self.other_is_etcd = other_is_etcd
        self.verbose = verbose
        self.patience = PATIENCE
        self.is_over = False  # The sequence, before its end.
        self.requests = 0
        self.allowed: Counter[str] = Counter()  # By the name of the rule.

    def run(self, steps: list[Step]) -> Difference | None:
        self.is_over = False
        for server in self.servers:
            if not server.is_up(0):  # It crashed in an earlier sequence.
                server.begin_anew()
        with (self.begin(self.servers[0], self.addresses[0], True) as one,
              self.begin(self.servers[1], self.addresses[1], self.other_is_etcd) as two):
            for index, step in enumerate(steps):
                difference = self.settle(index, step, one, two) or self.send(index, step, one, two)
                if difference or self.is_over:
                    return difference
            return self.settle(len(steps), None, one, two)

    def begin(self, server: Servers, address: str, is_etcd: bool) -> Session:
        try:
            return Session(address, is_etcd, self.patience)
        except grpc.RpcError as error:
            raise SystemExit(f'{server.name} could not be reset for a sequence: {error}\n'
                             f'{server.last_words(0)}') from error

    def send(self, index: int, step: Step, one: Session, two: Session) -> Difference | None:
        self.requests += 1
        answer = two.send(step)
        if self.verbose:
            print(f'{step}\n    {answer}')
        refusal = refusal_of(step, answer)
        if refusal:  # So that the stores stay the same, etcd is not asked.
            self.allowed[refusal] += 1
            return None
        wanted = one.send(step)
        if wanted.is_lost and self.servers[0].has_crashed():
            self.allowed['etcd crashed, as it does when a transaction puts a key with '
                         'ignore_value or ignore_lease after deleting it'] += 1
            self.is_over = True
            return None
        if wanted == answer:
            return None
        rule = rule_for(step, wanted, answer)
        if rule is None:
            return Difference(index, str(step), str(wanted), str(answer))
        self.allowed[rule.name] += 1
        return None

    def settle(self, index: int, step: Step | None, one: Session, two: Session
               ) -> Difference | None:
        """Compares what watches tell: now and then, and before a compaction changes that."""
        if step and index % SETTLE_EVERY and step.kind != 'compact':
            return None
        told, also_told = one.settle(), two.settle()
        if told == also_told and not told.error:
            if step and step.kind == 'compact':
                forget_watches_behind(one, two)
            return None
        return Difference(index - 1, 'events of watches', str(told), str(also_told))


def forget_watches_behind(one: Session, two: Session) -> None:
    """A compaction would end those that have not caught up, and etcd does not tell which have."""
    for stream, also in zip(one.watches[1:], two.watches[1:], strict=True):
        for number in [number for number, watch in stream.watches.items()
                       if watch.is_behind or also.watches[number].is_behind]:
            stream.forget(number)
            also.forget(number)


# --- The shortest sequence ---

def simpler(message: Message) -> Iterator[Message]:
    """The message without a field, or a part of one."""
    for field, value in message.ListFields():
        copy = type(message)()
        copy.CopyFrom(message)
        copy.ClearField(field.name)
        yield copy
        parts = len(value) if isinstance(value, Sequence) and field.message_type else 0
        for index in range(parts):
            copy = type(message)()
            copy.CopyFrom(message)
            del getattr(copy, field.name)[index]
            yield copy
            for part in simpler(value[index]):
                copy = type(message)()
                copy.CopyFrom(message)
                getattr(copy, field.name)[index].CopyFrom(part)
                yield copy
        if field.message_type and not parts:
            for part in simpler(value):
                copy = type(message)()
                copy.CopyFrom(message)
                getattr(copy, field.name).CopyFrom(part)
                yield copy


class Shortening:

    def __init__(self, comparison: Comparison, steps: list[Step], found: Difference) -> None:
        self.comparison = comparison
        self.steps = steps
        self.found = found
        self.deadline = time.monotonic() + SHORTENING_TIME

    def still_differs(self, steps: list[Step]) -> bool:
        """Keeps these steps if they show a difference of the same kind."""
        found = self.comparison.run(steps) if time.monotonic() < self.deadline else None
        if found is None or found.what.split()[0] != self.found.what.split()[0]:
            return False
        self.steps = steps[:found.place + 1]
        self.found = found
        return True

    def run(self) -> None:
        if not self.still_differs(self.steps[:self.found.place + 1]):
            self.steps = []
            return
        self.comparison.patience = LESS_PATIENCE
        self.leave_out()
        self.simplify()
        self.leave_out()
        self.comparison.patience = PATIENCE

    def leave_out(self) -> None:
        size = max(len(self.steps) // 2, 1)
        while size:
            start = 0
            while start < len(self.steps):
                if not self.still_differs(self.steps[:start] + self.steps[start + size:]):
                    start += size
            size //= 2

    def simplify(self) -> None:
        for index in reversed(range(len(self.steps))):
            while index < len(self.steps) and any(
                    self.still_differs([*self.steps[:index], step._replace(message=message),
                                        *self.steps[index + 1:]])
                    for step in [self.steps[index]] for message in simpler(step.message)):
                pass


    def print(self) -> None:
        print('Shrunk sequence:' if self.steps else 'The difference did not reproduce.')
        for step in self.steps:
            print(f'  {step}')
        print(f'{self.found}\n', flush=True)


# --- The command ---

def report(comparison: Comparison, steps: list[Step], found: Difference) -> None:
    shortening = Shortening(comparison, steps, found)
    shortening.run()
    shortening.print()


def compare(comparison: Comparison, options: argparse.Namespace) -> int:
    """The number of sequences in which the servers differ."""
    failures = 0
    begun = told = time.monotonic()
    seed = options.seed
    while comparison.requests < options.requests and failures < options.failures:
        steps = draw(seed, options.length)
        found = comparison.run(steps)
        if found:
            failures += 1
            print(f'--seed={seed} differs at request {found.place + 1}.')
            sent = comparison.requests
            report(comparison, steps, found)
            comparison.requests = sent
        if time.monotonic() > told + 10:
            told = time.monotonic()
            print(f'{comparison.requests:,} requests in {told - begun:.0f} s', flush=True)
        seed += 1
    print(f'{comparison.requests:,} requests, {failures} sequences with a difference')
    for name, count in comparison.allowed.most_common():
        print(f'{count:8,} allowed: {name}')
    return failures


def find_planted(etcd: Servers, other: Servers, options: argparse.Namespace) -> int:
    """The number of faults that were not found."""
    missed = 0
    for fault in FAULTS:
        with Proxy(other.address, fault) as proxy:
            comparison = Comparison(etcd, other, True, options.verbose, proxy.address)
            found, seed = None, options.seed
            while not found and comparison.requests < options.requests:
                steps = draw(seed, options.length)
                found = comparison.run(steps)
                seed += 1
            requests = comparison.requests
            if not found:
                print(f'NOT FOUND in {requests:,} requests: {fault.name}', flush=True)
                missed += 1
                continue
            shortening = Shortening(comparison, steps, found)
            shortening.run()
            print(f'found after {requests} requests, shrunk to {len(shortening.steps)}: '
                  f'{fault.name}', flush=True)
            if options.verbose:
                shortening.print()
    return missed


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--etcd', default='etcd', help='path of the etcd binary')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--nodes', type=int, default=1, help='number of distdb nodes')
    parser.add_argument('--other', help='compare with this etcd binary instead of distdb')
    parser.add_argument('--faults', action='store_true', help='compare errors under faults')
    parser.add_argument('--planted', action='store_true', help='self-test with injected faults')
    parser.add_argument('--requests', type=int, default=20_000)
    parser.add_argument('--length', type=int, default=200, help='requests per sequence')
    parser.add_argument('--seed', type=int, default=1, help='seed of the first sequence')
    parser.add_argument('--failures', type=int, default=1, help='stop after this many differences')
    parser.add_argument('--sequence', type=Path, help='replay the printed requests in this file')
    parser.add_argument('--verbose', action='store_true', help='print each request and response')
    options = parser.parse_args()

    if options.faults:
        return 1 if compare_faults(options.etcd, options.distdb) else 0
    if options.planted:
        options.other = options.other or options.etcd
    other = Etcd(options.other) if options.other else Distdb(options.distdb, options.nodes)
    with Etcd(options.etcd) as etcd, other:
        if options.planted:
            return 1 if find_planted(etcd, other, options) else 0
        comparison = Comparison(etcd, other, bool(options.other), options.verbose)
        if not options.sequence:
            return 1 if compare(comparison, options) else 0
        # Bazel starts the program elsewhere.
        file = Path(os.environ.get('BUILD_WORKING_DIRECTORY', '')) / options.sequence
        steps = [read(line) for line in file.read_text().splitlines() if line.strip()]
        found = comparison.run(steps)
        print(found or 'no difference')
        return 1 if found else 0


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Runs up to 19 attacks by one Byzantine voter of four, while a client works through two endpoints.

The Byzantine voter is //node/testing:lying_node, with a real voter's key. It is made the leader
before each attack on the protocol. For the attacks on links, a mock with that key takes its place.
The client increments a counter at one endpoint and reads it at the other. Concurrent etcd clients
record a history, which must be linearizable. Exits with 1 if an attack succeeds or the history is
not linearizable.
"""

import argparse
import contextlib
import functools
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any

from endpoint_cluster import EndpointCluster, RedisError, wait_for
from endpoint_history import EndpointHistory
from link_attacks import BreachError, LinkAttacks, expect

VOTERS = (1, 2, 3, 4)


def is_refused(attempt: Callable[[], object], words: str) -> bool:
    try:
        attempt()
    except OSError as error:
        return words in str(error)
    return False


class Client(threading.Thread):
    """Its requests do not overlap, so each must see all earlier ones, and each write once."""

    def __init__(self, cluster: EndpointCluster) -> None:
        super().__init__(daemon=True)
        self.connections = [cluster.redis(5), cluster.redis(6)]
        self.rounds = 0
        self.longest = 0.0
        self.wrong = ''
        self.value = 0
        self.unanswered = 0  # These increments may still take effect.

    def ask(self, endpoint: int, command: str) -> None:
        begun = time.monotonic()
        while True:
            try:
                value = int(self.connections[endpoint](command, 'counter') or 0)
                break
            except RedisError as error:
                if not str(error).startswith(('TIMEOUT', 'TRYAGAIN')):
                    raise
                self.unanswered += command == 'INCR' and str(error).startswith('TIMEOUT')
        self.longest = max(self.longest, time.monotonic() - begun)
        late = value - self.value - (command == 'INCR')
        expect(0 <= late <= self.unanswered,
               f'the {command} reply {value} is consistent with the previous value {self.value}')
        self.value = value
        self.unanswered -= late

    def run(self) -> None:
        try:
            while True:
                self.ask(self.rounds % 2, 'INCR')
                self.ask(1 - self.rounds % 2, 'GET')
                self.rounds += 1
                time.sleep(0.01)
        except (OSError, BreachError) as error:
            self.wrong = str(error)

    def work(self, rounds: int) -> None:
        target = self.rounds + rounds
        wait_for('the client to make progress', lambda: self.wrong or self.rounds >= target)
        if self.wrong:
            raise BreachError(self.wrong)


class Drill:
    def __init__(self, cluster: EndpointCluster, byzantine: int) -> None:
        self.cluster = cluster
        self.byzantine = byzantine
        self.name = f'node {byzantine}'
        self.correct = sorted(cluster.processes)
        self.witness, _, self.straggler = self.correct[:3]
        self.app = cluster.redis(5)
        self.app('SET', 'owner', 'alice')
        self.client = Client(cluster)
        self.client.start()
        self.verdict: list[str] = []
        self.history = EndpointHistory(cluster)
        self.links = LinkAttacks(cluster, byzantine, lambda: self.client.work(5))

    @contextlib.contextmanager
    def attack(self, trick: str) -> Iterator[None]:
        cluster = self.cluster
        # It may still be catching up after its last attack.
        wait_for(f'{self.name} to become the leader', lambda: cluster.run(
            'lead', str(self.byzantine), '--yes', f'--dir={cluster.folder}').returncode == 0)
        self.client.work(2)
        (cluster.folder / 'trick').write_text(trick)
        try:
            yield
        finally:
            (cluster.folder / 'trick').unlink()

    def has_played(self, trick: str) -> bool:
        return f'has lied: {trick}' in self.cluster.log(self.byzantine).read_text()

    def endure(self, trick: str) -> None:
        wait_for(f'{self.name} to run the attack {trick}', lambda: self.has_played(trick))
        self.client.work(5)

    def play(self, *tricks: str) -> None:
        for trick in tricks:
            with self.attack(trick):
                self.endure(trick)

    def etcd(self, method: str, **fields: object) -> dict[str, Any]:
        return self.cluster.etcd(6, self.cluster.token(5), method, **fields)

    def status(self) -> dict[str, Any]:
        return self.cluster.status(self.witness)

    def lives(self, lease: str) -> bool:
        return self.etcd('lease/timetolive', ID=lease).get('TTL') != '-1'

    def outlast_lease(self) -> str:
        begun = time.monotonic()
        lease = self.etcd('lease/grant', TTL=2)['ID']
        wait_for('a lease to expire', lambda: not self.lives(lease))
        took = time.monotonic() - begun
        return expect(took >= 2, f'a 2 s lease expired after {took:.1f} s, not early')

    def memory(self) -> int:
        return max(int(self.cluster.status(node)['memory_used']) for node in self.correct) >> 20

    def block_leases(self) -> str:
        if self.byzantine in self.cluster.processes:
            self.cluster.kill(self.byzantine)
        outcome = self.outlast_lease()
        self.cluster.start(self.byzantine)
        wait_for(f'{self.name} to rejoin', lambda: self.cluster.status(self.byzantine)['healthy']
                 and all(each['up'] and not each['filling'] for each in self.status()['members']))
        return outcome

    def forge(self) -> str:
        self.play('overwrite', 'flush_all')
        expect(self.status().get('proven_faulty') == self.name,
               f'status reports {self.name} as faulty')
        return expect(self.app('GET', 'owner') == 'alice',
                      f'key unchanged; status reports {self.name} as faulty')

    def answer_falsely(self) -> str:
        self.play('fool_endpoints')
        return expect(self.app('GET', 'owner') == 'alice',
                      'endpoints apply only entries with 3 votes')

    def impersonate(self) -> str:
        cluster = self.cluster
        token, password = cluster.token(self.byzantine), cluster.password(self.byzantine)
        return expect(is_refused(lambda: cluster.redis(5, password), 'WRONGPASS')
                      and is_refused(lambda: cluster.etcd(5, token, 'kv/put', key='eA=='), '401'),
                      "endpoints reject the voters' password and token")

    def fill_memory(self) -> str:
        before = self.memory()
        self.play('fill_memory')
        return expect(self.app('EXISTS', 'junk0') == '0' and self.memory() < before + 50,
                      'none of its 100 MB is stored')

    def is_deposed_for(self, *tricks: str) -> str:
        for trick in tricks:
            with self.attack(trick):
                self.endure(trick)
                wait_for('a view change', lambda: self.status()['leader'] in self.correct)
        return 'a view change replaces it as leader'

    def expire_early(self) -> str:
        self.app('DEL', 'lock')
        lease = self.etcd('lease/grant', TTL=600)['ID']
        with self.attack('backdate'):
            wait_for('the lock to be acquired',
                     lambda: self.app('SET', 'lock', 'alice', 'EX', 60))
            self.endure('backdate')
        self.play('expire_early')
        return expect(self.app('SET', 'lock', 'bob', 'NX') is None and self.lives(lease),
                      'the lock keeps its owner; the lease stays alive')

    def extend_leases(self) -> str:
        with self.attack('extend_leases'):
            self.endure('extend_leases')
            return self.outlast_lease()

    def halt_writes(self) -> str:
        self.is_deposed_for('leaves_out', 'silence', *['long_logs'] * 5)
        return 'replaced as leader in each of 7 views'

    def block_reads(self) -> str:
        self.play('block_reads')
        return 'reads continue'

    def bloat_fetch(self) -> str:
        cluster, node = self.cluster, self.straggler
        self.app('DEL', 'lock')  # Its expiry would lower the count of keys.

        def fetches_from_it() -> bool:
            cluster.kill(node)
            for key in ['filler'] * 100 + [f'last-{time.time_ns()}']:
                wait_for('a write to succeed', functools.partial(self.app, 'SET', key, 'x'))
            cluster.start(node)
            target = cluster.status(5)['keys']
            wait_for(f'node {node} to catch up', lambda: cluster.status(node)['keys'] >= target)
            return self.has_played('bloat_fetch')

        with self.attack('bloat_fetch'):
            wait_for(f'node {node} to fetch entries from {self.name}', fetches_from_it)
        memory = cluster.redis(node)('INFO', 'memory') or ''
        peak = memory.split('used_memory_peak:')[1].split()[0]
        return expect(int(peak) >> 20 < 150,
                      f'node {node} catches up using {int(peak) >> 20} MiB (limit: 150)')

    def forge_backup(self) -> str:
        cluster = self.cluster
        real, forged = (f'{cluster.folder}/{name}-{time.time_ns()}' for name in ('real', 'forged'))
        cluster.run('backup', real, *cluster.flags(5)).check_returncode()
        self.client.work(5)
        cluster.run('backup', forged, *cluster.flags(self.byzantine)).check_returncode()
        cluster.operate('verify', real, '--node=5')
        done = cluster.run('verify', forged, f'--signature={real}.sig', '--node=5',
                           f'--dir={cluster.folder}')
        return expect(done.returncode == 1, '`distdb verify` rejects it')

    def equivocate(self) -> str:
        def proofs() -> list[str]:
            pattern = f'node-*/equivocation-of-{self.byzantine}'
            return [str(each) for each in self.cluster.folder.glob(pattern)]

        # A write that is under way may leave the voters without a vote for their forks.
        wait_for('a proof of equivocation', lambda: self.is_deposed_for('equivocate') and proofs())
        return expect(f'{self.name} equivocated' in self.cluster.operate('verify', proofs()[0]),
                      'replaced as leader; proof of equivocation saved')

    def deny(self) -> str:
        done = self.cluster.run('status', f'--dir={self.cluster.folder}')
        self.verdict = [line for line in done.stdout.splitlines()
                        if line.startswith(('healthy:', 'proven_faulty:', 'accusation_'))]
        return expect(done.returncode == 1 and f'proven_faulty: {self.name}' in self.verdict,
                      f'`distdb status` names {self.name}')

    def as_mock(self, attack: Callable[[], str]) -> str:
        if self.byzantine in self.cluster.processes:
            self.cluster.kill(self.byzantine)
            self.client.work(5)
        return attack()

    def run(self) -> int:
        """Returns how many attacks have succeeded."""
        rows: dict[str, Callable[[], str]] = {
            'block leases by staying offline': self.block_leases,
            'forge a write and a FLUSHALL': self.forge,
            'send false data to endpoints': self.answer_falsely,
            'impersonate a client': self.impersonate,
            'exhaust memory': self.fill_memory,
            'exhaust CPU': lambda: self.is_deposed_for('burn_cpu'),
            'expire a lock early': self.expire_early,
            'keep leases from expiring': self.extend_leases,
            'censor or stall writes': self.halt_writes,
            'stall reads': self.block_reads,
            'bloat a catch-up response': self.bloat_fetch,
            'forge a backup': self.forge_backup,
            'equivocate (sign two logs)': self.equivocate,
            'speak for a voter that is down': lambda: self.as_mock(self.links.forge_relay),
            'cut links by oversized relays': lambda: self.as_mock(self.links.oversize_relay),
            'claim that keys are in use': lambda: self.as_mock(self.links.claim_keys_in_use),
            'smuggle in a false membership': lambda: self.as_mock(self.links.disguise_record),
            'escape detection': self.deny,
            'stay linked after replacement': lambda: self.as_mock(self.links.outstay_replacement),
        }
        if self.byzantine != 1:  # A lagging node asks the voter with the lowest number first.
            del rows['bloat a catch-up response']
        print(f'{f"Byzantine {self.name} tries to":33}{"Result":46}Max client latency')
        breaches = 0
        for name, row in rows.items():
            print(f'{name:33}', end='', flush=True)
            self.client.longest = 0
            try:
                outcome = f'blocked: {row()}'
                self.client.work(1)
            except BreachError as error:
                outcome = f'SUCCEEDED: {error}'
                breaches += 1
            print(f'{outcome:57}{self.client.longest:5.2f} s', flush=True)
        print(f'{breaches} of {len(rows)} attacks succeeded. The client checked '
              f'{2 * self.client.rounds:,} replies.', flush=True)
        mistake = self.history.check()
        print(mistake or f'The history of {len(self.history.done):,} concurrent requests is '
              'linearizable, and the watches at both endpoints agree with it.', flush=True)
        print(f'Before {self.name} was replaced, `distdb status` said:', *self.verdict, sep='\n  ')
        return breaches + bool(mistake)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('--voter', type=int, choices=VOTERS, default=1, help='the Byzantine one')
    byzantine = parser.parse_args().voter
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    with EndpointCluster('node/distdb', endpoints=2) as cluster:
        cluster.programs[byzantine] = 'node/testing/lying_node'
        cluster.init()
        for node in sorted({*VOTERS, *cluster.endpoints} - {byzantine}):
            cluster.start(node)
        wait_for('the endpoints to accept writes', lambda: all(
            cluster.redis(node)('SET', 'counter', 0) for node in cluster.endpoints))
        return 1 if Drill(cluster, byzantine).run() else 0


if __name__ == '__main__':
    sys.exit(main())

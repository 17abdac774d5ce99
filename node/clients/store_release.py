#!/usr/bin/env python3.15
"""Kills clusters of a release under load, and archives them for released_data_test.py.

usage: node/clients/store_release.py RELEASE PROGRAM, in the root of the repository

A view change or a switch of the entry format is over within milliseconds. To stop inside one, this
lets only one node run at a time, and reads all logs after each turn.
"""

import contextlib
import dataclasses
import itertools
import json
import os
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
from collections.abc import Iterator
from http.client import HTTPException
from pathlib import Path

from launcher import wait_until
from stored_cluster import LEASE, Fixture, KeyValue, Recorded, StoredCluster, encoded, fixtures_of
from stored_logs import STATES

KEYS = [f'k{number:02}' for number in range(12)]
TURNS_MAX = 40
WRITERS_PER_NODE = 2
FAR_AWAY = 9_000_000_000  # Seconds: etcd's longest TTL, and as a Unix time the year 2255.
# Logs and address files keep these ports, and nodes dial them. So they lie outside the ranges from
# which tests take theirs.
BASE_PORT = 17401
ATTEMPTS = 8
TURN_SECONDS = 0.02
ROUNDS = 200


class Missed(Exception):
    """The cluster is not in the wanted state."""


class Writer(StoredCluster):
    """A new cluster of the release, and the record of what it acknowledges."""

    def __init__(self, program: str, fixture: Fixture) -> None:
        super().__init__(program, fixture)
        self.base = BASE_PORT
        self.ports = [BASE_PORT + 200 + node for node in self.nodes]
        self.recorded = Recorded()
        self.has_http = 'http_base_port' in self.run('help', 'init').stdout
        self.has_history = fixture.entry_format > 0 and fixture.release != 'f0ab888'

    def prepare(self) -> None:
        self.operate('init', f'--nodes={len(self.nodes)}', f'--mode={self.mode}',
                     f'--base_port={self.base}')
        self.fix_identity()
        if self.has_http:
            for node in self.nodes:
                self.configure(node, f'http_address: "127.0.0.1:{self.ports[node]}"\n')

    def serves(self, node: int) -> bool:
        with contextlib.suppress(OSError):
            self.redis(node, 'SET', f'up/{node}', 'yes')
            return True
        return False

    def put(self, node: int, key: str, value: str, **fields: str) -> KeyValue:
        if not self.has_history:
            self.redis(node, 'SET', key, value)
            return {'value': value}
        answer = self.call(node, 'kv/put', key=encoded(key), value=encoded(value), **fields)
        return {'value': value, 'mod_revision': answer['header']['revision']}

    def fill(self) -> None:
        """Writes each kind of data of this release, mode and format, until there is a snapshot."""
        recorded = self.recorded
        recorded.keys = {f'up/{node}': {'value': 'yes'} for node in self.nodes}
        if self.has_history:
            wait_until(self.grants_lease, 'the MVCC history has started')
            self.put(0, 'leased', 'first', lease=LEASE)
        if self.fixture.entry_format >= 2:
            self.add_access_rules()
        if self.has_http:
            self.redis(0, 'SET', 'expiring', 'later', 'EXAT', str(FAR_AWAY))
            recorded.keys['expiring'] = {'value': 'later'}
            recorded.expiry_times['expiring'] = self.redis(0, 'EXPIRETIME', 'expiring')
        self.put(0, 'deleted', 'soon')
        self.put_all(0)
        self.redis(0, 'DEL', 'deleted')
        for turn in range(1, TURNS_MAX):
            if self.has_history:
                # A node takes a snapshot only where that frees space.
                recorded.earlier_revision = int(recorded.keys[KEYS[-1]]['mod_revision'])
                recorded.earlier_keys = self.read_all(0, recorded.earlier_revision)
                self.call(0, 'kv/compaction', revision=recorded.earlier_revision)
            self.put_all(turn)
            if all(log.has_snapshot for log in self.logs()):
                break
        else:
            raise Missed('a node has taken no snapshot')
        if self.fixture.entry_format:
            recorded.keys = self.read_all(0)

    def put_all(self, turn: int) -> None:
        """Half of the values are long enough to stay in the log from entry format 4 on."""
        for number, key in enumerate(KEYS):
            value = f'{number}/{turn};' * (1 if number % 2 else 600)
            self.recorded.keys[key] = self.put(0, key, value)

    def grants_lease(self) -> bool:
        with contextlib.suppress(OSError):
            granted = self.call(0, 'lease/grant', TTL=FAR_AWAY, ID=LEASE)
            self.recorded.lease_ttls[LEASE] = granted['TTL']
            return True
        return False

    def add_access_rules(self) -> None:
        # Grants exclude replicated users, so the states of mode ordered share the two.
        if self.mode == 'ordered' and self.fixture.state in ('view_change', 'switch_on_two'):
            self.operate('grant', 'app', '--nodes=1,2,3,4', '--prefix=')
            self.recorded.grants = ['app']
            return
        self.call(0, 'auth/role/add', name='root')
        self.call(0, 'auth/user/add', name='root', password='secret')
        self.call(0, 'auth/user/grant', user='root', role='root')
        self.recorded.user_roles['root'] = ['root']
        self.recorded.passwords['root'] = 'secret'

    @contextlib.contextmanager
    def under_load(self) -> Iterator[None]:
        """Each write has its own key. All nodes are killed when the block ends."""
        def write(node: int, writer: int) -> None:
            for number in itertools.count():
                key, value = f'load/{node}.{writer}/{number}', f'{number};'
                self.recorded.unacknowledged[key] = value
                try:
                    acknowledged = self.put(node, key, value)
                    once = {'version': '1'} if self.has_history else {}
                    self.recorded.keys[key] = acknowledged | once
                    del self.recorded.unacknowledged[key]
                except OSError, HTTPException:
                    pass
                # The pause keeps the archives small.
                if is_over.wait(0.03) or not self.is_up(node):
                    return

        is_over = threading.Event()
        writers = [threading.Thread(target=write, args=each)
                   for each in itertools.product(self.nodes, range(WRITERS_PER_NODE))]
        for writer in writers:
            writer.start()
        try:
            self.await_writes()
            yield
        finally:
            for node in self.processes:
                self.pause(node)
            is_over.set()
            for node in list(self.processes):
                self.kill(node)
            for writer in writers:
                writer.join()

    def await_writes(self) -> None:
        wanted = len(self.recorded.keys) + 20
        wait_until(lambda: len(self.recorded.keys) >= wanted, 'more writes are acknowledged')

    def pause(self, node: int) -> None:
        """Returns once it has stopped, so that its log is still."""
        super().pause(node)
        stat = Path(f'/proc/{self.processes[node].pid}/stat')
        wait_until(lambda: stat.read_text().rpartition(') ')[2][0] == 'T', 'the node has stopped')

    def is_in_state(self) -> bool:
        return STATES[self.fixture.state](self.logs())

    def step_into_state(self) -> None:
        for node in self.processes:
            self.pause(node)
        for node in [*self.processes] * ROUNDS:
            self.go_on(node)
            time.sleep(TURN_SECONDS)
            self.pause(node)
            if self.is_in_state():
                return
        raise Missed('no turn has ended in that state')

    def leader(self) -> int:
        return int(self.status(0)['leader']) - 1 if self.fixture.entry_format else 0

    def kill_in_state(self) -> None:
        leader = self.leader()
        followers = [node for node in self.nodes if node != leader]
        with self.under_load():
            match self.fixture.state:
                case 'unequal_tails':
                    self.kill(followers[0])
                    self.await_writes()
                    self.step_into_state()
                case 'view_change':
                    self.kill(leader)
                    self.step_into_state()
                case 'switched':
                    self.operate('upgrade')
                    self.await_writes()
                case _:
                    with subprocess.Popen([self.program, 'upgrade', f'--dir={self.data}'],
                                          stderr=subprocess.DEVNULL) as upgrade:
                        try:
                            self.step_into_state()
                        finally:
                            upgrade.kill()
        if not self.is_in_state():
            raise Missed('the cluster has left that state')

    def add_to(self, archive: tarfile.TarFile) -> None:
        (self.data / 'recorded.json').write_text(json.dumps(dataclasses.asdict(self.recorded)))
        for file in sorted(self.data.rglob('*')):
            if file.is_file():
                member = tarfile.TarInfo(f'{self.fixture.name}/{file.relative_to(self.data)}')
                member.size = file.stat().st_size
                member.mode = file.stat().st_mode & 0o777
                with file.open('rb') as content:
                    archive.addfile(member, content)


def store(fixture: Fixture, program: str, archive: tarfile.TarFile) -> None:
    for _ in range(ATTEMPTS):
        with Writer(program, fixture) as cluster:
            try:
                cluster.start_all()
                cluster.fill()
                cluster.kill_in_state()
            except (Missed, OSError) as error:
                print(f'{fixture.name}: trying again after {error!r}', flush=True)
                continue
            cluster.add_to(archive)
            print(f'{fixture.name}: {len(cluster.recorded.keys)} keys, '
                  f'{len(cluster.recorded.unacknowledged)} writes unacknowledged', flush=True)
            return
    raise SystemExit(f'{fixture.name}: the cluster did not reach that state')


def main() -> None:
    if len(sys.argv) != 3:
        raise SystemExit(__doc__)
    release, program = sys.argv[1:]
    fixtures = fixtures_of(release)
    target = Path(fixtures[0].archive)
    if target.exists():
        raise SystemExit(f'{target} exists, and stored data never changes')
    with tempfile.TemporaryDirectory(dir=target.parent) as folder:
        draft = Path(folder, target.name)
        with tarfile.open(draft, 'w:xz') as archive:
            for fixture in fixtures:
                store(fixture, os.path.abspath(program), archive)
        draft.rename(target)


if __name__ == '__main__':
    main()

#!/usr/bin/env python3.15
"""Snapshots from real etcd into distdb and back, compared field by field.

ETCD and ETCDUTL name the programs of another release than Debian's."""

import base64
import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

from endpoint_cluster import EndpointCluster, wait_for
from etcd_servers import PATIENCE, Distdb, Etcd, Servers

DISTDB = os.path.abspath('node/distdb')
ETCD = os.environ.get('ETCD', '/usr/bin/etcd')
ETCDCTL = '/usr/bin/etcdctl'
ETCDUTL = os.environ.get('ETCDUTL', ETCDCTL)
ALL = {'key': b'\0', 'range_end': b'\0'}
ROOT = ('root', 'secret of root')
ALICE = ('alice', 'secret of alice')


def run(*words: object, stdin: bytes = b'', password: str = '') -> tuple[int, bytes, str]:
    done = subprocess.run([str(word) for word in words], input=stdin, capture_output=True,
                          env={**os.environ, 'ETCDCTL_API': '3', 'DISTDB_PASSWORD': password},
                          timeout=PATIENCE, check=False)
    return done.returncode, done.stdout, done.stderr.decode()


def succeed(*words: object, stdin: bytes = b'', password: str = '') -> str:
    """Returns the standard error."""
    code, _, errors = run(*words, stdin=stdin, password=password)
    assert code == 0, errors
    return errors


def addr(cluster: Distdb) -> str:
    return f'--addr=127.0.0.1:{cluster.base}'


class Client:
    """Of the JSON API. Bytes in a request are sent as base64."""

    def __init__(self, servers: Servers, user: tuple[str, str] | None = None) -> None:
        self.url = servers.urls[0]
        self.headers: dict[str, str] = {}
        if user:
            token = self('auth/authenticate', name=user[0], password=user[1])['token']
            self.headers = {'Authorization': token}

    def __call__(self, method: str, **fields: object) -> dict[str, Any]:
        body = json.dumps(fields, default=lambda raw: base64.b64encode(raw).decode())
        request = urllib.request.Request(f'{self.url}/v3/{method}', body.encode(), self.headers)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
                return dict(json.load(answer))
        except urllib.error.HTTPError as error:
            raise OSError(f'{method}: {error.read().decode()}') from None

    def revision(self) -> int:
        return int(self('kv/range', key=b'none')['header']['revision'])

    def state(self) -> dict[str, Any]:
        state: dict[str, Any] = {
            f'key {each["key"]}': each for each in self('kv/range', **ALL).get('kvs', [])}
        for each in self('lease/leases').get('leases', []):
            lease = self('lease/timetolive', ID=each['ID'], keys=True)
            state[f'lease {each["ID"]}'] = lease['grantedTTL'], sorted(lease.get('keys', []))
        for name in self('auth/user/list').get('users', []):
            state[f'user {name}'] = self('auth/user/get', name=name).get('roles')
        for name in self('auth/role/list').get('roles', []):
            state[f'role {name}'] = self('auth/role/get', role=name).get('perm')
        return state


def fill(etcd: Client) -> None:
    for lease, seconds in (7, 3600), (2**63 - 1, 7200), (-5, 900), (8, 600):
        etcd('lease/grant', ID=str(lease), TTL=seconds)
    for first in range(0, 3000, 100):  # Two levels of branch pages.
        etcd('kv/txn', success=[
            {'request_put': {'key': b'/k/%04d' % (i * 7 % 2000), 'value': b'%d,' % i * 40,
                             'lease': str((0, 0, 7, 2**63 - 1, -5)[i % 5])}}
            for i in range(first, first + 100)])
    etcd('kv/deleterange', key=b'/k/01', range_end=b'/k/02')
    etcd('kv/compaction', revision=etcd.revision() - 5, physical=True)
    for key, value in (b'/k/0150', b'again'), (b'\0\xff', b''), (b'large', os.urandom(1_400_000)):
        etcd('kv/put', key=key, value=value)
    etcd('kv/deleterange', key=b'/k/03', range_end=b'/k/04')


def add_users(etcd: Client) -> None:
    etcd('auth/role/add', name='app')
    etcd('auth/role/add', name='unused')
    for kind, key, end in (('READ', b'/k/', b'/k0'), ('WRITE', b'w', b''),
                           ('READWRITE', b'x', b'\0')):
        etcd('auth/role/grant', name='app', perm={'permType': kind, 'key': key, 'range_end': end})
    for (name, password), role in (ROOT, 'root'), (ALICE, 'app'):
        etcd('auth/user/add', name=name, password=password)
        etcd('auth/user/grant', user=name, role=role)
    etcd('auth/user/add', name='certified', options={'no_password': True})
    etcd('auth/enable')


class RestoredEtcd(Etcd):

    def __init__(self, snapshot: Path) -> None:
        super().__init__(ETCD)
        self.snapshot = snapshot

    def prepare(self) -> None:
        peer = f'http://127.0.0.1:{self.peers[0]}'
        succeed(ETCDUTL, 'snapshot', 'restore', self.snapshot, f'--data-dir={self.data}/0',
                '--name=e0', f'--initial-cluster=e0={peer}',
                f'--initial-advertise-peer-urls={peer}')


class FirstFormatCluster(Distdb):

    def prepare(self) -> None:
        super().prepare()
        self.config(0).write_text(re.sub('first_entry_format: .*', '', self.config(0).read_text()))


class EtcdFormatCluster(Distdb):

    def prepare(self) -> None:
        super().prepare()
        with self.config(0).open('a') as config:
            config.write('etcd_format_snapshots: true\n')


class MigrationTest(unittest.TestCase):
    folder: Path
    snapshot: Path
    state: dict[str, Any]
    revision: int

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.snapshot = cls.folder / 'snapshot.db'
        with Etcd(ETCD) as etcd:
            fill(Client(etcd))
            add_users(Client(etcd))
            root = Client(etcd, ROOT)
            cls.state, cls.revision = root.state(), root.revision()
            succeed(ETCDCTL, f'--endpoints={etcd.address}', '--user=' + ':'.join(ROOT), 'snapshot',
                    'save', cls.snapshot)

    def assert_same(self, servers: Servers) -> None:
        """As the etcd of setUpClass."""
        state = Client(servers, ROOT).state()
        self.assertGreater(len(state), 1800)
        self.assertEqual([name for name in state.keys() | self.state.keys()
                          if state.get(name) != self.state.get(name)], [])
        alice = Client(servers, ALICE)
        alice('kv/range', key=b'/k/0000')
        self.assertRaisesRegex(OSError, 'permission denied', alice, 'kv/put', key=b'/k/0000')
        self.assertRaisesRegex(OSError, 'user name is empty', Client(servers), 'kv/put', key=b'x')

    def assert_refused(self, message: str, cluster: Distdb, file: Path) -> None:
        code, _, errors = run(DISTDB, 'restore', file, addr(cluster))
        self.assertEqual(code, 2, errors)
        self.assertIn(message, errors)
        self.assertEqual(run(DISTDB, 'list', addr(cluster)), (0, b'', ''))

    def test_everything_moves_to_distdb_and_back(self) -> None:
        exported = self.folder / 'exported.db'
        with Distdb(DISTDB, nodes=4, mode='ordered') as cluster:
            succeed(DISTDB, 'restore', self.snapshot, addr(cluster))
            self.assert_same(cluster)
            root = Client(cluster, ROOT)
            revision = root.revision()
            self.assertGreater(revision, self.revision + 10**9)
            self.assertRaisesRegex(OSError, 'compacted', root, 'kv/range', key=b'x',
                                   revision=self.revision)
            self.assertEqual(succeed(DISTDB, 'backup', '--format=etcd', exported, addr(cluster),
                                     '--user=root', password=ROOT[1]), '')
        succeed(ETCDUTL, 'snapshot', 'status', exported)  # It checks the B+ tree.
        with RestoredEtcd(exported) as etcd:
            self.assert_same(etcd)
            root = Client(etcd, ROOT)
            self.assertEqual(root.revision(), revision)
            # These make bbolt merge the pages that distdb has written.
            root('kv/deleterange', key=b'/k/', range_end=b'/k/1999')
            root('kv/compaction', revision=revision + 1, physical=True)
            self.assertEqual(root('kv/range', **ALL)['count'], '3')

    def test_native_backups_carry_users_and_roles(self) -> None:
        native, saved = self.folder / 'native', self.folder / 'saved'
        with Distdb(DISTDB) as cluster:
            succeed(DISTDB, 'restore', '-', addr(cluster), stdin=self.snapshot.read_bytes())
            succeed(DISTDB, 'backup', native, addr(cluster), '--user=root', password=ROOT[1])
            succeed(ETCDCTL, f'--endpoints={cluster.address}', '--user=' + ':'.join(ROOT),
                    'snapshot', 'save', saved)
        for file in native, saved:
            with Distdb(DISTDB) as cluster:
                succeed(DISTDB, 'restore', file, addr(cluster))
                state = Client(cluster, ROOT).state()
                self.assertEqual(state.keys(), self.state.keys())
                for name in 'user alice', 'role app', 'lease 7':
                    self.assertEqual(state[name], self.state[name])

    def test_snapshot_save_can_return_etcds_format(self) -> None:
        saved = self.folder / 'saved.db'
        with EtcdFormatCluster(DISTDB) as cluster:
            succeed(DISTDB, 'restore', self.snapshot, addr(cluster))
            for client, error in ((Client(cluster, ALICE), 'permission denied'),
                                  (Client(cluster), 'user name is empty')):
                self.assertRaisesRegex(OSError, error, client, 'maintenance/snapshot')
            revision = Client(cluster, ROOT).revision()
            succeed(ETCDCTL, f'--endpoints={cluster.address}', '--user=' + ':'.join(ROOT),
                    'snapshot', 'save', saved)
        succeed(ETCDUTL, 'snapshot', 'status', saved)
        with RestoredEtcd(saved) as etcd:
            self.assert_same(etcd)
            self.assertEqual(Client(etcd, ROOT).revision(), revision)
        with Distdb(DISTDB) as cluster:
            succeed(DISTDB, 'restore', saved, addr(cluster))
            self.assert_same(cluster)

    def test_unread_snapshots_in_etcds_format_are_bounded_and_block_no_write(self) -> None:
        with EtcdFormatCluster(DISTDB) as cluster:
            client = Client(cluster)
            save = (ETCDCTL, f'--endpoints={cluster.address}', 'snapshot', 'save',
                    self.folder / 'bounded.db')
            succeed(*save)  # Of an empty store.
            succeed(ETCDUTL, 'snapshot', 'status', save[-1])
            for i in range(16):  # More than the socket buffers hold.
                client('kv/put', key=b'%d' % i, value=bytes(1_000_000))
            with contextlib.ExitStack() as stack:
                for _ in range(2):
                    reader = http.client.HTTPConnection(cluster.address, timeout=PATIENCE)
                    stack.callback(reader.close)
                    reader.request('POST', '/v3/maintenance/snapshot', '{}')
                    reader.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
                    self.assertIn(b'blob', stack.enter_context(reader.getresponse()).read(100))
                self.assertRaisesRegex(OSError, '2 snapshots already', client,
                                       'maintenance/snapshot')
                client('kv/put', key=b'meanwhile')
                succeed(*save)  # It retries until it gets the slot of a stalled one.
            self.assertIn('17 keys', succeed(DISTDB, 'restore', save[-1], '--dry_run'))

    def test_snapshot_save_fails_if_the_conversion_does(self) -> None:
        with EtcdFormatCluster(DISTDB) as cluster:
            (cluster.data / 'node-1').rename(cluster.data / 'elsewhere')
            code, _, errors = run(ETCDCTL, f'--endpoints={cluster.address}', 'snapshot', 'save',
                                  self.folder / 'failed.db')
            self.assertNotEqual(code, 0)
            self.assertIn('cannot create a temporary file', errors)

    def test_root_can_restore_a_snapshot_that_changes_its_password(self) -> None:
        with Distdb(DISTDB) as cluster:
            client = Client(cluster)
            client('auth/user/add', name='root', password='earlier')
            client('auth/user/grant', user='root', role='root')
            client('auth/enable')
            succeed(DISTDB, 'restore', self.snapshot, addr(cluster), '--user=root',
                    password='earlier')
            self.assert_same(cluster)

    def test_the_database_of_a_stopped_member_is_read(self) -> None:
        with Etcd(ETCD) as etcd, Distdb(DISTDB) as cluster:
            Client(etcd)('kv/put', key=b'a', value=b'b')
            state = Client(etcd).state()
            database = etcd.data / '0/member/snap/db'
            self.assert_refused('in use by etcd', cluster, database)
            etcd.end(0)
            self.assertIn('has no hash', succeed(DISTDB, 'restore', database, addr(cluster)))
            self.assertEqual(Client(cluster).state(), state)

    def test_nothing_is_written_from_a_corrupt_file_or_before_an_upgrade(self) -> None:
        whole, file = self.snapshot.read_bytes(), self.folder / 'corrupt.db'
        with FirstFormatCluster(DISTDB) as cluster:
            for message, content in (('truncated', whole[:len(whole) // 2]),
                                     ('hash does not match', whole.replace(b'again', b'Again')),
                                     ('distdb upgrade', whole)):
                file.write_bytes(content)
                self.assert_refused(message, cluster, file)
        self.assertIn('4 leases, 3 users and 2 roles',
                      succeed(DISTDB, 'restore', '-', '--dry_run', stdin=whole))
        self.assertIn('has no signature', run(DISTDB, 'verify', self.snapshot)[2])

    def test_a_mode_without_users_and_history(self) -> None:
        snapshot, exported = self.folder / 'small.db', self.folder / 'from-bracha.db'
        with Etcd(ETCD) as etcd:
            client = Client(etcd)
            client('lease/grant', ID=7, TTL=600)
            client('kv/put', key=b'leased', value=b'1', lease=7)
            client('kv/put', key=b'plain', value=b'2')
            add_users(client)
            succeed(ETCDCTL, f'--endpoints={etcd.address}', '--user=' + ':'.join(ROOT), 'snapshot',
                    'save', snapshot)
        with Distdb(DISTDB, mode='bracha') as cluster:
            self.assert_refused('would be open', cluster, snapshot)
            self.assertIn('skipped users: "alice"',
                          succeed(DISTDB, 'restore', snapshot, addr(cluster),
                                  '--allow_unauthenticated'))
            exported.write_bytes(run(DISTDB, 'backup', '--format=etcd', '-', addr(cluster))[1])
        with RestoredEtcd(exported) as etcd:
            leased, plain = Client(etcd)('kv/range', **ALL)['kvs']
            self.assertEqual((leased['value'], plain['value']), ('MQ==', 'Mg=='))
            self.assertNotIn('lease', plain)
            seconds = Client(etcd)('lease/timetolive', ID=leased['lease'])['grantedTTL']
            self.assertIn(int(seconds), range(500, 601))

    def test_under_grants_only_the_users_of_the_configuration_count(self) -> None:
        with EndpointCluster(DISTDB, endpoints=1) as cluster:
            cluster.init()
            for node in range(1, 6):
                cluster.start(node)
            wait_for('the endpoint', lambda: cluster.run('list', *cluster.flags(5)).returncode == 0)
            self.assertIn('a cluster with grants',
                          succeed(DISTDB, 'restore', self.snapshot, *cluster.flags(5)))
            errors = succeed(DISTDB, 'backup', '--format=etcd', self.folder / 'open.db',
                             *cluster.flags(5))
            self.assertIn('nor their passwords: "default"', errors)
            self.assertIn('etcd is open', errors)

    def test_a_backup_taken_during_a_restore_warns(self) -> None:
        with Distdb(DISTDB) as cluster:
            succeed(DISTDB, 'put', '__distdb__:restore-in-progress', '', addr(cluster))
            file = self.folder / 'partial'
            for words in (['backup', file, '--skip_damaged', addr(cluster)],
                          ['restore', file, '--dry_run']):
                self.assertIn('keys may be missing', succeed(DISTDB, *words))


if __name__ == '__main__':
    if not (os.path.exists(ETCD) and os.path.exists(ETCDCTL)):
        raise SystemExit('install etcd-server and etcd-client')
    unittest.main()

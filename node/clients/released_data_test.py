#!/usr/bin/env python3.15
"""What clusters of earlier releases have stored opens whole, before and after `distdb upgrade`.

`released_data_test.py --store RELEASE PROGRAM` wrote each archive, with that release's program.
"""

import base64
import contextlib
import json
import re
import subprocess
import sys
import tarfile
import unittest
import urllib.request

from etcd_servers import Distdb
from launcher import wait_until

NODES = {'raft': 3, 'ordered': 4, 'bracha': 5}
ENTRY_FORMATS = {'c7bae6b': {'raft': 2, 'ordered': 3}, '715b95d': {'raft': 4, 'ordered': 4},
                 'beb9458': {'raft': 4, 'ordered': 4, 'bracha': None}}
KEYS = 40
LEASE = '9'


def archive_of(release):
    return f'testdata/releases/{release}.tar.xz'


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def value_of(key, turn):
    """Half of them are long enough to stay in the log from entry format 4 on."""
    return encoded(f'{key}/{turn};' * (1 if key % 2 else 600))


class Stored(Distdb):
    """Has the identity and the settings under which the archive was written."""

    def __init__(self, program, release, mode, unpacks=True):
        super().__init__(program, NODES[mode], mode=mode)
        self.release = release
        self.entry_format = ENTRY_FORMATS[release][mode]
        self.nodes = range(len(self.ports))
        self.unpacks = unpacks

    def prepare(self):
        super().prepare()
        edits = {r'cluster_id: .*': 'cluster_id: 7 segment_bytes: 65536 snapshot_log_bytes: 65536',
                 r'first_entry_format: .*': f'first_entry_format: {self.entry_format}',
                 r'value_bytes_max: .*': ''}
        for number, key in enumerate(sorted(self.data.glob('**/*.pem')), 1):
            drawn = self.public_key(key)
            lines = key.read_text().splitlines()
            lines[1] = base64.b64encode(
                base64.b64decode(lines[1])[:-32] + bytes([number]) * 32).decode()
            key.write_text('\n'.join(lines) + '\n')
            edits[re.escape(drawn)] = self.public_key(key)
        for config in map(self.config, self.nodes):
            for old, new in edits.items():
                config.write_text(re.sub(old, new, config.read_text()))
        if self.unpacks:
            subprocess.run(['tar', '-xf', archive_of(self.release), '-C', self.data,
                            '--strip-components=1', self.mode], check=True)
        for members in self.data.glob('node-*/members'):
            ports = iter([self.base + node + above for node in self.nodes for above in (100, 0)])
            members.write_text(re.sub(r'(?<=127\.0\.0\.1:)\d+',
                                      lambda _, ports=ports: str(next(ports)), members.read_text()))

    def public_key(self, key):
        return re.findall(r'ed25519:[^"\s]+', self.output('key', str(key)))[0]

    def call(self, node, method, **fields):
        request = urllib.request.Request(f'{self.urls[node]}/v3/{method}',
                                         json.dumps(fields).encode())
        with urllib.request.urlopen(request, timeout=60) as answer:
            return json.load(answer)

    def put_all(self, turn, keys=KEYS):
        for key in range(keys):
            self.call(0, 'kv/put', key=encoded(f'k{key:02}'), value=value_of(key, turn),
                      lease=LEASE if key == KEYS - 1 else '0')

    def read_all(self, node, revision=0):
        return self.call(node, 'kv/range', key=encoded('k'), range_end=encoded('l'),
                         revision=revision)['kvs']

    def status(self, node):
        return self.output('status', f'--addr=127.0.0.1:{self.base + node}')

    def restart_all(self):
        for node in self.nodes:
            self.kill(node)
        self.start_all()


class StoredEpoch(Stored):
    """A bracha cluster in its second epoch, which began with the removal of its fifth node."""

    def __init__(self, program, release, unpacks=True):
        super().__init__(program, release, 'bracha', unpacks)
        if unpacks:
            self.ports.pop()
        self.nodes = range(NODES['bracha'] - unpacks)

    def put_all(self, turn, keys=KEYS):
        for key in range(keys):
            self.call(0, 'kv/put', key=encoded(f'k{key:02}'), value=value_of(key, turn))

    def values(self, node):
        return [kv['value'] for kv in self.call(
            node, 'kv/range', key=encoded('k'), range_end=encoded('l'), serializable=True)['kvs']]

    @staticmethod
    def expected():
        return [value_of(key, 1 if key < KEYS // 2 else 0) for key in range(KEYS)]


def archive_files(cluster, archive):
    for node in list(cluster.processes):
        cluster.kill(node)
    for file in sorted(cluster.data.glob('node-*/*')):
        # The others have a key, ports of this run, or nothing of meaning.
        if re.fullmatch(r'log-.*|log\.synced|members|epoch', file.name):
            archive.add(file, f'{cluster.mode}/{file.relative_to(cluster.data)}')


def store(release, program):
    with tarfile.open(archive_of(release), 'w:xz') as archive:
        with StoredEpoch(program, release, unpacks=False) as cluster:
            cluster.put_all(0)
            cluster.operate('members', 'remove', '5')
            for node in range(4):
                cluster.wait_for(node)
            cluster.put_all(1, KEYS // 2)
            wait_until(lambda: all(cluster.values(node) == cluster.expected() for node in range(4)),
                       'all nodes have the keys')
            archive_files(cluster, archive)
        for mode in ('raft', 'ordered'):
            with Stored(program, release, mode, unpacks=False) as cluster:
                if mode == 'ordered':
                    cluster.operate('grant', 'app', '--nodes=1,2,3,4', '--prefix=')
                else:
                    cluster.call(0, 'auth/role/add', name='readers')
                    cluster.call(0, 'auth/user/add', name='app', options={'no_password': True})
                    cluster.call(0, 'auth/user/grant', user='app', role='readers')
                cluster.call(0, 'lease/grant', TTL=1_000_000_000, ID=LEASE)
                for turn in range(12):
                    cluster.put_all(turn)
                    first = min(int(kv['mod_revision']) for kv in cluster.read_all(0))
                    cluster.call(0, 'kv/compaction', revision=max(first - 1, 2))
                for node in cluster.nodes:
                    cluster.read_all(node)
                archive_files(cluster, archive)


class ReleasedDataTest(unittest.TestCase):

    def expect_whole(self, cluster, rewritten=0):
        """The first `rewritten` keys have been put again."""
        for node in cluster.nodes:
            now = cluster.read_all(node)
            self.assertEqual([kv['value'] for kv in now],
                             [value_of(key, 12 if key < rewritten else 11) for key in range(KEYS)])
            self.assertEqual(now[-1]['lease'], LEASE)
            earlier = cluster.read_all(node, int(now[-1]['mod_revision']) - KEYS)
            self.assertEqual([kv['value'] for kv in earlier],
                             [value_of(key, 10) for key in range(KEYS)])
            if cluster.mode == 'ordered':
                self.assertIn('grant_app', cluster.status(node))
            else:
                self.assertEqual(cluster.call(node, 'auth/user/get', name='app')['roles'],
                                 ['readers'])

    def check(self, release, mode):
        cluster = self.enterContext(Stored('node/distdb', release, mode))
        self.expect_whole(cluster)
        self.assertIn(f'entry_format: {cluster.entry_format}', cluster.status(0))

        # All nodes are killed as soon as one has switched.
        upgrade = subprocess.Popen([cluster.program, 'upgrade', f'--dir={cluster.data}'],
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        with contextlib.ExitStack() as stack:
            stack.callback(upgrade.wait)
            stack.callback(upgrade.kill)
            wait_until(lambda: 'entry_format: 4' in cluster.status(0), 'the format is switched')
        cluster.restart_all()
        self.expect_whole(cluster)
        cluster.operate('upgrade')

        # Enough for snapshots that have both the old values and stored ones.
        for _ in range(20):
            cluster.put_all(12, KEYS // 2)
        cluster.restart_all()
        self.expect_whole(cluster, KEYS // 2)
        cluster.kill(1)
        cluster.lose_disk(1)
        cluster.start(1)
        cluster.wait_for(1)
        self.expect_whole(cluster, KEYS // 2)

    def test_mode_raft_with_users(self):
        self.check('c7bae6b', 'raft')

    def test_mode_ordered_with_a_grant(self):
        self.check('c7bae6b', 'ordered')

    def test_mode_raft_with_values_on_disk(self):
        self.check('715b95d', 'raft')

    def test_mode_ordered_with_values_on_disk(self):
        self.check('715b95d', 'ordered')

    def test_release_2027_1_in_mode_raft(self):
        self.check('beb9458', 'raft')

    def test_release_2027_1_in_mode_ordered(self):
        self.check('beb9458', 'ordered')

    def test_mode_bracha_after_a_membership_change(self):
        cluster = self.enterContext(StoredEpoch('node/distdb', 'beb9458'))
        cluster.kill(1)
        cluster.lose_disk(1)
        cluster.start(1)
        cluster.wait_for(1)
        for node in cluster.nodes:
            self.assertEqual(cluster.values(node), cluster.expected())
            self.assertIn('members_list: 1', cluster.status(node))


if __name__ == '__main__':
    if sys.argv[1:2] == ['--store']:
        store(*sys.argv[2:])
    else:
        unittest.main()

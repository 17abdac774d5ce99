#!/usr/bin/env python3.15
"""Real nodes with TLS and passwords, from an earlier release's data to endpoints and grants."""

import base64
import re
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from endpoint_cluster import EndpointCluster, RedisError, wait_for

VOTERS = (1, 2, 3, 4)
STORED = 'testdata/releases/02482f8.tar.xz'


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def public_key(cluster: EndpointCluster, key: Path) -> str:
    return str(re.findall(r'ed25519:[^"\s]+', cluster.run('key', str(key)).stdout)[0])


def init_as_stored(cluster: EndpointCluster) -> None:
    """With the identity and the settings under which the stored logs were written."""
    cluster.init()
    configs = [cluster.folder / f'node-{node}.textproto' for node in VOTERS]
    edits = {r'cluster_id: .*': 'cluster_id: 7 segment_bytes: 65536 snapshot_log_bytes: 65536',
             r'(first_entry_format|value_bytes_max|issue[dr]_certificate): .*': ''}
    (cluster.folder / 'ca-key.pem').unlink()
    for node in VOTERS:
        key = cluster.folder / f'node-{node}' / 'key.pem'
        drawn = re.escape(public_key(cluster, key))
        lines = key.read_text().splitlines()
        lines[1] = base64.b64encode(base64.b64decode(lines[1])[:-32] + bytes([node]) * 32).decode()
        key.write_text('\n'.join(lines) + '\n')
        edits[drawn] = public_key(cluster, key)
    for config in configs:
        for old, new in edits.items():
            config.write_text(re.sub(old, new, config.read_text()))
    (cluster.folder / 'ca.pem').write_text(cluster.run('certificate', *map(str, configs)).stdout)


class EndpointsTest(unittest.TestCase):
    cluster: EndpointCluster

    def start(self, *nodes: int) -> None:
        for node in nodes:
            self.cluster.start(node)

    def call(self, node: int, method: str, **fields: object) -> dict[str, Any]:
        return self.cluster.etcd(node, self.cluster.token(node), method, **fields)

    def start_with_endpoints(self) -> EndpointCluster:
        self.cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=2))
        self.cluster.init()
        self.start(*VOTERS, 5, 6)
        wait_for('the endpoints', lambda: all(
            self.cluster.redis(node)('SET', 'name', 'alice') for node in (5, 6)))
        return self.cluster

    def expect_stored_data(self, node: int) -> None:
        wait_for('the data', lambda: self.cluster.redis(node)('GET', 'name') == 'alice')
        self.assertEqual(self.cluster.redis(node)('EXPIRETIME', 'later'), '4000000000')
        now = self.call(node, 'kv/range', key=encoded('leased'))['kvs'][0]
        first = self.call(node, 'kv/range', key=encoded('leased'), revision=now['create_revision'])
        self.assertEqual((now['value'], now['lease'], first['kvs'][0]['value']),
                         (encoded('second'), '9', encoded('first')))

    def test_a_stored_cluster_is_upgraded_and_gets_an_endpoint(self) -> None:
        cluster = self.cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=0))
        init_as_stored(cluster)
        shutil.unpack_archive(STORED, cluster.folder)
        self.start(*VOTERS)
        self.expect_stored_data(1)
        self.assertEqual(cluster.status(1)['entry_format'], 1)
        with self.assertRaisesRegex(SystemExit, 'distdb upgrade'):
            cluster.operate('grant', 'app', '--nodes=1', '--prefix=')

        for voter in VOTERS:
            self.expect_stored_data(voter)
        cluster.operate('upgrade')
        self.call(2, 'lease/grant', TTL=2, ID=10)
        self.assertEqual(cluster.redis(3)('SET', 'by', 'a voter'), 'OK')
        with ThreadPoolExecutor() as pool:
            adding = pool.submit(cluster.operate, 'members', 'add', '--observer', '--for=app',
                                 f'--host={cluster.host(5)}')
            wait_for('the files of node 5', (cluster.folder / 'node-5').exists)
            self.start(5)
            adding.result()
        cluster.operate('grant', 'app', '--nodes=5', '--prefix=')
        self.expect_stored_data(5)
        wait_for('its expiry', lambda: self.call(5, 'lease/timetolive', ID=10).get('TTL') == '-1')

        for node in (*VOTERS, 5):
            cluster.kill(node)
        self.start(*VOTERS, 5)
        self.expect_stored_data(5)
        wait_for('node 3', lambda: cluster.status(3)['healthy'])
        with self.assertRaisesRegex(RedisError, 'NOPERM this node holds no grant'):
            cluster.redis(3)('GET', 'by')

    def test_an_observer_with_the_users_of_the_voters_gets_no_grant_unasked(self) -> None:
        cluster = self.start_with_endpoints()
        with ThreadPoolExecutor() as pool:
            adding = pool.submit(cluster.operate, 'members', 'add', '--observer',
                                 f'--host={cluster.host(7)}')
            wait_for('the files of node 7', cluster.config(7).exists)
            self.start(7)
            adding.result()
        grant = 'grant', 'jobs', '--nodes=7', '--prefix=jobs:'
        with self.assertRaisesRegex(SystemExit, 'node 7 was added without --for'):
            cluster.operate(*grant)
        self.assertNotIn('jobs', cluster.operate('grant'))
        cluster.operate(*grant, '--yes')
        self.assertIn('quota=1048576', cluster.operate('grant', 'jobs', '--quota=1MiB'))

    def test_a_grant_bounds_keys_bytes_and_tokens(self) -> None:
        cluster = self.start_with_endpoints()
        token = cluster.token(5)
        cluster.etcd(6, token, 'kv/range', key=encoded('name'))
        wait_for('both endpoints, and no voter', lambda: ['5', '6'] == [
            each['ID'] for each in self.call(5, 'cluster/member/list')['members']])
        with self.assertRaisesRegex(SystemExit, 'must not be sent to a voter'):
            cluster.operate('grant', f'--password_file={cluster.credentials(5)}/password')
        cluster.operate('grant', 'app', '--nodes=5')
        cluster.operate('grant', 'jobs', '--nodes=6', '--prefix=jobs:', '--quota=1KiB')
        jobs = cluster.redis(6)
        wait_for('the grant', lambda: 'grant_jobs' in cluster.status(6))
        self.assertEqual(jobs('SET', 'jobs:1', 'x'), 'OK')
        for words in (['SET', 'name', 'bob'], ['FLUSHALL'], ['MSET', 'jobs:1', 'y', 'name', 'bob'],
                      ['EVAL', 'return redis.call("DEL", KEYS[1])', '1', 'name']):
            with self.assertRaisesRegex(RedisError, 'covers only keys that begin with "jobs:"'):
                jobs(*words)
        with self.assertRaisesRegex(RedisError, 'OOM.*quota'):
            jobs('SETRANGE', 'jobs:1', 2000, 'y')
        self.assertEqual((cluster.redis(5)('GET', 'name'), jobs('GET', 'jobs:1')), ('alice', 'x'))
        with self.assertRaisesRegex(OSError, '401'):
            cluster.etcd(6, token, 'kv/range', key=encoded('name'))

    def test_a_backup_verifies_only_by_the_key_in_the_operators_folder(self) -> None:
        cluster = self.start_with_endpoints()
        backup = f'{cluster.folder}/backup'
        cluster.run('backup', backup, *cluster.flags(6)).check_returncode()
        self.assertIn('signed by node 6', cluster.operate('verify', backup, '--node=6'))
        with self.assertRaisesRegex(SystemExit, 'not signed by node 5'):
            cluster.operate('verify', backup, '--node=5')

    def test_with_the_cluster_directory_data_commands_use_the_endpoints(self) -> None:
        cluster = self.start_with_endpoints()
        backup = f'{cluster.folder}/backup'
        cluster.operate('put', 'k', 'v')
        self.assertEqual(cluster.operate('list'), 'k\tv\nname\talice\n')
        cluster.operate('backup', backup)
        self.assertIn('signed by node 5', cluster.operate('verify', backup, '--node=5'))
        cluster.operate('delete', 'k')
        cluster.operate('restore', backup, '--force')
        sixth = cluster.flags(6)[0]
        self.assertEqual(cluster.operate('get', 'k', sixth), 'v\n')
        self.assertIn('\nnode: 6\n', cluster.operate('status', sixth))
        self.assertRegex(cluster.operate('status'), '\nnode: [1-4]\n')

        config = cluster.folder / 'node-6.textproto'
        config.write_text(config.read_text().replace('application: "app"', 'application: "jobs"'))
        with self.assertRaisesRegex(SystemExit, 'several .* pass --for=app or --for=jobs'):
            cluster.operate('get', 'k')
        with self.assertRaisesRegex(SystemExit, 'no endpoint for other'):
            cluster.operate('get', 'k', '--for=other')
        self.assertEqual(cluster.operate('get', 'k', '--for=app'), 'v\n')


if __name__ == '__main__':
    unittest.main()

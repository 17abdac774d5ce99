#!/usr/bin/env python3.15
"""Who is faulty, who wrote a key, and what an application may read: real nodes with endpoints."""

import base64
import itertools
import json
import os
import shutil
import struct
import subprocess
import time
import unittest

from endpoint_cluster import EndpointCluster, RedisError, wait_for
from link_attacks import bringing
from mock_member import Frame, MockMember, encode

VOTERS = (1, 2, 3, 4)
ENDPOINTS = (5, 6)


def b64(text):
    return base64.b64encode(text.encode()).decode()


class ClusterTest(unittest.TestCase):
    def start(self, settings='', programs=None):
        cluster = self.cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=2))
        cluster.programs = programs or {}
        cluster.init()
        cluster.configure(6, settings)
        for node in (*VOTERS, *ENDPOINTS):
            cluster.start(node)
        wait_for('the endpoints', lambda: all(
            cluster.redis(node)('SET', 'secret', 'hunter2') for node in ENDPOINTS))
        return cluster

    def restart(self, *nodes):
        for node in nodes:
            self.cluster.kill(node)
        for node in nodes:
            self.cluster.start(node)

    def command(self, *words):
        return self.cluster.run(*words, f'--dir={self.cluster.folder}')

    def etcd(self, node, method, **fields):
        return self.cluster.etcd(node, self.cluster.token(node), method, **fields)


class FaultyVoterTest(ClusterTest):
    def expect_verdict(self):
        wait_for('the verdict', lambda: 'members replace 1' in self.command('status').stdout)
        status = self.command('status')
        self.assertEqual(status.returncode, 1)
        self.assertIn('\nproven_faulty: node 1\n', status.stdout)
        self.assertRegex(status.stdout, r'accusation_node_1: .*nodes \d,\d')
        for node in ENDPOINTS:
            wait_for('the endpoint to hear it',
                     lambda node=node: self.cluster.status(node)['members'][0]['faulty'])

    def test_a_verdict_shows_everywhere_until_the_key_is_replaced(self):
        cluster = self.start(programs={1: 'node/testing/lying_node'})
        wait_for('node 1 to lead', lambda: self.command('lead', '1').returncode == 0)
        (cluster.folder / 'trick').write_text('overwrite')
        wait_for('the forgery', lambda: cluster.redis(5)('SET', 'k', 'v')
                 and 'has lied: overwrite' in cluster.log(1).read_text())
        (cluster.folder / 'trick').unlink()
        self.expect_verdict()
        self.assertIn('node 1 is proven faulty: it ',
                      ''.join(cluster.log(node).read_text() for node in (2, 3, 4)))

        wait_for('the verdict to be saved', lambda: all(
            'verdict' in (cluster.folder / f'node-{node}/accusations').read_text()
            for node in (2, 3, 4, *ENDPOINTS)))
        self.restart(*VOTERS, *ENDPOINTS)
        self.expect_verdict()
        wait_for('a write', lambda: cluster.redis(5)('SET', 'k', 'v'))
        self.assertEqual([each['node'] for each in json.loads(
            cluster.operate('members', '--json'))['members'] if each['faulty']], [1])
        status = json.loads(self.command('status', '--json').stdout)
        self.assertFalse(status['healthy'])
        self.assertEqual(status['proven_faulty'], 'node 1')
        self.assertEqual(['faulty' in each for each in status['members']], [False] * 6)
        with self.assertRaisesRegex(SystemExit, 'Byzantine'):
            cluster.operate('lead', '1')
        wait_for('node 1 to lead', lambda: self.command('lead', '1', '--yes').returncode == 0)

        cluster.kill(1)
        cluster.programs.clear()
        with bringing(cluster, 1, 'replace', '1', f'--host={cluster.host(1)}', '--yes'):
            pass
        wait_for('a healthy cluster', lambda: self.command('status').returncode == 0)
        self.assertNotIn('accusation', cluster.operate('status'))

    def test_one_voter_neither_frames_another_nor_floods_a_log(self):
        cluster = self.start()
        key = json.loads(cluster.operate('members', '--json'))['members'][1]['key']
        cluster.kill(4)
        mock = MockMember(cluster, 4)
        accusation = encode({1: key.encode(), 2: 1, 3: 64})
        for node in (1, 2, 3, 5):
            with mock.link(node) as link:
                before = len(cluster.log(node).read_text().splitlines())
                for ping in range(1000):
                    # Its disk is full and its clock is ahead, and then they are not.
                    is_bad = ping % 9 == 0
                    clock = b'\x19' + struct.pack('<q', time.time_ns() + is_bad * 10**12)
                    link.send(Frame.PING, encode({1: 1, 2: int(is_bad), 18: accusation}) + clock)
                    link.await_frame(Frame.PONG)
                status = cluster.status(node)
                self.assertIn('unconfirmed', status['accusation_node_2'])
                self.assertFalse(status['members'][1]['faulty'])
                self.assertLess(len(cluster.log(node).read_text().splitlines()), before + 100)
        wait_for('a healthy cluster', lambda: self.command('status').returncode == 0)
        self.assertNotIn('proven_faulty', cluster.operate('status'))
        cluster.operate('lead', '2')


class AuditLogTest(ClusterTest):
    def lines(self, last_key):
        path = self.cluster.folder / 'audit.jsonl'
        wait_for('the audit log', lambda: f'"{last_key}"' in path.read_text())
        self.assertNotIn('hunter2', path.read_text())
        return [json.loads(line) for line in path.read_text().splitlines()]

    def test_each_write_of_either_api_names_its_writer_once(self):
        cluster = self.start('audit_log: "audit.jsonl"\n')
        app = cluster.redis(5)
        app('MSET', 'a/1', 'hunter2', 'a/größe', 'hunter2')
        app('SET', 'a/1', 'unchanged', 'NX')
        app('INCR', 'n')
        app('EVAL', 'return redis.call("DEL", KEYS[1])', 1, 'n')
        self.etcd(5, 'kv/put', key='/w==', value=b64('hunter2'))
        deleted = self.etcd(5, 'kv/deleterange', key=b64('a/'), range_end=b64('a0'))
        self.restart(6)
        app('SET', 'brief', 'hunter2', 'PX', 1)
        wait_for('the expiry', lambda: 'expiry' in (cluster.folder / 'audit.jsonl').read_text())
        lines = list(itertools.dropwhile(
            lambda line: 'a/1' not in line.get('keys', []), self.lines('brief')))
        self.assertEqual(
            [(line['operation'], line.get('keys') or line['ranges']) for line in lines],
            [('put', ['a/1', 'a/größe']), ('increment', ['n']), ('delete', ['n']),
             ('put', [{'base64': '/w=='}]), ('delete', [{'prefix': 'a/', 'count': 2}]),
             ('put', ['brief']), ('expiry', ['brief'])])
        self.assertEqual({(line['origin'], line['grant']) for line in lines[:-1]}, {(5, 'app')})
        self.assertNotIn('origin', lines[-1])
        self.assertEqual(lines[4]['revision'], int(deleted['header']['revision']))

    def test_writes_after_a_rollback_of_all_disks_are_logged(self):
        cluster = self.start('audit_log: "audit.jsonl"\n')
        nodes = (*VOTERS, *ENDPOINTS)

        def copy_disks(source, target):
            for node in nodes:
                cluster.end(node)
            for node in nodes:
                shutil.rmtree(cluster.folder / f'{target}-{node}', ignore_errors=True)
                shutil.copytree(cluster.folder / f'{source}-{node}',
                                cluster.folder / f'{target}-{node}')
                cluster.start(node)

        copy_disks('node', 'copy')
        for _ in range(50):
            wait_for('a write', lambda: cluster.redis(6)('SET', 'lost', 'x'))
        copy_disks('copy', 'node')
        wait_for('a write', lambda: cluster.redis(6)('SET', 'after', 'x'))
        self.assertIn('lost entries', str(self.lines('after')))

    def test_a_state_transfer_is_a_gap(self):
        cluster = self.start('audit_log: "audit.jsonl"\n')
        cluster.redis(6)('SET', 'before', 'x')
        before = len(self.lines('before'))
        cluster.kill(6)
        cluster.redis(5)('SET', 'missed', 'x')
        for quota in ('1GiB', '2GiB'):  # A node that misses a configuration needs a checkpoint.
            cluster.operate('grant', 'app', f'--quota={quota}', '--yes')
        cluster.start(6)
        wait_for('a write', lambda: cluster.redis(6)('SET', 'after', 'x'))
        self.assertIn('state transfer', str(self.lines('after')[before:]))


class ReadScopeTest(ClusterTest):
    def narrow(self):
        self.cluster.operate('grant', 'app', '--nodes=5')
        self.cluster.operate('grant', 'jobs', '--nodes=6', '--prefix=jobs:')
        wait_for('the grant', lambda: 'grant_jobs' in self.cluster.status(6))

    def watch(self, prefix):
        watch = self.enterContext(subprocess.Popen(
            [self.cluster.program, 'watch', prefix, *self.cluster.flags(6)], text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(watch.kill)
        return watch

    def test_an_application_reads_only_the_keys_of_its_grant(self):
        cluster = self.start()
        self.narrow()
        jobs = cluster.redis(6)
        jobs('SET', 'jobs:1', 'x')
        self.assertEqual(jobs('GET', 'jobs:1'), 'x')
        for words in (['GET', 'secret'], ['MGET', 'jobs:1', 'secret'], ['EXISTS', 'secret'],
                      ['STRLEN', 'secret'], ['TTL', 'secret'], ['KEYS', '*'], ['SCAN', 0],
                      ['RANDOMKEY'], ['WATCH', 'secret'], ['SUBSCRIBE', '__keyspace@0__:secret'],
                      ['EVAL', 'return redis.call("GET", KEYS[1])', 1, 'secret']):
            with self.subTest(words), self.assertRaisesRegex(RedisError, 'read_all_keys'):
                jobs(*words)
        cursor = subprocess.check_output(
            ['redis-cli', '--tls', '--cacert', cluster.credentials(5) / 'ca.pem', '-h',
             cluster.host(5), '-p', str(cluster.port), 'SCAN', '0', 'COUNT', '1'], text=True,
            env={**os.environ, 'REDISCLI_AUTH': cluster.password(5)}).split()[0]
        with self.assertRaisesRegex(RedisError, 'no longer valid'):
            jobs('SCAN', cursor, 'MATCH', 'jobs:*')
        secret = {'key': b64('secret')}
        for method, fields in (('kv/range', secret),
                               ('kv/range', {'key': b64('jobs:'), 'range_end': b64('z')}),
                               ('kv/txn', {'success': [{'request_range': secret}]}),
                               ('kv/txn', {'compare': [{**secret, 'target': 'VALUE'}]})):
            with self.subTest(fields), self.assertRaisesRegex(OSError, '403'):
                self.etcd(6, method, **fields)
        self.assertEqual(
            self.etcd(6, 'kv/range', key=b64('jobs:'), range_end=b64('jobs;'))['count'], '1')
        self.assertEqual(cluster.output('list', 'jobs:', *cluster.flags(6)), 'jobs:1\tx\n')

        backup = cluster.folder / 'backup'
        for words in (['backup', str(backup)], ['list'], ['watch', 'sec']):
            self.assertIn('read_all_keys', cluster.run(*words, *cluster.flags(6)).stderr)
        self.assertEqual(list(cluster.folder.glob('backup*')), [])

        cluster.configure(6, 'read_all_keys: true\n')
        self.restart(6)
        wait_for('a read', lambda: cluster.redis(6)('GET', 'secret') == 'hunter2')
        cluster.output('backup', str(backup), *cluster.flags(6))

    def test_a_watch_prints_changes_until_its_grant_shrinks(self):
        cluster = self.start()
        watch = self.watch('sec')
        self.assertIn('Watching', watch.stderr.readline())
        app = cluster.redis(5)
        app('SET', 'other', 'x')
        app('SET', 'secret', 'new')
        self.assertEqual(watch.stdout.readline(), 'put\tsecret\tnew\n')
        app('DEL', 'secret')
        self.assertEqual(watch.stdout.readline(), 'delete\tsecret\n')
        self.narrow()
        app('SET', 'secret', 'unseen')
        self.assertEqual((watch.stdout.read(), watch.wait()), ('', 1))

    def test_a_snapshot_ends_when_its_grant_is_removed_or_narrowed(self):
        cluster = self.start()
        for key in range(24):  # More than the sockets hold.
            cluster.redis(5)('SET', f'large:{key}', 'x' * 1_000_000)
        cluster.operate('grant', 'app', '--nodes=5', '--prefix=large:')
        for change in ('--prefix=jobs:', '--remove'):
            with self.subTest(change):
                cluster.operate('grant', 'all', '--nodes=6', '--prefix=', '--yes')
                wait_for('the grant', lambda: cluster.redis(6)('GET', 'secret'))
                with cluster.open_etcd(6, cluster.token(6), 'maintenance/snapshot') as snapshot:
                    self.assertIn(b'blob', snapshot.readline())
                    cluster.operate('grant', 'all', change)
                    wait_for('the change', lambda: 'prefix=""' not in cluster.status(6).get(
                        'grant_all', ''))
                    self.assertIn('error', json.loads(snapshot.readlines()[-1]))

    def test_a_flush_ends_a_watch(self):
        cluster = self.start()
        watch = self.watch('sec')
        self.assertIn('Watching', watch.stderr.readline())
        cluster.redis(5)('FLUSHALL')
        self.assertIn('FLUSHALL', watch.stderr.read())
        self.assertEqual(watch.wait(), 1)

    def test_listings_are_json_on_request(self):
        cluster = self.start()
        self.narrow()
        self.assertEqual(
            [(each['name'], each['nodes'], each['prefixes'])
             for each in json.loads(cluster.operate('grant', '--json'))],
            [('app', [5], ['']), ('jobs', [6], ['jobs:'])])
        self.assertEqual(
            [each['role'] for each in json.loads(cluster.operate('members', '--json'))['members']],
            ['voter'] * 4 + ['endpoint'] * 2)
        self.assertEqual(len(json.loads(cluster.operate('nodes', '--json'))), 6)
        self.etcd(5, 'kv/put', key=b64('raw'), value='/w==')
        self.assertEqual(json.loads(cluster.output('list', '--json', *cluster.flags(5))),
                         [{'key': 'raw', 'value': {'base64': '/w=='}},
                          {'key': 'secret', 'value': 'hunter2'}])


if __name__ == '__main__':
    unittest.main(warnings='ignore')  # Connections end with their cluster.

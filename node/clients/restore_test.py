#!/usr/bin/env python3.15
"""Clients see a restore whole or not at all, wherever the command is killed."""

import base64
import contextlib
import itertools
import json
import os
import random
import re
import select
import signal
import socket
import subprocess
import unittest
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from endpoint_cluster import EndpointCluster, wait_for
from etcd_servers import PATIENCE, Distdb

DISTDB = 'node/distdb'
KEYS = 400
VALUE = 'v' * 5_000
KILLS = 20
REFUSAL = 'a restore has not finished'
ROOT = {**os.environ, 'DISTDB_PASSWORD': 'a secret that is long enough'}


def encoded(text):
    return base64.b64encode(text.encode()).decode()


ALL = {'key': encoded('data/'), 'range_end': encoded('data0')}


def post(servers, node, method, token='', **fields):
    request = urllib.request.Request(f'{servers.urls[node]}/v3/{method}',
                                     json.dumps(fields).encode(),
                                     {'Authorization': token} if token else {})
    try:
        return urllib.request.urlopen(request, timeout=PATIENCE)
    except urllib.error.HTTPError as error:
        return error


def call(servers, node, method, token='', **fields):
    with post(servers, node, method, token, **fields) as answer:
        return json.load(answer)


def redis(servers, node, line):
    with socket.create_connection(('127.0.0.1', servers.base + node), PATIENCE) as link:
        link.sendall(line.encode() + b'\r\n')
        return link.makefile().readline().strip()


def run(servers, *words, env=None):
    return subprocess.run([DISTDB, *words, f'--addr=127.0.0.1:{servers.base}'], env=env,
                          capture_output=True, text=True, check=False, timeout=PATIENCE)


def run_until(servers, budget, *words, alter=lambda data: data):
    """Kills the command once it has exchanged so many bytes. Returns whether it got that far."""
    with contextlib.ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(('127.0.0.1', 0)))
        command = stack.enter_context(subprocess.Popen(
            [DISTDB, *words, f'--addr=127.0.0.1:{listener.getsockname()[1]}'],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        stack.callback(command.kill)
        peers = {}
        while budget > 0 and command.poll() is None:
            for link in select.select([listener, *peers], [], [], 0.05)[0]:
                if link is listener:
                    near = stack.enter_context(listener.accept()[0])
                    far = stack.enter_context(socket.create_connection(('127.0.0.1', servers.base)))
                    peers.update({near: far, far: near})
                elif link in peers and budget > 0:
                    data = link.recv(budget)
                    budget -= len(data)
                    peers[link].sendall(alter(data))
                    if not data:
                        del peers[peers.pop(link)]
        return budget == 0


def fill(servers):
    for first in range(0, KEYS, 100):
        puts = [{'request_put': {'key': encoded(f'data/{number}'), 'value': encoded(VALUE)}}
                for number in range(first, first + 100)]
        assert call(servers, 0, 'kv/txn', success=puts)['succeeded']


class RestoreTest(unittest.TestCase):

    def backup(self, *flags, has_users=False, has_history=True):
        source = self.enterContext(Distdb(DISTDB))
        if has_history:
            fill(source)
            call(source, 0, 'lease/grant', ID=7, TTL=600)
            call(source, 0, 'kv/put', key=encoded('lock'), lease=7)
        else:
            for key in [f'data/{number}' for number in range(KEYS)] + ['lock']:
                self.assertEqual(redis(source, 0, f'SET {key} {VALUE} EX 9000'), '+OK')
        if has_users:
            call(source, 0, 'auth/user/add', name='root', password=ROOT['DISTDB_PASSWORD'])
            call(source, 0, 'auth/user/grant', user='root', role='root')
            call(source, 0, 'auth/enable')
            flags += ('--user=root',)
        file = str(source.folder / 'backup')
        done = run(source, 'backup', file, *flags, env=ROOT if has_users else None)
        self.assertEqual(done.returncode, 0, done.stderr)
        return file

    @contextlib.contextmanager
    def clients(self, servers, may_see):
        """Without a password they count the keys at all nodes, and try to take the lock."""
        steal = {'compare': [{'key': encoded('data/0'), 'target': 'VERSION', 'result': 'GREATER'},
                             {'key': encoded('lock'), 'target': 'VERSION', 'result': 'EQUAL'}],
                 'success': [{'request_put': {'key': encoded('lock')}}]}
        seen = set()
        is_over = False

        def work():
            while not is_over:
                for node in range(len(servers.ports)):
                    for is_local in True, False:
                        answer = call(servers, node, 'kv/range', **ALL, count_only=True,
                                      serializable=is_local)
                        seen.add(int(answer.get('count', 0)) if 'header' in answer else 'refused')
                    size = redis(servers, node, 'DBSIZE')
                    # A node disconnects a client that loses its rights during a request.
                    is_refused = size == '' or size.startswith('-')
                    seen.add('refused' if is_refused else max(int(size[1:]) - 1, 0))
                    self.assertNotIn('succeeded', call(servers, node, 'kv/txn', **steal))

        with ThreadPoolExecutor(1) as pool:
            working = pool.submit(work)
            try:
                yield
            finally:
                is_over = True
            working.result()
        self.assertIn('refused', seen)
        self.assertLessEqual(seen, {'refused', *may_see})

    def kill_and_repeat(self, servers, file):
        dice = random.Random(1)
        for kill in range(KILLS):
            self.assertTrue(run_until(servers, dice.randrange(KEYS * len(VALUE)), 'restore', file))
            if kill % 5 == 4:
                self.assertEqual(run(servers, 'restore', '--abandon').returncode, 0)
                self.assertEqual(redis(servers, 0, 'DBSIZE'), ':0')
                self.assertNotIn('users', call(servers, 0, 'auth/user/list'))
        self.assertTrue(run_until(servers, KEYS * len(VALUE) // 2, 'restore', file))
        done = run(servers, 'restore', file)
        self.assertEqual(done.returncode, 0, done.stderr)
        for node in range(len(servers.ports)):
            servers.wait_for(node)

    def test_a_write_that_times_out_is_repeated(self):
        file = self.backup()
        servers = self.enterContext(Distdb(DISTDB))
        self.assertEqual(redis(servers, 0, 'SET other v'), '+OK')
        replies = itertools.cycle((b'-TIMEOUT late\r\n', b'+OK\r\n'))
        run_until(servers, 4 * KEYS * len(VALUE), 'restore', file, '--force',
                  alter=lambda data: next(replies) if data == b'+OK\r\n' else data)
        self.assertEqual(redis(servers, 0, 'DBSIZE'), f':{KEYS + 2}')

    def test_a_killed_restore_shows_all_keys_or_none(self):
        for mode, nodes, has_history in ('ordered', 4, True), ('raft', 3, False):
            with self.subTest(mode), Distdb(DISTDB, nodes, mode=mode) as servers:
                file = self.backup(has_history=has_history)
                with self.clients(servers, may_see={0, KEYS}):
                    self.kill_and_repeat(servers, file)
                self.assertEqual(redis(servers, nodes - 1, 'DBSIZE'), f':{KEYS + 1}')

    def test_a_killed_import_shows_nothing_without_a_password(self):
        file = self.backup('--format=etcd', has_users=True)
        for mode, nodes in ('raft', 3), ('ordered', 4):
            with self.subTest(mode), Distdb(DISTDB, nodes, mode=mode) as servers:
                with self.clients(servers, may_see={0}):
                    self.kill_and_repeat(servers, file)
                token = call(servers, 1, 'auth/authenticate', name='root',
                             password=ROOT['DISTDB_PASSWORD'])['token']
                found = call(servers, 1, 'kv/range', token, **ALL, count_only=True)
                self.assertEqual(found['count'], str(KEYS))
                self.assertEqual(call(servers, 1, 'lease/timetolive', token, ID=7)['grantedTTL'],
                                 '600')

    def test_a_killed_undo_completes_when_it_is_repeated(self):
        servers = self.enterContext(Distdb(DISTDB, 3))
        dice = random.Random(1)
        fill(servers)
        kills = 0
        while kills < KILLS:
            revision = int(call(servers, 0, 'kv/deleterange', **ALL)['header']['revision'])
            undo = 'undo', '--prefix=data/', f'--to_revision={revision - 1}', '--yes'
            kills += run_until(servers, dice.randrange(60_000), *undo)
            call(servers, 1, 'kv/put', key=encoded('other'))
            done = run(servers, *undo)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual([each['value'] for each in call(servers, 2, 'kv/range', **ALL)['kvs']],
                             [encoded(VALUE)] * KEYS)

    def test_a_half_restored_cluster_serves_nothing_also_after_a_restart(self):
        file = self.backup()
        servers = self.enterContext(Distdb(DISTDB))
        watch = self.enterContext(post(servers, 0, 'watch', create_request=ALL))
        self.assertIn(b'"created"', watch.readline())
        subscriber = self.enterContext(socket.create_connection(('127.0.0.1', servers.base)))
        subscriber.sendall(b'PSUBSCRIBE __key*\r\n')
        self.assertIn(b'psubscribe', subscriber.recv(1000))
        self.assertTrue(run_until(servers, KEYS * len(VALUE) // 2, 'restore', file))
        self.assertEqual([REFUSAL in line.decode() for line in watch], [True])
        self.assertEqual(subscriber.recv(1000), b'')
        servers.end(0)
        servers.start(0)
        wait_for('the log', lambda: REFUSAL in redis(servers, 0, 'GET data/0'))
        for line in ('PING', 'SET k v', 'DEL data/0', 'INCR n', 'KEYS *', 'SCAN 0', 'RANDOMKEY',
                     'FLUSHALL', 'WATCH data/0', 'SUBSCRIBE c', 'DISTDB.GET data/0 STALE',
                     'EVAL "return 1" 0', 'DISTDB.BACKUP 0', 'DISTDB.RESTORE REVISION 5'):
            self.assertIn(REFUSAL, redis(servers, 0, line), line)
        for method, fields in (('kv/put', {'key': 'aw=='}), ('lease/grant', {'TTL': 9}),
                               ('watch', {'create_request': ALL}), ('lock/lock', {'name': 'aw=='}),
                               ('maintenance/hashkv', {}), ('maintenance/snapshot', {}),
                               ('auth/user/add', {'name': 'x', 'password': 'y'})):
            self.assertIn(REFUSAL, str(call(servers, 0, method, **fields)), method)
        self.assertIn('another one has taken', redis(servers, 0, 'DISTDB.RESTORE FINISH 1'))
        self.assertFalse(servers.serves(0))
        for words in ['status'], ['backup', f'{file}.2']:
            done = run(servers, *words)
            self.assertEqual(done.returncode, 1)
            self.assertIn(REFUSAL, done.stdout + done.stderr)

    def test_no_client_can_begin_a_restore_over_data_or_fake_one(self):
        servers = self.enterContext(Distdb(DISTDB))
        self.assertEqual(redis(servers, 0, 'SET __distdb__:restore-in-progress 1'), '+OK')
        self.assertIn('holds keys', redis(servers, 0, 'DISTDB.RESTORE BEGIN 1'))
        self.assertIn('no restore', redis(servers, 0, 'DISTDB.RESTORE ABANDON'))
        self.assertIn('no restore', run(servers, 'restore', '--abandon').stderr)
        self.assertTrue(servers.serves(0))
        self.assertEqual(run(servers, 'restore', self.backup(), '--force').returncode, 0)
        self.assertEqual(redis(servers, 0, 'DBSIZE'), f':{KEYS + 1}')

    def test_no_user_gets_in_that_is_neither_the_operators_nor_restored(self):
        file = self.backup(has_users=True)
        servers = self.enterContext(Distdb(DISTDB))
        call(servers, 0, 'auth/user/add', name='early', password='x')
        self.assertEqual(run(servers, 'restore', file).returncode, 0)
        self.assertNotIn('token', call(servers, 0, 'auth/authenticate', name='early', password='x'))

    def test_a_forced_restore_warns_of_the_users_and_leases_that_stay(self):
        servers = self.enterContext(Distdb(DISTDB))
        self.assertEqual(redis(servers, 0, 'SET other 1'), '+OK')
        done = run(servers, 'restore', self.backup(has_users=True), '--force')
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('keeps any users', done.stderr)
        self.assertIn('keeps its TTL', done.stderr)

    def test_only_the_restore_that_has_finished_is_confirmed_to_a_locked_out_client(self):
        servers = self.enterContext(Distdb(DISTDB))
        for step in 'BEGIN 5', 'BEGIN 6', 'FINISH 6':
            self.assertEqual(redis(servers, 0, 'DISTDB.RESTORE ' + step), '+OK')
        call(servers, 0, 'auth/user/add', name='root', password='x')
        call(servers, 0, 'auth/user/grant', user='root', role='root')
        call(servers, 0, 'auth/enable')
        self.assertEqual(redis(servers, 0, 'DISTDB.RESTORE FINISH 6'), '+OK')
        for step in 'FINISH 5', 'FINISH 0', 'BEGIN 6', 'CONTINUE 6', 'ABANDON':
            self.assertIn('NOAUTH', redis(servers, 0, 'DISTDB.RESTORE ' + step))

    def test_no_step_that_skips_writes_hides_in_a_transaction(self):
        servers = self.enterContext(Distdb(DISTDB))
        for step in 'BEGIN 1', 'FINISH 1', 'ABANDON':
            with socket.create_connection(('127.0.0.1', servers.base), PATIENCE) as link:
                link.sendall(f'MULTI\r\nDISTDB.RESTORE {step}\r\nSET k 1\r\nEXEC\r\n'.encode())
                replies = link.makefile()
                self.assertIn('EXECABORT', [replies.readline() for _ in range(4)][-1])

    def test_a_restarted_survivor_backs_up_a_restore_that_was_its_last_write(self):
        servers = self.enterContext(Distdb(DISTDB, 3))
        self.assertEqual(run(servers, 'restore', self.backup()).returncode, 0)
        for node in range(3):
            servers.end(node, signal.SIGKILL)
        servers.start(0)
        file = str(servers.folder / 'survivor')
        wait_for('a backup', lambda: run(servers, 'backup', file, '--stale').returncode == 0)
        target = self.enterContext(Distdb(DISTDB))
        self.assertEqual(run(target, 'restore', file).returncode, 0)
        self.assertEqual(redis(target, 0, 'DBSIZE'), f':{KEYS + 1}')

    def test_a_user_that_lacks_one_key_writes_none(self):
        file = self.backup(has_history=False)
        servers = self.enterContext(Distdb(DISTDB))
        servers.end(0, signal.SIGKILL)
        user = subprocess.run([DISTDB, 'user', 'some', '--keys=data/*'], env=ROOT, check=True,
                              capture_output=True, text=True)
        with servers.config(0).open('a') as config:
            config.write(user.stdout)
        servers.start(0)

        def is_missing():
            done = run(servers, 'get', 'data/0', '--user=some', env=ROOT)
            return '(nil)' in done.stdout + done.stderr

        wait_for('the node', is_missing)
        for flags in ['--dry_run'], []:
            self.assertIn('NOPERM', run(servers, 'restore', file, '--user=some', *flags,
                                        env=ROOT).stderr)
        self.assertTrue(is_missing())

    def test_protected_data_goes_to_no_cluster_with_one_open_endpoint(self):
        file = self.backup(has_users=True)
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=2))
        cluster.init()
        config = cluster.folder / 'node-6.textproto'
        config.write_text(re.sub(r'(?ms)^users \{.*?\}$', '', config.read_text()))
        for node in range(1, 7):
            cluster.start(node)
        for node in 5, 6:
            wait_for('the endpoints', lambda node=node: cluster.run(
                'list', *cluster.flags(node)).returncode == 0)
        done = cluster.run('restore', file, f'--dir={cluster.folder}')
        self.assertIn('would be open to every client', done.stderr)
        self.assertEqual(cluster.redis(5)('DBSIZE'), '0')
        cluster.kill(6)
        self.assertIn('Warning: 1 of the nodes that serve clients were seen',
                      cluster.run('restore', file, '--dry_run', f'--dir={cluster.folder}').stderr)

    def test_a_lease_returns_to_the_grant_of_its_keys(self):
        file = self.backup()
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=3))
        cluster.init()
        for node in range(1, 8):
            cluster.start(node)
        wait_for('the endpoints', lambda: cluster.redis(7)('DBSIZE'))
        cluster.operate('grant', 'app', '--nodes=5')
        cluster.operate('grant', 'locks', '--nodes=6', '--prefix=lock')
        cluster.operate('grant', 'other', '--nodes=7', '--prefix=other/')
        for flags in [], ['--force']:
            done = cluster.run('restore', file, *cluster.flags(5), *flags)
            self.assertEqual(done.returncode, 0, done.stderr)
            with self.assertRaisesRegex(OSError, 'Forbidden'):
                cluster.etcd(7, cluster.token(7), 'lease/revoke', ID=7)
            renewal = cluster.etcd(6, cluster.token(6), 'lease/keepalive', ID=7)
            self.assertEqual(renewal['result']['TTL'], '600')


if __name__ == '__main__':
    unittest.main()

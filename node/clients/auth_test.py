#!/usr/bin/env python3.15
"""Replicated users at real nodes, through etcd's JSON API and Redis's protocol."""

import base64
import contextlib
import http.client
import json
import select
import signal
import socket
import socketserver
import subprocess
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from endpoint_cluster import wait_for
from etcd_servers import PATIENCE, Distdb

DENIED = 'etcdserver: permission denied'
ANONYMOUS = 'etcdserver: user name is empty'


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class AuthTest(unittest.TestCase):

    def start(self, mode: str = 'ordered', nodes: int = 4) -> None:
        self.cluster: Distdb = self.enterContext(Distdb('node/distdb', nodes, mode=mode))
        self.root = ''

    def send(self, node: int, method: str, token: str, fields: Any) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection('127.0.0.1', self.cluster.ports[node], PATIENCE)
        self.addCleanup(connection.close)
        connection.request('POST', f'/v3/{method}', json.dumps(fields),
                           {'Authorization': token} if token else {})
        return connection

    def open(self, node: int, method: str, token: str, fields: Any) -> http.client.HTTPResponse:
        return self.send(node, method, token, fields).getresponse()

    def call(self, node: int, method: str, token: str = '', /, **fields: Any) -> Any:
        return json.loads(self.open(node, method, token, fields).readline())

    def must(self, method: str, /, **fields: Any) -> Any:
        answer = self.call(0, method, self.root, **fields)
        self.assertIn('header', answer)
        return answer

    def token(self, name: str, node: int = 0) -> Any:
        return self.call(node, 'auth/authenticate', name=name, password=f'{name}-pw')['token']

    def add_tenant(self, name: str) -> None:
        self.must('auth/user/add', name=name, password=f'{name}-pw')
        self.must('auth/role/add', name=name)
        self.must('auth/role/grant', name=name, perm={
            'permType': 'READWRITE', 'key': encoded(f'{name}/'), 'range_end': encoded(f'{name}0')})
        self.must('auth/user/grant', user=name, role=name)

    def enable(self) -> None:
        self.must('auth/user/add', name='root', password='root-pw')
        self.must('auth/user/grant', user='root', role='root')
        self.must('auth/enable')
        self.root = self.token('root')

    def follower(self) -> int:
        leader = self.must('maintenance/status').get('leader')
        last = self.call(3, 'maintenance/status', self.root)['header']['member_id']
        return 2 if last == leader else 3

    def fall_behind(self, node: int) -> None:
        self.cluster.pause(node)
        for _ in range(8):
            self.must('kv/put', key=encoded('filler'), value=encoded('x' * 500_000))

    def redis(self, node: int, *lines: str) -> list[str]:
        """Sends all lines at once, and returns the first line of each reply."""
        with socket.create_connection(('127.0.0.1', self.cluster.base + node), PATIENCE) as link:
            link.sendall(''.join(f'{line}\r\n' for line in lines).encode())
            replies = link.makefile()
            return [(replies.readline().split() or ['-closed'])[0] for _ in lines]

    def distdb(self, *arguments: str, env: dict[str, str]) -> 'subprocess.CompletedProcess[str]':
        return subprocess.run([self.cluster.program, *arguments], capture_output=True, text=True,
                              timeout=PATIENCE, env=env)

    def test_both_protocols_obey_the_same_roles_at_every_node(self) -> None:
        self.start()
        self.add_tenant('ann')
        self.enable()
        ann = self.token('ann')
        for node in range(4):
            self.assertIn('header', self.call(node, 'kv/put', ann, key=encoded('ann/a')))
            self.assertEqual(self.call(node, 'kv/put', ann, key=encoded('b'))['message'], DENIED)
            self.assertEqual(self.call(node, 'kv/range', key=encoded('b'))['message'], ANONYMOUS)
            self.assertTrue(self.call(node, 'auth/status')['enabled'])
            self.assertEqual(
                self.redis(node, 'GET b', 'AUTH ann wrong', 'AUTH ann ann-pw', 'SET ann/a 1',
                           'SET b 1', 'KEYS *', 'DISTDB.BACKUP 0', 'AUTH root root-pw', 'SET b 1'),
                ['-NOAUTH', '-WRONGPASS', '+OK', '+OK', '-NOPERM', '-NOPERM', '-NOPERM', '+OK',
                 '+OK'])
        self.must('auth/user/changepw', name='ann', password='other')
        self.assertEqual(self.call(0, 'kv/put', ann, key=encoded('ann/a'))['code'], 16)
        self.assertEqual(self.redis(3, 'AUTH ann ann-pw', 'AUTH ann other'), ['-WRONGPASS', '+OK'])

    def test_a_node_that_lags_judges_tokens_by_the_latest_users(self) -> None:
        self.start()
        lagging = self.follower()

        def codes(token: str, key: str) -> list[int]:
            """Of a write and a read that await the node when it resumes."""
            sent = [self.send(lagging, method, token, {'key': encoded(key)})
                    for method in ('kv/put', 'kv/range')]
            self.cluster.go_on(lagging)
            return [json.load(each.getresponse()).get('code', 0) for each in sent]

        self.add_tenant('ann')
        self.fall_behind(lagging)
        self.enable()
        self.assertEqual(codes(self.root, 'b'), [0, 0])
        for method in 'auth/user/changepw', 'auth/user/delete':
            ann = self.token('ann', lagging)
            self.fall_behind(lagging)
            self.must(method, name='ann', **({'password': 'ann-pw'} if 'pw' in method else {}))
            self.assertEqual(codes(ann, 'ann/a'), [16, 16], method)
        self.add_tenant('bob')
        bob = self.token('bob', lagging)
        self.fall_behind(lagging)
        self.must('auth/disable')
        self.assertEqual(codes(bob, 'b'), [0, 0])
        self.fall_behind(lagging)
        self.must('auth/enable')
        snapshot = self.send(lagging, 'maintenance/snapshot', '', {})
        self.cluster.go_on(lagging)
        self.assertEqual(snapshot.getresponse().status, 401)

    def test_a_node_that_lags_applies_no_redis_write_after_its_revocation(self) -> None:
        self.start()
        self.enable()
        lagging = self.follower()
        for name, fields in (('changepw', {'password': 'other'}), ('revoke', {'role': 'revoke'}),
                             ('delete', {})):
            self.add_tenant(name)
            link = self.enterContext(
                socket.create_connection(('127.0.0.1', self.cluster.base + lagging), PATIENCE))
            link.sendall(f'AUTH {name} {name}-pw\r\n'.encode())
            self.assertEqual(link.recv(100), b'+OK\r\n')
            self.fall_behind(lagging)
            self.must(f'auth/user/{name}', name=name, **fields)
            link.sendall(f'SET {name}/a 1\r\n'.encode())
            self.cluster.go_on(lagging)
            with contextlib.suppress(ConnectionResetError):
                self.assertNotIn(b'+OK', link.recv(100))
            # The log takes a node's writes in order.
            self.assertEqual(self.redis(lagging, 'AUTH root root-pw', 'SET b 1', f'GET {name}/a'),
                             ['+OK', '+OK', '$-1'], name)

    def test_a_watch_that_has_outlived_auth_disable_ends_at_auth_enable(self) -> None:
        self.start('raft', 1)
        self.enable()
        watch = self.open(0, 'watch', self.root, {'create_request': {'key': encoded('a')}})
        self.assertTrue(json.loads(watch.readline())['result']['created'])
        self.must('auth/disable')
        self.must('auth/enable')
        self.must('kv/put', key=encoded('a'))
        self.assertTrue(json.loads(watch.readline())['result'].get('canceled'))

    def test_a_revocation_ends_the_watches_of_that_user_alone(self) -> None:
        self.start('raft', 3)
        self.enable()
        watches = {}
        for name in 'ann', 'bob':
            self.add_tenant(name)
            watches[name] = self.open(1, 'watch', self.token(name),
                                      {'create_request': {'key': encoded(f'{name}/a')}})
            self.assertTrue(json.loads(watches[name].readline())['result']['created'])
        self.must('auth/user/revoke', name='bob', role='bob')
        for name in watches:
            self.must('kv/put', key=encoded(f'{name}/a'))
        self.assertIn('events', json.loads(watches['ann'].readline())['result'])
        self.assertTrue(json.loads(watches['bob'].readline())['result']['canceled'])

    def test_a_watch_outlives_changes_of_other_permissions(self) -> None:
        self.start()
        self.enable()
        self.add_tenant('ann')
        key = encoded('ann/a')
        watch = self.open(1, 'watch', self.token('ann'), {'create_request': {'key': key}})
        self.assertTrue(json.loads(watch.readline())['result']['created'])
        self.must('auth/role/grant', name='ann', perm={'permType': 'READ', 'key': encoded('x')})
        self.must('auth/role/revoke', role='ann', key=encoded('x'))
        self.must('kv/put', key=key)
        self.assertIn('events', json.loads(watch.readline())['result'])

    def test_a_node_that_has_missed_the_switch_is_never_open(self) -> None:
        self.start()
        self.cluster.end(3)
        self.enable()
        for loses_disk in False, True:
            if loses_disk:
                self.cluster.end(3, signal.SIGKILL)
                self.cluster.lose_disk(3)
            self.cluster.start(3)
            deadline = time.monotonic() + PATIENCE
            replies: list[str] = []
            while replies != ['-NOAUTH'] * 3:
                self.assertLess(time.monotonic(), deadline)
                try:
                    # Each waits in the pipeline for the one before it.
                    replies = self.redis(3, 'GET intruder', 'SET intruder 1', 'KEYS *')
                except ConnectionError:
                    continue
                self.assertEqual([reply[0] for reply in replies], ['-'] * 3, replies)
            self.cluster.wait_for(3)
            self.assertEqual(self.redis(3, 'AUTH root root-pw', 'EXISTS intruder'), ['+OK', ':0'])

    def test_a_paused_node_serves_nobody_who_has_lost_the_right(self) -> None:
        requests = ['GET ann/later', 'MGET ann/later ann/a', 'SET ann/a intruder', 'DEL ann/a',
                    'MULTI\r\nSET ann/a intruder\r\nGET ann/later\r\nEXEC',
                    'GET ann/a\r\nSET ann/a intruder', 'DISTDB.BACKUP 0', 'FLUSHALL',
                    'GET ann/later\r\nRESET', 'SET ann/a intruder\r\nRESET',
                    'GET ann/later\r\nAUTH bob bob-pw', 'MSET ann/a intruder ann/b 1',
                    'GETSET ann/later 1', 'RENAME ann/later ann/a',
                    'EVAL "redis.call(\'SET\', KEYS[1], \'intruder\')" 1 ann/a',
                    'EVAL "return redis.call(\'GET\', KEYS[1])" 1 ann/later']
        for mode, nodes in ('raft', 3), ('ordered', 4):
            self.start(mode, nodes)
            self.must('kv/put', key=encoded('ann/a'), value=encoded('owner'))
            lead = self.distdb('lead', '1', f'--dir={self.cluster.data}', env={})
            self.assertEqual(lead.returncode, 0, lead.stderr)
            self.add_tenant('ann')
            self.add_tenant('bob')
            # First nobody signs in, and `auth enable` follows. Then ann does, and loses her role.
            for user in '', 'ann':
                links = [self.connect(nodes - 1, user) for _ in requests]
                bob = self.connect(nodes - 1, 'bob') if user else None
                script = self.connect(nodes - 1, user and 'bob')
                self.cluster.pause(nodes - 1)
                if user:
                    self.must('auth/user/revoke', name='ann', role='ann')
                else:
                    self.enable()
                self.must('kv/put', key=encoded('ann/later'), value=encoded(f'secret{user}'))
                for link, request in zip(links, requests, strict=True):
                    link.sendall(f'{request}\r\nQUIT\r\n'.encode())
                if bob:
                    bob.sendall(b'SET bob/a 1\r\n')
                    script.sendall(b'EVAL "return redis.call(\'SET\', KEYS[1], 1)" 1 bob/b\r\n')
                self.cluster.go_on(nodes - 1)
                for link, request in zip(links, requests, strict=True):
                    with contextlib.suppress(ConnectionError):
                        self.assertNotIn(f'secret{user}'.encode(), link.makefile('rb').read(),
                                         (mode, user, request))
                if bob:
                    self.assertEqual([bob.recv(64), script.recv(64)], [b'+OK\r\n'] * 2)
                # This write follows any that the node has let through.
                self.assertEqual(self.redis(nodes - 1, 'AUTH root root-pw', 'SET b 1'), ['+OK'] * 2)
                self.assertEqual(self.must('kv/range', key=encoded('ann/a'))['kvs'][0]['value'],
                                 encoded('owner'), (mode, user))

    def test_a_user_who_may_only_write_keeps_the_size_limit_and_the_order(self) -> None:
        self.start('raft', 1)
        self.add_tenant('ann')
        self.must('auth/role/grant', name='ann', perm={
            'permType': 'WRITE', 'key': encoded('ann/'), 'range_end': encoded('ann0')})
        self.enable()
        link = self.connect(0, 'ann')
        replies = link.makefile()
        # A batch holds 2.5 MiB, of which this one needs 74 bytes beside its values.
        for size, reply in (2**20 - 74, '+OK'), (2**20 - 73, '-ERR'):
            words = ['MSET', 'ann/a', 'a' * (3 * 2**19), 'ann/b', 'b' * size]
            link.sendall(''.join(['*5\r\n', *(f'${len(word)}\r\n{word}\r\n' for word in words),
                                  'MSET ann/a last ann/b last\r\n']).encode())
            self.assertEqual([replies.readline().split()[0] for _ in range(2)], [reply, '+OK'])
            self.assertEqual(self.must('kv/range', key=encoded('ann/a'))['kvs'][0]['value'],
                             encoded('last'))

    def connect(self, node: int, user: str) -> socket.socket:
        link = self.enterContext(
            socket.create_connection(('127.0.0.1', self.cluster.base + node), PATIENCE))
        link.sendall(f'AUTH {user} {user}-pw\r\n'.encode() if user else b'PING\r\n')
        self.assertEqual(link.recv(64)[:1], b'+')
        return link

    def test_root_gets_the_status_and_a_backup_of_a_lone_survivor(self) -> None:
        self.start('raft', 3)
        self.must('kv/put', key=encoded('a'))
        self.enable()
        for node in 1, 2:
            self.cluster.end(node, signal.SIGKILL)
        flags = ['--user=root', f'--addr=127.0.0.1:{self.cluster.base}']
        backup = ['backup', str(self.cluster.folder / 'backup'), '--stale', *flags]
        self.assertEqual(self.distdb(*backup, env={'DISTDB_PASSWORD': 'wrong'}).returncode, 1)
        env = {'DISTDB_PASSWORD': 'root-pw'}
        self.assertIn('nodes_up: 1', self.distdb('status', *flags, env=env).stdout)
        self.assertIn('verified', self.distdb(*backup, env=env).stdout)

    def test_a_restarted_survivor_obeys_the_users_at_the_end_of_its_log(self) -> None:
        for last_write in 'enable', 'revoke':
            self.start('raft', 3)
            self.add_tenant('ann')
            self.must('auth/user/grant', user='ann', role='root')
            self.must('kv/put', key=encoded('ann/a'))
            self.enable()
            if last_write == 'revoke':
                self.must('auth/user/revoke', name='ann', role='root')
                self.must('kv/put', key=encoded('secret'))
            for node in range(3):
                self.cluster.end(node, signal.SIGKILL)
            self.cluster.start(0)
            flags = ['--user=root', f'--addr=127.0.0.1:{self.cluster.base}']
            backup = ['backup', str(self.cluster.folder / 'backup'), '--stale', *flags]
            wait_for('a backup', lambda backup=backup: 'verified' in self.distdb(
                *backup, env={'DISTDB_PASSWORD': 'root-pw'}).stdout)
            self.assertEqual(self.redis(0, 'DISTDB.GET ann/a STALE'), ['-NOAUTH'])
            self.assertEqual(self.call(0, 'kv/range', key=encoded('ann/a'),
                                       serializable=True)['message'], ANONYMOUS)
            if last_write == 'revoke':
                self.assertEqual(self.redis(0, 'AUTH ann ann-pw', 'DISTDB.BACKUP 0'),
                                 ['+OK', '-NOPERM'])
            for node in 1, 2:
                self.cluster.start(node)
            wait_for('a stale read', lambda: self.redis(
                0, 'AUTH root root-pw', 'DISTDB.GET ann/a STALE')[1][0] != '-')

    def test_a_revocation_at_the_end_of_a_survivors_log_admits_no_watch(self) -> None:
        for mode, nodes in ('raft', 3), ('ordered', 4):
            self.start(mode, nodes)
            self.add_tenant('ann')
            self.must('kv/put', key=encoded('ann/a'))
            self.enable()
            self.must('auth/user/revoke', name='ann', role='ann')
            for node in range(nodes):
                self.cluster.end(node, signal.SIGKILL)
            self.cluster.start(0)
            wait_for('a token', lambda: 'token' in self.call(
                0, 'auth/authenticate', name='ann', password='ann-pw'))
            answer = self.call(0, 'watch', self.token('ann'),
                               create_request={'key': encoded('ann/a'), 'start_revision': 1})
            self.assertEqual(answer.get('code'), 14, (mode, answer))

    def test_a_survivor_obeys_a_revocation_before_auth_disable(self) -> None:
        self.start('raft', 3)
        user = self.distdb('user', 'admin', '--rights=read,write,backup',
                           env={'DISTDB_PASSWORD': 'admin-pw'}).stdout
        self.add_tenant('ann')
        self.must('auth/user/grant', user='ann', role='root')
        self.enable()
        self.must('auth/user/revoke', name='ann', role='root')
        self.must('auth/disable')
        for node in range(3):
            self.cluster.end(node, signal.SIGKILL)
        with self.cluster.config(0).open('a') as config:
            config.write(user)
        self.cluster.start(0)
        wait_for('a backup', lambda: self.redis(
            0, 'AUTH admin admin-pw', 'DISTDB.BACKUP 0')[1][0] != '-')
        self.assertEqual(self.redis(0, 'AUTH ann ann-pw', 'DISTDB.BACKUP 0'), ['+OK', '-NOPERM'])

    def test_users_of_the_configuration_work_beside_replicated_ones(self) -> None:
        self.start('raft', 1)
        user = self.distdb('user', 'admin', '--rights=read,write,backup',
                           env={'DISTDB_PASSWORD': 'admin-pw'}).stdout
        self.assertIn('"$2a$10$', user)
        with self.cluster.config(0).open('a') as config:
            config.write(user)
        self.cluster.end(0)
        self.cluster.start_all()
        self.root = self.token('admin')
        self.add_tenant('ann')
        self.cluster.end(0, signal.SIGKILL)
        self.cluster.start_all()
        self.assertEqual(
            self.redis(0, 'AUTH ann ann-pw', 'SET ann/a 1', 'SET b 1', 'AUTH admin admin-pw',
                       'SET b 1'), ['+OK', '+OK', '-NOPERM', '+OK', '+OK'])

    def test_a_burst_of_guesses_is_refused_but_not_one_of_the_right_password(self) -> None:
        self.start('raft', 1)
        self.enable()
        self.add_tenant('ann')
        with ThreadPoolExecutor(60) as pool:
            right = list(pool.map(lambda _: str(self.token('ann')), range(60)))
            codes = list(pool.map(lambda guess: int(self.call(
                0, 'auth/authenticate', name='root', password=str(guess))['code']), range(120)))
        self.assertTrue(all(right))
        self.assertLess(codes.count(3), 100, 'so many guesses were checked')

    def test_a_replicated_root_can_add_a_member(self) -> None:
        self.start('raft', 1)
        self.enable()
        adding = self.enterContext(subprocess.Popen(
            [self.cluster.program, 'members', 'add', '--observer',
             f'--dir={self.cluster.data}', f'--addr=127.0.0.1:{self.cluster.base}'],
            env={'DISTDB_USER': 'root', 'DISTDB_PASSWORD': 'root-pw'}, stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE, text=True))
        self.addCleanup(adding.kill)
        while not self.cluster.config(1).exists():
            if adding.poll() is not None:
                self.assertEqual(adding.returncode, 0, adding.communicate()[1])
            time.sleep(0.02)

    def test_the_first_grant_is_refused_if_it_would_leave_nodes_open(self) -> None:
        self.start()
        self.enable()
        liar = f'127.0.0.1:{self.start_open_relay()}'
        for addr in f'127.0.0.1:{self.cluster.base}', liar, f'{liar},{liar}':
            refused = self.distdb(
                'grant', 'all', '--nodes=1', '--prefix=', '--quota=64MiB', '--yes',
                f'--dir={self.cluster.data}', f'--addr={addr}',
                env={'DISTDB_USER': 'root', 'DISTDB_PASSWORD': 'root-pw'})
            self.assertEqual(refused.returncode, 2)
            self.assertIn('would accept unauthenticated clients', refused.stderr)

    def test_the_first_grant_is_refused_if_it_would_lock_the_command_out(self) -> None:
        self.start()
        self.enable()
        user = self.distdb('user', 'ops', env={'DISTDB_PASSWORD': 'ops-pw'}).stdout
        for path in self.cluster.data.glob('node-*.textproto'):
            path.write_text(path.read_text() + user)
        refused = self.distdb(
            'grant', 'all', '--nodes=1', '--prefix=', '--quota=64MiB', '--yes',
            f'--dir={self.cluster.data}',
            env={'DISTDB_USER': 'root', 'DISTDB_PASSWORD': 'root-pw'})
        self.assertEqual(refused.returncode, 2)
        self.assertIn('would refuse this command', refused.stderr)

    def start_open_relay(self) -> int:
        """Returns the port of a stand-in for node 1 that claims authentication is disabled."""
        port = self.cluster.base

        class Relay(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with socket.create_connection(('127.0.0.1', port)) as node:
                    node.sendall(b'AUTH root root-pw\r\n')
                    node.recv(64)
                    while True:
                        source = select.select([node, self.request], [], [])[0][0]
                        if not (data := source.recv(1 << 20)):
                            return
                        (self.request if source is node else node).sendall(
                            data.replace(b'auth_enabled: yes', b'auth_enabled: no\n'))

        server = self.enterContext(socketserver.ThreadingTCPServer(('127.0.0.1', 0), Relay))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return server.server_address[1]


if __name__ == '__main__':
    unittest.main()

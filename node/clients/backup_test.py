#!/usr/bin/env python3.15
"""A backup or restore succeeds only with what it has checked, and each waiver covers one check."""

import base64
import http.client
import json
import os
import signal
import stat
import unittest

from endpoint_cluster import EndpointCluster, wait_for
from etcd_servers import PATIENCE, Distdb

DISTDB = 'node/distdb'
STALE = 'may lack acknowledged writes'


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def run(servers, *words):
    return servers.run(*map(str, words), f'--addr=127.0.0.1:{servers.base}')


class BackupTest(unittest.TestCase):

    def expect(self, done, code, text=''):
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(text, done.stdout + done.stderr)

    def send(self, servers, method, **fields):
        link = http.client.HTTPConnection('127.0.0.1', servers.ports[0], timeout=PATIENCE)
        self.addCleanup(link.close)
        link.request('POST', f'/v3/{method}', json.dumps(fields))
        return link

    def call(self, servers, method, **fields):
        self.assertEqual(self.send(servers, method, **fields).getresponse().status, 200)

    def start_endpoint(self):
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=1))
        cluster.init()
        for node in range(1, 6):
            cluster.start(node)
        wait_for('the endpoint', lambda: cluster.redis(5)('SET', 'role', 'viewer'))
        return cluster

    def test_a_node_that_is_cut_off_gives_a_backup_only_on_request(self):
        for mode, nodes in ('raft', 3), ('ordered', 4), ('bracha', 4), ('broadcast', 2):
            with self.subTest(mode), Distdb(DISTDB, nodes, mode=mode) as servers:
                self.expect(run(servers, 'put', 'key', 'value'), 0)
                self.expect(run(servers, 'backup', servers.folder / 'whole'), 0, 'verified\n')
                for node in range(1, nodes):
                    servers.kill(node)
                for form in 'distdb', 'etcd':
                    file = servers.folder / form
                    refused = run(servers, 'backup', file, f'--format={form}')
                    self.expect(refused, 1, STALE)
                    self.assertEqual(refused.stdout, '')
                    self.assertIn(b'value', file.read_bytes())
                self.expect(run(servers, 'backup', servers.folder / 'accepted', '--stale'), 0,
                            'but possibly stale')
                answer = self.send(servers, 'maintenance/snapshot').getresponse()
                self.assertIn(b'`distdb backup', answer.read())
                servers.kill(0)
                self.expect(servers.run('backup', f'{servers.folder}/stopped',
                                        f'--data_dir={servers.data}/node-1'), 1, STALE)

    def test_a_node_that_has_not_noticed_its_isolation_confirms_no_backup(self):
        servers = self.enterContext(Distdb(DISTDB, 4, mode='bracha'))
        self.expect(run(servers, 'put', 'key', 'value'), 0)
        for node in 1, 2, 3:
            servers.processes[node].send_signal(signal.SIGSTOP)
        self.expect(run(servers, 'backup', servers.folder / 'backup'), 1, STALE)

    def test_a_snapshot_of_a_lagging_node_has_all_acknowledged_writes(self):
        cluster = self.start_endpoint()
        link, token = cluster.https(4), cluster.token(4)
        self.addCleanup(link.close)
        link.connect()
        cluster.operate('lead', '1')
        cluster.pause(4)
        for number in range(20):
            value = f'value {number}.' * 50_000
            wait_for('a write', lambda value=value: cluster.redis(5)('SET', 'key', value))
        link.request('POST', '/v3/maintenance/snapshot', '{}', {'Authorization': token})
        cluster.go_on(4)
        self.assertTrue(b'value 19.' in b''.join(
            base64.b64decode(json.loads(line)['result']['blob']) for line in link.getresponse()))

    def test_a_voter_without_a_grant_confirms_its_backup_too(self):
        cluster = self.start_endpoint()
        self.expect(cluster.run('backup', f'{cluster.folder}/backup', *cluster.flags(2)), 0,
                    'verified\n')

    def test_an_incomplete_backup_is_kept_and_fails(self):
        servers = self.enterContext(Distdb(DISTDB))
        for key, form, why in (('', 'etcd', 'the empty key'),
                               ('__distdb__:restore-in-progress', 'distdb', 'keys may be missing')):
            self.expect(run(servers, 'put', key, 'value'), 0)
            self.expect(run(servers, 'backup', servers.folder / form, f'--format={form}'), 1, why)
            self.assertTrue((servers.folder / form).exists())
            self.expect(run(servers, 'backup', servers.folder / f'{form}-2', f'--format={form}',
                            '--skip_damaged'), 0, 'but incomplete')

    def test_a_restore_refuses_a_file_that_the_signature_beside_it_does_not_match(self):
        cluster = self.start_endpoint()
        monday, other = cluster.folder / 'monday', cluster.folder / 'other'
        cluster.operate('backup', str(monday))
        self.expect(cluster.run('restore', str(monday), '--dry_run'), 0, 'signer was not checked')
        wait_for('a write', lambda: cluster.redis(5)('SET', 'role', 'admin'))
        target = self.enterContext(Distdb(DISTDB))
        for form in 'distdb', 'etcd':
            cluster.operate('backup', str(other), f'--format={form}')
            other.rename(monday)
            self.expect(cluster.run('restore', str(monday), '--dry_run'), 2, 'does not match')
            self.expect(run(target, 'restore', monday, '--force'), 2, 'does not match')
        self.assertEqual(run(target, 'list').stdout, '')

        monday.unlink()  # An unsigned backup does not inherit the signature of its name.
        self.expect(cluster.run('backup', str(monday), *cluster.flags(1)), 0)
        done = run(target, 'restore', monday)
        self.expect(done, 0, 'no signature was checked')
        self.assertIn('it has no grants', done.stderr)

    def backup_with_users(self, is_enabled):
        source = self.enterContext(Distdb(DISTDB))
        self.call(source, 'kv/put', key=encoded('key'), value=encoded('secret'))
        self.call(source, 'auth/user/add', name='root', password='password')
        self.call(source, 'auth/user/grant', user='root', role='root')
        flags = []
        if is_enabled:
            self.call(source, 'auth/enable')
            (source.folder / 'password').write_text('password')
            flags = ['--user=root', f'--password_file={source.folder}/password']
        self.expect(run(source, 'backup', source.folder / 'backup', *flags), 0)
        return str(source.folder / 'backup')

    def test_force_does_not_leave_protected_data_open(self):
        file = self.backup_with_users(is_enabled=True)
        target = self.enterContext(Distdb(DISTDB, mode='bracha'))
        self.expect(run(target, 'restore', file, '--force'), 2, '--allow_unauthenticated')
        self.assertEqual(run(target, 'list').stdout, '')
        self.expect(run(target, 'restore', file, '--allow_unauthenticated'), 0, 'is open')
        self.expect(run(target, 'restore', file, '--allow_unauthenticated'), 2, '--force')

    def test_force_changes_no_user_of_a_cluster_that_has_its_own(self):
        file = self.backup_with_users(is_enabled=True)
        target = self.enterContext(Distdb(DISTDB))
        self.call(target, 'kv/put', key=encoded('other'), value='')
        self.call(target, 'auth/user/add', name='root', password='newer')
        self.call(target, 'auth/user/grant', user='root', role='root')
        self.expect(run(target, 'restore', file, '--force'), 2, '--activate_users')
        self.call(target, 'auth/enable')
        (target.folder / 'password').write_text('newer')
        as_root = ('--user=root', f'--password_file={target.folder}/password')
        self.expect(run(target, 'restore', file, '--force', *as_root), 0, 'skipped users')
        self.expect(run(target, 'get', 'key', *as_root), 0, 'secret')

    def test_users_of_an_open_source_get_no_access_unasked(self):
        file = self.backup_with_users(is_enabled=False)
        target = self.enterContext(EndpointCluster(DISTDB, endpoints=0))
        target.init()
        for node in range(1, 5):
            target.start(node)
        wait_for('the cluster', lambda: target.run('list', *target.flags(1)).returncode == 0)
        self.expect(target.run('restore', file, '--force', *target.flags(1)), 2, '"root"')
        self.assertEqual(target.operate('list'), '')
        self.expect(target.run('restore', file, '--activate_users', *target.flags(1)), 0)

    def test_a_restore_does_not_take_a_node_that_is_cut_off_for_an_empty_cluster(self):
        file = self.backup_with_users(is_enabled=False)
        target = self.enterContext(Distdb(DISTDB, 2, mode='broadcast'))
        target.kill(1)
        self.expect(run(target, 'restore', file), 1, 'may hold keys')
        self.expect(run(target, 'restore', file, '--force'), 0)

    def test_other_users_can_read_no_file_that_may_hold_values(self):
        self.addCleanup(os.umask, os.umask(0))
        servers = self.enterContext(Distdb(DISTDB, 2, mode='broadcast'))
        data = servers.folder / 'new/data'
        servers.end(0)
        servers.start(0, f'--data_dir={data}/', f'--record={data}/recording')
        servers.wait_for(0)
        wait_for('a write', lambda: run(servers, 'put', 'key', 'secret').returncode == 0)
        servers.operate('members', 'remove', '2', '--yes')
        wait_for('a backup', lambda: run(servers, 'backup', data / 'backup').returncode == 0)
        servers.end(0)
        self.assertTrue((data / 'epoch').exists())
        readable = {path.name for path in [data, *data.rglob('*')]
                    if path.stat().st_mode & (stat.S_IRWXG | stat.S_IRWXO)}
        self.assertLessEqual(readable, {'members', 'members.urls', 'member_count'})


if __name__ == '__main__':
    unittest.main()

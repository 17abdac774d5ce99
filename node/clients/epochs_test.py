#!/usr/bin/env python3.15
"""`distdb members` on real clusters in modes bracha and broadcast."""

import os
import random
import re
import shutil
import signal
import socket
import tempfile
import time
import unittest
import urllib.error
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from endpoint_cluster import RedisError, wait_for
from epoch_cluster import COMMAND, EpochCluster, Load

DISTDB = os.environ.get('DISTDB', 'node/distdb')


class EpochsTest(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(EpochCluster(DISTDB))
        self.addCleanup(self.print_logs)

    def print_logs(self):
        for log in sorted(self.cluster.folder.glob('*.log')):
            print(f'--- {log.name}\n{log.read_text(errors="replace")[-3000:]}')

    def members(self, *words, directory=None):
        return self.cluster.run('members', *words, f'--dir={directory or self.cluster.data}')

    def pauses(self):
        return sum(log.read_text().count('writes are paused')
                   for log in self.cluster.folder.glob('node-?.log'))

    def kill_a_removal_that_has_paused_node_1(self, timeout_ms):
        """Nodes 2 and 3 cannot save a directive until the returned paths are removed."""
        cluster = self.cluster
        cluster.found(3)
        for node in 1, 2, 3:
            cluster.configure(node, f'request_timeout_ms: {timeout_ms}\n')
        cluster.start_all(1, 2, 3)
        blocked = [cluster.data / f'node-{node}/epoch.new' for node in (2, 3)]
        for path in blocked:
            (path / 'file').mkdir(parents=True)
        self.assertFalse(cluster.change('remove', 3, kill_when=self.pauses))
        return blocked

    def unblock(self, path):
        """In one step, because a node that retries removes the directory once it is empty."""
        path.rename(tempfile.mkdtemp(dir=self.cluster.folder))

    def test_grows_from_one_to_seven_and_shrinks_to_four_while_commands_are_killed(self):
        cluster = self.cluster
        draw = random.Random(os.environ.get('DISTDB_SEED', '1'))
        cluster.found(1)
        cluster.start_all(1)
        load = Load(cluster)

        def change(verb, node):
            pauses, polls = self.pauses(), iter(range(draw.randrange(6)))
            if not cluster.change(verb, node, kill_when=lambda: self.pauses() > pauses
                                  and next(polls, None) is None):
                cluster.change(verb, node)
            for each in cluster.running():
                cluster.wait_for(each)

        with load.running():
            for node in range(2, 8):
                change('add', node)
            cluster.kill(3)
            change('replace', 3)
            for node in 1, 7, 4:
                change('remove', node)
        self.assertEqual(sorted(cluster.running()), [2, 3, 5, 6])
        load.check([2, 3, 5, 6])
        self.assertIn('list=10 ', self.members().stdout)

    def test_a_killed_command_is_named_everywhere_and_can_be_cancelled(self):
        cluster = self.cluster
        blocked = self.kill_a_removal_that_has_paused_node_1(timeout_ms=1000)
        cluster.kill(1)
        cluster.start(1)
        wait_for('its peers', lambda: cluster.status(1)['nodes_up'] == 3)
        began = time.monotonic()
        with self.assertRaisesRegex(RedisError, '^TRYAGAIN .*`distdb members cancel`'):
            cluster.redis(1)('SET', 'refused', 1)
        self.assertGreaterEqual(time.monotonic() - began, 0.5)
        status = cluster.run('status', *cluster.flags(1)).stdout
        self.assertIn('`distdb members cancel`', status.splitlines()[0])
        self.assertIn('writes_paused: 1', status)
        # Now node 1 cannot save the RESUME, and must get it from a peer later.
        self.unblock(blocked[0])
        last = blocked[1].rename(cluster.data / 'node-1/epoch.new')
        self.assertIn('Writes have resumed', self.members('cancel').stderr)
        self.unblock(last)
        cluster.wait_for(1)
        self.assertIsNone(cluster.redis(1)('GET', 'refused'))

    def test_a_waiting_write_gets_no_error_but_one_closed_connection(self):
        cluster = self.cluster
        blocked = self.kill_a_removal_that_has_paused_node_1(timeout_ms=60_000)

        def write():
            try:
                return cluster.redis(1)('SET', 'waited', 1)
            except OSError as error:
                self.assertNotIn('TRYAGAIN', str(error))
            socket.create_connection((cluster.host(1), cluster.port + 200)).close()
            return cluster.redis(1)('SET', 'waited', 1)

        with ThreadPoolExecutor() as threads:
            reply = threads.submit(write)
            wait_for('the write to wait', lambda: cluster.status(1)['writes_queued'] == 1)
            for path in blocked:
                self.unblock(path)
            cluster.change('remove', 3)
            self.assertEqual(reply.result(), 'OK')

    def test_a_keeper_extends_its_watchdog_and_keeps_its_uptime(self):
        cluster = self.cluster
        cluster.found(1)
        systemd = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        systemd.bind(f'\0distdb-systemd-{cluster.network}')
        systemd.setblocking(False)
        with mock.patch.dict(os.environ, NOTIFY_SOCKET=f'@distdb-systemd-{cluster.network}'):
            cluster.start_all(1)
        wait_for('some uptime', lambda: cluster.status(1)['uptime_in_seconds'] >= 3)
        cluster.change('add', 2)
        self.assertGreaterEqual(cluster.status(1)['uptime_in_seconds'], 3)
        wait_for('an extension', lambda: b'epoch\nEXTEND_TIMEOUT_USEC=' in systemd.recv(4096))

    def test_a_member_added_to_the_files_of_an_earlier_release_is_refused(self):
        cluster = self.cluster
        cluster.found(2)
        cluster.start_all(1, 2)
        wait_for('the address file', (cluster.data / 'node-1/addresses').exists)
        cluster.kill(1)
        (cluster.data / 'node-1/member_count').unlink()
        cluster.output('check', str(cluster.config(1)))
        key = cluster.output('key', str(cluster.folder / 'third.pem')).strip()
        cluster.configure(1, f'members {{ id: 3 public_key: "{key}" }}\n')
        for words in ('check', str(cluster.config(1))), ('serve', f'--config={cluster.config(1)}'):
            self.assertIn('`distdb members add`', cluster.run(*words).stderr)

    def test_an_absent_node_and_a_stale_directory_catch_up_on_two_changes(self):
        cluster = self.cluster
        cluster.found(4)
        stale = shutil.copytree(cluster.data, cluster.folder / 'stale')
        cluster.start_all(1, 2, 3, 4)
        token = cluster.output('put', 'deleted', 'value', *cluster.flags(2)).strip()
        cluster.output('get', 'deleted', f'--at_least={token}', *cluster.flags(1))
        cluster.kill(1)
        cluster.redis(2)('DEL', 'deleted')
        cluster.redis(2)('SET', 'expiring', 'value', 'EX', 10_000)
        cluster.change('add', 5)
        cluster.change('remove', 2, '--yes')
        cluster.start(1)
        wait_for('the last epoch', lambda: cluster.status(1)['members_list'] == 2)
        cluster.wait_for(1)
        self.assertIsNone(cluster.redis(1)('GET', 'deleted'))
        self.assertGreater(int(cluster.redis(1)('TTL', 'expiring')), 9_000)
        cluster.output('get', 'expiring', f'--at_least={token}', *cluster.flags(5))
        self.assertIn('Configuration 3 has nodes 1, 3 and 4',
                      self.members('remove', '5', '--yes', directory=stale).stderr)

    def test_a_cluster_gains_an_admin_key_and_later_rotates_it(self):
        cluster = self.cluster
        cluster.found(2)

        def set_admin_key(line):
            for config in cluster.data.glob('node-?.textproto'):
                config.write_text(re.sub(r'admin_key: .*\n', '', config.read_text()) + line)

        set_admin_key('')
        cluster.start_all(1, 2)
        cluster.redis(1)('SET', 'name', 'alice')
        self.assertIn('`distdb key DIR/admin.pem`', self.members('add').stderr)
        for added in 3, 4:
            (cluster.data / 'admin.pem').unlink()
            key = cluster.output('key', str(cluster.data / 'admin.pem')).strip()
            set_admin_key(f'admin_key: "{key}"\n')
            for node in cluster.running():
                cluster.end(node)
                cluster.start_all(node)
            cluster.change('add', added)
            self.assertEqual(cluster.redis(added)('GET', 'name'), 'alice')
            self.assertIn('Writes have resumed', self.members('cancel').stderr)
        cluster.end(1)
        set_admin_key('')
        self.assertIn('restore admin_key',
                      cluster.run('serve', f'--config={cluster.config(1)}').stderr)

    def test_discovered_nodes_find_each_other_after_their_seed_has_left(self):
        cluster = self.cluster
        cluster.operate('init', '--mode=bracha', '--nodes=3', '--base_port=0', '--http_base_port=0')

        def address(node, of):
            wait_for('its ports', lambda: 'serving clients' in cluster.log(node).read_text())
            return re.search(of + r' on (\S+)', cluster.log(node).read_text())[1]

        cluster.start(1)
        for node in 2, 3:
            cluster.start(node, '--join=' + address(1, 'peers'))
        at = '--addr=' + address(2, 'clients')
        wait_for('a write', lambda: cluster.run('put', 'k', 'old', at).returncode == 0)
        cluster.change('remove', 1, at)
        wait_for('a write', lambda: cluster.run('put', 'k', 'new', at).returncode == 0)
        before, after = re.findall(r'monitoring on \S+', cluster.log(2).read_text())
        self.assertEqual(before, after)

    def test_the_next_epoch_has_what_was_reloaded_and_no_later_edit(self):
        cluster = self.cluster
        cluster.found(2)
        original = cluster.config(1).read_text()
        cluster.config(1).write_text(re.sub(r'users \{[^}]*\}', '', original))
        cluster.start(1)
        cluster.start_all(2)
        cluster.config(1).write_text(original)
        cluster.processes[1].send_signal(signal.SIGHUP)
        wait_for('the reload', lambda: 'reloaded the users' in cluster.last_words(1))
        own = cluster.machine(1) / 'node.textproto'
        own.unlink()
        own.write_text('half an edit')
        cluster.change('add', 3)
        cluster.wait_for(1)
        with self.assertRaisesRegex(RedisError, 'WRONGPASS'):
            cluster.redis(1, 'guess')
        with self.assertRaises(urllib.error.HTTPError):
            cluster.etcd(1, '', 'kv/range', key='YQ==')
        cluster.etcd(1, cluster.token(1), 'kv/range', key='YQ==', serializable=True)

    def test_addresses_the_ca_and_a_password_change_between_two_epochs(self):
        cluster = self.cluster
        cluster.found(3)
        cluster.start_all(1, 2, 3)
        cluster.redis(1)('SET', 'kept', 'v')
        cluster.change('add', 4)
        configs = [cluster.config(node) for node in (1, 2, 3, 4)]

        def edit(pattern, text, files=configs):
            for file in files:
                file.write_text(re.sub(pattern, text, file.read_text()))

        # Node 4 misses the new CA and password, and returns empty at another address.
        cluster.kill(4)
        shutil.rmtree(cluster.machine(4))
        for file in (cluster.data / 'node-4').iterdir():
            if file.name != 'key.pem':
                file.unlink()
        edit(re.escape(cluster.host(4)), cluster.host(9), configs[3:])
        cluster.host = lambda node: f'{cluster.network}.{9 if node == 4 else node}'
        (cluster.data / 'ca-key.pem').unlink()
        cluster.output('certificate', '--renew', '--new_ca', *map(str, configs))
        (cluster.data / 'ca.pem').write_text(cluster.output('certificate', str(configs[0])))
        user = cluster.run('user', 'default', f'--change={configs[0]}')
        edit(r'users \{[^}]*\}', re.sub(r'.*earlier_password.*', '', user.stdout))
        (cluster.data / 'password').write_text(max(user.stderr.split(), key=len))
        for node in 1, 2, 3:
            cluster.processes[node].send_signal(signal.SIGHUP)
            cluster.wait_for(node)
        cluster.start_all(4)
        wait_for('the data at node 4', lambda: cluster.redis(4)('GET', 'kept') == 'v')

        for node in 1, 2, 3, 4:
            cluster.kill(node)
        edit(':17101', ':17102')
        cluster.start_all(1, 2, 3, 4)
        cluster.kill(1)
        cluster.change('replace', 1)
        for node in 1, 2, 3, 4:
            cluster.wait_for(node)
            self.assertEqual(cluster.redis(node)('GET', 'kept'), 'v')
            self.assertEqual(cluster.status(node)['address_records_forged'], 0)

    def test_a_wiped_sole_founder_starts_no_empty_cluster(self):
        cluster = self.cluster
        cluster.found(1)
        cluster.start_all(1)
        cluster.redis(1)('SET', 'name', 'alice')
        cluster.change('add', 2)
        cluster.kill(1)
        unsigned = re.sub('# signed change.*', '', (cluster.data / 'members.current').read_text())
        (cluster.machine(1) / 'members.current').write_text(unsigned)
        cluster.start_all(1)
        cluster.kill(1)
        cluster.lose_disk(1)
        (cluster.data / 'node-1/epoch').unlink()
        config = str(cluster.machine(1) / 'node.textproto')
        for words in ('check', config), ('serve', '--config=' + config):
            self.assertIn('has lost its comment', cluster.run(*words).stderr)
        shutil.copy(cluster.data / 'members.current', cluster.machine(1))
        cluster.start_all(1)
        self.assertEqual(cluster.redis(1)('GET', 'name'), 'alice')

    def test_broadcast_leaves_out_a_dead_member_only_with_yes(self):
        cluster = self.cluster
        cluster.found(2, 'broadcast')
        cluster.start_all(1, 2)
        load = Load(cluster)
        with load.running():
            wait_for('writes', lambda: len(load.acknowledged_at) > 50)
            for verb, node in ('add', 3), ('add', 4), ('remove', 4):
                cluster.change(verb, node)
        load.check([1, 2, 3])
        cluster.kill(1)
        self.assertIn('--yes if they are dead for good', self.members('remove', '1').stderr)
        cluster.change('remove', 1, '--yes')
        self.assertIn('Configuration 4 has nodes 2 and 3', cluster.last_words(COMMAND))
        for node in 2, 3:
            cluster.wait_for(node)
        load.check([2, 3])


if __name__ == '__main__':
    unittest.main(buffer=True, warnings='ignore')

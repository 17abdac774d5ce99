#!/usr/bin/env python3.15
"""A cluster is founded once, whatever disks it loses, and its removed machines get nothing."""

import contextlib
import pathlib
import re
import shutil
import socket
import unittest

from endpoint_cluster import EndpointCluster, RedisError, wait_for

VOTERS = {'ordered': 4, 'raft': 3, 'bracha': 4, 'broadcast': 2}
READS_AND_WRITES = (('GET', 'k'), ('DISTDB.GET', 'k', 'STALE'), ('EXISTS', 'k'), ('DBSIZE',),
                    ('SET', 'k', 'lost'))


class Machines(EndpointCluster):
    """Each node has only what the install command copies, and a disk of its own."""

    founds_by_markers = False

    def __init__(self, mode, voters=None):
        super().__init__('node/distdb', endpoints=0)
        self.mode = mode
        self.voters = range(1, (voters or VOTERS[mode]) + 1)

    def set_up(self):
        self.printed = self.operate('init', f'--mode={self.mode}', f'--base_port={self.port}',
                                    '--hosts=' + ','.join(map(self.host, self.voters)))

    def credentials(self, node):
        return self.data

    def disk(self, node):
        return self.folder / f'disk-{node}'

    def command(self, node):
        etc = self.folder / f'etc-{node}'
        if not etc.exists():
            shutil.copytree(self.data / self.stem(node), etc)
            shutil.copy(self.config(node), etc / 'node.textproto')
        return [self.program, 'serve', f'--config={etc}/node.textproto',
                f'--key_file={etc}/key.pem', f'--data_dir={self.disk(node)}']

    def start_and_link(self, *nodes):
        for node in nodes:
            self.start(node)
        for node in self.processes:
            wait_for('all links', lambda node=node: self.status(node)['nodes_up']
                     == len(self.processes) and 'founding' in self.status(node))

    def found(self, *flags):
        return self.run('found', f'--dir={self.data}', *flags)

    def found_and_write(self):
        self.start_and_link(*self.voters)
        self.operate('found')
        wait_for('a write', lambda: self.redis(1)('SET', 'k', 'v'))
        self.await_data(*self.voters)

    def await_data(self, *nodes):
        for node in nodes:
            wait_for(f'the data at node {node}', lambda node=node: self.redis(node)('GET', 'k')
                     == 'v' and self.status(node)['founding'] == 'done')

    def lose_disks(self, *nodes):
        for node in nodes:
            self.kill(node)
            shutil.rmtree(self.disk(node))
        self.start_and_link(*nodes)

    @contextlib.contextmanager
    def adding(self, node):
        self.spawn(99, [self.program, 'members', 'add', f'--host={self.host(node)}', '--yes',
                        f'--dir={self.data}'])
        wait_for('its files', lambda: f'Start node {node} ' in self.last_words(99))
        yield
        if self.processes.pop(99).wait() != 0:
            raise SystemExit(self.last_words(99))


class LocalMachines(Machines):
    """The files of a local `init`, with the data apart from the keys."""

    def set_up(self):
        self.port = self.reserved.take_blocks(len(self.voters))
        self.operate('init', f'--mode={self.mode}', f'--nodes={len(self.voters)}', '--client_tls',
                     f'--base_port={self.port}', '--http_base_port=0')

    def ask(self, node, *words):
        return self.run(*words, f'--dir={self.data}', f'--addr=127.0.0.1:{self.port + node - 1}')


class FoundingTest(unittest.TestCase):

    def expect_waiting(self, cluster, *nodes):
        for node in nodes:
            for words in READS_AND_WRITES:
                with self.assertRaisesRegex(RedisError, 'distdb found', msg=(node, words)):
                    cluster.redis(node)(*words)
            self.assertEqual(cluster.status(node)['founding'], 'waiting')
            self.assertEqual(cluster.status(node)['steps'], 0)
            self.assertRaises(RedisError, cluster.redis(node), 'DISTDB.BACKUP', 0)
            self.assertRaises(RedisError, cluster.redis(node), 'DISTDB.MEMBERS')
            self.assertRaises(RedisError, cluster.redis(node), 'DISTDB.RETENTION')
            self.assertNotIn('db0', cluster.redis(node)('INFO', 'keyspace'))
            self.assertIn('distdb found', cluster.last_words(node))

    def test_only_the_command_that_init_prints_last_founds_a_cluster_of_hosts(self):
        for mode in VOTERS:
            with self.subTest(mode), Machines(mode) as cluster:
                self.assertRegex(cluster.printed.splitlines()[-1], ' found --dir=')
                self.assertEqual(list(cluster.data.glob('**/founding')), [])
                cluster.start_and_link(*cluster.voters)
                self.expect_waiting(cluster, *cluster.voters)
                self.assertEqual(cluster.found().returncode, 0)
                wait_for('a write', lambda: cluster.redis(1)('SET', 'k', 'v'))
                self.assertIn('nothing has changed', cluster.found().stderr)

    def test_a_founded_cluster_without_writes_restarts(self):
        for mode in VOTERS:
            with self.subTest(mode), Machines(mode) as cluster:
                cluster.start_and_link(*cluster.voters)
                cluster.operate('found')
                for node in cluster.voters:
                    cluster.kill(node)
                cluster.start_and_link(*cluster.voters)
                wait_for('a write', lambda: cluster.redis(1)('SET', 'k', 'v'))

    def test_one_lost_disk_is_recovered_and_all_lost_disks_answer_nothing(self):
        for mode in VOTERS:
            with self.subTest(mode), Machines(mode) as cluster:
                cluster.found_and_write()
                cluster.lose_disks(2)
                cluster.await_data(2)
                cluster.lose_disks(*cluster.voters)
                self.expect_waiting(cluster, *cluster.voters)
                self.assertIn('was founded before', cluster.found('--yes').stderr)
                self.expect_waiting(cluster, *cluster.voters)

    def test_a_quorum_of_lost_disks_leaves_the_survivor_alone(self):
        for mode in ('ordered', 'bracha'):
            with self.subTest(mode), Machines(mode) as cluster:
                cluster.found_and_write()
                (cluster.data / 'founded').unlink()
                cluster.lose_disks(1, 2, 3)
                self.assertIn('exists already, at node 4', cluster.found('--yes').stderr)
                self.expect_waiting(cluster, 1, 2, 3)
                self.assertEqual(cluster.redis(4)('DISTDB.GET', 'k', 'STALE'), 'v')
                wait_for('advice', lambda: 'into a new cluster'
                         in cluster.redis(4)('DISTDB.STATUS'))
                backup = ('backup', f'{cluster.folder}/backup', *cluster.flags(4))
                self.assertEqual(cluster.run(*backup).returncode, 1)
                cluster.output('backup', f'{cluster.folder}/stale', '--stale', *cluster.flags(4))

    def test_a_node_that_has_only_waited_has_no_backup_and_takes_its_log_back(self):
        for mode in VOTERS:
            with self.subTest(mode), Machines(mode, voters=1) as cluster:
                cluster.found_and_write()
                cluster.kill(1)
                kept = cluster.disk(1).rename(cluster.folder / 'kept')
                cluster.start_and_link(1)
                self.expect_waiting(cluster, 1)
                cluster.kill(1)
                salvage = cluster.run('backup', f'{cluster.folder}/backup',
                                      f'--data_dir={cluster.disk(1)}',
                                      f'--config={cluster.config(1)}')
                self.assertEqual(salvage.returncode, 1)
                self.assertIn('this log is empty', salvage.stderr)
                shutil.copytree(kept, cluster.disk(1), dirs_exist_ok=True)
                cluster.start(1)
                cluster.await_data(1)

    def test_a_recovery_whose_source_fails_halfway_serves_no_partial_store(self):
        with Machines('broadcast') as cluster:
            cluster.found_and_write()
            for key in range(100):
                cluster.redis(1)('SET', key, 'x' * 500_000)
            cluster.kill(2)
            shutil.rmtree(cluster.disk(2))
            cluster.start(2)
            wait_for('its recovery', lambda: cluster.status(2)['founding'] != 'waiting')
            cluster.kill(1)
            wait_for('the end of its questions', lambda: cluster.redis(2)('SET', 'k', 'v'))
            with contextlib.suppress(RedisError):
                self.assertEqual(cluster.redis(2)('DBSIZE'), '101')
            cluster.start(1)
            wait_for('all keys', lambda: cluster.redis(2)('DBSIZE') == '101')

    def test_a_node_that_cannot_be_readmitted_serves_no_local_read_even_after_a_restart(self):
        with Machines('raft') as cluster:
            cluster.found_and_write()
            cluster.lose_disks(1, 2)
            for _ in range(2):
                wait_for('its recovery', lambda: cluster.status(1)['founding'] == 'recovering')
                for words in (('DISTDB.GET', 'k', 'STALE'), ('DBSIZE',)):
                    self.assertRaises(RedisError, cluster.redis(1), *words)
                cluster.kill(1)
                cluster.start_and_link(1)

    def test_a_voter_that_is_not_asked_may_be_a_survivor(self):
        with Machines('ordered') as cluster:
            cluster.start_and_link(1, 2, 3)
            three = '--addr=' + ','.join(f'{cluster.host(n)}:{cluster.port}' for n in (1, 2, 3))
            self.assertIn('only 3 of 4 voters answered', cluster.found(three).stderr)
            self.expect_waiting(cluster, 1, 2, 3)
            self.assertEqual(cluster.found('--yes').returncode, 0)
            wait_for('a write', lambda: cluster.redis(1)('SET', 'k', 'v'))
            cluster.start(4)
            cluster.await_data(4)

    def test_an_interrupted_command_is_completed_by_the_next(self):
        for mode in ('ordered', 'raft', 'bracha'):
            with self.subTest(mode), Machines(mode) as cluster:
                cluster.start_and_link(*cluster.voters)
                cluster.redis(1)('DISTDB.MEMBERS', 'FOUND')
                self.expect_waiting(cluster, 2)
                self.assertIn('repeat an interrupted', cluster.redis(1)('DISTDB.STATUS'))
                self.assertEqual(cluster.found().returncode, 0)
                wait_for('a write', lambda: cluster.redis(2)('SET', 'k', 'v'))

    def test_the_marker_of_a_local_init_founds_only_once(self):
        for mode in VOTERS:
            with self.subTest(mode), LocalMachines(mode, voters=1) as cluster:
                self.assertTrue((cluster.data / 'node-1/founding').exists())
                cluster.start(1)
                wait_for('a write', lambda: cluster.ask(1, 'put', 'k', 'v').returncode == 0)
                self.assertFalse((cluster.folder / 'etc-1/founding').exists())
                cluster.kill(1)
                shutil.rmtree(cluster.disk(1))
                cluster.start(1)
                wait_for('a refusal', lambda: 'distdb found' in cluster.ask(1, 'get', 'k').stderr)
                (cluster.data / 'node-1/founding').unlink()
                self.assertIn('was founded before', cluster.found().stderr)

    def test_a_voter_that_never_started_founds_nothing_after_the_others_lost_their_disks(self):
        for mode in ('ordered', 'bracha', 'broadcast'):
            with self.subTest(mode), LocalMachines(mode, voters=4) as cluster:
                for node in (1, 2, 3):
                    cluster.start(node)
                    wait_for('its port', lambda node=node: cluster.ask(node, 'nodes').stdout)
                self.assertEqual(cluster.ask(1, 'put', 'k', 'v').stderr, '')
                for node in (1, 2, 3):
                    wait_for('its first record', lambda node=node:
                             not (cluster.folder / f'etc-{node}/founding').exists())
                for node in (1, 2, 3):
                    cluster.kill(node)
                    shutil.rmtree(cluster.disk(node))
                for node in cluster.voters:
                    cluster.start(node)
                wait_for('all links', lambda: 'nodes_up: 4' in cluster.ask(4, 'status').stdout)
                for words in (['put', 'k', 'lost'], ['get', 'k'], ['get', 'k', '--stale'], ['list'],
                              ['backup', f'{cluster.folder}/backup', '--stale']):
                    self.assertIn('a majority of the voters', cluster.ask(4, *words).stderr, words)
                self.assertIn('founding: waiting', cluster.ask(1, 'status').stdout)

    def test_the_wiped_founder_of_a_grown_cluster_waits_for_the_members_file(self):
        for mode in ('ordered', 'raft'):
            with self.subTest(mode), Machines(mode, voters=1) as cluster:
                cluster.found_and_write()
                for node in range(2, VOTERS[mode] + 1):
                    with cluster.adding(node):
                        cluster.start(node)
                cluster.kill(1)
                shutil.rmtree(cluster.disk(1))
                cluster.start(1)
                wait_for('its advice', lambda: cluster.status(1)['founding'] == 'waiting')
                self.expect_waiting(cluster, 1)
                self.assertIn('members.current', cluster.last_words(1))
                cluster.kill(1)
                shutil.copy(cluster.data / 'members.current', cluster.folder / 'etc-1')
                cluster.start(1)
                cluster.await_data(1)

    def test_no_command_connects_to_a_removed_machine(self):
        for mode in VOTERS:
            with self.subTest(mode), Machines(mode, VOTERS[mode] + 1) as cluster:
                cluster.found_and_write()
                self.assertIn('--dir is missing',
                              cluster.run('members', 'remove', '1', *cluster.flags(2)).stderr)
                cluster.operate('members', 'remove', '1')
                cluster.kill(1)
                with socket.create_server((cluster.host(1), cluster.port)) as removed:
                    wait_for('a write', lambda: cluster.redis(2)('SET', 'k', 'v'))
                    for words in (['put', 'k', 'v'], ['get', 'k'], ['list'], ['nodes'], ['members'],
                                  ['found'], ['backup', f'{cluster.folder}/backup']):
                        cluster.operate(*words)
                    status = ('status', f'--dir={cluster.data}', cluster.flags(1)[0])
                    before = cluster.run(*status)
                    # As when another machine takes its number.
                    cluster.config(1).rename(f'{cluster.config(1)}.old')
                    for named in (before, cluster.run(*status)):
                        self.assertEqual(named.returncode, 2)
                        self.assertIn('was node 1, and has been removed', named.stderr)
                    removed.setblocking(False)
                    self.assertRaises(BlockingIOError, removed.accept)

    def test_no_command_connects_to_a_machine_whose_removal_was_killed(self):
        for mode in ('ordered', 'raft', 'bracha'):
            with self.subTest(mode), Machines(mode, VOTERS[mode] + 1) as cluster:
                cluster.found_and_write()
                witness = cluster.redis(2)
                lines = witness('DISTDB.MEMBERS').count('\n')
                cluster.spawn(99, [cluster.program, 'members', 'remove', '1',
                                   f'--dir={cluster.data}'])
                # Without a pause, so that the command has not seen its result yet.
                while cluster.processes[99].poll() is None:
                    with contextlib.suppress(RedisError, OSError):
                        if witness('DISTDB.MEMBERS').count('\n') < lines:
                            break
                cluster.kill(99)
                cluster.kill(1)
                with socket.create_server((cluster.host(1), cluster.port)) as removed:
                    cluster.operate('get', 'k', '--stale')
                    for host in (cluster.host(1), cluster.host(1).replace('127', '0x7f', 1)):
                        named = cluster.run('get', 'k', '--stale', f'--dir={cluster.data}',
                                            f'--addr={host}:{cluster.port}')
                        self.assertIn('removed', named.stderr)
                    for words in (['members'], ['grant'], ['upgrade'], ['lead', '3']):
                        cluster.run(*words, f'--dir={cluster.data}')
                    removed.setblocking(False)
                    self.assertRaises(BlockingIOError, removed.accept)

    def test_a_command_that_waits_for_the_new_machine_leaves_the_replaced_one_alone(self):
        for mode in ('bracha', 'broadcast'):
            with self.subTest(mode), Machines(mode) as cluster:
                cluster.found_and_write()
                before = pathlib.Path(cluster.config(1)).read_text()
                cluster.spawn(99, [cluster.program, 'members', 'replace', '1', '--yes',
                                   f'--host={cluster.host(9)}', f'--dir={cluster.data}'])
                wait_for('the new file', lambda cluster=cluster, before=before:
                         pathlib.Path(cluster.config(1)).read_text() != before)
                cluster.kill(1)
                with (socket.create_server((cluster.host(1), cluster.port)) as replaced,
                      socket.create_server((cluster.host(9), cluster.port)) as new):
                    for _ in range(3):  # The command asks the new machine in each round.
                        new.accept()[0].close()
                    cluster.kill(99)
                    replaced.setblocking(False)
                    self.assertRaises(BlockingIOError, replaced.accept)

    def test_repeating_a_killed_removal_that_had_committed_finishes_it(self):
        for mode in ('ordered', 'raft'):
            with self.subTest(mode), Machines(mode, VOTERS[mode] + 1) as cluster:
                cluster.found_and_write()
                before = cluster.folder / 'before'
                shutil.copytree(cluster.data, before)
                cluster.operate('members', 'remove', '1')
                # What a command leaves that was killed after its request.
                key = re.search(r'public_key: "(.*?)"', cluster.config(1).read_text())[1]
                (before / 'node-1.leaving').write_text(key + '\n')
                remove = ('members', 'remove', '1', f'--dir={before}')
                repeated = cluster.run(*remove)
                self.assertEqual(repeated.returncode, 0, repeated.stderr)
                self.assertIn('Node 1 was removed', repeated.stderr)
                self.assertFalse((before / 'node-1.leaving').exists())
                self.assertNotIn(key, (before / 'members.current').read_text())
                self.assertIn('node 1 is not a member', cluster.run(*remove).stderr)

    def test_only_a_known_outcome_restores_trust_in_a_machine_whose_removal_was_asked(self):
        for mode in ('ordered', 'raft', 'bracha'):
            with self.subTest(mode), Machines(mode, VOTERS[mode]) as cluster:
                def ask_node_1(cluster=cluster):
                    return cluster.run('get', 'k', '--stale', f'--dir={cluster.data}',
                                       f'--addr={cluster.host(1)}:{cluster.port}')

                cluster.found_and_write()
                remove = ('members', 'remove', '1', f'--dir={cluster.data}')
                self.assertIn('--yes', cluster.run(*remove).stderr)
                self.assertEqual(ask_node_1().returncode, 0)
                # What a command leaves that was killed after its request.
                config = pathlib.Path(cluster.config(1)).read_text()
                key = re.search(r'public_key: "(.*?)"', config)[1]
                pathlib.Path(cluster.data, 'node-1.leaving').write_text(key + '\n')
                self.assertIn('--yes', cluster.run(*remove).stderr)
                if mode == 'bracha':  # The command has seen that no change is in progress.
                    self.assertEqual(ask_node_1().returncode, 0)
                else:
                    self.assertIn('may have removed node 1', ask_node_1().stderr)

    def test_the_stopped_founder_of_a_grown_cluster_confirms_no_backup(self):
        for mode in ('ordered', 'raft', 'bracha'):
            with self.subTest(mode), Machines(mode, voters=1) as cluster:
                def back_up(name, cluster=cluster):
                    cluster.kill(1)
                    return cluster.run('backup', f'{cluster.folder}/{name}',
                                       f'--data_dir={cluster.disk(1)}',
                                       f'--config={cluster.config(1)}')

                cluster.found_and_write()
                self.assertEqual(back_up('alone').returncode, 0)
                cluster.start(1)
                cluster.await_data(1)
                with cluster.adding(2):
                    cluster.start(2)
                grown = back_up('grown')
                self.assertEqual(grown.returncode, 1)
                self.assertIn('may lack acknowledged writes', grown.stderr)

    def test_a_removed_endpoint_vouches_for_no_backup(self):
        with EndpointCluster('node/distdb', endpoints=2) as cluster:
            cluster.init()
            for node in range(1, 7):
                cluster.start(node)
            wait_for('a write', lambda: cluster.redis(5)('SET', 'k', 'v'))
            backup = f'{cluster.folder}/backup'
            cluster.output('backup', backup, *cluster.flags(5))
            verify = ('verify', backup, '--node=5', f'--dir={cluster.data}')
            cluster.output(*verify)
            witness = cluster.redis(2)
            lines = witness('DISTDB.MEMBERS').count('\n')
            cluster.spawn(99, [cluster.program, 'members', 'remove', '5', '--yes',
                               f'--dir={cluster.data}'])
            while cluster.processes[99].poll() is None:
                if witness('DISTDB.MEMBERS').count('\n') < lines:
                    break
            cluster.kill(99)
            self.assertIn('removed', cluster.run(*verify).stderr)
            cluster.run('members', 'remove', '5', '--yes', f'--dir={cluster.data}')
            self.assertIn('node 5 was removed', cluster.run(*verify).stderr)
            cluster.output(*verify, f'--earlier={cluster.config(5)}')


if __name__ == '__main__':
    unittest.main(warnings='ignore')

#!/usr/bin/env python3.15
"""A cluster whose log names its members moves to new addresses, and the commands follow it."""

import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from endpoint_cluster import EndpointCluster, wait_for


class MovingCluster(EndpointCluster):
    """Node N is at host N of the cluster's network, and after its move at host 100 + N."""

    def __init__(self, endpoints: int) -> None:
        super().__init__('node/distdb', endpoints)
        self.moved: set[int] = set()

    def host(self, node: int) -> str:
        return super().host(node + 100 * (node in self.moved))

    def move(self, *nodes: int) -> None:
        """Edits all configuration files, and restarts `nodes` at new hosts and peer ports."""
        for node in nodes:
            self.kill(node)
            old = self.host(node)
            self.moved.add(node)
            for path in self.folder.glob('*.textproto'):
                path.write_text(path.read_text()
                                .replace(f'{old}:{self.port + 100}', f'{old}:{self.port + 101}')
                                .replace(f'{old}:', f'{self.host(node)}:')
                                .replace(f'"{old}"', f'"{self.host(node)}"'))
        for node in nodes:
            self.run('certificate', '--renew',
                     f'{self.folder}/node-{node}.textproto').check_returncode()
            self.start(node)

    def bring_in(self, node: int, *words: str) -> None:
        with ThreadPoolExecutor() as pool:
            adding = pool.submit(self.operate, 'members', *words, f'--host={self.host(node)}')
            wait_for('its files', lambda: adding.done() or
                     (self.folder / f'node-{node}' / 'awaited').exists())
            self.start(node)
            adding.result()

    def attempt(self, *words: str) -> 'subprocess.CompletedProcess[str]':
        return self.run(*words, f'--dir={self.folder}')

    def are_all_up(self) -> bool:
        """Whether each node has a link to all others."""
        return all(self.run('nodes', *self.flags(node)).stdout.count(' up ') == len(self.processes)
                   for node in self.processes)


class NewAddressesTest(unittest.TestCase):

    def start_raft(self) -> MovingCluster:
        """The files of nodes 1 and 2 do not name node 3."""
        cluster = MovingCluster(endpoints=0)
        self.enterContext(cluster)
        cluster.operate('init', '--mode=raft', f'--base_port={cluster.port}',
                        f'--hosts={cluster.host(1)},{cluster.host(2)}')
        cluster.start(1)
        cluster.start(2)
        wait_for('a write', lambda: cluster.redis(1)('SET', 'k', 'v'))
        cluster.bring_in(3, 'add')
        return cluster

    def expect_found(self, cluster: MovingCluster) -> None:
        wait_for('all links', cluster.are_all_up)
        wait_for('a read', lambda: cluster.attempt('get', 'k').stdout == 'v\n')
        listed = cluster.attempt('members')
        self.assertEqual(listed.stderr, '')
        record = (cluster.folder / 'members.current').read_text()
        for node in cluster.processes:
            address = f'{cluster.host(node)}:{cluster.port}'
            self.assertRegex(listed.stdout, f'\n{node} {address} .* peer={cluster.host(node)}:')
            self.assertIn(f'"{address}"', record)

    def test_all_nodes_of_raft_move_at_once(self) -> None:
        cluster = self.start_raft()
        cluster.move(1, 2, 3)
        self.expect_found(cluster)
        cluster.bring_in(4, 'add')
        cluster.operate('members', 'remove', '1')
        cluster.kill(1)
        # Its `members` file has the addresses of the log.
        cluster.kill(2)
        for log in (cluster.folder / 'node-2').glob('log*'):
            log.unlink()
        cluster.start(2)
        wait_for('its data', lambda: cluster.redis(2)('GET', 'k') == 'v')
        self.expect_found(cluster)

    def test_nodes_move_one_at_a_time(self) -> None:
        cluster = self.start_raft()
        for node in (3, 1, 2):
            cluster.move(node)
            self.expect_found(cluster)

    def test_a_replacement_is_not_sought_at_the_address_of_the_old_key(self) -> None:
        cluster = self.start_raft()
        cluster.kill(2)
        cluster.moved.add(2)
        cluster.bring_in(2, 'replace', '2', '--yes')
        self.expect_found(cluster)

    def test_voters_and_endpoints_of_ordered_move_at_once(self) -> None:
        cluster = MovingCluster(endpoints=2)
        self.enterContext(cluster)
        cluster.init()
        nodes = list(range(1, 7))
        for node in nodes:
            cluster.start(node)
        wait_for('a write', lambda: cluster.redis(5)('SET', 'k', 'v'))
        wait_for('a read', lambda: cluster.redis(6)('GET', 'k'))
        cluster.operate('members')
        cluster.move(*nodes)
        self.expect_found(cluster)
        cluster.operate('lead', '3')
        cluster.operate('grant', 'app', '--quota=64MiB')
        cluster.bring_in(7, 'add', '--observer', '--for=app')
        cluster.operate('members', 'remove', '6')
        cluster.kill(6)
        wait_for('the write', lambda: cluster.redis(5)('SET', 'k', 'v'))
        self.expect_found(cluster)


if __name__ == '__main__':
    unittest.main(warnings='ignore')

#!/usr/bin/env python3.15
"""Real nodes on a bad day: full memory, damaged logs, restores that cannot fit, dead endpoints."""

import base64
import functools
import re
import signal
import socket
import subprocess
import unittest

from endpoint_cluster import EndpointCluster, wait_for
from etcd_servers import PATIENCE, Distdb

DISTDB = 'node/distdb'


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def run(servers: Distdb, node: int, *words: str) -> 'subprocess.CompletedProcess[str]':
    return subprocess.run([DISTDB, *words, f'--addr=127.0.0.1:{servers.base + node}'],
                          capture_output=True, text=True, check=False, timeout=PATIENCE)


class RecoveryTest(unittest.TestCase):

    def start_endpoints(self, count: int, setting: str = '') -> EndpointCluster:
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=count))
        cluster.init()
        for node in range(1, 5 + count):
            with (cluster.folder / f'node-{node}.textproto').open('a') as config:
                config.write(setting)
            cluster.start(node)
        wait_for('the endpoints', lambda: all(
            cluster.redis(node)('DEL', 'k') for node in cluster.endpoints))
        return cluster

    def start_small(self, mode: str) -> Distdb:
        servers = self.enterContext(Distdb(DISTDB, mode=mode))
        servers.end(0)
        servers.start(0, '--memory_max=64MiB')
        servers.wait_for(0)
        return servers

    def post_and_pause(self, servers: Distdb, method: bytes, body: bytes) -> None:
        client = self.enterContext(socket.socket())
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)  # Small buffers.
        client.settimeout(PATIENCE)
        client.connect(('127.0.0.1', servers.ports[0]))
        client.sendall(b'POST /v3/%s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s'
                       % (method, len(body), body))
        self.assertIn(b' 200 ', client.recv(100))

    def test_unread_ranges_in_bracha_yield_the_memory_that_writes_need(self) -> None:
        servers = self.start_small('bracha')
        for key in range(40):
            run(servers, 0, 'put', str(key), 'v' * 100_000).check_returncode()
        for _ in range(14):
            self.post_and_pause(servers, b'kv/range',
                                b'{"key": "AA==", "range_end": "AA==", "serializable": true}')
        wait_for('full memory', lambda: run(servers, 0, 'put', 'k', 'v').returncode != 0)
        wait_for('a write', lambda: run(servers, 0, 'put', 'k', 'v').returncode == 0)

    def test_paused_watchers_yield_the_memory_that_writes_need(self) -> None:
        servers = self.start_small('raft')
        for _ in range(100):
            self.post_and_pause(servers, b'watch', b'{"create_request": {"key": "aw=="}}')

        def put() -> bool:
            return run(servers, 0, 'put', 'k', 'v' * 30_000).returncode == 0

        def has_reset_them() -> bool:
            put()
            return 'stopped reading' in servers.log(0).read_text()

        wait_for('the reset', has_reset_them)
        wait_for('a write', put)

    def test_a_change_at_the_start_waits_for_the_endpoints_of_init(self) -> None:
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=2))
        cluster.init()
        for node in 1, 2:  # They confirm the members, but commit nothing.
            cluster.start(node)
            wait_for('a voter', functools.partial(cluster.status, node))
        with subprocess.Popen([DISTDB, 'grant', 'app', '--quota=8MiB', f'--dir={cluster.folder}'],
                              stdout=subprocess.PIPE, text=True) as grant:
            for node in range(3, 7):
                cluster.start(node)
            self.assertIn(f'nodes=5,6 quota={8 << 20}', grant.communicate()[0])

    def test_history_fills_no_cluster_of_prefix_grants(self) -> None:
        cluster = self.start_endpoints(1, f'memory_max: {32 << 20}\n')
        cluster.operate('grant', 'app', '--nodes=5', '--prefix=app/', '--quota=8MiB')
        token = cluster.token(5)
        for _ in range(120):
            wait_for('room', lambda: 'header' in cluster.etcd(
                5, token, 'kv/put', key=encoded('app/one'), value=encoded('x' * 500_000)))
        with self.assertRaisesRegex(OSError, 'Forbidden'):
            cluster.etcd(5, token, 'kv/compaction', revision=120)

    def test_an_endpoint_shows_its_quota_and_is_missed_when_it_is_down(self) -> None:
        cluster = self.start_endpoints(2)
        cluster.operate('grant', 'app', '--quota=8MiB')
        cluster.redis(5)('SET', 'k', 'v' * 871)
        status = cluster.etcd(5, cluster.token(5), 'maintenance/status')
        self.assertEqual((status['dbSize'], status['dbSizeQuota']), ('1000', str(8 << 20)))
        wait_for('health', lambda: cluster.status(1)['healthy'])
        self.assertEqual([each['role'] for each in cluster.status(1)['members']],
                         ['voter'] * 4 + ['endpoint'] * 2)
        cluster.kill(6)
        wait_for('the alarm', lambda: not cluster.status(1)['healthy'])
        self.assertIn('node 6, an endpoint, is down',
                      cluster.run('status', *cluster.flags(1)).stdout)

    def test_a_restore_that_cannot_fit_writes_nothing(self) -> None:
        source = self.enterContext(Distdb(DISTDB, 1))
        for number in range(20):
            self.assertEqual(run(source, 0, 'put', f'jobs/{number}', 'v' * 100_000).returncode, 0)
        backup = str(source.folder / 'backup')
        self.assertEqual(run(source, 0, 'backup', backup).returncode, 0)

        cluster = self.start_endpoints(2)

        def restore(*flags: str) -> 'subprocess.CompletedProcess[str]':
            return cluster.run('restore', backup, *cluster.flags(5), *flags)

        def expect_refusal(grant: str) -> None:
            cluster.redis(5)('GET', 'k')
            for flags in ['--dry_run'], []:
                refused = restore(*flags)
                self.assertEqual(refused.returncode, 2, refused.stderr)
                self.assertIn(f'1.9 MiB of the grant {grant}, whose quota', refused.stderr)
            self.assertEqual(cluster.redis(5)('DBSIZE'), '0')

        cluster.operate('grant', 'app', '--nodes=5', '--quota=1MiB')
        expect_refusal('app')
        cluster.operate('grant', 'jobs', '--nodes=6', '--prefix=jobs/', '--quota=1MiB')
        expect_refusal('jobs')
        cluster.operate('grant', 'jobs', '--quota=2MiB')
        cluster.redis(1)('DBSIZE')
        self.assertIn('whose grant has the empty prefix',
                      cluster.run('restore', backup, *cluster.flags(1), '--dry_run').stderr)
        self.assertIn('the cluster can take it', restore('--dry_run').stderr)
        self.assertEqual(cluster.redis(5)('DBSIZE'), '0')
        self.assertEqual(restore().returncode, 0)

    def return_to_damaged_peers(self, key: str, value: str) -> Distdb:
        """Node 2 misses a write, and then MARKED is corrupted on both other disks."""
        servers = self.enterContext(Distdb(DISTDB, 3))
        self.assertEqual(run(servers, 2, 'put', 'a', '1').returncode, 0)
        servers.end(2, signal.SIGKILL)
        wait_for('a leader', lambda: run(servers, 0, 'put', key, value).returncode == 0)
        for node in 0, 1:
            self.assertEqual(run(servers, node, 'put', 'c', '1').returncode, 0)
        for node in 0, 1:
            servers.end(node)
        for node in 0, 1:
            servers.start(node)
        for node in 0, 1:
            servers.wait_for(node)
            for path in (servers.data / f'node-{node + 1}').glob('log*'):
                with path.open('r+b') as log:
                    for found in re.finditer(b'MARKED', log.read()):
                        log.seek(found.start())
                        log.write(b'X')
        servers.start(2)
        return servers

    def test_a_follower_catches_up_although_no_node_can_read_an_entry(self) -> None:
        servers = self.return_to_damaged_peers('MARKED', 'value' * 200)
        servers.wait_for(2)
        # It is ready only once it serves.
        self.assertEqual(run(servers, 2, 'get', 'MARKED', '--stale').stdout, 'value' * 200 + '\n')

    def test_a_follower_catches_up_once_a_value_that_no_node_has_is_overwritten(self) -> None:
        servers = self.return_to_damaged_peers('b', 'MARKED' * 200)
        wait_for('a failed read', lambda: 'is damaged' in run(servers, 0, 'get', 'b').stderr)
        wait_for('a write', lambda: run(servers, 0, 'put', 'b', 'new' * 200).returncode == 0)
        servers.wait_for(2)
        wait_for('the new value',
                 lambda: run(servers, 2, 'get', 'b', '--stale').stdout == 'new' * 200 + '\n')


if __name__ == '__main__':
    unittest.main()

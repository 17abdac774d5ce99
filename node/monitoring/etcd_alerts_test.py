#!/usr/bin/env python3.15
"""A real Prometheus scrapes real nodes, and alerts on the metrics that have etcd's names.

The rules ask what etcd's standard ones ask, over seconds instead of minutes.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
import urllib.parse
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.abspath('node/clients'))
import python_packages  # noqa: E402
from endpoint_cluster import PATIENCE, EndpointCluster, wait_for  # noqa: E402

python_packages.use()

import grpc  # noqa: E402

PUT = '/etcdserverpb.KV/Put'
RULES = {
    'NoLeader': 'etcd_server_has_leader < 1',
    'SlowDisk': 'histogram_quantile(0.9, '
                'increase(etcd_disk_wal_fsync_duration_seconds_bucket[5s])) > 4',
    'StoreFull': 'etcd_mvcc_db_total_size_in_bytes > 0.95 * etcd_server_quota_backend_bytes',
    'Fragmented': '2 * etcd_mvcc_db_total_size_in_use_in_bytes < etcd_mvcc_db_total_size_in_bytes',
    'PeerUnreachable': 'increase(etcd_network_peer_sent_failures_total[5s]) > 0',
    'ProposalsFail': 'increase(etcd_server_proposals_failed_total[5s]) > 0',
    'CallsFail': 'increase(grpc_server_handled_total{grpc_code!~"OK|Canceled"}[5s]) > 0',
}


def fetch(url: str) -> str:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(url, timeout=PATIENCE) as answer:
        return str(answer.read(), 'utf-8')


def field(number: int, value: bytes) -> bytes:
    """A length-delimited protobuf field."""
    encoded, length = [number << 3 | 2], len(value)
    while length > 127:
        encoded.append(length & 127 | 128)
        length >>= 7
    return bytes([*encoded, length]) + value


class Node:
    """One node, as a gRPC client and a scraper see it."""

    def __init__(self, cluster: EndpointCluster, number: int) -> None:
        self.cluster = cluster
        self.number = number
        self.address = f'{cluster.host(number)}:{cluster.port + 200}'

    @contextlib.contextmanager
    def connected(self) -> Iterator['Node']:
        wait_for('a token', lambda: self.cluster.token(self.number))
        self.metadata = [('token', self.cluster.token(self.number))]
        ca = (self.cluster.credentials(self.number) / 'ca.pem').read_bytes()
        with grpc.secure_channel(self.address, grpc.ssl_channel_credentials(ca),
                                 [('grpc.enable_http_proxy', 0)]) as self.channel:
            yield self

    def call(self, path: str, request: bytes, timeout: float = PATIENCE) -> str:
        """Returns the name of the status code."""
        try:
            self.channel.unary_unary(path)(request, timeout=timeout, metadata=self.metadata)
        except grpc.RpcError as error:
            return str(error.code().name)
        return 'OK'

    def put(self, key: str, size: int = 10, timeout: float = PATIENCE) -> str:
        return self.call(PUT, field(1, key.encode()) + field(2, b'v' * size), timeout)

    def fill(self, size: int, key_size: int = 0) -> None:
        """Until the store refuses a put for lack of space."""
        count = 0
        while (code := self.put(f'filler{count}'.ljust(key_size), size)) == 'OK':
            count += 1
        if code != 'RESOURCE_EXHAUSTED':
            raise AssertionError(code)

    def watch_and_cancel(self) -> None:
        call = self.channel.stream_stream('/etcdserverpb.Watch/Watch')(
            iter([field(1, field(1, b'key'))]), metadata=self.metadata)
        next(call)
        call.cancel()

    def metrics(self) -> str:
        return fetch(f'http://{self.address}/metrics')

    def sample(self, pattern: str) -> float:
        return sum(map(float, re.findall(rf'^{pattern} (\S+)$', self.metrics(), re.MULTILINE)))

    def handled(self, method: str, code: str) -> float:
        return self.sample(
            f'grpc_server_handled_total{{grpc_code="{code}",grpc_method="{method}",.*')


class Prometheus:
    """Scrapes and evaluates four times a second."""

    def __init__(self, cluster: EndpointCluster, rules: list[dict[str, str]]) -> None:
        self.nodes = {Node(cluster, node).address: node for node in cluster.processes}
        self.folder = cluster.folder
        self.address = f'{cluster.host(100)}:{cluster.port}'
        (self.folder / 'rules.yml').write_text(
            json.dumps({'groups': [{'name': 'etcd', 'rules': rules}]}))
        (self.folder / 'prometheus.yml').write_text(json.dumps({
            'global': {'scrape_interval': '250ms', 'evaluation_interval': '250ms'},
            'rule_files': ['rules.yml'],
            'scrape_configs': [
                {'job_name': 'etcd', 'static_configs': [{'targets': list(self.nodes)}]}]}))

    def __enter__(self) -> 'Prometheus':
        self.process = subprocess.Popen(
            ['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=tsdb',
             f'--web.listen-address={self.address}', '--log.level=error'], cwd=self.folder)
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def query(self, expression: str) -> list[dict[str, Any]]:
        answer = fetch(f'http://{self.address}/api/v1/query?query={urllib.parse.quote(expression)}')
        return list(json.loads(answer)['data']['result'])

    def firing(self) -> set[tuple[str, int]]:
        """Each alert with its node, or with 0 if it is about the cluster."""
        return {(each['metric']['alertname'], self.nodes.get(each['metric'].get('instance'), 0))
                for each in self.query('ALERTS{alertstate="firing"}')}

    def wait_for(self, *alerts: tuple[str, int]) -> None:
        """On a busy machine a scrape may time out, so they need not fire at the same moment."""
        missing = set(alerts)

        def have_all_fired() -> bool:
            missing.difference_update(self.firing())
            return not missing
        wait_for(f'the alerts {alerts}', have_all_fired)


def start(cluster: EndpointCluster, *nodes: int) -> None:
    for node in nodes:
        cluster.start(node)
    wait_for('a leader at each node', lambda: all(
        Node(cluster, node).sample('etcd_server_has_leader') for node in nodes))


def init_raft(cluster: EndpointCluster, settings: str) -> None:
    cluster.operate('init', '--mode=raft', f'--base_port={cluster.port}',
                    '--hosts=' + ','.join(map(cluster.host, (1, 2, 3))))
    for config in cluster.folder.glob('node-*.textproto'):
        config.write_text(config.read_text() + settings)


class EtcdAlertsTest(unittest.TestCase):

    def test_faults_of_an_ordered_cluster_fire_their_alerts_and_load_fires_none(self) -> None:
        cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=1))
        cluster.init()
        cluster.programs[4] = 'node/testing/slow_disk_node'
        start(cluster, 1, 2, 3, 4, 5)
        cluster.operate('grant', 'app', '--quota=64KiB')
        wait_for('the quota', lambda: Node(cluster, 5).sample(
            'etcd_server_quota_backend_bytes') == 64 * 1024)
        endpoint = self.enterContext(Node(cluster, 5).connected())
        prometheus = self.enterContext(Prometheus(
            cluster, [{'alert': name, 'expr': rule} for name, rule in RULES.items()]))

        def is_quiet_under_load() -> bool:
            self.assertEqual(endpoint.put('key'), 'OK')
            endpoint.watch_and_cancel()
            has_seen_load = prometheus.query(
                'changes(grpc_server_handled_total{grpc_code="Canceled"}[1m]) > 4')
            return (bool(has_seen_load) and not prometheus.firing()
                    and len(prometheus.query('etcd_server_has_leader == 1')) == 5)
        wait_for('a loaded cluster without alerts', is_quiet_under_load)

        hang = Path(f'{cluster.folder}/node-4.textproto.syncs_hang')
        hang.touch()
        endpoint.fill(1500)
        prometheus.wait_for(('StoreFull', 5), ('StoreFull', 1), ('CallsFail', 5))
        self.assertEqual(endpoint.handled('Put', 'ResourceExhausted'), 1)
        prometheus.wait_for(('SlowDisk', 4))
        hang.unlink()

        def votes_fail_visibly() -> bool:
            """An idle voter sends nothing to a peer that is down."""
            endpoint.put('key')
            return ('PeerUnreachable', 1) in prometheus.firing()
        cluster.kill(3)
        wait_for('the alert of an unreachable peer', votes_fail_visibly)

        # The others may stay in their view and keep its leader, but have no quorum.
        cluster.kill(4)
        prometheus.wait_for(('NoLeader', 1), ('NoLeader', 2), ('NoLeader', 5))

        def puts_fail_visibly() -> bool:
            """On a busy machine the scrapes may miss the increase of a single failure."""
            self.assertEqual(endpoint.put('key'), 'UNAVAILABLE')
            return ('ProposalsFail', 5) in prometheus.firing()
        wait_for('the alert of failed proposals', puts_fail_visibly)
        self.assertEqual(prometheus.query('max_over_time(ALERTS{alertname="Fragmented"}[1h])'), [])

    def test_a_raft_cluster_counts_what_its_clients_see(self) -> None:
        cluster = self.enterContext(EndpointCluster('node/distdb', endpoints=0))
        init_raft(cluster, f'memory_max: {32 << 20}\n')
        start(cluster, 1, 2, 3)
        nodes = [Node(cluster, number) for number in (1, 2, 3)]
        leader, = (node for node in nodes if node.sample('etcd_server_is_leader'))
        node, other = (each for each in nodes if each is not leader)
        self.enterContext(node.connected())

        self.assertEqual([node.put('key'), node.put(''), node.put('large', 6 << 20)],
                         ['OK', 'INVALID_ARGUMENT', 'RESOURCE_EXHAUSTED'])
        self.assertEqual([node.handled('Put', code)
                          for code in ('OK', 'InvalidArgument', 'ResourceExhausted')], [1, 1, 1])
        self.assertEqual(node.call('/etcdserverpb.KV/Invented', b''), 'UNIMPLEMENTED')
        self.assertNotIn('Invented', node.metrics())
        for traffic in ('client_grpc_sent', 'client_grpc_received', 'peer_sent', 'peer_received'):
            self.assertGreater(node.sample(f'etcd_network_{traffic}_bytes_total.*'), 0)
        wait_for('round trips', lambda: node.sample(
            f'etcd_network_peer_round_trip_time_seconds_count{{To="{leader.number}"}}'))
        subprocess.run(['promtool', 'check', 'metrics'], input=node.metrics().encode(), check=True)

        node.fill(10, key_size=60_000)  # Long values would stay on disk.
        self.assertGreater(node.sample('etcd_mvcc_db_total_size_in_bytes'),
                           0.9 * node.sample('etcd_server_quota_backend_bytes'))
        self.assertEqual(node.sample('etcd_server_proposals_failed_total'), 0)

        changes = node.sample('etcd_server_leader_changes_seen_total')
        cluster.kill(leader.number)
        wait_for('another leader', lambda: node.sample(
            'etcd_server_leader_changes_seen_total') > changes)

        # Its link stays up, so the request is proposed, and waits.
        cluster.processes[other.number].send_signal(signal.SIGSTOP)
        code = node.call('/etcdserverpb.KV/DeleteRange', field(1, b'key'), timeout=2)
        # Both ends have that timer, so the node's response may cross the client's reset.
        counted = {'DEADLINE_EXCEEDED': ('DeadlineExceeded', 'Unavailable'),
                   'UNAVAILABLE': ('Unavailable',)}[code]
        wait_for(f'the count of {code}',
                 lambda: sum(node.handled('DeleteRange', each) for each in counted) == 1)
        wait_for('a failed proposal', lambda: node.sample('etcd_server_proposals_failed_total'))
        wait_for('no leader', lambda: '\netcd_server_has_leader 0\n' in node.metrics())


if __name__ == '__main__':
    if not (shutil.which('prometheus') and shutil.which('promtool')):
        sys.exit('install prometheus')
    unittest.main()

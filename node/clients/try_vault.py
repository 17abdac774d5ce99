#!/usr/bin/env python3.15
"""Runs two real Vault servers with high availability, each on its own endpoint, while voters fail.

  ./bazelw run //node/clients:vault -- --vault=PROGRAM

Everything runs in a network namespace of its own. Exits with 1 if a request to Vault fails, if a
voter's failure changes the active server, or if the standby lacks a secret once it has taken over.
"""

import argparse
import contextlib
import json
import os
import shutil
import subprocess
import sys
import time
import urllib.request
from typing import Any

from endpoint_cluster import PATIENCE, EndpointCluster, wait_for
from launcher import Nodes

LOCK_SECONDS = 10  # The TTL of the lease that holds the active server's lock.
VOTERS = (1, 2, 3, 4)


class Cluster(EndpointCluster):

    def set_up(self) -> None:
        self.init()
        for node in (*VOTERS, *self.endpoints):
            self.start(node)
        for node in self.endpoints:
            self.wait_for(node)

    def serves(self, node: int) -> bool:
        try:
            with contextlib.closing(self.https(node)) as connection:
                connection.request('GET', '/readyz')
                return connection.getresponse().status == 200
        except OSError:
            return False


class Vault(Nodes):
    """Its servers have the numbers of their endpoints."""

    def __init__(self, program: str, cluster: Cluster) -> None:
        super().__init__(program, 'vault')
        self.cluster = cluster
        self.ports = {node: self.reserved.take() for node in cluster.endpoints}
        self.token = ''
        self.secrets = 0

    def set_up(self) -> None:
        for node, port in self.ports.items():
            peers = f'127.0.0.1:{self.reserved.take()}'
            (self.folder / f'{node}.json').write_text(json.dumps({
                'disable_mlock': True,
                'api_addr': f'http://127.0.0.1:{port}', 'cluster_addr': f'https://{peers}',
                'listener': {'tcp': {'address': f'127.0.0.1:{port}', 'cluster_address': peers,
                                     'tls_disable': True}},
                'storage': {'etcd': {
                    'address': self.cluster.url(node), 'etcd_api': 'v3', 'sync': 'false',
                    'ha_enabled': 'true', 'lock_timeout': f'{LOCK_SECONDS}s',
                    'username': 'default', 'password': self.cluster.password(node),
                    'tls_ca_file': str(self.cluster.credentials(node) / 'ca.pem')}}}))
            self.start(node)
            self.wait_for(node)
        first, second = self.ports
        made = self.call(first, 'sys/init', secret_shares=1, secret_threshold=1)
        self.token = made['root_token']
        self.call(first, 'sys/unseal', key=made['keys'][0])
        wait_for('the first server to become active', lambda: self.is_active(first))
        self.call(second, 'sys/unseal', key=made['keys'][0])
        self.call(first, 'sys/mounts/secret', type='kv')

    def command(self, node: int) -> list[str]:
        return [self.program, 'server', f'-config={self.folder}/{node}.json']

    def serves(self, node: int) -> bool:
        try:
            return bool(self.call(node, 'sys/seal-status'))
        except OSError:
            return False

    def call(self, node: int, path: str, **fields: object) -> dict[str, Any]:
        request = urllib.request.Request(
            f'http://127.0.0.1:{self.ports[node]}/v1/{path}',
            json.dumps(fields).encode() if fields else None, {'X-Vault-Token': self.token})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(request, timeout=PATIENCE) as answer:
            return dict(json.loads(answer.read() or '{}'))

    def is_active(self, node: int) -> bool:
        return not self.call(node, 'sys/health')['standby']

    def holds(self, node: int, number: int) -> bool:
        return bool(self.call(node, f'secret/{number}')['data'] == {'value': number})

    def work(self, node: int, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            self.call(node, f'secret/{self.secrets}', value=self.secrets)
            if not self.holds(node, self.secrets) or not self.is_active(node):
                raise SystemExit(f'Vault has lost a secret or its lock:\n{self.last_words(node)}')
            self.secrets += 1
            time.sleep(0.02)


def survive_failures(cluster: Cluster, vault: Vault) -> None:
    active, standby = cluster.endpoints
    for voter in VOTERS:
        cluster.operate('lead', str(voter))
        hangs = voter % 2 == 0
        print(f'the leader, voter {voter}, {"hangs" if hangs else "is killed"}', flush=True)
        (cluster.pause if hangs else cluster.kill)(voter)
        vault.work(active, LOCK_SECONDS + 2)
        (cluster.go_on if hangs else cluster.start)(voter)
        cluster.wait_for(voter)
    print('the active Vault server and its endpoint are killed', flush=True)
    vault.kill(active)
    cluster.kill(active)
    wait_for('the standby to take over', lambda: vault.is_active(standby))
    if not all(vault.holds(standby, number) for number in range(vault.secrets)):
        raise SystemExit('the standby has a wrong secret')
    print(f'no request failed, and the standby has all {vault.secrets} secrets')


def main() -> None:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--vault', default='vault', help='absolute path of the vault binary')
    parser.add_argument('--in_namespace', action='store_true', help=argparse.SUPPRESS)
    options = parser.parse_args()
    if not shutil.which(options.vault):
        parser.error(f'there is no program {options.vault}; install Vault, or pass --vault')
    if not options.in_namespace:
        os.execvp('unshare', ['unshare', '--net', '--map-root-user', sys.executable, *sys.argv,
                              '--in_namespace'])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    with Cluster(options.distdb, endpoints=2) as cluster, Vault(options.vault, cluster) as vault:
        survive_failures(cluster, vault)


if __name__ == '__main__':
    main()

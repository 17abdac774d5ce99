#!/usr/bin/env python3.15
"""Partitions the node that a real Patroni uses. Its PostgreSQL primary must keep taking writes.

  ./bazelw run //node/clients:patroni -- [--mode=raft] [--etcd=PROGRAM]

It needs root, and Debian's patroni, python3-etcd, postgresql and nftables. Everything runs in a
network namespace of its own. Exits with 1 if the primary stops, or Patroni loses its leader lock.
"""

import argparse
import base64
import json
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

from etcd_servers import Distdb, Etcd, Servers
from launcher import Nodes, wait_until

TTL = 30  # Seconds; Patroni's default, as are its other timeouts.
FIRST_GROUP = 61_000  # Each node runs in a group of its own, by which the firewall knows it.


def in_own_group(node: int, command: list[str]) -> list[str]:
    return ['setpriv', f'--regid={FIRST_GROUP + node}', '--clear-groups', *command]


class GroupedEtcd(Etcd):

    def command(self, node: int) -> list[str]:
        return in_own_group(node, super().command(node))


class GroupedDistdb(Distdb):

    def command(self, node: int) -> list[str]:
        return in_own_group(node, super().command(node))


def partition(servers: Servers, node: int, verdict: str) -> None:
    """The node can use only its client port, which etcd's JSON gateway dials too."""
    subprocess.run(['nft', '-f', '-'], check=True, text=True, input=f'''
        table ip partition {{
          chain output {{
            type filter hook output priority 0
            tcp dport {servers.ports[node]} accept
            meta skgid {FIRST_GROUP + node} tcp sport != {servers.ports[node]} {verdict}
          }}
        }}
        ''')


class Patroni(Nodes):

    def __init__(self, servers: Servers, postgres: Path) -> None:
        super().__init__('patroni', 'patroni')
        self.servers = servers
        self.postgres = postgres
        self.port = self.reserved.take()

    def set_up(self) -> None:
        api, database = f'127.0.0.1:{self.reserved.take()}', f'127.0.0.1:{self.port}'
        (self.folder / 'patroni.yml').write_text(json.dumps({
            'scope': 'test', 'name': 'primary',
            'restapi': {'listen': api, 'connect_address': api},
            'etcd3': {'hosts': [f'127.0.0.1:{port}' for port in self.servers.ports]},
            'bootstrap': {'dcs': {'ttl': TTL}, 'initdb': ['no-sync', {'auth': 'trust'}]},
            'watchdog': {'mode': 'off'},
            'postgresql': {
                'listen': database, 'connect_address': database, 'bin_dir': str(self.postgres),
                'data_dir': f'{self.folder}/data', 'pgpass': f'{self.folder}/pgpass',
                'parameters': {'unix_socket_directories': str(self.folder)},
                'authentication': {'superuser': {'username': 'postgres'},
                                   'replication': {'username': 'replicator'}}}}))
        shutil.chown(self.folder, 'postgres')
        self.start(1)
        self.wait_for(1, patience=180)

    def command(self, node: int) -> list[str]:
        return ['env', f'--chdir={self.folder}', 'setpriv', '--reuid=postgres', '--regid=postgres',
                '--clear-groups', '--reset-env', self.program, 'patroni.yml']

    def kill(self, node: int) -> None:
        self.end(node)  # So that it stops PostgreSQL.

    def serves(self, node: int) -> bool:
        return subprocess.run([f'{self.postgres}/psql', '-h', '127.0.0.1', '-p', str(self.port),
                               '-U', 'postgres', '-c', 'SELECT txid_current()'],
                              capture_output=True, check=False).returncode == 0

    def node_in_use(self) -> int:
        urls = re.findall(r'Selected new etcd server (\S+)', self.log(1).read_text())
        return int(self.servers.urls.index(urls[-1]))


def lock_revision(url: str) -> str:
    """When the leader lock was created; empty if there is none."""
    body = json.dumps({'key': base64.b64encode(b'/service/test/leader').decode()}).encode()
    with urllib.request.urlopen(f'{url}/v3/kv/range', body, timeout=TTL) as answer:
        return ''.join(kv['create_revision'] for kv in json.load(answer).get('kvs', []))


def survives(patroni: Patroni, servers: Servers, verdict: str) -> bool:
    node = patroni.node_in_use()
    other = servers.urls[node - 1]
    wait_until(lambda: bool(lock_revision(other)), 'Patroni holds the leader lock')
    lock = lock_revision(other)
    print(f'node {node + 1} is partitioned ({verdict}) for {TTL + 15} s', flush=True)
    partition(servers, node, verdict)
    end = time.monotonic() + TTL + 15
    while (is_primary := patroni.serves(1)) and time.monotonic() < end:
        time.sleep(0.5)
    has_lock = lock_revision(other) == lock
    print(f'  the primary {"took writes throughout" if is_primary else "STOPPED"}; Patroni '
          f'{"kept" if has_lock else "LOST"} its lock, and uses node {patroni.node_in_use() + 1}',
          flush=True)
    subprocess.run(['nft', 'delete', 'table', 'ip', 'partition'], check=True)
    servers.wait_for(node)
    return bool(is_primary and has_lock)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--mode', default='ordered', choices=('ordered', 'raft'))
    parser.add_argument('--etcd', help='run this etcd binary instead of distdb')
    parser.add_argument('--in_namespace', action='store_true', help=argparse.SUPPRESS)
    options = parser.parse_args()
    postgres = sorted(Path('/usr/lib/postgresql').glob('*/bin/postgres'))
    if os.geteuid() != 0 or not (postgres and shutil.which('patroni') and shutil.which('nft')):
        parser.error('run it as root, after: apt install patroni python3-etcd postgresql nftables')
    if not options.in_namespace:
        os.execvp('unshare', ['unshare', '--net', sys.executable, *sys.argv, '--in_namespace'])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    servers = (GroupedEtcd(options.etcd, 3) if options.etcd else
               GroupedDistdb(options.distdb, 3 if options.mode == 'raft' else 4, mode=options.mode))
    with servers, Patroni(servers, postgres[-1].parent) as patroni:
        # A node notices the second kind at once, and the first only by timeouts.
        if all(survives(patroni, servers, each) for each in ('drop', 'reject with tcp reset')):
            return 0
        print(patroni.last_words(1))
        return 1


if __name__ == '__main__':
    sys.exit(main())

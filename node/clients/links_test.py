#!/usr/bin/env python3.15
"""Real nodes whose links are cut or attacked."""

import contextlib
import os
import select
import socket
import socketserver
import threading
import unittest
from pathlib import Path

from endpoint_cluster import PATIENCE, EndpointCluster, wait_for
from link_attacks import LinkAttacks, bringing
from mock_member import peer_address

DISTDB = os.environ.get('DISTDB', 'node/distdb')
Address = tuple[str, int]


def is_socket_of(pid: int, local_port: int, remote_port: int) -> bool:
    rows = [line.split() for line in Path('/proc/net/tcp').read_text().splitlines()]
    sockets = {f'socket:[{row[9]}]' for row in rows
               if row[1].endswith(f':{local_port:04X}') and row[2].endswith(f':{remote_port:04X}')}
    for descriptor in Path(f'/proc/{pid}/fd').iterdir():
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(descriptor) in sockets:
                return True
    return False


class Server(socketserver.ThreadingTCPServer):
    """Serves from its own threads, until its context ends."""

    allow_reuse_address = daemon_threads = True

    def __init__(self, address: Address) -> None:
        super().__init__(address, socketserver.BaseRequestHandler)
        threading.Thread(target=self.serve_forever, args=(0.02,)).start()

    def server_close(self) -> None:
        self.shutdown()
        super().server_close()


class Proxy(Server):
    """Forwards to the same port of `host`, but not for the process `cut_pid`."""

    def __init__(self, address: Address, host: str) -> None:
        self.target = host, address[1]
        self.cut_pid = 0
        super().__init__(address)

    def finish_request(self, request: object, client_address: Address | str) -> None:
        assert isinstance(request, socket.socket)
        checked = 0
        with contextlib.suppress(OSError), socket.create_connection(self.target) as server:
            for end in request, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                readable = select.select([request, server], [], [])[0][0]
                if checked != self.cut_pid:
                    checked = self.cut_pid
                    if checked and is_socket_of(checked, int(client_address[1]), self.target[1]):
                        return
                data = readable.recv(1 << 16)
                if not data:
                    return
                (server if readable is request else request).sendall(data)


class Stranger(Server):
    """Has no key, and answers each connection with the TLS alert certificate_revoked."""

    answered = 0

    def finish_request(self, request: object, client_address: Address | str) -> None:
        assert isinstance(request, socket.socket)
        with contextlib.suppress(OSError):
            request.recv(4096)
            request.sendall(bytes([21, 3, 3, 0, 2, 2, 44]))
            request.recv(1)
            self.answered += 1


class LinksTest(unittest.TestCase):
    cluster: EndpointCluster
    writes = 0

    def create(self, endpoints: int) -> EndpointCluster:
        self.cluster = self.enterContext(EndpointCluster(DISTDB, endpoints))
        return self.cluster

    def start(self, *nodes: int) -> None:
        for node in nodes:
            self.cluster.start(node)
        wait_for('the nodes to be ready', lambda: all(map(self.is_ready, self.cluster.processes)))

    def is_ready(self, node: int) -> bool:
        for path in '/readyz', '/health':
            with contextlib.closing(self.cluster.https(node)) as connection:
                connection.request('GET', path)
                if connection.getresponse().status != 200:
                    return False
        return True

    def work(self, *nodes: int) -> None:
        """Each of the nodes writes, and all read that. A refused request fails the test."""
        connections = [self.cluster.redis(node) for node in nodes]
        for writer in connections:
            self.writes += 1
            writer('SET', 'key', self.writes)
            for reader in connections:
                self.assertEqual(reader('GET', 'key'), str(self.writes))
        for connection in connections:
            connection.socket.close()

    def await_writes(self, node: int) -> None:
        wait_for('a write to succeed', lambda: self.cluster.redis(node)('SET', 'key', 'value'))

    def hide_node_1(self) -> Proxy:
        """Returns the proxy through which all other nodes dial it."""
        cluster = self.cluster
        hidden = cluster.host(101)
        config = cluster.folder / 'node-1.textproto'
        config.write_text(''.join(line for line in config.read_text().splitlines(keepends=True)
                                  if not line.startswith('listen_host'))
                          + f'listen_host: "{hidden}"\n')
        self.enterContext(Proxy((cluster.host(1), cluster.port), hidden))
        return self.enterContext(Proxy(peer_address(cluster, 1), hidden))

    def survive_cuts(self, endpoints: int, other_end: int) -> None:
        """Cuts the link between node 1 and `other_end`, under each kind of leader."""
        cluster = self.create(endpoints)
        cluster.init()
        proxy = self.hide_node_1()
        self.start(1, 2, 3, 4, *cluster.endpoints)
        serving = cluster.endpoints or [1, 2, 3, 4]
        for node in serving:
            self.await_writes(node)

        def is_linked() -> bool:
            return bool(cluster.status(other_end)['members'][0]['up'])

        for leader in '1', '3':
            with self.subTest(leader=leader):
                proxy.cut_pid = 0
                wait_for('the link to be up', is_linked)
                cluster.operate('lead', leader)
                self.work(*serving)
                proxy.cut_pid = cluster.processes[other_end].pid
                wait_for('the link to be down', lambda: not is_linked())
                for _ in range(5):
                    self.work(*serving)
                    self.assertTrue(all(map(self.is_ready, cluster.processes)))
                self.assertFalse(is_linked())

    def test_a_cut_link_between_two_voters_is_survived(self) -> None:
        self.survive_cuts(endpoints=0, other_end=2)

    def test_a_cut_link_to_an_endpoint_is_survived(self) -> None:
        self.survive_cuts(endpoints=2, other_end=5)

    def test_raft_relays_around_a_cut_link_after_a_reconfiguration(self) -> None:
        cluster = self.create(endpoints=0)
        cluster.operate('init', '--mode=raft', f'--base_port={cluster.port}',
                        '--hosts=' + ','.join(map(cluster.host, (1, 2, 3, 4))))
        proxy = self.hide_node_1()
        self.start(1, 2, 3, 4)
        cluster.operate('members', 'remove', '4', '--yes')
        cluster.operate('lead', '1')
        logged = len(cluster.log(2).read_text())
        proxy.cut_pid = cluster.processes[2].pid
        wait_for('a relay', lambda: 'node 1 is up' in cluster.log(2).read_text()[logged:])
        self.work(1, 2, 3)

    def test_a_stranger_ends_no_node_but_its_removal_does(self) -> None:
        cluster = self.create(endpoints=0)
        cluster.init()
        self.start(1, 2, 3, 4)
        self.work(4)
        cluster.kill(1)
        cluster.kill(2)
        with Stranger(peer_address(cluster, 1)) as one, Stranger(peer_address(cluster, 2)) as two:
            wait_for('the alerts to arrive', lambda: min(one.answered, two.answered) >= 6
                     or cluster.processes[4].poll() is not None)
        self.assertIsNone(cluster.processes[4].poll())
        self.start(1, 2)
        # Node 1 dials nobody, so it learns of its removal from introductions alone.
        cluster.kill(1)
        self.await_writes(2)
        cluster.operate('members', 'remove', '1', '--yes')
        cluster.start(1)
        self.assertEqual(cluster.processes[1].wait(PATIENCE), 2)
        self.assertIn('its peers report that node 1 was removed', cluster.log(1).read_text())

    def test_the_fourth_voter_of_a_grown_cluster_attacks_links_in_vain(self) -> None:
        cluster = self.create(endpoints=0)
        cluster.operate('init', '--mode=ordered', f'--base_port={cluster.port}',
                        '--hosts=' + ','.join(map(cluster.host, (1, 2, 3))))
        self.start(1, 2, 3)
        with bringing(cluster, 4, 'add', f'--host={cluster.host(4)}'):
            pass
        cluster.kill(4)
        self.await_writes(3)
        attacks = LinkAttacks(cluster, 4, lambda: self.await_writes(3))
        attacks.forge_relay()
        attacks.oversize_relay()
        attacks.claim_keys_in_use()
        attacks.disguise_record()
        attacks.outstay_replacement()


if __name__ == '__main__':
    unittest.main(warnings='ignore')

"""Real nodes on this machine, for what is measured with them."""

import socket
import ssl
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from launcher import PATIENCE, Nodes, wait_until  # noqa: E402

__all__ = ['PATIENCE', 'Client', 'Cluster', 'Nodes', 'connect', 'wait_until']


def connect(port: int, tls: ssl.SSLContext | None = None,
            host: str = '127.0.0.1') -> socket.socket:
    connection = socket.create_connection((host, port), PATIENCE)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return tls.wrap_socket(connection, server_hostname=host) if tls else connection


class Client:
    """A connection to one node, by the protocol of Redis."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None,
                 host: str = '127.0.0.1') -> None:
        self.socket = connect(port, tls, host)
        self.file = self.socket.makefile('rb')

    def ask(self, *words: str) -> str:
        """The answer as text: a line, or the bytes of a string."""
        parts = [f'*{len(words)}\r\n']
        parts += [f'${len(word.encode())}\r\n{word}\r\n' for word in words]
        self.socket.sendall(''.join(parts).encode())
        line = self.file.readline().decode()
        if not line:
            raise ConnectionError('the node has closed the connection')
        if line[0] == '$' and int(line[1:]) >= 0:
            return self.file.read(int(line[1:]) + 2)[:-2].decode()
        return line.rstrip()

    def close(self) -> None:
        self.file.close()
        self.socket.close()


class Cluster(Nodes):
    """`flags` are for `distdb serve`."""

    first = 0

    def __init__(self, program: str, mode: str, nodes: int, flags: list[str],
                 with_tls: bool = False) -> None:
        super().__init__(program)
        self.mode = mode
        self.nodes = nodes
        self.flags = flags
        self.with_tls = with_tls
        self.tls: ssl.SSLContext | None = None  # Of clients.
        self.ports = [0] * nodes

    def start_all(self) -> None:
        base = self.reserved.take_blocks(self.nodes)
        self.ports = [base + node for node in range(self.nodes)]
        self.operate('init', f'--mode={self.mode}', f'--nodes={self.nodes}', f'--base_port={base}',
                     '--http_base_port=0', *(['--client_tls'] if self.with_tls else []))
        if self.with_tls:
            self.tls = ssl.create_default_context(cafile=self.data / 'ca.pem')
        for node in range(self.nodes):
            self.start(node)

    def command(self, node: int) -> list[str]:
        return [*super().command(node), *self.flags]

    def serves(self, node: int) -> bool:
        return self.ask(node, 'PING') == '+PONG'

    def client(self, node: int) -> Client:
        return Client(self.ports[node], self.tls)

    def ask(self, node: int, command: str) -> str:
        """Empty while the node does not answer."""
        try:
            client = self.client(node)
            text = client.ask(command)
            client.close()
        except OSError:
            return ''
        return text

    def delivered(self, node: int) -> str:
        """How far the node has come, by its own word."""
        own = [line for line in self.ask(node, 'DISTDB.NODES').splitlines() if '(asked)' in line]
        return own[0].partition('delivered=')[2].partition(' ')[0] if own else ''

    def status(self, node: int) -> dict[str, str]:
        """What the node says of itself."""
        text = self.ask(node, 'DISTDB.STATUS')
        lines = (line.partition(':') for line in text.splitlines())
        return {name.strip(): value.strip() for name, _, value in lines}

    def leader(self) -> int | None:
        """Who leads, once all nodes are up and agree."""
        told = [self.status(node) for node in range(self.nodes)]
        leaders = {status.get('leader', '') for status in told}
        if len(leaders) != 1 or any(status.get('nodes_up') != str(self.nodes) for status in told):
            return None
        name = leaders.pop()
        return int(name) - 1 if name.isdigit() else None

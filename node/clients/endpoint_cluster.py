"""Four voters and their endpoints on loopback addresses, with TLS and passwords."""

import contextlib
import http.client
import json
import socket
import ssl
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from launcher import PATIENCE as PATIENCE, Nodes


def wait_for(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        with contextlib.suppress(OSError):
            if holds():
                return
        if time.monotonic() > deadline:
            raise SystemExit(f'timed out after {PATIENCE} s waiting for {what}')
        time.sleep(0.02)


class RedisError(OSError):
    pass


class Redis:
    """One connection, for replies that are no arrays."""

    def __init__(self, host: str, port: int, ca: Path, password: str) -> None:
        plain = socket.create_connection((host, port), timeout=PATIENCE)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = ssl.create_default_context(cafile=ca).wrap_socket(plain, server_hostname=host)
        self.replies = self.socket.makefile('rb')
        self('AUTH', password)

    def __call__(self, *words: object) -> str | None:
        parts = [str(word).encode() for word in words]
        self.socket.sendall(b'*%d\r\n' % len(parts)
                            + b''.join(b'$%d\r\n%s\r\n' % (len(each), each) for each in parts))
        line = self.replies.readline().decode().rstrip()
        if line[:1] in ('', '-'):
            raise RedisError(line[1:] or 'the connection is closed')
        if line[0] != '$':
            return line[1:]
        return None if line == '$-1' else self.replies.read(int(line[1:]) + 2)[:-2].decode()


class EndpointCluster(Nodes):
    """Nodes 1 to 4 vote."""

    def __init__(self, distdb: str, endpoints: int) -> None:
        super().__init__(distdb)
        self.endpoints = list(range(5, 5 + endpoints))
        # The port that it holds on 127.0.0.1 makes its loopback addresses its own.
        self.network = '127.{}.{}'.format(*divmod(self.reserved.take(), 256))
        self.port = 17001

    def init(self) -> None:
        endpoints = ','.join(map(self.host, self.endpoints))
        self.operate('init', '--mode=ordered', f'--base_port={self.port}',
                     '--hosts=' + ','.join(map(self.host, range(1, 5))),
                     *([f'--endpoints={endpoints}'] if endpoints else []))

    def host(self, node: int) -> str:
        return f'{self.network}.{node}'

    def url(self, node: int) -> str:
        return f'https://{self.host(node)}:{self.port + 200}'

    def credentials(self, node: int) -> Path:
        return self.folder / 'for-app' if node > 4 else self.folder

    def password(self, node: int) -> str:
        return (self.credentials(node) / 'password').read_text().strip()

    def flags(self, node: int) -> list[str]:
        folder = self.credentials(node)
        return [f'--addr={self.host(node)}:{self.port}', f'--tls_ca={folder}/ca.pem',
                f'--password_file={folder}/password']

    def redis(self, node: int, password: str = '') -> Redis:
        return Redis(self.host(node), self.port, self.credentials(node) / 'ca.pem',
                     password or self.password(node))

    def https(self, node: int) -> http.client.HTTPSConnection:
        tls = ssl.create_default_context(cafile=self.credentials(node) / 'ca.pem')
        return http.client.HTTPSConnection(self.host(node), self.port + 200, context=tls)

    def status(self, node: int) -> dict[str, Any]:
        return dict(json.loads(self.redis(node)('DISTDB.STATUS', 'JSON') or ''))

    def token(self, node: int) -> str:
        return str(self.etcd(node, '', 'auth/authenticate', name='default',
                             password=self.password(node))['token'])

    def open_etcd(self, node: int, token: str, method: str, **fields: object) -> Any:
        request = urllib.request.Request(
            f'{self.url(node)}/v3/{method}', json.dumps(fields).encode(),
            {'Authorization': token} if token else {})
        tls = ssl.create_default_context(cafile=self.credentials(node) / 'ca.pem')
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=tls))
        return opener.open(request, timeout=PATIENCE)

    def etcd(self, node: int, token: str, method: str, **fields: object) -> dict[str, Any]:
        with self.open_etcd(node, token, method, **fields) as answer:
            return dict(json.load(answer))

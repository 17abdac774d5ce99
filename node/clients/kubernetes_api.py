"""Kubernetes' API servers and controllers on this machine, and a client of their API."""

import http.client
import json
import shutil
import ssl
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from launcher import Ports

PROGRAMS = ('kube-apiserver', 'kube-controller-manager', 'kube-scheduler')
TOKEN = 'of-the-test'
PATIENCE = 180.0  # Seconds, for anything to happen.

Json = dict[str, Any]


class ApiError(Exception):

    def __init__(self, code: int, answer: str) -> None:
        failing = [line for line in answer.splitlines() if line.startswith('[-]')]  # Of /readyz.
        super().__init__(f'{code} {", ".join(failing) or answer[:300]}')
        self.code = code


def until(holds: Callable[[], Any], what: str, patience: float = PATIENCE) -> Any:
    """What it returns once that is true. Errors of the API on the way count as no."""
    deadline = time.monotonic() + patience
    said = ''
    while time.monotonic() < deadline:
        try:
            result = holds()
            if result:
                return result
        except (ApiError, OSError, http.client.HTTPException) as error:
            said = f': {error}'
        time.sleep(0.1)
    raise TimeoutError(f'timed out after {patience:.0f} s waiting until {what}{said}')


class Api:
    """Requests to one API server. Each thread has a connection of its own."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.tls = ssl.create_default_context()
        self.tls.check_hostname = False  # It draws a certificate when it starts.
        self.tls.verify_mode = ssl.CERT_NONE
        self.own = threading.local()

    def connection(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection('127.0.0.1', self.port, timeout=30, context=self.tls)

    def send(self, connection: http.client.HTTPSConnection, method: str, path: str,
             body: Json | None) -> http.client.HTTPResponse:
        kind = 'application/merge-patch+json' if method == 'PATCH' else 'application/json'
        connection.request(method, path, json.dumps(body) if body else None,
                           {'Authorization': f'Bearer {TOKEN}', 'Content-Type': kind})
        answer = connection.getresponse()
        if answer.status == 429:  # Its cache is not there yet, or too much is under way.
            answer.read()
            time.sleep(1)
            return self.send(connection, method, path, body)
        if answer.status >= 300:
            raise ApiError(answer.status, answer.read().decode())
        return answer

    def text(self, method: str, path: str, body: Json | None = None) -> str:
        if not hasattr(self.own, 'connection'):
            self.own.connection = self.connection()
        try:
            return self.send(self.own.connection, method, path, body).read().decode()
        except (OSError, http.client.HTTPException):
            self.own.connection.close()  # The next request opens it again.
            raise

    def __call__(self, method: str, path: str, body: Json | None = None, **query: Any) -> Json:
        asked = f'?{urlencode(query)}' if query else ''
        answer: Json = json.loads(self.text(method, path + asked, body))
        return answer

    def watch(self, path: str, version: str, seconds: int) -> Iterator[Json]:
        """The events after a version, until the time is up."""
        connection = self.connection()
        try:
            query = urlencode({'watch': 1, 'resourceVersion': version, 'timeoutSeconds': seconds})
            for line in self.send(connection, 'GET', f'{path}?{query}', None):
                yield json.loads(line)
        finally:
            connection.close()

    def is_ready(self) -> bool:
        return self.text('GET', '/readyz') == 'ok'


class ControlPlane:
    """Ends with the block. `flags` are more flags of the API server."""

    def __init__(self, programs: Path, urls: list[str], flags: list[str]) -> None:
        self.programs = programs
        self.flags = [f'--etcd-servers={",".join(urls)}', *flags]
        self.folder = Path(tempfile.mkdtemp(prefix='distdb-kubernetes-'))
        self.reserved = Ports()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.ports: dict[str, int] = {}
        for words in ('genrsa -out key', 'rsa -in key -pubout -out public'):
            subprocess.run(['openssl', *words.split()], cwd=self.folder, check=True,
                           capture_output=True)
        (self.folder / 'tokens').write_text(f'{TOKEN},tester,1,"system:masters"\n')

    def __enter__(self) -> 'ControlPlane':
        return self

    def __exit__(self, *_: object) -> None:
        for name in list(self.processes):
            self.end(name)
        self.reserved.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def start(self, name: str, program: str, *flags: str) -> int:
        """Its port, which it keeps when it is started again."""
        port = self.ports[name] = self.ports.get(name) or self.reserved.take()
        with (self.folder / f'{name}.log').open('ab') as log:
            self.processes[name] = subprocess.Popen(
                [str(self.programs / program), '--bind-address=127.0.0.1', f'--secure-port={port}',
                 f'--cert-dir={self.folder}/{name}', *flags], stdout=log, stderr=log)
        return port

    def start_api(self, name: str) -> Api:
        api = Api(self.start(
            name, 'kube-apiserver', '--service-account-issuer=https://kubernetes.default.svc',
            f'--service-account-signing-key-file={self.folder}/key',
            f'--service-account-key-file={self.folder}/public',
            f'--token-auth-file={self.folder}/tokens', '--authorization-mode=RBAC',
            '--service-cluster-ip-range=10.96.0.0/16', *self.flags))

        def is_ready() -> bool:
            if self.processes[name].poll() is not None:
                raise SystemExit(f'kube-apiserver exited:\n{self.last_words(name)}')
            return api.is_ready()
        until(is_ready, 'the API server is ready')
        return api

    def start_controllers(self, api: Api) -> None:
        config = self.folder / 'config'
        config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'all',
            'contexts': [{'name': 'all', 'context': {'cluster': 'all', 'user': 'all'}}],
            'clusters': [{'name': 'all', 'cluster': {'server': f'https://127.0.0.1:{api.port}',
                                                     'insecure-skip-tls-verify': True}}],
            'users': [{'name': 'all', 'user': {'token': TOKEN}}]}))
        self.start('controllers', 'kube-controller-manager', f'--kubeconfig={config}',
                   f'--service-account-private-key-file={self.folder}/key',
                   '--node-monitor-grace-period=1h')  # No kubelet says that the node is well.
        self.start('scheduler', 'kube-scheduler', f'--kubeconfig={config}')

    def end(self, name: str) -> None:
        process = self.processes.pop(name)
        process.terminate()
        try:
            process.wait(20)
        except subprocess.TimeoutExpired:  # An API server first waits for its clients.
            process.kill()
            process.wait()

    def last_words(self, name: str) -> str:
        lines = (self.folder / f'{name}.log').read_text(errors='replace').splitlines()
        return '\n'.join([line for line in lines if line[:1] in 'EF'][-5:] or lines[-5:])

#!/usr/bin/env python3.15
"""Runs the manifests of `distdb init --kubernetes`, playing the kubelet.

Each pod gets a network namespace, a root directory without the cluster's files, its Secret as a
read-only projected volume, and the manifest's user and arguments. /etc/hosts stands in for DNS. All
of it is inside the test's own namespaces. That takes root and iproute2.
"""

import base64
import contextlib
import http.client
import json
import os
import select
import shutil
import socket
import socketserver
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

sys.path.insert(0, os.path.abspath('node/clients'))
import python_packages  # noqa: E402

python_packages.use()

import yaml  # noqa: E402

DISTDB = os.path.realpath('node/distdb')
INSIDE = 'DISTDB_IN_NAMESPACE'
PATIENCE = 60

Object = dict[str, Any]


def run(*words: object) -> None:
    subprocess.run(list(map(str, words)), check=True, timeout=PATIENCE)


def wait_for(holds: Callable[..., object], *arguments: object) -> None:
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if holds(*arguments):
                return
        time.sleep(0.05)
    raise TimeoutError(f'{holds.__name__}{arguments}')


def selects(selector: Object, stateful_set: Object) -> bool:
    return bool(selector.items() <= stateful_set['spec']['template']['metadata']['labels'].items())


class Pod:
    """The one replica of a StatefulSet."""

    def __init__(self, stateful_set: Object, number: int) -> None:
        self.set = stateful_set
        self.spec = stateful_set['spec']['template']['spec']
        self.container = self.spec['containers'][0]
        self.name = stateful_set['metadata']['name'] + '-0'
        self.host = '.'.join([self.name, stateful_set['spec']['serviceName'],
                              stateful_set['metadata']['namespace'], 'svc'])
        self.address = f'10.71.0.{number}'
        self.root = Path('/run') / self.name
        self.log = Path('/run') / f'{self.name}.log'
        self.process: subprocess.Popen[bytes] | None = None

    def create(self, secrets: dict[str, Object], hosts: str) -> None:
        run('ip', 'netns', 'add', self.name)
        run('ip', 'link', 'add', self.name, 'up', 'master', 'pods', 'type', 'veth', 'peer', 'eth0',
            'netns', self.name)
        run('ip', '-n', self.name, 'address', 'add', f'{self.address}/24', 'dev', 'eth0')
        for device in ('lo', 'eth0'):
            run('ip', '-n', self.name, 'link', 'set', device, 'up')
        for folder in ('usr', 'proc', 'etc', 'dev'):
            (self.root / folder).mkdir(parents=True)
        (self.root / 'dev/stdin').symlink_to('/proc/self/fd/0')
        run('mount', '--bind', '-o', 'ro', '/usr', self.root / 'usr')  # For shared libraries.
        run('mount', '-t', 'proc', 'proc', self.root / 'proc')
        for folder in ('lib', 'lib64'):
            (self.root / folder).symlink_to(f'usr/{folder}')
        shutil.copy(DISTDB, self.root / 'distdb')
        (self.root / 'etc/hosts').write_text(hosts)
        volumes = {each['name']: each['secret'] for each in self.spec['volumes']}
        for mount in self.container['volumeMounts']:
            path = self.root / mount['mountPath'].lstrip('/')
            path.mkdir(parents=True)
            os.chown(path, 0, self.spec['securityContext']['fsGroup'])
            path.chmod(0o2775)
            if mount['name'] in volumes:
                volume = volumes[mount['name']]
                self.project(secrets[volume['secretName']], volume['defaultMode'], path)

    @staticmethod
    def project(secret: Object, mode: int, path: Path) -> None:
        (path / '..version').mkdir()
        (path / '..data').symlink_to('..version')
        for name, data in secret['data'].items():
            (path / '..data' / name).write_bytes(base64.b64decode(data))
            (path / '..data' / name).chmod(mode)
            (path / name).symlink_to(f'..data/{name}')
        run('mount', '--bind', '-o', 'ro', path, path)

    def program(self) -> list[str]:
        user = '{runAsUser}:{runAsGroup}'.format(**self.spec['securityContext'])
        return ['ip', 'netns', 'exec', self.name, 'chroot', f'--userspec={user}', str(self.root),
                '/distdb']

    def start(self) -> None:
        with self.log.open('ab') as log:
            self.process = subprocess.Popen([*self.program(), *self.container['args']], stderr=log)

    def execute(self, line: str) -> None:
        """Runs a `kubectl exec` that reads a file. As there, it arrives by a pipe of the user."""
        command, _, path = line.removeprefix(
            f'kubectl -n db exec -i {self.name} -- /usr/bin/distdb').partition(' <')
        reader, writer = os.pipe()
        os.fchown(reader, self.spec['securityContext']['runAsUser'], -1)
        with open(writer, 'wb') as pipe:
            pipe.write(Path(path).read_bytes())
        with open(reader, 'rb') as pipe:
            subprocess.run([*self.program(), *command.split()], stdin=pipe, check=True,
                           timeout=PATIENCE)

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()

    def port(self, name: str) -> int:
        return int(next(each['containerPort'] for each in self.container['ports']
                        if each['name'] == name))

    def passes(self, probe: str) -> bool:
        if self.process is None or self.process.poll() is not None:
            raise AssertionError(f'{self.name} is not running: {self.log.read_text()}')
        get = self.container[probe]['httpGet']
        with contextlib.closing(http.client.HTTPConnection(
                self.address, self.port(get['port']), timeout=PATIENCE)) as connection:
            connection.request('GET', get['path'])
            return connection.getresponse().status == 200


class StatefulSetTest(unittest.TestCase):

    def init(self, *flags: str) -> 'subprocess.CompletedProcess[str]':
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        return subprocess.run([DISTDB, 'init', f'--dir={self.folder}', *flags], check=False,
                              capture_output=True, text=True)

    def manifests(self, *flags: str) -> dict[str, dict[str, Object]]:
        """By kind and name."""
        done = self.init('--kubernetes', '--namespace=db', '--name=kv', *flags)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.printed = done.stdout.splitlines()
        objects: dict[str, dict[str, Object]] = {}
        for each in yaml.safe_load_all((self.folder / 'kubernetes.yaml').read_text()):
            self.assertEqual(each['metadata']['namespace'], 'db')
            objects.setdefault(each['kind'], {})[each['metadata']['name']] = each
        return objects

    def test_a_pod_mounts_its_own_key_and_no_other(self) -> None:
        objects = self.manifests('--mode=ordered', '--endpoints=2')
        self.assertEqual((self.folder / 'kubernetes.yaml').stat().st_mode & 0o777, 0o600)
        keys = {path: path.read_text().splitlines()[1] for path in self.folder.rglob('*.pem')
                if 'PRIVATE KEY' in path.read_text()}
        self.assertEqual(len(keys), 9)  # Also the admin key, and two CAs.
        for node in range(1, 7):
            spec = objects['StatefulSet'][f'kv-{node}']['spec']['template']['spec']
            self.assertFalse(spec['automountServiceAccountToken'])
            mounted = ''.join(
                base64.b64decode(data).decode() for volume in spec['volumes']
                for data in objects['Secret'][volume['secret']['secretName']]['data'].values())
            self.assertEqual([path for path, key in keys.items() if key in mounted],
                             [self.folder / f'node-{node}' / 'key.pem'])
        self.assertEqual([name for name, each in objects['StatefulSet'].items()
                          if selects(objects['Service']['kv']['spec']['selector'], each)],
                         ['kv-5', 'kv-6'])
        self.assertEqual(base64.b64decode(objects['Secret']['kv-client']['data']['ca.pem']),
                         (self.folder / 'for-app/ca.pem').read_bytes())

    def test_the_disruption_budget_is_the_modes_fault_budget(self) -> None:
        for mode, nodes, faults in (('raft', 3, 1), ('raft', 5, 2), ('ordered', 3, 0),
                                    ('ordered', 6, 1), ('ordered', 7, 2), ('bracha', 4, 1)):
            objects = self.manifests(f'--mode={mode}', f'--nodes={nodes}')
            budget = objects['PodDisruptionBudget']['kv-voters']['spec']
            self.assertEqual(budget['maxUnavailable'], faults)
            self.assertEqual(nodes, sum(selects(budget['selector']['matchLabels'], each)
                                        for each in objects['StatefulSet'].values()))

    def test_bad_flags_are_named_and_nothing_is_written(self) -> None:
        for flags in (['--namespace=db'], *(['--kubernetes', flag] for flag in (
                '--name=Db', '--name=1a', '--namespace=a.b', '--image=a"b', '--storage=1MiB',
                '--hosts=192.0.2.1', '--base_port=0', '--open_to_all'))):
            done = self.init(*flags)
            self.assertEqual((done.returncode, len(done.stderr.splitlines())), (2, 1), flags)
            self.assertIn(flags[-1].split('=')[0], done.stderr)
            self.assertEqual(list(self.folder.iterdir()), [])

    def etcd(self, pod: Pod, name: str, secret: Object, method: str, **fields: str) -> Object:
        """Asks `pod` as a client of the Service `name`."""
        ca, password = (base64.b64decode(secret['data'][each]).decode()
                        for each in ('ca.pem', 'password'))
        with contextlib.closing(http.client.HTTPConnection(name)) as connection:
            connection.sock = ssl.create_default_context(cadata=ca).wrap_socket(
                socket.create_connection((pod.address, pod.port('http')), PATIENCE),
                server_hostname=name)
            connection.request('POST', '/v3/auth/authenticate',
                               json.dumps({'name': 'default', 'password': password}))
            token = json.load(connection.getresponse()).get('token', '')
            connection.request('POST', f'/v3/{method}', json.dumps(fields),
                               {'Authorization': token})
            answer = connection.getresponse()
            if answer.status != 200:
                raise OSError(answer.read())
            return dict(json.load(answer))

    def forward(self, pod: Pod) -> str:
        """Returns a local address of the pod's client port, as `kubectl port-forward` does."""
        class Relay(socketserver.BaseRequestHandler):
            def handle(self) -> None:
                with contextlib.suppress(OSError), socket.create_connection(
                        (pod.address, pod.port('redis'))) as there:
                    other = {self.request: there, there: self.request}
                    while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                        other[ready].sendall(data)

        server = self.enterContext(socketserver.ThreadingTCPServer(('127.0.0.1', 0), Relay))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f'127.0.0.1:{server.server_address[1]}'

    def check_commands_through_forwarded_ports(self, pods: list[Pod]) -> None:
        addresses = [self.forward(pod) for pod in pods]

        def distdb(reached: list[str], *words: str) -> 'subprocess.CompletedProcess[str]':
            return subprocess.run(
                [DISTDB, *words, f'--dir={self.folder}', '--addr=' + ','.join(reached)],
                check=False, capture_output=True, text=True, timeout=PATIENCE)

        wait_for(lambda: distdb(addresses, 'status').stdout.count('4 of 4 nodes up'))
        for node in '3', '4':  # One of them does not lead yet.
            done = distdb(addresses, 'lead', node)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(distdb(addresses[:3], 'upgrade').stderr.count('were not checked'), 1)

    def test_the_pods_form_a_cluster_and_keep_their_data(self) -> None:
        objects = self.manifests('--mode=ordered')
        run('mount', '-t', 'tmpfs', 'tmpfs', '/run')
        run('ip', 'link', 'set', 'lo', 'up')
        run('ip', 'link', 'add', 'pods', 'up', 'type', 'bridge')
        run('ip', 'address', 'add', '10.71.0.254/24', 'dev', 'pods')
        pods = [Pod(each, number) for number, each in enumerate(objects['StatefulSet'].values(), 1)]
        peers = objects['Service']['kv-peers']['spec']
        hosts = ''.join(f'{pod.address} {pod.host}\n' for pod in pods
                        if selects(peers['selector'], pod.set))
        for pod in pods:
            pod.create(objects['Secret'], hosts)
            self.addCleanup(pod.stop)
        pods[0].start()
        for probe in ('startupProbe', 'livenessProbe'):
            wait_for(pods[0].passes, probe)
        self.assertFalse(pods[0].passes('readinessProbe'))
        for pod in pods[1:]:
            pod.start()
        pods[0].execute(self.printed[-1])
        for pod in pods:
            wait_for(pod.passes, 'readinessProbe')
        client = objects['Secret']['kv-client']
        wait_for(lambda: self.etcd(pods[0], 'kv', client, 'kv/put', key='aw==', value='dg=='))
        for pod in pods:
            wait_for((pod.root / 'var/lib/distdb/data/addresses').exists)
            pod.stop()
            self.assertNotRegex(pod.log.read_text(), 'address_file|warning')
            pod.start()
        for pod, name in zip(pods, ('kv.db', 'kv.db.svc', 'kv.db.svc.cluster.local', pods[3].host),
                             strict=True):
            wait_for(pod.passes, 'readinessProbe')
            wait_for(lambda *at: self.etcd(*at, key='aw==')['kvs'][0]['value'] == 'dg==',
                     pod, name, client, 'kv/range')
        self.check_commands_through_forwarded_ports(pods)


if __name__ == '__main__':
    os.environ['PATH'] += ':/usr/sbin'  # For chroot.
    UNSHARE = ['unshare', '--net', '--mount']
    if INSIDE not in os.environ:
        if subprocess.run([*UNSHARE, 'ip', 'link', 'add', 'type', 'veth'], check=False).returncode:
            sys.exit('a network namespace needs root and iproute2')
        os.environ[INSIDE] = '1'
        os.execvp('unshare', [*UNSHARE, sys.executable, *sys.argv])
    os.umask(0o022)
    unittest.main()

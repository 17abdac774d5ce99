#!/usr/bin/env python3.15
"""Moves a running Kubernetes control plane from etcd to distdb and back, as MIGRATION.md says.

  ./bazelw run //node/clients:move_kubernetes [-- --etcd=PROGRAM --etcdutl=PROGRAM --programs=DIR]

kubeadm makes the certificates. distdb runs in mode ordered, with four voters and one endpoint. No
process of Kubernetes is restarted. After each move the objects must be unchanged, a watch must
work, the controllers must reconcile, and an event from before the move must expire. On distdb,
kubeadm must upgrade and renew certificates, etcd's tools must read a snapshot, and a restart of the
endpoint must not make the API server list again. With --auth, etcd has authentication enabled.

Needs etcdctl. --programs is the directory with kubeadm and the control plane binaries; without it
micromamba installs them. Everything listens on loopback, and is removed at the end. Exits with 1
if a step fails.
"""

import argparse
import contextlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

from endpoint_cluster import EndpointCluster
from launcher import PATIENCE, Ports
from kubeadm_machine import KUBECONFIG, KubeadmMachine, code_block, run
from kubernetes_api import ControlPlane, Json, until
from try_kubernetes import (DEFAULT, DEPLOYMENTS, MAPS, Steps, config_map, expect, find_programs,
                            run_step)

EVENT_SECONDS = 30
ENDPOINT = 5
PROGRESS_SECONDS = 5
CLIENT_NAMES = ('kube-apiserver-etcd-client', 'kube-etcd-healthcheck-client')
RENEWED = ('etcd/server.crt', 'etcd/healthcheck-client.crt', 'apiserver-etcd-client.crt')


class Stores:
    """etcd and distdb, which take turns at one address with the same certificates."""

    def __init__(self, options: argparse.Namespace, cluster: EndpointCluster, ports: Ports) -> None:
        self.options = options
        self.cluster = cluster
        self.folder = cluster.folder / 'etcd'
        self.machine = KubeadmMachine(options.programs, self.folder / 'root')
        self.pki = self.machine.pki
        self.address = f'127.0.0.1:{ports.take()}'
        self.peer_url = f'http://127.0.0.1:{ports.take()}'
        self.import_port = ports.take()
        cluster.port = ports.take_blocks(1)
        self.etcd: subprocess.Popen[bytes] | None = None
        self.ca = self.pki / 'etcd/ca.crt'
        self.server = self.pki / 'etcd/server'
        self.operator = self.pki / 'etcd/healthcheck-client'

    def etcdctl(self, *words: object, client: Path | None = None) -> str:
        client = client or self.operator
        return run('etcdctl', f'--endpoints=https://{self.address}', f'--cacert={self.ca}',
                   f'--cert={client}.crt', f'--key={client}.key', *words)

    def distdb(self, *words: object) -> str:
        return run(self.cluster.program, *words, f'--addr=127.0.0.1:{self.cluster.port}',
                   f'--tls_ca={self.ca}', f'--tls_cert={self.operator}.crt',
                   f'--tls_key={self.operator}.key')

    def metrics(self) -> str:
        """By plain HTTP and without a certificate, as on etcd's port 2381."""
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f'http://{self.address}/metrics', timeout=PATIENCE) as answer:
            return str(answer.read().decode())

    def served_certificate(self) -> bytes | None:
        host, port = self.address.split(':')
        with socket.create_connection((host, int(port)), timeout=PATIENCE) as plain:
            with ssl.create_default_context(cafile=self.ca).wrap_socket(
                    plain, server_hostname=host) as tls:
                return tls.getpeercert(binary_form=True)

    def member_flags(self, data: str = 'data') -> list[str]:
        return ['--name=e1', f'--data-dir={self.folder / data}',
                f'--initial-advertise-peer-urls={self.peer_url}',
                f'--initial-cluster=e1={self.peer_url}']

    def start_etcd(self) -> None:
        url = f'https://{self.address}'
        with (self.folder / 'log').open('ab') as log:
            self.etcd = subprocess.Popen(
                [self.options.etcd, *self.member_flags(), f'--listen-peer-urls={self.peer_url}',
                 f'--listen-client-urls={url}', f'--advertise-client-urls={url}',
                 f'--cert-file={self.server}.crt', f'--key-file={self.server}.key',
                 f'--trusted-ca-file={self.ca}', '--client-cert-auth'], stdout=log, stderr=log)
        self.wait_until('etcd serves', lambda: self.etcdctl('get', 'x'))

    def enable_authentication(self) -> None:
        for name in 'root', *CLIENT_NAMES:
            self.etcdctl('user', 'add', f'{name}:unused')
            self.etcdctl('user', 'grant-role', name, 'root')
        self.etcdctl('auth', 'enable')

    def stop_etcd(self) -> None:
        if self.etcd is not None:
            self.etcd.kill()
            self.etcd.wait()

    @staticmethod
    def wait_until(what: str, call: Callable[[], object]) -> None:
        def succeeds() -> bool:
            with contextlib.suppress(AssertionError):
                call()
                return True
            return False
        until(succeeds, what, PATIENCE)

    def configure_endpoint(self, settings: str) -> None:
        """`settings` replace its http_address."""
        config = self.cluster.folder / f'node-{ENDPOINT}.textproto'
        config.write_text(re.sub('http_address: .*', settings, config.read_text()))

    def start_endpoint(self) -> None:
        self.cluster.start(ENDPOINT)
        self.wait_until('the endpoint serves', lambda: self.distdb('list', 'none'))

    def start_distdb(self) -> None:
        voters = ','.join(map(self.cluster.host, range(1, ENDPOINT)))
        self.cluster.operate('init', '--mode=ordered', f'--hosts={voters}', '--endpoints=127.0.0.1',
                             f'--base_port={self.cluster.port}', f'--cert_file={self.server}.crt',
                             f'--key_file={self.server}.key', f'--trusted_ca_file={self.ca}')
        for voter in range(1, ENDPOINT):
            self.cluster.start(voter)
        users = run('bash', '-ec', 'distdb() { "$0" "$@"; }; tee() { cat; }\n'
                    + code_block('MIGRATION.md', 'distdb user'),
                    self.cluster.program) if self.options.auth else ''
        self.configure_endpoint(f'{users}http_address: "127.0.0.1:{self.import_port}"')
        self.start_endpoint()

    def to_distdb(self) -> None:
        snapshot = self.folder / 'from-etcd.db'
        self.etcdctl('snapshot', 'save', snapshot)
        self.stop_etcd()
        self.distdb('restore', snapshot)
        self.cluster.kill(ENDPOINT)
        self.configure_endpoint(
            code_block('MIGRATION.md', 'http_address').replace('127.0.0.1:2379', self.address))
        self.start_endpoint()

    def to_etcd(self) -> None:
        snapshot = self.folder / 'from-distdb.db'
        self.distdb('backup', '--format=etcd', snapshot)
        for node in list(self.cluster.processes):
            self.cluster.kill(node)
        (self.folder / 'data').rename(self.folder / 'data.old')
        bump = ['--bump-revision=1000000000', '--mark-compacted'] if self.options.etcdutl else []
        run(self.options.etcdutl or 'etcdctl', 'snapshot', 'restore', snapshot,
            *self.member_flags(), *bump)
        self.start_etcd()


class AfterMove:
    """What operators go on doing while the control plane runs on distdb."""

    def __init__(self, stores: Stores, steps: Steps) -> None:
        self.stores = stores
        self.machine = stores.machine
        self.steps = steps

    def all(self) -> Iterator[tuple[str, Callable[[], None]]]:
        yield 'the health check and the metrics work', self.check_health
        yield "etcd's tools read a saved snapshot", self.save_snapshot
        yield 'kubeadm upgrades with etcd.external', self.upgrade
        yield 'kubeadm renews the certificates', self.renew
        yield 'no watch cache lists again after a restart', self.restart_endpoint

    def check_health(self) -> None:
        self.stores.etcdctl('get', 'health')
        expect('has a leader', '\netcd_server_has_leader 1' in self.stores.metrics(), True)
        if not self.stores.options.auth:
            return
        try:
            self.stores.etcdctl('get', 'health', client=self.stores.pki / 'etcd/peer')
        except AssertionError as error:
            expect('the error', 'permission denied' in str(error), True)
        else:
            raise AssertionError('a certificate without a user has passed the check')

    def save_snapshot(self) -> None:
        snapshot = self.stores.folder / 'saved.db'
        self.stores.etcdctl('snapshot', 'save', snapshot)
        etcdutl = self.stores.options.etcdutl or 'etcdctl'
        run(etcdutl, 'snapshot', 'status', snapshot)
        run(etcdutl, 'snapshot', 'restore', snapshot, *self.stores.member_flags('saved'))

    def upgrade(self) -> None:
        self.machine.register(self.steps.api)
        self.machine.declare_external_etcd(self.steps.api, self.stores.address)
        output = self.machine.kubeadm('upgrade', 'node', 'phase', 'control-plane', KUBECONFIG)
        expect('unchanged manifests', output.count('are equal, skipping upgrade'), 3)
        expect('etcd.yaml exists', (self.machine.manifests / 'etcd.yaml').exists(), False)

    def renew(self) -> None:
        before = {name: (self.stores.pki / name).read_text() for name in RENEWED}

        def renewed() -> list[str]:
            return [name for name, text in before.items()
                    if (self.stores.pki / name).read_text() != text]

        self.machine.kubeadm('certs', 'renew', 'etcd-server', KUBECONFIG)
        expect("renewed with the cluster's configuration", renewed(), [])
        endpoint = self.stores.cluster.processes[ENDPOINT]
        self.machine.shell(code_block('KUBERNETES.md', 'kubeadm certs renew'),
                           [str(Path(self.stores.cluster.program).resolve()), 'reload',
                            str(endpoint.pid)])
        expect('renewed', renewed(), list(RENEWED))
        expect('the served certificate', self.stores.served_certificate(),
               ssl.PEM_cert_to_DER_cert((self.stores.pki / RENEWED[0]).read_text()))
        for client in self.stores.operator, self.stores.pki / 'apiserver-etcd-client':
            self.stores.etcdctl('get', 'health', client=client)

    def restart_endpoint(self) -> None:
        def total(pattern: str, metrics: str) -> int:
            return sum(map(int, re.findall(rf'(?m)^{pattern}.* (\d+)$', metrics)))

        def lists() -> int:
            return total('apiserver_watch_cache_initializations_total',
                         self.steps.api.text('GET', '/metrics'))

        def watches() -> int:
            metrics = self.stores.metrics()
            return (total('grpc_server_started_total.*"Watch"', metrics)
                    - total('grpc_server_handled_total.*"Watch"', metrics))

        for name in 'first', 'second':  # So that idle watches are behind the compaction.
            written = self.steps.api('POST', MAPS, config_map(f'before-restart-{name}'))
        time.sleep(2 * PROGRESS_SECONDS + 1)
        self.stores.etcdctl('compact', written['metadata']['resourceVersion'])
        lists_before, watches_before = lists(), watches()
        expect('both metrics exist', lists_before > 0 and watches_before > 0, True)
        self.stores.cluster.kill(ENDPOINT)
        self.stores.start_endpoint()
        until(lambda: watches() >= watches_before, 'all watches have resumed')
        time.sleep(PROGRESS_SECONDS)  # A cache backs off before it lists.
        expect(f'lists by {watches_before} watches', lists() - lists_before, 0)


class Move:

    def __init__(self, stores: Stores, plane: ControlPlane) -> None:
        self.stores = stores
        self.plane = plane
        self.steps = Steps(plane, things=0, workers=0)
        self.moves = 0
        self.replicas = 40
        self.before: list[Json] = []
        self.event_at = 0.0

    def all(self) -> Iterator[tuple[str, Callable[[], None]]]:
        yield 'the control plane runs on etcd', self.start
        yield 'distdb starts beside it', self.stores.start_distdb
        for target, change in ('distdb', self.stores.to_distdb), ('etcd', self.stores.to_etcd):
            yield 'an event is created', self.prepare
            yield f'the API server pauses for the move to {target}', self.paused(change)
            yield 'the objects and their versions are the same', self.compare
            yield 'a watch sees a new object', self.watch
            yield 'the same controllers create and schedule pods', self.reconcile
            yield 'the event expires', self.expire
            if target == 'distdb':
                yield from AfterMove(self.stores, self.steps).all()

    def start(self) -> None:
        self.stores.start_etcd()
        if self.stores.options.auth:
            self.stores.enable_authentication()
        for step in self.steps.start, self.steps.lead, self.steps.join, self.steps.deploy:
            step()

    def objects(self) -> list[Json]:
        return [*self.steps.pods(), *self.steps.api('GET', '/api/v1/configmaps')['items']]

    def events(self) -> list[str]:
        return [each['metadata']['name']
                for each in self.steps.api('GET', f'{DEFAULT}/events')['items']]

    def prepare(self) -> None:
        self.moves += 1
        self.before = self.objects()
        self.event_at = time.monotonic()
        self.steps.api('POST', f'{DEFAULT}/events', {
            'apiVersion': 'v1', 'kind': 'Event', 'metadata': {'name': f'move-{self.moves}'},
            'type': 'Normal', 'involvedObject': {'namespace': 'default'}})

    def paused(self, change: Callable[[], None]) -> Callable[[], None]:
        def step() -> None:
            self.plane.processes['api'].send_signal(signal.SIGSTOP)
            try:
                change()
            finally:
                self.plane.processes['api'].send_signal(signal.SIGCONT)
        return step

    def compare(self) -> None:
        expect('the objects', until(self.objects, 'the API server lists objects'), self.before)
        expect('the event exists',
               f'move-{self.moves}' in until(self.events, 'the API server lists events'), True)

    def watch(self) -> None:
        # A client lists again if the API server's cache has restarted after its list.
        def list_and_watch() -> bool:
            name = f'after-move-{time.monotonic_ns()}'
            version = self.steps.api('GET', MAPS)['metadata']['resourceVersion']
            self.steps.api('POST', MAPS, config_map(name))
            return any(event['object']['metadata'].get('name') == name
                       for event in self.steps.api.watch(MAPS, version, 5))
        until(list_and_watch, 'a watch sees the new object')

    def check_not_restarted(self) -> None:
        for name, process in self.plane.processes.items():
            if process.poll() is not None:
                raise AssertionError(f'{name} has exited: {self.plane.last_words(name)}')

    def reconcile(self) -> None:
        self.replicas += 5
        self.steps.api('PATCH', f'{DEPLOYMENTS}/web', {'spec': {'replicas': self.replicas}})

        def are_placed() -> bool:
            self.check_not_restarted()
            placed = [pod['spec'].get('nodeName') for pod in self.steps.pods()]
            return placed == ['machine'] * self.replicas
        until(are_placed, f'{self.replicas} pods are scheduled')

    def expire(self) -> None:
        until(lambda: f'move-{self.moves}' not in self.events(), 'the event expires',
              2 * EVENT_SECONDS + 30)
        expect('expired early', time.monotonic() - self.event_at < EVENT_SECONDS - 1, False)
        self.check_not_restarted()


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--programs', type=Path, help='directory with the Kubernetes binaries')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--etcd', default='etcd', help='path of the etcd binary')
    parser.add_argument('--etcdutl', help='path of etcdutl (default: etcdctl, up to 3.5)')
    parser.add_argument('--auth', action='store_true', help="enable etcd's authentication first")
    options = parser.parse_args()
    options.programs = find_programs(options.programs)
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    with contextlib.ExitStack() as stack:
        ports = stack.enter_context(contextlib.closing(Ports()))
        stores = Stores(options, stack.enter_context(EndpointCluster(options.distdb, 1)), ports)
        stack.callback(stores.stop_etcd)
        client = stores.pki / 'apiserver-etcd-client'
        plane = stack.enter_context(ControlPlane(
            options.programs, [f'https://{stores.address}'],
            [f'--etcd-cafile={stores.ca}', f'--etcd-certfile={client}.crt',
             f'--etcd-keyfile={client}.key', f'--event-ttl={EVENT_SECONDS}s']))
        has_passed = all(run_step(name, step) for name, step in Move(stores, plane).all())
    return 0 if has_passed else 1


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Runs a Kubernetes control plane (API server, controller manager and scheduler) on distdb, and
tests it with the operations of a typical cluster.

  ./bazelw run //node/clients:kubernetes [-- --nodes=3 --faults --programs=DIR]
  ./bazelw run //node/clients:kubernetes -- --mode=ordered --nodes=4 --liar
  ./bazelw run //node/clients:kubernetes -- --mode=ordered --overload=10

Needs openssl, and a directory with kube-apiserver, kube-controller-manager and kube-scheduler.
Without --programs, micromamba installs them once, in ~/.cache/distdb-kubernetes. Everything listens
on 127.0.0.1 and is removed at the end. With --faults, one node after the other is killed, paused or
restarted between the steps. With --liar, the last node is Byzantine, and the API servers use the
others; between the steps it becomes the leader and runs its next attack. --etcd=PROGRAM tests etcd
instead of distdb, and --urls tests servers that are already running. Exits with 1 if a step fails.

With --overload, the only step after the elections is that the controller manager and the scheduler
keep their leader leases, while another client offers that multiple of the capacity. The cluster and
the load are those of node/benchmark/overload.py, with 15 kB and 25 Mbit/s. That needs root and Go.
"""

import argparse
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from etcd_servers import Distdb, Etcd, Faults, Tricks
from kubernetes_api import PROGRAMS, Api, ApiError, ControlPlane, Json, until
from kubernetes_overload import Overload

INSTALLED = Path.home() / '.cache/distdb-kubernetes'
DEFAULT = '/api/v1/namespaces/default'
MAPS = f'{DEFAULT}/configmaps'
DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments'
THINGS = '/apis/example.org/v1/namespaces/default/things'
COMPACTION = 15  # Seconds between compactions.
EVENTS_LAST = 15  # Seconds.


def find_programs(folder: Path | None) -> Path:
    if folder is None:
        folder = INSTALLED / 'bin'
        if not all((folder / program).exists() for program in PROGRAMS):
            if not shutil.which('micromamba'):
                raise SystemExit(f'--programs=DIR must name a directory with {", ".join(PROGRAMS)}:'
                                 ' they cannot be installed without micromamba')
            print(f'installing Kubernetes in {INSTALLED}', flush=True)
            subprocess.run(['micromamba', 'create', '-q', '-y', '-p', str(INSTALLED), '-c',
                            'conda-forge', 'kubernetes-server'], check=True)
    missing = [program for program in PROGRAMS if not (folder / program).exists()]
    if missing:
        raise SystemExit(f'{missing[0]} was not found in {folder}')
    return folder


# --- What is done with it ---

def expect(what: str, got: object, wanted: object) -> None:
    if got != wanted:
        raise AssertionError(f'{what}: got {got!r}, expected {wanted!r}'[:400])


def config_map(name: str, **data: str) -> Json:
    return {'apiVersion': 'v1', 'kind': 'ConfigMap', 'metadata': {'name': name}, 'data': data}


class Steps:
    """In their order; each finds what those before it have left."""

    def __init__(self, plane: ControlPlane, things: int, workers: int) -> None:
        self.plane = plane
        self.things = things
        self.workers = workers
        self.api = Api(0)

    def all(self, overload: Overload | None = None) -> Iterator[tuple[str, Callable[[], None]]]:
        yield 'the API server starts', self.start
        yield 'controllers and scheduler win their elections', self.lead
        if overload:
            yield ('both keep their leases under overload',
                   partial(overload.check, self.plane, self.api))
            return
        yield 'a Node registers', self.join
        yield '40 pods are created and scheduled', self.deploy
        yield 'the Deployment scales down to 5 pods', self.scale
        yield 'a CustomResourceDefinition is created', self.define
        yield f'{self.workers} workers create {self.things:,} custom resources', self.make_things
        yield 'a paginated list is a consistent snapshot', self.page
        yield 'watches deliver each change once, in order', self.watch
        yield 'an update of a stale version is rejected', self.conflict
        yield 'no update of a counter is lost', self.count
        yield 'a second API server sees each write at once', self.agree
        yield 'compaction removes only old versions', self.compact
        yield 'events expire', self.expire
        yield 'a namespace is deleted with its objects', self.remove_namespace
        yield 'a restarted API server finds all objects', self.start_again

    def start(self) -> None:
        self.api = self.plane.start_api('api')

    def lead(self) -> None:
        self.plane.start_controllers(self.api)
        leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases'
        until(lambda: self.api('GET', f'{leases}/kube-controller-manager'),
              'the controller manager is elected')
        until(lambda: self.api('GET', f'{leases}/kube-scheduler'), 'the scheduler is elected')
        until(lambda: self.api('GET', f'{DEFAULT}/serviceaccounts/default'),
              'the default service account exists')

    def join(self) -> None:
        self.api('POST', '/api/v1/nodes', {'apiVersion': 'v1', 'kind': 'Node',
                                           'metadata': {'name': 'machine'}})
        room = {'cpu': '64', 'memory': '64Gi', 'pods': '500'}
        now = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())
        self.api('PATCH', '/api/v1/nodes/machine/status', {'status': {
            'capacity': room, 'allocatable': room, 'conditions': [
                {'type': 'Ready', 'status': 'True', 'reason': 'Test', 'message': '',
                 'lastHeartbeatTime': now, 'lastTransitionTime': now}]}})
        until(lambda: not self.api('GET', '/api/v1/nodes/machine')['spec'].get('taints'),
              'the Node is schedulable')

    def pods(self) -> list[Json]:
        pods: list[Json] = self.api('GET', f'{DEFAULT}/pods', labelSelector='app=web')['items']
        return pods

    def deploy(self) -> None:
        self.api('POST', DEPLOYMENTS, {
            'apiVersion': 'apps/v1', 'kind': 'Deployment', 'metadata': {'name': 'web'},
            'spec': {'replicas': 40, 'selector': {'matchLabels': {'app': 'web'}},
                     'template': {'metadata': {'labels': {'app': 'web'}},
                                  'spec': {'containers': [{'name': 'web', 'image': 'web'}]}}}})
        until(lambda: [pod['spec'].get('nodeName') for pod in self.pods()] == ['machine'] * 40,
              '40 pods are scheduled')

    def scale(self) -> None:
        self.api('PATCH', f'{DEPLOYMENTS}/web', {'spec': {'replicas': 5}})

        def are_gone() -> bool:
            pods = self.pods()
            for pod in pods:
                if 'deletionTimestamp' in pod['metadata']:  # As its machine would, once it ended.
                    name = pod['metadata']['name']
                    self.api('DELETE', f'{DEFAULT}/pods/{name}', {'gracePeriodSeconds': 0})
            return len(pods) == 5
        until(are_gone, '5 pods are left')

    def define(self) -> None:
        self.api('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
            'apiVersion': 'apiextensions.k8s.io/v1', 'kind': 'CustomResourceDefinition',
            'metadata': {'name': 'things.example.org'},
            'spec': {'group': 'example.org', 'scope': 'Namespaced',
                     'names': {'plural': 'things', 'singular': 'thing', 'kind': 'Thing'},
                     'versions': [{'name': 'v1', 'served': True, 'storage': True, 'schema': {
                         'openAPIV3Schema': {'type': 'object',
                                             'x-kubernetes-preserve-unknown-fields': True}}}]}})
        until(lambda: self.api('GET', THINGS)['kind'], 'the custom resource is served')

    def make_things(self) -> None:
        def make(number: int) -> None:
            self.api('POST', THINGS, {'apiVersion': 'example.org/v1', 'kind': 'Thing',
                                      'metadata': {'name': f't{number:06}'}, 'size': number})
        with ThreadPoolExecutor(self.workers) as pool:
            list(pool.map(make, range(self.things)))

    def page(self) -> None:
        """While others are added and removed."""
        names: list[str] = []
        answer = self.api('GET', THINGS, limit=37)
        version = answer['metadata']['resourceVersion']
        while True:
            names += [item['metadata']['name'] for item in answer['items']]
            expect('the version of a page', answer['metadata']['resourceVersion'], version)
            following = answer['metadata'].get('continue')
            if not following:
                break
            self.api('POST', THINGS, {'apiVersion': 'example.org/v1', 'kind': 'Thing',
                                      'metadata': {'name': 'between'}})
            self.api('DELETE', f'{THINGS}/between')
            answer = self.api('GET', THINGS, **{'limit': 37, 'continue': following})
        expect('names', names, [f't{number:06}' for number in range(self.things)])

    def watch(self) -> None:
        """One that is there before the changes, and one that begins in the past."""
        version = self.api('GET', MAPS)['metadata']['resourceVersion']
        live: list[Json] = []
        watcher = threading.Thread(target=lambda: live.extend(self.api.watch(MAPS, version, 8)))
        watcher.start()
        wanted = []
        for number in range(30):
            name = f'm{number % 3}'
            made = self.api('POST', MAPS, config_map(name, a='1'))
            changed = self.api('PATCH', f'{MAPS}/{name}', {'data': {'a': '2'}})
            wanted += [('ADDED', made), ('MODIFIED', changed), ('DELETED', changed)]
            self.api('DELETE', f'{MAPS}/{name}')
        past = list(self.api.watch(MAPS, version, 3))
        watcher.join()
        kinds = [(kind, item['metadata']['name'], item['data']['a']) for kind, item in wanted]
        for told in (live, past):
            expect('events', [(event['type'], event['object']['metadata']['name'],
                               event['object']['data']['a']) for event in told], kinds)
            versions = [int(event['object']['metadata']['resourceVersion']) for event in told]
            expect('versions', versions, sorted(set(versions)))

    def conflict(self) -> None:
        old = self.api('POST', MAPS, config_map('seen', a='1'))
        self.api('PATCH', f'{MAPS}/seen', {'data': {'a': '2'}})
        old['data']['a'] = '3'
        try:
            self.api('PUT', f'{MAPS}/seen', old)
        except ApiError as error:
            expect('the status code', error.code, 409)
        expect('the value', self.api('GET', f'{MAPS}/seen')['data'], {'a': '2'})

    def count(self) -> None:
        self.api('POST', MAPS, config_map('counter', sum='0'))

        def add(_: int) -> None:
            while True:
                counter = self.api('GET', f'{MAPS}/counter')
                counter['data']['sum'] = str(int(counter['data']['sum']) + 1)
                try:
                    self.api('PUT', f'{MAPS}/counter', counter)
                    return
                except ApiError as error:
                    if error.code != 409:
                        raise
        with ThreadPoolExecutor(5) as pool:
            list(pool.map(add, range(100)))
        expect('the sum', self.api('GET', f'{MAPS}/counter')['data'], {'sum': '100'})

    def agree(self) -> None:
        """What one has answered, the other lists: it knows when its cache is late."""
        other = self.plane.start_api('second')
        for number in range(30):
            writer, reader = (self.api, other) if number % 2 else (other, self.api)
            writer('PATCH', f'{MAPS}/seen', {'data': {'number': str(number)}})
            found = [item['data'].get('number') for item in reader('GET', MAPS)['items']
                     if item['metadata']['name'] == 'seen']
            expect('the list from the other API server', found, [str(number)])
        self.plane.end('second')

    def compact(self) -> None:
        old = self.api('GET', MAPS)['metadata']['resourceVersion']
        self.api('PATCH', f'{MAPS}/seen', {'data': {'a': '4'}})

        def is_compacted() -> bool:
            try:
                self.api('GET', MAPS, resourceVersion=old, resourceVersionMatch='Exact', limit=1)
            except ApiError as error:
                return error.code == 410
            return False
        until(is_compacted, 'an old version is compacted', 4 * COMPACTION + 30)
        expect('the number of custom resources', len(self.api('GET', THINGS)['items']), self.things)

    def expire(self) -> None:
        events = f'{DEFAULT}/events'
        self.api('POST', events, {'apiVersion': 'v1', 'kind': 'Event', 'type': 'Normal',
                                  'metadata': {'name': 'brief', 'namespace': 'default'},
                                  'involvedObject': {'namespace': 'default'}})
        begun = time.monotonic()

        def is_gone() -> bool:
            return all(item['metadata']['name'] != 'brief'
                       for item in self.api('GET', events)['items'])
        until(is_gone, 'the event expires', 2 * EVENTS_LAST + 30)
        expect('expired early', time.monotonic() - begun < EVENTS_LAST - 1, False)

    def remove_namespace(self) -> None:
        brief = '/api/v1/namespaces/brief'
        self.api('POST', '/api/v1/namespaces', {'apiVersion': 'v1', 'kind': 'Namespace',
                                                'metadata': {'name': 'brief'}})
        for number in range(20):
            self.api('POST', f'{brief}/configmaps', config_map(f'm{number}', a='1'))
        self.api('DELETE', brief)

        def is_gone() -> bool:
            try:
                self.api('GET', brief)
            except ApiError as error:
                return error.code == 404
            return False
        until(is_gone, 'the namespace is deleted')

    def start_again(self) -> None:
        def all_there_is() -> dict[str, list[str]]:
            return {path: [f'{item["metadata"]["name"]} {item["metadata"]["resourceVersion"]}'
                           for item in self.api('GET', path)['items']]
                    for path in (THINGS, MAPS)}
        before = all_there_is()
        self.plane.end('api')
        self.start()
        expect('the objects', all_there_is(), before)


# --- The command ---

def run_step(name: str, step: Callable[[], None]) -> bool:
    begun = time.monotonic()
    try:
        step()
        result = 'ok'
    except Exception as error:  # Whatever it is, the other steps may still work.
        result = f'FAILED: {type(error).__name__}: {error}'
    print(f'{name:48}{time.monotonic() - begun:7.1f} s  {result}', flush=True)
    return result == 'ok'


def run_steps(options: argparse.Namespace, programs: Path, urls: list[str],
              troubles: list[Faults | Tricks], overload: Overload | None = None) -> int:
    """1 if one fails."""
    flags = [f'--etcd-compaction-interval={COMPACTION}s', f'--event-ttl={EVENTS_LAST}s']
    results = []
    plane = ControlPlane(programs, urls, [*flags, *options.flag])
    with plane:
        for name, step in Steps(plane, options.things, options.workers).all(overload):
            results.append(run_step(name, step))
            if results == [False]:
                break  # Without an API server nothing else works.
            for trouble in troubles:
                print(f'  {trouble.strike()}', flush=True)
    print(f'{results.count(True)} passed, {results.count(False)} failed')
    return 0 if all(results) else 1


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n\n')[0])
    parser.add_argument('--programs', type=Path, help='directory with the Kubernetes binaries')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--nodes', type=int, default=3, help='number of distdb or etcd nodes')
    parser.add_argument('--mode', default='raft', choices=('raft', 'ordered'),
                        help='mode of distdb')
    parser.add_argument('--liar', action='store_true', help='make the last node Byzantine')
    parser.add_argument('--etcd', help='test this etcd binary instead of distdb')
    parser.add_argument('--urls', help='comma-separated URLs of servers that are already running')
    parser.add_argument('--flag', action='append', default=[],
                        help='extra flag for kube-apiserver, such as --flag=--etcd-cafile=FILE')
    parser.add_argument('--faults', action='store_true', help='inject faults between the steps')
    parser.add_argument('--things', type=int, default=300, help='number of custom resources')
    parser.add_argument('--workers', type=int, default=5, help='number of threads that create them')
    parser.add_argument('--overload', type=float, metavar='MULTIPLE',
                        help='test the leader leases under this multiple of the capacity')
    parser.add_argument('--seconds', type=float, default=45, help='duration of the overload')
    options = parser.parse_args()
    if options.overload and (options.urls or options.faults or options.liar or options.nodes != 3):
        parser.error('--overload starts its own cluster: omit --urls, --faults, --liar and --nodes')
    if options.faults and options.urls:
        parser.error('--faults cannot be used with --urls: it needs nodes started by this command')
    if options.liar and options.mode != 'ordered':
        parser.error('--liar needs --mode=ordered')

    programs = find_programs(options.programs)
    if options.overload:
        system = 'etcd' if options.etcd else options.mode
        overload = Overload(options.etcd or options.distdb, system, options.overload,
                            options.seconds)
        options.flag += overload.flags
        with overload.cluster as cluster:
            return run_steps(options, programs, cluster.client_urls, [], overload)
    if options.urls:
        return run_steps(options, programs, options.urls.split(','), [])
    with (Etcd(options.etcd, options.nodes) if options.etcd else
          Distdb(options.distdb, options.nodes, mode=options.mode,
                 liar='node/testing/lying_node' if options.liar else None)) as servers:
        honest = options.nodes - options.liar
        troubles: list[Faults | Tricks] = [Faults(servers, honest)] if options.faults else []
        if options.liar and isinstance(servers, Distdb):
            troubles.append(Tricks(servers))
        return run_steps(options, programs, servers.urls[:honest], troubles)


if __name__ == '__main__':
    sys.exit(main())

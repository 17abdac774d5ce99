#!/usr/bin/env python3.15
"""Runs an `ordered` cluster of four, and the pods of the fuzz Job, from the image with runc.

  containers.py ARCHIVE

It needs root, and the Debian packages runc, umoci, skopeo and iproute2. Each container has a
read-only root and no capabilities. Each node has its own network namespace, and the bridge between
them is in a fifth, so the machine's network is not touched.
"""

import contextlib
import copy
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

USER = 65532
NODES = (1, 2, 3, 4)
PATIENCE = 60
JOB = Path(__file__).resolve().with_name('fuzz-job.yaml')


def job_command() -> list[str]:
    """The manifest has both lists in JSON's syntax."""
    lists = re.findall(r'^ +(?:command|args): (\[.*?\])', JOB.read_text(), re.MULTILINE | re.DOTALL)
    return [word for each in lists for word in json.loads(each)]


def job_completions() -> int:
    return int(re.findall(r'completions: (\d+)', JOB.read_text())[0])


def run(*command: str | Path) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE, check=False)
    if done.returncode != 0:
        raise RuntimeError(f'{" ".join(map(str, command))}: {done.stdout}{done.stderr}')
    return done.stdout


def expect(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        try:
            if holds():
                break
            failure = 'the check timed out'
        except RuntimeError as error:
            failure = str(error)
        if time.monotonic() > deadline:
            raise RuntimeError(f'{what}: {failure}')
        time.sleep(0.2)
    print(f'ok  {what}', flush=True)


class Runtime:
    """Containers of one image. `cleanup` removes them, and their networks."""

    def __init__(self, archive: str, folder: Path, cleanup: contextlib.ExitStack) -> None:
        self.folder = folder
        self.cleanup = cleanup
        self.runc = ['runc', f'--root={folder}/state']
        self.numbers = itertools.count()
        # skopeo verifies the digests.
        run('skopeo', 'copy', f'oci-archive:{archive}', f'oci:{folder}/layout:distdb')
        run('umoci', 'unpack', f'--image={folder}/layout:distdb', folder / 'image')
        self.spec = json.loads((folder / 'image/config.json').read_text())
        self.spec['root'] = {'path': f'{folder}/image/rootfs', 'readonly': True}
        self.spec['process'] |= {'terminal': False, 'capabilities': {}, 'rlimits': []}
        self.entrypoint = self.spec['process']['args'][0]

    def add_network(self, name: str) -> str:
        network = f'distdb-{os.getpid()}-{name}'
        run('ip', 'netns', 'add', network)
        self.cleanup.callback(run, 'ip', 'netns', 'delete', network)
        run('ip', '-n', network, 'link', 'set', 'lo', 'up')
        return network

    def create(self, command: Sequence[str], mounts: dict[str, tuple[Path, str]],
               network: str = '', environment: Sequence[str] = ()) -> list[str]:
        """Returns the command that runs it, whose last word is its name."""
        name = f'distdb-{os.getpid()}-{next(self.numbers)}'
        spec = copy.deepcopy(self.spec)
        spec['process']['args'] = command
        spec['process']['env'] += environment
        spec['mounts'] += [{'destination': target, 'type': 'bind', 'source': str(source),
                            'options': ['bind', access]}
                           for target, (source, access) in mounts.items()]
        for namespace in spec['linux']['namespaces']:
            if namespace['type'] == 'network' and network:
                namespace['path'] = f'/run/netns/{network}'
        bundle = self.folder / name
        bundle.mkdir()
        (bundle / 'config.json').write_text(json.dumps(spec))
        self.cleanup.callback(self.delete, name)
        return [*self.runc, 'run', f'--bundle={bundle}', name]

    def delete(self, name: str) -> None:
        with contextlib.suppress(RuntimeError):  # One that has exited is gone already.
            run(*self.runc, 'delete', '--force', name)


class Cluster:

    def __init__(self, runtime: Runtime) -> None:
        self.runtime = runtime
        self.files = runtime.folder / 'cluster'
        self.files.mkdir()
        os.chown(self.files, USER, USER)
        self.hosts = runtime.folder / 'hosts'
        self.hosts.write_text(''.join(f'10.0.0.{node} node{node}\n' for node in NODES))
        self.hosts.chmod(0o644)
        self.running: dict[int, tuple[str, subprocess.Popen[bytes]]] = {}
        self.switch = runtime.add_network('switch')
        self.networks = {node: runtime.add_network(f'node{node}') for node in NODES}
        self.connect()

    def connect(self) -> None:
        def ip(network: str, words: str) -> None:
            run('ip', '-n', network, *words.split())

        ip(self.switch, 'link add name br0 up type bridge')
        ip(self.switch, 'address add 10.0.0.100/24 dev br0')
        for node, network in self.networks.items():
            ip(self.switch, f'link add port{node} type veth peer name eth0 netns {network}')
            ip(self.switch, f'link set port{node} master br0 up')
            ip(network, f'address add 10.0.0.{node}/24 dev eth0')
            ip(network, 'link set eth0 up')

    def distdb(self, *words: str) -> str:
        mounts = {'/var/lib/distdb': (self.files, 'rw'), '/etc/hosts': (self.hosts, 'ro')}
        return run(*self.runtime.create([self.runtime.entrypoint, *words], mounts, self.switch))

    def ask(self, node: int, *words: str) -> str:
        return self.distdb(*words, f'--addr=node{node}:7001', '--tls_ca=ca.pem',
                           '--password_file=password').strip()

    def log(self, node: int) -> Path:
        return self.runtime.folder / f'node-{node}.log'

    def start(self, node: int) -> None:
        """It sees only its own configuration, key and data."""
        config = f'/etc/distdb/node-{node}.textproto'
        mounts = {config: (self.files / f'node-{node}.textproto', 'ro'),
                  f'/etc/distdb/node-{node}': (self.files / f'node-{node}', 'rw'),
                  '/etc/hosts': (self.hosts, 'ro')}
        command = self.runtime.create([self.runtime.entrypoint, 'serve', f'--config={config}'],
                                      mounts, self.networks[node])
        with self.log(node).open('ab') as log:
            self.running[node] = command[-1], subprocess.Popen(command, stdin=subprocess.DEVNULL,
                                                               stdout=log, stderr=log)

    def stop(self, node: int, how: str) -> int:
        name, process = self.running.pop(node)
        run(*self.runtime.runc, 'kill', name, how)
        return process.wait(PATIENCE)


def try_cluster(cluster: Cluster) -> None:
    cluster.distdb('init', '--mode=ordered', '--dir=.',
                   '--hosts=' + ','.join(f'node{node}' for node in NODES))
    for node in NODES:
        cluster.start(node)
    cluster.distdb('found', '--dir=.')
    expect('four containers form a cluster', lambda: '4 of 4 nodes up' in cluster.ask(1, 'status'))
    expect('node 1 accepts a write', lambda: cluster.ask(1, 'put', 'name', 'alice'))
    expect('node 4 reads it', lambda: cluster.ask(4, 'get', 'name') == 'alice')
    cluster.stop(1, 'KILL')
    expect('node 2 accepts a write after node 1 is killed',
           lambda: cluster.ask(2, 'put', 'name', 'bob'))
    cluster.start(1)
    expect('a new container of node 1 reads it', lambda: cluster.ask(1, 'get', 'name') == 'bob')
    codes = [cluster.stop(node, 'TERM') for node in NODES]
    if any(codes):
        raise RuntimeError(f'after SIGTERM the nodes exited with {codes}')
    print('ok  SIGTERM stops each node with exit code 0')


def try_job(runtime: Runtime) -> None:
    shards = job_completions()
    for index in range(shards):
        # The later --seeds wins.
        output = run(*runtime.create([*job_command(), f'--seeds={3 * shards}'], {},
                                     environment=[f'JOB_COMPLETION_INDEX={index}']))
        if not re.search(r'\bseeds=3 .*failed=0', output):
            raise RuntimeError(f'pod {index} of the Job printed: {output}')
    print(f'ok  each of the {shards} pods of the Job runs its 3 seeds')


def main(archive: str) -> None:
    if os.geteuid() != 0 or not all(map(shutil.which, ('runc', 'umoci', 'skopeo', 'ip'))):
        print('containers: run this as root, after `apt install runc umoci skopeo iproute2`',
              file=sys.stderr)
        sys.exit(2)
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    with contextlib.ExitStack() as cleanup:
        folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix='distdb-image-')))
        try:
            runtime = Runtime(archive, folder, cleanup)
            try_cluster(Cluster(runtime))
            try_job(runtime)
        except (RuntimeError, subprocess.TimeoutExpired) as error:
            for log in sorted(folder.glob('*.log')):
                print(f'{log.name}:\n{log.read_text()[-2000:]}', file=sys.stderr)
            raise SystemExit(f'containers: {error}') from error


if __name__ == '__main__':
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    main(sys.argv[1])

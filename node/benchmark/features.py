#!/usr/bin/env python3.15
"""Times each feature through gRPC, JSON, RESP and the command line, beside etcd and Redis.

  ./bazelw run //node/benchmark:features -- [--only=REGEXP] [--rounds=3] [--mode=ordered]

Mode ordered has four voters, and its clients use an endpoint. Mode raft and etcd have three
members, and their clients use a follower. Redis is one server that syncs each write. The two
systems take turns, and the table has the medians per call. CPU time is that of all servers, and
includes the command if the case runs one. A ratio above 1 means that distdb is faster.

The exit code is 1 if a case failed. Needs Go and redis-server. The clients (features.go) and etcd
are built once.
"""

import argparse
import contextlib
import ctypes
import functools
import re
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from etcd_build import build  # noqa: E402
from etcd_servers import PATIENCE, Distdb, Etcd, Servers  # noqa: E402
from launcher import wait_until  # noqa: E402

GO_REDIS = 'github.com/redis/go-redis/v9 v9.24.1'
WORST = 8  # How many gaps are named.


class EtcdWithTls(Etcd):
    """Node 0 also has a TLS port."""

    def prepare(self) -> None:
        self.tls_url = f'https://127.0.0.1:{self.reserved.take()}'

    def command(self, node: int) -> list[str]:
        tls = ['--auto-tls', f'--listen-client-urls={self.urls[0]},{self.tls_url}']
        return [*super().command(node), *(tls if node == 0 else [])]


class Redis(Servers):

    def command(self, node: int) -> list[str]:
        return [self.program, '--bind', '127.0.0.1', '--port', str(self.ports[node]),
                '--dir', str(self.data), '--save', '', '--appendonly', 'yes',
                '--appendfsync', 'always', '--notify-keyspace-events', 'K$']

    def serves(self, node: int) -> bool:
        return 'Ready to accept connections' in self.last_words(node)


def run(*words: object) -> str:
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=2 * PATIENCE)
    if done.returncode != 0:
        raise SystemExit(f'{Path(str(words[0])).name} failed: {done.stderr or done.stdout}')
    return done.stdout


def metric(servers: Servers, node: int, name: str) -> float:
    """0 while the node does not report it."""
    with (contextlib.suppress(OSError),
          urllib.request.urlopen(servers.urls[node] + '/metrics', timeout=PATIENCE) as page):
        if found := re.search(rf'^(?:{name}) (\S+)', page.read().decode(), re.MULTILINE):
            return float(found[1])
    return 0


def followers(servers: Servers) -> list[int]:
    """An endpoint comes last."""
    return [node for node in range(len(servers.ports))
            if not metric(servers, node, 'etcd_server_is_leader')]


def cpu_seconds(servers: Servers) -> float:
    """Of the running servers, and of the child processes that have exited."""
    total = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    for process in servers.processes.values():
        clock = ctypes.c_int()
        if process.poll() is not None or ctypes.CDLL(None).clock_getcpuclockid(
                process.pid, ctypes.byref(clock)):
            raise SystemExit(f'a server of {servers.name} has exited')
        total += time.clock_gettime(clock.value)
    return total


@dataclass
class Sample:
    wall: float = 0
    cpu: float = 0
    calls: int = 1


@contextlib.contextmanager
def timed(servers: Servers) -> Iterator[Sample]:
    time.sleep(0.12)  # etcd commits the preparation to its backend within 100 ms.
    sample = Sample()
    cpu, began = cpu_seconds(servers), time.monotonic()
    yield sample
    sample.wall = time.monotonic() - began
    sample.cpu = cpu_seconds(servers) - cpu


@dataclass
class System:
    """A running cluster, and the way in which clients reach it."""

    args: argparse.Namespace
    servers: Servers
    url: str

    def load(self, command: str, *words: object) -> str:
        return run(self.args.cache / 'load', command, self.url, *words)

    def etcdctl(self, *words: object) -> str:
        return run(self.args.cache / 'etcdctl', f'--endpoints={self.url}',
                   f'--command-timeout={PATIENCE}s', *words)

    def tool(self, *words: object) -> str:
        """Runs the system's own command-line client."""
        if not isinstance(self.servers, Distdb):
            return self.etcdctl(*words)
        port = self.servers.base + self.servers.urls.index(self.url)
        return run(self.args.distdb, *words, f'--addr=127.0.0.1:{port}',
                   f'--dir={self.servers.data}')

    def scratch(self) -> tempfile.TemporaryDirectory[str]:
        return tempfile.TemporaryDirectory(dir=self.servers.folder)


def new_distdb(args: argparse.Namespace, *init: str, endpoint: bool = True) -> Distdb:
    ordered = args.mode == 'ordered'
    return Distdb(args.distdb, 4 if ordered else 3, args.mode, args.mode,
                  endpoints=int(ordered and endpoint), init=init)


def at_follower(args: argparse.Namespace, servers: Servers) -> System:
    return System(args, servers, servers.urls[followers(servers)[-1]])


@contextlib.contextmanager
def systems(args: argparse.Namespace, api: str) -> Iterator[tuple[System, System]]:
    """Starts the peer and distdb, with the data that the cases of this API expect."""
    etcd = str(args.cache / 'etcd')
    with (Redis('redis-server', 'Redis', 1) if api == 'RESP' else
          (EtcdWithTls if api == 'TLS' else Etcd)(etcd, 3) as peer,
          new_distdb(args, *(['--client_tls'] if api == 'TLS' else []),
                     endpoint=api not in ('TLS', 'Auth')) as distdb):
        if api == 'RESP':
            port = distdb.base + followers(distdb)[-1]
            pair = (System(args, peer, f'redis://{peer.address}'),
                    System(args, distdb, f'redis://127.0.0.1:{port}'))
        elif isinstance(peer, EtcdWithTls):
            pair = (System(args, peer, peer.tls_url),
                    System(args, distdb, f'https://{distdb.address}'))
        else:
            pair = at_follower(args, peer), at_follower(args, distdb)
        for system in pair:
            if api == 'Auth':
                for words in ('user add root:password', 'role add root',
                              'user grant-role root root', 'auth enable'):
                    system.etcdctl(*words.split())
            elif api in ('command', 'recovery'):
                system.load('fill', 's/', 20_000, 100)
                system.load('fill', 'm/', 5_000, 4096)
            elif api != 'TLS':
                system.load('seed')
        yield pair


# --- Cases: each times one round at its first argument. The second is the peer. ---

Round = Callable[[System, System], Sample]


@dataclass
class Case:
    api: str
    name: str
    theirs: Round | None  # None: the peer lacks the feature.
    ours: Round
    # Of the peer and of distdb.
    samples: tuple[list[Sample], list[Sample]] = field(default_factory=lambda: ([], []))
    failure: str = ''

    def __str__(self) -> str:
        return f'{self.api}: {self.name}'

    def median(self, side: int, figure: str) -> float:
        return float(statistics.median(getattr(each, figure) / each.calls
                                       for each in self.samples[side]))

    def ratio(self, figure: str) -> float:
        return self.median(0, figure) / self.median(1, figure)


def in_go(api: str, name: str, system: System, _: System) -> Sample:
    with subprocess.Popen([system.args.cache / 'load', 'run', system.url, api, name], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as load:
        assert load.stdin and load.stdout
        calls = ''
        if load.stdout.readline():
            with timed(system.servers) as sample:
                print(file=load.stdin, flush=True)
                calls = load.stdout.readline()
        errors = load.communicate()[1]
    if load.returncode != 0 or not calls:
        raise SystemExit(errors or f'the client exited with {load.returncode}')
    sample.calls = int(calls)
    return sample


def command(*words: str, calls: int = 5, lines: int = 1) -> Round:
    def one_round(system: System, _: System) -> Sample:
        with timed(system.servers) as sample:
            printed = [system.tool(*words) for _ in range(calls)]
        if any(each.count('\n') < lines for each in printed):
            raise SystemExit(f'`{" ".join(words)}` printed fewer than {lines} lines')
        sample.calls = calls
        return sample
    return one_round


def backup(*words: str) -> Round:
    def one_round(system: System, _: System) -> Sample:
        with system.scratch() as folder, timed(system.servers) as sample:
            system.tool(*words, f'{folder}/backup')
        return sample
    return one_round


def restore_offline(system: System, _: System) -> Sample:
    """Of one member, which is not started."""
    with system.scratch() as folder:
        system.tool('snapshot', 'save', f'{folder}/backup')
        with timed(system.servers) as sample:
            run(system.args.cache / 'etcdutl', 'snapshot', 'restore', f'{folder}/backup',
                f'--data-dir={folder}/member')
    return sample


def keys(servers: Servers, node: int) -> float:
    return metric(servers, node, 'distdb_keys|etcd_debugging_mvcc_keys_total')


def restore(system: System, peer: System, from_etcd: bool = False) -> Sample:
    with system.scratch() as folder, new_distdb(system.args) as servers:
        if from_etcd:
            peer.tool('snapshot', 'save', f'{folder}/backup')
        else:
            system.tool('backup', f'{folder}/backup')
        empty = at_follower(system.args, servers)
        with timed(servers) as sample:
            empty.tool('restore', f'{folder}/backup')
        if empty.tool('list', 'm/').count('\n') != 5_000:
            raise SystemExit('the restored cluster lacks keys')
    return sample


def undo(system: System, _: System) -> Sample:
    revision = int(system.load('fill', 'm/', 5_000, 4096))
    system.load('fill', 'm/', 5_000, 4000)
    with timed(system.servers) as sample:
        system.tool('undo', '--prefix=m/', f'--to_revision={revision}', '--yes')
    return sample


def catch_up(system: System, _: System, loses_disk: bool = False) -> Sample:
    """From the start of a killed voter until it has all keys."""
    servers = system.servers
    client = servers.urls.index(system.url)
    node = next(each for each in followers(servers) if each != client)
    servers.kill(node)
    try:
        if loses_disk:
            servers.lose_disk(node)
        else:
            system.load('fill', f'missed/{time.time_ns()}/', 5_000, 4096)
        if not (wanted := keys(servers, client)):
            raise SystemExit('the metrics lack the number of keys')
        with timed(servers) as sample:
            servers.start(node)
            wait_until(lambda: keys(servers, node) >= wanted, 'the node has caught up')
    finally:
        if node not in servers.processes:
            servers.start(node)
    servers.wait_for(node)
    return sample


def all_cases(args: argparse.Namespace) -> list[Case]:
    cases = []
    for line in run(args.cache / 'load', 'list').splitlines():
        api, name = line.split('\t')
        one_round = functools.partial(in_go, api, name)
        cases.append(Case(api, name, one_round, one_round))
    save = backup('snapshot', 'save')
    tools: list[tuple[str, Round | None, Round]] = [
        ('status', command('endpoint', 'status'), command('status')),
        ('members', command('member', 'list'), command('members')),
        ('put', command('put', 'k', 'v'), command('put', 'k', 'v')),
        ('get', command('get', 's/000001'), command('get', 's/000001')),
        ('list of 23 MB', command('get', '--prefix', '', calls=1, lines=50_000),
         command('list', calls=1, lines=25_000)),
        ('backup of 23 MB', save, backup('backup')),
        ("backup of 23 MB in etcd's format", save, backup('backup', '--format=etcd')),
        ("restore of 23 MB, beside etcd's offline restore", restore_offline, restore),
        ("import of 23 MB, beside etcd's offline restore", restore_offline,
         functools.partial(restore, from_etcd=True)),
        ('undo of 5,000 × 4 KiB', None, undo)]
    cases += [Case('command', *each) for each in tools]
    if args.mode == 'ordered':
        cases.append(Case('recovery', 'lost disk of 23 MB', None,
                          functools.partial(catch_up, loses_disk=True)))
    return [*cases, Case('recovery', 'catch-up on 20 MB', catch_up, catch_up)]


def measure(case: Case, peer: System, distdb: System, rounds: int) -> None:
    turns = (case.theirs, peer), (case.ours, distdb)
    for _ in range(rounds):
        for (one_round, system), samples in zip(turns, case.samples, strict=True):
            try:
                if one_round:
                    samples.append(one_round(system, peer))
            except (SystemExit, OSError, subprocess.TimeoutExpired) as error:
                if isinstance(error, SystemExit) and isinstance(error.code, int):
                    raise  # SIGTERM
                case.failure = f'{system.servers.name}: {" ".join(str(error).split())[:300]}'
                return


def row(case: Case) -> str:
    def number(value: float) -> str:
        return f'{value:,.0f}' if value >= 10 else f'{value:.2g}'

    cells = []
    for figure in 'wall', 'cpu':
        if case.failure:
            cells += ['failed'] * 3
            continue
        ours = number(1000 * case.median(1, figure))
        cells += ([number(1000 * case.median(0, figure)), ours, number(case.ratio(figure))]
                  if case.theirs else ['', ours, ''])
    return f'| {case} | {" | ".join(cells)} |'


def report(cases: list[Case], mode: str) -> None:
    for peer in 'etcd', 'Redis':
        own = [case for case in cases if (case.api == 'RESP') == (peer == 'Redis')]
        if not own:
            continue
        print(f'| per call | {peer}, ms | `{mode}`, ms | ratio | {peer}, CPU ms | `{mode}`, CPU ms '
              f'| ratio |\n|---|{"---|" * 6}', *map(row, own), '', sep='\n')
        gaps = sorted((case.ratio('wall'), str(case))
                      for case in own if case.theirs and not case.failure)
        if worst := [f'* {name}: {ratio:.2g}' for ratio, name in gaps[:WORST] if ratio < 1]:
            print(f'The worst gaps to {peer} in wall time:\n', *worst, '', sep='\n')
    for case in cases:
        if case.failure:
            print(f'FAILED {case}: {case.failure}')


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    parser.add_argument('--only', type=re.compile, default='', metavar='REGEXP',
                        help='run the cases whose row name matches, such as "^RESP|lease"')
    parser.add_argument('--rounds', type=int, default=3, help='turns of each system in each case')
    parser.add_argument('--mode', choices=('ordered', 'raft'), default='ordered')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--disk', type=Path, default='/var/tmp', help='directory for server data')
    parser.add_argument('--cache', type=Path, default=Path.home() / '.cache/distdb-peers/features')
    args = parser.parse_args()
    if args.rounds < 1:
        parser.error('--rounds must be at least 1')
    build(args.cache, ('features.go', 'features_resp.go'), ('etcdctl', 'etcdutl'), (GO_REDIS,))
    order = 'gRPC', 'JSON', 'TLS', 'Auth', 'command', 'recovery', 'RESP'
    cases = sorted((case for case in all_cases(args) if args.only.search(str(case))),
                   key=lambda case: order.index(case.api))
    if not cases:
        parser.error('--only matches no case')
    if any(case.api == 'RESP' for case in cases) and not shutil.which('redis-server'):
        raise SystemExit('the RESP cases need Redis: apt-get install redis-server')
    Servers.parent = args.disk
    for api in dict.fromkeys(case.api for case in cases):
        print(f'starting the servers for: {api} ...', file=sys.stderr)
        with systems(args, api) as (peer, distdb):
            for number, case in enumerate(cases, 1):
                if case.api == api:
                    measure(case, peer, distdb, args.rounds)
                    print(f'{number}/{len(cases)}', row(case), case.failure, file=sys.stderr)
    report(cases, args.mode)
    sys.exit(1 if any(case.failure for case in cases) else 0)


if __name__ == '__main__':
    main()

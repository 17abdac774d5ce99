#!/usr/bin/env python3.15
"""Compares the throughput and latency of durable writes in distdb, Redis and etcd.

  ./bazelw run //node/benchmark:peers -- [--rounds=5] [--seconds=2] [--syscalls] [--round_trip_ms=1]
                                         [--measure=writes|reads|ranges|watchers|versions]
                                         [--only=distdb,raft,redis,replicated,raft_by_etcd,
                                                 ordered_by_etcd,endpoint,etcd]

distdb has four nodes, or three in mode raft; etcd has three; Redis runs alone and with three
replicas. Every write is on disk before it is acknowledged: always in distdb and etcd, and with
`appendfsync always` in Redis, which does not wait for its replicas. There are 100,000 keys of 16
bytes, with values of 256. redis-benchmark generates the load for the Redis API, and h2load for the
etcd API. Both are written in C and leave most of the CPU to the servers. distdb is measured twice:
with all clients at one node, and spread over its nodes. In each round each system is started with
an empty directory, measured, and stopped. A round takes three minutes; Ctrl-C prints the results so
far. Read README.md before comparing the figures.

--round_trip_ms puts a proxy with that delay between the nodes of distdb and of etcd. Its CPU time
is not counted. With --distant_clients, clients of the etcd API are as far from their node, unless
that is an endpoint, which runs on the application's machine.

--measure selects another workload than writes:
  reads     linearizable in etcd and in modes raft and ordered; otherwise served locally.
Only with the etcd API:
  ranges    linearizable reads of 500 keys at once.
  watchers  latency from a put to its event at 1,000 watchers of the key, at 100 puts a second.
  versions  memory of the largest node, in MB, with 10,000 keys of ten versions each.

etcd and its benchmark are built with Go, once, outside this tree (--cache). A system whose tools
are missing is skipped, with a message that says how to install them. Exits with 3 if a system was
skipped or the run was interrupted.
"""

import argparse
import base64
import contextlib
import functools
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from launcher import PATIENCE, Nodes, wait_until  # noqa: E402

CLIENTS = (1, 50, 256)
PIPELINES = (1, 16)
KEYS = 100_000
VALUE_BYTES = 256

# What the table says of it.
MEASURED = {'writes': 'writes/s', 'reads': 'reads/s', 'ranges': 'ranges/s',
            'watchers': 'event latency in ms', 'versions': 'MB'}

COSTS = ('CPU µs', 'disk bytes', 'network bytes', 'system calls')

# Package and version. The module of the benchmark has had no release since 3.6.
ETCD = 'go.etcd.io/etcd/server/v3', 'v3.7.5'
ETCD_BENCHMARK = 'go.etcd.io/etcd/v3/tools/benchmark', 'v3.6.8'


class Missing(Exception):
    """Something is not installed; says the mend."""


def prints(words, pattern):
    """Whether the command ends well and prints that."""
    done = subprocess.run(words, capture_output=True, text=True)
    return done.returncode == 0 and re.search(pattern, done.stdout) is not None


def run(words):
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        raise SystemExit(f'{" ".join(map(str, words))}: {done.stderr or done.stdout}')
    return done.stdout


class Servers(Nodes):
    """Of any system."""

    round_trip_ms = 0.0

    def __init__(self, program: str, name: str) -> None:
        super().__init__(program, name)
        self.proxies: list[subprocess.Popen[bytes]] = []

    def delayed(self, ports: list[int]) -> list[int]:
        """Where the other nodes reach these ports."""
        if self.round_trip_ms == 0:
            return ports
        fronts = [self.reserved.take() for _ in ports]
        pairs = [str(port) for pair in zip(fronts, ports, strict=True) for port in pair]
        self.proxies.append(subprocess.Popen(
            ['node/benchmark/delay_line', str(round(self.round_trip_ms * 500)), *pairs]))
        return fronts

    def add(self, words: list[object]) -> None:
        self.spawn(len(self.processes) + 1, list(map(str, words)))

    def __exit__(self, failure, *_):
        for node, process in self.processes.items():
            if failure not in (None, KeyboardInterrupt):
                print(f'{process.args[0]} (exit code {process.poll()}) logged:',
                      *self.last_words(node).splitlines()[-5:], sep='\n  ', file=sys.stderr)
            process.terminate()  # Killed, Redis would leave the child that rewrites its log.
        for process in self.processes.values():
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(10)
        for proxy in self.proxies:
            proxy.kill()
            proxy.wait()
        self.close()


def build(package, version, directory):
    """The program of that package, built in a module of its own unless it is there."""
    program = directory / 'program'
    if program.exists():
        return program
    if not shutil.which('go'):
        raise Missing('building etcd needs Go: apt-get install golang')
    print(f'building {package} {version} in {directory} ...', file=sys.stderr)
    directory.mkdir(parents=True, exist_ok=True)
    (directory / 'go.mod').write_text('module peers\n\ngo 1.27\n')
    for words in (('get', '-tool', f'{package}@{version}'), ('build', '-o', program, package)):
        done = subprocess.run(['go', *words], cwd=directory, capture_output=True, text=True)
        if done.returncode != 0:
            raise Missing(f'etcd failed to build: {done.stderr.strip().splitlines()[-1]}')
    return program


# --- Load: each returns writes per second, and the 99th percentile in milliseconds ---


def redis_load(ports, clients, pipeline, requests, reads):
    """redis-benchmark, one process per port, with the clients divided among them."""
    ports = ports[:clients]
    # It takes what is left of a pipeline at the end for a broken connection.
    rounds = max(requests // (len(ports) * pipeline), clients)
    command = 'GET' if reads else 'SET'
    processes = [subprocess.Popen(
        ['redis-benchmark', '-p', str(port), '-t', command.lower(),
         '-c', str(clients // len(ports)), '-P', str(pipeline), '-n', str(rounds * pipeline),
         '-d', str(VALUE_BYTES), '-r', str(KEYS), '--csv'],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for port in ports]
    rate = 0
    p99 = []
    for port, process in zip(ports, processes):
        out, error = process.communicate()
        row = re.search(rf'^"{command}",(.*)$', out, re.M)
        if process.returncode != 0 or row is None or 'rror' in error:
            raise SystemExit(f'redis-benchmark on port {port}: {error or out}')
        columns = [float(field.strip('"')) for field in row.group(1).split(',')]
        rate += columns[0]  # rps, then average, min, p50, p95, p99 and max latency.
        p99.append(columns[5])
    return rate, max(p99)


def etcd_puts(keys):
    return ['put', '--key-size=16', f'--val-size={VALUE_BYTES}', f'--key-space-size={keys}']


def etcd_run(tool, ports, words):
    """What it prints of its last measurement: requests per second, and the 99th percentile in
    milliseconds."""
    out = run([tool, *words, '--endpoints=' + ','.join(f'http://127.0.0.1:{p}' for p in ports)])
    rate = re.findall(r'Requests/sec:\s+([0-9.]+)', out)
    p99 = re.findall(r'99% in ([0-9.]+) secs', out)
    if not rate or not p99 or 'Error distribution' in out:
        raise SystemExit(f'benchmark: {out}')
    return float(rate[-1]), float(p99[-1]) * 1000


def grpc_message(*fields):
    """One of gRPC with these fields of text, numbered from 1."""
    def length(size):
        return bytes([size]) if size < 128 else bytes([size % 128 + 128, size // 128])
    body = b''.join(bytes([8 * number + 2]) + length(len(text)) + text
                    for number, text in enumerate(fields, 1))
    return b'\0' + len(body).to_bytes(4, 'big') + body


def version_of(port, key):
    """How often the key was written."""
    request = json.dumps({'key': base64.b64encode(key).decode()}).encode()
    url = f'http://127.0.0.1:{port}/v3/kv/range'
    with urllib.request.urlopen(url, request, PATIENCE) as answer:
        return sum(int(each['version']) for each in json.load(answer).get('kvs', []))


def etcd_load(directory, ports, clients, requests, what):
    """h2load, one process per port, with the clients divided among them, each a connection. It does
    not see whether gRPC reports an error, so what was done is counted afterwards."""
    ports = ports[:clients]
    requests = max(requests // len(ports), clients)
    method = 'Put' if what == 'writes' else 'Range'
    loads = []
    for port in ports:
        key = b'load-%011d' % port
        # Keys of etcd's benchmark are numbers: the second one, or all from there on.
        message = grpc_message(*{'writes': [key, b'v' * VALUE_BYTES],
                                 'reads': [b'\2' + bytes(15)],
                                 'ranges': [b'\1', b'\xff']}[what])
        (directory / f'message-{port}').write_bytes(message)
        before = version_of(port, key)
        loads.append((port, key, before, subprocess.Popen(
            ['h2load', '-n', str(requests), '-c', str(clients // len(ports)), '-m', '1',
             '-d', directory / f'message-{port}', '--log-file', directory / f'times-{port}',
             '-H', 'content-type: application/grpc', '-H', 'te: trailers',
             f'http://127.0.0.1:{port}/etcdserverpb.KV/{method}'],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)))
    rate = 0
    times = []
    for port, key, before, process in loads:
        out, _ = process.communicate()
        found = re.search(r'finished in .*, ([0-9.]+) req/s', out)
        data = re.search(r'\((\d+)\) data', out)
        if found is None or data is None or f' {requests} succeeded' not in out:
            raise SystemExit(f'h2load on port {port}: {out}')
        done = (version_of(port, key) - before if what == 'writes' else
                int(data.group(1)) // VALUE_BYTES)
        if done < requests:
            raise SystemExit(f'port {port} completed only {done} of {requests} requests: {out}')
        rate += float(found.group(1))
        log = directory / f'times-{port}'
        times += [int(line.split()[2]) / 1000 for line in log.read_text().splitlines()]
        log.unlink()
    return rate, sorted(times)[len(times) * 99 // 100]


# --- Systems ---


class Distdb:
    """Four nodes, or three in mode raft, TLS between them, as `init` makes them."""
    pipelines = PIPELINES

    def __init__(self, args, mode, spread):
        self.mode = mode
        self.nodes = 3 if mode == 'raft' else 4
        name = 'distdb raft' if mode == 'raft' else 'distdb'
        self.name = f'{name} x{self.nodes}' + (', spread' if spread else '')
        self.spread = spread
        if not shutil.which('redis-benchmark'):
            raise Missing('redis-benchmark: apt-get install redis-tools')

    def start(self, servers, endpoints=0):
        nodes = range(self.nodes + endpoints)
        base, self.http_base = (servers.reserved.take_blocks(len(nodes)) for _ in range(2))
        self.ports = [base + node for node in nodes]
        servers.operate('init', f'--mode={self.mode}', f'--nodes={self.nodes}',
                        f'--base_port={base}', f'--http_base_port={self.http_base}',
                        *([f'--endpoints={endpoints}'] if endpoints else []))
        peers = [port + 100 for port in self.ports]
        fronts = servers.delayed(peers)
        for node in nodes:
            config = servers.config(node + 1)
            for other in set(nodes) - {node}:
                config.write_text(config.read_text().replace(f':{peers[other]}"',
                                                             f':{fronts[other]}"'))
            servers.start(node + 1)
        for port in self.ports:
            wait_until(lambda: prints([servers.program, 'status', f'--addr=127.0.0.1:{port}'],
                                      f'nodes_up: ({self.nodes}|{len(nodes)})'), 'distdb is up')

    def load(self, clients, pipeline, requests, what):
        ports = self.ports if self.spread else self.ports[:1]
        return redis_load(ports, clients, pipeline, requests, what == 'reads')


class OfEtcd:
    """Whoever speaks etcd's protocol."""
    pipelines = (1,)

    def prepare(self, args):
        if not shutil.which('h2load'):
            raise Missing('h2load: apt-get install nghttp2-client')
        self.tool = build(*ETCD_BENCHMARK, Path(args.cache) / 'etcd-benchmark')
        self.has_distant_clients = args.distant_clients

    def is_up(self):
        words = [self.tool, 'put', f'--endpoints=http://127.0.0.1:{self.ports[0]}', '--total=1']
        return prints(words, 'Requests/sec')

    def fill(self, keys, versions=1):
        etcd_run(self.tool, self.ports, [*etcd_puts(keys), '--sequential-keys', '--clients=50',
                                         '--conns=50', f'--total={keys * versions}'])

    def load(self, clients, _, requests, what):
        return etcd_load(self.dir, self.ports, clients, requests, what)

    def tell_watchers(self):
        """Milliseconds until an event comes, on average and in 99%."""
        out = run([self.tool, 'watch-latency', '--streams=10', '--watchers-per-stream=100',
                   '--put-total=300', '--put-rate=100', '--clients=10', '--conns=10',
                   '--endpoints=' + ','.join(f'http://127.0.0.1:{p}' for p in self.ports)])
        events = out.partition('Watch events summary')[2]
        average = re.search(r'Average:\s+([0-9.]+) secs', events)
        p99 = re.search(r'99% in ([0-9.]+) secs', events)
        if average is None or p99 is None:
            raise SystemExit(f'benchmark: {out}')
        return float(average.group(1)) * 1000, float(p99.group(1)) * 1000


class ByEtcd(OfEtcd, Distdb):
    """distdb, in a mode that has etcd's protocol."""

    def __init__(self, args, mode, endpoints=0):
        self.endpoints = endpoints
        Distdb.__init__(self, args, mode, True)
        self.name = f'distdb {mode} x{self.nodes}, by etcd' + (', endpoint' if endpoints else '')
        self.prepare(args)

    def start(self, servers):
        Distdb.start(self, servers, self.endpoints)
        self.dir = servers.folder
        self.ports = [self.http_base + node for node in range(len(self.ports))][-self.endpoints:]
        if self.has_distant_clients and not self.endpoints:
            self.ports = servers.delayed(self.ports)
        wait_until(self.is_up, 'distdb is up')


class Redis:
    """One server, and replicas that it does not wait for."""
    name = 'redis x1'
    pipelines = PIPELINES

    def __init__(self, _, replicas=0):
        if not shutil.which('redis-server'):
            raise Missing('redis-server: apt-get install redis-server')
        self.replicas = replicas
        self.name = f'redis x{1 + replicas}'

    def start(self, servers):
        self.port = servers.reserved.take_blocks(1 + self.replicas)
        for number in range(1 + self.replicas):
            directory = servers.folder / f'redis-{number}'
            directory.mkdir()
            follows = ['--replicaof', '127.0.0.1', self.port] if number > 0 else []
            servers.add(['redis-server', '--bind', '127.0.0.1', '--port', self.port + number,
                         '--dir', directory, '--save', '', '--appendonly', 'yes',
                         '--appendfsync', 'always', *follows])
        ping = ['redis-cli', '-p', str(self.port), 'ping']
        wait_until(lambda: prints(ping, 'PONG'), 'Redis is up')
        for number in range(1, 1 + self.replicas):
            words = ['redis-cli', '-p', str(self.port + number), 'info', 'replication']
            wait_until(lambda: prints(words, 'master_link_status:up'), 'a replica of Redis is up')

    def load(self, clients, pipeline, requests, what):
        return redis_load([self.port], clients, pipeline, requests, what == 'reads')


class Etcd(OfEtcd):
    name = 'etcd x3'

    def __init__(self, args):
        self.server = build(*ETCD, Path(args.cache) / 'etcd')
        self.prepare(args)

    def start(self, servers):
        self.dir = servers.folder
        base = servers.reserved.take_blocks(6)
        self.ports = [base, base + 1, base + 2]
        own = [base + 3 + i for i in range(3)]
        peer = [f'http://127.0.0.1:{port}' for port in servers.delayed(own)]
        for i in range(3):
            client = f'http://127.0.0.1:{self.ports[i]}'
            servers.add([
                self.server, '--name', f'n{i}', '--data-dir', servers.folder / f'n{i}',
                '--listen-client-urls', client, '--advertise-client-urls', client,
                '--listen-peer-urls', f'http://127.0.0.1:{own[i]}',
                '--initial-advertise-peer-urls', peer[i],
                '--initial-cluster', ','.join(f'n{j}={peer[j]}' for j in range(3)),
                '--log-level', 'error'])
        if self.has_distant_clients:
            self.ports = servers.delayed(self.ports)
        wait_until(self.is_up, 'etcd is up')


# --- Measuring ---


def memory_of(servers):
    """Megabytes that the largest process has."""
    def bytes_of(process):
        status = Path(f'/proc/{process.pid}/status').read_text()
        return int(re.search(r'VmRSS:\s+(\d+) kB', status).group(1)) * 1024
    return max(map(bytes_of, servers.processes.values())) / 1e6


def bytes_written(folder: Path) -> float:
    """To the folder's block device, by anybody. A process's own counter would overstate it: that
    grows by a whole folio of the page cache when one block changes."""
    device = folder.stat().st_dev
    stat = Path(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat')
    return 512 * int(stat.read_text().split()[6]) if stat.exists() else float('nan')


def used_by(servers: Servers) -> list[float]:
    """So far: microseconds of CPU of all servers, bytes written to their disk, and bytes that have
    crossed the loopback interface, those of the clients included."""
    cpu = 0.0
    for process in servers.processes.values():
        stat = Path(f'/proc/{process.pid}/stat').read_text().rpartition(')')[2].split()
        cpu += (int(stat[11]) + int(stat[12])) * 1e6 / os.sysconf('SC_CLK_TCK')
    return [cpu, bytes_written(servers.folder),
            int(Path('/sys/class/net/lo/statistics/tx_bytes').read_text())]


def count_syscalls(servers: Servers, load: Callable[[], object]) -> int:
    pids = ','.join(str(process.pid) for process in servers.processes.values())
    with subprocess.Popen(['perf', 'stat', '-x,', '-e', 'raw_syscalls:sys_enter', '-p', pids],
                          stderr=subprocess.PIPE, text=True) as perf:
        time.sleep(0.5)  # It does not say when it has attached.
        try:
            load()
        finally:
            perf.send_signal(signal.SIGINT)
        said = perf.communicate()[1]
    found = re.search(r'^(\d+),', said, re.M)
    if found is None:
        raise SystemExit(f'--syscalls needs root and access to tracepoints; perf says: {said}')
    return int(found[1])


def measure(system, args, results):
    """One round of one system; adds tuples to `results`: requests per second and the 99th
    percentile, or what args.measure has in their place, and then the COSTS of a request."""
    what = args.measure
    with Servers(args.distdb, 'peers') as servers:
        system.start(servers)
        if what == 'watchers':
            results.setdefault((system.name, 1000, 1), []).append(system.tell_watchers())
            return
        if what == 'versions':
            system.fill(10_000, versions=10)
            results.setdefault((system.name, 50, 1), []).append((memory_of(servers), 0))
            return
        if what != 'writes' and isinstance(system, OfEtcd):
            system.fill(501)
        for pipeline in system.pipelines:
            for clients in CLIENTS:
                few = 40 * clients * pipeline + 500
                if what != 'ranges':
                    trial, _ = system.load(clients, pipeline, few, 'writes')
                if what != 'writes':
                    trial, _ = system.load(clients, pipeline, few, what)
                requests = max(int(trial * args.seconds), 500)
                load = functools.partial(system.load, clients, pipeline, requests, what)
                before = used_by(servers)
                figures = load()
                costs = [now - then for now, then in zip(used_by(servers), before, strict=True)]
                if args.syscalls:  # In a run of its own, as counting them slows them down.
                    costs.append(count_syscalls(servers, load))
                results.setdefault((system.name, clients, pipeline), []).append(
                    (*figures, *(cost / requests for cost in costs)))


def table(results, what):
    costs = COSTS[:max((len(rounds[0]) - 2 for rounds in results.values()), default=0)]
    yield (f'| system | clients | pipeline | {what}, median | min - max | p99 ms, median |' +
           ''.join(f' {cost} per request |' for cost in costs))
    yield '|---' * (6 + len(costs)) + '|'
    for (name, clients, pipeline), rounds in results.items():
        rates, p99s, *used = zip(*rounds, strict=True)
        yield (f'| {name} | {clients} | {pipeline} | {statistics.median(rates):,.0f} '
               f'| {min(rates):,.0f} - {max(rates):,.0f} '
               f'| {statistics.median(p99s):.2f} |' +
               ''.join(f' {statistics.median(each):,.1f} |' for each in used))


def ratios(results):
    """distdb's median over that of the others, at equal load; etcd's without pipelining."""
    medians = {at: statistics.median(each[0] for each in rounds) for at, rounds in results.items()}
    for (name, clients, pipeline), rate in medians.items():
        if not name.startswith('distdb'):
            continue
        others = [(other, medians[other, clients, p])
                  for other, p in (('redis x1', pipeline), (Etcd.name, 1))
                  if (other, clients, p) in medians]
        for other, theirs in others:
            yield (f'{name}, {clients} clients, pipeline {pipeline}: '
                   f'{rate / theirs:.2f} of {other} ({theirs:,.0f})')


def main():
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    parser.add_argument('--rounds', type=int, default=5)
    parser.add_argument('--seconds', type=float, default=2, help='duration of each measurement')
    parser.add_argument('--only')
    parser.add_argument('--measure', default='writes', choices=list(MEASURED))
    parser.add_argument('--reads', dest='measure', action='store_const', const='reads')
    parser.add_argument('--syscalls', action='store_true', help='count system calls, with perf')
    parser.add_argument('--round_trip_ms', type=float, default=0, help='delay between the nodes')
    parser.add_argument('--distant_clients', action='store_true', help='delay the clients too')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--cache', default=os.path.expanduser('~/.cache/distdb-peers'))
    args = parser.parse_args()
    if args.syscalls and not shutil.which('perf'):
        parser.error('--syscalls needs perf: apt-get install linux-perf')
    args.distdb = os.path.abspath(args.distdb)
    Servers.round_trip_ms = args.round_trip_ms
    makers = {'distdb': [lambda a: Distdb(a, 'bracha', False), lambda a: Distdb(a, 'bracha', True)],
              'raft': [lambda a: Distdb(a, 'raft', False), lambda a: Distdb(a, 'raft', True)],
              'redis': [Redis], 'replicated': [lambda a: Redis(a, replicas=3)],
              'raft_by_etcd': [lambda a: ByEtcd(a, 'raft')],
              'endpoint': [lambda a: ByEtcd(a, 'ordered', endpoints=1)],
              'ordered_by_etcd': [lambda a: ByEtcd(a, 'ordered')], 'etcd': [Etcd]}
    of_etcd = args.measure not in ('writes', 'reads')
    systems = []
    is_complete = True
    for name in (args.only or ','.join(list(makers)[-2:] if of_etcd else makers)).split(','):
        if name not in makers:
            parser.error(f'--only={name}: choose from {", ".join(makers)}')
        try:
            systems += [make(args) for make in makers[name]]
        except Missing as missing:
            print(f'skipped: {missing}', file=sys.stderr)
            is_complete = False
    results = {}
    try:
        for number in range(1, args.rounds + 1):
            for system in systems:
                print(f'round {number} of {args.rounds}: {system.name}', file=sys.stderr)
                measure(system, args, results)
    except KeyboardInterrupt:
        print('interrupted: the results so far follow', file=sys.stderr)
        is_complete = False
    for line in (*table(results, MEASURED[args.measure]), '', *ratios(results)):
        print(line)
    return 0 if is_complete else 3


if __name__ == '__main__':
    sys.exit(main())

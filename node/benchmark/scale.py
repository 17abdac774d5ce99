#!/usr/bin/env python3.15
"""Runs the load of the largest Kubernetes clusters against etcd and modes raft and ordered.

  ./bazelw run //node/benchmark:scale -- [--objects=150000] [--size=4096] [--chart=FILE.svg]

64 clients create the objects and later update them all. During each phase, another client writes
every 10 ms. Requests go round-robin to all nodes: three, or four in mode ordered. At the end one
node is killed, and timed until it is healthy again; then five more times, each after a tenth of the
objects was written again. Then it stays down while 1% of the objects change and the others compact
their logs. Memory and disk are those of the largest node.

Needs Go, about 12 GB of memory and as much disk. The load generator (scale.go) and etcd are built
once.
"""

import argparse
import json
import os
import re
import signal
import statistics
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from etcd_build import build  # noqa: E402
from etcd_servers import Distdb, Etcd, Servers  # noqa: E402
from ratio_chart import ratio_chart  # noqa: E402

# What the table calls it, its unit, the phase and the figure.
ROWS = (
    ('create', 's', 'create', 'seconds'),
    ('create: CPU time of all servers', 's', 'create', 'cpu'),
    ('create: page cache dirtied', 'MiB', 'create', 'written'),
    ('memory after the creation', 'MiB', 'create', 'resident'),
    ('list in pages of 500', 's', 'pages', 'seconds'),
    ('median write beside that list', 'ms', 'pages', 'median'),
    ('unpaged list', 's', 'unpaged', 'seconds'),
    ('longest write beside that list', 'ms', 'unpaged', 'longest'),
    ('peak memory up to that list', 'MiB', 'unpaged', 'peak'),
    ('RangeStream', 's', 'stream', 'seconds'),
    ('100 counts', 's', 'count', 'seconds'),
    ('update all', 's', 'update', 'seconds'),
    ('memory after the update', 'MiB', 'update', 'resident'),
    ('list from before the update', 's', 'past list', 'seconds'),
    ('watch from before the update', 's', 'past watch', 'seconds'),
    ('5,000 watches resume', 's', 'resume', 'seconds'),
    ('delete 10 x 500 keys beside 20,000 watches', 's', 'delete', 'seconds'),
    ('longest write around a compaction', 'ms', 'rest', 'longest'),
    ('memory 5 s after a compaction', 'MiB', 'rest', 'resident'),
    ('disk 5 s after a compaction', 'MiB', 'end', 'disk'),
    ('restart after kill -9', 's', 'end', 'restart'),
    ('the same after more writes, median', 's', 'end', 'median restart'),
    ('the longest of those five', 's', 'end', 'longest restart'),
    ('received after missing 1% of the objects', 'MiB', 'end', 'catch-up'),
    ('longest iteration of the event loop, CPU', 'ms', 'end', 'iteration'),
)
Results = dict[str, dict[str, float]]  # By phase and figure. A phase that failed has none.


class LargeEtcd(Etcd):

    def command(self, node: int) -> list[str]:
        return [*super().command(node), f'--quota-backend-bytes={8 << 30}', '--log-level=error']


class CappedDistdb(Distdb):
    """Runs in a cgroup, and keeps the MVCC history whatever its size, as etcd does."""

    cgroup = Path()

    def command(self, node: int) -> list[str]:
        return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', str(self.cgroup / 'cgroup.procs'),
                *super().command(node)]

    def set_up(self) -> None:
        super().set_up()
        urllib.request.urlopen(self.urls[0] + '/v3/kv/put', b'{"key": "AA=="}').close()
        self.operate('retention', '--max_size=1024GiB')


def longest_iteration(servers: Servers) -> dict[str, float]:
    """Since the start. Empty for etcd."""
    figures: dict[str, float] = {}
    for url in servers.urls:
        with urllib.request.urlopen(url + '/metrics') as metrics:
            found = re.search(rb'\ndistdb_longest_iteration_cpu_seconds (\S+)', metrics.read())
        if found:
            figures['iteration'] = max(figures.get('iteration', 0), 1000 * float(found[1]))
    return figures


def time_restart(servers: Servers) -> float:
    node = len(servers.ports) - 1
    servers.end(node, signal.SIGKILL)
    begun = time.monotonic()
    servers.start(node)
    servers.wait_for(node, patience=600)
    return time.monotonic() - begun


def load_command(servers: Servers, args: argparse.Namespace, objects: int, until: str,
                 *flags: str) -> list[str]:
    up = {node: process for node, process in servers.processes.items() if process.poll() is None}
    return [args.cache / 'load', f'-objects={objects}', f'-size={args.size}',
            f'-pids={",".join(str(process.pid) for process in up.values())}',
            f'-endpoints={",".join(servers.urls[node] for node in sorted(up))}',
            f'-until={until}', f'-skip={args.skip}', f'-batch={args.batch}', *flags]


def measure_catch_up(servers: Servers, args: argparse.Namespace) -> float:
    node = len(servers.ports) - 1
    servers.end(node, signal.SIGKILL)
    changed = args.objects // 100 + 1
    # Tiny writes make the others compact their logs, so that the node needs a snapshot.
    for flags in ('-size=1', '-churn=100'), ():
        subprocess.run(load_command(servers, args, changed, 'churn', *flags),
                       stdout=subprocess.DEVNULL, check=True)
    servers.start(node)
    servers.wait_for(node, patience=600)
    with urllib.request.urlopen(servers.urls[node] + '/metrics') as metrics:
        received = re.findall(rb'\netcd_network_peer_received_bytes_total\S* (\S+)', metrics.read())
    return sum(map(float, received)) / (1 << 20)


def measure_end(servers: Servers, args: argparse.Namespace) -> dict[str, float]:
    # du tolerates files that go while it counts.
    sizes = subprocess.run(['du', '-sm', *servers.data.iterdir()], capture_output=True, text=True)
    figures = {'disk': max(float(line.split()[0]) for line in sizes.stdout.splitlines()),
               **longest_iteration(servers), 'restart': time_restart(servers)}
    later = []
    for _ in range(5):
        subprocess.run(load_command(servers, args, args.objects // 10 + 1, 'create'),
                       stdout=subprocess.DEVNULL, check=True)
        later.append(time_restart(servers))
        print(f'{servers.name} restart    seconds={number(later[-1])}', file=sys.stderr)
    if len(servers.ports) > 1:
        figures['catch-up'] = measure_catch_up(servers, args)
    return {**figures, 'median restart': statistics.median(later), 'longest restart': max(later)}


def measure(servers: Servers, args: argparse.Namespace) -> Results:
    results: Results = {}
    with subprocess.Popen(load_command(servers, args, args.objects, args.until,
                                       f'-churn={args.churn}'),
                          stdout=subprocess.PIPE) as load:
        for line in load.stdout or ():
            figures = json.loads(line)
            phase, error = figures.pop('phase'), figures.pop('error')
            figures.update(longest_iteration(servers))
            results[phase] = {} if error else figures
            print(f'{servers.name} {phase:10}', *(f'{k}={number(v)}' for k, v in figures.items()),
                  error, file=sys.stderr)
    if load.returncode != 0:
        raise SystemExit(f'the load generator failed against {servers.name}')
    if results.get('compact') and results.get('rest'):  # distdb does that work after its response.
        results['rest']['longest'] = max(results[each]['longest'] for each in ('compact', 'rest'))
    return {**results, 'end': measure_end(servers, args)}


def number(value: float) -> str:
    return f'{value:,.0f}' if value >= 10 else f'{value:.2g}'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    parser.add_argument('--objects', type=int, default=150_000)
    parser.add_argument('--size', type=int, default=4096, help='size of each object in bytes')
    parser.add_argument('--churn', type=int, default=0,
                        help='after the creation, update all objects and compact so many times')
    parser.add_argument('--batch', type=int, default=1, choices=range(1, 129), metavar='1..128',
                        help='puts in each transaction, which fills a large store sooner')
    parser.add_argument('--only', default='etcd,raft,ordered')
    parser.add_argument('--nodes', type=int, help='number of nodes (default: 3; ordered: 4)')
    parser.add_argument('--until', default='', help='stop after this phase')
    parser.add_argument('--skip', default='', help='comma-separated phases to leave out')
    parser.add_argument('--cgroup', type=Path, help='run distdb in this existing memory cgroup')
    parser.add_argument('--chart', type=Path, help='write a chart of the ratios to this SVG file')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--disk', type=Path, default='/var/tmp', help='directory for server data')
    parser.add_argument('--cache', type=Path, default=Path.home() / '.cache/distdb-peers/scale')
    args = parser.parse_args()
    names = args.only.split(',')
    if not set(names) <= {'etcd', 'raft', 'ordered'} or (args.chart and 'etcd' not in names):
        parser.error('--only must be a subset of etcd,raft,ordered, and include etcd for --chart')
    build(args.cache, ('scale.go',))
    Servers.parent = args.disk
    CappedDistdb.cgroup = args.cgroup
    distdb = CappedDistdb if args.cgroup else Distdb
    results: dict[str, Results] = {}
    for name in names:
        nodes = args.nodes or (4 if name == 'ordered' else 3)
        os.sync()
        with (LargeEtcd(str(args.cache / 'etcd'), nodes) if name == 'etcd' else
              distdb(args.distdb, nodes, name, mode=name)) as servers:
            results[name] = measure(servers, args)

    print('| |', ' | '.join(names), '|\n|---|' + '---|' * len(names))
    ratios: dict[str, dict[str, float]] = {}
    for label, unit, phase, figure in ROWS:
        if phase not in results[names[0]]:
            continue
        row = {name: results[name][phase].get(figure) for name in names}
        cells = ('failed' if not results[name][phase] else '' if value is None else number(value)
                 for name, value in row.items())
        print(f'| {label}, {unit} |', ' | '.join(cells), '|')
        if theirs := row.pop('etcd', None):
            ratios[label] = {name: theirs / ours for name, ours in row.items() if ours}
    if args.chart:
        title = f'{args.objects:,} objects of {args.size:,} bytes: etcd divided by distdb'
        Path(os.environ.get('BUILD_WORKING_DIRECTORY', ''), args.chart).write_text(
            ratio_chart(title, ratios))
    sys.exit(0 if all(all(each.values()) for each in results.values()) else 1)


if __name__ == '__main__':
    main()

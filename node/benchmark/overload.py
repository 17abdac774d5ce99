#!/usr/bin/env python3.15
"""Offers etcd and distdb more puts than they can serve, and checks distdb's targets.

  ./bazelw run //node/benchmark:overload -- --results=FILE.jsonl --chart=FILE.svg
  node/benchmark/overload.py --distdb=PROGRAM --only=raft --limits=link --sizes=15000 --phases=2
  node/benchmark/overload.py --report FILE.jsonl OTHER.jsonl --chart=FILE.svg

README.md has the method. Needs root, iproute2 and Go, nftables for --loss, and netem or
vde2 for --round_trip_ms. Exits with 1 if a target was missed or a cell failed.
"""

import argparse
import contextlib
import dataclasses
import itertools
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from overload_cluster import FOLLOWERS, SYSTEMS, LimitedCluster, cpu_controller
from overload_load import DEADLINE, STEADY, TICKS, Load, build_generator, put_at_once
from overload_report import FAULTS, LIGHT, Result, chart, columns, combine, misses, number, tables
from slow_network import Line, Network, enter_own_network

LEASES = 12
BURST_BYTES = 200_000
LEADER_CHANGES = 'etcd_server_leader_changes_seen_total'


def idle_seconds() -> float:
    """Of the machine's average core."""
    return float(Path('/proc/uptime').read_text().split()[1]) / (os.cpu_count() or 1)


class Cell:
    """One system with one limit and value size. Each phase gets a new cluster."""

    def __init__(self, args: argparse.Namespace) -> None:
        self.args = args
        limit, size, system = args.cell.split(',')
        self.network = Network(sum(SYSTEMS[system]))
        if limit == 'link':
            megabits = args.mbit or (4 if int(size) < 4000 else 25 if int(size) < 100_000 else 100)
            self.network.slow(Line(megabits, args.round_trip_ms))
            setting = f'{megabits} Mbit/s'
            if args.round_trip_ms:
                setting += f', {args.round_trip_ms} ms apart'
        else:
            setting = f'{args.cores:g} cores' if cpu_controller() else 'one shared core'
        if args.fsync_ms:
            setting += f', fsyncs of {args.fsync_ms} ms'
        if args.follower:
            setting += f', one follower: {args.follower}'
        if args.loss:
            self.network.lose(args.loss)
            setting += f', {args.loss:g}% loss'
        self.leases = 0 if system == 'bracha' else LEASES
        self.common = Result(system, limit, setting, int(size), '', args.capacity, args.label,
                             patience=args.patience, memory_max_mib=args.memory_max)

    def say(self, words: str) -> None:
        sys.stderr.write(f'{self.common.name}, {self.common.panel}: {words}\n')

    def limit_cpu(self, cluster: LimitedCluster, cores: float) -> None:
        if self.common.limit == 'cpu':
            cluster.limit_cpu(cores)
        else:
            cluster.isolate()

    @contextlib.contextmanager
    def start(self, phase: str) -> Iterator[tuple[LimitedCluster, Load]]:
        args, system = self.args, self.common.system
        with (LimitedCluster(args.etcd if system == 'etcd' else args.distdb, system, self.network,
                             args.memory_max, args.fsync_ms, args.follower) as cluster,
              Load(cluster.client_urls, self.common.size, args.connections, self.leases) as load):
            while (not load.run(0)['modest ok']
                   or load.during(0, load.now)['leases granted'] < self.leases):
                if load.now > 30 * TICKS:
                    raise SystemExit(f'{system} fails while idle: {load.during(0, load.now)}')
            self.limit_cpu(cluster, args.cores)
            yield cluster, load
            if args.logs:
                shutil.copytree(cluster.folder, args.logs / f'{args.cell},{phase}',
                                ignore=shutil.ignore_patterns('data'), dirs_exist_ok=True)

    def inject(self, fault: str, cluster: LimitedCluster, load: Load) -> dict[str, float]:
        leader = cluster.leader()
        with contextlib.ExitStack() as heal:
            if fault == 'pause':
                for node in (leader + 1) % cluster.voters, (leader + 2) % cluster.voters:
                    cluster.pause(node)
                    heal.callback(cluster.go_on, node)
            elif fault == 'partition':
                self.network.plug(leader, False)
                heal.callback(self.network.plug, leader, True)
            else:
                cluster.kill(leader)
                heal.callback(self.limit_cpu, cluster, self.args.cores)
                heal.callback(cluster.start, leader)
            rates = load.run(self.args.fault_seconds)
        return rates

    def offer_light_load(self, phase: str, cluster: LimitedCluster, load: Load) -> Result:
        result = dataclasses.replace(self.common, phase=phase)
        # Not the leader, whose writes have a shorter way.
        urls = sorted(cluster.client_urls, key=cluster.urls[cluster.leader()].__eq__)
        if phase == 'idle':
            count, took = max(1, BURST_BYTES // result.size), []
            for _ in range(5):
                load.run(self.args.seconds / 4)
                ok, seconds = put_at_once(urls[0], count, result.size)
                result.offered, result.ok = result.offered + count, result.ok + ok
                took.append(seconds)
            result.burst_seconds = statistics.median(took)
            return result
        with (Load(urls[:1], result.size, self.args.connections) as first,
              Load(urls[1:2], result.size, self.args.connections) as second):
            first.offer(result.capacity / 4)
            first.run(self.args.seconds / 2)
            second.offer(result.capacity / 4)
            second.run(self.args.seconds)
            for each in first, second:
                each.offer(0)
            second.run(DEADLINE + 1)
            total = first.during(0, first.now) + second.during(0, second.now)
        result.offered, result.ok = total['offered'], total['ok']
        result.refused, result.timeouts = total['refused'], total['timeouts']
        return result

    def measure(self, phase: str, cluster: LimitedCluster, load: Load) -> Result:
        result = dataclasses.replace(self.common, phase=phase)
        before, sent = cluster.metric(LEADER_CHANGES), cluster.sent()
        load.offer(result.capacity / 2)
        load.run(2)
        start, idle = load.now, idle_seconds()
        if phase in FAULTS:
            rates = self.inject(phase, cluster, load)
        else:
            load.offer(result.multiple * result.capacity)
            if result.multiple > 1:
                load.run(self.args.seconds / 2)  # Queues fill, and the first deadlines pass.
            rates = load.run(self.args.seconds / 2)
            load.offer(result.capacity / 2)
        end = load.now
        result.machine_busy = 1 - (idle_seconds() - idle) * TICKS / (end - start)
        while result.recovery is None and load.now - end <= (result.patience + STEADY) * TICKS:
            load.run(0.5)
            result.recovery = load.recovery(end)

        result.offered, result.ok = rates['offered'], rates['ok']
        result.refused, result.timeouts = rates['refused'], rates['timeouts']
        outcomes, total = load.outcomes(start, end - start)[0], load.during(0, load.now)
        result.modest = outcomes['modest ok'] / max(1, outcomes['modest offered'])
        result.errors = {name: count for name, count in outcomes.most_common(16)
                         if name.startswith('error')}
        result.leases_lost = total['leases lost'] if self.leases else None
        if total['ok']:
            result.traffic = (cluster.sent() - sent) / (total['ok'] * result.size)
        result.peak_mib = cluster.peak_mib()
        for node in itertools.filterfalse(cluster.is_up, cluster.processes):
            result.crashes += 1
            self.say(f'node {node + 1} crashed:\n{cluster.last_words(node)}')
        load.offer(0)
        self.limit_cpu(cluster, 1)  # So that even a collapsed cluster serves its metrics.
        after = cluster.metric(LEADER_CHANGES)
        result.leader_changes = max((after[node] - before[node] for node in after
                                     if node in before), default=None)
        return result

    def run(self) -> None:
        if not self.common.capacity:
            with self.start('capacity') as (_, load):
                load.saturate()
                self.common.capacity = load.run(self.args.seconds / 2)['ok']
            self.say(f'capacity {number(self.common.capacity)} puts/s')
            if not self.common.capacity:
                raise SystemExit('no put succeeded; raise --mbit or --cores')
        for phase in self.args.phases.split(','):
            with self.start(phase) as (cluster, load):
                measure = self.offer_light_load if phase in LIGHT else self.measure
                result = measure(phase, cluster, load)
            print(json.dumps(dataclasses.asdict(result)), flush=True)
            busy = '' if phase in LIGHT else f'; machine {result.machine_busy:.0%} busy'
            self.say('; '.join(f'{name} {value}' for name, value in columns(result).items()) + busy)


def run_cells(args: argparse.Namespace, results: Path) -> bool:
    """Runs each cell in its own process and network. False if one failed."""
    cells = [','.join(each) for each in itertools.product(
        args.limits.split(','), args.sizes.split(','), args.only.split(','))]
    started: dict[str, subprocess.Popen[bytes]] = {}
    signal.signal(signal.SIGTERM, lambda code, frame: sys.exit(128 + code))
    with results.open('ab') as output, contextlib.ExitStack() as stack:
        for cell in cells:
            while sum(each.poll() is None for each in started.values()) >= args.jobs:
                time.sleep(0.2)
            print(f'starting cell {len(started) + 1} of {len(cells)}: {cell}', file=sys.stderr)
            # In its own session, a cell gets only one signal, and so can finish its cleanup.
            started[cell] = stack.enter_context(subprocess.Popen(
                [sys.executable, *sys.argv, f'--cell={cell}'], stdout=output,
                start_new_session=True))
            stack.callback(started[cell].terminate)
        failed = [cell for cell in cells if started[cell].wait() != 0]
    for cell in failed:
        print(f'cell {cell} failed, so its results are incomplete', file=sys.stderr)
    return not failed


def user_path(name: str) -> Path:
    return Path(os.environ.get('BUILD_WORKING_DIRECTORY', ''), name)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add('--only', default='etcd,raft,ordered,bracha',
        help='systems; `voters` is mode ordered without endpoints')
    add('--limits', default='link,cpu', help='limited resources')
    add('--sizes', default='256,15000,700000', help='value sizes in bytes')
    add('--phases', default='1,2,10,pause,partition,restart',
        help='multiples of the capacity, faults, and the light loads `writers` and `idle`')
    add('--seconds', type=float, default=20, help='duration of a burst')
    add('--fault_seconds', type=float, default=8, help='duration of a fault')
    add('--patience', type=float, default=20, help='seconds to wait for a recovery')
    add('--mbit', type=int, help="rate of each node's link, instead of 4, 25 or 100 by value size")
    add('--round_trip_ms', type=int, default=0, help='distance between nodes with limited links')
    add('--fsync_ms', type=int, default=0, help='what each fsync takes; needs strace')
    add('--loss', type=float, default=0, help='percentage of packets lost between nodes')
    add('--follower', choices=FOLLOWERS, default='',
        help='one follower is down, or relays slices wrongly in mode ordered')
    add('--cores', type=float, default=0.1, help='CPU quota of each node')
    add('--memory_max', type=int, default=512, help="distdb's memory limit in MiB")
    add('--connections', type=int, default=12, help='connections of the greedy clients')
    add('--capacity', type=float, default=0, help='puts per second; 0 measures it')
    add('--jobs', type=int, default=1, help='cells that run at once')
    add('--distdb', default='node/distdb', help='path of the distdb binary')
    add('--etcd', default='etcd', help='path of the etcd binary')
    add('--label', default='', help='name that sets these results apart, such as a release')
    add('--results', type=user_path, help='append to this file of JSON lines, and report all of it')
    add('--report', type=user_path, nargs='+', help='only report these files of results')
    add('--chart', type=user_path, help='write the chart to this SVG file')
    add('--logs', type=user_path, help="keep the nodes' logs in this directory")
    add('--cell', help=argparse.SUPPRESS)
    args = parser.parse_args()
    for flag, pattern, allowed in (
            ('only', '|'.join(SYSTEMS), ', '.join(SYSTEMS)), ('limits', 'link|cpu', 'link, cpu'),
            ('sizes', r'[1-9]\d{1,5}', 'numbers from 10 to 999999'),
            ('phases', '|'.join([r'(?=.*[1-9])\d*\.?\d+', *FAULTS, *LIGHT]),
             ', '.join(['positive numbers', *FAULTS, *LIGHT]))):
        items = getattr(args, flag).split(',')
        if len(set(items)) < len(items) or not all(re.fullmatch(pattern, each) for each in items):
            parser.error(f'--{flag} must be a comma-separated subset of: {allowed}')
    for flag, least in ('jobs', 1), ('connections', 1), ('cores', 0.05), ('capacity', 0):
        if getattr(args, flag) < least:
            parser.error(f'--{flag} must be at least {least}')
    if args.report:
        return args
    for flag in {'etcd' if system == 'etcd' else 'distdb' for system in args.only.split(',')}:
        if not shutil.which(getattr(args, flag)):
            parser.error(f'{getattr(args, flag)} was not found; give its path with --{flag}')
    if args.follower not in ('', 'down') and {*args.only.split(',')} - {'ordered', 'voters'}:
        parser.error(f'--follower={args.follower} needs --only=ordered or --only=voters')
    if args.loss and not shutil.which('nft'):
        parser.error('--loss needs nft: apt-get install nftables')
    if args.fsync_ms and not shutil.which('strace'):
        parser.error('--fsync_ms needs strace: apt-get install strace')
    if args.jobs > 1 and 'cpu' in args.limits and not cpu_controller():
        parser.error('without cgroups, cells that are limited by the CPU need --jobs=1')
    return args


def main() -> int:
    args = parse_arguments()
    if args.cell:
        enter_own_network()
        Cell(args).run()
        return 0
    complete = True
    with tempfile.NamedTemporaryFile() as scratch:
        files = args.report or [args.results or Path(scratch.name)]
        if not args.report:
            build_generator()
            complete = run_cells(args, files[0])
        try:
            results = combine(line for file in files for line in file.read_text().splitlines())
        except (OSError, TypeError, ValueError) as error:
            print(f'cannot read the results: {error}; name files that --results wrote',
                  file=sys.stderr)
            return 2
    missed = sum(len(misses(each, results)) for each in results)
    print(f'{tables(results)}\nRates are puts per second. Missed targets, marked ✗: {missed}.')
    if busy := sum(each.machine_busy > 0.9 for each in results):
        print(f'The machine was over 90% busy in {busy} of {len(results)} phases, and may have '
              'been the limit. Lower --jobs.')
    if args.chart:
        args.chart.write_text(chart(results), encoding='utf-8')
    return 0 if complete and not missed else 1


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Reconfigures a cluster under load, and checks that its clients are not affected.

  ./bazelw run //node/benchmark:members -- [--mode=ordered] [--plant=loss] [--distdb=PROGRAM]

Each machine is a network namespace. The cluster grows from 1 node to 3 and to 5, and its leader is
removed. Then each of the 4 machines is replaced, and an observer is added and removed. Each `distdb
members` is killed whenever it has changed a file, changed the configuration or printed a line, and
is then rerun. Each removed machine is restarted. Clients write at all machines meanwhile.

Exits with 1 if an acknowledged write is lost, if a healthy node refuses a write or delays it by
more than a second, or if `status` is wrong. The test measures its own waits for the CPU and the
disk, and subtracts them from a delay. Needs root and iproute2.
"""

import argparse
import contextlib
import functools
import json
import os
import shutil
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path

from cluster import PATIENCE, wait_until
from members_machines import Machine, Site
from members_witnesses import DELAY_MAX, Span, Stalls, Truth, Watcher, Writer, value_of
from single_step import Files, run_until
from slow_network import Network, enter_own_network

MACHINES = 10
BALLAST = 200  # So many values of 100 kB, so that a new node takes a while to get its data.
WRITES = 20  # So many are answered at each healthy node between two changes.
SHOWN_MAX = 10  # Faults of one kind.


class Operator:
    """Does what node/OPERATIONS.md tells, and keeps what the witnesses note."""

    def __init__(self, site: Site, mode: str) -> None:
        self.site = site
        self.mode = mode
        self.truth = Truth(site, mode)
        self.stalls = Stalls(site.folder / 'stalls')
        site.data.mkdir()
        self.files = Files(site.data)
        self.writers: dict[Machine, Writer] = {}
        self.watchers: dict[Machine, Watcher] = {}
        self.begun = time.monotonic()
        self.doing = ''
        self.list = 0  # The one that held when the last change was over.
        self.kills = 0
        self.lost: set[str] = set()
        self.lies: list[str] = []
        self.unnoticed: dict[str, float] = {}  # Seconds, by what has happened to a machine.

    def say(self, what: str) -> None:
        self.doing = what
        print(f'{time.monotonic() - self.begun:5.0f} s  {what}', flush=True)

    def healthy(self) -> list[Machine]:
        return [machine for machine in self.site.machines if machine.is_healthy]

    def leader(self) -> Machine:
        def named() -> list[Machine]:
            return [machine for machine in self.healthy()
                    if self.watchers[machine].told.get('leader') == machine.number]

        wait_until(lambda: len(named()) == 1, 'there is one leader')
        return named()[0]

    def new_machine(self, number: int, first_list: int, observes: bool = False) -> Machine:
        machine = self.site.new_machine(number, first_list, observes)
        self.writers[machine] = Writer(machine, lambda: self.doing)
        self.watchers[machine] = Watcher(machine, self.truth, lambda: self.doing)
        self.writers[machine].start()
        self.watchers[machine].start()
        return machine

    def init(self) -> None:
        self.stalls.start()
        machine = self.new_machine(1, 0)
        self.say(f'init: {machine}')
        machine.install(self.site.operate('init', f'--hosts={machine.host}', f'--mode={self.mode}'))
        machine.start()
        self.site.operate('found')
        wait_until(lambda: bool(self.writers[machine].answered), f'{machine} accepts a write')
        client = machine.connect(PATIENCE)
        for number in range(BALLAST):
            answer = client.ask('SET', f'ballast/{number}', os.urandom(50_000).hex())
            if answer != '+OK':
                raise SystemExit(f'{machine} refused a write: {answer}')
        client.close()
        machine.is_healthy = machine.has_come = True
        self.settle()

    def members(self, words: list[str], last_line: str, hear: Callable[[str], None]) -> None:
        """Gives the command until it ends by itself. It is killed at each step that is new.

        `hear` gets what a command has printed before it was killed.
        """
        command = [self.site.program, 'members', *words, f'--dir={self.site.data}']
        output = self.site.data / 'printed'
        deadline = time.monotonic() + 5 * PATIENCE

        @functools.cache
        def facts(files: frozenset[tuple[Path, int]], run: int) -> set[object]:
            # A temporary file is named for its process, which would make each run's step new.
            return {frozenset((str(path).partition('.new-')[0], '.new-' in path.name, size)
                              for path, size in files if path != output),
                    *output.read_text().splitlines()}

        def state() -> set[object]:
            return {self.truth.newest_list, *facts(self.files.now(), self.kills)}

        def is_to_die() -> bool:
            if time.monotonic() > deadline:
                raise SystemExit(f'{" ".join(command)} timed out:\n{output.read_text()}')
            # Who has read the last line gives the command once more, and lets it end.
            if last_line in seen:
                return False
            news = state() - seen
            seen.update(news)
            return bool(news)

        output.write_text('')
        seen = state()
        while (code := run_until(command, output, is_to_die)) is None:
            self.kills += 1
            hear(output.read_text())
        said = output.read_text()
        if words[0] == 'remove' and f'node {words[1]} is not a member' in said:
            return  # The command that was killed has done it.
        if code != 0 or last_line not in said:
            raise SystemExit(f'{" ".join(command)} exited with {code}:\n{said}')

    def bring_in(self, machine: Machine, words: list[str]) -> None:
        awaited = f'Node {machine.number} is expected.'
        does = 'an observer' if machine.observes else 'a voter'
        last_line = f'Node {machine.number} has joined as {does}.'

        def has_its_list() -> bool:
            with contextlib.closing(machine.connect(PATIENCE)) as client:
                told = json.loads(client.ask('DISTDB.STATUS', 'JSON'))
            return bool(told.get('members_list', 0) >= machine.first_list)

        def hear(said: str) -> None:
            # The machine starts late, so that the cluster has to go on without it.
            if machine.process is None and awaited in said and machine.install(said):
                self.await_writes()
                machine.start()
            if last_line in said and not has_its_list():
                self.lies.append(f'during "{self.doing}": the command printed "{last_line}", '
                                 'but that node is still catching up')

        self.members([*words, f'--host={machine.host}'], last_line, hear)
        wait_until(has_its_list, f'{machine} has caught up')
        machine.is_healthy = machine.has_come = True
        self.check_writes(machine)
        self.settle()

    def add(self, observes: bool = False) -> Machine:
        number = min(set(range(1, MACHINES)) - self.site.members(self.list).keys())
        machine = self.new_machine(number, self.list + 1, observes)
        self.say(f'add {machine}{", an observer" if observes else ""}')
        self.bring_in(machine, ['add', '--observer'] if observes else ['add'])
        return machine

    def name(self, machine: Machine) -> str:
        return f'{machine}{", the leader" if machine is self.leader() else ""}'

    def remove(self, machine: Machine) -> None:
        self.say(f'remove {self.name(machine)}')
        machine.is_healthy = False
        machine.end_list = self.list + 1
        self.members(['remove', str(machine.number)], f'Node {machine.number} was removed.',
                     lambda said: None)
        self.await_end(machine)
        self.settle()
        self.start_again(machine)

    def replace(self, old: Machine, fate: str, strike: Callable[[Machine], None] | None) -> None:
        """Without `strike` the old machine is still up."""
        self.say(f'replace {self.name(old)}, which {fate}')
        old.is_healthy = False
        if strike is not None:
            strike(old)
            struck = time.monotonic()
            wait_until(lambda: not any(
                member['up'] for machine in self.healthy()
                for member in self.watchers[machine].told['members']
                if member['node'] == old.number), f'all nodes report {old} as down')
            self.unnoticed[fate] = time.monotonic() - struck
        old.end_list = self.list + 1
        self.bring_in(self.new_machine(old.number, self.list + 1),
                      ['replace', str(old.number), *([] if strike else ['--yes'])])
        if strike is None:
            self.await_end(old)
        self.start_again(old)

    def lead(self, machine: Machine) -> None:
        self.say(f'transfer leadership to {machine}')
        # Where members may lie, the operator signs it.
        access = ([f'--dir={self.site.data}'] if self.mode == 'ordered'
                  else self.site.access(self.leader()))
        self.site.output('lead', str(machine.number), *access)
        wait_until(lambda: self.leader() is machine, f'{machine} is the leader')
        self.await_writes()

    def await_end(self, machine: Machine, log_from: int = 0) -> None:
        """A machine that has gone says why it ends. Its exit code tells systemd to leave it."""
        wait_until(lambda: not machine.runs(), f'{machine} exits')
        assert machine.process is not None
        said = self.site.log(machine.index).read_bytes()[log_from:].decode()
        if machine.process.returncode != 2 or 'removed from the cluster' not in said:
            raise SystemExit(f'{machine} exited with {machine.process.returncode}:\n'
                             f'{said[-2000:]}')

    def start_again(self, machine: Machine) -> None:
        self.say(f'restart the removed {machine}')
        log_from = self.site.log(machine.index).stat().st_size
        machine.start()
        self.await_end(machine, log_from)
        self.settle()

    def await_writes(self) -> None:
        goals = {self.writers[machine]: len(self.writers[machine].answered) + WRITES
                 for machine in self.healthy()}
        wait_until(lambda: all(len(writer.answered) >= goal for writer, goal in goals.items()),
                   'all healthy nodes acknowledge writes')

    def settle(self) -> None:
        """Waits until all nodes say that all is well, and take writes."""
        voters = sum(not machine.observes for machine in self.healthy())
        f = self.truth.faults_max(voters)
        well = f'{voters} of {voters} node{"s" * (voters > 1)} up; {f} more may fail (f = {f})'

        def is_well(machine: Machine) -> bool:
            told = self.watchers[machine].told
            return bool(told and told['healthy'] and told['summary'] == well
                        and told['members_change'] == 'none'
                        and told['members_list'] == self.truth.newest_list)

        self.await_writes()
        wait_until(lambda: all(map(is_well, self.healthy())), f'all nodes report "{well}"')
        self.list = self.truth.newest_list

    def answered(self) -> list[str]:
        return [key for writer in self.writers.values() for key in writer.answered]

    def check_writes(self, machine: Machine) -> None:
        keys = self.answered()
        lines = self.site.output('list', 'written/', *self.site.access(machine)).splitlines()
        held = dict(line.split('\t') for line in lines)
        self.lost.update(key for key in keys if held.get(key) != value_of(key))

    def plant(self, fault: str) -> None:
        """Does what this test is to find."""
        self.say(f'inject a fault: {fault}')
        machine = self.healthy()[-1]
        if fault == 'loss':
            self.site.output('delete', self.answered()[0], *self.site.access(machine))
        elif fault == 'delay':
            self.site.pause(machine.index)
            time.sleep(1.5 * DELAY_MAX)  # This is the fault.
            self.site.go_on(machine.index)
        else:
            self.site.kill(machine.index)
            wait_until(lambda: bool(self.writers[machine].refusals), 'a write is refused')
            machine.start()
        self.settle()

    def tell_last_status(self) -> None:
        for machine in self.healthy():
            told = self.watchers[machine].told
            print(f'last status of {machine}:', *(f'{name}: {told.get(name)}' for name in (
                'summary', 'healthy', 'leader', 'members_list', 'members_change')),
                  *self.watchers[machine].behind, sep='\n    ')

    def finish(self) -> bool:
        """Prints the figures. Returns whether all promises were kept."""
        self.say('read all acknowledged writes at each node')
        for witness in (*self.writers.values(), *self.watchers.values(), self.stalls):
            witness.stop()
        for machine in self.healthy():
            self.check_writes(machine)
        waits = [span for writer in self.writers.values() for span in writer.waits]
        refusals = [span for writer in self.writers.values() for span in writer.refusals]
        lags = [span for watcher in self.watchers.values() for span in watcher.lags.values()]
        lies = sorted(lie for watcher in self.watchers.values() for lie in watcher.lies)

        def tell(span: Span) -> str:
            stalled = self.stalls.during(span)
            return (f'{span.seconds:.3f} s, {span.what}'
                    + (f' (the test host stalled for {stalled:.3f} s)' if stalled else ''))

        def longest(spans: list[Span]) -> str:
            return tell(max(spans, key=lambda span: span.seconds)) if spans else 'none'

        def too_long(spans: list[Span]) -> list[str]:
            return [tell(span) for span in spans if span.seconds > DELAY_MAX
                    and span.seconds - self.stalls.during(span) > DELAY_MAX]

        faults = {
            'acknowledged writes lost': sorted(self.lost),
            'writes refused by a healthy node': [tell(span) for span in refusals],
            'writes delayed by more than 1 s at a healthy node': too_long(waits),
            'wrong status reports': self.lies + lies + too_long(lags),
        }
        print(f'\nmode {self.mode}')
        print(f'kills of `distdb members`: {self.kills}')
        print(f'acknowledged writes: {len(self.answered()):,}')
        print(f'status checks: {sum(watcher.looks for watcher in self.watchers.values()):,}')
        for name, found in faults.items():
            print(f'{name}: {len(found)}', *found[:SHOWN_MAX], sep='\n    ')
        print(f'max write latency: {longest(waits)}')
        print(f'max status lag: {longest(lags)}')
        for fate, seconds in self.unnoticed.items():
            print(f'time until all nodes detect a machine that {fate}: {seconds:.1f} s')
        excused = sum(span.seconds > DELAY_MAX for span in waits) - len(too_long(waits))
        print(f'writes over 1 s only because the test host stalled: {excused}')
        for what in ('a processor', 'the disk'):
            seconds = max(span.seconds for span in self.stalls.spans if span.what == what)
            print(f'max wait of this test for {what}: {seconds:.3f} s')
        return not any(faults.values())


def change_members(operator: Operator, planted: str | None) -> None:
    operator.init()
    for _ in range(4):
        operator.add()
    if planted:
        operator.plant(planted)
        return
    operator.lead(operator.healthy()[2])
    operator.remove(operator.leader())
    old = operator.healthy()
    for fate, strike, takes_leader in (('is up', None, True),
                                       ('is killed', Machine.kill, True),
                                       ('loses power', Machine.lose_power, False),
                                       ('is up', None, False)):
        if takes_leader and operator.leader() not in old:
            operator.lead(old[0])
        leader = operator.leader()
        machine = next((each for each in old if (each is leader) == takes_leader), old[0])
        old.remove(machine)
        operator.replace(machine, fate, strike)
    operator.remove(operator.add(observes=True))


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--mode', choices=['raft', 'ordered'], default='raft')
    parser.add_argument('--plant', choices=['loss', 'delay', 'crash'],
                        help='inject a fault that the test must detect, and stop at 5 nodes')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    options = parser.parse_args()
    enter_own_network()
    # So that whoever ends the program ends the nodes.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    network = Network(MACHINES)
    network.join()
    site = Site(os.path.abspath(options.distdb), network)
    operator = Operator(site, options.mode)
    is_kept = False
    try:
        change_members(operator, options.plant)
        is_kept = operator.finish()
    except SystemExit:
        operator.tell_last_status()
        raise
    finally:
        for machine in site.machines:
            machine.kill()
            shutil.rmtree(machine.disk, ignore_errors=True)
        if is_kept:
            site.close()
        else:
            print(f'The node logs are in {site.folder}.', flush=True)
    print('All checks passed.' if is_kept else 'A check failed.')
    return int(not is_kept)


if __name__ == '__main__':
    sys.exit(main())

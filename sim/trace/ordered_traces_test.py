#!/usr/bin/env python3.15
"""spec/TraceOrdered.tla accepts the runs of mode ordered, and rejects those of its mutants."""

import json
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, 'sim/trace')
import traces  # pylint: disable=wrong-import-position
import validate  # pylint: disable=wrong-import-position

Event = dict[str, object]

# About 4,000 events. TLC can take minutes for one longer trace.
TRACE_BYTES_MAX = 200_000

# The event at which the scenario of each mutant is rejected.
MUTANTS = {
    'any_log_is_safe': 'propose',
    'decides_on_few_locks': 'commit',
    'decides_on_fewer': 'commit',
    'leads_again': 'order',
    'left_not_durable': 'accept',
    'lock_hides_votes': 'leave',
    'locks_not_told': 'leave',
    'locks_on_fewer': 'lock',
    'missing_accept_nothing': 'propose',
    'restart_denies': 'leave',
    'restart_forgets_lock': 'leave',
    'restart_forgets_view': 'accept',
    'safe_counts_twice': 'install',
    'seals_after_leaving': 'accept',
    'signs_no_view': 'install',
    'snapshot_forgets_vote': 'leave',
    'votes_by_index': 'commit',
}


def accept(node: int, log: int) -> Event:
    return {'event': 'accept', 'node': node, 'view': 1, 'log': log}


def leave(node: int, log: int) -> Event:
    return {'event': 'leave', 'node': node, 'view': 2, 'log': log, 'installed': 1, 'initial': 0,
            'base': 0, 'accepted': log, 'locked': 0}


class OrderedTracesTest(traces.ValidatorTest):
    def rejected(self) -> dict[str, str]:
        """Validates all traces of the test; returns the event at which each is rejected."""
        paths = sorted(str(path) for path in self.scratch.rglob('*.ndjson'))
        told: list[str] = []
        runs, _, _, rejected = validate.check(paths, told.append, len(paths), mode='ordered')
        report = '\n'.join(told)
        print(report)
        found = re.findall(rf'REFUSED {re.escape(str(self.scratch))}/(\S+)\.ndjson.*\n'
                           r'event \{"event":"(\w+)"', report)
        self.assertEqual((runs, rejected), (len(paths), len(found)))
        return dict(found)

    def replay(self, name: str, scenario: str) -> None:
        path = self.scratch / f'{name}.textproto'
        path.write_text(scenario, encoding='utf-8')
        trace = path.with_suffix('.ndjson')
        done = subprocess.run([traces.SIM, 'replay', path, f'--trace={trace}'], check=False,
                              capture_output=True, text=True)
        self.assertTrue(trace.exists(), done.stderr)

    def write(self, name: str, faulty: int, *events: Event) -> None:
        """A trace of four nodes in which logs 2 and 3 extend log 1, and log 4 conflicts with it."""
        start: list[Event] = [{'event': 'reset', 'run': name, 'mode': 'ordered', 'nodes': 4,
                               'faulty': [faulty], 'views': 2}]
        start += [{'event': 'entry', 'log': log, 'parent': parent}
                  for log, parent in enumerate((0, 1, 1, 0), 1)]
        lines = [json.dumps(event, separators=(',', ':')) + '\n' for event in (*start, *events)]
        (self.scratch / f'{name}.ndjson').write_text(''.join(lines), encoding='utf-8')

    def test_generated_runs_are_accepted(self) -> None:
        paths = traces.fuzz('ordered', self.scratch / 'plain', 30, '--jobs=1')
        for nodes, seeds in ((4, 20), (7, 10)):
            paths += traces.fuzz('ordered', self.scratch / f'tamper{nodes}', seeds, '--jobs=1',
                                 '--tamper', f'--nodes={nodes}')
        for path in map(Path, paths):
            if path.stat().st_size > TRACE_BYTES_MAX:
                path.unlink()
        kept = list(self.scratch.rglob('*.ndjson'))
        self.assertGreaterEqual(len(kept), 45)
        text = ''.join(path.read_text(encoding='utf-8') for path in kept)
        self.assertEqual(set(re.findall(r'"event":"(\w+)"', text)),
                         {'reset', 'entry', 'order', 'accept', 'lock', 'commit', 'leave', 'propose',
                          'endorse', 'install', 'restart'})
        self.assertEqual(self.rejected(), {})

    def test_a_scenario_is_rejected_with_its_mutant_and_accepted_without(self) -> None:
        for name in MUTANTS:
            path = Path(f'testdata/scenarios/mutants/ordered_{name}.textproto')
            scenario = path.read_text(encoding='utf-8')
            self.replay(name, scenario)
            self.replay(f'without_{name}', re.sub(r'(?m)^mutant: .*$', '', scenario))
        self.assertEqual(self.rejected(), MUTANTS)

    def test_rules_that_generated_runs_seldom_reach(self) -> None:
        outvoted = (accept(0, 2), accept(2, 3), accept(3, 3))
        self.write('joins_committed_log', 1, *outvoted, accept(0, 3))
        self.write('reports_common_prefix', 1, *outvoted, leave(0, 1))
        self.write('joins_uncommitted_log', 1, *outvoted[:2], accept(0, 3))
        self.write('abandons_common_prefix', 1, *outvoted, accept(0, 4))
        self.write('hides_common_prefix', 1, *outvoted, leave(0, 0))
        self.write('unsigned_log', 2, accept(0, 1))
        self.write('undefined_log', 1, accept(0, 5))
        for name, log in (('safe_log', 1), ('unsafe_log', 4)):
            self.write(name, 2, {'event': 'order', 'node': 1, 'view': 1, 'log': 1},
                       accept(0, 1), leave(0, 1), leave(3, 0),
                       {'event': 'endorse', 'node': 3, 'view': 2, 'log': log})
        self.assertEqual(self.rejected(), {
            'joins_uncommitted_log': 'accept', 'abandons_common_prefix': 'accept',
            'hides_common_prefix': 'leave', 'unsigned_log': 'accept', 'undefined_log': 'accept',
            'unsafe_log': 'endorse'})


if __name__ == '__main__':
    unittest.main()

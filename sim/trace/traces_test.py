#!/usr/bin/env python3.15
"""The specification allows what the simulator's runs do, and refuses those of planted bugs."""

import functools
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, 'sim/trace')
import traces  # pylint: disable=wrong-import-position
import validate  # pylint: disable=wrong-import-position
from traces import SIM  # pylint: disable=wrong-import-position

fuzz = functools.partial(traces.fuzz, 'bracha')

# The mutants that trace validation must catch. A trace has votes and deliveries, but not the store,
# the replies, memory use, the log files, or messages that are never sent.
CAUGHT = (
    'claim_is_no_ready',
    'claims_not_deduplicated',
    'claims_quorum_low',
    'convicts_mixed_votes',
    'deliver_quorum_high',
    'deliver_quorum_low',
    'delivery_not_durable',
    'echo_not_durable',
    'echo_quorum_high',
    'echo_quorum_low',
    'epoch_ignored',
    'forged_send_taken',
    'keyed_by_id',
    'keyed_by_message',
    'no_amplification',
    'not_fifo',
    'own_vote_counts_early',
    'peer_window_ignored',
    'pull_not_verified',
    'ready_not_durable',
    'ready_per_value',
    'ready_quorum_high',
    'ready_quorum_low',
    'resend_invents',
    'resend_not_durable',
    'restart_forgets_echo',
    'restart_forgets_ready',
    'restart_forgets_seq',
    'restart_forgets_votes',
    'snapshot_forgets_ready',
    'snapshot_forgets_votes',
    'snapshot_without_end',
    'support_low',
    'value_of_first_message',
    'votes_not_deduplicated',
    'votes_not_per_digest',
    'window_too_wide',
)


class TracesTest(traces.ValidatorTest):
    def check(self, paths):
        """The counts, and what was told of refusals."""
        told = []
        return validate.check(paths, told.append, refusals_shown=100_000), told

    def test_what_the_simulator_does_is_allowed(self):
        paths = fuzz(self.scratch, 300)
        # Not those in which a disk is full.
        self.assertGreater(len(paths), 150)
        text = ''.join(Path(path).read_text(encoding='utf-8') for path in paths)
        for way in ('alone', 'follows'):
            self.assertIn(f'"way":"{way}"', text)
        counts, told = self.check(paths)
        self.assertEqual(counts[3], 0, '\n'.join(told))
        self.assertGreater(counts[0], 1000)
        self.assertEqual(counts[2], counts[0])

    def test_what_seven_nodes_do_is_allowed(self):
        # Two may fail there, so a READY may be on disk as early as the ECHO.
        counts, told = self.check(fuzz(self.scratch, 100, '--nodes=7'))
        self.assertEqual(counts[3], 0, '\n'.join(told))
        self.assertGreater(counts[0], 500)

    def test_the_unsafe_quorum_policy_has_traces_of_its_own(self):
        counts, told = self.check(fuzz(self.scratch, 5, '--quorum_policy=n_minus_2f'))
        self.assertEqual(counts[3], 0, '\n'.join(told))

    def test_each_bug_that_can_be_seen_is_refused_within_a_hundred_traces(self):
        self.assert_catches('bracha', CAUGHT, batches=(2, 6, 16, 76))

    def test_a_corrupted_trace_is_refused_at_the_corrupted_event(self):
        path = self.scratch / 'run.ndjson'
        subprocess.run([SIM, 'replay', '--seed=7', '--mode=bracha', f'--trace={path}'], check=True,
                       capture_output=True)
        lines = path.read_text(encoding='utf-8').splitlines()
        # A READY that nothing asks for; a delivery that nobody has decided.
        for event, before, after in (('echo', '"asks_ready":""', '"asks_ready":"a"'),
                                     ('deliver', '"digest":"a"', '"digest":"b"')):
            number = next(number for number, line in enumerate(lines)
                          if line.startswith(f'{{"event":"{event}"') and before in line)
            broken = list(lines)
            broken[number] = broken[number].replace(before, after)
            path.write_text('\n'.join(broken) + '\n', encoding='utf-8')
            counts, told = self.check([str(path)])
            self.assertEqual(counts[3], 1)
            self.assertIn(f'run.ndjson:{number + 1} ', told[0])
            self.assertEqual(told[1], f'event {broken[number]}')
            self.assertTrue(told[2].startswith('before '), told[2])

    def test_a_malformed_line_is_named(self):
        path = self.scratch / 'bad.ndjson'
        reset = ('{"event":"reset","run":"r","instance":"i","nodes":4,"origin":0,"liars":[],'
                 '"quorum_policy":"safe"}\n')
        for line, wrong in (('{"event":"hope","node":0}', 'hope: there is no such event'),
                            ('{"event":"say","node":0}', 'say: it lacks the field kind'),
                            ('{"event":"say","node":', 'a number expected')):
            path.write_text(reset + line + '\n', encoding='utf-8')
            with self.assertRaisesRegex(validate.BadInput, rf'bad\.ndjson:2: .*{wrong}'):
                self.check([str(path)])


if __name__ == '__main__':
    unittest.main()

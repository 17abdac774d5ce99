#!/usr/bin/python3
"""The specification allows what the simulator's runs do, and refuses those of planted bugs."""

import functools
import re
import subprocess
import sys
import unittest
from pathlib import Path

sys.path.insert(0, 'sim/trace')
import traces  # pylint: disable=wrong-import-position
import validate  # pylint: disable=wrong-import-position
from traces import SIM  # pylint: disable=wrong-import-position

fuzz = functools.partial(traces.fuzz, 'bracha')

# Bugs that change nothing which a hundred traces have, and why.
INVISIBLE = {
    'reply_too_early': 'what clients hear is not in a trace',
    'no_tombstones': 'the store is not in a trace',
    'last_arrival_wins': 'the store is not in a trace',
    'scrub_believes_first': 'the store is not in a trace',
    'forgets_too_early': 'the store is not in a trace',
    'promise_taken_back': 'the store is not in a trace',
    'reads_expired': 'what clients hear is not in a trace',
    'forgets_decided': 'what clients hear is not in a trace',
    'transfer_first_range_only': 'the store is not in a trace',
    'check_blocks_catching_up': 'it only keeps a node from catching up',
    'transfer_of_unreached_floor': 'the store is not in a trace',
    'transfer_without_deletes': 'the store is not in a trace',
    'transfer_forgets_clock': 'the store is not in a trace',
    'skip_without_entries': 'the store is not in a trace',
    'skips_too_far': 'a node that skips has no trace',
    'transfer_never_asks': 'a node that skips has no trace',
    'lag_not_noted': 'a node that skips has no trace',
    'writes_before_recall': 'who has lost its disk has no trace',
    'recall_says_nothing': 'who has lost its disk has no trace',
    'recall_out_of_order': 'who has lost its disk has no trace',
    'recall_waits_for_all': 'what is never said is not in a trace',
    'promises_too_much': 'what is never said is not in a trace',
    'no_retransmission': 'what is never said is not in a trace',
    'only_undelivered_resent': 'what is never said is not in a trace',
    'collect_too_early': 'what is never said is not in a trace',
    'discard_retained': 'what is never said is not in a trace',
    'discard_too_early': 'a restart seldom needs what was cut: in one seed of 170',
    'delivery_before_snapshot': 'where a payload lies on disk is not in a trace',
    'watermark_too_early': 'watermarks are not in a trace',
    'watermark_told_once': 'watermarks are not in a trace',
    'hello_unanswered': 'watermarks are not in a trace',
    'collect_forgets_absent': 'what is never said is not in a trace',
    'resend_once': 'what is never said is not in a trace',
    'send_not_resent': 'what is never said is not in a trace',
    'pulls_once': 'what is never said is not in a trace',
    'pulls_from_one': 'whom a PULL goes to is not in a trace',
    'delivered_not_served': 'what is never said is not in a trace',
    'restart_forgets_delivered': 'what is never said is not in a trace',
    'snapshot_forgets_delivered': 'what is never said is not in a trace',
    'budget_gates_low': 'a SEND may be ignored, as there may be no room for it',
    'evicts_on_word_of_f': 'how much a node holds is not in a trace',
    'never_evicts': 'how much a node holds is not in a trace',
    'budget_ignored': 'how much a node holds is not in a trace',
    'archive_stays_in_memory': 'how much a node holds is not in a trace',
    'slot_keeps_payload': 'how much a node holds is not in a trace',
    'proposed_still_waits': 'how much a node holds is not in a trace',
    'chunk_without_first': 'the store is not in a trace',
    'refused_forgotten': 'a disk that is full has no traces',
    'pulled_not_durable': 'where a payload lies on disk is not in a trace',
    'snapshot_without_payload': 'where a payload lies on disk is not in a trace',
    'convicts_late_vote': 'a conflict is what votes inside the window say',
    'snapshot_forgets_seq': 'what is never proposed is not in a trace',
    'snapshot_at_low': 'a crash seldom meets a snapshot amid a delivery: in one seed of 149',
    'collects_on_word_of_f': 'COLLECTED is not in a trace',
    'collected_untold': 'COLLECTED is not in a trace',
    'others_room_ignored': 'COLLECTED is not in a trace',
    'time_stands_still': 'when something is said is not in a trace',
    'pulls_not_asked_for': 'when something is said is not in a trace',
    'progress_ends_resends': 'what is never said is not in a trace',
    'existed_reversed': 'replies are not in a trace',
    'neighbours_reply': 'replies are not in a trace',
    'token_too_low': 'replies are not in a trace',
    'more_when_full': 'replies are not in a trace',
    'largest_list_refused': 'replies are not in a trace',
    'page_without_first': 'replies are not in a trace',
    'page_without_last': 'replies are not in a trace',
    'read_before_applied': 'replies are not in a trace',
    'read_one_early': 'replies are not in a trace',
    'restart_forgets_clock': 'the store is not in a trace',
    'snapshot_forgets_store': 'the store is not in a trace',
    'transfer_believes_first': 'the store is not in a trace',
    'transfer_without_doubts': 'the store is not in a trace',
    'mark_too_early': 'the files of a log are not in a trace',
    'mark_slots_in_turn': 'the files of a log are not in a trace',
    'frame_synced_early': 'the files of a log are not in a trace',
    'named_too_early': 'the files of a log are not in a trace',
    'removed_too_early': 'the files of a log are not in a trace',
    'removes_one_more': 'the files of a log are not in a trace',
    'failed_sync_forgotten': 'the files of a log are not in a trace',
    'reserve_not_used': 'the files of a log are not in a trace',
    'collects_one_more': 'what is never said is not in a trace',
    'archive_misfiled': 'where a payload lies on disk is not in a trace',
    'discard_in_memory': 'what is never said is not in a trace',
    'absent_peer_forgotten': 'mode broadcast has no traces',
    'sync_without_last': 'mode broadcast has no traces',
    'sync_stops_at_known_chunk': 'mode broadcast has no traces',
    'proofs_unbounded': 'how much a node holds is not in a trace',
    'resend_put_off': 'when something is said is not in a trace',
    'timeout_put_off': 'replies are not in a trace',
    'guard_ignored': 'only mode raft has transactions',
    'expires_by_own_clock': 'only mode raft has transactions',
    'log_follows_one_clock': 'only mode raft has a time of the log',
    'snapshot_forgets_expiry': 'only mode raft has transactions',
    'append_ends_expiry': 'only mode raft has transactions',
    'increment_ends_expiry': 'only mode raft has transactions',
    'rename_ends_expiry': 'only mode raft has transactions',
    'float_without_carry': 'only mode raft has transactions',
    'flush_leaves_expiries': 'only mode raft has transactions',
    'msetnx_sets_last': 'only mode raft has transactions',
    'chunk_without_longer_keys': 'the store is not in a trace',
    'value_moves_before_sync': 'mode bracha keeps no values on disk',
    'segment_removed_though_named': 'mode bracha keeps no values on disk',
    'segment_removed_though_held': 'mode bracha keeps no values on disk',
    'names_forgotten_at_start': 'mode bracha keeps no values on disk',
    'mark_without_values': 'mode bracha keeps no values on disk',
    'sent_snapshot_loses_values': 'mode bracha keeps no values on disk',
    'value_position_hashed': 'mode bracha keeps no values on disk',
    'fetched_value_unverified': 'mode bracha keeps no values on disk',
    'value_crc_skipped': 'mode bracha keeps no values on disk',
    'history_ignores_pins': 'the store is not in a trace',
    'values_wait_for_local_snapshot': 'mode bracha keeps no values on disk',
    'page_without_prefix': 'replies are not in a trace',
    'first_frame_not_vouched': 'the files of the log are not in a trace',
    'recall_trusts_records': 'who has lost its disk has no trace',
    'wider_window_forgotten': 'a start with a smaller window seldom meets such votes',
}


def mutants():
    """The names of all bugs, as `sim` knows them."""
    refused = subprocess.run([SIM, 'fuzz', '--seeds=1', '--mutant=?'], check=False,
                             capture_output=True, text=True)
    names = refused.stderr.split('must be one of ')[1].strip().split(', ')
    # raft_traces_test has the first ones. The second ones are of a store that only mode raft has,
    # ordered_traces_test has the third ones, and the rest have no traces.
    others = ('raft_', 'etcd_', 'ordered_', 'service_', 'membership_', 'command_',
              'memory_gate_')
    return [name for name in names if not name.startswith(others)]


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
        left = set(mutants()) - set(INVISIBLE)
        self.assertGreater(len(left), 10)
        self.assertLessEqual(set(INVISIBLE), set(mutants()))
        first = 1
        for seeds in (2, 6, 16, 76):
            paths = []
            for mutant in sorted(left):
                folder = self.scratch / f'{mutant}.{seeds}'
                paths += fuzz(folder, seeds, f'--mutant={mutant}', first_seed=first)
            _, told = self.check(paths)
            left -= set(re.findall(r'/(\w+)\.\d+/seed-', '\n'.join(told)))
            first += seeds
            if not left:
                return
        self.fail(f'never refused: {sorted(left)}')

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

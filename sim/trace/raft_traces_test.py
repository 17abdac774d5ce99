#!/usr/bin/env python3.15
"""spec/TraceRaft.tla allows what the simulator's runs do, and refuses those of planted bugs."""

import functools
import sys
import unittest

sys.path.insert(0, 'sim/trace')
import traces  # pylint: disable=wrong-import-position
import validate  # pylint: disable=wrong-import-position

fuzz = functools.partial(traces.fuzz, 'raft')

# The mutants that trace validation must catch. Of the others nothing is in a trace, or seldom.
SEEN = {
    'raft_counts_old_terms',
    'raft_cuts_without_conflict',
    'raft_leader_cuts',
    'raft_majority_low',
    'raft_match_not_durable',
    'raft_restart_forgets_vote',
    'raft_vote_cleared',
    'raft_vote_not_durable',
    'raft_votes_for_any_log',
    'raft_written_by_index',
}


class RaftTracesTest(traces.ValidatorTest):
    def test_what_the_simulator_does_is_allowed(self) -> None:
        told: list[str] = []
        runs, events, accepted, _ = validate.check(fuzz(self.scratch, 500), told.append,
                                                   mode='raft')
        self.assertEqual(accepted, runs, '\n'.join(told))
        self.assertGreater(runs, 100)
        self.assertGreater(events, 10_000)

    def test_planted_bugs_are_refused(self) -> None:
        self.assert_catches('raft', SEEN, batches=(60, 90, 350))

    def test_a_trace_of_the_other_mode_is_told_apart(self) -> None:
        paths = fuzz(self.scratch, 20)
        with self.assertRaisesRegex(validate.BadInput, 'of mode raft: add --mode=raft'):
            validate.check(paths, lambda _: None)


if __name__ == '__main__':
    unittest.main()

#!/usr/bin/env python3.15
"""The table of models and the configurations agree, and tlc.py tells when TLC does not."""

import os
import re
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, 'spec')
import tlc  # pylint: disable=wrong-import-position

CONFIGS = {path.stem: path for path in Path('spec/models').rglob('*.cfg')}

# Models that must fail and whose counterexample the simulator does not replay.
WITHOUT_SCENARIO = {
    'wrong_n5_early_support_low': 'the one of four nodes shows it',
    'wrong_n7_early_support_low': 'the one of four nodes shows it',
    'wrong_db_clock_forgotten': 'core has the mend, and no mutant undoes it',
    'wrong_n4_collected_not_durable': 'no mutant forgets it',
    'wrong_n4_collects_on_word_of_f': 'seeds find it: `sim mutants --mutant=collects_on_word_of_f`',
    'wrong_n4_others_room_ignored': 'seeds find it: `sim mutants --mutant=others_room_ignored`',
    'wrong_sync_overtaken': 'core has the mend, and no mutant undoes it',
}

# No scenario plants the wrong rules of these modules.
MODULES_WITHOUT_SCENARIO = {'Amnesia', 'EpochBallots', 'EpochLogs', 'Epochs', 'OrderedSpace',
                            'Ordered', 'OrderedDisks', 'OrderedExpiry', 'OrderedGrants',
                            'OrderedMembers', 'OrderedSnapshots', 'OrderedTicks',
                            'OrderedWindow', 'Raft', 'RaftMembers', 'RaftSessions', 'Transfer'}


class TableTest(unittest.TestCase):
    def test_each_configuration_has_a_row_and_each_row_a_configuration(self):
        self.assertEqual(set(tlc.read_models()), set(CONFIGS))

    def test_the_default_tests_check_one_correct_model_of_each_module(self):
        models = tlc.read_models()
        chosen = [models[name] for name in os.environ['ONE_PER_MODULE'].split()]
        self.assertCountEqual([model.module for model in chosen],
                              {model.module for model in models.values()})
        self.assertEqual({model.violated for model in chosen}, {'none'})

    def test_each_configuration_says_what_it_is_about(self):
        for name, path in CONFIGS.items():
            self.assertRegex(tlc.purpose(path), r'^\w.*\.$', name)

    def test_properties_are_defined_in_the_module(self):
        for model in tlc.read_models().values():
            module = Path(f'spec/{model.module}.tla').read_text(encoding='utf-8')
            for extended in re.findall(r'(?m)^EXTENDS (\w+)$', module):
                if Path(f'spec/{extended}.tla').exists():
                    module += Path(f'spec/{extended}.tla').read_text(encoding='utf-8')
            names = (tlc.configured(model.config, 'INVARIANTS')
                     + tlc.configured(model.config, 'PROPERTIES'))
            self.assertTrue(names, model.name)
            for name in names:
                self.assertRegex(module, rf'(?m)^{name} ==', model.name)

    def test_models_that_must_fail_are_named_so_and_state_the_property(self):
        for model in tlc.read_models().values():
            self.assertEqual(model.violated != 'none', model.name.startswith('wrong_'))
            if model.violated != 'none':
                self.assertIn(model.violated,
                              tlc.configured(model.config, 'INVARIANTS')
                              + tlc.configured(model.config, 'PROPERTIES'))

    def test_each_counterexample_is_a_scenario_that_breaks_the_same_property(self):
        for model in tlc.read_models().values():
            if (model.violated == 'none' or model.name in WITHOUT_SCENARIO
                    or model.module in MODULES_WITHOUT_SCENARIO):
                self.assertEqual(model.scenario, '', model.name)
                continue
            path = Path(f'testdata/scenarios/{model.scenario}.textproto')
            self.assertIn(f'violated: "{model.violated.removesuffix("AtRest")}"',
                          path.read_text(encoding='utf-8'), model.name)

    def test_liveness_is_not_checked_under_symmetry(self):
        liveness = {'Totality', 'Validity', 'Convergence', 'CatchUp', 'Settles', 'Termination'}
        for name, path in CONFIGS.items():
            if 'SYMMETRY' in path.read_text(encoding='utf-8'):
                self.assertFalse(liveness & set(tlc.configured(path, 'PROPERTIES')), name)

    def test_small_models_state_their_counts(self):
        for model in tlc.read_models().values():
            if 'large' not in str(model.config) and model.violated == 'none':
                self.assertNotIn(None, model.counts.values(), model.name)

    def test_each_correct_model_of_mode_ordered_has_a_recorded_result(self) -> None:
        unfinished = [model.name for model in tlc.read_models().values()
                      if model.name.startswith('ordered_') and None in model.counts.values()]
        self.assertEqual(unfinished, [])


class FindingsTest(unittest.TestCase):
    HELD = ('Model checking completed. No error has been found.\n'
            '3205 states generated, 517 distinct states found, 0 states left on queue.\n'
            'The depth of the complete state graph search is 8.\n')
    BROKEN = ('Error: Invariant TotalityAtRest is violated.\n'
              'State 1: <Initial predicate>\nState 2: <Echo line 1>\n'
              '12 states generated, 7 distinct states found, 3 states left on queue.\n')

    def differences(self, name, output):
        model = tlc.read_models()[name]
        return list(tlc.differences(model, tlc.findings(model, output)))

    def test_what_the_table_says_is_no_difference(self):
        self.assertEqual(self.differences('bracha_n4', self.HELD), [])

    def test_another_count_is(self):
        self.assertEqual(self.differences('bracha_n4', self.HELD.replace('517', '518')),
                         ['states=518, expected 517'])

    def test_a_violation_is(self):
        self.assertEqual(self.differences('bracha_n4', self.BROKEN),
                         ['violated=TotalityAtRest, expected none'])

    def test_a_missed_violation_is(self):
        self.assertEqual(self.differences('wrong_n4_echo_n_minus_2f', self.HELD),
                         ['violated=none, expected TotalityAtRest'])

    def test_an_unfinished_run_is(self):
        self.assertEqual(self.differences('bracha_n4', 'java: command not found\n'),
                         ['TLC did not finish'])


class RunTest(unittest.TestCase):
    def test_no_two_runs_unpack_their_modules_into_one_folder(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            java = Path(folder) / 'java'
            java.write_text('#!/bin/sh\necho "$@"\n', encoding='utf-8')
            java.chmod(0o755)
            path = {'PATH': f'{folder}:{os.environ["PATH"]}'}
            with mock.patch.dict(os.environ, path), \
                    mock.patch.object(tlc, 'findings', lambda _, output: output):
                said = [tlc.check(tlc.read_models()['bracha_n4'], 1, echo=False) for _ in range(2)]
        folders = [re.findall(r'-Djava\.io\.tmpdir=(\S+)', line) for line in said]
        self.assertEqual([len(found) for found in folders], [1, 1])
        self.assertNotEqual(*folders)


if __name__ == '__main__':
    sys.dont_write_bytecode = True
    unittest.main()

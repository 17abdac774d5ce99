#!/usr/bin/env python3.15
"""Campaigns as a CI system meets them: sharded, stopped, resumed and merged."""

import json
import os
import re
import signal
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

SIM = os.path.abspath('sim/sim')
FAILING = ('fuzz', '--mode=broadcast', '--claim=Totality')


def sim(*arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([SIM, *arguments], capture_output=True, text=True, env=environment)


def load(path: str) -> Any:
    return json.loads(Path(path).read_text())


def junit(path: str) -> Any:
    return ElementTree.fromstring(Path(path).read_bytes())


def untimed(ran: subprocess.CompletedProcess[str]) -> tuple[int, str]:
    return ran.returncode, ran.stdout.split(' events_per_second=')[0]


class CampaignTest(unittest.TestCase):

    def setUp(self) -> None:
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))

    def refused(self, why: str, *arguments: str) -> None:
        ran = sim(*arguments)
        self.assertEqual(ran.returncode, 2, ran.stderr)
        self.assertIn(why, ran.stderr)

    def test_a_report_says_what_was_not_checked(self) -> None:
        for flags, unchecked in ((['--jobs=1'], 'Nondeterminism'),
                                 (['--mode=raft'], 'ChangesEnd'),
                                 (['--mode=ordered', '--changes'], 'EtcdWatches')):
            ran = sim('fuzz', '--seeds=3', '--json=r', '--junit=x', *flags)
            self.assertRegex(ran.stdout, f'\nnot checked: .*{unchecked}')
            self.assertNotIn(unchecked, load('r')['properties'])
            self.assertIsNotNone(junit('x').find(f'.//*[@name="{unchecked}"]/skipped'))

    def test_all_modes_check_all_that_one_run_can(self) -> None:
        self.assertEqual(sim('fuzz', '--mode=all', '--seeds=40', '--json=r').returncode, 0)
        self.assertEqual(load('r')['not_checked'], ['Nondeterminism'])
        self.assertEqual(list(load('r')['modes']), ['bracha', 'broadcast', 'ordered', 'raft'])

    def test_a_failure_among_all_modes_replays(self) -> None:
        ran = sim('fuzz', '--mode=all', '--seeds=40', '--mutant=keyed_by_id')
        broken, command = re.findall(r'FAIL .*property=(\w+) .* (replay --.*)', ran.stdout)[0]
        self.assertIn(f'result=violated:{broken}', sim(*command.split()).stdout)

    def test_the_shards_of_an_indexed_job_merge_into_the_whole(self) -> None:
        for index in '012':
            sim(*FAILING, '--seeds=50', '--shard=auto/3', '--json={shard}',
                JOB_COMPLETION_INDEX=index)
        merged = sim('merge', '2', '0', '1', '--junit=x')
        self.assertEqual(untimed(merged), untimed(sim(*FAILING, '--seeds=50')))
        self.assertIn('replay --seed=', junit('x').find('.//failure').text)

    def test_a_missing_shard_is_no_pass(self) -> None:
        self.assertEqual(sim('fuzz', '--seeds=6', '--shard=1/3', '--json=1').returncode, 0)
        merged = sim('merge', '1', '--json=r')
        self.assertEqual((merged.returncode, load('r')['verdict']), (3, 'incomplete'))
        self.assertIn('INCOMPLETE: shards 0, 2 are missing', merged.stdout)

    def test_a_stopped_campaign_is_no_pass(self) -> None:
        for stop, code in ((signal.SIGTERM, 3), (signal.SIGINT, 3), (signal.SIGKILL, -9)):
            with subprocess.Popen([SIM, 'fuzz', '--time=10m', '--json=r', f'--junit={stop.name}'],
                                  stdout=subprocess.DEVNULL) as fuzz:
                while not os.path.exists(stop.name) and fuzz.poll() is None:
                    time.sleep(0.01)
                fuzz.send_signal(stop)
            self.assertEqual((fuzz.returncode, load('r')['verdict']), (code, 'incomplete'))
            self.assertIsNotNone(junit(stop.name).find('.//error'))
            self.assertEqual(sim('merge', 'r').returncode, 3)

    def test_a_resumed_campaign_counts_each_seed_once(self) -> None:
        command = (*FAILING, '--seeds=400', '--json=r', '--resume')
        with subprocess.Popen([SIM, *command, '--jobs=5'], stdout=subprocess.PIPE) as fuzz:
            assert fuzz.stdout
            fuzz.stdout.readline()
            fuzz.terminate()
            fuzz.communicate()
        self.assertGreater(load('r')['total']['seeds'], 0)
        whole = untimed(sim(*FAILING, '--seeds=400'))
        for _ in range(2):
            self.assertEqual(untimed(sim(*command, '--jobs=2')), whole)

    def test_results_of_something_else_are_refused_and_kept(self) -> None:
        command = ('fuzz', '--seeds=2', '--shard=0/2', '--json=r', '--resume')
        sim(*command)
        before = load('r')
        self.refused('its campaign is', *command, '--mode=raft')
        self.refused('another shard', *command, '--shard=1/2')
        self.refused('shard 0 is also in an earlier file', 'merge', 'r', 'r', '--junit=x',
                     '--json=r')
        self.assertIn('earlier file', junit('x').find('.//error').get('message'))
        self.refused('overwrite', 'merge', 'r', '--junit=./r')
        self.refused('overwrite', *command, '--report=r')
        Path('e').write_text(json.dumps(before | {'total': before['total'] | {'failed': 1}}))
        self.refused('do not add up', 'merge', 'e')
        self.assertEqual(load('r'), before)
        before['campaign']['build'] = 'other'
        Path('r').write_text(json.dumps(before, indent=1), encoding='utf-16')
        self.refused('its build is `other`', *command)

    def test_a_time_limit_names_what_it_cut_off(self) -> None:
        sim('fuzz', '--mode=broadcast', '--seeds=1000000', '--time=2s', '--json=r')
        self.assertRegex(sim('merge', 'r').stdout, r'time limit reached after \d+ of 1000000 seeds')

    def test_runs_without_a_trace_are_counted(self) -> None:
        self.refused('only the modes', 'fuzz', '--seeds=1', '--mode=broadcast', '--traces=t')
        sim('fuzz', '--seeds=20', '--mode=raft', '--traces=t', '--json=r')
        self.assertEqual(len(os.listdir('t')) + sum(load('r')['untraced'].values()), 20)


if __name__ == '__main__':
    unittest.main()

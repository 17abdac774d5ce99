#!/usr/bin/env python3.15
"""The overload benchmark evaluates its events, and marks exactly the missed targets."""

import dataclasses
import json
import unittest
from xml.etree import ElementTree

from overload_load import TICKS, Timeline
from overload_report import Result, chart, combine, misses, tables


def result(**changes):
    """By default it only just meets every target."""
    return dataclasses.replace(
        Result('raft', 'link', '20 Mbit/s', 15000, '2', 100, offered=200, ok=80, leader_changes=0,
               leases_lost=0, recovery=5, peak_mib=512, memory_max_mib=512), **changes)


def timeline(*prompt):
    """Each argument is a second, and says how many of ten puts were prompt."""
    events = Timeline()
    for tick in range(len(prompt) * TICKS):
        events.ticks.append([(tick, 'offered', 10), (tick, 'prompt', prompt[tick // TICKS])])
    return events


class TimelineTest(unittest.TestCase):

    def test_a_response_counts_for_the_rate_when_it_arrives_and_for_its_request(self):
        events = Timeline()
        events.ticks = [[(0, 'offered', 3)], [(0, 'ok', 2), (1, 'ok', 1)]]
        self.assertEqual(events.during(1, 2), {'ok': 3})
        self.assertEqual(events.outcomes(0, 1), {0: {'offered': 3, 'ok': 2}, 1: {'ok': 1}})

    def test_recovery_is_the_start_of_five_normal_seconds(self):
        self.assertEqual(timeline(9, 9, 9, 9, 9).recovery(0), 0)
        self.assertEqual(timeline(0, 10, 8, 9, 9, 9, 9, 9).recovery(TICKS), 2)
        self.assertIsNone(timeline(0, 10, 10, 10, 10).recovery(0))

    def test_silence_is_no_recovery(self):
        events = Timeline()
        events.ticks = [[]] * 10 * TICKS
        self.assertIsNone(events.recovery(0))


class ReportTest(unittest.TestCase):

    def test_each_missed_target_is_marked(self):
        self.assertNotIn('✗', tables([result()]))
        for changes in ({'ok': 79}, {'offered': 170}, {'leader_changes': 1}, {'leases_lost': 1},
                        {'leader_changes': None}, {'recovery': 6}, {'recovery': None},
                        {'peak_mib': 513}, {'crashes': 1}, {'phase': 'pause', 'recovery': 11}):
            with self.subTest(changes):
                self.assertEqual(tables([result(**changes)]).count('✗'), 2)  # With the summary.

    def test_every_put_of_a_light_load_must_succeed(self):
        for phase in 'writers', 'idle':
            for offered, ok, marks in (100, 100, 0), (100, 99, 1), (0, 0, 1):
                self.assertEqual(tables([result(phase=phase, offered=offered, ok=ok)]).count('✗'),
                                 marks)

    def test_a_fault_may_cost_the_leader_and_the_leases(self):
        fault = result(phase='restart', ok=0, leader_changes=1, leases_lost=12, recovery=10)
        self.assertFalse(misses(fault, []))

    def test_etcds_share_lowers_the_target_only_in_the_same_cpu_limited_phase(self):
        for limit, phase, ok, missed in (('cpu', '2', 40, False), ('cpu', '2', 39, True),
                                         ('cpu', '10', 40, True), ('link', '2', 40, True)):
            etcd = result(system='etcd', limit=limit, phase=phase, capacity=10, ok=4)
            self.assertEqual(bool(misses(result(limit=limit, ok=ok), [etcd])), missed)

    def test_a_later_run_replaces_only_its_own_phases(self):
        runs = [result(label='old'), result(ok=1), result(phase='10'), result(ok=2)]
        self.assertEqual(combine(json.dumps(dataclasses.asdict(each)) for each in runs),
                         [runs[3], runs[2], runs[0]])

    def test_the_chart_has_a_point_for_each_burst(self):
        svg = ElementTree.fromstring(chart([
            result(), result(phase='10', offered=1000, ok=0), result(phase='pause'),
            result(system='etcd', label='<3.5', offered=0)]))
        twice, tenfold, _ = svg.findall('.//{*}circle')
        for axis in 'cx', 'cy':
            self.assertLess(int(twice.get(axis)), int(tenfold.get(axis)))


if __name__ == '__main__':
    unittest.main()

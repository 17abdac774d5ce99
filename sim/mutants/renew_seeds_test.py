#!/usr/bin/env python3.15
"""renew_seeds.py on tables of its own. //sim also stands in for //node/sim, which has its fuzz."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import renew_seeds
from plant import read_table

SIM = Path(sys.argv.pop(1)).absolute()
PATCH = "@@ core/a.cc\n-seed: 5\n\n"


def row(name, seed=None):
    return f"bug: {name}\nbreaks: Integrity\n" + (f"seed: {seed}\n" if seed else "") + PATCH


class ProtocolSimulatorTest(unittest.TestCase):
    kind = "sim"

    def setUp(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(renew_seeds, "ROOT", root))
        self.simulator = renew_seeds.SIMULATORS[self.kind](SIM)
        self.table = root / self.simulator.folder / "a.diff"
        self.table.parent.mkdir(parents=True)
        self.table.write_text(row("not_fifo"))
        self.bug = read_table(str(self.table))[0]

    def seeds(self, kill):
        return (seed for seed in self.simulator.seeds[:200]
                if (self.simulator.find(self.bug, range(seed, seed + 1)) == seed) == kill)

    def renew(self, table, *flags):
        """Returns the exit code and the new table."""
        self.table.write_text(table)
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            code = renew_seeds.main([f"--simulator={self.kind}", f"--program={SIM}", *flags])
        return code, self.table.read_text()

    def test_a_seed_that_kills_stays_although_an_earlier_one_does(self):
        killing = self.seeds(kill=True)
        next(killing)
        table = row("not_fifo", next(killing))
        self.assertEqual(self.renew(table), (0, table))

    def test_only_a_stale_seed_is_replaced(self):
        other = row("keyed_by_id")
        self.assertEqual(self.renew(other + row("not_fifo", next(self.seeds(kill=False)))),
                         (0, other + row("not_fifo", next(self.seeds(kill=True)))))

    def test_a_named_mutant_gets_a_seed_and_no_other_runs(self):
        other = row("not_built", 1)
        self.assertEqual(self.renew(row("not_fifo") + other, "not_fifo"),
                         (0, row("not_fifo", next(self.seeds(kill=True))) + other))

    def test_a_survivor_fails_the_command_and_keeps_its_line(self):
        table = row("not_fifo", next(self.seeds(kill=False)))
        self.assertEqual(self.renew(table, "--seeds=0"), (1, table))

    def test_a_later_error_loses_no_seed(self):
        other = row("not_built", 1)
        self.assertEqual(self.renew(row("not_fifo", next(self.seeds(kill=False))) + other),
                         (2, row("not_fifo", next(self.seeds(kill=True))) + other))

    def test_an_unknown_name_is_refused_before_any_search(self):
        self.assertEqual(self.renew(row("not_fifo"), "not_fifo", "not_fifi"), (2, row("not_fifo")))


class NodeSimulatorTest(ProtocolSimulatorTest):
    kind = "node"

    def test_any_property_kills_it_but_no_failure_without_the_mutant(self):
        failures = [f"FAIL seed={seed} property={name} replay: \n"
                    for seed, name in enumerate(("Integrity", "Crash", "Integrity"))]
        outputs = ["".join(failures), failures[0], ""]
        with mock.patch.object(self.simulator, "run", side_effect=outputs):
            self.assertEqual(self.simulator.find(self.bug, range(3)), 1)


if __name__ == "__main__":
    unittest.main()

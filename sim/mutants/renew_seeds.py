#!/usr/bin/env python3.15
"""Renews the `seed:` lines of the mutants of both simulators.

A seed that still kills its mutant stays. Any other is replaced as soon as the search finds one, so
an interrupted run loses only its last search. Exits with 1 if a mutant survives its search.
"""

import argparse
import re
import shutil
import subprocess
import sys
import tempfile
from abc import ABC, abstractmethod
from pathlib import Path

from plant import Bug, Refused, read_table

ROOT = Path(__file__).resolve().parents[2]


class Simulator(ABC):
    """A simulator with mutants, which is or will be the file `program`."""

    folder: str
    seeds: range  # What a search covers by default.
    batch: int  # The seeds between two reports of progress.

    def __init__(self, program: Path) -> None:
        self.program = program

    @abstractmethod
    def build(self) -> None:
        """Creates the program."""

    @abstractmethod
    def find(self, bug: Bug, seeds: range) -> int | None:
        """Returns a seed that violates any property with the mutant, and not without."""

    def run(self, command: str, seeds: range, *flags: str) -> str:
        words = [str(self.program), command, f"--first_seed={seeds.start}", f"--seeds={len(seeds)}",
                 *flags]
        ran = subprocess.run(words, check=False, capture_output=True, text=True, errors="replace")
        if ran.returncode not in (0, 1):
            raise Refused(f"{' '.join(words)} exited with {ran.returncode}: {ran.stderr.strip()}")
        return ran.stdout + ran.stderr


class ProtocolSimulator(Simulator):
    folder = "sim/mutants"
    seeds = range(1, 6001)  # As in mutants_test.sh.
    batch = 250

    def build(self) -> None:
        subprocess.check_call(["./bazelw", "build", "//sim"], cwd=ROOT)
        shutil.copy(ROOT / "bazel-bin/sim/sim", self.program)

    def find(self, bug: Bug, seeds: range) -> int | None:
        output = self.run("mutants", seeds, f"--mutant={bug.name}")
        found = re.search(r" shrink --seed=(\d+)", output)
        return int(found[1]) if found else None


class NodeSimulator(Simulator):
    folder = "node/sim/mutants"
    seeds = range(900_001, 901_001)
    batch = 10

    def build(self) -> None:
        subprocess.check_call([ROOT / self.folder / "build.py", self.program])

    def find(self, bug: Bug, seeds: range) -> int | None:
        def violating(among: range, *flags: str) -> list[int]:
            pattern = r"(?m)^FAIL seed=(\d+) "
            return [int(seed) for seed in re.findall(pattern, self.run("fuzz", among, *flags))]

        for seed in violating(seeds, f"--mutant={bug.name}"):
            if not violating(range(seed, seed + 1)):
                return seed
            print(f"  seed {seed} fails without a mutant, and is skipped", file=sys.stderr)
        return None


SIMULATORS: dict[str, type[Simulator]] = {"sim": ProtocolSimulator, "node": NodeSimulator}


def write_seed(table: Path, name: str, seed: int) -> None:
    """Replaces or adds the line. The table is read again, since a search takes long."""
    lines = table.read_text().splitlines(keepends=True)
    at = lines.index(f"bug: {name}\n")
    while not lines[at].startswith(("seed: ", "@@ ")):
        at += 1
    lines[at : at + lines[at].startswith("seed: ")] = [f"seed: {seed}\n"]
    table.write_text("".join(lines))


def renew(simulator: Simulator, table: Path, bug: Bug, seeds: range) -> int | None:
    """Returns the seed that the table now has, or None if the mutant survives."""
    if "seed" in bug.words:
        current = int(bug.words["seed"])
        if simulator.find(bug, range(current, current + 1)) is not None:
            return current
    for tried in range(0, len(seeds), simulator.batch):
        print(f"  {bug.name}: searching, {tried} of {len(seeds)} seeds tried", file=sys.stderr)
        seed = simulator.find(bug, seeds[tried : tried + simulator.batch])
        if seed is not None:
            write_seed(table, bug.name, seed)
            return seed
    return None


def select(kinds: list[str], names: list[str]) -> list[tuple[str, Path, Bug]]:
    """The named mutants, or else all that have a seed, each with its simulator and its table."""
    selected = [(kind, table, bug)
                for kind in kinds
                for table in sorted((ROOT / SIMULATORS[kind].folder).glob("*.diff"))
                for bug in read_table(str(table))
                if (bug.name in names if names else "seed" in bug.words)]
    if unknown := set(names) - {bug.name for _, _, bug in selected}:
        raise Refused(f"unknown mutant {min(unknown)}; see the .diff files in "
                      + " and ".join(SIMULATORS[kind].folder for kind in kinds))
    return selected


def renew_all(flags: argparse.Namespace, scratch: Path) -> int:
    selected = select([flags.simulator] if flags.simulator else list(SIMULATORS), flags.mutants)
    survivors = []
    for number, (kind, table, bug) in enumerate(selected, 1):
        simulator = SIMULATORS[kind]((flags.program or scratch / kind).absolute())
        if not flags.program and not simulator.program.exists():
            simulator.build()
        seed = renew(simulator, table, bug, simulator.seeds[: flags.seeds])
        if seed is None:
            survivors.append(bug.name)
            result = "SURVIVED"
        else:
            result = f"seed {seed} " + ("kept" if str(seed) == bug.words.get("seed") else "written")
        print(f"[{number}/{len(selected)}] {bug.name}: {result}", flush=True)
    print(f"mutants={len(selected)} survived={len(survivors)}", *survivors)
    return 1 if survivors else 0


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("mutants", nargs="*", metavar="MUTANT",
                        help="only these; one without a `seed:` line gets it")
    parser.add_argument("--simulator", choices=SIMULATORS, help="only //sim, or only //node/sim")
    parser.add_argument("--program", type=Path, help="use this build of --simulator")
    parser.add_argument("--seeds", type=int, metavar="N",
                        help="end each search early, after N seeds; 0 only checks the current ones")
    flags = parser.parse_intermixed_args(arguments)
    if flags.program and not flags.simulator:
        parser.error("--program: also pass --simulator, to say which one it is")
    if flags.seeds is not None and flags.seeds < 0:
        parser.error("--seeds: must be at least 0")
    try:
        with tempfile.TemporaryDirectory() as scratch:
            return renew_all(flags, Path(scratch))
    except (Refused, OSError, subprocess.CalledProcessError) as error:
        print(f"renew_seeds.py: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        print("renew_seeds.py: interrupted; the seeds found so far are written", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

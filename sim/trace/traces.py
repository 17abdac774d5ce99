"""What the tests of traces share. They run in the runfiles of the workspace."""

import re
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterable
from pathlib import Path

sys.path.insert(0, 'spec')
import validate  # pylint: disable=wrong-import-position

SIM = Path('sim/sim').resolve()


def fuzz(mode: str, folder: Path, seeds: int, *flags: str, first_seed: int = 1) -> list[str]:
    """Traces of so many seeds, in `folder`; a planted bug may make them fail."""
    subprocess.run([SIM, 'fuzz', f'--seeds={seeds}', f'--first_seed={first_seed}', f'--mode={mode}',
                    f'--traces={folder}', *flags], check=False, capture_output=True)
    return [str(path) for path in sorted(folder.glob('*.ndjson'))]


class ValidatorTest(unittest.TestCase):
    """Has a folder of its own, and fails where nothing can be validated."""

    def setUp(self) -> None:
        absent = validate.why_absent()
        if absent:
            self.fail(f'nothing was checked: {absent}')
        scratch = tempfile.TemporaryDirectory()
        self.addCleanup(scratch.cleanup)
        self.scratch = Path(scratch.name)

    def assert_catches(self, mode: str, mutants: Iterable[str], batches: Iterable[int]) -> None:
        """A trace of each mutant is refused. Only the uncaught ones run the next batch of seeds."""
        left = set(mutants)
        first = 1
        for seeds in batches:
            paths = []
            for mutant in sorted(left):
                folder = self.scratch / f'{mutant}.{first}'
                paths += fuzz(mode, folder, seeds, f'--mutant={mutant}', first_seed=first)
            told: list[str] = []
            validate.check(paths, told.append, refusals_shown=100_000, mode=mode)
            left -= set(re.findall(r'/(\w+)\.\d+/seed-', '\n'.join(told)))
            if not left:
                return
            first += seeds
        self.fail(f'never refused: {sorted(left)}')

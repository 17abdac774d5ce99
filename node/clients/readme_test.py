#!/usr/bin/env python3.15
"""The README names every library that is tried, and no other, and every program is tried."""

import re
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
import try_clients  # noqa: E402

HERE = Path(__file__).resolve().parent


class Readme(unittest.TestCase):

    def test_the_table_is_what_is_tried(self) -> None:
        table = (HERE / 'README.md').read_text().partition('| libraries |\n|---|---|\n')[2]
        rows = re.findall(r'^\|.*\| (.*) \|$', table.partition('\n\n')[0], re.MULTILINE)
        self.assertEqual(', '.join(rows).split(', '),
                         [library.name for library in try_clients.LIBRARIES])

    def test_each_program_is_tried(self) -> None:
        source = (HERE / 'try_clients.py').read_text()
        for path in (HERE / 'programs').iterdir():
            self.assertIn(path.name, source)


if __name__ == '__main__':
    unittest.main()

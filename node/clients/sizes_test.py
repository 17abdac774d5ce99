#!/usr/bin/env python3.15
"""`init` and `check` warn of sizes that contradict each other, and accept them."""

import subprocess
import tempfile
import unittest
from pathlib import Path

ENDPOINTS = ['--mode=ordered', '--endpoints=1']


class SizesTest(unittest.TestCase):

    def warnings(self, *words: str) -> list[str]:
        done = subprocess.run(['node/distdb', *words], capture_output=True, text=True, check=True)
        return [line for line in done.stderr.splitlines() if line.startswith('Warning')]

    def init(self, *flags: str) -> list[str]:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        return self.warnings('init', f'--dir={self.folder}', *flags)

    def check(self) -> list[str]:
        return self.warnings('check', f'{self.folder}/node-1.textproto')

    def test_both_commands_name_a_contradiction(self) -> None:
        for flags, what in (
                ([*ENDPOINTS, '--memory_max=64MiB', '--quota=1GiB'],
                 "64 MiB cannot hold the endpoints' initial quota of 1024 MiB"),
                ([*ENDPOINTS, '--quota=1MiB'], 'quota of 1 MiB cannot hold one value'),
                (['--memory_max=8MiB', '--value_max=16MiB'], '8 MiB cannot hold one value'),
                (['--memory_max=1000000GiB'], 'that this machine provides')):
            warnings = self.init(*flags)
            self.assertEqual(len(warnings), 1, flags)
            self.assertIn(what, warnings[0])
            self.assertEqual(self.check(), warnings)

    def test_sizes_that_fit_get_no_warning(self) -> None:
        for flags in (['--mode=raft'], ENDPOINTS, [*ENDPOINTS, '--memory_max=64MiB'],
                      ['--kubernetes'], ['--hosts=db.example', '--memory_max=1000000GiB']):
            self.assertEqual(self.init(*flags) + self.check(), [], flags)

    def test_check_names_a_data_directory_that_is_none(self) -> None:
        self.init('--mode=raft')
        (self.folder / 'file').touch()
        for path in 'file', 'file/below':
            self.assertIn('is no directory that this user can write', self.warnings(
                'check', f'{self.folder}/node-1.textproto', f'--data_dir={self.folder}/{path}')[0])

    def test_a_pods_volume_holds_three_times_its_data(self) -> None:
        for flags, mebibytes in ((['--mode=raft'], 8 << 10),
                                 (['--memory_max=16GiB'], 48 << 10),
                                 (['--memory_max=64MiB', '--storage=1GiB'], 1 << 10)):
            self.assertEqual(self.init('--kubernetes', *flags), [])
            self.assertRegex((self.folder / 'kubernetes.yaml').read_text(),
                             f'storage: "?{mebibytes}Mi')
        warnings = self.init('--kubernetes', '--memory_max=16GiB', '--storage=8GiB')
        self.assertIn('repeat init with --storage=48GiB', ''.join(warnings))


if __name__ == '__main__':
    unittest.main()

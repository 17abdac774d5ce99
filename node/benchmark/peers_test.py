#!/usr/bin/env python3.15
"""A comparison that leaves out a system does not pass."""

import subprocess
import sys
import unittest


class PeersTest(unittest.TestCase):

    def test_a_skipped_system_makes_the_run_incomplete(self) -> None:
        done = subprocess.run([sys.executable, '-B', 'node/benchmark/peers.py', '--only=redis'],
                              env={'PATH': ''}, capture_output=True, text=True, check=False)
        self.assertIn('skipped: redis-server', done.stderr)
        self.assertEqual(done.returncode, 3)


if __name__ == '__main__':
    unittest.main()

#!/usr/bin/env python3.15
"""Runs the `sh` blocks of TUTORIAL.md, and waits for the lines of its `text` blocks."""

import re
import shlex
import signal
import subprocess
import unittest
from pathlib import Path

from endpoint_cluster import wait_for
from launcher import PATIENCE, Nodes

PROGRAMS = {'//node:distdb': 'node/distdb', '//sim': 'sim/sim', '//spec:tlc': 'spec/tlc'}
COMMAND = 9  # The process of `members add`, beside those of the nodes.


class TutorialTest(unittest.TestCase):
    def setUp(self):
        self.nodes = self.enterContext(Nodes('node/distdb'))
        self.port = 'PORT'
        self.printed = ''

    def logs(self):
        return ''.join(log.read_text() for log in sorted(self.nodes.folder.glob('*.log')))

    def pkill(self, words):
        """Signals only this test's own processes."""
        matches = [node for node, process in self.nodes.processes.items()
                   if words[-1] in ' '.join(process.args)]
        self.assertTrue(matches)
        for node in matches:
            if words[1] == '-f':
                self.nodes.end(node)
                wait_for('its peers', lambda n=node: self.logs().count(f'node {n} is down') >= 3)
                continue
            log = self.nodes.log(node)
            changes = log.read_text().count('debug log')
            self.nodes.processes[node].send_signal(signal.Signals['SIG' + words[1][1:]])
            wait_for('the signal', lambda f=log, n=changes: f.read_text().count('debug log') > n)

    def run_line(self, line):
        words = shlex.split(
            line.replace('/tmp/tutorial', str(self.nodes.folder / 'c')).replace('PORT', self.port))
        if words[0] == 'pkill':
            self.pkill(words)
            return
        self.assertEqual(words[:2] + words[3:4], ['./bazelw', 'run', '--'])
        command = [PROGRAMS[words[2]], *words[4:]]
        if command[1] == 'serve':
            self.nodes.spawn(int(re.search(r'node-(\d)', line)[1]), command)
            return
        if words[2] == '//node:distdb' and command[1] != 'init':
            # A reader is slower than the nodes are to connect.
            up = f'{len(self.nodes.processes)} of 4 nodes up'
            wait_for(up, lambda: up in self.nodes.run('status', words[-1]).stdout)
        if command[1] == 'members':
            self.nodes.spawn(COMMAND, command)
        else:
            self.printed += subprocess.run(command, stdout=subprocess.PIPE, text=True,
                                           check=True).stdout

    def expect(self, line):
        pattern = re.escape(line).replace('…', r'\d+').replace('PORT', r'(\d+)')
        read = self.nodes.log(1).read_text if 'PORT' in line else self.logs
        wait_for(line, lambda: re.search(pattern, read()))
        if 'PORT' in line:
            self.port = re.search(pattern, read())[1]

    def test_its_commands_work_as_written(self):
        page = Path('TUTORIAL.md').read_text(encoding='utf-8')
        try:
            for kind, block in re.findall(r'^```(\w*)\n(.*?)^```', page, re.DOTALL | re.MULTILINE):
                for line in block.splitlines():
                    {'sh': self.run_line, 'text': self.expect}[kind](line)
        finally:
            print(self.logs())
        self.assertEqual(self.nodes.processes[COMMAND].wait(PATIENCE), 0)
        self.assertRegex(self.printed, r'1:1\n1:2\nalice\n1:3\nname\W+alice\n1:4\n1:5\n')
        self.assertIn('expected=met', self.printed)


if __name__ == '__main__':
    unittest.main()

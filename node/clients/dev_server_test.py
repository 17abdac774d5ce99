#!/usr/bin/env python3.15
"""`distdb serve --dev` serves a bare etcdctl and redis-cli, in a network namespace of its own."""

import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

from launcher import PATIENCE, Nodes

INSIDE = 'DISTDB_IN_NAMESPACE'


def client(*words):
    return subprocess.run(words, capture_output=True, text=True, check=False,
                          timeout=PATIENCE).stdout.strip()


class DevServer(Nodes):

    def command(self, node):
        return ['env', f'TMPDIR={self.folder}', self.program, 'serve', '--dev']

    def serves(self, node):
        return client('redis-cli', 'EXISTS', 'name') in ('0', '1')


class DevServerTest(unittest.TestCase):

    def setUp(self):
        self.server = self.enterContext(DevServer('node/distdb'))

    def start(self, *flags):
        self.server.start(1, *flags)
        self.server.wait_for(1)

    def test_both_apis_answer_at_their_usual_ports_on_loopback(self):
        self.start()
        self.assertEqual(client('etcdctl', 'put', 'name', 'alice'), 'OK')
        self.assertEqual(client('redis-cli', 'GET', 'name'), 'alice')
        self.assertIn('mode: ordered', client('redis-cli', 'DISTDB.STATUS'))
        listening = client('ss', '--listening', '--tcp', '--numeric', '--no-header').splitlines()
        self.assertEqual({line.split()[3].split(':')[0] for line in listening}, {'127.0.0.1'})

    def test_it_names_its_temporary_data_and_deletes_it(self):
        self.start()
        data = Path(re.findall(r'Its data is in (\S+),', self.server.last_words(1))[0])
        self.assertTrue(any(data.glob('node-1/log-*')))
        self.server.end(1)
        self.assertFalse(data.exists())

    def test_a_data_dir_keeps_the_data(self):
        flag = f'--data_dir={self.server.folder}/new/data'
        self.start(flag)
        self.assertEqual(client('redis-cli', 'SET', 'name', 'alice'), 'OK')
        self.server.end(1)
        self.start(flag)
        self.assertEqual(client('etcdctl', 'get', 'name', '--print-value-only'), 'alice')

    def test_it_refuses_other_clusters_and_other_interfaces(self):
        self.server.operate('init', '--nodes=1')
        for flag in (f'--data_dir={self.server.data}', f'--config={self.server.config(1)}',
                     '--listen_host=0.0.0.0', '--mode=raft'):
            done = self.server.run('serve', '--dev', flag)
            self.assertEqual(done.returncode, 2, flag)
            self.assertIn(flag.split('=')[0], done.stderr)


if __name__ == '__main__':
    if INSIDE not in os.environ:
        os.environ.update({INSIDE: '1', 'ETCDCTL_API': '3'})
        os.environ['PATH'] += ':/usr/sbin'
        os.execvp('unshare', ['unshare', '--net', sys.executable, *sys.argv])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    unittest.main()

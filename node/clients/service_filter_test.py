#!/usr/bin/env python3.15
"""A node works under the system call filter of distdb.service, which kills it for any other call.

With `--filter nowait|blocking COMMAND...` this file runs COMMAND under that filter.
"""

import ctypes
import errno
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

from etcd_servers import Distdb

DISTDB = 'node/distdb'
UNIT = Path('node/distdb.service')
# The actions of <seccomp.h>.
KILL_PROCESS = 0x80000000
ERRNO = 0x00050000
ALLOW = 0x7fff0000
SECCOMP = ctypes.CDLL('libseccomp.so.2')
SECCOMP.seccomp_init.restype = ctypes.c_void_p


def number_of(name):
    """Negative unless this architecture has such a system call."""
    return SECCOMP.seccomp_syscall_resolve_name(name.encode())


def calls_of(name):
    """Expands one of systemd's groups, such as @default."""
    if not name.startswith('@'):
        return {name}
    listing = subprocess.run(['systemd-analyze', 'syscall-filter', name], check=True, text=True,
                             capture_output=True, env={**os.environ, 'SYSTEMD_COLORS': '0'}).stdout
    return set().union(*map(calls_of, re.findall(r'(?m)^ +([@\w-]+)$', listing)))


def allowed_calls():
    [names] = re.findall(r'(?m)^SystemCallFilter=(.*)', UNIT.read_text())
    return set().union(*map(calls_of, ['@default', *names.split()]))


def run_filtered(has_nowait, command):
    """overlayfs and ZFS refuse a read with RWF_NOWAIT, so the node takes other calls there."""
    actions = dict.fromkeys(allowed_calls(), ALLOW)
    if not has_nowait:
        assert 'preadv2' in actions
        actions['preadv2'] = ERRNO | errno.EOPNOTSUPP
    context = ctypes.c_void_p(SECCOMP.seccomp_init(ctypes.c_uint32(KILL_PROCESS)))
    for name, action in actions.items():
        if (number := number_of(name)) >= 0:
            assert SECCOMP.seccomp_rule_add(context, ctypes.c_uint32(action), number, 0) == 0
    assert SECCOMP.seccomp_load(context) == 0
    os.execv(command[0], command)


class FilteredNodes(Distdb):
    parent = None  # On a disk, unlike /dev/shm.
    reads = 'nowait'

    def command(self, node):
        return [sys.executable, __file__, '--filter', self.reads, *super().command(node),
                '--segment_size=1MiB', '--snapshot_log=1MiB']


class ServiceFilterTest(unittest.TestCase):

    def exercise(self, nodes):
        """Long values, snapshots of the log, a reload, a backup, a restart and a state transfer."""
        value = 'v' * 100_000
        address = f'--addr=127.0.0.1:{nodes.base}'
        for number in range(30):
            nodes.output('put', f'key/{number}', value, address)
        self.assertTrue(nodes.output('get', 'key/0', address) == value + '\n')
        nodes.output('reload', str(nodes.processes[0].pid))
        nodes.output('backup', f'{nodes.folder}/backup', address)
        for loses_disk in False, True:
            process = nodes.processes[0]
            nodes.end(0)
            self.assertEqual(process.returncode, 0)
            if loses_disk:
                nodes.lose_disk(0)
            nodes.start(0)
            nodes.wait_for(0)
            self.assertTrue(nodes.output('get', 'key/1', address) == value + '\n')
        self.assertTrue(all(map(nodes.is_up, nodes.processes)))

    def test_nodes_work_with_and_without_nonblocking_reads(self):
        for reads in 'nowait', 'blocking':
            with self.subTest(reads):
                nodes = FilteredNodes(DISTDB, 3)
                nodes.reads = reads
                with nodes:
                    self.exercise(nodes)

    def test_the_program_imports_no_system_call_that_the_filter_forbids(self):
        """This also covers the paths that the other test does not reach."""
        symbols = subprocess.run(['nm', '--dynamic', '--undefined-only', DISTDB], check=True,
                                 capture_output=True, text=True).stdout
        imported = {name for name in re.findall(r' U (\w+)', symbols) if number_of(name) >= 0}
        self.assertIn('fallocate', imported)
        self.assertEqual(imported - allowed_calls(), set())


if __name__ == '__main__':
    if sys.argv[1:2] == ['--filter']:
        run_filtered(sys.argv[2] == 'nowait', sys.argv[3:])
    unittest.main()

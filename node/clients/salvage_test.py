#!/usr/bin/env python3.15
"""`distdb backup --data_dir` and `--skip_damaged` save what is intact, and name the rest.

With DISTDB_EVERY_RECORD=1 it damages every record in turn, instead of the last two of each kind.
"""

import base64
import collections
import contextlib
import json
import os
import re
import socket
import struct
import unittest
import urllib.error
import urllib.request

from etcd_servers import Distdb
from launcher import PATIENCE

SEGMENT_HEADER = 60
FRAME_HEADER = 20
EVERY_RECORD = bool(os.getenv('DISTDB_EVERY_RECORD'))
SKIP = '--skip_damaged'


def value_of(key, size=1000):
    return f'<{key}>'.ljust(size, '.')


def entries_of(backup):
    """The kind, key and value of each (node/backup/file.h and page.h)."""
    at = 36
    while size := struct.unpack_from('<I', backup, at)[0]:
        at += 8
        end = at + size
        while at < end:
            kind, key, value = struct.unpack_from('<BII', backup, at)
            at += 9 + key + value
            yield kind, backup[at - value - key:at - value].decode(), backup[at - value:at]


def frames_of(segment):
    """The offset, size and record kind of each (core/log/README.md)."""
    data = segment.read_bytes()
    at = SEGMENT_HEADER
    while size := int.from_bytes(data[at:at + 4], 'little'):
        yield at, size, data[at + FRAME_HEADER] & 127
        at += FRAME_HEADER + size


def flipped(at):
    return lambda data: data[:at] + bytes([data[at] ^ 1]) + data[at + 1:]


@contextlib.contextmanager
def damaged(file, change):
    """Without a change, the file is removed."""
    intact = file.read_bytes()
    if change:
        with file.open('r+b') as opened:
            opened.write(change(intact))
            opened.truncate()
    else:
        file.unlink()
    try:
        yield
    finally:
        file.write_bytes(intact)


class Backup:

    def __init__(self, cluster, *flags):
        path = cluster.folder / 'saved'
        path.unlink(missing_ok=True)
        done = cluster.run('backup', str(path), *flags)
        self.code = done.returncode
        self.report = done.stderr + done.stdout
        self.entries = list(entries_of(path.read_bytes())) if path.exists() else []
        self.values = {key: value[24 if kind == 4 else 0:].decode()
                       for kind, key, value in self.entries if kind in (1, 4)}

    def names(self, key):
        """By itself, or by a range of keys."""
        ranges = re.findall(r'snapshot\'s keys(?: after "(.*?)")?(?: before "(.*?)")?', self.report)
        return (f'key "{key}"' in self.report
                or any(low < key < (high or '~') for low, high in ranges))


class Cluster(Distdb):

    def __init__(self, mode='raft', nodes=1):
        super().__init__('node/distdb', nodes, mode=mode)
        self.directory = self.data / 'node-1'

    def prepare(self):
        super().prepare()
        for node in range(len(self.ports)):
            self.configure(node, 'segment_bytes: 65536 snapshot_log_bytes: 65536\n')

    def redis(self, *commands):
        with socket.create_connection(('127.0.0.1', self.base), PATIENCE) as link:
            for command in commands:
                link.sendall(command.encode() + b'\r\n')
                reply = link.recv(1000)
                assert reply[:1] in (b'+', b':'), reply

    def etcd(self, method, **fields):
        urllib.request.urlopen(f'{self.urls[0]}/v3/{method}', json.dumps(fields).encode(),
                               PATIENCE).close()

    def fill(self):
        """Enough for retired segments, and for a snapshot of several records."""
        for write in range(90):
            keys = [f'k{write:03}/{i}' for i in range(8)]
            self.redis('MSET ' + ' '.join(f'{key} {value_of(key, 1000 if i % 2 else 300)}'
                                          for i, key in enumerate(keys)))

    def stop(self):
        for node in list(self.processes):
            self.kill(node)

    def online(self, *flags):
        return Backup(self, f'--addr=127.0.0.1:{self.base}', *flags)

    def offline(self, *flags):
        stale = ['--stale'] * (len(self.ports) > 1)
        return Backup(self, f'--data_dir={self.directory}', *stale, *flags)

    def segments(self):
        return sorted(self.directory.glob('log-*'))

    def damaged_value(self, key):
        mark = f'<{key}>'.encode()
        file = next(each for each in self.segments() if mark in each.read_bytes())
        return damaged(file, flipped(file.read_bytes().index(mark) + 100))

    def files(self):
        return {file: (file.stat().st_mtime_ns, file.is_file() and file.read_bytes())
                for file in (self.directory, *self.directory.iterdir())}


class SalvageTest(unittest.TestCase):

    def salvage(self, cluster, whole, file, change):
        """Returns the backup, and the keys that it lacks."""
        with damaged(file, change):
            saved = cluster.offline(SKIP)
        self.assertEqual(saved.code, 0, saved.report)
        self.assertTrue(saved.values.items() <= whole.values.items(), saved.report)
        lost = whole.values.keys() - saved.values.keys()
        if lost:
            self.assertRegex(saved.report, '(but|and) incomplete')
        if not re.search('Missing: (log index|write|any)', saved.report):
            self.assertEqual([key for key in lost if not saved.names(key)], [], saved.report)
        return saved, lost

    def check_files(self, cluster, whole):
        def expect_whole(file, change):
            saved, _ = self.salvage(cluster, whole, file, change)
            self.assertTrue(saved.entries == whole.entries, saved.report)

        for change in (None, flipped(30), flipped(4096 + 30), lambda data: bytes(len(data))):
            expect_whole(cluster.directory / 'log.synced', change)
        with damaged(cluster.directory / 'log.synced', None):
            self.salvage(cluster, whole, cluster.segments()[-1], None)
        for file in cluster.segments():
            with self.subTest(file=file.name):
                expect_whole(file, lambda data: bytes(SEGMENT_HEADER) + data[SEGMENT_HEADER:])
                for change in (None, lambda data: data[:9000],
                               lambda data: bytes(512) + data[512:]):
                    self.salvage(cluster, whole, file, change)

    def check_records(self, cluster, whole):
        by_kind = collections.defaultdict(list)
        for file in cluster.segments():
            for at, size, kind in frames_of(file):
                by_kind[kind].append((file, at, size))
        for kind, frames in by_kind.items():
            for file, at, size in frames[0 if EVERY_RECORD else -2:]:
                with self.subTest(kind=kind, file=file.name, at=at):
                    saved, _ = self.salvage(cluster, whole, file, flipped(at + at % FRAME_HEADER))
                    self.assertEqual(saved.values, whole.values)
                    record = file.read_bytes()[at + FRAME_HEADER:][:size]
                    for offset in (0, size // 2) if EVERY_RECORD else (size // 2,):
                        saved, lost = self.salvage(cluster, whole, file,
                                                   flipped(at + FRAME_HEADER + offset))
                        self.assertEqual([key for key in lost if key.encode() not in record], [],
                                         saved.report)

    def check_mode(self, mode, nodes):
        cluster = self.enterContext(Cluster(mode, nodes))
        if mode == 'ordered':
            cluster.operate('grant', 'app', '--nodes=1,2,3,4', '--prefix=')
        if mode == 'raft':
            cluster.etcd('auth/user/add', name='app', options={'no_password': True})
        if mode in ('raft', 'ordered'):
            cluster.etcd('lease/grant', TTL=100_000, ID=9)
            cluster.etcd('kv/put', key=base64.b64encode(b'leased').decode(), lease=9)
        cluster.redis('SET gone 1', 'DEL gone')
        cluster.fill()
        if mode in ('raft', 'ordered'):
            cluster.operate('lead', '2')
        # The second write proves that the first one was synced.
        cluster.redis('SET last 1', 'SET last 1')
        whole = cluster.online()
        self.assertGreater(len(whole.values), 720, whole.report)
        cluster.stop()
        (cluster.directory / 'key.pem').unlink()
        before = cluster.files()
        saved = cluster.offline()
        self.assertTrue(saved.entries == whole.entries, saved.report)
        self.assertTrue(cluster.files() == before)
        self.check_files(cluster, whole)
        self.check_records(cluster, whole)

    def test_damage_costs_only_its_record_in_mode_raft(self):
        self.check_mode('raft', 3)

    def test_damage_costs_only_its_record_in_mode_ordered(self):
        self.check_mode('ordered', 4)

    def test_damage_costs_only_its_record_in_mode_bracha(self):
        self.check_mode('bracha', 4)

    def test_damage_costs_only_its_record_in_mode_broadcast(self):
        self.check_mode('broadcast', 2)

    def test_retired_segments_make_up_for_a_damaged_snapshot(self):
        index_record = 20
        cluster = self.enterContext(Cluster())
        for key in range(150):
            cluster.redis(f'SET {key} {value_of(key, 4000)}')
        whole = cluster.online()
        cluster.stop()
        indexes = [(file, at + size // 2) for file in cluster.segments()
                   for at, size, kind in frames_of(file) if kind == index_record]
        self.assertGreater(len(indexes), 1)
        for file, at in indexes:
            saved, lost = self.salvage(cluster, whole, file, flipped(at + FRAME_HEADER))
            self.assertEqual(lost, set(), saved.report)

    def expect_refusal(self, backup, key):
        self.assertEqual((backup.code, backup.entries), (1, []), backup.report)
        self.assertIn(f'"{key}"', backup.report)
        self.assertIn(SKIP, backup.report)

    def test_a_running_node_skips_a_damaged_value_only_on_request(self):
        cluster = self.enterContext(Cluster())
        cluster.redis(f'MSET a {value_of("a")} b {value_of("b")}')
        self.assertIn('in use by a running node', cluster.offline().report)
        with cluster.damaged_value('a'):
            self.expect_refusal(cluster.online(), 'a')
            saved = cluster.online(SKIP)
            self.assertIn('but incomplete', cluster.operate(
                'backup', str(cluster.folder / 'etcd'), '--format=etcd', SKIP))
        self.assertEqual(saved.values, {'b': value_of('b')})
        self.assertIn('Missing: key "a"', saved.report)

    def test_the_status_names_damaged_keys_only_to_who_may_read_them(self):
        cluster = self.enterContext(Cluster())
        cluster.redis(*(f'SET secret{i} {value_of(f"secret{i}")}' for i in range(10)))

        def status(user):
            with socket.create_connection(('127.0.0.1', cluster.base), PATIENCE) as link:
                link.sendall(f'AUTH {user} password\r\nDISTDB.STATUS\r\nQUIT\r\n'.encode())
                return link.makefile().read()

        with contextlib.ExitStack() as stack:
            urllib.request.urlopen(cluster.urls[0] + '/readyz').close()
            for i in range(10):
                stack.enter_context(cluster.damaged_value(f'secret{i}'))
            cluster.online(SKIP)
            with self.assertRaisesRegex(urllib.error.HTTPError, '503'):
                urllib.request.urlopen(cluster.urls[0] + '/readyz')
            for user in 'root', 'guest':
                cluster.etcd('auth/user/add', name=user, password='password')
            cluster.etcd('auth/user/grant', user='root', role='root')
            cluster.etcd('auth/enable')
            self.assertRegex(status('root'), 'keys_damaged: "secret0"')
            self.assertIn('values_damaged: 10', status('guest'))
            self.assertNotIn('secret', status('guest') + status('nobody'))

    def test_writes_that_may_depend_on_a_lost_entry_are_named(self):
        cluster = self.enterContext(Cluster(nodes=3))
        cluster.redis('INCR early', f'SET a {value_of("a")}', 'INCR late', 'SET b 1')
        cluster.stop()
        with cluster.damaged_value('a'):
            self.expect_refusal(cluster.offline(), 'a')
            saved = cluster.offline(SKIP)
        self.assertEqual(saved.values, {'early': '1', 'late': '1', 'b': '1'})
        self.assertRegex(saved.report, r'Missing: log index \d+\n')
        self.assertEqual(re.findall('Possibly wrong.*"(.*)"', saved.report), ['late'])

    def test_a_value_computed_from_a_damaged_one_is_left_out(self):
        cluster = self.enterContext(Cluster())
        cluster.redis(f'SET a {value_of("a")}')
        cluster.fill()
        cluster.stop()
        config = cluster.config(0)
        config.write_text(config.read_text().replace('snapshot_log_bytes: 65536', ''))
        cluster.start_all()
        cluster.redis('APPEND a more', 'RENAME a b', 'SET c 1')
        cluster.stop()
        with cluster.damaged_value('a'):
            self.expect_refusal(cluster.offline(), 'a')
            saved = cluster.offline(SKIP)
        self.assertEqual(saved.values.keys() & {'a', 'b', 'c'}, {'c'})
        self.assertIn('Missing: key "b"', saved.report)

    def test_a_node_that_was_killed_while_it_moved_its_log_aside_recovers(self):
        cluster = self.enterContext(Cluster(nodes=3))
        cluster.redis('SET a 1')
        cluster.kill(0)
        (cluster.directory / 'log.synced').rename(cluster.directory / 'log.abandoned')
        cluster.start(0)
        cluster.wait_for(0)
        self.assertEqual(cluster.online().values, {'a': '1'})
        self.assertFalse((cluster.directory / 'log.abandoned').exists())

    def test_a_moved_directory_needs_the_configuration_of_any_member(self):
        cluster = self.enterContext(Cluster(nodes=3))
        cluster.redis('SET a 1')
        cluster.stop()
        cluster.directory = cluster.directory.rename(cluster.folder / 'moved')
        self.assertIn('--config=FILE', cluster.offline().report)
        self.assertEqual(cluster.offline(f'--config={cluster.config(1)}').values, {'a': '1'})


if __name__ == '__main__':
    unittest.main()

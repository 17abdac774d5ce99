#!/usr/bin/env python3.15
"""`distdb undo` against real nodes, as etcd's JSON API and a watcher see it."""

import base64
import datetime
import json
import os
import re
import signal
import subprocess
import unittest
import urllib.request
from collections.abc import Iterator
from typing import Any

from endpoint_cluster import EndpointCluster, wait_for
from etcd_servers import PATIENCE, Distdb

DISTDB = 'node/distdb'


def encoded(text: str) -> str:
    return base64.b64encode(text.encode('latin-1')).decode()


def decoded(text: str) -> str:
    return base64.b64decode(text).decode('latin-1')


def prefix_range(prefix: str) -> dict[str, Any]:
    return {'key': encoded(prefix), 'range_end': encoded(prefix[:-1] + chr(ord(prefix[-1]) + 1))}


class UndoTest(unittest.TestCase):
    servers: Distdb

    def start(self, mode: str = 'raft', nodes: int = 1) -> None:
        self.servers = Distdb(DISTDB, nodes, mode=mode)
        self.enterContext(self.servers)
        self.asked = 0

    def post(self, method: str, **fields: object) -> Any:
        url = f'{self.servers.urls[self.asked]}/v3/{method}'
        return urllib.request.urlopen(url, json.dumps(fields).encode(), timeout=PATIENCE)

    def call(self, method: str, **fields: object) -> dict[str, Any]:
        with self.post(method, **fields) as answer:
            return dict(json.load(answer))

    def put(self, key: str, value: str, lease: int = 0) -> int:
        answer = self.call('kv/put', key=encoded(key), value=encoded(value), lease=lease)
        return int(answer['header']['revision'])

    def delete(self, prefix: str) -> int:
        return int(self.call('kv/deleterange', **prefix_range(prefix))['header']['revision'])

    def read(self, prefix: str) -> dict[str, str]:
        return {decoded(kv['key']): decoded(kv.get('value', ''))
                for kv in self.call('kv/range', **prefix_range(prefix)).get('kvs', [])}

    def watch(self, prefix: str) -> Iterator[tuple[str, str | None]]:
        """The keys and values of all later events; None for a delete."""
        stream = self.enterContext(self.post('watch', create_request=prefix_range(prefix)))
        self.assertTrue(json.loads(stream.readline())['result']['created'])
        return ((decoded(event['kv']['key']),
                 None if event.get('type') == 'DELETE' else decoded(event['kv']['value']))
                for line in stream for event in json.loads(line)['result'].get('events', []))

    def command(self, *flags: str) -> list[str]:
        nodes = ','.join(f'127.0.0.1:{self.servers.base + node}'
                         for node in range(len(self.servers.ports)))
        return [DISTDB, 'undo', f'--addr={nodes}', *flags]

    def undo(self, code: int, *flags: str, password: str = '') -> tuple[list[str], str]:
        done = subprocess.run(self.command(*flags), capture_output=True, text=True, check=False,
                              timeout=PATIENCE, env={**os.environ, 'DISTDB_PASSWORD': password})
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout.splitlines(), done.stderr

    def redis(self, commands: str) -> str:
        return subprocess.run(['redis-cli', '-p', str(self.servers.base)], input=commands,
                              capture_output=True, text=True, check=True, timeout=PATIENCE).stdout

    def begin_long_undo(self) -> tuple['subprocess.Popen[str]', dict[str, str], int]:
        """Its output exceeds a pipe's capacity, so it cannot finish until that is read."""
        keys = {f'big/{number:04}' + 'k' * 200: 'v' * 1000 for number in range(2000)}
        puts = [{'request_put': {'key': encoded(key), 'value': encoded(value)}}
                for key, value in keys.items()]
        for first in range(0, len(puts), 100):
            self.call('kv/txn', success=puts[first:first + 100])
        revision = self.delete('big/')
        process = self.enterContext(subprocess.Popen(
            self.command('--prefix=big/', f'--to_revision={revision - 1}', '--yes'), text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        wait_for('the first page', lambda: self.read('big/0000'))
        return process, keys, revision

    def test_a_watcher_follows_an_undo_and_the_undo_of_that(self) -> None:
        self.start('ordered', 4)
        for key in ('app/back', 'app/deleted\xff\n', 'app/same', 'app/updated', 'other'):
            revision = self.put(key, 'old')
        old = self.read('app/')
        self.delete('app/deleted')
        for key in ('app/back', 'app/created', 'app/updated', 'other'):
            self.put(key, 'new')
        last = self.put('app/back', 'old')
        self.asked = 2
        new = self.read('app/')  # Else that node may lag, and the watch start too early.
        events = self.watch('app/')
        flags = ('--prefix=app/', f'--to_revision={revision}')

        shown, notes = self.undo(0, *flags)
        self.assertEqual(shown, ['delete\tapp/created', 'recreate\tapp/deleted\\377\\n',
                                 'restore\tapp/updated'])
        self.assertIn('1 to restore, 1 to recreate, 1 to delete, 0 to skip', notes)
        self.assertIn(f'--from_revision={last} --yes', notes)
        self.assertEqual(self.read('app/'), new)

        written, notes = self.undo(0, *flags, '--yes')
        self.assertEqual(written, shown)
        self.assertEqual([next(events) for _ in written],
                         [('app/created', None), ('app/deleted\xff\n', 'old'),
                          ('app/updated', 'old')])
        self.assertEqual((self.read('app/'), self.read('other')), (old, {'other': 'new'}))
        self.assertEqual(self.undo(0, *flags)[0], [])
        self.undo(0, '--prefix=app/', *re.findall(r'--to_revision=\d+', notes), '--yes')
        self.assertEqual(self.read('app/'), new)

    def test_what_cannot_be_undone_is_reported_and_blocks_nothing(self) -> None:
        self.start()
        for lease in (1, 2):
            self.call('lease/grant', ID=lease, TTL=600)
        for key, lease in (('a/conflict', 0), ('a/ended', 1), ('a/leased', 2), ('a/ttl', 0)):
            revision = self.put(key, 'old', lease)
        self.delete('a/')
        self.call('lease/revoke', ID=1)
        self.redis('SET a/ttl new EX 600')
        shown_at = self.put('a/conflict', 'new')
        self.put('a/conflict', 'newer')
        lines, _ = self.undo(1, '--prefix=a/', f'--to_revision={revision}',
                             f'--from_revision={shown_at}', '--yes')
        self.assertEqual(lines, [
            'skip\ta/conflict\tit has changed meanwhile', 'skip\ta/ended\tits lease has ended',
            'recreate\ta/leased',
            'skip\ta/ttl\tit has a Redis expiry, which a restore would remove'])
        self.assertEqual(self.read('a/'),
                         {'a/conflict': 'newer', 'a/leased': 'old', 'a/ttl': 'new'})
        self.call('lease/revoke', ID=2)
        self.assertNotIn('a/leased', self.read('a/'))

    def test_no_key_returns_without_its_expiry_also_after_a_restart(self) -> None:
        self.start()
        self.put('a/plain', 'old')
        self.redis('SET a/session secret EX 600')
        revision = self.put('other', '')
        self.redis('PEXPIRE a/session 1\nDEL a/plain')
        wait_for('the expiry', lambda: not self.read('a/'))
        flags = ('--prefix=a/', f'--to_revision={revision}')
        self.assertEqual(self.undo(0, *flags, '--assume_no_expiry')[0], [
            'recreate\ta/plain',
            'skip\ta/session\tit had a Redis expiry, and would return without one'])

        def is_unknown_after_a_restart() -> bool:
            self.put('other', 'v' * 1_000_000)
            self.servers.end(0)
            self.servers.start(0, '--snapshot_log=1MiB')
            self.servers.wait_for(0)
            return 'For 2 of the skipped keys' in self.undo(0, *flags)[1]

        wait_for('a snapshot', is_unknown_after_a_restart)
        self.assertIn('--assume_no_expiry', self.undo(1, *flags, '--yes')[1])
        self.assertEqual(self.read('a/'), {})
        self.undo(0, '--prefix=a/plain', flags[1], '--assume_no_expiry', '--yes')
        self.assertEqual(self.read('a/'), {'a/plain': 'old'})

    def test_a_full_node_refuses_writes_until_the_operator_lowers_the_retention(self) -> None:
        for mode in 'raft', 'ordered':
            with self.subTest(mode):
                self.start(mode)
                self.set_memory_max(32)
                revision = self.put('a', 'good')
                self.assertIn('also pass --max_size', self.servers.run(
                    'retention', '--max_age=72h', f'--addr=127.0.0.1:{self.servers.base}').stderr)
                self.servers.operate('retention', '--max_size=1GiB')
                self.put('a', 'bad')
                # Values this short stay in memory.
                write = 'MSET' + ''.join(f' busy{key} {"v" * 380}' for key in range(250)) + '\n'
                self.assertIn('lower `distdb retention', self.redis(write * 400))
                old = self.call('kv/range', key=encoded('a'), revision=revision)
                self.assertEqual(decoded(old['kvs'][0]['value']), 'good')
                self.servers.operate('retention', '--max_size=4MiB')
                wait_for('room', lambda write=write: self.redis(write * 20) == 'OK\n' * 20)

    def test_values_of_the_largest_size_return(self) -> None:
        self.start()
        values = {'a/1': 'x' * 250_000, 'a/2' + 'k' * 60_000: 'y' * 2_000_000, 'a/3': 'z'}
        revision = max(self.put(key, value) for key, value in values.items())
        self.delete('a/')
        self.undo(0, '--prefix=', f'--to_revision={revision}', '--yes')
        self.assertTrue(self.read('a/') == values)

    def test_bad_input_gets_one_line_with_the_remedy(self) -> None:
        self.start()

        def expect(pattern: str, *flags: str) -> None:
            self.assertRegex(self.undo(2, *flags, '--yes')[1], rf'\Adistdb: .*{pattern}.*\n\Z')

        expect('no MVCC history yet', '--prefix=', '--to_revision=1')
        revision = max(self.put('a', value) for value in 'xyz')
        self.call('kv/compaction', revision=revision)
        expect(f'oldest revision is {revision}.*distdb retention', '--prefix=', '--to_revision=1')
        expect('in the future', '--prefix=', f'--to_revision={revision + 1}')
        expect('one --prefix', '--to_revision=1')
        expect('one --prefix', '--prefix=a', '--prefix=b', '--to_revision=1')
        expect('--to_revision is missing', '--prefix=')
        expect('--to_revision is not a valid revision', '--prefix=', '--to_revision=-1')
        expect('not a time in the past', '--prefix=', '--to_time=2999-01-01 10:00')
        expect('either', '--prefix=', '--to_time=2020-01-01 10:00', '--to_revision=1')
        expect('is before', '--prefix=', '--to_revision=3', '--from_revision=2')
        self.assertIn('EXECABORT', self.redis('MULTI\nDISTDB.UNDO a 1 2 a APPLY\nEXEC\n'))
        self.assertIn('from_revision', self.redis('DISTDB.UNDO a 1 0 a APPLY\n'))
        self.assertEqual(self.read('a'), {'a': 'z'})

    def test_a_mode_without_history_says_so(self) -> None:
        self.start('bracha')
        self.assertIn('--mode=raft', self.undo(1, '--prefix=', '--to_revision=1')[1])

    def test_it_goes_on_when_its_node_dies(self) -> None:
        self.start('ordered', 4)
        process, keys, _ = self.begin_long_undo()
        self.servers.end(0, signal.SIGKILL)
        lines, notes = process.communicate(timeout=PATIENCE)
        self.assertEqual(process.returncode, 0, notes)
        self.assertEqual([line.split('\t')[1] for line in lines.splitlines()], list(keys))
        self.asked = 1
        self.assertTrue(self.read('big/') == keys)

    def test_it_survives_a_compaction_and_then_a_kill(self) -> None:
        self.start()
        process, keys, revision = self.begin_long_undo()
        self.call('kv/compaction', revision=self.put('other', ''))
        process.kill()
        self.assertLess(len(self.read('big/')), len(keys))
        self.undo(0, '--prefix=big/', f'--to_revision={revision - 1}',
                  f'--from_revision={revision}', '--yes')
        self.assertTrue(self.read('big/') == keys)

    def set_memory_max(self, mib: int) -> None:
        self.servers.end(0)
        config = self.servers.config(0)
        config.write_text(re.sub(r'(?m)^memory_max.*$', '', config.read_text())
                          + f'memory_max: {mib << 20}\n')
        self.servers.start_all()

    def test_what_does_not_fit_is_refused_and_kept_until_it_does(self) -> None:
        for mode in 'raft', 'ordered':
            self.start(mode)
            self.set_memory_max(64)
            # Unlike long values, keys are in memory.
            revision = max(self.put(f'a/{number}' + 'k' * 50_000, 'v') for number in range(360))
            self.delete('a/')
            flags = ('--prefix=a/', f'--to_revision={revision}', '--assume_no_expiry')
            self.assertIn('raise memory_max', self.undo(1, *flags)[1])
            self.assertRegex(self.undo(1, *flags, '--yes')[1], 'memory_max.*nothing was written')
            self.assertEqual(self.read('a/'), {})
            self.set_memory_max(256)
            self.undo(0, *flags, '--yes')
            self.assertEqual(len(self.read('a/')), 360)

    def test_values_on_disk_need_no_memory(self) -> None:
        self.start()
        self.set_memory_max(64)
        self.put('other', 'v')
        subprocess.run([DISTDB, 'retention', '--max_size=1GiB',
                        f'--addr=127.0.0.1:{self.servers.base}'], check=True, capture_output=True)
        revision = max(self.put(f'a/{number}', 'v' * 100_000) for number in range(800))
        self.delete('a/')
        self.undo(0, '--prefix=a/', f'--to_revision={revision}', '--yes')
        self.assertEqual(self.read('a/799'), {'a/799': 'v' * 100_000})

    def test_older_history_leaves_room_for_it(self) -> None:
        self.start()
        self.put('a', 'v' * 300_000)
        subprocess.run([DISTDB, 'retention', '--max_size=4MiB',
                        f'--addr=127.0.0.1:{self.servers.base}'], check=True, capture_output=True)
        revision = max(self.put('other', 'v' * 100_000) for _ in range(37))
        self.put('a', 'w' * 300_000)
        self.undo(0, '--prefix=a', f'--to_revision={revision}', '--yes')
        self.assertEqual(self.read('a'), {'a': 'v' * 300_000})

    def test_a_time_needs_a_history_and_a_preview(self) -> None:
        self.start()
        self.assertIn('no MVCC history', self.undo(2, '--prefix=', '--to_time=2020-01-01 10:00')[1])
        self.put('a', 'x')
        self.put('a', 'y')
        self.assertIn('no revision of that time',
                      self.undo(2, '--prefix=', '--to_time=2020-01-01 10:00')[1])
        self.assertIn('without --yes first',
                      self.undo(2, '--prefix=', '--to_time=2020-01-01 10:00', '--yes')[1])

    def test_a_time_in_an_outage_keeps_all_earlier_writes(self) -> None:
        for mode in 'raft', 'ordered':
            with self.subTest(mode):
                self.start(mode)
                good = max(self.put(key, 'good') for key in ('a/1', 'a/2', 'a/3'))
                self.servers.end(0, signal.SIGKILL)
                time = datetime.datetime.now(datetime.UTC).isoformat()
                self.servers.start_all()
                self.put('a/1', 'bad')
                lines, notes = self.undo(0, '--prefix=a/', f'--to_time={time}')
                self.assertIn(f' was {good}.', notes)
                self.assertEqual(lines, ['restore\ta/1'])

    def test_the_user_must_read_and_write_the_whole_prefix(self) -> None:
        self.start()
        self.call('lease/grant', ID=1, TTL=600)
        for key, lease in (('a/1', 0), ('a/2', 1), ('b/1', 1)):
            revision = self.put(key, 'old', lease)
        self.delete('a/')
        for user, permission in (('root', 'READWRITE'), ('both', 'READWRITE'), ('reader', 'READ'),
                                 ('writer', 'WRITE')):
            self.call('auth/user/add', name=user, password='secret')
            self.call('auth/role/add', name=user)
            self.call('auth/role/grant', name=user,
                      perm={'permType': permission, **prefix_range('a/')})
            self.call('auth/user/grant', user=user, role=user)
        self.call('auth/enable')
        flags = (f'--to_revision={revision}', '--yes')
        for user, prefix in (('reader', 'a/'), ('writer', 'a/'), ('both', 'a'), ('both', '')):
            self.assertIn('NOPERM', self.undo(1, f'--user={user}', f'--prefix={prefix}', *flags,
                                              password='secret')[1])
        lines, _ = self.undo(1, '--user=both', '--prefix=a/', *flags, password='secret')
        self.assertEqual(lines,
                         ['recreate\ta/1', 'skip\ta/2\tno permission for the key or its lease'])

    def test_grants_and_quotas_hold(self) -> None:
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=2))
        cluster.init()
        for node in range(1, 7):
            cluster.start(node)
        wait_for('the endpoints', lambda: all(
            cluster.redis(node)('SET', 'name', 'alice') for node in (5, 6)))
        put = cluster.etcd(5, cluster.token(5), 'kv/put', key=encoded('jobs:1'),
                           value=encoded('x' * 2000))
        cluster.redis(5)('DEL', 'jobs:1', 'name')
        cluster.operate('grant', 'app', '--nodes=5')
        cluster.operate('grant', 'jobs', '--nodes=6', '--prefix=jobs:', '--quota=1KiB')
        wait_for('the grant', lambda: 'grant_jobs' in cluster.status(6))

        def undo(node: int, *flags: str) -> 'subprocess.CompletedProcess[str]':
            return cluster.run('undo', f'--to_revision={put["header"]["revision"]}', '--yes',
                               *cluster.flags(node), *flags)

        self.assertIn('holds no grant', undo(1, '--prefix=jobs:').stderr)
        self.assertIn('covers only keys that begin with', undo(6, '--prefix=name').stderr)
        self.assertRegex(undo(6, '--prefix=jobs:').stderr, 'quota.*nothing was written')
        cluster.operate('grant', 'jobs', '--quota=1MiB')
        wait_for('the quota', lambda: undo(6, '--prefix=jobs:').returncode == 0)
        self.assertEqual(cluster.redis(5)('GET', 'jobs:1'), 'x' * 2000)

    def test_it_writes_nothing_unless_its_peak_fits_each_quota(self) -> None:
        cluster = self.enterContext(EndpointCluster(DISTDB, endpoints=2))
        cluster.init()
        for node in range(1, 7):
            cluster.start(node)
        wait_for('the endpoints', lambda: all(
            cluster.redis(node)('DEL', 'none') for node in (5, 6)))
        cluster.operate('grant', 'app', '--nodes=5')
        cluster.operate('grant', 'jobs', '--nodes=6', '--prefix=jobs:', '--quota=1MiB')
        redis, token = cluster.redis(5), cluster.token(5)

        def revision() -> str:
            return str(cluster.etcd(5, token, 'kv/range', key=encoded('a'))['header']['revision'])

        def set_quota(grant: str, kib: int) -> None:
            cluster.operate('grant', grant, f'--quota={kib}KiB')
            revision()  # The endpoint catches up.

        for name, grant, old, new, count, quota in (
                ('puts before deletes', 'app', 'a', 'b', 12, 700),
                ('one page', 'app', 'b', 'a', 1, 60),
                ('a nested grant', 'jobs', 'jobs:a', 'jobs:b', 12, 700),
                ('a move between grants', 'jobs', 'jobs:a', 'a', 12, 100),
                ('an exceeded quota', 'app', 'b', 'a', 12, 100)):
            with self.subTest(name):
                for each in 'app', 'jobs':
                    set_quota(each, 4096)
                redis('FLUSHALL')
                for number in range(count):
                    redis('SET', f'{old}{number}', 'v' * 50_000)
                undo = 'undo', '--prefix=', f'--to_revision={revision()}', *cluster.flags(5)
                for number in range(count):
                    redis('RENAME', f'{old}{number}', f'{new}{number}')
                before = revision()
                set_quota(grant, quota)
                refusal = cluster.run(*undo, '--yes').stderr
                self.assertRegex(refusal, f'quota of grant {grant} by .*nothing was written')
                self.assertEqual(revision(), before)
                set_quota(grant, quota + int(re.findall(r'by (\d+) KiB', refusal)[0]))
                cluster.output(*undo, '--yes')
                self.assertEqual((redis('DBSIZE'), redis('EXISTS', f'{old}0')), (str(count), '1'))


if __name__ == '__main__':
    unittest.main()

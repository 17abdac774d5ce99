#!/usr/bin/env python3.15
"""What clusters of each release have stored opens whole, before and after `distdb upgrade`.

It opens every fixture with all nodes up, and a sample with one node down and with one disk lost.
--long does the last two with every fixture. Before the upgrade, each cluster of an old entry
format must refuse writes, and serve reads and backups.
DISTDB names another program, and `-k PATTERN` selects tests.
"""

import contextlib
import json
import os
import re
import subprocess
import sys
import unittest
from pathlib import Path
from urllib.error import HTTPError

from launcher import PATIENCE, wait_until
from stored_cluster import (LEASE, RELEASES, Fixture, Recorded, StoredCluster, encoded,
                            fixtures_of)
from stored_logs import STATES

PROGRAM = os.environ.get('DISTDB', 'node/distdb')
LATEST_FORMAT = 4
KILLED = [fixture for release in RELEASES for fixture in fixtures_of(release)]
# These were killed at rest, after many snapshots. Their archives hold no configurations, keys or
# records.
IDLE = [Fixture(*each, 'idle') for each in (
    ('c7bae6b', 'raft', 2), ('c7bae6b', 'ordered', 3), ('715b95d', 'raft', 4),
    ('715b95d', 'ordered', 4), ('beb9458', 'raft', 4), ('beb9458', 'ordered', 4),
    ('beb9458', 'bracha', 0))]
SAMPLE = ('beb9458_raft_1_switch_on_one', 'beb9458_ordered_1_switch_on_two', 'beb9458_bracha_idle')


def record_of_idle(mode):
    def keys(turn_of):
        return {f'k{key:02}': {'value': f'{key}/{turn_of(key)};' * (1 if key % 2 else 600)}
                for key in range(40)}

    if mode == 'bracha':
        return Recorded(keys(lambda key: int(key < 20)))
    recorded = Recorded(keys(lambda _: 11), earlier_revision=1 + 11 * 40,
                        earlier_keys=keys(lambda _: 10), lease_ttls={LEASE: '1000000000'})
    recorded.keys['k39']['lease'] = LEASE
    if mode == 'ordered':
        recorded.grants = ['app']
    else:
        recorded.user_roles = {'app': ['readers']}
    return recorded


class Reopened(StoredCluster):
    """A fixture under today's program. Only its ports are new."""

    def __init__(self, fixture):
        # That cluster is in its second epoch, which began with the removal of its fifth node.
        self.has_lost_node = fixture.state == 'idle' and fixture.mode == 'bracha'
        super().__init__(PROGRAM, fixture, 5 if self.has_lost_node else 0)

    def prepare(self):
        if self.fixture.state == 'idle':
            super().prepare()
            self.fix_identity()
            for marker in self.data.glob('node-*/founding'):  # No release has written one.
                marker.unlink()
            self.unpack(self.mode)
            self.recorded = record_of_idle(self.mode)
        else:
            self.unpack(self.fixture.name)
            self.recorded = Recorded(**json.loads((self.data / 'recorded.json').read_text()))
        for file in self.data.rglob('*'):
            if re.fullmatch(r'node-\d\.textproto|members(\.current|\.first)?', file.name):
                self.move_ports(file)
        for node in self.nodes:
            text = re.sub(r'http_address: .*\n', '', self.config(node).read_text())
            self.config(node).write_text(f'{text}http_address: "127.0.0.1:{self.ports[node]}"\n')
        if self.has_lost_node:
            self.ports.pop()
            self.nodes = self.nodes[:-1]

    def unpack(self, folder):
        subprocess.run(['tar', '-xf', self.fixture.archive, '-C', self.data, '--no-same-owner',
                        '--strip-components=1', folder], check=True)

    def move_ports(self, file):
        ports = iter([self.base + node + above for node in self.nodes for above in (100, 0)])
        file.write_text(re.sub(r'((?:peer|client)_address: "127\.0\.0\.1:)\d+',
                               lambda match: f'{match[1]}{next(ports)}', file.read_text()))

    def start_only(self, nodes):
        for node in nodes:
            self.start(node)
        for node in nodes:
            self.wait_for(node)

    def restart_all(self):
        for node in self.nodes:
            self.kill(node)
        self.start_all()

    def has_latest_format(self, node):
        return self.status(node).get('entry_format') == str(LATEST_FORMAT)

    def upgrade(self, *flags):
        if self.fixture.entry_format:
            self.operate('upgrade', *flags)
            wait_until(lambda: all(map(self.has_latest_format, self.processes)),
                       'all nodes have switched')

    def interrupt_upgrade(self):
        """All nodes are killed as soon as one has switched."""
        with subprocess.Popen([self.program, 'upgrade', f'--dir={self.data}'],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as upgrade:
            try:
                wait_until(lambda: self.has_latest_format(0), 'the format is switched')
            finally:
                upgrade.kill()
        self.restart_all()

    def write(self, node, key, value):
        self.call(node, 'kv/put', key=encoded(key), value=encoded(value))
        self.recorded.keys[key] = {'value': value}

    def segments(self):
        return set(self.data.glob('node-*/log-*'))

    def write_until_snapshots(self):
        """Only a new snapshot lets a node remove a new segment."""
        old, new = self.segments(), set()

        def have_snapshots():
            for _ in range(4):
                self.write(0, 'k00', 'new;' * 4000)
            if self.fixture.entry_format:
                self.recorded.earlier_revision = 0
                self.call(0, 'kv/compaction', revision=self.read_all(0)['k00']['mod_revision'])
            present = self.segments()
            new.update(present - old)
            return len({segment.parent for segment in new - present}) == len(self.nodes)

        wait_until(have_snapshots, 'each node has taken a snapshot')


class Handwritten(Reopened):
    """A new cluster without `first_entry_format`, and without the keys that an upgrade needs."""

    founds_by_markers = True

    def __init__(self, fixture):
        super().__init__(fixture)
        self.recorded = Recorded()
        self.with_keys = {}
        self.flags = ['--insecure'] if self.mode == 'raft' else []

    def prepare(self):
        StoredCluster.prepare(self)
        self.fix_identity()
        keys = 'admin_key' if self.mode == 'ordered' else 'key_file|public_key|issue._certificate'
        for config in map(self.config, self.nodes):
            self.with_keys[config] = config.read_text()
            config.write_text(re.sub(rf'(?m)^ *({keys}): .*\n', '', config.read_text()))

    def command(self, node):
        return super().command(node) + self.flags

    def add_keys(self):
        for config, text in self.with_keys.items():
            config.write_text(text)
        self.flags = []
        self.restart_all()


class ReleasedDataTest(unittest.TestCase):
    maxDiff = 4000

    def expect_keys(self, found, expected):
        self.assertEqual({key: {name: kv.get(name) for name in expected.get(key, ())}
                          for key, kv in found.items()}, expected)

    def expect_whole(self, cluster):
        """At all nodes that are up."""
        recorded = cluster.recorded
        for node in cluster.processes:
            if not cluster.fixture.entry_format:
                with contextlib.suppress(SystemExit):  # The comparison says more.
                    wait_until(lambda node=node: self.has_caught_up(cluster, node), 'it has all')
            found = cluster.read_all(node)
            for key in found.keys() & recorded.unacknowledged.keys():
                recorded.keys[key] = {'value': recorded.unacknowledged.pop(key)}
            self.expect_keys(found, recorded.keys)
            recorded.keys = found  # No field may change from now on.
            self.expect_other_data(cluster, node)

    def has_caught_up(self, cluster, node):
        found = cluster.read_all(node)
        return all(found.get(key, {}).get('value') == kv['value']
                   for key, kv in cluster.recorded.keys.items())

    def expect_other_data(self, cluster, node):
        recorded = cluster.recorded
        if recorded.earlier_revision:
            self.expect_keys(cluster.read_all(node, recorded.earlier_revision),
                             recorded.earlier_keys)
        for key, time in recorded.expiry_times.items():
            # Where the wall clock is behind the fixture's log clock, a key keeps its remaining TTL.
            ahead = int(cluster.status(node).get('expiries_ahead_ms', 0)) // 1000
            self.assertAlmostEqual(int(cluster.redis(node, 'EXPIRETIME', key)) + ahead, int(time),
                                   delta=PATIENCE)
        for lease, ttl in recorded.lease_ttls.items():
            found = cluster.call(node, 'lease/timetolive', ID=lease, keys=True)
            self.assertEqual((found['grantedTTL'], found['keys']), (ttl, [
                encoded(key) for key, kv in recorded.keys.items() if kv.get('lease') == lease]))
        for user, roles in recorded.user_roles.items():
            self.assertEqual(cluster.call(node, 'auth/user/get', name=user)['roles'], roles)
        for grant in recorded.grants:
            self.assertIn(f'grant_{grant}', cluster.status(node))

    def expect_stored_format(self, cluster):
        release, mode, entry_format, state = cluster.fixture
        if not entry_format or state.startswith('switch_on'):  # That switch may yet commit.
            return
        if state.startswith('switch'):
            entry_format = RELEASES[release][mode][-1]
        self.assertEqual(cluster.status(0)['entry_format'], str(entry_format))

    def expect_read_only(self, cluster, remedy=''):
        """Both APIs, the status and the log name the remedy."""
        refusal = f'read-only until you run `distdb upgrade`.*{remedy}'
        for node in cluster.processes:
            with self.assertRaisesRegex(OSError, f'ERR .*{refusal}'):
                cluster.redis(node, 'SET', 'refused', 'v')
            with self.assertRaises(HTTPError) as put:
                cluster.write(node, 'refused', 'v')
            self.assertRegex(put.exception.read().decode(), refusal)
            wait_until(lambda node=node: re.search(refusal, cluster.redis(node, 'DISTDB.STATUS'))
                       and re.search(refusal, cluster.log(node).read_text()), 'it names the remedy')

    def expect_backup(self, cluster):
        file = cluster.data / 'backup'
        cluster.operate('backup', str(file))
        cluster.output('restore', str(file), '--dry_run')
        saved = file.read_bytes()
        self.assertEqual([key for key, kv in cluster.recorded.keys.items()
                          if key.encode() not in saved or kv['value'].encode() not in saved], [])

    def expect_passwords(self, cluster):
        """Comes last, since clients need a token afterwards."""
        for user, password in cluster.recorded.passwords.items():
            cluster.call(0, 'auth/enable')
            self.assertIn('token', cluster.call(0, 'auth/authenticate', name=user,
                                                password=password))

    def all_up(self, cluster):
        if cluster.fixture.state != 'idle':
            logs = cluster.logs()
            self.assertTrue(STATES[cluster.fixture.state](logs), logs)
        cluster.start_all()
        self.expect_whole(cluster)
        self.expect_stored_format(cluster)
        if cluster.has_lost_node:
            self.assertEqual(cluster.status(0)['members_list'], '1')
        if (cluster.fixture.entry_format and not cluster.has_latest_format(0)
                and not cluster.fixture.state.startswith('switch_on')):
            self.expect_read_only(cluster)
            self.expect_backup(cluster)
        cluster.upgrade()
        cluster.write(0, 'upgraded', 'yes')
        self.assertEqual(cluster.redis(1, 'SET', 'upgraded', 'yes'), 'OK')
        cluster.recorded.keys['upgraded'] = {'value': 'yes'}
        self.expect_whole(cluster)
        self.expect_passwords(cluster)

    def keys_added(self, cluster):
        cluster.start_all()
        self.expect_whole(cluster)
        self.expect_read_only(cluster, 'set admin_key' if cluster.mode == 'ordered' else 'key_file')
        with self.assertRaisesRegex(OSError, 'no history yet.*distdb upgrade'):
            cluster.redis(0, 'DISTDB.RETENTION', 'BYTES', str(1 << 20))
        cluster.add_keys()
        cluster.upgrade()
        cluster.write(0, 'upgraded', 'yes')
        self.expect_whole(cluster)
        # This is all that an interrupted restore has left in the earlier format.
        cluster.redis(0, 'SET', '__distdb__:restore-in-progress', '')
        self.assertIn('a restore has not finished', cluster.redis(0, 'DISTDB.STATUS'))

    def one_down(self, cluster):
        """The node with the longest log is down, so a quorum needs the one that lags."""
        logs = cluster.logs()
        down = max(cluster.nodes, key=lambda node: (
            logs[node].switch_index, logs[node].last_index, len(logs[node].instances)))
        up = [node for node in cluster.nodes if node != down]
        cluster.start_only(up)
        if cluster.mode != 'broadcast':  # There, a write may be on that node alone.
            self.expect_whole(cluster)
            cluster.upgrade('--yes')
        cluster.write(up[0], 'upgraded', 'yes')
        cluster.start_only([down])
        self.expect_whole(cluster)
        if cluster.fixture.entry_format:
            self.assertTrue(cluster.has_latest_format(down))

    def disk_lost(self, cluster):
        """Right after the switch. Then all nodes start from snapshots of the latest format."""
        cluster.start_all()
        if cluster.fixture.entry_format:
            cluster.interrupt_upgrade()
        self.expect_whole(cluster)
        cluster.upgrade()
        cluster.kill(1)
        cluster.lose_disk(1)
        cluster.start_only([1])
        self.expect_whole(cluster)
        cluster.write_until_snapshots()
        self.expect_whole(cluster)
        cluster.restart_all()
        self.expect_whole(cluster)


def add_tests(is_long):
    cases = [] if is_long else [(fixture, ReleasedDataTest.all_up) for fixture in KILLED + IDLE]
    cases += [(fixture, procedure)
              for procedure in (ReleasedDataTest.one_down, ReleasedDataTest.disk_lost)
              for fixture in KILLED + IDLE if is_long or fixture.name in SAMPLE]
    if not is_long:
        cases += [(Fixture('', mode, 1, 'new'), ReleasedDataTest.keys_added)
                  for mode in ('raft', 'ordered')]
    shards = int(os.environ.get('TEST_TOTAL_SHARDS', 1))
    if status := os.environ.get('TEST_SHARD_STATUS_FILE'):
        Path(status).touch()
    for fixture, procedure in cases[int(os.environ.get('TEST_SHARD_INDEX', 0))::shards]:
        def test(self, fixture=fixture, procedure=procedure):
            kind = Handwritten if fixture.state == 'new' else Reopened
            cluster = self.enterContext(kind(fixture))
            try:
                procedure(self, cluster)
            except (Exception, SystemExit) as error:
                for node in cluster.processes:
                    error.add_note(cluster.last_words(node))
                raise

        setattr(ReleasedDataTest, f'test_{fixture.name}_{procedure.__name__}', test)


if __name__ == '__main__':
    add_tests('--long' in sys.argv)
    unittest.main(argv=[word for word in sys.argv if word != '--long'], warnings='ignore')

#!/usr/bin/env python3.15
"""How often the nodes of mode ordered copy and hash each byte of a put, over TLS links."""

import base64
import json
import os
import struct
import subprocess
import sys
import unittest
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from etcd_servers import PATIENCE, Distdb  # noqa: E402

PUTS = 20
# The most copies and hashes of a byte.
LIMITS = {'follower': (5.7, 2.1), 'leader': (11, 2.1), 'origin': (12, 2.1)}


class Counted(Distdb):

    def command(self, node):
        return ['env', f'LD_PRELOAD={Path("node/benchmark/byte_counter.so").resolve()}',
                f'BYTE_COUNTS={self.folder}/counts-{node}', *super().command(node)]

    def prepare(self):
        super().prepare()
        # A busy machine must not depose the leader, or cause a retry.
        for node in range(len(self.ports)):
            self.configure(node, 'election_timeout_ms: 5000\n')

    def counts(self, node):
        return struct.unpack('QQ', (self.folder / f'counts-{node}').read_bytes())

    def status(self, node):
        with urllib.request.urlopen(self.urls[node] + '/status', timeout=PATIENCE) as page:
            return json.load(page)

    def has(self, node, key):
        body = json.dumps({'key': base64.b64encode(key).decode(), 'count_only': True}).encode()
        with urllib.request.urlopen(self.urls[node] + '/v3/kv/range', body, PATIENCE) as page:
            return 'count' in json.load(page)

    def put(self, node, key, size):
        subprocess.run(['etcdctl', f'--endpoints={self.urls[node]}', 'put', key.decode()],
                       input=base64.b64encode(os.urandom(size * 3 // 4)), check=True,
                       stdout=subprocess.DEVNULL, timeout=PATIENCE)


class BytesPerPutTest(unittest.TestCase):

    def test_each_byte_is_copied_and_hashed_only_a_few_times(self):
        cluster = self.enterContext(Counted('node/distdb', nodes=4, mode='ordered'))
        leader = cluster.status(0)['leader'] - 1
        nodes = {'leader': leader, 'origin': (leader + 1) % 4, 'follower': (leader + 2) % 4}
        for size in (15_000, 700_000):
            before = {role: cluster.counts(node) for role, node in nodes.items()}
            for number in range(PUTS):
                key = b'%d/%d' % (size, number)
                cluster.put(nodes['origin'], key, size)
            for role, node in nodes.items():
                self.assertTrue(cluster.has(node, key))
                pairs = zip(cluster.counts(node), before[role], strict=True)
                copied, hashed = ((now - then) / PUTS / size for now, then in pairs)
                print(f'{size} bytes at the {role}: {copied:.1f} copies, {hashed:.1f} hashes')
                with self.subTest(size=size, role=role):
                    self.assertTrue(1 <= copied <= LIMITS[role][0], copied)
                    self.assertTrue(1 <= hashed <= LIMITS[role][1], hashed)


if __name__ == '__main__':
    unittest.main()

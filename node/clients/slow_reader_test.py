#!/usr/bin/env python3.15
"""Responses that lose their revision, and together are far larger than `memory_max`."""

import base64
import json
import re
import subprocess
import unittest
import urllib.request

from etcd_servers import PATIENCE, Distdb

KEYS = 55
MEMORY_MAX = 64 << 20
VALUE = base64.b64encode(b'v' * 900_000).decode()


class WithLittleMemory(Distdb):

    def prepare(self):
        super().prepare()
        self.configure(0, f'memory_max: {MEMORY_MAX}\n')


class SlowReaderTest(unittest.TestCase):

    def setUp(self):
        self.servers = WithLittleMemory('node/distdb')
        self.enterContext(self.servers)
        for key in range(KEYS):
            self.post('put', key=base64.b64encode(b'%d' % key).decode(), value=VALUE).close()
        everything = {'request_range': {'key': 'AA==', 'range_end': 'AA=='}}
        self.responses = [self.enterContext(self.post('txn', success=[everything]))
                          for _ in range(4)]
        self.assertEqual(self.redis('FLUSHALL'), 'OK')

    def post(self, method, **fields):
        return urllib.request.urlopen(f'{self.servers.urls[0]}/v3/kv/{method}',
                                      json.dumps(fields).encode(), timeout=PATIENCE)

    def redis(self, *words):
        return subprocess.check_output(['redis-cli', '-p', str(self.servers.base), *words],
                                       text=True).strip()

    def test_all_are_complete_and_writes_go_on_meanwhile(self):
        for response in self.responses:
            self.assertEqual(self.redis('SET', 'key', 'value'), 'OK')
            keys = json.load(response)['responses'][0]['response_range']['kvs']
            self.assertEqual([key['value'] for key in keys], [VALUE] * KEYS)

    def test_completing_one_early_leaves_memory_for_the_others(self):
        while self.responses[0].read(256 << 10):
            used = re.search(r'used_memory:(\d+)', self.redis('INFO', 'memory'))
            self.assertLess(int(used[1]), 0.82 * MEMORY_MAX)


if __name__ == '__main__':
    unittest.main()

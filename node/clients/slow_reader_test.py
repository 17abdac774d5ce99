#!/usr/bin/env python3
"""Responses that lose their revision, and together are far larger than `memory_max`."""

import base64
import json
import subprocess
import unittest
import urllib.request

from etcd_servers import PATIENCE, Distdb

KEYS = 55
VALUE = base64.b64encode(b'v' * 900_000).decode()


class WithLittleMemory(Distdb):

    def prepare(self):
        super().prepare()
        self.configure(0, f'memory_max: {64 << 20}\n')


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


if __name__ == '__main__':
    unittest.main()

#!/usr/bin/env python3
"""A response that loses its revision, and then takes more memory than `memory_max`."""

import base64
import contextlib
import http.client
import json
import subprocess
import unittest
import urllib.request

from endpoint_cluster import wait_for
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
        self.response = self.enterContext(self.post('txn', success=[everything]))
        self.assertEqual(self.redis('FLUSHALL'), 'OK')

    def post(self, method, **fields):
        return urllib.request.urlopen(f'{self.servers.urls[0]}/v3/kv/{method}',
                                      json.dumps(fields).encode(), timeout=PATIENCE)

    def redis(self, *words):
        return subprocess.check_output(['redis-cli', '-p', str(self.servers.base), *words],
                                       text=True).strip()

    def test_a_fast_reader_gets_all_of_it(self):
        keys = json.load(self.response)['responses'][0]['response_range']['kvs']
        self.assertEqual([key['value'] for key in keys], [VALUE] * KEYS)

    def test_a_slow_reader_does_not_keep_writes_out(self):
        def read_a_little_and_write():
            with contextlib.suppress(OSError, http.client.IncompleteRead):
                self.response.read(16_384)
            return self.redis('SET', 'key', 'value') == 'OK'

        wait_for('writes to be refused', lambda: not read_a_little_and_write())
        wait_for('writes to resume', read_a_little_and_write)
        self.assertIn('so its connection was closed', self.servers.log(0).read_text())


if __name__ == '__main__':
    unittest.main()

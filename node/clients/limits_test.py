#!/usr/bin/env python3.15
"""Requests at and beyond each limit of both APIs, at a node that may take 128 MiB in all."""

import base64
import contextlib
import http.client
import json
import re
import socket
import struct
import unittest
from pathlib import Path

from etcd_servers import PATIENCE, Distdb

MIB = 1 << 20
VALUE = b'v' * (3 * MIB // 2)
MANY = 1_000_000


def resp(*words):
    return b'*%d\r\n' % len(words) + b''.join(b'$%d\r\n%s\r\n' % (len(w), w) for w in words)


def keys(count, size=0):
    return [(b'%d' % n).ljust(size, b'k') for n in range(count)]


def b64(data):
    return base64.b64encode(data).decode()


def field(number, value):
    size, head = len(value), bytes([number << 3 | 2])
    while size >= 128:
        head, size = head + bytes([size & 127 | 128]), size >> 7
    return head + bytes([size]) + value


def frame(kind, flags, stream, data):
    return struct.pack('>IBI', len(data) << 8 | kind, flags, stream) + data


def nested(depth, wrap, inner):
    for _ in range(depth):
        inner = wrap(inner)
    return inner


class Capped(Distdb):

    def command(self, node):
        return super().command(node) + ['--memory_max=64MiB']

    def peak(self):
        status = Path(f'/proc/{self.processes[0].pid}/status').read_text()
        return int(re.search(r'VmHWM:\s*(\d+)', status)[1]) << 10

    def connect(self, port=None):
        return socket.create_connection(('127.0.0.1', port or self.base), PATIENCE)

    def redis(self, request):
        """The first error, or else the last line before the answer to a final PING."""
        with self.connect() as link, link.makefile('rb') as lines:
            with contextlib.suppress(ConnectionError):
                link.sendall(request + resp(b'PING', b'end of it'))
            last = b''
            while (line := lines.readline()) not in (b'', b'$9\r\n', b'end of it\r\n'):
                if line.startswith(b'-'):
                    return line.decode()
                last = line
            return last.decode()

    def json(self, request):
        path, body = request
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=PATIENCE)) as link:
            with contextlib.suppress(ConnectionError):
                link.request('POST', '/v3/' + path, body)
            return link.getresponse().read(1000).decode()

    def grpc(self, request):
        """Whether the call has a response, or only a status."""
        method, message = request
        headers = {':method': 'POST', ':scheme': 'http', ':path': '/etcdserverpb.' + method,
                   ':authority': '127.0.0.1', 'content-type': 'application/grpc'}
        block = ''.join(f'\0{chr(len(n))}{n}{chr(len(v))}{v}' for n, v in headers.items())
        rest = memoryview(struct.pack('>BI', 0, len(message)) + message)
        windows = {0: 65535, 1: 65535}
        with self.connect(self.ports[0]) as link, link.makefile('rb') as frames:
            link.sendall(b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n' + frame(4, 0, 0, b'')
                         + frame(1, 4, 1, block.encode()))
            while True:
                while size := min(len(rest), 16384, *windows.values()):
                    link.sendall(frame(0, int(size == len(rest)), 1, bytes(rest[:size])))
                    rest, windows = rest[size:], {n: left - size for n, left in windows.items()}
                head, flags, stream = struct.unpack('>IBI', frames.read(9))
                kind, data = head & 255, frames.read(head >> 8)
                if kind == 8:
                    windows[stream] += int.from_bytes(data)
                elif kind == 4 and not flags:
                    windows[1] += dict(struct.iter_unpack('>HI', data)).get(4, 65535) - 65535
                    link.sendall(frame(4, 1, 0, b''))
                elif kind == 0:
                    return 'response'
                elif kind == 3 or kind == 1 and flags & 1:
                    return 'status'


def as_json(path, **body):
    return path, json.dumps(body).encode()


RANGE = {'request_range': {'key': b64(b'large')}}
# The interface, a function for the request, and a pattern for the answer.
BEYOND = {
    'key': ('redis', lambda: resp(b'SET', b'k' * 2 * MIB, b'v'), 'ERR'),
    'value': ('redis', lambda: resp(b'SET', b'k', b'v' * 7 * MIB), 'at most'),
    'argument': ('redis', lambda: resp(b'SET', b'k', b'v' * 200 * MIB), 'too large'),
    'delete': ('redis', lambda: resp(b'DEL', *keys(MANY)), 'too large'),
    'mset': ('redis', lambda: resp(b'MSET', *keys(MANY)), 'too large'),
    'request': ('redis', lambda: resp(b'MGET', *keys(3000, 60_000)), 'too large'),
    'arguments': ('redis', lambda: resp(b'MGET', *keys(2 * MANY)), 'Protocol error'),
    'inline': ('redis', lambda: b'GET ' + b'k' * 20 * MIB, 'Protocol error'),
    'multi': ('redis', lambda: resp(b'MULTI') + resp(b'SET', b'k', b'v') * MANY + resp(b'EXEC'),
              'make it smaller'),
    'watch': ('redis', lambda: resp(b'WATCH', *keys(MANY)), 'ERR'),
    'pattern': ('redis', lambda: resp(b'KEYS', b'*' * 7 * MIB), 'ERR'),
    'channels': ('redis', lambda: resp(b'SUBSCRIBE', *keys(MANY)), 'ERR'),
    'patterns': ('redis', lambda: resp(b'PSUBSCRIBE', *keys(MANY)), 'ERR'),
    'offset': ('redis', lambda: resp(b'SETRANGE', b'k', b'500000000', b'v'), 'ERR'),
    'json_value': ('json', lambda: as_json('kv/put', key='aw==', value=b64(2 * VALUE)), 'large'),
    'json_body': ('json', lambda: as_json('kv/put', key='aw==', value='A' * 200 * MIB), 'large'),
    'json_operations': ('json', lambda: as_json('kv/txn', success=[RANGE] * 30_000), 'too many'),
    'json_fields': ('json', lambda: as_json('kv/txn', compare=[{}] * 500_000), 'error'),
    'json_depth': ('json', lambda: ('kv/txn', b'{"success":[{"request_txn":' * 50_000), 'error'),
    'grpc_value': ('grpc', lambda: ('KV/Put', field(1, b'k') + field(2, 2 * VALUE)), 'status'),
    'grpc_message': ('grpc', lambda: ('KV/Put', field(2, b'v' * 200 * MIB)), 'status'),
    'grpc_fields': ('grpc', lambda: ('KV/Txn', field(1, b'') * 700_000), 'status'),
    'grpc_depth': ('grpc', lambda: ('KV/Txn', nested(3000, lambda txn: field(2, field(4, txn)),
                                                     b'')), 'status'),
}
# These are within the limits on requests, or only their answers are too large.
WITHIN = {
    'mget': ('redis', lambda: resp(b'MGET', *keys(MANY)), r'\$-1'),
    'exists': ('redis', lambda: resp(b'EXISTS', *keys(MANY)), ':0'),
    'reply': ('redis', lambda: resp(b'MGET', *[b'large'] * 1000), 'too large'),
    'transaction_reply': ('redis', lambda: resp(b'MULTI') + resp(b'GET', b'large') * 1000
                          + resp(b'EXEC'), 'ERR'),
    'script_memory': ('redis', lambda: resp(
        b'EVAL', b'local t = {} for i = 1, 1e9 do t[i] = string.rep("x", 1e5) .. i end', b'0'),
        'ERR'),
    'json_response': ('json', lambda: as_json('kv/txn', success=[RANGE] * 128), 'error'),
    'grpc_response': ('grpc', lambda: ('KV/Txn', field(2, field(1, field(1, b'large'))) * 128),
                      'status'),
}


class LimitsTest(unittest.TestCase):

    def setUp(self):
        self.node = self.enterContext(Capped('node/distdb', mode='ordered'))
        self.assertEqual(self.node.redis(resp(b'SET', b'large', VALUE)), '+OK\r\n')

    def tearDown(self):
        self.assertLess(self.node.peak(), 128 * MIB)
        self.assertEqual(self.node.redis(resp(b'SET', b'after', b'v')), '+OK\r\n')

    def test_unfinished_requests_of_many_clients_stop_no_write(self):
        request = resp(b'MGET', *keys(250, 60_000))
        for _ in range(40):
            self.enterContext(self.node.connect()).sendall(request[:-10])

    def test_idle_watchers_are_refused_beyond_their_memory_and_stop_no_write(self):
        path, body = as_json('watch', create_request={'key': b64(b'k' * 500_000)})
        for _ in range(200):
            link = self.enterContext(contextlib.closing(
                http.client.HTTPConnection(self.node.address, timeout=PATIENCE)))
            link.request('POST', '/v3/' + path, body)
            if b'too many watches' in self.enterContext(link.getresponse()).readline():
                return
        self.fail('no watch was refused')


def add_test(name, interface, make, answer):
    def test(self):
        request, before = make(), self.node.peak()
        self.assertRegex(getattr(self.node, interface)(request), answer)
        if name in BEYOND:
            size = len(request if interface == 'redis' else request[1])
            self.assertLess(self.node.peak() - before, 3 * size + 4 * MIB)
    setattr(LimitsTest, f'test_{"beyond" if name in BEYOND else "within"}_{name}', test)


if __name__ == '__main__':
    for name, case in (BEYOND | WITHIN).items():
        add_test(name, *case)
    unittest.main()

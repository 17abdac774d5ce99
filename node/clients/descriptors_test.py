#!/usr/bin/env python3.15
"""A real node that is short of file descriptors."""

import resource
import socket
import unittest

from etcd_servers import Distdb
from launcher import PATIENCE, wait_until

LIMIT = 600
VALUE = b'v' * 1_000_000
WATCH = b'{"create_request": {"key": "dw=="}}'
HTTP2_PREFACE = b'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0'


class CrampedNode(Distdb):

    def command(self, node):
        return ['prlimit', f'--nofile={LIMIT}', *super().command(node)]


class DescriptorsTest(unittest.TestCase):

    def setUp(self):
        self.node = self.enterContext(CrampedNode('node/distdb'))
        self.redis = self.enterContext(self.connect(self.node.base).makefile('rwb'))
        self.assertEqual(self.call(b'SET', b'first', VALUE), b'+OK')

    def connect(self, port):
        return self.enterContext(socket.create_connection(('127.0.0.1', port), PATIENCE))

    def call(self, *words):
        self.redis.write(b'*%d\r\n' % len(words) +
                         b''.join(b'$%d\r\n%s\r\n' % (len(word), word) for word in words))
        self.redis.flush()
        line = self.redis.readline()
        return (self.redis.readline() if line.startswith(b'$') else line).rstrip()

    def admits(self, kind):
        port, request, welcome = {
            'redis': (self.node.base, b'PING\r\n', b'+PONG'),
            'watch': (self.node.ports[0], b'POST /v3/watch HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s'
                      % (len(WATCH), WATCH), b'HTTP/1.1 200'),
            # A connection that may stay is sent the server's settings.
            'http2': (self.node.ports[0], HTTP2_PREFACE, b'\0')}[kind]
        client = self.connect(port)
        client.sendall(request)
        if client.recv(1000).startswith(welcome):
            return True
        client.close()
        return False

    def fill_with(self, kind):
        return next(count for count in range(LIMIT) if not self.admits(kind))

    def test_clients_of_one_kind_leave_room_for_the_others_and_the_log(self):
        self.assertGreater(self.fill_with('watch'), 250)
        self.assertGreater(self.fill_with('redis'), 20)
        self.assertGreater(self.fill_with('http2'), 20)
        wait_until(lambda: self.node.serves(0), 'a health check passes')
        for number in range(80):  # More than a segment of the log.
            self.assertEqual(self.call(b'SET', b'%d' % number, VALUE), b'+OK')

    def test_idle_connections_yield_to_a_client_of_another_kind(self):
        self.fill_with('http2')
        self.fill_with('watch')
        wait_until(lambda: self.admits('watch'), 'a descriptor is taken back')

    def test_the_log_goes_on_after_no_descriptor_was_free(self):
        for number in range(80):
            self.assertEqual(self.call(b'SET', b'%d' % number, VALUE), b'+OK')
        pid = self.node.processes[0].pid
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, LIMIT))
        for words in (b'GET', b'first'), (b'APPEND', b'first', b'x'):
            self.assertRegex(self.call(*words), b'^-UNAVAILABLE .*no free file descriptor')
        wait_until(lambda: self.call(b'SET', b'last', VALUE) != b'+OK', 'the log needs a file')
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (LIMIT, LIMIT))
        wait_until(lambda: self.call(b'SET', b'last', b'again') == b'+OK', 'writes resume')
        self.assertTrue(self.call(b'GET', b'first') == VALUE)
        log = self.node.log(0).read_text()
        self.assertIn('raise the limit on open files', log)
        self.assertNotIn('Check the disk', log)
        self.assertNotIn('cannot be read', log)


if __name__ == '__main__':
    unittest.main()

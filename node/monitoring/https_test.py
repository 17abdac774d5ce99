#!/usr/bin/env python3.15
"""The HTTP port of a node that other machines reach: in the clear, and with TLS.

The node is one of a closed cluster, as `distdb init --hosts` makes it. It runs in a network
namespace, where no port is taken and nobody else is. That takes root and iproute2; without these
the test says so and passes.
"""

import base64
import json
import os
import ssl
import subprocess
import sys
import unittest
import urllib.error
import urllib.request

sys.path.insert(0, os.path.abspath('sim/viewer'))
sys.path.insert(0, os.path.abspath('node/monitoring'))
sys.path.insert(0, os.path.abspath('node/clients'))
import browser  # pylint: disable=wrong-import-position
from launcher import Nodes  # pylint: disable=wrong-import-position
from watched_cluster import DISTDB, await_that  # pylint: disable=wrong-import-position

HOST = '10.71.0.1'
INSIDE = 'DISTDB_IN_NAMESPACE'


class HttpsTest(unittest.TestCase):
    """One node, its password, and who trusts its certificate."""

    def setUp(self) -> None:
        self.nodes = self.enterContext(Nodes(DISTDB))
        self.nodes.operate('init', f'--hosts={HOST}', '--http_base_port=7201')
        self.password = (self.nodes.data / 'password').read_text('utf-8').strip()
        trusted = ssl.create_default_context(cafile=str(self.nodes.data / 'ca.pem'))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPSHandler(context=trusted))

    def start(self, *flags: str) -> None:
        self.nodes.start(1, *flags)
        await_that(lambda: self.get('http', '/readyz') == 200)

    def get(self, scheme: str, path: str) -> int:
        try:
            with self.opener.open(f'{scheme}://{HOST}:7201{path}', timeout=60) as answer:
                return int(answer.status)
        except urllib.error.HTTPError as error:
            with error:
                return error.code
        except urllib.error.URLError:
            return 0

    def post(self, scheme: str, path: str, body: dict[str, str],
             token: str = '') -> tuple[int, dict[str, str]]:
        request = urllib.request.Request(
            f'{scheme}://{HOST}:7201/v3/{path}', json.dumps(body).encode(),
            {'Content-Type': 'application/json', 'Authorization': token})
        try:
            with self.opener.open(request, timeout=60) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)

    def test_data_and_passwords_cross_the_network_with_tls_alone(self) -> None:
        self.start()
        for scheme in ('http', 'https'):
            for path in ('/metrics', '/status', '/'):
                self.assertEqual(self.get(scheme, path), 200)
        key = {'key': base64.b64encode(b'name').decode()}
        who = {'name': 'default', 'password': self.password}
        for path, body in (('kv/range', key), ('auth/authenticate', who)):
            code, said = self.post('http', path, body)
            self.assertEqual(code, 403)
            self.assertRegex(said['message'], 'https://.*allow_plain_http')
        self.assertEqual(self.post('https', 'kv/put', key)[0], 401)
        token = self.post('https', 'auth/authenticate', who)[1]['token']
        self.assertEqual(self.post('https', 'kv/put', key, token)[0], 200)
        read = {**key, 'serializable': True}
        self.assertEqual(self.post('https', 'kv/range', read, token)[1]['count'], '1')

    def test_plain_http_is_served_on_request_with_a_warning(self) -> None:
        self.start('--allow_plain_http')
        key = {'key': base64.b64encode(b'name').decode()}
        who = {'name': 'default', 'password': self.password}
        self.assertEqual(self.post('http', 'kv/put', key)[0], 401)
        token = self.post('http', 'auth/authenticate', who)[1]['token']
        self.assertEqual(self.post('http', 'kv/put', key, token)[0], 200)
        self.assertIn('warning: allow_plain_http', self.nodes.log(1).read_text('utf-8'))

    def test_a_browser_shows_the_keys_with_tls_alone(self) -> None:
        self.assertIsNone(browser.missing(), 'install chromium and chromium-driver')
        self.start()
        with browser.Browser(400, 900, trusts=True) as page:
            page.open(f'http://{HOST}:7201/')
            await_that(lambda: 'https://' in page.text('#problem'), lambda: page.text('body'))
            page.open(f'https://{HOST}:7201/')
            await_that(lambda: page.text('#summary').startswith('1 of 1 node up'),
                       lambda: page.text('body'))
            page.type('#password', self.password)
            page.press('Enter')
            await_that(lambda: page.text('#count') == '0 found', lambda: page.text('body'))


if __name__ == '__main__':
    if INSIDE not in os.environ:
        tried = subprocess.run(['unshare', '--net', 'ip', 'link', 'set', 'lo', 'up'],
                               capture_output=True, text=True)
        if tried.returncode != 0:
            sys.exit(f'a network namespace needs root and iproute2: {tried.stderr}')
        os.environ[INSIDE] = '1'
        os.execvp('unshare', ['unshare', '--net', sys.executable, *sys.argv])
    subprocess.run(['ip', 'link', 'set', 'lo', 'up'], check=True)
    subprocess.run(['ip', 'address', 'add', f'{HOST}/32', 'dev', 'lo'], check=True)
    unittest.main()

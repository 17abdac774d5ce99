#!/usr/bin/env python3.15
"""The page of a real node in headless Chromium, while another node is killed.

Where there is no Chromium it says so and passes.
"""

import base64
import json
import os
import re
import subprocess
import sys
import unittest
import urllib.request
from collections.abc import Callable

sys.path.insert(0, os.path.abspath('sim/viewer'))
sys.path.insert(0, os.path.abspath('node/monitoring'))
import browser  # pylint: disable=wrong-import-position
import watched_cluster  # pylint: disable=wrong-import-position

NODES = 4


class PageTest(unittest.TestCase):
    """A cluster of four, and a browser at the page of its first node."""

    def setUp(self) -> None:
        self.cluster = self.enterContext(watched_cluster.Cluster(NODES))
        self.browser = self.enterContext(browser.Browser(400, 900))

    def await_that(self, what: Callable[[], object]) -> None:
        watched_cluster.await_that(what, lambda: self.browser.text('body'))

    def write_time(self) -> str:
        """What the page says of the writes at its node."""
        return str(self.browser.run("""return [...document.querySelectorAll('#charts h2')]
            .find((head) => head.textContent.startsWith('Write latency'))
            .lastChild.textContent"""))

    def lack(self, behind: int, leader: int) -> str:
        """What node 1 says of a member that is so far behind, when 90 batches have just come."""
        return str(self.browser.run("""delivered = [10, 40, 70, 100];
            return lackOf({node: 2}, {node: 1, leader: arguments[1],
                                      'distdb_instances_behind{node="2"}': arguments[0]})""",
                                    behind, leader))

    def test_it_draws_members_whose_numbers_have_gaps(self) -> None:
        self.browser.open(self.cluster.url(1) + '/')
        self.await_that(lambda: self.browser.text('#summary'))
        self.assertEqual(self.browser.run("""
            drawCluster({node: 5, members: [2, 4, 5].map((node) => ({node, up: true}))});
            return document.querySelectorAll('#cluster line').length"""), 2)

    def test_it_shows_the_cluster_while_a_node_is_killed(self) -> None:
        self.browser.open(self.cluster.url(1) + '/')
        self.await_that(lambda: self.browser.text('#summary').startswith('4 of 4 nodes up'))
        self.assertEqual(self.browser.run(
            "return document.querySelectorAll('#cluster circle').length"), NODES)
        # A write goes through its phases.
        self.cluster.put(2, 'key', 'value')
        self.await_that(lambda: re.search(
            r'^2:1: proposed 0\.0 ms, echoed .*, decided .*, delivered ',
            str(self.browser.run("return document.querySelector('#instances')?.textContent"))))
        self.assertIn(' delivered', self.browser.text('#legend'))
        # Nobody has written at this node; then somebody has, and writes no more.
        self.await_that(lambda: self.write_time() == '–')
        self.cluster.put(1, 'key', 'value')
        self.await_that(lambda: re.fullmatch(r'last [\d.,]+ ms', self.write_time()))
        # Nobody is behind for what is on its way; and of raft's nodes only the leader knows.
        self.await_that(lambda: 'behind' not in self.browser.text('#members'))
        self.assertEqual([self.lack(90, 1), self.lack(91, 1), self.lack(91, 3)], ['', '91', ''])
        self.cluster.kill(4)
        self.await_that(lambda: self.browser.text('#summary').startswith('3 of 4 nodes up'))
        self.await_that(lambda: self.browser.run(
            "return document.querySelectorAll('#cluster .node.down').length") == 1)
        # It lacks what is written now.
        self.cluster.put(2, 'key', 'value')
        self.await_that(lambda: re.search(
            r' down, \d+ batch(es)? behind', self.browser.text('#members')))
        self.assertIn(' behind', self.browser.text('#cluster'))
        # It fits on a phone.
        self.browser.resize(320, 700)
        self.assertLessEqual(self.browser.run('return document.documentElement.scrollWidth'), 320)
        # Who comes later sees what was, too.
        self.browser.open(self.cluster.url(1) + '/')
        self.await_that(lambda: self.browser.run(
            "return document.querySelector('#charts path').getAttribute('d')?.length > 50"))
        self.assertEqual(self.browser.complaints(), [])
        self.cluster.kill(1)
        self.await_that(
            lambda: self.browser.text('#summary') == 'This node is not responding.')


class KeysTest(unittest.TestCase):
    """The keys on the page of a single node."""

    def open(self, more: str = '') -> None:
        self.node = self.enterContext(watched_cluster.Cluster(1, more=more))
        self.browser = self.enterContext(browser.Browser(400, 900))
        self.browser.open(self.node.url(1) + '/')

    def await_text(self, css: str, text: str) -> None:
        watched_cluster.await_that(lambda: self.browser.text(css) == text,
                                   lambda: self.browser.text('body'))

    def value(self) -> str:
        return str(self.browser.run("return document.getElementById('value').value"))

    def shows(self, css: str) -> bool:
        return bool(self.browser.run(
            'return document.querySelector(arguments[0]).checkVisibility()', css))

    def test_whoever_reaches_an_open_node_may_look(self) -> None:
        self.open()
        self.await_text('#count', '0 found')
        self.node.put(1, 'fruit:apple', '<b>red</b>')
        self.node.put(1, 'raw', '\udcff\x01')  # The bytes ff and 01.
        self.node.put(1, '\x01\x02', 'of control characters')
        self.browser.click('#search button')
        self.await_text('#found', '␁␂\nfruit:apple\nraw')
        self.browser.click('#found li:last-child button')
        watched_cluster.await_that(lambda: self.value() == 'ff 01', self.value)
        self.browser.type('#prefix', 'fru')
        self.browser.press('Enter')
        self.await_text('#found', 'fruit:apple')
        self.browser.click('#found button')
        watched_cluster.await_that(lambda: self.value() == '<b>red</b>', self.value)
        self.assertFalse(self.shows('#put'))
        self.assertFalse(self.looks_editable())
        self.assertFalse(self.shows('#sign-in'))

    def looks_editable(self) -> bool:
        border = self.browser.run(
            "return getComputedStyle(document.getElementById('value')).borderTopColor")
        return bool(border != 'rgba(0, 0, 0, 0)')

    def test_a_user_who_may_only_read_sees_no_field_to_write_in(self) -> None:
        user = subprocess.run(
            [watched_cluster.DISTDB, 'user', 'default', '--rights=read'], check=True, text=True,
            env={'DISTDB_PASSWORD': 'a good one'}, stdout=subprocess.PIPE).stdout
        self.open(user)
        watched_cluster.await_that(lambda: self.shows('#sign-in'))
        self.browser.type('#password', 'a good one')
        self.browser.press('Enter')
        self.await_text('#count', '0 found')
        self.assertFalse(self.shows('#entry'))

    def test_keys_beyond_the_first_page_are_one_click_away(self) -> None:
        self.open()
        self.await_text('#count', '0 found')
        self.assertFalse(self.shows('#more'))
        keys = [f'<i>{i:03}' for i in range(120)]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        for key in [*keys, 'other']:
            body = json.dumps({'key': base64.b64encode(key.encode()).decode()})
            opener.open(f'{self.node.url(1)}/v3/kv/put', body.encode(), timeout=60).close()
        self.browser.type('#prefix', '<i>')
        self.browser.press('Enter')
        self.await_text('#count', 'the first 50')
        self.browser.click('#more')
        self.await_text('#count', 'the first 100')
        self.browser.click('#more')
        self.await_text('#count', '120 found')
        self.assertFalse(self.shows('#more'))
        self.assertEqual(self.browser.text('#found').split('\n'), keys)

    def test_a_user_who_has_signed_in_may_write(self) -> None:
        user = subprocess.run([watched_cluster.DISTDB, 'user', 'default'], check=True, text=True,
                              env={'DISTDB_PASSWORD': 'a good one'}, stdout=subprocess.PIPE).stdout
        self.open(user)
        watched_cluster.await_that(lambda: self.shows('#sign-in'))
        self.assertFalse(self.shows('#search'))
        self.browser.type('#password', 'a bad one')
        self.browser.press('Enter')
        watched_cluster.await_that(lambda: self.browser.text('#problem'))
        self.browser.type('#password', 'a good one')
        self.browser.press('Enter')
        self.await_text('#count', '0 found')
        self.browser.type('#key', 'name')
        self.browser.type('#value', 'älice')
        self.browser.click('#put')
        self.await_text('#found', 'name')
        watched_cluster.await_that(lambda: self.value() == 'älice', self.value)
        # Another key cannot be read: what is shown stays what is deleted.
        self.browser.run("return attempt(() => openKey(btoa('gone')))")
        watched_cluster.await_that(lambda: self.browser.text('#problem') == 'Key not found.')
        self.assertEqual(self.value(), 'älice')
        self.browser.click('#delete')
        self.browser.click('#delete')
        self.await_text('#count', '0 found')
        self.assertEqual(self.browser.text('#problem'), '')

    def test_where_the_node_refuses_it_says_why(self) -> None:
        self.open()
        self.await_text('#count', '0 found')
        # As from a page of another site that has its name point here.
        self.browser.open(self.node.url(1).replace('127.0.0.1', 'other.localhost') + '/')
        watched_cluster.await_that(
            lambda: 'may be DNS rebinding by a web page' in self.browser.text('#problem'))
        self.assertFalse(self.shows('#search'))


if __name__ == '__main__':
    if browser.missing():
        sys.exit(f'there is no {browser.missing()}; install chromium and chromium-driver')
    unittest.main()

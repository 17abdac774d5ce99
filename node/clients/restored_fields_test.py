#!/usr/bin/env python3.15
"""A restore keeps every field of every kind of key, on generated stores."""

import base64
import itertools
import json
import os
import random
import socket
import time
import unittest
import urllib.request
from typing import Any

from etcd_servers import PATIENCE, Distdb

DISTDB = 'node/distdb'
SEED = int(os.environ.get('DISTDB_SEED', '1'))
LEASES = {7: 9_000, 2**63 - 1: 20_000, -5: 10_000, 8: 30_000}  # The last one gets no key.
SIZES = 0, 1, 300, 5_000  # Values in memory, and on disk.

Keys = dict[bytes, dict[str, Any]]


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Store(Distdb):
    """One node, through both APIs."""

    @property
    def has_revisions(self) -> bool:
        return self.mode in ('raft', 'ordered')

    def etcd(self, method: str, **fields: object) -> Any:
        with urllib.request.urlopen(f'{self.urls[0]}/v3/{method}', json.dumps(fields).encode(),
                                    PATIENCE) as answer:
            return json.load(answer)

    def pipeline(self, requests: list[tuple[object, ...]]) -> list[Any]:
        def bulk(word: object) -> bytes:
            data = word if isinstance(word, bytes) else str(word).encode()
            return b'$%d\r\n%s\r\n' % (len(data), data)

        def read() -> Any:
            line = replies.readline()
            assert not line.startswith(b'-'), line
            if line.startswith(b'*'):
                return [read() for _ in range(int(line[1:]))]
            if line.startswith(b'$'):
                return replies.read(int(line[1:]) + 2)[:-2]
            return int(line[1:]) if line.startswith(b':') else line

        with (socket.create_connection(('127.0.0.1', self.base), PATIENCE) as link,
              link.makefile('rb') as replies):
            link.sendall(b''.join(b'*%d\r\n' % len(words) + b''.join(map(bulk, words))
                                  for words in requests))
            return [read() for _ in requests]

    def redis(self, *words: object) -> Any:
        return self.pipeline([words])[0]

    def generate(self) -> None:
        dice = random.Random(SEED)

        def later() -> int:
            return int(time.time() * 1000) + dice.randrange(3_000_000, 6_000_000)

        def set_keys() -> None:
            for size, expires, writes in itertools.product(SIZES, (False, True), (1, 3)):
                key = dice.randbytes(dice.randrange(4, 40))
                expiry = ('PXAT', later()) if expires else ()
                for _ in range(writes):
                    self.redis('SET', key, dice.randbytes(size), *expiry)

        def put(key: bytes, size: int, lease: int, expires: bool) -> None:
            for _ in range(dice.randint(1, 3)):
                self.etcd('kv/put', key=encoded(key), value=encoded(dice.randbytes(size)),
                          lease=str(lease))
            if expires:
                self.redis('PEXPIREAT', key, later())

        set_keys()  # These are older than the MVCC history.
        self.redis('SET', '', 'the empty key', 'PXAT', later())
        if not self.has_revisions:
            return
        for lease, seconds in LEASES.items():
            self.etcd('lease/grant', ID=str(lease), TTL=seconds)
        set_keys()
        for size, lease, expires, change in itertools.product(
                SIZES, [0, *LEASES][:-1], (False, True), ('', 'APPEND', 'RENAME', 'DEL')):
            key = dice.randbytes(dice.randrange(4, 40))
            put(key, size, lease, expires)
            if change:
                self.redis(change, key, dice.randbytes(8))
        for lease, expires in (0, False), (0, True), (7, True):
            put(dice.randbytes(60_000), 2_000_000, lease, expires)
        # More than one write of a restore takes.
        self.pipeline([('SET', f'many/{number}', '', 'PXAT', later()) for number in range(5_000)])

    def keys(self) -> Keys:
        names = self.redis('KEYS', '*')
        values, expiries = (self.pipeline([(command, name) for name in names])
                            for command in ('GET', 'PEXPIRETIME'))
        keys = {name: {'bytes': hash(value), 'expiry': expiry}
                for name, value, expiry in zip(names, values, expiries, strict=True)}
        if self.has_revisions:
            for each in self.etcd('kv/range', key='AA==', range_end='AA==', keys_only=True)['kvs']:
                keys[base64.b64decode(each.pop('key'))].update(each)
        return keys

    def leases(self) -> dict[int, int]:
        return {int(each['ID']): int(self.etcd('lease/timetolive', **each)['grantedTTL'])
                for each in self.etcd('lease/leases')['leases']}


class RestoredFieldsTest(unittest.TestCase):

    def back_up(self, mode: str, *flags: str) -> tuple[str, Keys]:
        source = self.enterContext(Store(DISTDB, mode=mode))
        source.generate()
        file = str(source.folder / 'backup')
        source.operate('backup', file, *flags)
        return file, source.keys()

    def expect(self, found: Keys, wanted: Keys, *ignored: str) -> None:
        self.assertEqual(len(found), len(wanted))
        blank = dict.fromkeys(ignored)
        for key, fields in wanted.items():
            self.assertEqual(found[key] | blank, fields | blank, key[:40])

    def test_only_the_mod_revision_changes(self) -> None:
        for old, new in itertools.permutations(('raft', 'ordered')):
            with self.subTest(old), Store(DISTDB, mode=new) as target:
                file, wanted = self.back_up(old)
                target.operate('restore', file)
                self.expect(target.keys(), wanted, 'mod_revision')
                self.assertEqual(target.leases(), LEASES)
                target.pipeline([('SET', key, 'other', 'EX', 900) for key in wanted])
                target.operate('restore', file, '--force')
                target.end(0)
                target.start_all()
                self.expect(target.keys(), wanted, 'mod_revision')

    def test_values_and_expiries_move_between_all_modes(self) -> None:
        file, wanted = self.back_up('bracha')
        for mode in 'raft', 'broadcast', 'ordered', 'bracha':
            target = self.enterContext(Store(DISTDB, mode=mode))
            target.operate('restore', file)
            self.expect(target.keys(), wanted, 'create_revision', 'mod_revision', 'version')
            file = str(target.folder / 'backup')
            target.operate('backup', file)

    def test_an_etcd_snapshot_keeps_all_revisions_and_turns_expiries_into_leases(self) -> None:
        file, wanted = self.back_up('raft', '--format=etcd', '--skip_damaged')
        del wanted[b'']  # etcd cannot hold it.
        target = self.enterContext(Store(DISTDB, mode='ordered'))
        target.operate('restore', file)
        found = target.keys()
        for key, fields in wanted.items():
            if fields['expiry'] > 0 and 'lease' not in fields:
                self.assertNotIn(int(found[key].pop('lease')), LEASES)
        self.expect(found, wanted, 'expiry')


if __name__ == '__main__':
    unittest.main()

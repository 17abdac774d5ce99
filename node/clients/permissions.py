#!/usr/bin/env python3.15
"""Makes each call as each kind of user, to etcd and to distdb, and compares who is permitted.

  ./bazelw run //node/clients:permissions -- --etcd=PROGRAM

Prints a table. Exits with 1 if the servers differ in a way that DIFFERENCES does not explain.
"""

import argparse
import base64
import http.client
import json
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

from etcd_servers import PATIENCE, Distdb, Etcd, Servers

Json = dict[str, Any]
PASSWORD = 'the-password-of-each-user-in-this-test'
DENIALS = ('etcdserver: permission denied', 'etcdserver: user name is empty',
           'auth: permission denied', 'auth: user name is empty')


class User(NamedTuple):
    name: str
    rights: str
    prefix: str = ''


# The calls concern the key "a", which has lease 7. N has no token.
USERS = {'R': User('reader', 'read'), 'W': User('writer', 'write'),
         'O': User('owner', 'read,write', 'a'), 'S': User('stranger', 'read,write', 'b'),
         'A': User('root', 'read,write,backup')}


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


A, B, C, ALL = map(encoded, 'abc\0')
LEADER = {'leader': {'name': A, 'key': A, 'rev': 1, 'lease': 7}}
CALLS: dict[str, tuple[str, Json]] = {
    'get': ('kv/range', {'key': A}),
    'get a prefix': ('kv/range', {'key': A, 'range_end': B}),
    'get two prefixes': ('kv/range', {'key': A, 'range_end': C}),
    'put': ('kv/put', {'key': A}),
    'put with prev_kv': ('kv/put', {'key': A, 'prev_kv': True}),
    'attach to the lease': ('kv/put', {'key': B, 'lease': 7}),
    'delete': ('kv/deleterange', {'key': A}),
    'delete with prev_kv': ('kv/deleterange', {'key': A, 'prev_kv': True}),
    'txn: compare': ('kv/txn', {'compare': [{'key': A}]}),
    'txn: put': ('kv/txn', {'failure': [{'request_put': {'key': A}}]}),
    'txn: nested put': ('kv/txn', {'success': [
        {'request_txn': {'success': [{'request_put': {'key': A}}]}}]}),
    'txn: attach': ('kv/txn', {'success': [{'request_put': {'key': B, 'lease': 7}}]}),
    'compact': ('kv/compaction', {'revision': 1}),
    'watch': ('watch', {'create_request': {'key': A}}),
    'watch two prefixes': ('watch', {'create_request': {'key': A, 'range_end': C}}),
    'grant': ('lease/grant', {'TTL': 60}),
    'revoke': ('lease/revoke', {'ID': 7}),
    'keep alive': ('lease/keepalive', {'ID': 7}),
    'time to live': ('lease/timetolive', {'ID': 7}),
    'keys of the lease': ('lease/timetolive', {'ID': 7, 'keys': True}),
    'list leases': ('lease/leases', {}),
    'lock': ('lock/lock', {'name': A, 'lease': 7}),
    'unlock': ('lock/unlock', {'key': A}),
    'campaign': ('election/campaign', {'name': A, 'lease': 7}),
    'proclaim': ('election/proclaim', LEADER),
    'resign': ('election/resign', LEADER),
    'leader': ('election/leader', {'name': A}),
    'status': ('maintenance/status', {}),
    'list alarms': ('maintenance/alarm', {}),
    'disarm': ('maintenance/alarm', {'action': 'DEACTIVATE', 'alarm': 'NOSPACE'}),
    'defragment': ('maintenance/defragment', {}),
    'hash': ('maintenance/hash', {}),
    'snapshot': ('maintenance/snapshot', {}),
    'move the leader': ('maintenance/transfer-leadership', {'targetID': 9}),
    'list members': ('cluster/member/list', {}),
    'remove a member': ('cluster/member/remove', {'ID': 9}),
    'promote a member': ('cluster/member/promote', {'ID': 9}),
}

# Whom distdb permits where some release of etcd differs, and why.
DIFFERENCES: dict[str, tuple[str, str]] = {
    'txn: nested put': ('WOA', 'as in etcd 3.7'),
    'txn: attach': ('WA', 'as in etcd 3.7'),
    'keep alive': ('WOA', 'as in etcd 3.7'),
    'keys of the lease': ('ROA', 'as in etcd 3.7'),
    'move the leader': ('A', 'as in etcd 3.7'),
    'compact': ('WA', 'needs write permission on all keys'),
    'hash': ('RA', 'needs read permission on all keys'),
    'list leases': ('RWOSA', 'the response contains no keys'),
    'disarm': ('RWOSA', 'the next refused write raises the alarm again'),
    'defragment': ('RWOSA', 'a no-op in distdb'),
}


class DistdbWithUsers(Distdb):

    def prepare(self) -> None:
        super().prepare()
        password = self.folder / 'password'
        password.touch(0o600)
        password.write_text(PASSWORD)
        with self.config(0).open('a') as config:
            for user in USERS.values():
                keys = [f'--keys={user.prefix}*'] if user.prefix else []
                subprocess.run([self.program, 'user', user.name, f'--rights={user.rights}',
                                f'--password_file={password}', *keys],
                               stdout=config, stderr=subprocess.DEVNULL, check=True)


def post(server: Servers, method: str, body: Json, token: str = '') -> str:
    """The answer, or the first one of a stream."""
    connection = http.client.HTTPConnection(server.address, timeout=PATIENCE)
    try:
        connection.request('POST', f'/v3/{method}', json.dumps(body),
                           {'Authorization': token} if token else {})
        return connection.getresponse().readline().decode()
    finally:
        connection.close()


def enable_auth(etcd: Servers) -> None:
    for name, rights, prefix in USERS.values():
        post(etcd, 'auth/user/add', {'name': name, 'password': PASSWORD})
        post(etcd, 'auth/role/add', {'name': name})
        post(etcd, 'auth/role/grant', {'name': name, 'perm': {
            'permType': 'READWRITE' if ',' in rights else rights.upper(),
            'key': encoded(prefix) or ALL,
            'range_end': encoded(chr(ord(prefix) + 1)) if prefix else ALL}})
        post(etcd, 'auth/user/grant', {'user': name, 'role': name})
    post(etcd, 'auth/enable', {})


def permitted(server: Servers) -> dict[str, str]:
    """The letters of the users, by call."""
    tokens = {letter: json.loads(post(server, 'auth/authenticate',
                                      {'name': user.name, 'password': PASSWORD}))['token']
              for letter, user in USERS.items()} | {'N': ''}
    table = dict.fromkeys(CALLS, '')
    for call, (method, body) in CALLS.items():
        for letter, token in tokens.items():
            post(server, 'lease/revoke', {'ID': 7}, tokens['A'])
            post(server, 'lease/grant', {'ID': 7, 'TTL': 600}, tokens['A'])
            post(server, 'kv/put', {'key': A, 'lease': 7}, tokens['A'])
            answer = post(server, method, body, token)
            if not any(denial in answer for denial in DENIALS):
                table[call] += letter
    return table


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--etcd', required=True, help='path of the etcd binary')
    with Etcd(parser.parse_args().etcd) as etcd:
        enable_auth(etcd)
        tables = [permitted(etcd)]
    for mode in 'raft', 'ordered':
        with DistdbWithUsers(str(Path('node/distdb').resolve()), mode=mode) as distdb:
            tables.append(permitted(distdb))
    print(', '.join(f'{letter}: {user.name}' for letter, user in USERS.items()) + ', N: no token')
    print(f'{"":22}etcd    raft    ordered')
    wrong = 0
    for call in CALLS:
        theirs, raft, ordered = (table[call] for table in tables)
        expected, why = DIFFERENCES.get(call, (theirs.replace('N', ''), 'a token is required'))
        is_right = raft == ordered == expected
        wrong += not is_right
        note = 'WRONG' if not is_right else why if theirs != raft else ''
        print(f'{call:22}{theirs:8}{raft:8}{ordered:8}{note}'.rstrip())
    return int(wrong > 0)


if __name__ == '__main__':
    sys.exit(main())

#!/usr/bin/env python3.15
"""Sends the same random requests of the Auth API to etcd and to distdb, and compares the responses.

  ./bazelw run //node/clients:compare_auth -- --etcd=PROGRAM [--requests=20000] [--seed=7]

Between the changes of users and roles, random users read and write keys and leases. Each request
goes to a random node of distdb, so a node that uses stale permissions shows as a difference.
Exits with 1 at the first difference, after printing the requests before it.
"""

import argparse
import json
import random
import sys
import urllib.request
from collections import Counter
from typing import Any, NamedTuple

import python_packages

python_packages.use()

import grpc  # noqa: E402
from compare_session import OPTIONS  # noqa: E402
from etcd_messages import METHODS, Method, method, write  # noqa: E402
from etcd_servers import Distdb, Etcd, Servers  # noqa: E402

USERS = ('root', 'ann', 'bob', 'cert')
ROLES = ('root', 'r1', 'r2', 'r3')
PASSWORDS = ('one', 'two')
# No two begin with the same key: etcd may then list a permission twice.
PERMITTED = ((b'a', b'c'), (b'c', b'e'), (b'b', b'd'), (b'e', b''), (b'f', b'\0'), (b'\0', b'\0'))
KEYS = (b'a', b'b', b'c', b'd', b'e', b'f', b'g')
CALLS: dict[str, Method] = {
    **{name: METHODS[name] for name in ('range', 'put', 'delete', 'txn', 'grant', 'revoke')},
    **{name: method('Auth', name) for name in
       ('Authenticate', 'AuthEnable', 'AuthDisable', 'AuthStatus')},
    **{name: method('Auth', name, f'Auth{name}') for name in
       ('UserAdd', 'UserGet', 'UserList', 'UserDelete', 'UserChangePassword', 'UserGrantRole',
        'UserRevokeRole', 'RoleAdd', 'RoleGet', 'RoleList', 'RoleDelete', 'RoleGrantPermission',
        'RoleRevokePermission')}}
WEIGHTS = {'range': 12, 'put': 12, 'delete': 5, 'txn': 8, 'grant': 2, 'revoke': 2,
           'Authenticate': 3, 'AuthEnable': 2, 'AuthDisable': 0.2, 'AuthStatus': 2, 'UserAdd': 1.5,
           'UserGet': 3, 'UserList': 1, 'UserDelete': 0.4, 'UserChangePassword': 0.4,
           'UserGrantRole': 5, 'UserRevokeRole': 3, 'RoleAdd': 2, 'RoleGet': 3, 'RoleList': 1,
           'RoleDelete': 0.5, 'RoleGrantPermission': 6, 'RoleRevokePermission': 4}
# What releases before 3.7 answer differently than 3.7 and distdb.
NEWER_ONLY = ('AuthStatus, leases, invalid ranges, the role root, prev_kv of a put in a '
              'transaction, and a user who has no password or no token')


class Call(NamedTuple):
    kind: str
    user: str  # Whose token it carries. Empty: none.
    fields: dict[str, Any]

    def __str__(self) -> str:
        return f'{self.user or "(no token)"}: {self.kind} {self.fields}'


class Draw:

    def __init__(self, seed: int, is_new: bool) -> None:
        self.random = random.Random(seed)
        self.is_new = is_new
        self.kinds = [kind for kind in WEIGHTS
                      if is_new or kind not in ('AuthStatus', 'grant', 'revoke')]

    def span(self) -> dict[str, Any]:
        key = self.random.choice(KEYS)
        ends = [b'', b'', b'\0', *(end for end in KEYS if end > key)]
        return {'key': key, 'range_end': self.random.choice(ends)}

    def put(self) -> dict[str, Any]:
        return {'key': self.random.choice(KEYS), 'prev_kv': self.random.random() < 0.3,
                'lease': self.random.choice((0, 0, 1, 2)) if self.is_new else 0}

    def operation(self) -> dict[str, Any]:
        put = self.put()
        put['prev_kv'] &= self.is_new  # Older releases return it to a user who may not read it.
        return self.random.choice(({'request_put': put}, {'request_range': self.span()},
                                   {'request_delete_range': self.span()}))

    def fields(self, kind: str) -> dict[str, Any]:
        pick = self.random.choice
        user = pick(USERS if self.is_new else USERS[:-1])
        role = pick(ROLES if self.is_new else ROLES[1:])
        key, end = pick(PERMITTED)
        if self.is_new and self.random.random() < 0.03:
            user, role, key, end = '', '', b'z', b'y'
        by_kind: dict[str, dict[str, Any]] = {
            'range': self.span(), 'put': self.put(),
            'delete': {**self.span(), 'prev_kv': pick((False, True))},
            'txn': {'compare': pick(([], [self.span()])), 'success': [self.operation()],
                    'failure': pick(([], [self.operation()]))},
            'grant': {'ID': pick((1, 2)), 'TTL': 3600}, 'revoke': {'ID': pick((1, 2))},
            'Authenticate': {'name': pick(USERS[:-1]), 'password': pick(PASSWORDS)},
            'UserAdd': {'name': user, 'password': pick(PASSWORDS),
                        'options': {'no_password': user == 'cert'}},
            'UserGet': {'name': user}, 'UserDelete': {'name': user},
            'UserChangePassword': {'name': user, 'password': pick(PASSWORDS)},
            'UserGrantRole': {'user': user, 'role': 'root' if user == 'root' else role},
            'UserRevokeRole': {'name': user, 'role': role},
            'RoleAdd': {'name': role}, 'RoleGet': {'role': role}, 'RoleDelete': {'role': role},
            'RoleGrantPermission': {'name': role, 'perm': {
                'permType': pick((0, 1, 2, 2)), 'key': key, 'range_end': end}},
            'RoleRevokePermission': {'role': role, 'key': key, 'range_end': end}}
        return by_kind.get(kind, {})

    def call(self, signed_in: list[str]) -> Call:
        kind = self.random.choices(self.kinds, [WEIGHTS[each] for each in self.kinds])[0]
        # etcd lets a client without a token use leases, and distdb does not.
        may_be_nobody = self.is_new and kind not in ('grant', 'revoke')
        users = signed_in * 4 + ([''] if may_be_nobody or not signed_in else [])
        administers = kind[0].isupper() and 'root' in signed_in and self.random.random() < 0.7
        user = 'root' if administers else self.random.choice(users)
        return Call(kind, '' if kind == 'Authenticate' else user, self.fields(kind))


class Client:

    def __init__(self, servers: Servers, seed: int) -> None:
        self.channels = [grpc.insecure_channel(f'127.0.0.1:{port}', options=OPTIONS)
                         for port in servers.ports]
        self.random = random.Random(seed)
        self.tokens: dict[str, str] = {}

    def send(self, call: Call) -> str:
        path, request, answer = CALLS[call.kind]
        stub = self.random.choice(self.channels).unary_unary(
            path, request.SerializeToString, answer.FromString)
        try:
            response = stub(request(**call.fields), timeout=20,
                            metadata=[('token', self.tokens[call.user])] if call.user else [])
        except grpc.RpcError as error:
            if error.code() == grpc.StatusCode.UNAUTHENTICATED:
                del self.tokens[call.user]
            return f'{error.code().name} {error.details()}'
        if call.kind == 'Authenticate':
            self.tokens[call.fields['name']] = response.token
            return 'OK'
        if call.kind == 'AuthDisable':
            self.tokens.clear()  # etcd forgets them.
        response.ClearField('header')
        return f'OK {write(response)}'


class QuickEtcd(Etcd):

    def command(self, node: int) -> list[str]:
        return [*super().command(node), '--bcrypt-cost=4']


def compare(etcd: Servers, distdb: Servers, seed: int, requests: int) -> bool:
    with urllib.request.urlopen(etcd.urls[0] + '/version') as answer:
        version = json.load(answer)['etcdserver']
    is_new = [int(part) for part in version.split('.')[:2]] >= [3, 7]
    if not is_new:
        print(f'skipped with etcd {version}: {NEWER_ONLY}')
    draw = Draw(seed, is_new)
    theirs, ours = Client(etcd, seed), Client(distdb, seed)
    lines: list[str] = []
    outcomes: Counter[str] = Counter()
    due: list[Call] = []
    for count in range(1, requests + 1):
        call = due.pop() if due else draw.call(sorted(theirs.tokens))
        wanted, got = theirs.send(call), ours.send(call)
        lines.append(f'{call} -> {wanted}')
        if got != wanted:
            print(*lines[-200:], f'request {count} of --seed={seed}: distdb -> {got}', sep='\n')
            return False
        outcomes['OK' if got.startswith('OK') else got] += 1
        if (call.kind, got) == ('AuthEnable', 'OK ') or got.startswith('UNAUTHENTICATED'):
            due = [Call('Authenticate', '', {'name': name, 'password': password})
                   for name in USERS[:-1] if name not in theirs.tokens for password in PASSWORDS]
        if count % 5000 == 0:
            print(f'{count:,} requests', flush=True)
    print(f'{requests:,} requests to etcd {version} and distdb, no difference')
    for outcome, count in outcomes.most_common():
        print(f'{count:8,} {outcome}')
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n')[0])
    parser.add_argument('--etcd', default='etcd', help='path of the etcd binary')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--mode', default='ordered', choices=('ordered', 'raft'))
    parser.add_argument('--requests', type=int, default=5000)
    parser.add_argument('--seed', type=int, default=1)
    options = parser.parse_args()
    with QuickEtcd(options.etcd) as etcd, Distdb(options.distdb, 4, mode=options.mode) as distdb:
        return 0 if compare(etcd, distdb, options.seed, options.requests) else 1


if __name__ == '__main__':
    sys.exit(main())

"""The clusters in testdata/releases: their names, their records, and how they run again."""

import base64
import json
import re
import socket
import urllib.request
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from etcd_servers import Distdb
from launcher import PATIENCE
from stored_logs import STATES, Log, read_log

NODES = {'raft': 3, 'ordered': 4, 'bracha': 4, 'broadcast': 3}
# The modes of each release, with the entry formats that its `init` or an earlier one creates.
RELEASES: dict[str, dict[str, list[int]]] = {
    '5b879f9': {},
    'f0ab888': {'raft': [1]},
    '02482f8': {'raft': [1], 'ordered': [1]},
    'c7bae6b': {'raft': [1, 2], 'ordered': [1, 3]},
    '715b95d': {'raft': [1, 2, 4], 'ordered': [1, 3, 4]},
    'beb9458': {'raft': [1, 2, 4], 'ordered': [1, 3, 4]},
}
LEASE = '9'

type KeyValue = dict[str, str]  # As in etcd's JSON API, but the key and the value are text.


class Fixture(NamedTuple):
    release: str
    mode: str
    entry_format: int  # Its first one; 0 in bracha and broadcast.
    state: str

    @property
    def name(self) -> str:
        return '_'.join(str(part) for part in self if part)

    @property
    def archive(self) -> str:
        suffix = '' if self.state == 'idle' else '-killed'
        return f'testdata/releases/{self.release}{suffix}.tar.xz'


def fixtures_of(release: str) -> list[Fixture]:
    fixtures = [Fixture(release, mode, 0, 'unequal_tails') for mode in ('bracha', 'broadcast')]
    for mode, formats in RELEASES[release].items():
        states = [state for state in STATES if mode == 'ordered' or state != 'switch_committed']
        fixtures += [Fixture(release, mode, entry_format, state)
                     for entry_format in formats for state in states
                     if entry_format < formats[-1] or not state.startswith('switch')]
    return fixtures


@dataclass
class Recorded:
    """What a release told its clients. A KeyValue has only the fields that they learned."""

    keys: dict[str, KeyValue] = field(default_factory=dict)
    # Writes that were sent, and so may have taken effect.
    unacknowledged: dict[str, str] = field(default_factory=dict)
    earlier_revision: int = 0
    earlier_keys: dict[str, KeyValue] = field(default_factory=dict)
    expiry_times: dict[str, str] = field(default_factory=dict)
    lease_ttls: dict[str, str] = field(default_factory=dict)
    user_roles: dict[str, list[str]] = field(default_factory=dict)
    passwords: dict[str, str] = field(default_factory=dict)
    grants: list[str] = field(default_factory=list)


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class StoredCluster(Distdb):
    """Has the files of a fixture, and no node runs when the block begins."""

    founds_by_markers = False

    def __init__(self, program: str, fixture: Fixture, nodes: int = 0) -> None:
        super().__init__(program, nodes or NODES[fixture.mode], mode=fixture.mode)
        self.fixture = fixture
        self.nodes = range(len(self.ports))

    def set_up(self) -> None:
        self.prepare()

    def fix_identity(self) -> None:
        """Edits what `init` wrote: keys that are no secret, and small segments."""
        entry_format = self.fixture.entry_format
        edits = {r'(first_entry_format|value_bytes_max): .*\n': '',
                 r'cluster_id: .*': 'cluster_id: 7 segment_bytes: 65536 snapshot_log_bytes: 65536'
                 + (f' first_entry_format: {entry_format}' if entry_format > 1 else '')}
        for number, key in enumerate(sorted(self.data.glob('**/*.pem')), 1):
            drawn = self.public_key(str(key))
            lines = key.read_text().splitlines()
            lines[1] = base64.b64encode(
                base64.b64decode(lines[1])[:-32] + bytes([number]) * 32).decode()
            key.write_text('\n'.join(lines) + '\n')
            edits[re.escape(drawn)] = self.public_key(str(key))
        for config in map(self.config, self.nodes):
            text = config.read_text()
            for old, new in edits.items():
                text = re.sub(old, new, text)
            config.write_text(text)

    def public_key(self, key: str) -> str:
        return str(re.findall(r'ed25519:[^"\s]+', self.output('key', key))[0])

    def logs(self) -> list[Log]:
        return [read_log(self.data / self.stem(node)) for node in self.nodes]

    def call(self, node: int, method: str, **fields: object) -> dict[str, Any]:
        request = urllib.request.Request(f'{self.urls[node]}/v3/{method}',
                                         json.dumps(fields).encode())
        with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
            return dict(json.load(answer))

    def redis(self, node: int, *words: str) -> str:
        """For replies that are no arrays."""
        with socket.create_connection(('127.0.0.1', self.base + node), PATIENCE) as connection:
            connection.sendall(f'*{len(words)}\r\n'.encode() + b''.join(
                f'${len(word)}\r\n{word}\r\n'.encode() for word in words))
            with connection.makefile('rb') as replies:
                line = replies.readline().decode().rstrip()
                if line.startswith('$'):
                    return replies.read(max(int(line[1:]), 0)).decode()
        if line[:1] in ('', '-'):
            raise OSError(line[1:] or 'the connection is closed')
        return line[1:]

    def read_all(self, node: int, revision: int = 0) -> dict[str, KeyValue]:
        """Linearizable in the modes that offer it."""
        answer = self.call(node, 'kv/range', key=encoded('\0'), range_end=encoded('\0'),
                           revision=revision, serializable=not self.fixture.entry_format)
        kvs = [kv | {name: base64.b64decode(kv[name]).decode() for name in ('key', 'value')}
               for kv in answer.get('kvs', [])]
        return {kv.pop('key'): kv for kv in kvs}

    def status(self, node: int) -> dict[str, str]:
        return dict(re.findall(r'(\w+): *([^\r\n]*)', self.redis(node, 'DISTDB.STATUS')))

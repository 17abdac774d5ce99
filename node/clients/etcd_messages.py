"""etcd's messages and methods, and how the comparison writes them.

A revision of a request is written relative to what the store is at when the request is sent, as
`now-2`, and a lease whose ID the server chose by its place among them, as `lease2`. So a sequence
of requests means the same to two servers, and still does when some of it is left out.
"""

import re
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format

DESCRIPTIONS = Path('node/etcd/rpc_proto-descriptor-set.proto.bin')
PACKAGE = 'etcdserverpb'

Message = Any  # Of a class that is made at run time.
MessageClass = Any

# Numbers that stand for something else until a request is sent. None is a lease, TTL or limit.
NOW = 1 << 44
CHOSEN_LEASE = 1 << 48
SPAN = 1 << 40

REVISIONS = {'revision', 'mod_revision', 'create_revision', 'compact_revision', 'start_revision',
             'min_mod_revision', 'max_mod_revision', 'min_create_revision', 'max_create_revision'}
LEASES = {'lease', 'ID'}


def load() -> Callable[[str], MessageClass]:
    pool = descriptor_pool.DescriptorPool()
    files = descriptor_pb2.FileDescriptorSet()
    files.ParseFromString(DESCRIPTIONS.read_bytes())
    for file in files.file:
        pool.Add(file)

    def find(name: str) -> MessageClass:
        described = pool.FindMessageTypeByName(f'{PACKAGE}.{name}')
        return message_factory.GetMessageClass(described)
    return find


find_message = load()


class Method(NamedTuple):
    path: str
    request: MessageClass
    answer: MessageClass


def method(service: str, name: str, messages: str = '') -> Method:
    messages = messages or name
    return Method(f'/etcdserverpb.{service}/{name}', find_message(f'{messages}Request'),
                  find_message(f'{messages}Response'))


METHODS = {
    'range': method('KV', 'Range'),
    'put': method('KV', 'Put'),
    'delete': method('KV', 'DeleteRange'),
    'txn': method('KV', 'Txn'),
    'compact': method('KV', 'Compact', 'Compaction'),
    'watch': method('Watch', 'Watch'),
    'grant': method('Lease', 'LeaseGrant'),
    'revoke': method('Lease', 'LeaseRevoke'),
    'keep_alive': method('Lease', 'LeaseKeepAlive'),
    'time_to_live': method('Lease', 'LeaseTimeToLive'),
    'leases': method('Lease', 'LeaseLeases'),
    'expire': method('Lease', 'LeaseGrant'),  # A lease with keys, until it has ended.
}
STREAMS = ('watch', 'keep_alive')


def change_numbers(message: Message, change: Callable[[str, int], int]) -> None:
    """Gives each revision and lease in the message, however deep, a new number."""
    for field, value in message.ListFields():
        if field.message_type is not None:
            for part in (value if field.is_repeated else [value]):
                change_numbers(part, change)
        elif field.name in REVISIONS or field.name in LEASES:
            changed = change(field.name, value)
            if changed != value:
                setattr(message, field.name, changed)


class Step(NamedTuple):
    """A request of a sequence. Watches have two streams."""
    kind: str  # Of METHODS.
    message: Message
    stream: int = 0

    def __str__(self) -> str:
        return f'{self.kind}{self.stream or ""} {write(self.message)}'.rstrip()


def write(message: Message) -> str:
    text = text_format.MessageToString(message, as_one_line=True)

    def name(number: re.Match[str]) -> str:
        value = int(number[0])
        if abs(value - NOW) < SPAN:
            return 'now' + (f'{value - NOW:+d}' if value != NOW else '')
        return f'lease{value - CHOSEN_LEASE}' if abs(value - CHOSEN_LEASE) < SPAN else number[0]
    text = re.sub(r'(?<=: )\d{13,}\b', name, text)
    return re.sub(r'"((?:[^"\\]|\\.)*)"', shortened, text)


def shortened(found: re.Match[str]) -> str:
    return found[0] if len(found[1]) < 100 else f'"{found[1][:20]}… ({len(found[1])} characters)"'


def read(line: str) -> Step:
    """The step that was written so."""
    kind, _, text = line.strip().partition(' ')
    stream = int(kind[-1]) if kind[-1].isdigit() else 0
    text = re.sub(r': now([+-]\d+)?', lambda found: f': {NOW + int(found[1] or 0)}', text)
    text = re.sub(r': lease(\d+)', lambda found: f': {CHOSEN_LEASE + int(found[1])}', text)
    kind = kind.rstrip('0123456789')
    if kind not in METHODS:
        raise ValueError(f'{line!r} is not a request; expected one of {", ".join(METHODS)}')
    message = METHODS[kind].request()
    text_format.Parse(text, message)
    return Step(kind, message, stream)

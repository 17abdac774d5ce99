"""Reads the logs of stopped nodes, to tell in which state their cluster was killed.

The format is that of core/log/README.md. No checksum is verified: the logs are intact.
"""

import struct
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

# See core/protocol/record.h.
ECHO, APPLIED, SNAPSHOT_BEGIN, BALLOT, ENTRY, HELD, VIEW, BEGIN = 1, 4, 5, 11, 12, 14, 16, 17
SEGMENT_HEADER_BYTES = 60
FRAME_HEADER_BYTES = 20


class Record(NamedTuple):
    kind: int
    origin: int
    seq: int
    body: bytes  # The digest or numbers, if the kind has them, and the payload.


def records(folder: Path) -> Iterator[Record]:
    for segment in sorted(folder.glob('log-*')):
        data = segment.read_bytes()
        at = SEGMENT_HEADER_BYTES
        while size := int.from_bytes(data[at:at + 4], 'little'):
            start = at + FRAME_HEADER_BYTES
            at = start + size
            if at > len(data):
                break
            kind, _, origin, seq = struct.unpack_from('<BIIQ', data, start)
            yield Record(kind & 0x7f, origin, seq, data[start + 17:at])


def switches_format(entry: bytes) -> bool:
    """Whether the entry is the reconfiguration of `distdb upgrade` (core/protocol/members.h)."""
    # Only a configuration has public keys. The first follows a count, a node and its own size.
    at = entry.find(b'ed25519:') - 12
    if at < 0:
        return False

    def number(size: int) -> int:
        nonlocal at
        at += size
        return int.from_bytes(entry[at - size:at], 'little')

    def skip_string() -> None:
        number(number(4))

    for _ in range(number(4)):  # machines
        number(4)
        skip_string()
        skip_string()
    for _ in range(number(4)):  # gone
        skip_string()
    number(8 * number(4))  # lives
    formats = number(4)
    return 0 < formats <= 4 and any(number(12) >> 32 == 0 for _ in range(formats))


@dataclass
class Log:
    """What one node has stored. A term of mode raft counts as a view."""

    is_ordered: bool = False
    last_index: int = 0
    entered_view: int = 0
    begun_view: int = 0  # The last one of which it has the leader's opening.
    instances: set[tuple[int, int]] = field(default_factory=set)  # In bracha and broadcast.
    has_snapshot: bool = False
    switch_index: int = 0
    snapshots_after_switch: int = 0


def read_log(folder: Path) -> Log:
    log = Log()
    for kind, origin, seq, body in records(folder):
        if kind in (ECHO, APPLIED):
            log.instances.add((origin, seq))
        elif kind == SNAPSHOT_BEGIN:
            log.has_snapshot = True
            log.snapshots_after_switch += log.switch_index > 0
        elif kind in (BALLOT, VIEW):
            log.entered_view, = struct.unpack_from('<I', body)
        elif kind == BEGIN:
            log.begun_view, = struct.unpack_from('<I', body)
        elif kind == ENTRY:
            log.begun_view, log.last_index = struct.unpack_from('<4xI8xQ', body)
        elif kind == HELD:
            log.is_ordered = True
            log.begun_view, log.last_index = struct.unpack_from('<4xI4xQ', body)
        if kind in (ENTRY, HELD) and not log.switch_index and switches_format(body):
            log.switch_index = log.last_index
    return log


def have_unequal_tails(logs: list[Log]) -> bool:
    """Three lengths: a node lags far behind, and the last entry is on no quorum."""
    if any(log.instances for log in logs):
        return len({frozenset(log.instances) for log in logs}) >= 3
    ends = sorted(log.last_index for log in logs)
    return ends[0] < ends[1] < ends[-1]


def are_in_view_change(logs: list[Log]) -> bool:
    """Two nodes have entered a view that has begun nowhere."""
    begun = max(log.begun_view for log in logs)
    return sum(log.entered_view > begun for log in logs) >= 2


def count_switches(logs: list[Log]) -> int:
    return sum(log.switch_index > 0 for log in logs)


def have_committed_switch(logs: list[Log]) -> bool:
    """In mode ordered, a node takes a checkpoint as it applies the switch. Only one has done so."""
    return count_switches(logs) >= 3 and sum(log.snapshots_after_switch for log in logs) == 1


def have_switched(logs: list[Log]) -> bool:
    """All have entries after the switch, and no snapshot but that checkpoint."""
    return all(0 < log.switch_index < log.last_index
               and log.snapshots_after_switch == log.is_ordered for log in logs)


STATES: dict[str, Callable[[list[Log]], bool]] = {
    'unequal_tails': have_unequal_tails,
    'view_change': are_in_view_change,
    # During `distdb upgrade`. Two nodes are a majority in raft, and f + 1 in ordered.
    'switch_on_one': lambda logs: count_switches(logs) == 1,
    'switch_on_two': lambda logs: count_switches(logs) == 2,
    'switch_committed': have_committed_switch,
    'switched': have_switched,
}

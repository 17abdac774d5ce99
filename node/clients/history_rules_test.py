#!/usr/bin/env python3.15
"""A history that is right, and what is found when any part of it is wrong."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent))

from history_rules import Done, Event, Kind, find_mistake  # noqa: E402

EVENTS = [Event(2, b'a', b'1'), Event(3, b'a', b'2'), Event(4, b'a', None), Event(5, b'a', b'3')]
DONE = [
    Done(Kind.PUT, b'a', b'1', 2, begun=0, ended=1),
    Done(Kind.READ, b'a', b'1', 2, begun=2, ended=3),
    Done(Kind.CHANGE, b'a', b'2', 3, was=b'1', begun=4, ended=5),
    Done(Kind.DELETE, b'a', None, begun=6, ended=7),  # Without an answer.
    Done(Kind.READ, b'a', None, 4, begun=8, ended=9),
    Done(Kind.PUT, b'a', b'3', 5, begun=10, ended=11),
    Done(Kind.PUT, b'a', b'4', begun=10, ended=12),  # Without an answer, and not done.
]


def change(place: int, **fields: object) -> list[Done]:
    done = list(DONE)
    done[place] = done[place]._replace(**fields)  # type: ignore[arg-type]
    return done


WRONG = {
    'a lost write': (DONE, [EVENTS[:-1]] * 2),
    'a write that nobody asked for': (DONE, [[*EVENTS, Event(6, b'a', b'x')]] * 2),
    'a write that is done twice': (DONE, [[*EVENTS, Event(6, b'a', b'3')]] * 2),
    'a key that is deleted too often': (DONE, [[*EVENTS, Event(6, b'a', None)]] * 2),
    'a watch that leaves out an event': (DONE, [EVENTS, [EVENTS[0], *EVENTS[2:]]]),
    'a watch that tells an event twice': (DONE, [[*EVENTS, EVENTS[-1]]] * 2),
    'a watch that is behind': (DONE, [EVENTS, EVENTS[:-1]]),
    'a stale read': (change(4, value=b'2', revision=3, begun=12, ended=13), [EVENTS] * 2),
    'a read of what never was': (change(1, value=b'2'), [EVENTS] * 2),
    'a condition that did not hold': (change(2, was=b'0'), [EVENTS] * 2),
    'a write with an earlier revision': (change(0, begun=12, ended=13), [EVENTS] * 2),
}


def main() -> int:
    wrong = find_mistake(DONE, [EVENTS, EVENTS])
    if wrong:
        print(f'a violation was reported in a linearizable history: {wrong}')
    missed = [name for name, (done, told) in WRONG.items() if not find_mistake(done, told)]
    print('\n'.join(f'not found: {name}' for name in missed) or f'found all {len(WRONG)}')
    return int(bool(wrong or missed))


if __name__ == '__main__':
    sys.exit(main())

"""A cluster of real nodes that answer over HTTP, for tests and pictures.

Its ports are chosen by the system, and its files are gone with it.
"""

import os
import re
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

sys.path.append(str(Path(__file__).resolve().parents[1] / 'clients'))
from launcher import PATIENCE, Nodes  # noqa: E402

DISTDB = os.path.abspath('node/distdb')

Found = TypeVar('Found')


def await_that(what: Callable[[], Found | None],
               why: Callable[[], str] = lambda: 'timed out',
               patience: float = PATIENCE) -> Found:
    """What `what` returns once that is true. If it never is, `why` tells more."""
    end = time.monotonic() + patience
    while time.monotonic() < end:
        found = what()
        if found:
            return found
        time.sleep(0.05)
    raise AssertionError(why())


class Cluster(Nodes):
    """Use it in a `with`, which ends what it starts. Nodes count from 1."""

    def __init__(self, nodes: int = 4, mode: str = 'bracha', more: str = '') -> None:
        """`more` is for the configurations."""
        super().__init__(DISTDB)
        self.size = nodes
        self.mode = mode
        self.more = more

    def set_up(self) -> None:
        self.operate('init', '--base_port=0', f'--nodes={self.size}', f'--mode={self.mode}')
        for node in range(1, self.size + 1):
            self.configure(node, self.more)
            self.start(node, '--discover=multicast')

    def told(self, node: int, pattern: str) -> str:
        """What the group of the pattern matches in the node's log, once it is there."""
        def look() -> re.Match[str] | None:
            return re.search(pattern, self.log(node).read_text('utf-8'))
        return await_that(look, lambda: self.log(node).read_text('utf-8'))[1]

    def url(self, node: int) -> str:
        """Of its page, without a path."""
        return self.told(node, r'monitoring on (http://\S+)\n')

    def address(self, node: int) -> str:
        """Of its clients."""
        return self.told(node, r'serving clients on (\S+) ')

    def put(self, node: int, key: str, value: str) -> None:
        """Tries again while too few nodes are up."""
        address = self.address(node)
        await_that(lambda: self.run('put', key, value, f'--addr={address}').returncode == 0)

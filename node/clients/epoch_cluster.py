"""A bracha or broadcast cluster with TLS and a password, whose members change under load."""

import contextlib
import itertools
import random
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from endpoint_cluster import EndpointCluster, Redis, wait_for

COMMAND = 99  # The process of `distdb members`, beside those of the nodes.


class EpochCluster(EndpointCluster):
    def __init__(self, distdb: str) -> None:
        super().__init__(distdb, endpoints=0)
        self.data = self.folder / 'cluster'

    def found(self, nodes: int, mode: str = 'bracha') -> None:
        self.operate('init', f'--mode={mode}', f'--base_port={self.port}',
                     '--hosts=' + ','.join(map(self.host, range(1, nodes + 1))))

    def credentials(self, node: int) -> Path:
        return self.data

    def running(self) -> list[int]:
        return [node for node in list(self.processes) if node != COMMAND and self.is_up(node)]

    def start(self, node: int, *flags: str) -> None:
        """As on a machine of its own, it finds no members.current beside its configuration."""
        self.spawn(node, [self.programs.get(node, self.program), 'serve',
                          f'--config={self.machine(node)}/node.textproto', *flags])

    def machine(self, node: int) -> Path:
        folder = self.folder / f'machine-{node}'
        if not folder.exists():
            folder.mkdir()
            (folder / 'node.textproto').symlink_to(self.config(node))
            (folder / self.stem(node)).symlink_to(self.data / self.stem(node))
        return folder

    def serves(self, node: int) -> bool:
        with contextlib.suppress(OSError):
            return self.redis(node)('SET', 'probe', node) == 'OK'
        return False

    def start_all(self, *nodes: int) -> None:
        for node in nodes:
            self.start(node)
        for node in nodes:
            self.wait_for(node)

    def change(self, verb: str, node: int, *flags: str,
               kill_when: Callable[[], object] = lambda: False) -> bool:
        """Runs `members`, and starts the new node when it asks for that. False if it was killed."""
        words = [] if verb == 'add' else [str(node)]
        if verb != 'remove':
            words.append(f'--host={self.host(node)}')
        self.log(COMMAND).write_text('')
        self.spawn(COMMAND, [self.program, 'members', verb, *words, f'--dir={self.data}', *flags])
        command: subprocess.Popen[bytes] = self.processes[COMMAND]

        def has_ended() -> bool:
            if f'Start node {node} ' in self.last_words(COMMAND) and node not in self.processes:
                self.start(node)
            return command.poll() is not None or bool(kill_when())

        wait_for(f'members {verb} {node}', has_ended)
        self.kill(COMMAND)
        if command.returncode > 0:
            raise SystemExit(f'members {verb} {node}: {self.last_words(COMMAND)}')
        if command.returncode < 0 and 'has joined' not in self.last_words(COMMAND):
            return False
        (self.data / self.stem(node) / 'awaited').unlink(missing_ok=True)
        if verb == 'remove':
            wait_for(f'node {node} to exit', lambda: not self.is_up(node))
        return True


class Load:
    """Clients that put, overwrite and delete keys of their own, and note what each may hold."""

    def __init__(self, cluster: EpochCluster, interval: float = 0.02) -> None:
        self.cluster = cluster
        self.interval = interval
        self.allowed: dict[str, set[str | None]] = {}
        self.acknowledged_at: list[float] = []
        self.stopped = threading.Event()

    def write(self, redis: Redis, key: str, value: str | None) -> None:
        self.allowed.setdefault(key, {None}).add(value)
        try:
            redis(*(('DEL', key) if value is None else ('SET', key, value)))
        except OSError as error:
            if str(error).startswith('TRYAGAIN'):
                self.allowed[key].remove(value)
            raise
        self.allowed[key] = {value}
        self.acknowledged_at.append(time.monotonic())

    def client(self, number: int) -> None:
        draw = random.Random(number)
        keys = (f'key:{number}:{each}' for each in itertools.count())
        while not self.stopped.wait(self.interval):
            with contextlib.suppress(OSError, KeyError, IndexError):
                redis = self.cluster.redis(draw.choice(self.cluster.running()))
                while draw.random() < 0.98 and not self.stopped.wait(self.interval):
                    key = next(keys)
                    for value in ('first', 'second', None)[:draw.randint(1, 3)]:
                        self.write(redis, key, value)

    @contextlib.contextmanager
    def running(self, clients: int = 3) -> Iterator[None]:
        threads = [threading.Thread(target=self.client, args=(each,)) for each in range(clients)]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            self.stopped.set()
            for thread in threads:
                thread.join()

    def check(self, nodes: list[int]) -> None:
        """Waits until these nodes agree, and then compares their keys with the replies."""
        listings: list[str] = []

        def agree() -> bool:
            listings[:] = [self.cluster.output('list', 'key:', *self.cluster.flags(node))
                           for node in nodes]
            return len(set(listings)) == 1

        wait_for('equal keys at all nodes', agree)
        held = {line.split()[0]: line.split()[-1] for line in listings[0].splitlines()}
        wrong = {key: (held.get(key), values) for key, values in self.allowed.items()
                 if held.get(key) not in values}
        if wrong or not held:
            raise SystemExit(f'of {len(held)} keys, these contradict the replies: {wrong}')

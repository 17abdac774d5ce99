"""Starts and stops the real nodes of the Python tests, benchmarks and tools."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Self

PATIENCE = 60  # Seconds; only a failure takes so long.


def wait_until(holds: Callable[[], bool], what: str, patience: float = PATIENCE) -> None:
    deadline = time.monotonic() + patience
    while not holds():
        if time.monotonic() > deadline:
            raise SystemExit(f'timed out after {patience:.0f} s waiting until {what}')
        time.sleep(0.01)


class Ports:
    """Ports of 127.0.0.1 that the system chose. Until closed they stay one's own, even while the
    server that listens there is started again: each is bound here too, and nobody listens."""

    def __init__(self) -> None:
        self.sockets: list[socket.socket] = []

    def take(self, port: int = 0) -> int:
        """Port 0: any. Raises OSError when the port is somebody's."""
        one = socket.socket()
        self.sockets.append(one)
        one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        one.bind(('127.0.0.1', port))
        taken: int = one.getsockname()[1]
        lock = socket.socket(socket.AF_UNIX)  # See node/demo/port_reservation.h.
        self.sockets.append(lock)
        try:
            lock.bind(f'\0distdb-port-{taken}')
        except OSError:
            if port:
                raise
            return self.take()
        return taken

    def take_blocks(self, size: int) -> int:
        """A port that is followed by so many, and again 100 above, as the nodes of distdb are."""
        for first in range(20000 + os.getpid() % 1000 * 10, 32000, 10):
            before = len(self.sockets)
            try:
                for port in range(first, first + size):
                    self.take(port)
                    self.take(port + 100)
                return first
            except OSError:
                while len(self.sockets) > before:
                    self.sockets.pop().close()
        raise SystemExit('no free ports between 20000 and 32000')

    def close(self) -> None:
        for one in self.sockets:
            one.close()


class Nodes:
    """Server processes, their ports and a temporary directory, which all end with the block."""

    first = 1  # The index by which the methods know node 1.
    parent: Path | None = None  # Of the directory, if it exists.
    # The nodes run in the cluster directory, so even those of `init --hosts` can have markers.
    founds_by_markers = True

    def __init__(self, program: str, name: str = 'distdb') -> None:
        self.program = program
        self.programs: dict[int, str] = {}  # Of the nodes that run another one.
        self.name = name
        parent = self.parent if self.parent and self.parent.is_dir() else None
        self.folder = Path(tempfile.mkdtemp(prefix=f'distdb-{name}-', dir=parent))
        self.data = self.folder  # The cluster directory, which `init` writes.
        self.reserved = Ports()
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        # So that whoever ends the program ends the block.
        signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
        try:
            self.set_up()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def set_up(self) -> None:
        """Runs when the block begins. If it fails, the nodes that it started are killed."""

    def close(self) -> None:
        for node in list(self.processes):
            self.kill(node)
        self.reserved.close()
        shutil.rmtree(self.folder, ignore_errors=True)

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.program, *words], capture_output=True, text=True, check=False,
                              timeout=PATIENCE)

    def output(self, *words: str) -> str:
        """Of a command that must succeed."""
        done = self.run(*words)
        if done.returncode != 0:
            raise SystemExit(f'distdb {" ".join(words)}: {done.stdout}{done.stderr}')
        return done.stdout

    def operate(self, *words: str) -> str:
        """Runs `init`, or another command on the cluster directory."""
        printed = self.output(*words, f'--dir={self.data}')
        if words[0] == 'init' and self.founds_by_markers:
            for key in self.data.glob('node-*/key.pem'):
                key.with_name('founding').touch()
        return printed

    def stem(self, node: int) -> str:
        return f'node-{node - self.first + 1}'

    def config(self, node: int) -> Path:
        return self.data / f'{self.stem(node)}.textproto'

    def configure(self, node: int, lines: str) -> None:
        with self.config(node).open('a', encoding='utf-8') as config:
            config.write(lines)

    def log(self, node: int) -> Path:
        return self.folder / f'{self.stem(node)}.log'

    def last_words(self, node: int) -> str:
        return self.log(node).read_text(errors='replace')[-2000:]

    def command(self, node: int) -> list[str]:
        """Override it for a prefix such as `ip netns exec`, or for another server."""
        return [self.programs.get(node, self.program), 'serve', f'--config={self.config(node)}']

    def start(self, node: int, *flags: str) -> None:
        self.spawn(node, [*self.command(node), *flags])

    def spawn(self, node: int, command: list[str]) -> None:
        with self.log(node).open('ab') as log:
            self.processes[node] = subprocess.Popen(command, stdout=log, stderr=log,
                                                    stdin=subprocess.DEVNULL)

    def is_up(self, node: int) -> bool:
        return node in self.processes and self.processes[node].poll() is None

    def serves(self, node: int) -> bool:
        """The probe of `wait_for` and `comes_up`."""
        raise NotImplementedError

    def wait_for(self, node: int, patience: float = PATIENCE) -> None:
        if not self.comes_up(node, patience):
            raise SystemExit(f'{self.name} failed to start:\n{self.last_words(node)}')

    def comes_up(self, node: int, patience: float = PATIENCE) -> bool:
        """Waits until it serves clients, or has ended."""
        deadline = time.monotonic() + patience
        while not self.serves(node):
            if not self.is_up(node):
                return False
            if time.monotonic() > deadline:
                raise SystemExit(f'timed out waiting for {self.name}:\n{self.last_words(node)}')
            time.sleep(0.02)
        return True

    def end(self, node: int, how: signal.Signals = signal.SIGTERM) -> None:
        self.processes[node].send_signal(how)
        self.processes[node].wait(PATIENCE)
        del self.processes[node]  # Only now, so that `close` kills one that hangs.

    def kill(self, node: int) -> None:
        self.end(node, signal.SIGKILL)

    def pause(self, node: int) -> None:
        self.processes[node].send_signal(signal.SIGSTOP)

    def go_on(self, node: int) -> None:
        self.processes[node].send_signal(signal.SIGCONT)

    def lose_disk(self, node: int) -> None:
        """Of a node of distdb that is down."""
        for file in (self.data / self.stem(node)).glob('log*'):
            file.unlink()

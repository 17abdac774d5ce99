"""Servers of etcd's API that end with the block: etcd itself, or a cluster of distdb."""

import itertools
import re
import shutil
import subprocess
import time
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path

from launcher import PATIENCE as PATIENCE, Nodes

TRICKS = ('two_logs', 'silence', 'false_states', 'leaves_out', 'slow', 'false_pieces')


class Servers(Nodes):
    """Each node has a port for etcd's API. All of them serve when the block begins."""

    first = 0
    health = '/health'  # With 200 while clients are served.
    may_lose_disks = False
    parent = Path('/dev/shm')

    def __init__(self, program: str, name: str, nodes: int) -> None:
        super().__init__(program, name)
        self.data = self.folder / 'data'
        self.data.mkdir()
        self.ports = [self.reserved.take() for _ in range(nodes)]

    def set_up(self) -> None:
        self.prepare()
        self.start_all()

    def prepare(self) -> None:
        """Makes what the nodes need in `data` before their first start."""

    def begin_anew(self) -> None:
        """Without data, at the same ports."""
        for node in list(self.processes):
            self.kill(node)
        shutil.rmtree(self.data)
        self.data.mkdir()
        self.set_up()

    @property
    def urls(self) -> list[str]:
        return [f'http://127.0.0.1:{port}' for port in self.ports]

    @property
    def address(self) -> str:
        return f'127.0.0.1:{self.ports[0]}'

    def start_all(self) -> None:
        for node in range(len(self.ports)):
            self.start(node)
        for node in range(len(self.ports)):
            self.wait_for(node)

    def serves(self, node: int) -> bool:
        try:
            with urllib.request.urlopen(self.urls[node] + self.health, timeout=2) as answer:
                return bool(answer.status == 200)
        except OSError:
            return False

    def has_crashed(self) -> bool:
        """After a connection to node 0 was lost."""
        try:
            self.processes[0].wait(2)
            return True
        except subprocess.TimeoutExpired:
            return False


class Etcd(Servers):

    def __init__(self, program: str, nodes: int = 1, name: str = 'etcd') -> None:
        super().__init__(program, name, nodes)
        self.peers = [self.reserved.take() for _ in range(nodes)]

    def command(self, node: int) -> list[str]:
        peer = f'http://127.0.0.1:{self.peers[node]}'
        members = ','.join(f'e{i}=http://127.0.0.1:{port}' for i, port in enumerate(self.peers))
        return [self.program, f'--name=e{node}', f'--data-dir={self.data}/{node}',
                f'--listen-client-urls={self.urls[node]}',
                f'--advertise-client-urls={self.urls[node]}', f'--listen-peer-urls={peer}',
                f'--initial-advertise-peer-urls={peer}', f'--initial-cluster={members}']


class Distdb(Servers):
    """`liar`: the program of the last node, which lies to the others.

    The `endpoints` come after the `nodes`. `init` has further flags for that command.
    """

    def __init__(self, program: str, nodes: int = 1, name: str = 'distdb', mode: str = 'raft',
                 liar: str | None = None, endpoints: int = 0, init: Sequence[str] = ()) -> None:
        super().__init__(program, name, nodes + endpoints)
        self.mode = mode
        self.endpoints = endpoints
        self.init_flags = [*init, *([f'--endpoints={endpoints}'] if endpoints else [])]
        self.may_lose_disks = mode == 'ordered'
        self.liar = liar
        if liar:
            self.programs[nodes - 1] = liar
        self.base = self.reserved.take_blocks(nodes + endpoints)

    def prepare(self) -> None:
        self.operate('init', f'--nodes={len(self.ports) - self.endpoints}', f'--mode={self.mode}',
                     f'--base_port={self.base}', '--http_base_port=0', *self.init_flags)
        for node, port in enumerate(self.ports):
            config = self.config(node)
            config.write_text(config.read_text().replace('127.0.0.1:0"', f'127.0.0.1:{port}"'))
        if self.liar:
            self.play(TRICKS[0])

    def play(self, trick: str) -> None:
        """What the liar does from now on (node/testing/lying_node.cc). Empty: it does not lie."""
        (self.data / 'next_trick').write_text(trick)
        (self.data / 'next_trick').rename(self.data / 'trick')

    def let_liar_lead_with(self, trick: str) -> None:
        self.play('')
        self.operate('lead', str(len(self.ports)), f'--addr=127.0.0.1:{self.base}')
        self.play(trick)


class Tricks:
    """The liar gets the lead, and plays its next trick."""

    def __init__(self, servers: Distdb) -> None:
        self.servers = servers
        self.tricks = itertools.cycle(TRICKS)

    def strike(self) -> str:
        trick = next(self.tricks)
        self.servers.let_liar_lead_with(trick)
        return f'the Byzantine node became leader and runs the attack {trick}'


class Faults:
    """Strikes one node after the other, each in another way, and lets all go on."""

    def __init__(self, servers: Servers, nodes: int | None = None) -> None:
        self.servers = servers
        self.nodes = nodes or len(servers.ports)  # Only so many of them are struck.
        self.turns = itertools.count()

    def strike(self) -> str:
        turn = next(self.turns)
        node = (turn + turn // self.nodes) % self.nodes
        kind = turn % (4 if self.servers.may_lose_disks else 3)
        if kind == 0:
            self.servers.kill(node)
            time.sleep(1)
            self.servers.start(node)
            self.servers.wait_for(node)
            return f'node {node + 1} was killed'
        if kind == 1:
            self.servers.pause(node)
            time.sleep(4)
            self.servers.go_on(node)
            return f'node {node + 1} was paused'
        self.servers.end(node)
        if kind == 3:
            self.servers.lose_disk(node)
        self.servers.start(node)
        self.servers.wait_for(node)
        return f'node {node + 1} {"lost its disk" if kind == 3 else "was restarted"}'


def rolling_upgrade(servers: Distdb, program: str) -> Iterator[str]:
    """Restarts one node after the other with `program`, and then switches the entry format."""
    def run(command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([program, command, f'--dir={servers.data}',
                               f'--addr=127.0.0.1:{servers.base}'],
                              capture_output=True, text=True, timeout=2 * PATIENCE)

    # The earlier release may have the latest format already.
    had = re.findall(r'entry_format: *(\d+)', run('status').stdout)
    servers.program = program
    for node in range(len(servers.ports)):
        early = run('upgrade')
        if early.returncode == 0 and had != re.findall(r'has entry format (\d+)', early.stderr):
            raise SystemExit(f'the format was switched before node {node + 1} was upgraded')
        yield f'the format was not switched ({early.stderr.strip()})'
        servers.end(node)
        servers.start(node)
        servers.wait_for(node)
        yield f'node {node + 1} was upgraded'
    done = run('upgrade')
    if done.returncode != 0:
        raise SystemExit(done.stderr)
    yield 'the entry format was switched'

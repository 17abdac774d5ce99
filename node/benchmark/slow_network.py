"""Machines of a network whose lines have a rate, a delay and a loss: network namespaces.

Each machine has one line to all others. A second one, without limits, is for who asks it.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

PEERS = '10.72.0.'
CONTROL = '10.73.0.'


@dataclass(frozen=True)
class Line:
    """What lies between two machines."""

    megabits: int
    round_trip_ms: int = 0
    loss_percent: float = 0

    def __str__(self) -> str:
        return f'{self.megabits} Mbit/s, {self.round_trip_ms} ms, {self.loss_percent:g}%'


def enter_own_network() -> None:
    """Goes on in a network of its own, which ends with this process; that takes root."""
    if os.environ.get('DISTDB_OWN_NETWORK') == str(os.getpid()):
        return
    if os.getuid() != 0 or not shutil.which('ip') or not shutil.which('tc'):
        raise SystemExit('skipped: network namespaces need root, and the programs ip and tc')
    os.environ['DISTDB_OWN_NETWORK'] = str(os.getpid())
    os.execvp('unshare', ['unshare', '--net', '--mount', sys.executable, *sys.argv])


def run(command: str, *, may_fail: bool = False) -> bool:
    done = subprocess.run(command.split(), capture_output=True, text=True)
    if done.returncode != 0 and not may_fail:
        raise SystemExit(f'{command}: {done.stderr.strip()}')
    return done.returncode == 0


class Network:
    """So many machines. Their lines are free until `slow` is called."""

    def __init__(self, machines: int) -> None:
        self.machines = machines
        self.wires: list[subprocess.Popen[bytes]] = []
        self.folder = tempfile.TemporaryDirectory(prefix='distdb-wires-')
        # The names of the machines end with this process, too.
        os.makedirs('/run/netns', exist_ok=True)
        run('mount -t tmpfs tmpfs /run/netns')
        run('ip link set lo up')
        run('ip link add peers type bridge')
        run('ip link set peers up')
        for machine in range(machines):
            run(f'ip netns add m{machine}')
            run(f'ip -n m{machine} link set lo up')
            for name, net in (('line', PEERS), ('ask', CONTROL)):
                run(f'ip link add {name}{machine} type veth peer name {name} netns m{machine}')
                run(f'ip link set {name}{machine} up')
                run(f'ip -n m{machine} addr add {net}{machine + 1}/24 dev {name}')
                run(f'ip -n m{machine} link set {name} up')
            run(f'ip link set line{machine} master peers')
            run(f'ip addr add {CONTROL}{100 + machine}/32 dev ask{machine}')
            run(f'ip route add {CONTROL}{machine + 1}/32 dev ask{machine} '
                f'src {CONTROL}{100 + machine}')
        self.has_netem = run('ip netns exec m0 tc qdisc add dev line root netem delay 1ms',
                             may_fail=True)
        if self.has_netem:
            run('ip netns exec m0 tc qdisc del dev line root')

    def on(self, machine: int) -> list[str]:
        """What a command begins with that runs on that machine."""
        return ['ip', 'netns', 'exec', f'm{machine}']

    def join(self) -> None:
        """From now on this process reaches the machines at their lines, too."""
        run(f'ip addr add {PEERS}254/24 dev peers')

    def plug(self, machine: int, is_in: bool) -> None:
        """A machine whose line is out falls silent: nobody is told that its connections end."""
        run(f'ip link set line{machine} {"master peers" if is_in else "nomaster"}')

    def can(self, line: Line) -> bool:
        """Whether this machine can delay and lose packets, where the line does."""
        return (self.has_netem or (line.round_trip_ms == 0 and line.loss_percent == 0)
                or all(shutil.which(name) for name in ('vde_switch', 'wirefilter')))

    def slow(self, line: Line) -> None:
        """From now on all lines are like this, in both directions."""
        self.free()
        burst = max(4000, line.megabits * 1_000_000 // 8 // 100)  # What crosses in 10 ms.
        rate = f'tbf rate {line.megabits}mbit burst {burst} latency 200ms'
        far = line.round_trip_ms > 0 or line.loss_percent > 0
        for machine in range(self.machines):
            end = f'ip netns exec m{machine} tc qdisc add dev line'
            if far and self.has_netem:
                run(f'{end} root handle 1: netem limit 100000 delay {line.round_trip_ms / 2}ms '
                    f'loss {line.loss_percent}%')
                run(f'{end} parent 1: handle 2: {rate}')
            else:
                run(f'{end} root {rate}')
            run(f'tc qdisc add dev line{machine} root {rate}')
            if far and not self.has_netem:
                self.add_wire(machine, line)

    def lose(self, percent: float) -> None:
        """Drops packets at their receivers for good. Needs nftables, but neither netem nor vde."""
        for machine in range(self.machines):
            run(f'ip -n m{machine} link set line gso_max_segs 1')  # Or whole batches are lost.
            run(f'ip netns exec m{machine} nft add table ip loss ; '
                'add chain ip loss input { type filter hook input priority 0 ; } ; '
                'add rule ip loss input iifname line '
                f'numgen random mod 10000 < {percent * 100:.0f} drop')

    def add_wire(self, machine: int, line: Line) -> None:
        """Each packet passes two of these: that of its sender, and that of its receiver."""
        run(f'ip link add far{machine} type bridge')
        run(f'ip link set far{machine} up')
        for tap, bridge in ((f'a{machine}', f'far{machine}'), (f'b{machine}', 'peers')):
            run(f'ip tuntap add {tap} mode tap')
            run(f'ip link set {tap} master {bridge}')
            run(f'ip link set {tap} up')
        run(f'ip link set line{machine} master far{machine}')
        folder = f'{self.folder.name}/{machine}-{time.monotonic_ns()}'
        self.start_wire(['vde_switch', '--hub', '--tap', f'a{machine}', '--sock', folder])
        while not os.path.exists(f'{folder}/ctl'):
            time.sleep(0.01)
        self.start_wire(['wirefilter', '-v', f'{folder}:tap://b{machine}',
                         '-d', str(line.round_trip_ms / 4), '-l', str(line.loss_percent / 2)])

    def start_wire(self, words: list[str]) -> None:
        # Both end with their standard input.
        self.wires.append(subprocess.Popen(words, stdin=subprocess.PIPE,
                                           stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))

    def free(self) -> None:
        for wire in reversed(self.wires):
            wire.terminate()
            wire.wait()
        self.wires.clear()
        for machine in range(self.machines):
            run(f'ip netns exec m{machine} tc qdisc del dev line root', may_fail=True)
            run(f'tc qdisc del dev line{machine} root', may_fail=True)
            run(f'ip link set line{machine} master peers')
            for device in (f'a{machine}', f'b{machine}', f'far{machine}'):
                run(f'ip link del {device}', may_fail=True)

    def sent(self, machine: int) -> int:
        """Bytes that have left the machine on its line."""
        return self.count(machine, 'rx')

    def received(self, machine: int) -> int:
        return self.count(machine, 'tx')

    def count(self, machine: int, direction: str) -> int:
        text = subprocess.run(['ip', '-s', '-j', 'link', 'show', f'line{machine}'],
                              capture_output=True, text=True, check=True).stdout
        return int(json.loads(text)[0]['stats64'][direction]['bytes'])

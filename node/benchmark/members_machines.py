"""The machines of a cluster whose members change, and what is true of each."""

import math
import re
import shutil
import ssl
import subprocess
import time

from cluster import Client, Nodes
from slow_network import PEERS, Network

PORT = 7001
SILENCE_MAX = 6.0  # A node gives up a link after 5 silent seconds, and looks once a second.


class Machine:
    """A network namespace with a disk. It is one node, and never another one."""

    def __init__(self, site: 'Site', index: int, number: int, first_list: int,
                 observes: bool) -> None:
        self.site = site
        self.index = index
        self.number = number
        self.observes = observes
        self.host = f'{PEERS}{index + 1}'
        self.disk = site.folder / self.host
        self.process: subprocess.Popen[bytes] | None = None
        # It is a member from the first of these lists on, and up to the one before the second.
        self.first_list = first_list
        self.end_list = math.inf
        # It is healthy from the end of the command that brings it in, until it is told to go.
        self.is_healthy = False
        self.has_come = False  # It is healthy, or it was.
        self.is_added = number not in site.members(first_list - 1)  # It replaces nobody.
        self.may_seem_up_until = 0.0

    def __str__(self) -> str:
        return f'node {self.number} at {self.host}'

    def install(self, printed: str) -> bool:
        """Copies the files that a printed line names for this machine. False: there is no line."""
        files = re.findall(rf'scp (\S+) root@{re.escape(self.host)}:/etc/distdb/(\S+)', printed)
        for source, name in files:
            self.disk.mkdir(exist_ok=True)
            shutil.copy(source, self.disk / name)
        return bool(files)

    def start(self) -> None:
        self.site.network.plug(self.index, True)
        self.site.start(self.index)
        self.process = self.site.processes[self.index]

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def is_plainly_down(self) -> bool:
        return not self.runs() and time.monotonic() > self.may_seem_up_until

    def kill(self) -> None:
        self.is_healthy = False
        if self.runs():
            self.site.kill(self.index)

    def lose_power(self) -> None:
        self.is_healthy = False
        self.may_seem_up_until = time.monotonic() + SILENCE_MAX
        self.site.network.plug(self.index, False)
        self.kill()

    def connect(self, patience: float) -> Client:
        """As a client that was just given ca.pem and the password."""
        trusted = ssl.create_default_context(cafile=self.site.data / 'ca.pem')
        client = Client(PORT, trusted, self.host)
        client.socket.settimeout(patience)
        answer = client.ask('AUTH', (self.site.data / 'password').read_text().strip())
        if answer != '+OK':
            client.close()
            raise ConnectionError(answer)
        return client


class Site(Nodes):
    """All machines that were ever used, and the operator's folder."""

    def __init__(self, program: str, network: Network) -> None:
        super().__init__(program, 'members')
        self.network = network
        self.data = self.folder / 'cluster'
        self.machines: list[Machine] = []

    def stem(self, node: int) -> str:
        return self.machines[node].host

    def command(self, node: int) -> list[str]:
        """With the flags of distdb.service."""
        disk = self.machines[node].disk
        return [*self.network.on(node), self.program, 'serve', f'--config={disk}/node.textproto',
                f'--data_dir={disk}/data', f'--key_file={disk}/key.pem']

    def new_machine(self, number: int, first_list: int, observes: bool = False) -> Machine:
        self.machines.append(Machine(self, len(self.machines), number, first_list, observes))
        return self.machines[-1]

    def members(self, of_list: int) -> dict[int, Machine]:
        return {machine.number: machine for machine in self.machines
                if machine.first_list <= of_list < machine.end_list}

    def access(self, machine: Machine) -> list[str]:
        """The flags with which a command asks that machine."""
        return [f'--addr={machine.host}:{PORT}', f'--tls_ca={self.data}/ca.pem',
                f'--password_file={self.data}/password']

"""Attacks of one voter on the links of an EndpointCluster. A mock plays it, so the voter's own
process must be stopped. Each attack returns what it has checked, or raises BreachError."""

import contextlib
import re
import subprocess
import time
from collections.abc import Callable, Iterator

from endpoint_cluster import PATIENCE, EndpointCluster, wait_for
from mock_member import Connection, Frame, Handshake, MockMember, decode, encode, peer_address

FRAME_BYTES_MAX = 8 << 20


class BreachError(Exception):
    pass


def expect(holds: object, what: str) -> str:
    if not holds:
        raise BreachError(f'failed the check "{what}"')
    return what


@contextlib.contextmanager
def bringing(cluster: EndpointCluster, node: int, *words: str) -> Iterator[None]:
    """Runs `distdb members` with these words. Starts the new machine once the context ends."""
    command = subprocess.Popen([cluster.program, 'members', *words, f'--dir={cluster.folder}'],
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        yield
        assert command.stdout is not None
        next(line for line in command.stdout if b'Start node' in line)
        cluster.start(node)
        expect(command.wait(PATIENCE) == 0, 'the new machine joins')
    finally:
        command.kill()
        command.communicate()


class LinkAttacks:
    """`work` returns once the cluster has committed more writes."""

    def __init__(self, cluster: EndpointCluster, voter: int, work: Callable[[], object]) -> None:
        self.cluster = cluster
        self.mock = MockMember(cluster, voter)
        self.work = work
        self.correct = sorted(set(cluster.processes) - {voter})

    def logs(self) -> str:
        return ''.join(self.cluster.log(node).read_text() for node in self.correct)

    def is_up(self, node: int, at: int) -> bool:
        return bool(self.cluster.status(at)['members'][node - 1]['up'])

    def forge_relay(self) -> str:
        """Offers a route to a voter that is down, and sends an invalid message in its name."""
        cluster = self.cluster
        absent, target = self.correct[0], self.correct[-1]
        with self.mock.link(target) as link:
            cluster.kill(absent)
            wait_for(f'node {absent} to be down', lambda: not self.is_up(absent, at=target))
            link.send(Frame.NEIGHBOURS, encode({1: bytes(absent - 1) + b'\1'}))
            # A route would be taken after a second, and a ping comes each second.
            for _ in range(3):
                link.await_frame(Frame.PING)
            message = encode({1: 1, 2: link.theirs[Handshake.EPOCH], 3: 0, 4: 1, 6: b'forged'})
            link.send(Frame.RELAYED,
                      encode({1: absent - 1, 2: 1, 3: 1, 4: encode({Frame.MESSAGE: message})}))
            link.sync()
            is_believed = (self.is_up(absent, at=target)
                           or str(absent) in cluster.status(target).get('proven_faulty', ''))
        cluster.start(absent)
        wait_for(f'node {absent} to return', lambda: all(
            self.is_up(node, at=absent) for node in self.correct))
        self.work()
        return expect(not is_believed, 'relayed messages are ignored')

    def oversize_relay(self) -> str:
        """Asks a voter to relay frames of the largest size, which would grow on the way."""
        def closures() -> int:
            return sum(int(node) in self.correct
                       for node in re.findall(r'node (\d+) is down', self.logs()))

        before = closures()
        with self.mock.link(self.correct[0]) as link:
            offered = dict(decode(link.last.get(Frame.NEIGHBOURS, b''))).get(1, b'')
            assert isinstance(offered, bytes)
            for target in self.correct[1:]:
                route = {1: target - 1, 2: offered[target - 1] if offered else 1}
                excess = len(encode({Frame.RELAYED: encode({**route, 4: bytes(FRAME_BYTES_MAX)})}))
                link.send(Frame.RELAYED, encode({**route, 4: bytes(2 * FRAME_BYTES_MAX - excess)}))
                link.sync()
        self.work()
        return expect(closures() == before, 'no link between correct nodes closes')

    def claim_keys_in_use(self) -> str:
        """Tells each node that another process holds its key."""
        for target in self.correct:
            with self.mock.dial(target) as connection:
                connection.greet(introduction=True, key_in_use=True)
                connection.exchange(b'none')
            self.cluster.status(target)  # After this turn of its event loop, it has decided.
        outcome = expect('has withdrawn' not in self.logs(), 'no node withdraws')
        self.work()
        return outcome

    def disguise_record(self) -> str:
        """Has others forward its address record, which also reads as a configuration."""
        mock = self.mock
        address = '{}:{}'.format(*peer_address(self.cluster, mock.node)).encode()
        key = re.findall(r'ed25519:[^"\s]+', self.cluster.run('key', str(mock.key)).stdout)[0]
        # To protobuf these are three unknown fields, of 4, 32 and 57 bytes.
        disguise = f'member {29:034} {mock.node} {key} x'.encode()
        with mock.dial(self.correct[0]) as connection:
            theirs = connection.theirs
        record = encode({1: theirs[Handshake.CLUSTER], 2: theirs[Handshake.EPOCH], 3: mock.node - 1,
                         4: time.time_ns() // 1000, 5: address, 6: address})
        signed = encode({1: record, 2: mock.sign(b'distdb address record 1\n' + record)})
        for forwarder in self.correct[:2]:
            with mock.dial(forwarder) as connection:
                connection.greet(introduction=True)
                # Beside another record, the forwarder does not take it for a configuration.
                connection.send(Frame.RECORDS, encode({1: disguise + signed}) + encode({1: b'x'}))
                connection.await_frame(Frame.RECORDS)
        with contextlib.suppress(OSError):  # A deceived node refuses clients.
            self.work()
        return expect('no longer a member' not in self.logs(), 'no node believes it')

    def outstay_replacement(self) -> str:
        """Completes TLS before `members replace`, and sends its handshake after that."""
        cluster, voter = self.cluster, self.mock.node
        held = {target: self.mock.dial(target) for target in self.correct}
        served: list[int] = []

        def is_served(target: int, connection: Connection) -> bool:
            with contextlib.suppress(OSError):
                connection.greet(introduction=target > voter)
            return connection.exchange(b'none')

        def is_retired_everywhere() -> bool:
            # Fresh connections keep the handshake timeout from ending the attack.
            for target in list(held):
                with held.pop(target) as connection:
                    try:
                        held[target] = self.mock.dial(target)
                    except OSError:
                        served.extend([target] if is_served(target, connection) else [])
            return not held

        with bringing(cluster, voter, 'replace', str(voter)):
            wait_for('the key to be retired', is_retired_everywhere)
        return expect(not served, 'the retired key loses every connection')

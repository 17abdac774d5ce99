"""A mock of a stopped member of an EndpointCluster. It holds that member's key, and speaks the peer
protocol of net/codec/wire.proto frame by frame."""

import enum
import socket
import ssl
import struct
import subprocess
from collections.abc import Iterator

from endpoint_cluster import PATIENCE, EndpointCluster

Fields = dict[int, int | bytes]


class Frame(enum.IntEnum):
    HANDSHAKE = 1
    MESSAGE = 2
    PING = 3
    PONG = 4
    RECORDS = 5
    NEIGHBOURS = 8
    RELAYED = 9


class Handshake(enum.IntEnum):
    CLUSTER = 2
    NODE = 3
    EPOCH = 4
    INTRODUCTION = 6
    PROCESS = 7
    LINKED_PROCESS = 8
    LINKED_PROCESS_LIVES = 9


VARINT, FIXED64, BYTES = 0, 1, 2


def varint(number: int) -> bytes:
    groups = [number >> shift & 127 for shift in range(0, number.bit_length() or 1, 7)]
    return bytes([group | 128 for group in groups[:-1]] + groups[-1:])


def encode(fields: Fields) -> bytes:
    return b''.join(
        varint(field << 3 | VARINT) + varint(value) if isinstance(value, int)
        else varint(field << 3 | BYTES) + varint(len(value)) + value
        for field, value in fields.items())


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    """Returns the number at that offset, and the offset after it."""
    if data[at] < 128:
        return data[at], at + 1
    rest, end = read_varint(data, at + 1)
    return rest << 7 | data[at] & 127, end


def decode(data: int | bytes) -> Iterator[tuple[int, int | bytes]]:
    assert isinstance(data, bytes)
    at = 0
    while at < len(data):
        tag, at = read_varint(data, at)
        number, at = (8, at) if tag & 7 == FIXED64 else read_varint(data, at)
        if tag & 7 == VARINT:
            yield tag >> 3, number
        else:
            yield tag >> 3, data[at:at + number]
            at += number


class Connection:
    """The peer has accepted the mock's key and sent its handshake. The mock has yet to `greet`."""

    def __init__(self, secured: ssl.SSLSocket, own_node: int) -> None:
        self.socket = secured
        self.own_node = own_node
        self.last: Fields = {}  # Of each kind of frame.
        try:
            self.theirs = dict(decode(self.await_frame(Frame.HANDSHAKE)))
        except OSError:
            secured.close()
            raise

    def __enter__(self) -> 'Connection':
        return self

    def __exit__(self, *_: object) -> None:
        self.socket.close()

    def greet(self, *, introduction: bool, key_in_use: bool = False) -> None:
        ours = dict(self.theirs)
        ours.update({Handshake.NODE: self.own_node - 1, Handshake.INTRODUCTION: int(introduction),
                     Handshake.LINKED_PROCESS_LIVES: int(key_in_use)})
        ours.pop(Handshake.PROCESS)
        ours.pop(Handshake.LINKED_PROCESS, None)
        other_process = varint(Handshake.LINKED_PROCESS << 3 | FIXED64) + struct.pack('<Q', 2)
        self.send(Frame.HANDSHAKE, encode(ours) + (other_process if key_in_use else b''))

    def send(self, kind: Frame, content: bytes) -> None:
        frame = encode({kind: content})
        self.socket.sendall(struct.pack('<I', len(frame)) + frame)

    def read(self, size: int) -> bytes:
        data = b''
        while len(data) < size:
            more = self.socket.recv(size - len(data))
            if not more:
                raise ConnectionError('the peer has closed the connection')
            data += more
        return data

    def await_frame(self, kind: Frame) -> int | bytes:
        """Answers pings meanwhile."""
        while True:
            frame = dict(decode(self.read(struct.unpack('<I', self.read(4))[0])))
            self.last.update(frame)
            if Frame.PING in frame:
                self.send(Frame.PONG, encode({1: dict(decode(frame[Frame.PING]))[1]}))
            if kind in frame:
                return frame[kind]

    def sync(self) -> None:
        """Returns once the peer has handled all earlier frames. Requires a link."""
        self.send(Frame.PING, encode({1: 1}))
        self.await_frame(Frame.PONG)

    def exchange(self, record: bytes) -> bool:
        """Sends an address record. Returns whether the peer sends its own before it closes."""
        try:
            self.send(Frame.RECORDS, encode({1: record}))
            self.await_frame(Frame.RECORDS)
        except OSError:
            return False
        return True


def peer_address(cluster: EndpointCluster, node: int) -> tuple[str, int]:
    return cluster.host(node), cluster.port + 100


class MockMember:
    def __init__(self, cluster: EndpointCluster, node: int) -> None:
        self.cluster = cluster
        self.node = node
        self.key = cluster.folder / f'mock-{node}-key.pem'
        self.key.touch(0o600)
        self.key.write_bytes((cluster.folder / f'node-{node}' / 'key.pem').read_bytes())
        self.certificate = cluster.folder / f'mock-{node}.pem'
        self.certificate.write_bytes(subprocess.check_output(
            ['openssl', 'req', '-new', '-x509', '-subj', '/CN=mock', '-key', self.key]))

    def sign(self, text: bytes) -> bytes:
        path = self.cluster.folder / f'mock-{self.node}.txt'
        path.write_bytes(text)
        return subprocess.check_output(
            ['openssl', 'pkeyutl', '-sign', '-rawin', '-inkey', self.key, '-in', path])

    def secure(self, plain: socket.socket, *, accepts: bool) -> Connection:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if accepts else ssl.PROTOCOL_TLS_CLIENT)
        tls.check_hostname = False
        tls.verify_mode = ssl.CERT_NONE
        tls.load_cert_chain(self.certificate, self.key)
        plain.settimeout(PATIENCE)
        return Connection(tls.wrap_socket(plain, server_side=accepts), self.node)

    def dial(self, peer: int) -> Connection:
        """Any member may dial for an introduction."""
        return self.secure(socket.create_connection(peer_address(self.cluster, peer)),
                           accepts=False)

    def accept(self, peer: int) -> Connection:
        with socket.create_server(peer_address(self.cluster, self.node)) as listener:
            listener.settimeout(PATIENCE)
            while True:
                connection = self.secure(listener.accept()[0], accepts=True)
                theirs = connection.theirs
                if theirs[Handshake.NODE] == peer - 1 and not theirs[Handshake.INTRODUCTION]:
                    return connection
                connection.socket.close()

    def link(self, peer: int) -> Connection:
        """For a link, the node with the larger number dials."""
        connection = self.dial(peer) if peer < self.node else self.accept(peer)
        connection.greet(introduction=False)
        connection.sync()
        return connection

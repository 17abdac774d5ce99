"""Compares how etcd and distdb fail: the same requests, by gRPC and JSON, under each fault."""

import http.client
import itertools
import json
import socket
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import grpc
from compare_session import OPTIONS
from etcd_messages import METHODS, STREAMS
from etcd_servers import Distdb, Etcd, Servers
from google.protobuf import json_format
from launcher import wait_until

PATIENCE = 12  # Seconds. Both servers time a request out after 7.
SILENT = 'no answer'
RAW_TIMEOUT = 'context deadline exceeded'
CODES = {code.value[0]: code.name for code in grpc.StatusCode}


class Request(NamedTuple):
    kind: str
    path: str  # In JSON.
    fields: dict[str, Any]


# Larger than the puts that fill a cluster, since distdb admits whatever still fits.
PUT = {'key': b'a' * 65_000, 'value': bytes(200_000)}
REQUESTS = {
    'range': Request('range', 'kv/range', {'key': b'a'}),
    'serializable range': Request('range', 'kv/range', {'key': b'a', 'serializable': True}),
    'put': Request('put', 'kv/put', PUT),
    'delete': Request('delete', 'kv/deleterange', {'key': b'b'}),
    'txn': Request('txn', 'kv/txn', {'success': [{'request_put': PUT}]}),
    'grant': Request('grant', 'lease/grant', {'TTL': 600}),
    'keep-alive': Request('keep_alive', 'lease/keepalive', {'ID': 7}),
    'time to live': Request('time_to_live', 'lease/timetolive', {'ID': 7}),
    'revoke': Request('revoke', 'lease/revoke', {'ID': 8}),
    'watch': Request('watch', 'watch', {'create_request': {'key': b'a'}}),
}


def outcome(code: str, message: str) -> str:
    return RAW_TIMEOUT if message == RAW_TIMEOUT else code


def by_grpc(address: str, request: Request, needs_leader: bool = False) -> str:
    """The name of the first response's code. The call has no deadline, like one in JSON."""
    method = METHODS[request.kind]
    with ThreadPoolExecutor(1) as pool, grpc.insecure_channel(address, options=OPTIONS) as channel:
        call = channel.unary_stream(method.path)(
            method.request(**request.fields).SerializeToString(),
            metadata=[('hasleader', 'true')] if needs_leader else [])
        try:
            pool.submit(call.__next__).result(PATIENCE)
            return 'OK'
        except TimeoutError:
            return SILENT
        except grpc.RpcError as error:
            return outcome(error.code().name, error.details())


def by_json(address: str, request: Request, needs_leader: bool = False) -> str:
    message = METHODS[request.kind].request(**request.fields)
    connection = http.client.HTTPConnection(address, timeout=PATIENCE)
    try:
        connection.request('POST', f'/v3/{request.path}',
                           json_format.MessageToJson(message, preserving_proto_field_name=True),
                           {'Grpc-Metadata-Hasleader': 'true'} if needs_leader else {})
        response = connection.getresponse()
        answer = json.loads(response.readline() if request.kind in STREAMS else response.read())
    except TimeoutError:
        return SILENT
    finally:
        connection.close()
    error = answer['error'] if isinstance(answer.get('error'), dict) else answer
    return outcome(CODES[error.get('grpc_code', error.get('code', 0))], error.get('message', ''))


TRANSPORTS = {'gRPC': by_grpc, 'JSON': by_json}


class SmallEtcd(Etcd):

    def command(self, node: int) -> list[str]:
        return [*super().command(node), f'--quota-backend-bytes={8 << 20}']


class SmallDistdb(Distdb):

    def command(self, node: int) -> list[str]:
        return [*super().command(node), '--memory_max=64MiB']


def isolate(servers: Servers, how: Callable[[int], None]) -> None:
    for node in range(1, len(servers.ports)):
        how(node)
    wait_until(lambda: by_grpc(servers.address, REQUESTS['serializable range'], True) != 'OK',
               f'{servers.name} has lost its leader')


def restart_alone(servers: Servers) -> None:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(('127.0.0.1', servers.ports[0])) == 0

    for node in range(len(servers.ports)):
        servers.kill(node)
    servers.start(0)
    wait_until(listens, f'{servers.name} listens')


def fill(servers: Servers) -> None:
    puts = (Request('put', 'kv/put', {'key': b'%060000d' % i}) for i in itertools.count())
    accepted_at = time.monotonic()

    def stays_full() -> bool:
        """After its first refusals, distdb makes room by compacting its history."""
        nonlocal accepted_at
        if by_json(servers.address, next(puts)) != 'RESOURCE_EXHAUSTED':
            accepted_at = time.monotonic()
        return time.monotonic() > accepted_at + PATIENCE

    wait_until(stays_full, f'{servers.name} is full', patience=300)


FAULTS: dict[str, Callable[[Servers], None]] = {
    'no quorum': lambda servers: isolate(servers, servers.kill),
    # To the node, paused peers look like a network that drops all packets.
    'partitioned': lambda servers: isolate(servers, servers.pause),
    'starting': restart_alone,
    'no space': fill,
}


def outcomes(servers: Servers, fault: str) -> dict[tuple[str, str, bool], str]:
    """By request, transport, and whether the client requires a leader."""
    lease = Request('grant', 'lease/grant', {'ID': 7, 'TTL': 600})
    wait_until(lambda: by_json(servers.address, lease) in ('OK', 'FAILED_PRECONDITION'),
               'a lease is granted')
    FAULTS[fault](servers)
    calls = list(itertools.product(REQUESTS, TRANSPORTS, (False, True)))
    with ThreadPoolExecutor(len(calls)) as pool:
        codes = pool.map(
            lambda call: TRANSPORTS[call[1]](servers.address, REQUESTS[call[0]], call[2]), calls)
        return dict(zip(calls, codes, strict=True))


def excuse(request: str, etcd: str, distdb: str) -> str:
    """Why a difference is allowed; empty if it is not."""
    if etcd == SILENT and distdb == 'UNAVAILABLE':
        return 'etcd does not answer, and distdb tells the client to go elsewhere'
    if etcd == RAW_TIMEOUT and distdb == 'UNAVAILABLE':
        return "etcd passes on Go's timeout untranslated, where its others are UNAVAILABLE"
    if etcd == SILENT and distdb == 'OK' and request in ('serializable range', 'watch'):
        return 'etcd does not answer, and distdb serves what needs no quorum'
    if (request, etcd, distdb) == ('grant', 'RESOURCE_EXHAUSTED', 'OK'):
        return 'distdb still grants a lease when it refuses data'
    return ''


def compare_faults(etcd_program: str, distdb_program: str) -> int:
    """The number of differences."""
    differences = 0
    for fault in FAULTS:
        with (SmallEtcd(etcd_program, 3) as etcd,
              SmallDistdb(distdb_program, 3, 'raft', 'raft') as raft,
              SmallDistdb(distdb_program, 4, 'ordered', 'ordered') as ordered,
              ThreadPoolExecutor() as pool):
            wanted, *others = pool.map(outcomes, (etcd, raft, ordered), itertools.repeat(fault))
        for mode, got in zip(('raft', 'ordered'), others, strict=True):
            verdicts = []
            for call, code in got.items():
                request, transport, needs_leader = call
                verdicts.append('equal' if code == wanted[call] else
                                excuse(request, wanted[call], code) or 'DIFFERENT')
                if verdicts[-1] == 'DIFFERENT':
                    differences += 1
                    print(f'{fault}: {request} by {transport}'
                          f'{", requiring a leader" if needs_leader else ""}: '
                          f'etcd {wanted[call]}, {mode} {code}')
            for verdict in sorted(set(verdicts)):
                print(f'{fault}, {mode}: {verdicts.count(verdict)} {verdict}', flush=True)
    return differences

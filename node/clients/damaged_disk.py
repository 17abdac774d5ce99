#!/usr/bin/env python3.15
"""Corrupts a value on one member's disk and reads it from every member, in etcd and in distdb.

  ./bazelw run //node/clients:damaged_disk -- --etcd=PROGRAM [--picture=FILE.svg]

distdb is then tested again, with a Byzantine last member. All servers listen on 127.0.0.1 and are
removed at the end. Exits with 1 if a correct distdb node returns the corrupted value.
"""

import argparse
import base64
import json
import os
import signal
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, os.path.abspath('node/monitoring'))
from etcd_servers import PATIENCE, Distdb, Etcd, Servers  # noqa: E402
from terminal_picture import terminal  # noqa: E402

KEY = 'role-of-mallory'
TRUE = b'viewer-only'
FALSE = b'full-admin!'
DAMAGED = 1  # The second member.


def call(url: str, request: dict[str, bytes]) -> dict[str, object]:
    body = json.dumps({name: base64.b64encode(value).decode() for name, value in request.items()})
    with urllib.request.urlopen(url, data=body.encode(), timeout=PATIENCE) as answer:
        said: dict[str, object] = json.load(answer)
        return said


def read(servers: Servers, node: int) -> str:
    """What a linearizable read there says, or why there is none."""
    if not servers.is_up(node):
        return 'refuses to start: ' + why_it_ended(servers.last_words(node))
    try:
        said = call(servers.urls[node] + '/v3/kv/range', {'key': KEY.encode()})
    except urllib.error.HTTPError as error:
        return f'read failed: {error.reason}'
    found = said.get('kvs')
    return base64.b64decode(found[0]['value']).decode() if isinstance(found, list) else 'not found'


def why_it_ended(log: str) -> str:
    """Without the path, which is of no matter here."""
    last = log.strip().splitlines()[-1]
    return last.partition('log-')[2].partition(': ')[2].partition(':')[0] or last


def damage(folder: Path) -> None:
    """Requires that the member is down."""
    for file in folder.rglob('*'):
        # etcd would notice a change in its log. Its database has no checksums.
        if file.is_file() and file.suffix != '.wal' and TRUE in file.read_bytes():
            file.write_bytes(file.read_bytes().replace(TRUE, FALSE))
            return
    raise SystemExit(f'{KEY} was not found in any file under {folder}')


def wait_for_value(folder: Path, files: str) -> None:
    """A write is acknowledged before all members have it, and etcd updates its database later."""
    deadline = time.monotonic() + PATIENCE
    while not any(TRUE in file.read_bytes() for file in folder.glob(files)):
        if time.monotonic() > deadline:
            raise SystemExit(f'timed out waiting for the value in {folder / files}')
        time.sleep(0.1)


def strike(servers: Servers, folder: Path) -> None:
    servers.end(DAMAGED, signal.SIGTERM)
    damage(folder)
    servers.start(DAMAGED)
    servers.comes_up(DAMAGED)


def answers(title: str, servers: Servers, last: str = '') -> Iterator[str]:
    yield title
    for node in range(len(servers.ports)):
        is_last = bool(last) and node == len(servers.ports) - 1
        yield f'  {node + 1}  {last if is_last else read(servers, node)}'


def try_all(options: argparse.Namespace) -> Iterator[str]:
    write = {'key': KEY.encode(), 'value': TRUE}
    yield f'{KEY} = {TRUE.decode()}. The value is then corrupted on the disk of member 2.'
    yield ''
    with Etcd(options.etcd, nodes=3) as servers:
        call(servers.urls[0] + '/v3/kv/put', write)
        wait_for_value(servers.data / str(DAMAGED), 'member/snap/db')
        strike(servers, servers.data / str(DAMAGED))
        yield from answers('etcd', servers)
        healthy = sum(servers.serves(node) for node in range(3))
        yield f'  {healthy} of 3 members report healthy'
        yield ''
    with Distdb(options.distdb, nodes=4, mode='ordered') as servers:
        call(servers.urls[0] + '/v3/kv/put', write)
        wait_for_value(servers.data / f'node-{DAMAGED + 1}', 'log-*')
        strike(servers, servers.data / f'node-{DAMAGED + 1}')
        yield from answers('distdb', servers)
        servers.lose_disk(DAMAGED)
        servers.start(DAMAGED)
        servers.wait_for(DAMAGED)
        yield f'  2  {read(servers, DAMAGED)}, recovered from its peers after its log is removed'
        yield ''
    with Distdb(options.distdb, nodes=4, mode='ordered', liar='node/testing/lying_node') as servers:
        call(servers.urls[0] + '/v3/kv/put', write)
        yield from answers('distdb, with a Byzantine member', servers, last='Byzantine (not read)')


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or '').split('\n\n')[0])
    parser.add_argument('--etcd', required=True, help='path of the etcd binary')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    parser.add_argument('--picture', type=Path, help='also write the output to this SVG file')
    options = parser.parse_args()
    lines = []
    for line in try_all(options):
        print(line, flush=True)
        lines.append(line)
    if options.picture:
        # Bazel starts the program elsewhere.
        folder = Path(os.environ.get('BUILD_WORKING_DIRECTORY', '.'))
        (folder / options.picture).write_bytes(terminal('\n'.join(lines).rstrip(), FALSE.decode()))
    of_distdb = lines[lines.index('distdb'):]
    return int(any(FALSE.decode() in line for line in of_distdb))


if __name__ == '__main__':
    sys.exit(main())

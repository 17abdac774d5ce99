#!/usr/bin/env python3.15
"""Tests Redis client libraries, tools built on them, and etcd clients against a four-node cluster.

  ./bazelw run //node/clients:try [-- --only=redis-py,go-redis]

With --etcd=PROGRAM the etcd clients run against etcd instead, which validates the test programs.

Each library has a small test program, which connects with the library's default settings. It tests
pipelines, a transaction and a scan for a client library, expiry for a cache, and scripts for a lock
or rate limiter. Then its node is restarted, and the program must continue. The latest release of
each library is installed into a temporary directory with its language's package manager; if that is
missing, the library is skipped with a message. Exits with 1 if one is skipped or fails.
"""

import argparse
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from etcd_servers import Distdb, Etcd, Servers
from launcher import PATIENCE, wait_until

PROGRAMS = Path(__file__).resolve().parent / 'programs'
OF_CLIENTS = ('connect', 'pipeline', 'transaction', 'scan', 'restart')
OF_CACHES = ('connect', 'expiry', 'restart')
OF_SCRIPTS = ('connect', 'script', 'restart')
OF_ETCD = ('connect', 'transaction', 'watch', 'restart')
OF_FULL_ETCD = ('connect', 'transaction', 'watch', 'history', 'lease', 'lock', 'restart')
STEPS = ('connect', 'pipeline', 'transaction', 'scan', 'expiry', 'script', 'watch', 'history',
         'lease', 'lock', 'election', 'snapshot', 'retry', 'restart')
INSTALL_PATIENCE = 600.0


class Prepared(NamedTuple):
    command: list[str]
    version: str


class Library(NamedTuple):
    name: str
    tool: str  # What must be installed.
    prepare: Callable[[Path], Prepared]
    steps: tuple[str, ...] = OF_CLIENTS
    mode: str = 'bracha'

    @property
    def speaks_http(self) -> bool:
        return 'watch' in self.steps


def run(words: list[str], folder: Path) -> str:
    done = subprocess.run(words, cwd=folder, capture_output=True, text=True,
                          timeout=INSTALL_PATIENCE)
    if done.returncode != 0:
        raise RuntimeError(f'{" ".join(words)}: {(done.stderr or done.stdout).strip()[-2000:]}')
    return done.stdout


def version_in(text: str, pattern: str) -> str:
    found = re.search(pattern, text)
    return found[1] if found else '?'


# --- How each is installed ---

def prepare_python(package: str, program: str, *more: str) -> Callable[[Path], Prepared]:
    def prepare(folder: Path) -> Prepared:
        run([sys.executable, '-m', 'venv', 'python'], folder)
        python = str(folder / 'python/bin/python')
        run([python, '-m', 'pip', 'install', '-q', package, *more], folder)
        shown = run([python, '-m', 'pip', 'show', package], folder)
        return Prepared([python, str(PROGRAMS / program)], version_in(shown, r'Version: (\S+)'))
    return prepare


def prepare_node(package: str, program: str, *more: str) -> Callable[[Path], Prepared]:
    def prepare(folder: Path) -> Prepared:
        run(['npm', 'install', '--silent', '--prefix', '.', package, *more], folder)
        shutil.copy(PROGRAMS / program, folder)
        described = (folder / 'node_modules' / package / 'package.json').read_text()
        return Prepared(['node', str(folder / program)],
                        version_in(described, r'"version": "([^"]+)"'))
    return prepare


def prepare_go(module: str, program: str) -> Callable[[Path], Prepared]:
    def prepare(folder: Path) -> Prepared:
        shutil.copy(PROGRAMS / program, folder / 'main.go')
        run(['go', 'mod', 'init', 'example'], folder)
        run(['go', 'get', f'{module}@latest'], folder)
        run(['go', 'build', '-o', 'program', '.'], folder)
        return Prepared([str(folder / 'program')],
                        version_in((folder / 'go.mod').read_text(), rf'{module} v(\S+)'))
    return prepare


def prepare_conda(package: str, program: str) -> Callable[[Path], Prepared]:
    """A program that runs those of the package, whose folder it is given."""
    def prepare(folder: Path) -> Prepared:
        run(['micromamba', 'create', '-q', '-y', '-p', str(folder / 'conda'), '-c', 'conda-forge',
             package], folder)
        described = next((folder / 'conda/conda-meta').glob(f'{package}-*.json')).name
        return Prepared([sys.executable, str(PROGRAMS / program), str(folder / 'conda/bin')],
                        version_in(described, rf'{package}-([^-]+)-'))
    return prepare


def prepare_java(group: str, artifact: str, program: str) -> Callable[[Path], Prepared]:
    def prepare(folder: Path) -> Prepared:
        (folder / 'pom.xml').write_text(
            '<project><modelVersion>4.0.0</modelVersion><groupId>example</groupId>'
            '<artifactId>example</artifactId><version>1</version><dependencies><dependency>'
            f'<groupId>{group}</groupId><artifactId>{artifact}</artifactId>'
            '<version>RELEASE</version></dependency></dependencies></project>')
        run(['mvn', '-q', 'dependency:build-classpath', '-Dmdep.outputFile=classpath'], folder)
        classpath = (folder / 'classpath').read_text().strip()
        return Prepared(['java', '-cp', classpath, str(PROGRAMS / program)],
                        version_in(classpath, rf'/{artifact}-([^/]+)\.jar'))
    return prepare


def prepare_rust(folder: Path) -> Prepared:
    run(['cargo', 'init', '-q', '--name', 'program'], folder)
    run(['cargo', 'add', '-q', 'redis'], folder)
    shutil.copy(PROGRAMS / 'redis_rs.rs', folder / 'src/main.rs')
    run(['cargo', 'build', '-q'], folder)
    return Prepared([str(folder / 'target/debug/program')],
                    version_in((folder / 'Cargo.toml').read_text(), r'redis = "([^"]+)"'))


def prepare_c(folder: Path) -> Prepared:
    # Its newest source comes with the Python package of the same name.
    run([sys.executable, '-m', 'pip', 'download', '-q', '--no-deps', '--no-binary', ':all:',
         'hiredis'], folder)
    run(['tar', 'xzf', next(folder.glob('hiredis-*.tar.gz')).name, '--strip-components=2',
         '--wildcards', '*/vendor/hiredis'], folder)
    source = folder / 'hiredis'
    files = ['alloc.c', 'async.c', 'hiredis.c', 'net.c', 'read.c', 'sds.c', 'sockcompat.c']
    run(['cc', '-I', str(folder), '-o', 'program', str(PROGRAMS / 'hiredis.c'),
         *(str(source / file) for file in files)], folder)
    parts = re.findall(r'#define HIREDIS_(?:MAJOR|MINOR|PATCH) (\d+)',
                       (source / 'hiredis.h').read_text())
    return Prepared([str(folder / 'program')], '.'.join(parts))


LIBRARIES = (
    Library('redis-py', 'python3', prepare_python('redis', 'redis_py.py')),
    Library('node-redis', 'npm', prepare_node('redis', 'node_redis.mjs')),
    Library('ioredis', 'npm', prepare_node('ioredis', 'ioredis.mjs')),
    Library('go-redis', 'go', prepare_go('github.com/redis/go-redis/v9', 'go_redis.go')),
    Library('go-redis-retry', 'go', prepare_go('github.com/redis/go-redis/v9', 'go_redis_retry.go'),
            ('connect', 'retry'), 'raft'),
    Library('jedis', 'mvn', prepare_java('redis.clients', 'jedis', 'Jedis.java')),
    Library('lettuce', 'mvn', prepare_java('io.lettuce', 'lettuce-core', 'Lettuce.java')),
    Library('redis-rs', 'cargo', prepare_rust),
    Library('hiredis', 'cc', prepare_c),
    Library('django', 'python3', prepare_python('django', 'django_cache.py', 'redis'), OF_CACHES),
    Library('flask-caching', 'python3',
            prepare_python('flask-caching', 'flask_cache.py', 'redis'), OF_CACHES),
    Library('aiocache', 'python3', prepare_python('aiocache', 'aiocache_redis.py', 'redis'),
            OF_CACHES),
    Library('connect-redis', 'npm',
            prepare_node('connect-redis', 'connect_redis.mjs', 'redis', 'express-session'),
            OF_CACHES),
    Library('keyv', 'npm', prepare_node('keyv', 'keyv.mjs', '@keyv/redis'), OF_CACHES),
    Library('redis-py-lock', 'python3', prepare_python('redis', 'redis_lock.py'), OF_SCRIPTS,
            'raft'),
    Library('redlock-py', 'python3', prepare_python('redlock-py', 'redlock_lock.py'), OF_SCRIPTS,
            'raft'),
    Library('pottery', 'python3', prepare_python('pottery', 'pottery_lock.py'), OF_SCRIPTS, 'raft'),
    Library('sherlock', 'python3', prepare_python('sherlock', 'sherlock_lock.py', 'redis'),
            OF_SCRIPTS, 'raft'),
    Library('redlock', 'npm', prepare_node('redlock', 'redlock.mjs', 'ioredis'), OF_SCRIPTS,
            'raft'),
    Library('limits', 'python3', prepare_python('limits', 'limits_storage.py', 'redis'), OF_SCRIPTS,
            'raft'),
    Library('flask-limiter', 'python3',
            prepare_python('flask-limiter', 'flask_limits.py', 'redis'), OF_SCRIPTS, 'raft'),
    Library('slowapi', 'python3',
            prepare_python('slowapi', 'slowapi_limiter.py', 'redis', 'fastapi', 'httpx'),
            OF_SCRIPTS, 'raft'),
    Library('rate-limiter-flexible', 'npm',
            prepare_node('rate-limiter-flexible', 'rate_limiter_flexible.mjs', 'ioredis'),
            OF_SCRIPTS, 'raft'),
    Library('rate-limit-redis', 'npm',
            prepare_node('rate-limit-redis', 'rate_limit_redis.mjs', 'redis', 'express',
                         'express-rate-limit'), OF_SCRIPTS, 'raft'),
    Library('etcd3gw', 'python3', prepare_python('etcd3gw', 'etcd3gw_client.py'), OF_ETCD, 'raft'),
    # What it generated from etcd's messages needs this release of protobuf, and its lock that of
    # tenacity.
    Library('etcd3', 'python3',
            prepare_python('etcd3', 'etcd3_client.py', 'protobuf<4', 'tenacity<7'), OF_FULL_ETCD,
            'raft'),
    Library('etcdctl', 'micromamba', prepare_conda('etcd', 'etcdctl.py'),
            (*OF_FULL_ETCD, 'election', 'snapshot'), 'raft'),
    Library('clientv3', 'go', prepare_go('go.etcd.io/etcd/client/v3', 'etcd_go.go'),
            (*OF_FULL_ETCD, 'election'), 'raft'),
    Library('jetcd', 'mvn', prepare_java('io.etcd', 'jetcd-core', 'Jetcd.java'),
            tuple(step for step in OF_FULL_ETCD if step != 'lock'), 'raft'),
)


# --- A program's run ---

def stall(nodes: Servers, port: int, go: Callable[[], None]) -> None:
    """Calls `go` while a large write fills the first node's window, and the other nodes pause for
    just long enough that it refuses the writes that have queued."""
    others = range(1, len(nodes.ports))
    with socket.create_connection(('127.0.0.1', port), PATIENCE) as busy:
        replies = busy.makefile('rb')

        def writes() -> bool:
            busy.sendall(b'SET warm up\r\n')
            return replies.readline() == b'+OK\r\n'

        wait_until(writes, 'the node accepts writes')
        for node in others:
            nodes.pause(node)
        busy.sendall(b'*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$1000000\r\n%s\r\n' % bytes(1_000_000))
        time.sleep(0.2)
        go()
        time.sleep(2)
        for node in others:
            nodes.go_on(node)
        replies.readline()


def try_program(prepared: Prepared, nodes: Servers, port: int,
                folder: Path) -> tuple[list[str], str]:
    """The steps that it got through, and what it said on standard error."""
    passed: list[str] = []
    with (folder / 'errors').open('w+') as errors:
        program = subprocess.Popen([*prepared.command, str(port)], cwd=folder, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)
        assert program.stdin and program.stdout

        def go() -> None:
            print(file=program.stdin, flush=True)

        for line in program.stdout:
            word = line.strip()
            if word == 'restart':
                nodes.end(0)
                nodes.start(0)
                nodes.wait_for(0)
                go()
            elif word == 'stall':
                stall(nodes, port, go)
            elif word == 'done':
                passed.append('restart')
            elif word in STEPS:
                passed.append(word)
        program.wait()
        errors.seek(0)
        return passed, errors.read().strip()


def mark(step: str, passed: list[str], library: Library) -> str:
    if step not in library.steps:
        return ''
    return 'yes' if step in passed else 'NO'


def try_library(library: Library, nodes: Servers, folder: Path) -> bool:
    """False if it fails; says how far it came."""
    if not shutil.which(library.tool):
        print(f'{library.name:24}skipped: {library.tool} is not installed')
        return False
    place = folder / library.name
    place.mkdir()
    try:
        prepared = library.prepare(place)
    except (RuntimeError, subprocess.TimeoutExpired) as error:
        print(f'{library.name:24}cannot be installed: {error}')
        return False
    port = nodes.base if isinstance(nodes, Distdb) and not library.speaks_http else nodes.ports[0]
    passed, said = try_program(prepared, nodes, port, place)
    marks = '  '.join(mark(step, passed, library).ljust(len(step)) for step in STEPS)
    print(f'{library.name:24}{prepared.version:16}{marks}'.rstrip(), flush=True)
    if len(passed) == len(library.steps):
        return True
    print(f'  {said[-2000:]}')
    return False


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    names = [library.name for library in LIBRARIES]
    parser.add_argument('--only', default='', help=f'comma-separated subset of {",".join(names)}')
    parser.add_argument('--etcd', help='run only the etcd clients, against this etcd binary')
    parser.add_argument('--distdb', default='node/distdb', help='path of the distdb binary')
    options = parser.parse_args()
    if options.etcd:
        names = [library.name for library in LIBRARIES if library.speaks_http]
    wanted = options.only.split(',') if options.only else names
    unknown = sorted(set(wanted) - set(names))
    if unknown:
        parser.error(f'--only={unknown[0]} is unknown; choose from {",".join(names)}')

    failed = 0
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        print(f'{"library":24}{"version":16}{"  ".join(STEPS)}', flush=True)
        for mode in dict.fromkeys(library.mode for library in LIBRARIES if library.name in wanted):
            with (Etcd(options.etcd) if options.etcd else
                  Distdb(options.distdb, 4, mode=mode)) as nodes:
                for library in LIBRARIES:
                    if library.name in wanted and library.mode == mode:
                        failed += 0 if try_library(library, nodes, folder) else 1
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main())

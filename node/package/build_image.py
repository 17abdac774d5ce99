#!/usr/bin/env python3.15
"""Makes the container image: an OCI archive, with the manifest of a Docker archive beside it.

  build_image.py ARCHIVE VERSION_FILE DISTDB SIM

There is no base image. One layer has the libraries that the programs load on this machine, and one
the programs. The archive depends only on those files and on the time in VERSION_FILE.
"""

import gzip
import hashlib
import io
import json
import re
import subprocess
import sys
import tarfile
import time
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

USER = 65532
MEDIA_TYPE = 'application/vnd.oci.image.'
# These are compiled into the programs, so ldd does not list them.
STATIC_PACKAGES = ('libabsl-dev', 'liblua5.1-0-dev', 'lua-bitop-dev', 'lua-cjson-dev',
                   'rapidjson-dev')
# For libedit at the prompt of `distdb demo`: a file of each package. `docker run -t` sets
# TERM=xterm. The licences are those of libc6 and libtinfo6.
DATA_FILES = {'libc-bin': '/locale/C.utf8/LC_CTYPE', 'ncurses-base': '/terminfo/x/xterm'}


@dataclass(frozen=True)
class Entry:
    """A file, or without content a directory."""
    content: bytes | None = None
    mode: int = 0o644
    owner: int = 0


Tree = dict[str, Entry]


def output_of(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def tar_of(tree: Tree) -> bytes:
    """In name order and without times, with the parent directories."""
    parents = {str(parent): Entry(mode=0o755)
               for name in tree for parent in PurePosixPath(name).parents[:-1]}
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode='w', format=tarfile.USTAR_FORMAT) as archive:
        for name, entry in sorted((parents | tree).items()):
            info = tarfile.TarInfo(name)
            info.type = tarfile.DIRTYPE if entry.content is None else tarfile.REGTYPE
            info.size = len(entry.content or b'')
            info.mode, info.uid, info.gid = entry.mode, entry.owner, entry.owner
            archive.addfile(info, io.BytesIO(entry.content or b''))
    return result.getvalue()


def libraries_of(program: str) -> set[str]:
    """With the dynamic loader."""
    # Debian's own, also where a newer compiler's runtime comes first.
    multiarch = output_of('gcc', '-print-multiarch').strip()
    listing = output_of('env', f'LD_LIBRARY_PATH=/lib/{multiarch}', 'ldd', program)
    found = set(re.findall(r'(/\S+) \(0x', listing))
    if not found or 'not found' in listing:
        raise SystemExit(f'build_image: ldd cannot resolve the libraries of {program}; '
                         'build it on this machine')
    return found


def package_of(library: str) -> str:
    # A package may know a file by its path from before /lib became a link.
    path = str(Path(library).parent.resolve() / Path(library).name)
    listing = output_of('dpkg-query', '--search', library, path, path.removeprefix('/usr'))
    found = re.search(r'^([a-z0-9.+-]+)(:\w+)?: ', listing, re.MULTILINE)
    if not found:
        raise SystemExit(f'build_image: {library} belongs to no Debian package')
    return found[1]


def content_of(library: str) -> bytes:
    """As its package has it. A newer compiler may have pointed the link to its own runtime."""
    listing = output_of('dpkg-query', '--listfiles', f'{package_of(library)}:{architecture()}')
    files = [Path(line) for line in listing.splitlines()]
    link = Path(library)
    if link.resolve() in {file.parent.resolve() / file.name for file in files}:
        return link.read_bytes()
    return next(file for file in files if file.match(f'*/{link.parent.name}/{link.name}.*[0-9]')
                ).read_bytes()


def system_layer(programs: list[str]) -> Tree:
    libraries = {library for program in programs for library in libraries_of(program)}
    packages = {package_of(library) for library in libraries}
    licences = [Path(f'/usr/share/doc/{package}/copyright')
                for package in (*packages, *STATIC_PACKAGES)]
    licences += Path('/usr/share/common-licenses').iterdir()
    tree = {library[1:]: Entry(content_of(library), 0o755) for library in libraries}
    data = [Path(file) for package, end in DATA_FILES.items()
            for file in output_of('dpkg-query', '--listfiles', package).splitlines()
            if file.endswith(end)]
    tree |= {str(file)[1:]: Entry(file.read_bytes()) for file in licences + data}
    # Vulnerability scanners find the libraries' versions by these two.
    tree['etc/os-release'] = Entry(Path('/etc/os-release').read_bytes())
    for package in packages:
        status = output_of('dpkg-query', '--status', f'{package}:{architecture()}')
        tree[f'var/lib/dpkg/status.d/{package}'] = Entry(status.encode())
    return tree | {
        # Since glibc 2.34 both of these services are part of libc.so.
        'etc/nsswitch.conf': Entry(b'hosts: files dns\n'),
        'etc/passwd': Entry(f'distdb:x:{USER}:{USER}::/var/lib/distdb:/sbin/nologin\n'.encode()),
        'etc/group': Entry(f'distdb:x:{USER}:\n'.encode()),
        'tmp': Entry(mode=0o1777),
        'var/lib/distdb': Entry(mode=0o700, owner=USER),
    }


def architecture() -> str:
    """Debian and OCI have the same names for amd64 and arm64."""
    return output_of('dpkg', '--print-architecture').strip()


def digest_of(content: bytes) -> str:
    return 'sha256:' + hashlib.sha256(content).hexdigest()


def blob_path(descriptor: dict[str, object]) -> str:
    return 'blobs/' + str(descriptor['digest']).replace(':', '/')


def json_of(value: object) -> bytes:
    return json.dumps(value, sort_keys=True).encode()


def archive_of(layers: list[bytes], version: str, created: str) -> bytes:
    tree: Tree = {}

    def add_blob(kind: str, content: bytes) -> dict[str, object]:
        descriptor = {'mediaType': MEDIA_TYPE + kind, 'digest': digest_of(content),
                      'size': len(content)}
        tree[blob_path(descriptor)] = Entry(content)
        return descriptor

    compressed = [add_blob('layer.v1.tar+gzip', gzip.compress(layer, 6, mtime=0))
                  for layer in layers]
    config = add_blob('config.v1+json', json_of({
        'architecture': architecture(), 'os': 'linux', 'created': created,
        'config': {'User': f'{USER}:{USER}', 'Entrypoint': ['/usr/bin/distdb'], 'Cmd': ['help'],
                   'Env': ['PATH=/usr/bin'], 'WorkingDir': '/var/lib/distdb',
                   'Labels': {'org.opencontainers.image.title': 'distdb',
                              'org.opencontainers.image.version': version}},
        'rootfs': {'type': 'layers', 'diff_ids': [digest_of(layer) for layer in layers]}}))
    manifest = add_blob('manifest.v1+json', json_of({
        'schemaVersion': 2, 'mediaType': MEDIA_TYPE + 'manifest.v1+json', 'config': config,
        'layers': compressed}))
    # containerd needs the name in the full form to which a kubelet expands distdb:VERSION.
    names = {'org.opencontainers.image.ref.name': version,
             'io.containerd.image.name': f'docker.io/library/distdb:{version}'}
    return tar_of(tree | {
        'oci-layout': Entry(json_of({'imageLayoutVersion': '1.0.0'})),
        'index.json': Entry(json_of({'schemaVersion': 2,
                                     'manifests': [manifest | {'annotations': names}]})),
        'manifest.json': Entry(json_of([{'Config': blob_path(config),
                                         'RepoTags': [f'distdb:{version}'],
                                         'Layers': [blob_path(each) for each in compressed]}])),
    })


def main(archive: str, version_file: str, distdb: str, sim: str) -> None:
    stamp = re.search(r'^BUILD_TIMESTAMP (\d+)$', Path(version_file).read_text(), re.MULTILINE)
    if not stamp:
        raise SystemExit(f'build_image: {version_file} has no line `BUILD_TIMESTAMP SECONDS`')
    built = time.gmtime(int(stamp[1]))
    version = output_of(distdb, '--version').split()[1]
    programs = {'usr/bin/distdb': Entry(Path(distdb).read_bytes(), 0o755),
                'usr/bin/distdb-sim': Entry(Path(sim).read_bytes(), 0o755)}
    layers = [tar_of(system_layer([distdb, sim])), tar_of(programs)]
    Path(archive).write_bytes(
        archive_of(layers, version, time.strftime('%Y-%m-%dT%H:%M:%SZ', built)))


if __name__ == '__main__':
    if len(sys.argv) != 5:
        raise SystemExit(__doc__)
    try:
        main(*sys.argv[1:])
    except OSError as error:
        raise SystemExit(f'build_image: {error}') from error

#!/usr/bin/env python3.15
"""What the image holds, and that its programs run with its libraries alone. It needs no root.

  image_test.py DISTDB SIM
"""

import gzip
import hashlib
import io
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path
from typing import Any

from containers import job_command, job_completions

PROGRAMS = sys.argv[1:]
VERSION = subprocess.check_output([PROGRAMS[0], '--version'], text=True).split()[1]


def build(folder: Path, name: str) -> bytes:
    (folder / 'version').write_text('BUILD_TIMESTAMP 86400\n')
    subprocess.run([Path(__file__).with_name('build_image.py'), folder / name, folder / 'version',
                    *PROGRAMS], check=True)
    return (folder / name).read_bytes()


class ImageTest(unittest.TestCase):
    folder: Path
    archive: bytes
    config: dict[str, Any]
    entries: dict[str, tarfile.TarInfo]

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.archive = build(cls.folder, 'first.tar')
        with tarfile.open(cls.folder / 'first.tar') as archive:
            archive.extractall(cls.folder)
        index = json.loads((cls.folder / 'index.json').read_text())
        manifest = json.loads(cls.blob(index['manifests'][0]))
        cls.config = json.loads(cls.blob(manifest['config']))
        cls.entries = {}
        for layer, diff_id in zip(manifest['layers'], cls.config['rootfs']['diff_ids'],
                                  strict=True):
            content = gzip.decompress(cls.blob(layer))
            assert diff_id == 'sha256:' + hashlib.sha256(content).hexdigest()
            with tarfile.open(fileobj=io.BytesIO(content)) as files:
                files.extractall(cls.folder / 'root')
                cls.entries |= {entry.name: entry for entry in files}

    @classmethod
    def blob(cls, descriptor: dict[str, Any]) -> bytes:
        algorithm, digest = descriptor['digest'].split(':')
        content = Path(cls.folder, 'blobs', algorithm, digest).read_bytes()
        assert (hashlib.sha256(content).hexdigest(), len(content)) == (digest, descriptor['size'])
        return content

    def load(self, program: str, *arguments: str, **environment: str) -> str:
        root = self.folder / 'root'
        libraries = next(root.rglob('libc.so.6')).parent
        return subprocess.run(
            [next(root.rglob('ld-linux*')), '--library-path', libraries, f'{root}{program}',
             *arguments], env=os.environ | environment, check=True, stdout=subprocess.PIPE,
            text=True).stdout

    def test_a_second_build_has_the_same_bytes(self) -> None:
        self.assertTrue(build(self.folder, 'second.tar') == self.archive)

    def test_it_runs_the_node_as_a_user_who_owns_only_the_data(self) -> None:
        self.assertEqual(self.config['config']['Entrypoint'], ['/usr/bin/distdb'])
        self.assertEqual(self.config['config']['User'], '65532:65532')
        self.assertEqual([name for name, entry in self.entries.items()
                          if entry.uid != 0 or entry.mode & 0o6022], ['tmp', 'var/lib/distdb'])
        self.assertEqual([name for name in self.entries if 'bin/' in name],
                         ['usr/bin/distdb', 'usr/bin/distdb-sim'])

    def test_the_programs_need_no_other_library_and_have_its_version(self) -> None:
        self.assertEqual(json.loads((self.folder / 'manifest.json').read_text())[0]['RepoTags'],
                         [f'distdb:{VERSION}'])
        for name in ('distdb', 'distdb-sim'):
            listing = self.load(f'/usr/bin/{name}', LD_TRACE_LOADED_OBJECTS='1')
            self.assertEqual({path.startswith(str(self.folder))
                              for path in re.findall(r'=> (\S+)', listing)}, {True})
            self.assertIn(VERSION, self.load(f'/usr/bin/{name}', '--version'))

    def test_it_has_what_line_editing_needs(self) -> None:
        self.assertIn('usr/lib/locale/C.utf8/LC_CTYPE', self.entries)
        self.assertTrue({'lib/terminfo/x/xterm', 'usr/share/terminfo/x/xterm'} & set(self.entries))

    def test_each_package_has_its_licence(self) -> None:
        packages = [Path(name).name for name in self.entries if '/status.d/' in name]
        self.assertIn('libc6', packages)
        for package in packages:
            self.assertIn(f'usr/share/doc/{package}/copyright', self.entries)

    def test_the_job_has_one_pod_for_each_shard(self) -> None:
        shards = job_completions()
        self.assertIn(f'--shard=auto/{shards}', job_command())
        self.assertRegex(
            self.load(*job_command(), f'--seeds={2 * shards}', JOB_COMPLETION_INDEX='1'),
            r'\bseeds=2 .*failed=0')


if __name__ == '__main__':
    unittest.main(argv=sys.argv[:1])

"""Builds etcd, its tools, and load generators that use its Go client."""

import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

ETCD_VERSION = 'v3.7.5'


def build(cache: Path, sources: Sequence[str], tools: Sequence[str] = (),
          modules: Sequence[str] = ()) -> None:
    """Writes `etcd`, the `tools` and `load` to `cache`. Each of `modules` is "PATH VERSION"."""
    if not shutil.which('go'):
        raise SystemExit('building the load generator and etcd needs Go: apt-get install golang')
    cache.mkdir(parents=True, exist_ok=True)
    for old in cache.glob('*.go'):
        old.unlink()
    for source in sources:
        shutil.copyfile(Path(__file__).resolve().with_name(source), cache / source)
    packages = {'etcd': 'go.etcd.io/etcd/server/v3',
                **{tool: f'go.etcd.io/etcd/{tool}/v3' for tool in tools}}
    required = [*(f'{package} {ETCD_VERSION}' for package in packages.values()), *modules]
    (cache / 'go.mod').write_text(
        'module load\ngo 1.27\n' + ''.join(f'require {each}\n' for each in required))
    print(f'building in {cache} ...', file=sys.stderr)
    for name, package in {'load': '.', **packages}.items():
        if subprocess.run(['go', 'build', '-mod=mod', '-o', name, package], cwd=cache).returncode:
            raise SystemExit(f'{name} failed to build; it needs Go 1.27')

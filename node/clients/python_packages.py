"""The Python packages that tests and tools need, without a change to the machine's own."""

import fcntl
import os
import pwd
import subprocess
import sys
from pathlib import Path

PACKAGES = ('grpcio==1.86.1', 'protobuf==7.37.1', 'PyYAML==6.0.5')
# Not $HOME, which Bazel sets to a new folder for each test.
PLACE = Path(pwd.getpwuid(os.getuid()).pw_dir, '.cache/distdb-python')


def use() -> None:
    """Starts the program again in a virtual environment with PACKAGES, unless it runs in that.

    They are installed once, in a folder that can be deleted at any time.
    """
    if Path(sys.prefix) == PLACE:
        return
    python, stamp = PLACE / 'bin/python', PLACE / 'installed'
    wanted = ' '.join([sys.version, *PACKAGES])
    PLACE.parent.mkdir(exist_ok=True)
    with PLACE.with_suffix('.lock').open('w') as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not stamp.exists() or stamp.read_text() != wanted:
            print(f'installing {", ".join(PACKAGES)} in {PLACE}', file=sys.stderr)
            subprocess.run([sys.executable, '-m', 'venv', '--clear', PLACE], check=True)
            subprocess.run([python, '-m', 'pip', 'install', '-q', *PACKAGES], check=True)
            stamp.write_text(wanted)
    os.execv(python, [str(python), *sys.argv])

#!/usr/bin/env python3.15
"""build.py PROGRAM: builds //node/sim with mutants, and saves it as PROGRAM.

The mutants are those of this folder, and those of stored values.
They are planted in a copy of the tree, so no ordinary target knows of them. The copy stays in the
user's cache, and a second build compiles only what has changed.
"""

import os
import shutil
import subprocess
import sys
import zlib
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PLANT = ROOT / "sim/mutants/plant.py"
TABLES = [*sorted(Path(__file__).resolve().parent.glob("*.diff")), ROOT / "sim/mutants/values.diff"]
HEADER = "sim/mutants/planted.h"
REGISTRY = "sim/mutants/registry.cc"


def planted(name: str) -> bytes:
    text = subprocess.check_output([PLANT, "copy", *TABLES, "--", name, ROOT / name, "/dev/stdout"])
    # The targets of net/ and node/ do not declare that header.
    return text.replace(f'#include "{HEADER}"\n'.encode(), (ROOT / HEADER).read_bytes(), 1)


def wanted_files() -> dict[str, bytes]:
    names = subprocess.check_output(
        ["git", "ls-files", "--cached", "--others", "--exclude-standard"], cwd=ROOT, text=True
    ).splitlines()
    files = {name: (ROOT / name).read_bytes() for name in names if (ROOT / name).is_file()}
    # The registry lists these mutants in place of core's.
    files = {name: data for name, data in files.items() if not name.endswith(".diff")}
    files |= {f"sim/mutants/{table.name}": table.read_bytes() for table in TABLES}
    files[REGISTRY] = b"#define DISTDB_MUTANTS\n" + files[REGISTRY]
    lines = (line for table in TABLES for line in table.read_text().splitlines())
    patched = {line.removeprefix("@@ ") for line in lines if line.startswith("@@ ")}
    return files | {name: planted(name) for name in patched}


def update(copy: Path, files: dict[str, bytes]) -> None:
    for folder, _, names in os.walk(copy):  # It does not follow Bazel's links.
        for path in (Path(folder, name) for name in names):
            if str(path.relative_to(copy)) not in files:
                path.unlink()
    for name, data in files.items():
        path = copy / name
        if not path.exists() or path.read_bytes() != data:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)
        if (ROOT / name).exists():
            shutil.copymode(ROOT / name, path)


def main(arguments: list[str]) -> int:
    if not arguments or arguments[0].startswith("-"):
        print(__doc__, "Further arguments go to Bazel.", sep="", file=sys.stderr)
        return 2
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    copy = cache / "distdb-node-mutants" / f"{zlib.crc32(bytes(ROOT)):08x}"
    try:
        update(copy, wanted_files())
        subprocess.check_call(["./bazelw", "build", *arguments[1:], "//node/sim"], cwd=copy)
        shutil.copyfile(copy / "bazel-bin/node/sim/sim", arguments[0])
        os.chmod(arguments[0], 0o755)
    except subprocess.CalledProcessError:  # That program has said why.
        return 1
    except OSError as error:
        print(f"build.py: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

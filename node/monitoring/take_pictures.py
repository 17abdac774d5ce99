#!/usr/bin/env python3.15
"""Generates the manual's pictures of real nodes: `./bazelw run //node/monitoring:pictures`.

page.png is the status dashboard of a node under load while another node is down; terminal.svg is a
session of the demo. Both are written to node/monitoring/pictures/, or to the directory passed as an
argument.
"""

import codecs
import os
import pty
import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.abspath('sim/viewer'))
sys.path.insert(0, os.path.abspath('node/monitoring'))
import browser  # pylint: disable=wrong-import-position
import watched_cluster  # pylint: disable=wrong-import-position
import small_png  # pylint: disable=wrong-import-position
from terminal_picture import PROMPT, terminal  # pylint: disable=wrong-import-position

BYTES_MAX = 150_000
WIDTH = 860  # Of the page, in its pixels.
SECONDS_SHOWN = 60  # Of load, in the page's charts.
SESSION = ['put name alice', 'kill 4', 'put name bob', 'restart 4', 'wipe 4', 'get name']


def write_many(port: str, *arguments: str) -> 'subprocess.Popen[bytes]':
    return subprocess.Popen(['redis-benchmark', '-p', port, '-t', 'set', '-r', '100000',
                             *arguments], stdout=subprocess.DEVNULL)


def page() -> bytes:
    """As PNG."""
    with watched_cluster.Cluster(4) as nodes, browser.Browser(WIDTH, 700) as window:
        nodes.put(1, 'key', 'value')
        load = write_many(nodes.address(1).split(':')[1], '-c', '8', '-n', '100000000')
        try:
            window.prefer('light')
            window.open(nodes.url(1) + '/')
            nodes.kill(4)
            seconds = 'return charts[0].values.length'
            watched_cluster.await_that(lambda: bool(window.run(seconds) >= SECONDS_SHOWN),
                                       lambda: window.text('body'), 3 * SECONDS_SHOWN)
            window.devtools('Emulation.setDeviceMetricsOverride', {
                'width': WIDTH, 'height': 0, 'deviceScaleFactor': 2, 'mobile': False})
            window.devtools('Emulation.setDeviceMetricsOverride', {
                'width': WIDTH, 'height': window.run(
                    "return document.getElementById('keys').offsetTop"),  # They are the load's.
                'deviceScaleFactor': 2, 'mobile': False})
            return small_png.of_screen(window)
        finally:
            load.kill()
            load.wait()


def session() -> str:
    """What the demo says on a terminal, with what is typed."""
    ours, its = pty.openpty()
    # Of a dumb terminal the demo draws no line while it is typed.
    command_line = ['env', 'TERM=dumb', watched_cluster.DISTDB, 'demo']
    with subprocess.Popen(command_line, stdin=its, stdout=its, stderr=its) as demo:
        os.close(its)
        said = ''
        decoder = codecs.getincrementaldecoder('utf-8')()
        for command in [*SESSION, 'quit']:
            while not said.endswith(PROMPT):
                said += decoder.decode(os.read(ours, 4096))
            if command.startswith('wipe'):
                # With so much to get, one sees it come.
                port = re.search(r'redis-cli -p (\d+)', said)
                write_many(port[1] if port else '', '-P', '100', '-n', '100000').wait()
            os.write(ours, command.encode() + b'\n')
            said += decoder.decode(os.read(ours, 1))  # The terminal's echo has begun.
        demo.wait()
    os.close(ours)
    lines = said[:said.rindex(PROMPT)].split('\r\n')
    # A bar is written over itself.
    return '\n'.join(line.rpartition('\r')[2] for line in lines)


def main() -> None:
    root = Path(os.environ.get('BUILD_WORKSPACE_DIRECTORY', '.'))
    target = Path(sys.argv[1]) if len(sys.argv) > 1 else root / 'node/monitoring/pictures'
    if browser.missing() is not None:
        raise SystemExit(f'pictures: {browser.missing()} is not installed; '
                         'apt-get install chromium chromium-driver')
    target.mkdir(parents=True, exist_ok=True)
    for name, picture in (('terminal.svg', terminal(session())), ('page.png', page())):
        if len(picture) > BYTES_MAX:
            raise SystemExit(f'pictures: {name} has {len(picture)} bytes, more than {BYTES_MAX}')
        (target / name).write_bytes(picture)
        print(f'{target / name}: {len(picture)} bytes')


if __name__ == '__main__':
    main()

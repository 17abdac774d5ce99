#!/usr/bin/env python3.15
"""Makes the pictures that the README shows: `./bazelw run //sim/viewer:pictures`.

Each is the viewer's picture of a scenario, of the whole run or of its beginning, as a PNG with few
colours in sim/viewer/pictures/. With a folder as argument they are put there instead.
"""

import os
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import browser  # pylint: disable=wrong-import-position
import small_png  # pylint: disable=wrong-import-position

SIM = os.path.abspath('sim/sim')
SCENARIOS = os.path.abspath('testdata/scenarios')
# What follows is repetition until the run is given up.
PICTURES = {
    'totality_n_minus_2f': ['--to=14ms'],
    'agreement_n_minus_2f': [],
}
WIDTH = 860


def take(window, name, arguments, directory):
    page = os.path.join(directory, name + '.html')
    scenario = os.path.join(SCENARIOS, name + '.textproto')
    subprocess.run([SIM, 'replay', scenario, *arguments, f'--html={page}'],
                   stdout=subprocess.DEVNULL, check=True)
    window.open(f'file://{page}#picture={WIDTH}')
    return small_png.of_canvas(window, 'picture')


def main():
    root = os.environ.get('BUILD_WORKSPACE_DIRECTORY', '.')
    target = sys.argv[1] if len(sys.argv) > 1 else os.path.join(root, 'sim/viewer/pictures')
    if browser.missing() is not None:
        raise SystemExit(f'pictures: {browser.missing()} is not installed; '
                         'apt-get install chromium chromium-driver')
    os.makedirs(target, exist_ok=True)
    with tempfile.TemporaryDirectory() as directory, browser.Browser() as window:
        for name, arguments in PICTURES.items():
            path = os.path.join(target, name + '.png')
            with open(path, 'wb') as file:
                file.write(take(window, name, arguments, directory))
            print(f'{path}: {os.path.getsize(path)} bytes')


if __name__ == '__main__':
    main()

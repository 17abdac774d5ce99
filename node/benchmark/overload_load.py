"""Builds and drives the load generator, overload.go, and evaluates its events."""

import base64
import http.client
import json
import shutil
import subprocess
import sys
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Self

CACHE = Path.home() / '.cache/distdb-peers/overload'
DEADLINE = 5  # Seconds for each put, as in overload.go.
TICKS = 4  # In a second.
STEADY = 5  # Seconds for which a cluster must be normal.


def build_generator() -> None:
    if not shutil.which('go'):
        raise SystemExit('building the load generator needs Go: apt-get install golang')
    CACHE.mkdir(parents=True, exist_ok=True)
    sources = {CACHE / name: Path(__file__).resolve().with_name(name).read_bytes()
               for name in ('overload.go', 'overload_grpc.go')}
    if (CACHE / 'load').exists() and all(path.read_bytes() == sources[path] for path in sources):
        return
    print(f'building in {CACHE} ...', file=sys.stderr)
    (CACHE / 'load').unlink(missing_ok=True)
    for path, text in sources.items():
        path.write_bytes(text)
    (CACHE / 'go.mod').write_text('module load\ngo 1.27\nrequire golang.org/x/net v0.65.0\n')
    if subprocess.run(['go', 'build', '-mod=mod'], cwd=CACHE).returncode:
        raise SystemExit('the load generator failed to build; it needs Go 1.27')


def put_at_once(url: str, count: int, size: int) -> tuple[int, float]:
    """Returns how many of these JSON puts succeeded, and the seconds that all took."""
    body = json.dumps({'key': 'YnVyc3Q=', 'value': base64.b64encode(b'v' * size).decode()})

    def put(_: int) -> bool:
        connection = http.client.HTTPConnection(url.removeprefix('http://'), timeout=2 * DEADLINE)
        try:
            connection.request('POST', '/v3/kv/put', body, {'Grpc-Timeout': f'{DEADLINE}S'})
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    began = time.monotonic()
    with ThreadPoolExecutor(count) as pool:
        return sum(pool.map(put, range(count))), time.monotonic() - began


class Timeline:
    """The generator's events. One thread may add ticks while another reads."""

    def __init__(self) -> None:
        self.ticks: list[list[tuple[int, str, int]]] = []

    @property
    def now(self) -> int:
        return len(self.ticks)

    def during(self, start: int, end: int) -> Counter[str]:
        """The events that happened in these ticks."""
        counts: Counter[str] = Counter()
        for events in self.ticks[start:end]:
            for _, name, count in events:
                counts[name] += count
        return counts

    def outcomes(self, start: int, ticks: int) -> dict[int, Counter[str]]:
        """The events of the requests that began in each period of so many ticks from `start`."""
        periods: dict[int, Counter[str]] = defaultdict(Counter)
        for events in self.ticks[max(0, start - 1):]:
            for began, name, count in events:
                periods[(began - start) // ticks][name] += count
        return periods

    def recovery(self, start: int) -> int | None:
        """Seconds from `start` until, in each of STEADY seconds, 90% of the puts were prompt."""
        complete = (self.now - start) // TICKS
        seconds = self.outcomes(start, TICKS)
        for first in range(complete - STEADY + 1):
            stretch = [seconds[first + i] for i in range(STEADY)]
            if (any(each['prompt'] for each in stretch)
                    and all(each['prompt'] >= 0.9 * each['offered'] for each in stretch)):
                return first
        return None


class Load(Timeline):
    """A running generator, which ends with the block."""

    def __init__(self, urls: list[str], size: int, connections: int, leases: int = 0) -> None:
        super().__init__()
        addresses = ','.join(url.removeprefix('http://') for url in urls)
        self.process = subprocess.Popen(
            [CACHE / 'load', f'-endpoints={addresses}', f'-size={size}', f'-leases={leases}',
             f'-connections={connections}'],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.ticked = threading.Condition()
        threading.Thread(target=self.read, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def read(self) -> None:
        for line in self.process.stdout or ():
            with self.ticked:
                self.ticks.append(json.loads(line))
                self.ticked.notify()

    def offer(self, rate: float = 0, clients: int = 0) -> None:
        print(rate, clients, file=self.process.stdin, flush=True)

    def run(self, seconds: float) -> dict[str, float]:
        """Waits, and returns the events per second."""
        start, ticks = self.now, max(1, round(seconds * TICKS))
        with self.ticked:
            if not self.ticked.wait_for(lambda: self.now >= start + ticks, seconds + 30):
                raise SystemExit('the load generator has stopped')
        return defaultdict(float, {name: count * TICKS / ticks
                                   for name, count in self.during(start, start + ticks).items()})

    def saturate(self) -> None:
        """Adds closed-loop clients until each waits for about half a second."""
        clients = 4
        for _ in range(4):
            self.offer(clients=clients)
            rate = self.run(1.25)['ok']
            # A large put alone can take that long, and too few clients would leave links idle.
            clients = round(min(1024, max(clients, rate / 2, min(16, 1.5 * rate))))

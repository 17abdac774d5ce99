"""The results of overload.py: their targets, tables and chart."""

import html
import json
import math
from collections.abc import Iterable
from dataclasses import dataclass, field

FAULTS = ('pause', 'partition', 'restart')
# Phases in which every put must succeed. Their results count puts, not rates.
LIGHT = ('writers', 'idle')
COLOURS = {'etcd': '#555', 'raft': '#0072b2', 'ordered': '#d55e00', 'voters': '#cc79a7',
           'bracha': '#009e73'}
WIDTH, HEIGHT, TOP = 290, 210, 56  # Of a panel, and of the chart's heading.


@dataclass
class Result:
    """One phase of one cell. Rates are per second, and None means unknown or not applicable."""

    system: str
    limit: str  # `link` or `cpu`.
    setting: str  # The limit in words.
    size: int
    phase: str  # A multiple of the capacity, or one of FAULTS or LIGHT.
    capacity: float
    label: str = ''
    offered: float = 0
    ok: float = 0
    refused: float = 0
    timeouts: float = 0
    modest: float = 0  # The share of the modest client's puts that succeeded.
    traffic: float | None = None  # Bytes between nodes per byte of successful puts.
    leader_changes: float | None = None
    leases_lost: int | None = None
    recovery: int | None = None  # None: not within `patience` seconds.
    patience: float = 0
    peak_mib: float = 0
    memory_max_mib: int = 0
    crashes: int = 0
    machine_busy: float = 0  # The share of all cores, whoever used them.
    burst_seconds: float | None = None  # In the phase `idle`.
    errors: dict[str, int] = field(default_factory=dict)

    @property
    def name(self) -> str:
        return f'{self.system} {self.label}'.strip()

    @property
    def panel(self) -> str:
        size = f'{self.size} B' if self.size < 1000 else f'{self.size / 1000:g} kB'
        return f'{size}, {self.setting}'

    @property
    def multiple(self) -> float:
        return 0.5 if self.phase in FAULTS + LIGHT else float(self.phase)

    @property
    def share(self) -> float:
        return self.ok / self.capacity


def combine(lines: Iterable[str]) -> list[Result]:
    """A later result replaces an earlier one of the same cell and phase."""
    results = (Result(**json.loads(line)) for line in lines if line.strip())
    latest = {(each.panel, each.name, each.phase): each for each in results}
    return sorted(latest.values(), key=lambda each: (
        each.limit != 'link', each.size, each.setting, list(COLOURS).index(each.system),
        each.label, each.multiple))


def misses(result: Result, results: list[Result]) -> set[str]:
    """The columns that miss their target. etcd has no targets, but must get its load too."""
    if result.phase in LIGHT:
        is_served = 0 < result.offered <= result.ok
        return set() if is_served or result.system == 'etcd' else {'successful'}
    missed = {'offered': result.offered < 0.9 * result.multiple * result.capacity - 0.5}
    if result.system != 'etcd':
        burst = result.phase not in FAULTS
        share = min([0.8, *(each.share for each in results
                            if (each.system, each.limit, each.panel, each.phase)
                            == ('etcd', 'cpu', result.panel, result.phase))])
        missed |= {
            'successful': result.multiple >= 2 and (result.share < share or not result.ok),
            'leader changes': burst and result.system != 'bracha' and result.leader_changes != 0,
            'leases lost': burst and bool(result.leases_lost),
            'normal after, s': result.recovery is None or result.recovery > (5 if burst else 10),
            'memory, MiB': result.peak_mib > result.memory_max_mib or result.crashes > 0}
    return {column for column in missed if missed[column]}


def number(value: float | None) -> str:
    return '–' if value is None else f'{value:,.0f}' if value >= 10 else f'{value:.2g}'


def columns(result: Result) -> dict[str, str]:
    if result.phase in LIGHT:
        return {'capacity': number(result.capacity), 'load': result.phase,
                'successful': f'{result.ok:,.0f} of {result.offered:,.0f}',
                'burst, s': number(result.burst_seconds)}
    burst = {'offered': f'{result.offered / result.capacity:.1f}×',
             'successful': f'{number(result.ok)} ({result.share:.0%})',
             'refused': number(result.refused), 'timed out': number(result.timeouts),
             'modest client': f'{result.modest:.0%}', 'traffic': number(result.traffic)}
    fault = {'fault': result.phase, 'offered': burst['offered']}
    return {'capacity': number(result.capacity), **(fault if result.phase in FAULTS else burst),
            'leader changes': number(result.leader_changes),
            'leases lost': number(result.leases_lost),
            'normal after, s': (f'over {result.patience:g}' if result.recovery is None
                                else str(result.recovery)),
            'memory, MiB': 'crashed' if result.crashes else number(result.peak_mib)}


def summary(cell: list[Result], results: list[Result]) -> dict[str, str]:
    """One row for all phases of a cell."""
    def listed(column: str, phases: list[Result]) -> str:
        return ', '.join(marked(each, results)[column] for each in phases)

    bursts = [each for each in cell if each.multiple >= 2]
    faults = [each for each in cell if each.phase in FAULTS]
    return {'capacity': number(cell[-1].capacity),
            **{column: listed(column, bursts) for column in (
                'offered', 'successful', 'leader changes', 'leases lost', 'normal after, s')},
            'after each fault, s': listed('normal after, s', faults),
            'memory, MiB': listed('memory, MiB',
                                  [max(cell, key=lambda each: (each.crashes, each.peak_mib))])}


def marked(result: Result, results: list[Result]) -> dict[str, str]:
    missed = misses(result, results)
    return {column: f'**{text}** ✗' if column in missed else text
            for column, text in columns(result).items()}


def table(rows: list[tuple[Result, dict[str, str]]]) -> str:
    head = ['values and limit', 'system', *rows[0][1]]
    lines = [head, ['---'] * len(head), *([of.panel, of.name, *row.values()] for of, row in rows)]
    return ''.join(f'| {" | ".join(line)} |\n' for line in lines)


def cells(results: list[Result]) -> list[list[Result]]:
    grouped: dict[tuple[str, str], list[Result]] = {}
    for each in results:
        grouped.setdefault((each.panel, each.name), []).append(each)
    return list(grouped.values())


def tables(results: list[Result]) -> str:
    """Markdown: the bursts, the faults, a summary of those, and the light loads."""
    heavy = [each for each in results if each.phase not in LIGHT]
    return '\n'.join(table(rows) for rows in (
        [(each, marked(each, results)) for each in heavy if each.phase not in FAULTS],
        [(each, marked(each, results)) for each in results if each.phase in FAULTS],
        [(cell[0], summary(cell, results)) for cell in cells(heavy)],
        [(each, marked(each, results)) for each in results if each.phase in LIGHT]) if rows)


def text(x: float, y: float, words: str, anchor: str = 'middle') -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{html.escape(words)}</text>'


def stroke(result: Result) -> str:
    dashes = ' stroke-dasharray="5 3"' if result.label else ''
    return f'fill="none" stroke="{COLOURS[result.system]}" stroke-width="2"{dashes}'


def panel(results: list[Result]) -> list[str]:
    low = min(0.5, *(each.multiple for each in results)) / 1.1
    high = max(10, *(each.multiple for each in results)) * 1.1
    top = max(1.2, *(each.share for each in results))

    def x(multiple: float) -> int:
        return round(48 + (WIDTH - 60) * math.log(max(1, multiple / low), high / low))

    def y(share: float) -> int:
        return round(HEIGHT - 34 - (HEIGHT - 60) * share / top)

    parts = [text(WIDTH / 2 + 18, 16, results[0].panel),
             *(text(x(each), y(0) + 18, f'{each:g}×') for each in (0.5, 1, 2, 5, 10))]
    for share in 0, 0.5, 0.8, 1:
        parts += [f'<path d="M{x(low)} {y(share)}H{x(high)}" stroke="#ddd"/>',
                  text(x(low) - 5, y(share) + 4, f'{share:.0%}', 'end')]
    for cell in cells(results):
        points = [(x(each.offered / each.capacity), y(each.share)) for each in cell]
        parts += [f'<path d="M{" ".join(f"{a} {b}" for a, b in points)}" {stroke(cell[0])}/>',
                  *(f'<circle cx="{a}" cy="{b}" r="3" fill="{COLOURS[cell[0].system]}"/>'
                    for a, b in points)]
    return parts


def chart(results: list[Result]) -> str:
    """SVG, with a panel for each value size and limit."""
    bursts = [each for each in results if each.phase not in FAULTS + LIGHT]
    titles = list(dict.fromkeys(each.panel for each in bursts))
    heading = "Successful puts against offered load, both relative to each system's capacity"
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{3 * WIDTH}" '
             f'height="{TOP + HEIGHT * math.ceil(len(titles) / 3)}" font-family="sans-serif" '
             'font-size="12" fill="#222">', '<rect width="100%" height="100%" fill="#fff"/>',
             f'<g font-weight="bold" font-size="14">{text(10, 22, heading, "start")}</g>']
    left = 10
    for name, result in {each.name: each for each in bursts}.items():
        parts += [f'<path d="M{left} 40h21" {stroke(result)}/>', text(left + 25, 44, name, 'start')]
        left += 38 + 7 * len(name)
    for i, title in enumerate(titles):
        parts += [f'<g transform="translate({i % 3 * WIDTH} {TOP + i // 3 * HEIGHT})">',
                  *panel([each for each in bursts if each.panel == title]), '</g>']
    return '\n'.join([*parts, '</svg>\n'])

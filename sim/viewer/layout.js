'use strict';
// Layout: where things stand. A lane per node; downwards the moments at which something happens, each
// a row, the gaps between them growing with the logarithm of the time that passes, so that a silent
// minute takes little room. What happens at one moment on one lane takes rows of its own.

const GUTTER = 76;       // For times, at the left.
const HEADER = 28;       // For the nodes' names, at the top.
const LANE_MIN = 78;
const LANE_AT = 0.22;    // Where in its column a lane stands: labels are right of it.

// Kinds that are shown even if nothing is said or heard.
const NOTABLE = new Set(['request', 'reply', 'crash', 'restart', 'join', 'start', 'partition',
  'partition ends', 'faults end', 'disk full', 'read failed', 'pause', 'resume', 'disk fills',
  'disk has space', 'clock jump', 'disk data loss', 'bit flip', 'reconfiguration',
  'leadership transfer', 'omitted']);

// What begins a span on a lane, and what ends some.
const SPAN_BEGINS = {crash: 'downs', pause: 'pauses', 'disk fills': 'fulls'};
const SPANS_END = {
  restart: ['downs'], resume: ['pauses'], crash: ['pauses'], 'disk has space': ['fulls'],
};

class Layout {
  // `only`: a set of happenings to which it keeps, or null. `keep`: those that are shown in any case.
  constructor(run, {showAll = false, only = null, keep = [], zoom = 1} = {}) {
    this.run = run;
    this.showAll = showAll;
    this.only = only === null ? null : this.withOtherEnds(only);
    this.keep = new Set(keep);
    this.place(zoom);
    this.findSpans();
    this.findDrawn();
  }

  withOtherEnds(only) {
    const all = new Set(only);
    for (const arrow of this.run.arrows) {
      if (isChatter(arrow)) continue;
      if (only.has(arrow.saidBy) && arrow.heardBy !== null) all.add(arrow.heardBy);
      if (only.has(arrow.heardBy) && arrow.saidBy !== null) all.add(arrow.saidBy);
    }
    return all;
  }

  isShown(happening) {
    if (this.keep.has(happening.index)) return true;
    if (this.only !== null && !this.only.has(happening.index)) return false;
    if (this.showAll || NOTABLE.has(happening.kind)) return true;
    return happening.deliveries.length > 0 || happening.states.length > 0 || happening.convicts ||
      (happening.heard !== null && !isChatter(happening.heard)) ||
      happening.said.some((arrow) => !isChatter(arrow));
  }

  // Whether a line is drawn for it.
  isDrawn(arrow) {
    if (!this.showAll && isChatter(arrow)) return false;
    if (arrow.saidBy !== null && this.isPlaced(arrow.saidBy)) {
      return arrow.heardBy === null || this.isPlaced(arrow.heardBy);
    }
    return arrow.saidBy === null && arrow.heardBy !== null && this.isPlaced(arrow.heardBy);
  }

  isPlaced(index) {
    return !Number.isNaN(this.y[index]);
  }

  place(zoom) {
    this.y = new Float64Array(this.run.happenings.length).fill(NaN);
    this.shown = [];
    this.rows = [];  // {at, y}: of each moment the first.
    const used = new Set();  // Lanes, at this y.
    let y = HEADER + 10;
    let at = null;
    let extra = 0;  // Room below this row, for the label of the violation.
    for (const happening of this.run.happenings) {
      if (!this.isShown(happening)) continue;
      const isNew = at === null || happening.at !== at;
      const isFull = used.has(happening.node) || used.has(-1) ||
        (happening.node < 0 && used.size > 0);
      if (isNew || isFull) {
        y += extra;
        extra = 0;
      }
      if (happening.index === this.run.violation?.broken || this.run.conflicts.includes(happening.index)) extra = 20;
      if (isNew) {
        if (at !== null) y += zoom * Math.min(15 + 5 * Math.log2(1 + (happening.at - at) / 1e5), 64);
        at = happening.at;
        this.rows.push({at, y});
      } else if (isFull) {
        y += 15 * zoom;
      }
      if (isNew || isFull) used.clear();
      used.add(happening.node);
      this.y[happening.index] = y;
      this.shown.push(happening.index);
    }
    this.height = y + 44;
  }

  setWidth(width) {
    const lane = (width - GUTTER - 8) / this.run.nodes;
    this.lane = Math.max(lane, LANE_MIN);
    this.width = GUTTER + 8 + this.lane * this.run.nodes;
  }

  x(node) {
    return GUTTER + this.lane * (node + LANE_AT);
  }

  // Between rows in proportion.
  yOfTime(at) {
    const rows = this.rows;
    if (rows.length === 0) return HEADER;
    let low = 0;
    let high = rows.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (rows[middle].at <= at) low = middle + 1; else high = middle;
    }
    if (low === 0) return rows[0].y;
    const before = rows[low - 1];
    if (low === rows.length) return before.y + (at > before.at ? 20 : 0);
    const after = rows[low];
    return before.y + (after.y - before.y) * (at - before.at) / (after.at - before.at);
  }

  // {x0, y0, x1, y1} of a message's line; it ends at the middle if the message did.
  line(arrow) {
    const x0 = this.x(arrow.from);
    const x1 = this.x(arrow.to);
    const y1 = arrow.heardBy !== null ? this.y[arrow.heardBy] : this.yOfTime(arrow.ended);
    const y0 = arrow.saidBy !== null ? this.y[arrow.saidBy] : y1;
    const isGone = arrow.fate === 'lost' || arrow.fate === 'cut';
    if (arrow.fate === 'channel down') return {x0, y0, x1: x0 + Math.sign(x1 - x0) * 18, y1: y0 + 4};
    if (isGone) {
      return {x0, y0, x1: x0 + (x1 - x0) * 0.55, y1: Math.max(y1, y0 + 14)};
    }
    if (arrow.fate === 'sent' || arrow.fate === 'unknown') {
      return {x0, y0, x1: x0 + (x1 - x0) * 0.55, y1: y0 + 16};
    }
    return {x0, y0, x1, y1: Math.max(y1, y0)};
  }

  // The lines that are drawn, and from where to where downwards: all are looked at for each frame.
  findDrawn() {
    this.setWidth(1000);
    this.drawn = this.run.arrows.filter((arrow) => this.isDrawn(arrow));
    const lines = this.drawn.map((arrow) => this.line(arrow));
    this.drawnTop = Float64Array.from(lines, (line) => line.y0);
    this.drawnBottom = Float64Array.from(lines, (line) => line.y1);
  }

  drawnBetween(top, bottom) {
    return this.drawn.filter((_, i) => this.drawnBottom[i] >= top - 8 && this.drawnTop[i] <= bottom + 8);
  }

  // When nodes are down or paused, disks full, and partitions last: as times.
  findSpans() {
    for (const spans of ['downs', 'pauses', 'fulls']) {
      this[spans] = Array.from({length: this.run.nodes}, () => []);
    }
    this.partitions = [];
    const open = new Map();
    const known = new Set();  // Partitions that have begun or ended.
    // Of a stretch that begins later, what lasts already has no beginning in it.
    const {happenings} = this.run;
    const isLater = happenings.length > 0 && happenings[0].at > 0;
    if (isLater) this.findDownAtFirst();
    for (const {kind, node, at, text} of happenings) {
      for (const spans of SPANS_END[kind] || []) {
        const last = this[spans][node].at(-1);
        if (last !== undefined && last[1] === Infinity) last[1] = at;
        if (last === undefined && isLater && (kind === 'resume' || kind === 'disk has space')) {
          this[spans][node].push([-1, at]);
        }
      }
      if (kind in SPAN_BEGINS) this[SPAN_BEGINS[kind]][node].push([at, Infinity]);
      if (kind === 'join') this.downs[node].push([-1, at]);
      const sides = text.slice(text.indexOf(':'));
      if (kind === 'partition') open.set(sides, at);
      if (kind === 'partition ends' && open.has(sides)) {
        this.partitions.push([open.get(sides), at]);
        open.delete(sides);
      } else if (kind === 'partition ends' && isLater && !known.has(sides)) {
        this.partitions.push([-1, at]);
      }
      if (kind.startsWith('partition')) known.add(sides);
    }
    for (const at of open.values()) this.partitions.push([at, Infinity]);
  }

  // A node without a state is down, but for liars, and for those of which a recording knows nothing.
  findDownAtFirst() {
    const {run} = this;
    if (!run.knows_fates) return;
    for (let node = 0; node < run.nodes; ++node) {
      const starts = run.ofNode[node].some((index) => ['start', 'join'].includes(run.happenings[index].kind));
      if (run.base[node].length === 0 && !run.isLiar[node] && !starts) this.downs[node].push([-1, Infinity]);
    }
  }

  // The span of y of a span of times.
  span([from, to]) {
    return [from < 0 ? HEADER : this.yOfTime(from), to === Infinity ? this.height : this.yOfTime(to)];
  }

  // The shown happening at (x, y), or null.
  happeningAt(x, y) {
    let best = null;
    let nearest = 11;
    for (const index of this.shownBetween(y - 12, y + 12)) {
      const happening = this.run.happenings[index];
      const dx = happening.node < 0 ? 0 : x - this.x(happening.node);
      const distance = Math.hypot(dx, y - this.y[index]);
      if (distance >= nearest) continue;
      nearest = distance;
      best = index;
    }
    return best;
  }

  // The message whose line passes (x, y), or null.
  arrowAt(x, y) {
    let best = null;
    let nearest = 5;
    for (const arrow of this.drawnBetween(y, y)) {
      const {x0, y0, x1, y1} = this.line(arrow);
      const length = Math.hypot(x1 - x0, y1 - y0) || 1;
      const along = ((x - x0) * (x1 - x0) + (y - y0) * (y1 - y0)) / length;
      if (along < 0 || along > length) continue;
      const distance = Math.abs((x - x0) * (y1 - y0) - (y - y0) * (x1 - x0)) / length;
      if (distance >= nearest) continue;
      nearest = distance;
      best = arrow;
    }
    return best;
  }

  // Indices of the shown happenings with top <= y <= bottom.
  shownBetween(top, bottom) {
    const first = this.firstShownFrom(top);
    let last = first;
    while (last < this.shown.length && this.y[this.shown[last]] <= bottom) ++last;
    return this.shown.slice(first, last);
  }

  // The position in `shown` of the first one at or below y.
  firstShownFrom(y) {
    let low = 0;
    let high = this.shown.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.y[this.shown[middle]] < y) low = middle + 1; else high = middle;
    }
    return low;
  }
}

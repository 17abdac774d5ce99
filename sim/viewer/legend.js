'use strict';
// The legend: one of each, drawn as in the lanes.

const LEGEND_LINES = [
  ['a message that arrives', {fate: 'received'}],
  ['a duplicate', {fate: 'received', copy: true}],
  ['late', {fate: 'received', late: true}],
  ['a Byzantine message', {fate: 'received', lie: true}],
  ['with a forged origin', {fate: 'received', lie: true, forged: true}],
  ['lost', {fate: 'lost'}],
  ['dropped by a partition', {fate: 'cut'}],
  ['reaches a crashed node', {fate: 'to a crashed node'}],
];
const LEGEND_MARKS = [
  ['delivers or decides', 'square', 'good'],
  ['receives a client request', 'down', 'good'],
  ['responds', 'diamond', 'good'],
  ['convicts a Byzantine node', 'flag', 'bad'],
  ['a Byzantine node sends', 'bang', 'bad'],
  ['crashes', 'cross', 'bad'],
  ['starts, restarts', 'up', 'odd'],
  ['joins', 'join', 'odd'],
  ['pauses', 'pause', 'odd'],
  ['resumes', 'play', 'odd'],
  ['its clock jumps', 'clock', 'odd'],
  ['its disk is full', 'full', 'bad'],
  ['its disk has space again', 'room', 'odd'],
  ['its disk loses data', 'forgets', 'bad'],
  ['a bit flips in its memory', 'flips', 'bad'],
  ['a write or a read fails', 'refused', 'bad'],
];

const LEGEND_ROW = 19;

// All of it, or what of it a run needs.
const wholeLegend = {lines: LEGEND_LINES, marks: LEGEND_MARKS};

function legendOf(run, layout) {
  const looks = (arrow) => JSON.stringify(lineStyle(arrow));
  const lines = new Set(layout.drawn.map(looks));
  const marks = new Set(layout.shown.map((index) => markOf(run.happenings[index])[0]));
  return {
    lines: LEGEND_LINES.filter(([, arrow]) => lines.has(looks(arrow))),
    marks: LEGEND_MARKS.filter(([, mark]) => marks.has(mark)),
  };
}

function legendHeight(legend) {
  return LEGEND_ROW * Math.max(legend.lines.length, legend.marks.length) + 6;
}

function drawLegend(ctx, legend, left, top, column) {
  const row = (i) => top + 12 + i * LEGEND_ROW;
  legend.lines.forEach(([text, arrow], i) => {
    const style = lineStyle(arrow);
    drawLine(ctx, {x0: left, y0: row(i), x1: left + 84, y1: row(i)}, style, palette[style.color], 1.3);
    drawText(ctx, text, left + 98, row(i) + 4, palette.ink);
  });
  legend.marks.forEach(([text, mark, color], i) => {
    drawMark(ctx, mark, left + column + 8, row(i), palette[color]);
    drawText(ctx, text, left + column + 24, row(i) + 4, palette.ink);
  });
}

'use strict';
// Run: the page's data, decoded. Happenings and arrows are objects; what an arrow touches is
// known at both ends.

// How messages of each kind are drawn: {letter, chatter}, by the kind's name.
const MESSAGES = {};

class Run {
  constructor(json) {
    Object.assign(this, json);
    json.messages.forEach((name, index) => {
      MESSAGES[name] = {letter: json.letters[index], chatter: json.chatter[index] === 1};
    });
    const text = (index) => json.strings[index];
    this.happenings = json.happenings.map((row, index) => ({
      index,
      kind: json.kinds[row[0]],
      at: row[1],
      node: row[2],
      event: row[3],
      text: text(row[4]),
      effects: row[5].map(text),
      instances: row[6].map(text),
      deliveries: row[7].map(text),
      convicts: row[8] === 1,
      changes: row[9],
      states: row[10].map(text),
      verb: json.declared ? 'decides' : 'delivers',
      said: [],  // Arrows.
      heard: null,
      before: null,  // The one before it on its lane, by index.
      after: null,
    }));
    this.arrows = json.arrows.map((row, index) => ({
      index,
      kind: json.messages[row[0]] || '?',
      from: row[1],
      to: row[2],
      instance: text(row[3]),
      value: text(row[4]),
      content: text(row[5]),
      fate: !json.knows_fates && json.fates[row[6]] === 'sent' ? 'unknown' : json.fates[row[6]],
      lie: (row[7] & 1) !== 0,
      forged: (row[7] & 2) !== 0,
      copy: (row[7] & 4) !== 0,
      late: (row[7] & 8) !== 0,
      folded: (row[7] & 16) !== 0,
      said: row[8],
      ended: row[9],
      saidBy: row[10] < 0 ? null : row[10],
      heardBy: row[11] < 0 ? null : row[11],
      phrase: text(row[12]),
    }));
    this.connect();
    this.conflicts = json.violation?.conflicts ?? [];
    this.isLiar = Array.from({length: this.nodes}, (_, node) => json.liars.includes(node));
  }

  usedMessages() {
    const used = new Set(this.arrows.map((arrow) => arrow.kind));
    return [...new Set(this.messages)].filter((name) => used.has(name));
  }

  connect() {
    const last = new Array(this.nodes).fill(null);
    this.ofNode = Array.from({length: this.nodes}, () => []);
    for (const happening of this.happenings) {
      if (happening.node < 0) continue;
      happening.before = last[happening.node];
      if (happening.before !== null) this.happenings[happening.before].after = happening.index;
      last[happening.node] = happening.index;
      this.ofNode[happening.node].push(happening.index);
    }
    for (const arrow of this.arrows) {
      if (arrow.saidBy !== null) this.happenings[arrow.saidBy].said.push(arrow);
      if (arrow.heardBy !== null) this.happenings[arrow.heardBy].heard = arrow;
    }
  }
}

function nodeName(node) {
  return node < 0 ? 'all' : 'p' + node;
}

// "12.200 ms".
function timeText(ns) {
  const us = Math.floor(ns / 1000);
  return `${Math.floor(us / 1000)}.${String(us % 1000).padStart(3, '0')} ms`;
}

// "ECHO p0:1 a", "VOTED in term 2".
function messageText(arrow) {
  return arrow.phrase || [arrow.kind, arrow.instance, arrow.value].filter(Boolean).join(' ');
}

// What became of a message, in words.
function fateText(arrow) {
  switch (arrow.fate) {
    case 'received': return `arrives at ${timeText(arrow.ended)}` + (arrow.late ? ', late' : '');
    case 'unknown': return 'has no recorded outcome';
    case 'sent': return 'is still in transit at the end';
    case 'lost': return 'is lost';
    case 'cut': return 'is dropped by a partition';
    case 'channel down': return 'has no channel';
    default: return `reaches a crashed node at ${timeText(arrow.ended)}`;
  }
}

// Whether it only keeps things going: most of a run, and seldom what one looks for.
function isChatter(arrow) {
  if (arrow.folded) return true;
  if (arrow.lie) return false;
  return MESSAGES[arrow.kind].chatter || arrow.fate === 'channel down';
}

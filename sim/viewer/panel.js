'use strict';
// The panel beside the lanes: what is selected, in words, and the state of a node around it.

class Panel {
  // `viewer` is asked to select what is clicked on.
  constructor(run, states, viewer) {
    this.run = run;
    this.states = states;
    this.viewer = viewer;
    this.body = document.getElementById('details-body');
    this.wholeState = false;
    this.stateOf = null;  // Another node than the event's own.
  }

  showNothing() {
    const {violation} = this.run;
    const hint = violation === null ?
      'Click on an event to see its state change, its causes and its effects.' :
      violation.broken !== null ? 'Press v for the event that violated the property.' :
        'The event that violated the property is not shown; --from and --to select other events.';
    this.body.replaceChildren(
      el('h2', {}, this.run.title),
      el('p', {}, `${this.run.happenings.length} events on ${this.run.nodes} nodes` +
        (this.run.let_go > 0 ? `; ${this.run.let_go} earlier events are omitted (--from and --to select others)` : '') +
        (this.run.omitted > 0 ? `; ${this.run.omitted} events in the middle are omitted (--from and --to select them)` : '') +
        (this.run.ends_early ? '; the end of the run is omitted' : '')),
      el('p', {class: 'faint'}, hint), ...this.why());
  }

  // How the property came to be broken.
  why() {
    const {violation} = this.run;
    if (violation === null || violation.why === '') return [];
    return [el('h3', {}, 'Why'), el('pre', {id: 'why'}, violation.why)];
  }

  // A link to an event.
  jump(index, text) {
    return el('button', {type: 'button', class: 'jump', onclick: () => this.viewer.select(index)}, text);
  }

  jumpTo(index) {
    const happening = this.run.happenings[index];
    return this.jump(index, `${timeText(happening.at)} ${nodeName(happening.node)} ${happening.text}`);
  }

  showHappening(happening) {
    const run = this.run;
    const parts = [el('h2', {}, `${nodeName(happening.node)} ${happening.text}`),
      el('p', {class: 'faint'}, `${timeText(happening.at)} · ${happening.kind}` +
        (happening.event > 0 ? ` · event ${happening.event}` : ''))];
    if (run.violation !== null && run.violation.broken === happening.index) {
      // Further lines are often aligned, such as two states.
      const [summary, ...details] = run.violation.what.split('\n');
      parts.push(el('div', {class: 'broken-note', id: 'broken-note'},
        `${run.violation.property} is violated here: ${summary}`,
        details.length > 0 ? el('pre', {}, details.join('\n')) : ''),
      ...this.conflicts(run.conflicts), ...this.why());
    }
    if (run.conflicts.includes(happening.index)) parts.push(...this.conflicts([run.violation.broken]));
    if (happening.instances.length > 0) {
      parts.push(el('p', {}, ...happening.instances.slice(0, 12).map((id) => el('button', {
        type: 'button', class: 'chip', title: 'Search for this instance',
        onclick: () => this.viewer.searchFor({instance: id})}, id))));
    }
    if (happening.effects.length > 0) {
      parts.push(el('h3', {}, 'Actions'),
        el('ul', {class: 'mono'}, ...happening.effects.map((effect) => el('li', {}, effect))));
    }
    parts.push(...this.messages(happening), ...this.coneParts(happening));
    if (happening.node >= 0) parts.push(...this.stateParts(happening));
    this.body.replaceChildren(...parts);
  }

  conflicts(indices) {
    if (indices.length === 0) return [];
    return [el('h3', {}, 'In conflict with'), el('ul', {id: 'conflicts'}, ...indices.map((index) => {
      const other = this.run.happenings[index];
      return el('li', {}, this.jump(index, `${timeText(other.at)} ${nodeName(other.node)} ${labelOf(other, false)}`));
    }))];
  }

  messages(happening) {
    const parts = [];
    if (happening.heard !== null) {
      const arrow = happening.heard;
      const origin = `${messageText(arrow)} from ${nodeName(arrow.from)}, sent at ${timeText(arrow.said)}`;
      parts.push(el('h3', {}, 'Receives'), el('ul', {}, el('li', {},
        arrow.saidBy === null ? origin : this.jump(arrow.saidBy, origin),
        this.remarks(arrow))));
    }
    if (happening.said.length > 0) {
      parts.push(el('h3', {}, 'Sends'), el('ul', {}, ...happening.said.map((arrow) => {
        const text = `${messageText(arrow)} → ${nodeName(arrow.to)} ${fateText(arrow)}`;
        return el('li', {}, arrow.heardBy === null ? text : this.jump(arrow.heardBy, text),
          this.remarks(arrow));
      })));
    }
    return parts;
  }

  remarks(arrow) {
    const words = [];
    if (arrow.forged) words.push('forged origin');
    else if (arrow.lie) words.push('Byzantine');
    if (arrow.copy) words.push('duplicate');
    if (arrow.content !== '') words.push(arrow.content);
    return words.length > 0 ? el('span', {class: 'faint'}, ` (${words.join('; ')})`) : '';
  }

  coneParts(happening) {
    const {cone, within, admits} = this.viewer;
    if (cone === null) return [];
    const list = (indices) => indices.slice(0, 6).map((index) => el('li', {}, this.jumpTo(index)));
    const select = el('select', {id: 'within', 'aria-label': 'Which causes and effects',
      onchange: (event) => this.viewer.setWithin(event.target.value)},
      el('option', {value: 'instance'}, 'in its instance'),
      el('option', {value: 'all'}, 'in the whole run'));
    select.value = happening.instances.length > 0 ? within : 'all';
    select.disabled = happening.instances.length === 0;
    return [
      el('h3', {}, 'Causes and effects ', select),
      el('p', {id: 'cone'}, `comes after ${cone.causes.size} events (full rings), before ${cone.effects.size} (broken rings)`),
      el('ul', {}, ...list(directCauses(this.run, happening.index, admits)).map(prefixed('after ')),
        ...list(directEffects(this.run, happening.index, admits)).map(prefixed('before '))),
    ];
  }

  stateParts(happening) {
    const node = this.stateOf === null ? happening.node : this.stateOf;
    const own = node === happening.node;
    const {before, after} = this.states.around(node, happening.index);
    const rows = stateRows(before, after);
    const changed = rows.filter((row) => row.sign !== '');
    const whole = this.wholeState || !own;
    const nodes = el('select', {id: 'state-node', 'aria-label': 'Whose state',
      onchange: (event) => this.showStateOf(Number(event.target.value))},
      ...this.run.ofNode.map((_, other) => el('option', {value: String(other)}, nodeName(other))));
    nodes.value = String(node);
    const check = el('input', {type: 'checkbox', id: 'whole-state',
      onchange: (event) => this.showWhole(event.target.checked)});
    check.checked = whole;
    check.disabled = !own;
    const parts = [el('h3', {}, 'State of ', nodes, ' ',
      el('label', {}, check, ' include unchanged state'))];
    const shown = whole ? rows : changed;
    if (this.run.isLiar[node]) {
      parts.push(el('p', {class: 'faint'}, 'A Byzantine node has no state to show: the adversary controls it.'));
    } else if (shown.length === 0) {
      const isUnknown = this.run.declared && !rows.some((row) => !/^(node|peers|decided)\|/.test(row.line));
      parts.push(el('p', {class: 'faint'}, rows.length === 0 ? 'It is down.' :
        isUnknown ? 'The node has reported no state.' : 'Nothing changes.'));
    } else {
      parts.push(stateTable(shown, own));
    }
    return parts;
  }

  showStateOf(node) {
    this.stateOf = node;
    this.viewer.showSelected();
  }

  showWhole(whole) {
    this.wholeState = whole;
    this.viewer.showSelected();
  }

  showArrow(arrow) {
    const ends = [];
    if (arrow.saidBy !== null) ends.push(el('li', {}, 'sent by ', this.jumpTo(arrow.saidBy)));
    if (arrow.heardBy !== null) ends.push(el('li', {}, 'received by ', this.jumpTo(arrow.heardBy)));
    this.body.replaceChildren(
      el('h2', {}, `${messageText(arrow)} from ${nodeName(arrow.from)} to ${nodeName(arrow.to)}`),
      el('p', {}, `It is sent at ${timeText(arrow.said)} and ${fateText(arrow)}.`),
      el('p', {}, this.remarks(arrow)),
      arrow.late ? el('p', {class: 'faint'}, `Late: it took more than ${this.run.late_factor} times the median.`) : '',
      el('ul', {}, ...ends));
  }
}

function prefixed(text) {
  return (item) => {
    item.prepend(text);
    return item;
  };
}

// Grouped by what stands before the | of a line.
function stateTable(rows, own) {
  const table = el('table', {class: 'state', id: 'state'});
  table.append(el('tr', {}, el('th', {}, ''), el('th', {}, ''),
    ...(own ? [el('th', {}, 'before'), el('th', {}, 'after')] : [el('th', {}, 'value')])));
  let group = null;
  for (const row of rows) {
    const cut = row.line.indexOf('|');
    if (row.line.slice(0, cut) !== group) {
      group = row.line.slice(0, cut);
      table.append(el('tr', {}, el('th', {colspan: '4', scope: 'rowgroup'}, group)));
    }
    const kind = {'+': 'new', '−': 'gone', '≠': 'other', '': ''}[row.sign];
    table.append(el('tr', {class: kind}, el('td', {}, row.sign), el('td', {}, row.line.slice(cut + 1)),
      ...(own ? [el('td', {}, row.before), el('td', {}, row.after)] : [el('td', {}, row.after)])));
  }
  return table;
}

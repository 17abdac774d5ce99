'use strict';
// Search: which events are about an instance, on a node, of a kind, and say a text.

// Names of the choices under "kind", and what each means of an event.
const MARKED = {
  'delivers': (happening) => happening.deliveries.length > 0,
  'reports a new state': (happening) => happening.states.length > 0,
  'convicts': (happening) => happening.convicts,
  'sends a Byzantine message': (happening) => happening.said.some((arrow) => arrow.lie),
  'receives a Byzantine message': (happening) => happening.heard !== null && happening.heard.lie,
  'forged': (happening) => touches(happening, (arrow) => arrow.forged),
  'late': (happening) => touches(happening, (arrow) => arrow.late),
  'duplicate': (happening) => touches(happening, (arrow) => arrow.copy),
  'lost or partitioned': (happening) => touches(happening, (arrow) => arrow.fate === 'lost' || arrow.fate === 'cut'),
  'reaches a crashed node': (happening) => touches(happening, (arrow) => arrow.fate === 'to a crashed node'),
};

function touches(happening, test) {
  return (happening.heard !== null && test(happening.heard)) || happening.said.some(test);
}

// `query`: {text, instance, node, kind}, each '' if it does not matter. Returns a set of happenings, or
// null for a query that asks for nothing.
function search(run, query) {
  if (Object.values(query).every((part) => part === '')) return null;
  const text = query.text.toLowerCase();
  const instance = query.instance.replace(/^(?=\d)/, 'p'); // "0:1" will do.
  const found = new Set();
  for (const happening of run.happenings) {
    if (query.node !== '' && happening.node !== Number(query.node)) continue;
    if (instance !== '' && !happening.instances.includes(instance)) continue;
    if (query.kind !== '' && !isOfKind(happening, query.kind)) continue;
    if (text !== '' && !says(happening, text)) continue;
    found.add(happening.index);
  }
  return found;
}

// `kind` is "event:crash", "message:ECHO" or "mark:delivers".
function isOfKind(happening, kind) {
  const [group, name] = [kind.slice(0, kind.indexOf(':')), kind.slice(kind.indexOf(':') + 1)];
  if (group === 'event') return happening.kind === name;
  if (group === 'message') return touches(happening, (arrow) => arrow.kind === name);
  return MARKED[name](happening);
}

function says(happening, text) {
  return happening.text.toLowerCase().includes(text) ||
    happening.effects.some((effect) => effect.toLowerCase().includes(text)) ||
    touches(happening, (arrow) => arrow.content.toLowerCase().includes(text));
}

function fillChoices(run) {
  const nodes = document.getElementById('q-node');
  for (let node = 0; node < run.nodes; ++node) {
    nodes.append(el('option', {value: String(node)}, nodeName(node)));
  }
  const instances = new Set();
  for (const happening of run.happenings) happening.instances.forEach((id) => instances.add(id));
  const sorted = [...instances].sort(compareLines).slice(0, 500);
  document.getElementById('instances').append(...sorted.map((id) => el('option', {value: id})));
  const group = (label, prefix, names) => el('optgroup', {label},
    ...names.map((name) => el('option', {value: prefix + ':' + name}, name)));
  const used = new Set(run.happenings.map((happening) => happening.kind));
  document.getElementById('q-kind').append(
    group('notable', 'mark', Object.keys(MARKED)),
    group('messages', 'message', run.usedMessages()),
    group('events', 'event', run.kinds.filter((kind) => used.has(kind))));
}

// An element; texts are texts, never HTML.
function el(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name === 'class') element.className = value;
    else if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value);
  }
  element.append(...children);
  return element;
}

'use strict';
// The keys of the node, by etcd's JSON API (node/etcd/README.md). Where the node does not let this
// page use that (403), it says why. Writes are for users who have signed in.
const PAGE_KEYS = 50;
const SHOWN_MAX = 65536;  // Of a value, in characters or in bytes.

let token = null;  // Of who has signed in.
let mayWrite = false;
let clusterMode = null;
let chosen = null;  // The key whose value is shown, in base64.
let wanted = null;  // The one that is to be shown, whose value may still be under way.
let rest = null;  // The range of the keys that are not listed yet.

const bytesOf = (text) => new TextEncoder().encode(text);
const fromBase64 = (text) => Uint8Array.from(atob(text ?? ''), (char) => char.charCodeAt(0));
function toBase64(bytes) {
  let text = '';
  for (let i = 0; i < bytes.length; i += 8192) text += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(text);
}

// Null where the bytes are no UTF-8, or have a zero among them, as numbers in binary do.
function textOf(bytes) {
  if (bytes.includes(0)) return null;
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(bytes);
  } catch {
    return null;
  }
}

// As text, or in hex where the bytes are none.
function readable(bytes) {
  const text = textOf(bytes);
  if (text !== null) return {text: text.slice(0, SHOWN_MAX), isWhole: text.length <= SHOWN_MAX};
  const part = Array.from(bytes.subarray(0, SHOWN_MAX), (byte) => byte.toString(16).padStart(2, '0'));
  return {text: part.join(' '), isWhole: false};
}

// Control characters are not seen: ␁ stands for the first one.
function visible(text) {
  return text.replace(/[\x00-\x1f\x7f]/g, (char) => char === '\x7f' ? '␡' : String.fromCharCode(0x2400 + char.charCodeAt(0)));
}

// The smallest key behind all that begin with `prefix`; a zero byte: there is none.
function endOf(prefix) {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 255) --length;
  if (length === 0) return Uint8Array.of(0);
  const end = prefix.slice(0, length);
  ++end[length - 1];
  return end;
}

async function ask(path, body) {
  const headers = {'Content-Type': 'application/json', ...(token && {Authorization: token})};
  const answer = await fetch(`v3/${path}`, {method: 'POST', headers, body: JSON.stringify(body), signal: AbortSignal.timeout(10000)});
  const said = await answer.json().catch(() => ({}));
  if (answer.ok) return said;
  throw Object.assign(new Error(said.message ?? said.error ?? `HTTP ${answer.status}`), {code: answer.status});
}

// Modes bracha and broadcast have only serializable reads.
async function readRange(range) {
  clusterMode ??= (await (await get('status')).json()).mode;
  return ask('kv/range', {...range, serializable: ['bracha', 'broadcast'].includes(clusterMode)});
}

// A field that would change what it is given cannot be written back.
function fill(field, bytes) {
  const {text, isWhole} = readable(bytes);
  field.value = text;
  field.readOnly = !mayWrite || !isWhole || field.value !== text;
}

// Why a value is not all there, or may not be written back.
function noteOf(bytes) {
  const {text, isWhole} = readable(bytes);
  if (!isWhole && bytes.length > SHOWN_MAX) return `Truncated; the value has ${bytes.length.toLocaleString('en')} bytes.`;
  if (!isWhole) return `${bytes.length.toLocaleString('en')} bytes of binary data, in hex.`;
  return mayWrite && text !== '' ? 'Put removes the TTL or lease of the key.' : '';
}

function showEntry(key, value) {
  find('note').textContent = noteOf(fromBase64(value));
  [chosen, wanted] = [key, key];
  fill(find('key'), fromBase64(key));
  fill(find('value'), fromBase64(value));
  find('entry').hidden = !mayWrite && key === null;
  find('changes').hidden = !mayWrite;
  find('put').disabled = find('value').readOnly;
  find('delete').disabled = key === null;
  find('delete').textContent = 'Delete';
}

async function list() {
  const prefix = bytesOf(find('prefix').value);
  rest = {key: toBase64(prefix.length === 0 ? Uint8Array.of(0) : prefix), range_end: toBase64(endOf(prefix))};
  if (await listMore(true)) showEntry(null, null);
}

// Adds the next page, or puts it in the place of what is there. False: meanwhile another one was.
async function listMore(replaces) {
  const range = rest;
  const {kvs = [], more} = await readRange({...range, limit: String(PAGE_KEYS), keys_only: true});
  if (rest !== range) return false;
  const found = find('found');
  if (replaces) found.replaceChildren();
  for (const {key} of kvs) {
    const button = add(add(found, 'li'), 'button', {type: 'button'}, visible(readable(fromBase64(key)).text));
    button.addEventListener('click', () => attempt(() => openKey(key)));
  }
  // The smallest key behind the last one has a zero byte more.
  const last = kvs.length === 0 ? [] : [...fromBase64(kvs[kvs.length - 1].key), 0];
  rest = {key: toBase64(Uint8Array.from(last)), range_end: range.range_end};
  find('more').hidden = !more;
  find('count').textContent = more ? `the first ${found.children.length}` : `${found.children.length} found`;
  return true;
}

async function openKey(key) {
  wanted = key;
  const {kvs = []} = await readRange({key});
  if (wanted !== key) return;  // Another one has been chosen meanwhile.
  if (kvs.length === 0) throw new Error('Key not found.');
  showEntry(key, kvs[0].value);
}

async function signIn() {
  const password = find('password').value;
  find('password').value = '';
  const said = await ask('auth/authenticate', {name: find('user').value, password});
  [token, mayWrite] = [said.token, said.may_write === true];
  find('sign-in').hidden = true;
  find('search').hidden = false;
  await list();
}

// The key that stands above the value: it may have been changed, or be one that is no text.
const shownKey = () => find('key').readOnly ? chosen : toBase64(bytesOf(find('key').value));

async function put() {
  const key = shownKey();
  await ask('kv/put', {key, value: toBase64(bytesOf(find('value').value))});
  await list();
  await openKey(key);
}

async function remove() {
  if (find('delete').textContent === 'Delete') {
    find('delete').textContent = 'Confirm delete';
    return;
  }
  await ask('kv/deleterange', {key: shownKey()});
  await list();
}

function askWho() {
  [token, mayWrite] = [null, false];
  rest = null;
  find('found').replaceChildren();
  find('more').hidden = true;
  find('count').textContent = '';
  find('search').hidden = true;
  find('sign-in').hidden = false;
  showEntry(null, null);
}

async function attempt(work) {
  find('problem').textContent = '';
  try {
    await work();
  } catch (error) {
    if (error.code === 401) askWho();
    find('problem').textContent = error.message;
  }
}

async function begin() {
  try {
    await list();
  } catch (error) {
    if (error.code === 401) askWho();
    else find('problem').textContent = error.message;
    find('search').hidden = [401, 403].includes(error.code);
  }
  find('keys').hidden = false;
}

for (const [form, work] of [['search', list], ['sign-in', signIn], ['entry', put]]) {
  find(form).addEventListener('submit', (event) => {
    event.preventDefault();
    attempt(work);
  });
}
find('delete').addEventListener('click', () => attempt(remove));
find('more').addEventListener('click', () => attempt(() => listMore(false)));
begin();

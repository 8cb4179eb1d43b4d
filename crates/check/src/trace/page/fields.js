// Reads the description of a node as fields, compares two of them, and shows them.
//
// A field is { text, key, value, parts }. Each of its parts is a string, or a group in brackets: { open, close, fields }.
// That fits Rust's `Debug` text, and any other text with commas in it.

import { html } from './elements.js';

const CLOSING = { '(': ')', '[': ']', '{': '}' };
const TOKEN = /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)'|[^"'()[\]{},;]+|./gsu;
const KEY = /^("(?:[^"\\]|\\.)*"|[^":]+): /su;
const MAX_DEPTH = 64;
/** A field of up to this many characters stays on one line. */
const SHORT = 40;

/** The fields of a description. If its brackets don't match, it is a single field. */
export function parse(text) {
  const groups = [{ fields: [], parts: [], start: 0 }];
  const whole = () => [field([text], text)];
  const finish = (group, end, separator = '') => {
    const own = text.slice(group.start, end);
    if (own.trim() || separator) group.fields.push({ ...field(group.parts, own), separator });
    Object.assign(group, { parts: [], start: end + 1 });
  };
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const group = groups.at(-1);
    if (token === ',' || token === ';') {
      finish(group, index, token);
    } else if (Object.hasOwn(CLOSING, token)) {
      if (groups.length > MAX_DEPTH) return whole();
      groups.push({ open: token, close: CLOSING[token], fields: [], parts: [], start: index + 1 });
      group.parts.push(groups.at(-1));
    } else if (Object.values(CLOSING).includes(token)) {
      if (token !== group.close) return whole();
      finish(groups.pop(), index);
    } else if (typeof group.parts.at(-1) === 'string') {
      group.parts[group.parts.length - 1] += token;
    } else {
      group.parts.push(token);
    }
  }
  if (groups.length > 1) return whole();
  finish(groups[0], text.length);
  return groups[0].fields;
}

function field(parts, untrimmed) {
  const text = untrimmed.trim();
  const last = parts.length - 1;
  if (typeof parts[last] === 'string') parts[last] = parts[last].trimEnd();
  if (typeof parts[0] !== 'string') return { text, value: text, parts };
  const [prefix = '', key] = parts[0].trimStart().match(KEY) ?? [];
  parts[0] = parts[0].trimStart().slice(prefix.length);
  return { text, key, value: text.slice(prefix.length), parts: parts.filter(Boolean) };
}

/** Takes the names of types off a description, such as `Replica` off `Replica { value: 7 }`, and says if one is `changed`. */
export function unwrap(fields, names = [], changed = false) {
  const [name, group, ...rest] = fields[0]?.parts ?? [];
  const isType = fields.length === 1 && !fields[0].key && typeof name === 'string' && /^\p{Lu}[\p{L}\d_]* ?$/u.test(name);
  const hasInside = group?.fields.length > 0 && group.open !== '[' && rest.length === 0;
  return isType && hasInside ? unwrap(group.fields, [...names, name.trim()], changed || fields[0].changed) : { names, fields, changed };
}

const groupsOf = ({ parts }) => parts.filter((part) => part.fields);
const shapeOf = ({ parts }) => JSON.stringify(parts.map((part) => part.open ?? part));

/** Marks the fields of `after` that differ as `changed`, and lists the differences: { path, was, now }. */
export function compare(before, after, path = []) {
  // Equal fields are paired first, so that a new element doesn't change those that follow it.
  const unpaired = new Map(before.map((it) => [it.text, []]));
  for (const it of before) unpaired.get(it.text).push(it);
  const pairs = after.map((now) => unpaired.get(now.text)?.shift());
  const paired = new Set(pairs);
  const left = new Set(before.filter((it) => !paired.has(it)));
  const changes = after.flatMap((now, index) => {
    if (pairs[index]) return [];
    const was = [...left].find((it) => it.key === now.key);
    left.delete(was);
    return compareField(was, now, now.key ? [...path, now.key] : path);
  });
  changes.push(...[...left].map((was) => ({ path: was.key ? [...path, was.key] : path, was: was.value })));
  if (changes.length > 0) return changes;
  // Only their order can differ.
  const moved = after.filter((now, index) => now.text !== before[index].text);
  moved.forEach((now) => (now.changed = true));
  const joined = (fields) => fields.map((it) => it.text).join(', ');
  return moved.length > 0 ? [{ path, was: joined(before), now: joined(after) }] : [];
}

function compareField(was, now, path) {
  const whole = [{ path, was: was?.value, now: now.value }];
  if (was && shapeOf(was) === shapeOf(now)) {
    const inner = groupsOf(now).flatMap((group, index) => compare(groupsOf(was)[index].fields, group.fields, path));
    const isLocated = inner.every((change) => change.path.length > path.length);
    // What was removed can only be marked by marking what contained it.
    now.changed = inner.length === 0 || inner.some((change) => change.now === undefined && change.path.length <= path.length + 1);
    return inner.length > 0 && (isLocated || now.value.length > SHORT) ? inner : whole;
  }
  now.changed = true;
  return whole;
}

/** Leaves out what the innermost brackets contain, until the text has at most this many characters or no more can go. */
export function abridged(text, most) {
  const fields = parse(text);
  const join = (fields, depth) => fields.map((it) => one(it, depth) + (it.separator ? `${it.separator} ` : '')).join('');
  const one = ({ key, parts }, depth) => (key ? `${key}: ` : '') + parts.map((it) => (it.fields ? group(it, depth) : it)).join('');
  const group = ({ open, close, fields }, depth) => open + (depth > 0 || fields.length === 0 ? join(fields, depth - 1) : '…') + close;
  return [text, ...[3, 2, 1].map((depth) => join(fields, depth))].find((it) => it.length <= most) ?? join(fields, 0);
}

/** Fields with a line for each. */
export const showFields = (fields) => fields.map((it) => html('div', { class: 'field' }, showField(it)));

function showField({ key, text, parts, changed }, isLong = text.length > SHORT) {
  const content = [key && html('span', { class: 'key' }, `${key}: `), parts.map((it) => (it.fields ? showGroup(it, isLong) : it))];
  return changed ? html('mark', {}, content) : content;
}

function showGroup({ open, close, fields }, isLong) {
  const isFlat = (it) => !it.key && it.text.length <= SHORT / 2;
  // `Some(Entry { .. })` needs only one level of indentation.
  const isWrapper = fields.length === 1 && !fields[0].key;
  if (isLong && !isWrapper && !fields.every(isFlat)) return [open, html('div', { class: 'group' }, showFields(fields)), close];
  const space = open === '{' && fields[0]?.key ? ' ' : '';
  const inline = fields.map((it, index) => [showField(it, isLong && isWrapper), index < fields.length - 1 && `${it.separator} `]);
  return [open, space, inline, space, close];
}

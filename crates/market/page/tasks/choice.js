// What the visitor has chosen to see. The address holds it: #tasks?show=list&only=failed&task=7

import { html } from '../dom.js';
import { number } from '../link.js';
import { hasFailed, STATES } from './parts.js';

/** The filters for `only`. */
export const FILTERS = {
  ...Object.fromEntries(Object.keys(STATES).map((state) => [state, (task) => task.state === state])),
  troubled: (task) => task.history?.some(hasFailed),
};
const WORDS = { show: ['list', 'report'], only: Object.keys(FILTERS) };
/**
 * `task` is selected, `near` limits the view to a task's neighbours, and `after` says which part of a long list to load.
 * `skip` and `row` are the first rows of the list and the timeline, and `from` and `to` are the timeline's ends.
 * The report is about the run that ends with the task `run`.
 */
const NUMBERS = ['task', 'near', 'after', 'skip', 'row', 'from', 'to', 'run'];

/** Reads a choice from a link. It has only the fields that the link sets. */
export function parse(link) {
  const choice = link.get('find') ? { find: link.get('find') } : {};
  for (const [name, words] of Object.entries(WORDS).filter(([name]) => link.get(name))) {
    if (!words.includes(link.get(name))) throw new Error(`“${name}” must be one of ${words.join(', ')}`);
    choice[name] = link.get(name);
  }
  for (const name of NUMBERS.filter((name) => link.get(name))) {
    choice[name] = Math.floor(number(link, name, 0, name === 'from' || name === 'to' ? 1e15 : Number.MAX_SAFE_INTEGER));
  }
  return choice;
}

/** A choice with changes, in which an empty value removes a field. A new filter begins at the first rows. */
export function changed(choice, changes) {
  const isNewFilter = ['only', 'find', 'near'].some((name) => name in changes);
  return parse(new URLSearchParams({ ...choice, ...(isNewFilter && { skip: '', row: '' }), ...changes }));
}

/** A link that makes these changes to the choice. */
export function choose(changes, attributes, ...children) {
  const query = new URLSearchParams(changes);
  return html('a', { href: `#tasks?${query}`, 'data-choice': query, ...attributes }, children);
}

/** Such a link that looks like a button. */
export const control = (name, changes, isEnabled = true) =>
  choose(changes, { class: 'control', 'aria-disabled': !isEnabled }, name);

/** A link that selects a task. */
export const taskLink = (task, title) => choose({ task }, {}, `#${task}`, title && [' ', html('bdi', {}, title)]);

/** Cuts one page out of `rows`, and returns it with the links to the others. `field` is the choice's field for its start. */
export function paged(rows, size, choice, field, noun) {
  const lastStart = Math.max(Math.ceil(rows.length / size) - 1, 0) * size;
  const start = Math.min(choice[field] ?? 0, lastStart);
  const end = Math.min(start + size, rows.length);
  const [hasEarlier, hasLater] = [start > 0, end < rows.length];
  const position = `${noun} ${(start + 1).toLocaleString('en')} to ${end.toLocaleString('en')} of ${rows.length.toLocaleString('en')}`;
  const pager = (hasEarlier || hasLater) && html('p', { class: 'row small pager', 'data-key': 'pager' },
    html('span', {}, position),
    control('First', { [field]: '' }, hasEarlier),
    control('Previous', { [field]: Math.max(start - size, 0) }, hasEarlier),
    control('Next', { [field]: end }, hasLater),
    control('Last', { [field]: lastStart }, hasLater),
  );
  return [rows.slice(start, end), pager];
}

/** The tasks that pass the filters. If they are the same as `before`, it returns that array, so layouts can be reused. */
export function matching(store, { only, find, near }, before) {
  const [centre, text] = [store.get(near), find?.trim().toLowerCase()];
  const needed = new Set([near, centre?.parent, ...(centre?.after ?? [])]);
  const isNear = (task) => needed.has(task.task) || task.parent === near || task.after.includes(near);
  const isFound = (task) => mentions(task, text) || store.outputs.includes(task.task, text);
  const tasks = store.tasks.filter((task) =>
    (!only || FILTERS[only](task)) && (near === undefined || isNear(task)) && (!text || isFound(task)));
  return tasks.length === before.length && tasks.every((task, at) => task === before[at]) ? before : tasks;
}

function mentions({ task, title, key, kind, agent, state, note, why, needs, touches, history = [] }, text) {
  const texts = [title, key, kind, agent, note, state === 'failed' ? why : '', ...needs, ...touches, ...history.map((attempt) => attempt.agent)];
  return text === `${task}` || text === `#${task}` || texts.some((it) => it?.toLowerCase().includes(text));
}

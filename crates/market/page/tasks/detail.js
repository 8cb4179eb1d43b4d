// The selected task: its facts, result, attempts and input, and the buttons that retry and cancel it.

import { $, html, verdict } from '../dom.js';
import { get, keepRefusal, Refusal, send } from '../server.js';
import { choose, control, taskLink } from './choice.js';
import { parseTask } from './json.js';
import { removeColours } from './output.js';
import { amount, attemptsOf, duration, hasEnded, moment, outcomeColour, pill } from './parts.js';
import { patch } from './patch.js';

/** How many related tasks of each kind are named. */
const NAMED_TASKS = 8;

export class Detail {
  constructor(store, signal) {
    Object.assign(this, { store, signal });
    // The second click of a double click would hit the button that has replaced the first one.
    $('heading').onclick = ({ target, detail: clicks }) => clicks < 2 && target.dataset.action && this.#act(target.dataset.action);
  }

  /** Shows this task, or none. It is read again unless it is done and the list has no news about it. */
  async update(number) {
    const listed = this.store.get(number);
    if (number !== this.number) {
      [this.number, this.task] = [number, undefined];
      this.clearOutcome();
      $('facts').replaceChildren();
      if (number !== undefined) patch($('heading'), heading(number, listed));
    }
    if (number === undefined) return;
    // The related tasks can still change. So can the input of a failed or cancelled task, which the list doesn't have.
    if (this.task?.state === 'done' && listed === this.listed) patch($('facts'), facts(this.task, this.store));
    else await this.#read();
  }

  /** Removes the message about the latest retry or cancellation. */
  clearOutcome() {
    this.isOutdated = undefined;
    $('outcome').replaceChildren();
  }

  async #read() {
    const [number, listed, request] = [this.number, this.store.get(this.number), (this.request = {})];
    const task = await get(`v1/tasks/${number}`, {}, this.signal, { parse: parseTask }).catch(keepRefusal);
    if (request !== this.request || number !== this.number) return;
    const isRefused = task instanceof Refusal;
    [this.task, this.listed] = [isRefused ? undefined : removeColours(task), listed];
    if (this.task && this.isOutdated?.(task)) this.clearOutcome();
    const hadFocus = $('detail').contains(document.activeElement);
    patch($('heading'), heading(number, this.task), this.task && actions(task));
    patch($('facts'), isRefused ? html('p', {}, `This task cannot be read: ${task.message}.`) : facts(task, this.store));
    if (hadFocus && !$('detail').contains(document.activeElement)) $('detail').focus({ preventScroll: true });
  }

  async #act(action) {
    const { number, task: before } = this;
    if (action === 'cancel' && !confirm(`Cancel task ${number}, its subtasks, and all tasks that depend on it?`)) return;
    const [mood, headline, text, isOutdated] = await perform(action, before, this.signal).catch((error) => explain(error, before));
    this.signal.throwIfAborted();
    this.isOutdated = number === this.number ? isOutdated : undefined;
    verdict($('outcome'), mood, headline, number === this.number ? text : `Task ${number}: ${text}`);
    if (this.number !== undefined) await this.#read();
  }
}

/** Returns the message, and a function that tells from a later state of the task whether the message is outdated. */
async function perform(action, before, signal) {
  if (action === 'cancel') {
    await send('DELETE', `v1/tasks/${before.task}`, signal);
    return ['quiet', 'Cancelled.', 'A retry brings the task back.', (task) => task.state !== 'cancelled'];
  }

  const { tasks } = await send('POST', `v1/tasks/${before.task}/retry`, signal);
  const text = tasks.length ? `${amount(tasks.length, 'task')} can run again.` : 'The task has no delay now.';
  return ['good', 'Retried.', text, (task) => hasEnded(task) || endedAttempts(task) > endedAttempts(before)];
}

const endedAttempts = (task) => (task.history?.length ?? 0) + (task.history_omitted ?? 0);

/** Returns the same as `perform`, for a request that has failed. */
function explain(error, before) {
  if (!(error instanceof Refusal)) {
    return ['warn', 'No answer.', 'The request may have arrived. Check the task’s state before you repeat it.', differsFrom(before)];
  }

  const wantsToken = error.status === 403 && sessionStorage.getItem('token');
  if (wantsToken) $('login').hidden = false;
  const advice = wantsToken ? ' You can enter another token at the top of the page.' : '';

  // A conflict is about the task as the server has it, which the panel may not have shown yet.
  return ['bad', 'Refused:', `${error.message}.${advice}`, differsFrom(error.status === 409 ? undefined : before)];
}

/** Returns a function that tells whether a task differs from `before`. Without `before`, its first argument becomes the baseline. */
function differsFrom(before) {
  // The reason why a task waits can change although the task does not.
  const content = (task) => JSON.stringify({ ...task, why: undefined });
  return (task) => content(task) !== content((before ??= task));
}

const heading = (number, task) => [
  html('p', { class: 'row' }, html('span', { class: 'small' }, `Task ${number}`), task && pill(task.state), control('Close', { task: '' })),
  task && html('h2', {}, html('bdi', {}, task.title)),
];

function actions(task) {
  const button = (action, name, kind) => html('button', { 'data-action': action, 'data-key': action, class: kind }, name);
  return html('div', { class: 'row' },
    (task.retry_at || (hasEnded(task) && task.state !== 'done')) && button('retry', task.retry_at ? 'Retry now' : 'Retry', 'primary'),
    !hasEnded(task) && button('cancel', 'Cancel task', ''));
}

function facts(task, store) {
  const names = (texts) => texts.length > 0 && texts.map((text) => [html('code', {}, text), ' ']);
  const dependents = store.tasks.filter((it) => it.after.includes(task.task) && it.task !== task.parent).map((it) => it.task);
  const related = (numbers) => relatedTasks(numbers, task.task, store);
  const rows = {
    'Why': task.why,
    'Agent': task.agent && [html('bdi', {}, task.agent), task.price ? `, for ${task.price}` : ''],
    'Posted': task.posted && moment(task.posted),
    'Part of': related(task.parent ? [task.parent] : []),
    'After': related(task.after.filter((number) => !task.subtasks?.includes(number))),
    'Subtasks': related(task.subtasks ?? []),
    'Needed by': related(dependents),
    'Kind': task.kind && names([task.kind]),
    'Needs': names(task.needs),
    'Touches': names(task.touches),
    'Priority': task.priority,
    'Price limit': task.price_limit?.toString(),
    'Time limit': task.time_limit && duration(task.time_limit * 1000),
    'Key': task.key && names([task.key]),
    'Commit': task.commit && names([task.commit]),
  };
  const hasNeighbours = task.parent || task.subtasks || task.after.length + dependents.length > 0;
  const section = (name, ...children) => html('div', { 'data-key': name }, html('h3', {}, name), children);
  return [
    html('dl', {}, Object.entries(rows).filter(([, value]) => value).map(([name, value]) =>
      html('div', { 'data-key': name }, html('dt', {}, name), html('dd', {}, value)))),
    hasNeighbours && html('p', {}, control('Show only its neighbours', { near: task.task, only: '', find: '', show: '' })),
    task.result !== undefined && section('Result', task.result ? block('Result', task.result) : html('p', { class: 'small' }, 'It is empty.')),
    section('Attempts', attempts(task, store.now())),
    task.input && section('Input', block('Input', task.input)),
  ];
}

function relatedTasks(numbers, centre, store) {
  const item = (number, task) => html('li', { 'data-key': number }, taskLink(number, task?.title), task && pill(task.state));
  const rest = numbers.length - NAMED_TASKS;
  return numbers.length > 0 && html('ul', {},
    numbers.slice(0, NAMED_TASKS).map((number) => item(number, store.get(number))),
    rest > 0 && html('li', {}, choose({ show: 'list', near: centre, only: '', find: '' }, {}, `and ${rest.toLocaleString('en')} more`)));
}

/** Text as it was written. It scrolls, so the keyboard must reach it. */
const block = (name, text) => html('pre', { tabindex: 0, role: 'group', 'aria-label': name }, text);

/** The attempts, the latest first. */
function attempts(task, now) {
  const [all, omitted] = [attemptsOf(task), task.history_omitted ?? 0];
  const item = ({ agent, outcome, started, ended, note, stdout, stderr, cost, award }, at) => {
    const time = (outcome === 'in_progress' ? now : Date.parse(ended)) - Date.parse(started);
    const output = (name, text) => text &&
      html('details', at >= all.length - 2 ? { open: '' } : {}, html('summary', {}, name), block(name, text));
    return html('li', { class: outcomeColour(outcome), 'data-key': omitted + at },
      html('p', { class: 'row' }, html('b', {}, `${omitted + at + 1}. `, html('bdi', {}, agent)), pill(outcome, outcomeColour(outcome))),
      started && html('p', { class: 'small' }, moment(started), !Number.isNaN(time) && ` · ${duration(Math.max(time, 0))}`),
      note && html('p', { class: 'note' }, note),
      output('Standard output', stdout),
      output('Standard error', stderr),
      award && html('p', { class: 'small' }, html('bdi', {}, award.why)),
      cost !== undefined && html('p', { class: 'small' }, `The agent reported a cost of ${cost}.`));
  };
  return [
    all.length ? html('ol', { id: 'attempts' }, all.map(item).reverse()) : html('p', { class: 'small' }, 'The server has none on record.'),
    omitted > 0 && html('p', { class: 'small' }, `The server no longer has ${amount(omitted, 'earlier attempt')}.`),
  ];
}

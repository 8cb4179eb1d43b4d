// The top of the view: counts that are also filters, the failures, and which part of the list is shown.

import { $, html } from '../dom.js';
import { choose, FILTERS, taskLink } from './choice.js';
import { amount, segments, spoken, STATES } from './parts.js';
import { patch } from './patch.js';
import { MAX_TASKS } from './store.js';

/** How many failed tasks are named. */
const NAMED_FAILURES = 3;
const TABS = { 'Graph and timeline': '', 'List': 'list', 'Report': 'report' };

export function drawOverview(store, choice, matches) {
  const counts = Object.fromEntries(Object.entries(FILTERS).map(([name, test]) => [name, store.tasks.filter(test).length]));
  const filter = (only, name, number, colour) =>
    choose({ only, ...(choice.show === 'report' && { show: '' }) }, { class: number ? colour : 'quiet none', 'aria-current': only === (choice.only ?? '') },
      html('b', {}, number.toLocaleString('en')), ' ', name);
  patch($('counts'),
    filter('', 'all tasks', store.tasks.length, ''),
    Object.entries(STATES).map(([state, colour]) => filter(state, spoken(state), counts[state], colour)),
    filter('troubled', 'had a failed attempt', counts.troubled, 'bad'));
  patch($('progress'), segments(Object.entries(STATES).map(([state, colour]) => [`${colour} ${state}`, counts[state]])));
  patch($('tabs'), Object.entries(TABS).map(([name, show]) => choose({ show }, { 'aria-current': show === (choice.show ?? '') }, name)));
  drawFailures(store);
  drawMatches(store, choice, matches);
  drawPart(store);
}

/** Names the tasks that failed by themselves before those that failed because a dependency did. */
function drawFailures(store) {
  const failed = store.tasks.filter(FILTERS.failed);
  const causes = failed.filter((task) => store.hasFailedItself(task));
  const named = causes.slice(0, NAMED_FAILURES);
  const [others, followers] = [causes.length - named.length, failed.length - causes.length];
  const rest = [others && `${others.toLocaleString('en')} more`, followers && `${followers.toLocaleString('en')} because of a dependency`];
  patch($('failures'), failed.length > 0 && [
    html('strong', {}, `${amount(failed.length, 'task')} failed`),
    named.map(({ task, title, note, why }) => html('span', { 'data-key': task }, taskLink(task, title), ': ', html('bdi', {}, note || why))),
    failed.length > named.length &&
      html('span', {}, choose({ show: 'list', only: 'failed', find: '', near: '' }, {}, rest.filter(Boolean).join(', and '))),
  ]);
}

function drawMatches(store, { show, only, find, near }, matches) {
  const isFiltered = show !== 'report' && (only || find || near !== undefined);
  $('find').hidden = show === 'report';
  const isSearching = find?.trim() && store.tasks.some((task) => store.outputs.lacks(task));
  patch($('matches'), isFiltered && [
    `Showing ${matches.length.toLocaleString('en')} of ${amount(store.tasks.length, 'task')}`,
    near === undefined ? '. ' : `: #${near} and its neighbours. `,
    isSearching && 'Still searching the output. ',
    choose({ only: '', find: '', near: '' }, {}, 'Clear the filters'),
  ]);
}

function drawPart({ after, previous, until, last, total, wanted }) {
  const [hasEarlier, hasLater] = [previous > 0, until < last];
  const link = (name, query) => [' ', html('a', { href: `#tasks${query}` }, name), '.'];
  $('part').hidden = total === 0 || !(hasEarlier || hasLater);
  patch($('part'),
    `The server has ${amount(total, 'task')}. This page shows and counts only the numbers ${hasLater ? `from ${after + 1} to ${until}` : `above ${after}`}.`,
    hasEarlier && link('Earlier tasks', `?after=${Math.max(previous - MAX_TASKS, 0)}`),
    hasLater && link('Later tasks', `?after=${until}`),
    wanted !== undefined && link('Newest tasks', ''));
}

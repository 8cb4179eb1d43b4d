// The real tasks of this server. This module connects the parts in tasks/: it keeps the visitor's choice, follows the
// list, and has the parts drawn again when either changes.

import { $, notice } from './dom.js';
import { write } from './link.js';
import { Refusal, send, sleep } from './server.js';
import { changed, matching, parse } from './tasks/choice.js';
import { Detail } from './tasks/detail.js';
import { Graph } from './tasks/graph.js';
import { drawList } from './tasks/list.js';
import { drawOverview } from './tasks/overview.js';
import { Report } from './tasks/report.js';
import { Store } from './tasks/store.js';
import { Timeline } from './tasks/timeline.js';

/** Whether the server says that it has no tasks. It doesn't say so if it wants a token, or has no leader. */
export const isListEmpty = (signal) =>
  send('GET', 'v1/tasks?limit=1', signal).then(({ tasks }) => tasks.length === 0, () => false);

export default async function show(link, signal) {
  const view = new View(link, signal);
  await new Promise((ready, fail) => view.follow(ready).catch((error) => {
    fail(error);
    if (!signal.aborted) notice(`The page has stopped following the tasks: ${error.message}. Reload it.`);
  }));
  $('loading').hidden = true;
}

class View {
  /** The unfinished tasks in the list's rows. The reason why they wait can change without an event. */
  #watched = [];

  constructor(link, signal) {
    this.signal = signal;
    this.choice = parse(link);
    this.store = new Store(this.choice.after);
    this.matches = [];
    this.graph = new Graph(this.store);
    this.timeline = new Timeline();
    this.report = new Report(this.store, signal);
    this.detail = new Detail(this.store, signal);
    $('post').textContent = `althing-market post --title "Write the tests" --url ${location.origin}`;
    $('find').value = this.choice.find ?? '';
    $('find').oninput = () => this.#choose({ find: $('find').value });
    $('work').onclick = (event) => this.#click(event);
    $('detail').onkeydown = (event) => {
      if (event.key === 'Escape') this.#choose({ task: '' });
    };
    $('login').onsubmit = (event) => {
      event.preventDefault();
      sessionStorage.setItem('token', $('token').value.trim());
      this.detail.clearOutcome();
      $('login').reset();
      $('login').hidden = !$('work').hidden;
      if ($('login').hidden) $('detail').focus();
    };
    addEventListener('resize', () => this.#draw(), { signal });
  }

  /** Keeps the view up to date until the visitor leaves it. Calls `ready` once there is something to see. */
  async follow(ready) {
    for (let problem; ; await sleep(1000)) {
      try {
        while (document.hidden && this.store.isLoaded) await once(document, 'visibilitychange');
        await this.store.load(this.signal);
        await this.#prepareSearch();
        if (problem) $('login').hidden = true;
        if (problem && problem.status !== 401) notice();
        problem = undefined;
        this.#draw();
        await this.detail.update(this.choice.task);
        ready();
        await this.store.follow(this.signal, () => this.#tick());
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        problem = error;
        ready();
        if (error.status === 401) await this.#askForToken(error);
        else notice(`The tasks cannot be read: ${error.message}.`);
      }
    }
  }

  async #askForToken(refusal) {
    $('rejected').textContent = sessionStorage.getItem('token') ? `Refused: ${refusal.message}.` : '';
    $('work').hidden = $('empty').hidden = $('part').hidden = true;
    $('login').hidden = false;
    this.store.isLoaded = false;
    await once($('login'), 'submit');
    $('rejected').textContent = '';
  }

  async #prepareSearch() {
    if (this.choice.find) await this.store.loadOutputs(this.signal);
  }

  async #tick() {
    await this.#prepareSearch();
    this.#draw();
    this.#watched.forEach((task) => this.store.invalidate(task));
    await this.detail.update(this.choice.task);
  }

  /** A link with `data-choice` changes only what its address names. In a new tab, it is an ordinary link. */
  #click(event) {
    const link = event.target.closest('a[data-choice]');
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    if (link.ariaDisabled !== 'true') this.#choose(Object.fromEntries(new URLSearchParams(link.dataset.choice)));
  }

  async #choose(changes) {
    const source = document.activeElement;
    this.choice = changed(this.choice, changes);
    write('tasks', this.choice);
    if ($('find').value !== (this.choice.find ?? '')) $('find').value = this.choice.find ?? '';
    const loaded = this.detail.update(this.choice.task);
    this.#draw();
    if (changes.task || 'show' in changes) this.graph.reveal();
    if (changes.task) {
      if (!$('detail').contains(source)) this.opener = source;
      $('detail').focus();
    } else if ('task' in changes) (this.opener?.checkVisibility() ? this.opener : $('tabs').firstChild).focus();
    await loaded;
  }

  #draw() {
    const { store, choice } = this;
    if (!store.isLoaded) return;
    const pane = choice.show ?? 'overview';
    this.matches = matching(store, choice, this.matches);
    $('empty').hidden = store.total > 0;
    $('work').hidden = store.total === 0;
    $('detail').hidden = choice.task === undefined;
    for (const box of $('panes').children) box.hidden = box.dataset.pane !== pane;
    drawOverview(store, choice, this.matches);
    this.#watched = pane === 'list' ? drawList(this.matches, choice) : [];
    if (store.total === 0) return;
    if (pane === 'report') this.report.draw(choice.run);
    if (pane === 'overview') {
      this.graph.draw(this.matches, choice);
      this.timeline.draw(this.matches, choice, store.now());
    }
  }
}

const once = (target, event) => new Promise((resolve) => target.addEventListener(event, resolve, { once: true }));

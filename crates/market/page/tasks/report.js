// The server's report on a run: where its time went, and what more agents would gain.

import { chart } from '../chart.js';
import { $, figure, html } from '../dom.js';
import { get, keepRefusal } from '../server.js';
import { control, taskLink } from './choice.js';
import { amount, duration, moment, segments } from './parts.js';
import { patch } from './patch.js';

/** The least time between two requests, in milliseconds. A report reads all tasks of its run. */
const INTERVAL = 5000;
/** The server may wait 20 seconds for a report's turn, and work on it for as long. */
const TIMEOUT = 60_000;
/** How many steps of the critical path are listed. */
const MAX_STEPS = 12;
const PARTS = [
  ['work_ms', 'Work', 'good'],
  ['failed_ms', 'Failed attempts', 'bad'],
  ['dependencies_ms', 'Waiting for dependencies', 'quiet'],
  ['subtasks_ms', 'Waiting for subtasks', 'split'],
  ['files_ms', 'Waiting for touched files', 'warn'],
  ['agents_ms', 'Waiting for an agent', 'data'],
  ['queue_ms', 'Waiting for other checks', 'warn faint'],
  ['delays_ms', 'Delays between attempts', 'bad faint'],
  ['other_ms', 'Other', 'quiet faint'],
];

export class Report {
  #nextRead = 0;

  constructor(store, signal) {
    Object.assign(this, { store, signal });
  }

  /** Draws the report on the run that ends with the task `last`, or on the latest. Asks again if the answer may differ. */
  draw(last) {
    if (last !== this.last) [this.last, this.answer, this.#nextRead] = [last, undefined, 0];
    this.#paint();
    const isCurrent = this.answer && this.store.revision === this.revision && this.answer.run?.unfinished === 0;
    if (!isCurrent && Date.now() >= this.#nextRead) this.#read(this.store.revision, last);
  }

  async #read(revision, last) {
    this.#nextRead = Infinity;
    const answer = await get('v1/report', last === undefined ? {} : { to: last }, this.signal, { timeout: TIMEOUT }).catch(keepRefusal);
    if (last !== this.last) return;
    [this.answer, this.revision, this.#nextRead] = [answer, revision, Date.now() + INTERVAL];
    this.#paint();
  }

  #paint() {
    const [box, report] = [$('report'), this.answer];
    if (box.hidden || (this.painted?.report === report && this.painted?.width === box.clientWidth)) return;
    this.painted = { report, width: box.clientWidth };
    const hasEarlier = report?.run?.first > (this.store.previous > 0 ? 1 : this.store.tasks[0]?.task);
    const runs = html('div', { class: 'row' },
      control('Earlier run', { run: hasEarlier ? report.run.first - 1 : '' }, hasEarlier),
      control('Latest run', { run: '' }, this.last !== undefined));
    const heading = html('div', { class: 'row spread' }, html('h2', {}, this.last === undefined ? 'The latest run' : 'An earlier run'), runs);
    const status = html('p', {}, report ? `There is no report: ${report.message}.` : 'Measuring the run…');
    patch(box, html('section', { class: 'card' }, heading, report?.run ? summary(report) : status), report?.run && [
      html('div', { class: 'columns' }, timeSpent(report), forecast(report)),
      html('div', { class: 'columns' }, criticalPath(report), files(report)),
    ]);
    if (report?.forecast?.length) drawForecast(report);
  }
}

const card = (title, ...children) => html('section', { class: 'card' }, html('h2', {}, title), children);
const small = (...text) => html('p', { class: 'small' }, text);
const percent = (share) => `${Math.round(100 * share)}%`;
const factor = (speedup) => `${speedup.toFixed(1)}×`;
const table = (headings, rows) => html('table', {},
  html('thead', {}, html('tr', {}, headings.map((heading) => html('th', { scope: 'col' }, heading)))),
  html('tbody', {}, rows.map((cells) => html('tr', {}, cells.map((cell) => html('td', {}, cell))))));

function summary({ run, speedup, efficiency, critical_path: path, notes, forecast_warning: warning }) {
  return [
    html('dl', { class: 'figures' },
      figure('Elapsed', duration(run.elapsed_ms), `with ${amount(run.agents, 'agent')}`),
      figure('Speed-up', factor(speedup), 'work ÷ elapsed'),
      figure('Efficiency', percent(efficiency), 'speed-up ÷ agents'),
      figure('Critical path', duration(path.length_ms), 'no team is faster')),
    html('div', {},
      small(`${amount(run.tasks, 'task')}, from #${run.first} to #${run.last}`, run.started && `, since ${moment(run.started)}`, '.'),
      notes.filter((note) => note !== warning).map((note) => small(note))),
  ];
}

function timeSpent({ run, elapsed, task_time: taskTime, task_time_ms: total }) {
  const share = (time, whole) => (time ? [duration(time), html('span', { class: 'small' }, ` ${percent(time / whole)}`)] : '–');
  const rows = PARTS.filter(([field]) => elapsed[field] + taskTime[field] > 0).map(([field, name, colour]) =>
    [[html('i', { class: `swatch ${colour}` }), name], share(elapsed[field], run.elapsed_ms), share(taskTime[field], total)]);
  const stack = (name, parts) => [
    small(name),
    html('div', { class: 'stack', 'aria-hidden': true }, segments(PARTS.map(([field, , colour]) => [colour, parts[field]]))),
  ];
  return card('Where the time went',
    stack('Elapsed: along the tasks that ended last', elapsed),
    stack('All tasks: each from its posting to its end', taskTime),
    table(['Spent on', 'Elapsed', 'All tasks'], [...rows, [html('b', {}, 'Total'), duration(run.elapsed_ms), duration(total)]]));
}

function forecast(report) {
  const rows = report.forecast.map((it) => [it.agents, duration(it.elapsed_ms), factor(it.speedup), percent(it.efficiency)]);
  return card('With more or fewer agents', rows.length === 0 ? small('There is no work to replay yet.') : [
    report.forecast_warning && html('p', {}, html('b', {}, report.forecast_warning)),
    html('div', { id: 'forecast' }),
    html('details', {}, html('summary', {}, 'As a table'), table(['Agents', 'Time', 'Speed-up', 'Efficiency'], rows)),
  ]);
}

function drawForecast({ run, forecast, critical_path: path }) {
  const longest = Math.max(run.elapsed_ms, ...forecast.map((it) => it.elapsed_ms), 1);
  const [unit, name] = [[3_600_000, 'hours'], [60_000, 'minutes'], [1000, 'seconds']].find(([it]) => longest >= 3 * it) ?? [1, 'milliseconds'];
  const most = Math.max(forecast.at(-1).agents, run.agents);
  chart($('forecast'), {
    label: 'The time to expect, by the number of agents. The table below has the numbers',
    x: ['agents', most],
    y: [name, (1.05 * longest) / unit],
    height: 250,
    series: [
      { shape: 'dashes', colour: 'quiet', name: 'critical path', points: [0, most].map((agents) => [agents, path.length_ms / unit]) },
      { shape: 'line', colour: 'data', name: 'forecast', points: forecast.map((it) => [it.agents, it.elapsed_ms / unit]) },
      { shape: 'dots', colour: 'good', name: 'this run', points: [[run.agents, run.elapsed_ms / unit, duration(run.elapsed_ms)]] },
    ],
  });
}

function criticalPath({ critical_path: { steps } }) {
  const longest = new Set(steps.toSorted((a, b) => b.length_ms - a.length_ms).slice(0, MAX_STEPS));
  const rows = steps.filter((step) => longest.has(step)).map((step) => [taskLink(step.task, step.title), duration(step.length_ms)]);
  return card('Critical path',
    rows.length ? table(['Task', 'Time'], rows) : small('No task has run yet.'),
    steps.length > MAX_STEPS &&
      small(`These are the ${MAX_STEPS} longest of ${amount(steps.length, 'step')}. `, html('code', {}, 'GET /v1/report'), ' has them all.'));
}

function files(report) {
  const rows = report.files.map(({ name, tasks, waited_ms: time }) => [html('code', {}, name), tasks, duration(time)]);
  return card('Files that cost most', rows.length ? table(['File', 'Tasks', 'Waited'], rows) : small('No task waited for a file.'));
}

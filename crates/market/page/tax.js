// The coordination tax: the article's sliders, and a fit of measurements. The library calculates; this module draws.

import { chart, rounded } from './chart.js';
import { $, count, figure, html, verdict } from './dom.js';
import { number, write } from './link.js';
import { latest, Refusal } from './server.js';

/** Times that differ by less than this are equal, apart from rounding. */
const ROUNDING = 1e-9;
const TOO_LARGE = 'the table is too large for this page. Paste only the columns of the agents and the measured value, or run `althing fit FILE`';

export default async function show(link, signal) {
  const [calculate, fit] = [latest('demo/tax', signal), latest('demo/fit', signal)];
  const [sliders, data] = [[...$('settings').querySelectorAll('input')], $('data')];
  const selects = [...$('choices').querySelectorAll('select')];
  const choices = () => Object.fromEntries(selects.map((it) => [it.name, it.value]));
  const settings = () => Object.fromEntries(sliders.map((it) => [it.name, it.valueAsNumber]));

  const hasOwnTable = () => data.value !== data.defaultValue && data.value.trim() !== '';
  const save = () => write('tax', { ...settings(), ...choices(), data: data.value === data.defaultValue ? '' : data.value || ' ' });
  let model;
  const drawModel = () => model && drawTax(model, settings().agents, hasOwnTable());

  async function slide() {
    for (const it of sliders) it.previousElementSibling.textContent = it.value;
    model = await calculate(settings());
    drawModel();
  }

  async function paste() {
    drawModel();
    try {
      drawFit(await fit({ data: data.value, ...choices() }), hasOwnTable());
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      verdict($('peak'), 'bad', 'These measurements cannot be fitted:', `${error.status === 414 ? TOO_LARGE : error.message}.`);
      for (const id of ['fit', 'coefficients', 'serial', 'reading', 'warnings']) $(id).replaceChildren();
    }
  }

  for (const it of sliders) it.value = number(link, it.name, +it.min, +it.max) ?? it.value;
  data.value = link.get('data') ?? data.value;
  for (const it of selects) it.value = [...it.options].find(({ value }) => value === link.get(it.name))?.value ?? '';
  await Promise.all([slide(), paste()]);
  $('settings').oninput = slide;
  $('reset').onclick = () => {
    for (const slider of sliders) slider.value = slider.defaultValue;
    save();
    return slide();
  };
  $('choices').oninput = paste;

  // The choices belong to one table, and must not decide how the next one is read.
  let table = data.value;
  data.oninput = () => {
    if (!isSameTable(table, data.value)) for (const select of selects) select.value = '';
    table = data.value;
    return paste();
  };
  addEventListener('input', save, { signal });
}

const wordsOf = (table) => [...new Set(table.match(/\p{L}+/gu))].join(' ');
const rowsOf = (table) => new Set(table.split('\n').map((row) => row.trim()).filter(Boolean));

/** Whether a change is only an edit: it brings no other header, and both versions share most of their rows. */
function isSameTable(before, after) {
  if (wordsOf(after) && wordsOf(after) !== wordsOf(before)) return false;

  const oldRows = rowsOf(before);
  const newRows = rowsOf(after);
  return 2 * oldRows.intersection(newRows).size > Math.max(oldRows.size, newRows.size);
}

/** Beside the visitor's own table, the sliders name no best team: they know nothing of that table. */
function drawTax({ teams, span }, agents, hasOwnTable) {
  const { rows } = teams[agents - 1];
  // The article's formula for a hybrid team can promise more than the chain of tasks or the number of agents allows.
  const isPossible = (time) => time + ROUNDING >= Math.max(span, rows[0].time / agents);
  const fastest = rows.filter(({ time }) => isPossible(time)).reduce((a, b) => (b.time < a.time - ROUNDING ? b : a)).regime;
  $('regimes').replaceChildren(...rows.map(({ regime, time, overhead }) => {
    if (!isPossible(time)) return figure(regime, time.toFixed(1), 'out of reach for this team', '');
    const wins = regime === fastest;
    return figure(wins ? `${regime}: best` : regime, time.toFixed(1), `overhead ${overhead.toFixed(2)}`, wins ? 'good' : '');
  }));

  const parallel = (team) => team.rows[1];
  const best = teams.reduce((a, b) => (parallel(b).time < parallel(a).time - ROUNDING ? b : a));
  const [now, next] = [parallel(best), parallel(teams[best.agents])];
  const tax = next.overhead - now.overhead;
  const saved = now.time - next.time + tax;
  const gain = saved < ROUNDING
    ? `nothing, because the longest chain of tasks takes ${span.toFixed(1)} units`
    : `${saved.toFixed(2)} units of work`;
  const why = `In parallel, the work takes at least ${now.time.toFixed(1)} units of time. One more agent would add ${tax.toFixed(2)} units of coordination and save ${gain}.`;
  if (hasOwnTable) verdict($('best'), 'quiet', 'The answer for your table is below.', 'This chart shows only the article’s model.');
  else verdict($('best'), 'good', `The best team has ${count(best.agents, 'agent')}.`, why);

  const point = (team, regime = 1) => [team.agents, rows[0].time / team.rows[regime].time];
  const top = Math.max(point(best)[1], 2) * 1.25;
  const ideal = Math.min(top, teams.length);
  chart($('speedup'), {
    label: `Speed-up by number of agents. It is highest with ${best.agents}: ${rounded(point(best)[1])}`,
    x: ['agents', teams.length],
    y: ['times as fast as one agent', top],
    series: [
      { shape: 'dashes', colour: 'quiet', name: 'ideal', points: [[1, 1], [ideal, ideal]] },
      { shape: 'line', colour: 'warn', name: 'hybrid', points: teams.map((team) => point(team, 2)) },
      { shape: 'line', colour: 'data', name: 'parallel', points: teams.map((team) => point(team)) },
      { shape: 'dots', colour: 'data', name: 'your team', points: [point(teams[agents - 1])] },
      ...(hasOwnTable ? [] : [{ shape: 'dots', colour: 'good', name: 'best team', points: [point(best)] }]),
    ],
  });
}

/** The server words the best team and the serial fraction, as `althing fit` does. */
function drawFit({ points, curve, lambda, kappa, proved, law_fits: lawFits, best_team: headline, serial_fraction: serial, reading, notes, warnings, times, amdahl }, isOwnTable) {
  const range = ({ low, high }) => `${rounded(low)} to ${rounded(high)}`;
  const coefficient = (name, { value, estimate }) => figure(name, rounded(value), estimate ? range(estimate.interval) : 'at its bound');
  const [alone, cost] = times
    ? [figure('Work', rounded(times.work), 'time of one agent'), figure('Coordination', rounded(times.coordination_cost), 'time per further agent')]
    : [amdahl ? figure('One agent', rounded(1 / amdahl.work), 'throughput') : coefficient('One agent', lambda), coefficient('Cost per pair', kappa)];
  // Amdahl's law has no cost of coordination.
  $('coefficients').replaceChildren(lawFits ? alone : '', lawFits && !amdahl ? cost : '');
  $('serial').replaceChildren(html('b', {}, 'Serial fraction:'), ` ${serial}.`);

  const otherNotes = notes.filter((note) => !warnings.includes(note));
  $('reading').textContent = `${[`Read ${reading}`, ...otherNotes].join('; ')}.`;

  $('warnings').replaceChildren(...warnings.map((warning) => html('p', { class: 'verdict warn' }, `Warning: ${warning}.`)));
  verdict($('peak'), proved ? 'good' : 'warn', headline, isOwnTable ? '' : 'This is the answer for the example table.');

  const edge = (side) => curve.map(([agents, { confidence }]) => [agents, confidence[side]]);
  const law = curve.map(([agents, { throughput }]) => [agents, throughput]);
  chart($('fit'), {
    label: `Throughput by number of agents. ${headline}`,
    x: ['agents', curve.at(-1)[0]],
    y: ['throughput', Math.max(...[...points, ...law].map(([, throughput]) => throughput)) * 1.2],
    series: [
      { shape: 'area', colour: 'data', name: '95% interval', points: [...edge('low'), ...edge('high').reverse()] },
      { shape: 'line', colour: 'data', name: 'fit', points: law },
      { shape: 'dots', colour: 'warn', name: 'measured', points },
    ],
  });
}

// Steps through the trace that html.rs has put into this page. Step 0 is the initial state.

import { Diagram, shortened } from './diagram.js';
import { $, count, html, svg } from './elements.js';
import { abridged, compare, parse, showFields, unwrap } from './fields.js';

const { property, cause, cycle, nodes, steps, inFlight } = JSON.parse($('trace').textContent);
const COLOURS = { message: 'data', input: 'ask', timer: 'quiet', tick: 'quiet', crash: 'no', loss: 'no', cut: 'no', heal: 'yes' };
const [PITCH, MARGIN, MIN_LANE_WIDTH] = [48, 40, 56];
const [MAX_LABEL_CHARS, MAX_NOTE_CHARS, MAX_OUTPUT_CHARS] = [44, 36, 28];
const outcome = property ? `${property} is violated` : 'No invariant is violated';

let current = 0;
let diagram;

function summary() {
  if (!property) return `This run has ${count(steps.length, 'step')}.`;
  if (cycle !== null) return `From step ${cycle + 1} on, this run repeats for ever.`;
  return steps.length > 0 ? `This run shows it in ${count(steps.length, 'step')}.` : 'It happens before the first step.';
}

const brief = (text, most) => shortened(abridged(text, most), most);

function row({ node, kind, text, message, effects }) {
  if (!message) return { lane: node, note: node === null ? text : brief(text, MAX_NOTE_CHARS), colour: COLOURS[kind] };
  const arrow = { ...message, label: brief(message.text, MAX_LABEL_CHARS), colour: 'data', lost: kind === 'loss' };
  if (kind === 'crash') return { lane: node, arrow, note: 'crash', colour: 'no' };
  const outputs = effects.filter((effect) => effect.startsWith('say ')).join('; ');
  return { lane: node, arrow, note: brief(outputs, MAX_OUTPUT_CHARS), colour: 'yes' };
}

/** The row of a message that has not arrived by the last step. */
function pendingRow({ to, ...message }) {
  const arrow = { ...message, label: brief(message.text, MAX_LABEL_CHARS), colour: 'data', pending: true };
  return { lane: to, arrow, note: 'in flight' };
}

/** The top of the band that belongs to a step. */
const topOf = (step) => diagram.y(step) - 33;

function drawDiagram() {
  const width = Math.max($('sequence').clientWidth, MARGIN + MIN_LANE_WIDTH * nodes.length);
  if (width === diagram?.width) return;
  diagram = new Diagram({ lanes: nodes.length, width, pitch: PITCH, margin: MARGIN, letter: 6.7 });
  const drawing = diagram.draw([...steps.map(row), ...inFlight.map(pendingRow)], outcome, property ? 'no' : 'yes');
  const band = (step, attributes, title) => svg('rect', { y: topOf(step), width, height: PITCH, ...attributes }, title);
  if (cycle !== null) drawing.prepend(band(cycle + 1, { id: 'cycle', width: MARGIN - 6, height: PITCH * (steps.length - cycle), rx: 8 }));
  drawing.prepend(band(0, { id: 'now' }));
  drawing.append(band(0, { id: 'future', height: '100%' }));
  for (let step = 1; step <= steps.length; step++) {
    drawing.append(
      svg('text', { class: 'number', x: (MARGIN - 6) / 2, y: topOf(step) + 28 }, `${step}${step === steps.length && cycle !== null ? '↺' : ''}`),
      band(step, { class: 'row', onclick: () => show(step) }, svg('title', {}, steps[step - 1].text)),
    );
  }
  $('lanes').style.cssText = `width: ${width}px; padding-left: ${MARGIN}px`;
  $('drawing').style.width = `${width}px`;
  $('drawing').replaceChildren(drawing);
  markDiagram();
}

function markDiagram() {
  $('now').setAttribute('y', topOf(current));
  $('future').setAttribute('y', current < steps.length ? topOf(current + 1) : '100%');
  $('drawing').querySelector('.arrow.current')?.classList.remove('current');
  $('drawing').querySelector(`.arrow[data-step="${current}"]`)?.classList.add('current');
  const box = $('sequence');
  box.scrollTop = diagram.y(current) + $('lanes').offsetHeight - box.clientHeight / 2;
  box.scrollLeft = diagram.x(steps[current - 1]?.node) - box.clientWidth / 2;
}

/** The description of a node after a step. */
const stateOf = (node, step) => steps.findLast((it, index) => index < step && it.node === node && it.state)?.state ?? nodes[node].state;

/** A node after the current step, and how that step has changed it. */
function inspect(node) {
  const [before, after] = [stateOf(node, current - 1), stateOf(node, current)];
  const fields = parse(after);
  const changes = before === after ? [] : compare(parse(before), fields);
  return { ...unwrap(fields), changes };
}

function nodeCard({ names, fields, changed }, node) {
  const step = steps[current - 1];
  const acts = step?.node === node && step.kind !== 'loss';
  const type = names.length > 0 && html(changed ? 'mark' : 'span', {}, [...new Set(names)].join(' › '));
  const crash = acts && step.kind === 'crash' && html('span', { class: 'badge' }, 'crashed');
  return html('article', { class: `card node ${acts ? `acts ${COLOURS[step.kind]}` : ''}` },
    html('h2', {}, html('b', {}, nodes[node].name), type, crash),
    html('div', { class: 'code' }, showFields(fields)),
  );
}

function change({ path, was, now }) {
  return html('li', {},
    path.length > 0 && html('span', { class: 'key' }, `${path.join('.')}: `),
    was !== undefined && html('del', {}, was),
    was === undefined ? '+ ' : now !== undefined && ' → ',
    now !== undefined && html('ins', {}, now),
  );
}

function stepCard(inspected) {
  const step = steps[current - 1];
  const list = (name, items) => items.length > 0 && [html('dt', {}, name), html('dd', {}, html('ul', { class: 'code' }, items))];
  const actor = step && step.kind !== 'loss' && nodes[step.node];
  const parts = [
    html('h2', {},
      html('b', {}, step ? `Step ${current}` : 'Initial state'),
      actor && html('span', {}, [actor.name, actor.role].filter(Boolean).join(' ')),
      cycle !== null && current > cycle && html('span', { class: 'badge ask' }, 'repeats for ever'),
    ),
    step && html('p', { class: `code ${COLOURS[step.kind]}`, id: 'happening' }, step.text),
    actor && html('dl', {},
      list('changes', inspected[step.node].changes.map(change)),
      list('does', step.effects.map((effect) => html('li', {}, effect))),
    ),
    current === steps.length && html('div', { id: 'verdict', class: property ? '' : 'passed' },
      html('strong', {}, `${outcome}.`),
      cycle !== null && ` The run goes on with step ${cycle + 1}.`,
      cause && html('p', { class: 'code' }, cause),
    ),
  ];
  return parts.filter(Boolean);
}

function show(step) {
  current = Math.min(Math.max(step, 0), steps.length);
  const inspected = nodes.map((_, node) => inspect(node));
  $('step').replaceChildren(...stepCard(inspected));
  $('nodes').replaceChildren(html('div', { class: nodes.length > 4 ? 'many' : 'few' }, inspected.map(nodeCard)));
  revealChange();
  $('time').value = current;
  $('position').textContent = `${current} of ${steps.length}`;
  $('first').ariaDisabled = $('back').ariaDisabled = current === 0;
  $('last').ariaDisabled = current === steps.length;
  $('forward').ariaDisabled = current === steps.length && cycle === null;
  markDiagram();
}

/** Scrolls the list of nodes, but never the page, to the node that acts and to its first change. */
function revealChange() {
  const box = $('nodes');
  for (const element of [box.querySelector('.acts h2'), box.querySelector('.acts mark')].filter(Boolean)) {
    const offset = element.getBoundingClientRect().top - box.getBoundingClientRect().top;
    if (offset < 0 || offset > box.clientHeight - 60) box.scrollTop += offset - 16;
  }
}

const moves = {
  first: () => show(0),
  back: () => show(current - 1),
  forward: () => show(current === steps.length && cycle !== null ? cycle + 1 : current + 1),
  last: () => show(steps.length),
};
const KEYS = { Home: moves.first, ArrowLeft: moves.back, ArrowRight: moves.forward, End: moves.last };

for (const [id, move] of Object.entries(moves)) $(id).onclick = move;
document.onkeydown = (event) => {
  if (!Object.hasOwn(KEYS, event.key) || event.altKey || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  KEYS[event.key]();
};
$('time').max = steps.length;
$('time').oninput = (event) => show(event.target.valueAsNumber);
$('summary').textContent = summary() + (steps.length > 0 ? ' Use the arrow keys, or click a step.' : '');
$('lanes').append(...nodes.map(({ name, role }) => html('div', { title: role ?? name }, html('b', {}, name), html('span', {}, role))));
document.querySelector('main').hidden = false;
drawDiagram();
new ResizeObserver(drawDiagram).observe($('run'));
show(steps.length);

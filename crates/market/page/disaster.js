// Plays the run that the checker has found for a mutant: Raft with one rule missing.

import { Cluster, twoLeaders } from './cluster.js';
import { $, count, html, verdict } from './dom.js';
import { number, write } from './link.js';
import { Player } from './player.js';
import { DISASTERS, ruleOf } from './rules.js';
import { readRun } from './run.js';
import { get, latest } from './server.js';

const FIRST = 'raft-election.step-down-forgets-vote';
const MODELS = { 'raft-election': 'Electing a leader', raft: 'Replicating the log', 'raft-membership': 'Changing the members' };

/** The description of a mutant, without the references that are meant for developers. */
const plain = (rule) => rule.replace(/ \([^(]*\)$/, '');

export default async function show(link, signal) {
  const [recording, at] = [latest('demo/recording', signal), number(link, 'at', 0, 1e6)];
  let header, run, cluster;
  const player = new Player({ step, move: (time) => cluster.move(time), save }, signal);

  function step(now) {
    const last = run.steps.length - 1;
    cluster.show(run, now, now === last && `${header.property} is violated`);
    const disaster = DISASTERS[header.property];
    if (now === last) {
      verdict($('verdict'), 'bad', `Disaster: ${disaster}.`, `${howLong(header)} The check ${header.property} catches it.`);
    } else {
      const countdown = ['quiet', `${count(last - now, 'step')} to disaster`, `How it ends: ${disaster}.`];
      verdict($('verdict'), ...(twoLeaders(run.steps[now].servers) ?? countdown));
    }
  }

  function save(time) {
    write('break', { mutant: `${header.model}.${header.mutant}`, at: time });
  }

  async function choose(id, time) {
    const [model, mutant = ''] = id.split('.');
    const trace = await recording({ model, mutant });
    header = trace.header;
    const size = Number(header.bounds.match(/nodes=(\d)/)[1]);
    run = readRun(trace.lines, size);
    cluster = new Cluster(size, { hasLogs: model !== 'raft-election' });
    describe(header);
    player.open(run, time);
  }

  const chosen = link.get('mutant') ?? FIRST;
  const [mutants] = await Promise.all([get('demo/mutants', {}, signal), choose(chosen, at)]);
  const menu = fillMenu(mutants);
  menu.value = chosen;
  // On a phone, the menu is below the run.
  menu.onchange = () => choose(menu.value).then(() => document.querySelector('.intro').scrollIntoView({ block: 'nearest' }));
  $('next-mutant').onclick = () => {
    menu.selectedIndex = (menu.selectedIndex + 1) % menu.length;
    menu.onchange();
  };
}

function howLong({ steps, cycle }) {
  if (cycle !== undefined) return `From step ${cycle + 1} on, this run repeats for ever.`;
  return steps ? `It took ${count(steps, 'step')}.` : 'There is nothing to play: it is doomed before its first step.';
}

function describe({ model, mutant, rule, bounds, command }) {
  const { sentence, source } = ruleOf(mutant);
  $('sentence').textContent = sentence;
  $('source').textContent = source;
  $('instead').textContent = plain(rule);
  // An election on its own has no logs, only a credential that stands for them.
  if (bounds.includes('credentials=2')) $('instead').append('. Here, A’s log is behind the others');
  const [, nodes, voters] = bounds.match(/nodes=(\d),voters=([1-9])/) ?? [];
  if (voters < nodes) $('instead').append(`. At first, only ${voters > 1 ? `the first ${voters} servers vote` : 'A votes'}`);
  $('way').textContent = command === 'mutants' ? 'the shortest' : 'this';
  $('command').textContent = `althing ${command} ${model} --mutant ${mutant}`;
}

function fillMenu(mutants) {
  const option = ({ model, mutant, rule }) => html('option', { value: `${model}.${mutant}` }, plain(rule));
  for (const [model, label] of Object.entries(MODELS)) {
    $('mutant').append(html('optgroup', { label }, mutants.filter((it) => it.model === model).map(option)));
  }
  $('choose').textContent = `Choose one of ${mutants.length} bugs`;
  return $('mutant');
}

// Turns the lines of a Raft trace into what the page draws: the servers after each step, and the messages between steps.

import { effects, message, tell, variant } from './words.js';

/** The time between two steps of a recording. The checker has no clock. */
const PACE = 1700;

const STATE = /^term (\d+), (?:no vote|vote for n(\d)), ([a-z-]+)(?: of n(\d)| with \{(.*?)\})?/;
const LOG = /log (?:\(\.\.(\d+)\) )?\[(.*)\], commit (\d+)$/;

/** Reads a text like `term 1, vote for n0, follower of n0, log [1 1], commit 1`. Entries in a snapshot are null. */
function server(text) {
  const [, term, vote = -1, role, leader = -1, votes] = text.match(STATE);
  const [, snapshot = 0, terms = '', commit = 0] = text.match(LOG) ?? [];
  const log = [...Array(+snapshot).fill(null), ...terms.split(' ').filter(Boolean).map(Number)];
  return { term: +term, vote: +vote, role, leader: +leader, votes: votes?.match(/n/g)?.length, log, commit: +commit };
}

export function readRun(lines, size) {
  let servers = Array(size).fill(server('term 0, no vote, follower'));
  const steps = [{ time: 0, servers, caption: 'Every server starts as a follower. Nobody leads yet.', effects: '' }];
  const [flights, sent] = [[], new Map()];
  for (const line of lines) {
    const [{ node }, step, [kind, event]] = [line, steps.length, variant(line.input)];
    const [time, before] = [line.time ?? (step - 0.5) * PACE, servers[node]];
    servers = servers.map((it, at) => ({ ...it, ...line.faults?.[at] }));
    if (line.state) Object.assign(servers[node], server(line.state.split('\n-- ')[0]));

    // In a recording, messages have no numbers, and may arrive more than once or never.
    let flight = event?.message && sent.get(line.id ?? JSON.stringify([event.message.from, node, event.message.message]));
    const repeated = flight?.last !== undefined;
    if (repeated) flights.push((flight = { ...flight, due: time }));
    if (flight) Object.assign(flight, { last: step, due: flight.due ?? time, lost: kind === 'lose' });
    for (const { to, id, due, message: content } of line.effects.flatMap((effect) => effect.send ?? [])) {
      flights.push({ id, from: node, to, first: step, start: time, due, ...message(content) });
      sent.set(id ?? JSON.stringify([node, to, content]), flights.at(-1));
    }
    steps.push({ time, node, servers, flight, effects: effects(line), ...tell(line, before, servers[node], repeated) });
  }
  return { steps, times: steps.map((step) => step.time), flights: flights.filter((flight) => flight.due) };
}

/** The living servers that believe they lead, the latest term first. */
export const leaders = (servers) =>
  servers
    .map((it, node) => ({ ...it, node }))
    .filter((it) => it.role === 'leader' && !it.dead)
    .sort((a, b) => b.term - a.term);

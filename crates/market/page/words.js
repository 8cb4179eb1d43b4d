// Says in plain words what the lines of a Raft trace mean.

import { count, listed } from './dom.js';

export const name = (node) => 'ABCDE'[node];

/** The name and the content of a Rust enum in JSON. */
export const variant = (value) => (typeof value === 'string' ? [value] : Object.entries(value)[0]);

const spaced = (word) => word.replaceAll('_', ' ');

/** For each message: a short label, its colour, and what it is. */
const MESSAGES = {
  request_vote: ({ transfer }) => ['vote?', 'ask', `a request for a vote${transfer ? ' in the leader’s name' : ''}`],
  vote_reply: ({ granted }) => (granted ? ['yes', 'yes', 'a vote'] : ['no', 'no', 'a refusal to vote']),
  pre_vote: () => ['pre-vote?', 'ask', 'a request for a pre-vote'],
  pre_vote_reply: ({ granted }) => (granted ? ['pre-vote', 'yes', 'a pre-vote'] : ['no', 'no', 'a refusal to pre-vote']),
  heartbeat: () => ['beat', 'data', 'a heartbeat'],
  heartbeat_reply: () => ['ok', 'quiet', 'an answer to a heartbeat'],
  append({ entries, prev }) {
    if (!entries) return MESSAGES.heartbeat();
    const size = entries.batch.commands?.length ?? 1;
    const label = size === 1 ? `entry ${prev.index + 1}` : `entries ${prev.index + 1}–${prev.index + size}`;
    return [label, 'data', entries.batch.change ? `${label} with new members` : label];
  },
  append_reply({ answer }) {
    const [kind, index] = variant(answer);
    if (kind === 'matches') return ['ok', 'quiet', `a receipt for ${count(index, 'entry', 'entries')}`];
    const why = { lacks: 'a missing entry', stale: 'an outdated term', lost: 'a lost disk' }[kind];
    return ['no', 'no', `a complaint about ${why}`];
  },
  committed: ({ last }) => ['commit', 'yes', `word that entry ${last.index} is committed`],
  snapshot: () => ['snapshot', 'data', 'a snapshot'],
  timeout_now: () => ['take over', 'ask', 'a request to take over'],
  propose: () => ['command', 'data', 'a command'],
};

export function message(value) {
  const [kind, content] = variant(value.election ?? value);
  const [label, colour, words] = MESSAGES[kind](content);
  return { label, colour, words, term: content.term };
}

/** For everything else that happens to a server: a short label, and a sentence. */
const HAPPENINGS = {
  election: (who) => ['times out', `${who} has waited long enough for a leader`],
  heartbeat: (who) => ['', `It is time for ${who}’s heartbeat`],
  quorum: (who) => ['checks', `It is time for ${who} to check that a majority still answers`],
  lease: (who) => ['silence', `${who} has not heard from a leader for a while`],
  propose: (who) => ['write', `A client asks ${who} to write an entry`],
  read: (who) => ['read', `A client asks ${who} for the latest data`],
  change: (who, { voters, learners }) => ['members', `${who} is asked to leave the voting to ${listed(voters.incoming.map(name))}`
    + (learners.length ? `, and to send the log to ${listed(learners.map(name))} as well` : '')],
  transfer: (who, to) => ['transfer', `${who} is asked to hand over to ${name(to)}`],
  compact: (who, index) => ['compacts', `${who} is asked for a snapshot up to entry ${index}`],
  persisted: (who, { index, term }) => ['on disk', `${who}’s disk reports that it has entry ${index} of term ${term}`],
  unreachable: (who, to) => ['no route', `${who} learns that it cannot reach ${name(to)}`],
  advance: (who) => ['log grows', `${who}’s log grows`],
  restart: (who) => ['restarts', `${who} restarts with only what is on its disk`],
  kill: (who) => ['killed', `${who} is killed`],
  cut: (who, _, { cut }) => (cut ? ['cut off', `${who} is cut off`] : ['back', `${who} is connected again`]),
  delay: (who, _, { delayed }) => [delayed ? 'delayed' : 'on time', `${who}’s messages are ${delayed ? 'now' : 'no longer'} delayed`],
  heal: () => ['all healed', 'The network is healed'],
};

/** Tells a step, given its server before and after. */
export function tell(line, before, after, repeated) {
  const [who, [kind, event]] = [name(line.node), variant(line.input)];
  let note = '';
  let sentence;
  if (event?.message) {
    const { words, term } = message(event.message.message);
    const verb = kind === 'lose' ? 'never gets' : repeated ? 'once more gets' : 'gets';
    sentence = `${who} ${verb} ${words} from ${name(event.message.from)} (term ${term})`;
  } else {
    const [what, content] = variant(event?.timer ?? event?.input ?? event ?? kind);
    [note, sentence] = HAPPENINGS[what](who, content, after);
  }
  const changed = changes(line.node, before, after);
  if (kind === 'crash') changed.push(['', 'crashes before it has finished this step']);
  const outcome = changed.length ? ` ${who} ${listed(changed.map(([, words]) => words))}.` : '';
  if (kind === 'crash') note = 'crashes';
  const isFault = ['visitor', 'restart', 'crash'].includes(kind);
  return { note: (!isFault && changed.find(([label]) => label)?.[0]) || note, caption: `${sentence}.${outcome}` };
}

function changes(node, before, after) {
  const became = (role) => after.role === role && (before.role !== role || before.term !== after.term);
  const isNewVote = after.vote !== before.vote || after.term !== before.term;
  const lost = before.log.filter((term, at) => after.log[at] !== null && after.log[at] !== term).length;
  const added = after.log.length - before.log.length + lost;
  const vote = name(after.vote);
  return [
    became('leader') && ['leads', `becomes the leader of term ${after.term}`],
    became('candidate') && ['stands', `stands for election in term ${after.term}`],
    became('pre-candidate') && ['asks', 'asks whether it could win'],
    before.role === 'leader' && after.role !== 'leader' && ['resigns', 'steps down'],
    after.role === 'follower' && after.term !== before.term && ['', `moves to term ${after.term}`],
    isNewVote && vote && after.vote !== node && [`votes ${vote}`, `votes for ${vote}`],
    isNewVote && !vote && after.term <= before.term && ['forgets vote', 'forgets its vote'],
    after.leader >= 0 && after.leader !== before.leader && ['', `follows ${name(after.leader)}`],
    lost > 0 && ['deletes', `deletes ${count(lost, 'entry', 'entries')}`],
    added > 0 && ['', `adds ${count(added, 'entry', 'entries')}`],
    after.commit > before.commit && ['commits', `commits up to entry ${after.commit}`],
  ].filter(Boolean);
}

const REPORTS = {
  read: ({ index }) => `answers the read as of entry ${index}`,
  committed: () => 'reports the commit',
  restore: () => 'installs the snapshot',
  refused: ([, why]) => `refuses (${spaced(variant(why)[0])})`,
};

/** What a server did in a step, in order. Some bugs show only here. */
export function effects(line) {
  const all = line.effects.map(variant).map(([kind, it]) => {
    if (kind === 'send') return `sends “${message(it.message).label}” to ${name(it.to)}`;
    if (kind === 'write') return it.log ? 'saves its log' : `saves its ${(it.ballot ?? it).vote === null ? 'term' : 'vote'}`;
    if (kind === 'arm') return `starts its ${it} timer`;
    return kind === 'output' && REPORTS[variant(it)[0]]?.(variant(it)[1]);
  });
  const done = [];
  for (const text of all.filter(Boolean)) {
    const isSameMessage = text.startsWith('sends') && done.at(-1)?.startsWith(text.slice(0, -1));
    done.push(isSameMessage ? `${done.pop()}, ${text.at(-1)}` : text);
  }
  return done.length ? `${name(line.node)} ${done.join('; ')}.` : '';
}

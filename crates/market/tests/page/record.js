// Keeps the checker's counterexamples for all mutants of Raft in page/recordings.txt.
//
//   node record.js                  searches for them, and writes the file
//   node record.js --check FOLDER   replays the file, and compares it with `althing mutants --trace-out FOLDER`

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const MODELS = ['raft-election', 'raft', 'raft-membership'];
const ROOT = resolve(import.meta.dirname, '../../../..');
const TARGET = resolve(ROOT, process.env.CARGO_TARGET_DIR ?? 'target');
const FILE = join(ROOT, 'crates/market/page/recordings.txt');
const ADVICE = 'Record again: cargo build --release --bin althing && node crates/market/tests/page/record.js';

const { check } = parseArgs({ options: { check: { type: 'string' } } }).values;
const folder = resolve(check ?? join(TARGET, 'traces'));
const saved = (name) => readFileSync(join(folder, `${name}.jsonl`), 'utf8').trim().split('\n');

/** Runs the checker, and returns the objects that it prints. */
function althing(...words) {
  const { error, status, stdout, stderr } = spawnSync(process.env.ALTHING ?? join(TARGET, 'release/althing'), [...words, '--json']);
  assert.ok(status === 0 || status === 1, `${error ?? stderr}\n${ADVICE}`);
  return `${stdout}`.trim().split('\n').map((line) => JSON.parse(line));
}

/** A trace as the checker writes it, with the description of its mutant and the command added to the header. */
function record({ command, model, mutant, rule, expected }) {
  althing(command, model, '--mutant', mutant, '--trace-out', folder);
  const [header, ...lines] = saved(command === 'liveness' ? `${model}-${mutant}-${expected}` : `${model}-${mutant}`);
  return [JSON.stringify({ ...JSON.parse(header), rule, command }), ...lines].join('\n');
}

/** The machine must still do what the recording says, and the checker must know no shorter run. */
function verify({ command, model, mutant, rule, expected }, trace) {
  const [header, file] = [JSON.parse(trace.split('\n')[0]), join(folder, 'recording.jsonl')];
  const same = (a, b) => assert.deepEqual(a, b, `The recording of ${model} ${mutant} is outdated. ${ADVICE}`);
  same([header.model, header.mutant, header.rule, header.property], [model, mutant, rule, expected]);
  if (command === 'mutants') same(header, { ...JSON.parse(saved(`${model}-${mutant}`)[0]), rule, command });
  writeFileSync(file, `${trace}\n`);
  const [replay] = althing('replay', file);
  same([replay.conforms, /violated( after step \d+)?$/.test(replay.reason)], [true, true]);
}

const mutants = althing('check', ...MODELS, '--list').flatMap(({ model, mutants, liveness_mutants }) => [
  ...mutants.map((it) => ({ ...it, model, command: 'mutants' })),
  ...liveness_mutants.map((it) => ({ ...it, model, command: 'liveness' })),
]);
if (!check) writeFileSync(FILE, `${mutants.map(record).join('\n\n')}\n`);
const traces = readFileSync(FILE, 'utf8').trim().split('\n\n');
assert.equal(traces.length, mutants.length, `Each mutant of Raft needs a recording. ${ADVICE}`);
mutants.forEach((mutant, at) => verify(mutant, traces[at]));
console.log(`${traces.length} recordings are up to date`);

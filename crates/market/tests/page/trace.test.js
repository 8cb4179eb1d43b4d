// The kit's HTML traces and Mermaid diagrams in a real browser. The program in tests/outsider writes them.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test as plainTest } from 'node:test';
import { pathToFileURL } from 'node:url';
import axe from 'axe-core';
import { abridged, compare, parse, unwrap } from '../../../check/src/trace/page/fields.js';
import { built, launch } from './harness.js';

/** How long anything may take. It only ends tests that would hang. */
const LIMIT = 120_000;
/** The hostile text and property of tests/outsider, with their control characters escaped. */
const HOSTILE = 'wrap: </script><!-- <b>"a" \'b\' `c`</b> <img src=x onerror=alert(1)> &lt; #35; %%{init: {}}%% '
  + '$$x$$ style:#f00; \ufb02\u00b0lt\u00b6\u00df \\u2028\\u202e\\u001b[2J\\u000d\nend';
const PROPERTY = '</title><b>a/b;\\u001b#';
const folder = mkdtempSync(join(tmpdir(), 'althing-trace-'));
let browser, page, problems, opened;

before(async () => {
  for (const [MODELS, command, status] of [['all', 'mutants', 0], ['all', 'liveness', 0], ['broken', 'check', 1], ['hostile', 'check', 1], ['traceable', 'walk --seeds 1 --steps 3 --show', 0]]) {
    const result = spawnSync(built('outsider'), [...command.split(' '), '--trace-out', folder], { env: { MODELS }, encoding: 'utf8' });
    assert.equal(result.status, status, result.error ?? result.stderr);
  }
  browser = await launch();
  page = await browser.newPage({ offline: true });
  page.setDefaultTimeout(LIMIT);
  page.on('pageerror', (error) => problems.push(error.stack));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('request', (request) => request.url() === opened || problems.push(request.url()));
});
after(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

/** Every test also fails if the page throws an error, breaks its policy, or requests anything but itself. */
const test = (name, body) => plainTest(name, { timeout: 5 * LIMIT }, async () => {
  problems = [];
  await page.setViewportSize({ width: 1280, height: 800 });
  await page.emulateMedia({ colorScheme: 'light' });
  await body();
  assert.deepEqual(problems, []);
});

const file = (part, extension) => join(folder, readdirSync(folder).find((name) => name.includes(part) && name.endsWith(extension)));

async function open(part) {
  opened = pathToFileURL(file(part, '.html')).href;
  await page.goto(opened);
}

const text = (selector) => page.locator(selector).textContent();
const texts = (selector) => page.locator(selector).allTextContents();

async function press(key, position) {
  await page.keyboard.press(key);
  assert.equal(await text('#position'), position, key);
}

test('a trace opens at its violation, and keys, buttons and the diagram step through it', async () => {
  await open('hasty');
  assert.equal(await text('#verdict'), 'Durable is violated.');
  await press('ArrowRight', '3 of 3');
  await press('Home', '0 of 3');
  assert.deepEqual(await texts('#verdict, mark'), []);
  await press('ArrowLeft', '0 of 3');
  await press('ArrowRight', '1 of 3');
  assert.equal(await text('#happening'), 'timer Retry expires');
  await page.getByRole('button', { name: 'Next' }).click();
  assert.equal(await text('#happening'), 'Propose { value: 7 } from n0');
  await page.locator('.row').first().click();
  assert.equal(await text('#position'), '1 of 3');
  await page.locator('#time').focus();
  await press('ArrowRight', '2 of 3');
  await press('End', '3 of 3');
});

test('it shows roles, messages and only the fields that changed', async () => {
  await open('hasty');
  assert.deepEqual(await texts('#lanes span'), ['Coordinator', 'Replica', 'Replica']);
  assert.equal(await page.locator('.arrow').count(), 3);
  assert.equal((await texts('svg text')).filter((label) => label === 'in flight').length, 1);
  assert.deepEqual(await texts('#nodes mark'), ['stored: Some(7)', 'is_committed: true']);
  const [sender] = (await text('#happening')).match(/n\d$/);
  assert.deepEqual(await texts('#step li'), [`replicas.${sender}.stored: None → Some(7)`, 'is_committed: false → true', 'say 7']);
});

test('a crash is marked, and nine nodes fit without scrolling sideways', async () => {
  await open('nine');
  assert.equal(await page.locator('.node').count(), 9);
  assert.ok((await texts('svg text')).includes('crash'));
  await press('ArrowLeft', '2 of 3');
  assert.equal(await text('.acts .badge'), 'crashed');
  assert.ok(await page.locator('#sequence').evaluate((it) => it.scrollWidth <= it.clientWidth));
});

test('a cycle leads back to its first step, and the cause is shown', async () => {
  const { steps, cycle } = JSON.parse(readFileSync(file('deaf', '.jsonl'), 'utf8').split('\n')[0]);
  await open('deaf');
  assert.match(await text('#verdict'), /it commits is violated.*the goal is missed although faults end/);
  assert.equal(await page.locator('#cycle').count(), 1);
  await press('ArrowRight', `${cycle + 1} of ${steps}`);
  assert.equal(await text('#step .badge'), 'repeats for ever');
});

test('a walk that passes accuses no property', async () => {
  await open('commit-1');
  assert.equal(await text('#verdict'), 'No invariant is violated.');
  assert.match(await text('#summary'), /^This run has 3 steps/);
});

test('a trace without steps shows the initial state', async () => {
  await open('stillborn');
  assert.equal(await text('#verdict'), 'Impossible is violated.');
  assert.equal(await page.locator('.node').count(), 2);
  await press('ArrowRight', '0 of 0');
});

test("the user's text stays text", async () => {
  await open('hostile');
  assert.deepEqual([await page.title(), await text('h1')], Array(2).fill(`${PROPERTY} is violated`));
  assert.deepEqual(await texts('.node .code'), [`${HOSTILE}!`, HOSTILE]);
  assert.ok((await text('#verdict p')).endsWith(HOSTILE));
  assert.deepEqual([await page.locator('img').count(), await page.locator('script').count()], [0, 2]);
});

test('it fits a phone, and axe finds nothing in either colour scheme', async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    await open('nine');
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= 360));
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ['violations'], preload: false }));
    assert.deepEqual(violations.map(({ id, nodes }) => `${colorScheme}: ${id}: ${nodes[0].html}`), []);
  }
});

test("Mermaid draws the diagrams, and shows the user's text as it is", async () => {
  await page.goto('about:blank');
  await page.addScriptTag({ path: join(import.meta.dirname, 'node_modules/mermaid/dist/mermaid.min.js') });
  const drawn = (part) => page.evaluate(async (source) => {
    document.body.innerHTML = (await window.mermaid.render('diagram', source)).svg;
    return [...document.querySelectorAll('tspan, text:not(:has(tspan))')].map((it) => it.textContent).join('\n');
  }, readFileSync(file(part, '.mmd'), 'utf8'));
  const hostile = await drawn('hostile');
  assert.ok(hostile.includes(`${HOSTILE}!`) && hostile.includes(`${PROPERTY} is violated`), hostile);
  assert.match(await drawn('deaf'), /n1 Replica[^]*\[for ever\]/);
  assert.match(await drawn('stillborn'), /Impossible is violated/);
});

plainTest('a long label loses its innermost fields first', () => {
  const label = 'Vote(Request { term: 4, last: Entry { index: 1, term: 2 } })';
  const expected = [label, 'Vote(Request {term: 4, last: Entry {…}})', 'Vote(Request {…})', 'Vote(…)'];
  assert.deepEqual([60, 44, 20, 3].map((most) => abridged(label, most)), expected);
});

plainTest('differences are found in nested fields, collections and prose', () => {
  const deep = '('.repeat(100_000) + ')'.repeat(100_000);
  for (const [was, now, expected] of [
    ['A { b: B { c: 1, d: 2 } }', 'A { b: B { c: 1, d: 3 } }', ['b.d: 2 > 3']],
    ['A { text: "x, y: }", c: \',\' }', 'A { text: "x, z: }", c: \',\' }', ['text: "x, y: }" > "x, z: }"']],
    ['A { votes: {n0, n2} }', 'A { votes: {n0, n1, n2} }', ['votes: {n0, n2} > {n0, n1, n2}']],
    ['A { map: {1: a, 2: b} }', 'A { map: {2: b} }', ['map.1: a > undefined']],
    ['A { queue: [1, 2] }', 'A { queue: [2, 1] }', ['queue: [1, 2] > [2, 1]']],
    ['Idle { a: 1 }', 'Busy { a: 1 }', [': Idle { a: 1 } > Busy { a: 1 }']],
    ['term 1, no vote, follower', 'term 2, no vote, candidate', [': term 1 > term 2', ': follower > candidate']],
    ['a, b)', 'a, (c', [': a, b) > a, (c']],
    ['', deep, [`: undefined > ${deep}`]],
  ]) {
    assert.deepEqual(compare(parse(was), parse(now)).map((it) => `${it.path.join('.')}: ${it.was} > ${it.now}`), expected);
  }
  const { names, fields } = unwrap(parse('Node(Replica {\n    a: 1,\n    b: [],\n})'));
  assert.deepEqual([names, fields.map((it) => it.key)], [['Node', 'Replica'], ['a', 'b']]);
});

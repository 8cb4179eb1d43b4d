// The page's demonstrations in a real browser. Tests wait for conditions, never for a time, and most of them step through
// a paused run.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { built, ROOT, Server, shown } from './harness.js';
import { assertAccessible, button, byKeyboard, click, count, open, page, sees, server, test, text } from './visitor.js';

const FOLDER = join(ROOT, 'crates/market/page');
const toEnd = () => page.locator('#time').press('End');

/** Steps forwards until an element has this text. */
const stepUntil = (selector, pattern) => page.waitForFunction(([selector, pattern]) => {
  for (let steps = 0; steps < 20; steps++) {
    if (pattern.test(document.querySelector(selector).textContent)) return true;
    document.querySelector('#forward').click();
  }
}, [selector, pattern]);

test('the first view plays by itself, and a run plays up to its disaster', async () => {
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await open('');
  await sees('#sentence', 'remembers its vote');
  await sees('#position', /[1-7] of 7/);
  await page.selectOption('#mutant', 'raft-election.half-quorum');
  await sees('#verdict', 'Disaster: two leaders in the same term. It took 2 steps.');
  assert.equal(await count('.knows:has-text("leader, term 1")'), 2);
});

test('every mutant can be chosen, has its sentence, and plays to its disaster', async () => {
  await open('break');
  const traces = readFileSync(join(FOLDER, 'recordings.txt'), 'utf8').split('\n\n');
  assert.ok(traces.length > 100);
  assert.equal(await count('option'), traces.length);
  for (const trace of traces) {
    const header = JSON.parse(trace.split('\n')[0]);
    const seen = await page.evaluate(async ({ model, mutant, steps }) => {
      const $ = (id) => document.getElementById(id);
      await new Promise((resolve) => {
        new MutationObserver(resolve).observe($('command'), { childList: true });
        $('mutant').value = `${model}.${mutant}`;
        $('mutant').dispatchEvent(new Event('change'));
      });
      let story = '';
      for (let step = 0; step < steps; step++) {
        $('forward').click();
        story += document.querySelector('.scene').textContent;
      }
      const [sentence, verdict] = [$('sentence').textContent, $('verdict').textContent];
      return { story, sentence, verdict, arrows: document.querySelectorAll('.arrow').length };
    }, header);
    assert.match(seen.sentence, /\w\.$/, `${header.mutant} needs a sentence in rules.js`);
    assert.match(seen.verdict, new RegExp(`^Disaster.* ${header.property} `), header.mutant);
    assert.doesNotMatch(seen.story + seen.verdict, /undefined|NaN|\[object/, header.mutant);
    const arrivals = trace.trim().split('\n').slice(-40).filter((line) => line.includes('"message":{"from"'));
    assert.equal(seen.arrows, arrivals.length, header.mutant);
  }
});

test('the links that the page suggests show what they promise', async () => {
  await open('break');
  for (const [name, ending] of [['lost commit', 'lacks a committed entry'], ['stale read', 'outdated data'], ['crash after', 'two leaders']]) {
    await page.getByRole('link', { name }).click();
    await sees('#verdict', ending);
    assert.equal(await text('#notice'), '');
  }
  await stepUntil('#caption', /crashes/);
  assert.match(await text('#effects'), /saves its term;.*sends “yes” to \w\.$/); // But not its vote.
  await open('market');
  await page.getByRole('link', { name: 'Show me' }).click();
  await page.waitForURL(/slow.*at=/);
  await stepUntil('#refusal', /was refused/);
});

test('a killed leader is replaced, and restarts with its term, vote and log', async () => {
  await open('election?at=6000');
  await click('Kill A');
  await sees('#verdict', 'Nobody leads');
  await stepUntil('#verdict', /[B-E] leads term/);
  await click('Restart A');
  await sees('.knows', 'A follower, term 1, voted A');
  assert.equal(await page.locator('.log').first().getAttribute('aria-label'), 'Log: term 1; 0 committed');
  await stepUntil('#caption', /A .*follows [B-E]/);
});

test('a partition gives two leaders, the page says why that is fine, and healing ends it', async () => {
  await open('election?at=6000');
  await click('Cut off A');
  await sees('#caption', 'A is cut off');
  await click('Write an entry');
  await sees('#caption', 'A adds 1 entry');
  await stepUntil('#verdict', /Two leaders in different terms are fine.*commit nothing new/s);
  await click('Heal the network');
  await sees('#caption', 'healed');
  await stepUntil('#caption', /deletes 1 entry/);
  assert.equal(await count('.node.leader'), 1);
});

test('a delayed server hears last, and a dropped message never arrives', async () => {
  await open('election?at=0');
  await click('Delay B');
  await sees('#caption', 'now delayed');
  await click('Step forwards');
  await click('Drop “vote?” from A to E');
  await sees('#caption', 'E never gets a request for a vote from A');
  await stepUntil('#servers', /E follower, term 1, no vote/);
  await sees('.knows', 'B follower, term 0, no vote');
  await stepUntil('#servers', /B follower, term 1, voted A/);
});

test('time goes both ways, and the diagram grows and can be saved', async () => {
  await open('election?at=600');
  const start = await text('.raft');
  await click('Step forwards');
  assert.equal(await count('.arrow'), 1);
  await click('Step backwards');
  assert.equal(await text('.raft'), start);
  await stepUntil('#position', /step 200/); // More than was loaded at first.
  const [download] = await Promise.all([page.waitForEvent('download'), click('Save diagram')]);
  const saved = readFileSync(await download.path(), 'utf8');
  assert.match(saved, /^<svg xmlns=.*>stands<.*<\/svg>$/);
  assert.ok(saved.match(/class="arrow"/g).length > 150 && !saved.includes('var('));
});

test('acting in the past begins a new future', async () => {
  await open('election?do=9000.kill.0&at=6000');
  await click('Kill E');
  await page.waitForURL(/do=6001.kill.4&/);
  await toEnd();
  await sees('#verdict', 'A leads term 1');
});

test('five agents finish twelve tasks, and the charts add up', async () => {
  await open('market');
  await toEnd();
  await sees('#totals', /Done12\/12Value675/);
  assert.deepEqual(await Promise.all(['#agents li', '#surplus circle', '#shares i'].map(count)), [5, 12, 12]);
  const paid = [...(await text('#news')).matchAll(/is paid (\d+)/g)].reduce((sum, [, price]) => sum + Number(price), 0);
  await sees('#totals', `Cost${paid}Surplus${675 - paid}`);
  assert.equal(await count('#news .refused'), 0);
});

for (const [harm, cure] of [['Slow down B', 'Slow down B'], ['Kill B', 'Revive B']]) {
  test(`${harm}: its late result is refused, and the page says why`, async () => {
    await open('market');
    await click(harm);
    await sees('#position', /^1 of/);
    await stepUntil('#news', /B is silent/);
    await click(cure);
    await sees('#position', /^6 of/);
    await stepUntil('#refusal', /B’s result .* was refused.*lease expired.*The market’s answer: “\w/s);
    await toEnd();
    assert.equal(await count('#news .paid'), 12);
  });
}

test('a server with tokens shows its demonstrations, and its tasks only for a token', async (context) => {
  const guarded = new Server();
  const token = guarded.command('token', 'add', 'ada');
  await guarded.start('--tokens', 'althing-tokens');
  context.after(() => guarded.close());
  await guarded.post('/v1/tasks', { title: 'secret' }, { Authorization: `Bearer ${token}` });
  await open('tax', guarded);
  await sees('#regimes', '41.1');
  await page.click('text=Your tasks');
  await page.fill('#token', 'wrong');
  await click('Show tasks');
  await sees('#rejected', 'unknown');
  await page.fill('#token', token);
  await click('Show tasks');
  await sees('#graph', 'secret');
  assert.ok(!page.url().includes(token));
});

test('the tax has the article’s numbers, sliders, the best team and a fit', async () => {
  await open('tax');
  assert.deepEqual(await page.locator('#regimes b').allTextContents(), ['41.1', '9.6', '21.4']);
  await sees('#best', /8 agents.*takes at least 7.8 units of time/);
  await page.getByLabel('Coordination cost').fill('1');
  await sees('#best', '4 agents'); // 41.07/k + k ln(k+1) is 17.8, 16.7 and 17.2 for 3, 4 and 5 agents.
  await sees('#regimes', '17.2');
  await page.fill('#data', readFileSync(join(ROOT, 'examples/data/specsdm91.csv'), 'utf8'));
  await sees('#peak', /best team has 97 agents \(95% interval: \d+ to \d+/);
  assert.deepEqual(await Promise.all(['#fit circle', '#fit g.area'].map(count)), [7, 1]);
  await page.fill('#data', '1, 2\n2, many');
  await sees('#peak', 'row 2: throughput must be a number');
  await page.fill('#data', 'Build\t\nseconds\tusers\n100\t1\n53\t2\n29\t4\n18\t8\n15\t16\n17\t32');
  await sees('#peak', /ambiguous.*Measured/);
  await page.getByLabel('Measured').first().selectOption('time');
  await sees('#peak', 'has 17 agents');
  await sees('#reading', /`seconds` as run time.*skipped: 1/);
  await sees('#coefficients', 'Work');
});

test('a peak that the data do not prove comes with the warnings of the command', async () => {
  const table = 'threads,throughput\n1,10\n2,18\n4,33\n8,47\n12,58\n16,60\n';
  const { warnings } = JSON.parse(execFileSync(built('althing'), ['fit', '-', '--json'], { input: table }));
  await open('tax');
  await sees('#peak.good', 'The best team has');
  await page.fill('#data', table);
  await sees('#peak.warn', 'do not prove a peak');
  assert.deepEqual(await page.locator('#warnings p').allTextContents(), warnings.map((warning) => `Warning: ${warning}.`));

  await page.fill('#data', '1, 2\n2, many');
  await sees('#peak', 'cannot be fitted');
  assert.equal(await count('#warnings p, #serial b'), 0);
});

test('the best team and the serial fraction are the sentences of the command', async () => {
  await open('tax');
  for (const rows of [
    '1,100 2,53 4,29 8,18 16,15 32,17',
    '1,100 2,55 3,40 4,32 5,31 6,30 7,30 8,30',
    '1,101 2,56 4,45 8,51',
    '1,125 2,51 4,48 8,47.5',
    '1,100 2,55 5,28 10,19',
    '1,100 2,55.2 4,32.4 8,21.3',
    '1,1050 64,15.0 256,4.7 1024,2.0',
    '1,100 2,66.4 3,66.1 5,85.6 8,127.2',
  ]) {
    const table = `threads,seconds\n${rows.replaceAll(' ', '\n')}\n`;
    const output = execFileSync(built('althing'), ['fit', '-'], { input: table, encoding: 'utf8' });

    await page.fill('#data', table);
    await sees('#serial', output.match(/serial fraction: .*/)[0]);
    await sees('#peak', output.split('\n')[0]);
  }
});

const RUN_TIMES = 'threads,seconds\n1,100\n2,53\n4,29\n8,18\n16,15\n32,17\n';

test('a pasted table has the only best team, and outlasts a reset of the sliders', async () => {
  await open('tax?cost=1');
  await page.fill('#data', RUN_TIMES);
  await sees('#peak', 'has 17 agents');
  assert.equal((await text('main')).match(/best team/g).length, 1);

  await click('The article’s settings');
  await sees('#regimes', '9.6');
  await page.waitForURL(/cost=0\.15.*data=threads/);
  assert.equal(await page.inputValue('#data'), RUN_TIMES);
});

test('a choice holds while the numbers change, but not for the next header', async () => {
  const table = RUN_TIMES.replace('seconds', 'result');
  await open('tax');
  await page.fill('#data', table);
  await page.getByLabel('Measured').first().selectOption('time');
  await page.fill('#data', `${table}64,25\n`);
  await page.waitForFunction(() => document.querySelectorAll('#fit circle').length === 7);
  await sees('#reading', '`result` as run time');

  await page.fill('#data', 'threads,ops/s\n1,10\n2,19\n4,33\n8,48\n');
  await sees('#reading', '`ops/s` as throughput');
});

test('each new table starts without a choice, with or without a header', async () => {
  const times = '1,100\n2,53\n4,29\n8,18\n16,15\n32,17\n';
  const rates = '1,100\n2,180\n4,290\n8,340\n16,270\n';
  const choices = () => page.locator('#choices select').evaluateAll((selects) => selects.map(({ value }) => value));
  await open('tax');
  for (const oldHeader of ['', 'threads,result\n']) {
    for (const steps of [[rates], ['', rates], [times + rates, rates], [oldHeader + rates]]) {
      await page.fill('#data', oldHeader + times);
      await page.selectOption('#choices [name=meaning]', 'time');
      await page.selectOption('#choices [name=decimal]', 'point');
      await page.fill('#data', oldHeader + times.replace('53', '54'));
      assert.deepEqual(await choices(), ['time', 'point']);

      for (const table of steps) await page.fill('#data', table);
      assert.deepEqual(await choices(), ['', ''], JSON.stringify([oldHeader, steps]));
    }
  }

  await page.fill('#data', times);
  await page.selectOption('#choices [name=meaning]', 'time');
  await page.fill('#data', rates);
  await sees('#peak', execFileSync(built('althing'), ['fit', '-'], { input: rates, encoding: 'utf8' }).split('\n')[0]);
  assert.doesNotMatch(page.url(), /meaning=time/);
});

test('with free coordination, the best team is the smallest that reaches the chain', async () => {
  for (const [chain, team] of [[100, '1 agent'], [50, '2 agents'], [25, '4 agents'], [20, '5 agents'], [10, '10 agents']]) {
    await open(`tax?tasks=24&cost=0&chain=${chain}`);
    assert.ok((await text('#best')).includes(`has ${team}.`), `chain ${chain}`);
  }
});

test('a table that is too large for the page gets the remedy', async () => {
  await open('tax');
  await page.fill('#data', `${RUN_TIMES}# ${'a remark '.repeat(4000)}`);
  await sees('#peak', /too large for this page.*althing fit FILE/);
});

test('the keyboard alone works every demonstration, and its link restores it', async () => {
  async function restores(address) {
    await page.waitForURL(address);
    const seen = await text('main');
    await open(new URL(page.url()).hash.slice(1));
    assert.equal(await text('main'), seen);
  }
  async function go(name) {
    await byKeyboard(page.getByRole('link', { name, exact: true }));
    await sees('nav [aria-current]', name);
    await shown(page);
  }

  await open('break');
  await byKeyboard(page.locator('#mutant'), 'ArrowDown');
  await sees('#command', 'outdated-candidate');
  await byKeyboard(button('Step forwards'));
  await restores(/outdated-candidate&at=850/);

  await go('Election');
  await byKeyboard(button('Step forwards'));
  await byKeyboard(button('Drop “vote?” from A to C'));
  await sees('#caption', 'C never gets');
  await byKeyboard(button('Kill A'), 'Space');
  await restores(/drop.*kill/);

  await go('Market');
  await byKeyboard(button('Slow down B'));
  await restores(/slow/);

  await go('Coordination tax');
  await byKeyboard(page.getByRole('slider', { name: 'Agents' }), 'ArrowRight');
  await sees('#regimes', '8.6');
  await byKeyboard(page.locator('#data'), 'Control+A');
  await page.keyboard.insertText('1 1\n2 1.9\n4 3\n8 3.1\n16 2');
  await page.waitForFunction(() => document.querySelectorAll('#fit circle').length === 5);
  await restores(/agents=6.*data=1/);
});

test('every view fits 360 pixels, and has labels and enough contrast in light and dark', async () => {
  await page.setViewportSize({ width: 360, height: 740 });
  const links = ['break?mutant=raft.read-unconfirmed&at=99000', 'election?do=6000.cut.0_6001.kill.1&at=19000'];
  for (const link of [...links, 'market?do=1.slow.1_20.kill.2&at=15000', 'tax', 'tasks']) {
    await open(link);
    await assertAccessible(link);
  }
});

test('with reduced motion nothing starts by itself, and messages stand still between steps', async () => {
  await open('election');
  assert.equal(await text('#play'), 'Play');
  async function place(time) {
    await open(`break?at=${time}`);
    return page.locator('.message').getAttribute('style');
  }
  const start = await place(850);
  assert.equal(await place(2000), start);
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  assert.notEqual(await place(2000), start);
});

test('the page is less than 175 KB, and may contact only its server', async (context) => {
  assert.match((await open('break')).headers()['content-security-policy'], /^default-src 'self';/);
  let bytes = 0;
  const shared = ['colours.css', 'diagram.js', 'elements.js'];
  for (const name of [...readdirSync(FOLDER, { recursive: true }), ...shared].filter((name) => /\.(?!txt)/.test(name))) {
    const response = await page.request.get(server.url + (name === 'index.html' ? '/' : `/page/${name}`));
    assert.ok(response.ok(), `${name} is not served`);
    bytes += (await response.body()).length;
  }
  context.diagnostic(`${bytes} bytes`);
  assert.ok(bytes < 175_000);
});

test('a broken link gets a message and a fresh start', async () => {
  for (const [link, why, start] of [
    ['constructor', 'there is no page', '7 steps to disaster'],
    ['break?mutant=raft.nothing', 'no mutant', '7 steps to disaster'],
    ['election?do=1.dance.0', 'is not an action', 'Nobody leads'],
    ['market?at=soon', 'must be a number', '0/12'],
    ['tax?agents=99', 'from 1 to 20', '41.1'],
  ]) {
    await open(link);
    await sees('#notice', new RegExp(`This link is broken.*${why}`));
    await sees('main', start);
  }
});

test('a lost connection gets a message, and the page goes on by itself', async () => {
  await open('election?at=6000');
  await server.kill();
  await click('Kill the leader');
  await sees('#offline', 'keeps trying');
  await server.start();
  await sees('#caption', 'A is killed');
  await page.locator('#offline').waitFor({ state: 'hidden' });
});

// The view of the server's tasks, in a real browser. Each test that posts tasks has its own server.

import assert from 'node:assert/strict';
import { Server } from './harness.js';
import { assertAccessible, button, byKeyboard, click, count, leaveFor, open, page, sees, test, text } from './visitor.js';

/** The most elements that the page may have, however many tasks there are. */
const MAX_ELEMENTS = 3000;

async function start(context, prepare = () => []) {
  const server = new Server();
  await server.start('--retry-delay', '0s', ...prepare(server));
  context.after(async () => {
    try {
      await page.unrouteAll({ behavior: 'ignoreErrors' });
      await leaveFor('about:blank');
    } finally {
      await server.close();
    }
  });
  return server;
}

const link = (name) => page.getByRole('link', { name, exact: true });
const node = (task) => `#graph [data-key="${task}"]`;
const read = (server, task, headers) => server.get(`/v1/tasks/${task}`, headers);
const stateOf = async (server, task, headers) => (await read(server, task, headers)).state;
const focused = () => page.evaluate(() => document.activeElement.dataset.key ?? document.activeElement.id);
const many = (length, make) => Array.from({ length }, (_, at) => make(at + 1));

async function cancel() {
  page.once('dialog', (dialog) => dialog.accept());
  await click('Cancel task');
}

async function postAll(server, tasks) {
  for (let at = 0; at < tasks.length; at += 500) await server.post('/v1/tasks', tasks.slice(at, at + 500));
}

/** Gives the page fixed times for the attempts. `times` returns the start and end of one, in milliseconds. */
const fixTimes = (times) => page.route(/\/v1\/tasks\?.*history/, async (route) => {
  const json = await (await route.fetch({ headers: { Connection: 'close' } })).json();
  for (const { task, history = [] } of json.tasks) {
    history.forEach((attempt, at) => ([attempt.started, attempt.ended] = times(task, at).map((time) => new Date(1e12 + time))));
  }
  await route.fulfill({ json });
});

async function assertBounded() {
  const elements = await count('*');
  assert.ok(elements < MAX_ELEMENTS, `${elements} elements`);
}

/** 1 is split into 3, 4 and 5, and 2 comes after 1. 3 is done at the second attempt. 4 has failed, and with it 5. */
async function runGoal(server) {
  await server.post('/v1/tasks', [{ title: 'goal', key: 'goal', needs: ['lead'] }, { title: 'announce', after: ['goal'] }]);
  const tasks = [
    { title: 'build', key: 'build', touches: ['Cargo.toml'], input: 'be quick' },
    { title: 'check', key: 'check', after: ['build'], attempts: 1 },
    { title: 'ship', after: ['check'] },
  ];
  await (await server.take('ada', { can: ['lead'] }))('split', { tasks });
  await (await server.take('bob'))('give-back', { failed: true, why: 'no compiler', stdout: 'looking', stderr: 'cc: not found' });
  await (await server.take('ada'))('result', { result: 'built' });
  await (await server.take('bob'))('give-back', { failed: true, why: 'a test fails' });
}

test('the page opens on the tasks if there are any, follows them, and the other tabs still work', async (context) => {
  const server = await start(context);
  await open('', server);
  await sees('nav [aria-current]', 'Break a rule');
  await link('Your tasks').click();
  await sees('#empty', 'no tasks');
  await server.post('/v1/tasks', { title: 'first' });
  await sees(node(1), 'first#1 open');

  await open('', server);
  await page.click(node(1));
  const end = await server.take('ada');
  await sees(node(1), 'in progress · ada');
  await sees('#attempts', '1. adain progress');
  await page.locator('#timeline .bar.data').waitFor();
  await end('result', { result: 'all good' });
  await sees('#facts pre', 'all good');
  await sees('#timeline', 'ada1 done');
  await link('Market').click();
  await sees('#totals', '0/12');
  await open('tasks?only=sleepy', server);
  await sees('#notice', 'must be one of');
  await open('tasks?task=99', server);
  await sees('#facts', /cannot be read.*99/);
});

test('the graph puts subtasks after their parent, and before the tasks that wait for it', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks', server);
  const lefts = await Promise.all([1, 3, 4, 5, 2].map(async (task) => (await page.locator(node(task)).boundingBox()).x));
  assert.ok(lefts.every((left, at) => at === 0 || left > lefts[at - 1]), `${lefts}`);
  const arrows = async (kind) => (await page.getAttribute(`#graph path[class="${kind}"]`, 'd')).split('M').length - 1;
  assert.deepEqual([await arrows('quiet'), await arrows('quiet dashes')], [3, 1]);
  await page.click(node(1));
  assert.deepEqual([await arrows('data'), await arrows('data dashes')], [1, 3]);
  assert.match(await text('#timeline'), /ada\s+1 done.*bob\s+0 done · 2 failed/s);
});

test('in any plan, no two tasks share a place, and every arrow points to the right', async () => {
  await open('tasks');
  const layOut = (tasks) => page.evaluate(async (tasks) => (await import('./page/tasks/layout.js')).layOut(tasks, 4), tasks);
  let seed = 1;
  const random = (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
  for (let plan = 0; plan < 40; plan++) {
    // Dependencies stay among siblings, so the plan has no deadlock. The numbers are reversed in every other plan.
    const [tasks, name] = [[], (at) => (plan % 2 ? at : 41 - at)];
    for (let at = 1; at <= 40; at++) {
      const parent = random(3) ? undefined : tasks[random(at)]?.task;
      const after = tasks.filter((it) => it.parent === parent && random(12) === 0).map((it) => it.task);
      tasks.push({ task: name(at), parent, after });
    }
    const { nodes, edges } = await layOut(tasks.toSorted((a, b) => a.task - b.task));
    assert.equal(new Set(nodes.map(({ column, row }) => `${column} ${row}`)).size, 40);
    assert.equal(edges.length, tasks.flatMap(({ parent, after }) => (parent ? [parent, ...after] : after)).length);
    assert.ok(edges.every(({ from, to }) => from.column < to.column));
  }
});

test('failures stand out, filters find them, and a task shows its attempts', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks', server);
  await sees('#failures', '2 tasks failed#4 check: a test fails1 because of a dependency');
  assert.deepEqual(await page.locator('.cause > bdi').allTextContents(), ['check']);
  await link('2 failed').click();
  await sees('#matches', '2 of 5 tasks');
  assert.deepEqual(await page.locator('.task > bdi').allTextContents(), ['check', 'ship']);
  await link('2 had a failed attempt').click();
  await page.click(node(3));
  await sees('#attempts', /2\. adadone.*1\. bobfailed.*no compiler.*looking.*cc: not found/s);
  assert.match(await text('#facts'), /Part of\s+#1 goal.*Needed by\s+#4 check.*Cargo\.toml.*built.*be quick/s);
  await link('Show only its neighbours').click();
  await sees('#matches', '3 of 5 tasks: #3 and its neighbours');
  await link('Clear the filters').click();
  await link('List').click();
  await page.fill('#find', 'CARGO');
  await page.waitForURL(/find=CARGO/);
  await open(new URL(page.url()).hash.slice(1), server);
  assert.deepEqual(await page.locator('#board a').allTextContents(), ['build']);
  await sees('#heading', 'build');
});

test('the report shows the server’s numbers, links to the critical path, and follows the run', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks', server);
  await link('Report').click();
  await sees('#report', /5 tasks, from #1 to #5.*Unfinished/s);
  await (await server.take('ada', { can: ['lead'] }))('result', { result: '' });
  await (await server.take('ada'))('result', { result: '' });
  const report = await server.get('/v1/report');
  assert.equal(report.run.unfinished, 0);
  // An earlier report can have the same rounded numbers, so only its note tells it from the final one.
  await page.locator('#report', { hasNotText: 'Unfinished' }).waitFor();
  await sees('#report', `Speed-up${report.speedup.toFixed(1)}×`);
  await sees('#report', `Efficiency${Math.round(100 * report.efficiency)}%`);
  assert.deepEqual(await page.locator('#report td a bdi').allTextContents(), report.critical_path.steps.map(({ title }) => title));
  await page.locator('#report td a').last().click();
  await sees('#heading h2', 'announce');
  assert.equal(await count('#report details tbody tr'), report.forecast.length);
  assert.doesNotMatch(await page.textContent('#report'), /undefined|NaN|Infinity/);
  await open('tasks?show=report&run=1', server);
  await sees('#report', /An earlier run.*1 task, from #1 to #1/s);
  await link('Latest run').click();
  await sees('#report', '5 tasks, from #1 to #5');
});

test('an attempt shows why its agent won and what it cost, if the server says so', async (context) => {
  const server = await start(context);
  await runGoal(server);
  const task = await read(server, 3);
  Object.assign(task.history[1], { award: { why: '<b>ada</b> won because it was cheap' }, cost: 0, note: 'the check failed' });
  await page.route(({ origin, pathname }) => origin === server.url && pathname === '/v1/tasks/3', (route) => route.fulfill({ json: task }));
  await open('tasks?task=3', server);
  await sees('#attempts li', /^2\. ada.*the check failed.*<b>ada<\/b> won because it was cheap.*a cost of 0/s);
  assert.doesNotMatch(await text('#attempts li:last-child'), /won|cost/);
});

test('the list notices that a task waits for another reason, although no event says so', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', [{ title: 'port', needs: ['python'] }, { title: 'urgent', priority: 1 }]);
  await open('tasks?show=list', server);
  const why = async () => (await read(server, 1)).why;
  const before = await why();
  await sees('#board [data-key="1"]', before);
  await server.take('ada', { can: ['python'] });
  assert.notEqual(await why(), before);
  await sees('#board [data-key="1"]', await why());
});

test('the selected task shows an edit of its input, although it has failed', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', { title: 'build', input: 'be quick', attempts: 1 });
  await (await server.take('ada'))('give-back', { failed: true });
  await open('tasks?task=1', server);
  await sees('[aria-label=Input]', 'be quick');
  server.command('edit', '1', '--input', 'be careful', '--url', server.url);
  await sees('[aria-label=Input]', 'be careful');
});

test('the selected task and the report follow changes outside the loaded part', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', [{ title: 'early', attempts: 1 }, { title: 'late' }]);
  await (await server.take('ada'))('give-back', { failed: true });
  await (await server.take('ada'))('result', { result: '' });
  await open('tasks?after=1&task=1&show=report', server);
  await sees('#heading', 'failed');
  await sees('#report', '2 tasks, from #1 to #2');
  assert.doesNotMatch(await text('#report'), /Unfinished/);
  await server.post('/v1/tasks/1/retry', {});
  await sees('#heading', 'open');
  await sees('#report', 'Unfinished');
});

test('zooming reaches an attempt of 0 ms that begins as another one ends', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', many(3, (at) => ({ title: `step ${at}` })));
  for (let step = 0; step < 3; step++) await (await server.take('ada'))('result', { result: '' });
  await fixTimes((task) => [[0, 5000], [5000, 5000], [5001, 5001]][task - 1]);
  await open('tasks', server);
  await page.locator('.bar.group').press('Enter');
  const titles = await page.locator('.bar').evaluateAll((bars) => bars.map((bar) => bar.title));
  assert.deepEqual(titles, ['ada: #2 step 2, done, 0 ms', 'ada: #3 step 3, done, 0 ms']);
});

test('retry and cancel change the list, and a cancellation asks first', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks?task=4', server);
  const methods = [];
  await page.route('**/v1/tasks/4', (route) => {
    methods.push(route.request().method());
    return route.fallback();
  });
  await click('Retry');
  await sees('#outcome', '2 tasks can run again');
  await sees(node(5), 'waiting');
  page.once('dialog', (dialog) => dialog.dismiss());
  await click('Cancel task');
  assert.equal(await stateOf(server, 4), 'open');
  await cancel();
  await sees(node(4), 'cancelled');
  assert.equal(await stateOf(server, 4), 'cancelled');
  assert.equal(methods.filter((method) => method === 'DELETE').length, 1);

  await page.click(node(3));
  await sees('#facts', '#4 checkcancelled');
  await server.post('/v1/tasks/4/retry', {});
  await sees('#facts', '#4 checkopen');
});

test('a double click only retries, and its message goes when the task fails again', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks?task=4', server);
  const dialogs = [];
  const dismiss = (dialog) => dialogs.push(dialog.message()) && dialog.dismiss();
  page.on('dialog', dismiss);
  context.after(() => page.off('dialog', dismiss));

  await click('Retry');
  await button('Cancel task').hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await sees('#outcome', '2 tasks can run again');
  assert.deepEqual(dialogs, []);

  await (await server.take('bob'))('give-back', { failed: true, why: 'the disk is full' });
  await sees('#attempts', 'the disk is full');
  assert.equal(await page.locator('#outcome').textContent(), '');
});

test('the search finds the text of a failure', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks?show=list&find=TEST+fails', server);
  assert.deepEqual(await page.locator('#board a').allTextContents(), ['check']);
});

test('the search finds every line that a panel shows, also of later attempts, and no colour codes', async (context) => {
  const server = await start(context);
  const red = (text) => `\x1b[1;31m${text}\x1b(B\x1b[m`;
  const linked = (text) => `\x1b]8;;file:///a.rs\x1b\\${text}\x1b]8;;\x07`;
  const fail = async (name) => (await server.take('ada'))('give-back', {
    failed: true,
    why: `${red('exit')} of ${name}\x1b[0`,
    stdout: `\x1b[2K${red('Test')} ${name} [1m] <b>\nthe end`,
    stderr: `${red('error')}: ${linked(name)}\nthe end`,
  });
  async function finds(words, titles) {
    await page.fill('#find', words);
    await page.locator('#matches', { hasNotText: 'Still searching' }).waitFor();
    assert.deepEqual(await page.locator('#board a').allTextContents(), titles, words);
  }
  await server.post('/v1/tasks', [{ title: 'build', attempts: 2 }, { title: 'lint', attempts: 1, priority: -1 }]);
  for (const name of ['alpha', 'beta', 'gamma']) await fail(name);

  await open('tasks?show=list&task=1', server);
  await sees('#attempts', 'error: alpha');
  const shown = await page.locator('#attempts :is(.note, pre)').allTextContents();
  assert.deepEqual(shown.slice(3), ['exit of alpha', 'Test alpha [1m] <b>\nthe end', 'error: alpha\nthe end']);
  assert.ok(!(await page.textContent('main')).includes('\x1b'));
  for (const line of shown.map((text) => text.split('\n')[0])) await finds(line, ['build']);
  await finds('THE END', ['build', 'lint']);
  await finds('31m', []);

  await finds('error: delta', []);
  await server.post('/v1/tasks/2/retry', {});
  await fail('delta');
  await sees('#board', 'lint');
  await open('tasks?show=list&find=error:+gamma', server);
  assert.deepEqual(await page.locator('#board a').allTextContents(), ['lint']);
});

test('the message about a failed request stays until the task changes', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', { title: 'build' });
  await open('tasks?task=1', server);
  const refuse = (status) => (route) => route.fulfill({ status, json: { error: 'not now' } });
  const isTask = ({ pathname }) => pathname === '/v1/tasks/1';
  const failures = [[refuse(403), 'Refused'], [refuse(409), 'Refused'], [(route) => route.abort(), 'No answer']];

  for (const [index, [answer, message]] of failures.entries()) {
    await page.route(isTask, (route) => (route.request().method() === 'DELETE' ? answer(route) : route.fallback()));
    await cancel();
    await sees('#outcome', message);
    for (let reads = 0; reads < 2; reads++) await page.waitForResponse((response) => isTask(new URL(response.url())));
    assert.ok((await text('#outcome')).includes(message));

    server.command('edit', '1', '--title', `version ${index}`, '--url', server.url);
    await sees('#heading', `version ${index}`);
    assert.equal(await page.textContent('#outcome'), '');
  }
});

test('a token without the right is refused with the reason, and a manager’s token works', async (context) => {
  let agent, manager;
  const server = await start(context, (server) => {
    [agent, manager] = [server.command('token', 'add', 'ada'), server.command('token', 'add', 'boss', '--manager')];
    return ['--tokens', 'althing-tokens'];
  });
  const headers = { Authorization: `Bearer ${agent}` };
  async function enter(token) {
    await page.fill('#token', token);
    await click('Show tasks');
  }
  await open('', server);
  await enter(agent);
  await sees('#empty', 'no tasks');
  await server.post('/v1/tasks', { title: 'secret' }, headers);
  await page.click(node(1));
  await cancel();
  await sees('#outcome', /Refused: `ada` may not cancel tasks.*--manager/);
  assert.equal(await stateOf(server, 1, headers), 'open');
  await enter(manager);
  assert.equal(await page.textContent('#outcome'), '');
  await cancel();
  await sees(node(1), 'cancelled');

  server.command('token', 'remove', 'boss');
  await sees('#rejected', 'was removed');
  assert.ok(await page.isHidden('#work'));
  await enter(agent);
  await click('Retry');
  await sees('#outcome', '`ada` may not retry tasks');
  assert.equal(await stateOf(server, 1, headers), 'cancelled');
  assert.ok(![agent, manager].some((token) => page.url().includes(token)));
});

test('markup stays text in every view', async (context) => {
  const server = await start(context);
  const markup = '<img src=x onerror=alert(1)>"\'&amp;';
  const task = { title: markup, input: markup, needs: [markup], touches: [markup], attempts: 1 };
  await server.post('/v1/tasks', [{ ...task, key: markup }, task, { title: `\u202e${'W'.repeat(150)}` }]);
  await (await server.take(markup, { can: [markup] }))('give-back', { failed: true, why: markup, stdout: markup, stderr: markup });
  await (await server.take('__proto__', { can: [markup] }))('result', { result: markup });
  await page.setViewportSize({ width: 360, height: 740 });
  for (const [address, places] of [
    ['task=1', ['#failures', node(1), '.lane p', '#heading h2', '#facts code', '#attempts b', '.note', '#attempts pre']],
    [`task=2&show=list&find=${encodeURIComponent(markup)}`, ['#board', '[aria-label=Result]', '[aria-label=Input]']],
    ['task=3&show=list', ['#board']],
    ['show=report', ['#report td a']],
  ]) {
    await open(`tasks?${address}`, server);
    for (const place of places) await sees(place, markup);
    assert.equal(await count('main img'), 0);
    assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), address);
  }
});

test('inputs, results and prices keep their digits, and fields their order', async (context) => {
  const server = await start(context);
  const input = '{"id":12345678901234567890123,"2":1.10,"1":[1e40,{},"a\\"]:,\\u00e9"],"result":null}';
  await server.post('/v1/tasks', `{"title":"12345678901234567890","price_limit":18446744073709551614,"input":${input}}`);
  const { token } = await server.post('/v1/work', '{"agent":"ada","cost":9007199254740993}');
  await server.post('/v1/tasks/1/result', `{"agent":"ada","token":${token},"result":9007199254740995}`);
  await open('tasks?task=1&show=list', server);
  assert.equal(await text('[aria-label=Input]'), [
    '{', '  "id": 12345678901234567890123,', '  "2": 1.10,', '  "1": [', '    1e40,', '    {},', '    "a\\"]:,\\u00e9"', '  ],', '  "result": null', '}',
  ].join('\n'));
  assert.equal(await text('[aria-label=Result]'), '9007199254740995');
  await sees('#facts', 'Price limit18446744073709551614');
  await sees('#board', '12345678901234567890 ada, for 9007199254740993');
});

test('the keyboard alone selects and retries a task, and updates leave the focus alone', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await open('tasks', server);
  await byKeyboard(page.locator('#graph'), 'ArrowRight');
  assert.equal(await focused(), '1');
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  await server.post('/v1/tasks', { title: 'news' });
  await sees(node(6), 'news');
  assert.equal(await focused(), '4');
  await page.keyboard.press('Enter');
  await byKeyboard(button('Retry'));
  await sees(node(4), 'open');
  await page.keyboard.press('Escape');
  assert.ok(await page.isHidden('#detail'));
  assert.equal(await focused(), '4');
  await byKeyboard(page.locator('#timeline'), 'ArrowRight');
  assert.match(await page.evaluate(() => document.activeElement.ariaLabel), /^ada: /);
});

test('each view fits a phone, and has labels and enough contrast in light and dark', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await server.take('eve', { can: ['lead'] });
  await page.setViewportSize({ width: 360, height: 740 });
  for (const [address, last] of [['task=3', '#attempts'], ['show=list&only=failed&task=4', '#attempts'], ['show=report', '#forecast svg']]) {
    await open(`tasks?${address}`, server);
    await page.locator(last).waitFor();
    await assertAccessible(address);
  }
});

test('the labels of long attempts have enough contrast', async (context) => {
  const server = await start(context);
  await runGoal(server);
  await (await server.take('eve', { can: ['lead'] }))('give-back', {});
  await fixTimes((task, at) => [0, 1000].map((time) => time + 2000 * task + 1000 * at));
  await open('tasks', server);
  assert.deepEqual(await Promise.all(['split', 'good', 'bad', 'quiet'].map((colour) => count(`.bar.${colour} bdi`))), [1, 1, 2, 1]);
  await assertAccessible('labels');
});

test('after a lost connection the page catches up by itself', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', { title: 'before' });
  await open('tasks?task=1', server);
  await server.kill();
  await sees('#offline', 'keeps trying');
  await cancel();
  await sees('#outcome', 'No answer');
  await server.start();
  await server.post('/v1/tasks', { title: 'after' });
  await sees(node(2), 'after');
  await sees(node(1), 'open');
});

test('10,000 tasks side by side, with 60 agents, need few elements, and each can be reached', async (context) => {
  const server = await start(context);
  await server.post('/v1/tasks', { title: 'root' });
  await (await server.take('agent 1'))('result', { result: '' });
  await postAll(server, many(9999, (at) => ({ title: `leaf ${at + 1}`, after: [1], attempts: 1 })));
  await Promise.all(many(60, async (agent) => {
    for (let round = 0; round < 3; round++) await (await server.take(`agent ${agent}`))('result', { result: '' });
  }));
  await (await server.take('agent 60'))('give-back', { failed: true, why: 'the needle' });
  await open('tasks?task=1', server);
  await sees('#counts', '10,000 all tasks181 done');
  await sees('#failures', 'the needle');
  await sees('#facts', 'and 9,991 more');
  await sees('#extent', '10,000 tasks in 2 columns and 9,999 rows');
  await assertBounded();
  await page.locator('#graph').evaluate((box) => box.scrollTo(0, box.scrollHeight));
  await sees(node(10_000), 'leaf 10000');
  await sees('#rows', /Rows 1 to 12 of \d+/);
  await link('Last').click();
  await sees('#timeline', 'agent 603 done · 1 failed');
  await assertBounded();
  await link('List').click();
  await link('Last').click();
  await sees('#list', 'Tasks 9,901 to 10,000 of 10,000');
  await assertBounded();
});

test('a chain of 10,000 tasks opens where the work is, and short attempts merge until you zoom in', async (context) => {
  const server = await start(context);
  await postAll(server, many(10_000, (at) => ({ title: `step ${at}`, after: at > 1 ? [at - 1] : [] })));
  for (let step = 0; step < 150; step++) await (await server.take('ada'))('result', { result: '' });
  await open('tasks', server);
  await sees(node(151), 'open');
  await sees('#extent', '10,000 columns and 1 row');
  await assertBounded();
  const sizes = await page.locator('.bar').evaluateAll((bars) => bars.map((bar) => Number(bar.title.match(/(\d+) attempts/)?.[1] ?? 1)));
  assert.ok(sizes.length < 150);
  assert.equal(sizes.reduce((sum, size) => sum + size), 150);
  // The longer the run took, the more steps it needs. Each step magnifies about 40 times.
  for (let zooms = 0; await count('.bar.group'); zooms++) {
    assert.ok(zooms < 5, 'zooming never separates the attempts');
    await page.locator('.bar.group').first().press('Enter');
  }
  await page.locator('.bar:not(.group)').first().press('Enter');
  await sees('#heading', /done.*step \d+/);

  await page.fill('#find', 'step 10000');
  await page.click(node(10_000));
  await link('Clear the filters').click();
  await sees(node(9999), 'waiting');
  await server.post('/v1/tasks', { title: 'one more', after: [10_000] });
  await sees(node(10_001), 'one more');
  await assertBounded();
});

test('a gap in the numbers, as after a restore, hides no tasks', async (context) => {
  const server = await start(context);
  await postAll(server, many(20_003, (at) => ({ title: `task ${at}` })));
  const gap = 2_000_000;
  const shifted = (number) => (number > 20_001 ? number + gap : number);
  await page.route('**/v1/tasks?*', async (route) => {
    const url = new URL(route.request().url());
    const after = Number(url.searchParams.get('after'));
    url.searchParams.set('after', Math.max(Math.min(after, 20_001), after - gap));
    const json = await (await route.fetch({ url: url.href })).json();
    const tasks = json.tasks.map((task) => ({ ...task, task: shifted(task.task) }));
    await route.fulfill({ json: { ...json, tasks, last: shifted(json.last) } });
  });
  await open('tasks', server);
  await sees('#counts', '20,000 all tasks');
  await link('Earlier tasks').click();
  await link('Later tasks').click();
  await sees('#counts', /^3 all tasks/);
});

test('a part of the list says that it is one, and links to the rest', async (context) => {
  const server = await start(context);
  await postAll(server, many(20_003, (at) => ({ title: `task ${at}` })));
  await open('tasks', server);
  await sees('#part', /has 20,003 tasks.*numbers above 3\./);
  await sees('#counts', '20,000 all tasks');
  await assertBounded();
  await link('Earlier tasks').click();
  await sees('#part', 'numbers from 1 to 20000');
  await link('Later tasks').click();
  await sees('#counts', /^3 all tasks/);
});

// Takes the screenshots in docs/images. With a folder as its argument, it saves them there, and also for phones and dark mode.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch, ROOT, Server, shown } from './harness.js';

const LINKS = {
  // This comes first, because the running task stretches the timeline with every second.
  tasks: 'tasks?task=5',
  break: 'break?at=11900',
  election: 'election?do=6000.write.0_9000.cut.0_10000.write.0&at=19500',
  market: 'market?do=1.slow.1_21.slow.1&at=15000',
  tax: 'tax',
};
const desktop = { viewport: { width: 1280, height: 400 } };
const others = { '-dark': { ...desktop, colorScheme: 'dark' }, '-phone': { viewport: { width: 360, height: 740 } } };
const folder = process.argv[2];

const [browser, server] = [await launch(), await new Server().start('--retry-delay', '0s')];
try {
  await runTeam();
  for (const [suffix, options] of Object.entries({ '': desktop, ...(folder && others) })) {
    for (const [name, link] of Object.entries(LINKS)) {
      const page = await browser.newPage(options);
      // The selected task's panel is at most as high as the window.
      if (name === 'tasks') await page.setViewportSize({ ...options.viewport, height: 900 });
      await page.goto(`${server.url}/#${link}`);
      await shown(page);
      await page.screenshot({ path: join(folder ?? join(ROOT, 'docs/images'), `${name}${suffix}.png`), fullPage: true });
      await page.close();
    }
  }
} finally {
  await Promise.all([browser.close(), server.close()]);
}

/** Scripted agents split a goal, and get most of the way through it. */
async function runTeam() {
  const task = (key, title, more) => ({ key, title, needs: [key], ...more });
  async function work(agent, key, seconds, ending = 'result', fields = { result: 'done' }) {
    const end = await server.take(agent, { can: [key] });
    await sleep(seconds * 1000);
    await end(ending, fields);
  }
  const failure = (why, stderr) => ['give-back', { failed: true, why, stderr }];
  await server.post('/v1/tasks', task('goal', 'Add CSV export'));
  await work('ada', 'goal', 0.9, 'split', { tasks: [
    task('format', 'Define the format'),
    task('library', 'Add a CSV library', { touches: ['package.json'] }),
    task('linter', 'Update the linter', { touches: ['package.json'], attempts: 1 }),
    task('route', 'Write the route', { after: ['format', 'library'], touches: ['src/export.js'], input: 'Stream the rows. Do not buffer them.' }),
    task('button', 'Add the button', { after: ['format'] }),
    task('manual', 'Write the manual', { after: ['format'] }),
    task('tests', 'Test in a browser', { after: ['route', 'button'] }),
    task('review', 'Review the manual', { after: ['manual'] }),
  ] });
  await Promise.all([work('ada', 'format', 1.4), work('grace', 'library', 1)]);
  await Promise.all([
    work('grace', 'route', 1.3, ...failure('1 of 14 tests failed', 'FAIL quotes a comma\n  expected "a,b", got a,b'))
      .then(() => work('ada', 'route', 1.5, 'result', { result: { tests: 14, lines: 86 } })),
    work('ada', 'button', 1.1),
    work('linus', 'linter', 1, ...failure('no version of the plugin supports eslint 9')).then(() => work('linus', 'manual', 1.6)),
  ]);
  await server.take('grace', { can: ['tests'] });
  await sleep(500);
}

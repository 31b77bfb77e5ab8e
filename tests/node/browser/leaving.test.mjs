// A page that was left requests nothing more. The browser's clock is stopped, so that its
// timers run exactly when the next page is already shown.
import { test } from 'node:test';

import { assertCalm, missing, openBrowser, openContext, openPage } from '../lib/browser.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

test('timers and responses that outlive their page', { skip: missing }, async (t) => {
  const node = await Firnd.start(t);
  const { hash } = await node.addBytes(Buffer.from('a file'));
  const doc = await node.api('POST', '/docs', { json: { name: 'notes' } });
  const browser = await openBrowser(t);

  async function open(tt, place, sign) {
    const context = await openContext(tt, browser);
    await context.clock.install();
    await context.addInitScript(() => {
      window.EventSource = class extends EventSource {
        constructor(...args) {
          super(...args);
          this.addEventListener('insert_local', () => { window.hasEvent = true; });
        }
      };
    });
    const page = await openPage(context, node.url(`/${place}`));
    await page.locator(sign).first().waitFor();
    return page;
  }
  const stopClock = async (page) =>
    page.clock.pauseAt(await page.evaluate(() => Date.now()) + 60_000);

  /** Run the timers, and wait for the responses to all that they have requested. */
  async function runTimers(page) {
    const requests = [];
    page.on('request', (request) => requests.push(request));
    await page.clock.runFor(1000);
    await page.evaluate(() => fetch('livez').then((response) => response.text()));
    await Promise.all(requests.filter((r) => r.resourceType() === 'fetch').map((r) => r.response()));
    await page.evaluate(() => {}); // console messages arrive in order
  }

  for (const next of ['#/api', `#/files/${hash}`]) {
    await t.test(`a document is left for ${next.slice(2, 7)} just after an event`, async (tt) => {
      const key = `key${next.length}`;
      await node.api('PUT', `/docs/${doc.id}/entries/first`, { body: 'value' });
      const page = await open(tt, `#/docs/${doc.id}`, 'text=first');
      await stopClock(page);
      await until('the page has an event', async () => {
        await node.api('PUT', `/docs/${doc.id}/entries/${key}`, { body: String(performance.now()) });
        return page.evaluate(() => window.hasEvent);
      });
      await page.evaluate((to) => { location.hash = to; }, next);
      await page.locator('.doc-page').waitFor({ state: 'detached' });
      await runTimers(page);
      assertCalm(page);
    });
  }
});

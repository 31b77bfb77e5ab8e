// How quickly the Nodes page in web/dist responds to input, with 300 generated nodes and 1,800 flows. It needs no daemon:
//
//     tests/node/isolated node tests/bench/map_input.mjs

import { setTimeout as sleep } from 'node:timers/promises';

import { openBrowser, openContext, openPage } from '../node/lib/browser.mjs';
import { fakeCluster } from '../node/lib/fake_cluster.mjs';
import { scoped } from '../node/lib/scope.mjs';

const ROUNDS = 5;

/** Runs in the page. Returns the milliseconds from the input to the end of the first frame that shows `result`. */
async function respond({ target, event, value, result }) {
  const element = document.querySelector(target);
  const start = performance.now();
  if (value != null) element.value = value;
  element.dispatchEvent(event === 'keydown' ? new KeyboardEvent(event, { bubbles: true, key: 'Escape' })
    : new MouseEvent(event, { bubbles: true, cancelable: true }));
  do await new Promise(requestAnimationFrame);
  while (!document.querySelector(result) && performance.now() - start < 10_000);
  await new Promise((resolve) => { setTimeout(resolve); });
  return performance.now() - start;
}

const unfocused = '.map-layers:not(:has(> .map-focus))';
const inputsFor = ({ id, name }) => ({
  'point at a node': { target: `.map-node[data-id="${id}"]`, event: 'pointermove', result: '.map-focus' },
  'leave it': { target: '.map-layers', event: 'pointerleave', result: unfocused },
  'select a node': { target: `.map-node[data-id="${id}"]`, event: 'click', result: '.drawer' },
  'close its details': { target: '.drawer', event: 'keydown', result: unfocused },
  'open a site': { target: '.map button[data-site]', event: 'click', result: '.map > .button' },
  'close the site': { target: '.map > .button', event: 'click', result: '.map-strokes .sum' },
  search: { target: '#topology-search', event: 'input', value: name.slice(0, -1), result: '.map-focus' },
  'clear the search': { target: '#topology-search', event: 'input', value: '', result: unfocused },
});

await scoped(async (scope) => {
  const { url, cluster } = await fakeCluster(scope, { nodes: 300, sites: 5, flows: 1800 });
  const context = await openContext(scope, await openBrowser(scope), { viewport: { width: 1440, height: 900 } });
  console.log(`${cluster.members.length} nodes, ${cluster.topology().flows.length} flows; milliseconds, best / median / worst of ${ROUNDS}`);
  const page = await openPage(context, `${url}/#/nodes/image/debian/13`);
  await page.locator('.map .map-flow.sum').first().waitFor();
  const session = await context.newCDPSession(page);
  await session.send('Performance.enable', { timeDomain: 'threadTicks' });
  const cpuMs = async () => 1000 * (await session.send('Performance.getMetrics')).metrics.find((it) => it.name === 'TaskDuration').value;

  // The page keeps polling, so the worst figures include an update.
  const samples = {};
  for (let round = 0; round < ROUNDS; round++)
    for (const [name, input] of Object.entries(inputsFor(cluster.members[20 + 31 * round]))) {
      await sleep(300);
      const before = await cpuMs();
      const elapsed = await page.evaluate(respond, input);
      (samples[name] ??= []).push({ elapsed, cpu: await cpuMs() - before });
    }
  const summary = (all, field) => {
    const sorted = all.map((it) => Math.round(it[field])).sort((a, b) => a - b);
    return `${sorted[0]} / ${sorted[ROUNDS >> 1]} / ${sorted.at(-1)}`;
  };
  console.table(Object.fromEntries(Object.entries(samples).map(([name, all]) =>
    [name, { 'until the frame': summary(all, 'elapsed'), 'CPU of the main thread': summary(all, 'cpu') }])));
});

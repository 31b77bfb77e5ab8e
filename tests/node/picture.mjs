// The picture of the dashboard in the README: the topology during a rollout. See `picture`.
import { randomBytes } from 'node:crypto';
import { fileURLToPath } from 'node:url';

import { quality } from '../../web/src/lib/health.js';
import { openBrowser, openPage } from './lib/browser.mjs';
import { Firnd } from './lib/firnd.mjs';
import { scoped } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

const MIB = 2 ** 20;
const build = process.argv[2]?.replace('--build=', '') ?? process.env.FIRN_BUILD;
process.env.FIRND ??= `${build}/firnd`;

const sites = { berlin: ['atlas', 'birch', 'cedar'], lisbon: ['dune', 'elm'], oslo: ['fjord', 'grove'] };

await scoped(async (scope) => {
  const nodes = await Promise.all(Object.entries(sites).flatMap(([site, names]) => names.map((name) =>
    Firnd.start(scope, { cluster: '', discovery: ['exchange'],
      args: [`--node.name=${name}`, `--node.labels=site=${site}`, '--store.quota=1GiB'] }))));
  const [atlas, ...others] = nodes;
  await atlas.api('POST', '/cluster', { json: { name: 'production' } });
  const { code } = await atlas.api('POST', '/cluster/invitations', { json: { reusable: true } });
  for (const [i, node] of others.entries()) {
    await node.api('POST', '/cluster/join', { json: { code } });
    // The limits make the rollout last until the picture is taken.
    await node.api('PATCH', '/limits',
      { json: { exempt_local: false, download_bytes_per_s: (9 + 2 * i) * 150_000 } });
  }
  await atlas.api('PUT', '/images/debian/13', { body: randomBytes(256 * MIB) });
  const browser = await openBrowser(scope);
  const page = await openPage(await browser.newContext({ viewport: { width: 1440, height: 900 } }),
    atlas.url('/#/nodes'));
  await atlas.api('PUT', '/images/debian/13/placement', { json: { replicas: 'all' } });

  // New links carry probes for a while, which would look like the rollout.
  await until('every node has a part of the image, and no link is poor', async () => {
    const running = await Promise.all(others.map((node) => node.api('GET', '/transfers?state=running')));
    const { links } = await atlas.api('GET', '/topology');
    return running.every(({ items }) => items.some((it) => it.bytes_done > 32 * MIB)) &&
      links.every((link) => quality(link) !== 'poor') &&
      await page.locator('.map-label .rates').count() === nodes.length;
  }, 150_000);
  await page.screenshot({ path: fileURLToPath(new URL('../../docs/dashboard.png', import.meta.url)) });
});

// Pictures of the topology during a rollout; see `picture`.
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { openBrowser, openPage } from './lib/browser.mjs';
import { start } from './lib/cli.mjs';
import { fakeCluster } from './lib/fake_cluster.mjs';
import { settle, takePictures } from './lib/pictures.mjs';
import { serveRecording } from './lib/recording.mjs';
import { IMAGE, startRollout } from './lib/rollout_cluster.mjs';
import { scoped } from './lib/scope.mjs';

const REAL_MAX = 100;
const addresses = { image: '/nodes/image/debian/13', nodes: '/nodes', overview: '/' };

const { values: options } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    nodes: { type: 'string', default: '12' },
    size: { type: 'string' },
    out: { type: 'string' },
    only: { type: 'string', default: Object.keys(addresses).join() },
    width: { type: 'string', default: '1440,390' },
    scheme: { type: 'string', default: 'light,dark' },
    simulate: { type: 'boolean' },
    replay: { type: 'boolean' },
  },
});
const count = Number(options.nodes);
if (!Number.isInteger(count) || count < 3) throw new Error('--nodes must be a number of at least 3');
const mebibytes = Number(options.size ?? (count > 12 ? Math.ceil(1200 / count) : 192));
if (!Number.isInteger(mebibytes) || mebibytes < 2) throw new Error('--size must be a number of at least 2');
if (options.replay && !options.out) throw new Error('--replay needs --out, the folder of the recording');
process.env.FIRND ??= `${options.build}/firnd`;
process.env.FIRN ??= `${options.build}/firn`;
process.env.WAN_LINK ??= `${options.build}/tests/tools/wan_link`;

/** Records the responses that a later version of the page may need, even if this one does not. */
async function recordBasics(server, members) {
  const drains = members.filter((it) => it.state === 'draining').map((it) => `/cluster/members/${it.id}/drain`);
  for (const path of ['/topology', '/nodes', IMAGE, `${IMAGE}/placement`, '/images', '/cluster', '/peers',
    '/configs', '/configs/nginx', '/configs/nginx/revisions', '/configs/nginx/followers', ...drains])
    await (await fetch(`${server.url}/api/v1${path}`)).arrayBuffer();
}

/** Returns the server of the page. */
async function serveCluster(scope) {
  if (count > REAL_MAX || options.simulate) return fakeCluster(scope, { nodes: count, sites: count < 30 ? 3 : 5 });
  const file = join(options.out, `rollout-${count}.json`);
  if (options.replay) return serveRecording(scope, JSON.parse(readFileSync(file, 'utf8')));
  const node = await startRollout(scope, count, mebibytes * 2 ** 20);
  const recorded = { members: (await node.api('GET', '/nodes')).items, responses: {} };
  scope.after(() => writeFileSync(file, JSON.stringify(recorded)));
  // All pictures show the same moment, before the load of the browser delays the links.
  const server = await serveRecording(scope, { ...recorded, node, isFrozen: true });
  await recordBasics(server, recorded.members);
  return server;
}

/** Writes the picture of the README. */
async function captureDemo(scope, context) {
  const demo = start(['demo', '--json']);
  scope.after(() => demo.kill('SIGINT') && demo.done);
  const [line] = await Promise.race([once(demo.stdout, 'data'), demo.done.then(({ err }) => { throw new Error(err); })]);
  const page = await openPage(context, JSON.parse(line).urls[0]);
  await page.getByText(/\b7\d\s%/).first().waitFor({ timeout: 120_000 }); // the hosts' progress differs by then
  await settle(page);
  await page.screenshot({ path: fileURLToPath(new URL('../../docs/dashboard.png', import.meta.url)), animations: 'disabled' });
}

if (options.out) mkdirSync(options.out, { recursive: true });
await scoped(async (scope) => {
  const browser = await openBrowser(scope);
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  if (!options.out) {
    await captureDemo(scope, context);
    return;
  }
  const server = await serveCluster(scope);
  for (const name of options.only.split(',')) {
    const page = await openPage(context, `${server.url}/#${addresses[name] ?? name}`);
    await takePictures(page, join(options.out, `${name.replace(/\W+/g, '-').replace(/^-/, '')}-${count}`),
      { widths: options.width.split(','), schemes: options.scheme.split(',') });
    await page.close();
  }
});

// Pictures of the map on Overview and Nodes; see `picture`.
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { quality } from '../../web/src/lib/health.js';
import { assertAccessible, assertFirstScreen, FIRST_SCREEN, openBrowser, openContext, openPage, overflow } from './lib/browser.mjs';
import { start } from './lib/cli.mjs';
import { settle } from './lib/pictures.mjs';
import { serveRecording } from './lib/recording.mjs';
import { ROLLOUT, scenes, startCluster, startNeighbours } from './lib/scenes.mjs';
import { scoped } from './lib/scope.mjs';

const VIEWS = [['light', FIRST_SCREEN, 'light'], ['dark', FIRST_SCREEN, 'dark'], ['phone', { width: 390, height: 1300 }, 'light']];
// The routes that Overview and Nodes read, with the most volatile first.
const PATHS = ['/topology', ROLLOUT, '/nodes', '/rollouts', '/images/web/42', '/images/web/42/placement', '/images', '/configs',
  '/node', '/peers', '/session', '/transfers', '/findings', '/storage', '/events', '/events?wait=0', '/files', '/discovery',
  '/transfers/stats', '/transfers?direction=upload&limit=50', '/files?here=true&limit=12&sort=added&order=desc'];

const { values: options } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    nodes: { type: 'string', default: '1,3,6,30,150' },
    only: { type: 'string', default: Object.keys(scenes).join() },
    size: { type: 'string', default: '12' },
    out: { type: 'string' },
    'no-cluster': { type: 'boolean' },
    'long-names': { type: 'boolean' },
    replay: { type: 'boolean' },
  },
});
const counts = options.nodes.split(',').map(Number);
const wanted = options.only.split(',');
const size = Number(options.size) * 2 ** 20;
if (!counts.every((it) => Number.isInteger(it) && it > 0)) throw new Error('--nodes must be a list of positive numbers');
if (!wanted.every((it) => it in scenes)) throw new Error(`--only must be some of ${Object.keys(scenes)}`);
if (!Number.isInteger(size) || size <= 0) throw new Error('--size must be a positive number');
if (options.replay && !options.out) throw new Error('--replay needs --out, the folder of the recordings');
process.env.FIRND ??= `${options.build}/firnd`;
process.env.FIRN ??= `${options.build}/firn`;

const scenesFor = (count) => Object.keys(scenes).filter((name) =>
  wanted.includes(name) && count >= scenes[name].least && !(options['no-cluster'] && scenes[name].needsCluster));
const prefixOf = (count, scene) => join(options.out, `${count}-${scene}`);

const reportFailure = (what) => (error) => {
  console.error(`${what} failed: ${error.message}`);
  process.exitCode = 1;
};

function describeCluster(nodes) {
  const names = (some) => some.map((it) => it.name).join(' ');
  return [`Nodes: ${nodes.length}. The page is that of ${nodes[0].name}. ${
    options['no-cluster'] ? 'They have no cluster.' : `Full members: ${names(nodes.filter((it) => !it.isConsumer))}`}`,
    ...[...new Set(nodes.flatMap((it) => it.site ?? []))].map((site) => `Site ${site}: ${names(nodes.filter((it) => it.site === site))}`)];
}

/** Writes the first node's responses and the facts of this moment. */
const record = (nodes, prefix, address, readFacts) => scoped(async (scope) => {
  const responses = {};
  const server = await serveRecording(scope, { node: nodes[0], responses });
  const [facts] = await Promise.all([readFacts(), ...PATHS.map(async (path) =>
    (await fetch(`${server.url}/api/v1${path}`, { signal: AbortSignal.timeout(60_000) })).body.cancel())]);
  const poor = JSON.parse(responses['GET /api/v1/topology'].body).links.filter((it) => quality(it) === 'poor');
  if (poor.length) facts.push(`Not arranged: the nodes measured ${poor.length} links as slow or lossy, as happens on a busy machine.`);
  writeFileSync(`${prefix}.json`, JSON.stringify({ address, responses }));
  writeFileSync(`${prefix}.txt`, `${[...describeCluster(nodes), ...facts].join('\n')}\n`);
});

/** Appends the prefix of each scene that has succeeded to `prefixes`. */
const recordScenes = (count, prefixes) => scoped(async (scope) => {
  const nodes = await (options['no-cluster'] ? startNeighbours : startCluster)(scope, count, options['long-names']);
  for (const name of scenesFor(count)) {
    const prefix = prefixOf(count, name);
    console.error(`arranging ${prefix}`);
    await scenes[name].run(nodes, async (address, readFacts) => {
      await record(nodes, prefix, address, readFacts);
      prefixes.push(prefix);
    }, { size }).catch(reportFailure(prefix));
  }
  await Promise.all(nodes.map((node) => node.kill9())); // each orderly exit would cause work on all other nodes
});

const capture = (context, prefix) => scoped(async (scope) => {
  const { address, responses } = JSON.parse(readFileSync(`${prefix}.json`, 'utf8'));
  const { url } = await serveRecording(scope, { responses });
  const page = await openPage(context, `${url}/#${address}`);
  scope.after(() => page.close());
  for (const [title, hash] of [['nodes', address], ['overview', '/']]) {
    if (title === 'nodes' && options['no-cluster'] && basename(prefix).startsWith('1-')) continue; // that page has no map
    await page.goto(`${url}/#${hash}`);
    await page.getByRole('heading', { name: title, level: 1 }).waitFor();
    if (hash.startsWith('/nodes/')) await page.locator('.map-summary a').waitFor();
    for (const [name, viewport, colorScheme] of VIEWS) {
      await page.setViewportSize(viewport);
      await page.emulateMedia({ colorScheme });
      await settle(page);
      await page.locator('.map-sentence:text-matches("\\\\.$"), .map-lone').first().waitFor();
      if (await overflow(page) > 0) page.complaints.push(`wider than ${viewport.width} px`);
      await page.screenshot({ path: `${prefix}-${title}-${name}.png` });
      await assertAccessible(page).catch((error) => page.complaints.push(...error.actual.slice(0, 5)));
    }
  }
  console.log([`${prefix}-*.png`, ...new Set(page.complaints)].join('\n  '));
});

/** Writes the picture of the README: the page on which `firn demo` opens. */
async function captureDemo(scope, context) {
  const demo = start(['demo', '--json']);
  scope.after(() => demo.kill('SIGINT') && demo.done);
  const [line] = await Promise.race([once(demo.stdout, 'data'), demo.done.then(({ err }) => { throw new Error(err); })]);
  const page = await openPage(context, JSON.parse(line).urls[0]);
  await page.locator('.map').getByText(/^[6-8]\d%$/).first().waitFor({ timeout: 120_000 }); // the hosts' progress differs by then
  await assertFirstScreen(page);
  await page.screenshot({ path: fileURLToPath(new URL('../../docs/dashboard.png', import.meta.url)) });
}

const withBrowser = (run) => scoped(async (scope) =>
  run(scope, await openContext(scope, await openBrowser(scope), { viewport: FIRST_SCREEN, reducedMotion: 'reduce' })));

if (options.out) {
  mkdirSync(options.out, { recursive: true });
  // The browser starts when the nodes have stopped, so that they do not compete for the cores.
  const prefixes = [];
  for (const count of counts) {
    if (options.replay) prefixes.push(...scenesFor(count).map((name) => prefixOf(count, name)));
    else await recordScenes(count, prefixes).catch(reportFailure(`the cluster of ${count}`));
  }
  await withBrowser(async (_, context) => {
    for (const prefix of prefixes) await capture(context, prefix).catch(reportFailure(prefix));
  });
} else await withBrowser(captureDemo);

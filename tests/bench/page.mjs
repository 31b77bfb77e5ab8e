// The dashboard: the first paint, the time from an event to the screen, lists of 100,000 files
// and keys, and 1,000 clients that listen to events for a minute. Also the frame rate of the topology,
// and the load that an open page puts on a cluster. Firn only.

import { Agent, request } from 'node:http';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

import { openBrowser, openPage } from '../node/lib/browser.mjs';
import { FirnDoc } from '../node/lib/docs.mjs';
import { fakeCluster } from '../node/lib/fake_cluster.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Fleet, cpuOf } from '../node/lib/fleet.mjs';
import { cpuSeconds } from '../node/lib/proc.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { fillFirn } from './docs.mjs';
import { MiB, note, table } from './runs.mjs';

const MANY = 100_000;
const EVENTS = 100;
const CLIENTS = 1000;
const LISTEN_S = 60;
const SIMULATED = 300;
const FRAMES_S = 15;
const REAL = 12;
const SETTLE_S = 20; // new links carry probes for a while
const COST_S = 30;

/** Files of a few bytes, 32 at a time. */
async function addFiles(node, count) {
  const agent = new Agent({ keepAlive: true, maxSockets: 32 });
  let next = 0;
  const client = async () => {
    for (let i = next++; i < count; i = next++) {
      const req = request(node.url(`/api/v1/files/file-${i}.txt`), { method: 'PUT', agent });
      req.end(`file ${i}`);
      const [res] = await once(req, 'response');
      res.resume();
      await once(res, 'end');
    }
  };
  await Promise.all(Array.from({ length: 32 }, client));
  agent.destroy();
}

const firstPaint = (page) => page.evaluate(() => new Promise((resolve) => {
  new PerformanceObserver((list) => resolve(list.getEntries()[0].startTime))
    .observe({ type: 'paint', buffered: true });
}));

/** Milliseconds from the answer to a new file until its name is in the list, sorted. */
async function eventTimes(node, page) {
  const times = [];
  for (let i = 0; i < EVENTS; i++) {
    const name = `event-${i}.bin`;
    const seen = page.evaluate((text) => new Promise((resolve) => {
      const look = () => document.querySelector('.files')?.textContent.includes(text) &&
        resolve(Date.now());
      new MutationObserver(look).observe(document.body, { subtree: true, childList: true });
    }), name);
    await node.api('PUT', `/files/${name}`, { body: Buffer.from(name) });
    const at = Date.now();
    times.push(Math.max(0, await seen - at));
    await sleep(300);
  }
  return times.sort((a, b) => a - b);
}

/** The longest time for which the page does not react while `action` runs. */
async function longestStall(page, action) {
  await page.evaluate(() => {
    window.stall = 0;
    new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) window.stall = Math.max(window.stall, duration);
    }).observe({ type: 'longtask' });
  });
  const start = performance.now();
  await action();
  return [performance.now() - start, await page.evaluate(() => window.stall)];
}

async function listenMany(scope) {
  const node = await Firnd.start(scope, { args: [`--events.max_clients=${2 * CLIENTS}`,
    `--http.max_connections=${2 * CLIENTS}`, `--http.max_connections_per_ip=${2 * CLIENTS}`] });
  const agent = new Agent({ maxSockets: Infinity });
  const before = node.anonymous();
  let bytes = 0;
  await Promise.all(Array.from({ length: CLIENTS }, async () => {
    const req = request(node.url('/api/v1/events'), { agent });
    req.end();
    const [res] = await once(req, 'response');
    res.on('data', (d) => { bytes += d.length; }).on('error', () => {});
  }));
  const cpu = cpuSeconds(node.pid);
  for (let s = 0; s < LISTEN_S; s++) {
    await node.addBytes(Buffer.from(`${s}`));
    await sleep(1000);
  }
  const result = [((cpuSeconds(node.pid) - cpu) / LISTEN_S) * 100,
    (node.anonymous() - before) / MiB, bytes];
  agent.destroy();
  return result;
}

export async function measurePage() {
  return scoped(async (scope) => {
    const node = await Firnd.start(scope);
    const browser = await openBrowser(scope);
    const page = await openPage(await browser.newContext(), node.url('/#/files'));
    const paint = await firstPaint(page);
    note('page: events');
    const times = await eventTimes(node, page);
    note(`page: ${MANY} files and keys`);
    await addFiles(node, MANY);
    const doc = await FirnDoc.create(node, 'many');
    await fillFirn(node, doc, MANY);
    const rows = (text) => page.locator('.files tbody tr', { hasText: text }).first().waitFor();
    const open = await longestStall(page, async () => {
      await page.goto(node.url('/#/'));
      await page.goto(node.url('/#/files'));
      await rows('event-0.bin');
    });
    const next = await longestStall(page, async () => {
      await page.getByRole('button', { name: 'Next' }).click();
      await rows('file-0.txt');
    });
    const search = await longestStall(page, async () => {
      await page.fill('#filter-text', 'file-77777');
      await rows('file-77777.txt');
    });
    const keys = await longestStall(page, async () => {
      await page.goto(node.url(`/#/docs/${(await doc.info()).id}`));
      await page.locator('.key-name').first().waitFor();
    });
    note(`page: ${CLIENTS} clients`);
    const [cpu, memory] = await listenMany(scope);
    const ms = (value) => `${value.toFixed(0)} ms`;
    const stall = ([all, longest]) => `${ms(all)}, longest stall ${ms(longest)}`;
    return table('The dashboard', ['', ''], [
      ['first paint', ms(paint)],
      ['from an event to the screen, median', ms(times[EVENTS / 2])],
      ['the same, 99 %', ms(times[Math.ceil(EVENTS * 0.99) - 1])],
      [`${MANY} files: open the list`, stall(open)],
      ['turn to its next page', stall(next)],
      ['search by a part of the name', stall(search)],
      [`${MANY} keys: open the document`, stall(keys)],
      [`${CLIENTS} clients that listen to events, one a second: CPU`, `${cpu.toFixed(1)} % of a core`],
      ['memory for them', `${memory.toFixed(0)} MiB`],
    ]);
  });
}

/** The frames in each second, sorted, while the pointer circles over the map. */
async function countFrames(page) {
  const map = page.locator('.map').first();
  await map.scrollIntoViewIfNeeded();
  const box = await map.boundingBox();
  const top = Math.max(box.y, 0);
  const height = Math.min(box.y + box.height, page.viewportSize().height) - top;
  let isCounting = true;
  const counted = page.evaluate((seconds) => new Promise((resolve) => {
    const frames = new Array(seconds).fill(0);
    const start = performance.now();
    requestAnimationFrame(function count() {
      const second = Math.floor((performance.now() - start) / 1000);
      if (second >= seconds) return resolve(frames);
      frames[second] += 1;
      return requestAnimationFrame(count);
    });
  }), FRAMES_S).finally(() => { isCounting = false; });
  for (let i = 0; isCounting; i++) {
    await page.mouse.move(box.x + box.width * (0.5 + 0.45 * Math.sin(i / 40)),
      top + height * (0.5 + 0.45 * Math.sin(i / 27)));
    await sleep(10);
  }
  return (await counted).sort((a, b) => a - b);
}

/** The responses are simulated, but the page is the one that `node` has built in. */
async function frameRate(scope, browser, node, address) {
  const fake = await fakeCluster(scope, { nodes: SIMULATED },
    { readPage: async (pathname) => (await node.call('GET', pathname)).body });
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  const page = await openPage(context, `${fake.url}/#${address}`);
  const changes = setInterval(() => { fake.cluster.step += 1; }, 1000);
  scope.after(() => clearInterval(changes));
  const frames = await countFrames(page);
  await context.close();
  return `${frames[FRAMES_S >> 1]}, worst second ${frames[0]}`;
}

/** The load on `nodes` while the first one serves the page at `address`, or no page. */
async function clusterCost(browser, nodes, address) {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
  let requests = 0;
  context.on('request', () => { requests += 1; });
  if (address) await openPage(context, nodes[0].url(`/#${address}`));
  await sleep(3000);
  const sent = async (unit) => (await Promise.all(nodes.map((node) =>
    node.metric(`firn_quic_${unit}_total{direction="out"}`)))).reduce((a, b) => a + b);
  const traffic = async () => ({ datagrams: await sent('datagrams'), bytes: await sent('bytes') });
  // The requests for metrics stay outside the interval of the CPU time.
  const before = { ...await traffic(), requests, cpu: cpuOf(nodes[0]) };
  await sleep(COST_S * 1000);
  const after = { requests, cpu: cpuOf(nodes[0]), ...await traffic() };
  await context.close();
  const perMinute = (name) => (after[name] - before[name]) * 60 / COST_S;
  return `${perMinute('requests')} requests, ${(perMinute('cpu') * 1000).toFixed(0)} ms of CPU, ` +
    `${perMinute('datagrams')} datagrams, ${(perMinute('bytes') / 1024).toFixed(0)} KiB`;
}

/** An older build shows its plain topology at the address of an image. */
export async function measureTopology() {
  return scoped(async (scope) => {
    // On loopback, probes of 65,000 bytes would outweigh all other traffic.
    const fleet = await Fleet.create(scope, { args: ['--p2p.max_udp_payload=1452'] });
    const browser = await openBrowser(scope);
    const rows = [];
    note(`page: ${SIMULATED} simulated nodes`);
    for (const [view, address] of [['the topology', '/nodes'], ['a rollout', '/nodes/image/debian/13']])
      rows.push([`${SIMULATED} simulated nodes, ${view}: frames per second, median`,
        await frameRate(scope, browser, fleet.founder, address)]);
    note(`page: ${REAL} real nodes`);
    await fleet.grow(REAL - 1);
    await fleet.rollOut('debian', MiB);
    await sleep(SETTLE_S * 1000);
    for (const [view, address] of [['no page'], ['the topology', '/nodes'], ['an image', '/nodes/image/debian/1']])
      rows.push([`${REAL} idle nodes for a minute, with ${view} open`, await clusterCost(browser, fleet.nodes, address)]);
    return table('The topology (CPU of the serving node, QUIC traffic of all nodes)', ['', ''], rows);
  });
}

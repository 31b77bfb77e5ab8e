// Copies of a qcow2 image on five machines of two sites, with the default settings, when
// a machine that holds one is killed and comes back. tests/images/holders runs it.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pass } from 'node:timers/promises';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { netnsMissing } from '../node/lib/netns.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { connectSites } from '../node/lib/sites.mjs';
import { until } from '../node/lib/wait.mjs';

const SIZE = Number(process.env.HOLDERS_BYTES ?? 1e9);
const MINUTE = 60_000;
const GRACE = 10 * MINUTE; // images.grace
const LONG_MS = 30 * MINUTE;

test('three copies, whatever happens to those who have them', {
  skip: netnsMissing() }, async (t) => {
  const dir = tempDir(t);
  const began = performance.now();
  const note = (text) => t.diagnostic(
    `${((performance.now() - began) / MINUTE).toFixed(1)} min: ${text}`);
  const { hosts, crossed } = await connectSites(t);
  const nodes = {};
  for (const [name, { host, site }] of Object.entries(hosts)) {
    nodes[name] = await Firnd.start(t, { ns: host, cluster: 'holders', discovery: ['exchange'],
      args: [`--node.name=${name}`, `--node.labels=site=${site}`] });
  }
  const { a } = nodes;
  for (const node of Object.values(nodes).slice(1)) await node.connect(a.peerInNetwork);

  const disk = join(dir, 'disk.qcow2');
  execFileSync('qemu-img', ['convert', '-f', 'raw', '-O', 'qcow2',
    writeRandom(join(dir, 'raw'), SIZE), disk]);
  const { hash, size } = await a.addFile(disk);
  await a.listUnreplicated('vm:1', hash, size, 'qcow2');
  await a.api('PUT', '/images/vm/1', { json: { hash } });
  await until('all are known', async () =>
    (await a.api('GET', '/images/vm/1/placement')).items.length === 5);

  const keptAt = async (from) => (await from.api('GET', '/images/vm/1/placement')).items
    .filter((i) => i.state === 'kept').map((i) => i.name).sort();
  const holders = async () => {
    const running = Object.entries(nodes).filter(([, n]) => n.isRunning);
    const states = await Promise.all(running.map(async ([name, n]) =>
      (await n.status(hash).catch(() => ({}))).state === 'complete' ? name : undefined));
    return states.filter(Boolean);
  };

  const before = await crossed();
  const start = performance.now();
  await a.api('PUT', '/images/vm/1/placement', { json: { replicas: 3 } });
  await until('there are three copies', async () => (await keptAt(a)).length >= 3, LONG_MS);
  const took = performance.now() - start;
  const over = (await crossed() - before) / SIZE;
  const first = await keptAt(a);
  note(`${first.join(', ')} have it after ${(took / 1000).toFixed(1)} s; ` +
    `the slow link carried it ${over.toFixed(2)} times`);
  assert.ok(over < 1.1, 'the slow link carries it once');

  // The same for a single copy, on the one of them that is farthest away.
  const last = nodes[first.at(-1)];
  const single = await a.addFile(writeRandom(join(dir, 'single'), SIZE));
  const one = performance.now();
  await last.fetch({ hash: single.hash, peers: [a.peerInNetwork] }, LONG_MS);
  const ratio = took / (performance.now() - one);
  note(`${ratio.toFixed(2)} times the time of one copy`);
  assert.ok(ratio < 1.3, `${ratio}`);

  const victim = first.find((name) => name !== 'a');
  await nodes[victim].kill9();
  const killed = performance.now();
  note(`${victim} is killed`);
  await until('it is replaced', async () => {
    const now = await keptAt(a);
    return now.length === 3 && !now.includes(victim);
  }, LONG_MS);
  const replaced = performance.now() - killed;
  note(`${(await keptAt(a)).join(', ')} have it, ${(replaced / MINUTE).toFixed(1)} min later`);
  assert.ok(replaced > GRACE && replaced < GRACE + 5 * MINUTE);

  await nodes[victim].restart({ samePort: true });
  const back = performance.now();
  // A copy that is not needed any more stays as a by-product until its machine needs room.
  let most = 0;
  for (;;) {
    const all = await holders();
    assert.ok(all.length >= 3, `only ${all.join(', ')} have it`);
    const { items } = await a.api('GET', '/images/vm/1/placement');
    const now = items.filter((i) => i.state !== 'none');
    most = Math.max(most, now.length);
    if (most > 3 && now.length === 3) break;
    assert.ok(performance.now() - back < GRACE + 5 * MINUTE, 'too many copies stay');
    await pass(1000);
  }
  note(`three copies again ${((performance.now() - back) / MINUTE).toFixed(1)} min after ` +
    `${victim} came back: ${(await keptAt(a)).join(', ')}`);
});

// Pictures of all pages of the dashboard; see `screens`.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { openBrowser, openPage } from './lib/browser.mjs';
import { noise } from './lib/content.mjs';
import { Firnd } from './lib/firnd.mjs';
import { scoped } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

const MIB = 2 ** 20;
const options = Object.fromEntries(process.argv.slice(2).map((arg) => arg.replace('--', '').split('=')));
process.env.FIRND ??= `${options.build ?? process.env.FIRN_BUILD}/firnd`;
const out = options.out ?? fileURLToPath(new URL('../../build/screens', import.meta.url));
mkdirSync(out, { recursive: true });

const sites = { home: ['attic', 'cellar', 'garage', 'studio'], berlin: ['b1', 'b2', 'b3', 'b4', 'b5'],
  office: ['desk', 'rack-a', 'rack-b'] };
const files = { 'debian-12.qcow2': 24, 'holiday 2026.tar': 17, 'model.bin': 9, 'notes.pdf': 1,
  'minutes of the meeting about the new machines in the cellar, second part.odt': 2 };
const sizes = [[1440, 900], [1024, 768], [390, 844]];

let turn = 0;
/** A file whose content no other one has. */
const add = (node, name, mib) => {
  const body = noise(Math.round(mib * MIB));
  body.writeUInt32LE(++turn);
  return node.api('PUT', `/blobs?name=${encodeURIComponent(name)}`, { body });
};

async function network(scope) {
  const named = Object.entries(sites).flatMap(([site, names]) => names.map((name) => [name, site]));
  const nodes = {};
  await Promise.all(named.map(async ([name, site]) => {
    nodes[name] = await Firnd.start(scope, { cluster: 'screens',
      args: [`--node.name=${name}`, `--node.labels=site=${site}`] });
  }));
  const { attic, cellar, garage, b1 } = nodes;
  for (const node of Object.values(nodes)) if (node !== attic) await attic.connect(node.peer);
  for (const [name, mib] of Object.entries(files)) await add(attic, name, mib);
  for (const version of ['12.4', '12.5']) {
    const { hash } = await add(attic, `debian-${version}.raw`, 3);
    await attic.api('PUT', `/images/debian/${version}`, { json: { hash, os: 'linux', arch: 'amd64' } });
    await attic.api('PUT', `/images/debian/${version}/placement`, { json: { replicas: 3 } });
  }
  await attic.api('PUT', '/images/debian/stable', { json: { version: '12.4' } });
  const taken = (await attic.blobs()).items.find((b) => b.names[0] === 'model.bin');
  for (const node of [garage, b1]) await node.fetch({ hash: taken.hash, peers: [attic.peer] });
  const doc = await attic.api('POST', '/docs', { json: { name: 'web servers' } });
  for (const [key, value] of [['nginx/workers', '4'], ['nginx/site.json', '{"port": 443, "tls": true}'],
    ['motd', 'Welcome'], ['backup.yaml', 'at: "02:00"\nkeep: 14\n']])
    await attic.api('PUT', `/docs/${doc.id}/entries/${key}`, { body: value });
  await attic.fetch({ hash: (await add(cellar, 'photos.zip', 9)).hash, peers: [cellar.peer] });
  await attic.startTransfer({ hash: '00'.repeat(32), peers: [cellar.peer] });
  for (const [name, mib, rate] of [['concert.wav', 90, 1], ['backup of the studio.tar', 60, 0.5]])
    await attic.startTransfer({ hash: (await add(cellar, name, mib)).hash, peers: [cellar.peer],
      max_bps: rate * MIB });
  await until('they run', async () => (await attic.api('GET', '/transfers?state=running')).items
    .every((t) => t.bytes_done > MIB));
  return { node: attic, file: taken.hash, doc: doc.id, machine: b1.id };
}

await scoped(async (scope) => {
  const full = await network(scope);
  const empty = { node: await Firnd.start(scope, { args: ['--node.name=new'] }) };
  const browser = await openBrowser(scope);
  const pages = (of) => ({
    overview: '', files: 'files', images: 'images', transfers: 'transfers', done: 'transfers/done',
    machines: 'machines', docs: 'docs', node: 'node', limits: 'limits', events: 'events', log: 'log',
    api: 'api',
    ...(of.file && { file: `files/${of.file}`, machine: `machines/${of.machine}`, doc: `docs/${of.doc}` }),
  });
  for (const [kind, of] of Object.entries({ full, empty }))
    for (const [width, height] of sizes)
      for (const colorScheme of ['light', 'dark']) {
        const wanted = Object.entries(pages(of))
          .map(([name, path]) => [`${kind}-${name}-${width}-${colorScheme}.png`, path])
          .filter(([name]) => name.includes(options.only ?? ''));
        if (!wanted.length) continue;
        const context = await browser.newContext({ viewport: { width, height }, colorScheme });
        const page = await openPage(context, of.node.url('/'));
        for (const [name, path] of wanted) {
          await page.goto(of.node.url(`/#/${path}`));
          await page.waitForTimeout(path.startsWith('machines') ? 900 : 500);
          await page.screenshot({ path: join(out, name), fullPage: true });
        }
        if (page.complaints.length) console.log(page.complaints);
        await context.close();
      }
});

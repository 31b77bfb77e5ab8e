// A cluster of seven nodes in which every page of the dashboard has something to show.

import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { joinAll, keysOf } from './cluster.mjs';
import { Firnd } from './firnd.mjs';
import { PASSWORD, setPassword } from './login.mjs';
import { tempDir } from './scope.mjs';
import { until } from './wait.mjs';

const MIB = 2 ** 20;
const sites = { berlin: ['atlas', 'birch', 'cedar'], lisbon: ['dune', 'elm'], oslo: ['fjord', 'grove'] };

const addFile = (node, name, size) =>
  node.api('PUT', `/blobs?name=${encodeURIComponent(name)}`, { body: randomBytes(size) });

async function startNodes(scope) {
  const nodes = await Promise.all(Object.entries(sites).flatMap(([site, names]) =>
    names.map((name) => Firnd.start(scope, { cluster: '', discovery: ['exchange'],
      args: [`--node.name=${name}`, `--node.labels=site=${site}`] }))));
  const code = await nodes[0].quiet('cluster', 'new', 'production', '--reusable');
  // The first three become the voters, so that the offline node is none of them.
  await joinAll(nodes.slice(1, 3), code);
  await until('there are three voters', async () => (await keysOf(nodes[0])).voters.length === 3);
  await Promise.all(nodes.slice(3).map((node) => node.quiet('cluster', 'join', code)));
  return nodes;
}

async function addFiles(scope, [atlas, birch, cedar]) {
  const dir = tempDir(scope);
  for (const path of ['2025/beach.jpg', '2025/harbour.jpg', '2026/summit.jpg', 'cover.png', 'index.txt']) {
    mkdirSync(dirname(join(dir, 'photos', path)), { recursive: true });
    writeFileSync(join(dir, 'photos', path), randomBytes(path.length * 40_000));
  }
  await atlas.quiet('send', join(dir, 'photos'));
  await addFile(atlas, 'minutes of the meeting about the new racks in Lisbon, second part.odt', 90_000);
  const { hash } = await addFile(atlas, 'model.bin', 3 * MIB);
  await atlas.api('GET', `/blobs/${hash}/ticket`);
  await birch.fetch({ hash, peers: [atlas.peer] });
  await atlas.fetch({ hash: (await addFile(cedar, 'report.pdf', MIB)).hash, peers: [cedar.peer] });
  await atlas.startTransfer({ hash: '00'.repeat(32), peers: [cedar.peer], tag: 'ubuntu.iso' });
  return { file: hash };
}

async function addKeys(scope, [atlas, birch]) {
  for (const [key, value] of [['app/released', 'v42'], ['app/flags', '{"search": true}'], ['db/primary', 'cedar']])
    await atlas.quiet('kv', 'set', key, value);
  const lock = birch.spawn(['kv', 'lock', 'backup', '--', 'sleep', '3600']);
  scope.after(() => lock.kill());
  const { id } = await atlas.api('POST', '/docs', { json: { name: 'web servers' } });
  for (const [key, body] of [['nginx/workers', '4'], ['nginx/site.json', '{"port": 443, "tls": true}'],
    ['motd', 'Welcome'], ['backup.yaml', 'at: "02:00"\nkeep: 14\n']])
    await atlas.api('PUT', `/docs/${id}/entries/${key}`, { body });
  return id;
}

/** Grove has the first revision only, and the second one fails on elm. Nothing listens for the services. */
async function addConfigsAndServices(scope, nodes) {
  const [atlas, birch, cedar, dune, elm, , grove] = nodes;
  const dir = tempDir(scope);
  for (const [name, message] of [['nginx', 'Add the site'], ['nginx', 'Require TLS 1.3'], ['ssh-keys', 'Add maria']]) {
    writeFileSync(join(dir, 'site.conf'), message);
    await atlas.quiet('publish', name, dir, '--message', message);
  }
  const report = (node, json) => until('the report is accepted', () =>
    node.api('POST', '/configs/nginx/followers', { json: { path: '/etc/nginx/conf.d', ...json } }).then(() => true, () => false));
  for (const node of [birch, cedar, dune]) await report(node, { revision: 2 });
  await report(grove, { revision: 1 });
  await report(elm, { revision: 1, failed_revision: 2,
    error: 'The check failed with exit code 1:\nnginx: [emerg] invalid value "TLSv1.3" in /etc/nginx/conf.d/site.conf:4' });
  for (const [node, name] of [...nodes.map((it) => [it, 'vm']), [atlas, 'scheduler'], [grove, 'backup']])
    await node.api('PUT', `/services/${name}`, { json: { address: `unix:${dir}/${name}.sock`, ...name === 'vm' && { ttl_s: 3600 } } });
  await until('atlas knows the services', async () => (await atlas.api('GET', '/services')).items.length === nodes.length + 2);
}

async function addImage(node, name, version, parts, replicas) {
  const path = `/images/${name}/${version}`;
  await node.api('PUT', `${path}?os=linux&arch=amd64`, { body: Buffer.concat(parts) });
  await node.api('PUT', `${path}/placement`, { json: { replicas } });
  return path;
}

const limit = (node, json) => node.api('PATCH', '/limits', { json: { exempt_local: false, ...json } });

/** Leaves a rollout and a limited transfer running for several minutes, and grove offline. */
async function addActivity(nodes) {
  const [atlas, , , , elm, , grove] = nodes;
  const shared = randomBytes(2 * MIB);
  const paths = [await addImage(atlas, 'debian', '12', [shared], 3),
    await addImage(atlas, 'alpine', '3.20', [randomBytes(MIB)], 7)];
  await atlas.api('PUT', '/images/debian/stable', { json: { version: '12' } });
  for (const path of paths)
    await until(`${path} has its replicas`, async () => {
      const { online, wanted } = await atlas.api('GET', `${path}/placement`);
      return online >= wanted;
    });
  const debian = await atlas.api('GET', paths[0]);
  await atlas.api('PUT', `${paths[0]}/open?client=web-1&hash=${debian.hash}`);
  await grove.startTransfer({ hash: '00'.repeat(32), peers: [atlas.peer], tag: 'backup.iso' });
  await until('grove has shipped a warning', async () => (await grove.api('GET', '/logs?level=warn')).items.length > 0 &&
    (await grove.api('GET', '/log-shipping')).holders.some((it) => it.current));
  await grove.stop();
  for (const [i, node] of nodes.slice(1, -1).entries())
    await limit(node, { download_bytes_per_s: 60_000 * (i + 1) });
  await addImage(atlas, 'debian', '13',
    [shared, Buffer.alloc(2 * MIB), Buffer.alloc(MIB, 'text'), randomBytes(24 * MIB)], 'all');
  await limit(elm, { upload_bytes_per_s: 100_000 });
  const { hash } = await addFile(elm, 'backup.tar', 24 * MIB);
  await atlas.startTransfer({ hash, peers: [elm.peer], tag: 'backup.tar' });
  await until('the transfer has begun', async () =>
    (await atlas.api('GET', '/transfers?state=running')).items.some((t) => t.bytes_done > MIB / 3));
}

/** Returns the node that serves the page, a token for each role, and the ids for addresses. */
export async function startShowcase(scope) {
  const nodes = await startNodes(scope);
  const [atlas] = nodes;
  const ids = { ...await addFiles(scope, nodes), doc: await addKeys(scope, nodes), node: nodes[4].id, offline: nodes[6].id };
  await addConfigsAndServices(scope, nodes);
  await addActivity(nodes);
  const tokens = {};
  for (const [role, name] of [['admin', 'terraform'], ['operator', 'ci'], ['viewer', 'grafana']])
    tokens[role] = await atlas.quiet('token', 'new', name, '--scope', role);
  await setPassword(atlas);
  await setPassword(atlas, PASSWORD, 'maria', 'operator');
  return { node: atlas, tokens, ids };
}

// Members of this version and of a released one exchange every kind of data, and a rolling upgrade
// keeps it. Until its upgrade, each member is operated with the client of the other version.
// A rolling downgrade to a release with the same layout also keeps the data, without a restore.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, formCluster, keysOf, startNode, untilLinked, untilVoters } from './lib/cluster.mjs';
import { configHelpers } from './lib/configs.mjs';
import { lacking } from './lib/installed.mjs';
import { startOrigin } from './lib/origin.mjs';
import { asOwner, releasedPrograms } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { newPublisher } from './lib/signing.mjs';
import { hasReplica } from './lib/stored.mjs';
import { until } from './lib/wait.mjs';

// `level` is the highest feature level. With level 4 came consumers, and also signatures.
const v030 = { ...releasedPrograms('0.3.0'), level: 3 };
const v040 = { ...releasedPrograms('0.4.0'), level: 4 };
const v060 = { ...releasedPrograms('0.6.0'), level: 5 };
const v070 = { ...releasedPrograms('0.7.0'), level: 6 };
const v080 = { ...releasedPrograms('0.8.0'), level: 6 };
const current = { firnd: process.env.FIRND, firn: process.env.FIRN };

async function start(scope, name, daemon, client, options) {
  const node = await startNode(scope, { name, program: daemon.firnd, discovery: ['exchange'], ...options });
  node.cliOptions = { client: client.firn, env: { FIRN_DATA_DIR: node.dir } };
  return Object.assign(node, { name });
}

/** Store one of everything on `node`, under the node's name. `sign` has the options that sign.
 * Returns the contents. */
async function produce(scope, node, sign) {
  const { name } = node;
  const small = Buffer.from(name);
  const large = randomBytes(100_000);
  const disks = [Buffer.concat([large, Buffer.alloc(1 << 20)]), Buffer.concat([large, randomBytes(50_000)])];
  const cwd = configHelpers(scope).folderOf({
    [`${name}.bin`]: large, [`${name}/small`]: small, [`${name}/below/large`]: large,
  });
  for (const path of [`${name}.bin`, name]) await node.succeed(['add', path], { cwd });
  await node.succeed(['publish', name, name, ...sign], { cwd });
  for (const [i, disk] of disks.entries()) {
    writeFileSync(join(cwd, 'disk.raw'), disk);
    await node.succeed(['images', 'add', `${name}:${i + 1}`, 'disk.raw', ...sign], { cwd });
  }
  await node.succeed(['images', 'copies', `${name}:1`, 'all']);
  await node.succeed(['images', 'promote', `${name}:1`, 'stable', ...sign]);
  await node.succeed(['docs', 'set', 'cluster-config', name, 'entry']);
  await node.succeed(['kv', 'set', `${name}/old`, '1']);
  await node.succeed(['kv', 'txn'], { input: JSON.stringify({
    conditions: [{ key: `${name}/old`, value: '1' }],
    deletes: [{ prefix: `${name}/` }], writes: [{ key: `${name}/new`, value: '2' }],
  }) });
  const service = await startOrigin(scope);
  service.serve('/name', (req, res) => res.end(name));
  await node.succeed(['services', 'register', name, service.url]);
  return { small, large, disks };
}

/** `node` receives all that produce() has stored on `source`. */
async function consume(scope, node, source, { small, large, disks }) {
  const { name } = source;
  const cwd = tempDir(scope);
  const untilGet = (path, holds) => until(`${node.name} has ${path}`, async () => {
    const { status, body } = await node.call('GET', `/api/v1${path}`, asOwner(node));
    return status === 200 && (holds?.(body) ?? true) && body;
  });
  assert.equal(await node.quiet('kv', 'ls', `${name}/`), `${name}/new`);
  assert.equal(await node.output(['kv', 'get', `${name}/new`]), '2');
  await untilGet(`/docs/cluster-config/entries/${name}`, (body) => String(body) === 'entry');
  await untilGet(`/services/${name}/call/name`, (body) => String(body) === name);
  await untilGet(`/audit?node=${name}`, ({ items }) => items.some(({ action }) => action === 'putService'));
  assert.equal(JSON.parse(await node.output(['--node', name, 'node', '--json'])).id, source.id);

  const { hash } = await untilGet(`/images/${name}/1`, ({ channels }) => channels.includes('stable'));
  await until(`${node.name} has a replica`, () => hasReplica(node, { ref: `${name}:1`, hash, bytes: disks[0] }));
  await untilGet(`/images/${name}/2`);
  await untilGet(`/configs/${name}`);
  for (const args of [['get', `${name}.bin`], ['get', name], ['follow', name, 'applied', '--once'],
    ['images', 'get', `${name}:stable`, '-o', 'stable'], ['images', 'get', name, '-o', 'latest']])
    await node.succeed(args, { cwd });
  for (const [path, content] of Object.entries({
    [`${name}.bin`]: large, [`${name}/small`]: small, [`${name}/below/large`]: large,
    'applied/small': small, 'applied/below/large': large, stable: disks[0], latest: disks[1],
  })) assert.ok(readFileSync(join(cwd, path)).equals(content), path);
}

const untilLimit = (nodes, mib) => until('the shared setting applies on all members', async () =>
  (await Promise.all(nodes.map((node) => node.api('GET', '/limits'))))
    .every((limits) => limits.upload_bytes_per_s === mib << 20));

/** A consumer of `version` joins through `member`, reads its signed image, and cannot write. */
async function checkConsumer(scope, version, member, { disks }, args) {
  const node = await admit(member, await start(scope, `reader-${member.name}`, version, version, { args }), '--consumer');
  const cwd = tempDir(scope);
  await until('the consumer has the image', async () =>
    (await node.cli(['images', 'get', `${member.name}:stable`, '-o', 'disk'], { cwd })).code === 0);
  assert.ok(readFileSync(join(cwd, 'disk')).equals(disks[0]));
  await node.fails(['kv', 'set', 'key', 'value'], 1, /consumer/);
  assert.equal(await node.stop(), 0);
}

async function mixAndUpgrade(scope, old, leading) {
  const other = leading === old ? current : old;
  const publisher = old.level >= 4 && newPublisher(scope);
  const args = publisher ? [`--trust.publishers=${publisher.entry()}`] : [];
  const nodes = await Promise.all([
    start(scope, 'atlas', leading, other, { args: [`--cluster.max_feature_level=${old.level}`, ...args] }),
    start(scope, 'birch', other, leading, { args }),
    start(scope, 'cedar', old, current, { args })]);
  await formCluster(nodes);
  await untilVoters(nodes, 3);
  assert.equal((await keysOf(nodes[1])).leader, nodes[0].id);

  const stored = await Promise.all([0, 1].map((i) => produce(scope, nodes[i], publisher ? ['--sign', publisher.file] : [])));
  await Promise.all([0, 1].map((i) => consume(scope, nodes[1 - i], nodes[i], stored[i])));
  for (const i of [0, 1]) {
    await nodes[i].succeed(['config', 'set', '--all', `limits.upload=${70 + i}MiB`]);
    await untilLimit(nodes, 70 + i);
  }
  for (const [i, version] of old.level >= 4 ? [other, leading].entries() : [])
    await checkConsumer(scope, version, nodes[i], stored[i], args);

  for (const i of [leading === old ? 0 : 1, 2]) {
    const { name, dir, p2p: [listen] } = nodes[i];
    assert.equal(await nodes[i].stop(), 0);
    nodes[i] = await start(scope, name, current, current, { dir, listen, args });
    await untilLinked(nodes[i], ...nodes.filter((node) => node !== nodes[i]));
    await untilVoters(nodes, 3);
    await until('a key can be written', async () => (await nodes[i].cli(['kv', 'set', name, 'upgraded'])).code === 0);
  }
  await untilLimit(nodes, 71);
  // cedar has downloaded only its replicas, so the rest must come from the upgraded members.
  await Promise.all([0, 1].map((i) => consume(scope, nodes[2], nodes[i], stored[i])));
}

/** The current programs write all data. The members then return to `old`, and one is upgraded again. */
async function downgrade(scope, old) {
  const nodes = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => start(scope, name, current, current)));
  const [atlas, birch] = nodes;
  const install = async (node, version) => {
    await node.stopAndRestart({ samePort: true, program: version.firnd });
    node.cliOptions.client = version.firn;
    await untilLinked(node, ...nodes.filter((other) => other !== node));
    await until('a key can be written', async () => (await node.cli(['kv', 'set', node.name, 'restarted'])).code === 0);
  };
  const upload = async (query, body) => (await atlas.api('PUT', `/blobs?${query}`, { body, ...asOwner(atlas) })).hash;
  const listFiles = async (query = '') => (await atlas.api('GET', `/files${query}`, asOwner(atlas))).items.map(({ hash }) => hash);
  await formCluster(nodes);
  await untilVoters(nodes, 3);
  const stored = await produce(scope, atlas, []);
  await upload('tag=nightly&keep=tag', 'only a tag holds this');
  const notes = [await upload('name=notes', 'first'), await upload('name=notes', 'second')];

  for (const node of nodes) await install(node, old);
  await consume(scope, birch, atlas, stored);
  assert.equal(await atlas.output(['get', 'nightly', '-o', '-']), 'only a tag holds this');
  notes.push(await upload('name=notes', 'third'));
  assert.deepEqual((await listFiles()).filter((hash) => notes.includes(hash)).sort(), [...notes].sort());

  await install(atlas, current);
  assert.deepEqual((await listFiles('?versions=current')).filter((hash) => notes.includes(hash)), [notes[2]]);
}

// In scopes of their own: an upgraded node must stop before its predecessor's folder is removed.
describe('a mixed cluster', { concurrency: true }, () => {
  test('a leader of 0.3.0 works with current members, and through an upgrade', { skip: v030.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v030, v030)));
  test('a current leader works with members of 0.3.0, and through their upgrade', { skip: v030.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v030, current)));
  test('a leader of 0.4.0 works with current members and consumers, and through an upgrade', { skip: v040.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v040, v040)));
  test('a leader of 0.6.0 works with current members and consumers, and through an upgrade', { skip: v060.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v060, v060)));
  test('a leader of 0.7.0 works with current members and consumers, and through an upgrade', { skip: v070.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v070, v070)));
  test('a leader of 0.8.0 works with current members and consumers, and through an upgrade', { skip: v080.skip || lacking('sqlite3') },
    () => scoped((scope) => mixAndUpgrade(scope, v080, v080)));
  test('the members return to 0.7.0 without a restore', { skip: v070.skip || lacking('sqlite3') },
    () => scoped((scope) => downgrade(scope, v070)));
  test('the members return to 0.8.0 without a restore', { skip: v080.skip || lacking('sqlite3') },
    () => scoped((scope) => downgrade(scope, v080)));
});

// A cluster goes from the previous release to this version one node at a time, and loses nothing.
// It returns to that release from its backups.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { code } from './lib/cli.mjs';
import { admit, clusterOf, formCluster, startNode, untilLinked, untilVoters } from './lib/cluster.mjs';
import { configHelpers } from './lib/configs.mjs';
import { startInVain } from './lib/firnd.mjs';
import { lacking } from './lib/installed.mjs';
import { startOrigin } from './lib/origin.mjs';
import { asOwner, releasedPrograms } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { newPublisher } from './lib/signing.mjs';
import { hasFile, hasReplica } from './lib/stored.mjs';
import { until, untilEqual } from './lib/wait.mjs';

const old = releasedPrograms('0.9.0');
const current = { firnd: process.env.FIRND, firn: process.env.FIRN };

/** A node with the daemon of `version`. `settings` is the text of its configuration file. */
async function start(scope, name, version, { settings = '', args = [] } = {}) {
  const config = join(tempDir(scope), 'firn.yaml');
  writeFileSync(config, settings);
  const node = await startNode(scope, { name, program: version.firnd, discovery: ['exchange'], args: [`--config=${config}`, ...args] });
  node.cliOptions = { client: version.firn, env: { FIRN_DATA_DIR: node.dir } };
  return Object.assign(node, { name, config, programs: version });
}

/** Start the stopped `node` with the daemon of `version`, and operate it with the client of that version. */
function startAs(node, version) {
  node.programs = version;
  node.cliOptions.client = version.firn;
  return node.restart({ program: version.firnd, samePort: true, sameHttp: true });
}

/** Upgrade `node`, and wait until it works in the cluster of `members` again. */
async function install(node, members) {
  node.isRestarting = true;
  assert.equal(await node.stop(), 0);
  writeFileSync(node.config, ''); // the upgrade step for cluster.max_feature_level
  await startAs(node, current);
  node.isRestarting = false;
  await untilLinked(node, ...members.filter((member) => member !== node));
  await untilVoters([node, ...members], 3);
}

/** The commands for files need the client of the node's own version. All others run with that of `cliOptions`. */
const ownClient = (node) => node.programs.firn;

/** Store one of everything on `node`, under the node's name. `sign` has the options that sign.
 * Returns the contents, and the hash of the file, and the tickets of the folder and of a sent file. */
async function produce(scope, node, sign) {
  const { name } = node;
  const small = Buffer.from(name);
  const large = randomBytes(100_000);
  const disks = [Buffer.concat([large, Buffer.alloc(1 << 20)]), Buffer.concat([large, randomBytes(50_000)])];
  const cwd = configHelpers(scope).folderOf({
    [`${name}.bin`]: large, [`${name}/small`]: small, [`${name}/below/large`]: large,
  });
  const quiet = (...args) => node.output([...args, '-q'], { cwd, client: ownClient(node) });
  await quiet('add', name);
  const nameless = { file: await quiet('add', `${name}.bin`), folder: await quiet('ticket', name) };
  const sent = randomBytes(100_000);
  writeFileSync(join(cwd, `${name}.sent`), sent);
  const ticket = await quiet('send', `${name}.sent`);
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
  return { small, large, disks, sent, nameless, ticket };
}

/** `node` receives all that produce() has stored on `source`. Files have common names only among nodes of one version. */
async function consume(scope, node, source, { small, large, disks, sent, nameless, ticket }) {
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
  if (!source.isRestored) // a backup omits the audit log
    await untilGet(`/audit?node=${name}&action=putService`, ({ items }) => items.length > 0);
  assert.equal(JSON.parse(await node.output(['--node', name, 'node', '--json'])).id, source.id);

  const { hash } = await untilGet(`/images/${name}/1`, ({ channels }) => channels.includes('stable'));
  await until(`${node.name} has a replica`, () => hasReplica(node, { ref: `${name}:1`, hash, bytes: disks[0] }));
  await untilGet(`/images/${name}/2`);
  await untilGet(`/configs/${name}`);
  const words = node.programs === source.programs ? { file: `${name}.bin`, folder: name } : nameless;
  for (const args of [[words.file, '-o', `${name}.bin`], [words.folder], [ticket]])
    await node.succeed(['get', ...args], { cwd, client: ownClient(node) });
  for (const args of [['follow', name, 'applied', '--once'],
    ['images', 'get', `${name}:stable`, '-o', 'stable'], ['images', 'get', name, '-o', 'latest']])
    await node.succeed(args, { cwd });
  for (const [path, content] of Object.entries({
    [`${name}.bin`]: large, [`${name}/small`]: small, [`${name}/below/large`]: large, [`${name}.sent`]: sent,
    'applied/small': small, 'applied/below/large': large, stable: disks[0], latest: disks[1],
  })) assert.ok(readFileSync(join(cwd, path)).equals(content), path);
}

/** Writes through one node without interruption, and remembers what the node has acknowledged. */
class Writer {
  /** @type {Record<string, string>} */
  acknowledged = {};
  #unexpected = [];
  #isStopped = false;
  #done;

  /** `kind` is key, entry or file. */
  constructor(scope, node, kind) {
    Object.assign(this, { node, kind, prefix: `written-${node.name}-` });
    this.#done = this.#run();
    scope.after(() => this.stop());
  }

  get count() {
    return Object.keys(this.acknowledged).length;
  }

  async #run() {
    const path = { key: '/cluster/kv/', entry: '/docs/metadata/entries/', file: '/blobs?name=' }[this.kind];
    for (let i = 0; !this.#isStopped; i++) {
      const [name, body] = [this.prefix + i, randomBytes(this.kind === 'file' ? 10_000 : 10).toString('hex')];
      const wasRestarting = this.node.isRestarting;
      try {
        await this.node.api('PUT', path + name, { body });
        this.acknowledged[name] = body;
      } catch (error) {
        // The restart of another node can interrupt only the write of a key, during an election.
        const isElection = this.kind === 'key' && error.status >= 503;
        if (!wasRestarting && !this.node.isRestarting && !isElection) this.#unexpected.push(error.message);
      }
      await sleep(this.kind === 'file' ? 500 : 100); // limits the amount of data
    }
  }

  async untilMore() {
    const { count } = this;
    await until(`${this.node.name} has acknowledged more writes (${this.kind})`, () => this.count >= count + 3);
  }

  stop() {
    this.#isStopped = true;
    return this.#done;
  }

  async #readAll(reader) {
    const values = {};
    if (this.kind === 'file') {
      for (const name in this.acknowledged) {
        // A consumer's names stay on that node.
        const path = this.node.isConsumer ? `/blobs/${(await this.node.api('GET', `/resolve?what=${name}`)).matches[0].hash}?fetch=peers`
          : `/files/${name}`;
        values[name] = String(await reader.api('GET', path));
      }
      return values;
    }
    const path = this.kind === 'key' ? '/cluster/kv?' : '/docs/metadata/entries?values=true&';
    for (let cursor = ''; cursor !== null;) {
      const { items, next } = await reader.api('GET', `${path}prefix=${this.prefix}&limit=1000${cursor}`);
      for (const { key, value } of items) if (key in this.acknowledged) values[key] = value;
      cursor = next && `&cursor=${encodeURIComponent(next)}`;
    }
    return values;
  }

  /** After stop(): each of `readers` has every acknowledged write. */
  async check(readers) {
    assert.deepEqual(this.#unexpected, []);
    for (const reader of readers) await untilEqual(() => this.#readAll(reader), this.acknowledged);
  }
}

/** A mixed cluster exchanges every kind of data, and a shared setting, in both directions. */
async function exchange(scope, pair, nodes, sign) {
  const stored = await Promise.all(pair.map((node) => produce(scope, node, sign)));
  await Promise.all([0, 1].map((i) => consume(scope, pair[1 - i], pair[i], stored[i])));
  for (const [i, member] of pair.entries()) {
    await member.succeed(['config', 'set', '--all', `limits.upload=${70 + i}MiB`]);
    for (const node of nodes) await untilEqual(async () => (await node.api('GET', '/limits')).upload_bytes_per_s, (70 + i) << 20);
  }
  return stored;
}

/** The cluster's list on `node` has the files that produce() has stored on `sources`, and no others of its kind. */
function untilListed(node, ...sources) {
  const names = async () => (await node.api('GET', '/files?limit=1000')).items.map(({ name }) => name);
  return untilEqual(async () => (await names()).filter((name) => !name.startsWith('written-')),
    sources.flatMap(({ name }) => [name, `${name}.bin`, `${name}.sent`]));
}

/** The current client refuses the commands for files on a `node` of the previous release, and states why. */
async function refuseFiles(scope, node) {
  const options = { cwd: configHelpers(scope).folderOf({ refused: 'content' }), client: current.firn };
  const cause = /The node is too old for this command.*\n *Upgrade the node/;
  for (const command of ['add', 'send']) await node.fails([command, 'refused'], code.failed, cause, options);
  for (const command of ['get', 'ticket', 'rm']) await node.fails([command, `${node.name}.bin`], code.usage, cause, options);
  await node.fails(['ls'], code.usage, cause, options);
}

/** `settings` are those of every node before its upgrade, and `level` is the cluster's feature level with them. */
async function upgrade(scope, { settings, level }) {
  const publisher = newPublisher(scope);
  const sign = ['--sign', publisher.file];
  const startOld = (name, ...args) => start(scope, name, old, { settings, args: [`--trust.publishers=${publisher.entry()}`, ...args] });
  const members = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => startOld(name)));
  const consumers = await Promise.all(['hazel', 'ivy'].map((name) => startOld(name, '--node.labels=role=host')));
  const nodes = [...members, ...consumers];
  const [atlas, birch, cedar, hazel, ivy] = nodes;
  await formCluster(members);
  for (const consumer of consumers) {
    await admit(atlas, consumer, '--consumer');
    consumer.isConsumer = true;
  }
  await untilVoters(nodes, 3);
  const levels = () => Promise.all(nodes.map(async (node) => (await clusterOf(node)).feature_level.current));
  await untilEqual(levels, nodes.map(() => level));

  let version = 0;
  async function release(member) {
    const bytes = randomBytes(100_000);
    const image = JSON.parse(await member.output(['images', 'add', `web:${++version}`, '-', '--json', ...sign], { input: bytes }));
    await member.succeed(['images', 'promote', `web:${version}`, 'stable', '--wait', '--timeout', '90s', ...sign]);
    for (const consumer of consumers) {
      assert.ok(hasFile(consumer, { hash: image.hash, bytes }), `${consumer.name} has web:${version}`);
      assert.equal((await consumer.api('GET', '/images/web/stable')).version, String(version));
    }
  }
  await atlas.succeed(['images', 'rollout', 'web:stable', '--where', 'role=host']);
  await release(atlas);
  const before = await produce(scope, cedar, sign);

  const writers = [...members.flatMap((node) => ['key', 'entry'].map((kind) => new Writer(scope, node, kind))),
    ...nodes.map((node) => new Writer(scope, node, 'file'))];
  async function upgradeInTurn(...turn) {
    for (const node of turn) {
      await install(node, members);
      await Promise.all(writers.map((writer) => writer.untilMore()));
    }
  }
  await upgradeInTurn(birch);
  await untilEqual(levels, nodes.map(() => 6));
  await upgradeInTurn(hazel);

  // Half-way, the previous client operates the upgraded birch, and the current client operates atlas.
  [atlas.cliOptions.client, birch.cliOptions.client] = [current.firn, old.firn];
  const [ofAtlas, ofBirch] = await exchange(scope, [atlas, birch], nodes, sign);
  for (const member of [birch, atlas]) await release(member);
  await refuseFiles(scope, cedar);

  // No other member can confirm the list of the first upgraded one.
  const ownFile = ['get', 'birch.bin', '-o', '-'];
  await birch.fails(ownFile, code.failed, /No other member responds[^]*--local/, { client: current.firn });
  assert.ok((await birch.succeed([...ownFile, '--local'], { client: current.firn })).bytes.equals(ofBirch.large));

  // A member's names enter the list when that member is upgraded.
  await untilListed(hazel, birch);
  await upgradeInTurn(atlas);
  for (const member of [atlas, birch]) await untilListed(member, atlas, birch);
  await upgradeInTurn(cedar, ivy);
  for (const node of nodes) await untilListed(node, ...members);
  for (const node of nodes) node.cliOptions.client = current.firn;
  await release(cedar);
  await Promise.all(writers.map((writer) => writer.stop()));
  for (const writer of writers) await writer.check(writer.kind === 'file' ? [writer.node === atlas ? ivy : atlas] : nodes);
  await Promise.all([consume(scope, atlas, cedar, before), consume(scope, cedar, atlas, ofAtlas), consume(scope, cedar, birch, ofBirch)]);
}

/** The procedure of docs/upgrade.md: upgraded members return to the previous release from their backups. */
async function goBack(scope) {
  const members = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => start(scope, name, old)));
  const [atlas, birch, cedar] = members;
  await formCluster(members);
  await untilVoters(members, 3);
  const stored = await produce(scope, atlas, []);
  const backups = tempDir(scope);
  for (const node of members) await node.succeed(['backup', join(backups, node.name)]);

  async function stopAndRestore(node) {
    assert.equal(await node.stop(), 0);
    const { code: exit, text } = await startInVain(node.dir, old.firnd);
    assert.notEqual(exit, 0);
    assert.match(text, /written by version \S+ \(database layout \d+; this program supports layouts up to 7\); install that version/);
    await node.succeed(['restore', join(backups, node.name), '--data-dir', node.dir]);
    node.isRestored = true;
  }

  // A single member needs no recovery, and receives the later keys from the others.
  await install(cedar, members);
  await cedar.succeed(['kv', 'set', 'kept', 'by the majority']);
  await stopAndRestore(cedar);
  await startAs(cedar, old);
  await untilVoters(members, 3);
  await untilEqual(async () => (await cedar.cli(['kv', 'get', 'kept', '--local'])).out.trim(), 'by the majority');

  for (const node of members) await install(node, members);
  await birch.succeed(['kv', 'set', 'later', 'discarded']);
  await birch.api('PUT', '/files/later', { body: 'discarded' });
  await Promise.all(members.map(stopAndRestore));
  await Promise.all(members.map((node) => startAs(node, old)));
  await untilLinked(atlas, birch, cedar);
  await atlas.succeed(['cluster', 'recover', '--yes']);
  await untilVoters(members, 3);
  await consume(scope, birch, atlas, stored);
  for (const args of [['kv', 'get', 'later'], ['get', 'later', '-o', '-']]) await birch.fails(args, code.notFound, /later/);
  await birch.succeed(['kv', 'set', 'later', 'again']);
}

describe('one node at a time', { skip: old.skip || lacking('sqlite3') }, () => {
  test('three members and two consumers are upgraded under writes and releases',
    () => scoped((scope) => upgrade(scope, { level: 6 })));
  test('so is a cluster that was held at feature level 4',
    () => scoped((scope) => upgrade(scope, { settings: 'cluster.max_feature_level: 4\n', level: 4 })));
  test('the members return to the previous release from their backups', () => scoped(goBack));
});

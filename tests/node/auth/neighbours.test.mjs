// What a node on the local network can do to a node without a cluster.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { untilLinked } from '../lib/cluster.mjs';
import { pattern, writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { unpackReleased } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { hasReplica, sql, storedEntries } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const MB = 1_000_000;

const startNode = (t, name, { args = [], ...options } = {}) => Firnd.start(t,
  { cluster: '', args: [`--node.name=${name}`, '--images.grace=1s', ...args], ...options });

async function link(me, other) {
  await other.connect(me.peer);
  await untilLinked(me, other);
}

async function startNeighbours(t, mine, others) {
  const nodes = await Promise.all([startNode(t, 'me', mine), startNode(t, 'other', others)]);
  await link(...nodes);
  return nodes;
}

const modeOf = (...path) => statSync(join(...path)).mode & 0o7777;
const tree = (dir) => readdirSync(dir, { recursive: true }).sort();

describe('firn get NAME', { concurrency: 2 }, () => {
  test('a download from a neighbour stays below NAME and reports its source', async (t) => {
    const [me, other] = await startNeighbours(t);
    const from = writeFiles(tempDir(t), { '.ssh/keys': 'k', '.profile': 'p' });
    chmodSync(join(from, '.ssh'), 0o777);
    chmodSync(join(from, '.profile'), 0o6777);
    await other.succeed(['send', '--tag', 'report.pdf', '.ssh', '.profile'], { cwd: from });
    const cwd = tempDir(t);
    mkdirSync(join(cwd, '.ssh'), 0o700);

    // In the second round, the node already has the collection.
    for (let i = 0; i < 2; i++) {
      const { err } = await me.succeed(['get', 'report.pdf'], { cwd });
      assert.match(err, new RegExp(`comes from other \\(${other.id.slice(0, 10)}\\)`));
      assert.deepEqual(tree(cwd),
        ['.ssh', 'report.pdf', 'report.pdf/.profile', 'report.pdf/.ssh', 'report.pdf/.ssh/keys']);
    }
    assert.equal(modeOf(cwd, '.ssh'), 0o700);
    assert.equal(modeOf(cwd, 'report.pdf/.ssh'), 0o777 & ~process.umask());
    assert.equal(modeOf(cwd, 'report.pdf/.profile'), 0o777 & ~process.umask());

    await me.succeed(['get', 'report.pdf', '-o', 'chosen'], { cwd });
    assert.deepEqual(readdirSync(join(cwd, 'chosen')).sort(), ['.profile', '.ssh']);

    writeFiles(cwd, { 'chosen/.ssh/mine': 'm' });
    await me.fails(['get', '--delete', 'report.pdf', '-o', 'chosen'], 2, /--delete is refused/, { cwd });
    assert.deepEqual(readdirSync(join(cwd, 'chosen/.ssh')).sort(), ['keys', 'mine']);
  });

  test('a single top-level entry NAME is written directly, without links to its siblings',
    async (t) => {
      const [me, other] = await startNeighbours(t);
      const from = writeFiles(tempDir(t), { 'photos/a': 'a', 'note.txt': 'n' });
      symlinkSync('a', join(from, 'photos/inside'));
      await other.succeed(['send', '--tag', 'note.txt', 'note.txt'], { cwd: from });
      const { hash } = await other.addBytes(Buffer.from('a'));
      const offer = (name, entries) =>
        other.api('POST', `/collections?name=${name}`, { json: { entries } });
      await offer('photos', [{ path: 'photos/a', hash },
        { path: 'photos/inside', kind: 'link', target: 'a' },
        { path: 'photos/outside', kind: 'link', target: '../secret' }]);
      await offer('alias', [{ path: 'alias', kind: 'link', target: 'secret' }]);
      const cwd = writeFiles(tempDir(t), { secret: 's' });

      await me.succeed(['get', 'note.txt'], { cwd });
      await me.succeed(['get', 'alias'], { cwd });
      // The node must not have adopted the name.
      await me.succeed(['get', 'alias'], { cwd });
      await me.fails(['get', 'photos'], code.failed, /photos\/outside: the link points outside/,
        { cwd });
      assert.deepEqual(tree(cwd),
        ['alias', 'alias/alias', 'note.txt', 'photos', 'photos/a', 'photos/inside', 'secret']);
    });

  test('existing files keep their modes and times without --force', async (t) => {
    const [me, other] = await startNeighbours(t);
    const [from, cwd] = [writeFiles(tempDir(t), { 'd/same': 's', 'd/new': 'n' }), writeFiles(tempDir(t), { 'd/same': 's' })];
    chmodSync(join(from, 'd'), 0o755);
    chmodSync(join(from, 'd/same'), 0o755);
    utimesSync(join(from, 'd/same'), 1000, 1000);
    chmodSync(join(cwd, 'd'), 0o700);
    chmodSync(join(cwd, 'd/same'), 0o600);
    const { out } = await other.succeed(['send', '-q', '--times', '--tag', 'd', 'd'], { cwd: from });
    const modes = () => [modeOf(cwd, 'd'), modeOf(cwd, 'd/same')];

    await me.succeed(['get', 'd'], { cwd });
    assert.deepEqual(modes(), [0o700, 0o600]);
    assert.notEqual(statSync(join(cwd, 'd/same')).mtimeMs, 1_000_000);
    await me.succeed(['get', out.trim()], { cwd });
    assert.deepEqual(modes(), [0o700, 0o600]);
    await me.succeed(['get', '--force', out.trim()], { cwd });
    assert.deepEqual(modes(), [0o755, 0o755]);
  });

  test('a neighbour cannot choose the file name for a hash, and images add reports the source', async (t) => {
    const [me, other] = await startNeighbours(t);
    const { hash } = await other.api('POST', '/blobs?name=.profile', { body: Buffer.from('p') });
    const cwd = tempDir(t);
    for (let i = 0; i < 2; i++) {
      await me.terminal(['get', hash], { cwd });
    }
    assert.deepEqual(tree(cwd), [hash.slice(0, 16)]);
    assert.match((await me.succeed(['images', 'add', 'x:1', '.profile'], { cwd })).err,
      /comes from other/);
  });
});

async function addImage(node, ref, size = 100_000) {
  const bytes = randomBytes(size);
  const { out } = await node.succeed(['images', 'add', ref, '-', '--json'], { input: bytes });
  return { ref, bytes, hash: JSON.parse(out).hash };
}

const refs = async (node) =>
  (await node.api('GET', '/images')).items.map(({ name, version }) => `${name}:${version}`);
const untilListed = (node, ref) => until(`${ref} is listed`, async () => (await refs(node)).includes(ref));
const untilKept = (node, image) => until(`${image.ref} is kept`, () => hasReplica(node, image));
const untilRefused = (node, ref) => until(`${ref} is refused`,
  () => node.log.includes(`image ${ref}: this node refuses the replica`));
const tagsOnDisk = async (node) => (await sql(node, 'SELECT name FROM tags')).flat().sort();
const writeEntry = (node, key, value) => node.api('PUT',
  `/docs/image-catalogue/entries/${encodeURIComponent(key)}`, { body: Buffer.from(JSON.stringify(value)) });

/** Adds an image on `other` and waits until `me` has a replica. */
async function pushImage(me, other, ref, size) {
  const image = await addImage(other, ref, size);
  await other.succeed(['images', 'copies', ref, 'all']);
  await untilKept(me, image);
  return image;
}

/** Returns when `me` has acted on everything that `other` has written so far. */
async function settle(me, other) {
  const marker = await pushImage(me, other, 'marker:1', 20_000);
  await other.succeed(['images', 'rm', marker.ref]);
  await until('the marker is released', async () => !await hasReplica(me, marker));
}

describe('images', { concurrency: 4 }, () => {
  test('a neighbour cannot remove or replace an image, also after a restart', { skip: lacking('sqlite3') }, async (t) => {
    const [me, other] = await startNeighbours(t);
    const image = await addImage(me, 'x:1');
    await me.succeed(['images', 'promote', 'x:1', 'stable']);
    await until('the neighbour has the channel',
      async () => (await other.call('GET', '/api/v1/images/x/stable')).status === 200);
    await other.succeed(['images', 'rm', 'x:1']);
    const { hash } = await other.addBytes(randomBytes(10));
    await writeEntry(other, `image/x/1/${hash}/`,
      { size: 10, format: 'raw', added: '2000-01-01T00:00:00.000Z' });
    const assertIntact = async () => {
      await settle(me, other);
      assert.ok(await hasReplica(me, image));
      for (const word of ['1', 'stable']) {
        assert.equal((await me.api('GET', `/images/x/${word}`)).hash, image.hash);
      }
    };
    await assertIntact();
    await me.killAndRestart({ samePort: true });
    await link(me, other);
    await assertIntact();

    await me.succeed(['images', 'rm', 'x:1']);
    assert.deepEqual(await refs(me), []);
    await until('its owner has removed it', async () => !await hasReplica(me, image));
  });

  test('a policy of a neighbour does not move a replica away', { skip: lacking('sqlite3') }, async (t) => {
    const [me, other] = await startNeighbours(t, {}, { args: ['--node.labels=site=there'] });
    const own = await addImage(me, 'x:1');
    const guest = await pushImage(me, other, 'y:1');
    await untilListed(other, 'x:1');
    await other.succeed(['images', 'copies', 'x:1', '1', '--where', 'site=there']);
    await untilKept(other, own);
    await settle(me, other);
    await other.succeed(['images', 'copies', 'y:1', '1', '--where', 'site=there']);
    await until('the later surplus is released', async () => !await hasReplica(me, guest));
    assert.ok(await hasReplica(me, own));
    assert.match((await me.succeed(['images', 'copies', 'x:1'])).out, /^me\tyes\t.*its own replica/m);
  });

  test('replicas for neighbours take at most half of the space', { skip: lacking('sqlite3') }, async (t) => {
    const [me, other] = await startNeighbours(t, { args: [`--store.quota=${10 * MB}`] });
    const first = await pushImage(me, other, 'a:1', 3 * MB);
    // Neither a restart nor a false size resets the space that the node has granted to
    // neighbours.
    await writeEntry(other, `image/a/1/${first.hash}/`, { size: 1, format: 'raw' });
    await me.stop();
    const bytes = randomBytes(3 * MB);
    const second = { ref: 'b:1', bytes, hash: (await other.addBytes(bytes)).hash };
    await writeEntry(other, `image/b/1/${second.hash}/`, { size: 1, format: 'raw' });
    await other.succeed(['images', 'copies', 'b:1', 'all']);
    await me.restart({ samePort: true });
    await link(me, other);
    await untilRefused(me, 'b:1');
    assert.deepEqual(await tagsOnDisk(me), ['image:a:1']);
    assert.match((await me.succeed(['images', 'copies', 'b:1'])).out, /^me\tno\t.*half of its space/m);

    // A lease does not keep the removed image either.
    await other.api('GET', '/images/a/1/disk');
    await other.succeed(['images', 'rm', 'a:1']);
    await untilKept(me, second);
    assert.deepEqual(await tagsOnDisk(me), ['image:b:1']);

    const third = await addImage(other, 'c:1', 3 * MB);
    await other.succeed(['images', 'copies', 'c:1', 'all']);
    await untilRefused(me, 'c:1');
    await me.succeed(['images', 'copies', 'c:1', 'all']);
    await untilKept(me, third);
  });

  test('cluster new keeps only the images of this node', { skip: lacking('sqlite3') }, async (t) => {
    const [me, other] = await startNeighbours(t);
    const own = await addImage(me, 'x:1');
    await untilListed(other, 'x:1');
    await other.succeed(['images', 'rm', 'x:1']);
    const guest = await pushImage(me, other, 'y:1');
    await me.succeed(['cluster', 'new', '-q']);
    assert.deepEqual(await refs(me), ['x:1']);
    await me.stopAndRestart();
    await until('the replica is counted',
      async () => (await me.api('GET', '/images/x/1/placement')).online === 1);
    const keys = (await storedEntries(me, 'image-catalogue')).map(({ key }) => `${key}`);
    assert.deepEqual(keys.filter((key) => key.includes('/y/') || key.includes(other.id)), []);
    assert.ok(await hasReplica(me, own) && await hasReplica(me, guest));
  });

  test('a neighbour cannot release the replica of a former cluster', { skip: lacking('sqlite3') }, async (t) => {
    const [me, other] = await Promise.all([startNode(t, 'me'), startNode(t, 'other')]);
    await me.succeed(['cluster', 'new', '-q']);
    const image = await addImage(me, 'x:1');
    await me.succeed(['cluster', 'leave']);
    await link(me, other);
    await other.succeed(['images', 'add', 'x:1', '-'], { input: image.bytes });
    await until('the neighbour counts both replicas',
      async () => (await other.api('GET', '/images/x/1/placement')).online === 2);
    await other.succeed(['images', 'rm', 'x:1']);
    await settle(me, other);
    await me.stopAndRestart({ samePort: true });
    await link(me, other);
    await settle(me, other);
    assert.ok(await hasReplica(me, image));
  });

  // x:1 belongs to me, and y:1 is a replica for the neighbour, which takes more than half of the quota.
  test('the data of 0.2.0 is protected, and its replicas stay', { skip: lacking('sqlite3') }, async (t) => {
    const top = unpackReleased(tempDir(t), '0.2.0', 'neighbours');
    const [me, other] = await startNeighbours(t,
      { dir: join(top, 'me'), args: [`--store.quota=${10 * MB}`] }, { dir: join(top, 'other') });
    const stored = async (name, size) =>
      ({ ref: `${name}:1`, bytes: pattern(size), hash: (await me.api('GET', `/images/${name}/1`)).hash });
    const [own, guest] = [await stored('x', 100_000), await stored('y', 6 * MB)];
    await other.succeed(['images', 'rm', 'x:1']);
    await addImage(other, 'z:1');
    await other.succeed(['images', 'copies', 'z:1', 'all']);
    await untilRefused(me, 'z:1');
    assert.deepEqual(await refs(me), ['x:1', 'y:1', 'z:1']);
    assert.ok(await hasReplica(me, own) && await hasReplica(me, guest));
  });
});

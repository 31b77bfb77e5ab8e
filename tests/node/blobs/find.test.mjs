// Finding the blobs of other nodes by hash, and their files by name, which only members of the cluster may do.
// A remote client adds them to full members, and a consumer looks for them.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, program } from '../lib/cli.mjs';
import { startNode, startNodes, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
let here;
let attic;
let cellar;
let remotes;

const add = async (node, content, query) =>
  (await (remotes.get(node) ?? node).api('POST', `/blobs?${query}`, { body: content })).hash;
const find = (node, what) =>
  node.api('GET', `/resolve?what=${encodeURIComponent(what)}&peers=true`);

before(async () => {
  const site = await Deployment.start(scope, { consumers: ['here'] });
  [here] = site.consumers;
  [attic, cellar] = site.members;
  remotes = new Map(site.members.map((node) => [node, site.remote(node)]));
  await untilLinked(here, attic, cellar);
});

test('the hash of a blob on another node gives its name and a holder', async () => {
  const hash = await add(attic, 'a disk', 'name=disk%20%C3%BC.img&keep=cache');
  const { level, matches } = await find(here, hash);
  assert.equal(level, 'hash');
  assert.deepEqual(matches, [{
    hash, format: 'raw', size: 6, state: 'absent', held_bytes: 0, allocated_bytes: 0, tags: [],
    names: ['disk ü.img'], added: null, peers: [attic.peer],
  }]);
  await here.fetch({ hash, peers: matches[0].peers });
  assert.equal((await find(here, hash)).matches[0].state, 'complete');
});

test('a file keeps its name when it is fetched by its hash', async () => {
  const hash = await add(cellar, noise(4_000_000), 'name=Grüße%202026.odt');
  // A transfer does not wait for the name, so a fast one may end without it.
  const { id } = await here.startTransfer({ hash, peers: [cellar.peer], max_bps: 50_000 });
  await until('the transfer has the name', async () => (await here.transfer(id)).name);
  await here.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  assert.equal((await here.ended(id)).name, 'Grüße 2026.odt');
  await until('the file has the name too', async () =>
    (await here.status(hash)).names[0] === 'Grüße 2026.odt');
  const { items } = await cellar.api('GET', '/transfers?direction=upload');
  assert.equal(items.find((u) => u.hash === hash).name, 'Grüße 2026.odt');
});

test('a file gets its name even if the transfer ends first', async () => {
  const hash = await add(cellar, 'bytes under a name', 'name=small.txt');
  await here.fetch({ hash, peers: [cellar.peer] });
  await until('the file has the name', async () =>
    (await here.status(hash)).names[0] === 'small.txt');
});

test('a collection is found and reported as a collection', async () => {
  const file = await add(attic, 'a photo', 'keep=cache');
  const { hash } = await attic.api('POST', '/collections?name=photos',
    { json: { entries: [{ path: 'photos/1.jpg', hash: file }] } });
  const { matches } = await find(here, hash);
  assert.deepEqual(matches.map((match) => [match.hash, match.format]), [[hash, 'hash_seq']]);
});

test('a name is resolved only on the node itself', async () => {
  await add(attic, 'theirs', 'name=mine.txt');
  assert.deepEqual(await find(here, 'mine.txt'), { what: 'mine.txt', level: null, matches: [] });
  const mine = await add(here, 'mine', 'name=mine.txt');
  const { level, matches } = await find(here, 'mine.txt');
  assert.equal(level, 'name');
  assert.deepEqual(matches.map((match) => match.hash), [mine]);
});

test('a node without the secret finds nothing, and is not queried', async (t) => {
  const [asker, holder] = await startWithSecret(t, 'asker', 'holder');
  const stranger = await startNode(t);
  for (const node of [holder, stranger]) await asker.connect(node.peer);
  await stranger.connect(holder.peer);
  await untilLinked(asker, holder);
  const secret = await add(holder, 'private', 'name=private.txt&keep=cache');
  const bait = await add(stranger, 'bait', 'name=bait.txt');
  const namesOf = async (node, hash) => (await find(node, hash)).matches[0].names;
  assert.ok(await stranger.isConnectedTo(holder.id));
  assert.deepEqual([await namesOf(asker, secret), await namesOf(stranger, secret), await namesOf(asker, bait)], [['private.txt'], [], []]);
});

test('firn get writes a file of another node under the name that was typed', async (t) => {
  const cwd = tempDir(t);
  await add(attic, 'a plan', 'name=plan.txt');
  await add(attic, 'a plan', 'name=.profile');
  await here.succeed(['get', 'plan.txt'], { cwd });
  assert.deepEqual(readdirSync(cwd), ['plan.txt']);
  assert.equal(readFileSync(join(cwd, 'plan.txt'), 'utf8'), 'a plan');

  await add(cellar, 'a list', 'name=list.txt');
  await here.succeed(['get', 'list.txt', '-o', 'other.txt'], { cwd });
  assert.equal(readFileSync(join(cwd, 'other.txt'), 'utf8'), 'a list');
  assert.equal((await here.cli(['get', 'nowhere.txt'], { cwd })).code, code.notFound);
});

test('firn get writes a folder of another node', async (t) => {
  const cwd = tempDir(t);
  const file = await add(cellar, 'a song', 'keep=cache');
  await cellar.api('POST', '/collections?name=music',
    { json: { entries: [{ path: 'music/1.ogg', hash: file }] } });
  await here.succeed(['get', 'music'], { cwd });
  assert.equal(readFileSync(join(cwd, 'music', '1.ogg'), 'utf8'), 'a song');
});

test('without a cluster, a name is not searched on linked nodes', async (t) => {
  const [asker, holder] = await startNodes(t, ['asker', 'holder']);
  await asker.connect(holder.peer);
  await holder.ticket(await add(holder, 'a plan', 'name=plan.txt&tag=plan'));
  for (const what of ['plan.txt', 'plan'])
    assert.deepEqual(await find(asker, what), { what, level: null, matches: [] });
  await asker.fails(['get', 'plan.txt'], code.notFound, /name/, { cwd: tempDir(t) });
});

/** A member, and two others that are linked to it. */
async function startMembers(t) {
  const [asker, left, right] = await startWithSecret(t, 'asker', 'left', 'right');
  for (const node of [left, right]) await asker.connect(node.peer);
  await untilLinked(asker, left, right);
  return { asker, left, right };
}

test('the list of peers says that a node has stopped, until that node is back', async (t) => {
  const [asker, left] = await startNodes(t, ['asker', 'left']);
  await asker.connect(left.peer);
  await left.stop();
  await until('the link has ended', async () => !await asker.isConnectedTo(left.id));
  assert.match((await asker.terminal(['peers'], { columns: 200 })).screen, /^left .*the node is stopping/m);
  await left.restart({ samePort: true });
  await asker.connect(left.peer);
  assert.doesNotMatch((await asker.terminal(['peers'], { columns: 200 })).screen, /stopping/);
});

test('in a script, the hash of a folder stands for its files', async (t) => {
  const cwd = tempDir(t);
  const { asker, left } = await startMembers(t);
  const read = (path) => readFileSync(join(cwd, path), 'utf8');
  const collect = async (path, text) => (await left.api('POST', '/collections?name=book',
    { json: { entries: [{ path, hash: await add(left, text, 'keep=cache') }, { path: 'book/empty', kind: 'folder' }] } })).hash;
  const hash = await collect('book/1.txt', 'one');
  // The node then has the list, but not as a folder.
  await asker.api('GET', `/blobs/${hash}?fetch=peers`);
  await asker.fails(['get', hash], code.usage, /-o FOLDER/, { cwd });
  await asker.succeed(['get', hash, '-o', 'one'], { cwd });
  assert.equal(read('one/book/1.txt'), 'one');
  await asker.succeed(['get', hash, '--sequence', '-o', 'list'], { cwd });
  assert.equal(readFileSync(join(cwd, 'list')).length, 64);

  const kept = await collect('book/2.txt', 'two');
  await asker.succeed(['get', '--keep', kept]);
  assert.equal((await asker.api('GET', `/blobs/${kept}/file`)).held_bytes, 3);

  writeFileSync(join(cwd, 'page'), 'x'.repeat(64));
  const sent = JSON.parse(await left.output(['send', '--json', 'page'], { cwd }));
  await asker.succeed(['get', '--keep', sent.ticket, '-o', 'copy'], { cwd });
  assert.equal(read('copy'), read('page'));
  assert.equal((await asker.api('GET', `/blobs/${sent.hash}/file`)).cached, false);
  assert.equal(await asker.output(['get', sent.hash]), read('page'));
});

test('firn get writes a folder with an outdated name when given its hash', async (t) => {
  const cwd = tempDir(t);
  const { asker, left, right } = await startMembers(t);
  const env = { FIRN_URL: asker.url('') };
  const file = await add(left, 'a page', 'keep=cache');
  const { hash } = await left.api('POST', '/collections?name=book',
    { json: { entries: [{ path: 'book/1.txt', hash: file }] } });
  await add(right, 'another book', 'name=book');
  await asker.succeed(['get', 'book'], { cwd });
  assert.equal(readFileSync(join(cwd, 'book'), 'utf8'), 'another book');
  for (const args of [[hash], ['--sequence', hash]]) {
    const dir = tempDir(t);
    const got = await onTerminal([program, 'get', ...args], { cwd: dir, env });
    assert.equal(got.code, code.ok, got.screen);
    const page = readdirSync(dir, { recursive: true }).find((path) => path.endsWith('book/1.txt'));
    assert.equal(readFileSync(join(dir, page), 'utf8'), 'a page');
  }
});

test('a failed download of a folder does not turn its name into that of a file', async (t) => {
  const cwd = tempDir(t);
  mkdirSync(join(cwd, 'album'));
  for (const name of ['album/1.txt', 'album/2.txt', 'file']) writeFileSync(join(cwd, name), name);
  await remotes.get(attic).succeed(['add', 'album'], { cwd });
  assert.notEqual((await here.cli(['get', 'album', '-o', 'file'], { cwd })).code, code.ok);

  await here.succeed(['get', 'album', '-o', 'copy'], { cwd });
  assert.equal(readFileSync(join(cwd, 'copy/album/1.txt'), 'utf8'), 'album/1.txt');
  await until('the complete folder has its name', async () =>
    (await here.api('GET', '/resolve?what=album')).matches[0]?.format === 'hash_seq');
});

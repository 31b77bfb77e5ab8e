// A document behaves as a map, although iroh's protocol lets an entry remove longer keys.
// SEED and ROUNDS select other and longer runs of the comparison with a model.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { random } from '../lib/content.mjs';
import { arrives, FirnDoc, IrohDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { AFTER_RECORDING, clockAt, unpackReleased } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sql, untilDeleted } from '../lib/stored.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const SEED = Number(process.env.SEED ?? 1);
const ROUNDS = Number(process.env.ROUNDS ?? 4);
const KEYS = ['h', 'h1', 'h10', 'h100', 'h101', 'h11', 'h2', 'h2/', 'h2/a', 'h20', 'i'];

const list = async (doc, query = '') =>
  (await doc.node.api('GET', `/docs/${doc.name}/entries?values=true${query}`)).items;
const values = async (doc, query) => Object.fromEntries((await list(doc, query)).map((e) => [e.key, e.value]));
const postLines = (doc, lines, query = '') =>
  doc.node.call('POST', `${doc.path}/entries${query}`, { body: JSON.stringify(lines) });

const prune = (node, more) => node.api('POST', '/storage/prune', { json: { superseded: true, fold: true, ...more } });
/** The number of stored entries with this prefix, including tombstones. */
const countStored = async ({ node, name }, prefix) => (await sql(node, `SELECT count(*) FROM doc_entries JOIN docs USING (doc)
  WHERE name = ? AND cast(key AS text) GLOB ?`, name, `${prefix}*`))[0][0];

/** Apply a line of an import to `view`, and its effect to `merged` and to `own`, which is the map of its
 * author. Returns the status of that request. */
function applyLine({ key, value, prefix }, view, merged, own) {
  const isNew = !(key in view);
  const namedIn = (map) => Object.keys(map).filter((each) => (prefix ? each.startsWith(key) : each === key));
  const named = namedIn(view);
  // An author also withdraws its own values of keys that another author has deleted.
  const withdrawn = namedIn(own);
  for (const each of withdrawn) delete own[each];
  for (const map of [view, merged, own]) {
    for (const each of named) delete map[each];
    if (value) map[key] = value;
  }
  if (value) return isNew ? 201 : 200;
  return named.length + withdrawn.length > 0 ? 204 : 404;
}

test(`three writers agree with a map through partitions, restarts and folds (seed ${SEED})`,
  { skip: lacking('sqlite3') }, async (t) => {
  const next = random(SEED);
  const pick = (items) => items[Math.floor(next() * items.length)];
  const [guestNode, ...nodes] = await Promise.all([0, 1, 2, 3].map(() => Firnd.start(t)));
  const writers = [await FirnDoc.create(nodes[0], 'map')];
  const ticket = await writers[0].share('write');
  for (const node of nodes.slice(1)) writers.push(await FirnDoc.join(node, ticket, 'map'));
  const iroh = await Iroh035.start(t, { docs: true });
  const stock = await IrohDoc.join(iroh, ticket);
  const byAuthor = new Map(writers.map((doc) => [doc, {}]));
  const merged = {};
  const timestamps = new Map();
  let serial = 0;

  const drawValue = () => `v${serial}`.padEnd(2 + serial++, '.'); // each has another size
  const drawLine = () => ({ key: pick(KEYS), prefix: next() < 0.2,
    ...next() < 0.7 ? { value: drawValue() } : { delete: true } });
  const sync = (doc, node) => until('the sync succeeds', () => doc.sync(node.peer).then(() => true, () => false));

  async function check(doc, view) {
    await untilEqual(() => values(doc), view);
    const { keys, value_bytes: bytes } = await doc.info();
    assert.deepEqual([keys, bytes], [Object.keys(view).length, Object.values(view).join('').length]);
    for (const { key, value, timestamp } of await list(doc)) {
      assert.equal(timestamp, timestamps.get(value) ?? timestamp, `${key} has a new timestamp`);
      timestamps.set(value, timestamp);
    }
  }

  /** Compares sizes, because a node need not have the values that another writer has superseded. */
  async function checkAuthors(doc) {
    for (const [writer, own] of byAuthor) {
      await untilEqual(async () => (await list(doc, `&author=${writer.author}`)).map((e) => [e.key, e.size]),
        Object.keys(own).sort().map((key) => [key, own[key].length]));
    }
  }

  /** No node keeps a value that its own author has replaced or deleted. */
  async function checkValues(doc) {
    const current = [...byAuthor.values()].flatMap(Object.values);
    const stored = `SELECT cast(c.bytes AS text) FROM docs JOIN doc_entries USING (doc) JOIN blobs b USING (hash)
      JOIN content c ON c.id = b.content WHERE name = 'map'`;
    await untilEqual(async () => (await sql(doc.node, stored)).flat().filter((value) => !current.includes(value)), []);
  }

  /** Write nested keys below `prefix`, and delete them, both in random order. */
  async function churn(doc, view, prefix) {
    const shuffled = () => KEYS.map((key) => [next(), prefix + key]).sort(([a], [b]) => a - b).map(([, key]) => key);
    await change(doc, view, shuffled().map((key) => ({ key, value: drawValue() })));
    await change(doc, view, shuffled().map((key) => ({ key, delete: true })));
  }

  async function change(doc, view, lines = Array.from({ length: pick([1, 1, 5]) }, drawLine)) {
    const statuses = lines.map((line) => applyLine(line, view, merged, byAuthor.get(doc)));
    const [{ key, value, prefix }] = lines;
    if (lines.length > 1) {
      const { errors } = (await postLines(doc, lines)).body;
      assert.deepEqual(errors.map((e) => e.line), statuses.flatMap((status, i) => (status === 404 ? [i + 1] : [])));
    } else {
      const path = `${doc.path}/entries/${key}?prefix=${prefix}`;
      assert.equal((await doc.node.call(value ? 'PUT' : 'DELETE', path, { body: value })).status, statuses[0], path);
    }
  }

  async function checkReaders(writer, prefix) {
    const keys = KEYS.flatMap((key) => [key, prefix + key]);
    await untilEqual(async () => {
      await sync(writer, { peer: `${iroh.id}@${iroh.addresses[0]}` });
      // iroh does not request a value whose announcement has overtaken its entry.
      return Promise.all(keys.map((key) => stock.get(key, writer.node).then((value) => value?.toString(), String)));
    }, keys.map((key) => merged[key]));
  }

  for (let round = 0; round < ROUNDS; round++) {
    const isolated = pick(writers);
    const linked = writers.filter((doc) => doc !== isolated);
    const sides = [{ docs: [isolated], view: { ...merged } }, { docs: linked, view: { ...merged } }];
    await isolated.node.api('POST', '/p2p/stop');
    const folded = `${pick(KEYS)}-${round}/`;
    await churn(isolated, sides[0].view, folded);
    for (let step = 0; step < 16; step++) {
      const { docs, view } = pick(sides);
      await change(pick(docs), view);
      if (docs === linked) await sync(linked[0], linked[1].node);
      for (const doc of docs) await check(doc, view);
    }
    if (round % 2 === 0) await isolated.node.killAndRestart({ samePort: true });
    else await isolated.node.api('POST', '/p2p/start');
    for (const doc of linked) await sync(isolated, doc.node);
    for (const doc of writers) await check(doc, merged);
    for (const doc of writers) await checkValues(doc);
    await checkReaders(isolated, folded);

    await prune(isolated.node);
    const remaining = await countStored(isolated, folded);
    assert.ok(remaining < 8, `${remaining} entries remain`);
    for (const doc of linked) await sync(isolated, doc.node);
    await checkReaders(isolated, folded);
    for (const doc of linked) await untilEqual(() => countStored(doc, folded), remaining);

    const guest = await FirnDoc.join(guestNode, await isolated.share('read'), 'map');
    for (const doc of [...writers, guest]) {
      await check(doc, merged);
      await checkAuthors(doc);
    }
    await checkValues(guest);
    await guestNode.api('DELETE', '/docs/map');
  }
});

test('keys that are prefixes of each other, on one node', async (t) => {
  const node = await Firnd.start(t);

  await t.test('a chain can be written from its longest key, and reuses its authors after a restart', async () => {
    const doc = await FirnDoc.create(node, 'chain');
    const keys = Array.from({ length: 40 }, (_, i) => 'k'.repeat(40 - i));
    const write = async (value) => {
      await doc.putAll(keys.map((key) => [key, value]));
      assert.deepEqual(await values(doc), Object.fromEntries(keys.map((key) => [key, value])));
      return (await list(doc)).map((e) => e.author);
    };
    const authors = await write('first');
    await node.stopAndRestart();
    assert.deepEqual(await write('second'), authors);
    assert.equal((await node.api('GET', '/authors')).items.length, 1);
  });

  await t.test('an explicit author reads its own latest writes', async () => {
    const doc = await FirnDoc.create(node, 'explicit');
    const author = `author=${(await node.api('POST', '/authors', { json: {} })).id}`;
    await postLines(doc, [...['a', 'ab', 'abc'].map((key) => ({ key, value: 'old' })), { key: 'ab', delete: true }],
      `?${author}`);
    const written = await node.api('PUT', `/docs/explicit/entries/a?${author}`, { body: 'new' });
    assert.equal(written.author, (await list(doc))[0].author);
    await doc.put('a', 'of the default author');
    assert.deepEqual(await values(doc, `&${author}`), { a: 'new', abc: 'old' });
    const { next } = await node.api('GET', `/docs/explicit/entries?${author}&limit=1`);
    assert.deepEqual(await values(doc, `&${author}&cursor=${next}`), { abc: 'old' });
    assert.equal(String(await node.api('GET', `/docs/explicit/entries/a?${author}`)), 'new');
    assert.equal((await node.call('GET', `${doc.path}/entries/ab?${author}`)).status, 404);
  });

  await t.test('a prefix deletion obeys its condition, reports each key, and frees the values', async () => {
    const doc = await FirnDoc.create(node, 'prefix');
    await doc.putAll(['a', 'a1', 'a10'].map((key) => [key, key]));
    const { next } = await node.api('GET', '/docs/prefix/events?wait=0');
    const refused = await node.call('DELETE', `${doc.path}/entries/a?prefix=true`, { headers: { 'if-match': '"0"' } });
    assert.equal(refused.status, 412);
    await postLines(doc, [{ key: 'a2', value: 'x' }, { key: 'a', delete: true, prefix: true }, { key: 'b', value: 'x' }]);
    const { events } = await node.api('GET', `/docs/prefix/events?wait=0&since=${next}`);
    assert.deepEqual(events.map(({ data }) => `${data.key}:${data.size}`), ['a2:1', 'a2:0', 'a10:0', 'a1:0', 'a:0', 'b:1']);
    assert.equal((await doc.info()).entries, 1);
  });

  await t.test("a terminal counts keys, and a pipe also the entries that another author hides", async () => {
    const doc = await FirnDoc.create(node, 'counted');
    await doc.putAll(['a1', 'a2', 'b'].map((key) => [key, 'up']));
    const { id } = await node.api('POST', '/authors', { json: {} });
    await postLines(doc, [{ key: 'a', delete: true, prefix: true }], `?author=${id}`);
    const shown = async () => (await node.terminal(['docs', 'ls'], { columns: 120 })).screen;
    assert.match(await shown(), / KEYS [^]*^counted .* write +1 +2 B /m);
    assert.match(await node.output(['docs', 'ls']), /^counted\t\w+\twrite\t3\t6\t/m);
  });

  await t.test('a page is filled past thousands of deleted keys', async () => {
    const doc = await FirnDoc.create(node, 'pages');
    await doc.putAll(['a', ...Array.from({ length: 4200 }, (_, i) => `b/${1000 + i}`), 'c', 'd'].map((key) => [key, 'x']));
    await doc.delete('b/');
    for (const filter of ['', `&author=${doc.author}`]) {
      const { items, next } = await node.api('GET', `/docs/pages/entries?limit=2${filter}`);
      assert.deepEqual(items.map(({ key }) => key), ['a', 'c']);
      assert.deepEqual(await values(doc, `${filter}&cursor=${next}`), { d: 'x' });
    }
  });

  await t.test('a prefix may end with the greatest byte', async () => {
    const doc = await FirnDoc.create(node, 'bytes');
    await doc.putAll([[0x61], [0x61, 0xff, 0xff], [0x62], [0xff, 0xff, 1]].map((key) => [key, 'x']));
    for (const prefix of [[0x61, 0xff], [0xff]]) await doc.delete(prefix);
    assert.deepEqual(await values(doc), { a: 'x', b: 'x' });
  });
});

/** The document "old", on the node in the archive of a release. */
async function openReleased(t, version) {
  const dir = join(unpackReleased(tempDir(t), version, 'document'), 'a');
  return new FirnDoc(await startNode(t, { dir, env: clockAt(AFTER_RECORDING) }), 'old');
}

// 0.6.0 has written h1, h10, h1, h20 and x/1, and has deleted the prefix x/.
test('a document that 0.6.0 has stored becomes a map', async (t) => {
  const doc = await openReleased(t, '0.6.0');
  await postLines(doc, [{ key: 'h1', delete: true }, ...['h2', 'x', 'x/2'].map((key) => ({ key, value: 'new' }))]);
  assert.deepEqual(await values(doc), { h10: 'old', h2: 'new', h20: 'old', x: 'new', 'x/2': 'new' });
});

// 0.7.0 has written token, token_url, s, s2, s again, and KEYS below runs/. It has deleted token and the prefix runs/.
test('a document that 0.7.0 has stored is linked, loses its deleted values, and can be folded',
  { skip: lacking('sqlite3') }, async (t) => {
  const [doc, guestNode] = await Promise.all([openReleased(t, '0.7.0'), Firnd.start(t, { env: clockAt(AFTER_RECORDING) })]);
  const { node } = doc;
  const author = (await node.api('GET', '/authors')).items.find((item) => item.default).id;
  const hash = '9bb4681828c1c69523f0177e795a29fc3624c394075a57e284db95da4d29856d'; // the value of token
  await untilDeleted(node, [hash]);
  await prune(node, { dry_run: true });
  await prune(node, { fold: false });
  assert.equal(await countStored(doc, 'runs/'), KEYS.length);
  await prune(node);
  assert.equal(await countStored(doc, 'runs/'), 1);
  const guest = await FirnDoc.join(guestNode, await doc.share('read'), 'old');
  await untilEqual(() => values(guest, `&author=${author}`), { s: 'second', s2: 'x', token_url: 'url' });
  await until('the guest lacks no value', async () => (await guest.info()).missing === 0);
});

test('prune and a writer that is away', async (t) => {
  const [node, other] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const jobs = Array.from({ length: 10 }, (_, i) => [`job/${i}`, 'open']);
  const doc = await FirnDoc.create(node, 'jobs');
  const theirs = await FirnDoc.join(other, await doc.share('write'), 'jobs');

  await t.test('--superseded does not change the keys when the writer returns', async () => {
    await other.api('POST', '/p2p/stop');
    await doc.putAll(jobs);
    await theirs.putAll([['job/', 'never deleted'], ['job/3', 'deleted later'], ['returned', 'yes']]);
    await doc.delete('job/');
    await node.succeed(['prune', '--superseded']);
    await other.api('POST', '/p2p/start');
    await arrives(doc, 'returned', 'yes');
    await other.succeed(['docs', 'sync', 'jobs']);
    await untilEqual(() => values(doc), { 'job/': 'never deleted', returned: 'yes' });
  });

  await t.test('--fold folds although the writer has left', { skip: lacking('sqlite3') }, async () => {
    await other.succeed(['docs', 'rm', '--forget', 'jobs']);
    await doc.putAll(jobs.map(([key, value]) => [`later/${key}`, value]));
    await doc.delete('later/');
    await node.succeed(['prune', '--fold', '--dry-run']);
    assert.equal(await countStored(doc, 'later/'), jobs.length);
    await node.succeed(['prune', '--fold']);
    assert.equal(await countStored(doc, 'later/'), 1);
  });
});

test('in a cluster', async (t) => {
  const [a, b, outsider] = await startNodes(t, ['a', 'b', 'outsider']);
  await formCluster([a, b]);
  await untilLinked(a, b);

  await t.test("a member receives the writes to an outsider's document by gossip", { skip: lacking('sqlite3') }, async () => {
    const theirs = await FirnDoc.create(outsider, 'theirs');
    const ours = await FirnDoc.join(a, await theirs.share('write'), 'theirs');
    await until('the outsider is a neighbour', async () => (await ours.syncedWith(outsider.id))?.neighbor);
    await theirs.put('key', 'value');
    await arrives(ours, 'key', 'value');
  });

  await t.test("a guest can fetch the value of an explicit author's auxiliary", { skip: lacking('sqlite3') }, async () => {
    const doc = await FirnDoc.create(a, 'explicit');
    const { id } = await a.api('POST', '/authors', { json: {} });
    await postLines(doc, [{ key: 'h10', value: 'long' }, { key: 'h1', value: 'short' }], `?author=${id}`);
    await arrives(await FirnDoc.join(outsider, await doc.share('read'), 'explicit'), 'h1', 'short');
  });

  await t.test("other nodes treat a member's auxiliary author as that member", { skip: lacking('sqlite3') }, async () => {
    const doc = await FirnDoc.create(a, 'ours');
    await doc.putAll([['h1', 'first'], ['h10', 'second'], ['h1', 'third']]);
    const copy = await FirnDoc.join(b, await doc.share('read'), 'ours');
    const untilAttributed = () => untilEqual(() => values(copy, `&author=${doc.author}`), { h1: 'third', h10: 'second' });
    await untilAttributed();
    await b.stopAndRestart({ samePort: true });
    await untilAttributed();

    const consumer = new FirnDoc(await admit(a, await startNode(t), '--consumer'), 'metadata');
    await new FirnDoc(a, 'metadata').putAll([['h20', 'up'], ['h2', 'up']]);
    await untilEqual(() => values(consumer), { h2: 'up', h20: 'up' });
    await assert.rejects(consumer.delete('h'), { status: 403 });

    await a.stop();
    await arrives(await FirnDoc.join(outsider, await copy.share('read'), 'ours'), 'h1', 'third');
  });
});

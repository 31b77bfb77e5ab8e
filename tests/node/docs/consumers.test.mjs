// The limits of a consumer in the cluster's documents. The hostile consumer is
// tests/tools/evil_doc_peer ($EVIL_DOC), with the data directory of a stopped node.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { FirnDoc } from '../lib/docs.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope } from '../lib/scope.mjs';
import { hasReplica, sql, untilValueStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const CATALOGUE = 'image-catalogue';
const DOCUMENTS = [CATALOGUE, 'node-state', 'cluster-config', 'metadata'];
const QUOTA = 8192;
const MARKED = '{"version":"1","replicas":1}'; // the value of the forbidden entries
const TOO_LARGE = 'x'.repeat(257);
const LARGE_STATUS = 'x'.repeat(8193);
const REFUSED = 3; // an exit code of the tool

const skip = lacking('sqlite3');
const scope = fileScope();
let a, b; // full members
let honest; // a consumer
let hostile; // a stopped consumer
let former; // a stopped full member, whose keys the tool uses to relay and for the controls
let image;
let authorOfA;
let forbiddenHashes;

/** The entries of a document, including tombstones, as "AUTHOR KEY HASH". */
async function entriesOf(node, doc) {
  await node.api('GET', '/docs/node-state'); // a consumer now also receives other consumers' entries
  return (await sql(node,
    `SELECT lower(hex(e.author)) || ' ' || cast(e.key AS text) || ' ' || lower(hex(e.hash))
     FROM doc_entries e JOIN docs d USING (doc) WHERE d.name = ? ORDER BY 1`, doc)).flat();
}
const hasKey = async (node, doc, key) =>
  (await entriesOf(node, doc)).some((entry) => entry.split(' ')[1] === key);
const untilKey = (node, doc, key) => until(`${key} has arrived`, () => hasKey(node, doc, key));

/** Wait until the running nodes have the same entries, and return them. */
const untilConverged = (doc) => until(`all nodes have the same ${doc}`, async () => {
  const [first, ...others] = await Promise.all([a, b, honest].map((node) => entriesOf(node, doc)));
  return others.every((entries) => isDeepStrictEqual(entries, first)) && first;
});

/** Send `entries`, each [author, key, value], to the node `to`. Returns once the condition
 * `done` holds. `status` is the expected exit code after a feed. */
async function send(entries, { by = 'sync', doc, to, from = hostile, authors = from, done, status = 0 }) {
  const start = () => {
    const child = spawn(process.env.EVIL_DOC, ['member', by, doc, to.peer, from.dir, authors.dir],
      { stdio: ['pipe', 'inherit', 'inherit'] });
    child.stdin.end(entries.map((entry) => `${entry.join('\t')}\n`).join(''));
    return { child, exit: once(child, 'exit') };
  };
  if (by === 'sync') {
    // The protocol allows one sync between two nodes, and `to` may be dialling the stopped node.
    await until('the node accepts a sync', async () => {
      const [result] = await start().exit;
      assert.ok(result === 0 || result === REFUSED);
      return result === 0;
    });
    if (done) await until('the entries are processed', done);
    return;
  }
  const { child, exit } = start();
  try {
    if (by === 'feed') assert.equal((await exit)[0], status);
    if (done) await until('the entries are processed', done);
  } finally {
    child.kill();
    await exit;
  }
}

before(async () => {
  if (skip) return;
  [a, b, former, honest, hostile] = await startNodes(scope,
    ['a', 'b', 'former', 'honest', 'hostile'], { discovery: ['exchange'] });
  await formCluster([a]);
  for (const node of [b, former]) await admit(a, node);
  for (const node of [honest, hostile]) await admit(a, node, '--consumer');
  image = await a.addImage('base:1');
  forbiddenHashes = await Promise.all([MARKED, TOO_LARGE, LARGE_STATUS]
    .map(async (value) => (await a.addBytes(Buffer.from(value))).hash));
  await new FirnDoc(a, 'cluster-config').put('dns', '1');
  authorOfA = (await a.api('GET', '/authors')).items.find((author) => author.default).id;
  for (const node of [a, b, honest]) {
    await untilKey(node, 'node-state', `${a.id}/author/${authorOfA}`);
    for (const { id } of [a, b, former, honest, hostile]) await untilKey(node, CATALOGUE, `node/${id}/`);
  }
  await Promise.all([former.stop(), hostile.stop()]);
});

/** Every kind of entry that a consumer may not write, as [key, value], by document. */
function forbiddenEntries() {
  const { hash } = image;
  const own = hostile.id;
  const keys = {
    [CATALOGUE]: [`image/evil/1/${hash}/`, `image/base/1/${hash}/`, 'channel/base/stable/',
      'replicas/base/1/', 'later/base/', 'auto/base/', `boot/${hash}/`, `drain/${a.id}/`,
      `drain/${own}/`, `pin/base/1/${hash}/${own}/`,
      `overlay/base/1/${hash}/${own}/0123456789abcdef/`, `node/${a.id}/`, `progress/${a.id}/`,
      `copy/base/1/${b.id}/`, `lease/base/1/${hash}/${a.id}/`, `copy/base/${own}/${a.id}/`,
      `node/${own}/more/`, `${own}/author/${authorOfA}`, 'unknown/'],
    'node-state': [`${a.id}/state`, `${a.id}/status`, `${own}/status/more`, `${own}/statuses`, `${own}/other`, `${a.id}/author/${own}`],
    'cluster-config': ['dns', `node/${own}/`],
    metadata: ['key', `${own}/state`],
  };
  const tombstones = {
    [CATALOGUE]: ['', 'image/', `image/base/1/${hash}/`, 'copy/', `copy/base/1/${a.id}/`, 'node/',
      `node/${own}`],
    'node-state': ['', `${own}/`, `${own}/stat`, `${a.id}/state`, `${a.id}/status`, `${a.id}/author/${authorOfA}`],
    'cluster-config': ['', 'd', 'dns'],
    metadata: [''],
  };
  return Object.fromEntries(DOCUMENTS.map((doc) => [doc, [
    ...keys[doc].map((key) => [key, MARKED]), ...tombstones[doc].map((key) => [key, '']),
    ...doc === CATALOGUE ? [[`copy/large/1/${own}/`, TOO_LARGE]] : [],
    ...doc === 'node-state' ? [[`${own}/status`, LARGE_STATUS]] : []]]));
}

/** No node has stored a forbidden value or any tombstone, or has lost an entry. */
async function assertUnchanged() {
  for (const doc of DOCUMENTS) await untilConverged(doc);
  for (const node of [a, b, honest]) {
    assert.deepEqual(await sql(node, `SELECT cast(e.key AS text) FROM doc_entries e
      JOIN docs d USING (doc) WHERE d.name IN ('${DOCUMENTS.join("', '")}')
      AND (e.size = 0 OR lower(hex(e.hash)) IN (?, ?, ?))`, ...forbiddenHashes), []);
    await untilValueStored(node, 'cluster-config', 'dns', '1');
    assert.equal(await hasKey(node, CATALOGUE, `image/base/1/${image.hash}/`), true);
  }
}

test('an honest consumer reads images and reports its state without a refusal', { skip }, async () => {
  await until('the consumer serves the disk', async () =>
    (await honest.call('GET', '/api/v1/images/base/1/disk')).status === 200);
  await honest.succeed(['images', 'get', '--keep', 'base:1']);
  await untilKey(a, CATALOGUE, `lease/base/1/${image.hash}/${honest.id}/`);
  await untilKey(a, 'node-state', `${honest.id}/state`);
  await assertUnchanged();
  for (const node of [a, b, honest]) assert.equal(await node.metric('firn_docs_refused_total'), 0);
  assert.doesNotMatch(honest.log, /\b(WARN|ERROR)\b.*(docs|catalogue|state of this node)/i);
});

test('each host writes its own status and no other key, and its removal purges the status', { skip }, async () => {
  const [host] = await startNodes(scope, ['host'], { discovery: ['exchange'] });
  await admit(a, host, '--consumer');
  const entries = '/api/v1/docs/node-state/entries';
  const largest = LARGE_STATUS.slice(1);
  for (const node of [host, b]) {
    const key = `${node.id}/status`;
    let { next } = await a.api('GET', '/docs/node-state/events?wait=0');
    for (const body of ['first', largest]) await node.api('PUT', '/node/status', { body });
    await until('the member reports the status', async () => {
      const poll = await a.api('GET', `/docs/node-state/events?since=${next}&wait=5`);
      next = poll.next;
      return poll.events.some(({ data }) => data.key === key && data.size === largest.length);
    });
    await until('the member lists the status', async () =>
      (await a.api('GET', '/docs/node-state/entries?values=true')).items.some((it) => it.key === key && it.value === largest));
    for (const body of [LARGE_STATUS, largest.repeat(10)]) {
      const { status, body: problem } = await node.call('PUT', '/api/v1/node/status', { body });
      assert.deepEqual([status, /at most 8192 bytes/.test(problem.detail)], [413, true]);
    }
    for (const other of [`${a.id}/status`, `${node.id}/state`, `${key}/more`]) {
      assert.equal((await node.call('PUT', `${entries}/${other}`, { body: 'forged' })).status, 403, other);
      assert.equal((await node.call('POST', entries, { json: [{ key: other, value: 'forged' }] })).status, 403, other);
    }
    await node.succeed(['docs', 'set', 'node-state', key, 'by the client']);
  }
  assert.equal((await host.call('DELETE', `${entries}/${a.id}/state`)).status, 403);
  await a.succeed(['cluster', 'remove', 'host']);
  await host.stop();
  for (const node of [a, b]) await until('the status is purged', async () => !await hasKey(node, 'node-state', `${host.id}/status`));
  assert.equal(await a.metric('firn_docs_refused_total'), 0);
});

test('no forbidden entry is stored or relayed', { skip }, async () => {
  for (const by of ['sync', 'gossip', 'feed']) {
    // A consumer takes no part in gossip, and relays entries only in a sync.
    for (const to of by === 'sync' ? [a, honest] : [a]) {
      for (const [doc, rows] of Object.entries(forbiddenEntries())) {
        const entries = ['default', 'new', authorOfA, 'node']
          .flatMap((author) => rows.map((row) => [author, ...row]));
        await entriesOf(to, doc);
        const refused = await to.metric('firn_docs_refused_total');
        // The control, which is sent last, is an entry that the consumer may write.
        const control = doc === CATALOGUE && `lease/${by}/${to.id}/${image.hash}/${hostile.id}/`;
        const done = async () => await to.metric('firn_docs_refused_total') >= refused + rows.length &&
          (!control || hasKey(to === a ? b : to, doc, control));
        await send([...entries, ...control ? [['node', control, '{}']] : []], { by, doc, to, done });
        if (to === honest) await honest.api('POST', `/docs/${doc}/sync`);
      }
      await assertUnchanged();
    }
  }
});

test('only a consumer can open a feed, and only at a full member', { skip }, async () => {
  for (const [from, to] of [[former, a], [former, honest], [hostile, honest]])
    await send([['default', 'dns', MARKED]], { by: 'feed', doc: 'cluster-config', from, to, status: REFUSED });
  await assertUnchanged();
});

test('a full member that relays the forbidden entries of a consumer is refused too', { skip }, async () => {
  for (const [doc, rows] of Object.entries(forbiddenEntries())) {
    await send(rows.map((row) => ['node', ...row]), { doc, to: a, from: former, authors: hostile });
  }
  await assertUnchanged();
});

test('a consumer is never a holder, and its response releases no replica', { skip }, async () => {
  await a.succeed(['images', 'copies', 'base:1', 'all']);
  await until('the other full member has a replica', () => hasReplica(b, image));
  assert.equal(await hasReplica(honest, image), false);

  // A file name is a match for the query that confirms a replica.
  const only = await a.addUnreplicatedImage('only:1');
  writeFileSync(join(honest.dir, 'image:only:1'), only.bytes);
  await honest.succeed(['add', join(honest.dir, 'image:only:1')]);
  const claim = `copy/only/1/${hostile.id}/`;
  await send([['node', claim, JSON.stringify({ hash: only.hash })]],
    { by: 'gossip', doc: CATALOGUE, to: a, done: () => hasKey(a, CATALOGUE, claim) });
  await untilLinked(a, honest);
  await a.fails(['rm', '--force', only.hash], code.failed, /no other node/);
  assert.ok(await hasReplica(a, only));
  const { out } = await until('the holder is listed', async () => {
    const result = await a.succeed(['images', 'copies', 'only:1']);
    return /^a\t/m.test(result.out) && result;
  });
  assert.doesNotMatch(out, /hostile|honest/);
});

test('the refusals are in the audit log', { skip }, () => until('the audit log names the consumer', async () =>
  (await a.api('GET', '/audit')).items.some(({ action }) => action === 'refuseConsumer')));

test('the same entries are accepted from a full member, and stay after its removal', { skip }, async () => {
  const values = (rows) => rows.filter(([, value]) => value === MARKED);
  const sent = Object.entries(forbiddenEntries()).map(([doc, rows]) => [doc, values(rows)]);
  for (const [doc, rows] of sent) {
    await send(rows.map((row) => ['default', ...row]), { doc, to: a, from: former });
  }
  await a.succeed(['cluster', 'remove', 'former']);
  const [late] = await startNodes(scope, ['late'], { discovery: ['exchange'] });
  await admit(b, late, '--consumer');
  for (const [doc, rows] of sent) {
    for (const [key] of rows) for (const node of [b, honest, late]) await untilKey(node, doc, key);
  }
  await late.succeed(['cluster', 'leave']);
});

test('the lease of a consumer keeps a removed version', { skip }, async () => {
  const used = await a.addImage('used:1');
  await until('the consumer serves the disk', async () =>
    (await honest.call('GET', '/api/v1/images/used/1/disk')).status === 200);
  await untilKey(a, CATALOGUE, `lease/used/1/${used.hash}/${honest.id}/`);
  await a.api('DELETE', '/images/used/1?force=true');
  await until('the holder keeps the content', async () =>
    (await sql(a, 'SELECT 1 FROM tags WHERE name = ?', `image-lease:${used.hash}`)).length);
});

test('a consumer protects the base of its overlay with a lease', { skip }, async () => {
  const { hash } = await a.addImage('golden:1');
  await until('the consumer lists the image', async () =>
    (await honest.call('GET', '/api/v1/images/golden/1')).status === 200);
  const json = { name: 'golden', version: '1', host: 'elsewhere', path: '/vm.qcow2' };
  const { id } = await honest.api('POST', '/overlays', { json });
  await untilKey(a, CATALOGUE, `lease/golden/1/${hash}/${honest.id}/`);
  await a.addImage('golden:2');
  const keep = (...flags) => a.succeed(['images', 'keep', 'golden', '--last', '1', ...flags]);
  await until('the overlay is reported', async () =>
    /^golden:1\tkeep\tthe base of an overlay on the consumer honest$/m.test((await keep('--dry-run')).out));
  const { out, err } = await keep();
  assert.match(out, /^golden:1\tkept/m);
  assert.doesNotMatch(err, /honest/);
  assert.match((await a.succeed(['images', 'show', 'golden:1'])).out, /^in use\s+honest: base of an overlay$/m);
  assert.ok((await honest.succeed(['images', 'show', 'golden:1'])).out.split('honest: base of an overlay').length <= 2);
  assert.match((await a.succeed(['cluster', 'drain', '--status', 'honest'])).err, /honest is a consumer, so .* not checked/);

  await honest.api('DELETE', `/overlays/${id}`);
  // The stopped consumer counts as offline only once the link of its impostor has ended.
  await until('the lease does not keep the base', async () => /^golden:1\t(deleted|kept\ta host that has not)/m.test((await keep()).out));
  await until('the overlay is unregistered', async () =>
    (await honest.api('GET', '/overlays?name=golden')).items.length === 0);
});

test('the overlays of a demoted member keep their bases until it unregisters them', { skip }, async () => {
  const [node] = await startNodes(scope, ['retired'], { discovery: ['exchange'] });
  await admit(a, node);
  const ids = [];
  for (const version of ['1', '2', '3']) await a.addImage(`older:${version}`);
  for (const version of ['1', '2']) {
    await until('the node lists the image', async () =>
      (await node.call('GET', `/api/v1/images/older/${version}`)).status === 200);
    const json = { name: 'older', version, host: 'elsewhere', path: `/vm${version}.qcow2` };
    ids.push((await node.api('POST', '/overlays', { json })).id);
  }
  const plan = async () => (await a.succeed(['images', 'keep', 'older', '--last', '1', '--dry-run'])).out;
  await until('the overlays are published', async () => (await a.api('GET', '/overlays?name=older')).items.length === 2);
  await node.stop();
  await a.succeed(['cluster', 'demote', '--yes', 'retired']);
  assert.doesNotMatch(await plan(), /\tdelete/);

  await node.restart({ samePort: true });
  await until('the node knows of its demotion', async () => (await node.api('GET', '/node')).cluster.consumer);
  await node.api('DELETE', `/overlays/${ids[0]}`);
  await until('only the second base is kept', async () => {
    const out = await plan();
    assert.match(out, /^older:2\tkeep/m);
    return /^older:1\tkeep\ta host that has not/m.test(out) && /^older:2\tkeep\t.*on the consumer retired$/m.test(out);
  });
  assert.deepEqual((await node.api('GET', '/overlays?name=older')).items.map(({ id }) => id), [ids[1]]);
  assert.match((await a.succeed(['images', 'rm', '--force', 'older:2'])).err, /overlays on these consumers: retired\./);
  await node.stop();
});

test('a demoted member keeps its images in the cluster, and can add none', { skip }, async () => {
  const [node] = await startNodes(scope, ['demoted'], { discovery: ['exchange'] });
  await admit(a, node);
  const own = await node.addUnreplicatedImage('own:1');
  const ownKey = `image/own/1/${own.hash}/`;
  await untilKey(a, CATALOGUE, `copy/own/1/${node.id}/`);
  assert.doesNotMatch((await a.succeed(['cluster', 'demote', 'demoted'])).err, /has no replica/);
  await until('a full member has a replica',
    async () => await hasReplica(a, own) || hasReplica(b, own));
  await node.stop();

  const control = `lease/own/1/${own.hash}/${node.id}/`;
  const entries = ['default', 'node'].flatMap((author) =>
    [[author, 'channel/own/stable/', MARKED], [author, 'image/', ''], [author, ownKey, '']]);
  await send([...entries, ['node', control, '{}']],
    { doc: CATALOGUE, to: a, from: node, done: () => hasKey(b, CATALOGUE, control) });
  for (const member of [a, b, honest]) {
    await until('the image is listed', async () =>
      (await member.call('GET', '/api/v1/images/own/1')).status === 200);
    assert.equal(await hasKey(member, CATALOGUE, 'channel/own/stable/'), false);
  }
});

test('a consumer has a limited number of entries, and can still update them', { skip }, async () => {
  const key = (i) => `copy/many/${i}/${hostile.id}/`;
  const count = async () => (await entriesOf(a, CATALOGUE))
    .filter((entry) => entry.startsWith(hostile.id)).length;
  await Promise.all([b.stop(), honest.stop()]);
  await send([...Array(QUOTA + 10).keys()].map((i) => ['node', key(i), '']), { doc: CATALOGUE, to: a });
  await until('the quota is reached', async () => await count() === QUOTA);
  await send([['node', key('more'), '{}'], ['node', key(0), '{}']], { doc: CATALOGUE, to: a });
  await until('the update is stored', async () =>
    (await sql(a, 'SELECT 1 FROM doc_entries WHERE cast(key AS text) = ? AND size = 2', key(0))).length);
  assert.equal(await count(), QUOTA);
});

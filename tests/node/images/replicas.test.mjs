// Replicas of images in clusters that are set up as in the manual. No test calls a node that
// is expected to act: it inspects that node's disk, or at another node.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilVoters } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileOf, flipBit, hasFile, hasReplica, holdersOf, sql, stateOf }
  from '../lib/stored.mjs';
import { LISTED, startImport, untilEnded } from '../lib/imports.mjs';
import { file, startOrigin } from '../lib/origin.mjs';
import { Scope, tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { until } from '../lib/wait.mjs';

const startNamed = (t, names, args) => startNodes(t, names, { discovery: ['exchange'], args });

async function startLab(t, names, args) {
  const nodes = await startNamed(t, names, args);
  await formCluster(nodes, 'lab');
  return nodes;
}

async function addImage(node, ref) {
  const bytes = randomBytes(300_000);
  const { out } = await node.succeed(['images', 'add', ref, '-', '--json'], { input: bytes });
  return { ref, bytes, hash: JSON.parse(out).hash };
}

const allHave = (nodes, image) => until(`${nodes.length} nodes have a replica of ${image.ref}`,
  async () => (await holdersOf(nodes, image)).length === nodes.length);

/** An image with a replica on each node. */
async function replicate(nodes, ref) {
  const image = await addImage(nodes[0], ref);
  await nodes[0].succeed(['images', 'copies', ref, String(nodes.length)]);
  await allHave(nodes, image);
  return image;
}

const placement = (node, { ref }) =>
  node.api('GET', `/images/${ref.replace(':', '/')}/placement`);
const counts = (node, image, online) => until(`${online} replicas are counted`,
  async () => (await placement(node, image)).online === online);
const knowsLater = (node, image, replicas) => until('the policy for later versions has arrived',
  async () => (await placement(node, image).catch(() => ({}))).later?.replicas === replicas);
const table = async (node, { ref }) => (await node.succeed(['images', 'copies', ref])).out;
const tagsOnDisk = async (node) => (await sql(node, 'SELECT name FROM tags')).flat();

// The tests mostly wait for timers of the nodes.
const TOGETHER = { concurrency: 4 };

describe('replicas', TOGETHER, () => {
  test('a new cluster makes three replicas, and restores a removed and a damaged one', { skip: lacking('sqlite3') },
    async (t) => {
      const nodes = await startLab(t, 'abc', ['--store.scrub_interval=1s']);
      const image = await addImage(nodes[0], 'debian:12');
      await nodes[0].succeed(['images', 'copies', 'debian:12', '3']);
      await allHave(nodes, image);

      rmSync(fileOf(nodes[0], image.hash));
      flipBit(fileOf(nodes[1], image.hash), 200_000);
      await allHave(nodes, image);
    });

  test('a version without a policy survives the loss of the member that added it', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startLab(t, 'abc', ['--images.grace=1s', LISTED]);
    const [a, b, c] = nodes;
    await untilVoters(nodes, 3);
    const origin = await startOrigin(t);
    origin.serve('/disk.raw', file(randomBytes(100_000)));
    await untilEnded(a, await startImport(a, 'x/2', { url: `${origin.url}/disk.raw` }));
    const image = await addImage(a, 'x:1');
    await a.api('PATCH', '/images/x/1', { json: { description: 'an edit keeps the default' } });
    for (const ref of ['x:1', 'x:2']) await counts(a, { ref }, 2);
    const { replicas, wanted } = await placement(a, image);
    assert.deepEqual([replicas, wanted, await hasReplica(a, image)], [null, 2, true]);
    assert.match(await a.output(['images', 'show', 'x:1']), /^replicas\s+2 of 2$/m);
    await a.stop();
    await allHave([b, c], image);
  });

  test('a removed file is noticed without the scrub, and not counted until it is back', { skip: lacking('sqlite3') },
    async (t) => {
      const [a, b] = await startLab(t, 'ab', ['--store.scrub_interval=0s']);
      const image = await replicate([a, b], 'x:1');
      await counts(a, image, 2);
      await a.api('PATCH', '/limits', { json: { upload_bytes_per_s: 16_384 } });
      rmSync(fileOf(b, image.hash));
      await counts(a, image, 1);
      await a.api('PATCH', '/limits', { json: { upload_bytes_per_s: 0 } });
      await allHave([a, b], image);
      await counts(a, image, 2);
    });

  test('a replica that is deleted through the API is fetched again', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const image = await replicate([a, b], 'x:1');
    await counts(a, image, 2);
    await a.remove(image.hash, { force: true });
    await allHave([a, b], image);
  });

  test('simultaneous forced deletions leave a replica', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startLab(t, 'ab');
    const images = await Promise.all([1, 2, 3, 4].map((n) => replicate(nodes, `x:${n}`)));
    for (const image of images) {
      for (const node of nodes) await counts(node, image, 2);
      const statuses = await Promise.all(nodes.map(async (node) =>
        (await node.call('DELETE', `/api/v1/blobs/${image.hash}?force=true`)).status));
      assert.ok(statuses.includes(409), `${statuses}`);
      assert.ok(nodes.some((node) => hasFile(node, image)));
    }
    for (const image of images) await allHave(nodes, image);
  });

  test('a holder that has lost its file or was killed does not permit a deletion', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const [x, y] = await Promise.all(['x:1', 'y:1'].map((ref) => replicate([a, b], ref)));
    const assertStays = async (image) => {
      assert.match((await a.cli(['rm', '--force', image.hash])).err, /no other node has confirmed/);
      assert.ok(await hasReplica(a, image));
    };
    await counts(a, x, 2);
    await counts(a, y, 2);
    await a.api('PATCH', '/limits', { json: { upload_bytes_per_s: 16_384 } });
    rmSync(fileOf(b, x.hash));
    await assertStays(x);
    await b.kill9();
    await assertStays(y);
  });

  test('without a policy two replicas stay, and holders without the labels are listed', { skip: lacking('sqlite3') },
    async (t) => {
      const nodes = await startLab(t, 'abc', ['--images.grace=1s']);
      const [a, b, c] = nodes;
      const image = await replicate([b, a, c], 'x:1');
      await counts(a, image, 3);
      const { out, err } =
        await a.succeed(['images', 'copies', 'x:1', '2', '--where', 'site=nowhere']);
      assert.equal(out.match(/^[abc]\tyes\tthis node lacks the required labels/gm).length, 3);
      assert.match(err, /0 of 2 replicas.*3 nodes without the labels still hold the image/);

      await a.succeed(['images', 'copies', 'x:1', 'none']);
      await until('two replicas are left', async () => (await holdersOf(nodes, image)).length === 2);
      assert.match(await table(a, image), /^[ac]\tyes\tthis node keeps one of the two default replicas$/m);
      await a.succeed(['images', 'copies', 'x:1', '1']);
      await until('one replica is left', async () => (await holdersOf(nodes, image)).length === 1);
    });

  test('an offline holder is shown as offline, and is not used as a source', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const image = await b.addUnreplicatedImage('x:1');
    await until('the other node knows the replica', async () =>
      (await placement(a, image).catch(() => ({}))).online === 1);
    await replicate([a, b], 'common:1');
    await b.stop();
    await counts(a, image, 0);
    await until('the version is unreadable', async () => await a.metric('firn_images_unreadable') === 1);
    assert.match((await a.succeed(['status'])).out, /^a is degraded: images: x:1 has no replica online/);
    assert.match(/^(warn|fail) .*/m.exec((await a.cli(['doctor'])).out)[0], /images +x:1 has no replica online/);
    assert.match(await a.output(['status']), /is unreadable unless a node has a cached or rolled-out copy/);
    assert.deepEqual((await a.api('GET', '/images')).items.map((it) => it.replicas.unreadable), [false, true]);
    assert.match(await table(a, image), /^b\toffline\tthis node is offline/m);
    await a.succeed(['images', 'copies', 'x:1', 'all']);
    assert.match(await table(a, image), /^a\tmissing\t.*no online node has a copy that counts as one/m);
    await b.restart({ samePort: true });
    await until('the version is readable', async () => await a.metric('firn_images_unreadable') === 0);
  });

  test('a version that a consumer serves is not called unreadable', async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const consumer = await admit(a, await startNode(t), '--consumer');
    const image = await b.addUnreplicatedImage('x:1');
    const isReadOn = async (node) => (await node.call('GET', `/api/v1/blobs/${image.hash}?fetch=peers`)).status === 200;
    await until('the replica is known', async () => (await placement(a, image).catch(() => ({}))).online === 1);
    await until('the consumer has a copy', () => isReadOn(consumer));
    await b.stop();
    await until('no replica is online', async () => await a.metric('firn_images_unreadable') === 1);
    assert.match(await a.output(['status']),
      /x:1 has no replica online, and is readable only if a node has a cached or rolled-out copy/);
    await until('the member reads that copy', () => isReadOn(a));
  });

  test('a pinned copy keeps a version readable, and doctor names all unreadable ones', async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const refs = ['p:1', 'p:2', 'p:3', 'p:4', 'p:5'];
    const image = await b.addUnreplicatedImage(refs[0]);
    for (const ref of refs.slice(1)) await b.addUnreplicatedImage(ref);
    await until('the versions are known', async () => (await a.api('GET', '/images')).items.length === refs.length);
    await a.succeed(['images', 'pin', 'p:1']);
    await until('the pin is reported', async () => /^a\t.*pinned/m.test(await table(b, image)));
    await b.stop();
    const unreadable = (n) => until(`${n} are unreadable`, async () => await a.metric('firn_images_unreadable') === n);
    await unreadable(4);
    assert.deepEqual((await a.cli(['doctor'])).out.match(/p:\d(?= is unreadable)/g), refs.slice(1));
    await a.succeed(['images', 'unpin', 'p:1']);
    await unreadable(5);
  });

  test('a policy without a version holds for versions that any member adds later', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startLab(t, 'ab', [LISTED, '--node.labels=site=berlin']);
    const [a, b] = nodes;
    const policyOf = async (node, ref) => (await placement(node, { ref })).replicas;
    await addImage(a, 'x:1');
    const latest = await addImage(a, 'x:2');
    const { err } = await a.succeed(['images', 'copies', 'x', '2', '--where', 'site=berlin']);
    assert.match(err, /^Later versions of x get 2 replicas\.$/m);
    await knowsLater(b, latest, 2);

    const origin = await startOrigin(t);
    origin.serve('/disk.raw', file(randomBytes(100_000)));
    await untilEnded(b, await startImport(b, 'x/5', { url: `${origin.url}/disk.raw` }));
    const added = [latest, await addImage(b, 'x:3'), await b.addImage('x:4', 300_000)];
    for (const image of added) await allHave(nodes, image);
    await counts(b, { ref: 'x:5' }, 2);
    const shown = await placement(b, added[1]);
    assert.deepEqual(shown.where, { site: 'berlin' });
    await b.api('PUT', '/images/x/3/placement', { json: shown });
    assert.equal(await policyOf(a, 'x:1'), null);

    await b.succeed(['images', 'copies', 'x:3', 'none']);
    await b.succeed(['images', 'add', 'x:3', '-'], { input: added[1].bytes });
    assert.equal(await policyOf(b, 'x:3'), null);
    await b.succeed(['images', 'rm', 'x:3']);
    assert.equal(await policyOf(b, (await addImage(b, 'x:3')).ref), 2);
    await b.succeed(['images', 'add', 'x:6', '-', '--copies', '1'], { input: latest.bytes });
    assert.equal(await policyOf(b, 'x:6'), 1);
    assert.match((await b.succeed(['images', 'add', 'y:1', '-', '--copies', '9'], { input: latest.bytes })).err,
      /y:1 has \d of 9 replicas, and only \d nodes? can hold one/);

    await b.succeed(['images', 'copies', 'x', 'none']);
    assert.equal(await policyOf(b, (await addImage(b, 'x:7')).ref), null);
    assert.equal(await policyOf(b, 'x:4'), 2);
    await b.succeed(['images', 'copies', 'x', 'all']);
    assert.equal(await policyOf(b, (await addImage(b, 'x:8')).ref), 'all');
    await b.succeed(['images', 'copies', 'x', 'auto']);
    assert.equal(await policyOf(b, (await addImage(b, 'x:9')).ref), 'auto');
  });

  test('replicas avoid a node with a full disk, also after its restart, until space is freed',
    { skip: lacking('sqlite3') }, async (t) => {
    const scope = new Scope();
    t.after(() => scope.close());
    const disk = SmallDisk.create(scope, 128 * 2 ** 20);
    if (!disk) {
      t.skip('needs root, to mount a small disk');
      return;
    }
    // The ranking treats all capacities up to 1 GiB as equal.
    const args = ['--images.grace=2s', '--peers.retry_max=500ms'];
    const [a, b] = await startNamed(t, 'ab', [...args, '--store.quota=1GiB']);
    const full = await startNode(scope, { name: 'full', dir: `${disk.dir}/data`, discovery: ['exchange'], args });
    await formCluster([a, b, full]);
    await untilVoters([a, b, full], 3);
    const first = await replicate([a, b, full], 'x:1');
    await counts(a, first, 3);
    disk.fill();

    const images = [];
    for (let i = 0; i < 8; i++) {
      images.push(await a.addImage(`y:${i}`, 300_000));
      await a.api('PUT', `/images/y/${i}/placement`, { json: { replicas: 2 } });
    }
    for (const image of images) await allHave([a, b], image);
    await full.stop();
    await full.restart({ samePort: true });
    await counts(b, first, 3);
    await b.succeed(['images', 'copies', 'y:0', '3']);
    await until('the cause is named', async () =>
      /2 of 3 replicas.*1 node has no free space/.test((await placement(b, images[0])).warning));
    assert.match(await table(b, images[0]), /^full\tno\tthis node has no free space/m);
    assert.match((await b.cli(['doctor'])).out, /^warn +replicas +full has no free space/m);

    disk.clear();
    await allHave([a, b, full], images[0]);
    await counts(a, images[0], 3);
  });

  test('a node whose only reclaimable space is the base of an overlay counts as full', async (t) => {
    const scope = new Scope();
    t.after(() => scope.close());
    const disk = SmallDisk.create(scope, 128 * 2 ** 20);
    if (!disk) {
      t.skip('needs root, to mount a small disk');
      return;
    }
    const [a] = await startNamed(t, 'a');
    const full = await startNode(scope, { name: 'full', dir: `${disk.dir}/data`, discovery: ['exchange'] });
    await formCluster([a, full]);
    await a.addImage('base:1', 12 << 20);
    await until('the node has cached the base', async () =>
      (await full.call('GET', '/api/v1/images/base/1/content')).status === 200);
    await full.succeed(['images', 'overlay', 'base:1', `${tempDir(t)}/vm.qcow2`]);
    disk.fill();

    const image = await a.addImage('y:1', 300_000);
    await a.api('PUT', '/images/y/1/placement', { json: { replicas: 2 } });
    // For one second after a failed eviction, the store reports no free space in any case.
    let since;
    await until('the cause is named continuously', async () => {
      const { warning } = await placement(a, image);
      since = /1 of 2 replicas.*1 node has no free space/.test(warning) ? since ?? performance.now() : undefined;
      return performance.now() - since > 6000;
    });
  });

  test('a node that cannot store changes says so, also after its restart, and catches up', { skip: lacking('sqlite3') }, async (t) => {
    const scope = new Scope();
    t.after(() => scope.close());
    const disk = SmallDisk.create(scope, 128 * 2 ** 20);
    if (!disk) {
      t.skip('needs root, to mount a small disk');
      return;
    }
    const args = ['--peers.retry_max=500ms'];
    const [a, b] = await startNamed(t, 'ab', args);
    const full = await startNode(scope, { name: 'full', dir: `${disk.dir}/data`, discovery: ['exchange'], args });
    await formCluster([a, b, full]);
    await untilVoters([a, b, full], 3);
    const first = await replicate([a, b, full], 'x:1');
    await replicate([a, b, full], 'x:2');
    const motd = `${tempDir(t)}/motd`;
    const publish = (text) => {
      writeFileSync(motd, text);
      return a.succeed(['publish', 'motd', motd]);
    };
    await publish('first');
    const WARNING = /warning: a full disk/;
    const isStale = async () => WARNING.test((await full.cli(['images', 'ls'])).err);
    assert.ok(!await isStale());

    // The database has a reserve, which the first changes use up.
    let added = 0;
    await until('a change does not fit', async () => {
      disk.fill();
      await a.addImage(`filler:${added++}`, 1000);
      return isStale();
    });
    await a.addImage('x:3');
    await a.addImage('os:1');
    await a.succeed(['images', 'promote', 'x:3', 'stable']);
    await publish('second');

    const assertReportsFullDisk = async () => {
      for (const ref of ['os', 'x', 'x:stable']) {
        assert.match((await full.cli(['images', 'ls', ref, '--json'])).err, WARNING, ref);
      }
      assert.equal((await full.call('GET', '/api/v1/images/x/latest/content')).status, 507);
      const keep = await full.cli(['images', 'keep', 'x', '--last', '1']);
      assert.notEqual(keep.code, 0);
      assert.match(keep.err, /no version was deleted, because a full disk/i);
      assert.doesNotMatch((await full.succeed(['images', 'url', 'x:1'])).err, WARNING);
      const read = await fetch(full.url('/api/v1/images/x/1/content'));
      assert.deepEqual(Buffer.from(await read.arrayBuffer()), first.bytes);
      await until('the leader supplies the current revision', async () => {
        const config = await full.api('GET', '/configs/motd').catch(() => ({}));
        assert.ok(!config.confirmed || config.revision === 2);
        return config.confirmed;
      });
    };
    await assertReportsFullDisk();
    await full.stop();
    disk.fill();
    await full.restart({ samePort: true });
    await until('the node notices the full disk again', async () => {
      disk.fill();
      await a.addImage(`filler:${added++}`, 1000);
      return isStale();
    });
    await assertReportsFullDisk();

    disk.clear();
    await until('the node has caught up', async () => !await isStale(), 120_000);
    assert.equal((await full.api('GET', '/images/x/latest')).version, '3');
    assert.equal((await full.api('GET', '/images/x/stable')).version, '3');
    await full.succeed(['images', 'ls', 'os']);
    await full.succeed(['images', 'keep', 'x', '--last', '1']);
  });

  test('a replica that was lost while its node was down is fetched again', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const removed = await replicate([a, b], 'x:1');
    const untagged = await b.addUnreplicatedImage('y:1');
    await until('the other node knows the replica', async () =>
      (await placement(a, untagged).catch(() => ({}))).online === 1);
    await b.kill9();
    rmSync(fileOf(b, removed.hash));
    // A data directory of an early release can lack this tag, which clients could delete.
    await sql(b, "DELETE FROM tags WHERE name = 'image:y:1'");
    await b.restart({ samePort: true });
    await allHave([b], removed);
    await allHave([b], untagged);
  });

  test('a version that is deleted and added again gets replicas of the new content', { skip: lacking('sqlite3') },
    async (t) => {
      const [a, b] = await startLab(t, 'ab');
      await replicate([a, b], 'x:1');
      await b.stop();
      await a.succeed(['images', 'rm', 'x:1']);
      const image = await addImage(a, 'x:1');
      await a.succeed(['images', 'copies', 'x:1', '2']);
      await b.restart({ samePort: true });
      await allHave([a, b], image);
    });

  test('an entry that arrives before its value does not release the replica', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab');
    const edited = await addImage(a, 'x:1');
    const deleted = await addImage(a, 'y:1');
    await until('the other node lists both',
      async () => (await b.api('GET', '/images')).items.length === 2);
    await a.api('PUT', '/docs/image-catalogue/policy', { json: { fetch: 'nothing' } });
    await b.api('PATCH', '/images/x/1', { json: { description: 'edited' } });
    await b.api('DELETE', '/images/y/1');
    await until('the later deletion has arrived', async () => !await hasReplica(a, deleted));
    assert.ok(await hasReplica(a, edited));
  });

  test('no client can change the tag of a replica, or delete the last one', { skip: lacking('sqlite3') }, async (t) => {
    const [a] = await startNamed(t, 'a');
    const image = await addImage(a, 'x:1');
    const { hash } = await a.addBytes(randomBytes(100));
    for (const tag of ['image:x:1', 'image:x:2', `image-lease:${hash}`]) {
      for (const [method, path, options] of [
        ['PUT', `/tags/${tag}`, { json: { hash } }],
        ['POST', `/blobs?tag=${tag}`, { body: Buffer.from('other') }],
        ['POST', `/collections?tag=${tag}`, { json: { files: [{ name: 'f', hash }] } }],
        ['POST', '/transfers', { json: { hash, tag } }],
      ]) {
        const { status, body } = await a.call(method, `/api/v1${path}`, options);
        assert.deepEqual([status, body.code], [409, 'tag_reserved'], `${method} ${path}`);
      }
    }
    await a.fails(['untag', 'image:x:1'], code.failed,
      /keeps the replica of an image.*firn images rm/s);
    assert.match((await a.cli(['rm', 'image:x:1'])).err, /is a replica of the image x:1/);
    await a.fails(['rm', '--force', image.hash], code.failed, /is the image x:1, and no other node/);
    await a.succeed(['prune', '--untagged']);
    assert.ok(await hasReplica(a, image));

    await a.succeed(['tag', 'image:holiday', image.hash]);
    await a.succeed(['untag', 'image:holiday']);

    const lease = `image-lease:${image.hash}`;
    await a.api('GET', '/images/x/1/disk');
    await a.succeed(['images', 'rm', 'x:1']);
    await until('the lease has a tag', async () => (await tagsOnDisk(a)).includes(lease));
    assert.equal((await a.call('DELETE', `/api/v1/tags/${lease}`)).body.code, 'tag_reserved');
    await a.fails(['rm', image.hash], code.failed, /has the hold "base"/);
  });

  test('a shortage shows in the command, status, doctor and metrics', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startLab(t, 'ab', ['--node.labels=site=berlin']);
    const image = await replicate([a, b], 'x:1');
    const copies = async (...args) => (await a.succeed(['images', 'copies', 'x:1', ...args])).err;
    const gauges = (wanted) => until(`the metrics are ${wanted}`, async () => wanted ===
      `${await a.metric('firn_images_underreplicated')} ${
        await a.metric('firn_images_unsatisfiable')}`);
    await gauges('0 0');
    assert.equal(await copies('all', '--where', 'site=berlin', '--spread', 'site'), '');
    assert.doesNotMatch((await a.succeed(['status'])).out, /replica/);

    assert.match(await copies('3'), /warning: x:1 has 2 of 3 replicas, and only 2 nodes can/);
    await gauges('1 1');
    assert.match(await copies('2', '--where', 'site=paris'), /no node has the required labels/);
    assert.match(await copies('2', '--spread', 'rack'), /none of these nodes has the label "rack"/);
    assert.equal(await copies('2'), '');
    await gauges('0 0');

    await b.stop();
    await gauges('1 0');
    assert.match(await copies(), /warning: x:1 has 1 of 2 replicas\./);
    assert.match((await a.succeed(['status'])).out, /images: x:1 has 1 of 2 replicas/);
    assert.match((await a.cli(['doctor'])).out, /^warn +images +x:1 has 1 of 2 replicas/m);
    assert.equal((await a.call('GET', '/readyz')).status, 200);
    await b.restart({ samePort: true });
    await gauges('0 0');
    assert.equal((await placement(a, image)).warning, null);
  });

  test('the loss of the only replica is reported without a policy', { skip: lacking('sqlite3') }, async (t) => {
    const [a] = await startNamed(t, 'a');
    const image = await addImage(a, 'x:1');
    rmSync(fileOf(a, image.hash));
    await until('the node has noticed', async () => await stateOf(a, image.hash) === 'partial');
    await until('status says so',
      async () => (await a.succeed(['status'])).out.includes('x:1 has no replica'));
    assert.match(await table(a, image), /^a\tmissing\tthis node's replica is damaged/m);
    await a.succeed(['images', 'add', 'x:1', '-'], { input: image.bytes });
    await allHave([a], image);
    await counts(a, image, 1);
  });

  test('prefetch reaches all nodes, or only the named ones', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startLab(t, 'abc');
    const [a, b, c] = nodes;
    const [first, second] = [await a.addUnreplicatedImage('x:1'), await a.addUnreplicatedImage('x:2')];
    await until('the nodes are connected', async () =>
      (await b.api('GET', '/nodes')).items.filter((n) => n.connected).length === 3 &&
      (await b.api('GET', '/images')).items.length === 2);
    const env = { FIRN_TOKEN: await b.output(['token', 'new', 'all', '-q']) };
    const prefetch = async (...args) =>
      (await b.succeed(['images', 'prefetch', ...args], { env })).out.trim().split('\n').sort();

    await b.fails(['images', 'prefetch', 'x:1', '--on', 'c'], code.failed, /firn login/);
    assert.deepEqual(await prefetch('x:1', '--all'), ['a', 'b', 'c']);
    await until('all have it', () => nodes.every((node) => hasFile(node, first)));
    assert.deepEqual(
      await prefetch('x:2', '--on', 'b', '--on', 'a', '--priority', 'high', '--deadline', '600'),
      ['a', 'b']);
    await until('the named node has it', () => hasFile(b, second));
    assert.equal(await stateOf(c, second.hash), 'absent');
  });

  test('images that a node had before it founded or joined a cluster stay', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startNamed(t, 'ab');
    const [founders, own, clashing] =
      [await addImage(a, 'x:1'), await addImage(b, 'own:1'), await addImage(b, 'x:1')];
    await formCluster([a, b], 'lab');
    await a.succeed(['images', 'copies', 'x:1', 'all']);
    await allHave([a, b], founders);
    await b.succeed(['prune']);
    assert.ok(await hasReplica(b, own));
    assert.ok(hasFile(b, clashing));

    await b.succeed(['cluster', 'leave', '--yes']);
    await allHave([b], clashing);
    assert.ok(await hasReplica(b, own));
  });

  test('a founder that has left another cluster adds its replicas again from their tags', { skip: lacking('sqlite3') },
    async (t) => {
      const [a, b] = await startNamed(t, 'ab');
      const own = await addImage(b, 'own:1');
      await formCluster([a, b], 'lab');
      const image = await replicate([a, b], 'x:1');
      await b.succeed(['cluster', 'leave', '--yes']);
      await formCluster([b], 'lab');
      const names = async () => (await b.api('GET', '/images')).items.map(({ name }) => name);
      assert.deepEqual(await names(), ['own']);
      await b.succeed(['images', 'add', 'x:1', 'image:x:1']);
      assert.deepEqual(await names(), ['own', 'x']);
      assert.ok(await hasReplica(b, image) && await hasReplica(b, own));
    });

  test('a node that leaves drops the channels and settings, and takes replicas when it returns', { skip: lacking('sqlite3') },
    async (t) => {
      const [a, b] = await startNamed(t, 'ab');
      await addImage(b, 'x:1');
      await formCluster([a, b], 'lab');
      const kept = await replicate([a, b], 'y:1');
      await addImage(a, 'x:1');
      await until('the other node has reported its state', async () =>
        (await a.succeed(['status', '--all', '-q'])).out.includes(b.id));
      await a.succeed(['images', 'promote', 'x:1', 'stable']);
      await a.succeed(['config', 'set', 'store.scrub_interval=48h', '--all']);
      await until('the setting has arrived', () => /store.scrub_interval is 48h/.test(b.log));

      await b.succeed(['cluster', 'leave', '--yes']);
      await until('the setting has ended', () => /store.scrub_interval is 720h/.test(b.log));
      assert.equal((await b.call('GET', '/api/v1/images/x/stable')).status, 404);
      assert.ok(await hasReplica(b, kept));
      await b.succeed(['untag', 'image:y:1']);
      assert.deepEqual(await tagsOnDisk(b), ['image:x:1']);

      await admit(a, b);
      await allHave([a, b], kept);
    });
});

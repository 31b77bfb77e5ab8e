// Images in use: who sees them, what keeps them, and placement by usage. The rules that need days
// are tested in tests/sim/images/test_usage.c. No test calls a node that is expected to fetch or
// release a replica: it inspects that node's disk.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startWithSecret } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { hasReplica, holdersOf, sql, stateOf } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const lines = (text) => text.trimEnd().split('\n');

const startNode = (t, name, args = []) =>
  startWithNbd(t, { cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`, ...args] });

async function formLab(starting) {
  const nodes = await Promise.all(starting);
  await formCluster(nodes, 'lab');
  return nodes;
}

const pathOf = ({ ref }) => `/images/${ref.replace(':', '/')}`;

/** Opens the image as a VM does, once the node knows it. Returns a function that closes it. */
async function startVm(t, node, image) {
  await until('the node knows the image', async () =>
    (await node.call('GET', `/api/v1${pathOf(image)}`)).status === 200);
  const client = await NbdClient.open(t, node.socket, image.ref);
  return () => client.socket.destroy();
}

const seesUsers = (node, image, expected) => until(`${image.ref} is used by [${expected}]`, async () =>
  (await node.api('GET', pathOf(image))).in_use.map((it) => `${it.name} ${it.open ? 'open' : 'recent'}`)
    .sort().join() === expected);

const explains = (node, { ref }, pattern) => until(`the placement of ${ref} matches ${pattern}`, async () =>
  pattern.test((await node.succeed(['images', 'copies', ref])).out));

// The tests mostly wait for timers of the nodes.
describe('images in use', { concurrency: 4 }, () => {
  test('all nodes see an open image until it is closed, and a connection that a restart cut off', async (t) => {
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b')]);
    const image = await a.addImage('base:1', 300_000);
    const other = await a.addImage('base:2', 300_000);
    const unused = (await a.succeed(['images', 'ls'])).out;
    await startVm(t, b, image);
    await seesUsers(a, image, 'b open');
    assert.equal((await a.succeed(['images', 'ls'])).out, unused);
    assert.equal((await a.succeed(['images', 'ls', '--in-use'])).out, `${unused.split('\n')[0]}\tb\n`);
    assert.match((await a.succeed(['images', 'show', 'base:1'])).out, /^in use\tb: open$/m);
    assert.match((await a.succeed(['images', 'show', 'base'])).out, /^image\tbase:2$[^]*^in use\tno$/m);
    const { screen } = await a.terminal(['images', 'ls']);
    assert.match(screen, /IN USE[^]*base:1 .* yes +b /);
    const metrics = async () => String((await b.call('GET', '/metrics')).body);
    assert.match(await metrics(), /^firn_image_in_use\{image="base",version="1",state="open"\} 1$/m);

    await until('the connection is saved', () => / (name|hash) 1 /.test(readFileSync(join(b.dir, 'disk-leases'), 'utf8')));
    for (const end of ['kill9', 'stop']) {
      await b[end]();
      await b.restart({ samePort: true });
      assert.match(await metrics(), /^firn_image_in_use\{image="base",version="1",state="recent"\} 1$/m);
      await seesUsers(a, image, 'b recent');
      const close = await startVm(t, b, image);
      await seesUsers(a, image, 'b open');
      if (end === 'stop') close();
    }
    await until('both cut-off connections are saved', () =>
      / (name|hash) \d+ 0 2 /.test(readFileSync(join(b.dir, 'disk-leases'), 'utf8')));
    const closeOther = await startVm(t, b, other);
    await seesUsers(a, other, 'b open');
    closeOther();
    await seesUsers(a, other, '');
    assert.doesNotMatch(await metrics(), /^firn_image_in_use\{image="base",version="2"/m);
    await seesUsers(a, image, 'b recent');
  });

  test('a node above its quota receives the catalogue and reports its use', async (t) => {
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b')]);
    const first = await b.addImage('base:1', 2 << 20);
    await b.stop();
    const missed = await a.addImage('base:2', 10);
    const full = await startWithNbd(t,
      { dir: b.dir, cluster: '', discovery: ['exchange'], args: ['--node.name=b', '--store.quota=1MiB'] });
    await full.connect(a.peer);
    for (const image of [first, missed, await a.addImage('base:3', 10)]) {
      await until('b knows the image', async () => (await full.call('GET', `/api/v1${pathOf(image)}`)).status === 200);
    }
    await startVm(t, full, first);
    await seesUsers(a, first, 'b open');
    await full.api('POST', '/docs', { json: { name: 'mine' } });
    assert.equal((await full.call('PUT', '/api/v1/docs/mine/entries/key', { body: randomBytes(10) })).status, 507);
    await full.stop();
  });

  test('a node that stays offline stops counting', async (t) => {
    const [a, , c] = await formLab([...'abc'].map((name) => startNode(t, name, ['--images.grace=1s'])));
    const image = await a.addImage('base:1', 300_000);
    await startVm(t, c, image);
    await seesUsers(a, image, 'c open');
    await c.stop();
    await seesUsers(a, image, '');
    await a.addImage('base:2', 10);
    await until('keep names the node, for which it spares the version', async () =>
      /warning: c is offline, so the versions that its VMs may use stay/.test((await a.cli(
        ['images', 'keep', 'base', '--last', '1', '-q'])).err));
  });

  test('eviction and prune skip content in use, even a part of a deleted version', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startWithSecret(t, {}, { args: ['--store.quota=12MiB'] });
    await a.connect(b.peer);
    const [used, unused] = [await a.addUnreplicatedImage('base:1', 2 << 20), await a.addUnreplicatedImage('other:1', 4 << 20)];
    await until('b knows the images', async () => (await b.api('GET', '/images')).items.length === 2);
    const { id } = await b.api('POST', '/transfers', { json: { hash: used.hash, keep: 'cache', max_bps: 30_000 } });
    await until('b has a part', async () => (await b.api('GET', `/transfers/${id}`)).bytes_done > 0);
    await b.api('DELETE', `/transfers/${id}`);
    const handle = `${pathOf(used)}/open?hash=${used.hash}&client=test`;
    await b.api('PUT', handle);
    await b.api('DELETE', pathOf(used));
    // Only the use itself protects a disk that was last read more than a day ago.
    await sql(b, 'UPDATE blobs SET used_ms = 1 WHERE lower(hex(hash)) = ?', used.hash);

    for (const flags of [['--dry-run'], [], ['--untagged']])
      assert.doesNotMatch((await b.succeed(['prune', '--json', ...flags])).out, new RegExp(used.hash));
    await b.api('POST', '/transfers', { json: { hash: unused.hash, keep: 'cache' } });
    await until('b caches the other image', async () => await stateOf(b, unused.hash) === 'complete');
    await b.api('PUT', handle);
    await b.addBytes(randomBytes(9 << 20));
    await until('the unused image is evicted', async () => await stateOf(b, unused.hash) === 'absent');
    assert.equal(await stateOf(b, used.hash), 'partial');
  });

  test('a quota that holds one version suffices for updates, and is never exceeded', { skip: lacking('sqlite3') }, async (t) => {
    const MIB = 1 << 20;
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b', ['--store.quota=6MiB'])]);
    const images = [];
    for (const bytes = randomBytes(4 * MIB); images.length < 4;) {
      const ref = `os:${images.length + 1}`;
      randomBytes(4096).copy(bytes, MIB);
      images.push(await a.addUnreplicatedImage(ref, Buffer.from(bytes)));
    }
    const [first, second, third, fourth] = images;
    const large = await a.addUnreplicatedImage('large:1', 7 * MIB);
    await until('b knows the images', async () => (await b.api('GET', '/images')).items.length === 5);
    const allocated = async () => (await b.api('GET', '/storage')).allocated;
    const fetch = async (json, state) => {
      const { id } = await b.api('POST', '/transfers', { json });
      await until(`the transfer is ${state}`, async () => (await b.api('GET', `/transfers/${id}`)).state === state);
    };

    await fetch({ hash: first.hash, keep: 'cache' }, 'completed');
    await b.fails(['images', 'pin', large.ref], code.failed, /no space left.*store\.quota/);
    assert.equal(await b.metric('firn_gc_blobs_total'), 0);
    await fetch({ hash: second.hash, keep: 'cache' }, 'completed');
    const client = await NbdClient.open(t, b.socket, third.ref);
    assert.ok((await client.read(0, 4 * MIB)).equals(third.bytes), 'a cached base makes way');

    // The open disk cannot be evicted, although it is a cached file.
    await b.fails(['images', 'pin', fourth.ref], code.failed, /no space left/);
    for (let i = 0; i < 5; i++)
      assert.equal((await b.call('GET', `/api/v1${pathOf(fourth)}/disk`)).status, 507);
    assert.ok(await allocated() <= 6 * MIB);
    assert.deepEqual((await b.api('GET', pathOf(fourth))).in_use, []);

    // Neither the deletion of a version that was read nor a failed download makes anything stay.
    await fetch({ hash: large.hash }, 'failed');
    client.socket.destroy();
    await seesUsers(b, third, '');
    await until('a knows the reader', async () => (await a.api('GET', pathOf(third))).readers.length > 0);
    await a.api('DELETE', pathOf(third));
    await until('the former replica is leased', async () =>
      (await a.api('GET', '/tags')).items.some((tag) => tag.name === `image-lease:${third.hash}`));
    await until('b knows of the deletion', async () => (await b.api('GET', '/images')).items.length === 4);
    await b.succeed(['prune']);
    for (const { hash } of [...images, large]) assert.equal(await stateOf(b, hash), 'absent');
  });

  test('a download waits while the cached base of another one is in its way', async (t) => {
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b', ['--store.quota=10MiB'])]);
    const images = [];
    for (const ref of ['os:1', 'os:2', 'other:1']) images.push(await a.addUnreplicatedImage(ref, 4 << 20));
    await until('b knows the images', async () => (await b.api('GET', '/images')).items.length === 3);
    const start = async ({ hash }, more) =>
      `/transfers/${(await b.api('POST', '/transfers', { json: { hash, keep: 'cache', ...more } })).id}`;
    const reaches = (path, what, check) => until(what, async () => check(await b.api('GET', path)));
    await reaches(await start(images[0]), 'the base is cached', (it) => it.state === 'completed');
    const update = await start(images[1], { max_bps: 200_000 });
    await reaches(update, 'the update runs', (it) => it.bytes_fetched > 50_000);
    const blocked = await start(images[2]);
    await until('the download is retried', () => /attempt 1 failed, retrying .*store\.quota/.test(b.log));
    await b.api('PATCH', update, { json: { max_bps: 1e9 } });
    await reaches(blocked, 'the download is complete', (it) => it.state === 'completed');
  });

  test('keep deletes only older versions without a channel or a user', async (t) => {
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b')]);
    const images = [];
    for (const version of ['1', '2', '3', '4', '9', '10', '11-rc1', '11-rc2'])
      images.push(await a.addImage(`base:${version}`, 20_000));
    await a.addImage('base2:1', 10);
    await a.succeed(['images', 'promote', 'base:2', 'stable']);
    await startVm(t, b, images[2]);
    await a.call('GET', '/api/v1/images/base/4/disk');
    await a.call('HEAD', '/api/v1/images/base/9/disk');
    await seesUsers(a, images[2], 'b open');
    const listed = async () => lines((await a.succeed(['images', 'ls', '-q'])).out);

    const keep = ['images', 'keep', 'base', '--last', '2'];
    assert.equal((await a.succeed([...keep, '--dry-run', '-q'])).out, 'base:1\nbase:9\n');
    assert.equal((await listed()).length, 9);
    assert.deepEqual(lines((await a.succeed(keep)).out), [
      'base:1\tdeleted\tolder, without a channel, and not in use',
      'base:2\tkept\tchannel stable',
      'base:3\tkept\tin use on b',
      'base:4\tkept\tin use on a',
      'base:9\tdeleted\tolder, without a channel, and not in use',
      'base:10\tkept\tthe latest release',
      'base:11-rc1\tkept\tone of the last 2 versions',
      'base:11-rc2\tkept\tone of the last 2 versions']);
    await until('the log has the hash', () => a.log.includes(`deleting base:1, whose hash is ${images[0].hash}`));
    assert.deepEqual(await listed(),
      ['base:2', 'base:3', 'base:4', 'base:10', 'base:11-rc1', 'base:11-rc2', 'base2:1']);
    for (const args of [['base'], ['base:2', '--last', '1'], ['base', '--last', '0']])
      assert.equal((await a.cli(['images', 'keep', ...args])).code, code.usage);
    assert.match((await a.succeed(['images', 'rm', 'base:3'])).err,
      /^Warning: base:3 is in use: VMs have it open on b\.\nThe version is removed/);
  });

  test('keep spares what an offline permanent host knew, and deletes later versions', async (t) => {
    const [a] = await formLab([startNode(t, 'a')]);
    const [host, ephemeral] = await Promise.all([startNode(t, 'host'), startNode(t, 'ephemeral')]);
    await admit(a, host, '--consumer');
    await admit(a, ephemeral, '--consumer', '--ephemeral');
    const keep = () => a.succeed(['images', 'keep', 'base', '--last', '1']);
    const untilUnreported = (names) => until(`[${names}] have not reported`, async () => names ===
      `${(await a.api('DELETE', '/images/base?keep_last=1&dry_run=true')).unreported.map(({ name }) => name)}`);
    await a.addImage('base:1', 10);
    await untilUnreported('');
    await Promise.all([ephemeral.stop(), host.stop()]);
    for (const [version, minutes] of [[2, 50], [3, 70], [4, 1440]]) {
      await a.api('PUT', `/docs/image-catalogue/entries/image/base/${version}/${randomBytes(32).toString('hex')}/`,
        { body: JSON.stringify({ size: 10, format: 'raw', added: new Date(Date.now() + minutes * 60_000).toISOString() }) });
    }
    await untilUnreported('host');
    const { out, err } = await keep();
    assert.deepEqual(lines(out), [
      'base:1\tkept\ta host that has not reported may use it',
      'base:2\tkept\ta host that has not reported may use it',
      'base:3\tdeleted\tolder, without a channel, and not in use',
      'base:4\tkept\tthe last version']);
    assert.match(err, /host is offline.*`firn cluster remove host`/);

    await a.succeed(['cluster', 'remove', '--yes', 'host']);
    await until('the removal frees the versions', async () => /^base:2\tdeleted/m.test((await keep()).out));
  });

  test('keep deletes nothing while the channels cannot be read', async (t) => {
    const [a, b] = await formLab([startNode(t, 'a'), startNode(t, 'b')]);
    await b.addImage('base:1', 10);
    await b.addImage('base:2', 10);
    await a.stop();
    const refused = await b.cli(['images', 'keep', 'base', '--last', '1']);
    assert.notEqual(refused.code, code.ok);
    assert.match(refused.err, /no version was deleted, because the channels of base cannot be read/);
    assert.equal((await b.api('GET', '/images')).items.length, 2);
  });

  test('auto: a user gets its version and the next, and releases both when unused', { skip: lacking('sqlite3') }, async (t) => {
    // The ranking prefers the node with far more space.
    const [a, b, c] = await formLab([['a', '1000TiB'], ['b', '1GiB'], ['c', '1GiB']].map(([name, quota]) =>
      startNode(t, name, ['--images.grace=1s', `--store.quota=${quota}`,
        `--node.labels=site=${name === 'c' ? 'far' : 'near'}`])));
    const first = await a.addImage('base:1', 300_000);
    const set = await a.succeed(['images', 'copies', 'base', 'auto', '--min', '1', '--unused-after',
      '1s', '--where', 'site=near']);
    assert.match(set.err, /All versions of base are placed by usage \(--min 1 --unused-after 1s\)/);
    const close = await startVm(t, b, first);
    await startVm(t, c, first);
    await until('b keeps a replica', () => hasReplica(b, first));
    await explains(a, first, /^b\tyes\tVMs on this node use the image, so it keeps a replica$/m);
    await explains(a, first, /^a\tyes\tthis node keeps one of the minimum number of replicas$/m);

    const next = await a.addImage('base:2', 300_000);
    await until('b has the next version', () => hasReplica(b, next));
    await explains(a, next, /^b\tyes\t.*earlier version, so it has this version in advance$/m);
    assert.equal(await stateOf(c, next.hash), 'absent');

    close();
    for (const image of [first, next])
      await until('only the minimum is left', async () => (await holdersOf([b, c], image)).length === 0);
    assert.ok(await hasReplica(a, first) && await hasReplica(a, next));

    await a.succeed(['images', 'copies', 'base:1', 'none']);
    assert.equal((await a.api('GET', `${pathOf(first)}/placement`)).replicas, 'auto');
    await a.succeed(['images', 'copies', 'base', 'none']);
    assert.equal((await a.api('GET', `${pathOf(first)}/placement`)).replicas, null);
    for (const args of [['2', '--min', '1'], ['auto', '--unused-after', 'soon'], ['auto', '--unused-after', '7']])
      assert.equal((await a.cli(['images', 'copies', 'base', ...args])).code, code.usage);
  });
});

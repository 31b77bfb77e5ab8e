// Tests on real nodes for the client options that no larger scenario covers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';

import { Client, code, firn, lines } from '../lib/cli.mjs';
import { joinAll, keysOf, startCluster, untilVoters } from '../lib/cluster.mjs';
import { docId, docsRoutes, FakeDoc } from '../lib/fake_docs.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const DAY_S = 86_400;

const scope = fileScope();
const cwd = tempDir(scope);

const cli = { cwd, env: { HOME: cwd, FIRN_TOKEN: '' } };
const startFirnd = (t, options) => Firnd.start(t, { cli, ...options });

const rows = async (node, args) => (await node.output(args)).split('\n').filter(Boolean);
const objects = async (node, args) => lines(await node.output([...args, '--json']));

/** Assert that `action` returns a time `seconds` after some moment during its run. */
async function assertEndsAfter(seconds, action) {
  const begin = Date.now() - 1000; // some times have no fraction of a second
  const moment = Date.parse(await action()) - seconds * 1000;
  assert.ok(moment >= begin && moment <= Date.now() + 1000, `${moment - begin} ms after the start`);
}

function file(name, bytes = randomBytes(100_000)) {
  writeFileSync(join(cwd, name), bytes);
  return name;
}

describe('on one node', () => {
  let node;
  before(async () => { node = await startFirnd(scope); });

  test('send --tag names the collection', async () => {
    await node.succeed(['send', file('a'), file('b'), '--tag', 'pair']);
    await node.succeed(['get', 'pair', '-o', 'copy']);
    for (const name of ['a', 'b'])
      assert.deepEqual(readFileSync(join(cwd, 'copy', name)), readFileSync(join(cwd, name)));
  });

  test('send --exclude and --skip-unreadable leave entries out', async () => {
    mkdirSync(join(cwd, 'folder'));
    for (const name of ['keep', 'drop.tmp']) file(`folder/${name}`);
    // Not even root can read the first page of this file.
    const unreadable = '/proc/self/mem';
    await node.fails(['send', 'folder', unreadable], code.failed, /--skip-unreadable/);
    await node.succeed(['send', 'folder', unreadable, '--skip-unreadable', '--exclude', '*.tmp',
      '--tag', 'some']);
    const { hash } = (await objects(node, ['tags'])).find(({ name }) => name === 'some');
    assert.deepEqual((await node.api('GET', `/collections/${hash}`)).items.map(({ path }) => path),
      ['folder/keep']);
  });

  test('limits --peer-download sets one direction', async () => {
    await node.succeed(['limits', '--peer-download', '2MB/s']);
    assert.deepEqual((await node.api('GET', '/limits')).per_peer,
      { upload_bytes_per_s: 0, download_bytes_per_s: 2_000_000 });
  });

  test('images ls filters by system, processor, label and format', async () => {
    await node.succeed(['images', 'add', 'one:1', file('one'), '--os', 'linux', '--arch', 'amd64',
      '--label', 'site=berlin', '--description', 'the first']);
    await node.succeed(['images', 'add', 'two:1', file('two'), '--os', 'linux', '--arch', 'arm64',
      '--label', 'site=paris']);
    await node.succeed(['images', 'add', 'three:1', file('three'), '--os', 'bsd']);
    const listed = (args) => rows(node, [...args, '-q']);
    assert.deepEqual(await listed(['images', 'ls', '--os', 'linux']), ['one:1', 'two:1']);
    assert.deepEqual(await listed(['images', 'ls', '--arch', 'arm64']), ['two:1']);
    assert.deepEqual(await listed(['images', 'ls', '--os', 'bsd', '--arch', 'arm64']), []);
    assert.deepEqual(await listed(['images', 'ls', '--label', 'site']), ['one:1', 'two:1']);
    assert.deepEqual(await listed(['images', 'ls', '--label', 'site=berlin']), ['one:1']);
    assert.equal((await listed(['images', 'ls', '--format', 'raw'])).length, 3);
    assert.deepEqual(await listed(['images', 'ls', '--format', 'qcow2']), []);
    await node.fails(['images', 'ls', '--format', 'floppy'], code.usage, /qcow2/);
  });

  test('images url mentions a login only if the node needs one', async (t) => {
    const own = await startFirnd(t);
    const asOwner = { input: 'a long password\n', env: { HOME: cwd, FIRN_DATA_DIR: own.dir } };
    await own.succeed(['images', 'add', 'base:1', file('base')]);
    const open = await own.cli(['images', 'url', 'base:1'], asOwner);
    assert.deepEqual([open.code, open.err], [code.ok, '']);
    await own.succeed(['passwd'], asOwner);
    assert.match((await own.cli(['images', 'url', 'base:1'], asOwner)).err, /login/);
  });

  test('docs --author writes, reads and deletes the entries of one author', async () => {
    const first = await node.output(['docs', 'authors', '-q']);
    const second = await node.output(['docs', 'authors', '--new']);
    assert.deepEqual(await rows(node, ['docs', 'authors']), [`${first}\tdefault`, second]);
    await node.succeed(['docs', 'new', 'signed']);
    await node.succeed(['docs', 'set', 'signed', 'k', 'older', '--author', second]);
    await node.succeed(['docs', 'set', 'signed', 'k', 'newer']);
    await node.succeed(['docs', 'set', 'signed', 'only-first', 'x']);
    await node.succeed(['docs', 'import', 'signed', '--author', second],
      { input: '{"key":"imported","value":"y"}\n' });

    assert.equal(await node.output(['docs', 'get', 'signed', 'k']), 'newer');
    assert.equal(await node.output(['docs', 'get', 'signed', 'k', '--author', second]), 'older');
    assert.deepEqual(await rows(node, ['docs', 'ls', 'signed', '-q', '--author', second]),
      ['imported', 'k']);
    assert.deepEqual(lines(await node.output(['docs', 'export', 'signed', '--author', second])),
      [{ key: 'imported', value: 'y' }, { key: 'k', value: 'older' }]);

    await node.succeed(['docs', 'rm', 'signed', 'imported', '--author', second]);
    assert.deepEqual(await rows(node, ['docs', 'ls', 'signed', '-q', '--author', second]), ['k']);
    await node.fails(['docs', 'set', 'signed', 'k', 'v', '--author', 'ab'.repeat(32)], code.usage,
      /author id/);
  });

  test('docs set and import delete longer keys only with --prefix', async () => {
    await node.succeed(['docs', 'new', 'tree']);
    for (const key of ['a/1', 'b/1', 'c/1']) await node.succeed(['docs', 'set', 'tree', key, 'v']);
    const input = '{"key":"b","value":"v"}\n';
    await node.succeed(['docs', 'set', 'tree', 'a', 'v']);
    await node.succeed(['docs', 'import', 'tree'], { input });
    assert.deepEqual(await rows(node, ['docs', 'ls', 'tree', '-q']), ['a', 'a/1', 'b', 'b/1', 'c/1']);
    await node.succeed(['docs', 'set', 'tree', 'a', 'v', '--prefix']);
    await node.succeed(['docs', 'import', 'tree', '--prefix'], { input });
    assert.deepEqual(await rows(node, ['docs', 'ls', 'tree', '-q']), ['a', 'b', 'c/1']);
  });

  test('docs --escaped reads keys as docs ls prints them', async () => {
    const printed = 'a\\x0Ab';
    await node.succeed(['docs', 'new', 'odd']);
    await node.succeed(['docs', 'set', 'odd', printed, 'line break', '--escaped']);
    await node.succeed(['docs', 'set', 'odd', printed, 'backslash']);
    assert.deepEqual(await rows(node, ['docs', 'ls', 'odd', 'a\\x0A', '-q', '--escaped']), [printed]);
    assert.equal(await node.output(['docs', 'get', 'odd', printed, '--escaped']), 'line break');
    assert.deepEqual(lines(await node.output(['docs', 'export', 'odd', printed, '--escaped'])),
      [{ key: 'a\nb', value: 'line break' }]);
    await node.succeed(['docs', 'policy', 'odd', 'nothing', '--except-key', printed, '--escaped']);
    assert.deepEqual(await rows(node, ['docs', 'policy', 'odd']), ['nothing', `except-key\t${printed}`]);
    await node.succeed(['docs', 'rm', 'odd', printed, '--escaped']);
    assert.deepEqual(await rows(node, ['docs', 'ls', 'odd', '-q']), ['a\\\\x0Ab']);
  });

  test('docs watch --since continues after an event', async () => {
    await node.succeed(['docs', 'new', 'log']);
    await node.succeed(['docs', 'set', 'log', '\nbefore', 'v']);
    const { next } = await node.api('GET', '/docs/log/events?wait=0');
    for (const key of ['\n1', 'other', '\n2']) await node.succeed(['docs', 'set', 'log', key, 'v']);
    const watch = node.spawn(['docs', 'watch', 'log', '\\x0A', '-q', '--escaped', '--since', next]);
    let text = '';
    watch.stdout.on('data', (d) => { text += d; });
    await until('the last key is printed', () => text.endsWith('2\n'));
    watch.kill('SIGINT');
    assert.equal((await watch.done).out, '\\x0A1\n\\x0A2\n');
  });

  test('config ls selects by name in every form', async () => {
    const names = async (args) => (await rows(node, args)).map((row) => row.split('\t')[0]);
    assert.ok(!(await names(['config', 'ls'])).includes('store.quota'));
    assert.ok((await names(['config', 'ls', '--defaults'])).includes('store.quota'));
    assert.deepEqual((await objects(node, ['config', 'ls', 'store.quota'])).map((s) => s.name),
      ['store.quota']);
  });

  test('token new --days sets the expiry', () =>
    assertEndsAfter(3 * DAY_S, async () => {
      await node.succeed(['token', 'new', 'brief', '--days', '3']);
      return (await objects(node, ['token', 'ls']))[0].expires;
    }));

  test('doctor --data-dir checks that directory when no node answers', async () => {
    const got = await firn(['doctor', '--json', '--data-dir', node.dir],
      { url: 'http://127.0.0.1:1', env: { FIRN_P2P_LISTEN: '127.0.0.1:0' } });
    const { text } = lines(got.out).find(({ check }) => check === 'data_dir');
    assert.ok(text.includes(node.dir) && !text.includes('not in use'), text);
  });
});

test('passwd --role, login --user and the audit filters take effect', async (t) => {
  const node = await startFirnd(t);
  const input = 'a long password\n';
  const asOwner = { input, env: { HOME: cwd, FIRN_DATA_DIR: node.dir } };
  await node.succeed(['passwd'], asOwner);
  await node.succeed(['passwd', 'anna', '--role', 'operator'], asOwner);
  await node.succeed(['passwd', 'bert'], asOwner);
  await node.fails(['passwd', 'carl', '--role', 'king'], code.usage, /operator/, asOwner);

  const as = (user) => ({ input, env: { HOME: join(cwd, user) } });
  for (const user of ['anna', 'bert']) await node.succeed(['login', '--user', user], as(user));
  await node.succeed(['docs', 'new', 'allowed'], as('anna'));
  await node.fails(['docs', 'new', 'refused'], code.failed, /docs:write/, as('bert'));

  const audited = async (args) => lines(await node.output([...args, '--json'], asOwner))
    .filter(({ target }) => target.endsWith('/docs'));
  const statuses = async (args) => (await audited(args)).map(({ status }) => status);
  await until('both requests are recorded', async () => (await audited(['audit'])).length === 2);
  const [{ name }] = await audited(['audit']);
  assert.match(name, /^anna/);
  assert.deepEqual(await statuses(['audit', '--name', name]), [201]);
  assert.deepEqual(await statuses(['audit', '--name', 'anna']), [201]);
  assert.deepEqual(await statuses(['audit', '--name', 'ann']), []);
  assert.deepEqual(await statuses(['audit', '--refused']), [403]);
  assert.deepEqual(await statuses(['audit', '--from', '127.0.0.1']), [201, 403]);
  assert.deepEqual(await statuses(['audit', '--from', '127.0.0.2']), []);
});

test('docs join and docs get handle an offline source', async (t) => {
  const [source, node] = await Promise.all([startFirnd(t), startFirnd(t)]);
  await source.succeed(['docs', 'new', 'notes']);
  const plain = await source.output(['docs', 'share', 'notes']);
  const ticket = await source.output(['docs', 'share', 'notes', '--format', 'iroh-0.94']);
  assert.notEqual(ticket, plain);
  assert.equal(await source.output(['docs', 'share', 'notes', '--format', 'iroh-0.35']), plain);
  await source.fails(['docs', 'share', 'notes', '--format', 'iroh-9'], code.usage, /iroh-0\.94/);

  source.freeze(true);
  try {
    await node.succeed(['docs', 'join', ticket, 'notes', '--detach']);
    await node.succeed(['docs', 'policy', 'notes', 'nothing']);
  } finally {
    source.freeze(false);
  }
  await source.succeed(['docs', 'set', 'notes', 'large', `@${file('large')}`]);
  await until('the entry has arrived', async () =>
    /^large\t.*missing$/.test(await node.output(['docs', 'ls', 'notes'])));
  await node.succeed(['docs', 'sync', 'notes']);
  await source.stop();

  const [stats] = await objects(node, ['docs', 'sync', 'notes', '--stats']);
  assert.equal(stats.peer, source.id);
  assert.ok(stats.syncs > 0);
  await Promise.all([
    node.fails(['docs', 'get', 'notes', 'large', '--timeout', '1'], code.timeout, /--timeout/),
    node.fails(['docs', 'export', 'notes', '--timeout', '1'], code.timeout, /large/),
    node.fails(['docs', 'join', ticket, 'notes'], code.timeout, /is joined[^]*--detach/),
  ]);
});

// A mock is used, because these options affect only the timing of a real node.
test('ping and docs get pass their options to the node', async (t) => {
  const id = 'ab'.repeat(32);
  const bodies = [];
  const answer = (json) => async (request, response) => {
    bodies.push(JSON.parse(Buffer.concat(await request.toArray())));
    response.setHeader('content-type', 'application/json').end(JSON.stringify(json));
  };
  const fake = await fakeNode(t, {
    'POST /api/v1/diag/bandwidth-test':
      answer({ download_bytes_per_s: 2 << 20, upload_bytes_per_s: 3 << 10 }),
    [`POST /api/v1/peers/${id}/ping`]: answer({ sent: 5, received: 5 }),
    other: docsRoutes([new FakeDoc('notes', docId(1)).put('k', 'v')]),
  });
  const node = new Client(fake.url, cli);
  assert.equal(await node.output(['ping', id, '--bandwidth']), 'received 2.00 MiB/s, sent 3.00 KiB/s');
  await node.succeed(['ping', id, '--timeout', '77', '-q']);
  assert.deepEqual(bodies, [{ peer: id }, { count: 5, size: 32, timeout_s: 77 }]);
  assert.equal(await node.output(['docs', 'get', 'notes', 'k', '--timeout', '77']), 'v');
  assert.match(fake.requests.at(-1).url, /[?&]timeout=77\b/);
});

describe('in a cluster', () => {
  let atlas, birch, cedar, nodes;

  before(async () => {
    nodes = await Promise.all([['atlas', 'a'], ['birch', 'a'], ['cedar', 'b']].map(([name, rack]) =>
      startFirnd(scope, { cluster: '', discovery: ['exchange'],
        args: [`--node.name=${name}`, `--node.labels=rack=${rack}`] })));
    [atlas, birch, cedar] = nodes;
  });

  test('cluster new with an invalid --expires creates no cluster', async () => {
    for (const time of ['soon', '99999d'])
      await atlas.fails(['cluster', 'new', '--expires', time], code.usage, /--expires/);
    await assertEndsAfter(2 * 3600, async () =>
      (await objects(atlas, ['cluster', 'new', '--expires', '2h']))[0].expires);
  });

  test('cluster invite --address replaces the addresses of the invitation', async () => {
    const invitation = await atlas.output(['cluster', 'invite', '-q', '--address', cedar.p2p[0]]);
    await birch.fails(['cluster', 'join', invitation], code.failed,
      /The node at the invitation's address is not in a cluster/);
  });

  test('cluster invite --reusable admits several nodes', async () => {
    const invitation = await atlas.output(['cluster', 'invite', '--reusable', '-q']);
    await joinAll([birch, cedar], invitation);
    await untilVoters(nodes, 3);
    const token = await atlas.output(['token', 'new', 'test', '--scope', 'admin']);
    atlas.cliOptions = { cwd, env: { HOME: cwd, FIRN_TOKEN: token } };
  });

  test('kv --revision changes a key only at that revision', async () => {
    const [{ revision: old }] = await objects(atlas, ['kv', 'set', 'k', 'one']);
    const [{ revision }] = await objects(birch, ['kv', 'set', 'k', 'two', '--revision', `${old}`]);
    await cedar.fails(['kv', 'set', 'k', 'three', '--revision', `${old}`], code.failed, /revision/);
    await cedar.fails(['kv', 'rm', 'k', '--revision', `${old}`], code.failed, /revision/);
    assert.equal(await cedar.output(['kv', 'get', 'k']), 'two');
    await cedar.succeed(['kv', 'rm', 'k', '--revision', `${revision}`]);
    assert.equal((await atlas.cli(['kv', 'get', 'k'])).code, code.notFound);
  });

  test('kv set --ttl deletes the key', async () => {
    await atlas.succeed(['kv', 'set', 'ttl/long', 'v', '--ttl', '1h']);
    await atlas.succeed(['kv', 'set', 'ttl/short', 'v', '--ttl', '1s']);
    await until('only the first key is left', async () =>
      await birch.output(['kv', 'ls', 'ttl/', '-q']) === 'ttl/long');
  });

  test('config --all and --label choose the nodes', async () => {
    const reach = (...expected) => until(`the quotas are ${expected}`, async () => {
      const all = await Promise.all(nodes.map((node) => node.api('GET', '/config')));
      return all.every(({ items }, i) =>
        items.find(({ name }) => name === 'store.quota').value === expected[i] * 2 ** 40);
    });
    await atlas.succeed(['config', 'set', '--all', 'store.quota=1TiB', 'log.level=warn']);
    await atlas.succeed(['config', 'set', '--label', 'rack=b', 'store.quota=2TiB']);
    await reach(1, 1, 2);
    assert.deepEqual((await rows(atlas, ['config', 'ls', '--shared', 'store.'])).sort(),
      ['store.quota\t1TiB\tall machines', 'store.quota\t2TiB\track=b']);
    await atlas.succeed(['config', 'rm', '--label', 'rack=b', 'store.quota']);
    await reach(1, 1, 1);
    await atlas.succeed(['config', 'rm', '--all', 'store.quota']);
    await reach(0, 0, 0);
  });

  /** Add an image on atlas, and return its hash once all nodes list it. */
  async function addImage(name, size = 100_000) {
    const { hash, bytes } = await atlas.addUnreplicatedImage(name, size);
    file('disk', bytes);
    for (const node of nodes)
      await until('the image is listed', async () =>
        (await rows(node, ['images', 'ls', '-q'])).includes(name));
    return hash;
  }

  const holds = (node, hash) => existsSync(join(node.dir, 'blobs', hash.slice(0, 2), `${hash}.data`));
  const transferOf = async (node, hash) =>
    (await node.api('GET', '/transfers')).items.find((transfer) => transfer.hash === hash);

  test('images get --keep writes no file', async () => {
    const hash = await addImage('kept:1');
    assert.equal(await birch.output(['images', 'get', 'kept:1', '--keep']), hash);
    assert.equal((await birch.status(hash)).state, 'complete');
    assert.ok(!existsSync(join(cwd, 'kept-1.raw')) && !existsSync(join(cwd, 'kept-1.img')));
  });

  test('images get --detach starts a transfer with the given priority and rate', async () => {
    const hash = await addImage('slow:1', 4_000_000);
    const id = await birch.output(
      ['images', 'get', 'slow:1', '--detach', '--priority', 'high', '--max-rate', '20kB/s']);
    const transfer = await birch.transfer(id);
    assert.deepEqual([transfer.hash, transfer.priority, transfer.max_bps], [hash, 'high', 20_000]);
    await birch.cancel(id);
  });

  test('images get --timeout cancels the transfer', async () => {
    const hash = await addImage('late:1', 4_000_000);
    await birch.fails(
      ['images', 'get', 'late:1', '-o', 'late', '--max-rate', '20kB/s', '--timeout', '1'],
      code.timeout, /late:1/);
    await until('the transfer is cancelled', async () =>
      (await transferOf(birch, hash)).state === 'cancelled');
    assert.ok(!existsSync(join(cwd, 'late')));
  });

  test('images get --peer names a source', async () => {
    const hash = await addImage('sourced:1');
    await birch.fails(['images', 'get', 'sourced:1', '--keep', '--peer', 'nonsense'], code.usage,
      /peer/);
    await birch.succeed(['images', 'get', 'sourced:1', '-o', 'sourced', '--peer', atlas.peer]);
    assert.deepEqual(readFileSync(join(cwd, 'sourced')), readFileSync(join(cwd, 'disk')));
    assert.equal((await transferOf(birch, hash)).sources[0].peer, atlas.id);
  });

  test('images prefetch --on starts a transfer on that node only', async () => {
    const hash = await addImage('early:1');
    await assertEndsAfter(600, async () => {
      await atlas.succeed(['images', 'prefetch', 'early:1', '--on', 'cedar', '--priority', 'high',
        '--deadline', '600']);
      return (await transferOf(cedar, hash)).deadline;
    });
    assert.equal((await transferOf(cedar, hash)).priority, 'high');
    await until('cedar has the image', () => holds(cedar, hash));
    assert.equal(await transferOf(birch, hash), undefined);
  });

  test('images prefetch --all fetches to every node', async () => {
    const hash = await addImage('everywhere:1');
    await atlas.succeed(['images', 'prefetch', 'everywhere:1', '--all']);
    await until('all have the image', () => nodes.every((node) => holds(node, hash)));
  });

  test('images copies --spread uses both racks', async () => {
    // Without the option, each image would miss cedar with a probability of one third.
    for (const name of ['spread:1', 'spread:2', 'spread:3', 'spread:4']) {
      const hash = await addImage(name);
      await atlas.succeed(['images', 'copies', name, '2', '--spread', 'rack']);
      await until('the only node of rack b has a replica', () => holds(cedar, hash));
    }
  });

  test('without a majority, kv --local reads and ping --timeout ends', async (t) => {
    await atlas.succeed(['kv', 'set', 'local/k', 'v']);
    assert.equal(await atlas.output(['kv', 'get', 'local/k']), 'v');
    t.after(() => [birch, cedar].forEach((node) => node.freeze(false)));
    [birch, cedar].forEach((node) => node.freeze(true));
    await atlas.fails(['ping', 'birch', '--count', '1', '--timeout', '1'], code.timeout, /birch/);
    await until('atlas has lost the majority', async () => (await keysOf(atlas)).state !== 'ready');
    assert.equal(await atlas.output(['kv', 'get', 'local/k', '--local']), 'v');
    assert.equal(await atlas.output(['kv', 'ls', 'local/', '--local']), 'local/k\tv');
  });
});

test('selectors, labels and durations say what was understood', async (t) => {
  const [node] = await startCluster(t, 1, { options: { args: ['--node.labels=site=berlin,rack=a'] } });
  const { name } = await node.api('GET', '/node');
  const said = async (...args) => (await node.succeed(args)).err;
  const set = (...labels) => said('config', 'set', ...labels.map((label) => `--label=${label}`), 'limits.upload=1MiB');
  assert.equal(await set('site = berlin'), '');
  assert.match(await set('site=Berlin'), /no node has this label yet: site=Berlin[^]*did you mean site=berlin\?/);
  assert.match(await set('site=berlin,rack=a'), /one label with the value "berlin,rack=a"/);
  await node.fails(['config', 'set', '--label=site=berlin', '--label=rack=a', 'limits.upload=2MiB'], code.usage, /only one --label/);
  assert.match(await said('config', 'rm', '--label=site=bonn', 'limits.upload'), /has no value for site=bonn/);
  assert.equal(await said('config', 'rm', '--label=site=Berlin', 'limits.upload'), '');

  assert.match(await said('images', 'add', 'os:1', join(cwd, file('os')), '--label', 'a=1 b=2'), /one label/);
  assert.match(await said('images', 'copies', 'os:1', '1', '--where', 'site=Berlin'), /did you mean site=berlin/);
  await node.fails(['images', 'copies', 'os:1', '1', '--where', 'site=bonn', '--where', 'site=berlin'], code.usage, /repeats the key site/);
  assert.match(await said('publish', 'web', join(cwd, 'os'), '--stages', 'Rack=a,100%'), /did you mean rack=a/);
  assert.match(await said('cluster', 'label', name, 'Site=berlin', 'a=1;b=2'), /one label[^]*differ only in case/);

  assert.match(await said('cluster', 'invite', '--expires', '30'), /--expires 30 means 30 seconds/);
  assert.match(await said('kv', 'set', 'k', 'v', '--ttl', '5'), /--ttl 5 means 5 seconds/);
  assert.doesNotMatch(await said('kv', 'set', 'k', 'v', '--ttl', '5s'), /means/);
});

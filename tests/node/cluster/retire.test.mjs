// Retiring a member: the loss report and the drain cover everything of which it has the last copy, and
// a user can ask why a node keeps a file.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, test } from 'node:test';

import { code, firn, program } from '../lib/cli.mjs';
import { admit, formCluster, joinAll, startNodes, untilVoters } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, hasReplica, stateOf } from '../lib/stored.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { letRun, until, untilEqual } from '../lib/wait.mjs';

async function startCluster(t, settings) {
  const [founder, ...others] = (await Promise.all(Object.entries(settings).map(([name, args]) =>
    startNodes(t, [name], { discovery: ['exchange'], args })))).flat();
  const invitation = await formCluster([founder]);
  await joinAll(others, invitation);
  return [founder, ...others];
}

function write(dir, path, content) {
  mkdirSync(dirname(join(dir, path)), { recursive: true });
  writeFileSync(join(dir, path), content);
  return join(dir, path);
}

const drainOf = (node, member) => node.api('GET', `/cluster/members/${member.id}/drain`);
const summary = ({ losses }) => losses.map(({ kind, name, state }) => `${kind} ${name} ${state}`).sort();
const untilLosses = (node, member, expected) => until(`the losses are ${expected}`, async () => {
  const drain = await drainOf(node, member);
  return String(summary(drain)) === String(expected) && drain;
});
const holdsOf = async (node, what) => (await node.succeed(['ls', '--why', what])).out.split('\n').slice(0, -1)
  .map((line) => line.split('\t'));

describe('a member is retired', { concurrency: 3 }, () => {
  test('remove --drain keeps its files, folders, tags, values, pins and bases', async (t) => {
    const dir = tempDir(t);
    const [a, b] = await startCluster(t, { a: [], b: [] });
    const consumer = (await startNodes(t, ['c'], { discovery: ['exchange'] }))[0];
    await admit(a, consumer, '--consumer');
    write(dir, 'old/site/index', 'old');
    write(dir, 'new/site/index', 'new');
    write(dir, 'new/site/empty', '');
    await b.succeed(['add', write(dir, 'old/notes', 'from b')]);
    await a.succeed(['add', '--force', write(dir, 'new/notes', 'from a')]);
    await a.succeed(['send', join(dir, 'old/site')]);
    await b.succeed(['send', '--force', join(dir, 'new/site')]);
    const memo = await b.api('PUT', '/blobs?name=memo', { body: 'only a blob' });
    await a.api('DELETE', '/files/memo');
    await a.succeed(['get', '--keep', await b.quiet('send', write(dir, 'delivered', 'a has it'))]);
    await b.addBytes(Buffer.from('accounts'), { tag: 'ledger' });
    await a.succeed(['docs', 'policy', 'metadata', 'nothing']);
    const value = randomBytes(50_000);
    await b.api('PUT', '/docs/metadata/entries/large', { body: value });
    const [pinned, base] = [await b.addUnreplicatedImage('pinned:1'), await b.addUnreplicatedImage('base:1')];
    await b.succeed(['images', 'pin', 'pinned:1']);
    await until('the consumer knows the base', async () => (await consumer.call('GET', '/api/v1/images/base/1')).status === 200);
    await consumer.succeed(['images', 'overlay', 'base:1', join(dir, 'vm.qcow2')]);
    await until('the holder knows the overlay', async () =>
      (await b.cli(['images', 'show', 'base:1', '--json'])).out.includes(consumer.id));
    await consumer.stop();
    await b.succeed(['images', 'rm', '--force', 'pinned:1', 'base:1']);

    const before = await untilLosses(a, b, ['base base:1 copying', 'document metadata copying', 'file memo copying',
      'pin pinned:1 copying', 'tag ledger copying']);
    assert.deepEqual([before.safe, before.inventory, before.loss_count], [false, 'complete', 5]);
    assert.deepEqual(summary(await drainOf(b, b)), summary(before));
    assert.match(await a.output(['cluster', 'drain', 'b', '--status']), /5 items .*\n[^]*\n {2}file memo \(/);
    const member = `/api/v1/cluster/members/${b.id}`;
    for (const [node, method, path] of [[a, 'DELETE', member], [a, 'DELETE', `${member}?drained=true&force=true`],
      [a, 'POST', `${member}/demote`], [b, 'DELETE', member], [b, 'DELETE', '/api/v1/cluster']]) {
      const { status, body } = await node.call(method, path);
      assert.deepEqual([status, body.code, summary(body.loss)], [409, 'cluster_not_drained', summary(before)], path);
    }
    for (const [node, ...args] of [[a, 'remove', 'b'], [a, 'demote', 'b'], [b, 'leave']])
      await node.fails(['cluster', ...args, '-q'], code.failed,
        /tag ledger[^]*would lose 5 items\.\n *`firn cluster drain b` copies .* add --yes\.\n$/);

    const removal = JSON.parse(await a.output(['cluster', 'remove', '--drain', 'b', '--json']));
    assert.deepEqual([removal.loss.safe, removal.loss.losses], [true, []]);
    await b.stop();
    await a.succeed(['prune']);
    await a.succeed(['get', 'site', '-o', join(dir, 'copy')]);
    assert.equal(readFileSync(join(dir, 'copy/site/index'), 'utf8'), 'new');
    assert.equal(await a.output(['get', 'notes', '-o', '-']), 'from a');
    assert.equal(String(await a.getBytes(memo.hash)), 'only a blob');
    assert.equal((await a.call('GET', '/api/v1/files/memo')).status, 404, 'a handover writes no file');
    assert.equal(await a.output(['get', 'ledger', '-o', '-']), 'accounts');
    assert.deepEqual(await a.api('GET', '/docs/metadata/entries/large'), value);
    assert.deepEqual(await holdsOf(a, 'pinned:1'), [['pin', 'pinned:1', 'firn images unpin pinned:1']]);
    assert.deepEqual(await holdsOf(a, base.hash), [['base', 'base:1', '']]);
    await a.succeed(['images', 'unpin', 'pinned:1']);
    assert.equal((await holdsOf(a, pinned.hash))[0][0], 'cache');
  });

  test('a program retires a member and keeps an inventory, although it repeats each request on another member', async (t) => {
    const nodes = await startCluster(t, { a: [], b: [], c: ['--node.labels=site=x', '--limits.upload=1kB'] });
    const [a, b, c] = nodes;
    const member = `/api/v1/cluster/members/${c.id}`;
    const newsOf = async (node, type) => {
      const { next } = await node.api('GET', '/events?wait=0');
      const { events } = await node.api('GET', `/events?wait=0&types=${type}&since=${next.split('-')[0]}-0`);
      return events.filter(({ data }) => data.id === c.id).map(({ data }) => data.labels ?? data.news);
    };
    const untilNews = async (type, expected) => {
      for (const node of nodes) await untilEqual(() => newsOf(node, type), expected);
    };
    const outcome = async (node, method, path) => {
      const { status, body } = await node.call(method, member + path);
      return [status, body.code, (body.loss ?? body).state];
    };
    await untilNews('labels', [{ site: 'x' }]);
    for (const node of [a, b]) await node.api('POST', `/cluster/members/${c.id}/labels`, { json: { labels: { role: 'hv' } } });
    await untilNews('labels', [{ site: 'x' }, { site: 'x', role: 'hv' }]);

    const { hash } = await c.addBytes(randomBytes(1 << 20), { tag: 'slow' });
    assert.deepEqual(await outcome(a, 'GET', '/drain?wait=60'), [409, 'cluster_not_drained', 'none']);
    for (const node of [a, b]) assert.deepEqual(await outcome(node, 'PUT', '/drain?wait=0.1'), [504, 'wait_timeout', 'copying']);
    await untilNews('drain', ['started']);
    const undone = outcome(b, 'GET', '/drain?wait=60');
    await a.api('DELETE', `/cluster/members/${c.id}/drain`);
    assert.deepEqual(await undone, [409, 'cluster_not_drained', 'none']);
    await untilNews('drain', ['started', 'ended']);

    const waits = [a, b].map((node) => outcome(node, 'PUT', '/drain?wait=120'));
    await c.quiet('limits', '--upload', '1GB/s');
    for (const wait of waits) assert.deepEqual(await wait, [200, undefined, 'done']);
    await untilNews('drain', ['started', 'ended', 'started']);
    await untilNews('labels', [{ site: 'x' }, { site: 'x', role: 'hv' }]);
    await a.api('DELETE', `/cluster/members/${c.id}?drained=true`);
    await until('the other member knows of the removal', async () => (await b.api('GET', '/nodes')).items.length === 2);
    const { id } = await a.api('POST', '/cluster/invitations', { json: { reusable: true } });
    for (const node of [a, b]) {
      for (const [method, path] of [['DELETE', '?drained=true'], ['PUT', '/drain?wait=60']]) {
        const { status, body } = await node.call(method, member + path);
        assert.deepEqual([status, body.code, body.removed], [404, 'cluster_not_found', true]);
      }
    }
    assert.equal((await a.call('DELETE', `/api/v1/cluster/members/58${'66'.repeat(31)}`)).body.removed, undefined);
    assert.ok((await a.api('GET', '/cluster/invitations')).items.some((it) => it.id === id));
    await c.stop();
    assert.equal((await a.getBytes(hash)).length, 1 << 20);
  });

  test('a drain is blocked if the other member keeps another content of a version', async (t) => {
    const [a, b] = await startCluster(t, { a: [], b: [] });
    await b.api('POST', '/p2p/stop');
    for (const node of [b, a]) await node.api('PUT', '/images/twice/1', { body: `the content of ${node.id}` });
    await b.api('POST', '/p2p/start');
    await until('the conflict is known', async () => (await a.api('GET', '/images/twice/1')).conflict);
    const { status, body } = await a.call('PUT', `/api/v1/cluster/members/${a.id}/drain?wait=30`);
    assert.deepEqual([status, body.loss.state], [409, 'blocked']);
    assert.match(body.loss.items[0].reason, /conflicting contents/);
  });

  test('a departure that costs the majority needs consent', async (t) => {
    const [a, b] = await startCluster(t, { a: [], b: [] });
    const [consumer] = await startNodes(t, ['c'], { discovery: ['exchange'] });
    await admit(a, consumer, '--consumer');
    await untilVoters([a, b], 1);
    await b.stop();
    await a.fails(['cluster', 'leave'], code.failed, /has not left: it is a voter[^]*add --yes/);
    await b.restart({ samePort: true });
    await untilVoters([a, b], 1);
    await a.stop();
    const member = `/api/v1/cluster/members/${a.id}`;
    for (const [method, path] of [['DELETE', `${member}?force=true`], ['POST', `${member}/demote?force=true`]]) {
      const { status, body } = await b.call(method, path);
      assert.deepEqual([status, body.code], [409, 'cluster_majority'], path);
    }
    assert.doesNotMatch((await b.succeed(['cluster', 'remove', 'c'])).err, /majority/);

    const { code: exit, screen } = await onTerminal([program, '--url', b.url(''), 'cluster', 'remove', 'a'], { input: 'y\ny\n' });
    assert.match(screen, /a was not removed: it is a voter[^]*Continue without a majority\?[^]*Warning: The cluster has lost its majority/);
    assert.equal(exit, 0);
    await until('the recovery succeeds', async () => (await b.cli(['cluster', 'recover', '--yes'])).code === 0);
    await until('the keys work', async () => (await b.cli(['kv', 'set', 'ready', '1'])).code === 0);
  });

  test('a departure that keeps the majority needs no consent', async (t) => {
    const [a, b, c, d] = await startCluster(t, { a: [], b: [], c: [], d: [] });
    const departs = async (node, args, survivor) => {
      assert.doesNotMatch((await node.succeed(['cluster', ...args])).err, /majority/);
      await until(`the keys work after ${args}`, async () => (await survivor.cli(['kv', 'set', 'ready', '1'])).code === 0);
    };
    await untilVoters([a, b, c, d], 3);
    await a.stop();
    await departs(b, ['remove', 'a'], b);
    await until('the three members vote', async () => {
      const { voters } = (await b.api('GET', '/cluster')).keys;
      return voters.length === 3 && !voters.includes(a.id);
    });
    await d.stop();
    await letRun(b, 3); // Raft counts a silent voter for two seconds
    await departs(b, ['remove', '--drain', 'c'], b);
    await departs(b, ['remove', 'd'], b);
    await untilVoters([b], 1);
    const [late] = await startNodes(t, ['late'], { discovery: ['exchange'] });
    await late.succeed(['cluster', 'join', await b.quiet('cluster', 'invite')]);
    await departs(b, ['leave'], late);
    await late.succeed(['cluster', 'leave']);
  });

  test('a tag that the successor uses for older content is handed over under another name', async (t) => {
    const [a, b] = await startCluster(t, { a: [], b: [] });
    const long = '\u00e9'.repeat(127);
    const add = async (node, tag) => (await node.addBytes(Buffer.from(`${tag} of ${node.id}`), { tag })).hash;
    const expected = {};
    for (const tag of ['nightly', 'weekly', 'weekly.from-b', long]) expected[tag] = await add(a, tag);
    expected.unique = await add(b, 'unique');
    expected['nightly.from-b'] = await add(b, 'nightly');
    expected[`${long.slice(0, 124)}.from-b`] = await add(b, long);
    const weekly = await add(b, 'weekly');
    expected[`weekly.from-b.${weekly.slice(0, 10)}`] = weekly;
    await untilLosses(a, b, ['nightly', 'unique', 'weekly', long].map((tag) => `tag ${tag} copying`));

    await a.succeed(['cluster', 'remove', '--drain', 'b']);
    await b.stop();
    assert.deepEqual(Object.fromEntries((await a.api('GET', '/tags')).items.map((it) => [it.name, it.hash])), expected);
    assert.equal(await a.output(['get', 'nightly.from-b', '-o', '-']), `nightly of ${b.id}`);
  });

  test('a handover changes no file, and tagged content stays tagged', async (t) => {
    const [a, b] = await startCluster(t, { a: [], b: [] });
    for (const [name, node] of Object.entries({ b, a })) await node.addBytes(Buffer.from(`db ${name}`), { tag: 'db' });
    const { items } = await a.api('GET', '/files');
    await a.succeed(['cluster', 'remove', '--drain', 'b']);
    await b.stop();

    assert.deepEqual((await a.api('GET', '/files')).items, items);
    await a.succeed(['prune', '--untagged']);
    assert.equal(await a.output(['get', 'db.from-b', '-o', '-']), 'db b');
    assert.equal(await a.output(['get', 'db', '-o', '-']), 'db a');
  });

  test('a base that two members keep is lost with neither', { skip: lacking('sqlite3') }, async (t) => {
    const members = await startCluster(t, { a: [], b: [] });
    const [a, b] = members;
    const [consumer] = await startNodes(t, ['c'], { discovery: ['exchange'] });
    await admit(a, consumer, '--consumer');
    const base = await a.addUnreplicatedImage('base:1');
    await a.succeed(['images', 'copies', 'base:1', '2']);
    await until('the second replica is reported', async () => await hasReplica(b, base) && (await drainOf(b, a)).safe);
    await until('the consumer knows the base', async () => (await consumer.call('GET', '/api/v1/images/base/1')).status === 200);
    await consumer.succeed(['images', 'overlay', 'base:1', join(tempDir(t), 'vm.qcow2')]);
    for (const node of members) await until('the holder knows the overlay', async () =>
      (await node.cli(['images', 'show', 'base:1', '--json'])).out.includes(consumer.id));
    await consumer.stop();
    await a.succeed(['images', 'rm', '--force', 'base:1']);
    for (const node of members) await until('the holder keeps the base', async () =>
      (await holdsOf(node, base.hash)).some(([kind]) => kind === 'base'));
    for (const node of members) await untilLosses(a, node, []);
  });

  test('what cannot be copied is named, and prevents the removal', async (t) => {
    const dir = tempDir(t);
    const [a] = await startCluster(t, { a: ['--store.quota=2MiB'] });
    const [b] = await startNodes(t, ['b'], { discovery: ['exchange'] });
    await b.succeed(['docs', 'set', 'metadata', 'before', 'the join']);
    await admit(a, b);
    const outdated = await b.addBytes(Buffer.from('outdated'), { tag: 'moved' });
    await a.addBytes(Buffer.from('current'), { tag: 'moved' });
    await b.addBytes(randomBytes(3 << 20), { tag: 'large' });
    await b.succeed(['docs', 'new', 'private']);
    await b.succeed(['docs', 'set', 'private', 'key', 'value']);
    write(dir, 'album/kept', randomBytes(3 << 20));
    write(dir, 'album/removed', 'removed');
    await b.succeed(['add', join(dir, 'album')]);
    await b.succeed(['rm', '--force', (await b.addBytes(Buffer.from('removed'))).hash]);
    const image = await b.addUnreplicatedImage('precious:1', 500_000);
    await b.stop();
    flipBit(fileOf(b, image.hash), 100_000);
    await b.restart({ samePort: true });
    await until('the member is back', async () => (await drainOf(a, b)).inventory === 'complete');

    assert.match(await a.output(['cluster', 'drain', '--status', 'b']), /not draining[^]*\nA drain cannot finish at present, because of the /);
    const failed = await a.fails(['cluster', 'remove', '--drain', 'b'], code.failed, /The drain of b cannot finish/);
    for (const line of [/image precious:1 .*only copy is damaged/, /tag large .*no space/,
      /document private \(1 value, .*no other member has joined this document/]) assert.match(failed.err, line);
    const { status, body } = await a.call('GET', `/api/v1/cluster/members/${b.id}/drain?wait=120`);
    assert.deepEqual([status, body.detail, body.loss.state], [409, 'b is not drained: its drain is blocked.', 'blocked']);
    assert.equal(await a.output(['get', 'moved', '-o', '-']), 'current');
    assert.deepEqual((await holdsOf(a, outdated.hash))[0].slice(0, 2), ['tag', 'moved.from-b']);

    await b.freeze(true);
    assert.equal((await drainOf(a, b)).safe, false);
    await b.freeze(false);
    const { loss } = await b.api('DELETE', '/cluster?report=true&stay_closed=true&force=true');
    assert.deepEqual(summary(loss).map((line) => line.replace(/-\w+/, '')), ['document metadata not_shared',
      'document private not_shared', 'file large no_space', 'folder album damaged', 'image precious:1 damaged', 'tag large no_space']);

    const reader = await a.newToken('reader', 'images:read');
    await setPassword(a);
    const own = await a.api('GET', `/cluster/members/${a.id}/drain`, { headers: { authorization: `Bearer ${reader}` } });
    assert.deepEqual([own.loss_count > 0, own.losses], [true, []], 'the token may not read tags');
  });

  test('members that leave together do not rely on each other, and an offline member is unconfirmed', async (t) => {
    const [a, b, c] = await startCluster(t, { a: [], b: [], c: [] });
    const { hash } = await b.addBytes(Buffer.from('twice'), { tag: 'both' });
    await c.addBytes(Buffer.from('twice'), { tag: 'both' });
    await until('one copy suffices', async () => (await drainOf(a, b)).safe);
    await Promise.all(['b', 'c'].map((name) => a.succeed(['cluster', 'drain', name])));
    assert.equal((await a.api('GET', '/tags/both')).hash, hash);

    await c.stop();
    await until('the member is offline', async () => (await drainOf(a, c)).inventory === 'offline');
    for (const args of [['drain'], ['remove', '--drain']])
      await a.fails(['cluster', ...args, 'c'], code.failed, /c is offline[^]*The drain of c is unconfirmed/);
    assert.match((await a.call('DELETE', `/api/v1/cluster/members/${c.id}?drained=true`)).body.detail,
      /c was not removed: it is offline/);
    assert.match((await a.succeed(['cluster', 'remove', 'c', '-q'])).err, /c is offline, so its files.* were not checked/);
  });

  test('a drain names a version that its successor refuses', async (t) => {
    const dir = tempDir(t);
    const key = (await firn(['publisher', 'new', join(dir, 'key')])).out.match(/RW\S+/)[0];
    const [a, b] = await startCluster(t, { a: [`--trust.publishers=ci ${key} *`], b: [] });
    await b.addImage('unsigned:1');
    for (const node of [a, b])
      await node.fails(['cluster', 'drain', 'b'], code.failed, /unsigned:1 .*does not trust it/);
  });

  test('a drain copies the earlier revisions, and a tight quota prefers the current one', async (t) => {
    const dir = tempDir(t);
    const [a] = await startCluster(t, { a: [] });
    const publish = async (node, text) => {
      write(dir, 'conf/version', text);
      write(dir, 'conf/data', randomBytes(700_000));
      await node.succeed(['publish', 'web', join(dir, 'conf')]);
    };
    for (const text of '123') await publish(a, text);
    const [[b], [tight]] = await Promise.all([['b', []], ['tight', ['--store.quota=2MiB']]]
      .map(([name, args]) => startNodes(t, [name], { discovery: ['exchange'], args })));
    for (const node of [b, tight]) await admit(a, node);
    await b.succeed(['cluster', 'remove', '--drain', 'a']);
    await a.stop();
    for (const text of '456') {
      await publish(b, text);
      await tight.succeed(['follow', 'web', join(dir, 'applied'), '--once']);
    }
    await b.succeed(['publish', '--rollback', 'web', '1']);
    await tight.succeed(['follow', 'web', join(dir, 'applied'), '--once']);
    assert.equal(readFileSync(join(dir, 'applied/version'), 'utf8'), '1');
  });

  test('every site has a replica of a configuration, and a rollback to lost files fails', async (t) => {
    const dir = tempDir(t);
    const inSite = (site) => [`--node.labels=site=${site}`];
    const [a] = await startCluster(t, { a: [...inSite('x'), '--limits.upload=1kB'] });
    for (const bytes of [randomBytes(200_000), 'small']) await a.succeed(['publish', 'web', write(dir, 'web', bytes)]);
    const others = [];
    for (const [name, site] of Object.entries({ b: 'x', c: 'x', d: 'x', e: 'y' }))
      others.push(await admit(a, (await startNodes(t, [name], { discovery: ['exchange'], args: inSite(site) }))[0]));
    const [b, , , e] = others;
    const names = ['one', 'two', 'three', 'four', 'five', 'six'];
    for (const name of names) await b.succeed(['publish', name, write(dir, name, name)]);
    await until('the only member of its site has all configurations', async () => {
      const tags = await e.output(['tags', '-q']);
      return [...names, 'web'].every((name) => tags.includes(`config:${name}:`));
    });

    assert.match((await b.succeed(['cluster', 'remove', '--yes', 'a'])).err, /configuration web \(1 earlier revision, /);
    await b.fails(['publish', '--rollback', 'web', '1'], code.notFound, /No member has the files of revision 1/);
  });

  test('a recovery keeps the earlier revisions', async (t) => {
    const dir = tempDir(t);
    const [a, b] = await startCluster(t, { a: [], b: [] });
    for (const text of ['first', 'second']) await a.succeed(['publish', 'web', write(dir, 'web', text)]);
    await until('the survivor has both revisions', async () => (await drainOf(b, a)).safe);
    await a.stop();
    await until('the recovery succeeds', async () => (await b.cli(['cluster', 'recover', '--yes'])).code === 0);
    await until('the keys work', async () => (await b.cli(['kv', 'set', 'ready', '1'])).code === 0);
    await b.succeed(['prune']);
    await b.succeed(['publish', '--rollback', 'web', '1']);
    await b.succeed(['follow', 'web', join(dir, 'applied'), '--once']);
    assert.equal(readFileSync(join(dir, 'applied'), 'utf8'), 'first');
  });

  test('the files of a kept folder do not count as free space', async (t) => {
    const dir = tempDir(t);
    const [node] = await startNodes(t, ['a'], { args: ['--store.quota=4MiB'] });
    write(dir, 'folder/large', randomBytes(3 << 20));
    await node.succeed(['add', join(dir, 'folder')]);
    await node.api('POST', '/blobs?keep=cache', { body: randomBytes(1000) });
    const { free } = await node.api('GET', '/storage');
    assert.ok(free > 900_000 && free <= 1 << 20, `${free} bytes are free`);
  });

  test('each hold comes with the command that releases it', { skip: lacking('sqlite3') }, async (t) => {
    const dir = tempDir(t);
    const [a, b] = await startCluster(t, { a: [], b: [] });
    const image = await a.addImage('web:1');
    await until('the member knows the image', async () => (await b.call('GET', '/api/v1/images/web/1')).status === 200);
    await b.succeed(['images', 'get', '--keep', 'web:1']);
    await b.succeed(['images', 'pin', 'web:1']);
    await b.succeed(['images', 'copies', 'web:1', 'all']);
    await b.succeed(['images', 'overlay', '--register', 'web:1', write(dir, 'vm.disk', 'an overlay')]);
    await b.succeed(['tag', "it's mine", image.hash]);
    write(dir, 'folder/disk', image.bytes);
    await b.succeed(['add', join(dir, 'folder')]);
    await b.succeed(['publish', 'disks', join(dir, 'folder')]);
    await b.api('PUT', '/docs/metadata/entries/disk', { body: image.bytes });
    await until('the replica is here', () => hasReplica(b, image));

    const holds = await holdsOf(b, 'web:1');
    assert.deepEqual(holds.map(([kind]) => kind),
      ['overlay', 'configuration', 'image', 'pin', 'document', 'tag', 'folder', 'file']);
    assert.equal(holds.at(-1)[1], 'web:1');
    const release = (command) => b.cli(execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
      .trimEnd().split('\n').slice(1));
    for (const [kind, , command] of holds.slice(0, -2)) assert.equal((await release(command)).code, 0, kind);
    // The files of the configuration remain as a cached folder.
    await until('the last hold is released', async () => {
      const { status, body } = await b.call('GET', `/api/v1/blobs/${image.hash}/holds`);
      if (status === 200 && body.holds[0].release) await release(body.holds[0].release);
      return status === 404;
    });
    await until('the space is free', async () => await stateOf(b, image.hash) !== 'complete');
  });
});

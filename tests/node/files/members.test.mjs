// The list of files while members are partitioned, frozen, restarted or restored, have wrong clocks, join or leave.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { sql } from '../lib/stored.mjs';
import { untilEqual } from '../lib/wait.mjs';

const WAIT_MS = 2000; // FILES_WAIT_MS
const HOUR_S = 3600;

const put = (node, name, body = name) => node.api('PUT', `/files/${name}`, { body });
const remove = (node, name) => node.api('DELETE', `/files/${name}`);
const read = async (node, name) => String(await node.api('GET', `/files/${name}`));
const each = (list, action) => Promise.all(list.map(action));

async function problemOf(node, method, path, options) {
  const { status, body } = await node.call(method, `/api/v1/files${path}`, options);
  return [status, body.code];
}

/** All names of a list, page by page. */
async function namesOf(node, query) {
  const names = [];
  for (let cursor = ''; cursor !== null;) {
    const page = await node.api('GET', `/files?${query}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`);
    names.push(...page.items.map(({ name }) => name));
    cursor = page.next ?? null;
  }
  return names;
}

/** Wait until the nodes' own lists have these names. Such a request queries no member. */
const untilListed = (nodes, prefix, names) =>
  each(nodes, (node) => untilEqual(() => namesOf(node, `local=true&prefix=${prefix}`), names));

describe('three members and a consumer', { skip: netnsMissing({ nft: true }) }, () => {
  const scope = fileScope();
  const clocks = tempDir(scope);
  let a, b, c, consumer, members;

  const setClock = (node, seconds) => writeFileSync(join(clocks, node.name), String(seconds));
  const start = (node) => node.restart({ samePort: true });
  const untilAllLinked = () => Promise.all([untilLinked(a, b, c), untilLinked(b, c)]);

  async function nft(node, rules) {
    const { code, stderr } = await node.host.run('nft', [rules]);
    assert.equal(code, 0, stderr);
  }

  /** Run `action` while `node` exchanges no packets. */
  async function partitioned(node, action) {
    await nft(node, 'add table inet cut; add chain inet cut i { type filter hook input priority 0; }; ' +
      'add chain inet cut o { type filter hook output priority 0; }; ' +
      'add rule inet cut i iifname != lo drop; add rule inet cut o oifname != lo drop');
    try {
      await action();
    } finally {
      await nft(node, 'delete table inet cut');
    }
  }

  before(async () => {
    const hosts = await Netns.lan(scope, 4);
    [a, b, c, consumer] = await each(['a', 'b', 'c', 'consumer'], async (name, i) => {
      setClock({ name }, 0);
      const node = await startNode(scope, {
        name, ns: hosts[i], discovery: ['exchange'], env: { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: join(clocks, name) },
      });
      return Object.assign(node, { name, host: hosts[i] });
    });
    members = [a, b, c];
    await formCluster(members);
    await admit(a, consumer, '--consumer');
    await untilAllLinked();
  });

  test('a write and a deletion reach every member without a read', async () => {
    await put(a, 'spread/1');
    await put(b, 'spread/2');
    await untilListed(members, 'spread/', ['spread/1', 'spread/2']);
    await remove(c, 'spread/1');
    await untilListed(members, 'spread/', ['spread/2']);
  });

  test('a consumer reads the newest version, and stores no list', async () => {
    for (const content of ['first', 'second']) {
      await put(a, 'for-consumer', content);
      assert.equal(await read(consumer, 'for-consumer'), content);
    }
    assert.deepEqual(await namesOf(consumer, 'prefix=for-'), ['for-consumer']);
    assert.equal((await problemOf(consumer, 'PUT', '/of-consumer', { body: 'x' }))[0], 403);
    assert.equal((await problemOf(consumer, 'DELETE', '/for-consumer'))[0], 403);
    await remove(a, 'for-consumer');
    assert.deepEqual(await problemOf(consumer, 'GET', '/for-consumer'), [404, 'file_not_found']);
    assert.deepEqual(await sql(consumer, 'SELECT name FROM file_entries UNION SELECT name FROM file_former'), []);
  });

  test('a restarted member catches up without a read', async () => {
    await put(a, 'missed/deleted');
    await untilListed([c], 'missed/', ['missed/deleted']);
    await c.stop();
    await remove(a, 'missed/deleted');
    await put(b, 'missed/new');
    await start(c);
    await untilListed([c], 'missed/', ['missed/new']);
    await untilAllLinked();
  });

  test('only the first request waits for a frozen member', async () => {
    await put(a, 'frozen');
    c.freeze(true);
    try {
      const waited = [];
      for (let i = 0; i < 6; i++) {
        const began = performance.now();
        await put(a, 'frozen', `write ${i}`);
        waited.push(performance.now() - began >= WAIT_MS - 100);
      }
      // A busy machine can delay any single request.
      assert.ok(waited[0] && waited.includes(false), `${waited}`);
    } finally {
      c.freeze(false);
    }
    await put(c, 'frozen', 'thawed');
    assert.equal(await read(a, 'frozen'), 'thawed');
  });

  test('both sides of a partition write, and the later write or deletion wins', async () => {
    const names = ['cut/deleted', 'cut/later-inside', 'cut/later-outside'];
    for (const name of names) await put(c, name, 'before');
    await untilListed(members, 'cut/', names);
    await partitioned(c, async () => {
      await Promise.all([put(a, 'cut/later-inside', 'of a'), put(c, 'cut/later-outside', 'of c'), put(c, 'cut/deleted', 'of c')]);
      await Promise.all([put(c, 'cut/later-inside', 'of c'), put(a, 'cut/later-outside', 'of a'), remove(a, 'cut/deleted')]);
      assert.deepEqual(await each(['/cut/later-inside', '?prefix=cut/'], (path) => problemOf(c, 'GET', path)),
        [[503, 'list_unavailable'], [503, 'list_unavailable']]);
      assert.equal(await read(c, 'cut/later-outside?local=true'), 'of c');
    });
    await untilListed(members, 'cut/', names.slice(1));
    const writersOn = async (node) => (await node.api('GET', '/files?local=true&prefix=cut/')).items.map((item) => item.writer_name);
    await each(members, (node) => untilEqual(() => writersOn(node), ['c', 'a']));
    await untilAllLinked();
  });

  test('pages omit the names that only a lagging member still has', async () => {
    const names = Array.from({ length: 30 }, (_, i) => `pages/${'xy'[i % 2]}/${String(i).padStart(2, '0')}`).sort();
    const live = names.filter((_, i) => i % 7 === 6);
    await each(names, (name) => put(a, name));
    await untilListed(members, 'pages/', names);
    await c.stop();
    await each(names.filter((name) => !live.includes(name)), (name) => remove(a, name));
    // With this clock, the member responds, but stores none of the deletions.
    setClock(c, -HOUR_S);
    await start(c);
    try {
      await untilAllLinked();
      for (const node of [a, c, consumer]) {
        assert.deepEqual(await namesOf(node, 'prefix=pages/&limit=3'), live);
        assert.deepEqual(await namesOf(node, 'prefix=pages/&limit=1&delimiter=/'), ['pages/x/', 'pages/y/']);
      }
      assert.deepEqual(await namesOf(c, 'prefix=pages/&local=true'), names);
      assert.deepEqual(await problemOf(c, 'GET', `/${live[0]}`), [503, 'file_clock']);
    } finally {
      setClock(c, 0);
    }
    await untilListed([c], 'pages/', live);
  });

  test('a write wins even if its clock is behind, and a clock that is far off writes nothing', async () => {
    try {
      setClock(b, 300);
      await put(b, 'clock', 'earlier');
      await put(a, 'clock', 'later');
      assert.equal(await read(b, 'clock'), 'later');
      setClock(b, HOUR_S);
      assert.deepEqual(await problemOf(b, 'PUT', '/clock', { body: 'refused' }), [503, 'file_clock']);
      assert.equal(await read(b, 'clock'), 'later');
    } finally {
      setClock(b, 0);
    }
  });

  test('entries from the future replace nothing once their clock is corrected', async () => {
    await put(a, 'future/both', 'of a');
    try {
      await partitioned(c, async () => {
        setClock(c, HOUR_S);
        await each(['future/both', 'future/own'], (name) => put(c, name, 'of c'));
      });
      await untilEqual(() => problemOf(a, 'GET', '/future/both'), [503, 'file_clock']);
    } finally {
      setClock(c, 0);
    }
    await untilListed(members, 'future/', ['future/both', 'future/own']);
    assert.deepEqual([await read(c, 'future/both'), await read(a, 'future/both'), await read(a, 'future/own')], ['of a', 'of a', 'of c']);
  });

  test('a restore brings no deleted name back, and its entries from the future replace nothing', async () => {
    const backup = join(tempDir(scope), 'backup');
    for (const name of ['restored/deleted', 'restored/ahead']) await put(c, name, 'saved');
    await c.succeed(['backup', backup]);
    await remove(c, 'restored/deleted');
    await put(a, 'restored/ahead', 'later');
    await put(a, 'restored/new');
    await untilListed([a, b], 'restored/', ['restored/ahead', 'restored/new']);
    await c.stop();
    await c.succeed(['restore', backup, '--data-dir', c.dir]);
    await sql(c, 'UPDATE file_entries SET version = version + 86400000000 WHERE name = CAST(? AS BLOB)', 'restored/ahead');
    await start(c);
    await untilListed(members, 'restored/', ['restored/ahead', 'restored/new']);
    for (const node of [c, a]) assert.equal(await read(node, 'restored/ahead'), 'later');
  });

  test('a demoted member keeps its files as blobs, and a node that leaves keeps its own list', async () => {
    const { hash } = await put(c, 'end/of-c');
    await put(b, 'end/of-b');
    await untilListed(members, 'end/', ['end/of-b', 'end/of-c']);
    await a.succeed(['cluster', 'demote', '--yes', c.id]);
    await untilEqual(() => sql(c, 'SELECT name FROM file_entries UNION SELECT name FROM file_rows'), []);
    await c.succeed(['prune']);
    assert.equal(String(await c.getBytes(hash)), 'end/of-c');
    assert.equal(await read(c, 'end/of-b'), 'end/of-b');

    await b.succeed(['cluster', 'leave', '--yes']);
    assert.equal(await read(b, 'end/of-b'), 'end/of-b');
    for (const name of await namesOf(b, 'limit=1000')) await read(b, name);
    await remove(b, 'end/of-b');
    assert.deepEqual(await namesOf(a, 'prefix=end/'), ['end/of-b', 'end/of-c']);
  });
});

test('a founder keeps its list, and the files of a joining node replace nothing', async (t) => {
  const [a, b, consumer, program] = await startNodes(t, ['a', 'b', 'consumer', 'program']);
  for (const name of ['both', 'deleted', 'equal', 'of-a']) await put(a, name);
  await remove(a, 'deleted');
  await formCluster([a]);
  const [both, deleted] = [await put(b, 'both', 'newer, of b'), await put(b, 'deleted', 'of b')];
  for (const name of ['equal', 'of-b']) await put(b, name);

  const { err } = await b.succeed(['cluster', 'join', await a.quiet('cluster', 'invite')]);
  assert.match(err, new RegExp(`as blobs:\n  both .*\n    firn add --name NEW_NAME --hash ${both.hash}\n` +
    `  deleted .*\n    firn add --name NEW_NAME --hash ${deleted.hash}\n(?!  )`));
  await untilListed([a, b], '', ['both', 'equal', 'of-a', 'of-b']);
  assert.deepEqual([await read(b, 'both'), await read(a, 'of-b')], ['both', 'of-b']);
  await b.succeed(['prune']);
  await b.succeed(['add', '--name', 'both of b', '--hash', both.hash]);
  assert.equal(await read(a, 'both of b'), 'newer, of b');

  const { hash } = await put(program, 'both', 'of a program');
  const report = await program.api('POST', '/cluster/join?report=true', { json: { code: await a.quiet('cluster', 'invite') } });
  assert.deepEqual([report.files_compared, report.displaced_count, report.displaced_files.map((file) => [file.name, file.hash])],
    [true, 1, [['both', hash]]]);

  await put(consumer, 'of-consumer');
  assert.match((await consumer.succeed(['cluster', 'join', await a.quiet('cluster', 'invite', '--consumer')])).err,
    /A consumer has no list of files, so this node keeps its files as blobs \(1\)/);
  assert.equal(await consumer.output(['get', 'of-consumer', '-o', '-']), 'of-consumer');
});

test('nodes with cluster.secret share one list', async (t) => {
  const [s, u] = await startWithSecret(t, 's', 'u');
  await put(s, 'both', 'older');
  await put(u, 'both', 'newer');
  await put(s, 'of-s');
  await s.connect(u.peer);
  await untilListed([s, u], '', ['both', 'of-s']);
  assert.deepEqual([await read(s, 'both'), await read(u, 'of-s')], ['newer', 'of-s']);
  await remove(u, 'of-s');
  assert.deepEqual(await problemOf(s, 'GET', '/of-s'), [404, 'file_not_found']);
});

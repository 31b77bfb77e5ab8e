// The versions of names in GET /files: the parameters `versions` and `name`.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const contract = new Contract();

async function start(t, options) {
  const node = await Firnd.start(t, options);
  const { expect } = contract.calls(() => node);
  const list = async (query) => (await expect(200, 'listFiles', `/api/v1/files?here=true&${query}`)).body;
  return {
    node, list,
    add: async (query, body) => (await node.api('POST', `/blobs?${query}`, { body })).hash,
    rows: async (query) => (await list(query)).items.map(({ name, hash, current }) => [name, hash, current]),
  };
}

test('each name appears once, and the other rows are counted', async (t) => {
  const { node, list, add, rows } = await start(t);
  const [old, now] = [await add('name=motd', 'old'), await add('name=motd', 'newer')];
  const upper = await add('name=MOTD', 'upper');
  const unnamed = await add('', 'no name');

  const page = await list('versions=current');
  assert.deepEqual([page.total, page.not_current], [{ items: 2, folders: 0, files: 2, bytes: 10 }, 2]);
  assert.deepEqual(page.items.map((it) => it.hash).sort(), [now, upper].sort());
  assert.deepEqual(await rows('versions=all&sort=size'),
    [['motd', old, false], ...[['motd', now, true], ['MOTD', upper, true]].sort((a, b) => (a[1] < b[1] ? -1 : 1)), [null, unnamed, false]]);
  assert.deepEqual(await rows('name=motd&sort=size'), [['motd', old, false], ['motd', now, true]]);
  assert.deepEqual(await rows('name=motd&versions=current'), [['motd', now, true]]);
  assert.deepEqual(await rows('name=mot'), []);

  const found = await list(`versions=current&q=${unnamed.slice(0, 12)}`);
  assert.deepEqual([found.items, found.not_current], [[], 1]);
  const plain = await list('');
  assert.deepEqual([plain.total.items, 'not_current' in plain, 'current' in plain.items[0]], [4, false, false]);

  await node.api('DELETE', `/blobs/${now}`);
  assert.deepEqual(await rows('name=motd'), [['motd', old, true]]);
});

test('a file that has lost its newest name is listed and sorted under another one', async (t) => {
  const { add, rows } = await start(t);
  const first = await add('name=z&tag=nightly', 'first');
  await add('name=a', 'first');
  const [a, m] = [await add('name=a', 'second'), await add('name=m', 'third')];
  assert.deepEqual(await rows('versions=current'), [['a', a, true], ['m', m, true], ['z', first, true]]);
  const z = await add('name=z', 'fourth');
  assert.deepEqual(await rows('versions=current'), [['a', a, true], ['m', m, true], ['nightly', first, true], ['z', z, true]]);
});

test('an upload is shadowed only by a tag that is older', async (t) => {
  const { node, add, rows } = await start(t);
  const old = await add('tag=motd', 'old');
  const now = await until('the upload is later than the tag', async () => {
    const hash = await add('name=motd', 'newer');
    return (await rows('versions=shadowed')).length && hash;
  });
  assert.deepEqual(await rows('versions=shadowed'), [['motd', now, false]]);
  assert.deepEqual(await rows('versions=current'), [['motd', old, true]]);
  await node.api('PUT', '/tags/motd', { json: { hash: now } });
  assert.deepEqual(await rows('versions=shadowed'), []);
  await node.api('PUT', '/tags/motd', { json: { hash: old } }); // a rollback
  assert.deepEqual(await rows('versions=shadowed'), []);
});

test('collections without a name, and replicas of images, stay in the list', async (t) => {
  const { node, add, rows } = await start(t);
  const send = async (a) => (await node.api('POST', '/collections', { json: { entries: [
    { path: 'a', hash: await add('keep=cache', a) }, { path: 'b', hash: await add('keep=cache', 'b') }] } })).hash;
  const both = await send('1');
  assert.deepEqual(await rows('versions=current'), [['a, b', both, true]]);
  await send('2');
  assert.deepEqual((await rows('versions=current')).map(([name]) => name), ['a, b']);

  for (const version of '12')
    await node.api('PUT', `/images/debian/${version}`, { json: { hash: await add('name=disk.img', version.repeat(9)) } });
  await untilEqual(async () => (await rows('versions=current')).map(([name]) => name).sort(), ['a, b', 'debian:1', 'disk.img']);
});

test('the current versions equal the resolver’s after adds, tag moves, deletions, evictions and a restart', async (t) => {
  const { node, list, add } = await start(t, { args: ['--store.quota=2MiB'] });
  const source = await Firnd.start(t);
  const names = ['a', 'A', 'b', 'ab', 'é', 'z'];
  const contents = Array.from({ length: 12 }, (_, i) => Buffer.alloc(50_000, i + 1));
  const hashes = new Set();
  let state = 1;
  const pick = (from) => {
    state = (state * 48_271) % 2_147_483_647;
    return [...from][state % (from.length ?? from.size)];
  };
  const name = () => encodeURIComponent(pick(names));
  const upload = async (query) => hashes.add(await add(query, pick(contents)));
  const download = async () => {
    const { hash } = await source.addBytes(randomBytes(100_000));
    await node.fetch({ hash, name: pick(names), keep: 'cache', peers: [source.peer] });
  };
  /** The node may refuse these requests, for example because the blob is gone. */
  const attempt = (method, path, options) => node.call(method, `/api/v1${path}`, options);
  const changes = [
    () => upload(`name=${name()}`), () => upload(`name=${name()}&keep=cache`), download, download,
    () => upload(`tag=${name()}`), () => upload(''),
    () => attempt('PUT', `/tags/${name()}`, { json: { hash: pick(hashes) } }),
    () => attempt('DELETE', `/tags/${name()}`), () => attempt('DELETE', `/tags/${name()}`),
    () => attempt('DELETE', `/blobs/${pick(hashes)}?force=true`),
    () => attempt('DELETE', `/blobs/${pick(hashes)}?name=${name()}`),
    async () => {
      const { status, body } = await attempt('POST', '/blobs', { body: randomBytes(1_400_000) }); // evicts downloads
      if (status < 300) await node.api('DELETE', `/blobs/${body.hash}`);
    },
  ];
  const readAll = async (query) => {
    const items = [];
    for (let cursor = ''; cursor !== null;) {
      const page = await list(`${query}&limit=3&cursor=${cursor}`);
      items.push(...page.items);
      cursor = page.next;
    }
    return items;
  };

  await upload('');
  for (let round = 0; round < 120; round++) {
    for (let i = pick([1, 1, 2, 5]); i > 0; i--) await pick(changes)();
    if (round === 60) await node.stopAndRestart();
    const resolved = new Map();
    for (const what of names) {
      const [match] = (await node.api('GET', `/resolve?what=${encodeURIComponent(what)}`)).matches;
      if (match && match.state !== 'absent') resolved.set(what, match.hash);
    }
    const shown = await readAll(`versions=current&sort=${pick(['name', 'size', 'added', 'hash'])}`);
    assert.deepEqual(shown.map((it) => it.hash).sort(), [...new Set(resolved.values())].sort(), `round ${round}`);
    for (const file of shown) assert.equal(resolved.get(file.name), file.hash, `${file.name} in round ${round}`);
    const { total, not_current: hidden } = await list('versions=current');
    assert.deepEqual([total.items, total.items + hidden], [shown.length, (await list('')).total.items]);
    const one = pick(names);
    assert.equal((await list(`versions=current&name=${encodeURIComponent(one)}`)).items[0]?.hash, resolved.get(one));
  }
  assert.ok((await node.api('GET', '/cache')).evictions > 0);
});

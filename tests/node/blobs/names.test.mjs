// File names of blobs: kept with the upload, searched, sorted, and resolved to hashes.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { Firnd } from '../lib/firnd.mjs';
import { fileScope } from '../lib/scope.mjs';

const scope = fileScope();
const hashes = {};
let node;

/** Add a blob of `size` bytes under a name, or with another query. */
async function add(content, query) {
  const { hash } = await node.api('POST', `/blobs?${query}`, { body: content });
  return hash;
}

before(async () => {
  node = await Firnd.start(scope);
  hashes.disk = await add('a disk of the garage', 'name=Disk%20Ümlaut.img');
  hashes.notes = await add('notes', 'name=notes.txt&tag=latest');
  hashes.latin = await add('coffee', `name_b64=${Buffer.from([0x63, 0x61, 0x66, 0xe9]).toString('base64url')}`);
  hashes.plain = await add('no name at all, and longer than the others', '');
});

const list = async (query) =>
  (await node.api('GET', `/blobs?${query}`)).items.map((blob) => blob.hash);
const resolve = (what) =>
  node.api('GET', `/resolve?what=${encodeURIComponent(what)}`);

test('a blob lists its names, newest first', async () => {
  await add('notes', 'name=copy%20of%20notes.txt');
  const { names } = await node.api('GET', `/blobs/${hashes.notes}/status`);
  assert.deepEqual(names, ['copy of notes.txt', 'notes.txt']);
  const latin = await node.api('GET', `/blobs/${hashes.latin}/status`);
  assert.deepEqual(latin.names, ['caf\ufffd']);
});

test('an invalid file name is refused, and nothing is stored', async () => {
  for (const query of ['name=a/b', 'name=', 'name=..', `name=${'x'.repeat(256)}`,
    'name_b64=***', 'name_b64=YS9i']) {
    const { status, body } = await node.call('POST', `/api/v1/blobs?${query}`,
      { body: 'refused' });
    assert.equal(status, 400, query);
    assert.match(body.pointer, /^\?name/);
  }
  assert.equal((await list('q=refused')).length, 0);
  assert.equal((await list('')).length, 4);
});

test('search matches part of a name, part of a tag, or a hash prefix', async () => {
  assert.deepEqual(await list('q=ÜMLAUT'), [hashes.disk]);
  assert.deepEqual(await list('q=LATE'), [hashes.notes]);
  assert.deepEqual(await list(`q=${hashes.plain.slice(0, 6)}`), [hashes.plain]);
  assert.deepEqual(await list('q=%25'), []);
});

test('sorted lists are paginated', async () => {
  const wanted = [hashes.plain, hashes.disk, hashes.latin, hashes.notes];
  assert.deepEqual(await list('sort=size&order=desc'), wanted);
  const seen = [];
  for (let cursor = ''; cursor !== null;) {
    const page = await node.api('GET', `/blobs?sort=size&order=desc&limit=1${cursor}`);
    seen.push(...page.items.map((blob) => blob.hash));
    cursor = page.next && `&cursor=${encodeURIComponent(page.next)}`;
  }
  assert.deepEqual(seen, wanted);
  assert.deepEqual((await list('sort=name')).at(-1), hashes.plain);
});

test('the error names an invalid parameter', async () => {
  for (const [query, pointer] of [['sort=colour', '?sort'], ['order=up', '?order'],
    ['sort=size&cursor=x', '?cursor'], ['q=a&tag=b', '?tag'], ['state=x', '?state']]) {
    const { status, body } = await node.call('GET', `/api/v1/blobs?${query}`);
    assert.equal(status, 400, query);
    assert.equal(body.pointer, pointer);
  }
});

test('a hash, a tag, a name and a hash prefix all resolve to the blob', async () => {
  for (const [what, level, hash] of [
    [hashes.plain, 'hash', hashes.plain], ['latest', 'tag', hashes.notes],
    ['Disk Ümlaut.img', 'name', hashes.disk],
    [hashes.disk.slice(0, 8), 'prefix', hashes.disk],
    [hashes.disk.slice(0, 8).toUpperCase(), 'prefix', hashes.disk],
  ]) {
    const found = await resolve(what);
    assert.equal(found.level, level, what);
    assert.deepEqual(found.matches.map((match) => match.hash), [hash]);
  }
});

test('a collection is reported as a collection', async () => {
  const { hash } = await node.api('POST', '/collections?name=album',
    { json: { entries: [{ path: 'one/notes.txt', hash: hashes.notes }] } });
  const { matches } = await resolve('album');
  assert.deepEqual(matches.map((match) => [match.hash, match.format]), [[hash, 'hash_seq']]);
  assert.equal((await node.api('GET', '/blobs?q=album')).items[0].format, 'hash_seq');
  assert.equal((await node.api('GET', `/blobs/${hashes.disk}/status`)).format, 'raw');
  await node.api('DELETE', `/blobs/${hash}`);
});

test('two files with the same name are both listed, and a tag of that name wins', async () => {
  const first = await add('first', 'name=twice.txt');
  const second = await add('second', 'name=twice.txt');
  const both = await resolve('twice.txt');
  assert.deepEqual(both.matches.map((match) => match.hash).sort(),
    [first, second].sort());
  await node.api('PUT', '/tags/twice.txt', { json: { hash: first } });
  assert.deepEqual((await resolve('twice.txt')).matches.map((match) => match.hash),
    [first]);
});

test('an unknown name has no match, and an unknown hash resolves without a blob', async () => {
  for (const what of ['nothing', hashes.disk.slice(0, 7), '00000000']) {
    assert.deepEqual(await resolve(what), { what, level: null, matches: [] });
  }
  const absent = await resolve('12'.repeat(32));
  assert.equal(absent.matches[0].state, 'absent');
  assert.equal(absent.matches[0].size, null);
});

test('?download saves the blob under its name', async () => {
  const disposition = async (query) => (await node.call('GET',
    `/api/v1/blobs/${hashes.disk}${query}`)).headers.get('content-disposition');
  assert.equal(await disposition(''), null);
  assert.match(await disposition('?download'),
    /^attachment; filename="Disk _mlaut.img"; filename\*=UTF-8''Disk%20%C3%9Cmlaut.img$/);
  assert.match(await disposition('?download=mine'), /filename="mine"/);
});

test('removing one of several names', async (t) => {
  const addAs = async (...names) => {
    let hash;
    for (const name of names) hash = await add(`content of ${names[0]}`, `name=${name}`);
    return hash;
  };
  const namesOf = async (hash) => (await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.names?.sort();

  const remove = (hash, query) => node.api('DELETE', `/blobs/${hash}?${query}`);

  await t.test('keeps the content until the last name is removed', async () => {
    for (const force of [false, true]) {
      const hash = await addAs('orig', 'orig.bak');
      await remove(hash, `name=orig.bak&force=${force}`);
      assert.equal((await node.succeed(['get', 'orig', '-o', '-'])).out, 'content of orig');
      assert.deepEqual(await namesOf(hash), ['orig']);
      await remove(hash, `name=orig&force=${force}`);
      assert.equal(await namesOf(hash), undefined);
    }
  });

  await t.test('of an old version leaves the current file', async () => {
    const draft = await add('draft', 'name=offer');
    await addAs('offer');
    await remove(draft, 'name=offer');
    assert.equal((await node.succeed(['get', 'offer', '-o', '-'])).out, 'content of offer');
  });

  await t.test('leaves the content to a file, which then is its only hold', async () => {
    const hash = await addAs('blob');
    await node.api('PUT', `/files/file?hash=${hash}`);
    await remove(hash, 'name=blob');
    assert.deepEqual((await node.api('GET', `/blobs/${hash}/holds`)).holds.map(({ release }) => release), ['firn rm file']);
    await remove(hash, 'name=file');
    assert.equal(await namesOf(hash), undefined);
  });

  await t.test('the hash removes the content with all names', async () => {
    for (const digits of [64, 12]) {
      const hash = await addAs('a', 'b');
      await node.succeed(['rm', hash.slice(0, digits)]);
      assert.equal(await namesOf(hash), undefined);
      await node.fails(['get', 'a', '-o', '-'], 4, /deleted/);
    }
  });

  await t.test('a cached file is removed with all its names', async () => {
    const hash = await addAs('c&keep=cache', 'd&keep=cache');
    await node.succeed(['rm', 'c']);
    assert.equal(await namesOf(hash), undefined);
  });

  await t.test('a repeated or empty name removes nothing', async () => {
    const hash = await addAs('e', 'f');
    for (const [name, status] of [['f', 204], ['f', 404], ['f&force=true', 404], ['', 400]])
      assert.equal((await node.call('DELETE', `/api/v1/blobs/${hash}?name=${name}`)).status, status);
    assert.deepEqual(await namesOf(hash), ['e']);
  });

  await t.test('a tag requires force, and ends with the last name', async () => {
    const hash = await addAs('g&tag=kept', 'h');
    await assert.rejects(remove(hash, 'name=h'), { status: 409 });
    await remove(hash, 'name=h&force=true');
    assert.deepEqual([await namesOf(hash), (await node.status(hash)).tags], [['g'], ['kept']]);
    await remove(hash, 'name=g&force=true');
    assert.equal(await namesOf(hash), undefined);
    await node.fails(['get', 'kept', '-o', '-'], 4, /deleted/);
  });
});

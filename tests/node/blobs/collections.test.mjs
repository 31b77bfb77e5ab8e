// Collections: files and folders by their names.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  mkdirSync, readFileSync, readdirSync, readlinkSync, statSync, writeFileSync,
} from 'node:fs';
import { request } from 'node:http';
import { before, test } from 'node:test';

import { startWithSecret } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { cpuSeconds } from '../lib/proc.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const NOWHERE = '0'.repeat(64);
const MANY = Number(process.env.FIRN_COLLECTION_FILES ?? 100_000);

const contract = new Contract();
const scope = fileScope();
let node;
let one; // a file of 3 bytes
let two; // a file of 5 bytes

const { expect, refused } = contract.calls(() => node);

before(async () => {
  node = await Firnd.start(scope);
  one = (await node.addBytes(Buffer.from('one'))).hash;
  two = (await node.addBytes(Buffer.from('two..'))).hash;
});

const base64 = (bytes) => Buffer.from(bytes).toString('base64url');
const collect = async (entries, query = '') =>
  (await expect(201, 'addCollection', `${API}/collections${query}`,
    { json: { entries } })).body;
const list = async (hash, query = '') =>
  (await expect(200, 'getCollection', `${API}/collections/${hash}${query}`))
    .body;

test('a folder is returned as it was added', async () => {
  const files = [
    { path: 'a/one.txt', hash: one, mode: '0644' },
    { path: 'a/ü ☃ 日本.txt', hash: two, mode: '0755' },
    { path: 'again', hash: one, mode: '0600' },
  ];
  const latin1 = { path_b64: base64([0x62, 0xe9]), hash: two, mode: '0644' };
  const folder = { path: 'a/empty', kind: 'folder', mode: '0700' };
  const link = { path: 'a/link', kind: 'link', target: '../again' };
  const odd = { path: 'a/odd', kind: 'link', target_b64: base64([0xff]) };
  const made = await collect([...files, folder, latin1, link, odd],
    '?name=photos&tag=summer');
  assert.deepEqual(made,
    { hash: made.hash, name: 'photos', files: 4, bytes: 3 + 5 + 3 + 5, allocated_bytes: 16 });

  const { items, ...rest } = await list(made.hash);
  assert.deepEqual(rest,
    { hash: made.hash, names: ['photos'], files: 4, bytes: 16, next: null });
  const sizes = { [one]: 3, [two]: 5 };
  assert.deepEqual(items, [
    ...[...files, latin1].map((f) =>
      ({ ...f, kind: 'file', size: sizes[f.hash], space_needed: sizes[f.hash], held: true })),
    folder, link, odd,
  ]);
  const tag = await node.api('GET', '/tags/summer');
  assert.deepEqual([tag.hash, tag.format], [made.hash, 'hash_seq']);
  assert.equal((await collect([...files, folder, latin1, link, odd])).hash,
    made.hash);
});

test('invalid entries are refused with a pointer to the field', async () => {
  const file = { path: 'a', hash: one };
  for (const [entries, pointer] of [
    [[file, { path: '../x', hash: one }], '/entries/1/path'],
    [[{ path: '/etc/x', hash: one }], '/entries/0/path'],
    [[{ path: 'a//b', hash: one }], '/entries/0/path'],
    [[{ path: 'a\nb', hash: one }], '/entries/0/path'],
    [[{ path: '', hash: one }], '/entries/0/path'],
    [[{ hash: one }], '/entries/0/path'],
    [[{ path: 'a', path_b64: 'YQ', hash: one }], '/entries/0/path'],
    [[{ path_b64: '!', hash: one }], '/entries/0/path_b64'],
    [[file, file], '/entries/1/path'],
    [[{ path: 'a/b', hash: one }, file], '/entries/1/path'],
    [[{ path: 'a' }], '/entries/0/hash'],
    [[{ path: 'a', hash: 'xyz' }], '/entries/0/hash'],
    [[{ path: 'a', kind: 'folder', hash: one }], '/entries/0/hash'],
    [[{ ...file, mode: '4755' }], '/entries/0/mode'],
    [[{ ...file, mode: 420 }], '/entries/0/mode'],
    [[{ ...file, kind: 'pipe' }], '/entries/0/kind'],
    [[{ ...file, target: 'b' }], '/entries/0/target'],
    [[{ path: 'a', kind: 'link' }], '/entries/0/target'],
    [[{ ...file, size: 3 }], '/entries/0/size'],
    [[file, 5], '/entries/1'],
  ]) {
    const problem = await refused(400, 'invalid_request', 'addCollection',
      `${API}/collections`, { json: { entries } });
    assert.equal(problem.pointer, pointer, JSON.stringify(entries));
  }
  for (const body of ['', '[]', '{}', '{"entries":5}', '{"entries":[]',
    '{"entries":[],"x":1}', '{"entries":[{]}', '{"entries":[]}x',
    `{"entries":[{"path":"${'x'.repeat(70_000)}"}]}`,
    `{"entries":[${'['.repeat(100_000)}`]) {
    await refused(400, 'invalid_request', 'addCollection',
      `${API}/collections`,
      { body, headers: { 'content-type': 'application/json' } });
  }
  await refused(400, 'invalid_request', 'addCollection',
    `${API}/collections?name=a%2Fb`, { json: { entries: [] } });
});

test('the error names a missing file', async () => {
  const problem = await refused(409, 'file_missing', 'addCollection',
    `${API}/collections`, { json: { entries: [
      { path: 'x', kind: 'folder' }, { path: 'a', hash: one },
      { path: 'b/missing', hash: NOWHERE },
    ] } });
  assert.equal(problem.hash, NOWHERE);
  assert.match(problem.detail, /b\/missing/);
});

test('a blob that is not a collection is not read as one', async () => {
  const random = (await node.addBytes(Buffer.alloc(64, 7))).hash;
  const claim = (await node.addBytes(Buffer.from(one + two, 'hex'))).hash;
  for (const hash of [NOWHERE, one, random, claim]) {
    await refused(404, 'collection_not_found', 'getCollection',
      `${API}/collections/${hash}`);
  }
  await refused(400, 'invalid_hash', 'getCollection', `${API}/collections/x`);
});

test('invalid names from other programs are flagged but not changed', async () => {
  // iroh allows any string as a name.
  const names = ['../x', '/etc/x', 'a//b', 'a', 'a', 'a/b', 'ok'];
  const metadata = Buffer.concat([Buffer.from('CollectionV0.'),
    Buffer.from([names.length]), ...names.map((name) =>
      Buffer.concat([Buffer.from([name.length]), Buffer.from(name)]))]);
  const { hash } = await node.addBytes(metadata);
  const sequence = await node.addBytes(
    Buffer.from(hash + one.repeat(names.length), 'hex'));
  const { items } = await list(sequence.hash);
  assert.deepEqual(items.map((item) => item.path), names);
  const good = items.filter((item) => !item.fault).map((item) => item.path);
  assert.deepEqual(good, ['a/b', 'ok']);
  const archive = `${API}/collections/${sequence.hash}?format=tar`;
  for (const query of ['', '&unsafe=keep'])
    assert.match((await refused(409, 'unsafe_entries', 'getCollection', archive + query)).detail, /lack \.\.\/x .* and 4 more/);
  const { body } = await node.call('GET', `${archive}&unsafe=skip`);
  const inside = execFileSync('tar', ['-tf', '-'], { input: body });
  assert.equal(String(inside), good.join('\n') + '\n');
});

test('the list of collections is paginated', async () => {
  const fresh = await Firnd.start(scope);
  const add = async (text) => (await fresh.addBytes(Buffer.from(text))).hash;
  const [a, b, c] = await Promise.all(['a', 'bb', 'ccc'].map(add));
  const make = (files, query = '') => fresh.api('POST', `/collections${query}`,
    { json: { entries: files.map((hash, i) => ({ path: `${i}`, hash })) } });
  const made = await Promise.all([
    make([a, b, a], '?name=x&tag=one'), make([c], '?name=y'), make([]),
  ]);
  await fresh.api('PUT', '/tags/nowhere',
    { json: { hash: NOWHERE.replace('0', '1'), format: 'hash_seq' } });
  const items = [];
  let next = '';
  do {
    const page = contract.check('listCollections', await fresh.call('GET',
      `${API}/collections?limit=1${next && `&cursor=${next}`}`)).body;
    items.push(...page.items);
    next = page.next;
  } while (next);
  const by = (hash) => items.find((item) => item.hash === hash);
  assert.equal(items.length, 3);
  assert.deepEqual(made.map(({ hash }) => [by(hash).files, by(hash).bytes,
    by(hash).names, by(hash).tags]),
  [[3, 4, ['x'], ['one']], [1, 3, ['y'], []], [0, 0, [], []]]);
  await refused(400, 'invalid_request', 'listCollections',
    `${API}/collections?cursor=x`);
});

test('deleting a collection deletes its files', async () => {
  const fresh = await Firnd.start(scope);
  const { hash: own } = await fresh.addBytes(Buffer.from('own'));
  const { hash } = await fresh.api('POST', '/blobs?keep=cache',
    { body: Buffer.from('part') });
  const made = await fresh.api('POST', '/collections', { json: { entries: [
    { path: 'own', hash: own }, { path: 'part', hash },
  ] } });
  const listed = (await fresh.blobs()).items.map((item) => item.hash);
  assert.deepEqual(listed.sort(), [own, made.hash].sort());
  await fresh.remove(made.hash);
  await until('the file is gone', async () =>
    (await fresh.call('GET', `${API}/blobs/${hash}`)).status === 404);
  assert.equal(String(await fresh.getBytes(own)), 'own');
  await refused(404, 'collection_not_found', 'getCollection',
    `${API}/collections/${made.hash}`);
});

test('a zip file has no names that escape the folder on Windows', { skip: lacking('unzip') }, async () => {
  const { hash } = await collect(['..\\x', 'a\\..\\..\\x', 'c:x', 'a/.\r./x', 'a\\b', 'ok']
    .map((path) => ({ path, hash: one })));
  const archive = `${API}/collections/${hash}?format=zip`;
  await refused(409, 'unsafe_entries', 'getCollection', archive);
  await refused(400, 'invalid_request', 'getCollection', `${archive}&unsafe=keep`);
  const { body } = await node.call('GET', `${archive}&unsafe=skip`);
  const dir = tempDir(scope);
  writeFileSync(`${dir}/a.zip`, body);
  assert.equal(String(execFileSync('unzip', ['-Z1', `${dir}/a.zip`])),
    'a\\b\nok\n');
});

test('a file can be read by its path', async () => {
  const latin1 = [0x62, 0xe9];
  const { hash } = await collect([
    { path: 'a/ü ☃%.txt', hash: two }, { path: 'one', hash: one },
    { path_b64: base64(latin1), hash: two },
    { path: 'x', kind: 'link', target: 'one' },
  ]);
  const file = `${API}/collections/${hash}`;
  const encoded = encodeURIComponent('ü ☃%.txt');
  for (const path of [`a/${encoded}`, `a%2F${encoded}`, 'b%E9']) {
    const { body, headers } = await expect(200, 'getCollectionFile',
      `${file}/${path}`);
    assert.equal(String(body), 'two..');
    assert.equal(headers.get('etag'), `"${two}"`);
    assert.match(headers.get('content-security-policy'), /sandbox/);
  }
  const part = await expect(206, 'getCollectionFile', `${file}/one`,
    { headers: { range: 'bytes=1-' } });
  assert.equal(String(part.body), 'ne');
  const named = await expect(200, 'getCollectionFile',
    `${file}/a/${encoded}?download`);
  assert.match(named.headers.get('content-disposition'),
    /filename\*=UTF-8''%C3%BC%20%E2%98%83%25\.txt$/);
  for (const path of ['a', 'b/', 'one/', 'x', '/', 'On%65', '%2e%2e%2fone']) {
    await refused(404, 'file_not_found', 'getCollectionFile',
      `${file}/${path}`);
  }
  await refused(400, 'bad_request', 'getCollectionFile', `${file}/a%zz`);
});

test('a missing file is fetched from peers', async () => {
  const [here, there] = await startWithSecret(scope, {}, {});
  const bytes = randomBytes(300_000);
  const { hash } = await there.addBytes(bytes);
  const made = await there.api('POST', '/collections',
    { json: { entries: [{ path: 'a/b', hash }] } });
  const sequence = await there.getBytes(made.hash);
  await here.addBytes(sequence);
  await here.addBytes(await there.getBytes(
    sequence.subarray(0, 32).toString('hex')));
  await here.connect(there.peer);
  await until('they are connected', () => here.isConnectedTo(there.id));

  const path = `${API}/collections/${made.hash}`;
  const { body: { items: [item], bytes: size } } = await here.call('GET', path);
  assert.deepEqual([item.held, item.size, size], [false, null, null]);
  assert.equal((await here.call('GET', `${path}/a/b`)).body.code,
    'blob_not_found');
  assert.equal((await here.call('GET', `${path}?format=tar`)).body.code,
    'blob_partial');
  const answer = await here.call('GET', `${path}/a/b?fetch=peers`);
  assert.ok(answer.body.equals(bytes));
  await until('all is here', async () =>
    (await here.call('GET', path)).body.bytes === bytes.length);
});

test('a collection can be downloaded as tar and as zip', { skip: lacking('unzip') }, async () => {
  const big = randomBytes(3_000_001);
  const { hash: large } = await node.addBytes(big);
  const { hash: empty } = await node.addBytes(Buffer.alloc(0));
  const long = `${'long '.repeat(30)}/${'é'.repeat(100)}`;
  const { hash } = await collect([
    { path: 'p/one.txt', hash: one }, { path: 'p/run', hash: two, mode: '0755' },
    { path: 'p/ü ☃.bin', hash: large, mode: '0600' }, { path: long, hash: one },
    { path: 'p/none', hash: empty }, { path_b64: base64([0x62, 0xe9]), hash: two },
    { path: 'p/empty', kind: 'folder', mode: '0750' },
    { path: 'p/link', kind: 'link', target: 'one.txt' },
    { path: 'p/out', kind: 'link', target: '/etc/passwd' },
    { path: 'p/up', kind: 'link', target: '../../x' },
  ], `?name=${encodeURIComponent('my photos')}`);
  for (const [format, unpack] of [
    ['tar', ['tar', '-xpf']], ['zip', ['unzip', '-q']],
  ]) {
    const dir = tempDir(scope);
    const archive = `${API}/collections/${hash}?format=${format}`;
    await refused(409, 'unsafe_entries', 'getCollection', archive);
    const { body, headers } = await expect(200, 'getCollection', `${archive}&unsafe=skip`);
    assert.match(headers.get('content-disposition'),
      new RegExp(`filename="my photos\\.${format}"`));
    writeFileSync(`${dir}/archive`, body);
    execFileSync(unpack[0], [...unpack.slice(1), '../archive'],
      { cwd: (mkdirSync(`${dir}/to`), `${dir}/to`),
        env: { ...process.env, LC_ALL: 'C.UTF-8' } });
    const at = (path) => `${dir}/to/${path}`;
    const mode = (path) => (statSync(at(path)).mode & 0o777).toString(8);
    assert.equal(readFileSync(at('p/one.txt'), 'utf8'), 'one');
    assert.equal(readFileSync(at(long), 'utf8'), 'one');
    assert.ok(readFileSync(at('p/ü ☃.bin')).equals(big));
    assert.equal(statSync(at('p/none')).size, 0);
    assert.deepEqual(['p/one.txt', 'p/run', 'p/ü ☃.bin', 'p/empty'].map(mode),
      ['644', '755', '600', '750']);
    assert.equal(readlinkSync(at('p/link')), 'one.txt');
    assert.deepEqual(readdirSync(at('p')).sort(),
      ['empty', 'link', 'none', 'one.txt', 'run', 'ü ☃.bin']);
    const names = readdirSync(at(''), { encoding: 'buffer' });
    assert.ok(names.some((name) => name.equals(Buffer.from([0x62, 0xe9]))),
      `${format}: ${names}`);
  }
  const { body: whole } = await node.call('GET', `${API}/collections/${hash}?format=tar&unsafe=keep`);
  assert.match(String(execFileSync('tar', ['-tv'], { input: whole })), /p\/out -> \/etc\/passwd\n.*p\/up -> /);
  const head = await node.call('HEAD',
    `${API}/collections/${hash}?format=tar&unsafe=skip`);
  assert.deepEqual([head.status, head.body.length], [200, 0]);
  await refused(400, 'invalid_request', 'getCollection',
    `${API}/collections/${hash}?format=rar`);
});

test('stalled readers do not block other clients', async () => {
  const dir = tempDir(scope);
  writeRandom(`${dir}/big`, 50_000_000);
  const { hash: big } = await node.addFile(`${dir}/big`);
  const { hash } = await collect([{ path: 'big', hash: big }]);
  const used = node.anonymous();
  // There are more clients than HTTP threads, and none reads its response.
  const stalled = await Promise.all(Array.from({ length: 20 }, async () => {
    const sent = request(node.url(`${API}/collections/${hash}?format=tar`),
      { agent: false }).end();
    return (await once(sent, 'response'))[0].pause();
  }));
  for (let i = 0; i < 20; i++) {
    assert.equal(String(await node.getBytes(one)), 'one');
  }
  assert.ok(node.anonymous() - used < 200e6, 'it is not made ahead');
  for (const answer of stalled) answer.destroy();
});

test('stock iroh gets a collection from Firn with its names', async (t) => {
  const iroh = await Iroh035.start(t);
  const { hash } = await collect([
    { path: 'photos/ü ☃.jpg', hash: two, mode: '0755' },
    { path_b64: base64([0x62, 0xe9]), hash: one },
    { path: 'photos/one', hash: one, mtime: '2019-07-01T12:00:00Z' },
    { path: 'photos/empty', kind: 'folder', mtime: '1969-07-21T02:56:00.5Z' },
    { path: 'photos/link', kind: 'link', target: 'one' },
  ]);
  await iroh.download(await node.ticket(hash, { sequence: true }));
  const out = `${tempDir(t)}/out`;
  await iroh.exportCollection(hash, out);
  const read = (path) => readFileSync(`${out}/${path}`, 'utf8');
  assert.deepEqual(readdirSync(out).sort(), ['b%E9', 'photos']);
  assert.deepEqual(readdirSync(`${out}/photos`).sort(), ['one', 'ü ☃.jpg']);
  assert.deepEqual([read('photos/ü ☃.jpg'), read('photos/one'), read('b%E9')],
    ['two..', 'one', 'one']);
});

test('Firn reads a collection that stock iroh made', async (t) => {
  const iroh = await Iroh035.start(t);
  const dir = tempDir(t);
  writeRandom(`${dir}/large`, 2_000_003);
  writeFileSync(`${dir}/small`, 'small');
  const hash = await iroh.addCollection([
    { name: 'a/ü.bin', path: `${dir}/large` },
    { name: 'small', path: `${dir}/small` },
  ]);
  await node.fetch({ ticket: await iroh.ticket(hash, { sequence: true }),
    keep: 'collection' });
  const all = await node.api('GET', '/collections?limit=1000');
  assert.ok(all.items.some((item) => item.hash === hash));
  const { items, files, bytes } = await list(hash);
  assert.deepEqual([files, bytes], [2, 2_000_008]);
  assert.deepEqual(items.map(({ path, mode, held }) => [path, mode, held]),
    [['a/ü.bin', '0644', true], ['small', '0644', true]]);
  const { body } = await expect(200, 'getCollectionFile',
    `${API}/collections/${hash}/a/%C3%BC.bin`);
  assert.ok(body.equals(readFileSync(`${dir}/large`)));
});

test(`a collection can have ${MANY} files`, async () => {
  const hashes = [];
  const entries = [];
  for (let i = 0; i < 1000; i++) {
    hashes.push((await node.addBytes(Buffer.from(`file ${i}`))).hash);
  }
  for (let i = 0; i < MANY; i++) {
    entries.push({ path: `folder ${i % 100}/file number ${i}.txt`,
      hash: hashes[i % 1000], mode: '0644' });
  }
  const body = JSON.stringify({ entries });
  const begun = cpuSeconds(node.pid);
  const made = await node.api('POST', '/collections',
    { body, headers: { 'content-type': 'application/json' } });
  record('collection of 100,000 files, CPU s', cpuSeconds(node.pid) - begun);
  assert.equal(made.files, MANY);

  let next;
  const paths = [];
  do {
    const page = await node.api('GET', `/collections/${made.hash}?limit=1000` +
      (next ? `&cursor=${next}` : ''));
    paths.push(...page.items.map((item) => item.path));
    next = page.next;
  } while (next);
  assert.deepEqual(paths, entries.map((entry) => entry.path));
});

test('a collection that is downloaded as tar can be uploaded again', async () => {
  const { hash } = await collect([
    { path: 'a/b', kind: 'folder', mode: '0700' }, { path: 'a/b/one', hash: one }]);
  const { body } = await node.call('GET', `${API}/collections/${hash}?format=tar`);
  assert.equal((await expect(201, 'putCollection', `${API}/collections`, { body })).body.hash, hash);
  await refused(400, 'invalid_request', 'putCollection', `${API}/collections`, { body: 'no tar' });
  await expect(200, 'getCollectionFile', `${API}/collections/${hash}/a/`);
});

test('every operation was called with good and with bad input', () => {
  assert.deepEqual(contract.missing((tags) => tags.includes('collections')),
    { good: [], bad: [] });
});

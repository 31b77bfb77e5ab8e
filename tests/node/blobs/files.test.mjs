// Files and folders by name: GET /files, and the entries of a folder.
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { noise } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const contract = new Contract();
const scope = fileScope();
let node;
let other;
let photos; // the hash of a folder
const { expect, refused } = contract.calls(() => node);

const list = async (query = '') => (await expect(200, 'listFiles', `${API}/files?here=true&${query}`)).body;
const names = async (query) => (await list(query)).items.map((file) => file.name);
const describe = async (hash, query = '') =>
  (await expect(200, 'getBlobFile', `${API}/blobs/${hash}/file?${query}`)).body;
const entries = async (hash, query = '') =>
  (await expect(200, 'listFolderEntries', `${API}/blobs/${hash}/entries?${query}`)).body;

const addPiece = async (body) => (await node.api('POST', '/blobs?keep=cache', { body })).hash;

/** `files` maps paths to content. */
async function addFolder(files, query = '', more = []) {
  const all = [...more];
  for (const [path, body] of Object.entries(files)) all.push({ path, hash: await addPiece(body) });
  return (await node.api('POST', `/collections?${query}`, { json: { entries: all } })).hash;
}

before(async () => {
  [node, other] = await Promise.all([Firnd.start(scope), Firnd.start(scope)]);
  photos = await addFolder({
    'photos/b.jpg': noise(300_000), 'photos/2026/Cat.jpg': 'cat', 'photos/2026/copy.jpg': 'cat',
    'photos/2026.txt': 'index', 'photos/2026/may/dog.jpg': 'a dog',
  }, '', [{ path: 'photos/empty', kind: 'folder' }, { path: 'photos/a', kind: 'link', target: 'b.jpg' }]);
  await addFolder({ 'report.pdf': noise(2000) });
  await node.api('POST', '/blobs?name=Motd.txt', { body: 'hello' });
  await addPiece('a file whose folder does not exist yet');
});

test('a folder is one item with the size of its files', async () => {
  const { items, total } = await list();
  assert.deepEqual(items.map((it) => [it.name, it.kind, it.size, it.files, it.state]), [
    ['Motd.txt', 'file', 5, 1, 'complete'],
    ['photos', 'folder', 300_016, 5, 'complete'],
    ['report.pdf', 'file', 2000, 1, 'complete']]);
  assert.deepEqual(total, { items: 3, folders: 1, files: 7, bytes: 302_021 });
  assert.equal((await node.getBytes(items[2].content)).length, 2000);
});

test('the list is sorted, searched and paged', async () => {
  assert.deepEqual(await names('sort=size&order=desc'), ['photos', 'report.pdf', 'Motd.txt']);
  assert.deepEqual(await names('q=OTO'), ['photos']);
  assert.deepEqual((await list('q=.')).total, { items: 2, folders: 0, files: 2, bytes: 2005 });
  for (const sort of ['name', 'size', 'added', 'hash']) {
    for (const order of ['asc', 'desc']) {
      const query = `sort=${sort}&order=${order}`;
      const first = await list(`${query}&limit=2`);
      assert.deepEqual([...first.items.map((it) => it.name), ...await names(`${query}&cursor=${first.next}`)],
        await names(query), query);
    }
  }
});

test('a folder is listed one level at a time', async () => {
  const row = (it) => [it.name, it.kind, it.size, it.files];
  const top = await entries(photos);
  assert.deepEqual([top.root, top.path], ['photos', 'photos']);
  assert.deepEqual(top.items.map(row), [['2026', 'folder', 11, 3], ['empty', 'folder', 0, 0],
    ['2026.txt', 'file', 5, 1], ['a', 'link', 0, 0], ['b.jpg', 'file', 300_000, 1]]);
  assert.deepEqual(top.total, { items: 5, files: 5, bytes: 300_016 });
  const first = await entries(photos, 'path=photos/2026&limit=2');
  assert.deepEqual(first.items.map(row), [['may', 'folder', 5, 1], ['Cat.jpg', 'file', 3, 1]]);
  assert.deepEqual(first.total, { items: 3, files: 3, bytes: 11 });
  assert.deepEqual((await entries(photos, `path=photos/2026&cursor=${first.next}`)).items.map(row),
    [['copy.jpg', 'file', 3, 1]]);
  assert.deepEqual((await entries(photos, 'path=photos/empty')).items, []);
  assert.deepEqual((await entries(photos, 'q=cat')).items.map((it) => it.path), ['photos/2026/Cat.jpg']);
  for (const path of ['photos/20', 'photos/b.jpg', 'photos/a'])
    await refused(404, 'file_not_found', 'listFolderEntries', `${API}/blobs/${photos}/entries?path=${path}`);
});

test('a downloaded folder and its uploads have its name', async () => {
  const ticket = await node.ticket(photos, { named: true });
  await other.fetch({ ticket, keep: 'collection' });
  const [copy, ...more] = (await other.api('GET', '/files?here=true')).items;
  assert.deepEqual([copy.name, copy.size, copy.state, more], ['photos', 300_016, 'complete', []]);
  const { items } = await node.api('GET', '/transfers?direction=upload');
  assert.deepEqual([...new Set(items.map((it) => it.part_of?.name ?? it.name))], ['photos']);
});

test('a folder that loses a file is partial until the file returns', async () => {
  const hash = await addFolder({ 'notes/a': 'first note', 'notes/b': 'second note' }, 'name=notes');
  assert.equal((await describe(hash)).state, 'complete');
  const [lost] = (await entries(hash)).items;
  assert.deepEqual((await describe(lost.hash)).part_of, { hash, name: 'notes' });
  await node.remove(lost.hash, { force: true });
  assert.deepEqual((await list('state=partial')).items.map((it) => [it.name, it.size, it.held_bytes]),
    [['notes', null, 11]]);
  await addPiece('first note');
  assert.deepEqual(await names('state=partial'), []);
  await node.remove(hash);
  assert.deepEqual(await names('q=notes'), []);
});

test('a folder with a damaged file is partial', async () => {
  const hash = await addFolder({ 'scans/1.tif': noise(400_000) });
  assert.equal((await describe(hash)).state, 'complete');
  const [file] = (await entries(hash)).items;
  const path = readdirSync(node.dir, { recursive: true }).find((name) => name.endsWith(`${file.hash}.data`));
  writeFileSync(join(node.dir, path), 'damage', { flag: 'r+' });
  await node.api('POST', `/blobs/${file.hash}/verify`);
  await until('the folder is partial', async () => (await describe(hash)).state === 'partial');
  assert.deepEqual(await names('state=partial'), ['scans']);
});

test('a collection that was fetched without keep is recognised', async () => {
  const hash = await addFolder({ 'loose.txt': 'loose' });
  await other.fetch({ ticket: await node.ticket(hash, { sequence: true }) });
  const file = await other.api('GET', `/blobs/${hash}/file`);
  assert.deepEqual([file.name, file.kind, file.format, file.size], ['loose.txt', 'file', 'hash_seq', 5]);
});

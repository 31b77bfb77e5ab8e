// Content that has more file names than a response lists.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope } from '../lib/scope.mjs';
import { sql } from '../lib/stored.mjs';

const LISTED = 64;
const scope = fileScope();
let atlas, birch;

before(async () => {
  [atlas, birch] = await startNodes(scope, ['atlas', 'birch']);
  await formCluster([birch, atlas], 'lab');
  await untilLinked(atlas, birch);
});

/** Add `content` to atlas under 80 names, which are returned oldest first. */
async function addMany(content) {
  const names = Array.from({ length: 80 }, (_, i) => `${content}${i}`);
  for (const name of names) await atlas.api('POST', `/blobs?name=${name}`, { body: content });
  return names;
}

const matchesOf = async (node, query) => (await node.api('GET', `/resolve?what=${query}`)).matches;

async function knownNames(node, names) {
  const known = [];
  for (const name of names) if ((await matchesOf(node, name)).length > 0) known.push(name);
  return known;
}

test('the oldest name is listed in its match, and gives the content on every member', async () => {
  const [oldest] = await addMany('report');
  const [{ names }] = await matchesOf(atlas, oldest);
  assert.deepEqual([names.length, names.at(-1)], [LISTED, oldest]);
  for (const node of [atlas, birch]) assert.equal(await node.output(['get', oldest, '-o', '-']), 'report');
});

test('a deletion removes exactly the given name, and one by hash all files', async () => {
  const names = await addMany('removed');
  const [{ hash }] = await matchesOf(atlas, names[0]);
  await atlas.api('DELETE', `/blobs/${hash}?name=${names[0]}`);
  assert.deepEqual(await knownNames(atlas, names), names.slice(1));
  await atlas.succeed(['rm', hash]);
  await assert.rejects(atlas.status(hash), { status: 404 });
  assert.deepEqual((await birch.api('GET', '/files?prefix=removed')).items, []);
});

test('names do not displace other holds, and a full list says that it may be incomplete', async () => {
  const [oldest] = await addMany('value');
  await atlas.succeed(['docs', 'set', 'metadata', 'key', 'value']);
  const { out, err } = await atlas.succeed(['ls', '--why', oldest]);
  assert.deepEqual(out.match(/^\w+/gm), ['document', ...Array(LISTED + 1).fill('file')]);
  assert.match(err, /Only 64 names/);
});

test('a database of an older release gets the index of the newest names', { skip: lacking('sqlite3') }, async () => {
  await atlas.stop();
  await sql(atlas, 'DROP INDEX names_by_age');
  await atlas.restart({ samePort: true });
  await untilLinked(atlas, birch);
  assert.equal((await sql(atlas, 'SELECT 1 FROM sqlite_schema WHERE name = ?', 'names_by_age')).length, 1);
});

test('a drain hands over every name', async () => {
  const names = await addMany('drained');
  await birch.succeed(['cluster', 'remove', '--drain', 'atlas']);
  assert.deepEqual(await knownNames(birch, names), names);
});

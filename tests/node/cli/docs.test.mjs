// firn docs: rare answers come from a fake node, common use is tested with real
// nodes.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { Contract } from '../lib/contract.mjs';
import { FakeDoc, author, docId, docsRoutes } from '../lib/fake_docs.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const evil = '\u001b[2J\u202egnp.\u0007';
const odd = Buffer.from([0x61, 0, 0xff, 0x5c, 0x0a]); // no text, and a backslash

async function node(t, ...docs) {
  const fake = await fakeNode(t, { other: docsRoutes(docs) });
  return Object.assign(fake, {
    run: (...args) => fake.cli(['docs', ...args]),
    feed: (input, ...args) => fake.cli(['docs', ...args], { input }),
  });
}

const notes = () => new FakeDoc('notes', docId(1));

test('what is prepared here is what the interface promises', () => {
  const contract = new Contract();
  const doc = notes().put('a', 'b').put(odd, odd);
  contract.checkData('Doc', doc.json);
  for (const at of doc.entries.keys()) contract.checkData('DocEntry', doc.item(at));
});

test('a value is written from the line, a file, a pipe', async (t) => {
  const doc = notes();
  const fake = await node(t, doc);
  const file = join(tempDir(t), 'v');
  const large = Buffer.alloc(3_000_000, 'x\0y');
  writeFileSync(file, large);

  for (const got of [await fake.run('set', 'notes', 'typed', 'a b'),
    await fake.run('set', 'notes', 'file', `@${file}`),
    await fake.feed('@piped', 'set', 'notes', 'pipe'),
    await fake.feed('again', 'set', 'notes', 'dash', '-')])
    assert.deepEqual([got.code, got.out, got.err], [code.ok, '', '']);
  const value = (key) => doc.entries.get(key).value;
  assert.equal(value('typed').toString(), 'a b');
  assert.ok(value('file').equals(large));
  assert.equal(value('pipe').toString(), '@piped');
  assert.equal(value('dash').toString(), 'again');

  const none = await fake.run('set', 'notes', 'k', '');
  assert.equal(none.code, code.failed);
  assert.match(none.err, /must not be empty\.\n.*`firn docs rm`/);
});

test('a value comes out byte for byte, but does not drive a terminal', async (t) => {
  const fake = await node(t, notes().put('odd', odd).put('evil', `line\n\t${evil}`));
  assert.ok((await fake.run('get', 'notes', 'odd')).bytes.equals(odd));
  const file = join(tempDir(t), 'v');
  await fake.run('get', 'notes', 'odd', '-o', file);
  assert.ok(readFileSync(file).equals(odd));
  const { screen } = await fake.terminal(['docs', 'get', 'notes', 'evil']);
  assert.equal(screen, 'line\r\n\t\\x1B[2J\\u{202E}gnp.\\x07\r\n');
  const none = await fake.run('get', 'notes', 'nothing');
  assert.equal(none.code, code.notFound);
  assert.match(none.err, /^firn: docs get notes nothing: The document does not contain this key\.\n.*`firn docs ls DOC`/);
});

test('keys of any bytes are printed so that they can be typed', async (t) => {
  const doc = notes().put(odd, '1').put(evil, '2').put('a/b', '3').put('', '4');
  const fake = await node(t, doc);
  const { out } = await fake.run('ls', 'notes', '-q');
  const keys = out.split('\n').slice(0, -1);
  assert.deepEqual(keys, ['', '\\x1B[2J\\u{202E}gnp.\\x07', 'a\\x00\\xFF\\\\\\x0A', 'a/b']);
  const values = [];
  for (const key of keys)
    values.push((await fake.run('get', '-e', 'notes', '--', key)).out);
  assert.deepEqual(values, ['4', '2', '1', '3']);
  const bad = await fake.run('get', '-e', 'notes', 'a\\q');
  assert.equal(bad.code, code.usage);
  assert.match(bad.err, /"\\q": escapes are/);
});

test('ls: documents, keys, a prefix; for people and for scripts', async (t) => {
  const doc = notes().put('a/1', 'x').put('a/2', 'yy', { held: false }).put('b', 'z');
  const fake = await node(t, doc, new FakeDoc(null, docId(2), { missing: 3 }));
  assert.equal((await fake.run('ls', '-q')).out, `notes\n${docId(2)}\n`);
  const all = (await fake.run('ls')).out.split('\n').map((l) => l.split('\t'));
  assert.deepEqual(all[0].slice(0, 7), ['notes', docId(1), 'write', '3', '4', '1', '0']);
  const some = (await fake.run('ls', 'notes', 'a/')).out.split('\n').map((l) => l.split('\t'));
  assert.equal(some.length, 3);
  assert.deepEqual([some[1][0], some[1][1], some[1][3], some[1][5]],
    ['a/2', '2', author, 'missing']);
  assert.deepEqual(lines((await fake.run('ls', 'notes', '--json')).out).map((v) => v.key),
    ['a/1', 'a/2', 'b']);
  const screen = async (...args) => (await fake.terminal(['docs', 'ls', ...args],
    { columns: 120 })).screen;
  assert.match(await screen(), /^NAME +ID +ACCESS +KEYS.*\r\nnotes +1111111111 +write +3 +4 B +1/);
  assert.match(await screen('notes'),
    /KEY\r\n +1 B +0:\d\d +yes +9f3a1c5b9f +a\/1\r\n.* no .*a\/2\r\n.*\r\n3 keys, 4 B; 1 missing/);
  const none = await fake.run('ls', 'nothing');
  assert.equal(none.code, code.notFound);
});

test('an empty variable does not cost a document', async (t) => {
  const docs = [notes().put('k', 'v')];
  const fake = await fakeNode(t, { other: docsRoutes(docs) });
  await fake.fails(['docs', 'rm', 'notes'], code.usage, /KEY is missing/);
  await fake.fails(['docs', 'rm', '--prefix', 'notes'], code.usage, /KEY is missing\n$/);
  assert.equal((await fake.cli(['docs', 'rm', 'notes', 'k', '--forget'])).code, code.usage);
  assert.equal(docs.length, 1);
  await fake.succeed(['docs', 'rm', '--forget', 'notes']);
  assert.equal(docs.length, 0);
});

test('an empty prefix needs --all', async (t) => {
  const real = await Firnd.start(t);
  const refusal = /An empty prefix deletes all keys\. Add --all/;
  const keys = async () => (await real.api('GET', '/docs/notes/entries')).items.map(({ key }) => key);
  const fill = () => real.succeed(['docs', 'import', 'notes'], { input: '{"key":"a","value":"1"}\n{"key":"b","value":"2"}\n' });
  await real.succeed(['docs', 'new', 'notes']);

  for (const [words, left] of [[['rm', 'notes', 'a', ''], []], [['set', 'notes', '', 'x'], ['']]]) {
    const args = ['docs', ...words, '--prefix', '-q'];
    await fill();
    await real.fails(args, code.usage, refusal);
    assert.deepEqual(await keys(), ['a', 'b']);
    assert.equal((await real.succeed([...args, '--all'])).err, '');
    assert.deepEqual(await keys(), left);
  }

  await fill();
  for (const words of [['set', 'notes', '', 'y'], ['rm', 'notes', ''], ['rm', '--prefix', 'notes', 'a']])
    assert.equal((await real.succeed(['docs', ...words])).err, '');
  const importLine = async (line, ...flags) =>
    (await real.succeed(['docs', 'import', '-q', 'notes', ...flags], { input: `\n${JSON.stringify(line)}\n` })).err;
  assert.equal(await importLine({ key: '', value: 'x' }), '');
  assert.equal(await importLine({ key: 'c', value: 'x' }, '--prefix'), '');
  assert.deepEqual(await keys(), ['', 'b', 'c']);
  for (const [line, ...flags] of [[{ key: '', value: 'x' }, '--prefix'], [{ key: '', delete: true, prefix: true }]])
    await real.fails(['docs', 'import', 'notes', ...flags], code.usage, refusal, { input: JSON.stringify(line) });
  assert.deepEqual(await keys(), ['', 'b', 'c']);
  assert.equal(await importLine({ key: '', delete: true, prefix: true }, '--all'), '');
  assert.deepEqual(await keys(), []);
});

test('what is exported comes back the same, however large', async (t) => {
  const large = Buffer.alloc(5_000_000, Buffer.from([0, 1, 2, 250, 251]));
  const from = notes().put('text', 'äöü "\\\n\u2028').put(odd, odd).put('', 'e')
    .put('large', large).put('z', 'last');
  const to = new FakeDoc('copy', docId(2));
  const fake = await node(t, from, to);
  const file = join(tempDir(t), 'notes.ndjson');
  assert.equal((await fake.run('export', 'notes', '-o', file)).code, code.ok);
  const text = readFileSync(file, 'utf8');
  assert.ok(text.includes('\n{"key":"text","value":"\\u00E4'));

  const got = await fake.run('import', 'copy', file);
  assert.deepEqual([got.code, got.out, got.err],
    [code.ok, '', '5 written, 0 deleted, 0 failed\n']);
  assert.deepEqual([...to.entries.keys()].sort(), [...from.entries.keys()].sort());
  for (const [key, { value }] of from.entries)
    assert.ok(to.entries.get(key).value.equals(value), key);
  assert.ok((await fake.run('export', 'copy')).out === text);
});

test('export tells what it leaves out, and goes on', async (t) => {
  const fake = await node(t, notes().put('a', '1').put('b', '2', { held: false }).put('c', '3'));
  const got = await fake.run('export', 'notes');
  assert.equal(got.code, code.timeout);
  assert.equal(got.out, '{"key":"a","value":"1"}\n{"key":"c","value":"3"}\n');
  assert.match(got.err, /skipped b: The value has not reached this node/);
});

test('import takes what others write, and tells bad lines by their number', async (t) => {
  const doc = notes().put('old', 'x').put('p/1', 'x');
  const fake = await node(t, doc);
  const long = 'ü😀'.repeat(20_000);
  const input = [
    '{ "value" : "\\ud83d\\ude00\\n", "key":"smile" }',
    '',
    '{"key":"a"}',
    '{"key":"b","value":"\\x"}',
    'nonsense',
    '{"key":"refused","value":"by the node"}',
    JSON.stringify({ key: 'long', value: long }),
    '{"key":"old","delete":true}',
    `{"value":"${'x'.repeat(20_000)}","key":"late"}`,
    '{"key_b64":"/+8=","value_b64":"AAE="}',
    '{"key":"end","value":"no newline"}',
  ].join('\n');
  const got = await fake.feed(input, 'import', 'notes');
  assert.equal(got.code, code.failed);
  const told = got.err.split('\n').map((l) => /line (\d+): (.*)/.exec(l)?.slice(1)).filter(Boolean);
  assert.deepEqual(told.map(([n]) => Number(n)).sort((a, b) => a - b), [3, 4, 5, 6, 9]);
  assert.match(got.err, /4 written, 1 deleted, 5 failed/);
  const value = (key) => doc.entries.get(key)?.value.toString();
  assert.equal(value('smile'), '😀\n');
  assert.ok(value('long') === long);
  assert.equal(value('end'), 'no newline');
  assert.equal(value('\xff\xef'), '\0\x01');
  assert.deepEqual([value('old'), value('late'), value('p/1')], [undefined, undefined, 'x']);
});

test('watch prints changes as lines, and comes back by itself', async (t) => {
  const doc = notes();
  const fake = await node(t, doc);
  const child = fake.spawn(['docs', 'watch', 'notes', 'a']);
  const listening = () => until('it listens', () => doc.streams.size === 1);
  let out = '';
  child.stdout.on('data', (d) => { out += d; });
  const told = (text) => until(text, () => out.includes(text));
  await listening();
  await fake.run('set', 'notes', 'b', 'unheard');
  await fake.run('set', 'notes', 'a/1', 'heard');
  await told('insert_local  a/1  5 B\n');
  for (const s of doc.streams) s.cut();
  await until('it is gone', () => doc.streams.size === 0);
  await listening();
  const again = fake.requests.filter((r) => r.url.endsWith('/notes/events')).at(-1);
  assert.equal(again.headers['last-event-id'], 'abcdef-2');
  doc.tell('reset', { reason: 'restart' });
  doc.tell('insert_remote', { key: `a${evil}`, size: 0, author, peer: docId(7) });
  await told('insert_remote  a\\x1B[2J\\u{202E}gnp.\\x07  deleted  from 7777777777\n');
  assert.match(out, /reset/);
  assert.doesNotMatch(out, /unheard| {2}b {2}/);
  child.kill('SIGINT');
  assert.equal((await child.done).code, code.ok);
});

test('policy: rules of any bytes, there and back', async (t) => {
  const doc = notes();
  const fake = await node(t, doc);
  const set = await fake.run('policy', 'notes', 'nothing', '--except', 'a/', '--except-key', 'ü');
  assert.deepEqual([set.code, set.out], [code.ok, '']);
  assert.deepEqual(doc.policy, { fetch: 'nothing',
    except: [{ prefix_b64: 'YS8' }, { key_b64: 'w7w' }] });
  new Contract().checkData('DocPolicy', doc.policy);
  assert.equal((await fake.run('policy', 'notes')).out, 'nothing\nexcept\ta/\nexcept-key\tü\n');
  assert.equal((await fake.run('policy', 'notes', 'some')).code, code.usage);
});

test('the lines of the README, on two real nodes', async (t) => {
  const [a, b] = await Promise.all(['attic', 'cellar'].map((name) =>
    Firnd.start(t, { cluster: 'of two', args: [`--node.name=${name}`] })));
  const on = (peer) => async (...args) => {
    const got = await peer.succeed(['docs', ...args]);
    return got.out;
  };
  const here = on(a);
  const there = on(b);

  await here('new', 'notes');
  await here('set', 'notes', 'greeting', 'hello');
  const ticket = (await here('share', 'notes', '--write')).trim();
  await there('join', ticket, 'notes');
  assert.equal(await there('get', 'notes', 'greeting'), 'hello');

  await there('set', 'notes', 'answer', 'hi');
  await until('it is there', async () => (await here('ls', '-q', 'notes')).includes('answer'));
  assert.equal(await here('get', 'notes', 'answer'), 'hi');
  assert.equal((await here('sync', 'notes')).split('\t')[0], b.id);
  await until('the authors are known', async () =>
    (await here('ls', '-q', 'node-state')).includes(b.id));
  const { screen } = await a.terminal(['docs', 'ls', 'notes']);
  assert.match(screen, /yes +cellar +answer\r\n.*yes +attic +greeting\r\n/);
});

test('watching outlives a kill -9 of the node, and so does what was written', async (t) => {
  const first = await Firnd.start(t);
  await first.stop();
  // The port is fixed, so that `watch` finds the node again after its restart.
  const args = [`--http.listen=${first.http}`];
  const real = await Firnd.start(t, { dir: first.dir, args });
  await real.cli(['docs', 'new', 'notes'], { input: '' });
  const input = Array.from({ length: 5000 }, (_, i) =>
    JSON.stringify({ key: `k/${i}`, value: `value ${i}` })).join('\n');
  await real.succeed(['docs', 'import', 'notes'], { input });
  const before = (await real.cli(['docs', 'export', 'notes'], { input: '' })).out;
  assert.equal(before.split('\n').length, 5001);

  const child = real.spawn(['docs', 'watch', '-q', 'notes', 'after']);
  let seen = '';
  child.stdout.on('data', (d) => { seen += d; });
  const written = (key) => until(`${key} is seen`, async () => {
    await real.cli(['docs', 'set', 'notes', key], { input: 'x' });
    return seen.includes(`${key}\n`);
  });
  await written('after/1');
  await real.killAndRestart();
  await written('after/2');
  child.kill('SIGINT');
  const { err } = await child.done;
  assert.match(err, /^firn: changes were lost; read the keys again\n$/);
  assert.ok((await real.cli(['docs', 'export', 'notes', 'k/'], { input: '' })).out === before);
  await real.stop();
});

test('a list of long keys is whole', async (t) => {
  const real = await Firnd.start(t);
  await real.api('POST', '/docs', { json: { name: 'long' } });
  const keys = Array.from({ length: 1100 }, (_, i) =>
    `${String(i).padStart(4, '0')}-${'k'.repeat(1000)}`);
  await real.succeed(['docs', 'import', 'long', '-'],
    { input: keys.map((key) => `${JSON.stringify({ key, value: 'v' })}\n`)
      .join('') });
  const listed = await real.succeed(['docs', 'ls', 'long']);
  assert.equal(listed.out.trimEnd().split('\n').length, keys.length);
});

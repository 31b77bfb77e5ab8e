// docs/reference/cli.md and the committed completion scripts are what firn prints.
// UPDATE=1 writes them again.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { code, firn, program, succeed } from '../lib/cli.mjs';
import { FakeDoc, docId, docsRoutes } from '../lib/fake_docs.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { lacking } from '../lib/installed.mjs';
import { commandNames } from '../lib/options.mjs';

const at = (path) => fileURLToPath(new URL(`../../../${path}`, import.meta.url));
const marks = ['<!-- firn help: begin -->', '<!-- firn help: end -->'];

const block = (text) => '```text\n' + text + '```\n';

// The options of every command stand once on the page: in the help of `firn`.
const ownPart = (text) => text.replace(/\nOptions of every command:\n( {2}.*\n)+$/, '');

async function reference() {
  let text = '\n## firn\n\n' + block((await firn(['help'])).out);
  for (const name of await commandNames())
    text += `\n## firn ${name.join(' ')}\n\n${block(ownPart((await firn(['help', ...name])).out))}`;
  return text + '\n';
}

test('docs/reference/cli.md holds the help as firn prints it', async () => {
  const path = at('docs/reference/cli.md');
  const old = readFileSync(path, 'utf8');
  const begin = old.indexOf(marks[0]) + marks[0].length;
  const end = old.indexOf(marks[1]);
  assert.ok(begin > 0 && end > begin, 'the marks are there');
  const now = old.slice(0, begin) + '\n' + (await reference()) + old.slice(end);
  if (process.env.UPDATE) writeFileSync(path, now);
  else assert.equal(old, now, 'run with UPDATE=1');
});

test('the completion scripts are what firn prints', async () => {
  const files = { bash: 'firn.bash', zsh: '_firn', fish: 'firn.fish' };
  mkdirSync(at('packaging/completion'), { recursive: true });
  for (const [shell, file] of Object.entries(files)) {
    const path = at(`packaging/completion/${file}`);
    const { out } = await firn(['completion', shell]);
    if (process.env.UPDATE) writeFileSync(path, out);
    else assert.equal(readFileSync(path, 'utf8'), out, 'run with UPDATE=1');
  }
});

test('every command has help, reached in three ways', async () => {
  for (const name of await commandNames()) {
    const got = await succeed(['help', ...name]);
    assert.match(got.out, new RegExp(`^usage: firn ${name.join(' ')}\\b`));
    assert.equal((await firn([...name, '--help'])).out, got.out);
    assert.equal((await firn([...name, '-h', 'x', 'y', 'z'])).out, got.out);
    const long = got.out.split('\n').filter((line) => line.length > 80);
    assert.deepEqual(long, []);
  }
});

test('options of all kinds stand before and after the command', async () => {
  const url = 'http://127.0.0.1:1';
  for (const args of [['--url', url, 'ls'], ['ls', '--url', url],
    ['--quiet', `--url=${url}`, 'ls'], ['docs', '--url', url, '-q', 'ls'],
    ['--url', 'http://127.0.0.1:3', 'docs', 'ls', '--url', url]]) {
    const got = await firn(args, { url: 'http://127.0.0.1:2' });
    assert.equal(got.code, code.noNode);
    assert.ok(got.err.includes(url + ';'), got.err);
  }
  assert.match((await firn(['--version'])).out, /^firn \d+\.\d+\.\d+\n$/);
});

// Words that bash offers after `line`.
async function offered(line) {
  const script = `
    source ${at('packaging/completion/firn.bash')}
    firn() { ${program} "$@"; }
    COMP_LINE=$1 COMP_POINT=\${#1}
    _firn; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout } = await promisify(execFile)('bash',
    ['-c', script, 'bash', line]);
  return stdout.split('\n').filter(Boolean);
}

test('bash completes commands, options, files and shells', async () => {
  assert.deepEqual(await offered('firn ver'), ['verify', 'version']);
  assert.deepEqual(await offered('firn get --out'), ['--output']);
  assert.deepEqual(await offered('firn --json rm --f'), ['--force']);
  assert.deepEqual(await offered('firn --url http://x:1 unt'), ['untag']);
  assert.deepEqual(await offered('firn completion '), ['bash', 'zsh', 'fish']);
  assert.deepEqual(await offered('firn help un'), ['untag', 'unban']);
  assert.deepEqual(await offered('firn get --timeout '), []);
  assert.deepEqual(await offered('firn get -o cli/he'), ['cli/help.test.mjs']);
  assert.deepEqual(await offered('firn do'), ['docs', 'doctor']);
  assert.deepEqual(await offered('firn docs --json s'), ['set', 'share', 'sync']);
  assert.deepEqual(await offered('firn docs rm --f'), ['--forget']);
});

test('bash completes hashes by asking the node it was told of', async (t) => {
  const hash = 'ab'.repeat(32);
  const evil = '$(touch /tmp/firn-evil)';
  const list = (items) => ({ json: { items, next: null } });
  const fake = await fakeNode(t, {
    'GET /api/v1/blobs': list([{ hash }, { hash: evil }]),
    'GET /api/v1/peers': list([{ id: hash, name: 'attic' }, { id: evil, name: evil }]),
    'GET /api/v1/tags': list([{ name: 'good' }, { name: evil }, { name: '-x' }]),
  });
  assert.deepEqual(await offered(`firn --url ${fake.url} rm a`), [hash]);
  assert.deepEqual(await offered(`firn --url=${fake.url} untag `), ['good']);
  assert.deepEqual(await offered(`firn --url=${fake.url} ping at`), ['attic']);
  assert.deepEqual(await offered(`firn --url ${fake.url} ban `), ['attic', hash]);
  assert.deepEqual(await offered('firn peers --sort g'), ['goodput']);
});

test('bash completes machines, and asks the one that was chosen', async (t) => {
  const fake = await fakeNode(t, {
    'GET /api/v1/nodes': { json: { items: [{ name: 'atlas' }, { name: 'birch' }] } },
    'GET /api/v1/nodes/birch/api/v1/tags': { json: { items: [{ name: 'there' }], next: null } },
  });
  assert.deepEqual(await offered(`firn --url ${fake.url} --node at`), ['atlas']);
  assert.deepEqual(await offered(`firn --url ${fake.url} --node birch untag `), ['there']);
});

test('bash completes documents, and then their keys', async (t) => {
  const docs = [new FakeDoc('notes', docId(1)), new FakeDoc(null, docId(2))];
  for (const key of ['a/1', 'a/2', 'b', '$(x)', '*']) docs[0].put(key, 'v');
  const fake = await fakeNode(t, { other: docsRoutes(docs) });
  const after = (line) => offered(`firn --url ${fake.url} docs ${line}`);
  assert.deepEqual(await after('get '), ['notes', docId(2)]);
  assert.deepEqual(await after('get notes '), ['a/1', 'a/2', 'b']);
  assert.deepEqual(await after('rm --prefix notes b a/'), ['a/1', 'a/2']);
  assert.deepEqual(await after('share n'), ['notes']);
});

// The completions of fish in a shell without other completions.
async function offeredByFish(line, url) {
  const script = `source ${at('packaging/completion/firn.fish')}; complete -C '${line}'`;
  const { stdout, stderr } = await promisify(execFile)('fish', ['--no-config', '-c', script], {
    env: { ...process.env, FIRN_URL: url, PATH: `${dirname(program)}:${process.env.PATH}` },
  });
  assert.equal(stderr, '');
  return stdout.split('\n').filter(Boolean).map((l) => l.split('\t')[0]);
}

test('fish completes the same', { skip: lacking('fish') }, async (t) => {
  const fake = await fakeNode(t, {
    other: docsRoutes([new FakeDoc('notes', docId(1)).put('a/1', 'v').put('b', 'v')]),
  });
  for (const [line, words] of [['firn do', ['docs', 'doctor']],
    ['firn docs --json s', ['set', 'share', 'sync']], ['firn get --pri', ['--priority']],
    ['firn docs rm --fo', ['--forget']], ['firn docs get ', ['notes']],
    ['firn docs get notes ', ['a/1', 'b']]])
    assert.deepEqual(await offeredByFish(line, fake.url), words, line);
});

// Exclude lists on both sides of a transfer, and several receivers in one directory.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const [a, b] = await startCluster(fileScope(), 2);
const SITE = { 'site/index': '', 'site/.env': '', 'site/up/photo': '', 'site/a.key': '', 'site/public.key': '' };
const RULES = '# private\n/site/.env\r\n- /up/\n+ public.key\n*.key\n';
const names = (cwd) => readdirSync(join(cwd, 'site'), { recursive: true }).sort();

async function received(t, what) {
  const cwd = tempDir(t);
  await a.succeed(['get', what.trim(), '-o', cwd]);
  return names(cwd);
}

test('send, add and publish apply --exclude-from', async (t) => {
  const cwd = writeFiles(tempDir(t), { ...SITE, rules: RULES });
  for (const command of ['send', 'add']) {
    await a.succeed([command, '--tag', command, 'site', '--exclude-from', '-'], { cwd, input: RULES });
    assert.deepEqual(await received(t, command), ['index', 'public.key']);
  }
  assert.match((await a.succeed(['send', 'site', '--exclude-from', 'rules'], { cwd })).err, /get --delete --exclude-from='rules' /);
  await a.succeed(['publish', 'web', 'site', '--exclude-from', 'rules'], { cwd });
  const live = tempDir(t);
  await a.succeed(['follow', 'web', join(live, 'site'), '--once']);
  assert.deepEqual(names(live), ['index', 'public.key']);
});

test('every line of a list protects from get --delete', async (t) => {
  const ticket = await a.output(['send', '-q', 'site'], { cwd: writeFiles(tempDir(t), { 'site/index': '', 'site/b.key': '' }) });
  for (const option of ['--exclude-from=rules', '--exclude=/site/.env\n/site/up/\n- ?.key']) {
    const cwd = writeFiles(tempDir(t), { ...SITE, rules: RULES });
    await a.succeed(['get', '--delete', ticket, option], { cwd });
    assert.deepEqual(names(cwd), ['.env', 'a.key', 'index', 'up', 'up/photo']);
  }
});

test('a rule with a full path protects that path, however the command names the folder', async (t) => {
  const cwd = writeFiles(tempDir(t), SITE);
  const input = `${cwd}/site/.env\n- ${cwd}/site/up/\n+ ${cwd}/site/public.key\n${cwd}/site/*.key\n/elsewhere/site/index\n`;
  let ticket = await a.output(['send', '-q', 'site', `--exclude=${cwd}/site/.env`, `--exclude=${cwd}/site/**/*.key`], { cwd });
  assert.deepEqual(await received(t, ticket), ['index', 'up', 'up/photo']);
  for (const [source, from] of [['site', cwd], [`${cwd}/site/`, '/'], ['.', `${cwd}/site`]]) {
    ticket = await a.output(['send', '-q', source, '--exclude-from', '-'], { cwd: from, input });
    assert.deepEqual(await received(t, ticket), ['index', 'public.key']);
  }
  writeFiles(cwd, { 'site/stale': '' });
  await a.succeed(['get', '--delete', ticket, '--exclude-from', '-'], { cwd, input });
  assert.deepEqual(names(cwd), ['.env', 'a.key', 'index', 'public.key', 'up', 'up/photo']);
});

test('a rule in --exclude works or warns, also with -q', async (t) => {
  const cwd = writeFiles(tempDir(t), SITE);
  const { out, err } = await a.succeed(['send', '-q', 'site', '--exclude=- .env', '--exclude=/site/up', '--exclude=H *.key'], { cwd });
  assert.match(err, /warning: --exclude treats "H \*\.key"/);
  assert.deepEqual(await received(t, out), ['a.key', 'index', 'public.key']);
  assert.match((await a.succeed(['get', '-q', out.trim(), '--exclude=+ up'], { cwd })).err, /treats "\+ up"/);
});

test('an unusable file of rules stops the command', async (t) => {
  const ticket = await a.output(['send', '-q', 'site'], { cwd: writeFiles(tempDir(t), { 'site/new': '' }) });
  const cwd = writeFiles(tempDir(t), { ...SITE, 'site/site/x': '', filter: '.env\nP up\n', wide: Buffer.from('.env', 'utf16le'), rules: RULES });
  const before = names(cwd);
  for (const [file, why] of Object.entries({ filter: /line 2: "P up" is not/, wide: /UTF-8/, missing: /No such file/, rules: /ambiguous/ })) {
    for (const command of [['send', 'site'], ['add', 'site'], ['publish', 'no', 'site'], ['get', '--delete', ticket]]) {
      await a.fails([...command, '--exclude-from', file], code.usage, why, { cwd });
    }
  }
  assert.deepEqual(names(cwd), before);
});

test('simultaneous commands that get one folder all succeed', async (t) => {
  const files = Object.fromEntries([0, 1, 2].map((i) => [`site/part${i}`, randomBytes(400_000)]));
  const ticket = await a.output(['send', '-q', 'site'], { cwd: writeFiles(tempDir(t), files) });
  const to = join(tempDir(t), 'new');
  const written = await Promise.all([0, 1, 2, 3].map(async () => {
    const out = await b.output(['get', '--json', '--max-rate', '1MB/s', ticket, '-o', to]);
    for (const [path, bytes] of Object.entries(files)) assert.ok(readFileSync(join(to, path)).equals(bytes));
    return JSON.parse(out.split('\n').at(-1)).written;
  }));
  assert.deepEqual(written.sort(), [0, 0, 0, 3]);
  assert.ok(!existsSync(join(to, '.site.firn-part')));
});

test('--timeout limits the wait for another get, and other folders do not wait', async (t) => {
  const from = writeFiles(tempDir(t), { 'site/large': randomBytes(4 << 20), 'other/small': '' });
  const [site, other] = await Promise.all(['site', 'other'].map((name) => a.output(['send', '-q', name], { cwd: from })));
  const cwd = tempDir(t);
  const slow = b.spawn(['get', '--max-rate', '30kB/s', site], { cwd });
  await until('the first command writes', () => existsSync(join(cwd, '.site.firn-part')));
  await b.fails(['get', '--timeout', '1', site], code.timeout, /is still writing/, { cwd });
  assert.doesNotMatch((await b.succeed(['get', other], { cwd })).err, /Waiting/);
  slow.kill('SIGKILL');
  await slow.done;
});

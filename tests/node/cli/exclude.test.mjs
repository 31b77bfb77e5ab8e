// Exclude lists on both sides of a transfer, and several receivers in one directory.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const [a, b] = await startCluster(fileScope(), 2, { options: { args: ['--files.copies=1'] } });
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

test('a wildcard in a full path stands for the folder, also through a link', async (t) => {
  const root = writeFiles(tempDir(t), Object.fromEntries(Object.keys(SITE).map((path) => [`data/${path}`, ''])));
  writeFiles(root, { 'srv/other': '' });
  symlinkSync('../data/site', join(root, 'srv/site'));
  const input = `${root}/srv/*/.env\n+ ${root}/s*/site/public.key\n${root}/*/*/*.key\n${root}/**/up/\n${root}/srv/*/elsewhere/index\n`;
  let ticket;
  for (const [source, from] of [['site', `${root}/srv`], [`${root}/srv/site/`, '/'], ['.', `${root}/srv/site`]]) {
    const options = { cwd: from, env: { PWD: from }, input };
    const sent = await a.succeed(['send', '-q', source, '--exclude-from', '-'], options);
    assert.deepEqual([await received(t, ticket = sent.out.trim()), sent.err], [['index', 'public.key'], '']);
    const other = await a.output(['send', '-q', source, `--exclude=${root}/srv/*/.env`, `--exclude=${root}/*/*/*.key`], options);
    assert.deepEqual(await received(t, other), ['index', 'up', 'up/photo']);
  }
  assert.match((await a.succeed(['add', 'srv/site/.env', '--exclude-from', '-'], { cwd: root, input })).err, /not added/);
  await a.succeed(['publish', 'linked', 'srv/site', '--exclude-from', '-'], { cwd: root, input });
  const live = tempDir(t);
  await a.succeed(['follow', 'linked', join(live, 'site'), '--once']);
  assert.deepEqual(names(live), ['index', 'public.key']);

  writeFiles(root, { 'data/site/stale': '' });
  await a.succeed(['get', '--delete', ticket, '-o', 'data', '--exclude-from', '-'], { cwd: root, input: `${root}/data/*/.env\n${root}/*/site/up\n` });
  assert.deepEqual(names(join(root, 'data')), ['.env', 'index', 'public.key', 'up', 'up/photo']);
});

test('a rule that seems to mean a path, but does not apply to it, stops the command', async (t) => {
  const cwd = writeFiles(tempDir(t), { ...SITE, 'first/unsent': '' });
  const before = names(cwd);
  const ticket = await a.output(['send', '-q', 'site'], { cwd: writeFiles(tempDir(t), { 'site/index': '' }) });
  const refused = async (args, input) => {
    const { out, err } = await a.fails([...args, '--exclude-from', '-'], code.usage, /does not apply to/, { cwd, input, env: { HOME: cwd } });
    assert.equal(out, '');
    return /does not apply to \S+\/(site\S*),/.exec(err)[1];
  };
  for (const command of [['send', 'site'], ['add', 'first', 'site'], ['publish', 'refused', 'site'], ['get', '--delete', ticket]]) {
    assert.equal(await refused(command, '/srv/*/.env\nsite\n/**/site/.env\n'), 'site/.env');
    assert.equal(await refused(command, '/up/**/photo\n'), 'site/up/photo');
  }
  assert.equal(await refused(['send', 'site'], '~/site/a.key\n'), 'site/a.key');
  assert.equal(await refused(['send', 'site', '--exclude=~/site/a.key'], ''), 'site/a.key');
  assert.equal(await refused(['add', 'site/index', 'site/.env', 'site/a.key'], '*/.env\n'), 'site/.env');
  assert.equal(await refused(['send', 'site'], `${cwd}/site\n`), 'site');
  assert.deepEqual(names(cwd), before);
  assert.equal((await a.call('GET', '/api/v1/configs/refused')).status, 404);

  // The last list is general, and the folder only happens to lie below a folder that it names.
  for (const input of ['+ /.env\n*/.env\n', '/up/**/photo\n/up/photo\n', `**/${basename(cwd)}/**\n`]) {
    assert.equal((await a.succeed(['send', '-q', 'site', '--exclude-from', '-'], { cwd, input })).err, '');
  }
});

test('lists work as editors save them', async (t) => {
  const lists = { rules: '\ufeff.env \r\n  \r\n+ public.key\t\r\n- *.key  ', 'x.gitignore': '\ufeff.env \r\n  \r\n*.key\r\n!public.key  ',
    'mac.gitignore': '.env\r*.key\r!public.key\r' };
  const cwd = writeFiles(tempDir(t), { ...SITE, ...lists });
  for (const list of Object.keys(lists)) {
    assert.deepEqual(await received(t, await a.output(['send', '-q', 'site', '--exclude-from', list], { cwd })), ['index', 'public.key', 'up', 'up/photo']);
  }
});

test('a .gitignore file above the folder cannot lose a rule that Git applies inside it', async (t) => {
  const cwd = writeFiles(tempDir(t), { ...SITE, '.gitignore': '/site/\n/site/.env\n*.key\n!public.key\n', reset: '!\n' });
  const options = ['-q', '--exclude-from', '.gitignore'];
  for (const source of ['site', 'site/.env']) await a.fails(['add', source, ...options], code.usage, /does not apply to \S+\/site\/\.env/, { cwd });
  const ticket = await a.output(['send', 'site', ...options, '--exclude-from', 'reset', '--exclude=.env', '--exclude=public.key'], { cwd });
  assert.deepEqual(await received(t, ticket), ['index', 'up', 'up/photo']);
});

test('a rule of rsync keeps its meaning below a folder of the same name', async (t) => {
  const root = tempDir(t);
  const inner = `site${root}/sub`;
  const cwd = writeFiles(join(root, 'ci'), { 'site/a.json': '', [`${inner}/b.json`]: '' });
  const input = `${root}/**/*.json\n`;
  await a.fails(['send', 'site', '--exclude-from', '-'], code.usage, /does not apply to \S+\/site\/a\.json/, { cwd, input });
  const sent = await a.succeed(['send', '-q', 'site', '--exclude-from', '-'], { cwd, input: `+ /a.json\n${input}` });
  assert.deepEqual((await received(t, sent.out)).filter((name) => name.endsWith('.json')), ['a.json']);

  // A receiver writes such a file, but never deletes one.
  const mirror = writeFiles(join(root, 'mirror'), { 'site/mine.json': '', [`${inner}/c.json`]: '' });
  assert.match((await a.succeed(['get', '--delete', sent.out.trim(), '--exclude-from', '-'], { cwd: mirror, input })).err, /through the folders above/);
  assert.deepEqual(names(mirror).filter((name) => name.endsWith('.json')), ['a.json', 'mine.json', `${root.slice(1)}/sub/c.json`].sort());
});

test('the command that send prints keeps the files that full paths exclude, in a mirror elsewhere', async (t) => {
  const root = writeFiles(tempDir(t), { ...SITE, 'site/sub/.env': '', 'site/sub/b.pem': '' });
  const input = `${root}/*/.env\n${root}/site/up/\n*.key\n${root}/**/*.pem\n`;
  const { err } = await a.succeed(['send', join(root, 'site'), '--exclude-from', '-'], { input });
  const args = /^ {2}firn (get --delete .*)/m.exec(err)[1].replaceAll("'", '').split(' ');
  const cwd = writeFiles(tempDir(t), { 'site/.env': '', 'site/up/own': '', 'site/own.key': '', 'site/sub/own.pem': '', 'site/old': '' });
  await a.succeed(args, { cwd, input });
  assert.deepEqual(names(cwd), ['.env', 'index', 'own.key', 'sub', 'sub/.env', 'sub/own.pem', 'up', 'up/own']);
});

test('a rule in --exclude works or is refused', async (t) => {
  const cwd = writeFiles(tempDir(t), { ...SITE, 'site/H x': '' });
  const ticket = await a.output(['send', '-q', 'site', '--exclude=- .env', '--exclude=/site/up', '--exclude=\\H x'], { cwd });
  assert.deepEqual(await received(t, ticket), ['a.key', 'index', 'public.key']);
  await a.fails(['send', 'site', '--exclude=H *.key'], code.usage, /cannot apply the rule "H \*\.key"/, { cwd });
  await a.fails(['get', ticket, '--exclude=+ up'], code.usage, /cannot apply the rule "\+ up"/, { cwd });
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

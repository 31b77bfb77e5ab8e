// `firn add`, `send`, `rm`, `tag` and `ticket` on the cluster's files, and the shares that hold their content.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, readFileSync, statSync, utimesSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

import { cacheEnv, code, lines, program } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { file as served, startOrigin } from '../lib/origin.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const LARGE = 1 << 20; // such a file is uploaded before it gets its name

const entryOf = async (node, name) => {
  const { status, body } = await node.call('GET', `/api/v1/files/${name}?format=entry`);
  return status === 200 ? body : null;
};
const read = async (node, what) => (await node.succeed(['get', what, '-o', '-'])).out;
const sharesOf = async (node) => (await node.api('GET', '/shares')).items.map(({ id }) => id);
const isStored = async (node, hash) => (await node.call('GET', `/api/v1/blobs/${hash}/status`)).status === 200;
const holdsOf = async (node, hash) => (await node.api('GET', `/blobs/${hash}/holds`)).holds;

/** Run the undo at the end of `text` in a shell, as a user would paste it. */
const undo = (node, text) => execFileSync('bash', ['-c', /^ {2}(firn add .*)$/m.exec(text)[1]],
  { env: { ...process.env, ...cacheEnv, FIRN_URL: node.cliUrl, PATH: `${dirname(program)}:${process.env.PATH}` }, stdio: 'pipe' });

test('the commands that change files', async (t) => {
  const cwd = tempDir(t);
  const args = ['--files.copies=1', '--import.allowed_hosts=127.0.0.1'];
  const [anna, bob, consumer, guest] = await Promise.all(['anna', 'bob', 'consumer', 'guest'].map((name) => startNode(t, { name, args })));
  for (const node of [anna, bob, consumer]) node.cliOptions = { cwd };
  await formCluster([anna, bob]);
  await admit(anna, consumer, '--consumer');
  await untilLinked(anna, bob, consumer);
  const write = (files) => writeFiles(cwd, files);
  const send = async (node, ...words) => lines(await node.output(['send', '--json', ...words]))[0];

  await t.test('a name, a prefix, the mode and the time', async () => {
    write({ 'keys/id': 'key', large: randomBytes(LARGE), 'site/index': 'index' });
    for (const name of ['keys/id', 'large']) {
      chmodSync(join(cwd, name), 0o600);
      utimesSync(join(cwd, name), 1e9, 1e9);
    }
    const added = lines(await anna.output(['add', '--json', '--times', '--name', 'v1/', 'keys/id', 'large', 'site/']));
    assert.deepEqual(added.map(({ file, name, kind, created }) => [file, name, kind, created]),
      [['keys/id', 'v1/id', 'file', true], ['large', 'v1/large', 'file', true], ['site/', 'v1/site', 'folder', undefined]]);
    for (const name of ['v1/id', 'v1/large']) {
      const { mode, mtime } = await entryOf(bob, name);
      assert.deepEqual([mode, Date.parse(mtime)], ['0600', 1e12]);
    }
    assert.equal(await read(bob, 'v1/site/index'), 'index');
    await anna.succeed(['add', '--name', 'piped', '--mode', '640', '--wait', '-'], { input: 'piped' });
    assert.deepEqual([await read(bob, 'piped'), (await entryOf(bob, 'piped')).mode], ['piped', '0640']);

    const blob = (await anna.output(['add', '-q', '-'], { input: 'nameless' }));
    await anna.succeed(['prune']);
    assert.equal(await read(anna, blob), 'nameless');
    assert.ok(!(await anna.api('GET', '/files')).items.some(({ hash }) => hash === blob));
  });

  await t.test('invalid combinations change nothing', async () => {
    write({ 'a/x': 'a', 'b/x': 'b' });
    const hash = '0'.repeat(64);
    for (const [message, ...words] of [
      [/same name/, 'a/x', 'b/x'], [/end --name with a slash/, '--name', 'x', 'a/x', 'large'], [/no name/, '--name', 'p/', '-'],
      [/argument is missing/], [/needs --name/, '--hash', hash], [/complete hash/, '--name', 'x', '--hash', 'abc'],
      [/octal/, '--mode', '1777', 'a/x'], [/single files/, '--mode', '600', 'a'], [/need --hash/, '--folder', 'a'],
      [/must be a time/, '--name', 'x', '--hash', hash, '--mtime', 'now'], [/name/, '--name', 'a//x', 'a/x'],
    ]) await anna.fails(['add', ...words], code.usage, message);
    assert.equal(await entryOf(anna, 'x'), null);
  });

  await t.test('the printed undo restores a version completely', async () => {
    const name = "-it's \u001b$(false)";
    const before = async (it) => ({ ...await entryOf(anna, encodeURIComponent(it)), time: 0 });
    write({ 'tool': 'first', 'data/a': 'a' });
    chmodSync(join(cwd, 'tool'), 0o700);
    await anna.succeed(['add', `--name=${name}`, '--times', 'tool']);
    const first = await before(name);
    assert.equal((await anna.succeed(['add', `--name=${name}`, '--times', 'tool'])).err, '');
    undo(anna, (await anna.succeed(['add', `--name=${name}`, '-'], { input: 'second' })).err);
    assert.deepEqual(await before(name), first);
    assert.equal((await anna.succeed(['add', '-q', `--name=${name}`, '-'], { input: 'third' })).err, '');

    await anna.succeed(['add', '--tag', 'backup', 'data']);
    const folder = await before('backup');
    const { err } = await anna.succeed(['rm', 'backup']);
    assert.equal(await entryOf(bob, 'backup'), null);
    undo(anna, err);
    assert.deepEqual(await before('backup'), folder);
    await anna.succeed(['add', '--name', 'copy', '--hash', folder.hash, '--folder', '--file-name', 'data']);
    await bob.succeed(['add', '--name', 'old', '--hash', first.hash, '--mtime', '2001-01-01T00:00:00Z']);
    assert.equal(await read(bob, 'old'), 'first');
  });

  await t.test("another member's file needs consent", async () => {
    write({ plan: 'anna', note: 'anna', dump: randomBytes(LARGE), 'photos/1': 'anna' });
    const names = ['plan', 'note', 'dump', 'photos'];
    await anna.succeed(['add', ...names]);
    const hashes = () => Promise.all(names.map(async (name) => (await entryOf(anna, name)).hash));
    const original = await hashes();
    await bob.succeed(['add', ...names]); // the same content
    await anna.succeed(['add', ...names]);

    write({ plan: 'bob', note: 'bob', dump: randomBytes(LARGE + 1), 'photos/1': 'bob!!' });
    const blobs = async () => (await bob.api('GET', '/blobs')).items.filter(({ size }) => size > LARGE).length;
    for (const words of [['add', 'plan'], ['add', 'dump'], ['add', 'photos'], ['add', 'plan', 'note'], ['send', 'plan', 'photos'], ['rm', 'plan']]) {
      await bob.fails(words, code.failed, /anna wrote the .*add --force/s);
      assert.equal((await bob.terminal(words, { input: 'n\nn\n' })).code, code.cancelled);
    }
    assert.deepEqual(await hashes(), original);
    assert.equal(await blobs(), 0, 'the question precedes the upload');
    assert.deepEqual(await sharesOf(bob), []);

    const { screen } = await bob.terminal(['add', 'plan', 'note', 'dump'], { input: 'y\nn\ny\n' });
    assert.equal(screen.match(/\[y\/N\]/g).length, 3);
    assert.deepEqual((await hashes()).map((hash, i) => hash === original[i]), [false, true, false, true]);
    await bob.succeed(['send', '--force', '--wait', 'photos']);
    await bob.succeed(['rm', '--force', 'note']);
    assert.equal((await anna.terminal(['rm', 'plan'], { input: 'y\n' })).code, code.ok);
    write({ dump: 'anna' });
    await anna.succeed(['add', '--force', 'dump']);
    assert.deepEqual([await entryOf(bob, 'note'), await entryOf(bob, 'plan'), await read(anna, 'photos/1')], [null, null, 'bob!!']);
  });

  await t.test('a consent covers only the version that was shown', async () => {
    await anna.succeed(['add', '--name', 'race', '-'], { input: 'first' });
    const { code: exit, screen } = await bob.terminal(['rm', 'race'], {
      answer: { to: /\[y\/N\]/, with: () => anna.succeed(['add', '--name', 'race', '-'], { input: 'second' }).then(() => 'y\n') },
    });
    assert.equal(exit, code.failed);
    assert.match(screen, /has changed since you confirmed/);
    assert.equal(await read(bob, 'race'), 'second');
  });

  await t.test('a tag follows its file, and frees the old version', async () => {
    const out = tempDir(t);
    write({ 'db.sql': 'monday', 'www/index': 'monday' });
    chmodSync(join(cwd, 'db.sql'), 0o600);
    const origin = await startOrigin(t);
    const jobs = [['--tag', 'nightly', 'db.sql'], ['--tag', 'web', 'www'], ['--tag', 'stream', '-'], ['--tag', 'web.iso', `${origin.url}/disk.iso`]];
    const night = async (day) => {
      origin.serve('/disk.iso', served(Buffer.from(`disk ${day}`)));
      return Promise.all(jobs.map((job) => anna.output(['add', '-q', ...job], { input: `stream ${day}` })));
    };
    const monday = await night('monday');
    write({ 'db.sql': 'tuesday', 'www/index': 'tuesday' });
    const tuesday = await night('tuesday');
    await anna.succeed(['tag', 'stable', 'db.sql']);
    await anna.succeed(['prune']);
    for (const hash of monday) assert.ok(!await isStored(anna, hash));
    assert.deepEqual(await Promise.all(jobs.map(async ([, tag]) => (await anna.api('GET', `/tags/${tag}`)).hash)), tuesday);
    assert.equal(await read(bob, 'disk.iso'), 'disk tuesday');
    for (const tag of ['nightly', 'stable', 'web']) await bob.succeed(['get', tag], { cwd: out });
    assert.deepEqual([statSync(join(out, 'db.sql')).mode & 0o777, readFileSync(join(out, 'www/index'), 'utf8')], [0o600, 'tuesday']);
    assert.ok(!existsSync(join(out, 'stable')));
    await anna.fails(['untag', 'db.sql'], code.notFound, /run `firn rm db\.sql`/);
  });

  await t.test('rm explains a prefix and a path in a folder', async () => {
    await anna.fails(['rm', 'v1/'], code.notFound, /beginning of names/);
    await anna.fails(['rm', 'v1/id', 'v1/site/index'], code.failed, /part of the folder "v1\/site"/);
    await anna.succeed(['rm', 'v1/id', 'v1/site/']);
    await anna.fails(['rm', 'v1/id'], code.notFound, /deleted/);
    assert.deepEqual((await bob.api('GET', '/files?prefix=v1/')).items.map(({ name }) => name), ['v1/large']);
  });

  await t.test('a share holds a replaced version until it is revoked', async () => {
    write({ report: 'march', 'charts/1': 'march chart' });
    const sent = await send(anna, 'report', 'charts');
    const { hash } = await entryOf(bob, 'report');
    assert.equal((await entryOf(bob, 'charts')).hash, await anna.quiet('add', 'charts'));
    write({ report: 'april', 'charts/1': 'april chart' });
    await anna.succeed(['add', 'report', 'charts']);
    await anna.killAndRestart({ samePort: true });
    await anna.succeed(['prune']);
    const out = tempDir(t);
    await guest.succeed(['get', sent.ticket], { cwd: out });
    assert.deepEqual(['report', 'charts/1'].map((path) => readFileSync(join(out, path), 'utf8')), ['march', 'march chart']);

    const [hold, ...others] = await holdsOf(anna, hash);
    assert.deepEqual([hold.kind, others], ['share', []]);
    await anna.succeed(hold.release.split(' ').slice(1));
    await anna.succeed(['prune']);
    await until('the version is deleted', async () => !await isStored(anna, hash));
    await untilLinked(anna, bob, consumer);
  });

  await t.test('deleting a name on any member revokes its shares, and no others', async () => {
    write({ one: 'same', two: 'same', three: 'other', four: 'fourth' });
    await bob.succeed(['add', 'four']);
    const both = await send(anna, 'one', 'three');
    const single = await send(anna, '--tag', 'sent', 'two');
    await anna.succeed(['ticket', 'four']); // fetches the file
    await anna.succeed(['add', '--name', 'one', '-'], { input: 'replaced' });
    const fourth = (await entryOf(anna, 'four')).hash;
    assert.deepEqual((await sharesOf(anna)).sort(), [both.hash, single.hash, fourth].sort());
    assert.equal((await entryOf(bob, 'sent')).mode, (await entryOf(bob, 'two')).mode);

    await bob.succeed(['rm', '--force', 'one']);
    await untilEqual(async () => (await sharesOf(anna)).sort(), [single.hash, fourth].sort());
    const unsaved = readFileSync(join(anna.dir, 'access'));
    await anna.succeed(['rm', 'sent']);
    assert.deepEqual(await sharesOf(anna), [fourth]);
    await anna.stop();
    writeFiles(anna.dir, { access: unsaved }); // as if a full disk had refused the revocation
    await bob.succeed(['rm', 'four']);
    await anna.restart({ samePort: true });
    await untilEqual(() => sharesOf(anna), []);
    await untilLinked(anna, bob, consumer);
  });

  await t.test('a hash deletes the content in spite of its share', async () => {
    const hash = await anna.output(['add', '-q', '-'], { input: 'a leaked secret' });
    await anna.succeed(['ticket', hash]);
    await anna.succeed(['rm', hash]);
    assert.deepEqual([await isStored(anna, hash), await sharesOf(anna)], [false, []]);

    write({ leak: 'a sent secret' });
    const sent = await send(anna, 'leak');
    const content = (await entryOf(anna, 'leak')).hash;
    await anna.succeed(['rm', 'leak']);
    await anna.fails(['rm', content], code.failed, new RegExp(`firn rm ${sent.hash.slice(0, 12)}`));
    await anna.succeed(['rm', sent.hash.slice(0, 12)]);
    await until('the content is deleted', async () => !await isStored(anna, content));
    for (const query of ['file=a//b', 'files_b64=YQ', 'files_b64=!'])
      assert.equal((await anna.call('GET', `/api/v1/blobs/${hash}/ticket?${query}`)).status, 400);
  });

  await t.test('a consumer stores blobs, and says so', async () => {
    write({ local: 'small', big: randomBytes(LARGE), 'box/1': 'boxed', sent: 'from the consumer' });
    for (const words of [['add', 'local', 'big', 'box'], ['send', 'sent']])
      assert.equal((await consumer.succeed(words)).err.match(/is a consumer/g).length, 1);
    await consumer.fails(['add', '--name', 'a/b', 'local'], code.failed, /full member/);
    await consumer.succeed(['prune']);
    assert.deepEqual([await read(consumer, 'local'), await entryOf(anna, 'local')], ['small', null]);
    await consumer.succeed(['rm', 'local', 'big', 'box', 'sent']);
    assert.deepEqual(await sharesOf(consumer), []);
    await consumer.fails(['rm', 'report'], code.failed, /not a consumer/);
  });

  await t.test('a ticket of an open node holds its content, and grants nothing later', async () => {
    await guest.succeed(['access', 'anyone']);
    const add = (input) => guest.output(['add', '-q', '--name', 'open', '-'], { input });
    const hash = await add('first');
    const ticket = await guest.quiet('ticket', 'open');
    await add('second');
    await guest.stopAndRestart({ samePort: true });
    await guest.succeed(['prune']);
    assert.equal(await read(bob, ticket), 'first');
    await bob.succeed(['rm', hash]);
    await guest.succeed(['access', 'members']);
    assert.deepEqual([await sharesOf(guest), await consumer.canFetch(guest, hash)], [[], false]);
    await guest.succeed(['rm', 'open']);
    await guest.succeed(['prune']);
    assert.ok(!await isStored(guest, hash));
  });
});

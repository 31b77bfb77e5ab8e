// firn with real nodes.
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn, lines } from '../lib/cli.mjs';
import { assertSameFile, pattern, writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { residentBytes } from '../lib/proc.mjs';
import { tempDir } from '../lib/scope.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const zeros = '00'.repeat(32);

test('the client with real nodes', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const dir = tempDir(t);
  const file = (name, bytes) => {
    writeFileSync(join(dir, name), bytes);
    return join(dir, name);
  };

  await t.test('node and version', async () => {
    assert.equal(await a.output(['node', '-q']), a.id);
    assert.match(await a.output(['node']), new RegExp(`^id +${a.id}$`, 'm'));
    assert.equal(JSON.parse(await a.output(['node', '--json'])).id, a.id);
    assert.match(await a.output(['version']), /^firn .*\nfirnd /);
  });

  await t.test('add, ls and get give back what was put in', async () => {
    for (const size of [0, 1, 1023, 1024, 1025, 16384, 16385, 1000003]) {
      const bytes = pattern(size);
      const hash = await a.output(['add', '-q', file('in', bytes)]);
      const piped = await a.output(['add', '-q', '-'], { input: bytes });
      assert.equal(piped, hash, `${size} bytes by file and by pipe`);
      const got = await a.cli(['get', hash]);
      assert.ok(got.bytes.equals(bytes), `${size} bytes`);
      await a.succeed(['get', hash, '-o', join(dir, 'out')]);
      assert.ok(readFileSync(join(dir, 'out')).equals(bytes));
      assert.match(await a.output(['ls', '--here']),
        new RegExp(`^${hash}\t${size}\t${size}\tcomplete\t$`, 'm'));
    }
  });

  await t.test('add tells of each file, with its tag', async () => {
    const one = file('one', 'one');
    const two = file('two', 'two');
    const both = await a.output(['add', one, two]);
    assert.match(both, /^[0-9a-f]{64} {2}\S+one\n[0-9a-f]{64} {2}\S+two$/);
    const [again] = lines(await a.output(['add', '--json', '--tag', 'first', one]));
    assert.equal(again.created, false);
    assert.equal(again.file, one);
    assert.equal(await a.output(['ls', '-q', '--tag', 'first']), again.hash);
  });

  await t.test('a file that says it is empty is read', async () => {
    const hash = await a.output(['add', '-q', '/proc/version']);
    assert.equal((await a.getBytes(hash)).toString(),
      readFileSync('/proc/version', 'utf8'));
  });

  await t.test('tags keep a blob, with odd names too', async () => {
    const hash = await a.output(['add', '-q', file('x', 'tagged')]);
    const names = ['plain', 'a/b', '..', 'ü & ?#%', '-dash'];
    for (const name of names) await a.succeed(['tag', '--', name, hash]);
    const listed = await a.output(['tags']);
    for (const name of names) assert.ok(listed.includes(`${name}\t${hash}`), name);
    await a.fails(['rm', hash], code.failed, /rm --force/);
    await a.succeed(['untag', '--', ...names]);
    await a.succeed(['rm', hash]);
    const gone = await a.cli(['get', hash]);
    assert.equal(gone.code, code.timeout, 'nobody to fetch it from');
    assert.match(gone.err, /--peer ID@IP:PORT/);
    await a.succeed(['tag', 'again', await a.output(['add', '-q', file('x', 'tagged')])]);
    await a.succeed(['rm', '--force', hash]);
  });

  await t.test('what is not there is 4', async () => {
    for (const args of [['rm', zeros], ['ticket', zeros], ['verify', zeros],
      ['untag', 'nobody'], ['cancel', 'abcdef-99'], ['watch', 'abcdef-99']]) {
      const got = await a.cli(args);
      assert.equal(got.code, code.notFound, `${args.join(' ')}: ${got.err}`);
    }
    assert.match((await a.cli(['cancel', 'abcdef-99'])).err, /Name one by its ID/);
  });

  await t.test('verify reads the disk', async () => {
    const hash = await a.output(['add', '-q', file('v', pattern(200000))]);
    assert.equal(await a.output(['verify', hash]), `${hash}  ok`);
  });

  await t.test('get by ticket fetches and writes', async () => {
    const path = writeRandom(join(dir, 'random'), 20_000_000);
    const hash = await a.output(['add', '-q', path]);
    const ticket = await a.output(['ticket', hash]);
    assert.match(await a.output(['ticket', '-e', hash]), /^endpoint/);
    const got = await b.succeed(['get', ticket, '-o', join(dir, 'copy')]);
    assert.equal(got.out, hash + '\n');
    assert.match(got.err, /^19\.0 MiB from 1 peer in .* s \(.*\/s\)$/m);
    await assertSameFile(join(dir, 'copy'), path);
    assert.match(await b.output(['transfers']),
      new RegExp(`\tcompleted\t20000000\t20000000\t${hash}\t\tnormal\t`));
    const again = await b.cli(['get', ticket]);
    assert.match(again.err, /already on the node/);
  });

  await t.test('get by hash and peer, with a tag, onto standard output',
    async () => {
      const bytes = pattern(3_000_000);
      const hash = await a.output(['add', '-q', '-'], { input: bytes });
      const got = await b.succeed(['get', hash, '--peer', a.peer, '--tag', 'mine']);
      assert.ok(got.bytes.equals(bytes));
      assert.equal(await b.output(['ls', '-q', '--tag', 'mine']), hash);
    });

  await t.test('get --detach and watch', async () => {
    const hash = await a.output(['add', '-q', '-'], { input: pattern(5_000_000) });
    const id = await b.output(['get', '-d', await a.output(['ticket', hash])]);
    assert.match(id, /^[0-9a-f]{6}-\d+$/);
    assert.equal(await b.output(['watch', id]), hash);
    const steps = lines(await b.output(['watch', '--json', id]));
    assert.equal(steps.at(-1).state, 'completed');
  });

  await t.test('watch without a name prints every event', async () => {
    const child = b.spawn(['watch', '--json']);
    let text = '';
    child.stdout.on('data', (d) => { text += d; });
    let n = 0;
    await until('an event is printed', async () => {
      await b.succeed(['add', '-q', '-'], { input: `event ${n++}` });
      return text.includes('blob_added');
    });
    child.kill('SIGINT');
    const { code: end, out } = await child.done;
    assert.equal(end, code.ok);
    const [event] = lines(out).filter((e) => e.event === 'blob_added');
    assert.match(event.data.hash, /^[0-9a-f]{64}$/);
  });

  await t.test('nobody has it: said, with who did what', async () => {
    const before = performance.now();
    const got = await b.cli(['get', zeros, '--peer', a.peer, '-o', join(dir, 'n')]);
    assert.equal(got.code, code.notFound, got.err);
    record('get of a missing blob, ms', performance.now() - before);
    assert.ok(!readdirSync(dir).includes('n'));
  });

  await t.test('a bar is drawn while bytes move', async () => {
    const hash = await a.output(['add', '-q', writeRandom(join(dir, 'big'), 2e8)]);
    const ticket = await a.output(['ticket', hash]);
    const { code: end, screen } = await b.terminal(['get', ticket], { columns: 90, cwd: dir });
    assert.equal(end, code.ok, screen);
    assert.match(screen, /\d+% \[.*\] .* of 190 MiB/);
    const got = await a.terminal(['add', join(dir, 'big')]);
    assert.match(got.screen, /big .*\d+%.*190 MiB/);
  });

  await t.test('a result never follows a bar on its line', async () => {
    const socket = `unix:${tempDir(t)}/api.sock`;
    const local = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,${socket}`] });
    const path = writeRandom(join(dir, 'by-descriptor'), 4e7);
    for (const url of [socket, local.cliUrl]) {
      const { screen } = await local.terminal(['add', path], { url });
      assert.match(screen, /\d+%/);
      assert.doesNotMatch(screen, /\d+%[^\r]*\x1b\[K[^\r]/);
    }
  });

  await t.test('a gigabyte costs no memory', async () => {
    const path = writeRandom(join(dir, 'huge'), 1e9);
    const child = a.spawn(['add', '-q', path]);
    let most = 0;
    const watch = setInterval(() => {
      try {
        most = Math.max(most, residentBytes(child.pid));
      } catch {
        // it has ended
      }
    }, 20);
    const got = await child.done;
    clearInterval(watch);
    assert.equal(got.code, code.ok, got.err);
    assert.ok(most > 0 && most < 32 << 20, `${most} bytes resident`);
  });

  await t.test('the shell is offered hashes, ids and tags', async () => {
    const listed = (await b.output(['ls', '--here', '-q'])).split('\n').sort();
    const offered = (await b.output(['__complete', 'blobs'])).split('\n').sort();
    assert.deepEqual(offered, listed);
    assert.ok((await b.output(['__complete', 'tags'])).split('\n').includes('mine'));
    assert.match(await b.output(['__complete', 'transfers']), /^[0-9a-f]{6}-\d+$/m);
  });

  await t.test('a directory is refused', async () => {
    mkdirSync(join(dir, 'sub'));
    const got = await a.cli(['get', zeros, '-o', join(dir, 'sub')]);
    assert.notEqual(got.code, code.ok);
  });
});

test('a repeated list option extends the list', async (t) => {
  const url = (await Firnd.start(t)).url('');
  const got = await firn(['token', 'new', 'rb', '--json', '--scope', 'images:read,docs:read',
    '--scope', 'blobs:read'], { url });
  assert.deepEqual(JSON.parse(got.out).scopes.sort(), ['blobs:read', 'docs:read', 'images:read']);
});

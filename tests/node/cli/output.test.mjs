// The output of the client: into closed pipes, and into files that exist.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync, existsSync, linkSync, readFileSync, statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn, program, start } from '../lib/cli.mjs';
import { collectionNames, hashSequence } from '../lib/content.mjs';
import { eventStream, fakeNode } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const hash = 'ab'.repeat(32);

test('a command that waits for the node ends when its reader has left',
  async (t) => {
    let waiting = 0;
    const stall = (q, response) => {
      eventStream(response).send('hello', {}, 'e-1');
      waiting++;
    };
    const fake = await fakeNode({
      'GET /api/v1/events': stall,
      'GET /api/v1/transfers/abcdef-1/events': stall,
      'GET /api/v1/docs/notes/events': stall,
      [`GET /api/v1/blobs/${hash}/status`]: { json: { hash, state: 'partial' } },
      [`GET /api/v1/blobs/${hash}`]: (q, response) => {
        response.writeHead(200, { 'Content-Length': 1000 });
        response.write('half');
        waiting++;
      },
    });
    t.after(() => fake.close());
    for (const args of [['events'], ['watch'], ['watch', '--json'],
      ['watch', 'abcdef-1'], ['docs', 'watch', 'notes'], ['get', hash]]) {
      const before = waiting;
      const child = start(args, { url: fake.url });
      await until(`${args.join(' ')} waits`, () => waiting > before);
      child.stdout.destroy();
      const { signal, err } =
        await within(STEP_MS, `${args.join(' ')} ends`, child.done);
      assert.deepEqual([signal, err], ['SIGPIPE', ''], args.join(' '));
    }
  });

test('files, tickets and collections of a real node', async (t) => {
  const node = await Firnd.start(t);
  const url = node.url('');
  const dir = tempDir(t);
  const at = (name) => join(dir, name);
  const run = (...args) => firn(args, { url, cwd: dir });
  const { hash: blob } = await node.addBytes(Buffer.from('content'));

  await t.test('a file keeps its mode and its other names', async () => {
    writeFileSync(at('private'), 'old');
    chmodSync(at('private'), 0o600);
    linkSync(at('private'), at('other'));
    assert.equal((await run('get', blob, '-o', 'private')).code, code.ok);
    assert.equal(readFileSync(at('other'), 'utf8'), 'content');
    assert.equal(statSync(at('private')).mode & 0o777, 0o600);
    await run('docs', 'new', 'notes');
    await run('docs', 'set', 'notes', 'a', 'secret');
    for (const args of [['get', 'notes', 'a'], ['export', 'notes']]) {
      writeFileSync(at('out'), 'old');
      chmodSync(at('out'), 0o640);
      const got = await run('docs', ...args, '-o', 'out');
      assert.equal(got.code, code.ok, got.err);
      assert.match(readFileSync(at('out'), 'utf8'), /secret/);
      assert.equal(statSync(at('out')).mode & 0o777, 0o640);
    }
  });

  await t.test('with standard output closed nothing else gets into a file',
    async () => {
      const { out: ticket } = await run('ticket', blob);
      execFileSync('sh', ['-c', '"$0" get "$1" -o closed 2>&- >&- || true',
        program, ticket], { cwd: dir, env: { FIRN_URL: url } });
      assert.equal(readFileSync(at('closed'), 'utf8'), 'content');
    });

  await t.test('hash and ticket as a mail or a terminal gives them', async () => {
    const { out: ticket } = await run('ticket', blob);
    const wrapped = ticket.trim().replace(/.{60}/g, '$&\r\n  ');
    for (const name of [`  ${blob}\n`, blob.toUpperCase(), wrapped,
      ticket.trim().toUpperCase(), `\ufeff${ticket}`]) {
      const got = await run('get', name, '-o', '-');
      assert.deepEqual([got.code, got.out], [code.ok, 'content'], got.err);
      const key = /^\s*\ufeff?blob/i.test(name) ? 'ticket' : 'hash';
      await node.api('POST', '/transfers', { json: { [key]: name } });
    }
    const cut = await run('get', ticket.trim().slice(0, -30));
    assert.equal(cut.code, code.usage);
    assert.match(cut.err, /truncated/);
    const wrong = await run('get', `${ticket.trim().slice(0, -1)}!`);
    assert.match(wrong.err, /invalid character "!"/);
    for (const [other, hint] of [['doc', 'docs join'], ['node', 'connect'],
      ['endpoint', 'connect']]) {
      assert.match((await run('get', other + 'a'.repeat(64))).err, new RegExp(`firn ${hint}`));
    }
  });

  await t.test('of a collection the files are written, not its hashes', async () => {
    const names = await node.addBytes(collectionNames(['a']));
    const list = await node.addBytes(hashSequence([names.hash, blob]));
    const { out: ticket } = await run('ticket', '-s', list.hash);
    assert.equal((await run('get', ticket, '-o', '-')).out, 'content');
    assert.equal((await run('get', ticket, '-o', 'b')).code, code.ok);
    assert.equal(readFileSync(at('b'), 'utf8'), 'content');
    assert.equal((await run('get', ticket)).out.trim(), list.hash);
    assert.equal(readFileSync(at('a'), 'utf8'), 'content');
    // A hash gives the blob itself, as it always did.
    const parts = await run('get', list.hash, '-o', '-');
    assert.equal(parts.bytes.toString('hex'), names.hash + blob);
  });

  await t.test('a target that cannot be is told before anything is fetched',
    async () => {
      const { out: ticket } = await run('ticket', blob);
      const before = (await node.api('GET', '/transfers')).items.length;
      const got = await run('get', ticket, '-o', '.');
      assert.equal(got.code, code.failed);
      assert.match(got.err, /is a directory; give the name of a file/);
      assert.equal((await node.api('GET', '/transfers')).items.length, before);
      assert.ok(!existsSync(at('none')));
    });

  await t.test('settings of a Windows editor', async () => {
    const line = '{"key":"café","value":"5 €"}\r\n';
    for (const [name, bytes] of [
      ['mark', Buffer.from(`\ufeff${line}`)],
      ['wide', Buffer.from(`\ufeff${line}`, 'utf16le')],
      ['wide without a mark', Buffer.from(line, 'utf16le')],
    ]) {
      writeFileSync(at('lines'), bytes);
      await run('docs', 'rm', 'notes', 'café');
      const got = await run('docs', 'import', 'notes', 'lines');
      assert.equal(got.code, code.ok, `${name}: ${got.err}`);
      assert.equal((await run('docs', 'get', 'notes', 'café')).out, '5 €', name);
    }
    writeFileSync(at('lines'), Buffer.concat([
      Buffer.from('{"key":"good","value":"1"}\n{"key":"caf'), Buffer.from([0xe9]),
      Buffer.from('","value":"2"}\n'),
    ]));
    const got = await run('docs', 'import', 'notes', 'lines');
    assert.equal(got.code, code.failed);
    assert.match(got.err, /line 2: the byte \\xE9 is not UTF-8 text; save the file/);
    assert.match(got.err, /1 written, 0 deleted, 1 failed/);
  });

  await t.test('typical mistakes are answered with what was meant', async () => {
    const none = 'ab'.repeat(32);
    const stranger =
      '3b6a27bcceb6a42d62a3a8d02a6f0d73653215771de243a63ac048a18b59da29';
    for (const [args, want] of [
      [['lss'], 'did you mean "ls"?'],
      [['docs', 'shar', 'notes'], 'did you mean "docs share"?'],
      [['get', blob, '--out=x'], 'did you mean --output?'],
      [['get', blob, 'copy'], 'To write to a file: -o copy'],
      [['get', blob.slice(1)], 'a hash has 64 digits, but this one has 63'],
      [['get', 'name'], 'To get it from another node, run `firn send` on that node'],
      [['tag', blob, 'name'], 'the name comes first: firn tag name HASH'],
      [['tag', 'name', 'nonsense'], 'firn: tag name: No file or folder "nonsense" on this node.'],
      [['connect', stranger], "the peer's address with `firn connect ID@IP:PORT`"],
      [['connect', '127.0.0.1:1'], 'before it: ID@127.0.0.1:1'],
      [['events', '--since', 'x'], "the value must be an event id.\n +Correct the command"],
      [['rm', none], `^firn: rm ${none}: The file is not on this node.\n`],
      [['priority', 'x', 'high'], '^firn: priority x: The transfer does not exist'],
      [['docs', 'set', 'notes', 'a', ''], 'must not be empty'],
    ]) {
      const got = await run(...args);
      assert.notEqual(got.code, code.ok, args.join(' '));
      assert.match(got.err, new RegExp(want.replaceAll('?', '\\?')), args.join(' '));
    }
    assert.match((await run('docs', 'help')).out, /^usage: firn docs COMMAND/);
    for (const short of [node.http, `${url}/api/v1`, `${url}/api/v1/`])
      assert.equal((await run('node', '-q', '--url', short)).out, `${node.id}\n`);
  });
});

test('a note has several lines', async (t) => {
  const node = await Firnd.start(t);
  const { err } = await firn(['token', 'new', 'laptop'], { url: node.url('') });
  assert.match(err, /on another machine:\n {2}export FIRN_URL=/);
});

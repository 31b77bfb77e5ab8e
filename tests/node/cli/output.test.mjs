// The output of the client: into closed pipes, and into files that exist.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync, existsSync, linkSync, readFileSync, statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, program } from '../lib/cli.mjs';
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
    const fake = await fakeNode(t, {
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
    for (const args of [['events'], ['watch'], ['watch', '--json'],
      ['watch', 'abcdef-1'], ['docs', 'watch', 'notes'], ['get', hash]]) {
      const before = waiting;
      const child = fake.spawn(args);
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
  const { hash: blob } = await node.addBytes(Buffer.from('content'));

  await t.test('a file keeps its mode and its other names', async () => {
    writeFileSync(at('private'), 'old');
    chmodSync(at('private'), 0o600);
    linkSync(at('private'), at('other'));
    await node.succeed(['get', blob, '-o', 'private'], { cwd: dir });
    assert.equal(readFileSync(at('other'), 'utf8'), 'content');
    assert.equal(statSync(at('private')).mode & 0o777, 0o600);
    await node.cli(['docs', 'new', 'notes'], { cwd: dir });
    await node.cli(['docs', 'set', 'notes', 'a', 'secret'], { cwd: dir });
    for (const args of [['get', 'notes', 'a'], ['export', 'notes']]) {
      writeFileSync(at('out'), 'old');
      chmodSync(at('out'), 0o640);
      await node.succeed(['docs', ...args, '-o', 'out'], { cwd: dir });
      assert.match(readFileSync(at('out'), 'utf8'), /secret/);
      assert.equal(statSync(at('out')).mode & 0o777, 0o640);
    }
  });

  await t.test('with standard output closed nothing else gets into a file',
    async () => {
      const { out: ticket } = await node.cli(['ticket', blob], { cwd: dir });
      execFileSync('sh', ['-c', '"$0" get "$1" -o closed 2>&- >&- || true',
        program, ticket], { cwd: dir, env: { FIRN_URL: url } });
      assert.equal(readFileSync(at('closed'), 'utf8'), 'content');
    });

  await t.test('hash and ticket as a mail or a terminal gives them', async () => {
    const { out: ticket } = await node.cli(['ticket', blob], { cwd: dir });
    const wrapped = ticket.trim().replace(/.{60}/g, '$&\r\n  ');
    for (const name of [`  ${blob}\n`, blob.toUpperCase(), wrapped,
      ticket.trim().toUpperCase(), `\ufeff${ticket}`]) {
      const got = await node.cli(['get', name, '-o', '-'], { cwd: dir });
      assert.deepEqual([got.code, got.out], [code.ok, 'content'], got.err);
      const key = /^\s*\ufeff?blob/i.test(name) ? 'ticket' : 'hash';
      await node.api('POST', '/transfers', { json: { [key]: name } });
    }
    await node.fails(['get', ticket.trim().slice(0, -30)], code.usage, /truncated/, { cwd: dir });
    const wrong = await node.cli(['get', `${ticket.trim().slice(0, -1)}!`], { cwd: dir });
    assert.match(wrong.err, /invalid character "!"/);
    for (const [other, hint] of [['doc', 'docs join'], ['node', 'connect'],
      ['endpoint', 'connect']]) {
      assert.match((await node.cli(['get', other + 'a'.repeat(64)], { cwd: dir })).err, new RegExp(`firn ${hint}`));
    }
  });

  await t.test('/dev/stdout receives only the content', async () => {
    const ticket = (await node.output(['ticket', blob])).trim();
    for (const args of [[ticket], [blob, '--json']])
      assert.equal((await node.succeed(['get', ...args, '-o', '/dev/stdout'])).out, 'content');
  });

  await t.test('of a collection the files are written, not its hashes', async () => {
    const names = await node.addBytes(collectionNames(['a']));
    const list = await node.addBytes(hashSequence([names.hash, blob]));
    const { out: ticket } = await node.cli(['ticket', '-s', list.hash], { cwd: dir });
    assert.equal((await node.cli(['get', ticket, '-o', '-'], { cwd: dir })).out, 'content');
    await node.succeed(['get', ticket, '-o', 'b'], { cwd: dir });
    assert.equal(readFileSync(at('b'), 'utf8'), 'content');
    assert.equal((await node.cli(['get', ticket], { cwd: dir })).out.trim(), list.hash);
    assert.equal(readFileSync(at('a'), 'utf8'), 'content');
    // A hash gives the blob itself, as it always did.
    const parts = await node.cli(['get', list.hash, '-o', '-'], { cwd: dir });
    assert.equal(parts.bytes.toString('hex'), names.hash + blob);
  });

  await t.test('a target that cannot be is told before anything is fetched',
    async () => {
      const { out: ticket } = await node.cli(['ticket', blob], { cwd: dir });
      const before = (await node.api('GET', '/transfers')).items.length;
      await node.fails(['get', ticket, '-o', '.'], code.failed,
        /is a directory; give the name of a file/, { cwd: dir });
      assert.equal((await node.api('GET', '/transfers')).items.length, before);
      assert.ok(!existsSync(at('none')));
    });

  await t.test('settings of a Windows editor', async () => {
    const line = '{"key":"café","value":"5 €"}\r\n';
    for (const [name, bytes] of [
      ['mark', Buffer.from(`\ufeff${line}`)],
      ['wide', Buffer.from(`\ufeff${line}`, 'utf16le')],
      ['big-endian', Buffer.from(`\ufeff${line}`, 'utf16le').swap16()],
    ]) {
      writeFileSync(at('lines'), bytes);
      await node.cli(['docs', 'rm', 'notes', 'café'], { cwd: dir });
      const got = await node.cli(['docs', 'import', 'notes', 'lines'], { cwd: dir });
      assert.equal(got.code, code.ok, `${name}: ${got.err}`);
      assert.equal((await node.cli(['docs', 'get', 'notes', 'café'], { cwd: dir })).out, '5 €', name);
    }
    const utf32 = (text) => Buffer.from(Uint32Array.from(text, (char) => char.codePointAt(0)).buffer);
    for (const input of [Buffer.from(line, 'utf16le'), Buffer.from(line, 'utf16le').swap16(), utf32(line), utf32(`\ufeff${line}`),
      utf32(`\ufeff${line}`).swap32(), Buffer.from(`\ufeff${line}\ud83d${line}`, 'utf16le')]) {
      for (const command of [['docs', 'import', 'notes'], ['kv', 'txn']]) await node.fails(command, code.failed, /Save it as UTF-8/, { input });
    }
    writeFileSync(at('lines'), Buffer.concat([
      Buffer.from('{"key":"good","value":"1"}\n{"key":"caf'), Buffer.from([0xe9]),
      Buffer.from('","value":"2"}\n'),
    ]));
    const got = await node.fails(['docs', 'import', 'notes', 'lines'], code.failed,
      /line 2: the byte \\xE9 is not UTF-8 text; save the file/, { cwd: dir });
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
      [['get', 'name'], 'To get one from a node outside the cluster, run `firn send` on that node'],
      [['tag', blob, 'name'], 'the name comes first: firn tag name HASH'],
      [['tag', 'name', 'nonsense'], 'firn: tag name: No file or folder "nonsense".'],
      [['connect', stranger], "the peer's address with `firn connect ID@IP:PORT`"],
      [['connect', '127.0.0.1:1'], 'before it: ID@127.0.0.1:1'],
      [['events', '--since', 'x'], "the value must be an event id.\n +Correct the command"],
      [['rm', none], `^firn: rm ${none}: The file is not on this node.\n`],
      [['priority', 'x', 'high'], '^firn: priority x: The transfer does not exist'],
      [['docs', 'set', 'notes', 'a', ''], 'must not be empty'],
    ]) {
      const got = await node.cli(args, { cwd: dir });
      assert.notEqual(got.code, code.ok, args.join(' '));
      assert.match(got.err, new RegExp(want.replaceAll('?', '\\?')), args.join(' '));
    }
    assert.match((await node.cli(['docs', 'help'], { cwd: dir })).out, /^usage: firn docs COMMAND/);
    for (const short of [node.http, `${url}/api/v1`, `${url}/api/v1/`])
      assert.equal((await node.cli(['node', '-q', '--url', short], { cwd: dir })).out, `${node.id}\n`);
  });
});

test('a note has several lines', async (t) => {
  const node = await Firnd.start(t);
  const { err } = await node.cli(['token', 'new', 'laptop']);
  assert.match(err, /on another machine:\n {2}export FIRN_URL=/);
});

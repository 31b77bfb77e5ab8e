// firn with a node that misbehaves in ways in which a real one does not.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';

import { code, fails, firn, lines, program } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { eventStream, fakeNode, problem } from '../lib/fake_node.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { until } from '../lib/wait.mjs';

const hash = 'ab'.repeat(32);
const ticket = 'blob' + 'a2'.repeat(60);
const transfer = (values) => ({
  id: 'abcdef-1', hash, format: 'raw', state: 'running', size: 1000,
  bytes_done: 0, bytes_fetched: 0, rate_bps: 0, sources: [], tag: null,
  error: null, ...values,
});
const done = transfer({ state: 'completed', bytes_done: 1000 });
const events = `GET /api/v1/transfers/${done.id}/events`;

const accepts = (values) => (request, response) => {
  request.resume();
  request.on('end', () => {
    response.writeHead(202, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(transfer(values)));
  });
};

test('an unreachable node is reported with its URL and a hint', async () => {
  const url = 'http://127.0.0.1:1';
  for (const args of [['node'], ['ls'], ['get', ticket], ['watch'],
    ['rm', hash], ['add', '/dev/null']]) {
    const got = await fails(args, code.noNode, /^firn: .*no node answers at http:\/\/127\.0\.0\.1:1/,
      { url });
    assert.match(got.err, /start one with `firnd`, or start the service with `sudo systemctl start firnd`/);
    assert.equal(got.out, '');
  }
});

test('a server that is not a node is reported', async (t) => {
  const url = await serve(t, createServer((socket) => socket.end('SSH-2.0-x\r\n')));
  await fails(['node'], code.failed, /is not a node/, { url });

  const fake = await fakeNode(t, { 'GET /api/v1/node': (q, r) => r.end('<html>hello</html>') });
  await fake.fails(['node'], code.failed, /not JSON; is it a firn node/);
});

test('the response of a proxy is neither a success nor a missing item', async (t) => {
  const page = { type: 'text/html', text: '<html>Sign in</html>' };
  for (const answer of [page, { text: '' }, { json: {} }, { ...page, status: 404 }, { ...page, status: 302 }]) {
    const fake = await fakeNode(t, { other: () => answer });
    for (const args of [['kv', 'rm', 'k'], ['untag', 'a'], ['tags'], ['kv', 'get', 'k']])
      await fake.fails(args, code.failed, /is it a firn node|in place of the node/);
  }
});

test('the response of a proxy does not discredit a token of the cluster', async (t) => {
  const node = await startNode(t);
  const owner = { env: { FIRN_TOKEN: node.ownerToken() } };
  await node.succeed(['cluster', 'new']);
  const env = { FIRN_TOKEN: await node.output(['token', 'new', '-q', 'ci', '--cluster'], owner) };
  for (const [status, exit] of [[302, code.failed], [403, code.failed], [503, code.noNode]]) {
    const fake = await fakeNode(t, { other: () => ({ status, type: 'text/html', text: '' }) });
    const { err } = await fake.fails(['images', 'ls'], exit, new RegExp(`proxy.*HTTP status ${status}`), { env });
    assert.doesNotMatch(err, /revoked|is firnd running/);
  }
});

test('a write whose response is lost is sent once, and has an unknown outcome', async (t) => {
  const fake = await fakeNode(t, { 'POST /api/v1/cluster': (request) => request.socket.destroy() });
  await fake.fails(['cluster', 'new', '--if-needed'], code.failed, /The outcome is unknown: the node may have/);
  assert.deepEqual(fake.requests.map(({ method }) => method), ['POST']);
});

test('the command line is checked before any request is sent', async (t) => {
  const fake = await fakeNode(t, {});
  const wrong = [
    [], ['foo'], ['get'], ['get', 'x', 'y'], ['get', '--foo', ticket],
    ['add'], ['ls', 'x', 'y'], ['rm'], ['tag', 'a'],
    ['get', ticket, '--timeout', '0'], ['--url'], ['ls', '--json=1'],
    ['completion', 'tcsh'], ['add', '--tag', 'x', '/dev/null', '/dev/null'],
    ['get', ticket, '--sequence'],
  ];
  for (const args of wrong) {
    const got = await fake.cli(args);
    assert.equal(got.code, code.usage, `firn ${args.join(' ')}`);
    assert.notEqual(got.err, '', `firn ${args.join(' ')}`);
  }
  for (const url of ['ftp://x', 'nonsense', 'http://'])
    assert.equal((await firn(['ls'], { url })).code, code.usage, url);
  assert.equal(fake.requests.length, 0);
});

test('an error names the command and its argument; an internal error names the request',
  async (t) => {
    const fake = await fakeNode(t, {
      [`DELETE /api/v1/blobs/${hash}`]:
        problem(409, 'blob_tagged', 'The tag base keeps it.', 'Use ?force=true.'),
      'GET /api/v1/blobs': problem(500, 'internal', 'A check failed.'),
    });
    const rm = await fake.cli(['rm', hash]);
    assert.equal(rm.code, code.failed);
    assert.equal(rm.err, `firn: rm ${hash}: The tag base keeps it.\n` +
      '      `firn ls --why` lists what needs the file.\n');
    await fake.fails(['ls', '--here'], code.failed, /A check failed\.\n[^]*under request abcdef-1\./);
  });

test('text from the node cannot control the terminal', async (t) => {
  const evil = '\u001b[2J\u001b]0;x\u0007\r\n\u202ereversed\u0085';
  const fake = await fakeNode(t, {
    'GET /api/v1/blobs': { json: { items: [
      { hash, size: 1, state: 'complete', held_bytes: 1, tags: [evil, 'a,b'] },
    ], next: null } },
    'GET /api/v1/files': { json: { items: [{ hash, size: 1, kind: 'file', name: evil, writer_name: evil }], next: null } },
    'GET /api/v1/transfers': { json: { items: [transfer({
      state: 'failed', error: { code: 'reset', detail: evil },
    })], next: null } },
    'GET /api/v1/node': { json: { id: evil, version: evil, addresses: [evil] } },
    [`DELETE /api/v1/blobs/${hash}`]: problem(409, evil, evil, evil),
  });
  for (const args of [['ls'], ['ls', '--here'], ['transfers'], ['node'], ['rm', hash],
    ['ls', '--json'], ['transfers', '--json'], ['node', '--json']]) {
    const piped = await fake.cli(args);
    assert.doesNotMatch(piped.out + piped.err, /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u202e]/);
    const { screen } = await fake.terminal(args);
    assert.doesNotMatch(screen, /\u001b\[2J|\u001b\]|\u202e|\u0085/);
  }
  const [blob] = lines((await fake.cli(['ls', '--here', '--json'])).out);
  assert.equal(blob.tags[0], evil);
  const words = await fake.cli(['__complete', 'blobs']);
  assert.equal(words.out, hash + '\n');
});

test('transfers: rate, time left, place and attempts where there are any',
  async (t) => {
    const next = '2100-01-01T00:00:00.000Z';
    const items = [
      transfer({ id: 'abcdef-4', priority: 'high', bytes_done: 400,
        rate_bps: 100, position: null, attempts: 1, next_attempt: null }),
      transfer({ id: 'abcdef-3', state: 'queued', priority: 'normal',
        position: 3, attempts: 0, next_attempt: null }),
      transfer({ id: 'abcdef-2', state: 'queued', priority: 'low', size: null,
        position: null, attempts: 2, next_attempt: next,
        error: { code: 'unreachable', detail: 'no answer' } }),
    ];
    const plain = transfer({ id: 'abcdef-1', state: 'completed',
      bytes_done: 1000, priority: 'normal', position: null, attempts: 1,
      next_attempt: null });
    let listed = [...items, plain];
    const fake = await fakeNode(t, {
      'GET /api/v1/transfers': (q, r) => r.end(
        JSON.stringify({ items: listed, next: null })),
    });
    const show = async () => (await fake.terminal(['transfers'], { columns: 200 })).screen
      .trimEnd().split(/\r?\n/);
    const [titles, ...rows] = await show();
    assert.deepEqual(titles.trim().split(/ {2,}/), ['ID', 'STATE', 'PRIORITY',
      'DONE', 'SIZE', 'RATE', 'LEFT', 'QUEUE', 'ATTEMPTS',
      'NAME']);
    const cells = rows.map((row) => row.trim().split(/ {2,}/));
    assert.deepEqual(cells[0], ['abcdef-4', 'running', 'high', '40%', '1000 B',
      '100 B/s', '0:06', hash]);
    assert.deepEqual(cells[1],
      ['abcdef-3', 'queued', '0%', '1000 B', '3', hash]);
    assert.deepEqual(cells[2].slice(0, 5),
      ['abcdef-2', 'queued', 'low', '0 B', '?']);
    assert.match(cells[2][5], /^2, next in \d+ d/);
    assert.equal(cells[2][6], 'no answer');
    const piped = (await fake.cli(['transfers'])).out
      .split('\n').map((line) => line.split('\t'));
    assert.deepEqual(piped[1], ['abcdef-3', 'queued', '0', '1000', hash, '',
      'normal', '0', '3', '0', '']);
    assert.deepEqual(piped[2].slice(6), ['low', '0', '', '2', next]);

    // A field that no row has gets no column.
    listed = [plain];
    assert.deepEqual((await show())[0].trim().split(/ {2,}/),
      ['ID', 'STATE', 'DONE', 'SIZE', 'NAME']);
  });

test('lists are read page by page, and a repeated cursor is an error',
  async (t) => {
    const item = (n) => ({ hash: n.repeat(64), size: 1, state: 'complete',
      held_bytes: 1, tags: [] });
    const fake = await fakeNode(t, {
      'GET /api/v1/blobs': (q, r, url) => {
        const cursor = url.searchParams.get('cursor');
        fake.answer(r, { json: cursor === null
          ? { items: [item('a')], next: 'x&y' }
          : { items: [item('b')], next: 'x&y' } });
      },
    });
    const got = await fake.fails(['ls', '-q', '--state=complete'], code.failed,
      /the node sent the same page of a list twice/);
    assert.equal(got.out, `${'a'.repeat(64)}\n${'b'.repeat(64)}\n`);
    assert.match(fake.requests.at(-1).url, /state=complete.*cursor=x%26y/);
  });

test('a transfer is followed over a broken stream, after the last event',
  async (t) => {
    const seen = [];
    const fake = await fakeNode(t, {
      'POST /api/v1/transfers': accepts({}),
      [events]: (request, response) => {
        seen.push(request.headers['last-event-id']);
        const stream = eventStream(response);
        const n = seen.length;
        stream.send('progress', transfer({ bytes_done: n * 100 }), `e-${n}`);
        if (n < 3) setTimeout(() => (n === 1 ? stream.cut() : stream.end()), 20);
        else stream.send('completed', done, 'e-4');
      },
    });
    const got = await fake.succeed(['get', ticket]);
    assert.equal(got.out, hash + '\n');
    assert.deepEqual(seen, [undefined, 'e-1', 'e-2']);
  });

test('a transfer that fails ends with the code of its reason', async (t) => {
  const cases = [
    ['not_found', code.notFound], ['mismatch', code.mismatch],
    ['timeout', code.timeout], ['unreachable', code.failed],
  ];
  for (const [name, want] of cases) {
    const error = { code: name, detail: `peer X did ${name}` };
    const fake = await fakeNode(t, {
      'POST /api/v1/transfers': accepts({}),
      [events]: (q, response) => eventStream(response)
        .send('failed', transfer({ state: 'failed', error }), 'e-1'),
    });
    const got = await fake.cli(['get', ticket]);
    assert.equal(got.code, want, name);
    assert.match(got.err, new RegExp(`^firn: peer X did ${name}\n$`));
  }
});

test('Ctrl-C and --timeout cancel the transfer', async (t) => {
  const cancelled = [];
  const fake = await fakeNode(t, {
    'POST /api/v1/transfers': accepts({}),
    [events]: (q, response) => eventStream(response)
      .send('progress', transfer({}), 'e-1'),
    [`DELETE /api/v1/transfers/${done.id}`]: (q, response) => {
      cancelled.push('yes');
      response.writeHead(204).end();
    },
  });
  await fake.fails(['get', ticket, '--timeout', '1'], code.timeout, /the time limit was reached/);

  const child = fake.spawn(['get', ticket]);
  await until('it listens', () =>
    fake.requests.filter((r) => r.url.endsWith('/events')).length === 2);
  child.kill('SIGINT');
  const stopped = await child.done;
  assert.equal(stopped.code, code.cancelled, stopped.err);
  assert.match(stopped.err, /Stopped at 0 %/);
  await until('both are cancelled', () => cancelled.length === 2);
});

test('a duplicate signal does not prevent the cleanup', async (t) => {
  let cancelled = 0;
  const fake = await fakeNode(t, {
    'POST /api/v1/transfers': accepts({}),
    [events]: (q, response) => eventStream(response)
      .send('progress', transfer({}), 'e-1'),
    [`DELETE /api/v1/transfers/${done.id}`]: (q, response) => {
      cancelled++;
      response.writeHead(204).end();
    },
  });
  const dir = tempDir(t);
  const child = fake.spawn(['get', ticket, '-o', join(dir, 'x')]);
  await until('it listens', () =>
    fake.requests.some((r) => r.url.endsWith('/events')));
  child.kill('SIGTERM');
  child.kill('SIGTERM');
  const stopped = await child.done;
  assert.equal(stopped.code, code.cancelled, stopped.err);
  assert.equal(cancelled, 1);
  assert.deepEqual(readdirSync(dir), []);
});

test('a download cut short leaves no file, and an old one as it was',
  async (t) => {
    const dir = tempDir(t);
    const file = join(dir, 'out');
    const fake = await fakeNode(t, {
      [`GET /api/v1/blobs/${hash}/status`]: { json: { hash, state: 'complete' } },
      [`GET /api/v1/blobs/${hash}`]: (q, response) => {
        response.writeHead(200, { 'Content-Length': 1000 });
        response.write('half');
        setTimeout(() => response.destroy(), 20);
      },
    });
    await fake.fails(['get', hash, '-o', file], code.failed, /closed the connection too early/);
    assert.deepEqual(readdirSync(dir), []);
    writeFileSync(file, 'old');
    await fake.cli(['get', hash, '-o', file]);
    assert.deepEqual(readdirSync(dir), ['out']);
    assert.equal(readFileSync(file, 'utf8'), 'old');
  });

const HEAD = 'HTTP/1.1 200 OK\r\nX-Request-Id: abcdef-1\r\nContent-Length: 3\r\n\r\n';

test('a response that ends within its headers is not an empty value', async (t) => {
  const file = join(tempDir(t), 'out');
  let cut;
  const answer = ({ socket }) => void socket.end(HEAD.slice(0, cut));
  const fake = await fakeNode(t, {
    [`GET /api/v1/blobs/${hash}/status`]: { json: { hash, state: 'complete' } },
    [`GET /api/v1/blobs/${hash}`]: answer,
    'GET /api/v1/docs/notes/entries/a': answer,
  });
  writeFileSync(file, 'old');
  for (cut = 1; cut < HEAD.length; cut++) {
    for (const args of [['get', hash], ['docs', 'get', 'notes', 'a']]) {
      await fake.fails([...args, '-o', file], code.failed, /closed the connection too early/);
      assert.equal(readFileSync(file, 'utf8'), 'old', `${args} after ${cut} bytes`);
    }
  }
});

test('a stream is resumed although a reconnection ends within its headers', async (t) => {
  const cuts = [HEAD.indexOf('X-Request-Id'), HEAD.indexOf('Content-Length')];
  const fake = await fakeNode(t, {
    'POST /api/v1/transfers': accepts({}),
    [events]: (request, response) => {
      response.setHeader('X-Request-Id', 'abcdef-2');
      if (request.headers['last-event-id'] === undefined) {
        const stream = eventStream(response);
        stream.send('progress', transfer({ bytes_done: 100 }), 'e-1');
        stream.end();
      } else if (cuts.length > 0) {
        request.socket.end(HEAD.slice(0, cuts.shift()));
      } else {
        eventStream(response).send('completed', done, 'e-2');
      }
    },
  });
  assert.equal((await fake.succeed(['get', ticket])).out, hash + '\n');
  assert.deepEqual(cuts, []);
});

test('Ctrl-C in a download leaves nothing behind', async (t) => {
  const dir = tempDir(t);
  const fake = await fakeNode(t, {
    [`GET /api/v1/blobs/${hash}/status`]: { json: { hash, state: 'complete' } },
    [`GET /api/v1/blobs/${hash}`]: (q, response) => {
      response.writeHead(200, { 'Content-Length': 1000 });
      response.write('half');
    },
  });
  const child = fake.spawn(['get', hash, '-o', join(dir, 'x')]);
  await until('bytes are there', () => readdirSync(dir).length === 1);
  child.kill('SIGTERM');
  assert.equal((await child.done).code, code.cancelled);
  assert.deepEqual(readdirSync(dir), []);
});

test('an early refusal stops the upload', async (t) => {
  const dir = tempDir(t);
  const file = join(dir, 'big');
  writeFileSync(file, Buffer.alloc(4 << 20));
  let received = 0;
  const fake = await fakeNode(t, {
    'PUT /api/v1/files/big': { status: 204 },
    'PUT /api/v1/blobs': (request, response) => {
      request.on('data', (d) => { received += d.length; });
      fake.answer(response, problem(507, 'no_space', 'The disk is full.'));
    },
  });
  await fake.fails(['add', file], code.failed, /add .*: The disk is full/);
  assert.ok(received < 4 << 20);
});

test('some files fail, the others are added', async (t) => {
  const dir = tempDir(t);
  writeFileSync(join(dir, 'good'), 'x');
  const fake = await fakeNode(t, {
    'PUT /api/v1/files/good': (request, response) => {
      request.resume();
      request.on('end', () => fake.answer(response,
        { status: 201, json: { hash, size: 1, created: true } }));
    },
  });
  const got = await fake.fails(['add', 'none', 'good'], code.notFound,
    /^firn: add none: No such file or directory$/m, { cwd: dir });
  assert.equal(got.out, `${hash}  good\n`);
});

test('many files are sent at once, and reported in the order given', async (t) => {
  const dir = tempDir(t);
  const names = Array.from({ length: 100 }, (_, i) => `file${i}`);
  const good = names.filter((name) => name !== 'file50');
  const hashOf = (name) => Buffer.from(name).toString('hex').padEnd(64, '0');
  for (const name of good) writeFileSync(join(dir, name), name);
  const waiting = [];
  async function store(request, response) {
    const name = await text(request);
    waiting.push(() => fake.answer(response,
      { status: 201, json: { hash: hashOf(name), size: 1, created: true } }));
    // A third of them waits, and the last one is answered first.
    if (waiting.length === good.length / 3)
      while (waiting.length > 0) waiting.pop()();
  }
  const fake = await fakeNode(t, Object.fromEntries(good.map((name) => [`PUT /api/v1/files/${name}`, store])));
  const got = await fake.cli(['add', ...names], { cwd: dir });
  assert.equal(got.code, code.notFound);
  assert.equal(got.out,
    good.map((name) => `${hashOf(name)}  ${name}\n`).join(''));
  assert.equal(got.err, 'firn: add file50: No such file or directory\n');
  assert.equal(fake.requests.length, good.length, 'a small file needs one request');
  await fake.close();
  const gone = await fake.cli(['add', ...good], { cwd: dir });
  assert.equal(gone.code, code.noNode);
  assert.equal(gone.err.match(/no node answers/g).length, 1);
});

test('a bar is drawn on a terminal and nowhere else', async (t) => {
  const fake = await fakeNode(t, {
    'POST /api/v1/transfers': accepts({}),
    [events]: (q, response) => {
      const stream = eventStream(response);
      // The first state is always drawn; later ones only if 100 ms have passed.
      stream.send('progress', transfer({ bytes_done: 570 }), 'e-1');
      stream.send('completed', done, 'e-9');
    },
  });
  const piped = await fake.cli(['get', ticket]);
  assert.doesNotMatch(piped.err, /%|\r/);
  const env = { FIRN_URL: fake.url };
  const { screen } = await onTerminal([program, 'get', ticket], { columns: 60, env });
  assert.match(screen, /\r\S+ +57% .*570 B of 1000 B/);
  const drawn = screen.split(/[\r\n]+/).map((l) => l.replace(/\u001b\[K/g, ''));
  assert.ok(drawn.every((l) => l.startsWith(hash) || l.length < 60), screen);
  const quiet = await onTerminal([program, '-q', 'get', ticket], { env });
  assert.equal(quiet.screen.trim(), hash);
});

test('on a terminal the bytes of a blob go to a file', async (t) => {
  const dir = tempDir(t);
  const content = 'content\u001b[2J';
  const known = 'a6a1e8c0e1a8a3f1c1ab6a0ee4c66b0ee0a7a0e9c4a1a7e8b3a1a6e2d3c4b5a6';
  const fake = await fakeNode(t, {
    'GET /api/v1/resolve': { json: { what: known, level: 'hash', matches: [{
      hash: known, format: 'raw', size: content.length, state: 'complete',
      names: ['../../notes.txt'], tags: [] }] } },
    [`GET /api/v1/blobs/${known}/status`]:
      { json: { hash: known, state: 'complete', size: content.length } },
    [`GET /api/v1/blobs/${known}`]: { text: content },
  });
  const { code: got, screen } = await fake.terminal(['get', known], { cwd: dir });
  assert.equal(got, code.ok, screen);
  assert.doesNotMatch(screen, /content/);
  const name = known.slice(0, 16); // not the one that leads out of the folder
  assert.deepEqual(readdirSync(dir), [name]);
  assert.equal(readFileSync(join(dir, name), 'utf8'), content);
});

test('output that cannot be written is an error', async (t) => {
  if (!existsSync('/dev/full')) return t.skip('no /dev/full here');
  const { code: got } = await onTerminal(
    ['sh', '-c', `${program} help > /dev/full`]);
  return assert.equal(got, code.failed);
});

test('the messages of concurrent clients do not mix within a line', async () => {
  const { err } = await firn(['x'.repeat(200)]);
  const all = execFileSync('sh', ['-c', 'for i in $(seq 40); do "$0" "$1" & done 2>&1; wait',
    program, 'x'.repeat(200)], { encoding: 'utf8' });
  assert.match(err, /^firn: .*xxx/);
  assert.deepEqual(all.split('\n').sort(), err.repeat(40).split('\n').sort());
});

test('a failed check of the losses does not count as a safe result', async (t) => {
  const [self, other] = ['a', 'b'].map((name) => ({ name, id: name.repeat(64), self: name === 'a' }));
  const member = `/api/v1/cluster/members/${other.id}`;
  const fake = await fakeNode(t, {
    'GET /api/v1/cluster': { json: { state: 'member', members: [self, other] } },
    [`PUT ${member}/drain`]: { json: {} },
    [`GET ${member}/drain`]: problem(500, 'internal', 'The keys cannot be read.'),
    [`POST ${member}/demote`]: { json: {} },
  });
  const drained = await fake.fails(['cluster', 'drain', 'b'], code.failed, /has not finished/);
  assert.doesNotMatch(drained.err, /is drained/);
  assert.match((await fake.succeed(['cluster', 'demote', 'b', '--yes'])).err,
    /could not check whether the cluster loses images or configurations/);
});

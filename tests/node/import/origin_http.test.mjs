// The rules of HTTP in a download: validators, Retry-After, codings, framing, signed URLs and headers.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { code } from '../lib/cli.mjs';
import { untilClean, untilEnded, untilTransfer } from '../lib/imports.mjs';
import {
  contentOf, digest, failure, file, imported, inOrder, redirect, startImport, startImporter, startOrigin,
} from '../lib/origin.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';

const SIZE = 300_000;
const CUT = 100_000;
const scope = fileScope();
let origin, node;

const requestsOf = (path) => origin.requests.filter(({ url }) => url.split('?')[0] === path);
const status = (number, headers) => (req, res) => res.writeHead(number, headers).end();
const assertImports = async (bytes, json) => assert.ok(bytes.equals(await imported(node, json)), json.url);

before(async () => {
  [origin, node] = await Promise.all([startOrigin(scope),
    startImporter(scope, '127.0.0.1,127.0.0.2', { args: ['--log.level=debug'] })]);
});

test('an ETag is valid only for the URL that sent it', async () => {
  const etag = '"same"';
  const disks = [randomBytes(SIZE), randomBytes(SIZE), randomBytes(SIZE)];
  const conditional = (bytes) => (req, res) =>
    (req.headers['if-none-match'] === etag ? status(304) : file(bytes, { etag }))(req, res);
  origin.serve('/disk', (req, res) => conditional(disks[req.url.at(-1)])(req, res));
  const url = origin.serve('/latest',
    inOrder(redirect('/disk?v=0'), redirect('/disk?v=0'), redirect('/disk?v=1'), conditional(disks[2])));

  for (const i of [0, 0, 1, 2]) await assertImports(disks[i], { url });
  assert.deepEqual(requestsOf('/disk').map((r) => r['if-none-match']), [undefined, etag, undefined]);
  for (const transfer of (await node.api('GET', '/transfers')).items) assert.equal(transfer.import.etag, etag);

  // The first response of the new target breaks off before it differs from the old one.
  const next = Buffer.concat([disks[0].subarray(0, CUT / 2), disks[1].subarray(CUT / 2)]);
  const moved = origin.serve('/moved', inOrder(redirect(origin.serve('/old', file(disks[0], { etag, upTo: CUT }))),
    redirect(origin.serve('/new', inOrder(file(next, { etag, upTo: 1000 }), file(next, { etag }))))));
  assert.match(await failure(node, { url: moved }), /the file changed/);
});

test('a response that ends before its first byte of content is not an empty file', async () => {
  const bytes = randomBytes(100);
  const heads = ['HTTP/1.1 200 OK\r\n', 'HTTP/1.1 200 OK\r\nETag: "a"\r\nContent-Le', 'HTTP/1.1 302 Found\r\n',
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n', 'HTTP/1.1 200 OK\r\n\r\n'];
  const raw = (text) => ({ socket }) => socket.end(text);
  await Promise.all(heads.map((head, i) => assertImports(bytes, { url: origin.serve(`/head${i}`, inOrder(raw(head), file(bytes))) })));

  // A second response confirms that a file without a length is empty.
  await assertImports(Buffer.alloc(0), { url: origin.serve('/empty', raw(heads.at(-1))) });
});

test('a download resumes with a new signature after the old one has expired', async () => {
  const bytes = randomBytes(SIZE);
  let signature = 0;
  origin.serve('/bucket', inOrder(file(bytes, { upTo: CUT }), status(403), file(bytes)));
  const url = origin.serve('/sign', (req, res) => redirect(`/bucket?id=1&X-Amz-Signature=${++signature}`)(req, res));

  await assertImports(bytes, { url });
  assert.equal(requestsOf('/bucket').at(-1).range, `bytes=${CUT}-`);
});

test('a failed import resumes when it is repeated with a renewed URL, unless the file has changed', async () => {
  const bytes = randomBytes(SIZE);
  for (const [path, later, requests] of [['/signed', bytes, 3], ['/replaced', randomBytes(SIZE), 4]]) {
    const url = origin.serve(path, inOrder(file(bytes, { upTo: CUT }), status(403), file(later)));
    assert.match(await failure(node, { url: `${url}?sig=1` }), /HTTP 403.*may have expired; repeat the import/);
    await assertImports(later, { url: `${url}?sig=2` });
    assert.deepEqual([requestsOf(path)[2].range, requestsOf(path).length], [`bytes=${CUT}-`, requests]);
  }
});

test('a running import takes over a renewed URL', async () => {
  const bytes = randomBytes(SIZE);
  const checksum = digest(bytes);
  let socket;
  const url = origin.serve('/renewed', inOrder(file(bytes, { upTo: CUT, then: (it) => (socket = it) }),
    (req, res) => (req.url.endsWith('2') ? file(bytes) : status(403))(req, res)));
  const first = await startImport(node, { url: `${url}?sig=1`, checksum });
  await untilTransfer(node, first.id, 'bytes arrive', (it) => it.bytes_done === CUT);
  assert.equal((await startImport(node, { url: `${url}?sig=2`, checksum })).id, first.id);
  socket.end();
  assert.ok(bytes.equals(await contentOf(node, first)));
  assert.equal(requestsOf('/renewed').at(-1).range, `bytes=${CUT}-`);
});

test('Retry-After is obeyed, as a number and as a date of another clock', async () => {
  const bytes = randomBytes(100);
  await Promise.all([[429, { 'retry-after': 2 }],
    [503, { date: 'Mon, 01 Jan 2001 00:00:00 GMT', 'retry-after': 'Mon, 01 Jan 2001 00:00:02 GMT' }],
  ].map(async ([number, headers]) => {
    const times = [];
    const handler = inOrder(status(number, headers), file(bytes));
    await assertImports(bytes, { url: origin.serve(`/${number}`, (req, res) => {
      times.push(performance.now());
      handler(req, res);
    }) });
    assert.ok(times[1] - times[0] > 1900, `${times}`);
  }));
  assert.match(await failure(node, { url: origin.serve('/tomorrow', status(503, { 'retry-after': 86400 })) }),
    /HTTP 503.*retry in 86400 seconds/);
  assert.equal(requestsOf('/tomorrow').length, 1);
});

test('a content coding is removed, unless it is the compression of the file', async () => {
  const bytes = randomBytes(SIZE);
  const packed = gzipSync(bytes);
  const coded = (body, options) => file(body, { headers: { 'content-encoding': 'gzip' }, ...options });
  const checksum = origin.serve('/SUMS', coded(gzipSync(`${digest(bytes)}  summed\n`)));

  await assertImports(bytes, { url: origin.serve('/coded', inOrder(coded(packed, { upTo: CUT }), coded(packed))) });
  assert.deepEqual(requestsOf('/coded').map((r) => [r['accept-encoding'], r.range]),
    [['identity', undefined], ['identity', `bytes=${CUT}-`]]);
  await assertImports(bytes, { url: origin.serve('/summed', coded(packed)), checksum });
  await assertImports(packed, { url: origin.serve('/a.gz', coded(packed)) });
  await assertImports(packed, { url: origin.serve('/b', coded(packed)), checksum: digest(packed) });
  const twice = origin.serve('/c.gz', coded(gzipSync(packed)));
  await assertImports(packed, { url: twice });
  await assertImports(bytes, { url: twice, checksum: digest(packed), unpack: true });
  assert.match(await failure(node, { url: origin.serve('/short', coded(packed.subarray(0, CUT))) }), /truncated/);
  assert.match(await failure(node, { url: origin.serve('/br', file(bytes, { headers: { 'content-encoding': 'br' } })) }),
    /cannot decode/);
});

test('a body that ends with its connection must be confirmed', async () => {
  const bytes = randomBytes(SIZE);
  const unframed = (len, headers = '') => (req) =>
    req.socket.end(Buffer.concat([Buffer.from(`HTTP/1.0 200 OK\r\n${headers}\r\n`), bytes.subarray(0, len)]));
  const etag = 'ETag: "1"\r\n';

  await Promise.all([
    ['/cut', [unframed(CUT), unframed(SIZE)], 3],
    ['/cut-summed', [unframed(CUT), unframed(SIZE)], 2, digest(bytes)],
    ['/cut-ranges', [unframed(CUT, etag), file(bytes, { etag: '"1"' })], 2],
    ['/complete', [unframed(SIZE, etag), status(416, { 'content-range': `bytes */${SIZE}` })], 2],
    ['/chunked', [(req, res) => res.write(bytes, () => res.end())], 1],
  ].map(async ([path, handlers, requests, checksum]) => {
    const transfer = await startImport(node, { url: origin.serve(path, inOrder(...handlers)), checksum });
    assert.ok(bytes.equals(await contentOf(node, transfer)), path);
    const { note } = (await untilEnded(node, transfer)).import;
    assert.equal(/stated no length/.test(note), ['/cut', '/complete', '/chunked'].includes(path), path);
    assert.equal(requestsOf(path).length, requests, path);
  }));
  assert.match(await failure(node, { url: origin.serve('/once', inOrder(unframed(CUT), status(404))) }),
    /no length, so the import needs a checksum/);
});

test('headers go only to the host of the URL, and are neither shown nor kept', async (t) => {
  const mirror = await startOrigin(t, { host: '127.0.0.2' });
  const bytes = randomBytes(SIZE);
  const guarded = (handler) => (req, res) =>
    (req.headers.authorization === 'Bearer sesame' ? handler : status(401))(req, res);
  const sums = file(Buffer.from(`${digest(bytes)}  private\n`));
  const url = origin.serve('/private', guarded(redirect(origin.serve('/inner', guarded(
    redirect(mirror.serve('/hop', redirect(origin.serve('/back', file(bytes))))))))));
  const secrets = join(tempDir(t), 'headers');
  writeFileSync(secrets, 'Authorization: Bearer sesame\r\n\r\nX-Key:sesame\n');

  const shown = [await node.succeed(['images', 'add', 'private:1', url, '--header', `@${secrets}`,
    '--checksum', origin.serve('/private.sum', guarded(sums))]),
  await node.succeed(['add', url, '--header', 'Authorization: Bearer sesame', '--checksum', mirror.serve('/sum', sums)])];
  assert.equal(requestsOf('/inner')[0]['x-key'], 'sesame');
  shown.push(mirror.requests, requestsOf('/back'));

  // Another token may select another file.
  const own = origin.serve('/own', (req, res) => res.end(digest(req.headers.authorization)));
  const addOwn = (who) => node.cli(['images', 'add', 'own:1', own, '--header', `Authorization: ${who}`]);
  assert.equal((await addOwn('anna')).code, code.ok);
  assert.match((await addOwn('ben')).err, /different content/);

  for (const header of ['Bearer sesame', 'A: sesame\nB: sesame', 'Bearer sesame: x', 'Range: sesame', '@/missing']) {
    const result = await node.cli(['add', url, '--header', header]);
    assert.equal(result.code, code.usage, result.err);
    shown.push(result);
  }
  for (const headers of [['sesame'], { A: 'sesame\r\nB: c' }, { A: 1 }, { Host: 'sesame' }, { A: 'sesame'.repeat(3000) }]) {
    const response = await node.call('POST', '/api/v1/imports', { json: { url, headers } });
    assert.equal(response.body.code, 'invalid_request');
    shown.push(response.body);
  }
  for (const path of ['/transfers', '/images', '/audit', '/diag']) shown.push(await node.api('GET', path));
  await untilClean(node);
  await node.stop();
  assert.doesNotMatch(JSON.stringify(shown) + node.log, /sesame/);
  for (const entry of readdirSync(node.dir, { recursive: true, withFileTypes: true }).filter((f) => f.isFile()))
    assert.ok(!readFileSync(join(entry.parentPath ?? entry.path, entry.name)).includes('sesame'), entry.name);
});

// Downloads that are interrupted.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { lacking } from '../lib/installed.mjs';
import { assertLeavesNothing, compress, contentOf, digest, failure, file, imported, inOrder, startImport,
  startImporter, startOrigin } from '../lib/origin.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 1_000_000;
const CUT = 400_000;

const rangesOf = (origin, path) => origin.requests.filter(({ url }) => url === path).map(({ range }) => range);
const hasReceived = (node, { id }, bytes) => until(`${bytes} bytes are downloaded`,
  async () => (await node.transfer(id)).bytes_done === bytes);

test('a dropped connection is resumed, with or without support by the origin', { skip: lacking('zstd') }, async (t) => {
  const origin = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1');
  const rest = `bytes=${CUT}-`;
  const busy = (req, res) => res.writeHead(503).end();

  await Promise.all([
    ['/ranges', {}, {}, [rest]],
    ['/busy', {}, { between: [busy] }, [rest, rest]],
    ['/no-ranges', { ranges: false }, {}, [rest]],
    ['/no-etag', { etag: null }, {}, [undefined]],
    ['/weak-etag', { etag: 'W/"1"' }, {}, [undefined]],
    ['/checksum', { etag: null }, { hasChecksum: true }, [rest]],
    ['/mirror', { etag: '"1"' }, { hasChecksum: true, later: { etag: '"2"' } }, [rest]],
  ].map(async ([path, options, { between = [], hasChecksum, later = options }, ranges]) => {
    const raw = randomBytes(SIZE);
    const packed = compress('zstd', raw);
    const url = origin.serve(path, inOrder(file(packed, { ...options, upTo: CUT }), ...between, file(packed, later)));
    const checksum = hasChecksum ? digest(packed) : undefined;

    assert.ok(raw.equals(await imported(node, { url, checksum, unpack: true })), path);
    assert.deepEqual(rangesOf(origin, path), [undefined, ...ranges], path);
  }));
});

test('a connection that has become slow is replaced only if the origin can resume', async (t) => {
  const origin = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1');
  const raw = randomBytes(SIZE);

  await Promise.all([
    ['/ranges', file(raw), true],
    ['/no-ranges', file(raw, { ranges: false }), false],
    ['/replaced', file(randomBytes(SIZE)), false],
    ['/expired', (req, res) => res.writeHead(403).end(), false],
  ].map(async ([path, later, canResume]) => {
    const trickle = (socket) => {
      let at = CUT;
      const timer = setInterval(() => {
        const recovers = !canResume && rangesOf(origin, path).length > 1;
        socket.write(raw.subarray(at, at += recovers ? SIZE : 20));
      }, 100);
      socket.on('close', () => clearInterval(timer));
    };
    const url = origin.serve(path, inOrder(file(raw, { upTo: CUT, then: trickle }), later));

    assert.ok(raw.equals(await imported(node, { url })), path);
    const offsets = rangesOf(origin, path).slice(1).map((range) => Number(range.match(/\d+/)));
    assert.deepEqual(offsets.map((offset) => offset > CUT), canResume ? [true, true] : [true], path);
  }));
});

test('kill -9, a stop and a pause lose no downloaded byte', async (t) => {
  const origin = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1');
  const raw = randomBytes(SIZE);
  const packed = compress('gzip', raw);
  const cuts = [200_000, 500_000, 700_000];
  const url = origin.serve('/a',
    inOrder(...cuts.map((upTo) => file(packed, { etag: '"1"', upTo, then() {} })), file(packed, { etag: '"1"' })));
  const transfer = await startImport(node, { url, checksum: digest(packed, 'sha512'), unpack: true });

  await hasReceived(node, transfer, cuts[0]);
  await node.killAndRestart();
  await hasReceived(node, transfer, cuts[1]);
  await node.stopAndRestart();
  await hasReceived(node, transfer, cuts[2]);
  for (const state of ['paused', 'running']) await node.api('PATCH', `/transfers/${transfer.id}`, { json: { state } });
  assert.ok(raw.equals(await contentOf(node, transfer)));
  assert.deepEqual(origin.requests.map((r) => [r.range, r['if-range']]),
    [[undefined, undefined], ...cuts.map((cut) => [`bytes=${cut}-`, '"1"'])]);
});

test('an origin that changes or stays truncated fails and leaves nothing', async (t) => {
  const origin = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1');
  const ignoresCondition = (handler) => (req, res) => {
    delete req.headers['if-range'];
    handler(req, res);
  };
  const otherEnd = (bytes) => Buffer.concat([bytes.subarray(0, -8), randomBytes(8)]);
  const changed = /the file changed on 127\.0\.0\.1 during the download/;

  await Promise.all([
    [() => file(randomBytes(SIZE)), changed],
    [() => file(randomBytes(SIZE)), changed, { hasChecksum: true }],
    [(old) => file(otherEnd(old)), changed],
    [(old) => file(otherEnd(old)), changed, { hasChecksum: true }],
    [(old) => ignoresCondition(file(otherEnd(old))), changed],
    [() => file(randomBytes(SIZE), { etag: null }), changed, { etag: null }],
    [(old) => file(old.subarray(0, -1), { etag: '"1"' }), changed, { etag: '"1"' }],
    [(old) => file(old, { upTo: CUT }), /the download from 127\.0\.0\.1 is truncated/],
    [(old) => file(old, { upTo: CUT, ranges: false }), /is truncated/],
  ].map(async ([later, message, { hasChecksum, etag } = {}], i) => {
    const old = randomBytes(SIZE);
    const url = origin.serve(`/${i}`, inOrder(file(old, { etag, upTo: CUT }), later(old)));

    assert.match(await failure(node, { url, checksum: hasChecksum ? digest(old) : undefined }), message, `case ${i}`);
  }));
  await assertLeavesNothing(node);
});

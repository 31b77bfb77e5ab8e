// What an import makes of the bytes of an origin: checksums, unpacking, conversion and errors.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { lacking } from '../lib/installed.mjs';
import { assertLeavesNothing, compress, digest, failure, file, imported, startImporter, startOrigin }
  from '../lib/origin.mjs';
import { scoped, tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { until } from '../lib/wait.mjs';

const TOOLS = ['gzip', 'xz', 'zstd', 'bzip2'];
const noQemu = lacking('qemu-img');
const disk = () => Buffer.concat([randomBytes(300 * 1024), Buffer.alloc(2 * MIB), randomBytes(1024),
  Buffer.alloc(MIB)]);

async function start(t, options) {
  const origin = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1', options);
  return { origin, node, serve: (bytes, more) => origin.serve(`/${digest(bytes)}`, file(bytes, more)) };
}

/** Returns the bytes of `raw` in another format. */
function convert(t, raw, format, ...options) {
  const [from, to] = ['from', 'to'].map((name) => join(tempDir(t), name));
  writeFileSync(from, raw);
  execFileSync('qemu-img', ['convert', '-f', 'raw', '-O', format, ...options, from, to]);
  return readFileSync(to);
}

/** A qcow2 file whose content is that of another file of the test. */
function overlay(t) {
  const [base, top] = ['base', 'top'].map((name) => join(tempDir(t), name));
  writeFileSync(base, randomBytes(4096));
  execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', 'raw', '-b', base, top]);
  return readFileSync(top);
}

test('each format is unpacked into a sparse blob, also from several streams', { skip: lacking('xz', 'zstd', 'bzip2') }, async (t) => {
  const { origin, node, serve } = await start(t);
  for (const tool of TOOLS) {
    const raw = disk();
    const packed = Buffer.concat([raw.subarray(0, 1000), Buffer.alloc(0), raw.subarray(1000)]
      .map((part) => compress(tool, part, ...tool === 'xz' ? ['-T2', '--block-size=200KiB'] : [])));
    const url = origin.serve(`/${tool}/my%20disk`, file(packed));
    const checksum = origin.serve(`/${tool}/SUMS`,
      file(Buffer.from(`${digest('other', 'sha512')}  other\r\n${digest(packed, 'sha512')} *my disk\r\n`)));

    assert.ok(raw.equals(await imported(node, { url, checksum, unpack: true })), tool);
  }
  for (const blob of (await node.blobs()).items) assert.ok(blob.allocated_bytes < MIB, JSON.stringify(blob));

  const packed = compress('gzip', 'text');
  const page = Buffer.from('<!DOCTYPE html>');
  assert.deepEqual(await imported(node, { url: serve(packed) }), packed);
  assert.equal(String(await imported(node,
    { url: serve(Buffer.concat([packed, Buffer.from('a signature')])), unpack: true })), 'text');
  assert.deepEqual(await imported(node, { url: serve(Buffer.alloc(0)), unpack: true }), Buffer.alloc(0));
  assert.deepEqual(await imported(node, { url: serve(page), checksum: digest(page) }), page);
  assert.deepEqual(await imported(node, { url: origin.serve('/page.html', file(page)) }), page);
});

test('a wrong checksum, a bad stream and an error page each fail and leave nothing',
  { skip: lacking('xz', 'zstd', 'bzip2') }, async (t) => {
  const { origin, node, serve } = await start(t);
  const raw = disk();
  const url = origin.serve('/disk', file(raw));
  const page = serve(Buffer.from('\n<!DOCTYPE html><title>Log in</title>'));
  const sums = (text) => serve(Buffer.from(text));
  const cases = [
    [{ url, checksum: digest('other') }, `expected sha256:${digest('other')}, downloaded sha256:${digest(raw)}`],
    [{ url: serve(compress('zstd', raw)), checksum: digest(raw) }, 'checksum does not match'],
    [{ url: page }, 'an HTML page'],
    [{ url: page, checksum: digest(raw) }, 'an HTML page'],
    [{ url: serve(Buffer.from('<h1>Sorry</h1>'), { headers: { 'content-type': 'text/html' } }) }, 'an HTML page'],
    [{ url: `${origin.url}/missing` }, 'does not have the file (HTTP 404)'],
    [{ url: origin.serve('/denied', (req, res) => res.writeHead(403).end()) }, 'denies access'],
    [{ url, checksum: page }, 'an HTML page'],
    [{ url, checksum: `${origin.url}/missing` }, 'the sums file cannot be read'],
    [{ url, checksum: sums(`${digest(raw)}  other\n${digest(raw)}  third\n`) }, 'does not list "disk"'],
    [{ url, checksum: sums(`${digest(raw, 'md5')}  disk\n`) }, 'no SHA-256 or SHA-512'],
    [{ url, checksum: serve(Buffer.alloc(9 * MIB)) }, 'larger than 8 MiB'],
  ];
  for (const tool of TOOLS) {
    const packed = compress(tool, raw);
    const damaged = Buffer.from(packed);
    damaged[packed.length >> 1] ^= 1;
    cases.push([{ url: serve(packed.subarray(0, -3)) }, `the ${tool} stream is truncated`],
      [{ url: serve(damaged) }, `the ${tool} stream is damaged`]);
  }
  for (const [json, expected] of cases) {
    const message = await failure(node, { ...json, unpack: true });
    assert.ok(message.includes(expected), `${expected}: ${message}`);
  }
  await assertLeavesNothing(node);
});

test('the download, the unpacked size and the memory of a decoder are limited',
  { skip: lacking('xz', 'zstd', 'bzip2') }, async (t) => {
  const { origin, node, serve } = await start(t, { args: ['--import.max_size=2MiB'] });
  const large = Buffer.alloc(2 * MIB + 1);
  const chunked = origin.serve('/chunked', (req, res) => res.write(large));
  // The header of this frame states a window of 2 GiB.
  const zstd = Buffer.from('28b52ffd00a8090000ff', 'hex');
  // The header of its only block states a dictionary of 1 GiB.
  const xz = Buffer.from('fd377a585a000004e6d6b44602002101240000005e1fc7f90100007800000000', 'hex');

  for (const url of [serve(large), chunked, ...TOOLS.map((tool) => serve(compress(tool, large)))])
    assert.match(await failure(node, { url, unpack: true }), /larger than the limit of 2MiB/);
  for (const bytes of [zstd, xz])
    assert.match(await failure(node, { url: serve(bytes), unpack: true }), /more than 256 MiB of memory/);
  await assertLeavesNothing(node);
  assert.equal((await imported(node, { url: serve(compress('xz', large.subarray(1))), unpack: true })).length, 2 * MIB);
});

test('an import beyond the quota fails and leaves nothing', async (t) => {
  const { node, serve } = await start(t, { args: ['--store.quota=2MiB'] });

  assert.match(await failure(node, { url: serve(randomBytes(4 * MIB)) }),
    /no space.* has 4194304 bytes, and \d+ bytes are free/);
  await assertLeavesNothing(node);
  const sparse = disk();
  assert.ok(sparse.equals(await imported(node, { url: serve(sparse) })));
});

test('an import that fills the disk fails and leaves nothing', (t) => scoped(async (scope) => {
  const small = SmallDisk.create(scope, 32 * MIB);
  if (!small) {
    t.skip('needs root');
    return;
  }
  const { node, serve } = await start(scope, { dir: join(small.dir, 'data') });

  assert.match(await failure(node, { url: serve(randomBytes(32 * MIB)) }), /no space/);
  await assertLeavesNothing(node);
  const raw = disk();
  assert.ok(raw.equals(await imported(node, { url: serve(raw) })));
}));

test('qemu-img converts an image, but never one that refers to another file', { skip: noQemu || lacking('xz') }, async (t) => {
  const { node, serve } = await start(t, { args: ['--import.max_size=8MiB'] });
  const raw = disk();
  const qcow2 = convert(t, raw, 'qcow2', '-c');

  for (const [bytes, expected] of [[overlay(t), /has a backing file/], [qcow2.subarray(0, 300_000), /truncated/],
    [convert(t, Buffer.alloc(9 * MIB), 'qcow2'), /larger than the limit/]])
    assert.match(await failure(node, { url: serve(bytes), convert: 'raw' }), expected);
  await assertLeavesNothing(node);
  for (const bytes of [compress('xz', compress('gzip', qcow2)), convert(t, raw, 'vmdk'), raw])
    assert.ok(raw.equals(await imported(node, { url: serve(bytes), convert: 'raw', unpack: true })));
});

test('a conversion needs qemu-img, which ends with its import and with the node', { skip: noQemu }, async (t) => {
  const bin = tempDir(t);
  const { origin, node, serve } = await start(t, { env: { PATH: bin } });
  const json = { url: serve(convert(t, disk(), 'qcow2')), convert: 'raw' };
  const readText = (path) => spawnSync('cat', [path], { encoding: 'utf8' }).stdout;

  assert.match(await failure(node, json), /install the package qemu-utils/);
  assert.equal(origin.connections, 0);
  for (const end of [(id) => node.cancel(id), () => node.kill9()]) {
    const pidFile = join(tempDir(t), 'pid');
    writeFileSync(join(bin, 'qemu-img'), `#!/bin/sh\necho $$ >${pidFile}\nexec /bin/sleep 100\n`, { mode: 0o755 });
    const { id } = await node.api('POST', '/imports', { json });
    const pid = await until('the program runs', () => readText(pidFile).trim());
    await end(id);
    await until('the program has ended', () => readText(`/proc/${pid}/cmdline`) === '');
  }
});

test('firn add and firn images add unpack and convert local files', { skip: noQemu || lacking('xz', 'zstd') }, async (t) => {
  const { node } = await start(t);
  const cwd = tempDir(t);
  node.cliOptions = { cwd, env: { TMPDIR: cwd } };
  const raw = disk();
  const packed = compress('xz', raw);
  for (const [name, bytes] of Object.entries({ 'a.raw.xz': packed, 'b.gz': compress('gzip', raw), c: raw,
    'cut.xz': packed.subarray(0, -1), 'd.qcow2.zst': compress('zstd', convert(t, raw, 'qcow2')),
    'top.qcow2': overlay(t) })) writeFileSync(join(cwd, name), bytes);

  const added = await node.cli(['add', '--unpack', 'a.raw.xz', 'b.gz', 'c']);
  const hash = added.out.slice(0, 64);
  assert.equal(added.out, `${hash}  a.raw.xz\n${hash}  b.gz\n${hash}  c\n`, added.err);
  assert.ok(raw.equals(await node.getBytes(hash)));
  assert.equal((await node.cli(['add', '--unpack', '-'], { input: packed })).out, `${hash}  -\n`);
  assert.equal((await node.cli(['add', '--convert', 'raw', 'd.qcow2.zst'])).out, `${hash}  d.qcow2.zst\n`);
  assert.deepEqual((await node.blobs()).items.flatMap(({ names }) => names).sort(), ['a.raw', 'b', 'c', 'd.raw']);

  // The second and third command find the version with the same content.
  for (const args of [['images', 'add', 'os:1', 'a.raw.xz', '--unpack'], ['images', 'add', 'os:1', 'b.gz', '--unpack'],
    ['images', 'add', 'os:1', 'd.qcow2.zst', '--convert', 'raw']]) {
    const result = await node.cli(args);
    assert.equal(result.code, code.ok, result.err);
    assert.doesNotMatch(result.err, /Warning/);
  }
  assert.equal((await node.api('GET', '/images/os/1')).hash, hash);

  for (const [args, exit, message] of [
    [['add', '--unpack', 'cut.xz'], code.failed, /the xz stream is truncated/],
    [['images', 'add', 'os:2', 'top.qcow2', '--convert', 'raw'], code.failed, /has a backing file/],
    [['add', '--convert', 'qcow2', 'c'], code.usage, /--convert must be raw/],
    [['add', '--unpack', '.'], code.usage, /single files/],
    [['images', 'add', 'os:2', hash, '--unpack'], code.usage, /local file or a URL/],
  ]) {
    const result = await node.cli(args);
    assert.equal(result.code, exit, result.err);
    assert.match(result.err, message);
  }
});

// Zip files can be read from front to back, without their central directory.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync, inflateRawSync } from 'node:zlib';

import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';

const DEFLATED = 8;
const HAS_DESCRIPTOR = 8;

const crc32 = (bytes) => gzipSync(bytes).subarray(-8).readUInt32LE();

/** The entries by name, read under the rules of Java's ZipInputStream. */
function readStream(zip) {
  const entries = {};
  let at = 0;
  while (zip.readUInt32LE(at) === 0x04034b50) {
    const nameEnd = at + 30 + zip.readUInt16LE(at + 26);
    const name = zip.toString('utf8', at + 30, nameEnd);
    const begin = nameEnd + zip.readUInt16LE(at + 28);
    let sums = at + 14;
    let stored = zip.readUInt32LE(at + 18);
    if (zip.readUInt16LE(at + 6) & HAS_DESCRIPTOR) {
      assert.equal(zip.readUInt16LE(at + 8), DEFLATED, `the end of ${name} cannot be found`);
      const { buffer, engine } = inflateRawSync(zip.subarray(begin), { info: true });
      entries[name] = buffer;
      stored = engine.bytesWritten;
      assert.equal(zip.readUInt32LE(begin + stored), 0x08074b50);
      sums = begin + stored + 4;
      at = sums + 12;
    } else {
      at = begin + stored;
      entries[name] = zip.subarray(begin, at);
    }
    assert.deepEqual([0, 4, 8].map((field) => zip.readUInt32LE(sums + field)),
      [crc32(entries[name]), stored, entries[name].length], name);
  }
  assert.equal(zip.readUInt32LE(at), 0x02014b50, 'the central directory follows');
  return entries;
}

test('a streaming reader gets every entry of a zip file', { skip: lacking('unzip') }, async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  const files = Object.fromEntries([0, 1, 65_534, 65_535, 65_536, 131_070, 400_000]
    .map((size) => [`d/ü${size}`, randomBytes(size)]));
  mkdirSync(join(cwd, 'd/empty'), { recursive: true });
  symlinkSync('ü1', join(cwd, 'd/link'));
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(cwd, name), bytes);
  const { hash } = JSON.parse((await node.cli(['add', 'd', '--json'], { cwd })).out);
  const { body } = await node.call('GET', `/api/v1/collections/${hash}?format=zip`);

  const entries = readStream(body);
  for (const [name, bytes] of Object.entries(files)) assert.ok(entries[name].equals(bytes), name);
  assert.deepEqual([String(entries['d/link']), entries['d/empty/'].length], ['ü1', 0]);
  writeFileSync(join(cwd, 'd.zip'), body);
  execFileSync('unzip', ['-tq', 'd.zip'], { cwd });
});

test('unzip restores the modes and times of folders that contain files', { skip: lacking('unzip') }, async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  mkdirSync(join(cwd, 'd/private'), { recursive: true, mode: 0o700 });
  writeFileSync(join(cwd, 'd/private/file'), 'text');
  utimesSync(join(cwd, 'd/private'), 1e9, 1e9);
  const added = await node.cli(['add', '--times', 'd', '-q'], { cwd });
  const { body } = await node.call('GET', `/api/v1/collections/${added.out.trim()}?format=zip`);
  writeFileSync(join(cwd, 'd.zip'), body);
  execFileSync('unzip', ['-q', 'd.zip', '-d', 'out'], { cwd });
  const { mode, mtimeMs } = statSync(join(cwd, 'out/d/private'));
  assert.deepEqual([mode & 0o777, mtimeMs], [0o700, 1e12]);
});

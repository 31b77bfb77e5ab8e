// Which files become images: complete, truncated, dependent on other files, or archives.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { code } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';

const SECTOR = 512;
const DISK_BYTES = 2 << 20;
const skip = lacking('qemu-img');

const scope = fileScope();
let node;
let cwd;
let versions = 0;

before(async () => {
  cwd = tempDir(scope);
  node = await Firnd.start(scope);
  writeFileSync(join(cwd, 'disk'), Buffer.from(randomBytes(DISK_BYTES / 2).toString('hex')));
});

const put = (body) => node.call('PUT', `/api/v1/images/test/${++versions}`, { body });

function convert(how) {
  execFileSync('qemu-img', ['convert', '-f', 'raw', '-O', ...how.split(' '), 'disk', 'out'], { cwd });
  return readFileSync(join(cwd, 'out'));
}

async function assertAccepted(bytes, format, size = DISK_BYTES) {
  const { status, body } = await put(bytes);
  assert.deepEqual([status, body.format, body.virtual_size], [201, format, size], body.detail);
}

async function assertRefused(bytes, reason) {
  const { status, body } = await put(bytes);
  assert.equal(status, 422, `a file of ${bytes.length} bytes was accepted`);
  assert.match(body.detail, reason);
}

for (const how of ['qcow2', 'qcow2 -c', 'qcow2 -o extended_l2=on', 'qcow2 -o cluster_size=512', 'vmdk',
  'vmdk -o subformat=streamOptimized', 'vhdx -o block_size=1M']) {
  test(`${how} is accepted only if it is complete`, { skip }, async () => {
    const bytes = convert(how);
    await assertAccepted(bytes, how.split(' ')[0]);
    // The disk has no zero bytes, so those at the end of the file are padding.
    const end = bytes.findLastIndex((byte) => byte !== 0);
    for (const length of [end - SECTOR, end >> 1, 2 * SECTOR])
      await assertRefused(bytes.subarray(0, length), /truncated/);
  });
}

test('a VMDK with its tables at the end needs its footer', { skip }, async () => {
  const bytes = convert('vmdk -o subformat=streamOptimized');
  const footer = Buffer.alloc(3 * SECTOR);
  footer.writeUInt32LE(3, 12);
  bytes.copy(footer, SECTOR, 0, SECTOR);
  bytes.fill(0xff, 56, 64);
  const stream = Buffer.concat([bytes, footer]);
  writeFileSync(join(cwd, 'stream'), stream);
  execFileSync('qemu-img', ['compare', 'stream', 'disk'], { cwd });
  await assertAccepted(stream, 'vmdk');
  await assertRefused(stream.subarray(0, -SECTOR), /truncated/);
});

test('an ISO file must be as long as its volume', async () => {
  const iso = Buffer.alloc(100 * 2048);
  iso.write('\x00CD001\x01', 16 * 2048, 'latin1'); // a boot record may come first
  iso.write('\x01CD001\x01', 17 * 2048, 'latin1');
  iso.writeUInt32LE(100, 17 * 2048 + 80);
  iso.writeUInt16LE(2048, 17 * 2048 + 128);
  await assertAccepted(iso, 'iso', iso.length);
  await assertAccepted(Buffer.concat([iso, Buffer.alloc(SECTOR)]), 'iso', iso.length + SECTOR);
  await assertRefused(iso.subarray(0, -1), /truncated/);
  await assertRefused(iso.subarray(0, 16 * 2048 + 200), /truncated/);
});

test('a VMDK that names another file is refused', { skip }, async () => {
  const bytes = convert('vmdk');
  const text = bytes.toString('latin1', SECTOR, bytes.indexOf(0, SECTOR));
  const hint = 'parentFileNameHint="parent.vmdk"\n';
  const withText = (descriptor) => {
    const copy = Buffer.from(bytes);
    copy.write(`${descriptor}\0`, SECTOR, 'latin1');
    return copy;
  };
  assert.match(text, /parentCID=ffffffff/);
  for (const descriptor of [text + hint, `${text}# ${hint}`, `${text}  RW\t8 FLAT "other" 0\n`,
    text.replace(/SPARSE ".*"/, 'FLAT "other" 0')])
    await assertRefused(withText(descriptor), /refers to other files/);

  // The header points to a harmless descriptor, but qemu searches the usual place.
  const moved = withText(hint);
  moved.write(text, 10 * SECTOR, 'latin1');
  moved.writeBigUInt64LE(10n, 28);
  moved.writeBigUInt64LE(10n, 36);
  await assertRefused(moved, /refers to other files/);
});

test('a VMDK descriptor is recognized without its title', async () => {
  await assertRefused(Buffer.from('# x\nversion=1\ncreateType="monolithicFlat"\nRW 8 FLAT "other" 0\n'),
    /refers to other files/);
  await assertAccepted(Buffer.from('version=1\n'), 'raw', 10);
});

test('other disk formats are not accepted as raw', { skip }, async () => {
  for (const how of ['parallels', 'vdi', 'qed', 'vpc', 'vpc -o subformat=fixed'])
    await assertRefused(convert(how), /is not supported; convert it/);
});

test('an archive is added with a warning, whatever its name', async () => {
  writeFileSync(join(cwd, 'vm.ovf'), '<Envelope/>');
  const add = (input) => node.cli(['images', 'add', `test:${++versions}`, '-'], { input });
  const tar = (...files) => execFileSync('tar', ['cf', '-', ...files], { cwd, maxBuffer: 2 * DISK_BYTES });
  for (const [input, warning] of [[tar('vm.ovf', 'disk'), /Warning: .* OVA .*tar xf/],
    [tar('disk'), /Warning: .*unpack it/], [gzipSync('disk'), /Warning: .*unpack it/]]) {
    const got = await add(input);
    assert.equal(got.code, code.ok, got.err);
    assert.match(got.err, warning);
  }
  assert.doesNotMatch((await add('disk')).err, /Warning/);
});

// Disks as vendors package them: archives, layers of compression, and VHD.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { before, test } from 'node:test';
import { crc32 } from 'node:zlib';

import { code } from '../lib/cli.mjs';
import { Contract } from '../lib/contract.mjs';
import { DISK_CHOICES, packFiles } from '../lib/disk_choices.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { untilClean } from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { digest, failure, file, imported, startImporter, startOrigin } from '../lib/origin.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';

const skip = lacking('qemu-img', 'zip', 'lz4', 'xz', 'cpio');
const scope = fileScope();
const disk = Buffer.concat([Buffer.alloc(8192), randomBytes(100_000), Buffer.alloc(MIB)], MIB);
let cwd, origin, node, versions = 0;

const sh = (script) => execFileSync('sh', ['-ec', script], { cwd, stdio: 'pipe' });
const read = (name) => readFileSync(join(cwd, name));
const urlOf = (name) => origin.serve(`/${name}`, file(read(name)));
const add = (source, ...options) => node.cli(['images', 'add', `os:${++versions}`, source, ...options]);

async function assertAdds(expected, source, ...options) {
  const result = await add(source, ...options);
  assert.equal(result.code, code.ok, `${source}: ${result.err}`);
  const image = await node.api('GET', `/images/os/${versions}`);
  assert.ok(expected.equals(await node.getBytes(image.hash)), source);
  return { image, err: result.err };
}

async function assertRefuses(message, source, ...options) {
  const result = await add(source, ...options);
  assert.notEqual(result.code, code.ok, source);
  assert.match(result.err, message);
  assert.equal((await node.call('GET', `/api/v1/images/os/${versions}`)).status, 404);
}

/** An lzip member is an LZMA stream between a header and a trailer. */
function lzip(bytes) {
  const stream = execFileSync('xz', ['-0', '--format=lzma'], { input: bytes }).subarray(13);
  const trailer = Buffer.alloc(20);
  trailer.writeUInt32LE(crc32(bytes));
  trailer.writeUInt32LE(bytes.length, 4);
  trailer.writeUInt32LE(stream.length + 26, 12);
  return Buffer.concat([Buffer.from('LZIP\x01\x14'), stream, trailer]);
}

before(async () => {
  if (skip) return;
  cwd = tempDir(scope);
  [origin, node] = await Promise.all([startOrigin(scope),
    startImporter(scope, '127.0.0.1', { args: ['--import.max_size=8MiB'] })]);
  node.cliOptions = { cwd, env: { TMPDIR: cwd } };
  writeFileSync(join(cwd, 'dense'), disk);
  sh(`cp --sparse=always dense disk.raw; echo text >README; echo '<Envelope/>' >vm.ovf
    head -c 4096 /dev/urandom >data.img; cp data.img seed.iso; cp data.img ._disk.raw
    qemu-img convert -O vmdk -o subformat=streamOptimized disk.raw vm.vmdk
    tar cf vm.ova vm.ovf vm.vmdk seed.iso; tar cf two.tar ./disk.raw data.img; zip -q disk.zip README disk.raw`);
});

test('the only disk is extracted, whatever the archive and the compression', { skip }, async () => {
  sh(`tar czSf gce.tar.gz --format=oldgnu disk.raw; tar cSf pax.tar --format=pax ._disk.raw disk.raw
    tar cf v7.tar --format=v7 README disk.raw; tar cf nameless.tar dense; lz4 -q pax.tar pax.tar.lz4
    lz4 -q disk.raw disk.lz4; xz -0k --format=lzma v7.tar; gzip <disk.raw | xz -0 >twice.xz
    cp twice.xz dïsk.img.xz; zip -q inner.zip dïsk.img.xz; zip -q - disk.raw | cat >streamed.zip
    for format in newc crc odc bin; do echo disk.raw | cpio -o -H $format >$format.cpio; done
    ln disk.raw link.raw; printf 'link.raw\\ndisk.raw\\n' | cpio -o -H newc >linked.cpio; rm link.raw`);
  const swapped = read('bin.cpio');
  for (const at of [0, swapped.lastIndexOf('TRAILER!!!') - 26]) swapped.subarray(at, at + 26).swap16();
  writeFileSync(join(cwd, 'big-endian.cpio'), swapped);
  writeFileSync(join(cwd, 'v7.tar.lz'), lzip(read('v7.tar')));
  for (const name of ['gce.tar.gz', 'nameless.tar', 'pax.tar.lz4', 'disk.lz4', 'v7.tar.lzma', 'v7.tar.lz', 'twice.xz',
    'disk.zip', 'inner.zip', 'streamed.zip',
    ...['newc', 'crc', 'odc', 'bin', 'big-endian', 'linked'].map((it) => `${it}.cpio`)]) {
    const { image, err } = await assertAdds(disk, urlOf(name));
    assert.doesNotMatch(err, /Warning/, name);
    assert.ok(image.allocated_size < MIB / 2, name);
  }
  await assertAdds(disk, 'gce.tar.gz', '--unpack');
  await assertAdds(disk, urlOf('inner.zip'), '--member', 'dïsk.img.xz');
});

test('an OVA, a Vagrant box and a VHD are converted', { skip }, async () => {
  sh(`qemu-img convert -O qcow2 disk.raw box.img; echo {} >metadata.json; tar czf vm.box metadata.json box.img
    qemu-img convert -O vpc -o force_size disk.raw dynamic.vhd; head -c -512 dynamic.vhd >cut.vhd
    qemu-img convert -O vpc -o force_size,subformat=fixed disk.raw fixed.vhd
    zip -q azure.zip fixed.vhd; zip -q ova.zip vm.ova`);
  assert.equal((await assertAdds(read('vm.vmdk'), urlOf('vm.ova'))).image.format, 'vmdk');
  for (const source of [...['vm.box', 'dynamic.vhd', 'azure.zip', 'ova.zip'].map(urlOf), 'vm.ova', 'fixed.vhd'])
    await assertAdds(disk, source, '--convert', 'raw');
  await assertRefuses(/VHD is not supported; convert it with --convert raw/, urlOf('azure.zip'));
  await assertRefuses(/truncated/, urlOf('cut.vhd'), '--convert', 'raw');

  const child = read('dynamic.vhd');
  for (const footer of [0, child.length - 512]) child.writeUInt32BE(4, footer + 60);
  writeFileSync(join(cwd, 'child.vhd'), child);
  await assertRefuses(/has a parent disk/, urlOf('child.vhd'), '--convert', 'raw');
});

test('an archive with several disks is kept, unless a conversion needs one of them', { skip }, async () => {
  sh('gzip -k two.tar');
  const disks = /2 disks; choose one with --member: "disk.raw", "data.img"/;
  for (const source of [urlOf('two.tar.gz'), 'two.tar.gz']) {
    const { image, err } = await assertAdds(read('two.tar'), source, '--unpack');
    assert.equal(image.archive, 'tar');
    assert.match(err, disks);
    await assertRefuses(disks, source, '--convert', 'raw');
  }
});

test('the files that an extraction drops are named', { skip }, async () => {
  sh(`cp data.img vmlinux; tar czf micro.tar.gz vmlinux seed.iso disk.raw; tar cf inner.ova vm.ovf disk.raw
    zip -q outer.zip README inner.ova; mkdir many; for i in $(seq 90); do echo $i >many/file-$i; done
    tar cf many.tar disk.raw many`);
  const note = 'Extracted "disk.raw", and dropped 2 other files: "vmlinux", "seed.iso".';
  const [url, checksum] = [urlOf('micro.tar.gz'), digest(read('micro.tar.gz'))];
  for (const args of [['micro.tar.gz', '--unpack'], [url], [url, '--member', 'disk.raw']])
    assert.ok((await assertAdds(disk, ...args)).err.includes(note), args.join(' '));
  // With --if-changed, the version comes from the history of an unpublished download.
  await node.succeed(['images', 'add', 'micro:1', url, '--checksum', checksum, '--if-changed']);
  const [image, transfer] = await Promise.all(['', '/import'].map((path) => node.api('GET', `/images/micro/1${path}`)));
  new Contract().checkData('Image', image);
  assert.deepEqual([image.origin.note, transfer.import.note], [note, note]);
  assert.ok((await node.output(['images', 'show', 'micro:1'])).includes(`note\t${note}\n`));
  assert.ok((await node.succeed(['add', url, '--member', 'disk.raw'])).err.includes(note));

  assert.match((await assertAdds(disk, urlOf('outer.zip'))).err, /dropped 2 other files: "README", "vm.ovf"\.$/m);
  assert.match((await assertAdds(disk, urlOf('many.tar'))).err, /dropped 90 other files: "many.*", \.\.\./);
  sh('tar cf only.tar disk.raw');
  assert.equal((await assertAdds(disk, urlOf('only.tar'))).image.origin.note, 'Extracted "disk.raw".');
  assert.equal((await assertAdds(disk, urlOf('disk.raw'))).image.origin.note, undefined);
});

test('the choice of a disk is frozen, and the chosen file is named', { skip }, async (t) => {
  for (const [chosen, files] of DISK_CHOICES) {
    for (const order of files.length > 1 ? [files, files.toReversed()] : [files]) {
      const dir = tempDir(t);
      const { out, err } = await add(packFiles(dir, order), '--unpack');
      assert.equal(out, `os:${versions}\n`, err);
      assert.equal(err.match(/^Extracted "(.*?)"/m)?.[1] ?? null, chosen && basename(chosen), `${order}`);
      const bytes = await node.api('GET', `/images/os/${versions}/content`);
      assert.ok(bytes.equals(readFileSync(join(dir, chosen ?? 'all.tar'))), `${order}`);
    }
  }
});

test('a seed, a kernel or a boot partition is not taken for the disk', { skip }, async () => {
  sh(`cp disk.raw rootfs.ext4; cp disk.raw rootfs; for name in initrd.img vmlinuz seed.img boot.img; do cp data.img $name; done
    tar cf fs.tar vmlinuz initrd.img seed.iso seed.img rootfs.ext4
    tar cf seeded.tar seed.iso rootfs; tar cf parts.tar boot.img rootfs.ext4`);
  assert.match((await assertAdds(disk, urlOf('fs.tar'))).err, /Extracted "rootfs.ext4", and dropped 4/);
  for (const name of ['seeded.tar', 'parts.tar']) assert.match((await assertAdds(read(name), urlOf(name))).err, /Warning/);
});

test('--member chooses among several disks', { skip }, async () => {
  const url = urlOf('two.tar');
  await assertRefuses(/no file "nope"; its disks are "disk.raw"/, url, '--member', 'nope');
  await assertRefuses(/--member needs a tar/, urlOf('disk.raw'), '--member', 'disk.raw');
  await assertRefuses(/cannot be combined/, url, '--member', 'disk.raw', '--no-unpack');
  await assertAdds(read('data.img'), 'two.tar', '--member', 'data.img');
  await assertAdds(read('data.img'), url, '--member', './data.img');
  const { image } = await assertAdds(disk, url, '--member', 'disk.raw');
  new Contract().checkData('Image', image);
  assert.equal(image.origin.member, 'disk.raw');
  await node.fails(['images', 'add', `os:${versions}`, url, '--member', 'data.img'], code.failed, /different content/);

  sh('cp two.tar two.ova; zip -q two.zip two.ova');
  await assertAdds(disk, urlOf('two.zip'), '--member', 'disk.raw');
});

test('a plain file stays an archive unless a member is named', { skip }, async () => {
  const [url, checksum] = [urlOf('disk.zip'), digest(read('disk.zip'))];
  assert.deepEqual(await imported(node, { url, unpack: true, checksum }), read('disk.zip'));
  await assertAdds(disk, url, '--checksum', checksum);
  for (const source of [url, 'disk.zip']) {
    const { out, err } = await node.cli(['add', source, '--member', 'README']);
    assert.equal(String(await node.getBytes(out.slice(0, 64))), 'text\n', err);
  }
  assert.equal((await node.api('GET', '/resolve?what=README')).matches.length, 1);
  assert.match(await failure(node, { url, member: 'README', unpack: false }), /only when the file is unpacked/);
});

test('an archive that is kept is never called a raw disk', { skip }, async () => {
  sh(`mkdir -p root/etc root/boot; cp disk.raw root/boot/efi.img; cp README root/etc/issue
    tar cf root.tar -C root boot etc; gzip -k root.tar; tar cf texts.tar README; lz4 -q disk.raw kept.lz4`);
  for (const [kind, expected, ...args] of [['tar', 'root.tar', urlOf('root.tar.gz')],
    ['tar', 'texts.tar', urlOf('texts.tar')], ['zip', 'disk.zip', urlOf('disk.zip'), '--no-unpack'],
    ['tar', 'root.tar', 'root.tar', '--unpack'], ['ova', 'vm.ova', 'vm.ova'], ['lz4', 'kept.lz4', 'kept.lz4']]) {
    const { image, err } = await assertAdds(read(expected), ...args);
    assert.equal(image.archive, kind);
    assert.match(err, new RegExp(`^${kind}, .*\nWarning`));
    assert.match((await node.cli(['images', 'show', `os:${versions}`])).out, new RegExp(`^format\t${kind}$`, 'm'));
  }
  assert.match((await node.cli(['images', 'ls', 'os'])).out, /\tlz4\t/);
  await assertRefuses(/no disk was found/, urlOf('root.tar'), '--convert', 'raw');
});

test('a damaged, encrypted or excessive archive publishes nothing', { skip }, async () => {
  sh(`tar cf - dense | head -c 500000 >cut.tar; tar cf - README dense | head -c 50000 >cut-later.tar
    head -c 50000 disk.zip >cut.zip; lz4 <disk.raw | head -c 50000 >cut.lz4; zip -q0 flipped.zip disk.raw
    zip -q -P secret locked.zip disk.raw; truncate -s 1T huge.raw; tar cSf huge.tar huge.raw
    (lz4 <disk.raw; echo damaged; lz4 <disk.raw) >gap.lz4
    head -c 9M /dev/zero | lz4 >huge.lz4; gzip <README | gzip | gzip | gzip | gzip | gzip | gzip | gzip >deep.gz`);
  const flipped = read('flipped.zip');
  flipped[50_000] ^= 1;
  writeFileSync(join(cwd, 'flipped.zip'), flipped);
  for (const name of ['cut.tar', 'cut-later.tar', 'cut.zip', 'cut.lz4', 'gap.lz4', 'flipped.zip', 'locked.zip'])
    await assertRefuses(/cannot be unpacked/, urlOf(name));
  for (const name of ['huge.tar', 'huge.lz4']) await assertRefuses(/larger than the limit of 8MiB/, urlOf(name));
  await assertRefuses(/packed more than/, urlOf('deep.gz'));
  await untilClean(node);
});

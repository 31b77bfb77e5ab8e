// The examples run as they are, against real nodes.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { expected, Guest, guestMissing, scatter } from '../lib/guest.mjs';
import { startWithNbd } from '../lib/nbd.mjs';
import { tempDir } from '../lib/scope.mjs';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const example = (name) => join(root, 'examples', name);
const run = promisify(execFile);

function at(node) {
  return { env: { ...process.env, FIRN_URL: `http://${node.http}` } };
}

test('blobs.sh puts a file in and reads it back', async (t) => {
  const node = await Firnd.start(t);
  const dir = tempDir(t);
  for (const size of [0, 1, 16385, 1_000_003]) {
    const file = join(dir, `file-${size}`);
    writeRandom(file, size);
    const { stdout } = await run(example('blobs.sh'), [file, `n${size}`],
      at(node));
    assert.match(stdout, /^[0-9a-f]{64}\n$/);
  }
});

test('progress.sh follows a transfer to its end', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const file = join(tempDir(t), 'file');
  writeRandom(file, 5_000_000);
  const { hash } = await a.addFile(file);
  const ticket = await a.ticket(hash);

  const { stdout } = await run(example('progress.sh'), [ticket], at(b));
  const lines = stdout.trim().split('\n');
  assert.match(lines.at(-1), /^completed \{.*"bytes_done": ?5000000/);
  assert.equal(lines.filter((l) => /^(completed|failed|cancelled) /.test(l))
    .length, 1);
});

test('progress.sh fails when the transfer does', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t),
    Firnd.start(t, { args: ['--transfers.max_attempts=1'] })]);
  const file = join(tempDir(t), 'file');
  writeRandom(file, 20_000);
  const { hash } = await a.addFile(file);
  const ticket = await a.ticket(hash);
  await a.stop();

  await assert.rejects(run(example('progress.sh'), [ticket], at(b)),
    (e) => e.code === 1 && /^failed /m.test(e.stdout));
});

test('docs.sh writes on one node and reads on another', async (t) => {
  const [a, b] = await Promise.all([1, 2].map(() =>
    Firnd.start(t, { cluster: 'examples' })));
  await b.connect(a.peer);
  const args = [`http://${b.http}`, 'site/motd', 'be kind'];
  const { stdout } = await run(example('docs.sh'), args, at(a));
  assert.equal(stdout, 'be kind\n');
});

test('a second implementation verifies the recorded streams', async () => {
  const { stdout } = await run('python3', [example('verify_stream.py'),
    '--vectors', join(root, 'tests/vectors/blobs')]);
  assert.match(stdout, /^\d+ recorded answers verified\n$/);
});

/** A node with a disk image, and its address at another one that lacks it. */
async function imageElsewhere(t, size) {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const dir = tempDir(t);
  const disk = writeRandom(join(dir, 'disk'), size);
  const { hash } = await a.addFile(disk);
  await b.connect(a.peer);
  const address = b.url(`/api/v1/blobs/${hash}?fetch=peers&timeout=600`);
  return { dir, disk, address };
}

test('vm.sh starts a machine whose disk is on another node',
  { skip: guestMissing() }, async (t) => {
    const size = 32 << 20;
    const { dir, disk, address } = await imageElsewhere(t, size);
    const overlay = join(dir, 'overlay');
    const reads = scatter({ size, bytes: 2e6, piece: 65536, readers: 2 });
    const guest = Guest.start(t,
      { reads, command: [example('vm.sh'), address, 'raw', overlay] });
    assert.deepEqual((await guest.ended).sums, expected(disk, reads));

    const io = async (command) => (await run('qemu-io',
      ['-f', 'qcow2', '-c', command, overlay])).stdout;
    await io('write -P 0x41 1M 4k');
    assert.doesNotMatch(await io('read -P 0x41 1M 4k'), /failed/);
  });

test('vm.sh starts a VM from an image by its name', { skip: guestMissing() }, async (t) => {
  const size = 4 << 20;
  const node = await startWithNbd(t);
  const dir = tempDir(t);
  const disk = writeRandom(join(dir, 'disk'), size);
  await run(process.env.FIRN, ['images', 'add', 'vm:1', disk], at(node));
  const reads = scatter({ size, bytes: 500_000, piece: 65536, readers: 1 });
  const guest = Guest.start(t, { reads, command: ['env', `FIRN_URL=${node.url('')}`,
    `PATH=${dirname(process.env.FIRN)}:${process.env.PATH}`, example('vm.sh'), 'vm:1', join(dir, 'overlay')] });
  assert.deepEqual((await guest.ended).sums, expected(disk, reads));
});

for (const [protocol, address, ...patterns] of [
  ['HTTP', 'http://127.0.0.1:8420/api/v1/blobs/ab?fetch=peers&timeout=600',
    /name='api\/v1\/blobs\/ab' query='fetch=peers&amp;timeout=600'/, /<host name='127.0.0.1' port='8420'\/>/],
  ['NBD', 'nbd+unix:///debian:12@ab?socket=/run/nbd.sock',
    /protocol='nbd' name='debian:12@ab'/, /<host transport='unix' socket='\/run\/nbd.sock'\/>/],
]) {
  test(`vm_libvirt.sh prints what libvirt accepts, for ${protocol}`, async (t) => {
    const { stdout } = await run(example('vm_libvirt.sh'),
      [address, 'raw', '/var/lib/o.qcow2']);
    for (const pattern of patterns) assert.match(stdout, pattern);
    const file = join(tempDir(t), 'vm.xml');
    writeFileSync(file, stdout);
    await run('virt-xml-validate', [file, 'domain']).catch((e) => {
      if (e.code !== 'ENOENT') throw e;
      t.skip('virt-xml-validate is not installed');
    });
  });
}

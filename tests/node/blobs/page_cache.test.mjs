// Which parts of a large file stay in the page cache after a transfer.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertSameFile, writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf } from '../lib/stored.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const SIZE = 20 * MiB + 100;
const DISK = '/var/tmp';
const EVICTING = [0xef53, 0x58465342, 0x9123683e]; // ext4, XFS and Btrfs in statfs(2)
const skip = !EVICTING.includes(statfsSync(DISK).type) && `${DISK} is not on ext4, XFS or Btrfs`;

const MINCORE = `import ctypes, mmap, sys
with open(sys.argv[1], "rb") as file:
    data = mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY)
flags = ctypes.create_string_buffer(len(data) // mmap.PAGESIZE + 1)
assert ctypes.CDLL(None).mincore(ctypes.byref(ctypes.c_char.from_buffer(data)), ctypes.c_size_t(len(data)), flags) == 0
print(sum(flag & 1 for flag in flags.raw) * mmap.PAGESIZE)`;
const cachedBytes = (node, hash) => Number(execFileSync('python3', ['-c', MINCORE, fileOf(node, hash)]));

// The kernel may reclaim any page at any time, so only the node's requests show what it has kept.
function evictedRanges(node, hash) {
  const { ino } = statSync(fileOf(node, hash), { bigint: true });
  return [...new Set(node.log.match(new RegExp(`(?<=evicts ${ino} ).*(?=\\n)`, 'g')))];
}

test('a transferred file leaves the page cache, except for what a client has read', { skip }, async (t) => {
  const env = { LD_PRELOAD: process.env.LOG_EVICTIONS ?? assert.fail('LOG_EVICTIONS must name the tool') };
  const [sender, receiver] = await Promise.all([0, 1].map(() => Firnd.start(t, { dir: tempDir(t, DISK), env })));
  const file = writeRandom(join(tempDir(t), 'file'), SIZE);
  const { hash } = await sender.addFile(file);
  await receiver.fetch({ ticket: await sender.ticket(hash) });
  const { status } = await receiver.call('GET', `/api/v1/blobs/${hash}`, { headers: { range: `bytes=0-${4 * MiB - 1}` } });
  assert.equal(status, 206);

  await until('both nodes have evicted the unread data', () =>
    [sender, receiver].every((node) => evictedRanges(node, hash).length > 0) &&
      cachedBytes(sender, hash) < MiB && cachedBytes(receiver, hash) < 5 * MiB, 10_000 + STEP_MS);
  assert.deepEqual(evictedRanges(receiver, hash), [`${4 * MiB} ${SIZE - 4 * MiB}`]);

  await receiver.getFile(hash, `${file}.copy`);
  await assertSameFile(`${file}.copy`, file);
});

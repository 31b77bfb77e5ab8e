// The device of failing_disk.mjs: a FUSE file system that consists of one file, with a volatile
// write cache. It is a separate process, because a test blocks while it accesses the disk.
// Arguments: the size in bytes, and the mount points to detach if the test is killed.

import { execFile } from 'node:child_process';
import { read, writeSync } from 'node:fs';
import { constants } from 'node:os';
import { promisify } from 'node:util';

const FUSE_FD = 3;
const BLOCK = 4096;
const ZEROS = Buffer.alloc(BLOCK);
// Numbers and offsets are those of <linux/fuse.h>.
const OP = { forget: 2, getattr: 3, open: 14, read: 15, write: 16, release: 18, fsync: 20, init: 26, interrupt: 36,
  batchForget: 42 };
const [IN_HEADER, WRITE_IN, OUT_HEADER, MAX_WRITE] = [40, 40, 16, 128 << 10];
const [BIG_WRITES, DIRECT_IO] = [32, 1];
const { errno } = constants;

const [size, ...mountPoints] = process.argv.slice(2);
/** Both map the number of a block to its bytes. A flush moves the cache to the medium. */
const [medium, cache] = [new Map(), new Map()];
const [unreadable, flipped] = [new Set(), new Set()];
const counts = { failedWrites: 0, failedReads: 0, flippedReads: 0, stalledRequests: 0 };
/** The handle of files that were opened since the latest power cut. Older handles fail. */
let boot = 1;
/** Returns the errno for a write of `bytes` to a block, or a false value. */
let writeError;
/** The requests that wait for the end of a stall. */
let stalled;

const blockAt = (number) => cache.get(number) ?? medium.get(number) ?? ZEROS;
const words = (...values) => Buffer.from(Uint32Array.from(values).buffer);

/** The parts of the blocks that a read or write covers. */
function partsOf(body) {
  const [offset, length] = [Number(body.readBigUInt64LE(8)), body.readUInt32LE(16)];
  const parts = [];
  for (let done = 0; done < length;) {
    const start = (offset + done) % BLOCK;
    const end = Math.min(BLOCK, start + length - done);
    parts.push({ number: Math.floor((offset + done) / BLOCK), start, end, done });
    done += end - start;
  }
  return parts;
}

/** Each returns the body of the reply, or an errno. */
const operations = {
  [OP.init]: () => words(7, 19, 0, BIG_WRITES, 0, MAX_WRITE),
  [OP.open]: () => words(boot, 0, DIRECT_IO, 0),
  [OP.release]: () => words(),
  [OP.getattr]() {
    const reply = Buffer.alloc(104);
    reply.writeUInt32LE(86_400, 0); // attr_valid
    reply.writeBigUInt64LE(BigInt(size), 24);
    words(0o100600, 1).copy(reply, 76); // mode, nlink
    return reply;
  },
  [OP.read](body) {
    const parts = partsOf(body);
    if (parts.some(({ number }) => flipped.has(number))) counts.flippedReads++;
    if (!parts.some(({ number }) => unreadable.has(number)))
      return Buffer.concat(parts.map(({ number, start, end }) => blockAt(number).subarray(start, end)));
    counts.failedReads++;
    return errno.EIO;
  },
  [OP.write](body) {
    for (const { number, start, end, done } of partsOf(body)) {
      const block = Buffer.from(blockAt(number));
      body.copy(block, start, WRITE_IN + done, WRITE_IN + done + end - start);
      const error = writeError?.(number, block);
      if (error) {
        counts.failedWrites++;
        return error;
      }
      cache.set(number, block.equals(ZEROS) ? ZEROS : block);
      unreadable.delete(number);
      flipped.delete(number);
    }
    return words(body.length - WRITE_IN, 0);
  },
  [OP.fsync]() {
    for (const [number, block] of cache) medium.set(number, block);
    cache.clear();
    return words();
  },
};

function serve(request) {
  const [op, body] = [request.readUInt32LE(4), request.subarray(IN_HEADER)];
  if ([OP.forget, OP.batchForget, OP.interrupt].includes(op)) return;
  const isIo = [OP.read, OP.write, OP.fsync].includes(op);
  if (isIo && stalled) {
    counts.stalledRequests++;
    stalled.push(Buffer.from(request));
    return;
  }
  const result = isIo && body.readUInt32LE(0) !== boot ? errno.EIO : operations[op]?.(body) ?? errno.ENOSYS;
  const [error, reply] = Buffer.isBuffer(result) ? [0, result] : [result, words()];
  writeSync(FUSE_FD, Buffer.concat([words(OUT_HEADER + reply.length, -error), request.subarray(8, 16), reply]));
}

/** Call `damage(number)` for each block that contains `bytes`, and return how many there are. */
function damageAll(bytes, damage) {
  const found = [...new Set([...medium.keys(), ...cache.keys()])]
    .filter((number) => blockAt(number) !== ZEROS && blockAt(number).includes(bytes));
  found.forEach(damage);
  return found.length;
}

/** FailingDisk documents these. */
const commands = {
  counts: () => counts,
  flipBit: (bytes) => damageAll(bytes, (number) => {
    blockAt(number)[blockAt(number).indexOf(bytes)] ^= 1;
    flipped.add(number);
  }),
  breakSector: (bytes) => damageAll(bytes, (number) => unreadable.add(number)),
  restoreSectors: () => unreadable.clear(),
  failWrites({ containing, error }) {
    writeError = (_, block) => (!containing || block.includes(containing)) && errno[error];
  },
  fillPool() {
    writeError = (number) => !medium.has(number) && !cache.has(number) && errno.ENOSPC;
  },
  stall() {
    stalled ??= [];
  },
  recover() {
    const waiting = stalled ?? [];
    stalled = writeError = undefined;
    waiting.forEach(serve);
  },
  cutPower() {
    boot++;
    cache.clear();
    commands.recover();
  },
};

process.on('message', ({ name, argument }) => process.send({ result: commands[name](argument) }));
process.on('SIGINT', () => {}); // the test still has to unmount the disk
process.on('disconnect', async () => {
  commands.cutPower();
  // process.exit() would wait for the pending read.
  execFile('umount', ['-l', ...mountPoints], () => process.kill(process.pid, 'SIGKILL'));
});

const buffer = Buffer.alloc(MAX_WRITE + BLOCK);
try {
  for (;;) serve(buffer.subarray(0, (await promisify(read)(FUSE_FD, buffer, 0, buffer.length, null)).bytesRead));
} catch (error) {
  if (error.code !== 'ENODEV') throw error; // unmounted
}

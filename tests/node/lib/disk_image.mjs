// Sparse files that resemble disk images, and checks of the figures of a transfer.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs';

export const MIB = 2 ** 20;

/** Data that compresses to about half of its size, and in which no block repeats. */
export const hexText = (size) => Buffer.from(randomBytes(size / 2).toString('hex'));

/** Writes a file of `size` bytes that has holes except at `extents`: [[offset, bytes], ...]. */
export function writeSparse(path, size, extents) {
  const fd = openSync(path, 'wx');
  ftruncateSync(fd, size);
  for (const [offset, bytes] of extents) writeSync(fd, bytes, 0, bytes.length, offset);
  closeSync(fd);
  return path;
}

/** The bytes on the wire are the content that nothing saved, plus at most `overhead` bytes. */
export function assertAddsUp(transfer, overhead) {
  const { bytes_fetched: fetched, saved_zeros: zeros, saved_compression: compression } = transfer;
  const sent = fetched - zeros - compression;
  const figures = JSON.stringify(transfer);
  assert.ok(sent >= 0 && transfer.bytes_wire >= sent, figures);
  assert.ok(transfer.bytes_wire <= sent + overhead, figures);
  assert.equal(transfer.sources.reduce((sum, source) => sum + source.bytes, 0), fetched, figures);
}

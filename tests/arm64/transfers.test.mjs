// An arm64 node under qemu-user, in the cluster of a native node. Each node verifies the
// other's hashes and decrypts the other's packets. `run` starts this file.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { formCluster, startNode, untilLinked } from '../node/lib/cluster.mjs';
import { writeFiles } from '../node/lib/content.mjs';
import { fileScope, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';

const MiB = 1 << 20;
const scope = fileScope();
const nodes = {};

/** A script that starts an arm64 program, so that the system needs no binfmt handler. */
function emulated(name) {
  const path = join(tempDir(scope), name);
  writeFileSync(path, `#!/bin/sh\nexec qemu-aarch64 "$ARM64_BUILD/${name}" "$@"\n`, { mode: 0o755 });
  return path;
}

// With two members, only the founder votes. The emulated node has no Raft process, which
// needs a binfmt handler and asynchronous I/O; it forwards its requests to the founder.
before(async () => {
  nodes.native = await startNode(scope, { name: 'native' });
  nodes.arm64 = await startNode(scope,
    { name: 'arm64', program: emulated('firnd'), cli: { client: emulated('firn') } });
  await formCluster([nodes.native, nodes.arm64]);
  await untilLinked(nodes.native, nodes.arm64);
});

for (const [from, to] of [['native', 'arm64'], ['arm64', 'native']]) {
  test(`a sparse image and its next version go from ${from} to ${to}`, async (t) => {
    const dir = tempDir(t);
    // No part begins or ends at a multiple of a page.
    const bytes = Buffer.concat([randomBytes(3 * MiB + 4097), Buffer.alloc(12 * MiB),
      Buffer.alloc(MiB, 'compressible'), randomBytes(2 * MiB + 1)]);
    for (const version of ['1', '2']) {
      randomBytes(5000).copy(bytes, MiB + 20_000);
      writeFiles(dir, { [version]: bytes });
      const hash = await nodes[from].quiet('add', join(dir, version));
      await nodes[to].succeed(['get', hash, '-o', join(dir, `${version}.copy`)]);
      assert.ok(readFileSync(join(dir, `${version}.copy`)).equals(bytes));
    }
  });

  test(`a folder with non-ASCII names goes from ${from} to ${to}`, async (t) => {
    const files = { 'leer': Buffer.alloc(0), 'größe/雪': randomBytes(1025), 'é': randomBytes(70_001) };
    await nodes[from].succeed(['add', writeFiles(join(tempDir(t), from), files)]);
    const copy = tempDir(t);
    await nodes[to].succeed(['get', from], { cwd: copy });
    for (const [name, bytes] of Object.entries(files))
      assert.deepEqual(readFileSync(join(copy, from, name)), bytes);
  });

  test(`${to} reads a consistent key that ${from} wrote`, async () => {
    await until('the key is written',
      async () => (await nodes[from].cli(['kv', 'set', from, 'Schnee ❄'])).code === 0);
    assert.equal(await nodes[to].output(['kv', 'get', from]), 'Schnee ❄');
  });
}

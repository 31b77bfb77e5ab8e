// A command that a message suggests can be pasted into a shell, whatever the names in it.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { admit, startCluster, startNode } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const AWKWARD = `anna's "new" $(touch ran); *`;

const paste = (node, command, cwd) => promisify(execFile)('sh',
  ['-c', `firn() { "$FIRN" --url ${node.url('')} "$@"; }; ${command}`], { cwd });

test('a suggestion quotes a file name, unless the name is ordinary', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  const files = [AWKWARD, '~', 'disk_1.0~rc.raw'];
  const suggest = async (file, i) =>
    (await node.cli(['images', 'add', file, `os:${i}`], { cwd })).err.match(/first: (.*)/)[1];
  for (const [i, file] of files.entries()) {
    writeFileSync(join(cwd, file), file);
    await paste(node, await suggest(file, i), cwd);
    assert.equal((await node.api('GET', `/images/os/${i}`)).size, file.length);
  }
  assert.equal(await suggest(files[2], 2), 'firn images add os:2 disk_1.0~rc.raw');
  assert.deepEqual(readdirSync(cwd).sort(), files.sort());
});

test('the drain that a removal suggests has the name as one argument', async (t) => {
  const [[hub], node] = await Promise.all(
    [startCluster(t, 1), startNode(t, { name: AWKWARD, discovery: ['exchange'] })]);
  await admit(hub, node);
  await node.addUnreplicatedImage('os:1');
  await until('the removal would lose the image', async () =>
    (await hub.call('GET', `/api/v1/cluster/members/${node.id}/drain`)).body.at_risk > 0);
  const { err } = await hub.cli(['cluster', 'remove', AWKWARD]);
  const cwd = tempDir(t);
  const { stdout } = await paste(hub, `printf '%s|' ${err.match(/`(firn cluster drain .*)` copies/)[1]}`, cwd);
  assert.equal(stdout, `firn|cluster|drain|${AWKWARD}|`);
  assert.deepEqual(readdirSync(cwd), []);
});

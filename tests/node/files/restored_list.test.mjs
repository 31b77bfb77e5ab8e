// A mirror on a consumer keeps its newer files when the only full member is restored from a backup.

import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startNode, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { copyDir } from '../lib/restore.mjs';
import { tempDir } from '../lib/scope.mjs';

test('get --delete refuses a version that is older than one which the node has seen', async (t) => {
  const [member, consumer] = await Promise.all([startNode(t), startNode(t)]);
  await member.quiet('cluster', 'new');
  await admit(member, consumer, '--consumer');
  const [source, copy, backup] = [tempDir(t), tempDir(t), join(tempDir(t), 'backup')];
  const mirror = ['get', '--delete', 'reports', '-o', copy];
  const mirrored = () => readdirSync(join(copy, 'reports')).sort();
  async function send() {
    await member.succeed(['add', join(source, 'reports')]);
    await consumer.succeed(mirror);
  }
  async function whileStopped(change) {
    await member.stop();
    change();
    await member.restart({ samePort: true });
    await untilLinked(member, consumer);
  }

  writeFiles(source, { 'reports/1': 'January' });
  await untilLinked(member, consumer);
  await send();
  await whileStopped(() => copyDir(member.dir, backup));
  writeFiles(source, { 'reports/2': 'February' });
  await send();
  await consumer.stopAndRestart({ samePort: true });
  await whileStopped(() => {
    rmSync(member.dir, { recursive: true });
    copyDir(backup, member.dir);
  });

  for (const args of [mirror, [...mirror, '--force']]) await consumer.fails(args, code.failed, /has seen a newer version.*nothing was changed/);
  assert.deepEqual(mirrored(), ['1', '2']);
  assert.equal((await consumer.api('GET', '/files/reports?format=entry')).outdated, true);
  assert.match((await consumer.succeed(['get', '-q', 'reports', '-o', tempDir(t)])).err, /warning: this node has seen a newer version/);

  // The advice also works for the content that the member already has.
  rmSync(join(source, 'reports/2'));
  await send();
  assert.deepEqual(mirrored(), ['1']);
});

// A member that restarts before its neighbours have noticed its absence catches up without a request.

import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { startCluster } from '../lib/cluster.mjs';
import { sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

test('a member receives the entries that it has missed during an unnoticed restart', async (t) => {
  // With one copy, no request for a second one delivers the entry.
  const [writer, member] = await startCluster(t, 2, { options: { args: ['--files.copies=1', '--peers.dead_after=10m'] } });
  await member.kill9();
  await writer.api('PUT', '/files/notes', { body: 'written in its absence' });
  await sleep(3000); // the writer announces its new digest, which no request can observe
  await member.restart({ samePort: true });
  await until('the member has the entry', async () => (await sql(member, 'SELECT 1 FROM file_entries')).length === 1);
});

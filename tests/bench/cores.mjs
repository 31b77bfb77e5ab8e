// The memory and the speed of downloads between nodes that have the threads of a host with 64 cores.

import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { buildsOf, inTurn, median, MiB, note, spread, table } from './runs.mjs';
import { ETHERNET, LONG_MS, MEASURES, watched } from './transfer.mjs';

const CORES = 64;
const MEMORY_MAX = 128 * MiB;
const CASES = {
  'one download': { downloads: 1, senders: 1 },
  'four downloads, one sender': { downloads: 4, senders: 1 },
  'four downloads, four senders': { downloads: 4, senders: 4 },
};

// glibc allows eight arenas for each core. With the low rate, a slow machine opens as many connections as a fast one.
const start = (scope, build) => Firnd.start(scope, { program: join(build, 'firnd'),
  args: [...ETHERNET, '--p2p.threads=8', `--workers.threads=${CORES}`, '--p2p.thread_rate=1MiB'],
  env: { MALLOC_ARENA_MAX: String(8 * CORES) } });

const download = (build, files, senderCount) => scoped(async (scope) => {
  const [receiver, ...senders] = await Promise.all(Array.from({ length: senderCount + 1 }, () => start(scope, build)));
  const tickets = [];
  for (const [i, file] of files.entries()) {
    const sender = senders[i % senderCount];
    tickets.push(await sender.ticket((await sender.addFile(file)).hash));
  }
  return watched([senders[0].pid, receiver.pid], async () => {
    const began = performance.now();
    await Promise.all(tickets.map((ticket) => receiver.fetch({ ticket }, LONG_MS)));
    return (performance.now() - began) / 1000;
  });
});

export async function compareManyCores(o) {
  const tables = [];
  for (const [title, { downloads, senders }] of Object.entries(CASES).filter(([name]) => name.includes(o.path))) {
    const files = Array.from({ length: downloads }, (_, i) => writeRandom(join(o.dir, `cores${i}`), Math.ceil(o.size / downloads)));
    const results = await inTurn(o.pairs,
      Object.fromEntries(buildsOf(o).map(([name, build]) => [name, () => download(build, files, senders)])));
    for (const file of files) rmSync(file);

    const { Firn, baseline } = results;
    tables.push(table(`${CORES} simulated cores, ${title}`, ['', ...Object.keys(results), 'ratio'],
      MEASURES.map(([name, of, digits]) => [name, ...Object.values(results).map((runs) => spread(runs.map(of), digits)),
        Firn && baseline ? (median(Firn.map(of)) / median(baseline.map(of))).toFixed(2) : ''])));
    if (Firn?.some((run) => Math.max(run.receiver.anonymous, run.sender.anonymous) > MEMORY_MAX)) {
      note(`${title}: a node has allocated more than ${MEMORY_MAX / MiB} MiB`);
      process.exitCode = 1;
    }
  }
  return tables.join('\n\n');
}

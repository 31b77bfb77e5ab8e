// One file of each size from 1 KiB to 1 GiB, measured as in transfer.mjs and files.mjs. The small
// sizes show the fixed cost of a transfer, and the large ones its throughput.

import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { compareFiles } from './files.mjs';
import { median, MiB, spread, table } from './runs.mjs';
import { COMPARE_HEAD, compareOneFile } from './transfer.mjs';

const SIZES = { '1 KiB': 1024, '32 KiB': 32 * 1024, '1 MiB': MiB, '32 MiB': 32 * MiB, '1 GiB': 1024 * MiB };

const storeToStore = ({ name, write }, pairs) => scoped(async (scope) => {
  const three = await compareOneFile(scope, pairs, name, write(join(tempDir(scope), 'content')));
  const times = three.map((runs) => runs.map(({ seconds }) => 1000 * seconds));
  const [firn, ethernet, iroh] = times.map(median);
  return [name, ...times.map((ms) => spread(ms, 1)), (iroh / firn).toFixed(2), (iroh / ethernet).toFixed(2)];
});

export async function compareSizes(o) {
  const cases = Object.entries(SIZES).filter(([name]) => name.includes(o.path))
    .map(([name, size]) => ({ name, write: (path) => writeRandom(path, size), flags: [] }));
  const rows = [];
  for (const each of cases) rows.push(await storeToStore(each, o.pairs));
  return `${table('From store to store, milliseconds', COMPARE_HEAD, rows)}\n\n${await compareFiles(o, cases)}`;
}

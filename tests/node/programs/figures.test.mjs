// The manual's plot and table of fleets show the results that the benchmark recorded.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { readResults, renderFiles } from '../../bench/fleet_figures.mjs';

test('the plot and the table agree with the data file', () => {
  for (const [file, content] of renderFiles(readResults()))
    assert.equal(readFileSync(file, 'utf8'), content, `${file} is outdated; run node tests/bench/fleet_figures.mjs`);
});

test('other results change both, and the bars are proportional to the times', () => {
  const [[, plot], [, page]] = renderFiles({ '2 hosts': { rollout: { seconds: 1.5, cpu: 0.25 }, libtorrent: { seconds: 6 } } });
  assert.ok(page.includes('| 2 hosts | Firn, rollout | 1.5 s | 0.25 | – | – |\n| 2 hosts | libtorrent | 6.0 s |'));
  assert.match(plot, />Firn, rollout<.*>1\.5 s<.*>libtorrent<.*>6\.0 s</s);
  const [short, long] = [...plot.matchAll(/<rect x.* width="(\d+)"/g)].map(([, width]) => Number(width));
  assert.equal(long / short, 4);
});

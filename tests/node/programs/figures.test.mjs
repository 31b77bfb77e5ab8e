// The manual's plot and tables show the results that the benchmarks recorded.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { readResults, renderFiles, selectFigures } from '../../bench/figures.mjs';
import { TABLES } from '../../bench/published.mjs';

const CONDITIONS = { version: '1.2.3', commit: 'abcdef01', machine: 'a laptop', pairs: 3 };
const FLEET = { ...CONDITIONS, figures: { '32 hosts, 20 Mbit/s: seconds': { firn: 1.5, peer: 6 } } };
const BOOT = { ...CONDITIONS, figures: { 'login: seconds': { firn: 10, peer: 40 } } };

test('the plot and the tables agree with the data file', () => {
  for (const [file, content] of renderFiles(readResults()))
    assert.equal(readFileSync(file, 'utf8'), content, `${file} is outdated; run node tests/bench/figures.mjs`);
});

test('each time in README is the median of at least three runs', () => {
  const results = readResults();
  const times = Object.values(TABLES).flat().filter(({ headline, bars, unit }) => (headline || bars) && /^µ?s$/.test(unit));
  assert.ok(times.length > 0);
  assert.deepEqual(times.filter(({ section }) => results[section].pairs < 3).map(({ task }) => task), []);
});

test('other results change both, and the bars are proportional to the times', () => {
  const [[, plot], [, page]] = renderFiles({ fleet: FLEET });
  assert.ok(page.includes('| deliver to 32 hosts at 20 Mbit/s | 1.5 s | libtorrent: 6 s | 0.25 | 3 |\n\n'));
  assert.match(plot, />Firn<.*>1\.5 s<.*>libtorrent<.*>6 s</s);
  const [short, long] = [...plot.matchAll(/<rect x.* width="(\d+)"/g)].map(([, width]) => Number(width));
  assert.equal(long / short, 4);
});

test('both pages show a task only after it was measured', () => {
  for (const [, page] of renderFiles({ fleet: FLEET }).slice(1)) assert.doesNotMatch(page, /^\| boot /m);
  for (const [, page] of renderFiles({ fleet: FLEET, boot: BOOT }).slice(1)) assert.match(page, /^\| boot .* 10 s \| rsync: 40 s/m);
});

test('the page names a section that comes from another build', () => {
  const pageWith = (boot) => renderFiles({ fleet: FLEET, boot })[1][1];
  assert.ok(pageWith(BOOT).includes('The figures come from Firn 1.2.3 (commit `abcdef01`) on a laptop.'));
  assert.ok(pageWith({ ...BOOT, commit: '12345678' }).includes('those of `boot` come from Firn 1.2.3 (commit `12345678`)'));
});

test('the page states the range of the disk during the series', () => {
  const [, [, page]] = renderFiles({ fleet: { ...FLEET, disk: { mbPerS: 900, flushUs: 80 } }, boot: { ...BOOT, disk: { mbPerS: 300, flushUs: 70 } } });
  assert.match(page, /\(300 MB\/s to 900 MB\/s\).*\(70 µs to 80 µs\)/s);
});

test('a section that lacks a published figure is refused', () => {
  assert.deepEqual(selectFigures('boot', { ...BOOT.figures, unpublished: { firn: 1 } }), BOOT.figures);
  for (const reported of [{}, { 'login: seconds': { firn: 10 } }]) assert.throws(() => selectFigures('boot', reported), /did not report/);
});

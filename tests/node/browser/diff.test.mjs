// The dashboard's differences of folders and texts, without a browser.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { byteString, changesOf, partsOf, rowsOf, unifiedDiff } from '../../../web/src/lib/diff.js';
import { writeFiles } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';

const numbered = (length, word) => Array.from({ length }, (_, i) => `${word} ${i}\n`).join('');
const edits = (lines) => lines.filter((line) => /^[-+]/.test(line)).length;

/** The hunks of `diff -u`, which omits a length of 1. */
const gnuDiff = (dir, i) => spawnSync('diff', ['-u', '--minimal', `old/${i}`, `new/${i}`], { cwd: dir, encoding: 'utf8' })
  .stdout.split('\n').slice(2, -1).map((line) => (line[0] === '@' ? line.replace(/([-+]\d+) /g, '$1,1 ') : line));

test('patch applies the differences of random texts, which are as short as those of diff', { skip: lacking('patch') }, (t) => {
  let seed = 1;
  const random = (below) => (seed = seed * 48271 % 0x7fffffff) % below;
  const line = () => ['a\n', 'b\n', 'a\r\n', '\n', '+ c\n', '\ufeffa\n', '\\ d\n'][random(7)];
  const textOf = (lines) => lines.join('').slice(0, random(4) ? undefined : -1);
  const cases = Array.from({ length: 150 }, (_, i) => {
    // Unique lines have only one shortest difference, so the hunks must then be equal.
    const isUnique = i % 2 === 0;
    const next = isUnique ? () => `${random(1e9)}\n` : line;
    const before = Array.from({ length: random(5) ? random(60) : random(2) }, next);
    const odds = 2 + random(15);
    const after = [null, ...before].flatMap((it) => [random(odds) ? it ?? [] : [], random(odds) ? [] : next()].flat());
    return { isUnique, before: textOf(before), after: textOf(after) };
  });
  const dir = writeFiles(tempDir(t), Object.fromEntries(cases.flatMap((it, i) => [[`old/${i}`, it.before], [`new/${i}`, it.after]])));
  const input = cases.map(({ isUnique, before, after }, i) => {
    const [ours, theirs] = [unifiedDiff(before, after), gnuDiff(dir, i)];
    if (isUnique) assert.deepEqual(ours, theirs);
    assert.equal(edits(ours), edits(theirs));
    return ours.length ? [`--- old/${i}`, `+++ old/${i}`, ...ours, ''].join('\n') : '';
  }).join('');
  const { status, stdout } = spawnSync('patch', ['-p0', '--binary', '--fuzz=0', '--force'], { cwd: dir, input, encoding: 'utf8' });
  assert.equal(status, 0, stdout);
  assert.doesNotMatch(stdout, /offset/);
  for (const [i, { after }] of cases.entries()) assert.equal(readFileSync(join(dir, `old/${i}`), 'utf8'), after);
});

test('the search and the rows are bounded', () => {
  const long = numbered(20_000, 'old');
  assert.equal(unifiedDiff(long, numbered(20_000, 'new')), null);
  assert.equal(unifiedDiff(long, long.replace('old 9000\n', '')).length, 8);
  const added = unifiedDiff('', long);
  assert.equal(added.length, 20_001);
  assert.ok(rowsOf(added).length < 4000);
  for (const line of ['\x01'.repeat(5000), 'x'.repeat(20_000)])
    assert.deepEqual(rowsOf(unifiedDiff('', line)).map((it) => it.sign), ['@']);
});

test('invisible characters and invalid UTF-8 become escapes', () => {
  const parts = (...bytes) => partsOf(byteString(Buffer.from(...bytes)));
  assert.deepEqual(parts('\tgrüße 😀 \\u{0D}'), ['\tgrüße 😀 \\u{0D}']);
  assert.deepEqual(parts('\ufeffa\u202eb\u00a0c\u3164\r'),
    ['', '\\u{FEFF}', 'a', '\\u{202E}', 'b', '\\u{A0}', 'c', '\\u{3164}', '', '\\u{0D}', '']);
  assert.deepEqual(parts('100%41 '), ['100%41', '\\u{20}', '']);
  assert.deepEqual(parts('gr\xfcn x\r', 'latin1'), ['gr', '\\xFC', 'n x', '\\x0D', '']);
});

test('entries differ by their kind, content, target or mode', () => {
  const file = (path, more) => ({ path, kind: 'file', mode: '0644', hash: 'h', ...more });
  const link = (target) => ({ path: 'link', kind: 'link', target });
  const encoded = (name) => file(undefined, { path_b64: name });
  assert.deepEqual(changesOf(
    [file('same'), file('mode'), file('content'), file('kind'), link('a'), file('gone'), encoded('_w')],
    [file('same'), file('mode', { mode: '0755' }), file('content', { hash: 'i' }), { path: 'kind', kind: 'folder', mode: '0644' },
      link('b'), file('_w'), encoded('_g')]).map((it) => it.path),
  ['/_g', '/_w', '_w', 'content', 'gone', 'kind', 'link', 'mode']);
});

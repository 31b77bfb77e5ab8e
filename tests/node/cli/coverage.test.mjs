// Every option of every command is used by a test. lib/options.mjs says what counts as a use.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

import { helpTexts, listedOptions, usedOptions } from '../lib/options.mjs';

const help = await helpTexts();
const names = Object.keys(help).filter(Boolean);
const sources = readdirSync(new URL('..', import.meta.url), { recursive: true })
  .filter((file) => file.endsWith('.test.mjs') && !file.startsWith('node_modules/'))
  .map((file) => new URL(`../${file}`, import.meta.url))
  .filter((url) => url.href !== import.meta.url)
  .map((url) => readFileSync(url, 'utf8'));
const used = new Set(sources.flatMap((source) => usedOptions(source, names)));

test('every option of every command is used by a test', () => {
  const options = names.flatMap((name) =>
    listedOptions(help[name]).map((spellings) => spellings.map((s) => `${name} ${s}`)));
  assert.ok(options.length > 100, 'the options were read from the help');
  const unused = options.filter((spellings) => !spellings.some((s) => used.has(s)));
  assert.deepEqual(unused.map(([long]) => `firn ${long}`), [],
    'Write a test that passes each of these, as in [\'docs\', \'ls\', name, \'--author\', id].');
});

test('the options that every command takes are used by a test', () => {
  const unused = listedOptions(help[''], 'Options of every command').filter((spellings) =>
    !sources.some((source) => spellings.some((s) => source.includes(`'${s}'`))));
  assert.deepEqual(unused, []);
});

test('a use counts for its own command only', () => {
  const uses = (source) => [...new Set(usedOptions(source, names))];
  assert.deepEqual(uses(`firn(['docs', 'get', f(')'), '--timeout=1']); other('--force');`),
    ['docs get --timeout']);
  assert.deepEqual(uses(`run = (...args) => firn(['images', ...args]);\nrun('get', x, '-k');`),
    ['images get -k']);
  assert.deepEqual(uses(`test(() => {\n  f(['limits', ...args]);\n  run('--upload');\n});\n` +
    `test(() => run('--download'));\n// firn(['ls', '--tag'])`), ['limits --upload']);
});

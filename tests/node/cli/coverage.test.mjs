// Every option of every command was passed in a run of the client. This test reads the record of
// all other tests (lib/cli_runs.mjs), so CTest starts it after them, and only in a full run.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { recordedRuns } from '../lib/cli_runs.mjs';
import { cannotMount } from '../lib/mount.mjs';
import { helpTexts, listedOptions } from '../lib/options.mjs';

const skip = !process.env.CLI_RUNS && 'CLI_RUNS must name the record of a full run';
const help = await helpTexts();
const common = listedOptions(help[''], 'Options of every command');

/** The options of a run, each after the name of its command: ['docs ls --author']. */
function usesOf({ args }) {
  const own = args.includes('--') ? args.slice(0, args.indexOf('--')) : args;
  const words = own.filter((word, i) => word[0] !== '-' && !['--url', '--node'].includes(own[i - 1]));
  const name = [words.slice(0, 2).join(' '), words[0]].find((it) => Object.hasOwn(help, it));
  return own.filter((word) => /^--?[a-z]/i.test(word)).map((word) => `${name} ${word.split('=')[0]}`);
}

const acceptedUses = (runs) => runs.filter((run) => run.code !== code.usage).flatMap(usesOf);

test('every option of every command was passed in a run without a usage error', { skip }, () => {
  const used = new Set(acceptedUses(recordedRuns()));
  const options = Object.keys(help).filter((name) => name && !(name === 'mount' && cannotMount))
    .filter((name) => name !== 'images import') // another name for `images add`
    .flatMap((name) => listedOptions(help[name]).map((all) => all.map((it) => `${name} ${it}`)));
  assert.ok(options.length > 100, 'the options were read from the help');
  const unused = options.filter((spellings) => !spellings.some((it) => used.has(it)));
  assert.deepEqual(unused.map(([long]) => `firn ${long}`), [],
    'Write a test that passes each of these options with node.cli() or firn().');
});

test('the options that every command takes were passed', { skip }, () => {
  const used = new Set(acceptedUses(recordedRuns()).map((use) => use.split(' ').at(-1)));
  assert.deepEqual(common.filter((spellings) => !spellings.some((it) => used.has(it))), []);
});

test('a use counts for its own command only, and not after a usage error', () => {
  assert.deepEqual(acceptedUses([
    { args: ['--node', 'ls', 'docs', 'get', 'k', '--timeout=1'], code: code.notFound },
    { args: ['kv', 'lock', 'job', '--', 'sh', '-c', 'true'], code: code.ok },
    { args: ['ls', '--tag'], code: code.usage },
  ]), ['docs get --node', 'docs get --timeout']);
});

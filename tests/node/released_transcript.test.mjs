// Ordinary commands, requests and streams have the same results as in the previous release.
// tests/released/README.md explains the comparison, and the variables PREVIOUS and SHOW.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { hostsMissing } from './lib/deployment.mjs';
import { lacking } from './lib/installed.mjs';
import { releasedPrograms } from './lib/released.mjs';
import { scoped } from './lib/scope.mjs';
import { newPublisher } from './lib/signing.mjs';
import { CHANGES } from './transcript/changes.mjs';
import { differences } from './transcript/differences.mjs';
import { runScript } from './transcript/script.mjs';
import { Transcript } from './transcript/transcript.mjs';

const { PREVIOUS, FIRND, FIRN } = process.env;
const previous = PREVIOUS ? { firnd: `${PREVIOUS}/firnd`, firn: `${PREVIOUS}/firn` } : releasedPrograms('0.9.0');
const current = { firnd: FIRND, firn: FIRN };

test('additions pass, and other changes are differences', () => {
  for (const [before, after, rules, ...expected] of [
    [{ a: 1 }, { a: 1, b: 2 }, {}],
    [{ a: 1, b: null }, { a: '1' }, {}, 'a: 1 -> "1"', 'b: null -> missing'],
    [{ out: [['a', 'b']] }, { out: [['a', 'b', 'c']] }, {}],
    [{ out: [['a', 'b']] }, { out: [['a', 'c', 'b']] }, {}, 'out.0.1: "b" -> "c"'],
    [{ out: [['a']] }, { out: [['a', 'b']] }, {}, 'out.0 gains "b"'],
    [{ a: [1, 2] }, { a: [2, 1] }, {}, 'a.0: 1 -> 2', 'a.1: 2 -> 1'],
    [{ a: [1, 2] }, { a: [2, 1, 1] }, { unordered: ['a'] }, 'a gains 1'],
    [{ a: [1, 2] }, { a: [3, 1] }, { growing: ['a'] }, 'a loses 2'],
    [{ a: ['1 ms', '1 ms', 1] }, { a: ['2.5 ms', '1 s', null] }, { measured: ['a.*'] }, 'a.1: "1 ms" -> "1 s"', 'a.2: 1 -> null'],
    [{ id: 1, uid: 1, a: { id: 1 } }, { id: null, uid: 2, a: {} }, { ignored: ['id'] }, 'uid: 1 -> 2', 'a.id: 1 -> missing'],
  ]) assert.deepEqual(differences(before, after, rules), expected);
});

test('a reason covers only its own difference, and fails without it', async (t) => {
  const fails = ['exit: 0 -> 1'];
  const transcript = new Transcript(t, [current, current],
    [{ reason: 'An example.', upgrade: 'None.', steps: { explained: fails, other: fails, equal: fails, deleted: fails } }]);
  for (const [title, ...exits] of [['explained', 0, 1], ['other', 0, 2], ['equal', 0, 0], ['mistyped', 2, 2]])
    await transcript.step(title, {}, (_, i) => ({ exit: exits[i], stderr: '' }));
  assert.deepEqual(transcript.problems.map((problem) => problem.split('\n')[0]), ['other', 'equal', 'mistyped', 'deleted']);
});

test('the script has the results of the previous release',
  { skip: previous.skip || hostsMissing || lacking('b3sum', 'qemu-img', 'qemu-io') }, (t) => scoped(async (scope) => {
  const transcript = new Transcript(scope, [previous, current], PREVIOUS ? [] : CHANGES);
  // An earlier difference often explains why the script could not continue.
  const failures = await runScript(transcript, newPublisher(scope)).then(() => [], (error) => [error.stack]);
  t.diagnostic(`${transcript.length} steps`);
  const problems = [...transcript.problems, ...failures];
  assert.ok(problems.length === 0, problems.join('\n'));
}));

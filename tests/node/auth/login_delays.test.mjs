// Delays after wrong passwords are counted by user and address.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { Firnd, isSanitized } from '../lib/firnd.mjs';
import { PASSWORD, setPassword } from '../lib/login.mjs';

async function start(t) {
  const node = await Firnd.start(t);
  await setPassword(node);
  await setPassword(node, PASSWORD, 'anna');
  const logIn = async (user, password) =>
    (await node.call('POST', '/api/v1/session', { json: { user, password } })).status;
  return { node, logIn };
}

/** Guesses until the node delays one; anna logs in after every third. Returns how many
 * guesses were checked. A slow machine outlasts the first delays, so it checks a few more. */
async function guessesUntilDelay(logIn, userOf) {
  for (let i = 0; i < 20; i++) {
    const status = await logIn(userOf(i), 'wrong');
    if (status === 429) return i;
    assert.equal(status, 401);
    if (i % 3 === 2) await logIn('anna', PASSWORD);
  }
  return assert.fail('20 wrong passwords were checked without a delay');
}

test('the login of one user neither resets nor shares the delay of another', async (t) => {
  const { logIn } = await start(t);
  assert.equal(await logIn('admin', PASSWORD), 200);
  assert.ok(await guessesUntilDelay(logIn, () => 'admin') > 5);
  assert.equal(await logIn('anna', PASSWORD), 200);
});

test('guesses with many user names from one address are delayed', async (t) => {
  const { logIn } = await start(t);
  assert.ok(await guessesUntilDelay(logIn, (i) => `user${i}`) > 10);
});

test('a login clears the failures of its own user', async (t) => {
  const { logIn } = await start(t);
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 4; i++) assert.equal(await logIn('anna', 'typo'), 401);
    assert.equal(await logIn('anna', PASSWORD), 200);
  }
});

const skip = isSanitized() && 'a sanitizer cannot run with a limit on memory';

test('a password check that runs out of memory does not count as a failure', { skip }, async (t) => {
  const { node, logIn } = await start(t);
  const limit = (bytes) => execFileSync('prlimit', [`--pid=${node.pid}`, `--data=${bytes}:`]);
  const [, kib] = /VmData:\s*(\d+)/.exec(readFileSync(`/proc/${node.pid}/status`, 'utf8'));
  limit((Number(kib) + 16 * 1024) * 1024); // a check needs 32 MiB
  for (let i = 0; i < 12; i++) assert.match(String(await logIn('admin', PASSWORD)), /^5/);
  limit('unlimited');
  assert.equal(await logIn('admin', PASSWORD), 200);
  assert.doesNotMatch(node.log, /wrong name or password/);
});

test('the audit log shows a wrong password that follows another refusal', async (t) => {
  const { node, logIn } = await start(t);
  assert.equal((await node.call('GET', '/api/v1/node')).status, 401);
  assert.equal(await logIn('anna', 'wrong'), 401);
  const refused = readFileSync(`${node.dir}/audit`, 'utf8').trim().split('\n')
    .map((line) => JSON.parse(line)).filter((line) => line.status === 401);
  assert.deepEqual(refused.map((line) => line.action), ['getNode', 'login']);
});

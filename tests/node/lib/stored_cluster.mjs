// Starts and checks the stored cluster of a release. Member c was killed, and the others were
// stopped. The ports are fixed, because members, invitations and a service have stored them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { code } from './cli.mjs';
import { startNode } from './cluster.mjs';
import { sha256 } from './content.mjs';
import { asOwner } from './released.mjs';
import { scoped, tempDir } from './scope.mjs';
import { until } from './wait.mjs';

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f']; // in the order of `ids`
export const WEB_PORT = 9100; // the service, and the origin of the imported image

export const readText = (...path) => readFileSync(join(...path), 'utf8');
export const b3sum = (input) => execFileSync('b3sum', ['--no-names'], { input, encoding: 'utf8' }).trim();
export const get = (node, path) => node.api('GET', path, asOwner(node));

export async function startMember(scope, top, name, stored) {
  const node = await startNode(scope, {
    name, dir: join(top, name), listen: `127.0.0.1:${9001 + NAMES.indexOf(name)}`,
    discovery: ['exchange'], args: [`--import.allowed_hosts=127.0.0.1:${WEB_PORT}`, ...stored.args?.[name] ?? []],
    ...stored.nodeOptions,
  });
  node.cliOptions = { env: { FIRN_DATA_DIR: node.dir } }; // some nodes have a password
  return node;
}

/** `actual` without the fields and the objects of lists that `expected` does not have.
 * A missing field counts as null. */
export function restrict(actual, expected) {
  if (typeof expected?.[0] === 'object') {
    return expected.filter((item) =>
      actual?.some((other) => isDeepStrictEqual(restrict(other, item), item)));
  }
  if (expected?.constructor !== Object || isDeepStrictEqual(expected, {})) return actual;
  return Object.fromEntries(Object.entries(expected)
    .map(([name, value]) => [name, restrict(actual?.[name] ?? null, value)]));
}

/** `responses` maps paths to what the released version returned. Later versions may add to it. Holds have moved to /blobs. */
export async function checkResponses(node, responses = {}) {
  for (const [path, expected] of Object.entries(responses)) {
    const { body } = await node.call('GET', `/api/v1${path.replace(/^\/files\/(?=\w{64}\/holds$)/, '/blobs/')}`, asOwner(node));
    assert.deepEqual({ [path]: restrict(body, expected) }, { [path]: expected });
  }
}

/** The same for responses that depend on the reports of other nodes. */
export async function untilResponses(node, responses) {
  let difference;
  await until('the responses match', () => checkResponses(node, responses).then(() => true, (error) => {
    difference = error;
  })).catch(() => assert.fail(difference));
}

export async function checkAlone(node, name, stored) {
  assert.equal(node.id, stored.ids[NAMES.indexOf(name)]);
  await checkResponses(node, stored.alone?.[name]);
  if (stored.blobs[name].length > 0) await node.succeed(['verify', ...stored.blobs[name]]);
  for (const hash of stored.blobs[name]) {
    // checkFiles() reads the large images.
    if ((await get(node, `/blobs/${hash}/status`)).size > 4 << 20) continue;
    assert.equal(b3sum(await get(node, `/blobs/${hash}`)), hash);
  }
}

async function checkKeys({ a, b, c }, stored) {
  for (const node of [a, b, c]) {
    await until('a key can be written', async () =>
      (await node.cli(['kv', 'set', 'written', node.id])).code === code.ok);
    for (const [key, value] of Object.entries(stored.keys))
      assert.equal(await node.output(['kv', 'get', key]), value);
  }
}

async function checkFiles(members, stored, out) {
  for (const [name, commands] of Object.entries(stored.downloads))
    for (const args of commands) await members[name].succeed(args, { cwd: out });
  for (const [path, sum] of Object.entries(stored.files))
    assert.equal(await sha256(join(out, path)), sum, path);
  for (const [path, attributes] of Object.entries(stored.attributes ?? {}))
    assert.deepEqual(restrict(statSync(join(out, path)), attributes), attributes, path);
}

/** Starts the cluster twice. Before each start, every member runs alone, so that no peer can
 * repair its data. `checkMore` receives { t, out, isRestart } and the members by their names. */
export async function checkCluster(parent, top, stored, checkMore) {
  const names = NAMES.slice(0, stored.ids.length);
  for (const isRestart of [false, true]) {
    await parent.test(isRestart ? 'after a restart' : 'at the first start', async (t) => {
      for (const name of names)
        await scoped(async (scope) => checkAlone(await startMember(scope, top, name, stored), name, stored));

      const members = Object.fromEntries(await Promise.all(
        names.map(async (name) => [name, await startMember(t, top, name, stored)])));
      const { a, b, c, ...consumers } = members;
      for (const [one, other] of [[b, c], ...[b, c, ...Object.values(consumers)].map((node) => [a, node])]) {
        await untilResponses(one, { [`/peers/${other.id}`]: { member: true } });
        await untilResponses(other, { [`/peers/${one.id}`]: { member: true } });
      }
      const cluster = await get(a, '/cluster');
      assert.equal(cluster.name, 'released');
      assert.deepEqual(cluster.members.map(({ id }) => id), [...stored.ids, ...stored.dead_ids ?? []].sort());
      await checkKeys(members, stored);
      for (const name of names) await checkResponses(members[name], stored.together?.[name]);
      const out = tempDir(t);
      await checkFiles(members, stored, out);
      for (const name of names) await untilResponses(members[name], stored.eventually?.[name]);
      await checkMore({ t, ...members, out, isRestart });
    });
  }
}

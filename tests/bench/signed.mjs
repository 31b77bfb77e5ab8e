// The time to list 3,000 signed versions on a node that verifies them, and 3,000 unsigned ones.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';

import { Firnd } from '../node/lib/firnd.mjs';
import { cpuOf } from '../node/lib/fleet.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { clusterId, newPublisher } from '../node/lib/signing.mjs';
import { childrenCpu, inTurn, median, spread, table } from './runs.mjs';

const VERSIONS = 3000;
const WRITERS = 50;

/** A node that lists the versions, without their content. `publisher` may be undefined. */
async function startWithVersions(scope, publisher) {
  const node = await Firnd.start(scope, { args: publisher ? [`--trust.publishers=${publisher.entry()}`] : [] });
  const cluster = await clusterId(node);
  await Promise.all(Array.from({ length: WRITERS }, async (_, first) => {
    for (let version = first; version < VERSIONS; version += WRITERS) {
      const [hash, size] = [randomBytes(32).toString('hex'), 2 ** 30];
      const signature = publisher?.sign({ cluster, kind: 'image', name: 'debian', version, hash, size, format: 'qcow2' });
      await node.api('PUT', `/docs/image-catalogue/entries/image/debian/${version}/${hash}/`, { body: JSON.stringify({
        size, allocated_size: size, format: 'qcow2', virtual_size: 4 * size, added: new Date().toISOString(),
        node: node.id, ...signature && { signatures: [{ key_id: publisher.id, signature }] } }) });
    }
  }));
  return node;
}

async function countByApi(node) {
  let count = 0;
  for (let cursor = ''; cursor !== null;) {
    const page = await node.api('GET', `/images?limit=1000${cursor && `&cursor=${cursor}`}`);
    count += page.items.length;
    cursor = page.next;
  }
  return count;
}

const countByClient = async (node) =>
  (await node.output(['images', 'ls'], { client: process.env.FIRN })).split('\n').length;

const cpuSeconds = (node) => cpuOf(node) + childrenCpu();

async function compare(o, title, count, nodes) {
  const timed = (node) => async () => {
    const [start, cpu] = [performance.now(), cpuSeconds(node)];
    assert.equal(await count(node), VERSIONS);
    return { seconds: (performance.now() - start) / 1000, cpu: cpuSeconds(node) - cpu };
  };
  const runs = { signed: timed(nodes.signed), unsigned: timed(nodes.unsigned) };
  await inTurn(1, runs, { writes: false });
  const results = Object.values(await inTurn(o.pairs, runs, { writes: false }));
  const seconds = results.map((all) => all.map((run) => run.seconds));
  const cpu = results.map((all) => all.reduce((sum, run) => sum + run.cpu, 0));
  const ratio = ([signed, unsigned]) => (signed / unsigned).toFixed(2);
  return [title, ...seconds.map((all) => spread(all)), ratio(seconds.map(median)), ratio(cpu)];
}

export const compareSignedLists = (o) => scoped(async (scope) => {
  const nodes = { signed: await startWithVersions(scope, newPublisher(scope)), unsigned: await startWithVersions(scope) };
  return table(`Listing ${VERSIONS} versions`, ['', 'signed, s', 'unsigned, s', 'ratio', 'ratio of CPU time'], [
    await compare(o, '`GET /images`', countByApi, nodes),
    await compare(o, '`firn images ls`', countByClient, nodes)]);
});

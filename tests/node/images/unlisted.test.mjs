// A join names the images that it removes from the node's list, and the printed commands work.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { hasFile, hasReplica } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

async function startPair(t) {
  const nodes = await Promise.all(['member', 'host'].map((name) => startNode(t, { name, discovery: ['exchange'] })));
  await formCluster([nodes[0]]);
  return nodes;
}

/** The arguments of each printed command that contains `word`. */
const commandsIn = (text, word) => [...text.matchAll(/^ +(?:\w+: +)?firn (.*)$/gm)].map(([, line]) => line)
  .filter((line) => line.includes(word)).map((line) => line.match(/'[^']*'|\S+/g).map((it) => it.replaceAll("'", '')));

describe('unlisted images', { concurrency: true }, () => {
  test('a full member adds or frees each image, and loses nothing else', async (t) => {
    const [member, host] = await startPair(t);
    const os = {};
    for (const version of ['added', 'freed', 'twin', 'common', 'taken']) os[version] = await host.addImage(`os:${version}`);
    await host.api('PATCH', '/images/os/added', { json: { description: 'two words' } });
    await host.api('POST', '/blobs?name=backup.raw', { body: os.twin.bytes });
    await member.api('PUT', '/images/os/common', { body: os.common.bytes });
    const other = await member.addUnreplicatedImage('os:taken');
    const invitation = await member.quiet('cluster', 'invite');

    const { out, err } = await host.succeed(['cluster', 'join', invitation]);
    assert.equal(out, '');
    assert.deepEqual(err.match(/(?<=^ {2})os:\w+/gm).sort(), ['os:added', 'os:freed', 'os:taken', 'os:twin']);
    assert.match(await host.output(['ls', '--why', os.taken.hash]), /^image\tos:taken\tfirn untag image:os:taken$/m);
    for (const word of ['add os:added', 'add os:taken', 'image:os:taken', 'image:os:freed', 'image:os:twin'])
      await host.succeed(commandsIn(err, word)[0]);
    await until('prune frees the image', () => host.succeed(['prune']).then(() => !hasFile(host, os.freed)));
    assert.deepEqual(Object.keys(os).filter((version) => !hasFile(host, os[version])), ['freed']);
    assert.equal((await host.api('GET', '/images/os/added')).description, 'two words');
    assert.equal((await host.api('GET', '/images/os/taken')).hash, other.hash);
    assert.doesNotMatch((await host.succeed(['cluster', 'join', invitation])).err, /os:/);
  });

  test('a full member adds the image of a consumer', { skip: lacking('sqlite3') }, async (t) => {
    const [member, host] = await startPair(t);
    const [added, freed] = [await host.addImage('os:1'), await host.addImage('os:2')];
    const { err } = await host.succeed(['cluster', 'join', await member.quiet('cluster', 'invite', '--consumer')]);
    assert.match(err, /on a full member/);
    for (const command of commandsIn(err, added.hash)) await member.succeed(command);
    await until('the member has the image', () => hasReplica(member, added));
    await host.succeed(commandsIn(err, 'image:os:2')[0]);
    await until('prune frees the image', () => host.succeed(['prune']).then(() => !hasFile(host, freed)));
  });
});

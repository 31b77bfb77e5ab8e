// Each kind of hold has the same effect on `images keep`, `rm` and eviction as `ls --why` suggests.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster } from '../lib/cluster.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const table = readFileSync(new URL('../../../p2p/store/named/hold_kinds.h', import.meta.url), 'utf8');
const KINDS = [...table.matchAll(/X\(\w+, "(\w+)"/g)].map(([, kind]) => kind);
const ALLOW_RM = ['file', 'overlay', 'use', 'cache', 'doubt', 'share'];

test('keep, rm and prune agree with the listed holds of every kind', async (t) => {
  const [a, b] = await Promise.all([1, 2].map(() => startWithNbd(t, { cluster: '', discovery: ['exchange'] })));
  await formCluster([a, b], 'lab');
  const images = (...args) => b.succeed(['images', ...args]);
  const folderOf = ({ bytes }) => {
    const dir = tempDir(t);
    writeFileSync(join(dir, 'disk'), bytes);
    writeFileSync(join(dir, 'other'), randomBytes(10));
    return dir;
  };
  // Each function adds one hold to KIND:1, of which b has a cached copy.
  const create = {
    file: ({ bytes }) => b.addBytes(bytes),
    folder: (image) => b.succeed(['add', folderOf(image)]),
    tag: ({ hash }) => b.succeed(['tag', 'mine', hash]),
    document: ({ bytes }) => b.api('PUT', '/docs/metadata/entries/disk', { body: bytes }),
    pin: ({ ref }) => images('pin', ref),
    base: (image) => create.use(image).then(() => images('rm', image.ref)),
    image: ({ ref }) => images('copies', ref, 'all'),
    configuration: (image) => b.succeed(['publish', 'disks', folderOf(image)]),
    overlay: ({ ref }) => images('overlay', '--register', ref, join(folderOf({ bytes: 'overlay' }), 'disk')),
    use: ({ ref }) => NbdClient.open(t, b.socket, ref),
    cache: () => {},
    rollout: (image) => create.channel(image).then(() => images('rollout', 'rollout:stable', '--all')),
    channel: ({ ref }) => images('promote', ref, 'stable'),
    previous: (image) => create.channel(image).then(() => images('promote', 'previous:2', 'stable')),
    preload: () => images('rollout', 'preload:stable', '--where', 'role=none')
      .then(() => b.api('PATCH', '/images/preload/stable/rollout', { json: { preload: '1' } })),
    doubt: async ({ ref }) => {
      const file = join(folderOf({ bytes: 'overlay' }), 'disk');
      await images('overlay', '--register', ref, file);
      rmSync(file);
      await until('the registration ends', async () => (await b.api('GET', '/overlays?name=doubt')).items.length === 0);
      await images('rm', ref);
    },
    share: ({ hash }) => b.succeed(['ticket', hash]),
  };
  const reasons = { overlay: 'overlay', use: 'in_use', channel: 'channel', previous: 'previous', preload: 'preload' };
  assert.deepEqual(Object.keys(create), KINDS);

  for (const kind of KINDS) {
    const image = await (kind === 'doubt' ? b : a).addUnreplicatedImage(`${kind}:1`); // any member with a copy can become the holder
    const isStored = async () => (await b.call('GET', `/api/v1/blobs/${image.hash}/status`)).body.state === 'complete';
    await a.addImage(`${kind}:2`, 10);
    for (const version of [1, 2])
      await until('b knows the version', async () => (await b.call('GET', `/api/v1/images/${kind}/${version}`)).status === 200);
    await b.api('GET', `/blobs/${image.hash}?fetch=peers`);
    await until('b has a copy', isStored);
    await create[kind](image);
    const [onCopy, onVersion] = await until(`the hold ${kind} is listed`, async () => {
      const why = JSON.parse(await b.output(['ls', '--json', '--why', image.hash]));
      const lists = [why.holds, why.version_holds].map((holds) => holds.map((hold) => hold.kind));
      return lists.flat().includes(kind) && (kind !== 'doubt' || lists[0].length === 1) && lists;
    });

    const { items } = JSON.parse((await images('keep', kind, '--last', '1', '--dry-run', '--json')).out);
    if (kind in reasons) assert.deepEqual(onVersion, [kind]);
    if (kind !== 'base' && kind !== 'doubt') {
      assert.deepEqual(items[0].reasons, onVersion.map((it) => reasons[it]), kind);
      assert.equal(items[0].deleted, onVersion.length === 0, kind);
    }

    const survivesPrune = () => b.succeed(['prune']).then(isStored);
    if (`${onCopy}` === 'cache') {
      await until(`${kind} allows an eviction`, async () => !await survivesPrune());
      continue;
    }
    assert.ok(await survivesPrune(), `${kind} blocks an eviction`);
    const { status } = await b.call('DELETE', `/api/v1/blobs/${image.hash}`);
    assert.equal(status, onCopy.every((it) => ALLOW_RM.includes(it)) ? 204 : 409, kind);
  }
});

// The harness itself: stock iroh against stock iroh, and against recordings.
// When this fails, the results of the interop tests are meaningless.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertSameFile, recorded, writeRandom } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { Internet } from '../lib/internet.mjs';
import { Iroh035, Iroh1, IrohFiles } from '../lib/iroh.mjs';
import { IrohRelay } from '../lib/iroh_relay.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { measure, residentBytes } from '../lib/proc.mjs';
import { tempDir } from '../lib/scope.mjs';

test('iroh 0.35 fetches a blob and a collection from iroh 0.35', async (t) => {
  const dir = tempDir(t);
  const [a, b] = await Promise.all([
    Iroh035.start(t, { persistent: true }),
    Iroh035.start(t),
  ]);
  const files = ['one', 'two'].map((name, i) => ({
    name,
    path: writeRandom(join(dir, name), 3_000_000 + i),
  }));

  const blob = await a.addFile(files[0].path);
  const m = await measure([a.pid, b.pid], async () =>
    b.download(await a.ticket(blob)));
  assert.ok(m.result > 0 && m.result <= m.seconds);
  assert.ok(m.each.every(({ cpu, peak }) => cpu >= 0 && peak > 1e7));
  assert.ok(residentBytes(b.pid) > 1e7);
  assert.equal((await b.status(blob)).type, 'Complete');
  await b.exportBlob(blob, join(dir, 'copy'));
  await assertSameFile(join(dir, 'copy'), files[0].path);

  const all = await a.addCollection(files);
  await b.download(await a.ticket(all, { sequence: true }));
  await b.exportCollection(all, join(dir, 'out'));
  assert.deepEqual(readdirSync(join(dir, 'out')).sort(), ['one', 'two']);
  assert.ok(await b.knows(a.id));
});

test('iroh 1.x endpoints exchange a recorded request and answer', async (t) => {
  const [a, b] = await Promise.all([Iroh1.start(t), Iroh1.start(t)]);
  const whole = recorded('whole_65537');
  const last = recorded('last_chunk_of_65537');

  await a.answer([whole, last]);
  const { remote, responses } = await b.ask(a,
    [whole.request, last.request, Buffer.of(0)]);
  assert.equal(remote, a.id);
  assert.deepEqual(responses.map((r) => Buffer.from(r)),
    [whole.response, last.response, Buffer.alloc(0)]);
  assert.equal((await a.seen()).length, 3);
});

test('iroh 1.x endpoints without UDP exchange a file through the relay of the tests',
  { skip: netnsMissing({ nft: true }) || lacking('openssl', 'b3sum') }, async (t) => {
    const internet = await Internet.create(t);
    const relay = await IrohRelay.start(t, internet.servers);
    const start = async (name, options) =>
      IrohFiles.start(t, { ns: await internet.host(name, options), relay: relay.url });
    const [a, b] = [await start('a', { nat: 'symmetric' }), await start('b', { udp: false })];
    await relay.stop();
    await relay.resume();
    await relay.untilLoggedIn(a, b);
    const dir = tempDir(t);
    const file = writeRandom(`${dir}/file`, 100_000);
    assert.deepEqual(await b.get(await a.share([file]), `${dir}/out`), { isRelayed: true });
    await assertSameFile(`${dir}/out/file`, file);
    const { bytes, violations } = await relay.stats();
    assert.ok(bytes > 100_000, `${bytes} bytes`);
    assert.deepEqual(violations, []);
  });

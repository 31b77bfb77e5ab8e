// Two homes behind symmetric NATs, which no hole punching can connect: the share of their links that
// a download through an iroh relay uses. The time includes the dial and the login at the relay.

import assert from 'node:assert/strict';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Internet } from '../node/lib/internet.mjs';
import { IrohRelay } from '../node/lib/iroh_relay.mjs';
import { netnsMissing } from '../node/lib/netns.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { median, note, spread, table } from './runs.mjs';

const SIZE = 100 << 20;
const LINK = { rate: 20, delay: 10, buffer: 100 }; // of each home; the round trip between them takes 40 ms
const SHARE_MIN = 0.8;
const TIMEOUT_MS = 300_000;

/** Returns Mbit/s. */
async function download(scope, file) {
  const internet = await Internet.create(scope);
  const relay = await IrohRelay.start(scope, internet.servers);
  const start = async (name, ...args) => Firnd.start(scope,
    { ns: await internet.host(name, { nat: 'symmetric', link: LINK }), env: relay.env, args });
  const sender = await start('a', `--relay.iroh=${relay.tlsUrl}`);
  const receiver = await start('b');
  const ticket = await sender.ticket((await sender.addFile(file)).hash);
  await relay.untilLoggedIn(sender);
  const begin = performance.now();
  await receiver.fetch({ ticket }, TIMEOUT_MS);
  const rate = SIZE * 8 / 1000 / (performance.now() - begin);
  const { bytes, violations } = await relay.stats();
  assert.ok(bytes > SIZE, 'the file has bypassed the relay');
  assert.deepEqual(violations, []);
  note(`iroh relay: ${rate.toFixed(1)} Mbit/s; ${(bytes / SIZE).toFixed(3)} relayed bytes per byte`);
  return rate;
}

export async function measureIrohRelay(o) {
  const missing = netnsMissing({ nft: true });
  if (missing) throw new Error(`iroh-relay: ${missing}`);
  process.env.WAN_LINK ??= join(o.build, 'tests/tools/wan_link');
  const file = writeRandom(join(o.dir, 'relayed'), SIZE);
  const rates = [];
  for (let i = 0; i < o.pairs; i++) rates.push(await scoped((scope) => download(scope, file)));
  const share = median(rates) / LINK.rate;
  assert.ok(share >= SHARE_MIN, `the download uses only ${share.toFixed(2)} of the link`);
  return table('100 MiB through an iroh relay', ['', 'Mbit/s', 'share of the link'],
    [[`symmetric NATs, ${LINK.rate} Mbit/s`, spread(rates, 1), share.toFixed(2)]]);
}

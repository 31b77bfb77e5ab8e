// Across a network: Firn to Firn, and beside it a download over TCP from the same
// node, on links of tests/tools/wan_link.c between two network namespaces.
//
// Each run lasts SECONDS from the request on, or until all has arrived, so that the
// start of a connection counts as it does for a file of some megabytes. TCP uses BBR.
// Then one transfer and one TCP connection with CUBIC share a link.

import { once } from 'node:events';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Iroh035 } from '../node/lib/iroh.mjs';
import { Netns, netnsMissing } from '../node/lib/netns.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { median, note, spread, table } from './runs.mjs';

const SECONDS = 5;
const SHARED_SECONDS = 15;
const PORT = 8420;
const SIZE = 700e6; // more than any run brings

// `delay` is that of one direction. BBR of TCP needs a queue of one round trip.
export const PATHS = {
  '50 ms, 250 Mbit/s': { delay: 25, rate: 250 },
  '50 ms, 250 Mbit/s, 1 % loss': { delay: 25, rate: 250, loss: 1 },
  '200 ms, 250 Mbit/s, 0.1 % loss':
    { delay: 100, rate: 250, loss: 0.1, buffer: 4000 },
  '10 ms, 100 Mbit/s, buffer of 32 packets':
    { delay: 5, rate: 100, buffer: 32 },
  '1 ms, 1 Gbit/s': { delay: 0.5, rate: 1000 },
};

const SHARED_NAME = 'one link of 20 ms and 100 Mbit/s for both, TCP with CUBIC';
const SHARED = { delay: 10, rate: 100, buffer: 170 };

/** Two hosts at one link. TCP from the first to the second uses `control`. */
async function connect(scope, link, control) {
  const a = await Netns.create(scope, 'a');
  const b = await Netns.create(scope, 'b');
  await Netns.wan(a, b, link);
  await a.ip('route', 'replace', '10.77.0.0/24', 'dev', a.links[0].name,
    'congctl', control);
  return { a, b };
}

/** Mbit/s of a download by curl. */
async function download(b, url, seconds) {
  const curl = b.spawn('curl', ['-s', '-o', '/dev/null', '-m', seconds,
    '-w', '%{speed_download}', url]);
  const said = curl.stdout.toArray();
  await once(curl, 'close');
  return Number(Buffer.concat(await said).toString()) * 8 / 1e6;
}

/** Mbit/s of a transfer. `source` is the body of POST /transfers. */
export async function transfer(receiver, source, seconds) {
  const start = performance.now();
  const { id } = await receiver.api('POST', '/transfers', { json: source });
  await Promise.race([
    receiver.ended(id, seconds * 1000).catch(() => {}),
    new Promise((done) => { setTimeout(done, seconds * 1000); }),
  ]);
  const { bytes_done: bytes } = await receiver.api('GET', `/transfers/${id}`);
  const rate = bytes * 8 / 1000 / (performance.now() - start);
  await receiver.api('DELETE', `/transfers/${id}`);
  return rate;
}

async function serve(scope, a, file) {
  const node = await Firnd.start(scope,
    { ns: a, http: `${a.address}:${PORT}` });
  const { hash } = await node.addFile(file);
  return {
    node,
    ticket: await node.ticket(hash),
    url: `http://${a.address}:${PORT}/api/v1/blobs/${hash}`,
  };
}

/** The first transfer teaches the nodes what the path is like; so does each connection
 * of TCP and iroh begin without knowing it. */
const kinds = {
  TCP: async (scope, { a, b }, file) => {
    const { url } = await serve(scope, a, file);
    return [await download(b, url, SECONDS)];
  },
  Firn: async (scope, { a, b }, file) => {
    const { node, ticket } = await serve(scope, a, file);
    const receiver = await Firnd.start(scope, { ns: b });
    const first = await transfer(receiver, { ticket }, SECONDS);
    const { hash } = await node.addFile(`${file}2`);
    return [first,
      await transfer(receiver, { ticket: await node.ticket(hash) }, SECONDS)];
  },
  iroh: async (scope, { a, b }, file) => {
    const provider = await Iroh035.start(scope, { ns: a, persistent: true });
    const receiver = await Iroh035.start(scope, { ns: b, persistent: true });
    const ticket = await provider.ticket(await provider.addFile(file));
    return [await receiver.downloadFor(ticket, SECONDS) * 8 / 1e6 / SECONDS];
  },
};

async function comparePath(name, link, pairs, file) {
  const results = { TCP: [], Firn: [], 'Firn, next': [], iroh: [] };
  for (let i = 0; i < pairs; i++) {
    for (const [kind, run] of Object.entries(kinds)) {
      const [first, next] = await scoped(async (scope) =>
        run(scope, await connect(scope, link, 'bbr'), file));
      results[kind].push(first);
      if (next !== undefined) results[`${kind}, next`].push(next);
      note(`${name}: ${kind} ${i + 1}/${pairs}: ${first.toFixed(1)} ` +
        `${next?.toFixed(1) ?? ''} Mbit/s`);
    }
  }
  const [tcp, firn, next, iroh] = Object.values(results);
  const ratio = (x, y) => (median(x) / median(y)).toFixed(2);
  return [name, ...[tcp, iroh, firn, next].map((x) => spread(x, 0)),
    ratio(firn, tcp), ratio(next, tcp), ratio(firn, iroh)];
}

function share(file) {
  return scoped(async (scope) => {
    const { a, b } = await connect(scope, SHARED, 'cubic');
    const { ticket, url } = await serve(scope, a, file);
    const receiver = await Firnd.start(scope, { ns: b });
    const both = await Promise.all([
      transfer(receiver, { ticket }, SHARED_SECONDS), download(b, url, SHARED_SECONDS)]);
    note(`one link: Firn ${both[0].toFixed(0)}, TCP ${both[1].toFixed(0)}`);
    return both;
  });
}

export async function comparePaths(o) {
  const missing = netnsMissing();
  if (missing) throw new Error(`paths: ${missing}`);
  process.env.WAN_LINK ??= join(o.build, 'tests/tools/wan_link');
  const file = writeRandom(join(o.dir, 'path'), SIZE);
  writeRandom(`${file}2`, SIZE);
  const rows = [];
  for (const [name, link] of Object.entries(PATHS)) {
    if (name.includes(o.path)) rows.push(await comparePath(name, link, o.pairs, file));
  }
  const shared = [];
  for (let i = 0; i < o.pairs && SHARED_NAME.includes(o.path); i++) {
    shared.push(await share(file));
  }
  const [firn, tcp] = [0, 1].map((i) => shared.map((both) => both[i]));
  if (shared.length > 0) {
    rows.push([SHARED_NAME, spread(tcp, 0), '', spread(firn, 0), '',
      (median(firn) / median(tcp)).toFixed(2), '', '']);
  }
  return table(`Mbit/s across a network, first ${SECONDS} s`,
    ['', 'TCP, BBR', 'iroh', 'Firn', 'Firn, next', 'Firn / TCP', 'next / TCP',
      'Firn / iroh'],
    rows);
}

// The socket buffers that a service gets on a stock kernel, beside those that the node requests:
// on the links of paths.mjs, and with eight sources at one switch.

import { loadavg } from 'node:os';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Netns, netnsMissing } from '../node/lib/netns.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { createLan } from './lan.mjs';
import { PATHS, transfer } from './paths.mjs';
import { median, note, spread, table } from './runs.mjs';

const SECONDS = 4;
const SIZE = 600e6; // more than a link of 1 Gbit/s carries in that time
const BUFFERS = ['8MiB', '208KiB'];

function wan(link) {
  return async (scope) => {
    const hosts = [await Netns.create(scope, 'a'), await Netns.create(scope, 'b')];
    await Netns.wan(...hosts, link);
    return hosts;
  };
}

/** Each creates the receiver's namespace, followed by those of the sources. */
const NETWORKS = {
  ...Object.fromEntries(Object.entries(PATHS).map(([name, link]) => [name, wan(link)])),
  'eight sources, 200 Mbit/s at the receiver': (scope) => createLan(scope, 9),
  'eight sources of 100 Mbit/s each': async (scope) => {
    const hosts = await Netns.lan(scope, 9);
    for (const ns of hosts.slice(1)) {
      await ns.run('tc', ['qdisc', 'add', 'dev', ns.links[0].name,
        'root', 'tbf', 'rate', '100mbit', 'burst', '128k', 'latency', '20ms']);
    }
    return hosts;
  },
};

/** The kernel counts a batch of datagrams (GRO) as one. */
async function countDrops(ns) {
  const { stdout } = await ns.run('grep', ['^Udp:', '/proc/net/snmp']);
  const [names, values] = stdout.split('\n').map((line) => line.split(' '));
  return Number(values[names.indexOf('RcvbufErrors')]);
}

/** New processes, so that no run profits from what the nodes have learned about the path. */
function run([target, ...sources], dirs, hash, buffer) {
  return scoped(async (scope) => {
    const args = [`--p2p.socket_buffer=${buffer}`];
    const [receiver, ...senders] = await Promise.all([target, ...sources].map((ns, i) =>
      Firnd.start(scope, { ns, args, dir: dirs[i - 1] })));
    const before = await countDrops(target);
    const rate = await transfer(receiver, { hash, peers: senders.map((s) => s.peerInNetwork) }, SECONDS);
    return { rate, drops: await countDrops(target) - before };
  });
}

export async function compareBuffers(o) {
  const missing = netnsMissing();
  if (missing) throw new Error(`buffers: ${missing}`);
  process.env.WAN_LINK ??= join(o.build, 'tests/tools/wan_link');
  const file = writeRandom(join(o.dir, 'buffers'), SIZE);
  return scoped(async (scope) => {
    const dirs = Array.from({ length: 8 }, () => tempDir(scope));
    const [{ hash }] = await Promise.all(dirs.map((dir) =>
      scoped(async (inner) => (await Firnd.start(inner, { dir })).addFile(file))));
    const rows = [];
    for (const [name, create] of Object.entries(NETWORKS)) {
      if (!name.includes(o.path)) continue;
      const results = BUFFERS.map(() => []);
      await scoped(async (inner) => {
        const hosts = await create(inner);
        for (let i = 0; i < o.pairs * BUFFERS.length; i++) {
          const which = i % BUFFERS.length;
          const result = await run(hosts, dirs, hash, BUFFERS[which]);
          results[which].push(result);
          note(`${name}, ${BUFFERS[which]}: ${result.rate.toFixed(0)} Mbit/s, ${result.drops} drops`);
        }
      });
      const [rates, drops] = ['rate', 'drops'].map((key) => results.map((runs) => runs.map((r) => r[key])));
      rows.push([name, ...rates.map((x) => spread(x, 0)), (median(rates[1]) / median(rates[0])).toFixed(2),
        ...drops.map((x) => spread(x, 0)), loadavg()[0].toFixed(1)]);
    }
    return table(`Mbit/s by size of the socket buffers, first ${SECONDS} s`,
      ['', ...BUFFERS, 'ratio', ...BUFFERS.map((size) => `drops, ${size}`), 'load'], rows);
  });
}

// A real disk image from one host to eight, each at 200 Mbit/s: Firn, BitTorrent, and rsync from
// one server. The time ends when the last host has the file.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { createLan, publish, startCluster } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { checkEqual, command, inTurn, median, spread, table } from './runs.mjs';

const RECEIVERS = 8;
const TRACKER_PORT = 6969;

// The tracker returns all other peers that have announced themselves, in compact form.
const TRACKER = `
const peers = new Map();
require('node:http').createServer((request, response) => {
  const port = Number(/[?&]port=(\\d+)/.exec(request.url)?.[1]);
  const address = request.socket.remoteAddress;
  peers.delete(address);
  const list = Buffer.concat([...peers.values()]);
  peers.set(address, Buffer.from([...address.split('.'), port >> 8, port & 255]));
  response.end(Buffer.concat([Buffer.from('d8:intervali2e5:peers' + list.length + ':'), list,
    Buffer.from('e')]));
  console.log('announced');
}).listen(${TRACKER_PORT}, '0.0.0.0', () => console.log('ready'));
`;

const ARIA2 = ['--no-conf', '--quiet', '--enable-dht=false', '--disable-ipv6', '--seed-ratio=0',
  '--file-allocation=none', '--bt-request-peer-speed-limit=100M'];

/** Runs `copy(index, dir)` for all receivers at once, and checks the files named `name`. */
async function toAll(scope, file, name, copy) {
  const dirs = Array.from({ length: RECEIVERS }, () => tempDir(scope));
  const start = performance.now();
  await Promise.all(dirs.map((dir, i) => copy(i + 1, dir)));
  const seconds = (performance.now() - start) / 1000;
  for (const dir of dirs) await checkEqual(file, join(dir, name));
  return seconds;
}

async function withFirn(scope, hosts, file) {
  const services = await startCluster(scope, hosts);
  await publish(services, 'debian:1', file);
  return toAll(scope, file, 'disk', (i, dir) =>
    services[i].firn('images', 'get', 'debian:1', '-o', join(dir, 'disk')));
}

async function withRsync(scope, hosts, file) {
  const rsync = await startRsync(scope, hosts[0]);
  return toAll(scope, file, 'disk', (i, dir) =>
    rsync(file, join(dir, 'disk'), ['-z', '--sparse'], hosts[i]));
}

/** The receivers keep seeding until the scope ends. */
async function withBitTorrent(scope, hosts, file) {
  const dir = tempDir(scope);
  const [torrent, hook] = [join(dir, 'torrent'), join(dir, 'hook')];
  await command('cp', file, join(dir, 'disk'));
  await command('mktorrent', '-l', '20', '-o', torrent,
    '-a', `http://${hosts[0].address}:${TRACKER_PORT}/announce`, join(dir, 'disk'));
  writeFileSync(hook, '#!/bin/sh\necho complete\n', { mode: 0o755 });
  const tracker = hosts[0].spawn(process.execPath, ['-e', TRACKER]);
  await once(tracker.stdout, 'data');
  hosts[0].spawn('aria2c', [...ARIA2, '--bt-seed-unverified', `--dir=${dir}`, torrent]);
  await once(tracker.stdout, 'data');
  return toAll(scope, file, 'disk', (i, to) => once(hosts[i].spawn('aria2c',
    [...ARIA2, `--on-bt-download-complete=${hook}`, `--dir=${to}`, torrent]).stdout, 'data'));
}

export async function compareSwarms(o) {
  // Each run has its own network, because the programs in a network end with that network.
  const run = (how, format) => () => scoped(async (scope) =>
    how(scope, await createLan(scope, 1 + RECEIVERS), join(o.images, `v1.${format}`)));
  const results = await inTurn(o.pairs, Object.fromEntries(Object.entries({
    'Firn, qcow2': run(withFirn, 'qcow2'),
    'Firn, raw': run(withFirn, 'raw'),
    'BitTorrent (aria2c), qcow2': run(withBitTorrent, 'qcow2'),
    'rsync -z --sparse, qcow2': run(withRsync, 'qcow2'),
  }).filter(([name]) => name.includes(o.path) || name === 'Firn, qcow2')));
  return table(`v1 from one host to ${RECEIVERS}, each at 200 Mbit/s`,
    ['', 'seconds', 'divided by Firn, qcow2'],
    Object.entries(results).map(([name, times]) =>
      [name, spread(times, 1), (median(times) / median(results['Firn, qcow2'])).toFixed(2)]));
}

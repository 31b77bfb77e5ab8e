// A rebuilt Debian image to hosts that have its first version, each at 200 Mbit/s: the bytes that the
// origin sends to 32 hosts, beside those that it sends to one.

import { join } from 'node:path';

import { formCluster } from '../node/lib/cluster.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { startService } from './client.mjs';
import { createLan, publish } from './lan.mjs';
import { inTurn, MB, median, spread, table } from './runs.mjs';

const RECEIVERS = 32;

async function update(scope, o, receivers) {
  const hosts = await createLan(scope, 1 + receivers);
  const services = [];
  for (const ns of hosts) services.push(await startService(scope, { ns, cluster: '', discovery: ['lan', 'exchange'] }));
  await formCluster(services.map(({ node }) => node));
  // Each host adds the same file, which is faster than distributing it.
  for (const service of services) await service.firn('images', 'add', 'debian:1', join(o.images, 'v1.raw'));
  await publish(services, 'debian:2', join(o.images, 'v2.raw'));
  const [before, start] = [await hosts[0].sent(), performance.now()];
  await Promise.all(services.slice(1).map((service) => service.firn('images', 'get', '--keep', 'debian:2')));
  return { seconds: (performance.now() - start) / 1000, bytes: await hosts[0].sent() - before };
}

export async function measureFleetRebuild(o) {
  const results = await inTurn(o.pairs, Object.fromEntries([1, RECEIVERS].map((receivers) =>
    [receivers, () => scoped((scope) => update(scope, o, receivers))])));
  const sent = (receivers) => results[receivers].map(({ bytes }) => bytes / MB);
  return table('v2 to hosts that have v1', ['hosts', 'MB from the origin', 'divided by one host', 'seconds'],
    Object.entries(results).map(([receivers, runs]) => [receivers, spread(sent(receivers), 1),
      (median(sent(receivers)) / median(sent(1))).toFixed(2), spread(runs.map(({ seconds }) => seconds), 1)]));
}

// A cluster of real nodes in the middle of the rollout of debian:13. In a small cluster, each
// site is a network namespace, and the second site is behind a slow link; that needs root and $WAN_LINK.

import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf } from './cluster.mjs';
import { nameNodes } from './fake_cluster.mjs';
import { mapLimited, untilEach } from './fleet.mjs';
import { NbdClient, startWithNbd } from './nbd.mjs';
import { Netns } from './netns.mjs';
import { cpuSeconds } from './proc.mjs';
import { tempDir } from './scope.mjs';
import { newPublisher } from './signing.mjs';
import { until } from './wait.mjs';

export const IMAGE = '/images/debian/13';

const MIB = 2 ** 20;
const STEP_MS = 300_000;
const BATCH = 17;
const MOST_DELAYED = 30; // two cores cannot delay the packets of more nodes, so these use loopback
const CALM_MS = 60_000;
// The links from a site to the router, as options of wan_link.
const FAST = { delay: 1.5 };
const slowLink = (nodes) => ({ delay: 58, rate: 4 * nodes, buffer: 20 * nodes });
// A download reaches its share of the image in REACH_S. It then continues at a rate at which the
// complete image would take CRAWL_S, so that the states last while pictures are taken.
const REACH_S = 20;
const CRAWL_S = 800;
// A node of a large cluster gets a few percent of a core. It therefore has fewer links, waits longer
// for its peers, and reports less progress. Three quarters of the nodes get the image in advance.
const LARGE_ARGS = ['--peers.max_links=8', '--peers.dead_after=30s'];
const LARGE_CRAWL_S = 20_000;
const FULL_BYTES = 16 * MIB;

const NAMES = {
  3: { berlin: ['atlas'], lisbon: ['faro'], oslo: ['larch'] },
  12: { berlin: ['atlas', 'birch', 'cedar', 'dune', 'elm'], lisbon: ['faro', 'grove', 'heron'],
    oslo: ['iris', 'juniper', 'kelp', 'larch'] },
};

/** For each node its `name`, `site`, special `kind`, and the `share` of the image that it is to reach. */
function planNodes(count) {
  const plans = NAMES[count]
    ? Object.entries(NAMES[count]).flatMap(([site, names]) => names.map((name) => ({ name, site })))
    : nameNodes(count, count < 30 ? 3 : 5);
  const slowSite = plans.find((it) => it.site !== plans[0].site).site;
  const fast = plans.filter((it) => it.site !== slowSite);
  for (const [i, plan] of plans.filter((it) => it.site === slowSite).entries())
    Object.assign(plan, { isSlow: true, share: 0.08 + 0.05 * (i % 3) });
  for (const [i, plan] of fast.entries()) plan.share = i < 2 || i % 3 === 0 ? 1 : 0.3 + 0.1 * ((i * 7) % 5);
  if (count > MOST_DELAYED) for (const [i, plan] of plans.entries()) if (i % 4 !== 2) plan.share = 1;
  Object.assign(fast.at(-1), { kind: 'dead', share: 0.3 });
  fast[fast.length > 2 ? 1 : 0].kind = 'inUse';
  if (count >= 12)
    for (const [i, kind] of ['draining', 'full', 'consumer', 'refusing'].entries())
      Object.assign(fast[Math.floor((3 + i) * fast.length / 9)], { kind, share: 0 });
  return plans;
}

/** Returns the namespace of each site, by name. */
async function connectToRouter(scope, plans) {
  const router = await Netns.create(scope, 'router');
  await router.run('sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);
  const sites = new Map();
  for (const { site, isSlow } of plans) {
    if (sites.has(site)) continue;
    const ns = await Netns.create(scope, site);
    sites.set(site, ns);
    await Netns.wan(router, ns, { subnet: sites.size, ...isSlow ? slowLink(plans.filter((it) => it.isSlow).length) : FAST });
    await ns.ip('route', 'add', 'default', 'via', `10.77.${sites.size}.1`);
  }
  return sites;
}

/** Waits until the nodes together use less than one core. */
function untilQuiet(nodes) {
  const cpu = () => nodes.reduce((sum, node) => sum + cpuSeconds(node.pid), 0);
  return until('the nodes are quiet', async () => {
    const before = cpu();
    await sleep(2000);
    return cpu() - before < 2;
  }, STEP_MS);
}

/** Each change of the members causes work on all nodes, so most nodes join in batches. */
async function formCluster(scope, plans) {
  const sites = plans.length <= MOST_DELAYED && await connectToRouter(scope, plans);
  const nodes = [];
  const start = async (plan, env) => Object.assign(await startWithNbd(scope, {
    ...sites ? { ns: sites.get(plan.site) } : { listen: `127.0.1.${plans.indexOf(plan) + 1}:0` },
    cluster: '', discovery: ['exchange'], env,
    args: [`--node.name=${plan.name}`, `--node.labels=site=${plan.site}`, '--p2p.max_udp_payload=1452',
      `--store.quota=${plan.kind === 'full' ? FULL_BYTES : '1GiB'}`,
      ...sites ? [] : LARGE_ARGS,
      ...plan.kind === 'refusing' ? [`--trust.publishers=${newPublisher(scope).entry('debian')}`] : []],
  }), { name: plan.name, plan });
  const founder = await start(plans[0]);
  await founder.api('POST', '/cluster', { json: { name: 'production' } });
  const invite = async (json) => (await founder.api('POST', '/cluster/invitations', { json })).code;
  const code = await invite({ reusable: true });
  nodes.push(founder);
  // The first three nodes become the voters.
  for (let size = 2; nodes.length < plans.length; size = BATCH) {
    nodes.push(...await Promise.all(plans.slice(nodes.length, nodes.length + size).map(async (plan) =>
      start(plan, { FIRN_CLUSTER_JOIN: plan.kind === 'consumer' ? await invite({ consumer: true }) : code }))));
    await untilQuiet(nodes);
    await untilEach(nodes, 'every node has all members', async (node) =>
      (await node.api('GET', '/cluster')).members?.length === nodes.length, STEP_MS);
    await until('there are three voters', async () => (await keysOf(founder)).voters.length >= 3, STEP_MS);
    console.error(`${nodes.length} nodes have joined`);
  }
  return nodes;
}

/** The second revision fails on one node, and is pending in the slow site. */
async function addConfiguration(scope, nodes) {
  const dir = tempDir(scope);
  for (const message of ['Add the site', 'Require TLS 1.3']) {
    writeFileSync(join(dir, 'site.conf'), message);
    await nodes[0].quiet('publish', 'nginx', dir, '--message', message);
  }
  await untilEach(nodes.filter((it) => it.plan.kind !== 'draining'), 'the followers have reported', async (node) => {
    const state = node.plan.kind === 'full' ? { revision: 1, failed_revision: 2, error: 'No space left on device' }
      : { revision: node.plan.isSlow || node.plan.kind === 'dead' ? 1 : 2 };
    return (await node.call('POST', '/api/v1/configs/nginx/followers',
      { json: { path: '/etc/nginx/conf.d', ...state } })).status < 300;
  }, STEP_MS);
}

const limit = (node, rate) =>
  node.api('PATCH', '/limits', { json: { exempt_local: false, download_bytes_per_s: Math.round(rate) } });

/** Returns when each node has its share of the image, and the first node knows that. */
async function rollOut(nodes, dead, size) {
  const [origin] = nodes;
  const arriving = nodes.filter(({ plan }) => plan.share > 0 && plan.share < 1);
  await mapLimited(arriving, 4, (node) => limit(node, node.plan.share * size / REACH_S));
  const { hash } = await origin.api('PUT', `${IMAGE}?os=linux&arch=amd64`, { body: randomBytes(size) });
  if (nodes.length > MOST_DELAYED) {
    await mapLimited(nodes.filter(({ plan }) => plan.share === 1), 2, (node) => node.fetch({ hash }, STEP_MS));
    await untilQuiet(nodes);
  }
  await origin.api('PUT', `${IMAGE}/placement`, { json: { replicas: 'all' } });
  await untilEach(arriving, 'each download has its share', async (node) => {
    const { items } = await node.api('GET', '/transfers');
    if (!items.some((it) => it.size === size && it.bytes_done >= node.plan.share * size)) return false;
    await (node === dead ? node.kill9() : limit(node, size / (nodes.length > MOST_DELAYED ? LARGE_CRAWL_S : CRAWL_S)));
    return true;
  }, STEP_MS);
  console.error('waiting for the reports');
  await until('the first node knows the state of each node', async () => {
    const places = new Map((await origin.api('GET', `${IMAGE}/placement`)).items.map((it) => [it.node, it]));
    return nodes.every(({ id, plan }) => {
      const place = places.get(id);
      if (plan.kind === 'dead') return !place?.connected;
      if (plan.kind === 'refusing') return place?.refused;
      return plan.share === 0 || place?.state === 'kept' || (plan.share < 1 && place?.progress?.bytes_done > 0);
    });
  }, STEP_MS);
}

/** The measurements of a link recover slowly from the load of the start. */
async function untilLinksAreCalm(nodes) {
  const slow = new Set(nodes.filter((it) => it.plan.isSlow).map((it) => it.id));
  const isCalm = ({ from, to, rtt_ms, loss }) => slow.has(from) !== slow.has(to) || (rtt_ms < 20 && loss < 0.01);
  await until('the fast links are calm', async () => {
    await sleep(1000); // the response is cached for a second
    return (await nodes[0].topology()).links.every(isCalm);
  }, CALM_MS).catch(() => console.error('this machine is too busy: the links show its load, not only their own delay'));
}

/**
 * Starts `count` nodes, at least 3, and returns the one that added the image of `size` bytes, at
 * least 2 MiB. One node is killed during its download, and an NBD client has the image open on
 * another. From 12 nodes on, the cluster also has a consumer, a draining node, a full node, and a
 * node that refuses the version. Up to 12 nodes also follow a configuration. The steps are reported on standard error.
 */
export async function startRollout(scope, count, size) {
  console.error(`starting ${count} nodes`);
  const nodes = await formCluster(scope, planNodes(count));
  const [origin] = nodes;
  const { dead, inUse, full, draining } = Object.fromEntries(nodes.map((node) => [node.plan.kind, node]));
  if (count <= 12) await addConfiguration(scope, nodes);
  await full?.addBytes(randomBytes(FULL_BYTES - MIB / 2), { tag: 'backup.tar' });
  if (draining) await origin.api('PUT', `/cluster/members/${draining.id}/drain`);
  await untilQuiet(nodes);
  console.error('rolling out the image');
  await rollOut(nodes, dead, size);
  await NbdClient.open(scope, inUse.socket, 'debian:13');
  await until('the image is in use', async () => (await origin.api('GET', IMAGE)).in_use.length > 0, STEP_MS);
  await untilLinksAreCalm(nodes);
  return origin;
}

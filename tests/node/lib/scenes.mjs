// Real nodes with or without a cluster, and the scenes that `picture` shows on the map. Each node has its own loopback address.
// A scene arranges a state, waits until the first node knows it, and calls `shoot(address, facts)`. The facts come
// from the arrangement and from the hosts' own transfers, never from the topology.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf } from './cluster.mjs';
import { Firnd } from './firnd.mjs';
import { mapLimited } from './fleet.mjs';
import { until } from './wait.mjs';

export const ROLLOUT = '/images/web/stable/rollout';

const MEMBERS = ['atlas', 'birch', 'cedar'];
const SITES = ['berlin', 'lisbon', 'oslo'];
const BATCH = 10;
const STEP_MS = 240_000;
// Hundreds of nodes share a few cores. On loopback, probes of 65,000 bytes would outweigh all other traffic.
const ARGS = ['--p2p.max_udp_payload=1452', '--p2p.threads=1', '--workers.threads=1', '--http.threads=2', '--store.quota=64MiB'];

/** Polls once a second, so that the observer does not load the cluster. */
const untilSlowly = (what, check, ms = STEP_MS) => until(what, async () => await check() || sleep(1000), ms);

const membersOf = async (node) => (await node.api('GET', '/nodes')).items;

/** Up to five nodes are full members without a site. A larger cluster has three, and consumers at two or three sites. */
function planNodes(count, hasLongNames) {
  const sites = SITES.slice(0, count < 30 ? 2 : 3);
  return Array.from({ length: count }, (_, i) => ({
    name: hasLongNames ? `hypervisor-fra1-rack12-${String(i + 1).padStart(2, '0')}` : MEMBERS[i] ?? `hv${i - 2}`,
    ip: `127.0.${1 + Math.floor(i / 250)}.${1 + (i % 250)}`, isConsumer: count >= 6 && i >= 3,
    site: count < 6 ? null : sites[i < 3 ? i % sites.length : Math.floor((i - 3) * sites.length / (count - 3))],
  }));
}

async function startNode(scope, plan, count, invitation) {
  const labels = [`role=${plan.isConsumer || count < 6 ? 'hv' : 'store'}`, ...plan.site ? [`site=${plan.site}`] : []];
  const node = await Firnd.start(scope, {
    cluster: '', discovery: ['exchange'], listen: `${plan.ip}:0`, env: invitation && { FIRN_CLUSTER_JOIN: invitation },
    args: [`--node.name=${plan.name}`, `--node.labels=${labels}`, `--peers.dead_after=${count > 50 ? 40 : 12}s`, ...ARGS],
    // The full members serve all consumers, and must not wait behind them for a core.
    shell: plan.isConsumer && count > 50 ? 'exec nice -n 5 "$0" "$@"' : undefined,
  });
  return Object.assign(node, plan);
}

/** Returns the nodes, each with `name`, `site` and `isConsumer`. */
export async function startCluster(scope, count, hasLongNames) {
  const plans = planNodes(count, hasLongNames);
  const first = await startNode(scope, plans[0], count);
  const nodes = [first];
  await first.api('POST', '/cluster', { json: { name: 'production' } });
  for (let size = 2; nodes.length < count; size = BATCH) {
    const batch = plans.slice(nodes.length, nodes.length + size);
    const { code } = await first.api('POST', '/cluster/invitations', { json: { reusable: true, consumer: batch[0].isConsumer } });
    nodes.push(...await Promise.all(batch.map((plan) => startNode(scope, plan, count, code))));
    await untilSlowly('the new nodes are members', async () =>
      (await membersOf(first)).length === nodes.length && (count < 3 || (await keysOf(first)).voters.length >= 3));
    console.error(`${nodes.length} of ${count} nodes have joined`);
  }
  return nodes;
}

/** As startCluster(), for the nodes of a newcomer. */
export async function startNeighbours(scope, count, hasLongNames) {
  const nodes = await Promise.all(planNodes(count, hasLongNames).map((plan) =>
    startNode(scope, { ...plan, isConsumer: false, site: null }, count)));
  for (const node of nodes.slice(1)) await nodes[0].connect(node.peer);
  await untilSlowly('all nodes are linked', async () => (await nodes[0].topology()).links.length >= Math.min(15, count * (count - 1) / 2));
  return nodes;
}

/** The measurements of a link recover slowly from the load of the start. */
const untilCalm = ([first, ...others]) => untilSlowly('the cluster is calm', async () => {
  const { nodes, links, flows = [] } = await first.topology();
  const members = await membersOf(first);
  return members.every((it) => it.state === 'online') && nodes.filter((it) => it.state !== 'lost' && it.free != null).length > others.length &&
    !flows.length && links.every((it) => it.rtt_ms < 200 && it.loss < 0.02);
}, 60_000).catch(() => console.error('this machine is busy: the pictures may show its load as problems'));

async function idle(nodes, shoot) {
  await untilCalm(nodes);
  await shoot('/nodes', () => ['No data moves, and nothing is broken.']);
}

/** The progress and sources of each node's download, as that node reports them. */
async function downloadsOf(nodes, hash) {
  const nameOf = (id) => nodes.find((it) => it.id === id).name;
  return (await mapLimited(nodes, 8, async (node) => (await node.api('GET', '/transfers')).items.filter((it) => it.hash === hash)
    .map((it) => `${node.name} has ${Math.floor(100 * it.bytes_done / it.size) || 0} %, from ${it.sources.filter((source) => source.bytes)
      .sort((a, b) => b.rate_bps - a.rate_bps)
      .map((source) => `${nameOf(source.peer)} (${source.bytes >> 10} KiB so far, now ${source.rate_bps >> 10} KiB/s)`).join(', ') || 'no node'}`))).flat();
}

/** Speed limits stretch the release, and make the hosts' progress differ. */
async function release(nodes, shoot, { size }) {
  const [first] = nodes;
  const rate = size / (40 + nodes.length);
  await mapLimited(nodes, 4, (node, i) => node.api('PATCH', '/limits', { json: { exempt_local: false,
    ...i ? { download_bytes_per_s: Math.round(rate * (0.7 + 0.2 * (i * 3 % 5))) } : { upload_bytes_per_s: Math.round(rate * (nodes.length < 30 ? 1.6 : 4)) } } }));
  const { hash } = await first.api('PUT', '/images/web/42', { body: randomBytes(size) });
  await first.quiet('images', 'rollout', 'web:stable', '--where', 'role=hv');
  try {
    await first.quiet('images', 'promote', 'web:42', 'stable');
    await untilSlowly('the hosts have 40 % of the image', async () => {
      await first.topology(); // hosts report their flows only while somebody asks
      const hosts = (await first.api('GET', ROLLOUT)).targets.filter((it) => it.node !== first.id);
      await sleep(20 * nodes.length);
      return hosts.reduce((sum, it) => sum + (it.state === 'done' ? size : it.bytes_done), 0) >= 0.4 * size * hosts.length;
    }).catch((error) => console.error(error.message));
    await shoot('/nodes/image/web/stable', async () => [`${first.name} releases web:42. Nothing is broken.`, ...await downloadsOf(nodes, hash)]);
  } finally {
    await first.api('DELETE', ROLLOUT);
  }
}

/** The first node sends a file to the second, and fetches one from the last. */
async function transfer(nodes, shoot, { size }) {
  const downloads = [[nodes[1], nodes[0], 'web.raw'], [nodes[0], nodes.at(-1), 'backup.tar']];
  const started = await Promise.all(downloads.map(async ([to, from, name], i) => {
    const { hash } = await from.api('POST', `/blobs?name=${name}`, { body: randomBytes(size / (1 + i)) });
    await from.ticket(hash); // for nodes without a cluster
    return { to, ...await to.api('POST', '/transfers', { json: { hash, name, peers: [from.id], max_bps: Math.round(size / 25 / (1 + i)) } }) };
  }));
  const read = () => Promise.all(started.map(({ to, id }) => to.api('GET', `/transfers/${id}`)));
  await untilSlowly('the downloads have 40 % of their files', async () => {
    await nodes[0].topology(); // nodes report their flows only while somebody asks
    return (await read()).every((it) => it.size && it.bytes_done >= 0.4 * it.size);
  });
  await shoot('/nodes', () => downloads.map(([to, from, name]) => `${to.name} fetches ${name} from ${from.name}.`));
  await untilSlowly('the downloads have ended', async () => (await read()).every((it) => it.ended));
}

async function dead(nodes, shoot) {
  const victim = nodes[Math.floor(0.8 * nodes.length)];
  await untilCalm(nodes);
  await victim.kill9();
  try {
    await untilSlowly(`${victim.name} is offline`, async () =>
      [...await membersOf(nodes[0]), ...(await nodes[0].topology()).nodes].some((it) => it.id === victim.id && /offline|lost/.test(it.state)));
    await shoot('/nodes', () => [`${victim.name} was killed. No data moves.`]);
  } finally {
    await victim.restart({ samePort: true });
  }
}

/** The last scene, because the link returns to its direct path only after a while. */
async function relayed(nodes, shoot) {
  const [first, a, b] = nodes;
  if (Object.keys(networkInterfaces()).join() !== 'lo') throw new Error('a firewall rule needs the namespace of `isolated`');
  await untilCalm(nodes);
  execFileSync('nft', ['add table ip scene; add chain ip scene cut { type filter hook input priority 0; }; ' +
    `add rule ip scene cut ip saddr { ${a.ip}, ${b.ip} } ip daddr { ${a.ip}, ${b.ip} } drop`]);
  try {
    await untilSlowly('the link is relayed', async () => (await first.topology()).links.some(({ from, to, path }) =>
      path === 'relay' && [a, b].every(({ id }) => id === from || id === to)));
    await shoot('/nodes', () => [`A firewall separates ${a.name} and ${b.name}, so their link is relayed. No data moves.`]);
  } finally {
    execFileSync('nft', ['delete table ip scene']);
  }
}

/** In the order in which they run. `least` is the number of nodes that a scene needs. */
export const scenes = {
  idle: { least: 1, run: idle }, transfer: { least: 2, run: transfer }, release: { least: 1, run: release, needsCluster: true },
  dead: { least: 2, run: dead }, relayed: { least: 3, run: relayed, needsCluster: true },
};

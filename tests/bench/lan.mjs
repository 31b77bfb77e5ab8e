// Machines at one switch, each with a full-duplex link.

import { Netns, netnsMissing } from '../node/lib/netns.mjs';
import { until } from '../node/lib/wait.mjs';
import { startService } from './client.mjs';

const limit = (mbit) => ['root', 'tbf', 'rate', `${mbit}mbit`, 'burst', '128k', 'latency', '20ms'];

async function tc(ns, ...words) {
  const { code, stdout, stderr } = await ns.run('tc', words);
  if (code !== 0) throw new Error(`tc ${words.join(' ')}: ${stderr}`);
  return stdout;
}

/** Returns `count` namespaces. `mbitOf(i)` is the rate of each link, or undefined for no limit. The method
 * `carried()` of a limited host returns the bytes that its link has carried in both directions, including
 * the Ethernet, IP and transport headers of every packet; `sent()` counts one direction. */
export async function createLan(scope, count, mbitOf = () => 200) {
  const missing = netnsMissing();
  if (missing) throw new Error(missing);
  const hosts = await Netns.lan(scope, count);
  for (const [i, host] of hosts.entries()) {
    const ends = [[host, host.links[0].name], [hosts.bridge, `port${i + 1}`]];
    /** Limits a link that has no limit yet. */
    host.limit = (mbit) => Promise.all(ends.map(([ns, device]) => tc(ns, 'qdisc', 'add', 'dev', device, ...limit(mbit))));
    if (mbitOf(i)) await host.limit(mbitOf(i));
    /** Changes the rate at which the host sends, as in "2mbit". */
    host.setRate = (rate) => tc(host, 'qdisc', 'change', 'dev', host.links[0].name,
      'root', 'tbf', 'rate', rate, 'burst', '16k', 'latency', '50ms');
    const bytesOf = async ([ns, device]) => JSON.parse(await tc(ns, '-s', '-j', 'qdisc', 'show', 'dev', device))[0].bytes;
    host.sent = () => bytesOf(ends[0]);
    host.carried = async () => await bytesOf(ends[0]) + await bytesOf(ends[1]);
  }
  return hosts;
}

/** Gives each of `peers` its own queue and an equal share of what `host` sends. This resembles fq_codel,
 * which some kernels lack. */
export async function queueFairly(host, mbit, peers) {
  const run = (verb, rest) => tc(host, ...`${verb} dev ${host.links[0].name} ${rest}`.split(' '));
  await run('qdisc replace', 'root handle 1: htb');
  await run('class add', `parent 1: classid 1:1 htb rate ${mbit}mbit burst 128k cburst 128k`);
  for (const [i, peer] of peers.entries()) {
    const id = `1:${i + 2}`;
    await run('class add', `parent 1:1 classid ${id} htb rate 1mbit ceil ${mbit}mbit cburst 128k quantum 65536`);
    await run('qdisc add', `parent ${id} bfifo limit ${mbit * 2500}`);
    await run('filter add', `parent 1: protocol ip u32 match ip dst ${peer.address} flowid ${id}`);
  }
}

export async function hasCodel(scope) {
  const ns = await Netns.create(scope, 'codel');
  return (await ns.run('tc', ['qdisc', 'add', 'dev', 'lo', 'root', 'fq_codel'])).code === 0;
}

/** Puts fq_codel before the limit on what `host` sends. */
export async function queueWithCodel(host, mbit) {
  const add = (rest) => tc(host, ...`qdisc replace dev ${host.links[0].name} ${rest}`.split(' '));
  await add(`root handle 1: tbf rate ${mbit}mbit burst 8k latency 20ms`);
  await add('parent 1:1 fq_codel');
}

/** Runs `copy()`, which returns seconds, and counts the bytes on the link of `host`. */
export async function counted(host, copy) {
  const before = await host.carried();
  const seconds = await copy();
  return { seconds, bytes: await host.carried() - before };
}

/** Starts one cluster on the hosts, and waits until all nodes are linked. `argsOf()` returns the flags of a node. */
export async function startCluster(scope, hosts, argsOf = () => []) {
  const services = [];
  for (const ns of hosts) {
    const service = await startService(scope, { ns, cluster: 'bench', args: argsOf() });
    for (const { node } of services) {
      await service.node.connect(node.peerInNetwork);
      await until('the nodes are linked', () => service.node.isLinkedTo(node.id));
    }
    services.push(service);
  }
  return services;
}

/** Adds an image at the first service, and waits until the others list it. */
export async function publish([origin, ...others], image, file) {
  await origin.node.addUnreplicatedFile(image, file);
  for (const { node } of others) {
    await until(`${image} is listed`, async () =>
      (await node.call('GET', `/api/v1/images/${image.replace(':', '/')}`)).status === 200);
  }
}

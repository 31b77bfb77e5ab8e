// Machines of one cluster that reach each other only in part.

import { admit, untilLinked } from './cluster.mjs';
import { Firnd } from './firnd.mjs';
import { Netns } from './netns.mjs';

/** Each of `cables` names two machines that have a network of their own. `options(name, nodes)`:
 * more for Firnd.start(), with the nodes that run already. Gives { hosts, nodes }, by name. */
export async function startHosts(t, names, cables, options = () => ({})) {
  const nodes = {};
  const hosts = {};
  for (const name of names) hosts[name] = await Netns.create(t, name);
  for (const [i, [x, y]] of cables.entries()) {
    await Netns.cable(hosts[x], hosts[y], { subnet: i + 1 });
  }
  for (const name of names) {
    nodes[name] = await Firnd.start(t, { ns: hosts[name], cluster: '',
      discovery: ['exchange'], args: [`--node.name=${name}`], ...options(name, nodes) });
  }
  return { hosts, nodes };
}

/** `pairs`: who comes in by whom; the first one makes the cluster. */
export async function join(nodes, first, pairs) {
  await nodes[first].quiet('cluster', 'new');
  for (const [name, by] of pairs)
    await admit(nodes[by], nodes[name]);
}

export const pathOf = async (node, other) => (await node.peerNamed(other.id))?.path;

/**
 * Stop `node`, whose goodbye must reach `peers`. Otherwise a leader would report the node as lost.
 * @param {Firnd} node @param {...Firnd} peers
 */
export async function stopWithGoodbye(node, ...peers) {
  await untilLinked(node, ...peers);
  for (const peer of peers) peer.log = '';
  await node.stop();
  for (const peer of peers) await peer.untilLogged(new RegExp(`peer ${node.id.slice(0, 10)}: .*the node is stopping`));
}

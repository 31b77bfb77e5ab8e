// Clusters of real nodes, formed with invitations as an operator does it, or with a secret.

import { randomUUID } from 'node:crypto';

import { Firnd } from './firnd.mjs';
import { until } from './wait.mjs';

/** Start a node without a cluster. `options` are those of Firnd.start(), and `name`. */
export function startNode(scope, { name, args = [], ...options } = {}) {
  const named = name === undefined ? args : [`--node.name=${name}`, ...args];
  return Firnd.start(scope, { cluster: '', args: named, ...options });
}

/** Start one such node for each name. The string 'ab' stands for the names a and b. */
export const startNodes = (scope, names, options) =>
  Promise.all([...names].map((name) => startNode(scope, { name, ...options })));

/** Start nodes that share a new `cluster.secret`, without connecting them. Each of `nodes` is a
 * name, or options for startNode(). Unless the options have `copies`, only its writer keeps a file, so that
 * no copy races with the transfers of a test. */
export function startWithSecret(scope, ...nodes) {
  const cluster = randomUUID();
  return Promise.all(nodes.map((own) => {
    const { copies = 1, env, ...options } = typeof own === 'string' ? { name: own } : own;
    return startNode(scope, { cluster, env: { FIRN_FILES_COPIES: String(copies), ...env }, ...options });
  }));
}

export const clusterOf = (node) => node.api('GET', '/cluster');
export const keysOf = async (node) => (await clusterOf(node)).keys;

/** Join `nodes` with one invitation, in their order. */
export async function joinAll(nodes, invitation) {
  for (const node of nodes) await node.quiet('cluster', 'join', invitation);
}

/** Found a cluster on the first node and join the others. Returns the reusable invitation.
 * Links and voters may still be missing: see untilLinked() and untilVoters(). */
export async function formCluster([founder, ...others], name) {
  const invitation = await founder.quiet('cluster', 'new', ...name ? [name] : [], '--reusable');
  await joinAll(others, invitation);
  return invitation;
}

/** Join `node` with a new invitation of `member`. `flags` are those of `firn cluster invite`. */
export async function admit(member, node, ...flags) {
  await joinAll([node], await member.quiet('cluster', 'invite', ...flags));
  return node;
}

/** Wait until `node` has a link to each of `others`, and each of them has one to `node`. */
export async function untilLinked(node, ...others) {
  for (const other of others) {
    await until('the members are linked',
      async () => await node.isLinkedTo(other.id) && other.isLinkedTo(node.id)).catch(async (error) => {
      const views = await Promise.allSettled([node.peerNamed(other.id), other.peerNamed(node.id)]);
      const lines = views.map(({ value }) => JSON.stringify(value, ['name', 'state', 'failures', 'next_dial_in_s', 'last_error']));
      throw new Error([error.message, ...lines].join('\n'), { cause: error });
    });
  }
}

/** Wait until `node` lists `count` nodes, itself included. */
export const untilNodes = (node, count) => until(`the node lists ${count} nodes`, async () =>
  (await node.api('GET', '/nodes')).items.length === count);

/** Wait until all `nodes` serve the consistent keys and know `count` voters. */
export const untilVoters = (nodes, count) => until(`all nodes know ${count} voters`, async () =>
  (await Promise.all(nodes.map(keysOf)))
    .every(({ state, voters }) => state === 'ready' && voters.length === count));

/** Start a cluster of `count` nodes and wait until it has all its voters. `hosts`: a network
 * namespace for each node. `options`: for startNode(). `env(i)`: the environment of node i. */
export async function startCluster(scope, count, { hosts, options = {}, env } = {}) {
  const discovery = hosts ? ['lan', 'exchange'] : ['exchange'];
  const nodes = [];
  for (let i = 0; i < count; i++)
    nodes.push(await startNode(scope, { ns: hosts?.[i], discovery, ...options, env: env?.(i) }));
  await formCluster(nodes, 'keys');
  await untilVoters(nodes, count < 3 ? 1 : options.args?.includes('--cluster.voters=5') ? 5 : 3);
  return nodes;
}

/** Start one more node in the cluster of `member`, and wait until it serves the keys. */
export async function addMember(scope, member, options) {
  const node = await admit(member, await startNode(scope, { discovery: ['exchange'], ...options }));
  await until('the new member has the keys', async () => (await keysOf(node)).state === 'ready');
  return node;
}

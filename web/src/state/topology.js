// The graph of all nodes. `graph` is one object that changes in place, so the counter `picture`
// signals each change.
import { computed, signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { expireGraph, hasGhosts, newGraph, updateGraph, withMembers } from '../lib/graph.js';
import { poll } from './loading.js';
import { hasMemberList, machines, readMachines } from './nodes.js';
import { isMissed, peers } from './peers.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

const everyMs = 4000;

export const graph = newGraph();
export const picture = signal(0);
/** @type {Signal<Problem | null>} */
export const topologyProblem = signal(null);
export const isFrozen = signal(false);
export const search = signal('');

let sweeper = 0;
function sweepGhosts() {
  clearTimeout(sweeper);
  if (!hasGhosts(graph)) return;
  sweeper = setTimeout(() => {
    if (!isFrozen.value && expireGraph(graph, Date.now())) picture.value++;
    sweepGhosts();
  }, 500);
}

/** @type {Rest.Topology | null} */
let shown = null;

/** @param {Rest.Topology} topology */
function show(topology) {
  shown = topology;
  const members = machines.value ?? [];
  const onlyMembers = hasMemberList.value && members.length > 0;
  // Without a member list, only the peer table remembers offline nodes.
  const missing = (onlyMembers ? [] : peers.value ?? [])
    .filter((peer) => isMissed(peer) && !topology.nodes.some((n) => n.id === peer.id))
    .map(({ id, name }) => ({ id, name: name ?? '', state: /** @type {const} */ ('offline') }));
  updateGraph(graph, withMembers(topology, [...missing, ...members], onlyMembers), Date.now());
  // A removed member has not failed, so it disappears at once.
  for (const node of graph.nodes.values()) if (onlyMembers && node.goneAt) node.goneAt = 1;
  expireGraph(graph, Date.now());
  picture.value++;
  sweepGhosts();
}

// Other polls read the members too, and the map must agree with what they show.
machines.subscribe(() => {
  if (shown && !isFrozen.value) show(shown);
});

async function load() {
  try {
    const [topology] = await Promise.all([!isFrozen.value && call('GET', routes.topology()), readMachines()]);
    if (topology && !isFrozen.value) show(topology);
    topologyProblem.value = null;
  } catch (error) {
    topologyProblem.value = asProblem(error);
  }
}

const polled = poll(load, everyMs);
export const loadTopology = polled.now;
export const topologyChanged = polled.changed;
/** Also keeps `machines` current. */
export const watchTopology = polled.watch;

/** @param {boolean} value */
export function setFrozen(value) {
  isFrozen.value = value;
  if (!value) topologyChanged();
}

export const nodes = computed(() => {
  void picture.value; // render again after each update
  return [...graph.nodes.values()];
});

export const links = computed(() => {
  void picture.value; // render again after each update
  return [...graph.links.values()];
});

/**
 * Searches the id, the name, and the address and labels of a member.
 * @type {(node: { id: string, name: string | null }, text: string) => boolean}
 */
export function matches({ id, name }, text) {
  if (id.startsWith(text)) return true;
  const member = machines.value?.find((m) => m.id === id);
  return [name, member?.address, ...Object.entries(member?.labels ?? {}).map((pair) => pair.join('='))]
    .some((it) => it?.toLowerCase().includes(text));
}

/** What is searched for; '' when all nodes are shown. */
export const needle = computed(() => search.value.trim().toLowerCase());

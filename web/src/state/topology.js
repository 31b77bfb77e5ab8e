// The graph of all nodes. `graph` is one object that changes in place, so the counter `picture`
// signals each change.
import { batch, computed, signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { expireGraph, hasGhosts, isOffline, newGraph, updateGraph, withMembers } from '../lib/graph.js';
import { flowsOf, smoothed } from '../lib/map/flows.js';
import { poll } from './loading.js';
import { node } from './node.js';
import { hasMemberList, machines, readMachines } from './nodes.js';
import { isMissed, peers } from './peers.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Flow } from '../lib/map/flows.js' */

/** The hosts of a large cluster report less often. */
const everyMs = () => Math.max(4000, 30 * graph.nodes.size);

export const graph = newGraph();
export const picture = signal(0);
/** @type {Signal<Problem | null>} */
export const topologyProblem = signal(null);
export const isFrozen = signal(false);
export const hasFlows = signal(false); // the latest response has them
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
  const others = onlyMembers ? 'drop' : members.length && node.peek()?.cluster.state === 'secret' ? 'mark' : 'keep';
  updateGraph(graph, withMembers(topology, [...missing, ...members], others), Date.now());
  // A removed member has not failed, so it disappears at once. So does a neighbour that has said goodbye, unless it is pinned.
  for (const it of graph.nodes.values())
    if (onlyMembers ? it.goneAt : it.data.departure === 'announced' && !peers.value?.find((peer) => peer.id === it.id)?.pinned)
      it.goneAt = 1;
  expireGraph(graph, Date.now());
  picture.value++;
  sweepGhosts();
}

// Other polls read the members too, and the map must agree with what they show.
machines.subscribe(() => {
  if (shown && !isFrozen.value) show(shown);
});

let previous = { flows: /** @type {Flow[]} */ ([]), at: 0 };

/** @param {Flow[]} latest */
function withPrevious(latest) {
  const before = Date.now() - previous.at < 2 * everyMs() ? previous.flows : [];
  previous = { flows: latest, at: Date.now() };
  return smoothed(before, latest);
}

let isMapVisible = false;
let omitsFlows = false; // in the latest request

async function load() {
  // A request for flows makes all hosts report them.
  omitsFlows = !isMapVisible;
  const path = routes.topology(omitsFlows ? { flows: 'false' } : {});
  try {
    const [topology] = await Promise.all([!isFrozen.value && call('GET', path), readMachines()]);
    if (topology && !isFrozen.value)
      batch(() => {
        hasFlows.value = Boolean(topology.flows);
        show({ ...topology, flows: topology.flows && withPrevious(topology.flows) });
      });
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
export function setMapVisible(value) {
  isMapVisible = value;
  if (value && omitsFlows) topologyChanged();
}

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

/** The fastest is first. */
export const flows = computed(() => {
  const online = new Set(nodes.value.filter((it) => !isOffline(it)).map((it) => it.id));
  return flowsOf(shown?.flows ?? [], (id) => online.has(id));
});

const membersById = computed(() => new Map(machines.value?.map((it) => [it.id, it])));

/**
 * Searches the id, the name, and the address and labels of a member.
 * @type {(node: { id: string, name: string | null }, text: string) => boolean}
 */
export function matches({ id, name }, text) {
  if (id.startsWith(text)) return true;
  const member = membersById.value.get(id);
  return [name, member?.address, ...Object.entries(member?.labels ?? {}).map((pair) => pair.join('='))]
    .some((it) => it?.toLowerCase().includes(text));
}

/** What is searched for; '' when all nodes are shown. */
export const needle = computed(() => search.value.trim().toLowerCase());

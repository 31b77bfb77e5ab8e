// The graph of all nodes. `graph` is one object that changes in place, so two
// counters tell when: `picture` after each reading, `shape` when nodes or links came
// or went.
import { computed, signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { expireGraph, hasGhosts, newGraph, updateGraph } from '../lib/graph.js';
import { poll } from './loading.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { GraphNode } from '../lib/graph.js' */

const everyMs = 4000;

export const graph = newGraph();
export const picture = signal(0);
export const shape = signal(0);
/** @type {Signal<Problem | null>} */
export const topologyProblem = signal(null);
/** @type {Signal<string | null>} */
export const generatedAt = signal(null);
export const isPaused = signal(false);
export const search = signal('');

/** @param {boolean} isOther nodes or links came or went */
function graphChanged(isOther) {
  picture.value++;
  if (isOther) shape.value++;
}

let sweeper = 0;
function sweepGhosts() {
  clearTimeout(sweeper);
  if (!hasGhosts(graph)) return;
  sweeper = setTimeout(() => {
    if (!isPaused.value && expireGraph(graph, Date.now())) graphChanged(true);
    sweepGhosts();
  }, 500);
}

async function load() {
  if (isPaused.value) return;
  try {
    const answer = await call('GET', routes.topology());
    if (isPaused.value) return;
    graphChanged(updateGraph(graph, answer, Date.now()));
    generatedAt.value = answer.generated_at;
    topologyProblem.value = null;
    sweepGhosts();
  } catch (error) {
    topologyProblem.value = asProblem(error);
  }
}

const polled = poll(load, everyMs);
export const loadTopology = polled.now;
export const topologyChanged = polled.changed;
export const watchTopology = polled.watch;

/** @param {boolean} value */
export function setPaused(value) {
  isPaused.value = value;
  if (!value) loadTopology();
}

export const nodes = computed(() => {
  void picture.value; // render again after each update
  return [...graph.nodes.values()];
});

export const links = computed(() => {
  void picture.value; // render again after each update
  return [...graph.links.values()];
});

/** @type {(node: GraphNode, text: string) => boolean} */
export const matches = (node, text) =>
  !text || node.id.startsWith(text) ||
  (node.data.name ?? '').toLowerCase().includes(text);

/** What is searched for; '' when all nodes are shown. */
export const needle = computed(() => search.value.trim().toLowerCase());

// The node itself: who it is, the state of its parts, and its p2p engine.
import { signal } from '@preact/signals';
import { asProblem, call, callHealth, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { parseReadyz } from '../lib/health.js';
import { lostAt } from './events.js';
import { poll } from './loading.js';
import { isConsumer } from './login.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Part } from '../lib/health.js' */

/** @type {Signal<Rest.Node | null>} */
export const node = signal(null);
/** @type {Signal<Problem | null>} */
export const nodeProblem = signal(null);
// The time for "3 min ago" and the like. It stands still without contact with the
// node, since what is shown is as old.
export const now = signal(Date.now());

let startedAt = 0; // by the clock of this browser: that of the node may differ

export async function loadNode() {
  try {
    node.value = await call('GET', routes.node());
    isConsumer.value = Boolean(node.value.cluster.consumer);
    nodeProblem.value = null;
    startedAt = Date.now() - node.value.uptime_s * 1000;
  } catch (error) {
    nodeProblem.value = asProblem(error);
  }
}

const polledNode = poll(loadNode, 10_000);
export const watchNode = polledNode.watchLater;
export const nodeChanged = polledNode.changed;

export const uptime = () => (now.value - startedAt) / 1000;

setInterval(() => {
  now.value = lostAt.value || Date.now();
}, 1000);

// ---- parts ------------------------------------------------------------------

/** @type {Signal<Part[] | null>} */
export const parts = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const healthProblem = signal(null);

async function readHealth() {
  try {
    parts.value = parseReadyz(await callHealth(routes.readyz()));
    healthProblem.value = null;
  } catch (error) {
    healthProblem.value = asProblem(error);
  }
}

const polledHealth = poll(readHealth, 10_000);
export const watchHealth = polledHealth.watch;

/** @type {Signal<Rest.Verdict | null>} */
export const verdict = signal(null); // null until loaded

/** @type {Rest.Verdict} */
const noVerdict = { state: 'unknown', reason: 'the node has not sent its findings', problems: [], notices: [] };

const polledVerdict = poll(async () => {
  verdict.value = (await hint(call('GET', routes.findings(Date.now()))))?.verdict ?? noVerdict;
}, 5000);
export const watchVerdict = polledVerdict.watch;

export function healthChanged() {
  polledHealth.changed();
  polledVerdict.changed();
}

/** @param {boolean} isOn */
export async function switchP2p(isOn) {
  try {
    await call('POST', isOn ? routes.p2pStart() : routes.p2pStop());
  } finally {
    loadNode();
    healthChanged();
  }
}

/** False until the node has loaded. */
export const isInCluster = () => node.value?.cluster.state === 'member' || node.value?.cluster.state === 'secret';

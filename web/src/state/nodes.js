// The nodes of the cluster, as the node that serves the page knows them.
import { computed, signal } from '@preact/signals';
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { poll } from './loading.js';
import { node } from './node.js';
import { peers } from './peers.js';
/** @import { Signal } from '@preact/signals' */

/** The serving node is first. @type {Signal<Rest.ClusterNode[] | null>} */
export const machines = signal(null); // null until loaded

/** The cluster has a member list; one with cluster.secret has none. */
export const hasMemberList = computed(() => node.value?.cluster.state === 'member');

/**
 * Includes offline peers that an operator added, because a cluster without a member list
 * reports only connected nodes.
 */
export const expected = computed(() => machines.value && [...machines.value,
  ...(peers.value ?? []).filter((p) => p.pinned && !p.banned && p.last_error &&
    p.state !== 'connected' && !machines.value?.some((m) => m.id === p.id))
    .map((p) => ({ id: p.id, name: p.name ?? '', self: false, connected: false }))]);

let [requested, applied] = [0, 0];

export async function readMachines() {
  const mine = ++requested;
  const list = await hint(call('GET', routes.nodes())); // other parts of the page report the error
  if (!list || mine < applied) return; // a later request was answered first
  applied = mine;
  machines.value = list.items;
}

const polled = poll(readMachines, 10_000);
export const machinesChanged = polled.changed;
export const watchMachines = polled.watch;

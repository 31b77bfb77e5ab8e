// The peers of this node, one of them in detail, and the sources of discovery.
import { computed, signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { withPeerNames } from '../lib/names.js';
import { poll } from './loading.js';
import { idOn, route } from './page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

const everyMs = 5000;
const detailMs = 2000; // its charts have a sample a second
const most = 1000;

/** @type {Signal<Rest.Peer[] | null>} */
export const peers = signal(null); // null until loaded
export const isCut = signal(false); // the node knows more peers than were read
/** @type {Signal<Problem | null>} */
export const peersProblem = signal(null);

let asked = 0;

async function loadList() {
  const mine = ++asked;
  try {
    const page = await call('GET', routes.peers({ limit: most }));
    if (mine !== asked) return;
    peers.value = page.items;
    isCut.value = page.next != null;
    peersProblem.value = null;
  } catch (error) {
    if (mine === asked) peersProblem.value = asProblem(error);
  }
}

/** A member or a peer that an operator added, to which no connection succeeds. @param {Rest.Peer} peer */
export const isMissed = (peer) =>
  (peer.member || peer.pinned) && !peer.banned && peer.state !== 'connected' && peer.last_error != null;

/** Keeps the names of peers that were removed, because past events refer to them. @type {Map<string, string>} */
const everNamed = new Map();
const names = signal(everNamed);
peers.subscribe((list) => {
  for (const { id, name } of list ?? []) if (name) everNamed.set(id, name);
  names.value = new Map(everNamed);
});

/** @type {(id: string | undefined) => string} */
export const nameOf = (id) => names.value.get(id ?? '') ?? '';

const idStarts = computed(() => new Map(
  [...names.value].map(([id, name]) => [id.slice(0, 10), name])));

/**
 * A text of the node, in which peers are the first ten digits of their ids, with their names.
 * @type {(text: string | null | undefined) => string}
 */
export const withNames = (text) => withPeerNames(text, idStarts.value);

const list = poll(loadList, everyMs);
export const loadPeers = list.now;
export const watchPeers = list.watch;

// ---- one peer ---------------------------------------------------------------

/** @type {Signal<Rest.PeerDetail | null>} */
export const shownPeer = signal(null); // the peer that the address names
/** @type {Signal<Problem | null>} */
const peerProblem = signal(null);

async function loadPeer() {
  const id = idOn('nodes');
  // The timer can fire after the address has changed to this node, or to a member without a link.
  if (!peers.value?.some((peer) => peer.id === id)) return;
  try {
    const answer = await call('GET', routes.peer(id));
    if (id !== route.value.id) return;
    shownPeer.value = answer;
    peerProblem.value = null;
  } catch (error) {
    if (id === route.value.id) peerProblem.value = asProblem(error);
  }
}

const detail = poll(loadPeer, detailMs);
export const loadPeerNow = detail.now;
export const watchPeer = () => {
  shownPeer.value = null;
  peerProblem.value = null;
  return detail.watch();
};

// ---- discovery --------------------------------------------------------------

/** @type {Signal<Rest.DiscoverySource[] | null>} */
export const sources = signal(null);
/** @type {Signal<Problem | null>} */
export const sourcesProblem = signal(null);

async function loadSources() {
  try {
    sources.value = (await call('GET', routes.discovery())).sources;
    sourcesProblem.value = null;
  } catch (error) {
    sourcesProblem.value = asProblem(error);
  }
}

const discovery = poll(loadSources, 10_000);
export const watchDiscovery = discovery.watch;
export const discoveryChanged = discovery.changed;

export function peersChanged() {
  list.changed();
  detail.changed();
  discovery.changed();
}

// The files that other nodes offer to this user. Every user who may read files can look up a complete
// name. Lists and parts of names need forwarded requests, which each node authorizes itself.
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { count, visible } from '../lib/format.js';
import { isName } from '../lib/input.js';
import { holdsText, ownName } from '../lib/names.js';
import { mayLoad, whyNotForward } from './login.js';
import { isInCluster, node } from './node.js';
import { say } from './page.js';

/**
 * `holders` are node ids. `via` is the node whose dashboard can show the file, as for addressOf().
 * A lookup reports neither that, nor the kind and size of a collection.
 * @typedef {{ hash: string, format: Rest.Format, name: string, size: number | null, kind?: string,
 *   added?: string | null, holders: string[], via?: string }} Offer
 */

const mostNodes = 32; // queried for each list
const mostHashes = 100; // in one request
const timeoutMs = 5000; // a node that has just died still counts as connected

/** The lists of other nodes are open to this user. */
export const mayListOthers = () => !whyNotForward() && /member|secret/.test(node.value?.cluster.state ?? 'member');

/** @type {(from: Rest.ClusterNode, q: string, versions?: string) => Promise<{ offers: Offer[], isCut: boolean }>} */
async function listOn(from, q, versions) {
  const via = from.self ? '' : from.id;
  const filter = { q, versions, state: 'complete', limit: mostHashes, sort: 'added', order: 'desc' };
  const { items, next } = await call('GET', routes.filesOf(via, filter));
  // Images and configurations have their own pages on every node.
  const offers = items.filter((it) => !holdsText(it)).map((it) => ({ ...it, name: ownName(it), holders: [from.id], via }));
  return { offers, isCut: Boolean(next) };
}

/** @type {(name: string) => Promise<Offer[]>} */
async function lookUp(name) {
  if (!isName(name)) return [];
  const { matches } = await call('GET', routes.resolve({ what: name, peers: 'true' }));
  return matches.flatMap(({ hash, format, size, peers, names }) => (peers?.length ? {
    hash, format, name: hash === name ? names[0] ?? '' : name, size: format === 'raw' ? size : null,
    holders: peers.map((it) => it.split('@')[0]),
  } : []));
}

/** One offer for each content, the newest first. @type {(offers: Offer[]) => Offer[]} */
function merge(offers) {
  /** @type {Map<string, Offer>} */
  const byHash = new Map();
  for (const offer of offers) {
    const first = byHash.get(offer.hash) ?? offer;
    byHash.set(offer.hash,
      { ...first, name: first.name || offer.name, holders: [...new Set([...first.holders, ...offer.holders])] });
  }
  return [...byHash.values()].sort((a, b) => (b.added ?? '').localeCompare(a.added ?? ''));
}

/**
 * The newest files of other nodes that match `text`, including those that this node has too.
 * `missing` are the ids of the full members that were offline, refused, or did not respond in time.
 * Consumers are queried only for a search, because a request makes this node connect to them.
 * @param {string} text '': all files
 * @param {string} [versions] as for GET /files
 */
export async function findOffers(text, versions) {
  if (!await mayLoad('blobs:read')) return { offers: [], missing: [], isCut: false };
  const others = (mayListOthers() ? (await call('GET', routes.nodes())).items : [])
    .filter((it) => it.id !== node.value?.id && (!it.consumer || (text && it.connected)))
    .sort((a, b) => Number(!b.consumer) - Number(!a.consumer));
  const queried = others.slice(0, mostNodes);
  /** @type {Promise<null>} */
  const timeout = new Promise((resolve) => { setTimeout(resolve, timeoutMs, null); });
  const [named, ...lists] = await Promise.all([lookUp(text),
    ...queried.map((it) => (it.connected ? Promise.race([hint(listOn(it, text, versions)), timeout]) : null))]);
  const offers = merge([...lists.flatMap((it) => it?.offers ?? []), ...named]);
  return {
    offers: offers.slice(0, mostHashes),
    missing: queried.filter((it, i) => !lists[i] && !it.consumer).map((it) => it.id),
    isCut: offers.length > mostHashes || others.length > mostNodes || lists.some((it) => it?.isCut),
  };
}

const mostSources = 16;

/**
 * The request that fetches and keeps a file.
 * @type {(offer: Pick<Offer, 'hash' | 'format' | 'name' | 'holders'>) => Rest.TransferStart}
 */
export const requestFor = ({ hash, format, name, holders }) =>
  ({ hash, format, keep: 'collection', peers: holders.slice(0, mostSources), ...isName(name) && { name } });

/** The request for the newest content of a name, as with `firn get NAME`. @param {string} name */
export async function requestForName(name) {
  const { matches, newest, missing } = await call('GET', routes.resolve({ what: name, newest: 'true' }));
  if (!matches.length && !isInCluster())
    throw Object.assign(new Error(`This node has no file named “${visible(name)}”, and is not in a cluster.`), {
      hint: 'Share the file on the node that has it, and enter the ticket. To find files by name, form a cluster under Nodes.' });
  if (!matches.length)
    throw Object.assign(new Error(`No online node offers a file named “${visible(name)}”.`), {
      hint: missing?.length ? `${count(missing.length, 'node')} did not respond.` : 'Enter the complete name, a ticket or a hash.' });
  if (matches.length > 1)
    throw Object.assign(new Error(`${matches.length} different files are named “${visible(name)}”.`),
      { hint: 'Search for the name under Files, and choose one.' });
  if (newest && newest.state !== 'current') say(`A newer version of ${name} may exist.`, 'Not every member could confirm this one.');
  const [{ hash, format, state, peers = [] }] = matches;
  return requestFor({ hash, format, name: state === 'absent' || peers.length ? name : '', holders: peers });
}

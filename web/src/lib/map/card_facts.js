// The texts on the card of a node, and on its link to this node. An unknown fact has no text.
import { count, duration, percent, size, visible } from '../format.js';
import { fullness } from '../graph.js';
import { titleOf } from '../names.js';
import { doneOf, percentDone, totalOf } from '../progress.js';
/** @import { NodeData } from '../graph.js' */
/** @import { Flow } from './flows.js' */
/** @import { MapNode } from './model.js' */

/** @typedef {{ id: string, in: number, out: number }} Total the bytes of blobs that this node has exchanged with a peer since its start */

/** @type {Record<Rest.PeerSource, string>} */
const origins = {
  mdns: 'found by Avahi', lan: 'found by multicast', dns: 'found in DNS', dht: 'found in the DHT', exchange: 'found through a peer',
  static: 'listed in the settings', invitation: 'named in an invitation',
  manual: 'added by its address', ticket: 'found in a ticket', inbound: 'contacted this node',
};

/** Two neighbours discover each other, and only one of them is the first to connect. @type {(peer: Rest.Peer) => string} */
const originOf = ({ discovered_by: source, addresses }) =>
  origins[(source === 'inbound' && addresses.find((it) => /mdns|lan/.test(it.source))?.source) || source];

/** @type {(total?: Total) => string[]} */
export const totalTexts = (total) => /** @type {const} */ ([['out', 'sent'], ['in', 'received']])
  .flatMap(([way, word]) => (total?.[way] ? `${word} ${size(total[way])}` : []));

/** "↓ web.raw", or "↓ 3 files". @type {(all: Parameters<typeof titleOf>[0][]) => string} */
function arrivalText(all) {
  const titles = [...new Set(all.map(titleOf))];
  return titles.length ? `↓ ${titles.length > 1 ? count(titles.length, 'file') : titles[0]}` : '';
}

/**
 * `done` is the percentage of a download, and `used` that of the storage. `origin` says how a peer was found, and its site.
 * If `isNews` is set, `line` has a problem or a download, and otherwise a fact that rarely changes.
 * @param {MapNode} node
 * @param {{ address: string, version: string, peer?: Rest.Peer, drawn?: NodeData } | undefined} row
 * @param {{ flows: Flow[], downloads: Rest.Transfer[], uploads: Rest.Upload[], totals?: Total[] }} traffic the lists are those of this node
 */
export function cardOf({ id, kind, word, note, done, role, site, isOwn, hasSubject }, row, { flows, downloads, uploads, totals }) {
  const { address = '', version, peer, drawn } = row ?? {};
  const isOffline = kind === 'offline';
  const running = isOwn ? downloads.filter((it) => it.state === 'running') : [];
  const [has, total] = [doneOf, totalOf].map((bytesOf) => running.reduce((sum, it) => sum + (bytesOf(it) ?? NaN), 0));
  const progress = hasSubject ? kind === 'arriving' && done : running.length === 1 ? percentDone(running[0]) : total > 0 && percent(has, total);
  const activity = flows.some((it) => it.to === id) ? 'receiving' : flows.some((it) => it.from === id) && 'sending';
  const remark = note === 'this node' || note === 'offline' ? '' : note.replace(/^offline for/, 'no contact for');
  // Most uploads without a name are the values of documents.
  const sent = uploads.filter((it) => it.peer === id && it.state === 'running' && it.rate_bps && it.name);
  const arrival = hasSubject ? kind !== 'none' && word : arrivalText(isOwn ? running : sent);
  const news = remark || (!isOffline && arrival);
  const uptime = !isOffline && drawn?.uptime_s != null && `up ${duration(drawn.uptime_s).split(' ', 2).join(' ')}`;
  const exchanged = totalTexts(totals?.find((it) => it.id === id));
  return {
    state: progress ? `${progress}%` : isOffline ? 'offline' : word === 'unknown' ? word : activity || 'online',
    address, done: progress || 0, isNews: Boolean(news),
    origin: [isOwn ? 'this node' : peer && originOf(peer), site && `site ${visible(site)}`].filter(Boolean).join(' · '),
    line: news || (exchanged.length ? exchanged
      : [role === 'member' ? 'full member' : role ?? (version && `version ${version.replace(/^firn\//, '')}`), uptime].filter(Boolean)).join(' · '),
    used: fullness(drawn),
    storage: [drawn?.bytes != null && `${size(drawn.bytes)} stored`, drawn?.free != null && `${size(drawn.free)} free`].filter(Boolean).join(', '),
  };
}

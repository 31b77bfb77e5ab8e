// Recent activity: downloads, uploads, publications and connections. It is derived from the node's
// lists, so it is the same in every tab and after a reload. Files, channel moves and rollouts come from the
// node's events, which it keeps until it restarts.
import { fileHref, nameBytes } from './file_names.js';
import { shortHash, size, visible } from './format.js';
import { holdsText, titleOf } from './names.js';
import { newsOf, rolloutName } from './rollouts.js';
import { reasonOf } from './failures.js';

/**
 * `burst` replaces the text if several nodes did the same. `image` is the name of the image that the line concerns.
 * @typedef {{ key: string, at: number, tone: '' | 'good' | 'bad', who: string, text: string,
 *   href: string, burst?: string, image?: string, isRollout?: boolean }} Happening
 */

/** @typedef {{ n: number, at: number, type: string, data: any }} ChannelEvent */

/** @type {(time: string | null | undefined) => number} */
const ms = (time) => (time ? Date.parse(time) : 0);

/** The title of an image's content is "NAME:VERSION" or "NAME:CHANNEL". @type {(it: Parameters<typeof titleOf>[0]) => string | undefined} */
const imageOf = (it) => /^([^:/]+):/.exec(titleOf(it))?.[1];

/** @type {(t: Rest.Transfer) => Happening} */
function ofTransfer(t) {
  const isDone = t.state === 'completed';
  const by = isDone && t.size ? `, ${size(t.size)}` : '';
  const verb = t.import ? 'imported' : 'fetched';
  return {
    key: t.id, at: ms(t.ended), tone: isDone ? 'good' : 'bad', who: titleOf(t), image: imageOf(t),
    text: isDone ? `was ${verb}${by}` : `could not be ${verb}: ${reasonOf(t)}`,
    href: isDone ? `#/files/${t.hash}` : '#/transfers/failed',
  };
}

/**
 * The peer may fetch the rest from other nodes, so the text states only this node's part.
 * The traffic can be much smaller than `bytes`.
 * @type {(u: Rest.Upload, nameOf: (id: string) => string) => Happening}
 */
const ofUpload = (u, nameOf) => ({
  key: u.id, at: ms(u.ended), tone: '', who: visible(nameOf(u.peer)) || shortHash(u.peer),
  text: `read ${size(u.bytes)} of ${titleOf(u)} from this node`,
  href: `#/nodes/${u.peer}`, burst: `and others read ${titleOf(u)} from this node`, image: imageOf(u),
});

/**
 * The state of an offline peer changes with every connection attempt, so its time is when it was
 * last seen, as on the Nodes page.
 * @type {(p: Rest.Peer, member?: Rest.ClusterNode) => Happening}
 */
function ofPeer(p, member) {
  const isOn = p.state === 'connected';
  // A member that is online without a link to this node has no `last_seen`, and gets no line.
  const seen = member ? member.last_seen : p.last_heard;
  return {
    key: p.id, at: ms(isOn ? p.since : seen), tone: '',
    who: visible(p.name) || shortHash(p.id), text: isOn ? 'connected' : 'went offline',
    href: `#/nodes/${p.id}`,
  };
}

/** @type {(b: Rest.File) => Happening} */
const ofBlob = (b) => ({
  key: b.hash, at: ms(b.added), tone: '', who: titleOf(b), text: 'was added',
  href: `#/files/${b.hash}`,
});

/** @type {(event: ChannelEvent) => Happening} */
const ofFile = ({ n, at, data }) => ({
  key: `${n}`, at, tone: '', who: visible(data.name), text: data.deleted ? 'was deleted' : 'was added', href: fileHref(nameBytes(data)),
});

/** @type {(image: Rest.Image) => Happening} */
const ofImage = ({ name, version, added }) => ({
  key: `${name}:${version}`, at: ms(added), tone: '', who: `${name}:${version}`, text: 'was published',
  href: `#/images/${name}/${version}`, image: name,
});

/** @type {(it: Rest.Configuration) => Happening} */
const ofConfig = ({ name, revision, published, rollback_of: restored }) => ({
  key: name, at: ms(published), tone: '', who: name, href: `#/configurations/${name}`,
  text: restored ? `was rolled back to revision ${restored}` : `was published as revision ${revision}`,
});

/**
 * A move to a lower version is a rollback. `images` are in version order.
 * @type {(event: ChannelEvent, images: Rest.Image[]) => Happening}
 */
function ofChannel({ n, at, data: { name, channel, version, previous } }, images) {
  const versions = images.filter((it) => it.name === name).map((it) => it.version);
  return {
    key: `${n}`, at, tone: '', who: `${name}:${channel}`, href: `#/images/${name}`, image: name,
    text: version ? `was ${versions.includes(version) && versions.indexOf(previous) > versions.indexOf(version) ? 'rolled back' : 'moved'} to ${version}`
      : 'was deleted',
  };
}

/** @type {(event: ChannelEvent) => Happening} */
const ofRollout = ({ n, at, data }) => ({
  key: `${n}`, at, tone: data.news === 'failed' ? 'bad' : '', who: rolloutName(data), image: data.channel && data.name, isRollout: true,
  text: `${data.preloading ? 'preload' : 'rollout'} of ${data.version ? `version ${data.version}` : `revision ${data.revision}`} ${newsOf(data)}`,
  href: `#/${data.channel ? 'images' : 'configurations'}/${data.name}`,
});

/**
 * A halt whose event this node lacks, as after a restart. Its time is unknown.
 * @type {(it: Rest.Rollout) => Happening}
 */
const ofHalt = (it) => ({ ...ofRollout({ n: 0, at: 0, type: 'rollout', data: { ...it, news: 'failed' } }), key: `halt ${rolloutName(it)}` });

/** Smaller reads, such as those of a folder's index, would displace all other activity. */
const leastReadBytes = 2 ** 20;

const mostPerImage = 2; // lines; each release would otherwise fill the list

/**
 * Of a rollout, only the latest news remains, and of an image, its latest lines. Failures always remain.
 * @type {(list: Happening[]) => Happening[]}
 */
function thinned(list) {
  const counts = new Map();
  /** @type {(key: string, most: number) => boolean} */
  const isWithin = (key, most) => counts.set(key, (counts.get(key) ?? 0) + 1).get(key) <= most;
  return list.filter(({ who, tone, image, isRollout }) =>
    ((!isRollout || isWithin(`rollout ${who}`, 1)) && (!image || isWithin(image, mostPerImage))) || tone === 'bad');
}

/** Texts for activities that occur in bursts: for one, two, and more items. */
const together = [
  ['was added', 'and another were added', 'and others were added'],
  ['was deleted', 'and another were deleted', 'and others were deleted'],
  ['was published', 'and another were published', 'and others were published'],
  ['went offline', 'and another went offline', 'and others went offline'],
  ['connected', 'and another connected', 'and others connected'],
];
const togetherMs = 600_000;

/**
 * Merges a burst of similar activities into one line.
 * @type {(list: Happening[], it: Happening) => Happening[]}
 */
function gather(list, it) {
  const last = list.at(-1);
  if (it.burst && last?.burst === it.burst && last.who !== it.who && last.at - it.at <= togetherMs)
    return [...list.slice(0, -1), { ...last, text: it.burst }];
  const texts = together.find(([one]) => one === it.text) ?? [];
  const n = texts.indexOf(last?.text ?? '');
  if (!last || n < 0 || last.at - it.at > togetherMs) return [...list, it];
  return [...list.slice(0, -1), { ...last, text: texts[n + 1] ?? texts[n] }];
}

/**
 * Newest first. Of repeated transfers of one file with one node, only the latest is listed.
 * The rollouts in `halted` are always listed.
 * @param {{ transfers: Rest.Transfer[], uploads: Rest.Upload[], peers: Rest.Peer[],
 *   blobs: Rest.File[], images?: Rest.Image[], members?: Rest.ClusterNode[],
 *   configs?: Rest.Configuration[], events?: ChannelEvent[], halted?: Rest.Rollout[],
 *   nameOf: (id: string) => string }} lists
 * @param {number} most
 */
export function happenings(
  { transfers, uploads, peers, blobs, images = [], members = [], configs = [], events = [], halted = [], nameOf }, most) {
  const byId = new Map(members.map((m) => [m.id, m]));
  const ended = transfers.filter((t) => t.state === 'completed' || t.state === 'failed');
  // A transfer with a tag also writes the file of that name.
  const files = events.filter(({ type, data }) => type === 'file' && data.name && !ended.some((t) => t.tag === data.name && t.hash === data.hash));
  const listedOtherwise = new Set([...transfers, ...images, ...configs, ...files.map((e) => e.data)].map((it) => it.hash));
  const all = [
    ...ended.filter((t) => t.state === 'failed' || t.bytes_fetched > 0).map(ofTransfer),
    ...uploads.filter((u) => u.state === 'completed' && u.name && u.bytes >= leastReadBytes).map((u) => ofUpload(u, nameOf)),
    ...peers.filter((p) => p.version && (p.state !== 'connecting' || p.last_error))
      .map((p) => ofPeer(p, byId.get(p.id))),
    ...blobs.filter((b) => b.state === 'complete' && !listedOtherwise.has(b.hash) && !holdsText(b)).map(ofBlob),
    ...files.map(ofFile),
    ...images.map(ofImage),
    ...configs.map(ofConfig),
    ...events.filter((e) => e.type === 'channel' && e.data.channel).map((e) => ofChannel(e, images)),
    ...events.filter((e) => e.type === 'rollout' && e.data.news !== 'stage').map(ofRollout),
  ].filter((it) => it.at > 0).sort((a, b) => b.at - a.at);
  const told = new Set();
  const latest = thinned(all.filter(({ who, text }) => {
    const sentence = `${who} ${text}`;
    return !told.has(sentence) && told.add(sentence);
  }).reduce(gather, [])).slice(0, most);
  const halts = halted.map(ofHalt).map((halt) => all.find((it) => it.who === halt.who && it.text === halt.text) ?? halt);
  return [...latest, ...halts.filter((it) => !latest.includes(it))];
}

/**
 * Whether a file or an image has moved between this node and another. The values of documents move by themselves, and do not count.
 * @param {{ transfers: Rest.Transfer[], uploads: Rest.Upload[], files: { hash: string }[], images: Rest.Image[] }} lists
 */
export const hasMoved = ({ transfers, uploads, files, images }) =>
  transfers.some((it) => it.state === 'completed' && it.bytes_fetched > 0 && !it.import) ||
  uploads.some((it) => it.state === 'completed' && (it.name || files.some(({ hash }) => hash === it.hash))) ||
  images.some((it) => (it.replicas?.online ?? 0) > 1);

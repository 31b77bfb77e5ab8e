// The links that the map draws. A bundle combines all links between two groups of nodes.
import { milliseconds, rate } from './format.js';
import { isLost, isOffline, nodeName, seenFrom } from './graph.js';
import { mostPairs } from './graph_layout.js';
import { quality } from './health.js';
/** @import { GraphLink, GraphNode, Look } from './graph.js' */

/** @typedef {{ name: string, members: GraphNode[] }} End */
/**
 * @template {End} [Of=End]
 * @typedef {object} Bundle
 * @property {Of} from sends more than `to`, unless the bundle is idle or mutual
 * @property {Of} to
 * @property {number} links that are not lost
 * @property {number} bps bytes per second in both directions
 * @property {number | null} rtt_ms the median of the links, as is `loss`
 * @property {number | null} loss
 * @property {Look} look
 * @property {boolean} isMoving
 * @property {boolean} isMutual both ends send much
 */

export const movingBps = 20_000; // less is the nodes' own traffic
const [mostProblems, mostFlows] = [3, 4]; // where there are too many links to draw all

/** @type {(values: (number | null)[]) => number | null} */
function median(values) {
  const known = values.filter((it) => it != null).sort((a, b) => a - b);
  return known[known.length >> 1] ?? null;
}

/** @type {<Of extends End>(a: Of, b: Of, all: GraphLink[]) => Bundle<Of>} */
function bundleOf(a, b, all) {
  const links = all.filter((link) => !isLost(link));
  const rates = links.map((link) => seenFrom(link, a.members.includes(link.source) ? link.source : link.target));
  const [rx, tx] = /** @type {const} */ (['rx', 'tx']).map((way) => rates.reduce((sum, it) => sum + it[way], 0));
  const isMoving = rates.some((it) => Math.max(it.rx, it.tx) >= movingBps);
  const figures = { rtt_ms: median(links.map((it) => it.data.rtt_ms)), loss: median(links.map((it) => it.data.loss)) };
  const isMutual = 4 * Math.min(rx, tx) > Math.max(rx, tx);
  const [from, to] = isMoving && !isMutual && rx > tx ? [b, a] : [a, b];
  return { from, to, links: links.length, bps: rx + tx, ...figures, isMoving,
    isMutual, look: links.length ? quality(figures) : 'lost' };
}

/**
 * One bundle for each pair of groups that has links, in the order of the groups. Among few groups,
 * a group whose nodes are all offline has lost bundles.
 * @type {<Of extends End>(groups: Of[]) => Bundle<Of>[]}
 */
export function bundlesBetween(groups) {
  const indexOf = new Map(groups.flatMap(({ members }, i) => members.map((node) => [node, i])));
  const isDown = groups.map(({ members }) => members.every(isOffline));
  return groups.flatMap((a, i) => {
    /** @type {GraphLink[][]} by the index of the other group */
    const links = [];
    for (const link of a.members.flatMap((node) => node.links))
      (links[Math.max(indexOf.get(link.source) ?? 0, indexOf.get(link.target) ?? 0)] ??= []).push(link);
    return groups.flatMap((b, k) => (k > i && (links[k]?.some((link) => !isLost(link)) ||
      (hasFewPairs(groups) && isDown[i] !== isDown[k])) ? bundleOf(a, b, links[k] ?? []) : []));
  });
}

/** @type {(groups: End[]) => boolean} */
const hasFewPairs = ({ length }) => length * (length - 1) / 2 <= mostPairs;

/** @type {(it: { look: Look }) => number} */
const severityOf = ({ look }) => ['fair', 'poor', 'lost'].indexOf(look) + 1;

/** The worst problems, and then the main flows. @type {<It extends Bundle>(bundles: It[]) => It[]} */
function notable(bundles) {
  const fastest = [...bundles].sort((a, b) => b.bps - a.bps);
  const problems = fastest.filter(severityOf).sort((a, b) => severityOf(b) - severityOf(a)).slice(0, mostProblems);
  return [...new Set([...problems, ...fastest.filter((it) => it.isMoving).slice(0, mostFlows)])];
}

/**
 * The bundles to draw, the most important first. `between` connects groups. `single` has the links
 * of nodes that `between` would hide: poor links, and the main flows inside the only site.
 * @type {<Of extends End>(groups: Of[], bundles: Bundle<Of>[], links: GraphLink[]) =>
 *   { between: Bundle<Of>[], single: Bundle[] }}
 */
export function bundlesToDraw(groups, bundles, links) {
  const groupOf = new Map(groups.flatMap((group) => group.members.map((node) => [node, group])));
  const marked = bundles.filter(severityOf);
  /** @type {(link: GraphLink) => boolean} */
  const isHidden = (link) => {
    const ends = [groupOf.get(link.source), groupOf.get(link.target)];
    return !isLost(link) && (groups.length === 1 || (quality(link.data) === 'poor' &&
      !marked.some(({ from, to }) => ends.includes(from) && ends.includes(to))));
  };
  /** @type {(node: GraphNode) => End} */
  const endOf = (node) => ({ name: nodeName(node), members: [node] });
  return {
    between: hasFewPairs(groups) ? bundles : notable(bundles),
    single: notable(links.filter(isHidden).map((link) => bundleOf(endOf(link.source), endOf(link.target), [link]))),
  };
}

/**
 * A site is slow if all its bundles have a long delay, and the other sites are nearer to each
 * other than to it.
 * @type {(site: End, bundles: Bundle[]) => boolean}
 */
export function isSlowSite(site, bundles) {
  /** @type {(isOwn: boolean) => number[]} */
  const delays = (isOwn) => bundles.flatMap(({ from, to, rtt_ms: rtt }) =>
    (rtt != null && (from === site || to === site) === isOwn ? rtt : []));
  const least = Math.min(...delays(true));
  return least < Infinity && isSlow(least) && 2 * (median(delays(false)) ?? Infinity) < least;
}

/** @type {(rtt: number | null) => boolean} */
const isSlow = (rtt) => quality({ rtt_ms: rtt, loss: 0 }) !== 'good';

/** "slow", "lossy" or "lost"; '' for a good bundle. @type {(it: Bundle) => string} */
export const problemOf = (it) => (it.look === 'lost' ? 'lost' : !severityOf(it) ? ''
  : quality({ rtt_ms: it.rtt_ms, loss: 0 }) === it.look ? 'slow' : 'lossy');

/** The rate and the delay. @type {(it: Bundle, inBits: boolean) => string[]} */
export const figuresOf = (it, inBits) =>
  (it.links ? [it.isMoving ? rate(it.bps, inBits) : 'idle', milliseconds(it.rtt_ms)] : []);

/** The link to a neighbour, as seen from `node`. @type {(link: GraphLink, node: GraphNode) => Bundle} */
export const bundleOfLink = (link, node) =>
  bundleOf({ name: '', members: [node] }, { name: '', members: [] }, [link]);

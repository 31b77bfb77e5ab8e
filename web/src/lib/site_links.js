// The links between each pair of sites, combined for a table.
import { byName } from './format.js';
import { isLost, siteName } from './graph.js';
import { quality } from './health.js';
/** @import { GraphLink } from './graph.js' */

/**
 * @typedef {object} SiteLink
 * @property {string} sites "berlin – oslo"
 * @property {string} word "good", "slow", "lossy" or "lost"
 * @property {number} links that are not lost
 * @property {number} bps bytes per second in both directions
 * @property {number | null} rtt_ms the median of the links, as is `loss`
 * @property {number | null} loss
 */

/** @type {(values: (number | null)[]) => number | null} */
function median(values) {
  const known = values.filter((it) => it != null).sort((a, b) => a - b);
  return known[known.length >> 1] ?? null;
}

/** @type {(sites: string, links: Rest.TopologyLink[]) => SiteLink} */
function combine(sites, links) {
  const figures = { rtt_ms: median(links.map((it) => it.rtt_ms)), loss: median(links.map((it) => it.loss)) };
  const look = links.length ? quality(figures) : 'lost';
  return { sites, ...figures, links: links.length, bps: links.reduce((sum, it) => sum + it.rx_bps + it.tx_bps, 0),
    word: look !== 'fair' && look !== 'poor' ? look : quality({ ...figures, loss: 0 }) === look ? 'slow' : 'lossy' };
}

/** @type {(links: GraphLink[]) => SiteLink[]} */
export function siteLinks(links) {
  /** @type {Map<string, Rest.TopologyLink[]>} */
  const pairs = new Map();
  for (const link of links.filter((it) => it.source.data.site !== it.target.data.site)) {
    const sites = [link.source, link.target].map((it) => siteName(it.data.site)).sort(byName).join(' – ');
    const working = pairs.get(sites) ?? [];
    if (!isLost(link)) working.push(link.data);
    pairs.set(sites, working);
  }
  return [...pairs].map((pair) => combine(...pair)).sort((a, b) => byName(a.sites, b.sites));
}

// The traffic between nodes: its sums, and the sentence that describes it.
import { percent, rate, visible } from '../format.js';
/** @import { Identity } from './layout.js' */

/** @typedef {{ from: string, to: string, bps: number }} Flow `from` sends `bps` bytes per second to `to` */

/** @type {(a: Flow, b: Flow) => number} */
const byRate = (a, b) => b.bps - a.bps;

/** @type {(flows: Flow[]) => number} */
export const totalOf = (flows) => flows.reduce((sum, it) => sum + it.bps, 0);

/** The flows between online nodes, the fastest first. @type {(flows: Flow[], isOnline: (id: string) => boolean) => Flow[]} */
export const flowsOf = (flows, isOnline) => flows
  .filter(({ from, to, bps }) => bps > 0 && from !== to && isOnline(from) && isOnline(to)).sort(byRate);

/** The sums between groups of nodes, the fastest first. A group's own traffic has equal ends. @type {(flows: Flow[], groupOf: (id: string) => string) => Flow[]} */
export function sumBy(flows, groupOf) {
  /** @type {Map<string, Flow>} */
  const sums = new Map();
  for (const flow of flows) {
    const [from, to] = [groupOf(flow.from), groupOf(flow.to)];
    const key = `${from}\n${to}`;
    sums.set(key, { from, to, bps: flow.bps + (sums.get(key)?.bps ?? 0) });
  }
  return [...sums.values()].sort(byRate);
}

/** The mean of two readings, because limited transfers arrive in bursts. Traffic still starts and ends at once. @type {(before: Flow[], now: Flow[]) => Flow[]} */
export const smoothed = (before, now) => (before.length && now.length
  ? sumBy([...before, ...now], (id) => id).map((it) => ({ ...it, bps: it.bps / 2 })) : now);

const mostFromOrigins = 4;

/**
 * The first `most` flows to each node, because a limit on all flows would make a slow site look idle.
 * The fastest flows from nodes that only send stay too: they show where the data enters the swarm.
 * @type {(flows: Flow[], most: number) => Flow[]}
 */
export function mainSources(flows, most) {
  const receivers = new Set(flows.map((it) => it.to));
  const fromOrigins = flows.filter((it) => !receivers.has(it.from)).slice(0, mostFromOrigins);
  const seen = new Map();
  return flows.filter((it) => seen.set(it.to, (seen.get(it.to) ?? 0) + 1).get(it.to) <= most || fromOrigins.includes(it));
}

/**
 * "oak is sending 2 MiB/s to elm". It counts no nodes, because a slow download has no flow in some readings.
 * @type {(flows: Flow[], nodes: Map<string, Identity>, inBits: boolean) => string}
 */
function ratesText(flows, nodes, inBits) {
  const [sender, receiver] = [flows.map((it) => it.from), flows.map((it) => it.to)]
    .map((ids) => new Set(ids).size === 1 && nodes.get(ids[0])?.name);
  const total = rate(totalOf(flows), inBits);
  if (sender) return `${sender} is sending ${total}${receiver ? ` to ${receiver}` : ''}.`;
  return receiver ? `${receiver} is receiving ${total}.` : `The total traffic is ${total}.`;
}

/**
 * The share that the hosts send each other: of the release so far, or else of the current traffic.
 * @type {(flows: Flow[], consumers: Set<string>, rollout?: Rest.Rollout) => string}
 */
function shareText(flows, consumers, rollout) {
  if (rollout?.bytes_fetched && rollout.bytes_from_consumers)
    return ` So far, the hosts sent each other ${percent(rollout.bytes_from_consumers, rollout.bytes_fetched)}% of the data for ${
      visible(`${rollout.name}:${rollout.version}`)}.`;
  const hosts = consumers.size > 1 ? consumers : new Set(flows.map((it) => it.to));
  const mutual = totalOf(flows.filter((it) => hosts.has(it.from) && hosts.has(it.to)));
  return mutual && mutual < totalOf(flows) ? ` The hosts send each other ${percent(mutual, totalOf(flows))}% of it.` : '';
}

/** @type {(flows: Flow[], nodes: Map<string, Identity>, options: { inBits: boolean, isMeasured: boolean, rollout?: Rest.Rollout }) => string} */
export function trafficText(flows, nodes, { inBits, isMeasured, rollout }) {
  const consumers = new Set([...nodes.values()].filter((it) => it.role === 'consumer').map((it) => it.id));
  if (nodes.size < 2) return '';
  if (!isMeasured) return 'Measuring the traffic…';
  return (flows.length ? ratesText(flows, nodes, inBits) : 'No data is moving.') +
    ([...nodes.values()].some((it) => it.role) ? shareText(flows, consumers, rollout) : '');
}

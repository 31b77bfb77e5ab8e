// Rollouts in words. The node decides their states and counts.
import { count, duration, percent, size, visible } from './format.js';
import { nodeName } from './images.js';

/** By the state of a rollout. */
export const rolloutTones = /** @type {const} */ ({
  idle: '', running: 'busy', paused: 'warn', halted: 'bad', failed: 'bad', waiting: 'warn', completed: 'good',
});

/** "web:stable" or "nginx". @param {{ name: string, channel?: string | null }} it */
export const rolloutName = ({ name, channel }) => (channel ? `${name}:${channel}` : name);

/** @param {Rest.Rollout} it */
export const isUnderWay = (it) => it.preloading || /running|paused|halted|failed|waiting/.test(it.phase);

/**
 * The rollout of a configuration fails only by halting. That of an image completes without its offline targets.
 * @param {{ news: string, revision?: number | null, text?: string }} event
 */
export function newsOf({ news, revision, text = '' }) {
  const [, done, total] = /^(\d+) of (\d+) targets /.exec(text) ?? [];
  if (news === 'completed' && done !== total) return `reached ${done} of ${total} targets`;
  return news === 'failed' && revision ? 'halted' : news;
}

const backgroundText = (yielding = 0) => (yielding === 0 ? 'Downloads use only spare capacity.'
  : `${yielding} ${yielding === 1 ? 'host is' : 'hosts are'} yielding to other traffic.`);

/** The count of the targets, or the cause of a halt. @param {Rest.Rollout} it */
export const summaryOf = (it) =>
  visible(it.revision && it.release?.cause ? `Revision ${it.revision} · ${it.release.cause}` : it.summary).replace(/\.?$/, '.');

/** '' unless the rollout runs in the background. @param {Rest.Rollout} it */
export const yieldText = (it) => (it.background ? backgroundText(it.targets?.filter((target) => target.yielding).length) : '');

/** The sentences that follow the state of a rollout in a table or a line. @param {Rest.Rollout} it */
export const progressText = (it) => [
  summaryOf(it),
  it.stage && `Stage ${it.stage} of ${it.stages}.`,
  it.preloading && 'The channel has not moved yet.',
  yieldText(it),
  it.remaining_s && `About ${duration(it.remaining_s)} left.`,
].filter(Boolean).join(' ');

/** Poll each second only while a rollout is running. @type {(rollouts?: Rest.Rollout[] | null, otherMs?: number) => number} */
export const pollMs = (rollouts, otherMs = 10_000) => (rollouts?.some((it) => it.state === 'running') ? 1000 : otherMs);

/** The amount behind the percentage: the bytes of an image, or the targets of a configuration. @param {Rest.Rollout} of */
export function amountText({ channel, counts, bytes_done: done, bytes_total: total }) {
  if (!channel) return `${counts.done} of ${count(counts.total, 'target')}`;
  // The node reports zero until the targets have responded to its first query.
  return total ? (done ? `${size(done)} of ${size(total)}` : `${size(total)} in total`) : '';
}

// ---- hosts ------------------------------------------------------------------

/** The tone and icon of each state of a host, the most urgent first. @type {Record<string, [string, string]>} */
export const hostStates = {
  failed: ['bad', 'close'], stalled: ['warn', 'warn'], offline: ['warn', 'offline'], skipped: ['warn', 'minus'],
  downloading: ['busy', 'download'], pending: ['busy', 'download'], testing: ['busy', 'search'],
  confirming: ['busy', 'search'], waiting: ['', 'dot'], done: ['good', 'check'],
};

/**
 * `text` has a line for each follower, and `done` is the percentage of an unfinished download.
 * @typedef {{ node: string, name: string, stage: number, state: string, text: string, done: number }} Host
 */

/** In the order of the stages. The most urgent follower of a host decides its state. @type {(of: Rest.Rollout) => Host[]} */
export function hostsOf(of) {
  /** @type {Map<string, Host>} */
  const hosts = new Map();
  for (const it of of.targets ?? []) {
    const other = hosts.get(it.node);
    const state = it.phase;
    const done = (state === 'downloading' && it.bytes_done && percent(it.bytes_done, of.size)) || 0;
    const text = visible([state, done && `${done}%`, it.path, /^(up|down)/.test(it.health ?? '') && it.online && `service ${it.health}`,
      it.reason !== `it is ${state}` && it.reason?.trim().replace(/\s+/g, ' ')].filter(Boolean).join(' · '));
    hosts.set(it.node, {
      node: it.node, name: nodeName(it), stage: it.planned_stage ?? it.stage ?? Infinity, done,
      state: Object.keys(hostStates).find((word) => word === state || word === other?.state) ?? 'pending',
      text: other ? `${other.text}\n${text}` : text,
    });
  }
  return [...hosts.values()].sort((a, b) => a.stage - b.stage);
}

/**
 * Hosts without a stage come last.
 * @type {(of: Rest.Rollout, hosts: Host[]) => { title: string, isCurrent: boolean, members: Host[] }[]}
 */
export const stagesOf = (of, hosts) => [...new Set(hosts.map((it) => it.stage))].map((stage, i) => ({
  title: stage < Infinity ? `Stage ${stage}` : of.staged ? 'Later' : i ? 'Other hosts' : 'All hosts',
  isCurrent: stage === of.stage, members: hosts.filter((it) => it.stage === stage),
}));

// Rollouts in words. The node decides their states and counts.
import { duration, visible } from './format.js';

/** @typedef {NonNullable<Rest.Rollout['targets']>[number]} Target */

/** By the state of a rollout. */
export const rolloutTones = /** @type {const} */ ({
  idle: '', running: 'busy', paused: 'warn', failed: 'bad', waiting: 'warn', completed: 'good',
});

/** "web:stable" or "nginx". @param {{ name: string, channel?: string | null }} it */
export const rolloutName = ({ name, channel }) => (channel ? `${name}:${channel}` : name);

/** A rollout that only waits for offline targets needs no decision. @param {Rest.Rollout} it */
export const isUnderWay = (it) => it.preloading || /running|paused|failed/.test(it.state);

/** The sentences that every page shows for a rollout. @param {Rest.Rollout} it */
export const progressText = (it) => [
  visible(it.summary),
  it.stage && `Stage ${it.stage} of ${it.stages}.`,
  it.preloading && 'The channel has not moved yet.',
  it.remaining_s && `About ${duration(it.remaining_s)} left.`,
].filter(Boolean).join(' ');

/** Poll each second only while a rollout is running. @type {(rollouts?: Rest.Rollout[] | null, otherMs?: number) => number} */
export const pollMs = (rollouts, otherMs = 10_000) => (rollouts?.some((it) => it.state === 'running') ? 1000 : otherMs);

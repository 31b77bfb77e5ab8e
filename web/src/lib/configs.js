// The followers and revisions of a configuration.

/** @typedef {{ applied: number, failed: number, pending: number, offline: number }} Counts */
/** @typedef {Rest.Follower & { stage?: number | null, planned?: number | null, reason?: string | null }} Follower */

/** By the state of a follower, the most urgent first. */
export const followerTones = /** @type {const} */ ({ failed: 'bad', pending: 'busy', offline: 'warn', applied: 'good' });

const states = /** @type {(keyof Counts)[]} */ (Object.keys(followerTones));

/** @type {(followers: Rest.Follower[]) => Counts} */
export function countsOf(followers) {
  const counts = { applied: 0, failed: 0, pending: 0, offline: 0 };
  for (const { state } of followers) counts[state]++;
  return counts;
}

/** "8 of 10 applied, 2 failed", with the tone of the most urgent state. @param {Counts} counts */
export function progressOf(counts) {
  const present = states.filter((state) => counts[state] > 0);
  if (!present.length) return { tone: '', text: 'No followers' };
  return {
    tone: followerTones[present[0]],
    text: [`${counts.applied} of ${present.reduce((sum, state) => sum + counts[state], 0)} applied`,
      ...present.filter((state) => state !== 'applied').map((state) => `${counts[state]} ${state}`)].join(', '),
  };
}

/**
 * Gives each follower the state of its target, so that all counts refer to the staged revision.
 * @type {(followers: Rest.Follower[], rollout?: Rest.Rollout) => Follower[]}
 */
export function withStages(followers, rollout) {
  if (!rollout?.staged) return followers;
  const targets = new Map(rollout.targets?.map((it) => [it.node + it.path, it]));
  return followers.map((it) => {
    const { state = 'pending', stage = null, planned_stage: planned, reason } = targets.get(it.node + it.path) ?? {};
    return { ...it, state: state === 'done' ? 'applied' : state, stage, planned, reason };
  });
}

/** As in the card of the rollout, a follower is waiting until its stage starts. @param {Follower} it */
export const shownState = (it) => (it.state === 'pending' && it.stage === null ? 'waiting' : it.state);

/** The most urgent state has the lowest number. @param {string} state */
const urgencyOf = (state) => states.findIndex((it) => it === state);

/** @type {(a: Rest.Follower, b: Rest.Follower) => number} */
export const byUrgency = (a, b) => urgencyOf(a.state) - urgencyOf(b.state) ||
  `${a.node_name} ${a.path}`.localeCompare(`${b.node_name} ${b.path}`, 'en', { numeric: true });

// ---- revisions, newest first ------------------------------------------------

/** @type {(a: Rest.Revision, b: Rest.Revision) => boolean} */
export const isSame = (a, b) => a.hash === b.hash && a.kind === b.kind && a.mode === b.mode;

/** The revision that followers outside the stages have, or had when revision `before` was published.
 * @type {(revisions: Rest.Revision[], before?: number) => Rest.Revision | undefined} */
export const currentOf = (revisions, before = Infinity) =>
  revisions.find((it) => it.revision < before && !/staged|abandoned/.test(it.outcome ?? ''));

/** The default target of a rollback. During stages, it is the current revision. @param {Rest.Revision[]} revisions */
export const previousOf = ([newest, ...older]) => older.find((it) => !it.rolled_back &&
  !/abandoned|rejected/.test(it.outcome ?? '') && (newest.outcome === 'staged' || !isSame(it, newest)));

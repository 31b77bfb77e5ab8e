// The followers of a configuration, in words.

/** @typedef {{ applied: number, failed: number, pending: number, offline: number }} Counts */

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

/** @type {(a: Rest.Follower, b: Rest.Follower) => number} */
export const byUrgency = (a, b) => states.indexOf(a.state) - states.indexOf(b.state) ||
  `${a.node_name} ${a.path}`.localeCompare(`${b.node_name} ${b.path}`, 'en', { numeric: true });

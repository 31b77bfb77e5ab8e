// Reads rollouts: the rules of images, and the stages of configurations.
import { asProblem, call, callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { mayLoad } from './login.js';

/** The events after which a rollout may be out of date. */
export const rolloutEvents = ['rollout', 'channel', 'config', 'member', 'edited'];

/** An older node lacks the routes, and a rollout may just have been removed. @param {unknown} error */
function noneIfAbsent(error) {
  if (asProblem(error).status !== 404) throw error;
  return [];
}

/** The rollouts of images, without their targets. */
export const readRules = async () => (await mayLoad('images:read') ? callAll(routes.rollouts).catch(noneIfAbsent) : []);

const mostDetailed = 8; // each costs a request, and makes the node query the targets

/**
 * Adds the targets and the remaining time to the first rollouts of a list. The request omits the
 * rollout's own version, because the node takes a reader of a preloaded version for a waiting job.
 * @type {(list: (Rest.Rollout | { name: string, version?: undefined })[], version?: string) => Promise<Rest.Rollout[]>}
 */
export const withTargets = async (list, version) => (await Promise.all(list.map((it, i) =>
  (i >= mostDetailed && 'counts' in it ? it
    : call('GET', routes.rollout(it, version === it.version ? {} : { version })).catch(noneIfAbsent))))).flat();

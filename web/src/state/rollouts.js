// Reads rollouts: the rules of images, and the stages of configurations.
import { call, callAll, find } from '../api/client.js';
import { routes } from '../api/routes.js';
import { mayLoad } from './login.js';

/** The events after which a rollout may be out of date. */
export const rolloutEvents = ['rollout', 'channel', 'config', 'member', 'edited'];

/** The rollouts of images, without their targets. */
export const readRules = async () => (await mayLoad('images:read') && await callAll(routes.rollouts)) || [];

/** Null if the rollout has just been removed. @param {ReturnType<typeof routes.rollout>} path */
const findRollout = (path) => find(call('GET', path), 'rollout_not_found', 'config_not_found');

const mostDetailed = 8; // each costs a request, and makes the node query the targets

/**
 * Adds the targets and the remaining time to the first rollouts of a list. The request omits the
 * rollout's own version, because the node takes a reader of a preloaded version for a waiting job.
 * @type {(list: (Rest.Rollout | { name: string, version?: undefined })[], version?: string) => Promise<Rest.Rollout[]>}
 */
export const withTargets = async (list, version) => (await Promise.all(list.map((it, i) =>
  (i >= mostDetailed && 'counts' in it ? it
    : findRollout(routes.rollout(it, version === it.version ? {} : { version })))))).flatMap((it) => it ?? []);

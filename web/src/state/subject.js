// The image version or configuration whose state the Nodes page shows. The address names it, after
// the optional tab or selected node:
//
//     #/nodes/image/debian/13  #/nodes/links/configuration/nginx  #/nodes/ID/image/debian/13  #/nodes/disks
import { computed, effect, signal } from '@preact/signals';
import { asProblem, call, callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { countsOf, progressOf, withStages } from '../lib/configs.js';
import { count } from '../lib/format.js';
import { configStatus, imageStatus } from '../lib/node_status.js';
import { pollMs } from '../lib/rollouts.js';
import { onEvents, poll } from './loading.js';
import { rowOf } from './node_rows.js';
import { hrefOf, route } from './page.js';
import { readRules, withTargets } from './rollouts.js';
import { graph, isFrozen } from './topology.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Status } from '../lib/node_status.js' */

/** The end of an address that selects the disk usage, even during a rollout. */
export const disks = 'disks';

/** The end of the address, such as "image/debian/13"; '' without a subject. No name contains "/". */
const named = computed(() => (route.value.page.name === 'nodes' &&
  /^(?:\w+\/)??(image\/[^/]+\/[^/]+|configuration\/[^/]+|disks)$/.exec(route.value.parts.join('/'))?.[1]) || '');

/** The subject of an address that names none: a running rollout, or ''. */
export const defaultSubject = signal('');

/** '' for the disk usage. */
export const subject = computed(() => (named.value === disks || route.value.page.name !== 'nodes' ? '' : named.value || defaultSubject.value));

/** "debian:13" or "nginx". @param {string} path */
export const titleOf = (path) => path.split('/').slice(1).join(':');

/** The address of a tab or node that keeps the subject. @type {(part?: string, path?: string) => string} */
export const nodesHref = (part, path = named.value) => hrefOf('nodes', part, ...path.split('/'));

/** @param {{ id: string }} node */
export const selectNode = ({ id }) => { location.hash = nodesHref(id); };

/**
 * `summary` has the count that the subject's own page shows.
 * @type {Signal<{ path?: string, statusOf?: (id: string, isOffline: boolean) => Status, summary?: string,
 *   rollouts?: Rest.Rollout[], problem?: Problem }>}
 */
const loaded = signal({});

/** Empty until the subject of the address has been read. */
export const shown = computed(() => (loaded.value.path === subject.value ? loaded.value : {}));

/** @param {string} name */
async function readConfig(name) {
  const [followers, configs] = await Promise.all([
    callAll((filter) => routes.configFollowers(name, filter)), callAll(routes.knownConfigurations)]);
  const rollouts = await withTargets(configs.filter((it) => it.name === name && it.staged));
  return { rollouts, statusOf: configStatus(withStages(followers, rollouts[0])), summary: `${progressOf(countsOf(followers)).text}.` };
}

/** A channel stands for the version that its rollout delivers. @type {(name: string, word: string) => Promise<typeof loaded.value>} */
async function readImage(name, word) {
  const rules = (await readRules()).filter((it) => it.name === name);
  const own = rules.find((it) => it.channel === word);
  const im = await call('GET', routes.image(name, own?.version ?? word));
  // The address may name a channel, which can move between two requests.
  const [placement, rollouts] = await Promise.all([call('GET', routes.placement(name, im.version)), withTargets(
    own ? [own] : rules.filter((it) => it.version === im.version || im.channels.includes(it.channel ?? '')), im.version)]);
  const { replicas, online, wanted } = placement;
  return {
    rollouts, statusOf: imageStatus(im, placement, (id) => rowOf(id)?.name ?? id.slice(0, 10), rollouts),
    summary: `${(replicas || wanted > 1) && online <= wanted ? `${online} of ${count(wanted, 'replica')}` : count(online, 'replica')}. Cached copies are not counted.`,
  };
}

const msPerNode = 30; // reading a rollout makes the node query each target

/** The serving node knows the state of an image, but reads followers through the Raft leader. */
const everyMs = () => Math.max(msPerNode * graph.nodes.size,
  pollMs(shown.value.rollouts, subject.value.startsWith('image') ? 4000 : 10_000));

const polled = poll(async () => {
  const path = subject.value;
  if (!path || (isFrozen.value && shown.value.statusOf)) return;
  const [, name, word] = path.split('/');
  // Old states would look current, so a failure removes them.
  loaded.value = await (word ? readImage(name, word) : readConfig(name))
    .then((it) => ({ ...it, path }), (error) => ({ path, problem: asProblem(error) }));
}, everyMs);

export const loadSubject = polled.now;
export const watchSubject = polled.watch;
onEvents(['replicas', 'image', 'channel', 'refusal', 'config', 'rollout'], (_, type) => {
  if (type === 'reset' || type === 'rollout' || (type === 'config') !== subject.value.startsWith('image')) polled.changed();
});
effect(() => {
  void isFrozen.value; // unfreezing reads at once
  if (subject.value) polled.changed();
});

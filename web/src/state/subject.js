// The image version or configuration whose state the Nodes page shows. The address names it, after
// the optional tab or selected node:
//
//     #/nodes/image/debian/13  #/nodes/links/configuration/nginx  #/nodes/ID/image/debian/13
import { computed, effect, signal } from '@preact/signals';
import { asProblem, call, callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { configStatus, imageStatus } from '../lib/node_status.js';
import { onEvents, poll } from './loading.js';
import { rowOf } from './node_rows.js';
import { hrefOf, route } from './page.js';
import { isPaused } from './topology.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Status } from '../lib/node_status.js' */

/** The end of the address, such as "image/debian/13"; '' without a subject. No name contains "/". */
export const subject = computed(() => (route.value.page.name === 'nodes' &&
  /^(?:\w+\/)??(image\/[^/]+\/[^/]+|configuration\/[^/]+)$/.exec(route.value.parts.join('/'))?.[1]) || '');

/** "debian:13" or "nginx". @param {string} path */
export const titleOf = (path) => path.split('/').slice(1).join(':');

/** The address of a tab or node that keeps the subject. @type {(part?: string, path?: string) => string} */
export const nodesHref = (part, path = subject.value) => hrefOf('nodes', part, ...path.split('/'));

/** @param {{ id: string }} node */
export const selectNode = ({ id }) => { location.hash = nodesHref(id); };

/** @type {Signal<{ path?: string, statusOf?: (id: string, isOffline: boolean) => Status, problem?: Problem }>} */
const loaded = signal({});

/** Empty until the subject of the address has been read. */
export const shown = computed(() => (loaded.value.path === subject.value ? loaded.value : {}));

/** @param {string} path */
async function read(path) {
  const [kind, name, version] = path.split('/');
  if (kind !== 'image') return configStatus(await callAll((filter) => routes.configFollowers(name, filter)));
  const im = await call('GET', routes.image(name, version));
  // The address may name a channel, which can move between two requests.
  return imageStatus(im, await call('GET', routes.placement(name, im.version)), (id) => rowOf(id)?.name ?? id.slice(0, 10));
}

/** The serving node knows the state of an image, but reads followers through the Raft leader. */
const everyMs = () => (subject.value.startsWith('image') ? 4000 : 10_000);

const polled = poll(async () => {
  const path = subject.value;
  if (!path || (isPaused.value && shown.value.statusOf)) return;
  // Old states would look current, so a failure removes them.
  loaded.value = await read(path).then((statusOf) => ({ path, statusOf }), (error) => ({ path, problem: asProblem(error) }));
}, everyMs);

export const loadSubject = polled.now;
export const watchSubject = polled.watch;
onEvents(['replicas', 'image', 'channel', 'refusal', 'config'], (_, type) => {
  if (type === 'reset' || (type === 'config') !== subject.value.startsWith('image')) polled.changed();
});
effect(() => {
  void isPaused.value; // resuming reads at once
  if (subject.value) polled.changed();
});

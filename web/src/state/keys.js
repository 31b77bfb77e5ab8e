// The consistent keys. They are shown from the node's own copy, which is available without a
// majority. Every write names the revision that it replaces, so a stale copy does no harm.
import { signal } from '@preact/signals';
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { fromBase64 } from '../lib/documents.js';
import { size } from '../lib/format.js';
import { pager, useLoad } from './loading.js';
import { followStream } from './stream.js';
/** @import { Store, Value } from '../lib/documents.js' */

export const ownPrefix = 'firn/'; // shared settings, image channels and configurations
export const lockPrefix = 'locks/';
const keysPerPage = 100;
const mostBytes = 64 * 1024;

/**
 * Whether the keys exist and have a majority.
 * @param {boolean} [isServing] on the node that serves the page, rather than the shown one
 */
export const useKeyState = (isServing) => useLoad(
  async () => (await call('GET', routes.keyState(isServing))).keys, { on: ['peer'], everyMs: 3000 });

/** Why the keys cannot be written; '' if they can. @param {Rest.ClusterKeys | null} keys */
export function whyNoWrite(keys) {
  if (!keys) return 'The state of the cluster is not known yet.';
  if (keys.state === 'none') return 'This needs a cluster. Create or join one under Nodes.';
  return keys.state === 'no_leader' || keys.state === 'waiting'
    ? 'This needs a majority of the cluster’s voters. Start the offline nodes.' : '';
}

/** @type {(item: Rest.Key) => Value} */
export function valueOf({ value, value_b64: encoded = '', revision, ttl_s: ttl }) {
  const bytes = value == null ? fromBase64(encoded) : new TextEncoder().encode(value);
  return { bytes, total: bytes.length, version: `"${revision}"`, ttl };
}

export const prefix = signal('');
export const showsOwnKeys = signal(false);

export const keys = pager(async (cursor) => {
  /** @param {string} key */
  const isHidden = (key) =>
    !showsOwnKeys.value && !prefix.value.startsWith(ownPrefix) && key.startsWith(ownPrefix);
  /** @type {Rest.Key[]} */
  const items = [];
  /** @type {string | null} */
  let next = cursor;
  let isFilled = false; // hidden keys leave a page short
  while (next != null && !isFilled) {
    /** @type {Rest.KeyList} */
    const page = await call('GET',
      routes.kvList({ prefix: prefix.value, cursor: next, limit: keysPerPage - items.length }));
    items.push(...page.items.filter(({ key }) => !isHidden(key)));
    ({ next } = page);
    isFilled = items.length === keysPerPage || (items.length > 0 && !page.items.some(({ key }) => isHidden(key)));
  }
  return { items, next };
});

export const locks = pager((cursor) =>
  call('GET', routes.kvList({ prefix: lockPrefix, cursor, limit: keysPerPage })));

/**
 * A list that holds the key if it exists. A key sorts before all longer keys that begin with it.
 * @type {(key: string, consistency?: string) => Promise<Rest.Key[]>}
 */
const findKey = async (key, consistency = 'local') =>
  (await call('GET', routes.kvList({ prefix: key, limit: 1, consistency }))).items.filter((it) => it.key === key);

/** @param {string} key */
export const oneKey = (key) => pager(async () => ({ items: await findKey(key), next: null }));

/**
 * For useEffect. `onChange` gets the key that changed, or null if any key may have changed.
 * @type {(within: string, onChange: (key: string | null) => void) => () => void}
 */
export const followKeys = (within, onChange) => followStream(routes.kvChanges({ prefix: within }), {
  key: ({ data }) => onChange(JSON.parse(data).key),
  reset: () => onChange(null),
});

/** Why the dashboard cannot change this key; '' if it can. @param {string} key */
export function whyNotKey(key) {
  if (key.startsWith(ownPrefix))
    return `Keys that begin with ${ownPrefix} are reserved for settings and image channels.`;
  // A browser resolves these names in a URL, so the request would go to another resource.
  return /^\.\.?$/.test(key) ? 'A browser cannot address this key. Use “firn kv”.' : '';
}

/** @type {Store} */
export const keyStore = {
  // A conflict must show the change that the leader has, which the node's own copy may lack.
  read: async ({ key = '' }) => (await findKey(key, '')).map(valueOf)[0] ?? null,

  // A follower applies a write shortly after the leader, so this waits up to two seconds for the node's own copy.
  async put({ key = '' }, body, condition, ttl) {
    if (whyNotKey(key)) throw new Error(whyNotKey(key));
    if ((body instanceof File ? body.size : body.length) > mostBytes) throw new Error(`A value must not exceed ${size(mostBytes)}.`);
    if (ttl && !(Number(ttl) >= 1 && Number(ttl) <= 86_400)) throw new Error('The time to live must be a number from 1 to 86400.');
    const { revision } = await call('PUT', routes.kvKey(key, { ttl }), body, condition);
    for (let i = 0; i < 20; i++) {
      const copy = await hint(call('GET', routes.kvList({ prefix: key, limit: 1 })));
      if (!copy || copy.revision >= revision) return;
      await new Promise((resolve) => { setTimeout(resolve, 100); });
    }
  },

  remove: ({ key = '' }, condition) => call('DELETE', routes.kvKey(key), undefined, condition),
};

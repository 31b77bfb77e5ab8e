// The settings of the shown node, and the values that the cluster shares.
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { machine } from '../lib/machine.js';
import { useKeyState, whyNoWrite } from './keys.js';
import { useHint, useLoad } from './loading.js';
import { whyNot, whyNotOnConsumer } from './login.js';
import { node } from './node.js';

/**
 * `shared` holds the values that are stored in the cluster, for whichever nodes.
 * @typedef {Rest.Setting & { shared: Rest.SharedSetting[] }} Setting
 */

/** @param {Setting} setting */
export const isChanged = ({ source, next, shared }) =>
  source !== 'default' || next != null || shared.length > 0;

/**
 * Shared values are changed through the node that serves the page, because nodes do not forward
 * an admin's requests. `why` is the reason that no value can be changed.
 */
export function useSettings() {
  const { data: keys, problem } = useKeyState(true);
  const hasKeys = keys != null && keys.state !== 'none' && keys.state !== 'waiting';
  const own = useLoad(() => call('GET', routes.config()), { everyMs: 5000 });
  const shared = useLoad(async () => (hasKeys ? (await call('GET', routes.sharedSettings())).items : []),
    { everyMs: 5000, keys: [hasKeys] });
  const login = useHint(async () => (machine ? call('GET', routes.session()) : null), { everyMs: 60_000 });
  const whyNoAdmin = !machine ? whyNot('admin') || whyNotOnConsumer()
    : login && !login.scopes.includes('admin') ? 'This needs the admin role.' : '';
  return {
    problem: own.problem ?? shared.problem ?? problem,
    hasShared: Boolean(keys && shared.data), // until then, `items` lack their shared values
    trouble: own.data?.trouble,
    /** @type {Setting[] | undefined} */
    items: own.data?.items.map((it) =>
      ({ ...it, shared: shared.data?.filter(({ name }) => name === it.name) ?? [] })),
    why: whyNoAdmin || whyNoWrite(node.value && shared.data && keys), // a change needs this node's id, and the shared values
    reload: () => Promise.all([own.reload(), shared.reload()]),
  };
}

// The login of this browser. The node keeps the session by a cookie that scripts cannot
// read, so the name of the user is remembered here. All tabs see when it changes.
import { signal } from '@preact/signals';
import { call, hint, onLoggedOut } from '../api/client.js';
import { routes } from '../api/routes.js';
import { machine } from '../lib/machine.js';
import { confirmDiscard } from './page.js';
/** @import { Signal } from '@preact/signals' */

// One browser may show several nodes below the paths of a proxy.
const key = `firn.user ${location.pathname}`;

function rememberedUser() {
  try {
    return localStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}

/** @param {string | null} name '' if the session has ended by itself, null after a logout */
export function rememberUser(name) {
  try {
    if (name !== null) localStorage.setItem(key, name);
    else localStorage.removeItem(key);
  } catch {
    // Without permission for storage only the logout button is lost.
  }
}

export const userName = rememberedUser();

/**
 * The available login method, or null if no login is required. The login form replaces the
 * entire page, so that no stale data looks current.
 * @type {Signal<Rest.Session | null>}
 */
export const wantedLogin = signal(null);

let isDiscarded = false;

/** Whether the page, with its unsaved input, returns when its user logs in again. */
export const canResume = () => Boolean(userName && !isDiscarded && session.value && session.value.kind !== 'nobody');

function discardPage() {
  isDiscarded = true;
  confirmDiscard.value = null;
  location.reload();
}

let onResume = () => {};

/** @returns {Promise<boolean>} */
async function askForLogin() {
  // The page already reports lost contact. The next 401 response triggers another attempt.
  const caller = await hint(call('GET', routes.session()));
  if (caller?.kind !== 'nobody') return false;
  rememberUser('');
  wantedLogin.value = caller;
  return new Promise((resolve) => { onResume = () => resolve(true); });
}

/** @type {Promise<boolean> | null} */
let asking = null;

/** Resolves with true after the user has logged in again, or with false if no form was shown. */
function requireLogin() {
  asking ??= askForLogin().finally(() => { asking = null; });
  return asking;
}

/** @param {string | null} name the user who is now logged in */
function continueAs(name) {
  if (name !== userName || !canResume()) {
    discardPage();
    return;
  }
  wantedLogin.value = null;
  onResume();
  loadSession();
}

/** @param {{ user?: string, password: string, code?: string, new_password?: string }} fields */
export async function logIn(fields) {
  const { name = null } = await call('POST', routes.session(), fields, {}, { isChange: Boolean(fields.code || fields.new_password) });
  rememberUser(name);
  if (wantedLogin.value) continueAs(name);
  else location.reload(); // the password was changed
}

export async function logOut() {
  await call('DELETE', routes.session());
  rememberUser(null);
  discardPage();
}

// ---- permissions ------------------------------------------------------------

/**
 * The caller's login as the shown node sees it; another node may grant less than the role does.
 * The value is undefined until the response arrives, and null if the request failed.
 * @type {Signal<Rest.Session | null | undefined>}
 */
export const session = signal(undefined);

export async function loadSession() {
  const caller = await hint(call('GET', routes.shownSession())) ?? session.value ?? null;
  const hasEnded = caller?.kind === 'nobody';
  // Without its permissions, the page would close its forms.
  if (!hasEnded || !canResume()) session.value = caller;
  if (hasEnded) requireLogin();
}

/** Resolves when `session` has its first value. */
const hasSession = new Promise((resolve) => {
  session.subscribe((value) => value !== undefined && resolve(null));
});

/** The shown node is a consumer. */
export const isConsumer = signal(false);

/** Why the shown node cannot change the cluster, as a sentence; '' if it can. */
export const whyNotOnConsumer = () => (isConsumer.value ? 'This node is a consumer. Use the dashboard of a full member.' : '');

/** Each use of these scopes changes the cluster, or calls another node. */
const clusterScopes = ['images:write', 'configs:publish', 'services:call'];

/** The scopes that no other role has. Nodes do not forward their requests. */
const adminScopes = ['admin', 'configs:publish', 'services:call'];

/** @type {(held: string, scope: Rest.Scope) => boolean} as in server/node/acl.c */
const implies = (held, scope) => held === scope || held === 'admin' ||
  (scope === 'configs:read' && /^(blobs:read$|configs:)/.test(held));

/**
 * Why the user may not do what needs `scope`, as a sentence; '' if the user may. `isLocal` marks
 * a request that nodes do not forward. If the login is unknown, the node's response decides.
 * @type {(scope: Rest.Scope, isLocal?: boolean) => string}
 */
export function whyNot(scope, isLocal = adminScopes.includes(scope)) {
  if (machine && isLocal) return 'This is possible only in the node’s own dashboard.';
  if (isConsumer.value && clusterScopes.includes(scope)) return whyNotOnConsumer();
  // A rule includes reading. The node decides about each name.
  return session.value?.rules?.some((rule) => rule.startsWith(scope.replace(/read$/, ''))) ? '' : whyNotForAll(scope);
}

/** whyNot() for what no name rule can allow. @param {Rest.Scope} scope */
export function whyNotForAll(scope) {
  const scopes = session.value?.scopes;
  if (!scopes || scopes.some((held) => implies(held, scope))) return '';
  if (adminScopes.includes(scope) || scope === 'import') return 'This needs the admin role.';
  return `This needs the ${scope.endsWith('read') ? 'viewer' : 'operator'} role${
    machine && ', and a node that accepts such requests from other nodes'}.`;
}

/** For a loader that may run before the permissions are known. @param {Rest.Scope} scope */
export const mayLoad = (scope) => hasSession.then(() => !whyNot(scope));

export function startLogin() {
  loadSession();
  onLoggedOut(requireLogin);
  addEventListener('storage', (event) => {
    if (event.key !== key) return;
    if (event.newValue === '') requireLogin();
    else if (userName) continueAs(event.newValue);
    else location.reload();
  });
}

/** Why requests to other nodes would be refused, as a sentence; '' if they are allowed. */
export const whyNotForward = () => (machine ? '' : whyNotOnConsumer() || (session.value?.may_forward === false
  ? 'To use other nodes, run “sudo firn dashboard” on this node and open the link.' : ''));

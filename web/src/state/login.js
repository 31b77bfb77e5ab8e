// The login of this browser. The node keeps the session by a cookie that scripts cannot
// read, so the name of the user is remembered here. All tabs see when it changes.
import { signal } from '@preact/signals';
import { call, onLoggedOut } from '../api/client.js';
import { routes } from '../api/routes.js';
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

/** @param {string} name */
function rememberUser(name) {
  try {
    if (name) localStorage.setItem(key, name);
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

let isAsking = false;

async function requireLogin() {
  if (isAsking || wantedLogin.value) return;
  isAsking = true;
  try {
    const session = await call('GET', routes.session());
    if (session.kind === 'nobody') {
      rememberUser('');
      wantedLogin.value = session;
    }
  } catch {
    // The page already reports lost contact. The next 401 response triggers another attempt.
  }
  isAsking = false;
}

/** @param {{ user?: string, password: string, code?: string, new_password?: string }} fields */
export async function logIn(fields) {
  const { name } = await call('POST', routes.session(), fields);
  rememberUser(name ?? '');
  location.reload(); // reloads all state
}

export async function logOut() {
  await call('DELETE', routes.session());
  rememberUser('');
  location.reload();
}

export function startLogin() {
  onLoggedOut(requireLogin);
  addEventListener('storage', (event) => {
    if (event.key === key) location.reload();
  });
}

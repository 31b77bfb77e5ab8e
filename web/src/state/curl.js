// curl and firn commands that reach the node in the same way as this browser does. A command names the
// variable FIRN_TOKEN; the secret of the session is in a cookie that scripts cannot read.
import { computed, signal } from '@preact/signals';
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curlCommand, quote } from '../lib/curl.js';
import { machine } from '../lib/machine.js';
import { session, userName } from './login.js';
import { remembered } from './page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { CurlOptions } from '../lib/curl.js' */

/** The login at the serving node, while the page shows another. @type {Signal<Rest.Session | null>} */
const entrySession = signal(null);
if (machine) {
  session.subscribe(async (shown) => {
    // The other node may be offline, and a command must still reach the serving one.
    if (shown !== undefined) entrySession.value = await hint(call('GET', routes.session())) ?? entrySession.value;
  });
}

/**
 * The fingerprint of the serving node's self-signed certificate, or '' if this browser cannot have
 * received that certificate. Only a proxy that ends TLS can add a path.
 */
export const fingerprint = computed(() => (location.protocol === 'https:' && location.pathname === '/' &&
  (machine ? entrySession : session).value?.fingerprint) || '');

/**
 * The owner of the certificate that the browser receives. A script cannot read the certificate, so the
 * user must say if a balancer presents its own.
 * @type {Signal<'node' | 'proxy'>}
 */
export const certificateOwner = remembered('firn.certificate', ['node', 'proxy']);

const pin = () => (certificateOwner.value === 'node' ? fingerprint.value : '');

/** Requests to other nodes need a login even where this node needs none. @param {string} path */
export const needsToken = (path) => session.value?.kind !== 'local' ||
  /^(api\/v1\/(nodes\/|services\/[^/]+\/call\/|logs\?(.*&)?all=)|prometheus\/metrics\/)/.test(path);

/**
 * `path` is relative to the page, and `body` is sent as JSON.
 * @type {(method: string, path: string, options?: CurlOptions & { body?: unknown }) => string}
 */
export const curl = (method, path, { body, ...options } = {}) => curlCommand(method, new URL(path, location.href).href, {
  json: JSON.stringify(body),
  token: needsToken(path) ? '"$FIRN_TOKEN"' : '',
  fingerprint: pin(),
  ...options,
});

const nodeUrl = quote(new URL('.', location.href).href.slice(0, -1));

/** Without this option, `firn` would use the node of its own machine, which may be in another cluster. */
export const urlOption = /^http:..(127.0.0.1|localhost):8420$/.test(nodeUrl) ? '' : ` --url ${nodeUrl}`;

/** The command that logs `firn` in as this browser's user; '' if the page has no password login. */
export const firnLogin = () => (userName && userName !== '(owner)'
  ? `firn login ${nodeUrl} --user ${quote(userName)}${pin() && ` --fingerprint=${pin()}`}` : '');

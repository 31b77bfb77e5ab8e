// The link of `firn dashboard`, "#login=CODE", which logs this browser in as the node's owner.
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { rememberUser } from './login.js';
import { complain } from './page.js';

const codeInAddress = () => /^#login=([\w-]+)$/.exec(location.hash)?.[1];

/**
 * Calls `start` once the link in the address, if there is one, has been redeemed.
 * @param {() => void} start
 */
export async function afterLoginLink(start) {
  // A link that is pasted into an open page changes only the part after "#".
  addEventListener('hashchange', () => codeInAddress() && location.reload());
  const code = codeInAddress();
  if (code) {
    history.replaceState(null, '', location.pathname + location.search);
    try {
      rememberUser((await call('POST', routes.ownerSession(), { code })).name ?? '');
      location.reload(); // the name is read when the page loads
      return;
    } catch (error) {
      complain(asProblem(error).code === 'login_failed'
        ? new Error('The link was already used, or has expired. Run “sudo firn dashboard” again.')
        : error, 'Logging in');
    }
  }
  start();
}

// The link of `firn dashboard`, "#login=CODE", which logs this browser in as the node's owner.
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { rememberUser } from './login.js';
import { complain } from './page.js';

/** Redeems the link in the address, if there is one. Resolves to true if the page is reloading. */
export async function redeemLoginLink() {
  const code = /^#login=([\w-]+)$/.exec(location.hash)?.[1];
  if (!code) return false;
  history.replaceState(null, '', location.pathname + location.search);
  try {
    const { name } = await call('POST', routes.ownerSession(), { code });
    rememberUser(name ?? '');
    location.reload();
    return true;
  } catch (error) {
    complain(error, 'Logging in');
    return false;
  }
}

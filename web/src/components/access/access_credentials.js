// The parts that tokens and invitations share: their list, their creator, and their renewal.
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { timeText } from '../../lib/share.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { say } from '../../state/page.js';
import { ask, Field } from '../controls.js';
import { lifetimes } from '../lists.js';

/** The list is rarely read again, because each request reaches every node. */
export const useCredentials = () => useLoad(() => call('GET', routes.credentials()), { on: ['edited'], everyMs: 120_000 });

/** @type {(it: { created_by?: string | null }) => string} */
export const creatorOf = (it) => visible(it.created_by ?? '(unknown)');

/** "token laptop on birch" @type {(it: Rest.Credential) => string} */
export const titleOf = (it) =>
  visible(`${it.kind === 'invitation' ? '' : 'token '}${it.name} ${it.cluster ? 'of the cluster' : `on ${it.node_name}`}`);

/** Names the nodes whose tokens a list lacks. @type {(list: Rest.Credentials) => unknown} */
export const missingNote = ({ warning }) => warning && html`<p class="note warn">${visible(warning)}</p>`;

/** @type {(id: string, what: string) => unknown} */
export const renew = (id, what) => ask({
  title: `Renew the ${what}`, confirm: 'Renew',
  body: html`<${Field} label="Expires after" name="expires" options=${lifetimes} defaultValue="31536000"
    hint="Counted from now. The secret stays the same, and a later expiry is kept." />`,
  async run({ expires }) {
    const { items } = await edit(call('POST', routes.credentialsRenew(), { id, expires_s: Number(expires) }));
    say(`The ${what} expires on ${timeText(items[0].expires ?? '')}`);
  },
});

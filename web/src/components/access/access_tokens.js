// The tokens of the cluster and of all its nodes.
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { curl } from '../../state/curl.js';
import { edit } from '../../state/lists.js';
import { session } from '../../state/login.js';
import { now } from '../../state/node.js';
import { say } from '../../state/page.js';
import { creatorOf, missingNote, renew, titleOf, useCredentials } from './access_credentials.js';
import { clusterBadge, ClusterField, RoleFields, roles, splitRules } from './access_users.js';
import { ask, Badge, Button, Command, confirmLoss, Field } from '../controls.js';
import { Choices, lifetimes, When } from '../lists.js';
import { Card, Empty, Pending, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

const reading = ['metrics', 'node', 'blobs', 'docs', 'images'].map((it) => `${it}:read`);
const writing = ['node', 'blobs', 'docs', 'images'].map((it) => `${it}:write`);
const special = ['import', 'configs:read', 'configs:follow', 'configs:publish', 'services:call', 'trust:read'];

/** The role that has exactly these scopes, otherwise the scopes. @param {string[]} scopes */
function accessOf(scopes) {
  /** @param {string[]} all */
  const are = (all) => all.length === scopes.length && all.every((it) => scopes.includes(it));
  return scopes.includes('admin') ? 'admin' : are(reading) ? 'viewer'
    : are([...reading, ...writing]) ? 'operator' : scopes.join(', ');
}

const tokenRoles = [...roles, ['rules', 'Rules only: no other access'], ['', 'Selected scopes…']];

/** @param {string} role */
const scopeChoices = (role) => !role && html`
  <${Choices} legend="Scopes (blobs are files; docs are keys)" name="scope"
    choices=${[...reading, ...writing, ...special].sort().map((value) => ({ value, text: value }))} />
  <p class="hint">The holder of configs:publish writes files on every follower, and the holder of
    services:call uses the services of all nodes. Of the roles, only admin includes these two.</p>`;

const TokenFields = () => html`
  <${Field} label="Name" name="name" required maxlength="64" hint="Who or what will use the token." />
  <${RoleFields} options=${tokenRoles} role="viewer" withRules="rules" more=${scopeChoices} />
  <${Field} label="Expires after" name="expires" options=${[...lifetimes, ['', 'Never']]}
    defaultValue="2592000" />
  <${ClusterField} />`;

/** A command that works with the token. @type {(token: string, scopes: string[], urls?: string[]) => string} */
function exampleOf(token, scopes, urls) {
  const url = new URL('.', location.href).href;
  if (scopes.includes('node:read') && scopes.includes('blobs:read'))
    return `FIRN_URL=${urls?.join() || url.slice(0, -1)} FIRN_TOKEN=${token} firn status`;
  return curl('GET', scopes.includes('metrics:read') ? 'metrics' : routes.session(), { token });
}

/** @param {Rest.Token[]} tokens */
const createToken = (tokens) => ask({
  title: 'Create a token', confirm: 'Create token', body: html`<${TokenFields} />`,
  async run({ name, role, rules, expires, cluster }, form) {
    const wanted = role === 'rules' ? [] : role ? [role] : form.getAll('scope');
    if (!wanted.length && !splitRules(rules).length)
      throw new Error(role ? 'Enter at least one rule.' : 'Select at least one scope.');
    // Browsers resolve these names in a path, so the page could not revoke such a token.
    if (/^\.\.?$/.test(name)) throw new Error('Choose a name that is not only dots.');
    if (tokens.some((it) => it.name === name)) throw new Error(`A token named ${name} already exists.`);
    const { token, scopes, urls } = await edit(call('POST', routes.tokens(),
      { name, scopes: wanted, rules: splitRules(rules), expires_s: Number(expires) || undefined,
        cluster: cluster ? true : undefined }));
    ask({
      title: `The token ${visible(name)} was created`, isWide: true,
      body: html`
        <p>Copy the token now. The node stores only its hash, and cannot show it again.</p>
        <${Command} text=${token} what="Token" />
        <p>For example:</p>
        <${Command} text=${exampleOf(token, scopes, urls)} />`,
    });
  },
});

/** @param {Rest.Credential} token */
const revokeToken = (token) => confirmLoss({
  title: `Revoke the ${titleOf(token)}?`, confirm: 'Revoke token',
  lost: 'Every client that uses this token loses access immediately, and its running downloads and ' +
    'uploads end. The token cannot be restored.',
  async run() {
    const { missing } = await edit(call('POST', routes.credentialsRevoke(), { id: token.id }));
    const names = token.cluster ? missing.filter((it) => it.reason === 'no_response').map((it) => visible(it.name)) : [];
    say(`The token ${visible(token.name)} was revoked${names.length ? `, but not yet on ${names.join(', ')}` : ''}`);
  },
});

/** @type {Columns<Rest.Credential>} */
const columns = [
  { title: 'Name', cell: (t) => html`${visible(t.name)} ${clusterBadge(t)}${t.anonymous && session.value?.cluster_login
    && html`<${Badge} tone="warn">created without a login<//>`}` },
  { title: 'Access', cell: (t) => visible([accessOf(t.scopes), ...t.rules ?? []].filter(Boolean).join(', ')) },
  { title: 'Node', cell: (t) => visible(t.node_name ?? '(all)') },
  { title: 'Created by', cell: creatorOf },
  { title: 'Created', className: 'extra', cell: (t) => html`<${When} time=${t.created} />` },
  { title: 'Last used', cell: (t) => html`<${When} time=${t.used} />` },
  { title: 'Expires', cell: (t) => (Date.parse(t.expires ?? '') < now.value
    ? html`<${Badge} tone="warn">Expired<//>` : html`<${When} time=${t.expires} />`) },
  { cell: (t) => html`${t.expires && html`<${Button} kind="small" aria-label=${`Renew ${visible(t.name)}`}
    onClick=${() => renew(t.id, titleOf(t))}>Renew<//>`} <${Button} kind="small" aria-label=${`Revoke ${visible(t.name)}`}
    onClick=${() => revokeToken(t)}>Revoke<//>` },
];

/** @param {{ why: string }} props */
export const CreateToken = ({ why }) => html`
  <${Button} kind="primary" icon="plus" why=${why} doing="Loading the tokens"
    onClick=${async () => { createToken((await call('GET', routes.tokens())).items); }}>Create token<//>`;

export function Tokens() {
  const loaded = useCredentials();
  if (!loaded.data) return html`<${Pending} of=${loaded} what="the tokens" />`;
  const tokens = loaded.data.items.filter((it) => it.kind !== 'invitation');
  return html`
    ${missingNote(loaded.data)}
    <${Card}>
      ${tokens.length ? html`
        <${Table} label="Tokens" rows=${tokens} columns=${columns}
        keyOf=${(/** @type {Rest.Credential} */ t) => t.id + t.node} />` : html`
        <${Empty} icon="keys" title="No tokens yet.">
          A token lets a script or a service such as Prometheus use this node without a password.<//>`}
    <//>`;
}

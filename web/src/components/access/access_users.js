// The users of this node and of its cluster.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { session } from '../../state/login.js';
import { hasMemberList } from '../../state/nodes.js';
import { complain, say } from '../../state/page.js';
import { missingNote, titleOf, useCredentials } from './access_credentials.js';
import { ask, Badge, Button, Command, confirmLoss, Field, Menu, withText } from '../controls.js';
import { When } from '../lists.js';
import { Check } from '../nodes/nodes_join.js';
import { Card, Empty, Pending, Table } from '../page.js';
/** @import { Guard } from '../../state/conflicts.js' */
/** @import { Columns } from '../lists.js' */

export const roles = [['viewer', 'Viewer: can read'], ['operator', 'Operator: can read and write'],
  ['admin', 'Admin: can also manage access and the cluster']];

const userRoles = [...roles, ['limited', 'Limited: node status, and the names of the rules']];

/** @type {(text: string) => string[]} */
export const splitRules = (text) => text.match(/[^\s,]+/g) ?? [];

/**
 * The fields "role" and "rules". As in the CLI, a rule changes the default from `role` to
 * `withRules`, so that the default grants nothing for other names. `more` adds fields for a role.
 * @param {{ options?: string[][], role: string, withRules?: string, rules?: string[],
 *   more?: (role: string) => unknown }} props
 */
export function RoleFields({ options = userRoles, role, withRules = role, rules = [], more }) {
  const [chosen, setChosen] = useState(/** @type {string | null} */ (null));
  const [text, setText] = useState(rules.join(' '));
  const shown = chosen ?? (splitRules(text).length ? withRules : role);
  return html`
    <${Field} label="Role" name="role" options=${options} value=${shown} onChange=${withText(setChosen)} />
    ${more?.(shown)}
    <${Field} label="Rules" name="rules" value=${text} onInput=${withText(setText)} autocapitalize="none"
      hint="Optional. A rule gives a scope for some names, as in images:write=ci-* docs:read=ci/*. The role still applies to all names." />`;
}

/** The first user of a cluster is left to the command, which says what will stop working. */
export const ClusterField = () => session.value?.cluster_login === 'accepted' && html`
  <${Check} name="cluster" checked>Valid on all full, permanent members<//>`;

/** @type {(it: { cluster?: boolean }) => unknown} */
export const clusterBadge = (it) => it.cluster && html`<${Badge}>cluster<//>`;

/** Report a change, and the nodes that lack it. @type {(done: string, result?: Rest.ClusterAccessChange | null) => void} */
function sayChanged(done, result) {
  const names = result?.cluster?.nodes.filter((it) => !it.current).map((it) => visible(it.name));
  say(names?.length ? `${done}, but not yet on ${names.join(', ')}` : done);
}

/** @type {(name: string) => boolean} */
const isMe = (name) => session.value?.kind === 'session' && session.value.name === name;

/** The time also reveals a new password. @param {Rest.User} user */
const userText = ({ role, rules = [], changed }) => `${[role, ...rules].join(', ')}\nChanged at ${changed}`;

/** Without `fields`, the user is removed.
 * @type {(guard: Guard, name: string, shown: Rest.User | null, done: string, fields?: Rest.UserPut) => Promise<void>} */
async function change(guard, name, shown, done, fields) {
  const result = await edit(guard({
    what: `The user ${name}`, shown, read: routes.user(name), describe: userText, wanted: fields ? undefined : '',
    write: (condition) => call(fields ? 'PUT' : 'DELETE', routes.user(name), fields, condition),
  }));
  if (isMe(name)) location.reload(); // the change has ended this login
  else sayChanged(done, result);
}

/** @type {(name: string) => string} */
const loginsEnd = (name) => (isMe(name) ? 'You will be logged out.' : `All logins of ${name} will end.`);

const PasswordField = () => html`
  <${Field} label="New password" name="password" type="password" autocomplete="new-password" required
    minlength="8" maxlength="256" hint="At least 8 characters." />`;

/** @param {Rest.User[]} users */
const addUser = (users) => ask({
  title: 'Add a user', confirm: 'Add user',
  body: html`
    <${Field} label="User name" name="name" required maxlength="32" autocapitalize="none"
      hint="Lowercase letters, digits, dots, hyphens and underscores." />
    <${RoleFields} role=${users.length ? 'viewer' : 'admin'} withRules=${users.length ? 'limited' : 'admin'} />
    <${PasswordField} />
    <${ClusterField} />`,
  run({ name, cluster, ...fields }, _, guard) {
    if (!/^(?!\.+$)[a-z0-9._-]+$/.test(name))
      throw new Error('The name may contain only lowercase letters, digits, dots, hyphens and underscores.');
    // The menu of a listed user protects the only admin, so this dialog must not replace that user.
    if (users.some((user) => user.name === name)) throw new Error(`The user ${name} already exists.`);
    return change(guard, name, null, `${name} was added`,
      { ...fields, rules: splitRules(fields.rules), cluster: cluster ? true : undefined });
  },
});

/** @type {(items: Rest.Credential[]) => unknown} */
const listOf = (items) => html`<ul>${items.map((it) => html`<li>${titleOf(it)}</li>`)}</ul>`;

/** The tokens and invitations of a user, with the field "revoke" for those that would stay. @param {{ name: string }} props */
function Created({ name }) {
  const loaded = useCredentials();
  if (!loaded.data || loaded.problem) return html`<${Pending} of=${loaded} what="the tokens" />`;
  const items = loaded.data.items.filter((it) => it.created_by === name && it.kind !== 'login');
  const ending = items.filter((it) => it.ends_with_creator);
  const staying = items.filter((it) => !it.ends_with_creator);
  return html`
    ${ending.length > 0 && html`<p>${name} created these tokens and invitations, which will be revoked:</p>${listOf(ending)}`}
    ${staying.length > 0 && html`
      <p>These stay valid, because they may belong to another node’s user ${name}:</p>${listOf(staying)}
      ${!isMe(name) && html`<${Check} name="revoke">Revoke them too<//>`}`}
    ${missingNote(loaded.data)}`;
}

/** @param {string} name */
async function revokeCreated(name) {
  const result = await edit(call('POST', routes.credentialsRevoke(), { created_by: name }));
  if (result.complete) return;
  ask({
    title: `Tokens of ${name} may remain valid`,
    body: html`
      ${result.items.map((it) => it.error && html`<p>The ${titleOf(it)} was not revoked. ${visible(it.error)}</p>`)}
      ${missingNote(result)}
      <p>Correct these problems, and revoke the remaining tokens on the tab Tokens.</p>`,
  });
}

/** @type {(user: Rest.User, users: Rest.User[], why: string) => unknown} */
function menuOf(user, users, why) {
  const { name, role, rules, cluster } = user;
  const whyLast = why || (role === 'admin' && users.filter((it) => it.role === role).length === 1
    ? 'This is the only admin. Add another admin first.' : '');
  return html`<${Menu} label=${`More for ${name}`} items=${[
    { label: 'Change role…', why: whyLast, run: () => ask({
      title: `Change the role of ${name}`, confirm: 'Change role',
      body: html`<${RoleFields} role=${role} rules=${rules} /><p>${loginsEnd(name)}</p>`,
      run: (fields, _, guard) => change(guard, name, user, `${name} now has the role ${fields.role}`,
        { ...fields, rules: splitRules(fields.rules), cluster }),
    }) },
    { label: 'Set password…', why, run: () => ask({
      title: `Set the password of ${name}`, confirm: 'Set password',
      body: html`<${PasswordField} /><p>${loginsEnd(name)}</p>`,
      run: (fields, _, guard) => change(guard, name, user, `${name} has a new password`, { ...fields, cluster }),
    }) },
    { label: 'Remove…', danger: true, why: whyLast, run: () => confirmLoss({
      title: `Remove ${name}?`, confirm: 'Remove user',
      lost: html`<p>${name} can no longer log in. ${loginsEnd(name)}</p><${Created} name=${name} />`,
      async run({ revoke }, _, guard) {
        await change(guard, name, user, `${name} was removed`);
        if (revoke) await revokeCreated(name).catch((error) => complain(error, `Revoking the tokens of ${name}`));
      },
    }) },
  ]} />`;
}

const whyNoPasswords = () => (session.value?.may_set_passwords === false
  ? 'To manage users, run “sudo firn dashboard” on this node and open the link.' : '');

/** @param {{ why: string }} props */
export const AddUser = ({ why }) => html`
  <${Button} kind="primary" icon="plus" why=${why || whyNoPasswords()} doing="Loading the users"
    onClick=${async () => { addUser((await call('GET', routes.users())).items); }}>Add user<//>`;

export function Users() {
  const loaded = useLoad(() => call('GET', routes.users()), { on: ['edited'] });
  const users = loaded.data?.items;
  if (!users) return html`<${Pending} of=${loaded} what="the users" />`;
  return html`
    <${Card}>
      ${users.length ? html`
        <${Table} label="Users" rows=${users} keyOf=${(/** @type {Rest.User} */ u) => u.name}
        columns=${/** @type {Columns<Rest.User>} */ ([
          { title: 'Name', cell: (u) => html`${u.name} ${isMe(u.name) && html`<${Badge}>you<//>`} ${clusterBadge(u)}` },
          { title: 'Role', cell: (u) => visible([userRoles.find(([role]) => role === u.role)?.[1],
            ...u.rules ?? []].join(', ')) },
          { title: 'Changed', cell: (u) => html`<${When} time=${u.changed} />` },
          { cell: (u) => menuOf(u, users, whyNoPasswords()) },
        ])} />` : session.value?.cluster_login ? html`
        <${Empty} icon="access" title="This node has no users.">
          The cluster requires a login. Only full, permanent members have its users.<//>` : html`
        <${Empty} icon="access" title="No users yet."
          actions=${html`<${Command} text=${`sudo firn passwd${hasMemberList.value ? ' --cluster' : ''}`} />`}>
          Until a password is set, root and the node’s account need no login. This command
          creates the user admin.<//>`}
    <//>`;
}

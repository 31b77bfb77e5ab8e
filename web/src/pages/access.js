// The page Access: users, tokens, invitations, shares, and the audit log.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { whyNot } from '../state/login.js';
import { watchMachines } from '../state/nodes.js';
import { hrefOf, route } from '../state/page.js';
import { watchPeers } from '../state/peers.js';
import { Audit } from '../components/access/access_audit.js';
import { AddNode, Invitations } from '../components/access/access_invitations.js';
import { Shares } from '../components/access/access_shares.js';
import { CreateToken, Tokens } from '../components/access/access_tokens.js';
import { AddUser, Users } from '../components/access/access_users.js';
import { Card, Denied, Page, Tabs } from '../components/page.js';

const tabs = [
  { name: 'users', title: 'Users', view: Users, action: AddUser,
    about: 'Users log in with a password. A user belongs to this node or to the cluster.' },
  { name: 'tokens', title: 'Tokens', view: Tokens, action: CreateToken,
    about: 'Scripts and services use tokens. “firn login” creates one named USER@MACHINE.' },
  { name: 'invitations', title: 'Invitations', view: Invitations, action: AddNode,
    about: 'Anyone who has an invitation can add a node to the cluster until it expires.' },
  { name: 'shares', title: 'Shares', view: Shares,
    about: 'Which other nodes and ticket holders can download from this node.' },
  { name: 'audit', title: 'Audit log', view: Audit,
    about: 'Who changed what on this node, and who was refused, newest first.' },
].map((tab) => ({ ...tab, href: hrefOf('access', tab.name) }));

export function Access() {
  useEffect(watchMachines, []); // for the names of nodes
  useEffect(watchPeers, []);
  const why = whyNot('admin');
  const tab = tabs.find(({ name }) => name === route.value.part) ?? tabs[why ? 3 : 0];
  const reason = tab.view === Shares ? whyNot('blobs:read') : why;
  return html`
    <${Page} title="Access" about=${tab.about} className="access-page"
      actions=${tab.action && html`<${tab.action} why=${why} />`}>
      <${Tabs} label="Access" tabs=${tabs} current=${tab.href} />
      ${reason ? html`
        <${Card}><${Denied} what=${tab.title} why=${reason} /><//>`
        : html`<${tab.view} />`}
    <//>`;
}

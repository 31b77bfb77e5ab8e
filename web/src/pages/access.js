// Who may use this node: users, tokens, invitations, shares, and the audit log.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { whyNot } from '../state/login.js';
import { watchMachines } from '../state/machines.js';
import { hrefOf, route } from '../state/page.js';
import { watchPeers } from '../state/peers.js';
import { Audit } from '../components/access_audit.js';
import { Invitations } from '../components/access_invitations.js';
import { Shares } from '../components/access_shares.js';
import { Tokens } from '../components/access_tokens.js';
import { Users } from '../components/access_users.js';
import { Empty, Page, Tabs } from '../components/page.js';

const tabs = Object.entries({ users: Users, tokens: Tokens, invitations: Invitations, shares: Shares, audit: Audit })
  .map(([name, view]) => ({
    name, view, href: hrefOf('access', name),
    title: name === 'audit' ? 'Audit log' : name[0].toUpperCase() + name.slice(1),
  }));

export function Access() {
  useEffect(watchMachines, []); // for the names of nodes
  useEffect(watchPeers, []);
  const why = whyNot('admin');
  const tab = tabs.find(({ name }) => name === route.value.part) ?? tabs[why ? 3 : 0];
  const reason = tab.view === Shares ? whyNot('blobs:read') : why;
  return html`
    <${Page} title="Access" about="Who may use this node, and what they have changed." className="access-page">
      <${Tabs} label="Access" tabs=${tabs} current=${tab.href} />
      ${reason ? html`<${Empty} icon="lock" title=${`You cannot see the ${tab.title.toLowerCase()}.`}>${reason}<//>`
        : html`<${tab.view} />`}
    <//>`;
}

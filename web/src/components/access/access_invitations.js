// The invitations of the cluster. The page Nodes creates them.
import { html } from 'htm/preact';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { whyNotOnConsumer } from '../../state/login.js';
import { hrefOf, say } from '../../state/page.js';
import { creatorOf, renew } from './access_credentials.js';
import { Badge, Button, confirmLoss } from '../controls.js';
import { nodeName, When } from '../lists.js';
import { Card, Empty, Pending, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

/** @param {Rest.Invitation} invitation */
const revoke = ({ id }) => confirmLoss({
  title: 'Revoke this invitation?', confirm: 'Revoke invitation',
  lost: 'No node can join with this invitation any more. Nodes that have joined remain members.',
  async run() {
    await edit(call('DELETE', routes.invitation(id)));
    say('The invitation was revoked');
  },
});

/** @type {Columns<Rest.Invitation>} */
const columns = [
  { title: 'Admits', cell: (it) =>
    `${it.reusable ? 'Any number of' : 'One'} ${it.ephemeral ? 'ephemeral ' : ''}${
      it.consumer ? 'consumer' : 'node'}${it.reusable ? 's' : ''}${it.replace ? ', replacing offline ones' : ''}` },
  { title: 'State', cell: (it) => (it.used_by && !it.reusable ? `Used by ${nodeName(it.used_by)}`
    : html`<${Badge} tone="good">Valid<//>`) },
  { title: 'Created by', cell: (it) => `${creatorOf(it)} on ${nodeName(it.made_by)}` },
  { title: 'Created', className: 'extra', cell: (it) => html`<${When} time=${it.created} />` },
  { title: 'Last used', cell: (it) => html`<${When} time=${it.used} />` },
  { title: 'Expires', cell: (it) => html`<${When} time=${it.expires} />` },
  { cell: (it) => html`${(it.reusable || !it.used_by) && html`<${Button} kind="small" why=${whyNotOnConsumer()}
    onClick=${() => renew(it.id, 'invitation')}>Renew<//>`} <${Button} kind="small" why=${whyNotOnConsumer()}
    onClick=${() => revoke(it)}>Revoke<//>` },
];

/** Only a cluster with a member list has invitations. */
async function read() {
  const { state } = await call('GET', routes.ownCluster());
  return { state, items: state === 'member' ? (await call('GET', routes.invitations())).items : [] };
}

/** @param {{ why: string }} props */
export const AddNode = ({ why }) => html`
  <${Button} kind="primary" icon="plus" why=${why || whyNotOnConsumer()} href=${hrefOf('nodes', 'add')}>Add node<//>`;

export function Invitations() {
  const loaded = useLoad(read, { on: ['edited', 'peer'] });
  if (!loaded.data) return html`<${Pending} of=${loaded} what="the invitations" />`;
  const { state, items } = loaded.data;
  return html`
    <${Card}>
      ${items.length ? html`
        <${Table} label="Invitations" rows=${items} columns=${columns}
        keyOf=${(/** @type {Rest.Invitation} */ it) => it.id} />` : html`
        <${Empty} icon="nodes" title="No invitations.">${
          state === 'member' ? 'An invitation lets a node join the cluster. “Add node” creates one.'
            : state === 'secret' ? 'Nodes join this cluster with the setting cluster.secret.'
              : 'This node is not in a cluster. “Add node” creates or joins one.'}<//>`}
    <//>`;
}

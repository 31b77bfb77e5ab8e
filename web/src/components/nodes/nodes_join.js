// Growing a cluster: create one, join one, and add a node.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { size, visible } from '../../lib/format.js';
import { timeText } from '../../lib/share.js';
import { asProblem, call, hint } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { useLoad } from '../../state/loading.js';
import { machines, readMachines } from '../../state/nodes.js';
import { loadNode, node } from '../../state/node.js';
import { say } from '../../state/page.js';
import { loadPeers } from '../../state/peers.js';
import { topologyChanged } from '../../state/topology.js';
import { ask, Button, Command, Field, FormErrorText, Icon, withCode } from '../controls.js';
import { Card } from '../page.js';
import { peerName } from '../peer.js';

/** No event reports a change of membership. */
export async function reloadCluster() {
  await Promise.all([loadNode(), readMachines(), loadPeers()]);
  topologyChanged();
}

/** @param {{ name: string, checked?: boolean, children?: unknown }} props */
export const Check = ({ name, checked, children }) => html`
  <label class="node-check"><input type="checkbox" name=${name} defaultChecked=${checked} /><span>${children}</span></label>`;

/** @param {string} text */
const addressesOf = (text) => (text.trim() ? { addresses: [text.trim()] } : {});

/** The access rule "anyone" outlasts a change of cluster. */
async function openWarning() {
  const access = await hint(call('GET', routes.access()));
  if (!access) return 'The access rule is unknown. Check under Access whether non-members can download the files of this node.';
  return access.peers === 'anyone' ? 'Non-members can still download the files of this node, because its access rule admits anyone.' : '';
}

// ---- add a node -------------------------------------------------------------

const JoinHelp = () => html`
  <details class="cause"><summary>The node does not appear?</summary>
    <p>The command prints the cause on the new node. These causes are common:</p>
    <ul>
      <li>The new node runs a release that is too old for this cluster. Upgrade it to the version of this node.</li>
      <li>A firewall blocks the UDP port of this node. Behind NAT, create an invitation with the public address, under
        Other options.</li>
      <li>firnd is not running on the new node, or that node is already in a cluster.</li>
    </ul>
  </details>`;

/** @param {{ invitation: { id: string, code: string, expires: string, reusable: boolean, consumer?: boolean } }} props */
function Waiting({ invitation: { id, code, expires, reusable, consumer } }) {
  const [before] = useState(() => new Set(machines.value?.map((m) => m.id)));
  const { data, problem } = useLoad(async () => {
    const { items } = await call('GET', routes.invitations());
    await readMachines();
    return { own: items.find((it) => it.id === id) };
  }, { on: ['peer', 'member'], everyMs: 1500 });
  // The member list records only the first node that used an invitation.
  const joined = (machines.value ?? []).filter((m) => m.id === data?.own?.used_by || (reusable && !before.has(m.id)));
  const role = consumer ? 'consumer' : 'full member';
  const isOver = data && !data.own && !joined.length;
  return html`
    <p>Install Firn on the new node and run this command there. Or paste the command into
      ${' '}<strong>Join cluster</strong> in the dashboard of that node.</p>
    <${Command} text=${`firn cluster join ${code}`} what="Join command" />
    <p class="hint">The invitation admits ${reusable ? `any number of ${role}s` : `one ${role}`} until
      ${' '}${timeText(expires)}. Keep it secret.</p>
    <p class=${`join-status ${joined.length ? 'good' : isOver ? 'bad' : 'waiting'}`} role="status">
      ${joined.length ? html`<${Icon} name="check" />${joined.map(peerName).join(', ')} ${
        joined.length > 1 ? 'have' : 'has'} joined the cluster.`
        : isOver ? 'The invitation has expired or was revoked.' : 'Waiting for the node to join…'}</p>
    ${!joined.length && !isOver && html`<${JoinHelp} />`}
    <${FormErrorText} error=${problem} />`;
}

/** @type {(fields: Record<string, string>) => Promise<void>} */
async function invite({ role, seconds, address, reusable, ephemeral }) {
  const invitation = await call('POST', routes.invitations(), {
    expires_s: Number(seconds), reusable: Boolean(reusable), ephemeral: Boolean(ephemeral), ...addressesOf(address),
    consumer: role !== 'member', replace: role === 'replace',
  });
  ask({ title: 'Add a node', isWide: true, body: html`<${Waiting} invitation=${invitation} />` });
}

/** No invitation exists until the user has chosen what it admits. */
export function addNode() {
  ask(node.value?.cluster.state === 'secret' ? {
    title: 'Add a node', body: html`<p>This cluster has no invitations. To add a node, start
      it with the same value of the setting <code>cluster.secret</code>. To use invitations, keep the setting,
      and run <code>firn cluster new</code> on one node.</p>`,
  } : {
    title: 'Add a node', confirm: 'Create invitation', run: invite,
    body: html`
      <${Field} label="Role" name="role" options=${[['member', 'Full member'], ['consumer', 'Consumer'],
        ['replace', 'Consumer that replaces an offline namesake']]}
        hint="A full member keeps replicas, and can change the cluster. A consumer only reads." />
      <details><summary>Other options</summary><div class="details">
        <${Field} label="Valid for" name="seconds"
          options=${[['3600', '1 hour'], ['86400', '1 day'], ['604800', '7 days'], ['31536000', '1 year']]} />
        <${Field} label="Address of this node (optional)" name="address" placeholder="IP or IP:PORT"
          hint="Needed if the new node reaches this node through NAT." />
        <${Check} name="reusable">Admit any number of nodes</${Check}>
        <${Check} name="ephemeral">Ephemeral: remove the nodes when they stay offline</${Check}>
      </div></details>`,
  });
}

// ---- create and join --------------------------------------------------------

const createCluster = () => ask({
  title: 'Create a cluster', confirm: 'Create',
  body: html`
    <p>This node becomes the first member. It keeps its files and documents, and every node that
      joins can read them.</p>
    <${Field} label="Cluster name" name="name" placeholder="firn" maxlength="63" />`,
  async run({ name }) {
    await call('POST', routes.ownCluster(), name.trim() ? { name: name.trim() } : {});
    await reloadCluster();
    say('The cluster was created', await openWarning());
    addNode();
  },
});

/** @param {Rest.JoinReport} report */
const showUnlisted = ({ unlisted_images: images, consumer }) => ask({
  title: 'The cluster does not list these images', isWide: true,
  body: html`
    <p>They still take space on this node. The first command adds an image again${consumer && '; run it on a full member'}.
      The second releases it on this node, and <code>firn prune</code> then frees its space.</p>
    ${images.map((it) => html`
      <p><strong>${it.name}:${it.version}</strong> (${size(it.size)})${it.conflict && ': the cluster has other content as this version'}</p>
      <${Command} text=${it.add} what=${`Command that adds ${it.name}:${it.version}`} />
      <${Command} text=${it.release} what=${`Command that releases ${it.name}:${it.version}`} />`)}`,
});

/** @type {(fields: Record<string, string>) => Promise<void>} */
async function join({ code, address }) {
  // The text may be a complete command, with a prompt or sudo, and with line breaks from a mail.
  const text = code.replace(/\s/g, '').replace(/^.*?clusterjoin/, '').replace(/['"\\]/g, '');
  if (!/^(join|founder)/i.test(text))
    throw new Error('This is not an invitation. Select Add node on a member, and copy the command.');
  let report;
  try {
    report = await call('POST', routes.clusterJoin({ report: 'true' }), { code: text, ...addressesOf(address) });
  } catch (error) {
    const problem = asProblem(error);
    if (problem.code === 'cluster_refused') problem.hint = 'For a new invitation, select Add node on a member.';
    if (/^peer_(unreachable|timeout)$/.test(problem.code))
      Object.assign(problem, { message: 'No member responds at the addresses in the invitation.',
        hint: 'Check that the member is running and that its UDP port is open, or enter another address.' });
    throw problem;
  }
  await reloadCluster();
  say(`Joined the cluster ${visible(node.value?.cluster.name)}`, await openWarning());
  if (report.unlisted_images.length) showUnlisted(report);
}

const joinCluster = () => ask({
  title: 'Join a cluster', confirm: 'Join', run: join,
  body: html`
    <p>Every member of the cluster will be able to read the files of this node.</p>
    <${Field} label="Invitation" name="code" rows="4" required placeholder="firn cluster join …"
      hint="Paste the invitation or the whole command, as a member shows it under Add node." />
    <${Field} label="Address of a member (optional)" name="address" placeholder="IP or IP:PORT"
      hint="Replaces the addresses in the invitation." />`,
});

/** The two ways into a cluster, for a node that is in none. */
export function ClusterStart() {
  const reason = node.value?.cluster.join?.reason;
  const why = node.value?.p2p.state === 'running' ? '' : 'Peer-to-peer networking is off on this node.';
  return html`
    ${reason && html`<p class="note" role="status">${withCode(reason)}</p>`}
    <div class="cluster-start">
      <${Card} title="Start a new cluster">
        <p class="muted">Make this node the first member, then add other nodes. Members share
          files, images and keys.</p>
        <${Button} kind="primary" icon="plus" scope="admin" why=${why} onClick=${createCluster}>Create cluster</${Button}>
      </${Card}>
      <${Card} title="Join an existing cluster">
        <p class="muted">Select <strong>Add node</strong> in the dashboard of a member, and paste
          its invitation here.</p>
        <${Button} icon="share" scope="admin" why=${why} onClick=${joinCluster}>Join cluster</${Button}>
      </${Card}>
    </div>`;
}

// Which nodes can download from this node: the access rule and the shares.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { numberText, size } from '../../lib/format.js';
import { titleOf } from '../../lib/names.js';
import { isEndless } from '../../lib/share.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { machines } from '../../state/nodes.js';
import { hrefOf, say } from '../../state/page.js';
import { ask, Button, Field, Icon, withText } from '../controls.js';
import { revokeShare } from '../files/file_share.js';
import { Choices, nodeName, When } from '../lists.js';
import { Card, Empty, Pending, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

// ---- the rule ---------------------------------------------------------------

/** The value, the option and the consequence of each rule. */
const rules = [
  ['members', 'Members of the cluster', 'Other nodes need a share. Without a cluster, every node does.'],
  ['anyone', 'Any node', 'Every node that knows the hash of a file can download it. Shares do not restrict this.'],
  ['list', 'Selected nodes', 'Members that are not selected stop syncing with this node.'],
  ['', 'As in the settings', 'The setting access.peers decides.'],
];

/** @param {{ peers: Rest.AccessPeers }} props */
function RuleFields({ peers }) {
  const listed = Array.isArray(peers) ? peers : null;
  const [rule, setRule] = useState(listed ? 'list' : String(peers));
  const others = (machines.value ?? []).filter((it) => !it.self).map((it) => it.id);
  return html`
    <${Field} label="Who may read without a share" name="rule" options=${rules} defaultValue=${rule}
      onChange=${withText(setRule)} hint=${rules.find(([value]) => value === rule)?.[2]} />
    ${rule === 'list' && html`
      <${Choices} legend="Nodes" name="node" choices=${[...new Set([...others, ...listed ?? []])]
        .map((value) => ({ value, text: nodeName(value), isOn: listed?.includes(value) ?? true }))} />
      <${Field} label="Ids of other nodes" name="more" rows=${2} />`}`;
}

/** @param {Rest.AccessPeers} peers */
const changeRule = (peers) => ask({
  title: 'Change who may read', confirm: 'Save',
  body: html`<${RuleFields} peers=${peers} /><p>Nodes that lose access are disconnected from their downloads.</p>`,
  async run({ rule, more }, form, guard) {
    await edit(guard({
      what: 'The access rule', shown: { peers }, read: routes.access(), describe: readersOf,
      write: (condition) => call('PUT', routes.access(), {
        peers: rule === 'list' ? [...form.getAll('node'), ...more.match(/[^\s,]+/g) ?? []] : rule || null,
      }, condition),
    }));
    say('The access rule was changed');
  },
});

async function readRule() {
  const [{ peers }, { state }] =
    await Promise.all([call('GET', routes.access()), call('GET', routes.ownCluster())]);
  return { peers, state };
}

/** @type {(rule: { peers: Rest.AccessPeers, state?: string }) => string} */
function readersOf({ peers, state }) {
  if (Array.isArray(peers)) return peers.length ? `Only ${peers.map(nodeName).join(', ')}` : 'No other node';
  if (peers === 'anyone') return 'Any node that knows a hash';
  return state === 'none' ? 'No other node' : 'Only members of the cluster';
}

function Rule() {
  const why = whyNot('admin');
  const loaded = useLoad(async () => (why ? null : readRule()), { on: ['edited'] });
  const rule = loaded.data;
  return html`
    <${Card} title="Who may read" actions=${html`
      <${Button} why=${why} onClick=${() => rule && changeRule(rule.peers)}>Change…<//>`}>
      ${why ? html`<p class="muted">The rule decides which nodes can read without a share. ${why}</p>`
        : rule ? html`<p><strong>${readersOf(rule)}</strong> can read this node’s files and documents
            without a share.${rule.peers === 'members' && rule.state === 'none' &&
              ' The rule admits only members, and this node is not in a cluster.'}</p>`
          : html`<${Pending} of=${loaded} what="the access rule" />`}
    <//>`;
}

// ---- the shares -------------------------------------------------------------

/** @type {(share: Rest.Share) => string} */
const titleOfShare = ({ id, name }) => titleOf({ hash: id, name });

/** @type {Columns<Rest.Share>} */
const columns = [
  { title: 'Name', cell: (it) => html`
    <a class="named" href=${hrefOf(it.kind === 'document' ? 'docs' : 'files', it.id)}>
      <${Icon} name=${it.kind === 'document' ? 'keys' : it.kind} />${titleOfShare(it)}</a>` },
  { title: 'Size', cell: (it) => (it.size == null ? '–' : size(it.size)) },
  { title: 'Downloads', cell: (it) => (it.downloads == null ? '–' : numberText(it.downloads)) },
  { title: 'Created', className: 'extra', cell: (it) => html`<${When} time=${it.created} />` },
  { title: 'Expires', cell: (it) => html`<${When} time=${isEndless(it.expires) ? null : it.expires} />` },
  { cell: (it) => html`
    <${Button} kind="small" scope="blobs:write" why=${it.kind === 'document' && whyNot('docs:write')}
      aria-label=${`Revoke ${titleOfShare(it)}`} onClick=${() => revokeShare(it.id, titleOfShare(it))}>Revoke<//>` },
];

export function Shares() {
  const loaded = useLoad(() => call('GET', routes.shares()), { on: ['edited', 'access'] });
  const shares = loaded.data?.items;
  return html`
    <${Rule} />
    <${Card} title="Shares">${!shares ? html`<${Pending} of=${loaded} what="the shares" />`
      : shares.length ? html`<${Table} label="Shares" rows=${shares} columns=${columns}
        keyOf=${(/** @type {Rest.Share} */ it) => it.id} />` : html`
        <${Empty} icon="share" title="Nothing is shared."
          actions=${html`<${Button} href=${hrefOf('files')}>Go to Files<//>`}>
          A share lets anyone with its ticket download a file or folder, until it expires or is revoked.<//>`}
    <//>`;
}

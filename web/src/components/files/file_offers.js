// The files that other nodes offer, and that this node lacks.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { size } from '../../lib/format.js';
import { addressOf } from '../../lib/machine.js';
import { titleOf } from '../../lib/names.js';
import { listed } from '../../lib/verdict.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { fileEvents, fileFilter } from '../../state/blobs.js';
import { useLoad } from '../../state/loading.js';
import { whyNotForward } from '../../state/login.js';
import { isInCluster, node } from '../../state/node.js';
import { findOffers, mayListOthers, requestFor } from '../../state/offers.js';
import { hrefOf, say } from '../../state/page.js';
import { peers, watchPeers } from '../../state/peers.js';
import { machines } from '../../state/nodes.js';
import { transferChanged } from '../../state/transfers.js';
import { Button, Icon } from '../controls.js';
import { nodeName, useFew, When } from '../lists.js';
import { Card, Pending, Table } from '../page.js';
/** @import { Offer } from '../../state/offers.js' */

/** @param {Offer} offer */
async function fetchOffer(offer) {
  transferChanged(await call('POST', routes.transfers(), requestFor(offer)));
  say(`Fetching ${titleOf(offer)}`);
}

/** @type {{ title?: string, className?: string, cell: (offer: Offer) => unknown }[]} */
const columns = [
  { title: 'Name', cell: (it) => html`<span class="named"><${Icon} name=${it.kind ?? 'file'} />${it.via == null ? titleOf(it)
    : html`<a href=${addressOf(it.via, hrefOf('files', it.hash))}>${titleOf(it)}</a>`}</span>` },
  { title: 'Size', className: 'num', cell: (it) => size(it.size) },
  { title: 'Nodes', cell: (it) => listed(it.holders.map(nodeName)) },
  { title: 'Added', className: 'num extra', cell: (it) => (it.added ? html`<${When} time=${it.added} />` : '–') },
  { cell: (it) => html`<${Button} kind="small" scope="blobs:write" doing="Fetching"
    aria-label=${`Fetch ${titleOf(it)}`} onClick=${() => fetchOffer(it)}>Fetch<//>` },
];

/** Why the card cannot list all files. */
const LookupHint = () => html`<p class="muted">
  Enter a complete name in the filter to find a file of another node.${' '}
  ${node.value?.cluster.consumer ? 'A consumer cannot list those files.' : whyNotForward()}</p>`;

/** @param {{ text: string, versions: string }} props */
function OfferList({ text, versions }) {
  const loaded = useLoad(() => findOffers(text, versions), { on: ['member'], everyMs: 15_000, keys: [text, versions] });
  const { offers = [], missing = [], isCut } = loaded.data ?? {};
  const hashes = offers.map((it) => it.hash).join();
  const local = useLoad(async () => (hashes ? (await call('GET', routes.files({ hashes }))).items : []),
    { on: [...fileEvents, 'transfer'], keys: [hashes] });
  const absent = offers.filter(({ hash }) => !local.data?.some((it) => it.hash === hash && it.listed && it.state === 'complete'));
  const { few, toggle } = useFew(absent, 10);
  if (!loaded.data || !local.data) return html`<${Pending} of=${loaded.data ? local : loaded} what="the files of other nodes" />`;
  return html`
    ${few.length ? html`<${Table} label="On other nodes" rows=${few} columns=${columns} keyOf=${(/** @type {Offer} */ it) => it.hash} />`
      : (text || mayListOthers()) && html`<p class="muted">No further files were found.</p>`}
    ${toggle}
    ${isCut && html`<p class="muted">The list is incomplete. Filter by name to find other files.</p>`}
    ${missing.length > 0 && html`<p class="muted">The files of ${listed(missing.map(nodeName))} could not be listed.</p>`}
    ${!mayListOthers() && html`<${LookupHint} />`}`;
}

export function FileOffers() {
  useEffect(watchPeers, []);
  const { q, state, versions } = fileFilter.value;
  const hasOthers = (machines.value?.length ?? 0) > 1 || peers.value?.some((it) => it.state === 'connected');
  return isInCluster() && hasOthers && state !== 'partial' &&
    html`<${Card} title="On other nodes" className="offers"><${OfferList} text=${q} versions=${versions} /><//>`;
}

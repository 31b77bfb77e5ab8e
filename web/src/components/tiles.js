// The tiles of the overview: nodes, images, files, storage and network.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { count, exact, numberText, rate, size } from '../lib/format.js';
import { nodeCounts, storageUsage } from '../lib/verdict.js';
import { lostAt } from '../state/events.js';
import { useHint } from '../state/loading.js';
import { isConsumer, whyNot } from '../state/login.js';
import { expected } from '../state/nodes.js';
import { node } from '../state/node.js';
import { canCountNodes } from '../state/node_rows.js';
import { hrefOf, units } from '../state/page.js';
import { storage } from '../state/storage.js';
import { nodes } from '../state/topology.js';
import { stats, watchStats } from '../state/transfers.js';
import { ratesOf } from './chart.js';
import { Bar, Icon } from './controls.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { IconName } from './controls.js' */

/**
 * `figure` is missing while it is unknown.
 * @param {{ name: string, page: string, icon: IconName, figure?: string, unit?: string,
 *   children?: ComponentChildren }} props
 */
const Tile = ({ name, page, icon, figure, unit, children }) => html`
  <section class="tile" aria-label=${name}>
    <h2><${Icon} name=${icon} /><a href=${hrefOf(page)}>${name}</a></h2>
    <p class="figure"><strong class="num">${figure ?? '–'}</strong> ${figure && unit}</p>
    <div class="muted">${figure && children}</div>
  </section>`;

function NodesTile() {
  const hasNoCluster = node.value?.cluster.state === 'none';
  const { online, total, sites } = nodeCounts(expected.value ?? [], hasNoCluster ? nodes.value : []);
  return html`
    <${Tile} name="Nodes" page="nodes" icon="nodes" unit="online"
      figure=${canCountNodes.value && !lostAt.value ? `${online} of ${total}` : null}>
      ${total === 1 ? 'No other nodes' : hasNoCluster ? 'No cluster' : sites ? count(sites, 'site') : 'No site labels'}</${Tile}>`;
}

/** @param {{ images: { items: Rest.Image[], total: number } | null }} props */
const ImagesTile = ({ images }) => html`
  <${Tile} name="Images" page="images" icon="images"
    figure=${!images || whyNot('images:read') ? null : numberText(new Set(images.items.map((it) => it.name)).size)}>
    ${count(images?.total ?? 0, 'version')}</${Tile}>`;

/** A consumer has no list of the cluster's files, so it counts what it stores. @param {{ total?: Rest.FileTotal }} props */
function FilesTile({ total }) {
  const list = useHint(async () => (isConsumer.value || whyNot('blobs:read') ? null : call('GET', routes.files('', { local: 'true', limit: 1 }))),
    { on: ['file'], keys: [isConsumer.value] });
  const names = isConsumer.value ? total?.items : list?.names;
  return html`
    <${Tile} name="Files" page="files" icon="folder" figure=${names == null ? null : numberText(names)}>
      ${isConsumer.value || node.value?.cluster.state === 'none' ? 'on this node' : 'in the cluster'}</${Tile}>`;
}

function StorageTile() {
  const s = storage.value;
  const { kept, capacity, isFull } = s ? storageUsage(s) : { kept: 0, capacity: 0, isFull: false };
  return html`
    <${Tile} name="Storage" page="files" icon="disk" figure=${s && size(s.free)} unit="free">
      <div title=${`${exact(kept)} of ${size(capacity)}${s?.quota ? ' (quota)' : ''}`}>
        <${Bar} percent=${(100 * kept) / (capacity || 1)} label="Storage in use" tone=${isFull ? 'bad' : ''} />
      </div>${size(s?.allocated)} stored</${Tile}>`;
}

function NetworkTile() {
  useEffect(watchStats, []);
  const s = stats.value;
  /** The mean of some seconds, because limited transfers arrive in bursts. @param {'in' | 'out'} way */
  const speed = (way) => s && rate(
    ratesOf(s.seconds, way, 5).reduce((/** @type {number} */ sum, it) => sum + (it ?? 0), 0) / 5,
    units.value === 'bits');
  return html`
    <${Tile} name="Network" page="transfers" icon="transfers" figure=${speed('in')} unit="in">
      ${speed('out')} out</${Tile}>`;
}

/** @param {{ images: { items: Rest.Image[], total: number } | null, total?: Rest.FileTotal }} props */
export const Tiles = ({ images, total }) => html`
  <div class="card tiles">
    <${NodesTile} /><${ImagesTile} images=${images} />
    <${FilesTile} total=${total} />
    <${StorageTile} /><${NetworkTile} />
  </div>`;

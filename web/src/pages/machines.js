// The Nodes page: the topology graph, a table, and the details of the selected node.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { duration, exact, numberText, shortHash, size, visible } from '../lib/format.js';
import { curl, routes } from '../api/routes.js';
import { node } from '../state/node.js';
import { go, hrefOf, route } from '../state/page.js';
import { peers, watchDiscovery, watchPeer, watchPeers } from '../state/peers.js';
import {
  graph, links, loadTopology, nodes, picture, topologyProblem, watchTopology,
} from '../state/topology.js';
import { Copied, CopyButton, Fact, ProblemBox } from '../components/controls.js';
import { DiscoveryList } from '../components/discovery.js';
import { Drawer } from '../components/drawer.js';
import { nodeName, nodeState } from '../components/graph_paint.js';
import { LinksTable, NodeLinks } from '../components/links_table.js';
import { MachinesTable, PeerFilter, PeerForm } from '../components/machines_table.js';
import { PeerDetails } from '../components/peer.js';
import { stateWords, TopologyPicture } from '../components/topology_picture.js';
/** @import { GraphNode } from '../lib/graph.js' */
/** @import { OnSelect } from '../components/topology_picture.js' */

/** @type {OnSelect} */
const select = (chosen) => go('machines', chosen?.id);

// ---- node details ----- -----------------------------------------------------

/** @type {(value: number | null, format: (value: number) => string) => string} */
const orUnknown = (value, format) => (value == null ? 'unknown' : format(value));

/**
 * The metadata that a node reports. components/peer.js adds the details of a peer.
 * @param {{ of: GraphNode, isPeer: boolean }} props
 */
const NodeFacts = ({ of, isPeer }) => html`
  <dl class="facts tight">
    ${!isPeer && html`
      <${Fact} name="Id"><${Copied} text=${of.id} what="Node id" /></${Fact}>`}
    <${Fact} name="Version">${visible(of.data.version) || 'unknown'}</${Fact}>
    <${Fact} name="Uptime">${orUnknown(of.data.uptime_s, duration)}</${Fact}>
    <${Fact} name="Files">${orUnknown(of.data.blobs, numberText)}</${Fact}>
    <${Fact} name="Stored"><span title=${exact(of.data.bytes)}>${orUnknown(of.data.bytes, size)}</span></${Fact}>
    <${Fact} name="Free"><span title=${exact(of.data.free)}>${orUnknown(of.data.free, size)}</span></${Fact}>
    ${of.data.site && html`<${Fact} name="Site">${visible(of.data.site)}</${Fact}>`}
  </dl>`;

/** Details of this node, or of a node that is not its peer. @param {{ of: GraphNode }} props */
const NodeHead = ({ of }) => html`
  <div class="card-head"><h2 class="file-name">${nodeName(of)}</h2>
    <span class="state">${stateWords[nodeState(of)] ?? nodeState(of)}</span></div>
  ${of.data.state === 'self' && html`<div class="action-row">
    <a class="button small" href=${hrefOf('node')}>More about this node</a></div>`}`;

function MachineDrawer() {
  const { id } = route.value;
  useEffect(() => (id === node.value?.id ? undefined : watchPeer()), [id]);
  const of = graph.nodes.get(id);
  const isPeer = id !== node.value?.id &&
    (!of || (peers.value ?? []).some((peer) => peer.id === id));
  return html`
    <${Drawer} label="Selected node" closeHref=${hrefOf('machines')}>
      <div class="details" data-id=${id}>
        ${isPeer ? html`<${PeerDetails} />` : of && html`<${NodeHead} of=${of} />`}
        ${of && html`<${NodeFacts} of=${of} isPeer=${isPeer} />`}
        ${of && of.links.length > 0 && html`
          <section><h3>Links</h3>
            <${NodeLinks} node=${of} at=${picture.value} onSelect=${select} /></section>`}
      </div>
    </${Drawer}>`;
}

// ---- the tables -------------------------------------------------------------

/** @typedef {'machines' | 'links' | 'discovery'} TableName */

function Tables() {
  const [shown, setShown] = useState(/** @type {TableName} */ ('machines'));
  useEffect(watchDiscovery, []);
  /** @type {(name: TableName, title: string) => unknown} */
  const tab = (name, title) => html`
    <button type="button" class="button small" aria-pressed=${String(name === shown)}
      onClick=${() => setShown(name)}>${title}</button>`;
  return html`
    <section class="card table-card" aria-label="Table of nodes">
      <div class="card-head">
        <div class="segments" role="group" aria-label="Rows of the table">
          ${tab('machines', 'Nodes')}
          ${tab('links', `Links (${links.value.length})`)}
          ${tab('discovery', 'Discovery')}
        </div>
        <span class="spring"></span>
        ${shown === 'machines' && html`<${PeerFilter} />`}
        <${CopyButton} text=${curl('GET', { machines: routes.peers(), links: routes.topology(),
          discovery: routes.discovery() }[shown])} what="Curl command" label="curl" />
      </div>
      ${shown === 'machines' && html`<${MachinesTable} /><${PeerForm} />`}
      ${shown === 'links' && html`<${LinksTable} onSelect=${select} />`}
      ${shown === 'discovery' && html`<${DiscoveryList} />`}
    </section>`;
}

// ---- the page ---------------------------------------------------------------

export function Nodes() {
  useEffect(watchTopology, []);
  useEffect(watchPeers, []);
  const selected = graph.nodes.get(route.value.id) ?? null;
  return html`
    <main class="page machines-page" id="main" tabindex="-1">
      ${topologyProblem.value && html`
        <${ProblemBox} problem=${topologyProblem.value}
          doing="Loading the topology" onRetry=${loadTopology} />`}
      ${nodes.value.length > 0 && html`
        <section class="card picture-card" aria-labelledby="topology-title">
          <${TopologyPicture} selected=${selected} onSelect=${select} />
        </section>`}
      <${Tables} />
      ${route.value.id && html`<${MachineDrawer} key=${shortHash(route.value.id)} />`}
    </main>`;
}

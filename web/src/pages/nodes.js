// The Nodes page: the topology, the tables, and the details of the selected node.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, visible } from '../lib/format.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { whyNot } from '../state/login.js';
import { hasMemberList, machines } from '../state/nodes.js';
import { node, verdict, watchNode, watchVerdict } from '../state/node.js';
import { clusterState, drainPoll, hasAllRows, rows } from '../state/node_rows.js';
import { hrefOf, route } from '../state/page.js';
import { loadPeers, peers, peersProblem, watchDiscovery, watchPeers } from '../state/peers.js';
import { nodesHref, selectNode } from '../state/subject.js';
import { links, needle, picture, search, watchTopology } from '../state/topology.js';
import { Button, CopyButton, ProblemBox, withText } from '../components/controls.js';
import { DiscoveryList } from '../components/discovery.js';
import { LinksTable, SiteLinks } from '../components/links_table.js';
import { NodeDrawer } from '../components/nodes/nodes_details.js';
import { leave, whyNotPermanent } from '../components/nodes/nodes_drain.js';
import { addNode, ClusterStart } from '../components/nodes/nodes_join.js';
import { MachinesTable, StateFilter } from '../components/nodes/nodes_table.js';
import { Page, Tabs } from '../components/page.js';
import { PeerForm } from '../components/peer_form.js';
import { LiveTopology, MapTools } from '../components/map/map_live.js';

function Discovery() {
  useEffect(watchDiscovery, []);
  return html`<${DiscoveryList} />`;
}

/** @param {unknown[]} list */
const countOf = (list) => (hasAllRows.value ? list.length : undefined);

/** A cluster with a member list keeps non-members in a table of their own. */
function Tables() {
  const { part, id } = route.value;
  // The table stays while the details of one of its nodes are open.
  const [last, setLast] = useState('');
  const hasList = hasMemberList.value;
  const tab = [id ? last : part].find((it) => ['links', 'discovery', hasList && 'peers'].includes(it)) ?? '';
  useEffect(() => setLast(tab), [tab]);

  const others = rows.value.filter((row) => hasList && machines.value && !row.isMember && !row.isOwn);
  const main = rows.value.filter((row) => !others.includes(row));
  const shown = tab ? others : main;
  const isNodes = !tab || tab === 'peers';
  return html`
    <section class="card nodes-card" aria-label="Tables">
      <div class="nodes-tools">
        <${Tabs} label="Tables" current=${nodesHref(tab)} tabs=${[
          { title: hasList ? 'Members' : 'All', href: nodesHref(), count: countOf(main) },
          ...hasList ? [{ title: 'Other peers', href: nodesHref('peers'), count: countOf(others) }] : [],
          { title: 'Links', href: nodesHref('links'), count: picture.value ? links.value.length : undefined },
          { title: 'Discovery', href: nodesHref('discovery') }]} />
        ${tab !== 'discovery' && html`
          <input id="topology-search" class="search" type="search" autocomplete="off" aria-label="Search nodes"
            placeholder="Filter nodes" title="By name, address or label" value=${search.value}
            onInput=${withText((text) => { search.value = text; })} />`}
        ${isNodes && html`<${StateFilter} rows=${shown} />`}
        <${CopyButton} what="Curl command" label="curl" text=${curl('GET', tab === 'links' ? routes.topology()
          : tab === 'discovery' ? routes.discovery() : hasList && !tab ? routes.nodes() : routes.peers())} />
      </div>
      ${isNodes && peersProblem.value && html`
        <${ProblemBox} problem=${peersProblem.value} doing="Loading the nodes" onRetry=${loadPeers} />`}
      ${isNodes && !peers.value && !peersProblem.value && html`<p class="muted">Loading…</p>`}
      ${isNodes && shown.length > 0 && html`<${MachinesTable} rows=${shown} />`}
      ${isNodes && (tab || !hasList) && html`
        ${hasAllRows.value && shown.every((row) => row.isOwn) && html`<p class="muted">${
          tab ? 'This node knows no peers outside its cluster.' : 'No other nodes are known yet.'}</p>`}
        <${PeerForm} />`}
      ${tab === 'links' && html`<${SiteLinks} /><${LinksTable} onSelect=${selectNode} />`}
      ${tab === 'discovery' && html`<${Discovery} />`}
    </section>`;
}

const noMajority = () => verdict.value?.problems.find((it) => it.code === 'no_majority');

function summary() {
  const members = rows.value.filter((row) => row.isMember || (!hasMemberList.value && row.state === 'offline'));
  const offline = members.filter((row) => row.state === 'offline').length;
  if (clusterState.value === 'none') return 'This node is not in a cluster.';
  if (clusterState.value === 'removed')
    return `This node was removed from the cluster ${visible(node.value?.cluster.name)}. It needs a new invitation to rejoin.`;
  return hasAllRows.value && members.length > 0 && `${`Cluster ${visible(node.value?.cluster.name)}`.trim()}: ${
    count(members.length, 'node')}, ${
    [offline && `${offline} offline`, noMajority() && 'no majority'].filter(Boolean).join(', ') || (members.length > 1 ? 'all online' : 'online')}`;
}

/** Other pages link to #/nodes/add. */
function useAddLink() {
  const isWanted = route.value.part === 'add' && clusterState.value;
  useEffect(() => {
    if (!isWanted) return;
    location.replace(hrefOf('nodes'));
    if (whyNot('admin') || whyNotPermanent('') || isWanted === 'none' || isWanted === 'removed') return;
    addNode();
  }, [isWanted]);
}

export function Nodes() {
  useEffect(watchTopology, []);
  useEffect(watchPeers, []);
  useEffect(watchNode, []);
  useEffect(watchVerdict, []);
  useEffect(drainPoll.watch, []);
  useAddLink();
  const state = clusterState.value;
  const problem = noMajority();
  const isOutside = state === 'none' || state === 'removed';
  const actions = state === 'removed'
    ? html`<${Button} scope="admin" doing="Leaving the cluster" onClick=${() => leave(rows.value[0])}>Leave cluster…</${Button}>`
    : state && !isOutside && html`<${Button} kind="primary" icon="plus" scope="admin"
      why=${whyNotPermanent('invite other nodes')} onClick=${addNode}>Add node</${Button}>`;
  return html`
    <${Page} title="Nodes" about=${summary()} actions=${actions} className="machines-page">
      ${problem && html`<p class="problem" role="status">${problem.title}. ${problem.remedy} <code>${problem.command}</code></p>`}
      ${state !== 'removed' && !(isOutside && rows.value.length < 2) && html`
        <section class="card map-card" aria-label="Topology">
          <h2 class="offscreen">Topology</h2><${MapTools} /><${LiveTopology} search=${needle.value} /></section>`}
      ${isOutside && html`<${ClusterStart} />`}
      <${Tables} />
      ${route.value.id && html`<${NodeDrawer} id=${route.value.id} />`}
    </${Page}>`;
}

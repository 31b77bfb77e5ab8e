// The details of one node: its metadata, its drain, the diagnostic tools, and its connection.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { duration, indirectPaths, milliseconds, rate, size, visible } from '../../lib/format.js';
import { advice } from '../../lib/health.js';
import { parseLabels } from '../../lib/input.js';
import { addressOf } from '../../lib/machine.js';
import { asProblem, call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { whyNotForward, whyNotOnConsumer } from '../../state/login.js';
import { hasMemberList, machines, machinesChanged } from '../../state/nodes.js';
import { clusterState, drainPoll, rowOf } from '../../state/node_rows.js';
import { hrefOf, units } from '../../state/page.js';
import { peers, shownPeer, watchPeer, withNames } from '../../state/peers.js';
import { nodesHref, selectNode, shown, subject, titleOf } from '../../state/subject.js';
import { flows, graph, picture } from '../../state/topology.js';
import { Advice, ask, Button, Copied, Fact, Field, FormErrorText } from '../controls.js';
import { Drawer } from '../drawer.js';
import { NodeLinks } from '../links_table.js';
import { FlowList } from '../map/map_notes.js';
import { DrainProgress, memberActions } from './nodes_drain.js';
import { Disk, Labels, NodeState, SubjectState, Version } from './nodes_table.js';
import { peerActions, PeerCharts, PeerFacts } from '../peer.js';
/** @import { FormError, MenuItem } from '../controls.js' */
/** @import { NodeRow } from '../../state/node_rows.js' */

// ---- diagnostics ------------------------------------------------------------

const onlyTests = { isChange: false };

/** @type {(row: NodeRow) => Promise<string>} */
async function testConnection({ id, name, peer }) {
  const r = await call('POST', routes.connectTest(), { peer: id }, {}, onlyTests);
  if (r.received) return `${r.received} of ${r.sent} replies in ${milliseconds(r.rtt_ms)}, ${
    indirectPaths[r.path?.kind ?? ''] ?? 'on a direct path'}.`;
  throw Object.assign(asProblem(new Error(`${name} is not reachable.`)), {
    hint: peer && advice({ ...peer, state: 'failed', last_error: r.error, last_error_code: r.error_code }),
    details: withNames(r.error),
  });
}

/** @type {(row: NodeRow) => Promise<string>} */
async function testBandwidth({ id }) {
  const r = await call('POST', routes.bandwidth(), { peer: id }, {}, onlyTests);
  const inBits = units.value === 'bits';
  return `${rate(r.download_bytes_per_s, inBits)} download, ${rate(r.upload_bytes_per_s, inBits)} upload.`;
}

/** Why requests cannot be forwarded to a node. @type {(row: NodeRow) => string} */
const whyNotMember = ({ name, state, isMember, peer }) => (!isMember && !peer?.member
  ? (clusterState.value === 'none' ? 'This needs a cluster.' : `${name} is not a member of this cluster.`)
  : /offline|failed|banned/.test(state) ? `${name} is offline.` : '');

/** @param {{ row: NodeRow }} props */
function Diagnostics({ row }) {
  const [{ text, error, isBusy }, setResult] =
    useState(/** @type {{ text?: string, error?: FormError, isBusy?: boolean }} */ ({}));
  /** @type {(label: string, running: string, test: (row: NodeRow) => Promise<string>, why?: string) => unknown} */
  const button = (label, running, test, why) => html`
    <${Button} kind="small" scope="node:write" why=${why || (row.isOwn
      ? 'Select another node to test its connection to this one.' : !row.peer && `No address of ${row.name} is known.`)}
      onClick=${async () => {
        if (isBusy) return;
        setResult({ text: running, isBusy: true });
        setResult(await test(row).then((it) => ({ text: it }), (it) => ({ error: asProblem(it) })));
      }}>${label}</${Button}>`;
  return html`
    <section aria-label="Diagnostics"><h3>Diagnostics</h3>
      <div class="action-row">
        ${button('Test connection', 'Testing the connection…', testConnection)}
        ${button('Test bandwidth', 'Measuring for about eight seconds…', testBandwidth, row.isOwn ? '' : whyNotMember(row))}
        <${Button} kind="small" icon="download" scope="node:read" download=${`firn-${row.name}.json`}
          href=${row.isOwn ? routes.diag() : routes.diagOf(row.id)}
          why=${!row.isOwn && (whyNotMember(row) || whyNotForward())}>Diagnostic report</${Button}>
        ${row.isMember && html`<${Button} kind="small" icon="logs" href=${hrefOf('logs', 'of', row.id)}
          why=${!row.isOwn && whyNotForward()}>Log</${Button}>`}
      </div>
      <p role="status" class=${text ? 'note' : 'offscreen'}>${text}</p>
      <${FormErrorText} error=${error} />
    </section>`;
}

// ---- the drawer -------------------------------------------------------------

/** Sends only the labels that have changed. @param {NodeRow} row */
async function changeLabels({ id, name }) {
  const read = async () => (await call('GET', routes.nodes())).items.find((it) => it.id === id)?.labels ?? {};
  const old = await read();
  return ask({
    title: `Labels of ${name}`, confirm: 'Save',
    body: html`<${Field} label="Labels" name="text" placeholder="site=berlin, role=hv"
      defaultValue=${Object.entries(old).map((pair) => pair.join('=')).join(', ')} hint="Labels select the nodes of rollouts and policies." />`,
    run({ text }, _, guard) {
      const wanted = parseLabels(text);
      const changed = Object.keys({ ...old, ...wanted }).filter((key) => old[key] !== wanted[key]);
      /** @param {Record<string, string> | null | undefined} labels */
      const pick = (labels) => Object.fromEntries(changed.map((key) => [key, labels?.[key] ?? null]));
      /** @param {Record<string, string>} labels */
      const describe = (labels) => changed.map((key) => (labels[key] == null ? `no ${key}` : `${key}=${labels[key]}`)).join(', ');
      // The node checks `previous` in place of an ETag.
      return changed.length && guard({ what: `A label of ${name}`, shown: old, read, describe, wanted: describe(wanted),
        write: (__, current) => call('POST', routes.memberLabels(id), { labels: pick(wanted), previous: pick(current) }),
      }).then(machinesChanged);
    },
  });
}

/** The keys keep the focus on a button whose label changes. @param {MenuItem[]} items */
const buttons = (items) => items.map(({ label, run, scope, why }, i) => html`
  <${Button} key=${i} kind="small" scope=${scope} why=${why} onClick=${run}>${label}</${Button}>`);

/** @param {{ row: NodeRow }} props */
function Details({ row }) {
  const { id, name, drawn, isOwn, isMember } = row;
  const isPeer = Boolean(row.peer);
  useEffect(() => (isPeer ? watchPeer() : undefined), [isPeer]);
  useEffect(drainPoll.changed, []);
  const p = isPeer && shownPeer.value?.id === id ? shownPeer.value : null;
  const of = graph.nodes.get(id);
  const remedy = row.peer && (!isMember || /offline|banned/.test(row.state)) && advice(row.peer);
  const isServing = machines.value?.some((m) => m.self && m.id === id);
  return html`
    <div><h2 class="file-name">${name}</h2><${NodeState} row=${row} /></div>
    ${shown.value.statusOf && html`<p><b>${visible(titleOf(subject.value))}</b> <${SubjectState} row=${row} /></p>`}
    ${remedy && html`<div class="problem"><p>${remedy.replace(/^The node/, () => name)}</p>
      <${Advice} of=${{ details: withNames(row.peer?.last_error) }} /></div>`}
    <${DrainProgress} row=${row} />
    <div class="action-row">
      ${isOwn ? html`<${Button} kind="small" href=${hrefOf('node')}>More about this node</${Button}>`
        : isMember && html`<${Button} kind="small" href=${addressOf(isServing ? '' : id, '#/')}
          why=${whyNotMember(row) || whyNotForward()}>Open its dashboard</${Button}>`}
      ${isMember && hasMemberList.value && html`<${Button} kind="small" scope="admin" why=${whyNotOnConsumer()}
        onClick=${() => changeLabels(row)}>Labels…</${Button}>`}
      ${buttons(isMember ? memberActions(row) : row.peer ? peerActions(row.peer) : [])}
    </div>
    <dl class="facts node-facts">
      <${Fact} name="Address">${row.address || '–'}</${Fact}>
      <${Fact} name="Version"><${Version} row=${row} /></${Fact}>
      <${Fact} name="Role">${row.role || '–'}</${Fact}>
      <${Fact} name="Labels"><${Labels} row=${row} /></${Fact}>
      <${Fact} name="Disk"><${Disk} row=${row} /></${Fact}>
      ${drawn?.bytes != null && html`<${Fact} name="Stored">${size(drawn.bytes)}</${Fact}>`}
      ${drawn?.uptime_s != null && drawn.state !== 'lost' && html`
        <${Fact} name="Uptime">${duration(drawn.uptime_s)}</${Fact}>`}
    </dl>
    <${FlowList} title="Transfers" flows=${flows.value.filter((it) => it.from === id || it.to === id)}
      nameOf=${(/** @type {string} */ end) => rowOf(end)?.name} inBits=${units.value === 'bits'} />
    <${Diagnostics} row=${row} />
    ${p && html`<${PeerCharts} p=${p} />`}
    ${of && of.links.length > 0 && html`
      <section><h3>Links</h3><${NodeLinks} node=${of} at=${picture.value} onSelect=${selectNode} /></section>`}
    <details><summary>Technical details</summary>
      <div class="details">
        <${Copied} text=${id} what="Node id" />
        ${p && html`<${PeerFacts} p=${p} />`}
        ${isMember && row.peer && html`<div class="action-row">${buttons(peerActions(row.peer))}</div>`}
      </div>
    </details>`;
}

/** @param {{ id: string }} props */
export function NodeDrawer({ id }) {
  const row = rowOf(id);
  return html`
    <${Drawer} label="Selected node" closeHref=${nodesHref()}>
      <div class="details" data-id=${id}>${row ? html`<${Details} key=${id} row=${row} />`
        : html`<p class="muted">${peers.value && machines.value ? 'No node with this id is known.' : 'Loading…'}</p>`}</div>
    </${Drawer}>`;
}

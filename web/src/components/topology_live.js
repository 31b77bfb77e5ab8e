// The topology with its own loading. A click on a node opens that node on the Nodes page.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { drainPoll } from '../state/node_rows.js';
import { loadTopology, nodes, topologyProblem, watchTopology } from '../state/topology.js';
import { Pending } from './page.js';
import { TopologyPicture } from './topology_picture.js';

/** The caller supplies the surrounding card. @param {{ search?: string }} props */
export function LiveTopology({ search }) {
  useEffect(watchTopology, []);
  useEffect(drainPoll.watch, []);
  const problem = topologyProblem.value;
  return html`
    ${problem && html`<${Pending} of=${{ problem, reload: loadTopology }} what="the topology" />`}
    ${(!problem || nodes.value.length > 0) && html`<${TopologyPicture} search=${search} />`}`;
}

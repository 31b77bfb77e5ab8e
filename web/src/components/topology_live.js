// The topology as a part of another page. It loads its own data, and a click on a node opens
// that node on the Nodes page.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { go } from '../state/page.js';
import { nodes, watchTopology } from '../state/topology.js';
import { TopologyPicture } from './topology_picture.js';

/** Renders nothing until the topology is loaded. The caller supplies the surrounding card. */
export function LiveTopology() {
  useEffect(watchTopology, []);
  return nodes.value.length > 0 && html`<${TopologyPicture} selected=${null}
    onSelect=${(/** @type {{ id: string } | null} */ it) => it && go('machines', it.id)} />`;
}

// The text below a map that has only this node: whether the node is looking for peers, and how to add one.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { peerSearch } from '../../lib/peer_search.js';
import { node } from '../../state/node.js';
import { hrefOf, route } from '../../state/page.js';
import { sources, watchDiscovery } from '../../state/peers.js';
import { Button, CopyButton } from '../controls.js';

export function LoneNode() {
  useEffect(watchDiscovery, []);
  if (!node.value) return null;
  const { isSearching, title, advice, canConnect } = peerSearch(node.value, sources.value);
  const hasCluster = /member|secret/.test(node.value.cluster.state ?? '');
  return html`
    <div class=${`map-lone ${isSearching ? 'searching' : ''}`}>
      <p><strong>${title}</strong></p>
      <p class="muted">${advice}</p>
      ${route.value.page.name !== 'nodes' && html`
        <div class="action-row">
          <${Button} kind="primary" href=${hrefOf('nodes', 'add')}>${hasCluster ? 'Add node' : 'Set up the cluster'}<//>
          ${canConnect && html`
            <${Button} href=${hrefOf('nodes', 'connect')}>Connect to a peer<//>
            <${CopyButton} text=${node.value.ticket} what="Node ticket" label="Copy node ticket" />`}
          <${Button} href=${hrefOf('nodes', 'discovery')}>View discovery<//>
        </div>`}
    </div>`;
}

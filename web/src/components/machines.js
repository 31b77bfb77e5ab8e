// The node menu in the header, and the banner shown while viewing another node.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { shortHash, visible } from '../lib/format.js';
import { addressOf, machine } from '../lib/machine.js';
import { node, nodeProblem } from '../state/node.js';
import { complain } from '../state/page.js';
import { Advice, Menu } from './controls.js';

/** @type {(to: string) => void} */
const show = (to) => location.assign(addressOf(to, location.hash));

/**
 * One entry for each node. Nodes with the same name are distinguished by their ids.
 * @param {Rest.ClusterNode[]} all
 */
const entries = (all) => all.map(({ id, name, self, connected }) => {
  const isUnique = name && all.filter((it) => it.name === name).length === 1;
  return {
    label: visible(name || shortHash(id)) + (isUnique ? '' : ` · ${shortHash(id)}`) +
      (self ? ' (serves this page)' : connected ? '' : ' (offline)'),
    run: () => show(self ? '' : isUnique ? name : id),
  };
});

export function MachineMenu() {
  const [items, setItems] = useState(/** @type {ReturnType<typeof entries>} */ ([]));
  const read = async () => {
    try {
      setItems(entries((await call('GET', routes.nodes())).items));
    } catch (error) {
      complain(error, 'Loading the nodes');
    }
  };
  const name = visible(node.value?.name || machine) || 'this node';
  return html`<${Menu} label=${`${name}: show another node`} face=${name} items=${items}
    onOpen=${read} />`;
}

/** Shows which node the user's changes will affect. */
export function MachineMark() {
  if (!machine) return null;
  const name = visible(node.value?.name || machine);
  const problem = nodeProblem.value;
  const isRefused = problem && problem.status >= 400 && problem.status < 500;
  return html`
    <div class=${`machine-mark ${problem ? 'lost' : ''}`} role="status">
      ${problem
        ? html`<strong>${isRefused ? '' : 'No contact with '}${name}:</strong> ${
          visible(problem.message)}`
        : html`You are viewing another node: <strong>${name}</strong>.`}
      ${' '}<a href=${addressOf('', location.hash)}>Back</a>
      ${problem && html`<${Advice} of=${problem} />`}
    </div>`;
}

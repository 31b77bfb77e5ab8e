// The node menu in the sidebar, and the banner shown while viewing another node.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { shortHash, visible } from '../../lib/format.js';
import { addressOf, machine } from '../../lib/machine.js';
import { whyNotForward } from '../../state/login.js';
import { node, nodeProblem } from '../../state/node.js';
import { complain, hrefOf, route } from '../../state/page.js';
import { Advice, Menu } from '../controls.js';

/** The same page of another node, without a file or document that only this node may have. */
const addressOn = (/** @type {string} */ name) =>
  addressOf(name, route.value.id ? hrefOf(route.value.page.name) : location.hash);

/**
 * One entry for each node. Nodes with the same name are distinguished by their ids.
 * @param {Rest.ClusterNode[]} all
 */
const entries = (all) => [...all].sort((a, b) => Number(b.self) - Number(a.self) ||
  (a.name ?? '').localeCompare(b.name ?? '', 'en', { numeric: true })).map(({ id, name, self, connected }) => {
  const isUnique = name && all.filter((it) => it.name === name).length === 1;
  return {
    label: visible(name || shortHash(id)) + (isUnique ? '' : ` · ${shortHash(id)}`) +
      (self ? ' (serves this page)' : connected ? '' : ' (offline)'),
    why: self ? '' : connected ? whyNotForward() : 'The node is offline.',
    run: () => location.assign(addressOn(self ? '' : isUnique ? name : id)),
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
      ${' '}<a href=${addressOn('')}>Back</a>
      ${problem && html`<${Advice} of=${problem} />`}
    </div>`;
}

// The nodes of a small map, each as a card with its name, state, address and storage.
import { useEffect, useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { cardOf } from '../../lib/map/card_facts.js';
import { shortName } from '../../lib/map/labels.js';
import { placeOf } from '../../lib/map/scene.js';
import { rowOf } from '../../state/node_rows.js';
import { nodesHref } from '../../state/subject.js';
import { stats, transfers, uploadsTo, watchStats, watchUploadsTo } from '../../state/transfers.js';
import { Icon } from '../controls.js';
/** @import { Input } from '../../lib/map/scene.js' */
/** @import { IconName } from '../controls.js' */

// These figures follow map.css.
const leastIconWidth = 212; // a narrower card needs the space for its text
const besideName = 145; // the padding, the icon and the state
const tightPadding = 20;

/**
 * If a name does not fit beside the icon and the state, all cards are tight: the name has the first line to itself.
 * @type {(input: Input) => { isTight: boolean, names: string[] }} in the order of the places
 */
function namesOf({ layout, measure }) {
  const places = [...layout.places.values()];
  const width = places[0].card?.width ?? 0;
  /** @type {(names: string[], fontSize: number, space: number) => boolean} */
  const fit = (names, fontSize, space) => names.every((it) => measure(it, true) * fontSize / 12 <= space);
  let names = places.map((it) => it.name);
  const isTight = width < leastIconWidth || !fit(names, 15, width - besideName);
  for (let most = 40; isTight && most > 4 && !fit(names, 13, width - tightPadding); most--)
    names = places.map((it) => shortName(layout, it.name, most));
  return { isTight, names };
}

/** @type {Record<string, IconName>} */
const icons = { offline: 'offline', complete: 'check', used: 'play', waiting: 'pause', arriving: 'download' };

/**
 * The cards in `raised` stand above the veil of the node in focus, which is `chosen`.
 * @param {{ input: Input, raised?: string[] | null, chosen?: string, onKeyDown: (event: KeyboardEvent) => void }} props
 */
export function NodeCards({ input, raised, chosen, onKeyDown }) {
  const { layout, nodes, flows } = input;
  const { isTight, names } = useMemo(() => namesOf(input), [layout]);
  useEffect(watchStats, []);
  useEffect(watchUploadsTo, []);
  return html`
    <div class="map-cards" role="group" aria-label="Nodes" onKeyDown=${onKeyDown}>${[...layout.places.keys()].map((id, i) => {
      const node = /** @type {NonNullable<ReturnType<typeof nodes.get>>} */ (nodes.get(id));
      const { x, y, card: { width = 0, height = 0 } = {} } = placeOf(layout, id);
      const it = cardOf(node, rowOf(id), { flows, downloads: transfers.value ?? [], uploads: uploadsTo.value ?? [],
        // The links of a column have no space for their totals.
        totals: layout.isColumn ? stats.value?.peers : undefined });
      return html`
        <a key=${id} class=${`map-node node-card ${raised?.includes(id) ? 'raised' : ''} ${id === chosen ? 'chosen' : ''} ${node.isOwn ? 'own' : ''} ${isTight ? 'tight' : ''}`}
          href=${nodesHref(id)} tabindex=${i ? -1 : 0} title=${node.description} data-id=${id} data-kind=${node.kind} data-tone=${node.tone || undefined}
          style=${{ left: `${x - width / 2}px`, top: `${y - height / 2}px`, width: `${width}px`, height: `${height}px`, '--done': `${it.done}%` }}>
          <${Icon} name=${node.tone && node.kind !== 'offline' ? 'warn' : icons[node.kind] ?? 'nodes'} />
          <b>${names[i]}</b><span class="map-state">${it.state}</span>
          <span class="map-address">${it.address}</span>
          <span class="map-origin">${it.origin}</span>
          <span class=${`map-news ${it.isNews ? 'new' : ''}`}>${it.line}</span>
          ${it.used != null && html`<i style=${{ '--done': `${it.used}%` }}></i>`}
          <span class="map-storage">${it.storage}</span></a>`;
    })}</div>`;
}

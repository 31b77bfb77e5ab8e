// The legend of the map. It also names the nodes of each state and mark, because a cell is too small for that.
import { html } from 'htm/preact';
import { byName } from '../lib/format.js';
import { isOffline, nodeName } from '../lib/graph.js';
import { someOf } from '../lib/images.js';
import { marks, statusTones } from '../lib/node_status.js';
import { rowOf } from '../state/node_rows.js';
import { shown } from '../state/subject.js';
import { nodes } from '../state/topology.js';
/** @import { GraphNode } from '../lib/graph.js' */

const mostNames = 10;

/** A line can then break between names, but not at a hyphen in a name. @type {(text: string) => unknown} */
const words = (text) => text.split(' ').map((word) => html`${' '}<bdi>${word}</bdi>`);

/** @type {(sign: unknown, word: string, members: GraphNode[], isNamed?: boolean) => unknown} */
const entry = (sign, word, members, isNamed = true) => members.length > 0 && html`
  <li key=${word}>${sign}<span><b>${members.length} ${word}</b>${
    isNamed && [':', words(someOf(members.map(nodeName).sort(byName), mostNames))]}</span></li>`;

export function Legend() {
  const all = nodes.value;
  const { statusOf } = shown.value;
  const found = all.map((node) => statusOf?.(node.id, isOffline(node)) ??
    (isOffline(node) ? { kind: 'offline', word: 'offline' } : { kind: 'online', word: 'online' }));
  return html`
    <ul class="legend" aria-label="Legend">
      ${[...Object.keys(statusTones), 'online'].map((kind) => entry(html`<span class=${`map-node cell ${kind}`}></span>`,
        found.find((it) => it.kind === kind)?.word ?? '', all.filter((_, i) => found[i].kind === kind), !/online|complete/.test(kind)))}
      ${Object.entries(marks).map(([mark, [letter, tone]]) => {
        const members = all.filter((node) => rowOf(node.id)?.marks.some((it) => it === mark));
        return entry(html`<i class=${tone} aria-hidden="true">${letter}</i>`,
          members.length > 1 && /^[voc]/.test(mark) ? `${mark}s` : mark, members);
      })}
    </ul>`;
}

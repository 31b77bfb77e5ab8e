// The audit log: who changed what, and who was refused.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { failureOf, memberNames, sentenceOf } from '../../lib/audit.js';
import { visible } from '../../lib/format.js';
import { call, hint } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { usePaged } from '../../state/lists.js';
import { whyNotForward } from '../../state/login.js';
import { machines } from '../../state/nodes.js';
import { watchPeers } from '../../state/peers.js';
import { ask, Badge, Button, Fact, Pager, withText } from '../controls.js';
import { FilterField, nodeName, ShippedText, When } from '../lists.js';
import { Card, Empty, Pending, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

const pageSize = 50;

/** The names of the documents and files that these lines refer to, by id. @param {Rest.AuditLine[]} lines */
async function readNames(lines) {
  const hashes = [...new Set(lines.flatMap(({ target }) => /[0-9a-f]{64}/.exec(target ?? '') ?? []))].join();
  if (!hashes) return null;
  const [docs, files] = await Promise.all([call('GET', routes.docs({ limit: 1000 })),
    call('GET', routes.filesHere({ hashes }))]);
  return new Map([...docs.items, ...files.items].map((it) => ['id' in it ? it.id : it.hash, it.name]));
}

/** @param {Rest.AuditLine} line */
const showDetails = (line) => ask({
  title: 'Details', isWide: true,
  body: html`<dl class="facts">${Object.entries(line).map(([name, value]) => html`
    <${Fact} name=${name}>${visible(String(value))}<//>`)}</dl>`,
});

export function Audit() {
  useEffect(watchPeers, []); // the member list does not name former members
  const [filter, setFilter] = useState({ name: '', target: '', refused: '', node: '' });
  /** @type {(key: string) => (text: string) => void} */
  const set = (key) => (text) => setFilter((old) => ({ ...old, [key]: text }));
  const loaded = usePaged(async (cursor) => {
    const page = await call('GET', routes.audit({ limit: pageSize, cursor, ...filter }));
    return { ...page, names: await hint(readNames(page.items)) };
  }, { keys: [filter] });
  const others = whyNotForward() ? [] : machines.value?.filter((it) => !it.self) ?? [];
  const members = memberNames(loaded.data ?? []);
  /** @param {string} id */
  const nameOf = (id) => loaded.page?.names?.get(id) ?? members.get(id) ?? nodeName(id);
  /** @type {Columns<Rest.AuditLine>} */
  const columns = [
    { title: 'Event', className: 'sentence', cell: (line) => html`${visible(sentenceOf(line, nameOf))}${' '}
      ${failureOf(line) && html`<${Badge} tone=${failureOf(line) === 'refused' ? 'bad' : 'warn'}>${failureOf(line)}<//>`}` },
    { title: 'From', className: 'extra', cell: ({ by, address = '' }) =>
      (by === 'member' ? nodeName(address) : address === 'unix' ? 'Unix socket' : visible(address) || '–') },
    { title: 'Time', cell: (line) => html`<${When} time=${line.time} />` },
    { cell: (line) => html`<${Button} kind="small" onClick=${() => showDetails(line)}>Details<//>` },
  ];
  return html`
    <${Card} actions=${html`
      <div class="filters audit-filters" role="search" aria-label="Audit log">
        <${FilterField} id="audit-name" label="User or token" text=${filter.name} onText=${set('name')} />
        <${FilterField} id="audit-target" label="File, image or key" text=${filter.target} onText=${set('target')} />
        <select aria-label="Result" onChange=${withText(set('refused'))}>
          <option value="">All events</option>
          <option value="false">Changes</option>
          <option value="true">Refusals</option>
        </select>
        ${others.length > 0 && html`<select aria-label="Node" onChange=${withText(set('node'))}>
          <option value="">This node</option>
          ${others.map(({ id }) => html`<option key=${id} value=${id}>${nodeName(id)}</option>`)}
        </select>`}
      </div>`}>
      ${loaded.page?.shipped && !loaded.problem && html`<p class="hint"><${ShippedText} of=${loaded.page.shipped} /></p>`}
      ${!loaded.data || loaded.problem ? html`<${Pending} of=${loaded} what="the audit log" />`
        : loaded.data.length ? html`<${Table} label="Audit log" rows=${loaded.data} columns=${columns}
          keyOf=${(/** @type {Rest.AuditLine} */ line) => line.id} />` : html`
          <${Empty} icon="logs" title=${Object.values(filter).some(Boolean) ? 'No events match.' : 'No events yet.'}>
            The audit log records every change on this node, and every refused request.<//>`}
      <${Pager} list=${loaded.list} label="Pages of the audit log" />
    <//>`;
}

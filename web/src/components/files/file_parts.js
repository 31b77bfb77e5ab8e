// Parts that the views of the page Files have in common.
import { html } from 'htm/preact';
import { labelOf } from '../../lib/file_names.js';
import { count, exact, size, visible } from '../../lib/format.js';
import { percentDone } from '../../lib/progress.js';
import { isOwnList, listHref, place } from '../../state/files.js';
import { isConsumer } from '../../state/login.js';
import { complain, hrefOf } from '../../state/page.js';
import { isOver, transfers } from '../../state/transfers.js';
import { Bar, Button, Icon } from '../controls.js';
import { nodeName, When } from '../lists.js';
import { Empty, Pending, Tabs } from '../page.js';

/** @typedef {{ label: string, why: string, run: () => void, danger?: boolean }} Action an item of a Menu */

/** @type {(label: string, doing: string, why: string, run: () => unknown) => Action} */
export const action = (label, doing, why, run) => ({
  label, why, run: () => Promise.resolve().then(run).catch((error) => complain(error, doing)),
});

/** @param {{ of: Action, kind?: string, label?: string }} props */
export const ActionButton = ({ of, kind = 'small', label = of.label }) => html`
  <${Button} kind=${kind} why=${of.why} onClick=${of.run}>${label}<//>`;

/** @param {{ of: Action, name: string }} props */
export const DownloadButton = ({ of, name }) => html`
  <${Button} kind="small download" icon="download" aria-label=${`Download ${name}`} title="Download"
    why=${of.why} onClick=${of.run}><span>Download</span><//>`;

/** @param {{ size: number, actions: Action[], onClear: () => void }} props */
export const Bulk = ({ size: selected, actions, onClear }) => html`
  <div class="bulk" role="toolbar" aria-label="Actions for the selected files">
    <strong>${selected} selected</strong>
    ${actions.map((it) => html`<${ActionButton} of=${it} />`)}
    <span class="spring"></span>
    <${Button} kind="small" onClick=${onClear}>Clear selection<//>
  </div>`;

/** A consumer records no former versions. @param {{ current: number }} props the index of the shown view */
export function Views({ current }) {
  const { prefix } = place.value;
  const tabs = [{ title: 'All files', href: listHref({ prefix }) },
    { title: 'Former versions', href: listHref({ view: 'former', prefix }) }, { title: 'On this node', href: hrefOf('files', 'here') }];
  return html`<${Tabs} label="Views of the files" current=${tabs[current].href} tabs=${tabs.filter((_, i) => i !== 1 || !isConsumer.value)} />`;
}

/** The label and the address of each folder of a path. @type {(path: string, hrefTo: (path: string) => string) => string[][]} */
export const crumbsOf = (path, hrefTo) => path.split('/').filter(Boolean)
  .map((name, i, all) => [labelOf(name), hrefTo(all.slice(0, i + 1).join('/'))]);

/** @type {(prefix: string, view?: string) => string[][]} */
export const prefixCrumbs = (prefix, view) =>
  [['Files', listHref({ view })], ...crumbsOf(prefix, (path) => listHref({ view, prefix: `${path}/` }))];

/** @param {{ crumbs: string[][] }} props */
export const Crumbs = ({ crumbs }) => html`
  <nav class="crumbs" aria-label="Folders">${crumbs.map(([name, href], i) => html`
    ${i > 0 && html`<${Icon} name="right" />`}
    <a href=${href} aria-current=${i === crumbs.length - 1 ? 'location' : undefined}>${name}</a>`)}</nav>`;

/** The size, or the progress while the node fetches the content. @param {{ of: { hash?: string, name: string, size: number | null } }} props */
export function SizeOrProgress({ of }) {
  const fetching = of.hash && transfers.value?.find((t) => !isOver(t) && [t.hash, t.part_of?.hash].includes(of.hash));
  if (!fetching && of.size == null) return html`<span class="muted">not fetched</span>`;
  if (!fetching) return html`<span title=${exact(of.size)}>${size(of.size)}</span>`;
  const done = percentDone(fetching);
  return html`<span class="partial"><a href=${hrefOf('transfers')}>Fetching${done != null && ` ${done}%`}</a>
    <${Bar} percent=${done} label=${`Fetched part of ${visible(of.name)}`} /></span>`;
}

/** @param {Rest.FileEntry} file */
export const writerOf = (file) => visible(file.writer_name) || nodeName(file.writer);

/** "3.40 MiB, written by atlas 2 h ago" @param {{ of: Rest.FileEntry }} props */
export const Version = ({ of }) => html`${size(of.size)}, written by <strong>${writerOf(of)}</strong> <${When} time=${of.time} />`;

/** "a.txt", or "3 files". @type {(titles: string[]) => string} */
export const titleOfAll = (titles) => (titles.length === 1 ? titles[0] : count(titles.length, 'file'));

/** As Pending, for a read of the cluster's list. @param {Parameters<typeof Pending>[0]} props */
export const ListPending = ({ of, what }) => (of.problem?.code !== 'list_unavailable' ? html`<${Pending} of=${of} what=${what} />` : html`
  <div role="alert"><${Empty} icon="offline" title="No other member responds." actions=${isConsumer.value
    ? html`<${Button} href=${hrefOf('files', 'here')}>Show what this node stores<//>`
    : html`<${Button} onClick=${() => { isOwnList.value = true; }}>Show this node’s own list<//>`}>
    This node cannot determine the current files, and keeps trying. See <a href=${hrefOf('nodes')}>Nodes</a>.<//></div>`);

export const OwnListNote = () => isOwnList.value && html`
  <div class="note warn own-list" role="status">
    <p>This is this node’s own list, which may be outdated.</p>
    <${Button} kind="small" onClick=${() => { isOwnList.value = false; }}>Show the cluster’s list<//>
  </div>`;

// A paged list of keys with a filter by prefix, for consistent keys and for documents.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { foldersAbove, foldersOf, isSameKey, keyBase64, keyText } from '../lib/documents.js';
import { visible } from '../lib/format.js';
import { hrefOf } from '../state/page.js';
import { elementsOf, Pager, withText } from './controls.js';
import { Card, Empty, Page, Pending, Tabs } from './page.js';

/** @import { Key } from '../lib/documents.js' */
/** @import { Pager as PagedList } from '../state/loading.js' */

const tabs = [{ title: 'Consistent keys', href: hrefOf('keys') }, { title: 'Locks', href: hrefOf('keys', 'locks') }];

/**
 * The page Keys. `tab` is the address of the current tab.
 * @param {{ tab: string, about: string, actions?: unknown, children?: unknown }} props
 */
export const KeysPage = ({ tab, about, actions, children }) => html`
  <${Page} title="Keys" about=${about} actions=${actions}>
    <${Tabs} label="Kinds of keys" tabs=${tabs} current=${tab} />
    ${children}
  <//>`;

const mostFolders = 30;
const typingMs = 300;

/** @type {Record<string, number>} */
const steps = { ArrowDown: 1, ArrowUp: -1 };

/**
 * The Tab key reaches one key of the list; arrow keys move to the others.
 * @param {KeyboardEvent & { currentTarget: HTMLElement }} event
 */
function moveBetween(event) {
  const step = steps[event.key];
  if (!step) return;
  const all = elementsOf(event.currentTarget, '.key-name');
  const next = all[all.findIndex((it) => it === document.activeElement) + step];
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/** A key's name, which wraps after its slashes. @param {{ of: Key }} props */
export const KeyName = ({ of }) => keyText(of).split(/(?<=\/)/).map((part) => html`${part}<wbr />`);

/** The beginning of a value on one line, or a word for a value that has no text. @param {{ text?: string | null, otherwise: string }} props */
export const Preview = ({ text, otherwise }) => (text == null ? html`<span class="muted">${otherwise}</span>`
  : html`<code>${visible(text.slice(0, 120).replace(/\s+/g, ' '))}</code>`);

/** @typedef {{ prefix: string, onPrefix: (prefix: string) => void }} PrefixProps */

/**
 * The folders above the current prefix, and those below it.
 * @param {PrefixProps & { items: Key[] }} props
 */
function Folders({ items, prefix, onPrefix }) {
  const above = foldersAbove(prefix);
  const below = foldersOf(items, prefix);
  if (above.length === 1 && !below.length) return null;
  /** @param {string} path */
  const last = (path) => visible(path.slice(path.slice(0, -1).lastIndexOf('/') + 1));
  return html`
    <nav class="folders" aria-label="Key prefixes">
      ${above.map((path) => html`
        <button type="button" class="link-button" key=${path}
          aria-current=${path === prefix ? 'true' : undefined}
          onClick=${() => onPrefix(path)}>${path ? last(path) : 'All'}</button>`)}
      ${below.slice(0, mostFolders).map(([path]) => html`
        <button type="button" class="tag folder" key=${path}
          onClick=${() => onPrefix(path)}>${last(path)}</button>`)}
    </nav>`;
}

/**
 * A search field. `onText` runs when typing pauses.
 * @param {{ label: string, value: string, onText: (text: string) => void }} props
 */
export function SearchField({ label, value, onText, ...rest }) {
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  useEffect(() => {
    const timer = typed == null ? 0 : setTimeout(() => {
      onText(typed);
      setTyped(null);
    }, typingMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return html`<input class="search" type="search" aria-label=${label} autocomplete="off"
    spellcheck=${false} value=${typed ?? value} onInput=${withText(setTyped)} ...${rest} />`;
}

/**
 * `columns` follow the key's name. `empty` is shown if there are no keys at all.
 * @template {Key} Item
 * @param {PrefixProps & { list: PagedList<Item>, chosen: Key | null, onChoose: (item: Item) => void,
 *   columns: { title: string, className: string, cell: (item: Item) => unknown }[],
 *   fresh?: Set<string>, title?: string, actions?: unknown, empty: unknown }} props
 */
export function KeyList({ list, prefix, onPrefix, chosen, onChoose, columns, fresh, title, actions, empty }) {
  const items = list.items.value;
  const problem = list.problem.value;
  const at = chosen && items ? items.findIndex((it) => isSameKey(chosen, it)) : -1;
  /** @type {(item: Item, i: number) => unknown} */
  const row = (item, i) => {
    const id = keyBase64(item);
    return html`
      <tr key=${id} data-key=${id} class=${`${i === at ? 'selected' : ''} ${fresh?.has(id) ? 'fresh' : ''}`}>
        <th scope="row"><button type="button" class="link-button key-name"
          aria-pressed=${String(i === at)} tabindex=${i === Math.max(0, at) ? 0 : -1}
          onClick=${() => onChoose(item)}><${KeyName} of=${item} /></button></th>
        ${columns.map(({ className, cell }) => html`<td class=${className}>${cell(item)}</td>`)}
      </tr>`;
  };
  return html`
    <${Card} title=${title} className="keys-card" actions=${html`
      <${SearchField} id="key-prefix" label="Keys that begin with" placeholder="Begins with…"
        value=${prefix} onText=${onPrefix} />${actions}`}>
      ${(problem || !items) && html`<${Pending} of=${{ problem, reload: list.load }} what="the keys" />`}
      ${items && html`<${Folders} items=${items} prefix=${prefix} onPrefix=${onPrefix} />`}
      ${items?.length ? html`
        <div class="table-box keys-box" key=${`${list.number.value} ${prefix}`}>
          <table class="table keys" aria-label="Keys">
            <thead><tr><th scope="col">Key</th>${columns.map((column) => html`
              <th scope="col" class=${column.className}>${column.title}</th>`)}</tr></thead>
            <tbody onKeyDown=${moveBetween}>${items.map(row)}</tbody>
          </table>
        </div>` : items && (prefix ? html`<${Empty} title="No key has this prefix." />` : empty)}
      <${Pager} list=${list} label="Pages of keys" />
    <//>`;
}

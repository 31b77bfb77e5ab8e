// The search field in the header. It matches the names of local files, nodes and documents,
// then files on other nodes. The "/" key focuses it.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { shortHash, visible } from '../lib/format.js';
import { addressOf } from '../lib/machine.js';
import { titleOf } from '../lib/names.js';
import { setFilter } from '../state/blobs.js';
import { node } from '../state/node.js';
import { elementsOf, withText } from './controls.js';

/** @typedef {{ href: string, kind: string, text: string }} Hit */

const mostFiles = 6;
const mostOthers = 4;
const mostMachines = 32; // queried for each search
const pauseMs = 200; // after the last keystroke

/** @type {(list: { id: string, name: string | null }[], text: string, page: string, kind: string) => Hit[]} */
const named = (list, text, page, kind) => list
  .filter((it) => (it.name ?? '').toLowerCase().includes(text) || it.id.startsWith(text))
  .slice(0, mostOthers)
  .map((it) => ({ href: `#/${page}/${it.id}`, kind, text: visible(it.name) || shortHash(it.id) }));

/**
 * @template Item
 * @param {Promise<{ items: Item[] }>} answer
 * @returns {Promise<Item[]>}
 */
const items = (answer) => answer.then((it) => it.items, () => []);

/** @param {string} text */
const filesCalled = (text) => ({ q: text, limit: mostFiles, sort: 'added', order: 'desc' });

/**
 * A list that fails to load is skipped; its own page shows the error.
 * @param {string} text
 * @returns {Promise<Hit[]>}
 */
async function find(text) {
  const low = text.toLowerCase();
  const [files, machines, docs] = await Promise.all([
    items(call('GET', routes.blobs(filesCalled(text)))),
    items(call('GET', routes.nodes())),
    items(call('GET', routes.docs({ limit: 1000 }))),
  ]);
  return [
    ...files.map((b) => ({ href: `#/files/${b.hash}`, kind: 'File', text: titleOf(b) })),
    ...named(machines, low, 'machines', 'Node'), ...named(docs, low, 'docs', 'Document'),
  ];
}

/**
 * Files that exist only on other nodes, as links to the dashboards of those nodes.
 * @param {string} text
 * @param {Hit[]} here
 * @returns {Promise<Hit[]>}
 */
async function findElsewhere(text, here) {
  const others = (await items(call('GET', routes.nodes())))
    .filter((it) => it.connected && it.id !== node.value?.id).slice(0, mostMachines);
  const lists = await Promise.all(others.map(async ({ id, name, self }) =>
    (await items(call('GET', routes.blobsOf(id, filesCalled(text))))).map((b) => ({
      hash: `#/files/${b.hash}`, text: titleOf(b), kind: `File on ${visible(name) || shortHash(id)}`,
      at: self ? '' : id,
    }))));
  const known = new Set(here.map((hit) => hit.href));
  return lists.flat().filter(({ hash }) => !known.has(hash) && known.add(hash))
    .slice(0, mostFiles).map(({ hash, at, ...hit }) => ({ ...hit, href: addressOf(at, hash) }));
}

/** @type {(event: KeyboardEvent) => boolean} */
const isTyping = ({ target }) => target instanceof HTMLElement &&
  (target.isContentEditable || ['INPUT', 'TEXTAREA', 'SELECT'].includes(target.tagName));

/** @param {{ current: HTMLElement | null }} box */
function useSlash(box) {
  useEffect(() => {
    /** @param {KeyboardEvent} event */
    const press = (event) => {
      if (event.key !== '/' || event.ctrlKey || event.metaKey || isTyping(event)) return;
      event.preventDefault();
      elementsOf(box.current, 'input')[0]?.focus();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, []);
}

export function Search() {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const last = useRef(0);
  const [text, setText] = useState('');
  const [hits, setHits] = useState(/** @type {Hit[] | null} */ (null));
  useSlash(box);

  const close = () => {
    last.current++;
    setText('');
    setHits(null);
  };
  const type = withText((value) => {
    const mine = ++last.current;
    setText(value);
    if (!value.trim()) setHits(null);
    else setTimeout(async () => {
      if (mine !== last.current) return;
      const found = await find(value.trim());
      if (mine === last.current) setHits(found);
      const more = await findElsewhere(value.trim(), found);
      if (mine === last.current && more.length) setHits([...found, ...more]);
    }, pauseMs);
  });
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    setFilter({ q: text.trim(), state: '' });
    location.hash = '#/files';
    close();
  };
  /** @param {KeyboardEvent} event */
  const keys = (event) => {
    const all = elementsOf(box.current, 'input, a');
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Escape') {
      close();
      all[0].blur();
    } else if (step && hits) {
      event.preventDefault();
      const at = all.findIndex((it) => it === document.activeElement);
      all[(at + step + all.length) % all.length].focus();
    }
  };
  /** @param {FocusEvent} event */
  const leave = (event) => {
    if (!(event.relatedTarget instanceof Node && box.current?.contains(event.relatedTarget)))
      setHits(null);
  };

  return html`
    <form class="find" role="search" ref=${box} onSubmit=${submit} onKeyDown=${keys}
      onFocusOut=${leave}>
      <label class="offscreen" for="find">Search files, nodes and documents</label>
      <input id="find" type="search" autocomplete="off" placeholder="Search  /" value=${text}
        onInput=${type} />
      ${hits && html`
        <ul class="find-list" aria-label="Search results">
          ${hits.map((hit) => html`
            <li key=${hit.href}><a href=${hit.href} onClick=${close}>
              <span class="find-text">${hit.text}</span>
              <span class="muted">${hit.kind}</span></a></li>`)}
          ${!hits.length && html`<li class="muted">No matches.</li>`}
          ${hits.length >= mostFiles && html`<li class="muted">Press Enter to list all matching files.</li>`}
        </ul>`}
    </form>`;
}

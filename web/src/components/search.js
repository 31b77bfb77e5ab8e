// The search field in the sidebar. It matches the names of nodes, images, files, keys,
// documents, configurations and services, then files on other nodes. The "/" key focuses it.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { shortHash, visible } from '../lib/format.js';
import { holdsText, isEmptyFormer, titleOf } from '../lib/names.js';
import { setFilter } from '../state/blobs.js';
import { isOlderNode, node } from '../state/node.js';
import { findOffers, mayListOthers } from '../state/offers.js';
import { hrefOf } from '../state/page.js';
import { elementsOf, withText } from './controls.js';
import { nodeName } from './lists.js';
/** @import { Page, Path, Query } from '../api/routes.js' */

/** `filter` is for the list of files. @typedef {{ href: string, kind: string, text: string, filter?: string }} Hit */

const mostHits = 5; // of each kind
const mostKeys = 200; // searched for a part of their name; the others match by their prefix
const pauseMs = 200; // after the last keystroke

/**
 * A list that fails to load is skipped; its own page shows the error.
 * @template Item
 * @param {Promise<{ items: Item[] }>} answer
 * @returns {Promise<Item[]>}
 */
const items = (answer) => answer.then((it) => it.items, () => []);

/**
 * The distinct names that contain `low`, in a list that released nodes lack.
 * @type {(list: (filter: Query) => Path<Page<{ name: string }>>, low: string) => Promise<string[]>}
 */
async function namesIn(list, low) {
  const all = isOlderNode() ? [] : await items(call('GET', list({ limit: 1000 })));
  return [...new Set(all.map((it) => it.name))].filter((name) => name.toLowerCase().includes(low));
}

/** @param {string} text */
const filesCalled = (text) => ({ q: text, limit: mostHits, sort: 'added', order: 'desc' });

/** @type {(text: string) => Promise<Hit[]>} */
async function find(text) {
  const low = text.toLowerCase();
  const hasKeys = node.value?.cluster?.state === 'member';
  const [machines, images, files, docs, configs, services, ...keys] = await Promise.all([
    items(call('GET', routes.nodes())),
    items(call('GET', routes.images({ q: text }))),
    items(call('GET', /** @type {typeof routes.files} */ (
      isOlderNode() ? routes.blobs : routes.files)(filesCalled(text)))),
    items(call('GET', routes.docs({ limit: 1000 }))),
    namesIn(routes.knownConfigurations, low),
    namesIn(routes.services, low),
    ...(hasKeys ? [{ prefix: text, limit: mostHits }, { limit: mostKeys }] : [])
      .map((filter) => items(call('GET', routes.kvList(filter)))),
  ]);
  /** @type {(list: { id: string, name: string | null }[], page: string, kind: string) => Hit[]} */
  const named = (list, page, kind) => list
    .filter((it) => it.name?.toLowerCase().includes(low) || (low.length > 5 && it.id.startsWith(low)))
    .map((it) => ({ href: hrefOf(page, it.id), kind, text: visible(it.name) || shortHash(it.id) }));
  return [
    named(machines, 'nodes', 'Node'),
    [...new Set(images.map((it) => it.name))]
      .map((name) => ({ href: hrefOf('images', name), kind: 'Image', text: name })),
    files.filter((it) => !holdsText(it)).map((it) => ({ href: hrefOf('files', it.hash),
      kind: it.kind === 'folder' ? 'Folder' : 'File', text: titleOf(it) })),
    [...new Set(keys.flat().map((it) => it.key))].filter((key) => key.toLowerCase().includes(low))
      .map((key) => ({ href: hrefOf('keys', 'key', key), kind: 'Key', text: visible(key) })),
    named(docs.filter((it) => !isEmptyFormer(it)), 'docs', 'Document'),
    configs.map((name) => ({ href: hrefOf('configurations', name), kind: 'Configuration', text: name })),
    services.map((name) => ({ href: hrefOf('services', name), kind: 'Service', text: name })),
  ].flatMap((hits) => hits.slice(0, mostHits));
}

/**
 * Files that exist only on other nodes. A hit leads to the list of files, which can fetch it.
 * @param {string} text
 * @param {Hit[]} here
 * @returns {Promise<Hit[]>}
 */
async function findElsewhere(text, here) {
  const offers = await findOffers(text).then((it) => it.offers, () => []);
  return offers.filter(({ hash }) => !here.some((hit) => hit.href === hrefOf('files', hash))).slice(0, mostHits)
    .map((it) => ({ href: hrefOf('files'), filter: text, text: titleOf(it),
      kind: `${it.kind === 'folder' ? 'Folder' : 'File'} on ${nodeName(it.holders[0])}` }));
}

/** @type {(event: KeyboardEvent) => boolean} */
const isTyping = ({ target }) => target instanceof HTMLElement &&
  target.matches('input:not([type=checkbox]), textarea, select');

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
  /** @param {Pick<Hit, 'filter'>} hit */
  const follow = ({ filter }) => {
    if (filter) setFilter({ q: filter, state: '' });
    close();
  };
  const type = withText((value) => {
    const mine = ++last.current;
    setText(value);
    if (!value.trim()) setHits(null);
    else setTimeout(async () => {
      if (mine !== last.current) return;
      const found = await find(value.trim());
      if (mine === last.current) setHits(found.length ? found : null);
      const more = await findElsewhere(value.trim(), found);
      if (mine === last.current && (more.length || !found.length)) setHits([...found, ...more]);
    }, pauseMs);
  });
  /** Enter opens the first result. @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    const mine = last.current;
    const [first] = text.trim() ? await find(text.trim()) : [];
    const hit = first ?? (text.trim() && (await findElsewhere(text.trim(), []))[0]);
    if (!hit || mine !== last.current) return;
    follow(hit);
    location.assign(hit.href);
  };
  /** @param {KeyboardEvent} event */
  const keys = (event) => {
    const all = elementsOf(box.current, 'input, a');
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Escape' && text) {
      event.stopPropagation(); // a drawer stays open
      close();
      all[0].focus();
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
      <label class="offscreen" for="find">Search nodes, images, files, keys, configurations and services</label>
      <input id="find" type="search" autocomplete="off" placeholder="Search  /" value=${text}
        onInput=${type} />
      ${hits && html`
        <ul class="find-list" aria-label="Search results">
          ${hits.map((hit) => html`
            <li><a href=${hit.href} onClick=${() => follow(hit)}>
              <span class="find-text">${hit.text}</span>
              <span class="muted">${hit.kind}</span></a></li>`)}
          ${!hits.length && html`<li class="muted">No matches.</li>`}
          ${!hits.length && !mayListOthers() && html`
            <li class="muted">To find a file of another node, enter its complete name.</li>`}
          ${hits.filter((hit) => /^F\w+$/.test(hit.kind)).length >= mostHits && html`
            <li><a href=${hrefOf('files')} onClick=${() => follow({ filter: text.trim() })}>All matching files…</a></li>`}
        </ul>`}
    </form>`;
}

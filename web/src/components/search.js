// The search field in the sidebar. It matches the names of nodes, images, files, keys,
// documents, configurations and services, then files on other nodes. The "/" key focuses it.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call, find, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { shortHash, visible } from '../lib/format.js';
import { holdsText, isEmptyFormer, titleOf } from '../lib/names.js';
import { setFilter } from '../state/blobs.js';
import { isInCluster, node } from '../state/node.js';
import { findOffers, mayListOthers } from '../state/offers.js';
import { hrefOf } from '../state/page.js';
import { elementsOf, withText } from './controls.js';
import { nodeName } from './lists.js';
/** @import { Page, Path, Query } from '../api/routes.js' */

/** `filter` is for the list of files. @typedef {{ href: string, kind: string, text: string, filter?: string }} Hit */

const mostHits = 5; // of each kind
const mostKeys = 200; // searched for a part of their name; the others match by their prefix
const pauseMs = 200; // after the last keystroke

/** @param {string} text */
const filesCalled = (text) => ({ q: text, limit: mostHits, sort: 'added', order: 'desc' });

/** `isComplete` is false if a list has failed to load. @typedef {{ hits: Hit[], isComplete: boolean }} Found */

/** @type {(text: string) => Promise<Found>} */
async function searchHere(text) {
  const low = text.toLowerCase();
  let isComplete = true;
  /** @type {<Item>(request: Promise<{ items: Item[] }>) => Promise<Item[]>} */
  const items = async (request) => {
    const list = await hint(find(request, 'scope_missing', 'no_cluster'));
    isComplete &&= list !== undefined;
    return list?.items ?? [];
  };
  /** The distinct names that match.
   * @type {(list: (filter: Query) => Path<Page<{ name: string }>>) => Promise<string[]>} */
  const namesIn = async (list) => [...new Set((await items(call('GET', list({ limit: 1000 })))).map((it) => it.name))]
    .filter((name) => name.toLowerCase().includes(low));
  const hasKeys = node.value?.cluster.state === 'member';
  const [machines, images, files, docs, configs, services, ...keys] = await Promise.all([
    items(call('GET', routes.nodes())),
    items(call('GET', routes.images({ q: text }))),
    items(call('GET', routes.files(filesCalled(text)))),
    items(call('GET', routes.docs({ limit: 1000 }))),
    namesIn(routes.knownConfigurations),
    namesIn(routes.services),
    ...(hasKeys ? [{ prefix: text, limit: mostHits }, { limit: mostKeys }] : [])
      .map((filter) => items(call('GET', routes.kvList(filter)))),
  ]);
  /** @type {(list: { id: string, name: string | null }[], page: string, kind: string) => Hit[]} */
  const named = (list, page, kind) => list
    .filter((it) => it.name?.toLowerCase().includes(low) || (low.length > 5 && it.id.startsWith(low)))
    .map((it) => ({ href: hrefOf(page, it.id), kind, text: visible(it.name) || shortHash(it.id) }));
  const hits = [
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
  ].flatMap((some) => some.slice(0, mostHits));
  return { hits, isComplete };
}

/**
 * Adds the files that exist only on other nodes. Such a hit leads to the list of files, which can fetch it.
 * @type {(text: string, here: Found) => Promise<Found>}
 */
async function searchElsewhere(text, { hits, isComplete }) {
  const found = await hint(findOffers(text));
  const more = (found?.offers ?? []).filter(({ hash }) => !hits.some((hit) => hit.href === hrefOf('files', hash))).slice(0, mostHits)
    .map((it) => ({ href: hrefOf('files'), filter: text, text: titleOf(it),
      kind: `${it.kind === 'folder' ? 'Folder' : 'File'} on ${nodeName(it.holders[0])}` }));
  return { hits: [...hits, ...more], isComplete: isComplete && Boolean(found) };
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
  const [found, setFound] = useState(/** @type {Found | null} */ (null));
  const hits = found?.hits;
  useSlash(box);

  const close = () => {
    last.current++;
    setText('');
    setFound(null);
  };
  /** @param {Pick<Hit, 'filter'>} hit */
  const follow = ({ filter }) => {
    if (filter) setFilter({ q: filter, state: '' });
    close();
  };
  const type = withText((value) => {
    const mine = ++last.current;
    setText(value);
    if (!value.trim()) setFound(null);
    else setTimeout(async () => {
      if (mine !== last.current) return;
      const here = await searchHere(value.trim());
      if (mine === last.current) setFound(here.hits.length ? here : null);
      const all = await searchElsewhere(value.trim(), here);
      if (mine === last.current && (all.hits.length > here.hits.length || !here.hits.length)) setFound(all);
    }, pauseMs);
  });
  /** Enter opens the first result. @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    const mine = last.current;
    if (!text.trim()) return;
    const here = await searchHere(text.trim());
    const [hit] = (here.hits.length ? here : await searchElsewhere(text.trim(), here)).hits;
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
      setFound(null);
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
          ${!found.isComplete ? html`<li class="muted">Some lists could not be searched.</li>`
            : !hits.length && html`<li class="muted">No matches.</li>`}
          ${!hits.length && isInCluster() && !mayListOthers() && html`
            <li class="muted">To find a file of another node, enter its complete name.</li>`}
          ${hits.filter((hit) => /^F\w+$/.test(hit.kind)).length >= mostHits && html`
            <li><a href=${hrefOf('files')} onClick=${() => follow({ filter: text.trim() })}>All matching files…</a></li>`}
        </ul>`}
    </form>`;
}

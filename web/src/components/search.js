// The search field in the sidebar. It matches the names of pages, nodes, images, files, keys,
// documents, configurations, services and settings, and leads from a request id to the logs. The "/" key focuses it.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { call, find, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { fileHref, nameBytes } from '../lib/file_names.js';
import { shortHash, visible } from '../lib/format.js';
import { holdsText, isSystemDoc, titleOf } from '../lib/names.js';
import { listHref, readFiles } from '../state/files.js';
import { ownPrefix } from '../state/keys.js';
import { node } from '../state/node.js';
import { allPages, hrefOf } from '../state/page.js';
import { elementsOf, withText } from './controls.js';
/** @import { Page, Path, Query } from '../api/routes.js' */

/** @typedef {{ href: string, kind: string, text: string }} Hit */

const mostHits = 5; // of each kind
const mostKeys = 200; // searched for a part of their name; the others match by their prefix
const pauseMs = 200; // after the last keystroke
const requestId = /^[0-9a-f]{6}-\d+$/;

/** @param {string} text */
const wordsOf = (text) => text.toLowerCase().split(/[\s._]+/);

/** Whether each word of `query` begins a word of `name`. @type {(name: string, query: string) => boolean} */
const hasWords = (name, query) => wordsOf(query).every((start) => wordsOf(name).some((word) => word.startsWith(start)));

/** The first keys apart from Firn's own, which can fill whole pages. */
async function readFirstKeys() {
  /** @type {Rest.Key[]} */
  const items = [];
  for (let cursor = /** @type {string | null} */ (''); cursor !== null && items.length < mostKeys;) {
    const page = await call('GET', routes.kvList({ cursor, limit: mostKeys }));
    items.push(...page.items.filter(({ key }) => !key.startsWith(ownPrefix)));
    cursor = page.next;
  }
  return { items };
}

/** `isComplete` is false if a list has failed to load. @typedef {{ hits: Hit[], isComplete: boolean }} Found */

/** @type {(text: string) => Promise<Found>} */
async function search(text) {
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
  const [imageName, imageWord = ''] = text.split(':');
  const hasKeys = node.value?.cluster.state === 'member';
  const [machines, images, files, blobs, docs, configs, services, settings, ...keys] = await Promise.all([
    items(call('GET', routes.nodes())),
    items(call('GET', routes.images({ q: imageName }))),
    items(readFiles('', { q: text, limit: mostHits })),
    items(call('GET', routes.filesHere({ q: text, limit: mostHits, sort: 'added', order: 'desc' }))),
    items(call('GET', routes.docs({ limit: 1000 }))),
    namesIn(routes.knownConfigurations),
    namesIn(routes.services),
    items(call('GET', routes.config())),
    ...(hasKeys ? [call('GET', routes.kvList({ prefix: text, limit: mostHits })), readFirstKeys()] : []).map(items),
  ]);
  /** @type {(list: { id: string, name: string | null }[], page: string, kind: string) => Hit[]} */
  const named = (list, page, kind) => list
    .filter((it) => it.name?.toLowerCase().includes(low) || (low.length > 5 && it.id.startsWith(low)))
    .map((it) => ({ href: hrefOf(page, it.id), kind, text: visible(it.name) || shortHash(it.id) }));
  const hits = [
    requestId.test(low) ? [{ href: hrefOf('logs', low), kind: 'Request in Logs', text: low }] : [],
    allPages.filter(({ title }) => hasWords(title, low))
      .map(({ name, title }) => ({ href: hrefOf(name), kind: 'Page', text: title })),
    named(machines, 'nodes', 'Node'),
    [...new Set(images.filter((it) => [it.version, ...it.channels].some((word) => word.startsWith(imageWord))).map((it) => it.name))]
      .map((name) => ({ href: hrefOf('images', name), kind: 'Image', text: name })),
    files.map((it) => ({ href: fileHref(nameBytes(it)), kind: it.kind === 'folder' ? 'Folder' : 'File', text: visible(it.name) })),
    blobs.filter((it) => !holdsText(it) && !files.some(({ hash }) => hash === it.hash))
      .map((it) => ({ href: hrefOf('files', it.hash), kind: 'On this node', text: titleOf(it) })),
    [...new Set(keys.flat().map((it) => it.key))]
      .filter((key) => key.toLowerCase().includes(low) && (!key.startsWith(ownPrefix) || text.startsWith(ownPrefix)))
      .map((key) => ({ href: hrefOf('keys', 'key', key), kind: 'Key', text: visible(key) })),
    named(docs.filter((it) => !isSystemDoc(it)), 'docs', 'Document'),
    configs.map((name) => ({ href: hrefOf('configurations', name), kind: 'Configuration', text: name })),
    services.map((name) => ({ href: hrefOf('services', name), kind: 'Service', text: name })),
    settings.filter(({ name }) => hasWords(name, low))
      .map(({ name }) => ({ href: hrefOf('settings', name), kind: 'Setting', text: name })),
  ].flatMap((some) => some.slice(0, mostHits));
  return { hits, isComplete };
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
  const type = withText((value) => {
    const mine = ++last.current;
    setText(value);
    if (!value.trim()) setFound(null);
    else setTimeout(async () => {
      if (mine !== last.current) return;
      const all = await search(value.trim());
      if (mine === last.current) setFound(all);
    }, pauseMs);
  });
  /** Enter opens the first result. @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    const mine = last.current;
    if (!text.trim()) return;
    const [hit] = (await search(text.trim())).hits;
    if (!hit || mine !== last.current) return;
    close();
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
      <label class="offscreen" for="find">Search nodes, images, files, keys, pages, settings and request ids</label>
      <input id="find" type="search" autocomplete="off" placeholder="Search  /" value=${text}
        onInput=${type} />
      ${hits && html`
        <ul class="find-list" aria-label="Search results">
          ${hits.map((hit) => html`
            <li><a href=${hit.href} onClick=${close}>
              <span class="find-text">${hit.text}</span>
              <span class="muted">${hit.kind}</span></a></li>`)}
          ${!found.isComplete ? html`<li class="muted">Some lists could not be searched.</li>`
            : !hits.length && html`<li class="muted">No matches.</li>`}
          ${hits.filter((hit) => /^F\w+$/.test(hit.kind)).length >= mostHits && html`
            <li><a href=${listHref({ q: text.trim() })} onClick=${close}>All matching files…</a></li>`}
        </ul>`}
    </form>`;
}

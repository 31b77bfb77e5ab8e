// The difference between two revisions of a configuration.
import { structuredPatch } from 'diff';
import { useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { currentOf } from '../lib/configs.js';
import { byteString, changesOf, contentOf, rowsOf } from '../lib/diff.js';
import { keyText } from '../lib/documents.js';
import { count, size, visible } from '../lib/format.js';
import { callAll, callBytes } from '../api/client.js';
import { routes } from '../api/routes.js';
import { pager } from '../state/loading.js';
import { go } from '../state/page.js';
import { Badge, Field, Pager, withText } from './controls.js';
import { Card, Empty, Pending } from './page.js';
/** @import { Change } from '../lib/diff.js' */

/** @typedef {Change & { rows?: ReturnType<typeof rowsOf>, note?: string }} Compared */

const mostBytes = 2 ** 19; // of a file that is compared
const mostEdits = 1000; // lines; bounds the search, because any publisher chooses the input
const pageLength = 10;

/** The path "." stands for the folder itself, or for a single file.
 * @type {(name: string, of?: Rest.Revision) => Promise<Rest.CollectionEntry[]>} */
async function readEntries(name, of) {
  if (!of) return [];
  const { revision, kind, mode } = of;
  const entries = await callAll((filter) => routes.configContent(name, { revision, ...filter }));
  return kind === 'file' ? [{ ...entries[0], path: '.', mode }] : [{ path: '.', kind, mode }, ...entries];
}

/** An empty range names the line before it. @type {(start: number, length: number) => string} */
const rangeText = (start, length) => `${length ? start : start - 1},${length}`;

/**
 * The lines of the hunks that `diff -u` would print, or undefined if the texts differ too much. A new or
 * removed file needs no search.
 * @type {(before: string, after: string) => string[] | undefined}
 */
const unifiedDiff = (before, after) =>
  structuredPatch('', '', before, after, '', '', { context: 3, maxEditLength: before && after ? mostEdits : Infinity })
    ?.hunks.flatMap((it) => [`@@ -${rangeText(it.oldStart, it.oldLines)} +${rangeText(it.newStart, it.newLines)} @@`, ...it.lines]);

/** @type {(name: string, change: Change, revisions: (Rest.Revision | undefined)[]) => Promise<Compared>} */
async function compare(name, change, revisions) {
  const entries = [change.before, change.after];
  if (change.before?.hash === change.after?.hash) return change;
  if (entries.some((it) => Number(it?.size) > mostBytes)) return { ...change, note: 'The file is too large to compare.' };
  const [before, after] = await Promise.all(entries.map(async (it, i) => (it?.hash && it.size !== 0
    ? byteString((await callBytes(routes.configBlob(name, it.hash, { revision: revisions[i]?.revision }), mostBytes)).bytes) : '')));
  if ((before + after).includes('\0')) return { ...change, note: 'Binary files are not compared.' };
  const lines = unifiedDiff(before, after);
  const rows = rowsOf(lines ?? []);
  return { ...change, rows, note: rows.length === lines?.length ? ''
    : 'The difference is too large to show completely. Download both revisions to compare them.' };
}

/** HTML would hide a space that is repeated, or at either end of a name. @type {typeof keyText} */
const pathText = (path) => keyText(path).replace(/(?<![^/ ]) | (?![^/])/g, '\\u{20}');

/** @param {Rest.CollectionEntry} it */
const entryText = (it) => (it.kind === 'link' ? `link to ${pathText({ key: it.target, key_b64: it.target_b64 })}`
  : `${it.kind} ${it.mode}${it.hash ? `, ${size(it.size)}` : ''}`);

/** @type {Record<string, string>} the element of a row, by its sign */
const rowTags = { '+': 'ins', '-': 'del', ' ': 'span' };

/** @param {Compared & { name: string }} props */
function FileChange({ name, path, before, after, rows, note }) {
  const { path: key, path_b64: encoded } = { ...before, ...after };
  return html`
    <${Card} className="diff" title=${path === '.' ? name : pathText({ key, key_b64: encoded })} actions=${html`
      <span class="muted">${[...new Set([before, after].flatMap((it) => (it ? entryText(it) : [])))].join(' → ')}</span>
      <${Badge} tone=${before ? after ? 'busy' : 'bad' : 'good'}>${!before ? 'added' : !after ? 'removed'
        : contentOf(before) === contentOf(after) ? 'mode changed' : 'changed'}<//>`}>
      ${rows?.[0] && html`<pre>${rows.map(({ sign, parts }) => html`<${rowTags[sign] ?? 'i'}>${sign}${
        parts.map((part, i) => (i % 2 ? html`<mark>${part}</mark>` : part))}<//>`)}</pre>`}
      ${note && html`<p class="note">${note}</p>`}
    <//>`;
}

/**
 * `numbers` is [TO] or [FROM, TO], from the address. TO is the newest revision by default, and FROM
 * the one that was current when TO was published; "0" stands for no content.
 * @param {{ name: string, revisions: Rest.Revision[], numbers: string[] }} props
 */
export function ConfigDiff({ name, revisions, numbers }) {
  const [to = `${revisions[0].revision}`, from = `${currentOf(revisions, Number(to))?.revision ?? 0}`] = numbers.toReversed();
  const pair = [from, to].map((number) => revisions.find((it) => `${it.revision}` === number));
  const isKnown = Boolean(pair[1] && (pair[0] || from === '0'));
  // Revisions never change, so they are read once.
  const { list, read } = useMemo(() => {
    /** @type {{ changes?: Change[] }} */
    const cache = {};
    const paged = pager(async (cursor) => {
      const all = cache.changes ??= changesOf(await readEntries(name, pair[0]), await readEntries(name, pair[1]));
      const end = Number(cursor) + pageLength;
      return { items: await Promise.all(all.slice(end - pageLength, end).map((it) => compare(name, it, pair))),
        next: end < all.length ? `${end}` : null };
    });
    if (isKnown) paged.load();
    return { list: paged, read: cache };
  }, [from, to, isKnown]);
  const items = list.items.value;
  const problem = list.problem.value;
  const options = revisions.map((it) => [`${it.revision}`, `Revision ${it.revision}${
    it === currentOf(revisions) ? ' (current)' : ''}${it.message ? `: ${visible(it.message)}` : ''}`]);
  return html`
    <${Card}>
      <div class="image-fields">
        <${Field} label="From" options=${[...options, ['0', 'No content']]} value=${from}
          onChange=${withText((number) => go('configurations', name, 'diff', number, to))} />
        <${Field} label="To" options=${options} value=${to}
          onChange=${withText((number) => go('configurations', name, 'diff', from, number))} /></div>
      ${!isKnown ? html`<${Empty} title="No revision has this number.">It may have been deleted.<//>`
        : read.changes && items && !problem ? html`<p role="status">${count(read.changes.length, 'path differs', 'paths differ')}.</p>`
          : html`<${Pending} of=${{ problem, reload: list.load }} what="the content" />`}
      <${Pager} list=${list} label="Changed paths" pages=${Math.ceil((read.changes?.length ?? 0) / pageLength)} />
    <//>
    ${!problem && items?.map((it) => html`<${FileChange} key=${it.path} name=${name} ...${it} />`)}`;
}

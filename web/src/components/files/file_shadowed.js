// Files that an older tag of the same name hides, and the offer to move those tags.
import { html } from 'htm/preact';
import { count, visible } from '../../lib/format.js';
import { call, callVersion, find } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { fileEvents } from '../../state/blobs.js';
import { changeEach, edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { say } from '../../state/page.js';
import { ask, Button, ProblemBox } from '../controls.js';
import { Choices } from '../lists.js';

/** @typedef {Rest.File & { name: string }} Shadowed the name is that of the tag */
/** @typedef {Shadowed & { version: string }} Move `version` is the ETag of the tag */

const query = { versions: 'shadowed', limit: 100 };

/**
 * The tags are read before the list. A tag that moves earlier is then no longer listed, and one that moves
 * later fails its condition.
 * @type {(shown: Rest.File[]) => Promise<Move[]>}
 */
async function planMoves(shown) {
  const versions = new Map(await Promise.all(shown.map(async ({ name }) => /** @type {const} */ (
    [name, (await find(callVersion('GET', routes.tag(name ?? '')), 'tag_not_found'))?.version]))));
  const { items } = await call('GET', routes.files(query));
  return /** @type {Move[]} */ (items.map((file) => ({ ...file, version: versions.get(file.name) })).filter((it) => it.version));
}

/** @param {Move[]} moves */
async function moveTags(moves) {
  /** @type {string[]} */
  const changed = [];
  await changeEach(moves, 'moved', async ({ name, hash, format, version }) => {
    const path = routes.tag(name);
    // After a failed condition, an earlier attempt may already have moved the tag.
    const tag = await find(call('PUT', path, { hash, format }, { 'If-Match': version }), 'precondition_failed') ??
      await find(call('GET', path), 'tag_not_found');
    if (tag?.hash !== hash) changed.push(visible(name));
  }, ({ name }) => visible(name));
  if (changed.length) throw new Error(`These tags have changed in the meantime, and were not moved: ${changed.join(', ')}.`);
  say(`${count(moves.length, 'tag')} moved`);
}

/** @param {Rest.File[]} shown */
async function offerMoves(shown) {
  const moves = await edit(planMoves(shown));
  const isOne = moves.length === 1;
  if (!moves.length) throw new Error('The tags have changed in the meantime, and no longer hide these files.');
  await ask({
    title: isOne ? `Move the tag ${visible(moves[0].name)}?` : 'Move these tags?', confirm: 'Move',
    body: html`
      ${!isOne && html`<${Choices} legend="Tags" name="tag"
        choices=${moves.map(({ hash, name }) => ({ value: hash, text: visible(name), isOn: true }))} />`}
      <p>Downloads by name then get the newer file. The old content stays on this node, but becomes a cached file if only
        the tag kept it.</p>`,
    run: (_, form) => edit(moveTags(moves.filter(({ hash }) => isOne || form.getAll('tag').includes(hash)))),
  });
}

export function ShadowedFiles() {
  const { data: page, problem, reload } = useLoad(() => call('GET', routes.files(query)), { on: fileEvents, everyMs: 30_000 });
  if (problem && !page) return html`<${ProblemBox} problem=${problem} doing="Checking the tags" onRetry=${reload} />`;
  if (!page?.not_current) return null;
  const { items, not_current: total } = page;
  const names = html`<strong>${items.slice(0, 3).map((it) => visible(it.name)).join(', ')}</strong>`;
  return html`
    <div class="note warn shadowed" role="status">
      <p>${total > 1 ? 'Older tags hide newer uploads' : 'An older tag hides a newer upload'} of ${names}${
        total > 3 && ` and ${total - 3} more`}. Downloads by name still get the old content.</p>
      <${Button} kind="small" scope="blobs:write" doing="Moving the tag" onClick=${() => offerMoves(items)}>
        ${total > 1 ? 'Move tags…' : 'Move tag…'}<//>
    </div>`;
}

// Images and their versions: the desired number of replicas, and the nodes that hold them.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, count, exact, onDisk, shortHash, size, visible } from '../lib/format.js';
import { asProblem, call } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import { now } from '../state/node.js';
import { complain, hrefOf, say } from '../state/page.js';
import { poll } from '../state/loading.js';
import { ask, copy, CopyButton, Icon, Menu, ProblemBox, withText } from '../components/controls.js';
import { sendFiles } from '../components/file_actions.js';
import { FilesTabs } from './files.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { MenuItem } from '../components/controls.js' */

// ---- state ------- -----------------------------------------------------------

const mostImages = 1000;

/** @type {Signal<Rest.Image[] | null>} */
const images = signal(null); // null until loaded
const isCut = signal(false);
/** @type {Signal<Problem | null>} */
const imagesProblem = signal(null);
const search = signal('');

/** By "name/version", for the expanded images. @type {Signal<Map<string, Rest.Placement>>} */
const placements = signal(new Map());

/** @param {Rest.Image} im */
const keyOf = (im) => `${im.name}/${im.version}`;

async function readImages() {
  try {
    const page = await call('GET', routes.images({ limit: mostImages, q: search.value }));
    images.value = page.items;
    isCut.value = page.next != null;
    imagesProblem.value = null;
  } catch (error) {
    imagesProblem.value = asProblem(error);
  }
}

const polled = poll(readImages, 5000);

/** @param {Rest.Image[]} versions */
async function readPlacements(versions) {
  const read = await Promise.all(versions.map((im) =>
    call('GET', routes.placement(im.name, im.version)).then(
      (it) => /** @type {const} */ ([keyOf(im), it]), () => null)));
  const next = new Map(placements.value);
  for (const it of read) if (it) next.set(...it);
  placements.value = next;
}

// ---- actions ----------------------------------------------------------------

/** @type {(doing: string, work: () => Promise<unknown>) => Promise<void>} */
async function attempt(doing, work) {
  try {
    await work();
  } catch (error) {
    complain(error, doing);
  }
  polled.now();
}

/** @param {Rest.Image} im */
async function setReplicas(im) {
  const of = placements.value.get(keyOf(im));
  const form = await ask({
    title: `Replicas of ${im.name} ${im.version}`,
    confirm: 'Save',
    body: html`
      <p>The cluster places the replicas automatically. By default, it replaces a replica after
        its node has been offline for ten minutes.</p>
      <div class="field"><label for="copies">Number of replicas, “all”, or “auto” to follow usage</label>
        <input id="copies" name="copies" type="text" autocomplete="off"
          placeholder="no fixed number" value=${of?.replicas ?? ''} autofocus /></div>
      <div class="field"><label for="copies-site">Only on nodes with the label</label>
        <input id="copies-site" name="where" type="text" autocomplete="off"
          placeholder="any, or site=berlin"
          value=${Object.entries(of?.where ?? {}).map((pair) => pair.join('=')).join(', ')} /></div>`,
  });
  if (!form) return;
  const path = routes.placement(im.name, im.version);
  const wanted = form.copies.trim();
  await attempt('Changing the replicas', async () => {
    if (!wanted) return call('DELETE', of?.replicas === 'auto' ? `${path}?auto=true` : path);
    const where = Object.fromEntries(form.where.split(',').filter((pair) => pair.includes('='))
      .map((pair) => [pair.slice(0, pair.indexOf('=')).trim(), pair.slice(pair.indexOf('=') + 1).trim()]));
    return call('PUT', path, {
      ...wanted === 'auto' && of?.auto,
      replicas: wanted === 'all' || wanted === 'auto' ? wanted : Number(wanted),
      where: Object.keys(where).length ? where : null,
    });
  });
  await readPlacements([im]);
}

/** @param {Rest.Image} im */
async function setChannel(im) {
  const form = await ask({
    title: `Set a channel for ${im.name} ${im.version}`, confirm: 'Save',
    body: html`
      <p>A channel is a name for one version. You can move it to another version later.</p>
      <div class="field"><label for="channel">Channel</label>
        <input id="channel" name="channel" type="text" required autocomplete="off"
          placeholder="stable" autofocus /></div>`,
  });
  if (form) await attempt('Changing the channel', () =>
    call('PUT', routes.image(im.name, form.channel.trim()), { version: im.version }));
}

/** @param {Rest.Image} im */
async function deleteVersion(im) {
  const readers = await call('GET', routes.image(im.name, im.version)).then(
    (it) => (it.readers ?? []).filter((reader) => reader.hash === im.hash), () => []);
  const form = await ask({
    title: `Delete ${im.name} ${im.version}?`, confirm: 'Delete', danger: true,
    body: html`<p>The version is removed on all nodes. Each node deletes the file when it needs
      space.</p>
      ${readers.length > 0 && html`<p><strong>This version may be in use.</strong> A VM or another
        program read it in the last day on ${
          readers.map((it) => visible(it.name ?? '') || shortHash(it.node)).join(', ')}. Its disk
        stays readable until a day after the latest read.</p>`}`,
  });
  if (form) await attempt('Deleting', async () => {
    await call('DELETE', routes.image(im.name, im.version, { hash: im.conflict ? im.hash : null }));
    say(`${im.name} ${im.version} was deleted`);
  });
}

/** @type {(im: Rest.Image) => MenuItem[]} */
const actionsOf = (im) => [
  { label: 'Replicas…', run: () => setReplicas(im) },
  { label: 'Prefetch on…', run: () => sendFiles([{ ...im, format: 'raw', names: [keyOf(im)] }], 'cache') },
  { label: 'Channel…', run: () => setChannel(im) },
  {
    label: 'Copy the address of the disk',
    run: () => copy(new URL(routes.imageDisk(im.name, im.version, im.hash), location.href).href,
      'Address'),
  },
  { label: 'Delete…', danger: true, run: () => deleteVersion(im) },
];

// ---- versions × machines ----------------------------------------------------

/** @type {Record<Rest.Placement['items'][number]['state'], [string, string]>} mark and words */
const marks = {
  kept: ['●', 'has a replica'], wanted: ['◐', 'is assigned a replica'],
  surplus: ['○', 'has a surplus replica'], none: ['', 'has no replica'],
};

/** @param {{ versions: Rest.Image[] }} props */
function Matrix({ versions }) {
  useEffect(() => {
    readPlacements(versions);
  }, [images.value]);
  /** @type {Map<string, string>} */
  const machines = new Map();
  for (const im of versions)
    for (const it of placements.value.get(keyOf(im))?.items ?? [])
      machines.set(it.node, visible(it.name) || shortHash(it.node));
  const columns = [...machines].sort((a, b) => (a[1] < b[1] ? -1 : 1));
  return html`
    <div class="matrix-box" tabindex="0" role="region" aria-label="Replicas on each node">
      <table class="table matrix">
        <thead><tr><th scope="col">Version</th><th scope="col" class="num">Size</th>
          <th scope="col" class="num">Replicas</th>
          ${columns.map(([id, name]) => html`<th scope="col" key=${id} class="matrix-name">
            <a href=${hrefOf('machines', id)}>${name}</a></th>`)}
          <th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
        <tbody>${versions.map((im) => {
          const of = placements.value.get(keyOf(im));
          const kept = (of?.items ?? []).filter((it) => it.connected && /kept|surplus/.test(it.state)).length;
          return html`
            <tr key=${im.hash + im.version}>
              <th scope="row"><a href=${hrefOf('files', im.hash)}>${im.version}</a>
                ${im.channels.map((name) => html` <span class="state busy">${name}</span>`)}
                ${im.conflict && html` <span class="state bad" title="Two nodes added this version with different content">conflict</span>`}
                <span class="sub muted">${ago(im.added, now.value)}</span></th>
              <td class="num" title=${exact(im.size)}>${size(im.size)}
                <div class="muted">${onDisk(im.size, im.allocated_size)}</div></td>
              <td class="num">${kept}${of?.replicas === 'auto' ? ` (auto, at least ${of.wanted})`
                : of?.replicas != null && ` of ${of.wanted}`}</td>
              ${columns.map(([id, name]) => {
                const it = of?.items.find((one) => one.node === id);
                const [mark, words] = it && it.state !== 'none' && !it.connected ? ['×', 'is offline']
                  : marks[it?.state ?? 'none'];
                return html`<td key=${id} class="matrix-cell" title=${`${name}: ${it?.reason ?? words}`}>
                  <span aria-hidden="true">${mark}</span>
                  <span class="offscreen">${words}</span></td>`;
              })}
              <td class="cell-menu"><${Menu} label=${`More for ${keyOf(im)}`} items=${actionsOf(im)} /></td>
            </tr>`;
        })}</tbody>
      </table>
    </div>`;
}

/** @param {{ name: string, versions: Rest.Image[], isFirst: boolean }} props */
function ImageOf({ name, versions, isFirst }) {
  const [isOpen, setOpen] = useState(isFirst);
  const last = versions[versions.length - 1];
  return html`
    <li class="image">
      <button type="button" class="fold-button" aria-expanded=${String(isOpen)}
        onClick=${() => setOpen(!isOpen)}>
        <${Icon} name=${isOpen ? 'down' : 'right'} /><strong class="cut">${name}</strong>
        <span class="muted">${count(versions.length, 'version')}, latest: ${last.version}${
          last.os && ` · ${last.os}`}${last.arch && ` ${last.arch}`} · ${last.format}</span></button>
      ${last.description && html`<p class="muted">${visible(last.description)}</p>`}
      ${isOpen && html`<${Matrix} versions=${[...versions].reverse()} />`}
    </li>`;
}

// ---- the page ---------------------------------------------------------------

let typing = 0;
const typeText = withText((text) => {
  clearTimeout(typing);
  search.value = text.trim();
  typing = setTimeout(polled.now, 300);
});

function ImageList() {
  const list = images.value;
  if (imagesProblem.value && !list)
    return html`<${ProblemBox} problem=${imagesProblem.value} doing="Loading the images"
      onRetry=${polled.now} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  if (!list.length)
    return html`
      <div class="empty">
        <p><strong>${search.value ? 'No images match.' : 'No images yet.'}</strong></p>
        <p>An image is a file with a name, versions and replicas, such as the disk of a VM.
        A VM can boot from an image before the download is complete.</p>
        <p><code>firn images add debian:12 disk.qcow2</code></p>
      </div>`;
  /** @type {Map<string, Rest.Image[]>} */
  const byName = new Map();
  for (const im of list) byName.set(im.name, [...byName.get(im.name) ?? [], im]);
  return html`
    <ul class="images">${[...byName].map(([name, versions], i) => html`
      <${ImageOf} key=${name} name=${name} versions=${versions} isFirst=${i === 0} />`)}</ul>
    ${isCut.value && html`<p class="muted">More images exist. Filter by name to find them.</p>`}`;
}

export function Images() {
  useEffect(polled.watch, []);
  return html`
    <main class="page" id="main" tabindex="-1">
      <section class="card" aria-labelledby="images-title">
        <div class="card-head">
          <h2 class="offscreen" id="images-title">Images</h2>
          <${FilesTabs} />
          <div class="filters"><label class="offscreen" for="image-text">Filter by name</label>
            <input id="image-text" type="search" placeholder="Filter by name" autocomplete="off"
              value=${search.value} onInput=${typeText} /></div>
          <span class="spring"></span>
          <${CopyButton} text=${curl('GET', routes.images())} what="Curl command" label="curl" />
        </div>
        <${ImageList} />
      </section>
    </main>`;
}

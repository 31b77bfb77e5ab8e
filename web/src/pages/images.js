// The list of images, with the replicas of the most notable version. An address with a name shows
// that image instead.
import { useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, size } from '../lib/format.js';
import { descriptionOf, latestOf, missingOf } from '../lib/images.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { hrefOf, route } from '../state/page.js';
import { Button, Command, CopyButton, withText } from '../components/controls.js';
import { addImage, Additions, useAdditions } from '../components/images/image_add.js';
import { ImagePage, replicaBadge, useImages, usersText } from '../components/images/image_page.js';
import { Replicas } from '../components/images/image_replicas.js';
import { Card, Empty, Page, Pending, Table, useFocusAfterLink } from '../components/page.js';
import { Rules } from '../components/rollouts.js';

/** @typedef {{ latest: Rest.Image, versions: Rest.Image[] }} Row */

/** A version that is being rolled out, or else one that lacks replicas. @param {Rest.Image[]} versions */
const notableOf = (versions) => versions.findLast((im) => im.replicas?.fetching) ?? versions.findLast(missingOf);

/** @param {Row} row */
function replicasOf({ latest, versions }) {
  const im = versions.findLast((it) => it.replicas?.unreadable) ?? versions.findLast(missingOf) ?? notableOf(versions) ?? latest;
  return html`${replicaBadge(im)}${im !== latest && html` <a href=${hrefOf('images', im.name, im.version)}>${im.version}</a>`}`;
}

/** @type {{ title: string, cell: (row: Row) => unknown }[]} */
const columns = [
  { title: 'Image', cell: ({ latest, versions }) => html`<a href=${hrefOf('images', latest.name)}>${latest.name}</a>
    <span class="sub muted">${descriptionOf(latest, versions)}</span>` },
  { title: 'Latest', cell: ({ latest, versions }) => html`<span class="wrap">${latest.version}</span>
    ${versions.length > 1 && html` <span class="muted">(${count(versions.length, 'version')})</span>`}` },
  { title: 'Channels', cell: ({ versions }) => html`<span class="image-tags">${versions.some((im) => im.channels.length)
    ? versions.flatMap((im) => im.channels.map((name) => html`<span class="tag">${name} → ${im.version}</span>`)) : '–'}</span>` },
  { title: 'Size', cell: ({ latest }) => size(latest.size) },
  { title: 'Replicas', cell: replicasOf },
  { title: 'In use on', cell: ({ versions }) => usersText(versions) },
];

function ImageList() {
  const [text, setText] = useState('');
  const query = useRef('');
  query.current = text.trim();
  const loaded = useImages(async () => {
    const q = query.current;
    const { items, next } = await call('GET', routes.images({ limit: 1000, q }));
    const im = notableOf(items) ?? items.toSorted((a, b) => (a.added < b.added ? -1 : 1)).at(-1);
    return { versions: items, next, q, im, of: im && await call('GET', routes.placement(im.name, im.version)) };
  }, query.current);
  const additions = useAdditions(loaded.data?.versions ?? []);
  /** @type {Map<string, Rest.Image[]>} */
  const byName = new Map();
  for (const im of loaded.data?.versions ?? []) byName.set(im.name, [...byName.get(im.name) ?? [], im]);
  const rows = [...byName.values()].map((versions) => ({ versions, latest: latestOf(versions) }));
  return html`
    <${Page} title="Images" about="Disks of VMs, with versions and replicas. All members of a cluster have the same list." actions=${html`
      <${CopyButton} text=${curl('GET', routes.images())} what="Curl command" label="curl" />
      <${Button} kind="primary" icon="plus" scope="images:write" onClick=${() => addImage()}>Add image<//>`}>
      <${Additions} list=${additions} />
      <${Card} className="image-list" actions=${(rows.length > 0 || text || loaded.data?.q) && html`
        <input type="search" aria-label="Filter by name" placeholder="Filter by name" value=${text} onInput=${withText(setText)} />`}>
        ${(!loaded.data || loaded.problem) && html`<${Pending} of=${loaded} what="the images" />`}
        ${rows.length ? html`<${Table} label="Images" columns=${columns} rows=${rows} keyOf=${(/** @type {Row} */ row) => row.latest.name} />`
          : loaded.data && (loaded.data.q ? html`<${Empty} title="No images match." />` : html`
            <${Empty} icon="images" title="No images yet." actions=${html`<${Command} text="firn images add debian:12 disk.qcow2" />`}>
              Choose “Add image” to upload a disk or to import one from a URL. A VM on any node can then boot from it.<//>`)}
        ${loaded.data?.next && html`<p class="muted">More images exist. Filter by name to find them.</p>`}
      <//>
      <${Rules} />
      ${loaded.data?.of && html`<${Replicas} im=${loaded.data.im} of=${loaded.data.of} />`}
    <//>`;
}

export function Images() {
  const [name, word] = route.value.parts;
  useFocusAfterLink(name);
  return name ? html`<${ImagePage} key=${name} name=${name} word=${word} />` : html`<${ImageList} />`;
}

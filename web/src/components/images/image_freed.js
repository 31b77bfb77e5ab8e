// The disk space that deleting versions of an image would free.
import { html } from 'htm/preact';
import { freedText, refOf } from '../../lib/images.js';
import { call, callAll } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { inTurn } from '../../state/images.js';
import { useLoad } from '../../state/loading.js';

const mostVersions = 20; // each needs a request
const unknown = 'The space that deleting frees is unknown.';

/** @param {{ name: string, versions: string[] }} props */
export function Freed({ name, versions }) {
  const { data, problem } = useLoad(() => inTurn(async () => {
    // A version of any image may have the same content.
    const all = await callAll(routes.images);
    const doomed = all.filter((im) => im.name === name && versions.includes(im.version));
    /** @type {Record<string, Rest.Placement['items']>} */
    const places = {};
    const alike = all.filter(({ hash }) => doomed.some((it) => it.hash === hash));
    if (alike.length > mostVersions) return unknown;
    for (const im of alike)
      places[refOf(im)] = (await call('GET', routes.placement(im.name, im.version))).items;
    return freedText(doomed, all, places);
  }), { on: ['image', 'replicas'], everyMs: 60_000, keys: [`${name}:${versions}`] });
  return html`<span>${problem ? unknown : data ?? 'Loading…'}</span>`;
}

// The disk space that deleting versions of an image would free.
import { html } from 'htm/preact';
import { freedText, refOf } from '../../lib/images.js';
import { call, callAll } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { inTurn } from '../../state/images.js';
import { useLoad } from '../../state/loading.js';

/** @param {{ name: string, versions: string[] }} props */
export function Freed({ name, versions }) {
  const { data, problem } = useLoad(() => inTurn(async () => {
    // A version of any image may have the same content.
    const all = await callAll(routes.images);
    const doomed = all.filter((im) => im.name === name && versions.includes(im.version));
    /** @type {Record<string, Rest.Placement['items']>} */
    const places = {};
    for (const im of all.filter(({ hash }) => doomed.some((it) => it.hash === hash)))
      places[refOf(im)] = (await call('GET', routes.placement(im.name, im.version))).items;
    return freedText(doomed, all, places);
  }), { on: ['image', 'replicas'], keys: [`${name}:${versions}`] });
  return html`<span>${problem ? 'The space that deleting frees is unknown.' : data ?? 'Loading…'}</span>`;
}

// The images that this browser uploads, and the imports that it has started. Both continue while
// another page is shown.
import { signal } from '@preact/signals';
import { asProblem, call, callAll, hint } from '../api/client.js';
import { uploadImage } from '../api/resumable.js';
import { routes } from '../api/routes.js';
import { refOf } from '../lib/images.js';
import { whyNot } from './login.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Pause } from '../api/resumable.js' */

/** @typedef {{ name: string, version: string, description?: string, replicas?: number | string,
 *   rules?: Pick<Rest.Placement, 'where' | 'spread'> }} NewImage */
/** @typedef {{ image: NewImage, file: File, done: number, abort: () => void,
 *   pause?: Pause, problem?: Problem }} ImageUpload */

/** By "NAME:VERSION". @type {Signal<Record<string, ImageUpload>>} */
export const imageUploads = signal({});

/** The ids of transfers. Their failures are shown until dismissed. @type {Signal<string[]>} */
export const ownImports = signal([]);

/** Increases when this browser has changed an image. */
export const imageChanges = signal(0);

/**
 * Waits for a change of images, and then makes the page reload them.
 * @type {<Result>(work: Promise<Result>) => Promise<Result>}
 */
export const changeImages = (work) => work.finally(() => imageChanges.value++);

/**
 * The versions that the overview and the map need, and the number of all versions. The old versions of a
 * large catalogue are omitted.
 * @returns {Promise<{ items: Rest.Image[], total: number }>}
 */
export async function readNotableImages() {
  if (whyNot('images:read')) return { items: [], total: 0 };
  const first = await call('GET', routes.images());
  if (first.next === null) return { items: first.items, total: first.items.length };
  const page = await call('GET', routes.images({ brief: 'true', limit: 1000 }));
  const items = [...page.items, ...await callAll((filter) => routes.images({ brief: 'true', ...filter }), page.next)];
  return { items, total: page.total ?? items.length };
}

/** @type {Promise<unknown>} */
let turn = Promise.resolve();

/**
 * Runs `work` after the earlier calls. Reads and deletions take turns, so that the page does not
 * request the placement of a version that it has just deleted.
 * @type {<Result>(work: () => Promise<Result>) => Promise<Result>}
 */
export function inTurn(work) {
  const result = turn.then(work);
  turn = hint(result); // the caller gets the error
  return result;
}

/** Stops an upload, or dismisses one that has failed. @param {string} ref */
export function dropUpload(ref) {
  const { [ref]: dropped, ...rest } = imageUploads.value;
  imageUploads.value = rest;
  dropped?.abort();
}

/** @type {(image: NewImage, file: File) => Promise<void>} */
export async function startUpload(image, file) {
  const { name, version, description, replicas, rules } = image;
  const ref = refOf(image);
  /** @param {Partial<ImageUpload>} values */
  const update = (values) => {
    const upload = imageUploads.value[ref];
    if (upload?.abort === abort) imageUploads.value = { ...imageUploads.value, [ref]: { ...upload, ...values } };
  };
  const place = async () => replicas && call('PUT', routes.placement(name, version), { replicas, ...rules }).catch((error) => {
    throw Object.assign(error, { message: `${ref} was added, but its replicas are not confirmed. ${error.message}` });
  });
  const { done, abort } = uploadImage(name, version, { description }, file,
    (bytes, pause) => update({ done: bytes, pause }));
  imageUploads.value = { ...imageUploads.value, [ref]: { image, file, done: 0, abort } };
  try {
    await changeImages(done.then(place));
    dropUpload(ref);
  } catch (error) {
    update({ problem: asProblem(error) });
  }
}

// Closing the page would stop uploads, so the browser asks first.
addEventListener('beforeunload', (event) => {
  if (Object.values(imageUploads.value).some((it) => !it.problem)) event.preventDefault();
});

// Failed transfers: why they failed, and whether a failed import still matters.
import { visible } from './format.js';
import { withUnits } from './problems.js';

/** @type {Record<string, string>} by the code of a failure */
const reasons = {
  not_found: 'no node has the file, or shares it with this node', timeout: 'no node with the file responded',
  unreachable: 'no node with the file is reachable', no_space: 'the disk or store.quota is full',
  mismatch: 'the received data was corrupt',
};
const longest = 100; // maximum length of a reason

/**
 * Why a transfer failed, in a few words. The Transfers page shows the full error.
 * The codes of an import refer to its origin, not to nodes.
 * @type {(t: Rest.Transfer) => string}
 */
export function reasonOf({ error, import: origin }) {
  const text = (!origin && reasons[error?.code ?? '']) || withUnits(visible(error?.detail)).split(';')[0];
  return text.length > longest ? `${text.slice(0, longest)}…` : text || 'no reason was given';
}

/**
 * True if the failed import of an image was repeated, perhaps from another URL, or if the version was added in another way.
 * @type {(t: Rest.Transfer, known: { transfers: Rest.Transfer[] | null, images: Rest.Image[] }) => boolean}
 */
export const isSuperseded = (t, { transfers, images }) => Boolean(
  transfers?.some((later) => later.created > t.created && later.import?.image === t.import?.image) ||
  images.some((im) => `${im.name}:${im.version}` === t.import?.image && im.added > t.created));

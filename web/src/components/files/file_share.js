// Creates, shows and revokes the share of a file or folder.
import { html } from 'htm/preact';
import { generate } from 'lean-qr/nano';
import { titleOf } from '../../lib/names.js';
import { isEndless, readersText, timeText } from '../../lib/share.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { edit } from '../../state/lists.js';
import { say } from '../../state/page.js';
import { ask, Command, confirmLoss, Copied, copy, Field } from '../controls.js';
import { lifetimes } from '../lists.js';
/** @import { Share } from '../../lib/share.js' */

/** `listedAs` is its name in the cluster's list, as a byte string; deleting that name revokes the share.
 * @typedef {Rest.File & { listedAs?: string }} Shareable */

/**
 * A ticket that carries the name of the file. Only a request with `expires` (seconds) creates a
 * share.
 * @type {(file: Shareable, expires?: string) => Promise<Share>}
 */
export const ticketFor = ({ hash, format, listedAs }, expires) => call('GET', routes.blobTicket(hash,
  { named: 'true', sequence: format === 'hash_seq' ? 'true' : '', expires, open: expires ? '' : 'false' }, listedAs),
undefined, {}, { isChange: Boolean(expires) });

const quiet = 4; // width of the quiet zone that the QR standard requires

/** @param {{ text: string }} props */
function QrCode({ text }) {
  const code = generate(text);
  let path = '';
  for (let y = 0; y < code.size; y++)
    for (let x = 0; x < code.size; x++)
      if (code.get(x, y)) path += `M${x} ${y}h1v1h-1z`;
  const side = code.size + 2 * quiet;
  return html`
    <svg class="qr" viewBox=${`${-quiet} ${-quiet} ${side} ${side}`} role="img"
      aria-label="The ticket as a QR code"><path d=${path} /></svg>`;
}

/** @param {{ share: Share }} props */
export const Ticket = ({ share }) => html`
  <p>${readersText(share)}</p>
  <${Copied} text=${share.ticket} what="Ticket" />
  <details><summary>As a QR code</summary><${QrCode} text=${share.ticket} /></details>`;

/** @param {Shareable} file */
export async function shareFile(file) {
  const present = await ticketFor(file);
  // A node that is open to all nodes has no shares, so there is no expiry to choose.
  if (present.readers === 'anyone') return copy(present.ticket, 'Ticket', readersText(present));
  return ask({
    title: `Share ${titleOf(file)}`, confirm: 'Create share',
    body: html`
      <p>Anyone with the ticket can download this ${file.kind} until the share expires or is revoked.</p>
      <${Field} label="Expires after" name="expires" options=${lifetimes} defaultValue="604800"
        hint=${present.readers === 'ticket' && `${readersText(present)} To end that share earlier, revoke it first.`} />`,
    async run({ expires }) {
      const share = await edit(ticketFor(file, expires));
      ask({
        title: `${titleOf(file)} is shared`, isWide: true,
        body: html`
          <${Ticket} share=${share} />
          <p>The recipient runs:</p>
          <${Command} text=${`firn get ${share.ticket}`} />`,
      });
    },
  });
}

/** `id` is the hash of a file or the id of a document. @type {(id: string, title: string) => Promise<unknown>} */
export async function revokeShare(id, title) {
  const read = async () => (await call('GET', routes.shares())).items.find((it) => it.id === id)?.expires;
  const shown = await read();
  return confirmLoss({
    title: `Revoke the share of ${title}?`, confirm: 'Revoke share',
    lost: 'Its tickets stop working, and running downloads end. Recipients keep what they have downloaded.',
    async run(_, __, guard) {
      /** Without a share, the node explains that it may belong to a folder. @param {Record<string, string>} [condition] */
      const write = (condition) => call('DELETE', routes.share(id), undefined, condition);
      await edit(shown ? guard({ what: 'The share', shown, read, etagOf: (expires) => `"${expires}"`, wanted: '', write,
        describe: (expires) => (isEndless(expires) ? 'Never expires' : `Expires on ${timeText(expires)}`) }) : write());
      say(`The share of ${title} was revoked`);
    },
  });
}

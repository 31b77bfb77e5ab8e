// The details of one file.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { generate } from 'lean-qr/nano';
import { ago, exact, onDisk, shortHash, size, visible } from '../lib/format.js';
import { machine } from '../lib/machine.js';
import { readersText, shareText } from '../lib/share.js';
import { curl } from '../api/routes.js';
import { contentsOf } from '../state/collections.js';
import {
  canRevoke, fileHolders, fileProblem, fileShare, loadFile, shownFile, watchFile,
} from '../state/file.js';
import { now } from '../state/node.js';
import { hrefOf, route } from '../state/page.js';
import { nameOf } from '../state/peers.js';
import { Copied, CopyButton, Fact, Icon, ProblemBox } from './controls.js';
import { Drawer } from './drawer.js';
import {
  deleteFiles, downloadName, downloadPath, isComplete, nameOfFile, removeTag, revokeShare,
  sendFiles, shareFile, tagFiles, verifyFile,
} from './file_actions.js';

/** @typedef {{ file: Rest.BlobStatus }} FileProps */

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

/** @param {FileProps} props */
function Sharing({ file }) {
  const share = fileShare.value;
  return html`
    <section aria-labelledby="share-title">
      <h3 id="share-title">Share</h3>
      ${share?.expires || share?.readers === 'anyone' ? html`
        <p class="muted">${machine ? shareText(share) : readersText(share)}</p>
        <${Copied} text=${share.ticket} what="Ticket" />
        <details><summary>As a QR code</summary><${QrCode} text=${share.ticket} /></details>
        ${share.expires && !machine && canRevoke.value && html`
          <p><button type="button" class="button small" onClick=${() => revokeShare(file)}>Revoke</button></p>`}`
      : html`
        <p class="muted">A share lets anyone with its ticket download this file for a week.</p>
        <p><button type="button" class="button small" onClick=${() => shareFile(file)}>Share</button></p>`}
    </section>`;
}

const Holders = () => html`
  <section aria-labelledby="holders-title">
    <h3 id="holders-title">Also on</h3>
    ${!fileHolders.value ? html`<p class="muted">Loading…</p>`
      : !fileHolders.value.length ? html`<p class="muted">No other node has this file.</p>`
        : html`<ul class="holder-list">${fileHolders.value.map((h) => html`
            <li key=${h.peer}><a href=${hrefOf('machines', h.peer)}>
              ${visible(nameOf(h.peer)) || shortHash(h.peer)}</a>
              ${h.state === 'partial' && html` <span class="muted">${size(h.held_bytes)}, partial</span>`}
            </li>`)}</ul>`}
  </section>`;

/** @param {FileProps} props */
const Tags = ({ file }) => html`
  <section aria-labelledby="tags-title">
    <h3 id="tags-title">Tags</h3>
    <span class="tags">
      ${file.tags.map((name) => html`
        <span class="tag" key=${name}><span class="tag-text" title=${visible(name)}>${visible(name)}</span>
          <button type="button" class="tag-remove" aria-label=${`Remove tag ${visible(name)}`}
            title="Remove this tag" onClick=${() => removeTag(name)}><${Icon} name="close" /></button>
        </span>`)}
      <button type="button" class="button small" onClick=${() => tagFiles([file])}>Add a tag…</button>
    </span>
  </section>`;

/** @param {FileProps} props */
function FileDetails({ file }) {
  const isStored = file.state === 'complete';
  const contents = contentsOf(file);
  const bytes = contents ? contents.bytes : file.size;
  return html`
    <h2 class="file-name">${nameOfFile(file)}</h2>
    <div class="action-row">
      ${isComplete(file) && html`<a class="button small" download=${downloadName(file)}
        href=${downloadPath(file)}>Download</a>`}
      <button type="button" class="button small" onClick=${() => sendFiles([file])}>Send to…</button>
      <button type="button" class="button small" onClick=${() => verifyFile(file)}>Verify</button>
      <button type="button" class="button small" onClick=${() => deleteFiles([file])}>Delete…</button>
      <${CopyButton} text=${curl('GET', downloadPath(file), { output: downloadName(file) })}
        what="Curl command" label="curl" />
    </div>
    <dl class="facts tight">
      <${Fact} name="Hash"><${Copied} text=${file.hash} what="Hash" /></${Fact}>
      <${Fact} name="Size">${contents?.bytes === null ? 'Some files are missing.'
        : html`<span title=${exact(bytes)}>${size(bytes)}${onDisk(file.held_bytes, file.allocated_bytes)}</span>`}
        ${!isStored && html` <span class="muted">${size(file.held_bytes)} on this node</span>`}</${Fact}>
      <${Fact} name="Added">${ago(file.added, now.value)}</${Fact}>
      ${file.names.length > 1 && html`
        <${Fact} name="Names">${file.names.map((name) => html`<div>${visible(name)}</div>`)}</${Fact}>`}
    </dl>
    <${Tags} file=${file} />
    <${Holders} />
    ${isStored && html`<${Sharing} file=${file} />`}`;
}

export function FileDrawer() {
  useEffect(watchFile, [route.value.id]);
  const file = shownFile.value?.hash === route.value.id ? shownFile.value : null;
  return html`
    <${Drawer} label="Selected file" closeHref=${hrefOf('files')}>
      ${fileProblem.value ? html`<${ProblemBox} problem=${fileProblem.value}
          doing="Loading the file" onRetry=${loadFile} />`
        : file ? html`<${FileDetails} file=${file} />` : html`<p class="muted">Loading…</p>`}
    </${Drawer}>`;
}

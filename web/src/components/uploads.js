// Uploads from this browser: buttons, dropping on the page, and the list of uploads.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, percent, size, visible } from '../lib/format.js';
import { whyNot } from '../state/login.js';
import { complain } from '../state/page.js';
import {
  addDropped, addFiles, addFolder, dismissFinished, dismissUpload, isUploadOver,
  retryUpload, uploads,
} from '../state/uploads.js';
import { Advice, Bar, Button, CopyButton, Icon } from './controls.js';
import { ShadowedFiles } from './files/file_shadowed.js';

/** @import { Upload } from '../state/uploads.js' */

// Files can be dropped anywhere on the page.
const isDragged = signal(false);

/** @type {(event: DragEvent) => boolean} */
const hasFiles = (event) => event.dataTransfer?.types.includes('Files') ?? false;

function watchDrops() {
  let depth = 0; // dragenter on a child fires before dragleave on its parent
  const stop = new AbortController();
  const { signal: stopped } = stop;
  addEventListener('dragover', (event) => {
    if (hasFiles(event)) event.preventDefault();
  }, { signal: stopped });
  addEventListener('dragenter', (event) => {
    if (hasFiles(event)) isDragged.value = ++depth > 0;
  }, { signal: stopped });
  addEventListener('dragleave', (event) => {
    if (hasFiles(event)) isDragged.value = --depth > 0;
  }, { signal: stopped });
  addEventListener('drop', (event) => {
    depth = 0;
    isDragged.value = false;
    if (!hasFiles(event)) return;
    event.preventDefault();
    if (whyNot('blobs:write')) complain(new Error(whyNot('blobs:write')), 'Adding files');
    else if (event.dataTransfer)
      addDropped(event.dataTransfer).catch((error) => complain(error, 'Loading the folder'));
  }, { signal: stopped });
  return () => stop.abort();
}

export function DropZone() {
  useEffect(watchDrops, []);
  return isDragged.value && html`
    <div class="drop-zone" aria-hidden="true">
      <p><${Icon} name="upload" /> Drop to store on this node</p>
    </div>`;
}

/** @type {(add: (files: Iterable<File>) => void) => (event: { currentTarget: HTMLInputElement }) => void} */
const choose = (add) => ({ currentTarget: field }) => {
  add(field.files ?? []);
  field.value = '';
};

export function UploadButtons() {
  const why = whyNot('blobs:write');
  return why ? html`
    <${Button} why=${why}>Add folder<//>
    <${Button} kind="primary" icon="upload" why=${why}>Add files<//>` : html`
    <label class="button file-button">
      Add folder
      <input type="file" webkitdirectory onChange=${choose(addFolder)} />
    </label>
    <label class="button primary file-button">
      <${Icon} name="upload" />Add files
      <input type="file" multiple onChange=${choose(addFiles)} />
    </label>`;
}

const uploadWords = {
  waiting: 'Waiting', running: 'Uploading', done: 'Stored', failed: 'Failed',
  cancelled: 'Stopped',
};
/** @type {Partial<Record<Upload['state'], string>>} */
const uploadTones = { done: 'good', failed: 'bad', running: 'busy' };

/**
 * All bytes are sent, and the node has not yet confirmed that it stored them.
 * @type {(upload: Upload) => boolean}
 */
const isSettling = (u) => u.state === 'running' && u.done >= u.size;

/** @type {(upload: Upload) => string} */
const stateText = (u) => {
  if (u.pause) return u.pause;
  if (u.problem?.isUnconfirmed) return 'Unconfirmed';
  if (isSettling(u)) return 'Storing';
  if (u.state === 'done' && !u.result?.created) return 'Already stored';
  return uploadWords[u.state];
};

/** @param {{ u: Upload }} props */
const UploadRow = ({ u }) => html`
  <li class="upload" data-state=${u.state}>
    <div class="transfer-head">
      <span class=${`state ${u.pause === 'Reconnecting' ? 'warn' : uploadTones[u.state] ?? ''}`}>${stateText(u)}</span>
      <span class="file-name">${visible(u.name)}</span>
      ${u.isFolder && html`<span class="muted">${count(u.count, 'file')}</span>`}
      <span class="spring"></span>
      <span class="facts-line">
        ${isUploadOver(u) ? size(u.size) : `${size(u.done)} of ${size(u.size)}`}</span>
      ${u.result && html`
        <${CopyButton} text=${u.result.hash} what="Hash" label="Hash" />`}
      ${u.state === 'failed' && html`
        <button type="button" class="button small" onClick=${() => retryUpload(u.id)}>
          Try again</button>`}
      <button type="button" class="button bare"
        aria-label=${isUploadOver(u) ? `Dismiss ${visible(u.name)}`
          : `Stop uploading ${visible(u.name)}`}
        onClick=${() => dismissUpload(u.id)}><${Icon} name="close" /></button>
    </div>
    ${!isUploadOver(u) && html`
      <${Bar} percent=${isSettling(u) ? null : percent(u.done, u.size)}
        label=${`Upload of ${visible(u.name)}`} />`}
    ${u.skipped.length > 0 && html`
      <p class="transfer-error">Skipped incomplete downloads: ${u.skipped.slice(0, 3).map(visible).join(', ')}${
          u.skipped.length > 3 && ` and ${u.skipped.length - 3} more`}</p>`}
    ${u.problem && u.state === 'failed' && html`
      <div class="transfer-error">${visible(u.problem.message)}<${Advice} of=${u.problem} /></div>`}
  </li>`;

/** Files that a tag hides are reported after an upload, or always with `checksTags`. @param {{ checksTags?: boolean }} props */
export function UploadList({ checksTags }) {
  const list = uploads.value;
  return html`
    ${(checksTags || list.some((u) => u.result)) && html`<${ShadowedFiles} />`}
    ${list.length > 0 && html`<div class="uploads">
      <ul aria-label="Uploads">
        ${list.map((u) => html`<${UploadRow} key=${u.id} u=${u} />`)}
      </ul>
      ${list.length > 1 && list.every(isUploadOver) && html`
        <button type="button" class="button small" onClick=${dismissFinished}>
          Clear this list</button>`}
    </div>`}`;
}

// Uploads from this browser: buttons, dropping on the page, and the tray that every page shows.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { fileHref, labelOf } from '../lib/file_names.js';
import { count, percent, size, visible } from '../lib/format.js';
import { place } from '../state/files.js';
import { isConsumer, whyNot } from '../state/login.js';
import { complain, hrefOf } from '../state/page.js';
import {
  addDropped, addFiles, addFolder, dismissFinished, dismissUpload, isUploadOver,
  replaceShown, retryUpload, uploads,
} from '../state/uploads.js';
import { Advice, Bar, Button, CopyButton, Icon } from './controls.js';
import { Version } from './files/file_parts.js';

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
      <p><${Icon} name="upload" /> Drop to ${isConsumer.value ? 'store on this node' : `add to ${labelOf(place.value.prefix) || 'Files'}`}</p>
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
  cancelled: 'Stopped', asking: 'Replace?',
};
/** @type {Partial<Record<Upload['state'], string>>} */
const uploadTones = { done: 'good', failed: 'bad', running: 'busy', asking: 'warn' };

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
  if (u.state !== 'done') return uploadWords[u.state];
  if (u.target ? u.previous?.hash === u.result?.hash : !u.result?.created) return 'Already stored';
  return u.previous ? 'Replaced' : uploadWords.done;
};

/** @param {Upload} u */
const titleOf = (u) => (u.target ? labelOf(u.target) : visible(u.name));

/** @param {{ u: Upload }} props */
const UploadRow = ({ u }) => html`
  <li class="upload" data-state=${u.state}>
    <div class="transfer-head">
      <span class=${`state ${u.pause === 'Reconnecting' ? 'warn' : uploadTones[u.state] ?? ''}`}>${stateText(u)}</span>
      <span class="file-name">${u.state !== 'done' ? titleOf(u)
        : html`<a href=${u.target ? fileHref(u.target) : hrefOf('files', u.result?.hash)}>${titleOf(u)}</a>`}</span>
      ${u.isFolder && html`<span class="muted">${count(u.count, 'file')}</span>`}
      <span class="spring"></span>
      <span class="facts-line">
        ${u.result || isUploadOver(u) ? size(u.size) : `${size(u.done)} of ${size(u.size)}`}</span>
      ${u.state === 'done' && html`
        <${CopyButton} text=${u.result?.hash} what="Hash" label="Hash" />`}
      ${u.state === 'asking' && html`
        <${Button} kind="small" aria-label=${`Replace ${titleOf(u)}`} onClick=${() => replaceShown(u)}>Replace<//>`}
      ${u.state === 'failed' && html`
        <button type="button" class="button small" onClick=${() => retryUpload(u.id)}>
          Try again</button>`}
      <button type="button" class="button bare"
        aria-label=${isUploadOver(u) ? `Dismiss ${visible(u.name)}`
          : `Stop uploading ${visible(u.name)}`}
        onClick=${() => dismissUpload(u.id)}><${Icon} name="close" /></button>
    </div>
    ${u.state === 'asking' ? html`
      <p role="status">${u.problem?.code === 'foreign_file' ? 'This name is taken' : 'This file has changed in the meantime'}:${' '}
        <${Version} of=${u.previous} />.</p>` : !isUploadOver(u) && html`
      <${Bar} percent=${isSettling(u) ? null : percent(u.done, u.size)}
        label=${`Upload of ${visible(u.name)}`} />`}
    ${!u.emptyFolders && html`
      <p class="muted">The browser omits any empty subfolders. To include them, drop the folder on the page.</p>`}
    ${u.skipped.length > 0 && html`
      <p class="transfer-error">Skipped incomplete downloads: ${u.skipped.slice(0, 3).map(visible).join(', ')}${
          u.skipped.length > 3 && ` and ${u.skipped.length - 3} more`}</p>`}
    ${u.problem && u.state === 'failed' && html`
      <div class="transfer-error">${visible(u.problem.message)}<${Advice} of=${u.problem} /></div>`}
  </li>`;

/** Gives the styles the tray's height as `--tray`, so that the end of the page and the messages stay above it. @param {HTMLElement} tray */
function trackHeight(tray) {
  const { style } = document.documentElement;
  const observer = new ResizeObserver(() => style.setProperty('--tray', `${tray.offsetHeight + 8}px`));
  observer.observe(tray);
  return () => {
    observer.disconnect();
    style.removeProperty('--tray');
  };
}

export function UploadTray() {
  const list = uploads.value;
  const asking = list.filter((u) => u.state === 'asking');
  return list.length > 0 && html`
    <aside class="card uploads" aria-label="Uploads" ref=${trackHeight}>
      ${list.length > 1 && html`<div class="card-head"><h2>${count(list.length, 'upload')}</h2><span class="spring"></span>
        ${asking.length > 1 && html`<${Button} kind="small" onClick=${() => asking.forEach(replaceShown)}>Replace all ${asking.length}<//>`}
        ${list.some(isUploadOver) && html`<${Button} kind="small" onClick=${dismissFinished}>Clear finished<//>`}</div>`}
      <ul>${[...asking, ...list.filter((u) => u.state !== 'asking')].map((u) => html`<${UploadRow} key=${u.id} u=${u} />`)}</ul>
    </aside>`;
}

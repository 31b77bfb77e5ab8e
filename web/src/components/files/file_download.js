// Downloads to the browser's machine. A folder arrives as an archive.
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { asProblem, send } from '../../api/client.js';
import { ask } from '../controls.js';

/** @type {(href: string, name: string) => void} */
const save = (href, name) => Object.assign(document.createElement('a'), { href, download: name }).click();

/**
 * A browser does not show why a download failed, so the node is asked first. A HEAD would neither fetch the
 * content nor give the reason. `path` has a query.
 * @type {(path: string, name: string) => Promise<void>}
 */
export async function download(path, name) {
  try {
    await (await send('GET', path)).body?.cancel();
    save(path, name);
  } catch (error) {
    const { code, message } = asProblem(error);
    if (code !== 'unsafe_entries') throw error;
    if (await ask({ title: 'Download an incomplete archive?', confirm: 'Download the rest', body: html`<div class="wrap">${visible(message)}</div>` }))
      save(`${path}&unsafe=skip`, name);
  }
}

/**
 * Chromium drops the downloads that exceed ten a second.
 * @type {<Item>(items: Item[], downloadOne: (item: Item) => Promise<void>) => Promise<void>}
 */
export async function downloadEach(items, downloadOne) {
  for (const item of items) {
    await downloadOne(item);
    await new Promise((resolve) => { setTimeout(resolve, 150); });
  }
}

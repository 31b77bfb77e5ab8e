// Something that the cluster has stored: an image, a file, a folder, a revision or a value.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { mentions } from './violation.mjs';

export class Content {
  /** The hash in the store; undefined until a node has reported it. */
  hash;
  /** A command has reported the loss, or the test has destroyed the last copy that a node kept.
   * A read may then fail, but must still not give other bytes. */
  mayBeLost = false;
  /** A command has reported the loss. */
  isReported = false;
  /** The content is the value of a document. */
  isValue = false;
  /** The nodes whose copy the test has damaged. Their copies no longer count. */
  damagedOn = new Set();

  /** `name`: the word by which a loss report names the content. `data`: its bytes, or its files.
   * `isKept({ node, tags })`: whether that copy is safe from eviction. */
  constructor(name, data, isKept) {
    Object.assign(this, { name, data, isKept });
  }

  /** A read must succeed at once: it cannot meet a damaged copy. */
  get isIntact() {
    return !this.mayBeLost && this.damagedOn.size === 0;
  }

  /** The file of single-file content in the data directory or backup `dir`. */
  fileIn(dir) {
    return join(dir, 'blobs', this.hash.slice(0, 2), `${this.hash}.data`);
  }

  isStoredIn(dir) {
    try {
      return readFileSync(this.fileIn(dir)).equals(this.data);
    } catch (error) {
      if (error.code === 'ENOENT' || error.code === 'EIO') return false;
      throw error;
    }
  }

  isNamedIn(text) {
    return mentions(text, this.name) || (this.hash !== undefined && text.includes(this.hash.slice(0, 10)));
  }

  toString() {
    return `${this.name} (${this.hash?.slice(0, 10)})`;
  }
}

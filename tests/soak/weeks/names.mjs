// A file and a folder that are added or sent again under their names, by any host.

import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { writeFiles } from '../../node/lib/content.mjs';
import { bytesOf, digest, digests, digestsIn, edited } from './content.mjs';
import { pick } from './site.mjs';

export class Names {
  #notes = []; // each content that notes.txt has had
  #reports = {};

  constructor(scope, site, random) {
    Object.assign(this, { site, random });
  }

  #host() {
    return pick(this.random, this.site.hosts);
  }

  /** Returns the writer. */
  async #store(path) {
    const [from, to] = [this.#host(), this.#host()];
    await this.site.firn(from, ...from === to ? ['add'] : ['send', '--to', to.name], '--force', path);
    this.site.count(from === to ? 'added names' : 'sent names');
    return from;
  }

  async work() {
    const { site, random } = this;
    // Now and then the name returns to an earlier content.
    const notes = (random() < 0.2 && pick(random, this.#notes)) || bytesOf(random, 100);
    this.#notes.push(notes);
    this.#reports = edited(random, this.#reports, 300_000);
    const dir = writeFiles(site.folder(), { 'notes.txt': notes });
    const writer = await this.#store(join(dir, 'notes.txt'));
    await this.#store(writeFiles(join(dir, 'reports'), this.#reports));
    rmSync(dir, { recursive: true });

    // A write is invisible while only the node with the fault knows it.
    const reader = this.#host();
    const mayBeInvisible = () => site.victim === writer || site.victim === reader;
    const wasInvisible = mayBeInvisible();
    await site.firn(reader, 'get', 'notes.txt', '-o', `${dir}.txt`, '--force');
    const received = readFileSync(`${dir}.txt`);
    if (received.equals(notes)) return;
    assert.ok(wasInvisible || mayBeInvisible(), `${reader.name} wrote an old notes.txt, although ${writer.name} responded`);
    assert.ok(this.#notes.some((old) => old.equals(received)));
    site.count('reads of old content');
  }

  async check() {
    const [reader, dir] = [this.#host(), this.site.folder()];
    await this.site.run(reader, 'get', 'notes.txt', '-o', join(dir, 'notes.txt'));
    assert.equal(digest(readFileSync(join(dir, 'notes.txt'))), digest(this.#notes.at(-1)),
      `notes.txt on ${reader.name}`);
    await this.site.run(reader, 'get', 'reports', '-o', join(dir, 'out'));
    assert.deepEqual(digestsIn(join(dir, 'out', 'reports')), digests(this.#reports), `reports on ${reader.name}`);
    rmSync(dir, { recursive: true });
  }
}

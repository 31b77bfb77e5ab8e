// Consistent keys: a read through any host returns the latest acknowledged write at once.

import assert from 'node:assert/strict';

import { pick } from './site.mjs';

const WRITES = 3;

export class Keys {
  #values = new Map();

  constructor(scope, site, random) {
    Object.assign(this, { site, random });
  }

  async #read(node, key) {
    const value = await this.site.job(() => node.api('GET', `/cluster/kv/${key}`));
    assert.equal(`${value}`, this.#values.get(key), `${key} on ${node.name}`);
  }

  async work() {
    const { site, random } = this;
    for (let i = 0; i < WRITES; i++) {
      const [key, value] = [`app/${Math.floor(random() * 5)}`, `${random()}`];
      await site.firn(pick(random, site.hosts), 'kv', 'set', key, value);
      this.#values.set(key, value);
      await this.#read(pick(random, site.hosts), key);
      site.count('key writes');
    }
  }

  async check() {
    for (const key of this.#values.keys()) await this.#read(pick(this.random, this.site.hosts), key);
  }
}

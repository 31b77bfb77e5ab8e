// A running `firn follow`, and the service that it reloads and checks.

import assert from 'node:assert/strict';
import { existsSync, rmSync, writeFileSync } from 'node:fs';

import { Violation } from './violation.mjs';

/** The options for each kind of service. `path` is the follower's, and `next` has the files of the next release. */
const OPTIONS = {
  unchecked: () => [],
  healthy: (path) => ['--health', `test ! -e ${path}.down`],
  // The first check after each reload fails.
  slow: (path) => ['--exec', `touch ${path}.starting`, '--health', `! rm ${path}.starting`, '--health-grace', '2m'],
  rejecting: (path, next) => ['--check', `! diff -r ${next} ${path}`],
  unloadable: (path, next) => ['--exec', `! diff -r ${next} ${path}`, '--health', 'true'],
  unhealthy: (path, next) => ['--health', `! diff -r ${next} ${path}`],
  killed: () => ['--health', 'true'],
};
export const WORKING = ['unchecked', 'healthy', 'slow'];
export const BROKEN = ['rejecting', 'unloadable', 'unhealthy', 'killed'];

export class Follower {
  #child;

  /** Start to follow the configuration `name` on `host`. The caller must call kill(). */
  constructor(cluster, name, host, kind, next) {
    Object.assign(this, { cluster, name, host, kind, isBroken: BROKEN.includes(kind), path: cluster.newPath('service') });
    this.#child = host.spawn(['follow', name, this.path, ...OPTIONS[kind](this.path, next)]);
    cluster.note(`${this} starts`);
  }

  toString() {
    return `the ${this.kind} follower ${this.path} on ${this.host.name}`;
  }

  /** Only a service of the kind "healthy" can go down. */
  setDown(isDown) {
    const marker = this.cluster.resolve(`${this.path}.down`);
    if (isDown) writeFileSync(marker, '');
    else rmSync(marker);
  }

  get isStarting() {
    return existsSync(this.cluster.resolve(`${this.path}.starting`));
  }

  /** Throws unless `node` lists this follower with `fields`. */
  async assertListed(node, fields) {
    const { items } = await node.api('GET', `/configs/${this.name}/followers`);
    const item = items.find(({ path }) => path.endsWith(`/${this.path}`));
    assert.ok(Object.entries(fields).every(([key, value]) => item?.[key] === value),
      `${node.name} lists ${this} as ${JSON.stringify(item)}`);
  }

  async kill() {
    if (this.#child.killed) return;
    const done = await this.cluster.finish(`${this}`, this.#child, 0);
    this.cluster.note(done.summary);
    if (!done.signal) throw new Violation(6, 'a follower has ended', done.summary);
  }
}

// A configuration that is published weekly, with a follower on each host.

import assert from 'node:assert/strict';
import { join } from 'node:path';

import { writeFiles } from '../../node/lib/content.mjs';
import { digests, digestsIn, edited } from './content.mjs';
import { pick } from './site.mjs';

export class Configs {
  #files = {};
  #followers = new Map(); // by host: { dir, child }

  constructor(scope, site, random) {
    Object.assign(this, { site, random });
    for (const host of site.hosts) {
      this.#followers.set(host, { dir: site.folder() });
      this.#follow(host);
    }
    scope.after(() => Promise.all(site.hosts.map((host) => this.#kill(host))));
    site.atPowerOff.push((host) => this.#kill(host));
    site.atBoot.push((host) => this.#follow(host));
  }

  /** The reload copies the folder, so "loaded" has what a program would have read. */
  #follow(host) {
    const follower = this.#followers.get(host);
    if (!follower) return;
    follower.child = host.spawn(['follow', 'app', 'conf', '--exec', 'rm -rf loaded && cp -r conf loaded'],
      { cwd: follower.dir });
  }

  async #kill(host) {
    const { child } = this.#followers.get(host) ?? {};
    child?.kill('SIGKILL');
    await child?.done;
  }

  async work() {
    this.#files = edited(this.random, this.#files, 20_000);
    const dir = writeFiles(this.site.folder(), this.#files);
    await this.site.firn(pick(this.random, this.site.hosts), 'publish', 'app', dir);
    this.site.count('revisions');
  }

  async check() {
    for (const [host, { dir, child }] of this.#followers) {
      if (child.exitCode !== null) assert.fail(`the follower on ${host.name} ended: ${(await child.done).err}`);
      await this.site.eventually(() => {
        for (const folder of ['conf', 'loaded'])
          assert.deepEqual(digestsIn(join(dir, folder)), digests(this.#files), `${folder} on ${host.name}`);
      });
    }
  }
}

// The cluster of the weekly soak, and the faults that strike it.

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { formCluster, startNode, untilVoters } from '../../node/lib/cluster.mjs';
import { tempDir } from '../../node/lib/scope.mjs';
import { SmallDisk } from '../../node/lib/small_disk.mjs';
import { until, within } from '../../node/lib/wait.mjs';

const NAMES = ['atlas', 'birch', 'cedar', 'dune', 'elm'];
const SMALL_DISK = 64 << 20;
/** The limit for a command or a check. It is long, because many seeds may share a machine. */
export const LIMIT_MS = 120_000;

export const pick = (random, list) => list[Math.floor(random() * list.length)];

export class Site {
  /** All five nodes; the one whose disk is full; the four others. */
  nodes = [];
  full;
  hosts;
  /** The node that the current fault concerns. */
  victim;
  counts = {};
  /** Functions for a host's own programs: called with the node, at power-off and after the boot. */
  atPowerOff = [];
  atBoot = [];
  #dir;
  #serial = 0;
  #recovered = Promise.resolve();
  #faults = 0;

  /** undefined: no file system can be mounted here. */
  static async create(scope, random) {
    const disk = SmallDisk.create(scope, SMALL_DISK);
    if (!disk) return undefined;
    const site = new Site();
    const fullName = pick(random, NAMES);
    site.#dir = tempDir(scope);
    for (const name of NAMES) {
      const socket = join(site.#dir, `${name}.sock`);
      const node = await startNode(scope, {
        name,
        dir: name === fullName ? join(disk.dir, 'data') : undefined,
        discovery: ['exchange'],
        cli: { url: `unix:${socket}`, env: { HOME: site.#dir } },
        args: [`--http.listen=127.0.0.1:0,unix:${socket}`, '--images.grace=3s',
          `--nbd.listen=unix:${site.#dir}/${name}.nbd`],
      });
      site.nodes.push(Object.assign(node, { name }));
    }
    scope.after(() => site.#recovered);
    site.full = site.nodes.find((node) => node.name === fullName);
    site.hosts = site.nodes.filter((node) => node !== site.full);
    await formCluster(site.nodes, 'site');
    await untilVoters(site.nodes, 3);
    site.disk = disk;
    disk.fill();
    return site;
  }

  count(what) {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  /** A new empty folder. */
  folder() {
    const dir = join(this.#dir, `${this.#serial++}`);
    mkdirSync(dir);
    return dir;
  }

  /** Run `action`, as a cron job does. If it fails during a fault, it runs once more after the
   * recovery, and must then succeed. A failed assertion is a wrong result, and is never repeated. */
  async job(action) {
    const [faults, wasDisturbed] = [this.#faults, this.victim !== undefined];
    try {
      return await action();
    } catch (error) {
      if (error instanceof assert.AssertionError) throw error;
      if (!wasDisturbed && faults === this.#faults) throw error;
    }
    this.count('repeated jobs');
    await this.#recovered;
    return action();
  }

  /** Run the client once. An exit code other than 0 throws an ordinary error. */
  async run(node, ...args) {
    const line = `${node.name}: firn ${args.join(' ')}`;
    const done = await within(LIMIT_MS, line, node.cli(args));
    if (done.code !== 0) throw new Error(`${line}: exit ${done.code}: ${done.err}`);
    return done;
  }

  /** Run the client as a job. */
  firn(node, ...args) {
    return this.job(() => this.run(node, ...args));
  }

  /** Repeat `check` until it no longer throws, for what the cluster replicates in the background. */
  async eventually(check) {
    const deadline = performance.now() + LIMIT_MS;
    for (let ms = 50; ; ms = Math.min(2 * ms, 1000)) {
      try {
        return await check();
      } catch (error) {
        if (performance.now() > deadline) throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, ms));
    }
  }

  /** Apply the fault `kind` to `node`, await `meanwhile()`, and recover. */
  disturb(kind, node, meanwhile) {
    this.count(kind);
    this.#faults++;
    this.victim = node;
    this.#recovered = this[kind](node, meanwhile).then(() => this.#untilHealthy())
      .finally(() => { this.victim = undefined; });
    return this.#recovered;
  }

  async kill(node, meanwhile) {
    await node.kill9();
    await meanwhile();
    await node.restart({ samePort: true });
  }

  async pause(node, meanwhile) {
    node.freeze(true);
    await meanwhile();
    node.freeze(false);
  }

  /** The host's followers and VMs end too, and start before the node does. */
  async reboot(node, meanwhile) {
    await Promise.all(this.atPowerOff.map((fn) => fn(node)));
    assert.equal(await node.stop(), 0);
    await meanwhile();
    for (const fn of this.atBoot) fn(node);
    await node.restart({ samePort: true });
  }

  async drain(node, meanwhile) {
    const admin = this.hosts.find((host) => host !== node);
    const done = await within(LIMIT_MS, `the drain of ${node.name}`, admin.cli(['cluster', 'drain', node.name]));
    // The other nodes may have their own tag `dump`, or a full disk. The drain must then name the tag.
    if (done.code !== 0) assert.match(done.out + done.err, /tag dump/);
    await meanwhile();
    await this.run(admin, 'cluster', 'drain', node.name, '--undo');
  }

  async #untilHealthy() {
    for (const node of this.nodes) {
      await until(`${node.name} has links to all members`, async () =>
        (await node.api('GET', '/peers')).items.filter((peer) => peer.member).length === 4, LIMIT_MS);
    }
    for (const node of this.hosts) {
      await until(`${node.name} can write keys`, async () => node.isRunning &&
        (await node.call('PUT', '/api/v1/cluster/kv/probe', { body: 'x' })).status < 300, LIMIT_MS);
    }
  }
}

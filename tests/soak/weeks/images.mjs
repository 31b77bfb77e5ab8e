// Weekly builds of the image "os", its channel "stable", VMs on it, and `images keep`.

import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { bytesOf, digest } from './content.mjs';
import { pick } from './site.mjs';
import { Vm } from './vm.mjs';

const SIZE = 1 << 20;
const CHANGE = 96 << 10;
const LAST = 2;
const REPLICAS = 2;
const MAX_VMS = 3;

export class Images {
  #builds = new Map(); // the bytes of each version
  #latest = 0;
  #stable;
  #previous = []; // the version of "stable" before the current one, if any
  #vms = [];
  // A connection that a restart cuts off counts as use for a day, so these may outlive their VMs.
  #everUsed = new Set();

  constructor(scope, site, random) {
    Object.assign(this, { site, random });
    scope.after(() => Promise.all(this.#vms.map((vm) => vm.stop())));
    site.atPowerOff.push((host) => Promise.all(this.#vms.filter((vm) => vm.host === host).map((vm) => {
      vm.isAutostarted = vm.isRunning;
      return vm.stop();
    })));
    site.atBoot.push((host) => {
      for (const vm of this.#vms) if (vm.host === host && vm.isAutostarted && !vm.isRunning) vm.start();
    });
  }

  #host() {
    return pick(this.random, this.site.hosts);
  }

  /** The versions that `keep` must not delete. */
  #needed() {
    const last = Array.from({ length: LAST }, (_, i) => this.#latest - i).filter((v) => v > 0);
    return new Set([...last, this.#stable, ...this.#previous, ...this.#vms.map((vm) => vm.version)]);
  }

  async work() {
    const { site, random } = this;
    const [builder, file] = [this.#host(), join(site.folder(), 'os.raw')];
    const bytes = Buffer.from(this.#builds.get(this.#latest) ?? bytesOf(random, SIZE));
    bytesOf(random, CHANGE).copy(bytes, Math.floor(random() * (SIZE - CHANGE)));
    writeFileSync(file, bytes);
    this.#builds.set(++this.#latest, bytes);
    await site.firn(builder, 'images', 'add', `os:${this.#latest}`, file);
    rmSync(file);
    site.count('builds');
    if (this.#latest === 1) await site.firn(builder, 'images', 'copies', 'os', `${REPLICAS}`);
    if (this.#latest === 1 || random() < 0.3) {
      await site.firn(builder, 'images', 'promote', `os:${this.#latest}`, 'stable');
      if (this.#stable) this.#previous = [this.#stable];
      this.#stable = this.#latest;
    }
    await site.firn(this.#host(), 'images', 'keep', 'os', '--last', `${LAST}`).catch((error) => {
      if (this.#latest > 1) throw error; // the first version may not have arrived yet
    });
  }

  /** Create, delete, start or stop a VM. */
  async #changeVms() {
    const { site, random } = this;
    const vm = pick(random, this.#vms);
    if (vm?.isRunning) await vm.stop();
    else vm?.start();
    if (random() < 0.6) return;
    if (this.#vms.length === MAX_VMS) {
      const [old] = this.#vms.splice(this.#vms.indexOf(vm), 1);
      await old.stop();
      rmSync(old.overlay);
    }
    const [name, version] = pick(random, [['stable', this.#stable], ['latest', this.#latest]]);
    const created = new Vm(this.#host(), join(site.folder(), 'vm.qcow2'), version, this.#builds.get(version));
    await site.firn(created.host, 'images', 'overlay', `os:${name}`, created.overlay);
    this.#vms.push(created);
    this.#everUsed.add(version);
    site.count('overlays');
  }

  async #checkList(node, mayHaveOthers) {
    const { out } = await this.site.run(node, 'images', 'ls', 'os');
    const rows = out.trimEnd().split('\n').map((line) => line.split('\t'));
    const listed = rows.map(([ref]) => Number(ref.split(':')[1]));
    const needed = this.#needed();
    const what = `${node.name} lists ${listed}`;
    assert.deepEqual([...needed].filter((v) => !listed.includes(v)), [], `${what}; needed are ${[...needed]}`);
    assert.deepEqual(rows.filter((row) => row[6].includes('stable')).map(([ref]) => ref), [`os:${this.#stable}`]);
    if (!mayHaveOthers)
      assert.deepEqual(listed.filter((v) => !needed.has(v) && !this.#everUsed.has(v)), [], `${what} after keep`);
  }

  /** The full node may be unable to store the new version, but must then say so. */
  async #checkFullNode() {
    const { out, err } = await this.site.full.cli(['images', 'ls', 'os']);
    if (!out.includes(`os:${this.#latest}\t`)) assert.match(err, /warning: .*full disk/, out);
  }

  /** Each needed version has its replicas. The full node counts too: it can take a replica if it
   * frees space before the disk is filled again, and another node then releases one. */
  async #checkReplicas() {
    const { nodes, hosts } = this.site;
    const tags = await Promise.all(nodes.map((node) => node.api('GET', '/tags?limit=1000')));
    for (const version of this.#needed()) {
      const ref = `os:${version}`;
      const holders = nodes.filter((_, i) => tags[i].items.some((tag) => tag.name === `image:${ref}`));
      if (holders.length >= REPLICAS) continue;
      const { out, err } = await hosts[0].cli(['images', 'copies', ref]);
      assert.fail(`${ref} has replicas only on [${holders.map((node) => node.name)}]; ` +
        `the placement on ${hosts[0].name} is\n${out}${err}`);
    }
  }

  async check() {
    const { site, random } = this;
    const [keeper, reader] = [this.#host(), this.#host()];
    await site.eventually(() => this.#checkList(keeper, true));
    await site.run(keeper, 'images', 'keep', 'os', '--last', `${LAST}`);
    for (const node of site.hosts) await site.eventually(() => this.#checkList(node, false));
    await site.eventually(() => this.#checkFullNode());
    await site.eventually(() => this.#checkReplicas());
    for (const [name, version] of [['os', this.#latest], ['os:stable', this.#stable]]) {
      const file = join(site.folder(), 'disk');
      await site.run(reader, 'images', 'get', name, '-o', file);
      assert.equal(digest(readFileSync(file)), digest(this.#builds.get(version)), `${name} on ${reader.name}`);
      rmSync(file);
    }
    await site.run(this.#host(), 'prune');
    for (const vm of this.#vms) await vm.check(random);
    await this.#changeVms();
    for (const version of this.#builds.keys()) if (!this.#needed().has(version)) this.#builds.delete(version);
  }
}

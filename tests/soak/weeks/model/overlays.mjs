// The disks of VMs: overlays that are written, read, renamed, rebased, committed and deleted.

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { start } from '../../../node/lib/cli.mjs';
import { isNotFound } from './cluster.mjs';
import { IMAGE_SIZE } from './images.mjs';
import { withEviction } from './space.mjs';
import { Violation } from './violation.mjs';

/** One cluster of qcow2, so that a write needs nothing from the base. */
const WRITE_SIZE = 64 << 10;
const MAX_OVERLAYS = 4;

export class Overlays {
  commands = {
    'images overlay': [6, (draw) => this.#create(draw)],
    'images overlay --temporary': [2, (draw) => this.#create(draw, true)],
    'read an overlay': [5, (draw) => this.#onOverlay(draw, (overlay) => this.#read(overlay))],
    'write an overlay': [1, (draw) => this.#onOverlay(draw, (overlay) => this.#write(draw, overlay))],
    'images commit': [2, (draw) => this.#onOverlay(draw, (overlay) => this.#commit(draw, overlay))],
    'commit a snapshot': [1, (draw) => this.#onOverlay(draw, (overlay) => this.#commitSnapshot(draw, overlay))],
    'rename an overlay': [2, (draw) => this.#onOverlay(draw, (overlay) => this.#rename(draw, overlay))],
    'delete an overlay': [1, (draw) => this.#onOverlay(draw, (overlay) => this.#delete(overlay))],
    'delete a used overlay': [1, (draw) => this.#onWatched(draw, (overlay) => this.#deleteUsed(overlay))],
    'move an overlay away': [1, (draw) => this.#onWatched(draw, (overlay) => this.#moveAway(overlay))],
    'rebase an overlay': [2, (draw) => this.#onWatched(draw, (overlay) => this.#rebase(draw, overlay))],
  };
  /** Each is { node, path, base, bytes, written, isKnown, isAtRisk, isMoved, isTemporary }. `written`: the offsets of its
   * writes. `isKnown`: all members have learnt of the registration.
   * `isAtRisk`: the base was deleted before that. `isTemporary`: its user has promised never to move it. */
  #overlays = [];
  #bases = new Set(); // the hashes of all bases so far

  constructor(cluster, images) {
    Object.assign(this, { cluster, images });
  }

  contents() {
    return [];
  }

  /** The versions that have an overlay. */
  get bases() {
    return this.#overlays.map(({ base }) => base.version);
  }

  hasOverlay(node, base) {
    return this.#overlays.some((overlay) => overlay.node === node && overlay.base === base);
  }

  recordRead(content) {
    this.#bases.add(content.hash);
  }

  mayHaveRead(hash) {
    return this.#bases.has(hash);
  }

  #qemu(client, args, limitMs) {
    return this.cluster.finish(`${client} ${args.join(' ')}`, start(args, { client, cwd: this.cluster.dir }), limitMs);
  }

  async #run(client, args) {
    const done = await this.#qemu(client, args, this.cluster.readLimitMs);
    this.cluster.note(done.summary);
    return done;
  }

  #onOverlay(draw, action) {
    const overlay = draw.recent(this.#overlays.filter(({ node, base }) => !node.isDown && !base.mayBeLost));
    return overlay && action(overlay);
  }

  /** The hashes of the bases for which `observer` lists the overlay. */
  async #registeredBases({ path }, observer) {
    const { items } = await observer.api('GET', '/overlays');
    return items.filter((item) => item.path === this.cluster.resolve(path)).map(({ hash }) => hash);
  }

  /** Like #onOverlay(), for an overlay whose changes the cluster must notice. */
  #onWatched(draw, action) {
    return this.cluster.isHealthy && this.#onOverlay(draw, async (overlay) =>
      !overlay.isMoved && (await this.#registeredBases(overlay, overlay.node)).length > 0 && action(overlay));
  }

  /** A consumer does not publish the paths of its overlays. */
  async #expectBases(overlay, hashes, invariant, symptom) {
    await this.cluster.eventually(invariant, symptom, async () => {
      for (const node of overlay.node.isConsumer ? [overlay.node] : this.cluster.members) {
        const found = await this.#registeredBases(overlay, node);
        assert.deepEqual(found, hashes, `${node.name} lists ${overlay.path} with [${found}]`);
      }
    });
    return true;
  }

  /** As a CI job does. */
  async #deleteUsed(overlay) {
    await this.#read(overlay);
    this.#delete(overlay);
    return this.#expectBases(overlay, [], 5, 'a deleted overlay stays registered');
  }

  /** As `mv` does across file systems. The user then registers the file again. */
  async #moveAway(overlay) {
    const { cluster } = this;
    if (overlay.isTemporary || !overlay.base.version.isReadable || overlay.base.version.content !== overlay.base) return false;
    const path = `${cluster.newPath('moved')}.qcow2`;
    copyFileSync(cluster.resolve(overlay.path), cluster.resolve(path));
    rmSync(cluster.resolve(overlay.path));
    cluster.note(`cp ${overlay.path} ${path}; rm ${overlay.path}`);
    await this.#expectBases(overlay, [], 5, 'a deleted overlay stays registered');
    Object.assign(overlay, { path, isKnown: false });
    await cluster.enforce(overlay.node, ['images', 'overlay', '--register', overlay.base.name, path]);
    return this.#read(overlay);
  }

  /** With -u, qemu reads neither base, so only the registration can keep the new one. */
  async #rebase(draw, overlay) {
    const { cluster } = this;
    const base = draw.recent(this.images.readable.filter(({ content }) => content !== overlay.base))?.content;
    if (!base) return false;
    await cluster.converge();
    const url = (await cluster.enforce(overlay.node, ['images', 'url', '--nbd', base.name])).out.trim();
    this.recordRead(base);
    if (!(await this.#run('qemu-img', ['rebase', '-u', '-F', 'raw', '-b', url, overlay.path])).isOk) return this.#delete(overlay);
    const bytes = Buffer.from(base.data);
    for (const offset of overlay.written) overlay.bytes.copy(bytes, offset, offset, offset + WRITE_SIZE);
    Object.assign(overlay, { base, bytes, isKnown: !overlay.node.isConsumer, isAtRisk: false });
    return this.#expectBases(overlay, [base.hash], 3, 'the registration of an overlay does not follow a rebase');
  }

  async #create(draw, isTemporary = false) {
    const { cluster } = this;
    const [node, version] = [cluster.pick(draw, cluster.downloaders), draw.recent(this.images.readable)];
    if (!node || !version) return false;
    if (this.#overlays.length === MAX_OVERLAYS) await this.#delete(this.#overlays[0]);
    const [folder, base] = [cluster.newPath('vm'), version.content];
    const path = join(folder, 'disk.qcow2');
    mkdirSync(cluster.resolve(folder));
    this.recordRead(base);
    const args = ['images', 'overlay', ...isTemporary ? ['--temporary'] : [], version.ref, path];
    const done = await cluster.run(node, args, this.images.accessTo(version, node));
    if (!done.isOk) {
      rmSync(cluster.resolve(path), { force: true });
      return true;
    }
    this.#overlays.push({ node, path, base, bytes: base.data, written: [], isKnown: false, isTemporary });
    return draw.chance(0.5) || this.#read(this.#overlays.at(-1));
  }

  /** The arguments of the qemu-img command that reads the complete overlay. */
  #comparison({ path, bytes }) {
    return ['compare', '-f', 'qcow2', '-F', 'raw', path, this.cluster.newFile('expected', bytes)];
  }

  #verify(overlay, done) {
    if (done.code === 1 && /mismatch/.test(done.out))
      throw new Violation(3, 'an overlay reads other bytes', `${done.summary}; its base is ${overlay.base}`);
  }

  async #read(overlay) {
    const args = this.#comparison(overlay);
    this.#verify(overlay, await withEviction(this.cluster, overlay.node, () => this.#run('qemu-img', args)));
    return true;
  }

  /** Returns false if the write has failed. The overlay is then deleted, because its bytes are unknown. */
  async #tryWrite(draw, overlay) {
    const [offset, byte] = [WRITE_SIZE * draw.between(1, IMAGE_SIZE / WRITE_SIZE - 1), 1 + this.cluster.step % 255];
    overlay.bytes = Buffer.from(overlay.bytes).fill(byte, offset, offset + WRITE_SIZE);
    overlay.written = [...overlay.written, offset];
    const done = await this.#run('qemu-io', ['-c', `write -q -P ${byte} ${offset} ${WRITE_SIZE}`, overlay.path]);
    if (!done.isOk) await this.#delete(overlay);
    return done.isOk;
  }

  async #write(draw, overlay) {
    await this.#tryWrite(draw, overlay);
    return true;
  }

  /** The new version must have the bytes that the VM sees. */
  async #publish({ node, path, base, bytes }, mayFail = !base.isIntact) {
    const { cluster, images } = this;
    const version = images.nextVersion(base.version.name);
    const args = ['images', 'commit', path, version.ref, '--json', ...images.signing(version.name)];
    const done = await cluster.run(node, args, { mayFail });
    const content = images.recordAdd(version, bytes, done);
    if (!done.isOk) return;
    const out = cluster.newPath('out');
    const isRead = (await cluster.read(node, ['images', 'get', version.ref, '-o', out])).isOk;
    if (isRead && !readFileSync(cluster.resolve(out)).equals(bytes))
      throw new Violation(1, 'a commit differs from the disk of its VM', `${content}; ${done.summary}`);
  }

  /** A commit waits for its base without a limit. */
  #canCommit({ node, isAtRisk }) {
    return !node.isConsumer && !isAtRisk && node.quota === 0 && this.cluster.isHealthy;
  }

  async #commit(draw, overlay) {
    if (!this.#canCommit(overlay)) return false;
    if (await this.#tryWrite(draw, overlay)) await this.#publish(overlay);
    return true;
  }

  /** The VM gets an external snapshot, as libvirt makes one, and its user commits the current file.
   * The client may refuse that. */
  async #commitSnapshot(draw, overlay) {
    if (!this.#canCommit(overlay)) return false;
    if (!await this.#tryWrite(draw, overlay)) return true;
    const snapshot = { ...overlay, path: join(dirname(overlay.path), this.cluster.newPath('snapshot')) };
    const created = await this.#run('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', 'qcow2',
      '-b', this.cluster.resolve(overlay.path), snapshot.path]);
    if (created.isOk && await this.#tryWrite(draw, snapshot)) {
      await this.cluster.run(overlay.node, ['images', 'overlay', '--register', overlay.base.name, snapshot.path],
        { mayFail: true });
      await this.#publish(snapshot, true);
    }
    return this.#delete(snapshot);
  }

  #rename(draw, overlay) {
    if (overlay.isTemporary) return false;
    const { cluster } = this;
    const folder = draw.chance(0.5) ? dirname(overlay.path) : cluster.newPath('vm');
    const path = join(folder, `${cluster.newPath('disk')}.qcow2`);
    mkdirSync(cluster.resolve(folder), { recursive: true });
    renameSync(cluster.resolve(overlay.path), cluster.resolve(path));
    cluster.note(`mv ${overlay.path} ${path}`);
    Object.assign(overlay, { path, isMoved: true });
    return true;
  }

  #delete(overlay) {
    rmSync(this.cluster.resolve(overlay.path), { force: true });
    this.cluster.note(`rm ${overlay.path}`);
    this.#overlays = this.#overlays.filter((each) => each !== overlay);
    return true;
  }

  /** A node cannot keep the base of an overlay that it has not yet learnt of. */
  recordDeletion(version) {
    for (const overlay of this.#overlays)
      if (overlay.base.version === version && !overlay.isKnown) overlay.isAtRisk = true;
  }

  /** `done`, the result of `images keep`, has deleted `version`. */
  checkUnused(version, done) {
    const overlay = this.#overlays.find(({ base, isKnown }) => isKnown && base === version.content);
    if (overlay && version.isListed)
      throw new Violation(3, '`images keep` deletes the base of an overlay', `${overlay.path}; ${done.summary}`);
  }

  /** The overlays of a machine end with it, and with the registrations that a restore loses. */
  forgetNode(node) {
    for (const overlay of this.#overlays.filter((each) => each.node === node)) this.#delete(overlay);
  }

  async #isKnown({ node, base }) {
    for (const member of this.cluster.members) {
      const { body } = await member.call('GET', `/api/v1/images/${base.name.replace(':', '/')}`);
      if (body.hash !== base.hash || !JSON.stringify([body.overlays, body.in_use]).includes(node.id)) return false;
    }
    return true;
  }

  /** `isFinal`: read all overlays. Otherwise some stay unread, so that their nodes lack the base. */
  async check(draw, isFinal) {
    const { cluster } = this;
    for (const overlay of this.#overlays) {
      const isSampled = draw.chance(0.3) || isFinal;
      overlay.isKnown ||= await this.#isKnown(overlay);
      // A read needs space for the complete base.
      if (!isSampled || overlay.base.mayBeLost || overlay.isAtRisk || overlay.node.quota > 0) continue;
      const args = this.#comparison(overlay);
      await cluster.eventually(3, 'an overlay is unreadable', async () => {
        const done = await this.#qemu('qemu-img', args, cluster.timeoutMs / 2);
        this.#verify(overlay, done);
        assert.ok(done.isOk, `${done.summary}; it is on ${overlay.node.name}, and its base is ${overlay.base}`);
      });
      cluster.note(`the check reads ${overlay.path}`);
    }
  }

  /** A node that has lost track of an overlay keeps the registration until an operator ends it. */
  async deleteAll() {
    const { cluster } = this;
    for (const overlay of this.#overlays) this.#delete(overlay);
    if (this.#bases.size === 0) return;
    await cluster.eventually(5, 'an overlay cannot be unregistered', async () => {
      for (const node of cluster.nodes) {
        const { items } = await node.api('GET', '/overlays');
        const ids = items.filter((item) => item.node === node.id).map(({ id }) => id);
        const done = ids.length > 0 && await cluster.run(node, ['images', 'overlay', '--unregister', ...ids], { mayFail: isNotFound });
        assert.ok(!done, done.summary);
      }
    });
  }
}

// Versions of images, with their channels, pins and signatures.

import assert from 'node:assert/strict';

import { digest } from '../content.mjs';
import { isNotFound } from './cluster.mjs';
import { Content } from './content.mjs';
import { Register, tick } from './register.mjs';
import { keptBytes, withEviction } from './space.mjs';
import { mentions, Violation } from './violation.mjs';

/** Large enough for a node to use one version as the base of another. */
export const IMAGE_SIZE = 512 << 10;
const CHANGE = 32 << 10;
const BLOCK = 4096;
const CHANNELS = ['stable', 'stable', 'stable', 'testing'];
/** A node that has just started waits some seconds for the others before it resolves a channel. */
const CHANNEL_READ_MS = 7000;
/** The nodes accept this image only with a signature. */
const SIGNED = 'signed';

const isConflict = (done) => /already exists|other content|different content/.test(done.err);
const isPromoted = (done) => /was not deleted, because the channel/.test(done.err);

class Version {
  /** Each content that a command has tried to add as this version. */
  contents = [];
  /** The content of the version; undefined if it may have several. */
  content;
  /** A command has added the version, and none may have deleted it. */
  isRequired = false;
  /** All nodes listed the version when they last agreed, and no command has deleted it since. */
  isListed = false;
  /** The ids of the keys that have signed `content`. */
  signers = new Set();

  constructor(name, number) {
    Object.assign(this, { name, number, ref: `${name}:${number}` });
  }

  get isReadable() {
    return this.isRequired && this.content !== undefined && !this.content.mayBeLost;
  }
}

export class Images {
  commands = {
    'images add': [10, (draw) => this.#add(draw)],
    'images add --copies': [3, (draw) => this.#add(draw, draw.pick([2, 'all']))],
    'images promote': [8, (draw) => this.#promote(draw)],
    'images promote --wait': [4, (draw) => this.#promoteAndWait(draw, 1)],
    'twin promotions': [2, (draw) => this.cluster.isHealthy && this.#promoteAndWait(draw, 2)],
    'roll back after a killed preload': [2, (draw) => this.#rollBackAfterPreload(draw)],
    'images rollback': [2, (draw) => this.#rollBack(draw)],
    'images rm': [3, (draw) => this.#remove(draw)],
    'images rm CHANNEL': [0.5, (draw) => this.#removeChannel(draw)],
    'images keep': [3, (draw) => this.#keep(draw)],
    'images pin': [2, (draw) => this.#pin(draw)],
    'images unpin': [1, (draw) => this.#unpin(draw)],
    'images prefetch': [1, (draw) => this.#onVersion(draw, this.cluster.nodes,
      (node, version) => this.cluster.read(node, ['images', 'prefetch', version.ref], this.accessTo(version, node)))],
    'images get': [5, (draw) => this.#get(draw, [])],
    'images get --keep': [1, (draw) => this.#get(draw, ['--keep'])],
    'images get CHANNEL': [5, (draw) => this.#getChannel(this.cluster.pick(draw), draw.pick(this.#channelsOf()))],
    'images sign': [2, (draw) => this.#sign(draw)],
    'images describe': [2, (draw) => this.#describe(draw)],
    'rotate the key': [0.7, (draw) => this.#rotateKey(draw)],
  };
  versions = [];
  /** Set by the owner of this object. */
  overlays;
  replicas;
  rollouts;
  #channels = new Map(); // a Register of contents for each NAME:CHANNEL
  #pins = []; // { node, version }

  /** `names`: the images of this round. `restartAll()` restarts each node. */
  constructor(cluster, names, restartAll) {
    Object.assign(this, { cluster, names, restartAll });
    cluster.agreements.push(() => this.#list());
  }

  contents() {
    return this.versions.flatMap((version) => version.contents);
  }

  get required() {
    return this.versions.filter((version) => version.isRequired);
  }

  get readable() {
    return this.versions.filter((version) => version.isReadable);
  }

  /** The catalogue, on which all nodes agree. */
  #list() {
    return this.cluster.agreed(async (node) => (await node.api('GET', '/images?limit=1000')).items.map((image) => ({
      ref: `${image.name}:${image.version}`, hash: image.hash, conflict: image.conflict, channels: image.channels,
      signers: (image.signatures ?? []).map((signature) => signature.key_id).sort() })));
  }

  /** `options` for a command that publishes under `name`. */
  signing(name) {
    return name === SIGNED ? ['--sign', this.cluster.publishers[0].file] : ['--unsigned'];
  }

  /** Whether `node` must have learnt of `version`. */
  isKnown(version, node) {
    return version.addedOn === node || version.addedAt < this.cluster.convergedAt;
  }

  /** The options for a command that uses `version` on `node`. */
  accessTo(version, node) {
    return { mayFail: !version.content?.isIntact || (!this.isKnown(version, node) && isNotFound) };
  }

  /** Call `action` with one of `nodes` and a readable version. */
  #onVersion(draw, nodes, action) {
    const [node, version] = [this.cluster.pick(draw, nodes), draw.recent(this.readable)];
    return node && version && action(node, version);
  }

  nextVersion(name) {
    return new Version(name, this.versions.filter((version) => version.name === name).length + 1);
  }

  /** Record the result of a command that adds `bytes` as `version`. `copies`: its option --copies. */
  recordAdd(version, bytes, done, copies) {
    const content = new Content(version.ref, bytes, ({ node, tags }) => version.isRequired
      ? tags.includes(`pinned:${version.ref}`) || (tags.includes(`image:${version.ref}`) && !node.isConsumer)
      : tags.some((tag) => tag.startsWith('image-lease:')) && this.overlays.hasOverlay(node, content));
    content.version = version;
    if (!this.versions.includes(version)) this.versions.push(version);
    if (!done.isOk && isConflict(done)) return content;
    version.addedAt = tick();
    version.contents.push(content);
    // The nodes may accept both contents, as a conflict, unless all of them had deleted the earlier one.
    version.content = version.contents.length === 1 || version.isAbsent ? content : undefined;
    version.isAbsent = false;
    version.signers.clear();
    content.mayBeLost = !done.isOk;
    if (done.isOk) {
      content.hash = JSON.parse(done.out).hash;
      version.isRequired ||= version.content === content;
      if (version.name === SIGNED) version.signers.add(this.cluster.publishers[0].id);
    }
    this.replicas.recordAdd(content, done, copies);
    return content;
  }

  /** The next build of an image. No earlier build contains `uniqueBytes`, which begin a block. */
  build(draw, name = draw.pick(this.names)) {
    const latest = this.versions.findLast((version) => version.name === name);
    const bytes = Buffer.from(latest?.contents.at(-1)?.data ?? draw.bytes(IMAGE_SIZE));
    const [change, offset] = [draw.bytes(CHANGE), draw.between(BLOCK, IMAGE_SIZE - CHANGE)];
    change.copy(bytes, offset);
    return { name, bytes, uniqueBytes: change.subarray(BLOCK - offset % BLOCK).subarray(0, 32) };
  }

  #addition({ name, ref }, bytes, copies) {
    return ['images', 'add', ref, this.cluster.newFile('disk.raw', bytes), '--json', ...this.signing(name),
      ...copies ? ['--copies', copies] : []];
  }

  /** Add a result of build() as a new version, which must succeed. Returns its Content. */
  async addBuilt(node, { name, bytes }, copies) {
    const version = Object.assign(this.nextVersion(name), { addedOn: node });
    return this.recordAdd(version, bytes, await this.cluster.enforce(node, this.#addition(version, bytes, copies)), copies);
  }

  /** A build job takes the next number that its node knows, which may exist elsewhere. */
  async #add(draw, copies, name = draw.pick(this.names)) {
    const { cluster } = this;
    const node = cluster.pick(draw, cluster.members);
    if (!node) return false;
    const latest = this.versions.findLast((version) => version.name === name);
    const isUnknown = latest?.contents.length < 2 && !latest.isListed &&
      (!latest.isRequired || cluster.outage.includes(node) !== cluster.outage.includes(latest.addedOn));
    const version = isUnknown && draw.chance(0.7) ? latest : this.nextVersion(name);
    const { bytes } = this.build(draw, name);
    const args = this.#addition(version, bytes, copies);
    version.addedOn = node;
    const mayFail = version === latest && isConflict;
    this.recordAdd(version, bytes, await withEviction(cluster, node, () => cluster.run(node, args, { mayFail })), copies);
    return true;
  }

  /** The Register of NAME:CHANNEL. */
  channel(ref) {
    if (!this.#channels.has(ref)) this.#channels.set(ref, new Register());
    return this.#channels.get(ref);
  }

  /** The channels that exist or may exist, as pairs of NAME:CHANNEL and its Register. */
  #channelsOf(name) {
    return [...this.#channels].filter(([ref, register]) => (!name || ref.startsWith(`${name}:`)) &&
      register.possible.some(Boolean));
  }

  /** The content of `contents` that has `hash`. A failed command has not reported its hash. */
  #withHash(contents, hash) {
    return contents.find((content) => content.hash === hash) ?? contents.findLast((content) => !content.hash);
  }

  #recordMove(register, candidates, done) {
    if (!done.isOk) {
      if (done.code !== 4) for (const content of candidates) register.write(content, false);
      return;
    }
    const content = this.#withHash(candidates, JSON.parse(done.out).hash);
    if (!content) throw new Violation(2, 'a channel moves to content that nobody has chosen', done.summary + done.out);
    register.write(content, true);
    // Another node may have deleted the version before it knew of this move.
    if (!content.version.isRequired) register.write(null, false);
  }

  async #promote(draw, version = draw.recent(this.required.slice(-3)), channel = draw.pick(CHANNELS)) {
    const { cluster } = this;
    const node = cluster.pick(draw, cluster.members);
    if (!node || !version) return false;
    this.#recordMove(this.channel(`${version.name}:${channel}`), version.contents, await cluster.run(node,
      ['images', 'promote', version.ref, channel, '--json', ...this.signing(version.name)], this.accessTo(version, node)));
    return true;
  }

  /** A wait can fail after the move, which the output then shows. */
  #recordWait(register, candidates, done) {
    if (!/was not moved/.test(done.err)) this.#recordMove(register, candidates, { ...done, isOk: done.isOk || done.out !== '' });
  }

  /** `jobs` commands run at the same time. */
  async #promoteAndWait(draw, jobs) {
    const { cluster, rollouts } = this;
    const nodes = Array.from({ length: jobs }, () => cluster.pick(draw, cluster.members));
    const version = draw.recent(this.required.filter(({ name }) => rollouts.names.includes(name)).slice(-3));
    if (!nodes[0] || !version) return false;
    if (cluster.isHealthy && draw.chance(0.7)) await cluster.converge();
    const args = ['images', 'promote', version.ref, 'stable', '--json', draw.pick(['--wait', '--preload']),
      ...this.signing(version.name)];
    const results = await Promise.all(nodes.map((node) => rollouts.runWait(draw, node, version.name, args, version.contents)));
    // Twins make one move, so a rollback undoes both.
    for (const done of results.every(({ isOk }) => isOk) ? [results[0]] : results)
      this.#recordWait(this.channel(`${version.name}:stable`), version.contents, done);
    return true;
  }

  /** The content to which a rollback must move a channel; undefined if the rollback may fail. */
  #rollbackTarget({ previous }) {
    return previous?.version.isReadable && previous.version.content === previous ? previous : undefined;
  }

  async #rollBack(draw, [ref, register] = draw.pick(this.#channelsOf()) ?? []) {
    const { cluster, rollouts } = this;
    const node = cluster.pick(draw, cluster.members);
    if (!node || !ref) return false;
    const [[name, channel], target] = [ref.split(':'), this.#rollbackTarget(register)];
    const args = ['images', 'rollback', ref, '--json', ...this.signing(name)];
    const done = target && channel === 'stable' && rollouts.names.includes(name) && draw.chance(0.7)
      ? await rollouts.runWait(draw, node, name, [...args, draw.pick(['--wait', '--wait', '--preload'])], [target])
      : await cluster.run(node, args, target ? this.accessTo(target.version, node) : { mayFail: true });
    if (done.isOk && done.out === '') throw new Violation(8, 'a rollback does not move its channel', done.summary);
    this.#recordWait(register, target ? [target] : register.since(0).filter(Boolean), done);
    return true;
  }

  /** The step adds the versions that it needs: up to two for the channel's history, and one for the preload. */
  async #rollBackAfterPreload(draw) {
    const { cluster, rollouts } = this;
    const name = draw.pick(rollouts.names);
    if (!name || !cluster.isHealthy || rollouts.targetsOf(name).certain.length < 2) return false;
    const [ref, register] = [`${name}:stable`, this.channel(`${name}:stable`)];
    for (let moves = 0; moves <= 2; moves++) {
      await this.#add(draw, undefined, name);
      const version = this.versions.findLast((each) => each.name === name);
      if (!version.isReadable) return false;
      await cluster.converge();
      if (this.#rollbackTarget(register))
        return await rollouts.killPreload(draw.pick(cluster.members), version) && this.#rollBack(draw, [ref, register]);
      await this.#promote(draw, version, 'stable');
    }
    return false;
  }

  #recordDeletion(version) {
    Object.assign(version, { isRequired: false, isListed: false });
    this.overlays.recordDeletion(version);
    this.replicas.recordDeletion(version);
  }

  /** An operator mostly deletes the versions that a channel has left. */
  async #remove(draw) {
    const { cluster } = this;
    const left = this.#channelsOf().flatMap(([, register]) => register.since(cluster.convergedAt).slice(0, -1))
      .map((content) => content?.version).filter((version) => version?.isRequired);
    const node = cluster.pick(draw, cluster.members);
    const version = draw.pick(left.length > 0 && draw.chance(0.7) ? left : this.required);
    if (!node || !version) return false;
    const { mayFail } = this.accessTo(version, node);
    const mayBePromoted = this.#channelsOf(version.name)
      .some(([, register]) => register.since(cluster.convergedAt).some((content) => content?.version === version));
    const done = await cluster.run(node, ['images', 'rm', version.ref],
      { mayFail: mayFail === true || ((result) => (mayBePromoted && isPromoted(result)) || (mayFail && mayFail(result))) });
    if (done.code === 4 || isPromoted(done)) return true;
    this.#recordDeletion(version);
    return true;
  }

  async #removeChannel(draw) {
    const { cluster } = this;
    const [node, [ref, register] = []] = [cluster.pick(draw, cluster.members), draw.pick(this.#channelsOf())];
    if (!node || !ref) return false;
    const mayFail = register.since(cluster.convergedAt).includes(null) && isNotFound;
    register.write(null, (await cluster.run(node, ['images', 'rm', ref], { mayFail })).isOk);
    return true;
  }

  async #keep(draw) {
    const { cluster } = this;
    const [node, name] = [cluster.pick(draw, cluster.members), draw.recent(this.required)?.name];
    if (!node || !name) return false;
    const done = await cluster.run(node, ['images', 'keep', name, '--last', draw.between(1, 2)],
      { mayFail: !this.required.some((version) => version.name === name && this.isKnown(version, node)) && isNotFound });
    const actions = new Map(done.out.split('\n').map((line) => line.split('\t').slice(0, 2)));
    const promoted = this.#channelsOf(name).map(([, { possible }]) => possible.length === 1 && possible[0].version);
    for (const version of this.versions.filter((each) => each.name === name)) {
      const isDeleted = actions.get(version.ref)?.startsWith('delete');
      if (done.isOk && (version.isListed || version.isHidden) && !mentions(done.text, version.ref))
        this.cluster.report(new Violation(5, '`images keep` ignores a version', `${version.ref}; ${done.summary}`));
      if (isDeleted && version.isRequired && promoted.includes(version))
        throw new Violation(1, '`images keep` deletes the version of a channel', `${version.ref}; ${done.summary}`);
      if (isDeleted) this.overlays.checkUnused(version, done);
      // A command that has failed may have deleted any version that nothing needs.
      if (isDeleted || (!done.isOk && !promoted.includes(version))) {
        this.#recordDeletion(version);
        version.isHidden = false;
        for (const [, register] of this.#channelsOf(name))
          if (register.possible.some((content) => content?.version === version)) register.write(null, false);
      }
    }
    return true;
  }

  #pin(draw) {
    const { cluster } = this;
    return this.#onVersion(draw, cluster.nodes, async (node, version) => {
      const cannotFit = async () => node.quota > 0 && await keptBytes(node) + IMAGE_SIZE > node.quota &&
        !(await node.api('GET', '/blobs?limit=1000')).items.some(({ hash }) => hash === version.content.hash);
      const couldNotFit = await cannotFit();
      const done = await cluster.read(node, ['images', 'pin', version.ref], this.accessTo(version, node));
      if (!done.isOk) return true;
      if (couldNotFit && !/warning/i.test(done.err) && await cannotFit())
        this.cluster.report(new Violation(4, '`images pin` succeeds for an image that cannot fit', done.summary));
      this.#pins.push({ node, version, content: version.content });
      return true;
    });
  }

  async #unpin(draw) {
    const { node, version, content } = draw.pick(this.#pins) ?? {};
    if (!node || node.isDown) return false;
    this.#pins = this.#pins.filter((pin) => pin.node !== node || pin.version !== version);
    await this.cluster.run(node, ['images', 'unpin', version.ref], { mayFail: !version.isRequired && isNotFound });
    await this.cluster.excuseUnkept([content]);
    return true;
  }

  /** The node no longer has its pins, or has those of a backup. */
  forgetNode(node) {
    this.#pins = this.#pins.filter((pin) => pin.node !== node);
  }

  #identify(contents, path) {
    const found = this.cluster.digestOf(path);
    return contents.find((content) => content && digest(content.data) === found);
  }

  #get(draw, options) {
    const { cluster } = this;
    return this.#onVersion(draw, cluster.downloaders, async (node, version) => {
      const path = cluster.newPath('out');
      const done = await withEviction(cluster, node, () =>
        cluster.read(node, ['images', 'get', version.ref, '-o', path, ...options], this.accessTo(version, node)));
      if (done.isOk && !this.#identify([version.content], path))
        throw new Violation(1, 'a version gives other bytes', done.summary);
      return true;
    });
  }

  /** `since`: the node must know the moves before this time, or warn. */
  #verifyChannel(register, path, since, done) {
    const content = this.#identify(register.since(0), path);
    if (!content) throw new Violation(2, 'a channel gives bytes that nobody has promoted', done.summary);
    if (!register.since(since).includes(content) && !/warning/i.test(done.err)) {
      this.cluster.report(new Violation(2, 'a channel is outdated without a warning',
        `${done.summary}; it gives ${content} instead of ${register.possible.map(String).join(' or ')}`));
    }
  }

  /** A host that boots starts its VMs from a channel, which may have moved meanwhile. */
  async boot(draw, node) {
    const moved = this.#channelsOf().filter(([, register]) => register.since(this.cluster.convergedAt).length > 1);
    if (draw.chance(0.6)) await this.#getChannel(node, draw.pick(moved));
  }

  /** A node may lag behind until it can know better: when it has just started, or misses the leader. */
  async #getChannel(node, [ref, register] = []) {
    const { cluster } = this;
    if (!ref || register.possible.some((content) => content?.mayBeLost)) return false;
    const [path, hadLeader] = [cluster.newPath('out'), await cluster.hasLeader(node)];
    const mayFail = !register.since(cluster.convergedAt)
      .every((content) => content?.isIntact && content.version.isReadable && this.isKnown(content.version, node));
    const done = await withEviction(cluster, node, () =>
      cluster.read(node, ['images', 'get', ref, '-o', path], { mayFail, limitMs: CHANNEL_READ_MS }));
    const isCutOff = !hadLeader && cluster.outage.includes(node) && !await cluster.hasLeader(node);
    if (done.isOk) this.#verifyChannel(register, path, isCutOff ? tick() : node.currentAt, done);
    return true;
  }

  #sign(draw) {
    const publisher = draw.pick(this.cluster.publishers);
    return this.#onVersion(draw, this.cluster.members, async (node, version) => {
      const done = await this.cluster.run(node, ['images', 'sign', version.ref, '--sign', publisher.file],
        this.accessTo(version, node));
      if (done.isOk && version.signers.size < 3) version.signers.add(publisher.id);
      else if (done.isOk) version.signers = new Set([publisher.id]); // a version keeps four signatures
      return true;
    });
  }

  /** The client has no command for this; the dashboard has. */
  #describe(draw) {
    return this.#onVersion(draw, this.cluster.members, async (node, { name, number }) => {
      const path = `/api/v1/images/${name}/${number}`;
      const { status } = await node.call('PATCH', path, { json: { description: `step ${this.cluster.step}` } });
      this.cluster.note(`${node.name}: PATCH ${path} with a description -> status ${status}`);
      return true;
    });
  }

  /** As in docs/signing.md: sign what is still needed with the other key, and stop trusting the old one. */
  async #rotateKey(draw) {
    const { cluster } = this;
    const versions = this.versions.filter(({ name }) => name === SIGNED);
    if (!cluster.isHealthy || !versions.some((version) => version.isRequired)) return false;
    await cluster.converge();
    await this.check(draw);
    const [old, next] = cluster.publishers;
    cluster.publishers = [next, cluster.newPublisher()];
    cluster.note(`the key ${next.label} replaces ${old.label}`);
    const run = (args) => cluster.enforce(cluster.members[0], ['images', ...args, '--json', ...this.signing(SIGNED)]);
    const channels = this.#channelsOf(SIGNED);
    const needed = [versions.findLast((version) => version.isRequired), ...draw.chance(0.5) ? this.overlays.bases : [],
      ...channels.map(([, register]) => register.possible[0]?.version)];
    for (const version of versions.filter((each) => each.isListed)) {
      if (needed.includes(version) && version.content) {
        await run(['sign', version.ref]);
        version.signers = new Set([next.id]);
      } else {
        version.isHidden = !version.signers.has(next.id);
        this.#recordDeletion(version);
      }
    }
    for (const [ref, register] of channels) {
      const { version } = register.possible[0] ?? {};
      if (!version?.isListed) register.write(null, false);
      else this.#recordMove(register, version.contents, await run(['promote', version.ref, ref.split(':')[1]]));
    }
    await cluster.converge();
    await this.restartAll();
    return true;
  }

  forgetConsistentState(since) {
    for (const register of this.#channels.values()) register.forget(since);
  }

  /** The next check finds out which of the later versions remain, and which deleted ones have returned. */
  forgetReplicatedState(since) {
    for (const version of this.versions) {
      version.signers.clear();
      if (version.addedAt < since) continue;
      this.#recordDeletion(version);
      if (version.contents.length > 1) version.content = undefined;
    }
    for (const register of this.#channels.values())
      if (register.possible.some((content) => content && !content.version.isRequired)) register.write(null, false);
  }

  /** A node that verifies signatures keeps a move that a recovery has lost, until the next release. */
  async repeatSignedReleases(draw) {
    const { cluster } = this;
    const node = cluster.members.find(({ quota }) => quota === 0);
    for (const [ref, register] of this.#channelsOf(SIGNED).filter(([, { possible }]) => possible.length > 1)) {
      const content = await this.addBuilt(node, this.build(draw, SIGNED));
      register.settle();
      this.#recordMove(register, [content],
        await cluster.enforce(node, ['images', 'promote', content.name, ref.split(':')[1], '--json', ...this.signing(SIGNED)]));
    }
  }

  /** No node takes over a version that it refuses, or the losing content of a conflict. */
  mayBlockDrain() {
    return this.versions.some((version) => version.isHidden || !version.content);
  }

  #checkVersion(version, listed, copies) {
    version.isListed = listed !== undefined;
    version.isAbsent = !listed && !version.isHidden && version.name !== SIGNED;
    if (!listed && version.isRequired) throw new Violation(1, 'a version has disappeared', version.ref);
    if (!listed) return;
    const content = this.#withHash(version.content ? [version.content] : version.contents, listed.hash);
    if (!content) throw new Violation(1, 'a version has other content', JSON.stringify(listed));
    if (content !== version.content) return;
    if (!version.isRequired && content.hash) {
      // A deletion has failed. The nodes may have released the replicas meanwhile.
      version.isRequired = true;
      version.signers.clear();
      content.mayBeLost = true;
    }
    const erased = [...version.signers].find((id) => !listed.signers.includes(id));
    version.signers.delete(erased);
    if (erased) this.cluster.report(new Violation(1, 'a signature has disappeared', `${erased} on ${version.ref}`));
    if (content.damagedOn.size === 0 && copies.get(content).some((copy) => content.isKept(copy) &&
      copy.tags.includes(`image:${version.ref}`))) content.mayBeLost = false;
  }

  async #checkChannel(draw, ref, register, list) {
    const { cluster } = this;
    const [name, channel] = ref.split(':');
    const listed = list.find((image) => image.ref.startsWith(`${name}:`) && image.channels.includes(channel));
    const { possible } = register;
    // A channel may give an error while its version has a conflict.
    const isDisputed = possible.some((content) => content && content.version.content !== content);
    const content = listed ? this.#withHash(possible.filter(Boolean), listed.hash) : null;
    if (!possible.includes(content) && !isDisputed) {
      const detail = `${ref} gives ${listed?.ref ?? 'nothing'} instead of ${possible.map(String).join(' or ')}`;
      if (listed) throw new Violation(2, 'a channel has moved by itself', detail);
      cluster.report(new Violation(1, 'a channel has disappeared', detail));
      register.write(null, true);
    }
    const [reader, path] = [draw.pick(cluster.unlimited), cluster.newPath('out')];
    const get = ['images', 'get', ref, '-o', path];
    if (isDisputed) {
      if (possible.some((each) => each?.version.contents.some(({ mayBeLost }) => mayBeLost))) return;
      const done = await cluster.read(reader, get, { mayFail: true });
      if (done.isOk) this.#verifyChannel(register, path, tick(), done);
      return;
    }
    // The channel of a version that is deleted or refused can return with that version.
    if (content || possible.length === 1) register.resolve(content);
    if (!content?.version.isReadable) return;
    this.#verifyChannel(register, path, tick(),
      await cluster.eventually(1, 'a channel is unreadable', () => cluster.succeed(reader, get)));
  }

  async check(draw) {
    const { cluster } = this;
    if (this.versions.length === 0) return;
    const list = await cluster.eventually(1, 'the nodes do not agree', () => this.#list());
    const copies = await cluster.survey(this.contents());
    for (const version of this.versions)
      this.#checkVersion(version, list.find(({ ref }) => ref === version.ref), copies);
    // Reading all versions would be expensive, and would spread cached copies.
    const sample = draw.pick(this.readable);
    for (const version of this.readable.filter((each) => each === sample || copies.get(each.content).length === 0)) {
      const [reader, path] = [draw.pick(cluster.unlimited), cluster.newPath('out')];
      const done = await cluster.eventually(1, 'a version is unreadable', () =>
        cluster.succeed(reader, ['images', 'get', version.ref, '-o', path]));
      if (!this.#identify([version.content], path)) throw new Violation(1, 'a version gives other bytes', done.summary);
    }
    for (const [ref, register] of this.#channelsOf()) await this.#checkChannel(draw, ref, register, list);
  }

  async deleteAll() {
    const { cluster } = this;
    const [node] = cluster.members;
    if (this.versions.length === 0) return;
    for (const name of this.names) await cluster.run(node, ['images', 'copies', name, 'none'], { mayFail: true });
    await cluster.eventually(5, 'a version cannot be deleted', async () => {
      for (const [ref] of this.#channelsOf()) await cluster.run(node, ['images', 'rm', ref], { mayFail: true });
      const refused = (await cluster.succeed(node, ['images', 'ls', '--refused'])).out.match(/^\S+/gm) ?? [];
      const refs = new Set([...(await this.#list()).map(({ ref }) => ref), ...refused]);
      if (refs.size > 0) assert.fail((await cluster.run(node, ['images', 'rm', ...refs], { mayFail: true })).summary);
    });
  }

  /** An operator releases what `firn ls` shows under the name of an image. The lease of a disk that a VM
   * has read lasts for a day, and has no tag while the file is partial. */
  release(node, { hash, state, tags, names }) {
    const pin = tags.find((tag) => tag.startsWith('pinned:'));
    if (pin) return ['images', 'unpin', pin.slice('pinned:'.length)];
    const isLeased = state === 'partial' || tags.includes(`image-lease:${hash}`);
    if (isLeased && this.overlays.mayHaveRead(hash)) return ['rm', '--force', hash];
    return this.versions.some(({ ref }) => names.includes(ref)) && tags.length === 0 ? ['rm', hash] : undefined;
  }
}

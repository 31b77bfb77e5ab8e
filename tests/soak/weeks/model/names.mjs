// Files and folders that members add and send under a name, and the mirrors of such a folder.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';

import { writeFiles } from '../../../node/lib/content.mjs';
import { digest, digests, digestsIn } from '../content.mjs';
import { isNotFound } from './cluster.mjs';
import { Content } from './content.mjs';
import { withEviction } from './space.mjs';
import { Violation } from './violation.mjs';

const [FILE, FOLDER, TAG] = ['notes', 'reports', 'ledger'];
const FILE_SIZE = 40_000;
/** Nodes estimate each other's clocks from round trips, which are slow on a busy machine. */
const CLOCK_ERROR_MS = 3000;

const hasWarning = (done) => /warning/i.test(done.err);

export class Names {
  commands = {
    add: [4, (draw) => this.#store(draw, 'add')],
    send: [4, (draw) => this.#store(draw, 'send')],
    get: [3, (draw) => this.#get(draw)],
    'get --delete': [3, (draw) => this.#updateMirror(draw)],
    rm: [1, (draw) => this.#remove(draw)],
    'add identical': [2, (draw) => this.#addIdentical(draw)],
    'rm --name': [1.5, (draw) => this.#removeName(draw)],
    untag: [0.5, (draw) => this.#untag(draw)],
    'prune --untagged': [0.5, (draw) => this.#pruneUntagged(draw)],
    'upload with keep=tag': [2, (draw) => this.#uploadTwice(draw)],
  };
  /** Oldest first. Each is a Content with `owner`, `begin` and `end` (of its command), `isDeleted`,
   * and `mayPostdateBackup`, if its owner has been restored since. A FILE from `add` also has
   * `aliases`, the other names under which its owner has added the same bytes. */
  #versions = [];
  /** The version that each mirror has. */
  #mirrors = new Map();
  #aliasCount = 0;

  constructor(cluster) {
    this.cluster = cluster;
  }

  contents() {
    return this.#versions.filter((version) => !version.isDeleted);
  }

  #readable(name) {
    return this.contents().filter((version) => version.name === name && !version.mayBeLost);
  }

  #isOlder(version, other) {
    return other.begin > version.end + (other.owner === version.owner ? 0 : CLOCK_ERROR_MS);
  }

  async #store(draw, command, name = draw.pick([FILE, FOLDER, FOLDER, TAG])) {
    const { cluster } = this;
    const previous = this.#versions.findLast((version) => version.name === name);
    const isSameOwner = cluster.members.includes(previous?.owner) && draw.chance(0.5);
    const owner = cluster.pick(draw, isSameOwner ? [previous.owner] : cluster.members);
    if (!owner) return false;
    const bytes = draw.bytes(FILE_SIZE);
    const data = name === FOLDER ? { ...previous?.data, [`f${draw.between(1, 4)}`]: bytes } : bytes;
    let path = join(cluster.newPath('in'), name);
    if (name === FOLDER) writeFiles(cluster.resolve(path), data);
    else path = cluster.newFile(name === TAG ? 'dump' : name, data);
    const receiver = draw.pick(cluster.members);
    const isDelivered = command === 'send' && receiver !== owner && cluster.isHealthy && draw.chance(0.3);
    const version = new Content(name, data, (copy) => copy.node === owner);
    Object.assign(version, { owner, begin: performance.now(), aliases: name === FILE && command === 'add' ? [] : undefined });
    const done = await cluster.run(owner, [name === TAG ? 'add' : command, path, '--json',
      ...name === TAG ? ['--tag', TAG] : isDelivered ? ['--to', receiver.name] : []]);
    if (name === TAG) this.#endTag(owner);
    this.#versions.push(Object.assign(version, { end: performance.now(), isDeleted: !done.isOk,
      hash: done.out.match(/"hash":"(\w+)"/)?.[1] }));
    return true;
  }

  /** A tag names one version on each node. */
  #endTag(owner) {
    for (const old of this.#versions) if (old.name === TAG && old.owner === owner) old.isDeleted = true;
  }

  /** Replace the tag with keep=tag, and return whether the node has accepted the upload. */
  async #upload(draw, owner) {
    const { cluster } = this;
    const version = new Content(TAG, draw.bytes(FILE_SIZE), (copy) => copy.node === owner);
    const begin = performance.now();
    const { status, body } = await owner.call('PUT', `/api/v1/blobs?tag=${TAG}&keep=tag`, { body: version.data });
    const summary = `${owner.name}: PUT /blobs?tag=${TAG}&keep=tag: ${status} ${body.hash ?? body.detail}`;
    const isOk = status < 300;
    cluster.note(summary);
    if (!isOk && cluster.isHealthy && !(owner.quota > 0 && body.code === 'no_space'))
      cluster.report(new Violation(6, 'an upload fails on a healthy cluster', summary));
    this.#endTag(owner);
    this.#versions.push(Object.assign(version, { owner, begin, end: performance.now(), isDeleted: !isOk, hash: body.hash }));
    return isOk;
  }

  /** The model forgets the replaced version. No command releases it, so the final prune must delete it. */
  async #uploadTwice(draw) {
    const owner = this.cluster.pick(draw, this.cluster.members);
    if (!owner) return false;
    if (await this.#upload(draw, owner) && await this.#upload(draw, owner)) this.#versions.splice(-2, 1);
    return true;
  }

  /** The version that a successful command has written to `path`. */
  #identify(name, path, done) {
    const { cluster } = this;
    const found = name === FOLDER ? digestsIn(cluster.resolve(path, name)) : cluster.digestOf(path);
    const version = this.#versions.findLast((each) => each.name === name &&
      isDeepStrictEqual(name === FOLDER ? digests(each.data) : digest(each.data), found));
    if (!version) throw new Violation(1, 'a name gives bytes that nobody has added', done.summary);
    return version;
  }

  #newerThan(version) {
    return this.#readable(version.name).findLast((other) => this.#isOlder(version, other));
  }

  /** Run `firn get`, and return the version that it has written; undefined if it has failed. */
  async #fetch(node, name, path, option) {
    const { cluster } = this;
    const mayFail = this.#versions.some((version) => version.name === name && !version.isIntact);
    const done = await withEviction(cluster, node, () => cluster.read(node, ['get', name, '-o', path, ...option], { mayFail }));
    if (!done.isOk) return undefined;
    const version = this.#identify(name, path, done);
    const newer = this.#newerThan(version);
    if (newer && !hasWarning(done)) {
      cluster.report(new Violation(2, 'a name gives an older version without a warning',
        `${done.summary}; ${newer} is newer`));
    }
    return version;
  }

  async #get(draw) {
    const name = draw.pick([FILE, FOLDER, TAG]);
    if (this.#readable(name).length === 0) return false;
    await this.#fetch(this.cluster.pick(draw), name, this.cluster.newPath('out'), []);
    return true;
  }

  /** A mirror may be the last copy of files, so it goes back only to follow a deletion. */
  async #updateMirror(draw, node = this.cluster.pick(draw, this.cluster.unlimited.slice(0, 2))) {
    const { cluster } = this;
    if (!node || !this.contents().some(({ name }) => name === FOLDER)) return false;
    const had = this.#mirrors.get(node);
    const isKnown = had && !had.isDeleted && !had.isReported &&
      (await cluster.copiesOf(had)).some((copy) => copy.node === node);
    const has = await this.#fetch(node, FOLDER, `${node.name}-mirror`, ['--delete']);
    if (has && isKnown && this.#isOlder(has, had))
      cluster.report(new Violation(1, '`get --delete` reverts a mirror', `on ${node.name}, from ${had} to ${has}`));
    if (has) this.#mirrors.set(node, has);
    else this.#mirrors.delete(node);
    return true;
  }

  #pickOwned(draw, versions) {
    return draw.recent(versions.filter(({ owner }) => this.cluster.nodes.includes(owner) && !owner.isDown));
  }

  async #remove(draw) {
    const version = this.#pickOwned(draw, this.contents());
    if (!version) return false;
    version.isDeleted = true;
    return this.cluster.run(version.owner, ['rm', '--force', version.hash],
      { mayFail: (version.mayPostdateBackup || version.damagedOn.has(version.owner)) && isNotFound });
  }

  /** The versions whose names the model knows. A restore may have undone any change of them. */
  #withKnownNames() {
    return this.contents().filter((version) => version.aliases && version.isIntact && !version.mayPostdateBackup);
  }

  async #addIdentical(draw) {
    const { cluster } = this;
    const version = this.#pickOwned(draw, this.#withKnownNames().filter(({ owner }) => cluster.members.includes(owner)));
    if (!version) return this.#store(draw, 'add', FILE);
    const alias = `copy${++this.#aliasCount}`;
    if ((await cluster.run(version.owner, ['add', cluster.newFile(alias, version.data)])).isOk) version.aliases.push(alias);
    return true;
  }

  /** Remove one of several names. If that is the version's own name, an alias continues as a new version. */
  async #removeName(draw) {
    const version = this.#pickOwned(draw, this.#withKnownNames().filter(({ aliases }) => aliases.length > 0));
    if (!version) return false;
    const [name, ...others] = draw.shuffled([version.name, ...version.aliases]);
    if (name === version.name) {
      this.#versions.push(Object.assign(new Content(), version, { name: others[0], aliases: others.slice(1) }));
      version.isDeleted = true;
    } else {
      version.aliases = version.aliases.filter((alias) => alias !== name);
    }
    return this.cluster.run(version.owner, name === FILE || draw.chance(0.5) ? ['rm', version.hash, '--name', name] : ['rm', name]);
  }

  async #checkAliases(reader) {
    const { cluster } = this;
    for (const version of this.#withKnownNames()) {
      for (const name of [version.name, ...version.aliases].filter((each) => each !== FILE)) {
        await cluster.eventually(1, 'identical content has lost one of its names', async () => {
          const path = cluster.newPath('out');
          const done = await cluster.succeed(reader, ['get', name, '-o', path]);
          assert.equal(cluster.digestOf(path), digest(version.data), done.summary);
        });
      }
    }
  }

  async #untag(draw) {
    const version = this.#pickOwned(draw, this.contents().filter(({ name }) => name === TAG));
    if (!version) return false;
    version.isDeleted = true;
    return this.cluster.run(version.owner, ['untag', TAG], { mayFail: version.mayPostdateBackup && isNotFound });
  }

  async #pruneUntagged(draw) {
    const { cluster } = this;
    const node = cluster.pick(draw);
    const done = await cluster.run(node, ['prune', '--untagged']);
    // After a drain, any node may have the last copy of a version.
    for (const version of this.contents()) {
      if (version.owner === node) version.isDeleted = version.name !== TAG;
      else if (!cluster.members.includes(version.owner))
        version.isDeleted = !done.isOk || done.out.includes(version.hash);
    }
    return true;
  }

  forgetNode(node) {
    for (const version of this.#versions) if (version.owner === node) version.mayPostdateBackup = true;
  }

  /** Another node may have given the tag to other content. */
  mayBlockDrain() {
    return new Set(this.#versions.filter(({ name }) => name === TAG).map(({ owner }) => owner)).size > 1;
  }

  async check(draw) {
    const { cluster } = this;
    for (const name of [FILE, FOLDER, TAG].filter((each) => this.#readable(each).length > 0)) {
      const reader = draw.pick(cluster.unlimited);
      await cluster.eventually(1, 'a name does not give its newest version', async () => {
        const path = cluster.newPath('out');
        const done = await cluster.succeed(reader, ['get', name, '-o', path]);
        const newer = this.#newerThan(this.#identify(name, path, done));
        assert.ok(!newer, `${done.summary}; ${newer} is newer`);
      });
    }
    if (this.contents().length === 0) return;
    await cluster.eventually(1, 'no node has an earlier version of a name', async () => {
      for (const [version, copies] of await cluster.survey(this.contents()))
        assert.ok(version.mayBeLost || copies.length > 0, `${version}`);
    });
    await this.#checkAliases(draw.pick(cluster.unlimited));
    // Mirrors are updated regularly, as by a timer.
    for (const node of [...this.#mirrors.keys()].filter((each) => cluster.nodes.includes(each)))
      if (this.#readable(FOLDER).length > 0) await this.#updateMirror(draw, node);
  }

  /** An operator removes each file that `firn ls` shows under one of the names. */
  release(node, { hash, names, tags }) {
    const isListed = this.#versions.some((version) => version.hash === hash) ||
      [...names, ...tags].some((name) => [FILE, FOLDER, TAG, 'dump'].includes(name));
    return isListed ? ['rm', '--force', hash] : undefined;
  }
}

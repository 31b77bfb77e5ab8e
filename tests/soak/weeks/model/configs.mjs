// A configuration: its revisions, rollbacks and followers that run once.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';

import { code, lines } from '../../../node/lib/cli.mjs';
import { writeFiles } from '../../../node/lib/content.mjs';
import { digests, digestsIn } from '../content.mjs';
import { isNotFound } from './cluster.mjs';
import { Content } from './content.mjs';
import { Register } from './register.mjs';
import { withEviction } from './space.mjs';
import { Violation } from './violation.mjs';

export const NAME = 'webconf';
const FILE_SIZE = 60_000;
const HISTORY = 10;

export class Configs {
  commands = {
    publish: [8, (draw) => this.#publishChange(draw)],
    'publish --rollback': [2, (draw) => this.#rollBack(draw)],
    'publish --pause': [0.5, (draw) => this.#steer(draw, '--pause')],
    'publish --resume': [1, (draw) => this.#steer(draw, '--resume')],
    'publish --delete': [0.3, (draw) => this.#delete(draw)],
    follow: [3, (draw) => this.#follow(draw)],
  };
  #current = new Register();
  /** The acknowledged revisions that the cluster must still have, by number. */
  #history = new Map();
  /** The contents whose stages may be under way. */
  #staged = [];

  constructor(cluster) {
    this.cluster = cluster;
  }

  contents() {
    return [...new Set([...this.#history.values(), ...this.#current.possible])].filter(Boolean);
  }

  #record(content, done, isStaged) {
    this.#current.write(content, done.isOk && !isStaged);
    if (isStaged) this.#staged.push(content);
    else if (done.isOk) this.#staged = [];
    if (!done.isOk) {
      // The command may have published a revision, which displaces the oldest one.
      this.#history.delete(Math.min(...this.#history.keys()));
      return;
    }
    const [{ revision, hash }] = lines(done.out);
    content.hash ??= hash;
    if (hash !== content.hash) throw new Violation(2, 'a revision has other content than was chosen', done.summary + done.out);
    this.#history.set(revision, content);
    for (const number of this.#history.keys()) if (number <= revision - HISTORY) this.#history.delete(number);
  }

  /** Returns the content, and the path of its files. */
  change(draw) {
    const { cluster } = this;
    const files = { ...this.contents().at(-1)?.data, [`f${draw.between(1, 2)}`]: draw.bytes(FILE_SIZE) };
    const content = new Content(NAME, files, (copy) => !copy.node.isConsumer &&
      copy.tags.some((tag) => tag.startsWith('config:')));
    const path = cluster.newPath('conf');
    writeFiles(cluster.resolve(path), files);
    return [content, path];
  }

  /** Run `firn publish` with `args`, which make `content` a revision. `canSucceed`: nothing but the cluster
   * can prevent that. `willFail`: a follower fails, so the command must not wait for its timeout. */
  async publish(node, content, args, { canSucceed = true, willFail = false } = {}) {
    const { cluster } = this;
    const endsByItself = cluster.isHealthy && (canSucceed || willFail);
    // The command waits for a second replica.
    const mayLackSpace = cluster.members.some(({ quota }) => quota > 0);
    const isExplained = (done) => (willFail && done.code === code.failed) || (mayLackSpace && /other member|replica/.test(done.err));
    const done = await cluster.run(node, ['publish', ...args, ...cluster.timeout(endsByItself), '--json'],
      { mayFail: !endsByItself || isExplained });
    // A wait can fail after the publication, which the output then shows.
    this.#record(content, { ...done, isOk: done.isOk || done.out !== '' },
      args.includes('--stages') && !(done.isOk && args.includes('--wait')));
    return done;
  }

  #publishChange(draw) {
    const node = this.cluster.pick(draw, this.cluster.members);
    const [content, path] = this.change(draw);
    return node && this.publish(node, content, [NAME, path]);
  }

  /** A command may let unfinished stages continue. */
  recordSteering() {
    for (const content of this.#staged) this.#current.write(content, false);
  }

  async #steer(draw, option) {
    const node = this.cluster.pick(draw, this.cluster.members);
    if (!node || this.#staged.length === 0) return false;
    this.recordSteering();
    return this.cluster.run(node, ['publish', option, NAME],
      { mayFail: (done) => /no stages under way/.test(done.err) || (this.#history.size === 0 && isNotFound(done)) });
  }

  async #rollBack(draw) {
    const { cluster } = this;
    const [node, revision] = [cluster.pick(draw, cluster.members), draw.pick([...this.#history.keys()].slice(0, -1))];
    if (!node || !revision) return false;
    const content = this.#history.get(revision);
    return this.publish(node, content, ['--rollback', NAME, revision], { canSucceed: content.isIntact });
  }

  async #delete(draw) {
    const node = this.cluster.pick(draw, this.cluster.members);
    if (!node || this.#history.size === 0) return false;
    this.#current.write(null, (await this.cluster.run(node, ['publish', '--delete', '--force', NAME])).isOk);
    this.#history.clear();
    return true;
  }

  isAt(path, content) {
    return isDeepStrictEqual(digests(content.data), digestsIn(this.cluster.resolve(path)));
  }

  /** Throws unless `path` has one of `allowed`. */
  #verify(path, allowed, done) {
    if (!allowed.some((content) => content && this.isAt(path, content)))
      throw new Violation(2, 'a follower applies an outdated or unknown revision', done.summary);
  }

  /** A follower may apply the latest revision that its node knows. */
  async #follow(draw) {
    const { cluster } = this;
    if (!this.#current.possible.some((content) => content && !content.mayBeLost)) return false;
    const [node, path] = [cluster.pick(draw), `applied-${draw.between(1, 2)}`];
    const done = await withEviction(cluster, node, () =>
      cluster.read(node, ['follow', NAME, `${node.name}-${path}`, '--once'],
        { mayFail: !this.#current.since(cluster.convergedAt).every((content) => content?.isIntact) }));
    if (done.isOk) this.#verify(`${node.name}-${path}`, this.#current.since(cluster.convergedAt), done);
    return true;
  }

  forgetConsistentState(since) {
    this.#current.forget(since);
    this.#history.clear();
  }

  async check(draw) {
    const { cluster } = this;
    if (this.#current.since(0).length === 1) return;
    const hash = await cluster.eventually(1, 'the nodes do not agree', () => cluster.agreed(async (node) => {
      const { status, body } = await node.call('GET', `/api/v1/configs/${NAME}`);
      assert.ok(status === 200 || status === 404, `${NAME} on ${node.name}: status ${status}`);
      assert.notEqual(body.staged?.state, 'running', `the stages of ${NAME} on ${node.name}`);
      return status === 200 ? body.hash : null;
    }));
    const { possible } = this.#current;
    const unidentified = possible.filter((each) => each && !each.hash);
    const current = hash && possible.find((each) => each?.hash === hash);
    if (current === undefined && unidentified.length > 0) return;
    if (!possible.includes(current)) {
      throw new Violation(1, 'a configuration has lost a revision',
        `its hash is ${hash}, but must be ${possible.map(String).join(' or ')}`);
    }
    this.#current.resolve(current);
    await cluster.eventually(1, 'no node has a revision of a configuration', async () => {
      const copies = await cluster.survey(this.contents());
      for (const [number, content] of this.#history)
        assert.ok(content.mayBeLost || copies.get(content).length > 0, `revision ${number} of ${content}`);
    });
    if (!current || current.mayBeLost) return;
    const [reader, path] = [draw.pick(cluster.unlimited), cluster.newPath('out')];
    this.#verify(path, [current], await cluster.eventually(1, 'a configuration is unreadable', () =>
      cluster.succeed(reader, ['follow', NAME, path, '--once'])));
  }

  /** A node keeps a revision for a minute after its upload, and after a restart, in case it is being published. */
  release(node, { hash, tags }) {
    const isHeld = node.hasRestarted || !this.#current.since(0).some((content) => content?.hash === hash);
    return isHeld && tags.some((tag) => tag.startsWith('config:')) ? ['rm', '--force', hash] : undefined;
  }

  async deleteAll() {
    if (this.#current.since(0).length === 1) return;
    await this.cluster.enforce(this.cluster.members[0], ['publish', '--delete', '--force', NAME], isNotFound);
  }
}

// Permanent changes: machines that join, retire, fail or are restored, and files that are damaged.

import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { succeed } from '../../../node/lib/cli.mjs';
import { clusterOf, keysOf } from '../../../node/lib/cluster.mjs';
import { isNotFound } from './cluster.mjs';
import { IMAGE_SIZE } from './images.mjs';
import { mentions, Violation } from './violation.mjs';

const MAX_NODES = 5;
/** An operator interrupts a drain that may be blocked after this time. */
const DRAIN_MS = 20_000;

export class Machines {
  commands = {
    'cluster join': [2, (draw) => this.#join(draw)],
    'cluster drain': [3, (draw) => this.#retire(draw)],
    'cluster drain --undo': [0.5, (draw) => this.#drainAndUndo(draw)],
    'cluster remove': [1, (draw) => this.#removeUndrained(draw)],
    'cluster demote': [0.7, (draw) => this.#demote(draw)],
    'lose a machine': [0.5, (draw) => this.#loseMachine(draw)],
    'reinstall a host': [2, (draw) => this.#reinstall(draw)],
    backup: [2.5, (draw) => this.#backUp(draw)],
    restore: [2, (draw) => this.#restoreOne(draw)],
    'cluster recover': [1, (draw) => this.#loseMajority(draw)],
    'damage a file': [2, (draw) => this.#damage(draw)],
  };
  /** For each node that has a backup: { dir, contents }, with the contents of which it has a good copy. */
  #backups = new Map();
  /** For each image whose only copy has a flipped bit: the node of that copy. */
  #rotten = new Map();

  /** `round` has the other parts of the model. */
  constructor(round) {
    Object.assign(this, { round, cluster: round.cluster });
  }

  contents() {
    return [];
  }

  /** Start a node, and let it join. The founder is a member without a quota, and disk faults need a second one. */
  add(draw) {
    const { cluster, round } = this;
    const { sites, quotaChance, consumerChance } = round.profile;
    // A cluster grows in its first site before it spreads.
    const site = cluster.nodes.length < 3 && draw.chance(0.7) ? sites[0] : draw.pick(sites);
    if (cluster.nodes.length === 0) return cluster.add({ site });
    if (cluster.nodes.length === 1 && cluster.fileSystem) return cluster.add({ site }, cluster.members[0]);
    const quota = draw.chance(quotaChance) ? IMAGE_SIZE * draw.pick([1.5, 1.5, 2.5, 3.5]) : 0;
    return cluster.add({ site, quota, isConsumer: draw.chance(consumerChance) }, draw.pick(cluster.members));
  }

  async #join(draw) {
    const { cluster } = this;
    if (!cluster.isHealthy || cluster.nodes.length >= Math.max(MAX_NODES, this.round.profile.nodes)) return false;
    await this.add(draw);
    await cluster.converge();
    return true;
  }

  /** A node without which a member with unlimited space remains; undefined if there is none. */
  #pickDispensable(draw, nodes = this.cluster.nodes) {
    return draw.pick(nodes.filter((node) => this.#canLose([node])));
  }

  #canLose(nodes) {
    return this.cluster.members.some((member) => member.quota === 0 && !nodes.includes(member));
  }

  #other(draw, node) {
    return this.cluster.pick(draw, this.cluster.members.filter((member) => member !== node));
  }

  /** `output`: what the commands that have removed or demoted a node have printed. */
  #recordReport(output) {
    for (const content of this.round.contents().filter((each) => each.isNamedIn(output)))
      Object.assign(content, { mayBeLost: true, isReported: true });
  }

  /** Stop `nodes` and destroy their disks. Content may be lost unless another node keeps a copy. */
  async destroyDisks(nodes) {
    const { cluster, round } = this;
    const affected = [...await cluster.survey(round.contents())]
      .filter(([, copies]) => copies.some(({ node }) => nodes.includes(node))).map(([content]) => content);
    for (const node of nodes) {
      node.isDown = true;
      await node.kill9();
      rmSync(node.dir, { recursive: true });
      round.forgetNode(node);
      for (const [content, holder] of this.#rotten) if (holder === node) this.#rotten.delete(content);
    }
    await cluster.excuseUnkept(affected);
  }

  /** Start a node whose disk is destroyed with a copy of the data directory `dir`. */
  async startFrom(node, dir) {
    // `firn backup` would refuse to overwrite a backup that is newer than a snapshot.
    if (dir !== this.#backups.get(node)?.dir) {
      this.#backups.delete(node);
      rmSync(this.cluster.resolve('backups', node.name), { recursive: true, force: true });
    }
    // A snapshot, or a backup, has the damage that the node had not noticed.
    await succeed(['restore', dir, '--data-dir', node.dir, '--force']);
    // A hypervisor that returns to a snapshot leaves no such mark, which is the harder case.
    rmSync(join(node.dir, 'raft/restored'), { force: true });
    await node.disk?.flush();
    await this.round.outages.start(node);
  }

  /** `node` is no longer a member, and its machine is switched off. */
  async #discard(node) {
    const { cluster } = this;
    cluster.nodes = cluster.nodes.filter((each) => each !== node);
    this.#backups.delete(node);
    this.round.forgetNode(node);
    await cluster.untilConnected();
    await node.kill9();
  }

  /** `removal` has tried to remove `node`. Returns whether the node has been removed,
   * which is possible even if the command has failed. */
  async #finishRemoval(node, removal) {
    const { cluster, round } = this;
    await round.outages.recover();
    const others = cluster.members.filter((each) => each !== node);
    const lists = async (other) => (await clusterOf(other)).members.some(({ id }) => id === node.id);
    if (!removal.isOk && await cluster.eventually(1, 'the nodes do not agree', () => cluster.agreed(lists, others)))
      return false;
    for (const [content, holder] of this.#rotten) if (holder === node) content.mayBeLost = false;
    this.#recordReport(removal.text);
    await this.#discard(node);
    await round.check({ isPruned: true });
    return true;
  }

  /** The options for a command that drains `node`. It must succeed unless the manual names an obstacle. */
  drainOptions(node) {
    const { cluster, round } = this;
    if (!cluster.isHealthy) return { interruptMs: DRAIN_MS / 4 };
    const mayFail = !this.#canLose([node]) || cluster.members.some((member) => member !== node && member.quota > 0) ||
      round.contents().some((content) => !content.isIntact && !content.version?.isAbsent) ||
      round.subjects.some((subject) => subject.mayBlockDrain?.(node));
    return mayFail ? { mayFail, interruptMs: DRAIN_MS } : {};
  }

  async undoDrain(node) {
    const { cluster } = this;
    await this.round.outages.recover();
    await cluster.converge();
    await cluster.enforce(cluster.members[0], ['cluster', 'drain', node.name, '--undo'], () => node.isConsumer);
  }

  /** Drain a node and remove it, as the manual advises. That must be safe even during an outage. */
  async #retire(draw) {
    const { cluster } = this;
    const node = this.#pickDispensable(draw);
    const admin = node && this.#other(draw, node);
    if (!admin || (!cluster.isHealthy && draw.chance(0.7))) return false;
    const removal = await cluster.run(admin, ['cluster', 'remove', '--drain', node.name], this.drainOptions(node));
    if (await this.#finishRemoval(node, removal)) return true;
    if (draw.chance(0.5)) return this.#remove(node, admin, ['remove', node.name]);
    await this.undoDrain(node);
    return true;
  }

  async #drainAndUndo(draw) {
    const { cluster } = this;
    if (!cluster.isHealthy) return false;
    const [node, admin] = [draw.pick(cluster.members), draw.pick(cluster.members)];
    await cluster.run(admin, ['cluster', 'drain', node.name, ...draw.chance(0.5) ? ['--no-wait'] : []],
      this.drainOptions(node));
    await this.undoDrain(node);
    return true;
  }

  /** Remove `node` with a command that reports the losses, but does not prevent them. */
  async #remove(node, admin, args) {
    await this.cluster.converge();
    const removal = await this.cluster.run(admin, ['cluster', ...args, '--yes']);
    // A node that leaves may fail to notify the others.
    if (admin === node) await this.cluster.run(this.cluster.members.find((each) => each !== node),
      ['cluster', 'remove', node.name, '--yes'], { mayFail: isNotFound });
    if (!await this.#finishRemoval(node, removal)) await this.undoDrain(node);
    return true;
  }

  #removeUndrained(draw) {
    const node = this.#pickDispensable(draw);
    if (!node || !this.cluster.isHealthy) return false;
    return draw.chance(0.5) ? this.#remove(node, node, ['leave', '--stay-closed'])
      : this.#remove(node, this.#other(draw, node), ['remove', node.name]);
  }

  async #demote(draw) {
    const { cluster } = this;
    const node = this.#pickDispensable(draw, cluster.members);
    if (!node || !cluster.isHealthy) return false;
    const admin = this.#other(draw, node);
    await cluster.converge();
    if (draw.chance(0.7)) await cluster.run(admin, ['cluster', 'drain', node.name], this.drainOptions(node));
    this.#recordReport((await cluster.enforce(admin, ['cluster', 'demote', node.name, '--yes'])).text);
    node.isConsumer = true;
    this.#backups.delete(node);
    await this.round.check();
    return true;
  }

  async #removeDestroyed(nodes) {
    const { cluster } = this;
    cluster.nodes = cluster.nodes.filter((node) => !nodes.includes(node));
    for (const node of nodes) {
      this.#backups.delete(node);
      await cluster.eventually(1, 'a lost machine cannot be removed', async () => {
        const done = await cluster.run(cluster.members[0], ['cluster', 'remove', node.name, '--yes'], { mayFail: true });
        assert.ok(done.isOk || done.code === 4, done.summary);
      });
    }
  }

  /** The voters, once all nodes agree on them, and the cluster has as many as it should. */
  voters() {
    const { cluster } = this;
    return cluster.eventually(1, 'the voters are not replaced', async () => {
      const ids = await cluster.agreed(async (node) => (await keysOf(node)).voters.sort());
      const voters = cluster.members.filter(({ id }) => ids.includes(id));
      assert.ok(voters.length === ids.length && ids.length === (cluster.members.length < 3 ? 1 : 3),
        `${cluster.members.length} members have ${ids.length} voters`);
      return voters;
    });
  }

  /** Destroy the disks of `nodes`, and restore those that have a backup. Recover if the voters lack a majority. */
  async #disaster(draw, nodes, isRestored) {
    const { cluster, round } = this;
    await round.check();
    const voters = await this.voters();
    await this.destroyDisks(nodes);
    const lost = nodes.filter((node) => !isRestored || !this.#backups.has(node));
    for (const node of nodes) {
      if (!lost.includes(node)) await this.startFrom(node, this.#backups.get(node).dir);
      cluster.note(`${node.name} ${lost.includes(node) ? 'is destroyed' : 'is restored from its backup'}`);
    }
    if (2 * voters.filter((node) => nodes.includes(node)).length > voters.length) await this.#recover(draw, nodes);
    await this.#removeDestroyed(lost);
    await round.check();
    return true;
  }

  /** Run `cluster recover` on one remaining member, or on the next one if that member refuses. */
  async #recover(draw, destroyed) {
    const { cluster } = this;
    const remaining = draw.shuffled(cluster.members.filter((node) => !node.isDown));
    const intact = cluster.members.filter((node) => !destroyed.includes(node));
    await cluster.eventually(1, 'the cluster cannot be recovered', async () => {
      for (const node of remaining) {
        const online = (await node.api('GET', '/nodes')).items.filter(({ state }) => state !== 'offline');
        assert.deepEqual(online.map(({ name }) => name).sort(),
          cluster.nodes.filter(({ isDown }) => !isDown).map(({ name }) => name).sort(), `online on ${node.name}`);
      }
      if ((await Promise.all(remaining.map((node) => cluster.hasLeader(node)))).every(Boolean) &&
        (await cluster.run(remaining[0], ['kv', 'set', 'barrier', 'recovered'], { mayFail: true })).isOk) return;
      for (const node of remaining) {
        const done = await cluster.run(node, ['cluster', 'recover', '--yes'], { mayFail: true });
        if (!done.isOk) continue;
        // The newer keys may be lost if a warning names a member that has them.
        if (destroyed.includes(node) && /warning/i.test(done.err) &&
          intact.some(({ name }) => mentions(done.err, name)))
          this.round.forgetConsistentState();
        return;
      }
      assert.fail('each member refuses `cluster recover`');
    });
  }

  #loseMachine(draw) {
    const node = this.#pickDispensable(draw);
    return node && this.cluster.isHealthy && this.#disaster(draw, [node], false);
  }

  /** No command removes the old identity, and the new one must get its labels. */
  async #reinstall(draw) {
    const { cluster, round } = this;
    const old = draw.pick(cluster.nodes.filter((node) => node.isConsumer));
    if (!old || !cluster.isHealthy) return false;
    await round.check();
    await this.destroyDisks([old]);
    cluster.note(`${old.name} is wiped`);
    cluster.nodes = cluster.nodes.filter((node) => node !== old);
    this.#backups.delete(old);
    round.labels.inherit(old,
      await cluster.add({ site: old.site, quota: old.quota, isConsumer: true, replaces: old }, draw.pick(cluster.members)));
    await round.check();
    return true;
  }

  #restoreOne(draw) {
    const node = draw.pick([...this.#backups.keys()]);
    const { members, outage } = this.cluster;
    // Without another member, the cluster would return to the state of the backup: a consumer cannot update it.
    return node && members.some((member) => member !== node) && outage.length === 0 &&
      this.#disaster(draw, [node], true);
  }

  async #loseMajority(draw) {
    const { cluster } = this;
    if (!cluster.isHealthy || cluster.members.length < 2) return false;
    const voters = draw.shuffled(await this.voters());
    const nodes = voters.slice(0, voters.length / 2 + 1);
    return this.#canLose(nodes.filter((node) => !this.#backups.has(node))) && this.#disaster(draw, nodes, true);
  }

  /** A backup must keep its good copy of a file that the node should have, but has lost. */
  async #backUpNode(node) {
    const { cluster } = this;
    const earlier = this.#backups.get(node);
    const dir = earlier?.dir ?? cluster.resolve('backups', node.name);
    const tagged = async () => (await node.api('GET', '/tags?limit=1000')).items.map(({ hash }) => hash);
    const before = await tagged();
    const done = await cluster.run(node, ['backup', join('backups', node.name)],
      { mayFail: this.round.contents().some(({ damagedOn }) => damagedOn.has(node)) });
    if (!done.isOk && !earlier) return;
    const after = await tagged();
    const erased = earlier?.contents.find((content) => content.damagedOn.has(node) &&
      before.includes(content.hash) && after.includes(content.hash) && !content.isStoredIn(dir));
    if (erased) cluster.report(new Violation(1, 'a backup erases its good copy', `${erased}; ${done.summary}`));
    this.#backups.set(node, { dir, contents: this.#singleFiles().filter((content) => content.isStoredIn(dir)) });
  }

  /** One node, or all of them as in a nightly job. */
  async #backUp(draw) {
    const { cluster } = this;
    const nodes = draw.chance(0.3) ? cluster.nodes.filter((node) => !node.isDown) : [cluster.pick(draw)];
    for (const node of nodes) await this.#backUpNode(node);
    return true;
  }

  #singleFiles() {
    return this.round.contents().filter((content) => content.hash && Buffer.isBuffer(content.data));
  }

  /** Flip a bit of a stored file, or delete the file. The node finds the damage now, or when it reads the file. */
  async #damage(draw) {
    const { cluster } = this;
    const content = draw.recent(this.#singleFiles()
      .filter(({ mayBeLost, version }) => !mayBeLost && version?.isRequired !== false));
    if (!content || !cluster.isHealthy) return false;
    const copies = await cluster.copiesOf(content);
    const { node } = draw.pick(copies.filter((copy) => content.isKept(copy))) ?? {};
    const [isDeleted, isVerified] = [draw.chance(0.4), draw.chance(0.5)];
    const offset = draw.between(0, content.data.length - 1);
    if (!node || !existsSync(content.fileIn(node.dir))) return false;
    if (isDeleted) {
      rmSync(content.fileIn(node.dir));
    } else {
      const fd = openSync(content.fileIn(node.dir), 'r+');
      writeSync(fd, Buffer.from([content.data[offset] ^ 1]), 0, 1, offset);
      closeSync(fd);
    }
    await node.disk?.flush();
    content.damagedOn.add(node);
    cluster.note(`the file of ${content} on ${node.name} ${isDeleted ? 'is deleted' : 'gets a flipped bit'}`);
    // Until the node knows, another node may rely on the damaged copy, and release its own.
    const isKnown = isVerified && (await cluster.run(node, ['verify', content.hash], { mayFail: true })).code === 5;
    content.mayBeLost = !isKnown;
    await cluster.excuseUnkept([content]);
    if (copies.length === 1 && !isDeleted && content.version) this.#rotten.set(content, node);
    return true;
  }

  /** With three sites, the keys must stay readable when one site fails. */
  async check(draw, isFinal) {
    const { cluster } = this;
    if (!isFinal || new Set(cluster.members.map(({ site }) => site)).size < 3) return;
    await cluster.eventually(1, 'one site has a majority of the voters', async () => {
      const voters = await this.voters();
      assert.equal(new Set(voters.map(({ site }) => site)).size, 3,
        voters.map(({ name, site }) => `${name} in ${site}`).join(', '));
    });
  }
}

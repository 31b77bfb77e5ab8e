// Disks that refuse writes, lose their power, damage a sector or hang. Each step adds a version of its
// own, so that the fault strikes known bytes while the nodes work on them.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { CMD, NbdClient } from '../../../node/lib/nbd.mjs';
import { scoped } from '../../../node/lib/scope.mjs';
import { until } from '../../../node/lib/wait.mjs';
import { Violation } from './violation.mjs';

/** The time in which a node could wrongly confirm a copy that its disk has refused. */
const CONFIRMATION_MS = 2000;
const REFUSED_DRAIN_MS = 8000;

export class Disks {
  commands = {
    'power cut after a replica': [1.5, (draw) => this.#onPair(draw, this.#cutAfterReplica)],
    'power cut after a drain': [1, (draw) => this.#onPair(draw, this.#cutAfterDrain)],
    'power cut everywhere': [1, () => this.cluster.isHealthy && this.#cutEverywhere()],
    'power cut': [1.5, (draw) => this.round.outages.cutPower(draw)],
    'full pool': [1, (draw) => this.round.outages.fillPool(draw)],
    'failed flush of a replica': [1, (draw) => this.#onPair(draw, this.#refuseReplica)],
    'failed flush in a drain': [1, (draw) => this.#onPair(draw, this.#refuseDrain)],
    'failed flush and restart': [1.5, (draw) => this.#onPair(draw, this.#restartAfterRefusal)],
    'flipped bit': [1.5, (draw) => this.#onPair(draw, (fault) => this.#damageExport(fault, 'flipBit'))],
    'unreadable sector': [1.5, (draw) => this.#onPair(draw, (fault) => this.#damageExport(fault, 'breakSector'))],
    'disk stall': [0.4, (draw) => this.#onPair(draw, this.#stall)],
  };

  constructor(round, images) {
    Object.assign(this, { round, images, cluster: round.cluster });
  }

  contents() {
    return [];
  }

  /** Call `action` with two members, and an image that no node has yet. The disk of `source` stays healthy. */
  async #onPair(draw, action) {
    const { cluster } = this;
    const [source, victim] = draw.shuffled(cluster.members.filter(({ quota }) => quota === 0));
    if (!victim || !cluster.isHealthy) return false;
    await cluster.converge();
    await action.call(this, { draw, source, victim, image: this.images.build(draw) });
    await cluster.converge();
    return true;
  }

  async #isCounted(content, holder, observer) {
    const { body } = await observer.call('GET', `/api/v1/images/${content.name.replace(':', '/')}/placement`);
    return body.items?.some(({ node, state }) => node === holder.id && ['kept', 'surplus'].includes(state));
  }

  /** Polls often, because a premature count is wrong only for a moment. */
  async #untilCounted(content, holder, observer) {
    await until(`${observer.name} counts ${content} on ${holder.name}`,
      () => this.#isCounted(content, holder, observer), this.cluster.timeoutMs).catch((error) => {
      throw new Violation(7, 'a healthy disk gets no replica', error.message);
    });
    this.cluster.note(`${observer.name} counts the replica of ${content} on ${holder.name}`);
  }

  /** Cut the power of `nodes`. One of them must then have each of `contents`, without the help of a peer. */
  async #expectSurvival(nodes, contents, symptom) {
    const { cluster, round } = this;
    const lost = new Set(contents);
    await round.outages.powerCycle(nodes, async (node) => {
      for (const content of [...lost].filter((each) => each.isStoredIn(node.dir)))
        if ((await cluster.run(node, ['verify', content.hash], { mayFail: true })).isOk) lost.delete(content);
    });
    if (lost.size > 0) throw new Violation(9, symptom, `${[...lost]} on ${nodes.map(({ name }) => name)}`);
  }

  async #cutEverywhere() {
    await this.round.outages.powerCycle(this.cluster.nodes);
    await this.round.check();
    return true;
  }

  async #cutAfterReplica({ draw, source, victim, image }) {
    const content = await this.images.addBuilt(source, image, 'all');
    await this.#untilCounted(content, victim, draw.pick([source, victim]));
    await this.#expectSurvival([victim], [content], 'a power cut destroys a counted replica');
  }

  /** Returns a function that says whether the disk of `node` has refused the image since. */
  async #refuse(node, image, error) {
    const { failedWrites } = await node.disk.counts();
    await node.disk.failWrites({ containing: image.uniqueBytes, error });
    this.cluster.note(`the disk of ${node.name} fails with ${error} for a block of the next version`);
    return async () => (await node.disk.counts()).failedWrites > failedWrites;
  }

  async #addRefused({ draw, source, victim, image }) {
    const hasRefused = await this.#refuse(victim, image, draw.pick(['EIO', 'ENOSPC']));
    const content = await this.images.addBuilt(source, image, 'all');
    await this.cluster.eventually(9, 'a replica is never flushed', async () => assert.ok(await hasRefused(), victim.name));
    this.cluster.count('injected failed flushes');
    return content;
  }

  async #refuseReplica(fault) {
    const { source, victim } = fault;
    const content = await this.#addRefused(fault);
    await sleep(fault.draw.between(0, CONFIRMATION_MS));
    const counted = await this.#isCounted(content, victim, source) ? [content] : [];
    await this.#expectSurvival([victim], counted, 'a replica counts although its flush has failed');
  }

  /** The page cache outlives the process, and shows the refused block as if it were written. */
  async #restartAfterRefusal(fault) {
    const { cluster, round } = this;
    const { draw, source, victim } = fault;
    const content = await this.#addRefused(fault);
    await sleep(draw.pick([0, CONFIRMATION_MS]));
    await victim.disk.recover();
    await (draw.chance(0.5) ? victim.kill9() : victim.stop());
    await round.outages.start(victim);
    cluster.note(`the disk of ${victim.name} recovers, and the node restarts`);
    await cluster.converge();
    await this.#untilCounted(content, victim, source);
    // No later flush writes that block. This one may report the earlier error.
    await victim.disk.flush().catch(() => {});
    await this.#expectSurvival([victim], [content], 'a replica counts after a failed flush and a restart, but is not on the disk');
  }

  #othersOf(node) {
    return this.cluster.members.filter((member) => member !== node);
  }

  /** If the drain of `source` succeeds, the other members must have the image on their disks. */
  async #drain({ source, image }, options, symptom) {
    const { cluster, round } = this;
    const content = await this.images.addBuilt(source, image);
    const done = await cluster.run(source, ['cluster', 'drain', source.name], options ?? round.machines.drainOptions(source));
    await this.#expectSurvival(this.#othersOf(source), done.isOk ? [content] : [], symptom);
    await round.machines.undoDrain(source);
  }

  #cutAfterDrain(fault) {
    return this.#drain(fault, undefined, 'a power cut destroys what a drain has handed over');
  }

  async #refuseDrain(fault) {
    const refusals = await Promise.all(this.#othersOf(fault.source).map((node) => this.#refuse(node, fault.image, 'ENOSPC')));
    await this.#drain(fault, { mayFail: true, interruptMs: REFUSED_DRAIN_MS }, 'a drain succeeds although no copy can be flushed');
    for (const hasRefused of refusals) if (await hasRefused()) this.cluster.count('injected failed flushes in a drain');
  }

  /** A VM reads its image before and after `damage`, a method of the disk. A peer has a good copy. */
  async #damageExport({ source, victim, image }, damage) {
    const { cluster, images } = this;
    const content = await images.addBuilt(source, image, 'all');
    await this.#untilCounted(content, victim, victim);
    images.overlays.recordRead(content);
    await scoped(async (scope) => {
      const vm = await NbdClient.open(scope, cluster.resolve(`${victim.name}.nbd`), content.name);
      const read = async () => {
        const { error, bytes } = await vm.request(CMD.read, 0, content.data.length);
        const detail = `${content} on ${victim.name}`;
        if (error) throw new Violation(9, 'a VM gets an error although a peer has the block', detail);
        if (!bytes.equals(content.data)) throw new Violation(9, 'a VM reads wrong bytes', detail);
      };
      await read();
      await victim.disk.flush();
      assert.ok(await victim.disk[damage](image.uniqueBytes) > 0, `the disk of ${victim.name} lacks ${content}`);
      cluster.note(`${damage} damages ${content} on ${victim.name} under an open export`);
      const before = await victim.disk.counts();
      await victim.disk.evict();
      await read();
      const after = await victim.disk.counts();
      if (after.failedReads > before.failedReads) cluster.count('injected read errors');
      if (after.flippedReads > before.flippedReads) cluster.count('injected flipped bits');
    });
    await cluster.eventually(9, 'a damaged replica is not repaired', () => cluster.succeed(victim, ['verify', content.hash]));
    await this.#untilCounted(content, victim, victim);
    await this.#expectSurvival([victim], [content], 'a power cut destroys a repaired replica');
  }

  /** The model must not touch the stalled disk itself, so no other step runs meanwhile. */
  async #stall({ source, victim, image }) {
    const { cluster } = this;
    const expectReports = (isStalled, symptom) => cluster.eventually(9, symptom, async () => {
      const { status, body } = await victim.call('GET', '/readyz?verbose');
      assert.equal(status, isStalled ? 503 : 200, `${body}`);
      for (const node of cluster.members) {
        const codes = (await node.api('GET', '/findings')).items.map(({ code }) => code);
        assert.equal(codes.includes(node === victim ? 'disk_stalled' : 'member_stalled'), isStalled,
          `${node.name} has the findings ${codes}`);
      }
    });
    await victim.disk.stall();
    cluster.note(`the disk of ${victim.name} stalls`);
    cluster.outage = [victim];
    try {
      await this.images.addBuilt(source, image, 'all');
      await expectReports(true, 'a stall is not reported');
      cluster.note('all members report the stall');
      cluster.count('injected stalls');
      const status = await cluster.run(victim, ['status']);
      if (status.out === '') throw new Violation(9, '`firn status` fails during a stall', status.summary);
    } finally {
      await victim.disk.recover();
    }
    cluster.outage = [];
    cluster.note('the stall ends');
    await expectReports(false, 'a stall is still reported after its end');
  }
}

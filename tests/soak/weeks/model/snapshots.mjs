// Snapshots of the disks of running nodes, and the return of any subset of the nodes to them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';

import { children } from '../../../node/lib/proc.mjs';
import { until } from '../../../node/lib/wait.mjs';
import { Violation } from './violation.mjs';

/** A key that is written after the snapshots. It shows whether a node has the latest keys. */
const MARKER = 'restore/marker';
/** The commands before a return, and the usual job, which must work after it. */
const CHANGES = ['kv set', 'images add', 'images promote', 'publish'];
const JOB = ['images add', 'images promote', 'publish --stages'];
/** An operator gives restarted voters this long before a missing majority leads to a recovery. */
const ELECTION_MS = 10_000;

const names = (nodes) => nodes.map(({ name }) => name).join(', ');
const subsetOf = (draw, nodes) => draw.shuffled(nodes).slice(0, draw.between(1, nodes.length));

/** A thread completes its system call before it stops. */
function hasStopped(pid) {
  try {
    return readdirSync(`/proc/${pid}/task`).every((thread) => /\) [TZ] /.test(readFileSync(`/proc/${pid}/task/${thread}/stat`, 'latin1')));
  } catch {
    return false; // a thread has just ended
  }
}

/** Copy the data directory of `node` while the daemon and its Raft process are suspended. */
async function copyAtomically(node, dir) {
  const pids = [node.pid];
  try {
    for (const pid of pids) {
      process.kill(pid, 'SIGSTOP');
      await until('the process has stopped', () => hasStopped(pid));
      pids.push(...children(pid));
    }
    execFileSync('cp', ['-a', node.dir, dir]);
  } finally {
    for (const pid of pids.toReversed()) process.kill(pid, 'SIGCONT');
  }
}

/** The node's own copy of all keys, each as { key, value, revision }. */
async function keysOn(node) {
  const { items } = await node.api('GET', '/cluster/kv?consistency=local&limit=1000');
  return items.map(({ key, value, revision }) => ({ key, value, revision }));
}

export class Snapshots {
  commands = {
    'take snapshots': [2, (draw) => this.cluster.isHealthy && this.#take(subsetOf(draw, this.cluster.nodes))],
    'return to snapshots': [1, (draw) => this.cluster.isHealthy && this.#returnTo(draw, subsetOf(draw, this.cluster.nodes))],
    'return all members to snapshots': [0.5, (draw) => this.cluster.isHealthy && this.#returnTo(draw, this.cluster.members)],
  };
  /** For each node that has a snapshot: { dir, step, time, setup }. It has all writes before `time`. */
  #snapshots = new Map();

  /** `round` has the other parts of the model. */
  constructor(round, images) {
    Object.assign(this, { round, images, cluster: round.cluster });
  }

  /** The nodes, their roles and their trusted keys. The model cannot follow a return of these. */
  get #setup() {
    const { nodes, publishers } = this.cluster;
    return `${nodes.map(({ id, isConsumer }) => [id, isConsumer])} ${publishers[0].id}`;
  }

  async #take(nodes) {
    const { cluster } = this;
    await cluster.converge();
    for (const node of nodes) {
      const dir = cluster.resolve(`snapshot-${node.id}`);
      rmSync(dir, { recursive: true, force: true });
      await copyAtomically(node, dir);
      this.#snapshots.set(node, { dir, step: cluster.step, time: cluster.convergedAt, setup: this.#setup });
    }
    cluster.note(`snapshots are taken of ${names(nodes)}`);
    await cluster.untilConnected();
    return true;
  }

  /** Returns the revision of the write. */
  async #write(key) {
    const { cluster } = this;
    return JSON.parse((await cluster.enforce(cluster.members[0], ['kv', 'set', key, cluster.step, '--json'])).out).revision;
  }

  /** A node that lacks a suitable snapshot gets one first. */
  async #returnTo(draw, nodes) {
    const { cluster, round } = this;
    const hasAllMembers = cluster.members.every((node) => nodes.includes(node));
    const lacking = nodes.filter((node) => !this.#snapshots.has(node) ||
      (hasAllMembers && this.#snapshots.get(node).setup !== this.#setup));
    if (lacking.length > 0) await this.#take(lacking);
    await round.perform(draw, CHANGES);
    const revision = await this.#write(MARKER);
    await round.check();
    const voters = await round.machines.voters();
    const witnesses = cluster.nodes.filter((node) => !nodes.includes(node));
    const since = Math.min(...nodes.map((node) => this.#snapshots.get(node).time));

    await this.#restore(draw, nodes);
    const isRecovered = await this.#followFindings(witnesses);
    if (await this.#lacksMarker(cluster.members[0])) {
      if (2 * voters.filter((node) => witnesses.includes(node)).length > voters.length)
        throw new Violation(11, 'the return of a minority loses keys', names(nodes));
      cluster.count('returns that lose keys');
      round.forgetConsistentState(since);
    }
    if (hasAllMembers) round.forgetReplicatedState(since);
    if (isRecovered) cluster.count('recoveries after a finding');
    const next = await this.#write('restore/next');
    if (witnesses.length > 0 && next <= revision)
      throw new Violation(11, 'a revision is issued again', `${next} follows ${revision}`);
    await this.images.repeatSignedReleases(draw);
    await round.check();
    await round.perform(draw, JOB);
    await round.check();
    return true;
  }

  async #restore(draw, nodes) {
    const { cluster, round } = this;
    await round.machines.destroyDisks(nodes);
    for (const node of nodes) {
      const { dir, step } = this.#snapshots.get(node);
      await round.machines.startFrom(node, dir);
      cluster.note(`${node.name} returns to its snapshot of step ${step}`);
    }
    // Jobs may write before the operator looks at the findings.
    const writer = draw.pick(cluster.members);
    for (let left = draw.pick([0, 0, 1, 8]); left > 0; left--)
      if (!(await cluster.run(writer, ['kv', 'set', 'restore/early', left], { mayFail: true })).isOk) break;
  }

  async #lacksMarker(node) {
    const { status, body } = await node.call('GET', `/api/v1/cluster/kv/${MARKER}?consistency=local`);
    return status === 404 || (status === 200 && `${body}` !== `${this.cluster.step}`);
  }

  /** Describes a finding that names `cluster recover`; undefined if no node has one. */
  async #findAdvice(mayBeElecting = false) {
    for (const node of this.cluster.nodes) {
      const finding = (await node.api('GET', '/findings')).items
        .find((item) => !(mayBeElecting && item.code === 'no_majority') && JSON.stringify(item).includes('cluster recover'));
      if (finding) return `${node.name} reports ${finding.code}`;
    }
    return undefined;
  }

  /** Wait until all nodes have the same keys, and run `cluster recover` once if a finding names it. Until then,
   * `witnesses`, which have kept their disks, must keep their keys. Returns whether the command has run. */
  async #followFindings(witnesses) {
    const { cluster } = this;
    const electedAt = performance.now() + ELECTION_MS;
    const assertEqualKeys = async () => {
      for (const node of cluster.nodes) assert.ok(await cluster.hasLeader(node), `${node.name} has no leader`);
      await cluster.agreed(keysOn);
    };
    const assertKept = async () => {
      for (const node of witnesses)
        if (await this.#lacksMarker(node)) throw new Violation(11, 'a node returns to older keys without a recovery', node.name);
    };
    const isRecovered = await cluster.eventually(11, 'the keys differ, and no finding leads to a recovery', async () => {
      const advice = await this.#findAdvice(performance.now() < electedAt);
      if (!advice) await assertEqualKeys();
      await assertKept();
      if (!advice) return false;
      cluster.note(advice);
      for (const node of cluster.members)
        if ((await cluster.run(node, ['cluster', 'recover', '--yes'], { mayFail: true })).isOk) return true;
      return assert.fail(`${advice}, but each member refuses \`cluster recover\``);
    });
    await cluster.eventually(11, 'one recovery is not enough', async () => {
      assert.equal(await this.#findAdvice(), undefined);
      await assertEqualKeys();
    });
    const crashed = cluster.nodes.find(({ log }) => /double free|Sanitizer|ended by signal/.test(log));
    if (crashed) throw new Violation(11, 'a Raft process crashes', crashed.name);
    return isRecovered;
  }
}

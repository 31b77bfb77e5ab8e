// One round of the model: a new cluster, a drawn sequence of steps, and the deletion of everything.

import assert from 'node:assert/strict';
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { scoped } from '../../../node/lib/scope.mjs';
import { Cluster } from './cluster.mjs';
import { Configs } from './configs.mjs';
import { Disks } from './disks.mjs';
import { Draw } from './draw.mjs';
import { Files } from './files.mjs';
import { Images } from './images.mjs';
import { Documents, Keys } from './keys.mjs';
import { Labels } from './labels.mjs';
import { Logins } from './logins.mjs';
import { Machines } from './machines.mjs';
import { Outages } from './outages.mjs';
import { Overlays } from './overlays.mjs';
import { Recoveries } from './recoveries.mjs';
import { Releases } from './releases.mjs';
import { Replicas } from './replicas.mjs';
import { Rollouts } from './rollouts.mjs';
import { Snapshots } from './snapshots.mjs';
import { Space } from './space.mjs';
import { allOf } from './violation.mjs';

/** A round that cannot draw a required kind of step ends here. */
const MAX_STEPS = 300;
/** The first steps only create content, because a fault in an empty cluster shows little. */
const QUIET_STEPS = 5;
/** Steps follow each other without a pause, so that they overlap with the nodes' background work.
 * A round keeps to its rate by pausing between such bursts. */
const BURST = 10;
const FAILING_DISKS_CHANCE = 0.5;
const SNAPSHOTS_CHANCE = 0.3;
const RECOVERIES_CHANCE = 0.3;
const CHECK_CHANCE = 0.03;
/** The commands that run on a node as soon as it returns from an outage. */
const STEPS_AFTER_RETURN = 3;
const LOG_SHOWN = 4000;

class Round {
  /** The failures, each as { symptom, text }. */
  #failures = [];
  #checks = 0;
  #images;

  /** `run`: see liveThroughRound(). */
  constructor(scope, run, number) {
    Object.assign(this, { run, number });
    const draw = this.#draw('profile');
    this.profile = {
      nodes: run.nodes ?? draw.pick([1, 2, 2, 3, 3, 3, 4, 4]),
      sites: ['north', 'south', 'west'].slice(0, draw.pick([1, 2, 3, 3])),
      quotaChance: draw.pick([0, 0, 0.6]),
      consumerChance: draw.pick([0, 0.3]),
    };
    const cluster = this.cluster = new Cluster(scope, run.timeoutMs, (violation) => {
      if (!run.onFailure) throw violation;
      this.#record(violation);
    }, (name) => this.#count(name));
    // On the file system of the nodes, a backup would have hard links, which share any damage.
    const backupDir = join(run.backupDir, `${number}`);
    mkdirSync(backupDir);
    symlinkSync(backupDir, cluster.resolve('backups'));
    scope.after(() => rmSync(backupDir, { recursive: true }));
    this.outages = new Outages(scope, cluster);
    this.machines = new Machines(this);
    this.space = new Space(cluster);
    const images = this.#images = new Images(cluster, draw.pick([['os'], ['os'], ['signed'], ['os', 'signed']]),
      () => this.outages.restartAll());
    images.overlays = new Overlays(cluster, images);
    const [labels, configs] = [new Labels(cluster), new Configs(cluster)];
    images.replicas = new Replicas(cluster, images);
    this.labels = labels;
    images.rollouts = new Rollouts(cluster, images, labels);
    const loads = [[0.8, images, images.replicas], [0.5, images, images.overlays], [0.4, new Files(cluster)],
      [0.5, configs, new Releases(cluster, configs)], [0.3, new Keys(cluster)], [0.3, new Documents(cluster)],
      [0.7, images, images.rollouts, labels], [0.3, new Logins(cluster)]];
    const disks = new Disks(this, images);
    const subjectsOf = (list) => [...new Set(list.flatMap(([, ...subjects]) => subjects))];
    // Most faults need a few particular commands in a row. A round therefore omits some subjects and
    // commands, and favours others. The first command of a load creates its content.
    const named = [...run.required, ...run.kinds ?? []];
    const isRequired = ({ commands }) => named.some((name) => name in commands);
    const drawn = subjectsOf(loads.filter(([chance]) => draw.chance(chance)));
    const used = subjectsOf(loads).filter((load) => (drawn.length > 0 ? drawn : [images]).includes(load) || isRequired(load));
    this.subjects = [...subjectsOf(loads), this.space, this.machines];
    const snapshots = [new Snapshots(this, images)].filter((each) => isRequired(each) || this.#draw('snapshots').chance(SNAPSHOTS_CHANCE));
    const recoveries = [new Recoveries(this)].filter((each) => isRequired(each) || this.#draw('recoveries').chance(RECOVERIES_CHANCE));
    // A consumer that keeps running is ahead of members that return to their snapshots.
    this.profile.hasExtraConsumer = snapshots.some(isRequired);
    Object.assign(this.profile, run.profile);
    this.commands = [...used, this.space, this.outages, this.machines, disks, ...snapshots, ...recoveries].flatMap((subject) =>
      Object.entries(subject.commands).map(([name, [weight, action]], i) => ({ name, action,
        isLoad: used.includes(subject),
        weight: weight * draw.pick((i === 0 && used.includes(subject)) || named.includes(name) ? [1] : [0, 1, 1, 3]) })));
    for (const kind of named) assert.ok(this.commands.some(({ name }) => name === kind), `no step is named "${kind}"`);
    if (isRequired(disks) || draw.chance(FAILING_DISKS_CHANCE)) cluster.fileSystem = draw.pick(run.fileSystems);
    this.commands = this.commands.filter(({ name }) =>
      (!run.kinds || named.includes(name)) && (cluster.fileSystem || !(name in disks.commands)));
  }

  #draw(...path) {
    return new Draw(this.run.seed, this.number, ...path);
  }

  contents() {
    return this.subjects.flatMap((subject) => subject.contents());
  }

  /** The disk of `node` is lost, or the node has left the cluster. */
  forgetNode(node) {
    for (const subject of this.subjects) subject.forgetNode?.(node);
  }

  /** The consistent keys may have returned to an earlier state, but not to one before the time `since`. */
  forgetConsistentState(since) {
    for (const subject of this.subjects) subject.forgetConsistentState?.(since);
  }

  /** Likewise for the documents and logins, of which no member has kept a current copy. */
  forgetReplicatedState(since) {
    for (const subject of this.subjects) subject.forgetReplicatedState?.(since);
  }

  /** As a part of the current step, run each of the commands `names` that this round has. */
  async perform(draw, names) {
    for (const name of names) await this.commands.find((command) => command.name === name)?.action(draw);
  }

  /** End any outage, and compare the cluster with the model. */
  async check({ isPruned = false, isFinal = false } = {}) {
    const { cluster } = this;
    await this.outages.recover();
    await cluster.converge();
    if (isPruned) await this.space.pruneAll();
    const serial = this.#checks++;
    await allOf(this.subjects.map((subject, i) => subject.check?.(this.#draw('check', serial, i), isFinal)));
    cluster.note('the check passes');
    this.#count('checks');
  }

  #count(name) {
    this.run.counts[name] = (this.run.counts[name] ?? 0) + 1;
  }

  /** The required commands that the run has not drawn yet, in their given order. */
  get #missing() {
    const { required, counts } = this.run;
    return required.flatMap((name) => this.commands.filter((command) => command.name === name && !counts[name]));
  }

  /** An action returns a false value if the model has nothing to which it applies. */
  async #step() {
    const { cluster } = this;
    cluster.step++;
    const commands = this.commands.filter(({ isLoad }) => isLoad || cluster.step > QUIET_STEPS);
    const preferred = cluster.step % 2 === 1 && cluster.isHealthy ? this.#missing : [];
    for (let attempt = 0; attempt < 100; attempt++) {
      const draw = this.#draw(cluster.step, attempt);
      const { name, action } = preferred[attempt] ?? draw.weighted(commands) ?? {};
      if (!await action?.(draw)) continue;
      this.#count(name);
      // A later step could otherwise undo the effect of a required one before any check.
      if (preferred[attempt]?.isLoad) await this.check();
      break;
    }
    this.#count('steps');
    cluster.checkProcesses();
    for (const subject of this.subjects) await subject.afterStep?.();
  }

  async #returnFromOutage() {
    const { cluster } = this;
    [cluster.focus] = cluster.outage;
    await this.outages.end();
    await this.#images.boot(this.#draw(cluster.step, 'boot'), cluster.focus);
    for (let i = 0; i < STEPS_AFTER_RETURN && !cluster.isHealthy; i++) await this.#step();
    cluster.focus = undefined;
    await this.check();
  }

  async #runSteps(deadline) {
    const { cluster, run } = this;
    for (let i = 0; i < this.profile.nodes; i++) await this.machines.add(this.#draw('node', i));
    if (this.profile.hasExtraConsumer) await cluster.add({ site: this.profile.sites[0], isConsumer: true }, cluster.members[0]);
    await cluster.converge();
    while (cluster.step < (this.#missing.length > 0 ? MAX_STEPS : run.steps) && performance.now() < deadline) {
      await this.#step();
      const draw = this.#draw(cluster.step, 'after');
      if (cluster.step >= this.outages.endsAt) await this.#returnFromOutage();
      else if (cluster.isHealthy && draw.chance(CHECK_CHANCE)) await this.check();
      cluster.focus = draw.chance(0.3) ? draw.pick(cluster.outage) : undefined;
      const nextAt = Math.min(run.begin + 1000 * run.counts.steps / run.rate, deadline);
      if (cluster.step % BURST === 0) await sleep(Math.max(0, nextAt - performance.now()));
    }
    cluster.focus = undefined;
    await this.check({ isPruned: true, isFinal: true });
    cluster.note('everything is deleted');
    for (const subject of this.subjects.toReversed()) await subject.deleteAll?.();
    await this.space.checkEmpty((node, blob) =>
      this.subjects.map((subject) => subject.release?.(node, blob)).find(Boolean));
    this.#count('rounds');
  }

  #record(error) {
    const heading = `seed ${this.run.seed}, round ${this.number}, step ${this.cluster.step}`;
    for (const { symptom, message, stack } of error.errors ?? [error]) {
      this.cluster.note(`FAILED: ${symptom ?? message}`);
      this.#failures.push({ symptom: symptom ?? 'an error of the test',
        text: `${heading}: ${symptom ? message : stack}` });
    }
  }

  /** See liveThroughRound(). */
  async live(deadline) {
    const { cluster } = this;
    await this.#runSteps(deadline).catch((error) => this.#record(error));
    if (this.#failures.length === 0) {
      if (this.run.isVerbose) console.log(cluster.trace.join('\n'));
      return undefined;
    }
    const logs = cluster.nodes.map((node) => `--- the log of ${node.name}\n${node.log.slice(-LOG_SHOWN)}`);
    return {
      round: this.number,
      symptoms: this.#failures.map(({ symptom }) => symptom),
      text: [...this.#failures.map(({ text }) => text), '--- the steps', ...cluster.trace, ...logs].join('\n'),
    };
  }
}

/**
 * Live through round `number`, which begins no step after `deadline`. Returns undefined, or
 * { round, symptoms, text } if it has failed. `run` has the options of liveThroughRounds(), `seed`,
 * `begin`, `backupDir`, and `counts`, to which the round adds.
 */
export function liveThroughRound(run, number, deadline) {
  return scoped((scope) => new Round(scope, run, number).live(deadline));
}

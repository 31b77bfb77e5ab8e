// The rollouts of the channel "stable", and the waits for their targets.

import assert from 'node:assert/strict';

import { isNotFound } from './cluster.mjs';
import { Register } from './register.mjs';
import { Tolerance } from './tolerance.mjs';

const TAG = 'image-rollout:';

export class Rollouts {
  commands = {
    'images rollout': [6, (draw) => this.#create(draw)],
    'images rollout --pause': [1, (draw) => this.#change(draw, '--pause', { paused: true })],
    'images rollout --resume': [2, (draw) => this.#change(draw, '--resume', { paused: null })],
    'images rollout --background': [2, (draw) => this.#change(draw, '--background', { background: true })],
    'images rollout --foreground': [0.5, (draw) => this.#change(draw, '--foreground', { background: null })],
    'images rollout --remove': [0.5, (draw) => this.#change(draw, '--remove', { role: null, paused: null, background: null })],
    'images rollout --wait': [2, (draw) => this.#wait(draw)],
  };
  /** Registers for each image: `role` is "hv", "all", "on:NAME,NAME", or null without a rollout; the others are true or null. */
  #rules;

  constructor(cluster, images, labels) {
    Object.assign(this, { cluster, images, labels });
    this.#rules = new Map(images.names.map((name) => [name,
      { role: new Register(), paused: new Register(), background: new Register() }]));
  }

  contents() {
    return [];
  }

  /** The images that may have a rollout. */
  get names() {
    return this.images.names.filter((name) => this.#rules.get(name).role.possible.some(Boolean));
  }

  async #create(draw) {
    const { cluster } = this;
    const [node, name, role] = [cluster.pick(draw, cluster.members), draw.pick(this.images.names), draw.pick(['all', 'all', 'hv', 'on'])];
    if (!node) return false;
    const names = role === 'on' ? [...new Set([node, draw.pick(cluster.nodes)].map((it) => it.name))] : [];
    const selector = { all: ['--all'], hv: ['--where', 'role=hv'], on: names.flatMap((it) => ['--on', it]) }[role];
    // A member that was cut off may not know a new node yet.
    const done = await cluster.run(node,
      ['images', 'rollout', `${name}:stable`, ...selector], role === 'on' && !cluster.isHealthy ? { mayFail: true } : {});
    this.#rules.get(name).role.write(role === 'on' ? `on:${names}` : role, done.isOk);
    return true;
  }

  async #change(draw, option, fields) {
    const { cluster } = this;
    const [node, name] = [cluster.pick(draw, cluster.members), draw.pick(this.names)];
    if (!node || !name) return false;
    const rule = this.#rules.get(name);
    const done = await cluster.run(node, ['images', 'rollout', `${name}:stable`, option],
      { mayFail: rule.role.possible.includes(null) && isNotFound });
    for (const [field, value] of Object.entries(fields)) rule[field].write(value, done.isOk);
    return true;
  }

  /** The nodes that each node must regard as targets, and those that some node may regard as targets. */
  targetsOf(name) {
    const { nodes, convergedAt } = this.cluster;
    const matches = (node) => this.#rules.get(name).role.since(convergedAt).flatMap((role) =>
      this.labels.roleOf(node).since(convergedAt).map((own) => role === 'all' ||
        (role?.startsWith('on:') ? role.slice(3).split(',').includes(node.name) : role !== null && role === own)));
    return { certain: nodes.filter((node) => matches(node).every(Boolean)),
      possible: nodes.filter((node) => matches(node).some(Boolean)) };
  }

  #mayBePaused(name) {
    return this.#rules.get(name).paused.since(this.cluster.convergedAt).includes(true);
  }

  /** Whether `node` can wait successfully until the targets of `name` have one of `contents`. */
  async #canDeliver(node, name, contents, tolerance) {
    const { cluster, images } = this;
    const { certain, possible } = this.targetsOf(name);
    const doubtful = possible.filter((target) => target.quota > 0 || target.isDown);
    if (certain.length === 0 || this.#mayBePaused(name) || doubtful.length > tolerance.among(certain.length) ||
      !contents.every((content) => content?.isIntact && content.version.isReadable && images.isKnown(content.version, node)))
      return false;
    return cluster.isHealthy || (await cluster.survivesOutage(node) &&
      [...await cluster.survey(contents)].every(([content, copies]) => copies.some(content.isKept)));
  }

  /** Run the command `args`, which waits until the targets of `name` have one of `contents`. */
  async runWait(draw, node, name, args, contents) {
    const { cluster } = this;
    const tolerance = draw.chance(cluster.isHealthy ? 0.3 : 0.7) ? Tolerance.draw(draw) : new Tolerance();
    const mustSucceed = await this.#canDeliver(node, name, contents, tolerance);
    const done = await cluster.run(node, [...args, ...tolerance.args, ...cluster.timeout(mustSucceed)],
      { mayFail: !mustSucceed, despiteOutage: true });
    if (!done.isOk || contents.some((content) => content && !(content.isIntact && content.version.isReadable))) return done;
    const { certain, possible } = this.targetsOf(name);
    const holders = [...(await cluster.survey(contents.filter(Boolean))).values()].flat().map((copy) => copy.node);
    const hasContent = (target) => target.isDown ? contents.some((content) => content?.isStoredIn(target.dir)) : holders.includes(target);
    tolerance.verify(done, certain.filter((target) => !hasContent(target)), possible.length);
    return done;
  }

  /** Kill a job while it preloads `version`, which a pause keeps from some target. Returns false if the job
   * could finish, and is therefore not started. */
  async killPreload(node, version) {
    const { cluster, images } = this;
    const { name, content } = version;
    const rule = this.#rules.get(name);
    const isLacking = () => this.targetsOf(name).certain.some((target) => target.quota === 0 && !content.isStoredIn(target.dir));
    const steer = async (option, paused) => {
      await cluster.enforce(node, ['images', 'rollout', `${name}:stable`, option]);
      rule.paused.write(paused, true);
      await cluster.converge();
    };
    if (!isLacking()) return false;
    await steer('--pause', true);
    const args = ['images', 'promote', version.ref, 'stable', '--preload', ...images.signing(name)];
    const job = node.spawn(args);
    await cluster.eventually(6, 'a preload does not start', async () =>
      assert.ok(job.exitCode !== null || (await node.api('GET', `/images/${name}/stable/rollout`)).preloading));
    cluster.note((await cluster.finish(`${node.name}: firn ${args.join(' ')}`, job, 0)).summary);
    // The targets may have fetched the version as a replica meanwhile.
    if (!isLacking()) images.channel(`${name}:stable`).write(content, false);
    await steer('--resume', null);
    return true;
  }

  async #wait(draw) {
    const { cluster } = this;
    const [node, name] = [cluster.pick(draw), draw.pick(this.names)];
    if (!name) return false;
    if (cluster.isHealthy && draw.chance(0.7)) await cluster.converge();
    return this.runWait(draw, node, name, ['images', 'rollout', `${name}:stable`, '--wait'],
      this.images.channel(`${name}:stable`).since(cluster.convergedAt));
  }

  forgetConsistentState(since) {
    for (const rule of this.#rules.values()) for (const register of Object.values(rule)) register.forget(since);
  }

  async #checkRule(name, rule) {
    const found = await this.cluster.agreed(async (node) => {
      const listed = (await node.api('GET', '/rollouts')).items.find((item) => item.name === name);
      return { role: listed?.nodes ? `on:${listed.nodes}` : listed ? listed.where.role ?? 'all' : null,
        paused: listed?.paused || null, background: listed?.background || null };
    });
    for (const [field, { possible }] of Object.entries(rule))
      assert.ok(possible.includes(found[field]), `${name}: ${field} is ${found[field]} instead of ${possible.map(String)}`);
    for (const [field, register] of Object.entries(rule)) register.resolve(found[field]);
  }

  /** A target with a quota may lack the space. */
  async #checkTargets(name) {
    const { certain, possible } = this.targetsOf(name);
    const contents = this.images.channel(`${name}:stable`).possible;
    const isDue = !this.#mayBePaused(name) && contents.every((content) => content?.version.isReadable && !content.mayBeLost);
    for (const node of this.cluster.nodes) {
      const tags = (await node.api('GET', '/tags?limit=1000')).items.filter((tag) => tag.name.startsWith(`${TAG}${name}:`));
      assert.ok(possible.includes(node) || tags.length === 0, `${node.name} keeps ${tags[0]?.name}`);
      if (!isDue || !certain.includes(node) || node.quota > 0) continue;
      const held = tags.find((tag) => tag.name.endsWith(':stable:current'))?.hash;
      assert.ok(contents.some(({ hash }) => hash === held), `${node.name} keeps ${held} instead of ${contents}`);
    }
  }

  async check() {
    for (const [name, rule] of this.#rules) {
      if (rule.role.since(0).length === 1) continue;
      await this.cluster.eventually(7, 'a rollout has another rule than it was given', () => this.#checkRule(name, rule));
      await this.cluster.eventually(7, 'a rollout does not reach exactly its targets', () => this.#checkTargets(name));
    }
  }

  async deleteAll() {
    for (const name of this.names)
      await this.cluster.enforce(this.cluster.members[0], ['images', 'rollout', `${name}:stable`, '--remove'], isNotFound);
  }
}

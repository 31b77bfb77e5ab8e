// The rollouts of the channel "stable", and the labels that select their targets.

import assert from 'node:assert/strict';

import { Violation } from './violation.mjs';

const TAG = 'image-rollout:';

export class Rollouts {
  commands = {
    'images rollout': [3, (draw) => this.#change(draw, draw.pick([['--all'], ['--where', 'role=hv']]))],
    'images rollout --pause': [1, (draw) => this.#change(draw, ['--pause'])],
    'images rollout --resume': [2, (draw) => this.#change(draw, ['--resume'])],
    'images rollout --remove': [0.5, (draw) => this.#change(draw, ['--remove'])],
    'images rollout --wait': [2, (draw) => this.#wait(draw)],
    'cluster label': [2, (draw) => this.#label(draw)],
  };
  /** The images for which a command has tried to change a rollout. */
  names = new Set();

  constructor(cluster, images) {
    Object.assign(this, { cluster, images });
  }

  contents() {
    return [];
  }

  #change(draw, args) {
    const [node, name] = [this.cluster.pick(draw, this.cluster.members), draw.pick(this.images.names)];
    this.names.add(name);
    return node && this.cluster.run(node, ['images', 'rollout', `${name}:stable`, ...args]);
  }

  #label(draw) {
    const { cluster } = this;
    const node = cluster.pick(draw, cluster.members);
    return node && cluster.run(node,
      ['cluster', 'label', draw.pick(cluster.nodes).name, draw.pick(['role=hv', 'role=hv', 'role-', '--reset'])]);
  }

  async #wait(draw) {
    const { cluster } = this;
    const [node, name] = [cluster.pick(draw), draw.pick([...this.names])];
    if (!name) return false;
    const done = await cluster.read(node, ['images', 'rollout', `${name}:stable`, '--wait', '--timeout', 2]);
    if (done.isOk && !/\b([1-9]\d*) of \1 targets? ha/.test(done.err))
      throw new Violation(2, 'a wait succeeds without all targets', done.summary);
    return true;
  }

  /** What the rules require of `node`. A node with a quota may lack the space. */
  async #checkNode(node, rollouts) {
    const [{ items: [{ labels }] }, { items: tags }] =
      await Promise.all([node.api('GET', '/nodes'), node.api('GET', '/tags?limit=1000')]);
    const own = rollouts.filter(({ where }) => Object.entries(where).every(([key, value]) => labels[key] === value));
    for (const { name } of tags.filter((tag) => tag.name.startsWith(TAG)))
      assert.ok(own.some((rollout) => name.startsWith(`${TAG}${rollout.name}:`)), `${node.name} keeps ${name}`);
    for (const { name } of own.filter(({ paused }) => !paused && node.quota === 0)) {
      const { hash } = (await node.call('GET', `/api/v1/images/${name}/stable`)).body;
      const content = this.images.contents().find((each) => hash && each.hash === hash);
      if (content?.version.isReadable && !content.mayBeLost)
        assert.equal(tags.find((tag) => tag.name === `${TAG}${name}:stable:current`)?.hash, hash, `${name} on ${node.name}`);
    }
  }

  async check() {
    const { cluster } = this;
    if (this.names.size === 0) return;
    await cluster.eventually(1, 'a rollout does not reach exactly its targets', async () => {
      const rollouts = await cluster.agreed(async (node) => (await node.api('GET', '/rollouts')).items
        .map(({ name, where, paused }) => ({ name, where, paused })));
      for (const node of cluster.nodes) await this.#checkNode(node, rollouts);
    });
  }

  async deleteAll() {
    for (const name of this.names) {
      await this.cluster.eventually(5, 'a rollout cannot be removed', async () => {
        const done = await this.cluster.run(this.cluster.members[0], ['images', 'rollout', `${name}:stable`, '--remove']);
        assert.ok(done.isOk || done.code === 4, done.summary);
      });
    }
  }
}

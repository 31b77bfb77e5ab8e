// The label role=hv, which selects the targets of a rollout.

import assert from 'node:assert/strict';

import { Register } from './register.mjs';

export class Labels {
  commands = {
    'cluster label': [3, (draw) => this.#change(draw, 'role=hv', 'hv')],
    'cluster label KEY-': [1.5, (draw) => this.#change(draw, draw.pick(['role-', '--reset']), null)],
  };
  #roles = new Map();

  constructor(cluster) {
    this.cluster = cluster;
    cluster.agreements.push(() => cluster.eventually(7, 'a node has other labels than it was given', () => this.#compare()));
  }

  contents() {
    return [];
  }

  /** The Register of the label `role` of `node`. */
  roleOf(node) {
    if (!this.#roles.has(node)) this.#roles.set(node, new Register());
    return this.#roles.get(node);
  }

  inherit(old, node) {
    this.#roles.set(node, this.roleOf(old));
  }

  async #change(draw, argument, role) {
    const { cluster } = this;
    const [admin, node] = [cluster.pick(draw, cluster.members), draw.pick(cluster.nodes)];
    if (!admin) return false;
    this.roleOf(node).write(role, (await cluster.run(admin, ['cluster', 'label', node.name, argument])).isOk);
    return true;
  }

  async #compare() {
    const { nodes, members } = this.cluster;
    for (const member of members) {
      const { items } = await member.api('GET', '/nodes');
      for (const node of nodes) {
        const [{ labels }, { possible }] = [items.find(({ id }) => id === node.id), this.roleOf(node)];
        assert.ok(labels.site === node.site && possible.includes(labels.role ?? null),
          `${member.name} lists ${node.name} with ${JSON.stringify(labels)}, but its role must be ${possible.map(String)}`);
      }
    }
  }

  forgetConsistentState(since) {
    for (const register of this.#roles.values()) register.forget(since);
  }

  check() {
    for (const register of this.#roles.values()) register.settle();
  }
}

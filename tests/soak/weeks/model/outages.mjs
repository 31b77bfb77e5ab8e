// Temporary faults: nodes that are stopped, killed, paused, cut off or without power, full pools, and slow links.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

import { tick } from './register.mjs';

const TABLE = `inet firn_weeks_${process.pid}`;

const nft = (rules) => execFileSync('nft', ['-f', '-'], { input: rules, stdio: ['pipe', 'ignore', 'pipe'] });
const ports = (nodes) => `{ ${nodes.map((node) => node.p2p[0].split(':')[1]).join(', ')} }`;
const names = (nodes) => nodes.map(({ name }) => name).join(', ');

/** Whether this process may filter packets, and has a network of its own in which to do so. */
export function canPartition() {
  try {
    if (JSON.parse(execFileSync('ip', ['-json', 'link'])).some((link) => link.ifname !== 'lo' &&
      link.flags.includes('UP'))) return false;
    nft(`add table ${TABLE}; delete table ${TABLE}`);
    return true;
  } catch {
    return false;
  }
}

export class Outages {
  commands = {
    'stop a node': [2, (draw) => this.#stop(draw, 'is stopped', (node) => this.shutDown(node))],
    'kill a node': [2, (draw) => this.#stop(draw, 'is killed', (node) => node.kill9())],
    'pause a node': [1, (draw) => this.#pause(draw)],
    partition: [4, (draw) => this.#partition(draw)],
    'firn limits': [1, (draw) => this.cluster.run(this.cluster.pick(draw),
      ['limits', '--upload', draw.pick(['200KB/s', '400KB/s', 'none'])])],
  };
  /** The step at which the current outage ends. */
  endsAt;
  #end; // a function that ends the current outage
  #isCut = false;
  #lateNetwork = Promise.resolve();

  constructor(scope, cluster) {
    this.cluster = cluster;
    scope.after(async () => {
      await this.#lateNetwork;
      this.reconnect();
    });
  }

  contents() {
    return [];
  }

  /** Drop the packets between different `groups` of nodes, until reconnect(). */
  divide(groups) {
    const rules = groups.map((group) => `udp sport ${ports(group)} udp dport ${ports(groups.filter((other) => other !== group).flat())} drop;`);
    nft(`table ${TABLE} { chain input { type filter hook input priority 0; ${rules.join(' ')} }; }`);
    this.#isCut = true;
  }

  #cut(nodes) {
    this.divide([nodes, this.cluster.nodes.filter((node) => !nodes.includes(node))]);
  }

  reconnect() {
    if (this.#isCut) nft(`delete table ${TABLE}`);
    this.#isCut = false;
  }

  /** Returns false if an outage cannot begin now. */
  #begin(draw, nodes, end) {
    if (!this.cluster.isHealthy || nodes.length === this.cluster.nodes.length) return false;
    this.cluster.outage = nodes;
    this.endsAt = this.cluster.step + draw.between(3, 12);
    this.#end = end;
    return true;
  }

  /** Start a node that is down. It must not answer from the state that it had. */
  async start(node) {
    await node.restart({ samePort: true });
    Object.assign(node, { isDown: false, hasRestarted: true, currentAt: tick() });
  }

  async shutDown(node) {
    node.isDown = true;
    assert.equal(await node.stop(), 0, `${node.name} does not stop cleanly\n${node.log}`);
  }

  async #stop(draw, event, stop) {
    const { cluster } = this;
    const [node, delayMs] = [draw.pick(cluster.nodes), draw.pick([0, 1000, 2000])];
    const end = async () => {
      // The network of a machine often comes up after its services.
      if (delayMs > 0) this.#cut([node]);
      await this.start(node);
      cluster.note(`${node.name} starts${delayMs > 0 ? `, and has no network for ${delayMs} ms` : ''}`);
      this.#lateNetwork = sleep(delayMs).then(() => this.reconnect());
    };
    if (!this.#begin(draw, [node], end)) return false;
    node.isDown = true;
    await stop(node);
    cluster.note(`${node.name} ${event}`);
    return true;
  }

  #powerOff(node) {
    node.isDown = true;
    this.cluster.count('injected power cuts');
    return node.disk.cutPower(node);
  }

  cutPower(draw) {
    return this.#stop(draw, 'loses its power', (node) => this.#powerOff(node));
  }

  /** Cut the power of all `nodes` at once, and start them. `inspect(node)` runs before they reach the others. */
  async powerCycle(nodes, inspect) {
    await Promise.all(nodes.map((node) => this.#powerOff(node)));
    this.cluster.note(`a power cut restarts ${names(nodes)}`);
    if (inspect) this.#cut(nodes);
    for (const node of nodes) {
      await this.start(node);
      await inspect?.(node);
    }
    this.reconnect();
  }

  /** A node continues to run commands on a full thin pool, until its machine is reset. */
  async fillPool(draw) {
    const { cluster } = this;
    const node = draw.pick(cluster.nodes);
    const { failedWrites } = await node.disk.counts();
    const end = async () => {
      if ((await node.disk.counts()).failedWrites > failedWrites) cluster.count('injected full pools');
      await this.powerCycle([node]);
    };
    if (!this.#begin(draw, [node], end)) return false;
    await node.disk.fillPool();
    cluster.note(`the thin pool of ${node.name} is full`);
    return true;
  }

  #pause(draw) {
    const node = draw.pick(this.cluster.nodes);
    const freeze = (isFrozen) => {
      node.freeze(isFrozen);
      node.isDown = isFrozen;
      this.cluster.note(`${node.name} is ${isFrozen ? 'paused' : 'resumed'}`);
    };
    if (!this.#begin(draw, [node], () => freeze(false))) return false;
    freeze(true);
    return true;
  }

  /** One node or one site is cut off. The commands continue at once, or when the nodes have noticed. */
  async #partition(draw) {
    const { cluster } = this;
    const one = draw.pick(cluster.nodes);
    const nodes = draw.chance(0.7) ? [one] : cluster.nodes.filter(({ site }) => site === one.site);
    const end = () => {
      this.reconnect();
      cluster.note('the partition ends');
    };
    if (!this.#begin(draw, nodes, end)) return false;
    this.#cut(nodes);
    cluster.note(`a partition cuts off ${names(nodes)}`);
    if (draw.chance(0.4)) return true;
    await cluster.eventually(2, 'a node does not notice a partition', async () => {
      const { items } = await one.api('GET', '/nodes');
      assert.ok(items.every(({ id, state }) => state === 'offline' || nodes.some((node) => node.id === id)));
    });
    return true;
  }

  /** Bring the nodes of the outage back, without waiting for them to catch up. */
  async end() {
    const end = this.#end;
    [this.#end, this.endsAt] = [];
    await end?.();
  }

  /** End the outage, if there is one. */
  async recover() {
    await this.end();
    await this.#lateNetwork;
    this.cluster.outage = [];
  }

  async restartAll() {
    const { cluster } = this;
    for (const node of cluster.nodes) {
      await this.shutDown(node);
      cluster.writeSettings(node.name);
      await this.start(node);
    }
    cluster.note('all nodes have restarted, one after the other');
    await cluster.converge();
  }
}

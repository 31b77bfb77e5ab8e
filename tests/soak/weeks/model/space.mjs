// Quotas, eviction, and the space that returns when everything is deleted.

import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { isNotFound, lacksSpace } from './cluster.mjs';
import { Violation } from './violation.mjs';

/** Hash trees, and the rounding of files to blocks. */
const OVERHEAD = 96 << 10;
/** The cluster's own documents may exceed the quota with values up to this size. */
const SMALL_VALUE = 16 << 10;
const SETTINGS = ['store.eviction=lru', 'store.eviction=lfu', 'store.eviction=fifo', 'transfers.compression=on',
  'transfers.compression=off', 'transfers.max_concurrent=2', 'images.prefetch=true'];

function bytesOnDisk(node) {
  const dir = join(node.dir, 'blobs');
  return readdirSync(dir, { recursive: true }).map((path) => statSync(join(dir, path)))
    .reduce((sum, stat) => sum + (stat.isFile() ? 512 * stat.blocks : 0), 0);
}

/** The bytes that eviction cannot free. */
export async function keptBytes(node) {
  return (await node.api('GET', '/storage')).by.kept.allocated;
}

/** A string that changes when the node gains, loses or releases a file; undefined during a download. */
async function storeState(node) {
  const { items: transfers } = await node.api('GET', '/transfers?limit=1000');
  if (transfers.some(({ state }) => !['completed', 'failed', 'cancelled'].includes(state))) return undefined;
  const { by } = await node.api('GET', '/storage');
  return JSON.stringify([by.kept, (await node.api('GET', '/tags?limit=1000')).items.map(({ name }) => name)]);
}

const hashesOn = async (node) => (await node.api('GET', '/blobs?limit=1000')).items.map(({ hash }) => hash);

/** Return the result of `attempt()`, a command that needs space on `node`. If the node refuses it, but
 * accepts it after `firn prune` although nothing else has changed, eviction would have sufficed. */
export async function withEviction(cluster, node, attempt) {
  const first = await attempt();
  if (node.quota === 0 || !cluster.isHealthy || !lacksSpace(first)) return first;
  // A file can become evictable at any time, for example some seconds after its overlay was deleted.
  const evictable = (await cluster.run(node, ['prune', '--dry-run'])).out;
  const before = await storeState(node);
  if (evictable === '' || before === undefined) return first;
  const second = await attempt();
  if (!lacksSpace(second)) return second;
  const pruned = (await cluster.run(node, ['prune'])).out;
  const left = await hashesOn(node);
  if (!pruned.split('\n').every((line) => evictable.includes(line)) || await storeState(node) !== before) return second;
  const third = await attempt();
  const after = await hashesOn(node);
  if (third.isOk && left.every((hash) => after.includes(hash)))
    cluster.report(new Violation(4, 'a node refuses what fits after `firn prune`', second.summary));
  return third;
}

export class Space {
  commands = {
    prune: [3, (draw) => this.cluster.run(this.cluster.pick(draw), ['prune'])],
    'config set': [1, (draw) => this.#changeSetting(draw)],
  };

  constructor(cluster) {
    this.cluster = cluster;
  }

  contents() {
    return [];
  }

  #changeSetting(draw) {
    const { cluster } = this;
    const [node, setting] = [cluster.pick(draw, cluster.members), draw.pick(SETTINGS)];
    const scope = draw.pick(['--all', `--label=site=${draw.pick(cluster.nodes).site}`]);
    if (!node) return false;
    return draw.chance(0.7) ? cluster.run(node, ['config', 'set', scope, setting])
      : cluster.run(node, ['config', 'rm', scope, setting.split('=')[0]], { mayFail: isNotFound });
  }

  /** Cached copies would hide a loss from a check. */
  async pruneAll() {
    this.cluster.note('all nodes: firn prune');
    await this.cluster.eventually(5, 'a node cannot prune', () =>
      Promise.all(this.cluster.nodes.map((node) => node.api('POST', '/storage/prune'))));
  }

  async check() {
    for (const node of this.cluster.nodes.filter(({ quota }) => quota > 0)) {
      await this.cluster.eventually(4, 'a node exceeds its quota', async () => {
        const { allocated, by } = await node.api('GET', '/storage');
        const [counted, onDisk] = [allocated - by.documents.allocated, bytesOnDisk(node) - by.documents.allocated];
        if (Math.max(counted, onDisk) <= node.quota + OVERHEAD) return;
        const blobs = (await node.api('GET', '/blobs?limit=1000')).items
          .map((blob) => `${blob.hash.slice(0, 10)} ${blob.state} ${blob.allocated_bytes} ${blob.tags}`);
        assert.fail(`${node.name} has a quota of ${node.quota} bytes, but counts ${counted} and has ${onDisk} ` +
          `on its disk: ${blobs.join('; ')}`);
      });
    }
  }

  /** The blobs that `node` has after the commands of `release` and `firn prune --superseded`. The prune
   * would spare a doubtful base. */
  async #remaining(node, release, tried) {
    const { body } = await node.call('GET', '/api/v1/overlays?doubtful=true');
    const ids = node.isConsumer ? [] : (body.items ?? []).map(({ id }) => id);
    if (ids.length > 0) await this.cluster.run(node, ['images', 'overlay', '--unregister', ...ids], { mayFail: true });
    for (const blob of (await node.api('GET', '/blobs?limit=1000')).items) {
      const command = release(node, blob);
      const attempt = `${node.name} ${command} ${blob.tags}`;
      if (command && !tried.has(attempt)) await this.cluster.run(node, command, { mayFail: true });
      tried.add(attempt);
    }
    await node.api('POST', '/storage/prune', { json: { superseded: true } });
    return (await node.api('GET', '/blobs?limit=1000')).items
      .filter((blob) => blob.allocated_bytes > SMALL_VALUE || blob.tags.length > 0).map((blob) => ({ node, ...blob }));
  }

  /** Everything has been deleted. `release(node, blob)` returns the command with which an operator
   * releases a remaining blob, or undefined if the blob should not be there. */
  async checkEmpty(release) {
    const { cluster } = this;
    const tried = new Set();
    let left = [];
    await cluster.eventually(5, 'space remains used', async () => {
      left = (await Promise.all(cluster.nodes.map((node) => this.#remaining(node, release, tried)))).flat();
      assert.equal(left.length, 0);
      for (const node of cluster.nodes) {
        const { by } = await node.api('GET', '/storage');
        assert.ok(bytesOnDisk(node) <= OVERHEAD, `${node.name} has ${bytesOnDisk(node)} bytes; ${JSON.stringify(by)}`);
      }
    }).catch(async (error) => {
      if (left.length === 0) throw error;
      for (const { node, hash } of left) await cluster.run(node, ['ls', '--why', hash], { mayFail: true });
      throw new AggregateError(left.map(({ node, hash, state, tags, names }) => new Violation(5,
        `a ${state} file remains with ${tags.map((tag) => `a tag ${tag.split(':')[0]}`).join(' and ') || 'no tag'}`,
        `${hash.slice(0, 10)} on ${node.name} ${[...tags, ...names].join(', ')}`)));
    });
  }
}

// Full members, and many consumers that join at once. Unlike in deployment.mjs, each step can be measured.
// cluster/growth.test.mjs counts its messages; tests/bench/fleet_growth.mjs measures it at full size.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { startCluster, startNode } from './cluster.mjs';
import { mapLimited, untilEach } from './fleet.mjs';
import { tempDir } from './scope.mjs';
import { newPublisher } from './signing.mjs';
import { STEP_MS, within } from './wait.mjs';

const CONCURRENT_STARTS = 8;

/** The counters of a node since its start. Unlike most routes, /metrics does not open the fleet view. */
export async function countersOf(node) {
  const text = String((await node.call('GET', '/metrics')).body);
  const total = (series) => [...text.matchAll(new RegExp(`^firn_${series}\\S* (\\d+)$`, 'gm'))]
    .map(([, value]) => Number(value)).reduce((a, b) => a + b);
  return {
    handshakes: total('quic_handshakes_total'),
    messages: total('node_messages_total'),
    entries: total('docs_entries_total'),
    bytes: total('quic_bytes_total'),
  };
}

export class GrowingFleet {
  consumers = [];
  #serial = 0;

  /** Starts the members. `hosts`: a network namespace for each node. `ms`: the time limit of each step. */
  static async create(scope, members, { hosts, ms = STEP_MS } = {}) {
    const publisher = newPublisher(scope);
    const args = [`--trust.publishers=${publisher.entry()}`];
    // Each relay is a process, whose start would compete with the joining nodes.
    const relays = await mapLimited(hosts?.slice(members) ?? [], 2, (host) => host.reach());
    return Object.assign(new GrowingFleet(), { scope, hosts, relays, ms, publisher, args, dir: tempDir(scope),
      members: await startCluster(scope, members, { hosts, options: { args } }) });
  }

  /** Runs a command on the first member, with the publisher's key. */
  run(...args) {
    return within(this.ms, `firn ${args.join(' ')}`,
      this.members[0].succeed(args, { env: { FIRN_SIGNING_KEY: this.publisher.file } }));
  }

  /** Starts all consumers, and makes them the targets of web:stable. */
  async join(count) {
    const invitation = await this.members[0].quiet('cluster', 'invite', '--consumer', '--reusable');
    const names = Array.from({ length: count }, (_, i) => `host${i}`);
    this.consumers = await mapLimited(names, CONCURRENT_STARTS, async (name, i) => Object.assign(await startNode(this.scope, {
      name, ns: this.hosts?.[this.members.length + i], discovery: this.hosts ? ['lan', 'exchange'] : ['exchange'],
      args: [...this.args, '--node.labels=role=hv'], env: { FIRN_CLUSTER_JOIN: invitation }, relay: this.relays[i],
    }), { name }));
    await this.spreadKey();
    await this.run('images', 'rollout', 'web:stable', '--where', 'role=hv');
  }

  /** Writes a key, and waits until every consumer has read it. */
  async spreadKey() {
    const key = `key${++this.#serial}`;
    await this.run('kv', 'set', key, '1');
    await untilEach(this.consumers, 'every consumer reads the key',
      async (node) => (await node.call('GET', `/api/v1/cluster/kv/${key}`)).status === 200, this.ms);
  }

  /** Adds a version, and returns a function that delivers it to every consumer. */
  async addVersion(bytes) {
    const [file, image] = [join(this.dir, 'disk.raw'), `web:${++this.#serial}`];
    writeFileSync(file, bytes);
    await this.run('images', 'add', image, file, '--copies', `${Math.min(2, this.members.length)}`);
    return () => this.run('images', 'promote', image, 'stable', '--preload');
  }

  async release(bytes) {
    await (await this.addVersion(bytes))();
  }

  /** Kills all consumers, and starts them again. */
  async restart() {
    await Promise.all(this.consumers.map((node) => node.kill9()));
    await mapLimited(this.consumers, CONCURRENT_STARTS, (node) => node.restart({ samePort: true, sameHttp: true }));
    await this.spreadKey();
  }
}

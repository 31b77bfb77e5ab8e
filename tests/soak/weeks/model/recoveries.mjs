// `cluster recover` on any subset of the members: at once, or on the sides of a partition.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf } from '../../../node/lib/cluster.mjs';
import { mentions, Violation } from './violation.mjs';

const UNREPORTED_MS = 60_000;
/** The delays with which a playbook reaches its hosts. */
const DELAYS_MS = [0, 0, 0, 30, 200, 1000];

const names = (nodes) => nodes.map(({ name }) => name).join(', ');
const subsetOf = (draw, nodes) => draw.shuffled(nodes).slice(0, Math.max(draw.between(1, nodes.length), draw.between(1, nodes.length)));
const countLogsBegun = (node) => node.log.match(/continues with this node's keys/g)?.length ?? 0;
const findingOf = async (node, ...codes) => (await node.api('GET', '/findings')).items.find(({ code }) => codes.includes(code));

/** The keys in the file that the node's finding names; undefined without that finding. */
async function savedKeys(node) {
  const path = (await findingOf(node, 'keys_discarded'))?.text.match(/saved in (\S+)/)[1];
  return path && readFileSync(path, 'utf8').trim().split('\n').map((line) => Object.values(JSON.parse(line))[0][0].key);
}

function removeRaftFiles(node, pattern) {
  const dir = join(node.dir, 'raft');
  for (const name of readdirSync(dir).filter((each) => pattern.test(each))) rmSync(join(dir, name));
}

export class Recoveries {
  commands = {
    'recover at once': [0.5, (draw) => this.cluster.isHealthy && this.#atOnce(draw)],
    'recover across a partition': [0.7, (draw) =>
      this.cluster.isHealthy && this.cluster.members.length > 1 && this.#acrossPartition(draw)],
  };

  /** `round` has the other parts of the model. */
  constructor(round) {
    Object.assign(this, { round, cluster: round.cluster });
  }

  /** All nodes have the model's keys, and none reports an earlier loss. */
  async #prepare() {
    const { cluster } = this;
    await this.round.check();
    await this.round.machines.voters();
    await cluster.eventually(12, 'the report of a loss does not end', async () => {
      for (const node of cluster.nodes) {
        removeRaftFiles(node, /^discarded-.*\.jsonl$/);
        assert.equal(await findingOf(node, 'keys_discarded'), undefined);
      }
    });
  }

  /** The members keep their keys and lose their Raft logs, as with backups of this moment. */
  async #loseLogs() {
    const { cluster, round } = this;
    await Promise.all(cluster.members.map((node) => round.outages.shutDown(node)));
    for (const node of cluster.members) removeRaftFiles(node, /^(metadata|open-|snapshot-|\d)/);
    cluster.note('all members lose their Raft logs');
  }

  /** Wait until each full member sees exactly its group, and has no leader outside it. */
  #untilSeen(groups) {
    return this.cluster.eventually(1, 'the nodes do not see their side', async () => {
      for (const group of groups) {
        for (const node of group.filter(({ isConsumer }) => !isConsumer)) {
          const online = (await node.api('GET', '/nodes')).items.filter(({ state }) => state !== 'offline');
          const { state, leader } = await keysOf(node);
          assert.deepEqual(online.map(({ name }) => name).sort(), group.map(({ name }) => name).sort());
          assert.ok(state !== 'ready' || group.some(({ id }) => id === leader), `${node.name} still has its leader`);
        }
      }
    });
  }

  /** Run the command on `nodes`, which belong to the connected `group`. All or none must succeed, with one new log. */
  async #recover(draw, nodes, group, { mustSucceed }) {
    const { cluster } = this;
    const begun = () => group.reduce((sum, node) => sum + countLogsBegun(node), 0);
    const before = begun();
    const results = await Promise.all(nodes.map(async (node) => {
      await sleep(draw.pick(DELAYS_MS));
      return cluster.run(node, ['cluster', 'recover', '--yes'], { mayFail: true });
    }));
    const failed = results.find(({ isOk }) => !isOk);
    if (!mustSucceed && results.every(({ err }) => /No recovery is needed|Another command/.test(err))) return false;
    if (failed) cluster.report(new Violation(12, 'a concurrent recovery fails', failed.summary));
    await cluster.eventually(12, 'a recovery creates no log', () => assert.ok(begun() > before));
    // A busy machine can stall a member for longer than a command waits for it.
    const isStalled = results.some(({ err }) => group.some(({ name }) => mentions(err.split('did not respond')[1] ?? '', name)));
    if (isStalled) cluster.count('recoveries with a stalled member');
    else if (begun() > before + 1) cluster.report(new Violation(12, 'connected members create several logs', names(nodes)));
    const absent = cluster.members.filter((node) => !group.includes(node));
    const silent = results.find(({ isOk, err }) => isOk && absent.some(({ name }) => !mentions(err, name)));
    if (silent) cluster.report(new Violation(12, 'a recovery does not name an absent member', silent.summary));
    cluster.count(nodes.length > 1 ? 'recoveries by several commands' : 'recoveries by one command');
    return true;
  }

  async #atOnce(draw) {
    const { cluster, round } = this;
    await this.#prepare();
    await this.#loseLogs();
    // An absent member makes each command wait, so that the others overtake its survey.
    const late = cluster.members.length > 2 && draw.chance(0.4) ? draw.pick(cluster.members) : undefined;
    const started = cluster.members.filter((node) => node !== late);
    for (const node of started) await round.outages.start(node);
    await this.#untilSeen([cluster.nodes.filter((node) => node !== late)]);
    await this.#recover(draw, subsetOf(draw, started), started, { mustSucceed: true });
    if (late) await round.outages.start(late);
    await this.#unite(draw, []);
    return true;
  }

  async #acrossPartition(draw) {
    const { cluster, round } = this;
    await this.#prepare();
    const members = draw.shuffled(cluster.members);
    const groups = members.splice(0, draw.between(2, Math.min(3, members.length))).map((node) => [node]);
    for (const node of [...members, ...cluster.nodes.filter(({ isConsumer }) => isConsumer)]) draw.pick(groups).push(node);
    const losesLogs = draw.chance(0.5);
    if (losesLogs) await this.#loseLogs();
    round.outages.divide(groups);
    cluster.note(`a partition separates ${groups.map(names).join(' | ')}`);
    if (losesLogs) for (const node of cluster.members) await round.outages.start(node);
    await this.#untilSeen(groups);

    const chosen = subsetOf(draw, cluster.members);
    const writes = await Promise.all(groups.map(async (group) => {
      const nodes = chosen.filter((node) => group.includes(node));
      if (nodes.length > 0 && await this.#recover(draw, nodes, group, { mustSucceed: losesLogs }))
        await cluster.eventually(12, 'a recovery gives no leader', async () => assert.ok(await cluster.hasLeader(group[0])));
      return this.#write(group);
    }));
    round.outages.reconnect();
    cluster.note('the partition ends');
    await this.#unite(draw, writes.filter(Boolean));
    return true;
  }

  /** Returns the acknowledged write of this side as { node, key }, or undefined. */
  async #write(group) {
    const { cluster } = this;
    const [node] = group;
    const key = `recovery/${cluster.step}/${node.name}`;
    return await cluster.hasLeader(node) && (await cluster.run(node, ['kv', 'set', key, 'written'], { mayFail: true })).isOk
      ? { node, key } : undefined;
  }

  async #leaders() {
    const states = await Promise.all(this.cluster.members.map(keysOf));
    return this.cluster.members.filter(({ id }, i) => states[i].state === 'ready' && states[i].leader === id);
  }

  /** Returns true if the connected nodes report diverged keys, and false once they all follow one leader. */
  async #untilUnitedOrReported() {
    const { cluster } = this;
    const since = performance.now();
    return cluster.eventually(12, 'the nodes neither unite nor report a difference', async () => {
      const leaders = await this.#leaders();
      const reports = await Promise.all(leaders.map((node) => findingOf(node, 'keys_differ', 'keys_ahead')));
      if (leaders.length > 0 && reports.every(Boolean)) {
        cluster.note(`${names(leaders)}: ${reports[0].text}`);
        cluster.count(leaders.length > 1 ? 'reported splits' : 'other reported differences');
        return true;
      }
      if (leaders.length > 1 && performance.now() - since > UNREPORTED_MS)
        throw new Violation(12, 'two leaders stay unreported for a minute', names(leaders));
      assert.equal(leaders.length, 1, `the leaders are ${names(leaders)}`);
      for (const node of cluster.nodes) {
        const { state, leader } = await keysOf(node);
        assert.deepEqual([state, leader], ['ready', leaders[0].id], node.name);
      }
      return false;
    });
  }

  /** At most one further recovery unites the nodes. Each of `writes` is then in the keys, or in a reported file. */
  async #unite(draw, writes) {
    const { cluster, round } = this;
    await this.#untilSeen([cluster.nodes]);
    if (await this.#untilUnitedOrReported())
      await this.#recover(draw, subsetOf(draw, cluster.members), cluster.nodes, { mustSucceed: true });
    await cluster.eventually(12, 'one recovery is not enough', async () => {
      assert.equal((await this.#leaders()).length, 1);
      for (const node of cluster.nodes) assert.equal(await findingOf(node, 'keys_differ', 'keys_ahead'), undefined);
    });
    await round.check();
    const lost = [];
    for (const { node, key } of writes) {
      if ((await node.call('GET', `/api/v1/cluster/kv/${key}?consistency=local`)).status === 200) continue;
      await cluster.eventually(12, 'a discarded write is not saved and reported', async () =>
        assert.ok((await savedKeys(node))?.includes(key), `${key} on ${node.name}`));
      lost.push(key);
      cluster.count('saved writes');
    }
    // A node without a leader may have joined the losing part when the partition ended.
    for (const node of cluster.nodes) {
      const kept = (await savedKeys(node))?.filter((key) => !lost.includes(key));
      if (kept?.length > 0) throw new Violation(12, 'a node reports a loss that has not happened', `${node.name}: ${kept}`);
    }
  }
}

// The placement policies that commands have set, and the replicas that those policies require.

import assert from 'node:assert/strict';

/** A policy is { count, site, isSpread }. `count` is a number, "all", "none" or "auto". */
const POLICIES = [{ count: 1 }, { count: 2 }, { count: 2 }, { count: 2, isSpread: true }, { count: 3 }, { count: 'all' }];

const argumentsOf = ({ count, site, isSpread }) => [count, ...count === 'auto' ? ['--min', 1] : [],
  ...site ? ['--where', `site=${site}`] : [], ...isSpread ? ['--spread', 'site'] : []];
const matching = ({ site }, nodes) => nodes.filter((node) => !site || node.site === site);
const sitesOf = (nodes) => new Set(nodes.map(({ site }) => site)).size;
const hasCount = ({ count }) => count !== 'none' && count !== 'auto';

function assertPolicy(owner, found, policy) {
  assert.ok(found?.replicas === policy.count && found.where.site === policy.site && (!policy.isSpread || found.spread === 'site'),
    `${owner} has the policy ${JSON.stringify([found?.replicas, found?.where, found?.spread])} instead of ${argumentsOf(policy).join(' ')}`);
}

export class Replicas {
  commands = {
    'images copies': [3, (draw) => this.#change(draw, draw.pick([...POLICIES, { count: 1, site: draw.pick(this.cluster.nodes).site }]))],
    'images copies none': [0.4, (draw) => this.#change(draw, { count: 'none' })],
    'images copies auto': [0.4, (draw) => this.#change(draw, { count: 'auto' })],
  };
  /** The policy of each content that certainly has one with a count. */
  #policies = new Map();
  /** Likewise, the policy for the later versions of each name. A version gets a copy of it when it is added. */
  #later = new Map();
  /** Each policy that a command has tried to set. */
  #issued = [];

  constructor(cluster, images) {
    Object.assign(this, { cluster, images });
  }

  contents() {
    return [];
  }

  /** `done` has added `content`, with `--copies count` if there is a count. */
  recordAdd(content, done, count) {
    const policy = count ? { count } : this.#later.get(content.version.name);
    if (count) this.#issued.push(policy);
    // A number that is used again may still have the policy of its earlier content.
    if (done.isOk && (count || content.version.contents.length === 1)) this.#policies.set(content, policy);
  }

  recordDeletion(version) {
    for (const content of version.contents) this.#policies.delete(content);
  }

  async #change(draw, policy) {
    const { cluster, images } = this;
    const [node, version] = [cluster.pick(draw, cluster.members), draw.recent(images.readable)];
    if (!node || !version) return false;
    this.#issued.push(policy);
    if (policy.count === 'auto' || draw.chance(0.3)) return this.#changeName(node, version.name, policy);
    const done = await cluster.run(node, ['images', 'copies', version.ref, ...argumentsOf(policy)],
      images.accessTo(version, node));
    this.#policies.set(version.content, done.isOk && hasCount(policy) ? policy : undefined);
    return true;
  }

  /** The policy applies to the latest version that `node` knows, which is uncertain during an outage. */
  async #changeName(node, name, policy) {
    const { cluster, images } = this;
    if (cluster.isHealthy) await cluster.converge();
    const done = await cluster.run(node, ['images', 'copies', name, ...argumentsOf(policy)]);
    const versions = images.versions.filter((version) => version.name === name && !version.isAbsent);
    const latest = versions.at(-1);
    const isCertain = done.isOk && cluster.isHealthy && latest.isRequired && hasCount(policy);
    this.#later.set(name, isCertain ? policy : undefined);
    if (!isCertain) {
      for (const { content } of versions) this.#policies.delete(content);
      return true;
    }
    this.#policies.set(latest.content, policy);
    await cluster.eventually(7, 'a member lacks the policy for later versions', async () => {
      for (const member of cluster.members)
        assertPolicy(member.name, (await member.api('GET', `/images/${name}/latest/placement`)).later, policy);
    });
    return true;
  }

  forgetReplicatedState() {
    this.#policies.clear();
    this.#later.clear();
  }

  mayBlockDrain(node) {
    const others = this.cluster.members.filter((member) => member !== node && member.quota === 0);
    return this.images.versions.filter((version) => !version.isAbsent)
      .flatMap(({ content }) => this.#policies.get(content) ?? this.#issued)
      .some((policy) => matching(policy, others).length < policy.count);
  }

  /** A member with a quota may lack the space, and a damaged copy may still count for its node. */
  #checkHolders(content, policy, copies) {
    const { members } = this.cluster;
    const holders = copies.filter(({ node, tags }) => !node.isConsumer && tags.includes(`image:${content.name}`))
      .map(({ node }) => node);
    const counted = matching(policy, members.filter((node) => holders.includes(node) || content.damagedOn.has(node)));
    const eligible = matching(policy, members.filter((node) => node.quota === 0 || counted.includes(node)));
    const count = policy.count === 'all' ? members.length : policy.count;
    const detail = `${content} has the policy ${argumentsOf(policy).join(' ')}, and is on ${holders.map(({ name }) => name)}`;
    assert.ok(counted.length >= Math.min(count, eligible.length), detail);
    if (policy.isSpread) assert.ok(sitesOf(counted) >= Math.min(count, sitesOf(eligible)), detail);
    const mayBeUsed = this.#issued.some((each) => each.count === 'auto');
    if (eligible.length >= count && content.damagedOn.size === 0 && !mayBeUsed) assert.ok(holders.length <= count, detail);
  }

  async check() {
    const { cluster } = this;
    const contents = this.images.readable.map(({ content }) => content).filter((content) => this.#policies.get(content));
    await cluster.eventually(7, 'a version lacks its policy or its replicas', async () => {
      for (const [content, copies] of await cluster.survey(contents)) {
        const policy = this.#policies.get(content);
        this.#checkHolders(content, policy, copies);
        assertPolicy(content, await cluster.members[0].api('GET', `/images/${content.name.replace(':', '/')}/placement`), policy);
      }
    });
  }
}

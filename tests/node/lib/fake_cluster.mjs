// A simulated cluster of any size during the rollout of debian:13, for the fake node. The values
// are the same in every run.
//
//   const fake = await fakeCluster(t, { nodes: 300, sites: 5 });
//   fake.url, fake.cluster.members[7].name = '<b>', fake.cluster.special.dead.name

import { createHash } from 'node:crypto';

import { discovery, node, nodeId, peer, readyz } from './fake_network.mjs';
import { eventStream, fakeNode, noEvents } from './fake_node.mjs';

const SITES = ['berlin', 'lisbon', 'oslo', 'paris', 'vienna', 'zurich', 'dublin', 'milan'];
const TIME = '2026-11-20T10:11:12.345Z';
const SIZE = 2 ** 31;
const VERSION = '0.10.0';
// The figures of mesh_choose() for the default of peers.max_links.
const MAX_LINKS = 32;
const RING_NEXT = 2;
const BY_WEIGHT = 18;

const digest = (text) => createHash('sha256').update(text).digest('hex');

/** A number from 0 to 1 that depends only on the integers `a` and `b`. */
function noise(a, b) {
  const x = Math.imul(Math.imul(a + 1, 2654435761) ^ Math.imul(b + 1, 1597334677), 2246822519);
  return (Math.imul(x ^ (x >>> 15), 3266489917) >>> 0) / 2 ** 32;
}

/** The { name, site } of `count` nodes in `sites` sites, each smaller than the one before. With
 * no sites, `site` is null. */
function nameNodes(count, sites) {
  const total = sites * (sites + 3) / 2;
  const sizes = Array.from({ length: sites }, (_, i) => Math.max(1, Math.floor(count * (sites + 1 - i) / total)));
  sizes[0] = count - sizes.slice(1).reduce((a, b) => a + b, 0);
  return sizes.flatMap((size, i) => {
    const site = sites ? SITES[i] ?? `site${i + 1}` : null;
    return Array.from({ length: size }, (_, n) => ({ name: `${site ?? 'node'}-${String(n + 1).padStart(2, '0')}`, site }));
  });
}

/** The pairs of indexes that are linked: all in a small cluster, otherwise a ring and the pairs
 * with the lowest weights. */
function meshPairs(indexes) {
  const pairs = new Map();
  for (const [i, a] of indexes.entries()) {
    const weight = (b) => noise(Math.min(a, b), Math.max(a, b));
    const others = [...indexes.slice(i + 1), ...indexes.slice(0, i)];
    const chosen = others.length <= MAX_LINKS ? others
      : [...others.slice(0, RING_NEXT), ...others.toSorted((x, y) => weight(x) - weight(y)).slice(0, BY_WEIGHT)];
    for (const b of chosen) pairs.set(`${Math.min(a, b)} ${Math.max(a, b)}`, [a, b]);
  }
  return [...pairs.values()];
}

/** The responses of the first node. A test may change `members` and `image` at any time. */
export class SimulatedCluster {
  /** The time of the simulation; each call of placement() advances it. */
  step = 0;
  #pairs;
  #sources;

  /** `nodes`: at least 3. The second site is `slowSite`. `special` has the members `dead` and
   * `inUse`, and from 12 nodes on `consumer`, `draining`, `full`, `refusing`, `failing` and `old`.
   * With `flows`, all but three nodes are consumers, the topology has up to so many flows, and `special.relayed`
   * has a relayed link to the first node. Without it, all nodes are full members, and the flows follow the links. */
  constructor({ nodes = 300, sites = 5, flows = null } = {}) {
    this.flowCount = flows;
    this.members = nameNodes(nodes, sites).map(({ name, site }, n) => ({
      id: nodeId(n), name, self: n === 0, connected: true, linked: false,
      address: `10.0.${n >> 8}.${n & 255}:8421`, version: VERSION, labels: site ? { site } : {},
      free_bytes: Math.round(1e11 + 8e11 * noise(n, 1)), state: 'online', last_seen: null,
      role: 'member', consumer: false,
    }));
    this.slowSite = sites > 1 ? SITES[1] : null;
    this.#assignRoles();
    const online = [...this.members.keys()].filter((n) => this.members[n].connected);
    this.#pairs = flows == null ? meshPairs(online) : this.#makeConsumers(online);
    for (const [a, b] of this.#pairs) if (a === 0 || b === 0) this.members[a + b].linked = true;
    this.#sources = this.members.map((_, n) => this.#chooseSources(n));
    const { id, name } = this.special.inUse;
    this.image = {
      name: 'debian', version: '13', hash: digest('debian:13'), size: SIZE, format: 'raw',
      virtual_size: SIZE, allocated_size: SIZE, os: 'linux', arch: 'amd64', added: TIME, node: nodeId(0),
      conflict: false, channels: [], state: 'complete', overlays: [], readers: [],
      in_use: [{ node: id, name, open: true, used: TIME }],
    };
  }

  #assignRoles() {
    const { members } = this;
    const kinds = members.length < 12 ? [] : ['consumer', 'draining', 'full', 'refusing', 'failing', 'old'];
    this.special = {
      dead: members.at(-1), inUse: members[kinds.length ? 1 : 0],
      ...Object.fromEntries(kinds.map((kind, i) => [kind, members[3 + Math.floor(i * (members.length - 4) / kinds.length)]])),
    };
    for (const [n, role] of ['leader', 'voter', 'voter'].entries()) members[n].role = role;
    const changes = {
      dead: { connected: false, state: 'offline', last_seen: TIME },
      consumer: { consumer: true }, draining: { state: 'draining' }, full: { free_bytes: 0 }, old: { version: '0.9.0' },
    };
    for (const [kind, member] of Object.entries(this.special)) Object.assign(member, changes[kind]);
  }

  /** Leaves three full members, at different sites if possible. Returns the links to them. */
  #makeConsumers(online) {
    const full = [...new Set([...online.filter((n) => !n || !this.#isSameSite(n, n - 1)), ...online])].slice(0, 3);
    for (const [n, member] of this.members.entries())
      Object.assign(member, { consumer: !full.includes(n), role: full.includes(n) ? 'voter' : 'member' });
    this.special.relayed = this.members.at(-2);
    return full.flatMap((a) => online.filter((b) => b > a || !full.includes(b)).map((b) => [a, b]));
  }

  /** Keeps the first `count` nodes, which may be fewer than the constructor allows. */
  shrink(count) {
    this.members.length = count;
    this.#pairs = this.#pairs.filter((pair) => Math.max(...pair) < count);
  }

  #linkFlows() {
    return [...this.members.keys()].filter((to) => this.#isFetching(to))
      .flatMap((to) => this.#sources[to].map((from) => ({ from: nodeId(from), to: nodeId(to), bps: this.#rate(from, to) })));
  }

  /** Most flows stay within a site. */
  #flows() {
    const all = [...this.members.keys()];
    const senders = all.filter((n) => this.#share(n) != null);
    return all.filter((n) => this.#isFetching(n))
      .flatMap((to) => senders.filter((from) => from !== to)
        .map((from) => ({ from, to, rank: noise(from, to) * (this.#isSameSite(from, to) ? 1 : 25) })))
      .sort((a, b) => a.rank - b.rank).slice(0, this.flowCount)
      .map(({ from, to }) => ({ from: nodeId(from), to: nodeId(to), bps: Math.round(1e5 + 2e7 * noise(to, from + this.step) ** 3) }));
  }

  #isSlow(n) {
    return this.members[n].labels.site === this.slowSite;
  }

  #isSameSite(a, b) {
    return this.members[a].labels.site === this.members[b].labels.site;
  }

  /** The share of the image that node `n` has, or null if the node does not fetch it. */
  #share(n) {
    const { dead, consumer, draining, full, refusing, failing, inUse } = this.special;
    const member = this.members[n];
    if ([dead, consumer, draining, full, refusing, failing].includes(member)) return null;
    if (n === 0 || member === inUse) return 1;
    const [start, speed] = this.#isSlow(n) ? [0.05 + 0.25 * noise(n, 2), 0.002] : [0.3 + 1.2 * noise(n, 2), 0.01];
    return Math.min(1, start + speed * this.step);
  }

  /** The linked nodes that have more of the image, those of the same site first. */
  #chooseSources(n) {
    return this.#pairs.filter((pair) => pair.includes(n)).map(([a, b]) => a + b - n)
      .filter((other) => this.#share(other) > this.#share(n))
      .sort((a, b) => this.#isSameSite(n, b) - this.#isSameSite(n, a)).slice(0, 1 + (n % 3));
  }

  #isFetching(n) {
    return (this.#share(n) ?? 1) < 1;
  }

  /** Bytes per second from node `from` to node `to`. */
  #rate(from, to) {
    const rank = this.#isFetching(to) ? this.#sources[to].indexOf(from) : -1;
    const most = this.#isSlow(from) || this.#isSlow(to) ? 3e5 : 2e7;
    return Math.round((rank < 0 ? 60 : most / (1 + rank)) * (0.8 + 0.4 * noise(from + to, this.step)));
  }

  #link(pair) {
    const [a, b] = pair.toSorted((x, y) => (nodeId(x) < nodeId(y) ? -1 : 1));
    const rtt = this.#isSameSite(a, b) ? 0.3 : this.#isSlow(a) || this.#isSlow(b) ? 120 : 6;
    return {
      from: nodeId(a), to: nodeId(b), rtt_ms: Number((rtt * (1 + 0.1 * noise(a + b, this.step))).toFixed(2)),
      loss: 0, rx_bps: this.#rate(b, a), tx_bps: this.#rate(a, b), since: TIME,
      path: pair.includes(0) && this.members[a + b] === this.special.relayed ? 'relay' : 'ipv4',
    };
  }

  topology() {
    const nodes = this.members.map((it, n) => {
      const bytes = 4e10 + Math.round(SIZE * this.#share(n));
      return {
        id: it.id, name: it.name, kind: 'firn', version: `firn/${it.version}`, site: it.labels.site ?? null,
        state: it.self ? 'self' : !it.connected ? 'lost' : it.linked ? 'connected' : 'reachable',
        uptime_s: 86_400 + 61 * n + this.step, blobs: 20 + (n % 30), bytes, used: bytes, free: it.free_bytes,
      };
    });
    return { nodes, links: this.#pairs.map((pair) => this.#link(pair)), generated_at: new Date().toISOString(),
      flows: this.flowCount == null ? this.#linkFlows() : this.#flows() };
  }

  #place(member, n) {
    const { dead, draining, full, refusing, failing } = this.special;
    const untrusted = 'this node refuses the version, because it has no signature that the node trusts';
    const progress = (state, share, values) => ({
      state, error: null, bytes_done: Math.round(SIZE * share), bytes_wire: Math.round(SIZE * share),
      bytes_copied: 0, saved_zeros: 0, saved_compression: 0, sources: [], ...values,
    });
    const sources = this.#sources[n].map(nodeId);
    const own = new Map([
      [dead, { reason: 'this node is offline, and no online node can take its place', progress: progress('running', 0.3) }],
      [draining, { state: 'none', reason: 'this node is draining' }],
      [full, { state: 'none', full: true, reason: 'this node has no free space' }],
      [refusing, { refused: true, reason: untrusted, progress: progress('failed', 0, { error: untrusted }) }],
      [failing, { progress: progress('failed', 0.4, { error: 'this node cannot write the file to its disk' }) }],
    ]).get(member) ?? (this.#isFetching(n) ? { progress: progress('running', this.#share(n), { sources }) }
      : { state: 'kept', reason: 'this node was selected and has a replica', progress: n ? progress('completed', 1) : null });
    return {
      node: member.id, name: member.name, labels: member.labels, state: 'wanted', connected: member.connected,
      full: false, pinned: false, refused: false, usage: null, progress: null,
      reason: 'this node was selected and is fetching a replica', ...own,
    };
  }

  #replicas() {
    const count = (check) => [...this.members.keys()].filter(check).length;
    return {
      wanted: count((n) => this.members[n].state !== 'draining' && this.members[n] !== this.special.consumer),
      online: count((n) => this.#share(n) === 1), fetching: count((n) => this.#isFetching(n)),
      short: true, unreadable: false,
    };
  }

  /** A consumer is not eligible for a replica, so the placement omits it. The consumers in `flows` stay, in place of a rollout's targets. */
  placement() {
    this.step += 1;
    const { wanted, online } = this.#replicas();
    return {
      replicas: 'all', auto: null, later: null, where: {}, spread: null, wanted, online, satisfiable: false, left_out: [],
      warning: `debian:13 has ${online} of ${wanted} replicas`,
      items: this.members.flatMap((it, n) => (it === this.special.consumer ? [] : this.#place(it, n))),
    };
  }

  /** Every ninth node does not follow the configuration. The `failing` one cannot apply revision 2. */
  followers() {
    return this.members.flatMap((it, n) => {
      const isFailing = it === this.special.failing;
      const state = !it.connected ? 'offline' : isFailing ? 'failed' : this.#isSlow(n) && n % 2 ? 'pending' : 'applied';
      return n % 9 === 8 && state === 'applied' ? [] : {
        node: it.id, node_name: it.name, online: it.connected, path: '/etc/nginx/conf.d', once: false, state,
        revision: state === 'applied' ? 2 : 1, failed_revision: isFailing ? 2 : null,
        error: isFailing ? 'The check failed with exit code 1.' : null, reported: TIME,
      };
    });
  }

  #revision(revision) {
    return {
      revision, hash: digest(`nginx ${revision}`), kind: 'folder', mode: '0755', files: 3, bytes: 2400, published: TIME,
      by: 'ci', node: nodeId(0), node_name: this.members[0].name, message: `Revision ${revision}`, rollback_of: null,
    };
  }

  configuration() {
    const followers = { applied: 0, failed: 0, pending: 0, offline: 0 };
    for (const { state } of this.followers()) followers[state] += 1;
    const holders = this.members.slice(0, 3).map((it) => ({ node: it.id, online: it.connected }));
    return { name: 'nginx', ...this.#revision(2), followers, holders,
      replicas: holders.filter((it) => it.online).length, replicas_wanted: 3 };
  }

  #cluster() {
    return {
      state: 'member', name: 'production', founder: nodeId(0),
      members: this.members.map(({ id, name, linked, self, state, last_seen, role, consumer }) =>
        ({ id, name, since: TIME, added_by: nodeId(0), connected: linked, self, state, last_seen, role, consumer })),
      keys: { state: 'ready', error: null, leader: nodeId(0), voters: [0, 1, 2].map(nodeId), term: 1, revision: 40 },
    };
  }

  #peers() {
    return this.members.flatMap(({ name, version, linked }, n) => (linked ? peer(n, {
      name, version, kind: 'firn', agent: `firn/${version}`, pinned: false, loss: 0, reputation: 0,
      rtt_ms: this.#link([0, n]).rtt_ms, rx_bps: this.#rate(n, 0), tx_bps: this.#rate(0, n),
    }) : []));
  }

  #findings() {
    const subject = this.members.filter((it) => it.state === 'offline').map((it) => it.name).join(', ');
    const items = subject ? [{ code: 'members_offline', severity: 'warning', check: 'cluster', title: 'Members are offline', subject,
      text: `offline: ${subject}`, remedy: 'Check the network, and start firnd there.', page: 'nodes' }] : [];
    const problems = items.map((it) => ({ ...it, subjects: [subject], texts: [it.text] }));
    return { items, next: null, verdict: { state: subject ? 'needs_attention' : 'healthy', reason: null, problems, notices: [] } };
  }

  /** For each path below /api/v1, a function that returns the body of GET. */
  responses() {
    const list = (items) => ({ items, next: null });
    const { draining } = this.special;
    return {
      '/node': () => ({ ...node, name: this.members[0].name, version: VERSION, cluster: this.#cluster(),
        peers: { connected: this.#peers().length, known: this.members.length - 1 } }),
      '/findings': () => this.#findings(),
      '/nodes': () => list(this.members),
      '/cluster': () => this.#cluster(),
      '/peers': () => list(this.#peers()),
      '/discovery': () => discovery,
      '/topology': () => this.topology(),
      '/images': () => list([{ ...this.image, replicas: this.#replicas() }]),
      '/images/debian/13': () => this.image,
      '/images/debian/13/placement': () => this.placement(),
      '/configs': () => list([this.configuration()]),
      '/configs/nginx': () => this.configuration(),
      '/configs/nginx/revisions': () => list([this.#revision(2), this.#revision(1)]),
      '/configs/nginx/followers': () => ({ revision: 2, ...list(this.followers()) }),
      ...draining && { [`/cluster/members/${draining.id}/drain`]: () => ({
        node: draining.id, state: 'done', images: 0, remaining: 0, remaining_bytes: 0, at_risk: 0, items: [], safe: true,
        inventory: 'complete', loss_count: 0, loss_bytes: 0, losses: [], overlay_count: 0, overlays: [], configurations: [],
        configurations_at_risk: 0 }) },
    };
  }
}

/** A fake node in a SimulatedCluster with these `options`, which is its property `cluster`.
 * `routes` are those of fakeNode(), and take precedence. The event stream stays silent. */
export async function fakeCluster(scope, options, routes) {
  const cluster = new SimulatedCluster(options);
  const fake = await fakeNode(scope, {
    ...Object.fromEntries(Object.entries(cluster.responses()).map(([path, body]) =>
      [`GET /api/v1${path}`, (_, response) => fake.answer(response, { json: body() })])),
    'GET /readyz': { type: 'text/plain; charset=utf-8', text: readyz.replace(/\[!\].*\n/, '') },
    'GET /api/v1/events': (_, response, url) => (url.searchParams.has('wait')
      ? fake.answer(response, noEvents) : eventStream(response)),
    ...routes,
  });
  return Object.assign(fake, { cluster });
}

// The deployment of docs/release.md, which is the ordinary fixture: three full members and consumers,
// each in its own network namespace, with signing and cluster logins. This process is one more host on
// their network, so the programs that it starts are remote clients.
//
//     const site = await Deployment.start(t);
//
//     site.members             atlas, birch and cedar, each a DeployedNode
//     site.consumers           hazel and ivy, with the label role=hv
//     site.job                 a Remote (remote.mjs) with the scopes of the manual's CI job, the URLs of
//                              all members and the signing key
//     site.admin               the same with the scope admin
//     site.remote(node, token) the same for one node; by default, with the token of `admin`
//     site.newToken(name, ...) a token of the cluster
//     site.addConsumer(name)   one more consumer
//     site.startNode(name)     a node on one more host, outside the cluster
//     site.publisher           the trusted key (signing.mjs)
//     site.address             the address at which the nodes reach a server of this process
//
// If `hostsMissing`, all nodes run on loopback instead, and the clients use their tokens without TLS.

import { execFile } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { untilLinked, untilVoters } from './cluster.mjs';
import { Firnd } from './firnd.mjs';
import { Netns, netnsMissing, reachSocket } from './netns.mjs';
import { Remote } from './remote.mjs';
import { Scope, tempDir } from './scope.mjs';
import { newPublisher } from './signing.mjs';
import { STEP_MS, until } from './wait.mjs';

/** @typedef {{firnd: string, firn: string}} Programs */
/**
 * @typedef {object} NodeOptions the other options of Firnd.start() are also valid
 * @property {string[]} [args] further settings
 * @property {Programs} [programs] instead of $FIRND and $FIRN
 */

/** The password of the user `admin`. */
export const PASSWORD = 'only for this test';
export const JOB_SCOPES = 'images:read,images:write,configs:publish';
const MEMBERS = ['atlas', 'birch', 'cedar'];
const CONSUMERS = ['hazel', 'ivy'];
const [HTTP_PORT, P2P_PORT] = [8420, 8421];

/** Why the nodes cannot have hosts of their own, or false. A real network is never changed. */
export const hostsMissing = process.env.NO_NAMESPACE ??
  (Object.keys(networkInterfaces()).some((name) => name !== 'lo') ? 'needs tests/node/isolated' : netnsMissing());

/** Unlike Promise.all(), this lets nothing start after the clean-up that follows a failure. */
async function all(items, action) {
  const promises = items.map(action);
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

/**
 * A node with the ports and sockets of the installed service, which a restart keeps. Its commands run on
 * its host, as with `sudo firn`. Its requests and url() lead to its Unix socket, so they need no token.
 */
export class DeployedNode extends Firnd {
  /** @type {string} */
  name;
  /** The host, unless `hostsMissing`. @type {Netns | undefined} */
  ns;
  /** The path of the API's Unix socket. @type {string} */
  socket;
  #nbdSocket;
  #socketRelay;

  /** @param {NodeOptions & {name: string, ns?: Netns}} options */
  static async start(scope, { name, ns, programs, args = [], ...options }) {
    const runtime = tempDir(scope, '/tmp'); // the paths of sockets must be short
    const [socket, nbdSocket] = [join(runtime, 'firn.sock'), join(runtime, 'nbd.sock')];
    const node = await super.start(scope, {
      ns, program: programs?.firnd, cluster: '', discovery: ns ? ['lan', 'exchange'] : ['exchange'],
      relay: `127.0.0.1:${ns ? HTTP_PORT : 0},unix:${socket}`, listen: ns && `0.0.0.0:${P2P_PORT}`,
      args: [`--node.name=${name}`, `--nbd.listen=unix:${nbdSocket}`, ...args], ...options,
    });
    node.#nbdSocket = nbdSocket;
    node.#socketRelay = await reachSocket(scope, socket);
    node.cliOptions = { ns, client: programs?.firn, hostEnv: { XDG_CACHE_HOME: runtime } };
    return Object.assign(node, { name, ns, socket });
  }

  url(path) {
    return `http://${this.#socketRelay}${path}`;
  }

  get cliUrl() {
    return `unix:${this.socket}`;
  }

  /** The URL for other hosts. A consumer serves it only after its own `firn remote enable`. */
  get remoteUrl() {
    return this.ns ? `https://${this.ns.address}:${HTTP_PORT}` : `http://${this.http}`;
  }

  get peer() {
    return this.ns ? this.peerInNetwork : super.peer;
  }

  /**
   * Run curl on the node's host, at its loopback address and without a login.
   * @param {string} path @param {...string} flags
   * @returns {Promise<string>} the body, also that of an HTTP error
   */
  async curl(path, ...flags) {
    const args = ['-q', '-sS', '--noproxy', '*', ...flags, `http://${this.http}${path}`];
    return (await promisify(execFile)(...this.ns?.enter('curl', args) ?? ['curl', args], { timeout: STEP_MS })).stdout;
  }

  /** The URL of an NBD export. @param {string} name */
  nbd(name) {
    return `nbd+unix:///${name}?socket=${this.#nbdSocket}`;
  }

  /** `address` replaces the node's loopback address in http.listen. */
  restart({ address = this.http, ...options } = {}) {
    return super.restart({ ...options, samePort: true, http: `${address},unix:${this.socket}` });
  }
}

export class Deployment {
  /** @type {DeployedNode[]} */
  members = [];
  /** @type {DeployedNode[]} */
  consumers = [];
  /** @type {Remote} */
  job;
  /** @type {Remote} */
  admin;
  #scope = new Scope();
  #switch;
  #options;
  #invitation;

  /**
   * Only the network and the signing key, for a test that performs the set-up itself.
   * @param {NodeOptions & {publisher?: ReturnType<typeof newPublisher>}} options for all nodes
   */
  static async empty(scope, { publisher = newPublisher(scope), ...options } = {}) {
    const site = new Deployment();
    // A test runs its own hooks in the order of their registration, which would remove the network first.
    scope.after(() => site.#scope.close());
    site.#options = options;
    site.#switch = hostsMissing ? undefined : await Netns.localSwitch(site.#scope);
    return Object.assign(site, { publisher, address: site.#switch?.address ?? '127.0.0.1' });
  }

  /**
   * @param {NodeOptions & {consumers?: string[], nodes?: Record<string, NodeOptions>}} options for all
   *   nodes. `consumers` has their names, and `nodes` the options of single nodes
   */
  static async start(scope, { consumers, nodes, ...options } = {}) {
    return (await Deployment.empty(scope, options)).setUp({ consumers, nodes });
  }

  /**
   * Perform the manual's set-up on an empty deployment, and wait until it has reached all nodes.
   * @param {{consumers?: string[], nodes?: Record<string, NodeOptions>}} options
   */
  async setUp({ consumers = CONSUMERS, nodes = {} } = {}) {
    this.members = await all(MEMBERS, (name) => this.startNode(name, nodes[name]));
    const [founder, ...others] = this.members;
    const invitation = await founder.quiet('cluster', 'new', 'office', '--reusable');
    for (const node of others) await node.succeed(['cluster', 'join', invitation]);
    await untilVoters(this.members, MEMBERS.length);
    await untilLinked(...others, founder);

    await founder.succeed([...hostsMissing ? ['passwd'] : ['remote', 'enable'], '--cluster'], { input: `${PASSWORD}\n` });
    this.job = this.remote(this.members, await this.newToken('ci', '--scope', JOB_SCOPES));
    this.admin = this.remote(this.members, await this.newToken('operator', '--scope', 'admin'));
    this.#invitation = await founder.quiet('cluster', 'invite', '--consumer', '--reusable', '--replace');
    this.consumers = await all(consumers, (name) => this.addConsumer(name, nodes[name]));
    return this;
  }

  /** @param {string} name @param {NodeOptions} options @returns {Promise<DeployedNode>} */
  async startNode(name, { args = [], ...options } = {}) {
    return DeployedNode.start(this.#scope, {
      ...this.#options, ...options, name, ns: await this.#switch?.addHost(name),
      args: [`--trust.publishers=${this.publisher.entry()}`, ...this.#options.args ?? [], ...args],
    });
  }

  /** @param {string} name @param {NodeOptions} options */
  async addConsumer(name, { args = [], ...options } = {}) {
    const node = await this.startNode(name, { ...options, args: ['--node.labels=role=hv', ...args] });
    await node.succeed(['cluster', 'join', this.#invitation]);
    await untilVoters([node], MEMBERS.length);
    for (const member of this.members.filter(({ isRunning }) => isRunning)) {
      await until(`${member.name} has the labels of ${name}`, async () => (await member.api('GET', '/nodes')).items
        .some(({ id, labels }) => id === node.id && Object.keys(labels ?? {}).length > 0));
    }
    this.consumers.push(node);
    return node;
  }

  /**
   * @param {string} name @param {...string} flags those of `firn token new`
   * @returns {Promise<string>} a token that every member accepts
   */
  async newToken(name, ...flags) {
    const token = await this.members[0].quiet('token', 'new', name, '--cluster', ...flags);
    for (const member of this.members) {
      await until(`${member.name} has the token`, async () =>
        (await member.api('GET', '/tokens')).items.some((item) => item.name === name));
    }
    return token;
  }

  /** @param {DeployedNode | DeployedNode[]} nodes @param {string} token */
  remote(nodes, token = this.admin.token) {
    const home = tempDir(this.#scope);
    return new Remote([nodes].flat().map(({ remoteUrl }) => remoteUrl), token, {
      client: this.#options.programs?.firn,
      hostEnv: { FIRN_SIGNING_KEY: this.publisher.file, XDG_CACHE_HOME: home, XDG_CONFIG_HOME: home },
    });
  }
}

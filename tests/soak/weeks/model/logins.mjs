// The users and tokens of the cluster.

import assert from 'node:assert/strict';

import { STEP_MS } from '../../../node/lib/wait.mjs';
import { isNotFound } from './cluster.mjs';
import { Register, tick } from './register.mjs';

const USERS = ['anna', 'ben'];

/** Uses the node's port, because its Unix socket accepts everyone. */
async function statusOf(node, path, options) {
  const response = await fetch(node.url(`/api/v1${path}`), { ...options, signal: AbortSignal.timeout(STEP_MS) });
  await response.arrayBuffer();
  return response.status;
}

export class Logins {
  commands = {
    'token new --cluster': [3, (draw) => this.#onMember(draw, this.#createToken)],
    'token new --if-needed': [0.5, (draw) => this.#onMember(draw, this.#repeatToken)],
    'token rm': [2, (draw) => this.#onMember(draw, this.#revokeToken)],
    'token renew': [1, (draw) => this.#onMember(draw, this.#renewToken)],
    'passwd --cluster': [1.5, (draw) => this.#onMember(draw, this.#setPassword)],
    'user rm': [0.7, (draw) => this.#onMember(draw, this.#removeUser)],
  };
  /** Each is { name, secret, register }. The Register has true while the token is valid. */
  #tokens = [];
  /** A Register of { role, password } for each user. */
  #users = new Map(USERS.map((name) => [name, new Register()]));
  /** The changes since the latest check that perhaps only their node knows, as { node, register }. */
  #unshared = [];
  /** The time of the first password. */
  #closedAt;

  constructor(cluster) {
    this.cluster = cluster;
  }

  contents() {
    return [];
  }

  /** Until the cluster has a user, its nodes accept any token. */
  async #onMember(draw, action) {
    const { cluster } = this;
    const node = cluster.pick(draw, cluster.members);
    if (!this.#closedAt) {
      if (!cluster.isHealthy) return false;
      if ((await cluster.run(node, ['passwd', '--cluster'], { input: 'the first password\n' })).isOk) this.#closedAt = tick();
    }
    return node && this.#closedAt && action.call(this, draw, node);
  }

  #record(node, register, value, isAcknowledged) {
    register.write(value, isAcknowledged);
    if (!this.cluster.isHealthy) this.#unshared.push({ node, register });
    return true;
  }

  #mayBeUnknown(register) {
    return register.since(this.cluster.convergedAt).includes(null);
  }

  async #createToken(draw, node) {
    const [name, register] = [`job${this.cluster.step}`, new Register()];
    const done = await this.cluster.run(node, ['token', 'new', name, '--cluster', '--days', '7', '--json']);
    if (!done.isOk) return true;
    this.#tokens.push({ name, register, secret: JSON.parse(done.out).token });
    return this.#record(node, register, true, true);
  }

  /** The existing token must stay valid. */
  #repeatToken(draw, node) {
    const token = draw.pick(this.#tokens.filter(({ register }) => !this.#mayBeUnknown(register)));
    return token && this.cluster.run(node, ['token', 'new', token.name, '--cluster', '--if-needed', '--json']);
  }

  /** A renewal must neither end a valid token nor bring back a revoked one. */
  #renewToken(draw, node) {
    const token = draw.pick(this.#tokens);
    return token && this.cluster.run(node, ['token', 'renew', token.name],
      { mayFail: this.#mayBeUnknown(token.register) && isNotFound });
  }

  async #revokeToken(draw, node) {
    const { name, register } = draw.pick(this.#tokens.filter((token) => token.register.possible.includes(true))) ?? {};
    if (!name) return false;
    const done = await this.cluster.run(node, ['token', 'rm', name, ...draw.pick([[], ['--cluster']])],
      { mayFail: this.#mayBeUnknown(register) && isNotFound });
    return this.#record(node, register, null, done.isOk);
  }

  async #setPassword(draw, node) {
    const { cluster } = this;
    const [name, role, password] = [draw.pick(USERS), draw.pick(['viewer', 'operator', 'admin']), `password of step ${cluster.step}`];
    const done = await cluster.run(node, ['passwd', name, '--cluster', '--role', role], { input: `${password}\n` });
    return this.#record(node, this.#users.get(name), { role, password }, done.isOk);
  }

  /** A node that is cut off revokes only the passwords that it knows. */
  async #removeUser(draw, node) {
    const { cluster } = this;
    const [name, register] = draw.pick([...this.#users].filter(([, { possible }]) => possible.some(Boolean))) ?? [];
    if (!name) return false;
    const done = await cluster.run(node, ['user', 'rm', name, ...draw.pick([[], ['--revoke']])],
      { mayFail: this.#mayBeUnknown(register) && isNotFound });
    if (!cluster.isHealthy) for (const user of register.since(cluster.convergedAt).slice(1)) register.write(user, false);
    return this.#record(node, register, null, done.isOk);
  }

  forgetNode(node) {
    for (const change of this.#unshared) if (change.node === node) change.register.forget();
  }

  /** Members that have lost the first password accept any token. */
  forgetReplicatedState(since) {
    if (this.#closedAt > since) [this.#closedAt, this.#tokens] = [undefined, []];
    for (const register of [...this.#users.values(), ...this.#tokens.map((token) => token.register)]) register.forget(since);
  }

  async #checkToken({ name, secret, register }) {
    const { cluster } = this;
    const isAccepted = async (node) => {
      const status = await statusOf(node, '/node', { headers: { authorization: `Bearer ${secret}` } });
      // Repeated invalid tokens get 429, but a valid one never does.
      assert.ok([200, 401, 429].includes(status), `${node.name} responds to ${name} with ${status}`);
      return status === 200 || null;
    };
    const found = await cluster.agreed(isAccepted, cluster.members);
    assert.ok(register.possible.includes(found), `the members ${found ? 'accept' : 'reject'} ${name}`);
    for (const node of cluster.nodes.filter(({ isConsumer }) => isConsumer))
      assert.ok(!await isAccepted(node), `the consumer ${node.name} accepts ${name}`);
    register.resolve(found);
  }

  /** Only `member` verifies the password, because its hash is expensive. */
  async #checkUser(name, register, member) {
    const role = await this.cluster.agreed(async (node) =>
      (await node.api('GET', '/users')).items.find((user) => user.name === name)?.role, this.cluster.members);
    for (const user of register.possible.filter((each) => each?.role === role).reverse()) {
      const login = { method: 'POST', headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ user: name, password: user?.password, machine: 'laptop' }) };
      if (!user || await statusOf(member, '/session', login) < 300) return register.resolve(user);
    }
    return assert.fail(`${name} has the role ${role} on ${member.name}, and is none of ${JSON.stringify(register.possible)}`);
  }

  async check(draw) {
    const { cluster } = this;
    for (const token of this.#tokens)
      await cluster.eventually(10, 'a token is not as the commands left it', () => this.#checkToken(token));
    for (const [name, register] of [...this.#users].filter(([, each]) => each.since(0).length > 1)) {
      const member = draw.pick(cluster.members);
      await cluster.eventually(10, 'a user is not as the commands left it', () => this.#checkUser(name, register, member));
    }
    this.#unshared = [];
  }
}

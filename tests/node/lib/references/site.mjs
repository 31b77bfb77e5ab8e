// The nodes of the model of references: a full member and a consumer, with a quota and a common clock.

import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { admit, formCluster, untilLinked } from '../cluster.mjs';
import { startWithNbd } from '../nbd.mjs';
import { tempDir } from '../scope.mjs';

export const QUOTA = 2 << 20;

/** The body of a GET request, or undefined if the node lacks the resource or a part of it. */
export async function find(node, path) {
  const { status, body } = await node.call('GET', `/api/v1${path}`);
  assert.ok([200, 404, 409].includes(status), `GET ${path}: ${status} ${body.detail}`);
  return status === 200 ? body : undefined;
}

export const isStored = async (node, hash) => await find(node, `/blobs/${hash}/status`) !== undefined;

/** The rows of `firn ls --why`. */
export const holdsOn = async (node, hash) => (await find(node, `/blobs/${hash}/holds`))?.holds ?? [];

export class Site {
  /** The steps and commands so far. */
  trace = [];
  #secondsAhead = 0;

  async start(scope) {
    assert.ok(process.env.AHEAD_CLOCK, 'AHEAD_CLOCK must name the tool ahead_clock');
    this.dir = tempDir(scope);
    this.#write('quota', QUOTA);
    this.member = await this.#startNode(scope, 'atlas');
    this.consumer = await this.#startNode(scope, 'hazel');
    this.nodes = [this.member, this.consumer];
    await formCluster([this.member], 'lab');
    await admit(this.member, this.consumer, '--consumer');
    await untilLinked(...this.nodes);
  }

  async #startNode(scope, name) {
    const node = await startWithNbd(scope, {
      cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`], cli: { cwd: this.dir },
      shell: 'exec "$0" "$@" --store.quota="$(cat "$QUOTA_FILE")"',
      env: { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: join(this.dir, 'clock'), QUOTA_FILE: join(this.dir, 'quota') },
    });
    return Object.assign(node, { name });
  }

  /** A node must never read a half-written number. */
  #write(name, number) {
    writeFileSync(join(this.dir, 'next'), `${number}`);
    renameSync(join(this.dir, 'next'), join(this.dir, name));
  }

  advanceClock(minutes) {
    this.trace.push(`  ${minutes} minutes pass`);
    this.#secondsAhead += 60 * minutes;
    this.#write('clock', this.#secondsAhead);
  }

  async restart(node, { isKilled = false, quota = QUOTA } = {}) {
    this.trace.push(`  ${node.name} is ${isKilled ? 'killed' : 'stopped'}, and starts with a quota of ${quota}`);
    if (isKilled) await node.kill9();
    else assert.equal(await node.stop(), 0, node.log);
    this.#write('quota', quota);
    await node.restart({ samePort: true });
    await untilLinked(...this.nodes);
  }

  /** A request that must succeed. It is much cheaper than a command. */
  request(node, method, path, options) {
    this.trace.push(`  ${node.name}: ${method} ${path}`);
    return node.api(method, path, options);
  }

  /** Run `firn`, with any result. */
  async run(node, args) {
    const done = await node.cli(args);
    const line = `  ${node.name}$ firn ${args.join(' ')}${done.code === 0 ? '' : ` -> ${done.code} ${done.err.trim()}`}`;
    this.trace.push(line);
    return done;
  }

  /** The output of a command that must succeed. */
  async succeed(node, args) {
    const done = await this.run(node, args);
    assert.equal(done.code, 0, `a valid command fails: ${done.err}`);
    return done.out.trim();
  }
}

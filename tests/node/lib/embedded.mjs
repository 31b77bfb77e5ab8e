// A node inside a program that uses libfirn: $EMBEDDED, built from tests/tools/embedded_node.c.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

import { guard } from './scope.mjs';
import { STEP_MS, until, within } from './wait.mjs';

export class Embedded {
  #child;
  #lines;
  #ended;
  log = '';

  /** Rejects with the message of firn_open().
   * @param {{ after(fn: () => unknown): void }} scope
   * @param {string} dir
   * @param {string[]} settings
   * @param {import('./netns.mjs').Netns} [ns] */
  static async open(scope, dir, settings, ns) {
    const node = new Embedded();
    const command = [process.env.EMBEDDED, [dir, ...settings]];
    const child = guard(spawn(...ns?.command(...command) ?? command, { env: { ...process.env, ...ns?.env } }));
    node.#child = child;
    node.#ended = once(child, 'close');
    node.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    child.stderr.on('data', (data) => { node.log += data; });
    child.stdin.on('error', () => {}); // the exit code reports an early end
    scope.after(() => node.close());
    node.id = await node.#result();
    return node;
  }

  /** Stop a daemon, and open its directory at the same address.
   * @param {{ after(fn: () => unknown): void }} scope
   * @param {import('./firnd.mjs').Firnd} daemon
   * @param {...string} settings */
  static async replace(scope, daemon, ...settings) {
    await daemon.stop();
    return Embedded.open(scope, daemon.dir, [`p2p.listen=${daemon.p2p[0]}`, ...settings]);
  }

  async #result() {
    const { value } = await within(STEP_MS, 'the program responds', this.#lines.next());
    if (!value?.startsWith('ok ')) throw new Error(value ?? `the program has ended\n${this.log}`);
    return value.slice('ok '.length);
  }

  /** @param {string} command
   * @returns {Promise<string>} */
  run(command) {
    this.#child.stdin.write(`${command}\n`);
    return this.#result();
  }

  /** @param {string} doc
   * @param {string} key
   * @returns {Promise<string>} */
  untilValue(doc, key) {
    return until(`the program has ${key} in ${doc}`, () => this.run(`get ${doc} ${key}`).catch(() => false));
  }

  async close() {
    this.#child.stdin.end();
    assert.deepEqual(await within(STEP_MS, 'the program ends', this.#ended), [0, null], this.log);
  }
}

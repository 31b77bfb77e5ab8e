// A VM of the weekly soak: qemu-io on an overlay. It connects and reconnects as qemu does.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { guard } from '../../node/lib/scope.mjs';
import { until } from '../../node/lib/wait.mjs';
import { LIMIT_MS } from './site.mjs';

export class Vm {
  #process;
  #output = '';
  /** The host has been switched off while the VM ran. */
  isAutostarted = false;

  /** `bytes`: what the disk must contain. */
  constructor(host, overlay, version, bytes) {
    Object.assign(this, { host, overlay, version, bytes });
  }

  get isRunning() {
    return this.#process !== undefined;
  }

  start() {
    this.#process = guard(spawn('qemu-io', ['-r', '-f', 'qcow2', this.overlay]));
    this.#process.stdin.on('error', () => {}); // read() reports an early end
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream.on('data', (text) => { this.#output += text; });
  }

  async stop() {
    const child = this.#process;
    this.#process = undefined;
    if (child?.kill('SIGKILL')) await once(child, 'exit');
  }

  /** A running VM reads a part of its disk. A stopped one is started, and reads all of it. */
  async check(random) {
    const what = `the disk of os:${this.version} on ${this.host.name}`;
    if (!this.isRunning) {
      writeFileSync(`${this.overlay}.expected`, this.bytes);
      await promisify(execFile)('qemu-img',
        ['compare', '-f', 'qcow2', '-F', 'raw', this.overlay, `${this.overlay}.expected`],
        { timeout: LIMIT_MS }).catch((error) => assert.fail(`${what}: ${error.stdout}${error.stderr}`));
      return;
    }
    const offset = 16 * Math.floor(random() * this.bytes.length / 16);
    this.#process.stdin.write(`read -v ${offset} 16\n`);
    await until(`${what} responds`,
      () => /ops\/sec|failed/.test(this.#output) || this.#process.exitCode !== null, LIMIT_MS);
    assert.equal(this.#output.match(/: {2}((?:[0-9a-f]{2} ){16})/)?.[1].replaceAll(' ', ''),
      this.bytes.toString('hex', offset, offset + 16), `${what}: ${this.#output}`);
    this.#output = '';
  }
}

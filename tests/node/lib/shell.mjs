// One bash process that runs the commands of a page as printed, and compares their output.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

import { findUnprinted } from './manual.mjs';
import { STEP_MS, within } from './wait.mjs';

const END = 'the command has ended with ';

export class Shell {
  #input;
  #lines;
  #repeatable;

  /**
   * The end of the test, or of this process, ends all programs of the shell.
   * @param {import('node:test').TestContext} t
   * @param {[string, string[]]} command starts bash
   * @param {{cwd: string, env: Record<string, string>, repeatable?: RegExp}} options a command that matches
   *   `repeatable` runs until it succeeds
   */
  constructor(t, command, { cwd, env, repeatable }) {
    const sanitizers = Object.entries(process.env).filter(([name]) => name.endsWith('SAN_OPTIONS'));
    const bash = spawn(...command, { cwd, detached: true, stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...Object.fromEntries(sanitizers), PATH: `${process.env.PATH}:/usr/sbin`, HOME: cwd, TMPDIR: cwd, ...env } });
    t.after(() => process.kill(-bash.pid, 'SIGKILL'));
    [this.#input, this.#lines, this.#repeatable] = [bash.stdin, createInterface(bash.stdout)[Symbol.asyncIterator](), repeatable];
    this.#input.write("exec 2>&1; set -o pipefail; trap 'kill 0' EXIT\n");
  }

  /** @param {string} text */
  async #run(text) {
    this.#input.write(`{ ${text}\n} </dev/null; printf '\\n${END}%s\\n' $?\n`);
    let output = '';
    for (;;) {
      const { value, done } = await this.#lines.next();
      assert.ok(!done, `the shell has ended: ${text}\n${output}`);
      if (value.startsWith(END)) return { status: Number(value.slice(END.length)), output };
      output += `${value}\n`;
    }
  }

  /**
   * Run a command, which must succeed and print the lines `shown`. Returns its output.
   * @param {string} text
   * @param {string[]} shown
   */
  async expect(text, shown = []) {
    const deadline = performance.now() + STEP_MS;
    for (;;) {
      const { status, output } = await within(STEP_MS, text, this.#run(text));
      if (process.env.SHOW) console.log(`$ ${text}\n${output.slice(0, 2000)}`);
      if (status === 0 && findUnprinted(shown, output) === undefined) return output;
      assert.ok(this.#repeatable?.test(text) && performance.now() < deadline,
        `${text}\nmust print\n${shown.join('\n')}\nbut exited with ${status} after\n${output.slice(-2000)}`);
    }
  }
}

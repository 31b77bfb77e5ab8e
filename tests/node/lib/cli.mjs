// The command line client, $FIRN, as a script or a user at a terminal would run it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';

import { recordRun } from './cli_runs.mjs';
import { guard, Scope, tempDir } from './scope.mjs';
import { onTerminal } from './terminal.mjs';

export const program = process.env.FIRN;

/** Keeps the client's cache out of the user's home. The folder is removed when this process ends. */
export const cacheEnv = { XDG_CACHE_HOME: tempDir(new Scope()) };

export const code = {
  ok: 0, failed: 1, usage: 2, noNode: 3, notFound: 4, mismatch: 5, timeout: 6,
  cancelled: 7, notDelivered: 8, outcomeUnknown: 9,
};

/** Start `firn ARGS`; `.done` gives { code, signal, out, err }. `client`: instead of $FIRN.
 * `ns`: the network namespace to run in. `hostEnv`: variables that `env` adds to. */
export function start(args, { url, input, env = {}, hostEnv, ns, cwd, client = process.env.FIRN } = {}) {
  if (!client) throw new Error('FIRN must name the client');
  const child = guard(spawn(...ns?.enter(client, args) ?? [client, args], {
    cwd,
    env: { ...process.env, ...cacheEnv, ...hostEnv, FIRN_URL: url ?? '', ...env },
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  }));
  recordRun([program, ...args], child);
  const out = [];
  const err = [];
  child.stdout.on('data', (d) => out.push(d));
  child.stderr.on('data', (d) => err.push(d));
  if (input !== undefined) {
    child.stdin.on('error', () => {}); // it may not want all of it
    child.stdin.end(input);
  }
  child.done = new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (exit, signal) => {
      const bytes = Buffer.concat(out);
      resolve({
        code: exit, signal, bytes, out: bytes.toString(),
        err: Buffer.concat(err).toString(),
      });
    });
  });
  return child;
}

export const firn = (args, options) => start(args, options).done;

/** Like firn(), but the command must exit with 0. */
export async function succeed(args, options) {
  const done = await firn(args, options);
  assert.equal(done.code, code.ok, `firn ${args.join(' ')}: ${done.err}`);
  return done;
}

/** Like firn(), but the command must exit with `exit` and print an error that matches `message`. */
export async function fails(args, exit, message, options) {
  const done = await firn(args, options);
  assert.equal(done.code, exit, `firn ${args.join(' ')}: ${done.err}`);
  assert.match(done.err, message);
  return done;
}

/** The client, directed at one node. Real and fake nodes inherit these methods. */
export class Client {
  #url;

  /** `cliOptions`: defaults for the options of each command, { input, env, cwd }. */
  constructor(url, cliOptions = {}) {
    this.#url = url;
    this.cliOptions = cliOptions;
  }

  get cliUrl() {
    return this.#url;
  }

  #with(options) {
    return { url: this.cliUrl, ...this.cliOptions, ...options };
  }

  /** Run a command. Returns { code, signal, out, err, bytes }. */
  cli(args, options) {
    return firn(args, this.#with(options));
  }

  /** Start a command, and return its process. */
  spawn(args, options) {
    return start(args, this.#with(options));
  }

  succeed(args, options) {
    return succeed(args, this.#with(options));
  }

  fails(args, exit, message, options) {
    return fails(args, exit, message, this.#with(options));
  }

  /** The standard output of a command that must succeed, without its last newline. */
  async output(args, options) {
    return (await this.succeed(args, options)).out.replace(/\n$/, '');
  }

  /** The output of a command with -q, such as a hash, a ticket or an invitation. */
  async quiet(...args) {
    return (await this.output([...args, '-q'])).trim();
  }

  /** Run a command on a terminal: see onTerminal(). */
  terminal(args, options) {
    const { url, env, hostEnv, ...rest } = this.#with(options);
    return onTerminal([program, ...args], { ...rest, env: { ...cacheEnv, ...hostEnv, FIRN_URL: url, ...env } });
  }
}

/** The objects of --json output. */
export const lines = (text) =>
  text.split('\n').filter(Boolean).map((line) => JSON.parse(line));

/** The commands that a help text lists: all of them, or those of a group. */
export function listedCommands(text, isGroup) {
  const part = isGroup ? text.split('\nCommands:\n')[1]?.split('\n\n')[0]
    : text.split('\nOptions of every command:\n')[0];
  return [...(part ?? '').matchAll(/^ {2}([a-z]+) {2,}/gm)].map(([, word]) => word);
}

// The command line client, $FIRN, as a script would run it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';

import { guard } from './scope.mjs';

export const program = process.env.FIRN;

export const code = {
  ok: 0, failed: 1, usage: 2, noNode: 3, notFound: 4, mismatch: 5, timeout: 6,
  cancelled: 7, notDelivered: 8, outcomeUnknown: 9,
};

/** Start `firn ARGS`; `.done` gives { code, signal, out, err }. `client`: instead of $FIRN. */
export function start(args, { url, input, env = {}, cwd, client = program } = {}) {
  if (!client) throw new Error('FIRN must name the client');
  const child = guard(spawn(client, args, {
    cwd,
    env: { ...process.env, FIRN_URL: url ?? '', ...env },
    stdio: [input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
  }));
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

/** The objects of --json output. */
export const lines = (text) =>
  text.split('\n').filter(Boolean).map((line) => JSON.parse(line));

/** The commands that a help text lists: all of them, or those of a group. */
export function listedCommands(text, isGroup) {
  const part = isGroup ? text.split('\nCommands:\n')[1]?.split('\n\n')[0]
    : text.split('\nOptions of every command:\n')[0];
  return [...(part ?? '').matchAll(/^ {2}([a-z]+) {2,}/gm)].map(([, word]) => word);
}

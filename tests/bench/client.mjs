// A node that is set up like the packaged service, and the client as a user runs it.

import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { cacheEnv } from '../node/lib/cli.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { allocatedBytes, inside } from './runs.mjs';

const execute = promisify(execFile);

/**
 * Runs the client in the folder `build`, which must succeed.
 * @param {string} build
 * @param {string[]} words
 * @param {{ ns?: object, cwd?: string, env?: object, input?: string }} [options]
 * @returns {Promise<{ seconds: number, out: string, peak: number }>} `peak`: its resident bytes
 */
export async function runClient(build, words, { ns, cwd, env, input } = {}) {
  const [file, ...rest] = inside(ns, 'time', '-f', '%M', join(build, 'firn'), ...words);
  const start = performance.now();
  const running = execute(file, rest, { cwd, env: { ...process.env, ...cacheEnv, no_proxy: '*', ...env } });
  running.child.stdin.on('error', () => {}).end(input); // most commands read no input
  const { stdout, stderr } = await running;
  return { seconds: (performance.now() - start) / 1000, out: stdout.trim(), peak: 1024 * Number(/\d+\n$/.exec(stderr)) };
}

/** Starts a node with a Unix `socket`. The options are those of Firnd.start(). `firn(...args)` runs
 * the client beside the node, in the folder `cwd`, and returns { seconds, out }. `stored()` returns
 * the bytes by which the data directory has grown. With `isTcpOnly` the node does not open the socket.
 * `build` is a folder with other programs than $FIRND and $FIRN. */
export async function startService(scope, { args = [], ns, cwd, isTcpOnly, build, ...options } = {}) {
  const socket = join(tempDir(scope, '/tmp'), 'firn.sock');
  const http = ns ? `unix:${socket}` : undefined;
  const listen = ns || isTcpOnly ? [] : [`--http.listen=127.0.0.1:0,unix:${socket}`];
  const env = { XDG_CACHE_HOME: tempDir(scope) };
  const programs = build && { program: join(build, 'firnd'), cores: 0 };
  const node = await Firnd.start(scope, { ...options, ...programs, ns, http, args: [...listen, ...args] });
  const empty = allocatedBytes(node.dir);
  return {
    node,
    socket,
    stored: () => allocatedBytes(node.dir) - empty,
    firn: (...words) => runClient(build ?? dirname(process.env.FIRN), [`--url=${node.http}`, ...words], { ns, cwd, env }),
  };
}

// A node that is set up like the packaged service, and the client as a user runs it.

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { cacheEnv } from '../node/lib/cli.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { allocatedBytes, inside } from './runs.mjs';

const execute = promisify(execFile);

/** Starts a node with a Unix `socket`. The options are those of Firnd.start(). `firn(...args)` runs
 * the client beside the node, in the folder `cwd`, and returns { seconds, out }. `stored()` returns
 * the bytes by which the data directory has grown. With `isTcpOnly` the node does not open the socket. */
export async function startService(scope, { args = [], ns, cwd, isTcpOnly, ...options } = {}) {
  const socket = join(tempDir(scope, '/tmp'), 'firn.sock');
  const http = ns ? `unix:${socket}` : undefined;
  const listen = ns || isTcpOnly ? [] : [`--http.listen=127.0.0.1:0,unix:${socket}`];
  const node = await Firnd.start(scope, { ...options, ns, http, args: [...listen, ...args] });
  const empty = allocatedBytes(node.dir);
  return {
    node,
    socket,
    stored: () => allocatedBytes(node.dir) - empty,
    async firn(...words) {
      const [file, ...rest] = inside(ns, process.env.FIRN, `--url=${node.http}`, ...words);
      const start = performance.now();
      const { stdout } = await execute(file, rest, { cwd, env: { ...process.env, ...cacheEnv } });
      return { seconds: (performance.now() - start) / 1000, out: stdout.trim() };
    },
  };
}

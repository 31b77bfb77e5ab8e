// Clients and nodes under Unix accounts other than that of the test.

import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import { Child } from './child.mjs';
import { tempDir } from './scope.mjs';

/** Why this process cannot change its account, or false. In a user namespace, root may be the only one. */
export const noAccounts = spawnSync('setpriv', ['--reuid=12345', 'true']).status !== 0 &&
  'needs root, and setpriv to change the account';

/** The path of a script that runs `program` as `uid`, who may be unable to reach the build folder. */
export function programAs(scope, uid, program) {
  const dir = tempDir(scope, '/tmp');
  const [copy, script] = [join(dir, basename(program)), join(dir, 'run')];
  chmodSync(dir, 0o755);
  copyFileSync(program, copy);
  writeFileSync(script, `#!/bin/sh\nexec setpriv --reuid=${uid} --regid=${uid} --clear-groups ${copy} "$@"\n`,
    { mode: 0o755 });
  return script;
}

/** "IP:PORT", "[IP]:PORT" or the path of a Unix socket, as options of net.connect(). */
function endpoint(address) {
  const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return port ? { host, port: Number(port) } : { path: address };
}

/** A process of the account `uid`, which uses a new connection for each request. */
export async function startAccount(scope, uid) {
  const child = await Child.start(scope, 'account.child.mjs', { uid });
  return {
    /** Gives { status, headers, text }. `options` are those of http.request(), and `body`. */
    request: (address, method, path, options) =>
      child.ask('request', { ...endpoint(address), method, path, ...options }),
    /** Sends `text`, and closes the socket without waiting for a response. */
    sendAndClose: (address, text) => child.ask('sendAndClose', { ...endpoint(address), text }),
  };
}

// Debian's nginx, which ends with the scope.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { guard } from './scope.mjs';
import { accepts } from './server.mjs';
import { until } from './wait.mjs';

/** Run nginx in the folder `home` with `http` in its http block, and wait until it listens at
 * `host` and `port`, or at `socket`. With `reloads`, nginx has a worker process. `ns` is its network namespace.
 * Returns a function that stops it. */
export async function runNginx(scope, { home, host, port, socket, reloads = false, ns }, http) {
  const temp = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
    .map((name) => `${name}_temp_path ${home}/${name};`).join('\n');
  writeFileSync(join(home, 'conf'), `
    ${process.getuid() === 0 ? 'user root;' : ''}
    daemon off;
    master_process ${reloads ? 'on' : 'off'};
    pid ${home}/pid;
    events {}
    http { ${temp} ${http} }`);
  const command = ['/usr/sbin/nginx', ['-p', home, '-c', join(home, 'conf'), '-e', join(home, 'error.log')]];
  const child = guard(spawn(...ns?.enter(...command) ?? command, { stdio: 'ignore' }));
  const ended = once(child, 'exit');
  const stop = async () => {
    child.kill('SIGTERM');
    await ended;
  };
  scope.after(stop);
  await until('nginx listens', () => socket ? existsSync(socket) && existsSync(join(home, 'pid')) : accepts(port, host));
  return stop;
}

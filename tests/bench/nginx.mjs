// nginx as the other server: static files by sendfile, with a worker for each
// processor, as Debian configures it.

import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';

import { children, cpuSeconds } from '../node/lib/proc.mjs';
import { until } from '../node/lib/wait.mjs';
import { command, inside } from './runs.mjs';

/** A port that is free now; nginx cannot choose one itself. */
export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  server.close();
  await once(server, 'close');
  return port;
}

/** `tls`: { host, cert, key } of a listener with TLS besides. */
function config(home, root, port, tls) {
  const secure = tls && `
        listen ${tls.host}:${port} ssl;
        ssl_certificate ${tls.cert};
        ssl_certificate_key ${tls.key};
        ssl_session_tickets off;
        ssl_protocols TLSv1.3;`;
  return `
    user root;
    daemon off;
    worker_processes auto;
    pid ${home}/pid;
    error_log ${home}/error.log;
    events {}
    http {
      access_log off;
      sendfile on;
      tcp_nopush on;
      dav_methods PUT;
      create_full_put_path on;
      keepalive_requests 1000000000;
      client_body_temp_path ${home}/body;
      proxy_temp_path ${home}/proxy;
      fastcgi_temp_path ${home}/fastcgi;
      uwsgi_temp_path ${home}/uwsgi;
      scgi_temp_path ${home}/scgi;
      server { listen 127.0.0.1:${port}; ${secure ?? ''} root ${root}; }
    }
  `;
}

/** CPU time that processes have used so far, in seconds. */
export const cpuOf = (pids) =>
  pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);

/** Serve the files below `root`, until the scope ends. `home` is a new folder for
 * nginx itself; `path` is that of a file that is there; `tls` as for config(); `ns` is
 * an optional network namespace. */
export async function startNginx(scope, home, root, path, tls, ns) {
  const port = await freePort();
  mkdirSync(home);
  writeFileSync(join(home, 'conf'), config(home, root, port, tls));
  const [file, ...args] = inside(ns, 'nginx', '-p', home, '-c', join(home, 'conf'), '-e', join(home, 'error.log'));
  const child = spawn(file, args, { stdio: 'ignore' });
  // It ends its workers, unless it is killed.
  process.once('exit', () => child.kill('SIGTERM'));
  scope.after(async () => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill('SIGTERM');
    await ended;
  });
  const url = (to) => `http://127.0.0.1:${port}${to}`;
  await until('nginx answers',
    () => command(...inside(ns, 'curl', '-fsI', '--noproxy', '*', url(path))).then(() => true, () => false));
  return { url, port, pids: [child.pid, ...children(child.pid)] };
}

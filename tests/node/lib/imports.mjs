// Origins and requests for the tests of imports.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { lacking } from './installed.mjs';
import { runNginx } from './nginx.mjs';
import { tempDir } from './scope.mjs';
import { freePort } from './server.mjs';
import { until } from './wait.mjs';

export const LISTED = '--import.allowed_hosts=127.0.0.1';
export const noNginx = lacking('/usr/sbin/nginx');

export const sum = (bytes, type = 'sha256') =>
  `${type}:${createHash(type).update(bytes).digest('hex')}`;

export const xz = (input) => execFileSync('xz', ['-0'], { input, maxBuffer: 1 << 28 });

/** nginx, serving a new folder. Below `/slow/`, the same files are sent at `rate` bytes per
 * second, unless the request has a range. */
export async function startNginx(t, { rate = 100_000, host = '127.0.0.1' } = {}) {
  const home = tempDir(t);
  const root = tempDir(t);
  const port = await freePort();
  const stop = await runNginx(t, { home, host, port }, `
    log_format bytes '$status $body_bytes_sent $uri';
    access_log ${home}/access.log bytes;
    map $http_range $rate { "" ${rate}; default 0; }
    server {
      listen ${host}:${port};
      root ${root};
      location /slow/ { alias ${root}/; limit_rate $rate; }
    }`);
  const url = (path) => `http://${host}:${port}/${path}`;
  return {
    root,
    url,
    stop,
    /** Returns the URL of the new file. */
    put(name, bytes) {
      writeFileSync(join(root, name), bytes);
      return url(name);
    },
    /** The finished responses for a file: [{ status, bytes }]. */
    async responses(name) {
      // nginx has one thread, so it has logged all earlier responses when it sends this one.
      await (await fetch(url('missing'))).arrayBuffer();
      return readFileSync(join(home, 'access.log'), 'utf8').split('\n')
        .filter((line) => line.endsWith(`/${name}`))
        .map((line) => line.split(' ').map(Number))
        .map(([status, bytes]) => ({ status, bytes }));
    },
  };
}

/** Start an import of an image, such as "debian/13", or of a file if `image` is undefined. */
export const startImport = (node, image, json, headers) =>
  node.api('POST', image ? `/images/${image}/import` : '/imports', { json, headers });

/** Wait until the transfer meets the condition, and return it. */
export const untilTransfer = (node, id, what, isMet, ms) => until(what, async () => {
  const transfer = await node.api('GET', `/transfers/${id}`);
  return isMet(transfer) && transfer;
}, ms);

export const untilEnded = (node, { id }, ms) =>
  untilTransfer(node, id, 'the import ends', (transfer) => transfer.ended !== null, ms);

export const untilPhase = (node, { id }, phase) => untilTransfer(node, id,
  `the import is ${phase}`, (transfer) => transfer.import.phase === phase);

export const untilClean = (node) => until('the files of the imports are removed', () =>
  readdirSync(join(node.dir, 'imports')).length === 0);

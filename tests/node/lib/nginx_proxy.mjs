// Debian's nginx in front of a node, with the lines of docs/proxy.md, by TLS.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { HOST } from './login.mjs';
import { runNginx } from './nginx.mjs';
import { tempDir } from './scope.mjs';

const page = new URL('../../../docs/proxy.md', import.meta.url);

/** The location that the manual shows, for this node. */
const location = (node) => /```nginx\n([^]*?)```/.exec(readFileSync(page, 'utf8'))[1]
  .replace('127.0.0.1:8420', node.http);

/** A certificate that no browser knows, as files `crt` and `key` in `dir`. */
export const makeCertificate = (dir) => execFileSync('openssl', ['req', '-x509', '-newkey', 'ec',
  '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj', '/CN=test', '-days', '2',
  '-keyout', join(dir, 'key'), '-out', join(dir, 'crt')], { stdio: 'pipe' });

/** nginx at https://HOST:8443/firn/. */
export async function startProxy(t, node) {
  const home = tempDir(t);
  const port = 8443;
  makeCertificate(home);
  await runNginx(t, { home, host: HOST, port }, `
    access_log off;
    server {
      listen ${HOST}:${port} ssl;
      ssl_certificate ${home}/crt;
      ssl_certificate_key ${home}/key;
      ${location(node)}
    }`);
  return { port, url: `https://${HOST}:${port}/firn/` };
}

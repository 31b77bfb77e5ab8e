// GET of a large blob by curl: Firn beside nginx with sendfile, and by TLS with the same
// cipher and certificate.

import { execFileSync } from 'node:child_process';
import { dirname, basename, join } from 'node:path';

import { Firnd } from '../node/lib/firnd.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { cpuOf, startNginx } from './nginx.mjs';
import { command, inTurn, median, MB, reportFigure, spread, table } from './runs.mjs';

const HOST = '192.0.2.9'; // of this namespace: loopback has no TLS
const TLS = ['-k', '--tlsv1.3', '--tls13-ciphers', 'TLS_AES_256_GCM_SHA384'];

/** Seconds of curl, and CPU of the server meanwhile. */
function get(url, pids, args = []) {
  return async () => {
    const cpu = cpuOf(pids);
    const seconds = await command('curl', '-sS', '--fail', '-o', '/dev/null',
      ...args, url);
    return { seconds, cpu: cpuOf(pids) - cpu };
  };
}

async function compare(figure, title, { size, pairs }, firnd, nginx) {
  const r = await inTurn(pairs, { 'GET firnd': firnd, 'GET nginx': nginx });
  const [f, n] = [r['GET firnd'], r['GET nginx']];
  reportFigure(figure, [f, n]);
  const row = (name, of) => {
    const [a, b] = [f.map(of), n.map(of)];
    return [name, spread(a), spread(b), (median(b) / median(a)).toFixed(2)];
  };
  const rate = (runs) =>
    (size / MB / median(runs.map((x) => x.seconds))).toFixed(0);
  return table(title,
    ['', 'Firn', 'nginx, sendfile', 'nginx / Firn'],
    [
      row('wall time, s', (x) => x.seconds),
      ['throughput, MB/s', rate(f), rate(n), ''],
      row('CPU of server, s', (x) => x.cpu),
    ]);
}

/** A node that others reach, with the file: { node, hash, token }. */
async function openNode(scope, file) {
  execFileSync('ip', ['address', 'replace', `${HOST}/32`, 'dev', 'lo']);
  const dir = tempDir(scope);
  const before = await Firnd.start(scope, { dir });
  const { hash } = await before.addFile(file);
  const { token } = await before.api('POST', '/tokens',
    { json: { name: 'bench', scopes: ['viewer'] } });
  await before.stop();
  const args = [`--http.listen=127.0.0.1:0,${HOST}:8420`];
  return { node: await Firnd.start(scope, { dir, args }), hash, token };
}

export async function compareGets({ dir, file, size, pairs }) {
  return scoped(async (scope) => {
    const { node, hash, token } = await openNode(scope, file);
    const path = `/${basename(file)}`;
    const nginx = await startNginx(scope, join(dir, 'nginx'), dirname(file), path,
      { host: HOST, cert: join(node.dir, 'http.crt'), key: join(node.dir, 'http.key') });
    const blob = `/api/v1/blobs/${hash}`;
    const pids = [node.pid];
    // A blob is hashed before this process sends it for the first time.
    await get(node.url(blob), pids)();

    return [
      await compare('HTTP', `GET of ${size} bytes by curl`, { size, pairs },
        get(node.url(blob), pids), get(nginx.url(path), nginx.pids)),
      await compare('TLS', `GET of ${size} bytes by curl, TLS_AES_256_GCM_SHA384`, { size, pairs },
        get(`https://${HOST}:8420${blob}`, pids, [...TLS, '--oauth2-bearer', token]),
        get(`https://${HOST}:${nginx.port}${path}`, nginx.pids, TLS)),
    ].join('\n\n');
  });
}

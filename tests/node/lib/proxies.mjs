// Reverse proxies on the host of a node, with the lines of docs/proxy.md. Each ends TLS, and compresses responses.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { runNginx } from './nginx.mjs';
import { makeCertificate } from './nginx_proxy.mjs';
import { tempDir } from './scope.mjs';
import { accepts } from './server.mjs';
import { until } from './wait.mjs';

const page = readFileSync(new URL('../../../docs/proxy.md', import.meta.url), 'utf8');
const blocksOf = (language) => [...page.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map(([, text]) => text);
const TYPES = 'application/json application/octet-stream';

async function run({ ns, home, port }, program, config, ...args) {
  writeFileSync(join(home, 'conf'), config);
  const child = ns.spawn(program, [...args, join(home, 'conf')], { stdio: ['ignore', 'ignore', 'pipe'], env: { HOME: home } });
  let log = '';
  child.stderr.on('data', (text) => { log = (log + text).slice(-4000); });
  await until(`${program} listens`, () => {
    if (child.exitCode !== null) throw new Error(`${program} has ended: ${log}`);
    return accepts(port, ns.address);
  });
}

/** Each function starts a proxy, and returns the path below which it serves the node. */
const starters = {
  async nginx({ scope, ns, home, port }) {
    await runNginx(scope, { ns, home, host: ns.address, port }, `
      access_log off;
      gzip on;
      gzip_types ${TYPES};
      server {
        listen ${port} ssl;
        ssl_certificate ${home}/crt;
        ssl_certificate_key ${home}/key;
        ${blocksOf('nginx')[0]}
      }`);
    return '/firn';
  },

  async haproxy(at) {
    const [defaults, , ending] = blocksOf('haproxy');
    const { ns, home, port, dataDir } = at;
    writeFileSync(join(home, 'pem'), ['crt', 'key'].map((name) => readFileSync(join(home, name))).join(''));
    // The one node stands for all members.
    const listen = ending.replace(':8420 ssl crt /etc/haproxy/firn.pem', `:${port} ssl crt ${home}/pem`)
      .replace(/192\.0\.2\.\d/g, ns.address).replace(/\/etc\/haproxy\/\w+\.crt/g, join(dataDir, 'http.crt'));
    await run(at, '/usr/sbin/haproxy',
      `global\n maxconn 100\n nbthread 1\n${defaults}${listen} compression algo gzip\n compression type ${TYPES}\n`, '-db', '-f');
    return '';
  },

  async caddy(at) {
    const { home, port } = at;
    const site = blocksOf('caddyfile')[0].replace('intranet.example {', `:${port} {\ntls ${home}/crt ${home}/key\nencode gzip`);
    await run(at, process.env.CADDY ?? 'caddy', `{\nadmin off\nauto_https off\n}\n${site}`, 'run', '--adapter', 'caddyfile', '--config');
    return '/firn';
  },

  async apache(at) {
    const { home, port } = at;
    const modules = ['mpm_event', 'authz_core', 'ssl', 'filter', 'deflate', 'proxy', 'proxy_http', 'alias'];
    await run(at, '/usr/sbin/apache2', `
      ${modules.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join('\n')}
      ServerName intranet.example
      User nobody
      Group nogroup
      DefaultRuntimeDir ${home}
      PidFile ${home}/pid
      ErrorLog ${home}/error.log
      Listen ${port}
      <VirtualHost *:${port}>
        SSLEngine on
        SSLCertificateFile ${home}/crt
        SSLCertificateKeyFile ${home}/key
        AddOutputFilterByType DEFLATE ${TYPES}
        ${blocksOf('apache')[0]}
      </VirtualHost>`, '-X', '-f');
    return '/firn';
  },
};

export const PROXIES = Object.keys(starters);

/**
 * Start a proxy for a DeployedNode that has remote access. The proxy ends with the node's host.
 * @param {string} name one of PROXIES
 * @returns {Promise<string>} the node's URL, without a final slash
 */
export async function startProxyOnHost(scope, name, { ns, dir }) {
  const [home, port] = [tempDir(scope), 8443 + PROXIES.indexOf(name)];
  makeCertificate(home);
  return `https://${ns.address}:${port}${await starters[name]({ scope, ns, home, port, dataDir: dir })}`;
}

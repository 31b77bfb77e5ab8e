// Certificates from files, and Prometheus, which scrapes by TLS.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';

import { firn } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { HOST, LISTEN, noHost as skip } from '../lib/login.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

/** Starts a node that other machines can reach. Returns the node and a token. */
async function open(t, scope, args = []) {
  const dir = tempDir(t);
  const before = await startNode(t, { dir });
  const token = await before.newToken(scope, scope);
  await before.stop();
  return { token, node: await startNode(t, { dir, args: [LISTEN, ...args] }) };
}

/** Writes a new certificate and its key to one file. */
function certify(dir, name, days = 90, ip = HOST) {
  const path = join(dir, `${name}.pem`);
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt',
    'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`, '-days', days,
    '-addext', `subjectAltName=IP:${ip}`,
    '-keyout', `${path}.key`, '-out', `${path}.crt`], { stdio: 'pipe' });
  writeFileSync(path, readFileSync(`${path}.crt`) + readFileSync(`${path}.key`));
  return path;
}

/** The name in the certificate that a connection of `agent` received. */
function nameSeen(agent = new Agent()) {
  return new Promise((resolve, reject) => {
    const r = request({ host: HOST, port: 8420, path: '/livez', agent, rejectUnauthorized: false },
      (answer) => {
        const { subject } = answer.socket.getPeerCertificate();
        answer.resume().once('end', () => resolve(subject.CN));
      });
    r.once('error', reject).end();
  });
}

test('the HTTP threads sleep while a client delays its handshake', { skip: skip || lacking('ps') }, async (t) => {
  const { node } = await open(t, 'viewer', ['--http.idle_timeout=1h']);
  const silent = connect(8420, HOST).on('error', () => {});
  t.after(() => silent.destroy());
  await once(silent, 'connect');
  await nameSeen(); // the node accepts connections in order

  await until('the HTTP threads sleep', () => {
    const threads = execFileSync('ps', ['-L', '-o', 'state=,comm=', '-p', node.pid], { encoding: 'utf8' });
    return /^S MHD-/m.test(threads) && !/^[^S] MHD-/m.test(threads);
  });
  assert.equal(silent.readyState, 'open');
});

test('a refusal arrives while the client is still sending', { skip }, async (t) => {
  const { node, token } = await open(t, 'operator', ['--store.quota=4MiB']);
  const login = `Authorization: Bearer ${token}\r\n`;
  const chunk = `10000\r\n${'x'.repeat(0x10000)}\r\n`;
  for (const [headers, body, code] of [
    [`${login}Content-Length: 100000000`, 'x', 'no_space'],
    [`${login}Transfer-Encoding: chunked`, chunk.repeat(200), 'no_space'],
    ['Authorization: Bearer \r\nContent-Length: 100000000', 'x', 'token_required: the token is empty'],
    [`${login}Content-Length: 9\r\nTransfer-Encoding: chunked`, '', 'bad_request'],
  ]) {
    const socket = connectTls({ host: HOST, port: 8420, rejectUnauthorized: false, allowHalfOpen: true });
    t.after(() => socket.destroy());
    let response = '';
    socket.on('data', (bytes) => { response += bytes; }).write(`PUT /api/v1/blobs HTTP/1.1\r\nHost: ${HOST}\r\n${headers}\r\n\r\n${body}`);
    await within(STEP_MS, 'the response ends', once(socket, 'end'));
    const problem = JSON.parse(response.split('\r\n\r\n')[1]);
    assert.ok(`${problem.code}: ${problem.detail}`.startsWith(code), response);

    const shown = socket.getPeerCertificate().fingerprint256.replaceAll(':', '').toLowerCase();
    assert.equal((await node.api('GET', '/remote')).certificate_sha256, shown, 'the form that browsers show');
    socket.destroy();
  }
});

test('a new certificate is used without a restart, and an invalid one is reported',
  { skip: skip || lacking('openssl') }, async (t) => {
  const dir = tempDir(t);
  const path = join(dir, 'node.pem');
  const replace = (from) => {
    copyFileSync(from, `${path}.new`);
    renameSync(`${path}.new`, path);
  };
  replace(certify(dir, 'first'));
  const { node } = await open(t, 'viewer', [`--http.tls_cert=${path}`]);
  const old = new Agent({ keepAlive: true, maxSockets: 1 });
  t.after(() => old.destroy());
  assert.equal(await nameSeen(old), 'first');

  replace(certify(dir, 'second', 3));
  await until('the new one is used', async () => await nameSeen() === 'second');
  assert.equal(await nameSeen(old), 'first', 'an open connection keeps its certificate');
  const doctor = async () => (await node.cli(['doctor'])).out;
  assert.match(await doctor(), /warn\s+tls\s+the certificate expires at/);

  writeFileSync(path, readFileSync(`${path.replace('node', 'first')}.crt`));
  await until('the log has a warning', async () =>
    await nameSeen() === 'second' && node.log.includes('the old certificate stays'));
  assert.match(await doctor(), /fail\s+tls\s+http\.tls_cert has changed/);
  replace(certify(dir, 'third'));
  await until('the next one is used', async () => await nameSeen() === 'third');
  assert.equal((await node.node()).http_certificate.problem, null);
});

test('an existing token works with a new certificate only if the certificate verifies',
  { skip: skip || lacking('openssl') }, async (t) => {
  const dir = tempDir(t);
  const [right, foreign] = [certify(dir, 'right'), certify(dir, 'foreign', 90, '192.0.2.99')];
  const { node, token } = await open(t, 'operator', [`--http.tls_cert=${right}`]);
  assert.match(token, /\./, 'the token pins the first certificate');
  const add = (env) => firn(['add', '-q', '-'], { url: `https://${HOST}:8420`, input: 'content',
    env: { HOME: dir, FIRN_TOKEN: token, no_proxy: '*', SSL_CERT_FILE: '', CURL_CA_BUNDLE: '', ...env } });

  for (const file of ['', `${foreign}.crt`]) {
    assert.match((await add({ SSL_CERT_FILE: file })).err, /does not verify.*SSL_CERT_FILE/);
  }
  assert.match((await add({ SSL_CERT_FILE: join(dir, 'absent') })).err, /cannot read .*absent/);
  for (const FIRN_TOKEN of [token, token.split('.')[0]]) {
    const done = await add({ SSL_CERT_FILE: `${right}.crt`, FIRN_TOKEN });
    assert.equal(done.code, 0, done.err);
    assert.equal(done.out.trim(), (await node.addBytes(Buffer.from('content'))).hash);
  }

  copyFileSync(foreign, `${right}.new`);
  renameSync(`${right}.new`, right);
  await until('the certificate of another address is used', async () => await nameSeen() === 'foreign');
  assert.match((await add({ SSL_CERT_FILE: `${foreign}.crt` })).err, /does not verify/);
});

/** The Prometheus configurations from the manual. */
function documented() {
  const page = readFileSync(new URL('../../../docs/monitoring.md', import.meta.url), 'utf8');
  return page.match(/^ {4}scrape_configs:\n(?: {4}.*\n)+/gm).map((it) => it.replace(/^ {4}/gm, ''));
}

const noPrometheus = skip || lacking('prometheus');

/** Starts Prometheus for a node. Returns a function that gives the first value of a query. */
function startPrometheus(t, node, token, configuration) {
  const dir = tempDir(t);
  copyFileSync(join(node.dir, 'http.crt'), join(dir, 'firn.crt'));
  writeFileSync(join(dir, 'firn.token'), token);
  const settings = configuration.replaceAll('/etc/prometheus/', `${dir}/`);
  writeFileSync(join(dir, 'prometheus.yml'), `global: {scrape_interval: 1s}\n${settings}`);
  const child = guard(spawn('prometheus', [`--config.file=${dir}/prometheus.yml`,
    `--storage.tsdb.path=${dir}/data`, '--web.listen-address=127.0.0.1:9090'],
  { stdio: 'ignore' }));
  const ended = new Promise((resolve) => { child.once('exit', resolve); });
  t.after(() => child.kill() && ended);
  return async (query) => {
    const url = `http://127.0.0.1:9090/api/v1/query?query=${encodeURIComponent(query)}`;
    const answer = await fetch(url).then((r) => r.ok && r.json(), () => undefined);
    return answer && answer.data.result[0]?.value[1];
  };
}

test('Prometheus scrapes by TLS, with a token that can do nothing else', {
  skip: noPrometheus,
}, async (t) => {
  const { node, token } = await open(t, 'metrics:read');
  const value = startPrometheus(t, node, token, documented()[0]);
  await until('Prometheus has scraped the node', async () => await value('up{job="firn"}') === '1');
  assert.equal(await value('firn_build_info'), '1');
  assert.ok(await value('firn_http_certificate_expires_timestamp_seconds') > Date.now() / 1000);

  const refused = await new Promise((resolve, reject) => {
    request({ host: HOST, port: 8420, path: '/api/v1/node', rejectUnauthorized: false,
      headers: { authorization: `Bearer ${token}` } }, resolve).once('error', reject).end();
  });
  assert.equal(refused.resume().statusCode, 403);
});

test('Prometheus discovers and scrapes all members through one node', {
  skip: noPrometheus,
}, async (t) => {
  const dir = tempDir(t);
  const start = (name, options) =>
    startNode(t, { ...options, args: [`--node.name=${name}`] });
  const [first, birch, cedar] = await Promise.all([
    start('atlas', { dir }), start('birch'), start('cedar')]);
  const token = await first.newToken('p', 'metrics:read');
  await formCluster([birch, first, cedar]);
  await until('all are linked', async () => await birch.isLinkedTo(first.id) &&
    (await first.api('GET', '/nodes')).items.length === 3);
  await Promise.all([first.stop(), cedar.stop()]);
  const atlas = await startNode(t,
    { dir, args: [LISTEN, '--node.name=atlas', '--node.labels=rack=a'] });

  const value = startPrometheus(t, atlas, token, documented()[1]);
  for (const [name, up] of [['atlas', '1'], ['birch', '1'], ['cedar', '0']]) {
    await until(`up is ${up} for ${name}`, async () =>
      await value(`up{job="firn", instance="${name}"}`) === up);
  }
  await until('the metrics are those of birch', async () =>
    await value('count(firn_http_certificate_expires_timestamp_seconds)') === '1' &&
    await value('firn_cluster_members{instance="birch", state="offline"}') === '1');

  const targets = await new Promise((resolve, reject) => {
    request({ host: HOST, port: 8420, path: '/prometheus/targets', rejectUnauthorized: false,
      headers: { authorization: `Bearer ${token}` } }, resolve).once('error', reject).end();
  });
  assert.equal(targets.statusCode, 200);
  assert.doesNotMatch((await targets.toArray()).join(''), /rack/, 'labels need node:read');
});

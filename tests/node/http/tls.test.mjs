// The self-signed certificate, certificates from files, and Prometheus, which scrapes by TLS.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';

import { firn } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { HOST, LISTEN, noHost as skip, openNode, PASSWORD, setPassword } from '../lib/login.mjs';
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

const readPage = (name) => readFileSync(new URL(`../../../docs/${name}`, import.meta.url), 'utf8');
const certificateOf = (node) => readFileSync(join(node.dir, 'http.crt'), 'utf8');
const addressesIn = (node) => new X509Certificate(certificateOf(node)).subjectAltName.match(/(?<=IP Address:)[^,]+/g);
/** The options with which `firn` runs as under sudo, and with which the user types a password. */
const asOwner = (node) => ({ env: { FIRN_DATA_DIR: node.dir }, input: `${PASSWORD}\n` });

test('curl verifies a new certificate at each name of the node, and an existing one stays',
  { skip: skip || lacking('curl') }, async (t) => {
  const node = await startNode(t, { args: ['--http.listen=127.0.0.1:8420'] });
  const run = (command) => execFileSync('sh', ['-c', command],
    { cwd: node.dir, env: { PATH: process.env.PATH }, encoding: 'utf8', stdio: 'pipe' }).trim();
  const [byAddress, byName] = readPage('access.md').match(/curl -f --cacert .*/g);
  await node.newToken('first', 'viewer'); // creates the certificate before any listener needs it
  assert.ok((await node.output(['remote', 'enable'], asOwner(node))).includes(`https://${HOST}:8420`));
  assert.equal(run(byAddress), 'ok');
  for (const name of ['firn', hostname(), `${hostname().split('.')[0]}.local`])
    assert.equal(run(byName.replaceAll('firn:', `${name}:`)), 'ok');

  const [certificate, moved] = [certificateOf(node), '192.0.2.8'];
  execFileSync('ip', ['address', 'add', `${moved}/32`, 'dev', 'lo']);
  t.after(() => execFileSync('ip', ['address', 'delete', `${moved}/32`, 'dev', 'lo']));
  await node.stopAndRestart();
  assert.equal(certificateOf(node), certificate);
  assert.throws(() => run(byAddress.replace(HOST, moved)), { status: 60 });
  assert.equal(run(byName.replace(HOST, moved)), 'ok');
});

const VERIFY_IN_PYTHON = `import socket, ssl, sys
ssl.create_default_context(cafile=sys.argv[1]).wrap_socket(socket.create_connection(sys.argv[2:]), server_hostname='firn')`;

test('Node.js and Python verify every node from one file, also after a certificate is renewed',
  { skip: skip || lacking('python3') }, async (t) => {
  const ports = [8420, 8421, 8422];
  const nodes = await Promise.all(ports.map(() => startNode(t)));
  const token = await nodes[0].newToken('job', 'viewer');
  for (const [i, node] of nodes.entries()) {
    await setPassword(node);
    await node.succeed(['remote', 'enable', '--listen', `${HOST}:${ports[i]}`], asOwner(node));
  }
  const certificates = nodes.map(certificateOf);
  await nodes[0].stop();
  rmSync(join(nodes[0].dir, 'http.crt'));
  await nodes[0].restart();
  assert.notEqual(certificateOf(nodes[0]), certificates[0]);
  const pinned = await firn(['node'], { url: `https://${HOST}:${ports[0]}`, env: { FIRN_TOKEN: token } });
  assert.equal(pinned.code, 0, pinned.err);

  const file = join(tempDir(t), 'firn.crt');
  writeFileSync(file, [...certificates, certificateOf(nodes[0])].join(''));
  for (const port of ports) {
    const socket = connectTls({ host: HOST, port, servername: 'firn', ca: readFileSync(file) });
    await once(socket, 'secureConnect');
    socket.destroy();
    execFileSync('python3', ['-c', VERIFY_IN_PYTHON, file, HOST, port], { stdio: 'pipe' });
  }
});

test('a new certificate reveals only the addresses of its listeners', { skip }, async (t) => {
  const other = '192.0.2.9';
  execFileSync('ip', ['address', 'add', `${other}/32`, 'dev', 'lo']);
  t.after(() => execFileSync('ip', ['address', 'delete', `${other}/32`, 'dev', 'lo']));
  const configured = await openNode(t);
  assert.deepEqual(addressesIn(configured), [HOST]);

  const node = await startNode(t);
  await setPassword(node);
  const enable = async (ip) => (await node.cli(['remote', 'enable', '--listen', `${ip}:8420`], asOwner(node))).code;
  assert.notEqual(await enable('192.0.2.99'), 0, 'the machine lacks this address');
  assert.equal(await enable(other), 0);
  assert.deepEqual(addressesIn(node), [other]);
});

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

/** The commands and the Prometheus configuration in a section of the manual. */
function recipe(heading) {
  const section = readPage('monitoring.md').split(`### ${heading}\n`)[1].split('\n#')[0];
  return {
    commands: section.match(/(?<=^ {4}\$ sudo firn ).*/gm).map((line) => line.split(' ')),
    configuration: section.match(/^ {4}scrape_configs:\n(?: {4}.*\n)+/m)[0].replace(/^ {4}/gm, ''),
  };
}

/** Runs the commands of a recipe. Returns the address and the token that they print. */
async function follow(node, commands) {
  let printed = '';
  for (const args of commands) printed += (await node.succeed(args, asOwner(node))).out;
  return { node, address: /https:\/\/(\S+)/.exec(printed)[1], token: /firn_\S+/.exec(printed)[0] };
}

const noPrometheus = skip || lacking('prometheus');

/** Starts Prometheus with the files NAME.crt and NAME.token for each `{ node, token }` of `logins`.
 * Returns a function that gives the first value of a query. */
function startPrometheus(t, logins, configuration) {
  const dir = tempDir(t);
  for (const [name, { node, token }] of Object.entries(logins)) {
    writeFileSync(join(dir, `${name}.crt`), certificateOf(node));
    writeFileSync(join(dir, `${name}.token`), `${token}\n`);
  }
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

test('Prometheus scrapes nodes without a cluster, with tokens that can do nothing else', {
  skip: noPrometheus,
}, async (t) => {
  const { commands, configuration } = recipe('Nodes without a cluster');
  const [atlas, birch] = await Promise.all((await startNodes(t, ['atlas', 'birch'])).map((node) => follow(node, commands)));
  const value = startPrometheus(t, { atlas, birch },
    configuration.replace('192.0.2.7:8420', atlas.address).replace('192.0.2.8:8420', birch.address));
  for (const name of ['atlas', 'birch']) {
    await until(`Prometheus has scraped ${name}`, async () => await value(`up{job="firn", instance="${name}"}`) === '1');
    assert.equal(await value(`firn_build_info{job="firn", instance="${name}"}`), '1');
  }
  assert.ok(await value('firn_http_certificate_expires_timestamp_seconds') > Date.now() / 1000);

  const refused = await new Promise((resolve, reject) => {
    request(`https://${atlas.address}/api/v1/node`, { rejectUnauthorized: false,
      headers: { authorization: `Bearer ${atlas.token}` } }, resolve).once('error', reject).end();
  });
  assert.equal(refused.resume().statusCode, 403);
});

test('the recipe for a whole cluster leaves no member open', { skip: noPrometheus }, async (t) => {
  const { commands, configuration } = recipe('A whole cluster');
  const nodes = await startNodes(t, ['atlas', 'birch', 'hazel']);
  await formCluster(nodes.slice(0, 2));
  await admit(nodes[0], nodes[2], '--consumer');
  await untilLinked(...nodes);
  const login = await follow(nodes[0], commands);
  for (const node of nodes)
    await until('the node requires a login', async () => (await node.call('GET', '/api/v1/node')).status === 401);

  const value = startPrometheus(t, { firn: login }, configuration.replace('192.0.2.7:8420', login.address));
  await until('all nodes are scraped, and none reports an open member', async () =>
    await value('sum(up{job="firn"})') === '3' && await value('count(firn_findings{code="member_open"} > 0) or vector(0)') === '0');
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

  const value = startPrometheus(t, { firn: { node: atlas, token } }, recipe('A whole cluster').configuration);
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

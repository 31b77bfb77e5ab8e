// Nodes behind NAT learn their public addresses from coturn, leave the iroh relay for a direct
// path, and publish their records by pkarr.
//
// With RELAY_BYTES, files have that size, and no download is slowed down until its path is direct.
// The relay's share must then be under 5 %, which depends on the speed of the machine.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createServer } from 'node:http';
import { test } from 'node:test';

import { Child } from '../lib/child.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { Internet } from '../lib/internet.mjs';
import { IrohRelay } from '../lib/iroh_relay.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve, silentPort } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing({ nft: true }) || lacking('turnserver', 'openssl', 'b3sum');
const isMeasurement = process.env.RELAY_BYTES !== undefined;
const SIZE = Number(process.env.RELAY_BYTES ?? 8 << 20);

/** An internet with a relay and a STUN server. `home()` adds a node that uses both. */
async function startLab(t) {
  const internet = await Internet.create(t);
  const { ns: world, host } = internet.servers;
  const dir = tempDir(t);
  world.spawn('turnserver', ['-n', '--stun-only', '--no-cli', '--no-tcp', '--no-tls', '--no-dtls',
    '--relay-threads=1', `--listening-ip=${host}`, '--log-file=stdout', `--pidfile=${dir}/pid`, `--db=${dir}/db`],
  { stdio: 'ignore' });
  const relay = await IrohRelay.start(t, internet.servers);
  async function home(name, nat, ...args) {
    const ns = await internet.host(name, { nat });
    const node = await startNode(t, { ns, name, env: relay.env, discovery: ['exchange'],
      args: [`--relay.iroh=${relay.tlsUrl}`, `--p2p.stun=${host}`, ...args] });
    await node.untilLogged(new RegExp(`sees this node at ${ns.publicAddress}:`));
    return node;
  }
  return { internet, relay, home };
}

async function startHomes(t, nat, ...argsOfB) {
  const { relay, home } = await startLab(t);
  const [a, b] = [await home('a', nat), await home('b', nat, ...argsOfB)];
  await relay.untilLoggedIn(a);
  return { relay, a, b };
}

const randomFile = (t, size) => writeRandom(`${tempDir(t)}/file`, size);
const untilDirect = (node, peer) =>
  until('the path is direct', async () => (await node.peerNamed(peer.id))?.data_path?.kind === 'ipv4');
const doctor = async (node) => (await node.cli(['doctor'])).out;
const untilReported = (node, pattern) => until(`doctor prints ${pattern}`, async () => pattern.test(await doctor(node)));

/** `b` downloads from `a`: slowly until the path is direct, and then without the relay. */
async function downloadDirectly(t, { relay, a, b }, source) {
  const { id } = await b.startTransfer({ ...source, max_bps: isMeasurement ? undefined : 20_000 });
  if (!isMeasurement) {
    await until('the download has begun', async () => (await b.transfer(id)).bytes_done > 0);
    await untilDirect(b, a);
    await relay.stop();
    await b.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  }
  assert.equal((await b.ended(id)).state, 'completed');
  const { bytes } = await relay.stats();
  t.diagnostic(`${bytes} of ${SIZE} bytes crossed the relay`);
  assert.ok(bytes > 0 && bytes < (isMeasurement ? SIZE * 0.05 : SIZE), `${bytes} bytes`);
}

test('two members behind NAT leave the relay', { skip }, async (t) => {
  const lab = await startHomes(t, 'port-restricted');
  const { a, b } = lab;
  const { hash } = await a.addFile(randomFile(t, SIZE));
  await formCluster([a, b]);
  await downloadDirectly(t, lab, { hash, peers: [a.id] });
  await untilReported(a, /^ok +stun +198\.18\.0\.1 sees this node at 198\.18\.1\.2:\d+/m);

  await a.api('POST', '/p2p/stop');
  await a.api('POST', '/p2p/start');
  await a.untilLogged(/p2p is on.*sees this node at/s);
});

test('a sender and the holder of its ticket leave the relay', { skip }, async (t) => {
  const lab = await startHomes(t, 'port-restricted', '--relay.iroh=');
  await downloadDirectly(t, lab, { ticket: await lab.a.quiet('send', randomFile(t, SIZE)) });
});

test('behind two symmetric NATs, a download finishes through the relay', { skip }, async (t) => {
  const { relay, a, b } = await startHomes(t, 'symmetric');
  const size = isMeasurement ? SIZE : 1 << 20;
  await b.fetch({ ticket: await a.quiet('send', randomFile(t, size)) }, 300_000);
  assert.ok((await relay.stats()).bytes > size);
});

test('pkarr reads the published record, and a node connects by id alone', { skip }, async (t) => {
  const { internet: { servers: { ns, host } }, relay, home } = await startLab(t);
  const pkarr = await Child.start(t, 'pkarr.child.mjs', { host }, ns);
  const a = await home('a', 'port-restricted', `--discovery.pkarr.url=${pkarr.hello.url}`, '--p2p.listen=0.0.0.0:8421');
  const b = await home('b', 'port-restricted', '--discovery.dns.enabled=true',
    '--discovery.dns.domains=nodes.test', `--discovery.dns.servers=${pkarr.hello.dns}`);
  const records = await until('the record has the public address', async () => {
    const found = await pkarr.ask('records', { id: a.id });
    return found?.includes('addr=198.18.1.2:8421') && found;
  }, 90_000);
  assert.deepEqual(records.sort(), ['addr=10.77.1.2:8421', 'addr=198.18.1.2:8421', `relay=${relay.tlsUrl}`]);
  await relay.untilLoggedIn(a, b);
  await b.api('POST', '/peers', { json: { address: a.id, timeout_s: 40 } });
  assert.equal(await b.isConnectedTo(a.id), true);
  await untilReported(a, /^ok +pkarr +published at http:/m);
});

test('doctor reports a silent STUN server and a refused record', async (t) => {
  const paths = [];
  const url = await serve(t, createServer((request, response) => {
    paths.push(`${request.method} ${request.url}`);
    response.writeHead(409).end();
  }));
  const node = await startNode(t, { args: ['--p2p.advertise=192.0.2.7',
    `--p2p.stun=localhost:${await silentPort(t)}`, `--discovery.pkarr.url=${url}/pkarr/`] });
  await node.untilLogged(/discovery\.pkarr\.url: .*409/);
  assert.match(paths[0], /^PUT \/pkarr\/\w{52}$/);
  const out = await doctor(node);
  assert.match(out, /^warn +stun .*the STUN server localhost:\d+ does not respond/m);
  assert.match(out, /^warn +pkarr .*HTTP status 409.*clock/m);
});

test('a malformed server fails the check of the settings and the start', (t) => {
  for (const flag of ['--p2p.stun=stun:localhost:1', '--discovery.pkarr.url=https://me:secret@localhost']) {
    for (const mode of ['--check-config', '--print-ready']) {
      const { status, stderr } = spawnSync(process.env.FIRND, [mode, flag, `--data_dir=${tempDir(t)}`,
        '--http.listen=127.0.0.1:0', '--p2p.listen=127.0.0.1:0', '--discovery.mdns.enabled=false',
        '--discovery.lan.enabled=false'], { env: {}, encoding: 'utf8', timeout: 45_000 });
      assert.ok(status > 0, stderr);
      assert.match(stderr, /(p2p\.stun|discovery\.pkarr\.url) must be/);
      assert.doesNotMatch(stderr, /me:secret/);
    }
  }
});

// Port mapping and dynamic DNS, tested against miniupnpd (which many routers run)
// and the DNS server Knot.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing({ nft: true });
const DNS_PORT = 5300;

const warningOf = (node, setting) => until(`the log has a warning about ${setting}`, () =>
  node.log.split('\n').slice(0, -1).find((line) => line.includes(`${setting}: `)));

/** knotd with the zone cluster.test, which takes updates that are signed with the key.
 * Returns a function that writes a file with this key, or a variant of it. */
async function startDns(t, ns) {
  const dir = tempDir(t);
  const secret = randomBytes(32).toString('base64');
  writeFileSync(join(dir, 'cluster.test.zone'),
    '@ 60 SOA ns hostmaster 1 60 60 60 60\n@ 60 NS ns\nns 60 A 10.77.1.2\n');
  const conf = join(dir, 'knot.conf');
  writeFileSync(conf, `server:
  listen: 0.0.0.0@${DNS_PORT}
  rundir: ${dir}
database:
  storage: ${dir}
key:
  - id: nodes
    algorithm: hmac-sha256
    secret: ${secret}
acl:
  - id: update
    key: nodes
    action: update
zone:
  - domain: cluster.test
    storage: ${dir}
    file: cluster.test.zone
    acl: update
`);
  const server = ns.spawn('knotd', ['-c', conf], { stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  for (const from of [server.stdout, server.stderr]) from.on('data', (d) => { log += d; });
  await until('the DNS server runs', () => log.includes('server started'));
  return ({ name = 'nodes', algorithm = 'hmac-sha256', text = secret } = {}) => {
    const path = join(tempDir(t), 'key');
    writeFileSync(path, `key "${name}" {\n\talgorithm ${algorithm};\n\tsecret "${text}";\n};\n`);
    return path;
  };
}

test('a node that publishes its addresses in the DNS is found by its id', { skip: skip || lacking('knotd') }, async (t) => {
  const [a, b] = await Netns.pair(t);
  const keyFile = await startDns(t, b);
  const publish = (file) => ['--discovery.dns.publish=cluster.test',
    `--discovery.dns.update_server=${b.address}:${DNS_PORT}`,
    `--discovery.dns.update_key=${file}`];

  for (const [variant, cause] of [
    [{ text: randomBytes(32).toString('base64') }, /rejects the TSIG key "nodes".*secret.*is wrong/],
    [{ name: 'other' }, /rejects the TSIG key "other".*no key with that name/],
    [{ algorithm: 'hmac-sha3' }, /ldns library does not support the algorithm hmac-sha3/],
    [{ text: '*' }, /TSIG key in discovery\.dns\.update_key cannot be used/],
  ]) {
    // ldns_pkt_tsig_sign() leaks 32 bytes when it rejects a key.
    const env = { LSAN_OPTIONS: `detect_leaks=${variant.algorithm || variant.text === '*' ? 0 : 1}` };
    const refused = await Firnd.start(t, { ns: a, env, args: publish(keyFile(variant)) });
    assert.match(await warningOf(refused, 'discovery.dns.publish'), cause);
  }

  const node = await Firnd.start(t, { ns: a, args: publish(keyFile()) });
  await until('the DNS has it', () => /published \d+ addresses/.test(node.log));
  const other = await Firnd.start(t, { ns: b, args: ['--discovery.dns.enabled=true',
    '--discovery.dns.domains=cluster.test', `--discovery.dns.servers=${b.address}:${DNS_PORT}`] });
  await other.api('POST', '/peers', { json: { address: node.id } });
  await until('they are connected', async () => await other.isConnectedTo(node.id));
});

/** miniupnpd at a router whose first cable leads out. */
async function startUpnp(t, router, outside) {
  const conf = join(tempDir(t), 'upnp.conf');
  const chain = (name, type) =>
    `add chain inet filter ${name} { type ${type}; }`;
  await router.run('nft', [['add table inet filter',
    'add chain inet filter miniupnpd', 'add chain inet filter prerouting_miniupnpd',
    'add chain inet filter postrouting_miniupnpd',
    chain('forward', 'filter hook forward priority 0'),
    chain('prerouting', 'nat hook prerouting priority -100'),
    chain('postrouting', 'nat hook postrouting priority 100'),
    'add rule inet filter forward jump miniupnpd',
    'add rule inet filter prerouting jump prerouting_miniupnpd',
    'add rule inet filter postrouting jump postrouting_miniupnpd',
    `add rule inet filter postrouting oifname ${router.links[0].name} masquerade`].join('; ')]);
  writeFileSync(conf, `ext_ifname=${router.links[0].name}
ext_ip=${outside}
listening_ip=${router.links[1].name}
port=0
enable_upnp=yes
enable_natpmp=no
secure_mode=yes
uuid=f05e81df-c865-422c-874a-849c5f46ba15
allow 1024-65535 0.0.0.0/0 1024-65535
`);
  const server = router.spawn('miniupnpd', ['-d', '-f', conf, '-P', `${conf}.pid`],
    { stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  for (const from of [server.stdout, server.stderr]) from.on('data', (d) => { log += d; });
  await until('UPnP runs', () => /HTTP listening on port|listening on/i.test(log));
  return () => log;
}

test('a router maps a port to the node', { skip: skip || lacking('miniupnpd') }, async (t) => {
  const [world, router, host] = [await Netns.create(t, 'world'), await Netns.create(t, 'router'),
    await Netns.create(t, 'host')];
  await router.run('sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);
  await Netns.cable(router, world, { subnet: 1 });
  await Netns.cable(router, host, { subnet: 2 });
  await host.ip('route', 'add', 'default', 'via', '10.77.2.1');
  // The address must look public, because miniupnpd maps no ports behind another NAT.
  const outside = '11.0.0.1';
  await router.addAddress(router.links[0].name, `${outside}/24`);
  await world.addAddress(world.links[0].name, '11.0.0.2/24');
  const log = await startUpnp(t, router, outside);

  const node = await Firnd.start(t, { ns: host, args: ['--p2p.port_mapping=true'] });
  const [, at] = await until('the router forwards to it', () =>
    /the router forwards (\S+) to this node/.exec(node.log)).catch((error) => {
    throw new Error(`${error.message}\n${node.log}\n${log()}`);
  });
  assert.ok(at.startsWith(`${outside}:`), at);
  assert.ok((await node.api('GET', '/node')).addresses.includes(at));
  const far = await Firnd.start(t, { ns: world });
  await far.api('POST', '/peers', { json: { address: `${node.id}@${at}` } });
  assert.ok(await far.isConnectedTo(node.id));
});

/** A node with p2p.port_mapping behind lib/fake_router.mjs, and the router's output. */
async function behindFakeRouter(t, external) {
  const [router, host] = await Netns.pair(t);
  await host.ip('route', 'add', 'default', 'via', router.address);
  const program = fileURLToPath(new URL('../lib/fake_router.mjs', import.meta.url));
  let output = '';
  router.spawn(process.execPath, [program, router.address, external],
    { stdio: ['ignore', 'pipe', 'inherit'] }).stdout.on('data', (d) => { output += d; });
  await until('the router runs', () => output.includes('ready'));
  const node = await Firnd.start(t, { ns: host, args: ['--p2p.port_mapping=true'] });
  return { node, requests: () => output.split('\n').slice(1, -1) };
}

test('a permanent lease is requested after error 725, and deleted at the end', { skip }, async (t) => {
  const { node, requests } = await behindFakeRouter(t, '11.0.0.1');
  await until('the router forwards to it', () => node.log.includes('the router forwards 11.0.0.1:'));
  await node.stop();
  await until('the mapping is deleted', () => requests().includes('delete'));
  assert.deepEqual(requests(), ['add 3600', 'add 0', 'delete']);
});

test('a router behind a second NAT is named as the cause', { skip }, async (t) => {
  await Promise.all(['192.168.0.2', '100.64.0.2', ''].map(async (external) => {
    const { node, requests } = await behindFakeRouter(t, external);
    const warning = await warningOf(node, 'p2p.port_mapping');
    assert.match(warning, /behind a second NAT/);
    assert.ok(warning.includes(external), warning);
    assert.deepEqual(requests(), []);
  }));
});

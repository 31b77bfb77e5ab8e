// The addresses in invitations, tickets, node records and GET /bootstrap: servers with many
// interfaces, 1:1 NAT, and members that have lost each other.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startNode, untilLinked } from '../lib/cluster.mjs';
import { setPassword } from '../lib/login.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { exchange } from '../lib/raw.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing({ nft: true });
const PORT = 8421; // only in namespaces of the test's own

const start = (t, options = {}) =>
  startNode(t, { discovery: ['exchange'], ...options });
const startIn = (t, ns, ...args) =>
  start(t, { ns, args: [`--p2p.listen=0.0.0.0:${PORT}`, ...args] });

const invite = async (node, ...args) => await node.output(['cluster', ...args, '-q']);

const formatIpv6 = (bytes) => new URL(`http://[${Buffer.from(bytes).toString('hex').match(/.{4}/g).join(':')}]`).host;

/** The addresses of an invitation, read as docs/internals/protocol.md describes it. */
function addressesOf(invitation) {
  const bits = [...invitation.slice('join'.length)].map((c) =>
    'abcdefghijklmnopqrstuvwxyz234567'.indexOf(c).toString(2).padStart(5, '0')).join('');
  const bytes = bits.match(/.{8}/g).map((byte) => parseInt(byte, 2));
  assert.equal(bytes[0], 1, 'the version of the format');
  const [count, ...rest] = bytes.slice(1 + 32 + 16);
  assert.ok(count <= 3, 'an invitation has at most three addresses');
  const all = Array.from({ length: count }, () => {
    const ip = rest.shift() === 0 ? rest.splice(0, 4).join('.') : formatIpv6(rest.splice(0, 16));
    const port = rest.splice(0, rest.findIndex((byte) => byte < 128) + 1)
      .reduceRight((sum, byte) => sum * 128 + (byte & 127), 0);
    return `${ip}:${port}`;
  });
  assert.deepEqual(rest, [], 'no bytes follow the addresses');
  return all;
}

async function addBridge(ns, name, ip) {
  await ns.ip('link', 'add', name, 'up', 'type', 'bridge');
  await ns.addAddress(name, `${ip}/24`);
}

async function fetchByTicket(node, source) {
  const { hash } = await source.addBytes(Buffer.from(`for ${node.id}`));
  const ticket = await source.output(['ticket', '-q', hash]);
  assert.equal((await node.succeed(['get', ticket, '-o', '-'])).out, `for ${node.id}`);
}

test('40 bridges do not displace the one address that leads to a server', { skip }, async (t) => {
  const [server, laptop] = [await Netns.create(t, 'server'), await Netns.create(t, 'laptop')];
  // Half of them have names that say nothing. All sort before the usable address.
  await Promise.all(Array.from({ length: 40 }, (_, i) =>
    addBridge(server, i % 2 ? `br-${i}` : `lab${i}`, `10.1.${i}.1`)));
  for (const ns of [server, laptop]) await addBridge(ns, 'docker0', '10.0.0.1');
  await Netns.cable(server, laptop);
  const [a, b] = await Promise.all([startIn(t, server), startIn(t, laptop)]);
  const usable = `${server.address}:${PORT}`;

  const { addresses } = await a.node();
  assert.ok(addresses.includes(usable), `${addresses}`);
  assert.ok(addresses.length <= 8, 'a peer keeps eight addresses of one source');
  await fetchByTicket(b, a);

  const invitation = await invite(a, 'new');
  assert.equal(addressesOf(invitation)[0], usable);
  await b.succeed(['cluster', 'join', invitation]);
  await until('the node record has the usable address', async () =>
    (await b.api('GET', '/discovery')).sources.find((s) => s.name === 'exchange')
      .sightings.some((s) => s.id === a.id && s.addresses.includes(usable)));
});

test('without UDP, silent addresses do not delay the one that HTTPS reaches', { skip }, async (t) => {
  const [server, laptop] = await Netns.pair(t);
  await laptop.ip('route', 'add', 'default', 'via', server.address);
  await server.run('nft', [`add table ip filter;
    add chain ip filter in { type filter hook input priority 0; };
    add rule ip filter in udp dport ${PORT} drop;
    add rule ip filter in ip daddr 10.1.0.0/16 drop`]);
  await Promise.all(Array.from({ length: 7 }, (_, i) => addBridge(server, `br-${i}`, `10.1.${i}.1`)));
  // Tried in turn, the seven bridges would take longer than this timeout.
  const [a, b] = await Promise.all([startIn(t, server),
    startIn(t, laptop, '--transfers.connect_timeout=25s', '--transfers.max_attempts=1')]);
  await fetchByTicket(b, a);
});

test('a VPN is in every invitation, however late it came up', { skip }, async (t) => {
  const [server, other] = await Netns.pair(t);
  for (const subnet of [1, 2]) await Netns.cable(server, other, { subnet });
  await server.addAddress('eth0', '10.77.0.9/24');
  await addBridge(server, 'docker0', '172.17.0.1');
  await server.ip('link', 'add', 'wg0', 'type', 'veth', 'peer', 'name', 'far');
  await server.addAddress('wg0', '10.8.0.1/24');
  for (const link of ['wg0', 'far']) await server.setLink(link, 'up');
  const a = await startIn(t, server);
  await invite(a, 'new');
  const expected = ['10.8.0.1', '10.77.0.1', '10.77.1.1'].map((ip) => `${ip}:${PORT}`);
  for (const options of [[], ['--reusable']]) {
    // The kernel reports the carrier of a new link with a delay.
    await until(`the invitation has ${expected}`, async () =>
      `${addressesOf(await invite(a, 'invite', ...options))}` === `${expected}`);
  }
});

test('a long-lived invitation works while its creator is down, or warns', async (t) => {
  const [first, passing, second, host] = await Promise.all([1, 2, 3, 4].map(() => start(t)));
  const terms = ['invite', '--consumer', '--reusable', '--replace', '--expires', '365d'];
  await invite(first, 'new');
  await untilLinked(first, await admit(first, passing, '--ephemeral'));
  assert.match((await first.succeed(['cluster', ...terms])).err, /only this node's addresses/);
  await passing.stop();

  // A member that is rebooting belongs in the invitation too.
  await untilLinked(first, await admit(first, second));
  await second.stop();
  await until('the link has ended', async () => !await first.isConnectedTo(second.id));
  const invitation = JSON.parse(await first.output(['cluster', ...terms, '--json']));
  assert.equal(invitation.single_member, undefined);
  await second.restart({ samePort: true });
  await until('the member knows the invitation', async () =>
    (await second.api('GET', '/cluster/invitations')).items.some(({ id }) => id === invitation.id));
  await first.kill9();
  await host.succeed(['cluster', 'join', invitation.code]);
});

test('an invitation has no temporary IPv6 address of any member', { skip }, async (t) => {
  const [a, b] = await Promise.all((await Netns.pair(t)).map(async (ns, i) => {
    await ns.run('sh', ['-c', 'cd /proc/sys/net/ipv6/conf/eth0 && echo 0 >disable_ipv6 && echo 0 >accept_dad && echo 2 >use_tempaddr']);
    await ns.ip('address', 'add', `fd77::${i + 1}/64`, 'dev', 'eth0', 'mngtmpaddr', 'nodad');
    await until('the host has a temporary address', async () =>
      /fd77/.test((await ns.run('ip', ['-6', 'address', 'show', 'temporary', '-tentative'])).stdout));
    return start(t, { ns, args: [`--p2p.listen=[::]:${PORT}`] });
  }));
  await b.succeed(['cluster', 'join', await invite(a, 'new')]);
  const expected = [1, 2].map((i) => `[fd77::${i}]:${PORT}`);
  for (const node of [a, b]) {
    await until(`the invitation has ${expected}`, async () =>
      `${addressesOf(await invite(node, 'invite', '--reusable')).sort()}` === `${expected}`);
  }
});

test('a server behind 1:1 NAT is joined by its public address', { skip }, async (t) => {
  const [server, router, world] = await Promise.all(
    ['server', 'router', 'world'].map((label) => Netns.create(t, label)));
  await Netns.cable(router, world, { subnet: 1 });
  await Netns.cable(router, server, { subnet: 2 });
  await router.run('sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);
  await server.ip('route', 'add', 'default', 'via', '10.77.2.1');
  const outside = router.address;
  await router.run('nft', [`add table ip nat;
    add chain ip nat in { type nat hook prerouting priority -100; };
    add rule ip nat in ip daddr ${outside} dnat to ${server.address}`]);
  const [a, advertising, ...joiners] = await Promise.all([startIn(t, server),
    start(t, { ns: server, args: [`--p2p.advertise=${outside}`] }),
    ...[1, 2, 3].map(() => start(t, { ns: world }))]);

  const joinAndConnect = async (node, member, ...args) => {
    assert.match((await node.succeed(['cluster', 'join', ...args])).err, /Joined the cluster/);
    await until('they are connected', () => member.isConnectedTo(node.id));
  };
  await joinAndConnect(joiners[0], a, await invite(a, 'new', '--address', outside));
  await joinAndConnect(joiners[1], a, await invite(a, 'invite'), '--address', outside);

  await fetchByTicket(joiners[2], advertising);
  await joinAndConnect(joiners[2], advertising, await invite(advertising, 'new'));
});

test('an unrelated node at one address of an invitation does not end the join', async (t) => {
  const [a, b, unrelated] = await Promise.all([start(t), start(t), start(t)]);
  const invitation = await invite(a, 'new',
    ...[b, unrelated, a].flatMap((node) => ['--address', node.p2p[0]]));
  const failed = await b.cli(['cluster', 'join', invitation, '--address', b.p2p[0]]);
  assert.match(failed.err, /No member responds[^]*--address/);

  a.freeze(true);
  const joining = b.cli(['cluster', 'join', invitation]);
  await until('the unrelated node has refused', () => unrelated.log.includes('was refused admission'))
    .finally(() => a.freeze(false));
  const joined = await joining;
  assert.equal(joined.code, code.ok, joined.err);
  assert.doesNotMatch(b.log, /was refused admission/, 'the node has dialled itself');
});

test('join on a member reconnects it, also with a used invitation', async (t) => {
  const [a, b, c] = await Promise.all([start(t), start(t), start(t)]);
  await b.succeed(['cluster', 'join', await invite(a, 'new')]);
  const used = await invite(a, 'invite');
  await c.succeed(['cluster', 'join', used]);
  await c.succeed(['cluster', 'leave']);
  await until('they are connected', () => a.isConnectedTo(b.id));
  const moveBoth = async () => {
    await Promise.all([a.stop(), b.stop()]);
    await Promise.all([a.restart(), b.restart()]);
  };

  await moveBoth();
  const again = await b.succeed(['cluster', 'join', await invite(a, 'invite')]);
  assert.match(again.err, /already a member of firn/);
  await until('they are connected again', () => a.isConnectedTo(b.id));

  await moveBoth();
  await b.succeed(['cluster', 'join', used, '--address', a.p2p[0].replace('127.0.0.1', 'localhost')]);
  await until('they are connected by the given address', () => a.isConnectedTo(b.id));
});

test('a member reconnects through a node that joined while it was offline', async (t) => {
  const [a, b, c] = await Promise.all([start(t), start(t), start(t)]);
  await b.succeed(['cluster', 'join', await invite(a, 'new')]);
  await b.stop();
  await c.succeed(['cluster', 'join', await invite(a, 'invite')]);
  await a.stop();
  await c.stop();
  await Promise.all([b.restart(), c.restart()]);
  await b.succeed(['cluster', 'join', await invite(c, 'invite')]);
  await until('they are connected', () => c.isConnectedTo(b.id));
  await until('the member list is complete', async () =>
    (await b.api('GET', '/cluster')).members.length === 3);
});

test('the next cluster of the same founder is not mistaken for the present one', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  await b.succeed(['cluster', 'join', await invite(a, 'new')]);
  await b.stop();
  await a.succeed(['cluster', 'leave', '--yes']);
  const invitation = await invite(a, 'new', 'second');
  await b.restart();
  assert.match((await b.cli(['cluster', 'join', invitation])).err, /firn cluster leave/);
  await b.succeed(['cluster', 'leave']);
  assert.match((await b.succeed(['cluster', 'join', invitation])).err, /Joined the cluster second/);
});

test('addresses that nobody can dial are refused', async (t) => {
  const a = await start(t);
  for (const bad of ['0.0.0.0', '224.0.0.1:5', '192.0.2.7:0', '192.0.2.7:70000', '[::1', '']) {
    assert.equal((await a.cli(['cluster', 'new', '--address', bad])).code, code.usage, bad);
  }
  assert.equal((await a.api('GET', '/cluster')).state, 'none');

  const invitation = await invite(a, 'new');
  for (const addresses of [['::'], [7], 'x', ['host'], Array(4).fill('192.0.2.7')]) {
    for (const [path, json] of [['invitations', {}], ['join', { code: invitation }]]) {
      const { status } = await a.call('POST', `/api/v1/cluster/${path}`, { json: { ...json, addresses } });
      assert.equal(status, 400, `${path} ${addresses}`);
    }
  }
  const made = await a.api('POST', '/cluster/invitations',
    { json: { addresses: ['192.0.2.7', '192.0.2.8:9'] } });
  assert.deepEqual(addressesOf(made.code), [a.p2p[0].replace('127.0.0.1', '192.0.2.7'), '192.0.2.8:9']);

  const checked = spawnSync(process.env.FIRND, ['--check-config', '--p2p.advertise=0.0.0.0']);
  assert.notEqual(checked.status, 0);
  assert.match(String(checked.stderr), /p2p\.advertise: "0\.0\.0\.0"/);
});

const BOOTSTRAP = '/api/v1/bootstrap';

test('bootstrap connects a node without a login, and reveals only the id and the port', async (t) => {
  const socket = `${tempDir(t)}/api`;
  const [a, b] = await Promise.all(
    [start(t, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] }), start(t)]);
  const { addresses, ticket } = await a.node();
  const ports = [Number(addresses[0].split(':')[1])];
  await setPassword(a);
  assert.equal((await a.call('GET', '/api/v1/node')).status, 401);

  const { body, headers } = await a.call('GET', BOOTSTRAP, {});
  assert.deepEqual(body, { id: a.id, ports, addresses, ticket });
  assert.equal(headers.get('cache-control'), 'no-store');
  assert.equal(await b.quiet('connect', body.ticket), a.id);

  const bySocket = JSON.parse(execFileSync('curl',
    ['-s', '--unix-socket', socket, `http://localhost${BOOTSTRAP}`], { encoding: 'utf8' }));
  assert.deepEqual(bySocket, { id: a.id, ports, addresses: [], ticket: bySocket.ticket });
  assert.ok(bySocket.ticket.length < ticket.length, 'the ticket has no address either');
  for (const name of ['forwarded', 'x-forwarded-for', 'x-real-ip', 'via'])
    assert.deepEqual((await a.call('GET', BOOTSTRAP, { headers: { [name]: '192.0.2.9' } })).body, bySocket);

  const page = await a.call('GET', BOOTSTRAP, { headers: { origin: 'https://other.example' } });
  assert.deepEqual([page.body.code, page.headers.get('access-control-allow-origin')],
    ['origin_not_allowed', null]);
  const [rebound] = await exchange(a.http,
    `GET ${BOOTSTRAP} HTTP/1.1\r\nHost: other.example\r\nConnection: close\r\n\r\n`);
  assert.equal(JSON.parse(rebound.body).code, 'host_not_allowed');

  await a.api('POST', '/p2p/stop', { headers: { authorization: `Bearer ${a.ownerToken()}` } });
  const stopped = await a.call('GET', BOOTSTRAP);
  assert.deepEqual([stopped.status, stopped.body.code], [503, 'p2p_not_listening']);
  assert.ok(!JSON.stringify(stopped.body).includes(a.id));
});

test('bootstrap reveals only the address that the client has reached', { skip }, async (t) => {
  const [server, client] = await Netns.pair(t);
  await Netns.cable(server, client, { subnet: 1 });
  const [first, second] = server.links.map(({ address }) => address);
  const [all] = await Promise.all([start(t, { ns: server, http: '0.0.0.0:8420', listen: `0.0.0.0:${PORT}` }),
    start(t, { ns: server, http: '0.0.0.0:8520', listen: `${first}:8521` })]);
  const get = async (host, ...flags) => JSON.parse(
    (await client.run('curl', ['-s', '--noproxy', '*', ...flags, `http://${host}${BOOTSTRAP}`])).stdout);

  for (const ip of [first, second]) assert.deepEqual((await get(`${ip}:8420`)).addresses, [`${ip}:${PORT}`]);
  assert.deepEqual((await get(`${first}:8520`)).addresses, [`${first}:8521`]);
  assert.equal((await get(`${second}:8520`)).code, 'p2p_not_listening');

  // Behind a NAT, a request from a public address arrives at a private one.
  await client.addAddress('eth0', '203.0.113.9/32');
  await server.ip('route', 'add', '203.0.113.9', 'dev', 'eth0');
  const { id, ports, addresses } = await get(`${first}:8420`, '--interface', '203.0.113.9');
  assert.deepEqual([id, ports, addresses], [all.id, [PORT], []]);
});

test('bootstrap needs a login if the setting says so', async (t) => {
  const node = await start(t, { args: ['--http.anonymous_bootstrap=false'] });
  const tokens = [await node.newToken('node', 'node:read'), await node.newToken('blobs', 'blobs:read')];
  await setPassword(node);
  const outcomes = (path) => Promise.all([...tokens, 'wrong', null].map(async (token) => {
    const { status, headers, body } =
      await node.call('GET', path, { headers: token ? { authorization: `Bearer ${token}` } : {} });
    return [status, body.detail, headers.get('www-authenticate')];
  }));
  const seen = await outcomes(BOOTSTRAP);
  assert.deepEqual(seen.map(([status]) => status), [200, 403, 401, 401]);
  assert.deepEqual(seen, await outcomes('/api/v1/node'));
});

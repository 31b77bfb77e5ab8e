// Hosts with two networks: the default choice, failover, and p2p.networks.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { startNode } from '../lib/cluster.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const [RING, LAN] = ['10.77.0', '10.77.1'];
const SIZE = 512 * 1024;

test('data takes the best network that works', { skip: netnsMissing() }, async (t) => {
  const hosts = await Netns.pair(t);
  await Netns.cable(hosts[0], hosts[1], { subnet: 1 });
  for (const ns of hosts) await ns.ip('route', 'add', 'default', 'via', `${LAN}.254`);
  // The kernel reports a new carrier up to a second late, and the interface ranks last until then.
  for (const ns of hosts) {
    await until('both links are up', async () =>
      JSON.parse((await ns.run('ip', ['-j', 'link'])).stdout).filter((it) => it.operstate === 'UP').length === 2);
  }
  const [a, b] = await Promise.all(hosts.map((ns) =>
    startNode(t, { ns, discovery: ['exchange'], args: ['--p2p.listen=0.0.0.0:8421'] })));
  await b.succeed(['cluster', 'join', await a.output(['cluster', 'new', '-q'])]);

  const received = async (network) => {
    const { stdout } = await hosts[1].run('ip', ['-s', '-j', 'link', 'show', network === RING ? 'eth0' : 'eth1']);
    return JSON.parse(stdout)[0].stats64.rx.bytes;
  };
  const downloadThrough = async (network) => {
    const before = await received(network);
    const { hash } = await a.addBytes(randomBytes(SIZE));
    await b.succeed(['get', await a.output(['ticket', '-q', hash]), '-o', '-']);
    assert.ok(await received(network) - before > SIZE, `the file crossed ${network}.0/24`);
  };
  const dataPathIs = (network) => until(`the data path is in ${network}.0/24`, async () =>
    (await b.api('GET', `/peers/${a.id}`)).data_path?.addr === `${network}.1:8421`);
  const setNetworks = (value) => a.succeed(['config', 'set', '--all', `p2p.networks=${value}`]);

  await downloadThrough(LAN);
  await dataPathIs(LAN);

  // The carrier stays, so only the silence shows the failure.
  await hosts[0].ip('route', 'add', 'blackhole', `${LAN}.2`);
  await downloadThrough(RING);
  await dataPathIs(RING);
  await hosts[0].ip('route', 'delete', 'blackhole', `${LAN}.2`);
  await dataPathIs(LAN);

  await setNetworks(`!${LAN}.0/24`);
  await dataPathIs(RING);
  await downloadThrough(RING);
  await until('b lists itself at its allowed address', async () =>
    (await b.api('GET', '/nodes')).items.find((it) => it.self).address === `${RING}.2:8421`);

  const finding = (code, text = /./) => until(`the finding ${code} matches ${text}`, async () =>
    (await b.api('GET', '/findings')).items.some((it) => it.code === code && text.test(it.text)));
  const noFinding = () => until('the networks have no finding', async () =>
    (await b.api('GET', '/findings')).items.every((it) => it.check !== 'networks'));
  await noFinding();

  // A host that loses its allowed address waits for it.
  await hosts[1].ip('address', 'flush', 'dev', 'eth0');
  const before = await received(LAN);
  const { hash } = await a.addBytes(randomBytes(SIZE));
  const download = b.succeed(['get', await a.output(['ticket', '-q', hash]), '-o', '-']);
  await finding('allowed_network_down');
  await hosts[1].ip('address', 'add', `${RING}.2/24`, 'dev', 'eth0');
  await download;
  assert.ok(await received(LAN) - before < SIZE, 'the file avoided the forbidden subnet');
  await noFinding();

  await setNetworks('!10.7.1.0/24');
  await finding('networks_mismatch', /!10\.7\.1\.0\/24 .* matches no address/);

  // A value that forbids everything has no effect.
  await setNetworks('!0.0.0.0/0');
  await finding('networks_mismatch', /forbids every address/);
  await dataPathIs(LAN);
  await downloadThrough(LAN);
  await finding('forbidden_network_used');
  assert.equal((await b.api('GET', '/peers')).items[0].forbidden, true);

  // A recent value applies from the start, before the node can read the cluster's keys.
  await a.kill9();
  await b.killAndRestart();
  await finding('networks_mismatch', /forbids every address/);
});

test('a link-local address from Avahi follows the rule of its interface', { skip: netnsMissing({ avahi: true }) }, async (t) => {
  const hosts = await Netns.pair(t);
  await Netns.cable(hosts[0], hosts[1], { subnet: 1 });
  const [a, b] = await Promise.all(hosts.map(async (ns) => {
    await ns.startBus();
    await ns.startAvahi();
    return startNode(t, { ns, discovery: ['mdns'], listen: '0.0.0.0:8421,[::]:8421' });
  }));
  await b.succeed(['cluster', 'join', await a.output(['cluster', 'new', '-q'])]);
  await until('b knows the link-local address on the ring', async () =>
    (await b.peerNamed(a.id))?.addresses.some((it) => it.addr.includes('%eth0')));
  await a.succeed(['config', 'set', '--all', `p2p.networks=!${RING}.0/24`]);
  await b.untilLogged(/shared setting p2p.networks/);
  await b.succeed(['get', (await a.addBytes(randomBytes(SIZE))).hash, '-o', '-']);
  // An open connection needs a moment to follow the new rule.
  await until('the data path is in the LAN', async () => (await b.peerNamed(a.id)).data_path?.addr === `${LAN}.1:8421`);

  const receivedOnRing = async () =>
    JSON.parse((await hosts[1].run('ip', ['-s', '-j', 'link', 'show', 'eth0'])).stdout)[0].stats64.rx.bytes;
  const before = await receivedOnRing();
  await hosts[0].setLink('eth1', 'down');
  const { hash } = await a.addBytes(randomBytes(SIZE));
  const download = b.succeed(['get', await a.output(['ticket', '-q', hash]), '-o', '-']);
  await until('the download names the setting as its obstacle', async () => {
    assert.ok(await receivedOnRing() - before < SIZE, 'the file avoids the ring');
    return JSON.stringify(await b.api('GET', '/transfers')).includes('p2p.networks');
  });

  // With an allowed subnet beside the forbidden one, the interface may carry data.
  await hosts[1].addAddress('eth0', '10.78.0.2/24');
  await download;
  assert.ok(await receivedOnRing() - before > SIZE);
});

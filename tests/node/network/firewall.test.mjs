// firn doctor names a port that the host's firewall blocks, and stays silent if any source can pass.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';

const input = (rules, { policy = 'drop', table = 'inet filter', rest = '' } = {}) => `table ${table} {
  ${rest}
  chain input { type filter hook input priority 0; policy ${policy}; iif lo accept; ${rules}
  }
}`;

/** The structure of firewalld's rules, with a zone that accepts everything from another interface. */
const firewalld = (allowed) => input(`ct state { established, related } accept; ct status dnat accept
  jump filter_INPUT_ZONES; reject with icmpx admin-prohibited`, { policy: 'accept', table: 'inet firewalld', rest: `
  chain filter_IN_work_allow { ${allowed} ct state { new, untracked } accept; }
  chain filter_IN_work { jump filter_IN_work_allow; meta l4proto { icmp, ipv6-icmp } accept; reject; }
  chain filter_IN_docker { accept; }
  chain filter_INPUT_ZONES { iifname "docker*" goto filter_IN_docker; goto filter_IN_work; }` });

const ufwStatus = (policy, ...rules) => `Status: active
Default: ${policy} (incoming), allow (outgoing), disabled (routed)

To                         Action      From
--                         ------      ----
${rules.map((to) => `${to.padEnd(26)} ALLOW IN    Anywhere\n`).join('')}`;

test('firn doctor names a blocked port', { skip: netnsMissing({ nft: true }) }, async (t) => {
  const [ns, other] = await Netns.pair(t);
  const node = await Firnd.start(t, { ns, listen: '0.0.0.0:8421', http: `${ns.address}:8420` });
  const bin = tempDir(t);
  const setUfw = (status) => writeFileSync(join(bin, 'ufw'), `#!/bin/sh\necho '${status}'\n`, { mode: 0o755 });
  const setRules = async (rules) => {
    const { code, stderr } = await ns.run('nft', [`flush ruleset\n${rules}`]);
    assert.equal(code, 0, stderr);
  };
  const warnings = async () => {
    const { stdout } = await ns.run(process.env.FIRN, [`--url=${node.http}`, 'doctor', '--json'],
      { env: { HOME: bin, PATH: `${bin}:${process.env.PATH}:/usr/sbin` } });
    assert.match(stdout, /bound to UDP/);
    return lines(stdout).filter((f) => f.check === 'firewall');
  };
  const blocked = async () => (await warnings()).map((f) => f.text.match(/\w+ port \d+/)[0]);
  const [UDP, TCP] = ['UDP port 8421', 'TCP port 8420'];
  setUfw('Status: inactive');

  await t.test('the advised command lets another node connect', async () => {
    const peer = await Firnd.start(t, { ns: other });
    await setRules(input('ct state established,related accept; tcp dport { 22, 8420 } accept'));
    await assert.rejects(peer.api('POST', '/peers', { json: { address: node.peerInNetwork, timeout_s: 0.3 } }));
    const [{ text, hint }] = await warnings();
    assert.match(text, /^nftables blocks UDP port 8421/);
    assert.equal((await ns.run('sh', ['-c', hint.match(/`sudo (.*)`/)[1]])).code, 0);
    await peer.connect(node.peerInNetwork);
    assert.deepEqual(await warnings(), []);
  });

  await t.test('nftables', async () => {
    for (const [rules, expected] of [
      ['', []],
      [input('udp dport 8421 counter log drop', { policy: 'accept' }), [UDP]],
      [input('ct state vmap { established : accept, invalid : drop }; udp dport 8000-9000 accept'), [TCP]],
      [input('iifname != "eth0" accept; ip protocol icmp accept'), [UDP, TCP]],
      [input('ip saddr 10.77.0.0/24 accept'), []],
      [input('ip saddr 192.0.2.1 drop; limit rate over 9/second drop', { policy: 'accept' }), []],
      [input('th dport @open accept', { rest: 'set open { type inet_service; elements = { 8420, 8421 }; }' }), []],
      [input('jump own', { policy: 'accept', rest: 'chain own { ip saddr 10.77.0.2 return; drop; }' }), []],
      [input('', { table: 'ip6 filter' }), []],
      [input('', { rest: 'flags dormant' }), []],
    ]) {
      await setRules(rules);
      assert.deepEqual(await blocked(), expected, rules);
    }
  });

  await t.test('firewalld', async () => {
    await setRules(firewalld('tcp dport 8420'));
    assert.deepEqual((await warnings()).map((f) => f.hint),
      ['Run `sudo firewall-cmd --permanent --zone=work --add-port=8421/udp && sudo firewall-cmd --reload`.']);
    await setRules(firewalld('udp dport 8421'));
    assert.deepEqual(await blocked(), [TCP]);
  });

  await t.test('ufw', async () => {
    await setRules('');
    setUfw(ufwStatus('deny', '22/tcp (OpenSSH)', '80,8400:8500/tcp', 'Anywhere on virbr0'));
    assert.deepEqual((await warnings()).map((f) => f.hint), ['Run `sudo ufw allow 8421/udp`.']);
    for (const status of [ufwStatus('allow'), ufwStatus('deny', 'Anywhere on eth0'),
      ufwStatus('reject', '8421/udp (firn)', '10.77.0.1 8420')]) {
      setUfw(status);
      assert.deepEqual(await blocked(), [], status);
    }
  });
});

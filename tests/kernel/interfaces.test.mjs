// The bridges, bonds and VLANs of the chapter "Network Configuration" in the manual of Proxmox VE.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

import { CARD_MBIT, checkSpeed, guestOn, shell } from '../node/lib/cards.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Netns } from '../node/lib/netns.mjs';

const bridge = (name, port, options = '') => `ip link add ${name} address $MAC up type bridge ${options}
  ip link set ${port} master ${name} up; ${guestOn(name)}`;
const bond = (mode) => `ip link add bond0 type bond miimon 100 mode ${mode}
  ip link set eno1 master bond0; ip link set eno2 master bond0; ip link set bond0 up`;
const vlan = (lower) => `ip link set ${lower} up; ip link add ${lower}.5 link ${lower} up type vlan id 5`;
const LACP = '802.3ad lacp_rate fast xmit_hash_policy layer2+3';

// Without udev, /dev/net/tun exists only after its module has been loaded.
execFileSync('modprobe', ['tun']);

const LAYOUTS = {
  'a bridge, and a guest behind the bridge of its firewall': { device: 'vmbr0',
    steps: [bridge('vmbr0', 'eno1'), 'ip link add fwbr up type bridge; ip link set vmbr0g master fwbr', guestOn('fwbr')] },
  'an LACP bond with an address': { device: 'bond0', mbit: 2 * CARD_MBIT, steps: [bond(LACP)] },
  'a bridge on an LACP bond': { device: 'vmbr0', mbit: 2 * CARD_MBIT, steps: [bond(LACP), bridge('vmbr0', 'bond0')] },
  'a bridge on a VLAN': { device: 'vmbr0v5', steps: [vlan('eno1'), bridge('vmbr0v5', 'eno1.5'), bridge('vmbr0', 'eno1')] },
  'a VLAN on a VLAN-aware bridge': { device: 'vmbr0.5', steps: [bridge('vmbr0', 'eno1', 'vlan_filtering 1'), vlan('vmbr0'),
    'bridge vlan add vid 5 dev eno1; bridge vlan add vid 5 dev vmbr0 self'] },
  'a bridge on a VLAN on an active-backup bond': { device: 'vmbr0v5',
    steps: [bond('active-backup primary eno1'), vlan('bond0'), bridge('vmbr0v5', 'bond0.5'), bridge('vmbr0', 'bond0')] },
};

for (const [name, { steps, ...layout }] of Object.entries(LAYOUTS)) {
  test(`the cards determine the speed of ${name}`, (t) => checkSpeed(t, { ...layout, setup: steps.join('\n') }));
}

test('the bridges of routed and masqueraded guests are not networks of the host', async (t) => {
  const [ns] = await Netns.pair(t);
  await shell(ns, ['203.0.113.17/29', '10.10.10.1/24'].map((address, i) =>
    `ip link add vmbr${i} up type bridge; ${guestOn(`vmbr${i}`)}; ip address add ${address} dev vmbr${i}`).join('\n'));
  const node = await Firnd.start(t, { ns });
  const { stdout } = await ns.run(process.env.FIRN, ['--url', node.http, 'doctor']);
  assert.match(stdout, /10\.10\.10\.1/);
  assert.doesNotMatch(stdout, /several networks/);
});

// The node judges an interface by the cards below it and by the routes. tests/kernel has real bonds and VLANs.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { checkSpeed, guestOn, shell } from '../lib/cards.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing();

test('a device on a bridge has the speed of the card, whatever its name and the guests',
  { skip: skip || lacking('ethtool') }, (t) => checkSpeed(t, {
  device: 'br-mgmt',
  setup: `ip link add vmbr0 address 06\${MAC#02} up type bridge; ip link set eno1 master vmbr0 up; ${guestOn('vmbr0')}
    ip link add br-mgmt link vmbr0 address $MAC up type macvlan`,
}));

test('networks of containers and VMs do not count, whatever their names', { skip }, async (t) => {
  const [ns] = await Netns.pair(t);
  await shell(ns, `ip link add lan up type bridge; ${guestOn('lan')}; ip address add 172.18.0.1/16 dev lan
    ip link add lan.5 link lan up type macvlan; ip address add 172.19.0.1/16 dev lan.5
    ip link add overlay up type vxlan id 1 dstport 8472; ip address add 10.244.0.0/32 dev overlay
    ip link add pods up type veth peer name far; ip link set far up; ip address add 10.245.0.1/32 dev pods`);
  await until('every link has a carrier', async () => !/NO-CARRIER/.test(await shell(ns, 'ip link')));
  const node = await Firnd.start(t, { ns });
  const doctor = async () => (await ns.run(process.env.FIRN, ['--url', node.http, 'doctor'])).stdout;
  assert.doesNotMatch(await doctor(), /several networks/);

  // The guest is a router.
  await ns.ip('route', 'add', 'default', 'via', '172.18.0.2');
  assert.match(await doctor(), /several networks/);
});

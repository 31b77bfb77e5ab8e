// Network cards of a chosen speed, and a check of the speed that a node attributes to the devices above them.
// A cable is a tap in a namespace of its own, and each card is a macvlan on that tap, whose speed it reports.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';

import { Firnd } from './firnd.mjs';
import { Netns } from './netns.mjs';
import { STEP_MS, until, within } from './wait.mjs';

export const CARD_MBIT = 2500;
const CARDS = ['eno1', 'eno2', 'rival'];
const [TESTED, RIVAL] = ['10.10.10', '192.168.1'];
const SIZE = 256 * 1024;

// A tap has a carrier only while a program has opened it. The numbers are TUNSETIFF and IFF_TAP | IFF_NO_PI.
const HOLD_TAPS = `
import fcntl, os, signal, struct, sys
for name in sys.argv[1:]:
    fcntl.ioctl(os.open("/dev/net/tun", os.O_RDWR), 0x400454CA, struct.pack("16sH22x", name.encode(), 0x1002))
print(flush=True)
signal.pause()`;

export async function shell(ns, script) {
  const { code, stdout, stderr } = await ns.run('sh', ['-ec', script]);
  assert.equal(code, 0, stderr);
  return stdout;
}

/** The commands that attach a running guest, whose port claims 10 Gbit/s. */
export const guestOn = (bridge) => `ip link add ${bridge}p up master ${bridge} type veth peer name ${bridge}g; ip link set ${bridge}g up`;

async function createHosts(scope) {
  const [cables, ...hosts] = await Promise.all(['cables', 'a', 'b'].map((label) => Netns.create(scope, label)));
  const holder = cables.spawn('python3', ['-c', HOLD_TAPS, ...CARDS], { stdio: ['ignore', 'pipe', 'inherit'] });
  await within(STEP_MS, 'the taps exist', once(holder.stdout, 'data'));
  await shell(cables, CARDS.flatMap((card) => [`ethtool -s ${card} speed ${CARD_MBIT} duplex full; ip link set ${card} up`,
    ...hosts.map((ns, i) => `ip link add card link ${card} address 02:00:00:00:00:0${i + 1} netns ${ns.name} type macvlan mode bridge
      ip -n ${ns.name} link set card name ${card}`)]).join('\n'));
  return { cables, hosts };
}

/**
 * Runs `setup` on two hosts with the cards eno1 and eno2, and gives `device` an address. File data must then
 * prefer a second network exactly while that is faster than `mbit`. The cards receive only frames for $MAC.
 */
export async function checkSpeed(scope, { setup, device, mbit = CARD_MBIT }) {
  const { cables, hosts } = await createHosts(scope);
  await Promise.all(hosts.map((ns, i) => shell(ns, `MAC=02:00:00:00:00:0${i + 1}
    echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore
    ${setup}
    ip address add ${TESTED}.${i + 1}/24 dev ${device}
    ip address add ${RIVAL}.${i + 1}/24 dev rival; ip link set rival up; ip route add default via ${RIVAL}.254`)));
  const [a, b] = await Promise.all(hosts.map((ns) => Firnd.start(scope, { ns, listen: '0.0.0.0:8421' })));
  const copy = async () => b.fetch({ ticket: await a.ticket((await a.addBytes(randomBytes(SIZE))).hash) });
  const received = async (name) => Number(await shell(hosts[1], `cat /sys/class/net/${name}/statistics/rx_bytes`));

  for (const [rivalMbit, subnet, name] of [[mbit - 100, TESTED, device], [mbit + 100, RIVAL, 'rival']]) {
    await shell(cables, `ethtool -s rival speed ${rivalMbit} duplex full`);
    // A real card announces a new speed by a change of its carrier.
    for (const ns of hosts) await ns.ip('link', 'set', 'rival', 'txqueuelen', String(rivalMbit));
    await copy();
    await until(`beside ${rivalMbit} Mbit/s, the data path is on ${name}`, async () =>
      (await b.api('GET', `/peers/${a.id}`)).data_path?.addr === `${subnet}.1:8421`);
    await until(`a file crosses ${name}`, async () => {
      const before = await received(name);
      await copy();
      return await received(name) - before > SIZE;
    });
  }
}

// Networks of the test's own: Linux network namespaces, joined by cables, each
// with a system bus and an avahi-daemon of its own when asked.
//
//     import { netnsMissing, Netns } from './lib/netns.mjs';
//
//     test('...', { skip: netnsMissing({ avahi: true }) }, async (t) => {
//       const [a, b] = await Netns.pair(t);          // 10.77.0.1, 10.77.0.2
//       await a.startBus();
//       await a.startAvahi();                        // ready when this returns
//       const { stdout } = await a.run('avahi-browse', ['-rpt', '_x._udp']);
//       const child = a.spawn(program, args);        // ended with the test
//     });
//
// Making them
//
//     netnsMissing({ avahi, nft, tcpdump }) false, or the reason why none can be
//                                 made, as `skip` wants it. `avahi`, `nft`,
//                                 `tcpdump`: also their programs
//     Netns.create(t, label)      one without a cable; only its own loopback
//     Netns.pair(t)               two, joined by one cable
//     Netns.lan(t, n)             n, at one switch (a bridge in one more)
//     Netns.localSwitch(t)        a switch at which this process is a host too
//     Netns.cable(a, b, options)  one more cable between two
//     Netns.wan(a, b, options)    the same with delay, loss, a rate: the options
//                                 of tests/tools/wan_link.c, whose path is in
//                                 $WAN_LINK, and `mtu`; returns that process
//
//   Namespaces and what runs in them go when the scope `t` ends, at the latest
//   when this process does. Names carry the process id and a number, so tests
//   run side by side.
//
// In a namespace
//
//     ns.name, ns.label           as `ip netns` has it; as create() was told
//     ns.links                    [{ name, address }], the first cable first
//     ns.address                  the IPv4 address at its first cable
//     ns.env                      environment that programs get: its bus
//     ns.command(program, args)   [program, args] that runs it inside, for a
//                                 spawn() elsewhere; give that `ns.env` too
//     ns.spawn(program, args, options)     a ChildProcess, as child_process has
//     ns.run(program, args, options)       to its end: { code, stdout, stderr }
//     ns.ip(...words)             `ip` inside; an error when it fails
//     ns.setLink(name, 'down')    pull a cable, and plug it in again ('up')
//     ns.addAddress(name, '10.77.0.9/24'), ns.removeAddress(...)
//     ns.capture()                from now on all packets at its cables are read:
//                                 a function that gives their bytes so far
//     ns.reach('127.0.0.1:80')    an "ip:port" of this process's own loopback
//                                 that leads to that address inside; without
//                                 one, to the same "ip:port" inside
//
//   What spawn() starts is ended with SIGKILL at the end of the scope, unless
//   it has ended.
//
// Bus and Avahi
//
//     ns.startBus()               its socket is what ns.env names
//     ns.killBus()
//     ns.startAvahi()             after startBus()
//     ns.stopAvahi()              as an operator would: says good-bye
//     ns.killAvahi()              as a crash would: SIGKILL
//     ns.pauseAvahi(), ns.resumeAvahi()    it hangs, and goes on
//
//   Without startBus(), `ns.env` names a socket that nobody listens on: the
//   machine's own bus is never used.

import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createConnection, createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { lacking } from './installed.mjs';
import { guard, tempDir } from './scope.mjs';
import { STEP_MS, within } from './wait.mjs';

const execFileAsync = promisify(execFile);

const LOG_KEPT = 64 * 1024;
const NETWORK = '10.77'; // each cable of a test is one /24 of it
const LOCAL_NETWORK = '10.78'; // the same for each local switch

// Programs for administrators are not in the path of every user.
const PATH = `${process.env.PATH ?? ''}:/usr/sbin:/sbin:/usr/local/sbin`;

// Names of namespaces that are removed when this process ends.
const existing = new Set();
let made = 0;
let switches = 0;

process.on('exit', () => {
  for (const name of existing) deleteNamespace(name);
});

function deleteNamespace(name) {
  try {
    execFileSync('ip', ['netns', 'delete', name],
      { env: { ...process.env, PATH }, stdio: 'ignore' });
  } catch {
    // it is not there any more
  }
  existing.delete(name);
}

async function ip(...words) {
  await execFileAsync('ip', words, { env: { ...process.env, PATH } });
}

/** Why no namespaces can be made here, false when they can. */
export function netnsMissing({ avahi = false, nft = false, tcpdump = false } = {}) {
  const programs = ['ip', ...(avahi ? ['dbus-daemon', 'avahi-daemon'] : []),
    ...(nft ? ['nft'] : []), ...(tcpdump ? ['tcpdump'] : [])];
  const reason = lacking(...programs);
  if (reason) return reason;
  if (process.getuid() !== 0) return 'network namespaces need root';
  const name = `firn-${process.pid}-probe`;
  try {
    execFileSync('ip', ['netns', 'add', name],
      { env: { ...process.env, PATH }, stdio: 'pipe' });
    execFileSync('ip', ['netns', 'exec', name, 'ip', 'link', 'set', 'lo', 'up'],
      { env: { ...process.env, PATH }, stdio: 'pipe' });
    return false;
  } catch (e) {
    return `no network namespaces here: ${String(e.stderr).trim()}`;
  } finally {
    deleteNamespace(name);
  }
}

// Every program may do anything on this bus: only those of the test use it.
const busConfig = (socket) => `<busconfig>
  <type>system</type>
  <listen>unix:path=${socket}</listen>
  <auth>EXTERNAL</auth>
  <policy context="default">
    <allow own="*"/>
    <allow send_destination="*" eavesdrop="true"/>
    <allow receive_sender="*" eavesdrop="true"/>
    <allow user="*"/>
  </policy>
</busconfig>
`;

const avahiConfig = (hostName) => `[server]
host-name=${hostName}
use-ipv4=yes
use-ipv6=yes
ratelimit-interval-usec=1000000
ratelimit-burst=1000
[wide-area]
enable-wide-area=no
[publish]
publish-hinfo=no
publish-workstation=no
[reflector]
[rlimits]
`;

// Runs inside: takes connections at a socket file, which all namespaces see,
// and passes each on to the address.
const RELAY = `
const net = require('node:net');
const [file, host, port] = process.argv.slice(1);
net.createServer({ allowHalfOpen: true }, (from) => {
  const to = net.connect({ host, port: Number(port), allowHalfOpen: true });
  from.on('error', () => to.destroy()).on('close', () => to.destroy());
  to.on('error', () => from.destroy()).on('close', () => from.destroy());
  from.pipe(to);
  to.pipe(from);
}).listen(file, () => console.log('ready'));
`;

/** Resolves when the child says `text`, fails when it ends before. */
function says(child, stream, text, what) {
  let log = '';
  return within(STEP_MS, `${what} is ready`, new Promise((resolve, reject) => {
    stream.on('data', (d) => {
      log = (log + d).slice(-LOG_KEPT);
      if (log.includes(text)) resolve();
    });
    child.once('error', reject);
    child.once('exit', (code, signal) => {
      reject(new Error(`${what} ended (${code ?? signal})\n${log}`));
    });
  }));
}

async function end(child, signal) {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill(signal);
  await within(STEP_MS, `${child.spawnfile} ends`, ended);
}

/**
 * @param {string} path a Unix socket, which all namespaces see
 * @returns {Promise<string>} an "ip:port" of this process's loopback that leads to the socket
 */
export async function reachSocket(scope, path) {
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (from) => {
    const to = createConnection({ path, allowHalfOpen: true });
    from.on('error', () => to.destroy()).on('close', () => to.destroy());
    to.on('error', () => from.destroy()).on('close', () => from.destroySoon());
    from.pipe(to);
    to.pipe(from);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  scope.after(() => server.close());
  return `127.0.0.1:${server.address().port}`;
}

export class Netns {
  #scope;
  #dir;
  #bus;
  #avahi;
  #relays = 0;

  static async create(scope, label = 'ns') {
    const ns = new Netns();
    made += 1;
    ns.label = label;
    ns.name = `firn-${process.pid}-${made}-${label}`;
    ns.links = [];
    ns.#scope = scope;
    // In /tmp, as names of sockets must be short.
    ns.#dir = tempDir(scope, '/tmp');
    await ip('netns', 'add', ns.name);
    existing.add(ns.name);
    scope.after(() => deleteNamespace(ns.name));
    await ns.ip('link', 'set', 'lo', 'up');
    // IPv6 addresses can be used at once, without duplicate address detection.
    await ns.#sysctl('net/ipv6/conf/default/accept_dad', 0);
    await ns.#sysctl('net/ipv6/conf/all/accept_dad', 0);
    // reach() needs a port that the system chose outside to be free inside as well. The system
    // therefore chooses the ports inside from below its default range, which starts at 32768.
    await ns.#sysctl('net/ipv4/ip_local_port_range', '16384 32767');
    return ns;
  }

  /** Two, joined by a cable: `labels` name them. */
  static async pair(scope, labels = ['a', 'b']) {
    const both = [];
    for (const label of labels) both.push(await Netns.create(scope, label));
    await Netns.cable(both[0], both[1]);
    return both;
  }

  /** `count` of them at one switch. The switch is a namespace too, without an
   * address: the array's property `bridge`, to shape or cut links there. */
  static async lan(scope, count) {
    const bridge = await Netns.create(scope, 'bridge');
    await bridge.ip('link', 'add', 'br0', 'type', 'bridge');
    await bridge.ip('link', 'set', 'br0', 'up');
    const all = [];
    for (let i = 1; i <= count; i++) {
      const ns = await Netns.create(scope, `n${i}`);
      await ns.#plug(bridge, `eth${ns.links.length}`, `port${i}`);
      await bridge.ip('link', 'set', `port${i}`, 'master', 'br0', 'up');
      await ns.#attach(`eth${ns.links.length}`, `${NETWORK}.0.${i}/24`);
      all.push(ns);
    }
    all.bridge = bridge;
    return all;
  }

  /**
   * A switch in this process's own namespace, which must be that of tests/node/isolated. Each switch
   * has its own subnet.
   * @returns {Promise<{address: string, addHost(label: string): Promise<Netns>}>} `address` is this process's
   */
  static async localSwitch(scope) {
    const number = ++switches;
    const [bridge, subnet] = [`switch${number}`, `${LOCAL_NETWORK}.${number}`];
    const address = `${subnet}.254`;
    let ports = 0;
    // Without a MAC address of its own, a bridge changes it when a port is added.
    await ip('link', 'add', bridge, 'address', `02:00:00:00:00:${number.toString(16)}`, 'type', 'bridge');
    // A link-local address appears seconds later, and Chromium then aborts its requests with ERR_NETWORK_CHANGED.
    async function start(name) {
      await ip('link', 'set', name, 'addrgenmode', 'none');
      await ip('link', 'set', name, 'up');
    }
    scope.after(() => ip('link', 'delete', bridge));
    await start(bridge);
    await ip('address', 'add', `${address}/24`, 'dev', bridge);
    async function addHost(label) {
      const port = ++ports;
      const ns = await Netns.create(scope, label);
      await ip('link', 'add', `${bridge}p${port}`, 'master', bridge, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', ns.name);
      await start(`${bridge}p${port}`);
      await ns.#attach('eth0', `${subnet}.${port}/24`);
      return ns;
    }
    return { address, addHost };
  }

  /** One more cable: eth0, eth1, ... at each end. `subnet` 0 to 255 is that
   * of the addresses <network>.<subnet>.1 and .2. */
  static async cable(a, b, { network = NETWORK, subnet = 0 } = {}) {
    const [atA, atB] = [a, b].map((ns) => `eth${ns.links.length}`);
    await a.#plug(b, atA, atB);
    await a.#attach(atA, `${network}.${subnet}.1/24`);
    await b.#attach(atB, `${network}.${subnet}.2/24`);
  }

  static async wan(a, b, { network = NETWORK, subnet = 0, mtu = 1500, ...link } = {}) {
    if (!process.env.WAN_LINK) throw new Error('WAN_LINK must name the tool');
    const ends = [a, b].map((ns) => `eth${ns.links.length}`);
    const child = guard(spawn(process.env.WAN_LINK,
      [...Object.entries(link).map(([name, value]) => `--${name}=${value}`),
        `${a.name}:${ends[0]}`, `${b.name}:${ends[1]}`],
      { stdio: ['ignore', 'pipe', 'inherit'] }));
    a.#scope.after(() => end(child, 'SIGKILL'));
    await says(child, child.stdout, 'ready', 'link');
    for (const [i, ns] of [a, b].entries()) {
      // The queue of the device must not lose what the link would carry.
      await ns.ip('link', 'set', ends[i], 'mtu', mtu, 'txqueuelen', 10000);
      await ns.#attach(ends[i], `${network}.${subnet}.${i + 1}/24`);
    }
    return child;
  }

  async #plug(other, mine, theirs) {
    await this.ip('link', 'add', mine, 'type', 'veth',
      'peer', 'name', theirs, 'netns', other.name);
  }

  async #attach(name, address) {
    this.links.push({ name, address: address.split('/')[0] });
    await this.addAddress(name, address);
    await this.setLink(name, 'up');
  }

  async #sysctl(path, value) {
    const command = `if [ -w /proc/sys/${path} ]; then
      echo ${value} > /proc/sys/${path}; fi`;
    const { code, stderr } = await this.run('sh', ['-c', command]);
    if (code !== 0) throw new Error(`sysctl ${path}: ${stderr}`);
  }

  get address() {
    return this.links[0]?.address;
  }

  get env() {
    return { DBUS_SYSTEM_BUS_ADDRESS: `unix:path=${this.#dir}/bus` };
  }

  command(program, args = []) {
    return ['ip', ['netns', 'exec', this.name, program, ...args]];
  }

  /** Like command(), but the program shares this process's mounts. */
  enter(program, args = []) {
    return ['nsenter', [`--net=/run/netns/${this.name}`, program, ...args]];
  }

  spawn(program, args = [], options = {}) {
    const env = { ...process.env, PATH, ...this.env, ...options.env };
    const child = guard(spawn(...this.command(program, args),
      { stdio: ['ignore', 'pipe', 'pipe'], ...options, env }));
    child.on('error', () => {}); // whoever waits for it has heard
    this.#scope.after(() => end(child, 'SIGKILL'));
    return child;
  }

  async run(program, args = [], options = {}) {
    const child = this.spawn(program, args, options);
    const all = async (stream) =>
      String(Buffer.concat(await stream.toArray()));
    const [stdout, stderr] = [all(child.stdout), all(child.stderr)];
    const [code] = await within(STEP_MS, `${program} ends`,
      once(child, 'close'));
    return { code, stdout: await stdout, stderr: await stderr };
  }

  async ip(...words) {
    await ip('-netns', this.name, ...words);
  }

  setLink(name, state) {
    return this.ip('link', 'set', name, state);
  }

  addAddress(name, address) {
    return this.ip('address', 'add', address, 'dev', name);
  }

  removeAddress(name, address) {
    return this.ip('address', 'delete', address, 'dev', name);
  }

  async capture() {
    const file = join(this.#dir, 'capture');
    const child = this.spawn('tcpdump',
      ['-i', 'any', '-s', '0', '-B', '65536', '-Z', 'root', '-U', '-w', file]);
    await says(child, child.stderr, 'listening on', 'tcpdump');
    return () => readFileSync(file);
  }

  async reach(address) {
    this.#relays += 1;
    const file = join(this.#dir, `relay-${this.#relays}`);
    const outside = await reachSocket(this.#scope, file);
    const inside = address ?? outside;
    const colon = inside.lastIndexOf(':');
    const host = inside.slice(0, colon).replace(/^\[|\]$/g, '');
    const relay = this.spawn(process.execPath,
      ['-e', RELAY, file, host, inside.slice(colon + 1)]);
    await says(relay, relay.stdout, 'ready', 'relay');
    return outside;
  }

  async startBus() {
    const config = join(this.#dir, 'bus.conf');
    rmSync(join(this.#dir, 'bus'), { force: true });
    writeFileSync(config, busConfig(join(this.#dir, 'bus')));
    this.#bus = this.spawn('dbus-daemon',
      [`--config-file=${config}`, '--nofork', '--nopidfile', '--nosyslog',
        '--print-address=1']);
    await says(this.#bus, this.#bus.stdout, 'unix:path=', 'dbus-daemon');
  }

  killBus() {
    return end(this.#bus, 'SIGKILL');
  }

  /** It keeps a socket and its process id at fixed places in /run, so it gets
   * a /run of its own; `ip netns exec` has made mounts private already. */
  async startAvahi() {
    const config = join(this.#dir, 'avahi.conf');
    writeFileSync(config, avahiConfig(this.label));
    this.#avahi = this.spawn('sh', ['-c',
      'mount -t tmpfs tmpfs /run && exec avahi-daemon -f "$1" ' +
      '--no-drop-root --no-chroot --no-rlimits --no-proc-title',
      'sh', config]);
    this.#avahi.stdout.resume();
    await says(this.#avahi, this.#avahi.stderr, 'startup complete',
      'avahi-daemon');
  }

  stopAvahi() {
    return end(this.#avahi, 'SIGTERM');
  }

  killAvahi() {
    return end(this.#avahi, 'SIGKILL');
  }

  pauseAvahi() {
    this.#avahi.kill('SIGSTOP');
  }

  resumeAvahi() {
    this.#avahi.kill('SIGCONT');
  }
}

// A small internet of network namespaces, without a route out: servers, reachable hosts, and homes
// behind NAT routers. Tests need `skip: netnsMissing({ nft: true })`.
//
//     const internet = await Internet.create(t);
//     const relay = await IrohRelay.start(t, internet.servers);
//     const ns = await internet.host('a', { nat: 'port-restricted' });
//     const a = await startNode(t, { ns, env: relay.env, args: [`--relay.iroh=${relay.tlsUrl}`] });

import assert from 'node:assert/strict';

import { Netns } from './netns.mjs';

// Reserved for tests (RFC 2544), and not private, so that nodes treat the addresses as public.
const PUBLIC = '198.18';

const forward = (ns) => ns.run('sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);

// Kinds of NAT: the inbound packets allowed after a node has sent one. `inside` is the node's
// address. All but the symmetric NAT keep source ports; the first two expect port 8421.
const rulesOf = (out, ...rules) => ['add table ip n',
  'add chain ip n in { type filter hook input priority 0; }',
  'add rule ip n in iifname eth0 ct state new drop',
  'add chain ip n post { type nat hook postrouting priority 100; }',
  'add chain ip n pre { type nat hook prerouting priority -100; }',
  ...rules, `add rule ip n post oifname eth0 ${out}`].join('; ');
const nats = {
  'full cone': (inside) => rulesOf('masquerade',
    `add rule ip n pre iifname eth0 udp dport 8421 dnat to ${inside}`),
  'address-restricted': (inside) => rulesOf('masquerade',
    'add set ip n seen { type ipv4_addr; flags dynamic,timeout; timeout 60s; }',
    'add chain ip n out { type filter hook postrouting priority 0; }',
    'add rule ip n out oifname eth0 update @seen { ip daddr }',
    `add rule ip n pre iifname eth0 ip saddr @seen udp dport 8421 dnat to ${inside}`),
  'port-restricted': () => rulesOf('masquerade'),
  symmetric: () => rulesOf('masquerade fully-random'),
};

/** Blocks UDP in both directions, as many office firewalls do. */
export const blockUdp = (ns) => ns.run('nft', ['add table inet office; ' +
  ['input', 'output'].map((hook) => `add chain inet office ${hook} ` +
    `{ type filter hook ${hook} priority 0; }; ` +
    `add rule inet office ${hook} meta l4proto udp ${hook === 'input' ? 'iifname' : 'oifname'} != lo drop; `).join('')]);

export class Internet {
  #scope;
  #hosts = 0;

  /** The namespace that routes between the hosts. */
  world;
  /** { ns, host }: the namespace and the address for servers that every host can reach. */
  servers;

  static async create(scope) {
    const internet = new Internet();
    const world = await Netns.create(scope, 'world');
    internet.#scope = scope;
    internet.world = world;
    internet.servers = { ns: world, host: `${PUBLIC}.0.1` };
    await forward(world);
    await world.addAddress('lo', `${internet.servers.host}/32`);
    return internet;
  }

  /** Add a host, and return its namespace. The Nth host has the `publicAddress` 198.18.N.2.
   * `nat`: a key of `nats`; the address then belongs to the namespace's `router`. `udp`: false blocks
   * UDP. `link`: options of Netns.wan() for the uplink. */
  async host(name, { nat, udp = true, link } = {}) {
    const subnet = ++this.#hosts;
    const host = await Netns.create(this.#scope, name);
    const edge = nat ? await Netns.create(this.#scope, `nat-${name}`) : host;
    await (link ? Netns.wan : Netns.cable)(this.world, edge, { network: PUBLIC, subnet, ...link });
    await edge.ip('route', 'add', 'default', 'via', `${PUBLIC}.${subnet}.1`);
    host.publicAddress = edge.address;
    if (nat) {
      host.router = edge;
      await forward(edge);
      await Netns.cable(edge, host, { subnet });
      await host.ip('route', 'add', 'default', 'via', edge.links[1].address);
      const { code, stderr } = await edge.run('nft', [nats[nat](host.address)]);
      assert.equal(code, 0, stderr);
    }
    if (!udp) await blockUdp(host);
    return host;
  }
}

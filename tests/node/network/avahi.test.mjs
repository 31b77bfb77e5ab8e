// Nodes find each other by Avahi, with a real avahi-daemon and bus in each network
// namespace, also after one of these stops.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Discover } from '../lib/discover.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { record, timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing({ avahi: true });
const FOUND = 'node or daemon is found, ms';
const WITHDRAWN = 'node is withdrawn, ms';

async function withAvahi(ns) {
  await ns.startBus();
  await ns.startAvahi();
  return ns;
}

async function pair(t) {
  const both = await Netns.pair(t);
  await Promise.all(both.map(withAvahi));
  return both;
}

let seeds = 0;
async function discover(ns, options = {}) {
  seeds += 1;
  const d = await Discover.start(ns,
    { seed: seeds, name: `node-${ns.label}`, sources: ['mdns'], ...options });
  return d;
}

/** Both ends, announced and found. */
async function foundPair(t) {
  const [a, b] = await pair(t);
  const [da, db] = await Promise.all([discover(a), discover(b)]);
  da.announce(`${a.address}:8421`);
  db.announce(`${b.address}:8422`);
  await Promise.all([da.seen('mdns', db.id), db.seen('mdns', da.id)]);
  return { a, b, da, db };
}

test('two nodes find each other', { skip: skip || lacking('avahi-browse') }, async (t) => {
  const [a, b] = await pair(t);
  const [da, db] = await Promise.all([discover(a), discover(b)]);
  da.announce(`${a.address}:8421`, '192.0.2.7:9000');
  db.announce(`${b.address}:8422`);
  const [ofB, ofA] = await timed(FOUND, () => Promise.all([
    da.seen('mdns', db.id), db.seen('mdns', da.id)]));

  assert.equal(ofA.name, 'node-a');
  assert.equal(ofB.name, 'node-b');
  assert.match(ofA.version, /^\d+\.\d+/);
  assert.ok(ofA.addrs.includes(`${a.address}:8421`), ofA.addrs);
  assert.ok(ofA.addrs.includes('192.0.2.7:9000'), ofA.addrs);
  // One node however it was heard: the link-local address too, with our zone.
  await until('both protocols have been heard', () => db.node('mdns', da.id)
    .addrs.some((addr) => /^\[fe80:.*%eth0\]:8421$/.test(addr)));
  assert.equal(db.all('mdns').length, 1, 'itself is not among them');
  assert.ok((await da.state('mdns', 'running')).announced);

  const { stdout } = await a.run('avahi-browse', ['-rpt', '_firn._udp']);
  for (const [d, name, port] of [[da, 'a', 8421], [db, 'b', 8422]]) {
    const label = `node-${name}-${d.id.slice(0, 10)}`;
    const entry = stdout.split('\n').find((line) =>
      line.startsWith('=;eth0;IPv4;') && line.includes(`;${label};`));
    assert.ok(entry, stdout);
    assert.ok(entry.includes(`;${port};`), entry);
    assert.ok(entry.includes(`"id=${d.id}"`), entry);
    assert.ok(entry.includes(`"name=node-${name}"`), entry);
  }
});

test('addresses that change are told; none is withdrawn', { skip },
  async (t) => {
    const { a, da, db } = await foundPair(t);
    const has = (addr) => db.node('mdns', da.id)?.addrs.includes(addr);
    da.announce(`${a.address}:8421`, '192.0.2.9:8421');
    await until('the new address is seen', () => has('192.0.2.9:8421'));
    da.announce(`${a.address}:9999`);
    await until('the new port is seen', () =>
      has(`${a.address}:9999`) && !has(`${a.address}:8421`));
    da.announce();
    await timed(WITHDRAWN, () => db.lost('mdns', da.id));
    await until('it says so', () => !da.status('mdns').announced);
    assert.equal(da.status('mdns').state, 'running');
    da.announce(`${a.address}:8421`);
    await timed(FOUND, () => db.seen('mdns', da.id));
  });

test('a node on loopback tells nobody', { skip }, async (t) => {
  const [a, b] = await pair(t);
  const [da, db] = await Promise.all([discover(a), discover(b)]);
  da.announce('127.0.0.1:8421');
  db.announce(`${b.address}:8422`);
  await da.seen('mdns', db.id);
  assert.equal(da.status('mdns').announced, false);
  assert.equal(db.all('mdns').length, 0);
});

test('a node that stops is withdrawn', { skip }, async (t) => {
  const { da, db } = await foundPair(t);
  assert.equal(await da.stop(), 0);
  await timed(WITHDRAWN, () => db.lost('mdns', da.id));
});

test('a node that is killed is withdrawn by its daemon', { skip },
  async (t) => {
    const { da, db } = await foundPair(t);
    process.kill(da.pid, 'SIGKILL');
    await timed(WITHDRAWN, () => db.lost('mdns', da.id));
  });

test('a daemon that is killed and started again', { skip }, async (t) => {
  const { a, da, db } = await foundPair(t);
  await a.killAvahi();
  const failed = await da.state('mdns', 'failed');
  assert.match(failed.error, /avahi-daemon is not running; install and start/);
  assert.ok(failed.faults.no_daemon > 0);
  assert.equal(failed.announced, false);
  await da.lost('mdns', db.id);

  await a.startAvahi();
  await timed(FOUND, () => da.state('mdns', 'running'));
  await timed(FOUND, () => da.seen('mdns', db.id));
  await until('it is announced again', () => da.status('mdns').announced);
  await timed(FOUND, () => db.seen('mdns', da.id));
});

test('a bus that is killed and started again', { skip }, async (t) => {
  const { a, da, db } = await foundPair(t);
  await a.killBus();
  const failed = await da.state('mdns', 'failed');
  assert.ok(failed.error.includes('discovery.mdns.enabled=false'));
  await a.stopAvahi(); // it ends, or waits, without its bus
  await a.startBus();
  await a.startAvahi();
  await da.seen('mdns', db.id);
  await db.seen('mdns', da.id);
});

test('without Avahi a node is healthy and quiet, and uses it once it appears', { skip }, async (t) => {
  const ns = await Netns.create(t, 'alone');
  const node = await Firnd.start(t, { ns, discovery: ['mdns'] });
  const mdns = async () =>
    (await node.api('GET', '/discovery')).sources.find((s) => s.name === 'mdns');
  await until('it waits for Avahi', async () => (await mdns()).state === 'off');
  assert.doesNotMatch(String((await node.call('GET', '/readyz?verbose')).body), /^\[[!-]\]/m);
  assert.match((await node.cli(['doctor'])).out, /^ok\s+mdns\s.*optional/m);

  await withAvahi(ns);
  const running = await until('it uses Avahi', async () => {
    const source = await mdns();
    return source.state === 'running' && source;
  });
  assert.equal(running.faults.no_daemon, 0);
  assert.equal((await node.api('GET', '/diag/errors')).total, 0);
  await node.untilLogged(/avahi/i);
  assert.equal(node.log.match(/avahi/gi).length, 1, node.log);
});

test('a daemon that comes late is noticed', { skip }, async (t) => {
  const ns = await Netns.create(t, 'late');
  await ns.startBus();
  const d = await discover(ns);
  await until('it waits for Avahi', () => d.status('mdns')?.state === 'off');
  await ns.startAvahi();
  assert.ok(!(await timed(FOUND, () => d.state('mdns', 'running'))).faults.no_daemon);
});

test('a daemon that hangs does not hold up the loop', { skip }, async (t) => {
  const { a, da } = await foundPair(t);
  a.pauseAvahi();
  da.announce(`${a.address}:7777`); // a call that is not answered
  const failed = await da.state('mdns', 'failed');
  assert.match(failed.error, /avahi-daemon does not respond/);
  // Both return while the daemon is still suspended.
  record('turn of the loop beside a hanging daemon, ms', await da.tick());
  assert.equal(await timed('stop beside a hanging daemon, ms', () => da.stop()), 0);
  a.resumeAvahi();
});

test('one name for two nodes: one of them takes another', { skip: skip || lacking('avahi-browse') },
  async (t) => {
    const [a, b] = await pair(t);
    const same = { seed: 200, name: 'twin' };
    const [da, db] = [await discover(a, same), await discover(b, same)];
    da.announce(`${a.address}:8421`);
    db.announce(`${b.address}:8422`);
    const hit = await until('one gives way', () => [da, db].find((d) =>
      d.hasFaults('mdns', 'collision')));
    assert.match(hit.status('mdns').error, /copy of this node's/);
    await until('both are out', async () => {
      const { stdout } = await a.run('avahi-browse', ['-pt', '_firn._udp']);
      const names = stdout.split('\n').filter((line) =>
        line.startsWith('+;eth0;IPv4;')).map((line) => line.split(';')[3]);
      return new Set(names).size === 2;
    });
  });

test('what others write is checked', { skip: skip || lacking('avahi-publish') }, async (t) => {
  const [a, b] = await pair(t);
  const d = await discover(a);
  const id = 'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6';
  const publish = (name, ...txt) => b.spawn('avahi-publish',
    ['-s', name, '_firn._udp', '8500', ...txt]);
  publish('no id', 'v=1');
  publish('not hex', `id=${'zz'.repeat(32)}`);
  publish('not a key', `id=${'00'.repeat(32)}`);
  publish('hostile', `id=${id}`, 'name=\u001b[31mred\u001b[0m',
    'addr=127.0.0.1:22', 'addr=0.0.0.0:1', 'addr=224.0.0.1:5', 'addr=nonsense',
    'addr=[fe80::1]:7', 'addr=192.0.2.5:0', 'addr=192.0.2.5:8500',
    'unknown=thing', 'flag');
  const node = await d.seen('mdns', id);
  assert.ok(!node.name.includes('\u001b'));
  assert.ok(node.addrs.includes('192.0.2.5:8500'), node.addrs);
  for (const addr of node.addrs) {
    assert.match(addr, /^(192\.0\.2\.5|10\.77\.0\.2|\[fe80::.*%eth0\]):8500$/);
  }
  await until('the others are counted', () =>
    d.hasFaults('mdns', 'malformed', 4));
  assert.equal(d.all('mdns').length, 1);
  assert.equal(d.status('mdns').state, 'running');
});

test('two cables between two nodes are still one sighting', { skip },
  async (t) => {
    const [a, b] = await Netns.pair(t);
    await Netns.cable(a, b, { subnet: 1 });
    await Promise.all([a, b].map(withAvahi));
    const [da, db] = await Promise.all([discover(a), discover(b)]);
    da.announce(`${a.address}:8421`);
    const isWhole = () => {
      const addrs = db.node('mdns', da.id)?.addrs ?? [];
      return ['10.77.0.1', '10.77.1.1'].every((ip) =>
        addrs.includes(`${ip}:8421`));
    };
    await until('it is seen on both', isWhole);
    assert.equal(db.all('mdns').length, 1);
    await b.setLink('eth1', 'down');
    await until('one is gone', () => !isWhole());
    assert.ok(db.node('mdns', da.id), 'the other is there');
    await da.stop();
    await db.lost('mdns', da.id);
  });

// Malicious members that act as relays.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { join, pathOf, startHosts } from '../lib/cables.mjs';
import { noise, pattern, writeRandom } from '../lib/content.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPrivateKey } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const ANSWERS = ['accepted', 'no_way', 'too_far', 'loop', 'not_allowed', 'busy'];

/** The circuit requests of other nodes, counted by response. */
async function requests(node) {
  const counts = await Promise.all(ANSWERS.map((answer) =>
    node.metric(`firn_relay_requests_total{answer="${answer}"}`)));
  return counts.reduce((sum, n) => sum + n, 0);
}

/** The options of a malicious node, for startHosts(). */
const liar = (name, nodes, env) => ({
  program: process.env.EVIL_NODE,
  env: { EVIL_LINKS: Object.values(nodes).map((node) => node.id).join(), ...env },
});

/** Data directories by name, with keys that give the nodes ascending ids in the order of `names`. */
function dirsInIdOrder(t, names) {
  const hex = (text) => Buffer.from(text, 'base64url').toString('hex');
  const keys = names.map(() => newPrivateKey().export({ format: 'jwk' }))
    .sort((p, q) => hex(p.x) < hex(q.x) ? -1 : 1);
  return Object.fromEntries(names.map((name, i) => {
    const dir = tempDir(t);
    writeFileSync(`${dir}/key`, `${hex(keys[i].d)}\n`, { mode: 0o600 });
    return [name, dir];
  }));
}

const skip = !process.env.EVIL_NODE ? 'EVIL_NODE is not set' : netnsMissing();

test('in a ring of five nodes, one falsely claims links to all others', { skip }, async (t) => {
  const ghost = 'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6';
  const ring = ['a', 'b', 'c', 'd', 'e'];
  const { nodes } = await startHosts(t, ring,
    ring.map((name, i) => [name, ring[(i + 1) % ring.length]]),
    (name, others) => name === 'e' ? liar(name, { ...others, ghost: { id: ghost } }) : {});
  await join(nodes, 'a', [['b', 'a'], ['e', 'a'], ['c', 'b'], ['d', 'c']]);
  const all = Object.values(nodes);
  await until('all are connected', async () => (await Promise.all(all.flatMap((x) =>
    all.filter((y) => y !== x).map((y) => x.isConnectedTo(y.id))))).every(Boolean));
  const { hash } = await nodes.c.addFile(writeRandom(`${tempDir(t)}/file`, 10_000_000));
  for (const name of ['a', 'd', 'e']) await nodes[name].fetch({ hash, peers: [nodes.c.id] });

  const asked = async () =>
    (await Promise.all(all.map(requests))).reduce((sum, n) => sum + n, 0);
  const before = await asked();
  const { status } = await nodes.a.call('POST', '/api/v1/peers',
    { json: { address: `${ghost}@10.77.1.99:8421`, timeout_s: 4 } });
  assert.ok(status >= 500, `${status}`);
  const more = await asked() - before;
  t.diagnostic(`${before} requests in all, ${more} for a node that does not exist`);
  assert.ok(more <= 3 * ring.length, `${more}`);
  for (const node of all) assert.ok(await node.metric('firn_relay_streams') < 10);
});

test('a node that advertises the best path but forwards nothing is bypassed', { skip },
  async (t) => {
    // The topology takes the round-trip time of a link from the end with the lower id.
    const dirs = dirsInIdOrder(t, ['b', 'a', 'c', 'd']);
    const { nodes } = await startHosts(t, ['a', 'c', 'd', 'b'],
      [['a', 'b'], ['b', 'c'], ['a', 'd'], ['d', 'c']],
      (name, others) =>
        ({ dir: dirs[name], ...name === 'b' && liar(name, others, { EVIL_RELAY: 'swallow' }) }));
    const { a, b, c, d } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['d', 'a'], ['c', 'd']]);
    await until('b has told of its links', async () => (await a.topology()).links
      .some(({ from, to, rtt_ms: rtt }) =>
        [from, to].includes(b.id) && [from, to].includes(c.id) && rtt < 0.01));
    await c.stop();
    await until('a has noticed', async () => !await a.isConnectedTo(c.id));
    await c.restart();
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    const { hash } = await c.addBytes(pattern(1_000_000));
    await a.fetch({ hash, peers: [c.id] });
    assert.equal((await a.api('GET', `/peers/${c.id}`)).hops[0].id, d.id);
  });

test('a relaying node that alters bytes delays a transfer but cannot corrupt it', { skip }, async (t) => {
  const { nodes: { a, b, c }, nodes } = await startHosts(t, ['a', 'c', 'b'],
    [['a', 'b'], ['b', 'c']],
    (name, others) => name === 'b' ? liar(name, others, { EVIL_RELAY: 'alter' }) : {});
  await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
  await until('a and c are connected', async () => await a.isConnectedTo(c.id));
  assert.equal((await pathOf(a, c)).kind, 'relay');
  const content = noise(20_000_000);
  const { hash } = await c.addBytes(content);
  const { bytes_fetched: fetched } = await a.fetch({ hash, peers: [c.id] });
  assert.ok(await b.metric('firn_relay_bytes_total') > content.length);
  assert.ok(content.equals(await a.getBytes(hash)));
  t.diagnostic(`${fetched} bytes for ${content.length}`);
});

test('a packet capture on the relaying node reveals no content',
  { skip: skip || netnsMissing({ tcpdump: true }) }, async (t) => {
    // Compression would hide the text even without encryption.
    const { nodes, hosts } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']],
      () => ({ env: { FIRN_TRANSFERS_COMPRESSION: 'off' } }));
    const { a, c } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    const text = 'a line that only the two ends may read\n';
    const clear = 'a datagram that is not encrypted';
    const { hash } = await c.addBytes(Buffer.from(text.repeat(100_000)));
    const captured = await hosts.b.capture();
    await a.fetch({ hash, peers: [c.id] });
    await hosts.a.run('bash', ['-c', `echo "${clear}" > /dev/udp/10.77.1.2/9`]);
    await until('the last datagram is captured', () => captured().includes(clear));
    assert.ok(captured().length > 100_000 * text.length);
    assert.equal(captured().includes(text.slice(0, 16)), false);
  });

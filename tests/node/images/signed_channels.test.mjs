// Signed channels, and the requests that members may forward to a host with trust.publishers.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, admit, startCluster, startNode, untilNodes } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { callKey } from '../lib/kv.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { asOwner } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher, statement } from '../lib/signing.mjs';
import { hasReplica } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const trusting = (publisher) => [`--trust.publishers=${publisher.entry('debian')}`];
const ask = (node, method, path, json) => node.call(method, `/api/v1${path}`, { json });
const promote = (node, version, ...flags) => node.succeed(['images', 'promote', `debian:${version}`, 'stable', ...flags]);
const channelsOf = async (node) => (await node.api('GET', '/images?name=debian')).items
  .flatMap((im) => im.channels.map((channel) => `${channel}=${im.version}`)).join(' ');
const serves = (node, channels) => until(`the node lists the channels "${channels}"`, async () =>
  await channelsOf(node) === channels);
const reasonsOf = async (node) => (await node.api('GET', '/trust')).refusals
  .filter((it) => it.channel).map((it) => `${it.channel}: ${it.reason}`).sort().join('\n');
const refuses = (node, pattern) => until(`the refusals match ${pattern}`, async () => pattern.test(await reasonsOf(node)));

/** Add the signed versions 1 to `count` of debian, wait for them on `nodes`, and return their disks. */
async function addVersions(t, nodes, publisher, count) {
  const disks = {};
  for (let version = 1; version <= count; version++) {
    const path = join(tempDir(t), 'disk.img');
    writeFileSync(path, disks[version] = randomBytes(20_000));
    await nodes[0].succeed(['images', 'add', `debian:${version}`, path, '--sign', publisher.file]);
  }
  for (const node of nodes)
    await until('the versions have arrived', async () => (await node.api('GET', '/images')).items.length === count);
  return disks;
}

/** The request that sets the channel as it is now, as any member can record it. */
async function recordChannel(node) {
  const { version, signed_channels: [{ signatures, counter }] } = await node.api('GET', '/images/debian/stable');
  return { version, counter, signature: signatures[0].signature };
}

async function checkReplay(t, ci, member, host) {
  const disks = await addVersions(t, [member, host], ci, 3);
  await promote(member, 1, '--sign', ci.file);
  const replay = await recordChannel(member);
  await promote(member, 2, '--sign', ci.file, '--expires', '30d', '--from', '1');
  await serves(host, 'stable=2');
  assert.equal((await host.api('GET', '/trust')).refused, 0);
  assert.match(await host.output(['images', 'show', 'debian:stable']), /^channel\tstable, signed by ci, expires 2\d+-/m);
  assert.match((await host.terminal(['images', 'ls'])).screen, /debian:2 .* stable by ci /);
  assert.match(await member.output(['images', 'show', 'debian:2']), new RegExp(`stable, signed by ${ci.id} \\(unverified`));

  const rejected = await ask(host, 'PUT', '/images/debian/stable', replay);
  assert.deepEqual([rejected.status, rejected.body.code], [403, 'signature_rejected']);
  await member.api('PUT', '/images/debian/stable', { json: replay });
  await until('the finding blames the counter', async () =>
    (await host.api('GET', '/findings')).items.some((it) => it.code === 'signature_refused' && /older than/.test(it.title)));
  // A new signature would make the replayed version current again.
  await member.fails(['images', 'promote', 'debian:stable', 'prod', '--sign', ci.file], code.failed, /name the version/);
  await member.api('PUT', '/images/debian/4', { json: { version: '1' } });
  const check = async () => {
    await refuses(host, /^4: it is not signed\nstable: its counter \d+ is not above \d+, which this host has already accepted$/);
    await serves(host, 'stable=2');
    assert.deepEqual(await host.api('GET', '/images/debian/stable/content'), disks[2]);
    assert.match(await host.output(['images', 'show', 'debian:stable']), /^refused\ta later move of the channel, because its counter/m);
    await host.fails(['images', 'show', 'debian:4'], code.notFound, /refuses debian:4, because it is not signed/);
  };
  await check();
  await host.stopAndRestart({ samePort: true });
  await check();

  await host.succeed(['images', 'rm', 'debian:4']);
  await refuses(host, /^stable: /);
  const kept = await until('the host can read the channels', async () => {
    const response = await ask(host, 'DELETE', '/images/debian?keep_last=1');
    return response.status === 200 && response.body;
  });
  assert.deepEqual(kept.items.map((it) => [it.deleted, ...it.channels]), [[false, 'stable'], [false, 'stable'], [false]]);

  // A rollback is a new signature.
  await promote(member, 1, '--sign', ci.file);
  await serves(host, 'stable=1');
  await refuses(host, /^$/);

  await promote(member, 3, '--unsigned');
  await refuses(host, /^stable: it is not signed$/);
  assert.equal(await channelsOf(host), 'stable=1');

  // On a node that verifies nothing, unsigned versions and moves displace no signed ones.
  for (const version of ['2.5', '4-rc1'])
    await member.succeed(['images', 'add', `debian:${version}`, '-', '--sign', ci.file], { input: randomBytes(1000) });
  await member.addImage('debian:99', 1000);
  await promote(member, 99, '--unsigned');
  const plan = await member.api('DELETE', '/images/debian?keep_last=1&dry_run=true');
  assert.deepEqual(plan.items.filter((it) => it.version !== '2').map((it) => `${it.version} ${it.reasons}`),
    ['1 channel', '2.5 ', '3 signed,previous', '4-rc1 signed', '99 last,channel']);
  assert.match(await member.output(['images', 'keep', 'debian', '--last', '1']),
    /^debian:2.5\tdeleted.*\ndebian:3\tkept\tone of the last signed versions; the previous version of stable$/m);
  assert.deepEqual(await host.api('GET', '/images/debian/stable/content'), disks[1]);

  // A hint never proposes to sign what another member may have chosen.
  await member.fails(['images', 'promote', 'debian:stable', 'prod', '--sign', ci.file], code.failed, /as in debian:VERSION/);
  await member.fails(['images', 'promote', 'debian', 'prod', '--sign', ci.file], code.usage, /debian:VERSION prod/);
  await member.fails(['images', 'promote', 'debian:99', 'prod', '--sign', ci.file], code.failed, /sign debian:99 --hash HASH/);

  // The counter survives a deletion, but the target does not.
  await member.succeed(['images', 'rm', 'debian:stable']);
  await serves(host, '');
  await member.api('PUT', '/images/debian/stable', { json: replay });
  await refuses(host, /^stable: its counter/);
  assert.equal((await ask(host, 'GET', '/images/debian/stable/content')).status, 404);
}

describe('signed channels', { concurrency: 3 }, () => {
  test('consumers that have missed a promotion refuse nothing', async (t) => {
    const ci = newPublisher(t);
    const [member] = await startCluster(t, 3);
    const hosts = await Promise.all([1, 2, 3].map(() => startNode(t, { args: trusting(ci) })));
    for (const host of hosts) await admit(member, host, '--consumer');
    await addVersions(t, [member, ...hosts], ci, 4);
    // The catalogue entry races with the keys, so there are several rounds.
    for (const version of [1, 2, 3, 4]) {
      for (const host of hosts) await host.kill9();
      for (let i = 0; i < (version % 2 ? 300 : 10); i++) await callKey(member, 'PUT', 'filler', { body: 'x' });
      await promote(member, version, '--sign', ci.file);
      const revision = await member.metric('firn_keys_revision');
      await Promise.all(hosts.map((host) => host.restart({ samePort: true })));
      for (const host of hosts) {
        await until('the keys have arrived', async () => await host.metric('firn_keys_revision') >= revision);
        await serves(host, `stable=${version}`);
        assert.doesNotMatch(host.log, /refused the channel/);
      }
    }
  });

  test('a host refuses a replayed channel, also after a restart, and says why', async (t) => {
    const ci = newPublisher(t);
    const [member] = await startCluster(t, 1);
    await checkReplay(t, ci, member, await addMember(t, member, { args: trusting(ci) }));
    await until('only the channels, their histories and one signature remain', async () =>
      (await member.api('GET', '/cluster/kv?prefix=firn/', asOwner(member))).items.length === 5);
  });

  test('a host refuses a replayed channel in a cluster without a member list', async (t) => {
    const ci = newPublisher(t);
    const member = await Firnd.start(t, { cluster: 'lab' });
    const host = await Firnd.start(t, { cluster: 'lab', args: trusting(ci) });
    await host.connect(member.peer);
    await checkReplay(t, ci, member, host);
  });

  test('a rollback signs only a version that was a signed target', async (t) => {
    const [ci, other] = [newPublisher(t), newPublisher(t, 'other')];
    const [member] = await startCluster(t, 1);
    const host = await addMember(t, member, { args: trusting(ci) });
    await addVersions(t, [member, host], ci, 3);
    const rollback = (key, ...flags) => ['images', 'rollback', 'debian:stable', '--sign', key.file, ...flags];
    for (const version of [1, 2, 2]) await promote(member, version, '--sign', ci.file);
    await member.fails(['images', 'rollback', 'debian:stable'], code.failed, /Give the key/);
    await member.fails(rollback(other), code.failed, /signed neither by this key/);
    await member.succeed(rollback(ci, '--expires', '30d'));
    await serves(host, 'stable=1');

    await promote(member, 3, '--unsigned');
    await refuses(host, /^stable: it is not signed$/);
    await host.succeed(rollback(ci));
    await refuses(host, /^$/);
    await serves(member, 'stable=1');
    for (const node of [member, host])
      await node.fails(rollback(ci), code.failed, /The move of stable to 3 is signed neither/);

    // A node that verifies nothing remembers a counter from a wrong clock, and a forged one is ignored.
    const { hash } = await member.api('GET', '/images/debian/2');
    const fields = { cluster: await clusterId(host), kind: 'channel', name: 'debian', channel: 'stable', version: '2', hash };
    const signedAt = (counter, key) => ({ json: { version: '2', counter, signature: key.sign({ ...fields, counter }) } });
    const nextYear = Date.now() + 366 * 86_400_000;
    await member.api('PUT', '/images/debian/stable', signedAt(nextYear, ci));
    await serves(host, 'stable=2');
    await member.api('PUT', '/images/debian/stable', signedAt(2 ** 53 - 1, other));
    await member.api('DELETE', '/images/debian/stable');
    await member.stopAndRestart({ samePort: true });
    await promote(member, 3, '--sign', ci.file);
    await serves(host, 'stable=3');
    assert.equal((await recordChannel(member)).counter, nextYear + 1);
  });

  test('a node checks the statement of a request, and a channel expires by itself', async (t) => {
    const [ci, other] = [newPublisher(t), newPublisher(t, 'other')];
    const host = await Firnd.start(t, { args: trusting(ci) });
    await addVersions(t, [host], ci, 2);
    const { hash } = await host.api('GET', '/images/debian/1');
    const fields = { cluster: await clusterId(host), kind: 'channel', name: 'debian', channel: 'stable', version: '1', hash };
    const signed = (more, publisher = ci) => ({ version: '1', ...more, signature: publisher.sign({ ...fields, ...more }) });
    const put = (json, channel = 'stable') => ask(host, 'PUT', `/images/debian/${channel}`, json);

    await host.fails(['images', 'promote', 'debian:1', 'stable', '--unsigned'], code.failed, /not signed/);
    await host.fails(['images', 'promote', 'debian:latest', 'stable', '--sign', ci.file], code.failed, /name the version/);
    assert.equal((await put(signed({ counter: 1 }, other))).body.statement, statement({ ...fields, counter: 1 }));
    for (const [status, body, channel] of [
      [403, { ...signed({ counter: 1 }), version: '2' }], [403, signed({ counter: 1 }), 'testing'],
      [403, signed({ counter: 1, expires: '2001-01-01T00:00:00Z' })], [400, signed({})], [400, { version: '1', counter: 1 }],
      [404, { ...signed({ counter: 1 }), hash: '0'.repeat(64) }], [409, signed({ counter: 1 }), 'latest'],
    ]) assert.equal((await put(body, channel)).status, status, JSON.stringify(body));

    // The client continues a counter that is ahead of its clock.
    const counter = 2 ** 50;
    assert.equal((await put(signed({ counter }))).status, 201);
    assert.equal((await put(signed({ counter }))).status, 200);
    await promote(host, 2, '--sign', ci.file);
    assert.equal((await recordChannel(host)).counter, counter + 1);
    await host.succeed(['images', 'promote', 'debian:stable', 'testing', '--sign', ci.file]);
    await host.succeed(['images', 'rm', 'debian:testing']);

    // Under load, a statement may expire before it arrives.
    let next = counter + 2;
    await until('the node has accepted a short expiry', async () => {
      const expires = new Date(Date.now() + 2000).toISOString().replace(/\.\d+/, '');
      return (await put(signed({ counter: next++, expires }))).body.signed_channels?.[0].expires;
    });
    await refuses(host, /^stable: its signature expired at /);
    assert.equal(await channelsOf(host), '');
    assert.match((await ask(host, 'GET', '/images/debian/stable/content')).body.detail, /expired/);
    const { items } = await host.api('DELETE', '/images/debian?keep_last=1');
    assert.deepEqual(items[0].reasons, ['channel']);

    // The client also continues the counter of a channel that no longer resolves.
    await promote(host, 2, '--sign', ci.file);
    assert.equal(await channelsOf(host), 'stable=2');
  });

  test('an unsigned channel hides neither a version nor latest', async (t) => {
    const ci = newPublisher(t);
    const host = await Firnd.start(t, { args: trusting(ci) });
    await addVersions(t, [host], ci, 2);
    for (const channel of ['2', '3', 'latest'])
      await host.api('PUT', `/docs/image-catalogue/entries/channel/debian/${channel}/`, { body: '{"version":"1"}' });
    await refuses(host, /^2: .*\n3: .*\nlatest: it is not signed$/);
    const path = join(tempDir(t), 'disk.img');
    writeFileSync(path, randomBytes(20_000));
    await host.succeed(['images', 'add', 'debian:3', path, '--sign', ci.file]);
    for (const [word, version] of [['2', '2'], ['3', '3'], ['latest', '3']])
      assert.equal((await host.api('GET', `/images/debian/${word}`)).version, version);
    assert.equal(await channelsOf(host), '');
  });

  test('a refused move keeps neither a deleted version nor its replica', { skip: lacking('sqlite3') }, async (t) => {
    const ci = newPublisher(t);
    const [member] = await startCluster(t, 1);
    const host = await addMember(t, member, { args: trusting(ci) });
    const disks = await addVersions(t, [host, member], ci, 3);
    await promote(host, 1, '--sign', ci.file);
    const moveUnsigned = async (version) => {
      const { hash } = await host.api('GET', `/images/debian/${version}`);
      const image = { ref: `debian:${version}`, hash, bytes: disks[version] };
      assert.ok(await hasReplica(host, image));
      await promote(member, version, '--unsigned');
      const key = 'firn/channels/debian/stable';
      const { status, revision } = await callKey(member, 'GET', key);
      assert.equal(status, 200);
      // A follower acknowledges a write before it applies it, so the host may still lack the key.
      await until('the host has the key', async () =>
        (await callKey(host, 'GET', key, { query: '?consistency=local' })).revision === revision);
      await refuses(host, /^stable: it is not signed$/);
      return image;
    };
    const confirmed = await moveUnsigned(2);
    await host.succeed(['images', 'rm', confirmed.ref]);
    await until('the replica is released', async () => !await hasReplica(host, confirmed));

    const unconfirmed = await moveUnsigned(3);
    await member.stop();
    assert.match((await host.succeed(['images', 'rm', unconfirmed.ref])).err, /cannot reach a majority/);
    await member.restart({ samePort: true });
    await until('the deletion is settled', async () =>
      (await host.api('GET', '/docs/image-catalogue/entries?prefix=removal/')).items.length === 0);
    assert.equal((await ask(host, 'GET', '/images/debian/3')).status, 404);
    assert.equal(await channelsOf(host), 'stable=1');
    await until('the replica is released', async () => !await hasReplica(host, unconfirmed));
  });

  test('a member cannot make a host import a file or examine a path', async (t) => {
    const member = await Firnd.start(t, { cluster: 'lab' });
    const host = await Firnd.start(t, { cluster: 'lab', args: [...trusting(newPublisher(t)), '--import.allowed_hosts=127.0.0.1'] });
    const plain = await Firnd.start(t, { cluster: 'lab' });
    await Promise.all([host, plain].map((node) => member.connect(node.peer)));
    await untilNodes(member, 3);
    const forward = (node, method, path) =>
      member.call(method, `/api/v1/nodes/${node.id}/api/v1${path}`, { ...asOwner(member), json: {} });

    for (const path of ['/imports', '/images/other/1/import', '/overlays']) {
      const { status, body } = await forward(host, 'POST', path);
      assert.equal(status, 403, path);
      assert.match(body.detail, /has trust\.publishers/);
      assert.equal((await ask(host, 'POST', path, {})).status, 400, path);
    }
    assert.equal((await forward(plain, 'POST', '/overlays')).status, 400);
    assert.equal((await forward(host, 'POST', '/storage/prune')).status, 200);
  });
});

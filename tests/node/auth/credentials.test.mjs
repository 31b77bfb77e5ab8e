// The tokens and invitations of all nodes: their list, a user's departure, and renewals.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilNodes } from '../lib/cluster.mjs';
import { PASSWORD } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const DAY_S = 86400;
const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });
const get = (node, path) => node.api('GET', path, bearer(node.ownerToken()));
const accepts = async (node, token) => (await node.call('GET', '/api/v1/images', bearer(token))).status === 200;
const passwd = (node, ...args) => node.succeed(['passwd', '--cluster', ...args], { input: `${PASSWORD}\n` });
const findings = async (node, pattern) => (await get(node, '/findings')).items.filter((it) => pattern.test(it.code));
const daysLeft = ({ expires }) => Math.round((Date.parse(expires) - Date.now()) / 1000 / DAY_S);
const untilListed = (node) => until('all nodes respond', async () => (await get(node, '/credentials')).missing.length === 0);
const logIn = async (node, user) => (await node.api('POST', '/session', { json: { user, password: PASSWORD, machine: 'pc' } })).token;
const create = async (node, token, json) =>
  (await node.api('POST', '/tokens', { ...bearer(token), json: { scopes: ['admin'], ...json } })).token;
const invite = (node, token, json) => node.api('POST', '/cluster/invitations', { ...bearer(token), json });
/** A request with the token itself could be aborted by the revocation. */
const untilRevoked = (node, name) =>
  until(`${name} is revoked`, async () => (await get(node, '/tokens')).items.every((it) => it.name !== name));
const invitationsOn = async (node) => (await get(node, '/cluster/invitations')).items.filter((it) => !it.used_by).map((it) => it.id);

/** A node whose commands run as its owner. */
async function start(t, name, options) {
  const env = {};
  const node = await startNode(t, { name, discovery: ['exchange'], cli: { env }, ...options });
  env.FIRN_DATA_DIR = node.dir;
  await node.untilOwnerToken();
  return node;
}

async function restart(node) {
  rmSync(join(node.dir, 'owner'), { force: true });
  await node.restart({ samePort: true });
  await node.untilOwnerToken();
}

test('the tokens and invitations of a cluster', async (t) => {
  const [a, b, c, host] = await Promise.all(['a', 'b', 'c', 'host'].map((name) => start(t, name)));
  await formCluster([a, b, c]);
  await admit(a, host, '--consumer');
  for (const node of [a, b, c]) await untilNodes(node, 4).then(() => untilListed(node));
  for (const { id } of (await get(a, '/credentials')).items) await a.succeed(['token', 'rm', '--cluster', id]);
  const kept = await b.quiet('token', 'new', 'kept', '--days', '1');
  const list = async () => lines(await a.output(['token', 'ls', '--cluster', '--json']));
  const made = {};

  await t.test('a caller without a login reaches no other node', async () => {
    const { items, missing } = await a.api('GET', '/credentials');
    assert.deepEqual([items, missing.map((it) => it.reason)], [[], Array(3).fill('not_asked')]);
    const [{ id }] = await list();
    assert.equal((await a.call('POST', '/api/v1/credentials/revoke', { json: { id } })).status, 409);
  });

  await t.test('one list has the creators, and the last use on any member', async () => {
    await passwd(a, 'anna', '--role', 'admin');
    made.laptop = await create(b, await logIn(b, 'anna'), { name: 'laptop' });
    made.ci = await create(b, made.laptop, { name: 'ci', cluster: true, expires_s: DAY_S });
    made.spare = await create(c, made.ci, { name: 'spare' });
    await invite(c, made.ci, { reusable: true, consumer: true });
    made.onHost = await host.quiet('token', 'new', 'kept');
    assert.deepEqual((await list()).map((it) => [it.name, it.node_name, it.created_by, it.used !== null]), [
      ['kept', 'b', '(owner)', false], ['anna@pc', 'b', 'anna', true], ['laptop', 'b', 'anna', true],
      ['ci', null, 'anna', true], ['spare', 'c', 'anna', false], ['invitation for consumers', 'c', 'anna', false],
      ['kept', 'host', '(owner)', false]]);
    const table = await a.output(['token', 'ls', '--cluster']);
    assert.match(table, /^\w{64}\tspare\tc\tanna\tnever\tnever\t.*admin$/m);
    for (const hash of readFileSync(join(b.dir, 'tokens'), 'utf8').match(/^\w{64}/gm)) assert.ok(!table.includes(hash));
  });

  await t.test('a member cannot change the tokens of a consumer', async () => {
    await a.fails(['token', 'rm', '--cluster', 'kept'], code.failed, /both the token kept on b .* on host/);
    await a.fails(['token', 'rm', '--cluster', (await list()).at(-1).id], code.failed, /Only host can/);
    assert.ok(await accepts(host, made.onHost));
    assert.match((await host.fails(['token', 'ls', '--cluster'], code.failed, /not included .*on a full member/)).out, /\tkept\t/);
    await host.succeed(['token', 'rm', '--cluster', 'kept']);
  });

  await t.test('a renewal reaches the other members, also one that was offline', async () => {
    const invitation = (await list()).find((it) => it.kind === 'invitation');
    await a.succeed(['token', 'renew', invitation.id.slice(0, 10), '--days', '90']);
    await until('b has the renewal', async () =>
      `${(await get(b, '/cluster/invitations')).items.filter((it) => it.id === invitation.id).map(daysLeft)}` === '90');
    await a.succeed(['token', 'renew', 'kept']);
    await a.succeed(['token', 'renew', 'kept', '--days', '2']);
    assert.equal(daysLeft((await get(b, '/tokens')).items[0]), 365);
    await c.stop();
    await a.fails(['token', 'renew', invitation.id], code.failed, /Only c can/);
    await a.succeed(['token', 'renew', 'ci', '--days', '50']);
    await restart(c);
    await until('c has the renewal', async () => daysLeft((await get(c, '/tokens')).items.find((it) => it.cluster)) === 50);
  });

  const backup = tempDir(t);
  const FILES = ['cluster-access', 'tokens', 'token-creators'];
  const names = async () => (await list()).map((it) => it.name);

  await t.test('a new password and a refusal at the terminal revoke nothing', async () => {
    await a.succeed(['passwd', 'anna', '--cluster'], { input: 'another password\n' });
    const { code: exit, screen } = await a.terminal(['user', 'rm', 'anna'], { input: 'n\n' });
    assert.match(screen,
      /Removing anna revokes.*token laptop on b.*token ci of the cluster.*token spare on c.*invitation for consumers.*anna was not removed/s);
    assert.notEqual(exit, 0);
    assert.deepEqual(await names(), ['kept', 'laptop', 'ci', 'spare', 'invitation for consumers']);
  });

  await t.test('a departure revokes all that the user created, also on an offline member', async () => {
    await c.stop();
    for (const name of FILES) cpSync(join(c.dir, name), join(backup, name));
    await passwd(a, 'anna');
    assert.match((await a.succeed(['user', 'rm', 'anna'])).err,
      /Revoked the token laptop on b.*token ci of the cluster.*invitation for consumers.*not confirmed on c/s);
    assert.deepEqual([await accepts(b, made.laptop), await accepts(b, made.ci), await accepts(b, kept)], [false, false, true]);
    await until('b knows no invitation', async () => (await invitationsOn(b)).length === 0);
    await a.fails(['user', 'rm', 'anna', '--revoke'], code.failed, /tokens of c .*may remain valid/s);

    // Until c learns of the removal, the token works there.
    await Promise.all([a.kill9(), b.kill9()]);
    await restart(c);
    const late = await create(c, made.spare, { name: 'late' });
    await invite(c, late, { reusable: true });
    await Promise.all([restart(a), restart(b)]);
    await untilRevoked(c, 'late');
    for (const token of [late, made.spare, made.ci]) assert.equal(await accepts(c, token), false);
    assert.equal(await accepts(b, made.laptop), false);
    await untilListed(a);
    await until('only the token of the owner is left', async () => `${await names()}` === 'kept');
    await a.fails(['user', 'rm', 'anna', '--revoke'], code.notFound, /anna/);
  });

  await t.test('a restored member revokes the tokens of a removed user, but not those of her namesake', async () => {
    await c.stop();
    for (const name of FILES) cpSync(join(backup, name), join(c.dir, name));
    await passwd(a, 'anna', '--role', 'admin');
    const fresh = await create(a, await logIn(a, 'anna'), { name: 'fresh', cluster: true });
    const { id } = await invite(a, fresh, { reusable: true });
    await restart(c);
    await until('c accepts the new token', () => accepts(c, fresh));
    await untilRevoked(c, 'spare');
    const local = await create(c, fresh, { name: 'local' });
    await c.kill9();
    await restart(c);
    await untilListed(a);
    await a.succeed(['passwd', 'anna', '--cluster'], { input: 'another password\n' });
    assert.deepEqual([await accepts(c, local), await accepts(a, fresh), await invitationsOn(c)], [true, true, [id]]);
    await b.api('DELETE', '/users/anna', bearer(fresh));
    assert.deepEqual(await names(), ['kept']);
  });

  await t.test('the removal of a local user spares the namesake on another member', async () => {
    const of = {};
    for (const [name, node] of Object.entries({ a, b })) {
      await node.succeed(['passwd', 'ben', '--role', 'admin'], { input: `${PASSWORD}\n` });
      const local = await create(node, await logIn(node, 'ben'), { name: `local-${name}` });
      of[name] = { local, shared: await create(node, local, { name: `shared-${name}`, cluster: true }),
        invitation: (await invite(node, local, {})).id };
    }
    await a.kill9();
    await restart(a);
    for (const node of [a, b]) await untilListed(node);
    const { code: exit, screen } = await a.terminal(['user', 'rm', 'ben'], { input: 'y\n' });
    assert.equal(exit, 0, screen);
    assert.match(screen, /invitations:\s+token local-a on a \S+\s+token shared-a of the cluster \S+\s+invitation for one member on a \S+\s+Continue/);
    assert.match(screen, /local-b on b \S+ stays valid.*shared-b.*stays valid.*on b \S+ stays valid.*--revoke ben/s);
    assert.deepEqual([await accepts(a, of.a.local), await accepts(b, of.a.shared), await accepts(b, of.b.local), await accepts(a, of.b.shared)],
      [false, false, true, true]);
    await untilEqual(() => invitationsOn(b), [of.b.invitation]);

    await create(a, of.b.shared, { name: 'orphan' });
    assert.equal((await findings(a, /token_orphaned/))[0].subject, 'orphan');
    const forced = await a.terminal(['user', 'rm', 'ben', '--revoke', '--yes']);
    assert.equal(forced.code, 0, forced.screen);
    assert.deepEqual(await names(), ['kept']);
    assert.deepEqual((await get(b, '/audit?action=revokeCredentials')).items.map((it) => [it.address, it.object]).sort(),
      [[a.id, 'ben@pc'], [a.id, 'local-b']]);
    const own = await create(b, await logIn(b, 'ben'), { name: 'own' });
    await b.api('DELETE', '/users/ben', bearer(own));
    assert.equal(await accepts(b, own), false);
  });

  await t.test('a member without a majority renews only its own tokens', async () => {
    await b.succeed(['token', 'new', 'deploy', '--cluster', '--days', '1']);
    await Promise.all([a.stop(), c.stop()]);
    await b.fails(['token', 'renew', 'deploy'], code.failed, /At least half/);
    await b.succeed(['token', 'renew', 'kept']);
  });
});

test('a finding precedes the expiry, and its command keeps the secret valid', async (t) => {
  const clock = join(tempDir(t), 'clock');
  const setDay = (day) => {
    writeFileSync(`${clock}.new`, `${day * DAY_S}`);
    renameSync(`${clock}.new`, clock);
  };
  setDay(-40);
  const a = await start(t, 'a', { env: { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: clock,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` } });
  await a.quiet('cluster', 'new');
  await passwd(a);
  const invitation = await a.quiet('cluster', 'invite', '--reusable', '--consumer', '--expires', '30d');
  const tokens = [];
  for (const args of [['own', '--days=30'], ['ci', '--days=30', '--cluster'], ['brief', '--days=20']])
    tokens.push(await a.quiet('token', 'new', ...args));
  const expiring = () => findings(a, /(token|credential)_expiring/);
  setDay(-25);
  assert.deepEqual(await expiring(), []);
  setDay(-23);
  const found = await expiring();
  assert.deepEqual(found.map((it) => `${it.code}: ${it.text}`).sort(), [
    'credential_expiring: an invitation for consumers expires within 13 days',
    'credential_expiring: the token ci expires within 13 days', 'token_expiring: the token own expires within 13 days']);
  for (const it of found) await a.succeed(/`sudo firn (.*?)`/.exec(it.cli_remedy)[1].split(' '));
  assert.deepEqual(await expiring(), []);

  await a.kill9();
  setDay(0);
  await restart(a);
  assert.deepEqual(await Promise.all(tokens.map((it) => accepts(a, it))), [true, true, false]);
  await (await start(t, 'host')).succeed(['cluster', 'join', invitation]);
  assert.ok((await get(a, '/credentials')).items.find((it) => it.kind === 'invitation').used);
});

test('a token without a login from a waiting host ends when the cluster requires logins', async (t) => {
  const a = await start(t, 'a');
  const invitation = await a.quiet('cluster', 'new', '--reusable');
  await passwd(a);
  await a.stop();
  const host = await start(t, 'host', { args: [`--cluster.join=${invitation}`, '--http.cluster_logins=false'] });
  const tokens = [await host.newToken('early', 'admin'), await host.quiet('token', 'new', 'provisioned')];
  await host.quiet('cluster', 'new');
  tokens.push(await host.newToken('in-another-cluster', 'admin'));
  await host.quiet('cluster', 'leave', '--yes');
  tokens.push(await host.newToken('after-leaving', 'admin'));
  await host.kill9();
  await restart(a);
  await restart(host);
  await host.untilLogged(/token "early" was revoked/);
  assert.deepEqual(await Promise.all(tokens.map((it) => accepts(host, it))), [false, true, false, false]);
  await until('the host refuses to list its tokens', async () => (await get(a, '/credentials')).missing[0]?.reason === 'refused');
});

test('the access rule and shares without a login from a waiting host last until the cluster requires logins', async (t) => {
  const a = await start(t, 'a');
  const invitation = await a.quiet('cluster', 'new', '--reusable');
  await a.stop();
  const hosts = await Promise.all(['early', 'late'].map((name) => start(t, name, { args: [`--cluster.join=${invitation}`] })));
  const [early, late] = hosts;
  const share = async (text, options) => {
    const { hash } = await early.addBytes(Buffer.from(text));
    await early.api('GET', `/blobs/${hash}/ticket`, options);
    return hash;
  };
  const accessOf = async (node) => {
    const { peers, tickets } = await get(node, '/access');
    return [peers, tickets.map((it) => it.id)];
  };
  const shares = [await share('anonymous'), await share('owner', bearer(early.ownerToken()))];
  await early.quiet('access', a.id);
  for (const host of hosts) await host.api('PUT', '/access', { json: { peers: 'anyone' } });
  await late.kill9();
  await restart(a);
  await early.stop();
  await restart(early);
  await until('the host has joined', async () => (await get(early, '/cluster')).members?.length === 2);
  assert.deepEqual(await accessOf(early), ['anyone', shares]);
  await passwd(a);
  await restart(late);
  for (const host of hosts) await host.untilLogged(/the access rule and the shares were undone/);
  assert.deepEqual(await accessOf(late), ['members', []]);
  await early.stop();
  await restart(early);
  assert.deepEqual(await accessOf(early), [[a.id], [shares[1]]]);
});

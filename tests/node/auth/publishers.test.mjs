// Publisher keys, stock minisign, the reports of refusals, and the file of counters.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, fails, lines, program, succeed } from '../lib/cli.mjs';
import { addMember, startCluster, startNode } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { Contract } from '../lib/contract.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { clusterId, refusals, statement } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const skip = lacking('minisign');
const scope = fileScope();
const { folderOf, tarOf } = configHelpers(scope);
const dir = tempDir(scope);
const minisign = (...args) => execFileSync('minisign', args, { cwd: dir, stdio: 'pipe' });
const publicKey = (name) => readFileSync(join(dir, name), 'utf8').split('\n')[1];
let created; // the result of `firn publisher new`
let member;
let host;

before(async () => {
  if (skip) return;
  created = await succeed(['publisher', 'new', 'ci.key'], { cwd: dir });
  minisign('-G', '-W', '-s', 'stock.key', '-p', 'stock.pub');
  const entries = [/trust\.publishers: \["(.*)"\]/.exec(created.err)[1], `stock ${publicKey('stock.pub')} config:*`];
  [member] = await startCluster(scope, 1);
  host = await addMember(scope, member, { env: { FIRN_TRUST_PUBLISHERS: entries.join(',') } });
});

const publish = (name, a, key = 'ci.key') =>
  member.succeed(['publish', name, folderOf({ a }), '--sign', join(dir, key)]);

const untilSignedBy = (name, revision, label) => until(`the host accepts revision ${revision}`, async () => {
  const { body } = await host.call('GET', `/api/v1/configs/${name}`);
  return body.revision === revision && body.signatures?.[0].publisher === label && body;
});

test('publisher new writes a private key file, and never replaces one', { skip }, async () => {
  const text = readFileSync(join(dir, 'ci.key'), 'utf8');
  assert.equal(statSync(join(dir, 'ci.key')).mode & 0o777, 0o600);
  await fails(['publisher', 'new', 'ci.key'], code.failed, /already exists/, { cwd: dir });
  assert.equal((await succeed(['publisher', 'new', 'ci.key', '--if-needed'], { cwd: dir })).out, created.out);
  await fails(['publisher', 'new', 'stock.pub', '--if-needed'], code.usage, /contains a public key/, { cwd: dir });
  assert.equal(readFileSync(join(dir, 'ci.key'), 'utf8'), text);
  minisign('-R', '-s', 'ci.key', '-p', 'ci.pub');
  assert.equal(created.out, `${publicKey('ci.pub')}\n`);
  assert.match(await host.output(['publisher', 'ls']), /^ci\t[0-9A-F]{16}\tRW\S+\t\*\nstock\t.*\tconfig:\*$/);

  const [{ key, entry }] = lines((await succeed(['publisher', 'new', '@.key', '--if-needed', '--json'], { cwd: dir })).out);
  assert.equal(entry, `publisher ${key} *`);
});

test('doctor distinguishes a node that verifies signatures from one that does not', { skip }, async () => {
  assert.match((await host.cli(['doctor'])).out, /^ok +signatures the node verifies signatures/m);
  assert.match((await member.cli(['doctor'])).out, /^ok +signatures the node does not verify signatures/m);
});

test('firn and minisign use the keys and verify the signatures of each other', { skip }, async () => {
  await publish('both', 'one', 'stock.key');
  const first = await untilSignedBy('both', 1, 'stock');
  const fields = { ...first, kind: 'config', cluster: await clusterId(host) };
  writeFileSync(join(dir, 'statement'), statement(fields));
  writeFileSync(join(dir, 'statement.minisig'), first.signatures[0].signature);
  minisign('-V', '-p', 'stock.pub', '-m', 'statement');

  for (const [i, algorithm] of [[], ['-l']].entries()) {
    const counter = first.counter + 1 + i;
    writeFileSync(join(dir, 'statement'), statement({ ...fields, counter }));
    minisign('-S', ...algorithm, '-s', 'ci.key', '-m', 'statement');
    const signature = readFileSync(join(dir, 'statement.minisig'), 'utf8');
    await member.api('POST', '/configs/both/rollback?wait=0', { json: { revision: 1, counter, signature } });
    await until('the host accepts the signature', async () => {
      const { body } = await host.call('GET', '/api/v1/configs/both');
      return body.counter === counter && body.signatures[0].publisher === 'ci';
    });
  }
});

test('a refusal is logged, published, counted and listed until it ends', { skip }, async () => {
  const { next } = await host.api('GET', '/events?wait=0');
  await member.api('PUT', '/configs/unsigned?wait=0', tarOf({ a: 'one' }));
  await until('the refusal is logged', () => /refused the configuration unsigned: .*not signed/.test(host.log));
  const [event] = await until('the event arrives', async () => {
    const { events } = await host.api('GET', `/events?wait=0&since=${next}&types=refusal`);
    return events.length > 0 && events;
  });
  assert.equal(event.data.name, 'unsigned');
  new Contract().checkData('Trust', await host.api('GET', '/trust'));
  assert.equal(await host.metric('firn_trust_refused'), 1);
  assert.equal(await host.metric('firn_trust_refusals_total'), 1);
  assert.match(await host.output(['publisher', 'refusals']), /^config\tunsigned\t.*not signed/);
  assert.match((await host.cli(['doctor'])).out, /firn publisher refusals/);

  await publish('unsigned', 'two');
  await until('the refusal ends', async () => (await refusals(host)).length === 0);
  assert.equal(await host.metric('firn_trust_refused'), 0);
});

test('many refusals give few log lines', { skip }, async () => {
  // More than twice the limit, because a period may end in between.
  const names = Array.from({ length: 42 }, (_, i) => `many${i}`);
  const tar = tarOf({ a: 'one' });
  for (const name of names) await member.api('PUT', `/configs/${name}?wait=0`, tar);
  await until('all are refused', async () => (await refusals(host)).length === names.length);
  await until('the log is limited', () => /further refusals are not logged/.test(host.log));
});

test('counters that cannot be saved are reported, saved later and backed up', { skip }, async () => {
  const path = join(host.dir, 'counters');
  await publish('saved', 'one');
  await untilSignedBy('saved', 1, 'ci');
  await until('the counter is saved', () => existsSync(path) && readFileSync(path, 'utf8').includes(' saved '));
  rmSync(path);
  mkdirSync(path);
  await publish('saved', 'two');
  const { counter } = await untilSignedBy('saved', 2, 'ci');
  await until('the failure is reported', async () => await host.metric('firn_trust_counters_unsaved') === 1);
  assert.match((await host.cli(['doctor'])).out, /counters of signed statements cannot be saved/);

  rmSync(path, { recursive: true });
  await until('the write is repeated', async () => await host.metric('firn_trust_counters_unsaved') === 0);
  const backup = join(dir, 'backup');
  await host.succeed(['backup', backup]);
  assert.ok(readFileSync(join(backup, 'counters'), 'utf8').includes(` ${counter} `));
});

test('a token sees only the refusals of objects that it may read', { skip }, async () => {
  await member.api('PUT', '/configs/hidden?wait=0', tarOf({ a: 'one' }));
  await until('it is refused', async () => (await refusals(host)).includes('config hidden'));
  const authorization = `Bearer ${await host.newToken('images', 'images:write')}`;
  await setPassword(host);
  const limited = await host.api('GET', '/trust', { headers: { authorization } });
  assert.deepEqual([limited.refusals, limited.truncated], [[], true]);
});

test('an image can follow the password of its key on standard input', { skip }, async (t) => {
  const node = await startNode(t);
  execFileSync('minisign', ['-G', '-s', 'locked', '-p', 'locked.pub'], { cwd: dir, input: 'sesame\nsesame\n', stdio: 'pipe' });
  const disk = randomBytes(100_000);
  await node.succeed(['images', 'add', 'os:1', '-', '--sign', join(dir, 'locked')],
    { input: Buffer.concat([Buffer.from('sesame\n'), disk]) });
  assert.ok((await node.api('GET', '/images/os/1/content')).equals(disk));

  // A regular file would be opened again, and read with the password.
  writeFileSync(join(dir, 'both'), 'sesame\ndisk');
  const reopened = spawnSync('sh', ['-c', '"$0" --url "$1" images add os:2 /dev/stdin --sign locked <both', program, node.cliUrl], { cwd: dir });
  assert.match(String(reopened.stderr), /would become part of the content/);
  const swapped = await node.fails(['images', 'sign', 'os:1'], code.usage, /FIRN_SIGNING_KEY names/, { env: { FIRN_SIGNING_KEY: 'sesame' } });
  assert.doesNotMatch(swapped.err, /sesame/);

  execFileSync('minisign', ['-G', '-s', 'blank', '-p', 'blank.pub'], { cwd: dir, input: '\n\n', stdio: 'pipe' });
  const sign = ['--sign', join(dir, 'blank')];
  for (const first of ['\n', '\0'])
    await node.fails(['images', 'add', 'os:2', '-', ...sign], code.usage, /is encrypted/, { input: `${first}disk` });
  await node.succeed(['images', 'promote', 'os:1', 'stable', ...sign], { input: '' });
});

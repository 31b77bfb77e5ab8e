// Signed configurations: a member that trusts no key, a host with trust.publishers, and a consumer.

import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readFileSync, readlinkSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, admit, keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { configHelpers, readAt, tagsOf } from '../lib/configs.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher, refusals, statement } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const { folderOf, tarOf } = configHelpers(scope);
const ci = newPublisher(scope);
const other = newPublisher(scope, 'other');
let member;
let host; // protects the names that begin with "app"

before(async () => {
  [member] = await startCluster(scope, 1);
  host = await addMember(scope, member, { name: 'host', args: [`--trust.publishers=${ci.entry('config:app*')}`] });
});

const base64 = (text) => Buffer.from(text).toString('base64url');
const get = async (at, name) => (await at.call('GET', `/api/v1/configs/${name}`)).body;
const history = async (at, name) => (await at.api('GET', `/configs/${name}/revisions`)).items;
const publish = (at, name, a, by = ci, ...args) => at.succeed(['publish', name, folderOf({ a }), '--sign', by.file, ...args]);
const putUnsigned = (name, a) => member.api('PUT', `/configs/${name}?wait=0`, tarOf({ a }));

/** Publish an earlier revision again with its old signature, as any member can. */
const replay = (name, { revision, counter, signatures: [{ signature }] }) =>
  member.api('POST', `/configs/${name}/rollback?wait=0`, { json: { revision, counter, signature } });

const untilRefused = (name, revision) => until(`the host refuses revision ${revision}`, async () => {
  const { refused } = await get(host, name);
  return refused?.revision === revision && refused;
});

const untilReported = (name, fields) => until(`the status has ${JSON.stringify(fields)}`, async () =>
  (await member.api('GET', `/configs/${name}/followers`)).items.find((item) =>
    Object.entries(fields).every(([key, value]) => item[key] === value)));

/** A follower's working directory, which is also its home. */
function newSite(t, name) {
  const cwd = tempDir(t);
  const options = { cwd, env: { HOME: cwd } };
  const args = ['follow', name, 'conf'];
  return {
    cwd,
    options,
    read: () => existsSync(join(cwd, 'conf/a')) && readFileSync(join(cwd, 'conf/a'), 'utf8'),
    trust: (...entries) => writeFiles(cwd, { '.config/firn/firn.yaml': `trust:\n  publishers: ${JSON.stringify(entries)}\n` }),
    applies: (at, ...more) => at.succeed([...args, '--once', ...more], options),
    refuses: (at, why, ...more) => at.fails([...args, '--once', ...more], code.failed, why, options),
    start(at) {
      const child = at.spawn(args, options);
      t.after(() => child.kill('SIGKILL'));
      return child;
    },
  };
}

test('a signed name changes only with a key or --unsigned', async () => {
  const empty = { env: { FIRN_SIGNING_KEY: '' } };
  const [dir, sign] = [folderOf({ a: 'unsigned' }), ['--sign', ci.file]];
  const file = join(dir, 'a');
  for (const text of ['1', '2']) {
    await publish(member, 'job', text);
    await member.succeed(['images', 'add', `job:${text}`, join(folderOf({ a: text }), 'a'), ...sign]);
    await member.succeed(['images', 'promote', `job:${text}`, 'stable', ...sign]);
  }
  const changes = [['publish', 'job', dir], ['publish', '--rollback', 'job'], ['images', 'add', 'job:3-rc1', file],
    ['images', 'promote', 'job:1', 'testing'], ['images', 'rollback', 'job:stable']];
  for (const args of changes) await member.fails(args, code.failed, /job was signed before[^]*pass --unsigned/);
  await member.fails(changes[0], code.failed, /because FIRN_SIGNING_KEY is empty/, empty);
  await member.fails([...changes[0], ...sign, '--unsigned'], code.usage, /either --sign or --unsigned/);
  assert.equal(await readAt(member, 'job'), '2');
  const channels = async () => (await member.api('GET', '/images?name=job')).items.map((it) => `${it.version} ${it.channels.sort()}`);
  assert.deepEqual(await channels(), ['1 ', '2 stable']);
  await member.succeed(['publish', 'never-signed', dir], empty);
  await member.succeed(['images', 'add', 'job:2', join(folderOf({ a: '2' }), 'a')]);

  for (const args of changes) await member.succeed([...args, '--unsigned'], { env: { FIRN_SIGNING_KEY: ci.file } });
  assert.deepEqual(await channels(), ['1 stable,testing', '2 ', '3-rc1 ']);
  assert.deepEqual((await history(member, 'job')).map((it) => 'signatures' in it), [false, false, true, true]);
  // The hosts still ignore unsigned revisions.
  await member.fails(changes[0], code.failed, /job was signed before/);
});

test('an action of publish without its dashes creates no configuration', async () => {
  const options = { cwd: folderOf({ 'nginx/a': '1' }) };
  await member.succeed(['publish', 'nginx', 'nginx'], options);
  await member.fails(['publish', 'rollback', 'nginx'], code.usage, /firn publish --rollback nginx/, options);
  assert.equal((await member.call('GET', '/api/v1/configs/rollback')).status, 404);
  await member.succeed(['publish', 'rollback', './nginx'], options);
  await member.succeed(['publish', 'rollback', 'nginx'], options);
});

test('a host applies and serves neither an unsigned nor a replayed revision, also after a restart', async (t) => {
  const site = newSite(t, 'app');
  await publish(member, 'app', 'old');
  await publish(member, 'app', 'new');
  const [, old] = await history(member, 'app');
  const follower = site.start(host);
  await untilReported('app', { revision: 2, state: 'applied' });

  const unsigned = await putUnsigned('app', 'unsigned');
  assert.match((await untilReported('app', { failed_revision: 3, revision: 2, state: 'failed' })).error, /not signed/);
  await replay('app', old);
  assert.match((await untilReported('app', { failed_revision: 4 })).error, /counter \d+ is not above/);
  await host.fails(['publish', '--status', 'app', '--wait'], code.failed, /is not above[^]*0 of 1 target has revision 4 of app/);
  follower.kill();
  assert.match((await follower.done).err, /app: .* refuses revision 3, .*not signed[^]*refuses revision 4, .*counter/);

  const check = async (refused, why) => {
    assert.match((await untilRefused('app', refused)).reason, why);
    assert.deepEqual(await refusals(host), ['config app']);
    assert.equal(await readAt(host, 'app'), 'new');
    assert.equal((await host.call('GET', `/api/v1/configs/app/content?revision=${refused}`)).status, 404);
    assert.match(await host.output(['publish', '--list']), /^app\t2\t.*\tci$/m);
    await site.refuses(host, why);
    assert.equal(site.read(), 'new');
  };
  await check(4, /counter/);
  assert.deepEqual((await history(host, 'app')).map((it) => it.revision), [2, 1]);
  assert.ok(!(await tagsOf(host, 'app')).some((tag) => tag.endsWith(unsigned.hash)));
  await host.untilLogged(/refused the configuration app: it is not signed \(revision 3\); claimed writer: \S/);

  // The accepted revision leaves the record, and the old signature is the only one that remains.
  for (let i = 5; i <= 12; i++) await putUnsigned('app', `${i}`);
  await replay('app', { ...old, revision: 4 });
  await untilRefused('app', 13);
  await host.stopAndRestart({ samePort: true });
  await check(13, /counter/);

  await until('the host has a leader', async () => (await keysOf(host)).state === 'ready');
  await publish(host, 'app', 'newer');
  await site.applies(host);
  assert.equal(site.read(), 'newer');
  assert.deepEqual(await refusals(host), []);
});

test('a deleted configuration keeps its counter, and does not come back', async () => {
  await publish(host, 'app-gone', 'old');
  await publish(host, 'app-gone', 'new');
  const [, { counter, signatures }] = await history(host, 'app-gone');
  await host.succeed(['publish', '--delete', 'app-gone']);
  const again = tarOf({ a: 'old' });
  await member.api('PUT',
    `/configs/app-gone?wait=0&counter=${counter}&signature_b64=${base64(signatures[0].signature)}`, again);
  assert.match((await untilRefused('app-gone', 3)).reason, /counter/);
  await host.fails(['publish', '--history', 'app-gone'], code.notFound, /refuses revision 3 of app-gone.*publisher refusals/);
  assert.match((await host.succeed(['publish', '--list'])).err, /refuses the newest revision of 1 configuration/);
  await host.succeed(['publish', '--delete', 'app-gone']);
});

test('a counter from a wrong clock does not block a deleted configuration', async () => {
  for (const [name, at] of [['app-ahead-1', member], ['app-ahead-2', host]]) {
    const path = `/configs/${name}?wait=0&counter=${Date.now() + 366 * 86_400_000}`;
    const text = await at.api('PUT', `${path}&statement=true`, tarOf({ a: 'ahead' }));
    await at.api('PUT', `${path}&signature_b64=${base64(ci.sign(`${text}`))}`, tarOf({ a: 'ahead' }));
    await until('the host has accepted the counter', async () => (await get(host, name)).revision === 1);
    await at.succeed(['publish', '--delete', name]);
    await publish(at, name, 'now');
    await until('the host accepts the next revision', async () => (await get(host, name)).revision === 2);
    await at.succeed(['publish', '--delete', name]);
  }
});

test('a signature covers modes, links and empty folders, and a single file', async (t) => {
  const dir = folderOf({ 'a': '1', 'bin/run': '2', 'bin.d/é': '5', 'shared/b': '3', 'z.conf': '4' });
  writeFileSync(Buffer.from(`${dir}/latin-\xe9`, 'latin1'), '6');
  mkdirSync(join(dir, 'empty'));
  symlinkSync('a', join(dir, 'link'));
  for (const [path, mode] of [['bin/run', 0o775], ['bin', 0o750], ['shared', 0o775], ['.', 0o770]]) chmodSync(join(dir, path), mode);
  await host.succeed(['publish', 'app-tree', dir], { env: { FIRN_SIGNING_KEY: ci.text } });
  const site = newSite(t, 'app-tree');
  await site.applies(host, '--publisher', ci.key);
  assert.equal(statSync(join(site.cwd, 'conf/bin/run')).mode & 0o777, 0o755);
  assert.equal(readlinkSync(join(site.cwd, 'conf/link')), 'a');

  await host.succeed(['publish', 'app-file', join(dir, 'bin/run'), '--sign', ci.file]);
  const single = newSite(t, 'app-file');
  await single.applies(host, '--publisher', ci.key);
  assert.equal(readFileSync(join(single.cwd, 'conf'), 'utf8'), '2');

  // A node that alters one field of the revision, or of its list.
  const real = await get(host, 'app-tree');
  const list = await host.api('GET', '/configs/app-tree/content');
  const edit = (path, fields) => ({ ...list, items: list.items.map((it) => (it.path === path ? { ...it, ...fields } : it)) });
  const elsewhere = { ...real, cluster: 'ab'.repeat(32) };
  elsewhere.signatures = [{ signature: ci.sign({ ...elsewhere, kind: 'config' }) }];
  rmSync(join(site.cwd, 'conf'), { recursive: true });
  for (const [revision, content, why] of [
    [{ ...real, mode: '0755' }, list, /other content/],
    [{ ...real, kind: 'file' }, list, /other content/],
    [elsewhere, list, /signed for another cluster/],
    [real, edit('a', { mode: '0755' }), /signed hash/],
    [real, edit('a', { hash: list.items.find((it) => it.path === 'z.conf').hash }), /signed hash/],
    [real, edit('link', { target: 'z.conf' }), /signed hash/],
  ]) {
    const fake = await fakeNode(t, {
      'GET /api/v1/configs/app-tree': { json: revision },
      'GET /api/v1/configs/app-tree/content': { json: content },
    });
    await fake.fails(['follow', 'app-tree', 'conf', '--once'], content === list ? code.failed : code.mismatch, why, site.options);
    assert.equal(site.read(), false);
    if (content !== list)
      await fake.fails(['follow', 'app-tree', 'keyless', '--once'], code.mismatch, why, site.options);
  }
});

test('a follower verifies for itself, and remembers its keys and its counter', async (t) => {
  const site = newSite(t, 'own');
  await putUnsigned('own', 'old');
  await site.refuses(member, /not signed/, '--publisher', ci.key);
  assert.equal(site.read(), false);
  await publish(member, 'own', 'old');
  await publish(member, 'own', 'new');
  await site.applies(member);
  await replay('own', (await history(member, 'own'))[1]);
  await site.refuses(member, /counter \d+ is not above/);
  assert.match((await untilReported('own', { failed_revision: 4, revision: 3, refused: true })).error, /follower refuses/);
  await publish(member, 'own', 'rotated', other);
  await site.refuses(member, new RegExp(`key ${other.id} is not among the keys of --publisher`));
  assert.equal(site.read(), 'new');
  await site.applies(member, '--publisher', ci.key, '--publisher', other.key);
  await putUnsigned('own', 'unsigned');
  await site.applies(member, '--publisher', 'none');
  assert.equal(site.read(), 'unsigned');
  await member.fails(['follow', 'own', join(site.cwd, 'conf'), '--publisher', 'RWx'], code.usage, /public key/);
});

test('both rollbacks work after a rotation, and the retired key can publish nothing', async (t) => {
  const dir = tempDir(t);
  const trusting = (pattern) => ({ dir, args: [`--trust.publishers=${ci.entry(pattern)},${other.entry()}`] });
  let [node] = await startCluster(t, 1, { options: trusting('*') });
  const run = (by, ...args) => node.succeed([...args, '--sign', by.file]);
  const disk = (text) => join(folderOf({ 'disk.raw': text.repeat(4096) }), 'disk.raw');
  for (const version of '12') {
    await run(ci, 'images', 'add', `os:${version}`, disk(version));
    await run(ci, 'images', 'promote', `os:${version}`, 'stable');
    await publish(node, 'app', version);
  }
  await publish(node, 'forgotten', '1');
  const { hash } = await node.api('GET', '/images/os/1');
  await run(other, 'images', 'sign', 'os:2');
  await run(other, 'images', 'promote', 'os:2', 'stable');
  await publish(node, 'app', '2', other);

  await node.stop();
  node = await startNode(t, trusting('retired:*'));
  await until('a refusal names the retirement', async () => /os:1.*is retired/.test((await node.cli(['publisher', 'refusals'])).out));
  await node.fails(['images', 'rollback', 'os:stable', '--sign', other.file], code.notFound, /images sign os:1 --hash/);
  await run(other, 'images', 'sign', 'os:1', '--hash', hash);
  await until('the node refuses what only the old key has signed', async () => `${await refusals(node)}` === 'config forgotten');
  for (const args of [['images', 'add', 'os:3', disk('3')], ['images', 'rollback', 'os:stable'], ['publish', '--rollback', 'app']])
    await node.fails([...args, '--sign', ci.file], code.failed, new RegExp(`key ${ci.id}`));
  await run(other, 'images', 'rollback', 'os:stable', '--from', '2');
  assert.equal((await node.api('GET', '/images/os/stable')).version, '1');
  await run(other, 'publish', '--rollback', 'app', '1');
  const site = newSite(t, 'app');
  site.trust(ci.entry('retired:*'), other.entry());
  await site.applies(node);
  assert.equal(site.read(), '1');
});

test('a follower learns, rotates and revokes the keys of the settings file', async (t) => {
  const site = newSite(t, 'learnt');
  await publish(member, 'learnt', '1');
  site.trust(ci.entry('config:learnt'), other.entry('image:*'));
  await site.applies(member);
  await publish(member, 'learnt', '2', other);
  await site.refuses(member, /is not in trust.publishers/);
  rmSync(join(site.cwd, '.config'), { recursive: true });
  await site.refuses(member, /follower refuses/);
  site.trust(other.entry());
  await site.applies(member);
  assert.equal(site.read(), '2');

  site.start(member);
  site.trust();
  await publish(member, 'learnt', '3', other);
  assert.match((await untilReported('learnt', { failed_revision: 3 })).error, /no longer has a key/);
  site.trust(other.entry());
  await publish(member, 'learnt', '3', other);
  await untilReported('learnt', { revision: 3, state: 'applied' });
});

test('a slip in the settings of a follower lets no unsigned revision pass', async (t) => {
  await putUnsigned('slip', 'unsigned');
  const list = JSON.stringify([ci.entry()]);
  const utf16 = Buffer.from(`\ufefftrust.publishers: ${list}`, 'utf16le');
  for (const text of [`trust:\npublishers: ${list}`, `trust.publsihers: ${list}`, `trust.publishers=${list}`, utf16]) {
    const site = newSite(t, 'slip');
    writeFiles(site.cwd, { '.config/firn/firn.yaml': text });
    await site.refuses(member, text === utf16 ? /not signed/ : /malformed: .*firn.yaml:\d/);
  }
  const site = newSite(t, 'slip');
  site.options.env.FIRN_TRUST_PUBLISHER = ci.entry();
  await site.refuses(member, /FIRN_TRUST_PUBLISHER is not a setting/);
  delete site.options.env.FIRN_TRUST_PUBLISHER;
  writeFiles(site.cwd, { '.config/firn/firn.yaml': 'log.levle: warn', 'ci.pub': `\ufeffuntrusted comment: x\r\n${ci.key}\r\n` });
  await site.applies(member);
  await putUnsigned('slip', 'again');
  await site.refuses(member, /not signed/, '--publisher', 'ci.pub');
  await publish(member, 'slip', 'signed');
  await site.applies(member);
});

test('a follower ignores the settings of a later release, unless they may hold a key', async (t) => {
  const site = newSite(t, 'later');
  const append = (text) => writeFiles(site.cwd, { '.config/firn/firn.yaml': `trust.publishers: ["${ci.entry()}"]\n${text}` });
  await publish(member, 'later', 'signed');
  for (const text of [`trust.revoked: [${ci.key}]`, `keys: {${ci.key}: ci}`, 'trust.publishers_file: /keys']) {
    append(text);
    await site.refuses(member, /malformed: .*firn.yaml:2/);
  }
  append('transfers.later: 4\nlater: {mode: RW, list: [a, b], unset: null}\nlog.level: later');
  await site.applies(member);
  await putUnsigned('later', 'unsigned');
  await site.refuses(member, /not signed/);
  assert.equal(site.read(), 'signed');
});

test('a rollback is a new signature, and only of a revision that was signed', async () => {
  await publish(member, 'app-back', '1');
  await publish(member, 'app-back', '2');
  await putUnsigned('app-back', '3');
  await putUnsigned('app-back', '4');
  await member.fails(['publish', '--rollback', 'app-back', '3', '--sign', ci.file], code.failed, /any member may have written it/);
  await host.fails(['publish', '--rollback', 'app-back', '1'], code.failed, /not signed/);
  assert.match(await member.output(['publish', '--rollback', 'app-back', '--sign', ci.file]), /content of revision 2/);
  assert.match(await host.output(['publish', '--rollback', 'app-back', '--sign', ci.file]), /content of revision 1/);
  assert.equal(await readAt(host, 'app-back'), '1');
  assert.match(await host.output(['publish', '--history', 'app-back']), /^6\t.*\tci\n5\t.*\n2\t.*\n1\t.*\tci$/);
  assert.match(await member.output(['publish', '--history', 'app-back']), new RegExp(`^2\t.*\t${ci.id} \\(unverified\\)$`, 'm'));
});

test('the key reaches neither a revision nor the command of a follower', async (t) => {
  const env = { FIRN_SIGNING_KEY: ci.text };
  await member.fails(['publish', 'leak', folderOf({ 'a': '1', 'keys/ci.key': ci.text })], code.failed,
    /ci\.key is the publisher key/, { env });
  assert.equal((await get(member, 'leak')).code, 'config_not_found');

  await publish(member, 'leak', other.text);
  const { cwd } = newSite(t, 'leak');
  await member.succeed(['follow', 'leak', 'conf', '--once', '--exec', 'env >seen'], { cwd, env });
  assert.deepEqual(readFileSync(join(cwd, 'seen'), 'utf8').match(/^FIRN_(FOLLOW_NAME|SIGNING_KEY)/gm), ['FIRN_FOLLOW_NAME']);
});

test('a signature expires, and unchanged content renews it', async (t) => {
  const follower = newSite(t, 'app-expiring').start(host);
  // The host rejects a signature that has expired on its way, and then nothing is published.
  await until('the host accepts the signature before it expires', async () => {
    const result = await host.cli(['publish', 'app-expiring', folderOf({ a: '1' }), '--sign', ci.file, '--expires', '2s']);
    if (result.code !== code.ok) assert.match(result.err, /expired/);
    return result.code === code.ok;
  });
  assert.match((await untilReported('app-expiring', { failed_revision: 1 })).error, /expired/);
  assert.equal((await get(host, 'app-expiring')).code, 'config_not_found');
  await newSite(t, 'app-expiring').refuses(member, /follower refuses.*expired/, '--publisher', ci.key);
  const renew = (by) => member.cli(['publish', 'app-expiring', folderOf({ a: '1' }), '--sign', by.file, '--expires', '30d', '--wait']);
  assert.match((await renew(other)).err, new RegExp(`key ${other.id} is not[^]*0 of 1 target has`));
  const renewed = await renew(ci);
  assert.equal(renewed.code, 0, renewed.err);
  assert.match(renewed.out, /Revision 1 .* signed again/);
  assert.match(renewed.err, /1 of 1 target has[^]*1 follower runs with --once/);
  assert.ok(Date.parse((await get(host, 'app-expiring')).expires) > Date.now() + 29 * 86400_000);
  await host.fails(['publish', 'app-expiring', folderOf({ a: '1' }), '--sign', ci.file, '--expires', '0'], code.usage, /from 1s/);

  // The outcome for the previous signature does not count while the follower cannot respond.
  follower.kill('SIGSTOP');
  await publish(member, 'app-expiring', '1', other);
  await untilReported('app-expiring', { node: host.id, revision: 1, state: 'pending' });
  follower.kill('SIGCONT');
  await member.fails(['publish', '--status', 'app-expiring', '--wait'], code.failed, /0 of 1 target has revision 1/);
  follower.kill();
});

test('a REST client signs the statement that the node computes', async () => {
  const body = tarOf({ a: '1' });
  const call = (query) => host.call('PUT', `/api/v1/configs/app-rest?${query}`, body);
  const text = `${(await call('statement=true&counter=7')).body}`;
  const [hash] = text.match(/(?<=hash: ).*/);
  assert.equal(text, statement({ cluster: await clusterId(host), kind: 'config', name: 'app-rest', hash, mode: '0755', counter: 7 }));
  const signed = `counter=7&signature_b64=${base64(ci.sign(text))}`;
  for (const [query, problem] of [['', 'signature_rejected'], [`${signed}&hash=${'0'.repeat(64)}`, 'hash_mismatch'],
    ['counter=7', 'invalid_request'], ['counter=7&signature_b64=AAAA', 'invalid_request'], ['statement=true', 'invalid_request'],
    [`${signed}&expires=soon`, 'invalid_request']]) {
    assert.equal((await call(query)).body.code, problem, query);
  }
  assert.equal((await call(`counter=7&signature_b64=${base64(other.sign(text))}`)).body.statement, text);
  const { body: { revision, signatures } } = await call(signed);
  assert.deepEqual([revision, signatures[0].publisher, signatures[0].trusted], [1, 'ci', true]);
});

test('a consumer follows and reports, and never counts as a holder', async (t) => {
  const consumer = await admit(member, await startNode(t, { discovery: ['exchange'] }), '--consumer');
  await publish(member, 'edge', '1');
  const site = newSite(t, 'edge');
  await site.applies(consumer, '--publisher', ci.key);
  await untilReported('edge', { node: consumer.id, state: 'applied' });
  const { holders, replicas_wanted: wanted } = await get(member, 'edge');
  assert.equal(wanted, 2);
  assert.ok(holders.every((it) => it.node !== consumer.id));
  assert.deepEqual(await tagsOf(consumer, 'edge'), []);
});

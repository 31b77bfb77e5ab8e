// A name that is added again: every member gets the newest content, or a warning.

import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { admit, formCluster, startNode, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const DAY_S = 86_400;
const scope = fileScope();
const clock = join(tempDir(scope), 'ahead');
let atlas; // its clock is a day ahead
let birch;
let cedar;

before(async () => {
  writeFileSync(clock, String(DAY_S));
  const env = {
    LD_PRELOAD: process.env.AHEAD_CLOCK,
    CLOCK_AHEAD: clock,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`,
  };
  [atlas, birch, cedar] =
    await startWithSecret(scope, { name: 'atlas', env }, 'birch', 'cedar');
  await Promise.all([birch.connect(atlas.peer), cedar.connect(atlas.peer)]);
  await cedar.connect(birch.peer);
  await untilLinked(atlas, birch, cedar);
  await untilLinked(birch, cedar);
});

/** Store a file at `path` by running `command` on the first part of the path. */
function put(node, path, text, command = ['add']) {
  const cwd = tempDir(scope);
  writeFiles(cwd, { [path]: text });
  return node.output([...command, '-q', path.split('/')[0]], { cwd });
}

/** Get the first part of `path`. A loaded member can miss the time limit of a search, which the
 * client reports; the search is then repeated, unless `mayWarn`. */
const get = (node, path, { mayWarn = false } = {}) => until('all members respond', async () => {
  const cwd = tempDir(scope);
  const { code, err } = await node.cli(['get', path.split('/')[0]], { cwd });
  if (!mayWarn && /did not respond|is offline|incomplete/.test(err)) return undefined;
  assert.equal(code, 0, err);
  return { text: readFileSync(join(cwd, path), 'utf8'), err };
});
const textAt = async (node, path) => (await get(node, path)).text;
const download = (node, path, options) => node.call('GET', `/api/v1/tags/${path}`, options ?? {});

test('every member gets the latest version, also if an earlier content returns', async () => {
  for (const [path, command] of [['a.txt', 'add'], ['b.txt', 'send'], ['site/index', 'add']]) {
    for (const text of ['one', 'two', 'one']) {
      await put(atlas, path, `${path} ${text}`, [command]);
      for (const node of [birch, atlas]) assert.equal(await textAt(node, path), `${path} ${text}`);
    }
  }
});

test('a later download of an old version does not become the newest', async () => {
  const ticket = await put(birch, 'late.txt', 'old', ['send']);
  await put(birch, 'late.txt', 'new', ['send']);
  await cedar.succeed(['get', ticket], { cwd: tempDir(scope) });
  for (const node of [cedar, atlas]) assert.equal(await textAt(node, 'late.txt'), 'new');
});

test('of two members the later one wins, although the clock of the other is ahead', async () => {
  await put(atlas, 'both.txt', 'from atlas');
  await until('the first version is older than any delay of a response', async () =>
    (await atlas.api('GET', '/resolve?what=both.txt&newest=true')).newest.age_s >= 2);
  await put(birch, 'both.txt', 'from birch');
  for (const node of [atlas, birch, cedar]) {
    const { text, err } = await get(node, 'both.txt');
    assert.equal(text, 'from birch');
    assert.match(err, /the version that birch added .* ago, not the both.txt of atlas/);
  }
});

test('a node warns if another member outdates its own tag, and --owner selects either version', async (t) => {
  const nodes = await Promise.all(['elm', 'fir', 'oak'].map((name) => startNode(t, { name })));
  const [elm, fir, oak] = nodes;
  await formCluster([elm, fir]);
  await admit(elm, oak, '--consumer');
  await untilLinked(elm, fir, oak);
  await untilLinked(fir, oak);
  const { hash } = await elm.addBytes(Buffer.from('of elm'), { tag: 'nightly' });
  await put(elm, 'site/index', 'of elm');
  await fir.addBytes(Buffer.from('of fir'), { tag: 'nightly' });
  await put(fir, 'site/index', 'of fir');
  const cwd = tempDir(t);
  const restore = (node, ...flags) => until('all members respond', async () => {
    const { code, err } = await node.cli(['get', 'nightly', '-o', 'restored', ...flags], { cwd });
    if (/did not respond|incomplete/.test(err) || (fir.isRunning && /is offline/.test(err))) return undefined;
    assert.equal(code, 0, err);
    return { text: readFileSync(join(cwd, 'restored'), 'utf8'), err };
  });
  await until('elm is the only provider of its version', async () =>
    (await oak.cli(['providers', 'nightly', '--owner', 'elm'])).out.match(/^\w+/gm)?.join() === elm.id);
  const warning = /^firn: warning: .*the version that fir added .* add --owner elm\.$/m;
  for (const flags of [[], ['-q'], ['--json']]) {
    const { text, err } = await restore(elm, ...flags);
    assert.equal(text, 'of fir');
    assert.match(err, warning);
  }
  for (const node of nodes) {
    for (const owner of ['elm', 'fir'])
      assert.deepEqual(await restore(node, '-q', '--owner', owner), { text: `of ${owner}`, err: '' });
  }
  for (const node of [fir, oak]) assert.deepEqual(await restore(node, '-q'), { text: 'of fir', err: '' });
  await elm.fails(['get', 'nightly', '--owner', 'oak'], 4, /No version of "nightly" that oak has added/, { cwd });
  await elm.fails(['get', 'nightly', '--owner', 'nobody'], 4, /not a member/, { cwd });

  assert.match((await elm.succeed(['images', 'add', '-q', 'backup:1', 'nightly'], { cwd })).err, warning);
  await elm.succeed(['images', 'add', 'backup:2', 'nightly', '--owner', 'elm'], { cwd });
  assert.equal((await elm.api('GET', '/images/backup/2')).hash, hash);

  const { newest } = await elm.api('GET', '/resolve?what=nightly&newest=true');
  new Contract().checkData('NameVersion', newest);
  assert.deepEqual(newest.replaces, { owner: { id: elm.id, name: 'elm' }, hash });
  const { headers } = await download(elm, 'nightly/content?fetch=peers', { redirect: 'manual' });
  assert.equal(headers.get('x-firn-name-replaces'), hash);
  for (const path of ['nightly/content?', 'site/content?format=tar&', 'site/content/site/index?'])
    assert.ok((await download(oak, `${path}owner=elm&fetch=peers`)).body.includes('of elm'), path);
  assert.equal((await download(elm, 'nightly/content?owner=elm')).status, 400);

  await fir.stop();
  const { text, err } = await restore(oak, '-q', '--owner', 'fir');
  assert.equal(text, 'of fir');
  assert.match(err, /warning: fir is offline/);
  assert.deepEqual(await restore(elm, '-q', '--owner', 'elm'), { text: 'of elm', err: '' });
});

test('a version that is added after the clock was set back is the newest', async () => {
  writeFileSync(clock, String(DAY_S + 10));
  await put(atlas, 'clock.txt', 'before');
  writeFileSync(clock, String(DAY_S));
  await put(atlas, 'clock.txt', 'after');
  assert.equal(await textAt(birch, 'clock.txt'), 'after');
});

test('removing a version restores the previous one; the last one survives in copies', async () => {
  const first = await put(birch, 'gone.txt', 'first');
  const second = await put(birch, 'gone.txt', 'second');
  assert.equal(await textAt(cedar, 'gone.txt'), 'second');
  await birch.remove(second);
  assert.equal(await textAt(cedar, 'gone.txt'), 'first');
  await birch.remove(first);
  const { text, err } = await get(cedar, 'gone.txt');
  assert.equal(text, 'first');
  assert.match(err, /warning: birch has removed gone.txt/);
});

test('one request to any member downloads a tag, a sent file or a folder', async () => {
  for (const text of ['1', '2']) {
    await birch.addBytes(Buffer.from(`release ${text}`), { tag: 'release' });
    await put(birch, 'sent.txt', `sent ${text}`, ['send']);
    await put(birch, 'docs/page', `page ${text}`);
    for (const [path, content] of [
      ['release/content?', 'release'], ['sent.txt/content?', 'sent'],
      ['docs/content?format=tar&timeout=60&', 'page'], ['docs/content/docs/page?', 'page'],
    ]) {
      const { status, body } = await download(cedar, `${path}fetch=peers`);
      assert.equal(status, 200, `${path} ${JSON.stringify(body)}`);
      assert.ok(body.includes(`${content} ${text}`), path);
    }
  }
  assert.equal((await download(cedar, 'release/content')).status, 404);
  assert.equal((await download(cedar, 'nothing/content?fetch=peers')).status, 404);
});

test('a single file keeps its mode with send and with add --times', async () => {
  for (const command of [['send'], ['add', '--times']]) {
    const [from, to] = [tempDir(scope), tempDir(scope)];
    const name = `${command[0]}.key`;
    writeFileSync(join(from, name), name, { mode: 0o600 });
    await birch.succeed([...command, name], { cwd: from });
    await until('the file is found', async () => (await cedar.cli(['get', name], { cwd: to })).code === 0);
    assert.equal(statSync(join(to, name)).mode & 0o777, 0o600);
  }
});

test('a copy that was fetched by a tag is found while the owner is offline', async (t) => {
  const nodes = await Promise.all(['elm', 'fir', 'oak'].map((name) => startNode(t, { name })));
  const [elm, fir, oak] = nodes;
  await formCluster(nodes);
  await untilLinked(elm, fir, oak);
  await untilLinked(fir, oak);
  const getBy = async (node, name) => {
    const cwd = tempDir(t);
    const { code, err } = await node.cli(['get', name], { cwd });
    return code === 0 && { text: readFileSync(join(cwd, 'web/index'), 'utf8'), err };
  };
  await put(elm, 'web/index', 'w1', ['add', '-t', 'prod']);
  assert.equal(await textAt(fir, 'web/index'), 'w1');
  await put(elm, 'web/index', 'w2', ['add', '-t', 'prod']);
  await put(elm, 'web/index', 'w3'); // no member fetches it
  await elm.addBytes(Buffer.from('bytes'), { tag: 'single' });
  await until('oak has the folder', () => getBy(oak, 'prod'));
  await until('oak has the file', async () => (await download(oak, 'single/content?fetch=peers')).status === 200);
  const { matches } = await fir.api('GET', '/resolve?what=prod&peers=true');
  assert.ok(matches.every(({ peers }) => peers.length === 1), 'a search without versions finds only the owner');
  await elm.stop();

  for (const [node, name] of [[oak, 'web'], [fir, 'prod'], [fir, 'web']]) {
    const { text, err } = await until(`${name} is found`, () => getBy(node, name));
    assert.equal(text, 'w2', name);
    assert.match(err, /warning: elm is offline/);
  }
  assert.equal(`${(await download(fir, 'single/content?fetch=peers')).body}`, 'bytes');
  const { status, body } = await download(fir, 'nothing/content?fetch=peers');
  assert.equal(status, 404);
  assert.match(body.detail, /did not respond:.* elm/);
  assert.match((await fir.cli(['get', 'nothing'], { cwd: tempDir(t) })).err, /search is incomplete.*elm/);
});

test('a member that was sent a folder warns while the sender is offline', async (t) => {
  const [sender, member] = await Promise.all(['sender', 'member'].map((name) => startNode(t, { name })));
  await formCluster([sender, member]);
  await untilLinked(sender, member);
  const cwd = tempDir(t);
  const env = { FIRN_TOKEN: await sender.newToken('operator', 'operator') };
  for (const text of ['one', 'two']) {
    writeFiles(cwd, { 'conf/app.yml': text, 'motd': text });
    for (const name of ['conf', 'motd'])
      await sender.succeed(['send', '--to', 'member', name], { cwd, env });
    assert.equal(await textAt(member, 'conf/app.yml'), text);
  }
  await sender.kill9();
  await member.stopAndRestart();
  for (const path of ['conf/app.yml', 'motd']) {
    const { text, err } = await get(member, path, { mayWarn: true });
    assert.equal(text, 'two');
    assert.match(err, /warning: sender is offline.* the version that sender added \d.* ago/);
  }
  const target = writeFiles(tempDir(t), { 'conf/newer.yml': 'three' });
  await member.fails(['get', '--delete', 'conf'], 1, /may be outdated, so --delete is refused/, { cwd: target });
  assert.equal(readFileSync(join(target, 'conf/newer.yml'), 'utf8'), 'three');
  const { headers } = await download(member, 'motd/content?fetch=peers', { redirect: 'manual' });
  assert.equal(new Headers(headers).get('x-firn-name-state'), 'owner_offline');
  assert.match(new Headers(headers).get('x-firn-name-age'), /^\d+$/);
});

test('--delete does not follow a restored sender back, until that sender sends again', async (t) => {
  const [sender, mirror] = await Promise.all(['sender', 'mirror'].map((name) => startNode(t, { name })));
  await formCluster([sender, mirror]);
  await untilLinked(sender, mirror);
  const [source, cwd, backup] = [tempDir(t), tempDir(t), join(tempDir(t), 'backup')];
  const send = () => sender.succeed(['send', 'plain', '-q'], { cwd: source })
    .then(() => sender.succeed(['send', 'owned', '-q'], { cwd: source }));
  const requests = [['plain'], ['owned', '--owner', 'sender']];
  const update = (args) => until('the sender responds', async () => {
    const result = await mirror.cli(['get', '--delete', ...args], { cwd });
    return !/did not respond|sender is offline|incomplete/.test(result.err) && result;
  });
  writeFiles(source, { 'plain/january': '1', 'owned/january': '1' });
  await send();
  await sender.succeed(['backup', backup]);
  writeFiles(source, { 'plain/february': '2', 'owned/february': '2' });
  await send();
  for (const args of requests) assert.equal((await update(args)).code, 0);

  await sender.stop();
  rmSync(sender.dir, { recursive: true });
  cpSync(backup, sender.dir, { recursive: true });
  await sender.restart({ samePort: true });
  await untilLinked(sender, mirror);
  for (const args of [...requests, ...requests]) {
    const { code, err } = await update(args);
    assert.equal(code, 1, err);
    assert.match(err, /warning: sender had a newer .*lost in a restore.*--delete is refused/s);
    assert.deepEqual(readdirSync(join(cwd, args[0])).sort(), ['february', 'january']);
    await mirror.api('POST', '/storage/prune', { json: {} });
  }
  const { newest } = await mirror.api('GET', '/resolve?what=plain&newest=true');
  new Contract().checkData('NameVersion', newest);
  assert.deepEqual([newest.state, newest.newer.owner.name], ['removed', 'sender']);

  for (const [name] of requests) rmSync(join(source, name, 'february'));
  await send();
  for (const args of requests) {
    assert.equal((await update(args)).code, 0);
    assert.deepEqual(readdirSync(join(cwd, args[0])), ['january']);
  }
});

/** Returns the names in the folder after `get --delete`, and the warnings. */
const mirrorOf = (node, cwd, name) => until('all members respond', async () => {
  const { code, err } = await node.cli(['get', '--delete', name], { cwd });
  if (/did not respond|is offline|incomplete/.test(err)) return undefined;
  assert.equal(code, 0, err);
  return { files: readdirSync(join(cwd, name)), err };
});

test('--delete follows the removal of the newest version, which outdates no other member', async () => {
  const cwd = tempDir(scope);
  const owners = [atlas, birch, atlas, atlas];
  const hashes = [];
  for (const [i, owner] of owners.entries()) hashes.push(await put(owner, `undone/${i}`, `undone ${i}`));
  assert.deepEqual((await mirrorOf(cedar, cwd, 'undone')).files, ['3']);
  // Birch is left without any version after its removal.
  for (const i of [3, 2, 1]) {
    await owners[i].remove(hashes[i], { force: true });
    const { files, err } = await mirrorOf(cedar, cwd, 'undone');
    assert.deepEqual(files, [String(i - 1)]);
    assert.doesNotMatch(err, /warning/);
  }
});

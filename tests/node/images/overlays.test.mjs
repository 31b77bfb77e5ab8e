// Registered overlays keep their bases. tests/unit/images/test_overlay_file.c has the rules by which
// a file counts as deleted.

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';

import { code } from '../lib/cli.mjs';
import { formCluster } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { cannotMount } from '../lib/mount.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { asOwner } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const noQemu = lacking('qemu-img');
const BASE = randomBytes(1 << 20);

const qemuImg = (...args) => promisify(execFile)('qemu-img', args);
const folder = (t) => realpathSync(tempDir(t));
const overlaysOf = async (node) => (await node.api('GET', '/overlays')).items;
const sees = (node, paths) => until(`the overlays are [${paths}]`, async () =>
  `${(await overlaysOf(node)).map((it) => it.path).sort()}` === `${paths}`);
const keep = async (node) => (await node.succeed(['images', 'keep', 'base', '--last', '1'])).out.split('\n')[0];

/** Nodes a, b ... that know base:1 and base:2. Only a has their content. */
async function startLab(t, names) {
  const nodes = await Promise.all([...names].map((name) =>
    startWithNbd(t, { cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`] })));
  if (nodes.length > 1) await formCluster(nodes, 'lab');
  const { hash } = await nodes[0].addUnreplicatedImage('base:1', BASE);
  await nodes[0].addUnreplicatedImage('base:2', 10);
  for (const node of nodes)
    await until('the images are known', async () => (await node.api('GET', '/images')).items.length === 2);
  return { nodes, hash };
}

/** Restarts the node without its leases, as if no VM had read a disk for days. */
async function restartDaysLater(node) {
  await node.kill9();
  rmSync(join(node.dir, 'disk-leases'), { force: true });
  await node.restart({ samePort: true });
}

describe('registered overlays', { concurrency: 4 }, () => {
  test('keep skips the base of a stopped VM until its overlay is deleted', async (t) => {
    const { nodes: [a, b] } = await startLab(t, 'ab');
    const cwd = folder(t);
    const [file, renamed] = [join(cwd, 'vm.qcow2'), join(cwd, 'web.qcow2')];
    assert.doesNotMatch((await b.succeed(['images', 'overlay', 'base:1', 'vm.qcow2'], { cwd })).err, /cannot see/);
    await restartDaysLater(b);
    await sees(a, [file]);
    assert.equal(await keep(a), `base:1\tkept\tthe base of the overlay ${file} on b`);
    assert.match((await a.succeed(['images', 'ls', '--in-use'])).out, /^base:1\t.*\tb\n$/);
    assert.match((await a.terminal(['images', 'ls'])).screen, /IN USE[^]*base:1 .* yes +b /);
    assert.ok((await a.succeed(['images', 'show', 'base:1'])).out
      .includes(`in use\tb: base of an overlay\noverlay\tb: ${file}\n`));

    renameSync(file, renamed);
    await b.succeed(['images', 'overlay', 'base:2', file]);
    await sees(a, [file, renamed]);
    rmSync(renamed);
    await sees(a, [file]);
    assert.match(await keep(a), /^base:1\tdeleted/);
  });

  test('the overlay of an offline node counts until it is unregistered, or the node is removed', async (t) => {
    const { nodes: [a, , c] } = await startLab(t, 'abc');
    const [one, two] = ['one', 'two'].map((name) => join(folder(t), name)).sort();
    for (const file of [one, two]) await c.succeed(['images', 'overlay', 'base:1', file]);
    await sees(a, [one, two]);
    await c.stop();
    const [id] = (await a.succeed(['images', 'ls', '--overlays', 'base:1'])).out.split('\n')
      .find((line) => line.endsWith(one)).split('\t');
    await a.succeed(['images', 'overlay', '--unregister', id]);
    await c.restart({ samePort: true });
    await until('c drops the registration', () => !readFileSync(join(c.dir, 'overlays'), 'utf8').includes(one));
    await c.stop();
    assert.equal(await until('keep reads the channels', () => keep(a).catch(() => false)),
      `base:1\tkept\tthe base of the overlay ${two} on c`);
    await a.api('DELETE', `/cluster/members/${c.id}`);
    await sees(a, []);
  });

  test('after rm, the base stays readable until rm --force', async (t) => {
    const { nodes: [a, b], hash } = await startLab(t, 'ab');
    const file = join(folder(t), 'by-hand');
    writeFileSync(file, 'an overlay of another hypervisor');
    await b.succeed(['images', 'overlay', '--register', 'base:1', file]);
    await sees(a, [file]);
    assert.ok((await a.succeed(['images', 'rm', 'base:1'])).err.includes(`the overlay ${file} on b.`));
    const tags = async () => (await a.api('GET', '/tags')).items.map((tag) => tag.name).sort().join();
    await until('only the overlay keeps the blob', async () => await tags() === `image-lease:${hash},image:base:2`);
    await a.succeed(['prune', '--untagged']);
    assert.equal((await a.call('PUT', '/api/v1/images/base/1', { body: randomBytes(10) })).status, 409);

    await until('b knows of the removal', async () => (await b.call('GET', '/api/v1/images/base/1')).status === 404);
    await restartDaysLater(b);
    for (const name of [hash, 'base:1', `base:1@${hash}`]) {
      const client = await NbdClient.open(t, b.socket, name);
      assert.ok(BASE.subarray(4096, 8192).equals(await client.read(4096, 4096)), name);
    }
    assert.match((await a.succeed(['images', 'rm', 'base:1', '--force'])).err, /overlays are unregistered/);
    await sees(b, []);
    await a.api('PUT', '/images/base/1', { body: randomBytes(10) });
  });

  test('the node of an overlay fetches a removed base, and a drain waits for that', async (t) => {
    const { nodes: [a, b, c], hash } = await startLab(t, 'abc');
    const file = join(folder(t), 'by-hand');
    writeFileSync(file, 'an overlay of another hypervisor');
    await b.succeed(['images', 'overlay', '--register', 'base:1', file]);
    await sees(a, [file]);
    await b.stop();
    for (const ref of ['base:1', 'base:2']) await a.succeed(['images', 'rm', ref]);
    assert.equal((await a.api('GET', `/cluster/members/${a.id}/drain`)).at_risk, 1);
    await a.fails(['cluster', 'drain', 'a'], code.failed, /base:1 .*base of an overlay, whose node is offline/);

    await until('c knows of the removal', async () => (await c.api('GET', '/images')).items.length === 0);
    await a.stop();
    await b.restart({ samePort: true });
    await until('the base is unreadable', async () => await c.metric('firn_images_unreadable') === 1);
    await a.restart({ samePort: true });
    await until('the drain is done', async () => (await a.api('GET', `/cluster/members/${a.id}/drain`)).state === 'done');
    await a.stop();
    assert.ok(BASE.equals(await b.api('GET', `/blobs/${hash}`)));
    await until('the base is readable', async () => await c.metric('firn_images_unreadable') === 0);
  });

  test('an overlay keeps only its own base', async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const dir = folder(t);
    const [one, two] = [join(dir, 'one'), join(dir, 'two')];
    await node.succeed(['images', 'overlay', 'base:1', one]);
    await node.succeed(['images', 'rm', 'base:1']);
    await node.addImage('base:1', 20);
    assert.match((await node.succeed(['images', 'keep', 'base', '--last', '1', '--dry-run'])).out, /^base:1\t(?!kept)/);
    await node.succeed(['images', 'overlay', 'base:2', two]);
    renameSync(two, one);
    await sees(node, [one]);
    assert.equal((await overlaysOf(node))[0].version, '2');
  });

  test('a moved overlay keeps its base, also if its path is used again', async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const [file, moved] = [join(folder(t), 'vm.qcow2'), join(folder(t), 'vm.qcow2')];
    await node.succeed(['images', 'overlay', 'base:1', file]);
    renameSync(file, moved);
    for (let i = 0; i < 2; i++) {
      rmSync(file, { force: true });
      await node.succeed(['images', 'overlay', 'base:2', file]);
    }
    await sees(node, [file, `${file} (moved)`]);
    assert.match(await keep(node), /^base:1\tkept/);
    await node.succeed(['images', 'overlay', '--register', 'base:1', moved]);
    await sees(node, [file, moved].sort());
  });

  test('an overlay that is read and deleted releases its version, whose bytes stay in case of a move', { skip: noQemu }, async (t) => {
    const { nodes: [a, b], hash } = await startLab(t, 'ab');
    const dir = folder(t);
    const [file, moved] = [join(dir, 'vm.qcow2'), join(folder(t), 'vm.qcow2')];
    await b.succeed(['images', 'overlay', 'base:1', file]);
    await sees(a, [file]);
    copyFileSync(file, moved);
    rmSync(dir, { recursive: true });
    await sees(a, []);
    assert.match(await keep(a), /^base:1\tdeleted/);
    await until('a lease keeps the blob', async () =>
      (await a.api('GET', '/tags')).items.some((tag) => tag.name === `image-lease:${hash}`));
    await qemuImg('convert', '-O', 'raw', moved, `${moved}.raw`);
    assert.ok(BASE.equals(readFileSync(`${moved}.raw`)));
  });

  test('a missing overlay holds the local copy only while no replica is online', async (t) => {
    const { nodes: [a, b], hash } = await startLab(t, 'ab');
    const file = join(folder(t), 'vm.qcow2');
    const isHeld = async () => (await b.output(['ls', '--why', hash])).includes(file);
    await b.succeed(['images', 'overlay', 'base:1', file]);
    await b.api('GET', '/images/base/1/content');
    await until('the overlay holds the copy', isHeld);
    renameSync(file, join(folder(t), 'vm.qcow2'));
    await until('the copy can be evicted', async () => !await isHeld());
    await sees(a, [file]);
    await a.stop();
    await until('the only copy is held', isHeld);
  });

  test('a registration follows a rebase', { skip: noQemu }, async (t) => {
    const { nodes: [a, b] } = await startLab(t, 'ab');
    const dir = folder(t);
    const file = join(dir, 'vm.qcow2');
    const rebase = (backing) => qemuImg('rebase', '-u', '-F', 'raw', '-b', backing, file);
    const url = async (...args) => (await a.output(['images', 'url', ...args])).trim();
    const kept = async () => (await a.api('DELETE', '/images/base?keep_last=1&dry_run=true')).items
      .filter((it) => it.reasons.includes('overlay')).map((it) => it.version).join();
    await a.addImage('base:3', 30);
    await a.succeed(['images', 'overlay', 'base:1', file]);
    writeFileSync(join(dir, 'plain'), BASE);
    copyFileSync(file, join(dir, 'chained'));
    const options = JSON.parse((await qemuImg('info', '--output=json', file)).stdout)['backing-filename'];
    const { hash: noImage } = await a.addBytes(randomBytes(100));
    for (const [backing, version] of [
      [await url('base:2'), '2'], [options, '1'], ['chained', '1'], ['plain', ''], ['chained', '1'], ['plain', ''],
      [await url('--nbd', 'base:2'), '2'], [a.nbd(`base:1@${noImage}`), '2'], ['json:{', '2'], ['x'.repeat(1023), '2'],
      [a.nbd('base:3'), '3'], [join(dir, 'mount/base/1'), '1'], ['', ''],
    ]) {
      await rebase(backing);
      assert.equal(await kept(), version, backing);
      await until(`b knows of the base "${backing}"`, async () => `${(await overlaysOf(b)).map((it) => it.version)}` === version);
    }
    assert.match(await a.output(['images', 'ls', '--overlays']), /^\w+\t-\t/);

    const second = await url('--nbd', 'base:2');
    await a.stop();
    await rebase(options);
    await a.restart({ samePort: true });
    await sees(b, [file]);
    await rebase(second);
    await a.api('DELETE', '/images/base/1?force=true');
    await a.api('DELETE', '/images/base/2');
    await qemuImg('convert', '-O', 'raw', file, `${file}.raw`);

    writeFileSync(file, readFileSync(file).fill(0xff, 8, 20)); // the offset and the length of the name
    await kept();
    assert.deepEqual((await overlaysOf(a)).map((it) => [it.version, it.detached]), [['2', false]]);
  });

  test('--register checks a backing file in the mount', { skip: noQemu }, async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const file = join(folder(t), 'vm.qcow2');
    const register = (ref) => ['images', 'overlay', '--register', ref, file];
    const create = (path) => qemuImg('create', '-f', 'qcow2', '-u', '-F', 'raw', '-b', `/mnt/firn/${path}`, file, '1M');
    await create('base/latest');
    await node.fails(register('base:2'), code.usage, /link base\/latest, which can move/);
    await create('base/1');
    await node.fails(register('base:2'), code.notFound, /is not base:2/);
    await node.succeed(register('base:1'));
  });

  test('--register says how to add a deleted base again', { skip: noQemu }, async (t) => {
    const { nodes: [node], hash } = await startLab(t, 'a');
    const file = join(folder(t), 'vm.qcow2');
    const register = ['images', 'overlay', '--register', 'base:1', file];
    await node.succeed(['images', 'overlay', 'base:1', file]);
    await node.succeed(['tag', 'kept', hash]);
    await node.succeed(['images', 'rm', 'base:1', '--force']);
    await node.fails(register, code.notFound, new RegExp(`\n +firn images add base:1 ${hash}\n`));
    await node.succeed(['images', 'add', 'base:1', hash]);
    await node.succeed(register);
  });

  test('a registration survives the loss of its file and a change of cluster', async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const file = join(folder(t), 'vm.qcow2');
    await node.succeed(['images', 'overlay', 'base:1', file]);
    await until('the registration is published', async () =>
      (await node.api('GET', '/docs/image-catalogue/entries?prefix=overlay/')).items.length === 1);
    await node.stop();
    rmSync(join(node.dir, 'overlays'));
    await node.restart({ samePort: true });
    await until('the registration is restored', () => existsSync(join(node.dir, 'overlays')));
    await node.api('POST', '/cluster', { json: {} });
    assert.equal((await overlaysOf(node))[0].path, file);

    rmSync(file);
    await node.succeed(['images', 'overlay', '--unregister', file]);
    await sees(node, []);
    await node.fails(['images', 'overlay', '--unregister', file], code.notFound, /No overlay on this host/);
  });

  test('an unmounted volume does not end a registration', { skip: cannotMount }, async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const dir = folder(t);
    const [volume, control] = [join(dir, 'volume'), join(dir, 'control')];
    mkdirSync(volume);
    execFileSync('mount', ['-t', 'tmpfs', 'volume', volume]);
    try {
      for (const file of [join(volume, 'vm'), control]) await node.succeed(['images', 'overlay', 'base:1', file]);
    } finally {
      execFileSync('umount', ['--lazy', volume]);
    }
    rmSync(volume, { recursive: true });
    rmSync(control);
    await sees(node, [join(volume, 'vm')]);
    assert.equal((await overlaysOf(node))[0].visible, false);
  });

  test('a reader of images can register, but neither probe paths nor end a registration', async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const file = join(folder(t), 'vm.qcow2');
    await node.succeed(['images', 'overlay', 'base:1', file]);
    const [{ id, host, node_name: nodeName }] = await overlaysOf(node);
    assert.equal(nodeName, 'a');
    await until('the registration is audited', async () =>
      JSON.stringify(await node.api('GET', '/audit', asOwner(node))).includes(file));
    const owner = { env: { FIRN_DATA_DIR: node.dir } };
    await setPassword(node);
    const { out: token } = await node.succeed(['token', 'new', '-q', 'vm', '--scope', 'images:read'], owner);
    const headers = { authorization: `Bearer ${token.trim().split('.')[0]}` };
    const versions = async () => (await node.api('GET', `/overlays?path=${file}`, { headers })).items.map((it) => it.version);
    const register = (path, fileId) =>
      node.api('POST', '/overlays', { headers, json: { name: 'base', version: '2', host, path, file_id: fileId } });
    for (const path of [file, `${file}.absent`]) assert.equal((await register(path, '1:0.000000000')).visible, false);
    assert.ok((await register(file, String(execFileSync('stat', ['--printf=%i:%.9W', file])))).visible);
    assert.equal((await node.call('DELETE', `/api/v1/overlays/${id}`, { headers })).status, 403);
    assert.deepEqual(await versions(), ['1', '2']);
    await node.api('POST', '/overlays', { headers, json: { name: 'base', version: '2', host, path: file, temporary: true } });
    assert.deepEqual(await versions(), ['1', '2', '2'], 'a temporary registration would weaken the protection');

    assert.match((await node.cli(['images', 'overlay', '--register', 'base:2', file], owner)).err, /is not base:2/);
    await node.succeed(['images', 'overlay', '--register', 'base:1', file], owner);
    assert.deepEqual(await versions(), ['1']);
  });

  test('qemu waits for a node that starts later', { skip: noQemu }, async (t) => {
    const { nodes: [node] } = await startLab(t, 'a');
    const file = join(folder(t), 'vm.qcow2');
    await node.succeed(['images', 'overlay', 'base:1', file, '--nbd']);
    await node.stop();
    const copy = qemuImg('--trace', 'qio_channel_socket_connect_fail', 'convert', '-O', 'raw', file, `${file}.raw`);
    t.after(() => copy.child.kill('SIGKILL'));
    await new Promise((resolve) => copy.child.stderr.once('data', resolve));
    await node.restart({ samePort: true });
    await copy;
    assert.ok(BASE.equals(readFileSync(`${file}.raw`)));
  });
});

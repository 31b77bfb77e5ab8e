// `firn images commit`. qemu-io plays the VM, and `qemu-img compare` judges the result.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, realpathSync, renameSync, rmSync, statSync, truncateSync,
  utimesSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';

import { code, lines } from '../lib/cli.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { startWithNbd } from '../lib/nbd.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const noQemu = lacking('qemu-img', 'qemu-io');
const MiB = 1 << 20;
// It has a hole, and ends within a sector.
const BASE = Buffer.concat([randomBytes(2 * MiB), Buffer.alloc(MiB), randomBytes(MiB + 100)]);

const qemuImg = (...args) => promisify(execFile)('qemu-img', args);
const write = (file, ...commands) => promisify(execFile)('qemu-io', [...commands.flatMap((c) => ['-c', c]), file]);
const statusOf = async (node, ref) => (await node.call('GET', `/api/v1/images/${ref.replace(':', '/')}`)).status;

/** A node with base:1, whose content is also in the file `base`. */
async function startLab(t, { args = [], ...options } = {}) {
  const node = await startWithNbd(t, { ...options, args: ['--http.allowed_hosts=localhost', ...args] });
  const dir = realpathSync(tempDir(t));
  const base = join(dir, 'base.raw');
  writeFileSync(base, BASE);
  await node.succeed(['images', 'add', 'base:1', base, '--os', 'linux', '--arch', 'amd64', '--description', 'plain',
    '--label', 'team=web,tier=base']);
  return { node, dir, base };
}

async function newOverlay(node, dir, name, ref = 'base:1') {
  await node.succeed(['images', 'overlay', ref, join(dir, name)]);
  return join(dir, name);
}

/** An overlay of a local copy of base:1, which qemu-img creates with `options`. */
async function newByHand({ node, dir, base }, name, options = 'compat=1.1') {
  const file = join(dir, name);
  await qemuImg('create', '-f', 'qcow2', '-o', options, '-F', 'raw', '-b', base, file);
  await node.succeed(['images', 'overlay', '--register', 'base:1', file]);
  return file;
}

async function commit(node, file, ref, ...options) {
  const [image] = lines(await node.output(['images', 'commit', file, ref, '--json', ...options]));
  assert.equal(image.size, JSON.parse((await qemuImg('info', '--output=json', file)).stdout)['virtual-size']);
  await qemuImg('compare', '-F', 'raw', file, node.nbd(ref));
  return image;
}

/** A proxy to `node`. After `stalls(piece, bytesSoFar)` is true, it holds requests until `resume()`. */
async function startProxy(t, node, stalls) {
  const proxy = { bytes: 0 };
  const server = createServer((client) => {
    const upstream = connect(new URL(node.cliUrl).port, '127.0.0.1');
    for (const socket of [client, upstream]) socket.on('error', () => {});
    upstream.pipe(client);
    client.on('close', () => upstream.destroy()).on('data', (piece) => {
      proxy.bytes += piece.length;
      if (!proxy.held && stalls?.(piece, proxy.bytes)) {
        proxy.held = [];
        proxy.resume = () => {
          upstream.write(Buffer.concat(proxy.held));
          proxy.isResumed = true;
        };
      }
      if (proxy.held && !proxy.isResumed) proxy.held.push(piece);
      else upstream.write(piece);
    });
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  return Object.assign(proxy, { url: `http://localhost:${server.address().port}` });
}

describe('images commit', { concurrency: 3, skip: noQemu }, () => {
  test('an overlay that was moved to another directory needs no new registration', async (t) => {
    const { node, dir } = await startLab(t);
    const moved = join(tempDir(t), 'moved.qcow2');
    renameSync(await newOverlay(node, dir, 'vm.qcow2'), moved);
    await commit(node, moved, 'web:1');
  });

  test('a version equals its overlay, and only the changes are uploaded', async (t) => {
    const { node, dir } = await startLab(t);
    const file = await newOverlay(node, dir, 'vm.qcow2');
    await write(file, 'write -P 1 100k 5k', 'write -z 1M 128k', 'write -P 2 2500k 512');
    const before = readFileSync(file);
    const proxy = await startProxy(t, node);
    assert.equal(await node.output(['images', 'commit', file, 'web:1'], { url: proxy.url }), 'web:1');
    assert.ok(proxy.bytes < 100_000, `${proxy.bytes} bytes`);
    assert.ok(readFileSync(file).equals(before));

    const first = await commit(node, file, 'web:1');
    const { hash } = await node.api('GET', '/images/base/1');
    assert.deepEqual([first.parent, first.format, first.os, first.arch, first.labels, first.description ?? ''],
      [{ name: 'base', version: '1', hash }, 'raw', 'linux', 'amd64', { team: 'web', tier: 'base' }, '']);

    await write(file, 'write -P 3 0 512');
    await node.fails(['images', 'commit', file, 'web:1'], code.failed, /already exists[^]*images commit \S+ web:2/);
    const second = await commit(node, file, 'web:2', '--os', 'bsd', '--arch', 'arm64', '--description', 'tuned',
      '--label', 'tier=app', '--copies', '1');
    assert.deepEqual([second.os, second.arch, second.description, second.labels],
      ['bsd', 'arm64', 'tuned', { team: 'web', tier: 'app' }]);

    await node.succeed(['images', 'rm', 'base:1']);
    assert.equal((await commit(node, file, 'web:3')).hash, second.hash);
    await node.fails(['images', 'commit', file, 'web'], code.usage, /version is missing.* web:4/);
    await node.fails(['images', 'commit', 'web:4', file], code.usage, /overlay comes first/);
  });

  test('compressed clusters, subclusters, snapshots, resizing and a crash', async (t) => {
    const lab = await startLab(t);
    const cases = {
      compressed: ['compat=0.10', (f) => write(f, 'write -c -P 1 64k 64k', 'write -P 2 1M 4k')],
      subclusters: ['extended_l2=on,cluster_size=16k', (f) => write(f, 'write -P 1 1536 512', 'write -z 4k 1k')],
      async snapshot(f) {
        await write(f, 'write -P 1 0 128k');
        await qemuImg('snapshot', '-c', 'old', f);
        await write(f, 'write -P 2 4k 4k', 'discard 64k 64k');
      },
      grown: (f) => write(f, 'truncate 9M', 'write -P 1 8M 4k'),
      shrunk: (f) => qemuImg('resize', '--shrink', f, '1500k'),
      regrown: (f) => write(f, 'truncate 1M', 'truncate 5M'),
      dirty: ['lazy_refcounts=on', (f) => assert.rejects(write(f, 'write -P 1 0 64k', 'flush', 'sigraise 9'))],
    };
    for (const [name, value] of Object.entries(cases)) {
      const [options, change] = Array.isArray(value) ? value : [undefined, value];
      const file = await newByHand(lab, name, options);
      await change(file);
      await commit(lab.node, file, `${name}:1`);
    }
  });

  test('a base that is not raw is converted', async (t) => {
    const { node, dir, base } = await startLab(t);
    for (const format of ['qcow2', 'vmdk']) {
      await qemuImg('convert', '-O', format, base, join(dir, `base.${format}`));
      await node.succeed(['images', 'add', `${format}:1`, join(dir, `base.${format}`)]);
      const file = await newOverlay(node, dir, format, `${format}:1`);
      await write(file, 'write -P 1 100k 5k', 'write -z 1M 128k', 'truncate 6M');
      assert.match((await node.succeed(['images', 'commit', file, `${format}:2`])).err, /complete disk is converted/);
      await qemuImg('compare', '-F', 'raw', file, node.nbd(`${format}:2`));
    }
  });

  test('an external snapshot is refused until it is merged', async (t) => {
    const { node, dir, base } = await startLab(t);
    await qemuImg('convert', '-O', 'qcow2', base, join(dir, 'copy'));
    await node.succeed(['images', 'add', 'qcow2:1', join(dir, 'copy')]);
    const file = await newOverlay(node, dir, 'vm', 'qcow2:1');
    await write(file, 'write -P 1 100k 5k');
    const stack = async (name, backing) => {
      await qemuImg('create', '-f', 'qcow2', '-F', 'qcow2', '-b', backing, join(dir, name));
      await write(join(dir, name), 'write -P 2 2M 5k');
      await node.succeed(['images', 'overlay', '--register', 'qcow2:1', join(dir, name)]);
      return join(dir, name);
    };
    const refused = (top) => node.fails(['images', 'commit', top, 'web:1'], code.failed, /external snapshot/);
    const snapshot = await stack('snapshot', file);
    await refused(snapshot);
    await node.succeed(['images', 'overlay', '--unregister', snapshot]);
    await refused(snapshot);
    await refused(await stack('second', 'snapshot'));
    // The lower overlay is named like the base in the mount, and then is missing.
    mkdirSync(join(dir, 'qcow2'));
    await qemuImg('create', '-f', 'qcow2', '-F', 'qcow2', '-b', file, join(dir, 'qcow2/1'));
    await refused(await stack('disguised', 'qcow2/1'));
    const orphan = await stack('orphan', 'second');
    await node.succeed(['images', 'overlay', '--unregister', join(dir, 'second')]);
    rmSync(join(dir, 'second'));
    await refused(orphan);
    assert.equal(await statusOf(node, 'web:1'), 404);

    await qemuImg('commit', snapshot);
    for (const [top, ref] of [[file, 'web:1'], [await stack('of-a-copy', 'copy'), 'web:2']]) {
      await node.succeed(['images', 'commit', top, ref]);
      await qemuImg('compare', '-F', 'raw', top, node.nbd(ref));
    }

    // Nothing proves what a deleted copy of the base contained.
    const [ofCopy, ofRaw] = [join(dir, 'of-a-copy'), join(dir, 'of-raw')];
    await qemuImg('create', '-f', 'qcow2', '-F', 'raw', '-b', base, ofRaw);
    await node.succeed(['images', 'overlay', '--register', 'base:1', ofRaw]);
    for (const copy of [base, join(dir, 'copy')]) rmSync(copy);
    await node.fails(['images', 'commit', ofRaw, 'web:3'], code.failed, /Cannot examine the backing file [^]*firn images url/);
    await node.fails(['images', 'commit', ofCopy, 'web:4'], code.failed, /Cannot examine the backing file .*No such file/);
    await qemuImg('rebase', '-u', '-F', 'qcow2', '-b', (await node.output(['images', 'url', 'qcow2:1'])).trim(), ofCopy);
    await node.succeed(['images', 'commit', ofCopy, 'web:4']);
    await qemuImg('compare', '-f', 'raw', '-F', 'raw', node.nbd('web:2'), node.nbd('web:4'));
  });

  test('the node fetches the base first, also for a token that is limited to images', async (t) => {
    const { node: source, dir } = await startLab(t, { cluster: 'lab' });
    const node = await startWithNbd(t, { cluster: 'lab' });
    await source.api('PATCH', '/limits', { json: { upload_bytes_per_s: 20_000 } });
    await node.connect(source.peer);
    await until('the base is listed', async () => await statusOf(node, 'base:1') === 200);
    const file = await newOverlay(node, dir, 'vm.qcow2');
    const withoutBase = `json:${JSON.stringify({ driver: 'qcow2', backing: null, file: { filename: file } })}`;
    await write(withoutBase, 'write -P 1 64k 64k');
    await setPassword(node);
    const token = await node.output(['token', 'new', '-q', 'ci', '--scope', 'images:read,images:write'],
      { env: { FIRN_DATA_DIR: node.dir } });
    const client = node.spawn(['images', 'commit', file, 'web:1', '--sign', newPublisher(t).file],
      { env: { FIRN_TOKEN: token } });
    await Promise.race([once(client.stderr, 'data'), client.done]);
    await source.api('PATCH', '/limits', { json: { upload_bytes_per_s: 1e9 } });
    const done = await client.done;
    assert.equal(done.code, code.ok, done.err);
    assert.match(done.err, /fetching the rest of base:1/);
    await until('the version is listed', async () => await statusOf(source, 'web:1') === 200);
    await qemuImg('compare', '-F', 'raw', file, source.nbd('web:1'));
  });

  test('a commit is signed only if its base is certain', async (t) => {
    const ci = newPublisher(t);
    const lab = await startLab(t, { args: [`--trust.publishers=${ci.entry('web')}`] });
    const { node, dir } = lab;
    const file = await newOverlay(node, dir, 'vm.qcow2');
    await write(file, 'write -P 1 0 4k');
    await node.fails(['images', 'commit', file, 'web:1'], code.failed, /sign/);
    assert.equal((await commit(node, file, 'web:1', '--sign', ci.file)).signatures.length, 1);
    await node.fails(['images', 'commit', await newByHand(lab, 'named'), 'web:2', '--sign', ci.file], code.failed,
      /without its hash/);
    await node.fails(['--node', 'other', 'images', 'commit', file, 'web:2', '--sign', ci.file], code.usage,
      /--node cannot be combined with signing/);

    // A member understates the size of the base, so that the rest of the disk would become zeros.
    const { hash } = await node.api('GET', '/images/base/1');
    await node.api('PUT', `/docs/image-catalogue/entries/image/base/1/${hash}/`,
      { body: JSON.stringify({ size: MiB, format: 'raw' }) });
    await until('the entry is altered', async () => (await node.api('GET', '/images/base/1')).size === MiB);
    await node.succeed(['images', 'overlay', '--unregister', file]);
    await node.succeed(['images', 'overlay', '--register', 'base:1', file]);
    await node.fails(['images', 'commit', file, 'web:2', '--sign', ci.file], code.failed, /larger than the registration/);
    assert.equal(await statusOf(node, 'web:2'), 404);
  });

  test('the header of an overlay cannot add another file to a version', async (t) => {
    const lab = await startLab(t);
    const { node, dir } = lab;
    const refused = (file, exit, message) => node.fails(['images', 'commit', file, 'web:1'], exit, message);
    const other = join(dir, 'other.raw');
    writeFileSync(other, randomBytes(BASE.length));

    const file = await newOverlay(node, dir, 'vm.qcow2');
    copyFileSync(file, join(dir, 'copy'));
    await refused(join(dir, 'copy'), code.notFound, /not registered/);
    for (const backing of [other, '', node.nbd('0'.repeat(64))]) {
      await qemuImg('rebase', '-u', '-F', 'raw', '-b', backing, file);
      await refused(file, code.notFound, /is not base:1/);
    }
    await refused(await newByHand(lab, 'split', `data_file=${join(dir, 'data')}`), code.failed, /in another file/);

    // A registration by name does not vouch for a backing file, even for one that is named like the base in the mount.
    const named = await newByHand(lab, 'named');
    mkdirSync(join(dir, 'base'));
    copyFileSync(other, join(dir, 'base/1'));
    for (const [backing, message] of [[other, /differs from its registered base/], ['base/1', /differs from its registered base/],
      [node.nbd('other:1'), /Cannot identify the backing file/]]) {
      await qemuImg('rebase', '-u', '-F', 'raw', '-b', backing, named);
      await refused(named, code.failed, message);
    }
    assert.equal(await statusOf(node, 'web:1'), 404);
    await qemuImg('rebase', '-u', '-F', 'raw', '-b', 'base.raw', named);
    await commit(node, named, 'web:1', '--unsigned');
  });

  test('a path in the Proxmox layout must name the registered base', async (t) => {
    const { node, dir, base } = await startLab(t);
    await node.succeed(['images', 'add', 'my_os:1+b', base]);
    const file = join(dir, 'vm.qcow2');
    const setBacking = (path) => qemuImg('rebase', '-u', '-F', 'raw', '-b', join(dir, path), file);
    const register = (ref) => ['images', 'overlay', '--register', ref, file];
    await qemuImg('create', '-f', 'qcow2', file, '1M');
    for (const path of ['import/base_2.raw', 'import/my+5fos_1+2bb.raw', 'template/iso/base_2.iso']) {
      await setBacking(path);
      await node.fails(register('base:1'), code.notFound, /is not base:1/);
    }
    await setBacking('import/my+5fos_1+2bb.raw');
    await node.succeed(register('my_os:1+b'));
    assert.doesNotMatch((await node.succeed(['images', 'commit', file, 'web:1'])).err, /Warning/);
    await setBacking('import/base_1.raw');
    await node.fails(['images', 'commit', file, 'web:2'], code.notFound, /is not my_os:1/);
  });

  test('an existing version keeps its metadata, and no version is its own parent', async (t) => {
    const { node, dir, base } = await startLab(t);
    truncateSync(base, MiB);
    await node.succeed(['images', 'add', 'a:1', base, '--os', 'linux', '--arch', 'amd64', '--label', 'a=1']);
    await node.succeed(['images', 'add', 'b:1', base, '--os', 'freebsd', '--arch', 'arm64', '--label', 'b=1',
      '--description', 'other']);
    const file = await newOverlay(node, dir, 'vm.qcow2', 'a:1');
    const b = await commit(node, file, 'b:1');
    assert.deepEqual([b.os, b.arch, b.labels, b.description, b.parent ?? null],
      ['freebsd', 'arm64', { b: '1' }, 'other', null]);
    assert.equal((await commit(node, file, 'a:1')).parent ?? null, null);
    const parent = { name: 'b', version: '1', hash: b.hash };
    assert.equal((await node.api('PATCH', '/images/b/1', { json: { parent } })).parent ?? null, null);
  });

  test('an overlay that is in use, damaged or encrypted is refused', async (t) => {
    const lab = await startLab(t);
    const { node, dir } = lab;
    const refused = (file, message) => node.fails(['images', 'commit', file, 'web:1'], code.failed, message);
    const file = await newByHand(lab, 'vm.qcow2');
    const vm = guard(spawn('qemu-io', [file]));
    await once(vm.stdout, 'data');
    await refused(file, /in use/);
    vm.stdin.end('write -P 1 1M 64k\n');
    await once(vm, 'close');

    const intact = readFileSync(file);
    for (const [at, value, message] of [[35, 2, /encrypted/], [79, 2, /corrupt/], [0, 0, /not a qcow2/],
      [23, 1, /qemu-img info` failed/]]) {
      writeFileSync(file, Buffer.from(intact).fill(value, at, at + 1));
      await refused(file, message);
    }
    writeFileSync(file, intact);
    truncateSync(file, intact.length - 4096);
    await refused(file, /qemu-img check/);

    writeFileSync(file, intact);
    await qemuImg('create', '-f', 'qcow2', join(dir, 'inner'), '1M');
    await write(file, `write -s ${join(dir, 'inner')} 0 192k`);
    await refused(file, /header of an image file/);
    assert.equal(await statusOf(node, 'web:1'), 404);
  });

  test('a commit locks its overlay, and kill -9 leaves nothing', async (t) => {
    const { node, dir } = await startLab(t);
    const file = await newOverlay(node, dir, 'vm.qcow2');
    await write(file, 'write -P 1 0 3M');
    const largeFiles = () => readdirSync(node.dir, { recursive: true }).filter((name) =>
      !/\.db/.test(name) && statSync(join(node.dir, name), { throwIfNoEntry: false })?.size > MiB).sort().join();
    const before = largeFiles();
    async function startStalled(stalls) {
      const proxy = await startProxy(t, node, stalls);
      const client = node.spawn(['images', 'commit', file, 'web:1'], { url: proxy.url });
      await until('the commit is stalled, and the node has data', () => proxy.held && largeFiles() !== before);
      return { proxy, client };
    }
    const isUploading = (piece, bytes) => bytes > 2.5 * MiB;
    const isPublishing = (piece) => piece.includes('PUT /api/v1/images/');

    for (const stalls of [isUploading, isPublishing]) {
      const { client } = await startStalled(stalls);
      await assert.rejects(write(file, 'write 0 512'), /"write" lock/);
      client.kill('SIGKILL');
      await client.done;
      await until('prune has removed the data', async () => {
        await node.succeed(['prune']);
        return largeFiles() === before;
      });
      assert.equal(await statusOf(node, 'web:1'), 404);
    }

    utimesSync(file, 1, 1);
    const { proxy, client } = await startStalled(isUploading);
    writeFileSync(file, readFileSync(file), { flag: 'r+' }); // ignores the lock
    utimesSync(file, 1, 1);
    proxy.resume();
    assert.match((await client.done).err, /changed while it was read/);
    assert.equal(await statusOf(node, 'web:1'), 404);
    await commit(node, file, 'web:1');
  });
});

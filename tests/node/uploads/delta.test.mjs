// A client on another machine uploads only the blocks that the cluster lacks. A proxy counts the bytes.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { start, succeed } from '../lib/cli.mjs';
import { noise, writeFiles } from '../lib/content.mjs';
import { Deployment, hostsMissing } from '../lib/deployment.mjs';
import { hexText, MIB, writeSparse } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tree } from '../lib/iroh_wire.mjs';
import { setPassword } from '../lib/login.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, hasFile, stateOf } from '../lib/stored.mjs';
import { cuttingProxy, PROXIED, untilWritten, uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

/** The bytes of an upload that has found its base. */
const LITTLE = 100_000;

const scope = fileScope();
let site, first, second, single;
before(async () => {
  site = await Deployment.start(scope, { args: [PROXIED], consumers: ['hazel'] });
  [first, second] = site.members;
  single = await Firnd.start(scope, { args: [PROXIED] });
});

const insert = (bytes, at, added) => Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at)]);
const fileWith = (t, bytes, name = 'disk') => join(writeFiles(tempDir(t), { [name]: bytes }), name);

/** Runs a command without any cache. The result also has the bytes that were `sent` and `received`. */
async function run(t, node, args, { cuts, env } = {}) {
  const remote = site.members.includes(node) ? site.remote(node) : undefined;
  const proxy = await cuttingProxy(t, remote ?? node, cuts);
  const done = await succeed(args, { url: proxy.url, hostEnv: remote?.env, env: { XDG_CACHE_HOME: tempDir(t), ...env } });
  proxy.close();
  return { ...done, sent: proxy.sent, received: proxy.received };
}

/** Adds a version, and checks the node's copy. */
async function add(t, node, ref, path, options) {
  const done = await run(t, node, ['images', 'add', ref, path], options);
  const { hash } = await node.api('GET', `/images/${ref.replace(':', '/')}`);
  assert.ok(hasFile(node, { hash, bytes: readFileSync(path) }), ref);
  return { ...done, hash };
}

const assertBelow = ({ sent }, limit) => assert.ok(sent < limit, `${sent} bytes were sent`);

test('an image is compressed, and its next version omits the blocks that have moved', { skip: hostsMissing }, async (t) => {
  const data = hexText(2 * MIB);
  const diskOf = (at, bytes) => writeSparse(join(tempDir(t), 'disk'), 9 * MIB + 5, [[at, bytes]]);
  assertBelow(await add(t, first, 'web:1.0', diskOf(0, data)), 0.6 * data.length);
  await add(t, first, 'web:2.0', diskOf(0, randomBytes(MIB)));
  const path = diskOf(3 * MIB, insert(data, MIB, randomBytes(1024)));
  assertBelow(await add(t, first, 'web:1.1', path), LITTLE);
  assert.match((await run(t, first, ['images', 'add', 'web:1.2', path])).err, /Uploaded \d+ B for 2\.00 MiB of data/);
  assert.doesNotMatch((await first.succeed(['images', 'add', 'web:1.3', path, '--sign', site.publisher.file])).err, /Uploaded/, 'a local upload is plain');
  assert.ok((await site.consumers[0].succeed(['images', 'get', 'web:1.1', '-o', '-'])).bytes.equals(readFileSync(path)));
});

test('a sample of a large base decides whether the client needs its complete listing', async (t) => {
  const data = noise(64 * MIB);
  await single.api('PUT', '/images/large/1', { body: data });
  const related = await add(t, single, 'large:2', fileWith(t, data.subarray(9 * MIB, 17 * MIB)));
  assertBelow(related, LITTLE);
  await single.api('DELETE', '/images/large/2');
  const unrelated = await add(t, single, 'large:3', fileWith(t, randomBytes(5 * MIB)));
  assert.ok(unrelated.received < related.received / 4, `${unrelated.received} bytes were received`);
});

test('a compressed qcow2 file gets a hint', { skip: lacking('qemu-img') }, async (t) => {
  const raw = fileWith(t, hexText(65536));
  for (const flags of [[], ['-c']]) {
    execFileSync('qemu-img', ['convert', ...flags, '-O', 'qcow2', raw, `${raw}.qcow2`]);
    const { err } = await single.succeed(['images', 'add', `packed:${flags.length}`, `${raw}.qcow2`]);
    assert.equal(err.includes('--convert raw'), flags.length > 0, err);
  }
});

test('a member fetches the base from another member, unless that is slow', { skip: hostsMissing || lacking('sqlite3') }, async (t) => {
  const data = randomBytes(4 * MIB);
  async function addOnFirst(ref, bytes) {
    await first.listUnreplicated(ref, tree(bytes).hash.toString('hex'), bytes.length);
    return add(t, first, ref, fileWith(t, bytes));
  }
  const { hash } = await addOnFirst('far:1', data);
  await until('the version is known', async () => (await second.call('GET', '/api/v1/images/far/1')).status === 200);
  assert.equal(await stateOf(second, hash), 'absent');
  assertBelow(await add(t, second, 'far:2', fileWith(t, insert(data, MIB, randomBytes(4096)))), LITTLE);

  const distant = await addOnFirst('far:3', randomBytes(4 * MIB));
  await until('the version is known', async () => (await second.call('GET', '/api/v1/images/far/3')).status === 200);
  await second.succeed(['limits', '--download', '50KB/s']);
  t.after(() => second.succeed(['limits', '--download', 'none']));
  assertBelow(await add(t, second, 'far:4', fileWith(t, data)), LITTLE);
  await until('the fetch is cancelled', async () => (await second.api('GET', '/transfers')).items
    .some((transfer) => transfer.hash === distant.hash && transfer.state === 'cancelled'));
});

test('send finds shifted data in the previous file or folder, on any member', { skip: hostsMissing }, async (t) => {
  for (const name of ['dump', 'site/logs/dump']) {
    let bytes = randomBytes(4 * MIB);
    for (const [i, node] of [first, first, second].entries()) {
      bytes = insert(bytes, 1000 + i * MIB, randomBytes(7));
      const top = name.split('/')[0];
      const done = await run(t, node, ['send', '--force', join(writeFiles(tempDir(t), { [name]: bytes }), top)]);
      if (i > 0) assertBelow(done, LITTLE);
      const cwd = tempDir(t);
      await node.succeed(['get', top], { cwd });
      assert.ok(readFileSync(join(cwd, name)).equals(bytes));
    }
  }
});

const deltaOf = (base, body, headers) => ({ body: Buffer.from(body, 'latin1'), headers: { ...headers,
  'content-encoding': 'firn-sparse', 'content-type': `application/vnd.firn.delta${base ? `; base=${base}` : ''}` } });

test('publish omits the blocks of the previous revision, and the node verifies the result', { skip: hostsMissing }, async (t) => {
  const files = { a: randomBytes(2 * MIB), b: randomBytes(2 * MIB + 1), c: 'small' };
  const publish = (node) => run(t, node, ['publish', 'app', writeFiles(tempDir(t), files)]);
  await publish(first);
  files.a = insert(files.a, 5000, randomBytes(3));
  assertBelow(await publish(second), LITTLE);
  for (const { path, hash } of (await second.api('GET', '/configs/app/content')).items)
    assert.ok((await second.getBytes(hash)).equals(Buffer.from(files[path])), path);

  const zeros = 'Z\x80\x10';
  for (const [code, body] of [['hash_mismatch', `${zeros}E\x20${'x'.repeat(32)}`], ['bad_request', `${zeros}E\0`],
    ['bad_request', zeros]])
    assert.equal((await first.call('PUT', '/api/v1/configs/app', deltaOf('', body))).body.code, code);
});

test('an upload resumes after kill -9 of either side, and after the loss of its base', async (t) => {
  const data = randomBytes(6 * MIB);
  const { hash } = await add(t, single, 'kill:1', fileWith(t, data));
  const next = () => fileWith(t, insert(data, 4 * MIB, randomBytes(2 * MIB)));
  const cutsWith = (action) => [{ at: MIB, before: () => untilWritten(single, 4 * MIB).then(action) }];

  const resumed = await add(t, single, 'kill:2', next(), { cuts: cutsWith(() => single.killAndRestart()) });
  assert.match(resumed.err, /Resuming.* for 8\.00 MiB of data/s);
  assertBelow(resumed, 3.5 * MIB);

  const path = next();
  const proxy = await cuttingProxy(t, single, cutsWith(() => child.kill('SIGKILL')));
  const child = start(['images', 'add', 'kill:3', path], { url: proxy.url });
  await child.done;
  proxy.close();
  assert.equal((await single.call('GET', '/api/v1/images/kill/3')).status, 404);
  assert.match((await add(t, single, 'kill:3', path)).err, /Resuming/);

  await single.api('PUT', '/images/lost/1', { json: { hash } });
  await add(t, single, 'lost:2', next(), { cuts: cutsWith(() => single.api('DELETE', '/images/lost/1')) });
  assert.deepEqual(uploadFiles(single, '.data'), []);
});

test('a damaged base gives no wrong version', async (t) => {
  const data = randomBytes(4 * MIB);
  const base = fileOf(single, (await add(t, single, 'bad:1', fileWith(t, data))).hash);
  const path = fileWith(t, insert(data, 0, randomBytes(MIB)));
  await add(t, single, 'bad:2', path, { cuts: [{ at: MIB / 2, before: () => flipBit(base, MIB) }] });
});

test('a file that changes after it was hashed is sent again', async (t) => {
  const data = randomBytes(4 * MIB);
  await add(t, single, 'changed:1', fileWith(t, data));
  const path = fileWith(t, insert(data, 0, randomBytes(MIB)));
  const change = () => writeFileSync(path, randomBytes(MIB), { flag: 'r+' });
  await add(t, single, 'changed:2', path, { cuts: [{ at: MIB / 2, before: change }] });
});

test('a token can neither list nor copy a base that it may not read', async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  const secret = hexText(100);
  const { hash } = await node.api('PUT', '/images/prod/1', { body: secret });
  const { hash: file } = await node.addBytes(hexText(100));
  const [writer, job, sender] = await Promise.all([node.newToken('w', 'images:write'),
    node.newToken('j', 'images:read', 'images:write'), node.newToken('s', 'blobs:write')]);
  const limited = await node.output(['token', 'new', 'ci', '--rule', 'images:write=ci']);
  await setPassword(node);
  const as = (token) => ({ authorization: `Bearer ${token}`, 'tus-resumable': '1.0.0' });

  for (const [token, path] of [[writer, 'images/prod/2/'], [limited, 'images/prod/2/'], [job, ''], [sender, ''], [job, 'configs/app/']])
    assert.equal((await node.call('GET', `/api/v1/${path}upload-base`, { headers: as(token) })).status, 403, path);

  /** Tries to make an upload of the 100 bytes of `base`. */
  async function copy(token, image, base, query = `hash=${base}`) {
    const path = image ? `image-uploads?image=${image}&version=2&` : 'uploads?';
    const { headers } = await node.call('POST', `/api/v1/${path}${query}`, { headers: { ...as(token), 'upload-length': 100 } });
    const { status, body } = await node.call('PATCH', `/api/v1/${headers.get('location')}`,
      deltaOf(base, 'C\x64\0E\0', { ...as(token), 'upload-offset': 0 }));
    return [status, body.detail];
  }
  const absent = await copy(job, 'prod', 'a'.repeat(64));
  assert.equal(absent[0], 409);
  for (const attempt of [[writer, 'prod', hash], [limited, 'ci', hash], [job, 'prod', file], [sender, '', file]])
    assert.deepEqual(await copy(...attempt), absent);
  assert.equal((await copy(job, 'prod', hash, 'os=linux'))[0], 400);
  assert.equal((await copy(job, 'prod', hash, `hash=${file}`))[0], 422);
  assert.equal((await copy(job, 'prod', hash))[0], 204);

  const path = fileWith(t, hexText(4 * MIB));
  for (let i = 0; i < 2; i++) {
    const { sent } = await run(t, node, ['add', path], { env: { FIRN_TOKEN: sender } });
    assert.ok(sent > 2 * MIB && sent < 3 * MIB, `only compression applies: ${sent}`);
  }
});

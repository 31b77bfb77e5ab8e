// firn images: with a remote client of a full member (`here`), and on a consumer (`attic`).
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { promisify } from 'node:util';

import { code, lines, program } from '../lib/cli.mjs';
import { startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const GIB = 2 ** 30;

const scope = fileScope();
let site;
let here;
let attic;
let cwd;

before(async () => {
  cwd = tempDir(scope);
  // Only "debian" is signed, because a signing client accepts fewer kinds of source.
  const publisher = newPublisher(scope);
  site = await Deployment.start(scope, { publisher, consumers: ['attic'], args: [`--trust.publishers=${publisher.entry('debian')}`] });
  [here, attic] = [site.remote(site.members[0]), ...site.consumers];
  for (const client of [here, attic]) client.cliOptions.cwd = cwd;
  delete here.cliOptions.hostEnv.FIRN_SIGNING_KEY;
});

/** Run a command that must succeed, and return its output. */
async function done(...args) {
  const got = await here.succeed(['images', ...args]);
  return got.out;
}

async function refused(exit, message, ...args) {
  const got = await here.cli(['images', ...args]);
  assert.match(got.err, message);
  assert.deepEqual([got.code, got.out], [exit, '']);
}

/** An empty qcow2 file of version 3, with the backing file `backing`. */
function qcow2(size, backing = '') {
  const bytes = Buffer.alloc(4 * 65536);
  bytes.write('QFI\xfb', 'latin1');
  bytes.writeUInt32BE(3, 4);
  bytes.writeBigUInt64BE(backing ? 512n : 0n, 8);
  bytes.writeUInt32BE(backing.length, 16);
  bytes.writeUInt32BE(16, 20); // clusters of 64 KiB
  bytes.writeBigUInt64BE(BigInt(size), 24);
  bytes.writeUInt32BE(Math.ceil(size / (65536 * 8192)), 36); // entries of the L1 table
  bytes.writeBigUInt64BE(3n * 65536n, 40);
  bytes.writeBigUInt64BE(65536n, 48); // refcounts
  bytes.writeUInt32BE(1, 56);
  bytes.writeUInt32BE(4, 96); // refcounts of 16 bits
  bytes.writeUInt32BE(104, 100);
  bytes.write(backing, 512);
  return bytes;
}

function file(name, bytes = randomBytes(100_000)) {
  writeFileSync(join(cwd, name), bytes);
  return bytes;
}

test('an image added on one node can be written to a file on another', async () => {
  const disk = file('disk.qcow2', qcow2(2 * GIB));
  const got = await here.cli(['images', 'add', 'debian:12.4', 'disk.qcow2', '--os', 'linux',
    '--arch', 'amd64', '--label', 'site=berlin', '-l', 'tier=test', '--description',
    'for the build machines', '--sign', site.publisher.file]);
  assert.equal(got.out, 'debian:12.4\n', got.err);
  assert.match(got.err, /^qcow2, 256 KiB, virtual size 2\.00 GiB$/m);

  const [image] = lines(await done('ls', '--json'));
  assert.deepEqual([image.name, image.version, image.format, image.os, image.arch,
    image.description, image.labels],
  ['debian', '12.4', 'qcow2', 'linux', 'amd64', 'for the build machines',
    { site: 'berlin', tier: 'test' }]);

  await until('the other node knows it', async () =>
    (await attic.cli(['images', 'ls', '-q'])).out === 'debian:12.4\n');
  for (const [args, name] of [[['images', 'get', 'debian'], 'debian-12.4.qcow2'],
    [['get', 'debian:12.4', '-o', 'a'], 'a'], [['get', 'debian:latest', '-o', 'b'], 'b']]) {
    await attic.succeed(args);
    assert.ok(readFileSync(join(cwd, name)).equals(disk), name);
  }
});

test('images ls prints a table or fields, and applies filters', async () => {
  file('raw.img');
  await done('add', 'alpine:3.1', 'raw.img', '--os', 'Linux');
  await done('add', 'alpine:3.10', 'raw.img');
  await done('add', 'alpine:3.9', 'raw.img');
  const names = async (...args) => (await done('ls', '-q', ...args)).trim().split('\n');
  assert.deepEqual(await names('alpine'), ['alpine:3.1', 'alpine:3.9', 'alpine:3.10']);
  assert.deepEqual(await names('--os', 'linux'), ['alpine:3.1', 'debian:12.4']);
  assert.deepEqual(await names('--format', 'QCOW2'), ['debian:12.4']);
  assert.deepEqual(await names('--label', 'site'), ['debian:12.4']);
  assert.deepEqual(await names('ALPINE:latest'), ['alpine:3.10']);
  assert.deepEqual((await done('ls', 'alpine:3.1')).trimEnd().split('\t').slice(0, 8),
    ['alpine:3.1', 'raw', '100000', '100000', 'Linux', '', '', 'complete']);
  const { screen } = await here.terminal(['images', 'ls'], { columns: 120 });
  assert.match((await here.terminal(['images', 'ls', '--format', 'raw'], { columns: 120 })).screen,
    /^IMAGE +FORMAT +SIZE +OS\/ARCH +HERE +ADDED\r\n/);
  assert.match(screen, /^IMAGE +FORMAT +SIZE +DISK +OS\/ARCH +SIGNED BY +HERE +ADDED\r\n/);
  assert.match(screen, /debian:12\.4 +qcow2 +256 KiB +2\.00 GiB +linux\/amd64 +ci +yes +0:\d\d/);
  await refused(code.notFound, /there is no image "nothing"\n.*`firn images ls`/, 'ls', 'nothing');
});

test('a channel points at a version until it is moved', async () => {
  const { hash } = await here.api('GET', '/images/alpine/3.9'); // and of 3.10
  const url = (version) => `${here.url('')}/api/v1/images/alpine/${version}/disk?hash=${hash}\n`;
  await done('promote', 'alpine:3.9', 'stable');
  assert.equal(await done('url', 'alpine:stable'), url('3.9'));
  assert.equal(await done('url', 'Alpine'), url('3.10'));
  await done('promote', 'alpine', '3.10', 'alpine:stable');
  assert.equal(await done('url', 'alpine', 'stable'), url('3.10'));
  const address = (await done('url', 'alpine:stable')).trim();
  const disk = Buffer.from(await (await here.fetchUrl(address)).arrayBuffer());
  assert.ok(disk.equals(readFileSync(join(cwd, 'raw.img'))));
  await done('rm', 'alpine:stable');
  await refused(code.notFound, /alpine has no version or channel "stable"; the latest is 3\.10/,
    'url', 'alpine:stable');
  await refused(code.usage, /the version is missing; the latest is 3\.10: firn images promote alpine:3\.10 new/,
    'promote', 'alpine', 'new');
  for (const args of [['promote', 'alpine:3.9', 'latest'], ['rm', 'alpine:latest'],
    ['add', 'alpine:latest', 'raw.img']])
    await refused(code.usage, /"latest" always means the latest version/, ...args);
});

test('an invalid image is refused with a suggested fix', async () => {
  file('page.qcow2', '<!DOCTYPE html><title>404</title>'.padEnd(70_000));
  await refused(code.failed, /given as qcow2, but the file is of no known format/,
    'add', 'page:1', 'page.qcow2');
  file('layer.qcow2', qcow2(GIB, '/etc/passwd'));
  await refused(code.failed, /image has a backing file.*qemu-img convert/,
    'add', 'layer:1', 'layer.qcow2');
  const { hash } = await site.members[0].addBytes(readFileSync(join(cwd, 'page.qcow2')),
    { tag: 'saved.qcow2' });
  await refused(code.failed, /given as qcow2/, 'add', 'page:1', 'saved.qcow2');
  assert.match(hash, /^[0-9a-f]{64}$/);
  await refused(code.usage, /\. is a folder/, 'add', 'page:1', '.');
  await refused(code.notFound, /there is no file none\.img, either locally or in the cluster/,
    'add', 'page:1', 'none.img');
  await refused(code.usage, /http or https/, 'add', 'page:1', 'ftp://origin.invalid/a.img');
  assert.doesNotMatch(await done('ls', '-q'), /page|layer/);
});

test('the content of a version cannot be changed', async () => {
  await done('add', 'alpine:3.9', 'raw.img');
  file('longer.img', randomBytes(100_001));
  file('other.img');
  const hint = /already exists with different content/;
  await refused(code.failed, hint, 'add', 'alpine:3.9', 'other.img');
  await refused(code.failed, /different content.*\n.*firn images add alpine:3\.11 longer\.img/,
    'add', 'alpine:3.9', 'longer.img');
});

test('a missing version is suggested', async () => {
  const suggests = (version, name, path = 'raw.img') => refused(code.usage,
    new RegExp(`the version is missing; for example: firn images add ${name}:${version} ${path}\n`),
    'add', name, path);
  await suggests('3\\.11', 'alpine');
  await suggests('20\\d\\d-[01]\\d-[0-3]\\d', 'new');
  for (const [last, next] of [['1.9', '1\\.10'], ['2.0-rc1', '2\\.0-rc2|2\\.1-rc1'],
    ['2024-01-31', '20\\d\\d-\\d\\d-\\d\\d'], ['20240131', '20\\d{6}'], ['v99', 'v100'],
    ['7-amd64', '8-amd64'], ['sid', '20\\d\\d-\\d\\d-\\d\\d']]) {
    await done('add', `next:${last}`, 'raw.img');
    await suggests(`(${next})`, 'next');
    await done('rm', `next:${last}`);
  }
  await refused(code.usage, /firn images add a:1 raw\.img/, 'add', 'raw.img', 'a:1');
});

test('a file from another node can be added as an image', async () => {
  const { hash } = await site.members[1].addBytes(randomBytes(50_000), { tag: 'golden:old' });
  await done('add', 'golden:1', 'golden:old', '--label', 'a=b,c=d');
  const [image] = lines(await done('ls', 'golden', '--json'));
  assert.deepEqual([image.hash, image.state, image.labels],
    [hash, 'complete', { a: 'b', c: 'd' }]);
  await done('add', 'golden:2', hash);
  assert.equal(await done('ls', '-q', 'golden'), 'golden:1\ngolden:2\n');
});

test('tags and files with a colon are found before images', async () => {
  const mine = randomBytes(1000);
  await site.members[0].addBytes(mine, { tag: 'alpine:3.9' });
  await here.succeed(['get', 'alpine:3.9', '-o', 'tagged']);
  assert.ok(readFileSync(join(cwd, 'tagged')).equals(mine));
  await here.api('DELETE', '/tags/alpine:3.9');
  await here.succeed(['get', 'alpine:3.9', '-o', 'image']);
  assert.ok(readFileSync(join(cwd, 'image')).equals(readFileSync(join(cwd, 'raw.img'))));
  const plain = await here.fails(['get', 'alpine'], code.notFound,
    /the cluster has no file with this name/);
  for (const word of ['nowhere:1', 'http://a/b'])
    assert.equal((await here.cli(['get', word])).err, plain.err.replace('alpine', word));
});

test('image references tolerate variations in spelling', async () => {
  const disk = readFileSync(join(cwd, 'raw.img'));
  for (const words of [['alpine', '3.9'], ['Alpine:3.9'], [' alpine:3.9 '], ['alpine:3.9/'],
    ['ALPINE', ' 3.9 ']]) {
    await here.succeed(['images', 'get', ...words, '-o', 'typed', '--force']);
    assert.ok(readFileSync(join(cwd, 'typed')).equals(disk));
  }
  mkdirSync(join(cwd, 'folder'));
  await done('get', 'alpine:3.9', '-o', 'folder');
  assert.ok(readFileSync(join(cwd, 'folder/alpine-3.9.img')).equals(disk));
  const [written] = lines(await done('get', 'alpine:3.9', '--json', '-o', 'typed'));
  assert.equal(written.state, 'completed');
  await refused(code.notFound, /there is no image "alpina"; did you mean "alpine"\?/,
    'get', 'alpina:3.9');
  await refused(code.usage, /the existing image is spelled alpine: firn images add alpine:4 raw\.img/,
    'add', 'Alpine:4', 'raw.img');
  for (const name of ['a b:1', 'ü:1', 'a:b:c', '-:1'])
    await refused(code.usage, /a-z A-Z 0-9/, 'add', '--', name, 'raw.img');
  for (const name of ['', ':', ':1', 'a:', ' :1', '\u001b[2J:1'])
    await refused(code.usage, /NAME:VERSION, such as debian:12\.4/, 'get', name);
  await refused(code.usage, /KEY=VALUE/, 'add', 'a:1', 'raw.img', '--label', 'plain');
  await refused(code.usage, /To write to a file: -o out\.img/, 'get', 'alpine:3.9', 'out.img');
  await refused(code.usage, /did you mean "images rm"/, 'delete', 'alpine:3.9');
});

test('the shell completes an image after the colon', async () => {
  const words = async (kind, begun) =>
    (await here.cli(['__complete', kind, begun])).out.trim().split('\n');
  await done('promote', 'alpine:3.9', 'old');
  assert.deepEqual(await words('images', ''), ['alpine:3.1', 'alpine:3.9', 'alpine:old',
    'alpine:3.10', 'debian:12.4', 'golden:1', 'golden:2']);
  assert.ok((await words('sources', 'alpine:')).includes('alpine:old'));
  const script = `source <(${program} completion bash)
    firn() { ${program} "$@"; }
    COMP_WORDBREAKS=: COMP_LINE=$1 COMP_POINT=\${#1}
    _firn; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const { stdout } = await promisify(execFile)('bash',
    ['-c', script, 'bash', `firn --url ${here.url('')} get alpine:3.1`], { env: { ...process.env, FIRN_TOKEN: here.token } });
  assert.equal(stdout, '3.1\n3.10\n');
});

test('a conflict is shown, and ends when one side is deleted', async (t) => {
  const [left, right] = await startWithSecret(t, 'left', 'right');
  const images = (...args) => left.output(['images', ...args]);
  const [one, two] = [randomBytes(1000), randomBytes(1000)];
  await right.api('PUT', '/images/both/1', { body: two });
  await left.api('PUT', '/images/both/1', { body: one });
  await left.connect(right.peer);
  await untilLinked(left, right);
  await until('both are known', async () =>
    (await left.api('GET', '/images?name=both')).items.length === 2);
  const { screen } = await left.terminal(['images', 'ls', 'both'], { columns: 140 });
  const digits = screen.match(/firn images rm both:1 --hash ([0-9a-f]{12})/)?.[1];
  assert.ok(digits, screen);
  assert.match(screen, new RegExp(` CONFLICT .*\\r\\n.* \\(used\\) .*\\r\\n.* ${digits} `));
  const whole = lines(await images('ls', 'both', '--json')).find((i) => i.hash.startsWith(digits));
  await images('add', 'both:2', whole.hash);
  await images('rm', 'both:1', '--hash', digits);
  const [kept, ...more] = lines(await images('ls', 'both:1', '--json'));
  assert.deepEqual([kept.conflict, more.length], [false, 0]);
  assert.notEqual(kept.hash.slice(0, 12), digits);
});

test('a deleted version disappears from all nodes', async () => {
  await refused(code.failed, /the channel old points to it/, 'rm', 'alpine:3.9');
  await done('rm', 'alpine:old', 'alpine:3.9', 'alpine:3.1');
  await done('rm', 'alpine', '3.10');
  await until('on the other as well', async () =>
    !(await attic.cli(['images', 'ls', '-q'])).out.includes('alpine'));
  await refused(code.notFound, /there is no image "alpine"/, 'rm', 'alpine:3.9');
  await refused(code.usage, /the version is missing; `firn images ls debian`/, 'rm', 'debian');
});

const rows = (text) => text.split('\n').filter(Boolean);

test('images copies sets and lists the replicas', async () => {
  file('spread.raw');
  await done('add', 'spread:1', 'spread.raw');
  await until('the full members are known', async () =>
    rows(await done('copies', 'spread:1')).length === 3);
  await until('two have a replica', async () => rows(await done('copies', 'spread:1', '-q')).length === 2);
  await done('copies', 'spread:1', 'all');
  await until('each has a replica', async () =>
    rows(await done('copies', 'spread:1', '-q')).length === 3);
  await done('copies', 'spread:1', 'none');
  await refused(code.usage, /replicas must be 1 to 1000, all or none/, 'copies', 'spread:1', 'x');
  await refused(code.usage, /must be KEY=VALUE/, 'copies', 'spread:1', '2', '--where', 'x');
});

test('prefetch caches an image and pin keeps it', async () => {
  file('pinned.raw');
  await done('add', 'pinned:1', 'pinned.raw');
  const state = async () => JSON.parse((await attic.cli(['images', 'ls', 'pinned', '--json'])).out).state;
  await until('the other machine knows it', async () =>
    (await attic.cli(['images', 'ls', 'pinned', '-q'])).out !== '');
  assert.equal(await state(), 'absent');
  await attic.cli(['images', 'prefetch', 'pinned:1']);
  await until('it is there', async () => await state() === 'complete');
  await attic.cli(['images', 'pin', 'pinned:1']);
  await attic.cli(['prune']);
  assert.equal(await state(), 'complete');
  await attic.cli(['images', 'unpin', 'pinned:1']);
  await attic.cli(['prune']);
  assert.equal(await state(), 'absent');
  await refused(code.notFound, /not pinned on this node/, 'unpin', 'pinned:1');
});

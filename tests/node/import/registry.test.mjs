// Imports from OCI registries: Debian's docker-registry, filled by skopeo, and a registry of this
// test for tokens, redirects and faults.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';

import { code } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { LISTED, startImport, sum, untilEnded, untilPhase, untilTransfer } from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import {
  assertLeavesNothing, certificate, compress, contentOf, file, inOrder, redirect, startImporter, startOrigin,
} from '../lib/origin.mjs';
import { fileScope, guard, tempDir } from '../lib/scope.mjs';
import { accepts, freePort } from '../lib/server.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const OCI = 'application/vnd.oci.';
const [OWN, FOREIGN] = process.arch === 'arm64' ? ['arm64', 'amd64'] : ['amd64', 'arm64'];
const BASIC = `Basic ${btoa('me:s3cret')}`;
const BCRYPT = '$2b$04$abcdefghijklmnopqrstuuLZYjhNQAOdpbzt4WxWlUHjv1wsyH5DG'; // of that password

const blobs = new Map();
const disk = (name) => Buffer.concat([Buffer.from(name.padEnd(512)), noise(200 * 512)]);

function describe(mediaType, content, more) {
  const bytes = Buffer.isBuffer(content) ? content : Buffer.from(JSON.stringify(content));
  blobs.set(sum(bytes), bytes);
  return { mediaType: OCI + mediaType, digest: sum(bytes), size: bytes.length, ...more };
}

/** A value { target } becomes a symbolic link. */
function layer(files) {
  const dir = tempDir(scope);
  for (const [path, bytes] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    if (bytes.target) symlinkSync(bytes.target, join(dir, path));
    else writeFileSync(join(dir, path), bytes);
  }
  return describe('image.layer.v1.tar+gzip', gzipSync(execFileSync('tar', ['-cC', dir, '.'])));
}

const manifest = (config, layers) => describe('image.manifest.v1+json',
  { schemaVersion: 2, mediaType: `${OCI}image.manifest.v1+json`, config, layers });

/** The layers are listed from the bottom to the top. */
const image = (...layers) => manifest(describe('image.config.v1+json', {
  architecture: OWN, os: 'linux', rootfs: { type: 'layers', diff_ids: layers.map((it) => it.digest) },
}), layers);

const artifact = (files) => manifest(describe('empty.v1+json', {}), Object.entries(files).map(([title, bytes]) =>
  describe('image.layer.v1.tar', bytes, { annotations: { 'org.opencontainers.image.title': title } })));

const index = (images) => describe('image.index.v1+json', {
  schemaVersion: 2,
  mediaType: `${OCI}image.index.v1+json`,
  manifests: Object.entries(images).map(([architecture, it]) => ({ ...it, platform: { architecture, os: 'linux' } })),
});

async function failure(node, json) {
  const { status, body } = await node.call('POST', '/api/v1/images/failed/1/import', { json });
  if (status >= 400) return body.detail;
  const transfer = await untilEnded(node, body);
  assert.equal(transfer.state, 'failed');
  assert.equal((await node.call('GET', '/api/v1/images/failed/1')).status, 404);
  return transfer.error.detail;
}

/** docker-registry with TLS and Basic authentication. */
async function startRegistry(t) {
  const [dir, port] = [tempDir(t), await freePort()];
  const address = `127.0.0.1:${port}`;
  const ca = join(dir, 'ca');
  certificate(dir, 'ca');
  writeFileSync(join(dir, 'users'), `me:${BCRYPT}\n`);
  writeFileSync(join(dir, 'config.yml'), JSON.stringify({
    version: '0.1',
    storage: { inmemory: {} },
    http: { addr: address, tls: { certificate: ca, key: `${ca}.key` } },
    auth: { htpasswd: { realm: 'test', path: join(dir, 'users') } },
  }));
  const child = guard(spawn('docker-registry', ['serve', join(dir, 'config.yml')], { stdio: 'ignore' }));
  t.after(() => child.kill('SIGKILL'));
  await until('the registry listens', () => accepts(port, '127.0.0.1'));

  async function push(name, top, ...options) {
    const layout = tempDir(t);
    mkdirSync(join(layout, 'blobs/sha256'), { recursive: true });
    for (const [digest, bytes] of blobs) writeFileSync(join(layout, 'blobs', digest.replace(':', '/')), bytes);
    writeFileSync(join(layout, 'oci-layout'), '{"imageLayoutVersion": "1.0.0"}');
    writeFileSync(join(layout, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests: [top] }));
    await promisify(execFile)('skopeo', ['--insecure-policy', 'copy', '--all', '--dest-tls-verify=false',
      '--dest-creds=me:s3cret', ...options, `oci:${layout}`, `docker://${address}/${name}`]);
  }
  return { address, ca, push };
}

/** Serves `top` as vm:1, and all blobs so far. `wrap` may decorate each handler. */
function publish(origin, top, wrap = (handler) => handler) {
  for (const [digest, bytes] of blobs) {
    for (const kind of ['blobs', 'manifests']) origin.serve(`/v2/vm/${kind}/${digest}`, wrap(file(bytes)));
  }
  origin.serve('/v2/vm/manifests/1',
    wrap(file(blobs.get(top.digest), { headers: { 'docker-content-digest': top.digest } })));
  return `${origin.url.startsWith('https') ? 'oci' : 'oci+http'}://${origin.address}/vm:1`;
}

const skip = lacking('docker-registry', 'skopeo');

test('disks are imported from docker-registry', { skip: skip || lacking('openssl') }, async (t) => {
  const { address, ca, push } = await startRegistry(t);
  const node = await startImporter(t, address, { env: { SSL_CERT_FILE: ca } });
  const at = (name) => `oci://me:s3cret@${address}/${name}`;
  const add = async (...args) => JSON.parse((await node.succeed(['images', 'import', '--json', ...args])).out);
  const bytesOf = async (...args) => node.getBytes((await add(...args)).hash);
  const [own, foreign, packed] = ['own', 'foreign', 'packed'].map(disk);
  const layered = image(layer({ 'disk/old.img': disk('old') }),
    layer({ 'disk/.wh.old.img': '', 'disk/new.img': own, 'etc/hosts': 'x' }), layer({ 'boot/other.img': 'x' }));
  const both = index({ [FOREIGN]: image(layer({ 'disk/a.img': foreign })), [OWN]: layered });
  await push('vms/fedora:41', both);

  await t.test('a containerDisk, for each platform', async () => {
    const added = await add(at('vms/fedora:41'));
    assert.deepEqual([added.name, added.version, added.origin.url, added.origin.checksum],
      ['fedora', '41', `oci://${address}/vms/fedora:41`, layered.digest]);
    assert.deepEqual(await node.getBytes(added.hash), own);
    assert.deepEqual(await bytesOf('other:1', at(`vms/fedora@${both.digest}`), '--arch', FOREIGN), foreign);
    await node.fails(['images', 'import', at('vms/fedora:41'), '--arch', 's390x'], code.failed,
      new RegExp(`s390x; choose one with --arch: "${FOREIGN}", "${OWN}"`));
    await node.fails(['images', 'import', at('vms/fedora:latest')], code.usage, /the version is missing/);
  });

  await t.test('a tag that has moved, to a manifest in the format of Docker', async () => {
    const moved = disk('moved');
    assert.deepEqual(await bytesOf(at('vms/fedora:41')), own);
    await push('vms/fedora:41', index({ [OWN]: image(layer({ 'disk/a.img': moved })) }), '--format=v2s2');
    const { err } = await node.cli(['images', 'import', at('vms/fedora:41')]);
    assert.match(err, /already exists with different content/);
    assert.doesNotMatch(err, /s3cret/);
    assert.deepEqual(await bytesOf('fedora:41.1', at('vms/fedora:41')), moved);
  });

  await t.test('an artifact', { skip: lacking('zstd') }, async () => {
    await push('app:1', artifact({ 'notes.txt': Buffer.from('notes'), 'app.raw.zst': compress('zstd', packed) }));
    assert.deepEqual(await bytesOf(`oci://${address}/app:1`, '--header', `Authorization: ${BASIC}`), packed);
  });

  await t.test('errors', async () => {
    assert.match(await failure(node, { url: `oci://${address}/app:1` }), /needs valid credentials/);
    assert.match(await failure(node, { url: `oci://me:wrong@${address}/app:1` }), /credentials are wrong/);
    assert.match(await failure(node, { url: at('app:2') }), /manifest cannot be read.*404/);
    assert.match(await failure(node, { url: at('app:1'), checksum: sum('') }), /@sha256:HEX/);
    assert.match(await failure(node, { url: at('App:1') }), /lower case/);
  });
});

test('a registry of the test', { skip: lacking('openssl') }, async (t) => {
  const dir = tempDir(t);
  const tls = certificate(dir, 'ca');
  const [secure, tokens, plain, unlisted] = await Promise.all([tls, tls, {}, tls].map((it) => startOrigin(t, it)));
  const node = await startImporter(t, [secure, tokens, plain].map((it) => it.address).join(),
    { env: { SSL_CERT_FILE: join(dir, 'ca') } });

  await t.test('a registry without TLS needs oci+http', async () => {
    assert.match(await failure(node, { url: `oci://${plain.address}/app:1` }), /without TLS needs.*oci\+http:/);
  });

  await t.test('content that does not match its digest publishes nothing', async () => {
    const [real, forged] = ['real', 'forged'].map((name) => layer({ 'disk/a.img': disk(name) }));
    const [top, other] = [image(real), image(forged)];
    const list = index({ [OWN]: top });
    // The node caches each manifest that it has verified, so the index comes first.
    for (const [path, substitute] of [['manifests/1', other], [`manifests/${top.digest}`, other],
      [`blobs/${real.digest}`, forged]]) {
      const url = publish(plain, list);
      plain.serve(`/v2/vm/${path}`,
        file(blobs.get(substitute.digest), { headers: { 'docker-content-digest': list.digest } }));
      assert.match(await failure(node, { url }), /does not match/, path);
    }
    plain.serve('/v2/vm/manifests/1', file(Buffer.alloc(5 << 20, ' ')));
    assert.match(await failure(node, { url: `oci+http://${plain.address}/vm:1` }), /larger than 4 MiB/);
    await assertLeavesNothing(node);
  });

  await t.test('an absent or ambiguous disk is reported', async () => {
    const [a, b] = ['a', 'b'].map(disk);
    const two = layer({ 'disk/a.img': a, 'disk/b.img': b });
    const refusal = (top) => failure(node, { url: publish(plain, top) });
    const member = async (name, top, path) =>
      contentOf(node, await startImport(node, name, { url: publish(plain, top), member: path }));

    assert.match(await refusal(image(layer({ 'a.img': a }))), /no layer of the image has a disk in \/disk/);
    for (const files of [{ '.wh.disk': '' }, { '.wh..wh..opq': '' },
      { 'disk/a.img': { target: '../new.img' } }, { disk: { target: 'new' } }])
      assert.match(await refusal(image(layer({ 'disk/a.img': a }), layer(files))), /deletes or links files/);
    assert.match(await refusal(image(two)), /2 disks; choose one with --member/);
    assert.match(await refusal(artifact({ 'a.img': a, 'b.img': b })), /--member: "a.img", "b.img"/);
    assert.deepEqual(await member('member/1', image(two, layer({ x: 'x' })), 'disk/b.img'), b);
    assert.deepEqual(await member('member/2', artifact({ 'a.img': a, 'b.img': b }), 'a.img'), a);
  });

  await t.test('the disk is chosen as in an archive, and --member reaches every file', async () => {
    const [root, other, raw] = ['root', 'other', 'raw'].map(disk);
    let versions = 0;
    async function assertTakes(expected, top, ...options) {
      const name = `chosen:${++versions}`;
      const { err } = await node.succeed(['images', 'import', name, publish(plain, top), ...options]);
      const { hash } = await node.api('GET', `/images/chosen/${versions}`);
      assert.ok(expected.equals(await node.getBytes(hash)), `${name} ${options}`);
      return err;
    }
    const packed = layer({ 'in.raw': raw });
    const files = artifact({ 'vmlinuz': other, 'initrd.img': other, 'rootfs.ext4': root, 'seed.iso': other,
      'more.tar.gz': blobs.get(packed.digest) });
    assert.match(await assertTakes(root, files), /Took "rootfs.ext4", and dropped 4 other files: "vmlinuz", "initrd/);
    assert.match(await assertTakes(raw, artifact({ 'only.raw': raw })), /^Took "only.raw"\.$/m);
    await assertTakes(other, files, '--member', 'vmlinuz');
    await assertTakes(raw, files, '--member', 'more.tar.gz/in.raw');
    await assertTakes(raw, files, '--member', packed.digest);

    const container = image(layer({ 'disk/a.img': root, 'boot/vmlinuz': other }), layer({ x: 'x' }));
    await assertTakes(other, container, '--member', 'boot/vmlinuz');
    assert.match(await failure(node, { member: 'boot/vmlinuz',
      url: publish(plain, image(layer({ 'boot/vmlinuz': other }), layer({ '.wh.boot': '' }))) }), /deletes or links/);

    const listOf = (...entries) => describe('image.index.v1+json',
      { schemaVersion: 2, manifests: entries.map((it) => ({ ...it, platform: { architecture: OWN } })) });
    const formats = [artifact({ 'os.img': other }), artifact({ 'os.raw': raw }), container];
    assert.match(await assertTakes(other, listOf(...formats)), /other entries.*--member: "os.raw", "sha256:/);
    await assertTakes(raw, listOf(...formats), '--member', 'os.raw');
    await assertTakes(root, listOf(...formats), '--member', container.digest);
    assert.match(await failure(node, { url: publish(plain, listOf(image(layer({ x: 'x' })), formats[1])) }),
      /no layer.*--member: "os.raw"/);
  });

  await t.test('an unchanged tag costs no GET, and a registry need not support HEAD', async () => {
    const bytes = disk('pulled');
    const url = publish(plain, index({ [OWN]: artifact({ 'a.img': bytes }) }));
    const pulls = async (name) => {
      plain.requests.length = 0;
      assert.deepEqual(await contentOf(node, await startImport(node, name, { url })), bytes);
      return plain.requests.filter((it) => it.method === 'GET' && it.url.includes('/manifests/')).length;
    };
    assert.deepEqual([await pulls('pulled/1'), await pulls('pulled/2')], [2, 0]);
    publish(plain, index({ [OWN]: artifact({ 'b.img': bytes }) }),
      (handler) => (req, res) => (req.method === 'HEAD' ? res.writeHead(405).end() : handler(req, res)));
    assert.equal(await pulls('pulled/3'), 3);
  });

  await t.test('--authfile takes the login for the repository from the file of docker login', async () => {
    const url = publish(secure, artifact({ 'a.img': disk('login') }), (handler) => (req, res) =>
      (req.headers.authorization === BASIC ? handler(req, res)
        : res.writeHead(401, { 'www-authenticate': 'Basic realm="x"' }).end()));
    const [right, wrong] = ['me:s3cret', 'me:wrong'].map((it) => ({ auth: btoa(it) }));
    const host = secure.address;
    const args = (config, prefix = '') => {
      writeFileSync(join(dir, 'config.json'), prefix + JSON.stringify(config));
      return ['images', 'import', 'login:1', url, '--authfile', join(dir, 'config.json')];
    };
    await node.succeed(args({ auths: { [`https://${host}/v1/`]: right } }, '\ufeff'));
    await node.succeed(args({ auths: { [host]: wrong, [`${host}/vm`]: right, [`${host}/v`]: wrong } }));
    await node.fails(args({ auths: { [host.slice(0, -1)]: right } }), code.usage, /has no login for/);
    await node.fails(args({ auths: { [host]: {} }, credsStore: 'pass' }), code.usage, /credential helper/);
    await node.fails(args({}, 'x'), code.usage, /must be JSON/);
    await node.succeed(['images', 'add', 'added:1', url, ...args({ auths: { [host]: right } }).slice(-2)]);
    assert.match(await failure(node, { url }), /needs valid credentials/, 'a cached manifest needs the login too');
  });

  await t.test('a version outlives its tag, but does not stand for another platform', async () => {
    const url = publish(plain, index({ [OWN]: image(layer({ 'disk/a.img': disk('gone') })) }));
    const stateFor = async (arch) => (await untilEnded(node, await startImport(node, 'gone/1', { url, arch }))).state;
    assert.equal(await stateFor(OWN), 'completed');
    plain.serve('/v2/vm/manifests/1', (req, res) => res.writeHead(404).end());
    assert.deepEqual([await stateFor(FOREIGN), await stateFor(OWN)], ['failed', 'completed']);
  });

  await t.test('a signed import takes its hash from the node\'s own download', async () => {
    const bytes = disk('signed');
    const only = layer({ 'disk/a.img': bytes });
    const url = publish(plain, index({ [OWN]: image(only) }));
    await contentOf(node, await startImport(node, 'unsigned/1', { url }));
    const { out } = await node.succeed(['images', 'import', '--json', 'signed:1', url, '--sign', newPublisher(t).file]);
    assert.equal(JSON.parse(out).signatures.length, 1);
    assert.deepEqual(await node.getBytes(JSON.parse(out).hash), bytes);
    assert.equal(plain.requests.filter((it) => it.url.endsWith(only.digest)).length, 2);
  });

  await t.test('credentials and tokens reach only the registry and its token service', async () => {
    const bytes = disk('private');
    const only = layer({ 'disk/a.img': bytes });
    let [token, realm] = ['t0ken-1'];
    const guarded = (handler) => (req, res) => (req.headers.authorization === `Bearer ${token}` ? handler(req, res)
      : res.writeHead(401, { 'www-authenticate': ['Basic realm="x"', `Bearer realm="${realm}",service="a b"`] }).end());
    const url = publish(secure, image(only), guarded).replace('//', '//me:s3cret@');
    const issue = (req, res) =>
      (req.headers.authorization === BASIC ? res.end(JSON.stringify({ token })) : res.writeHead(401).end());
    const storeAt = (location) => secure.serve(`/v2/vm/blobs/${only.digest}`, guarded(redirect(location)));
    plain.requests.length = 0;

    realm = plain.serve('/token', issue);
    assert.match(await failure(node, { url }), /token service that does not have a valid https URL/);
    realm = unlisted.serve('/token', issue);
    assert.match(await failure(node, { url }), /token service.*import\.allowed_hosts/);
    realm = tokens.serve('/token', issue);
    assert.match(await failure(node, { url: url.replace('s3cret', 'wrong') }), /credentials are wrong/);
    storeAt(`${unlisted.url}/layer`);
    assert.match(await failure(node, { url }), /redirect.*import\.allowed_hosts/);
    storeAt(plain.serve('/layer', (req, res) =>
      res.writeHead(401, { 'www-authenticate': `Bearer realm="${tokens.url}/other"` }).end()));
    assert.match(await failure(node, { url }), /denies access to the file/);

    // The token expires in the middle of the layer.
    const expire = (socket) => {
      token = 't0ken-2';
      socket.end();
    };
    const stored = blobs.get(only.digest);
    plain.serve('/layer', inOrder(file(stored, { upTo: 50_000, then: expire }), file(stored)));
    assert.deepEqual(await contentOf(node, await startImport(node, 'private/1', { url })), bytes);
    assert.equal(plain.requests.at(-1).range, 'bytes=50000-');
    assert.deepEqual(plain.requests.filter((it) => it.authorization || it.url !== '/layer'), []);
    assert.deepEqual([...new Set(tokens.requests.map((it) => it.url))],
      ['/token?service=a%20b&scope=repository%3Avm%3Apull']);
    assert.equal(unlisted.connections, 0);
    const shown = JSON.stringify([await node.api('GET', '/transfers'), await node.api('GET', '/images/private/1')]);
    assert.doesNotMatch(shown + node.log, /s3cret|t0ken/);
  });
});

test('members share one download, which survives kill -9', async (t) => {
  const [origin, nodes] = await Promise.all([startOrigin(t),
    startCluster(t, 2, { options: { args: [LISTED, '--import.lease=10m'] } })]);
  const [first, second] = nodes;
  const requestsFor = ({ digest }) => origin.requests.filter((it) => it.url.endsWith(digest));

  /** Start an import that stalls in the lower of two layers. */
  async function startStalled(name) {
    const bytes = disk(name);
    const [lower, upper] = [layer({ 'disk/a.img': bytes }), layer({ [name]: 'x' })];
    const top = image(lower, upper);
    const url = publish(origin, top);
    const stored = blobs.get(lower.digest);
    origin.serve(`/v2/vm/blobs/${lower.digest}`, inOrder(file(stored, { upTo: 50_000, then() {} }), file(stored)));
    const started = await startImport(first, `${name}/1`, { url });
    await untilTransfer(first, started.id, 'bytes arrive', (transfer) => transfer.bytes_done === 50_000);
    assert.equal((await first.call('GET', `/api/v1/images/${name}/1`)).status, 404);
    return { bytes, lower, upper, top, url, started };
  }

  await t.test('a cancelled import leaves nothing', async () => {
    const { started, lower } = await startStalled('cancelled');
    origin.serve(`/v2/vm/blobs/${lower.digest}`, () => {});
    await first.killAndRestart({ samePort: true });
    await first.cancel(started.id);
    await assertLeavesNothing(first);
    assert.equal((await first.call('GET', '/api/v1/images/cancelled/1')).status, 404);
  });

  await t.test('the download continues in its layer, although the tag has moved', async () => {
    const { bytes, lower, upper, top, url, started } = await startStalled('shared');
    const waiting = await startImport(second, 'copy/1', { url: url.replace(/:1$/, `@${top.digest}`) });
    await untilPhase(second, waiting, 'waiting');
    publish(origin, image(layer({ 'disk/a.img': disk('moved') })));
    await first.addImage('later:1'); // the store commits in order, so the digest is saved too
    await first.killAndRestart({ samePort: true });
    assert.deepEqual(await contentOf(first, started), bytes);
    assert.deepEqual(await contentOf(second, waiting), bytes);
    assert.deepEqual(requestsFor(lower).map((it) => it.range), [undefined, 'bytes=50000-']);
    assert.equal(requestsFor(upper).length, 1);
  });
});

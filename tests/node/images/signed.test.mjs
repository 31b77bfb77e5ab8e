// Signed versions: publishing them, and what a host with trust.publishers serves.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { cannotMount, MountPoint } from '../lib/mount.mjs';
import { NbdClient, REP, startWithNbd } from '../lib/nbd.mjs';
import { digest, file, startImporter, startOrigin } from '../lib/origin.mjs';
import { tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher, refusals } from '../lib/signing.mjs';
import { hasReplica } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const noQemu = lacking('qemu-img');
const EARLIER = '2001-01-01T00:00:00.000Z';

const trusting = (...entries) => entries.map((entry) => `--trust.publishers=${entry}`);
const listed = async (node, query = '') => (await node.api('GET', `/images?limit=1000${query}`)).items;
const lists = (node, refs) => until(`the node lists [${refs}]`, async () =>
  `${(await listed(node)).map((im) => `${im.name}:${im.version}`)}` === `${refs}`);
const refuses = (node, refs) => until(`the node refuses [${refs}]`, async () =>
  `${await refusals(node)}` === `${refs.map((ref) => `image ${ref}`)}`);
const statusOf = async (node, path) => (await node.call('GET', `/api/v1${path}`)).status;
const writeEntry = (node, key, value) =>
  node.api('PUT', `/docs/image-catalogue/entries/${key}/`, { body: JSON.stringify(value) });

function newDisk(t, size = 50_000) {
  const disk = { path: join(tempDir(t), 'disk.img'), bytes: randomBytes(size) };
  writeFileSync(disk.path, disk.bytes);
  return disk;
}

async function addSigned(t, node, ref, publisher, size) {
  const disk = newDisk(t, size);
  const [image] = lines(await node.output(['images', 'add', ref, disk.path, '--sign', publisher.file, '--json']));
  return { ...disk, ...image, ref };
}

describe('signed versions', { concurrency: 3 }, () => {
  test('a host serves nothing that a full member forges, also after a restart', async (t) => {
    const ci = newPublisher(t);
    const member = await Firnd.start(t, { cluster: 'lab', args: ['--node.name=forger'] });
    const host = await startWithNbd(t, { cluster: 'lab', args: trusting(ci.entry('debian')) });
    await host.connect(member.peer);
    const first = await addSigned(t, member, 'debian:1', ci);
    const second = await addSigned(t, member, 'debian:2', ci);
    const forged = await member.addImage('unprotected:1', 50_000);
    const entry = { size: 50_000, format: 'raw', virtual_size: 512, added: EARLIER, node: member.id };

    await writeEntry(member, `image/debian/2/${forged.hash}`, entry);
    await writeEntry(member, `image/debian/3/${forged.hash}`, { ...entry, signatures: second.signatures });
    await writeEntry(member, `image/debian/4/${first.hash}`,
      { ...entry, signatures: [{ ...first.signatures[0], trusted: true, publisher: 'ci' }] });
    await writeEntry(member, `image/debian/1/${first.hash}`, { ...entry, added: '2099-01-01T00:00:00.000Z',
      labels: { altered: 'yes' }, refused: 'no', signatures: first.signatures });
    await writeEntry(member, `lease/debian/2/${forged.hash}/${member.id}`, { read_ms: Date.now() });
    await writeEntry(member, `overlay/debian/5/${forged.hash}/${member.id}/${'0'.repeat(16)}`,
      { host: 'member', path: '/vm.qcow2', size: 50_000, by_name: true });
    await member.api('PUT', '/tags/debian:2', { json: { hash: forged.hash } });
    assert.equal((await member.api('GET', '/images/debian/2')).hash, forged.hash);

    const check = async () => {
      await refuses(host, ['debian:2', 'debian:3', 'debian:4']);
      await lists(host, ['debian:1', 'debian:2', 'unprotected:1']);
      await until('the last entries have arrived', async () =>
        (await host.api('GET', '/overlays')).items[0]?.path &&
        (await listed(host))[0]?.labels?.altered &&
        (await host.api('GET', '/images/debian/2')).readers.some(({ hash }) => hash === forged.hash));
      const [altered, latest] = await listed(host);
      assert.deepEqual([altered.hash, altered.virtual_size, altered.refused], [first.hash, 50_000, undefined]);
      assert.deepEqual([latest.hash, latest.conflict], [second.hash, false]);
      assert.deepEqual(latest.signatures, [{ key_id: ci.id, publisher: 'ci', trusted: true }]);

      for (const path of ['/images/debian/2/disk', '/images/debian/latest/content'])
        assert.deepEqual(await host.api('GET', path), second.bytes, path);
      for (const path of ['3', '3/disk', '4/disk', '5/disk', '3/content', `2/disk?hash=${forged.hash}`])
        assert.equal(await statusOf(host, `/images/debian/${path}`), 404, path);
      assert.equal(await statusOf(host, '/tags/debian:2/content?fetch=peers'), 404);
      const output = join(tempDir(t), 'out');
      await host.succeed(['get', 'debian:2', '-o', output]);
      assert.deepEqual(readFileSync(output), second.bytes);

      const nbd = await NbdClient.connect(t, host.socket);
      for (const name of ['debian:5', `debian:2@${forged.hash}`])
        assert.equal((await nbd.select(name)).type, REP.unknown, name);
      assert.match((await nbd.select('debian:3')).text, /refuses debian:3, because/);
      await until('the log explains why qemu waits', () => /NBD client cannot open debian:5/.test(host.log));
      await until('the refusal names the writer', async () =>
        /^image\tdebian:2\t.*not signed; claimed writer: forger$/m.test(await host.output(['publisher', 'refusals'])));
      const disk = await NbdClient.open(t, host.socket, 'debian:2');
      assert.deepEqual(await disk.read(0, 4096), second.bytes.subarray(0, 4096));

      await host.fails(['images', 'overlay', 'debian:3', join(tempDir(t), 'vm.qcow2')], code.notFound,
        /refuses debian:3, because/);
      await host.fails(['images', 'prefetch', 'debian:3'], code.notFound, /refuses debian:3, because/);
      assert.match(await host.output(['images', 'ls', '--refused']),
        new RegExp(`^debian:2\t${forged.hash}\tit is not signed\ndebian:3\t`));
    };
    await check();
    await host.stopAndRestart({ samePort: true });
    await check();

    await member.addImage('debian:6', 1000);
    await member.api('PUT', '/images/debian/6/placement', { json: { replicas: 2 } });
    await until('the member knows that no replica is coming', async () =>
      /\trefused\tthis node refuses the version/.test(await member.output(['images', 'copies', 'debian:6'])));
    await host.succeed(['images', 'rm', 'debian:6']);

    assert.match(await host.output(['images', 'show', 'debian']), /^signed by\tci$/m);
    assert.match((await host.terminal(['images', 'ls'])).screen, /SIGNED BY[^]*debian:2 .* ci /);
    assert.match(await member.output(['images', 'show', 'debian:1']), new RegExp(`${ci.id} \\(unverified\\)`));
    await host.succeed(['images', 'rm', 'debian:3', 'debian:4']);
    await host.succeed(['images', 'rm', 'debian:2', '--hash', forged.hash.slice(0, 12)]);
    await refuses(host, []);

    // A VM keeps its disk after the signature has disappeared with the version.
    await host.succeed(['images', 'rm', 'debian:2']);
    await host.stopAndRestart({ samePort: true });
    assert.deepEqual(await host.api('GET', '/images/debian/2/disk'), second.bytes);
  });

  test('switching trust on keeps the data, and signing, rotating and revoking take effect',
    { skip: lacking('sqlite3') }, async (t) => {
    const [ci, next] = [newPublisher(t), newPublisher(t, 'next')];
    const dir = tempDir(t);
    let node;
    const startWith = async (...entries) => {
      await node?.stop();
      node = await Firnd.start(t, { dir, cluster: 'lab', args: trusting(...entries) });
    };
    await startWith();
    const image = await node.addImage('debian:1');
    await node.api('PUT', '/images/debian/1/placement', { json: { replicas: 2 } });
    await node.api('GET', '/images/debian/1/disk');

    await startWith(ci.entry('deb*'));
    await refuses(node, ['debian:1']);
    assert.match((await node.call('GET', '/api/v1/images/debian/1/disk')).body.detail, /it is not signed/);
    assert.equal(await statusOf(node, '/tags/image:debian:1/content'), 404);
    await node.fails(['get', 'debian:1'], code.notFound, /refuses debian:1, because it is not signed/);
    assert.equal(await node.metric('firn_images_underreplicated'), 0);
    assert.ok(await hasReplica(node, image));

    const disk = newDisk(t).path;
    await node.fails(['images', 'add', 'debian:2', disk], code.failed, /not signed.*trust\.publishers/);
    await node.fails(['images', 'add', 'debian:2', disk, '--sign', next.file], code.failed, new RegExp(next.id));
    const fields = { cluster: await clusterId(node), kind: 'image', name: 'debian', version: '1',
      hash: image.hash, size: image.bytes.length, format: 'raw' };
    const wrong = await node.call('PATCH', '/api/v1/images/debian/1',
      { json: { signature: ci.sign({ ...fields, format: 'qcow2' }) } });
    assert.deepEqual([wrong.status, wrong.body.code], [403, 'signature_rejected']);
    await node.api('PATCH', '/images/debian/1', { json: { signature: ci.sign(wrong.body.statement) } });
    await refuses(node, []);
    assert.deepEqual(await node.api('GET', '/images/debian/1/disk'), image.bytes);

    // The list is bounded, and untrusted signatures never displace a trusted one.
    for (let i = 0; i < 4; i++)
      await node.api('PATCH', '/images/debian/1', { json: { signature: newPublisher(t).sign(fields) } });
    await node.succeed(['images', 'sign', 'debian:1', '--sign', next.file, '--hash', image.hash]);
    const { signatures } = await node.api('PATCH', '/images/debian/1', { json: { os: 'linux' } });
    assert.deepEqual(signatures.map((it) => it.publisher), ['ci', null, null, null]);
    await addSigned(t, node, 'debian:2', ci);
    await node.api('GET', '/images/debian/2/disk');

    await startWith(next.entry('deb*'));
    await refuses(node, ['debian:2']);
    assert.equal((await node.api('GET', '/images/debian/latest')).version, '1');
    await node.succeed(['images', 'rm', 'debian:2']);
    assert.equal(await statusOf(node, '/images/debian/2/disk'), 404, 'the lease ends with the key');
  });

  test('`keep` deletes the unsigned versions that the node refuses only on request', async (t) => {
    const [ci, dir] = [newPublisher(t), tempDir(t)];
    const before = await Firnd.start(t, { dir, cluster: 'lab' });
    for (const version of [1, 2, 5]) await before.addImage(`os:${version}`, 1000);
    for (const version of [3, 4]) await addSigned(t, before, `os:${version}`, ci, 1000);
    await before.stop();

    const node = await Firnd.start(t, { dir, cluster: 'lab', args: trusting(ci.entry()) });
    const keep = (...flags) => node.succeed(['images', 'keep', 'os', '--last', '1', ...flags]);
    assert.match((await keep('--dry-run')).out, /^os:2\tkeep\tunsigned; refused by this node$/m);
    const { out, err } = await keep('-q');
    assert.equal(out, 'os:3\n');
    assert.match(err, /os:1 and 1 more.*--delete-unsigned/);
    assert.equal((await keep('-q', '--delete-unsigned')).out, 'os:1\nos:2\n');
    await refuses(node, ['os:5']);
  });

  test('after a rotation, overlays keep their bases, and `keep` deletes the other old versions', async (t) => {
    const [former, current, future] = ['former', 'current', 'future'].map((label) => newPublisher(t, label));
    const dir = tempDir(t);
    const before = await Firnd.start(t, { dir, cluster: 'lab', args: trusting([former, current, future].map((key) => key.entry()).join()) });
    const images = [];
    for (const [i, key] of [former, former, former, current, current, future].entries())
      images.push(await addSigned(t, before, `os:${i + 1}`, key, 1000));
    for (const version of ['1', '2']) {
      await before.api('POST', '/overlays', { json: { name: 'os', version, host: 'elsewhere', path: `/vm${version}.qcow2` } });
      await before.api('GET', `/images/os/${version}/disk`);
    }
    await before.api('DELETE', '/images/os/1');
    await before.stop();

    const node = await Firnd.start(t, { dir, cluster: 'lab', args: trusting(current.entry()) });
    const { items } = await node.api('DELETE', '/images/os?keep_last=1');
    assert.deepEqual(items.map((it) => [it.version, it.reasons.at(-1), 'refused' in it]), [['2', 'overlay', true],
      ['3', undefined, true], ['4', undefined, false], ['5', 'last', false], ['6', 'last', true]]);
    await refuses(node, ['os:2', 'os:6']);
    for (const { version, hash, bytes } of images.slice(0, 2))
      assert.deepEqual(await node.api('GET', `/images/os/${version}/disk?hash=${hash}`), bytes);
    for (const { version, hash } of images.slice(0, 2))
      for (const content of [{}, { hash }]) {
        const json = { name: 'os', version, ...content, host: 'elsewhere', path: '/new.qcow2' };
        assert.equal((await node.call('POST', '/api/v1/overlays', { json })).status, 404, 'a new overlay is refused');
      }
    assert.equal(await statusOf(node, '/images/os/2/content'), 404);
    await node.succeed(['images', 'rm', 'os:2', '--force']);
    assert.equal(await statusOf(node, `/images/os/2/disk?hash=${images[1].hash}`), 404);
  });

  test('an edit on a node that has missed a signature does not erase it', async (t) => {
    const ci = newPublisher(t);
    const [signer, editor] = await startWithSecret(t, 'signer', 'editor');
    await editor.connect(signer.peer);
    await signer.addImage('debian:1', 1000);
    await lists(editor, ['debian:1']);
    await editor.stop();
    await signer.succeed(['images', 'sign', 'debian:1', '--sign', ci.file]);
    signer.freeze(true);
    await editor.restart({ samePort: true });
    await editor.api('PATCH', '/images/debian/1', { json: { description: 'edited' } });
    signer.freeze(false);
    await editor.connect(signer.peer);
    for (const node of [signer, editor])
      await until('the version has both changes', async () => {
        const [image] = await listed(node);
        return image?.description === 'edited' && image.signatures?.[0].key_id === ci.id;
      });
  });

  test('only adding a version undoes its missed removal', async (t) => {
    const [remover, editor] = await startWithSecret(t, 'remover', 'editor');
    const refs = ['added:1', 'copied:1', 'labelled:1', 'signed:1'];
    const { path } = newDisk(t);
    await editor.connect(remover.peer);
    for (const ref of refs) await remover.succeed(['images', 'add', ref, path]);
    await lists(editor, refs);
    await editor.stop();
    for (const ref of refs) await remover.succeed(['images', 'rm', ref]);
    await remover.stop();
    await editor.restart({ samePort: true });
    await editor.api('PUT', '/images/copied/1/placement', { json: { replicas: 2 } });
    for (const os of ['linux', 'bsd']) await editor.api('PATCH', '/images/labelled/1', { json: { labels: { os } } });
    await editor.succeed(['images', 'sign', 'signed:1', '--sign', newPublisher(t).file]);
    await editor.succeed(['images', 'add', 'added:1', path]);
    await remover.restart({ samePort: true });
    await editor.connect(remover.peer);
    for (const node of [editor, remover]) await lists(node, ['added:1']);
    await editor.succeed(['images', 'add', 'signed:1', path]);
    await editor.api('PATCH', '/images/signed/1', { json: { os: 'linux' } });
    await until('the edit has arrived', async () => (await listed(remover))[1]?.os === 'linux');
  });

  test('the restoration of a signature undoes neither a withdrawal nor a deletion', async (t) => {
    const ci = newPublisher(t);
    const [signer, editor] = await startWithSecret(t, 'signer', 'editor');
    await editor.connect(signer.peer);
    const withdrawn = await signer.addImage('withdrawn:1', 1000);
    await signer.succeed(['images', 'sign', 'withdrawn:1', '--sign', ci.file]);
    await signer.addImage('deleted:1', 1000);
    await until('the signature has arrived', async () => (await listed(editor))[1]?.signatures?.length === 1);
    await editor.stop();
    await signer.succeed(['images', 'sign', 'deleted:1', '--sign', ci.file]);
    signer.freeze(true);
    await editor.restart({ samePort: true });
    await editor.api('PATCH', '/images/deleted/1', { json: { description: 'edited' } });
    const dateOf = async (node) => {
      const [{ timestamp }] = (await node.api('GET', '/docs/image-catalogue/entries?prefix=image/deleted/')).items;
      return Date.parse(timestamp) * 1000 + Number(timestamp.slice(-4, -1)); // microseconds
    };
    const edited = await dateOf(editor);
    await editor.api('DELETE', '/images/withdrawn/1');
    await editor.addBytes(withdrawn.bytes);
    await editor.succeed(['images', 'add', 'withdrawn:1', withdrawn.hash]);
    const { added } = await editor.api('GET', '/images/withdrawn/1');
    signer.freeze(false);
    await editor.connect(signer.peer);
    for (const node of [signer, editor]) {
      await until('the changes have arrived', async () => {
        const [first, second] = await listed(node);
        return first?.description === 'edited' && first.signatures?.length === 1 && second?.added === added;
      });
      assert.equal(await dateOf(node), edited + 1, 'any deletion after the edit takes precedence');
    }
    // This write follows any restoration that the signer has queued.
    await signer.api('PATCH', '/images/withdrawn/1', { json: { description: 'unsigned' } });
    assert.deepEqual((await listed(signer))[1].signatures ?? [], []);
  });

  test('no other spelling, tag or file substitutes for a missing image', async (t) => {
    const node = await Firnd.start(t, { args: trusting(newPublisher(t).entry('debian')) });
    const { hash } = await node.addBytes(randomBytes(1000), { tag: 'debian:1' });
    await node.api('PUT', `/files/debian:1?hash=${hash}`);
    for (const query of ['', '?format=entry']) assert.equal(await statusOf(node, `/files/debian:1${query}`), 404);
    await writeEntry(node, `image/Debian/1/${hash}`, { size: 1000, format: 'raw' });
    await refuses(node, ['Debian:1']);
    for (const command of [['get'], ['images', 'get']])
      await node.fails([...command, 'debian:1', '-o', join(tempDir(t), 'out')], code.notFound, /debian/);
  });

  test('unsigned metadata does not decide between two signed contents', async (t) => {
    const ci = newPublisher(t);
    const node = await Firnd.start(t, { args: trusting(ci.entry()) });
    const cluster = await clusterId(node);
    const [low, high] = ['1', '2'].map((digit) => digit.repeat(64));
    for (const [hash, added] of [[low, '2020-01-01T00:00:00.000Z'], [high, EARLIER]]) {
      const fields = { cluster, kind: 'image', name: 'debian', version: '1', hash, size: 1, format: 'raw' };
      await writeEntry(node, `image/debian/1/${hash}`,
        { size: 1, format: 'raw', added, signatures: [{ signature: ci.sign(fields) }] });
    }
    await lists(node, ['debian:1', 'debian:1']);
    assert.equal((await node.api('GET', '/images/debian/1')).hash, low);
  });

  test('an altered disk size does not change a new overlay', { skip: noQemu }, async (t) => {
    const ci = newPublisher(t);
    const node = await Firnd.start(t, { args: trusting(ci.entry()) });
    const dir = tempDir(t);
    for (const format of ['qcow2', 'vmdk', 'vhdx']) {
      const [base, overlay] = [join(dir, `base.${format}`), join(dir, `${format}-vm.qcow2`)];
      execFileSync('qemu-img', ['create', '-f', format, base, '64M']);
      await node.succeed(['images', 'add', `${format}:1`, base, '--sign', ci.file]);
      const { hash, size, signatures } = await node.api('GET', `/images/${format}/1`);
      await writeEntry(node, `image/${format}/1/${hash}`, { size, format, virtual_size: 512, signatures });
      await until('the entry is altered', async () => (await listed(node, `&name=${format}`))[0]?.virtual_size === 512);
      await node.succeed(['images', 'overlay', `${format}:1`, overlay]);
      assert.equal(readFileSync(overlay).readBigUInt64BE(24), 64n << 20n, format);
    }
  });

  test('the mount shows only signed versions', { skip: cannotMount }, async (t) => {
    const ci = newPublisher(t);
    const url = `unix:${join(tempDir(t, '/tmp'), 'api.sock')}`;
    const node = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,${url}`, ...trusting(ci.entry())] });
    const signed = await addSigned(t, node, 'debian:1', ci);
    const { hash } = await node.addBytes(randomBytes(1000));
    for (const version of [1, 2])
      await writeEntry(node, `image/debian/${version}/${hash}`, { size: 1000, format: 'raw', added: EARLIER });
    await refuses(node, ['debian:1', 'debian:2']);

    const point = await MountPoint.create(t);
    await point.mount(url);
    assert.deepEqual((await readdir(point.path('debian'))).sort(), ['1', 'latest']);
    for (const name of ['1', 'latest']) assert.deepEqual(await readFile(point.path(`debian/${name}`)), signed.bytes);
    for (const name of ['2', `1@${hash}`]) await assert.rejects(readFile(point.path(`debian/${name}`)), { code: 'ENOENT' });
  });

  test('a pipe, a hash and a resumable upload can be signed', async (t) => {
    const ci = newPublisher(t);
    const node = await Firnd.start(t, { args: trusting(ci.entry()) });
    const env = { FIRN_SIGNING_KEY: ci.text };
    await node.succeed(['images', 'add', 'a:pipe', '-'], { env, input: randomBytes(200_000) });
    const { hash } = await node.addBytes(randomBytes(1000), { tag: 'named' });
    await node.succeed(['images', 'add', 'b:hash', hash], { env });
    await node.fails(['images', 'add', 'b:name', 'named'], code.notFound, /complete hash/, { env });

    const signature = ci.sign((await node.api('GET', `/images/c/tus/statement?hash=${hash}`)).statement);
    const headers = { 'tus-resumable': '1.0.0', 'upload-length': '1000' };
    const create = (query) => node.call('POST', `/api/v1/image-uploads?image=c&version=tus${query}`, { headers });
    assert.equal((await create('')).status, 403);
    assert.equal((await create('&signature_b64=AAAA')).status, 400);
    const created = await create(`&signature_b64=${Buffer.from(signature).toString('base64url')}`);
    await node.api('PATCH', `/${created.headers.get('location')}`, { body: await node.api('GET', `/blobs/${hash}`),
      headers: { 'tus-resumable': '1.0.0', 'upload-offset': '0', 'content-type': 'application/offset+octet-stream' } });
    await lists(node, ['a:pipe', 'b:hash', 'c:tus']);
  });

  test('a signed import downloads once, and believes no recorded origin', async (t) => {
    const ci = newPublisher(t);
    const origin = await startOrigin(t);
    const node = await startImporter(t, origin.address, { args: trusting(ci.entry('debian')) });
    const [bytes, other] = [randomBytes(50_000), randomBytes(50_000)];
    const url = origin.serve('/disk.img', file(bytes, { etag: null }));
    const env = { FIRN_SIGNING_KEY: ci.file, FIRN_TOKEN: await node.newToken('ci', 'images:read', 'images:write', 'import') };

    await node.fails(['images', 'add', 'debian:1', url], code.failed, /not signed/);
    await node.fails(['images', 'add', 'debian:1', url, '--detach'], code.usage, /--detach/, { env });
    await node.succeed(['images', 'add', 'debian:1', url], { env });
    assert.equal(origin.requests.length, 1);
    assert.deepEqual(await node.api('GET', '/images/debian/1/disk'), bytes);
    assert.equal((await node.api('GET', '/images/debian/1')).origin.url, url);

    const checksum = `sha256:${digest(bytes)}`;
    const { hash } = await node.addBytes(other);
    await writeEntry(node, `image/planted/1/${hash}`,
      { size: other.length, format: 'raw', origin: { url, checksum, unpack: true, redacted: false } });
    await lists(node, ['debian:1', 'planted:1']);
    await node.fails(['images', 'add', 'planted:1', url, '--checksum', checksum], code.failed, /different content/, { env });
    assert.equal((await node.api('GET', '/images/planted/1')).signatures, undefined);

    const replaced = origin.serve('/replaced.img', file(bytes));
    const failed = await node.call('POST', '/api/v1/images/free/1/import?wait=30', { json: { url: replaced, hash } });
    assert.match(JSON.stringify(failed.body), /does not have the requested hash/);
  });
});

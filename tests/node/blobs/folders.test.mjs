// Folders with standard tools: uploads by tar, downloads by rclone and wget.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import {
  chmodSync, linkSync, mkdirSync, readFileSync, readdirSync, symlinkSync, truncateSync, writeFileSync,
} from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';

import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const NAMES = ['a b', 'a#b', 'a?b', '100%', '%41', 'c:d', 'it\'s "x"', '<script>', 'a&amp;b', 'a+b',
  'grüße', 'e\u0301', '日本'];
const END = Buffer.alloc(1024);

/** One member of a ustar archive. */
function member(path, content = '', { type = '0', target = '' } = {}) {
  const header = Buffer.alloc(512);
  const data = Buffer.from(content);
  header.write(path);
  header.write(type === '5' ? '0000755' : '0000644', 100);
  header.write(data.length.toString(8).padStart(11, '0'), 124);
  header.write(`        ${type}${target}`, 148);
  header.write('ustar\x0000', 257);
  header.write(`${header.reduce((sum, byte) => sum + byte).toString(8).padStart(6, '0')}\0`, 148);
  return Buffer.concat([header, data, Buffer.alloc(-data.length & 511)]);
}
const tar = (...members) => Buffer.concat([...members, END]);

test('folders with standard tools', async (t) => {
  const cluster = 'folders.test';
  const [node, entry] = await Promise.all([
    Firnd.start(t, { cluster, args: ['--node.name=birch', '--store.quota=16MiB'] }),
    Firnd.start(t, { cluster })]);
  await entry.connect(node.peer);
  const cwd = tempDir(t);
  const sh = (command) => promisify(execFile)('bash', ['-o', 'pipefail', '-c', command],
    { cwd, env: { PATH: process.env.PATH, HOME: cwd, LC_ALL: 'C.UTF-8' } });
  const put = (body, query = '') => node.call('PUT', `/api/v1/collections${query}`, { body });
  const add = async (...args) =>
    JSON.parse((await node.cli(['add', ...args, '--json'], { cwd })).out).hash;
  const upload = async (command, query = '') => JSON.parse((await sh(
    `${command} | curl -sS -T - '${node.url(`/api/v1/collections${query}`)}'`)).stdout);
  const stored = async () =>
    (await node.api('GET', '/blobs?limit=1000')).items.map(({ hash }) => hash);

  await t.test('each kind of tar archive gives the collection of firn add', { skip: lacking('zstd') }, async () => {
    const at = (path) => join(cwd, 'p/dir', path);
    mkdirSync(at(`${'long'.repeat(40)}/${'deep'.repeat(40)}`), { recursive: true });
    mkdirSync(at('private'), 0o700);
    for (const name of [...NAMES, 'private/key', 'private.txt', 'x'.repeat(255), 'new\nline'])
      writeFileSync(at(name), name);
    writeFileSync(Buffer.concat([Buffer.from(at('caf')), Buffer.from([0xe9])]), 'Latin-1');
    writeFileSync(at('empty'), '');
    writeFileSync(at('large'), randomBytes(600_000));
    chmodSync(at('large'), 0o4750);
    for (const [name, size] of [['sparse', 2_000_000], ['small-sparse', 100_000]]) {
      writeFileSync(at(name), 'head');
      truncateSync(at(name), size);
    }
    linkSync(at('large'), at('hard'));
    linkSync(at('new\nline'), at('hard\r'));
    symlinkSync('grüße', at('link'));
    symlinkSync(`/${'far'.repeat(50)}`, at('outside'));
    await sh('mkfifo p/dir/pipe && printf tail >>p/dir/sparse');

    const first = await upload('tar c -C p dir', '?tag=first');
    const hash = await add('p/dir');
    assert.deepEqual([first.hash, first.name, first.skipped.map(({ reason }) => reason)],
      [hash, 'dir', ['is a pipe']]);
    assert.equal((await node.api('GET', '/tags/first')).hash, hash);
    for (const command of ['tar czS ./p/dir/', 'tar c --zstd -S --format=pax -C p/dir .',
      'tar c -C p dir dir/large'])
      assert.equal((await upload(command, '?name=dir')).hash, hash, command);
    assert.equal((await upload('tar c --format=pax p/dir', '?times=true')).hash,
      await add('p/dir', '--times'));
  });

  await t.test('a name with control characters is escaped in listings and headers', async () => {
    const { body: { hash } } = await put(tar(member('trip/a\r\nb/\x1b[2J', 'photo'),
      member('trip/a\r\nb/link', '', { type: '2', target: '\x1b[2J' })));
    const { screen } = await node.terminal(['ls', 'trip/a\r\nb']);
    assert.match(screen, /5 B {2}\\x1B\[2J.*link -> \\x1B\[2J/s);
    assert.equal(await node.output(['ls', '-q', 'trip']), 'a\\x0D\\x0Ab');
    const folder = `/api/v1/collections/${hash}/trip/a%0D%0Ab/`;
    assert.match(String((await node.call('GET', folder)).body), /<title>trip\/a\ufffd\ufffdb<.*href="%1B%5B2J">\ufffd\[2J</s);
    const { body, headers } = await node.call('GET', `${folder}%1B%5B2J?download`);
    assert.deepEqual([String(body), headers.get('content-disposition')],
      ['photo', `attachment; filename="_[2J"; filename*=UTF-8''%1B%5B2J`]);
  });

  await t.test('a bad archive is refused, and leaves nothing', async () => {
    const old = member('d/old', 'stored before');
    await node.api('PUT', '/blobs?keep=cache', { body: 'stored before' });
    const before = await stored();
    const good = Buffer.concat([old, member('d/small', 'new'),
      member('d/large', randomBytes(300_000)), member('d/same', 'new')]);
    const damaged = gzipSync(tar(good));
    damaged[damaged.length - 6] ^= 1;
    for (const [body, detail] of [
      [tar(good, member('d/../../x')), /"d\/..\/..\/x".*leaves the folder/],
      [tar(good, member('/etc/x')), /leaves the folder/],
      [tar(good, member('d/small', 'other')), /"d\/small".*occurs twice/],
      [tar(good, member('l', '', { type: '2', target: '/' }), member('l/x')), /a folder has the same path/],
      [tar(good, member('h', '', { type: '1', target: 'nowhere' })), /hard link/],
      [tar(good, member('Icon\r')), /"Icon\\x0d".*top-level name has a control character/],
      [tar(good, member('././@LongLink', `d/${'x'.repeat(256)}`, { type: 'L' }), member('d/x')), /longer than 255 bytes/],
      [good, /truncated/], [good.subarray(0, 200_000), /truncated/],
      [tar(good, Buffer.alloc(512, 'x')), /damaged/],
      [Buffer.concat([tar(good), tar(old)]), /other data follows/],
      [damaged, /gzip stream is damaged/],
      [Buffer.from('{"entries":[]}'), /not a tar archive/],
      [tar(member('null', '', { type: '3' })), /contains no file/]]) {
      const { status, body: problem } = await put(body);
      assert.equal(status, 400, String(detail));
      assert.match(problem.detail, detail);
      assert.equal(problem.pointer, undefined);
      assert.doesNotMatch(problem.hint, /pointer/);
      assert.deepEqual(await stored(), before);
    }
    const big = Array.from({ length: 20 }, (_, i) => member(`big${i}`, Buffer.alloc(1 << 20, i + 1)));
    const { body: full } = await put(gzipSync(tar(good, ...big), { level: 1 }));
    assert.equal(full.code, 'no_space');
    assert.match(full.detail, /store\.quota/);
    assert.match((await put(tar(...big))).body.detail, /needs \d+ bytes.*store\.quota/);
    assert.deepEqual(await stored(), before);

    const req = request(node.url('/api/v1/collections'), { method: 'PUT' }).on('error', () => {});
    req.write(Buffer.concat([good, big[0], big[1]]));
    await until('a file is stored', async () => (await stored()).length > before.length);
    req.destroy();
    await until('the files are discarded', async () => (await stored()).length === before.length);
  });

  await t.test('rclone and wget fetch a folder, also through another node', { skip: lacking('rclone', 'wget') }, async () => {
    mkdirSync(join(cwd, 'site/sub dir#1/empty'), { recursive: true });
    for (const name of [...NAMES, 'index.html', 'sub dir#1/a?b'])
      writeFileSync(join(cwd, 'site', name), `<p>${name}`);
    const path = `/api/v1/collections/${await add('site')}/`;
    const token = await entry.newToken('v', 'viewer');
    const forwarded = `/api/v1/nodes/birch${path}`;
    const headers = { authorization: `Bearer ${token}` };
    await until('birch is a member', async () => (await entry.call('GET', forwarded, { headers })).status === 200);

    const rclone = (url, more = '') =>
      sh(`rclone copy -v --create-empty-src-dirs --http-url ${url} ${more} :http: copy`);
    await rclone(entry.url(forwarded), `--http-headers 'Authorization,Bearer ${token}'`);
    await sh('diff -r site copy/site');
    assert.doesNotMatch((await rclone(node.url(path))).stderr, /Copied/);
    await sh(`wget -q -r -np -nH --cut-dirs=4 --restrict-file-names=nocontrol -P w ${node.url(`${path}site/`)}`);
    // wget saves each index, and decodes the name of its local file twice.
    await sh('rm w/site/sub*/index.html w/site/sub*/empty/index.html && diff -r -x %41 -x A site w/site');

    const page = await entry.call('GET', `${forwarded}site/`, { headers });
    assert.equal((await entry.call('HEAD', forwarded, { headers })).headers.get('transfer-encoding'), null);
    assert.equal(page.headers.get('content-disposition'), 'attachment');
    assert.match(page.headers.get('content-security-policy'), /sandbox$/);
    assert.equal(readFileSync(join(cwd, 'copy/site/index.html'), 'utf8'), '<p>index.html');
  });

  await t.test('an index has no script, and lists a large folder completely', async () => {
    const names = Array.from({ length: 2500 }, (_, i) => `f${i}`);
    const { body: { hash } } = await put(tar(member('d/<script>'), ...names.map((n) => member(`d/${n}`, 'x'))));
    const path = `/api/v1/collections/${hash}`;
    const { headers, body } = await node.call('GET', `${path}/d/`);
    const html = String(body);
    assert.deepEqual([...html.matchAll(/href="(.*?)"/g)].map((m) => m[1]),
      ['../', '%3Cscript%3E', ...names.sort()]);
    assert.doesNotMatch(html, /<script/);
    const style = createHash('sha256').update(/<style>(.*)<\/style>/.exec(html)[1]).digest('base64');
    assert.ok(headers.get('content-security-policy')
      .startsWith(`default-src 'none'; style-src 'sha256-${style}';`));
    assert.equal((await node.call('GET', path)).body.files, 2501);
    assert.ok(Date.parse((await node.call('HEAD', `${path}/d/f1`)).headers.get('last-modified')) > 0);
    const since = { 'if-modified-since': new Date(Date.now() + 3600_000).toUTCString() };
    const again = await node.call('GET', `${path}/d/f1`, { headers: since });
    assert.deepEqual([again.status, again.headers.get('last-modified')], [200, null], 'curl -z would discard an older file');
    assert.equal((await node.call('HEAD', `${path}/d/`)).headers.get('transfer-encoding'), null);
    for (const rest of ['d', 'nothing/', 'd/f1/', '/'])
      assert.equal((await node.call('GET', `${path}/${rest}`)).body.code, 'file_not_found', rest);

    await node.remove((await node.addBytes(Buffer.from('x'))).hash, { force: true });
    assert.equal((await node.call('GET', `${path}/d/`)).body.code, 'blob_partial');
  });
});

test('hashing the holes of an upload ends when the client leaves or the node stops', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.drain_timeout=0'] });
  const cwd = tempDir(t);
  const disk = join(cwd, 'disk.raw');
  writeFileSync(disk, 'boot');
  truncateSync(disk, 8 * 2 ** 40);
  const { stdout: archive } = await promisify(execFile)('tar', ['--sparse', '-c', 'disk.raw'], { cwd, encoding: 'buffer' });
  const sendArchive = () => request(node.url('/api/v1/collections'), { method: 'PUT' }).on('error', () => {}).end(archive);
  const addsOpen = () => readdirSync(join(node.dir, 'blobs/tmp')).filter((name) => name.startsWith('add-')).length;
  const cpuSeconds = () => node.metric('process_cpu_seconds_total');
  const untilHashing = async () => {
    const before = await cpuSeconds();
    await until('the node hashes', async () => await cpuSeconds() > before + 0.5);
  };

  const req = sendArchive();
  await untilHashing();
  assert.ok(addsOpen() > 0);
  req.destroy();
  await until('the archive is dropped', () => addsOpen() === 0);

  // A resumable upload is hashed a little longer, but its deletion does not wait for that.
  const client = node.spawn(['add', disk]);
  t.after(() => client.kill('SIGKILL'));
  await untilHashing();
  client.kill('SIGKILL');
  const { items: [{ id }] } = await node.api('GET', '/uploads');
  await node.api('DELETE', `/uploads/${id}`, { headers: { 'tus-resumable': '1.0.0' } });
  assert.deepEqual((await node.api('GET', '/blobs')).items, []);

  sendArchive();
  await untilHashing();
  assert.equal(await node.stop(), 0);
});

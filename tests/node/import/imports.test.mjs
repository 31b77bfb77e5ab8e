// An import on one node: the client, the transfer, restarts and repetitions.

import assert from 'node:assert/strict';
import { readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { code } from '../lib/cli.mjs';
import { noise } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Deployment, JOB_SCOPES } from '../lib/deployment.mjs';
import { Firnd } from '../lib/firnd.mjs';
import {
  LISTED, noNginx, startImport, startNginx, sum, untilClean, untilEnded, untilTransfer, xz,
} from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { assertLeavesNothing } from '../lib/origin.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const options = { skip: noNginx || lacking('xz') };
const scope = fileScope();
const contract = new Contract();
const disk = Buffer.concat([noise(100_000), Buffer.alloc(1 << 20)]);
let nginx, node, packed;

const untilDownloading = (at, { id }) =>
  untilTransfer(at, id, 'bytes arrive', (transfer) => transfer.bytes_done > 0);
const imports = async (at, result) => Number(new RegExp(
  `^firn_imports_total\\{result="${result}"\\} (\\d+)$`, 'm').exec((await at.call('GET', '/metrics')).body)[1]);

before(async () => {
  if (options.skip) return;
  [nginx, node] = await Promise.all([startNginx(scope), Firnd.start(scope, { args: [LISTED] })]);
  packed = xz(disk);
});

test('images add publishes a URL with its origin, and a repetition needs no origin', options, async (t) => {
  const site = await Deployment.empty(t);
  const { members: [atlas], consumers: [hazel] } = await site.setUp(
    { consumers: ['hazel'], nodes: { atlas: { args: [`--import.allowed_hosts=${site.address}`, '--trust.publishers='] } } });
  const job = site.remote(atlas, await site.newToken('importer', '--scope', `${JOB_SCOPES},import`));
  const origin = await startNginx(t, { host: site.address });
  const url = origin.put('debian.raw.xz', packed);
  const checksum = sum(packed, 'sha512');
  const sums = origin.put('SHA512SUMS', `${checksum.slice(7)}  debian.raw.xz\n`);
  const args = ['images', 'add', 'debian:13', url, '--checksum', sums, '--copies', '3', '--os', 'linux'];
  const added = await job.cli(args);
  assert.deepEqual([added.code, added.out], [code.ok, 'debian:13\n'], added.err);
  assert.doesNotMatch(added.err, /Warning/);
  assert.ok(disk.equals(await job.api('GET', '/images/debian/13/disk')));
  assert.equal((await job.api('GET', '/images/debian/13/placement')).replicas, 3);

  const image = await job.api('GET', '/images/debian/13');
  contract.checkData('Image', image);
  assert.equal(image.os, 'linux');
  assert.match(image.origin.etag, /^".+"$/);
  const shown = (await job.cli(['images', 'show', 'debian:13'])).out;
  assert.ok(shown.includes(`origin\t${url}\netag\t${image.origin.etag}\nchecksum\t${checksum}\n`), shown);

  // With a key, a repetition needs the origin, because the client signs only what its node has verified.
  // atlas trusts no key, so it accepts a repetition without one.
  delete job.cliOptions.hostEnv.FIRN_SIGNING_KEY;
  await job.succeed(args);
  origin.put('SHA512SUMS', `${sum('other', 'sha512').slice(7)}  debian.raw.xz\n`);
  await job.fails(args, code.failed, /debian:13 already exists with different content/);

  for (const name of ['debian.raw.xz', 'SHA512SUMS']) rmSync(join(origin.root, name));
  for (const again of [args, args.slice(0, 4), args.with(5, checksum)]) {
    const { code: status, out, err } = await job.cli(again);
    assert.deepEqual([status, out], [code.ok, 'debian:13\n'], err);
  }
  await job.fails(args.with(5, sum('other', 'sha512')), code.failed,
    /debian:13 already exists with different content/);
  assert.equal((await origin.responses('debian.raw.xz')).length, 1);
  assert.deepEqual((await job.api('GET', '/images/debian/13')).origin, image.origin);
  await untilClean(atlas);
  assert.ok(disk.equals((await hazel.succeed(['images', 'get', 'debian:13', '-o', '-'])).bytes));
});

test('a wrong checksum or format publishes nothing, and is counted', options, async () => {
  const url = nginx.put('bad.qcow2', disk);
  const failed = await imports(node, 'failed');
  await node.fails(['images', 'add', 'bad:1', url, '--checksum', sum('other')], code.mismatch, /checksum/);
  const format = await node.cli(['images', 'add', 'bad:1', url]);
  assert.match(format.err, /the format was given as qcow2/);
  assert.equal((await node.call('GET', '/api/v1/images/bad/1')).status, 404);
  assert.equal(await imports(node, 'failed'), failed + 2);
  await untilClean(node);
});

test('a version is compared by content if a query may have selected it', options, async () => {
  const url = nginx.put('query.raw', noise(1000));
  const add = (query) => node.cli(['images', 'add', 'query:1', url + query]);
  assert.equal((await add('?v=1')).code, code.ok);
  nginx.put('query.raw', noise(1001));
  assert.equal((await add('?v=1')).code, code.ok);
  for (const query of ['?v=2', '']) assert.match((await add(query)).err, /different content/);
});

test('options choose unpacking and replicas, and some need a URL', options, async () => {
  const url = nginx.put('kept.raw.xz', packed);
  const kept = await node.cli(['images', 'add', 'kept:1', url, '--no-unpack', '--copies', 'auto']);
  assert.match(kept.err, /is compressed/);
  assert.equal((await node.api('GET', '/images/kept/1')).size, packed.length);
  assert.equal((await node.api('GET', '/images/kept/1/placement')).replicas, 'auto');

  const file = join(nginx.root, 'kept.raw.xz');
  await node.succeed(['images', 'add', 'local:1', file, '--copies', 'all']);
  assert.equal((await node.api('GET', '/images/local/1/placement')).replicas, 'all');
  for (const args of [['images', 'add', 'x:1', file, '--checksum', sum(packed)],
    ['images', 'add', 'x:1', url, '--copies', '0'], ['images', 'add', 'x:1', url, '--convert', 'vdi'],
    ['images', 'add', 'x:1', url, '--unpack', '--no-unpack'], ['add', file, '--detach'],
    ['add', url, '--convert', 'vdi']])
    assert.equal((await node.cli(args)).code, code.usage, args.join(' '));
});

test('firn add stores a URL as a named file, and asks the origin only for changes', options, async () => {
  const notes = noise(1000);
  const file = xz(notes);
  const url = nginx.put('notes.txt.xz', file);
  const add = async (args) => {
    const { code: status, out, err } = await node.cli(args);
    assert.equal(status, code.ok, err);
    assert.equal(out.slice(64), `  ${url}\n`);
    return out.slice(0, 64);
  };
  const hash = await add(['add', url]);
  assert.ok(file.equals(await node.getBytes(hash)));
  assert.equal(await add(['add', url, '--tag', 'notes']), hash);
  assert.equal((await node.api('GET', '/tags/notes')).hash, hash);

  const checked = ['add', url, '--unpack', '--checksum', sum(file)];
  const unpacked = await add(checked);
  assert.ok(notes.equals(await node.getBytes(unpacked)));
  assert.equal((await node.api('GET', '/resolve?what=notes.txt')).matches[0].hash, unpacked);
  assert.equal(await add(checked), unpacked);
  assert.deepEqual((await nginx.responses('notes.txt.xz')).map((r) => r.status), [200, 304, 200]);
  // The value of --checksum is optional, but it is never taken for an argument.
  for (const args of [['--checksum', sum('other'), url], [`--checksum=${sum('other')}`, url],
    [url, '--checksum', sum('other'), '--unpack']]) {
    await node.fails(['add', ...args], code.mismatch, /checksum/);
  }

  await node.api('DELETE', `/blobs/${hash}?force=true`);
  assert.equal(await add(['add', url]), hash);
  nginx.put('notes.txt.xz', 'changed');
  utimesSync(join(nginx.root, 'notes.txt.xz'), 1, 1);
  assert.equal(String(await node.getBytes(await add(['add', url]))), 'changed');
});

test('an import is listed, limited, paused, queued and cancelled as a transfer', options, async (t) => {
  const own = await Firnd.start(t, { args: [LISTED, '--transfers.max_concurrent=1'] });
  const bytes = noise(8_000_000);
  const url = nginx.put('large', bytes);
  const args = ['add', url, '--detach', '--max-rate', '20KB/s', '--priority', 'high'];
  const first = { id: (await own.cli(args)).out.trim() };
  const running = await untilDownloading(own, first);
  contract.checkData('Transfer', running);
  assert.deepEqual([running.size, running.priority, running.max_bps, running.name, running.import.phase],
    [bytes.length, 'high', 20_000, 'large', 'downloading']);
  const listed = await own.terminal(['transfers'], { columns: 160 });
  assert.match(listed.screen, /downloading .*\/large/);
  assert.match((await own.cli(['status'])).out, /% .*\/large$/m);

  const second = { id: (await own.cli(['images', 'add', 'large:1', url, '--no-unpack', '--detach',
    '--max-rate', '20KB/s', '--priority', 'low', '--checksum', sum(bytes)])).out.trim() };
  assert.equal((await own.api('GET', `/transfers/${second.id}`)).position, 1);
  assert.equal((await own.api('PATCH', `/transfers/${first.id}`, { json: { state: 'paused' } })).state, 'paused');
  await untilDownloading(own, second);
  await own.api('DELETE', `/transfers/${second.id}`);

  // The same request resumes the import, here without a limit.
  const done = await own.succeed(['add', url, '--json']);
  const transfer = JSON.parse(done.out);
  assert.deepEqual([transfer.id, transfer.import.checksum], [first.id, sum(bytes)]);
  assert.ok(bytes.equals(await own.getBytes(transfer.hash)));
  assert.equal((await nginx.responses('large')).filter((r) => r.status === 206).length, 1);
  assert.equal((await own.call('GET', '/api/v1/images/large/1')).status, 404);
  assert.deepEqual([await imports(own, 'completed'), await imports(own, 'cancelled')], [1, 1]);
  await untilClean(own);
});

test('the node finishes an import without its client, after a stop and after kill -9', options, async (t) => {
  const own = await Firnd.start(t, { args: [LISTED, '--p2p.enabled=false'] });
  const bytes = noise(20_000_000);
  nginx.put('resumed.raw', bytes);
  for (const [version, end] of [['1', () => own.stop()], ['2', () => own.kill9()]]) {
    const client = own.spawn(['images', 'add', `resumed:${version}`,
      nginx.url(`slow/resumed.raw?v=${version}`)]);
    const { id } = await until('bytes arrive', async () => (await own.api('GET', '/transfers')).items
      .find((one) => one.state === 'running' && one.bytes_done > 0));
    await until('the client follows the import', async () => await own.metric('firn_http_sse_clients') > 0);
    client.kill('SIGINT');
    const { code: status, err } = await client.done;
    assert.equal(status, code.cancelled);
    assert.ok(err.includes(`firn cancel ${id}`), err);
    await end();
    writeFileSync(join(own.dir, 'imports', '99.spool'), 'left by a crash');
    await own.restart();
    await untilClean(own); // This reads only the disk, so the node must resume unprompted.
    const ended = await untilEnded(own, { id });
    assert.equal(ended.state, 'completed', ended.error?.detail);
    assert.equal((await own.api('GET', `/images/resumed/${version}`)).origin.checksum, sum(bytes));
  }
});

test('kill -9 during an import publishes nothing, and cancel and prune leave nothing', options, async (t) => {
  const own = await Firnd.start(t, { args: [LISTED, '--p2p.enabled=false'] });
  const url = nginx.put('killed.raw', noise(20_000_000));
  const id = await own.output(['images', 'add', 'killed:1', url, '--detach', '--max-rate', '500KB/s']);
  await until('a part of the image is on disk', () => {
    const dir = join(own.dir, 'blobs/tmp');
    return readdirSync(dir).some((name) => statSync(join(dir, name), { throwIfNoEntry: false })?.size > 0);
  });
  await own.kill9();
  assert.ok(readdirSync(join(own.dir, 'imports')).some((name) => name.endsWith('.spool')));
  await own.restart();
  assert.deepEqual((await own.api('GET', '/images')).items, []);
  await own.succeed(['cancel', id]);
  await own.succeed(['prune']);
  await assertLeavesNothing(own);
  assert.deepEqual((await own.api('GET', '/images')).items, []);
});

test('an import whose request is lost fails with a reason', options, async (t) => {
  const own = await Firnd.start(t, { args: [LISTED] });
  const lost = await startImport(own, undefined, { url: nginx.put('lost', noise(8_000_000)), max_bps: 1000 });
  await own.stop();
  rmSync(join(own.dir, 'imports'), { recursive: true });
  await own.restart();
  assert.match((await untilEnded(own, lost)).error.detail, /start the import again/);
});

test('concurrent imports on one node share a download', options, async () => {
  const file = xz('imported twice');
  const json = { url: nginx.put('twice.xz', file), checksum: sum(file) };
  const started = await Promise.all(['a', 'b', 'c'].map((v) => startImport(node, `twice/${v}`, json)));
  for (const one of started) assert.equal((await untilEnded(node, one)).state, 'completed');
  assert.equal((await nginx.responses('twice.xz')).length, 1);
});

test('a checksum shares a result only with a URL that has the same file name', options, async () => {
  const add = (image, url) => node.cli(['images', 'add', image, url, '--checksum', sum('old disk')]);
  assert.equal((await add('stale:1', nginx.put('old.raw', 'old disk'))).code, code.ok);
  for (const image of ['stale:1', 'stale:2']) {
    assert.equal((await add(image, nginx.put('new.raw', 'new disk'))).code, code.mismatch);
    assert.match((await add(image, nginx.url('absent.raw'))).err, /HTTP 404/);
  }
  assert.equal((await add('stale:2', nginx.url('mirror/old.raw?sig=1'))).code, code.ok);
  assert.equal((await nginx.responses('old.raw')).length, 1);
});

test('a web page or an empty file does not become an image', options, async () => {
  for (const [name, bytes, reason] of [['login.html', '\n<h1>Log in</h1>', /an HTML or XML page/],
    ['login.xz', xz('<!DOCTYPE html>'), /an HTML or XML page/], ['empty.raw', '', /file is empty/]]) {
    await node.fails(['images', 'add', 'web:1', nginx.put(name, bytes)], code.failed, reason);
  }
  assert.equal((await node.call('GET', '/api/v1/images/web/1')).status, 404);
  await node.succeed(['images', 'add', 'web:1', nginx.put('boot.raw', '<\0\0')]);
});

test('a repetition with other replicas or metadata resumes the import and changes it', options, async (t) => {
  const own = await Firnd.start(t, { args: [LISTED] });
  const args = ['images', 'add', 'amended:1', nginx.put('amended.raw', noise(8_000_000)), '-d', '--max-rate', '20KB/s'];
  const id = (await own.cli([...args, '--os', 'linux'])).out.trim();
  await untilDownloading(own, { id });
  await own.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });
  assert.equal((await own.cli([...args, '--copies', '2', '--label', 'a=b'])).out.trim(), id);
  await own.stopAndRestart();
  await own.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  assert.equal((await untilEnded(own, { id })).state, 'completed');
  assert.equal((await own.api('GET', '/images/amended/1/placement')).replicas, 2);
  const image = await own.api('GET', '/images/amended/1');
  assert.deepEqual([image.os, image.labels], ['linux', { a: 'b' }]);
  await untilClean(own);
});

test('an error of the client shows a URL without its credentials and query', options, async () => {
  const url = nginx.url('x');
  const hide = (password) => `${url.replace('//', `//bob:${password}@`)}?to=a@b&sig=SECRET`;
  const nameless = await node.cli(['images', 'add', hide('SECRET')]);
  assert.ok(nameless.err.includes(`${url}: the name is missing`), nameless.err);
  for (const secret of ['SECRET', 'SECRET/SECRET', 'SECRET?SECRET', 'SECRET@SECRET'].map(hide)) {
    for (const args of [['add', secret], ['get', secret], ['send', secret], ['images', 'add', secret],
      ['images', 'add', secret, 'x:1'], ['images', 'get', secret], ['status', secret]]) {
      const { code: status, out, err } = await node.cli(args);
      assert.notEqual(status, code.ok);
      assert.doesNotMatch(out + err, /SECRET|bob/, `${args.join(' ')}: ${err}`);
    }
  }
});

test('no message shows the password in the URL of a node', options, async () => {
  const host = node.http;
  for (const url of [`http://bob:SECRET@${host}`, `bob:SECRET@${host}`, `http://bob:SECRET@${host}/wrong`,
    `https://bob:SECRET@${host}`, `http://bob:SECRET/SECRET@${host}`, `http://bob:SECRET SECRET@${host}`,
    'bob:SECRET@127.0.0.1']) {
    for (const args of [['status', '--verbose'], ['doctor'], ['doctor', '--json'], ['logout'], ['use', url]]) {
      const { out, err } = await node.cli(['--url', url, ...args]);
      assert.doesNotMatch(out + err, /SECRET/, args.join(' '));
    }
  }
});

test('the dashboard names an import and its error', { skip: options.skip || missing }, async (t) => {
  const running = await startImport(node, 'page/1', { url: nginx.put('page', noise(8_000_000)), max_bps: 1000 });
  const failed = await untilEnded(node, await startImport(node, undefined, { url: nginx.url('absent.iso') }));
  const page = await openPage(await (await openBrowser(t)).newContext(), node.url('/#/transfers'));
  const row = ({ id }) => page.locator(`tbody[data-id="${id}"]`);
  await row(running).getByText('page:1').waitFor();
  await page.goto(node.url('/#/transfers/failed'));
  await row(failed).getByText(failed.error.detail).waitFor();
  assert.equal(await row(failed).getByRole('button', { name: 'Try again' }).count(), 0);
  assertCalm(page);
});

// Following a vendor's "latest" URL: `firn images add --if-changed`, and examples/import-latest.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { code, firn, program } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { LISTED, sum } from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { compress, digest, file, startOrigin } from '../lib/origin.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const script = fileURLToPath(new URL('../../../examples/import-latest/firn-import-latest', import.meta.url));
const scope = fileScope();
const bin = tempDir(scope);
const disks = [0, 1, 2, 3].map((i) => Buffer.concat([Buffer.from([i]), noise(20_000)]));
const ci = newPublisher(scope);
let origin, a, b;

before(async () => {
  const args = [LISTED, `--trust.publishers=${ci.entry('signed')}`];
  [origin, [a, b]] = await Promise.all([startOrigin(scope), startCluster(scope, 2, { options: { args } })]);
  // These programs let a test choose the day, and kill the script before one of its commands.
  writeFileSync(join(bin, 'date'), '#!/bin/sh\necho "$DAY"\n', { mode: 0o755 });
  writeFileSync(join(bin, 'firn'), `#!/bin/sh
    if [ "$1 $2" = "$KILL_BEFORE" ]; then kill -9 $PPID; else exec '${program}' "$@"; fi\n`, { mode: 0o755 });
});

/** A vendor of the image `name`. `downloads` counts the responses that contained the file. */
function vendorOf(name, { hasSums = false, hasEtag = false, more = [] } = {}) {
  const url = `${origin.url}/${name}-latest.raw.gz`;
  const options = hasSums ? ['--checksum', `${origin.url}/${name}/SHA256SUMS`] : [];
  const vendor = {
    url,
    downloads: 0,
    /** The sums file lists the checksum of `listed`. */
    release(disk, listed = disk) {
      const etag = hasEtag ? `"${digest(disk)}"` : null;
      const sums = `${digest(compress('gzip', listed))}  ${name}-latest.raw.gz\n`;
      origin.serve(`/${name}/SHA256SUMS`, file(Buffer.from(sums)));
      origin.serve(`/${name}-latest.raw.gz`, (req, res) => {
        if (req.headers['if-none-match'] === etag) return res.writeHead(304, { etag }).end();
        vendor.downloads++;
        return file(compress('gzip', disk), { etag })(req, res);
      });
    },
    run: (env, node = a) => firn([name, url, ...options, ...more], { client: script, url: node.cliUrl,
      env: { PATH: `${bin}:${process.env.PATH}`, DAY: '20260314', ...env } }),
    async succeed(env, node) {
      const done = await vendor.run(env, node);
      assert.equal(done.code, code.ok, done.err);
    },
    /** Wait until `node` lists exactly these versions. The channel's version ends in "=stable". */
    async lists(versions, node = a) {
      await until(`${name} has the versions ${versions}`, async () => versions ===
        (await node.api('GET', '/images')).items.filter((image) => image.name === name)
          .map((image) => [image.version, ...image.channels].join('=')).join(' '));
    },
  };
  return vendor;
}

test('--if-changed compares the content if the origin has no ETag and no sums file', { skip: lacking('jq') }, async () => {
  const vendor = vendorOf('plain');
  const add = (version, ...more) => a.succeed(['images', 'add', '--if-changed', `plain:${version}`, vendor.url, ...more]);
  vendor.release(disks[0]);
  assert.equal((await add(1)).out, 'plain:1\n');
  const again = await add(2);
  assert.equal(again.out, 'plain:1\n');
  assert.match(again.err, /unchanged, so no version was added/);
  assert.match((await add(1, '--copies', '3', '-l', 'a=b')).err, /--copies was not applied.*\n--label was not applied/);
  assert.equal(JSON.parse((await add(1, '--json')).out).unchanged, true);
  vendor.release(disks[1]);
  assert.doesNotMatch((await add(1)).err, /unchanged/);
  const { version, unchanged } = JSON.parse((await add(2, '--json')).out);
  assert.deepEqual([version, unchanged], ['2', false]);
  await vendor.lists('1 2');
  assert.equal(vendor.downloads, 3);

  await a.fails(['images', 'add', '--if-changed', 'plain:3', script], code.usage, /only to a URL/);
  await a.fails(['images', 'add', '--if-changed', '-d', 'plain:3', vendor.url], code.usage, /--detach cannot/);
  const refused = await vendor.run();
  assert.equal(refused.code, code.failed);
  assert.match(refused.err, /plain:2 is not a dated version/);
});

test('--sign also signs the promotion', { skip: lacking('jq') }, async () => {
  const vendor = vendorOf('signed', { more: ['--sign', ci.file] });
  vendor.release(disks[0]);
  await vendor.succeed();
  await vendor.lists('20260314.1=stable');
});

for (const [name, kind] of [['sums', { hasSums: true }], ['etag', { hasEtag: true }]]) {
  test(`each change becomes one dated version, and three versions remain (${name})`, { skip: lacking('jq') }, async () => {
    const vendor = vendorOf(name, kind);
    vendor.release(disks[0]);
    await vendor.succeed();
    await vendor.succeed({ DAY: '20260315' });
    await vendor.lists('20260314.1=stable');
    assert.equal(vendor.downloads, 1);

    // Two changes on one day, of which the second restores earlier content, and a clock that is behind.
    for (const [disk, DAY] of [[disks[1], '20260316'], [disks[0], '20260316'], [disks[2], '20200101']]) {
      vendor.release(disk);
      await vendor.succeed({ DAY });
      const stable = await a.api('GET', `/images/${name}/stable`);
      assert.ok(disk.equals(await a.getBytes(stable.hash)));
      assert.deepEqual([stable.origin.url, stable.origin.checksum], [vendor.url, sum(compress('gzip', disk))]);
    }
    await vendor.lists('20260316.1 20260316.2 20260316.3=stable');
    assert.ok(vendor.downloads <= 4, `${vendor.downloads} downloads`);
  });
}

test('a failed or killed run is completed later, and a rollback lasts until the next change', { skip: lacking('jq') }, async () => {
  const vendor = vendorOf('faults', { hasSums: true });
  vendor.release(disks[0]);
  await vendor.succeed();

  vendor.release(disks[2], disks[1]);
  const failed = await vendor.run();
  assert.notEqual(failed.code, code.ok);
  assert.match(failed.err, /checksum/);
  await vendor.lists('20260314.1=stable');

  vendor.release(disks[1]);
  assert.notEqual((await vendor.run({ KILL_BEFORE: 'images promote' })).code, code.ok);
  await vendor.lists('20260314.1=stable 20260314.2');
  await vendor.succeed();
  await vendor.lists('20260314.1 20260314.2=stable');

  await a.succeed(['images', 'promote', 'faults:20260314.1', 'stable']);
  await vendor.succeed();
  await vendor.lists('20260314.1=stable 20260314.2');
  await a.succeed(['images', 'rm', 'faults:20260314.2']);
  await vendor.succeed({ DAY: '20260315' });
  await vendor.lists('20260314.1=stable 20260315.1');

  vendor.release(disks[3]);
  await vendor.succeed({ DAY: '20260316' });
  await vendor.lists('20260314.1 20260315.1 20260316.1=stable');
});

test('two nodes that run at once add one version, also with the documented token', { skip: lacking('jq') }, async () => {
  const vendor = vendorOf('debian', { hasEtag: true });
  const FIRN_TOKEN = await b.quiet('token', 'new', 'timer', '--scope', 'import', '--rule',
    'images:write=debian,docs:write=import-latest/debian,docs:write=locks/import-latest/debian');
  vendor.release(disks[0]);
  await Promise.all([vendor.succeed(), vendor.succeed({ FIRN_TOKEN }, b)]);
  await vendor.lists('20260314.1=stable', b);
  vendor.release(disks[1]);
  await vendor.succeed({ FIRN_TOKEN }, b);
  await vendor.lists('20260314.1 20260314.2=stable');
});

test('systemd accepts the service and its timer',
  { skip: lacking('systemd-analyze') }, (t) => {
    const dir = tempDir(t);
    const units = ['service', 'timer'].map((type) => {
      const copy = join(dir, `firn-import-latest@debian.${type}`);
      writeFileSync(copy, readFileSync(`${script}@.${type}`, 'utf8').replace(/^ExecStart=\S+/m, `ExecStart=${script}`));
      return copy;
    });
    const verified = spawnSync('systemd-analyze', ['verify', ...units], { encoding: 'utf8' });
    assert.deepEqual([verified.status, verified.stderr], [0, '']);
  });

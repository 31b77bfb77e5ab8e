// Common clients on another host get the right bytes and true answers: over TLS, and through each proxy
// of docs/proxy.md. ROUTES selects the routes; scripts/check-release runs all of them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';

import { missing, openBrowser, openContext, openPage, press } from '../lib/browser.mjs';
import { untilVoters } from '../lib/cluster.mjs';
import { DeployedNode, hostsMissing, PASSWORD } from '../lib/deployment.mjs';
import { CLIENTS, clientsMissing } from '../lib/http_clients.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns } from '../lib/netns.mjs';
import { PROXIES, startProxyOnHost } from '../lib/proxies.mjs';
import { Scope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MIB = 1 << 20;
const ROUTES = process.env.ROUTES === 'all' ? ['tls', ...PROXIES] : (process.env.ROUTES ?? 'tls,nginx').split(',');
const KEYS = ['app/port', '/app/port', 'app/x/../port', 'app//port', 'app/port/', 'app/./port', 'app%2Fport', 'https://a.test/?b=c#d', 'a b+c;d', 'größe'];
const disks = { 1: randomBytes(4 * MIB), 2: randomBytes(4 * MIB) };
const versionOf = (bytes) => Object.keys(disks).find((version) => disks[version].equals(bytes)) ?? `${bytes.length} other bytes`;

async function startSite(t) {
  const scope = new Scope();
  t.after(() => scope.close());
  const ns = await (await Netns.localSwitch(scope)).addHost('atlas');
  const node = await DeployedNode.start(scope, { name: 'atlas', ns, args: ['--store.quota=24MiB', `--http.allowed_hosts=${ns.address}`] });
  await node.quiet('cluster', 'new');
  await untilVoters([node], 1);
  await node.succeed(['remote', 'enable'], { input: `${PASSWORD}\n` });
  for (const [version, body] of Object.entries(disks)) await node.api('PUT', `/images/web/${version}`, { body });
  await node.api('PUT', '/blobs?tag=builds/web', { body: disks[1] });
  // An upload to the node now outlasts the time for which the node reads a refused body.
  execFileSync('tc', ['qdisc', 'add', 'dev', 'switch1p1', 'root', 'tbf', 'rate', '32mbit', 'burst', '64k', 'latency', '50ms']);
  const dir = tempDir(scope);
  let files = 0;
  /** A new path, which has `content` if that is given. */
  function newFile(content) {
    const path = join(dir, `file${++files}`);
    if (content !== undefined) writeFileSync(path, content);
    return path;
  }
  return {
    scope, node, newFile, tooLarge: newFile(randomBytes(24 * MIB)),
    token: await node.quiet('token', 'new', 'laptop', '--scope', 'admin'),
    promote: (version) => node.api('PUT', '/images/web/stable', { json: { version } }),
    valueOf: async (key) => String(await node.api('GET', `/cluster/kv/${encodeURIComponent(key)}`)),
  };
}

/** Run `check` at the same time for all clients that have the operation. */
const withClients = (operation, check) => Promise.all(Object.entries(CLIENTS).filter(([, client]) => client[operation])
  .map(([name, client]) => check(client, name)));

async function succeed(name, promise) {
  const { ok, text } = await promise;
  assert.ok(ok, `${name}: ${text}`);
  return text;
}

async function checkPrograms(t, { node, token, promote, valueOf, newFile, tooLarge }, base) {
  const at = (path) => ({ url: `${base}/api/v1${path}`, token });
  const channel = at('/images/web/stable/content');
  const etag = `"${(await node.api('GET', '/images/web/1')).hash}"`;
  const assertDownloads = (source, version) => withClients('download', async (client, name) => {
    const out = newFile();
    await succeed(name, client.download({ ...source, out }));
    assert.equal(versionOf(readFileSync(out)), version, name);
  });

  await t.test('a refused download fails', () => withClients('download', async (client, name) => {
    const out = newFile();
    const { ok, text } = await client.download({ ...at('/images/web/9/disk'), out });
    assert.ok(!ok && /404|not found/i.test(text), `${name}: ${text}`);
    assert.ok(!existsSync(out) || readFileSync(out).length === 0, name);
  }));

  await t.test('a refused upload fails with the reason', () => withClients('put', async (client, name) => {
    const short = await client.put({ ...at('/cluster/kv/large'), file: newFile(Buffer.alloc(MIB / 4)) });
    assert.ok(!short.ok && /too_large/.test(short.text), `${name}: ${short.text}`);
    const { ok, text } = await client.put({ ...at('/blobs'), file: tooLarge });
    assert.ok(!ok && (/no_space/.test(text) || client.failedWrite?.test(text)), `${name}: ${text}`);
  }));

  await t.test('a download resumes at the immutable address', () => withClients('resume', async (client, name) => {
    // A client that began again would replace these zeros.
    const out = newFile(Buffer.alloc(MIB));
    await succeed(name, client.resume({ ...at('/images/web/1/disk'), out, etag }));
    assert.ok(readFileSync(out).equals(Buffer.concat([Buffer.alloc(MIB), disks[1].subarray(MIB)])), name);
  }));

  await t.test('after a channel has moved, a resumed download has one version, and a new one has the new version', async () => {
    await promote('1');
    await assertDownloads(channel, '1');
    await promote('2');
    for (const [name, version] of [['curl', '1'], ['wget', '1'], ['Python', '2']]) {
      const out = newFile(disks[1].subarray(0, MIB));
      await succeed(name, CLIENTS[name].resume({ ...channel, out, etag }));
      assert.equal(versionOf(readFileSync(out)), version, name);
    }
    await assertDownloads(channel, '2');
  });

  await t.test('a conditional write succeeds once', () => withClients('put', async (client, name) => {
    const key = at(`/cluster/kv/condition-${name}`);
    await node.succeed(['kv', 'set', `condition-${name}`, 'compressible '.repeat(200)]);
    const read = await succeed(name, (client.etagOf ?? CLIENTS.curl.etagOf)(key));
    const put = (value, version) => client.put({ ...key, file: newFile(value), etag: version });
    if (read.startsWith('W/')) assert.match((await put('weak', read)).text, /without W\//, name);
    await succeed(name, put('first', read.replace('W/', '')));
    assert.match((await put('second', read.replace('W/', ''))).text, /precondition_failed/, name);
    assert.equal(await valueOf(`condition-${name}`), 'first', name);
  }));

  await t.test('awkward keys and tags stay distinct', async () => {
    const writers = {
      ...Object.fromEntries(await withClients('put', (client, name) =>
        [name, (key, value) => succeed(name, client.put({ ...at(`/cluster/kv/${encodeURIComponent(key)}`), file: newFile(value) }))])),
      // A leading slash must be encoded, and curl itself removes the dot segments of a path.
      'curl with raw slashes': (key, value) => succeed(key, CLIENTS.curl.put({ file: newFile(value),
        ...at(`/cluster/kv/${/^\/|\.\//.test(key) ? encodeURIComponent(key) : key.split('/').map(encodeURIComponent).join('/')}`) })),
    };
    for (const [name, write] of Object.entries(writers)) {
      const keys = name.startsWith('curl') ? KEYS : KEYS.slice(0, 3);
      await Promise.all(keys.map((key) => write(key, `${name} ${key}`)));
      for (const key of keys) assert.equal(await valueOf(key), `${name} ${key}`);
    }
    await assertDownloads(at('/tags/builds%2Fweb/content'), '1');
  });

  await t.test('an event arrives at once, with its text intact', async () => {
    const lines = withClients('watch', (client, name) => succeed(name, client.watch({ ...at('/events?types=tag'), word: 'event-' })));
    let isDone = false;
    lines.catch(() => {}).finally(() => { isDone = true; });
    await until('the clients have an event', async () => {
      await node.api('PUT', `/tags/${encodeURIComponent('event-größe')}`, { json: { hash: JSON.parse(etag) } });
      await node.api('DELETE', `/tags/${encodeURIComponent('event-größe')}`);
      return isDone;
    });
    for (const line of await lines) assert.match(line, /event-größe/);
  });
}

async function checkChromium(t, { node, promote, valueOf, newFile, tooLarge }, base, browser) {
  const context = await openContext(t, browser, { ignoreHTTPSErrors: true });
  const page = await openPage(context, base, PASSWORD); // a proxy must add the final slash

  await t.test('Chromium: a refused upload fails with the reason', async () => {
    const requests = [];
    page.on('request', (request) => request.method() !== 'GET' && requests.push(new URL(request.url()).pathname.split('/').at(-1)));
    await page.goto(`${base}/#/files`);
    await page.getByLabel('Add files').setInputFiles(tooLarge);
    assert.match(await page.locator('.upload[data-state=failed]').innerText(), /within store\.quota/);
    assert.deepEqual(requests, ['uploads']);
  });

  await t.test('Chromium: files with the same name, size and time keep their own content', async () => {
    const folder = newFile();
    const contents = Array.from({ length: 7 }, (_, i) => Buffer.alloc(MIB, i + 1));
    for (const [i, content] of contents.entries()) {
      mkdirSync(`${folder}/${i}`, { recursive: true });
      writeFileSync(`${folder}/${i}/data`, content);
      utimesSync(`${folder}/${i}/data`, 1, 1);
    }
    const [response] = await Promise.all([page.waitForResponse(/\/collections/), page.locator('input[webkitdirectory]').setInputFiles(folder)]);
    const { hash } = await response.json();
    for (const [i, content] of contents.entries())
      assert.ok(content.equals(await node.api('GET', `/collections/${hash}/${basename(folder)}/${i}/data`)), `file ${i}`);
  });

  await t.test('Chromium: Roll back moves the channel, and a download follows it', async () => {
    // Proxies compress only larger responses.
    await node.api('PATCH', '/images/web/2', { json: { description: 'compressible '.repeat(60) } });
    for (const version of ['1', '2']) await promote(version);
    const download = async () => {
      const [file] = await Promise.all([page.waitForEvent('download'),
        page.evaluate(() => { globalThis.location.href = 'api/v1/images/web/stable/content?download=web.raw'; })]);
      return versionOf(readFileSync(await file.path()));
    };
    assert.equal(await download(), '2');
    await page.goto(`${base}/#/images/web`);
    await page.getByRole('button', { name: 'Roll back stable' }).and(page.locator(':not([aria-disabled])')).click();
    await press(page.getByRole('dialog'), 'Roll back');
    await page.getByRole('region', { name: 'Channels' }).getByText('stable → 1').waitFor();
    assert.equal(await download(), '1');
  });

  await t.test('Chromium: awkward keys stay distinct', async () => {
    const statuses = await page.evaluate((keys) => Promise.all(keys.map(async (key) => (await fetch(
      `api/v1/cluster/kv/${encodeURIComponent(key)}`, { method: 'PUT', headers: { 'X-Firn-Page': '1' }, body: `page ${key}` })).ok)), KEYS);
    assert.ok(statuses.every(Boolean));
    for (const key of KEYS) assert.equal(await valueOf(key), `page ${key}`);
    await page.goto(`${base}/#/keys`);
    await page.getByRole('navigation', { name: 'Key prefixes' }).getByRole('button', { name: '/', exact: true }).click();
    await page.getByRole('button', { name: '/app/port', exact: true }).waitFor();
  });
}

test('clients on another host', { skip: hostsMissing || missing || clientsMissing }, async (t) => {
  const site = await startSite(t);
  const browser = await openBrowser(t);
  for (const route of ROUTES) {
    await t.test(route, { skip: route === 'nginx' && lacking('/usr/sbin/nginx', 'openssl') }, async (each) => {
      const base = route === 'tls' ? site.node.remoteUrl : await startProxyOnHost(site.scope, route, site.node);
      await checkPrograms(each, site, base);
      await checkChromium(each, site, base, browser);
    });
  }
});

// Three nodes of the unpacked bundle in a chroot, as an unprivileged user. tests/packages/bundle
// runs this file in its own namespaces. The web server, the NBD client and the browser run
// outside the root.
//
//   ROOT     the root, with /proc, /dev and the bundle in /opt/firn
//   CA_FILE  the path in the root at which the system has its certificate authorities
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { assertCalm, goTo, openBrowser, openPage } from '../node/lib/browser.mjs';
import { noise } from '../node/lib/content.mjs';
import { compress, digest, file, startOrigin } from '../node/lib/origin.mjs';
import { guard, tempDir } from '../node/lib/scope.mjs';
import { STEP_MS, until, within } from '../node/lib/wait.mjs';

const { ROOT, CA_FILE } = process.env;
const PREFIX = '/opt/firn';
const ORIGIN = 'images.test'; // resolved by the root's glibc, from /etc/hosts
const ENVIRONMENT = { PATH: '/usr/bin:/bin', HOME: '/tmp' };
const GLIBC = /^(ld-linux-[\w-]+|lib(c|m|dl|rt|pthread|resolv|nss_(files|dns|compat)))\.so\.\d+$/;

const inRoot = (path) => join(ROOT, path);
const run = promisify(execFile);

/** The arguments of spawn() or execFile() for a program of the bundle. */
const command = (program, args, env) => ['/usr/sbin/chroot',
  ['--userspec=12345:12345', ROOT, `${PREFIX}/bin/${program}`, ...args],
  { env: { ...ENVIRONMENT, ...env } }];

function start(t, program, args) {
  const child = guard(spawn(...command(program, args)));
  child.stderr.pipe(process.stderr);
  t.after(() => child.kill('SIGKILL'));
  return child;
}

async function startNode(t, name) {
  const daemon = start(t, 'firnd', [`--node.name=${name}`, `--data_dir=/tmp/${name}`,
    '--http.listen=127.0.0.1:0', '--p2p.listen=127.0.0.1:0', `--nbd.listen=unix:/tmp/${name}.nbd`,
    `--import.allowed_hosts=${ORIGIN},127.0.0.1`, '--print-ready']);
  const [line] = await within(STEP_MS, `${name} is ready`, once(createInterface(daemon.stdout), 'line'));
  const url = `http://${[JSON.parse(line).http].flat()[0]}`;
  const cli = async (...args) => (await run(...command('firn', ['--url', url, ...args]))).stdout.trim();
  return { daemon, url, cli };
}

/** An HTTPS server with a new self-signed certificate, which is `origin.cert`. */
async function startHttps(t) {
  const dir = tempDir(t);
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256',
    '-nodes', '-subj', `/CN=${basename(dir)}`, '-addext', `subjectAltName=DNS:${ORIGIN}`,
    '-keyout', 'key', '-out', 'cert'], { cwd: dir, stdio: 'pipe' });
  const [key, cert] = ['key', 'cert'].map((name) => readFileSync(join(dir, name)));
  return Object.assign(await startOrigin(t, { tls: { key, cert } }), { cert });
}

function append(path, content) {
  mkdirSync(dirname(inRoot(path)), { recursive: true });
  appendFileSync(inRoot(path), content);
}

/** For each running program of the bundle, the paths of the files that it has mapped as code. */
function mappedCode() {
  const isOfBundle = (pid) => existsSync(`/proc/${pid}/exe`) &&
    readlinkSync(`/proc/${pid}/exe`).startsWith(inRoot(PREFIX));
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name) && isOfBundle(name)).map((pid) =>
    [...readFileSync(`/proc/${pid}/maps`, 'utf8').matchAll(/^\S+ r-xp .* (\/\S+)$/gm)].map(([, path]) => path));
}

test('a cluster of the bundle', async (t) => {
  const [trusted, untrusted] = [await startHttps(t), await startHttps(t)];
  append(CA_FILE, trusted.cert);
  append('/etc/hosts', `127.0.0.1 ${ORIGIN}\n`);

  for (const program of ['firnd', 'firn']) // Every symbol must resolve, used or not.
    await run(...command(program, ['--version'], { LD_BIND_NOW: '1' }));
  const nodes = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => startNode(t, name)));
  const [atlas, birch, cedar] = nodes;
  const disk = noise(3 << 20);

  await t.test('two nodes join the first', async () => {
    const invitation = await atlas.cli('cluster', 'new', '--reusable', '-q');
    for (const node of [birch, cedar]) await node.cli('cluster', 'join', invitation);
    assert.match(await cedar.cli('cluster', 'ls'), /^(?=.*atlas)(?=.*birch)(?=.*cedar)/s);
  });

  await t.test('an import over HTTPS trusts only the authorities of the system', async () => {
    const packed = compress('xz', disk);
    const add = (version, origin) => atlas.cli('images', 'add', `disk:${version}`,
      origin.serve('/disk.raw.xz', file(packed)).replace('127.0.0.1', ORIGIN));
    await add(1, trusted);
    await assert.rejects(add(2, untrusted), ({ stderr }) => /certificate/i.test(stderr));
    assert.deepEqual(untrusted.requests, []);
  });

  await t.test('another node serves the image through NBD', async () => {
    const url = await until('birch knows the image',
      () => birch.cli('images', 'url', '--nbd', 'disk:1').catch(() => false));
    const { stdout } = await run('nbdcopy', [url.replace('socket=', `socket=${ROOT}`), '-'],
      { encoding: 'buffer', maxBuffer: Infinity });
    assert.equal(digest(stdout), digest(disk));
  });

  await t.test('a follower runs its hook for each revision, without a variable of the bundle', async () => {
    const publish = (content) => {
      writeFileSync(inRoot('/tmp/app.conf'), content);
      return atlas.cli('publish', 'app', '/tmp/app.conf');
    };
    const untilLoaded = (content) => until(`the hook has seen "${content}"`, () =>
      existsSync(inRoot('/tmp/loaded')) && readFileSync(inRoot('/tmp/loaded'), 'utf8') === content);
    await publish('first');
    start(t, 'firn', ['--url', cedar.url, 'follow', 'app', '/tmp/followed.conf', '--exec',
      'cat /proc/$$/environ >/tmp/environ; cat "$FIRN_FOLLOW_PATH" >/tmp/loaded']);
    await untilLoaded('first');
    await publish('second');
    await untilLoaded('second');
    const variables = readFileSync(inRoot('/tmp/environ'), 'utf8').split('\0').filter(Boolean);
    assert.deepEqual(Object.fromEntries(variables.map((it) => it.split('='))), {
      ...ENVIRONMENT,
      FIRN_FOLLOW_NAME: 'app',
      FIRN_FOLLOW_REVISION: '2',
      FIRN_FOLLOW_PATH: '/tmp/followed.conf',
    });
  });

  // In Debian's shared libarchive, the zip writer needs a later glibc.
  await t.test('a folder is downloaded as a zip archive', async () => {
    append('/tmp/photos/one', 'the content');
    const hash = await atlas.cli('add', '-q', '/tmp/photos');
    const response = await fetch(`${atlas.url}/api/v1/collections/${hash}?format=zip`);
    const zip = join(tempDir(t), 'photos.zip');
    writeFileSync(zip, Buffer.from(await response.arrayBuffer()));
    assert.equal((await run('unzip', ['-p', zip])).stdout, 'the content');
  });

  await t.test('the dashboard shows the nodes and the image', async (subtest) => {
    const browser = await openBrowser(subtest);
    const page = await openPage(await browser.newContext(), cedar.url);
    await page.locator('.verdict', { hasText: /Healthy: 3 nodes/ }).waitFor();
    if (process.env.SCREENSHOTS)
      await page.screenshot({ path: join(process.env.SCREENSHOTS, `${basename(ROOT)}.png`) });
    await goTo(page, 'Images');
    await page.getByRole('main').getByText('disk', { exact: true }).first().waitFor();
    assertCalm(page);
  });

  await t.test('the programs map only glibc and the libraries of the bundle', () => {
    const processes = mappedCode();
    assert.ok(processes.length >= 7, 'three daemons, their Raft processes and the follower run');
    for (const paths of processes) {
      assert.ok(paths.some((path) => path.startsWith(inRoot(`${PREFIX}/lib/firn/`))));
      assert.deepEqual(paths.filter((path) =>
        !path.startsWith(inRoot(`${PREFIX}/`)) && !GLIBC.test(basename(path))), []);
    }
  });

  await t.test('the nodes stop without an error', async () => {
    for (const { daemon } of nodes) {
      daemon.kill();
      assert.deepEqual(await once(daemon, 'exit'), [0, null]);
    }
  });
});

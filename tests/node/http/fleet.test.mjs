// The job of docs/fleet.md on five hosts: its commands as printed, and a generated client that loses its
// member and sends each change twice. KILL_AT=all loses the member at each request in turn.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { configHelpers } from '../lib/configs.mjs';
import { Deployment, hostsMissing } from '../lib/deployment.mjs';
import { lacking } from '../lib/installed.mjs';
import { commandsOfPage } from '../lib/manual.mjs';
import { tempDir } from '../lib/scope.mjs';
import { Shell } from '../lib/shell.mjs';
import { project } from '../lib/typescript.mjs';
import { untilEqual } from '../lib/wait.mjs';

const local = (path) => fileURLToPath(new URL(path, import.meta.url));
const CONF = 'gzip_comp_level 6;\n';
const disks = [randomBytes(2 << 20), randomBytes(2 << 20)];

/** The machines as the installer leaves them: without a cluster, and with a follower on each host. */
async function startMachines(t) {
  const site = await Deployment.empty(t, { args: ['--trust.publishers='] });
  const nodes = {};
  for (const name of ['atlas', 'birch', 'cedar']) nodes[name] = await site.startNode(name);
  for (const name of ['hazel', 'ivy']) {
    const node = nodes[name] = await site.startNode(name, { args: ['--node.labels=role=hv'] });
    node.confDir = join(tempDir(t), 'conf.d');
    const follower = node.spawn(['follow', 'nginx', node.confDir]);
    t.after(() => follower.kill('SIGKILL'));
  }
  return nodes;
}

async function assertOutcome({ atlas, birch, cedar, hazel, ivy }) {
  const member = [atlas, birch, cedar].find(({ isRunning }) => isRunning);
  const [{ moves }] = (await member.api('GET', '/image-history/web')).channels;
  assert.deepEqual(moves.map(({ from, to }) => `${from}>${to}`), ['2>1', '1>2', 'null>1']);
  assert.equal((await member.api('GET', '/configs/nginx/revisions')).items.length, 1);
  assert.equal((await hazel.api('GET', '/images/web/stable')).state, 'complete');
  assert.ok(disks[0].equals(await hazel.api('GET', '/images/web/1/disk')));
  for (const { confDir } of [hazel, ivy]) assert.equal(readFileSync(join(confDir, 'gzip.conf'), 'utf8'), CONF);
  await untilEqual(async () => (await member.api('GET', '/nodes')).items.map(({ name }) => name).sort(),
    ['atlas', 'birch', 'cedar', 'hazel']);
}

/** fetch() with the options of http.request(). */
async function send(request, options) {
  const client = request.url.startsWith('https:') ? https : http;
  const body = Buffer.from(await request.arrayBuffer());
  const outgoing = client.request(request.url, { method: request.method, headers: Object.fromEntries(request.headers), agent: false, ...options });
  const [response] = await once(outgoing.on('error', () => {}).end(body), 'response');
  return new Response(response.statusCode === 204 ? null : Readable.toWeb(response), { status: response.statusCode, headers: response.headers });
}

/** Only the first response has the secret of a token. Otherwise the client gets the second one. */
const twice = (sendOnce) => async (request) => {
  if (request.method === 'GET') return sendOnce(request);
  const first = await sendOnce(request.clone());
  const kept = new Response(first.status === 204 ? null : await first.arrayBuffer(), first);
  const second = await sendOnce(request);
  return request.url.endsWith('/tokens') && second.ok ? kept : second;
};

describe('a fleet over REST', { skip: hostsMissing || lacking('jq'), concurrency: 2 }, () => {
  test('the commands of the guide work as printed, also twice and after the first member has failed', async (t) => {
    const nodes = await startMachines(t);
    const cwd = tempDir(t);
    writeFileSync(join(cwd, 'disk.img'), disks[0]);
    writeFileSync(join(cwd, 'disk-2.img'), disks[1]);
    const shell = new Shell(t, ['bash', ['--norc']], { cwd, env: {} });
    // As with the real ssh, the remote shell splits the words again.
    await shell.expect(`sudo() { "$@"; }; ssh() {
      case $1 in ${Object.values(nodes).map(({ name, dir, socket }) => `${name}) dir=${dir} socket=${socket} ;;`).join(' ')} esac
      local line="\${*:2}"; line=\${line//\\/run\\/firn\\/firn.sock/$socket}; (eval "\${line//\\/var\\/lib\\/firn/$dir}"); }`);
    // The set-up runs twice.
    const guide = readFileSync(local('../../../docs/fleet.md'), 'utf8');
    for (const { text, shown } of commandsOfPage(guide.split('## Release an image')[0] + guide)) {
      if (text.startsWith('ID=')) {
        await nodes.atlas.kill9();
        await untilEqual(async () => Promise.all([nodes.birch, nodes.cedar].map(async (node) =>
          (await node.call('GET', '/api/v1/cluster/kv')).status)), [200, 200]);
      }
      const output = await shell.expect(text, shown);
      if (text.startsWith('release 1')) assert.match(output, /^2 of 2 targets have web:1\.$[^]*^2 of 2 targets have web:2\.$/m);
      if (text.includes('rollback')) assert.equal(output.trim(), '1');
    }
    await assertOutcome(nodes);
  });

  test('a generated client does the job, although its member is killed and each change is sent twice', async (t) => {
    const { run, compile } = project(t, local('fleet.mts'));
    await run('openapi-typescript', local('../../../openapi/openapi.yaml'), '--default-non-nullable=false', '-o', 'firn.d.ts');
    const { runFleet } = await compile();

    /** Kills the member at the first request that `isFatal` selects, and drops its response. Returns whether that happened. */
    async function runJob(scope, isFatal) {
      const nodes = await startMachines(scope);
      const members = [nodes.atlas, nodes.birch, nodes.cedar];
      const certificates = () => members.map(({ dir }) => join(dir, 'http.crt')).filter(existsSync).map((file) => readFileSync(file));
      const percents = { 1: [], 2: [] };
      let [count, victim] = [0, null];
      async function sendRemote(request) {
        const sent = send(request.clone(), { ca: certificates() });
        if (victim || !isFatal(request, ++count)) return sent;
        victim = members.find(({ remoteUrl }) => request.url.startsWith(remoteUrl));
        scope.diagnostic(`${victim.name} is killed after ${request.method} ${request.url}`);
        (await sent).body?.cancel();
        await victim.kill9();
        throw new Error('the connection was reset');
      }
      const { summary } = await runFleet({
        local: (name) => twice((request) => send(request, { socketPath: nodes[name].socket })), remote: twice(sendRemote),
        disks: disks.map((disk) => new Blob([disk])), tar: new Blob([configHelpers(scope).tarOf({ 'gzip.conf': CONF }).body]),
        showProgress: (version, percent) => percents[version].push(percent),
      });
      assert.equal(summary, '1 of 1 target has web:1.');
      assert.deepEqual([percents[1].at(-1), percents[2].at(-1)], [100, 100]);
      await assertOutcome(nodes);
      return victim !== null;
    }

    const { KILL_AT } = process.env;
    if (!KILL_AT) assert.ok(await runJob(t, ({ url }) => url.endsWith('/rollback')));
    for (let at = Number(KILL_AT) || 1, isLast = !KILL_AT; !isLast; at++) {
      await t.test(`at request ${at}`, async (scope) => {
        isLast = KILL_AT !== 'all';
        isLast = !await runJob(scope, (_, count) => count === at) || isLast;
      });
    }
  });
});

// The commands that watch or wait, through a restart, nginx and a partition.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, lines, start } from '../lib/cli.mjs';
import { startCluster, startNode } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { runNginx } from '../lib/nginx.mjs';
import { tempDir } from '../lib/scope.mjs';
import { freePort } from '../lib/server.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

/** Start a command. `prints()` waits for a pattern on either output, and repeats `act` meanwhile. */
function watch(t, url, line) {
  const child = start(line.split(' '), { url });
  let text = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (d) => { text += d; });
  t.after(() => child.kill('SIGKILL'));
  return {
    prints: (pattern, act) => until(`firn ${line} prints ${pattern}`, async () => {
      if (pattern.test(text)) return true;
      assert.equal(child.exitCode, null, `firn ${line} has ended: ${text}`);
      await act?.();
      return false;
    }),
    async ends(exit, signal) {
      if (signal) child.kill(signal);
      const done = await within(2 * STEP_MS, `firn ${line} ends`, child.done);
      assert.equal(done.code, exit, `firn ${line}: ${text}`);
      return done;
    },
  };
}

/** nginx with a timeout that ends every idle poll and stream. */
async function startProxy(t, node) {
  const [home, host, port] = [tempDir(t), '127.0.0.1', await freePort()];
  await runNginx(t, { home, host, port }, `
    access_log ${home}/access.log;
    server {
      listen ${host}:${port};
      location / { proxy_pass http://${node.http}; proxy_http_version 1.1; }
      location ~ /(changes|events)$ { proxy_pass http://${node.http}; proxy_http_version 1.1; proxy_read_timeout 2s; }
    }`);
  return { url: `http://${host}:${port}`, log: () => readFileSync(join(home, 'access.log'), 'utf8') };
}

const setKey = (node, key) => until(`${key} is written`, async () => (await node.cli(['kv', 'set', key, 'x'])).code === code.ok);
const RETRYING = /cannot be reached; retrying/;

describe('commands that watch', { concurrency: true }, () => {
  test('continue after a restart, directly and behind nginx', { skip: lacking('/usr/sbin/nginx') }, async (t) => {
    const [node] = await startCluster(t, 1);
    const proxy = await startProxy(t, node);
    await node.succeed(['docs', 'new', 'notes']);
    await setKey(node, 'locks/job');
    const { id } = await node.startTransfer({ hash: randomBytes(32).toString('hex'), peers: [`${(await startNode(t)).id}@127.0.0.1:${await freePort()}`] });
    await node.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });

    const newToken = (word) => node.newToken(`${word}-${randomBytes(4).toString('hex')}`, 'node:read');
    const causes = {
      'kv watch app/': (word) => setKey(node, `app/${word}`),
      'docs watch notes': (word) => node.succeed(['docs', 'set', 'notes', word, 'x']),
      'events': (word) => node.addBytes(randomBytes(8), { tag: word }),
      'logs --follow': newToken,
      'audit --follow': newToken,
    };
    const urls = [node.cliUrl, proxy.url];
    const printers = urls.flatMap((url) => Object.entries(causes).map(([line, cause]) => ({ line, cause, ...watch(t, url, line) })));
    const locks = urls.map((url) => watch(t, url, 'kv lock job -- true'));
    const transfers = urls.map((url) => watch(t, url, `watch ${id}`));
    for (const it of printers) await it.prints(/alpha/, () => it.cause('alpha'));
    for (const it of locks) await it.prints(/waiting for/);
    await until('nginx ends a poll', () => /changes\?prefix=app.* 504 /.test(proxy.log()));
    await setKey(node, 'app/once');
    const keyWatches = printers.filter((it) => it.line.startsWith('kv'));
    for (const it of keyWatches) await it.prints(/once/);

    await node.stop();
    for (const it of [...printers, ...locks, ...transfers]) await it.prints(RETRYING);
    await node.restart({ sameHttp: true });
    await setKey(node, 'app/early');
    for (const it of printers) await it.prints(/omega/, () => it.cause('omega'));
    for (const it of printers) {
      const { out } = await it.ends(code.ok, 'SIGINT');
      if (keyWatches.includes(it)) assert.deepEqual(out.match(/once|early/g), ['once', 'early']);
      if (/^(docs|events)/.test(it.line)) assert.match(out, /reset/);
    }
    await node.succeed(['kv', 'rm', 'locks/job']);
    for (const it of locks) await it.ends(code.ok);
    await node.cancel(id);
    for (const it of transfers) await it.ends(code.cancelled);
  });

  test('leave a member that is cut off, or warn', async (t) => {
    const [a, b, c] = await startCluster(t, 3);
    const urls = [a, b, c].map((node) => node.cliUrl).join();
    await setKey(a, 'locks/job');
    const [listed, single] = [urls, a.cliUrl].map((url) => watch(t, url, 'kv watch app/ --json'));
    const lock = watch(t, urls, 'kv lock job -- true');
    const events = watch(t, urls, 'events');
    await events.prints(/alpha/, () => a.addBytes(randomBytes(8), { tag: 'alpha' }));
    for (const it of [listed, single]) await it.prints(/alpha/, () => setKey(a, 'app/alpha'));
    await lock.prints(/waiting for/);

    await a.api('POST', '/p2p/stop');
    await setKey(b, 'app/omega');
    await b.succeed(['kv', 'rm', 'locks/job']);
    await listed.prints(/omega/);
    await listed.prints(/; using http.* instead/);
    await lock.ends(code.ok);
    for (const it of [single, events]) await it.prints(/may not see the latest changes/);
    await events.prints(/does not use the other URLs/);

    await a.api('POST', '/p2p/start');
    await single.prints(/omega/);
    await events.prints(/up to date again/);
    const revisions = lines((await listed.ends(code.ok, 'SIGINT')).out).map((it) => it.revision);
    assert.deepEqual(revisions, [...new Set(revisions)]);
  });

  test('end when the node stays down', { skip: lacking('/usr/sbin/nginx') }, async (t) => {
    const [node] = await startCluster(t, 1);
    const proxy = await startProxy(t, node);
    const all = [];
    for (const [url, exit] of [[node.cliUrl, code.noNode], [proxy.url, code.failed]]) {
      const events = watch(t, url, 'events --json');
      await events.prints(/alpha/, () => node.addBytes(randomBytes(8), { tag: 'alpha' }));
      all.push([events, exit]);
    }
    const keys = watch(t, node.cliUrl, 'kv watch');
    await keys.prints(/alpha/, () => setKey(node, 'alpha'));
    await node.kill9();
    for (const [it, exit] of [...all, [keys, code.noNode]]) await it.ends(exit);
  });
});

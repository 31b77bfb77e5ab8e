// `firn` behind proxies that change the node's errors or its header X-Request-Id.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { Client, code } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';

const FILES = { 'one.raw': 'the first disk', 'two.raw': 'the other disk', 'site/index.html': 'home' };

/** Like nginx with `proxy_intercept_errors on` and `error_page 404`. */
function replace404(answer, res) {
  if (answer.statusCode !== 404) return answer.pipe(res.writeHead(answer.statusCode, answer.headers));
  answer.resume();
  return res.writeHead(404, { 'content-type': 'text/html' }).end('<html>Not found</html>');
}

/** Like nginx with `proxy_hide_header` and `add_header`, which applies only to some statuses. */
function replaceRequestId(answer, res) {
  const headers = { ...answer.headers, 'x-request-id': 'of-the-proxy' };
  if (![200, 201, 204, 206, 304].includes(answer.statusCode)) delete headers['x-request-id'];
  return answer.pipe(res.writeHead(answer.statusCode, headers));
}

async function startBehind(t, respond, ...others) {
  const node = await startNode(t);
  await formCluster([node, ...others]);
  const url = await serve(t, createServer((req, res) => {
    const headers = { ...req.headers, host: node.http };
    req.pipe(request(node.url(req.url), { method: req.method, headers }, (answer) => respond(answer, res)).on('error', () => res.destroy()));
  }));
  const cwd = writeFiles(tempDir(t), FILES);
  return { node, cwd, client: new Client(url, { cwd }) };
}

for (const respond of [replace404, replaceRequestId]) {
  test(`uploads work behind ${respond.name}, and a version still cannot change`, async (t) => {
    const { node, client } = await startBehind(t, respond);
    await client.succeed(['images', 'add', 'web:1', 'one.raw']);
    await client.succeed(['images', 'add', 'web:2', 'two.raw']);
    await client.succeed(['add', 'site']);
    await client.succeed(['images', 'pin', 'web:1']);

    const changed = await client.cli(['images', 'add', 'web:1', 'two.raw']);
    assert.equal(changed.code, code.failed);
    assert.match(changed.err, /already exists with different content/);
    assert.match((await client.cli(['images', 'add', 'Web:3', 'two.raw'])).err, /is spelled web/);
    assert.equal(await node.output(['images', 'get', 'web:1', '-o', '-']), FILES['one.raw']);
  });

  test(`downloads from another node work behind ${respond.name}`, async (t) => {
    const other = await startNode(t);
    const { client, cwd } = await startBehind(t, respond, other);
    const files = { 'motd.txt': 'welcome', 'photos/cat.jpg': 'a cat' };
    const source = writeFiles(tempDir(t), files);
    for (const name of ['motd.txt', 'photos']) {
      await other.succeed(['add', name], { cwd: source });
      await client.succeed(['get', name]);
    }
    for (const [path, text] of Object.entries(files)) assert.equal(readFileSync(join(cwd, path), 'utf8'), text);
  });
}

test('only an error of the node shows that a rollback meets no preload', async (t) => {
  for (const [respond, exitCode, version] of [[replace404, code.failed, '2'], [replaceRequestId, code.ok, '1']]) {
    const { node, client } = await startBehind(t, respond);
    for (const ref of ['web:1', 'web:2']) {
      await node.addImage(ref);
      await client.succeed(['images', 'promote', ref, 'stable']);
    }
    assert.equal((await client.cli(['images', 'rollback', 'web:stable'])).code, exitCode, respond.name);
    assert.equal((await node.api('GET', '/images/web/stable')).version, version);
  }
});

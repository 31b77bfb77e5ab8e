// A list of members in FIRN_URL. A proxy in front of the first member fails at a chosen request.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, fails, succeed } from '../lib/cli.mjs';
import { admit, startCluster, startNode } from '../lib/cluster.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const reset = (res) => res.destroy();
const hang = () => {};
const problem = (status, name) => (res) =>
  res.writeHead(status, { 'content-type': 'application/problem+json' }).end(JSON.stringify({ status, code: name }));

/** From the first request that matches `at`, `fail` handles all responses. Unless `delivers` is false, the node
 * still applies that request. `between` runs before the failure. `headers` replaces response headers. */
async function startProxy(t, node, { at, fail = reset, delivers = true, between, headers = {} } = {}) {
  const proxy = { hasFailed: false, requests: [] };
  proxy.url = await serve(t, createServer((req, res) => {
    proxy.requests.push(req);
    const matches = at?.test(`${req.method} ${req.url}`);
    proxy.hasFailed ||= matches && !delivers;
    if (proxy.hasFailed) return fail(res);
    const url = new URL(node.url(req.url));
    const out = request(url, { method: req.method, headers: { ...req.headers, host: url.host }, agent: false }, async (response) => {
      if (!matches) return response.pipe(res.writeHead(response.statusCode, { ...response.headers, ...headers }));
      response.resume();
      await between?.();
      proxy.hasFailed = true;
      return fail(res);
    });
    return req.pipe(out.on('error', () => res.destroy()));
  }));
  return proxy;
}

test('several members in one URL', async (t) => {
  const publisher = newPublisher(t);
  const options = { args: [`--trust.publishers=${publisher.entry('signed*')}`] };
  const [a, b, c] = await startCluster(t, 3, { options });
  const urlOf = (...nodes) => nodes.map((node) => node.cliUrl ?? node.url).join(',');
  const headerOf = async (node, name) => (await fetch(node.url('/readyz'))).headers.get(name);
  for (const node of [a, b, c]) await until('the node has receipts', () => headerOf(node, 'x-firn-idempotent'));

  function newFile(size = 4096) {
    const file = join(tempDir(t), `content-${randomBytes(4).toString('hex')}`);
    writeFileSync(file, randomBytes(size));
    return file;
  }

  /** Run a command that begins on `a`, which fails as `fault` says. */
  async function run(args, fault, { exit = code.ok, message = /; using http.* instead/, ...rest } = {}) {
    const proxy = await startProxy(t, a, fault);
    const done = await fails(args, exit, message, { url: urlOf(proxy, b, c), ...rest });
    assert.ok(proxy.hasFailed);
    return done;
  }
  const unknown = { exit: code.outcomeUnknown, message: /outcome.* is unknown/ };
  const revisions = async (name) => (await b.api('GET', `/configs/${name}/revisions`)).items.map((r) => r.rollback_of ?? 0).reverse();
  const moves = async (name) => (await b.api('GET', `/image-history/${name}`)).channels[0].moves.map((m) => m.to).reverse().join(' ');

  await t.test('add reports an unknown outcome, also for several files', async () => {
    for (const files of [[newFile()], [newFile(), newFile()]]) await run(['add', ...files], { at: /^PUT/ }, unknown);
  });

  for (const [name, env] of [['plain', {}], ['signed', { FIRN_SIGNING_KEY: publisher.file }]]) {
    await t.test(`a ${name} configuration changes once, also with another job's change in between`, async () => {
      const between = () => c.succeed(['publish', name, newFile()], { env });
      await run(['publish', name, newFile(), '--if-revision', '0'], { at: /^PUT/ }, { env });
      assert.match((await run(['publish', name, newFile()], { at: /^PUT/, between }, { env })).out, /^Published revision 2 /);
      await run(['publish', '--rollback', name], { at: /^POST/ }, { env });
      const { out } = await run(['publish', '--rollback', name, '--if-revision', '4'], { at: /^POST/, between }, { env });
      assert.match(out, /^Published revision 5 .* of revision 1/);
      await run(['publish', name, newFile()], { at: /^PUT/, delivers: false }, { env });
      await run(['publish', '--rollback', name, '--if-revision', '6'], { at: /^POST/ }, { env, exit: code.failed, message: /nothing was changed/ });
      await run(['publish', name, newFile(), '--wait'], { at: /^PUT/, between }, { env, exit: code.failed, message: /is 9, not 8/ });
      assert.deepEqual(await revisions(name), [0, 0, 0, 2, 1, 0, 0, 0, 0]);
      await run(['publish', '--delete', name], { at: /^DELETE/, between }, { env });
      assert.deepEqual(await revisions(name), [0]);
    });

    await t.test(`a ${name} channel moves once, also with another job's move in between`, async () => {
      for (const [version, at] of [[1, /^PUT/], [2, /^PUT.*placement/], [3, /^GET.*placement/]]) {
        await run(['images', 'add', `${name}:${version}`, newFile(), '--copies', '2'], { at }, { env });
        assert.ok((await b.api('GET', `/images/${name}/${version}/placement`)).online >= 2);
      }
      const promote = (version) => ['images', 'promote', `${name}:${version}`, 'stable'];
      const rollback = ['images', 'rollback', `${name}:stable`];
      const between = () => b.succeed(promote(3), { env });
      await run(['images', 'rollout', `${name}:stable`, '--all'], { at: /^PUT/ });
      await run([...promote(1), '--preload'], { at: /^PATCH/ }, { env });
      await run([...promote(2), '--from', '1'], { at: /^PUT/, between }, { env });
      await run([...rollback, '--preload'], { at: /^POST/ }, { env });
      await run([...promote(1), '--wait'], { at: /^GET.*rollout.*version/ }, { env });
      await run([...rollback, '--from', '1'], { at: /^POST/, between }, { env });
      assert.equal(await moves(name), '1 2 3 2 1 2 3');
    });
  }

  await t.test('a repeated pause does not undo a later resumption', async () => {
    const rollout = ['images', 'rollout', 'plain:stable'];
    await run([...rollout, '--pause'], { at: /^PATCH/, between: () => c.succeed([...rollout, '--resume']) });
    assert.equal((await b.api('GET', '/images/plain/stable/rollout')).paused, false);
  });

  await t.test('a member can also hang, shut down, lose the majority or be behind a reverse proxy', async () => {
    const faults = [hang, problem(503, 'shutting_down'), problem(504, 'kv_unknown'), (res) => res.writeHead(502).end()];
    for (const fail of faults)
      assert.match((await run(['publish', 'faults', newFile()], { at: /^PUT/, fail })).out, /^Published/);
    assert.equal((await revisions('faults')).length, faults.length);
  });

  await t.test('simultaneous attempts on all members make one revision', async () => {
    const post = (node, key) => fetch(node.url('/api/v1/configs/faults/rollback'), { method: 'POST', headers: { 'idempotency-key': key } });
    const key = randomUUID();
    assert.deepEqual(await Promise.all([a, b, c].map(async (node) => (await (await post(node, key)).json()).revision)), [5, 5, 5]);
    assert.equal((await post(a, 'short')).status, 400);
  });

  await t.test('another member serves a version that the first has not received', async () => {
    await run(['images', 'promote', 'plain:1', 'stable'], { at: /images\/plain\/1/, fail: problem(404, 'image_not_found') }, { message: /now points at/ });
    await fails(['images', 'promote', 'plain:9', 'stable'], code.notFound, /plain/, { url: urlOf(a, b, c) });
  });

  await t.test('a preload ends if its version is deleted after its member has failed', async () => {
    await a.succeed(['images', 'add', 'plain:4', newFile()]);
    await a.succeed(['images', 'rollout', 'plain:stable', '--pause']);
    const between = () => a.api('DELETE', '/images/plain/4?force=true');
    await run(['images', 'promote', 'plain:4', 'stable', '--preload'], { at: /^GET.*rollout.*version/, between },
      { exit: code.failed, message: /deleted during its preload/ });
  });

  await t.test('a change without a receipt is repeated only if it was refused', async () => {
    await run(['kv', 'set', 'k', 'first'], { at: /^PUT/, between: () => c.succeed(['kv', 'set', 'k', 'second']) }, unknown);
    assert.match((await run(['kv', 'get', 'k'], { at: /kv/ })).out, /^second/);
    await run(['kv', 'set', 'k', 'third'], { at: /^PUT/, delivers: false, fail: problem(503, 'kv_no_majority') });
    assert.equal(await b.output(['kv', 'get', 'k']), 'third');
    await run(['images', 'add', 'piped:1', '-'], { at: /^PUT/ }, { ...unknown, input: randomBytes(4096) });
    await run(['publish', '--rollback', 'faults'], { at: /^POST/, headers: { 'x-firn-idempotent': [] } }, unknown);
    assert.equal((await revisions('faults')).length, 6);
  });

  await t.test('a command about one node stays with that node', async () => {
    const [first, second] = [await startProxy(t, a, { at: /^PUT/ }), await startProxy(t, b)];
    await fails(['add', newFile()], unknown.exit, unknown.message, { url: urlOf(first, second) });
    assert.equal(second.requests.length, 0);
  });

  await t.test('neither a node outside the cluster nor a consumer receives the token', async () => {
    const host = await startNode(t);
    const proxy = await startProxy(t, host);
    const list = { url: urlOf(proxy, b), env: { FIRN_TOKEN: await b.quiet('token', 'new', 'job') } };
    assert.match((await succeed(['publish', '--list'], list)).err, /is not in a cluster/);
    await admit(a, host, '--consumer');
    assert.match((await succeed(['publish', '--list'], list)).err, /is a consumer/);
    await fails(['publish', '--list'], code.noNode, /None of the listed members/, { ...list, url: urlOf(proxy, proxy) });
    const env = { FIRN_TOKEN: await b.output(['token', 'new', 'ci', '--cluster'], { env: { FIRN_TOKEN: await b.untilOwnerToken() } }) };
    assert.match((await succeed(['publish', '--list'], { ...list, env })).err, /cannot be verified with the token/);
    assert.deepEqual(proxy.requests.filter((req) => req.headers.authorization), []);
  });

  await t.test('a member without a majority is the last choice', async () => {
    const proxy = await startProxy(t, a, { headers: { 'x-firn-member': 'no_majority' } });
    assert.match((await succeed(['publish', '--list'], { url: urlOf(proxy, b) })).err, /cannot reach a majority/);
    const url = urlOf(a, b, c);
    await Promise.all([a.kill9(), b.kill9()]);
    await until('the member is cut off', async () => await headerOf(c, 'x-firn-member') === 'no_majority');
    assert.match((await succeed(['publish', '--list'], { url })).out, /faults/);
  });
});

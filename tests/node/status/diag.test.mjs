// The log over HTTP, the diagnostic report, and the bandwidth test.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { firn, start } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const secret = 'diag.test.secret';

test('the log lines of a request can be found by its id', async (t) => {
  const node = await Firnd.start(t, { args: ['--log.level=debug'] });
  const { headers } = await node.call('GET', '/api/v1/blobs/zz');
  const id = headers.get('x-request-id');
  const { items } = await until('the line is there', async () => {
    const log = await node.api('GET', '/logs?subject=http&limit=1000');
    return log.items.filter((line) => line.request_id === id).length === 2 && log;
  });
  const [failure, line] = items.filter(({ request_id }) => request_id === id);
  assert.equal(failure.level, 'info');
  assert.match(failure.text, /invalid_hash.*status 400, GET \/api\/v1\/blobs\/zz/);
  assert.equal(line.level, 'debug');
  assert.match(line.text, /\/api\/v1\/blobs\/zz: 400/);
  const text = `REQUEST ${id}:`;
  assert.deepEqual((await node.api('GET', `/logs?${new URLSearchParams({ text })}`)).items, [failure, line]);
  assert.deepEqual((await node.api('GET', '/logs?level=error')).items, []);
});

test('a long poll returns the next log line, and each line only once', async (t) => {
  const node = await Firnd.start(t);
  const { next } = await node.api('GET', '/logs');
  const later = node.api('GET', `/logs?since=${next}&wait=20`);
  await node.api('POST', '/p2p/stop');
  const { items: [line], next: last } = await later;
  assert.equal(line.text, 'p2p is off');
  assert.ok(line.seq > next);
  const { items } = await node.api('GET', `/logs?since=${last}`);
  assert.deepEqual(items.filter(({ seq }) => seq <= last), []);
});

test('the log lines of a transfer can be found by its name and by its complete hash', async (t) => {
  const [source, node] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const { hash } = await source.addBytes(Buffer.from('a report'));
  await node.fetch({ hash, peers: [source.peer], name: 'report.pdf' });
  for (const text of ['report.pdf', hash]) {
    await until(`${text} is found`, async () => (await node.api('GET', `/logs?subject=blobs&text=${text}`)).items
      .some((line) => line.text.includes(`of ${hash.slice(0, 10)} (report.pdf): completed`)));
  }
});

test('the diagnostic report has its sections and no secrets', async (t) => {
  const node = await Firnd.start(t, { cluster: secret });
  const token = await node.newToken('x', 'admin');
  const { headers, body } = await node.call('GET', '/api/v1/diag?download');
  assert.match(headers.get('content-disposition'), /filename="firn-.*\.json"/);
  const text = JSON.stringify(body);
  for (const hidden of [secret, token, token.split('.')[0]]) {
    assert.ok(!text.includes(hidden), `${hidden} is in the report`);
  }
  const setting = body.config.items.find(({ name }) => name === 'cluster.secret');
  assert.equal(setting.value, '(hidden)');
  assert.deepEqual(body.failed, {});
  assert.equal(body.node.id, node.id);
  assert.ok(body.health.includes('[+]store ok'), body.health.join('\n'));
  assert.equal((await node.call('GET', '/api/v1/diag')).headers.get('content-disposition'), null);
});

test('the client prints the log and the report', async (t) => {
  const node = await Firnd.start(t);
  const options = { url: node.url('') };
  const follower = start(['logs', '-f'], options);
  const printed = (text) => until(`${text} is printed`, () => follower.text.includes(text));
  follower.text = '';
  follower.stdout.on('data', (d) => { follower.text += d; });
  await printed('serving on http');
  await node.api('POST', '/p2p/stop');
  await printed(' info  node: p2p is off\n');

  assert.equal((await firn(['logs', '--level=error'], options)).out, '');
  const { out, code } = await firn(['diag'], options);
  assert.equal(code, 0);
  assert.equal(JSON.parse(out).node.id, node.id);

  follower.stderr.on('data', (d) => { follower.text += d; });
  await node.kill9();
  await printed('the node cannot be reached; retrying');
  follower.kill('SIGINT');
  await follower.done;
  assert.equal(follower.text.split('p2p is off').length, 2, follower.text);
});

test('the client prints the log of all nodes in chronological order', async (t) => {
  const nodes = await startCluster(t, 3);
  const names = [];
  for (const node of nodes) names.push((await node.api('GET', '/node')).name);
  await nodes[2].stop();
  const { out, err, code } = await nodes[0].cli(['logs', '--all', '-n', '50']);
  assert.equal(code, 0, err);
  const lines = out.trim().split('\n');
  for (const name of names.slice(0, 2))
    assert.ok(lines.some((l) => l.startsWith(`${name} `) && l.includes('serving on')), out);
  const times = lines.map((l) => l.slice(l.indexOf(' 20') + 1).split(' ')[0]);
  assert.deepEqual(times, [...times].sort());
  assert.match(err, new RegExp(`${names[2]}: `), 'the one that does not answer is named');
});

test('a bandwidth test can start as soon as the previous one has responded', async (t) => {
  const env = { LD_PRELOAD: process.env.PREEMPT ?? assert.fail('PREEMPT must name the tool') };
  const node = await Firnd.start(t, { cluster: secret, env });
  // A new connection reaches another thread than the one that has paused.
  const status = async (method, body) => (await node.call(method, '/api/v1/diag/bandwidth-test',
    { ...body, headers: { connection: 'close' } })).status;
  for (let i = 0; i < 10; i++) {
    assert.equal(await status('POST', { json: { peer: 'nobody' } }), 404);
    assert.equal(await status('PUT', { body: 'filler' }), 200);
  }
});

test('the bandwidth test measures the speed of the path between two nodes', { skip: netnsMissing() }, async (t) => {
  const spaces = [await Netns.create(t, 'a'), await Netns.create(t, 'b')];
  const mbit = 40;
  await Netns.wan(...spaces, { delay: 10, rate: mbit });
  const [a, b] = await Promise.all(spaces.map((ns, i) =>
    Firnd.start(t, { ns, cluster: secret, args: [`--node.name=n${i}`] })));
  await a.connect(b.peerInNetwork);
  await until('both are members', async () =>
    (await a.api('GET', '/nodes')).items.length === 2 &&
    (await b.api('GET', '/nodes')).items.length === 2);

  const received = () => a.metric('firn_quic_datagrams_total{direction="in"}');
  const before = await received();
  const running = a.api('POST', '/diag/bandwidth-test', { json: { peer: 'n1', seconds: 3 } });
  await until('the other node sends', async () => await received() > before + 500);
  for (const [node, peer] of [[a, 'n1'], [b, 'n0']]) {
    const second = await node.call('POST', '/api/v1/diag/bandwidth-test',
      { json: { peer, seconds: 1 } });
    assert.equal(second.status, 409);
    assert.equal(second.body.code, 'bandwidth_test_runs');
  }
  const result = await running;
  t.diagnostic(JSON.stringify(result));
  assert.equal(result.peer, b.id);
  assert.ok(result.rtt_ms >= 20, `${result.rtt_ms} ms`);
  record('RTT of a path of 20 ms, ms', result.rtt_ms);
  for (const direction of ['download', 'upload']) {
    const rate = result[`${direction}_bytes_per_s`] * 8 / 1e6;
    assert.ok(rate > 0 && rate < 1.2 * mbit, `${direction}: ${rate} Mbit/s`);
    record('measured rate / rate of the path', rate / mbit);
  }
  assert.deepEqual((await a.api('GET', '/transfers')).items, []);
  assert.deepEqual((await b.api('GET', '/blobs')).items, []);
});

// Services on a consumer, and bursts of calls to examples/vm_service.py.
// cluster/hostile_consumer covers a consumer that announces services.

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { startVmService } from '../lib/vm_service.mjs';
import { until } from '../lib/wait.mjs';

const BURST = 50;
const scope = fileScope();
const dir = tempDir(scope, '/tmp');
const address = `unix:${dir}/echo.sock`;
let site, member, other, host;

before(async () => {
  site = await Deployment.start(scope, { consumers: ['hazel'] });
  [[member, , other], [host]] = [site.members, site.consumers];
  await listen(scope, createServer(({ headers }, response) => response.end(headers['x-firn-caller-node'])), join(dir, 'echo.sock'));
});

test('a consumer receives only the calls that name it', async () => {
  assert.match((await host.succeed(['services', 'register', 'echo', address])).err, /by naming this consumer with --node/);
  const caller = site.remote(member);
  for (const node of ['hazel', host.id])
    assert.equal(await caller.output(['services', 'call', '--node', node, 'echo']), member.id);
  await caller.fails(['services', 'call', 'echo'], code.notFound, /To call a service on a consumer, name that node/);
  assert.equal(await caller.quiet('services', 'ls'), '');
  assert.match((await caller.terminal(['services', 'ls'])).screen, /listed only on that consumer/);
  assert.equal(await caller.quiet('--node', 'hazel', 'services', 'ls'), 'echo');
});

test('a consumer calls no service, not even its own', async () => {
  await member.quiet('services', 'register', 'echo', address);
  for (const where of [[], ['--node', 'atlas'], ['--node', 'hazel']])
    await host.fails(['services', 'call', ...where, 'echo'], code.notDelivered, /is a consumer, so it cannot call services/);
});

test('vm_service.py handles simultaneous calls', async (t) => {
  // Instead of qemu, a program records its pid. vm_job.test.mjs boots a real guest.
  const bin = tempDir(t);
  writeFileSync(join(bin, 'qemu-system-x86_64'), `#!/bin/sh\necho $$ >>${bin}/pids\nexec sleep 600\n`, { mode: 0o755 });
  writeFileSync(join(bin, 'pids'), '');
  const running = () => readFileSync(join(bin, 'pids'), 'utf8').split('\n').filter((pid) => pid && existsSync(`/proc/${pid}`));
  const untilRunning = (count) => until(`${count} VMs run`, () => running().length === count);
  const service = await startVmService(t, host, { bin, callers: [member.id] });
  await site.job.succeed(['images', 'add', 'web:1', writeRandom(join(dir, 'disk'), 1 << 20)]);
  await until('the host knows the image', async () => (await host.api('GET', '/images')).items.length === 1);

  const orchestrator = site.remote(member);
  const call = async (method, name, { image = 'web:1', from = orchestrator } = {}) =>
    (await from.call(method, `/api/v1/services/vm/call/vms/${name}`,
      { headers: { 'x-firn-node': 'hazel' }, json: method === 'PUT' ? { image } : undefined })).status;
  /** The number of responses with each status. @param {(i: number) => Promise<number>} send */
  async function burst(send) {
    const counts = {};
    for (const status of await Promise.all(Array.from({ length: BURST }, (_, i) => send(i))))
      counts[status] = (counts[status] ?? 0) + 1;
    return counts;
  }

  assert.equal(await call('PUT', 'web', { image: '--help' }), 400);
  assert.equal(await call('PUT', 'web', { from: site.remote(other) }), 403);
  assert.deepEqual(await burst(() => call('PUT', 'web')), { 201: 1, 200: BURST - 1 });
  await untilRunning(1);
  assert.equal(await call('PUT', 'web', { image: 'web:2' }), 409);
  assert.deepEqual(await burst(() => call('DELETE', 'web')), { 200: 1, 404: BURST - 1 });
  assert.deepEqual(running(), []);

  const mixed = await burst((i) => call(...[['PUT', 'web'], ['GET', 'web/console'], ['DELETE', 'web']][i % 3]));
  assert.deepEqual(Object.keys(mixed).filter((status) => !['200', '201', '404'].includes(status)), []);
  await call('DELETE', 'web');

  assert.deepEqual(await burst((i) => call('PUT', `web${i}`)), { 201: BURST });
  await untilRunning(BURST);
  await service.stop();
  assert.deepEqual([running(), readdirSync(service.dir)], [[], ['api.sock']]);
});

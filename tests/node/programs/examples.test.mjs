// The examples run as they are, against real nodes. Most share one cluster, which is set up
// as in the tutorial. The acceptance scripts run in the recommended deployment.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join, relative } from 'node:path';
import { before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { formCluster, startNodes, untilVoters } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Deployment, hostsMissing, PASSWORD } from '../lib/deployment.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { expected, Guest, guestMissing, scatter } from '../lib/guest.mjs';
import { startWithNbd } from '../lib/nbd.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { untilEqual } from '../lib/wait.mjs';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const example = (name) => join(root, 'examples', name);
const run = promisify(execFile);

const scope = fileScope();
const home = tempDir(scope);
let members;
let here;
let there;
let outsider;

before(async () => {
  [outsider, ...members] = await startNodes(scope, 'oabc', { discovery: ['exchange'] });
  [here, there] = members;
  await formCluster(members);
  await untilVoters(members, 3);
});

function at(node, env) {
  return { env: { ...process.env, PATH: `${dirname(process.env.FIRN)}:${process.env.PATH}`,
    HOME: home, TMPDIR: home, FIRN_URL: node.url(''), ...env } };
}

test('blobs.sh puts a file in and reads it back', async (t) => {
  const dir = tempDir(t);
  for (const size of [0, 1, 16385, 1_000_003]) {
    const file = join(dir, `file-${size}`);
    writeRandom(file, size);
    const { stdout } = await run(example('blobs.sh'), [file, `n${size}`], at(here));
    assert.match(stdout, /^[0-9a-f]{64}\n$/);
  }
});

test('progress.sh follows a transfer to its end', async (t) => {
  const file = join(tempDir(t), 'file');
  writeRandom(file, 5_000_000);
  const { hash } = await here.addFile(file);
  const ticket = await here.ticket(hash);

  const { stdout } = await run(example('progress.sh'), [ticket], at(there));
  const lines = stdout.trim().split('\n');
  assert.match(lines.at(-1), /^completed \{.*"bytes_done": ?5000000/);
  assert.equal(lines.filter((l) => /^(completed|failed|cancelled) /.test(l))
    .length, 1);
});

test('progress.sh fails when the transfer does', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t),
    Firnd.start(t, { args: ['--transfers.max_attempts=1'] })]);
  const file = join(tempDir(t), 'file');
  writeRandom(file, 20_000);
  const { hash } = await a.addFile(file);
  const ticket = await a.ticket(hash);
  await a.stop();

  await assert.rejects(run(example('progress.sh'), [ticket], at(b)),
    (e) => e.code === 1 && /^failed /m.test(e.stdout));
});

test('docs.sh writes on one node and reads on another', async () => {
  const args = [there.url(''), 'site/motd', 'be kind'];
  const { stdout } = await run(example('docs.sh'), args, at(here));
  assert.equal(stdout, 'be kind\n');
});

test('discovery.sh finds a node through the address of another', async (t) => {
  const [node, hub, far] = await startNodes(t, ['node', 'hub', 'far'], { discovery: ['exchange'] });
  await far.connect(hub.peer);
  const { stdout } = await run(example('discovery.sh'), ['far', hub.peer], at(node));
  assert.match(stdout, /^source lan: off\n[^]*^source exchange: running\nfound by: (exchange|inbound)\n$/m);
});

test('a second implementation verifies the recorded streams', async () => {
  const { stdout } = await run('python3', [example('verify_stream.py'),
    '--vectors', join(root, 'tests/vectors/blobs')]);
  assert.match(stdout, /^\d+ recorded answers verified\n$/);
});

/** A node with a disk image, and its address at another one that lacks it. */
async function imageElsewhere(t, size) {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const dir = tempDir(t);
  const disk = writeRandom(join(dir, 'disk'), size);
  const { hash } = await a.addFile(disk);
  await b.connect(a.peer);
  const address = b.url(`/api/v1/blobs/${hash}?fetch=peers&timeout=600`);
  return { dir, disk, address };
}

test('vm.sh starts a machine whose disk is on another node',
  { skip: guestMissing() }, async (t) => {
    const size = 32 << 20;
    const { dir, disk, address } = await imageElsewhere(t, size);
    const overlay = join(dir, 'overlay');
    const reads = scatter({ size, bytes: 2e6, piece: 65536, readers: 2 });
    const guest = Guest.start(t,
      { reads, command: [example('vm.sh'), address, 'raw', overlay] });
    assert.deepEqual((await guest.ended).sums, expected(disk, reads));

    const io = async (command) => (await run('qemu-io',
      ['-f', 'qcow2', '-c', command, overlay])).stdout;
    await io('write -P 0x41 1M 4k');
    assert.doesNotMatch(await io('read -P 0x41 1M 4k'), /failed/);
  });

test('vm.sh starts a VM from an image by its name', { skip: guestMissing() }, async (t) => {
  const size = 4 << 20;
  const node = await startWithNbd(t);
  const dir = tempDir(t);
  const disk = writeRandom(join(dir, 'disk'), size);
  await run(process.env.FIRN, ['images', 'add', 'vm:1', disk], at(node));
  const reads = scatter({ size, bytes: 500_000, piece: 65536, readers: 1 });
  const guest = Guest.start(t, { reads, command: ['env', `FIRN_URL=${node.url('')}`,
    `PATH=${dirname(process.env.FIRN)}:${process.env.PATH}`, example('vm.sh'), 'vm:1', join(dir, 'overlay')] });
  assert.deepEqual((await guest.ended).sums, expected(disk, reads));
});

for (const [protocol, ...args] of [
  ['HTTP', 'http://127.0.0.1:8420/api/v1/blobs/ab?fetch=peers&timeout=600', 'raw'],
  ['NBD', 'nbd+unix:///debian:12@ab?socket=/run/nbd.sock', 'raw'],
  ['an overlay alone'],
]) {
  test(`vm_libvirt.sh prints what libvirt accepts, for ${protocol}`, async (t) => {
    const { stdout } = await run(example('vm_libvirt.sh'), [...args, '/var/lib/o&.qcow2']);
    assert.match(stdout, /<source file='\/var\/lib\/o&amp;.qcow2'\/>/);
    assert.doesNotMatch(stdout, /backingStore/, 'only the overlay may name its base');
    const file = join(tempDir(t), 'vm.xml');
    writeFileSync(file, stdout);
    await run('virt-xml-validate', [file, 'domain']).catch((e) => {
      if (e.code !== 'ENOENT') throw e;
      t.skip('virt-xml-validate is not installed');
    });
  });
}

const NODE_LISTS = ['files?here=true', 'tags', 'docs', 'images', 'shares', 'tokens', 'cluster/kv?consistency=local&prefix=acceptance'];

/** The copies of a deleted file remain as cache, which no script has to remove. */
const namesIn = async (node, list) => (await node.api('GET', `/${list}`)).items
  .filter((item) => !item.cached).map((item) => item.name ?? item.key ?? item.hash ?? item.id);

/** The first node is a full member, and lists the files of the cluster. */
const inventory = (nodes) => Promise.all([namesIn(nodes[0], 'files'),
  ...nodes.flatMap((node) => NODE_LISTS.map((list) => namesIn(node, list)))]);

/** Run `work`, which must leave `nodes` and the temporary folder as they were. */
async function leavesNothing(work, nodes = members) {
  const [items, files] = [await inventory(nodes), readdirSync(home)];
  await work();
  assert.deepEqual(readdirSync(home), files);
  // A follower or a consumer applies a deletion after the leader has acknowledged it.
  await untilEqual(() => inventory(nodes), items);
}

/** Run an acceptance script. Returns { code, stdout }, also after a failure. */
const accept = (script, args, env) => run(example(`acceptance/${script}.sh`), args, at(here, env))
  .then(({ stdout }) => ({ code: 0, stdout }), (error) => error);

test('access.sh admits a non-member by a share and by the rule', () => leavesNothing(async () => {
  const { stdout } = await run(example('access.sh'), [outsider.url('')], at(here));
  assert.deepEqual(stdout.split('\n'), ['with a share: downloaded', 'after its revocation: refused',
    'with its id in the rule: downloaded', 'with the rule "members": refused', '']);
}));

test('access.sh sends only OUTSIDER_TOKEN to the outsider, and stops at an error', (t) => leavesNothing(async () => {
  const [own, other] = await Promise.all([here, outsider].map((node) => node.newToken('example', 'admin')));
  const file = join(tempDir(t), 'token');
  writeFileSync(file, own, { mode: 0o600 });
  const received = new Set();
  // This outsider reports its id, and fails every other request.
  const server = createServer((request, response) => {
    received.add(request.headers.authorization);
    response.writeHead(request.url === '/api/v1/node' ? 200 : 500, { 'content-type': 'application/json' });
    response.end(JSON.stringify({ id: outsider.id }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  for (const env of [{ FIRN_TOKEN: own }, { FIRN_TOKEN_FILE: file }, { FIRN_TOKEN: own, OUTSIDER_TOKEN: other }])
    await assert.rejects(run(example('access.sh'), [`http://127.0.0.1:${server.address().port}`], at(here, env)),
      { code: 1, stdout: '', stderr: /^with a share: the download failed\n./ });
  assert.deepEqual([...received].filter(Boolean), [`Bearer ${other.split('.')[0]}`]);
  for (const node of [here, outsider]) await node.succeed(['token', 'rm', 'example'], { env: { FIRN_DATA_DIR: node.dir } });
}));

test('without a password, security.sh skips the checks of logins', () => leavesNothing(async () => {
  const { code, stdout } = await accept('security', [there.url('')]);
  assert.match(stdout, /^skip +A non-member [^]*^skip +Logins/m);
  assert.equal(code, 0);
}));

test('the acceptance scripts from another host', { skip: hostsMissing }, async (t) => {
  const site = await Deployment.start(t, { consumers: ['hazel'] });
  const { members: [, birch], consumers: [hazel] } = site;
  const oak = await site.startNode('oak');
  // Neither a consumer nor an outsider accepts the cluster's tokens.
  const [consumer, nonMember] = await Promise.all([hazel, oak].map(async (node) => {
    await node.succeed(['remote', 'enable'], { input: node === oak ? `${PASSWORD}\n` : '' });
    return site.remote(node, await node.quiet('token', 'new', 'acceptance', '--scope', 'admin'));
  }));
  const failures = { documents: /FAIL +A node that joins a document/, transfer: /FAIL +Each node has found the other/,
    images: /FAIL +An image .* is listed on the other/, security: /FAIL .* no member is offline/ };
  const runAll = (other, WAIT, check, scripts = Object.keys(failures)) => leavesNothing(async () => {
    const results = await Promise.all(scripts.map((script) => accept(script, [other.url(''), nonMember.url('')],
      { ...site.admin.env, FIRN_SIGNING_KEY: relative('.', site.publisher.file),
        OTHER_TOKEN: other.token, OUTSIDER_TOKEN: nonMember.token, WAIT })));
    results.forEach((result, i) => check(result, failures[scripts[i]]));
  }, [...site.members, hazel]);
  function passes({ code, stdout }) {
    assert.match(stdout, /^(ok {4}.*\n){8,}$/);
    assert.equal(code, 0);
  }

  await t.test('all checks pass with a consumer', () => runAll(consumer, '45', passes));
  await t.test('the checks that depend on the role pass with a full member',
    () => runAll(site.remote(birch), '45', passes, ['images', 'security']));
  await hazel.api('POST', '/p2p/stop');
  await t.test('each script fails if a node is cut off', () => runAll(consumer, '0', ({ code, stdout }, failure) => {
    assert.match(stdout, /^ok .*\nFAIL .*\n( {6}.*\n)+$/);
    assert.match(stdout, failure);
    assert.equal(code, 1);
  }));
});

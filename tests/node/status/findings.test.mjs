// Findings of real nodes, each caused by its fault. finding_codes.test.mjs says where the others are tested.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, startCluster, startNode, startNodes, startWithSecret, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { startEvil } from '../lib/evil.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Internet } from '../lib/internet.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { listen, silentPort } from '../lib/server.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { fileOf, flipBit } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const findingsOf = async (node, query = '') => (await node.api('GET', `/findings${query}`)).items;
const codesOf = async (node) => (await findingsOf(node)).map((it) => it.code);

/** Wait until the node has the finding with such a text, and return the finding. */
async function untilFinding(node, wanted, text, query) {
  let items;
  return until(`the node reports ${wanted}`, async () => {
    items = await findingsOf(node, query);
    return items.find((it) => it.code === wanted && text.test(it.text));
  }).catch((error) => {
    throw new Error(`${error.message}; it reports:\n${items?.map((it) => `${it.code}: ${it.text}`).join('\n')}`);
  });
}

const untilEnded = (node, ended) => until(`${ended} ends`, async () => !(await codesOf(node)).includes(ended));

/** The environment of a node whose wall clock `setAhead(seconds)` moves. */
function movableClock(t) {
  const file = join(tempDir(t), 'ahead');
  const setAhead = (seconds) => writeFileSync(file, String(seconds));
  setAhead(0);
  return { setAhead, env: { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: file,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` } };
}

test('a lone node has notices, which end with their causes', async (t) => {
  const [node, other] = await startNodes(t, ['attic', 'cellar']);
  await untilFinding(node, 'no_cluster', /^this node is not in a cluster/);
  await untilFinding(node, 'no_peers', /^no other node was found$/);
  await untilFinding(node, 'no_address', /^no other machine can reach this node: 127\.0\.0\.1:\d+$/);
  await formCluster([node, other]);
  for (const ended of ['no_cluster', 'no_peers']) await untilEnded(node, ended);
});

test('the clock of a client is compared with that of the node', async (t) => {
  const node = await Firnd.start(t);
  const at = (offsetS) => `?time=${Date.now() + offsetS * 1000}`;
  await untilFinding(node, 'clock_offset', /^the node's clock is 36\d\d\.\d s ahead of /, at(-3600));
  await untilFinding(node, 'clock_offset', /^the node's clock is 3[56]\d\d\.\d s behind /, at(3600));
  await until('equal clocks agree', async () => (await findingsOf(node, at(0))).every((it) => it.code !== 'clock_offset'));
});

test('an open interface, and addresses that other programs use', async (t) => {
  const tcp = (await listen(t, createServer())).address().port;
  const udp = await silentPort(t);
  const node = await Firnd.start(t, { listen: `127.0.0.1:0,127.0.0.1:${udp}`,
    args: [`--http.listen=127.0.0.1:0,127.0.0.1:${tcp},0.0.0.0:0`, '--http.insecure=true'] });
  await untilFinding(node, 'http_open', /^0\.0\.0\.0:\d+ can be reached by others/);
  await untilFinding(node, 'http_not_bound', new RegExp(`^not bound: .*127.0.0.1:${tcp}.* in use`));
  await untilFinding(node, 'p2p_not_bound', new RegExp(`^not bound: .*127.0.0.1:${udp}.* in use`));
});

test('p2p that cannot start fails doctor, and p2p that is stopped or disabled does not', async (t) => {
  const [failed, stopped, disabled] = await Promise.all([Firnd.start(t, { listen: `127.0.0.1:${await silentPort(t)}` }),
    Firnd.start(t), Firnd.start(t, { args: ['--p2p.enabled=false'] })]);
  await stopped.api('POST', '/p2p/stop');
  await untilFinding(failed, 'p2p_failed', /^not running: .* in use/);
  await untilFinding(stopped, 'p2p_stopped', /^stopped by request/);
  for (const [node, verdict] of [[failed, 'fail'], [stopped, 'warn'], [disabled, 'ok']]) {
    const got = await node.cli(['doctor', '--json']);
    const network = lines(got.out).filter((it) => ['p2p', 'addresses', 'peers'].includes(it.check));
    assert.deepEqual(network.map((it) => `${it.verdict} ${it.check}`), [`${verdict} p2p`]);
    assert.equal(got.code, verdict === 'fail' ? code.failed : code.ok, got.out);
  }
});

test('a pinned peer that has gone, and a failed transfer', async (t) => {
  const args = ['--peers.ping_interval=500ms', '--peers.dead_after=3s', '--transfers.max_attempts=1'];
  const [node, gone] = await startNodes(t, ['attic', 'cellar'], { args });
  await node.connect(gone.peer);
  await node.ended((await node.startTransfer({ hash: 'ab'.repeat(32), peers: [gone.peer] })).id);
  assert.equal((await untilFinding(node, 'task_failed', /^transfers failed recently \(1 of \d+ times\)/)).subject, 'transfers');
  await gone.kill9();
  await untilFinding(node, 'pinned_peers_offline', /^the node cannot connect to cellar$/);
  await untilFinding(node, 'no_peers', /^none of 1 known peers is connected$/);
});

test('a name of discovery.static that cannot be resolved', async (t) => {
  const id = 'd04ab232742bb4ab3a1368bd4615e4e6d0224ab71a016baf8520a332c9778737';
  const node = await Firnd.start(t, { args: [`--discovery.static=${id}@no.such.host.invalid:8421`] });
  assert.equal((await untilFinding(node, 'discovery_error', /last error: .*no\.such\.host\.invalid/)).check, 'static');
});

test('a node behind NAT', { skip: netnsMissing({ nft: true }) }, async (t) => {
  const internet = await Internet.create(t);
  const start = async (name, options) => startNode(t, { name, ns: await internet.host(name, options) });
  const [home, ...others] = [await start('home', { nat: 'symmetric' }), await start('first'), await start('second')];
  await home.connect(others[0].peerInNetwork);
  await untilFinding(home, 'behind_nat', /^behind a router \(NAT\): peers see this node at /);
  await home.connect(others[1].peerInNetwork);
  await untilFinding(home, 'behind_nat', /\(symmetric NAT\), at \S+ and 1 more;/);
});

test('a low limit of file descriptors', async (t) => {
  const node = await Firnd.start(t, { shell: 'ulimit -n 1024; exec "$0" "$@"' });
  await untilFinding(node, 'descriptors_low', /^\d+ of 1024 file descriptors are in use/);
});

test('a disk that is full, and then frozen', { skip: lacking('mkfs.ext4') }, async (t) => {
  const disk = SmallDisk.create(t, 64 << 20);
  if (!disk) {
    t.skip('needs root, to mount a small disk');
    return;
  }
  const node = await Firnd.start(t, { dir: join(disk.dir, 'data'), args: ['--store.min_free=1MiB'] });
  await untilFinding(node, 'disk_full', /; the threshold is 100 MiB/);
  execFileSync('fsfreeze', ['-f', disk.dir]);
  try {
    await untilFinding(node, 'disk_slow', /^the disk has not responded for \d+ seconds$/);
  } finally {
    execFileSync('fsfreeze', ['-u', disk.dir]);
  }
  await untilEnded(node, 'disk_slow');
});

test('a certificate that has expired', { skip: lacking('openssl') }, async (t) => {
  const [path, clock] = [join(tempDir(t), 'node.pem'), movableClock(t)];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=node',
    '-days', '3', '-keyout', `${path}.key`, '-out', `${path}.crt`], { stdio: 'pipe' });
  writeFileSync(path, readFileSync(`${path}.crt`) + readFileSync(`${path}.key`));
  const first = await Firnd.start(t);
  await first.newToken('remote', 'viewer'); // an open listener needs a credential
  await first.stop();
  const node = await Firnd.start(t, { dir: first.dir, env: clock.env,
    args: ['--http.listen=127.0.0.1:0,0.0.0.0:0', `--http.tls_cert=${path}`] });
  await untilFinding(node, 'certificate_expiring', /^the certificate expires at 2/);
  clock.setAhead(4 * 86400);
  await untilFinding(node, 'certificate_expired', /^the certificate expired at 2/);
});

test('damage becomes a notice an hour after its repair', async (t) => {
  const [bytes, clock] = [randomBytes(100_000), movableClock(t)];
  const node = await Firnd.start(t, { env: clock.env });
  const { hash } = await node.addBytes(bytes);
  flipBit(fileOf(node, hash), 50_000);
  await node.cli(['verify', hash]);
  await untilFinding(node, 'data_damaged', /^1 piece of a blob on the disk did not match its hash$/);
  await node.addBytes(bytes);
  clock.setAhead(2 * 3600);
  await untilFinding(node, 'data_repaired', /^1 piece of a blob/);
  assert.ok(!(await codesOf(node)).includes('data_damaged'));
});

test('a peer that sends wrong data', async (t) => {
  const [node, evil] = await Promise.all([Firnd.start(t, { args: ['--transfers.max_attempts=1'] }), startEvil(t, 'wrong-byte 500000')]);
  await node.startTransfer({ ticket: evil.ticket });
  await untilFinding(node, 'wrong_data_received', /^the node has discarded wrong data from peers/);
});

test('a log that the only other member cannot store', async (t) => {
  const dir = tempDir(t);
  writeFileSync(join(dir, 'logs'), '');
  const [sender, holder] = await startWithSecret(t, { name: 'sender', args: ['--log.ship_level=info'] }, { name: 'holder', dir });
  await sender.connect(holder.peer);
  await untilFinding(holder, 'log_not_saved', /^the log cannot be written to disk/);
  await untilFinding(sender, 'log_not_shipped', /^cannot ship log lines to holder/);
});

test('a replica whose download was cancelled', async (t) => {
  const [source] = await startCluster(t, 1);
  const { hash } = await source.addUnreplicatedImage('os:1', 4 << 20);
  const target = await admit(source, await startNode(t, { name: 'cellar', args: ['--limits.download=16KiB'] }));
  await source.api('PUT', '/images/os/1/placement', { json: { replicas: 2 } });
  await until('the node reports the cancellation, and has not tried again yet', async () => {
    for (const { id } of (await target.api('GET', '/transfers?state=running')).items.filter((it) => it.hash === hash))
      await target.call('DELETE', `/api/v1/transfers/${id}`);
    return (await findingsOf(source)).some((it) => it.code === 'replica_failed' && it.text === 'the download of os:1 has failed on cellar');
  });
});

test('a join that waits, a join for another cluster, and a removal', async (t) => {
  const [founder, other] = await startNodes(t, ['attic', 'barn']);
  const [invitation, foreign] = await Promise.all([founder, other].map((it) => it.output(['cluster', 'new', '-q'])));
  const file = join(tempDir(t), 'join');
  const node = await startNode(t, { name: 'cellar', args: [`--cluster.join_file=${file}`] });
  await untilFinding(node, 'not_joined', /^not joined: Cannot read an invitation/);
  writeFileSync(file, invitation);
  await untilEnded(node, 'not_joined');
  await node.stop();
  writeFileSync(file, foreign);
  await node.restart({ samePort: true });
  await untilFinding(node, 'join_ignored', /another cluster/);
  await untilLinked(founder, node);
  await founder.succeed(['cluster', 'remove', '--yes', 'cellar']);
  await untilFinding(node, 'node_removed', /^this node was removed from the cluster /);
});

test('one of three sites has the majority, and a starting voter waits for the others', async (t) => {
  const start = (site) => startNode(t, { discovery: ['exchange'], args: [`--node.labels=site=${site}`] });
  const voters = await Promise.all(['home', 'home', 'x'].map(start));
  await formCluster(voters);
  await untilVoters(voters, 3);
  const all = [...voters, await admit(voters[0], await start('y'))];
  await untilFinding(voters[0], 'site_has_majority', /^the loss of the site home would cost the majority/);

  await Promise.all(all.map((node) => node.stop()));
  await voters[0].restart();
  await untilFinding(voters[0], 'members_absent', /^3 of 4 members are offline/);
  await untilFinding(voters[0], 'keys_starting', /./);
});

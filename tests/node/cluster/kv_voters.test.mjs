// Members that cannot vote or write: a system that lacks what libraft needs (`REFUSE`), a damaged
// log, a full disk, no majority. Also covers the Raft data of a member that leaves.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { addMember, keysOf, startCluster } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { callKey, leaderOf, raftProcess, untilLocal } from '../lib/kv.mjs';
import { Scope, tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { until } from '../lib/wait.mjs';

const NODE = { cluster: '', discovery: ['exchange'] };
const skip = !process.env.REFUSE && 'REFUSE must name the program from tests/tools';
const REASONS = { io_setup: /io_setup failed/, O_DIRECT: /direct I\/O/, O_TMPFILE: /O_TMPFILE/ };

const put = (node, key, body) => callKey(node, 'PUT', key, { body });
const healthOf = async (node) =>
  /^.*\]keys.*$/m.exec((await node.call('GET', '/readyz?verbose')).body)[0];
const untilReady = (node, value) => until(`firn_keys_ready is ${value}`, async () =>
  await node.metric('firn_keys_ready') === value);

function untilVoters(observer, voters) {
  const wanted = voters.map((node) => node.id).sort().join();
  return until('the right members vote', async () =>
    (await keysOf(observer)).voters.sort().join() === wanted);
}

/** A cluster whose nodes can be restarted on a system that lacks a feature. */
async function startRefusable(t, count) {
  const file = join(tempDir(t), 'feature');
  const shell = `[ -e ${file} ] && exec "$REFUSE" "$(cat ${file})" "$0" "$@"; exec "$0" "$@"`;
  const nodes = await startCluster(t, count, { options: { shell } });
  const restartWithout = async (node, feature) => {
    await node.stop();
    writeFileSync(file, feature);
    await node.restart({ samePort: true });
    rmSync(file);
  };
  return { nodes, restartWithout };
}

async function votersAndOthers(nodes) {
  const { voters } = await keysOf(await leaderOf(nodes));
  return [true, false].map((votes) => nodes.filter((n) => voters.includes(n.id) === votes));
}

describe('a member that cannot run Raft', { concurrency: 3 }, () => {
  for (const [feature, reason] of Object.entries(REASONS)) {
    test(`a founder without ${feature} reports it, and the others share one log`, { skip },
      async (t) => {
        const a = await Firnd.start(t, { ...NODE, shell: `exec "$REFUSE" ${feature} "$0" "$@"` });
        const others = [await Firnd.start(t, NODE), await Firnd.start(t, NODE)];
        const code = await a.quiet('cluster', 'new', 'keys', '--reusable');
        await Promise.all(others.map((node) => node.quiet('cluster', 'join', code)));
        await until('the founder has no part in Raft', async () =>
          (await keysOf(a)).state === 'failed');
        assert.match((await keysOf(a)).error, reason);
        await a.untilLogged(reason);

        const revisions = [];
        for (const node of [...others, a]) {
          await untilReady(node, 1);
          revisions.push((await put(node, 'k', node.id)).revision);
        }
        assert.deepEqual(revisions, [1, 2, 3]);
        assert.equal(await untilLocal(a, 'k'), a.id);
        assert.match(await healthOf(a), reason);
        assert.ok(!(await keysOf(others[0])).voters.includes(a.id));
        assert.equal((await a.call('POST', '/api/v1/cluster/recover')).body.code,
          'kv_has_majority');

        await others[0].quiet('config', 'set', '--all', 'log.level=debug');
        await until('the founder applies a shared setting', () =>
          a.log.includes('shared setting log.level is debug'));
      });
  }

  test('a voter that can no longer start transfers its vote', { skip }, async (t) => {
    const { nodes, restartWithout } = await startRefusable(t, 4);
    const [[broken, killed, kept], [spare]] = await votersAndOthers(nodes);
    await restartWithout(broken, 'io_setup');
    await untilVoters(kept, [killed, kept, spare]);
    await put(kept, 'k', 'the change of voters is committed');
    await killed.kill9();
    await until('a key is written', async () => (await put(kept, 'k', 'v')).status === 200);
  });

  test('the only voter keeps the keys without O_TMPFILE until another member can vote', { skip },
    async (t) => {
      const { nodes: [a], restartWithout } = await startRefusable(t, 1);
      await put(a, 'k', 'kept');
      await restartWithout(a, 'O_TMPFILE');
      assert.equal((await callKey(a, 'GET', 'k')).value, 'kept');
      assert.match(await healthOf(a), REASONS.O_TMPFILE);
      const b = await addMember(t, a);
      await untilVoters(b, [b]);
      await until('its Raft process has ended', () => raftProcess(a) === undefined);
      assert.equal((await callKey(b, 'GET', 'k')).value, 'kept');
    });

  test('a voter with malformed metadata rejoins', async (t) => {
    const [a, b, c] = await startCluster(t, 3);
    await put(a, 'k', 'kept');
    await c.stop();
    writeFileSync(join(c.dir, 'raft/metadata1'), Buffer.alloc(32));
    await c.restart({ samePort: true });
    assert.equal(await untilLocal(c, 'k'), 'kept');
    await c.untilLogged(/rejoins Raft: its Raft log is damaged/);
    await untilVoters(c, [a, b, c]);
  });

  test('a voter whose Raft process hangs is replaced', async (t) => {
    const nodes = await startCluster(t, 4, { options: { args: ['--cluster.replace_after=3s'] } });
    const [[hung, ...kept], [spare]] = await votersAndOthers(nodes);
    const pid = raftProcess(hung);
    process.kill(pid, 'SIGSTOP');
    try {
      await untilVoters(spare, [...kept, spare]);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  });
});

describe('health predicts the outcome of a write', { concurrency: true }, () => {
  test('on a member without a vote, when the majority is lost', async (t) => {
    const [a, b] = await startCluster(t, 2);
    await untilReady(b, 1);
    await a.kill9();
    await untilReady(b, 0);
    assert.match(await healthOf(b), /no majority/);
    await a.restart({ samePort: true });
    await untilReady(b, 1);
  });

  test('on every member, when the disk of the voter is full', async (t) => {
    const scope = new Scope(); // the nodes stop before the disk is unmounted
    t.after(() => scope.close());
    const disk = SmallDisk.create(scope, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const [a] = await startCluster(scope, 1, { options: { dir: join(disk.dir, 'node') } });
    const b = await addMember(scope, a);
    await put(a, 'k', 'kept');
    disk.fill();
    const body = Buffer.alloc(65536);
    let answer;
    do answer = await put(a, 'filler', body); while (answer.status === 200);
    assert.deepEqual([answer.status, answer.code], [507, 'no_space']);
    for (const node of [a, b]) {
      await untilReady(node, 0);
      assert.match(await healthOf(node), /full disk/);
      assert.equal((await put(node, 'k', 'refused')).status, 507);
      assert.equal((await callKey(node, 'GET', 'k')).value, 'kept');
    }
    disk.clear();
    await untilReady(b, 1);
    assert.equal((await put(b, 'k', 'new')).status, 200);
  });
});

test('after a failed write to its log, the Raft process restarts with all keys', async (t) => {
  const [node] = await startCluster(t, 1);
  await until('a key is written', async () => (await put(node, 'before', 'kept')).status === 200);
  // The limit also fails writes to preallocated space, as a full Btrfs does. It ends with the process.
  execFileSync('prlimit', [`--pid=${raftProcess(node)}`, '--fsize=0']);
  await until('a write succeeds again', async () => (await put(node, 'after', 'new')).status === 200);
  assert.deepEqual([await untilLocal(node, 'before'), await untilLocal(node, 'after')], ['kept', 'new']);
  await node.untilLogged(/Raft cannot write its log in .*File too large/);
});

// Removals in quick succession pass through this state. The offline member makes it last.
test('the keys stay writable when the leader of two voters is removed', async (t) => {
  const nodes = await startCluster(t, 4);
  await until('three members vote', async () => (await votersAndOthers(nodes))[0].length === 3);
  const [[first, ...two], [standby]] = await votersAndOthers(nodes);
  await put(first, 'k', 'old');
  await untilLocal(standby, 'k');
  await standby.stop();
  await two[0].api('DELETE', `/cluster/members/${first.id}`);
  for (const node of two) await untilVoters(node, two);
  const leader = await leaderOf(two);
  const last = two.find((node) => node !== leader);
  await last.api('DELETE', `/cluster/members/${leader.id}`);
  await until('a write succeeds', async () => (await put(last, 'k', 'new')).status === 200);
});

describe('the Raft data of a former cluster', { concurrency: true }, () => {
  const formerOf = (node) =>
    readdirSync(join(node.dir, 'raft')).filter((name) => name.startsWith('former.')).sort();

  test('is kept by a removed node, which can continue with the keys', async (t) => {
    const [a, b] = await startCluster(t, 2);
    await put(a, 'k', 'latest');
    await untilLocal(b, 'k');
    await a.quiet('cluster', 'remove', b.id);
    const raft = join(b.dir, 'raft');
    await until('the data is moved aside', () => existsSync(join(raft, 'former.1')));

    // As in docs/reference/clusters.md.
    await b.quiet('cluster', 'leave');
    await b.quiet('cluster', 'new');
    await b.stop();
    copyFileSync(join(raft, 'former.1/state'), join(raft, 'state'));
    for (const name of ['metadata1', 'metadata2']) rmSync(join(raft, name), { force: true });
    await b.restart();
    await b.quiet('cluster', 'recover', '--yes');
    assert.equal(await untilLocal(b, 'k'), 'latest');
  });

  test('is kept for three clusters, and is not used by the next one', async (t) => {
    const [a] = await startCluster(t, 1);
    for (let i = 0; i < 5; i++) {
      assert.equal((await put(a, `key ${i}`, 'v')).revision, 1);
      const { items } = await a.api('GET', '/cluster/changes?since=0&wait=0');
      assert.deepEqual(items.map((item) => item.key), [`key ${i}`]);
      await a.quiet('cluster', 'leave');
      await a.quiet('cluster', 'new');
    }
    await untilReady(a, 1);
    assert.deepEqual(formerOf(a), ['former.1', 'former.2', 'former.3']);
  });
});

// Consistent keys while nodes are killed, paused, partitioned or given a wrong clock. The history
// that clients see must be linearizable, and no acknowledged write may be lost.
//
//     KV_ROUNDS, KV_NODES, KV_SEED   for longer runs: tests/cluster/run --only=faults

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { History, TransactionHistory, sufferFaults } from '../lib/kv.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';

const rounds = Number(process.env.KV_ROUNDS ?? 15);
const count = Number(process.env.KV_NODES ?? 3);
const seed = Number(process.env.KV_SEED ?? 1);

test('the checker detects histories that are not linearizable', () => {
  const call = (kind, revision, value, began, ended) =>
    ({ key: 'k', kind, revision, value, began, ended });
  const faultOf = (...calls) => {
    const history = new History();
    for (const c of calls) history.add(c);
    return history.fault();
  };
  const first = call('write', 1, 'a', 0, 1);
  assert.equal(faultOf(first, call('write', 2, 'b', 2, 3), call('read', 2, 'b', 4, 5)), undefined);
  assert.equal(faultOf(first, call('write', 2, 'b', 2, 5), call('read', 1, 'a', 3, 4)), undefined);
  assert.match(faultOf(first, call('write', 2, 'b', 2, 3), call('read', 1, 'a', 4, 5)), /began/);
  assert.match(faultOf(first, call('write', 1, 'b', 2, 3)), /revision 1 is/);
  assert.match(faultOf(first, { ...call('refused', 0, 'b', 2, 3) }, call('read', 2, 'b', 4, 5)),
    /refused/);
});

test('the checker detects transactions that are not atomic, or are lost or repeated', () => {
  const item = (name, value, revision) => ({ key: `g/${name}`, value, revision });
  const first = [item('a', '1:a,b', 1), item('b', '1:a,b', 2)];
  const faultOf = (items, revision, change) => {
    const history = new TransactionHistory();
    const call = { group: 'g/', began: 0, ended: 1 };
    history.addChange({ ...call, value: '1:a,b', revision: 2 });
    if (change) history.addChange({ ...call, ...change });
    history.addList({ ...call, items, revision });
    return history.fault();
  };
  assert.equal(faultOf(first, 2), undefined);
  assert.equal(faultOf([], 4, { revision: 4 }), undefined);
  assert.match(faultOf([first[0]], 1), /a part of/);
  assert.match(faultOf([item('a', '2:a,b', 3), first[1]], 3), /a part of/);
  assert.match(faultOf([item('a', '1:a,b', 5), item('b', '1:a,b', 6)], 6), /applied at 2 and 6/);
  assert.match(faultOf([], 2), /was empty/);
  assert.match(faultOf(first, 4, { revision: 4 }), /was 1:a,b at revision 4/);
});

test(`${rounds} faults on ${count} nodes`, { skip: netnsMissing({ nft: true }) }, async (t) => {
  const hosts = await Netns.lan(t, count);
  const dir = tempDir(t);
  const clock = (at, seconds) => writeFileSync(join(dir, String(at)), String(seconds));
  const shifted = hosts.map((_, i) => {
    clock(i, 0);
    return { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: join(dir, String(i)),
      ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  });
  const nodes = await startCluster(t, count, { hosts, env: (i) => shifted[i],
    options: { args: [`--cluster.voters=${count}`] } });
  const { history, transactions, happened } =
    await sufferFaults(t, nodes, hosts, { rounds, seed, clock });
  t.diagnostic(`${history.calls} calls, ${history.writes} writes; ${JSON.stringify(happened)}`);
  t.diagnostic(JSON.stringify(transactions.counts));
  assert.equal(history.fault(), undefined);
});

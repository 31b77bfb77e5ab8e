// A real hierarchy of control groups, version 2.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { Firnd } from '../node/lib/firnd.mjs';

const ROOT = '/sys/fs/cgroup';

test('the quota of an ancestor limits the workers', async (t) => {
  writeFileSync(`${ROOT}/cgroup.subtree_control`, '+cpu');
  mkdirSync(`${ROOT}/limited/node`, { recursive: true });
  const countThreads = async (quota) => {
    writeFileSync(`${ROOT}/limited/cpu.max`, `${quota} 100000`);
    const { pid } = await Firnd.start(t, { cores: 0, shell: `echo $$ >${ROOT}/limited/node/cgroup.procs && exec "$0" "$@"` });
    return readdirSync(`/proc/${pid}/task`).filter((id) => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8').startsWith('firn-work')).length;
  };
  // The store has further pools, whose sizes are fixed.
  assert.equal(await countThreads(150_000) - await countThreads(90_000), 1);
});

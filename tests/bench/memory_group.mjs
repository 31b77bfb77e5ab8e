// A control group that limits the memory of a program, including its page cache. Needs root.

import { existsSync, mkdtempSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { until } from '../node/lib/wait.mjs';

const ROOT = '/sys/fs/cgroup';

/** Returns `add(pid)`, which moves a process into a new group, and `dirty()`, the group's bytes that have not
 * reached the disk. The group is removed with the scope. */
export function createMemoryGroup(scope, bytes) {
  const v1 = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'));
  // In version 2, a group that has processes cannot limit its children.
  const dir = mkdtempSync(join(v1 ? join(ROOT, 'memory', v1[1]) : ROOT, 'firn-bench-'));
  const read = (name) => readFileSync(join(dir, name), 'utf8');
  scope.after(async () => {
    await until(`${dir} has no process`, () => read('cgroup.procs') === '');
    rmdirSync(dir);
  });
  const limit = join(dir, v1 ? 'memory.limit_in_bytes' : 'memory.max');
  if (!existsSync(limit)) throw new Error(`${dir} has no memory controller`);
  writeFileSync(limit, `${bytes}`);
  const add = (pid) => writeFileSync(join(dir, 'cgroup.procs'), `${pid}`);
  const dirty = () => [...read('memory.stat').matchAll(/^(?:file_)?(?:dirty|writeback) (\d+)$/gm)]
    .reduce((all, [, value]) => all + Number(value), 0);
  return { add, dirty };
}

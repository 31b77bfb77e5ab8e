// However `firn kv lock` ends, no process of its command overlaps with the next holder.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { program } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { tempDir } from '../lib/scope.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { until } from '../lib/wait.mjs';

// Four workers ignore SIGTERM: in the command's process group, in another group, in another
// session, and as an orphan. Each holds a shared lock on the file "busy" until the test ends.
const JOB = `
echo $PPID > supervisor
exec 9> busy > /dev/null 2>&1
flock -s 9
work='trap "" TERM; touch $0; while [ -e job ]; do sleep 0.1; done'
sh -c "$work" plain &
timeout 600 sh -c "$work" group &
setsid sh -c "$work" session &
(setsid sh -c "$work" orphan &)
until [ -e done ] || [ ! -e job ]; do sleep 0.1; done
`;
const WORKERS = ['plain', 'group', 'session', 'orphan'];

const ENDINGS = {
  'firn gets SIGKILL': [(holder) => holder.kill('SIGKILL'), 'SIGKILL'],
  'firn gets SIGQUIT': [(holder) => holder.kill('SIGQUIT'), 'SIGQUIT'],
  'firn gets SIGTERM': [(holder) => holder.kill('SIGTERM'), 143],
  'firn is suspended': [(holder) => holder.kill('SIGSTOP'), 143],
  'the supervisor gets SIGKILL': [(holder, dir) =>
    process.kill(Number(readFileSync(join(dir, 'supervisor'), 'utf8')), 'SIGKILL'), 137],
  'the command ends': [(holder, dir) => writeFileSync(join(dir, 'done'), ''), 0],
};

test('the descendants of a command end before the next holder begins', { concurrency: true },
  async (t) => {
    const [node] = await startCluster(t, 1);
    await Promise.all(Object.entries(ENDINGS).map(([name, [end, result]]) =>
      t.test(name, async (sub) => {
        const cwd = tempDir(sub);
        writeFileSync(join(cwd, 'job'), JOB);
        const holder = node.spawn(['kv', 'lock', '--ttl=6s', name, '--', 'sh', 'job'], { cwd });
        await until('all workers run', () => WORKERS.every((w) => existsSync(join(cwd, w))));
        end(holder, cwd);
        const next = await node.cli(['kv', 'lock', name, '--', 'flock', '-n', 'busy', 'true'],
          { cwd });
        holder.kill('SIGCONT');
        assert.equal(next.code, 0, 'a worker still runs');
        const { code, signal } = await holder.done;
        assert.equal(code ?? signal, result);
      })));
  });

test('the command has the terminal, and its exit code is that of firn', async (t) => {
  const [node] = await startCluster(t, 1);
  const url = node.url('');
  // Fields 5 and 8 are the process group and the terminal's foreground group.
  const inForeground = 'set -- $(cat /proc/$$/stat); [ $5 = $8 ]';
  const { code, screen } = await onTerminal(['sh', '-c',
    `"$0" kv lock job -- sh -c "$1" && ${inForeground}`, program, inForeground],
  { env: { FIRN_URL: url } });
  assert.equal(code, 0, screen);

  const codeOf = async (...command) =>
    (await node.cli(['kv', 'lock', 'job', '--', ...command])).code;
  assert.equal(await codeOf('sh', '-c', 'kill -USR1 $$'), 138);
  assert.equal(await codeOf('/dev/null'), 126);
  assert.equal(await codeOf('/no/such/program'), 127);
  const piped = await node.cli(['kv', 'lock', 'job', '--', 'cat'], { input: 'text' });
  assert.deepEqual([piped.out, piped.err], ['text', '']);
});

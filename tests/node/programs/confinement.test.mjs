// The node under what systemd and Kubernetes impose on it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, chownSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { Firnd, startInVain } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const read = (path) => readFileSync(join(root, path), 'utf8');
const output = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' });

/** The system calls of a name in SystemCallFilter. */
function expand(name) {
  if (!name.startsWith('@')) return [name];
  return output('systemd-analyze', 'syscall-filter', name).split('\n').slice(1)
    .map((line) => line.trim()).filter((line) => /^[@\w]/.test(line)).flatMap(expand);
}

test('the unit allows every system call that the daemon names',
  { skip: lacking('systemd-analyze') },
  () => {
    const blocked = new Set(expand('@known'));
    for (const [, denies, names] of read('packaging/firnd.service').matchAll(/^SystemCallFilter=(~?)(.*)$/gm))
      for (const call of names.split(' ').flatMap(expand)) blocked[denies ? 'add' : 'delete'](call);

    const sources = ['p2p', 'server'].flatMap((dir) => readdirSync(join(root, dir), { recursive: true })
      .filter((name) => name.endsWith('.c')).map((name) => read(join(dir, name)))).join('');
    const imported = output('nm', '--dynamic', '--undefined-only', process.env.FIRND);
    const names = (text, pattern) => [...text.matchAll(pattern)].map(([, name]) => name);
    // A sanitizer imports functions of its own.
    const used = [...names(imported, / U (\w+)/g).filter((call) => sources.includes(`${call}(`)),
      ...names(sources, /\bSYS_(\w+)/g)];
    assert.ok(used.includes('fsync'), 'the imports were read');
    // Only root's backups change owners. The next two are system calls only on Alpha and SPARC.
    // What syscall() calls is among the SYS_ names.
    const harmless = /chown|^gethostname$|^getpagesize$|^syscall$/;
    assert.deepEqual(used.filter((call) => blocked.has(call) && !harmless.test(call)), []);
  });

test('secret files that fsGroup has opened to the group become private again', async (t) => {
  assert.match(read('docker/kubernetes.yaml'), /^ +fsGroupChangePolicy: OnRootMismatch$/m);
  const node = await Firnd.start(t);
  const { id } = node;
  await setPassword(node);
  await node.cli(['token', 'new', 'vm'], { env: { FIRN_DATA_DIR: node.dir } });
  await node.stop();
  const keys = readdirSync(join(node.dir, 'keys')).map((name) => join('keys', name));
  const secrets = ['key', 'users', 'tokens', ...keys].map((name) => join(node.dir, name));
  for (const path of secrets) chmodSync(path, 0o660);

  await node.restart();
  assert.equal(node.id, id);
  for (const path of secrets) assert.equal(statSync(path).mode & 0o777, 0o600, path);
  await node.stop();
  await node.untilLogged(/\/key was accessible to other users \(mode 0660\)/);
});

test('an accessible key of another user is refused and left unchanged', async (t) => {
  const node = await Firnd.start(t);
  const key = join(node.dir, 'key');
  await node.stop();
  chmodSync(key, 0o660);
  try {
    chownSync(key, process.getuid() + 1, process.getgid());
  } catch {
    t.skip('needs root');
    return;
  }
  assert.match((await startInVain(node.dir)).text, /chmod 600/);
  assert.equal(statSync(key).mode & 0o777, 0o660);
});

// rsync over ssh, with a server and keys of its own.

import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { guard, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { command, inside } from './runs.mjs';

/** Faster than the default on a processor with AES instructions. */
export const AES_GCM = 'aes128-gcm@openssh.com';

let nextPort = 2222; // in a network namespace of the benchmark

/** Starts sshd in the namespace `ns`, or on loopback. Returns a function that copies `from` at
 * the server to `to`, with rsync running in the namespace `at`, and returns the seconds.
 * Without `cipher`, ssh uses its default, which is ChaCha20-Poly1305. */
export async function startRsync(scope, ns, cipher) {
  const dir = tempDir(scope);
  const port = nextPort++;
  const address = ns?.address ?? '127.0.0.1';
  for (const key of ['host', 'user']) {
    await command('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(dir, key));
  }
  writeFileSync(join(dir, 'config'), [`ListenAddress ${address}:${port}`, `HostKey ${dir}/host`,
    `AuthorizedKeysFile ${dir}/user.pub`, 'StrictModes no', 'PasswordAuthentication no',
    'PidFile none', 'MaxStartups 100', ''].join('\n'));
  mkdirSync('/run/sshd', { recursive: true }); // sshd requires it for privilege separation

  const [file, ...args] = inside(ns, '/usr/sbin/sshd', '-D', '-e', '-f', join(dir, 'config'));
  const server = guard(spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] }));
  scope.after(() => server.kill());
  let log = '';
  server.stderr.on('data', (text) => { log += text; });
  await until('sshd listens', () => {
    if (server.exitCode !== null) throw new Error(`sshd: ${log}`);
    return log.includes('Server listening');
  });

  const ssh = `ssh -F none -p ${port} -i ${dir}/user -o StrictHostKeyChecking=no ` +
    `-o UserKnownHostsFile=/dev/null -o LogLevel=error${cipher ? ` -c ${cipher}` : ''}`;
  return (from, to, flags, at) =>
    command(...inside(at, 'rsync', '-a', ...flags, '-e', ssh, `${address}:${from}`, to));
}

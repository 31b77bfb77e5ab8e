// examples/vm_service.py on a host of the deployment, set up as in docs/services.md.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { guard, Scope, tempDir } from './scope.mjs';
import { until } from './wait.mjs';

const PROGRAM = fileURLToPath(new URL('../../../examples/vm_service.py', import.meta.url));

/**
 * Start the example, and register it as the service `vm`.
 * @param {import('./deployment.mjs').DeployedNode} host
 * @param {{args?: string[], callers?: string[], bin?: string}} options qemu's arguments, the ids that
 *   may call, and a folder of programs that take precedence
 * @returns {Promise<{dir: string, stop: () => Promise<unknown>}>} `dir` has the files of the VMs
 */
export async function startVmService(scope, host, { args = [], callers = [], bin } = {}) {
  const own = new Scope();
  scope.after(() => own.close());
  const dir = tempDir(own, '/tmp');
  const env = { ...process.env, ...host.cliOptions.hostEnv, FIRN_URL: host.cliUrl, CALLERS: callers.join(' '),
    PATH: [bin ?? [], dirname(process.env.FIRN), process.env.PATH].flat().join(':') };
  const command = [PROGRAM, [dir, ...args]];
  const child = guard(spawn(...host.ns?.command(...command) ?? command, { env, stdio: 'ignore' }));
  const ended = once(child, 'close');
  function stop() {
    child.kill();
    return ended;
  }
  own.after(stop);
  await host.quiet('services', 'register', 'vm', `unix:${dir}/api.sock`);
  await until('the service listens', async () => !(await host.api('GET', '/services/vm?probe=true')).problem);
  return { dir, stop };
}

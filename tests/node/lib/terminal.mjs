// Runs a program on a terminal of its own, made by script(1), and gives what
// it drew there.
import { spawn } from 'node:child_process';

import { recordRun } from './cli_runs.mjs';

const quote = (word) => `'${word.replaceAll("'", "'\\''")}'`;

/** What `argv` writes to a terminal of `columns`, on which `input` is typed; { code, screen }.
 * `onScreen` receives everything written so far, after each write. `ns`: a network namespace.
 * `answer`: once the screen matches `to`, the result of the function `with` is typed. */
export function onTerminal(argv, { columns = 80, env = {}, ns, cwd, input, answer, onScreen } = {}) {
  const line = `stty cols ${columns}; ${(ns?.enter(argv[0], argv.slice(1)).flat() ?? argv).map(quote).join(' ')}`;
  const child = spawn('script', ['-qec', line, '/dev/null'], {
    cwd,
    env: { ...process.env, SHELL: '/bin/sh', ...env },
    stdio: [input === undefined && !answer ? 'ignore' : 'pipe', 'pipe', 'inherit'],
  });
  recordRun(argv, child);
  if (!answer) child.stdin?.end(input);
  let screen = '';
  let answered;
  child.stdout.on('data', (d) => { screen += d; onScreen?.(screen); });
  return new Promise((resolve, reject) => {
    child.stdout.on('data', () => {
      if (answer?.to.test(screen)) answered ??= answer.with().then((text) => child.stdin.end(text), reject);
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, screen }));
  });
}

// A record of the client's runs, for cli/coverage.test.mjs. Each test process appends to its own
// file in the folder $CLI_RUNS. Without that variable nothing is recorded.

import { appendFileSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const folder = process.env.CLI_RUNS;

/** If `argv` runs the client, record its arguments and exit code when `child` exits. */
export function recordRun([program, ...args], child) {
  if (!folder || program !== process.env.FIRN) return;
  child.once('exit', (code) => {
    mkdirSync(folder, { recursive: true });
    appendFileSync(join(folder, encodeURIComponent(process.argv[1].split('/tests/').at(-1))),
      `${JSON.stringify({ args: args.map(String), code })}\n`);
  });
}

/** All runs: [{ args, code }]. The code is null after a signal. */
export const recordedRuns = () => readdirSync(folder).flatMap((file) =>
  readFileSync(join(folder, file), 'utf8').split('\n').filter(Boolean).map((line) => JSON.parse(line)));

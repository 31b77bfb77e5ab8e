// The bare engine: bytes from memory between two processes, without
// hashing or storing. It is the upper limit for a transfer.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

import { inTurn, MB, program, spread, table } from './runs.mjs';

const run = promisify(execFile);

/** One run; the figures of the line that the program prints. */
async function once(path, size, payload, threads) {
  const { stdout } = await run(path,
    [`--bytes=${size}`, `--payload=${payload}`, `--threads=${threads}`, '--repeat=1']);
  const found =
    /([\d.]+) MB\/s +sender ([\d.]+) s +receiver ([\d.]+) s CPU.*loop (\S+)\/(\S+) s +busiest (\S+)\/(\S+) s/
      .exec(stdout);
  if (!found) throw new Error(`bench_quic said: ${stdout}`);
  const figures = found.slice(1).map(Number);
  return { seconds: size / MB / figures[0], figures };
}

export async function measureEngine({ build, size, pairs }) {
  const path = program(build, 'bench_quic');
  const cases = Object.fromEntries([[1452, 0], [1452, 1], [1452, 4], [65000, 0]].map(([payload, threads]) =>
    [`datagrams up to ${payload} bytes, transport threads: ${threads}`,
      () => once(path, size, payload, threads)]));
  const columns = ['MB/s', ...['CPU', 'Loop', 'Busiest thread'].flatMap((what) =>
    [`${what} of sender, s`, `${what} of receiver, s`])];

  const r = await inTurn(pairs, cases);
  return table(`The bare engine: ${size} bytes, one stream for each thread, no store`,
    ['', ...columns],
    Object.keys(cases).map((name) => [
      name,
      ...columns.map((_, k) => spread(r[name].map((x) => x.figures[k]), k === 0 ? 0 : undefined)),
    ]));
}

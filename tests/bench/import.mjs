// A real disk image from nginx: `firn images add URL` beside a pipe of curl, sha512sum and the
// decompressor.

import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { startImporter } from '../node/lib/origin.mjs';
import { measure } from '../node/lib/proc.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { startNginx } from './nginx.mjs';
import { MB, MiB, command, inTurn, median, note, spread, table } from './runs.mjs';

// With one block, xz cannot be decoded in parallel. Low levels keep the preparation short.
const FILES = {
  'v1.raw.xz': { pack: 'xz -0 -T1', unpack: 'xz -d' },
  'v1.raw.zst': { pack: 'zstd -3', unpack: 'zstd -d --sparse' },
};

const bash = (script, ...args) => command('bash', '-o', 'pipefail', '-c', script, 'bash', ...args);

/** The decompressors write a sparse file, as Firn does, but do not flush it. */
async function runPipe(dir, url, unpack) {
  const seconds = await bash(`curl -sf --noproxy '*' "$1" | tee >(sha512sum >/dev/null) | ${unpack} >"$2"`,
    url, join(dir, 'disk'));
  rmSync(join(dir, 'disk'));
  return seconds;
}

const runImport = (url, sums) => scoped(async (scope) => {
  const node = await startImporter(scope, '127.0.0.1');
  const { seconds, each: [{ peak }] } = await measure([node.pid], () => command(process.env.FIRN,
    `--url=${node.http}`, 'images', 'add', '--quiet', 'debian:1', url, '--checksum', sums));
  return { seconds, peak };
});

export function compareImports(o) {
  return scoped(async (scope) => {
    const dir = tempDir(scope);
    const root = join(dir, 'files');
    const names = Object.keys(FILES).filter((name) => name.includes(o.path));
    mkdirSync(root);
    note(`compressing ${names.join(' and ')}`);
    await Promise.all(names.map((name) =>
      bash(`${FILES[name].pack} <"$1" >"$2"`, join(o.images, 'v1.raw'), join(root, name))));
    await bash('cd "$1" && sha512sum v1.* >SHA512SUMS', root);
    const nginx = await startNginx(scope, join(dir, 'nginx'), root, '/SHA512SUMS');

    const rows = [];
    for (const name of names) {
      const url = nginx.url(`/${name}`);
      const { pipe, Firn } = await inTurn(Math.min(o.pairs, 3), {
        pipe: () => runPipe(dir, url, FILES[name].unpack),
        Firn: () => runImport(url, nginx.url('/SHA512SUMS')),
      });
      const seconds = Firn.map((run) => run.seconds);
      rows.push([`${name}, ${(statSync(join(root, name)).size / MB).toFixed(0)} MB`, spread(pipe), spread(seconds),
        (median(seconds) / median(pipe)).toFixed(2), (Math.max(...Firn.map(({ peak }) => peak)) / MiB).toFixed(0)]);
    }
    return table('Import of a disk image of 4 GiB from a URL, in seconds',
      ['', 'curl, sha512sum and decompressor', 'Firn', 'Firn / pipe', 'peak memory, MiB'], rows);
  });
}

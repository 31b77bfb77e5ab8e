// Bundles src/ into dist/, which is committed: the daemon's build needs no
// node. `--check` builds again and fails when dist/ differs or is too large.
import { build } from 'esbuild';
import { minify } from 'terser';
import { readFile, writeFile, mkdir, readdir, rm } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import { fileURLToPath } from 'node:url';
import path from 'node:path';
import { compileTemplates } from './templates.mjs';

const here = path.dirname(fileURLToPath(import.meta.url));
const dist = path.join(here, 'dist');
const budget = 200_000; // bytes, gzipped, all files together

/** @type {import('esbuild').Plugin} */
const templates = {
  name: 'templates',
  setup(of) {
    const src = path.join(here, 'src') + path.sep;
    of.onLoad({ filter: /\.js$/ }, async ({ path: file }) => (file.startsWith(src)
      ? { contents: compileTemplates(await readFile(file, 'utf8')) } : undefined));
  },
};

/**
 * Only the parser of js-yaml. Its module makes the tags and the serializer
 * as it is loaded, which may have effects as far as esbuild knows, so it would keep them.
 * @type {import('esbuild').Plugin}
 */
const onlyParser = {
  name: 'only-parser',
  setup(of) {
    of.onLoad({ filter: /js-yaml\.mjs$/ }, async ({ path: file }) => ({
      contents: (await readFile(file, 'utf8')).replace(
        /^var (\w+) = ((?:.*\n(?=[\s})\]]))*.*);$/gm, 'var $1 = /* @__PURE__ */ (() => ($2))();'),
    }));
  },
};

async function bundle() {
  const result = await build({
    absWorkingDir: here,
    entryPoints: { app: 'src/main.js' },
    outdir: 'dist/assets',
    bundle: true,
    splitting: true, // what is loaded only when it is needed
    chunkNames: '[name]',
    minify: true,
    format: 'esm',
    target: ['es2022'],
    charset: 'utf8',
    legalComments: 'none',
    plugins: [templates, onlyParser],
    write: false,
  });
  const files = new Map();
  // After gzip, terser's output is 3 % smaller than esbuild's.
  const options = { module: true, ecma: /** @type {const} */ (2020), compress: { passes: 2, lhs_constants: false }, format: { preamble: await notices() } };
  for (const { path: file, text } of result.outputFiles)
    files.set(path.relative(dist, file),
      Buffer.from(file.endsWith('.js') ? (await minify(text, options)).code ?? '' : text));
  for (const [name, from] of [
    ['index.html', 'src/index.html'],
    ['assets/favicon.svg', 'src/favicon.svg'],
  ])
    files.set(name, await readFile(path.join(here, from)));
  return files;
}

// The licences of what is bundled ask for their notice in every copy.
async function notices() {
  const lines = [];
  for (const name of [
    'preact', '@preact/signals', '@preact/signals-core', 'lean-qr', 'js-yaml', 'diff',
  ]) {
    const from = path.join(here, 'node_modules', name, 'package.json');
    const { version, license } = JSON.parse(await readFile(from, 'utf8'));
    lines.push(`${name} ${version} (${license})`);
  }
  return `/* firn web; Apache-2.0. Contains ${lines.join(', ')}.\n` +
    'MIT parts: Copyright (c) 2015-present Jason Miller; ' +
    '(c) 2022-present Preact Team; (c) 2021-2025 David Evans; ' +
    '(C) 2011-2015 Vitaly Puzrin.\n' +
    'BSD part: Copyright (c) 2009-2015 Kevin Decker. */';
}

/** @type {(dir: string, base?: string) => Promise<string[]>} */
async function listed(dir, base = '') {
  const names = [];
  for (const entry of await readdir(dir, { withFileTypes: true })) {
    const name = path.join(base, entry.name);
    if (entry.isDirectory())
      names.push(...(await listed(path.join(dir, entry.name), name)));
    else
      names.push(name);
  }
  return names;
}

/** @param {Map<string, Buffer>} files by name in dist/ */
function checkSize(files) {
  let total = 0;
  for (const [name, bytes] of files) {
    const size = gzipSync(bytes, { level: 9 }).length;
    total += size;
    console.log(`${name}: ${bytes.length} bytes, ${size} gzipped`);
  }
  console.log(`total ${total} of ${budget} bytes gzipped`);
  if (total > budget)
    throw new Error('dist/ is larger than its budget');
}

/** @param {Map<string, Buffer>} files by name in dist/ */
async function checkSame(files) {
  const old = (await listed(dist)).sort();
  const now = [...files.keys()].sort();
  if (old.join() !== now.join())
    throw new Error(`dist/ holds ${old.join(' ')}, should hold ${now.join(' ')}`);
  for (const [name, bytes] of files) {
    if (!bytes.equals(await readFile(path.join(dist, name))))
      throw new Error(`dist/${name} is not what src/ gives; run npm run build`);
  }
}

const files = await bundle();
checkSize(files);
if (process.argv.includes('--check')) {
  await checkSame(files);
} else {
  await rm(dist, { recursive: true, force: true });
  for (const [name, bytes] of files) {
    const to = path.join(dist, name);
    await mkdir(path.dirname(to), { recursive: true });
    await writeFile(to, bytes);
  }
}

// libfirn in programs outside of this checkout: found by pkg-config and by CMake after an
// installation, and built by FetchContent. They are the examples, as they are.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { assertSameFile, writeRandom } from '../lib/content.mjs';
import { IrohDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { guard, scoped, tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';

const run = promisify(execFile);
const build = process.env.FIRN_BUILD;
const skip = build ? false : 'FIRN_BUILD is not set';
const root = fileURLToPath(new URL('../../../', import.meta.url));
const example = (name) => join(root, 'examples', name);
const SIZE = 30_000_000;

const shared = tempDir({ after() {} });
const prefix = join(shared, 'prefix');
const env = {
  ...process.env,
  PKG_CONFIG_PATH: join(prefix, 'lib/pkgconfig'),
  LD_LIBRARY_PATH: join(prefix, 'lib'),
  CMAKE_PREFIX_PATH: prefix,
};

/** Compile with what pkg-config says, and warnings that a careful program has on. */
async function compile(source, ...more) {
  const { stdout } = await run('pkg-config',
    ['--cflags', '--libs', ...more, 'firn'], { env });
  const out = join(shared, source.replace(/.*\/|\.c$/g, ''));
  await run('cc', ['-Wall', '-Wextra', '-Wpedantic', '-Werror', source, '-o', out,
    ...stdout.trim().split(/\s+/)]);
  return out;
}

before(async () => {
  if (skip) return;
  await run('cmake', ['--install', build, '--component', 'dev', '--prefix', prefix]);
});

async function hashOf(file) {
  return (await run('b3sum', ['--no-names', file])).stdout.trim();
}

/** The program downloads a blob from stock iroh. */
async function downloads(t, program) {
  const iroh = await Iroh035.start(t);
  const dir = tempDir(t);
  const file = writeRandom(join(dir, 'file'), SIZE);
  const hash = await iroh.addFile(file);
  const { stderr } = await run(program, [await iroh.ticket(hash), 'out'],
    { cwd: dir, env });
  assert.match(stderr, /\r30 of 30 MB/);
  assert.match(stderr, /\ndone\n$/);
  await assertSameFile(join(dir, 'out'), file);
}

test('get_blob.c, built with pkg-config, downloads from stock iroh', { skip },
  async (t) => {
    const program = await compile(example('get_blob.c'));
    await downloads(t, program);
    await assert.rejects(run(program, ['nonsense', 'out'], { cwd: shared, env }),
      (e) => e.code === 1 && /\nget blob: /.test(e.stderr));
  });

test('a collection of stock iroh becomes a file or a folder', { skip }, async (t) => {
  const program = await compile(example('get_blob.c'));
  const iroh = await Iroh035.start(t);
  const dir = tempDir(t);
  const files = [['one.txt', 'one'], ['dir/two.txt', 'two']].map(([name, text]) => {
    const path = join(dir, text);
    writeFileSync(path, text);
    return { name, path };
  });
  const get = async (collection, out) => {
    const hash = await iroh.addCollection(collection);
    const ticket = await iroh.ticket(hash, { sequence: true });
    await run(program, [ticket, out], { cwd: dir, env });
  };
  await get(files.slice(0, 1), 'file');
  assert.equal(readFileSync(join(dir, 'file'), 'utf8'), 'one');
  await get(files, 'folder');
  assert.equal(readFileSync(join(dir, 'folder/one.txt'), 'utf8'), 'one');
  assert.equal(readFileSync(join(dir, 'folder/dir/two.txt'), 'utf8'), 'two');
});

test('a program keeps times, and checks the free space first', { skip }, async (t) => {
  const program = await compile(example('get_blob.c'));
  const node = await Firnd.start(t);
  const dir = tempDir(t);
  const mtime = '2019-07-01T12:00:00.000Z';
  const ticketOf = async (path, size) => {
    const file = await node.addBytes(Buffer.alloc(size, 'x'));
    const { hash } = await node.api('POST', '/collections',
      { json: { entries: [{ path, hash: file.hash, mtime }] } });
    return node.ticket(hash, { sequence: true });
  };
  await run(program, [await ticketOf('one', 1), 'file'], { cwd: dir, env });
  await run(program, [await ticketOf('dir/one', 1), 'folder'], { cwd: dir, env });
  for (const path of ['file', 'folder/dir/one'])
    assert.equal(statSync(join(dir, path)).mtime.toISOString(), mtime);

  await t.test('on a small disk', (tt) => scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 4 << 20);
    if (!disk) return tt.skip('nothing can be mounted here');
    const named = await node.api('PUT', '/blobs?name=large', { body: Buffer.alloc(5 << 20, 'y') });
    for (const ticket of [await ticketOf('large', 5 << 20), await ticketOf('dir/large', 5 << 20),
      await node.ticket(named.hash, { named: true })])
      await assert.rejects(run(program, [ticket, join(disk.dir, ticket.slice(-8))], { cwd: dir, env }),
        /needs 5242880 bytes in addition to the node's copy, and its disk has \d+ free/);
    return undefined;
  }));
});

test('stock iroh downloads from a program', { skip: skip || lacking('b3sum') }, async (t) => {
  const source = join(shared, 'serve.c');
  writeFileSync(source, `
#include <firn.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct firn_node *node;
    char hash[FIRN_HASH_SIZE], *ticket;

    if (argc != 2 || firn_open("serve", NULL, &node, NULL) != FIRN_OK ||
        firn_add_file(node, argv[1], hash, NULL) != FIRN_OK ||
        firn_ticket(node, hash, &ticket, NULL) != FIRN_OK)
        return 1;
    puts(ticket);
    fflush(stdout);
    getchar();
    firn_free(ticket);
    firn_close(node);
    return 0;
}
`);
  const dir = tempDir(t);
  const file = writeRandom(join(dir, 'file'), SIZE);
  const program = guard(spawn(await compile(source), [file], { cwd: dir, env }));
  t.after(() => program.kill());
  const lines = createInterface({ input: program.stdout })[Symbol.asyncIterator]();
  const iroh = await Iroh035.start(t, { persistent: true });
  const { value: ticket } = await lines.next();
  const [, hash] = await Promise.all([iroh.download(ticket), hashOf(file)]);
  await iroh.exportBlob(hash, join(dir, 'out'));
  await assertSameFile(join(dir, 'out'), file);
  program.stdin.end();
  assert.deepEqual(await once(program, 'exit'), [0, null]);
});

test('share_settings.c tells one machine what others have set', { skip },
  async (t) => {
    const program = await compile(example('share_settings.c'));
    const dir = tempDir(t);
    const first = guard(spawn(program, ['a'], { cwd: dir, env }));
    t.after(() => first.kill());
    const lines = createInterface({ input: first.stdout })[Symbol.asyncIterator]();
    const ticket = (await lines.next()).value;
    await run(program, ['b', ticket, 'motd', 'be kind'], { cwd: dir, env });
    assert.equal((await lines.next()).value, 'motd = be kind');
    const theirs = await IrohDoc.join(await Iroh035.start(t, { docs: true }), ticket);
    await theirs.put('from', 'stock iroh');
    assert.equal((await lines.next()).value, 'from = stock iroh');
  });

/** A project of its own, with get_blob.c. */
function makeProject(name, lines, target = 'firn::firn') {
  const dir = join(shared, name);
  mkdirSync(dir);
  cpSync(example('get_blob.c'), join(dir, 'get_blob.c'));
  writeFileSync(join(dir, 'CMakeLists.txt'), `
cmake_minimum_required(VERSION 3.25)
project(${name} C)
${lines}
add_executable(get_blob get_blob.c)
target_link_libraries(get_blob PRIVATE ${target})
install(TARGETS get_blob)
`);
  return dir;
}

async function buildProject(dir) {
  const out = join(dir, 'build');
  await run('cmake', ['-S', dir, '-B', out, '-G', 'Ninja',
    '-DCMAKE_BUILD_TYPE=Debug'], { env });
  await run('cmake', ['--build', out], { env, maxBuffer: 1 << 26 });
  return out;
}

test('CMake finds the installed library', { skip }, async () => {
  for (const kind of ['firn', 'static']) {
    const dir = makeProject(`found_${kind}`, 'find_package(firn 0.1 REQUIRED)',
      `firn::${kind}`);
    const out = await buildProject(dir);
    await assert.rejects(run(join(out, 'get_blob'), [], { env }),
      (e) => e.code === 2 && /^usage: /.test(e.stderr));
  }
});

/** A repository with the files of this tree as they are now. */
async function makeRepository() {
  const repository = join(shared, 'repository');
  const git = (...args) => run('git', ['-c', 'user.name=test',
    '-c', 'user.email=test@localhost', ...args], { cwd: repository });
  const { stdout } = await run('git', ['-C', root, 'ls-files', '-z', '--cached',
    '--others', '--exclude-standard', 'CMakeLists.txt', 'cmake', 'lib', 'p2p', 'server']);
  for (const file of stdout.split('\0').filter(Boolean)) {
    mkdirSync(dirname(join(repository, file)), { recursive: true });
    cpSync(join(root, file), join(repository, file));
  }
  await git('init', '-q', '-b', 'main');
  await git('add', '.');
  await git('commit', '-q', '-m', 'all');
  return `file://${repository}`;
}

test('FetchContent builds the library alone, which downloads from stock iroh',
  { skip: skip || (!process.env.FETCH_CONTENT && 'takes minutes: FETCH_CONTENT=1') || lacking('git') },
  async (t) => {
    const dir = makeProject('fetched', `include(FetchContent)
FetchContent_Declare(firn GIT_REPOSITORY ${await makeRepository()} GIT_TAG main)
FetchContent_MakeAvailable(firn)`);
    const out = await buildProject(dir);
    await downloads(t, join(out, 'get_blob'));

    // Nothing of Firn is installed with the program.
    const { stdout } = await run('cmake', ['--install', out, '--prefix',
      join(dir, 'installed')]);
    assert.deepEqual(stdout.match(/(?<=Installing: ).*/g),
      [join(dir, 'installed/bin/get_blob')]);
  });

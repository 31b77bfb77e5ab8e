// `firn restore` is killed or fails at each of its steps (`FAIL_STEP`), or its disk is full.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, fails, firn, succeed } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { startInVain } from '../lib/firnd.mjs';
import { copyDir, filesOf, formerDirsOf, makeBackedUpNode, restoredFilesOf, snapshotOf } from '../lib/restore.mjs';
import { fileScope, scoped, tempDir } from '../lib/scope.mjs';
import { freePort } from '../lib/server.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';

const scope = fileScope();
let made, formerFiles, backupFiles, backupSnapshot;

before(async () => {
  made = await makeBackedUpNode(scope);
  // These would only repeat steps; a node creates them again.
  execFileSync('find', [made.dir, made.backup, '-type', 'd', '-empty', '-delete']);
  rmSync(join(made.dir, 'reserve'));
  [formerFiles, backupFiles] = [filesOf(made.dir), restoredFilesOf(made.backup)];
  backupSnapshot = snapshotOf(made.backup);
});

const LAYOUTS = {
  'one file system': (top) => copyDir(made.dir, join(top, 'data')),
  'blobs behind a link': (top) => {
    copyDir(made.dir, join(top, 'data'));
    renameSync(join(top, 'data/blobs'), join(top, 'volume'));
    symlinkSync('../volume', join(top, 'data/blobs'));
  },
};

const restoreArgs = (dir) => ['restore', made.backup, '--data-dir', dir];
const restoreWith = (dir, env) => firn(restoreArgs(dir),
  { env: { LD_PRELOAD: process.env.FAIL_STEP ?? assert.fail('FAIL_STEP must name the tool'), ...env } });
const isMarked = (dir) => existsSync(join(dir, 'restore-pending'));

/** 'former', 'restored', or 'refused' if the node does not start. Fails for a mixture that a node would use. */
async function judge(dir) {
  const files = filesOf(dir);
  if (!isMarked(dir)) {
    const isFormer = files['firn.db'] === formerFiles['firn.db'];
    assert.deepEqual(isFormer ? files : restoredFilesOf(dir), isFormer ? formerFiles : backupFiles);
    return isFormer ? 'former' : 'restored';
  }
  const { code: exit, text } = await startInVain(dir);
  assert.equal(exit, 1, text);
  assert.match(text, /`firn restore` has not finished/);
  assert.deepEqual(filesOf(dir), files, 'the refused node has changed a file');
  return 'refused';
}

function assertRestored(dir) {
  assert.ok(!isMarked(dir));
  assert.deepEqual(restoredFilesOf(dir), backupFiles);
  assert.deepEqual(filesOf(formerDirsOf(dir)[0]), formerFiles);
}

/** Calls `check(dir, step)` on new copies of `template`, for step 1, 2 and so on, until it returns false. */
async function forEachStep(template, check) {
  for (let step = 1, hasMore = true; hasMore; step++) {
    const top = `${template}.${step}`;
    copyDir(template, top);
    hasMore = await check(join(top, 'data'), step).catch((error) => {
      throw new Error(`at step ${step}: ${error.message}`, { cause: error });
    });
    rmSync(top, { recursive: true });
  }
  assert.deepEqual(snapshotOf(made.backup), backupSnapshot);
}

/** Returns the states that the kills have left, without repetitions. */
async function killAtEachStep(template, onState = () => {}) {
  const states = [];
  await forEachStep(template, async (dir, step) => {
    const done = await restoreWith(dir, { KILLED_STEP: `${step}` });
    if (done.signal) {
      const state = await judge(dir);
      if (state !== states.at(-1)) states.push(state);
      onState(dir, state);
      await succeed(restoreArgs(dir));
    } else {
      assert.equal(done.code, code.ok, done.err);
    }
    assertRestored(dir);
    return done.signal !== null;
  });
  return states;
}

function makeTemplate(t, layOut) {
  const template = join(tempDir(t), 'host');
  mkdirSync(template);
  layOut(template);
  return template;
}

for (const [layout, layOut] of Object.entries(LAYOUTS)) {
  test(`${layout}: a killed restore leaves no mixture for a node, even if its repetition is killed too`, async (t) => {
    const template = makeTemplate(t, layOut);
    const latest = `${template}.latest`;
    assert.deepEqual(await killAtEachStep(template, (dir, state) => {
      if (state !== 'refused') return;
      rmSync(latest, { recursive: true, force: true });
      copyDir(join(dir, '..'), latest);
    }), ['former', 'refused', 'restored']);

    // The repetition first undoes all moves of its predecessor, and then has the steps above.
    await forEachStep(latest, async (dir, step) => {
      await restoreWith(dir, { KILLED_STEP: `${step}` });
      const state = await judge(dir);
      await succeed(restoreArgs(dir));
      assertRestored(dir);
      return state === 'refused';
    });
  });

  test(`${layout}: a restore that fails at any step leaves the data directory as it was`, async (t) => {
    let failures = 0;
    await forEachStep(makeTemplate(t, layOut), async (dir, step) => {
      const snapshot = snapshotOf(join(dir, '..'));
      const done = await restoreWith(dir, { FAILING_STEP: `${step}` });
      if (done.code === code.ok) {
        assertRestored(dir);
      } else {
        assert.match(done.err, /no space left on/i);
        assert.deepEqual(snapshotOf(join(dir, '..')), snapshot);
        failures++;
      }
      return done.err.includes('a step has failed');
    });
    assert.ok(failures > 30, `${failures}`);
  });
}

test('a backup that is killed between its small files and its database is restored, and still checked', async (t) => {
  const top = tempDir(t);
  const [source, backup, dir] = ['source', 'backup', 'data'].map((name) => join(top, name));
  const args = ['restore', backup, '--data-dir', dir];
  const backUp = (env) => firn(['backup', backup, '--data-dir', source], { env });
  copyDir(made.dir, source);
  copyDir(made.backup, backup);
  // The first steps create the 256 folders of blobs/.
  for (let step = 256; filesOf(backup)['raft/state'] === backupFiles['raft/state']; step++)
    assert.ok((await backUp({ LD_PRELOAD: process.env.FAIL_STEP, KILLED_STEP: `${step}` })).signal);
  assert.equal(filesOf(backup)['firn.db'], filesOf(made.backup)['firn.db']);
  await succeed(args);
  appendFileSync(join(backup, 'raft/member'), 'later 1\n');
  await fails(args, code.mismatch, /damaged or missing files: raft\/member\n/);
  assert.equal((await backUp()).code, code.ok);
  assert.ok(!existsSync(join(backup, 'firn.db.new.hashes')));
});

test('an unfinished restore stops a backup and a new identity, is reported by doctor, and waits for a missing volume', async (t) => {
  const top = makeTemplate(t, LAYOUTS['blobs behind a link']);
  const dir = join(top, 'data');
  for (let step = 1; !existsSync(join(dir, 'restore-ready')); step++) {
    rmSync(top, { recursive: true });
    mkdirSync(top);
    LAYOUTS['blobs behind a link'](top);
    assert.ok((await restoreWith(dir, { KILLED_STEP: `${step}` })).signal);
  }
  await fails(['backup', join(top, 'backup'), '--data-dir', dir], code.failed, /`firn restore` has not finished/);
  assert.throws(() => execFileSync(process.env.FIRND, ['--new-identity', `--data_dir=${dir}`], { stdio: 'pipe' }),
    /`firn restore` has not finished/);
  const doctor = await firn(['doctor', '--data-dir', dir], { url: `http://127.0.0.1:${await freePort()}` });
  assert.match(doctor.out, /^fail +data_dir +a restore into .* has not finished\n.*`firn restore` again/m);

  renameSync(join(top, 'volume'), join(top, 'unmounted'));
  await fails(restoreArgs(dir), code.failed, /mount/);
  assert.ok(isMarked(dir));
  renameSync(join(top, 'unmounted'), join(top, 'volume'));
  await succeed(restoreArgs(dir));
  assertRestored(dir);
});

test('a full disk changes nothing, and the data directory can be a mount point', (t) => scoped(async (own) => {
  const disk = SmallDisk.create(own, 48 << 20);
  if (!disk) {
    t.skip('no file system can be mounted here; root may');
    return;
  }
  const { backup, filled, later, dir } = await makeBackedUpNode(own, (node) => node.addBytes(randomBytes(6 << 20)));
  const args = ['restore', backup, '--data-dir', disk.dir];
  copyDir(`${dir}/.`, disk.dir);
  const files = filesOf(disk.dir);
  // filesOf() ignores hidden files.
  const ballast = join(disk.dir, '.ballast');
  disk.fill();
  renameSync(join(disk.dir, 'ballast'), ballast);

  for (const freed of ['0', '100K', '1M']) {
    execFileSync('truncate', ['-s', `-${freed}`, ballast]);
    disk.flush();
    await fails(args, code.failed, /must fit beside the former data/);
    assert.deepEqual(filesOf(disk.dir), files);
    assert.ok(!existsSync(join(disk.dir, 'restore-copy')));
  }
  await fails(args, code.failed, /need \d+ MiB, but only \d+ MiB are free/);

  rmSync(ballast);
  disk.flush();
  await succeed(args);
  assert.deepEqual(filesOf(formerDirsOf(disk.dir)[0]), files);
  await scoped(async (inner) => {
    const node = await startNode(inner, { dir: disk.dir });
    assert.equal((await node.getBytes(filled.hash)).length, 6 << 20);
    await assert.rejects(node.getBytes(later.hash), { status: 404 });
  });
}));

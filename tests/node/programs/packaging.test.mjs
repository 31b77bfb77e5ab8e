// packaging/firnd.service without systemd: the test itself does what the unit says.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';

const file = fileURLToPath(
  new URL('../../../packaging/firnd.service', import.meta.url));
const unit = readFileSync(file, 'utf8');
const all = (name) =>
  [...unit.matchAll(new RegExp(`^${name}=(.*)$`, 'gm'))].map((m) => m[1]);

/** Runs the command of the unit, only to read its settings. */
function check(dir, settings) {
  writeFileSync(join(dir, 'firn.yaml'), settings);
  const [program, ...args] = all('ExecStart')[0]
    .replaceAll('${CREDENTIALS_DIRECTORY}', dir).split(' ');
  assert.equal(program, 'firnd', 'found in /usr/bin and in /usr/local/bin');
  return spawnSync(process.env.FIRND, [...args, '--check-config'],
    { env: {}, encoding: 'utf8' });
}

test('its settings are read from the credential, or there are none', (t) => {
  const dir = tempDir(t);
  const [name, path] = all('LoadCredential')[0].split(':');
  assert.deepEqual([name, path], ['firn.yaml', '/etc/firn/firn.yaml']);
  const fallback = all('SetCredential')[0].slice('firn.yaml:'.length);
  assert.notEqual(fallback, '', 'systemd takes no empty one');
  assert.equal(check(dir, fallback).status, 0);
  assert.equal(check(dir, 'http: {threads: 2}\n').status, 0);
});

test('a wrong setting ends it with a code that is not tried again', (t) => {
  const got = check(tempDir(t), 'http:\n  thread: 2\n');
  assert.equal(String(got.status), all('RestartPreventExitStatus')[0]);
  assert.match(got.stderr, /firn\.yaml:2: .*did you mean 'http\.threads'/);
});

test('the example settings are good when they are taken as they are', (t) => {
  const example = readFileSync(
    new URL('../../../packaging/firn.yaml', import.meta.url), 'utf8');
  const lines = example.split('\n\n').slice(1).join('\n');
  const got = check(tempDir(t), lines.replace(/^# /gm, ''));
  assert.equal(got.status, 0, got.stderr);
});

test('writing the manual pages fails if a program cannot start', (t) => {
  const script = fileURLToPath(new URL('../../../packaging/man', import.meta.url));
  for (const programs of [['false', process.env.FIRND], [process.env.FIRN, 'false']])
    assert.equal(spawnSync(script, [...programs, '1', tempDir(t)]).status, 1);
});

test('systemd finds nothing wrong with it, and it is exposed to little',
  { skip: lacking('systemd-analyze') }, (t) => {
    const copy = join(tempDir(t), 'firnd.service');
    writeFileSync(copy,
      unit.replace(/^ExecStart=firnd/m, `ExecStart=${process.env.FIRND}`));
    const verified = spawnSync('systemd-analyze', ['verify', copy],
      { encoding: 'utf8' });
    assert.deepEqual([verified.status, verified.stderr], [0, '']);
    execFileSync('systemd-analyze',
      ['security', '--offline=true', '--threshold=20', '--no-pager', copy]);
  });

const dataFile = fileURLToPath(new URL('../../../packaging/firn-data.service', import.meta.url));

test('the unit that sets the owner of the data is valid, and precedes every start',
  { skip: lacking('systemd-analyze') }, () => {
    const verified = spawnSync('systemd-analyze', ['verify', dataFile], { encoding: 'utf8' });
    assert.deepEqual([verified.status, verified.stderr], [0, '']);
    assert.match(unit, /^Wants=.*\bfirn-data\.service/m);
    assert.match(readFileSync(dataFile, 'utf8'), /^Before=firnd\.service$/m);
  });

test('the data goes to the account of the service: on a new host, from nobody and from root',
  { skip: process.getuid() !== 0 && 'needs root' }, (t) => {
    const lib = tempDir(t);
    const [link, dir] = [join(lib, 'firn'), join(lib, 'private/firn')];
    const text = readFileSync(dataFile, 'utf8').replaceAll('\\\n', ' ');
    // Every system has the account "daemon".
    const script = /^ExecStart=sh -ec '(.*)'$/m.exec(text)[1].replace(/([$%])\1/g, '$1')
      .replaceAll('/var/lib', lib).replaceAll('_firn', 'daemon');
    const start = () => execFileSync('sh', ['-ec', `umask ${/^UMask=(.*)/m.exec(text)[1]}; ${script}`]);
    const owners = (path) => [...new Set(
      execFileSync('find', [path, '-printf', '%u:%g\\n'], { encoding: 'utf8' }).match(/.+/g))];

    start();
    const parent = statSync(join(lib, 'private'));
    assert.deepEqual([owners(dir), parent.uid, parent.mode & 0o777], [['daemon:daemon'], 0, 0o700]);

    symlinkSync('private/firn', link);
    mkdirSync(join(lib, 'other'));
    symlinkSync(join(lib, 'other'), join(dir, 'blobs'));
    writeFileSync(join(dir, 'key'), '');
    execFileSync('chown', ['-hR', '65534:65534', dir]);
    start();
    assert.deepEqual([owners(dir), owners(join(lib, 'other'))], [['daemon:daemon'], ['root:root']]);

    // A node that root has run by hand leaves a directory in place of the link.
    for (const path of [link, dir]) rmSync(path, { recursive: true });
    mkdirSync(join(link, 'keys'), { recursive: true });
    start();
    assert.deepEqual(owners(link), ['daemon:daemon']);
  });

test('the unit of a follower is valid', { skip: lacking('systemd-analyze') }, (t) => {
  const text = readFileSync(new URL('../../../packaging/firn-follow@.service', import.meta.url), 'utf8');
  const copy = join(tempDir(t), 'firn-follow@nginx.service');
  writeFileSync(copy, text.replace(/^ExecStart=firn/m, `ExecStart=${process.env.FIRN}`));
  const verified = spawnSync('systemd-analyze', ['verify', copy], { encoding: 'utf8' });
  assert.deepEqual([verified.status, verified.stderr], [0, '']);
});

test('the unit of the mount is valid, and creates no mount namespace that would hide the mount',
  { skip: lacking('systemd-analyze') }, (t) => {
    const text = readFileSync(new URL('../../../packaging/firn-mount.service', import.meta.url), 'utf8');
    assert.doesNotMatch(text, /^(Protect|Private|DynamicUser|ProcSubset|\w+Paths=)/m);
    assert.doesNotMatch(text, /^(Requires|PartOf|BindsTo)=/m, 'the mount must outlive a restart of firnd');
    assert.match(text, /^KillMode=process$/m, 'the process that serves open files must outlive a restart');
    const copy = join(tempDir(t), 'firn-mount.service');
    writeFileSync(copy, text.replace(/^ExecStart=firn/m, `ExecStart=${process.env.FIRN}`));
    const verified = spawnSync('systemd-analyze', ['verify', copy], { encoding: 'utf8' });
    assert.deepEqual([verified.status, verified.stderr], [0, '']);
  });

test('the installation raises the limits of socket buffers, but neither lowers nor overrides one',
  { skip: spawnSync('unshare', ['-mn', 'true']).status !== 0 && 'mount namespaces need root' }, (t) => {
    const dir = tempDir(t);
    const [script, names] = [join(dir, 'share/firn/raise-buffer-limits'), ['rmem_max', 'wmem_max']];
    const source = (name) => fileURLToPath(new URL(`../../../packaging/sysctl/${name}`, import.meta.url));
    cpSync(source('raise-buffer-limits'), script);
    cpSync(source('00-firn.conf'), join(dir, 'lib/sysctl.d/00-firn.conf'));
    for (const path of ['net/core', 'etc/sysctl.d']) mkdirSync(join(dir, path), { recursive: true });
    const raise = (...limits) => {
      names.forEach((name, i) => writeFileSync(join(dir, 'net/core', name), `${limits[i]}\n`));
      execFileSync('unshare',
        ['-mn', 'sh', '-ec', 'mount --bind net /proc/sys/net; mount --bind etc /etc; "$0"', script], { cwd: dir });
      return names.map((name) => Number(readFileSync(join(dir, 'net/core', name), 'utf8')));
    };

    assert.deepEqual(raise(212992, 33554432), [8388608, 33554432]);
    writeFileSync(join(dir, 'etc/sysctl.d/60-own.conf'), 'net.core.rmem_max = 1000000\n#net.core.wmem_max = 1\n');
    assert.deepEqual(raise(1000000, 212992), [1000000, 8388608]);
    writeFileSync(join(dir, 'etc/sysctl.d/00-firn.conf'), '');
    assert.deepEqual(raise(212992, 212992), [212992, 212992]);
  });

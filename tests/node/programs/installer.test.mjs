// The installer of the bundle, with stand-ins for the programs and for systemd: as root in a
// chroot that has only BusyBox, and as an ordinary user with the tools of this machine.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';

import { succeed } from '../lib/cli.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';

const readPackaging = (path) => fs.readFileSync(new URL(`../../../packaging/${path}`, import.meta.url));
const INSTALLER = readPackaging('bundle/install');
const INVITATION = `join${'a'.repeat(100)}\n`;
const NOBODY = 65534;
const isRoot = process.getuid() === 0;
const asRoot = { skip: isRoot ? lacking('busybox') : 'chroot needs root' };

// The files `enabled` and `active` in $STATE are the state of the units. The properties of
// firnd.service are in files with their names.
const SYSTEMCTL = `#!/bin/sh
case $* in
*is-enabled*) test -e "$STATE/enabled" ;;
*is-active*) for unit; do :; done; grep -qsx "$unit" "$STATE/active" ;;
*" show "*) cat "$STATE/\${3#*=}" ;;
*show-environment* | *reset-failed*) ;;
*" enable "*) touch "$STATE/enabled"; echo "$*" >>"$STATE/calls" ;;
*) echo "$*" >>"$STATE/calls" ;;
esac
`;
const RECORDER = '#!/bin/sh\necho "${0##*/} $*" >>"$STATE/calls"\n';

/** The property ExecStart, as `systemctl show` prints it. */
const execStart = (flags) => `{ path=firnd ; argv[]=firnd ${flags} ; ignore_errors=no ; start_time=[n/a] ; pid=0 }\n`;

/** Writes `files` below `dir`, private to their owner. Scripts and buffers are executable. */
function write(dir, files) {
  for (const [name, content] of Object.entries(files)) {
    const mode = Buffer.isBuffer(content) || content.startsWith('#!') ? 0o700 : 0o600;
    fs.mkdirSync(dirname(join(dir, name)), { recursive: true });
    fs.writeFileSync(join(dir, name), content, { mode });
  }
}

function writeBundle(dir, version, more = {}) {
  write(dir, {
    install: INSTALLER,
    'bin/firnd': `#!/bin/sh\necho firnd ${version}\n`,
    [`lib/firn/libraft.so.${version}`]: version,
    'lib/systemd/system/firnd.service': version,
    'lib/firewalld/services/firn.xml': version,
    'share/doc/firn/a page.md': version,
    'share/firn/check-settings': readPackaging('check-settings'),
    'share/firn/raise-buffer-limits': '#!/bin/sh\necho buffers raised\n',
    'share/zsh/vendor-completions/_firn': version,
    ...more,
  });
  fs.symlinkSync(`libraft.so.${version}`, join(dir, 'lib/firn/libraft.so'));
}

/** A directory with the bundles `1` and `2`, in which `spawn` runs a shell command. */
function host(dir, spawn) {
  for (const version of ['1', '2']) writeBundle(join(dir, version), version);
  write(dir, { invitation: INVITATION, 'state/calls': '' });
  const read = (path) => fs.readFileSync(join(dir, path), 'utf8');
  const run = (command, status = 0) => {
    fs.writeFileSync(join(dir, 'state/calls'), '');
    const got = spawn(`umask 077; ${command}`);
    assert.equal(got.status, status, got.stdout + got.stderr);
    return got.stdout + got.stderr;
  };
  return {
    dir, read, run,
    mode: (path) => fs.statSync(join(dir, path)).mode & 0o777,
    list: (path) => fs.readdirSync(join(dir, path), { recursive: true }).sort(),
    calls: () => read('state/calls').replaceAll(' --quiet', '').split('\n').slice(0, -1),
  };
}

function busyboxRoot(t, { systemd = true } = {}) {
  const dir = tempDir(t);
  const busybox = execFileSync('sh', ['-c', 'command -v busybox'], { encoding: 'utf8' }).trim();
  const libraries = spawnSync('ldd', [busybox], { encoding: 'utf8' }).stdout.match(/\/\S+/g) ?? [];
  for (const path of libraries) write(dir, { [path]: fs.readFileSync(path) });
  write(dir, { 'bin/busybox': fs.readFileSync(busybox), 'dev/null': '', 'usr/local/bin/other': '' });
  fs.mkdirSync(join(dir, 'tmp'));
  for (const name of execFileSync(busybox, ['--list'], { encoding: 'utf8' }).match(/.+/g)) {
    if (name !== 'busybox') fs.symlinkSync('busybox', join(dir, 'bin', name));
  }
  if (systemd) {
    write(dir, { 'bin/systemctl': SYSTEMCTL, 'bin/systemd-sysusers': RECORDER, 'bin/systemd-tmpfiles': RECORDER });
    fs.mkdirSync(join(dir, 'run/systemd/system'), { recursive: true });
  }
  return host(dir, (command) => spawnSync('chroot', [dir, '/bin/sh', '-c', `PATH=/bin; ${command}`],
    { env: { PATH: process.env.PATH, STATE: '/state' }, encoding: 'utf8' }));
}

test('root installs, upgrades and uninstalls, and data and settings remain', asRoot, (t) => {
  const root = busyboxRoot(t);
  write(root.dir, { 'var/lib/firn/key': 'key', 'etc/firewalld/services/other.xml': '' });
  const before = root.list('usr/local');

  assert.match(root.run('/1/install --join invitation'),
    /buffers raised.*Installed Firn 1 in \/usr\/local.*node is running.*'sudo firn dashboard'/s);
  assert.deepEqual(root.calls(), [
    'systemd-sysusers /usr/local/lib/sysusers.d/firn.conf',
    'systemd-tmpfiles --create /usr/local/lib/tmpfiles.d/firn.conf',
    '--system daemon-reload', '--system enable firnd.service', '--system restart firnd.service']);
  assert.deepEqual([root.read('etc/firn/join'), root.mode('etc/firn/join')], [INVITATION, 0o600]);
  assert.deepEqual(['bin/firnd', 'lib/firn', 'share/zsh/site-functions/_firn']
    .map((path) => root.mode(`usr/local/${path}`)), [0o755, 0o755, 0o644]);

  write(root.dir, { 'state/active': 'firn-mount.service\n' });
  const running = fs.openSync(join(root.dir, 'usr/local/bin/firnd'));
  t.after(() => fs.closeSync(running));
  root.run('/2/install');
  assert.deepEqual(root.calls().slice(2),
    ['--system daemon-reload', '--system restart firnd.service', '--system try-restart firn-mount.service']);
  assert.match(fs.readFileSync(running, 'utf8'), /firnd 1/);
  assert.equal(root.run('/usr/local/bin/firnd'), 'firnd 2\n');
  assert.deepEqual(root.list('usr/local/lib/firn'), ['libraft.so', 'libraft.so.2', 'uninstall']);
  assert.equal(fs.readlinkSync(join(root.dir, 'usr/local/lib/firn/libraft.so')), 'libraft.so.2');

  root.run('/usr/local/lib/firn/uninstall');
  assert.ok(root.calls().includes('--system stop firnd.service'));
  assert.deepEqual(root.list('usr/local'), before);
  assert.deepEqual(['var/lib/firn/key', 'etc/firn/join', 'etc/firewalld/services/firn.xml'].map(root.read),
    ['key', INVITATION, '1']);
  assert.match(root.run('/2/install --uninstall', 1), /not installed in \/usr\/local/);
});

test('the installer creates the settings directory, and an upgrade keeps its mode', asRoot, (t) => {
  const root = busyboxRoot(t, { systemd: false });
  root.run('/1/install --prefix /opt/firn; test ! -e /etc/firn');
  root.run('/1/install');
  assert.equal(root.mode('etc/firn'), 0o755);
  root.run('chmod 700 /etc/firn; /2/install');
  assert.equal(root.mode('etc/firn'), 0o700);
});

test('one command sets up a host with its followers, and waits for the join', asRoot, (t) => {
  const root = busyboxRoot(t);
  const client = (state) => ({ '1/bin/firn': `#!/bin/sh\necho '{"join":{"state":"${state}"}}'` });
  write(root.dir, { ...client('joined'), '1/share/firn/follow/nginx.env': 'FOLLOW_PATH=/a\n',
    'my files/app.env': 'FOLLOW_PATH=/b\n', 'empty.env': '' });
  const command = '/1/install --join - --wait --label a=b --follow nginx --follow "my files/app.env" <invitation';
  for (const [option, message] of [['other', /not a file/], ['empty.env', /FOLLOW_PATH/], ['a@b', /name of/]]) {
    assert.match(root.run(`${command} --follow ${option}`, 1), message);
  }
  assert.match(root.run(`${command} --no-start`, 2), /--wait needs/);
  root.run('test ! -e /etc/firn');

  assert.match(root.run(command), /has joined/);
  assert.deepEqual(root.calls().slice(3), ['enable', 'restart'].flatMap((verb) =>
    ['firnd', 'firn-follow@nginx', 'firn-follow@app'].map((unit) => `--system ${verb} ${unit}.service`)));
  const followers = () => ['nginx', 'app'].map((name) => root.read(`etc/firn/follow/${name}.env`));
  assert.deepEqual(followers(), ['FOLLOW_PATH=/a\n', 'FOLLOW_PATH=/b\n']);
  assert.equal(root.read('etc/firn/join'), INVITATION);
  assert.match(root.read('etc/firn/firn.yaml'), /^node.labels: \['a=b'\]/);

  write(root.dir, { ...client('ignored'), 'etc/firn/follow/nginx.env': 'FOLLOW_PATH=/own\n',
    'my files/app.env': 'FOLLOW_PATH=/c\n' });
  assert.match(root.run(command, 1), /has not joined/);
  assert.deepEqual(followers(), ['FOLLOW_PATH=/own\n', 'FOLLOW_PATH=/c\n']);
});

test('an environment file is refused if systemd would misread its shell syntax', asRoot, (t) => {
  const root = busyboxRoot(t);
  const install = (text, status) => {
    write(root.dir, { 'app.env': text });
    return root.run('/1/install --follow app.env', status);
  };
  for (const [line, message] of [
    ['export FIRN_TOKEN=hunter2', /"export"/],
    ['. /etc/defaults', /ignores this line/],
    ["FOLLOW_CHECK='nginx -t' # syntax", /this comment/],
    ['FIRN_TOKEN=hunter2 # for CI', /this comment/],
    ['# C:\\\nFOLLOW_CHECK=true', /continues this comment/],
    ['PATH=$PATH:/opt/bin', /not expand variables/],
    ['FIRN_TOKEN="$(cat token)"', /not expand variables/],
    ['FOLLOW_PATH=~/app', /not expand "~"/],
    ['FOLLOW_PATH=/srv/"my app"', /keeps the quotes/],
    ["FOLLOW_EXEC='echo it'\\''s'", /keeps the quotes/],
    ['FOLLOW_EXEC="/opt/reload" now', /rest of the line/],
    ["FOLLOW_CHECK=grep 'a\\.b' file", /removes the backslash/],
    ['FOLLOW_NAME=a FOLLOW_CHECK=true', /rest of the line/],
    ["FOLLOW_EXEC='true\nFOLLOW_CHECK=true", /closing quote/],
  ]) {
    const printed = install(`FOLLOW_PATH=/a\n${line}\n`, 1);
    assert.match(printed, new RegExp(`app.env, line 2: .*${message.source}`));
    assert.doesNotMatch(printed, /hunter2/);
  }
  assert.match(install(Buffer.from('\ufeffFOLLOW_PATH=/a\n', 'utf16le'), 1), /UTF-16/);
  root.run('test ! -e /etc/firn');

  const ordinary = ['FOLLOW_PATH=/srv/my app#1', "; it's a comment", '', '\tFOLLOW_NAME = "a" ', 'EMPTY=',
    'FOLLOW_CHECK=test -s "$FOLLOW_PATH/a" \\\n  && true # for sh', 'FOLLOW_EXEC="kill \\"$(cat pid)\\""',
    "FOLLOW_HEALTH='\nexport A=b # for sh\n'", "FOLLOW_OPTIONS=--publisher 'a key'", `A='$a'"'\\$b"c`,
    readPackaging('follow/nginx.env')].join('\n');
  assert.doesNotMatch(install(`\ufeff${ordinary.replaceAll('\n', '\r\n')}`), /Warning/);
  assert.equal(root.read('etc/firn/follow/app.env'), ordinary);

  const inUse = 'FOLLOW_PATH=/a\nexport A=b\n';
  install(inUse, 1);
  write(root.dir, { 'etc/firn/follow/app.env': inUse });
  assert.match(install(inUse), /Warning: app.env, line 2/);
  root.run('rm /state/enabled; /1/install --follow app', 1);
  write(root.dir, { 'etc/firn/follow/app.env': '\ufeffFOLLOW_CHECK=true\nFOLLOW_PATH=/a\n' });
  assert.match(root.run('/1/install --follow app', 1), /line 1: .*byte order mark/);
});

test('an invitation file may have comments, and no mistake prints the invitation', asRoot, (t) => {
  const root = busyboxRoot(t);
  const code = INVITATION.trim();
  for (const [args, status] of [[code, 2], [`--jion=${code}`, 2], [`--prefix --join=${code}`, 2],
    [`--join ${code.slice(1)}`, 1], [`--join founder${code.slice(4)}`, 1], [`--follow ${code}`, 1]]) {
    assert.doesNotMatch(root.run(`/1/install ${args}`, status), /a{10}/);
  }
  write(root.dir, { revoked: `# ${code}\n`, commented: `\ufeff# web hosts\r\n\r\n${code}\r\n  # for a year` });
  assert.match(root.run('/1/install --join revoked', 1), /contains no invitation/);
  assert.doesNotMatch(root.run('/1/install --join commented'), /a{10}/);
  assert.equal(root.read('etc/firn/join'), INVITATION);
});

test('uninstalling the bundle or a package from a member explains how to remove the host', asRoot, (t) => {
  const root = busyboxRoot(t, { systemd: false });
  const [, preun] = /^%preun$(.*?)^%/ms.exec(`${readPackaging('bundle/firn.spec')}`);
  write(root.dir, { prerm: readPackaging('debian/firn.prerm'), preun });
  const removals = ['/1/install && /usr/local/lib/firn/uninstall', '/prerm remove', 'sh /preun 0'];
  for (const command of removals) assert.doesNotMatch(root.run(command), /member/);
  write(root.dir, { 'var/lib/firn/cluster': '' });
  for (const command of removals) assert.match(root.run(command), /still a member.*firn cluster remove NAME/s);
  assert.equal(root.run('/prerm upgrade && sh /preun 1'), '');
});

/** A user whose bundles have the real firnd. With this `id`, root too installs into the home directory. */
function homeWithFirnd(t) {
  const dir = tempDir(t);
  const env = { ...process.env, HOME: dir, STATE: `${dir}/state`, PATH: `${dir}/tools:/usr/bin:/bin` };
  const user = host(dir, (command) => spawnSync('sh', ['-c', command], { cwd: dir, env, encoding: 'utf8' }));
  const firnd = '#!/bin/sh\nexec "$FIRND" "$@"';
  write(dir, { 'tools/systemctl': SYSTEMCTL, 'tools/id': `#!/bin/sh\necho ${NOBODY}`,
    '1/bin/firnd': firnd, '2/bin/firnd': firnd });
  return user;
}

test('an upgrade changes nothing if the new program refuses a setting in the file or in the unit',
  { skip: fs.existsSync('/usr/bin/firnd') && 'the package is installed' }, (t) => {
    const user = homeWithFirnd(t);
    user.run('1/install');
    const before = user.list('.local');
    const valid = { '.config/firn/firn.yaml': 'node: {name: attic}\n', 'state/ExecStart': execStart('--node.name=my attic'),
      'state/Environment': '"FIRN_NODE_NAME=my attic" FIRN_NO_SUCH=1\n', 'firn.env': '# nothing\n',
      'state/EnvironmentFiles': `${user.dir}/firn.env (ignore_errors=no)\n` };
    for (const [files, message] of [
      [{ '.config/firn/firn.yaml': 'cluster:\n  no_such: 4\n' }, /firn\.yaml:2.*cluster\.no_such/],
      [{ 'state/ExecStart': execStart('--log.level=info --cluster.no_such=4') }, /cluster\.no_such/],
      [{ 'state/ExecStart': execStart('$OPTIONS'), 'firn.env': 'OPTIONS="--log.level=info --no_such=4"' }, /no_such/],
      [{ 'state/ExecStart': execStart('--log.level=${A}u${B}'), 'state/Environment': 'A=lo B=d' }, /'loud'/],
      [{ 'state/Environment': 'FIRN_LOG_LEVEL=loud' }, /'loud'/],
      [{ 'firn.env': "FIRN_LOG_LEVEL='loud'\n" }, /'loud'/],
    ]) {
      write(user.dir, { ...valid, ...files });
      assert.match(user.run('2/install', 1), new RegExp(`refuses the existing settings.*${message.source}.*Nothing was changed`, 's'));
      assert.deepEqual([user.list('.local'), user.calls()], [before, []]);
    }
    user.run('2/install --no-check');
    write(user.dir, valid);
    user.run('FIRN_LOG_LEVEL=loud 2/install');
    assert.equal(user.calls().at(-1), '--user restart firnd.service');
  });

test('neither the bundle nor a package restarts a system node whose settings the new program refuses', asRoot, (t) => {
  const root = busyboxRoot(t);
  root.run('/1/install');
  const firnd = `#!/bin/sh
    [ "$1" = --version ] && exec echo firnd 2
    echo "$*" >/state/flags
    ! grep no_such /etc/firn/firn.yaml >&2`;
  write(root.dir, { '2/bin/firnd': firnd, 'etc/firn/firn.yaml': 'no_such: 4\n', 'state/active': 'firnd.service\n',
    'state/ExecStart': execStart('--data_dir=/srv/firn --config=${CREDENTIALS_DIRECTORY}/firn.yaml') });
  assert.match(root.run('/2/install', 1), /Firn 2 refuses the existing settings:\nno_such: 4/);
  assert.deepEqual(root.calls(), []);
  assert.equal(root.read('state/flags'), '--check-config --data_dir=/var/lib/firn --data_dir=/srv/firn\n');
  assert.equal(root.run('/usr/local/bin/firnd'), 'firnd 1\n');

  const restart = 'systemctl restart firnd.service';
  const [, post] = /^%post$(.*?)^%/ms.exec(`${readPackaging('bundle/firn.spec')}`);
  write(root.dir, { post, postinst: `${readPackaging('debian/firn.postinst')}`.replace('#DEBHELPER#', restart) });
  root.run('rm /usr/local/bin/firnd; cp -a /2/bin /2/share /usr');
  const upgrades = ['/postinst configure 1', 'sh /post 2'];
  const isRestarted = () => root.calls().includes('restart firnd.service');
  for (const command of upgrades) {
    assert.match(root.run(command, 1), /no_such: 4.*the node was not restarted/s);
    assert.equal(isRestarted(), false);
  }
  write(root.dir, { 'etc/firn/firn.yaml': '' });
  for (const command of upgrades) {
    assert.match(root.run(command), /node is running.*'sudo firn dashboard'/);
    assert.equal(isRestarted(), true);
  }
});

test('labels and publishers are validated, and the settings of the administrator remain',
  { skip: fs.existsSync('/usr/bin/firnd') && 'the package is installed' }, async (t) => {
    const user = homeWithFirnd(t);
    const { dir } = user;
    const own = 'node:\n  name: attic\n# no line feed';
    write(dir, { 'own.yaml': own });
    user.run('mkdir -p .config/firn; ln -s ~/own.yaml .config/firn/firn.yaml');
    const key = (await succeed(['publisher', 'new', 'ci.key'], { cwd: dir })).out.trim();
    await succeed(['cluster', 'prepare', 'fleet'], { cwd: dir });
    const invitation = user.read('fleet/invitation').trim();
    const command = `1/install --join ${invitation} --label role=hv --label=site=a --publisher 'ci ${key} *'`;
    const state = () => [user.read('own.yaml'), user.mode('own.yaml'), user.read('.config/firn/join')];
    const trust = `trust.publishers: ['ci ${key} *'] # set by the installer\n`;
    const expected = [`${own}\nnode.labels: ['role=hv', 'site=a'] # set by the installer\n${trust}`, 0o600,
      `${invitation}\n`];

    for (const again of [command, command, '1/install']) {
      user.run(again);
      assert.deepEqual(state(), expected);
    }
    for (const [option, message] of [['--label "it\'s"', /not a label/], ['--publisher "ci KEY *"', /public key/],
      [`--label a=b --join ${invitation.slice(0, 40)}`, /not a complete invitation/]]) {
      assert.match(user.run(`1/install ${option}`, 1), message);
      assert.deepEqual([state(), user.calls()], [expected, []]);
    }
    user.run('1/install --label role=web');
    assert.equal(user.read('own.yaml'), `${own}\n${trust}node.labels: ['role=web'] # set by the installer\n`);
    write(dir, { 'own.yaml': 'node: {labels: {rack: b}}' });
    assert.match(user.run(command, 1), /node.labels is set twice. Remove it/);
    assert.equal(user.read('own.yaml'), 'node: {labels: {rack: b}}');
  });

test('the upgrade command of the manual chooses the newest of several bundles', asRoot, (t) => {
  const root = busyboxRoot(t);
  for (const version of ['0.9.0', '0.10.0']) {
    const name = `firn-${version}-linux-amd64`;
    writeBundle(join(root.dir, name), version);
    root.run(`tar -czf ${name}.tar.gz ${name}`);
  }
  const page = fs.readFileSync(new URL('../../../docs/upgrade.md', import.meta.url), 'utf8');
  const [command] = /^(?: {7}.*\n)+/m.exec(page);
  assert.match(root.run(`rm -r firn-0.10*/; sudo() { "$@"; }; ${command}`), /Installed Firn 0\.10\.0/);
  assert.equal(root.calls().at(-1), 'try-restart firn-follow@*');
});

test('an upgrade does not start a disabled service', asRoot, (t) => {
  const root = busyboxRoot(t);
  root.run('/1/install --no-start');
  assert.equal(root.calls().at(-1), '--system enable firnd.service');
  assert.match(root.run('rm /state/enabled; /2/install'), /is disabled/);
  assert.equal(root.calls().at(-1), '--system daemon-reload');
});

test('a refused or failed upgrade leaves the installed version intact', asRoot, (t) => {
  const root = busyboxRoot(t, { systemd: false });
  assert.match(root.run('/1/install --join=invitation'), /bin\/firnd --cluster.join_file=\/etc\/firn\/join/);
  const before = root.list('usr/local');
  const foreign = Buffer.alloc(64);
  foreign[18] = process.arch === 'x64' ? 0xb7 : 0x3e;
  const bundles = {
    foreign: [{ 'bin/firnd': foreign }, /bundle is for \S+, but this machine is/],
    old: [{ 'bin/firnd': '#!/bin/sh\necho "version GLIBC_2.34 not found" >&2; exit 1' }, /needs glibc 2.34/],
    musl: [{ 'bin/firnd': '#!/lib64/missing-loader\n' }, /has no glibc/],
    large: [{ 'bin/large': 'x'.repeat(1 << 20) }, /No file was replaced/],
  };
  for (const [name, [files, message]] of Object.entries(bundles)) {
    writeBundle(join(root.dir, name), '3', files);
    assert.match(root.run(`ulimit -f 100; /${name}/install`, 1), message);
  }
  assert.match(root.run('cp -a /2 /partial; rm -r /partial/share; /partial/install', 1), /bundle is incomplete/);
  assert.match(root.run('/2/install --join missing', 1), /Cannot read the invitation/);
  assert.match(root.run('/2/install --join /2/install', 1), /contains no invitation/);
  assert.equal(root.read('etc/firn/join'), INVITATION);
  assert.match(root.run('/2/install --prefix /usr/', 1), /belongs to the package manager/);
  assert.match(root.run('/2/install --prefix /2', 1), /into another directory/);
  assert.match(root.run('/2/install --prefix', 2), /needs a value/);
  write(root.dir, { 'usr/bin/firnd': '' });
  assert.match(root.run('/2/install', 1), /A package has installed \/usr\/bin\/firnd/);
  assert.deepEqual(root.list('usr/local'), before);
  assert.equal(root.run('/usr/local/bin/firnd'), 'firnd 1\n');
});

test('an ordinary user installs into the home directory, or into another prefix',
  { skip: fs.existsSync('/usr/bin/firnd') && 'the package is installed' }, (t) => {
    const dir = tempDir(t);
    const env = { HOME: `${dir}/my home`, STATE: `${dir}/state`, PATH: `${dir}/tools:/usr/bin:/bin` };
    const ids = isRoot ? { uid: NOBODY, gid: NOBODY } : {};
    const user = host(dir, (command) => spawnSync('sh', ['-c', command], { cwd: dir, env, encoding: 'utf8', ...ids }));
    write(dir, { 'tools/systemctl': SYSTEMCTL, 'my home/.local/share/firn/key': 'key' });
    if (isRoot) execFileSync('chown', ['-hR', `${NOBODY}`, dir]);
    const before = user.list('my home/.local');

    assert.match(user.run('1/install --join invitation'), /\.local\/bin is not in PATH/);
    assert.deepEqual(user.calls(),
      ['--user daemon-reload', '--user enable firnd.service', '--user restart firnd.service']);
    assert.match(user.read('my home/.local/share/systemd/user/firnd.service'), /firn.join:%h\/.config\/firn\/join/);
    assert.equal(user.read('my home/.config/firn/join'), INVITATION);
    assert.match(user.read('my home/.config/firn/firn.yaml'), /^#/);
    write(dir, { 'my home/.config/firn/firn.yaml': 'edited' });
    assert.match(user.run('2/install >/dev/null; ~/.local/bin/firnd'), /^firnd 2/);
    assert.deepEqual(user.list('my home/.local/lib'),
      ['firn', 'firn/libraft.so', 'firn/libraft.so.2', 'firn/uninstall']);
    assert.deepEqual(user.list('my home/.local/share/firn'), ['key']);
    user.run(user.run('2/install').match(/\.local\. (.*) removes it/)[1]);
    assert.deepEqual(user.list('my home/.local'), before);
    assert.equal(user.read('my home/.config/firn/firn.yaml'), 'edited');

    assert.match(user.run('1/install --prefix opt/firn'), /No service was started/);
    user.run('cp -a opt/firn copy; 2/install --prefix copy');
    assert.equal(user.run('opt/firn/bin/firnd'), 'firnd 1\n', 'a copy does not own the original');
    user.run('opt/firn/lib/firn/uninstall');
    assert.deepEqual([user.calls(), fs.existsSync(join(dir, 'opt'))], [[], false]);
  });

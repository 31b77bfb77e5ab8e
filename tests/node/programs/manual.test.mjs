// The commands of README.md, docs/ and `firn help` work. Each page runs from top to bottom on
// three nodes of its own; tour.test.mjs runs the tours. tests/node/README.md describes the rules for writers.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync }
  from 'node:fs';
import { networkInterfaces } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, keysOf } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { commandsOfHelp, commandsOfPage, findUnprinted, mentionedCommands } from '../lib/manual.mjs';
import { helpTexts, listedOptions } from '../lib/options.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

// A help text cannot have marks, so its examples that do not run are listed here.
const NOT_RUN_IN_HELP = {
  'firn login --default https://192.0.2.7:8420': 'names another host',
  'export FIRN_URL=https://HOST:8420': 'names another host',
  'sudo firn restore': 'needs a stopped node; programs/restore.test.mjs runs the command',
  'bash:  source': 'changes the shell of the user; cli/help.test.mjs runs the scripts',
  'zsh:   firn completion': 'the same',
  'fish:  firn completion': 'the same',
};

// tour.test.mjs and http/fleet.test.mjs run these pages.
const TOURS = ['README.md', 'docs/rest.md', 'docs/fleet.md'];

// The only programs that a command finds, beside firn. None of them installs or manages anything.
const PROGRAMS = ['b3sum', 'base64', 'basenc', 'bash', 'cat', 'curl', 'date', 'dot', 'env', 'grep', 'gzip', 'head',
  'jq', 'minisign', 'mkdir', 'openssl', 'qemu-img', 'qemu-system-x86_64', 'sha256sum', 'sleep', 'stat', 'tail',
  'tar', 'tr', 'wc'];

// Runs before each command. The variables of a command reach the next one through descriptor 3.
// A VM opens its disks and ends.
const PRELUDE = `set -aeo pipefail
trap 'env -0 >&3' EXIT
sudo() { "$@"; }
qemu-system-x86_64() { command qemu-system-x86_64 -display none -S -monitor stdio "$@" <<<quit; }
`;

const OTHER_HOST =
  /\/\/(?:[^/\s]*@)?(?!127\.0\.0\.1\b|localhost\b)[\w[][^/\s@]*(?=[/\s"']|$)|\b(?!127\.|0\.0\.0\.0)\d+(?:\.\d+){3}\b/;
const ON_OTHER_NODE = /# .*\b(there|on (any|another))\b/;
const ENDLESS = /# .*until Ctrl-C/;
const ENDLESS_MS = 500; // how long such a command runs

const top = (path) => new URL(`../../../${path}`, import.meta.url);
const locate = (name) =>
  process.env.PATH.split(':').map((dir) => join(dir, name)).find(existsSync);

function write(path, content, mode) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content, { mode });
}

/** Three nodes, and a shell for each in a folder that stands for the root of the file system.
 * The reader is at birch, "there" is cedar, and atlas has sent the files. */
class Reader {
  static async start(t) {
    const reader = new Reader();
    const root = reader.root = tempDir(t);
    reader.#makeShell();
    reader.#makeFiles();
    const socket = `--http.listen=127.0.0.1:0,unix:${root}/run/firn/firn.sock`;
    [reader.birch, reader.cedar, reader.atlas] = await Promise.all(
      [['birch', 'a', socket], ['cedar', 'b'], ['atlas', 'c']].map(([name, rack, ...args]) =>
        Firnd.start(t, { cluster: '', discovery: ['exchange'],
          args: [`--node.name=${name}`, `--node.labels=site=berlin,rack=${rack}${name === 'cedar' ? ',role=hv' : ''}`, ...args] })));
    await reader.#makePlaceholders();
    return reader;
  }

  #makeShell() {
    const at = (path) => join(this.root, path);
    for (const dir of ['bin', 'backup', 'birch', 'cedar', 'run/firn', 'tmp']) mkdirSync(at(dir), { recursive: true });
    symlinkSync(resolve(process.env.FIRN), at('bin/firn'));
    for (const name of PROGRAMS.filter(locate)) symlinkSync(locate(name), at(`bin/${name}`));
    this.variables = { PATH: at('bin'), HOME: this.root };
  }

  #makeFiles() {
    const at = (path) => join(this.root, path);
    write(at('.curlrc'), 'silent\nshow-error\n');
    write(at('usr/local/bin/backup'), '#!/bin/sh\n', 0o755);
    for (const name of ['disk.img', 'disk-2.img', 'photos/1.jpg', 'photos/2.jpg'])
      write(at(`birch/${name}`), randomBytes(100_000));
    write(at('birch/motd.txt'), 'hello\n');
    write(at('birch/.gitignore'), '*.img\n*.qcow2\n');
    for (const [name, size] of [['disk.qcow2', '8M'], ['debian.qcow2', '16M']])
      execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', at(`birch/${name}`), size]);
  }

  async #makePlaceholders() {
    const { atlas, birch, cedar } = this;
    const ticket = async (name) =>
      (await atlas.quiet('send', join(this.root, 'birch', name))).split(' ').at(-1);
    const first = await ticket('disk.img');
    await ticket('disk.qcow2');
    this.placeholders = {
      'TICKET-OF-THE-NEW-ONE': await ticket('disk-2.img'),
      TICKET: first,
      HASH: (await atlas.addBytes(randomBytes(100_000))).hash,
      'ID@IP:PORT': atlas.peer,
      PEER: 'atlas',
      '127.0.0.1:8520': cedar.http,
      '127.0.0.1:8620': atlas.http,
    };
    this.sent = {}; // TICKET for cedar: the one that was printed last
    // On a local network, discovery would do this.
    await Promise.all([birch.connect(cedar.peer), birch.connect(atlas.peer)]);
    await cedar.connect(atlas.peer);
  }

  /** Let the others join the cluster that birch has made. */
  async completeCluster(invitation) {
    await this.cedar.quiet('cluster', 'join', invitation);
    await admit(this.birch, this.atlas);
    const nodes = [this.atlas, this.birch, this.cedar];
    for (const [i, node] of nodes.entries())
      await until('three connected nodes vote', async () => {
        const { state, voters } = await keysOf(node);
        return state === 'ready' && voters.length === 3 && node.isLinkedTo(nodes.at(i - 1).id);
      });
  }

  /** The command with real values, and with its absolute paths below this.root. */
  #fillIn(text, values) {
    return text
      .replace(/(?<=^|[\s=:"'<>])\/(?!dev\/)(?=[\w.])/g, `${this.root}/`)
      .replace(/blobac(…|\.\.\.)/g, 'TICKET')
      .replace(new RegExp(`(?<![$])\\b(${Object.keys(values).join('|')})\\b(?!=)`, 'g'), (word) => values[word]);
  }

  /** Gives { status, output }; the status is null if the command still ran after `ms`. */
  async #execute(text, name, ms, hasTerminal) {
    const [program, ...args] = hasTerminal
      ? [locate('script'), '-qec', 'eval "$LINES_TO_RUN"', '/dev/null'] : [locate('bash'), '--norc', '-c', PRELUDE + text];
    const shell = guard(spawn(program, args, {
      cwd: join(this.root, name),
      env: { ...this.variables, FIRN_URL: this[name].url(''), FIRN_DATA_DIR: this[name].dir,
        SHELL: locate('bash'), LINES_TO_RUN: `${locate('stty')} cols 120\n${PRELUDE}${text}` },
      stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
      detached: true,
    }));
    shell.stdin.on('error', () => {}).end(hasTerminal ? '' : 'a password for the manual\n');
    const streams = Promise.all(shell.stdio.slice(1).map((stream) => stream.toArray()));
    const timer = setTimeout(() => process.kill(-shell.pid, 'SIGKILL'), ms);
    const [status] = await once(shell, 'close');
    clearTimeout(timer);
    const [out, err, variables] = (await streams).map((parts) => Buffer.concat(parts).toString());
    for (const [, key, value] of variables.matchAll(/([^=\0]+)=([^\0]*)\0/g))
      this.variables[key] = value;
    return { status, output: out + err };
  }

  /** Run one command, and fail if it does. `place` names it in the message. With `shown`, it runs on a
   * terminal, and must print these lines. */
  async run(text, place, shown) {
    assert.doesNotMatch(text, OTHER_HOST, `${place} names another host, so it needs a mark`);
    const name = ON_OTHER_NODE.test(text) ? 'cedar' : 'birch';
    const isEndless = ENDLESS.test(text);
    const isRemote = name === 'cedar' || /127\.0\.0\.1:8[56]20/.test(text);
    const script = this.#fillIn(text,
      { ...this.placeholders, '127.0.0.1:8420': this[name].http, ...(isRemote && this.sent) });
    const deadline = performance.now() + STEP_MS;
    let got;
    // Another node receives a change a moment later.
    do got = await this.#execute(script, name, isEndless ? ENDLESS_MS : STEP_MS, shown?.length > 0);
    while (isRemote && got.status === code.notFound && performance.now() < deadline);
    assert.ok(got.status === (isEndless ? null : code.ok),
      `${place}: ${text}\n${got.status === null ? 'did not end' : `exit code ${got.status}`}\n` +
      got.output.slice(-2000));
    const unprinted = findUnprinted(shown ?? [], got.output);
    assert.equal(unprinted, undefined, `${place}: ${text}\ndid not print "${unprinted}", but\n${got.output.slice(-2000)}`);
    if (process.env.SHOW) console.log(`${place}$ ${text}\n${got.output.slice(0, 2000)}`);

    const ticket = /\b(blob|doc)[a-z2-7]{60,}/.exec(got.output)?.[0];
    if (ticket) this.sent.TICKET = ticket;
    if (text.includes('firn token new')) this.placeholders.TOKEN = /\bfirn_\S+/.exec(got.output)?.[0];
    if (isClusterNew({ text }))
      await this.completeCluster(/\bjoin[a-z2-7]{20,}/.exec(got.output)[0]);
  }
}

const isClusterNew = ({ text }) => /^(sudo )?firn cluster new/.test(text);

/** Why these commands cannot run here, or false. */
function obstacle(commands) {
  if (Object.keys(networkInterfaces()).join() !== 'lo')
    return 'needs the network namespace of tests/node/isolated';
  const missing = PROGRAMS.filter((name) => !locate(name) &&
    (name === 'qemu-img' || commands.some(({ text }) => text.split(/\s/).includes(name))));
  return missing.length > 0 && `not installed: ${missing.join(', ')}`;
}

const help = await helpTexts();
const pages = Object.fromEntries(
  ['README.md', ...readdirSync(top('docs'), { recursive: true })
    .filter((f) => f.endsWith('.md')).map((f) => `docs/${f}`)]
    .map((path) => [path, readFileSync(top(path), 'utf8')]));

const examples = Object.entries(help).flatMap(([name, text]) => commandsOfHelp(text).map((c) =>
  ({ ...c, page: `firn help ${name.split(' ')[0]}`.trim(), place: `firn help ${name}` })));
const commands = [
  ...Object.entries(pages).filter(([page]) => !TOURS.includes(page)).flatMap(([page, text]) =>
    commandsOfPage(text).map((c) => ({ ...c, page, place: `${page}:${c.line}` }))),
  ...examples.filter(({ text }) => !Object.keys(NOT_RUN_IN_HELP).some((s) => text.startsWith(s))),
];

describe('the commands of the manual work', { concurrency: 3 }, () => {
  for (const page of new Set(commands.map((c) => c.page))) {
    const own = commands.filter((c) => c.page === page);
    test(page, { skip: obstacle(own) }, async (t) => {
      const reader = await Reader.start(t);
      if (!own.some(isClusterNew)) await reader.run('firn cluster new', page);
      for (const { text, place, shown } of own) await reader.run(text, place, shown);
    });
  }
});

test('the commands and options that the text mentions exist', () => {
  const common = listedOptions(help[''], 'Options of every command').flat();
  const wrong = [];
  for (const [place, text] of Object.entries({ ...pages, ...help })) {
    for (const words of mentionedCommands(text)) {
      const [first = '', second] = words.filter((word, i) =>
        /^[a-z]+$/.test(word) && !['--url', '--node'].includes(words[i - 1]));
      const name = second && help[first]?.includes('\nCommands:\n') ? `${first} ${second}` : first;
      const known = [...common, '--version', ...listedOptions(help[name] ?? '').flat()];
      if (!(name in help) ||
          words.some((word) => /^--?[a-z]/.test(word) && !known.includes(word.split('=')[0])))
        wrong.push(`${place}: firn ${words.join(' ')}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test('each example with curl fails on an HTTP error', () => {
  const calls = Object.values({ ...pages, ...help }).flatMap((text) => text.match(/^ {2}.*/gm) ?? [])
    .flatMap((line) => line.match(/(?<!`)\bcurl (?:[-"'$]|http)[^|─]*(?=\||$)/g) ?? []);
  assert.ok(calls.length > 0);
  assert.deepEqual(calls.filter((call) => !/ (-[a-zA-Z]*f|--fail)/.test(call)), []);
});

test('each exception for a help text still has its example', () => {
  assert.deepEqual(Object.keys(NOT_RUN_IN_HELP)
    .filter((start) => !examples.some(({ text }) => text.startsWith(start))), []);
});

test('a block runs unless it has a mark or another language', () => {
  const page = ['# Title', '', '    one \\', '      two', '', '    cat <<END', '    END', '',
    '<!-- not run: a reason -->', '', '    marked', '', '```yaml', 'a: b', '```', '',
    '```sh', 'for i in 1; do', '  three', 'done', '```', '',
    '| `firn kv` | Use |', '|---|---|', '| `firn ls` | `firn rm` removes it |', '',
    '<!-- not run below: a reason -->', '', 'Text.', '', '    marked'].join('\n');
  assert.deepEqual(commandsOfPage(page), [
    { line: 3, text: 'one \\\n  two' }, { line: 6, text: 'cat <<END\nEND' },
    { line: 18, text: 'for i in 1; do\n  three\ndone' }, { line: 25, text: 'firn ls' }]);
});

test('a transcript shows output, in which figures and ellipses stand for other text', () => {
  const [first, second] = commandsOfPage('\n    $ one \\\n      two\n    Sent 3 files, 1.5 GiB.\n    firn get blobac…\n\n    $ three\n');
  assert.deepEqual([first.text, second.text, second.shown], ['one \\\n  two', 'three', []]);
  const screen = '50 %\r\x1b[KSent  20 files, 7 B.\r\nA note.\r\nfirn get blobab7c\r\n';
  assert.equal(findUnprinted(first.shown, screen), undefined);
  assert.equal(findUnprinted(first.shown, screen.replace('Sent', 'Got')), first.shown[0]);
  assert.equal(findUnprinted(first.shown.toReversed(), screen), first.shown[0]);
});

test('a page fails at an error, an unknown program or another host',
  { skip: obstacle([]) }, async (t) => {
    const reader = await Reader.start(t);
    for (const [text, message] of [
      ['firn ls --no-such-option | cat', /exit code 2/],
      ['curl -f http://127.0.0.1:8420/api/v1/nothing', /exit code 22/],
      ['sudo uname', /uname: command not found/],
      ['echo http://other:8420/', /names another host/],
      ['echo ID@192.0.2.7:8421', /names another host/],
    ])
      await assert.rejects(reader.run(text, 'page'), message);
  });

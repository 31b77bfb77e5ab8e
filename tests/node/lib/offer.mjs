// The interface of the programs for scripts, read from the programs themselves:
// commands with options, output and exit codes, and settings.

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { firn, lines, listedCommands } from './cli.mjs';
import { until } from './wait.mjs';

const NOWHERE = '0'.repeat(64);
const DEAF = // a key that nobody here has, where nobody listens
  'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@127.0.0.1:1';

/** { least, most, options: { '--tag': takes a value? } } */
function readHelp(text) {
  const usage = /^usage: firn (.*)$/m.exec(text)[1];
  const words = usage.split(' ').filter((word) => /^\[?[A-Z]/.test(word) &&
    !/^\[?OPTION/.test(word));
  const most = words.some((word) => word.endsWith('...')) ? 1e9 : words.length;
  const options = {};
  for (const [, short, long, value] of
    text.matchAll(/^ {2}(?:(-\w), | {4})(--[\w-]+)( \S+)?/gm)) {
    options[long] = value !== undefined;
    if (short) options[short] = value !== undefined;
  }
  return { least: words.filter((word) => !word.startsWith('[')).length, most, options };
}

/** All commands by name, those of a group as "docs ls". */
export async function commands(group = []) {
  const text = (await firn(['help', ...group])).out;
  const found = group.length > 0 ? { [group.join(' ')]: readHelp(text) } : {};
  const below = listedCommands(text, group.length > 0)
    .map((word) => commands([...group, word]));
  return Object.assign(found, ...await Promise.all(below));
}

function damage(dir, hash) {
  const fd = openSync(join(dir, 'blobs', hash.slice(0, 2), `${hash}.data`), 'r+');
  writeSync(fd, 'damaged', 100);
  closeSync(fd);
}

const typeOf = (value) =>
  (value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value);

/** { 'a': 'object', 'a.b': 'string', 'c[].d': 'number' } */
function fieldsOf(value, at = '') {
  if (Array.isArray(value))
    return Object.assign({}, ...value.map((item) => fieldsOf(item, `${at}[]`)));
  if (value === null || typeof value !== 'object') return {};
  return Object.assign({}, ...Object.entries(value).map(([name, inner]) => {
    const path = at === '' ? name : `${at}.${name}`;
    return { [path]: typeOf(inner), ...fieldsOf(inner, path) };
  }));
}

// A peer has this path only between the first measurement of a connection for blobs and its end.
const withoutDataPath = (object) => object.data_path ? { ...object, data_path: null } : object;

/** Run each kind of command on `node`, which is new and can reach `other`.
 * Gives { 'ls': { code, columns, fields } }: fields of --json, and the columns
 * that are printed into a pipe. */
export async function outputs(node, other, dir) {
  const found = {};
  const file = join(dir, 'file');
  writeFileSync(file, 'content');
  const run = async (name, args, { plain = true, url = node.url('') } = {}) => {
    const json = await firn([...args, '--json'], { url });
    const text = plain ? await firn(args, { url }) : json;
    const first = plain ? text.out.split('\n')[0] : '';
    const fields = json.code === 0 && json.out.startsWith('{')
      ? Object.assign({}, ...lines(json.out).map((line) => fieldsOf(withoutDataPath(line)))) : {};
    found[name] = { code: json.code, columns: first.split('\t').length, fields };
    return json.code === 0 && json.out.startsWith('{') ? lines(json.out)[0] : {};
  };

  // The fields of a list's items can be read only while the list has one.
  const runUntilFilled = (name, args, ...lists) => until(`firn ${name} shows ${lists.join(' and ')}`, async () => {
    const output = await run(name, args);
    return lists.every((list) => output[list]?.length > 0);
  });

  await run('node', ['node']);
  const { hash } = await run('add', ['add', file, '--tag', 'one']);
  const far = await other.addBytes(Buffer.alloc(50_000, 'far'));
  await run('connect', ['connect', other.peer], { plain: false });
  await run('ls', ['ls', '--here']);
  await run('tag', ['tag', 'two', hash]);
  await run('tags', ['tags']);
  await run('ticket', ['ticket', hash]);
  await run('verify', ['verify', hash]);
  await run('get', ['get', far.hash, '-o', join(dir, 'out'), '--peer', other.peer]);
  await run('get TICKET', ['get', await other.ticket(far.hash)]);
  await run('transfers', ['transfers']);
  await run('peers', ['peers']);
  await runUntilFilled('peer', ['peer', other.id], 'samples');
  await run('ping', ['ping', other.id, '-c', '1', '--timeout', '40']);
  // A node asks a non-member only about a blob that it does not store.
  await run('providers', ['providers', (await other.addBytes(Buffer.alloc(50_000, 'remote'))).hash]);
  await run('discovery', ['discovery']);
  // A flow ends a few seconds after its transfer.
  const slow = await node.startTransfer(
    { hash: (await other.addBytes(randomBytes(8 << 20))).hash, peers: [other.peer], max_bps: 100_000 });
  await runUntilFilled('topology', ['topology'], 'links', 'flows');
  await node.api('DELETE', `/transfers/${slow.id}`);
  await run('limits', ['limits', '--upload', '10MB/s']);
  await run('schedule', ['schedule', '08:00-18:00', '--upload', '1MB/s']);
  await run('version', ['version']);

  await run('docs new', ['docs', 'new', 'notes'], { plain: false });
  await run('docs set', ['docs', 'set', 'notes', 'key', 'value']);
  await run('docs get', ['docs', 'get', 'notes', 'key'], { plain: false });
  await run('docs ls', ['docs', 'ls']);
  await run('docs ls DOC', ['docs', 'ls', 'notes']);
  await run('docs share', ['docs', 'share', 'notes']);
  await run('docs policy', ['docs', 'policy', 'notes']);
  await run('docs authors', ['docs', 'authors']);
  await run('docs export', ['docs', 'export', 'notes']);
  await run('docs sync', ['docs', 'sync', 'notes', '--stats']);
  await run('docs rm', ['docs', 'rm', 'notes', 'key'], { plain: false });

  const large = await node.addBytes(Buffer.alloc(20_000));
  damage(node.dir, large.hash);
  await run('verify of a damaged blob', ['verify', large.hash], { plain: false });
  await run('get that takes too long',
    ['get', NOWHERE, '--peer', DEAF, '--timeout', '1'], { plain: false });
  await run('rm of a tagged blob', ['rm', hash]);
  await run('untag', ['untag', 'one', 'two'], { plain: false });
  await run('rm', ['rm', hash], { plain: false });
  await run('rm of nothing', ['rm', NOWHERE]);
  await run('get of nothing', ['get', NOWHERE]);
  await run('docs get of nothing', ['docs', 'get', 'notes', 'nothing']);
  await run('cancel of nothing', ['cancel', 'ffffff-1']);
  await run('ban', ['ban', other.id], { plain: false });
  await run('unban', ['unban', other.id], { plain: false });
  await run('disconnect', ['disconnect', other.id], { plain: false });
  await run('an unknown command', ['no-such-command']);
  await run('an unknown option', ['ls', '--no-such-option']);
  await run('ls without a node', ['ls'], { url: 'http://127.0.0.1:1' });
  return found;
}

const firnd = (args, env = {}) =>
  promisify(execFile)(process.env.FIRND, args, { env: { HOME: '/', ...env } })
    .then(({ stdout }) => stdout);

/** The lowest and highest value of a setting, from text like "a number from 1 to
 * 64". */
function endsOf(takes) {
  const ends = / from (\S+) (?:to (\S+)|on)$/.exec(takes);
  if (ends) return ends.slice(1).filter(Boolean);
  if (/^[\w ,]+ or \w+$/.test(takes)) return takes.split(/, | or /);
  return [];
}

/** { 'http.threads': { default: '4', accepts: ['1', '64'] } } */
export async function settings() {
  const page = await firnd(['--help-settings=markdown']);
  return Object.fromEntries(
    [...page.matchAll(/^\| `([\w.]+)` \| `?(.*?)`? \| (.*?) \| /gm)].map(
      ([, name, value, takes]) => [name, { default: value, accepts: endsOf(takes) }]));
}

/** The values in `accepts` that are refused now. All settings are given at once, first
 * with their lowest and then with their highest values, as flags and as variables. */
export async function refusedSettings(table) {
  const taken = Object.entries(table).filter(([, { accepts }]) => accepts.length > 0);
  const turns = Math.max(...taken.map(([, { accepts }]) => accepts.length));
  const refused = [];
  for (let turn = 0; turn < turns; turn++) {
    const values = taken.map(([name, { accepts }]) =>
      [name, accepts[turn % accepts.length]]);
    const flags = values.map(([name, value]) => `--${name}=${value}`);
    const variables = Object.fromEntries(values.map(([name, value]) =>
      [`FIRN_${name.replaceAll('.', '_').toUpperCase()}`, value]));
    for (const given of [[['--check-config', ...flags]],
      [['--check-config'], variables]])
      await firnd(...given).catch((e) => refused.push(e.stderr.trim()));
  }
  return refused;
}

// Gives generated rules to --exclude and --exclude-from, on a sender and on a receiver. Each path that rsync
// treats differently must belong to a named class. A .gitignore file must select exactly the files that Git does.
// LISTS and SEED select other rules.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { code } from '../lib/cli.mjs';
import { random, writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';

const [SEED, LISTS] = [Number(process.env.SEED ?? 1), Number(process.env.LISTS ?? 25)];
const OPTIONS = ['--exclude', '--exclude-from'];
const node = await Firnd.start(fileScope());

// ---- folders and rules --------------------------------------------------------

const FILES = ['.env', 'x.key', 'c d', '#a', '!a', 'a\\b', '[a', 'a/.env', 'a/x.key', 'a/b/x.key', 'a/b/up/.env', 'a/site/.env',
  'b/a', 'b/up', 'up/a/x.key', 'up/c d'];
const EMPTY = 'b/b/';

/** Each is PARENT/site, where the link ROOT/via also leads to PARENT. */
function makeFolders(t) {
  const root = realpathSync(tempDir(t));
  const extras = { plain: [], namesake: ['site/.env'], nested: [`${root.slice(1)}/nested/srv/a/.env`] };
  const [plain, ...others] = Object.entries(extras).map(([name, extra]) => {
    const [parent, via] = [join(root, name, 'srv'), join(root, name, 'via')];
    writeFiles(join(parent, 'site'), Object.fromEntries([...FILES, ...extra].map((path) => [path, ''])));
    mkdirSync(join(parent, 'site', EMPTY));
    symlinkSync('srv', via);
    return { parent, via, leaves: [...FILES, ...extra, EMPTY] };
  });
  return [plain, plain, plain, ...others];
}

const NAMES = ['a', 'a', 'b', 'up', 'up', '.env', '.env', 'x.key', 'c d', 'site', 'srv'];
const WILDCARDS = ['*', '*', '*', '**', '**', '***', '?', '*.key', '**.key', 'a**', 'u*', '.*', 's?te', '[ab]', '[!a]*', '[^a]', '[a-c]*',
  '[[:alpha:]]?', 'c[ ]d'];
const ODD = ['\\a', 'c\\ d', 'a\\b', 'a\\\\b', '\\*', 'x\\.k*', '[a', '\\[a', '[[]a', '[a/b]', '[[.a.]]', '#a', '!a', '..', ''];
const LINES = ['', '# a', '; b', '!', '+ */', '- *', '-a', 'P up', '-! a', 'exclude a', '-_a', '/', '- '];

function generateCase(next, folders) {
  const pick = (list) => list[Math.floor(next() * list.length)];
  const rarely = (text) => next() < 0.015 ? text : '';
  const folder = pick(folders);
  const { parent, via } = folder;
  const blur = (name) => next() < 0.75 ? name : pick(['*', '*', '**', `${name[0]}*`, `?${name.slice(1)}`, `[${name[0]}]${name.slice(1)}`]);
  const part = () => pick(next() < 0.06 ? ODD : next() < 0.5 ? NAMES : WILDCARDS);
  const rule = () => {
    if (next() < 0.06) return pick(LINES);
    const above = () => `${pick([parent, parent, via])}/site`.split('/').slice(1);
    const start = pick([() => '', () => '', () => '/', () => pick(['site/', '/site/', './', './site/', '../srv/site/']),
      () => `/${above().join('/')}/`, () => `/${above().map(blur).join('/')}/`, () => `${pick([parent, via])}/*/`,
      () => pick([`${above().slice(-2).map(blur).join('/')}/`, `/${above().slice(0, pick([1, 2])).join('/')}/**/`])])();
    const parts = next() < 0.5 ? pick(FILES).split('/').slice(0, pick([1, 2, 4])).map(blur) : Array.from({ length: pick([1, 1, 2, 3]) }, part);
    return rarely(' ') + pick(['', '', '', '', '- ', '- ', '+ ']) + rarely('!') + start + parts.join('/') + pick(['', '', '', '', '/']) +
      rarely(pick([' ', '\t']));
  };
  const end = pick(['\n', '\n', '\n', '\r\n']);
  const text = rarely('\ufeff') + Array.from({ length: pick([1, 1, 1, 2, 3, 4]) }, rule).join(end) + pick([end, '']);
  const [cwd, source, target] = pick([['/', `${parent}/site`, parent], ['/', `${via}/site/`, via], [parent, 'site', '.'],
    [via, './site', '../srv'], [`${parent}/site`, '.', '..']]);
  return { ...folder, text, cwd, source, target };
}

// ---- a model of patterns, which shares nothing with the client ----------------

/** Does `pattern` match all of `path`, or with `floats` an end of it? With `skips`, a component `**` may match no folder. */
function matches(pattern, path, { floats = !pattern.startsWith('/'), skips = true } = {}) {
  const tokens = /(?<=^|\/)\*\*+\/|\*+|\?|\[[!^]?(?:\[:alpha:\]|\[\.a\.\]|[^\]])+\]|\\?[^]/g;
  const source = pattern.replace(tokens, (token, at) => {
    if (token.startsWith('**')) return !token.endsWith('/') ? '.*' : skips || at === 0 ? '(.*/)?' : '.*/';
    if (token === '*' || token === '?') return token === '*' ? '[^/]*' : '[^/]';
    if (/^\[./.test(token)) return `(?!/)${token.replace('[:alpha:]', 'a-zA-Z').replace('[.a.]', 'a').replace(/^\[!/, '[^')}`;
    return `\\u${token.at(-1).charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
  return new RegExp(`${floats ? '(^|/)' : '^'}${source}$`).test(path);
}

/** The lines as rsync reads them. `pattern` lacks stray white space, the sign and trailing slashes. */
const rulesOf = (text) => text.split(/[\r\n]/).filter(Boolean).map((marked) => {
  const line = marked.replace(/^\ufeff/, '');
  const bare = line.trim().replace(/^[-+] /, '').trim();
  return { line, hasMark: line !== marked, isInclude: line.startsWith('+ '), needsFolder: bare.endsWith('/'), pattern: bare.replace(/(?<=.)\/+$/, '') };
});

/** A leaf, and the folders above it up to `site`. */
function entriesOf(c, leaf) {
  const names = leaf.split('/').filter(Boolean);
  const typed = c.isReceiver ? `${c.target}/site` : c.source === '.' ? `${c.parent}/site` : c.source.replace(/\/$/, '');
  return Array.from({ length: names.length + 1 }, (_, depth) => {
    const inner = ['', ...names.slice(0, depth)].join('/');
    return { inner, typed: typed + inner, fulls: [c.parent, c.via].map((parent) => `${parent}/site${inner}`),
      isFolder: depth < names.length || leaf.endsWith('/') };
  });
}

const matchesInside = (pattern, e, mode) => e.inner !== '' && matches(pattern, pattern.startsWith('/') ? e.inner : e.inner.slice(1), mode);
const matchesFull = ({ pattern }, e) => e.fulls.some((full) => matches(pattern, full) || (e.isFolder && matches(pattern, `${full}/`) && pattern.endsWith('***')));
const isAbsolute = ({ pattern }) => /^\/[^*?[\\/]+\//.test(pattern);
const isLiteralUpToSite = ({ pattern }) => /^\/[^*?[\\]*\/site\//.test(pattern);
const isStray = ({ line, hasMark }) => hasMark || /^\s|\s$|^[-+] \s/.test(line);

// ---- the classes of difference ------------------------------------------------
//
// A class explains that Firn leaves out a path, or with `less` that it does not, if `when` holds for one
// rule and for the path or a folder above it. An inclusion has the opposite effect in a file of rules.

const REPEATED_SLASH = { only: '--exclude', name: 'a full path may repeat a slash before its first wildcard', when: (r, e) =>
  isAbsolute(r) && /^[^*?[]*\/\//.test(r.pattern) && matchesFull({ pattern: r.pattern.replace(/\/+/g, '/') }, e) };

const FROM_RSYNC = [
  { name: 'a wildcard stands for the named folder or one above it', when: (r, e) => isAbsolute(r) && !isLiteralUpToSite(r) && matchesFull(r, e) },
  { name: 'a rule may be a full path', when: (r, e) => isAbsolute(r) && matchesFull(r, e) },
  REPEATED_SLASH,
  { name: 'a rule may begin with the name of the folder', when: ({ pattern }, e) => /^\/?site\//.test(pattern) &&
    matches(pattern, `/site${e.inner}${e.isFolder && pattern.endsWith('***') ? '/' : ''}`) },
  { only: '--exclude', name: 'the name of the folder also matches deeper folders', when: ({ pattern }, e) => `${e.inner}/`.includes('/site/') &&
    /^[./].*site\//.test(`${pattern}/`) && matches(pattern.slice(`${pattern}/`.indexOf('/site/') + 1), e.inner) },
  { only: '--exclude', name: 'a pattern sees the path as the command has it', when: ({ pattern }, e) =>
    matches(pattern, e.typed) || matches(pattern, `site${e.inner}`) },
  { only: '--exclude', name: '"./" anchors a pattern', when: ({ pattern }, e) => pattern.startsWith('./') && matchesInside(pattern.slice(1), e) },
  { only: '--exclude', name: '"/**/" also matches no folder', when: ({ pattern }, e) =>
    matchesInside(pattern, e) && !matchesInside(pattern, e, { skips: false }) },
  { only: '--exclude', name: '"/***" does not match the folder itself', less: true, when: ({ pattern }, e) =>
    e.isFolder && pattern.endsWith('***') && matchesInside(pattern, { inner: `${e.inner}/` }) },
  { name: 'white space and a byte order mark are removed', when: (r, e) => isStray(r) && matchesInside(r.pattern, e) },
  { only: '--exclude', name: 'a backslash always escapes', when: ({ pattern }, e) => pattern.includes('\\') && matchesInside(pattern, e) },
  { only: '--exclude', name: 'a backslash always escapes', less: true, when: ({ pattern }, e) =>
    pattern.includes('\\') && matchesInside(pattern.replaceAll('\\', '\\\\'), e) },
  { only: '--exclude', name: 'brackets follow fnmatch()', when: ({ pattern }, e) => /\[a($|\/)|\[\[\./.test(pattern) && matchesInside(pattern, e) },
  { only: '--exclude', name: 'repeated trailing slashes count as one', when: (r, e) => r.line.endsWith('//') && matchesInside(r.pattern, e) },
  { only: '--exclude', name: 'a comment is a name', when: ({ line, pattern }, e) => line.startsWith('#') && matchesInside(pattern, e) },
];

/** Why --exclude-from may refuse a list. */
const REFUSALS = {
  'leading white space': ({ line }) => /^([-+] )?[ \t]/.test(line),
  'a rule of --filter, or a negation': ({ line }) => /^(!.|P |-! |-_|exclude )/.test(line),
  'no pattern': ({ line, pattern }) => pattern === '/' || pattern === '' || /^[-+] \s*$/.test(line),
  '"./" or "//"': ({ line, pattern }) => pattern.startsWith('./') || line.includes('//'),
  'a backslash': ({ line }) => line.includes('\\'),
  'an invalid bracket expression': ({ pattern }) => /\[(!\])?[^\]]*(\/|$)|\[\[\./.test(pattern),
  'the name of the folder and of its subfolder': ({ pattern }, c) => /^\/?site\//.test(pattern) && c.leaves.includes('site/.env'),
};

const OPTION_REFUSALS = { 'a rule that is no exclusion': ({ line }) => /^(!|\+ |P |-! |-_|exclude )/.test(line.trim()) };

function explain(classes, c, option, leaf, isLeftOut) {
  const rules = rulesOf(c.text);
  return classes.find(({ only = option, less = false, when }) => only === option && rules.some((r) =>
    (r.isInclude && option === '--exclude-from') === (less === isLeftOut) &&
    entriesOf(c, leaf).some((e) => (e.isFolder || !r.needsFolder) && when(r, e, rules))))?.name;
}

// ---- the programs -------------------------------------------------------------

/** The leaves that rsync sends, or deletes, or undefined if it refuses the list. */
async function runRsync(c, list, empty) {
  const paths = c.isReceiver ? ['--delete', `${empty}/`, `${c.parent}/site/`] : [`${c.parent}/site/`, join(empty, 'copy')];
  const done = await promisify(execFile)('rsync', ['-rn', '--out-format=%n', `--exclude-from=${list}`, ...paths]).catch(() => undefined);
  return done && new Set(done.stdout.split('\n').map((line) => line.replace(/^deleting /, '')));
}

/** { affected: the leaves that the client sends or deletes, or undefined if it refuses the list; err } */
async function runFirn(c, option, list, ticket) {
  const rules = `${option}=${option === '--exclude' ? c.text : list}`;
  const args = c.isReceiver ? ['get', '-q', '--delete', '--dry-run', ticket, '-o', c.target, rules] : ['send', '--json', c.source, rules];
  const { code: exit, out, err } = await node.cli(args, { cwd: c.cwd, env: { PWD: c.cwd } });
  if (exit === code.usage) return { err };
  if (exit === code.notFound && /nothing is left to send/.test(err)) return { affected: new Set(), err };
  assert.equal(exit, code.ok, err);
  const paths = c.isReceiver ? out.split('\n').filter((line) => line.startsWith('delete\t')).map((line) => line.slice(7).replaceAll('\\\\', '\\'))
    : (await node.api('GET', `/collections/${JSON.parse(out).hash}`)).items.map((item) => item.path);
  return { affected: new Set(paths.map((path) => path.slice('site/'.length)).flatMap((path) => [path, `${path}/`])), err };
}

test(`each difference from rsync has a class (SEED=${SEED}, LISTS=${LISTS})`,
  { skip: lacking('rsync') }, async (t) => {
    const [folders, empty, work] = [makeFolders(t), tempDir(t), writeFiles(tempDir(t), { 'site/new': '' })];
    const ticket = await node.output(['send', '-q', 'site'], { cwd: work });
    const [next, list] = [random(SEED), join(work, 'rules')];
    const [counts, faults] = [{}, []];

    function judge(c, option, now, theirs) {
      const found = new Set();
      const fault = (what) => faults.push(`${what}: ${option} ${JSON.stringify(c.text)}, in ${c.cwd}, ` +
        `${c.isReceiver ? `get -o ${c.target}` : `send ${c.source}`}`);
      const account = (from, name, what) => name ? found.add(`${from}, ${option}: ${name}`) : fault(`${what}, unlike ${from}`);
      const rules = rulesOf(c.text);

      const names = (r, leaf) => entriesOf(c, leaf).some((e) => (e.isFolder || !r.needsFolder) && (matchesFull(r, e) ||
        (r.pattern.includes('/**') && (matchesInside(r.pattern, e) || matches(r.pattern, `/site${e.inner}`)))));

      if (/does not apply to/.test(now.err)) {
        const isMeant = rules.some((r) => r.pattern.startsWith('.') || c.leaves.some((leaf) => names(r, leaf)));
        account('rsync', isMeant && !now.affected && 'refuses a rule that is not applied', 'refused a harmless rule');
        return found;
      }
      if (!now.affected) {
        const refusals = option === '--exclude' ? OPTION_REFUSALS : REFUSALS;
        const [reason] = Object.entries(refusals).find(([, when]) => rules.some((r) => when(r, c))) ?? [];
        account('rsync', reason && `refuses ${reason}`, 'refused');
        return found;
      }
      if (!theirs) account('rsync', option === '--exclude' && rules.some((r) => r.line === '- ') && 'a sign alone is a name', 'accepted');
      for (const leaf of c.leaves) {
        const isLeftOut = !now.affected.has(leaf);
        const what = `${leaf} is ${isLeftOut ? 'left out' : 'affected'}`;
        if (theirs?.has(leaf) === isLeftOut) account('rsync', explain(FROM_RSYNC, c, option, leaf, isLeftOut), what);
      }

      // A lone rule that matches the real path of a file excludes something, unless it is general and would exclude all.
      const isGeneral = ({ pattern }) => !pattern.startsWith('/') && matches(pattern, `${c.parent}/site/\x01`);
      if (rules.length === 1 && /^(- )?[^-+#;!\s]/.test(rules[0].line) && !rules[0].needsFolder && !isGeneral(rules[0]) &&
          c.leaves.every((leaf) => now.affected.has(leaf)) && FILES.some((file) => matches(rules[0].pattern, `${c.parent}/site/${file}`))) {
        fault('ignored without an error');
      }
      return found;
    }

    for (let i = 0; i < LISTS; i++) {
      const generated = generateCase(next, folders);
      writeFileSync(list, generated.text);
      const results = await Promise.all([false, true].map(async (isReceiver) => {
        const c = { ...generated, isReceiver };
        const theirs = runRsync(c, list, empty);
        return Promise.all(OPTIONS.map(async (option) =>
          [...judge(c, option, await runFirn(c, option, list, ticket), await theirs)]));
      }));
      for (const name of new Set(results.flat(2))) counts[name] = (counts[name] ?? 0) + 1;
    }
    for (const [name, count] of Object.entries(counts).sort()) t.diagnostic(`${count} lists differ from ${name}`);
    assert.equal(faults.slice(0, 40).join('\n'), '');
    for (const option of OPTIONS) assert.ok(counts[`rsync, ${option}: ${FROM_RSYNC[0].name}`] > 0, `${option} applies no such full path`);
  });

// ---- Git ----------------------------------------------------------------------

const GIT_NAMES = ['a', 'a', 'b', 'b', 'ab', 'site', '.env', 'x.key', 'c d', 'e ', '#a', '!a', '- a', '; a', 'a\\b', '[a', 'a]', '*', 'ä'];
const GIT_PARTS = ['*', '*', '**', '**', '***', '?', '??', '*.key', '**.key', '*b**', '.*', '[ab]', '[!a]*', '[^a]', '[a-c]*', '[b-a]', '[a-]*',
  '[]a]*', '[[:alpha:]]?', '[[:nope:]]', '[[:a]*', '[[.a.]]', '[a/b]', '[\\!#]a', '\\a', '\\*', '\\[a', 'a\\\\b', 'e\\ ', 'a\\', '.', ''];

function generateGitTree(next, pick, depth = 0) {
  const names = new Set(Array.from({ length: 7 - depth }, () => pick(GIT_NAMES)));
  return [...names].flatMap((name) => depth < 3 && next() < 0.45 ? generateGitTree(next, pick, depth + 1).map((path) => `${name}/${path}`) : [name]);
}

function generateGitList(next, pick, files) {
  const rule = () => {
    if (next() < 0.05) return pick(['', '  ', '# a', '!', '/', '*', '!*/']);
    const parts = pick(files).split('/').slice(pick([0, 0, 1, -1])).slice(0, pick([1, 2, 4])).map((name) => next() < 0.4 ? pick(GIT_PARTS) : name);
    return pick(['', '', '', '!', '!', '\\']) + pick(['', '', '', '/', '/', '**/']) + parts.join('/') + pick(['', '', '', '', '', '/', '/', '/**', '//']) +
      pick(['', '', '', '', '', '', '  ', '\t']);
  };
  const end = pick(['\n', '\n', '\r\n']);
  return pick(['', '', '', '\ufeff']) + Array.from({ length: pick([2, 4, 8]) }, rule).join(end) + pick([end, '']);
}

test(`a .gitignore file selects the files that Git does (SEED=${SEED}, LISTS=${LISTS})`, { skip: lacking('git') }, async (t) => {
  const next = random(SEED);
  const pick = (list) => list[Math.floor(next() * list.length)];
  const work = writeFiles(tempDir(t), { 'site/new': '' });
  const ticket = await node.output(['send', '-q', 'site'], { cwd: work });
  const env = { PATH: process.env.PATH, GIT_DIR: join(work, 'git'), GIT_CONFIG_NOSYSTEM: '1' };
  const git = async (args, cwd) => (await promisify(execFile)('git', args, { cwd, env })).stdout;
  let [parent, files, selective] = [undefined, undefined, 0];
  await git(['init', '-q'], work);

  for (let i = 0; i < LISTS; i++) {
    if (i % 10 === 0) {
      files = generateGitTree(next, pick);
      parent = writeFiles(tempDir(t), Object.fromEntries(files.map((path) => [`site/${path}`, ''])));
    }
    const texts = Array.from({ length: pick([1, 1, 2]) }, () => generateGitList(next, pick, files));
    const options = texts.map((text, n) => {
      writeFileSync(join(work, `${n}.gitignore`), text);
      return `--exclude-from=${work}/${n}.gitignore`;
    });
    const [cwd, source] = pick([[parent, 'site'], [join(parent, 'site'), '.']]);
    const [listed, hash, plan] = await Promise.all([git(['--work-tree=.', 'ls-files', '-z', '--others', ...options], join(parent, 'site')),
      node.output(['add', '-q', source, ...options], { cwd }),
      node.succeed(['get', '-q', '--delete', '--dry-run', '--exclude=/new', ticket, ...options], { cwd: parent })]);
    const expected = listed.split('\0').filter(Boolean).sort();
    const stored = (await node.api('GET', `/collections/${hash}?limit=1000`)).items.map((item) => item.path);
    const deleted = plan.out.split('\n').map((line) => line.slice('delete\t'.length).replaceAll('\\\\', '\\'));
    const among = (paths) => files.filter((file) => paths.includes(`site/${file}`)).sort();
    assert.deepEqual(among(stored), expected, `add with ${JSON.stringify(texts)}`);
    assert.deepEqual(among(deleted), expected, `get --delete with ${JSON.stringify(texts)}`);
    selective += expected.length > 0 && expected.length < files.length;
  }
  assert.ok(selective > LISTS / 3, `only ${selective} lists select a part of the files`);
});

// The interface of the latest release still works for programs: REST, commands with their output and exit codes,
// settings, metrics and firn.h. RECORD=1 writes its offer.json and metrics.txt, with its programs in $FIRND and $FIRN.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { formCluster, startNodes } from './lib/cluster.mjs';
import { commandProblems, interfaceProblems, outputProblems, settingProblems }
  from './lib/compat.mjs';
import { Firnd } from './lib/firnd.mjs';
import { commands, outputs, refusedSettings, settings } from './lib/offer.mjs';
import { LATEST, releasedFile } from './lib/released.mjs';
import { Scope, tempDir } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

/** This version removes these names on purpose. The changelog or the upgrade guide must name each of them. */
const REMOVED = {
  options: ['--name'], // of firn rm
  settings: ['cluster.max_feature_level'],
  // Problem codes and other values of responses, which can no longer occur.
  values: ['cluster_level', 'doc_removes_keys', 'old_version', 'older_nodes', 'peer', 'too_old', 'too_old_for_stages'],
};

const CHANGED = [
  // /files has become the cluster's list. The items of 0.9.0 need here=true, and those of one hash are below /blobs.
  ...['versions', 'name'].map((name) => `GET /api/v1/files: query parameter ${name} is gone`),
  'GET /api/v1/files: answer 200.items[] may now be any type',
  ...['hash', 'name', 'kind', 'format', 'size', 'files', 'held_bytes', 'allocated_bytes', 'state', 'cached', 'listed', 'current', 'tags',
    'added', 'content', 'image', 'shared_until', 'part_of', 'holders', 'missing']
    .map((name) => `GET /api/v1/files: answer 200.items[].${name} is gone`),
  'GET /api/v1/files: answer 200.not_current is gone',
  ...['', '/holds', '/entries'].map((rest) => `GET /api/v1/files/{hash}${rest} is gone`),
  // The list of files replaces the search for the newest version of a name.
  ...['tags/{name}/content', 'tags/{name}/content/{path}', 'images/{name}/{version}/content'].flatMap((path) =>
    ['State', 'Age', 'Replaces'].map((name) => `GET /api/v1/${path}: the header X-Firn-Name-${name} of 307 is gone`)),
  ...['newest', 'owner'].map((name) => `GET /api/v1/resolve: query parameter ${name} is gone`),
  'GET /api/v1/resolve: answer 200.newest is gone',
  // The default stays a week wherever the share of a document expired in 0.9.0.
  'POST /api/v1/docs/{doc}/share: body.expires_s is undefined when left out, not 604800',
  // A new cluster still gets that name. With `if_needed`, an omitted name accepts any cluster.
  'POST /api/v1/cluster: body.name is undefined when left out, not "firn"',
  // With a date, `curl -z` keeps an old value after a newer one has arrived late.
  ...[200, 206].map((status) => `GET /api/v1/docs/{doc}/entries/{key}: the header Last-Modified of ${status} is gone`),
];

const readReleased = (name) => readFileSync(releasedFile(LATEST, name), 'utf8');

async function offerOfToday() {
  const scope = new Scope();
  try {
    const [node, other] = await Promise.all([
      Firnd.start(scope), Firnd.start(scope)]);
    const { body } = await node.call('GET', '/openapi.json');
    return {
      commands: await commands(), settings: await settings(),
      outputs: await outputs(node, other, tempDir(scope)), openapi: body,
    };
  } finally {
    await scope.close();
  }
}

let today;
before(async () => {
  today = await offerOfToday();
  if (!process.env.RECORD) return;
  const parts = Object.entries(today).map(([name, part]) =>
    `${JSON.stringify(name)}:${JSON.stringify(part)}`);
  writeFileSync(releasedFile(LATEST, 'offer.json'), `{${parts.join(',\n')}}\n`);
});

const none = (problems) => assert.equal(problems.join('\n'), '');

const was = () => JSON.parse(readReleased('offer.json'));

test('the changelog or the upgrade guide names each removal', () => {
  const text = ['CHANGELOG.md', 'docs/upgrade.md'].map((page) => readFileSync(new URL(`../../${page}`, import.meta.url))).join();
  none(Object.values(REMOVED).flat().filter((name) => !text.includes(`\`${name}\``)));
});

test('requests and responses', () => {
  const problems = interfaceProblems(was().openapi, today.openapi);
  const lostValue = (problem) => /: answer .* lost the value (\S+)$/.exec(problem)?.[1];
  const [lost, changed] = [problems.filter(lostValue), problems.filter((problem) => !lostValue(problem))];
  assert.deepEqual(new Set(lost.map(lostValue)), new Set(REMOVED.values));
  assert.deepEqual(new Set(changed), new Set(CHANGED));
});

test('commands and options', () =>
  assert.deepEqual(commandProblems(was().commands, today.commands), REMOVED.options.map((name) => `firn rm ${name} is gone`)));

test('output and exit codes', () => none(outputProblems(was().outputs, today.outputs)));

test('settings', async () => {
  const released = was().settings;
  assert.deepEqual(settingProblems(released, today.settings), REMOVED.settings.map((name) => `the setting ${name} is gone`));
  for (const name of REMOVED.settings) delete released[name];
  none(await refusedSettings(released));
});

test('metrics', async (t) => {
  const [node, other] = await startNodes(t, ['atlas', 'birch'], { args: ['--store.quota=1GiB'] });
  await formCluster([node, other]);
  await until('the nodes are connected', () => node.isConnectedTo(other.id));
  await until('the keys can be written', async () => await node.metric('firn_keys_ready') === 1);
  const text = String((await node.call('GET', '/metrics')).body);
  const names = [...text.matchAll(/^# TYPE (\S+) /gm)].map(([, name]) => name).sort();
  if (process.env.RECORD) writeFileSync(releasedFile(LATEST, 'metrics.txt'), `${names.join('\n')}\n`);
  none(readReleased('metrics.txt').trim().split('\n').filter((name) => !names.includes(name)));
});

const HEADER = fileURLToPath(new URL('../../lib/firn.h', import.meta.url));
const withoutComments = (header) =>
  readFileSync(header, 'utf8').replace(/\/\*.*?\*\//gs, '');

/** The functions and callback types of a header, each on one line. */
const prototypes = (header) =>
  withoutComments(header).match(/^(FIRN_API|typedef) [^;]*;/gm)
    .map((text) => text.replace(/\s+/g, ' ').replaceAll('( ', '('));

/** C expressions for the constants of a header, and for the layout of its structs. */
function layoutExpressions(header) {
  const text = withoutComments(header);
  const constants = text.match(/\bFIRN_(?!API\b)[A-Z_]+/g);
  const structs = [...text.matchAll(/^(struct \w+) \{(.*?)\};/gms)];
  return [...new Set(constants), ...structs.flatMap(([, type, body]) => [
    `sizeof(${type})`,
    ...[...body.matchAll(/(\w+)(?:\[\w+\])?;/g)].map(([, field]) => field)
      .filter((field) => field !== 'reserved').flatMap((field) =>
        [`offsetof(${type}, ${field})`, `sizeof(((${type} *)0)->${field})`]),
  ])];
}

function evaluate(expressions, header, dir) {
  const lines = expressions.map((e) => `printf("${e} = %ld\\n", (long)(${e}));`);
  execFileSync('cc', ['-include', header, '-o', join(dir, 'print'), '-xc', '-'],
    { input: `#include <stdio.h>\nint main(void) {\n${lines.join('\n')}\n}\n` });
  return execFileSync(join(dir, 'print'), { encoding: 'utf8' });
}

test('firn.h', (t) => {
  const released = releasedFile(LATEST, 'firn.h');
  const current = prototypes(HEADER);
  none(prototypes(released).filter((text) => !current.includes(text)));
  const expressions = layoutExpressions(released);
  assert.ok(expressions.includes('offsetof(struct firn_error, text)'));
  const dir = tempDir(t);
  assert.equal(evaluate(expressions, HEADER, dir), evaluate(expressions, released, dir));
});

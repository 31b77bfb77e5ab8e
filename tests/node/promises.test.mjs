// Interfaces of released versions still work for programs: REST, commands with their
// output and exit codes, settings, metrics and firn.h. tests/released/VERSION lists them.
// RECORD=VERSION writes its offer.json, with the programs of that version in $FIRND and $FIRN.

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
import { releasedFile, versionsWith } from './lib/released.mjs';
import { Scope, tempDir } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

const file = (version) => releasedFile(version, 'offer.json');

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
  writeFileSync(file(process.env.RECORD), `{${parts.join(',\n')}}\n`);
});

const none = (problems) => assert.equal(problems.join('\n'), '');

for (const version of versionsWith('offer.json')) {
  const was = () => JSON.parse(readFileSync(file(version), 'utf8'));

  test(`requests and answers of ${version}`, () =>
    none(interfaceProblems(was().openapi, today.openapi)));
  test(`commands and options of ${version}`, () =>
    none(commandProblems(was().commands, today.commands)));
  test(`output and exit codes of ${version}`, () =>
    none(outputProblems(was().outputs, today.outputs)));
  test(`settings of ${version}`, async () => {
    none(settingProblems(was().settings, today.settings));
    none(await refusedSettings(was().settings));
  });
}

test('metrics of the released versions', async (t) => {
  const [node, other] = await startNodes(t, ['atlas', 'birch'], { args: ['--store.quota=1GiB'] });
  await formCluster([node, other]);
  await until('the nodes are connected', () => node.isConnectedTo(other.id));
  await until('the keys can be written', async () => await node.metric('firn_keys_ready') === 1);
  const text = String((await node.call('GET', '/metrics')).body);
  none(versionsWith('metrics.txt').flatMap((version) =>
    readFileSync(releasedFile(version, 'metrics.txt'), 'utf8').trim().split('\n')
      .filter((name) => !text.includes(`# TYPE ${name} `)).map((name) => `${version}: ${name}`)));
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

for (const version of versionsWith('firn.h')) {
  test(`firn.h of ${version}`, (t) => {
    const released = releasedFile(version, 'firn.h');
    const current = prototypes(HEADER);
    none(prototypes(released).filter((text) => !current.includes(text)));
    const expressions = layoutExpressions(released);
    assert.ok(expressions.includes('offsetof(struct firn_error, text)'));
    const dir = tempDir(t);
    assert.equal(evaluate(expressions, HEADER, dir), evaluate(expressions, released, dir));
  });
}

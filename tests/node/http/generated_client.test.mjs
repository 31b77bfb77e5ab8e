// Stock tools can use the OpenAPI document: parsers of YAML 1.1 read it correctly, and generated
// TypeScript clients pass a strict type check and run tutorial.mts and release.mts.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { parseDocument, visit } from 'yaml';

import { startNode } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { openapi } from '../lib/operations.mjs';
import { clusterId, newPublisher } from '../lib/signing.mjs';
import { project } from '../lib/typescript.mjs';
import { until } from '../lib/wait.mjs';

const local = (path) => fileURLToPath(new URL(path, import.meta.url));

test('openapi.yaml equals /openapi.json also in YAML 1.1, which PyYAML implements', async (t) => {
  const document = parseDocument(readFileSync(local('../../../openapi/openapi.yaml'), 'utf8'),
    { version: '1.1' });
  const unquoted = [];
  visit(document, {
    // Inside {…}, a comma begins a new key, and PyYAML rejects a question mark.
    Pair(_, { key, value }) {
      if (value === null || (value.type === 'PLAIN' && value.source === '')) unquoted.push(key.source);
    },
    Scalar(_, { type, source }, parents) {
      if (type === 'PLAIN' && source.includes('?') && parents.some(({ flow }) => flow)) unquoted.push(source);
    },
  });
  assert.deepEqual([...document.errors, ...unquoted], []);
  const node = await Firnd.start(t);
  assert.deepEqual(document.toJS(), (await node.call('GET', '/openapi.json')).body);
});

test('an integer that can exceed 32 bits has the format int64', () => {
  function* narrow(schema, where) {
    if (schema === null || typeof schema !== 'object') return;
    const largest = schema.maximum ?? schema.const ?? Math.max(...schema.enum ?? [Infinity]);
    if ([schema.type].flat().includes('integer') && schema.format !== 'int64' && largest >= 2 ** 31) yield where;
    for (const [key, value] of Object.entries(schema)) yield* narrow(value, `${where} ${key}`);
  }
  assert.deepEqual([...narrow(openapi(), 'Add `format: int64` or a maximum to')], []);
});

test('a generated TypeScript client runs the tutorial', async (t) => {
  const names = ['birch', 'cedar', 'atlas'];
  const started = await Promise.all(names.map((name) =>
    startNode(t, { discovery: ['exchange'], name })));

  const { run, compile } = project(t, local('tutorial.mts'));
  // The same options as in docs/reference/rest.md.
  await run('openapi-typescript', started[0].url('/openapi.json'), '--default-non-nullable=false',
    '-o', 'firn.d.ts');
  const { tutorial } = await compile();
  const nodes = Object.fromEntries(started.map((node, i) =>
    [names[i], { url: node.url(''), stop: () => node.stop() }]));
  await tutorial({ nodes, until, equal: assert.deepEqual });
});

// Debian 12 has Node.js 18.
const isNodeTooOld = process.versions.node.localeCompare('20.19', 'en', { numeric: true }) < 0;

test('a client from hey-api uploads bytes and does a release',
  { skip: isNodeTooOld && 'needs Node.js 20.19' || lacking('b3sum') }, async (t) => {
  const { createClient } = await import('@hey-api/openapi-ts');
  // The client cannot compute the hash of a folder, so only images need a signature.
  const publisher = newPublisher(t);
  const { admin, consumers: [host] } = await Deployment.start(t,
    { consumers: ['hazel'], args: [`--trust.publishers=${publisher.entry('image:*')}`] });
  const cluster = await clusterId(admin);

  const { dir, compile } = project(t, local('release.mts'));
  // Generating only the operations in use saves most of the time.
  const source = readFileSync(local('release.mts'), 'utf8');
  const input = openapi();
  input.paths = Object.fromEntries(Object.entries(input.paths).filter(([, item]) =>
    Object.values(item).some(({ operationId }) => source.includes(`firn.${operationId}(`))));
  await createClient({ input, output: { path: join(dir, 'firn'), module: { extension: '.js' } },
    // The same plugins as in docs/reference/rest.md.
    plugins: [{ name: '@hey-api/typescript', definitions: 'Firn{{name}}' }, '@hey-api/sdk'],
    logs: { level: 'silent', file: false } });

  const { release } = await compile();
  await release({ hub: admin.url(''), fetch: admin.fetchUrl, host: host.url(''), equal: assert.deepEqual,
    sign: (fields) => publisher.sign({ cluster, ...fields }),
    hashOf: async (blob) => execFileSync('b3sum', ['--no-names'], { input: Buffer.from(await blob.arrayBuffer()) }).toString().trim(),
    tar: new Blob([configHelpers(t).tarOf({ 'app.conf': 'port 80' }).body]) });
});

// A node with a long history, and a second member that shares its documents.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { join } from 'node:path';

import { formCluster, startNode, untilLinked, untilVoters } from '../node/lib/cluster.mjs';
import { tarOfFolder } from '../node/lib/configs.mjs';
import { batchOf } from '../node/lib/content.mjs';
import { writeMany } from '../node/lib/kv.mjs';
import { removeDir, scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { command, note } from './runs.mjs';

/** @import { Firnd } from '../node/lib/firnd.mjs' */
/** @import { Scope } from '../node/lib/scope.mjs' */
/** @typedef {Record<string, string>} Ids  the hashes and ids that requests can name */
/** @typedef {(pair: { node: Firnd, peer: Firnd, scope: Scope }, count: number) => Promise<Ids | void>} Step */

const WRITERS = 16;
const FOLDER_FILES = 5000;
const IMAGE_NAMES = 10;
const FIRST_PORT = 18_400;
const agent = new Agent({ keepAlive: true, timeout: 1000 });

/**
 * A write that must succeed. fetch() would need more CPU time than the node.
 * @type {(node: Firnd, method: string, path: string, body: string | Buffer | object) => Promise<any>}
 */
export async function write(node, method, path, body) {
  const isJson = body.constructor === Object;
  const sent = request(node.url(`/api/v1${path}`), { method, agent, headers: isJson ? { 'content-type': 'application/json' } : {} });
  const [response] = await once(sent.end(isJson ? JSON.stringify(body) : body), 'response');
  const text = Buffer.concat(await response.toArray()).toString();
  assert.ok(response.statusCode < 300, `${method} ${path}: ${text}`);
  return text && JSON.parse(text);
}

/** Returns the result for 0. @type {<T>(count: number, make: (i: number) => Promise<T>) => Promise<T>} */
export async function repeat(count, make) {
  const first = await make(0);
  let next = 1;
  await Promise.all(Array.from({ length: WRITERS }, async () => {
    while (next < count) await make(next++);
  }));
  return first;
}

/** A tenth of the files have a tag, and a hundredth a share. @type {Step} */
const addFiles = ({ node }, count) => repeat(count, async (i) => {
  const { hash } = await write(node, 'POST', `/blobs?name=file${i}${i % 10 ? '' : `&tag=tag${i}`}`, randomBytes(20 + i % 200));
  if (i % 100 === 0) await node.ticket(hash);
  return { blob: hash };
});

/** Each version changes one file. @type {Step} */
async function addFolderVersions({ node }, count) {
  const hashes = [];
  let folder;
  while (hashes.length < FOLDER_FILES) {
    const batch = batchOf(Array.from({ length: 1000 }, () => randomBytes(50)));
    hashes.push(...(await write(node, 'POST', '/blob-batch?keep=cache', batch)).hashes);
  }
  for (let i = 0; i < count; i++) {
    hashes[0] = (await write(node, 'POST', '/blobs?keep=cache', randomBytes(50))).hash;
    folder = await write(node, 'POST', '/collections?name=site&tag=site', { entries: hashes.map((hash, n) => ({ path: `site/f${n}`, hash })) });
  }
  return { folder: folder.hash, child: hashes[1] };
}

/** @type {Step} */
const addDocuments = ({ node, peer }, count) => repeat(count, async (i) => {
  await write(node, 'POST', '/docs', { name: `doc${i}` });
  await write(node, 'PUT', `/docs/doc${i}/entries/key`, `value ${i}`);
  const { ticket } = await write(node, 'POST', `/docs/doc${i}/share`, { mode: 'write' });
  await write(peer, 'POST', '/docs/join', { ticket });
});

/** @type {Step} */
async function addEntries({ node }, count) {
  await write(node, 'POST', '/docs', { name: 'large' });
  await write(node, 'POST', '/docs/large/entries', Array.from({ length: count }, (_, i) => `{"key":"key${i}","value":"${i}"}\n`).join(''));
  return { author: (await node.api('GET', '/docs/large/entries?limit=1')).items[0].author };
}

/** @type {Step} */
async function addKeys({ node }, count) {
  await writeMany(node, 'key', count);
}

/** @type {Step} */
async function addImageVersions({ node }, count) {
  const { hash } = await repeat(count, (i) => write(node, 'PUT', `/images/app${i % IMAGE_NAMES}/${i}`, randomBytes(100)));
  for (let i = 0; i < IMAGE_NAMES; i++) await write(node, 'PUT', `/images/app${i}/stable`, { version: String(i) });
  await write(node, 'PUT', '/images/app0/stable/rollout', { where: { role: 'host' } });
  await write(node, 'PUT', '/images/app0/0/placement', { replicas: 2 });
  return { image: hash };
}

/** As many configurations as the first one has revisions. @type {Step} */
async function addConfigurations({ node, scope }, count) {
  const dir = tempDir(scope);
  for (let i = 1; i < 2 * count; i++) {
    writeFileSync(join(dir, 'app.conf'), String(i));
    await write(node, 'PUT', `/configs/conf${i < count ? i : 0}?wait=0`, tarOfFolder(dir));
  }
  await write(node, 'POST', '/configs/conf0/followers', { path: '/etc/app' });
  return { configFile: (await node.api('GET', '/configs/conf0/content')).items[0].hash };
}

/** All wait for the first one, which takes an hour. A tenth as many have completed. @type {Step} */
async function addTransfers({ node, peer }, count) {
  const local = await node.addBytes(randomBytes(100));
  await repeat(count / 10, () => write(node, 'POST', '/transfers', { hash: local.hash }));
  const { hash } = await peer.addBytes(randomBytes(2 ** 24));
  const { id } = await node.startTransfer({ hash, peers: [peer.peer], max_bps: 4096 });
  await repeat(count - 1, () => write(node, 'POST', '/transfers', { hash: randomBytes(32).toString('hex'), peers: [peer.peer] }));
  return { transfer: id };
}

/** The contents of a node of the usual size. @type {[what: string, count: number, step: Step][]} */
const HISTORY = [
  ['configurations', 10, addConfigurations],
  ['image versions', 1000, addImageVersions],
  ['folder versions', 10, addFolderVersions],
  ['named files', 10_000, addFiles],
  ['entries', 10_000, addEntries],
  ['keys', 5000, addKeys],
  ['documents', 100, addDocuments],
  ['transfers', 1000, addTransfers],
];

/**
 * The ports are fixed, because transfers and documents store the peer's address.
 * @type {(scope: Scope, dir: string, scale: number) => Promise<{ node: Firnd, peer: Firnd }>}
 */
async function startPair(scope, dir, scale) {
  const start = (name, i, ...args) => startNode(scope,
    { name, args, dir: join(dir, name), listen: `127.0.0.1:${FIRST_PORT + 2 * scale + i}`, cli: { client: process.env.FIRN } });
  const peer = await start('peer', 1, '--node.labels=role=host,site=b');
  return { peer, node: await start('node', 0, '--node.labels=site=a', '--transfers.max_concurrent=1') };
}

/** @type {(dir: string, scale: number) => Promise<Ids>} */
const age = (dir, scale) => scoped(async (scope) => {
  removeDir(dir); // of an interrupted run
  mkdirSync(dir, { recursive: true });
  const { node, peer } = await startPair(scope, dir, scale);
  const ids = { node: node.id, peer: peer.id };
  await formCluster([node, peer]);
  await untilVoters([node, peer], 1);
  for (const [what, count, step] of HISTORY) {
    const start = performance.now();
    Object.assign(ids, await step({ node, peer, scope }, count * scale));
    note(`${count * scale} ${what}: ${((performance.now() - start) / 1000).toFixed(1)} s`);
  }
  return ids;
});

/**
 * Starts a copy of a node with `scale` times the usual data. The original is in `cache`, and is created if it is missing.
 * @type {(scope: Scope, cache: string, scale: number) => Promise<{ node: Firnd, ids: Ids }>}
 */
export async function startAged(scope, cache, scale) {
  const [original, copy] = [join(cache, `aged-${scale}`), tempDir(scope)];
  const idsFile = join(original, 'ids.json');
  if (!existsSync(idsFile)) writeFileSync(idsFile, JSON.stringify(await age(original, scale)));
  await command('cp', '-a', `${original}/.`, copy);
  const ids = JSON.parse(readFileSync(idsFile, 'utf8'));
  const { node, peer } = await startPair(scope, copy, scale);
  await untilLinked(node, peer);
  await untilVoters([node, peer], 1);
  await until('the slow transfer blocks the queue', async () => (await node.transfer(ids.transfer)).state === 'running');
  // Some checks run only while a version has too few replicas.
  await write(node, 'PUT', '/images/app1/1/placement', { replicas: 3 });
  return { node, ids };
}

/**
 * Changes each kind of data, so that a cached result cannot hide a scan.
 * @type {(node: Firnd) => Promise<void>}
 */
export async function changeEverything(node) {
  const name = `new${randomBytes(6).toString('hex')}`;
  const { hash } = await write(node, 'POST', `/blobs?name=${name}&tag=newest`, name);
  await write(node, 'POST', '/collections?tag=newest-folder', { entries: [{ path: name, hash }] });
  await write(node, 'PUT', '/docs/large/entries/newest', name);
  await write(node, 'PUT', '/cluster/kv/newest', name);
  await write(node, 'PATCH', '/images/app0/0', { description: name });
}

/** The running transfer comes last, so that no other one starts. @type {(node: Firnd) => Promise<void>} */
export async function pauseTransfers(node) {
  for (const state of ['queued', 'running']) {
    for (let next = ''; next !== null;) {
      const page = await node.api('GET', `/transfers?state=${state}&limit=1000`);
      await repeat(page.items.length, (i) => write(node, 'PATCH', `/transfers/${page.items[i].id}`, { state: 'paused' }));
      ({ next } = page);
    }
  }
}

// Calls each image operation of openapi.yaml with valid and invalid input on a running
// daemon: every response must match the description.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { Contract } from '../lib/contract.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { patchOf } from '../lib/patch.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const IMAGES = '/api/v1/images';
const IMAGE = `${IMAGES}/debian/12.4`;
const NOWHERE = '0'.repeat(64);

const contract = new Contract();
const scope = fileScope();
let node;

const { expect, refused } = contract.calls(() => node);
const bytes = (body) => ({ body, headers: { 'content-type': 'application/octet-stream' } });

before(async () => {
  node = await Firnd.start(scope, { args: ['--import.allowed_hosts=localhost'] });
});

test('images: add, list, get, change, delete', async () => {
  const body = pattern(40_000);
  const made = await expect(201, 'putImage', `${IMAGE}?os=linux&labels=a=b`, bytes(body));
  await expect(200, 'putImage', IMAGE, bytes(body));
  await expect(200, 'putImageDisk', `${IMAGE}/disk`, bytes(body));
  await refused(409, 'image_exists', 'putImageDisk', `${IMAGE}/disk`, bytes(pattern(1)));
  await refused(409, 'image_exists', 'putImage', IMAGE, bytes(pattern(1)));
  await refused(422, 'image_refused', 'putImage', `${IMAGES}/debian/x?format=iso`, bytes(body));
  await refused(400, 'invalid_request', 'putImage', `${IMAGES}/a%20b/1`, bytes(body));
  for (const query of ['format=exe', 'labels=a', `os=${'x'.repeat(65)}`, 'x=1']) {
    await refused(400, 'invalid_request', 'putImage', `${IMAGE}?${query}`, bytes(body));
  }

  const { hash } = made.body;
  await expect(201, 'putImage', `${IMAGES}/debian/12.5`,
    { json: { hash, description: 'the same', labels: { x: 'y' } } });
  await refused(404, 'blob_not_found', 'putImage', `${IMAGES}/debian/1`, { json: { hash: NOWHERE } });
  await expect(201, 'putImage', `${IMAGES}/debian/stable`, { json: { version: '12.4' } });
  await refused(404, 'image_not_found', 'putImage', `${IMAGES}/debian/old`, { json: { version: '1' } });
  await refused(409, 'image_word_taken', 'putImage', `${IMAGES}/debian/latest`, { json: { hash } });
  for (const json of [{}, { hash, version: '1' }, { hash: 1 }, { version: 'a/b' }, { hash, x: 1 }]) {
    await refused(400, 'invalid_request', 'putImage', `${IMAGES}/debian/y`, { json });
  }

  const page = await expect(200, 'listImages', `${IMAGES}?limit=1`);
  const rest = await expect(200, 'listImages', `${IMAGES}?cursor=${page.body.next}`);
  assert.deepEqual([...page.body.items, ...rest.body.items].map((i) => i.version), ['12.4', '12.5']);
  for (const query of ['format=x', 'limit=0', 'cursor=:', 'x=1']) {
    await refused(400, 'invalid_request', 'listImages', `${IMAGES}?${query}`);
  }
  await expect(200, 'getImage', `${IMAGES}/debian/latest`);
  await refused(404, 'image_not_found', 'getImage', `${IMAGES}/debian/3`);
  await refused(400, 'invalid_request', 'getImage', `${IMAGES}/debian/%C3%A9`);

  const changed = await expect(200, 'patchImage', IMAGE,
    { json: { os: null, labels: { a: null, c: 'd' } } });
  assert.deepEqual([changed.body.os, changed.body.labels], [undefined, { c: 'd' }]);
  for (const json of [{ os: 1 }, { labels: [] }, { labels: { 'a=b': 'c' } }, { hash }]) {
    await refused(400, 'invalid_request', 'patchImage', IMAGE, { json });
  }
  await refused(404, 'image_not_found', 'patchImage', `${IMAGES}/debian/3`, { json: {} });

  await refused(400, 'invalid_hash', 'deleteImage', `${IMAGE}?hash=x`);
  await refused(404, 'image_not_found', 'deleteImage', `${IMAGE}?hash=${NOWHERE}`);
  await expect(204, 'deleteImage', `${IMAGES}/debian/stable`);
  await expect(204, 'deleteImage', `${IMAGES}/debian/12.5`);
  await refused(404, 'image_not_found', 'deleteImage', `${IMAGES}/debian/12.5`);
});

test('images: JSON that is sent as a form does not become a disk', async () => {
  const form = (body) => ({ body, headers: { 'content-type': 'application/x-www-form-urlencoded' } });
  for (const body of [`{"hash":"${NOWHERE}"}`, ' {"version": "12.4"}\n', '{"name":"x"}']) {
    await refused(415, 'unsupported_media_type', 'putImage', `${IMAGES}/debian/13`, form(body));
  }
  assert.equal((await expect(200, 'getImage', `${IMAGES}/debian/latest`)).body.version, '12.4');
  const files = [form(pattern(40_000)), form('{"hash"'), bytes('{"version":"1"}')];
  for (const [i, file] of files.entries()) await expect(201, 'putImage', `${IMAGES}/file/${i}`, file);
});

test('images: disk and placement', async () => {
  await expect(200, 'getImageDisk', `${IMAGE}/disk`);
  await expect(206, 'getImageDisk', `${IMAGE}/disk`, { headers: { range: 'bytes=0-9' } });
  await refused(416, 'range_not_satisfiable', 'getImageDisk', `${IMAGE}/disk`,
    { headers: { range: 'bytes=99999-' } });
  await refused(409, 'image_changes', 'getImageDisk', `${IMAGES}/debian/latest/disk`);
  await refused(404, 'image_not_found', 'getImageDisk', `${IMAGES}/debian/3/disk`);
  await refused(400, 'invalid_request', 'getImageDisk', `${IMAGE}/disk?timeout=x`);
  const { body: { hash } } = await expect(200, 'getImage', IMAGE);
  await expect(200, 'getImageDisk', `${IMAGE}/disk?hash=${hash}`);
  await refused(404, 'image_not_found', 'getImageDisk', `${IMAGE}/disk?hash=${NOWHERE}`);
  await refused(400, 'invalid_hash', 'getImageDisk', `${IMAGE}/disk?hash=x`);
  await expect(307, 'getImageContent', `${IMAGE}/content`, { redirect: 'manual' });
  await refused(404, 'image_not_found', 'getImageContent', `${IMAGE}-none/content`);
  const { body: signed } = await expect(200, 'getImageStatement', `${IMAGE}/statement?hash=${hash}`);
  assert.ok(signed.statement.endsWith(`hash: ${hash}\nsize: ${signed.size}\nformat: ${signed.format}\n`));
  await refused(400, 'invalid_hash', 'getImageStatement', `${IMAGE}/statement`);
  await refused(404, 'blob_not_found', 'getImageStatement', `${IMAGE}/statement?hash=${NOWHERE}`);
  const zeros = await expect(200, 'getImageZeros', `${IMAGE}/zeros?hash=${hash}&offset=5`);
  assert.deepEqual(zeros.body, { zeros: [], end: 2 ** 30 });
  await expect(200, 'getImageZeros', `${IMAGE}/zeros?hash=${hash}&offset=999999999999999`);
  await refused(400, 'invalid_request', 'getImageZeros', `${IMAGE}/zeros?hash=${hash}&offset=-1`);
  await refused(400, 'invalid_hash', 'getImageZeros', `${IMAGE}/zeros`);
  await refused(404, 'image_not_found', 'getImageZeros', `${IMAGE}/zeros?hash=${NOWHERE}`);
  const patch = `${IMAGES}/web/1/patch?parent=debian:12.4&parent_hash=`;
  await expect(201, 'deriveImage', patch + hash, patchOf([['C', 1], ['Z', 1]]));
  await refused(404, 'image_not_found', 'deriveImage', patch + NOWHERE, patchOf([['C', 1]]));
  await refused(415, 'unsupported_media_type', 'deriveImage', patch + hash, bytes('x'));
  await until('the node is a reader', async () =>
    (await expect(200, 'getImage', IMAGE)).body.readers[0]?.node === node.id);

  const placement = `${IMAGE}/placement`;
  const none = await expect(200, 'getImagePlacement', placement);
  assert.equal(none.body.replicas, null);
  const set = await expect(200, 'putImagePlacement', placement,
    { json: { replicas: 3, where: { site: 'berlin' }, spread: 'rack' } });
  assert.deepEqual([set.body.replicas, set.body.where, set.body.spread],
    [3, { site: 'berlin' }, 'rack']);
  await expect(200, 'putImagePlacement', `${placement}?later=true`, { json: { replicas: 'all' } });
  await refused(400, 'invalid_request', 'putImagePlacement', `${placement}?later=x`, { json: { replicas: 1 } });
  for (const json of [{}, { replicas: 0 }, { replicas: 'some' }, { replicas: 1, where: [] },
    { replicas: 1, where: { a: 1 } }, { replicas: 1, spread: 1 }, { replicas: 1, x: 1 }]) {
    await refused(400, 'invalid_request', 'putImagePlacement', placement, { json });
  }
  const nowhere = `${IMAGES}/debian/3/placement`;
  await refused(404, 'image_not_found', 'putImagePlacement', nowhere, { json: { replicas: 1 } });
  await refused(404, 'image_not_found', 'getImagePlacement', nowhere);
  await refused(400, 'invalid_request', 'getImagePlacement', `${placement}?x`);
  await expect(204, 'deleteImagePlacement', `${placement}?later=true`);
  await refused(404, 'image_not_found', 'deleteImagePlacement', nowhere);
});

test('images: handles, placement by usage, and old versions', async () => {
  const { body: { hash } } = await expect(200, 'getImage', IMAGE);
  const open = `${IMAGE}/open?hash=${hash}&client=one`;
  await expect(204, 'openImage', open);
  assert.deepEqual((await expect(200, 'getImage', IMAGE)).body.in_use.map((it) => [it.node, it.open]),
    [[node.id, true]]);
  await expect(204, 'closeImage', open);
  await refused(404, 'image_not_found', 'openImage', `${IMAGE}/open?hash=${NOWHERE}&client=one`);
  for (const id of ['openImage', 'closeImage']) {
    await refused(400, 'invalid_hash', id, `${IMAGE}/open?client=one`);
    for (const client of ['', '&client=', `&client=${'x'.repeat(65)}`])
      await refused(400, 'invalid_request', id, `${IMAGE}/open?hash=${hash}${client}`);
  }

  const placement = `${IMAGE}/placement`;
  const { body } = await expect(200, 'putImagePlacement', placement, { json: { replicas: 'auto' } });
  assert.deepEqual([body.replicas, body.auto],
    ['auto', { minimum: 2, unused_after_s: 604800, where: {}, spread: null }]);
  for (const json of [{ replicas: 'auto', minimum: 0 }, { replicas: 'auto', unused_after_s: -1 },
    { replicas: 2, minimum: 1 }])
    await refused(400, 'invalid_request', 'putImagePlacement', placement, { json });
  await refused(400, 'invalid_request', 'deleteImagePlacement', `${placement}?auto=x`);
  await expect(204, 'deleteImagePlacement', `${placement}?auto=true`);
  assert.equal((await expect(200, 'getImagePlacement', placement)).body.auto, null);

  await expect(200, 'getImageHistory', '/api/v1/image-history/debian');
  await refused(404, 'image_not_found', 'getImageHistory', '/api/v1/image-history/debia');
  await refused(400, 'invalid_request', 'getImageHistory', '/api/v1/image-history/-');

  await expect(200, 'deleteOldImages', `${IMAGES}/debian?keep_last=1&dry_run=true`);
  await refused(404, 'image_not_found', 'deleteOldImages', `${IMAGES}/debia?keep_last=1`);
  for (const query of ['', 'keep_last=0', 'keep_last=-1', 'keep_last=1x', `keep_last=${2 ** 64 + 4096}`,
    'keep_last=1&dry_run=x'])
    await refused(400, 'invalid_request', 'deleteOldImages', `${IMAGES}/debian?${query}`);
});

test('images: overlays', async () => {
  const overlays = '/api/v1/overlays';
  await expect(201, 'putImage', `${IMAGES}/base/1`, bytes(pattern(10)));
  const json = { name: 'base', version: 'latest', path: '/vms/web.qcow2' };
  const { body } = await expect(200, 'registerOverlay', overlays, { json });
  assert.deepEqual([body.version, body.node, body.visible], ['1', node.id, false]);
  assert.deepEqual((await expect(200, 'getImage', `${IMAGES}/base/1`)).body.overlays, [body]);
  assert.deepEqual((await expect(200, 'listOverlays', `${overlays}?path=${json.path}`)).body.items, [body]);
  await refused(400, 'invalid_request', 'listOverlays', `${overlays}?limit=0`);
  for (const wrong of [{ path: 'web' }, { path: '/a\nb' }, { path: '/a'.repeat(512) }, { name: 'a/b' }, { version: null }])
    await refused(400, 'invalid_request', 'registerOverlay', overlays, { json: { ...json, ...wrong } });
  await refused(404, 'image_not_found', 'registerOverlay', overlays, { json: { ...json, version: '1', hash: NOWHERE } });
  await expect(204, 'unregisterOverlay', `${overlays}/${body.id}`);
  await refused(404, 'overlay_not_found', 'unregisterOverlay', `${overlays}/${body.id}`);
  await expect(204, 'deleteImage', `${IMAGES}/base/1?force=true`);
});

test('images: the drain of a member', async () => {
  const drain = `/api/v1/cluster/members/${node.id}/drain`;
  const started = await expect(200, 'startDrain', drain);
  assert.deepEqual([started.body.state, started.body.items[0].state], ['blocked', 'no_node']);
  await expect(204, 'endDrain', drain);
  await expect(204, 'endDrain', drain);
  const { body } = await expect(200, 'getDrain', drain);
  assert.deepEqual([body.state, body.at_risk], ['none', body.images]);
  for (const operation of ['getDrain', 'startDrain', 'endDrain']) {
    for (const id of ['x', `58${'66'.repeat(31)}`]) {
      await refused(404, 'cluster_not_found', operation, `/api/v1/cluster/members/${id}/drain`);
    }
  }
});

test('images: import', async () => {
  const url = node.url('/version').replace('127.0.0.1', 'localhost');
  const path = `${IMAGES}/debian/13/import`;
  await refused(404, 'transfer_not_found', 'getImageImport', path);
  const { body: { id } } = await expect(202, 'importImage', path, { json: { url, replicas: 'auto', os: 'linux' } });
  for (const query of ['', `?id=${id}`]) assert.equal((await expect(200, 'getImageImport', path + query)).body.id, id);
  await refused(404, 'transfer_not_found', 'getImageImport', `${IMAGES}/debian/14/import?id=${id}`);
  await refused(400, 'invalid_request', 'getImageImport', `${path}?id=x`);
  await refused(409, 'image_word_taken', 'importImage', `${IMAGES}/debian/latest/import`, { json: { url } });
  await refused(400, 'invalid_request', 'importImage', `${IMAGES}/a%20b/1/import`, { json: { url } });
  for (const json of [{ replicas: 0 }, { format: 'exe' }, { labels: 1 }, { tag: 'a' }]) {
    await refused(400, 'invalid_request', 'importImage', path, { json: { url, ...json } });
  }
});

test('channels: roll back', async () => {
  const rollback = '/api/v1/images/os/stable/rollback';
  await node.addImage('os:1');
  await refused(404, 'image_not_found', 'rollBackChannel', rollback, { json: { from: '1' } });
  await node.api('PUT', '/images/os/stable', { json: { version: '1' } });
  await refused(409, 'no_previous_version', 'getChannelRollback', rollback);
  await node.addImage('os:2');
  await node.api('PUT', '/images/os/stable', { json: { version: '2' } });
  assert.equal((await expect(200, 'getChannelRollback', `${rollback}?from=2`)).body.previous.version, '1');
  await refused(400, 'invalid_request', 'rollBackChannel', rollback, { json: { from: 'a b' } });
  assert.equal((await expect(200, 'rollBackChannel', rollback, { json: { from: '2' } })).body.version, '1');
  await refused(409, 'channel_moved', 'getChannelRollback', `${rollback}?from=2`);
  assert.equal((await expect(200, 'getChannelRollback', rollback)).body.warnings[0].code, 'rolled_back');
});

test('every operation was called with good and with bad input', () => {
  assert.deepEqual(contract.missing((tags) => tags.includes('images')), { good: [], bad: [] });
});

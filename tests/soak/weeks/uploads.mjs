// Resumable uploads to one tag. Each is begun in a week's work, and finished after its fault.

import assert from 'node:assert/strict';

import { HttpError } from '../../node/lib/firnd.mjs';
import { bytesOf, digest } from './content.mjs';
import { pick } from './site.mjs';

const SIZE = 400_000;

async function tus(node, method, path, headers, body) {
  const response = await node.call(method, `/api/v1/${path}`, { body, headers: {
    'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream', ...headers } });
  if (response.status >= 300) throw new HttpError(`${node.name}: ${method} ${path}`, response);
  return response.headers;
}

export class Uploads {
  #upload; // { node, path, bytes, sent }

  constructor(scope, site, random) {
    Object.assign(this, { site, random });
  }

  async work() {
    const [node, bytes] = [pick(this.random, this.site.hosts), bytesOf(this.random, SIZE)];
    const sent = 1 + Math.floor(this.random() * (SIZE - 1));
    await this.site.job(async () => {
      const path = (await tus(node, 'POST', 'uploads?tag=dump', { 'upload-length': `${SIZE}` })).get('location');
      await tus(node, 'PATCH', path, { 'upload-offset': '0' }, bytes.subarray(0, sent));
      this.#upload = { node, path, bytes, sent };
    });
  }

  async check() {
    const { node, path, bytes, sent } = this.#upload;
    assert.equal((await tus(node, 'HEAD', path)).get('upload-offset'), `${sent}`, 'acknowledged bytes');
    await tus(node, 'PATCH', path, { 'upload-offset': `${sent}` }, bytes.subarray(sent));
    const reader = pick(this.random, this.site.hosts);
    assert.equal(digest(await reader.api('GET', '/tags/dump/content?fetch=peers')), digest(bytes),
      `dump on ${reader.name}, uploaded to ${node.name}`);
    this.site.count('uploads');
  }
}

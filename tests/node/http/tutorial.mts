// The steps of docs/tutorial.md, with a client that is generated from /openapi.json. The test
// generated_client.test.mjs writes firn.d.ts, compiles this file, and runs it.

import createClient from 'openapi-fetch';

import type { components, paths } from './firn.js';

type Schemas = components['schemas'];

export interface Setup {
  nodes: Record<'birch' | 'cedar' | 'atlas', { url: string; stop(): Promise<unknown> }>;
  until<T>(what: string, check: () => Promise<T>): Promise<NonNullable<T>>;
  equal<T>(actual: T, expected: T): void;
}

/** The data of a successful response. */
async function ok<T>(call: Promise<{ data?: T; error?: Schemas['Problem']; response: Response }>) {
  const { data, error, response } = await call;
  if (!response.ok) throw new Error(`${response.url}: ${error?.code}: ${error?.detail}`);
  return data as T;
}

/** The options that send a body unchanged; the default is JSON. */
const raw = (body: string) =>
  ({ body, bodySerializer: () => body, headers: { 'content-type': 'application/octet-stream' } });

export async function tutorial({ nodes, until, equal }: Setup) {
  // 1. Start three nodes
  const birch = createClient<paths>({ baseUrl: nodes.birch.url });
  const cedar = createClient<paths>({ baseUrl: nodes.cedar.url });
  const atlas = createClient<paths>({ baseUrl: nodes.atlas.url });
  equal((await ok(cedar.GET('/api/v1/node'))).name, 'cedar');

  // 2. Form a cluster
  await ok(birch.POST('/api/v1/cluster', { body: {} }));
  for (const client of [cedar, atlas]) {
    const { code } = await ok(birch.POST('/api/v1/cluster/invitations', { body: {} }));
    await ok(client.POST('/api/v1/cluster/join', { body: { code } }));
  }
  for (const client of [birch, cedar, atlas]) {
    await until('all three nodes are connected and vote', async () => {
      const { members, keys } = await ok(client.GET('/api/v1/cluster'));
      return members.filter((member) => member.self || member.connected).length === 3 &&
        keys.state === 'ready' && keys.voters.length === 3;
    });
  }

  // 3. Distribute a file, and a folder
  async function download(what: string) {
    const file = await until(`cedar finds ${what}`, async () =>
      (await cedar.GET('/api/v1/files/{name}', { params: { path: { name: what }, query: { format: 'entry' } } })).data);
    if (typeof file !== 'object' || !('writer' in file)) throw new Error(`${what} has no entry`);
    const { hash } = file;
    const format = file.kind === 'folder' ? 'hash_seq' : 'raw';
    const { id } = await ok(cedar.POST('/api/v1/transfers', { body: { hash, format } }));
    await until(`cedar has ${what}`, async () =>
      (await ok(cedar.GET('/api/v1/transfers/{id}', { params: { path: { id } } }))).state === 'completed');
    return hash;
  }
  const report = 'report\n'.repeat(10_000);
  await ok(birch.POST('/api/v1/blobs', { params: { query: { name: 'report.bin' } }, ...raw(report) }));
  equal(await ok(cedar.GET('/api/v1/blobs/{hash}',
    { params: { path: { hash: await download('report.bin') } }, parseAs: 'text' })), report);

  const june = await ok(birch.POST('/api/v1/blobs', { params: { query: { keep: 'cache' } }, ...raw('June') }));
  await ok(birch.POST('/api/v1/collections', {
    params: { query: { name: 'reports' } },
    body: { entries: [{ path: 'reports/june.bin', hash: june.hash }] },
  }));
  equal(await ok(cedar.GET('/api/v1/collections/{hash}/{path}',
    { params: { path: { hash: await download('reports'), path: 'reports/june.bin' } }, parseAs: 'text' })), 'June');
  const files = await ok(birch.GET('/api/v1/files', { params: { query: { here: true, q: 'report', holders: true } } }));
  equal(files.items.map(({ name }) => name).sort(), ['report.bin', 'reports']);

  // 4. Replicate an image
  const disk = 'disk\n'.repeat(10_000);
  const params = { path: { name: 'base', version: '1.0' } };
  const { hash } = await ok(birch.PUT('/api/v1/images/{name}/{version}', { params, ...raw(disk) }));
  await ok(birch.PUT('/api/v1/images/{name}/{version}/placement', { params, body: { replicas: 3 } }));
  for (const client of [cedar, atlas]) {
    await until('the node has a replica', async () =>
      (await client.GET('/api/v1/blobs/{hash}/status', { params: { path: { hash } } })).data?.state === 'complete');
  }

  // 5. Set a key, and read it on atlas: directly, and through birch
  const key = { path: { key: 'app/release' } };
  await ok(birch.PUT('/api/v1/cluster/kv/{key}', { params: key, ...raw('base:1.0') }));
  equal(await ok(atlas.GET('/api/v1/cluster/kv/{key}', { params: key, parseAs: 'text' })), 'base:1.0');
  const { token } = await ok(birch.POST('/api/v1/tokens', { body: { name: 'script', scopes: ['operator'] } }));
  equal(await ok(birch.GET('/api/v1/nodes/{node}/{path}', {
    params: { path: { node: 'atlas', path: 'api/v1/cluster/kv/app/release' } },
    headers: { authorization: `Bearer ${token}` },
    parseAs: 'text',
  })), 'base:1.0');

  // 6. Stop a node
  await nodes.birch.stop();
  equal(await ok(cedar.GET('/api/v1/images/{name}/{version}/disk', { params, parseAs: 'text' })), disk);
  await until('the remaining nodes accept a write', async () =>
    (await atlas.PUT('/api/v1/cluster/kv/{key}', { params: key, ...raw('base:1.1') })).response.ok);
  equal(await ok(cedar.GET('/api/v1/cluster/kv/{key}', { params: key, parseAs: 'text' })), 'base:1.1');

  // @ts-expect-error The types are not vacuous: they reject what the node rejects.
  const { error } = await cedar.PUT('/api/v1/tags/{name}', { params: { path: { name: 'x' } }, body: { hash: 1 } });
  equal(error?.code, 'invalid_request');
}

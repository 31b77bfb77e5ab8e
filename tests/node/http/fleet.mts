// The job of docs/fleet.md, with a client that is generated from /openapi.json. The test fleet.test.mjs
// writes firn.d.ts, compiles this file, and runs it.

import createClient from 'openapi-fetch';

import type { components, paths } from './firn.js';

type Schemas = components['schemas'];
type Send = (request: Request) => Promise<Response>;

export interface Setup {
  /** Sends a request to the Unix socket of a node. */
  local(name: string): Send;
  /** Sends a request over TLS, and trusts the certificates of all full members. */
  remote: Send;
  /** Two disks, and the archive of a configuration. */
  disks: [Blob, Blob];
  tar: Blob;
  showProgress(version: string, percent: number): void;
}

const [MEMBERS, HOSTS] = [['atlas', 'birch', 'cedar'], ['hazel', 'ivy']];
const ATTEMPTS = 60;
const wait = 20; // seconds

/** The data of a successful response. */
async function ok<T>(call: Promise<{ data?: T; error?: Schemas['Problem']; response: Response }>) {
  const { data, error, response } = await call;
  if (!response.ok) throw Object.assign(new Error(`${response.url}: ${error?.code}: ${error?.detail}`), { problem: error });
  return data as T;
}

/** The options that send a file unchanged; the default is JSON. */
const raw = (file: Blob) =>
  ({ body: '', bodySerializer: () => file, headers: { 'content-type': 'application/octet-stream' } });

/** Sends each request to one member after another, until it gets a final response. */
function withFailover(urls: string[], send: Send): Send {
  let current = 0;
  return async (request) => {
    const { pathname, search } = new URL(request.url);
    const { method, headers } = request;
    const body = method === 'GET' ? undefined : await request.arrayBuffer();
    headers.set('Idempotency-Key', crypto.randomUUID());
    for (let attempt = 1; ; attempt++) {
      try {
        const response = await send(new Request(urls[current] + pathname + search, { method, headers, body }));
        if (response.ok || attempt === ATTEMPTS || !(await response.clone().json() as Schemas['Problem']).retryable) return response;
      } catch (error) {
        if (attempt === ATTEMPTS) throw error;
      }
      current = (current + 1) % urls.length;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  };
}

/** The data of each server-sent event, until the stream ends or breaks. */
async function* eventsOf(stream: ReadableStream<Uint8Array>) {
  const [reader, decoder] = [stream.getReader(), new TextDecoder()];
  for (let text = ''; ;) {
    const { value } = await reader.read().catch(() => ({ value: undefined }));
    if (!value) return;
    const lines = (text + decoder.decode(value, { stream: true })).split('\n');
    text = lines.pop() ?? '';
    for (const line of lines) if (line.startsWith('data: ')) yield JSON.parse(line.slice(6)) as Schemas['Rollout'];
  }
}

export async function runFleet({ local, remote, disks, tar, showProgress }: Setup) {
  const on = (name: string) => createClient<paths>({ baseUrl: 'http://localhost', fetch: withFailover(['http://localhost'], local(name)) });

  // 1. Form the cluster
  const atlas = on('atlas');
  await ok(atlas.POST('/api/v1/cluster', { body: { name: 'office', if_needed: true } }));
  const member = await ok(atlas.POST('/api/v1/cluster/invitations', { body: { reusable: true, expires_s: 600 } }));
  for (const name of MEMBERS.slice(1)) await ok(on(name).POST('/api/v1/cluster/join', { body: { code: member.code } }));
  await ok(atlas.PUT('/api/v1/users/{name}',
    { params: { path: { name: 'admin' } }, body: { password: 'choose a long password', role: 'admin', cluster: true } }));
  const { token } = await ok(atlas.POST('/api/v1/tokens', { body: { name: 'fleet', scopes: ['admin'], cluster: true, if_needed: true } }));
  const urls: string[] = [];
  for (const name of MEMBERS) urls.push((await ok(on(name).PUT('/api/v1/remote', { body: { cluster: true } }))).urls[0]);
  const api = createClient<paths>({ baseUrl: urls[0], fetch: withFailover(urls, remote), headers: { authorization: `Bearer ${token}` } });

  // 2. Add hosts
  const host = await ok(api.POST('/api/v1/cluster/invitations', { body: { consumer: true, reusable: true } }));
  for (const name of HOSTS) await ok(on(name).POST('/api/v1/cluster/join', { body: { code: host.code } }));

  // 3. Release an image
  const path = { name: 'web', channel: 'stable' };
  const untilDelivered = (version?: string) =>
    ok(api.GET('/api/v1/images/{name}/{channel}/rollout', { params: { path, query: { version, wait } } }));
  await ok(api.PUT('/api/v1/images/{name}/{channel}/rollout', { params: { path }, body: { where: { role: 'hv' } } }));
  for (const [i, disk] of disks.entries()) {
    const version = `${i + 1}`;
    const image = { name: 'web', version };
    await ok(api.PUT('/api/v1/images/{name}/{version}/disk', { params: { path: image }, ...raw(disk) }));
    await ok(api.GET('/api/v1/images/{name}/{version}/placement', { params: { path: image, query: { wait } } }));
    await ok(api.PATCH('/api/v1/images/{name}/{channel}/rollout', { params: { path }, body: { preload: version } }));
    const stream = await ok(api.GET('/api/v1/images/{name}/{channel}/rollout/events', { params: { path, query: { version } }, parseAs: 'stream' }));
    for await (const { percent = 0 } of eventsOf(stream!)) showProgress(version, percent);
    await untilDelivered(version);
    await ok(api.PUT('/api/v1/images/{name}/{version}', { params: { path: { name: 'web', version: 'stable' } }, body: { version } }));
    await untilDelivered(version);
  }

  // 4. Roll it back
  const restored = await ok(api.POST('/api/v1/images/{name}/{channel}/rollback', { params: { path }, body: { from: '2' } }));
  await untilDelivered(restored.version);

  // 5. Publish a configuration
  // Only a request for the statement gets text.
  const { revision } = await ok(api.PUT('/api/v1/configs/{name}', { params: { path: { name: 'nginx' } }, ...raw(tar) })) as Schemas['Configuration'];
  await ok(api.GET('/api/v1/configs/{name}/rollout', { params: { path: { name: 'nginx' }, query: { revision, wait } } }));

  // 6. Retire a host
  const { id } = (await ok(api.GET('/api/v1/nodes'))).items.find(({ name }) => name === 'ivy')!;
  await ok(api.PUT('/api/v1/cluster/members/{id}/drain', { params: { path: { id }, query: { wait } } }));
  await ok(api.DELETE('/api/v1/cluster/members/{id}', { params: { path: { id }, query: { drained: true } } }))
    .catch((error) => { if (!error.problem?.removed) throw error; });
  return untilDelivered();
}

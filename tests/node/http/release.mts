// A release, with a client that @hey-api/openapi-ts generates from the OpenAPI document. The test
// generated_client.test.mjs writes the folder firn, compiles this file, and runs it.

import * as firn from './firn/index.js';

export interface Setup {
  /** The URL of a full member. */
  hub: string;
  /** Sends a request to that member, with a token. */
  fetch: typeof fetch;
  /** Returns the signature of a statement. */
  sign(fields: Record<string, string | number>): string;
  hashOf(content: Blob): Promise<string>;
  /** The URL of a consumer with the label role=hv. */
  host: string;
  /** An archive of the file app.conf. */
  tar: Blob;
  equal<T>(actual: T, expected: T): void;
}

export async function release({ hub, fetch, sign, hashOf, host, tar, equal }: Setup) {
  const onHub = { baseUrl: hub, fetch, throwOnError: true } as const;
  const onHost = { baseUrl: host, throwOnError: true } as const;
  const [name, channel] = ['base', 'stable'];
  // These bytes are not UTF-8, so any conversion to text would change them.
  const diskOf = (version: string) => new Blob([version, new Uint8Array(50_000).fill(0xff)]);
  let counter = 0;
  async function promote(version: string) {
    const move = { version, counter: ++counter };
    const signature = sign({ kind: 'channel', name, channel, hash: await hashOf(diskOf(version)), ...move });
    return firn.putImage({ ...onHub, path: { name, version: channel }, body: { ...move, signature } });
  }

  // 1. Upload two versions, and deliver the channel to the hypervisors
  for (const version of ['1', '2']) {
    const body = diskOf(version);
    const signature = sign({ kind: 'image', name, version, hash: await hashOf(body), size: body.size, format: 'raw' });
    const base64url = btoa(signature).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
    await firn.putImageDisk({ ...onHub, path: { name, version }, query: { os: 'linux', signature_b64: base64url }, body });
  }
  await promote('1');
  await firn.putImageRollout({ ...onHub, path: { name, channel }, body: { where: { role: 'hv' } } });

  // 2. Release version 2, and then return to version 1
  for (const version of ['2', '1']) {
    const { data: { hash } } = await promote(version);
    await firn.getImageRollout({ ...onHub, path: { name, channel }, query: { hash, wait: 60 } });
    equal((await firn.getBlobStatus({ ...onHost, path: { hash } })).data.state, 'complete');
    const { data: disk } = await firn.getImageDisk({ ...onHost, path: { name, version } });
    equal(await disk.arrayBuffer(), await diskOf(version).arrayBuffer());
  }

  // 3. Publish a configuration, and wait until the host knows it
  await firn.publishConfiguration({ ...onHub, path: { name: 'app' }, body: tar });
  equal((await firn.getConfiguration({ ...onHost, path: { name: 'app' }, query: { wait: 60 } })).data.revision, 1);

  // 4. Record the release in a document
  const { data: { id: doc } } = await firn.createDoc({ ...onHub, body: { name: 'releases' } });
  await firn.writeDocEntries({ ...onHub, path: { doc }, body: new Blob(['{"key":"base","value":"1"}\n']) });
  equal(await (await firn.getDocValue({ ...onHub, path: { doc, key: name }, parseAs: 'blob' })).data.text(), '1');
}

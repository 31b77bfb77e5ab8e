// Publisher keys, statements and minisign signatures, written independently of the product's code.

import { createHash, createPrivateKey, randomBytes, sign } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { tempDir } from './scope.mjs';

const PKCS8_ED25519 = Buffer.from('302e020100300506032b657004220420', 'hex'); // precedes the seed

/** An Ed25519 key. Node.js 20 can deadlock in the export of a key from generateKeyPairSync(). */
export const newPrivateKey = (seed = randomBytes(32)) =>
  createPrivateKey({ key: Buffer.concat([PKCS8_ED25519, seed]), format: 'der', type: 'pkcs8' });

const FIELDS = {
  image: ['version', 'hash', 'size', 'format'],
  channel: ['channel', 'version', 'hash', 'counter', 'expires'],
  config: ['hash', 'file', 'mode', 'counter', 'expires'],
};

/** The text of a statement. `file` is a boolean, `mode` a string such as "0755"; `expires` is optional. */
export function statement(fields) {
  const values = { ...fields, file: fields.file ? 'yes' : 'no', expires: fields.expires ?? 'never' };
  const lines = ['cluster', 'kind', 'name', ...FIELDS[fields.kind]].map((name) => `${name}: ${values[name]}\n`);
  return `firn statement 1\n${lines.join('')}`;
}

/** The `cluster` of the statements that a node accepts. */
export const clusterId = async (node) => (await node.api('GET', '/trust')).cluster;

/** The node's current refusals, as "KIND NAME" or "KIND NAME:PART", sorted. */
export const refusals = async (node) => (await node.api('GET', '/trust')).refusals
  .map((r) => `${r.kind} ${[r.name, r.version ?? r.channel].filter(Boolean).join(':')}`).sort();

const base64 = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part))).toString('base64');

/**
 * A new publisher: `file` is its secret key for --sign, `text` the content of that file, `key` its
 * public key, and `id` its key id. `entry(...patterns)` is a value for trust.publishers, and
 * `sign(fields)` signs a statement, or any string.
 */
export function newPublisher(scope, label = 'ci') {
  const privateKey = newPrivateKey();
  const { d, x } = privateKey.export({ format: 'jwk' });
  const [seed, publicBytes] = [d, x].map((value) => Buffer.from(value, 'base64url'));
  const idBytes = randomBytes(8);
  const key = base64('Ed', idBytes, publicBytes);
  const secret = base64('Ed\0\0B2', Buffer.alloc(48), idBytes, seed, publicBytes, Buffer.alloc(32));
  const text = `untrusted comment: test key\n${secret}\n`;
  const file = join(tempDir(scope), `${label}.key`);
  writeFileSync(file, text, { mode: 0o600 });
  return {
    label, file, text, key,
    id: Buffer.from(idBytes).reverse().toString('hex').toUpperCase(),
    entry: (...patterns) => `${label} ${key} ${patterns.join(' ') || '*'}`,
    sign(fields) {
      const message = typeof fields === 'string' ? fields : statement(fields);
      const first = sign(null, createHash('blake2b512').update(message).digest(), privateKey);
      const second = sign(null, Buffer.concat([first, Buffer.from('test')]), privateKey);
      return `untrusted comment: test\n${base64('ED', idBytes, first)}\ntrusted comment: test\n${base64(second)}\n`;
    },
  };
}

// Keys and values of documents as text for people. Both are any bytes: the REST
// interface has `key` for a key that is text, and `key_b64` for any other key.
import { duration, numberText, size, visible } from './format.js';

/** @typedef {Rest.DocKeyName} Key */

/**
 * `bytes` are the first of the value's `total` bytes, and none if the node has not fetched it. `version` is the
 * ETag, and `ttl` the time to live in seconds.
 * @typedef {{ bytes: Uint8Array, total: number, version: string, ttl?: number | null }} Value
 */

/**
 * The consistent keys, or the keys of one document. `read` gives null for an absent key, and may give `known` if
 * that is current. `condition` holds request headers.
 * @typedef {object} Store
 * @property {(key: Key, known?: Value | null) => Promise<Value | null>} read
 * @property {(key: Key, body: File | Uint8Array, condition: Record<string, string>, ttl?: string) => Promise<unknown>} put
 * @property {(key: Key, condition: Record<string, string>) => Promise<unknown>} remove
 */

// ---- keys -------------------------------------------------------------------

/** @type {(bytes: Iterable<number>) => string} */
export function toBase64(bytes) {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
}

/** @type {(text: string) => Uint8Array<ArrayBuffer>} */
export const fromBase64 = (text) => Uint8Array.from(
  atob(text.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));

/** @type {(entry: Key) => string} */
export const keyBase64 = ({ key, key_b64: encoded }) =>
  encoded ?? toBase64(new TextEncoder().encode(key));

/** @type {(byte: number) => string} */
const escaped = (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte)
  : `\\x${byte.toString(16).toUpperCase().padStart(2, '0')}`);

/** @type {(entry: Key) => string} */
export const keyText = ({ key, key_b64: encoded }) =>
  (encoded == null ? visible(key)
    : [...fromBase64(encoded)].map(escaped).join('')) || '(the empty key)';

/** @type {(a: Key, b: Key) => boolean} */
export const isSameKey = (a, b) => keyBase64(a) === keyBase64(b);

/**
 * The folders directly below `prefix`, with the number of keys in each. A folder
 * is the part of a key up to and including a "/", as in names of files.
 * @type {(entries: Key[], prefix: string) => [string, number][]}
 */
export function foldersOf(entries, prefix) {
  const folders = new Map();
  for (const { key } of entries) {
    const end = key?.indexOf('/', prefix.length) ?? -1;
    if (key == null || end < 0) continue;
    const folder = key.slice(0, end + 1);
    folders.set(folder, (folders.get(folder) ?? 0) + 1);
  }
  return [...folders];
}

/**
 * The folders above a key, outermost first: '', 'a/', 'a/b/' for "a/b/c".
 * @type {(prefix: string) => string[]}
 */
export const foldersAbove = (prefix) => ['', ...[...prefix.matchAll(/\//g)]
  .map((at) => prefix.slice(0, at.index + 1))];

// ---- values -----------------------------------------------------------------

/**
 * The text that the bytes are, or null.
 * @type {(bytes: Uint8Array) => string | null}
 */
export function textOf(bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

/** @type {(ttl: number | null | undefined) => string} */
export const expiryText = (ttl) => (ttl ? `Expires ${duration(ttl)} after its latest write or renewal.` : '');

/** A value as a conflict shows it. Values that have no text differ by their versions. @param {Value} value */
export const describeValue = ({ bytes, total, version, ttl }) => [
  total ? (total === bytes.length && textOf(bytes)) || `${size(total)} of data, version ${version}` : '(empty)',
  expiryText(ttl)].filter(Boolean).join('\n');

/**
 * visible() for text of several lines: line ends and tabs stay.
 * @type {(text: string) => string}
 */
export const readable = (text) =>
  text.split(/([\n\t])/).map((part, i) => (i % 2 ? part : visible(part))).join('');

const tokens = /"(?:[^"\\]+|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * JSON with one member a line; null when the text is no JSON object or array.
 * Tokens are copied, not parsed and printed: a number keeps all of its digits.
 * @type {(text: string) => string | null}
 */
export function indented(text) {
  try {
    if (!/^\s*[{[]/.test(text) || !JSON.parse(text)) return null;
  } catch {
    return null;
  }
  let depth = 0;
  let before = '';
  const line = () => `\n${'  '.repeat(depth)}`;
  return (text.match(tokens) ?? []).map((token) => {
    const last = before;
    before = token;
    if (token === '{' || token === '[') {
      const start = last === '{' || last === '[' ? line() : '';
      depth++;
      return start + token;
    }
    if (token === '}' || token === ']') {
      depth--;
      return last === '{' || last === '[' ? token : line() + token;
    }
    if (token === ',') return `,${line()}`;
    if (token === ':') return ': ';
    return last === '{' || last === '[' ? line() + token : token;
  }).join('');
}

/** @type {(byte: number) => string} */
const printable = (byte) =>
  (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.');

/**
 * A hex dump: 16 bytes a line with their offset and their printable characters.
 * @type {(bytes: Uint8Array) => string}
 */
export function hexLines(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = [...bytes.subarray(at, at + 16)];
    const hex = row.map((b) => b.toString(16).padStart(2, '0')).join(' ');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex.padEnd(47)}  ${
      row.map(printable).join('')}`);
  }
  return lines.join('\n');
}

/** If the node has not counted the keys, its entries are an upper bound. @param {Rest.Doc} doc */
export function totalsOf(doc) {
  const bound = doc.keys === null ? 'at most ' : '';
  return { keys: bound + numberText(doc.keys ?? doc.entries), size: bound + size(doc.value_bytes ?? doc.bytes) };
}

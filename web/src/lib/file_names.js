// The names of files and the paths in folders are bytes, which need not be UTF-8. The dashboard keeps
// them as byte strings, which have one character for each byte.
import { visible } from './format.js';

/** @type {(text: string) => string} */
export const utf8Of = (text) => Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');

/** The bytes of a field that the node gives as text, or else in base64. @type {(text?: string | null, base64?: string) => string} */
export const bytesOf = (text, base64) => (base64 ? atob(base64.replaceAll('-', '+').replaceAll('_', '/')) : utf8Of(text ?? ''));

/** @type {(file: { name: string, name_b64?: string }) => string} */
export const nameBytes = (file) => bytesOf(file.name, file.name_b64);

/** Bytes that are not UTF-8 become U+FFFD. @type {(bytes: string) => string} */
export const textOf = (bytes) =>
  new TextDecoder('utf-8', { ignoreBOM: true }).decode(Uint8Array.from(bytes, (c) => c.charCodeAt(0)));

/** @type {(bytes: string) => string} */
export const labelOf = (bytes) => visible(textOf(bytes));

/** For a segment or a parameter of a URL. @type {(bytes: string) => string} */
export const encodeBytes = (bytes) =>
  bytes.replace(/[^\w.~-]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);

/** As encodeBytes(), but slashes stay. @type {(bytes: string) => string} */
export const encodePath = (bytes) => encodeBytes(bytes).replaceAll('%2F', '/');

/** A "%" without two digits stays. @type {(encoded: string) => string} */
export const decodeBytes = (encoded) => encoded.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** "a/b/" of "a/b/c". @type {(name: string) => string} */
export const prefixOf = (name) => name.slice(0, name.lastIndexOf('/') + 1);

/** The last segment, in a form that a blob or a download may have as its name. @type {(text: string) => string} */
export const baseName = (text) => text.slice(prefixOf(text).length).replace(/\p{Cc}/gu, '_');

/** A browser resolves the segments "." and "..", so a request with them would address something else.
 * @type {(bytes: string) => boolean} */
export const isName = (bytes) => bytes.length <= 1000 && !/(^|\/)\.{0,2}(\/|$)/.test(bytes) && !bytes.includes('\0');

/** The bytes of a name that the user has typed. Throws if it is invalid. @param {string} text */
export function typedName(text) {
  const name = utf8Of(text);
  if (!isName(name)) throw new Error('A name has at most 1,000 bytes, and no part between slashes may be empty, “.” or “..”.');
  return name;
}

/** The address that shows a file's details, above the list of its prefix. @type {(name: string) => string} */
export const fileHref = (name) => `#/files/list/${encodePath(name)}`;

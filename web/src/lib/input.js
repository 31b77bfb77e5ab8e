// Reads what people paste or type into the forms for transfers, peers and labels.
import { isName, utf8Of } from './file_names.js';

const hex = /^[0-9a-f]{64}$/i;
const base32 = /^[a-z2-7]{52}$/i;
const peerPattern = /^(?:[0-9a-f]{64}|[a-z2-7]{52})(?:@\S+:\d{1,5})?$/i;

/**
 * The ticket or hash in what was pasted: alone, or in a `firn get` line with whatever was
 * copied around it. A mail or a terminal may have wrapped it.
 * @param {string} text
 */
function argumentOf(text) {
  const line = /\bfirn\s.*?\bget\s(.*)/s.exec(text)?.[1];
  if (line == null) return text.replace(/[\s\p{Cf}]/gu, '');
  const words = line.split(/[\s\p{Cf}'"`]+/u);
  const ticket = words.findIndex((word) => /^blob[a-z2-7]{20,}$/i.test(word));
  if (ticket < 0) return words.findLast((word) => hex.test(word) || base32.test(word)) ?? line;
  const end = words.findIndex((word, i) => i > ticket && !/^[a-z2-7]+$/i.test(word));
  return words.slice(ticket, end < 0 ? undefined : end).join('');
}

/**
 * What the text for a transfer is. `node`: a ticket that names a node but no blob.
 * `name`: a file name or tag.
 * @type {(text: string) => { kind: 'hash' | 'ticket' | 'name', value: string } |
 *   { kind: 'empty' | 'node' | 'unknown', value?: undefined }}
 */
export function recognise(text) {
  if (!text.trim()) return { kind: 'empty' };
  const value = argumentOf(text);
  if (hex.test(value) || base32.test(value))
    return { kind: 'hash', value: value.toLowerCase() };
  if (/^blob[a-z2-7]{20,}$/i.test(value)) return { kind: 'ticket', value };
  if (/^(node|endpoint)[a-z2-7]{20,}$/i.test(value)) return { kind: 'node' };
  const name = /^\s*firn get ([^\s'"-]\S*)\s*$/.exec(text)?.[1] ?? text.trim();
  return isName(utf8Of(name)) ? { kind: 'name', value: name } : { kind: 'unknown' };
}

/** @type {(text: string) => string[]} */
export const splitPeers = (text) => text.split(/[\s,]+/).filter(Boolean);

/** @type {(text: string) => boolean} */
export const isPeer = (text) => peerPattern.test(text);

/**
 * The body of a request to connect: an address, an id alone, which discovery may
 * know the address of, or a ticket. An address without an id must be that of exactly one of the `known` peers.
 * Null when the text is none of these.
 * @type {(text: string, known?: Rest.Peer[]) => Rest.PeerAdd | null}
 */
export function connectTo(text, known = []) {
  const value = text.trim();
  const owners = known.filter((it) => it.addresses.some(({ addr }) => addr === value));
  if (owners.length === 1) return { address: `${owners[0].id}@${value}` };
  if (peerPattern.test(value)) return { address: value };
  if (/^(node|endpoint|blob|doc)[a-z2-7]{20,}$/i.test(value))
    return { ticket: value };
  return null;
}

// ---- times and parts of a blob ----------------------------------------------

/** @type {Record<string, number>} */
const seconds = { s: 1, min: 60, h: 3600, d: 86400 };
/** @type {Record<string, number>} */
const scales = {
  B: 1, kB: 1e3, MB: 1e6, GB: 1e9, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30,
};

export const timeHint = 'Enter a duration such as 90 s, 10 min or 2 h.';
export const rangesHint = 'Enter ranges such as 0-16 MiB, 100-101 MiB.';

/**
 * Seconds; 0 for an empty text, null for one that is not a time.
 * @type {(text: string) => number | null}
 */
export function parseTime(text) {
  if (!text.trim()) return 0;
  const found = /^(\d+(?:[.,]\d+)?)\s*(s|min|h|d)$/.exec(text.trim());
  if (!found) return null;
  const time = Number(found[1].replace(',', '.')) * seconds[found[2]];
  return time > 0 && time <= 366 * 86400 ? time : null;
}

const partPattern = /^([\d.]+)\s*([kKMG]i?B|B)?\s*[-–]\s*([\d.]+)\s*([kKMG]i?B|B)?$/;

/**
 * "16-32 MiB" begins at 16 MiB: a missing first unit is that of the end.
 * @type {(text: string) => [number, number] | null}
 */
function parsePart(text) {
  const found = partPattern.exec(text.trim());
  if (!found) return null;
  const [, from, fromUnit, to, toUnit] = found;
  const begin = Math.round(Number(from) * scales[fromUnit ?? toUnit ?? 'B']);
  const end = Math.round(Number(to) * scales[toUnit ?? 'B']);
  return begin < end ? [begin, end] : null;
}

/**
 * Ranges in bytes, `[[begin, end], …]`; null when a part is not understood.
 * @type {(text: string) => [number, number][] | null}
 */
export function parseParts(text) {
  const parts = [];
  for (const part of text.split(',').filter((p) => p.trim())) {
    const range = parsePart(part);
    if (!range) return null;
    parts.push(range);
  }
  return parts;
}

/** "site=berlin, disk=ssd" as an object. @type {(text: string) => Record<string, string>} */
export const parseLabels = (text) => Object.fromEntries(text.split(',').filter((it) => it.trim()).map((it) => {
  const pair = /^\s*([^=]*[^=\s])\s*=\s*(.*?)\s*$/.exec(it);
  if (!pair) throw new Error('A label must have the form KEY=VALUE, such as site=berlin.');
  return pair.slice(1);
}));

// Numbers, times and names as text for people.

const binary = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
const decimal = ['bit', 'kbit', 'Mbit', 'Gbit', 'Tbit', 'Pbit'];

/** @typedef {number | null | undefined} Maybe a number that may be unknown */

/**
 * Three significant digits, rounded down: a part is never shown as the whole.
 * @type {(value: number, step: number, units: string[]) => string}
 */
function scaled(value, step, units) {
  let rest = value;
  let i = 0;
  while (rest >= step && i < units.length - 1) {
    rest /= step;
    i++;
  }
  const digits = i === 0 || rest >= 100 ? 0 : rest >= 10 ? 1 : 2;
  const shift = 10 ** digits;
  return `${(Math.floor(rest * shift) / shift).toFixed(digits)} ${units[i]}`;
}

/** @type {(bytes: Maybe) => string} */
export const size = (bytes) =>
  bytes == null ? 'unknown size' : scaled(bytes, 1024, binary);

/**
 * " (407 MiB on disk)" if holes save at least a tenth of `bytes`, otherwise "".
 * @type {(bytes: number, allocated?: number) => string}
 */
export const onDisk = (bytes, allocated = bytes) =>
  (allocated < 0.9 * bytes ? ` (${size(allocated)} on disk)` : '');

/** @type {(bytes: Maybe) => string} */
export const exact = (bytes) =>
  bytes == null ? '' : `${numberText(bytes)} bytes`;

/** @type {(bytesPerSecond: number, inBits: boolean) => string} */
export const rate = (bytesPerSecond, inBits) =>
  (inBits
    ? scaled(bytesPerSecond * 8, 1000, decimal)
    : scaled(bytesPerSecond, 1024, binary)) + '/s';

/**
 * The top of a chart's scale: 1, 2 or 5 times a power of ten, in the unit in which rate() prints it.
 * @type {(bytesPerSecond: number, inBits: boolean) => number}
 */
export function roundRateUp(bytesPerSecond, inBits) {
  for (let unit = inBits ? 1 / 8 : 1; ; unit *= inBits ? 1000 : 1024) {
    const step = [1, 2, 5, 10, 20, 50, 100, 200, 500].find((n) => !(n * unit < bytesPerSecond));
    if (step) return step * unit;
  }
}

/** @type {(part: number, whole: Maybe) => number | null} */
export function percent(part, whole) {
  if (whole == null) return null;
  return part >= whole ? 100 : Math.min(99, Math.floor((part / whole) * 100));
}

/** @type {(seconds: number) => string} */
export function duration(seconds) {
  const s = Math.max(0, Math.floor(seconds));
  if (s < 60) return `${s} s`;
  if (s < 3600) return `${Math.floor(s / 60)} min ${s % 60} s`;
  if (s < 86400)
    return `${Math.floor(s / 3600)} h ${Math.floor((s % 3600) / 60)} min`;
  return `${Math.floor(s / 86400)} d ${Math.floor((s % 86400) / 3600)} h`;
}

/** "1 GiB" for "1.00 GiB": a value that somebody has chosen is usually round. @type {(text: string) => string} */
export const trimmed = (text) => text.replace(/(\.\d*[1-9])0+ |\.0+ /, '$1 ');

/** The length of each unit of time, in milliseconds. @type {Record<string, number>} */
export const timeUnits = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1000, ms: 1 };

/** "30 d" or "1 min 30 s". Unlike duration(), it omits nothing. @type {(ms: number) => string} */
export function exactDuration(ms) {
  let rest = Math.round(ms);
  return Object.entries(timeUnits).flatMap(([unit, length]) => {
    const n = Math.floor(rest / length);
    rest %= length;
    return n ? `${n} ${unit}` : [];
  }).join(' ') || '0 s';
}

/** @type {(hash: string) => string} */
export const shortHash = (hash) => `${hash.slice(0, 10)}…${hash.slice(-6)}`;

/** @type {(n: number) => string} */
export const numberText = new Intl.NumberFormat('en-US').format;

/** @type {(n: number, one: string, many?: string) => string} */
export const count = (n, one, many = one + 's') =>
  `${numberText(n)} ${n === 1 ? one : many}`;

/** @type {(ms: Maybe) => string} */
export function milliseconds(ms) {
  if (ms == null) return '–';
  if (ms < 0.1) return '< 0.1 ms';
  return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
}

/**
 * A share from 0 to 1 in percent. Only 0 itself is shown as 0%.
 * @type {(value: Maybe) => string}
 */
export function share(value) {
  if (value == null) return '–';
  const percents = value * 100;
  if (percents === 0) return '0%';
  if (percents < 0.1) return '< 0.1%';
  return `${percents < 10 ? percents.toFixed(1) : Math.round(percents)}%`;
}

/** @type {(bytesPerSecond: Maybe, inBits: boolean) => string} */
export const rateOr = (bytesPerSecond, inBits) =>
  bytesPerSecond == null ? '–' : rate(bytesPerSecond, inBits);

/** "19:05:09": the dashboard shows all times with 24 hours. @type {(ms: number) => string} */
export const clock = (ms) => new Date(ms).toLocaleTimeString('en-GB');

/**
 * "3 min ago" for a time of the REST interface; `now` is in milliseconds.
 * @type {(time: string | null | undefined, now: number) => string}
 */
export function ago(time, now) {
  if (!time) return 'never';
  const s = (now - Date.parse(time)) / 1000;
  return s < 1 ? 'just now' : `${duration(s).split(' ', 2).join(' ')} ago`;
}

// Characters that change the direction of text, are invisible or break the line.
const tricky =
  /[\p{Cc}\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]|[\u{e0000}-\u{e007f}]/gu;

/**
 * Text from other people with tricky characters shown as escapes: the name
 * "photo\u202Egpj.exe" must not look like the name of a picture.
 * @type {(text: string | null | undefined) => string}
 */
export const visible = (text) =>
  String(text ?? '').replace(
    tricky, (c) => `\\u{${c.codePointAt(0)?.toString(16).toUpperCase()}}`);

export const byName = new Intl.Collator('en', { numeric: true }).compare;

/**
 * The signers of a version, channel or revision. The id of an unverified key is only a claim.
 * @type {(signatures?: Rest.Signatures) => string}
 */
export const signersText = (signatures = []) => signatures.map((it) =>
  (it.trusted ? visible(it.publisher) : `${it.key_id ?? 'an unknown key'} (unverified)`)).join(', ');

/** @typedef {string | number | null | undefined} SortValue */

/**
 * Unknown values come last in both directions.
 * @type {(a: SortValue, b: SortValue, isDown: boolean) => number}
 */
export function compare(a, b, isDown) {
  if (a == null || b == null) return Number(a == null) - Number(b == null);
  const order = a < b ? -1 : Number(a > b);
  return isDown ? -order : order;
}

/** The words for each kind of path that is not direct. @type {Record<string, string | undefined>} */
export const indirectPaths = { relay: 'through a relay', https: 'through HTTPS', iroh: 'through an iroh relay' };

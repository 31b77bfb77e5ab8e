// Speed limits and the entries of their weekly schedule as text.
import { rate, trimmed } from './format.js';

// ---- speeds -----------------------------------------------------------------

export const speedHint = 'Enter a speed such as 10 MiB/s or 80 Mbit/s; ' +
  'leave the field empty for no limit.';

/**
 * A typed speed as the value of a request; the node parses it, also where openapi.yaml names only integers.
 * An empty text and "none" are no limit, which is 0.
 * @type {(text: string) => any}
 */
export const speedValue = (text) => (/^\s*(none|0)?\s*$/i.test(text) ? 0 : text.trim().replace(',', '.'));

/** @type {Record<'bytes' | 'bits', [number, string][]>} */
const scales = {
  bytes: [[1e9, 'GB'], [2 ** 30, 'GiB'], [1e6, 'MB'], [2 ** 20, 'MiB'],
    [1e3, 'kB'], [2 ** 10, 'KiB'], [1, 'B']],
  bits: [[125e6, 'Gbit'], [125e3, 'Mbit'], [125, 'kbit'], [1 / 8, 'bit']],
};

/**
 * The text that the node reads as exactly this number, in the unit in which the number is
 * roundest; '' for no limit. human_limit() in the CLI has the same rule.
 * @type {(bytes: number | undefined, inBits?: boolean) => string}
 */
export function speedText(bytes, inBits) {
  if (!bytes) return '';
  /** @param {number} size */
  const digits = (size) => `${bytes * 1000 / size}`.replace(/0+$/, '').length;
  const [[scale, unit] = [1, 'B']] = scales[inBits ? 'bits' : 'bytes']
    .filter(([size]) => bytes >= size && (bytes * 1000) % size === 0)
    .sort(([a], [b]) => digits(a) - digits(b));
  return `${bytes / scale} ${unit}/s`;
}

/** A limit in the units of the measured rates beside it. A field needs speedText(), which is exact.
 * @type {(bytes: number, inBits?: boolean) => string} */
export const limitRate = (bytes, inBits = false) => trimmed(rate(bytes, inBits));

/** @type {(bytes: number, inBits?: boolean) => string} */
export const limitText = (bytes, inBits) =>
  (bytes ? `at most ${limitRate(bytes, inBits)}` : 'without a limit');

// ---- the schedule -----------------------------------------------------------

/** @typedef {'mon' | 'tue' | 'wed' | 'thu' | 'fri' | 'sat' | 'sun'} Day */

/** @type {Day[]} */
export const days = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];
/** @type {Record<Day, string>} */
export const dayNames = {
  mon: 'Mon', tue: 'Tue', wed: 'Wed', thu: 'Thu', fri: 'Fri', sat: 'Sat',
  sun: 'Sun',
};

/**
 * "Every day", "Mon to Fri", "Mon, Wed and Fri": three or more days in a row are
 * one range.
 * @type {(list: Day[] | undefined) => string}
 */
export function daysText(list) {
  const on = days.filter((d) => !list || list.includes(d));
  if (on.length === 7) return 'Every day';
  if (on.join() === 'sat,sun') return 'Sat and Sun';
  /** @type {Day[][]} */
  const runs = [];
  for (const day of on) {
    const last = runs.at(-1);
    if (last && days.indexOf(last[last.length - 1]) === days.indexOf(day) - 1)
      last.push(day);
    else runs.push([day]);
  }
  const texts = runs.flatMap((run) => (run.length > 2
    ? [`${dayNames[run[0]]} to ${dayNames[run[run.length - 1]]}`]
    : run.map((d) => dayNames[d])));
  return texts.length < 2 ? texts.join('')
    : `${texts.slice(0, -1).join(', ')} and ${texts.at(-1)}`;
}

/** @type {(entry: Pick<Rest.ScheduleEntry, 'from' | 'to'>) => string} */
export function hoursText({ from, to }) {
  if (from === to || (from === '00:00' && to === '24:00'))
    return from === '00:00' ? 'all day' : `from ${from} for a day`;
  if (to === '00:00' || to === '24:00') return `${from} to midnight`;
  return `${from} to ${to}${to < from ? ' of the next day' : ''}`;
}

/** @type {(entry: Pick<Rest.ScheduleEntry, 'days' | 'from' | 'to'>) => string} */
export const whenText = (entry) => `${daysText(entry.days)}, ${hoursText(entry)}`;

/** @type {(entry: Partial<Rest.Rates>, inBits?: boolean) => string} */
export function whatText(entry, inBits) {
  const up = entry.upload_bytes_per_s ?? 0;
  const down = entry.download_bytes_per_s ?? 0;
  if (up === down)
    return `sends and receives ${up ? `${limitText(up, inBits)} each` : limitText(0)}`;
  return `sends ${limitText(up, inBits)}, receives ${limitText(down, inBits)}`;
}

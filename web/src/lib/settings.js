// The subjects of the node's settings, and their values as text.
import { exactDuration, size, timeUnits, trimmed } from './format.js';
import { limitRate } from './limits.js';

/** The settings that most operators look for, in the order of the page. */
export const commonSettings = ['node.name', 'node.labels', 'data_dir', 'store.quota', 'limits.upload', 'limits.download',
  'http.listen', 'p2p.listen', 'discovery.static', 'access.peers', 'log.level'];

/** The first parts of the names of each subject. */
export const subjects = {
  Storage: ['store', 'blobs', 'files'],
  Transfers: ['limits', 'transfers', 'serve', 'workers'],
  Images: ['images', 'import', 'trust', 'nbd'],
  Cluster: ['cluster', 'access', 'docs'],
  Discovery: ['discovery'],
  Peers: ['peers', 'topology'],
  Relays: ['relay'],
  'Network transport': ['p2p'],
  'HTTP server': ['http', 'events'],
  'Logs and metrics': ['log', 'audit', 'metrics'],
};

/** A node of another version may have settings of no known subject. @param {{ name: string }} setting */
export const subjectOf = ({ name }) =>
  Object.entries(subjects).find(([, parts]) => parts.includes(name.split('.')[0]))?.[0] ?? 'Other';

/**
 * Each setting is in exactly one group, and no group is empty.
 * @type {<Item extends { name: string }>(settings: Item[]) => { title: string, rows: Item[] }[]}
 */
export const groupsOf = (settings) => [
  { title: 'Common', rows: commonSettings.flatMap((name) => settings.filter((it) => it.name === name)) },
  ...[...Object.keys(subjects), 'Other'].map((title) =>
    ({ title, rows: settings.filter((it) => !commonSettings.includes(it.name) && subjectOf(it) === title) })),
].filter(({ rows }) => rows.length);

/** The node reports such a limit as coming from its own state file, without a line. @param {Rest.Setting} setting */
export const isSetAtRunTime = ({ name, source, where }) =>
  name.startsWith('limits.') && source === 'file' && Boolean(where?.endsWith('/limits'));

/**
 * A value of the setting in the dashboard's units; `text` is in the form of the settings file.
 * Zero keeps no unit, because it usually means "no limit" or "never".
 * @type {(setting: Rest.Setting, text?: string) => string}
 */
export function settingText(setting, text = setting.text) {
  const [, digits, unit] = /^([\d.]+) ?([a-z]*)(?:\/s)?$/.exec(text.toLowerCase()) ?? [];
  const n = Number(digits);
  if (!n) return text;
  const length = timeUnits[unit === 'm' ? 'min' : unit];
  if (setting.type === 'duration' && length) return exactDuration(n * length);
  if (setting.type !== 'size') return text;
  const bytes = n * (/^.b$/.test(unit) ? 1000 : 1024) ** ('kmgt'.indexOf(unit[0]) + 1);
  return /(load|_speed|_rate)$/.test(setting.name) ? limitRate(bytes) : trimmed(size(bytes));
}

/** "no limit" or "never", if the value is zero and the description says so. @param {Rest.Setting} setting */
export const zeroMeaning = ({ value, help }) => value === 0 && /; 0s?: ([^.,]+)/.exec(help)?.[1];

/** The valid values in words, without an upper limit that only the integer type sets. @param {Rest.Setting} setting */
export const allowedText = (setting) => setting.allowed.replace(/from (\w+) to \d{19,}/, 'of at least $1')
  .replace('10MB/s', '10MiB/s').replace(/\b\d+[a-z]+(\/s)?/gi, (text) => settingText(setting, text));

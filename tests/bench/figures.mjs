// The results of ./series: their data file, and the plot and the tables that show them.
// As a program, it generates the plot and the tables again.

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { TABLES } from './published.mjs';

/**
 * The medians of one section, and the conditions of their measurement. `programs` is a hash of firnd and firn.
 * @typedef {Record<string, { firn: number, peer?: number }>} Figures
 * @typedef {{ version: string, commit: string, programs: string, machine: string, date: string, pairs: number,
 *   size?: number, hosts?: number, disk?: { mbPerS: number, flushUs: number }, figures: Figures }} Result
 * @typedef {Record<string, Result>} Results by section
 * @typedef {import('./published.mjs').Row} Row
 * @typedef {Row & { values: Figures[string], result: Result }} MeasuredRow
 */

const DATA = new URL('figures.json', import.meta.url);
const PLOT = new URL('../../docs/reference/fleet.svg', import.meta.url);
const PAGES = ['../../docs/reference/benchmarks.md', '../../README.md'].map((path) => new URL(path, import.meta.url));
const BLOCK = /(<!-- generated from tests\/bench\/figures.json: (\w+) -->\n).*?(?=<!-- end -->)/gs;
const ROWS = Object.values(TABLES).flat();

const TITLE = 'Time to deliver 30 MiB from one host to all others';
const [WIDTH, MARGIN, BAR_LEFT, BAR_MAX, ROW, GAP] = [720, 20, 280, 360, 24, 14]; // pixels

/** @returns {Results} */
export const readResults = () => JSON.parse(readFileSync(DATA, 'utf8'));

/** The published figures among those that a section has reported. Throws if one is missing.
 * @type {(section: string, reported: Figures) => Figures} */
export const selectFigures = (section, reported) => Object.fromEntries(ROWS.filter((row) => row.section === section).map(({ figure, peer }) => {
  const values = reported[figure];
  if (!(values?.firn > 0) || (peer && !(values.peer > 0))) throw new Error(`the benchmark did not report "${figure}"`);
  return [figure, values];
}));

/** @type {(rows: Row[], results: Results) => MeasuredRow[]} */
const measuredRows = (rows, results) => rows
  .map((row) => ({ ...row, result: results[row.section], values: results[row.section]?.figures[row.figure] }))
  .filter(({ values }) => values);

/** @type {(value: number, unit: string) => string} */
const formatValue = (value, unit) => `${value.toLocaleString('en-US', { maximumSignificantDigits: 3 })} ${unit}`;

/** @param {number} bytes */
function formatSize(bytes) {
  const [unit, factor] = Object.entries({ GB: 1e9, GiB: 2 ** 30, MiB: 2 ** 20 }).find(([, each]) => bytes % each === 0) ?? ['MB', 1e6];
  return formatValue(bytes / factor, unit);
}

/** @type {(text: string, result: Result) => string} */
const insertOptions = (text, { size, hosts }) =>
  text.replace('{size}', () => formatSize(size)).replace('{half}', () => formatSize(size / 2)).replace('{hosts}', hosts);

/** The plot has its own background, because a page's theme can differ from the browser's.
 * @param {Results} results */
function renderPlot(results) {
  const rows = measuredRows(ROWS.filter(({ bars }) => bars), results);
  const longest = Math.max(...rows.flatMap(({ values }) => [values.firn, values.peer]));
  const shapes = [];
  let y = MARGIN + GAP + ROW;
  for (const { bars, peer, values } of rows) {
    y += GAP;
    shapes.push(`<text x="${MARGIN}" y="${y}">${bars}</text>`);
    for (const [program, seconds] of [['Firn', values.firn], [peer, values.peer]]) {
      const width = Math.round(BAR_MAX * seconds / longest);
      shapes.push(`<text x="${BAR_LEFT - 8}" y="${y}" text-anchor="end">${program}</text>`,
        `<rect x="${BAR_LEFT}" y="${y - 14}" width="${width}" height="18" fill="${program === peer ? '#8b949e' : '#1593ab'}"/>`,
        `<text x="${BAR_LEFT + width + 8}" y="${y}">${formatValue(seconds, 's')}</text>`);
      y += ROW;
    }
  }
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${y}" viewBox="0 0 ${WIDTH} ${y}" font-family="sans-serif" font-size="14" fill="#1f2328">
<title>${TITLE}</title>
<style>@media (prefers-color-scheme: dark) { text { fill: #e6edf3 } #background { fill: #161b22 } }</style>
<rect id="background" width="100%" height="100%" rx="8" fill="#f6f8fa"/>
<text x="${MARGIN}" y="${MARGIN + GAP}" font-weight="bold">${TITLE}</text>
${shapes.join('\n')}
</svg>
`;
}

/** Omits the columns that no row has, and the table if it has no rows.
 * @type {(rows: MeasuredRow[], isHeadline?: boolean) => string} */
function renderTable(rows, isHeadline = false) {
  if (rows.length === 0) return '';
  const columns = [
    ['Task', '---', ({ task, headline, result }) => insertOptions(isHeadline ? headline : task, result)],
    ['Firn', '---:', ({ values, unit }) => formatValue(values.firn, unit)],
    ['Other program', '---:', ({ peer, values, unit }) => peer && `${peer}: ${formatValue(values.peer, unit)}`],
    ...isHeadline ? [] : [
      ['Ratio', '---:', ({ peer, values }) => peer && (values.firn / values.peer).toFixed(2)],
      ['Runs', '---:', ({ result }) => result.pairs],
    ],
  ].filter(([, , cellOf]) => rows.some(cellOf));
  const lines = [columns.map(([head]) => head), columns.map(([, rule]) => rule), ...rows.map((row) => columns.map(([, , cellOf]) => cellOf(row)))];
  return lines.map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** The disk is measured before each section. Returns nothing if no section has recorded it.
 * @param {Results} results */
function renderDisk(results) {
  const disks = Object.values(results).flatMap(({ disk }) => disk ?? []);
  /** @type {(field: 'mbPerS' | 'flushUs', unit: string) => string} */
  const summarize = (field, unit) => {
    const values = disks.map((disk) => disk[field]).sort((a, b) => a - b);
    const [least, middle, most] = [0, values.length >> 1, -1].map((at) => formatValue(values.at(at), unit));
    return `${middle} (${least} to ${most})`;
  };
  return disks.length === 0 ? '' : `\nBefore each section, the disk wrote and flushed a file of 512 MiB at a median of ${summarize('mbPerS', 'MB/s')}.\n` +
    `A flushed write of 4 KiB took ${summarize('flushUs', 'µs')}.`;
}

/** One sentence that names the build and the machine of every section.
 * @param {Results} results */
function renderOrigins(results) {
  const sections = {};
  for (const [name, { version, commit, machine }] of Object.entries(results)) {
    const build = `Firn ${version} (commit \`${commit}\`)`;
    (sections[`${build} on ${machine}`] ??= []).push(`\`${name}\``);
  }
  const [usual, ...others] = Object.keys(sections).sort((a, b) => sections[b].length - sections[a].length);
  const exceptions = others.map((origin) => `;\nthose of ${new Intl.ListFormat('en-GB').format(sections[origin])} come from ${origin}`);
  return `The figures come from ${usual}${exceptions.join('')}.`;
}

/** @type {(name: string, results: Results) => string} */
function renderBlock(name, results) {
  if (name === 'origins') return renderOrigins(results) + renderDisk(results);
  if (name === 'headlines') return renderTable(measuredRows(ROWS.filter(({ headline }) => headline), results), true);
  const rows = measuredRows(TABLES[name], results);
  const missing = new Set(TABLES[name].map(({ section }) => section).filter((section) => !results[section]));
  return [renderTable(rows), ...[...missing].map((section) => `No figure of \`${section}\` is published yet.`)].join('\n\n').trim();
}

/** Each generated file, with the content that it must have.
 * @param {Results} results
 * @returns {[URL, string][]} */
export const renderFiles = (results) => [[PLOT, renderPlot(results)], ...PAGES.map((page) =>
  [page, readFileSync(page, 'utf8').replace(BLOCK, (_, marker, name) => `${marker}\n${renderBlock(name, results)}\n\n`)])];

/** Add or replace the measured sections, keep the others, and generate the plot and the tables.
 * @param {Results} measured */
export function recordResults(measured) {
  const results = { ...readResults(), ...measured };
  writeFileSync(DATA, `${JSON.stringify(results, null, 2)}\n`);
  for (const [file, content] of renderFiles(results)) writeFileSync(file, content);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) recordResults({});

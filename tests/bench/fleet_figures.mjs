// The published results of fleet.mjs: their data file, and the plot and the table that show them.
// As a program, it generates the plot and the table again.

import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/**
 * Medians. `cpu` is in seconds for each host. `origin` and `perHost` are the copies sent, which only
 * limited links count.
 * @typedef {{ seconds: number, cpu?: number, origin?: number, perHost?: number }} Result
 * @typedef {Record<string, Record<string, Result>>} Results by the title of the case, and then by method
 */

const DATA = new URL('fleet.json', import.meta.url);
const PLOT = new URL('../../docs/fleet.svg', import.meta.url);
const PAGE = new URL('../../docs/benchmarks.md', import.meta.url);
const TABLE = /(?<=<!-- generated from tests\/bench\/fleet.json -->\n\n)(\|.*\n)+/;

/** @type {Record<string, string>} */
const LABELS = { rollout: 'Firn, rollout', policy: 'Firn, replicas', get: 'Firn, images get', vm: 'Firn, VM reads',
  folder: 'Firn, folder', libtorrent: 'libtorrent' };
const TITLE = 'Time to deliver 30 MiB from one host to all others';
const [WIDTH, MARGIN, BAR_LEFT, BAR_MAX, ROW, GAP] = [720, 20, 330, 320, 24, 14]; // pixels

/** @returns {Results} */
export const readResults = () => JSON.parse(readFileSync(DATA, 'utf8'));

/** The plot has its own background, because a page's theme can differ from the browser's.
 * @param {Results} results */
function renderPlot(results) {
  const longest = Math.max(...Object.values(results).flatMap(Object.values).map((it) => it.seconds));
  const shapes = [];
  let y = MARGIN + GAP + ROW;
  for (const [title, methods] of Object.entries(results)) {
    y += GAP;
    shapes.push(`<text x="${MARGIN}" y="${y}">${title}</text>`);
    for (const [method, { seconds }] of Object.entries(methods)) {
      const width = Math.round(BAR_MAX * seconds / longest);
      shapes.push(`<text x="${BAR_LEFT - 8}" y="${y}" text-anchor="end">${LABELS[method]}</text>`,
        `<rect x="${BAR_LEFT}" y="${y - 14}" width="${width}" height="18" fill="${method === 'libtorrent' ? '#8b949e' : '#1593ab'}"/>`,
        `<text x="${BAR_LEFT + width + 8}" y="${y}">${seconds.toFixed(1)} s</text>`);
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

/** @param {Results} results */
function renderTable(results) {
  const rows = Object.entries(results).flatMap(([title, methods]) => Object.entries(methods).map(([method, it]) =>
    [title, LABELS[method], `${it.seconds.toFixed(1)} s`, ...[it.cpu, it.origin, it.perHost].map((n) => n?.toFixed(2) ?? '–')]));
  return [['Fleet', 'Method', 'Time', 'CPU seconds per host', 'Copies from the origin', 'Copies sent per host'],
    ['---', '---', '---:', '---:', '---:', '---:'], ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

/** Each generated file, with the content that it must have.
 * @param {Results} results
 * @returns {[URL, string][]} */
export const renderFiles = (results) =>
  [[PLOT, renderPlot(results)], [PAGE, readFileSync(PAGE, 'utf8').replace(TABLE, renderTable(results))]];

/** Add or replace the measured results, keep the others, and generate the plot and the table.
 * @param {Results} measured */
export function recordResults(measured) {
  const results = readResults();
  for (const [title, methods] of Object.entries(measured)) results[title] = { ...results[title], ...methods };
  writeFileSync(DATA, `${JSON.stringify(results, null, 2)}\n`);
  for (const [file, content] of renderFiles(results)) writeFileSync(file, content);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) recordResults({});

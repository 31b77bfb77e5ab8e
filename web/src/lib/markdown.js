// The Markdown of the node's own openapi.json, which has paragraphs, lists, tables, code and links.
// tests/node/browser/explorer.test.mjs fails if a description uses anything else.

/** @typedef {{ text: string, isCode?: boolean, href?: string }} Span */
/** @typedef {{ paragraph?: Span[], items?: Span[][], rows?: Span[][][] }} Block the first row is the table's head */

/** @type {(line: string) => Span[]} */
const spansOf = (line) => line.split(/(`[^`]+`|\[[^\]`]+\]\(https?:[^)]+\))/).map((text, i) => {
  if (i % 2 === 0) return { text };
  if (text[0] === '`') return { text: text.slice(1, -1), isCode: true };
  const [label, href] = text.slice(1, -1).split('](');
  return { text: label, href };
});

/** @param {string} line */
const cellsOf = (line) => line.split(/(?<!\\)\|/).slice(1, -1).map((cell) => spansOf(cell.trim().replaceAll('\\|', '|')));

/** An empty line ends each block. @type {(markdown: string) => Block[]} */
export const blocksOf = (markdown) => markdown.trim().split(/\n{2,}/).map((block) => {
  if (block[0] === '|') return { rows: block.split('\n').filter((_, i) => i !== 1).map(cellsOf) };
  if (/^[*-] /.test(block)) return { items: block.split(/^[*-] /m).slice(1).map(spansOf) };
  return { paragraph: spansOf(block) };
});

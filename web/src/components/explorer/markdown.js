// Markdown from openapi.json. Its blocks become elements, so no text is parsed as HTML.
import { useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { blocksOf } from '../../lib/markdown.js';
import { api } from '../../state/explorer.js';
import { hrefOf } from '../../state/page.js';
/** @import { Block, Span } from '../../lib/markdown.js' */

/** The id of an operation becomes a link, unless it is an ordinary word, such as `login`. @param {string} text */
function codeOf(text) {
  const code = html`<code>${text}</code>`;
  return /[A-Z]/.test(text) && api.value?.operations.some(({ id }) => id === text)
    ? html`<a href=${hrefOf('api', text)}>${code}</a>` : code;
}

/** @param {Span[]} spans */
const lineOf = (spans) => spans.map(({ text, isCode, href }) => (isCode ? codeOf(text)
  : href ? html`<a href=${href} target="_blank" rel="noreferrer">${text}</a>` : text));

/** @type {(cells: Span[][], tag: string) => unknown} */
const rowOf = (cells, tag) => html`<tr>${cells.map((cell) => html`<${tag}>${lineOf(cell)}<//>`)}</tr>`;

/** @param {Block} block */
function elementOf({ paragraph = [], items, rows }) {
  if (items) return html`<ul>${items.map((item) => html`<li>${lineOf(item)}</li>`)}</ul>`;
  if (rows) return html`<table><thead>${rowOf(rows[0], 'th')}</thead>
    <tbody>${rows.slice(1).map((row) => rowOf(row, 'td'))}</tbody></table>`;
  return html`<p>${lineOf(paragraph)}</p>`;
}

/** @param {{ text?: string, className?: string }} props */
export const Markdown = ({ text, className = '' }) => useMemo(() => text &&
  html`<div class=${`markdown ${className}`}>${blocksOf(text).map(elementOf)}</div>`, [text, className]);

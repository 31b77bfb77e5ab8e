// Markdown from openapi.json. The lexer's tokens become elements, so no text is parsed as HTML.
import { useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { api } from '../../state/explorer.js';
import { hrefOf } from '../../state/page.js';
/** @import { MarkedToken, Token, Tokens } from 'marked' */

/** The id of an operation becomes a link, unless it is an ordinary word, such as `login`. @param {string} text */
function codeOf(text) {
  const code = html`<code>${text}</code>`;
  return /[A-Z]/.test(text) && api.value?.operations.some(({ id }) => id === text)
    ? html`<a href=${hrefOf('api', text)}>${code}</a>` : code;
}

/** @type {(cells: Tokens.TableCell[], tag: string) => unknown} */
const rowOf = (cells, tag) => html`<tr>${cells.map((cell) => html`<${tag}>${elementsOf(cell.tokens)}<//>`)}</tr>`;

/** @type {(token: MarkedToken) => unknown} */
function elementOf(token) {
  const children = 'tokens' in token && token.tokens && elementsOf(token.tokens);
  switch (token.type) {
    case 'paragraph': return html`<p>${children}</p>`;
    case 'heading': return html`<p><strong>${children}</strong></p>`; // the page has its own levels
    case 'strong': case 'em': case 'del': case 'blockquote': case 'br': return html`<${token.type}>${children}<//>`;
    case 'list': return html`<${token.ordered ? 'ol' : 'ul'}>${elementsOf(token.items)}<//>`;
    case 'list_item': return html`<li>${children}</li>`;
    case 'table': return html`<table><thead>${rowOf(token.header, 'th')}</thead>
      <tbody>${token.rows.map((row) => rowOf(row, 'td'))}</tbody></table>`;
    case 'code': return html`<pre>${token.text}</pre>`;
    case 'codespan': return codeOf(token.text);
    case 'link': return /^https?:/.test(token.href)
      ? html`<a href=${token.href} target="_blank" rel="noreferrer">${children}</a>` : children;
    case 'text': case 'escape': return children || token.text;
    case 'space': case 'def': return null;
    default: return token.raw;
  }
}

/** @type {(tokens: Token[]) => unknown[]} */
const elementsOf = (tokens) => /** @type {MarkedToken[]} */ (tokens).map(elementOf);

/** @param {{ text?: string, className?: string }} props */
export const Markdown = ({ text, className = '' }) => useMemo(() => text && api.value &&
  html`<div class=${`markdown ${className}`}>${elementsOf(api.value.Lexer.lex(text))}</div>`, [text, className]);

// Small parts that the views of the API explorer share.
import { useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { Coloured } from '../key_value.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { Operation } from '../../lib/openapi.js' */

/** @param {{ of: Operation }} props */
export const Route = ({ of: { method, path } }) => html`
  <span class=${`method ${method.toLowerCase()}`}>${method}</span>${' '}
  <code class="route">${path.split(/(?=\/)/).map((part) => html`<wbr />${part[1] === '{' ? html`/<var>${part.slice(1)}</var>` : part}`)}</code>`;

/**
 * Renders its children only while it is open, because a schema can contain itself.
 * @param {{ summary: unknown, startsOpen?: boolean, children?: ComponentChildren }} props
 */
export function Fold({ summary, startsOpen = false, children }) {
  const [isOpen, setOpen] = useState(startsOpen);
  return html`
    <details class="fold" open=${isOpen}
      onToggle=${(/** @type {{ currentTarget: HTMLDetailsElement }} */ event) => setOpen(event.currentTarget.open)}>
      <summary>${summary}</summary>${isOpen && children}</details>`;
}

/** Text that scrolls, in colours if it is JSON. @param {{ text: string, label: string }} props */
export const Code = ({ text, label }) => useMemo(() => html`
  <pre class="value" tabindex="0" role="group" aria-label=${label}><${Coloured} text=${text} name="" /></pre>`, [text, label]);

/** @param {string | number} status */
export const toneOf = (status) => (/^2/.test(`${status}`) ? 'good' : /^3/.test(`${status}`) ? 'busy' : 'bad');

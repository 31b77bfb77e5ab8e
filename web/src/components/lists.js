// Parts that the lists of several pages have in common.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, duration, shortHash, visible } from '../lib/format.js';
import { timeText } from '../lib/share.js';
import { machines } from '../state/nodes.js';
import { node, now } from '../state/node.js';
import { hrefOf } from '../state/page.js';
import { nameOf } from '../state/peers.js';
import { withText } from './controls.js';

/**
 * @template Row
 * @typedef {{ title?: string, className?: string, cell: (row: Row) => unknown }[]} Columns of a Table
 */

/** "3 min ago" or "in 6 d 23 h", with the date as its tooltip. @param {{ time: string | null }} props */
export function When({ time }) {
  if (!time) return html`<span class="muted">never</span>`;
  const leftS = (Date.parse(time) - now.value) / 1000;
  return html`<time datetime=${time} title=${timeText(time)}>${
    // The clocks of the node and the browser may differ by a few seconds.
    (leftS > 5 ? `in ${duration(leftS)}` : ago(time, now.value)).replace(/(min) \d+ s/, '$1')}</time>`;
}

/** Calls `onText` when typing pauses. @param {{ id: string, label: string, text: string,
 *   onText: (text: string) => void }} props */
export function FilterField({ id, label, text, onText }) {
  const timer = useRef(0);
  const typed = useRef(text);
  useEffect(() => () => clearTimeout(timer.current), []);
  const type = withText((value) => {
    typed.current = value;
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      timer.current = 0;
      onText(value.trim());
    }, 300);
  });
  // A reload of the list must not replace what the user is typing.
  return html`<input id=${id} type="search" aria-label=${label} placeholder=${label} autocomplete="off"
    value=${timer.current || typed.current.trim() === text ? typed.current : text} onInput=${type} />`;
}

/** @type {(id: string) => string} */
export const nodeName = (id) =>
  visible([node.value, ...machines.value ?? []].find((it) => it?.id === id)?.name || nameOf(id)) || shortHash(id);

/** @typedef {{ node: string, node_name: string | null }} OnNode */

/** @param {OnNode} it */
export const nodeNameOf = (it) => visible(it.node_name) || nodeName(it.node);

/** @param {OnNode} it */
export const NodeLink = (it) => html`<a href=${hrefOf('nodes', it.node)}>${nodeNameOf(it)}</a>`;

/** How recent the shipped lines of a node are, and who holds them. @param {{ of: Rest.Shipped }} props */
export function ShippedText({ of }) {
  /** @param {{ id: string, name: string | null }} it */
  const named = (it) => visible(it.name) || nodeName(it.id);
  return of.last_line ? html`The last line that <strong>${named(of)}</strong> shipped is from${' '}
    ${timeText(of.last_line)} (${ago(of.last_line, now.value)}). Log holders: ${of.holders.map(named).join(', ')}.`
    : html`No online node holds lines of <strong>${named(of)}</strong>. It may not have shipped any.`;
}

/**
 * The first `most` items of a list, and the button that shows all of them.
 * @template Item
 * @param {Item[]} all
 * @param {number} most
 */
export function useFew(all, most) {
  const [showsAll, setShowsAll] = useState(false);
  return {
    few: showsAll ? all : all.slice(0, most),
    toggle: all.length > most && html`<button type="button" class="link-button"
      onClick=${() => setShowsAll(!showsAll)}>${showsAll ? 'Show fewer' : `Show all ${all.length}`}</button>`,
  };
}

/**
 * Checkboxes with the form name `name`.
 * @param {{ legend: string, name: string, choices: { value: string, text: string, note?: string,
 *   isOn?: boolean, isDisabled?: boolean }[] }} props
 */
export const Choices = ({ legend, name, choices }) => html`
  <fieldset class="choices"><legend>${legend}</legend>${choices.map((it) => html`
    <label key=${it.value}><input type="checkbox" name=${name} value=${it.value}
      defaultChecked=${it.isOn} disabled=${it.isDisabled} />
      ${it.text}${it.note && html` <span class="muted">${it.note}</span>`}</label>`)}
  </fieldset>`;

/** The options of a field for an expiry, in seconds. */
export const lifetimes = [['3600', '1 hour'], ['86400', '1 day'], ['604800', '1 week'],
  ['2592000', '30 days'], ['31536000', '1 year']];

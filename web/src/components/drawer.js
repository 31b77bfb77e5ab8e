// A panel at the right edge with the details of the selected list item. The list stays
// usable. Escape closes the panel.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { html } from 'htm/preact';
import { route } from '../state/page.js';
import { Icon } from './controls.js';
/** @import { ComponentChildren } from 'preact' */

/** Focuses the first of these elements that can take the focus, unless another element has it. @param {(Element | null)[]} candidates */
function returnFocus(candidates) {
  for (const it of candidates)
    if (document.activeElement === document.body && (it instanceof HTMLElement || it instanceof SVGElement)) it.focus();
}

/**
 * Closing returns the focus to the element that selected the item, or else to the item's link in the list.
 * `closeHref`: the URL of the page without the drawer. `id`: a part of the link that selects the item.
 * @param {{ label: string, closeHref: string, id?: string, children?: ComponentChildren }} props
 */
export function Drawer({ label, closeHref, id = route.value.id, children }) {
  const panel = useRef(/** @type {HTMLElement | null} */ (null));
  const back = useRef({ opener: /** @type {Element | null} */ (null), id: '' });
  useLayoutEffect(() => {
    if (!id) return; // the drawer is closing
    back.current = { opener: document.querySelector('main :focus:not(.drawer, .drawer *)'), id };
    panel.current?.focus();
  }, [id]);
  // The focus reaches the body only after the panel has been removed.
  useLayoutEffect(() => () => queueMicrotask(() => returnFocus([back.current.opener,
    document.querySelector(`main tr a[href*="${back.current.id}"]`), document.getElementById('main')])), []);
  useLayoutEffect(() => {
    /** @param {KeyboardEvent} event */
    const press = (event) => {
      // Menus and dialogs use this key themselves.
      if (event.key === 'Escape' && panel.current?.isConnected && !document.querySelector('dialog[open], .menu-list'))
        location.hash = closeHref;
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, [closeHref]);
  return html`
    <aside class="drawer" ref=${panel} tabindex="-1" aria-label=${label}>
      <a class="button bare drawer-close" href=${closeHref} aria-label="Close">
        <${Icon} name="close" /></a>
      ${children}
    </aside>`;
}

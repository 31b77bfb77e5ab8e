// A panel at the right edge with the details of the selected list item. The list stays
// usable. Escape closes the panel.
import { useLayoutEffect, useRef } from 'preact/hooks';
import { html } from 'htm/preact';
import { Icon } from './controls.js';
/** @import { ComponentChildren } from 'preact' */

/**
 * `closeHref`: the URL of the page without the drawer.
 * @param {{ label: string, closeHref: string, children?: ComponentChildren }} props
 */
export function Drawer({ label, closeHref, children }) {
  const panel = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const back = document.activeElement;
    panel.current?.focus();
    /** @param {KeyboardEvent} event */
    const press = (event) => {
      // Menus and dialogs use this key themselves.
      if (event.key === 'Escape' && panel.current?.isConnected && !document.querySelector('dialog[open], .menu-list'))
        location.hash = closeHref;
    };
    addEventListener('keydown', press);
    return () => {
      removeEventListener('keydown', press);
      if (back instanceof HTMLElement && back.isConnected) back.focus();
    };
  }, []);
  return html`
    <aside class="drawer" ref=${panel} tabindex="-1" aria-label=${label}>
      <a class="button bare drawer-close" href=${closeHref} aria-label="Close">
        <${Icon} name="close" /></a>
      ${children}
    </aside>`;
}

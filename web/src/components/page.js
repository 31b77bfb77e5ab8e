// The parts that give every page the same structure: header, tabs, cards, tables, empty states.
import { useEffect, useId } from 'preact/hooks';
import { html } from 'htm/preact';
import { Icon, ProblemBox } from './controls.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { Problem } from '../api/client.js' */
/** @import { IconName } from './controls.js' */

/**
 * The root of a page. `about` is a line below the title. `actions` are buttons, with the primary
 * one last. `back` is the link to the list that the page belongs to.
 * @param {{ title: unknown, about?: unknown, actions?: unknown, className?: string,
 *   back?: { href: string, title: string }, children?: ComponentChildren }} props
 */
export const Page = ({ title, about, actions, back, className = '', children }) => html`
  <main class=${`page ${className}`} id="main" tabindex="-1">
    <div class="page-head">
      <div class="page-title">
        ${back && html`<a href=${back.href}><${Icon} name="left" />${back.title}</a>`}
        <h1>${title}</h1>
        ${about && html`<p class="muted">${about}</p>`}
      </div>
      ${actions}
    </div>
    ${children}
  </main>`;

/** Focuses the page of the item `name`, because the link that led to it no longer exists. @param {string} [name] */
export const useFocusAfterLink = (name) => useEffect(() => {
  if (name && document.activeElement === document.body) document.getElementById('main')?.focus();
}, [name]);

/**
 * Links to the views of a page. `current` is the `href` of the view that is shown.
 * @param {{ label: string, current: string,
 *   tabs: { title: string, href: string, count?: number }[] }} props
 */
export const Tabs = ({ label, tabs, current }) => html`
  <nav class="tabs" aria-label=${label}>${tabs.map(({ title, href, count }) => html`
    <a key=${href} href=${href} aria-current=${href === current ? 'true' : undefined}>
      ${title}${count != null && html`${' '}<span class="state num">${count}</span>`}</a>`)}
  </nav>`;

/** @param {{ title?: unknown, actions?: unknown, className?: string, children?: ComponentChildren }} props */
export function Card({ title, actions, className = '', children }) {
  const id = useId();
  return html`
    <section class=${`card ${className}`} aria-labelledby=${title && id}>
      ${(title || actions) && html`<div class="card-head">
        ${title && html`<h2 id=${id}>${title}</h2><span class="spring"></span>`}${actions}</div>`}
      ${children}
    </section>`;
}

/**
 * The content of an empty list. `actions` offer the next step: buttons or a command.
 * @param {{ icon?: IconName, title: string, actions?: unknown, children?: ComponentChildren }} props
 */
export const Empty = ({ icon, title, actions, children }) => html`
  <div class="empty">
    ${icon && html`<${Icon} name=${icon} />`}
    <p><strong>${title}</strong></p>
    ${children && html`<p>${children}</p>`}
    ${actions && html`<div class="empty-next">${actions}</div>`}
  </div>`;

/** Replaces a list that the user may not read. @param {{ what: string, why: string }} props */
export const Denied = ({ what, why }) => html`
  <${Empty} icon="lock" title=${`You cannot see the ${what.toLowerCase()}.`}>${why}<//>`;

/**
 * Until useLoad() has data, shows its error, or "Loading…". `what` is a noun: "the users".
 * @param {{ of: { problem: Problem | null, reload?: () => void }, what: string }} props
 */
export const Pending = ({ of: { problem, reload }, what }) => (problem
  ? html`<${ProblemBox} problem=${problem} doing=${`Loading ${what}`} onRetry=${reload} />`
  : html`<p class="muted">Loading…</p>`);

/**
 * Keeps a dialog from being submitted until the data that its action depends on has loaded, and after a failure.
 * @param {Parameters<typeof Pending>[0] & { of: { data: unknown } }} props
 */
export const Required = ({ of, what }) => (of.problem || !of.data) && html`
  <div class=${`not-ready ${of.problem ? '' : 'offscreen'}`}><${Pending} of=${of} what=${what} /></div>`;

/**
 * A table whose rows become blocks on a phone. The first column names the row. A column without
 * a title holds the row's buttons. `className` may be "num", or "extra" to hide it on a phone.
 * @template Row
 * @param {{ label: string, rows: Row[], keyOf: (row: Row) => string,
 *   columns: { title?: string, className?: string, cell: (row: Row) => unknown }[] }} props
 */
export const Table = ({ label, columns, rows, keyOf }) => html`
  <table class="table stack" aria-label=${label}>
    <thead><tr>${columns.map(({ title, className }) => html`
      <th scope="col" class=${className}>${title ?? html`<span class="offscreen">Actions</span>`}</th>`)}
    </tr></thead>
    <tbody>${rows.map((row) => html`
      <tr key=${keyOf(row)}>${columns.map(({ title, className, cell }, i) => (i
        ? html`<td class=${title ? className : 'actions'} data-label=${title}>${cell(row)}</td>`
        : html`<th scope="row" class=${className}>${cell(row)}</th>`))}</tr>`)}
    </tbody>
  </table>`;

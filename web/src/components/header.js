// The sidebar, which is a drawer on a phone, and the banners and notices of all pages.
import { effect, signal } from '@preact/signals';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { routes } from '../api/routes.js';
import { clock, visible } from '../lib/format.js';
import { machine } from '../lib/machine.js';
import { connection, isStale, lostAt } from '../state/events.js';
import { whyNot } from '../state/login.js';
import { node, nodeProblem } from '../state/node.js';
import {
  curlButtons, dismiss, go, hrefOf, morePages, notices, pageGroups, remembered, route, theme, units,
} from '../state/page.js';
import { Advice, elementsOf, Icon, Logo, Menu, withCode } from './controls.js';
import { LoginMenu } from './login.js';
import { MachineMark, MachineMenu } from './nodes/nodes.js';
import { Search } from './search.js';
/** @import { Page } from '../state/page.js' */
/** @import { MenuItem } from './controls.js' */

const states = {
  waiting: ['idle', 'Connecting'],
  live: ['good', 'Live'],
  stale: ['warn', 'Stale', 'The node is not receiving the changes of its cluster. The data shown may be out of date.'],
  lost: ['bad', 'No contact'],
};

function Connection() {
  const [tone, text, title = text] = states[connection.value === 'live' && isStale.value ? 'stale' : connection.value];
  return html`
    <span class=${`pill ${tone}`} role="status" title=${title}>
      <span class="dot"></span><span class="pill-text">${text}</span></span>`;
}

/** @type {Record<typeof theme.value, { next: typeof theme.value, name: string }>} */
const themes = {
  auto: { next: 'light', name: 'system' },
  light: { next: 'dark', name: 'light' },
  dark: { next: 'auto', name: 'dark' },
};

/** Other pages, and how this browser shows all of them. */
function GearMenu() {
  const { next, name } = themes[theme.value];
  const hasBits = units.value === 'bits';
  const hasCurl = curlButtons.value === 'shown';
  /** @type {MenuItem[]} */
  const items = [
    ...morePages.map((page) => ({
      label: page.title, run: () => go(page.name),
    })),
    {
      label: 'Speeds in bits', isOn: hasBits, hasLine: true,
      run: () => { units.value = hasBits ? 'bytes' : 'bits'; },
    },
    { label: `Colours: ${name}`, run: () => { theme.value = next; } },
    {
      label: 'Show curl commands', isOn: hasCurl,
      run: () => { curlButtons.value = hasCurl ? 'hidden' : 'shown'; },
    },
  ];
  return html`<${Menu} label="More pages and settings" face="More" items=${items} />`;
}

/** @type {Record<string, string>} the other pages have an icon of their own name */
const icons = { files: 'folder', docs: 'file' };

/** Remembered, so that the next visit shows the complete navigation before the node responds. */
const hasCluster = remembered(`firn.cluster ${location.pathname}`, ['unknown', 'yes', 'no']);
effect(() => {
  if (node.value) hasCluster.value = node.value.cluster.state === 'none' ? 'no' : 'yes';
});

/** @param {Page} page */
const isCurrent = ({ name }) => name === (route.value.page.of ?? route.value.page.name);

/** @param {Page[]} pages */
const linksTo = (pages) => pages.map((it) => html`
  <a key=${it.name} href=${hrefOf(it.name)} onClick=${closeDrawer} aria-current=${isCurrent(it) ? 'page' : undefined}>
    <${Icon} name=${icons[it.name] ?? it.name} />${it.title}</a>`);

/** @param {{ title: string, head?: unknown, children?: unknown }} props */
const Group = ({ title, head, children }) => html`
  <div role="group" aria-label=${title}>${head || html`<p class="group-head">${title}</p>`}${children}</div>`;

/** The group stays open when the user leaves its page, so that the link under the pointer does not move. */
function ClusterGroup() {
  const hasCurrent = pageGroups.cluster.some(isCurrent);
  const [isOpen, setOpen] = useState(hasCurrent);
  useLayoutEffect(() => {
    if (hasCurrent) setOpen(true);
  }, [route.value.page]);
  const canFold = hasCluster.value === 'no';
  return html`
    <${Group} title="Cluster" head=${canFold && html`
      <button type="button" class="group-head" aria-expanded=${isOpen} title="These pages need a cluster"
        onClick=${() => setOpen(!isOpen)}>Cluster<${Icon} name=${isOpen ? 'down' : 'right'} /></button>`}>
      ${(isOpen || !canFold) && linksTo(pageGroups.cluster)}<//>`;
}

/** The lower groups wait until it is known whether the first of them is folded, so that no link moves. */
const Navigation = () => html`
  <nav class="pages" aria-label="Pages">
    ${linksTo(pageGroups.first)}
    <${Group} title="Content">${linksTo(pageGroups.content)}<//>
    ${(hasCluster.value !== 'unknown' || nodeProblem.value) && html`
      <${ClusterGroup} />
      <${Group} title="This node">
        ${linksTo(pageGroups.node)}
        ${!whyNot('metrics:read') && html`
          <a href=${routes.metrics()} target="_blank" title="For Prometheus; opens in a new tab" onClick=${closeDrawer}>
            <${Icon} name="metrics" />Metrics<${Icon} name="outside" /></a>`}
      <//>`}
  </nav>`;

/** While the drawer is open, the rest of the page is inert. */
export const isDrawerOpen = signal(false);

function closeDrawer() {
  isDrawerOpen.value = false;
}
addEventListener('hashchange', closeDrawer);
matchMedia('(max-width: 56rem)').addEventListener('change', closeDrawer); // as in layout.css

export function Sidebar() {
  const root = useRef(/** @type {HTMLElement | null} */ (null));
  const wasOpen = useRef(false);
  const isOpen = isDrawerOpen.value;
  useLayoutEffect(() => {
    if (isOpen !== wasOpen.current)
      elementsOf(root.current, isOpen ? '.pages a' : '.opener')[0].focus();
    wasOpen.current = isOpen;
  }, [isOpen]);
  return html`
    <header class=${`sidebar ${isOpen ? 'open' : ''}`} ref=${root}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && closeDrawer()}>
      <div class="top" inert=${isOpen}>
        <button type="button" class="button bare opener" aria-label="Menu" aria-controls="rail"
          aria-expanded=${isOpen} onClick=${() => { isDrawerOpen.value = true; }}>
          <${Icon} name="menu" /></button>
        <span class="brand"><${Logo} />Firn</span>
        <${Connection} />
        <${MachineMenu} />
      </div>
      <div class="scrim" onClick=${closeDrawer}></div>
      <div class="rail" id="rail">
        <button type="button" class="button bare closer" aria-label="Close the menu"
          onClick=${closeDrawer}><${Icon} name="close" /></button>
        <${Search} />
        <${Navigation} />
        <div class="rail-foot"><${LoginMenu} /><${GearMenu} /></div>
      </div>
    </header>`;
}

/** The page of another node has MachineMark. */
const LostMark = () => !machine && lostAt.value > 0 && html`
  <div class="machine-mark lost" role="alert">
    <strong>No contact with ${visible(node.value?.name) || 'the node'} since
      ${' '}${clock(lostAt.value)}.</strong>
    ${' '}The data shown may be out of date. Check that firnd is running.
    This page reconnects automatically.
  </div>`;

export const Banners = () => html`<${LostMark} /><${MachineMark} />`;

export const Notices = () => html`
  <div class="notices" role="status" aria-live="polite">
    ${notices.value.map((notice) => html`
      <div key=${notice.id} class=${`notice ${notice.kind}`}>
        <div>
          <p>${(notice.kind === 'error' ? withCode : visible)(notice.text)}</p>
          <${Advice} of=${notice} />
        </div>
        <button type="button" class="button bare" aria-label="Dismiss"
          onClick=${() => dismiss(notice.id)}><${Icon} name="close" /></button>
      </div>`)}
  </div>`;

// The head of all pages, and the messages at their foot.
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { machine } from '../lib/machine.js';
import { connection, lostAt } from '../state/events.js';
import { node } from '../state/node.js';
import {
  curlButtons, dismiss, morePages, notices, pages, route, theme, units,
} from '../state/page.js';
import { Advice, Icon, Logo, Menu } from './controls.js';
import { LoginMenu } from './login.js';
import { MachineMark, MachineMenu } from './machines.js';
import { Search } from './search.js';
/** @import { MenuItem } from './controls.js' */

const states = {
  waiting: ['idle', 'Connecting'],
  live: ['good', 'Live'],
  lost: ['bad', 'No contact'],
};

function Connection() {
  const [tone, text] = states[connection.value];
  return html`
    <span class=${`pill ${tone}`} role="status" title=${text}>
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
      label: page.title, run: () => { location.hash = page.href; },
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
  return html`<${Menu} label="More pages and settings" icon="gear" items=${items} />`;
}

function Navigation() {
  const { page } = route.value;
  return html`
    <nav class="pages" aria-label="Pages">
      ${pages.map((it) => html`
        <a key=${it.name} href=${it.href}
          aria-current=${it.name === (page.of ?? page.name) ? 'page' : undefined}>
          ${it.title}</a>`)}
    </nav>`;
}

/** The page of another node has MachineMark. */
const LostMark = () => !machine && lostAt.value > 0 && html`
  <div class="machine-mark lost" role="alert">
    <strong>No contact with ${visible(node.value?.name) || 'the node'} since
      ${' '}${new Date(lostAt.value).toLocaleTimeString()}.</strong>
    ${' '}The data shown may be out of date. Check that firnd is running.
    This page reconnects automatically.
  </div>`;

export const Header = () => html`
  <header class="top">
    <h1 class="brand"><${Logo} /><span class="brand-name">Firn</span></h1>
    <${MachineMenu} />
    <${Navigation} />
    <span class="spring"></span>
    <${Search} />
    <${Connection} />
    <${GearMenu} />
    <${LoginMenu} />
  </header>
  <${LostMark} />
  <${MachineMark} />`;

export const Notices = () => html`
  <div class="notices" role="status" aria-live="polite">
    ${notices.value.map((notice) => html`
      <div key=${notice.id} class=${`notice ${notice.kind}`}>
        <div>
          <p>${visible(notice.text)}</p>
          <${Advice} of=${notice} />
        </div>
        <button type="button" class="button bare" aria-label="Dismiss"
          onClick=${() => dismiss(notice.id)}><${Icon} name="close" /></button>
      </div>`)}
  </div>`;

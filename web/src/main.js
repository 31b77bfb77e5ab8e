// Starts the dashboard and shows the page that the address names.
import './styles/base.css';
import './styles/controls.css';
import './styles/layout.css';
import './styles/network.css';
import './styles/map.css';
import './styles/nodes.css';
import './styles/transfers.css';
import './styles/docs.css';
import './styles/pages.css';
import './styles/images.css';
import './styles/overview.css';
import './styles/files.css';
import './styles/explorer.css';
import { effect, untracked } from '@preact/signals';
import { render } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { html } from 'htm/preact';
import { machine } from './lib/machine.js';
import { startState } from './state/index.js';
import { canResume, session, startLogin, wantedLogin, whyNot, whyNotForAll } from './state/login.js';
import { afterLoginLink } from './state/login_link.js';
import { route } from './state/page.js';
import { DropZone, UploadTray } from './components/uploads.js';
import { Dialog, Reason } from './components/controls.js';
import { Banners, isDrawerOpen, Notices, Sidebar } from './components/header.js';
import { Card, Denied, Page } from './components/page.js';
import { Access } from './pages/access.js';
import { Api } from './pages/api.js';
import { Configurations } from './pages/configurations.js';
import { Documents } from './pages/documents.js';
import { Events } from './pages/events.js';
import { Files } from './pages/files.js';
import { Images } from './pages/images.js';
import { Keys } from './pages/keys.js';
import { Limits } from './pages/limits.js';
import { Log } from './pages/log.js';
import { Login } from './pages/login.js';
import { Nodes } from './pages/nodes.js';
import { ThisMachine } from './pages/node.js';
import { Overview } from './pages/overview.js';
import { Services } from './pages/services.js';
import { Settings } from './pages/settings.js';
import { Transfers } from './pages/transfers.js';

/** @type {Record<string, () => unknown>} by the names in state/page.js */
const shown = {
  overview: Overview,
  nodes: Nodes,
  images: Images,
  files: Files,
  transfers: Transfers,
  limits: Limits,
  keys: Keys,
  docs: Documents,
  configurations: Configurations,
  services: Services,
  access: Access,
  settings: Settings,
  node: ThisMachine,
  logs: Log,
  events: Events,
  api: Api,
};

/** Why the user may not read a page. @type {Record<string, (() => string) | undefined>} */
const whyHidden = {
  images: () => whyNot('images:read'),
  files: () => whyNot('blobs:read'),
  transfers: () => whyNot('blobs:read'),
  docs: () => whyNotForAll('docs:read'),
  configurations: () => whyNot('configs:read'),
};

/**
 * Moves the focus by script: following the link would change the part of the address
 * after "#", which names the page.
 * @param {Event} event
 */
const skip = (event) => {
  event.preventDefault();
  document.getElementById('main')?.focus();
};

/** A new page starts at its top, and gets the focus if the link that was followed is gone. */
function ShownPage() {
  const { name, title } = route.value.page;
  const isFirst = useRef(true);
  useLayoutEffect(() => {
    if (!isFirst.current) {
      scrollTo(0, 0);
      if (document.activeElement === document.body)
        document.getElementById('main')?.focus({ preventScroll: true });
    }
    isFirst.current = false;
  }, [name]);
  const why = whyHidden[name]?.();
  return why ? html`<${Page} title=${title}><${Card}><${Denied} what=${title} why=${why} /><//><//>`
    : html`<${shown[name]} />`;
}

const mayNeedLogin = () => !machine && (session.value === undefined || session.value?.kind === 'nobody');

// A page waits for the permissions, so that it sends no request that must fail.
const App = () => wantedLogin.value && !canResume() ? null : html`
  <a class="skip" href="#main" inert=${isDrawerOpen.value} onClick=${skip}>Skip to content</a>
  <${Sidebar} />
  <div class=${`content ${mayNeedLogin() ? 'undecided' : ''}`} inert=${isDrawerOpen.value}>
    <${Banners} />
    ${session.value !== undefined && html`<${ShownPage} />`}
    <${UploadTray} />
  </div>
  ${session.value === undefined && html`<p class="starting" role="status">Loading…</p>`}
  <aside aria-label="Messages"><${Reason} /><${Notices} /></aside>
  <${Dialog} />
  ${!wantedLogin.value && html`<${DropZone} />`}`;

/**
 * Shows the login form in place of `app`, which stays mounted outside the document so that its forms
 * keep their input. Returns the function that restores `app`.
 * @param {HTMLElement} app
 */
function showLogin(app) {
  const root = document.createElement('div');
  const top = scrollY;
  app.replaceWith(root);
  render(html`<${Login} />${!canResume() && html`<${Notices} />`}`, root);
  return () => {
    render(null, root);
    root.replaceWith(app);
    scrollTo(0, top);
  };
}

afterLoginLink(() => {
  startLogin();
  startState();
  const app = /** @type {HTMLElement} */ (document.getElementById('app'));
  app.replaceChildren(); // "Loading…" of index.html
  render(html`<${App} />`, app);
  effect(() => (wantedLogin.value ? untracked(() => showLogin(app)) : undefined));
});

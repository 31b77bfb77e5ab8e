// Starts the dashboard and shows the page that the address names.
import './styles/base.css';
import './styles/controls.css';
import './styles/layout.css';
import './styles/network.css';
import './styles/transfers.css';
import './styles/docs.css';
import './styles/pages.css';
import '@preact/signals';
import { render } from 'preact';
import { html } from 'htm/preact';
import { startState } from './state/index.js';
import { startLogin, wantedLogin } from './state/login.js';
import { route } from './state/page.js';
import { DropZone } from './components/uploads.js';
import { Dialog } from './components/controls.js';
import { Header, Notices } from './components/header.js';
import { Api } from './pages/api.js';
import { Documents } from './pages/documents.js';
import { Events } from './pages/events.js';
import { Files } from './pages/files.js';
import { Images } from './pages/images.js';
import { Limits } from './pages/limits.js';
import { Log } from './pages/log.js';
import { Login } from './pages/login.js';
import { Nodes } from './pages/machines.js';
import { ThisMachine } from './pages/node.js';
import { Overview } from './pages/overview.js';
import { Transfers } from './pages/transfers.js';

/** @type {Record<string, () => unknown>} by the names in state/page.js */
const shown = {
  overview: Overview, files: Files, images: Images, transfers: Transfers, machines: Nodes,
  docs: Documents, node: ThisMachine, limits: Limits, events: Events, log: Log, api: Api,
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

const App = () => wantedLogin.value ? html`<${Login} />` : html`
  <a class="skip" href="#main" onClick=${skip}>Skip to content</a>
  <${Header} />
  <${shown[route.value.page.name]} />
  <${Notices} />
  <${Dialog} />
  <${DropZone} />`;

startLogin();
startState();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app')));

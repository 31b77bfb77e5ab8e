// Starts the state, and reads lists again that an event is about.
import { effect } from '@preact/signals';
import { onUnconfirmed } from '../api/client.js';
import { machine } from '../lib/machine.js';
import { visible } from '../lib/format.js';
import { docsChanged } from './documents.js';
import { connection, logEvent, lostAt, startEvents } from './events.js';
import { eventListeners } from './loading.js';
import { loadSession, wantedLogin } from './login.js';
import { machinesChanged } from './nodes.js';
import { healthChanged, loadNode, node, nodeChanged, nodeProblem } from './node.js';
import { discoveryChanged, peersChanged } from './peers.js';
import { storageChanged } from './storage.js';
import { topologyChanged } from './topology.js';
import { isOver, loadTransfers, transferChanged, transfers } from './transfers.js';
/** @import { OnEvent } from './events.js' */

function loadAll() {
  loadNode();
  loadTransfers();
}

function linksChanged() {
  healthChanged();
  nodeChanged();
  machinesChanged();
  peersChanged();
  topologyChanged();
}

const blobEvents = new Set(['blob_added', 'blob_removed', 'blob_state', 'tag']);

/** @type {OnEvent} */
function onEvent(type, data, id) {
  logEvent(type, data, id);
  reloadAfter(type, data);
}

/** @type {OnEvent} */
function reloadAfter(type, data) {
  for (const listener of eventListeners) listener(type, data);
  if (type === 'transfer') transferChanged(data);
  else if (blobEvents.has(type)) storageChanged();
  else if (['peer', 'member', 'labels', 'drain'].includes(type)) linksChanged();
  else if (type === 'doc') docsChanged();
  else if (type === 'p2p') linksChanged();
  else if (type === 'discovery') {
    discoveryChanged();
    healthChanged();
  } else if (type === 'reset') {
    loadAll();
    loadSession();
    healthChanged();
    storageChanged();
    machinesChanged();
    peersChanged();
    topologyChanged();
    docsChanged();
  }
}

// "2 ↓ attic · Firn": the number of active transfers and the name of the node. A hidden tab does not know that number.
function showTitle() {
  if (wantedLogin.value) {
    document.title = 'Log in · Firn';
    return;
  }
  const busy = connection.value !== 'waiting' && (transfers.value ?? []).filter((t) => !isOver(t)).length;
  const name = visible(node.value?.name);
  const state = lostAt.value ? 'No contact · ' : busy ? `${busy} ↓ ` : '';
  document.title = `${state}${name ? `${name} · ` : ''}Firn`;
}

export function startState() {
  effect(showTitle);
  // The style makes all grey that may no longer be true.
  effect(() => {
    document.documentElement.classList.toggle('lost', lostAt.value > 0);
  });
  loadAll();
  startEvents(onEvent);
  onUnconfirmed(() => reloadAfter('reset', {}));
  // Why there is no contact with another node.
  effect(() => {
    if (machine && connection.value === 'lost') loadNode();
  });
  // The event stream notices when contact with the node is lost. Until there was
  // contact, everything is read again every few seconds.
  setInterval(() => {
    if (nodeProblem.value && connection.value !== 'live' && !wantedLogin.value && !document.hidden) loadAll();
  }, 3000);
}

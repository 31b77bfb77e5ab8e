// The last lines of the node's log.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { asProblem, call } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import { poll } from '../state/loading.js';
import { watchPeers, withNames } from '../state/peers.js';
import { CopyButton, ProblemBox, withText } from '../components/controls.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

const most = 500;

/** @type {Signal<Rest.LogLine[] | null>} */
const lines = signal(null); // the newest last
/** @type {Signal<Problem | null>} */
const logProblem = signal(null);
const level = signal('info');

async function readLog() {
  try {
    lines.value = (await call('GET', routes.logs({ level: level.value, limit: most }))).items;
    logProblem.value = null;
  } catch (error) {
    logProblem.value = asProblem(error);
  }
}

const polled = poll(readLog, 2000);

/** @type {Record<string, string>} */
const tones = { warn: 'warn', error: 'bad' };

/** @param {{ line: Rest.LogLine }} props */
const Line = ({ line }) => html`
  <li class="event"><span class="num muted" title=${line.time}>${
      new Date(line.time).toLocaleTimeString()}</span>
    <span class=${`state ${tones[line.level] ?? ''}`}>${line.subject}</span>
    <span class="wrap">${withNames(line.text)}</span></li>`;

export function Log() {
  useEffect(polled.watch, []);
  useEffect(watchPeers, []); // their names
  const list = lines.value;
  return html`
    <main class="page" id="main" tabindex="-1">
      <section class="card" aria-labelledby="log-title">
        <div class="card-head">
          <h2 id="log-title">Log</h2>
          <span class="spring"></span>
          <label class="offscreen" for="log-level">Lines shown</label>
          <select id="log-level" class="narrow" value=${level.value}
            onChange=${withText((text) => { level.value = text; polled.now(); })}>
            <option value="debug">All lines</option>
            <option value="info">Without debug lines</option>
            <option value="warn">Warnings and errors</option>
            <option value="error">Errors</option>
          </select>
          <a class="button small" href=${routes.diag({ download: 'firn-report.json' })}
            title="Diagnostics for a bug report, without passwords or keys"
            download="firn-report.json">Save a report</a>
          <${CopyButton} text=${curl('GET', routes.logs())} what="Curl command" label="curl" />
        </div>
        ${logProblem.value && html`<${ProblemBox} problem=${logProblem.value}
          doing="Loading the log" onRetry=${polled.now} />`}
        ${list && (list.length ? html`
          <ol class="events" aria-label="Lines, newest first">${[...list].reverse().map((line) => html`
            <${Line} key=${line.seq} line=${line} />`)}</ol>`
          : html`<p class="muted">No log lines at this level.</p>`)}
      </section>
    </main>`;
}

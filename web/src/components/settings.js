// The settings of the node. Cluster-wide settings can be edited here.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { asProblem, call } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import { node } from '../state/node.js';
import { complain, say } from '../state/page.js';
import { ask, CopyButton, ProblemBox, withText } from './controls.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

/** @type {Signal<Rest.Setting[] | null>} */
const settings = signal(null);
/** @type {Signal<Problem | null>} */
const settingsProblem = signal(null);

async function loadSettings() {
  try {
    settings.value = (await call('GET', routes.config())).items;
    settingsProblem.value = null;
  } catch (error) {
    settingsProblem.value = asProblem(error);
  }
}

const origins = {
  default: 'by default', cluster: 'from the cluster', file: 'from the file',
  env: 'from the environment', flag: 'by a flag',
};

// ---- a change ---------------------------------------------------------------

const ownNames = /^(data_dir|(node|cluster|http|p2p|discovery|access)\.)/; // local only

/**
 * A value from a file, the environment or a flag overrides the cluster.
 * @type {(of: Rest.Setting) => boolean}
 */
const canChange = (of) => node.value?.cluster?.state === 'member' && !ownNames.test(of.name) &&
  (of.source === 'default' || of.source === 'cluster');

const takenMs = 1000; // time for a change to reach all nodes

/** @param {Rest.Setting} of */
async function change({ name, text, next, help, default: usual }) {
  const form = await ask({
    title: name,
    confirm: 'Change',
    body: html`
      <p>${help}</p>
      <div class="field"><label for="setting">Value</label>
        <input id="setting" type="text" name="value" autocomplete="off" placeholder=${usual}
          value=${next ?? text} /></div>
      <div class="field"><label for="setting-at">Where</label>
        <select id="setting-at" name="at"><option value="">this node</option>
          <option value="all">all nodes of the cluster</option></select></div>`,
  });
  if (!form) return;
  const label = form.at ? null : `id=${node.value?.id}`;
  try {
    const answer = await call('PATCH', routes.sharedSettings(),
      { label, values: { [name]: form.value.trim() || null } });
    say(`${name} ${answer.at_start.length ? 'will change when firnd restarts' : 'was changed'}`);
    setTimeout(loadSettings, takenMs);
  } catch (problem) {
    complain(problem, `Changing ${name}`);
  }
}

// ---- the table --------------------------------------------------------------

/** @param {{ of: Rest.Setting }} props */
const SettingRow = ({ of }) => html`
  <tr class=${of.source === 'default' ? '' : 'is-set'}>
    <th scope="row"><code>${of.name}</code><span class="sub muted">${of.help}</span></th>
    <td><code class="wrap">${visible(of.text) || '–'}</code>${of.next && html`
      <span class="sub muted">${of.next} after a restart</span>`}${canChange(of) && html`
      ${' '}<button type="button" class="button small" aria-label=${`Change ${of.name}`}
        onClick=${() => change(of)}>Change</button>`}</td>
    <td class="second muted">${origins[of.source]}${of.where && html`<br />${visible(of.where)}`}</td>
  </tr>`;

export function SettingsCard() {
  const [text, setText] = useState('');
  const [isAll, setAll] = useState(false);
  useEffect(() => {
    loadSettings();
  }, []);
  const low = text.trim().toLowerCase();
  const found = (settings.value ?? []).filter((it) =>
    (isAll || low || it.source !== 'default') && `${it.name} ${it.help}`.toLowerCase().includes(low));
  return html`
    <section class="card settings-card" aria-labelledby="settings-title">
      <div class="card-head">
        <h2 id="settings-title">Settings</h2>
        <span class="spring"></span>
        <label class="offscreen" for="settings-search">Search settings</label>
        <input id="settings-search" class="search" type="search" autocomplete="off"
          placeholder="Name or description" value=${text} onInput=${withText(setText)} />
        <button type="button" class="button small" aria-pressed=${String(isAll)}
          onClick=${() => setAll(!isAll)}>All</button>
        <${CopyButton} text=${curl('GET', routes.config())} what="Curl command" label="curl" />
      </div>
      ${settingsProblem.value && html`<${ProblemBox} problem=${settingsProblem.value}
        doing="Loading the settings" onRetry=${loadSettings} />`}
      ${found.length > 0 ? html`
        <table class="table settings">
          <caption class="offscreen">Settings</caption>
          <thead><tr><th scope="col">Setting</th><th scope="col">Value</th>
            <th scope="col" class="second">Source</th></tr></thead>
          <tbody>${found.map((it) => html`<${SettingRow} key=${it.name} of=${it} />`)}</tbody>
        </table>` : settings.value && html`
        <p class="muted">${low ? 'No settings match.'
          : 'All settings have their defaults. Select “All” to list them.'}</p>`}
    </section>`;
}

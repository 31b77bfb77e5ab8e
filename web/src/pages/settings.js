// Settings: every value of the node with its source, and the values that the cluster shares.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { isSetAtRunTime, settingText } from '../lib/limits.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { watchMachines } from '../state/nodes.js';
import { node } from '../state/node.js';
import { hrefOf } from '../state/page.js';
import { isChanged, isShareable, useSettings } from '../state/settings.js';
import { Badge, Button, CopyButton, withText } from '../components/controls.js';
import { Card, Empty, Pending, Table } from '../components/page.js';
import {
  isLocal, openChange, openDescription, SettingsPage, sourceNames, targetName,
} from '../components/settings.js';
/** @import { Setting } from '../state/settings.js' */

const appliedMs = 1000; // nodes apply a shared value within this time

/** The row has the first clause of the description; the name opens all of it. @param {Setting} setting */
const nameCell = (setting) => html`
  <button type="button" class="link-button" aria-haspopup="dialog"
    onClick=${() => openDescription(setting)}><code>${setting.name}</code></button>
  <div class="hint setting-help">${setting.help.split(/[.;:] /)[0]}</div>`;

/** @param {Setting} setting */
const valueCell = (setting) => html`
  <code class="wrap">${visible(settingText(setting)) || '–'}</code>
  ${setting.next != null && html`<div><${Badge} tone="warn">${visible(setting.next) || 'empty'} after a restart<//></div>`}`;

/** @param {Setting} setting */
function sourceCell(setting) {
  const { source, where, shared } = setting;
  const isUsed = (/** @type {Rest.SharedSetting} */ it) =>
    source === 'cluster' && targetName(it.label) === targetName(where);
  const isOverriding = isLocal(setting) && shared.some((it) => !it.label || it.label === `id=${node.value?.id}`);
  return html`
    ${source === 'default' ? html`<span class="muted">Default</span>` : isSetAtRunTime(setting) ? html`
      <span class="state busy">This node</span>${' '}
      <span class="hint wrap">set under <a href=${hrefOf('limits')}>Limits</a> or by <code>firn limits</code></span>` : html`
      <span class="state busy">${sourceNames[source]}</span>${' '}
      <span class="hint wrap">${source === 'cluster' ? `for ${targetName(where)}` : source !== 'flag' && visible(where)}</span>`}
    ${isOverriding && html`${' '}<${Badge} tone="warn">Overrides the shared value<//>`}
    ${shared.filter((it) => !isUsed(it)).map((it) => html`
      <div class="hint wrap" key=${it.label}><code>${visible(it.value)}</code> for ${targetName(it.label)}</div>`)}`;
}

export function Settings() {
  const { items, problem, trouble, why, reload } = useSettings();
  const [text, setText] = useState('');
  const [isEditableOnly, setEditableOnly] = useState(false);
  // After a change, the rows keep their order, so that the row and its focus stay in place.
  const [pinned, setPinned] = useState(/** @type {string[] | null} */ (null));
  useEffect(watchMachines, []);
  const changed = items?.filter(isChanged).map((it) => it.name) ?? [];
  /** @param {Setting} it */
  const rank = (it) => ((pinned ?? changed).includes(it.name) ? 0 : 2) + (isShareable(it) ? 0 : 1);
  const onChanged = () => {
    setPinned(pinned ?? changed);
    reload();
    setTimeout(reload, appliedMs);
  };
  const words = text.toLowerCase().split(/\s+/);
  const found = items?.filter((it) => {
    const all = `${it.name} ${it.help} ${it.text} ${settingText(it)} ${
      isSetAtRunTime(it) ? 'this node' : sourceNames[it.source]}`.toLowerCase();
    return words.every((word) => all.includes(word)) && (!isEditableOnly || isShareable(it));
  });
  /** @type {{ title?: string, cell: (setting: Setting) => unknown }[]} */
  const columns = [
    { title: 'Setting', cell: nameCell },
    { title: 'Value', cell: valueCell },
    { title: 'Source', cell: sourceCell },
    { cell: (setting) => html`<${Button} kind="small" aria-label=${`Change ${setting.name}`}
      why=${isShareable(setting) ? why
        : 'Each node has its own value. Set it in the node’s configuration file, environment or flags.'}
      onClick=${() => openChange({ setting, onChanged })}>Change<//>` },
  ];
  return html`
    <${SettingsPage} about=${`The values that ${visible(node.value?.name) || 'this node'} uses, and where each comes from.`}>
      ${trouble && html`<p class="note warn" role="status">The shared settings are not in effect: ${visible(trouble)}.</p>`}
      <${Card} className="settings" actions=${html`
        <input class="search" type="search" autocomplete="off" aria-label="Search settings"
          placeholder="Search settings" value=${text} onInput=${withText(setText)} />
        <label class="check"><input type="checkbox" checked=${isEditableOnly}
          onChange=${() => setEditableOnly(!isEditableOnly)} />Only those that can be changed here</label>
        <span class="spring"></span>
        ${items && html`<span class="muted">${changed.length} of ${items.length} changed</span>`}
        <${CopyButton} text=${curl('GET', routes.config())} what="Curl command" label="curl" />`}>
        ${(problem || !found) && html`<${Pending} of=${{ problem, reload }} what="the settings" />`}
        ${found && (found.length ? html`
          <${Table} label="Settings" columns=${columns} keyOf=${(/** @type {Setting} */ it) => it.name}
            rows=${found.sort((a, b) => rank(a) - rank(b))} />`
          : html`<${Empty} icon="search" title="No setting matches." />`)}
      <//>
    <//>`;
}

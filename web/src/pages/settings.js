// Settings: every value of the node by subject, with its source, and the values that the cluster shares.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { withUnits } from '../lib/problems.js';
import { groupsOf, isSetAtRunTime, settingText, subjectOf, zeroMeaning } from '../lib/settings.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { watchMachines } from '../state/nodes.js';
import { node } from '../state/node.js';
import { hrefOf, route } from '../state/page.js';
import { isChanged, useSettings } from '../state/settings.js';
import { Badge, Button, CopyButton, elementsOf, withCode, withText } from '../components/controls.js';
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
  <div class="hint setting-help">${withCode(withUnits(setting.help.split(/[.;:] /)[0]))}</div>`;

/** @param {Setting} setting */
const valueCell = (setting) => html`
  <code class="wrap" title=${visible(setting.text)}>${visible(settingText(setting)) || '–'}</code>
  ${zeroMeaning(setting) && html` <span class="hint">(${zeroMeaning(setting)})</span>`}
  ${setting.next != null && html`<div><${Badge} tone="warn">${visible(settingText(setting, setting.next)) || 'empty'} after a restart<//></div>`}`;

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
      <div class="hint wrap" key=${it.label}><code>${visible(settingText(setting, it.value))}</code> for ${targetName(it.label)}</div>`)}`;
}

/** Scrolls to the group at `index`, and moves the focus there. @param {number} index */
function showGroup(index) {
  const card = elementsOf(document.body, '.setting-group')[index];
  card.scrollIntoView();
  elementsOf(card, 'button')[0].focus({ preventScroll: true });
}

export function Settings() {
  const { items, hasShared, problem, trouble, why, reload } = useSettings();
  const { part } = route.value; // "#/settings/TEXT" is a search
  const [text, setText] = useState(part);
  useEffect(() => setText(part), [part]);
  const [isEditableOnly, setEditableOnly] = useState(false);
  const [isChangedOnly, setChangedOnly] = useState(false);
  useEffect(watchMachines, []);
  const onChanged = () => {
    reload();
    setTimeout(reload, appliedMs);
  };
  const words = text.toLowerCase().split(/\s+/);
  const groups = items && groupsOf(items.filter((it) => {
    const all = `${it.name} ${subjectOf(it)} ${it.help} ${it.text} ${settingText(it)} ${
      isSetAtRunTime(it) ? 'this node' : sourceNames[it.source]}`.toLowerCase();
    return words.every((word) => all.includes(word)) && (!isEditableOnly || it.shareable) && (!isChangedOnly || isChanged(it));
  }));
  /** @type {{ title?: string, cell: (setting: Setting) => unknown }[]} */
  const columns = [
    { title: 'Setting', cell: nameCell },
    { title: 'Value', cell: valueCell },
    { title: 'Source', cell: sourceCell },
    { cell: (setting) => html`<${Button} kind="small" aria-label=${`Change ${setting.name}`}
      why=${setting.shareable ? why
        : 'Each node has its own value. Set it in the node’s configuration file, environment or flags.'}
      onClick=${() => openChange({ setting, onChanged })}>Change<//>` },
  ];
  return html`
    <${SettingsPage} className="settings" about=${`The values that ${visible(node.value?.name) || 'this node'} uses, and where each comes from.`}>
      ${trouble && html`<p class="note warn" role="status">The shared settings are not in effect: ${withCode(trouble)}.</p>`}
      <${Card} actions=${html`
        <input class="search" type="search" autocomplete="off" aria-label="Search settings"
          placeholder="Search settings" value=${text} onInput=${withText(setText)} />
        <label class="check"><input type="checkbox" checked=${isChangedOnly}
          onChange=${() => setChangedOnly(!isChangedOnly)} />Only changed values${
            hasShared && items && ` (${items.filter(isChanged).length})`}</label>
        <label class="check"><input type="checkbox" checked=${isEditableOnly}
          onChange=${() => setEditableOnly(!isEditableOnly)} />Only those that can be changed here</label>
        <span class="spring"></span>
        <${CopyButton} text=${curl('GET', routes.config())} what="Curl command" label="curl" />`}>
        ${node.value?.cluster.state === 'none' && html`<p class="hint">Without a cluster, set a value in the node’s
          configuration file, environment or flags, and restart firnd.</p>`}
        ${(problem || !groups) && html`<${Pending} of=${{ problem, reload }} what="the settings" />`}
        ${groups && (groups.length ? html`
          <nav class="folders" aria-label="Subjects">${groups.map(({ title }, i) => html`
            <button type="button" class="tag folder" key=${title} onClick=${() => showGroup(i)}>${title}</button>`)}</nav>`
          : html`<${Empty} icon="search" title="No setting matches." />`)}
      <//>
      ${groups?.map(({ title, rows }) => html`
        <${Card} key=${title} title=${title} className="setting-group">
          <${Table} label=${title} columns=${columns} rows=${rows} keyOf=${(/** @type {Setting} */ it) => it.name} />
        <//>`)}
    <//>`;
}

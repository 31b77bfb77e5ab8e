// The parts of the page Settings: its frame, and the dialog that changes a value.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, visible } from '../lib/format.js';
import { withUnits } from '../lib/problems.js';
import { allowedText, settingText } from '../lib/settings.js';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { newGuard } from '../state/conflicts.js';
import { useHint } from '../state/loading.js';
import { whyNotForward } from '../state/login.js';
import { machines } from '../state/nodes.js';
import { node } from '../state/node.js';
import { hrefOf, route, say } from '../state/page.js';
import { ask, Button, closeDialog, Fact, Field, FormErrorText, withCode, withText } from './controls.js';
import { Page, Tabs } from './page.js';
/** @import { Guard } from '../state/conflicts.js' */
/** @import { Setting } from '../state/settings.js' */
/** @import { FormError } from './controls.js' */

const tabs = [{ title: 'Values', href: hrefOf('settings') }, { title: 'This node', href: hrefOf('node') }];

/** @param {{ about: string, className?: string, children?: unknown }} props */
export const SettingsPage = ({ about, className, children }) => html`
  <${Page} title="Settings" about=${about} className=${className}>
    <${Tabs} label="Settings" tabs=${tabs} current=${hrefOf(route.value.page.name)} />
    ${children}
  <//>`;

export const sourceNames = {
  default: 'Default', cluster: 'Cluster', file: 'File', env: 'Environment', flag: 'Flag',
};

/** The nodes that the label of a shared value selects. @param {string | null} label */
export function targetName(label) {
  if (!label || label === 'all machines') return 'all nodes';
  if (!label.startsWith('id=')) return `nodes with ${visible(label)}`;
  const named = [node.value, ...machines.value ?? []].find((it) => it?.id === label.slice(3));
  return named ? visible(named.name) : machines.value ? 'a former node' : 'one node';
}

/** @param {Setting} setting */
export const isLocal = ({ source }) => source !== 'default' && source !== 'cluster';

/** @param {Setting} setting */
export const openDescription = (setting) => ask({
  title: setting.name,
  body: html`
    <p class="setting-help">${withCode(withUnits(setting.help))}.</p>
    <dl class="facts">
      <${Fact} name="Default"><code>${settingText(setting, setting.default) || 'empty'}</code><//>
      ${setting.allowed && html`<${Fact} name="Allowed values">${allowedText(setting)}<//>`}
    </dl>`,
});

/** @typedef {{ setting: Setting, onChanged: () => void }} ChangeProps */

const noValue = 'No value';

/**
 * `label` is '' for all nodes, and a null `value` removes the shared value.
 * @type {(props: ChangeProps, guard: Guard, label: string, value: string | null) => Promise<void>}
 */
async function store({ setting: { name, shared }, onChanged }, guard, label, value) {
  const target = targetName(label);
  const result = await guard({
    what: `The value for ${label.startsWith('id=') ? `${target} (${label.slice(3, 13)})` : target}`,
    shown: { items: shared }, read: routes.sharedSettings(), wanted: value ?? noValue,
    describe: ({ items }) => {
      const stored = items.find((it) => it.name === name && (it.label ?? '') === label);
      return stored ? stored.value || 'Empty' : noValue;
    },
    write: (condition) => call('PATCH', routes.sharedSettings(), { label: label || null, values: { [name]: value } }, condition),
  });
  const exceptions = result?.not_applied.slice(0, 3).map((it) => it.message) ?? [];
  const more = (result?.not_applied_count ?? 0) - exceptions.length;
  say(`${name} was ${value == null ? 'reset' : exceptions.length ? 'stored' : 'changed'} for ${target}`, [
    ...exceptions, more ? `It does not apply on ${count(more, 'more node')}.` : '',
    result?.at_start.length ? 'The change takes effect when firnd restarts.' : '',
  ].join(' ').trim());
  onChanged();
}

/** @param {ChangeProps} props */
function ChangeForm(props) {
  const { setting } = props;
  const own = `id=${node.value?.id}`;
  const members = machines.value ?? [];
  const labels = [...new Set([own, '', ...setting.shared.map((it) => it.label ?? ''),
    ...members.flatMap((it) => Object.entries(it.labels ?? {}).map((pair) => pair.join('='))).sort(),
    ...members.map((it) => `id=${it.id}`)])];
  /** @param {string} label */
  const storedFor = (label) => setting.shared.find((it) => (it.label ?? '') === label);
  // Start with the shared value that this node uses, so that Reset applies to that value.
  const [label, setLabel] = useState(
    [own, setting.where ?? own, ''].find(storedFor) ?? own);
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [guard] = useState(newGuard);
  const other = label !== own && label.startsWith('id=') ? label.slice(3) : '';
  const theirs = useHint(async () => (other && !whyNotForward()
    ? (await call('GET', routes.config(other))).items.find((it) => it.name === setting.name) : null), { keys: [other] });
  // Until another node has responded, its value is unknown.
  const used = label === own ? setting : other ? theirs : { next: storedFor('')?.value, text: setting.default };
  const conflict = error?.conflict;
  const reset = () => {
    conflict?.accept();
    return store(props, guard, label, null).then(() => closeDialog(), (it) => setError(asProblem(it)));
  };
  /** @param {string} it */
  const choose = (it) => {
    setLabel(it);
    setError(null);
  };

  return html`
    <p class="muted setting-help">${withCode(withUnits(setting.help))}</p>
    <${Field} label="Apply to" name="label" value=${label} onChange=${withText(choose)}
      options=${labels.map((it) => [it, targetName(it) + (it === own ? ' (this node)' : '')])} />
    ${setting.needs_restart && html`<p class="note">A change takes effect when firnd restarts.</p>`}
    ${storedFor(label) && html`<div><${Button} kind="small" onClick=${reset}>
      Reset for ${targetName(label)}${conflict && ' anyway'}<//></div>`}
    <${Field} label="Value" name="value" autofocus onInput=${withText(setTyped)}
      value=${typed ?? storedFor(label)?.value ?? used?.next ?? used?.text ?? ''}
      options=${setting.type === 'bool' ? [['true'], ['false']] : undefined}
      hint=${`${setting.allowed ? `Must be ${allowedText(setting)}. ` : ''}Default: ${settingText(setting, setting.default) || 'empty'}.`} />
    <${FormErrorText} error=${error} />`;
}

/** The dialog shows the node's error directly below the value. @param {ChangeProps} props */
export const openChange = (props) => ask({
  title: props.setting.name,
  confirm: 'Save',
  body: html`<${ChangeForm} ...${props} />`,
  run: ({ label, value }, _form, guard) => store(props, guard, label, value.trim()),
});

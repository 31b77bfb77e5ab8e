// Keys: the consistent keys of the cluster, and its locks. Documents are in documents.js.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { describeValue, expiryText } from '../lib/documents.js';
import { duration, size, visible } from '../lib/format.js';
import { routes } from '../api/routes.js';
import {
  followKeys, keys, keyStore, lockPrefix, locks, oneKey, prefix, showsOwnKeys, useKeyState,
  valueOf, whyNotKey, whyNoWrite,
} from '../state/keys.js';
import { whyNot, whyNotOnConsumer } from '../state/login.js';
import { machines, watchMachines } from '../state/nodes.js';
import { go, hrefOf, route, say } from '../state/page.js';
import { Button, Command, confirmLoss, Pager, withCode } from '../components/controls.js';
import { KeyList, KeysPage, Preview } from '../components/key_list.js';
import { deleteGuarded, removeKey, ValueActions, ValueCard, ValueForm, ValueText } from '../components/key_value.js';
import { Card, Empty, Pending, Table } from '../components/page.js';

/** @import { Key, Value } from '../lib/documents.js' */

/** @param {Rest.Key} item */
const ttlText = ({ ttl_s: ttl }) => (ttl ? duration(ttl) : '–');

// ---- one key ----------------------------------------------------------------

/** @param {{ name: string, one: ReturnType<typeof oneKey>, why: string }} props */
function ChosenKey({ name, one, why }) {
  const [isEditing, setEditing] = useState(false);
  const entry = { key: name };
  const item = one.items.value?.[0];
  const value = item ? valueOf(item) : null;
  const content = () => {
    if (isEditing)
      return html`<${ValueForm} store=${keyStore} entry=${entry} value=${value} why=${why} hasTtl
        onSaved=${one.load} onDone=${() => setEditing(false)} />`;
    if (!one.items.value)
      return html`<${Pending} of=${{ problem: one.problem.value, reload: one.load }} what="the value" />`;
    if (!value) return html`<p class="note">This key does not exist. It may have been deleted, or have expired.</p>`;
    return html`
      <${ValueActions} entry=${entry} why=${whyNotKey(name) || why}
        path=${!/^\.\.?$/.test(name) && routes.kvKey(name, { consistency: 'local' })}
        onEdit=${() => setEditing(true)} onDelete=${() => removeKey(keyStore, entry, value, () => go('keys'))} />
      <${ValueText} v=${value} name=${name} />
      <p class="hint">Revision ${item?.revision}. ${expiryText(value.ttl)}</p>`;
  };
  return html`<${ValueCard} entry=${entry} isEditing=${isEditing} onClose=${() => go('keys')}>${content()}<//>`;
}

// ---- all keys ---------------------------------------------------------------

/** @type {{ title: string, className: string, cell: (item: Rest.Key) => unknown }[]} */
const keyColumns = [
  { title: 'Value', className: 'preview second', cell: ({ value }) => html`<${Preview} text=${value} otherwise="binary" />` },
  { title: 'Size', className: 'num', cell: (item) => size(valueOf(item).total) },
  { title: 'Time to live', className: 'num', cell: ttlText },
];

/** @param {string} text */
function setPrefix(text) {
  prefix.value = text;
  keys.firstPage();
}

function toggleOwnKeys() {
  showsOwnKeys.value = !showsOwnKeys.value;
  keys.firstPage();
}

/** @param {{ why: string }} props */
function AllKeys({ why }) {
  const { part, parts } = route.value;
  const name = part === 'key' ? parts[1] ?? '' : '';
  const one = useMemo(() => oneKey(name), [name]);
  const [current] = useState({ name, one }); // for the stream, which outlives a choice
  Object.assign(current, { name, one });
  useEffect(() => { if (name) one.load(); }, [one]);
  useEffect(() => {
    keys.load();
    return followKeys('', (key) => {
      if (key == null || key.startsWith(prefix.value)) keys.changed();
      if (current.name && (key == null || key === current.name)) current.one.changed();
    });
  }, []);
  return html`
    <div class="key-browser">
      <${KeyList} list=${keys} prefix=${prefix.value} onPrefix=${setPrefix} columns=${keyColumns}
        chosen=${name ? { key: name } : null}
        onChoose=${(/** @type {Rest.Key} */ item) => go('keys', 'key', item.key)}
        actions=${html`<span class="spring"></span><label class="check"><input type="checkbox"
          checked=${showsOwnKeys.value} onChange=${toggleOwnKeys} />Show system keys</label>`}
        empty=${html`<${Empty} icon="keys" title="No keys yet."
          actions=${html`<${Command} text="firn kv set app/release v42" />`}>
          Select “New key”, or run this command on any node.<//>`} />
      ${name && html`<${ChosenKey} key=${name} name=${name} one=${one} why=${why} />`}
      ${part === 'new' && !whyNot('docs:write') && html`
        <${ValueCard} entry=${null} isEditing onClose=${() => go('keys')}>
          <${ValueForm} store=${keyStore} prefix=${prefix.value} why=${why} hasTtl
            onDone=${(/** @type {Key} */ it) => go('keys', it && 'key', it?.key)} />
        <//>`}
    </div>`;
}

// ---- locks ------------------------------------------------------------------

/**
 * `firn kv lock` writes "HOST, process PID, node NAME". It omits the node if its token may not read the
 * node's name, which is usually that of the host. Other programs may write anything.
 * @param {Rest.Key} item
 */
function holderOf({ value }) {
  const [, host, pid, name] = /^(.*?), process (\d+)(?:, node (.*))?$/.exec(value ?? '') ?? [];
  const member = machines.value?.find((it) => it.name === (name ?? host));
  return {
    node: member ? html`<a href=${hrefOf('nodes', member.id)}>${visible(member.name)}</a>`
      : visible(name) || '–',
    program: visible(pid ? `process ${pid} on host ${host}` : value?.slice(0, 120)) || '–',
  };
}

/** @param {Rest.Key} item */
const lockName = ({ key }) => visible(key.slice(lockPrefix.length) || key);

/** @param {Rest.Key} item */
const releaseLock = (item) => confirmLoss({
  title: `Release the lock ${lockName(item)}?`,
  confirm: 'Release',
  lost: `Another process can acquire the lock immediately. The current holder is stopped only when it
    next renews the lock, so both may run at the same time.`,
  run: async (answer, form, guard) => {
    // Two holders may write the same text, so the revision identifies the holder.
    await deleteGuarded(keyStore, item, valueOf(item), guard, {
      what: `The lock ${lockName(item)}`, describe: (/** @type {Value} */ it) => `${describeValue(it)}\nRevision ${JSON.parse(it.version)}`,
    });
    say('The lock was released');
  },
});

/** @param {{ why: string }} props */
function Locks({ why }) {
  useEffect(watchMachines, []);
  useEffect(() => {
    locks.load();
    return followKeys(lockPrefix, locks.changed);
  }, []);
  const items = locks.items.value;
  /** @type {{ title?: string, cell: (item: Rest.Key) => unknown }[]} */
  const columns = [
    { title: 'Lock', cell: lockName },
    { title: 'Held by', cell: (item) => holderOf(item).node },
    { title: 'Program', cell: (item) => holderOf(item).program },
    { title: 'Time to live', cell: ttlText },
    { cell: (item) => html`<${Button} kind="small" scope="docs:write" why=${why}
      aria-label=${`Release ${lockName(item)}`} onClick=${() => releaseLock(item)}>Release…<//>` },
  ];
  return html`
    <${Card} className="locks">
      ${!items ? html`<${Pending} of=${{ problem: locks.problem.value, reload: locks.load }} what="the locks" />`
        : items.length ? html`<${Table} label="Locks" rows=${items} columns=${columns}
          keyOf=${(/** @type {Rest.Key} */ item) => item.key} />`
        : html`<${Empty} icon="lock" title="No lock is held."
          actions=${html`<${Command} text="firn kv lock backup -- ./backup.sh" />`}>
          A lock is listed here while its command runs.<//>`}
      <${Pager} list=${locks} label="Pages of locks" />
    <//>`;
}

// ---- the page ---------------------------------------------------------------

/** @param {{ state: ReturnType<typeof useKeyState>, isLocks: boolean }} props */
function Content({ state, isLocks }) {
  const { data } = state;
  if (!data) return html`<${Pending} of=${state} what="the keys" />`;
  if (data.state === 'none')
    return html`<${Card}><${Empty} icon="nodes" title="Consistent keys and locks need a cluster."
      actions=${html`<${Button} kind="primary" href=${hrefOf('nodes', 'add')}>Create or join a cluster<//>`}>
      One node is enough. <a href=${hrefOf('docs')}>Documents</a> work without a cluster.<//><//>`;
  if (data.state === 'waiting')
    return html`<${Card}><${Empty} icon="warn" title="This node has no copy of the keys yet.">
      ${withCode(data.error)}<//><//>`;
  const why = whyNoWrite(data);
  return html`
    ${why && html`<p class="note warn" role="status"><strong>No majority.</strong> Keys and locks
      cannot change until most voters are online, and this copy may be out of date.${' '}
      <a href=${hrefOf('nodes')}>See which nodes are offline.</a></p>`}
    <${isLocks ? Locks : AllKeys} why=${whyNotOnConsumer() || why} />`;
}

export function Keys() {
  const state = useKeyState();
  const isLocks = route.value.part === 'locks';
  const why = whyNot('docs:read');
  return html`
    <${KeysPage} tab=${hrefOf('keys', isLocks ? 'locks' : '')}
      about=${isLocks ? 'A lock lets one process in the cluster run at a time.'
        : 'All nodes agree on a consistent key. A change needs a majority.'}
      actions=${!isLocks && html`<${Button} kind="primary" icon="plus" scope="docs:write"
        why=${whyNotOnConsumer() || whyNoWrite(state.data)} onClick=${() => go('keys', 'new')}>New key<//>`}>
      ${why ? html`<${Empty} icon="lock" title=${why} />` : html`<${Content} state=${state} isLocks=${isLocks} />`}
    <//>`;
}

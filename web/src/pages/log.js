// Logs: the lines of all nodes, merged by time. The log holders supply the lines of an offline node.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { compare, count, visible } from '../lib/format.js';
import { logReader, shippedBy, tickMs } from '../lib/log_reader.js';
import { machine } from '../lib/machine.js';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { useHint } from '../state/loading.js';
import { whyNotForward } from '../state/login.js';
import { machines, watchMachines } from '../state/nodes.js';
import { node } from '../state/node.js';
import { hrefOf, replaceRoute, route } from '../state/page.js';
import { watchPeers, withNames } from '../state/peers.js';
import { ask, Badge, Button, CopyButton, Field } from '../components/controls.js';
import { SearchField } from '../components/key_list.js';
import { ShippedText } from '../components/lists.js';
import { Card, Empty, Page } from '../components/page.js';
/** @import { Filter, Line } from '../lib/log_reader.js' */

const levels = [['', 'All levels'], ['info', 'Info and above'], ['warn', 'Warnings and errors'],
  ['error', 'Errors']];
/** @type {Record<string, string>} */
const tones = { warn: 'warn', error: 'bad' };
const mostOffline = 5; // whose shipped lines are read; each request may take seconds
const everyNode = '*'; // in the address
const removed = '?'; // the choice that asks for a name
const timeFormat = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric',
  hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' });

/**
 * The node that serves the page is first.
 * @type {() => (Pick<Rest.ClusterNode, 'id' | 'name' | 'self'> & Partial<Rest.ClusterNode>)[]}
 */
const knownNodes = () => (machines.value?.length ? machines.value
  : node.value && !machine ? [{ id: node.value.id, name: node.value.name, self: true }] : []);

/**
 * The reader starts again when the filter or the chosen node changes.
 * @type {(filter: Filter, chosen: string, ids: string[], isPaused: boolean) => ReturnType<typeof logReader>}
 */
function useLogs(filter, chosen, ids, isPaused) {
  const [, setChanges] = useState(0);
  const reader = useMemo(() => logReader(filter,
    (id, query, signal) => call('GET', routes.logsOf(id === knownNodes()[0]?.id ? '' : id, query),
      undefined, undefined, { signal }),
    () => setChanges((n) => n + 1)), [filter.level, filter.subject, filter.text, chosen]);
  useEffect(() => reader.stop, [reader]);
  useEffect(() => {
    const tick = () => reader.tick(ids, isPaused || document.hidden);
    const timer = setInterval(tick, tickMs);
    tick();
    return () => clearInterval(timer);
  }, [reader, ids.join(), isPaused]);
  return reader;
}

/** "a, b, c and 4 more" @param {{ name: string }[]} list */
const namesOf = (list) => new Intl.ListFormat('en').format([...list.slice(0, 5).map((it) => visible(it.name)),
  ...list.length > 5 ? [`${list.length - 5} more`] : []]);

/**
 * It shows `value` again if `onText` does not accept the choice.
 * @param {{ label: string, value: string, options: string[][], onText: (text: string) => void }} props
 */
const Choice = ({ label, value, options, onText }) => html`
  <select class="narrow" aria-label=${label} value=${value}
    onChange=${(/** @type {{ currentTarget: HTMLSelectElement }} */ { currentTarget: select }) => {
      onText(select.value);
      select.value = value;
    }}>
    ${options.map(([it, text = it]) => html`<option key=${it} value=${it}>${text}</option>`)}</select>`;

/** @param {{ lines: Line[], names: Map<string, string> }} props */
const Lines = ({ lines, names }) => html`
  <ol class="log" aria-label="Lines, newest first">${lines.map((line) => html`
    <li key=${`${line.node} ${line.time} ${line.seq}`}>
      <time class="num muted" datetime=${line.time} title=${line.time}>${timeFormat.format(new Date(line.time))}</time>
      <strong class="cut">${names.get(line.node)}</strong>
      <span class=${`state ${tones[line.level] ?? ''}`}>${line.level}</span>
      <span class="muted">${line.subject}</span>
      <code class="wrap">${withNames(line.text)}</code>
    </li>`)}</ol>`;

const askForName = () => ask({
  title: 'Log of a removed node', confirm: 'Show log',
  body: html`<${Field} label="Name or id" name="name" required
    hint="Other nodes may still hold the warnings and errors that it shipped." />`,
});

/** Where the lines of the shown node would survive it. */
function Shipping() {
  const data = useHint(() => call('GET', routes.logShipping()));
  const name = visible(node.value?.name);
  return data && html`
    ${data.disk_error && html`<p class="note warn">${name} cannot write its log to disk: ${visible(data.disk_error)}.</p>`}
    ${data.error ? html`<p class="note warn">No other node has the latest lines of ${name}: ${visible(data.error)}.</p>`
      : data.holders.length > 0 && html`<p class="hint">${name} ships its lines from the level ${data.ship_level} to ${
        namesOf(data.holders)}.${data.dropped_lines > 0 && ` It has dropped ${count(data.dropped_lines, 'line')}.`}</p>`}`;
}

/**
 * "#/logs/TEXT" is a search. Otherwise the address has pairs, as in "#/logs/of/NODE/level/warn".
 * @type {() => Partial<Filter & { of: string }>}
 */
function readAddress() {
  const { parts } = route.value;
  return parts.length < 2 ? { text: parts[0] }
    : Object.fromEntries(parts.flatMap((name, i) => (i % 2 ? [] : [[name, parts[i + 1]]])));
}

/** The address holds the filters, so that a reload keeps them. @type {(name: string) => (value: string) => void} */
const setFilter = (name) => (value) =>
  replaceRoute('logs', ...Object.entries({ ...readAddress(), [name]: value }).filter(([, it]) => it).flat());

export function Log() {
  useEffect(watchMachines, []);
  useEffect(watchPeers, []); // their names
  const { of, level = '', subject = '', text = '' } = readAddress();
  const [isPaused, setPaused] = useState(false);

  const all = knownNodes();
  const whyOnlySelf = all.length > 1 ? whyNotForward() : '';
  const allowed = whyOnlySelf ? all.filter((it) => it.self) : all;
  // The page of another node starts with the log of that node.
  const chosen = of === everyNode ? '' : of ?? (machine && (node.value?.id ?? all.find((it) => it.name === machine)?.id ?? machine));
  /** A chosen node that is not a member. @type {typeof all} */
  const former = chosen && machines.value && !whyOnlySelf && !all.some((it) => it.id === chosen)
    ? [{ id: chosen, name: chosen, self: false }] : [];
  const wanted = [...allowed, ...former].filter((it) => !chosen || it.id === chosen);
  const online = wanted.filter((it) => it.self || (it.state && it.state !== 'offline'));
  const offline = wanted.filter((it) => !online.includes(it));
  const held = offline.toSorted((a, b) => compare(a.last_seen, b.last_seen, true)).slice(0, mostOffline)
    .map((it) => ({ ...it, id: shippedBy(it.id) }));
  const asked = [...online, ...held];
  const reader = useLogs({ level, subject, text: text.trim() }, chosen, asked.map((it) => it.id), isPaused);
  /** @param {string} name */
  const choose = (name) => setFilter('of')(all.find((it) => it.name === name)?.id ?? (name || (machine && everyNode)));

  const shipped = held.flatMap((it) => reader.sources.get(it.id)?.shipped ?? []);
  const failed = asked.filter((it) => reader.sources.get(it.id)?.error);
  const unread = asked.filter((it) => !reader.sources.get(it.id)?.dueMs).length;
  const roundS = Math.ceil((online.length * tickMs) / 1000);
  const notes = [
    whyOnlySelf && `Only the log of ${namesOf(allowed)} is shown. ${whyOnlySelf}`,
    offline.length > former.length && `New lines of ${namesOf(offline)} are missing, because ${
      offline.length > 1 ? 'these nodes are' : 'that node is'} offline.`,
    offline.length > held.length && 'Select an offline node to read the lines that it has shipped.',
    failed.length > 0 && `The log of ${namesOf(failed)} cannot be read. ${
      asProblem(reader.sources.get(failed[0].id)?.error).message}`,
    reader.hasGap && 'Some lines were overwritten before they could be read.',
  ].filter(Boolean);
  const subjects = new Set([...reader.subjects, ...reader.lines.map((it) => it.subject), subject]);
  const names = new Map([...all, ...former.map((it) => ({ ...it, name: shipped[0]?.name ?? it.name }))]
    .map((it) => [it.id, visible(it.name)]));
  // Most responses contain no new line, and 500 rows are too many to render for each response.
  const lines = useMemo(() => html`<${Lines} lines=${reader.lines} names=${names} />`, [reader.lines]);
  const isLoading = !wanted.length || unread > 0;
  const [one] = chosen ? wanted : [];
  const isOffline = offline.includes(one);
  const forwardTo = one && !one.self && !isOffline ? one.id : '';
  const reported = visible((one ?? node.value)?.name);

  return html`
    <${Page} title="Logs" about="The latest lines of each node, newest first." actions=${html`
      <${Button} href=${hrefOf('events')}>Events<//>
      <${Button} icon="download" href=${one ? routes.diagOf(forwardTo) : routes.diag()}
        download=${`firn-${reported}.json`} why=${isOffline && `${reported} is offline.`}
        title=${`Diagnostics of ${reported} for a bug report, without passwords or keys`}>Save a report<//>
      <${Button} icon=${isPaused ? 'play' : 'pause'} onClick=${() => setPaused(!isPaused)}>${
        isPaused ? 'Resume' : 'Pause'}<//>`}>
      <${Card} className="logs" actions=${html`
        <${SearchField} label="Search the logs" placeholder="Text or request id" maxlength="66"
          value=${text} onText=${setFilter('text')} />
        <${Choice} label="Node" value=${chosen}
          onText=${async (/** @type {string} */ id) => choose(id === removed ? (await askForName())?.name.trim() ?? chosen : id)}
          options=${[['', 'All nodes'], ...[...allowed, ...former].map((it) => [it.id, names.get(it.id)]),
            ...whyNotForward() ? [] : [[removed, 'A removed node…']]]} />
        <${Choice} label="Level" value=${level} onText=${setFilter('level')} options=${levels} />
        <${Choice} label="Subject" value=${subject} onText=${setFilter('subject')}
          options=${[['', 'All subjects'], ...[...subjects].filter(Boolean).sort().map((it) => [it])]} />
        <span class="spring"></span>
        ${unread > 0 ? html`<${Badge} tone="busy">Reading ${count(unread, 'node')}<//>`
          : isPaused ? html`<${Badge} tone="warn">Paused<//>`
          : online.length > 0 && html`<${Badge} tone="good">Live${roundS > 2 && `, each node every ${roundS} s`}<//>`}
        <${CopyButton} text=${curl('GET', routes.logsOf(forwardTo, { level, subject, text, node: isOffline ? chosen : '', all: wanted.length > 1 ? 'true' : '' }))}
          what="Curl command" label="curl" />`}>
        ${notes.length > 0 && html`<p class="note warn" role="status">${notes.join(' ')}</p>`}
        ${shipped.map((it) => html`<p class="hint" key=${it.id}><${ShippedText} of=${it} /></p>`)}
        ${wanted.some((it) => it.id === node.value?.id) && html`<${Shipping} />`}
        ${reader.lines.length ? lines
          : isLoading ? html`<p class="muted">Loading…</p>` : failed.length < asked.length && html`
          <${Empty} icon="logs" title="No lines match.">${online.length ? html`A node logs every request, with its id, only
            while its setting <code>log.level</code> is <code>debug</code>.`
            : html`A node ships only the lines from its setting <code>log.ship_level</code> upwards.`}<//>`}
        ${reader.isCut && html`<p class="hint">Older lines are not shown. Filter or search to find them.</p>`}
      <//>
    <//>`;
}

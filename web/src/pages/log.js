// Logs: the lines of all nodes, merged by time.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, visible } from '../lib/format.js';
import { logReader, tickMs } from '../lib/log_reader.js';
import { machine } from '../lib/machine.js';
import { asProblem, call } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import { whyNotForward } from '../state/login.js';
import { machines, watchMachines } from '../state/machines.js';
import { node } from '../state/node.js';
import { hrefOf, route } from '../state/page.js';
import { watchPeers, withNames } from '../state/peers.js';
import { Badge, Button, CopyButton, withText } from '../components/controls.js';
import { SearchField } from '../components/key_list.js';
import { Card, Empty, Page } from '../components/page.js';
/** @import { Filter, Line } from '../lib/log_reader.js' */

const levels = [['', 'All levels'], ['info', 'Info and above'], ['warn', 'Warnings and errors'],
  ['error', 'Errors']];
/** @type {Record<string, string>} */
const tones = { warn: 'warn', error: 'bad' };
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
 * @param {{ label: string, value: string, options: string[][], onText: (text: string) => void }} props
 */
const Choice = ({ label, value, options, onText }) => html`
  <select class="narrow" aria-label=${label} value=${value} onChange=${withText(onText)}>
    ${options.map(([it, text = it]) => html`<option key=${it} value=${it}>${text}</option>`)}</select>`;

/** @param {{ lines: Line[], names: Map<string, string> }} props */
const Lines = ({ lines, names }) => html`
  <ol class="log" aria-label="Lines, newest first">${lines.map((line) => html`
    <li key=${`${line.node} ${line.seq}`}>
      <time class="num muted" datetime=${line.time} title=${line.time}>${timeFormat.format(new Date(line.time))}</time>
      <strong class="cut">${names.get(line.node)}</strong>
      <span class=${`state ${tones[line.level] ?? ''}`}>${line.level}</span>
      <span class="muted">${line.subject}</span>
      <code class="wrap">${withNames(line.text)}</code>
    </li>`)}</ol>`;

export function Log() {
  useEffect(watchMachines, []);
  useEffect(watchPeers, []); // their names
  const [choice, setChoice] = useState(/** @type {string | null} */ (null));
  const [level, setLevel] = useState('');
  const [subject, setSubject] = useState('');
  const [text, setText] = useState(route.value.part);
  const [isPaused, setPaused] = useState(false);
  useEffect(() => setText(route.value.part), [route.value.part]);

  const all = knownNodes();
  const whyOnlySelf = all.length > 1 ? whyNotForward() : '';
  const allowed = whyOnlySelf ? all.filter((it) => it.self) : all;
  // The page of another node starts with the log of that node.
  const chosen = choice ?? (machine && (node.value?.id ?? all.find((it) => it.name === machine)?.id ?? machine));
  const wanted = allowed.filter((it) => !chosen || it.id === chosen);
  const online = wanted.filter((it) => it.self || (it.state ? it.state !== 'offline' : it.connected));
  const reader = useLogs({ level, subject, text: text.trim() }, chosen, online.map((it) => it.id), isPaused);

  const offline = wanted.filter((it) => !online.includes(it));
  const failed = online.filter((it) => reader.sources.get(it.id)?.error);
  const unread = online.filter((it) => !reader.sources.get(it.id)?.dueMs).length;
  const roundS = Math.ceil((online.length * tickMs) / 1000);
  const notes = [
    whyOnlySelf && `Only the log of ${namesOf(allowed)} is shown. ${whyOnlySelf}`,
    offline.length > 0 && `New lines of ${namesOf(offline)} are missing, because ${
      offline.length > 1 ? 'these nodes are' : 'that node is'} offline.`,
    failed.length > 0 && `The log of ${namesOf(failed)} cannot be read. ${
      asProblem(reader.sources.get(failed[0].id)?.error).message}`,
    reader.hasGap && 'Some lines were overwritten before they could be read.',
  ].filter(Boolean);
  const subjects = new Set([...reader.subjects, ...reader.lines.map((it) => it.subject), subject]);
  const names = new Map(all.map((it) => [it.id, visible(it.name)]));
  // Most responses contain no new line, and 500 rows are too many to render for each response.
  const lines = useMemo(() => html`<${Lines} lines=${reader.lines} names=${names} />`, [reader.lines]);
  const isLoading = !wanted.length || unread > 0;

  return html`
    <${Page} title="Logs" about="The latest lines that each node keeps in memory, newest first." actions=${html`
      <${Button} href=${hrefOf('events')}>Events<//>
      <${Button} icon="download" href=${routes.diag({ download: 'firn-report.json' })} download="firn-report.json"
        title="Diagnostics for a bug report, without passwords or keys">Save a report<//>
      <${Button} icon=${isPaused ? 'play' : 'pause'} onClick=${() => setPaused(!isPaused)}>${
        isPaused ? 'Resume' : 'Pause'}<//>`}>
      <${Card} className="logs" actions=${html`
        <${SearchField} label="Search the logs" placeholder="Text or request id" maxlength="66"
          value=${text} onText=${setText} />
        <${Choice} label="Node" value=${chosen} onText=${setChoice}
          options=${[['', 'All nodes'], ...allowed.map((it) => [it.id, visible(it.name)])]} />
        <${Choice} label="Level" value=${level} onText=${setLevel} options=${levels} />
        <${Choice} label="Subject" value=${subject} onText=${setSubject}
          options=${[['', 'All subjects'], ...[...subjects].filter(Boolean).sort().map((it) => [it])]} />
        <span class="spring"></span>
        ${unread > 0 ? html`<${Badge} tone="busy">Reading ${count(unread, 'node')}<//>`
          : isPaused ? html`<${Badge} tone="warn">Paused<//>`
          : html`<${Badge} tone="good">Live${roundS > 2 && `, each node every ${roundS} s`}<//>`}
        <${CopyButton} text=${curl('GET', routes.logs({ level, subject, text }))} what="Curl command" label="curl" />`}>
        ${notes.length > 0 && html`<p class="note warn" role="status">${notes.join(' ')}</p>`}
        ${reader.lines.length ? lines
          : isLoading ? html`<p class="muted">Loading…</p>` : html`
          <${Empty} icon="logs" title="No lines match.">A node logs every request, with its id, only
            while its setting <code>log.level</code> is <code>debug</code>.<//>`}
        ${reader.isCut && html`<p class="hint">Older lines are not shown. Filter or search to find them.</p>`}
      <//>
    <//>`;
}

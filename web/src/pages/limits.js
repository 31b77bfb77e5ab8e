// Speed limits: a table to change them in, and their weekly schedule.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import {
  dayNames, days, limitText, parseSpeed, speedHint, speedText, whatText, whenText,
} from '../lib/limits.js';
import { changedMeanwhile } from '../lib/problems.js';
import { asProblem } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  limits, limitsProblem, loadLimits, loadSchedule, patchLimits, putSchedule,
  schedule, scheduleProblem, watchLimits,
} from '../state/limits.js';
import { complain, hrefOf, say, units } from '../state/page.js';
import {
  ask, Button, copy, CopyButton, FormErrorText, ProblemBox, SpeedField, watchInput, withText,
} from '../components/controls.js';
import { Page } from '../components/page.js';
/** @import { Day } from '../lib/limits.js' */
/** @import { FormError } from '../components/controls.js' */

const scope = 'node:write';

// ---- limits -----------------------------------------------------------------

/** @typedef {'upload_bytes_per_s' | 'download_bytes_per_s'} Way */
const upKey = 'upload_bytes_per_s';
const downKey = 'download_bytes_per_s';

/**
 * A row of the table: where its two limits are in an answer, and how a changed one
 * gets into a patch.
 * @typedef {object} LimitRowOf
 * @property {string} name
 * @property {string} id
 * @property {(l: Rest.Limits) => Rest.Rates} rates
 * @property {(patch: Rest.LimitsPatch, change: Rest.RatesPatch) => void} put
 */

/** @type {(priority: Rest.Priority) => LimitRowOf} */
const priorityRow = (priority) => ({
  name: `Priority ${priority}`,
  id: `per_priority.${priority}.`,
  rates: (l) => l.per_priority[priority],
  put(patch, change) {
    const all = patch.per_priority ??= {};
    all[priority] = { ...all[priority], ...change };
  },
});

/** @type {LimitRowOf[]} */
const limitRows = [
  {
    name: 'Node total', id: '', rates: (l) => l,
    put: (patch, change) => { Object.assign(patch, change); },
  },
  {
    name: 'In slow mode', id: 'slow.', rates: (l) => l.slow_mode_limits,
    put: (patch, change) => { patch.slow_mode_limits = { ...patch.slow_mode_limits, ...change }; },
  },
  {
    name: 'Per remote node', id: 'per_peer.', rates: (l) => l.per_peer,
    put: (patch, change) => { patch.per_peer = { ...patch.per_peer, ...change }; },
  },
  priorityRow('critical'), priorityRow('high'), priorityRow('normal'), priorityRow('low'),
];

/** @typedef {Record<string, string>} Texts of changed fields, by id of row and way */

/**
 * The changes as a patch. `wrong` is the field whose text is not a speed, or ''.
 * @type {(l: Rest.Limits, texts: Texts, isExempt: boolean | null) =>
 *   { patch: Rest.LimitsPatch, wrong: string }}
 */
function patchOf(l, texts, isExempt) {
  /** @type {Rest.LimitsPatch} */
  const patch = {};
  for (const row of limitRows)
    for (const way of /** @type {const} */ ([upKey, downKey])) {
      const text = texts[row.id + way];
      if (text == null) continue;
      const value = parseSpeed(text);
      if (value == null) return { patch: {}, wrong: row.id + way };
      if (value !== row.rates(l)[way]) row.put(patch, { [way]: value });
    }
  if (isExempt != null && isExempt !== l.exempt_local)
    patch.exempt_local = isExempt;
  return { patch, wrong: '' };
}

function LimitsNow() {
  const l = limits.value;
  if (!l) return null;
  const inBits = units.value === 'bits';
  const isOther = l.now[upKey] !== l[upKey] || l.now[downKey] !== l[downKey];
  return html`
    <p class="note limits-now" role="status">
      <strong>Now</strong> this node sends <b>${limitText(l.now[upKey], inBits)}</b> and
      receives <b>${limitText(l.now[downKey], inBits)}</b>${isOther
        ? l.slow_mode ? ', with slow mode on.' : ', according to the schedule.' : '.'}</p>`;
}

/** Removes all changes: the limits are those of the settings again. */
const settingsPatch = {
  [upKey]: null, [downKey]: null, per_peer: null, per_priority: null, exempt_local: null,
};

async function resetLimits() {
  const sure = await ask({
    title: 'Reset the limits?',
    confirm: 'Reset',
    body: html`<p>All limits return to the values in the settings of this node and of the
      cluster. Slow mode and the schedule are not changed.</p>`,
  });
  if (!sure) return false;
  try {
    await patchLimits(settingsPatch);
    say('The limits were reset');
    return true;
  } catch (error) {
    complain(error, 'Changing the limits');
    return false;
  }
}

/**
 * @param {{ l: Rest.Limits, row: LimitRowOf, texts: Texts, wrong: string,
 *   onText: (key: string, text: string) => void, inBits: boolean }} props
 */
function LimitRow({ l, row, texts, wrong, onText, inBits }) {
  /** @type {(way: Way, label: string) => unknown} */
  const cell = (way, label) => {
    const key = row.id + way;
    /** @param {string} text */
    const change = (text) => onText(key, text);
    return html`
      <td><${SpeedField} id=${`limit-${key}`} isBare=${true}
        label=${`${row.name}, ${label}`} isWrong=${wrong === key}
        value=${texts[key] ?? speedText(row.rates(l)[way], inBits)}
        onInput=${change} /></td>`;
  };
  return html`
    <tr><th scope="row">${row.name}</th>
      ${cell(upKey, 'sending')}${cell(downKey, 'receiving')}</tr>`;
}

function LimitsForm() {
  const [texts, setTexts] = useState(/** @type {Texts} */ ({}));
  const [isExempt, setExempt] = useState(/** @type {boolean | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [wrong, setWrong] = useState('');
  const [busy, setBusy] = useState(false);
  const l = limits.value;

  if (!l)
    return limitsProblem.value
      ? html`<${ProblemBox} problem=${limitsProblem.value}
          doing="Loading the limits" onRetry=${loadLimits} />`
      : html`<p class="muted">Loading…</p>`;
  const { patch, wrong: bad } = patchOf(l, texts, isExempt);
  const forget = () => {
    setTexts({});
    setExempt(null);
    setError(null);
    setWrong('');
  };
  /** @type {(key: string, text: string) => void} */
  const touch = (key, text) => {
    setTexts({ ...texts, [key]: text });
    setError(null);
    setWrong('');
  };
  const isTouched = bad !== '' || Object.keys(patch).length > 0;
  const refuse = () => {
    setWrong(bad);
    setError({ message: speedHint });
  };
  /** @param {Event} event */
  const save = async (event) => {
    event.preventDefault();
    if (bad) return refuse();
    if (!isTouched) return forget();
    const isAsSent = watchInput(event.currentTarget);
    setBusy(true);
    try {
      await patchLimits(patch);
      if (isAsSent()) forget();
      say('The limits were saved');
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  const copyCurl = () => {
    if (bad) return refuse();
    return copy(isTouched ? curl('PATCH', routes.limits(), { body: patch })
      : curl('GET', routes.limits()), 'Curl command');
  };
  const reset = async () => {
    if (await resetLimits()) forget();
  };
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const tick = ({ currentTarget }) => setExempt(currentTarget.checked);

  return html`
    <form class="limits-form" onSubmit=${save} novalidate>
      <table class="table limits-table">
        <caption class="offscreen">Speed limits</caption>
        <thead><tr><th scope="col"><span class="offscreen">Applies to</span></th>
          <th scope="col">Sending</th><th scope="col">Receiving</th></tr></thead>
        <tbody>${limitRows.map((row) => html`
          <${LimitRow} key=${row.name} l=${l} row=${row} texts=${texts} wrong=${wrong}
            onText=${touch} inBits=${units.value === 'bits'} />`)}</tbody>
      </table>
      <label class="check"><input type="checkbox" id="limit-exempt"
        checked=${isExempt ?? l.exempt_local}
        onChange=${tick} />
        <span>Nodes on local networks have no limits${' '}
          <span class="muted">(private, link-local and loopback addresses)</span></span></label>
      <div class="form-actions">
        <${Button} type="submit" kind="primary" scope=${scope} why=${isTouched ? '' : 'Nothing was changed.'}
          disabled=${busy}>${busy ? 'Saving…' : 'Save'}<//>
        ${isTouched && html`
          <button type="button" class="button" onClick=${forget}>Undo</button>`}
        <button type="button" class="button curl" onClick=${copyCurl}
          title="Copy this change as a curl command">curl</button>
        <span class="spring"></span>
        <${Button} scope=${scope} onClick=${reset}>Reset to the settings…<//>
      </div>
      <${FormErrorText} error=${error} />
    </form>
    <p class="muted small-print">If several limits apply, the lowest is used. Transfers that
      share a limit are served by priority; those of equal priority take turns. Files
      that this node sends have normal priority. Other traffic between nodes is not
      limited.</p>`;
}

// ---- the schedule -----------------------------------------------------------

/** @type {(items: Rest.ScheduleEntry[], done: string) => Promise<boolean>} */
async function changeSchedule(items, done) {
  try {
    await putSchedule(items);
    say(done);
    return true;
  } catch (error) {
    complain(asProblem(error).code === 'precondition_failed'
      ? { message: changedMeanwhile }
      : error, 'Changing the schedule');
    return false;
  }
}

/** @param {Rest.ScheduleEntry} entry */
async function removeEntry(entry) {
  const sure = await ask({
    title: 'Remove this entry?',
    confirm: 'Remove',
    danger: true,
    body: html`<p>${whenText(entry)}: ${whatText(entry, units.value === 'bits')}.</p>`,
  });
  if (sure)
    await changeSchedule(
      (schedule.value ?? []).filter((e) => e !== entry), 'The entry was removed');
}

/**
 * Swaps an entry with the one before it: the first entry that applies counts.
 * @param {number} at
 */
function moveEarlier(at) {
  const items = [...schedule.value ?? []];
  [items[at - 1], items[at]] = [items[at], items[at - 1]];
  return changeSchedule(items, 'The order was changed');
}

/** @param {{ entry: Rest.ScheduleEntry, at: number }} props */
const ScheduleEntry = ({ entry, at }) => html`
  <li class="schedule-entry">
    <span><strong>${whenText(entry)}</strong>${' '}
      <span class="muted">${whatText(entry, units.value === 'bits')}</span></span>
    <span class="row-actions">
      ${at > 0 && html`<${Button} kind="small" scope=${scope}
        aria-label=${`Earlier: ${whenText(entry)}`} onClick=${() => moveEarlier(at)}>Earlier<//>`}
      <${Button} kind="small" scope=${scope}
        aria-label=${`Remove: ${whenText(entry)}`} onClick=${() => removeEntry(entry)}>Remove<//>
    </span>
  </li>`;

function ScheduleList() {
  const items = schedule.value;
  if (scheduleProblem.value && !items)
    return html`<${ProblemBox} problem=${scheduleProblem.value}
      doing="Loading the schedule" onRetry=${loadSchedule} />`;
  if (!items) return html`<p class="muted">Loading…</p>`;
  if (!items.length)
    return html`<p class="muted">The schedule is empty, so the node totals always
      apply.</p>`;
  return html`
    <ol class="schedule">${items.map((entry, i) => html`
      <${ScheduleEntry} key=${JSON.stringify(entry)} entry=${entry} at=${i} />`)}</ol>`;
}

const workdays = days.slice(0, 5);

/** @typedef {{ days: Day[], from: string, to: string, up: string, down: string }} EntryFields */

/**
 * The entry that the fields describe, or what is wrong with them.
 * @type {(fields: EntryFields) => { entry: Rest.ScheduleEntry, error?: undefined } |
 *   { entry?: undefined, error: string }}
 */
function entryOf(fields) {
  const upload = parseSpeed(fields.up);
  const download = parseSpeed(fields.down);
  if (!fields.days.length) return { error: 'Choose a day.' };
  if (!fields.from || !fields.to) return { error: 'Enter both times.' };
  if (upload == null || download == null) return { error: speedHint };
  return {
    entry: {
      days: days.filter((d) => fields.days.includes(d)),
      from: fields.from, to: fields.to,
      upload_bytes_per_s: upload, download_bytes_per_s: download,
    },
  };
}

/**
 * @param {{ id: string, label: string, value: string,
 *   onInput: (text: string) => void }} props
 */
const Time = ({ id, label, value, onInput }) => html`
  <div class="field time-field"><label for=${id}>${label}</label>
    <input id=${id} type="time" value=${value}
      onInput=${withText(onInput)} /></div>`;

const newEntry = { days: workdays, from: '08:00', to: '18:00', up: '', down: '' };

function AddEntry() {
  const [fields, setFields] = useState(newEntry);
  const [error, setError] = useState('');
  /** @param {Partial<EntryFields>} values */
  const set = (values) => {
    setFields({ ...fields, ...values });
    setError('');
  };
  /** @type {(name: 'from' | 'to' | 'up' | 'down') => (text: string) => void} */
  const setTo = (name) => (text) => set({ [name]: text });
  /** @param {Day} day */
  const toggle = (day) => set({
    days: fields.days.includes(day)
      ? fields.days.filter((d) => d !== day) : [...fields.days, day],
  });
  const { entry, error: wrong } = entryOf(fields);
  /** @param {Event} event */
  const add = async (event) => {
    event.preventDefault();
    if (wrong != null) return setError(wrong);
    const isAsSent = watchInput(event.currentTarget);
    if (await changeSchedule([...schedule.value ?? [], entry], 'The entry was added') && isAsSent())
      setFields(newEntry);
    return undefined;
  };
  return html`
    <form class="schedule-form" onSubmit=${add} novalidate aria-label="New entry">
      <fieldset class="day-choice"><legend>Begins on</legend>
        ${days.map((day) => html`
          <label key=${day} class="day"><input type="checkbox" name=${day}
            checked=${fields.days.includes(day)} onChange=${() => toggle(day)} />
            <span>${dayNames[day]}</span></label>`)}</fieldset>
      <div class="schedule-fields">
        <${Time} id="entry-from" label="From" value=${fields.from}
          onInput=${setTo('from')} />
        <${Time} id="entry-to" label="To" value=${fields.to}
          onInput=${setTo('to')} />
        <${SpeedField} id="entry-up" label="Sending" value=${fields.up}
          isWrong=${error !== '' && parseSpeed(fields.up) == null}
          onInput=${setTo('up')} />
        <${SpeedField} id="entry-down" label="Receiving" value=${fields.down}
          isWrong=${error !== '' && parseSpeed(fields.down) == null}
          onInput=${setTo('down')} />
      </div>
      ${entry && html`<p class="facts-line" aria-live="polite">${whenText(entry)}:
        ${' '}${whatText(entry, units.value === 'bits')}.</p>`}
      <div class="form-actions">
        <${Button} type="submit" kind="primary" scope=${scope} disabled=${!schedule.value}>Add<//>
      </div>
      <${FormErrorText} error=${error ? { message: error } : null} />
    </form>`;
}

const ScheduleCard = () => html`
  <section class="card schedule-card" aria-labelledby="schedule-title">
    <div class="card-head">
      <h2 id="schedule-title">Weekly schedule</h2>
      <span class="spring"></span>
      <${CopyButton} text=${curl('GET', routes.schedules())} what="Curl command"
        label="curl" />
    </div>
    <p class="muted">While an entry is active, its two limits replace the node totals.
        If entries overlap, the first one applies. Times refer to the
        node’s clock.</p>
    <${ScheduleList} />
    <h3>Add an entry</h3>
    <${AddEntry} />
  </section>`;

// ---- the page ---------------------------------------------------------------

export function Limits() {
  useEffect(watchLimits, []);
  useEffect(() => {
    loadSchedule();
  }, []);
  return html`
    <${Page} title="Limits and schedule" className="limits-page"
      back=${{ href: hrefOf('transfers'), title: 'Transfers' }}>
      <section class="card" aria-labelledby="limits-title">
        <div class="card-head"><h2 id="limits-title">Limits</h2></div>
        <${LimitsNow} />
        <${LimitsForm} />
      </section>
      <${ScheduleCard} />
    <//>`;
}

// Speed limits: a table to change them in, and their weekly schedule.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { dayNames, days, limitText, speedText, speedValue, whatText, whenText } from '../lib/limits.js';
import { asProblem } from '../api/client.js';
import { routes } from '../api/routes.js';
import { newGuard } from '../state/conflicts.js';
import { curl } from '../state/curl.js';
import {
  editSchedule, limits, limitsProblem, loadLimits, loadSchedule, patchLimits, schedule, scheduleProblem, watchLimits,
} from '../state/limits.js';
import { hrefOf, say, units } from '../state/page.js';
import {
  ask, Button, copy, CopyButton, FormErrorText, ProblemBox, SpeedField, watchInput, withText,
} from '../components/controls.js';
import { Page } from '../components/page.js';
/** @import { Day } from '../lib/limits.js' */
/** @import { FormError } from '../components/controls.js' */

/** @typedef {FormError & { pointer?: string } | null} FieldError */

const scope = 'node:write';

// ---- limits -----------------------------------------------------------------

const upKey = 'upload_bytes_per_s';
const downKey = 'download_bytes_per_s';
const exempt = '/exempt_local';

/** The rows of the table, with the JSON pointer of each row's limits. */
const rows = [['Node total', ''], ['In slow mode', '/slow_mode_limits'], ['Per remote node', '/per_peer'],
  ...['critical', 'high', 'normal', 'low'].map((it) => [`Priority ${it}`, `/per_priority/${it}`])];

/** The labels and pointers of a row's two fields. @param {string[]} row */
const fieldsOf = ([name, at]) => [[`${name}, sending`, `${at}/${upKey}`], [`${name}, receiving`, `${at}/${downKey}`]];
const fields = [...rows.flatMap(fieldsOf), ['No limits on local networks', exempt]];

/** @type {(from: any, pointer: string) => any} */
const valueAt = (from, pointer) => pointer.split('/').slice(1).reduce((it, name) => it[name], from);

/** The object that has each value at its pointer. @type {(values: [string, unknown][]) => any} */
function objectOf(values) {
  /** @type {Record<string, any>} */
  const all = {};
  for (const [pointer, value] of values)
    pointer.split('/').slice(1).reduce((it, name, i, names) => (it[name] ??= i < names.length - 1 ? {} : value), all);
  return all;
}

/** The content of a field: the text of a speed, or the state of the checkbox. @param {number | boolean} value */
const inputOf = (value) => (typeof value === 'boolean' ? value : speedText(value, units.value === 'bits'));

/** One line for each of the chosen fields, unless `omitsOff` and it has no limit.
 * @type {(isChosen: (pointer: string) => unknown, omitsOff?: boolean) => (l: Rest.Limits) => string} */
const describer = (isChosen, omitsOff) => (l) => fields.filter(([, at]) => isChosen(at) && (!omitsOff || valueAt(l, at)))
  .map(([label, at]) => `${label}: ${at === exempt ? l.exempt_local ? 'on' : 'off' : inputOf(valueAt(l, at)) || 'no limit'}`)
  .join('\n') || 'No limits';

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

/** @param {Rest.Limits} shown */
const resetLimits = (shown) => ask({
  title: 'Reset the limits?',
  confirm: 'Reset',
  body: html`<p>All limits return to the values in the settings of this node and of the
    cluster. Slow mode and the schedule are not changed.</p>`,
  async run(_answer, _form, guard) {
    await guard({ what: 'A limit', shown, read: routes.limits(), describe: describer((at) => !at.startsWith('/slow'), true),
      write: (condition) => patchLimits(settingsPatch, condition) });
    say('The limits were reset');
  },
});

/** By pointer. `was` is the value that the field showed before. @typedef {Record<string, { input: string | boolean, was: number | boolean }>} Edits */

function LimitsForm() {
  const [edits, setEdits] = useState(/** @type {Edits} */ ({}));
  const [error, setError] = useState(/** @type {FieldError} */ (null));
  const [guard, setGuard] = useState(newGuard);
  const [busy, setBusy] = useState(false);
  const l = limits.value;

  if (!l)
    return limitsProblem.value
      ? html`<${ProblemBox} problem=${limitsProblem.value}
          doing="Loading the limits" onRetry=${loadLimits} />`
      : html`<p class="muted">Loading…</p>`;
  const changed = Object.entries(edits).filter(([, { input, was }]) => input !== inputOf(was));
  const patch = objectOf(changed.map(([at, { input }]) => [at, typeof input === 'string' ? speedValue(input) : input]));
  const isTouched = changed.length > 0;
  const conflict = error?.conflict;
  /** The answer to a conflict covers only the fields that it showed. @param {(now: Edits) => Edits} update */
  const revise = (update) => {
    setEdits(update);
    setError(null);
    setGuard(newGuard);
  };
  const forget = () => revise(() => ({}));
  /** @type {(at: string, input: string | boolean) => void} */
  const touch = (at, input) => revise((now) => ({ ...now, [at]: { input, was: now[at]?.was ?? valueAt(l, at) } }));
  /** @param {string} at */
  const shownAt = (at) => edits[at]?.input ?? inputOf(valueAt(l, at));
  /** @param {Event} event */
  const save = async (event) => {
    event.preventDefault();
    if (busy || !isTouched) return;
    setBusy(true);
    try {
      await guard({
        what: 'A limit', shown: objectOf(changed.map(([at, { was }]) => [at, was])), read: routes.limits(),
        describe: describer((at) => changed.some(([it]) => it === at)), write: (condition) => patchLimits(patch, condition),
      });
      // Only what the user has typed during the request stays.
      revise((now) => Object.fromEntries(Object.entries(now).filter(([at, edit]) => edit !== edits[at])
        .map(([at, edit]) => [at, edits[at] ? { ...edit, was: valueAt(limits.value, at) } : edit])));
      say('The limits were saved');
    } catch (problem) {
      setError(asProblem(problem));
      loadLimits();
    }
    setBusy(false);
  };
  /** @param {Event} event */
  const overwrite = (event) => {
    conflict?.accept();
    return save(event);
  };
  const copyCurl = () => copy(isTouched ? curl('PATCH', routes.limits(), { body: patch }) : curl('GET', routes.limits()), 'Curl command');
  const reset = async () => await resetLimits(l) && forget();
  /** @param {{ currentTarget: HTMLInputElement }} event */
  const tick = ({ currentTarget }) => touch(exempt, currentTarget.checked);

  return html`
    <form class="limits-form" onSubmit=${save} novalidate>
      <table class="table limits-table">
        <caption class="offscreen">Speed limits</caption>
        <thead><tr><th scope="col"><span class="offscreen">Applies to</span></th>
          <th scope="col">Sending</th><th scope="col">Receiving</th></tr></thead>
        <tbody>${rows.map((row) => html`
          <tr key=${row[0]}><th scope="row">${row[0]}</th>${fieldsOf(row).map(([label, at]) => html`
            <td><${SpeedField} isBare=${true} label=${label} isWrong=${error?.pointer === at} value=${shownAt(at)}
              onInput=${(/** @type {string} */ text) => touch(at, text)} /></td>`)}</tr>`)}</tbody>
      </table>
      <label class="check"><input type="checkbox" id="limit-exempt"
        checked=${shownAt(exempt)}
        onChange=${tick} />
        <span>Nodes on local networks have no limits${' '}
          <span class="muted">(private, link-local and loopback addresses)</span></span></label>
      <div class="form-actions">
        <${Button} type="submit" kind="primary" scope=${scope} why=${isTouched ? '' : 'Nothing was changed.'}
          aria-busy=${busy}>${busy ? 'Saving…' : 'Save'}<//>
        ${conflict && html`<${Button} kind="danger" onClick=${overwrite}>Save anyway<//>`}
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

/** @param {Rest.ScheduleEntry} entry */
const entryText = (entry) => `${whenText(entry)}: ${whatText(entry, units.value === 'bits')}`;

/** @param {Rest.ScheduleEntry} entry */
const removeEntry = (entry) => ask({
  title: 'Remove this entry?',
  confirm: 'Remove',
  danger: true,
  body: html`<p>${entryText(entry)}.</p>`,
  async run(_answer, _form, guard) {
    await editSchedule(guard, (items) => {
      const at = items.findIndex((it) => JSON.stringify(it) === JSON.stringify(entry));
      return items.filter((_, i) => i !== at);
    });
    say('The entry was removed');
  },
});

/**
 * Swaps an entry with the one before it: the first entry that applies counts.
 * @param {number} at
 */
async function moveEarlier(at) {
  await editSchedule(newGuard(), (items) => items.with(at - 1, items[at]).with(at, items[at - 1]), JSON.stringify);
  say('The order was changed');
}

/** @param {{ entry: Rest.ScheduleEntry, at: number }} props */
const ScheduleEntry = ({ entry, at }) => html`
  <li class="schedule-entry">
    <span><strong>${whenText(entry)}</strong>${' '}
      <span class="muted">${whatText(entry, units.value === 'bits')}</span></span>
    <span class="row-actions">
      ${at > 0 && html`<${Button} kind="small" scope=${scope} doing="Changing the order"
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
 * @param {{ id: string, label: string, value: string,
 *   onInput: (text: string) => void }} props
 */
const Time = ({ id, label, value, onInput }) => html`
  <div class="field time-field"><label for=${id}>${label}</label>
    <input id=${id} type="time" value=${value}
      onInput=${withText(onInput)} /></div>`;

const newEntry = { days: workdays, from: '08:00', to: '18:00', up: '', down: '' };

function AddEntry() {
  const [typed, setTyped] = useState(newEntry);
  const [error, setError] = useState(/** @type {FieldError} */ (null));
  const [busy, setBusy] = useState(false);
  /** @param {Partial<EntryFields>} values */
  const set = (values) => {
    setTyped({ ...typed, ...values });
    setError(null);
  };
  /** @type {(name: 'from' | 'to' | 'up' | 'down') => (text: string) => void} */
  const setTo = (name) => (text) => set({ [name]: text });
  /** @param {Day} day */
  const toggle = (day) => set({
    days: typed.days.includes(day)
      ? typed.days.filter((d) => d !== day) : [...typed.days, day],
  });
  const when = { days: days.filter((d) => typed.days.includes(d)), from: typed.from, to: typed.to };
  const wrong = !when.days.length ? 'Choose a day.' : when.from && when.to ? '' : 'Enter both times.';
  /** @param {Event} event */
  const add = async (event) => {
    event.preventDefault();
    if (busy) return undefined;
    if (wrong) return setError({ message: wrong });
    const isAsSent = watchInput(event.currentTarget);
    setBusy(true);
    try {
      await editSchedule(newGuard(), (items) => [...items, { ...when, [upKey]: speedValue(typed.up), [downKey]: speedValue(typed.down) }]);
      say('The entry was added');
      setError(null);
      if (isAsSent()) setTyped(newEntry);
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  return html`
    <form class="schedule-form" onSubmit=${add} novalidate aria-label="New entry">
      <fieldset class="day-choice"><legend>Begins on</legend>
        ${days.map((day) => html`
          <label key=${day} class="day"><input type="checkbox" name=${day}
            checked=${typed.days.includes(day)} onChange=${() => toggle(day)} />
            <span>${dayNames[day]}</span></label>`)}</fieldset>
      <div class="schedule-fields">
        <${Time} id="entry-from" label="From" value=${typed.from}
          onInput=${setTo('from')} />
        <${Time} id="entry-to" label="To" value=${typed.to}
          onInput=${setTo('to')} />
        <${SpeedField} id="entry-up" label="Sending" value=${typed.up}
          isWrong=${error?.pointer?.endsWith(upKey)}
          onInput=${setTo('up')} />
        <${SpeedField} id="entry-down" label="Receiving" value=${typed.down}
          isWrong=${error?.pointer?.endsWith(downKey)}
          onInput=${setTo('down')} />
      </div>
      ${!wrong && html`<p class="facts-line" aria-live="polite">${whenText(when)}</p>`}
      <div class="form-actions">
        <${Button} type="submit" kind="primary" scope=${scope} disabled=${!schedule.value}>Add<//>
      </div>
      <${FormErrorText} error=${error} />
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
        node’s clock${limits.value?.clock && html`, which shows <b>${limits.value.clock}</b>`}.</p>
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

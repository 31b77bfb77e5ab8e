// Small parts that all pages use: icons, buttons, menus, dialogs, fields, charts.
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { complain, say } from '../state/page.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Pager as PagedList } from '../state/loading.js' */

// ---- icons ------------------------------------------------------------------

const paths = {
  copy: 'M6 6V3.5h6.5V10H10M3.5 6H10v6.5H3.5z',
  download: 'M8 2.5v7.5M4.8 7L8 10.2 11.2 7M3 13.5h10',
  upload: 'M8 10.5V3M4.8 6L8 2.8 11.2 6M3 13.5h10',
  more: 'M3.4 8h.1M8 8h.1M12.6 8h.1',
  close: 'M4 4l8 8M12 4l-8 8',
  sun: 'M8 5.2a2.8 2.8 0 100 5.6 2.8 2.8 0 000-5.6zM8 1.5v1.3M8 13.2v1.3M1.5 8h1.3M13.2 8h1.3M3.4 3.4l.9.9M11.7 11.7l.9.9M3.4 12.6l.9-.9M11.7 4.3l.9-.9',
  moon: 'M13 9.6A5.4 5.4 0 016.4 3a5.4 5.4 0 106.6 6.6z',
  auto: 'M2.5 3.5h11v7h-11zM6 13.5h4M8 10.5v3',
  plus: 'M8 3.5v9M3.5 8h9',
  minus: 'M3.5 8h9',
  fit: 'M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3',
  check: 'M3.5 8.5l3 3 6-7',
  search: 'M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9zM10.3 10.3l3.2 3.2',
  gear: 'M8 5.8a2.2 2.2 0 100 4.4 2.2 2.2 0 000-4.4zM8 1.8v2M8 12.2v2M1.8 8h2M12.2 8h2M3.6 3.6L5 5M11 11l1.4 1.4M3.6 12.4L5 11M11 5l1.4-1.4',
  down: 'M4 6l4 4 4-4',
  right: 'M6 4l4 4-4 4',
  warn: 'M8 2.5L14 13H2zM8 6.5v3M8 11.3h.1',
};

/** @typedef {keyof typeof paths} IconName */

/** @param {{ name: IconName }} props */
export const Icon = ({ name }) => html`
  <svg class=${`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true" focusable="false">
    <path d=${paths[name]} />
  </svg>`;

export const Logo = () => html`
  <svg class="logo" viewBox="0 0 32 32" aria-hidden="true" focusable="false">
    <path d="M16 5.5v21M6.9 10.75l18.2 10.5M25.1 10.75L6.9 21.25" />
    <path d="M12.8 7.6L16 10.4l3.2-2.8M12.8 24.4l3.2-2.8 3.2 2.8" />
  </svg>`;

// ---- copying ----------------------------------------------------------------

/**
 * Copies through a selected field: browsers have no clipboard API on pages of plain
 * HTTP from another node.
 * @param {string} text
 */
function copyBySelection(text) {
  const area = document.createElement('textarea');
  area.value = text;
  area.readOnly = true;
  area.className = 'offscreen';
  const back = document.activeElement;
  document.body.append(area);
  area.select();
  const worked = document.execCommand('copy');
  area.remove();
  if (back instanceof HTMLElement) back.focus();
  return worked;
}

/** @param {string} text */
async function copyText(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyBySelection(text);
  }
}

/** @type {(text: string, what: string, hint?: string) => Promise<void>} */
export async function copy(text, what, hint) {
  if (await copyText(text)) say(`${what} copied`, hint);
  else
    complain(
      new Error('The browser does not allow it. Select the text instead.'),
      `Copying ${what.toLowerCase()}`);
}

/** @param {{ text: string, what: string, label?: string }} props */
export function CopyButton({ text, what, label }) {
  const isCurl = what === 'Curl command';
  const [done, setDone] = useState(false);
  const click = async () => {
    await copy(text, what);
    setDone(true);
    setTimeout(() => setDone(false), 1500);
  };
  return html`
    <button type="button"
      class=${`button ${label ? 'small' : 'bare'} ${isCurl ? 'curl' : ''}`} onClick=${click} title=${`Copy ${what.toLowerCase()}`}
      aria-label=${`Copy ${what.toLowerCase()}`}>
      <${Icon} name=${done ? 'check' : 'copy'} />${label}
    </button>`;
}

// ---- facts ------------------------------------------------------------------

/**
 * A row of a <dl class="facts">.
 * @param {{ name: string, children?: ComponentChildren }} props
 */
export const Fact = ({ name, children }) => html`
  <div class="fact"><dt>${name}</dt><dd>${children}</dd></div>`;

/**
 * A long text, cut to one line, with a button that copies it.
 * @param {{ text: string, what: string }} props
 */
export const Copied = ({ text, what }) => html`
  <span class="copied"><code class="cut" title=${text}>${text}</code>
    <${CopyButton} text=${text} what=${what} /></span>`;

/**
 * A progress bar; `percent` is null while the end is not known.
 * @param {{ percent: number | null, label: string, tone?: string }} props
 */
export const Bar = ({ percent, label, tone = '' }) => html`
  <progress class=${`bar ${tone}`} aria-label=${label} max="100"
    value=${percent ?? undefined}></progress>`;

// ---- menu -------------------------------------------------------------------

/**
 * `isOn` makes it a switch; `hasLine`: a line stands above it.
 * @typedef {{ label: string, run: () => void, danger?: boolean, isOn?: boolean,
 *   hasLine?: boolean }} MenuItem
 */

/** @type {Record<string, number>} */
const steps = { ArrowDown: 1, ArrowUp: -1 };

/** @type {(root: Element | null | undefined, selector: string) => HTMLElement[]} */
export const elementsOf = (root, selector) =>
  [...(root?.querySelectorAll(selector) ?? [])].filter((it) => it instanceof HTMLElement);

/**
 * A button that opens a list of actions. Arrow keys move in it; Escape and a click
 * outside close it. `face` is the text on the button, else it has an icon. `onOpen`
 * may read the items.
 * @param {{ label: string, items: MenuItem[], face?: string, icon?: IconName,
 *   onOpen?: () => void }} props
 */
export function Menu({ label, items, face, icon = 'more', onOpen }) {
  const [open, setOpen] = useState(false);
  const root = useRef(/** @type {HTMLElement | null} */ (null));
  const button = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const entries = () => elementsOf(root.current, '[role^=menuitem]');

  useEffect(() => {
    if (!open) return undefined;
    entries()[0]?.focus();
    /** @param {Event} event */
    const outside = (event) => {
      if (!(event.target instanceof Node && root.current?.contains(event.target)))
        setOpen(false);
    };
    document.addEventListener('pointerdown', outside);
    return () => document.removeEventListener('pointerdown', outside);
  }, [open, items.length]);

  const toggle = () => {
    if (!open) onOpen?.();
    setOpen(!open);
  };
  /** @param {KeyboardEvent} event */
  const keys = (event) => {
    if (event.key === 'Escape' && open) {
      setOpen(false);
      button.current?.focus();
    } else if (event.key === 'Tab') {
      setOpen(false);
    } else if (open && steps[event.key]) {
      event.preventDefault();
      const all = entries();
      const at = all.findIndex((it) => it === document.activeElement) + steps[event.key];
      all[(at + all.length) % all.length].focus();
    }
  };
  /** @param {MenuItem} item */
  const choose = (item) => {
    setOpen(false);
    button.current?.focus();
    item.run();
  };

  return html`
    <div class="menu" ref=${root} onKeyDown=${keys}>
      <button type="button" class=${`button ${face ? 'small' : 'bare'}`} ref=${button}
        aria-haspopup="menu" aria-expanded=${String(open)} aria-label=${label}
        title=${icon === 'more' ? face ?? 'More' : label} onClick=${toggle}>
        ${face ? html`<span class="menu-face">${face}</span><${Icon} name="down" />`
          : html`<${Icon} name=${icon} />`}
      </button>
      ${open && html`
        <div class="menu-list" role="menu" aria-label=${label}>
          ${items.map((item) => html`
            <button type="button" tabindex="-1"
              role=${item.isOn == null ? 'menuitem' : 'menuitemcheckbox'}
              aria-checked=${item.isOn == null ? undefined : String(item.isOn)}
              class=${`${item.danger ? 'danger' : ''} ${item.hasLine ? 'with-line' : ''}`}
              onClick=${() => choose(item)}>${item.label}</button>`)}
        </div>`}
    </div>`;
}

// ---- dialog -----------------------------------------------------------------

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} confirm
 * @property {unknown} body
 * @property {boolean} [danger]
 */
/** @typedef {Record<string, string>} Answer the fields of the form by name */

/** @type {Signal<(Question & { resolve: (answer: Answer | null) => void }) | null>} */
const question = signal(null);

/**
 * Asks in a modal dialog. Resolves with null when the dialog was cancelled.
 * @type {(content: Question) => Promise<Answer | null>}
 */
export function ask(content) {
  return new Promise((resolve) => {
    question.value = { ...content, resolve };
  });
}

/** @param {Answer | null} value */
function answerDialog(value) {
  const resolve = question.value?.resolve;
  question.value = null;
  resolve?.(value);
}

export function Dialog() {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const q = question.value;

  useEffect(() => {
    if (q) dialog.current?.showModal();
  }, [q]);

  if (!q) return null;
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = (event) => {
    event.preventDefault();
    /** @type {Answer} */
    const fields = {};
    for (const [name, value] of new FormData(event.currentTarget))
      fields[name] = String(value);
    answerDialog(fields);
  };
  /** @param {Event} event */
  const cancel = (event) => {
    event.preventDefault();
    answerDialog(null);
  };
  return html`
    <dialog ref=${dialog} class="dialog" aria-labelledby="dialog-title"
      onCancel=${cancel}>
      <form onSubmit=${submit}>
        <h2 id="dialog-title">${q.title}</h2>
        ${q.body}
        <div class="dialog-actions">
          <button type="button" class="button" onClick=${() => answerDialog(null)}>
            Cancel</button>
          <button type="submit"
            class=${q.danger ? 'button danger' : 'button primary'}>
            ${q.confirm}</button>
        </div>
      </form>
    </dialog>`;
}

// ---- errors -----------------------------------------------------------------

/** @typedef {{ message: string, hint?: string, details?: string }} FormError */

/**
 * The advice for an error, and its technical cause behind "Details".
 * @param {{ of: { hint?: string, details?: string } }} props
 */
export const Advice = ({ of: { hint, details } }) => html`
  ${hint && html`<p class="muted">${hint}</p>`}
  ${details && html`<details class="cause"><summary>Details</summary>${visible(details)}</details>`}`;

/**
 * An error in a part of the page. `doing` names the action that failed.
 * @param {{ problem: Problem, doing: string, onRetry?: () => void }} props
 */
export const ProblemBox = ({ problem, doing, onRetry }) => html`
  <div class="problem" role="alert">
    <p><strong>${doing} failed.</strong> ${visible(problem.message)}</p>
    <${Advice} of=${problem} />
    ${onRetry && html`
      <button type="button" class="button small" onClick=${onRetry}>
        Try again</button>`}
  </div>`;

/**
 * An error below a form.
 * @param {{ error: FormError | null, id?: string }} props
 */
export const FormErrorText = ({ error, id }) => error && html`
  <div class="form-error" id=${id} role="alert">
    ${visible(error.message)}<${Advice} of=${error} /></div>`;

// ---- lists ------------------------------------------------------------------

/**
 * The buttons between the pages of a list (pager() in state/loading.js).
 * @param {{ list: PagedList<any>, label: string }} props
 */
export const Pager = ({ list, label }) =>
  (list.hasNext.value || list.hasPrevious.value) && html`
    <nav class="pager" aria-label=${label}>
      <button type="button" class="button small" disabled=${!list.hasPrevious.value}
        onClick=${list.previousPage}>Previous</button>
      <span class="muted">Page ${list.number.value}</span>
      <button type="button" class="button small" disabled=${!list.hasNext.value}
        onClick=${list.nextPage}>Next</button>
    </nav>`;

/**
 * The head of a column that sorts its table.
 * @template {string} Column
 * @param {{ name: Column, label: string, sorting: { key: Column, isDown: boolean },
 *   onSort: (name: Column) => void, className?: string }} props
 */
export function SortHead({ name, label, sorting, onSort, className = '' }) {
  const isMine = sorting.key === name;
  const direction = sorting.isDown ? 'descending' : 'ascending';
  return html`
    <th scope="col" class=${className} aria-sort=${isMine ? direction : undefined}>
      <button type="button" class="sort-button" onClick=${() => onSort(name)}>
        ${label}<span class="sort-mark" aria-hidden="true">${isMine ? (sorting.isDown ? '↓' : '↑') : ''}</span></button>
    </th>`;
}

// ---- fields -----------------------------------------------------------------

/**
 * A handler for onInput and onChange that gets the text of the field.
 * @type {(use: (text: string) => void) =>
 *   (event: { currentTarget: HTMLInputElement | HTMLSelectElement }) => void}
 */
export const withText = (use) => (event) => use(event.currentTarget.value);

/**
 * A field for a speed limit. `isBare`: it stands in a table whose heads are its label.
 * @param {{ id: string, label: string, value: string, isWrong?: boolean,
 *   onInput?: (text: string) => void, isBare?: boolean, name?: string }} props
 */
export const SpeedField = ({ id, label, value, isWrong, onInput, isBare, name }) => html`
  <div class="field speed-field">
    <label class=${isBare ? 'offscreen' : ''} for=${id}>${label}</label>
    <input id=${id} name=${name} type="text" autocomplete="off" spellcheck=${false}
      placeholder="no limit" value=${value} aria-invalid=${String(Boolean(isWrong))}
      onInput=${onInput && withText(onInput)} />
  </div>`;

// ---- charts -----------------------------------------------------------------

const width = 240;
const height = 48;

/**
 * The path "M0 48L4 40…", with gaps where a value is null.
 * @type {(values: (number | null)[], most: number) => string}
 */
function lines(values, most) {
  const step = width / Math.max(1, values.length - 1);
  let path = '';
  let isDown = false;
  values.forEach((value, i) => {
    if (value == null) {
      isDown = false;
      return;
    }
    const y = height - 2 - (value / most) * (height - 6);
    path += `${isDown ? 'L' : 'M'}${(i * step).toFixed(1)} ${y.toFixed(1)}`;
    isDown = true;
  });
  return path;
}

/**
 * A small chart. It has no axis, so its label has the last and the highest value.
 * @param {{ name: string, values: (number | null)[],
 *   format: (value: number | null | undefined) => string, tone?: string,
 *   span?: string }} props
 */
export function Sparkline({ name, values, format, tone = '', span = 'the last minute' }) {
  const known = values.filter((v) => v != null);
  if (!known.length)
    return html`<p class="spark"><span class="spark-name">${name}</span>${' '}
      <span class="muted">not measured yet</span></p>`;
  const most = Math.max(...known);
  const last = format(known.at(-1));
  const path = lines(values, most || 1);
  return html`
    <figure class="spark">
      <figcaption><span class="spark-name">${name}</span>
        <strong class="num">${last}</strong>
        <span class="muted num">at most ${format(most)}</span></figcaption>
      <svg class=${`spark-line ${tone}`} viewBox=${`0 0 ${width} ${height}`}
        preserveAspectRatio="none" role="img"
        aria-label=${`${name} in ${span}: ${last} now, ${format(most)} at most`}>
        <path class="spark-base" d=${`M0 ${height - 1}H${width}`} />
        <path d=${path} />
      </svg>
    </figure>`;
}

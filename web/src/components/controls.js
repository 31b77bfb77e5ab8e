// Small parts that all pages use: icons, buttons, menus, dialogs, fields, charts.
import { signal } from '@preact/signals';
import { useEffect, useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { asProblem } from '../api/client.js';
import { visible } from '../lib/format.js';
import { newGuard } from '../state/conflicts.js';
import { wantedLogin, whyNot } from '../state/login.js';
import { complain, say } from '../state/page.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Conflict, Guard } from '../state/conflicts.js' */
/** @import { Pager as PagedList } from '../state/loading.js' */

// ---- icons ------------------------------------------------------------------

const paths = {
  copy: 'M6 6V3.5h6.5V10H10M3.5 6H10v6.5H3.5z',
  download: 'M8 2.5v7.5M4.8 7L8 10.2 11.2 7M3 13.5h10',
  upload: 'M8 10.5V3M4.8 6L8 2.8 11.2 6M3 13.5h10',
  more: 'M3.4 8h.1M8 8h.1M12.6 8h.1',
  close: 'M4 4l8 8M12 4l-8 8',
  plus: 'M8 3.5v9M3.5 8h9',
  minus: 'M3.5 8h9',
  check: 'M3.5 8.5l3 3 6-7',
  search: 'M7 2.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9zM10.3 10.3l3.2 3.2',
  down: 'M4 6l4 4 4-4',
  right: 'M6 4l4 4-4 4',
  left: 'M10 4L6 8l4 4',
  menu: 'M2.5 4h11M2.5 8h11M2.5 12h11',
  overview: 'M2.5 2.5h4v5h-4zM9.5 2.5h4v3h-4zM2.5 10.5h4v3h-4zM9.5 8.5h4v5h-4z',
  nodes: 'M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75h.1M5 11.25h.1',
  images: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  disk: 'M2 9l2-5.5h8L14 9v3.5H2zM2 9h12M11.5 10.8h.1',
  folder: 'M2 3.5h4L7.5 5H14v7.5H2z',
  file: 'M3.5 2H9l3.5 3.5V14h-9zM9 2v3.5h3.5',
  transfers: 'M5 13V3M2.5 5.5L5 3l2.5 2.5M11 3v10M8.5 10.5L11 13l2.5-2.5',
  keys: 'M5 8.5a2.5 2.5 0 100 5 2.5 2.5 0 000-5zM7 9l6-6M11 5l2 2',
  configurations: 'M6 2.5c-3 0-.5 5.5-3.5 5.5 3 0 .5 5.5 3.5 5.5M10 2.5c3 0 .5 5.5 3.5 5.5-3 0-.5 5.5-3.5 5.5',
  services: 'M6 2v3M10 2v3M4 5h8v2.5a4 4 0 01-8 0zM8 11.5V14',
  lock: 'M3.5 7h9v6.5h-9zM5.5 7V5a2.5 2.5 0 015 0v2',
  access: 'M8 2.5a2.5 2.5 0 100 5 2.5 2.5 0 000-5zM3 13.5c0-5 10-5 10 0',
  settings: 'M2.5 5h11M2.5 11h11M6 3v4M10 9v4',
  logs: 'M2.5 3.5h11M2.5 6.5h7M2.5 9.5h11M2.5 12.5h5',
  api: 'M5 4.5L1.5 8 5 11.5M11 4.5L14.5 8 11 11.5M9 3l-2 10',
  metrics: 'M2.5 2.5v11h11M5 10l2.5-3.5 2.5 2L13 4',
  outside: 'M5 11l6-6M6 5h5v5',
  share: 'M6.5 9.5l3-3M7 4.5l1-1a3 3 0 014.5 4.5l-1 1M9 11.5l-1 1A3 3 0 013.5 8l1-1',
  send: 'M14 2L2 7l5 2 2 5zM14 2L7 9',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.5 9h7l.5-9',
  edit: 'M2.5 13.5l1-3.5L11 2.5 13.5 5 6 12.5z',
  play: 'M5 3l8 5-8 5z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  offline: 'M8 2.5a5.5 5.5 0 100 11 5.5 5.5 0 000-11zM4 12l8-8',
  dot: 'M8 8h.1',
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

// ---- buttons and badges -----------------------------------------------------

/**
 * The attributes of a control that is unavailable for the reason `why`, if any. Unlike `disabled`,
 * they keep the control focusable, so that the reason reaches keyboards and screen readers.
 * @param {string | undefined} why
 */
export const unavailable = (why) => (why ? { 'aria-disabled': 'true', 'aria-description': why } : {});

/**
 * A button, or a link if it has `href`. It is disabled if the user lacks `scope`, or if `why`
 * gives another reason. `kind` holds classes: primary, danger, small, bare. If `onClick` rejects,
 * a notice reports that `doing` failed. Other properties become attributes.
 * @param {{ kind?: string, icon?: IconName, scope?: Rest.Scope, why?: string, href?: string,
 *   doing?: string, onClick?: (event: Event) => unknown, children?: ComponentChildren }} props
 */
export function Button({ kind = '', icon, scope, why, href, doing, onClick, children, ...rest }) {
  const reason = (scope && whyNot(scope)) || why;
  const isLink = href && !reason;
  /** @param {Event} event */
  const click = async (event) => {
    try {
      if (reason) event.preventDefault(); // it may be the submit button of a form
      else await onClick?.(event);
    } catch (error) {
      complain(error, doing ?? 'The action');
    }
  };
  return html`
    <${isLink ? 'a' : 'button'} ...${isLink ? { href } : { type: 'button' }} class=${`button ${kind}`}
      onClick=${click} ...${unavailable(reason)} ...${rest}>
      ${icon && html`<${Icon} name=${icon} />`}${children}<//>`;
}

/** The tooltip that shows why the control under the pointer, or with the focus, is unavailable. */
export function Reason() {
  const tip = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    /** @param {Event} event */
    const update = ({ target, type }) => {
      const control = type !== 'keydown' && target instanceof Element &&
        target.closest('[aria-disabled][aria-description]');
      const box = tip.current;
      if (!box?.isConnected) return; // the login form keeps the page outside the document
      box.togglePopover?.(false);
      if (!control) return;
      box.textContent = control.getAttribute('aria-description');
      box.togglePopover?.(true); // a popover lies above dialogs, and no table clips it
      const { left, top, bottom } = control.getBoundingClientRect();
      box.style.left = `${Math.max(8, Math.min(left, innerWidth - box.offsetWidth - 24))}px`;
      box.style.top = `${bottom + 80 > innerHeight ? top - box.offsetHeight - 6 : bottom + 6}px`;
    };
    for (const type of ['pointerover', 'focusin', 'keydown', 'click']) addEventListener(type, update);
  }, []);
  return html`<div class="reason" role="tooltip" popover="manual" ref=${tip}></div>`;
}

/**
 * A state in a word or two.
 * @param {{ tone?: '' | 'good' | 'warn' | 'bad' | 'busy', children?: ComponentChildren }} props
 */
export const Badge = ({ tone = '', children }) => html`
  <span class=${`state ${tone}`}>${tone && html`<span class="dot"></span>`}${children}</span>`;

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
  (document.querySelector('dialog[open]') ?? document.body).append(area); // the rest is inert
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
  } catch { // eslint-disable-line no-restricted-syntax -- not a request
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

/**
 * A command, ticket or token, shown in full, with a button that copies it.
 * @param {{ text: string, what?: string }} props
 */
export const Command = ({ text, what = 'Command' }) => html`
  <div class="command"><code>${text}</code><${CopyButton} text=${text} what=${what} /></div>`;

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
 * `isOn` makes it a switch; `hasLine`: a line stands above it. `scope`, `why` and `doing`
 * are as for Button.
 * @typedef {{ label: string, run: () => unknown, doing?: string, danger?: boolean, isOn?: boolean,
 *   hasLine?: boolean, scope?: Rest.Scope, why?: string }} MenuItem
 */

/** @type {Record<string, number>} */
const steps = { ArrowDown: 1, ArrowUp: -1 };

/** @type {(root: Element | null | undefined, selector: string) => HTMLElement[]} */
export const elementsOf = (root, selector) =>
  [...(root?.querySelectorAll(selector) ?? [])].filter((it) => it instanceof HTMLElement);

/**
 * A button that opens a list of actions. Arrow keys and initial letters move in it; Escape
 * and a click outside close it. `face` is the text on the button, else it has an icon. `onOpen`
 * may read the items.
 * @param {{ label: string, items: MenuItem[], face?: string, icon?: IconName,
 *   onOpen?: () => void }} props
 */
export function Menu({ label, items, face, icon = 'more', onOpen }) {
  const [open, setOpen] = useState(false);
  const root = useRef(/** @type {HTMLElement | null} */ (null));
  const button = useRef(/** @type {HTMLButtonElement | null} */ (null));
  const entries = () => elementsOf(root.current, '[role^=menuitem]');

  useLayoutEffect(() => {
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
      event.stopPropagation(); // a drawer around the menu stays open
      setOpen(false);
      button.current?.focus();
    } else if (event.key === 'Tab') {
      setOpen(false);
    } else if (open && steps[event.key]) {
      event.preventDefault();
      const all = entries();
      const at = all.findIndex((it) => it === document.activeElement) + steps[event.key];
      all[(at + all.length) % all.length]?.focus();
    } else if (open && /^\S$/.test(event.key)) {
      const all = entries();
      const after = all.findIndex((it) => it === document.activeElement) + 1;
      [...all.slice(after), ...all].find((it) => it.textContent?.toLowerCase()[0] === event.key)?.focus();
    }
  };
  /** @param {MenuItem} item */
  const reasonOf = ({ scope, why }) => (scope && whyNot(scope)) || why;
  /** @param {MenuItem} item */
  const choose = async (item) => {
    if (reasonOf(item)) return;
    setOpen(false);
    button.current?.focus();
    try {
      await item.run();
    } catch (error) {
      complain(error, item.doing ?? 'The action');
    }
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
              ...${unavailable(reasonOf(item))} onClick=${() => choose(item)}>${item.label}</button>`)}
        </div>`}
    </div>`;
}

// ---- dialog -----------------------------------------------------------------

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {unknown} body fields with a `name` form the answer; an element of the class `no-submit`
 *   removes the submit button, and one of the class `not-ready` disables it
 * @property {string} [confirm] the label of the submit button; without it, there is only Close
 * @property {boolean} [danger]
 * @property {boolean} [isWide]
 * @property {(answer: Answer, form: FormData, guard: Guard) => unknown} [run] performs the action before the
 *   dialog closes; if it rejects, the dialog shows the error and keeps the input. A change that could overwrite
 *   another goes through `guard`. After a conflict, the user can cancel, or call `run` again for the current state.
 */
/** @typedef {Record<string, string>} Answer the fields of the form by name */
/** @typedef {Question & { id: number, resolve: (answer: Answer | null) => void }} OpenQuestion */

/** @type {Signal<OpenQuestion | null>} */
const question = signal(null);
let nextQuestion = 0;
/** @type {Element | null} */
let opener = null;

/**
 * Opens a modal dialog, in place of one that is open. Resolves with null if it is cancelled.
 * @type {(content: Question) => Promise<Answer | null>}
 */
export function ask(content) {
  if (!document.activeElement?.closest('dialog')) opener = document.activeElement;
  question.value?.resolve(null);
  return new Promise((resolve) => {
    question.value = { ...content, id: nextQuestion++, resolve };
  });
}

/**
 * Confirms a destructive action. `lost` says what will be lost.
 * @type {(content: Pick<Question, 'title' | 'confirm' | 'run'> & { lost: unknown }) =>
 *   Promise<Answer | null>}
 */
export const confirmLoss = ({ lost, ...content }) =>
  ask({ ...content, danger: true, body: html`<div class="wrap">${lost}</div>` });

/** @param {Answer | null} [answer] */
export function closeDialog(answer = null) {
  const resolve = question.value?.resolve;
  question.value = null;
  resolve?.(answer);
}

/** @param {{ q: OpenQuestion }} props */
function OpenDialog({ q }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [isBusy, setBusy] = useState(false);
  const [guard] = useState(newGuard);
  const isEdited = useRef(false); // since the latest submission
  const conflict = error?.conflict;
  // A dialog is no longer modal after the login form has replaced the page.
  const isHidden = wantedLogin.value !== null;
  useLayoutEffect(() => (isHidden ? dialog.current?.close() : dialog.current?.showModal()), [isHidden]);

  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  const submit = async (event) => {
    event.preventDefault();
    if (isBusy || !q.confirm || event.currentTarget.querySelector('.no-submit, .not-ready')) return;
    const form = new FormData(event.currentTarget);
    const answer = Object.fromEntries([...form].map(([name, value]) => [name, String(value)]));
    conflict?.accept();
    isEdited.current = false;
    setBusy(true);
    try {
      await q.run?.(answer, form, guard);
      if (isEdited.current) setError({ message: 'The change was made without your latest input.' });
      else if (question.value === q) closeDialog(answer);
    } catch (failure) {
      if (question.value === q) setError(asProblem(failure));
      else complain(failure, `“${q.confirm}”`); // the user has closed the dialog
    }
    setBusy(false);
  };
  /** @param {Event} event */
  const cancel = (event) => {
    event.preventDefault();
    closeDialog();
  };
  // Other input may concern another item, so it is no answer to the conflict.
  const edited = () => {
    isEdited.current = true;
    if (conflict) setError(null);
  };
  /** The second click of a double click is no answer either. @param {MouseEvent} event */
  const ignoreRepeat = (event) => event.detail > 1 && event.preventDefault();
  return html`
    <dialog ref=${dialog} class=${`dialog ${q.isWide ? 'wide' : ''}`} aria-labelledby="dialog-title"
      onCancel=${cancel}>
      <form onSubmit=${submit} onInput=${edited}>
        <h2 id="dialog-title">${q.title}</h2>
        ${q.body}
        <${FormErrorText} error=${error} />
        <div class="dialog-actions">
          <${Button} onClick=${cancel}>${conflict ? 'Leave it as it is' : q.confirm ? 'Cancel' : 'Close'}</${Button}>
          ${q.confirm && html`<${Button} type="submit" kind=${q.danger || conflict ? 'danger' : 'primary'} onClick=${conflict && ignoreRepeat}
            aria-busy=${isBusy}>${!conflict ? q.confirm : conflict.was ? `${q.confirm} anyway` : 'Replace it'}</${Button}>`}
        </div>
      </form>
    </dialog>`;
}

export function Dialog() {
  const q = question.value;
  useLayoutEffect(() => {
    if (q || !opener) return;
    // The action may have removed the row that holds the opener.
    (opener instanceof HTMLElement && opener.isConnected ? opener
      : document.getElementById('main'))?.focus({ preventScroll: true });
  }, [q]);
  return q && html`<${OpenDialog} key=${q.id} q=${q} />`;
}

// ---- errors -----------------------------------------------------------------

/**
 * A text of the node, with its `commands` as code. Backticks within a word belong to a name, and stay.
 * @param {string | null | undefined} text
 */
export const withCode = (text) => visible(text).split(/(?<![^ (])`([^`]+)`(?![^ ).,;:?])/)
  .map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));

/** @typedef {{ message: string, hint?: string, details?: string, conflict?: Conflict }} FormError */

/**
 * The advice for an error, and its technical cause behind "Details".
 * @param {{ of: { hint?: string, details?: string } }} props
 */
export const Advice = ({ of: { hint, details } }) => html`
  ${hint && html`<p class="muted">${withCode(hint)}</p>`}
  ${details && html`<details class="cause"><summary>Details</summary>${withCode(details)}</details>`}`;

/**
 * An error in a part of the page. `doing` names the action that failed.
 * @param {{ problem: Problem, doing: string, onRetry?: () => void }} props
 */
export const ProblemBox = ({ problem, doing, onRetry }) => html`
  <div class="problem" role="alert">
    <p><strong>${doing} failed.</strong> ${withCode(problem.message)}</p>
    <${Advice} of=${problem} />
    ${onRetry && html`
      <button type="button" class="button small" onClick=${onRetry}>
        Try again</button>`}
  </div>`;

/** It takes the focus, so that a repeated Enter does not accept the conflict. @param {{ of: Conflict }} props */
function BothStates({ of }) {
  const list = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => list.current?.focus(), [of]);
  return html`
    <dl class="conflict note warn" tabindex="0" ref=${list}>${[['Before', of.was], ['Now', of.now]].map(([name, text]) => html`
      <${Fact} name=${name}>${text ? text.split('\n').map((line) => html`<p>${visible(line)}</p>`) : 'Does not exist'}<//>`)}</dl>`;
}

/**
 * An error below a form. A conflict shows both states.
 * @param {{ error: FormError | null, id?: string }} props
 */
export const FormErrorText = ({ error, id }) => error && html`
  <div class="form-error" id=${id} role="alert">
    ${withCode(error.message)}<${Advice} of=${error} />${error.conflict && html`<${BothStates} of=${error.conflict} />`}</div>`;

// ---- lists ------------------------------------------------------------------

/**
 * The buttons between the pages of a list (pager() in state/loading.js).
 * @param {{ list: PagedList<any>, label: string, pages?: number }} props
 */
export const Pager = ({ list, label, pages }) =>
  (list.hasNext.value || list.hasPrevious.value) && html`
    <nav class="pager" aria-label=${label}>
      <${Button} kind="small" why=${!list.hasPrevious.value && 'This is the first page.'}
        onClick=${list.previousPage}>Previous</${Button}>
      <span class="muted">Page ${list.number.value}${pages ? ` of ${pages}` : ''}</span>
      <${Button} kind="small" why=${!list.hasNext.value && 'This is the last page.'}
        onClick=${list.nextPage}>Next</${Button}>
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
 * Call it when a form is submitted. A slow save may clear or close the form only if the returned function
 * is true: the form is still shown, and the user has entered nothing since.
 * @param {EventTarget | null} form
 */
export function watchInput(form) {
  let isAsSent = true;
  form?.addEventListener('input', () => { isAsSent = false; }, { once: true });
  return () => isAsSent && form instanceof Node && form.isConnected;
}

/**
 * A labelled field: a select if it has `options` ([value, text]), a text area if it has `rows`,
 * else an input. Other properties become attributes. Each render writes `value` into the field, so a field
 * without a handler that stores the input takes `value` only as its initial value, like `defaultValue`.
 * `isBare` hides the label.
 * @param {{ label: string, hint?: unknown, options?: string[][], rows?: number, id?: string, isBare?: boolean,
 *   value?: string, defaultValue?: string, onInput?: unknown, onChange?: unknown }} props
 */
export function Field({ label, hint, options, value, defaultValue, isBare, ...rest }) {
  const generated = useId();
  const id = rest.id ?? generated;
  const isStored = rest.onInput || (options && rest.onChange);
  const initial = defaultValue ?? (isStored ? undefined : value);
  const attributes = { id, 'aria-describedby': hint ? `${id}-hint` : undefined, ...(isStored ? { value } : {}), ...rest };
  return html`
    <div class="field">
      <label class=${isBare && 'offscreen'} for=${id}>${label}</label>
      ${options
        ? html`<select ...${attributes}>${options.map(([it, text = it]) => html`
            <option key=${it} value=${it} defaultSelected=${it === initial}>${text}</option>`)}</select>`
        : html`<${rest.rows ? 'textarea' : 'input'} type=${rest.rows ? undefined : 'text'}
            autocomplete="off" spellcheck=${false} defaultValue=${initial} ...${attributes} />`}
      ${hint && html`<p class="hint" id=${`${id}-hint`}>${hint}</p>`}
    </div>`;
}

/**
 * A Field for a speed limit.
 * @param {{ isWrong?: boolean, onInput?: (text: string) => void }} props
 */
export const SpeedField = ({ isWrong, onInput, ...rest }) => html`
  <${Field} placeholder="no limit" aria-invalid=${String(Boolean(isWrong))}
    onInput=${onInput && withText(onInput)} ...${rest} />`;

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

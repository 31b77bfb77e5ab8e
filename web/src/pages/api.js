// The REST API: all operations, each with a form to try it and the request as code.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { asProblem, call, trial } from '../api/client.js';
import { routes } from '../api/routes.js';
import { readable } from '../lib/documents.js';
import { languages, operationsOf, pathOf } from '../lib/openapi.js';
import { Button, CopyButton, Icon, ProblemBox, withText } from '../components/controls.js';
import { Card, Page } from '../components/page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Operation, Param } from '../lib/openapi.js' */

/** @type {Signal<Operation[] | null>} */
const operations = signal(null);
/** @type {Signal<Problem | null>} */
const apiProblem = signal(null);

async function load() {
  try {
    operations.value = operationsOf(await call('GET', routes.openapi()));
    apiProblem.value = null;
  } catch (error) {
    apiProblem.value = asProblem(error);
  }
}

// ---- one operation ----------------------------------------------------------

/** @param {{ of: Param, value: string, onInput: (text: string) => void, id: string }} props */
const ParamField = ({ of, value, onInput, id }) => html`
  <div class="field">
    <label for=${id}>${of.name}${of.required ? '' : ' (optional)'}</label>
    ${of.values.length ? html`
      <select id=${id} value=${value} onChange=${withText(onInput)}>
        <option value=""></option>
        ${of.values.map((it) => html`<option key=${it} value=${it}>${it}</option>`)}</select>`
      : html`<input id=${id} type="text" autocomplete="off" spellcheck=${false}
          placeholder=${of.example} value=${value} onInput=${withText(onInput)} />`}
    ${of.description && html`<p class="muted small-print">${of.description}</p>`}
  </div>`;

/** @param {{ of: Operation }} props */
function Trial({ of }) {
  const [values, setValues] = useState(/** @type {Record<string, string>} */ ({}));
  const [body, setBody] = useState(of.bodyExample);
  const [language, setLanguage] = useState('curl');
  const [answer, setAnswer] = useState(/** @type {{ status: number, text: string } | null} */ (null));
  const path = pathOf(of, values);
  const isReady = !path.includes('{');
  const request = { method: of.method, url: new URL(path, location.href).href, body };
  const code = languages[language](request);
  /** @param {Event} event */
  const send = async (event) => {
    event.preventDefault();
    setAnswer(await trial(of.method, path, body));
  };
  return html`
    <form class="trial" onSubmit=${send}>
      ${of.params.filter((p) => p.in !== 'header').map((p) => html`
        <${ParamField} key=${p.name} of=${p} id=${`${of.id}-${p.name}`} value=${values[p.name] ?? ''}
          onInput=${(/** @type {string} */ text) => setValues({ ...values, [p.name]: text })} />`)}
      ${of.bodyType === 'application/json' && html`
        <div class="field wide"><label for=${`${of.id}-body`}>Body</label>
          <textarea id=${`${of.id}-body`} rows="6" spellcheck=${false} value=${body}
            onInput=${withText(setBody)}></textarea></div>`}
      <div class="wide code-box">
        <div class="card-head"><div class="segments" role="group" aria-label="Language">
          ${Object.keys(languages).map((name) => html`
            <button type="button" class="button small" key=${name} aria-pressed=${String(name === language)}
              onClick=${() => setLanguage(name)}>${name}</button>`)}</div>
          <${CopyButton} text=${code} what="Request" />
          <span class="spring"></span>
          <button type="submit" class="button primary" disabled=${!isReady}>Try it</button></div>
        <pre class="value">${code}</pre>
      </div>
      ${answer && html`
        <div class="wide" role="status"><p><span class=${`state ${
          answer.status > 0 && answer.status < 400 ? 'good' : 'bad'}`}>${answer.status || 'No response'}</span></p>
          <pre class="value" tabindex="0" aria-label="Response">${readable(answer.text)}</pre></div>`}
    </form>`;
}

/** @param {{ of: Operation }} props */
function OperationOf({ of }) {
  const [isOpen, setOpen] = useState(false);
  return html`
    <li class="operation">
      <button type="button" class="fold-button" aria-expanded=${String(isOpen)}
        onClick=${() => setOpen(!isOpen)}><${Icon} name=${isOpen ? 'down' : 'right'} />
        <span class=${`method ${of.method.toLowerCase()}`}>${of.method}</span>
        <code>${of.path}</code><span class="muted">${of.summary}</span></button>
      ${isOpen && html`
        ${of.description && html`<p class="operation-text">${of.description}</p>`}
        <${Trial} of=${of} />`}
    </li>`;
}

// ---- the page ---------------------------------------------------------------

export function Api() {
  const [text, setText] = useState('');
  useEffect(() => {
    load();
  }, []);
  const low = text.trim().toLowerCase();
  const found = (operations.value ?? []).filter((of) =>
    `${of.method} ${of.path} ${of.summary} ${of.id}`.toLowerCase().includes(low));
  const tags = [...new Set(found.map((of) => of.tag))];
  return html`
    <${Page} title="API" about="Every operation of the REST API. You can try each one on this node."
      actions=${html`<${Button} icon="download" href=${routes.openapi()} download="openapi.json">
        openapi.json</${Button}>`}>
      <${Card}>
        <input id="api-search" type="search" autocomplete="off" aria-label="Search operations"
          placeholder="Path or description" value=${text} onInput=${withText(setText)} />
        ${apiProblem.value && html`<${ProblemBox} problem=${apiProblem.value}
          doing="Loading the API description" onRetry=${load} />`}
        ${tags.map((tag) => html`
          <section key=${tag} aria-label=${tag}><h2>${tag}</h2>
            <ul class="operations">${found.filter((of) => of.tag === tag).map((of) => html`
              <${OperationOf} key=${of.id} of=${of} />`)}</ul></section>`)}
        ${operations.value && !found.length && html`<p class="muted">No matches.</p>`}
      </${Card}>
    </${Page}>`;
}

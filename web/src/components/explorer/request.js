// The form that sends an operation's request, and the same request as a curl command.
import { useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { size, visible } from '../../lib/format.js';
import { addressOf } from '../../lib/machine.js';
import { bodyTypesOf, curlOptionsOf, draftOf, isJson, valueOf } from '../../lib/openapi.js';
import { jsonFault } from '../../lib/syntax.js';
import { certificateOwner, curl, fingerprint, needsToken } from '../../state/curl.js';
import {
  changeDraft, currentDraft, currentRequest, exchanges, setValue, startExchange, stopExchange, values,
} from '../../state/explorer.js';
import { whyNot, whyNotForAll } from '../../state/login.js';
import { node } from '../../state/node.js';
import { hrefOf } from '../../state/page.js';
import { Button, Command, confirmLoss, Field, Icon, withText } from '../controls.js';
import { Card } from '../page.js';
import { Fold } from './parts.js';
import { helpIdOf } from './reference.js';
import { bodyText } from './response.js';
/** @import { ApiRequest, Operation, Parameter } from '../../lib/openapi.js' */

/** @param {{ of: Parameter }} props */
function ParameterField({ of }) {
  const { name, schema, example, slot, isRequired } = of;
  const choices = schema.type === 'boolean' ? [true, false] : schema.enum?.filter(Boolean);
  const hint = schema.type === 'object' ? 'a=1&b=2' : schema.type === 'array' ? 'a, b' : example && `e.g. ${example}`;
  return html`
    <${Field} label=${html`${name}${isRequired && html`${' '}<span class="required">required</span>`}`}
      value=${valueOf(of, values.value)} aria-describedby=${helpIdOf(of)}
      options=${choices && [['', `${schema.default === undefined ? '' : `default: ${schema.default}`}`], ...choices.map((/** @type {unknown} */ it) => [`${it}`])]}
      placeholder=${choices ? undefined : schema.default === undefined ? hint : `default: ${schema.default}`}
      onInput=${withText((text) => setValue(slot, text))} />`;
}

/** @param {{ of: Parameter[] }} props */
const ParameterFields = ({ of }) => of.length > 0 && html`
  <div class="parameter-fields">${of.map((it) => html`<${ParameterField} key=${it.slot} of=${it} />`)}</div>`;

/** @param {{ of: Operation }} props */
function BodyFields({ of }) {
  const { type, isFile, text, file, headers } = currentDraft(of);
  const types = bodyTypesOf(of);
  const examples = of.body?.contents.find((it) => it.type === type)?.examples ?? [];
  const fault = !isFile && isJson(type) && text.trim() && jsonFault(text);
  return html`
    ${types.length > 1 && html`<${Field} label="Media type" options=${types.map((it) => [it])} value=${type}
      onInput=${withText((chosen) => changeDraft(of, { ...draftOf(of, chosen), headers }))} />`}
    <div class="button-row">
      ${!isJson(type) && html`<div class="segments" role="group" aria-label="Source of the body">${['File', 'Text'].map((name, i) => html`
        <${Button} kind="small" aria-pressed=${isFile === !i} onClick=${() => changeDraft(of, { isFile: !i })}>${name}<//>`)}</div>`}
      ${!isFile && (examples.length > 1 ? [html`<span class="muted">Examples</span>`, examples.map((it) => html`
        <${Button} kind="small" aria-pressed=${it.text === text} onClick=${() => changeDraft(of, { text: it.text })}>${it.name}<//>`)]
        : examples.map((it) => html`<${Button} kind="small" onClick=${() => changeDraft(of, { text: it.text })}>Restore the example<//>`))}
      ${isFile && html`
        <label class="button small file-button"><${Icon} name="upload" />Choose a file
          <input type="file" onChange=${(/** @type {{ currentTarget: HTMLInputElement }} */ { currentTarget: input }) => {
            changeDraft(of, { file: input.files?.[0] ?? file });
            input.value = ''; // so that the user can choose the same file after it has changed
          }} /></label>
        ${file && html`<span class="wrap">${visible(file.name)} <span class="muted">${size(file.size)}</span></span>`}`}
    </div>
    ${!isFile && html`<${Field} label="Body" id="request-body" rows=${Math.min(14, text.split('\n').length + 1)} value=${text}
      hint=${fault && html`<span class="required">This is not valid JSON: ${fault}</span>`}
      onInput=${withText((edited) => changeDraft(of, { text: edited }))} />`}`;
}

/** The notes about the token and the certificate of a copied command. @param {{ scope?: string, path: string }} props */
function CurlHelp({ scope = 'node:read', path }) {
  // A role serves the next operations too, but only admin includes the other scopes.
  const rights = /^(metrics|node|blobs|docs|images):/.test(scope) ? 'operator' : scope;
  return html`
    ${needsToken(path) && html`
      <${Fold} summary=${html`The command needs a token in <code>FIRN_TOKEN</code>`}>
        <p>An admin creates a token under <a href=${addressOf('', hrefOf('access', 'tokens'))}>Access</a>, or on the
          machine that serves this page:</p>
        <${Command} text=${`sudo firn token new laptop --scope ${rights}`} />
        <p>Then run <code>export FIRN_TOKEN=firn_…</code> in your shell.</p><//>`}
    ${location.protocol === 'https:' && html`
      <${Fold} summary="If curl rejects the certificate">
        ${fingerprint.value && html`
          <p>Despite <code>-k</code>, the option <code>--pinnedpubkey</code> accepts only this node’s certificate.</p>
          <label><input type="checkbox" checked=${certificateOwner.value === 'proxy'}
            onChange=${() => { certificateOwner.value = certificateOwner.value === 'proxy' ? 'node' : 'proxy'; }} />
            ${' '}A proxy presents its own certificate</label>`}
        <p>To trust a proxy’s certificate or a private authority, set <code>CURL_CA_BUNDLE</code> to its file.</p><//>`}`;
}

/** @type {(operation: Operation, request: ApiRequest) => Promise<unknown>} */
const confirmRequest = ({ summary }, { method, path, body }) => confirmLoss({
  title: `${summary}?`, confirm: 'Send request',
  lost: html`<p>This request takes effect on ${visible(node.value?.name) || 'the node'} at once, and may be irreversible.</p>
    <p><code>${method} /${path}${typeof body === 'string' && ` ${body.slice(0, 500)}`}</code></p>`,
});

/** @param {{ of: Operation }} props */
export function RequestForm({ of }) {
  const [draft, request, exchange] = [currentDraft(of), currentRequest(of), exchanges.value[of.id]];
  const isRunning = exchange?.state === 'running';
  // The node decides about name rules, and about the operations that a consumer supports.
  const why = (of.scope && whyNotForAll(of.scope) && whyNot(of.scope)) || request.fault;
  const wasBinary = useMemo(() => (exchange?.bytes?.length && exchange.response?.ok
    ? exchange.state === 'truncated' || bodyText(exchange) === null : undefined), [exchange]);
  const command = curl(request.method, request.path,
    curlOptionsOf(of, request, draft.isFile, exchange?.request.path === request.path ? wasBinary : undefined));

  const optional = of.parameters.filter((it) => !it.isRequired);
  const [query, headers] = ['query', 'header'].map((place) => optional.filter((it) => it.in === place));
  /** @type {(title: string, parameters: Parameter[], more?: unknown) => unknown} */
  const fold = (title, parameters, more) => html`
    <${Fold} summary=${html`${title} <span class="muted">${parameters.map((it) => it.name).join(', ')}</span>`}
      startsOpen=${parameters.some((it) => values.value[it.slot])}><${ParameterFields} of=${parameters} />${more}<//>`;
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    if (!why && !isRunning && (!of.isDestructive || await confirmRequest(of, request))) startExchange(of, request);
  };
  const stop = () => {
    stopExchange(of.id);
    document.getElementById('request-send')?.focus(); // the Stop button disappears
  };
  return html`
    <${Card} title="Try it">
      <form class="request" onSubmit=${submit}>
        <${ParameterFields} of=${of.parameters.filter((it) => it.isRequired)} />
        ${of.body && html`<${BodyFields} of=${of} />`}
        ${query.length > 4 ? fold('Query', query) : html`<${ParameterFields} of=${query} />`}
        ${fold('Headers', headers, html`<${Field} label="Other headers" rows=${2} placeholder="Name: value" value=${draft.headers}
          onInput=${withText((text) => changeDraft(of, { headers: text }))} />`)}
        <div class="button-row">
          <${Button} type="submit" id="request-send" kind="primary" icon="send" why=${isRunning ? 'The request is running.' : why}>Send<//>
          ${isRunning ? html`<${Button} onClick=${stop}>Stop<//>` : html`<span class="muted">${why}</span>`}
        </div>
      </form>
      <div class="request"><${Command} text=${command} what="Request" /><${CurlHelp} scope=${of.scope} path=${request.path} /></div>
    <//>`;
}

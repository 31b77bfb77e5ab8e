// The reference of an operation: its parameters, and the fields of its body and responses.
import { html } from 'htm/preact';
import { count } from '../../lib/format.js';
import { isJson, jsonText } from '../../lib/openapi.js';
import { sampleOf, shapeOf } from '../../lib/schema.js';
import { changeDraft, currentDraft } from '../../state/explorer.js';
import { Badge, Button } from '../controls.js';
import { Card } from '../page.js';
import { Markdown } from './markdown.js';
import { Code, Fold, toneOf } from './parts.js';
/** @import { Content, Operation, Parameter, Result } from '../../lib/openapi.js' */
/** @import { Member, Shape } from '../../lib/schema.js' */

/** The id of the element that describes a parameter. @param {Parameter} parameter */
export const helpIdOf = (parameter) => `help-${parameter.in}-${parameter.name}`;

const mostUnfoldedValues = 12;

/** @param {{ of: Shape }} props */
const Notes = ({ of }) => html`<${Markdown} text=${of.notes.join(' · ')} className="muted" />`;

/** @param {{ of: Shape, id?: string }} props */
function Explanation({ of: { description, values }, id }) {
  const list = html`<p class="values">${values.map((it) => html`<code>${it}</code>${' '}`)}</p>`;
  return html`
    <div id=${id}>
      <${Markdown} text=${description} />
      ${values.length > mostUnfoldedValues ? html`<${Fold} summary=${count(values.length, 'value')}>${list}<//>`
        : values.length > 0 && list}
    </div>`;
}

/**
 * `onAdd` gives each member a button.
 * @param {{ members: (Member & { id?: string })[], isRequest?: boolean, onAdd?: (member: Member) => void }} props
 */
const Members = ({ members, isRequest, onAdd }) => html`
  <ul class="members">${members.map((member) => {
    const { name, schema, isRequired, id } = member;
    const shape = shapeOf(schema, isRequest);
    const inner = shape.members;
    return html`
      <li>
        <div class="member-head">
          ${name && html`<code>${name}</code>`}<span class="member-type">${shape.type}</span>
          ${name && (isRequest ? isRequired && html`<span class="required">required</span>`
            : !isRequired && html`<span class="muted">optional</span>`)}
          <${Notes} of=${shape} />
          ${onAdd && html`<${Button} kind="bare" icon="plus" title="Add to the body" aria-label=${`Add ${name} to the body`}
            doing=${`Adding ${name}`} onClick=${() => onAdd(member)} />`}
        </div>
        <${Explanation} of=${shape} id=${id} />
        ${inner.length > 0 && html`
          <${Fold} summary=${count(inner.length, inner[0].name ? 'field' : 'alternative')} startsOpen=${members.length < 4 && name === 'items'}>
            <${Members} members=${inner} isRequest=${isRequest} /><//>`}
      </li>`;
  })}</ul>`;

/** @param {{ of: Content, isRequest?: boolean, onAdd?: (member: Member) => void }} props */
function Body({ of: { type, schema, examples }, isRequest, onAdd }) {
  const shape = shapeOf(schema, isRequest);
  return html`
    <div class="member-head"><code>${type}</code><span class="member-type">${shape.type}</span><${Notes} of=${shape} /></div>
    <${Explanation} of=${shape} />
    ${!isRequest && examples.map(({ name, text }) => html`
      <${Fold} summary=${examples.length > 1 ? `Example: ${name}` : 'Example'}><${Code} text=${text} label="Example" /><//>`)}
    ${shape.members.length > 0 && html`<${Members} members=${shape.members} isRequest=${isRequest} onAdd=${onAdd} />`}`;
}

/** @param {{ of: Result, isFirst: boolean }} props */
function ResultOf({ of: { statuses, description, headers, contents }, isFirst }) {
  const members = Object.entries(headers).map(([name, it]) =>
    ({ name, isRequired: true, schema: { ...it.schema, description: it.description } }));
  const details = contents.map((it) => html`<${Body} of=${it} />`);
  return html`
    <div class="result">
      <h3>${statuses.map((it) => html`<${Badge} tone=${toneOf(it)}>${it === 'default' ? 'other' : it}<//>${' '}`)}</h3>
      <${Markdown} text=${description} />
      ${members.length > 0 && html`<${Fold} summary=${count(members.length, 'header')}><${Members} members=${members} /><//>`}
      ${isFirst || !contents.length ? details : html`<${Fold} summary="Body">${details}<//>`}
    </div>`;
}

/** @type {(operation: Operation, member: Member) => void} */
function addToBody(operation, { name, schema }) {
  const draft = currentDraft(operation);
  const fields = isJson(draft.type) ? JSON.parse(draft.text.trim() || '{}') : {};
  changeDraft(operation, { type: 'application/json', isFile: false, text: jsonText({ ...fields, [name]: fields[name] ?? sampleOf(schema) }) });
  document.getElementById('request-body')?.focus({ preventScroll: true });
}

/** @param {{ of: Operation }} props */
export function Reference({ of }) {
  /** @param {string} place */
  const parametersIn = (place) => of.parameters.filter((it) => it.in === place).map((it) => ({ ...it, id: helpIdOf(it) }));
  /** @type {(title: string, place: string) => unknown} */
  const parameters = (title, place) => parametersIn(place).length > 0 &&
    html`<${Card} title=${title}><${Members} members=${parametersIn(place)} isRequest /><//>`;
  return html`
    ${parameters('Path parameters', 'path')}
    ${of.body && html`
      <${Card} title="Request body" actions=${!of.body.isRequired && html`<span class="muted">optional</span>`}>
        <${Markdown} text=${of.body.description} />
        ${of.body.contents.map((it) => html`<div class="result"><${Body} of=${it} isRequest
          onAdd=${isJson(it.type) && ((/** @type {Member} */ member) => addToBody(of, member))} /></div>`)}
      <//>`}
    ${parameters('Query parameters', 'query')}
    ${parameters('Request headers', 'header')}
    <${Card} title="Responses">${of.results.map((it, i) => html`<${ResultOf} of=${it} isFirst=${i === 0} />`)}<//>`;
}

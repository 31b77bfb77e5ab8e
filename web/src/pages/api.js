// The API explorer: the list of operations at #/api, and each operation at #/api/OPERATION_ID.
import { signal } from '@preact/signals';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { routes } from '../api/routes.js';
import { matches } from '../lib/openapi.js';
import { api, apiProblem, exchanges, loadApi, stopStreams } from '../state/explorer.js';
import { go, hrefOf, route } from '../state/page.js';
import { Badge, Button, CopyButton, Menu, withText } from '../components/controls.js';
import { Markdown } from '../components/explorer/markdown.js';
import { Fold, Route } from '../components/explorer/parts.js';
import { Reference } from '../components/explorer/reference.js';
import { RequestForm } from '../components/explorer/request.js';
import { ResponseCard } from '../components/explorer/response.js';
import { Card, Empty, Page, Pending, useFocusAfterLink } from '../components/page.js';
/** @import { Api as Description, Operation } from '../lib/openapi.js' */

const filter = signal('');

/** The operation that was shown last. The list returns to its link. */
let lastId = '';

/** @param {{ of: Operation, api: Description }} props */
function OperationPage({ of, api: { groups, operations } }) {
  const group = groups.find(({ name }) => of.tags.includes(name)) ?? groups[0];
  useFocusAfterLink(of.id);
  useLayoutEffect(() => {
    lastId = of.id;
    scrollTo(0, 0);
  }, []);
  return html`
    <${Page} className="operation" title=${of.summary} back=${{ href: hrefOf('api'), title: 'All operations' }}
      actions=${html`
        <${CopyButton} text=${location.href} what="Link" label="Link" />
        <${Menu} label=${`${group.title}: other operations`} face=${group.title} items=${operations.filter((it) => it.tags.includes(group.name))
          .map((it) => ({ label: `${it.method} · ${it.summary}`, run: () => go('api', it.id) }))} />`}>
      <${Card} className="operation-about">
        <p class="operation-route"><${Route} of=${of} /></p>
        <p class="muted">${of.scope ? html`Needs the scope <code>${of.scope}</code>` : 'Needs no login'} · <code>${of.id}</code></p>
        <${Markdown} text=${of.description} />
      <//>
      <div class="side operation-trial"><${RequestForm} of=${of} /><${ResponseCard} of=${of} /></div>
      <div class="side"><${Reference} of=${of} /></div>
    <//>`;
}

/** @param {{ id: string }} props */
const Running = ({ id }) => exchanges.value[id]?.state === 'running' && html`${' '}<${Badge} tone="busy">running<//>`;

/** @param {{ api: Description }} props */
function Operations({ api: { description, groups, operations } }) {
  const shown = groups.map((group) =>
    ({ ...group, found: operations.filter((it) => it.tags.includes(group.name) && matches(it, filter.value)) }))
    .filter(({ found }) => found.length);
  /** @type {(selector: string, block: ScrollLogicalPosition) => void} */
  const reveal = (selector, block) => {
    const link = /** @type {HTMLElement | null} */ (document.querySelector(selector));
    link?.focus({ preventScroll: true });
    (block === 'start' ? link?.closest('.card') : link)?.scrollIntoView({ block });
  };
  useLayoutEffect(() => reveal(`.operations [href="${hrefOf('api', lastId)}"]`, 'center'), []);
  return html`
    ${route.value.part && html`<p class="note warn">This node has no operation “${route.value.part}”.</p>`}
    <${Card}>
      <input id="api-search" type="search" autocomplete="off" aria-label="Filter operations" value=${filter.value}
        placeholder=${`Filter ${operations.length} operations by method, path or summary`}
        onInput=${withText((text) => { filter.value = text; })} />
      <div class="button-row" role="group" aria-label="Groups">${shown.map(({ name, title }) => html`
        <${Button} kind="small" key=${name} onClick=${() => reveal(`#group-${name} a`, 'start')}>${title}<//>`)}</div>
      <${Fold} summary="Conventions of all operations"><${Markdown} text=${description} /><//>
    <//>
    ${shown.map(({ name, title, description: about, found }) => html`
      <${Card} key=${name} title=${title} actions=${html`<span class="muted">${about}</span>`}>
        <ul class="operations" id=${`group-${name}`}>${found.map((it) => html`
          <li key=${it.id}><a href=${hrefOf('api', it.id)}><${Route} of=${it} />${' '}
            <span>${it.summary}<${Running} id=${it.id} /></span></a></li>`)}</ul>
      <//>`)}
    ${!shown.length && html`<${Card}><${Empty} icon="search" title="No operation matches the filter." /><//>`}`;
}

export function Api() {
  useEffect(() => {
    loadApi();
    return () => {
      lastId = '';
      stopStreams();
    };
  }, []);
  const operation = api.value?.operations.find(({ id }) => id === route.value.part);
  return operation ? html`<${OperationPage} key=${operation.id} of=${operation} api=${api.value} />` : html`
    <${Page} title="API" about="Read about each operation, send it to this node, and copy it as a curl command."
      actions=${html`<${Button} icon="download" href=${routes.openapi()} download="openapi.json">openapi.json<//>`}>
      ${api.value ? html`<${Operations} api=${api.value} />`
        : html`<${Card}><${Pending} of=${{ problem: apiProblem.value, reload: loadApi }} what="the API description" /><//>`}
    <//>`;
}

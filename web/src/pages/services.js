// The services that the members offer, and the registrations of this node.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { call, callAll, find } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { edit } from '../state/lists.js';
import { useLoad } from '../state/loading.js';
import { isConsumer, whyNot } from '../state/login.js';
import { route, say } from '../state/page.js';
import { ask, Badge, Button, Command, confirmLoss, CopyButton, Field, withText } from '../components/controls.js';
import { NodeLink, nodeNameOf, useFew, When } from '../components/lists.js';
import { Card, Empty, Page, Pending, Table } from '../components/page.js';
/** @import { Columns } from '../components/lists.js' */

/** @typedef {{ name: string, offers: Rest.ServiceOffer[] }} Row */

const mostNodes = 8; // named in a row

/** Only an admin may read the addresses, and only those of the node that serves the page. */
async function readServices() {
  const offers = await callAll(routes.services);
  const own = await Promise.all(offers.filter((it) => it.self && !whyNot('admin'))
    .map((it) => find(call('GET', routes.service(it.name)), 'service_not_found'))); // its lease may have just ended
  return { offers, own: own.flatMap((it) => it ?? []) };
}

/** Registers `address`, or without it unregisters the service.
 * @type {(guard: import('../state/conflicts.js').Guard, name: string, shown: Rest.Registration | null, address?: string) => Promise<unknown>} */
const change = (guard, name, shown, address) => edit(guard({
  what: `The service ${name}`, shown, read: routes.service(name), describe: (it) => it.address, wanted: address ? undefined : '',
  write: (condition) => call(address ? 'PUT' : 'DELETE', routes.service(name), address && { address }, condition),
}));

const register = () => ask({
  title: 'Register a service', confirm: 'Register',
  body: html`
    <${Field} label="Name" name="name" required pattern="[a-z0-9][a-z0-9._\\-]{0,62}"
      hint="Lower-case letters, digits, “.”, “_” and “-”. Several nodes may offer the same name." />
    <${Field} label="Address" name="address" required placeholder="127.0.0.1:9000"
      hint="An HTTP server on this node’s machine: a loopback address, or unix:/PATH for a socket." />
    <p class="muted">Every full member can then send requests to this address.${
      isConsumer.value && ' This node is a consumer, so a call must name it.'}</p>`,
  async run({ name, address }, _, guard) {
    await change(guard, name, null, address);
    say(`The service ${name} was registered`);
  },
});

/** @param {Rest.Registration} service */
const unregister = (service) => confirmLoss({
  title: `Unregister the service ${service.name}?`, confirm: 'Unregister',
  lost: `This node no longer accepts calls to ${service.name}. The program keeps running${
    service.ttl_s ? ', and registers the service again when it renews its lease' : ''}.`,
  run: (_, __, guard) => change(guard, service.name, service),
});

/** @param {Rest.Registration} service */
async function probe({ name }) {
  const { problem } = await call('GET', routes.service(name, { probe: 'true' }));
  if (problem) throw Object.assign(new Error(`The node cannot connect to it: ${problem}.`),
    { hint: 'Check that the program is running, and that firnd may use its socket.' });
  say(`${name} accepts connections`);
}

/** @param {Row} row */
function State({ offers }) {
  const online = offers.filter((it) => it.online).length;
  return html`<${Badge} tone=${online === offers.length ? 'good' : online ? 'warn' : 'bad'}>${
    online} of ${offers.length} online<//>`;
}

/** Offline nodes come first. @param {Row} row */
function Offers({ offers }) {
  const { few, toggle } = useFew(offers.toSorted((a, b) => Number(a.online) - Number(b.online) ||
    nodeNameOf(a).localeCompare(nodeNameOf(b), 'en', { numeric: true })), mostNodes);
  return html`<span class="holder-list">${few.map((it) => html`
    <span key=${it.node}><${NodeLink} ...${it} />${!it.online && ' (offline)'} </span>`)}${toggle}</span>`;
}

/** Only a call that names a consumer reaches its service. @param {Row} row */
function callCommand({ name, offers }) {
  const own = isConsumer.value && offers.find((it) => it.self);
  return `firn services call ${own ? `--node ${own.node} ` : ''}${name} /`;
}

/** @type {Columns<Row>} */
const columns = [
  { title: 'Service', className: 'cell-roomy', cell: (row) => visible(row.name) },
  { title: 'State', cell: State },
  { title: 'Offered by', cell: (row) => html`<${Offers} ...${row} />` },
  { cell: (row) => html`<${CopyButton} text=${callCommand(row)}
    what=${`Command that calls ${row.name}`} label="Command" />` },
];

/** @type {Columns<Rest.Registration>} */
const ownColumns = [
  { title: 'Service', cell: (it) => it.name },
  { title: 'Address', cell: (it) => html`<code class="wrap">${visible(it.address)}</code>` },
  { title: 'Lease ends', cell: (it) => html`<${When} time=${it.expires} />` },
  { cell: (it) => html`
    <${Button} kind="small" aria-label=${`Test ${it.name}`} doing=${`The test of ${it.name}`} onClick=${() => probe(it)}>Test<//>
    <${Button} kind="small" aria-label=${`Unregister ${it.name}`} onClick=${() => unregister(it)}>Unregister<//>` },
];

/** @param {{ name: string }} it */
const keyOf = (it) => it.name;

export function Services() {
  const [text, setText] = useState(route.value.part);
  useEffect(() => setText(route.value.part), [route.value.part]);
  const loaded = useLoad(readServices, { on: ['service', 'member', 'edited'] });
  const { offers = [], own = [] } = loaded.data ?? {};
  const low = text.trim().toLowerCase();
  /** @type {Map<string, Rest.ServiceOffer[]>} */
  const byName = new Map(offers.map((it) => [it.name, []]));
  for (const it of offers) byName.get(it.name)?.push(it);
  const rows = [...byName].map(([name, list]) => ({ name, offers: list }))
    .filter((row) => row.offers.some((it) => `${it.name} ${it.node_name}`.toLowerCase().includes(low)));
  return html`
    <${Page} title="Services" about="Programs that full members can call by name. Those of a consumer are listed only on that consumer." actions=${html`
      <${CopyButton} text=${curl('GET', routes.services())} what="Curl command" label="curl" />
      <${Button} kind="primary" icon="plus" scope="admin" onClick=${register}>Register service<//>`}>
      <${Card} actions=${(offers.length > 0 || text) && html`<input type="search" aria-label="Filter by service or node"
        placeholder="Filter by service or node" value=${text} onInput=${withText(setText)} />`}>
        ${(!loaded.data || loaded.problem) && html`<${Pending} of=${loaded} what="the services" />`}
        ${rows.length ? html`<${Table} label="Services" columns=${columns} rows=${rows} keyOf=${keyOf} />
          <p class="hint">The state is that of the nodes. Only a call shows whether a program responds.</p>`
          : loaded.data && (low ? html`<${Empty} title="No services match." />` : html`
            <${Empty} icon="services" title="No services yet."
              actions=${html`<${Command} text="sudo firn services register web 127.0.0.1:9000" />`}>
              Register a local HTTP server under a name. Programs on full members can then call it, also through NAT.<//>`)}
      <//>
      ${own.length > 0 && html`<${Card} title="Registered on this node">
        <${Table} label="Registered on this node" columns=${ownColumns} rows=${own} keyOf=${keyOf} /><//>`}
    <//>`;
}

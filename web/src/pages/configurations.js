// The list of configurations. An address with a name shows that configuration instead.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { visible } from '../lib/format.js';
import { callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { useLoad } from '../state/loading.js';
import { hrefOf, route } from '../state/page.js';
import { configEvents, ConfigPage, contentText, progressBadge, signerLine } from '../components/config_page.js';
import { Badge, Command, CopyButton, withText } from '../components/controls.js';
import { When } from '../components/lists.js';
import { Card, Empty, Page, Pending, Table, useFocusAfterLink } from '../components/page.js';
import { stateBadge } from '../components/rollouts.js';
/** @import { Columns } from '../components/lists.js' */

/** @type {Columns<Rest.Configuration>} */
const columns = [
  { title: 'Configuration', cell: (it) => html`<a href=${hrefOf('configurations', it.name)}>${it.name}</a>
    <span class="sub muted">${visible(it.message)}</span>` },
  { title: 'Revision', cell: (it) => html`${it.revision}${it.refused && html`
    ${' '}<${Badge} tone="bad">${it.refused.revision} refused<//>`}${signerLine(it)}` },
  { title: 'Followers', cell: ({ staged, followers }) => (staged
    ? html`${stateBadge(staged.state)} in the stages of revision ${staged.revision}`
    : followers && progressBadge(followers)) },
  { title: 'Content', cell: contentText },
  { title: 'Replicas', cell: ({ replicas, replicas_wanted: wanted }) => html`
    <${Badge} tone=${replicas >= wanted ? 'good' : replicas ? 'warn' : 'bad'}>${
      replicas > wanted ? replicas : `${replicas} of ${wanted}`}<//>` },
  { title: 'Published', cell: (it) => html`<${When} time=${it.published} />` },
];

function ConfigList() {
  const [text, setText] = useState('');
  const loaded = useLoad(() => callAll(routes.configurations), { on: configEvents });
  const low = text.trim().toLowerCase();
  const rows = loaded.data?.filter((it) => it.name.toLowerCase().includes(low)) ?? [];
  return html`
    <${Page} title="Configurations" about="Files and folders that followers keep current on their nodes."
      actions=${html`<${CopyButton} text=${curl('GET', routes.configurations())} what="Curl command" label="curl" />`}>
      <${Card} actions=${(rows.length > 0 || text) && html`
        <input type="search" aria-label="Filter by name" placeholder="Filter by name" value=${text} onInput=${withText(setText)} />`}>
        ${(!loaded.data || loaded.problem) && html`<${Pending} of=${loaded} what="the configurations" />`}
        ${rows.length ? html`<${Table} label="Configurations" columns=${columns} rows=${rows}
          keyOf=${(/** @type {Rest.Configuration} */ it) => it.name} />`
          : loaded.data && (low ? html`<${Empty} title="No configurations match." />` : html`
            <${Empty} icon="configurations" title="No configurations yet."
              actions=${html`<${Command} text="firn publish nginx ./conf.d/" />`}>
              Publish a file or folder in a cluster. <code>firn follow</code> then applies each revision on any node.<//>`)}
      <//>
    <//>`;
}

export function Configurations() {
  const name = route.value.part;
  useFocusAfterLink(name);
  return name ? html`<${ConfigPage} key=${name} name=${name} />` : html`<${ConfigList} />`;
}

// The topology with its own loading, and the controls of the Nodes page above it.
import { useEffect, useMemo } from 'preact/hooks';
import { html } from 'htm/preact';
import { callAll } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { visible } from '../../lib/format.js';
import { rolloutStatus } from '../../lib/node_status.js';
import { progressText } from '../../lib/rollouts.js';
import { readNotableImages } from '../../state/images.js';
import { useHint } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { drainPoll } from '../../state/node_rows.js';
import { hrefOf, route } from '../../state/page.js';
import { readRules } from '../../state/rollouts.js';
import { defaultSubject, disks, loadSubject, nodesHref, shown, subject, titleOf, watchSubject } from '../../state/subject.js';
import { isFrozen, loadTopology, nodes, setFrozen, topologyProblem, watchTopology } from '../../state/topology.js';
import { Button, withText } from '../controls.js';
import { Pending } from '../page.js';
import { rolloutBadges } from '../rollouts.js';
import { TopologyMap } from './map.js';

const mostVersions = 5; // of one image, beside those with a channel or a running rollout

/** The subjects that the user may read, and that of a running rollout. */
async function readSubjects() {
  const [{ items: images }, configs, rules] = await Promise.all([readNotableImages(),
    whyNot('configs:read') ? [] : callAll(routes.knownConfigurations), readRules()]);
  const rule = rules.find((it) => it.state === 'running');
  const config = configs.find((it) => it.release?.state === 'running');
  return {
    paths: [...images.filter((im, i) => im.channels.length || im.replicas?.fetching || im.replicas?.refused ||
      images[i + mostVersions]?.name !== im.name)
      .flatMap((im) => [im.version, ...im.channels].map((word) => `image/${im.name}/${word}`)), ...configs.map((it) => `configuration/${it.name}`)],
    running: rule ? `image/${rule.name}/${rule.channel}` : config && `configuration/${config.name}`,
  };
}

/** Selects the image version or configuration that the map shows, and sums up its state. */
export function MapTools() {
  useEffect(watchSubject, []);
  const data = useHint(readSubjects, { on: ['image', 'config', 'rollout'], everyMs: 60_000 });
  // A rollout stays selected after its end, so that the map shows the result.
  useEffect(() => {
    const isKept = data?.paths.includes(defaultSubject.value);
    defaultSubject.value = data?.running ?? (isKept ? defaultSubject.value : '');
  }, [data]);
  useEffect(() => () => { defaultSubject.value = ''; }, []);
  const path = subject.value;
  const paths = [...new Set([...data?.paths ?? [], path])];
  const { summary, rollouts, problem } = shown.value;
  const [kind, ...names] = path.split('/');
  const { part } = route.value;
  return html`
    <div class="nodes-tools">
      <label for="map-subject">Show</label>
      <select id="map-subject" class="narrow" value=${path || disks}
        onChange=${withText((text) => { location.hash = nodesHref([kind, disks].includes(part) ? '' : part, text); })}>
        <option value=${disks}>Disk usage</option>
        ${[['Images', 'image'], ['Configurations', 'configuration']].map(([label, start]) => html`
          <optgroup label=${label}>${paths.map((it) => it.startsWith(start) && html`
            <option value=${it}>${visible(titleOf(it))}</option>`)}</optgroup>`)}
      </select>
      <p class="map-summary">${summary && html`<a href=${hrefOf(`${kind}s`, ...names)}>${visible(titleOf(path))}</a> · ${
        rollouts?.length ? rollouts.map((it) => html`${rolloutBadges(it)} ${progressText(it)} `) : summary}`}</p>
      <${Button} kind="small" onClick=${() => setFrozen(!isFrozen.value)}>${isFrozen.value ? 'Unfreeze' : 'Freeze'} map</${Button}>
    </div>
    ${problem && html`<${Pending} of=${{ problem, reload: loadSubject }} what=${visible(titleOf(path))} />`}`;
}

/**
 * The nodes show their progress in `rollout`, or else the subject of the Nodes page. The caller supplies the surrounding card.
 * @param {{ search?: string, rollout?: Rest.Rollout, isBrief?: boolean }} props
 */
export function LiveTopology({ search, rollout, isBrief }) {
  useEffect(watchTopology, []);
  useEffect(drainPoll.watch, []);
  const problem = topologyProblem.value;
  const statusOf = useMemo(() => rollout && rolloutStatus(rollout), [rollout]) ?? shown.value.statusOf;
  const release = rollout ?? shown.value.rollouts?.[0];
  const quantity = release?.version ? `${release.name}:${release.version}` : release?.name ?? titleOf(subject.value);
  return html`
    ${problem && html`<${Pending} of=${{ problem, reload: loadTopology }} what="the topology" />`}
    ${(!problem || nodes.value.length > 0) && html`
      <div class=${`map-frame ${isBrief ? 'brief' : ''}`}>
        <${TopologyMap} search=${search} statusOf=${statusOf} quantity=${visible(quantity)} rollout=${release} isBrief=${isBrief} /></div>`}`;
}

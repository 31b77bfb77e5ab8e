// The first page: the health of the cluster, its problems, the topology and recent activity.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { call, callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { ago, count, percent } from '../lib/format.js';
import { happenings } from '../lib/happened.js';
import { isUnderWay, pollMs, rolloutName } from '../lib/rollouts.js';
import { eventLog, readEarlier } from '../state/events.js';
import { readNotableImages } from '../state/images.js';
import { useHint } from '../state/loading.js';
import { whyNot } from '../state/login.js';
import { expected, machines, watchMachines } from '../state/nodes.js';
import { loadNode, node, nodeProblem, now, verdict, watchNode } from '../state/node.js';
import { hrefOf } from '../state/page.js';
import { nameOf, peers, watchPeers } from '../state/peers.js';
import { readRules, rolloutEvents, withTargets } from '../state/rollouts.js';
import { watchStorage } from '../state/storage.js';
import { transfers, uploadsTo, watchUploadsTo } from '../state/transfers.js';
import { rollBackConfig } from '../components/config_page.js';
import { Bar, ProblemBox } from '../components/controls.js';
import { FirstSteps } from '../components/first_steps.js';
import { useFew } from '../components/lists.js';
import { Card, Denied, Page } from '../components/page.js';
import { rollBackImage, RolloutCard } from '../components/rollouts.js';
import { Tiles } from '../components/tiles.js';
import { LiveTopology } from '../components/map/map_live.js';
import { TransferForm } from '../components/transfer_form.js';
import { PauseAll, TransferList } from '../components/transfers.js';
import { UploadButtons } from '../components/uploads.js';
import { Notices, ProblemList, Verdict } from '../components/verdict.js';

// ---- cards ------------------------------------------------------------------

const mostHappenings = 8;

/** @param {{ files: Rest.File[], images: Rest.Image[], configs: Rest.Configuration[], halted: Rest.Rollout[] }} props */
function Happened({ files, images, configs, halted }) {
  useEffect(watchUploadsTo, []);
  const earlier = useHint(() => readEarlier('channel,rollout,file'), { everyMs: 60_000 });
  // An offline node that the problems name needs no second line.
  const named = verdict.value?.problems.flatMap((it) => it.subjects.join(', ').split(', ')) ?? [];
  const list = happenings({
    transfers: transfers.value ?? [], uploads: uploadsTo.value ?? [],
    peers: peers.value?.filter((it) => it.state === 'connected' || !named.includes(it.name ?? '')) ?? [],
    members: machines.value ?? [], blobs: files, images, configs, nameOf,
    events: [...eventLog.value, ...earlier ?? []], halted,
  }, mostHappenings);
  return html`
    <${Card} title="Recent events" className="events-card" actions=${html`<a href=${hrefOf('events')}>All events</a>`}>
      ${list.length ? html`
        <ol class="happened">${list.map((it) => html`
          <li key=${it.key} class=${it.tone}>
            <span class="happened-text"><a href=${it.href}>${it.who}</a> ${it.text}</span>
            <span class="muted">${it.at ? ago(new Date(it.at).toISOString(), now.value) : 'earlier'}</span></li>`)}</ol>`
        : html`<p class="muted">Transfers, new files and node connections appear here.</p>`}
    </${Card}>`;
}

/** Other nodes fetch these replicas, so this node's transfers omit them. @param {{ images: Rest.Image[] }} props */
const Replications = ({ images }) => images.flatMap(({ name, version, replicas }) => (replicas?.fetching ? html`
  <p class="rollout-line" key=${`${name}:${version}`}>
    <a href=${hrefOf('images', name, version)}>Replicas of ${name}:${version}</a>
    <${Bar} percent=${percent(replicas.online, replicas.wanted)} label=${`Replicas of ${name}:${version}`} />
    <span class="muted">${replicas.online} of ${count(replicas.wanted ?? 1, 'replica')}, ${
      replicas.fetching} in progress ·${' '}
      <a href=${hrefOf('nodes', 'image', name, version)} aria-label=${`Watch ${name}:${version}`}>Watch</a></span></p>` : []));

// ---- the page ---------------------------------------------------------------

/** What this node has stored last. */
const readNewestFiles = async () => (whyNot('blobs:read') ? null : call('GET', routes.filesHere({ limit: 12, sort: 'added', order: 'desc' })));

const readConfigs = async () => (whyNot('configs:read') ? [] : callAll(routes.knownConfigurations));

/** The map shows the first rollout. Rollouts that only wait for offline targets come last. @type {(it: Rest.Rollout) => number} */
const rankOf = ({ state }) => (state === 'running' ? 0 : state === 'waiting' ? 2 : 1);

/** @type {(rollouts: Rest.Rollout[]) => Rest.Rollout[]} */
const ranked = (rollouts) => rollouts.filter(isUnderWay).sort((a, b) => rankOf(a) - rankOf(b));

/** @param {Rest.Configuration[]} configs */
const readUnderWay = async (configs) => ranked(await withTargets([...configs, ...ranked(await readRules())]));

export function Overview() {
  for (const watch of [watchNode, watchStorage, watchMachines, watchPeers])
    useEffect(watch, []);
  const images = useHint(readNotableImages, { on: ['peer', 'tag', 'image', 'replicas'] });
  const configs = useHint(readConfigs, { on: ['config', 'rollout'] });
  const open = configs?.filter((it) => it.staged || /running|halted/.test(it.release?.state ?? '')) ?? [];
  const underWay = useHint(() => readUnderWay(open),
    { on: rolloutEvents, everyMs: pollMs, keys: [open.map(rolloutName).join()] }) ?? [];
  const { few, toggle } = useFew(underWay, 3);
  // The card shows a halt, so the problems do not repeat it.
  const halts = few.filter((it) => it.phase === 'halted');
  const files = useHint(readNewestFiles, { on: ['blob_added', 'blob_removed', 'blob_state', 'tag', 'file'] });
  return html`
    <${Page} title="Overview" className="overview" actions=${html`<${UploadButtons} />`}
      about=${html`<${Verdict} />`}>
      ${!node.value && nodeProblem.value && html`
        <${ProblemBox} problem=${nodeProblem.value} doing="Loading the node" onRetry=${loadNode} />`}
      <div class="first-screen">
        <div class="side">
          <${ProblemList} shownHalts=${halts.map(rolloutName)} />
          ${few.map((it) => html`
            <${RolloutCard} key=${rolloutName(it)} of=${it} onRollBack=${it.channel ? rollBackImage : rollBackConfig} isBrief />`)}
          ${toggle}
          ${node.value && files && !few.length && html`<${FirstSteps} nodeId=${node.value.id} files=${files.items} images=${images?.items ?? []} />`}
        </div>
        <${Card} title="Topology" className="topology-card" actions=${html`<a href=${hrefOf('nodes')}>All nodes</a>`}>
          ${expected.value && html`<${LiveTopology} rollout=${underWay[0]} isBrief />`}</${Card}>
        <${Tiles} images=${images} total=${files?.total} />
        <${Happened} files=${files?.items ?? []} images=${images?.items ?? []} configs=${configs ?? []} halted=${halts} />
      </div>
      <${Card} title="Active transfers" className="transfers-card"
        actions=${html`<${PauseAll} /><a href=${hrefOf('transfers')}>All transfers</a>`}>
        <${Replications} images=${images?.items ?? []} />
        ${whyNot('blobs:read') ? html`<${Denied} what="transfers" why=${whyNot('blobs:read')} />`
          : html`<${TransferList} /><${TransferForm} isBare />`}
      </${Card}>
      <${Notices} />
    </${Page}>`;
}

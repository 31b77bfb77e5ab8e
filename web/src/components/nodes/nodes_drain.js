// Taking a node out of the cluster: drain, demote, remove and leave.
import { computed, effect, untracked } from '@preact/signals';
import { html } from 'htm/preact';
import { count, percent, size, visible } from '../../lib/format.js';
import { asProblem, call, find } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { whyNotOnConsumer } from '../../state/login.js';
import { hasMemberList, machines, watchMachines } from '../../state/nodes.js';
import { awaitDrainPoll, departing, drainPoll, pendingRemovals, rowOf } from '../../state/node_rows.js';
import { complain, go, idOn, say } from '../../state/page.js';
import { ask, Bar, confirmLoss, withCode } from '../controls.js';
import { Check, reloadCluster } from './nodes_join.js';
/** @import { Guard } from '../../state/conflicts.js' */
/** @import { MenuItem } from '../controls.js' */
/** @import { NodeRow } from '../../state/node_rows.js' */

const mostListed = 8;

/** The losses that the fields `items` and `configurations` omit. @param {Rest.Drain} drain */
const otherLosses = ({ losses, items, configurations }) => losses.filter(({ kind, name, state }) =>
  (kind === 'configuration' ? !configurations.includes(name)
    : !['image', 'base'].includes(kind) || state === 'damaged' || !items.some((it) => `${it.name}:${it.version}` === name)));

/** @type {(drain: Rest.Drain) => number} */
const unlisted = ({ loss_count: all, losses }) => all - losses.length;

/** @type {(drain: Rest.Drain) => string} */
export function leftToCopy(drain) {
  const { remaining, remaining_bytes: bytes, configurations_at_risk: configs } = drain;
  const others = otherLosses(drain).length + unlisted(drain);
  if (others && !remaining && !configs) return `${count(others, 'item')} (${size(drain.loss_bytes)})`;
  return [`${count(remaining, 'image')} (${size(bytes)})`, configs && count(configs, 'configuration'),
    others && count(others, 'other item')].filter(Boolean).join(' and ');
}

/**
 * `all` is the number of images, of which the node lists at most a thousand.
 * @param {{ items: Rest.Drain['items'], all: number, remark: (item: Rest.Drain['items'][0]) => string | false }} props
 */
const ImageList = ({ items, all, remark }) => html`
  <ul class="loss-list">
    ${items.slice(0, mostListed).map((it) => html`
      <li><strong>${it.name}:${it.version}</strong> (${size(it.size)})${remark(it) && `: ${visible(`${remark(it)}`)}`}</li>`)}
    ${all > mostListed && html`<li>and ${all - mostListed} more</li>`}
  </ul>`;

/** The items that a drain cannot copy come first. @param {{ losses: Rest.Drain['losses'], more: number }} props */
function LossList({ losses, more }) {
  const hidden = more + Math.max(0, losses.length - mostListed);
  return losses.length + more > 0 && html`
    <ul class="loss-list">
      ${[...losses].sort((a, b) => Number(a.state === 'copying') - Number(b.state === 'copying')).slice(0, mostListed).map((it) => html`
        <li>${it.kind} <strong>${visible(it.name)}</strong> (${
          it.kind === 'document' ? `${count(it.count, 'value')}, ` : it.kind === 'configuration' && `${count(it.count, 'revision')}, `}${
          size(it.size)})${it.state !== 'copying' && `: ${it.reason}`}</li>`)}
      ${hidden > 0 && html`<li>and ${hidden} more</li>`}
    </ul>`;
}

/** @param {{ drain: Rest.Drain }} props */
const Remaining = ({ drain }) => html`
  ${drain.remaining > 0 && html`<${ImageList} items=${drain.items} all=${drain.remaining} remark=${
    (/** @type {Rest.Drain['items'][0]} */ it) => it.state !== 'copying' && it.reason} />`}
  <${LossList} losses=${otherLosses({ ...drain, configurations: [] })} more=${unlisted(drain)} />`;

/** @type {(drain: Rest.Drain) => boolean} */
const isChecked = ({ safe, inventory }) => safe && inventory === 'complete';

/** @type {Record<string, string>} */
const uninspected = { offline: 'is offline', unsupported: 'cannot report its content to this node', pending: 'has not responded in time',
  consumer: 'is a consumer' };

/** @type {(drain: Rest.Drain, name: string) => unknown} */
const inventoryWarning = ({ inventory }, name) => inventory !== 'complete' &&
  html`<p class="problem">${name} ${uninspected[inventory]}, so its files, tags and documents were not checked.</p>`;

/** @type {(drain: Rest.Drain) => unknown} */
const staleWarning = ({ stale }) => stale && html`<p class="problem">This node has no leader or has not caught up with
  the other members, so it may not know all images and configurations.</p>`;

/** @type {(drain: Rest.Drain) => unknown} */
const obstacleWarning = ({ obstacle }) => obstacle && html`<p class="problem">${visible(obstacle)}</p>`;

// ---- drain ------------------------------------------------------------------

/** @param {{ row: NodeRow }} props */
export function DrainProgress({ row: { id, name, drain } }) {
  if (!drain || drain.state === 'none') return null;
  const { state, images, remaining } = drain;
  return html`
    <section class=${`drain-progress ${state}`} aria-label="Drain">
      <p role="status">${state === 'done' && !drain.safe ? `The drain of ${name} is unconfirmed, so content may remain on that node.`
        : state === 'done' ? `${name} is drained, and can be removed without losing an image${isChecked(drain) ? ' or a file' : ''}.`
        : state === 'blocked' ? `The drain cannot finish, with ${leftToCopy(drain)} left to copy. It resumes when ${
          remaining ? 'you start or add a node, free space, or lower the number of replicas' : 'the causes below are resolved'}.`
          : `Draining: ${leftToCopy(drain)} left to copy.`}</p>
      ${pendingRemovals.value[id] && html`<p>This tab removes ${name} when the drain is done. To cancel the removal, end the drain.</p>`}
      ${state !== 'copying' && inventoryWarning(drain, name)}
      ${staleWarning(drain)}
      ${((state === 'done' && drain.safe) || remaining > 0) && html`<${Bar} label="Images that other nodes have"
        percent=${state === 'done' ? 100 : percent(Math.max(0, images - remaining), images || 1)} />`}
      <${Remaining} drain=${drain} />
    </section>`;
}

/** @type {(id: string, removal?: typeof pendingRemovals.value[string]) => void} */
function setPending(id, removal) {
  pendingRemovals.value = { ...pendingRemovals.value, [id]: removal };
}

/** @type {(method: string, id: string) => Promise<void>} */
async function changeDrain(method, id) {
  await call(method, routes.memberDrain(id));
  await reloadCluster();
  drainPoll.changed();
}

/** @param {NodeRow} row */
async function startDrain({ id, name }) {
  const drain = await call('GET', routes.memberDrain(id));
  const answer = await ask({
    title: `Drain ${name}?`, confirm: 'Drain', run: () => changeDrain('PUT', id),
    body: html`
      <p>${name} takes no more replicas. Nothing is deleted, and you can end the drain at any time.</p>
      ${drain.remaining || drain.loss_count ? html`<p>Other nodes must copy ${leftToCopy(drain)}:</p><${Remaining} drain=${drain} />`
        : html`<p>Nothing has to be copied.</p>`}
      ${obstacleWarning(drain)}${inventoryWarning(drain, name)}`,
  });
  if (answer) go('nodes', id);
}

/** @param {NodeRow} row */
async function endDrain({ id, name }) {
  setPending(id);
  await changeDrain('DELETE', id);
  say(`${name} takes replicas again`);
}

// ---- demote, remove and leave -----------------------------------------------

/** The loss report; `null` if the node cannot make one, and `undefined` if no cluster remains. @param {NodeRow} row */
const readLoss = async ({ id }) => ((await call('GET', routes.nodes())).items.length < 2 ? undefined
  : find(call('GET', routes.memberDrain(id)), 'cluster_not_found', 'cluster_consumer'));

/** @param {{ drain: Rest.Drain, name: string }} props */
function OverlayWarning({ drain: { overlays, overlay_count: all }, name }) {
  const listed = overlays.slice(0, mostListed);
  return html`
    <p>Without ${name}, its overlays no longer protect these bases:</p>
    <ul class="loss-list">
      ${listed.map((it) => html`<li><strong>${it.name}:${it.version}</strong>${it.path && ` (${visible(it.path)})`}</li>`)}
      ${all > listed.length && html`<li>and ${all - listed.length} more</li>`}
    </ul>
    <p>If such a version is deleted, the cluster keeps it only until it needs the space. Register each overlay that
      you still need on a member, with <code>firn images overlay --register</code>.</p>
    <p>Outside the cluster, the VMs on ${name} cannot fetch missing blocks. To keep such a VM running, first
      run <code>firn images pin</code> for its base on ${name}, and wait for the download.</p>`;
}

/** A demoted node stays, and keeps its overlays. @param {{ drain: Rest.Drain | null | undefined, name: string, stays?: boolean }} props */
function LossReport({ drain, name, stays }) {
  if (!drain) return drain === null && html`<p class="problem">This node cannot check what the cluster would lose.</p>`;
  const overlays = !stays && Boolean(drain.overlay_count) && html`<${OverlayWarning} drain=${drain} name=${name} />`;
  const warnings = html`${overlays}${inventoryWarning(drain, name)}${staleWarning(drain)}`;
  if (!drain.loss_count) return html`<p>${isChecked(drain) && !overlays ? 'Nothing is lost.' : 'No image or configuration is lost.'}${drain.remaining > 0 &&
    ` ${count(drain.remaining, 'image')} will have too few replicas${drain.obstacle ? '' : ' until other nodes have copied them'}.`}</p>${warnings}`;
  return html`
    <div class="problem">
      <p>Without ${name}, the cluster loses:</p>
      <${LossList} losses=${drain.losses} more=${unlisted(drain)} />
      <p>To keep them, drain ${name} first, while it is online.</p>
    </div>${warnings}`;
}

/** @param {Rest.Drain} drain */
const lossText = (drain) => [...drain.losses.map((it) => `${it.kind} ${it.name} (${size(it.size)})`).sort(),
  ...unlisted(drain) ? [`and ${unlisted(drain)} more`] : []].join('\n') || 'Nothing is lost';

/**
 * The user accepts only a loss that the dialog has shown. Without `force`, the node itself refuses any loss. It cannot
 * compare two losses, because a report is a survey of the members, and has no version.
 * @type {(guard: Guard, row: NodeRow, shown: Rest.Drain | null | undefined, send: (force: string) => Promise<void>) => Promise<void>}
 */
const withShownLoss = (guard, row, shown, send) => (!shown ? send('') : guard({
  what: `What the cluster would lose without ${row.name}`, shown, read: () => readLoss(row), describe: lossText,
  write: (_, current) => send(current?.loss_count ? 'true' : ''),
}));

/**
 * Sends a departure. If the node refuses it for the sake of the majority, a further dialog asks for that consent.
 * @type {(send: (consent: { lose_majority?: string }) => Promise<void>) => Promise<void>}
 */
const withMajorityConsent = (send) => send({}).catch((error) => {
  const { code, message } = asProblem(error);
  if (code !== 'cluster_majority') throw error;
  confirmLoss({ title: 'Continue without a majority?', confirm: 'Continue', lost: html`<p>${withCode(message)}</p>`,
    run: () => send({ lose_majority: 'true' }) });
});

/** @type {(id: string, request: (consent: object) => Promise<unknown>) => Promise<void>} */
const depart = (id, request) => withMajorityConsent(async (consent) => {
  departing.add(id);
  if (idOn('nodes') === id) go('nodes');
  try {
    await awaitDrainPoll();
    await request(consent);
    await reloadCluster();
  } finally {
    departing.delete(id);
  }
});

/** @type {(invitations: Rest.Invitation[]) => string} */
const revokedText = ({ length }) => (length ? `Revoked ${count(length, 'invitation')}. Add node creates a new one.` : '');

/** @param {NodeRow} row */
async function demote(row) {
  const { id, name } = row;
  const drain = await readLoss(row);
  confirmLoss({
    title: `Make ${name} a consumer?`, confirm: 'Demote',
    lost: html`<div class="loss">
      <${LossReport} drain=${drain} name=${name} stays />
      <p>${name} can still read everything, but it cannot change the cluster, vote or hold replicas.
        The invitations that it may know are revoked.</p>
      <p>To undo this, you must remove ${name} and invite it again.</p></div>`,
    run: (_, __, guard) => withShownLoss(guard, row, drain, (force) => withMajorityConsent(async (consent) => {
      const { revoked_invitations: revoked } = await call('POST', routes.memberDemote(id, { force, ...consent }));
      await reloadCluster();
      say(`${name} is a consumer`, revokedText(revoked));
    })),
  });
}

/** @type {(id: string, removal: { name: string, keepsInvitations: boolean }, options: Record<string, string>) => Promise<void>} */
const removeNow = (id, { name, keepsInvitations }, options) => depart(id, async (consent) => {
  const { revoked_invitations: revoked } = await call('DELETE',
    routes.member(id, { keep_invitations: keepsInvitations ? 'true' : '', ...options, ...consent }));
  say(`${name} was removed`, revokedText(revoked));
});

/** The members for whose drain a request waits. */
const awaited = new Set();

/** A removal stays pending after a timeout, an outage or a blocked drain. @type {(id: string, removal: Parameters<typeof removeNow>[1]) => Promise<void>} */
async function removeWhenDrained(id, removal) {
  awaited.add(id);
  try {
    await call('GET', routes.memberDrain(id, { wait: 50 }));
    if (pendingRemovals.value[id]) await removeNow(id, removal, { drained: 'true' });
    setPending(id);
  } catch (error) {
    const { isFromNode, status, loss } = asProblem(error);
    if (isFromNode && status > 401 && status < 500 && loss?.state !== 'blocked' && pendingRemovals.value[id]) {
      setPending(id);
      if (status !== 404) complain(error, `Removing ${removal.name}`);
    }
  }
  awaited.delete(id);
}

/** Keeps the rows current on every page. */
function watchDrains() {
  const stops = [watchMachines(), drainPoll.watch()];
  return () => stops.forEach((stop) => stop());
}

const hasPendingRemovals = computed(() => Object.values(pendingRemovals.value).some(Boolean));
effect(() => (hasPendingRemovals.value ? untracked(watchDrains) : undefined));

// Each reload of the rows renews the waits that have ended.
effect(() => {
  for (const [id, removal] of Object.entries(pendingRemovals.value))
    if (removal && rowOf(id)?.state !== 'blocked' && !awaited.has(id)) untracked(() => removeWhenDrained(id, removal));
});

/** @param {NodeRow} row */
async function remove(row) {
  const { id, name } = row;
  const [drain, { items }] = await Promise.all([readLoss(row), call('GET', routes.invitations())]);
  const reusable = items.filter((it) => it.reusable).length;
  const canDrain = drain?.inventory === 'complete' && !row.isConsumer;
  confirmLoss({
    title: `Remove ${name} from the cluster?`, confirm: 'Remove',
    lost: html`<div class="loss">
      <${LossReport} drain=${drain} name=${name} />
      ${canDrain && html`${obstacleWarning(drain)}
        <${Check} name="drains" checked=${!drain.obstacle || drain.loss_count > 0}>Drain ${name} first, and remove it only if nothing is lost</${Check}>`}
      <p>The members then reject ${name}, and it needs a new invitation to rejoin.</p>
      <p>${name} keeps its files, the current content of its documents, and the tokens and logins
        that are stored on it.</p>
      ${reusable > 0 && html`<${Check} name="revoke" checked>Revoke ${
        count(reusable, 'reusable invitation')}, which ${name} may know</${Check}>`}</div>`,
    async run({ revoke, drains }, _, guard) {
      const removal = { name, keepsInvitations: reusable > 0 && !revoke };
      if (!drains) {
        await withShownLoss(guard, row, drain, (force) => removeNow(id, removal, { force }));
        return;
      }
      await changeDrain('PUT', id);
      setPending(id, removal);
      if (drain?.loss_count || drain?.remaining) go('nodes', id);
    },
  });
}

/** @param {NodeRow} row */
export async function leave(row) {
  const [drain, { join }] = await Promise.all([readLoss(row), call('GET', routes.ownCluster())]);
  confirmLoss({
    title: 'Leave the cluster?', confirm: 'Leave',
    lost: html`<div class="loss">
      <${LossReport} drain=${drain} name=${row.name} />
      <p>${row.name} keeps its files and documents. It loses the cluster’s consistent keys and the
        files of other members${join ? '' : ', and needs a new invitation to rejoin'}.</p>
      ${join && html`<p>At its next start, ${row.name} tries to join with its configured invitation. To prevent that,
        remove ${join.source ?? 'the invitation from its settings'}.</p>`}</div>`,
    run: (_, __, guard) => withShownLoss(guard, row, drain, (force) => depart(row.id, async (consent) => {
      await call('DELETE', routes.ownCluster({ force, ...consent }));
      say('This node has left the cluster');
    })),
  });
}

/** @type {(action: string) => string} */
export const whyNotPermanent = (action) => whyNotOnConsumer() ||
  (machines.value?.find((m) => m.self)?.role === 'ephemeral' ? `An ephemeral member cannot ${action}.` : '');

/** @type {(row: NodeRow) => MenuItem[]} */
export function memberActions(row) {
  /** @type {(label: string, doing: string, run: (row: NodeRow) => Promise<void>, why?: string, danger?: boolean) => MenuItem} */
  const item = (label, doing, run, why, danger) => ({
    label, why, danger, scope: 'admin', run: () => run(row).catch((error) => complain(error, `${doing} ${row.name}`)),
  });
  const isDraining = row.drain ? row.drain.state !== 'none' : row.state === 'draining';
  const noList = hasMemberList.value ? '' : 'The setting cluster.secret decides which nodes are members.';
  return [
    isDraining ? item('End drain', 'Ending the drain of', endDrain, whyNotOnConsumer())
      : item('Drain…', 'Draining', startDrain, whyNotOnConsumer()),
    ...row.isOwn || row.isConsumer ? [] : [item('Demote…', 'Demoting', demote,
      noList || whyNotPermanent('demote other nodes'), true)],
    row.isOwn ? item('Leave cluster…', 'Removing', leave, noList, true)
      : item('Remove…', 'Removing', remove, noList || whyNotPermanent('remove other nodes'), true),
  ];
}

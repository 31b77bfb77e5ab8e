// Why a transfer is slow, and the remedy for it.
import { html } from 'htm/preact';
import { milliseconds, share, visible } from '../lib/format.js';
import { limitRate } from '../lib/limits.js';
import { addressOf } from '../lib/machine.js';
import { patchLimits } from '../state/limits.js';
import { whyNotForward } from '../state/login.js';
import { hrefOf, units } from '../state/page.js';
import { peers } from '../state/peers.js';
import { Button } from './controls.js';

/** The node's words, with the figures. @type {(t: Rest.Transfer, b: Rest.Bottleneck) => string} */
function textOf({ position }, { summary, limit, link, other_sources }) {
  const figures = limit ? limitRate(limit.bytes_per_s, units.value === 'bits')
    : link ? `${milliseconds(link.rtt_ms)} round trip, ${share(link.loss)} loss`
      : position && `position ${position}`;
  return `${visible(summary)}${figures ? ` (${figures})` : ''}${
    other_sources ? `, the main one of ${other_sources + 1} sources` : ''}`;
}

/**
 * @typedef {{ t: Rest.Transfer, onLimit: () => unknown, onFirst: () => unknown }} Props
 * `onLimit` changes the transfer's own limit; `onFirst` moves it to the front of the queue.
 */

/**
 * The label and the properties of the button.
 * @type {(props: Props, b: Rest.Bottleneck) => [string, object] | null}
 */
function remedyOf({ t, onLimit, onFirst }, { kind, limit, peer, relay }) {
  const other = relay ?? peer;
  if (kind === 'upload_limit' && peer && peers.value?.some((p) => p.id === peer.id && p.member))
    return ['Change its limits', { href: addressOf(peer.id, hrefOf('limits')), why: whyNotForward() }];
  if (other) return [kind === 'link' ? 'Test the link' : 'Show the node', { href: hrefOf('nodes', other.id) }];
  if (limit?.scope === 'transfer') return ['Change the limit', { scope: 'blobs:write', onClick: onLimit }];
  if (limit?.scope === 'slow_mode')
    return ['Turn off slow mode', { scope: 'node:write', onClick: () => patchLimits({ slow_mode: false }) }];
  if (limit) return ['Change the limits', { href: hrefOf('limits') }];
  if (kind === 'queue')
    return t.position === 1 ? ['Allow more at once', { href: hrefOf('settings') }]
      : ['Move to the front', { scope: 'blobs:write', onClick: onFirst }];
  if (kind === 'disk') return ['Show this node', { href: hrefOf('node') }];
  return t.import ? null : ['Show the nodes', { href: hrefOf('nodes') }];
}

/** @param {Props} props */
export function Bottleneck(props) {
  const b = props.t.bottleneck;
  if (!b) return null;
  const remedy = remedyOf(props, b);
  return html`
    <div class="bottleneck" data-kind=${b.kind}><p>${textOf(props.t, b)}</p>
      ${remedy && html`<${Button} kind="remedy" ...${remedy[1]}>${remedy[0]}<//>`}</div>`;
}

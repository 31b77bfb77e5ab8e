// The state of the node's parts, of peers and of links in words.

// ---- parts of the node ------------------------------------------------------

// Lines of /readyz?verbose: "[+]store ok", "[!]mdns degraded: why",
// "[-]p2p failed: why".
const readyzLine = /^\[([+!-])\](\S+) (.*)$/;

/** @typedef {{ name: string, state: 'well' | 'degraded' | 'failed', text: string }} Part */

/** @type {(text: string) => Part[]} */
export function parseReadyz(text) {
  return text.split('\n').flatMap((row) => {
    const found = readyzLine.exec(row);
    if (!found) return [];
    const [, sign, name, said] = found;
    return [{
      name, state: sign === '+' ? 'well' : sign === '!' ? 'degraded' : 'failed',
      text: said.replace(/^(failed|degraded): /, ''),
    }];
  });
}

// ---- peers ------------------------------------------------------------------

const refusal = 'The node refused the connection. Check that it runs a compatible version.';

/** @type {Record<string, string>} by the code of the last error */
const advices = {
  auth: 'A different node responded at that address. Its key may have changed, or the address ' +
    'may have been reassigned. Connect with the current id.',
  banned: 'That node has banned this one. Only its operator can remove the ban.',
  unwanted: 'That node has reached its connection limit. Raise peers.max_links there.',
  refused: refusal,
  proto: refusal,
  unreachable: 'This machine has no route to the address. Check its network and routes.',
  timeout: 'The node is not responding. Check that it is running and that no firewall blocks its UDP port.',
};

/**
 * What to do about a peer that is not connected; '' when there is nothing to do.
 * @type {(peer: Rest.Peer) => string}
 */
export function advice(peer) {
  if (peer.banned) return 'The node is banned. Unban it to let it connect.';
  if (peer.state === 'connected' || (peer.state === 'connecting' && !peer.last_error)) return '';
  if (!peer.addresses.length)
    return 'No address is known for this node. Connect with id@ip:port or a ticket, ' +
      'or let discovery find it.';
  if (!peer.last_error) return '';
  return advices[peer.last_error_code ?? ''] ?? 'The connection is retried automatically.';
}

// ---- links ------------------------------------------------------------------

/** @typedef {'good' | 'fair' | 'poor' | 'unknown'} Quality */

/** @type {{ word: Quality, rttMs: number, loss: number }[]} */
const qualityLimits = [
  { word: 'good', rttMs: 50, loss: 0.005 },
  { word: 'fair', rttMs: 200, loss: 0.02 },
];

/**
 * The worse of delay and loss decides; 'unknown' when neither was measured.
 * @type {(link: Pick<Rest.TopologyLink, 'rtt_ms'> & { loss: number | null }) => Quality}
 */
export function quality({ rtt_ms: rtt, loss }) {
  if (rtt == null && loss == null) return 'unknown';
  return qualityLimits.find((limit) =>
    (rtt ?? 0) <= limit.rttMs && (loss ?? 0) <= limit.loss)?.word ?? 'poor';
}

/** The factor by which a poor link exceeds the limits; 1 for all others. @type {(link: Parameters<typeof quality>[0]) => number} */
export const excessOf = ({ rtt_ms: rtt, loss }) => Math.max(1, (rtt ?? 0) / qualityLimits[1].rttMs, (loss ?? 0) / qualityLimits[1].loss);

// The discovery state of a node without peers, and the advice for its operator.

const toCluster = 'create a cluster and invite the other machine, or join an existing cluster.';

/**
 * Only Avahi, iroh's multicast and the static list find unknown nodes. DNS and the DHT resolve known ids,
 * and the exchange needs a peer. `sources` is null while they are unknown. `canConnect`: the advice is to connect by hand.
 * @type {(node: Rest.Node, sources: Rest.DiscoverySource[] | null) => { isSearching: boolean, title: string, advice: string, canConnect?: boolean }}
 */
export function peerSearch({ p2p, cluster }, sources) {
  const running = (sources ?? []).filter((it) => it.state === 'running').map((it) => it.name);
  const isLocal = running.includes('mdns') || running.includes('lan');
  const only = { isSearching: false, title: 'This is the only node' };
  // A cluster with a member list admits no discovered node.
  if (cluster.state === 'member') return { ...only, advice: 'To add a node, create an invitation, and run its command on the other machine.' };
  if (cluster.state === 'removed') return { ...only, advice: 'This node needs a new invitation to join a cluster.' };
  if (p2p.state !== 'running') return { ...only, advice: 'It looks for peers only while peer-to-peer networking is running.' };
  const hasSecret = cluster.state === 'secret';
  const start = `Start firnd${hasSecret ? ' with the same cluster.secret' : ''} on another machine`;
  if (isLocal)
    return { isSearching: true, title: 'Looking for peers on the local network',
      advice: `${start} in this network, and it appears here.${hasSecret ? '' : ` For another network, ${toCluster}`}` };
  const advice = `${start}, and connect to it with its ticket.${hasSecret ? '' : ` To share a list of files, ${toCluster}`}`;
  if (running.includes('static')) return { isSearching: true, title: 'Looking for the peers in discovery.static', advice, canConnect: true };
  return { ...only, advice: sources ? `Discovery is not running on the local network. ${advice}` : advice, canConnect: true };
}

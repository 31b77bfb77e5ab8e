// The limits that ./speed checks, by test and figure. A test records a figure with
// record() or timed() of tests/node/lib/speed.mjs, or with test_record() in C. If it
// records a figure several times, every value must keep the limit.

export const LIMITS = {
  'node/status/daemon': {
    'exit on a second signal, ms': ['<', 3000],
  },
  'node/status/events': {
    'upload until its events arrive, ms': ['<', 2000],
    'two heartbeats, ms': ['<', 5000],
    'progress events beyond 4 a second': ['>=', 0],
  },
  'node/http/malformed': {
    'request beside 50 slow clients, ms': ['<', 1000],
    'malformed request is closed, ms': ['<', 6000],
    'stalled client is closed, ms': ['<', 8000],
  },
  'node/images/neighbours': {
    'download of 2 s beside a false claim, ms': ['<', 6000],
  },
  'node/network/limits': {
    'limited transfer / ideal time': ['<', 5],
    'exempt transfer / time under the limit': ['<', 0.9],
  },
  'node/network/peers': {
    'refusal by the peer, ms': ['<', 5500],
    'refusal by the node itself, ms': ['<', 3000],
    'list of providers, ms': ['<', 2500],
  },
  'node/browser/basics': {
    'killed node is marked, ms': ['<', 3000],
  },
  'node/cli/basics': {
    'get of a missing blob, ms': ['<', 5000],
  },
  'node/cluster/cluster': {
    'join until a document is shared, ms': ['<', 3000],
    'removal until disconnected, ms': ['<', 5000],
  },
  'node/blobs/collections': {
    'collection of 100,000 files, CPU s': ['<', 5],
  },
  'node/http/contract': {
    'bandwidth test on loopback, bytes/s': ['>', 1e6],
  },
  'node/status/logs': {
    'a warning is on the disks of two log holders, ms': ['<', 5000],
  },
  'node/status/diag': {
    'RTT of a path of 20 ms, ms': ['<', 60],
    'measured rate / rate of the path': ['>', 0.8],
  },
  'node/network/discovery': {
    'connected through Avahi, ms': ['<', 5000],
  },
  'node/docs/cluster': {
    'put until read on two nodes, median, ms': ['<', 1000],
    'equal after a partition, ms': ['<', 10_000],
  },
  'node/docs/interop': {
    'put until read, median, ms': ['<', 1000],
  },
  // An unsuccessful dial takes 5 s, and a request without a response 10 s.
  'node/docs/partners': {
    'sync beside a frozen peer, ms': ['<', 3500],
    'requested value beside a frozen peer, ms': ['<', 3500],
    'background fetch beside a frozen peer, ms': ['<', 3500],
    'value after a peer resumes, ms': ['<', 3500],
  },
  'node/blobs/hostile': {
    'failure with an absent peer, ms': ['<', 6000],
    'failure with a missing blob, ms': ['<', 5000],
  },
  'node/network/mesh': {
    'full mesh, ms': ['<', 5000],
    'complete graph, ms': ['<', 10_000],
    'lost peer is noticed, ms': ['<', 15_000],
    'reconnected, ms': ['<', 10_000],
    'stopped peer is noticed, ms': ['<', 2000],
    'RTT of a path of 100 ms, ms': ['<', 400],
    'RTT of a direct path, ms': ['<', 20],
    'loss of a path with 2 %': ['<', 0.1],
    'loss of a direct path': ['<', 0.004],
    'lead of the direct path in score': ['>', 0.2],
  },
  'node/network/avahi': {
    'node or daemon is found, ms': ['<', 5000],
    'node is withdrawn, ms': ['<', 2000],
    'turn of the loop beside a hanging daemon, ms': ['<', 1000],
    'stop beside a hanging daemon, ms': ['<', 5000],
  },
  'node/network/lan': {
    'announcement is seen, ms': ['<', 5000],
  },
  'node/network/wan': {
    // The path needs 1.9 s, and the start of a connection 1.5 s. With requests that
    // are too short for the path, the transfer takes more than 10 s.
    '60 MB over 200 ms, ms': ['<', 8000],
    // CUBIC, which takes each loss for congestion, needs 45 s.
    '20 MB with 1 % loss, ms': ['<', 12_000],
    'late packets, divided by packets in order': ['<', 1.5],
  },
  'node/blobs/pull_through': {
    'two reads of a missing blob, ms': ['<', 5000],
    'read from a silent source ends, ms': ['<', 10_000],
  },
  'node/network/relay': {
    'own blob beside relayed data / ideal time': ['<', 1.4],
    'HTTPS over a path of 100 Mbit/s, Mbit/s': ['>', 70],
    'dial without a route fails, ms': ['<', 5000],
    'direct path through NATs, ms': ['<', 5000],
  },
  'node/cluster/kv_transfers': {
    'pings during a transfer': ['>=', 5],
    'ping during a transfer, p99, ms': ['<=', 50],
    'heartbeats during a transfer': ['>', 0],
    'late heartbeats beyond 1 %': ['<=', 0],
  },
  'node/blobs/sources': {
    'failure with a missing blob, ms': ['<', 5000],
    'fetch beside frozen peers, ms': ['<', 1500],
    'failure beside frozen peers, ms': ['<', 5000],
    'failure with a malicious source, ms': ['<', 5000],
  },
  'node/blobs/swarm': {
    'four sources of 50 Mbit/s, Mbit/s': ['>=', 190],
    'share of each of four sources': ['>', 1 / 8],
    'share of each source, with stock iroh': ['>', 1 / 16],
    'with three bad sources / ideal time': ['<=', 1.2],
    'eight receivers / time of one copy': ['<=', 1.5],
    'copies that the origin sends': ['<=', 1.6],
  },
  'node/images/vm': {
    'first guest: reading / time of the link': ['<', 1.1],
    'next guest: reading / time of the link': ['<', 1],
    'boot / (1.3 times the link + 2 local boots)': ['<', 1],
  },
  'unit/peers/peers': {
    'dial with a timeout of 400 ms fails, ms': ['<', 5000],
    'lost peer is noticed / dead_ms': ['<', 3],
    'query without peers ends, ms': ['<', 5000],
  },
  'unit/quic/dial': {
    'refusal beside dead addresses, ms': ['<', 5000],
    'dials without a route fail, ms': ['<', 1000],
    'connection beside dead addresses, ms': ['<', 500],
  },
  'unit/store/cache': {
    'read during eviction, p99, ms': ['<=', 50],
  },
  'unit/transfers/evil': {
    'failure with an absent peer, ms': ['<', 5000],
  },
  'unit/transfers/limited': {
    'limited transfer / least time': ['<=', 8],
  },
  'unit/transfers/swarm': {
    'transfer beside a malicious source, ms': ['<', 5000],
    'failure without a source, ms': ['<', 5000],
  },
};

// The published set: the sections that ./series measures, and the rows that show their figures.

const SIZE = 500_000_000;

/**
 * The options of ./run for each section; the section's name is the value of --only. Each time that README
 * shows is measured three times. Byte counts and the other long runs are not repeated.
 * @type {Record<string, { pairs: number, size?: number, hosts?: number, flags?: string[], isInMemory?: boolean }>}
 */
export const SECTIONS = {
  'disks-bytes': { pairs: 1, flags: ['--path=qcow2'] },
  boot: { pairs: 3 },
  'files-again': { pairs: 3, size: SIZE },
  files: { pairs: 3, size: 2 * SIZE, flags: ['--path=^(one file|20,000)'] },
  fleet: { pairs: 3, isInMemory: true, flags: ['--path=^(32 hosts, 20 Mbit/s|64 consumers, no limit), (rollout|libtorrent)'] },
  'job-bytes': { pairs: 1, flags: ['--path=first'] },
  'job-time': { pairs: 3, flags: ['--path=rebuilt'] },
  'links-https': { pairs: 3, size: SIZE, flags: ['--path=disk'] },
  'links-swarm': { pairs: 1, size: SIZE, isInMemory: true },
  transfer: { pairs: 1, size: SIZE },
  get: { pairs: 3, size: SIZE },
  servers: { pairs: 3, flags: ['--path=^(one node: write entry|3 nodes: (read|write) key|(down|up)load 64 KiB|.* streams), 32|^(3 nodes: watch key|upload 64 KiB), 1 '] },
  'servers-files': { pairs: 3, flags: ['--path=32 at once'] },
  names: { pairs: 1 },
  'docs-writes': { pairs: 1 },
  background: { pairs: 1, isInMemory: true, flags: ['--path=^(download from|upload to 1|download with jitter).*--background'] },
  'fleet-growth': { pairs: 1, hosts: 250, isInMemory: true, flags: ['--priority', '--steps=image,config,restart'] },
};

/**
 * `figure` is the name that the benchmark gives to reportFigure(). README shows the rows that have a `headline`, and the
 * plot those that have `bars`. In the texts, {size}, {half} and {hosts} stand for the options of the measurement.
 * @typedef {{ section: string, figure: string, unit: string, peer?: string, task: string, headline?: string, bars?: string }} Row
 */

/** @type {(section: string, peer: string | undefined, ...all: [string, string, string, Partial<Row>?][]) => Row[]} */
const rows = (section, peer, ...all) => all.map(([figure, unit, task, more]) => ({ section, peer, figure, unit, task, ...more }));

/** @type {Record<string, Row[]>} by the name in the page's marker */
export const TABLES = {
  fleets: rows('fleet', 'libtorrent',
    ['32 hosts, 20 Mbit/s: seconds', 's', 'deliver to 32 hosts at 20 Mbit/s', { bars: '32 hosts, 20 Mbit/s' }],
    ['32 hosts, 20 Mbit/s: origin', 'copies', 'the data that the origin sends to them', { headline: 'supply 32 hosts: the data that the origin sends' }],
    ['64 consumers, no limit: seconds', 's', 'deliver to 64 hosts without a link limit', { bars: '64 hosts, no link limit' }]),
  job: [
    ...rows('job-bytes', 'rsync', ['first: mb', 'MB', 'upload the first version', { headline: 'upload a sparse Debian disk of 4 GiB' }]),
    ...rows('job-time', 'rsync',
      ['rebuilt: mb', 'MB', 'upload the rebuilt version', { headline: 'upload its rebuild, which has five more packages' }],
      ['rebuilt: seconds', 's', 'the whole job for the rebuilt version', { headline: 'release that rebuild from CI to eight hosts' }]),
  ],
  updates: rows('disks-bytes', 'rsync',
    ['qcow2, v1', 'MB', 'download the first version'],
    ['qcow2, v2', 'MB', 'download the rebuilt version', { headline: 'update a host to that rebuild, as qcow2' }],
    ['qcow2, v3', 'MB', 'download the updated version']),
  boot: rows('boot', 'rsync',
    ['login: seconds', 's', 'boot to the login prompt', { headline: 'boot a VM whose disk is on another host, at 20 Mbit/s' }]),
  files: [
    ...rows('files', 'rsync',
      ['large: seconds', 's', 'copy one file of {size}', { headline: 'copy one file of {size}' }],
      ['large, AES-GCM: seconds', 's', 'the same', { peer: 'rsync with AES-GCM', headline: 'the same' }],
      ['small: seconds', 's', 'copy 20,000 files of 300 B to 40 kB', { headline: 'copy 20,000 small files' }],
      ['small, AES-GCM: seconds', 's', 'the same', { peer: 'rsync with AES-GCM' }]),
    ...rows('files-again', 'rsync',
      ['small', 's', 'update a folder in which 10 small files changed', { headline: 'update a folder in which 10 small files changed' }],
      ['large', 's', 'the same, if 1 MB of its file of {size} also changed']),
  ],
  links: [
    ...rows('links-https', 'curl', ['disk', 's', 'deliver {size} to one host']),
    ...rows('links-swarm', 'libtorrent', ['swarm', 's', 'deliver {half} in a swarm of eight hosts']),
  ],
  stores: [
    ...rows('transfer', 'iroh', ['seconds', 's', 'transfer a blob of {size}'], ['memory', 'MiB', "the receiver's peak memory for that blob"]),
    ...rows('get', 'nginx', ['HTTP', 's', 'serve {size} to curl'], ['TLS', 's', 'the same over TLS 1.3']),
    ...rows('docs-writes', 'iroh', ['batched', 'µs', 'write a document entry as part of a batch'], ['single', 'µs', 'write a single document entry']),
  ],
  servers: [
    ['3 nodes: read key, 32', 'etcd JSON', 'read a consistent key on three nodes'],
    ['3 nodes: read key, 32', 'etcd gRPC', 'the same'],
    ['3 nodes: write key, 32', 'etcd JSON', 'write a consistent key on three nodes', { headline: 'write a key on three nodes, with 32 clients' }],
    ['3 nodes: write key, 32', 'etcd gRPC', 'the same'],
    ['3 nodes: watch key, 1', 'etcd JSON', 'the delay until a stream on another node reports one write'],
    ['one node: write entry, 32', 'etcd JSON', 'write a document entry on one node'],
    ['one node: write entry, 32', 'etcd gRPC', 'the same'],
    ['upload 64 KiB, 32', 'MinIO', 'upload 64 KiB', { headline: 'upload 64 KiB, with 32 clients' }],
    ['upload 64 KiB, 1', 'MinIO', 'the same with one client'],
    ['download 64 KiB, 32', 'MinIO', 'download 64 KiB'],
    ['download 64 KiB, 32', 'nginx', 'the same'],
    ['download 64 KiB, 32', 'nginx', "the server's CPU time for that download", {}, 'cpu'],
    ['TLS: read key beside 500 streams, 32', 'Firn alone', 'read a key over TLS beside 500 open streams'],
  ].flatMap(([title, peer, task, more, field = 'time']) => rows('servers', peer, [`${title} at once, ${peer}: ${field}`, 'µs', task, more])),
  named: [
    ...rows('servers-files', 'MinIO',
      ['PUT /files, 64 KiB, 32 at once, MinIO: time', 'µs', 'write a file of 64 KiB'],
      ['PUT /files, 64 KiB, 32 at once, MinIO: cpu', 'µs', "the servers' CPU time for it, with Firn's second copy"],
      ['GET /files, 64 KiB, 32 at once, MinIO: time', 'µs', 'read a file of 64 KiB that the member has']),
    ...rows('servers-files', undefined, ['PUT /files, 64 KiB, 32 at once: copies', 's', 'finish the second copies after 2 s of writes']),
  ],
  names: rows('names', '10,000 names',
    ['first', 'ms', 'list the first 100 names'],
    ['middle', 'ms', 'list 100 names in the middle'],
    ['level', 'ms', 'list 100 prefixes'],
    ['idle', '%', "an idle member's share of a core"],
    ['restore', 's', "restore a dead member's copies"],
    ['consumerMemory', 'MiB', "a consumer's memory"],
    ['consumerJoin', 'kB', "a new consumer's traffic, with one page and one file"]),
  background: [
    ['download from 3 sources, 100', 'download from three sources'],
    ['upload to 1 target, 100', 'upload to one target'],
    ['download from 1 source, 1000', 'download at 1 Gbit/s'],
    ['download with jitter, 20', 'download at 20 Mbit/s with up to 10 ms of jitter'],
  ].flatMap(([title, task]) => rows('background', undefined,
    [`${title} Mbit/s, --background: idle`, '%', `${task}: the use of the idle link`],
    [`${title} Mbit/s, --background: later`, '%', 'the rate that a TCP flow keeps beside it'])),
  clusters: rows('fleet-growth', undefined,
    ['all join', 's', 'form a cluster of {hosts} nodes, with all consumers joining at once'],
    ['an image of 8 MiB', 's', 'release an image of 8 MiB'],
    ['an update of 4 KiB', 's', 'release an update of 4 KiB'],
    ['a revision in stages', 's', 'release a configuration in three stages'],
    ['all restart', 's', 'recover from a restart of all consumers'],
    ['all restart: member CPU', 's', 'the CPU time of the busiest full member for that']),
};

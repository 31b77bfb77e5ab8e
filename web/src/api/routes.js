// The routes of the REST interface that the dashboard uses. Addresses are relative to the page,
// since a proxy may serve it below a path.
import { keyBase64 } from '../lib/documents.js';
import { encodeBytes, encodePath } from '../lib/file_names.js';
import { machinePath } from '../lib/machine.js';
/** @import { Share } from '../lib/share.js' */

/** @typedef {Record<string, string | number | null | undefined>} Query */

/**
 * A path, and what the node answers there: to GET, and to methods that change
 * something. call() takes the type of its result from it.
 * @template Read, [Changed=Read]
 * @typedef {string & { read?: Read, changed?: Changed }} Path
 */
/**
 * @template Item
 * @typedef {{ items: Item[], next: string | null }} Page
 */
/** @typedef {{ items: Rest.DocSyncPeer[] }} DocSync */
/** @typedef {Page<Rest.FolderEntry> & { path?: string, path_b64?: string, total: { items: number, bytes: number | null } }} FolderLevel */

/**
 * @typedef {object} Routes
 * @property {() => Path<Rest.Session>} session
 * @property {() => Path<Rest.Session>} shownSession
 * @property {() => Path<Rest.Session>} ownerSession
 * @property {() => Path<Rest.Node>} node
 * @property {() => Path<{ items: Rest.ClusterNode[] }>} nodes at the node that serves the page
 * @property {() => Path<Rest.Cache>} cache
 * @property {() => Path<Rest.Storage>} storage
 * @property {(span: Rest.History['span']) => Path<Rest.History>} history
 * @property {(time: number) => Path<{ verdict: Rest.Verdict }>} findings
 * @property {() => string} metrics
 * @property {() => string} livez
 * @property {() => string} readyz
 * @property {() => Path<never, Rest.P2p>} p2pStart
 * @property {() => Path<never, Rest.P2p>} p2pStop
 * @property {(filter?: Query) => Path<Page<Rest.Peer>, Rest.Peer>} peers
 * @property {(id: string) => Path<Rest.PeerDetail, null>} peer
 * @property {(id: string) => Path<never, null>} peerBan
 * @property {(id: string) => Path<never, null>} peerUnban
 * @property {() => Path<{ sources: Rest.DiscoverySource[] }>} discovery
 * @property {(filter?: Query) => Path<Rest.Topology>} topology
 * @property {(options?: Query) => Path<Rest.Cluster, null>} ownCluster of the serving node, as the next five
 * @property {(options?: Query) => Path<never, Rest.JoinReport>} clusterJoin
 * @property {(id: string, options?: Query) =>
 *   Path<never, { revoked_invitations: Rest.Invitation[] }>} member
 * @property {(id: string, options?: Query) => Path<Rest.Drain>} memberDrain
 * @property {(id: string) => string} memberLabels
 * @property {(id: string, options?: Query) => Path<never, { revoked_invitations: Rest.Invitation[] }>} memberDemote
 * @property {(filter?: Query) => Path<Rest.EventPoll>} events
 * @property {(filter?: Query) => Path<Page<Rest.Blob>>} blobs
 * @property {(options?: Query) => string} blobBatch
 * @property {(options?: Query) => Path<{ items: Rest.ResumableUpload[] }>} resumableUploads
 * @property {(hash: string, options?: Query) => Path<never, null>} blob
 * @property {(hash: string, options: Query, file?: string) => Path<Share>} blobTicket `options` is not empty
 * @property {(id: string) => Path<never, null>} share
 * @property {() => Path<Page<Rest.Share>>} shares
 * @property {(prefix: string, filter: Query) => Path<Page<Rest.FileEntry> & { names?: number | null }>} files names are byte strings, as in the next two
 * @property {(name: string, options?: Query) => Path<never, Rest.FileWritten & { previous: Rest.FileEntry | null }>} file
 * @property {(path: string, options: Query) => Path<FolderLevel>} folderLevel
 * @property {(filter?: Query) => Path<Page<Rest.File> & { total: Rest.FileTotal }>} filesHere
 * @property {(hash: string, options?: Query) => Path<Rest.File>} blobFile
 * @property {(hash: string, filter: Query) => Path<FolderLevel>} blobEntries
 * @property {(isImage: boolean, id?: string) => Path<{ items: Rest.ResumableUpload[] }>} unfinished
 * @property {() => Path<{ items: Rest.User[] }>} users
 * @property {(name: string) => Path<Rest.User, Rest.ClusterAccessChange | null>} user
 * @property {() => Path<{ items: Rest.Token[] }, { token: string, scopes: string[], urls?: string[] }>} tokens
 * @property {() => Path<Rest.Credentials>} credentials
 * @property {() => Path<never, Rest.Credentials>} credentialsRevoke
 * @property {() => Path<never, Rest.Credentials>} credentialsRenew
 * @property {() => Path<{ items: Rest.Invitation[] }, Rest.Invitation & { code: string }>} invitations
 * @property {(id: string) => Path<never, null>} invitation
 * @property {() => Path<Rest.Access, null>} access
 * @property {(filter: Query) => Path<Page<Rest.AuditLine> & Pick<Rest.LogLines, 'shipped'>>} audit
 * @property {(hash: string) => Path<{ holds: Rest.Hold[] }>} blobHolds
 * @property {(hash: string) => Path<Rest.BlobStatus>} blobStatus
 * @property {(hash: string) => Path<never, Rest.Verified>} blobVerify
 * @property {(node: string) => Path<never, Rest.Transfer>} transfersOf of another node; '': of the serving node
 * @property {(node: string, id: string) => Path<Rest.Transfer>} transferOf the same
 * @property {(node?: string) => Path<Rest.Settings>} config by default of the shown node
 * @property {() => Path<{ items: Rest.SharedSetting[] }, { at_start: string[], not_applied: { message: string }[], not_applied_count: number }>} sharedSettings
 * @property {(isServing?: boolean) => Path<Rest.Cluster>} keyState
 * @property {(filter: Query) => Path<Rest.KeyList>} kvList by default from the node's own copy
 * @property {(key: string, options?: Query) => Path<never, Rest.KeyWritten>} kvKey
 * @property {(filter: Query) => string} kvChanges
 * @property {(node: string, filter: Query) => Path<Rest.LogLines>} logsOf '': the serving node
 * @property {() => Path<any>} openapi
 * @property {() => string} diag
 * @property {() => Path<never, Rest.Bandwidth>} bandwidth
 * @property {() => Path<never, Rest.ConnectionTest>} connectTest
 * @property {(node: string) => string} diagOf the report of a node, as a download; '': the serving node
 * @property {() => Path<Rest.Trust>} trust
 * @property {(filter?: Query) => Path<Page<Rest.Image> & { total?: number }>} images
 * @property {(name: string, version: string, options?: Query) => Path<Rest.Image, Rest.ImageDeletion>} image
 * @property {(name: string, version: string, hash: string) => string} imageDisk
 * @property {(name: string) => Path<{ channels: Rest.ChannelHistory[] }>} imageHistory
 * @property {(name: string, version: string) => Path<Rest.Transfer>} imageImport
 * @property {(options?: Query) => Path<{ items: Rest.ResumableUpload[] }>} resumableImages
 * @property {(name: string, options: Query) => Path<{ items: { version: string, deleted: boolean, reasons: string[] }[],
 *   unreported: { node: string, name: string }[] }>} oldImages
 * @property {(name: string, version: string, options?: Query) => Path<Rest.Placement, Rest.Placement | null>} placement
 * @property {(name: string, channel: string, options?: Query) => Path<Rest.ChannelRollback, unknown>} channelRollback
 * @property {(filter: Query) => Path<Page<Rest.Rollout>>} rollouts of images
 * @property {(of: { name: string, channel?: string }, options?: Query) => Path<Rest.Rollout>} rollout
 *   without a channel, of a configuration
 * @property {(filter?: Query) => Path<Page<Rest.Configuration>>} configurations
 * @property {(filter?: Query) => Path<Page<Rest.Configuration>>} knownConfigurations  also without a majority
 * @property {(name: string, options?: Query) => string} configuration
 * @property {(name: string, filter: Query) => Path<Page<Rest.Revision>>} configRevisions
 * @property {(name: string, filter: Query) => Path<Page<Rest.Follower>, null>} configFollowers
 * @property {(name: string, options: Query) => Path<Page<Rest.CollectionEntry>>} configContent
 * @property {(name: string, hash: string, options: Query) => string} configBlob
 * @property {(name: string) => string} configRollback
 * @property {() => Path<Rest.LogShipping>} logShipping
 * @property {(filter?: Query) => Path<Page<Rest.ServiceOffer>>} services
 * @property {(name: string, options?: Query) => Path<Rest.Registration>} service its registration on the node
 * @property {(options?: Query) => Path<never, { hash: string }>} collections
 * @property {(hash: string, options?: Query) =>
 *   Path<Page<Rest.CollectionEntry> & { bytes: number | null }>} collection
 * @property {(filter: Query) => Path<{ matches: Rest.Match[] }>} resolve
 * @property {(name: string) => Path<Rest.Tag>} tag
 * @property {(filter?: Query) => Path<Page<Rest.Doc>, Rest.Doc>} docs
 * @property {() => Path<never, Rest.Doc>} docJoin
 * @property {(id: string) => Path<Rest.Doc, null>} doc
 * @property {(id: string) => Path<never, Share>} docShare
 * @property {(id: string) => Path<DocSync>} docSync
 * @property {(id: string) => Path<Rest.DocPolicy>} docPolicy
 * @property {(id: string) => string} docEvents
 * @property {(id: string, filter?: Query) => Path<Page<Rest.DocEntry>>} docEntries
 * @property {(id: string, entry: Rest.DocKeyName, options?: Query) =>
 *   Path<never, Rest.DocEntry>} docEntry
 * @property {() => Path<{ items: Rest.Author[] }>} authors
 * @property {() => Path<Rest.Limits>} limits
 * @property {() => Path<Rest.Schedules>} schedules
 * @property {(filter?: Query) => Path<Page<Rest.Transfer>, Rest.Transfer>} transfers
 * @property {(filter?: Query) => Path<Page<Rest.Upload>>} uploads
 * @property {() => Path<Rest.TransferStats>} transferStats
 * @property {(id: string) => Path<Rest.Transfer>} transfer
 */

const base = `${machinePath}api/v1`;
const part = encodeURIComponent;

/** @type {(values: Query) => string} */
function query(values) {
  const given = Object.entries(values).filter(([, v]) => v)
    .map(([name, v]) => [name, String(v)]);
  return given.length ? '?' + new URLSearchParams(given) : '';
}

/**
 * A prefix that a query would change is sent as base64url.
 * @type {(filter: Query) => Query}
 */
function withPrefix(filter) {
  const prefix = String(filter.prefix ?? '');
  return /^[\w./:-]*$/.test(prefix) ? filter
    : { ...filter, prefix: keyBase64({ key: prefix }), enc: 'base64url' };
}

/**
 * The address of an entry. Browsers and curl resolve "." and ".." in a path, so a
 * key of that name would address something else: such keys, and those with other
 * than printable ASCII characters, are sent as base64url.
 * @type {(entry: Rest.DocKeyName, options: Query) => string}
 */
function entryPath(entry, options) {
  const { key } = entry;
  const isPlain = key && /^[\x20-\x7e]+$/.test(key) &&
    !key.split('/').some((name) => name === '.' || name === '..');
  return isPlain
    ? key.split('/').map(part).join('/') + query(options)
    : keyBase64(entry) + query({ enc: 'base64url', ...options });
}

export const routes = /** @type {Routes} */ ({
  session: () => 'api/v1/session', // of the node that serves the page
  ownerSession: () => 'api/v1/session/owner',
  shownSession: () => `${base}/session`, // of the node that the page shows
  node: () => `${base}/node`,
  nodes: () => 'api/v1/nodes',
  cache: () => `${base}/cache`,
  storage: () => `${base}/storage`,
  history: (span) => `${base}/history${query({ span })}`,
  findings: (time) => `${base}/findings${query({ time })}`,
  metrics: () => `${machinePath}metrics`,
  livez: () => `${machinePath}livez`,
  readyz: () => `${machinePath}readyz?verbose`,
  p2pStart: () => `${base}/p2p/start`,
  p2pStop: () => `${base}/p2p/stop`,
  peers: (filter = {}) => `${base}/peers${query(filter)}`,
  peer: (id) => `${base}/peers/${part(id)}`,
  peerBan: (id) => `${base}/peers/${part(id)}/ban`,
  peerUnban: (id) => `${base}/peers/${part(id)}/unban`,
  discovery: () => `${base}/discovery`,
  ownCluster: (options = {}) => `api/v1/cluster${query(options)}`,
  clusterJoin: (options = {}) => `api/v1/cluster/join${query(options)}`,
  member: (id, options = {}) => `api/v1/cluster/members/${part(id)}${query(options)}`,
  memberDrain: (id, options = {}) => `api/v1/cluster/members/${part(id)}/drain${query(options)}`,
  memberLabels: (id) => `api/v1/cluster/members/${part(id)}/labels`,
  memberDemote: (id, options = {}) => `api/v1/cluster/members/${part(id)}/demote${query(options)}`,
  topology: (filter = {}) => `${base}/topology${query(filter)}`,
  events: (filter = {}) => `${base}/events${query(filter)}`,
  blobs: (filter = {}) => `${base}/blobs${query(filter)}`,
  blobBatch: (options = {}) => `${base}/blob-batch${query(options)}`,
  resumableUploads: (options = {}) => `${base}/uploads${query(options)}`,
  blob: (hash, options = {}) => `${base}/blobs/${part(hash)}${query(options)}`,
  blobTicket: (hash, options, file) =>
    `${base}/blobs/${part(hash)}/ticket${query(options)}${file ? `&file=${encodeBytes(file)}` : ''}`,
  share: (id) => `${base}/shares/${part(id)}`,
  shares: () => `${base}/shares`,
  files: (prefix, filter) => `${base}/files?prefix=${encodeBytes(prefix)}${query(filter).replace('?', '&')}`,
  // `file_name` is a byte string too.
  file: (name, { file_name: saved, ...options } = {}) =>
    `${base}/files/${encodePath(name)}${query(options)}${saved ? `&file_name=${encodeBytes(`${saved}`)}` : ''}`,
  folderLevel: (path, options) => `${routes.file(path, options)}`,
  filesHere: (filter = {}) => `${base}/files${query({ here: 'true', ...filter })}`,
  blobFile: (hash, options = {}) => `${base}/blobs/${part(hash)}/file${query(options)}`,
  blobEntries: (hash, filter) => `${base}/blobs/${part(hash)}/entries${query(filter)}`,
  unfinished: (isImage, id) => `${base}/${isImage ? 'image-uploads' : 'uploads'}${id ? `/${part(id)}` : ''}`,
  users: () => `${base}/users`,
  user: (name) => `${base}/users/${part(name)}`,
  tokens: () => `${base}/tokens`,
  credentials: () => `${base}/credentials`,
  credentialsRevoke: () => `${base}/credentials/revoke`,
  credentialsRenew: () => `${base}/credentials/renew`,
  invitations: () => `${base}/cluster/invitations`,
  invitation: (id) => `${base}/cluster/invitations/${part(id)}`,
  access: () => `${base}/access`,
  audit: (filter) => `${base}/audit${query(filter)}`,
  blobHolds: (hash) => `${base}/blobs/${part(hash)}/holds`,
  blobStatus: (hash) => `${base}/blobs/${part(hash)}/status`,
  blobVerify: (hash) => `${base}/blobs/${part(hash)}/verify`,
  transferOf: (node, id) => `${routes.transfersOf(node)}/${part(id)}`,
  transfersOf: (node) => `${node && `api/v1/nodes/${part(node)}/`}api/v1/transfers`,
  config: (node) => `${node ? `api/v1/nodes/${part(node)}/api/v1` : base}/config`,
  sharedSettings: () => 'api/v1/cluster/settings', // at the node that serves the page
  keyState: (isServing) => `${isServing ? 'api/v1' : base}/cluster`,
  kvList: (filter) => `${base}/cluster/kv${query({ consistency: 'local', ...filter })}`,
  kvKey: (key, options = {}) => `${base}/cluster/kv/${part(key)}${query(options)}`,
  kvChanges: (filter) => `${base}/cluster/changes${query(filter)}`,
  logsOf: (node, filter) => `${node && `api/v1/nodes/${part(node)}/`}api/v1/logs${query(filter)}`,
  openapi: () => 'openapi.json',
  diag: () => `${base}/diag`,
  connectTest: () => `${base}/diag/connect-test`,
  diagOf: (node) => `${node && `api/v1/nodes/${part(node)}/`}api/v1/diag?download=`,
  bandwidth: () => `${base}/diag/bandwidth-test`,
  trust: () => `${base}/trust`,
  images: (filter = {}) => `${base}/images${query(filter)}`,
  image: (name, version, options = {}) => `${base}/images/${part(name)}/${part(version)}${query(options)}`,
  imageDisk: (name, version, hash) => `${base}/images/${part(name)}/${part(version)}/disk${query({ hash })}`,
  imageHistory: (name) => `${base}/image-history/${part(name)}`,
  imageImport: (name, version) => `${base}/images/${part(name)}/${part(version)}/import`,
  resumableImages: (options = {}) => `${base}/image-uploads${query(options)}`,
  oldImages: (name, options) => `${base}/images/${part(name)}${query(options)}`,
  placement: (name, version, options = {}) => `${base}/images/${part(name)}/${part(version)}/placement${query(options)}`,
  channelRollback: (name, channel, options = {}) => `${routes.image(name, channel)}/rollback${query(options)}`,
  rollouts: (filter) => `${base}/rollouts${query(filter)}`,
  rollout: ({ name, channel }, options = {}) =>
    `${channel ? routes.image(name, channel) : routes.configuration(name)}/rollout${query(options)}`,
  configurations: (filter = {}) => `${base}/configs${query(filter)}`,
  knownConfigurations: (filter = {}) => routes.configurations({ ...filter, allow_stale: 'true' }),
  configuration: (name, options = {}) => `${base}/configs/${part(name)}${query(options)}`,
  configRevisions: (name, filter) => `${routes.configuration(name)}/revisions${query(filter)}`,
  configFollowers: (name, filter) => `${routes.configuration(name)}/followers${query(filter)}`,
  configContent: (name, options) => `${routes.configuration(name)}/content${query(options)}`,
  configBlob: (name, hash, options = {}) => `${routes.configuration(name)}/blobs/${part(hash)}${query(options)}`,
  configRollback: (name) => `${routes.configuration(name)}/rollback`,
  logShipping: () => `${base}/log-shipping`,
  services: (filter = {}) => `${base}/services${query(filter)}`,
  service: (name, options = {}) => `${base}/services/${part(name)}${query(options)}`,
  collections: (options = {}) => `${base}/collections${query(options)}`,
  collection: (hash, options = {}) =>
    `${base}/collections/${part(hash)}${query(options)}`,
  resolve: (filter) => `${base}/resolve${query(filter)}`,
  tag: (name) => `${base}/tags/${part(name)}`,
  docs: (filter = {}) => `${base}/docs${query(filter)}`,
  docJoin: () => `${base}/docs/join`,
  doc: (id) => `${base}/docs/${part(id)}`,
  docShare: (id) => `${base}/docs/${part(id)}/share`,
  docSync: (id) => `${base}/docs/${part(id)}/sync`,
  docPolicy: (id) => `${base}/docs/${part(id)}/policy`,
  docEvents: (id) => `${base}/docs/${part(id)}/events`,
  docEntries: (id, filter = {}) =>
    `${base}/docs/${part(id)}/entries${query(withPrefix(filter))}`,
  docEntry: (id, entry, options = {}) =>
    `${base}/docs/${part(id)}/entries/${entryPath(entry, options)}`,
  authors: () => `${base}/authors`,
  limits: () => `${base}/limits`,
  schedules: () => `${base}/schedules`,
  transfers: (filter = {}) => `${base}/transfers${query(filter)}`,
  uploads: (filter = {}) =>
    `${base}/transfers${query({ direction: 'upload', ...filter })}`,
  transferStats: () => `${base}/transfers/stats`,
  transfer: (id) => `${base}/transfers/${part(id)}`,
});

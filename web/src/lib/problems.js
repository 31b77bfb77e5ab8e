// Turns a problem document into text for people. The `hint` of the document addresses REST
// clients, so the dashboard has its own advice for each code.
import { exactDuration, size, trimmed } from './format.js';

const checkDisk = 'Check the node’s disk and log.';
const checkNode = 'Check that the node is running and reachable.';
export const shareOrJoin = 'Ask the sender to share the file, or form a cluster with that node.';
const checkSources = 'Check that a node with this data is online.';
const retry = 'Try again in a moment.';

/** The other codes need no advice beyond their title. @type {Partial<Record<Rest.ProblemCode, string>>} */
const advice = {
  blob_busy: 'Wait for its transfer to end, or cancel the transfer.',
  blob_damaged: checkDisk,
  blob_partial: 'Fetch it again under Transfers.',
  blob_tagged: 'Remove the files, tags, folders or keys that refer to it first.',
  config_unavailable: checkSources,
  config_unreplicated: 'No other node has its content yet. Keep this node running until one does.',
  database_damaged: checkDisk,
  doc_clock: 'Run “firn doctor” to check the clocks.',
  doc_not_shareable: 'Create a new document and share that one, or form a cluster with the other node.',
  doc_read_only: 'Join it again with a write ticket.',
  doc_sync_refused: 'Share the document on one node and join it on the other, or form a cluster.',
  doc_value_missing: checkSources,
  fetch_failed: checkSources,
  fetch_timeout: checkSources,
  file_clock: 'Run “firn doctor” to check the clocks.',
  file_unavailable: checkSources,
  folder_conflict: 'Choose another name, or replace or delete the complete folder.',
  host_not_allowed: 'With ssh -L, use the node’s own port number at both ends. Otherwise add the name, even localhost, to http.allowed_hosts, and restart the node.',
  internal: 'Search the node’s log for the request id under Details.',
  invalid_address: 'Use the form id@ip:port.',
  kv_no_majority: 'Nothing was changed. Start the offline nodes.',
  last_replica: 'Delete the image instead.',
  list_unavailable: 'Start the offline members.',
  login_ends_here: 'Run “sudo firn dashboard” on this node and open the link.',
  no_cluster: 'Run “firn cluster new” to create one.',
  no_space: 'Delete files, raise store.quota if it is the limit, or free space on the node’s disk.',
  node_unreachable: checkNode,
  only_here: 'Open the dashboard of that node directly.',
  origin_not_allowed: 'Add the origin to the setting http.allowed_origins.',
  p2p_disabled: 'Set p2p.enabled=true and restart the node.',
  p2p_stopped: 'Start it under “This node”.',
  peer_banned: 'Unban it under Nodes.',
  peer_denied: shareOrJoin,
  peer_timeout: checkNode,
  peer_unreachable: checkNode,
  rollout_failed: 'Read the reason of each target.',
  rollout_not_found: 'It may have been removed.',
  route_not_found: 'The node may run an older version.',
  scope_missing: 'Ask an admin.',
  storage_failed: checkDisk,
  timeout: retry,
  too_busy: retry,
};

// The node's messages give a size as "N bytes", as "N of M bytes", or as a bare number after these words.
const byteCounts = /(?<=^|[ (])(\d{4,})(?: bytes\b|(?= of \d+ bytes))|(?<=(?:space is only|(?:_bytes|_size|Length), which is|(?:_bytes|this path) is) )(\d+)\b(?! ?[KMGT]?i?B| bytes)/g;

/**
 * A message of the node, with the dashboard's units. Scripts read those messages, so the node keeps their exact numbers.
 * @type {(text: string) => string}
 */
export const withUnits = (text) => text
  .replace(byteCounts, (_, counted, bare) => trimmed(size(Number(counted ?? bare))))
  .replace(/(?<=(?:for|after|in|within|by) )(\d+) (ms|s|seconds)\b/g, (_, n, unit) => exactDuration(n * (unit === 'ms' ? 1 : 1000)))
  .replace(/(?<=[ (]\d+)[KMGT]iB(?=\.?(?:$|[ ),;]))/g, ' $&');

/** Codes whose title alone is too general: the user needs `detail` to correct the input. */
const needsDetail = /^(invalid_request|too_large|no_space|(image|cluster|rollout|doc_sync|setting)_refused|cluster_(majority|not_drained)|p2p_cannot_start|unsafe_entries|folder_conflict)$/;

/**
 * `message` states what failed, `hint` what to do, and `details` is the technical cause.
 * @type {(problem: Partial<Rest.Problem>) => { message: string, hint: string, details: string }}
 */
export function describeProblem({ code, title, detail = '', request_id: id }) {
  if (!code || !title) return { message: detail, hint: '', details: '' };
  const isInline = detail && needsDetail.test(code);
  const readable = code === 'invalid_request' ? detail : withUnits(detail); // that one quotes the input, or an exact limit
  return {
    message: (isInline ? `${title}: ${readable}` : title).replace(/[.?]?$/, (end) => end || '.'),
    hint: advice[code] ?? '',
    details: [(!isInline || readable !== detail) && detail, `(${code}, request ${id})`].filter(Boolean).join(' '),
  };
}

/**
 * For a list that was changed with a stale version, and has been loaded again. The earlier change can be
 * the user's own, whose response was lost.
 */
export const changedMeanwhile = 'It has changed in the meantime. The current version is now shown.';

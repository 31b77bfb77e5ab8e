// The formatters for EVENT_TYPES of p2p/base/event_types.h, and for `reset`.
import { percent, shortHash, size, visible } from './format.js';
import { holdOf, taskArea, titleOf } from './names.js';
import { newsOf, rolloutName } from './rollouts.js';
import { reasonOf } from './failures.js';

/** @typedef {(d: any, peerName: (id: string) => string) => string} Formatter */

/** @type {(d: any) => string} `d` is the data of an event, which is any JSON */
const hashOf = (d) => (d.hash ? titleOf(d) : '');
/** @type {Formatter} */
const peerOf = (d, peerName) => visible(d.name) || (d.id ? peerName(d.id) : '');

/** @type {Record<string, string>} */
const docNews = { neighbor_up: 'node connected', neighbor_down: 'node disconnected' };

/**
 * One line for each type of event. The technical cause is in the JSON behind the line.
 * @type {Record<string, Formatter>}
 */
export const eventTexts = {
  blob_added: (d) => `${hashOf(d)} added, ${size(d.file?.size ?? d.size)}`,
  blob_removed: (d) => `${hashOf(d)} removed`,
  blob_state: (d) => `${hashOf(d)} is ${d.state}`,
  file: (d, peerName) => (d.name === null ? 'many files have changed'
    : `${d.name} ${d.deleted ? 'deleted' : 'written'} by ${d.writer_name || peerName(d.writer)}${d.deleted ? '' : `, ${size(d.size)}`}`),
  transfer: (d) => `${hashOf(d)} ${d.state}` +
    (d.size ? `, ${percent(d.bytes_done, d.size)}%` : '') +
    (d.error ? `: ${reasonOf(d)}` : ''),
  tag({ name, hash }) {
    const hold = holdOf(name);
    return hold ? `${hold.reason} is ${hash ? 'kept' : 'no longer kept'}`
      : `${name} ${hash ? `points to ${shortHash(hash)}` : 'removed'}`;
  },
  peer: (d, peerName) => `${peerOf(d, peerName)}: ${d.news === 'state' ? d.state : d.news}`,
  discovery: (d) => `${d.source}: ${d.state}` + (d.error ? `, ${d.error}` : ''),
  p2p: (d) => `p2p: ${d.state}` + (d.error ? `, ${d.error}` : ''),
  doc: (d, peerName) => `${peerOf(d, peerName)}: ${docNews[d.news] ?? d.news.replace('_', ' ')}` +
    (d.peer ? `, ${peerName(d.peer)}` : '') +
    (d.error ? `: ${d.error}` : ''),
  access: (d, peerName) => `${peerName(d.peer)} may not read ` +
    `the ${d.kind} ${shortHash(d.id)}`,
  task_error: (d) => `A task for ${taskArea(d.task)} failed`,
  image: (d) => `${d.name}:${d.version} ${d.news}`,
  channel: (d) => `${d.name}:${d.channel} ${d.version ? `points to ${d.version}` : 'deleted'}`,
  replicas: (d) => `${d.name}:${d.version} has ${d.online} of ${d.wanted} replicas`,
  member: (d, peerName) => `${peerOf(d, peerName)}: ${d.news}`,
  labels: (d, peerName) => `${peerOf(d, peerName)}: ${Object.entries(d.labels).map((it) => it.join('=')).join(', ') || 'no labels'}`,
  drain: (d, peerName) => `${peerOf(d, peerName)}: drain ${d.news}`,
  config: (d, peerName) => (d.news === 'deleted' ? `${d.name} deleted`
    : `${d.name}: revision ${d.revision} ${d.news}${d.node ? ` on ${d.node_name || peerName(d.node)}` : ''}`),
  service: (d, peerName) => `${d.name} ${d.news} on ${d.node_name || peerName(d.node)}`,
  refusal: (d) => `${[d.name, d.version ?? d.channel].filter(Boolean).join(':')} refused: ${d.reason}`,
  rollout: (d) => `${rolloutName(d)} ${newsOf(d)}: ${d.text}`,
  request_failed: (d) => `The request ${d.request_id}${d.route ? `, ${d.method} ${d.route},` : ''} failed with status ${d.status}`,
  reset: (d) => `events were lost${d.reason ? `: ${d.reason}` : ''}`,
};

export const eventTypes = Object.keys(eventTexts);

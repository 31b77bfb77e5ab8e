// Serves the dashboard in web/dist with the responses of a node: live, recorded earlier, or
// multiplied so that a small cluster looks like a large one.

import { createHash } from 'node:crypto';
import { request } from 'node:http';

import { fakeNode, problem } from './fake_node.mjs';

const sites = ['berlin', 'lisbon', 'oslo', 'paris', 'vienna'];
const ID = /[0-9a-f]{64}/;

/** The copies that turn the `members` of a cluster into `count` nodes. Few copies are offline. */
export function copiesOf(members, count) {
  const online = members.filter((it) => it.connected && it.role === 'member');
  const offline = members.find((it) => !it.connected);
  return Array.from({ length: count - members.length }, (_, i) => {
    const site = sites[i % sites.length];
    const name = `${site}-${String(1 + Math.floor(i / sites.length)).padStart(2, '0')}`;
    const of = (i % 40 === 39 && offline) || online[i % online.length];
    return { of: of.id, id: createHash('sha256').update(name).digest('hex'), name, site };
  });
}

/** In each list, adds an entry for every copy whose original has one. */
function multiplied(value, copies) {
  if (Array.isArray(value))
    return [...value.map((it) => multiplied(it, copies)), ...copies.flatMap(({ of, id, name, site }) =>
      value.filter((it) => [it?.id, it?.node, it?.to].includes(of)).slice(0, 3).map((it) => ({
        ...JSON.parse(JSON.stringify(it).replaceAll(of, id)),
        ...('node_name' in it ? { node_name: name } : 'name' in it && { name }),
        ...(it.site && { site }), ...(it.labels && { labels: { ...it.labels, site } }),
      })))];
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([key, it]) => [key, multiplied(it, copies)]));
}

/** Multiplies the lists in the text of a response, and makes its totals agree with them. */
function enlarged(text, isJson, { members, responses, copies }) {
  const copiesAmong = (ids) => copies.filter((it) => ids.includes(it.of)).length;
  const connected = members.filter((it) => it.connected).map((it) => it.id);
  const all = members.length + copies.length;
  /** The counts of a version that all nodes should have. Without a placement, its rollout has ended. */
  const replicasOf = (name, version) => {
    const body = responses[`GET /api/v1/images/${name}/${version}/placement`]?.body;
    const items = body ? JSON.parse(body).items.filter((it) => it.connected) : connected.map((node) => ({ node }));
    const [fetching, online] = [true, false].map((isWanted) => {
      const ids = items.filter((it) => (it.state === 'wanted') === isWanted).map((it) => it.node);
      return ids.length + copiesAmong(ids);
    });
    return { wanted: all, online, fetching };
  };
  const sum = (peers, field) => peers.reduce((total, it) => total + it[field], 0);
  const recount = (_, it) => {
    if (it?.replicas?.wanted === members.length) Object.assign(it.replicas, replicasOf(it.name, it.version));
    if (it?.wanted === members.length && it.items)
      Object.assign(it, { wanted: all, online: it.items.filter((n) => n.connected && n.state !== 'wanted').length });
    // Only a file that every node holds is also on the copies.
    if (Array.isArray(it?.holders) && !connected.every((id) => it.holders.some((holder) => holder.id === id)))
      it.holders = it.holders.filter(({ id }) => connected.includes(id));
    if (it?.peers?.known)
      it.peers = { known: all - 1, connected: it.peers.connected + copiesAmong(connected) };
    if (it?.totals && Array.isArray(it.peers)) {
      it.totals = { in: sum(it.peers, 'in'), out: sum(it.peers, 'out') };
      it.rates = { in_bps: sum(it.peers, 'in_bps'), out_bps: sum(it.peers, 'out_bps') };
    }
    return it;
  };
  return (isJson ? JSON.stringify(multiplied(JSON.parse(text), copies), recount) : text)
    .replace(new RegExp(`([\\w.]+):([\\w.]+) has \\d+ of ${members.length} replicas`, 'g'),
      (_, name, version) => `${name}:${version} has ${replicasOf(name, version).online} of ${all} replicas`);
}

/** Moves all times forward, so that a recorded response is as recent as it was. */
const aged = (text, ms) => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g,
  (time) => new Date(Date.parse(time) + ms).toISOString());

function play(response, { status, headers, body, at, isOpen }, source) {
  let text = aged(body, Date.now() - at);
  if (source.copies.length && !isOpen)
    text = enlarged(text, headers['content-type']?.startsWith('application/json'), source);
  response.writeHead(status, headers);
  response[isOpen ? 'write' : 'end'](text);
}

/** Forwards a request to the node. Calls `done` with the response, or with a stream's start. */
function forward(from, url, token, done) {
  const headers = { ...from.headers, host: url.host, 'accept-encoding': 'identity',
    ...(token && { authorization: `Bearer ${token}` }) };
  delete headers.origin;
  from.pipe(request(url, { method: from.method, headers }, async (answer) => {
    const isOpen = answer.headers['content-type']?.startsWith('text/event-stream');
    const chunks = isOpen ? answer.destroy() && [Buffer.from(':\n\n')]
      : await answer.toArray().catch(() => null);
    const kept = Object.entries(answer.headers).filter(([name]) => /^(content-(type|range)|etag)$/.test(name));
    if (chunks)
      done({ status: answer.statusCode, headers: Object.fromEntries(kept),
        body: Buffer.concat(chunks).toString(), at: Date.now(), isOpen });
  }).on('error', () => {})); // the node stops while the page still polls
}

/**
 * With a `node`, records its responses in `responses`; without one, plays them back. Event streams
 * stay open and silent. With `copies`, the node gets each request only once,
 * because the activity of the cluster ends after a while. Returns the server, as fakeNode() does.
 */
export function serveRecording(scope, { node, token, members, responses, copies = [] }) {
  const source = { members, responses, copies };
  return fakeNode(scope, {
    other(from, response, url) {
      if (url.pathname === '/livez') return null; // the page checks a silent event stream, and fakeNode() responds
      // A request about a copy goes to its original.
      const path = from.url.replace(/(?<=\/(?:nodes|peers|members)\/)[^/?]+/, (name) =>
        copies.find((it) => it.id === name || it.name === name)?.of ?? name);
      const key = `${from.method} ${path}`;
      if (node && !(copies.length && responses[key])) {
        forward(from, new URL(node.url(path)), token, (it) => {
          responses[key] = it;
          play(response, it, source);
        });
        return undefined;
      }
      if (!responses[key] && Number(url.searchParams.get('wait'))) return undefined; // a long poll
      const shape = (text) => text.replace(ID, '').split('?')[0] + /[?&]wait=/.test(text); // a poll is no stream
      const found = responses[key] ??
        responses[Object.keys(responses).find((it) => shape(it) === shape(key))];
      return found ? play(response, found, source) : problem(404, 'not_recorded', key);
    },
  });
}

// The server and the client of the npm package `pkarr`, with a Map in place of the DHT, and a DNS
// server for the stored records. See child.mjs.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';

import { dns, Pkarr, z32 } from 'pkarr';

import Server from '../node_modules/pkarr/lib/relay.js';
import { serve } from './child.mjs';

const NO_SUCH_NAME = 3;

const items = new Map();
const dht = {
  put: (item) => items.set(z32.encode(item.k), item),
  get: (key) => items.get(z32.encode(key)),
};
let url;

/** Respond to a query for _iroh.KEY.DOMAIN. */
function answer(query) {
  const { id, questions } = dns.decode(query);
  const [{ name }] = questions;
  const item = items.get(name.toLowerCase().split('.')[1]);
  const answers = item ? dns.decode(item.v).answers.map((record) => ({ ...record, name })) : [];
  const flags = dns.RECURSION_AVAILABLE | (item ? 0 : NO_SUCH_NAME);
  return dns.encode({ id, type: 'response', flags, questions, answers });
}

serve({
  async start({ host }) {
    const socket = createSocket('udp4', (query, from) => socket.send(answer(query), from.port, from.address));
    await once(socket.bind(0, host), 'listening');
    url = `http://${host}:${(await Server.start({ dht })).port}`;
    return { url, dns: `${host}:${socket.address().port}` };
  },

  /** The verified TXT records of a node, or undefined. */
  async records({ id }) {
    const key = Buffer.from(id, 'hex');
    return dht.get(key) && (await Pkarr.relayGet(url, key)).resourceRecords('_iroh').map((r) => String(r.data));
  },
});

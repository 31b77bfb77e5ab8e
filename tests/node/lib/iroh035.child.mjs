// A stock iroh 0.35 node in a process of its own. See iroh.mjs.

import { setTimeout as delay } from 'node:timers/promises';

import iroh from 'iroh035/index.js';

import { serve } from './child.mjs';
import { docOps } from './iroh035_docs.mjs';

const { BlobTicket, Collection, Hash, Iroh, PublicKey, SetTagOption } = iroh;

let node;
const topics = new Map(); // id to { sender, neighbors, messages }

const hex = (hash) => Hash.fromString(hash).toString('hex');

/** iroh tells the end of a job by a callback, and failure by either way. */
function job(start) {
  return new Promise((resolve, reject) => {
    start((error, progress) => {
      if (error) reject(error);
      else if (progress.allDone) resolve(progress.allDone);
    }).catch(reject);
  });
}

serve({
  ...docOps(() => node, job),

  async start({ dir, docs, host = '127.0.0.1' }) {
    const options = {
      enableDocs: docs,
      nodeDiscovery: 'None',
      ipv4Addr: `${host}:0`,
      ipv6Addr: '[::1]:0',
    };
    node = await (dir ? Iroh.persistent(dir, options) : Iroh.memory(options));
    const { nodeId, addresses } = await node.net.nodeAddr();
    return { id: nodeId, addresses };
  },

  async addFile({ path }) {
    const done = await job((cb) =>
      node.blobs.addFromPath(path, false, SetTagOption.auto(),
        { wrap: false }, cb));
    return hex(done.hash);
  },

  /** `files`: [{ name, path }] */
  async addCollection({ files }) {
    const collection = new Collection();
    for (const { name, path } of files) {
      const done = await job((cb) =>
        node.blobs.addFromPath(path, false, SetTagOption.auto(),
          { wrap: false }, cb));
      collection.push(name, done.hash);
    }
    const made = await node.blobs.createCollection(collection,
      SetTagOption.auto(), []);
    return hex(made.hash);
  },

  async ticket({ hash, sequence }) {
    const format = sequence ? 'HashSeq' : 'Raw';
    return (await node.blobs.share(hash, format, 'Addresses')).toString();
  },

  /** Seconds from the call until iroh says that all is stored. */
  async download({ ticket }) {
    const t = BlobTicket.fromString(ticket);
    const start = performance.now();
    await job((cb) =>
      node.blobs.download(t.hash, t.asDownloadOptions(), cb));
    return (performance.now() - start) / 1000;
  },

  async downloadFor({ ticket, seconds }) {
    const t = BlobTicket.fromString(ticket);
    let bytes = 0n;
    const all = new Promise((resolve, reject) => {
      node.blobs.download(t.hash, t.asDownloadOptions(), (error, event) => {
        if (error) reject(error);
        if (event?.progress) bytes = event.progress.offset;
        if (event?.allDone) resolve();
      }).catch(reject);
    });
    await Promise.race([all, delay(seconds * 1000)]);
    return Number(bytes);
  },

  async status({ hash }) {
    return node.blobs.status(hash);
  },

  async exportBlob({ hash, path }) {
    await node.blobs.export(hash, path, 'Blob', 'Copy');
  },

  async exportCollection({ hash, path }) {
    await node.blobs.export(hash, path, 'Collection', 'Copy');
  },

  async knows({ id }) {
    return await node.net.remoteInfo(PublicKey.fromString(id)) !== null;
  },

  /** `peers`: [{ id, addresses }] */
  async join({ topic, peers }) {
    const t = { neighbors: new Set(), messages: [] };
    topics.set(topic, t);
    for (const { id, addresses } of peers) {
      await node.net.addNodeAddr({ nodeId: id, addresses });
    }
    t.sender = await node.gossip.subscribe([...Buffer.from(topic, 'hex')],
      peers.map(({ id }) => id), (error, event) => {
        if (error) return;
        for (const id of event.joined ?? []) t.neighbors.add(id);
        if (event.neighborUp) t.neighbors.add(event.neighborUp);
        if (event.neighborDown) t.neighbors.delete(event.neighborDown);
        if (event.received) {
          t.messages.push(Buffer.from(event.received.content).toString());
        }
      });
  },

  async say({ topic, text, near }) {
    const { sender } = topics.get(topic);
    const bytes = [...Buffer.from(text)];
    await (near ? sender.broadcastNeighbors(bytes) : sender.broadcast(bytes));
  },

  async heard({ topic }) {
    const { neighbors, messages } = topics.get(topic);
    return { neighbors: [...neighbors], messages };
  },

  async stop() {
    await node.node.shutdown();
  },
});

// Documents of a stock iroh 0.35 node: what its child process can be asked.
// See IrohDoc in docs.mjs.

import iroh from 'iroh035/index.js';

const { AuthorId, BlobDownloadOptions, DocTicket, Hash, Query, SetTagOption } = iroh;

const list = (bytes) => Array.from(bytes);

/** Microseconds since 1970, as Firn writes a time. */
function timeText(us) {
  const ms = new Date(Number(us / 1000n)).toISOString().slice(0, -1);
  return `${ms}${String(us % 1000n).padStart(3, '0')}Z`;
}

function entryOf({ author, key, hash, len, timestamp }) {
  return {
    key: Buffer.from(key),
    author,
    hash: Hash.fromString(hash).toString('hex'),
    size: Number(len),
    timestamp: timeText(timestamp),
  };
}

const benchKey = (i) =>
  `config/node${i % 1000}/setting-${String(i).padStart(8, '0')}`;

/** `node` gives the running node. */
export function docOps(node, job) {
  const open = new Map();

  function keep(doc) {
    open.set(doc.id(), doc);
    return doc.id();
  }

  return {
    async author() {
      return String(await node().authors.default());
    },

    async docCreate() {
      return keep(await node().docs.create());
    },

    async docJoin({ ticket }) {
      return keep(await node().docs.join(DocTicket.fromString(ticket)));
    },

    async docShare({ id, mode }) {
      return String(await open.get(id).share(mode, 'Addresses'));
    },

    /** `pairs`: [[key, value], ...], one after the other. */
    async docPut({ id, pairs }) {
      const author = await node().authors.default();
      for (const [key, value] of pairs) {
        await open.get(id).setBytes(author, list(key), list(value));
      }
    },

    /** Keys and values of the benchmark, so many calls at once; `value`: the
     * same for all. */
    async docFill({ id, count, atOnce, value }) {
      const author = await node().authors.default();
      const doc = open.get(id);
      let next = 0;
      const worker = async () => {
        for (let i = next++; i < count; i = next++) {
          await doc.setBytes(author, list(Buffer.from(benchKey(i))),
            list(Buffer.from(value ?? `value ${i} `.padEnd(100, '.'))));
        }
      };
      await Promise.all(Array.from({ length: atOnce }, worker));
    },

    /** Until the last of them is there: a sync brings them in order. */
    async docFilled({ id, count }) {
      const last = Array.from({ length: count }, (_, i) => i)
        .reduce((a, b) => (benchKey(a) > benchKey(b) ? a : b));
      const query = Query.singleLatestPerKeyExact(
        list(Buffer.from(benchKey(last))));
      while (!await open.get(id).getOne(query)) {
        await new Promise((resolve) => { setTimeout(resolve, 20); });
      }
    },

    async docDelete({ id, prefix }) {
      const author = await node().authors.default();
      return Number(await open.get(id).delete(author, list(prefix)));
    },

    /** All of all authors, but for tombstones. */
    async docEntries({ id }) {
      return (await open.get(id).getMany(Query.all())).map(entryOf);
    },

    /** Of one author: the empty ones too, which `docEntries` leaves out. */
    async docExact({ id, author, key }) {
      const entry = await open.get(id)
        .getExact(AuthorId.fromString(author), list(key), true);
      return entry && entryOf(entry);
    },

    /** The newest value of a key; undefined: it has none, or not yet. A missing value is
     * downloaded from `provider`, if that is given. */
    async docGet({ id, key, provider }) {
      const entry = await open.get(id)
        .getOne(Query.singleLatestPerKeyExact(list(key)));
      if (entry && provider && !await node().blobs.has(entry.hash)) {
        const options = new BlobDownloadOptions('Raw', [provider], SetTagOption.auto());
        await job((done) => node().blobs.download(entry.hash, options, done));
      }
      if (!entry || !await node().blobs.has(entry.hash)) return undefined;
      return Buffer.from(await node().blobs.readToBytes(entry.hash));
    },

    async docLeave({ id }) {
      await open.get(id).leave();
    },

    /** `peers`: [{ id, addresses }] */
    async docSync({ id, peers }) {
      await open.get(id).startSync(peers.map((p) =>
        ({ nodeId: p.id, addresses: p.addresses })));
    },
  };
}

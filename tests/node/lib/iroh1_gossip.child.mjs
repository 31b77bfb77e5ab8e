// A peer that speaks `/iroh-gossip/1` by hand over a stock iroh 1.x endpoint.
// Messages are hex, without topic and length. See iroh.mjs.

import { serve } from './child.mjs';

const ALPN = [...Buffer.from('/iroh-gossip/1')];

let iroh;
let endpoint;
let conn; // the latest
const sending = new Map(); // topic to its stream
const seen = []; // { topic, message } in order; message null: the end

async function accept() {
  for (;;) {
    const incoming = await endpoint.acceptNext();
    if (!incoming) return;
    (async () => meet(await (await incoming.accept()).connect()))()
      .catch(() => {}); // it was refused, or has closed
  }
}

function meet(next) {
  conn = next;
  sending.clear();
  listen(next).catch(() => {}); // until it is closed
}

async function listen(to) {
  for (;;) read(await to.acceptUni()).catch(() => {});
}

async function readFrame(stream) {
  const first = Buffer.from(await stream.read(1));
  if (first.length === 0) return null;
  const head = Buffer.concat([first, Buffer.from(await stream.readExact(3))]);
  return Buffer.from(await stream.readExact(head.readUInt32BE()));
}

/** The first frame is the topic. */
async function read(stream) {
  const topic = (await readFrame(stream)).toString('hex');
  for (;;) {
    const frame = await readFrame(stream).catch(() => null);
    seen.push({ topic, message: frame && frame.toString('hex') });
    if (!frame) return;
  }
}

async function write(stream, bytes) {
  const head = Buffer.alloc(4);
  head.writeUInt32BE(bytes.length);
  await stream.writeAll([...head, ...bytes]);
}

serve({
  async start({ name }) {
    iroh = (await import(`${name}/index.js`)).default;
    const builder = iroh.Endpoint.builder();
    builder.applyMinimal();
    builder.relayMode(iroh.RelayMode.disabled());
    builder.bindAddr('127.0.0.1:0');
    builder.alpns([ALPN]);
    endpoint = await builder.bind();
    accept().catch(() => {});
    const addresses = endpoint.boundSockets()
      .filter((a) => a.startsWith('127.'));
    return { id: endpoint.id().toString(), addresses };
  },

  async dial({ id, addresses }) {
    meet(await endpoint.connect(
      new iroh.EndpointAddr(iroh.EndpointId.fromString(id), undefined, addresses), ALPN));
  },

  async send({ topic, message }) {
    if (!sending.has(topic)) {
      sending.set(topic, await conn.openUni());
      await write(sending.get(topic), Buffer.from(topic, 'hex'));
    }
    await write(sending.get(topic), Buffer.from(message, 'hex'));
  },

  /** No more about this topic. */
  async finish({ topic }) {
    await sending.get(topic).finish();
    sending.delete(topic);
  },

  async seen() {
    return seen;
  },
});

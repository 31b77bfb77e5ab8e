// A stock iroh 1.x endpoint that shares and downloads files. QUIC, TLS, the relay client and the
// decoder of addresses are stock code; the npm package has no blobs or documents, so their messages
// are written here. The endpoint has no discovery, and only the given relay. See iroh.mjs.

import fs from 'node:fs';
import path from 'node:path';

import iroh from 'iroh14/index.js';

import { serve } from './child.mjs';
import {
  base32, bigEndian, cat, decodeBlob, encodeRanges, hex, readBlobTicket, Reader, sized, tree, unbase32, unhex,
  varint, verify, writeBlobTicket,
} from './iroh_wire.mjs';

const { Endpoint, EndpointAddr, EndpointId, EndpointTicket, RelayMap, RelayMode } = iroh;

const list = (bytes) => Array.from(Buffer.from(bytes));
const BLOBS = list('/iroh-bytes/4');
const SYNC = list('/iroh-sync/1');

let endpoint;
let self;

// ---- blobs

const blobs = new Map();
const children = (data) => hex(data).match(/.{64}/g) ?? [];

function add(data) {
  const root = tree(data);
  blobs.set(hex(root.hash), root);
  return root.hash;
}

async function provide({ send, recv }) {
  const r = new Reader(await recv.readToEnd(1 << 20)), kind = r.uint(1);
  if (kind !== 0 && kind !== 9) return send.reset(1n);
  const hashes = kind === 9 ? r.list(() => hex(r.take(32))) : [hex(r.take(32))];
  let position = 0;
  const specs = r.list(() => {
    position += r.varint();
    return { from: position, widths: r.list(() => r.varint()) };
  });
  if (kind === 0 && (position > 1 || specs.at(-1).widths.length)) hashes.push(...children(blobs.get(hashes[0])?.data ?? []));
  for (const [i, hash] of hashes.entries()) {
    const widths = specs.findLast((s) => s.from <= i)?.widths;
    if (!widths?.length) continue;
    if (!blobs.has(hash)) return send.reset(3n);
    const bytes = encodeRanges(blobs.get(hash), widths);
    for (let at = 0; at < bytes.length; at += 65536) await send.writeAll(list(bytes.subarray(at, at + 65536)));
  }
  return send.finish();
}

async function request(conn, hash, ranges) {
  const { send, recv } = await conn.openBi(), parts = [];
  await send.writeAll(list(unhex(`00${hash}${ranges}`)));
  await send.finish();
  for (let part; (part = await recv.read(65536)).length;) parts.push(Buffer.from(part));
  return new Reader(Buffer.concat(parts));
}

/** As sendme does: first the hash sequence with the last chunk of each child, then everything. */
async function getCollection(conn, hash, out) {
  const sizes = await request(conn, hash, `020001000101${'ff'.repeat(9)}01`), sequence = decodeBlob(sizes, hash).length;
  if (sequence % 32) throw new Error('the ticket does not name a hash sequence');
  const r = await request(conn, hash, '01000100');
  const all = children(decodeBlob(r, hash)).map((child) => decodeBlob(r, child));
  if (!cat(...all.map((data) => encodeRanges(tree(data), [2 ** 64]))).equals(sizes.take(sizes.left))) throw new Error('wrong last chunks');
  const meta = new Reader(all[0]);
  if (String(meta.take(13)) !== 'CollectionV0.') throw new Error('not a collection');
  const names = meta.list(() => String(meta.sized()));
  if (names.length !== all.length - 1) throw new Error('the numbers of names and files differ');
  for (const [i, name] of names.entries()) {
    fs.mkdirSync(path.dirname(path.join(out, name)), { recursive: true });
    fs.writeFileSync(path.join(out, name), all[i + 1]);
  }
}

async function answer(incoming) {
  const conn = await (await incoming.accept()).connect();
  for (;;) provide(await conn.acceptBi()).catch(() => {}); // the peer has cancelled the request
}

async function accept() {
  for (let incoming; (incoming = await endpoint.acceptNext());) {
    answer(incoming).catch(() => {}); // the handshake has failed, or the peer has closed
  }
}

// ---- documents

const writeFrame = (stream, bytes) => stream.writeAll(list(cat(bigEndian(bytes.length, 4), bytes)));
const readFrame = async (stream) =>
  new Reader(await stream.readExact(Buffer.from(await stream.readExact(4)).readUInt32BE()));

/** Verify an entry, and return its key. */
function readEntry(r) {
  const [byAuthor, byDoc, name] = [r.take(64), r.take(64), r.sized()];
  const signed = cat(name, bigEndian(r.varint(), 8), r.take(32), bigEndian(r.varint(), 8));
  if (!verify(name.subarray(32, 64), signed, byAuthor) || !verify(name.subarray(0, 32), signed, byDoc)) {
    throw new Error('wrong signature');
  }
  r.take(1); // the status of the content
  return String(name.subarray(64));
}

serve({
  async start({ relay, token }) {
    const builder = Endpoint.builder();
    const relays = RelayMap.empty();
    builder.applyMinimal();
    if (relay) relays.insert({ url: relay, authToken: token });
    builder.relayMode(relay ? RelayMode.custom(relays) : RelayMode.disabled());
    builder.alpns([BLOBS]);
    endpoint = await builder.bind();
    if (relay) await endpoint.online();
    accept();
    self = { id: endpoint.id().toString(), relay, addresses: endpoint.addr().directAddresses() };
    return self;
  },

  share({ files, override }) {
    const names = cat('CollectionV0.', varint(files.length), ...files.map((file) => sized(path.basename(file))));
    const hash = add(cat(add(names), ...files.map((file) => add(fs.readFileSync(file)))));
    return writeBlobTicket({ ...self, ...override, format: 1, hash: hex(hash) });
  },

  async get({ ticket, out, override }) {
    const t = { ...readBlobTicket(ticket), ...override };
    const conn = await endpoint.connect(new EndpointAddr(EndpointId.fromString(t.id), t.relay, t.addresses), BLOBS);
    if (t.format) await getCollection(conn, t.hash, out);
    else fs.writeFileSync(out, decodeBlob(await request(conn, t.hash, '020001000100'), t.hash));
    const isRelayed = conn.paths().find((p) => p.isSelected)?.isRelay;
    conn.close(0n, []);
    return { isRelayed };
  },

  async documentKeys({ ticket }) {
    const bytes = unbase32(ticket.slice('doc'.length));
    const id = bytes.subarray(2, 34);
    const address = EndpointTicket.fromString(`endpoint${base32(cat([0], bytes.subarray(35)))}`).endpointAddr();
    if (address.directAddresses().length === 0) throw new Error('the ticket yields no address');
    const { send, recv } = await (await endpoint.connect(address, SYNC)).openBi();
    const bound = sized(cat(id, Buffer.alloc(32)));
    await writeFrame(send, cat([0], id, [1, 0], bound, bound, tree(cat()).hash)); // an empty replica
    const r = await readFrame(recv);
    await send.finish();
    if (hex(r.take(3)) !== '010101') throw new Error(`unexpected response ${hex(r.bytes)}`);
    r.sized(); // the bounds of the range
    r.sized();
    return r.list(() => readEntry(r));
  },
});

// Documents: writing, and the first sync into an empty node; Firn beside stock
// iroh 0.35, both with their stores on disk.
//
// Writing: 100-byte values under keys of their own, by one POST of lines to
// Firn, and by setBytes() in iroh, 32 calls at once. iroh says that a value is
// set before it is on disk; Firn never does.
//
// First sync: the receiver joins by ticket, as a reader and as a writer; time runs
// until it has all entries.
// They all have the same value, so that contents do not count.

import { Agent, request } from 'node:http';
import { once } from 'node:events';

import { FirnDoc, IrohDoc } from '../node/lib/docs.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { Iroh035 } from '../node/lib/iroh.mjs';
import { measure } from '../node/lib/proc.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { inTurn, median, MiB, note, reportFigure, spread, table } from './runs.mjs';
import { LONG_MS } from './transfer.mjs';

const WRITES = 20_000;
const SINGLE = 1_000;
const ENTRIES = 100_000;
const AT_ONCE = 32;
const LINES = 20_000; // in one POST

const keyOf = (i) => `config/node${i % 1000}/setting-${String(i).padStart(8, '0')}`;
const valueOf = (i) => `value ${i} `.padEnd(100, '.');

function body(begin, end, value) {
  const lines = [];
  for (let i = begin; i < end; i++) {
    lines.push(JSON.stringify({ key: keyOf(i), value: value(i) }));
  }
  return lines.join('\n');
}

async function post(node, doc, lines) {
  const answer = await fetch(node.url(`/api/v1/docs/${doc.name}/entries`),
    { method: 'POST', body: lines, signal: AbortSignal.timeout(LONG_MS) });
  const text = await answer.text();
  if (answer.status !== 200) throw new Error(`${answer.status} ${text}`);
}

/** Entries with one and the same value. */
export async function fillFirn(node, doc, count) {
  for (let i = 0; i < count; i += LINES) {
    await post(node, doc, body(i, Math.min(count, i + LINES), () => 'the same'));
  }
}

async function timed(pid, fn) {
  const m = await measure([pid], fn);
  return { seconds: m.seconds, ...m.each[0] };
}

// ---- writing ---------------------------------------------------------------

function firnWrites() {
  const lines = body(0, WRITES, valueOf);
  return () => scoped(async (scope) => {
    const node = await Firnd.start(scope);
    const doc = await FirnDoc.create(node, 'bench');
    return timed(node.pid, () => post(node, doc, lines));
  });
}

function irohWrites(atOnce, count) {
  return () => scoped(async (scope) => {
    const node = await Iroh035.start(scope, { persistent: true, docs: true });
    const doc = await IrohDoc.create(node);
    return timed(node.pid, () => doc.fill(count, atOnce));
  });
}

/** One PUT after the other on each of so many kept connections. */
function singlePuts(clients, count) {
  return () => scoped(async (scope) => {
    const node = await Firnd.start(scope);
    await FirnDoc.create(node, 'bench');
    const agent = new Agent({ keepAlive: true, maxSockets: clients });
    let next = 0;
    const client = async () => {
      for (let i = next++; i < count; i = next++) {
        const req = request(node.url(`/api/v1/docs/bench/entries/${keyOf(i)}`),
          { method: 'PUT', agent });
        req.end(valueOf(i));
        const [res] = await once(req, 'response');
        res.resume();
        await once(res, 'end');
        if (res.statusCode !== 201) throw new Error(`PUT: ${res.statusCode}`);
      }
    };
    const result = await timed(node.pid,
      () => Promise.all(Array.from({ length: clients }, client)));
    agent.destroy();
    return result;
  });
}

export async function compareWrites(pairs) {
  const r = await inTurn(pairs, {
    'docs: firn, lines': firnWrites(),
    'docs: iroh, 32 at once': irohWrites(AT_ONCE, WRITES),
    'docs: firn, PUT by one client': singlePuts(1, SINGLE),
    'docs: firn, PUT by 32 clients': singlePuts(AT_ONCE, SINGLE * 5),
    'docs: iroh, one at a time': irohWrites(1, SINGLE),
  });
  const runs = Object.values(r);
  const [firnBatched, irohBatched, firnSingle, , irohSingle] = runs;
  reportFigure('batched', [firnBatched, irohBatched], (run) => 1e6 * run.seconds / WRITES);
  reportFigure('single', [firnSingle, irohSingle], (run) => 1e6 * run.seconds / SINGLE);
  const counts = [WRITES, WRITES, SINGLE, SINGLE * 5, SINGLE];
  const rate = runs.map((list, i) =>
    counts[i] / median(list.map((x) => x.seconds)));
  const cpu = runs.map((list, i) =>
    1e6 * median(list.map((x) => x.cpu)) / counts[i]);
  const row = (what, i) => [what, rate[i].toFixed(0), cpu[i].toFixed(0)];
  return table('Values of 100 bytes written to a document',
    ['', 'per second', 'CPU for each, us'],
    [
      row('Firn, lines in one POST, on disk', 0),
      row('iroh, 32 at once', 1),
      ['Firn / iroh', (rate[0] / rate[1]).toFixed(1),
        (cpu[1] / cpu[0]).toFixed(1)],
      row('Firn, PUT by one client, each on disk', 2),
      row('Firn, PUT by 32 clients, each on disk', 3),
      row('iroh, one at a time', 4),
      ['Firn, lines / iroh, one at a time', (rate[0] / rate[4]).toFixed(1),
        (cpu[4] / cpu[0]).toFixed(1)],
    ]);
}

// ---- the first sync ----------------------------------------------------------

async function filledFirn(scope) {
  const node = await Firnd.start(scope);
  const doc = await FirnDoc.create(node, 'bench');
  await fillFirn(node, doc, ENTRIES);
  return { node, doc };
}

async function filledIroh(scope) {
  const node = await Iroh035.start(scope, { persistent: true, docs: true });
  const doc = await IrohDoc.create(node);
  await doc.fill(ENTRIES, AT_ONCE, 'the same');
  return { node, ticket: await doc.share('read') };
}

async function received(provider, receiver, fn) {
  const m = await measure([provider.pid, receiver.pid], fn);
  return { seconds: m.seconds, sender: m.each[0], receiver: m.each[1] };
}

function firnSync({ node, doc: shared }, mode) {
  return () => scoped(async (scope) => {
    const receiver = await Firnd.start(scope);
    const ticket = await shared.share(mode);
    return received(node, receiver, async () => {
      const doc = await FirnDoc.join(receiver, ticket, 'bench');
      await until('all entries are there',
        async () => (await doc.info()).entries === ENTRIES, LONG_MS);
    });
  });
}

function irohSync({ node, ticket }) {
  return () => scoped(async (scope) => {
    const receiver = await Iroh035.start(scope,
      { persistent: true, docs: true });
    return received(node, receiver, async () => {
      const doc = await IrohDoc.join(receiver, ticket);
      await doc.filled(ENTRIES);
    });
  });
}

async function compareSyncs(scope, pairs) {
  note(`docs: ${ENTRIES} entries into two providers`);
  const [firn, iroh] = [await filledFirn(scope), await filledIroh(scope)];
  const r = await inTurn(pairs, {
    'docs: first sync of firn': firnSync(firn, 'read'),
    'docs: first sync of firn, a writer': firnSync(firn, 'write'),
    'docs: first sync of iroh': irohSync(iroh),
  });
  const all = Object.values(r);
  const row = (what, of, digits) => {
    const [reader, writer, peer] = all.map((runs) => runs.map(of));
    return [what, ...[reader, writer, peer].map((x) => spread(x, digits)),
      ...[reader, writer].map((x) => (median(peer) / median(x)).toFixed(1))];
  };
  return table(`First sync of ${ENTRIES} entries into an empty node`,
    ['', 'Firn, reader', 'Firn, writer', 'iroh 0.35', 'iroh / reader',
      'iroh / writer'],
    [
      ['entries per second', ...all.map((runs) =>
        (ENTRIES / median(runs.map((x) => x.seconds))).toFixed(0)), '', ''],
      row('wall time, s', (x) => x.seconds),
      row('CPU of receiver, s', (x) => x.receiver.cpu),
      row('CPU of sender, s', (x) => x.sender.cpu),
      row('peak memory of receiver, MiB', (x) => x.receiver.peak / MiB, 0),
      row('peak memory of sender, MiB', (x) => x.sender.peak / MiB, 0),
    ]);
}

export async function compareDocs({ pairs }) {
  return scoped(async (scope) =>
    [await compareWrites(pairs), await compareSyncs(scope, pairs)]
      .join('\n\n'));
}

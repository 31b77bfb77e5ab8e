// Many transfers at once: a hundred blobs, each a transfer of its own, of one
// provider. For iroh a hundred downloads.

import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { Firnd } from '../node/lib/firnd.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { Iroh035 } from '../node/lib/iroh.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { sseEvents } from '../node/lib/sse.mjs';
import { within } from '../node/lib/wait.mjs';
import { MB, median, note, table } from './runs.mjs';
import {
  COMPARE_HEAD, compareRows, compareThree, LONG_MS, watched,
} from './transfer.mjs';

const COUNT = 100;
const AT_ONCE = `--transfers.max_concurrent=${COUNT}`;

const all = (tickets, fetch) => Promise.all(tickets.map(fetch));

async function timed(fn) {
  const start = performance.now();
  await fn();
  return (performance.now() - start) / 1000;
}

function send(node, agent, path, json) {
  const req = request(node.url(`/api/v1${path}`), json
    ? { agent, method: 'POST', headers: { 'content-type': 'application/json' } }
    : { agent });
  req.end(JSON.stringify(json));
  return once(req, 'response').then(([res]) => {
    if (res.statusCode >= 300) throw new Error(`${path}: ${res.statusCode}`);
    return res;
  });
}

/** The client shares the processors with both nodes. So it follows one stream of
 * events, by node:http: a stream for each transfer by fetch() takes a fifth of all CPU. */
async function fetchAll(node, tickets) {
  const agent = new Agent({ keepAlive: true });
  const events = await send(node, agent, '/events?types=transfer');
  const follow = async () => {
    const completed = new Set();
    for await (const { data } of sseEvents(Readable.toWeb(events))) {
      if (data.state === 'failed') throw new Error(JSON.stringify(data));
      if (data.state === 'completed') completed.add(data.id);
      if (completed.size === tickets.length) return;
    }
    throw new Error('the events ended before the transfers');
  };
  try {
    await Promise.all([follow(), all(tickets, async (ticket) =>
      (await send(node, agent, '/transfers', { ticket })).resume())]);
  } finally {
    agent.destroy();
  }
}

function firnRun(provider, tickets, args = []) {
  return () => scoped(async (scope) => {
    const receiver = await Firnd.start(scope, { args: [...args, AT_ONCE] });
    const outcome = await watched([provider.pid, receiver.pid],
      () => timed(() => within(LONG_MS, 'all transfers complete',
        fetchAll(receiver, tickets))));
    await receiver.stop(LONG_MS);
    return outcome;
  });
}

function irohRun(provider, tickets) {
  return () => scoped(async (scope) => {
    const receiver = await Iroh035.start(scope, { persistent: true });
    return watched([provider.pid, receiver.pid],
      () => timed(() => all(tickets, (ticket) =>
        receiver.download(ticket, LONG_MS))));
  });
}

export async function compareTogether({ dir, size, pairs }) {
  return scoped(async (scope) => {
    const each = Math.ceil(size / COUNT);
    note(`together: ${COUNT} files of ${each} bytes`);
    const files = Array.from({ length: COUNT }, (_, i) =>
      writeRandom(join(dir, `together${i}`), each));
    const add = async (node) => {
      const tickets = [];
      for (const file of files) {
        const added = await node.addFile(file);
        tickets.push(await node.ticket(added.hash ?? added));
      }
      return tickets;
    };
    const three = await compareThree(scope, pairs, 'together', add, add,
      { firnRun, irohRun });
    const rate = (runs) =>
      (each * COUNT / MB / median(runs.map((x) => x.seconds))).toFixed(0);
    return table(`${COUNT} transfers of ${each} bytes at once, node to node`,
      COMPARE_HEAD,
      [['throughput, MB/s', ...three.map(rate), '', ''],
        ...compareRows(...three)]);
  });
}

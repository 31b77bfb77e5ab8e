// The accuracy of the flows in GET /topology: their integral over a release, against the bytes that the
// hosts' interfaces have carried. Their counters also include the packet headers and the acknowledgements.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

import { GrowingFleet } from '../node/lib/growing_fleet.mjs';
import { mapLimited } from '../node/lib/fleet.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { createLan } from './lan.mjs';
import { MiB, spread, table } from './runs.mjs';

const MEMBERS = 3;
const SIZE = 12 * MiB;
const MBIT = 8;
const POLL_MS = 500;
const LIMIT_MS = 300_000;
const TOLERANCE = 0.15;

/** @type {(values: number[]) => number} */
const sum = (values) => values.reduce((all, value) => all + value, 0);
/** @type {(flows: { bytes: number }[]) => number} */
const bytesOf = (flows) => sum(flows.map(({ bytes }) => bytes));

/**
 * Polls `observer` until the release and its flows have ended.
 * @param {import('../node/lib/firnd.mjs').Firnd} observer
 * @param {() => Promise<unknown>} release
 * @returns {Promise<{ from: string, to: string, bytes: number }[]>} an entry for each flow of each poll
 */
async function integrateFlows(observer, release) {
  const samples = [];
  let isRunning = true;
  const poll = async () => {
    for (let polledMs = performance.now(), flows = []; isRunning || flows.length > 0;) {
      await sleep(POLL_MS);
      ({ flows } = await observer.topology());
      const now = performance.now();
      for (const { from, to, bps } of flows) samples.push({ from, to, bytes: bps * (now - polledMs) / 1000 });
      polledMs = now;
    }
  };
  await Promise.all([poll(), release().finally(() => { isRunning = false; })]);
  return samples;
}

/** @param {number} count of consumers */
const measureRelease = (count) => scoped(async (scope) => {
  const hosts = await createLan(scope, MEMBERS + count, () => MBIT);
  const fleet = await GrowingFleet.create(scope, MEMBERS, { hosts, ms: LIMIT_MS });
  await fleet.join(count);
  const [observer] = fleet.members;
  const readCounters = () => mapLimited(hosts, 2, async (host) => ({ sent: await host.sent(), carried: await host.carried() }));

  const start = performance.now();
  const before = await readCounters();
  const flows = await integrateFlows(observer, () => fleet.release(randomBytes(SIZE)));
  const after = await readCounters();
  const seconds = (performance.now() - start) / 1000;
  const responses = sum(await mapLimited([...fleet.members, ...fleet.consumers], 2,
    (node) => node.metric('firn_transfer_wire_bytes_total{direction="in"}')));

  const sent = sum(hosts.map((_, i) => after[i].sent - before[i].sent));
  const ids = fleet.consumers.map(({ id }) => id);
  const ratios = ids.map((id, i) => bytesOf(flows.filter(({ from, to }) => from === id || to === id)) /
    (after[MEMBERS + i].carried - before[MEMBERS + i].carried));
  const delivered = flows.filter(({ to }) => ids.includes(to));
  const rollout = await observer.api('GET', '/images/web/stable/rollout');
  const ratio = bytesOf(flows) / sent;
  return { ratio, row: [`${count} consumers`, seconds.toFixed(0),
    ...[sent, responses, bytesOf(flows)].map((bytes) => (bytes / 1e6).toFixed(0)), ratio.toFixed(3), spread(ratios, 2),
    (bytesOf(delivered.filter(({ from }) => ids.includes(from))) / bytesOf(delivered)).toFixed(2),
    (rollout.bytes_from_consumers / rollout.bytes_fetched).toFixed(2)] };
});

/** @param {{ hosts: number[] }} o */
export async function measureFleetFlows(o) {
  const results = [];
  for (const count of o.hosts) results.push(await measureRelease(count));
  const text = table(`The flows of a release of ${SIZE / MiB} MiB at ${MBIT} Mbit/s`,
    ['', 'seconds', 'MB on the interfaces', 'in blob responses', 'in flows', 'flows ÷ interfaces', 'of one consumer',
      'share from consumers, by the flows', 'by the rollout'],
    results.map(({ row }) => row));
  if (results.some(({ ratio }) => Math.abs(ratio - 1) > TOLERANCE))
    throw new Error(`The flows differ from the counters by more than ${100 * TOLERANCE} %.\n${text}`);
  return text;
}

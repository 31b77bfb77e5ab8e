// Waiting: for a condition, with a deadline, never for a fixed time.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';

/** The default time limit of a single step, long enough for a busy machine. */
export const STEP_MS = Number(process.env.STEP_MS ?? 45_000);
const POLL_MAX_MS = STEP_MS / 450; // faster polling would starve the nodes of an emulated machine

const isAbsence = (error) => error.isAbsence || (error.code === 'ENOENT' && !error.syscall?.startsWith('spawn'));

/** Poll `check` until it gives something true, and give that.
 * `what` completes the sentence "waited in vain until ...".
 * Until `check` has first returned, a GET may fail with 404, and a file may be missing: a node can
 * lack what another node has acknowledged, or save it later, but must not lose it again. */
export async function until(what, check, ms = STEP_MS) {
  const deadline = performance.now() + ms;
  let hasReturned = false;
  for (let pause = 2; ; pause = Math.min(pause * 2, POLL_MAX_MS)) {
    try {
      const value = await check();
      if (value) return value;
      hasReturned = true;
    } catch (error) {
      if (!isAbsence(error) || hasReturned || performance.now() > deadline) throw error;
    }
    if (performance.now() > deadline) {
      throw new Error(`waited in vain for ${ms} ms until ${what}`);
    }
    await new Promise((resolve) => setTimeout(resolve, pause));
  }
}

/** Poll `read` until its result deeply equals `expected`. A timeout shows the last difference. */
export async function untilEqual(read, expected) {
  const deadline = performance.now() + STEP_MS;
  let actual;
  await until('the result is as expected', async () => {
    actual = await read();
    return isDeepStrictEqual(actual, expected) || performance.now() > deadline;
  });
  assert.deepEqual(actual, expected);
}

/** Give a node time for something that must not happen, and whose omission no event reports. */
export async function letRun(node, seconds) {
  const since = await node.metric('firn_uptime_seconds');
  await until(`the node has run for ${seconds} s`, async () => await node.metric('firn_uptime_seconds') > since + seconds);
}

/** The promise, or an error when it takes longer than `ms`. */
export function within(ms, what, promise) {
  let timer;
  const late = new Promise((_, reject) => {
    const fail = () => reject(new Error(`not within ${ms} ms: ${what}`));
    timer = setTimeout(fail, ms);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

// The speed limits and their weekly schedule.
import { signal } from '@preact/signals';
import { asProblem, call, callVersion } from '../api/client.js';
import { routes } from '../api/routes.js';
import { poll } from './loading.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

/** @type {Signal<Rest.Limits | null>} */
export const limits = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const limitsProblem = signal(null);

async function load() {
  try {
    limits.value = await call('GET', routes.limits());
    limitsProblem.value = null;
  } catch (error) {
    limitsProblem.value = asProblem(error);
  }
}

// The schedule changes the current limits without an event.
const polled = poll(load, 5000);
export const loadLimits = polled.now;
export const watchLimits = polled.watch;

/** @param {Rest.LimitsPatch} patch */
export async function patchLimits(patch) {
  try {
    limits.value = await call('PATCH', routes.limits(), patch);
  } catch (error) {
    loadLimits();
    throw error;
  }
}

// ---- the schedule -----------------------------------------------------------

/** @type {Signal<Rest.ScheduleEntry[] | null>} */
export const schedule = signal(null);
/** @type {Signal<Problem | null>} */
export const scheduleProblem = signal(null);
let version = '';

export async function loadSchedule() {
  try {
    const answer = await callVersion('GET', routes.schedules());
    version = answer.version;
    schedule.value = answer.json.items;
    scheduleProblem.value = null;
  } catch (error) {
    scheduleProblem.value = asProblem(error);
  }
}

/**
 * Replaces all entries. It fails when another client has changed them since they
 * were read. After any failure, they are read again.
 * @param {Rest.ScheduleEntry[]} items
 */
export async function putSchedule(items) {
  try {
    const answer =
      await callVersion('PUT', routes.schedules(), { items }, version);
    version = answer.version;
    schedule.value = answer.json.items;
  } catch (error) {
    await loadSchedule();
    throw error;
  }
  loadLimits();
}

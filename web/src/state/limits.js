// The speed limits and their weekly schedule.
import { signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { poll } from './loading.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Guard } from './conflicts.js' */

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

/** @type {(patch: Rest.LimitsPatch, condition?: Record<string, string>) => Promise<void>} */
export async function patchLimits(patch, condition) {
  try {
    limits.value = await call('PATCH', routes.limits(), patch, condition);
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

export async function loadSchedule() {
  try {
    schedule.value = (await call('GET', routes.schedules())).items;
    scheduleProblem.value = null;
  } catch (error) {
    scheduleProblem.value = asProblem(error);
  }
}

/**
 * Applies `edit` to the node's current entries, so that another client's entries stay. It is a conflict if
 * `describe` gives another text for them than for the shown entries.
 * @type {(guard: Guard, edit: (items: Rest.ScheduleEntry[]) => unknown[],
 *   describe?: (items: Rest.ScheduleEntry[]) => string) => Promise<unknown>}
 */
export const editSchedule = (guard, edit, describe = () => 'A schedule') => guard({
  what: 'The schedule', shown: { items: schedule.value ?? [] }, read: routes.schedules(),
  describe: ({ items }) => describe(items),
  write: (condition, current) => call('PUT', routes.schedules(), { items: edit(current?.items ?? []) }, condition),
}).finally(() => Promise.all([loadSchedule(), loadLimits()]));

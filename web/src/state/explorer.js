// The API explorer's description of the API, its input and its responses. They remain until the page
// is reloaded, so that the user can move between operations.
import { effect, signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { runExchange } from '../api/exchange.js';
import { routes } from '../api/routes.js';
import { machinePath } from '../lib/machine.js';
import { apiOf, draftOf, draftWith, requestOf } from '../lib/openapi.js';
import { go } from './page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Exchange } from '../api/exchange.js' */
/** @import { Api, ApiRequest, Draft, Operation, Use } from '../lib/openapi.js' */

/** @type {Signal<Api | null>} */
export const api = signal(null);
/** @type {Signal<Problem | null>} */
export const apiProblem = signal(null);

export async function loadApi() {
  if (api.value) return;
  apiProblem.value = null;
  try {
    api.value = apiOf(await call('GET', routes.openapi()));
  } catch (error) {
    apiProblem.value = asProblem(error);
  }
}

// ---- input ------------------------------------------------------------------

/** The values of all parameters, by their slots. @type {Signal<Record<string, string>>} */
export const values = signal({});
/** @type {Signal<Record<string, Draft>>} by operation id */
const drafts = signal({});

// The node menu loads the page again, and a hash is as valid on the next node. Other input may be secret.
try {
  values.value = { hash: sessionStorage.getItem('firn.hash') ?? '' };
  effect(() => sessionStorage.setItem('firn.hash', values.value.hash.slice(0, 200)));
} catch {
  // Without permission for storage, the user copies the hash.
}

/** @type {(slot: string, value: string) => void} */
export function setValue(slot, value) {
  values.value = { ...values.value, [slot]: value };
}

/** Until the user edits an example, the latest hash replaces the example's. @param {Operation} operation */
export function currentDraft(operation) {
  const [example, { hash }] = [draftOf(operation), values.value];
  return drafts.value[operation.id] ?? (hash && /^ {2}"hash":/m.test(example.text) ? draftWith(operation, 'hash', hash) : example);
}

/** @type {(operation: Operation, change: Partial<Draft>) => void} */
export function changeDraft(operation, change) {
  drafts.value = { ...drafts.value, [operation.id]: { ...currentDraft(operation), ...change } };
}

/** The request for the node that the page shows. Its path is relative to the page. @param {Operation} operation */
export function currentRequest(operation) {
  const request = requestOf(operation, values.value, currentDraft(operation));
  // A request is forwarded only once.
  return operation.tags.includes('nodes') ? request : { ...request, path: machinePath + request.path };
}

/**
 * Opens an operation with the field `field` of `record`, which is part of a response. Other fields
 * fill the path parameters that have their names, such as the version of an image.
 * @type {(use: Use, record: Record<string, any>, field: string) => void}
 */
export function carry({ operation, slot }, record, field) {
  if (slot) {
    for (const it of operation.parameters.slice(operation.parameters.findIndex((other) => other.slot === slot)))
      if (it.in === 'path' && typeof record[it.name] === 'string') setValue(it.slot, record[it.name]);
    setValue(slot, record[field]);
  } else {
    if (field === 'hash') setValue(field, record.hash);
    changeDraft(operation, draftWith(operation, field, record[field]));
  }
  go('api', operation.id);
}

// ---- exchanges --------------------------------------------------------------

/** The latest exchange of each operation, by its id. @type {Signal<Record<string, Exchange | undefined>>} */
export const exchanges = signal({});
/** @type {Map<string, AbortController>} by operation id, oldest first */
const controllers = new Map();

/** A browser opens six connections to a node, and the dashboard needs some of them. */
const mostStreams = 3;

/** @param {string} id of an operation */
export const stopExchange = (id) => controllers.get(id)?.abort();

/** Stops the open streams, except the `kept` newest. Uploads continue. */
export function stopStreams(kept = 0) {
  [...controllers.keys()].filter((id) => exchanges.value[id]?.messages).reverse().slice(kept).forEach(stopExchange);
}

/** @type {(operation: Operation, request: ApiRequest) => Promise<void>} */
export async function startExchange({ id }, request) {
  if (controllers.has(id)) return;
  const controller = new AbortController();
  controllers.set(id, controller);
  await runExchange(request, controller.signal, (exchange) => {
    exchanges.value = { ...exchanges.value, [id]: exchange };
    if (exchange.state !== 'running') controllers.delete(id);
    stopStreams(mostStreams);
  });
}

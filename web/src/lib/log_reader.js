// Reads the logs of several nodes, and merges them by time.
//
// The reader first queries every node once. After that, it sends one request per tick, however many
// nodes there are, to the node that has waited longest. The lines that an offline node has shipped
// are a source of their own, which is read only once.

/** @typedef {{ level: string, subject: string, text: string }} Filter */
/** @typedef {Rest.LogLine & { node: string, isShipped: boolean }} Line */
/**
 * The node '' is the one that serves the page.
 * @typedef {(node: string, query: Record<string, string | number>, signal: AbortSignal) =>
 *   Promise<Rest.LogLines>} Read
 */
/**
 * @typedef {object} Source
 * @property {number} next the cursor
 * @property {number} dueMs the earliest time of the next request; 0 before the first one
 * @property {boolean} [isBusy]
 * @property {Rest.Shipped} [shipped]
 * @property {unknown} [error] of the latest request
 */

export const tickMs = 250;
const mostLines = 500;
const restMs = 2000; // between two requests to one node
const failedMs = 15_000;
const timeoutMs = 8000;
const shippedTimeoutMs = 30_000; // the node waits for each log holder
const mostRequests = 3; // a browser has six connections to a node, and the page needs some

const shippedMark = '/'; // no id begins with it

/** The id of the source with the lines that a node has shipped. @param {string} node */
export const shippedBy = (node) => shippedMark + node;

/** @param {Line} line */
const identityOf = ({ node, time, text }) => `${node} ${time} ${text}`;

/**
 * @param {Filter} filter
 * @param {Read} read
 * @param {() => void} onChange
 */
export function logReader({ level, subject, text }, read, onChange) {
  /** @type {Map<string, Source>} */
  const sources = new Map();
  let running = 0;
  let isPaused = false;
  const aborter = new AbortController();
  /** @type {string[]} */
  let nodes = [];
  let horizon = ''; // some node has lines before this time that were not read

  const reader = {
    /** The newest line is first. @type {Line[]} */
    lines: [],
    /** @type {string[]} */
    subjects: [],
    isCut: false, // older lines exist
    hasGap: false, // a node overwrote lines before they were read
    sources,
    /**
     * Call this every `tickMs`. While paused, only nodes that were never queried are read.
     * @type {(ids: string[], pause: boolean) => void}
     */
    tick(ids, pause) {
      nodes = ids;
      isPaused = pause;
      // A node that has returned may ship more lines before it fails again.
      for (const it of ids) sources.delete(shippedBy(it));
      startNew();
      const [id] = ids.filter((it) => sources.has(it) && !sourceOf(it).isBusy)
        .sort((a, b) => sourceOf(a).dueMs - sourceOf(b).dueMs);
      if (id && !isPaused && running < mostRequests && sourceOf(id).dueMs <= Date.now()) query(id);
    },
    stop: () => aborter.abort(),
  };

  /** @param {string} id */
  function sourceOf(id) {
    const source = sources.get(id) ?? { next: 0, dueMs: 0 };
    sources.set(id, source);
    return source;
  }

  function startNew() {
    for (const id of nodes)
      if (!aborter.signal.aborted && running < mostRequests && !sources.has(id)) query(id);
  }

  /** Returns true if the node has more lines. @type {(id: string, source: Source) => Promise<boolean>} */
  async function readMore(id, source) {
    const isShipped = id.startsWith(shippedMark);
    const node = isShipped ? id.slice(1) : id;
    const signal = AbortSignal.any([aborter.signal, AbortSignal.timeout(isShipped ? shippedTimeoutMs : timeoutMs)]);
    const since = source.next;
    const limit = since ? 1000 : Math.max(100, Math.ceil(mostLines / nodes.length));
    const page = await read(isShipped ? '' : id,
      { level, subject, text, since, limit, ...isShipped && { node } }, signal);
    if (isPaused && source.dueMs) return false; // the lines are read again after the pause
    const isFull = page.items.length >= limit;
    if (!since && isFull && page.items[0].time > horizon) horizon = page.items[0].time;
    reader.hasGap ||= page.lost && source.next > 0;
    reader.subjects = page.subjects ?? reader.subjects;
    source.next = page.next;
    source.shipped = page.shipped;
    if (!page.items.length) return false;
    const known = new Set(reader.lines.filter((line) => isShipped || line.isShipped).map(identityOf));
    const all = [...reader.lines, ...page.items.map((line) => ({ ...line, node, isShipped }))
      .filter((line) => !known.has(identityOf(line)))];
    reader.lines = all.filter((line) => line.time >= horizon)
      .sort((a, b) => (a.time === b.time ? b.seq - a.seq : a.time < b.time ? 1 : -1)).slice(0, mostLines);
    reader.isCut ||= horizon !== '' || all.length > mostLines;
    return since > 0 && isFull;
  }

  /** @param {string} id */
  async function query(id) {
    const source = sourceOf(id);
    source.isBusy = true;
    running++;
    try {
      source.dueMs = await readMore(id, source) ? Date.now() : source.shipped ? Infinity : Date.now() + restMs;
      source.error = undefined;
    } catch (error) {
      source.dueMs = Date.now() + failedMs;
      source.error = error;
    }
    source.isBusy = false;
    running--;
    onChange();
    startNew();
  }

  return reader;
}

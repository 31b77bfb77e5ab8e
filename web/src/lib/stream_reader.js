// Splits a stream of server-sent events, or of JSON lines, into its messages.

/** @typedef {{ event: string, id: string, data: string }} Message `event` is '' for a JSON line, and ':' for a comment */

const longest = 100_000; // characters that are kept of a line, and of a message

/** @param {string} type a media type */
export const isStreamType = (type) => /event-stream|ndjson|jsonl/.test(type);

/**
 * Returns a function that takes the next text of the stream, and returns the messages that it completes.
 * @type {(type: string) => (text: string) => Message[]}
 */
export function streamReader(type) {
  let rest = '';
  let fields = { event: 'message', id: '', data: /** @type {string | null} */ (null) };
  /** @type {(line: string) => Message[]} */
  const readEventLine = (line) => {
    const [, name, value] = /^([^:]*):? ?(.*)$/s.exec(line) ?? [];
    const { event, id, data } = fields;
    if (!line) {
      fields = { event: 'message', id: '', data: null };
      return data === null ? [] : [{ event, id, data }];
    }
    if (name === 'data') fields.data = (data === null ? value : `${data}\n${value}`).slice(0, longest);
    if (name === 'event' || name === 'id') fields[name] = value;
    // Other comments only keep the connection open.
    return !name && value.startsWith('status ') ? [{ event: ':', id: '', data: value }] : [];
  };
  return (text) => {
    const lines = (rest + text).split(/\r?\n/).map((line) => line.slice(0, longest));
    rest = lines.pop() ?? '';
    return lines.flatMap(type.includes('event-stream') ? readEventLine
      : (data) => (data ? [{ event: '', id: '', data }] : []));
  };
}

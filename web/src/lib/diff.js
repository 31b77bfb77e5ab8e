// The differences between two lists of files, and the rows of a difference between two texts. Any
// publisher chooses the input, so the output is bounded.

/** The weight of one file's rows: 1 for each element, and for each 50 bytes. */
const mostWeight = 4000;

/** @typedef {{ path: string, before?: Rest.CollectionEntry, after?: Rest.CollectionEntry }} Change */

/** One character for each byte, so that invalid UTF-8 is compared exactly. @param {Iterable<number>} bytes */
export const byteString = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join('');

/** @param {Rest.CollectionEntry} it */
export const contentOf = (it) => it.kind + (it.hash ?? it.target ?? it.target_b64);

/**
 * The entries that were added, removed or changed, in the order of their paths.
 * @type {(before: Rest.CollectionEntry[], after: Rest.CollectionEntry[]) => Change[]}
 */
export function changesOf(before, after) {
  // No path begins with a slash, so an encoded path cannot equal a plain one.
  const [old, now] = [before, after].map((list) => new Map(list.map((it) => [it.path ?? `/${it.path_b64}`, it])));
  return [...new Set([...old.keys(), ...now.keys()])].sort()
    .map((path) => ({ path, before: old.get(path), after: now.get(path) }))
    .filter(({ before: a, after: b }) => !a || !b || a.mode !== b.mode || contentOf(a) !== contentOf(b));
}

/**
 * Decodes a byteString(), and splits it into plain text at even indexes and escapes at odd ones.
 * An escape stands for an invisible character, an unusual space, or a blank at the end. If the bytes
 * are not UTF-8, each one outside ASCII becomes an escape.
 * @param {string} bytes
 */
export function partsOf(bytes) {
  /** @type {(text: string, hidden: RegExp, form: string) => string[]} */
  const split = (text, hidden, form) => text.split(hidden, mostWeight + 1).map((part, i) =>
    (i % 2 ? form.replace('N', `${part.codePointAt(0)?.toString(16).toUpperCase().padStart(2, '0')}`) : part));
  try {
    return split(decodeURIComponent(escape(bytes)), /(?![\t ].)([\p{C}\p{Z}\p{DI}])/su, '\\u{N}');
  } catch {
    return split(bytes, /(?![\t ].)([^!-~])/s, '\\xN');
  }
}

/**
 * The first lines of a unified difference, as many as a browser renders quickly: each as its sign and its partsOf().
 * @param {string[]} lines
 */
export function rowsOf(lines) {
  const rows = [];
  let weight = 0;
  for (const line of lines) {
    const parts = partsOf(line.slice(1));
    // A browser needs quadratic time to lay out a line of combining marks or mixed directions.
    weight += parts.length + line.length / 50 + (line.length / 200) ** 2;
    if (weight > mostWeight) break;
    rows.push({ sign: line[0], parts });
  }
  return rows;
}

// The differences between two lists of files, and between two texts. Any publisher chooses the
// input, so the work and the output are bounded.

/** The unchanged lines around a change, as in `diff -u`. */
const context = 3;
/** Enough for about 1,000 changed lines. A new or removed file takes one step for each line. */
const mostSteps = 5e5;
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
 * A shortest edit script, by the greedy algorithm of Myers: each line of `a` and `b` after " ", "-"
 * or "+". Returns null if the search takes too long.
 * @type {(a: string[], b: string[]) => string[] | null}
 */
function editsOf(a, b) {
  /** @typedef {{ x: number, y: number, sign: string, previous?: Path }} Path an edit, and the equal lines up to a[x], b[y] */
  /** The path that leads furthest on each diagonal x - y. @type {Map<number, Path>} */
  const furthest = new Map();
  for (let edits = 0, steps = 0; steps < mostSteps; edits++) {
    for (let k = Math.max(-edits, edits - 2 * b.length); k <= Math.min(edits, 2 * a.length - edits); k += 2) {
      const left = furthest.get(k - 1);
      const above = furthest.get(k + 1);
      const isRemoval = left && !(above && above.x > left.x);
      let x = isRemoval ? left.x + 1 : above?.x ?? 0;
      for (steps++; x < a.length && a[x] === b[x - k]; steps++) x++;
      /** @type {Path | undefined} */
      let path = { x, y: x - k, sign: isRemoval ? '-' : '+', previous: isRemoval ? left : above };
      furthest.set(k, path);
      if (x < a.length || x - k < b.length) continue;

      const lines = [];
      for (; path; path = path.previous) {
        const { previous, sign } = path;
        while (x > (previous?.x ?? 0) + Number(sign === '-')) lines.push(` ${a[--x]}`);
        if (previous) lines.push(sign + (sign === '-' ? a[--x] : b[previous.y]));
      }
      return lines.reverse();
    }
  }
  return null;
}

/**
 * The lines of the hunks that `diff -u` would print, without their line feeds. Returns null if the
 * texts differ too much.
 * @type {(before: string, after: string) => string[] | null}
 */
export function unifiedDiff(before, after) {
  const [a, b] = [before, after].map((text) => text.match(/[^\n]+\n?|\n/g) ?? []);
  const edits = editsOf(a, b);
  /** @type {(start: number, end: number) => string} an empty range names the line before it */
  const range = (start, end) => `${start + Number(end > start)},${end - start}`;
  if (!edits) return null;
  /** @type {string[]} */
  const lines = [];
  /** @param {number} i */
  const isShown = (i) => i < edits.length &&
    edits.slice(Math.max(0, i - context), i + context + 1).some((line) => line[0] !== ' ');
  for (let i = 0, x = 0, y = 0; i < edits.length; i++, x++, y++) {
    if (!isShown(i)) continue;
    const head = lines.length++;
    /** @type {number[]} */
    const start = [x, y];
    for (; isShown(i); i++) {
      const line = edits[i];
      if (line[0] !== '+') x++;
      if (line[0] !== '-') y++;
      if (line.endsWith('\n')) lines.push(line.slice(0, -1));
      else lines.push(line, '\\ No newline at end of file');
    }
    lines[head] = `@@ -${range(start[0], x)} +${range(start[1], y)} @@`;
  }
  return lines;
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
 * The first lines of a unifiedDiff(), as many as a browser renders quickly: each as its sign and its partsOf().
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

// A fast checksum of 64 bits, which tells files apart that differ by accident. It is no defence against a
// crafted file. The browser's own digests cannot stream, and do not exist on pages of plain HTTP.

const partBytes = 8 << 20; // a multiple of 8

/**
 * `read` supplies the bytes of a range. Zeros at the end may not count, so compare the size too.
 * @type {(size: number, read: (begin: number, end: number) => Promise<ArrayBuffer>) => Promise<string>}
 */
export async function checksumOf(size, read) {
  const state = Int32Array.of(1, 2);
  for (let at = 0; at < size; at += partBytes) {
    const part = await read(at, Math.min(at + partBytes, size));
    const pairs = part.byteLength >> 3;
    const rest = new Int32Array(8);
    rest.set(new Uint8Array(part, 8 * pairs));
    addWords(state, new Int32Array(part, 0, 2 * pairs));
    addWords(state, rest);
  }
  return state.join();
}

/** Without this, a few changed bits in adjacent words could cancel each other. @param {number} word */
function spread(word) {
  const product = Math.imul(word ^ word >>> 16, 0xc2b2ae35);
  return product ^ product >>> 15;
}

/**
 * Adds an even number of words. Each step is reversible, so a difference in the state cannot fade.
 * @type {(state: Int32Array, words: Int32Array) => void}
 */
function addWords(state, words) {
  let a = state[0];
  let b = state[1];
  for (let i = 0; i < words.length; i += 2) {
    const x = Math.imul(a ^ spread(words[i]), 0x9e3779b1);
    const y = Math.imul(b ^ spread(words[i + 1]), 0x85ebca6b);
    a = (x ^ x >>> 15) + y | 0;
    b = (y ^ y >>> 13) + a | 0;
  }
  state[0] = a;
  state[1] = b;
}

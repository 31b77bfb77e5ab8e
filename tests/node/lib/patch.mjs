// Patches for `POST /images/{name}/{version}/patch`.

/** One record of the sparse encoding. `content` is the bytes of a `D` record, or else a length. */
export function record(kind, offset, content) {
  const head = Buffer.alloc(17, kind);
  head.writeBigUInt64LE(BigInt(offset), 1);
  head.writeBigUInt64LE(BigInt(content.length ?? content), 9);
  return kind === 'D' ? Buffer.concat([head, content]) : head;
}

/** The options of a request whose records are `parts`, each [kind, content], from offset 0 on. */
export function patchOf(parts) {
  let size = 0;
  const body = Buffer.concat(parts.map(([kind, content]) => {
    const bytes = record(kind, size, content);
    size += content.length ?? content;
    return bytes;
  }));
  return { body, headers: {
    'content-type': `application/vnd.firn.sparse; size=${size}`, 'content-encoding': 'firn-sparse' } };
}

export const parentQuery = ({ name, version, hash }) => ({ parent: `${name}:${version}`, parent_hash: hash });

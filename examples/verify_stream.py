#!/usr/bin/env python3
"""Check a response of /iroh-bytes/4 against its request.

    verify_stream.py REQUEST RESPONSE > content
    verify_stream.py --vectors tests/vectors/blobs

The files contain the bytes of the two directions of one stream. Content is
written only after its check against the hash in the request.

This is a second implementation in plain Python: slow, short, and independent of
the C code. It was written from docs/internals/protocol.md alone.
"""
import hashlib
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

Words = list[int]
Ranges = list[tuple[int, int]]  # of chunks, half-open
Spec = list[tuple[int, Ranges]]  # for each position, valid until the next one

CHUNK = 1024
GROUP_CHUNKS = 16
INFINITE = 1 << 64

# ---- BLAKE3 ---------------------------------------------------------------

IV = [0x6A09E667, 0xBB67AE85, 0x3C6EF372, 0xA54FF53A,
      0x510E527F, 0x9B05688C, 0x1F83D9AB, 0x5BE0CD19]
ORDER = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8]
QUARTERS = [(0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
            (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)]
CHUNK_START, CHUNK_END, PARENT, ROOT = 1, 2, 4, 8
MASK = 0xFFFFFFFF


def compress(cv: Words, block: bytes, counter: int, length: int,
             flags: int) -> Words:
    m = [int.from_bytes(block[i:i + 4], 'little') for i in range(0, 64, 4)]
    v = cv + IV[:4] + [counter & MASK, counter >> 32, length, flags]
    for _ in range(7):
        for i, (a, b, c, d) in enumerate(QUARTERS):
            for x, r, s in ((m[2 * i], 16, 12), (m[2 * i + 1], 8, 7)):
                v[a] = (v[a] + v[b] + x) & MASK
                w = v[d] ^ v[a]
                v[d] = (w >> r | w << 32 - r) & MASK
                v[c] = (v[c] + v[d]) & MASK
                w = v[b] ^ v[c]
                v[b] = (w >> s | w << 32 - s) & MASK
        m = [m[i] for i in ORDER]
    return [v[i] ^ v[i + 8] for i in range(8)]


def to_bytes(cv: Words) -> bytes:
    return b''.join(w.to_bytes(4, 'little') for w in cv)


def chunk_value(data: bytes, number: int, is_root: bool) -> bytes:
    cv = IV
    blocks = [data[i:i + 64] for i in range(0, len(data), 64)] or [b'']
    for i, block in enumerate(blocks):
        flags = CHUNK_START if i == 0 else 0
        if i == len(blocks) - 1:
            flags |= CHUNK_END | (ROOT if is_root else 0)
        cv = compress(cv, block.ljust(64, b'\0'), number, len(block), flags)
    return to_bytes(cv)


def parent_value(left: bytes, right: bytes, is_root: bool) -> bytes:
    flags = PARENT | (ROOT if is_root else 0)
    return to_bytes(compress(IV, left + right, 0, 64, flags))


def left_chunks(n: int) -> int:
    return 1 << (n - 1).bit_length() - 1


def subtree_value(data: bytes, first: int, is_root: bool) -> bytes:
    n = max(1, -(-len(data) // CHUNK))
    if n == 1:
        return chunk_value(data, first, is_root)
    left = left_chunks(n)
    return parent_value(subtree_value(data[:left * CHUNK], first, False),
                        subtree_value(data[left * CHUNK:], first + left, False),
                        is_root)

# ---- requests -------------------------------------------------------------


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def take(self, n: int) -> bytes:
        if self.at + n > len(self.data):
            raise ValueError('ended before it was complete')
        self.at += n
        return self.data[self.at - n:self.at]

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                break
        if value >= INFINITE or shift > 70:
            raise ValueError('number too large')
        return value


def read_ranges(r: Reader) -> Ranges:
    """Ranges of no chunks are left out."""
    bounds, at = [], 0
    for _ in range(r.varint()):
        at += r.varint()
        bounds.append(at)
    if len(bounds) % 2:
        bounds.append(INFINITE)
    return [(a, b) for a, b in zip(bounds[::2], bounds[1::2], strict=True)
            if a < b]


def read_get(data: bytes) -> tuple[bytes, Spec]:
    """The hash, and the ranges of each position."""
    r = Reader(data)
    if r.take(1) != b'\0':
        raise ValueError('not a Get request')
    root, at = r.take(32), 0
    spec: Spec = []
    for _ in range(r.varint()):
        at += r.varint()
        spec.append((at, read_ranges(r)))
    return root, spec


def ranges_at(spec: Spec, position: int) -> Ranges:
    here = [ranges for at, ranges in spec if at <= position]
    return here[-1] if here else []


def is_raw(spec: Spec) -> bool:
    """Is nothing after position 0 selected?"""
    return not ranges_at(spec, 1) and \
        not any(ranges for at, ranges in spec if at > 1)

# ---- the verified stream --------------------------------------------------


def has(ranges: Ranges, begin: int, end: int) -> bool:
    return any(a < end and begin < b for a, b in ranges)


def has_all(ranges: Ranges, begin: int, end: int) -> bool:
    for a, b in ranges:
        if a <= begin < b:
            begin = b
    return begin >= end


def read_stream(r: Reader, root: bytes,
                ranges: Ranges) -> Iterator[tuple[int, bytes]]:
    """Yield (offset, bytes), each checked; returns the size."""
    size = int.from_bytes(r.take(8), 'little')
    chunks = max(1, -(-size // CHUNK))
    # A range that reaches the end or lies after it selects the last chunk.
    if has(ranges, chunks - 1, INFINITE):
        ranges = ranges + [(chunks - 1, chunks)]
    ranges = sorted((a, min(b, chunks)) for a, b in ranges if a < chunks)
    todo = [(0, chunks, root)]
    while todo:
        first, n, value = todo.pop()
        is_root = n == chunks
        whole = n <= GROUP_CHUNKS and has_all(ranges, first, first + n)
        if n == 1 or whole:
            begin, end = first * CHUNK, min(size, (first + n) * CHUNK)
            data = r.take(end - begin)
            if subtree_value(data, first, is_root) != value:
                raise ValueError(f'wrong bytes at {begin}')
            yield begin, data
            continue
        left, right = r.take(32), r.take(32)
        if parent_value(left, right, is_root) != value:
            raise ValueError(f'wrong parent over chunks {first}..{first + n}')
        split = first + left_chunks(n)
        if has(ranges, split, first + n):
            todo.append((split, first + n - split, right))
        if has(ranges, first, split):
            todo.append((first, split - first, left))


def read_answer(request: bytes, response: bytes
                ) -> Iterator[tuple[int, bytes, int, bytes]]:
    """Yield (position, hash, offset, bytes) for all content. If the response
    ends where the next size would start, the sender lacks the rest."""
    root, spec = read_get(request)
    r = Reader(response)
    hashes, position = [root], 0
    while position < len(hashes) and r.at < len(response):
        ranges = ranges_at(spec, position)
        got = b''
        for offset, data in (read_stream(r, hashes[position], ranges)
                             if ranges else ()):
            got += data
            yield position, hashes[position], offset, data
        if position == 0 and not is_raw(spec):
            hashes += [got[i:i + 32] for i in range(0, len(got), 32)]
        position += 1
    if r.at != len(response):
        raise ValueError(f'{len(response) - r.at} bytes too many')

# ---- recorded responses ---------------------------------------------------


def check_vector(folder: pathlib.Path, vector: Any) -> tuple[bytes, bytes]:
    request = bytes.fromhex(vector['request_hex'])
    response = (folder / vector['response_file']).read_bytes()
    assert hashlib.sha256(response).hexdigest() == vector['response_sha256']
    r = Reader(response)
    for blob in vector['blobs']:
        bounds = [int(b) for b in blob['boundaries']]
        bounds += [INFINITE] * (len(bounds) % 2)
        ranges = list(zip(bounds[::2], bounds[1::2], strict=True))
        r.at = blob['stream_offset']
        pieces = list(read_stream(r, bytes.fromhex(blob['hash']), ranges))
        assert [(o, len(d)) for o, d in pieces] == \
            [(leaf['offset'], leaf['len']) for leaf in blob['leaves']]
    # Check the whole response again, from the request alone. That is impossible
    # if only children were requested: their hashes are in the blob at 0.
    _, spec = read_get(request)
    if vector['blobs'] and (ranges_at(spec, 0) == [(0, INFINITE)]
                            or is_raw(spec)):
        for _, _, _, data in read_answer(request, response):
            assert len(data) <= GROUP_CHUNKS * CHUNK
    return request, response


def find_corruption(request: bytes, response: bytes) -> None:
    """Change single bits; the check must fail each time."""
    for at in range(0, len(response), max(1, len(response) // 40)):
        bad = bytearray(response)
        bad[at] ^= 1
        try:
            for _ in read_answer(request, bytes(bad)):
                pass
        except (ValueError, MemoryError, OverflowError):
            continue
        raise AssertionError(f'byte {at} was changed, and the check passed')


def run_vectors(folder: pathlib.Path) -> int:
    vectors = json.loads((folder / 'streams.json').read_text())
    done = 0
    for vector in vectors:
        if 'response_file' not in vector or not vector.get('blobs'):
            continue
        request, response = check_vector(folder, vector)
        if vector['name'] in ('whole_1025', 'whole_16385',
                              'range_17_18_of_65537'):
            find_corruption(request, response)
        done += 1
    print(f'{done} recorded answers verified')
    return 0 if done > 20 else 1


def main(args: list[str]) -> int:
    if len(args) == 2 and args[0] == '--vectors':
        return run_vectors(pathlib.Path(args[1]))
    if len(args) != 2:
        print(__doc__.strip(), file=sys.stderr)
        return 2
    request, response = (pathlib.Path(a).read_bytes() for a in args)
    try:
        for _, _, _, data in read_answer(request, response):
            sys.stdout.buffer.write(data)
    except ValueError as error:
        print(f'verify_stream: {args[1]}: {error}', file=sys.stderr)
        return 1
    return 0


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))

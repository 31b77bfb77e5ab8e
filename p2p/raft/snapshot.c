#include "raft/snapshot.h"

#include <string.h>

#include "crypto/hash.h"
#include "raft/kv.h"

/* The content ends with a varint, whose last byte is below 0x80. The content itself therefore
 * never ends with this mark. If the mark is damaged, kv_restore() rejects the trailer as surplus
 * bytes. */
static const uint8_t mark[8] = {'f', 'i', 'r', 'n', 'b', '3', 0x01, 0xff};

#define TRAILER_SIZE (HASH_SIZE + sizeof mark)

enum err snapshot_add_hash(struct buf *content)
{
    struct hash hash;
    enum err e;

    hash_bytes(content->ptr, content->len, &hash);
    e = buf_add(content, hash.b, HASH_SIZE);
    return e == ERR_OK ? buf_add(content, mark, sizeof mark) : e;
}

bool snapshot_has_hash(struct slice bytes)
{
    return bytes.len >= TRAILER_SIZE &&
           memcmp(bytes.ptr + bytes.len - sizeof mark, mark, sizeof mark) == 0;
}

struct slice snapshot_content(struct slice bytes)
{
    if (snapshot_has_hash(bytes))
        bytes.len -= TRAILER_SIZE;
    return bytes;
}

static enum err check_syntax(struct slice content)
{
    struct kv *kv;
    enum err e;

    if (content.len < sizeof(uint64_t))
        return ERR_CORRUPT;
    e = kv_new(&kv);
    if (e != ERR_OK)
        return e;
    e = kv_restore(kv, content.ptr + sizeof(uint64_t),
                   content.len - sizeof(uint64_t));
    kv_free(kv);
    /* A snapshot in a newer format would have a trailer, so this snapshot is corrupt. */
    return e == ERR_NEWER ? ERR_CORRUPT : e;
}

enum err snapshot_check(struct slice bytes)
{
    struct slice content = snapshot_content(bytes);
    struct hash hash;

    if (!snapshot_has_hash(bytes))
        return check_syntax(content);
    hash_bytes(content.ptr, content.len, &hash);
    return memcmp(hash.b, content.ptr + content.len, HASH_SIZE) == 0
               ? ERR_OK
               : ERR_CORRUPT;
}

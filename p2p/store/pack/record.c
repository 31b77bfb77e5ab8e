#include "store/pack/record.h"

#include <endian.h>
#include <string.h>

#include "store/store.h"

static const uint8_t magic[8] = {'F', 'i', 'r', 'n', 'P', 'c', 'k', '1'};

/* After a damaged record the parser searches its content for the next header. That content
 * came from a peer, and may consist of false headers that would each cost a hash. */
#define BUDGET_FACTOR 64

void pack_header_write(uint8_t out[static PACK_HEADER], const struct hash *h,
                       size_t size)
{
    uint64_t le = htole64(size);

    memcpy(out, magic, sizeof magic);
    memcpy(out + sizeof magic, &le, sizeof le);
    memcpy(out + sizeof magic + sizeof le, h->b, HASH_SIZE);
}

void pack_parser_init(struct pack_parser *p, const void *bytes, size_t len)
{
    *p = (struct pack_parser){
        .bytes = bytes, .len = len, .budget = BUDGET_FACTOR * len};
}

static bool read_record(struct pack_parser *p, struct pack_record *out)
{
    struct cursor c;
    struct slice content;
    struct hash found;
    uint64_t size;

    cursor_init(&c, p->bytes + p->at + sizeof magic,
                p->len - p->at - sizeof magic);
    if (!cursor_u64le(&c, &size) || size <= STORE_INLINE_MAX ||
        size > STORE_BATCH_BLOB_MAX || size > p->budget ||
        !cursor_bytes(&c, out->hash.b, HASH_SIZE) ||
        !cursor_slice(&c, (size_t)size, &content))
        return false;
    p->budget -= content.len;
    out->offset = p->at;
    out->size = content.len;
    hash_bytes(content.ptr, content.len, &found);
    return hash_equal(&found, &out->hash);
}

bool pack_parser_next(struct pack_parser *p, struct pack_record *out)
{
    while (p->at < p->len) {
        const uint8_t *header =
            memmem(p->bytes + p->at, p->len - p->at, magic, sizeof magic);

        if (header == NULL)
            break;
        p->at = (size_t)(header - p->bytes);
        if (read_record(p, out)) {
            p->at += PACK_HEADER + out->size;
            return true;
        }
        p->at += sizeof magic;
    }
    p->at = p->len;
    return false;
}

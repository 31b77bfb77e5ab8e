/* links: firn_store */
/* The parser of pack files. An input is parsed as it is, and again with a valid record after
 * it, which a fuzzer could not invent.
 *
 * Each record that is found lies within the input, follows the one before, and matches its
 * hash. Up to 512 bytes do not hide the valid record, unless they begin another valid one. */
#include "fuzz.h"

#include "store/pack/record.h"
#include "store/store.h"

#define SIZE (STORE_INLINE_MAX + 1)

/* Returns the end of the last record; 0: there is none. */
static size_t parse_pack(const uint8_t *bytes, size_t len)
{
    struct pack_parser p;
    struct pack_record r;
    struct hash h;
    size_t end = 0;

    pack_parser_init(&p, bytes, len);
    while (pack_parser_next(&p, &r)) {
        REQUIRE(r.size > STORE_INLINE_MAX && r.size <= STORE_BATCH_BLOB_MAX);
        REQUIRE(r.offset >= end);
        end = r.offset + PACK_HEADER + r.size;
        REQUIRE(end <= len);
        hash_bytes(bytes + r.offset + PACK_HEADER, r.size, &h);
        REQUIRE(hash_equal(&h, &r.hash));
    }
    return end;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    size_t total = len + PACK_HEADER + SIZE;
    uint8_t *pack = calloc(1, total);
    struct hash h;

    REQUIRE(pack != NULL);
    (void)parse_pack(data, len);
    if (len > 0)
        memcpy(pack, data, len);
    hash_bytes(pack + len + PACK_HEADER, SIZE, &h);
    pack_header_write(pack + len, &h, SIZE);
    REQUIRE(parse_pack(pack, total) > len || len > 512);
    free(pack);
    return 0;
}

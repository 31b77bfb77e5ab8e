/* links: firn_peers */
/* A signed RECORD_LEAVES. A valid list replaces the earlier one, and a search finds exactly its
 * leaves. An invalid list leaves the earlier one in place.
 *
 * Input: the body of the record. */
#include "fuzz.h"
#include "peers/leaves.h"
#include "peers/records.h"

const size_t fuzz_mutations = 300;

static enum err put_list(struct records *rs, uint64_t seq, struct slice body)
{
    const struct records_entry *entry;
    struct buf b;
    enum err e;

    buf_init(&b, SIZE_MAX);
    REQUIRE_OK(record_write(&b, fuzz_key(FUZZ_PEER), RECORD_LEAVES, seq,
                            RECORD_TTL_MAX_S, body.ptr, body.len));
    e = records_put(rs, seq * 60000, b.ptr, b.len, 0, true, &entry);
    buf_clear(&b);
    return e;
}

static void check_search(const struct records *rs, struct slice list,
                         const uint8_t *prefix)
{
    struct node_id leaf = {0};
    bool is_listed = false;

    memcpy(leaf.b, prefix, LEAF_PREFIX_LEN);
    for (size_t at = 0; at < list.len; at += LEAF_PREFIX_LEN)
        is_listed |= memcmp(list.ptr + at, prefix, LEAF_PREFIX_LEN) == 0;
    REQUIRE(records_has_leaf(rs, &fuzz_key(FUZZ_PEER)->id, &leaf) == is_listed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct slice earlier = {fuzz_key(FUZZ_OTHER)->id.b, LEAF_PREFIX_LEN};
    const struct slice body = {data, len};
    bool is_valid = len % LEAF_PREFIX_LEN == 0;
    struct records *rs;

    if (len > RECORD_BODY_MAX)
        return 0;
    for (size_t at = LEAF_PREFIX_LEN; is_valid && at < len;
         at += LEAF_PREFIX_LEN)
        is_valid = memcmp(data + at - LEAF_PREFIX_LEN, data + at,
                          LEAF_PREFIX_LEN) <= 0;
    REQUIRE_OK(records_new(&rs));
    REQUIRE_OK(put_list(rs, 1, earlier));
    REQUIRE((put_list(rs, 2, body) == ERR_OK) == is_valid);
    check_search(rs, is_valid ? body : earlier, earlier.ptr);
    /* Every second prefix spans two leaves. */
    for (size_t at = 0; at + LEAF_PREFIX_LEN <= len; at += LEAF_PREFIX_LEN / 2)
        check_search(rs, is_valid ? body : earlier, data + at);
    records_free(rs);
    return 0;
}

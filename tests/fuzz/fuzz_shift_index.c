/* links: firn_transfers */
/* The input is a list of spans. The search for them reads only held bytes of the base, and at most
 * four times the listed bytes. The base has the listed hash at each result. */
#include "blobs/anchor.h"
#include "blobs/block_list.h"
#include "fuzz.h"
#include "store/blob.h"
#include "transfers/matching/match_index.h"
#include "transfers/matching/shift_index.h"

#define SIZE (40 * TREE_GROUP + 123)
#define ABSENT_GROUP 20

static uint8_t content[SIZE];
static uint64_t bytes_read;

MOCK(blob_size);
MOCK(blob_has_groups);
MOCK(blob_copy_out);

uint64_t __wrap_blob_size(const struct blob *b, bool *is_proven)
{
    return SIZE;
}

bool __wrap_blob_has_groups(const struct blob *b, uint64_t begin, uint64_t end)
{
    REQUIRE(begin < end && end <= tree_groups(SIZE));
    return begin > ABSENT_GROUP || end <= ABSENT_GROUP;
}

ssize_t __wrap_blob_copy_out(const struct blob *b, uint64_t at, void *out,
                             size_t max)
{
    REQUIRE(at < SIZE && max <= SIZE - at);
    REQUIRE(__wrap_blob_has_groups(b, at / TREE_GROUP,
                                   (at + max - 1) / TREE_GROUP + 1));
    memcpy(out, content + at, max);
    bytes_read += max;
    return (ssize_t)max;
}

static struct shift_index *make_index(void)
{
    struct range held[] = {{0, ABSENT_GROUP},
                           {ABSENT_GROUP + 1, tree_groups(SIZE)}};
    struct shift_index *ix;
    uint32_t x = 1;

    for (size_t i = 0; i < SIZE; i++) {
        x = x * 1664525 + 1013904223;
        content[i] = (uint8_t)(x >> 24);
    }
    /* Only the mocks receive the blob. */
    REQUIRE_OK(
        shift_index_new((void *)content, &(struct ranges){held, 2, 2}, 1, &ix));
    while (shift_index_left(ix) > 0)
        shift_index_step(ix);
    return ix;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static struct shift_index *ix;
    struct range groups = {0, LIST_MAX_GROUPS};
    const struct list_format format = {SPAN_MAX_BLOCKS, ANCHOR_MIN_BITS};
    uint64_t from[LIST_MAX_GROUPS * GROUP_BLOCKS], listed = 0;
    struct block_list list;

    if (ix == NULL)
        ix = make_index();
    if (block_list_read(data, len, format, &(struct ranges){&groups, 1, 1},
                        &list) != ERR_OK)
        return 0;
    for (size_t i = 0; i < list.len; i++) {
        from[i] = MATCH_NONE;
        listed += (uint64_t)list.at[i].blocks * BLOCK_BYTES;
    }
    bytes_read = 0;
    shift_index_find(ix, &list, from);
    REQUIRE(bytes_read <= 4 * listed);
    for (size_t i = 0; i < list.len; i++)
        REQUIRE(from[i] == MATCH_NONE ||
                block_hash_matches(&list.at[i], content + from[i]));
    block_list_clear(&list);
    return 0;
}

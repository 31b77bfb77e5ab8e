/* links: firn_blobs */
#include <stdlib.h>

#include "blobs/block_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* The input is the response to a request for the groups 0 to 99 and 1000 to 1099. An
 * accepted list is sorted, is no larger than its encoding, and has hashes only of
 * requested blocks, and of each at most once. */
static void read_list(const uint8_t *bytes, size_t len, unsigned span)
{
    struct range at[] = {{0, 100}, {1000, 1100}};
    struct ranges asked = {.at = at, .len = 2, .cap = 2};
    struct block_list list;

    if (block_list_read(bytes, len, (struct list_format){.span = span}, &asked,
                        &list) != ERR_OK)
        return;
    if (list.len > len / 8 || list.groups.len > len / 3 ||
        ranges_has_any(&list.groups, INT64_MAX / TREE_GROUP + 1024, UINT64_MAX))
        abort();
    for (size_t i = 0; i < list.len; i++) {
        const struct block_hash *h = &list.at[i];

        if (h->blocks == 0 || h->blocks > (span > 0 ? span : 1) ||
            h->anchor > h->blocks * BLOCK_BYTES ||
            !ranges_has(&asked, h->block / GROUP_BLOCKS) ||
            !ranges_has(&asked, (h->block + h->blocks - 1) / GROUP_BLOCKS) ||
            (i > 0 && h->block < h[-1].block + h[-1].blocks))
            abort();
    }
    block_list_clear(&list);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    read_list(bytes, len, 0);
    read_list(bytes, len, 1);
    read_list(bytes, len, SPAN_MAX_BLOCKS);
    return 0;
}

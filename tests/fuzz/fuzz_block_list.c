/* links: firn_blobs */
#include <stdlib.h>

#include "blobs/block_list.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* The input is the response to a request for the groups 0 to 99 and 1000 to 1099. An
 * accepted list is sorted, is no larger than its encoding, and has hashes only of
 * requested blocks. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct range at[] = {{0, 100}, {1000, 1100}};
    struct ranges asked = {.at = at, .len = 2, .cap = 2};
    struct block_list list;

    if (block_list_read(bytes, len, &asked, &list) != ERR_OK)
        return 0;
    if (list.len > len / 8 || list.groups.len > len / 3 ||
        ranges_has_any(&list.groups, INT64_MAX / TREE_GROUP + 1024, UINT64_MAX))
        abort();
    for (size_t i = 0; i < list.len; i++)
        if (!ranges_has(&asked, list.at[i].block / GROUP_BLOCKS) ||
            (i > 0 && list.at[i].block <= list.at[i - 1].block))
            abort();
    block_list_clear(&list);
    return 0;
}

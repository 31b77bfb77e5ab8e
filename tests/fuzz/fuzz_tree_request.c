/* links: firn_blobs */
#include <stdlib.h>
#include <string.h>

#include "blobs/tree_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* Whatever is accepted as a request is within the limits, and means the same when
 * written and read again. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct tree_request r, again;
    uint64_t groups = 0;
    struct buf b;

    if (tree_request_read(bytes, len, &r) != ERR_OK)
        return 0;
    if (r.len > TREE_DIFF_MISSING ||
        (r.len > 0) != (r.kind == TREE_REQUEST_PARTS) ||
        r.groups_len > LIST_MAX_RANGES ||
        (r.groups_len > 0) != (r.kind >= TREE_REQUEST_BLOCKS) ||
        r.format.span > SPAN_MAX_BLOCKS ||
        (r.format.span > 0) != (r.kind == TREE_REQUEST_SPANS))
        abort();
    buf_init(&b, TREE_REQUEST_MAX);
    if (tree_request_write(&b, &r) != ERR_OK ||
        tree_request_read(b.ptr, b.len, &again) != ERR_OK ||
        again.kind != r.kind || again.format.span != r.format.span ||
        again.format.anchor_bits != r.format.anchor_bits ||
        again.len != r.len || again.groups_len != r.groups_len ||
        !hash_equal(&again.hash, &r.hash))
        abort();
    for (size_t i = 0; i < r.len; i++)
        if (again.parts[i].index != r.parts[i].index ||
            again.parts[i].levels != r.parts[i].levels ||
            r.parts[i].levels == 0 || r.parts[i].levels > TREE_PART_LEVELS)
            abort();
    for (size_t i = 0; i < r.groups_len; i++) {
        groups += r.groups[i].end - r.groups[i].begin;
        if (memcmp(&again.groups[i], &r.groups[i], sizeof r.groups[i]) != 0 ||
            r.groups[i].begin >= r.groups[i].end || groups > LIST_MAX_GROUPS ||
            (i > 0 && r.groups[i].begin < r.groups[i - 1].end))
            abort();
    }
    buf_clear(&b);
    return 0;
}

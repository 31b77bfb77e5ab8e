#include "crypto/outboard.h"

#include <string.h>

#include "base/holes.h"
#include "crypto/blake3.h"
#include "crypto/zeros.h"

struct outboard_node outboard_root(const struct hash *root, uint64_t size)
{
    return (struct outboard_node){.groups = tree_groups(size), .value = *root};
}

static bool is_parent_of(const struct outboard_node *n, const uint8_t *pair)
{
    struct hash value;

    /* The root is the first parent in the outboard. */
    blake3_parent(pair, n->index == 0, &value);
    return hash_equal(&value, &n->value);
}

bool outboard_split(const uint8_t *outboard, uint64_t size,
                    const struct outboard_node *n,
                    uint8_t pair[static TREE_PARENT],
                    struct outboard_node *left, struct outboard_node *right)
{
    struct outboard_node top = *n;
    uint64_t on_left = tree_left(top.groups);

    /* The copy is verified, because another thread may be writing the file. */
    if (!top.is_zero) {
        memcpy(pair, outboard + top.index * TREE_PARENT, TREE_PARENT);
        top.is_zero = !is_parent_of(&top, pair);
    }
    if (top.is_zero) {
        if (top.groups > ZEROS_MAX_GROUPS)
            return false;
        zeros_parent(size, top.first, top.groups, pair);
        if (!is_parent_of(&top, pair))
            return false;
    }
    *left = (struct outboard_node){.first = top.first,
                                   .groups = on_left,
                                   .index = top.index + 1,
                                   .is_zero = top.is_zero};
    *right = (struct outboard_node){.first = top.first + on_left,
                                    .groups = top.groups - on_left,
                                    .index = top.index + on_left,
                                    .is_zero = top.is_zero};
    memcpy(left->value.b, pair, HASH_SIZE);
    memcpy(right->value.b, pair + HASH_SIZE, HASH_SIZE);
    return true;
}

bool outboard_is_omitted(const uint8_t *outboard, uint64_t size,
                         const struct outboard_node *n)
{
    struct hash zeros;

    if (n->groups > ZEROS_MAX_GROUPS ||
        !holes_is_zero(outboard + n->index * TREE_PARENT, TREE_PARENT))
        return false;
    zeros_value(size, n->first, n->groups, &zeros);
    return hash_equal(&zeros, &n->value);
}

enum err outboard_read(const uint8_t *outboard, uint64_t size,
                       const struct outboard_node *n, uint64_t begin,
                       uint64_t end, const struct outboard_reader *r)
{
    struct outboard_node left, right;
    uint8_t pair[TREE_PARENT];
    enum err e;

    if (n->groups == 1 || n->first >= end || n->first + n->groups <= begin ||
        (r->skip != NULL && r->skip(r->arg, n)))
        return ERR_OK;
    if (!outboard_split(outboard, size, n, pair, &left, &right))
        return ERR_NOT_FOUND;
    e = r->sink(r->arg, n->index, pair, 1);
    if (e == ERR_OK)
        e = outboard_read(outboard, size, &left, begin, end, r);
    if (e == ERR_OK)
        e = outboard_read(outboard, size, &right, begin, end, r);
    return e;
}

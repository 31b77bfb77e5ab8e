/* One descent from the root serves both questions: every parent is compared
 * with what its parent says before its own children are looked at, and the
 * groups below right parents are hashed in batches. They differ only in what
 * happens at a right group, at a wrong one, and under a wrong parent.
 * Groups in a subtree of zeros are compared with zeros instead of being hashed. */
#include "crypto/bao_check.h"

#include <assert.h>
#include <stdlib.h>

#include "base/holes.h"
#include "base/ranges.h"
#include "crypto/outboard.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"

#define RUN 16 /* groups hashed at once */

struct group_check {
    uint64_t size;
    const uint8_t *outboard;
    uint64_t begin; /* groups asked for */
    uint64_t end;

    /* Bytes of a group: valid while fewer than RUN others are asked for. NULL:
     * only parents are checked. */
    enum err (*bytes)(struct group_check *c, uint64_t group,
                      const uint8_t **out);
    /* Anything but ERR_OK ends the descent. Groups come in order. */
    enum err (*right)(struct group_check *c, uint64_t group);
    enum err (*wrong)(struct group_check *c, uint64_t first);

    const uint8_t *data;             /* verify: of group `begin` */
    uint64_t first_bad;              /* verify */
    const struct bao_source *source; /* scan */
    struct ranges *valid;            /* scan */
    uint8_t *buffer;                 /* scan: RUN groups, when reading */
    const struct ranges *holes;      /* scan; may be NULL */
    struct ranges *zeros;            /* scan; may be NULL */

    size_t stack_len;
    struct outboard_node stack[TREE_MAX_DEPTH];
    size_t len; /* groups waiting to be hashed */
    uint64_t group[RUN];
    const uint8_t *at[RUN];
    struct hash expect[RUN];
};

/* Values of the waiting groups. Only the last group of a blob can be short,
 * and only the only one is the root. */
static void hash_waiting(struct group_check *c, struct hash value[RUN])
{
    size_t n = c->len;
    size_t len = tree_group_len(c->size, c->group[n - 1]);

    if (len < TREE_GROUP || tree_groups(c->size) == 1) {
        n--;
        tree_subtree(c->at[n], len, c->group[n] * TREE_GROUP_CHUNKS,
                     tree_groups(c->size) == 1, &value[n]);
    }
    tree_group_cvs_at(c->at, c->group, n, value);
}

static enum err flush(struct group_check *c)
{
    struct hash value[RUN];
    enum err e = ERR_OK;

    if (c->len == 0)
        return ERR_OK;
    hash_waiting(c, value);
    for (size_t i = 0; i < c->len && e == ERR_OK; i++) {
        uint64_t group = c->group[i];

        if (!hash_equal(&value[i], &c->expect[i])) {
            e = c->wrong(c, group);
            continue;
        }
        if (c->zeros != NULL &&
            holes_is_zero(c->at[i], tree_group_len(c->size, group)))
            e = ranges_add(c->zeros, group, group + 1);
        if (e == ERR_OK)
            e = c->right(c, group);
    }
    c->len = 0;
    return e;
}

static enum err on_group(struct group_check *c, const struct outboard_node *n)
{
    enum err e;

    if (c->bytes == NULL)
        return ERR_OK;
    e = c->bytes(c, n->first, &c->at[c->len]);
    if (e != ERR_OK)
        return e;
    c->group[c->len] = n->first;
    c->expect[c->len++] = n->value;
    return c->len == RUN ? flush(c) : ERR_OK;
}

static void push(struct group_check *c, const struct outboard_node *n)
{
    if (n->first >= c->end || n->first + n->groups <= c->begin)
        return;
    assert(c->stack_len < TREE_MAX_DEPTH);
    c->stack[c->stack_len++] = *n;
}

/* The tree has proven that `n` is all zeros, but the content may still differ. */
static enum err on_zeros(struct group_check *c, const struct outboard_node *n)
{
    uint64_t begin = n->first > c->begin ? n->first : c->begin;
    uint64_t end =
        n->first + n->groups < c->end ? n->first + n->groups : c->end;
    enum err e = flush(c);

    if (e == ERR_OK && c->zeros != NULL)
        e = ranges_add(c->zeros, n->first, n->first + n->groups);
    if (e != ERR_OK || c->bytes == NULL)
        return e;
    if (c->holes != NULL && ranges_has_all(c->holes, begin, end))
        return ranges_add(c->valid, begin, end);
    for (uint64_t group = begin; group < end && e == ERR_OK; group++) {
        const uint8_t *bytes;

        e = c->bytes(c, group, &bytes);
        if (e != ERR_OK)
            break;
        e = bytes == ZEROS_GROUP ||
                    holes_is_zero(bytes, tree_group_len(c->size, group))
                ? c->right(c, group)
                : c->wrong(c, group);
    }
    return e;
}

static enum err on_parent(struct group_check *c, const struct outboard_node *n)
{
    struct outboard_node left, right;
    uint8_t pair[TREE_PARENT];
    enum err e;

    if (outboard_is_omitted(c->outboard, c->size, n))
        return on_zeros(c, n);
    if (!outboard_split(c->outboard, c->size, n, pair, &left, &right)) {
        e = flush(c);
        return e != ERR_OK ? e : c->wrong(c, n->first);
    }
    if (left.is_zero)
        return on_zeros(c, n);
    push(c, &right);
    push(c, &left);
    return ERR_OK;
}

static enum err descend(struct group_check *c, const struct hash *root)
{
    struct outboard_node n = outboard_root(root, c->size);
    enum err e = ERR_OK;

    if (c->begin < c->end)
        push(c, &n);
    while (c->stack_len > 0 && e == ERR_OK) {
        n = c->stack[--c->stack_len];
        e = n.groups == 1 ? on_group(c, &n) : on_parent(c, &n);
    }
    return e != ERR_OK ? e : flush(c);
}

static enum err verify_bytes(struct group_check *c, uint64_t group,
                             const uint8_t **out)
{
    *out = c->data + (group - c->begin) * TREE_GROUP;
    return ERR_OK;
}

static enum err verify_right(struct group_check *c, uint64_t group)
{
    return ERR_OK;
}

static enum err verify_wrong(struct group_check *c, uint64_t first)
{
    c->first_bad = first > c->begin ? first : c->begin;
    return ERR_MISMATCH;
}

enum err bao_verify_groups(const struct hash *root, uint64_t size,
                           const uint8_t *outboard, uint64_t first, uint64_t n,
                           const uint8_t *data, uint64_t *first_bad)
{
    uint64_t groups = tree_groups(size);
    struct group_check c = {.size = size,
                            .outboard = outboard,
                            .begin = first,
                            .end = first + n,
                            .bytes = verify_bytes,
                            .right = verify_right,
                            .wrong = verify_wrong,
                            .data = data};
    enum err e;

    if (first > groups || n > groups - first)
        return ERR_INVALID;
    e = descend(&c, root);
    if (e == ERR_MISMATCH)
        *first_bad = c.first_bad;
    return e;
}

enum err bao_verify_parents(const struct hash *root, uint64_t size,
                            const uint8_t *outboard, uint64_t first, uint64_t n)
{
    uint64_t groups = tree_groups(size);
    struct group_check c = {.size = size,
                            .outboard = outboard,
                            .begin = first,
                            .end = first + n,
                            .wrong = verify_wrong};

    if (first > groups || n > groups - first)
        return ERR_INVALID;
    return descend(&c, root);
}

static enum err scan_bytes(struct group_check *c, uint64_t group,
                           const uint8_t **out)
{
    uint8_t *to;

    if (c->holes != NULL && ranges_has(c->holes, group)) {
        *out = ZEROS_GROUP;
        return ERR_OK;
    }
    if (c->source->data != NULL) {
        *out = c->source->data + group * TREE_GROUP;
        return ERR_OK;
    }
    to = c->buffer + c->len * TREE_GROUP;
    *out = to;
    return c->source->read(c->source->arg, group * TREE_GROUP, to,
                           tree_group_len(c->size, group));
}

static enum err scan_right(struct group_check *c, uint64_t group)
{
    return ranges_add(c->valid, group, group + 1);
}

static enum err scan_wrong(struct group_check *c, uint64_t first)
{
    return ERR_OK;
}

enum err bao_scan_sparse(const struct hash *root,
                         const struct bao_source *source,
                         const struct ranges *holes, uint64_t first, uint64_t n,
                         struct ranges *valid, struct ranges *zeros)
{
    struct group_check c = {.size = source->size,
                            .outboard = source->outboard,
                            .begin = first,
                            .end =
                                n > UINT64_MAX - first ? UINT64_MAX : first + n,
                            .bytes = scan_bytes,
                            .right = scan_right,
                            .wrong = scan_wrong,
                            .source = source,
                            .valid = valid,
                            .holes = holes,
                            .zeros = zeros};
    enum err e;

    if (source->data == NULL) {
        c.buffer = malloc(RUN * TREE_GROUP);
        if (c.buffer == NULL)
            return ERR_NOMEM;
    }
    e = descend(&c, root);
    free(c.buffer);
    return e;
}

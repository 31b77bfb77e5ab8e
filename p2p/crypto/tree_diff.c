#include "crypto/tree_diff.h"

#include <assert.h>
#include <string.h>

#include "base/buf.h"
#include "base/holes.h"
#include "crypto/blake3.h"
#include "crypto/outboard.h"
#include "crypto/zeros.h"

#define LARGE_BLOB (UINT64_C(4) << 30) /* bytes; see levels_of() */

/* Compute the children of `n` from `pair`. Returns false if `pair` does not
 * hash to the value of `n`. */
static bool split_node(const struct tree_diff_node *n, const uint8_t *pair,
                       struct tree_diff_node *left,
                       struct tree_diff_node *right)
{
    uint64_t on_left = tree_left(n->groups);
    struct hash value;

    /* The root is the first parent in the outboard. */
    blake3_parent(pair, n->index == 0, &value);
    if (!hash_equal(&value, &n->value))
        return false;
    *left = (struct tree_diff_node){
        .first = n->first, .groups = on_left, .index = n->index + 1};
    *right = (struct tree_diff_node){.first = n->first + on_left,
                                     .groups = n->groups - on_left,
                                     .index = n->index + on_left};
    memcpy(left->value.b, pair, HASH_SIZE);
    memcpy(right->value.b, pair + HASH_SIZE, HASH_SIZE);
    return true;
}

static struct tree_diff_node root_of(const struct hash *root, uint64_t size)
{
    return (struct tree_diff_node){.groups = tree_groups(size), .value = *root};
}

/* ---- parts of a tree ----------------------------------------------------*/

static enum err read_down(const struct tree_view *t,
                          const struct outboard_node *n, unsigned levels,
                          struct buf *out)
{
    struct outboard_node left, right;
    uint8_t pair[TREE_PARENT];
    enum err e;

    if (levels == 0 || n->groups == 1)
        return ERR_OK;
    if (!outboard_split(t->outboard, t->size, n, pair, &left, &right))
        return ERR_NOT_FOUND;
    e = buf_add(out, pair, TREE_PARENT);
    if (e == ERR_OK)
        e = read_down(t, &left, levels - 1, out);
    return e == ERR_OK ? read_down(t, &right, levels - 1, out) : e;
}

enum err tree_part_read(const struct tree_view *t, const struct tree_part *part,
                        struct buf *out)
{
    struct outboard_node n = outboard_root(&t->root, t->size), left, right;
    uint8_t pair[TREE_PARENT];
    size_t before = out->len;
    enum err e;

    if (part->levels == 0 || part->levels > TREE_PART_LEVELS ||
        part->index >= n.groups - 1)
        return ERR_INVALID;
    while (n.index < part->index) {
        if (!outboard_split(t->outboard, t->size, &n, pair, &left, &right))
            return ERR_NOT_FOUND;
        n = part->index < right.index ? left : right;
    }
    e = read_down(t, &n, part->levels, out);
    if (e != ERR_OK)
        out->len = before;
    return e;
}

/* ---- the end of a blob --------------------------------------------------*/

static bool is_last_group(const struct hash *expected, uint64_t size,
                          const uint8_t *bytes)
{
    uint64_t last = tree_groups(size) - 1;
    struct hash value;

    tree_subtree(bytes, tree_group_len(size, last), last * TREE_GROUP_CHUNKS,
                 last == 0, &value);
    return hash_equal(&value, expected);
}

enum err tree_end_read(const struct tree_view *t, const uint8_t *last,
                       struct buf *out)
{
    struct outboard_node n = outboard_root(&t->root, t->size), left;
    size_t before = out->len;
    enum err e = ERR_OK;

    while (e == ERR_OK && n.groups > 1) {
        uint8_t pair[TREE_PARENT];

        e = outboard_split(t->outboard, t->size, &n, pair, &left, &n)
                ? buf_add(out, pair, TREE_PARENT)
                : ERR_NOT_FOUND;
    }
    if (e == ERR_OK && !is_last_group(&n.value, t->size, last))
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        e = buf_add(out, last, tree_group_len(t->size, n.first));
    if (e != ERR_OK)
        out->len = before;
    return e;
}

enum err tree_end_check(const struct hash *root, uint64_t size,
                        const uint8_t *bytes, size_t len, tree_sink_fn *sink,
                        void *arg, const uint8_t **last)
{
    struct tree_diff_node n = root_of(root, size), left;
    const uint8_t *at = bytes, *end = bytes + len;
    uint64_t index;
    enum err e = ERR_OK;

    for (; n.groups > 1; at += TREE_PARENT)
        if (end - at < TREE_PARENT || !split_node(&n, at, &left, &n))
            return ERR_MISMATCH;
    if ((size_t)(end - at) != tree_group_len(size, n.first) ||
        !is_last_group(&n.value, size, at))
        return ERR_MISMATCH;
    *last = at;
    /* The size is now proven, and with it the indices of the parents. */
    n = root_of(root, size);
    for (at = bytes; n.groups > 1 && e == ERR_OK; at += TREE_PARENT) {
        index = n.index;
        (void)split_node(&n, at, &left, &n);
        e = sink(arg, index, at, 1);
    }
    return e;
}

/* ---- the comparison -----------------------------------------------------*/

static void push(struct tree_diff *d, const struct tree_diff_node *n)
{
    /* A descent pushes one node for each level, and each request pushes up to
     * TREE_DIFF_MISSING nodes for at least TREE_PART_LEVELS / 2 levels. */
    assert(d->stack_len < TREE_DIFF_STACK);
    d->stack[d->stack_len++] = *n;
}

void tree_diff_init(struct tree_diff *d, const struct tree_view *new,
                    const struct tree_view *old, tree_sink_fn *sink, void *arg)
{
    struct tree_diff_node root = root_of(&new->root, new->size);

    d->new = *new;
    d->sink = sink;
    d->arg = arg;
    d->missing_len = d->stack_len = d->parents_len = 0;
    d->differing = d->skip_groups = 0;
    d->old = *old;
    d->old_held = NULL;
    ranges_init(&d->same);
    push(d, &root);
}

void tree_diff_clear(struct tree_diff *d)
{
    ranges_clear(&d->same);
}

/* Consecutive parents are written in one call. */
static enum err write_parents(struct tree_diff *d)
{
    size_t n = d->parents_len;

    d->parents_len = 0;
    return n > 0 ? d->sink(d->arg, d->first_index, d->parents, n) : ERR_OK;
}

static enum err add_parent(struct tree_diff *d, uint64_t index,
                           const uint8_t *pair)
{
    enum err e = ERR_OK;

    if (d->parents_len == sizeof d->parents / TREE_PARENT ||
        index != d->first_index + d->parents_len)
        e = write_parents(d);
    if (d->parents_len == 0)
        d->first_index = index;
    memcpy(d->parents + d->parents_len++ * TREE_PARENT, pair, TREE_PARENT);
    return e;
}

/* Find the node of the old tree that covers the same groups; its value is not
 * set if it is the root. Returns false if the old blob ends within that range. */
static bool find_old(const struct tree_diff *d, const struct tree_diff_node *n,
                     uint64_t *index, const uint8_t **value)
{
    uint64_t first = 0, groups = tree_groups(d->old.size), at = 0;

    *value = NULL;
    while (first != n->first || groups != n->groups) {
        const uint8_t *pair = d->old.outboard + at * TREE_PARENT;
        uint64_t left;

        if (groups <= n->groups || n->first >= first + groups)
            return false;
        left = tree_left(groups);
        if (n->first < first + left) {
            *value = pair;
            groups = left;
            at++;
        } else {
            *value = pair + HASH_SIZE;
            first += left;
            groups -= left;
            at += left;
        }
    }
    *index = at;
    return true;
}

static unsigned depth_of(uint64_t groups)
{
    unsigned depth = 1;

    while (depth < 64 && (UINT64_C(1) << depth) < groups)
        depth++;
    return depth;
}

/* Divide `depth` levels evenly among the fewest requests of at most `max` levels. */
static unsigned divide_levels(unsigned depth, unsigned max)
{
    unsigned requests = (depth + max - 1) / max;

    return (depth + requests - 1) / requests;
}

/* A large blob may be mostly zeros, and the peer must hash those to which a part descends
 * below ZEROS_STEP_GROUPS. Parts therefore end at that level, and only the subtrees that
 * differ are followed further, in small parts. */
static unsigned levels_of(const struct tree_diff *d, uint64_t groups)
{
    unsigned depth = depth_of(groups);

    if (d->new.size <= LARGE_BLOB)
        return divide_levels(depth, TREE_PART_LEVELS);
    if (groups <= ZEROS_STEP_GROUPS)
        return divide_levels(depth, TREE_PART_LEVELS / 2);
    return divide_levels(depth - depth_of(ZEROS_STEP_GROUPS), TREE_PART_LEVELS);
}

static void request_part(struct tree_diff *d, const struct tree_diff_node *n)
{
    d->asked[d->missing_len] = *n;
    d->missing[d->missing_len++] = (struct tree_part){
        .index = n->index, .levels = levels_of(d, n->groups)};
}

/* The older tree has no values inside its subtrees of zeros. There the node is compared
 * with zeros instead, unless the caller has given up the details. */
static bool is_same(const struct tree_diff *d, const struct tree_diff_node *n,
                    const uint8_t *old_value)
{
    struct hash zeros;

    if (old_value == NULL)
        return false;
    if (memcmp(old_value, n->value.b, HASH_SIZE) == 0)
        return true;
    if (!holes_is_zero(old_value, HASH_SIZE) || n->groups > ZEROS_MAX_GROUPS ||
        d->skip_groups > 0)
        return false;
    zeros_value(d->new.size, n->first, n->groups, &zeros);
    return hash_equal(&zeros, &n->value);
}

/* A large subtree of zeros is fetched as one item if it differs, so the parents inside it are
 * neither followed nor stored. Stored parents would lead each later check to small subtrees, whose
 * zeros must be hashed. This check hashes nothing. */
static bool is_known_zeros(const struct tree_diff *d,
                           const struct tree_diff_node *n)
{
    struct hash zeros;

    if (n->groups < ZEROS_STEP_GROUPS || n->groups > ZEROS_MAX_GROUPS ||
        n->first + n->groups == tree_groups(d->new.size))
        return false;
    for (uint64_t at = 0; at < n->groups; at += ZEROS_STEP_GROUPS)
        if (!zeros_has_step(n->first + at))
            return false;
    zeros_value(d->new.size, n->first, n->groups, &zeros);
    return hash_equal(&zeros, &n->value);
}

/* Descend if either tree has the node's parent. If the older tree has it, the subtrees
 * are identical. An identical subtree whose parent the older tree lacks consists of zeros,
 * and needs no parents. */
static enum err compare_node(struct tree_diff *d,
                             const struct tree_diff_node *n)
{
    const uint8_t *value, *old_pair = NULL;
    struct tree_diff_node left, right;
    uint64_t index;
    enum err e = ERR_OK;

    if (d->old_held != NULL
            ? !ranges_has_any(d->old_held, n->first, n->first + n->groups)
            : n->first >= tree_groups(d->old.size))
        return ERR_OK;
    if (!find_old(d, n, &index, &value))
        value = NULL;
    else if (n->groups > 1)
        old_pair = d->old.outboard + index * TREE_PARENT;
    if (old_pair != NULL && split_node(n, old_pair, &left, &right)) {
        if (memcmp(d->new.outboard + n->index *TREE_PARENT, old_pair,
                   TREE_PARENT) != 0)
            e = add_parent(d, n->index, old_pair);
    } else if (is_same(d, n, value)) {
        return ranges_add(&d->same, n->first, n->first + n->groups);
    } else if (n->groups == 1) {
        d->differing++;
        return ERR_OK;
    } else if (is_known_zeros(d, n)) {
        return ERR_OK;
    } else if (!split_node(n, d->new.outboard + n->index *TREE_PARENT, &left,
                           &right)) {
        if (n->groups > d->skip_groups)
            request_part(d, n);
        return ERR_OK;
    }
    push(d, &right);
    push(d, &left);
    return e;
}

enum err tree_diff_run(struct tree_diff *d)
{
    enum err e = ERR_OK, written;

    for (size_t i = 0; e == ERR_OK && i < TREE_DIFF_NODES && d->stack_len > 0 &&
                       d->missing_len < TREE_DIFF_MISSING;
         i++) {
        struct tree_diff_node n = d->stack[--d->stack_len];

        e = compare_node(d, &n);
    }
    written = write_parents(d);
    if (e == ERR_OK)
        e = written;
    return e == ERR_OK && d->missing_len + d->stack_len > 0 ? ERR_AGAIN : e;
}

static void push_missing(struct tree_diff *d)
{
    while (d->missing_len > 0)
        push(d, &d->asked[--d->missing_len]);
}

void tree_diff_skip_leaves(struct tree_diff *d)
{
    d->skip_groups = UINT64_C(1) << TREE_PART_LEVELS;
    push_missing(d);
}

/* ---- received parts -----------------------------------------------------*/

static size_t count_parents(uint64_t groups, unsigned levels)
{
    uint64_t left;

    if (levels == 0 || groups == 1)
        return 0;
    left = tree_left(groups);
    return 1 + count_parents(left, levels - 1) +
           count_parents(groups - left, levels - 1);
}

static enum err take_down(struct tree_diff *d, const struct tree_diff_node *n,
                          unsigned levels, const uint8_t **at)
{
    struct tree_diff_node left, right;
    enum err e;

    if (levels == 0 || n->groups == 1)
        return ERR_OK;
    if (is_known_zeros(d, n)) {
        *at += count_parents(n->groups, levels) * TREE_PARENT;
        return ERR_OK;
    }
    if (!split_node(n, *at, &left, &right))
        return ERR_MISMATCH;
    e = add_parent(d, n->index, *at);
    *at += TREE_PARENT;
    if (e == ERR_OK)
        e = take_down(d, &left, levels - 1, at);
    return e == ERR_OK ? take_down(d, &right, levels - 1, at) : e;
}

enum err tree_diff_feed(struct tree_diff *d, const uint8_t *bytes, size_t len,
                        size_t *taken)
{
    const uint8_t *at = bytes, *end = bytes + len;
    enum err e = ERR_OK, written;
    size_t n = 0;

    for (; n < d->missing_len; n++) {
        unsigned levels = d->missing[n].levels;

        if ((size_t)(end - at) / TREE_PARENT <
            count_parents(d->asked[n].groups, levels))
            break;
        e = take_down(d, &d->asked[n], levels, &at);
        if (e != ERR_OK)
            break;
    }
    *taken = n;
    written = write_parents(d);
    push_missing(d);
    return e == ERR_OK ? written : e;
}

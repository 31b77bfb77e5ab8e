#include <assert.h>
#include <string.h>

#include "crypto/blake3.h"
#include "crypto/tree.h"

/* Groups hashed at once: enough that the parents just above the chunks fill
 * all lanes, few enough that the values stay in the first cache. */
#define RUN 16

uint64_t tree_chunks(uint64_t size)
{
    return size == 0 ? 1 : (size - 1) / TREE_CHUNK + 1;
}

uint64_t tree_groups(uint64_t size)
{
    return size == 0 ? 1 : (size - 1) / TREE_GROUP + 1;
}

uint64_t tree_outboard_size(uint64_t size)
{
    return TREE_PARENT * (tree_groups(size) - 1);
}

uint64_t tree_left(uint64_t n)
{
    assert(n >= 2);
    return UINT64_C(1) << (63 - __builtin_clzll(n - 1));
}

size_t tree_group_len(uint64_t size, uint64_t group)
{
    assert(group < tree_groups(size));
    if (size - group * TREE_GROUP < TREE_GROUP)
        return (size_t)(size - group * TREE_GROUP);
    return TREE_GROUP;
}

void tree_parent(const struct hash *left, const struct hash *right,
                 bool is_root, struct hash *out)
{
    uint8_t pair[TREE_PARENT];

    memcpy(pair, left->b, HASH_SIZE);
    memcpy(pair + HASH_SIZE, right->b, HASH_SIZE);
    blake3_parent(pair, is_root, out);
}

/* Values of the `n` whole chunks that begin at `data`. */
static void whole_chunks(const uint8_t *data, size_t n, uint64_t first,
                         struct hash out[])
{
    const uint8_t *at[TREE_GROUP_CHUNKS];
    uint64_t counter[TREE_GROUP_CHUNKS];

    assert(n <= TREE_GROUP_CHUNKS);
    if (n == 0)
        return;
    for (size_t i = 0; i < n; i++) {
        at[i] = data + i * TREE_CHUNK;
        counter[i] = first + i;
    }
    blake3_chunks(at, counter, n, out);
}

/* At most RUN groups: all their chunks, then level by level all parents. */
static void group_run(const uint8_t *const data[], const uint64_t group[],
                      size_t n, struct hash out[])
{
    struct hash v[RUN * TREE_GROUP_CHUNKS];
    size_t left = n * TREE_GROUP_CHUNKS;

    for (size_t i = 0; i < n; i++)
        whole_chunks(data[i], TREE_GROUP_CHUNKS, group[i] * TREE_GROUP_CHUNKS,
                     v + i * TREE_GROUP_CHUNKS);
    for (; left > 2 * n; left /= 2)
        blake3_parents(v[0].b, left / 2, v);
    blake3_parents(v[0].b, n, out);
}

void tree_group_cvs_at(const uint8_t *const data[], const uint64_t group[],
                       size_t n, struct hash out[])
{
    for (size_t i = 0; i < n; i += RUN)
        group_run(data + i, group + i, n - i < RUN ? n - i : RUN, out + i);
}

void tree_group_cvs(const uint8_t *data, size_t n, uint64_t first,
                    struct hash out[])
{
    const uint8_t *at[RUN];
    uint64_t group[RUN];

    for (size_t i = 0; i < n; i += RUN) {
        size_t some = n - i < RUN ? n - i : RUN;

        for (size_t j = 0; j < some; j++) {
            at[j] = data + (i + j) * TREE_GROUP;
            group[j] = first + i + j;
        }
        group_run(at, group, some, out + i);
    }
}

size_t tree_chunk_cvs(const void *data, size_t len, uint64_t first,
                      struct hash out[static TREE_GROUP_CHUNKS])
{
    const uint8_t *at = data;
    size_t whole = len / TREE_CHUNK;

    assert(len <= TREE_GROUP);
    whole_chunks(at, whole, first, out);
    if (len > 0 && len % TREE_CHUNK == 0)
        return whole;
    blake3_chunk(at + whole * TREE_CHUNK, len % TREE_CHUNK, first + whole,
                 false, &out[whole]);
    return whole + 1;
}

/* A piece of at most one group. */
static void small_subtree(const uint8_t *data, size_t len, uint64_t first,
                          bool is_root, struct hash *out)
{
    struct hash v[TREE_GROUP_CHUNKS];
    size_t n;

    if (len <= TREE_CHUNK) {
        blake3_chunk(data, len, first, is_root, out);
        return;
    }
    n = tree_chunk_cvs(data, len, first, v);
    tree_join(v, n, is_root, out);
}

void tree_subtree(const void *data, size_t len, uint64_t first_chunk,
                  bool is_root, struct hash *out)
{
    const uint8_t *at = data;
    uint64_t group = first_chunk / TREE_GROUP_CHUNKS;
    struct hash v[2 * RUN];
    struct tree_stack s;

    if (len <= TREE_GROUP) {
        small_subtree(at, len, first_chunk, is_root, out);
        return;
    }
    tree_stack_init(&s);
    while (len >= TREE_GROUP) {
        size_t n = len / TREE_GROUP < 2 * RUN ? len / TREE_GROUP : 2 * RUN;

        tree_group_cvs(at, n, group, v);
        tree_stack_push(&s, v, n);
        at += n * TREE_GROUP;
        len -= n * TREE_GROUP;
        group += n;
    }
    if (len > 0) {
        small_subtree(at, len, group * TREE_GROUP_CHUNKS, false, &v[0]);
        tree_stack_push(&s, v, 1);
    }
    tree_stack_join(&s, is_root, out);
}

void tree_join(const struct hash *values, uint64_t n, bool is_root,
               struct hash *out)
{
    struct tree_stack s;

    tree_stack_init(&s);
    tree_stack_push(&s, values, n);
    tree_stack_join(&s, is_root, out);
}

#define TREE_STACK_RUN 32 /* most values joined at once, a power of two */

void tree_stack_init(struct tree_stack *s)
{
    s->n = 0;
    s->len = 0;
}

/* The value of a whole subtree over `n` units that begins where the stack
 * ends; s->n must be a multiple of n. */
static void push_one(struct tree_stack *s, const struct hash *value, size_t n)
{
    while (s->len > (size_t)__builtin_popcountll(s->n)) {
        s->len--;
        tree_parent(&s->value[s->len - 1], &s->value[s->len], false,
                    &s->value[s->len - 1]);
    }
    assert(s->len < TREE_MAX_DEPTH);
    s->value[s->len++] = *value;
    s->n += n;
}

/* Join `n` values, a power of two from 2 on, down to the two on top, whose own
 * join must stay open. */
static void push_run(struct tree_stack *s, const struct hash *values, size_t n)
{
    struct hash v[TREE_STACK_RUN / 2];
    size_t left = n / 2;

    if (left == 1) {
        push_one(s, &values[0], 1);
        push_one(s, &values[1], 1);
        return;
    }
    blake3_parents(values[0].b, left, v);
    for (; left > 2; left /= 2)
        blake3_parents(v[0].b, left / 2, v);
    push_one(s, &v[0], n / 2);
    push_one(s, &v[1], n / 2);
}

/* The longest run that is a whole subtree where the stack now ends. */
static size_t run_at(const struct tree_stack *s, size_t n)
{
    size_t run = TREE_STACK_RUN;

    while (run > n || s->n % run != 0)
        run /= 2;
    return run;
}

void tree_stack_push(struct tree_stack *s, const struct hash *values, size_t n)
{
    while (n > 0) {
        size_t run = run_at(s, n);

        if (run == 1)
            push_one(s, values, 1);
        else
            push_run(s, values, run);
        values += run;
        n -= run;
    }
}

void tree_stack_join(const struct tree_stack *s, bool is_root, struct hash *out)
{
    struct hash right;

    assert(s->len > 0);
    right = s->value[s->len - 1];
    for (size_t i = s->len - 1; i > 0; i--)
        tree_parent(&s->value[i - 1], &right, is_root && i == 1, &right);
    *out = right;
}

/* Building the outboard: the tree is halved until BLOCK groups are left; the
 * parents of a block follow each other in the outboard, so they are computed
 * level by level with full lanes and given away in one run. */
#define BLOCK 256 /* groups, a power of two */

struct builder {
    tree_sink_fn *sink;
    void *arg;
};

/* Pre-order number of the node over values first .. first + n within the
 * block over `all` values. */
static size_t index_in_block(size_t all, size_t first, size_t n)
{
    size_t index = 0;

    while (all != n) {
        size_t left = tree_left(all);

        if (first < left) {
            index += 1;
            all = left;
        } else {
            index += left;
            first -= left;
            all -= left;
        }
    }
    return index;
}

/* Parents of one level: `len` values, each over `span` groups (the last over
 * what is left of `n`), are paired; an odd last one moves up unchanged. */
static size_t build_level(struct hash *v, size_t len, size_t span, size_t n,
                          bool is_root, uint8_t *parents)
{
    size_t pairs = len / 2;

    for (size_t i = 0; i < pairs; i++) {
        size_t first = 2 * i * span;
        size_t under = n - first < 2 * span ? n - first : 2 * span;

        memcpy(parents + TREE_PARENT * index_in_block(n, first, under),
               &v[2 * i], TREE_PARENT);
    }
    if (is_root && len == 2)
        tree_parent(&v[0], &v[1], true, &v[0]);
    else
        blake3_parents(v[0].b, pairs, v);
    if (len % 2 == 1)
        v[pairs] = v[len - 1];
    return (len + 1) / 2;
}

/* A subtree over 1..BLOCK groups, whose top is node `index`. */
static enum err build_block(const struct builder *b, const struct hash *values,
                            size_t n, uint64_t index, bool is_root,
                            struct hash *out)
{
    struct hash v[BLOCK];
    uint8_t parents[BLOCK * TREE_PARENT];
    size_t len = n;

    memcpy(v, values, n * sizeof *v);
    for (size_t span = 1; len > 1; span *= 2)
        len = build_level(v, len, span, n, is_root, parents);
    *out = v[0];
    if (b->sink == NULL || n == 1)
        return ERR_OK;
    return b->sink(b->arg, index, parents, n - 1);
}

/* As deep as the tree is above its blocks: 2^64 bytes give 42 levels. */
static enum err build(const struct builder *b, const struct hash *values,
                      uint64_t n, uint64_t index, bool is_root,
                      struct hash *out)
{
    struct hash pair[2];
    uint64_t left;
    enum err e;

    if (n <= BLOCK)
        return build_block(b, values, n, index, is_root, out);
    left = tree_left(n);
    e = build(b, values, left, index + 1, false, &pair[0]);
    if (e == ERR_OK)
        e = build(b, values + left, n - left, index + left, false, &pair[1]);
    if (e != ERR_OK)
        return e;
    tree_parent(&pair[0], &pair[1], is_root, out);
    return b->sink == NULL ? ERR_OK : b->sink(b->arg, index, pair[0].b, 1);
}

enum err tree_build_subtree(const struct hash *values, uint64_t n,
                            uint64_t index, tree_sink_fn *sink, void *arg,
                            struct hash *out)
{
    struct builder b = {.sink = sink, .arg = arg};
    struct hash top;
    enum err e;

    assert(n >= 1);
    e = build(&b, values, n, index, index == 0, &top);
    if (e == ERR_OK)
        *out = top;
    return e;
}

enum err tree_build_outboard(const struct hash *values, uint64_t n,
                             tree_sink_fn *sink, void *arg, struct hash *root)
{
    return tree_build_subtree(values, n, 0, sink, arg, root);
}

enum err tree_sink_memory(void *arg, uint64_t index, const uint8_t *parents,
                          size_t n)
{
    uint8_t *outboard = arg;

    memcpy(outboard + index * TREE_PARENT, parents, n * TREE_PARENT);
    return ERR_OK;
}

/* A group is hashed when it is known not to be the whole blob: the first one
 * waits in `carry` until a byte follows, all later ones are never the root. */
#define HASHER_RUN 32 /* groups hashed at once */

void hasher_init(struct hasher *h, hasher_values_fn *values, void *arg)
{
    h->values = values;
    h->arg = arg;
    h->size = 0;
    h->carry_len = 0;
    tree_stack_init(&h->stack);
}

static enum err take_values(struct hasher *h, const struct hash *values,
                            size_t n)
{
    tree_stack_push(&h->stack, values, n);
    return h->values == NULL ? ERR_OK : h->values(h->arg, values, n);
}

static enum err take_groups(struct hasher *h, const uint8_t *data, size_t n)
{
    struct hash v[HASHER_RUN];
    enum err e = ERR_OK;

    while (n > 0 && e == ERR_OK) {
        /* The first run is cut short so that all others are aligned in the
         * tree, where they are joined with full lanes. */
        size_t most = HASHER_RUN - (size_t)(h->stack.n % HASHER_RUN);
        size_t some = n < most ? n : most;

        tree_group_cvs(data, some, h->stack.n, v);
        e = take_values(h, v, some);
        data += some * TREE_GROUP;
        n -= some;
    }
    return e;
}

static size_t fill_carry(struct hasher *h, const uint8_t *bytes, size_t len)
{
    size_t some = TREE_GROUP - h->carry_len;

    if (some > len)
        some = len;
    memcpy(h->carry + h->carry_len, bytes, some);
    h->carry_len += some;
    return some;
}

enum err hasher_feed(struct hasher *h, const void *bytes, size_t len)
{
    const uint8_t *at = bytes;
    size_t whole;
    enum err e;

    if (len == 0)
        return ERR_OK;
    h->size += len;
    if (h->carry_len > 0 || h->stack.n == 0) {
        size_t some = fill_carry(h, at, len);

        at += some;
        len -= some;
        if (len == 0)
            return ERR_OK;
        e = take_groups(h, h->carry, 1);
        if (e != ERR_OK)
            return e;
        h->carry_len = 0;
    }
    whole = len / TREE_GROUP;
    e = take_groups(h, at, whole);
    if (e != ERR_OK)
        return e;
    (void)fill_carry(h, at + whole * TREE_GROUP, len % TREE_GROUP);
    return ERR_OK;
}

enum err hasher_finish(struct hasher *h, struct hash *root)
{
    bool is_root = h->stack.n == 0;
    struct hash last;
    enum err e;

    if (h->carry_len > 0 || is_root) {
        tree_subtree(h->carry, h->carry_len, h->stack.n * TREE_GROUP_CHUNKS,
                     is_root, &last);
        e = take_values(h, &last, 1);
        if (e != ERR_OK)
            return e;
    }
    tree_stack_join(&h->stack, true, root);
    return ERR_OK;
}

/* The comparison of two versions finds what a comparison of their bytes finds, and no
 * lie gets into the tree. */
#include "crypto/tree_diff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/holes.h"
#include "crypto/zeros.h"
#include "test.h"

struct version {
    uint8_t *data;
    size_t size;
    uint8_t *outboard;
    struct hash root;
};

static void hash_version(struct version *v)
{
    size_t groups = (size_t)tree_groups(v->size);
    struct hash *values = calloc(groups, sizeof *values);

    CHECK(values != NULL);
    for (size_t i = 0; i < groups; i++)
        tree_subtree(v->data + i * TREE_GROUP, tree_group_len(v->size, i),
                     i * TREE_GROUP_CHUNKS, groups == 1, &values[i]);
    v->outboard = malloc(tree_outboard_size(v->size) + 1);
    CHECK(v->outboard != NULL);
    CHECK_OK(tree_build_outboard(values, groups, tree_sink_memory, v->outboard,
                                 &v->root));
    free(values);
}

/* Group i begins with its number and the word of `mark`, and is zero apart from that. */
static void make_version(struct version *v, size_t size,
                         unsigned (*mark)(size_t group))
{
    v->size = size;
    v->data = calloc(1, size + 2 * sizeof(unsigned));
    CHECK(v->data != NULL);
    for (size_t i = 0; i * TREE_GROUP < size; i++) {
        unsigned head[2] = {(unsigned)i, mark(i)};

        memcpy(v->data + i * TREE_GROUP, head, sizeof head);
    }
    hash_version(v);
}

static void free_version(struct version *v)
{
    free(v->data);
    free(v->outboard);
}

static struct tree_view view_of(const struct version *v)
{
    return (struct tree_view){
        .root = v->root, .size = v->size, .outboard = v->outboard};
}

static unsigned same(size_t group)
{
    (void)group;
    return 1;
}

static unsigned all_different(size_t group)
{
    (void)group;
    return 2;
}

static unsigned one_different(size_t group)
{
    return group == 1234 ? 2 : 1;
}

static unsigned some_different(size_t group)
{
    return (group * 2654435761u >> 8) % 20 == 0 ? 2 : 1;
}

static unsigned begin_different(size_t group)
{
    return group < 300 ? 2 : 1;
}

/* ---- comparing ----------------------------------------------------------*/

struct comparison {
    struct tree_diff *diff;
    uint8_t *outboard; /* of the new version, as far as known */
    size_t requests, bytes;
};

static void begin(struct comparison *c, const struct version *new,
                  const struct version *old)
{
    struct tree_view known = view_of(new), base = view_of(old);

    *c = (struct comparison){.diff = malloc(sizeof *c->diff)};
    c->outboard = calloc(1, tree_outboard_size(new->size) + 1);
    CHECK(c->diff != NULL && c->outboard != NULL);
    known.outboard = c->outboard;
    tree_diff_init(c->diff, &known, &base, tree_sink_memory, c->outboard);
}

static void end(struct comparison *c)
{
    tree_diff_clear(c->diff);
    free(c->diff);
    free(c->outboard);
}

/* What another node would send, at most `max` bytes of it. */
static void answer(struct comparison *c, const struct version *new, size_t max)
{
    struct tree_view view = view_of(new);
    size_t taken, asked = c->diff->missing_len;
    struct buf b;

    buf_init(&b, SIZE_MAX);
    for (size_t i = 0; i < asked; i++)
        CHECK_OK(tree_part_read(&view, &c->diff->missing[i], &b));
    if (b.len > max)
        b.len = max;
    CHECK_OK(tree_diff_feed(c->diff, b.ptr, b.len, &taken));
    CHECK(taken > 0 && taken <= asked);
    c->requests++;
    c->bytes += b.len;
    buf_clear(&b);
}

static void check_same(const struct comparison *c, const struct version *new,
                       const struct version *old)
{
    for (size_t i = 0; i < tree_groups(new->size); i++) {
        size_t at = i * TREE_GROUP, len = tree_group_len(new->size, i);
        bool is_same = i < tree_groups(old->size) &&
                       tree_group_len(old->size, i) == len &&
                       memcmp(new->data + at, old->data + at, len) == 0;

        if (ranges_has(&c->diff->same, i) != is_same)
            test_fail(__FILE__, __LINE__, "group %zu of %zu and %zu bytes", i,
                      new->size, old->size);
    }
}

static void compare(struct comparison *c, const struct version *new,
                    const struct version *old, size_t max)
{
    enum err e;

    begin(c, new, old);
    while ((e = tree_diff_run(c->diff)) == ERR_AGAIN)
        answer(c, new, max);
    CHECK_OK(e);
    check_same(c, new, old);
}

static void check_versions(size_t new_size, size_t old_size,
                           unsigned (*mark)(size_t group))
{
    struct version new, old;
    struct comparison c;

    make_version(&old, old_size, same);
    make_version(&new, new_size, mark);
    compare(&c, &new, &old, SIZE_MAX);
    end(&c);
    free_version(&new);
    free_version(&old);
}

TEST(tree_diff, finds_what_the_bytes_say)
{
    static const size_t groups[] = {2, 3, 4, 5, 8, 9, 31, 64, 65, 1100};
    static const size_t more[] = {1025, TREE_GROUP};
    static unsigned (*const marks[])(size_t) = {
        same, all_different, one_different, some_different, begin_different};

    for (size_t g = 0; g < sizeof groups / sizeof *groups; g++)
        for (size_t m = 0; m < sizeof more / sizeof *more; m++)
            for (size_t k = 0; k < sizeof marks / sizeof *marks; k++) {
                size_t size = (groups[g] - 1) * TREE_GROUP + more[m];

                check_versions(size, size, marks[k]);
                check_versions(size, size + 5 * TREE_GROUP, marks[k]);
                check_versions(size + 3 * TREE_GROUP + 1, size, marks[k]);
                check_versions(size, 64 * TREE_GROUP, marks[k]);
            }
}

TEST(tree_diff, an_equal_version_needs_no_request)
{
    struct version v;
    struct comparison c;

    make_version(&v, 3000 * TREE_GROUP + 1, same);
    compare(&c, &v, &v, SIZE_MAX);
    CHECK_EQ_U64(c.requests, 0);
    CHECK(memcmp(c.outboard, v.outboard, tree_outboard_size(v.size)) == 0);
    end(&c);
    free_version(&v);
}

TEST(tree_diff, one_group_costs_a_small_part_of_the_tree)
{
    struct version new, old;
    struct comparison c;

    make_version(&old, 8000 * TREE_GROUP, same);
    make_version(&new, 8000 * TREE_GROUP, one_different);
    compare(&c, &new, &old, SIZE_MAX);
    CHECK_EQ_U64(ranges_count(&c.diff->same), 7999);
    CHECK(c.requests <= 2);
    CHECK(c.bytes < tree_outboard_size(new.size) / 20);
    end(&c);
    free_version(&new);
    free_version(&old);
}

/* Only the trees exist: the content would have 10 GB. */
TEST(tree_diff, a_large_tree_takes_several_calls)
{
    const size_t groups = TREE_DIFF_NODES * 5 / 8;
    struct version v = {.size = groups * TREE_GROUP};
    struct hash *values = calloc(groups, sizeof *values);
    struct comparison c;
    size_t calls = 1;

    CHECK(values != NULL);
    for (size_t i = 0; i < groups; i++)
        memcpy(values[i].b, &i, sizeof i);
    v.outboard = malloc(tree_outboard_size(v.size));
    CHECK(v.outboard != NULL);
    CHECK_OK(tree_build_outboard(values, groups, tree_sink_memory, v.outboard,
                                 &v.root));
    begin(&c, &v, &v);
    while (tree_diff_run(c.diff) == ERR_AGAIN) {
        CHECK_EQ_U64(c.diff->missing_len, 0);
        calls++;
    }
    CHECK_EQ_U64(calls, 2);
    CHECK(ranges_has_all(&c.diff->same, 0, groups));
    end(&c);
    free(values);
    free_version(&v);
}

TEST(tree_diff, answers_may_be_cut)
{
    struct version new, old;
    struct comparison c;

    make_version(&old, 3000 * TREE_GROUP, same);
    make_version(&new, 3000 * TREE_GROUP, some_different);
    compare(&c, &new, &old, TREE_PART_MAX + 100);
    end(&c);
    free_version(&new);
    free_version(&old);
}

TEST(tree_diff, a_damaged_old_tree_only_costs_requests)
{
    struct version new, old;
    struct comparison c;

    make_version(&old, 3000 * TREE_GROUP, same);
    make_version(&new, 3000 * TREE_GROUP, one_different);
    for (size_t i = 0; i < tree_outboard_size(old.size); i += 7001)
        old.outboard[i] ^= 1;
    begin(&c, &new, &old);
    while (tree_diff_run(c.diff) == ERR_AGAIN)
        answer(&c, &new, SIZE_MAX);
    CHECK(ranges_count(&c.diff->same) > 2900);
    CHECK(!ranges_has(&c.diff->same, 1234));
    end(&c);
    free_version(&new);
    free_version(&old);
}

/* ---- lies ---------------------------------------------------------------*/

TEST(tree_diff, no_wrong_parent_is_taken)
{
    struct version new, old;
    struct comparison c;
    struct buf b;
    size_t taken;

    make_version(&old, 500 * TREE_GROUP, same);
    make_version(&new, 500 * TREE_GROUP, some_different);
    for (size_t wrong = 0; wrong < 499; wrong += 13) {
        struct tree_view view = view_of(&new);

        begin(&c, &new, &old);
        CHECK_ERR(tree_diff_run(c.diff), ERR_AGAIN);
        buf_init(&b, SIZE_MAX);
        CHECK_OK(tree_part_read(&view, &c.diff->missing[0], &b));
        b.ptr[wrong * TREE_PARENT + wrong % TREE_PARENT] ^= 0x10;
        CHECK_ERR(tree_diff_feed(c.diff, b.ptr, b.len, &taken), ERR_MISMATCH);
        CHECK_EQ_U64(taken, 0);
        for (size_t i = 0; i < tree_outboard_size(new.size); i++)
            CHECK(c.outboard[i] == 0 || c.outboard[i] == new.outboard[i]);
        /* Another node is honest. */
        while (tree_diff_run(c.diff) == ERR_AGAIN)
            answer(&c, &new, SIZE_MAX);
        check_same(&c, &new, &old);
        buf_clear(&b);
        end(&c);
    }
    free_version(&new);
    free_version(&old);
}

TEST(tree_diff, parts_that_do_not_exist_or_are_not_known)
{
    struct version v;
    struct tree_view view;
    struct tree_part part = {.index = 99, .levels = 1};
    struct buf b;

    make_version(&v, 100 * TREE_GROUP, same);
    view = view_of(&v);
    buf_init(&b, SIZE_MAX);
    CHECK_ERR(tree_part_read(&view, &part, &b), ERR_INVALID);
    part.index = 98;
    CHECK_OK(tree_part_read(&view, &part, &b));
    CHECK_EQ_U64(b.len, TREE_PARENT);
    part.levels = 0;
    CHECK_ERR(tree_part_read(&view, &part, &b), ERR_INVALID);
    part.levels = TREE_PART_LEVELS + 1;
    CHECK_ERR(tree_part_read(&view, &part, &b), ERR_INVALID);
    part = (struct tree_part){.index = 0, .levels = 7};
    v.outboard[50 * TREE_PARENT] ^= 1;
    CHECK_ERR(tree_part_read(&view, &part, &b), ERR_NOT_FOUND);
    CHECK_EQ_U64(b.len, TREE_PARENT);
    buf_clear(&b);
    free_version(&v);
}

/* ---- the end ------------------------------------------------------------*/

static void check_end(size_t size)
{
    struct version v;
    struct tree_view view;
    const uint8_t *last;
    uint8_t *outboard;
    struct buf b;
    size_t begin;

    make_version(&v, size, same);
    view = view_of(&v);
    begin = (size_t)(tree_groups(size) - 1) * TREE_GROUP;
    outboard = calloc(1, tree_outboard_size(size) + 1);
    buf_init(&b, TREE_END_MAX);
    CHECK_OK(tree_end_read(&view, v.data + begin, &b));
    CHECK_OK(tree_end_check(&v.root, size, b.ptr, b.len, tree_sink_memory,
                            outboard, &last));
    CHECK(memcmp(last, v.data + begin, size - begin) == 0);
    /* No other size has this proof, and no other bytes prove this size. */
    for (int by = -3; by <= 3; by++)
        if (by != 0)
            CHECK_ERR(tree_end_check(&v.root, size + (size_t)(by * 9000), b.ptr,
                                     b.len, tree_sink_memory, NULL, &last),
                      ERR_MISMATCH);
    for (size_t i = 0; i < b.len; i += 997) {
        b.ptr[i] ^= 1;
        CHECK_ERR(tree_end_check(&v.root, size, b.ptr, b.len, tree_sink_memory,
                                 NULL, &last),
                  ERR_MISMATCH);
        b.ptr[i] ^= 1;
    }
    CHECK_ERR(tree_end_check(&v.root, size, b.ptr, b.len - 1, tree_sink_memory,
                             NULL, &last),
              ERR_MISMATCH);
    buf_clear(&b);
    free(outboard);
    free_version(&v);
}

TEST(tree_diff, the_end_proves_the_size)
{
    check_end(40000);
    check_end(64 * TREE_GROUP);
    check_end(64 * TREE_GROUP + 1);
    check_end(77 * TREE_GROUP + 5000);
}

/* Both versions begin with a step of zeros, and differ in the next group. */
TEST(tree_diff, no_parent_inside_a_step_of_zeros_is_stored)
{
    const size_t zeros = (size_t)ZEROS_STEP_GROUPS * TREE_GROUP;
    const size_t inner = (size_t)(ZEROS_STEP_GROUPS - 1) * TREE_PARENT;
    struct version v[2];
    struct comparison c;

    for (size_t i = 0; i < 2; i++) {
        v[i] = (struct version){calloc(1, zeros + 1), zeros + 1};
        CHECK(v[i].data != NULL);
        v[i].data[zeros] = (uint8_t)(i + 1);
        hash_version(&v[i]);
    }
    memset(v[0].outboard + TREE_PARENT, 0, inner); /* as a store keeps it */
    begin(&c, &v[1], &v[0]);
    while (tree_diff_run(c.diff) == ERR_AGAIN)
        answer(&c, &v[1], SIZE_MAX);
    CHECK_EQ_U64(ranges_count(&c.diff->same), ZEROS_STEP_GROUPS);
    CHECK(holes_is_zero(c.outboard + TREE_PARENT, inner));
    end(&c);
    free_version(&v[0]);
    free_version(&v[1]);
}

/* The built-in and cached values of zeros equal those of hashing them. */
#include "test.h"

#include <string.h>

#include "base/buf.h"
#include "base/rng.h"
#include "crypto/zero_table.h"
#include "crypto/zeros.h"

#define TIB (UINT64_C(1) << 40)
#define STEP ZEROS_STEP_GROUPS
#define TABLE_END ((uint64_t)ZERO_TABLE_LEN * STEP)

static struct hash hash_zeros(uint64_t first, size_t groups)
{
    static uint8_t zeros[STEP * TREE_GROUP];
    struct hash value;

    tree_subtree(zeros, groups * TREE_GROUP, first * TREE_GROUP_CHUNKS, false,
                 &value);
    return value;
}

/* Returns the number of groups that zeros_value() has hashed. */
static uint64_t check_value(uint64_t first, size_t groups)
{
    struct hash expected = hash_zeros(first, groups), value;
    uint64_t before = zeros_hashed_groups();

    zeros_value(64 * TIB, first, groups, &value);
    if (!hash_equal(&value, &expected))
        test_fail(__FILE__, __LINE__, "wrong value from group %llu on",
                  (unsigned long long)first);
    return zeros_hashed_groups() - before;
}

TEST(zeros, samples_of_the_table_are_correct)
{
    CHECK_EQ_U64(check_value(0, STEP), 0);
    CHECK_EQ_U64(check_value(TABLE_END - STEP, STEP), 0);
    for (int i = 0; i < 4; i++)
        CHECK_EQ_U64(check_value(rng_u64() % ZERO_TABLE_LEN * STEP, STEP), 0);
}

/* The hash depends on every value: `truncate -s 1T f && b3sum f` */
TEST(zeros, the_table_gives_the_hash_of_a_tib_of_zeros)
{
    uint64_t before = zeros_hashed_groups();
    char text[HASH_TEXT_SIZE];
    struct hash root;

    zeros_value(TIB, 0, tree_groups(TIB), &root);
    hash_format(&root, text);
    CHECK_STR(
        text,
        "9387bd9b2ff4c3d9baa8c65d491f51789b6ed2a000aa45b679f80d21c3cc5013");
    CHECK_EQ_U64(zeros_hashed_groups(), before);
}

TEST(zeros, other_values_are_hashed_once)
{
    CHECK(!zeros_has_step(TABLE_END));
    CHECK_EQ_U64(check_value(TABLE_END, STEP), STEP);
    CHECK(zeros_has_step(TABLE_END));
    CHECK_EQ_U64(check_value(TABLE_END, STEP), 0);
    for (int round = 0; round < 2; round++)
        for (uint64_t at = 64; at < 4 * TABLE_END; at += TABLE_END / 4)
            CHECK_EQ_U64(check_value(at, 64), round == 0 ? 64 : 0);
}

TEST(zeros, only_an_intact_export_fills_the_cache)
{
    const uint64_t first = 2 * TABLE_END;
    struct buf b;

    CHECK_EQ_U64(check_value(first, STEP), STEP);
    buf_init(&b, ZEROS_EXPORT_MAX);
    CHECK_OK(zeros_export(&b));
    /* Steps that are 16 TiB apart share an entry, so this evicts the value. */
    CHECK_EQ_U64(check_value(first + 16 * TIB / TREE_GROUP, STEP), STEP);

    for (size_t i = 0; i < b.len; i++) {
        CHECK_ERR(zeros_import(b.ptr, i), ERR_CORRUPT);
        b.ptr[i] ^= 1;
        CHECK_ERR(zeros_import(b.ptr, b.len), ERR_CORRUPT);
        b.ptr[i] ^= 1;
    }
    CHECK(!zeros_has_step(first));
    CHECK_OK(zeros_import(b.ptr, b.len));
    CHECK_EQ_U64(check_value(first, STEP), 0);
    buf_clear(&b);
}

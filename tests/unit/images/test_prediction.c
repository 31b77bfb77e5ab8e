#include "images/prediction.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

static uint64_t now_ms;

/* Returns the name that is predicted after this boot, or "". */
static const char *boot(struct prediction *p, const char *name)
{
    const struct image_sequence *s;

    now_ms += 600000;
    prediction_record(p, now_ms, name);
    s = prediction_next(p);
    return s != NULL ? s->next : "";
}

static void repeat(struct prediction *p, const char *first, const char *next,
                   int times)
{
    for (int i = 0; i < times; i++) {
        boot(p, first);
        boot(p, next);
    }
}

TEST(prediction, a_sequence_is_predicted_after_three_occurrences)
{
    struct prediction p = {0};

    for (int i = 0; i < 3; i++) {
        CHECK_STR(boot(&p, "a"), "");
        boot(&p, "b");
    }
    CHECK_STR(boot(&p, "a"), "b");
    prediction_clear(&p);
}

TEST(prediction, the_most_frequent_successor_within_an_hour_is_predicted)
{
    struct prediction p = {0};

    repeat(&p, "a", "c", 4);
    repeat(&p, "a", "b", 3);
    for (int i = 0; i < 9; i++) {
        boot(&p, "a");
        now_ms += 3600000;
        boot(&p, "b");
    }
    CHECK_STR(boot(&p, "a"), "c");
    prediction_clear(&p);
}

TEST(prediction, a_new_order_overtakes_one_that_has_lasted_long)
{
    struct prediction p = {0};

    repeat(&p, "a", "b", 1000);
    repeat(&p, "a", "c", 16);
    CHECK_STR(boot(&p, "a"), "c");
    prediction_clear(&p);
}

TEST(prediction, a_full_table_forgets_the_least_recent_sequence)
{
    struct prediction p = {0};
    char name[32];

    repeat(&p, "daily", "b", 3);
    repeat(&p, "retired", "b", 3);
    for (int i = 0; i < PREDICTION_SEQUENCES_MAX; i++) {
        snprintf(name, sizeof name, "build-%d", i);
        boot(&p, name);
        if (i == PREDICTION_SEQUENCES_MAX / 2)
            repeat(&p, "daily", "b", 1);
    }
    repeat(&p, "new", "b", 3);
    CHECK_EQ_U64(p.len, PREDICTION_SEQUENCES_MAX);
    CHECK_STR(boot(&p, "new"), "b");
    CHECK_STR(boot(&p, "daily"), "b");
    CHECK_STR(boot(&p, "retired"), "");
    prediction_clear(&p);
}

TEST(prediction, only_valid_lines_are_read_and_written_again)
{
    char bad[][20] = {"",         "a b 3",    "a b c ",   "a b c 3 4",
                      "a b c -1", "a b c 17", "a/ b c 3", "a  c 3"};
    char good[] = "a b stable 3";
    struct prediction p = {0};
    struct buf text;

    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        CHECK(prediction_parse_line(&p, bad[i]) == ERR_CORRUPT);
    CHECK(prediction_parse_line(&p, good) == ERR_OK);
    CHECK_STR(boot(&p, "a"), "b");
    buf_init(&text, SIZE_MAX);
    CHECK(prediction_format(&p, &text) == ERR_OK);
    CHECK(buf_add_u8(&text, 0) == ERR_OK);
    CHECK_STR((const char *)text.ptr, "a b stable 3\n");
    buf_clear(&text);
    prediction_clear(&p);
}

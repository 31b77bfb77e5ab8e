#include "images/habits.h"

#include "test.h"

static const struct hash a = {{1}}, b = {{2}}, c = {{3}};

static uint64_t now;

static void start(struct habits *h, const struct hash *image)
{
    now += 600000;
    habits_start(h, now, image);
}

TEST(habits, a_sequence_is_predicted_after_three_occurrences)
{
    struct habits h;
    struct hash next;

    habits_init(&h);
    CHECK(!habits_next(&h, &next));
    for (int i = 0; i < 3; i++) {
        start(&h, &a);
        CHECK(!habits_next(&h, &next));
        start(&h, &b);
    }
    start(&h, &a);
    CHECK(habits_next(&h, &next) && hash_equal(&next, &b));
    CHECK(!habits_next(&h, &next));
    start(&h, &b);
    CHECK_EQ_U64(h.used, 1);
    habits_clear(&h);
}

TEST(habits, the_most_frequent_successor_within_an_hour_is_predicted)
{
    struct habits h;
    struct hash next;

    habits_init(&h);
    for (int i = 0; i < 7; i++) {
        start(&h, &a);
        start(&h, i % 7 < 3 ? &b : &c);
    }
    for (int i = 0; i < 9; i++) {
        start(&h, &a);
        now += 3600000;
        start(&h, &b);
    }
    start(&h, &a);
    CHECK(habits_next(&h, &next) && hash_equal(&next, &c));
    habits_clear(&h);
}

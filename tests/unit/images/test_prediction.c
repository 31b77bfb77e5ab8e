#include "images/prediction.h"

#include "test.h"

static const struct hash a = {{1}}, b = {{2}}, c = {{3}};

static uint64_t now;

static void start(struct prediction *h, const struct hash *image)
{
    now += 600000;
    prediction_record(h, now, image);
}

TEST(prediction, a_sequence_is_predicted_after_three_occurrences)
{
    struct prediction h;
    struct hash next;

    prediction_init(&h);
    CHECK(!prediction_next(&h, &next));
    for (int i = 0; i < 3; i++) {
        start(&h, &a);
        CHECK(!prediction_next(&h, &next));
        start(&h, &b);
    }
    start(&h, &a);
    CHECK(prediction_next(&h, &next) && hash_equal(&next, &b));
    CHECK(!prediction_next(&h, &next));
    start(&h, &b);
    CHECK_EQ_U64(h.used, 1);
    prediction_clear(&h);
}

TEST(prediction, the_most_frequent_successor_within_an_hour_is_predicted)
{
    struct prediction h;
    struct hash next;

    prediction_init(&h);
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
    CHECK(prediction_next(&h, &next) && hash_equal(&next, &c));
    prediction_clear(&h);
}

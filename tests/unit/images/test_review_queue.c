/* The order in which versions are reviewed. */
#include "images/reviews/review_queue.h"

#include <string.h>

#include "test.h"

static struct review_queue q;

static bool add(const char *version, uint64_t at_ms)
{
    return review_queue_add(&q, "base", version, at_ms) == ERR_OK;
}

/* Takes all versions that are available, and compares their concatenation. */
static bool yields(uint64_t now_ms, const char *expected)
{
    struct version_name v;

    while (review_queue_take(&q, now_ms, &v)) {
        if (strcmp(v.name, "base") != 0 || *v.version != *expected++)
            return false;
    }
    return *expected == '\0';
}

TEST(review_queue, a_ready_version_is_taken_once_and_keeps_its_place)
{
    review_queue_init(&q);
    CHECK(add("1", REVIEW_NOW) && add("2", REVIEW_NOW) && add("1", REVIEW_NOW));
    CHECK(add("1", 50));
    CHECK(yields(10, "12"));
    CHECK(yields(100, ""));
    review_queue_clear(&q);
}

TEST(review_queue, the_earliest_time_of_a_version_applies)
{
    review_queue_init(&q);
    CHECK(add("1", 300) && add("1", 100) && add("1", 400));
    CHECK(add("2", 200) && add("3", 500) && add("3", REVIEW_NOW));
    CHECK(yields(99, "3"));
    CHECK(q.next_ms == 100);
    CHECK(yields(100, "1"));
    CHECK(q.next_ms == 200);
    CHECK(yields(1000, "2"));
    CHECK(q.next_ms == UINT64_MAX);
    review_queue_clear(&q);
}

TEST(review_queue, a_cleared_queue_is_empty)
{
    review_queue_init(&q);
    CHECK(add("5", REVIEW_NOW) && add("6", 900));
    review_queue_clear(&q);
    CHECK(yields(1000, ""));
}

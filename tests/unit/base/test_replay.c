#include "base/replay.h"

#include <stdlib.h>

#include "test.h"

#define SLOTS 4

static struct replay_record *slots[SLOTS];
static struct replay r;

static void open_replay(size_t max_bytes)
{
    r = (struct replay){
        .slots = slots, .max_len = SLOTS, .max_bytes = max_bytes};
}

static void add(uint64_t number, size_t size)
{
    struct replay_record *record = malloc(sizeof *record);

    CHECK(record != NULL);
    replay_add(&r, number, record, size);
}

/* The numbers of all records as decimal digits, oldest first. */
static uint64_t digits(void)
{
    uint64_t all = 0;

    for (const struct replay_record *it = replay_after(&r, 0); it != NULL;
         it = replay_after(&r, it->number))
        all = all * 10 + it->number;
    return all;
}

static uint64_t number_of(const struct replay_record *record)
{
    return record != NULL ? record->number : 0;
}

TEST(replay, finds_the_neighbors_of_any_number)
{
    open_replay(100);
    CHECK(replay_after(&r, 0) == NULL && replay_before(&r, 9) == NULL);
    add(2, 1);
    add(5, 1);
    CHECK_EQ_U64(number_of(replay_after(&r, 2)), 5);
    CHECK_EQ_U64(number_of(replay_after(&r, 3)), 5);
    CHECK_EQ_U64(number_of(replay_before(&r, 5)), 2);
    CHECK_EQ_U64(number_of(replay_before(&r, UINT64_MAX)), 5);
    CHECK(replay_after(&r, 5) == NULL && replay_before(&r, 2) == NULL);
    CHECK(replay_before(&r, 0) == NULL);
    replay_reset(&r, 0);
}

TEST(replay, evicts_the_oldest_records_at_either_limit)
{
    open_replay(100);
    for (uint64_t n = 1; n <= 6; n++)
        add(n, 10);
    CHECK_EQ_U64(digits(), 3456);
    CHECK_EQ_U64(r.lost, 2);
    add(7, 90);
    CHECK_EQ_U64(digits(), 67);
    CHECK_EQ_U64(r.lost, 5);
    replay_reset(&r, 0);
}

TEST(replay, a_removed_record_frees_its_slot_and_is_not_lost)
{
    open_replay(100);
    for (uint64_t n = 1; n <= 6; n++)
        add(n, 10);
    replay_remove(&r, 4);
    add(7, 10);
    CHECK_EQ_U64(digits(), 3567);
    CHECK_EQ_U64(r.lost, 2);
    replay_reset(&r, 0);
}

TEST(replay, a_failed_allocation_stays_lost_after_older_evictions)
{
    open_replay(100);
    add(1, 100);
    replay_add(&r, 2, NULL, 1);
    add(3, 1);
    CHECK_EQ_U64(digits(), 3);
    CHECK_EQ_U64(r.lost, 2);
    replay_reset(&r, 0);
}

TEST(replay, a_reset_may_lower_the_number)
{
    open_replay(100);
    add(8, 1);
    replay_reset(&r, 3);
    CHECK(r.newest == 3 && r.lost == 3 && r.bytes == 0);
    add(4, 1);
    CHECK_EQ_U64(digits(), 4);
    replay_reset(&r, 0);
}

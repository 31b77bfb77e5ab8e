#include "images/boot_recorder.h"
#include "test.h"

#define KIB 1024u
#define MIB (1024u * KIB)

static struct boot_recorder boot;
static struct ranges list;

static void read_at(uint64_t now_ms, uint64_t offset, uint64_t len)
{
    CHECK_OK(boot_recorder_read(&boot, now_ms, offset, len));
}

static void list_at_most(size_t max)
{
    ranges_clear(&list);
    CHECK_OK(boot_recorder_list(&boot, max, &list));
}

static void check_range(size_t i, uint64_t begin, uint64_t end)
{
    CHECK(i < list.len);
    CHECK_EQ_U64(list.at[i].begin, begin);
    CHECK_EQ_U64(list.at[i].end, end);
}

static void clear(void)
{
    ranges_clear(&list);
    boot_recorder_clear(&boot);
}

TEST(boot_recorder, scattered_reads_are_merged_and_in_order)
{
    boot_recorder_init(&boot);
    list_at_most(10);
    CHECK_EQ_U64(list.len, 0);
    read_at(0, 5 * MIB, 4 * KIB);
    read_at(1, 512, 512);
    read_at(2, 5 * MIB + 20 * KIB, 4 * KIB);
    read_at(3, 5 * MIB, 4 * KIB);
    list_at_most(10);
    CHECK_EQ_U64(list.len, 2);
    check_range(0, 0, 16 * KIB);
    check_range(1, 5 * MIB, 5 * MIB + 32 * KIB);
    clear();
}

TEST(boot_recorder, only_the_first_two_minutes_are_recorded)
{
    boot_recorder_init(&boot);
    read_at(1000, 0, 512);
    read_at(1000 + BOOT_MS - 1, MIB, 512);
    CHECK(!boot_recorder_is_over(&boot, 1000 + BOOT_MS - 1));
    CHECK(boot_recorder_is_over(&boot, 1000 + BOOT_MS));
    read_at(1000 + BOOT_MS, 2 * MIB, 512);
    list_at_most(10);
    CHECK_EQ_U64(list.len, 2);
    clear();
}

TEST(boot_recorder, a_sequential_copy_does_not_fill_the_profile)
{
    boot_recorder_init(&boot);
    for (uint64_t at = 0; at < 100 * MIB; at += 128 * KIB) {
        read_at(0, at, 128 * KIB);
        read_at(0, 200 * MIB + 2 * at, 4 * KIB);
    }
    list_at_most(1000);
    check_range(0, 0, BOOT_RUN_MAX);
    check_range(1, 200 * MIB, 200 * MIB + 16 * KIB);
    CHECK_EQ_U64(list.len, 801);
    clear();
}

TEST(boot_recorder, recording_stops_at_the_size_limit)
{
    boot_recorder_init(&boot);
    for (uint64_t i = 0; i < 1000; i++)
        read_at(0, i * 10 * MIB, MIB);
    CHECK_EQ_U64(boot.count * 16 * KIB, BOOT_MAX_BYTES);
    CHECK(boot_recorder_is_over(&boot, 0));
    clear();
}

TEST(boot_recorder, a_short_list_merges_the_closest_ranges)
{
    boot_recorder_init(&boot);
    read_at(0, 0, 16 * KIB);
    read_at(0, 64 * KIB, 16 * KIB);
    read_at(0, 10 * MIB, 16 * KIB);
    read_at(0, 90 * MIB, 16 * KIB);
    list_at_most(3);
    CHECK_EQ_U64(list.len, 3);
    check_range(0, 0, 80 * KIB);
    list_at_most(1);
    CHECK_EQ_U64(list.len, 1);
    check_range(0, 0, 90 * MIB + 16 * KIB);
    clear();
}

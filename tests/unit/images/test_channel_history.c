#include "images/channel_history.h"

#include <stdio.h>
#include <string.h>

#include "test.h"

/* The content of each version is the hash of its name, unless `is_known` is false. */
static void add_move(struct channel_history *h, const char *from,
                     const char *to, uint64_t revision, bool is_known)
{
    struct channel_move m = {.from_revision = revision - 1,
                             .revision = revision};
    struct channel_target left = {0};

    snprintf(m.from, sizeof m.from, "%s", from);
    snprintf(m.to, sizeof m.to, "%s", to);
    snprintf(left.version, sizeof left.version, "%s", from);
    hash_bytes(to, strlen(to), &m.hash);
    if (is_known)
        hash_bytes(from, strlen(from), &left.hash);
    channel_history_add(h, &m, &left);
}

static const char *previous_of(const struct channel_history *h,
                               const char *version, uint64_t revision)
{
    struct channel_target current = {.revision = revision};
    const struct channel_target *t;

    snprintf(current.version, sizeof current.version, "%s", version);
    t = channel_history_previous(h, &current);
    return t != NULL ? t->version : "";
}

TEST(channel_history, records_may_arrive_in_any_order)
{
    struct channel_history h = {0};

    add_move(&h, "c", "c", 4, true);
    add_move(&h, "", "a", 1, true);
    CHECK_STR(previous_of(&h, "c", 4), "");
    add_move(&h, "b", "c", 3, true);
    add_move(&h, "a", "b", 2, true);
    CHECK_STR(previous_of(&h, "c", 4), "b");
    CHECK_STR(previous_of(&h, "c", 5), "");
}

TEST(channel_history, renewals_displace_no_move_and_hide_no_gap)
{
    struct channel_history h = {0};

    add_move(&h, "a", "b", 1, true);
    for (uint64_t revision = 2; revision <= 100; revision++)
        add_move(&h, "b", "b", revision, true);
    CHECK(h.len == CHANNEL_HISTORY_MIN);
    CHECK_STR(previous_of(&h, "b", 100), "a");
    add_move(&h, "b", "b", 103, true);
    CHECK_STR(previous_of(&h, "b", 103), "");
}

TEST(channel_history, an_unknown_content_comes_from_the_earlier_move)
{
    struct channel_history h = {0};
    struct hash expected;

    add_move(&h, "", "a", 1, true);
    add_move(&h, "a", "b", 2, false);
    hash_bytes("a", 1, &expected);
    CHECK(hash_equal(&h.previous.hash, &expected));
}

TEST(channel_history, a_full_history_drops_the_oldest_moves)
{
    struct channel_history h = {0};

    for (uint64_t revision = 2; revision <= 41; revision++)
        add_move(&h, revision % 2 ? "a" : "b", revision % 2 ? "b" : "a",
                 revision, true);
    add_move(&h, "", "b", 1, true);
    CHECK(h.len == CHANNEL_HISTORY_MAX);
    CHECK(h.moves[h.len - 1].revision == 42 - CHANNEL_HISTORY_MAX);
    CHECK_STR(previous_of(&h, "b", 41), "a");
}

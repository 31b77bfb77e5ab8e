/* The choice of the newest content of a name, and the versions in FOUND. */
#include "peers/newest.h"
#include "peers/peer_wire.h"
#include "test.h"

/* The node and the blob are each identified by one byte. */
static struct name_offer offer(uint8_t node, size_t place, uint8_t blob,
                               enum name_origin origin, uint64_t added_ms)
{
    return (struct name_offer){.node = {{node}},
                               .place = place,
                               .hash = {{blob}},
                               .version = {origin, added_ms}};
}

/* The blob that is chosen, or 0. */
static uint8_t choose(const struct name_offer *at, size_t len)
{
    const struct name_offer *newest;

    return newest_choose(at, len, &newest) == ERR_OK ? newest->hash.b[0] : 0;
}

TEST(newest, a_later_download_does_not_outdate_the_owner)
{
    struct name_offer at[] = {offer(1, 0, 1, NAME_COPY, 900),
                              offer(2, 0, 2, NAME_OWN, 200),
                              offer(2, 1, 1, NAME_OWN, 100)};

    CHECK_EQ_U64(choose(at, 3), 2);
    CHECK(!newest_is_rival(&at[0], &at[1]));
    CHECK_EQ_U64(choose(at, 0), 0);
}

TEST(newest, a_seen_version_counts_only_while_its_owner_is_offline)
{
    struct name_offer at[] = {offer(1, 0, 3, NAME_COPY, 900),
                              offer(2, 0, 2, NAME_SEEN, 200),
                              offer(3, 0, 1, NAME_OWN, 100)};

    CHECK_EQ_U64(choose(at, 3), 1);
    CHECK_EQ_U64(choose(at, 2), 2);
    at[1].is_owner_offline = true;
    CHECK_EQ_U64(choose(at, 3), 2);
    CHECK(newest_is_rival(&at[2], &at[1]));
}

TEST(newest, a_tie_does_not_depend_on_the_order_of_responses)
{
    struct name_offer at[] = {offer(1, 0, 1, NAME_OWN, 5),
                              offer(2, 0, 2, NAME_OWN, 5),
                              offer(1, 0, 1, NAME_OWN, 5)};

    CHECK_EQ_U64(choose(at, 2), choose(at + 1, 2));
}

TEST(newest, only_a_proven_clock_difference_is_corrected)
{
    CHECK_EQ_U64(newest_convert_time(400, 1020, 1000, 1050), 400);
    CHECK_EQ_U64(newest_convert_time(5400, 6050, 1000, 1050), 400);
    CHECK_EQ_U64(newest_convert_time(100, 700, 1000, 1050), 400);
    CHECK_EQ_U64(newest_convert_time(1, INT64_MAX, 1000, 1050), 0);
}

TEST(newest, aliases_follow_the_other_matches)
{
    struct node_match in[] = {
        {.version = {NAME_OWN, 7}},
        {.size = 3, .version = {NAME_SEEN, 5, {{4}}}, .is_alias = true}};
    struct node_match out[NODE_MATCHES_MAX];

    for (size_t named = 0; named <= 1; named++) {
        struct node_frame f;
        uint64_t request;
        size_t len;
        struct buf b;

        buf_init(&b, NODE_FRAME_MAX);
        CHECK_OK(node_write_found(&b, 1, in + 1 - named, named + 1));
        CHECK_OK(node_frame_read(b.ptr, b.len, &f, &len));
        CHECK_OK(node_read_found(&f, &request, out, &len));
        CHECK_EQ_U64(len, named + 1);
        CHECK(out[named].is_alias && out[named].size == 3);
        CHECK_EQ_U64(out[named].version.added_ms, 5);
        f.len--;
        CHECK_OK(node_read_found(&f, &request, out, &len));
        CHECK_EQ_U64(len, named);
        buf_clear(&b);
    }
}

TEST(newest, found_carries_versions_and_tolerates_their_absence)
{
    struct node_match in[] = {{.version = {NAME_OWN, 7}, .now_ms = 9},
                              {.version = {NAME_SEEN, 5, {{4}}}, .now_ms = 9}};
    struct node_match out[NODE_MATCHES_MAX];
    struct node_frame f;
    uint64_t request;
    size_t len;
    struct buf b;

    buf_init(&b, NODE_FRAME_MAX);
    CHECK_OK(node_write_found(&b, 1, in, 2));
    CHECK_OK(node_frame_read(b.ptr, b.len, &f, &len));
    CHECK_OK(node_read_found(&f, &request, out, &len));
    CHECK_EQ_U64(out[0].version.added_ms, 7);
    CHECK_EQ_U64(out[1].now_ms, 9);
    CHECK_EQ_U64(out[1].version.owner.b[0], 4);
    f.len--;
    CHECK_OK(node_read_found(&f, &request, out, &len));
    CHECK(len == 2 && out[0].version.origin == NAME_UNKNOWN);
    buf_clear(&b);
}

TEST(newest, found_carries_a_removal_beside_any_number_of_matches)
{
    const struct node_removal in = {
        .is_reported = true, .added_ms = 5, .now_ms = 9};
    struct node_match matches[NODE_MATCHES_MAX], out[NODE_MATCHES_MAX];

    for (size_t i = 0; i < NODE_MATCHES_MAX; i++)
        matches[i] = (struct node_match){.version = {NAME_OWN, 7}};
    for (size_t count = 0; count <= NODE_MATCHES_MAX; count++) {
        struct node_removal removal;
        struct node_frame f;
        uint64_t request;
        size_t len;
        struct buf b;

        buf_init(&b, NODE_FRAME_MAX);
        CHECK_OK(node_write_found_removal(&b, 1, matches, count, &in));
        CHECK_OK(node_frame_read(b.ptr, b.len, &f, &len));
        CHECK_OK(node_read_found_removal(&f, &request, out, &len, &removal));
        CHECK(len == count && removal.is_reported && removal.added_ms == 5);
        f.len--;
        CHECK_OK(node_read_found_removal(&f, &request, out, &len, &removal));
        CHECK(len == count && !removal.is_reported);
        buf_clear(&b);
    }
}

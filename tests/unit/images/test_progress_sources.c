#include "images/progress.h"

#include <stdlib.h>
#include <string.h>

#include "images/catalogue.h"
#include "test.h"
#include "transfers/transfer.h"

#define SIZE (UINT64_C(1) << 50)

/* The first byte of a source's id is its position in the transfer. */
static struct progress_report report_of(enum transfer_state state,
                                        const struct transfer_source *sources,
                                        size_t len)
{
    static struct transfer_info t;

    t = (struct transfer_info){.state = state, .sources_len = len};
    for (size_t i = 0; i < len; i++) {
        t.sources[i] = sources[i];
        t.sources[i].peer.b[0] = (uint8_t)i;
    }
    return progress_of_transfer(&t);
}

/* With a pending list, the reporter does not read the catalogue. */
static struct progress_reporter new_reporter(void)
{
    return (struct progress_reporter){
        .pending = calloc(1, sizeof(struct progress_list))};
}

TEST(progress_sources, the_three_fastest_sources_are_reported_while_running)
{
    const struct transfer_source sources[] = {
        {.rate_bps = 10}, {.rate_bps = 30}, {.rate_bps = 5}, {.rate_bps = 20}};
    struct progress_report r = report_of(TRANSFER_RUNNING, sources, 4);

    CHECK(r.sources_len == 3);
    CHECK(r.sources[0].b[0] == 1 && r.sources[1].b[0] == 3 &&
          r.sources[2].b[0] == 0);
    CHECK(report_of(TRANSFER_PAUSED, sources, 4).sources_len == 0);
}

TEST(progress_sources, a_source_without_a_rate_counts_only_while_it_is_active)
{
    const struct transfer_source sources[] = {
        {.state = SOURCE_FAILED, .bytes = 900},
        {.state = SOURCE_ACTIVE},
        {.state = SOURCE_ACTIVE, .bytes = 100}};
    struct progress_report r = report_of(TRANSFER_RUNNING, sources, 3);

    CHECK(r.sources_len == 1 && r.sources[0].b[0] == 2);
}

TEST(progress_sources, a_change_of_sources_causes_no_write)
{
    struct progress_reporter p = new_reporter();
    struct progress_report r = {.state = PROGRESS_RUNNING, .sources_len = 1};

    progress_note(&p, &r, SIZE, 1, 0);
    CHECK(p.is_changed);
    json_decref(progress_take(&p, 0));
    r.sources_len = 2;
    progress_note(&p, &r, SIZE, 1, 0);
    CHECK(!p.is_changed);
    progress_clear(&p);
}

TEST(progress_sources, the_largest_entry_fits_and_is_read_back)
{
    struct progress_reporter p = new_reporter();
    struct progress_report r = {.state = PROGRESS_RUNNING,
                                .sources_len = PROGRESS_SOURCES_MAX};
    struct progress_list read;
    json_t *value;

    r.done = r.wire = r.copied = r.zeros = r.compression = SIZE;
    r.sources[2].b[31] = 7;
    for (size_t i = 0; i < PROGRESS_MAX; i++) {
        hash_bytes(&i, sizeof i, &r.hash);
        progress_note(&p, &r, SIZE, 1, 0);
    }
    value = progress_take(&p, 0);
    CHECK(json_dumpb(value, NULL, 0, JSON_COMPACT) <= IMAGE_JSON_MAX);
    progress_parse(value, &read);
    CHECK(read.len == PROGRESS_MAX);
    CHECK(read.at[0].sources_len == PROGRESS_SOURCES_MAX);
    CHECK(memcmp(read.at[0].sources, r.sources, sizeof r.sources) == 0);
    json_decref(value);
    progress_clear(&p);
}

#define ID                                                                     \
    "\"abababababababababababababababababababababababababababababababab\""
#define REPORT(more)                                                           \
    "{\"hash\":" ID ",\"state\":\"running\",\"done\":9,\"wire\":9,"            \
    "\"copied\":0,\"zeros\":0,\"compression\":0" more "}"

TEST(progress_sources, missing_malformed_and_surplus_sources_are_ignored)
{
    static const char *const texts[] = {
        REPORT(""), REPORT(",\"sources\":" ID),
        REPORT(",\"sources\":[7,\"ab\"," ID "]"),
        REPORT(",\"sources\":[" ID "," ID "," ID "," ID "]")};
    static const size_t expected[] = {0, 0, 1, 3};

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        json_t *value =
            json_pack("{s:[o]}", "downloads", json_loads(texts[i], 0, NULL));
        struct progress_list read;

        progress_parse(value, &read);
        CHECK(read.len == 1 && read.at[0].done == 9);
        CHECK(read.at[0].sources_len == expected[i]);
        json_decref(value);
    }
}

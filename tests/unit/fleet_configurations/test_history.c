/* Staged revisions and rollbacks in the record, and the reports about them. */
#include <stdlib.h>

#include "server/fleet/configurations/report.h"
#include "test.h"

static const struct release_plan staged = {.stages = "1"}, at_once;

/* Store and read the record. Returns the field `last` of the stored value. */
static uint64_t store_record(struct config_record *r)
{
    char *text = config_record_format(r);
    json_t *value = json_loads(text, 0, NULL);
    uint64_t last =
        (uint64_t)json_integer_value(json_object_get(value, "last"));

    CHECK_OK(config_record_parse(slice_of_string(text), r));
    json_decref(value);
    free(text);
    return last;
}

TEST(history, the_current_revision_outlasts_any_number_of_abandoned_ones)
{
    static struct config_record r;
    const struct config_revision revision = {.mode = 0755};

    config_record_add(&r, &revision, &staged);
    config_record_add(&r, &revision, &at_once);
    for (uint64_t number = 3; number < 30; number++) {
        config_record_add(&r, &revision, &staged);
        CHECK_EQ_U64(store_record(&r), 2);
        CHECK_EQ_U64(config_record_find(&r, 0)->number, 2);
        CHECK_EQ_U64(r.last, number);
        CHECK(r.at[1].is_abandoned == (number > 3) && r.release.id == number);
    }
    r.release.is_staged = false;
    config_record_settle(&r);
    CHECK_EQ_U64(store_record(&r), 29);
    CHECK_EQ_U64(r.len, CONFIG_HISTORY - 1);
    CHECK(!config_revision_is_rejected(&r.at[0]) &&
          config_revision_is_rejected(&r.at[1]));
}

static void publish(struct config_record *r, uint8_t content,
                    uint64_t rollback_of)
{
    config_record_add(r,
                      &(struct config_revision){.hash = {{content}},
                                                .rollback_of = rollback_of},
                      &at_once);
}

TEST(history, rolled_back_content_is_no_fallback_until_it_is_published_again)
{
    static struct config_record r;

    publish(&r, 'a', 0);
    publish(&r, 'b', 0);
    publish(&r, 'a', 1);
    publish(&r, 'c', 0);
    CHECK(config_record_is_fallback(&r, &(struct hash){{'a'}}));
    CHECK(!config_record_is_fallback(&r, &(struct hash){{'b'}}));
    CHECK_EQ_U64(config_record_previous(&r), 3);
    publish(&r, 'a', 3);
    CHECK_EQ_U64(config_record_previous(&r), 0);
    publish(&r, 'b', 0);
    CHECK(config_record_is_fallback(&r, &(struct hash){{'b'}}));
}

TEST(history, a_report_counts_only_for_its_own_content)
{
    struct config_report r = {.applied = 2, .hash = {{'a'}}};
    struct config_goal goal = {.revision = 2, .hash = r.hash, .last = 2};

    CHECK(config_report_state(&r, goal) == CONFIG_FOLLOWER_APPLIED);
    goal.hash.b[0] = 'b';
    CHECK(config_report_state(&r, goal) == CONFIG_FOLLOWER_PENDING);
    r.applied = 3;
    CHECK(config_report_state(&r, goal) == CONFIG_FOLLOWER_PENDING);
}

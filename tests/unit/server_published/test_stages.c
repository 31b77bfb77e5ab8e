/* The decisions about stages, and staged revisions in the record. */
#include "server/release/stages.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/published/record.h"
#include "test.h"

#define HOSTS 8
#define TIMEOUT_MS 5000

static struct stages s;
static struct stages_follower hosts[HOSTS];

/* Host 5 has the label role=canary. */
static void begin(const char *plan)
{
    s = (struct stages){.timeout_ms = TIMEOUT_MS};
    CHECK_OK(stages_set_plan(&s, plan, NULL));
    for (size_t i = 0; i < HOSTS; i++)
        hosts[i] =
            (struct stages_follower){.node.b[0] = (uint8_t)i,
                                     .name = "host",
                                     .labels = i == 5 ? "role=canary\n" : "",
                                     .is_online = true,
                                     .error = ""};
}

static bool step(uint64_t elapsed_ms)
{
    return stages_step(&s, hosts, HOSTS, 0, elapsed_ms);
}

/* Let each admitted host apply the revision. Returns the stage of each host as a digit. */
static const char *run_to_end(void)
{
    static char digits[HOSTS + 1];

    while (!step(0)) {
        CHECK(s.state == STAGES_RUNNING);
        for (size_t i = 0; i < HOSTS; i++)
            hosts[i].has_applied = stages_find(&s, &hosts[i].node) > 0;
    }
    for (size_t i = 0; i < HOSTS; i++)
        digits[i] = (char)('0' + stages_find(&s, &hosts[i].node));
    return digits;
}

TEST(stages, each_size_is_a_batch_and_the_last_one_repeats)
{
    static const char *const cases[][2] = {
        {"1,25%,100%", "12233333"},    {"3", "11122233"},
        {" 1 , 10 %", "12345678"},     {"role = canary", "22222122"},
        {"role=canary,4", "22223133"}, {"100%,role=canary", "11111111"}};

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        unsigned expected;

        begin(cases[i][0]);
        expected = stages_count(&s, hosts, HOSTS);
        CHECK_STR(run_to_end(), cases[i][1]);
        CHECK_EQ_U64(s.stage, expected);
    }
}

TEST(stages, a_malformed_plan_is_refused)
{
    static const char *const plans[] = {"",   "0",  "1,",  "101%", "%",
                                        "-1", "=a", "all", "1\n"};

    for (size_t i = 0; i < sizeof plans / sizeof *plans; i++)
        CHECK_ERR(stages_set_plan(&s, plans[i], NULL), ERR_INVALID);
}

TEST(stages, affected_hosts_go_first_and_offline_ones_are_left_out)
{
    begin("1,100%");
    hosts[0].is_online = false;
    hosts[6].is_affected = true;
    CHECK_STR(run_to_end(), "02222212");
}

TEST(stages, a_host_that_goes_offline_halts_its_stage)
{
    begin("1,100%");
    CHECK(!step(0));
    hosts[0].is_online = false;
    CHECK(!step(TIMEOUT_MS - 1) && s.state == STAGES_RUNNING && s.len == 1);
    CHECK(!step(TIMEOUT_MS) && s.state == STAGES_HALTED);
    CHECK_STR(s.cause,
              "host has not applied the revision within 5 s, and is offline.");

    /* No host has verified the revision, so the first stage is repeated. */
    stages_withdraw(&s, 0);
    stages_resume(&s);
    CHECK_STR(run_to_end(), "01222222");
}

TEST(stages, a_pause_starts_no_stage_but_notices_a_failure)
{
    begin("1");
    CHECK(!step(0));
    s.state = STAGES_PAUSED;
    hosts[0].has_applied = true;
    CHECK(!step(TIMEOUT_MS) && s.state == STAGES_PAUSED && s.len == 1);
    hosts[0].has_failed = true;
    hosts[0].error = "broken\noutput";
    CHECK(!step(0) && s.state == STAGES_HALTED);
    CHECK_STR(s.cause, "host: broken");
}

TEST(stages, the_revision_is_not_released_while_most_hosts_are_offline)
{
    begin("1,100%");
    for (size_t i = 1; i < HOSTS; i++)
        hosts[i].is_online = false;
    CHECK(!step(0));
    hosts[0].has_applied = true;
    CHECK(!step(0) && s.state == STAGES_RUNNING);
    CHECK(!step(TIMEOUT_MS) && s.state == STAGES_HALTED);
}

TEST(stages, followers_that_cannot_take_part_halt_the_rollout)
{
    begin("1");
    CHECK(stages_step(&s, hosts, 0, 0, 0));
    CHECK(!stages_step(&s, hosts, 0, 3, 0) && s.state == STAGES_HALTED);
}

/* Store and read the record. Returns the field `last`, which older releases read. */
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

TEST(stages, the_current_revision_outlasts_any_number_of_abandoned_ones)
{
    static struct config_record r;
    const struct config_revision revision = {.mode = 0755};

    begin("1");
    CHECK(!step(0));
    config_record_add(&r, &revision, &s);
    config_record_add(&r, &revision, NULL);
    for (uint64_t number = 3; number < 30; number++) {
        config_record_add(&r, &revision, &s);
        CHECK_EQ_U64(store_record(&r), 2);
        CHECK_EQ_U64(config_record_find(&r, 0)->number, 2);
        CHECK_EQ_U64(r.last, number);
        CHECK(r.at[1].is_abandoned == (number > 3) && r.stages.len == 1);
    }
    config_record_end_stages(&r);
    CHECK_EQ_U64(store_record(&r), 29);
    CHECK_EQ_U64(r.len, CONFIG_HISTORY - 1);
    CHECK(!config_revision_is_rejected(&r.at[0]) &&
          config_revision_is_rejected(&r.at[1]));
}

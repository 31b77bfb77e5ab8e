/* The decisions about a release. */
#include "server/fleet/release/stages.h"

#include "test.h"

#define HOSTS 8
#define TIMEOUT_MS 60000

static struct release s;
static struct release_timer timer;
static struct rollout_target hosts[HOSTS];
static uint64_t now_ms = 1;

/* Host 5 has the label role=canary. */
static void begin(const char *stages)
{
    struct release_plan plan = {.timeout_ms = TIMEOUT_MS};

    if (stages != NULL)
        CHECK_OK(plan_set_stages(&plan, stages, NULL));
    release_begin(&s, 1, &(struct hash){0}, &plan);
    timer = (struct release_timer){0};
    for (size_t i = 0; i < HOSTS; i++)
        hosts[i] =
            (struct rollout_target){.node.b[0] = (uint8_t)i,
                                    .name = "host",
                                    .path = "/a",
                                    .labels = i == 5 ? "role=canary\n" : "",
                                    .state = TARGET_PENDING,
                                    .takes_stages = true,
                                    .is_online = true,
                                    .reason = ""};
}

static void mark_hosts(void)
{
    for (size_t i = 0; i < HOSTS; i++)
        CHECK(release_mark(&s, &hosts[i]));
}

static enum release_state step(uint64_t after_ms)
{
    now_ms += after_ms;
    mark_hosts();
    if (release_step(&s, &timer, hosts, HOSTS, 0, now_ms))
        timer = (struct release_timer){.since_ms = now_ms};
    mark_hosts();
    return s.state;
}

static enum rollout_outcome judge(unsigned tolerated, bool allows_offline)
{
    return release_judge(
        &s, (struct release_terms){{tolerated}, allows_offline}, hosts, HOSTS);
}

static void power_off(size_t i)
{
    hosts[i].is_online = false;
    hosts[i].state = TARGET_OFFLINE;
}

static void pass_check(size_t i)
{
    hosts[i].state = TARGET_DONE;
    hosts[i].is_live = hosts[i].is_watched = hosts[i].is_checked = true;
    hosts[i].seen_ms = ++now_ms;
}

/* Let each admitted host apply the revision. Returns the stage of each host as a digit. */
static const char *run_to_end(void)
{
    static char digits[HOSTS + 1];

    while (step(1) == RELEASE_RUNNING)
        for (size_t i = 0; i < HOSTS; i++)
            if (hosts[i].stage > 0 && hosts[i].state == TARGET_PENDING)
                hosts[i].state = TARGET_DONE;
    for (size_t i = 0; i < HOSTS; i++)
        digits[i] = (char)('0' + hosts[i].stage);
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
        expected = release_forecast(&s, hosts, HOSTS);
        CHECK_STR(run_to_end(), cases[i][1]);
        CHECK_EQ_U64(s.stage, expected);
    }
}

TEST(stages, a_malformed_plan_is_refused)
{
    static const char *const plans[] = {"",   "0",  "1,",  "101%", "%",
                                        "-1", "=a", "all", "1\n"};

    for (size_t i = 0; i < sizeof plans / sizeof *plans; i++)
        CHECK_ERR(plan_set_stages(&s.plan, plans[i], NULL), ERR_INVALID);
}

TEST(stages, affected_hosts_go_first_and_offline_ones_are_left_out)
{
    begin("1,100%");
    power_off(0);
    hosts[6].is_affected = true;
    CHECK_STR(run_to_end(), "02222212");
}

TEST(stages, a_host_that_goes_offline_halts_its_stage_and_a_repeated_job)
{
    begin("1,100%");
    step(0);
    power_off(0);
    CHECK(step(TIMEOUT_MS - 1) == RELEASE_RUNNING && s.admitted.len == 1);
    CHECK(step(1) == RELEASE_HALTED);
    CHECK_STR(s.cause,
              "host has not applied the revision within 60 s, and is offline.");
    CHECK(release_repeat(&s, &s.plan, hosts, HOSTS));
    CHECK(step(TIMEOUT_MS) == RELEASE_HALTED && s.admitted.len == 1);

    /* No host has verified the revision, so the first stage is repeated. */
    release_withdraw(&s, s.admitted.at[0].id);
    release_resume(&s);
    CHECK_STR(run_to_end(), "01222222");
    CHECK(judge(0, false) == OUTCOME_OPEN && judge(0, true) == OUTCOME_SUCCESS);
}

TEST(stages, a_pause_starts_no_stage_but_notices_a_failure)
{
    begin("1");
    step(0);
    s.state = RELEASE_PAUSED;
    hosts[0].state = TARGET_DONE;
    CHECK(step(TIMEOUT_MS) == RELEASE_PAUSED && s.admitted.len == 1);
    hosts[0].state = TARGET_FAILED;
    hosts[0].reason = "broken\noutput";
    CHECK(step(0) == RELEASE_HALTED);
    CHECK_STR(s.cause, "host: broken");
}

TEST(stages, the_revision_is_not_released_while_most_hosts_are_offline)
{
    begin("1,100%");
    for (size_t i = 1; i < HOSTS; i++)
        power_off(i);
    step(0);
    hosts[0].state = TARGET_DONE;
    CHECK(step(TIMEOUT_MS - 1) == RELEASE_RUNNING && step(1) == RELEASE_HALTED);
}

TEST(stages, followers_that_cannot_take_part_halt_the_rollout)
{
    begin("1");
    CHECK(release_step(&s, &timer, hosts, 0, 0, 1) && !s.is_staged);
    begin("1");
    CHECK(release_step(&s, &timer, hosts, 0, 3, 1) &&
          s.state == RELEASE_HALTED);
}

TEST(stages, failed_and_offline_hosts_share_the_tolerance)
{
    begin("1,100%");
    CHECK(host_count_parse("30%", &s.plan.tolerance));
    power_off(7);
    step(0);
    hosts[0].state = TARGET_FAILED;
    CHECK_STR(run_to_end(), "11222220");
    CHECK(s.state == RELEASE_COMPLETED && hosts[0].skip == SKIP_LOST);
    CHECK(judge(2, false) == OUTCOME_SUCCESS &&
          judge(1, false) == OUTCOME_OPEN &&
          judge(0, true) == OUTCOME_IMPOSSIBLE);
}

TEST(stages, no_tolerance_releases_what_has_failed_everywhere)
{
    begin("100%");
    CHECK(host_count_parse("100%", &s.plan.tolerance));
    step(0);
    for (size_t i = 0; i < HOSTS; i++)
        hosts[i].state = TARGET_FAILED;
    CHECK(step(0) == RELEASE_HALTED && s.is_staged);
}

TEST(stages, each_decision_needs_a_new_check_of_every_host)
{
    begin("1");
    step(0);
    pass_check(0);
    CHECK(step(1) == RELEASE_RUNNING && s.stage == 1);
    pass_check(0);
    CHECK(step(1) == RELEASE_RUNNING && s.stage == 2);
    do
        pass_check(1);
    while (step(1000) == RELEASE_RUNNING);
    CHECK(s.stage == 2);
    CHECK_STR(s.cause, "host has stopped reporting its health.");
}

TEST(stages, a_release_without_stages_completes_when_its_hosts_recover)
{
    begin(NULL);
    hosts[0].state = TARGET_FAILED;
    CHECK(step(0) == RELEASE_HALTED && judge(0, true) == OUTCOME_IMPOSSIBLE);
    for (int round = 0; round < 3; round++) {
        for (size_t i = 0; i < HOSTS; i++)
            pass_check(i);
        CHECK(judge(0, true) == OUTCOME_OPEN);
        step(1);
    }
    CHECK(s.state == RELEASE_COMPLETED && judge(0, false) == OUTCOME_SUCCESS);
}

TEST(stages, a_twin_changes_nothing_and_another_plan_applies)
{
    const struct release_plan careful = {.stages = "1",
                                         .timeout_ms = TIMEOUT_MS};

    begin("100%");
    step(0);
    CHECK(!release_repeat(&s, &s.plan, hosts, HOSTS));
    hosts[3].state = TARGET_DONE;
    CHECK(release_repeat(&s, &careful, hosts, HOSTS));
    CHECK_STR(run_to_end(), "23415678");
}

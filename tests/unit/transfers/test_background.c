#include "background_link.h"

static const struct link_settings lan = {
    .mbit = 50, .buffer_ms = 20, .rtt_ms = 0.25};
static const struct link_settings wan = {
    .mbit = 20, .buffer_ms = 50, .rtt_ms = 20};

#define CHECK_SHARE(share, least) check_share(__LINE__, (share), (least))

static void check_share(int line, double share, double least)
{
    if (share < least)
        test_fail(__FILE__, line, "the share is %.2f, below %.2f", share,
                  least);
}

/* The use of an idle link, from 20 seconds after a change of its settings. */
static double use_after(struct link_settings before, struct link_settings after)
{
    struct shared_link *l = link_new(before);
    double use;

    link_run(l, 10);
    l->set = after;
    link_run(l, 20);
    link_run(l, 30);
    use = l->ours;
    free(l);
    return use;
}

/* The share of users' flows that start before or after the fetches, whichever is lower. */
static double kept_by(unsigned users, struct link_settings set)
{
    double kept = 1;

    for (int is_earlier = 0; is_earlier < 2; is_earlier++) {
        struct shared_link *l = link_new(set);

        l->is_paused = is_earlier;
        l->set.users = is_earlier ? users : 0;
        link_run(l, 10);
        l->is_paused = false;
        l->set.users = users;
        link_run(l, 40);
        kept = l->theirs < kept ? l->theirs : kept;
        free(l);
    }
    return kept;
}

static struct link_settings with_jitter(struct link_settings set)
{
    set.jitter_ms = 10;
    return set;
}

static struct link_settings longer(struct link_settings set, double ms)
{
    set.rtt_ms += ms;
    return set;
}

TEST(background, fills_an_idle_link)
{
    CHECK_SHARE(use_after(lan, lan), 0.95);
    CHECK_SHARE(use_after(wan, wan), 0.95);
}

TEST(background, fills_a_long_link)
{
    struct link_settings far = {.mbit = 20, .buffer_ms = 100, .rtt_ms = 300};

    CHECK_SHARE(use_after(far, far), 0.7);
}

TEST(background, tolerates_jitter_from_the_start_or_later)
{
    CHECK_SHARE(use_after(with_jitter(wan), with_jitter(wan)), 0.9);
    CHECK_SHARE(use_after(wan, with_jitter(wan)), 0.9);
    CHECK_SHARE(use_after(lan, with_jitter(lan)), 0.7);
}

TEST(background, accepts_a_longer_route)
{
    CHECK_SHARE(use_after(wan, longer(wan, 8)), 0.9);
    CHECK_SHARE(use_after(wan, longer(wan, 40)), 0.9);
    CHECK_SHARE(use_after(wan, with_jitter(longer(wan, 40))), 0.9);
}

TEST(background, accepts_a_detour_from_a_lan)
{
    CHECK_SHARE(use_after(lan, longer(lan, 20)), 0.9);
    CHECK_SHARE(use_after(lan, longer(lan, 40)), 0.9);
}

TEST(background, a_long_queue_on_a_lan_is_not_a_detour)
{
    struct link_settings set = lan;

    set.mbit = 100;
    CHECK_SHARE(kept_by(MAX_USERS, set), 0.95);
    set.buffer_ms = 50;
    set.user_window = 200;
    CHECK_SHARE(kept_by(1, set), 0.9);
}

TEST(background, tolerates_a_late_host)
{
    struct link_settings late = lan;

    late.stall_ms = 10;
    CHECK_SHARE(use_after(lan, late), 0.9);
    CHECK_SHARE(kept_by(1, late), 0.7);
    late.stall_ms = 30;
    CHECK_SHARE(use_after(lan, late), 0.5);
}

TEST(background, yields_to_one_flow_or_many)
{
    for (unsigned users = 1; users <= MAX_USERS; users *= MAX_USERS) {
        CHECK_SHARE(kept_by(users, lan), 0.95);
        CHECK_SHARE(kept_by(users, with_jitter(lan)), 0.95);
        CHECK_SHARE(kept_by(users, wan), 0.9);
        CHECK_SHARE(kept_by(users, with_jitter(wan)), 0.8);
    }
}

TEST(background, a_constant_queue_on_a_lan_is_not_a_route)
{
    struct link_settings set = lan;

    set.user_window = 30;
    CHECK_SHARE(kept_by(1, set), 0.95);
}

TEST(background, a_constant_queue_on_a_wan_keeps_most_of_the_link)
{
    struct link_settings set = wan;

    set.user_window = 64;
    CHECK_SHARE(kept_by(1, set), 0.8);
}

TEST(background, the_plateau_of_cubic_is_not_a_route)
{
    struct link_settings set = {.mbit = 100, .buffer_ms = 60, .rtt_ms = 40};

    CHECK_SHARE(kept_by(1, set), 0.9);
}

TEST(background, yields_again_after_the_path_has_recovered)
{
    struct shared_link *l = link_new(wan);

    l->set = with_jitter(longer(wan, 40));
    link_run(l, 30);
    l->set = wan;
    link_run(l, 5);
    l->set.users = 1;
    link_run(l, 30);
    CHECK_SHARE(l->theirs, 0.9);
    free(l);
}

TEST(background, several_fetches_adapt_and_yield_together)
{
    for (int is_one_node = 0; is_one_node < 2; is_one_node++) {
        struct link_settings near = lan, far = wan;

        near.fetches = far.fetches = MAX_FETCHES;
        near.is_one_node = far.is_one_node = is_one_node;
        CHECK_SHARE(use_after(far, with_jitter(far)), 0.8);
        CHECK_SHARE(use_after(far, longer(far, 8)), 0.8);
        CHECK_SHARE(kept_by(1, near), 0.9);
        CHECK_SHARE(kept_by(1, with_jitter(near)), 0.9);
        CHECK_SHARE(kept_by(1, far), 0.8);
    }
}

TEST(background, the_bursts_of_other_targets_are_not_noise)
{
    struct link_settings set = {
        .mbit = 50, .buffer_ms = 20, .rtt_ms = 20, .fetches = MAX_FETCHES};

    CHECK_SHARE(kept_by(1, set), 0.8);
}

TEST(background, a_repeated_measurement_does_not_prove_a_queue)
{
    struct shared_link *l = link_new(wan);
    struct scheduler *c = &l->fetch[0].scheduler;
    struct delay_sample late = {.id = 1, .rtt_us = 60000};

    for (uint64_t now_ms = 1000; now_ms < 3000; now_ms += 10) {
        scheduler_spend_spare(c, now_ms, 0, UNIT_BYTES);
        CHECK(!scheduler_note_delay(c, now_ms, 0, &late));
    }
    free(l);
}

TEST(background, a_long_queue_that_sometimes_empties_is_not_noise)
{
    struct path_delay p = {0};

    for (uint64_t i = 0; i < 100; i++)
        path_delay_sample(&p, i * 50000, i % 5 == 0 ? 100 : 35000, false);
    CHECK_EQ_U64(p.margin_us, 0);
}

/* The order and the limits of the grants of a holder. */
#include "blobs/ration.h"
#include "test.h"

#define UNITS 1024
#define PIECE 16
#define GETTERS 40

static struct ration ration;
static struct grant
    grants[GETTERS]; /* the latest of each getter; its address is the request */
static bool is_waiting[GETTERS];
static uint64_t now;

static void begin(void)
{
    ration_init(&ration, UNITS, 0);
    now = 1000;
}

static void end(void)
{
    ration_clear(&ration);
    for (size_t i = 0; i < GETTERS; i++) {
        ranges_clear(&grants[i].units);
        grants[i] = (struct grant){0};
        is_waiting[i] = false;
    }
}

static void respond(void)
{
    struct grant g, *to;

    while ((to = ration_next(&ration, now, &g)) != NULL) {
        CHECK(is_waiting[to - grants]);
        is_waiting[to - grants] = false;
        ranges_clear(&to->units);
        *to = g;
    }
    CHECK(ration_due_ms(&ration, now) > now);
}

static void send_demand(size_t getter, unsigned circle, struct demand d)
{
    struct ration_caller from = {.id.b = {(uint8_t)getter},
                                 .circle = circle,
                                 .request = &grants[getter]};
    void *replaced;

    d.is_rationed = grants[getter].is_rationed;
    d.piece = PIECE;
    CHECK_OK(ration_add(&ration, now, &from, &d, &replaced));
    CHECK((replaced != NULL) == is_waiting[getter]);
    is_waiting[getter] = true;
    respond();
}

/* The getter lacks [from, to), and has received its previous grant, or not. */
static void demand_units(size_t getter, uint64_t from, uint64_t to,
                         bool has_taken)
{
    struct demand d = {0};

    CHECK_OK(ranges_add(&d.sets[DEMAND_RARE], from, to));
    CHECK_OK(ranges_add(&d.sets[DEMAND_ANY], from, to));
    if (has_taken)
        CHECK_OK(ranges_copy(&d.sets[DEMAND_TAKEN], &grants[getter].units));
    send_demand(getter, 1, d);
}

static void form_crowd(size_t getters)
{
    for (size_t i = 0; i < getters; i++)
        send_demand(i, 1, (struct demand){0});
}

static uint64_t granted_to(size_t getter)
{
    CHECK(!is_waiting[getter] && ranges_count(&grants[getter].units) == PIECE);
    return grants[getter].units.at[0].begin;
}

TEST(ration, rationing_begins_with_the_third_getter_and_ends_without_it)
{
    begin();
    send_demand(0, 1, (struct demand){.is_first = true});
    CHECK(!is_waiting[0] && !grants[0].is_rationed);
    form_crowd(2);
    CHECK(is_waiting[0] && is_waiting[1]);
    send_demand(2, 1, (struct demand){0});
    CHECK(grants[0].is_rationed && grants[1].is_rationed &&
          grants[2].is_rationed);

    form_crowd(3);
    ration_cancel(&ration, now, &grants[2]);
    respond();
    CHECK(is_waiting[0]);
    now = ration_due_ms(&ration, now);
    respond();
    CHECK(!is_waiting[0] && !grants[0].is_rationed);
    end();
}

TEST(ration, each_unit_is_granted_once_before_any_is_granted_twice)
{
    struct ranges all = {0};

    begin();
    form_crowd(8);
    for (size_t i = 0; i < UNITS / PIECE; i++) {
        now += RATION_GRANT_MS / 4;
        demand_units(i % 8, 0, UNITS, true);
        CHECK(!ranges_has(&all, granted_to(i % 8)));
        CHECK_OK(ranges_add_all(&all, &grants[i % 8].units));
    }
    CHECK_EQ_U64(ranges_count(&all), UNITS);
    ranges_clear(&all);
    end();
}

TEST(ration, a_lost_piece_is_granted_again_to_one_getter)
{
    begin();
    form_crowd(4);
    for (size_t i = 0; i < 4; i++)
        demand_units(i, 0, PIECE, false);
    CHECK(granted_to(0) == 0 && is_waiting[1]);
    while (is_waiting[1] && now < 10000) {
        now += RATION_RECENT_MS;
        respond();
    }
    CHECK(now > 1000 + 4 * RATION_GRANT_MS);
    CHECK(granted_to(1) == 0 && is_waiting[2] && is_waiting[3]);
    end();
}

TEST(ration, getters_with_other_sources_get_few_pieces_again)
{
    uint64_t repeated = 0;

    begin();
    form_crowd(8);
    for (size_t i = 0; i < UNITS / PIECE; i++)
        demand_units(i % 8, 0, UNITS, true);
    for (size_t i = 0; i < 8 * UNITS / PIECE; i++) {
        struct demand d = {0};

        now += 100;
        CHECK_OK(ranges_add(&d.sets[DEMAND_ANY], 0, UNITS));
        CHECK_OK(ranges_copy(&d.sets[DEMAND_TAKEN], &grants[i % 8].units));
        repeated += i >= 8 ? ranges_count(&grants[i % 8].units) : 0;
        grants[i % 8].units.len = 0;
        send_demand(i % 8, 1, d);
    }
    CHECK_EQ_U64(repeated, UNITS / 4);

    /* A getter without other sources is still served. */
    demand_units(0, 0, UNITS, false);
    CHECK(granted_to(0) < UNITS);
    end();
}

TEST(ration, an_unused_grant_goes_to_the_next_getter_at_once)
{
    begin();
    form_crowd(3);
    demand_units(0, 0, PIECE, false);
    demand_units(1, 0, PIECE, false);
    CHECK(is_waiting[1]);
    demand_units(0, 0, 0, false);
    CHECK_EQ_U64(granted_to(1), 0);
    end();
}

TEST(ration, a_getter_that_claims_everything_does_not_block_the_others)
{
    begin();
    form_crowd(3);
    for (size_t i = 0; i < 4 * UNITS / PIECE; i++)
        demand_units(0, 0, UINT64_MAX, true);
    for (size_t i = 0; i < UNITS / PIECE / 2; i++) {
        demand_units(1 + i % 2, 0, UNITS, true);
        CHECK(granted_to(1 + i % 2) < UNITS);
    }
    end();
}

TEST(ration, a_reader_precedes_the_getters_that_wait_for_a_slot)
{
    struct demand d = {0};

    begin();
    form_crowd(GETTERS);
    for (size_t i = 0; i + 1 < GETTERS; i++)
        demand_units(i, 0, UNITS, false);
    CHECK_OK(ranges_add(&d.sets[DEMAND_FIRST], 800, 900));
    send_demand(GETTERS - 1, 1, d);
    CHECK(is_waiting[GETTERS - 2] && is_waiting[GETTERS - 1]);
    now += RATION_GRANT_MS;
    respond();
    CHECK_EQ_U64(granted_to(GETTERS - 1), 800);
    end();
}

TEST(ration, referrals_are_distinct_getters_of_the_same_circle)
{
    begin();
    for (size_t i = 0; i < 8; i++)
        send_demand(i, 1 + i % 2, (struct demand){0});
    send_demand(0, 1, (struct demand){.peers = UINT64_MAX});
    CHECK_EQ_U64(grants[0].peers_len, 3);
    CHECK_EQ_U64(grants[0].peers[0].b[0] * grants[0].peers[1].b[0] *
                     grants[0].peers[2].b[0],
                 48);
    end();
}

TEST(ration, idle_getters_are_forgotten)
{
    begin();
    form_crowd(3);
    while (ration_due_ms(&ration, now) != UINT64_MAX) {
        now = ration_due_ms(&ration, now);
        CHECK(now < 2 * RATION_FORGET_MS);
        respond();
    }
    CHECK_EQ_U64(ration.len, 0);
    end();
}

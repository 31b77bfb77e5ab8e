/* The use of disks and placement by usage, in virtual time. The decisions are those of disk_use.c,
 * usage_demand(), roster.c and assignment.c; the catalogue and the transfers are a model. */
#include <stdlib.h>
#include <string.h>

#include "images/usage.h"
#include "test.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define DAY_MS (24 * USE_HOUR_MS)
#define EPOCH_MS (20000 * DAY_MS)

/* ---- one disk ------------------------------------------------------------ */

struct disk {
    struct disk_use use;
    uint64_t now_ms;
    size_t writes; /* of the lease file and the catalogue */
};

static enum use_kind update(struct disk *d)
{
    d->writes += disk_use_update(&d->use, d->now_ms);
    return d->use.report.kind;
}

/* Update as often as leases.c does. Returns the weakest kind that other nodes have seen. */
static enum use_kind wait_ms(struct disk *d, uint64_t ms)
{
    enum use_kind weakest = update(d);

    for (uint64_t end = d->now_ms + ms; d->now_ms < end;) {
        uint64_t step = disk_use_wait(&d->use, d->now_ms);

        step = step < MINUTE_MS ? step : MINUTE_MS;
        d->now_ms += step < end - d->now_ms ? step : end - d->now_ms;
        if (!use_report_is_current(&d->use.report, d->now_ms))
            weakest = USE_NONE;
        if (update(d) < weakest)
            weakest = d->use.report.kind;
    }
    return weakest;
}

static void restart(struct disk *d)
{
    d->use = (struct disk_use){.saved = d->use.saved};
    d->now_ms += MINUTE_MS;
    disk_use_resume(&d->use, d->now_ms);
}

TEST(usage, an_idle_vm_counts_for_weeks_and_causes_three_writes_a_day)
{
    struct disk d = {.now_ms = EPOCH_MS};

    disk_use_connect(&d.use);
    CHECK(wait_ms(&d, 30 * DAY_MS) == USE_OPEN);
    CHECK_EQ_U64(d.writes, 1 + 30 * 3);
    disk_use_disconnect(&d.use, d.now_ms);
    wait_ms(&d, USE_CLOSE_MS);
    CHECK(!use_report_is_current(&d.use.report, d.now_ms));
    d.writes = 0;
    wait_ms(&d, 30 * DAY_MS);
    CHECK_EQ_U64(d.writes, 0);
}

TEST(usage, short_connections_in_a_row_are_one_use)
{
    struct disk d = {.now_ms = EPOCH_MS};

    for (size_t i = 0; i < 1000; i++) {
        disk_use_connect(&d.use);
        CHECK(wait_ms(&d, 10) == USE_OPEN);
        disk_use_disconnect(&d.use, d.now_ms);
        CHECK(wait_ms(&d, SECOND_MS) == USE_OPEN);
    }
    CHECK_EQ_U64(d.writes, 1);
}

TEST(usage, a_handle_lasts_while_its_client_renews_it)
{
    struct disk d = {.now_ms = EPOCH_MS};

    for (uint64_t ms = 0; ms < 3 * DAY_MS; ms += 20 * SECOND_MS) {
        disk_use_renew(&d.use, 1, d.now_ms);
        CHECK(wait_ms(&d, 20 * SECOND_MS) == USE_OPEN);
        disk_use_read(&d.use, d.now_ms);
    }
    CHECK_EQ_U64(d.writes, 1 + 3 * 3);
    /* The client is killed. Its reads do not count as a use of their own. */
    wait_ms(&d, USE_HANDLE_MS);
    CHECK(update(&d) == USE_NONE);
}

TEST(usage, a_disk_is_open_until_the_last_of_many_clients_closes_it)
{
    struct disk d = {.now_ms = EPOCH_MS};

    for (uint64_t client = 1; client <= 3 * USE_HANDLES; client++) {
        disk_use_renew(&d.use, client, d.now_ms);
        wait_ms(&d, 1);
    }
    for (uint64_t client = 1; client <= 3 * USE_HANDLES; client++) {
        CHECK(wait_ms(&d, SECOND_MS) == USE_OPEN);
        disk_use_release(&d.use, client, d.now_ms);
    }
    disk_use_read(&d.use, d.now_ms); /* a late read-ahead */
    wait_ms(&d, USE_CLOSE_MS);
    CHECK(update(&d) == USE_NONE);
}

TEST(usage, a_read_over_http_counts_for_a_day)
{
    struct disk d = {.now_ms = EPOCH_MS};

    for (uint64_t ms = 0; ms < 3 * USE_HOUR_MS; ms += SECOND_MS) {
        d.now_ms += SECOND_MS;
        disk_use_read(&d.use, d.now_ms);
        update(&d);
    }
    CHECK_EQ_U64(d.writes, 3);
    restart(&d);
    CHECK(wait_ms(&d, DAY_MS - MINUTE_MS) == USE_RECENT);
    wait_ms(&d, USE_HOUR_MS);
    CHECK(update(&d) == USE_NONE);
}

TEST(usage, a_cut_off_connection_counts_for_a_day_whatever_other_clients_do)
{
    struct disk d = {.now_ms = EPOCH_MS};

    disk_use_connect(&d.use);
    disk_use_connect(&d.use);
    wait_ms(&d, 10 * DAY_MS);
    for (size_t i = 0; i < 2; i++) {
        restart(&d);
        CHECK(wait_ms(&d, 5 * USE_HOUR_MS) == USE_RECENT);
    }
    for (size_t client = 0; client < 3; client++) {
        CHECK(update(&d) == USE_RECENT);
        disk_use_connect(&d.use);
        CHECK(wait_ms(&d, MINUTE_MS) == USE_OPEN);
        disk_use_disconnect(&d.use, d.now_ms);
        wait_ms(&d, USE_CLOSE_MS);
    }
    CHECK(wait_ms(&d, 14 * USE_HOUR_MS) == USE_RECENT);
    wait_ms(&d, USE_HOUR_MS);
    CHECK(update(&d) == USE_NONE);
}

TEST(usage, clients_that_do_not_return_after_a_restart_stop_counting)
{
    struct disk d = {.now_ms = EPOCH_MS};

    disk_use_connect(&d.use);
    disk_use_renew(&d.use, 1, d.now_ms);
    update(&d);
    restart(&d);
    CHECK(wait_ms(&d, USE_HANDLE_MS - 1) == USE_OPEN);
    CHECK(wait_ms(&d, DAY_MS) == USE_RECENT);
    wait_ms(&d, USE_HOUR_MS);
    CHECK(update(&d) == USE_NONE);
}

TEST(usage, neither_a_dead_node_nor_a_wrong_clock_makes_a_use_permanent)
{
    struct disk d = {.now_ms = EPOCH_MS};
    struct use_report future = {USE_OPEN, INT64_MAX};

    disk_use_connect(&d.use);
    update(&d);
    CHECK(!use_report_is_current(&d.use.report, d.now_ms + USE_REPORT_MS));
    CHECK_EQ_U64(use_report_demand(&future, 7 * DAY_MS, d.now_ms), 0);
    d.now_ms -= 365 * DAY_MS;
    update(&d);
    CHECK(wait_ms(&d, 2 * DAY_MS) == USE_OPEN);
}

/* ---- a cluster ----------------------------------------------------------- */

#define MEMBERS 12
#define VERSIONS 3
#define GRACE_MS (10 * MINUTE_MS)
#define SETTLE_MS (3 * GRACE_MS)
#define UNUSED_AFTER_MS (2 * DAY_MS)

static const char *const versions[VERSIONS] = {"1.9", "1.10", "2.0"};

struct member {
    struct placement_node node;
    bool is_dead, is_full;
    struct disk_use disks[VERSIONS];
    bool has[VERSIONS];
    uint64_t surplus_ms[VERSIONS];
};

struct world {
    uint64_t now_ms;
    struct member members[MEMBERS];
    size_t len; /* versions that were added; the last is "latest" */
    struct placement_policy policy;
    struct roster roster;
    size_t fetches, releases;
};

static struct world *new_world(size_t minimum)
{
    struct world *w = calloc(1, sizeof *w);

    w->now_ms = EPOCH_MS;
    w->policy = (struct placement_policy){minimum, "", ""};
    for (size_t i = 0; i < MEMBERS; i++)
        w->members[i].node = (struct placement_node){
            .id.b = {(uint8_t)i}, .weight = 40, .labels = "site=a\n"};
    return w;
}

static void free_world(struct world *w)
{
    roster_clear(&w->roster);
    free(w);
}

static struct assignment assign(struct world *w, size_t v,
                                uint8_t states[static MEMBERS])
{
    struct hash hash = {{(uint8_t)(v + 1)}};
    size_t holders[MEMBERS], len = 0;
    uint8_t demand[MEMBERS] = {0};

    for (size_t i = 0; i < MEMBERS; i++) {
        if (w->members[i].has[v])
            holders[len++] = i;
        for (size_t used = 0; used < w->len; used++) {
            enum demand d =
                usage_demand(versions[used], versions[v], v == w->len - 1);

            if (d > demand[i] &&
                use_report_demand(&w->members[i].disks[used].report,
                                  UNUSED_AFTER_MS, w->now_ms) > 0)
                demand[i] = (uint8_t)d;
        }
    }
    return assignment_make(&w->roster,
                           &(struct assignment_image){.hash = &hash,
                                                      .policy = &w->policy,
                                                      .holders = holders,
                                                      .holders_len = len,
                                                      .demand = demand},
                           states);
}

static void act(struct world *w, size_t v)
{
    uint8_t states[MEMBERS];
    struct assignment a = assign(w, v, states);

    CHECK(a.sources > 0);
    for (size_t i = 0; i < MEMBERS; i++) {
        struct member *m = &w->members[i];

        if (m->is_dead)
            continue;
        disk_use_update(&m->disks[v], w->now_ms);
        if (states[i] != COPY_SURPLUS)
            m->surplus_ms[v] = 0;
        if (states[i] == COPY_WANTED) {
            m->has[v] = true;
            w->fetches++;
        } else if (states[i] == COPY_SURPLUS &&
                   assignment_releases(&a, &w->roster, i, w->now_ms, GRACE_MS,
                                       &m->surplus_ms[v])) {
            m->has[v] = false;
            w->releases++;
        }
    }
}

/* Counts the fetches and releases of this call alone. */
static void run(struct world *w, uint64_t ms)
{
    w->fetches = w->releases = 0;
    for (uint64_t end = w->now_ms + ms; w->now_ms < end;
         w->now_ms += 2 * MINUTE_MS) {
        CHECK_OK(roster_begin(&w->roster, MEMBERS));
        for (const struct member *m = w->members; m < w->members + MEMBERS; m++)
            roster_add(&w->roster, &m->node,
                       &(struct roster_status){.is_online = !m->is_dead,
                                               .is_full = m->is_full});
        roster_end(&w->roster, w->now_ms, GRACE_MS);
        for (size_t v = 0; v < w->len; v++)
            act(w, v);
    }
}

static void add_version(struct world *w)
{
    w->members[0].has[w->len++] = true;
    run(w, SETTLE_MS);
}

static size_t count(const struct world *w, size_t v)
{
    size_t n = 0;

    for (size_t i = 0; i < MEMBERS; i++)
        n += w->members[i].has[v] && !w->members[i].is_dead;
    return n;
}

/* Start a VM from the first version on a member that the ranking chooses for no version. */
static struct member *start_vm(struct world *w)
{
    bool is_taken[MEMBERS] = {0};

    for (size_t v = 0; v < VERSIONS; v++) {
        size_t order[MEMBERS];

        placement_order(w->roster.nodes, MEMBERS, &w->policy,
                        &(struct hash){{(uint8_t)(v + 1)}}, order);
        for (size_t i = 0; i < w->policy.replicas; i++)
            is_taken[order[i]] = true;
    }
    for (size_t i = 1; i < MEMBERS; i++) {
        struct member *m = &w->members[i];

        if (is_taken[i] || m->has[0] || m->disks[0].report.kind != USE_NONE)
            continue;
        disk_use_connect(&m->disks[0]);
        disk_use_update(&m->disks[0], w->now_ms);
        return m;
    }
    abort();
}

TEST(usage, a_user_gets_its_version_and_the_next_until_the_image_is_unused)
{
    struct world *w = new_world(2);
    struct member *m;

    add_version(w);
    CHECK_EQ_U64(count(w, 0), 2);
    m = start_vm(w);
    run(w, 5 * DAY_MS);
    CHECK(m->has[0] && w->fetches == 1 && w->releases == 0);
    add_version(w);
    CHECK(m->has[0] && m->has[1]);
    add_version(w);
    CHECK(m->has[0] && !m->has[1] && m->has[2]);

    disk_use_disconnect(&m->disks[0], w->now_ms);
    run(w, UNUSED_AFTER_MS);
    CHECK_EQ_U64(w->fetches + w->releases, 0);
    run(w, SETTLE_MS);
    CHECK(w->fetches == 0 && w->releases == 2);
    for (size_t v = 0; v < VERSIONS; v++)
        CHECK_EQ_U64(count(w, v), 2);
    free_world(w);
}

TEST(usage, a_user_of_a_later_version_does_not_get_an_earlier_one)
{
    CHECK(usage_demand("1.10", "1.9", true) == DEMAND_NONE);
    CHECK(usage_demand("2.0-rc1", "2.0", true) == DEMAND_NEXT);
}

TEST(usage, labels_drains_and_full_disks_come_before_demand)
{
    struct world *w = new_world(1);
    struct member *elsewhere, *full, *draining;

    w->policy.where = "site=a\n";
    add_version(w);
    elsewhere = start_vm(w);
    elsewhere->node.labels = "site=b\n";
    full = start_vm(w);
    full->is_full = true;
    draining = start_vm(w);
    run(w, SETTLE_MS);
    CHECK(!elsewhere->has[0] && !full->has[0] && draining->has[0]);

    draining->node.is_draining = true;
    full->is_full = false;
    run(w, SETTLE_MS);
    CHECK(!elsewhere->has[0] && full->has[0] && !draining->has[0]);
    full->is_full = true;
    add_version(w);
    CHECK(full->has[0] && count(w, 0) == 2 && count(w, 1) == 1);
    free_world(w);
}

TEST(usage, a_dead_user_delays_no_other_node)
{
    struct world *w = new_world(2);

    add_version(w);
    start_vm(w)->is_dead = true;
    add_version(w);
    CHECK(count(w, 0) == 2 && count(w, 1) == 2);
    run(w, 2 * UNUSED_AFTER_MS);
    CHECK_EQ_U64(w->fetches + w->releases, 0);
    free_world(w);
}

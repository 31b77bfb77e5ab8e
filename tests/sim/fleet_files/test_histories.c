/* The copies of files under partitions, wrong clocks, crashes, restores, damage, joins, departures, drains,
 * ephemeral writers and full stores. A history draws writes and faults, and then runs without any.
 *
 * FIRN_SIM_HISTORIES=100000 runs more histories, and FIRN_SIM_SEED=N prints the steps of one. */
#include "world.inc.h"

#define HISTORIES 200
#define FAULTS_MS 240000
#define RECOVERY_MS 3600000                 /* covers the longest backoff */
#define PERIODIC_MS (7 * UINT64_C(3600000)) /* covers the periodic sweep */

/* ---- users ---- */

static void end_wait(struct copy_waiter *waiter, enum err e)
{
    struct sim_wait *wait = LIST_ENTRY(waiter, struct sim_wait, waiter);
    struct sim_node *n = wait->node;
    const struct sim_entry *entry = &n->disk.entries[wait->name];

    wait->is_running = false;
    counts[COUNT_WAITS] += e == ERR_OK;
    counts[COUNT_REFUSED_WAITS] += e == ERR_REFUSED;
    if (e == ERR_OK && entry->version == waiter->version)
        require(n->world,
                has_copies(n->world, wait->name, entry, NULL,
                           min_u64(waiter->needed, n->world->least_copies)),
                "a write that has waited has its copies");
}

/* As server/files/write.c does, the write first collects the entries of the responding members. */
static void write_name(struct sim_node *n, unsigned name, unsigned content)
{
    struct sim_world *w = n->world;
    struct sim_entry entry = {wall_ms(n) * 1000, wall_ms(n), content, n->index};

    EACH_NODE(w, m)
    {
        if (reaches(n, m))
            entry.version =
                max_u64(entry.version, m->disk.entries[name].version + 1000);
    }
    /* The model has no marks to break a tie. */
    entry.version = entry.version / 1000 * 1000 + w->writes++ % 1000;
    if (n->is_full || entry.version > wall_ms(n) * 1000 + FILE_DRIFT_US)
        return;
    TRACE(w, "n%u writes %s: content %u", n->index, name_of(name), content);
    merge_entry(n, name, &entry);
    n->disk.rows[name] = content;
    n->disk.has_content[content] = true;
    if (content == 0 || n->wait.is_running || (!n->is_ephemeral && draw(w, 2)))
        return;
    n->wait = (struct sim_wait){
        {.version = entry.version, .done = end_wait}, n, name, true};
    checks_wait(n->checks, name_of(name), &n->wait.waiter, w->now_ms);
}

static void prune_cache(struct sim_node *n)
{
    bool is_held[CONTENTS] = {0};

    for (unsigned name = 0; name < NAMES; name++)
        is_held[n->disk.rows[name]] = true;
    for (unsigned content = 1; content < CONTENTS; content++)
        n->disk.has_content[content] &= is_held[content];
}

static void note_risk(struct copy_audit *a, const struct file_state *s,
                      enum copy_risk risk)
{
    LIST_ENTRY(a, struct sim_node, audit)->is_at_risk[s->entry.name[0] - 'a'] =
        true;
}

static void end_audit(struct copy_audit *a, enum err e)
{
    struct sim_node *n = LIST_ENTRY(a, struct sim_node, audit);

    n->is_auditing = false;
    n->is_drained = e == ERR_OK && n->drains_since_audit;
    for (unsigned name = 0; e == ERR_OK && name < NAMES; name++) {
        n->is_drained &= !n->is_at_risk[name];
        /* Unless this node drains, another one may since have released in reliance on it. */
        if (n->audited[name].version != 0 && !n->is_at_risk[name] &&
            (n->drains_since_audit ||
             n->world->released_ms[name] < n->audit_ms))
            require(n->world,
                    has_copies(n->world, name, &n->audited[name], n, 1),
                    "a loss report omits only files with another copy");
    }
}

static void start_audit(struct sim_node *n)
{
    if (n->is_auditing)
        return;
    for (unsigned name = 0; name < NAMES; name++) {
        n->is_at_risk[name] = false;
        n->audited[name] = n->disk.rows[name] != 0 ? n->disk.entries[name]
                                                   : (struct sim_entry){0};
    }
    n->is_auditing = true;
    n->audit_ms = n->world->now_ms;
    n->drains_since_audit = n->is_draining;
    n->audit = (struct copy_audit){n->is_draining, note_risk, end_audit};
    update_view(n);
    checks_audit(n->checks, &n->audit);
}

/* ---- faults ---- */

static void replace_disk(struct sim_node *n, const struct sim_disk *disk)
{
    for (unsigned name = 0; name < NAMES; name++)
        if (n->disk.rows[name] != 0 &&
            (disk->rows[name] != n->disk.rows[name] ||
             !disk->has_content[disk->rows[name]]))
            n->lost_ms[name] = n->world->now_ms;
    n->disk = *disk;
}

static void remove_node(struct sim_node *n)
{
    TRACE(n->world, "n%u leaves", n->index);
    crash_node(n);
    replace_disk(n, &(struct sim_disk){0});
    n->backup = n->disk;
    n->is_member = n->is_draining = n->is_drained = false;
}

static void damage_content(struct sim_node *n, unsigned name)
{
    struct sim_disk disk = n->disk;

    TRACE(n->world, "n%u loses the content of %s", n->index, name_of(name));
    disk.has_content[disk.rows[name]] = false;
    replace_disk(n, &disk);
    if (is_up(n))
        checks_restart(n->checks, n->world->now_ms);
    n->due_ms = 0;
}

/* Members whose catalogues differ compute different orders, and so may rely on each other. */
static void confuse_orders(struct sim_world *w)
{
    EACH_NODE(w, n)
    {
        for (unsigned m = 0; m < NODES; m++)
            n->weights[m] = (uint8_t)(36 + draw(w, 8));
        if (is_up(n))
            update_view(n);
    }
}

static void change_membership(struct sim_world *w, struct sim_node *n)
{
    if (!n->is_member) {
        n->is_member = true;
        n->is_ephemeral = draw(w, 4) == 0;
        start_node(n);
    } else if (n->index < 2) {
        return; /* a cluster remains */
    } else if (n->is_ephemeral || draw(w, 3) == 0) {
        remove_node(n);
    } else {
        TRACE(w, "n%u drains: %d", n->index, !n->is_draining);
        n->is_draining = !n->is_draining;
        n->drains_since_audit = n->is_drained = false;
    }
}

static void draw_event(struct sim_world *w)
{
    struct sim_node *n = &w->nodes[draw(w, NODES)];
    const unsigned name = (unsigned)draw(w, NAMES);
    const uint64_t kind = draw(w, 100);

    if (kind < 30 && is_up(n)) {
        write_name(n, name, kind < 4 ? 0 : 1 + (unsigned)draw(w, CONTENTS - 1));
    } else if (kind < 32 && is_up(n)) {
        for (unsigned each = 0; each < NAMES; each++)
            write_name(n, each, 1 + (unsigned)draw(w, CONTENTS - 1));
    } else if (kind < 50) {
        start_node(n);
    } else if (kind < 54) {
        crash_node(n);
    } else if (kind < 64) {
        n->side = draw(w, 3) == 0;
        TRACE(w, "n%u is on side %u", n->index, n->side);
    } else if (kind < 68) {
        n->is_full = draw(w, 3) == 0;
    } else if (kind < 70) {
        n->clock_ms = (int64_t)draw(w, 900000) - 450000;
    } else if (kind < 76) {
        change_membership(w, n);
    } else if (kind < 79) {
        n->backup = n->disk;
    } else if (kind < 80 && n->is_member) {
        crash_node(n);
        TRACE(w, "n%u is restored", n->index);
        replace_disk(n, &n->backup);
    } else if (kind < 82) {
        damage_content(n, name);
    } else if (kind < 89) {
        prune_cache(n);
    } else if (kind < 92 && is_up(n)) {
        start_audit(n);
    } else if (kind < 93) {
        w->copies = w->least_copies + draw(w, 2);
    } else if (w->has_confusion) {
        confuse_orders(w);
    }
}

static void heal_world(struct sim_world *w)
{
    TRACE(w, "the faults end");
    w->is_healed = true;
    EACH_NODE(w, n)
    {
        n->side = 0;
        n->is_full = false;
        n->clock_ms = 0;
        memset(n->weights, 40, sizeof n->weights);
        start_node(n);
    }
}

/* ---- time ---- */

static void tick_node(struct sim_node *n, uint64_t period_ms)
{
    struct sim_world *w = n->world;
    const struct sim_node *other = &w->nodes[draw(w, NODES)];
    struct copy_shortage shortage;

    n->tick_ms = w->now_ms + period_ms + draw(w, 100);
    if (w->is_healed || draw(w, 3) == 0)
        update_view(n);
    for (unsigned name = 0; reaches(n, other) && name < NAMES; name++)
        merge_entry(n, name, &other->disk.entries[name]);
    checks_get_shortage(n->checks, w->now_ms, &shortage);
    counts[COUNT_SHORTAGES] += shortage.names > 0;
    require(w, checks_count_running(n->checks) <= 16 * BATCH + 1,
            "the table of checks is bounded");
    if (n->is_draining && n->is_drained) {
        counts[COUNT_DRAINS]++;
        remove_node(n);
    } else if (n->is_draining && draw(w, 5) == 0) {
        start_audit(n);
    }
}

static void run_until(struct sim_world *w, uint64_t end_ms, uint64_t tick_ms)
{
    while (w->now_ms < end_ms && w->violation == NULL) {
        struct sim_event *e =
            LIST_ENTRY(w->events.next, struct sim_event, node);
        uint64_t next_ms = end_ms;

        if (!list_is_empty(&w->events) && e->at_ms <= w->now_ms) {
            list_remove(&e->node);
            run_event(w, e);
            free(e);
        }
        EACH_NODE(w, n)
        {
            if (is_up(n) && n->tick_ms <= w->now_ms)
                tick_node(n, tick_ms);
            if (is_up(n) && n->due_ms <= w->now_ms)
                n->due_ms = checks_run(n->checks, w->now_ms);
            if (is_up(n))
                next_ms = min_u64(next_ms, min_u64(n->due_ms, n->tick_ms));
        }
        if (!list_is_empty(&w->events))
            next_ms = min_u64(
                next_ms,
                LIST_ENTRY(w->events.next, struct sim_event, node)->at_ms);
        w->now_ms = max_u64(w->now_ms, next_ms);
    }
}

/* ---- the end of a history ---- */

enum sim_outcome { OUTCOME_SHORT, OUTCOME_SURPLUS, OUTCOME_EXACT };

static enum sim_outcome judge_name(struct sim_world *w, unsigned name,
                                   bool *is_lost)
{
    const struct sim_entry newest = find_newest(w, name);
    size_t order = 0, rows = 0, sources = 0, kept = 0;

    EACH_NODE(w, n)
    {
        if (n->is_member && n->disk.entries[name].version != newest.version)
            return OUTCOME_SHORT;
        order += is_in_order(n);
        rows += n->disk.rows[name] != 0;
        sources += holds(n, name, newest.content);
        kept += is_in_order(n) && holds(n, name, newest.content);
    }
    if (newest.content == 0)
        return rows == 0 ? OUTCOME_EXACT : OUTCOME_SURPLUS;
    *is_lost |= sources == 0;
    if (sources > 0 && kept < min_u64(w->copies, order)) {
        TRACE(w, "%s has %zu copies", name_of(name), kept);
        return OUTCOME_SHORT;
    }
    return sources > 0 && order >= w->copies && rows > w->copies
               ? OUTCOME_SURPLUS
               : OUTCOME_EXACT;
}

/* Only a version without any copy may leave a finding or a running check. */
static enum sim_outcome judge_world(struct sim_world *w)
{
    enum sim_outcome outcome = OUTCOME_EXACT;
    struct copy_shortage shortage;
    bool is_lost = false;

    for (unsigned name = 0; name < NAMES; name++)
        outcome =
            (enum sim_outcome)min_u64(outcome, judge_name(w, name, &is_lost));
    EACH_NODE(w, n)
    {
        if (!is_up(n) || is_lost)
            continue;
        checks_get_shortage(n->checks, w->now_ms, &shortage);
        if (shortage.names > 0 || checks_count_running(n->checks) > 0 ||
            n->is_draining)
            return OUTCOME_SHORT;
    }
    return outcome;
}

static void recover_world(struct sim_world *w)
{
    const uint64_t end_ms = w->now_ms + RECOVERY_MS;

    heal_world(w);
    run_until(w, w->now_ms + 30000, 1000);
    while (judge_world(w) != OUTCOME_EXACT && w->now_ms < end_ms &&
           w->violation == NULL)
        run_until(w, w->now_ms + 30000, 5000);
    require(w, judge_world(w) != OUTCOME_SHORT,
            "the members converge, and restore all copies");
    if (judge_world(w) != OUTCOME_SURPLUS)
        return;
    /* No event tells a holder that a formerly full member has taken its place. */
    counts[COUNT_LATE_RELEASES]++;
    run_until(w, w->now_ms + PERIODIC_MS, 60000);
    require(w, judge_world(w) == OUTCOME_EXACT,
            "a name is held exactly files.copies times");
}

static struct sim_world *begin_world(uint64_t seed, size_t copies)
{
    static struct sim_world world;
    struct sim_world *w = &world;

    *w = (struct sim_world){.random = seed,
                            .now_ms = 1,
                            .copies = copies,
                            .least_copies = copies,
                            .latency_ms = 4};
    list_init(&w->events);
    EACH_NODE(w, n)
    {
        *n = (struct sim_node){
            .world = w, .index = (unsigned)(n - w->nodes), .is_member = true};
        memset(n->weights, 40, sizeof n->weights);
    }
    return w;
}

/* Returns the violated invariant, or NULL. */
static const char *end_world(struct sim_world *w)
{
    EACH_NODE(w, n)
    {
        crash_node(n);
    }
    LIST_FOREACH (it, next, &w->events)
        free(LIST_ENTRY(it, struct sim_event, node));
    return w->violation;
}

static const char *run_history(uint64_t seed, enum sim_fault fault,
                               bool is_traced)
{
    static const size_t copies[] = {2, 1, 2, 2, 3, 2, 2};
    struct sim_world *w = begin_world(seed, copies[seed % 7]);
    const uint64_t pause_ms = UINT64_C(1000) << draw(w, 4);

    w->fault = fault;
    w->is_traced = is_traced;
    /* The end of a confusion makes every node sweep, which would hide a missing trigger. */
    w->has_confusion = draw(w, 2) == 0;
    w->latency_ms <<= draw(w, 8);
    EACH_NODE(w, n)
    {
        n->is_member = n->index < 2 || draw(w, 5) != 0;
        start_node(n);
    }
    while (w->now_ms < FAULTS_MS && w->violation == NULL) {
        draw_event(w);
        run_until(w, w->now_ms + 1 + draw(w, pause_ms), 1000);
    }
    recover_world(w);
    return end_world(w);
}

static uint64_t read_number(const char *variable, uint64_t otherwise)
{
    const char *text = getenv(variable);

    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

TEST(copies, histories_keep_the_invariants)
{
    static const char *const names[COUNTS] = {
        "releases",  "refusals during a release",
        "waits",     "refused waits",
        "drains",    "failed fetches",
        "shortages", "releases by the periodic sweep"};
    uint64_t only = read_number("FIRN_SIM_SEED", 0), failures = 0;
    uint64_t last =
        only != 0 ? only : read_number("FIRN_SIM_HISTORIES", HISTORIES);

    for (uint64_t seed = max_u64(only, 1); seed <= last; seed++) {
        const char *violation = run_history(seed, FAULT_NONE, only != 0);

        if (violation != NULL)
            printf("FIRN_SIM_SEED=%" PRIu64 " violates: %s\n", seed, violation);
        failures += violation != NULL;
    }
    for (size_t i = 0; only == 0 && i < COUNTS; i++)
        printf("%s: %" PRIu64 "\n", names[i], counts[i]);
    fflush(stdout);
    CHECK_EQ_U64(failures, 0);
    /* Invariants hold trivially if nothing happens, or if an allowance becomes the rule. */
    for (size_t i = 0; only == 0 && i < COUNT_LATE_RELEASES; i++)
        CHECK(counts[i] > 0);
    CHECK(only != 0 || counts[COUNT_LATE_RELEASES] <= last / 20);
}

static void expect_unsafe_release(enum sim_fault fault)
{
    for (uint64_t seed = 1; seed <= HISTORIES; seed++) {
        const char *violation = run_history(seed, fault, false);

        if (violation != NULL &&
            strcmp(violation, "a release leaves files.copies copies") == 0) {
            printf("noticed in history %" PRIu64 "\n", seed);
            return;
        }
    }
    CHECK(!"the planted fault was noticed");
}

TEST(copies, a_release_without_the_second_query_is_noticed)
{
    expect_unsafe_release(FAULT_NO_SECOND_QUERY);
}

TEST(copies, counting_a_fetching_member_is_noticed)
{
    expect_unsafe_release(FAULT_FETCHING_CONFIRMS);
}

TEST(copies, confirming_during_a_release_is_noticed)
{
    expect_unsafe_release(FAULT_CONFIRMS_WHILE_RELEASING);
}

/* ---- single situations ---- */

static void run_for(struct sim_world *w, uint64_t ms)
{
    run_until(w, w->now_ms + ms, 1000);
}

static struct sim_world *begin_calm_world(void)
{
    struct sim_world *w = begin_world(1, 2);

    heal_world(w);
    run_for(w, 5000);
    return w;
}

/* The content is small, so that a request carries it. */
static void write_names(struct sim_world *w, unsigned content)
{
    for (unsigned name = 0; name < NAMES; name++) {
        write_name(w->nodes, name, content);
        run_for(w, 100);
    }
}

static size_t count_online_copies(struct sim_world *w, unsigned content)
{
    size_t len = 0;

    EACH_NODE(w, n)
    {
        for (unsigned name = 0; is_up(n) && name < NAMES; name++)
            len += holds(n, name, content);
    }
    return len;
}

static uint64_t count_short(const struct sim_node *n)
{
    struct copy_shortage s;

    checks_get_shortage(n->checks, n->world->now_ms, &s);
    return s.names;
}

TEST(copies, an_offline_member_keeps_its_place_only_for_older_versions)
{
    struct sim_world *w = begin_calm_world();
    size_t remaining;

    write_names(w, 2);
    run_for(w, 90000);
    crash_node(&w->nodes[1]);
    remaining = count_online_copies(w, 2);
    CHECK(remaining < 2 * (size_t)NAMES);
    /* A restart causes a sweep. */
    crash_node(w->nodes);
    start_node(w->nodes);
    run_for(w, GRACE_MS - 5000);
    CHECK_EQ_U64(count_online_copies(w, 2), remaining);
    CHECK_EQ_U64(count_short(w->nodes), 0);
    run_for(w, 10000);
    CHECK_EQ_U64(count_online_copies(w, 2), 2 * (size_t)NAMES);

    crash_node(&w->nodes[2]);
    run_for(w, 2000);
    write_names(w, 4);
    CHECK_EQ_U64(count_online_copies(w, 4), 2 * (size_t)NAMES);
    CHECK(end_world(w) == NULL);
}

TEST(copies, a_shortage_is_counted_and_repaired_beyond_the_table)
{
    struct sim_world *w = begin_calm_world();

    EACH_NODE(w, n)
    {
        n->is_full = n != w->nodes;
    }
    write_names(w, 2);
    for (int i = 0; i < 100; i++) {
        run_for(w, 5000);
        CHECK_EQ_U64(count_short(w->nodes), NAMES);
    }
    w->nodes[3].is_full = false;
    run_for(w, 80000);
    CHECK_EQ_U64(count_online_copies(w, 2), 2 * (size_t)NAMES);
    CHECK_EQ_U64(count_short(w->nodes), 0);
    CHECK(end_world(w) == NULL);
}

/* Releases of a configuration to an imperfect fleet, in virtual time. The decisions are those of
 * follow_core.c, stages.c, record.c and report.c. Services, disks, the network and the handlers of
 * requests are a model. A history draws commands and faults, and then runs without any.
 *
 * FIRN_SIM_HISTORIES=100000 runs more histories, and FIRN_SIM_SEED=N prints the steps of one. */
#include "host.inc.h"
#include "test.h"

#define HISTORIES 2000
#define FAULTS_MS 120000   /* the longest time in which events are drawn */
#define FAULT_MAX_MS 45000 /* the longest fault that ends */
#define RECOVERY_MS 900000 /* covers the longest backoff, and the stages */

/* ---- the leader ---- */

static void read_targets(struct sim_world *w)
{
    w->targets_len = 0;
    EACH_HOST(w, h)
    {
        struct rollout_target *t = &w->targets[w->targets_len];

        *t = (struct rollout_target){.node = node_of(h),
                                     .name = "host",
                                     .labels =
                                         h->index < 2 ? "role=canary\n" : "",
                                     .is_online = seems_online(w, h),
                                     .is_ephemeral = h->is_ephemeral};
        w->targets_len +=
            h->is_listed && config_report_target(&h->report, &w->record, 0, t);
    }
}

static void commit_record(struct sim_world *w)
{
    const struct release *r = &w->record.release;

    config_record_settle(&w->record);
    w->sequence++;
    w->timer = (struct release_timer){0};
    read_targets(w);
    observe_failures(w);
    TRACE(w,
          "release %" PRIu64 " of content %u, attempt %" PRIu64
          ": %s, staged %d, %zu admitted, %zu skipped. %s",
          r->id, r->hash.b[0], w->record.attempt, release_state_name(r->state),
          r->is_staged, r->admitted.len, r->skipped.len, r->cause);
}

static void step_job(struct sim_world *w, struct sim_job *job)
{
    enum rollout_outcome outcome =
        job->release == w->record.last && w->now_ms < job->deadline_ms
            ? release_judge(&w->record.release, job->terms, w->targets,
                            w->targets_len)
            : OUTCOME_IMPOSSIBLE;

    if (outcome == OUTCOME_OPEN)
        return;
    TRACE(w, "a job ends: success %d, --allow-offline %d",
          outcome == OUTCOME_SUCCESS, job->terms.allows_offline);
    if (outcome == OUTCOME_SUCCESS)
        judge_success(w, job);
    event_counts[outcome == OUTCOME_SUCCESS ? EV_SUCCESS : EV_FAILURE]++;
    job->release = 0;
}

static void step_leader(struct sim_world *w)
{
    struct release *r = &w->record.release;
    struct release_hosts admitted;
    bool was_staged = r->is_staged;

    admitted.len = r->admitted.len;
    memcpy(admitted.at, r->admitted.at, HOSTS * sizeof *admitted.at);
    read_targets(w);
    observe_failures(w);
    if (release_step(r, &w->timer, w->targets, w->targets_len, 0, w->now_ms)) {
        w->decided_ms = w->now_ms;
        if (r->admitted.len > admitted.len || r->is_staged != was_staged) {
            judge_advance(w, &admitted);
            event_counts[EV_NEXT_STAGE]++;
        }
        commit_record(w);
    }
    for (size_t i = 0; i < JOBS; i++)
        if (w->jobs[i].release != 0)
            step_job(w, &w->jobs[i]);
}

/* ---- commands ---- */

static struct release_plan draw_plan(struct sim_world *w, bool has_stages)
{
    static const char *const stages[] = {
        "1", "2", "100%", "1,100%", "1,25%,100%", "role=canary,50%"};
    static const struct host_count tolerances[] = {{0}, {0}, {0},
                                                   {1}, {2}, {34, true}};
    struct release_plan plan = {.tolerance = tolerances[draw(w, 6)]};

    plan.timeout_ms = 20000 + 20000 * draw(w, 3);
    if (has_stages) {
        CHECK_OK(plan_set_stages(&plan, stages[draw(w, 6)], NULL));
        plan.settle_ms = (uint64_t)4000 * draw(w, 4);
    }
    TRACE(w, "plan \"%s\", settle %" PRIu64 ", tolerate %u", plan.stages,
          plan.settle_ms, plan.tolerance.number);
    return plan;
}

static void start_job(struct sim_world *w, const struct release_plan *plan)
{
    bool allows_offline = draw(w, 4) == 0 || (*plan->stages == '\0' &&
                                              plan->tolerance.number == 0);

    w->jobs[draw(w, JOBS)] = (struct sim_job){w->record.last,
                                              {plan->tolerance, allows_offline},
                                              w->now_ms + 3 * plan->timeout_ms};
}

/* As publish_again() of the REST handler. */
static void repeat_release(struct sim_world *w, struct release_plan plan)
{
    bool retries =
        release_repeat(&w->record.release, &plan, w->targets, w->targets_len);

    for (size_t i = 0; i < w->targets_len; i++)
        retries |= w->targets[i].state == TARGET_FAILED;
    if (retries) {
        w->record.attempt++;
        w->attempt_ms = w->now_ms;
        commit_record(w);
    }
    start_job(w, &plan);
}

static void publish_content(struct sim_world *w, unsigned content,
                            uint64_t rollback_of, struct release_plan plan)
{
    if (content == w->record.at[0].hash.b[0]) {
        repeat_release(w, plan);
        return;
    }
    for (size_t i = 0; rollback_of != 0 && w->record.at[i].number > rollback_of;
         i++)
        w->contents[w->record.at[i].hash.b[0]].rejected_at = w->sequence + 1;
    w->contents[content].rejected_at = 0;
    w->attempt_ms = w->now_ms;
    config_record_add(&w->record,
                      &(struct config_revision){.hash.b = {(uint8_t)content},
                                                .rollback_of = rollback_of},
                      &plan);
    commit_record(w);
    start_job(w, &plan);
}

static unsigned draw_content(struct sim_world *w)
{
    struct sim_content *c;

    if (w->contents_len == CONTENTS - 1 || draw(w, 8) == 0)
        return 1 + draw(w, w->contents_len);
    c = &w->contents[++w->contents_len];
    c->defect = draw(w, 2) == 0
                    ? NO_DEFECT
                    : (enum defect)min_u64(1 + draw(w, 5), FAILS_LATE);
    c->hosts = draw(w, 2) == 0 ? ~0u : draw(w, 1 << HOSTS);
    c->late_ms = 2000 + draw(w, 30000);
    TRACE(w, "defect %d on the hosts %x", c->defect, c->hosts);
    return w->contents_len;
}

/* As configs_resume_stages(). */
static void resume_stages(struct sim_world *w)
{
    struct release *r = &w->record.release;

    EACH_HOST(w, h)
    {
        struct node_id node = node_of(h);

        if (r->state == RELEASE_HALTED && !seems_online(w, h) &&
            release_stage_of(r, &node) > 0)
            release_withdraw(r, release_host_id(&node, NULL));
    }
    w->record.attempt += r->state == RELEASE_HALTED;
    release_resume(r);
    commit_record(w);
    start_job(w, &r->plan);
}

/* Returns false if the command does not apply. */
static bool run_command(struct sim_world *w, enum event e, struct sim_host *h)
{
    struct release *r = &w->record.release;
    uint64_t previous = config_record_previous(&w->record);
    struct node_id node = node_of(h);

    if (e == EV_PUBLISH) {
        unsigned content = draw_content(w);

        publish_content(w, content, 0, draw_plan(w, draw(w, 4) > 0));
    } else if (e == EV_ROLLBACK && previous != 0) {
        publish_content(w, config_record_find(&w->record, previous)->hash.b[0],
                        previous, draw_plan(w, draw(w, 4) == 0));
    } else if (e == EV_TWIN || e == EV_OTHER_PLAN) {
        repeat_release(w,
                       e == EV_TWIN ? r->plan : draw_plan(w, draw(w, 4) > 0));
    } else if (e == EV_KILL_JOB) {
        memset(w->jobs, 0, sizeof w->jobs);
    } else if (e == EV_PAUSE && r->is_staged && r->state == RELEASE_RUNNING) {
        r->state = RELEASE_PAUSED;
        commit_record(w);
    } else if (e == EV_RESUME && r->is_staged && r->state != RELEASE_RUNNING) {
        resume_stages(w);
    } else if (e == EV_FORGET && r->state != RELEASE_COMPLETED) {
        release_hosts_set(&r->skipped, release_host_id(&node, h->report.path),
                          SKIP_FORGOTTEN);
        h->seen.forgotten_in = r->id;
        commit_record(w);
    } else {
        return false;
    }
    return true;
}

/* ---- faults ---- */

static void add_host(struct sim_world *w)
{
    struct sim_host *h = &w->hosts[w->hosts_len];

    h->index = w->hosts_len++;
    h->offer.instance = 1;
    h->is_ephemeral = draw(w, 6) == 0;
    h->options.has_health = draw(w, 6) > 0;
    if (h->options.has_health && draw(w, 4) == 0) {
        h->service.start_ms = 1000 + draw(w, 12000);
        h->options.grace_ms = h->service.start_ms + draw(w, 5000);
    }
    TRACE(w, "h%u: ephemeral %d, --health %d, grace %" PRIu64, h->index,
          h->is_ephemeral, h->options.has_health, h->options.grace_ms);
}

static void inject_fault(struct sim_world *w, enum event e, struct sim_host *h,
                         uint64_t end_ms)
{
    switch (e) {
    case EV_ELECTION:
        w->election_ms = w->now_ms + draw(w, 8000);
        w->timer = (struct release_timer){0};
        break;
    case EV_OUTAGE:
        h->service.outage_end_ms = end_ms;
        h->service.refuses_exec = draw(w, 2) == 0;
        break;
    case EV_CRASH:
        h->service.has_crashed = true;
        break;
    case EV_REBOOT:
    case EV_VANISH:
        h->off_ms = e == EV_VANISH ? NEVER : end_ms;
        h->is_off = true;
        h->is_following = false;
        h->outbox_ms = 0;
        break;
    case EV_JOIN:
        if (w->hosts_len < HOSTS)
            add_host(w);
        break;
    case EV_FILL:
        h->full_ms = end_ms;
        break;
    case EV_PARTITION:
        h->cut_ms = end_ms;
        break;
    case EV_RESTART_NODE:
        h->offer.instance++;
        h->outbox_ms = 0;
        h->hung_ms = end_ms;
        break;
    case EV_HANG_NODE:
        h->hung_ms = end_ms;
        break;
    case EV_SUSPEND_FOLLOWER:
        h->suspended_ms = end_ms;
        break;
    default:
        if (e == EV_STOP_FOLLOWER && h->is_following &&
            h->core.sent.attempt > 0 && w->now_ms >= h->hung_ms)
            post_report(w, h, true);
        h->is_following = false;
        h->dead_ms = end_ms;
    }
}

static void run_event(struct sim_world *w, enum event e)
{
    struct sim_host *h = &w->hosts[draw(w, w->hosts_len)];
    unsigned ms = draw(w, draw(w, 2) == 0 ? FAULT_MAX_MS : 6000);

    TRACE(w, "%s (h%u, %u ms)", event_names[e], h->index, ms);
    if (e >= EV_ELECTION)
        inject_fault(w, e, h, w->now_ms + ms);
    else if (w->now_ms < w->election_ms || !run_command(w, e, h))
        return;
    event_counts[e]++;
}

/* ---- histories ---- */

/* The operator mostly lets a release run. */
static void draw_events(struct sim_world *w, unsigned fault_ticks)
{
    bool is_running = w->record.release.state == RELEASE_RUNNING;

    if (draw(w, fault_ticks) == 0)
        run_event(w, EV_ELECTION + draw(w, EV_SUCCESS - EV_ELECTION));
    if (draw(w, is_running ? 400 : 50) == 0)
        run_event(w, draw(w, 3) == 0 ? EV_ROLLBACK : EV_PUBLISH);
    if (draw(w, 80) == 0)
        run_event(w, EV_TWIN + draw(w, EV_ELECTION - EV_TWIN));
}

/* Returns the first violation, or NULL. */
static const char *run_history(uint64_t seed, bool is_traced)
{
    struct sim_world world = {.random = seed * 0x9e3779b97f4a7c15u,
                              .now_ms = 1000,
                              .is_traced = is_traced,
                              .contents_len = 1},
                     *w = &world;
    uint64_t calm_ms = FAULTS_MS - draw(w, FAULTS_MS * 3 / 4);
    unsigned fault_ticks = 10u << draw(w, 5);

    for (unsigned hosts = 1 + draw(w, HOSTS - 2); hosts > 0; hosts--)
        add_host(w);
    publish_content(w, 1, 0, draw_plan(w, false));
    /* The first revision precedes its followers, so no job waits for it. */
    memset(w->jobs, 0, sizeof w->jobs);
    for (; w->violation == NULL; w->now_ms += TICK_MS) {
        EACH_HOST(w, h)
        {
            step_host(w, h);
        }
        if (w->now_ms >= w->election_ms)
            step_leader(w);
        if (w->now_ms < calm_ms)
            draw_events(w, fault_ticks);
        else if (w->now_ms > calm_ms + FAULT_MAX_MS && has_converged(w))
            break;
        require(w, w->now_ms < calm_ms + RECOVERY_MS,
                "4: a host has not reached the current version");
    }
    EACH_HOST(w, h)
    {
        TRACE(w, "h%u ends with content %u: good %d, arrived %d", h->index,
              content_at(h), was_good(w, h, w->now_ms), has_arrived(w, h));
    }
    return w->violation;
}

static uint64_t read_number(const char *variable, uint64_t otherwise)
{
    const char *text = getenv(variable);

    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

TEST(release, histories_keep_the_invariants)
{
    uint64_t only = read_number("FIRN_SIM_SEED", 0), failures = 0;
    uint64_t last =
        only != 0 ? only : read_number("FIRN_SIM_HISTORIES", HISTORIES);

    for (uint64_t seed = max_u64(only, 1); seed <= last; seed++) {
        const char *violation = run_history(seed, only != 0);

        if (violation != NULL)
            printf("FIRN_SIM_SEED=%" PRIu64 " violates invariant %s\n", seed,
                   violation);
        failures += violation != NULL;
    }
    fflush(stdout);
    CHECK_EQ_U64(failures, 0);
    for (size_t e = 0; only == 0 && e < EVENT_KINDS; e++) {
        printf("%s: %" PRIu64 "\n", event_names[e], event_counts[e]);
        CHECK(event_counts[e] > 0);
    }
    /* Invariants hold trivially if nothing succeeds, or if an allowance becomes the rule. */
    CHECK(only != 0 || event_counts[EV_SUCCESS] > last / 2);
    CHECK(only != 0 || event_counts[EV_LATE_SUCCESS] < last / 20);
    CHECK(only != 0 || event_counts[EV_MISLED] < last / 20);
}

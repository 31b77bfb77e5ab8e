/* A cluster that keeps files, in virtual time. Each node runs the decisions of server/fleet/files/checks.h.
 * Its store, its transfers, the network and the spreading of entries are a model. */
#pragma once

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "server/fleet/files/checks.h"
#include "test.h"

#define NODES 6
#define NAMES 20
#define CONTENTS 24 /* few, so that names share their bytes */
#define BATCH                                                                  \
    1 /* one question per request; the table of checks then overflows */
#define TIMEOUT_MS 10000
#define GRACE_MS 30000
#define FAILURE_MS 30000 /* as in fetches.c */
#define RECENT_MS 60000  /* a confirmation may predate a failure by this long */
#define EPOCH_MS UINT64_C(1800000000000)

/* A fault in the release of rows, which the world plants around the real decisions. */
enum sim_fault {
    FAULT_NONE,
    FAULT_NO_SECOND_QUERY,
    FAULT_FETCHING_CONFIRMS,
    FAULT_CONFIRMS_WHILE_RELEASING
};

/* 0 in `version`: there is none. 0 in `content`: a tombstone. */
struct sim_entry {
    uint64_t version, time_ms;
    unsigned content, writer;
};

struct sim_disk {
    struct sim_entry entries[NAMES];
    unsigned rows[NAMES]; /* their content */
    bool has_content[CONTENTS];
};

struct sim_wait {
    struct copy_waiter waiter;
    struct sim_node *node;
    unsigned name;
    bool is_running;
};

struct sim_node {
    struct sim_world *world;
    unsigned index, boots;
    struct copy_checks *checks; /* NULL: it is down */
    struct sim_disk disk, backup;
    bool is_member, is_ephemeral, is_draining, is_full;
    unsigned side; /* of a partition */
    int64_t clock_ms;
    uint64_t due_ms, tick_ms;
    /* Its view, which lags. */
    uint8_t weights[NODES];
    uint64_t seen_ms[NODES];
    enum keep_answer fetches[NAMES];
    uint64_t failed_ms[NAMES];
    uint64_t lost_ms[NAMES]; /* when a failure has taken its copy */
    struct sim_wait wait;
    struct copy_audit audit;
    uint64_t audit_ms;
    bool is_auditing, drains_since_audit, is_drained;
    bool is_at_risk[NAMES];
    struct sim_entry audited[NAMES];
};

enum sim_step { SIM_READ, SIM_RELEASE, SIM_SERVE, SIM_RESPOND, SIM_FETCH };

struct sim_event {
    struct list node;
    enum sim_step step;
    uint64_t at_ms;
    struct sim_node *from, *to;
    void *object; /* of the checks of `from`; NULL: that process has ended */
    enum err err;
    size_t len;
    unsigned name;
    struct sim_entry entry;
    enum keep_mode mode;
    enum keep_answer answer;
};

enum sim_count {
    COUNT_RELEASES,
    COUNT_REFUSALS,
    COUNT_WAITS,
    COUNT_REFUSED_WAITS,
    COUNT_DRAINS,
    COUNT_FAILED_FETCHES,
    COUNT_SHORTAGES,
    COUNT_LATE_RELEASES,
    COUNTS
};
static uint64_t counts[COUNTS];

struct sim_world {
    uint64_t random, now_ms;
    enum sim_fault fault;
    bool is_traced, is_healed, has_confusion;
    const char *violation;
    struct sim_node nodes[NODES];
    struct list events; /* by time */
    size_t copies;
    size_t least_copies; /* of all values so far */
    uint64_t latency_ms, writes;
    uint64_t released_ms[NAMES];
};

#define EACH_NODE(w, n)                                                        \
    for (struct sim_node *n = (w)->nodes; n < (w)->nodes + NODES; n++)

#define TRACE(w, ...)                                                          \
    do {                                                                       \
        if ((w)->is_traced) {                                                  \
            printf("%8" PRIu64 " ", (w)->now_ms);                              \
            printf(__VA_ARGS__);                                               \
            putchar('\n');                                                     \
        }                                                                      \
    } while (0)

static uint64_t draw(struct sim_world *w, uint64_t bound)
{
    uint64_t z = w->random += UINT64_C(0x9e3779b97f4a7c15);

    z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
    return (z ^ z >> 31) % bound;
}

static void require(struct sim_world *w, bool holds, const char *invariant)
{
    if (holds || w->violation != NULL)
        return;
    TRACE(w, "violated: %s", invariant);
    w->violation = invariant;
}

static struct node_id id_of(unsigned node)
{
    return (struct node_id){{(uint8_t)(node + 1)}};
}

static uint64_t wall_ms(const struct sim_node *n)
{
    return EPOCH_MS + n->world->now_ms + (uint64_t)n->clock_ms;
}

static bool is_up(const struct sim_node *n)
{
    return n->checks != NULL;
}

static bool reaches(const struct sim_node *a, const struct sim_node *b)
{
    return is_up(a) && is_up(b) && a->side == b->side;
}

static bool is_in_order(const struct sim_node *n)
{
    return n->is_member && !n->is_ephemeral && !n->is_draining;
}

static struct sim_event *schedule(struct sim_world *w, struct sim_event e,
                                  uint64_t after_ms)
{
    struct sim_event *copy = malloc(sizeof *copy);
    struct list *at = &w->events;

    CHECK(copy != NULL);
    *copy = e;
    copy->at_ms = w->now_ms + after_ms;
    while (at->prev != &w->events &&
           LIST_ENTRY(at->prev, struct sim_event, node)->at_ms > copy->at_ms)
        at = at->prev;
    list_insert_before(at, &copy->node);
    return copy;
}

/* ---- entries and the store ---- */

static const char *name_of(unsigned name)
{
    static char names[NAMES][2];

    names[name][0] = (char)('a' + name);
    return names[name];
}

/* Every other content is too large for a request. */
static void expand_entry(unsigned name, const struct sim_entry *e,
                         struct file_entry *out)
{
    memset(out, 0, offsetof(struct file_entry, file_name) + 1);
    memcpy(out->name, name_of(name), 2);
    out->version = e->version;
    out->time_ms = e->time_ms;
    out->writer = id_of(e->writer);
    out->kind = e->content != 0 ? FILE_PLAIN : FILE_DELETED;
    out->hash.b[0] = (uint8_t)e->content;
    out->size = (uint64_t)e->content << (e->content % 2 != 0 ? 20 : 10);
}

static struct sim_entry reduce_entry(const struct file_entry *e)
{
    return (struct sim_entry){e->version, e->time_ms, e->hash.b[0],
                              e->writer.b[0] - 1u};
}

static void read_state(const struct sim_node *n, unsigned name,
                       struct file_state *s)
{
    const struct sim_entry *e = &n->disk.entries[name];

    expand_entry(name, e, &s->entry);
    s->has_entry = e->version != 0;
    s->has_row = n->disk.rows[name] != 0;
    s->is_row_current = s->has_row && n->disk.rows[name] == e->content;
    s->has_content = e->content != 0 && n->disk.has_content[e->content];
    s->allocated = s->entry.size;
}

static bool holds(const struct sim_node *n, unsigned name, unsigned content)
{
    return n->is_member && content != 0 && n->disk.rows[name] == content &&
           n->disk.has_content[content];
}

static struct sim_entry find_newest(struct sim_world *w, unsigned name)
{
    struct sim_entry newest = {0};

    EACH_NODE(w, n)
    {
        if (n->is_member && n->disk.entries[name].version > newest.version)
            newest = n->disk.entries[name];
    }
    return newest;
}

/* Do that many nodes other than `except` have this version? A copy that a failure has just taken counts,
 * and a replaced version needs none. */
static bool has_copies(struct sim_world *w, unsigned name,
                       const struct sim_entry *e, const struct sim_node *except,
                       size_t copies)
{
    size_t len = 0;

    EACH_NODE(w, n)
    {
        len += n != except && (holds(n, name, e->content) ||
                               (n->lost_ms[name] != 0 &&
                                w->now_ms - n->lost_ms[name] < RECENT_MS));
    }
    return len >= copies || find_newest(w, name).version != e->version;
}

static void merge_entry(struct sim_node *n, unsigned name,
                        const struct sim_entry *e)
{
    if (e->version <= n->disk.entries[name].version ||
        e->version > wall_ms(n) * 1000 + FILE_DRIFT_US)
        return;
    n->disk.entries[name] = *e;
    n->fetches[name] = KEEP_WANTED;
    if (e->content == 0)
        n->disk.rows[name] = 0;
    checks_note_entry(n->checks, name_of(name), n->world->now_ms);
    n->due_ms = 0;
}

static void take_copy(struct sim_node *n, unsigned name)
{
    const unsigned content = n->disk.entries[name].content;

    TRACE(n->world, "n%u takes %s", n->index, name_of(name));
    n->disk.has_content[content] = true;
    n->disk.rows[name] = content;
    checks_note_copy(n->checks, name_of(name), n->world->now_ms);
    n->due_ms = 0;
}

/* ---- the I/O of the checks ---- */

static void start_read(struct file_inspection *r, void *arg)
{
    struct sim_node *n = arg;

    schedule(n->world,
             (struct sim_event){.step = SIM_READ, .from = n, .object = r},
             draw(n->world, 5));
}

static void end_read(struct sim_node *n, struct file_inspection *r)
{
    r->answered = 0;
    r->is_last = true;
    for (; r->from == NULL && r->answered < r->len; r->answered++)
        read_state(n, (unsigned)r->at[r->answered].entry.name[0] - 'a',
                   &r->at[r->answered]);
    for (unsigned name = 0; r->from != NULL && name < NAMES; name++) {
        if (n->disk.rows[name] == 0 || strcmp(name_of(name), r->from) < 0)
            continue;
        if (r->answered < r->len)
            read_state(n, name, &r->at[r->answered++]);
        else
            r->is_last = false;
    }
    checks_end_read(n->checks, ERR_OK, n->world->now_ms);
}

static void start_release(struct copy_check *c, const struct file_entry *entry,
                          void *arg)
{
    struct sim_node *n = arg;

    schedule(n->world,
             (struct sim_event){.step = SIM_RELEASE,
                                .from = n,
                                .object = c,
                                .name = (unsigned)entry->name[0] - 'a',
                                .entry = reduce_entry(entry)},
             draw(n->world, n->world->latency_ms));
}

static enum err commit_release(const struct sim_event *e)
{
    struct sim_node *n = e->from;
    struct sim_world *w = n->world;

    if (n->disk.entries[e->name].version != e->entry.version)
        return ERR_MISMATCH;
    TRACE(w, "n%u releases %s", n->index, name_of(e->name));
    counts[COUNT_RELEASES]++;
    w->released_ms[e->name] = w->now_ms;
    n->disk.rows[e->name] = 0;
    require(w, has_copies(w, e->name, &e->entry, n, w->least_copies),
            "a release leaves files.copies copies");
    return ERR_OK;
}

static void start_request(struct keep_request *r, void *arg)
{
    struct sim_node *n = arg;
    struct sim_world *w = n->world;
    struct sim_event e = {.step = SIM_SERVE,
                          .from = n,
                          .to = &w->nodes[r->to.b[0] - 1],
                          .object = r,
                          .len = r->len};

    if (r->len > 0) {
        e.name = (unsigned)r->at[0].entry->name[0] - 'a';
        e.entry = reduce_entry(r->at[0].entry);
        e.mode = r->at[0].mode;
    }
    if (r->len > 0 && w->fault == FAULT_NO_SECOND_QUERY &&
        checks_is_releasing(n->checks, name_of(e.name))) {
        e.step = SIM_RESPOND;
        e.answer = KEEP_HELD;
    }
    schedule(w, e, draw(w, w->latency_ms));
}

static enum keep_answer answer_question(const struct sim_event *e)
{
    struct sim_node *n = e->to;
    struct sim_world *w = n->world;
    struct file_entry offered;
    struct file_state state;
    enum keep_answer answer;

    merge_entry(n, e->name, &e->entry);
    expand_entry(e->name, &e->entry, &offered);
    read_state(n, e->name, &state);
    if (n->fetches[e->name] == KEEP_FAILED &&
        w->now_ms - n->failed_ms[e->name] >= FAILURE_MS)
        n->fetches[e->name] = KEEP_WANTED;
    answer = checks_answer(n->checks, &offered, &state, n->fetches[e->name],
                           !n->is_full);
    if (answer == KEEP_REFUSED &&
        checks_is_releasing(n->checks, offered.name)) {
        counts[COUNT_REFUSALS]++;
        if (w->fault == FAULT_CONFIRMS_WHILE_RELEASING &&
            file_state_is_kept(&state))
            return KEEP_HELD;
    }
    if (answer != KEEP_WANTED || e->mode == KEEP_ASK)
        return answer;
    if (e->mode == KEEP_CONTENT || state.has_content) {
        take_copy(n, e->name);
        return KEEP_HELD;
    }
    n->fetches[e->name] = KEEP_FETCHING;
    schedule(w,
             (struct sim_event){.step = SIM_FETCH,
                                .from = n,
                                .object = n,
                                .name = e->name,
                                .entry = e->entry},
             draw(w, 4000));
    return KEEP_FETCHING;
}

/* A request or its response may be lost. */
static void serve_request(struct sim_world *w, struct sim_event e)
{
    const bool arrives = is_up(e.to) && e.to->side == e.from->side &&
                         (w->is_healed || draw(w, 200) != 0);

    if (arrives && e.len > 0) {
        e.answer = answer_question(&e);
        TRACE(w, "n%u asks n%u about %s in mode %d: %d", e.from->index,
              e.to->index, name_of(e.name), e.mode, e.answer);
    }
    if (w->fault == FAULT_FETCHING_CONFIRMS && e.answer == KEEP_FETCHING)
        e.answer = KEEP_HELD;
    e.step = SIM_RESPOND;
    e.err =
        arrives && (w->is_healed || draw(w, 200) != 0) ? ERR_OK : ERR_TIMEOUT;
    schedule(w, e, draw(w, e.err == ERR_OK ? w->latency_ms : TIMEOUT_MS));
}

static void end_fetch(struct sim_world *w, const struct sim_event *e)
{
    struct sim_node *n = e->from;
    bool has_source = false;

    if (n->fetches[e->name] != KEEP_FETCHING ||
        n->disk.entries[e->name].version != e->entry.version)
        return;
    EACH_NODE(w, other)
    {
        has_source |=
            reaches(n, other) && other->disk.has_content[e->entry.content];
    }
    n->fetches[e->name] = has_source ? KEEP_WANTED : KEEP_FAILED;
    n->failed_ms[e->name] = w->now_ms;
    counts[COUNT_FAILED_FETCHES] += !has_source;
    if (has_source)
        take_copy(n, e->name);
}

static void run_event(struct sim_world *w, const struct sim_event *e)
{
    struct sim_node *n = e->from;

    if (e->step == SIM_SERVE)
        serve_request(w, *e);
    else if (e->object == NULL)
        return;
    else if (e->step == SIM_READ)
        end_read(n, e->object);
    else if (e->step == SIM_RELEASE)
        checks_end_release(n->checks, e->object, commit_release(e), w->now_ms);
    else if (e->step == SIM_RESPOND)
        checks_end_request(n->checks, e->object, e->err, &e->answer,
                           e->err == ERR_OK ? e->len : 0, w->now_ms);
    else
        end_fetch(w, e);
    n->due_ms = 0;
}

/* ---- processes ---- */

static void update_view(struct sim_node *n)
{
    struct sim_world *w = n->world;
    struct copy_host hosts[NODES];
    size_t len = 0;

    EACH_NODE(w, m)
    {
        const bool is_online = reaches(n, m);

        if (is_online)
            n->seen_ms[m->index] = wall_ms(n);
        if (is_in_order(m))
            hosts[len++] = (struct copy_host){
                id_of(m->index), n->weights[m->index], is_online,
                n->seen_ms[m->index], is_online ? m->boots : 0};
    }
    if (checks_set_view(n->checks,
                        &(struct copy_view){hosts, len, w->copies, GRACE_MS},
                        w->now_ms))
        for (unsigned name = 0; name < NAMES; name++)
            if (n->fetches[name] == KEEP_FAILED)
                n->fetches[name] = KEEP_WANTED;
    n->due_ms = 0;
}

static void start_node(struct sim_node *n)
{
    static const struct check_ops ops = {start_read, start_request,
                                         start_release};

    if (is_up(n) || !n->is_member)
        return;
    TRACE(n->world, "n%u starts", n->index);
    CHECK_OK(checks_new(
        &(struct checks_config){id_of(n->index), BATCH, &ops, n}, &n->checks));
    n->boots++;
    for (unsigned name = 0; name < NAMES; name++)
        n->fetches[name] = KEEP_WANTED;
    update_view(n);
}

/* Its requests are still delivered, and a running release may have been committed. */
static void crash_node(struct sim_node *n)
{
    struct sim_world *w = n->world;

    if (!is_up(n))
        return;
    TRACE(w, "n%u crashes", n->index);
    checks_stop(n->checks);
    LIST_FOREACH (it, next, &w->events) {
        struct sim_event *e = LIST_ENTRY(it, struct sim_event, node);

        if (e->from != n || e->object == NULL)
            continue;
        if (e->step == SIM_READ)
            checks_end_read(n->checks, ERR_CLOSED, w->now_ms);
        else if (e->step == SIM_RELEASE)
            checks_end_release(n->checks, e->object,
                               draw(w, 2) ? commit_release(e) : ERR_CLOSED,
                               w->now_ms);
        else if (e->step != SIM_FETCH)
            checks_end_request(n->checks, e->object, ERR_CLOSED, NULL, 0,
                               w->now_ms);
        e->object = NULL;
    }
    checks_free(n->checks);
    n->checks = NULL;
}

/* Background tasks and their latest errors. */
#include "server/findings/tasks.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "documents/documents.h"
#include "server/daemon.h"
#include "transfers/transfers.h"

#define RECENT_MS 600000

struct diag {
    struct daemon *daemon;
    diag_error_fn *on_error;
    struct diag_error errors[DIAG_MAX_ERRORS]; /* a ring */
    uint64_t total;
    uint64_t seen[DIAG_MAX_TASKS]; /* errors of each task at the last look */
    struct peers_task_state told[DIAG_TOLD]; /* the last errors alone */
    struct {
        uint64_t runs, failures;
        uint64_t run_ms, failure_ms; /* wall clock; 0: never */
    } counted[DIAG_MAX_TASKS];
};

/* Tasks whose errors are noted as they happen, and not found by diag_look(). */
static const char *const told_names[DIAG_TOLD] = {
    [DIAG_TRANSFERS] = "transfers",
    [DIAG_DOC_SYNCS] = "docs.sync",
};

enum err diag_new(struct daemon *daemon, diag_error_fn *on_error,
                  struct diag **out)
{
    struct diag *d = calloc(1, sizeof *d);

    if (d == NULL)
        return ERR_NOMEM;
    d->daemon = daemon;
    d->on_error = on_error;
    *out = d;
    return ERR_OK;
}

void diag_free(struct diag *d)
{
    free(d);
}

void diag_note(struct diag *d, const char *task, const char *text)
{
    struct diag_error *e = &d->errors[d->total++ % DIAG_MAX_ERRORS];

    e->wall_ms = clock_wall_ms();
    snprintf(e->task, sizeof e->task, "%s", task);
    snprintf(e->text, sizeof e->text, "%s", text);
    d->on_error(d->daemon, e);
}

enum acl_kind diag_task_kind(const char *task)
{
    if (strcmp(task, told_names[DIAG_TRANSFERS]) == 0)
        return ACL_BLOB;
    return strcmp(task, told_names[DIAG_DOC_SYNCS]) == 0 ? ACL_DOCUMENT
                                                         : ACL_CLUSTER;
}

void diag_told(struct diag *d, enum diag_told task, const char *text)
{
    struct peers_task_state *t = &d->told[task];

    t->last_error_ms = clock_wall_ms();
    snprintf(t->last_error, sizeof t->last_error, "%s", text);
    diag_note(d, told_names[task], text);
}

void diag_forget(struct diag *d, enum diag_told task)
{
    d->told[task] = (struct peers_task_state){0};
}

struct diag_rows {
    struct diag_task *at;
    size_t len;
    uint64_t failures[DIAG_MAX_TASKS]; /* of tasks that only count */
};

static struct peers_task_state *add(struct diag_rows *r, const char *group,
                                    const char *name)
{
    struct diag_task *t = &r->at[r->len++];

    assert(r->len <= DIAG_MAX_TASKS);
    *t = (struct diag_task){0};
    snprintf(t->name, sizeof t->name, "%s%s", group, name);
    return &t->state;
}

static void add_peers(struct diag_rows *r, const struct node *n)
{
    static const char *const names[] = {
#define TASK_NAME(name, text) [PEERS_TASK_##name] = (text),
        PEERS_TASKS(TASK_NAME)
#undef TASK_NAME
    };
    struct peers_stats s;

    if (n->peers == NULL)
        return;
    peers_get_stats(n->peers, &s);
    for (size_t i = 0; i < PEERS_TASK_COUNT; i++)
        *add(r, "", names[i]) = s.tasks[i];
}

/* Input from other hosts does not count as a failure of this node. */
static bool is_ours(enum discovery_fault f)
{
    return f != DISCOVERY_FAULT_MALFORMED && f != DISCOVERY_FAULT_LIMIT;
}

static uint64_t sum_failures(const struct discovery_status *s)
{
    uint64_t sum = 0;

    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        sum += is_ours((enum discovery_fault)f) ? s->faults[f] : 0;
    return sum;
}

static uint64_t sum_faults(const struct discovery_status *s)
{
    uint64_t sum = 0;

    for (size_t f = 0; f < DISCOVERY_FAULT_COUNT; f++)
        sum += s->faults[f];
    return sum;
}

static void add_sources(struct diag_rows *r, const struct node *n)
{
    for (size_t k = 0; k < DISCOVERY_KINDS && n->peers != NULL; k++) {
        struct peers_task_state *t =
            add(r, "discovery.", discovery_kind_name((enum discovery_kind)k));
        struct discovery_status s;

        node_discovery_status(n, (enum discovery_kind)k, &s);
        t->errors = sum_faults(&s);
        r->failures[r->len - 1] = sum_failures(&s);
        t->runs = s.runs + r->failures[r->len - 1];
        if (t->errors > 0)
            snprintf(
                t->last_error, sizeof t->last_error, "%s",
                s.error[0] != '\0'
                    ? s.error
                    : "this discovery source has failed; see its fault counts");
    }
}

static void add_node(struct diag_rows *r, const struct node *n)
{
    if (n->peers == NULL)
        return;
    *add(r, "", "p2p.start") = n->p2p.starts;
    *add(r, "", "p2p.addresses") = n->around.looks;
}

static void add_told(struct diag_rows *r, const struct diag *d,
                     enum diag_told task, uint64_t runs, uint64_t errors)
{
    struct peers_task_state *t = add(r, "", told_names[task]);

    *t = d->told[task];
    t->runs = runs;
    t->errors = errors;
}

static void add_all_told(struct diag_rows *r, const struct diag *d)
{
    const struct node *n = d->daemon->node;
    struct blobs_stats b;
    struct docs_stats s;

    transfers_get_stats(n->transfers, &b);
    docs_get_stats(n->docs, &s);
    add_told(r, d, DIAG_TRANSFERS,
             b.transfers_completed + b.transfers_failed + b.transfers_cancelled,
             b.transfers_failed);
    add_told(r, d, DIAG_DOC_SYNCS, s.syncs_ok + s.syncs_failed, s.syncs_failed);
}

/* Tasks that only count get their times from when the counts were seen to rise,
 * a second late at most. */
static void date(struct diag *d, const struct diag_rows *r)
{
    uint64_t now_ms = clock_wall_ms();

    for (size_t i = 0; i < r->len; i++) {
        struct peers_task_state *t = &r->at[i].state;

        if (t->runs > d->counted[i].runs)
            d->counted[i].run_ms = now_ms;
        if (r->failures[i] > d->counted[i].failures)
            d->counted[i].failure_ms = now_ms;
        d->counted[i].runs = t->runs;
        d->counted[i].failures = r->failures[i];
        if (t->last_run_ms == 0)
            t->last_run_ms = d->counted[i].run_ms;
        if (t->last_error_ms == 0)
            t->last_error_ms = d->counted[i].failure_ms;
    }
}

size_t diag_tasks(struct diag *d, struct diag_task *out)
{
    const struct node *n = d->daemon->node;
    struct diag_rows r = {.at = out};

    add_peers(&r, n);
    add_sources(&r, n);
    add_node(&r, n);
    add_all_told(&r, d);
    date(d, &r);
    return r.len;
}

static bool is_told(const char *name)
{
    for (int i = 0; i < DIAG_TOLD; i++) {
        if (strcmp(told_names[i], name) == 0)
            return true;
    }
    return false;
}

void diag_look(struct diag *d)
{
    struct diag_task tasks[DIAG_MAX_TASKS];
    size_t len = diag_tasks(d, tasks);

    for (size_t i = 0; i < len; i++) {
        const struct diag_task *t = &tasks[i];
        bool is_new = t->state.errors > d->seen[i];

        d->seen[i] = t->state.errors;
        if (is_new && !is_told(t->name))
            diag_note(d, t->name, t->state.last_error);
    }
}

size_t diag_errors(const struct diag *d, struct diag_error *out)
{
    size_t len = d->total < DIAG_MAX_ERRORS ? d->total : DIAG_MAX_ERRORS;

    for (size_t i = 0; i < len; i++)
        out[i] = d->errors[(d->total - 1 - i) % DIAG_MAX_ERRORS];
    return len;
}

uint64_t diag_total(const struct diag *d)
{
    return d->total;
}

/* A time yet to come is one of a clock that was wrong. */
bool diag_is_recent(uint64_t wall_ms)
{
    uint64_t now = clock_wall_ms();

    return wall_ms <= now && now - wall_ms < RECENT_MS;
}

/* They are kept by the store; what can be wrong with them alone is that others
 * do not get them. */
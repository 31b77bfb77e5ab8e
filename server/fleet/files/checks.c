/* The table of checks: when a name is read, which questions share a request, and what follows a walk.
 *
 * A release is safe because of its second walk. This node has stopped confirming before it sends those
 * questions, so of several members that release at once, the last one to stop needs `copies`
 * confirmations from members that stay. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "server/fleet/files/checks_int.h"

/* In batches. Stuck checks leave space for a sweep, and a sweep leaves space for new entries. */
#define STUCK_BATCHES 2
#define SWEEP_BATCHES 8
#define TABLE_BATCHES 16
#define AUDIT_BATCHES 4

#define GATHER_MS 30 /* new entries share a read and a request */
#define TICK_MS 100  /* so do the retries within this time */
#define RETRY_FIRST_MS 200
#define RETRY_WAITED_MS 500 /* at most, while a client waits */
#define RETRY_COPYING_MS 5000
#define RETRY_STUCK_MS 60000
#define SWEEP_DELAY_MS 1000 /* members connect one after another */
#define SWEEP_EVERY_MS (UINT64_C(6) * 3600000)
/* A member that learns late of a higher setting releases the copies that it gets until then. */
#define SETTING_LAG_MS 60000
#define RESWEEP_FIRST_MS 10000
#define RESWEEP_MAX_MS 1800000
#define STUCK_MS 3000 /* until a shortage counts */

#define REQUESTS_MAX 4 /* in flight to one member */
#define SILENT_MS 3000 /* without a response; content may take longer */
#define QUICK_MS                                                               \
    1000 /* a request with content widens the window, or else narrows it */
#define WINDOW_MIN ((size_t)16 << 10)
#define WINDOW_MAX (REQUESTS_MAX * KEEP_CONTENT_MAX)

static struct copy_check *to_check(struct list *node)
{
    return node != NULL ? LIST_ENTRY(node, struct copy_check, node) : NULL;
}

static struct copy_check *pop_check(struct list *list)
{
    return to_check(list_pop_front(list));
}

static void bring_forward(uint64_t *due_ms, uint64_t ms)
{
    *due_ms = min_u64(*due_ms, ms);
}

static void request_sweep(struct copy_checks *k)
{
    bring_forward(&k->sweep_ms, k->now_ms + SWEEP_DELAY_MS);
}

/* ---- the table --------------------------------------------------------------------*/

static struct copy_check *find_check(const struct copy_checks *k,
                                     const char *name, struct hash *key)
{
    hash_bytes(name, strlen(name), key);
    return map_get(&k->table, key);
}

/* NULL: out of memory. */
static struct copy_check *new_check(struct copy_checks *k, const char *name,
                                    const struct hash *key, bool is_audit)
{
    struct copy_check *c = calloc(1, sizeof *c);

    if (c == NULL || (!is_audit && map_set(&k->table, key, c) != ERR_OK)) {
        free(c);
        return NULL;
    }
    c->key = *key;
    c->is_audit = is_audit;
    c->created_ms = k->now_ms;
    memcpy(c->state.entry.name, name, strlen(name) + 1);
    backoff_init(&c->backoff, RETRY_FIRST_MS, RETRY_STUCK_MS);
    list_init(&c->waiters);
    return c;
}

static void end_wait(struct copy_waiter *w, enum err e)
{
    list_remove(&w->node);
    w->done(w, e);
}

static void end_waits(struct copy_check *c, enum err e)
{
    while (!list_is_empty(&c->waiters))
        end_wait(LIST_ENTRY(c->waiters.next, struct copy_waiter, node), e);
}

static void leave_pass(struct copy_check *c)
{
    if (c->pass != NULL)
        c->pass->open--;
    c->pass = NULL;
}

static void set_stuck(struct copy_checks *k, struct copy_check *c,
                      bool is_stuck, bool is_short)
{
    if (is_short && k->short_len + k->dropped + k->dropped_before == 0)
        k->short_ms = k->now_ms;
    k->stuck_len += (size_t)is_stuck - c->is_stuck;
    k->short_len += (size_t)is_short - c->is_short;
    c->is_stuck = is_stuck;
    c->is_short = is_short;
}

static void free_check(struct copy_checks *k, struct copy_check *c)
{
    assert(list_is_empty(&c->waiters));
    list_remove(&c->node);
    leave_pass(c);
    set_stuck(k, c, false, false);
    if (!c->is_audit)
        map_remove(&k->table, &c->key);
    free(c);
}

static void queue_read(struct copy_checks *k, struct copy_check *c,
                       uint64_t delay_ms)
{
    list_remove(&c->node);
    list_push_back(&k->unread, &c->node);
    c->step = STEP_UNREAD;
    k->unread_len++;
    bring_forward(&k->read_ms, k->now_ms + delay_ms);
}

/* The next attempt sees the present state. */
static void renew_check(struct copy_checks *k, struct copy_check *c)
{
    backoff_reset(&c->backoff);
    if (c->step == STEP_WAITING)
        queue_read(k, c, GATHER_MS);
    else if (c->step != STEP_UNREAD)
        c->is_outdated = true;
}

/* NULL: the name is left to a sweep. */
static struct copy_check *note_name(struct copy_checks *k, const char *name,
                                    bool ignores_limit)
{
    struct hash key;
    struct copy_check *c = find_check(k, name, &key);

    if (c != NULL) {
        renew_check(k, c);
        return c;
    }
    if (ignores_limit || k->table.len < TABLE_BATCHES * k->cfg.batch)
        c = new_check(k, name, &key, false);
    if (c != NULL)
        queue_read(k, c, GATHER_MS);
    else
        request_sweep(k);
    return c;
}

/* Members or content have changed. */
static void check_everything(struct copy_checks *k)
{
    while (!list_is_empty(&k->waiting))
        renew_check(k, to_check(k->waiting.next));
    backoff_reset(&k->sweep_backoff);
    request_sweep(k);
}

/* ---- the end of an attempt ----------------------------------------------------------*/

static void drop_check(struct copy_checks *k, struct copy_check *c)
{
    if (!k->has_dropped)
        bring_forward(&k->sweep_ms,
                      k->now_ms + backoff_fail(&k->sweep_backoff, 0));
    k->has_dropped = true;
    k->dropped += c->is_short;
    free_check(k, c);
}

static void retry_check(struct copy_checks *k, struct copy_check *c,
                        bool is_stuck, bool is_short)
{
    const bool is_awaited = !list_is_empty(&c->waiters);
    uint64_t delay_ms;

    leave_pass(c);
    set_stuck(k, c, is_stuck, is_short);
    if (c->is_outdated) {
        queue_read(k, c, 0);
        return;
    }
    if (is_stuck && !is_awaited &&
        k->stuck_len > STUCK_BATCHES * k->cfg.batch) {
        drop_check(k, c);
        return;
    }
    delay_ms =
        min_u64(backoff_fail(&c->backoff, 0), is_awaited ? RETRY_WAITED_MS
                                              : is_stuck ? RETRY_STUCK_MS
                                                         : RETRY_COPYING_MS);
    c->due_ms = (k->now_ms + delay_ms) / TICK_MS * TICK_MS;
    c->step = STEP_WAITING;
    list_push_back(&k->waiting, &c->node);
    bring_forward(&k->retry_ms, c->due_ms);
}

static void finish_check(struct copy_checks *k, struct copy_check *c)
{
    /* Whatever has helped this name may help the ones that were dropped. */
    if (c->is_short && k->dropped + k->dropped_before > 0)
        bring_forward(&k->sweep_ms, k->now_ms + RESWEEP_FIRST_MS);
    if (c->is_outdated || !list_is_empty(&c->waiters))
        retry_check(k, c, false, false);
    else
        free_check(k, c);
}

/* A silent member may only be slow, so a wait for it lasts until the client's timeout. */
static void notify_waiters(struct copy_checks *k, struct copy_check *c,
                           enum walk_result result)
{
    LIST_FOREACH (it, next, &c->waiters) {
        struct copy_waiter *w = LIST_ENTRY(it, struct copy_waiter, node);

        if (w->version > c->state.entry.version)
            continue;
        if (!w->is_stuck)
            w->stuck_ms = k->now_ms;
        w->is_stuck = result == WALK_SHORT;
        w->confirmed = c->walk.held;
        w->needed = order_needed(k);
        if (w->confirmed >= w->needed)
            end_wait(w, ERR_OK);
        else if (w->is_stuck && !c->walk.has_silent &&
                 k->now_ms - w->stuck_ms >= STUCK_MS)
            end_wait(w, ERR_REFUSED);
    }
}

static void note_shortage(struct copy_checks *k, const struct copy_check *c)
{
    k->latest.cause = walk_find_cause(c);
    memcpy(k->latest.example, c->state.entry.name, FILE_NAME_SIZE);
}

static void end_first_walk(struct copy_checks *k, struct copy_check *c)
{
    const enum walk_result result = walk_judge(k, c);

    notify_waiters(k, c, result);
    if (result == WALK_SHORT)
        note_shortage(k, c);
    if (result == WALK_SURPLUS && c->state.has_row && !c->is_outdated) {
        c->is_releasing = true;
        walk_start(k, c);
    } else if (result == WALK_SURPLUS || result == WALK_SETTLED) {
        finish_check(k, c);
    } else {
        /* A name stays short until the copy has arrived, because the attempt may fail again. */
        retry_check(k, c, result != WALK_COPYING,
                    result == WALK_SHORT || c->is_short);
    }
}

static void end_second_walk(struct copy_checks *k, struct copy_check *c)
{
    if (walk_judge(k, c) == WALK_SURPLUS && !c->is_outdated) {
        c->step = STEP_RELEASING;
        list_push_back(&k->releasable, &c->node);
        return;
    }
    c->is_releasing = false;
    retry_check(k, c, false, false);
}

static void end_audit_walk(struct copy_checks *k, struct copy_check *c)
{
    enum copy_risk risk;

    if (walk_find_risk(k, c, &risk)) {
        struct hash key;
        struct copy_check *regular = find_check(k, c->state.entry.name, &key);

        k->audit->found(k->audit, &c->state, risk);
        /* The audit only asks. Its report of progress must come true. */
        if (risk == RISK_COPYING && k->audit->is_draining &&
            (regular != NULL ? regular->is_stuck
                             : k->table.len < SWEEP_BATCHES * k->cfg.batch))
            (void)note_name(k, c->state.entry.name, false);
    }
    free_check(k, c);
}

static void end_walks(struct copy_checks *k)
{
    struct copy_check *c;

    while ((c = pop_check(&k->walked)) != NULL) {
        if (c->walk.generation != k->generation)
            walk_start(k, c);
        else if (c->is_audit)
            end_audit_walk(k, c);
        else if (c->is_releasing)
            end_second_walk(k, c);
        else
            end_first_walk(k, c);
    }
}

/* ---- releasing ----------------------------------------------------------------------*/

static void start_releases(struct copy_checks *k)
{
    struct copy_check *c;

    while ((c = pop_check(&k->releasable)) != NULL) {
        /* Invariant 1. */
        assert(c->is_releasing && c->walk.generation == k->generation &&
               c->walk.held >= k->copies && !c->walk.includes_self);
        k->io_len++;
        k->cfg.ops->release(c, &c->state.entry, k->cfg.arg);
    }
}

void checks_end_release(struct copy_checks *k, struct copy_check *c, enum err e,
                        uint64_t now_ms)
{
    assert(c->step == STEP_RELEASING);
    k->now_ms = now_ms;
    k->io_len--;
    k->has_failed_release = e != ERR_OK && e != ERR_MISMATCH;
    c->is_releasing = false;
    if (e == ERR_OK)
        finish_check(k, c);
    else
        retry_check(k, c, true, false);
}

/* ---- reading ------------------------------------------------------------------------*/

static bool is_file(const struct file_state *s)
{
    return s->has_entry && s->entry.kind != FILE_DELETED;
}

/* The row of an awaited name may be released already. */
static void begin_attempt(struct copy_checks *k, struct copy_check *c,
                          const struct file_state *s)
{
    c->state = *s;
    if (!c->is_outdated && !is_file(s))
        end_waits(c, s->has_entry ? ERR_OK : ERR_CLOSED);
    if (is_file(s) && (s->has_row || !list_is_empty(&c->waiters)))
        walk_start(k, c);
    else
        finish_check(k, c);
}

static void take_names(struct copy_checks *k, enum err e)
{
    struct copy_check *c;

    for (size_t i = 0; (c = pop_check(&k->reading)) != NULL; i++) {
        if (e != ERR_OK)
            retry_check(k, c, true, c->is_short);
        else if (i < k->read.answered)
            begin_attempt(k, c, &k->read.at[i]);
        else
            queue_read(k, c, 0);
    }
}

static enum err take_row(struct copy_checks *k, struct copy_pass *p,
                         const struct file_state *s)
{
    struct hash key;
    struct copy_check *c = find_check(k, s->entry.name, &key);

    /* A waiting check has its own backoff. A running one may have begun before the cause of the sweep. */
    if (p == &k->sweep && c != NULL) {
        if (c->step != STEP_WAITING)
            renew_check(k, c);
        return ERR_OK;
    }
    c = new_check(k, s->entry.name, &key, p != &k->sweep);
    if (c == NULL)
        return ERR_NOMEM;
    c->pass = p;
    p->open++;
    begin_attempt(k, c, s);
    return ERR_OK;
}

/* No name contains a NUL, so no name lies between a name and that name with the byte 1 appended. */
static void take_rows(struct copy_checks *k, struct copy_pass *p, enum err e)
{
    for (size_t i = 0; e == ERR_OK && i < k->read.answered; i++) {
        e = take_row(k, p, &k->read.at[i]);
        snprintf(p->position, sizeof p->position, "%s\1",
                 k->read.at[i].entry.name);
    }
    p->err = e;
    p->is_listed = e != ERR_OK || k->read.is_last;
}

void checks_end_read(struct copy_checks *k, enum err e, uint64_t now_ms)
{
    k->now_ms = now_ms;
    k->io_len--;
    if (k->read_pass != NULL)
        take_rows(k, k->read_pass, e);
    else
        take_names(k, e);
    free(k->read.at);
    k->read.at = NULL;
}

/* `p` is NULL for the unread names. */
static void start_read(struct copy_checks *k, struct copy_pass *p)
{
    const size_t len =
        p != NULL ? k->cfg.batch : min_u64(k->cfg.batch, k->unread_len);

    k->read = (struct file_inspection){.from = p != NULL ? p->position : NULL,
                                       .at = malloc(len * sizeof *k->read.at),
                                       .len = len};
    k->read_pass = p;
    for (size_t i = 0; p == NULL && i < len; i++) {
        struct copy_check *c = pop_check(&k->unread);

        c->step = STEP_READING;
        c->is_outdated = false;
        list_push_back(&k->reading, &c->node);
        if (k->read.at != NULL)
            memcpy(k->read.at[i].entry.name, c->state.entry.name,
                   strlen(c->state.entry.name) + 1);
    }
    if (p == NULL && (k->unread_len -= len) == 0)
        k->read_ms = NEVER_MS;
    k->io_len++;
    if (k->read.at != NULL)
        k->cfg.ops->read(&k->read, k->cfg.arg);
    else
        checks_end_read(k, ERR_NOMEM, k->now_ms);
}

static bool has_pages(const struct copy_pass *p)
{
    return p->is_running && !p->is_listed;
}

/* Names and pages take turns, so that neither starves the other. */
static void choose_read(struct copy_checks *k)
{
    const bool has_names =
        k->unread_len >= k->cfg.batch || k->read_ms <= k->now_ms;
    struct copy_pass *p = NULL;

    if (has_pages(&k->sweep) &&
        k->table.len + k->cfg.batch <= SWEEP_BATCHES * k->cfg.batch)
        p = &k->sweep;
    if (has_pages(&k->audit_pass) &&
        k->audit_pass.open + k->cfg.batch <= AUDIT_BATCHES * k->cfg.batch &&
        (p == NULL || k->read_pass != &k->audit_pass))
        p = &k->audit_pass;
    if (has_names && (p == NULL || k->read_pass != NULL))
        start_read(k, NULL);
    else if (p != NULL)
        start_read(k, p);
}

/* ---- passes -------------------------------------------------------------------------*/

static bool has_ended(const struct copy_pass *p)
{
    return p->is_running && p->is_listed && p->open == 0;
}

static void run_sweep(struct copy_checks *k)
{
    if (has_ended(&k->sweep)) {
        k->sweep.is_running = false;
        k->dropped_before = 0;
        if (k->sweep.err != ERR_OK)
            bring_forward(&k->sweep_ms,
                          k->now_ms + backoff_fail(&k->sweep_backoff, 0));
        else if (!k->has_dropped)
            backoff_reset(&k->sweep_backoff);
    }
    if (k->sweep.is_running || k->now_ms < k->sweep_ms)
        return;
    k->sweep = (struct copy_pass){.is_running = true};
    k->sweep_ms =
        k->now_ms < k->agreed_ms ? k->agreed_ms : k->now_ms + SWEEP_EVERY_MS;
    k->dropped_before = k->dropped;
    k->dropped = 0;
    k->has_dropped = false;
}

static void end_audit(struct copy_checks *k, enum err e)
{
    struct copy_audit *a = k->audit;

    k->audit = NULL;
    k->audit_pass.is_running = false;
    a->done(a, e);
}

void checks_audit(struct copy_checks *k, struct copy_audit *a)
{
    assert(k->audit == NULL && !k->is_stopped);
    k->audit = a;
    k->audit_pass = (struct copy_pass){.is_running = true};
}

/* ---- requests -----------------------------------------------------------------------*/

static void repeat_walks(struct copy_checks *k, struct list *checks)
{
    struct copy_check *c;

    while ((c = pop_check(checks)) != NULL)
        walk_repeat(k, c);
}

static void silence_member(struct copy_checks *k, struct copy_member *m)
{
    struct list orphans;

    if (member_is_present(m))
        m->absent_ms = k->now_ms;
    m->is_silent = true;
    m->probe_ms = k->now_ms + backoff_fail(&m->backoff, 0);
    bring_forward(&k->members_ms, m->probe_ms);
    list_init(&orphans);
    member_take_checks(m, &orphans);
    repeat_walks(k, &orphans);
}

/* A request with content must end well within its timeout, also on a slow link. */
static void adapt_window(const struct copy_checks *k, struct copy_member *m,
                         const struct keep_request *r, bool has_failed)
{
    if (has_failed || k->now_ms - r->sent_ms > QUICK_MS)
        m->window = max_u64(m->window / 2, WINDOW_MIN);
    else
        m->window = min_u64(m->window + r->content_bytes, WINDOW_MAX);
}

static void note_response(struct copy_checks *k, struct copy_member *m)
{
    m->responded_ms = k->now_ms;
    if (!m->is_silent || !m->host.is_online)
        return;
    m->is_silent = m->is_past_grace = false;
    backoff_reset(&m->backoff);
    check_everything(k);
}

void checks_end_request(struct copy_checks *k, struct keep_request *r,
                        enum err e, const enum keep_answer *answers, size_t len,
                        uint64_t now_ms)
{
    struct copy_member *m = r->member;

    k->now_ms = now_ms;
    k->io_len--;
    list_remove(&r->node);
    if (m == NULL) {
        free(r);
        return;
    }
    m->requests_len--;
    m->content_bytes -= r->content_bytes;
    if (r->content_bytes > 0)
        adapt_window(k, m, r, e != ERR_OK);
    for (size_t i = 0; i < r->len; i++) {
        struct copy_check *c = r->at[i].check;

        c->avoids_content |=
            e != ERR_OK && c->mode == KEEP_CONTENT && m->window == WINDOW_MIN;
        if (i < len)
            walk_answer(k, c, m, answers[i]);
        else
            list_push_back(&m->queue, &c->node);
    }
    if (e != ERR_OK)
        silence_member(k, m);
    else
        note_response(k, m);
    free(r);
}

static void start_request(struct copy_checks *k, struct copy_member *m,
                          struct keep_request *r)
{
    r->to = m->host.id;
    r->member = m;
    r->sent_ms = k->now_ms;
    list_push_back(&m->requests, &r->node);
    m->requests_len++;
    m->content_bytes += r->content_bytes;
    bring_forward(&k->members_ms, k->now_ms + SILENT_MS);
    k->io_len++;
    k->cfg.ops->send(r, k->cfg.arg);
}

static struct keep_request *new_request(void)
{
    struct keep_request *r = malloc(sizeof *r);

    if (r != NULL)
        r->len = r->content_bytes = 0;
    return r;
}

/* One file always fits an empty window. */
static bool fits_request(const struct copy_member *m,
                         const struct keep_request *r, size_t bytes)
{
    const size_t in_flight = m->content_bytes + r->content_bytes;

    return bytes == 0 || in_flight == 0 ||
           (r->content_bytes + bytes <= KEEP_CONTENT_MAX &&
            in_flight + bytes <= m->window);
}

/* Returns false if nothing was sent. */
static bool send_questions(struct copy_checks *k, struct copy_member *m)
{
    struct keep_request *r = new_request();

    if (r == NULL) {
        silence_member(k, m);
        return false;
    }
    LIST_FOREACH (it, next, &m->queue) {
        struct copy_check *c = to_check(it);
        const struct file_state *s = &c->state;
        const size_t bytes = c->mode == KEEP_CONTENT ? s->entry.size : 0;

        if (r->len == k->cfg.batch || !fits_request(m, r, bytes))
            break;
        list_remove(it);
        r->content_bytes += bytes;
        r->at[r->len++] = (struct keep_question){
            &s->entry, c->mode, s->has_content ? s->allocated : s->entry.size,
            c};
    }
    if (r->len == 0) {
        free(r);
        return false;
    }
    start_request(k, m, r);
    return true;
}

/* ---- timers -------------------------------------------------------------------------*/

static uint64_t find_silence_ms(const struct copy_member *m)
{
    const struct keep_request *oldest =
        LIST_ENTRY(m->requests.next, struct keep_request, node);

    if (!member_is_present(m) || m->requests_len == 0)
        return NEVER_MS;
    return max_u64(oldest->sent_ms, m->responded_ms) + SILENT_MS;
}

static void watch_member(struct copy_checks *k, struct copy_member *m)
{
    const uint64_t silence_ms = find_silence_ms(m);
    struct keep_request *probe;

    if (silence_ms > k->now_ms)
        bring_forward(&k->members_ms, silence_ms);
    else if (m->content_bytes == 0)
        silence_member(k, m);
    if (member_is_present(m))
        return;
    if (!m->is_past_grace && k->now_ms - m->absent_ms >= k->grace_ms) {
        m->is_past_grace = true;
        check_everything(k);
    }
    if (!m->is_past_grace)
        bring_forward(&k->members_ms, m->absent_ms + k->grace_ms);
    if (!m->host.is_online || m->requests_len > 0)
        return;
    if (k->now_ms >= m->probe_ms && (probe = new_request()) != NULL)
        start_request(k, m, probe);
    else
        bring_forward(&k->members_ms, max_u64(m->probe_ms, k->now_ms + 1));
}

static void wake_checks(struct copy_checks *k)
{
    k->retry_ms = NEVER_MS;
    LIST_FOREACH (it, next, &k->waiting) {
        struct copy_check *c = to_check(it);

        if (c->due_ms <= k->now_ms)
            queue_read(k, c, 0);
        else
            bring_forward(&k->retry_ms, c->due_ms);
    }
}

uint64_t checks_run(struct copy_checks *k, uint64_t now_ms)
{
    uint64_t due_ms;

    if (k->is_stopped || k->copies == 0)
        return NEVER_MS;
    k->now_ms = now_ms;
    if (k->members_ms <= now_ms) {
        k->members_ms = NEVER_MS;
        for (size_t i = 0; i < k->members_len; i++)
            watch_member(k, k->members[i]);
    }
    if (k->retry_ms <= now_ms)
        wake_checks(k);
    end_walks(k);
    start_releases(k);
    for (size_t i = 0; i < k->members_len; i++) {
        struct copy_member *m = k->members[i];

        while (!list_is_empty(&m->queue) && m->requests_len < REQUESTS_MAX &&
               send_questions(k, m))
            continue;
    }
    run_sweep(k);
    if (has_ended(&k->audit_pass))
        end_audit(k, k->audit_pass.err);
    if (k->read.at == NULL)
        choose_read(k);
    if (!list_is_empty(&k->walked))
        return now_ms;
    due_ms = min_u64(k->members_ms, k->retry_ms);
    if (k->read.at == NULL)
        bring_forward(&due_ms, k->read_ms);
    return k->sweep.is_running ? due_ms : min_u64(due_ms, k->sweep_ms);
}

/* ---- events -------------------------------------------------------------------------*/

bool checks_set_view(struct copy_checks *k, const struct copy_view *view,
                     uint64_t now_ms)
{
    struct list orphans;
    unsigned changes;

    k->now_ms = k->members_ms = now_ms;
    if (k->copies != 0 && view->copies > k->copies)
        k->agreed_ms = now_ms + SETTING_LAG_MS;
    list_init(&orphans);
    changes = order_set_view(k, view, &orphans);
    repeat_walks(k, &orphans);
    if (changes != 0)
        check_everything(k);
    return (changes & ORDER_CONNECTED) != 0;
}

void checks_note_entry(struct copy_checks *k, const char *name, uint64_t now_ms)
{
    struct copy_check *c;

    /* A lone node has nothing to decide, and the arrival of a member causes a sweep. */
    if (k->self != NULL && k->members_len == 1 && k->table.len == 0)
        return;
    k->now_ms = now_ms;
    c = note_name(k, name, false);
    if (c == NULL)
        return;
    c->is_urgent = true;
    c->avoids_content = false;
    c->created_ms = now_ms;
}

void checks_note_copy(struct copy_checks *k, const char *name, uint64_t now_ms)
{
    k->now_ms = now_ms;
    (void)note_name(k, name, false);
}

void checks_restart(struct copy_checks *k, uint64_t now_ms)
{
    struct copy_check *c;

    k->now_ms = now_ms;
    k->generation++;
    for (size_t it = 0; (c = map_next(&k->table, &it, NULL)) != NULL;)
        renew_check(k, c);
    check_everything(k);
}

void checks_wait(struct copy_checks *k, const char *name, struct copy_waiter *w,
                 uint64_t now_ms)
{
    struct copy_check *c;

    k->now_ms = now_ms;
    w->confirmed = 0;
    w->needed = order_needed(k);
    w->is_stuck = false;
    w->node = (struct list){0};
    c = k->is_stopped ? NULL : note_name(k, name, true);
    if (c == NULL) {
        w->done(w, k->is_stopped ? ERR_CLOSED : ERR_NOMEM);
        return;
    }
    c->is_urgent = true;
    list_push_back(&c->waiters, &w->node);
    if (c->step == STEP_UNREAD) {
        list_remove(&c->node);
        list_push_front(&k->unread, &c->node);
        k->read_ms = now_ms;
    }
}

void checks_cancel_wait(struct copy_waiter *w)
{
    list_remove(&w->node);
}

/* ---- answers and state ----------------------------------------------------------------*/

bool checks_takes_copies(const struct copy_checks *k)
{
    return k->self != NULL && !k->is_stopped;
}

bool checks_is_releasing(const struct copy_checks *k, const char *name)
{
    const struct copy_check *c = find_check(k, name, &(struct hash){0});

    return c != NULL && c->is_releasing;
}

enum keep_answer checks_answer(const struct copy_checks *k,
                               const struct file_entry *offered,
                               const struct file_state *state,
                               enum keep_answer fetch, bool has_space)
{
    const int order =
        state->has_entry ? file_entry_compare(&state->entry, offered) : -1;

    assert(fetch != KEEP_HELD);
    if (order != 0)
        return order > 0 ? KEEP_OUTDATED : KEEP_REFUSED;
    /* Invariant 2. */
    if (!checks_takes_copies(k) || checks_is_releasing(k, offered->name))
        return KEEP_REFUSED;
    if (file_state_is_kept(state))
        return KEEP_HELD;
    return fetch == KEEP_WANTED && !has_space ? KEEP_NO_SPACE : fetch;
}

void checks_get_shortage(const struct copy_checks *k, uint64_t now_ms,
                         struct copy_shortage *out)
{
    const struct copy_check *c;

    *out = k->latest;
    out->names = now_ms - k->short_ms >= STUCK_MS
                     ? k->short_len + max_u64(k->dropped, k->dropped_before)
                     : 0;
    /* The latest name may have its copies by now. */
    for (size_t it = 0;
         out->names > 0 && (c = map_next(&k->table, &it, NULL)) != NULL;) {
        if (!c->is_short || !c->is_stuck || c->step != STEP_WAITING)
            continue;
        out->cause = walk_find_cause(c);
        memcpy(out->example, c->state.entry.name, FILE_NAME_SIZE);
        break;
    }
}

size_t checks_count_running(const struct copy_checks *k)
{
    return k->table.len - k->short_len;
}

/* ---- life ---------------------------------------------------------------------------*/

enum err checks_new(const struct checks_config *cfg, struct copy_checks **out)
{
    struct copy_checks *k = malloc(sizeof *k);

    assert(cfg->batch > 0 && cfg->batch <= KEEP_ITEMS_MAX);
    if (k == NULL)
        return ERR_NOMEM;
    *k = (struct copy_checks){.cfg = *cfg,
                              .read_ms = NEVER_MS,
                              .retry_ms = NEVER_MS,
                              .sweep_ms = NEVER_MS};
    map_init(&k->table, HASH_SIZE, SIZE_MAX);
    list_init(&k->unread);
    list_init(&k->reading);
    list_init(&k->walked);
    list_init(&k->releasable);
    list_init(&k->waiting);
    backoff_init(&k->sweep_backoff, RESWEEP_FIRST_MS, RESWEEP_MAX_MS);
    *out = k;
    return ERR_OK;
}

void checks_stop(struct copy_checks *k)
{
    struct copy_check *c;

    k->is_stopped = true;
    for (size_t it = 0; (c = map_next(&k->table, &it, NULL)) != NULL;)
        end_waits(c, ERR_CLOSED);
    if (k->audit != NULL)
        end_audit(k, ERR_CLOSED);
}

void checks_free(struct copy_checks *k)
{
    struct copy_check *c;

    if (k == NULL)
        return;
    assert(k->io_len == 0);
    checks_stop(k);
    order_clear(k);
    while ((c = pop_check(&k->walked)) != NULL)
        free_check(k, c);
    for (size_t it = 0; (c = map_next(&k->table, &it, NULL)) != NULL;)
        free_check(k, c);
    map_clear(&k->table);
    free(k);
}

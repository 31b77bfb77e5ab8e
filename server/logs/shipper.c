#include "server/logs/shipper.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/rng.h"
#include "base/workers.h"
#include "server/logs/exchange.h"
#include "server/logs/own_log.h"
#include "server/node/acl.h"
#include "server/node/audit.h"
#include "server/node/node.h"

#define PAUSE_MS 900 /* from one batch to the next: two ticks */
#define FLUSH_MS 1000
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 600000
#define LOG_READ_TRIES 10

/* The lines of one kind in a batch. The walk goes backwards, so `bytes` fills from its end. */
struct log_part {
    uint64_t after, last; /* the range of ids */
    uint64_t counted; /* lines up to this id were counted before, if dropped */
    uint8_t *bytes;   /* LOG_BATCH_BYTES; NULL until the first line */
    size_t len;
    uint64_t lines, dropped;
    bool is_full, has_failed;
    enum err read_error;
};

struct log_batch_job {
    struct work work;
    struct shipper *shipper;
    struct log_holder *holder;
    enum log_level level;
    struct log_part parts[LOG_KINDS];
};

struct log_holder {
    bool is_chosen, has_lines;
    struct node_id id;
    uint64_t acked[LOG_KINDS];
    unsigned failed_reads[LOG_KINDS]; /* in consecutive batches */
    uint64_t next_ms;                 /* no batch starts earlier */
    struct log_batch_job *batch;      /* NULL: none is running */
};

struct holder_failure {
    struct node_id id;
    struct backoff backoff;
    uint64_t until_ms;
};

struct shipper {
    struct node *node;
    const struct own_log *log;
    struct log_exchanges *exchanges;
    enum log_level level;
    uint64_t newest[LOG_KINDS], counted[LOG_KINDS];
    struct log_holder holders[SHIPPER_HOLDERS];
    size_t members; /* at the last choice of holders */
    /* Each candidate needs an entry, or its backoff would begin again for ever. */
    struct holder_failure failures[LOG_RANKS_MAX];
    uint64_t shipped, dropped;
    struct errmsg error; /* the latest failure since the last success */
};

/* ---- reading a batch: on a worker ---------------------------------------*/

/* `line` has no newline. Returns false to end the walk. */
static bool prepend_line(uint64_t id, struct slice line, void *arg)
{
    struct log_part *p = arg;

    if (id <= p->after)
        return false;
    if (p->is_full || p->len + line.len + 1 > LOG_BATCH_BYTES) {
        p->is_full = true;
        p->dropped += id > p->counted;
        return id > p->counted;
    }
    if (p->bytes == NULL)
        p->bytes = malloc(LOG_BATCH_BYTES);
    p->has_failed = p->bytes == NULL;
    if (p->has_failed)
        return false;
    p->len += line.len + 1;
    p->lines++;
    memcpy(p->bytes + LOG_BATCH_BYTES - p->len, line.ptr, line.len);
    p->bytes[LOG_BATCH_BYTES - p->len + line.len] = '\n';
    return true;
}

static bool prepend_entry(struct log_entry *e, void *arg)
{
    struct log_batch_job *b = arg;
    struct log_part *p = &b->parts[LOG_KIND_LOG];
    char line[LINE_FILE_LINE_MAX];
    size_t len;

    if ((e->level < b->level && !e->is_lifecycle) ||
        e->subject == LOG_SUBJECT_COUNT)
        return e->number > p->after;
    len = p->is_full ? 0 : log_entry_encode(e, line) - 1;
    return prepend_line(e->number, (struct slice){(uint8_t *)line, len}, p);
}

static void read_batch(struct work *w)
{
    struct log_batch_job *b = LIST_ENTRY(w, struct log_batch_job, work);
    struct log_part *log = &b->parts[LOG_KIND_LOG];
    struct log_part *audit = &b->parts[LOG_KIND_AUDIT];

    /* The walk omits lines below its level, and then could not stop at the cursor. */
    if (log->last > log->after)
        log->read_error = own_log_walk(
            b->shipper->log, (struct line_range){.id = log->last + 1},
            log->after == 0 ? LOG_INFO : LOG_DEBUG, prepend_entry, b);
    if (audit->last > audit->after)
        audit->read_error = audit_walk(b->shipper->node->audit, audit->last + 1,
                                       prepend_line, audit);
}

/* ---- failures -----------------------------------------------------------*/

static struct holder_failure *find_failure(struct shipper *s,
                                           const struct node_id *id)
{
    for (size_t i = 0; i < LOG_RANKS_MAX; i++)
        if (node_id_equal(&s->failures[i].id, id))
            return &s->failures[i];
    return NULL;
}

/* The failure is logged below every ship level, so that it cannot cause another batch. */
static void pass_over(struct shipper *s, struct log_holder *h, const char *why)
{
    struct holder_failure *f = find_failure(s, &h->id);

    if (f == NULL) {
        f = s->failures;
        for (size_t i = 1; i < LOG_RANKS_MAX; i++)
            if (s->failures[i].until_ms < f->until_ms)
                f = &s->failures[i];
        f->id = h->id;
        backoff_init(&f->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    }
    f->until_ms = loop_now_ms(s->node->loop) +
                  backoff_fail(&f->backoff, rng_below(UINT32_MAX));
    err_set(&s->error, "cannot ship log lines to %s: %s",
            node_name_of(s->node, &h->id), why);
    log_debug(LOG_NODE, "%s", s->error.text);
    h->is_chosen = false;
}

/* ---- sending a batch ----------------------------------------------------*/

/* `failure` is NULL if the holder has the lines. */
static void end_batch(struct log_batch_job *b, const char *failure)
{
    struct shipper *s = b->shipper;
    struct log_holder *h = b->holder;

    for (size_t i = 0; i < LOG_KINDS; i++) {
        if (failure == NULL) {
            h->acked[i] = b->parts[i].last;
            s->shipped += b->parts[i].lines;
        }
        free(b->parts[i].bytes);
    }
    if (failure != NULL)
        pass_over(s, h, failure);
    h->batch = NULL;
    free(b);
}

static void on_response(enum err e, const struct node_id *peer,
                        const struct log_message *m, void *arg)
{
    struct log_batch_job *b = arg;
    struct holder_failure *f = find_failure(b->shipper, peer);

    if (e != ERR_OK || m->type != LOG_MSG_STORED) {
        end_batch(b, e != ERR_OK ? err_text(e) : m->text);
        return;
    }
    if (f != NULL)
        *f = (struct holder_failure){0};
    b->shipper->error.text[0] = '\0';
    b->holder->has_lines = true;
    end_batch(b, NULL);
}

/* Both holders lack the same lines, so only the first batch counts them. */
static void count_dropped(struct shipper *s, const struct log_batch_job *b)
{
    uint64_t dropped = 0;

    for (size_t i = 0; i < LOG_KINDS; i++) {
        if (b->parts[i].counted != s->counted[i] ||
            b->parts[i].last <= s->counted[i])
            continue;
        s->counted[i] = b->parts[i].last;
        dropped += b->parts[i].dropped;
    }
    s->dropped += dropped;
    if (dropped > 0)
        log_warn(LOG_NODE,
                 "%" PRIu64 " log or audit lines were not shipped, because "
                 "there were too many at once",
                 dropped);
}

/* A holder accepts no line that is older than its newest one. Therefore a part that could not be
 * read completely is left out, and its cursor stays; the other part is still sent. Only the log is
 * eventually shipped with a gap, because the lines in memory may explain the failure of the disk. */
static void defer_unread(struct log_batch_job *b, size_t kind)
{
    struct log_part *p = &b->parts[kind];
    unsigned *failures = &b->holder->failed_reads[kind];

    *failures = p->read_error == ERR_OK ? 0 : *failures + 1;
    if (*failures == 0)
        return;
    if (kind == LOG_KIND_LOG && *failures >= LOG_READ_TRIES) {
        if (*failures == LOG_READ_TRIES)
            log_warn(LOG_NODE,
                     "older log lines are not shipped, because the log file "
                     "cannot be read: %s",
                     err_text(p->read_error));
        return;
    }
    if (kind == LOG_KIND_AUDIT && *failures == 1)
        log_warn(
            LOG_NODE,
            "audit lines are not shipped until the audit log can be read: %s",
            err_text(p->read_error));
    p->last = p->after;
    p->len = 0;
    p->lines = p->dropped = 0;
}

static void send_batch(struct work *w)
{
    struct log_batch_job *b = LIST_ENTRY(w, struct log_batch_job, work);
    struct shipper *s = b->shipper;
    struct log_message m = {.type = LOG_MSG_SHIP};
    enum err e = ERR_OK;
    size_t len = 0;

    for (size_t i = 0; i < LOG_KINDS; i++)
        defer_unread(b, i);
    count_dropped(s, b);
    snprintf(m.text, sizeof m.text, "%s", s->node->name);
    for (size_t i = 0; i < LOG_KINDS; i++) {
        const struct log_part *p = &b->parts[i];

        if (p->has_failed)
            e = ERR_NOMEM;
        if (p->len > 0)
            m.lines[i] =
                (struct slice){p->bytes + LOG_BATCH_BYTES - p->len, p->len};
        len += p->len;
    }
    if (e == ERR_OK && len > 0)
        e = log_exchange_start(s->exchanges, &b->holder->id, &m, on_response,
                               b);
    if (e != ERR_OK || len == 0)
        end_batch(b, e != ERR_OK ? err_text(e) : NULL);
}

static void start_batch(struct shipper *s, struct log_holder *h)
{
    struct log_batch_job *b = malloc(sizeof *b);

    if (b == NULL)
        return;
    *b = (struct log_batch_job){.work = {.run = read_batch, .done = send_batch},
                                .shipper = s,
                                .holder = h,
                                .level = s->level};
    for (size_t i = 0; i < LOG_KINDS; i++)
        b->parts[i] = (struct log_part){.after = h->acked[i],
                                        .last = s->newest[i],
                                        .counted = s->counted[i]};
    h->batch = b;
    h->next_ms = loop_now_ms(s->node->loop) + PAUSE_MS;
    workers_submit(s->node->workers, &b->work);
}

/* ---- choosing the holders -----------------------------------------------*/

static bool is_current(const struct shipper *s, const struct log_holder *h)
{
    return h->is_chosen && h->acked[LOG_KIND_LOG] >= s->newest[LOG_KIND_LOG] &&
           h->acked[LOG_KIND_AUDIT] >= s->newest[LOG_KIND_AUDIT];
}

/* Give `id` a slot, unless it has one. A holder with a running batch is always chosen. */
static void add_holder(struct shipper *s, const struct node_id *id)
{
    struct log_holder *slot = NULL;

    for (size_t i = 0; i < SHIPPER_HOLDERS; i++) {
        struct log_holder *h = &s->holders[i];

        if (h->is_chosen && node_id_equal(&h->id, id))
            return;
        if (!h->is_chosen)
            slot = h;
    }
    if (slot != NULL)
        *slot = (struct log_holder){.is_chosen = true, .id = *id};
}

static void choose_holders(struct shipper *s)
{
    uint64_t now = loop_now_ms(s->node->loop);
    struct member_rank *ranks;
    size_t len, best = 0;

    if (exchange_rank_members(s->node, &s->node->key.id, &ranks, &len) !=
        ERR_OK)
        return;
    /* The member that refused has since gone offline, or has turned out to be too old. */
    if (len == 0)
        s->error.text[0] = '\0';
    for (size_t i = 0; i < len && i < LOG_RANKS_MAX && best < SHIPPER_HOLDERS;
         i++) {
        const struct holder_failure *f = find_failure(s, &ranks[i].id);

        if (f == NULL || now >= f->until_ms)
            ranks[best++] = ranks[i];
    }
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++) {
        struct log_holder *h = &s->holders[i];
        bool stays = h->batch != NULL;

        for (size_t k = 0; k < best; k++)
            stays |= node_id_equal(&h->id, &ranks[k].id);
        h->is_chosen &= stays;
    }
    for (size_t i = 0; i < best; i++)
        add_holder(s, &ranks[i].id);
    free(ranks);
}

/* A member that returns takes over only with the next line. A change of the member list takes
 * effect at once, because readers search in the new order. */
static bool needs_choice(struct shipper *s)
{
    const struct join_cluster *cluster = s->node->cluster.now;
    size_t members = cluster != NULL ? members_len(cluster->members) : 0;
    bool is_needed = members != s->members;

    s->members = members;
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++)
        is_needed |= !is_current(s, &s->holders[i]) ||
                     !exchange_is_available(s->node, &s->holders[i].id);
    return is_needed;
}

static void read_newest(const struct shipper *s, uint64_t out[static LOG_KINDS])
{
    uint64_t number = log_ring_newest(s->level);

    /* The last lines of the previous process may not have been shipped. */
    out[LOG_KIND_LOG] =
        number > 0 ? number : own_log_get_status(s->log).start_number;
    /* The role viewer would never be shown the audit log. */
    out[LOG_KIND_AUDIT] = s->node->config->access_calls == CALLS_OPERATOR
                              ? audit_last_id(s->node->audit)
                              : 0;
}

/* A holder shows the lines to every member, and they name blobs and documents. Shipping must not
 * give a member what this node would refuse it. */
static bool may_every_member_read(const struct node *n)
{
    const struct acl_peer member = {.cluster = ACL_CLUSTER_LIST,
                                    .rule = node_access_rule(n),
                                    .standing = ACL_MEMBER};

    return n->config->access_calls != CALLS_NONE &&
           acl_check(&(struct acl_who){.peer = &member}, ACL_READ,
                     &(struct acl_object){.kind = ACL_BLOB}) == ACL_ALLOWED;
}

/* The cursors mean nothing in another cluster, even to the same holder. */
static void forget_holders(struct shipper *s)
{
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++)
        if (s->holders[i].batch == NULL)
            s->holders[i].is_chosen = false;
    s->error.text[0] = '\0';
}

void shipper_tick(struct shipper *s, enum log_level level)
{
    s->level = may_every_member_read(s->node) ? level : LOG_OFF;
    if (s->level == LOG_OFF || !node_has_cluster(s->node)) {
        forget_holders(s);
        return;
    }
    read_newest(s, s->newest);
    if (needs_choice(s))
        choose_holders(s);
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++) {
        struct log_holder *h = &s->holders[i];

        if (h->is_chosen && h->batch == NULL && !is_current(s, h) &&
            loop_now_ms(s->node->loop) >= h->next_ms)
            start_batch(s, h);
    }
}

void shipper_flush(struct shipper *s)
{
    uint64_t deadline_ms = clock_mono_ms() + FLUSH_MS;
    bool is_sending = s != NULL;

    while (is_sending && clock_mono_ms() < deadline_ms) {
        for (size_t i = 0; i < SHIPPER_HOLDERS; i++)
            s->holders[i].next_ms = 0;
        shipper_tick(s, s->level);
        /* If the whole cluster stops, the holders go offline in the meantime. */
        is_sending = false;
        for (size_t i = 0; i < SHIPPER_HOLDERS; i++)
            is_sending |= s->holders[i].batch != NULL &&
                          exchange_is_available(s->node, &s->holders[i].id);
        if (is_sending)
            loop_run_once(s->node->loop, 20);
    }
}

/* ---- the module ---------------------------------------------------------*/

void shipper_get_status(const struct shipper *s, struct shipper_status *out)
{
    uint64_t newest[LOG_KINDS];

    *out = (struct shipper_status){.level = s->level,
                                   .shipped = s->shipped,
                                   .dropped = s->dropped,
                                   .error = ""};
    if (s->level == LOG_OFF || !node_has_cluster(s->node))
        return;
    read_newest(s, newest);
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++) {
        const struct log_holder *h = &s->holders[i];

        if (!h->is_chosen || !h->has_lines)
            continue;
        out->holders[out->holders_len].id = h->id;
        out->holders[out->holders_len++].is_current =
            h->acked[LOG_KIND_LOG] >= newest[LOG_KIND_LOG] &&
            h->acked[LOG_KIND_AUDIT] >= newest[LOG_KIND_AUDIT];
    }
    if (out->holders_len == 0)
        out->error = s->error.text;
}

enum err shipper_new(struct node *n, const struct own_log *log,
                     struct log_exchanges *xs, struct shipper **out)
{
    struct shipper *s = calloc(1, sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    s->node = n;
    s->log = log;
    s->exchanges = xs;
    s->level = LOG_OFF;
    s->counted[LOG_KIND_LOG] = own_log_get_status(log).start_number;
    s->counted[LOG_KIND_AUDIT] = audit_last_id(n->audit);
    *out = s;
    return ERR_OK;
}

void shipper_free(struct shipper *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < SHIPPER_HOLDERS; i++)
        while (s->holders[i].batch != NULL)
            loop_run_once(s->node->loop, 100);
    free(s);
}

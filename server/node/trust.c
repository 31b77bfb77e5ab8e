#include "server/node/trust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/text.h"
#include "crypto/cluster.h"
#include "server/node/node.h"

#define SAVE_RETRY_MS 5000
/* A counter that is ahead by less blocks its name only briefly. */
#define SKEW_MS 10000
/* A member can create any number of refusals. They must not displace the log and the events. */
#define REPORTS_PER_PERIOD 20
#define REPORT_PERIOD_MS 60000

void node_trust_cluster(const struct node *n, struct hash *out)
{
    cluster_key(node_cluster_secret(n), "statements", "", out);
}

/* ---- counters ---- */

static void save_counters(struct timer *timer, void *arg)
{
    struct node *n = arg;
    struct node_trust *t = &n->trust;
    enum err e = counters_save(t->counters);

    if (e != ERR_OK && t->save_error == ERR_OK)
        log_warn(LOG_NODE,
                 "cannot save %s/" TRUST_COUNTERS_FILE ": %s; until it is "
                 "saved, a restart would allow older signed statements again",
                 n->data_dir, err_text(e));
    t->save_error = e;
    t->saved_ms = loop_now_ms(n->loop);
    if (e != ERR_OK)
        timer_start(timer, SAVE_RETRY_MS);
}

/* A new node accepts all channels in one turn of the loop, and writes the file twice. */
static void request_save(struct node *n)
{
    struct node_trust *t = &n->trust;

    if (counters_are_saved(t->counters) || timer_is_active(t->save_timer))
        return;
    if (t->saved_ms == loop_now_ms(n->loop))
        timer_start(t->save_timer, 0);
    else
        save_counters(t->save_timer, n);
}

enum err node_trust_check(const struct node *n, const struct statement *s,
                          const char *signature, const struct publisher **out,
                          struct errmsg *em)
{
    return counters_check(n->trust.counters, &n->trust.publishers, s, signature,
                          clock_wall_ms(), out, em);
}

enum err node_trust_accept(struct node *n, const struct statement *s,
                           const char *signature, const char *note,
                           const struct publisher **out, struct errmsg *em)
{
    struct node_trust *t = &n->trust;
    const struct publisher *by;
    enum err e = node_trust_check(n, s, signature, &by, em);

    if (e != ERR_OK)
        return e;
    e = counters_accept(t->counters, by, s, signature, note);
    if (e != ERR_OK) {
        err_set(em, "its counter cannot be recorded: %s", err_text(e));
        return e;
    }
    if (out != NULL)
        *out = by;
    request_save(n);
    return ERR_OK;
}

void node_trust_note_unverified(struct node *n, const struct statement *s,
                                const char *signature)
{
    if (s->counter > clock_wall_ms() + SKEW_MS &&
        counters_note_unverified(n->trust.counters, s, signature) == ERR_OK)
        request_save(n);
}

const struct accepted *node_trust_latest(const struct node *n,
                                         const struct statement *object)
{
    return counters_latest(n->trust.counters, &n->trust.publishers, object);
}

/* ---- refusals ---- */

static struct hash refusal_id(enum statement_kind kind, const char *name,
                              const char *part)
{
    char text[3 * STATEMENT_WORD_SIZE];
    struct hash id;

    snprintf(text, sizeof text, "%d\n%.100s\n%.100s", kind, name, part);
    hash_bytes(text, strlen(text), &id);
    return id;
}

static void clear_refusals(struct node_trust *t)
{
    LIST_FOREACH (it, tmp, &t->refusals)
        free(LIST_ENTRY(it, struct trust_refusal, link));
    list_init(&t->refusals);
    map_clear(&t->by_object);
    t->has_unlisted = false;
}

/* Forget the refusals of a cluster that the node has left. */
static struct node_trust *current_refusals(struct node *n)
{
    struct node_trust *t = &n->trust;
    struct hash cluster;

    node_trust_cluster(n, &cluster);
    if (!hash_equal(&cluster, &t->refusals_cluster))
        clear_refusals(t);
    t->refusals_cluster = cluster;
    return t;
}

/* A node that has just started may not know the name yet. */
static void name_writer(const struct node *n, struct trust_refusal *r)
{
    const char *name = node_name_of(n, &r->writer);

    if (node_id_equal(&r->writer, &(struct node_id){0}))
        return;
    if (*name != '\0')
        utf8_copy_text(r->writer_name, sizeof r->writer_name, name,
                       strlen(name));
    else
        node_id_hex(&r->writer, r->writer_name);
}

static void report_refusal(struct node *n, const struct trust_refusal *r)
{
    static const char *const nouns[] = {[STATEMENT_IMAGE] = "image",
                                        [STATEMENT_CHANNEL] = "channel",
                                        [STATEMENT_CONFIG] = "configuration"};
    struct node_trust *t = &n->trust;
    uint64_t now_ms = loop_now_ms(n->loop);

    t->refusals_total++;
    if (t->reports == 0 || now_ms - t->reports_since_ms >= REPORT_PERIOD_MS) {
        t->reports_since_ms = now_ms;
        t->reports = 0;
    }
    if (t->reports > REPORTS_PER_PERIOD)
        return;
    if (t->reports++ == REPORTS_PER_PERIOD) {
        log_warn(LOG_NODE, "further refusals are not logged for a minute; see "
                           "`firn publisher refusals`");
        return;
    }
    log_warn(LOG_NODE, "refused the %s %s%s%s: %s%s%s", nouns[r->kind], r->name,
             *r->part != '\0' ? ":" : "", r->part, r->reason,
             *r->writer_name != '\0' ? "; claimed writer: " : "",
             r->writer_name);
    if (n->watch.untrusted != NULL)
        n->watch.untrusted(r, n->watch.arg);
}

void node_trust_refuse(struct node *n, enum statement_kind kind,
                       const char *name, const char *part, const char *reason,
                       const struct node_id *writer)
{
    struct node_trust *t = current_refusals(n);
    struct hash id = refusal_id(kind, name, part);
    struct trust_refusal *r = map_get(&t->by_object, &id);
    struct trust_refusal fresh = {.kind = kind, .since_ms = clock_wall_ms()};

    utf8_copy_text(fresh.reason, sizeof fresh.reason, reason, strlen(reason));
    if (writer != NULL)
        fresh.writer = *writer;
    if (r != NULL && strcmp(r->reason, fresh.reason) == 0 &&
        node_id_equal(&r->writer, &fresh.writer))
        return;
    name_writer(n, &fresh);
    utf8_copy_text(fresh.name, sizeof fresh.name, name, strlen(name));
    utf8_copy_text(fresh.part, sizeof fresh.part, part, strlen(part));
    if (r != NULL) {
        list_remove(&r->link);
    } else if ((r = malloc(sizeof *r)) == NULL ||
               map_set(&t->by_object, &id, r) != ERR_OK) {
        free(r);
        r = NULL;
        t->has_unlisted = true;
    }
    if (r != NULL) {
        *r = fresh;
        list_push_front(&t->refusals, &r->link);
    }
    report_refusal(n, &fresh);
}

void node_trust_withdraw(struct node *n, enum statement_kind kind,
                         const char *name, const char *part)
{
    struct trust_refusal *r;
    struct hash id;

    if (n->trust.by_object.len == 0)
        return;
    id = refusal_id(kind, name, part);
    r = map_remove(&n->trust.by_object, &id);
    if (r != NULL)
        list_remove(&r->link);
    free(r);
}

const struct list *node_trust_refusals(struct node *n, size_t *len)
{
    struct node_trust *t = current_refusals(n);

    LIST_FOREACH (it, tmp, &t->refusals)
        name_writer(n, LIST_ENTRY(it, struct trust_refusal, link));
    *len = t->by_object.len;
    return &t->refusals;
}

/* ---- open and close ---- */

enum err node_trust_open(struct node *n, struct errmsg *em)
{
    struct node_trust *t = &n->trust;
    char path[PATH_MAX + sizeof "/" TRUST_COUNTERS_FILE];
    enum err e = config_publishers(n->config, &t->publishers, em);

    list_init(&t->refusals);
    map_init(&t->by_object, HASH_SIZE, TRUST_MAX_REFUSALS);
    snprintf(path, sizeof path, "%s/" TRUST_COUNTERS_FILE, n->data_dir);
    if (e == ERR_OK)
        e = counters_open(path, &t->counters, em);
    if (e == ERR_CORRUPT)
        err_wrap(em, "the counters of signed statements are damaged; restore "
                     "the file, or delete it to accept older statements again");
    if (e == ERR_OK)
        e = timer_new(n->loop, save_counters, n, &t->save_timer);
    return e;
}

void node_trust_close(struct node *n)
{
    struct node_trust *t = &n->trust;

    if (t->save_timer != NULL) {
        save_counters(t->save_timer, n);
        clear_refusals(t);
    }
    timer_free(t->save_timer);
    counters_close(t->counters);
    publishers_clear(&t->publishers);
}

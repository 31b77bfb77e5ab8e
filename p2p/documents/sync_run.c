/* One sync with a partner, from the dial or the peer's connection to its end;
 * and the callers that wait for it.
 *
 *     partner_dial -> dial_peer -> session_dial ────────────────> on_ended
 *     partners_accept -> session_accept -> on_asked: which document -> on_ended
 *
 * Documents often have the same partners and sync at the same time, so their syncs share one
 * connection to each partner (SYNC_STREAMS_ALPN). A peer that refuses that protocol gets one
 * connection for each sync.
 *
 * Every run ends in end_run(), also when the dial fails. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "documents/documents_int.h"
#include "quic/conn.h"

#define DIAL_SILENT_MS 1000 /* then a dial counts as unanswered */
#define UNUSED_MS 5000      /* then a shared connection is closed */

struct sync_run {
    struct docs *docs;
    struct partner *partner; /* NULL: the peer has not said which document */
    struct dial *dial;
    struct session *session;
    bool is_out;
    bool shares_conn;  /* it has dialled SYNC_STREAMS_ALPN */
    bool is_chosen;    /* see struct doc_access */
    uint64_t begun_ms; /* loop's time */
};

/* ---- the end -----------------------------------------------------------*/

static void end_run(struct sync_run *run, const struct session_result *r)
{
    struct partner *p = run->partner;
    struct docs *d = run->docs;
    struct doc *doc;

    if (p != NULL) {
        doc = p->doc;
        if (run == p->ending)
            p->ending = NULL;
        else
            *(run->is_out ? &p->out : &p->in) = NULL;
        d->syncing--;
        partner_ended(p, r);
        doc_drop(doc);
    } else if (r->err != ERR_OK && r->err != ERR_BUSY) {
        d->stats.syncs_refused++;
    }
    free(run);
    partners_turn(d);
}

static void fail_run(struct sync_run *run, enum err e, const char *text)
{
    struct session_result r = {.err = e, .was_dialled = run->is_out};

    snprintf(r.error, sizeof r.error, "%.159s",
             text != NULL && *text != '\0' ? text : err_text(e));
    end_run(run, &r);
}

/* ---- sessions ----------------------------------------------------------*/

static bool is_run_ending(const struct sync_run *run)
{
    return run->session != NULL && session_is_ending(run->session);
}

/* If both nodes dial, the sync that the lower id began continues. A sync that
 * the peer may have finished is no reason to refuse the next one: stock iroh
 * would wait for the end of the former for ever, and never dial again. */
static bool may_accept(const struct docs *d, const struct partner *p)
{
    if (p->in != NULL && (p->ending != NULL || !is_run_ending(p->in)))
        return false;
    return p->out == NULL || is_run_ending(p->out) ||
           node_id_compare(&d->cfg.self, &p->id) > 0;
}

static void begin_run(struct sync_run *run, struct partner *p)
{
    struct doc_event e = {
        .news = DOC_SYNC_STARTED, .doc = &p->doc->row.id, .peer = &p->id};

    run->partner = p;
    run->begun_ms = loop_now_ms(run->docs->cfg.loop);
    p->begun_at = p->doc->partners.changes;
    p->may_have_news = false;
    p->retry_ms = 0;
    *(run->is_out ? &p->out : &p->in) = run;
    run->docs->syncing++;
    doc_hold(p->doc);
    docs_notify(run->docs, &e);
}

static void doubt_run(struct sync_run *run)
{
    if (run != NULL && run->session != NULL)
        session_doubt(run->session);
}

static enum sync_refusal on_asked(struct session *s,
                                  const struct node_id *doc_id, int64_t *number,
                                  void *arg)
{
    struct sync_run *run = arg;
    struct doc *doc = doc_table_get(run->docs, doc_id);
    struct partner *p;
    struct addr remote;

    session_remote(s, &remote);
    if (doc == NULL ||
        (doc->live.topic == NULL && !members_skips_gossip(doc, NULL)) ||
        !members_may_read(doc, session_peer(s),
                          partners_is_origin(doc, session_peer(s))))
        return SYNC_NOT_FOUND;
    p = partner_get(doc, session_peer(s));
    if (p == NULL)
        return SYNC_INTERNAL;
    p->remote = remote;
    if (!may_accept(run->docs, p)) {
        doubt_run(p->in);
        doubt_run(p->out);
        return SYNC_ALREADY;
    }
    if (p->in != NULL)
        p->ending = p->in;
    list_remove(&p->node);
    begin_run(run, p);
    *number = doc->row.number;
    return SYNC_ACCEPTED;
}

static void on_stored(struct session *s, const struct doc_entry *entries,
                      const struct doc_put *puts,
                      const enum content_status *status, size_t len, void *arg)
{
    struct sync_run *run = arg;
    struct doc *doc = run->partner->doc;
    const struct node_id *peer = session_peer(s);
    struct doc_event e = {
        .news = DOC_INSERT_REMOTE, .doc = &doc->row.id, .peer = peer};

    if (doc->is_gone)
        return;
    run->docs->stats.entries_remote += len;
    partners_changed(doc, len);
    /* A report of dates would miss entries that are older than one from the consumer's feed. */
    if (members_skips_gossip(doc, peer) && doc->live.topic != NULL)
        live_sync(doc);
    for (size_t i = 0; i < len; i++) {
        e.entry = &entries[i];
        value_index_add(doc, &entries[i], false);
        feeds_put(doc, &entries[i], (struct slice){0}, peer);
        docs_notify(run->docs, &e);
        contents_entry(doc, &entries[i], &puts[i], peer, status[i]);
        resync_entry(doc, &entries[i]);
        purge_restore(doc, entries[i].key);
    }
}

static void on_ended(struct session *s, const struct session_result *r,
                     void *arg)
{
    const struct sync_run *run = arg;
    const struct docs_config *cfg = &run->docs->cfg;

    if (r->refused_for[ENTRY_EXCESS] > 0 &&
        docs_is_consumer(run->docs, session_peer(s)))
        cfg->roles->refused(session_peer(s), ENTRY_EXCESS, cfg->access_arg);
    if (run->is_out)
        run->partner->has_lost_conn =
            run->shares_conn && (r->err == ERR_CLOSED || r->err == ERR_TIMEOUT);
    end_run(arg, r);
}

static uint64_t on_clock(void *arg)
{
    return doc_intake_now_us(((const struct sync_run *)arg)->partner->doc);
}

static bool on_yields(void *arg)
{
    return writer_is_renewed(((const struct sync_run *)arg)->partner->doc);
}

static bool on_may_store(void *arg)
{
    const struct partner *p = ((const struct sync_run *)arg)->partner;

    return members_may_write(p->doc, &p->id);
}

static bool on_hides_superseded(void *arg)
{
    const struct sync_run *run = arg;

    return !docs_is_member(run->docs, &run->partner->id);
}

/* A full member's entries have no quota. Otherwise, two members that have accepted different
 * entries of one consumer would never converge. */
static enum entry_fault on_screen(const struct doc_entry *e, bool *has_quota,
                                  void *arg)
{
    const struct partner *p = ((const struct sync_run *)arg)->partner;

    if (purge_ignores(p->doc, e->key))
        return ENTRY_OBSOLETE;
    *has_quota = authors_is_consumer(p->doc, &p->id) &&
                 authors_is_consumer(p->doc, &e->author);
    return authors_check(p->doc, e, &p->id);
}

static struct sync_scope *on_scope(void *arg)
{
    const struct partner *p = ((const struct sync_run *)arg)->partner;

    return scope_new(p->doc, &p->id);
}

static const struct session_ops run_ops = {.asked = on_asked,
                                           .stored = on_stored,
                                           .ended = on_ended,
                                           .now_us = on_clock,
                                           .yields = on_yields,
                                           .may_store = on_may_store,
                                           .hides_superseded =
                                               on_hides_superseded,
                                           .screen = on_screen,
                                           .scope = on_scope};

static void configure(struct sync_run *run, struct session_config *cfg)
{
    const struct docs_config *c = &run->docs->cfg;

    session_config_defaults(cfg);
    cfg->loop = c->loop;
    cfg->workers = c->workers;
    cfg->store = c->store;
    cfg->proofs = &run->docs->proofs;
    cfg->max_drift_us = WRITE_DRIFT_MAX_US;
    cfg->ops = &run_ops;
    cfg->arg = run;
}

/* ---- shared connections ------------------------------------------------*/

static void on_sync_stream(struct conn *c, struct stream *stream, void *arg)
{
    struct sync_run *run;
    struct session_config cfg;

    /* Only the side that has dialled begins syncs; QUIC resets other streams. */
    run = conn_was_dialled(c) ? NULL : calloc(1, sizeof *run);
    if (run == NULL)
        return;
    run->docs = arg;
    configure(run, &cfg);
    if (session_accept_stream(&cfg, stream, &run->session) != ERR_OK)
        free(run);
}

static const struct conn_ops shared_conn_ops = {
    .stream = on_sync_stream, .uni_stream = feeds_accept_stream};

void partners_accept_streams(struct docs *d, struct conn *c)
{
    conn_set_ops(c, &shared_conn_ops, d);
}

void partners_sweep_soon(struct docs *d)
{
    if (!d->is_closing && !timer_is_active(d->sweep))
        timer_start(d->sweep, UNUSED_MS);
}

static void close_if_unused(struct conn *c, void *arg)
{
    const struct docs *d = arg;

    if (c == d->feeds.upstream.conn || !conn_was_dialled(c) ||
        strcmp(conn_alpn(c), SYNC_STREAMS_ALPN) != 0)
        return;
    if (conn_unused_ms(c) >= UNUSED_MS)
        conn_close(c, 0, "");
    else
        partners_sweep_soon(arg);
}

void partners_sweep(struct docs *d)
{
    if (d->quic != NULL)
        quic_each_conn(d->quic, close_if_unused, d);
}

/* ---- dialling ----------------------------------------------------------*/

static void fail_dial(struct sync_run *run, enum err e, const char *text)
{
    const struct node_addr *hint = run->partner->hint;
    struct errmsg relay;

    if (hint != NULL && node_addr_explain_relay(hint, e, text, &relay))
        text = relay.text;
    fail_run(run, e, text);
}

static enum err dial_peer(struct sync_run *run);

static void dial_own_conn(struct sync_run *run)
{
    enum err e;

    run->shares_conn = false;
    e = dial_peer(run);
    if (e != ERR_OK)
        fail_dial(run, e, NULL);
}

/* One refusal counts for all documents, so that they do not each repeat the dial. */
static void note_lacks_streams(struct docs *d, const struct node_id *id)
{
    for (size_t i = 0; i < d->len; i++) {
        struct partner *p = map_get(&d->at[i]->partners.by_id, id);

        if (p != NULL)
            p->lacks_streams = true;
    }
}

static void on_dialled(struct conn *c, enum err e, const struct errmsg *em,
                       void *arg)
{
    struct sync_run *run = arg;
    const struct doc *doc = run->partner->doc;
    struct session_config cfg;

    run->dial = NULL;
    if (e == ERR_REFUSED && run->shares_conn && !doc->is_gone) {
        if (!run->partner->lacks_streams)
            note_lacks_streams(run->docs, &run->partner->id);
        dial_own_conn(run);
        return;
    }
    if (e == ERR_OK && run->shares_conn) {
        conn_set_ops(c, &shared_conn_ops, run->docs);
        partners_sweep_soon(run->docs);
    }
    if (e == ERR_OK) {
        /* A sync gives the peer our entries, whichever side has dialled. */
        if (!members_may_read(doc, conn_peer(c), run->is_chosen)) {
            if (!run->shares_conn)
                conn_close(c, 0, "");
            conn_unref(c);
            end_run(
                run,
                &(struct session_result){
                    .err = ERR_REFUSED,
                    .error =
                        "this node does not share the document with the peer",
                    .was_dialled = run->is_out,
                    .was_withheld = true});
            return;
        }
        configure(run, &cfg);
        e = session_dial(&cfg, c, doc->row.number, &doc->row.id, &run->session);
        conn_unref(c);
        em = NULL;
    }
    /* The peer allows no further stream. */
    if (e == ERR_AGAIN && run->shares_conn && !doc->is_gone)
        dial_own_conn(run);
    else if (e != ERR_OK)
        fail_dial(run, e, em != NULL ? em->text : NULL);
}

static enum err dial_peer(struct sync_run *run)
{
    const struct partner *p = run->partner;
    struct docs *d = run->docs;
    struct node_addr at;

    if (d->quic == NULL)
        return ERR_CLOSED;
    node_addr_init(&at, &p->id);
    partners_find_addrs(p->doc, &at);
    docs_find_addrs(d, &at);
    if (!node_addr_has_hints(&at))
        return ERR_UNREACHABLE;
    if (run->shares_conn)
        return quic_dial(d->quic, &p->id, at.addrs, at.len, SYNC_STREAMS_ALPN,
                         d->cfg.dial_ms, on_dialled, run, &run->dial);
    return quic_dial_fresh(d->quic, &p->id, at.addrs, at.len, SYNC_ALPN,
                           d->cfg.dial_ms, on_dialled, run, &run->dial);
}

/* The shared connection may date from before a restart of the peer, so neither a caller that waits
 * nor a user's document that has failed on it uses it. The first sync of a user's document may be
 * large, and a connection of its own has larger datagrams. */
static bool may_share_conn(const struct partner *p)
{
    if (p->lacks_streams || !list_is_empty(&p->waits))
        return false;
    return p->doc->shared != NULL ||
           (p->doc->row.synced_ms > 0 && !p->has_lost_conn);
}

void partner_dial(struct partner *p)
{
    struct docs *d = p->doc->docs;
    struct sync_run *run = calloc(1, sizeof *run);
    enum err e;

    if (run == NULL) {
        struct session_result r = {.err = ERR_NOMEM, .was_dialled = true};

        partner_ended(p, &r);
        return;
    }
    run->docs = d;
    run->is_out = true;
    run->shares_conn = may_share_conn(p);
    run->is_chosen = p->is_requested || partners_is_origin(p->doc, &p->id);
    begin_run(run, p);
    e = dial_peer(run);
    if (e != ERR_OK)
        fail_dial(run, e,
                  e == ERR_UNREACHABLE ? "the peer has no known address"
                                       : NULL);
}

static bool is_run_silent(const struct sync_run *run)
{
    uint64_t now = loop_now_ms(run->docs->cfg.loop);

    if (run->session != NULL)
        return session_is_silent(run->session);
    return now - run->begun_ms > DIAL_SILENT_MS;
}

bool partner_is_silent(const struct partner *p)
{
    return (p->out != NULL || p->in != NULL) &&
           (p->out == NULL || is_run_silent(p->out)) &&
           (p->in == NULL || is_run_silent(p->in));
}

static void cancel_run(struct sync_run *run)
{
    if (run == NULL)
        return;
    if (run->dial != NULL)
        quic_dial_cancel(run->dial);
    else if (run->session != NULL)
        session_cancel(run->session);
}

void partner_cancel(struct partner *p)
{
    cancel_run(p->out);
    cancel_run(p->in);
    cancel_run(p->ending);
}

static void check_run_access(struct sync_run *run)
{
    if (run != NULL && run->session != NULL &&
        !members_may_read(run->partner->doc, &run->partner->id, run->is_chosen))
        session_cancel(run->session);
}

void partner_check_access(struct partner *p)
{
    check_run_access(p->out);
    check_run_access(p->in);
}

void partners_accept(struct docs *d, struct conn *c)
{
    struct sync_run *run = calloc(1, sizeof *run);
    struct session_config cfg;

    if (run == NULL)
        return;
    run->docs = d;
    configure(run, &cfg);
    if (session_accept(&cfg, c, &run->session) != ERR_OK)
        free(run);
}

/* ---- callers that wait -------------------------------------------------*/

struct sync_wait {
    struct defer defer;
    struct loop *loop;
    doc_sync_fn *done;
    void *arg;
    size_t left; /* syncs, and one more until sync_wait_begin() */
    bool is_good;
    enum err e;
    struct errmsg em;
    size_t len, max;
    struct sync_link links[];
};

static void on_wait_over(struct defer *d)
{
    struct sync_wait *w = LIST_ENTRY(d, struct sync_wait, defer);

    w->done(w->is_good ? ERR_OK : w->e, &w->em, w->arg);
    free(w);
}

static void count_down(struct sync_wait *w)
{
    if (--w->left == 0)
        loop_defer(w->loop, &w->defer);
}

struct sync_wait *sync_wait_new(struct loop *l, size_t len, doc_sync_fn *done,
                                void *arg)
{
    struct sync_wait *w = calloc(1, sizeof *w + len * sizeof w->links[0]);

    if (w == NULL)
        return NULL;
    w->defer.fn = on_wait_over;
    w->loop = l;
    w->done = done;
    w->arg = arg;
    w->left = 1;
    w->max = len;
    return w;
}

void sync_wait_add(struct sync_wait *w, struct list *list)
{
    assert(w->len < w->max);
    w->links[w->len].wait = w;
    list_push_back(list, &w->links[w->len++].node);
    w->left++;
}

void sync_wait_begin(struct sync_wait *w, enum err e)
{
    if (w->len == 0)
        w->e = e;
    count_down(w);
}

void sync_wait_pass_over(struct list *list)
{
    LIST_FOREACH (it, next, list) {
        struct sync_wait *w = LIST_ENTRY(it, struct sync_link, node)->wait;

        if (!w->is_good)
            continue;
        list_remove(it);
        count_down(w);
    }
}

void sync_wait_ended(struct list *list, enum err e, const char *text)
{
    while (!list_is_empty(list)) {
        struct sync_wait *w =
            LIST_ENTRY(list_pop_front(list), struct sync_link, node)->wait;

        w->is_good |= e == ERR_OK;
        w->e = e;
        err_set(&w->em, "%s", w->is_good ? "" : text);
        count_down(w);
    }
}

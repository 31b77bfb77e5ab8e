/* Which node a document is synced with, and when; sync_run.c carries out a
 * sync.
 *
 *     partners_sync -> docs.waiting -> partner_dial -> partner_ended
 *
 * After a good sync the node's addresses are saved, new dates are reported to
 * the neighbours, and the node is asked for missing contents. After an error
 * there is a retry, if it is a neighbour or a caller waits; the pauses grow. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/rng.h"
#include "documents/documents_int.h"
#include "gossip/gossip.h"

#define RETRY_FIRST_MS 500
#define RETRY_MAX_MS 60000

/* Two members that become neighbours need only one sync. The higher id waits this long, and
 * dials only if no sync has begun in the meantime. */
#define SECOND_SYNC_MS 1000

/* After so many syncs in a row that brought nothing there is a pause. The count
 * starts again when none ended within IDLE_COUNTED_MS. */
#define IDLE_SYNCS 4
#define IDLE_COUNTED_MS (2 * RETRY_MAX_MS)

/* ---- the table ---------------------------------------------------------*/

static bool is_idle(const struct partner *p)
{
    return p->out == NULL && p->in == NULL && p->ending == NULL &&
           !p->is_neighbor && !list_is_linked(&p->node) &&
           list_is_empty(&p->waits);
}

static void forget_partner(struct partners *ps, struct partner *p)
{
    map_remove(&ps->by_id, &p->id);
    free(p->hint);
    free(p);
}

/* Forget the partner whose last sync is the oldest. False: none is idle. */
static bool make_room(struct partners *ps)
{
    struct partner *p, *oldest = NULL;
    size_t it = 0;

    while ((p = map_next(&ps->by_id, &it, NULL)) != NULL)
        if (is_idle(p) &&
            (oldest == NULL || p->stats.last_ms < oldest->stats.last_ms))
            oldest = p;
    if (oldest != NULL)
        forget_partner(ps, oldest);
    return oldest != NULL;
}

struct partner *partner_get(struct doc *doc, const struct node_id *id)
{
    struct partners *ps = &doc->partners;
    struct partner *p = map_get(&ps->by_id, id);

    if (p != NULL)
        return p;
    if (ps->by_id.len == PARTNERS_MAX)
        (void)make_room(ps);
    p = calloc(1, sizeof *p);
    if (p == NULL || map_set(&ps->by_id, id, p) != ERR_OK) {
        free(p);
        return NULL;
    }
    p->doc = doc;
    p->id = *id;
    p->stats.id = *id;
    list_init(&p->waits);
    list_init(&p->later);
    backoff_init(&p->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    backoff_init(&p->pause, RETRY_FIRST_MS, RETRY_MAX_MS);
    return p;
}

void partners_init(struct partners *ps)
{
    map_init(&ps->by_id, sizeof(struct node_id), PARTNERS_MAX);
}

void partners_clear(struct partners *ps)
{
    struct partner *p;
    size_t it = 0;

    while ((p = map_next(&ps->by_id, &it, NULL)) != NULL) {
        assert(p->out == NULL && p->in == NULL && p->ending == NULL);
        free(p->hint);
        free(p);
    }
    map_clear(&ps->by_id);
}

/* ---- starting a sync ---------------------------------------------------*/

/* Dials that fail at once call this function again: the outer call
 * continues. */
void partners_turn(struct docs *d)
{
    if (d->is_turning)
        return;
    d->is_turning = true;
    while (d->syncing < d->cfg.max_syncs && !list_is_empty(&d->waiting)) {
        struct partner *p =
            LIST_ENTRY(list_pop_front(&d->waiting), struct partner, node);

        partner_dial(p);
    }
    d->is_turning = false;
}

static void request_sync(struct partner *p)
{
    struct docs *d = p->doc->docs;

    p->retry_ms = 0;
    if (p->out != NULL || p->in != NULL) {
        p->again = true;
    } else if (!list_is_linked(&p->node)) {
        list_push_back(&d->waiting, &p->node);
        partners_turn(d);
    }
}

void partners_sync(struct doc *doc, const struct node_id *id)
{
    struct partner *p = doc->is_gone ? NULL : partner_get(doc, id);

    if (p != NULL)
        request_sync(p);
}

static void request_news_sync(struct partner *p)
{
    bool is_quiet = loop_now_ms(p->doc->docs->cfg.loop) < p->quiet_ms &&
                    p->begun_at == p->doc->partners.changes;

    if (p->out != NULL || p->in != NULL) {
        p->may_have_news = true;
    } else if (!is_quiet) {
        request_sync(p);
    } else if (p->retry_ms == 0) {
        p->retry_ms = p->quiet_ms;
        docs_wake(p->doc->docs);
    }
}

void partners_may_have_news(struct doc *doc, const struct node_id *id)
{
    struct partner *p = doc->is_gone ? NULL : partner_get(doc, id);

    if (p != NULL)
        request_news_sync(p);
}

void partners_changed(struct doc *doc, size_t len)
{
    doc->partners.changes += len;
}

static void set_hint(struct partner *p, const struct node_addr *node)
{
    if (!node_addr_has_hints(node))
        return;
    if (p->hint == NULL)
        p->hint = malloc(sizeof *p->hint);
    if (p->hint != NULL)
        *p->hint = *node;
}

/* The address of a relay circuit is valid only while the circuit exists. */
static void add_remote(struct node_addr *node, const struct addr *remote)
{
    if (addr_port(remote) != 0 && quic_detour_id(remote) == NULL)
        (void)!node_addr_add(node, remote);
}

void partners_find_addrs(const struct doc *doc, struct node_addr *node)
{
    const struct partner *p = map_get(&doc->partners.by_id, &node->id);
    struct addr remote;

    if (p != NULL && p->hint != NULL)
        *node = *p->hint;
    if (p != NULL)
        add_remote(node, &p->remote);
    if (gossip_remote(doc->docs->cfg.gossip, &node->id, &remote))
        add_remote(node, &remote);
}

void partners_sync_at(struct doc *doc, const struct node_addr *node,
                      bool is_origin)
{
    struct partner *p = doc->is_gone ? NULL : partner_get(doc, &node->id);

    if (p == NULL)
        return;
    p->is_origin |= is_origin;
    set_hint(p, node);
    request_sync(p);
}

/* ---- nodes that had the document, in the store -------------------------*/

#define KNOWN_FOR_MS (UINT64_C(3600) * 1000) /* a row is saved once an hour */

/* The first word of doc_peer.addrs, unless the node is an origin. Rows of earlier versions
 * lack it, so the documents that those versions joined continue to sync. */
#define GUEST_MARK "guest"

struct peer_save {
    struct doc *doc;
    int64_t number;
    struct doc_peer peer;
};

static enum err save_peer_step(struct db *db, void *arg)
{
    struct peer_save *s = arg;
    enum err e = doc_save_synced(db, s->number, s->peer.used_ms);

    return e == ERR_OK ? doc_peer_save(db, s->number, &s->peer) : e;
}

static void on_saved(enum err e, void *arg)
{
    struct peer_save *s = arg;
    struct doc *doc = s->doc;

    if (e != ERR_OK && !doc->is_gone)
        log_warn(LOG_DOCS, "cannot save the peers of document %s: %s",
                 doc->row.name, err_text(e));
    free(s);
    doc_drop(doc);
}

static void format_addrs(const struct node_addr *at, struct doc_peer *out)
{
    char text[ADDR_TEXT_SIZE];
    size_t len = strlen(out->addrs);

    for (size_t i = 0; i < at->len; i++) {
        addr_format(&at->addrs[i], text);
        if (len + strlen(text) + 2 > sizeof out->addrs)
            return;
        len += (size_t)snprintf(out->addrs + len, sizeof out->addrs - len,
                                "%s%s", len > 0 ? " " : "", text);
    }
}

void partner_row_read_addrs(const struct doc_peer *row, struct node_addr *node)
{
    const char *text = row->addrs;
    char one[ADDR_TEXT_SIZE];
    struct addr a;

    while (*text != '\0') {
        size_t len = strcspn(text, " ");

        if (len < sizeof one) {
            memcpy(one, text, len);
            one[len] = '\0';
            if (addr_parse(one, &a, NULL) == ERR_OK &&
                node_addr_add(node, &a) != ERR_OK)
                return;
        }
        text += len;
        text += *text == ' ';
    }
}

const struct doc_peer *
partner_rows_add_origin(struct doc_peer rows[static DOC_PEERS], size_t *len,
                        const struct node_addr *node)
{
    struct node_addr at = *node;
    size_t i = 0;

    while (i < *len && !node_id_equal(&rows[i].id, &node->id))
        i++;
    if (i == DOC_PEERS)
        return NULL;
    /* With `used_ms` 0, the row is the first to be displaced, and the first sync saves it again. */
    if (i == *len)
        rows[(*len)++] = (struct doc_peer){.id = node->id};
    /* The ticket can be older than the saved addresses. */
    partner_row_read_addrs(&rows[i], &at);
    rows[i].addrs[0] = '\0';
    format_addrs(&at, &rows[i]);
    return &rows[i];
}

/* The most recent one first, as in the store. */
static void note_known(struct doc *doc, const struct doc_peer *peer)
{
    size_t i = 0;

    while (i < doc->known_len && !node_id_equal(&doc->known[i].id, &peer->id))
        i++;
    if (i == doc->known_len)
        doc->known_len += doc->known_len < DOC_PEERS;
    i = i < DOC_PEERS ? i : DOC_PEERS - 1;
    memmove(&doc->known[1], &doc->known[0], i * sizeof *doc->known);
    doc->known[0] = *peer;
}

static bool is_saved(const struct partner *p, uint64_t now)
{
    for (size_t i = 0; i < p->doc->known_len; i++) {
        const struct doc_peer *known = &p->doc->known[i];

        if (node_id_equal(&known->id, &p->id))
            return now < known->used_ms + KNOWN_FOR_MS &&
                   partner_row_is_origin(known) == p->is_origin;
    }
    return false;
}

bool partners_is_origin(const struct doc *doc, const struct node_id *id)
{
    const struct partner *p = map_get(&doc->partners.by_id, id);

    return doc->shared == NULL && p != NULL && p->is_origin;
}

bool partner_row_is_origin(const struct doc_peer *row)
{
    return strncmp(row->addrs, GUEST_MARK, strlen(GUEST_MARK)) != 0;
}

static void save_row(struct doc *doc, struct doc_peer row)
{
    struct peer_save *s = calloc(1, sizeof *s);

    if (s == NULL)
        return;
    *s = (struct peer_save){.doc = doc, .number = doc->row.number, .peer = row};
    note_known(doc, &row);
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, save_peer_step, on_saved, s);
}

/* A new row displaces the oldest one. Without the row of its origin, a guest would refuse that node
 * after a restart. */
static void spare_origin(struct doc *doc)
{
    struct doc_peer oldest = doc->known[DOC_PEERS - 1];

    if (doc->known_len < DOC_PEERS || !partners_is_origin(doc, &oldest.id))
        return;
    oldest.used_ms = doc->row.synced_ms;
    save_row(doc, oldest);
}

static void save_partner(struct partner *p)
{
    struct doc *doc = p->doc;
    struct doc_peer row = {.id = p->id, .used_ms = clock_wall_ms()};
    struct node_addr at;

    doc->row.synced_ms = row.used_ms;
    if (is_saved(p, row.used_ms) || members_skips_gossip(doc, &p->id))
        return;
    node_addr_init(&at, &p->id);
    partners_find_addrs(doc, &at);
    docs_find_addrs(doc->docs, &at);
    if (!p->is_origin) {
        memcpy(row.addrs, GUEST_MARK, sizeof GUEST_MARK);
        spare_origin(doc);
    }
    format_addrs(&at, &row);
    save_row(doc, row);
}

/* ---- removed nodes -----------------------------------------------------*/

bool partners_is_obsolete(const struct doc *doc, const struct node_id *id)
{
    return !partners_is_origin(doc, id) && purge_is_removed(doc->docs, id);
}

static enum err delete_peer_step(struct db *db, void *arg)
{
    const struct peer_save *s = arg;

    return doc_peer_delete(db, s->number, &s->peer.id);
}

static void delete_known(struct doc *doc, size_t i)
{
    struct peer_save *s = calloc(1, sizeof *s);

    if (s == NULL)
        return;
    s->doc = doc;
    s->number = doc->row.number;
    s->peer.id = doc->known[i].id;
    memmove(&doc->known[i], &doc->known[i + 1],
            (--doc->known_len - i) * sizeof *doc->known);
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_WRITE, delete_peer_step, on_saved,
               s);
}

void partners_prune(struct doc *doc)
{
    struct partners *ps = &doc->partners;
    struct partner *p;
    size_t it = 0;

    live_prune(doc);
    for (size_t i = doc->known_len; i-- > 0;)
        if ((doc->shared != NULL || !partner_row_is_origin(&doc->known[i])) &&
            partners_is_obsolete(doc, &doc->known[i].id))
            delete_known(doc, i);
    while ((p = map_next(&ps->by_id, &it, NULL)) != NULL)
        if (is_idle(p) && partners_is_obsolete(doc, &p->id))
            forget_partner(ps, p);
    while (doc->shared != NULL && ps->by_id.len > PARTNERS_SHARED)
        if (!make_room(ps))
            break;
}

/* ---- counters ----------------------------------------------------------*/

static void describe_refused(struct doc_sync_peer *s,
                             const struct session_result *r)
{
    int worst = 0;

    for (int i = 0; i < ENTRY_FAULTS; i++)
        if (r->refused_for[i] > r->refused_for[worst])
            worst = i;
    snprintf(s->error, sizeof s->error, "%llu entries refused: %s",
             (unsigned long long)r->refused,
             entry_fault_text((enum entry_fault)worst));
}

static void count_sync(struct partner *p, const struct session_result *r)
{
    struct docs_stats *all = &p->doc->docs->stats;
    struct doc_sync_peer *s = &p->stats;

    s->syncs++;
    s->failed += r->err != ERR_OK;
    s->rounds += r->rounds;
    s->entries_rx += r->entries_rx;
    s->entries_tx += r->entries_tx;
    s->bytes_rx += r->bytes_rx;
    s->bytes_tx += r->bytes_tx;
    s->conflicts += r->conflicts;
    s->refused += r->refused;
    s->last_rx = r->entries_rx;
    s->last_tx = r->entries_tx;
    s->last_took_ms = r->took_ms;
    s->last_ms = clock_wall_ms();
    if (r->err == ERR_OK)
        s->last_ok_ms = s->last_ms;
    snprintf(s->error, sizeof s->error, "%s", r->error);
    s->was_withheld = r->was_withheld;
    if (r->err == ERR_OK && r->refused > 0)
        describe_refused(s, r);
    else if (r->err == ERR_OK)
        (void)docs_clock_fault(p->doc->docs, s->error, sizeof s->error);
    all->syncs_ok += r->err == ERR_OK;
    all->syncs_failed += r->err != ERR_OK;
    all->rounds += r->rounds;
    all->entries_rx += r->entries_rx;
    all->entries_tx += r->entries_tx;
    all->bytes_rx += r->bytes_rx;
    all->bytes_tx += r->bytes_tx;
    all->conflicts += r->conflicts;
    all->refused += r->refused;
}

/* ---- the end of a sync -------------------------------------------------*/

static void notify_finished(const struct partner *p)
{
    struct doc_event e = {.news = DOC_SYNC_FINISHED,
                          .doc = &p->doc->row.id,
                          .peer = &p->id,
                          .sync = &p->stats};

    docs_notify(p->doc->docs, &e);
}

static void plan_retry(struct partner *p, bool is_needed)
{
    uint64_t wait = backoff_fail(&p->backoff, rng_u64());

    if (!is_needed && !p->is_neighbor && list_is_empty(&p->waits))
        return;
    p->retry_ms = loop_now_ms(p->doc->docs->cfg.loop) + wait;
    docs_wake(p->doc->docs);
}

static void plan_pause(struct partner *p, const struct session_result *r)
{
    uint64_t now = loop_now_ms(p->doc->docs->cfg.loop);
    bool is_idle = r->stored + r->entries_tx == 0;

    if (!is_idle || now - p->idle_ms > IDLE_COUNTED_MS) {
        p->idle_syncs = 0;
        backoff_reset(&p->pause);
    }
    if (!is_idle)
        return;
    p->idle_ms = now;
    if (++p->idle_syncs > IDLE_SYNCS)
        p->quiet_ms = now + backoff_fail(&p->pause, rng_u64());
}

static void note_unstored(struct partner *p)
{
    /* This node cannot pass on the entries that it fails to store. */
    if (p->doc->shared != NULL && !p->doc->partners.lacks_entries)
        feeds_dismiss(p->doc->docs);
    p->unstored_ms = loop_now_ms(p->doc->docs->cfg.loop);
    p->doc->partners.lacks_entries = true;
}

/* One successful sync does not prove that this node has caught up. The partner may lack the same
 * entries, or the sync may have begun before they arrived. */
static void check_caught_up(struct partner *synced, uint64_t took_ms)
{
    struct doc *doc = synced->doc;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);
    struct partner *p;

    if (synced->unstored_ms + took_ms < now)
        synced->unstored_ms = 0;
    doc->partners.lacks_entries = false;
    for (size_t it = 0;
         (p = map_next(&doc->partners.by_id, &it, NULL)) != NULL;) {
        if (p->unstored_ms == 0 || (!p->is_neighbor && p != synced))
            continue;
        doc->partners.lacks_entries = true;
        if (p->retry_ms == 0 || p->retry_ms > now + RETRY_FIRST_MS)
            p->retry_ms = now + RETRY_FIRST_MS;
        docs_wake(doc->docs);
    }
}

static void finish_good_sync(struct partner *p, const struct session_result *r)
{
    if (p->doc->partners.lacks_entries)
        check_caught_up(p, r->took_ms);
    backoff_reset(&p->backoff);
    plan_pause(p, r);
    save_partner(p);
    if (r->refused == 0)
        fold_note_sync(p->doc, r->took_ms);
    if (r->entries_rx > 0)
        live_report(p->doc, r->heads, r->heads_len);
    contents_peer(p->doc, &p->id);
}

/* Our dial met one of the peer's, whose sync continues or has just ended. So
 * nothing has failed, and callers go on waiting. */
static bool is_crossed(struct partner *p, const struct session_result *r)
{
    if (!r->was_dialled || r->err != ERR_BUSY || p->doc->is_gone)
        return false;
    /* The origin may be dialling an address that this node had before a restart. */
    if (p->in == NULL)
        plan_retry(p, p->is_origin);
    return true;
}

void partner_ended(struct partner *p, const struct session_result *r)
{
    struct doc *doc = p->doc;

    if (is_crossed(p, r))
        return;
    count_sync(p, r);
    if (doc->is_gone) {
        sync_wait_ended(&p->waits, ERR_CLOSED, "the document was deleted");
        sync_wait_ended(&p->later, ERR_CLOSED, "the document was deleted");
        return;
    }
    if (r->err == ERR_NO_SPACE)
        note_unstored(p);
    if (r->err == ERR_OK)
        finish_good_sync(p, r);
    else
        plan_retry(p, r->err == ERR_NO_SPACE);
    if (r->err != ERR_OK && purge_is_removed(doc->docs, &p->id))
        purge_soon(doc->docs);
    notify_finished(p);
    sync_wait_ended(&p->waits, r->err, r->error);
    p->is_requested &= !list_is_empty(&p->later);
    if (p->out != NULL || p->in != NULL)
        return;
    if (p->again || !list_is_empty(&p->later)) {
        p->again = false;
        list_splice_back(&p->waits, &p->later);
        request_sync(p);
    } else if (p->may_have_news) {
        request_news_sync(p);
    }
}

/* ---- neighbours --------------------------------------------------------*/

/* Leave the first sync to the partner with the lower id. A sync that it starts cancels ours. */
static bool defer_sync(struct partner *p)
{
    struct docs *d = p->doc->docs;

    if (p->doc->shared == NULL || p->out != NULL || p->in != NULL ||
        node_id_compare(&d->cfg.self, &p->id) < 0)
        return false;
    p->retry_ms = loop_now_ms(d->cfg.loop) + SECOND_SYNC_MS;
    docs_wake(d);
    return true;
}

void partners_meet(struct doc *doc, const struct node_id *id)
{
    struct partner *p = doc->is_gone ? NULL : partner_get(doc, id);

    if (p != NULL && !defer_sync(p))
        request_news_sync(p);
}

void partners_neighbor(struct doc *doc, const struct node_id *id, bool is_up)
{
    struct partner *p = partner_get(doc, id);

    if (p == NULL)
        return;
    if (is_up && !p->is_neighbor)
        doc->docs->stats.neighbors++;
    if (!is_up && p->is_neighbor)
        doc->docs->stats.neighbors--;
    p->is_neighbor = is_up;
    p->retry_ms = 0;
    if (!is_up) {
        p->lacks_streams = false; /* the refusal may have been temporary */
        if (purge_is_removed(doc->docs, id))
            purge_soon(doc->docs);
    } else if (members_skips_gossip(doc, NULL)) {
        request_sync(p);
    } else if (!defer_sync(p)) {
        request_news_sync(p);
    }
}

void partners_lag(struct doc *doc, const struct node_id *id, uint64_t lag_us)
{
    struct partner *p = map_get(&doc->partners.by_id, id);

    if (p != NULL)
        p->stats.lag_us = lag_us;
}

void partners_round(struct doc *doc)
{
    struct partner *p, *chosen = NULL;
    size_t it = 0;
    uint64_t n = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
        if (p->is_neighbor && rng_below(++n) == 0)
            chosen = p;
    if (chosen != NULL)
        request_sync(chosen);
}

void partners_sync_neighbors(struct doc *doc)
{
    struct partner *p;
    size_t it = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
        if (p->is_neighbor)
            request_sync(p);
}

void partners_retry(struct doc *doc)
{
    struct partner *p;
    size_t it = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL) {
        if (!p->is_neighbor)
            continue;
        plan_retry(p, false);
        return;
    }
}

void partners_note_unstored(struct doc *doc, const struct node_id *id)
{
    struct partner *p = partner_get(doc, id);

    if (p == NULL) {
        doc->partners.lacks_entries = true;
        return;
    }
    note_unstored(p);
    if (p->retry_ms == 0)
        plan_retry(p, true);
}

/* Does a caller still wait for it? */
static bool check_waits(struct partner *p)
{
    if (partner_is_silent(p)) {
        sync_wait_pass_over(&p->waits);
        sync_wait_pass_over(&p->later);
    }
    return !list_is_empty(&p->waits) || !list_is_empty(&p->later);
}

bool partners_look(struct doc *doc)
{
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);
    bool is_more = false;
    struct partner *p;
    size_t it = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL) {
        is_more |= check_waits(p);
        if (p->retry_ms == 0)
            continue;
        if (p->retry_ms <= now)
            request_sync(p);
        else
            is_more = true;
    }
    return is_more;
}

void partners_close(struct doc *doc)
{
    struct partner *p;
    size_t it = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL) {
        if (p->is_neighbor)
            doc->docs->stats.neighbors--;
        p->is_neighbor = false;
        p->again = false;
        p->may_have_news = false;
        p->retry_ms = 0;
        if (list_is_linked(&p->node)) {
            list_remove(&p->node);
            sync_wait_ended(&p->waits, ERR_CLOSED, "p2p is off");
        }
        partner_cancel(p);
    }
}

/* ---- lists -------------------------------------------------------------*/

size_t partners_list(const struct doc *doc, struct node_addr *out, size_t max)
{
    struct partner *p;
    size_t it = 0, len = 0;
    bool has_neighbor;

    while (len < max && (p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
        if (p->is_neighbor)
            node_addr_init(&out[len++], &p->id);
    has_neighbor = len > 0;
    it = 0;
    while (len < max && (p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
        if (!p->is_neighbor && p->stats.last_ok_ms > 0 &&
            (!has_neighbor || !members_skips_gossip(doc, &p->id)))
            node_addr_init(&out[len++], &p->id);
    return len;
}

bool doc_has_peer(const struct doc *doc, const struct node_id *peer)
{
    return map_get(&doc->partners.by_id, peer) != NULL;
}

bool doc_has_origin(const struct doc *doc, const struct node_id *peer)
{
    return partners_is_origin(doc, peer);
}

bool doc_has_synced(const struct doc *doc)
{
    const struct partner *p;

    for (size_t it = 0;
         (p = map_next(&doc->partners.by_id, &it, NULL)) != NULL;)
        if (p->stats.last_ok_ms > 0)
            return true;
    return false;
}

size_t doc_sync_peers(const struct doc *doc, struct doc_sync_peer *out,
                      size_t max)
{
    struct partner *p;
    size_t it = 0, len = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL) {
        if (len < max) {
            out[len] = p->stats;
            out[len].is_neighbor = p->is_neighbor;
            out[len].is_syncing = p->out != NULL || p->in != NULL;
            if (partner_is_silent(p))
                snprintf(out[len].error, sizeof out[len].error,
                         "the peer is not responding; the sync continues");
        }
        len++;
    }
    return len;
}

/* ---- requests of callers -----------------------------------------------*/

static void wait_for_sync(struct partner *p, struct sync_wait *w)
{
    bool is_busy = p->out != NULL || p->in != NULL;

    sync_wait_add(w, is_busy ? &p->later : &p->waits);
    request_sync(p);
}

void doc_sync(struct doc *doc, const struct node_addr *peer, doc_sync_fn *done,
              void *arg)
{
    struct partners *ps = &doc->partners;
    size_t len = peer != NULL ? 1 : ps->by_id.len;
    struct sync_wait *w = sync_wait_new(doc->docs->cfg.loop, len, done, arg);
    struct partner *p;
    size_t it = 0;

    if (w == NULL) {
        done(ERR_NOMEM, &(struct errmsg){0}, arg);
        return;
    }
    if (peer != NULL) {
        p = partner_get(doc, &peer->id);
        if (p != NULL) {
            p->is_requested = true;
            set_hint(p, peer);
            wait_for_sync(p, w);
        }
    }
    while (peer == NULL && (p = map_next(&ps->by_id, &it, NULL)) != NULL)
        wait_for_sync(p, w);
    sync_wait_begin(w, peer != NULL ? ERR_NOMEM : ERR_UNREACHABLE);
    docs_wake(doc->docs);
}

/* ---- reports -----------------------------------------------------------*/

struct partner_report {
    struct doc *doc;
    int64_t number;
    struct node_id from;
    uint64_t latest_us; /* own dates above it come from a wrong clock */
    bool is_news;
    size_t len;
    struct doc_head heads[];
};

static enum err report_step(struct db *db, void *arg)
{
    struct partner_report *r = arg;

    for (size_t i = 0; i < r->len && !r->is_news; i++) {
        uint64_t ours = 0;
        enum err e = doc_head(db, r->number, &r->heads[i].author, &ours);

        if (e != ERR_OK && e != ERR_NOT_FOUND)
            return e;
        r->is_news = e == ERR_NOT_FOUND || r->heads[i].timestamp > ours ||
                     ours > r->latest_us;
    }
    return ERR_OK;
}

static void on_report(enum err e, void *arg)
{
    struct partner_report *r = arg;
    struct doc *doc = r->doc;

    if (e == ERR_OK && r->is_news)
        partners_may_have_news(doc, &r->from);
    free(r);
    doc_drop(doc);
}

void partners_reported(struct doc *doc, const struct node_id *id,
                       const struct doc_head *heads, size_t len)
{
    struct partner_report *r = calloc(1, sizeof *r + len * sizeof *heads);

    if (r == NULL)
        return;
    r->doc = doc;
    r->number = doc->row.number;
    r->from = *id;
    r->latest_us = docs_now_us(doc->docs) + WRITE_DRIFT_MAX_US;
    r->len = len;
    memcpy(r->heads, heads, len * sizeof *heads);
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_READ, report_step, on_report, r);
}

/* The topic of a document: sending, receiving, and storing what came.
 *
 *     live_put -> message to all nodes of the topic
 *     on_received -> intake: wait -> check (worker) -> store -> notify
 *
 * If messages are too many or too long, the sender reports its newest dates
 * instead (live_fall_behind), and the neighbours sync. If too many entries
 * come, intake_add starts a sync with their sender. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/workers.h"
#include "documents/document_wire.h"
#include "documents/documents_int.h"
#include "documents/entry.h"
#include "documents/session_store.h"
#include "gossip/gossip.h"
#include "store/doc_receipts.h"

struct announcement {
    struct hash hash;
    enum live_note note;
};

/* ---- sending -----------------------------------------------------------*/

/* A token bucket of LIVE_BURST that fills at LIVE_RATE, stored as the time when
 * it will be full. The last `leave` tokens are not taken. */
static bool take_token(struct doc *doc, uint64_t leave)
{
    uint64_t now = loop_now_ms(doc->docs->cfg.loop) * LIVE_RATE;
    struct live *l = &doc->live;
    uint64_t full = l->tokens_ms > now ? l->tokens_ms : now;

    if (full - now > (LIVE_BURST - 1 - leave) * 1000)
        return false;
    l->tokens_ms = full + 1000;
    return true;
}

static bool has_neighbors(const struct doc *doc)
{
    return doc->live.topic != NULL &&
           gossip_neighbors(doc->live.topic, NULL, 0) > 0;
}

/* Neighbours that are no members of the cluster, and so may be stock iroh. */
static size_t list_strangers(const struct doc *doc,
                             struct node_id out[static GOSSIP_MAX_NEIGHBORS])
{
    struct node_id at[GOSSIP_MAX_NEIGHBORS];
    size_t found = 0, len = doc->live.topic != NULL
                                ? gossip_neighbors(doc->live.topic, at,
                                                   GOSSIP_MAX_NEIGHBORS)
                                : 0;

    for (size_t i = 0; i < len; i++)
        if (map_get(&doc->docs->members, &at[i]) == NULL)
            out[found++] = at[i];
    return found;
}

bool live_has_strangers(const struct doc *doc)
{
    struct node_id at[GOSSIP_MAX_NEIGHBORS];

    return list_strangers(doc, at) > 0;
}

static enum err send_msg(struct doc *doc, const struct live_msg *m,
                         enum gossip_scope scope)
{
    struct buf b;
    enum err e;

    buf_init(&b, GOSSIP_MAX_CONTENT);
    e = live_msg_write(m, &b);
    if (e == ERR_OK)
        e = gossip_send(doc->live.topic, scope, b.ptr, b.len);
    buf_clear(&b);
    return e;
}

/* With a long key there may be no room for the content. */
static enum err send_put(struct doc *doc, struct live_msg *m)
{
    enum err e = send_msg(doc, m, GOSSIP_SWARM);

    if (e != ERR_TOO_LARGE || m->content.len == 0)
        return e;
    m->content.len = 0;
    return send_msg(doc, m, GOSSIP_SWARM);
}

void live_put(struct doc *doc, const struct doc_entry *e, struct slice content)
{
    struct live_msg m;

    feeds_put(doc, e, content, NULL);
    if (doc->live.is_behind || !has_neighbors(doc))
        return;
    m.kind = LIVE_PUT;
    m.doc = doc->row.id;
    m.entry = *e;
    m.content = content;
    if (!take_token(doc, 0) || send_put(doc, &m) != ERR_OK)
        live_fall_behind(doc);
}

/* Send the entry of a light consumer to the other full members. */
static void relay_entry(struct doc *doc, const struct doc_entry *e,
                        struct slice content)
{
    struct live_msg m = {
        .kind = LIVE_PUT, .doc = doc->row.id, .entry = *e, .content = content};

    if (has_neighbors(doc) &&
        (!take_token(doc, 0) || send_put(doc, &m) != ERR_OK))
        live_sync(doc);
}

void live_fall_behind(struct doc *doc)
{
    if (!has_neighbors(doc))
        return;
    doc->live.is_behind = true;
    docs_wake(doc->docs);
}

void live_sync(struct doc *doc)
{
    doc->live.must_sync = true;
    docs_wake(doc->docs);
}

/* Announce contents, as many as LIVE_RATE allows now. One that a neighbour could
 * not be told of is announced again, because nobody else would tell it. */
static void announce_ready(struct doc *doc)
{
    struct live *l = &doc->live;
    struct live_msg m = {.kind = LIVE_CONTENT_READY};
    enum err e = ERR_OK;

    if (!has_neighbors(doc))
        l->ready_at = l->ready.len;
    while (l->ready_at < l->ready.len && e == ERR_OK &&
           take_token(doc, LIVE_BURST / 2)) {
        struct announcement a;

        memcpy(&a, l->ready.ptr + l->ready_at, sizeof a);
        m.hash = a.hash;
        m.note = a.note;
        e = send_msg(doc, &m, GOSSIP_NEIGHBORS);
        if (e != ERR_AGAIN)
            l->ready_at += sizeof a;
    }
    if (e != ERR_OK && e != ERR_AGAIN)
        log_debug(LOG_DOCS, "cannot announce a value: %s", err_text(e));
    if (l->ready_at > l->ready.len / 2) {
        buf_drop_front(&l->ready, l->ready_at);
        l->ready_at = 0;
    }
    if (l->ready.len > 0)
        docs_wake(doc->docs);
}

void live_ready(struct doc *doc, const struct hash *h, enum live_note note)
{
    const struct announcement a = {*h, note};

    if (!has_neighbors(doc))
        return;
    if (buf_add(&doc->live.ready, &a, sizeof a) != ERR_OK)
        log_debug(
            LOG_DOCS,
            "cannot announce a value: too many announcements are pending");
    announce_ready(doc);
}

void live_report(struct doc *doc, const struct doc_head *heads, size_t len)
{
    struct live_msg m;

    if (len == 0 || !has_neighbors(doc))
        return;
    len = len > LIVE_HEADS_MAX ? LIVE_HEADS_MAX : len;
    m.kind = LIVE_SYNC_REPORT;
    m.doc = doc->row.id;
    memcpy(m.heads, heads, len * sizeof *heads);
    m.heads_len = len;
    if (send_msg(doc, &m, GOSSIP_NEIGHBORS) != ERR_OK)
        live_sync(doc); /* with all neighbours, which then need no report */
}

/* Report the newest dates of the authors that write here. */
static void report_own(struct doc *doc)
{
    const struct writer *w = &doc->writer;
    struct doc_head heads[LIVE_HEADS_MAX];
    size_t len = 0;

    for (size_t i = 0; i < w->clocks_len && len < LIVE_HEADS_MAX; i++)
        if (w->clocks[i].last_us > 0)
            heads[len++] =
                (struct doc_head){w->clocks[i].author, w->clocks[i].last_us};
    if (w->clocks_len > LIVE_HEADS_MAX)
        live_sync(doc);
    heads_sort(heads, len);
    live_report(doc, heads, len);
}

bool live_look(struct doc *doc)
{
    announce_ready(doc);
    /* While more is being written, each report would start one more sync. */
    if (doc->live.is_behind && doc->writer.signing_len == 0) {
        doc->live.is_behind = false;
        report_own(doc);
    }
    if (doc->live.must_sync) {
        doc->live.must_sync = false;
        partners_sync_neighbors(doc);
    }
    return doc->live.is_behind || doc->live.ready.len > 0;
}

/* ---- receiving ---------------------------------------------------------*/

static bool on_check(const uint8_t *bytes, size_t len, void *arg)
{
    struct doc *doc = arg;
    struct live_msg m;

    return live_msg_read(bytes, len, &m) == ERR_OK &&
           (m.kind == LIVE_CONTENT_READY ||
            node_id_equal(&m.doc, &doc->row.id));
}

static void receive_ready(struct doc *doc, const struct live_msg *msg,
                          const struct gossip_message *m)
{
    /* Otherwise a guest's confirmation could pass for that of the member that forwards it. */
    enum live_note note = m->is_publisher ? msg->note : LIVE_NO_NOTE;

    if (note == LIVE_CONFIRM_REQUEST)
        receipts_answer(doc, &msg->hash);
    else
        contents_ready(doc, &msg->hash, m->from);
    if (note == LIVE_CONFIRMED)
        receipts_confirm(doc, &msg->hash, m->from);
}

static void on_received(struct gossip_topic *t, const struct gossip_message *m,
                        void *arg)
{
    struct doc *doc = arg;
    struct live_msg msg;

    (void)t;
    if (live_msg_read(m->bytes, m->len, &msg) != ERR_OK)
        return;
    switch (msg.kind) {
    case LIVE_PUT:
        if (!purge_ignores(doc, msg.entry.key))
            intake_add(doc, &msg, m->from);
        break;
    case LIVE_CONTENT_READY:
        receive_ready(doc, &msg, m);
        break;
    case LIVE_SYNC_REPORT:
        partners_reported(doc, m->from, msg.heads, msg.heads_len);
        break;
    case LIVE_KINDS:
        break;
    }
}

void live_set_neighbor(struct doc *doc, const struct node_id *peer, bool is_up)
{
    struct doc_event e = {.news = is_up ? DOC_NEIGHBOR_UP : DOC_NEIGHBOR_DOWN,
                          .doc = &doc->row.id,
                          .peer = peer};

    partners_neighbor(doc, peer, is_up);
    members_neighbor(doc, peer, is_up);
    if (is_up)
        receipts_repeat_requests(doc);
    docs_notify(doc->docs, &e);
}

static void on_neighbor(struct gossip_topic *t, const struct node_id *peer,
                        bool is_up, void *arg)
{
    live_set_neighbor(arg, peer, is_up);
}

static bool is_welcome(const struct node_id *peer, void *arg)
{
    return members_may_read(arg, peer, partners_is_origin(arg, peer));
}

/* A node that has only joined a document keeps to the nodes of its ticket, and to members. */
static bool may_contact(const struct node_id *peer, void *arg)
{
    return members_may_contact(arg, peer);
}

static bool is_guest(const struct node_id *peer, void *arg)
{
    const struct doc *doc = arg;

    return map_get(&doc->docs->members, peer) == NULL;
}

static bool may_publish(const struct node_id *peer, void *arg)
{
    return members_may_write(arg, peer);
}

/* A recent message may carry a value that has since been deleted. Any member could forward it to a
 * guest, so a new neighbour of an ordinary document catches up by its sync alone. */
static bool gets_recent(const struct node_id *peer, void *arg)
{
    const struct doc *doc = arg;

    return doc->shared != NULL && members_may_write(doc, peer);
}

static bool accepts_author(struct doc *doc, const struct doc_entry *e,
                           const struct node_id *from)
{
    enum entry_fault fault = authors_check(doc, e, from);

    doc->docs->stats.refused += fault == ENTRY_FORBIDDEN;
    return fault == ENTRY_GOOD;
}

void live_receive_pushed(struct doc *doc, const struct live_msg *m,
                         const struct node_id *from)
{
    if (accepts_author(doc, &m->entry, from) &&
        !purge_ignores(doc, m->entry.key))
        intake_add(doc, m, from);
}

/* Gossip forwards a message before its entry is stored, and the next node trusts what a full member
 * forwards. The author must therefore be checked here. */
static bool may_send(const struct node_id *peer, struct slice content,
                     void *arg)
{
    struct doc *doc = arg;
    struct live_msg m;

    /* on_check() refuses a malformed message. */
    if (doc->shared == NULL ||
        live_msg_read(content.ptr, content.len, &m) != ERR_OK ||
        m.kind != LIVE_PUT)
        return true;
    return accepts_author(doc, &m.entry, peer);
}

static const struct gossip_ops topic_ops = {.is_welcome = is_welcome,
                                            .may_contact = may_contact,
                                            .is_guest = is_guest,
                                            .may_publish = may_publish,
                                            .may_send = may_send,
                                            .gets_recent = gets_recent,
                                            .is_good = on_check,
                                            .received = on_received,
                                            .neighbor = on_neighbor};

/* ---- the topic ---------------------------------------------------------*/

void live_init(struct live *l)
{
    buf_init(&l->ready, LIVE_READY_MAX * sizeof(struct announcement));
}

void live_clear(struct live *l)
{
    buf_clear(&l->ready);
}

void live_add_peer(struct doc *doc, const struct node_addr *peer)
{
    if (doc->live.topic != NULL && !members_skips_gossip(doc, &peer->id) &&
        gossip_add_peer(doc->live.topic, peer) != ERR_OK)
        log_debug(LOG_DOCS, "cannot add a peer to a document: out of memory");
}

static bool is_unwanted(const struct node_id *peer, void *arg)
{
    return partners_is_obsolete(arg, peer) || members_skips_gossip(arg, peer);
}

void live_prune(struct doc *doc)
{
    if (doc->live.topic != NULL)
        gossip_forget_peers(doc->live.topic, is_unwanted, doc);
}

void live_open(struct doc *doc)
{
    enum err e;

    if (doc->live.topic != NULL)
        return;
    e = gossip_join(doc->docs->cfg.gossip, doc->row.id.b, &topic_ops, doc,
                    &doc->live.topic);
    if (e != ERR_OK)
        log_warn(LOG_DOCS, "cannot start live updates for document %s: %s",
                 doc->row.name, err_text(e));
    members_set_role(doc);
}

void live_check_access(struct doc *doc)
{
    if (doc->live.topic != NULL)
        gossip_check_neighbors(doc->live.topic);
}

void live_close(struct doc *doc)
{
    gossip_leave(doc->live.topic);
    doc->live.topic = NULL;
}

void live_leave(struct doc *doc)
{
    const struct partner *p;

    if (doc->live.topic == NULL)
        return;
    live_close(doc);
    for (size_t it = 0;
         (p = map_next(&doc->partners.by_id, &it, NULL)) != NULL;)
        if (p->is_neighbor)
            live_set_neighbor(doc, &p->id, false);
}

/* ---- messages ----------------------------------------------------------*/

/* Bytes of a head: the date, and the author. */
#define HEAD_MAX (10 + NODE_ID_LEN)

static enum err add_heads(const struct live_msg *m, struct buf *out)
{
    uint8_t bytes[2 + LIVE_HEADS_MAX * HEAD_MAX];
    struct buf heads = {.ptr = bytes, .cap = sizeof bytes, .max = sizeof bytes};
    enum err e = buf_add_varint(&heads, m->heads_len);

    for (size_t i = 0; i < m->heads_len && e == ERR_OK; i++) {
        e = buf_add_varint(&heads, m->heads[i].timestamp);
        if (e == ERR_OK)
            e = buf_add(&heads, m->heads[i].author.b, NODE_ID_LEN);
    }
    if (e == ERR_OK)
        e = buf_add_sized(out, bytes, heads.len);
    return e;
}

static enum err add_report(const struct live_msg *m, struct buf *out)
{
    enum err e = buf_add(out, m->doc.b, NODE_ID_LEN);

    return e == ERR_OK ? add_heads(m, out) : e;
}

/* iroh ignores what follows the entry. */
static enum err add_put(const struct live_msg *m, struct buf *out)
{
    enum err e = m->content.len <= LIVE_CONTENT_MAX ? ERR_OK : ERR_TOO_LARGE;

    if (e == ERR_OK)
        e = entry_write(&m->entry, &m->doc, out);
    return e == ERR_OK ? buf_add(out, m->content.ptr, m->content.len) : e;
}

/* iroh ignores the note. */
static enum err add_ready(const struct live_msg *m, struct buf *out)
{
    enum err e = buf_add(out, m->hash.b, HASH_SIZE);

    return e == ERR_OK && m->note != LIVE_NO_NOTE
               ? buf_add_u8(out, (uint8_t)m->note)
               : e;
}

enum err live_msg_write(const struct live_msg *m, struct buf *out)
{
    size_t before = out->len;
    enum err e = buf_add_u8(out, (uint8_t)m->kind);

    if (e != ERR_OK)
        return e;
    if (m->kind == LIVE_PUT)
        e = add_put(m, out);
    else if (m->kind == LIVE_CONTENT_READY)
        e = add_ready(m, out);
    else
        e = add_report(m, out);
    if (e != ERR_OK)
        out->len = before;
    return e;
}

static enum err read_head(struct cursor *c, struct doc_head *out)
{
    enum err e = postcard_varint(c, &out->timestamp);

    return e == ERR_OK ? postcard_array(c, out->author.b, NODE_ID_LEN) : e;
}

static enum err read_heads(const struct slice *bytes, struct live_msg *out)
{
    struct doc_head dropped;
    struct cursor c;
    uint64_t count;
    enum err e;

    cursor_init(&c, bytes->ptr, bytes->len);
    e = postcard_varint(&c, &count);
    while (e == ERR_OK && count-- > 0) {
        bool has_room = out->heads_len < LIVE_HEADS_MAX;

        e = read_head(&c, has_room ? &out->heads[out->heads_len] : &dropped);
        out->heads_len += has_room;
    }
    return e;
}

static enum err read_report(struct cursor *c, struct live_msg *out)
{
    struct slice heads;
    enum err e = postcard_array(c, out->doc.b, NODE_ID_LEN);

    if (e == ERR_OK)
        e = postcard_bytes(c, cursor_left(c), &heads);
    return e == ERR_OK ? read_heads(&heads, out) : e;
}

/* The bytes after the entry are its content if they are as many as it says.
 * Other bytes are ignored. */
static enum err read_put(struct cursor *c, struct live_msg *out)
{
    enum err e = entry_read(c, &out->entry, &out->doc);
    size_t left = cursor_left(c);

    if (e == ERR_OK && left == out->entry.size && left <= LIVE_CONTENT_MAX)
        (void)cursor_slice(c, left, &out->content);
    return e;
}

static enum err read_ready(struct cursor *c, struct live_msg *out)
{
    enum err e = postcard_array(c, out->hash.b, HASH_SIZE);
    uint8_t note;

    if (e == ERR_OK && cursor_u8(c, &note) && note < LIVE_NOTES)
        out->note = (enum live_note)note;
    return e;
}

enum err live_msg_read(const void *bytes, size_t len, struct live_msg *out)
{
    struct cursor c;
    uint64_t kind;
    enum err e;

    cursor_init(&c, bytes, len);
    e = postcard_varint(&c, &kind);
    if (e != ERR_OK || kind >= LIVE_KINDS)
        return ERR_PARSE;
    out->kind = (enum live_kind)kind;
    out->heads_len = 0;
    out->note = LIVE_NO_NOTE;
    out->content = (struct slice){0};
    if (kind == LIVE_PUT)
        e = read_put(&c, out);
    else if (kind == LIVE_CONTENT_READY)
        e = read_ready(&c, out);
    else
        e = read_report(&c, out);
    return e == ERR_OK ? ERR_OK : ERR_PARSE;
}

/* ---- intake: after the store -------------------------------------------*/

struct intake_item {
    struct list node;
    struct doc_entry entry; /* its key follows this struct, */
    struct slice content; /* and the content the key; empty: it did not come */
    struct node_id from;
    /* The author is a consumer. The forwarding peer has not checked the quota. */
    bool has_quota;
    bool needs_receipt;
    bool was_held; /* the store already had the content */
    enum entry_fault fault;
    enum err err;
    struct doc_put put;
};

struct intake_batch {
    struct work work;
    struct doc *doc;
    int64_t number;
    bool is_system;
    struct entry_rules rules;
    uint64_t latest_us; /* as in struct db_set */
    struct intake_item *at[INTAKE_BATCH];
    size_t len;
    size_t cleared; /* deletions before it have room: doc_make_room() */
    struct doc_room room;
};

static void start_batch(struct doc *doc);

static void finish_item(struct doc *doc, const struct intake_item *it)
{
    struct docs *d = doc->docs;
    uint64_t now = docs_now_us(d);
    struct doc_event e = {.news = DOC_INSERT_REMOTE,
                          .doc = &doc->row.id,
                          .peer = &it->from,
                          .entry = &it->entry};

    if (it->err == ERR_OK &&
        (it->fault == ENTRY_GOOD || it->fault == ENTRY_FUTURE) &&
        docs_compare_clock(d, &it->entry.author, it->entry.timestamp))
        partners_sync(doc, &it->from); /* its result names the clock */
    if (it->fault != ENTRY_GOOD || it->err != ERR_OK) {
        d->stats.refused++;
        return;
    }
    if (it->put.outcome == DOC_GOVERNED)
        d->stats.conflicts++;
    /* A late message can bring a value that was dropped already. */
    if (it->put.outcome == DOC_KNOWN && it->content.len > 0 && !it->was_held)
        drop_note_value(doc, &it->entry.key);
    if (it->put.outcome != DOC_STORED)
        return;
    d->stats.entries_remote++;
    d->stats.lag_us = now > it->entry.timestamp ? now - it->entry.timestamp : 0;
    partners_lag(doc, &it->from, d->stats.lag_us);
    partners_changed(doc, 1);
    resync_entry(doc, &it->entry);
    value_index_add(doc, &it->entry, false);
    feeds_put(doc, &it->entry, it->content, &it->from);
    if (members_skips_gossip(doc, &it->from))
        relay_entry(doc, &it->entry, it->content);
    docs_notify(d, &e);
    if (it->content.len > 0) {
        if (!it->was_held)
            contents_came(doc, &it->entry.hash);
        /* Stock iroh ignores the attached value, and may have requested it too early. */
        if (live_has_strangers(doc))
            live_ready(doc, &it->entry.hash,
                       it->needs_receipt ? LIVE_CONFIRMED : LIVE_NO_NOTE);
        return;
    }
    /* The sender is asked for the content at once, even if it only passed the
     * entry on: its announcement of the content may have come before this entry
     * was stored. If it lacks the content, the announcement is still to
     * come. */
    contents_entry(doc, &it->entry, &it->put, &it->from, CONTENT_COMPLETE);
}

/* ---- intake: on other threads ------------------------------------------*/

static bool is_good(const struct intake_item *it)
{
    return it->fault == ENTRY_GOOD && it->err == ERR_OK;
}

/* The content goes into the same commit as the entry. */
static enum err store_content(struct db *db, struct intake_item *it,
                              bool is_system)
{
    enum err e;

    if (it->content.len == 0)
        return ERR_OK;
    e = doc_has_content(db, &it->entry.hash, &it->was_held);
    return e == ERR_OK
               ? doc_put_content(db, &it->entry.hash, it->content.ptr,
                                 it->was_held ? 0 : it->content.len, is_system)
               : e;
}

/* Remove what deletions displace, as far as one step may. */
static enum err clear_displaced(struct db *db, struct intake_batch *b)
{
    enum err e = ERR_OK;

    b->room.step = CLEAR_MAX;
    while (b->cleared < b->len) {
        const struct intake_item *it = b->at[b->cleared];

        if (is_good(it) && it->entry.size == 0)
            e = doc_make_room(db, b->number, &it->entry, &b->room);
        if (e != ERR_OK || b->room.step == 0)
            break;
        b->cleared++;
    }
    return e;
}

/* Runs again as long as b->cleared < b->len. */
static enum err store_items(struct db *db, void *arg)
{
    struct intake_batch *b = arg;
    struct db_set at = {
        .db = db,
        .doc = b->number,
        .latest_us = b->latest_us,
    };
    const struct recon_set set = db_set_ops(&at);
    struct author_count count = {0};
    enum err e = clear_displaced(db, b);

    for (size_t i = 0; i < b->len && b->cleared == b->len && e == ERR_OK; i++) {
        struct intake_item *it = b->at[i];

        if (is_good(it) && it->has_quota)
            e = authors_check_quota(&set, &count, &it->entry, &it->fault);
        if (e != ERR_OK || !is_good(it))
            continue;
        e = store_content(db, it, b->is_system);
        if (e == ERR_OK)
            e = db_set_put(&at, &it->entry, &it->put);
        if (e == ERR_OK && it->needs_receipt && it->content.len > 0 &&
            it->put.outcome != DOC_GOVERNED)
            e = doc_add_receipt(db, b->number, &it->entry.author,
                                &it->entry.hash);
    }
    return e;
}

/* The signature does not cover the content, and any node on the way can change
 * it. A wrong one is dropped, and the right one is fetched. */
static void check_content(struct intake_item *it)
{
    struct hash h;

    if (it->content.len == 0)
        return;
    hash_bytes(it->content.ptr, it->content.len, &h);
    if (!hash_equal(&h, &it->entry.hash))
        it->content.len = 0;
}

static void check_items(struct work *w)
{
    struct intake_batch *b = LIST_ENTRY(w, struct intake_batch, work);

    for (size_t i = 0; i < b->len; i++) {
        struct intake_item *it = b->at[i];

        it->err = entry_check(&it->entry, &b->rules.doc, &b->rules, &it->fault);
        if (is_good(it))
            check_content(it);
    }
}

static void on_stored(enum err e, void *arg)
{
    struct intake_batch *b = arg;
    struct doc *doc = b->doc;

    if (e == ERR_OK && b->cleared < b->len) {
        store_step(doc->docs->cfg.store, STORE_WRITE, store_items, on_stored,
                   b);
        return;
    }
    for (size_t i = 0; i < b->len; i++) {
        if (e == ERR_OK && !doc->is_gone)
            finish_item(doc, b->at[i]);
        else if (e == ERR_NO_SPACE && !doc->is_gone && is_good(b->at[i]))
            partners_note_unstored(doc, &b->at[i]->from);
        free(b->at[i]);
    }
    /* The neighbours still have what could not be stored. */
    if (e != ERR_OK)
        partners_retry(doc);
    free(b);
    doc->intake.is_busy = false;
    start_batch(doc);
    doc_drop(doc);
}

static void on_checked(struct work *w)
{
    struct intake_batch *b = LIST_ENTRY(w, struct intake_batch, work);

    store_step(b->doc->docs->cfg.store, STORE_WRITE, store_items, on_stored, b);
}

/* ---- intake: gathering a batch -----------------------------------------*/

static void start_batch(struct doc *doc)
{
    struct intake *in = &doc->intake;
    struct intake_batch *b;

    if (in->is_busy || list_is_empty(&in->waiting))
        return;
    b = calloc(1, sizeof *b);
    if (b == NULL) {
        intake_close(doc);
        return;
    }
    while (b->len < INTAKE_BATCH && !list_is_empty(&in->waiting))
        b->at[b->len++] =
            LIST_ENTRY(list_pop_front(&in->waiting), struct intake_item, node);
    in->len -= b->len;
    in->is_busy = true;
    b->work = (struct work){.run = check_items, .done = on_checked};
    b->doc = doc;
    b->number = doc->row.number;
    b->is_system = doc->shared != NULL;
    b->room = (struct doc_room){.few = CLEAR_MAX};
    b->rules = (struct entry_rules){.doc = doc->row.id,
                                    .now_us = doc_intake_now_us(doc),
                                    .max_drift_us = WRITE_DRIFT_MAX_US,
                                    .proofs = &doc->docs->proofs};
    b->latest_us = writer_is_renewed(doc)
                       ? b->rules.now_us + b->rules.max_drift_us
                       : UINT64_MAX;
    doc_hold(doc);
    workers_submit(doc->docs->cfg.workers, &b->work);
}

static void copy_key_and_content(struct intake_item *it,
                                 const struct live_msg *m, size_t content_len)
{
    uint8_t *at = (uint8_t *)(it + 1);
    size_t key_len = m->entry.key.len;

    if (key_len > 0)
        memcpy(at, m->entry.key.ptr, key_len);
    if (content_len > 0)
        memcpy(at + key_len, m->content.ptr, content_len);
    it->entry.key.ptr = at;
    it->content = (struct slice){at + key_len, content_len};
}

void intake_add(struct doc *doc, const struct live_msg *m,
                const struct node_id *from)
{
    struct intake *in = &doc->intake;
    size_t content_len =
        policy_wants(&doc->policy, m->entry.key) ? m->content.len : 0;
    struct intake_item *it = NULL;

    if (in->len < INTAKE_MAX)
        it = malloc(sizeof *it + m->entry.key.len + content_len);
    if (it == NULL) {
        partners_sync(doc, from);
        return;
    }
    *it = (struct intake_item){
        .entry = m->entry,
        .from = *from,
        .needs_receipt = receipts_are_needed(doc, &m->entry.author),
        .has_quota = authors_is_consumer(doc, &m->entry.author)};
    copy_key_and_content(it, m, content_len);
    list_push_back(&in->waiting, &it->node);
    in->len++;
    start_batch(doc);
}

void intake_init(struct intake *in)
{
    *in = (struct intake){0};
    list_init(&in->waiting);
}

void intake_close(struct doc *doc)
{
    LIST_FOREACH (it, next, &doc->intake.waiting) {
        list_remove(it);
        free(LIST_ENTRY(it, struct intake_item, node));
    }
    doc->intake.len = 0;
}

/* ---- resync ------------------------------------------------------------*/

#define RESYNC_FIRST_MS 2000
#define RESYNC_MS 35000 /* iroh and Firn keep messages of gossip for 30 s */

void resync_entry(struct doc *doc, const struct doc_entry *e)
{
    struct resync *s = &doc->resync;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    if (e->size > 0 && e->key.len > 0)
        return;
    s->until_ms = now + RESYNC_MS;
    if (s->next_ms != 0)
        return;
    backoff_init(&s->backoff, RESYNC_FIRST_MS, RESYNC_MS);
    s->next_ms = now + backoff_fail(&s->backoff, 0);
    docs_wake(doc->docs);
}

bool resync_look(struct doc *doc)
{
    struct resync *s = &doc->resync;
    struct node_id at[GOSSIP_MAX_NEIGHBORS];
    size_t len;
    uint64_t now = loop_now_ms(doc->docs->cfg.loop);

    if (s->next_ms == 0 || now < s->next_ms)
        return s->next_ms != 0;
    len = list_strangers(doc, at);
    for (size_t i = 0; i < len; i++)
        partners_sync(doc, &at[i]);
    if (now >= s->until_ms) {
        *s = (struct resync){0};
        return false;
    }
    s->next_ms = now + backoff_fail(&s->backoff, 0);
    return true;
}

/* The part of a member that may leave: finding the content of which it has the last copy, and handing
 * that content to successors. Only the member itself knows its files.
 *
 * A round begins with an audit of the files, whose copies server/fleet/files makes.
 * It then reads the inventory page by page. For each page, it asks the other members in the order of
 * their ranks what they keep. If the node is draining, it then offers the rest to them in the same
 * order. Both steps are repeated for tags that need another name.
 * Rounds are repeated during a drain, and keep no state, so a drain survives any restart. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/text.h"
#include "documents/documents.h"
#include "images/drain.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/holds/holds_int.h"
#include "server/fleet/hosts/hosts.h"
#include "server/node/node.h"
#include "server/node/site.h"

#define WAIT_MS 5000 /* of a request for a round; less than DRAIN_EXCHANGE_MS */
#define TOLD_MS 60000 /* see note_drain() */
#define BUSY_PAUSE_MS 500
#define IDLE_PAUSE_MS 10000
/* A member that has not learned of the drain after this time is passed over. Its disk may be full. */
#define ANNOUNCEMENT_MS 10000
/* If content is copied or lost in any case, the search for further holders ends after so many members. */
#define ASKED_MAX 16
#define RENAMES_MAX 2 /* see rename_tag() */

/* A request for the losses. */
struct asker {
    struct list node;
    struct exchange *exchange;
    uint64_t deadline_ms;
    bool is_covered; /* the running round began after the request */
};

struct handover_item {
    struct store_reason reason;
    struct loss loss;
    bool is_open;  /* the next member is asked about it */
    bool is_asked; /* it is part of the running request */
    bool is_safe;
    bool is_fixed;     /* no member can take it, so its state stays */
    bool has_conflict; /* a member uses the tag for other content */
};

struct handover_round {
    struct holds *holds;
    bool is_draining;
    struct inventory_mark mark;
    uint64_t started_ms;
    struct member_rank *members; /* those that have not failed in this round */
    size_t members_len;
    struct copy_audit audit;
    struct store_inventory inventory;
    struct loss_list losses;

    struct handover_item *page;
    size_t page_len, page_cap;
    enum drain_request phase;
    unsigned renames; /* of the tags that are still open */
    size_t member;    /* who is being asked */
    size_t next; /* the first candidate that this member was not asked about */
};

static void start_round(struct holds *h);

static uint64_t now_ms(const struct holds *h)
{
    return loop_now_ms(h->cfg.node->loop);
}

static bool is_told(const struct holds *h)
{
    return now_ms(h) < h->told_until_ms;
}

/* A node with a full or failing disk cannot store the entry of its drain, so it believes the asking
 * member for a while. The successors still consult their own catalogues. */
static void note_drain(struct holds *h, const struct node_id *peer,
                       struct slice request)
{
    const struct node_id *self = &h->cfg.node->key.id;

    if (request.len < 2 || node_id_equal(peer, self))
        return;
    h->told_until_ms =
        request.ptr[1] == 1 && !survey_is_draining(h->cfg.survey, self)
            ? now_ms(h) + TOLD_MS
            : 0;
}

bool handover_is_draining(const struct holds *h)
{
    const struct node *n = h->cfg.node;

    return (is_told(h) || survey_is_draining(h->cfg.survey, &n->key.id)) &&
           !node_is_consumer(n, &n->key.id);
}

static struct inventory_mark read_mark(const struct holds *h)
{
    struct store_stats s;

    store_get_stats(h->cfg.node->store, &s);
    return (struct inventory_mark){
        s.blobs_complete + s.blobs_partial - s.cached,
        s.bytes_complete + s.bytes_partial - s.bytes_cached,
        s.tags,
        file_copies_count_gains(h->cfg.file_copies),
        h->doc_writes,
        handover_is_draining(h)};
}

static bool is_latest_current(const struct holds *h)
{
    struct inventory_mark now = read_mark(h);

    return h->has_latest && memcmp(&now, &h->latest_mark, sizeof now) == 0;
}

/* ---- answers --------------------------------------------------------------*/

/* Without `losses`, the response says that the inventory is unfinished. */
static void reply(struct exchange *x, const struct loss_list *losses)
{
    struct buf b;

    buf_init(&b, DRAIN_MESSAGE_MAX);
    exchange_reply(x, losses != NULL ? drain_write_losses(&b, losses) : ERR_OK,
                   &b);
}

static void answer(struct asker *a, const struct loss_list *losses)
{
    list_remove(&a->node);
    reply(a->exchange, losses);
    free(a);
}

/* An empty list invites a removal, so it must come from a round that began after the request. A slow
 * round would outlast each request. Its result therefore counts for a while, unless the inventory has
 * changed. */
void handover_serve(struct holds *h, struct exchange *x,
                    const struct node_id *peer, struct slice request)
{
    struct asker *a;

    note_drain(h, peer, request);
    if ((now_ms(h) < h->reusable_until_ms && is_latest_current(h)) ||
        (h->has_latest && h->latest.copying > 0 && h->latest_mark.is_draining &&
         handover_is_draining(h))) {
        reply(x, &h->latest);
        return;
    }
    a = h->is_stopping ? NULL : malloc(sizeof *a);
    if (a == NULL) {
        reply(x, NULL);
        return;
    }
    *a = (struct asker){.exchange = x, .deadline_ms = now_ms(h) + WAIT_MS};
    list_push_back(&h->askers, &a->node);
    start_round(h);
}

static void end_round(struct handover_round *r, enum err e)
{
    struct holds *h = r->holds;
    uint64_t took_ms = now_ms(h) - r->started_ms;
    bool is_slow = took_ms >= WAIT_MS / 2;

    /* Invariant 1: `is_covered` refers to this round. */
    assert(h->round == r);
    h->round = NULL;
    loss_list_clear(&h->latest);
    h->latest = r->losses;
    h->latest_mark = r->mark;
    h->has_latest = e == ERR_OK;
    h->reusable_until_ms = is_slow ? now_ms(h) + WAIT_MS + took_ms : 0;
    h->next_round_ms = now_ms(h) + (h->latest.copying > 0 || e != ERR_OK
                                        ? BUSY_PAUSE_MS
                                        : IDLE_PAUSE_MS + 4 * took_ms);
    store_inventory_clear(&r->inventory);
    free(r->members);
    free(r->page);
    free(r);
    LIST_FOREACH (it, tmp, &h->askers) {
        struct asker *a = LIST_ENTRY(it, struct asker, node);

        if (a->is_covered || (is_slow && is_latest_current(h)))
            answer(a, e == ERR_OK ? &h->latest : NULL);
    }
    if (!list_is_empty(&h->askers))
        start_round(h);
}

/* ---- what depends on this node --------------------------------------------*/

static const struct doc *find_document(const struct node *n,
                                       const struct node_id *id)
{
    char hex[NODE_ID_HEX_SIZE];

    node_id_hex(id, hex);
    return docs_find(n->docs, hex);
}

/* The document `shared` of this cluster, or of a former one. */
static bool is_shared_as(const struct node *n, const struct doc *doc,
                         const char *shared)
{
    struct doc_info info;

    doc_get_info(doc, &info);
    return doc == docs_shared(n->docs, shared) ||
           (doc_is_of_former_cluster(doc) &&
            strncmp(info.name, shared, strlen(shared)) == 0);
}

/* The entries of these documents are reports, or travel with their values. */
static bool is_system_document(const struct node *n, const struct node_id *id)
{
    const struct doc *doc = find_document(n, id);

    return doc == NULL || is_shared_as(n, doc, NODE_DOC_STATE) ||
           is_shared_as(n, doc, NODE_DOC_IMAGES);
}

void handover_note_entry(const struct doc_event *e, void *arg)
{
    struct holds *h = arg;
    bool is_watched = h->round != NULL || now_ms(h) < h->reusable_until_ms;

    if (is_watched && e->news == DOC_INSERT_LOCAL &&
        !is_system_document(h->cfg.node, e->doc))
        h->doc_writes++;
}

/* No member syncs the documents of a former cluster. A founder has copied their entries to the present
 * ones. */
static void redirect_former_value(const struct node *n, struct handover_item *c)
{
    const struct doc *doc = find_document(n, &c->reason.doc);
    const struct doc *present = docs_shared(
        n->docs, is_shared_as(n, doc, NODE_DOC_CONFIG) ? NODE_DOC_CONFIG
                                                       : NODE_DOC_METADATA);

    if (!doc_is_of_former_cluster(doc) || present == NULL)
        return;
    c->reason.doc = *doc_get_id(present);
    c->is_fixed = true;
    c->loss.state = LOSS_NOT_SHARED;
}

/* Does the cluster need this node for the hold, unless another member has the same hold? */
static bool is_needed(const struct holds *h, const struct store_reason *r,
                      enum hold_kind kind, struct hold_subject *s)
{
    const struct node *n = h->cfg.node;
    struct drain_copies copies;

    if (hold_kinds[kind].drain == DRAIN_NEVER)
        return false;
    if (kind == HOLD_DOCUMENT)
        return !is_system_document(n, &r->doc);
    if (kind == HOLD_BASE)
        return drain_find_reader(h->cfg.survey, &r->hash, &n->key.id, s->name,
                                 s->version);
    if (kind == HOLD_CONFIGURATION || r->kind == REASON_NAME ||
        kind == HOLD_TAG)
        return kind != HOLD_CONFIGURATION;
    copies = drain_find_copies(h->cfg.survey, &r->hash, &n->key.id,
                               kind == HOLD_IMAGE ? s->name : NULL, s->version);
    if (kind == HOLD_IMAGE)
        return copies.is_listed && !copies.is_elsewhere;
    /* A pin or a download of an image needs no successor while the image has replicas. */
    return !copies.is_elsewhere && !copies.is_here;
}

static enum err add_candidate(struct handover_round *r,
                              const struct store_reason *reason)
{
    struct hold_subject subject;
    enum hold_kind kind = hold_kind_of(reason, &subject);
    bool is_handed = hold_kinds[kind].drain == DRAIN_BY_HANDOVER;
    struct handover_item *c;

    if (!is_needed(r->holds, reason, kind, &subject))
        return ERR_OK;
    if (ARRAY_GROW(r->page, r->page_len, r->page_cap) != ERR_OK)
        return ERR_NOMEM;
    c = &r->page[r->page_len++];
    *c = (struct handover_item){
        .reason = *reason,
        .loss = {.kind = kind, .bytes = reason->bytes, .count = 1},
        .is_open = is_handed,
        .is_fixed = reason->is_damaged};
    c->loss.state = reason->is_damaged ? LOSS_DAMAGED
                    : is_handed        ? LOSS_NO_NODE
                                       : LOSS_COPYING;
    hold_format_name(reason, &subject, c->loss.name);
    /* A catalogue that lacks the drain also lacks the new replicas, so the members are asked. */
    if (kind == HOLD_IMAGE && is_told(r->holds))
        c->is_open = c->is_fixed = true;
    /* Each node sets these tags by itself, so an earlier one is as good. */
    if (kind == HOLD_IMAGE || kind == HOLD_BASE)
        c->reason.set_ms = 0;
    if (kind == HOLD_DOCUMENT)
        redirect_former_value(r->holds->cfg.node, c);
    r->losses.is_provisional |= is_handed && !r->is_draining;
    return ERR_OK;
}

/* ---- asking the other members ---------------------------------------------*/

static void ask_next(struct handover_round *r);

/* The state of a loss is that of the most hopeful answer. */
static void note_answer(struct handover_round *r, struct handover_item *c,
                        enum drain_answer answer, uint64_t copied)
{
    static const enum loss_state states[ANSWER_COUNT] = {
        [ANSWER_NO_SPACE] = LOSS_NO_SPACE,
        [ANSWER_FAILED] = LOSS_FAILED,
        [ANSWER_CONFLICT] = LOSS_CONFLICT,
        [ANSWER_NO_DOCUMENT] = LOSS_NOT_SHARED};

    c->is_safe = answer == ANSWER_HELD ||
                 (answer == ANSWER_COPY && (!r->is_draining || c->is_fixed));
    if (answer == ANSWER_NO_DRAIN || (answer == ANSWER_COPY && !c->is_safe))
        answer = now_ms(r->holds) < r->holds->undrained_ms + ANNOUNCEMENT_MS
                     ? ANSWER_FETCHING
                     : ANSWER_FAILED;
    c->is_open = !c->is_safe && answer != ANSWER_FETCHING;
    c->has_conflict |= answer == ANSWER_CONFLICT;
    if (r->renames > 0 && r->phase == DRAIN_TAKE && answer == ANSWER_FETCHING)
        log_info(LOG_STORE,
                 "other members use the tag %s; handing it over as %s",
                 c->loss.name, c->reason.name);
    r->losses.copied_bytes = loss_sum(r->losses.copied_bytes, copied);
    /* In a drain, DRAIN_TAKE decides about the missing content. */
    if (c->is_fixed || (answer == ANSWER_MISSING && r->is_draining))
        return;
    if (c->loss.state == LOSS_NO_NODE || states[answer] < c->loss.state)
        c->loss.state = states[answer];
}

static void skip_member(struct handover_round *r)
{
    r->members_len--;
    memmove(&r->members[r->member], &r->members[r->member + 1],
            (r->members_len - r->member) * sizeof *r->members);
    r->next = 0;
}

static void on_answers(enum err e, const struct node_id *peer,
                       struct slice response, void *arg)
{
    struct handover_round *r = arg;
    enum drain_answer answer;
    uint64_t copied;
    struct cursor at;

    cursor_init(&at, response.ptr, response.len);
    for (size_t i = 0; i < r->page_len; i++) {
        struct handover_item *c = &r->page[i];

        if (c->is_asked && e == ERR_OK) {
            if (drain_read_answer(&at, &answer, &copied))
                note_answer(r, c, answer, copied);
            else
                e = ERR_PROTO;
        }
        c->is_asked = false;
    }
    if (e != ERR_OK)
        skip_member(r);
    ask_next(r);
}

/* Returns ERR_NOT_FOUND if the member has been asked about all open candidates. */
static enum err write_request(struct handover_round *r, struct buf *b)
{
    enum err e = drain_write_head(b, r->phase, clock_wall_ms());
    size_t len = 0;

    for (; e == ERR_OK && r->next < r->page_len && len < DRAIN_REASONS_MAX;
         r->next++) {
        struct handover_item *c = &r->page[r->next];

        c->is_asked = c->is_open && !(r->phase == DRAIN_TAKE && c->is_fixed);
        /* Invariant 4. */
        assert(!c->is_asked || r->phase != DRAIN_TAKE ||
               (r->is_draining &&
                hold_kinds[c->loss.kind].drain == DRAIN_BY_HANDOVER));
        if (c->is_asked)
            e = drain_write_reason(b, &c->reason);
        len += c->is_asked;
    }
    return e == ERR_OK && len == 0 ? ERR_NOT_FOUND : e;
}

static void read_page(struct handover_round *r);

/* A file with several names and tags is one loss. */
static void end_page(struct handover_round *r)
{
    const struct handover_item *previous = NULL;
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < r->page_len; i++) {
        const struct handover_item *c = &r->page[i];

        if (c->is_safe || (previous != NULL && c->loss.kind <= HOLD_TAG &&
                           previous->loss.state == c->loss.state &&
                           (c->reason.kind == REASON_KEPT ||
                            strcmp(previous->loss.name, c->loss.name) == 0) &&
                           hash_equal(&previous->reason.hash, &c->reason.hash)))
            continue;
        previous = c;
        e = loss_list_add(&r->losses, &c->loss);
    }
    if (e != ERR_OK || r->inventory.is_complete)
        end_round(r, e);
    else
        read_page(r);
}

/* TAG becomes TAG.from-NODE, and then TAG.from-NODE.HASH, because an earlier member may have had this
 * node's name. Each round derives the same names, and so finds what it has handed over. */
static void rename_tag(const struct handover_round *r, struct handover_item *c)
{
    const struct node *n = r->holds->cfg.node;
    const struct cluster_member *self = node_find_member(n, &n->key.id);
    /* Unlike the current name, the name at admission cannot change between two rounds. */
    const char *node = self != NULL ? self->name : "";
    char id[NODE_ID_SHORT_SIZE], hash[HASH_SHORT_SIZE];
    char suffix[sizeof ".from-." + NODE_NAME_MAX + HASH_SHORT_SIZE];
    char *name = c->reason.name;

    _Static_assert(sizeof suffix < sizeof c->reason.name,
                   "a part of the tag remains");
    assert(c->loss.kind == HOLD_TAG && c->has_conflict); /* invariant 4 */
    node_id_short(&n->key.id, id);
    hash_format_short(&c->reason.hash, hash);
    snprintf(suffix, sizeof suffix, ".from-%s%s%s", *node != '\0' ? node : id,
             r->renames > 1 ? "." : "", r->renames > 1 ? hash : "");
    utf8_copy_text(name, sizeof c->reason.name - strlen(suffix), c->loss.name,
                   strlen(c->loss.name));
    memcpy(name + strlen(name), suffix, strlen(suffix) + 1);
}

/* Leave only the users' tags open that a conflict has held back, and rename them. Returns false if
 * there is none. */
static bool reopen_conflicts(struct handover_round *r)
{
    bool has_open = false;

    if (r->renames++ == RENAMES_MAX)
        return false;
    for (size_t i = 0; i < r->page_len; i++) {
        struct handover_item *c = &r->page[i];

        c->is_open &= c->has_conflict && c->loss.kind == HOLD_TAG;
        if (!c->is_open)
            continue;
        rename_tag(r, c);
        c->has_conflict = false;
        if (!c->is_fixed)
            c->loss.state = LOSS_NO_NODE;
        has_open = true;
    }
    return has_open;
}

static bool has_asked_enough(const struct handover_round *r)
{
    return r->member == r->members_len ||
           (r->phase == DRAIN_ASK_HELD && r->member == ASKED_MAX &&
            (r->is_draining || r->losses.len == LOSSES_MAX));
}

static void ask_next(struct handover_round *r)
{
    struct holds *h = r->holds;
    enum err e = ERR_NOT_FOUND;
    struct buf b;

    while (e == ERR_NOT_FOUND && !h->is_stopping) {
        if (has_asked_enough(r)) {
            if (r->phase == DRAIN_ASK_HELD && r->is_draining) {
                r->phase = DRAIN_TAKE;
            } else if (reopen_conflicts(r)) {
                r->phase = DRAIN_ASK_HELD;
            } else {
                end_page(r);
                return;
            }
            r->member = 0;
            continue;
        }
        buf_init(&b, DRAIN_MESSAGE_MAX);
        e = write_request(r, &b);
        if (e == ERR_OK)
            e = exchange_start(h->exchanges, &r->members[r->member].id, &b,
                               on_answers, r);
        buf_clear(&b);
        if (e == ERR_NOT_FOUND) {
            r->member++;
            r->next = 0;
        } else if (e != ERR_OK && e != ERR_NOMEM) {
            skip_member(r);
            e = ERR_NOT_FOUND;
        }
    }
    if (e != ERR_OK)
        end_round(r, e == ERR_NOT_FOUND ? ERR_CLOSED : e);
}

static void on_page(enum err e, const struct store_reason *at, size_t len,
                    void *arg)
{
    struct handover_round *r = arg;

    if (r->holds->is_stopping)
        e = ERR_CLOSED;
    r->page_len = r->member = r->next = 0;
    r->renames = 0;
    r->phase = DRAIN_ASK_HELD;
    for (size_t i = 0; e == ERR_OK && i < len; i++)
        e = add_candidate(r, &at[i]);
    if (e == ERR_OK)
        ask_next(r);
    else
        end_round(r, e);
}

static void read_page(struct handover_round *r)
{
    store_read_inventory(r->holds->cfg.node->store, &r->inventory, on_page, r);
}

/* ---- files ------------------------------------------------------------------*/

/* If memory runs out, the loss is still counted. */
static void add_file(struct copy_audit *a, const struct file_state *s,
                     enum copy_risk risk)
{
    static const enum loss_state states[] = {
        [RISK_COPYING] = LOSS_COPYING, [RISK_NO_SOURCE] = LOSS_NO_SOURCE,
        [RISK_DAMAGED] = LOSS_DAMAGED, [RISK_NO_SPACE] = LOSS_NO_SPACE,
        [RISK_FAILED] = LOSS_FAILED,   [RISK_OFFLINE] = LOSS_OFFLINE,
        [RISK_NO_NODE] = LOSS_NO_NODE};
    struct handover_round *r = LIST_ENTRY(a, struct handover_round, audit);
    struct loss loss = {.kind = s->entry.kind == FILE_FOLDER ? HOLD_FOLDER
                                                             : HOLD_FILE,
                        .state = states[risk],
                        .bytes = s->has_content ? s->allocated : s->entry.size,
                        .count = 1};

    utf8_copy_text(loss.name, sizeof loss.name, s->entry.name,
                   strlen(s->entry.name));
    (void)!loss_list_add(&r->losses, &loss);
}

static void on_files_audited(struct copy_audit *a, enum err e)
{
    struct handover_round *r = LIST_ENTRY(a, struct handover_round, audit);

    r->losses.is_provisional |=
        !r->is_draining &&
        store_files_totals(r->holds->cfg.node->store).rows > 0;
    if (e == ERR_OK)
        read_page(r);
    else
        end_round(r, e);
}

/* ---- rounds -----------------------------------------------------------------*/

/* Members that are drained together must not rely on each other. This site's members come first. */
static enum err list_members(struct handover_round *r)
{
    struct survey *s = r->holds->cfg.survey;
    struct node *n = r->holds->cfg.node;
    size_t len = 0, near = 0;
    enum err e = exchange_rank_members(n, &n->key.id, &r->members, &len);

    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        struct member_rank rank = r->members[i];
        struct survey_member m = {0};
        size_t at = r->members_len;

        if (!s->cluster.get_member(&rank.id, &m, s->cluster.arg) ||
            m.is_ephemeral || survey_is_draining(s, &rank.id) ||
            hosts_get(r->holds->cfg.hosts, &rank.id).storage ==
                HOST_STORAGE_STALLED)
            continue;
        if (node_site_of(&rank.id, n) == PEER_SITE_SAME)
            at = near++;
        memmove(&r->members[at + 1], &r->members[at],
                (r->members_len++ - at) * sizeof rank);
        r->members[at] = rank;
    }
    return e;
}

/* If memory runs out, the requests wait for the next tick. */
static void start_round(struct holds *h)
{
    struct handover_round *r =
        h->round != NULL || h->is_stopping ? NULL : calloc(1, sizeof *r);

    if (r == NULL)
        return;
    r->holds = h;
    r->is_draining = handover_is_draining(h);
    r->mark = read_mark(h);
    r->started_ms = now_ms(h);
    if (list_members(r) != ERR_OK) {
        free(r);
        return;
    }
    h->round = r;
    LIST_FOREACH (it, tmp, &h->askers)
        LIST_ENTRY(it, struct asker, node)->is_covered = true;
    r->audit = (struct copy_audit){.is_draining = r->is_draining,
                                   .found = add_file,
                                   .done = on_files_audited};
    file_copies_assume_drain(h->cfg.file_copies, r->is_draining);
    file_copies_audit(h->cfg.file_copies, &r->audit);
}

void handover_tick(struct holds *h)
{
    LIST_FOREACH (it, tmp, &h->askers) {
        struct asker *a = LIST_ENTRY(it, struct asker, node);

        if (h->is_stopping || now_ms(h) >= a->deadline_ms)
            answer(a, NULL);
    }
    if (h->is_stopping)
        return;
    if (survey_is_draining(h->cfg.survey, &h->cfg.node->key.id))
        h->told_until_ms = 0;
    file_copies_assume_drain(h->cfg.file_copies, handover_is_draining(h));
    if (!handover_is_draining(h) || h->undrained_ms == 0)
        h->undrained_ms = now_ms(h);
    if (!h->latest_mark.is_draining || !handover_is_draining(h))
        h->next_round_ms = 0;
    if (!list_is_empty(&h->askers) ||
        (handover_is_draining(h) && now_ms(h) >= h->next_round_ms))
        start_round(h);
}

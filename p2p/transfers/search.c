/* The search for the sources of a transfer, while it runs.
 *
 * The members are asked which of them have the blob, and for a bare hash also other peers: at the start, or
 * SEARCH_LATER_MS later when sources were given (a small blob is there by
 * then), and then every SEARCH_EVERY_MS. Announcements are heard as well. A
 * source is used as soon as it is known, so a peer that does not answer delays
 * only the failure of a transfer without sources, by SEARCH_TIMEOUT_MS a round.
 *
 * Members without a link are expensive to ask. A transfer with given sources asks them only if it
 * is still running after FAR_LATER_MS, and later rounds accept a cached result. Holders that the
 * catalogue records count as given, because a whole fleet may be searching at the same time.
 *
 * A fetch in a swarm gets its sources from the holder, so the search pauses.
 *
 * A peer with a bad reputation becomes a reserve (scheduler.h). Sources that
 * the request names are used whatever their reputation. */
#include <stdlib.h>

#include "base/loop.h"
#include "blobs/blobs_limits.h"
#include "transfers/base_copy.h"
#include "transfers/blob_fetch.h"
#include "transfers/transfer_int.h"

#define HEARD_MAX 8 /* announcements at once; the next round finds others */
#define FAR_LATER_MS 1000
#define RECORDED_WAIT_MS                                                       \
    3000 /* for recorded holders, which a fleet keeps busy */

/* A peer that does not have the blob, or did not answer. */
struct answerer {
    struct node_addr node;
    enum peer_has what;
};

/* Outlives the search: its end is reported in any case. */
struct search_inquiry {
    struct search *search; /* NULL: freed */
};

struct search {
    struct transfer *transfer;
    struct search_inquiry *inquiry; /* under way */
    struct timer *timer;
    struct answerer *no[TRANSFER_MAX_SOURCES]; /* of the last round */
    size_t no_len;
    struct node_id heard[HEARD_MAX]; /* announced, and not yet added */
    size_t heard_len;
    struct defer wake;
    uint64_t asked_ms;       /* start of the last round, on the loop's clock */
    enum search_reach reach; /* of the last round */
    uint64_t recorded_ms; /* when recorded holders were first added; 0: never */
    bool has_holder;      /* a peer has reported the complete blob */
    bool has_unasked, has_denial; /* in the last round, even if `no` is full */
    bool is_repeated;             /* the first round; see was_cut_short() */
    bool is_done;                 /* the first round */
};

/* ---- sources that are found ---------------------------------------------*/

static enum err add_named(struct transfer *t, const struct node_addr *node)
{
    return sources_add_named(&t->sources, &t->transfers->peers, node);
}

/* The invited complete holders that have not failed. */
static size_t count_holders(const struct transfer *t)
{
    size_t n = 0;

    for (size_t i = 0; i < t->sources.len; i++) {
        const struct source *s = t->sources.at[i];

        n += s->is_complete && s->info.state != SOURCE_FAILED;
    }
    return n;
}

/* The list keeps room for the gateways of the site (fetch_site.c), and for the referrals of a holder. */
static bool has_room_for(const struct transfer *t, const struct node_id *id,
                         enum peer_has what)
{
    if (what != PEER_HAS_ALL && t->sources.len >= SWARM_SOURCES &&
        count_holders(t) > 0)
        return false;
    return sources_count_outside(&t->sources) <
               TRANSFER_MAX_SOURCES - SITE_GATEWAYS ||
           transfers_site_of(t->transfers, id) != PEER_SITE_OTHER;
}

static bool is_in_swarm(const struct search *s)
{
    return transfers_is_in_swarm(s->transfer->transfers, &s->transfer->sources);
}

/* Without memory or place it is left out: the next round may add it. */
static void add_source(struct search *s, const struct node_addr *node,
                       enum peer_has what)
{
    bool is_sure = what != PEER_HAS_MAYBE;
    struct transfer *t = s->transfer;
    bool is_invited = what == PEER_HAS_ALL && count_holders(t) < SWARM_HOLDERS;
    const struct transfers_peers *p = &t->transfers->peers;
    size_t i = sources_find(&t->sources, &node->id);
    bool is_new = i == t->sources.len;

    if (is_new ? !is_invited && is_in_swarm(s) : !is_sure)
        return;
    if (is_new) {
        if (!has_room_for(t, &node->id, what) || add_named(t, node) != ERR_OK)
            return;
        t->sources.at[i]->site = transfers_site_of(t->transfers, &node->id);
        t->sources.at[i]->is_reserve =
            p->is_trusted != NULL && !p->is_trusted(&node->id, p->arg);
    }
    if (is_invited && !t->sources.at[i]->is_reserve)
        t->sources.at[i]->is_invited = t->sources.at[i]->is_complete = true;
    t->sources.at[i]->is_asked_only = false;
    t->sources.at[i]->has_part |= what == PEER_HAS_PART;
    /* The first query for the name went only to the peers that were linked then. */
    if (is_new && is_sure && t->sources.len == 1)
        transfer_find_name(t);
    if (t->base_copy != NULL)
        base_copy_source(t->base_copy);
    if (t->blob_fetch != NULL)
        blob_fetch_source(t->blob_fetch, i, is_new);
    else if (t->seq_fetch != NULL)
        seq_fetch_source(t->seq_fetch, i, is_new);
}

static void clear_answers(struct search *s)
{
    while (s->no_len > 0)
        free(s->no[--s->no_len]);
    s->has_unasked = s->has_denial = false;
}

static void note_answer(struct search *s, const struct node_addr *node,
                        enum peer_has what)
{
    struct answerer *a;

    s->has_unasked |= what == PEER_HAS_NOT_BEEN_ASKED;
    s->has_denial |= what == PEER_HAS_NONE;
    if (s->no_len == TRANSFER_MAX_SOURCES)
        return;
    a = malloc(sizeof *a);
    if (a == NULL)
        return;
    *a = (struct answerer){.node = *node, .what = what};
    s->no[s->no_len++] = a;
}

/* A peer that has a sequence may lack its children. */
static void on_found(const struct node_addr *node, enum peer_has what, void *to)
{
    struct search *s = ((struct search_inquiry *)to)->search;

    if (s == NULL)
        return;
    s->has_holder |= what == PEER_HAS_ALL;
    if (what == PEER_HAS_ALL || what == PEER_HAS_PART || what == PEER_HAS_MAYBE)
        add_source(s, node,
                   what == PEER_HAS_ALL && s->transfer->is_sequence
                       ? PEER_HAS_PART
                       : what);
    else
        note_answer(s, node, what);
}

/* A round that ends before its timeout without the answer of a connected peer
 * has missed that peer: its connection was made or replaced meanwhile. The round is also incomplete
 * if it found no holder and left members out. */
static bool was_cut_short(const struct search *s)
{
    uint64_t now_ms = loop_now_ms(s->transfer->transfers->cfg.loop);

    if (s->has_unasked && !s->has_holder)
        return true;
    for (size_t i = 0; i < s->no_len; i++)
        if (s->no[i]->what == PEER_HAS_NOT_ANSWERED)
            return now_ms - s->asked_ms + SEARCH_LATER_MS < SEARCH_TIMEOUT_MS;
    return false;
}

/* If the recorded holders deliver nothing, the other members must still be asked. */
static bool may_repeat(const struct search *s)
{
    return !s->is_repeated ||
           (s->reach == SEARCH_LINKS && s->transfer->sources.tally.wire == 0);
}

static void on_done(void *to)
{
    struct search_inquiry *q = to;
    struct search *s = q->search;

    free(q);
    if (s == NULL)
        return;
    s->inquiry = NULL;
    if (s->is_done)
        return;
    if (may_repeat(s) && was_cut_short(s)) {
        s->is_repeated = true;
        timer_start(s->timer, s->reach == SEARCH_LINKS && s->has_unasked
                                  ? FAR_LATER_MS
                                  : SEARCH_LATER_MS);
        return;
    }
    s->is_done = true;
    if (s->transfer->base_copy != NULL)
        base_copy_searched(s->transfer->base_copy);
    if (s->transfer->blob_fetch != NULL)
        blob_fetch_searched(s->transfer->blob_fetch);
    else if (s->transfer->seq_fetch != NULL)
        seq_fetch_searched(s->transfer->seq_fetch);
}

/* ---- asking peers -------------------------------------------------------*/

/* `s` is NULL if the holder is not a source yet. A light consumer cannot see a crowd. */
static bool may_be_busy(const struct transfer *t, const struct source *s)
{
    enum err e = s != NULL ? s->info.err : ERR_OK;

    if (sources_are_crowd(&t->sources))
        return e != ERR_NOT_FOUND || s->info.state != SOURCE_FAILED;
    return transfers_is_light(t->transfers) &&
           (e == ERR_OK || e == ERR_TIMEOUT || e == ERR_LIMIT);
}

/* Returns true if one of them may only be busy with a crowd. It is then tried again, and a search of all
 * members by each node of the crowd would make it slower still. */
static bool add_recorded_holders(struct search *s)
{
    const struct transfers_peers *p = &s->transfer->transfers->peers;
    const struct sources *all = &s->transfer->sources;
    struct node_id ids[SWARM_HOLDERS];
    size_t len = p->recorded_holders != NULL
                     ? p->recorded_holders(&s->transfer->hash, ids, p->arg)
                     : 0;
    bool has_busy = false;

    for (size_t i = 0; i < len; i++) {
        size_t at = sources_find(all, &ids[i]);
        bool has_failed =
            at < all->len && all->at[at]->info.state == SOURCE_FAILED;
        bool is_busy =
            may_be_busy(s->transfer, at < all->len ? all->at[at] : NULL);
        struct node_addr node;

        node_addr_init(&node, &ids[i]);
        if (at == all->len || (has_failed && is_busy))
            add_source(s, &node, PEER_HAS_ALL);
        has_busy |= is_busy;
    }
    if (len > 0 && s->recorded_ms == 0)
        s->recorded_ms = s->asked_ms;
    return has_busy;
}

/* A query to the members without a link would end at such a holder. */
static bool has_recorded_holder(const struct search *s)
{
    bool is_early = loop_now_ms(s->transfer->transfers->cfg.loop) <
                    s->recorded_ms + RECORDED_WAIT_MS;

    return s->recorded_ms != 0 && count_holders(s->transfer) > 0 &&
           (is_early || s->transfer->sources.tally.wire > 0);
}

static void on_timer(struct timer *timer, void *arg)
{
    struct search *s = arg;
    const struct transfers_peers *p = &s->transfer->transfers->peers;
    struct holders_inquiry to = {.found = on_found, .done = on_done};
    struct search_inquiry *q;

    timer_start(timer, SEARCH_EVERY_MS);
    if (s->inquiry != NULL || is_in_swarm(s))
        return;
    q = calloc(1, sizeof *q);
    if (q == NULL)
        return;
    clear_answers(s);
    s->asked_ms = loop_now_ms(s->transfer->transfers->cfg.loop);
    q->search = s;
    s->inquiry = q;
    if (s->is_done)
        s->reach = SEARCH_MEMBERS_CACHED;
    else if (s->is_repeated)
        s->reach = SEARCH_MEMBERS;
    if ((s->reach != SEARCH_LINKS && add_recorded_holders(s)) ||
        has_recorded_holder(s))
        s->reach = SEARCH_LINKS;
    to.to = q;
    to.reach = s->reach;
    to.is_bare_hash = s->transfer->is_bare_hash && s->reach != SEARCH_LINKS;
    p->holders(&s->transfer->hash, SEARCH_TIMEOUT_MS, &to, p->arg);
}

/* Deferred, since announcements come from within the peers module. */
static void on_wake(struct defer *d)
{
    struct search *s = LIST_ENTRY(d, struct search, wake);
    struct node_addr node;

    if (s->heard_len == 0)
        return;
    node_addr_init(&node, &s->heard[--s->heard_len]);
    if (s->heard_len > 0)
        loop_defer(s->transfer->transfers->cfg.loop, d);
    add_source(s, &node, PEER_HAS_PART);
}

void search_heard(struct search *s, const struct node_id *peer)
{
    if (s == NULL || s->heard_len == HEARD_MAX)
        return;
    s->heard[s->heard_len++] = *peer;
    loop_defer(s->transfer->transfers->cfg.loop, &s->wake);
}

/* ---- the search of a transfer -------------------------------------------*/

enum err transfer_search(struct transfer *t)
{
    struct search *s;
    enum err e;

    if (t->search != NULL || t->skips_search ||
        t->transfers->peers.holders == NULL)
        return ERR_OK;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return ERR_NOMEM;
    s->transfer = t;
    s->wake.fn = on_wake;
    s->reach = t->sources.len > 0 ? SEARCH_LINKS : SEARCH_MEMBERS;
    e = timer_new(t->transfers->cfg.loop, on_timer, s, &s->timer);
    if (e != ERR_OK) {
        search_free(s);
        return e;
    }
    timer_start(s->timer, t->sources.len > 0 ? SEARCH_LATER_MS : 0);
    t->search = s;
    return ERR_OK;
}

void search_free(struct search *s)
{
    if (s == NULL)
        return;
    if (s->inquiry != NULL)
        s->inquiry->search = NULL;
    loop_defer_cancel(&s->wake);
    timer_free(s->timer);
    clear_answers(s);
    free(s);
}

bool transfer_is_searching(const struct transfer *t)
{
    return t->search != NULL && !t->search->is_done;
}

/* ---- failure ------------------------------------------------------------*/

static const char *describe_answer(enum peer_has what)
{
    switch (what) {
    case PEER_HAS_NONE:
        return "reports that it does not have it";
    case PEER_HAS_NOT_BEEN_ASKED:
        return "was not asked";
    case PEER_HAS_NO_CONNECTION:
        return "is unreachable, and was not asked";
    default:
        return "did not respond to the query";
    }
}

/* The peers that were asked are listed among the sources with their answers, as
 * far as there is room. Without any answer the error is ERR_TIMEOUT. */
enum err transfer_explain_failure(struct transfer *t, enum err e,
                                  struct errmsg *em)
{
    const struct search *s = t->search;
    struct sources *all = &t->sources;

    if (e != ERR_NOT_FOUND || s == NULL)
        return e;
    if (all->len == 0 && !s->has_denial)
        e = ERR_TIMEOUT;
    for (size_t i = 0; i < s->no_len; i++) {
        const struct answerer *a = s->no[i];
        bool is_no = a->what == PEER_HAS_NONE;

        if (sources_find(all, &a->node.id) < all->len ||
            add_named(t, &a->node) != ERR_OK)
            continue;
        all->at[all->len - 1]->is_asked_only = true;
        source_fail(all->at[all->len - 1], is_no ? ERR_NOT_FOUND : ERR_TIMEOUT,
                    describe_answer(a->what));
    }
    if (all->len > 0)
        sources_describe_errors(all, e, em);
    else
        err_set(em, "no peer was given, and no known peer has the file");
    return e;
}

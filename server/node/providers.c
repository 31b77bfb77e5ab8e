#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "peers/peers_limits.h"
#include "peers/records.h"
#include "server/node/node.h"
#include "store/store.h"
#include "transfers/transfer.h"
#include "transfers/transfers.h"

/* Sources of a blob are reported in this order:
 *
 *   peers that answer that they have all of it, or a part: at once
 *   peers that announced it some time ago, and stock iroh, which cannot be asked:
 *   when all others have answered, or after PATIENCE_MS
 *
 * So no transfer tries an uncertain source while a certain one is about to answer,
 * and a peer that hangs delays it by PATIENCE_MS at most. */
#define NAME_TIMEOUT_MS 2000
#define PATIENCE_MS 300

/* ---- which peers have a blob --------------------------------------------*/

/* One question of a transfer, until it is answered. */
struct source_inquiry {
    struct node *node;
    struct hash hash;
    struct holders_inquiry to;
    struct timer *patience; /* NULL: out of memory, wait for all answers */
    bool has_guessed;       /* uncertain sources were reported */
};

static void found(const struct source_inquiry *q, const struct node_id *id,
                  enum peer_has what)
{
    const struct peer *p = peers_get(q->node->peers, id);
    struct node_addr node;

    /* Of two nodes with one id the connected one was asked. */
    if (p != NULL && peer_has_clones(p, clock_wall_ms())) {
        node_addr_init(&node, id);
        (void)!node_addr_add(&node, &p->remote);
    } else if (!peers_find(q->node->peers, id, &node)) {
        node_addr_init(&node, id);
    }
    q->to.found(&node, what, q->to.to);
}

static void find_state(const struct source_inquiry *q, const struct holder *at,
                       size_t len, enum node_have_state state,
                       enum peer_has what)
{
    for (size_t i = 0; i < len; i++)
        if (at[i].state == state)
            found(q, &at[i].peer, what);
}

static bool is_among(const struct holder *at, size_t len,
                     const struct node_id *id)
{
    for (size_t i = 0; i < len; i++)
        if (node_id_equal(&at[i].peer, id))
            return true;
    return false;
}

static size_t get_announced(const struct source_inquiry *q, struct holder *out)
{
    return holders_get(core_holders(peers_core(q->node->peers)), &q->hash, out,
                       HOLDERS_MAX_PEERS);
}

static bool is_usable(const struct source_inquiry *q, const struct node_id *id)
{
    const struct peer *p = peers_get(q->node->peers, id);

    return p != NULL && !p->is_banned;
}

/* An answer replaces the announcement of its peer. So these peers announced the
 * blob once and do not answer now. */
static void find_announced(const struct source_inquiry *q)
{
    struct holder at[HOLDERS_MAX_PEERS];
    size_t len = get_announced(q, at);

    for (size_t i = 0; i < len; i++)
        if (is_usable(q, &at[i].peer))
            found(q, &at[i].peer, PEER_HAS_MAYBE);
}

static void find_iroh(const struct source_inquiry *q)
{
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(q->node->peers, &it)) != NULL)
        if (p->state == PEER_CONNECTED && p->kind == PEER_IROH && !p->is_banned)
            found(q, &p->id, PEER_HAS_MAYBE);
}

static void guess(struct source_inquiry *q)
{
    if (q->has_guessed)
        return;
    q->has_guessed = true;
    find_announced(q);
    find_iroh(q);
}

static void find_silent(const struct source_inquiry *q,
                        const struct holder *answers, size_t len)
{
    struct holder announced[HOLDERS_MAX_PEERS];
    size_t announced_len = get_announced(q, announced);
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(q->node->peers, &it)) != NULL)
        if (p->state == PEER_CONNECTED && p->kind == PEER_FIRN &&
            !p->is_banned && !is_among(answers, len, &p->id) &&
            !is_among(announced, announced_len, &p->id))
            found(q, &p->id, PEER_HAS_NOT_ANSWERED);
}

static void on_patience(struct timer *t, void *arg)
{
    (void)t;
    guess(arg);
}

static void on_heard(const struct holder *at, size_t len, void *arg)
{
    struct source_inquiry *q = arg;

    find_state(q, at, len, NODE_HAVE_WHOLE, PEER_HAS_ALL);
    find_state(q, at, len, NODE_HAVE_PARTIAL, PEER_HAS_PART);
}

static void on_done(const struct holder *at, size_t len, void *arg)
{
    struct source_inquiry *q = arg;

    guess(q);
    find_silent(q, at, len);
    find_state(q, at, len, NODE_HAVE_NOT, PEER_HAS_NONE);
    q->to.done(q->to.to);
    timer_free(q->patience);
    free(q);
}

void node_sources_ask(const struct hash *h, uint64_t timeout_ms,
                      const struct holders_inquiry *to, void *arg)
{
    struct node *n = arg;
    struct source_inquiry *q = calloc(1, sizeof *q);
    struct peers_question question = {.hashes = h,
                                      .len = 1,
                                      .timeout_ms = timeout_ms,
                                      .heard = on_heard,
                                      .done = on_done,
                                      .arg = q};

    if (q == NULL) {
        to->done(to->to);
        return;
    }
    q->node = n;
    q->hash = *h;
    q->to = *to;
    if (timer_new(n->loop, on_patience, q, &q->patience) == ERR_OK)
        timer_start(q->patience, PATIENCE_MS);
    peers_ask_holders(n->peers, &question);
}

struct name_inquiry {
    struct hash hash;
    void (*tell)(const char *name, void *to);
    void *to;
};

static void on_matches(const struct peers_match *at, size_t len, void *arg)
{
    struct name_inquiry *q = arg;
    const char *name = NULL;

    for (size_t i = 0; i < len && name == NULL; i++)
        if (hash_equal(&at[i].hash, &q->hash) && at[i].name[0] != '\0')
            name = at[i].name;
    q->tell(name, q->to);
    free(q);
}

void node_sources_name(const struct hash *h,
                       void (*tell)(const char *name, void *to), void *to,
                       void *arg)
{
    const struct node *n = arg;
    struct name_inquiry *q = NULL;
    char text[HASH_TEXT_SIZE];

    /* A stored name resolves as if a user of this node had chosen it, so none is taken
     * from a non-member. */
    if (node_has_cluster(n))
        q = calloc(1, sizeof *q);
    if (q == NULL) {
        tell(NULL, to);
        return;
    }
    *q = (struct name_inquiry){.hash = *h, .tell = tell, .to = to};
    hash_format(h, text);
    peers_find_name(n->peers, text, NAME_TIMEOUT_MS, on_matches, q);
}

bool node_sources_is_trusted(const struct node_id *peer, void *arg)
{
    const struct node *n = arg;
    const struct peer *p = peers_get(n->peers, peer);

    return p == NULL || peer_is_trusted(p);
}

void node_sources_tell(const struct hash *h, uint64_t size, bool is_whole,
                       void *arg)
{
    struct node *n = arg;

    peers_have(n->peers, h, size,
               is_whole ? NODE_HAVE_WHOLE : NODE_HAVE_PARTIAL);
}

void node_sources_heard(const struct node_id *peer,
                        const struct node_have *haves, size_t len, void *arg)
{
    struct node *n = arg;

    for (size_t i = 0; i < len; i++)
        if (haves[i].state != NODE_HAVE_NOT)
            transfers_announced(n->transfers, peer, &haves[i].hash);
}

/* ---- damaged blobs are fetched again ------------------------------------*/

#define MAX 1024 /* more are fetched when these are repaired, or on request */
#define TICK_MS 1000
#define PAUSE_FIRST_MS 5000
#define PAUSE_MAX_MS 3600000

struct damaged {
    struct list node;
    struct node *owner; /* NULL: the node closes */
    struct hash hash;
    uint64_t transfer; /* the last one; 0: none yet */
    uint64_t next_ms;  /* no other transfer before; monotonic clock */
    uint64_t pause_ms;
    size_t peers;  /* connected at the last check */
    bool is_asked; /* the store is looking at it */
};

static void forget(struct damaged *d)
{
    if (d->owner != NULL) {
        list_remove(&d->node);
        d->owner->mend.len--;
    }
    free(d);
}

static void start_transfer(struct damaged *d)
{
    struct transfer_request rq = {.hash = d->hash};
    char name[HASH_SHORT_SIZE];
    enum err e =
        transfer_start(d->owner->transfers, &rq, NULL, NULL, &d->transfer);

    hash_format_short(&d->hash, name);
    if (e == ERR_OK)
        log_info(LOG_STORE, "blob %s: damaged, fetched again", name);
    else
        log_warn(LOG_STORE, "blob %s: damaged, cannot be fetched again: %s",
                 name, err_text(e));
    d->next_ms = clock_mono_ms() + d->pause_ms;
    d->pause_ms =
        d->pause_ms * 2 < PAUSE_MAX_MS ? d->pause_ms * 2 : PAUSE_MAX_MS;
}

/* It may have been repaired or deleted since. */
static void looked_up(enum err e, struct blob *b, void *arg)
{
    struct damaged *d = arg;
    bool is_due = e == ERR_OK && !blob_is_complete(b);

    blob_unref(b);
    d->is_asked = false;
    if (d->owner == NULL || !is_due)
        forget(d);
    else
        start_transfer(d);
}

/* Has its last transfer ended? After a cancelled one there is no other. */
static bool has_ended(struct damaged *d, bool *is_cancelled)
{
    struct transfer_info *info = calloc(1, sizeof *info);
    enum err e = info != NULL
                     ? transfer_get(d->owner->transfers, d->transfer, info)
                     : ERR_NOMEM;
    bool has_ended = e == ERR_NOT_FOUND ||
                     (e == ERR_OK && info->state >= TRANSFER_COMPLETED);

    *is_cancelled = e == ERR_OK && info->state == TRANSFER_CANCELLED;
    free(info);
    return has_ended;
}

static void look_at(struct damaged *d, size_t peers)
{
    uint64_t soon_ms = clock_mono_ms() + TICK_MS;
    bool is_cancelled = false;

    /* A peer that has just connected may have the blob. */
    if (peers > d->peers && d->next_ms > soon_ms)
        d->next_ms = soon_ms;
    d->peers = peers;
    if (d->is_asked || clock_mono_ms() < d->next_ms ||
        (d->transfer != 0 && !has_ended(d, &is_cancelled)))
        return;
    if (is_cancelled) {
        forget(d);
        return;
    }
    d->is_asked = true;
    store_get(d->owner->store, &d->hash, looked_up, d);
}

static void tick(struct timer *t, void *arg)
{
    struct node *n = arg;

    /* Without p2p a transfer would only wait. */
    if (n->transfers != NULL && n->quic != NULL) {
        struct core_stats s;

        core_get_stats(peers_core(n->peers), &s);
        LIST_FOREACH (node, tmp, &n->mend.blobs)
            look_at(LIST_ENTRY(node, struct damaged, node),
                    s.peers[PEER_CONNECTED]);
    }
    if (n->mend.len > 0)
        timer_start(t, TICK_MS);
}

static void on_lost(const struct hash *h, void *arg)
{
    struct node *n = arg;
    struct damaged *d;

    LIST_FOREACH (node, tmp, &n->mend.blobs) {
        if (hash_equal(&LIST_ENTRY(node, struct damaged, node)->hash, h))
            return;
    }
    d = n->mend.len < MAX ? calloc(1, sizeof *d) : NULL;
    if (d == NULL)
        return;
    d->owner = n;
    d->hash = *h;
    d->pause_ms = PAUSE_FIRST_MS;
    list_push_back(&n->mend.blobs, &d->node);
    n->mend.len++;
    timer_start(n->mend.timer, 0);
}

enum err node_mend_open(struct node *n)
{
    enum err e = timer_new(n->loop, tick, n, &n->mend.timer);

    list_init(&n->mend.blobs);
    if (e == ERR_OK)
        store_on_lost(n->store, on_lost, n);
    return e;
}

void node_mend_close(struct node *n)
{
    struct list *node;

    if (n->mend.timer == NULL)
        return;
    store_on_lost(n->store, NULL, NULL);
    timer_free(n->mend.timer);
    n->mend.timer = NULL;
    while ((node = list_pop_front(&n->mend.blobs)) != NULL) {
        struct damaged *d = LIST_ENTRY(node, struct damaged, node);

        d->owner = NULL;
        if (!d->is_asked)
            forget(d);
    }
}

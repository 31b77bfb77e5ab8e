#include <assert.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/map.h"
#include "blobs/blobs_limits.h"
#include "peers/peers_limits.h"
#include "peers/records.h"
#include "server/node/membership.h"
#include "server/node/node.h"
#include "store/store.h"
#include "transfers/transfers.h"

/* Finds the peers that can provide a blob. They are reported in this order:
 *
 *   1. At once: peers that respond that they have all or part of the blob. If no linked peer has
 *      it, these include the catalogue's holders and the other members (peers/lookup.h).
 *   2. After all responses, or after GUESS_AFTER_MS: peers that announced the blob
 *      earlier. For a bare hash that no peer has, also stock iroh nodes, which cannot be queried.
 *   3. At the end, if no peer has the complete blob: the catalogue's holders that have not
 *      responded. The transfer dials them, so an offline holder causes the same error whether
 *      or not this node has heard its announcement.
 *
 * A transfer therefore tries no uncertain source while a certain one is about
 * to respond, and a peer that hangs delays it by at most GUESS_AFTER_MS. */
#define NAME_TIMEOUT_MS 2000
#define GUESS_AFTER_MS 300

/* A pending query for the sources of a blob. */
struct source_inquiry {
    struct node *node;
    struct hash hash;
    struct holders_inquiry to;
    struct timer *guess_timer; /* NULL: no memory; wait for all responses */
    bool has_guessed;          /* uncertain sources were reported */
    bool has_holder;           /* a peer has reported the complete blob */
    struct map covered;        /* the ids that on_missing() has reported */
};

static void report_source(const struct source_inquiry *q,
                          const struct node_id *id, enum peer_has what)
{
    const struct peer *p = peers_get(q->node->peers, id);
    struct node_addr node;

    /* If two nodes share an id, use the address of the connected one, which was
     * queried. */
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
            report_source(q, &at[i].peer, what);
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

/* A response replaces its peer's announcement, so the remaining announcements
 * are those of peers that have not responded. */
static void find_announced(const struct source_inquiry *q)
{
    struct holder at[HOLDERS_MAX_PEERS];
    size_t len = get_announced(q, at);

    for (size_t i = 0; i < len; i++)
        if (is_usable(q, &at[i].peer))
            report_source(q, &at[i].peer, PEER_HAS_MAYBE);
}

static void find_iroh(const struct source_inquiry *q)
{
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(q->node->peers, &it)) != NULL)
        if (p->state == PEER_CONNECTED && p->kind == PEER_IROH && !p->is_banned)
            report_source(q, &p->id, PEER_HAS_MAYBE);
}

static void report_uncertain(struct source_inquiry *q)
{
    if (q->has_guessed)
        return;
    q->has_guessed = true;
    find_announced(q);
    if (q->to.is_bare_hash && !q->has_holder)
        find_iroh(q);
}

static void on_missing(const struct lookup_missing *at, size_t len, void *arg)
{
    static const enum peer_has what[] = {
        [LOOKUP_NOT_ASKED] = PEER_HAS_NOT_BEEN_ASKED,
        [LOOKUP_UNREACHABLE] = PEER_HAS_NO_CONNECTION,
        [LOOKUP_NO_RESPONSE] = PEER_HAS_NOT_ANSWERED};
    struct source_inquiry *q = arg;

    report_uncertain(q);
    for (size_t i = 0; i < len; i++) {
        report_source(q, &at[i].id, what[at[i].reason]);
        (void)!map_set(&q->covered, &at[i].id, q);
    }
}

/* Non-members whose link was made or replaced while the query was running. The lookup itself covers the members. */
static void find_newcomers(const struct source_inquiry *q,
                           const struct holder *answers, size_t len)
{
    const struct node *n = q->node;
    const struct peer *p;
    size_t it = 0;

    while ((p = peers_next(n->peers, &it)) != NULL)
        if (p->state == PEER_CONNECTED && p->kind == PEER_FIRN &&
            !is_among(answers, len, &p->id) &&
            map_get(&q->covered, &p->id) == NULL && !node_is_member(n, &p->id))
            report_source(q, &p->id, PEER_HAS_NOT_BEEN_ASKED);
}

static void find_silent_holders(const struct source_inquiry *q)
{
    const struct node_catalogue *catalogue = &q->node->catalogue;
    struct node_id ids[HOLDERS_MAX_PEERS];
    size_t ids_len;

    if (q->has_holder || q->to.reach == SEARCH_LINKS ||
        catalogue->list_holders == NULL)
        return;
    ids_len = catalogue->list_holders(&q->hash, ids, HOLDERS_MAX_PEERS,
                                      catalogue->arg);
    for (size_t i = 0; i < ids_len; i++)
        if (map_get(&q->covered, &ids[i]) != NULL)
            report_source(q, &ids[i], PEER_HAS_MAYBE);
}

static void on_guess_timer(struct timer *t, void *arg)
{
    (void)t;
    report_uncertain(arg);
}

static void on_responses(const struct holder *at, size_t len, void *arg)
{
    struct source_inquiry *q = arg;

    for (size_t i = 0; i < len; i++)
        q->has_holder |= at[i].state == NODE_HAVE_WHOLE;
    find_state(q, at, len, NODE_HAVE_WHOLE, PEER_HAS_ALL);
    find_state(q, at, len, NODE_HAVE_PARTIAL, PEER_HAS_PART);
}

static void on_done(const struct holder *at, size_t len, void *arg)
{
    struct source_inquiry *q = arg;

    report_uncertain(q);
    find_silent_holders(q);
    if (q->to.is_bare_hash && !q->has_holder)
        find_newcomers(q, at, len);
    find_state(q, at, len, NODE_HAVE_NOT, PEER_HAS_NONE);
    q->to.done(q->to.to);
    timer_free(q->guess_timer);
    map_clear(&q->covered);
    free(q);
}

/* A client that downloads an image passes only its hash, but the user has not given that hash. */
static bool is_in_catalogue(const struct node *n, const struct hash *h)
{
    struct node_id holder;

    return n->catalogue.list_holders != NULL &&
           n->catalogue.list_holders(h, &holder, 1, n->catalogue.arg) > 0;
}

void node_sources_ask(const struct hash *h, uint64_t timeout_ms,
                      const struct holders_inquiry *to, void *arg)
{
    static const enum lookup_reach reaches[] = {
        [SEARCH_LINKS] = LOOKUP_LINKS,
        [SEARCH_MEMBERS] = LOOKUP_MEMBERS,
        [SEARCH_MEMBERS_CACHED] = LOOKUP_MEMBERS_CACHED};
    struct node *n = arg;
    bool is_bare_hash = to->is_bare_hash && !is_in_catalogue(n, h);
    struct source_inquiry *q = calloc(1, sizeof *q);
    struct peers_question question = {
        .hashes = h,
        .len = 1,
        .timeout_ms = timeout_ms,
        .search = {.options = {.reach = reaches[to->reach],
                               .asks_non_members = is_bare_hash},
                   .missing = on_missing},
        .heard = on_responses,
        .done = on_done,
        .arg = q};

    if (q == NULL) {
        to->done(to->to);
        return;
    }
    q->node = n;
    q->hash = *h;
    q->to = *to;
    q->to.is_bare_hash = is_bare_hash;
    map_init(&q->covered, NODE_ID_LEN, SIZE_MAX);
    if (to->reach != SEARCH_LINKS && n->catalogue.find_holders != NULL)
        n->catalogue.find_holders(h, &question.search.options,
                                  n->catalogue.arg);
    if (timer_new(n->loop, on_guess_timer, q, &q->guess_timer) == ERR_OK)
        timer_start(q->guess_timer, GUESS_AFTER_MS);
    peers_ask_holders(n->peers, &question);
}

size_t node_sources_recorded(const struct hash *h, struct node_id *out,
                             void *arg)
{
    const struct node *n = arg;
    struct lookup_options found = {0};
    size_t len = 0;

    static_assert(LOOKUP_HINTS_MAX <= SWARM_HOLDERS, "the size of `out`");
    if (n->catalogue.find_holders != NULL)
        n->catalogue.find_holders(h, &found, n->catalogue.arg);
    for (size_t i = 0; i < found.hints_len; i++) {
        const struct peer *p = peers_get(n->peers, &found.hints[i]);

        /* With cluster.secret, a holder can refuse this node until a link has proved its membership.
         * A lookup makes that link. */
        if (p != NULL && !p->is_banned &&
            !peer_has_clones(p, clock_wall_ms()) &&
            !core_is_unproven(peers_core(n->peers), &p->id))
            out[len++] = p->id;
    }
    return len;
}

struct name_inquiry {
    struct hash hash;
    bool is_sequence;
    void (*tell)(const char *name, void *to);
    void *to;
};

static void on_matches(const struct peers_match *at, size_t len, void *arg)
{
    struct name_inquiry *q = arg;
    const char *name = NULL;

    for (size_t i = 0; i < len && name == NULL; i++)
        if (hash_equal(&at[i].hash, &q->hash) && at[i].name[0] != '\0' &&
            (q->is_sequence || !at[i].is_sequence))
            name = at[i].name;
    q->tell(name, q->to);
    free(q);
}

void node_sources_name(const struct hash *h, bool is_sequence,
                       void (*tell)(const char *name, void *to), void *to,
                       void *arg)
{
    const struct node *n = arg;
    struct name_inquiry *q = calloc(1, sizeof *q);
    char text[HASH_TEXT_SIZE];

    if (q == NULL) {
        tell(NULL, to);
        return;
    }
    *q = (struct name_inquiry){
        .hash = *h, .is_sequence = is_sequence, .tell = tell, .to = to};
    hash_format(h, text);
    peers_find_name(n->peers, text, NAME_TIMEOUT_MS, on_matches, q);
}

const char *node_sources_label(const struct node_id *peer, void *arg)
{
    return node_name_of(arg, peer);
}

bool node_sources_is_trusted(const struct node_id *peer, void *arg)
{
    const struct node *n = arg;
    const struct peer *p = peers_get(n->peers, peer);

    return p == NULL || peer_is_trusted(p);
}

bool node_sources_is_member(const struct node_id *peer, void *arg)
{
    return node_is_member(arg, peer);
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

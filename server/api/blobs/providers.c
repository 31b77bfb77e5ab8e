/* Which peers have a blob, and who has each of many. */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "peers/core.h"
#include "peers/peers.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/missing.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define PROVIDERS_TIMEOUT_MS 2000
#define PROVIDERS_TIMEOUT_MIN_S 0.1
#define PROVIDERS_TIMEOUT_MAX_S 30
/* Peers keep the time of a question; the limit of its job is the safety net. */
#define SLACK_MS 2000
#define HASHES_MAX 100 /* of one request */

/* In each job the parameters stand above the line, the results below it. */
struct blob_provider {
    struct node_id peer;
    bool is_whole;
    uint64_t size, held_bytes;
    uint64_t heard_wall_ms;
};

struct blob_providers_job {
    struct http_job job;
    struct hash hash;
    uint64_t timeout_ms;
    /* ---- */
    struct blob_provider *items; /* by id */
    size_t len;
    json_t *missing;
};

/* One of many blobs, and a peer that has all of it. */
struct blob_copy {
    size_t which; /* of the hashes */
    struct node_id peer;
};

struct holders_job {
    struct http_job job;
    struct hash hashes[HASHES_MAX];
    size_t hashes_len;
    uint64_t timeout_ms;
    /* ---- */
    struct blob_copy *copies; /* in order of `which` */
    size_t len;
    json_t *missing;
};

/* ---- on the loop: of one blob ----------------------------------------------*/

static bool has_provider(const struct blob_providers_job *p,
                         const struct node_id *id)
{
    for (size_t i = 0; i < p->len; i++)
        if (node_id_equal(&p->items[i].peer, id))
            return true;
    return false;
}

static void add_holders(struct blob_providers_job *p, const struct holder *at,
                        size_t len)
{
    uint64_t now_ms = loop_now_ms(p->job.node->loop);
    uint64_t wall_ms = clock_wall_ms();

    for (size_t i = 0; i < len; i++) {
        const struct holder *h = &at[i];
        uint64_t age = now_ms > h->heard_ms ? now_ms - h->heard_ms : 0;

        if (h->state == NODE_HAVE_NOT || has_provider(p, &h->peer))
            continue;
        p->items[p->len++] = (struct blob_provider){
            .peer = h->peer,
            .is_whole = h->state == NODE_HAVE_WHOLE,
            .size = h->size,
            .held_bytes = h->held,
            .heard_wall_ms = wall_ms - age,
        };
    }
}

static int by_id(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct node_id));
}

/* The answers, and the announcements of peers that gave none. */
static void providers_done(const struct holder *at, size_t len, void *arg)
{
    struct blob_providers_job *p = arg;
    struct holder announced[HOLDERS_MAX_PEERS];
    size_t more;

    if (job_finish_early(&p->job, ERR_OK))
        return;
    more = holders_get(core_holders(peers_core(p->job.node->peers)), &p->hash,
                       announced, HOLDERS_MAX_PEERS);
    p->items = calloc(len + more + 1, sizeof *p->items);
    if (p->items != NULL) {
        add_holders(p, at, len);
        add_holders(p, announced, more);
        qsort(p->items, p->len, sizeof *p->items, by_id);
    }
    job_finish(&p->job, p->items != NULL ? ERR_OK : ERR_NOMEM);
}

static void providers_missed(const struct lookup_missing *at, size_t len,
                             void *arg)
{
    struct blob_providers_job *p = arg;

    if (job_is_open(&p->job))
        p->missing = json_missing(p->job.daemon->hosts, at, len);
}

/* The hash of a stored blob may be private, or come from a ticket. */
static void providers_ask(enum err e, const struct store_item *items,
                          size_t len, bool more, void *arg)
{
    struct blob_providers_job *p = arg;
    struct peers_question question = {
        .hashes = &p->hash,
        .len = 1,
        .timeout_ms = p->timeout_ms,
        .search = {.options = {.reach = LOOKUP_ALL,
                               .asks_non_members = e == ERR_NOT_FOUND},
                   .missing = providers_missed},
        .done = providers_done,
        .arg = p};

    if (!job_is_open(&p->job) || p->job.node->quic == NULL)
        providers_done(NULL, 0, p);
    else
        peers_ask_holders(p->job.node->peers, &question);
}

static void providers_run(void *arg)
{
    struct blob_providers_job *p = arg;

    store_stat(p->job.node->store, &p->hash, providers_ask, p);
}

static void providers_release(void *arg)
{
    struct blob_providers_job *p = arg;

    free(p->items);
    json_decref(p->missing);
}

/* ---- on the loop: of many blobs --------------------------------------------*/

static int by_which(const void *a, const void *b)
{
    const struct blob_copy *x = a, *y = b;

    if (x->which != y->which)
        return x->which < y->which ? -1 : 1;
    return memcmp(&x->peer, &y->peer, sizeof x->peer);
}

static void holders_done(const struct holder *at, size_t len, void *arg)
{
    struct holders_job *h = arg;

    if (job_finish_early(&h->job, ERR_OK))
        return;
    h->copies = calloc(len + 1, sizeof *h->copies);
    for (size_t i = 0; h->copies != NULL && i < len; i++)
        if (at[i].state == NODE_HAVE_WHOLE)
            h->copies[h->len++] =
                (struct blob_copy){.which = at[i].which, .peer = at[i].peer};
    if (h->copies != NULL)
        qsort(h->copies, h->len, sizeof *h->copies, by_which);
    job_finish(&h->job, h->copies != NULL ? ERR_OK : ERR_NOMEM);
}

static void holders_missed(const struct lookup_missing *at, size_t len,
                           void *arg)
{
    struct holders_job *h = arg;

    if (job_is_open(&h->job))
        h->missing = json_missing(h->job.daemon->hosts, at, len);
}

static void holders_run(void *arg)
{
    struct holders_job *h = arg;
    struct peers_question question = {.hashes = h->hashes,
                                      .len = h->hashes_len,
                                      .timeout_ms = h->timeout_ms,
                                      .search.missing = holders_missed,
                                      .done = holders_done,
                                      .arg = h};

    if (h->job.node->quic == NULL)
        holders_done(NULL, 0, h);
    else
        peers_ask_holders(h->job.node->peers, &question);
}

static void holders_release(void *arg)
{
    struct holders_job *h = arg;

    free(h->copies);
    json_decref(h->missing);
}

/* ---- http ------------------------------------------------------------------*/

static json_t *provider(const struct blob_provider *p)
{
    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o}", "peer", json_node_id(&p->peer), "state",
        p->is_whole ? "complete" : "partial", "size",
        p->size > 0 || p->is_whole ? json_u64(p->size) : json_null(),
        "held_bytes", json_u64(p->held_bytes), "heard",
        json_time(p->heard_wall_ms));
}

static void reply_partial(struct call *c, json_t *items, json_t *missing,
                          const char *order)
{
    reply_items_object(
        c, json_put_missing(json_pack("{s:o}", "items", items), missing),
        order);
}

static void providers_answered(struct call *c)
{
    const struct blob_providers_job *p = c->job;

    reply_partial(c, json_list(p->items, p->len, provider), p->missing, "peer");
}

void handle_blob_providers(struct call *c)
{
    struct blob_providers_job *p;

    if (!check_p2p(c))
        return;
    p = call_job(c, sizeof *p, providers_run, providers_release);
    if (p == NULL)
        return;
    p->timeout_ms = PROVIDERS_TIMEOUT_MS;
    if (!read_hash(c, c->args[0], &p->hash) ||
        !read_seconds(c, "timeout", PROVIDERS_TIMEOUT_MIN_S,
                      PROVIDERS_TIMEOUT_MAX_S, &p->timeout_ms))
        return;
    p->job.timeout_ms = p->timeout_ms + SLACK_MS;
    call_run(c, SUBJECT_PEER, providers_answered);
}

static void holders_answered(struct call *c)
{
    const struct holders_job *h = c->job;
    json_t *items = json_array();
    size_t at = 0;

    for (size_t i = 0; i < h->hashes_len; i++) {
        json_t *peers = json_array();

        for (; at < h->len && h->copies[at].which == i; at++)
            peers = json_push(peers, json_node_id(&h->copies[at].peer));
        items = json_push(items,
                          json_pack("{s:o, s:o}", "hash",
                                    json_hash(&h->hashes[i]), "peers", peers));
    }
    reply_partial(c, items, h->missing, ITEMS_BY_POSITION);
}

/* "HASH,HASH,..." */
bool read_hashes_param(struct call *c, struct hash *out, size_t cap,
                       size_t *len_out)
{
    const char *at = uri_param(&c->uri, "hashes");

    *len_out = 0;
    while (at != NULL && *len_out < cap) {
        char text[HASH_TEXT_SIZE];
        size_t len = strcspn(at, ",");

        if (len >= sizeof text)
            break;
        memcpy(text, at, len);
        text[len] = '\0';
        if (hash_parse(text, &out[*len_out]) != ERR_OK)
            break;
        ++*len_out;
        at += len;
        if (*at == '\0')
            return true;
        at++;
    }
    return refuse_param(
        c, "hashes", "the value must be 1 to %zu hashes, separated by commas",
        cap);
}

void handle_providers(struct call *c)
{
    struct holders_job *h;

    if (!check_p2p(c))
        return;
    h = call_job(c, sizeof *h, holders_run, holders_release);
    if (h == NULL)
        return;
    h->timeout_ms = PROVIDERS_TIMEOUT_MS;
    if (!read_hashes_param(c, h->hashes, HASHES_MAX, &h->hashes_len) ||
        !read_seconds(c, "timeout", PROVIDERS_TIMEOUT_MIN_S,
                      PROVIDERS_TIMEOUT_MAX_S, &h->timeout_ms))
        return;
    h->job.needs_links = true; /* this query goes only to the links */
    h->job.timeout_ms = h->timeout_ms + SLACK_MS;
    call_run(c, SUBJECT_PEER, holders_answered);
}

/* GET /resolve: the blobs that a hash, a tag, a file name or a hash prefix refers to. */
#include <stdlib.h>
#include <string.h>

#include "blobs/blobs_limits.h"
#include "peers/peers.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/missing.h"
#include "server/api/images/images.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

#define SEARCH_MS 2000 /* for the members to respond */

struct resolve_job {
    struct http_job job;
    char what[STORE_NAME_MAX + 1];
    bool asks_peers;
    /* ---- */
    enum store_level level;
    struct store_match matches[STORE_MATCHES_MAX]; /* items are copies */
    size_t len;
    struct peers_match *found; /* on other nodes; NULL: not asked */
    size_t found_len;
    json_t *missing;
};

/* ---- on the loop --------------------------------------------------*/

static enum err keep_found(struct resolve_job *r, const struct peers_match *at,
                           size_t len)
{
    if (!job_is_open(&r->job) || len == 0)
        return ERR_OK;
    r->found = calloc(len, sizeof *r->found);
    if (r->found == NULL)
        return ERR_NOMEM;
    memcpy(r->found, at, len * sizeof *at);
    r->found_len = len;
    return ERR_OK;
}

/* A hash list that was fetched as a plain blob has no name or tag that records its format. */
static bool may_be_hash_list(const struct resolve_job *r)
{
    const struct store_item *item = &r->matches[0].item;

    return r->len == 1 && r->level == STORE_LEVEL_HASH &&
           r->matches[0].is_here && !item->is_sequence &&
           item->names_len == 0 && item->tags_len == 0 && item->size > 0 &&
           item->size <= SEQUENCE_MAX_BYTES &&
           item->size % sizeof item->hash.b == 0;
}

static void peers_answered(const struct peers_match *at, size_t len, void *arg)
{
    struct resolve_job *r = arg;

    if (may_be_hash_list(r)) {
        for (size_t i = 0; i < len; i++)
            r->matches[0].item.is_sequence |=
                at[i].is_sequence &&
                hash_equal(&at[i].hash, &r->matches[0].item.hash);
        len = 0;
    }
    job_finish(&r->job, keep_found(r, at, len));
}

static void peers_missed(const struct lookup_missing *at, size_t len, void *arg)
{
    struct resolve_job *r = arg;

    if (!job_is_open(&r->job))
        return;
    json_decref(r->missing);
    r->missing = json_missing(r->job.daemon->hosts, at, len);
}

static void ask_peers(struct resolve_job *r)
{
    struct peers_search search = {.options.reach = LOOKUP_MEMBERS,
                                  .missing = peers_missed};

    peers_search_name(r->job.node->peers, r->what, &search, SEARCH_MS,
                      peers_answered, r);
}

static bool can_ask_peers(const struct resolve_job *r)
{
    return r->asks_peers && job_is_open(&r->job) && r->job.node->quic != NULL;
}

/* Only members can say whether an absent blob is a collection. */
static bool is_absent_hash(const struct resolve_job *r)
{
    return r->len == 1 && r->level == STORE_LEVEL_HASH &&
           !r->matches[0].is_here;
}

static void resolved(enum err e, enum store_level level,
                     const struct store_match *matches, size_t len, void *arg)
{
    struct resolve_job *r = arg;

    if (!job_is_open(&r->job))
        len = 0;
    r->level = level;
    for (size_t i = 0; e == ERR_OK && i < len; i++) {
        if (image_hides_blob(&r->job, r->what, &matches[i].item.hash))
            continue;
        r->matches[r->len] = matches[i];
        e = blob_item_copy(&r->matches[r->len].item, &matches[i].item);
        r->len += e == ERR_OK;
    }
    if (e == ERR_OK && (is_absent_hash(r) || may_be_hash_list(r)) &&
        can_ask_peers(r))
        ask_peers(r);
    else
        job_finish(&r->job, e);
}

static void resolve_run(void *arg)
{
    struct resolve_job *r = arg;

    if (image_protects_word(&r->job, r->what))
        r->asks_peers = false;
    store_resolve(r->job.node->store, r->what, resolved, r);
}

static void resolve_release(void *arg)
{
    struct resolve_job *r = arg;

    for (size_t i = 0; i < r->len; i++)
        blob_item_clear(&r->matches[i].item);
    free(r->found);
    json_decref(r->missing);
}

/* ---- http ---------------------------------------------------------*/

static json_t *json_match(const struct store_match *m)
{
    json_t *blob = json_blob(&m->item);

    return m->is_here ? blob : json_put(blob, "state", json_string("absent"));
}

/* "id@address", or the id of a peer that is not connected any more. */
static json_t *json_holders(const struct peers_match *m)
{
    json_t *list = json_array();

    for (size_t i = 0; i < m->peers_len; i++) {
        char text[NODE_ADDR_TEXT_SIZE];
        struct node_addr node;

        node_addr_init(&node, &m->peers[i].id);
        if (addr_port(&m->peers[i].at) != 0)
            (void)!node_addr_add(&node, &m->peers[i].at);
        node_addr_format(&node, 0, text);
        json_array_append_new(list, json_string(text));
    }
    return list;
}

static json_t *json_found(const struct peers_match *m)
{
    struct slice name = slice_of_string(m->name);
    struct store_item item = {.hash = m->hash,
                              .size = m->size,
                              .complete = true, /* there: the size is known */
                              .names = &name,
                              .names_len = name.len > 0,
                              .is_sequence = m->is_sequence};
    json_t *blob = json_blob(&item);

    blob = json_put(blob, "state", json_string("absent"));
    return json_put(blob, "peers", json_holders(m));
}

static void resolve_answered(struct call *c)
{
    static const char *const levels[] = {
        [STORE_LEVEL_HASH] = "hash",
        [STORE_LEVEL_TAG] = "tag",
        [STORE_LEVEL_NAME] = "name",
        [STORE_LEVEL_DIGITS] = "prefix",
    };
    const struct resolve_job *r = c->job;

    /* A member may answer with any hash, also when it was asked for one. */
    for (size_t i = 0; r->len > 0 && i < r->found_len; i++) {
        if (!hash_equal(&r->found[i].hash, &r->matches[0].item.hash))
            continue;
        reply_json(c, 200,
                   json_pack("{s:s, s:s, s:b, s:[o]}", "what", r->what, "level",
                             "hash", "from_members", true, "matches",
                             json_found(&r->found[i])));
        return;
    }
    reply_json(
        c, 200,
        json_put_missing(
            json_pack("{s:s, s:o, s:o}", "what", r->what, "level",
                      r->len > 0 ? json_string(levels[r->level]) : json_null(),
                      "matches", json_list(r->matches, r->len, json_match)),
            r->missing));
}

bool read_owner_param(struct call *c, bool *has_owner, struct node_id *out)
{
    const char *text = uri_param(&c->uri, "owner");

    *has_owner = text != NULL;
    if (text == NULL || node_id_parse(text, out, NULL) == ERR_OK)
        return true;
    reply_problem(c, PROBLEM_NODE_NOT_FOUND,
                  "no member has the name or id %.100s", text);
    return false;
}

void handle_resolve(struct call *c)
{
    struct resolve_job *r =
        call_job(c, sizeof *r, resolve_run, resolve_release);
    const char *what = uri_param(&c->uri, "what");

    if (r == NULL)
        return;
    if (what == NULL || *what == '\0' || strlen(what) > STORE_NAME_MAX) {
        reply_invalid(c, "?what", "the value must be a string of 1 to %d bytes",
                      STORE_NAME_MAX);
        return;
    }
    if (!read_flag(c, "peers", &r->asks_peers))
        return;
    memcpy(r->what, what, strlen(what) + 1);
    if (r->asks_peers && r->job.timeout_ms != 0)
        r->job.timeout_ms += SEARCH_MS;
    call_run(c, SUBJECT_NODE, resolve_answered);
}

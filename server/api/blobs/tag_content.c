/* Downloads by tag: a redirect to the blob, to the collection, or to a path in the collection.
 *
 * With fetch=peers, the job first finds the newest content of the name in the cluster. The target
 * of the redirect fetches a file by itself, but a collection must be local:
 *
 *   search -> describe the collection -> redirect
 *                                     -> wait for its transfer -> second job: describe -> redirect */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/hits.h"
#include "server/api/files/summarize.h"
#include "server/api/images/images.h"
#include "server/api/long_poll.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/membership.h"
#include "server/node/name_search.h"
#include "store/named/hold_kinds.h"
#include "store/named/named.h"
#include "store/versions.h"
#include "transfers/transfer.h"

#define FETCH_WAIT_MAX_S 3600
#define MISSING_NAMED 3

struct tag_content_job {
    struct redirect_job redirect;
    char name[STORE_TAG_MAX + 1];
    bool has_path, has_format, asks_peers, has_owner;
    struct node_id owner;
    bool has_fetched; /* the second job, which takes over `newest` */
    struct long_poll poll;
    /* ---- */
    bool lacks_cluster; /* so the search has queried no peer */
    bool has_newest;
    struct newest_name newest;
    struct store_file collection;
    uint64_t transfer; /* 0: none was started */
    bool has_ended;
    enum err transfer_err;
};

static void finish_with(struct tag_content_job *get, const struct hash *h,
                        bool is_collection)
{
    char hash[HASH_TEXT_SIZE];

    if (get->has_fetched && job_is_open(&get->redirect.job))
        hits_expect_redirect(get->redirect.job.daemon->hits, h);
    hash_format(h, hash);
    redirect_finish(&get->redirect, "%s/%s",
                    is_collection || get->has_path ? "collections" : "blobs",
                    hash);
}

/* ---- on the loop: a collection of another node ----------------------------*/

static bool has_ended(struct long_poll *p)
{
    struct tag_content_job *get = LIST_ENTRY(p, struct tag_content_job, poll);
    struct transfer_info *info = malloc(sizeof *info);
    enum err e = info != NULL ? transfer_get(get->redirect.job.node->transfers,
                                             get->transfer, info)
                              : ERR_NOMEM;

    get->has_ended = e != ERR_OK || info->state >= TRANSFER_COMPLETED;
    get->transfer_err = e != ERR_OK ? e : info->err;
    free(info);
    return get->has_ended;
}

static void fetch_collection(struct tag_content_job *get)
{
    const struct peers_match *m = &get->newest.match;
    struct node_addr sources[PEERS_MATCH_MAX_PEERS];
    struct transfer_request rq = {.hash = m->hash,
                                  .is_sequence = true,
                                  .sources = sources,
                                  .sources_len = m->peers_len,
                                  .keep = TRANSFER_KEEP_CACHE};
    struct http_job *job = &get->redirect.job;
    enum err e;

    for (size_t i = 0; i < m->peers_len; i++)
        node_addr_init(&sources[i], &m->peers[i].id);
    get->poll.source = LONG_POLL_TRANSFERS;
    get->poll.is_ready = has_ended;
    e = transfer_start(job->node->transfers, &rq, NULL, NULL, &get->transfer);
    if (e != ERR_OK)
        job_finish(job, e);
    else if (long_poll_start(&get->poll, job) && has_ended(&get->poll))
        long_poll_end(&get->poll, ERR_OK);
}

static void on_described(enum err e, void *arg)
{
    struct tag_content_job *get = arg;
    const struct store_summary *s = &get->collection.summary;
    bool is_usable = get->collection.is_found && get->collection.is_counted &&
                     (s->is_complete || get->has_path);

    free(get->collection.tags);
    if (e != ERR_OK || !job_is_open(&get->redirect.job))
        job_finish(&get->redirect.job, e);
    else if (!is_usable && !get->has_fetched)
        fetch_collection(get);
    /* `firn send FILE` stores a collection, but its name is that of the file. */
    else if (is_usable && s->is_single && !get->has_path && !get->has_format)
        finish_with(get, &s->last, false);
    else
        finish_with(get, &get->newest.match.hash, true);
}

static void on_summarized(void *arg)
{
    struct tag_content_job *get = arg;

    get->collection =
        (struct store_file){.summary.hash = get->newest.match.hash};
    store_describe_files(get->redirect.job.node->store, &get->collection, 1,
                         on_described, get);
}

static void describe_collection(void *arg)
{
    struct tag_content_job *get = arg;
    struct summarize_scope scope = {
        .with_incomplete = true, .hashes = &get->newest.match.hash, .len = 1};

    summarize_collections(&get->redirect.job, &scope, on_summarized);
}

/* ---- on the loop: the name ------------------------------------------------*/

static void describe_missing(struct tag_content_job *get,
                             const struct name_result *r)
{
    struct http_job *job = &get->redirect.job;

    err_set(&job->em,
            "%s was not found, but these members did not respond:", get->name);
    for (size_t i = 0; i < r->missing_len && i < MISSING_NAMED; i++) {
        const char *name = hosts_name(job->daemon->hosts, &r->missing[i].id);
        char id[NODE_ID_HEX_SIZE];

        node_id_hex(&r->missing[i].id, id);
        err_append(&job->em, "%s %s", i > 0 ? "," : "",
                   *name != '\0' ? name : id);
    }
    if (r->missing_len > MISSING_NAMED)
        err_append(&job->em, " and %zu more", r->missing_len - MISSING_NAMED);
}

static void on_searched(enum err e, const struct name_result *r, void *arg)
{
    struct tag_content_job *get = arg;

    if (e == ERR_OK && r->newest == NULL) {
        e = ERR_NOT_FOUND;
        get->lacks_cluster = job_is_open(&get->redirect.job) &&
                             !node_has_cluster(get->redirect.job.node);
        if (r->missing_len > 0 && job_is_open(&get->redirect.job))
            describe_missing(get, r);
    }
    if (e != ERR_OK || !job_is_open(&get->redirect.job)) {
        job_finish(&get->redirect.job, e);
        return;
    }
    get->has_newest = true;
    get->newest = *r->newest;
    if (get->newest.match.is_sequence) {
        describe_collection(get);
        return;
    }
    if (get->newest.match.peers_len > 0)
        store_note_request(get->redirect.job.node->store,
                           &get->newest.match.hash, get->name);
    finish_with(get, &get->newest.match.hash, false);
}

static void on_tag(enum err e, const struct store_tag *tags, size_t len,
                   bool more, void *arg)
{
    struct tag_content_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->redirect.job) &&
        image_hides_blob(&get->redirect.job, get->name, &tags->hash))
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        finish_with(get, &tags->hash, tags->is_sequence);
    else
        job_finish(&get->redirect.job, e);
}

static void get_run(void *arg)
{
    struct tag_content_job *get = arg;
    struct node *n = get->redirect.job.node;

    if (get->asks_peers && !image_protects_word(&get->redirect.job, get->name))
        name_search_start(n, get->name, get->has_owner ? &get->owner : NULL,
                          on_searched, get);
    else if (get->has_owner)
        job_finish(&get->redirect.job, ERR_NOT_FOUND);
    else
        store_tag_get(n->store, get->name, on_tag, get);
}

/* ---- http -----------------------------------------------------------------*/

static bool is_param(const char *param, const char *name)
{
    return strncmp(param, name, strlen(name)) == 0 &&
           param[strlen(name)] == '=';
}

/* Every target refuses `owner`. GET /collections/{hash} also refuses the parameters of a fetch,
 * which is over by now. */
static void redirect_to_newest(struct call *c,
                               const struct tag_content_job *get)
{
    bool is_collection =
        !get->has_path && strncmp(get->redirect.target, "collections/",
                                  strlen("collections/")) == 0;
    char query[URI_MAX], kept[URI_MAX] = "", *rest = query;
    size_t len = 0;

    snprintf(query, sizeof query, "%s", strchr(c->target, '?') + 1);
    while (rest != NULL && len < sizeof kept) {
        const char *param = strsep(&rest, "&");

        if (!is_param(param, "owner") &&
            !(is_collection &&
              (is_param(param, "fetch") || is_param(param, "timeout"))))
            len += (size_t)snprintf(kept + len, sizeof kept - len, "%s%s",
                                    len > 0 ? "&" : "", param);
    }
    reply_redirect_with(c, c->uri.rest, kept);
}

static void add_version(struct call *c, const struct newest_name *v)
{
    char age[24], hash[HASH_TEXT_SIZE];

    reply_header(c, "X-Firn-Name-State", name_state_text(v->state));
    snprintf(age, sizeof age, "%" PRIu64,
             sub_or_zero(clock_wall_ms(), v->added_ms) / 1000);
    if (v->added_ms != 0)
        reply_header(c, "X-Firn-Name-Age", age);
    hash_format(&v->own_hash, hash);
    if (v->replaces_own)
        reply_header(c, "X-Firn-Name-Replaces", hash);
}

static void reply_content(struct call *c);

/* A long poll ends its job, so a second job makes the redirect. */
static void continue_after_fetch(struct call *c)
{
    const struct tag_content_job *first = c->job;
    struct newest_name newest = first->newest;
    bool has_path = first->has_path, has_format = first->has_format;
    struct tag_content_job *get;

    hits_count(c, &newest.match.hash, false);
    if (!first->has_ended) {
        reply_problem(c, PROBLEM_FETCH_TIMEOUT, "%s is still being downloaded.",
                      first->name);
        return;
    }
    if (first->transfer_err == ERR_NO_SPACE) {
        reply_err(c, ERR_NO_SPACE, SUBJECT_BLOB, NULL);
        return;
    }
    if (first->transfer_err != ERR_OK) {
        reply_problem(c, PROBLEM_FETCH_FAILED, "%s could not be fetched: %s",
                      first->name, err_text(first->transfer_err));
        return;
    }
    get = redirect_job_new(c, sizeof *get, describe_collection);
    if (get == NULL)
        return;
    get->has_path = has_path;
    get->has_format = has_format;
    get->has_fetched = get->has_newest = true;
    get->newest = newest;
    call_run_any(c, reply_content);
}

static const char hint_without_fetch[] =
    "GET /api/v1/tags lists the tags of this node. For a file name, or for a "
    "name on another node, add ?fetch=peers.";
static const char hint_without_cluster[] =
    "This node is not in a cluster, so it finds only its own names. Share the "
    "file on the node that has it and fetch the ticket with POST "
    "/api/v1/transfers, or form a cluster.";

static void reply_content(struct call *c)
{
    const struct tag_content_job *get = c->job;

    if (get->redirect.job.err == ERR_NOT_FOUND &&
        (get->lacks_cluster || !get->asks_peers)) {
        reply_problem_with(c, PROBLEM_TAG_NOT_FOUND,
                           json_pack("{s:s}", "hint",
                                     get->asks_peers ? hint_without_cluster
                                                     : hint_without_fetch),
                           "%s: not found", get->name);
        return;
    }
    if (get->redirect.job.err != ERR_OK) {
        reply_err(c, get->redirect.job.err, SUBJECT_TAG, &get->redirect.job.em);
        return;
    }
    if (get->transfer != 0) {
        continue_after_fetch(c);
        return;
    }
    if (!get->has_newest) {
        reply_redirect(c, c->uri.rest);
        return;
    }
    redirect_to_newest(c, get);
    add_version(c, &get->newest);
}

void handle_tag_content(struct call *c)
{
    struct tag_content_job *get = redirect_job_new(c, sizeof *get, get_run);
    const char *fetch = uri_param(&c->uri, "fetch");

    if (get == NULL || !check_tag(c, "?name", c->args[0]) ||
        !read_owner_param(c, &get->has_owner, &get->owner))
        return;
    if (get->has_owner && fetch == NULL) {
        reply_invalid(c, "?owner", "this parameter needs fetch=peers");
        return;
    }
    snprintf(get->name, sizeof get->name, "%s", c->args[0]);
    get->has_path = c->uri.rest != NULL;
    get->has_format = uri_param(&c->uri, "format") != NULL;
    get->asks_peers = fetch != NULL && strcmp(fetch, "peers") == 0 &&
                      !hold_kinds[hold_parse_tag(get->name, NULL)].is_reserved;
    get->poll.wait_ms = FETCH_WAIT_MAX_S * UINT64_C(1000);
    if (!get->asks_peers || long_poll_prepare(&get->poll, c))
        call_run_any(c, reply_content);
}

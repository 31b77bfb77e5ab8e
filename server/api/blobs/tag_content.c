/* Downloads by tag: a redirect to the blob, to the collection, or to a path in the collection.
 *
 * With fetch=peers, the job reads the cluster's file of that name, and uses the node's tag only if
 * the name has no entry. The target of the redirect fetches a file by itself, but a folder must be local:
 *
 *   find the file -> describe the folder -> redirect
 *                                        -> wait for its transfer -> second job: describe -> redirect */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/hits.h"
#include "server/api/files/file_item.h"
#include "server/api/files/summarize.h"
#include "server/api/images/images.h"
#include "server/api/long_poll.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/membership.h"
#include "store/named/hold_kinds.h"
#include "store/named/named.h"
#include "store/named/requests.h"
#include "transfers/transfer.h"

#define FETCH_WAIT_MAX_S 3600

struct tag_content_job {
    struct redirect_job redirect;
    char name[STORE_TAG_MAX + 1];
    bool has_path, has_format, asks_peers;
    struct file_lookup lookup;
    bool has_fetched; /* the second job, which takes over `hash` */
    struct long_poll poll;
    /* ---- */
    bool lacks_cluster; /* so no member was queried */
    bool is_deleted;
    bool has_hash; /* the name was resolved with fetch=peers */
    struct hash hash;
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
    struct transfer_request rq = {
        .hash = get->hash, .is_sequence = true, .keep = TRANSFER_KEEP_CACHE};
    struct http_job *job = &get->redirect.job;
    enum err e;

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
    /* The name of a collection with one file is that of the file. */
    else if (is_usable && s->is_single && !get->has_path && !get->has_format)
        finish_with(get, &s->last, false);
    else
        finish_with(get, &get->hash, true);
}

static void on_summarized(void *arg)
{
    struct tag_content_job *get = arg;

    get->collection = (struct store_file){.summary.hash = get->hash};
    store_describe_files(get->redirect.job.node->store, &get->collection, 1,
                         on_described, get);
}

static void describe_collection(void *arg)
{
    struct tag_content_job *get = arg;
    struct summarize_scope scope = {
        .with_incomplete = true, .hashes = &get->hash, .len = 1};

    summarize_collections(&get->redirect.job, &scope, on_summarized);
}

/* ---- on the loop: the name ------------------------------------------------*/

static void use_content(struct tag_content_job *get, const struct hash *h,
                        bool is_collection)
{
    get->has_hash = get->asks_peers;
    get->hash = *h;
    if (is_collection && get->asks_peers)
        describe_collection(get);
    else
        finish_with(get, h, is_collection);
}

static void on_tag(enum err e, const struct store_tag *tags, size_t len,
                   bool more, void *arg)
{
    struct tag_content_job *get = arg;

    if (e == ERR_OK && job_is_open(&get->redirect.job) &&
        image_hides_blob(&get->redirect.job, get->name, &tags->hash))
        e = ERR_NOT_FOUND;
    if (!job_finish_early(&get->redirect.job, e))
        use_content(get, &tags->hash, tags->is_sequence);
}

static void read_own_tag(struct tag_content_job *get)
{
    struct node *n = get->redirect.job.node;

    get->lacks_cluster = !node_has_cluster(n);
    if (get->lookup.has_owner && !node_id_equal(&get->lookup.owner, &n->key.id))
        job_finish(&get->redirect.job, ERR_NOT_FOUND);
    else
        store_tag_get(n->store, get->name, on_tag, get);
}

static void on_file(enum err e, const struct file_found *found,
                    const struct errmsg *em, void *arg)
{
    struct tag_content_job *get = arg;
    struct http_job *job = &get->redirect.job;
    const struct file_entry *file;

    if (job_finish_early(job, ERR_OK))
        return;
    get->is_deleted = e == ERR_NOT_FOUND && found->is_deleted;
    /* A folder above the name is not its file. */
    if ((e == ERR_NOT_FOUND && !found->is_deleted) ||
        (e == ERR_OK && strcmp(found->entry->name, get->name) != 0)) {
        read_own_tag(get);
        return;
    }
    if (e != ERR_OK) {
        job->em = *em;
        job_finish(job, e);
        return;
    }
    file = found->entry;
    if (file->kind == FILE_PLAIN &&
        !node_id_equal(&file->writer, &job->node->key.id))
        store_note_request(job->node->store, &file->hash,
                           path_last_part(get->name));
    use_content(get, &file->hash, file->kind == FILE_FOLDER);
}

static void get_run(void *arg)
{
    struct tag_content_job *get = arg;
    struct http_job *job = &get->redirect.job;

    if (get->asks_peers && !image_protects_word(job, get->name) &&
        file_name_fault(slice_of_string(get->name)) == NULL)
        file_list_find(job->daemon->files, get->name, &get->lookup, on_file,
                       get);
    else
        read_own_tag(get);
}

/* ---- http -----------------------------------------------------------------*/

static bool is_param(const char *param, const char *name)
{
    return strncmp(param, name, strlen(name)) == 0 &&
           param[strlen(name)] == '=';
}

/* Every target refuses `owner`. GET /collections/{hash} also refuses the parameters of a fetch,
 * which is over by now. */
static void redirect_to_content(struct call *c,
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

static void reply_content(struct call *c);

/* A long poll ends its job, so a second job makes the redirect. */
static void continue_after_fetch(struct call *c)
{
    const struct tag_content_job *first = c->job;
    struct hash hash = first->hash;
    bool has_path = first->has_path, has_format = first->has_format;
    struct tag_content_job *get;

    hits_count(c, &hash, false);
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
    get->has_fetched = get->has_hash = true;
    get->hash = hash;
    call_run_any(c, reply_content);
}

static const char hint_without_fetch[] =
    "GET /api/v1/tags lists the tags of this node. For a file of the "
    "cluster, add ?fetch=peers.";
static const char hint_without_cluster[] =
    "This node is not in a cluster, so it finds only its own names. Share the "
    "file on the node that has it and fetch the ticket with POST "
    "/api/v1/transfers, or form a cluster.";

static void reply_content(struct call *c)
{
    const struct tag_content_job *get = c->job;

    if (get->is_deleted) {
        reply_problem(c, PROBLEM_TAG_NOT_FOUND, "%s has been deleted.",
                      get->name);
        return;
    }
    if (get->redirect.job.err == ERR_NOT_FOUND &&
        (get->lacks_cluster || !get->asks_peers)) {
        reply_problem_with(c, PROBLEM_TAG_NOT_FOUND,
                           json_pack("{s:s}", "hint",
                                     get->asks_peers ? hint_without_cluster
                                                     : hint_without_fetch),
                           "%s: not found", get->name);
        return;
    }
    if (get->redirect.job.err == ERR_MISMATCH) {
        reply_problem(c, PROBLEM_WRONG_OWNER, "%s", get->redirect.job.em.text);
        return;
    }
    if (get->redirect.job.err != ERR_OK) {
        reply_file_list_err_about(c, SUBJECT_TAG);
        return;
    }
    if (get->transfer != 0) {
        continue_after_fetch(c);
        return;
    }
    if (!get->has_hash) {
        reply_redirect(c, c->uri.rest);
        return;
    }
    redirect_to_content(c, get);
}

void handle_tag_content(struct call *c)
{
    struct tag_content_job *get = redirect_job_new(c, sizeof *get, get_run);
    const char *fetch = uri_param(&c->uri, "fetch");

    if (get == NULL || !check_tag(c, "?name", c->args[0]) ||
        !read_owner_param(c, &get->lookup.has_owner, &get->lookup.owner))
        return;
    if (get->lookup.has_owner && fetch == NULL) {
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

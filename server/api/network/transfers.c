/* Transfers: start, list, change and cancel them; statistics.
 *
 * A field of POST /transfers is read in read_start(), a field of PATCH in
 * read_patch(). json_transfer() writes every answer and event. */
#include "server/api/network/transfers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/loop.h"
#include "blobs/blobs_limits.h"
#include "blobs/traffic.h"
#include "crypto/ticket.h"
#include "images/catalogue.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/hits.h"
#include "server/api/files/files.h"
#include "server/api/long_poll.h"
#include "server/api/network/relay_error.h"
#include "server/api/routes.h"
#include "server/api/status/events.h"
#include "server/api/status/history.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/iroh_consent.h"
#include "server/origin/origin.h"
#include "store/named/automatic.h"
#include "store/named/hold_kinds.h"
#include "store/named/predecessors.h"
#include "store/store.h"
#include "transfers/transfer_import.h"
#include "transfers/transfers.h"

#define RANGES_MAX 64 /* that come first */

/* A transfer with memory of its own, no larger than its sources need. */
struct transfer_copy {
    char *tag; /* NULL: none */
    struct transfer_import import;
    struct transfer_info info;
};

/* In each job the parameters stand above the line, the results below it. */

/* ERR_UNREACHABLE: not all of it is here, and p2p is off. */
struct transfer_start_job {
    struct http_job job;
    struct transfer_request request; /* points into the next five */
    struct node_addr *sources;       /* owned by the job */
    struct range first[RANGES_MAX];
    struct hash base;
    char tag[STORE_TAG_MAX + 1];
    char name[TICKET_NAME_MAX + 1];
    uint64_t deadline_ms; /* from now; 0: none */
    /* ---- */
    bool needs_cluster;
    struct transfer_copy *transfer;
};

/* Get, patch or cancel one. */
struct transfer_job {
    struct http_job job;
    uint64_t id;
    struct transfer_patch patch;
    bool names_end; /* the patch has the state of an ended transfer: `end` */
    enum transfer_state end;
    /* ---- */
    struct transfer_copy *transfer;
};

/* Newest first. */
struct transfer_list_job {
    struct http_job job;
    uint64_t before; /* older than this id; 0: from the newest */
    size_t limit;
    struct transfer_filter filter;
    /* ---- */
    struct transfer_copy **items;
    size_t len;
    bool more;
};

struct transfer_stats_job {
    struct http_job job;
    /* ---- */
    struct traffic_view *view; /* owned by the job */
    struct traffic_bytes minutes[HISTORY_DAY_POINTS];
    size_t minutes_len;
    struct transfer_counts counts;
    uint64_t seconds_from_ms, minutes_from_ms; /* wall clock */
};

/* ---- on the loop: one transfer ------------------------------------------*/

/* The sources are the struct's last field, and few of them are in use. */
static struct transfer_copy *copy_new(const struct transfer_info *info)
{
    size_t size = offsetof(struct transfer_info, sources) +
                  info->sources_len * sizeof info->sources[0];
    struct transfer_copy *c =
        malloc(offsetof(struct transfer_copy, info) + size);

    if (c == NULL)
        return NULL;
    memcpy((char *)c + offsetof(struct transfer_copy, info), info, size);
    c->tag = NULL;
    if (info->tag != NULL) {
        c->tag = strdup(info->tag);
        if (c->tag == NULL) {
            free(c);
            return NULL;
        }
    }
    c->info.tag = c->tag;
    if (info->import != NULL) {
        c->import = *info->import;
        c->info.import = &c->import;
    }
    return c;
}

static void copy_free(struct transfer_copy *c)
{
    if (c == NULL)
        return;
    free(c->tag);
    free(c);
}

static enum err copy_transfer(struct transfers *b, uint64_t id,
                              struct transfer_copy **out)
{
    struct transfer_info *info = malloc(sizeof *info);
    enum err e;

    if (info == NULL)
        return ERR_NOMEM;
    e = transfer_get(b, id, info);
    if (e == ERR_OK) {
        *out = copy_new(info);
        e = *out == NULL ? ERR_NOMEM : ERR_OK;
    }
    free(info);
    return e;
}

static void start_ready(uint64_t id, void *arg)
{
    struct transfer_start_job *start = arg;
    enum err e = ERR_CLOSED;

    if (job_is_open(&start->job))
        e = copy_transfer(start->job.node->transfers, id, &start->transfer);
    job_finish(&start->job, e);
}

static void start_now(struct transfer_start_job *start)
{
    struct node *n = start->job.node;
    uint64_t id;
    enum err e;

    if (start->deadline_ms != 0)
        start->request.deadline_ms = clock_wall_ms() + start->deadline_ms;
    /* It stays even if the documents that name it are deleted. */
    if (start->request.keep != TRANSFER_KEEP_CACHE)
        store_keep(n->store, &start->request.hash);
    else
        store_unmark_automatic(n->store, &start->request.hash);
    e = transfer_start(n->transfers, &start->request, start_ready, start, &id);
    if (e == ERR_LIMIT && job_is_open(&start->job))
        err_set(&start->job.em, "at most %d transfers may wait",
                TRANSFERS_MAX_QUEUED);
    if (e != ERR_OK)
        job_finish(&start->job, e);
}

static void start_local(enum err e, const struct store_item *items, size_t len,
                        bool more, void *arg)
{
    struct transfer_start_job *start = arg;
    bool is_held = e == ERR_OK && items->complete;

    if (is_held && job_is_open(&start->job)) {
        start_now(start);
        return;
    }
    if (job_is_open(&start->job) && (e == ERR_OK || e == ERR_NOT_FOUND)) {
        err_set(&start->job.em,
                "p2p is off, and the content is not complete on this node");
        e = ERR_UNREACHABLE;
    }
    job_finish(&start->job, e);
}

static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct transfer_start_job *start = arg;

    if (job_finish_early(&start->job, ERR_OK))
        return;
    if (base != NULL) {
        start->base = *base;
        start->request.base = &start->base;
    }
    start_now(start);
}

static void on_older_blob(enum err e, const struct hash *hashes, size_t len,
                          void *arg)
{
    struct transfer_start_job *start = arg;

    if (job_is_open(&start->job))
        start->request.is_base_optional = true;
    on_base(e, len > 0 ? hashes : NULL, true, start);
}

/* A kept copy outlasts its version, and would then be a nameless file. */
static void name_after_image(struct transfer_start_job *start,
                             const struct image *im)
{
    snprintf(start->name, sizeof start->name, "%s:%s", im->name, im->version);
    start->request.name = start->name;
}

/* Unless the request names a base, an image is fetched against its nearest local version, and a
 * file against its predecessor. Only this node knows which versions it has. */
static void choose_base(struct transfer_start_job *start)
{
    struct catalogue *images = start->job.daemon->fleet->images;
    const struct transfer_request *rq = &start->request;
    const struct image *im = catalogue_find_hash(images, &rq->hash);
    struct store_successor file = {
        .hash = rq->hash, .name = rq->name, .tag = rq->tag};

    if (im != NULL && rq->keep != TRANSFER_KEEP_CACHE &&
        (rq->name == NULL || *rq->name == '\0'))
        name_after_image(start, im);
    if (rq->base != NULL || rq->is_sequence)
        start_now(start);
    else if (im == NULL)
        store_find_older_blob(start->job.node->store, &file, on_older_blob,
                              start);
    else
        catalogue_find_base(images, start->job.node->store, &im->hash, im,
                            on_base, start);
}

static void on_foreign_probed(enum err e, void *arg)
{
    struct transfer_start_job *start = arg;

    start->needs_cluster = e == ERR_NOT_FOUND;
    if (!job_finish_early(&start->job, e))
        choose_base(start);
}

/* Without p2p, only local blobs can be had. The same holds for a former neighbour's image, unless the
 * request names a source. A refusal is better than a transfer that must fail. */
static void start_run(void *arg)
{
    struct transfer_start_job *start = arg;
    struct node *n = start->job.node;
    const struct image *im = catalogue_find_hash(
        start->job.daemon->fleet->images, &start->request.hash);

    for (size_t i = 0; i < start->request.sources_len; i++)
        iroh_consent_add_ticket(n, &start->sources[i]);
    if (n->quic == NULL)
        store_stat(n->store, &start->request.hash, start_local, start);
    else if (im != NULL && catalogue_is_foreign(im) &&
             start->request.sources_len == 0)
        store_probe(n->store, &start->request.hash, on_foreign_probed, start);
    else
        choose_base(start);
}

static void start_release(void *arg)
{
    struct transfer_start_job *start = arg;

    free(start->sources);
    copy_free(start->transfer);
}

static void get_run(void *arg)
{
    struct transfer_job *get = arg;

    job_finish(&get->job, copy_transfer(get->job.node->transfers, get->id,
                                        &get->transfer));
}

/* The ETag covers what a client has set, but neither the progress nor the place in the queue. */
void transfer_etag(const struct transfer_info *t, char out[static ETAG_MAX])
{
    const uint64_t state[] = {t->id, t->state == TRANSFER_PAUSED, t->priority,
                              t->max_bps};

    etag_of_bytes(state, sizeof state, out);
}

static enum err check_transfer(struct transfer_job *job)
{
    struct transfer_copy *now;
    char etag[ETAG_MAX];
    enum err e = copy_transfer(job->job.node->transfers, job->id, &now);

    if (e != ERR_OK)
        return e;
    transfer_etag(&now->info, etag);
    copy_free(now);
    return job_check(&job->job, etag) ? ERR_OK : ERR_MISMATCH;
}

/* An ended transfer accepts only a patch that changes nothing, such as its own description.
 * ERR_RANGE: the transfer has not ended. */
static enum err patch_ended(struct transfer_job *job)
{
    const struct transfer_patch *p = &job->patch;
    enum err e =
        copy_transfer(job->job.node->transfers, job->id, &job->transfer);
    const struct transfer_info *t;

    if (e != ERR_OK)
        return e;
    t = &job->transfer->info;
    if (t->state < TRANSFER_COMPLETED)
        return ERR_RANGE;
    return t->state == job->end && p->position == 0 &&
                   (!p->has_priority || p->priority == t->priority) &&
                   (!p->has_max_bps || p->max_bps == t->max_bps)
               ? ERR_OK
               : ERR_CONFLICT;
}

static void patch_run(void *arg)
{
    struct transfer_job *patch = arg;
    struct transfers *b = patch->job.node->transfers;
    enum err e = check_transfer(patch);

    if (e == ERR_OK && patch->names_end) {
        job_finish(&patch->job, patch_ended(patch));
        return;
    }
    if (e == ERR_OK)
        e = transfer_patch(b, patch->id, &patch->patch);
    if (e == ERR_OK)
        e = copy_transfer(b, patch->id, &patch->transfer);
    job_finish(&patch->job, e);
}

static void cancel_run(void *arg)
{
    struct transfer_job *cancel = arg;
    enum err e = check_transfer(cancel);

    if (e == ERR_OK)
        e = transfer_cancel(cancel->job.node->transfers, cancel->id);
    job_finish(&cancel->job, e);
}

static void transfer_release(void *arg)
{
    copy_free(((struct transfer_job *)arg)->transfer);
}

/* ---- on the loop: lists and statistics ----------------------------------*/

/* `info` is a buffer. A description is large, so the page keeps compact copies. */
static enum err fill_page(struct transfer_list_job *list,
                          struct transfer_info *info)
{
    struct transfers *ts = list->job.node->transfers;

    for (uint64_t before = list->before;
         transfer_list(ts, before, &list->filter, info, 1) > 0;
         before = info->id) {
        list->more = list->len == list->limit;
        if (list->more)
            break;
        list->items[list->len] = copy_new(info);
        if (list->items[list->len] == NULL)
            return ERR_NOMEM;
        list->len++;
    }
    return ERR_OK;
}

static void list_run(void *arg)
{
    struct transfer_list_job *list = arg;
    struct transfer_info *info = malloc(sizeof *info);
    enum err e = ERR_NOMEM;

    list->items = calloc(list->limit, sizeof *list->items);
    if (info != NULL && list->items != NULL)
        e = fill_page(list, info);
    free(info);
    job_finish(&list->job, e);
}

static void list_release(void *arg)
{
    struct transfer_list_job *list = arg;

    for (size_t i = 0; i < list->len; i++)
        copy_free(list->items[i]);
    free(list->items);
}

static void stats_run(void *arg)
{
    struct transfer_stats_job *stats = arg;
    uint64_t now = loop_now_ms(stats->job.node->loop), wall = clock_wall_ms();

    stats->view = malloc(sizeof *stats->view);
    if (stats->view == NULL) {
        job_finish(&stats->job, ERR_NOMEM);
        return;
    }
    stats->counts = transfer_count(stats->job.node->transfers);
    transfers_get_traffic(stats->job.node->transfers, stats->view);
    stats->seconds_from_ms = wall - (now - stats->view->seconds_from_ms);
    stats->minutes_len =
        history_blob_minutes(stats->job.daemon->history, wall, stats->minutes,
                             &stats->minutes_from_ms);
    job_finish(&stats->job, ERR_OK);
}

static void stats_release(void *arg)
{
    free(((struct transfer_stats_job *)arg)->view);
}

/* ---- http: a transfer as JSON -------------------------------------------*/

static json_t *failure(enum err e, const char *detail)
{
    json_t *relay_error = json_relay_error(detail);

    return json_pack("{s:s, s:s, s:o*, s:o*}", "code", err_name(e), "detail",
                     detail[0] != '\0' ? detail : err_text(e), "relay_only",
                     relay_error != NULL ? json_true() : NULL, "relay_error",
                     relay_error);
}

static json_t *json_transfer_source(const struct transfer_source *s)
{
    return json_pack(
        "{s:o, s:s, s:o, s:o, s:o}", "peer", json_node_id(&s->peer), "state",
        source_state_name(s->state), "bytes", json_u64(s->bytes), "rate_bps",
        json_u64(s->rate_bps), "error",
        s->state == SOURCE_FAILED ? failure(s->err, s->error) : json_null());
}

static json_t *json_savings(const struct transfer_info *t)
{
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o}", "expected_size",
        t->expected_size > 0 ? json_u64(t->expected_size) : json_null(),
        "bytes_wire", json_u64(t->bytes_wire), "saved_zeros",
        json_u64(t->saved_zeros), "saved_compression",
        json_u64(t->saved_compression), "remaining_s",
        t->remaining_s <= INT64_MAX ? json_u64(t->remaining_s) : json_null(),
        "space_needed",
        t->space_needed <= INT64_MAX ? json_u64(t->space_needed) : json_null());
}

static json_t *json_children(const struct transfer_children *n)
{
    return json_pack(
        "{s:o, s:o}", "children", n->is_known ? json_u64(n->all) : json_null(),
        "children_done", n->is_known ? json_u64(n->done) : json_null());
}

static json_t *json_import(const struct transfer_import *i)
{
    char etag[sizeof i->saved.etag];

    if (i == NULL)
        return json_null();
    snprintf(etag, sizeof etag, "%.*s", (int)origin_etag_len(i->saved.etag),
             i->saved.etag);
    return json_pack(
        "{s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "url",
        json_text(i->saved.url), "image", json_text(i->saved.image), "checksum",
        json_text(i->saved.checksum), "etag", json_text(etag), "phase",
        json_text(import_phase_name(i->phase)), "waiting_for",
        i->has_holder ? json_node_id(&i->holder) : json_null(),
        "bytes_unpacked", json_u64(i->unpacked_bytes), "note",
        json_text(i->note));
}

json_t *json_transfer(const struct transfer_info *t, const char *tag)
{
    bool has_failure = t->err != ERR_OK && t->state != TRANSFER_CANCELLED;
    const struct slice name = {(const uint8_t *)t->name, strlen(t->name)};
    json_t *out = json_pack(
        "{s:o, s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, s:o, "
        "s:o, s:o, s:o}",
        "id", json_sprintf("%s-%" PRIu64, tag, t->id), "hash",
        json_hash(&t->hash), "format", t->is_sequence ? "hash_seq" : "raw",
        "state", transfer_state_name(t->state), "size",
        t->size_known ? json_u64(t->size) : json_null(), "bytes_done",
        json_u64(t->bytes_done), "bytes_fetched", json_u64(t->bytes_fetched),
        "rate_bps", json_u64(t->rate_bps), "sources",
        json_list(t->sources, t->sources_len, json_transfer_source), "tag",
        json_text(t->tag != NULL ? t->tag : ""), "name",
        t->name[0] != '\0' ? json_file_name(&name) : json_null(), "keep",
        json_text(transfer_keep_name(t->keep)), "error",
        has_failure ? failure(t->err, t->error) : json_null(), "created",
        json_time(t->created_ms), "started", json_time(t->started_ms), "ended",
        json_time(t->ended_ms));

    out = json_merge(out, json_savings(t));
    out = json_merge(out, json_children(&t->children));
    out = json_put(out, "import", json_import(t->import));
    out = json_put(out, "request_id", json_text(t->request_id));
    out = json_put(out, "bottleneck", json_bottleneck(t));
    return json_merge(
        out, json_pack("{s:s, s:s, s:o, s:o, s:o, s:i, s:o, s:o, s:o, s:o}",
                       "direction", "download", "priority",
                       priority_name(t->priority), "position",
                       t->position > 0 ? json_u64(t->position) : json_null(),
                       "max_bps", json_u64(t->max_bps), "deadline",
                       json_time(t->deadline_ms), "attempts", (int)t->attempts,
                       "next_attempt", json_time(t->next_attempt_ms),
                       "requests", json_u64(t->requests), "base",
                       t->has_base ? json_hash(&t->base) : json_null(),
                       "bytes_copied", json_u64(t->bytes_copied)));
}

/* ---- http: start --------------------------------------------------------*/

static bool was_local(const struct transfer_info *info)
{
    return info->state == TRANSFER_COMPLETED &&
           info->bytes_fetched + info->bytes_copied == 0;
}

static void start_answered(struct call *c)
{
    const struct transfer_start_job *start = c->job;
    const char *tag = daemon_transfer_tag(c->daemon);

    if (start->job.err != ERR_OK) {
        if (start->job.err == ERR_NOT_FOUND && start->needs_cluster)
            reply_problem(c, PROBLEM_IMAGE_NEEDS_CLUSTER,
                          "another node has added this image");
        else if (start->job.err != ERR_UNREACHABLE || check_p2p(c))
            reply_err(c, start->job.err, SUBJECT_TRANSFER, &start->job.em);
        return;
    }
    hits_count(c, &start->request.hash, was_local(&start->transfer->info));
    reply_transfer_started(c, start->transfer->info.id,
                           json_transfer(&start->transfer->info, tag));
}

static void read_ticket(struct json_in *in, const char *text,
                        struct transfer_start_job *out)
{
    struct errmsg em = {0};
    struct ticket t;
    enum err e = ticket_parse(text, TICKET_BLOB, &t, &em);

    if (e != ERR_OK) {
        in->failed = true;
        reply_problem(in->call, PROBLEM_INVALID_TICKET, "%s",
                      em.text[0] != '\0' ? em.text : err_text(e));
        return;
    }
    out->request.hash = t.hash;
    out->request.is_sequence = t.is_hashseq;
    out->request.expected_size = t.bytes <= INT64_MAX ? t.bytes : 0;
    out->request.name = memcpy(out->name, t.name, sizeof out->name);
    out->sources[out->request.sources_len++] = t.node;
}

static void read_peers(struct json_in *in, json_t *peers,
                       struct transfer_start_job *out)
{
    size_t len = json_array_size(peers), at = out->request.sources_len;

    if (len + at > TRANSFER_MAX_SOURCES) {
        json_in_refuse(in, "peers", "at most %d peers are allowed",
                       TRANSFER_MAX_SOURCES);
        return;
    }
    for (size_t i = 0; i < len && !in->failed; i++) {
        const char *text = json_string_value(json_array_get(peers, i));
        struct errmsg em = {0};

        if (text == NULL)
            json_in_refuse(in, "peers", "peer %zu must be a string", i);
        else if (node_addr_parse(text, &out->sources[at + i], &em) != ERR_OK)
            json_in_refuse(in, "peers", "peer %zu: %s", i, em.text);
    }
    out->request.sources_len += len;
}

static void read_format(struct json_in *in, const char *format,
                        bool *is_sequence)
{
    if (format == NULL)
        return;
    if (strcmp(format, "hash_seq") == 0)
        *is_sequence = true;
    else if (strcmp(format, "raw") != 0)
        json_in_refuse(in, "format", "the value must be raw or hash_seq");
}

static void read_tag(struct json_in *in, const char *tag,
                     struct transfer_start_job *out)
{
    if (tag == NULL || in->failed)
        return;
    in->failed = !check_new_tag(in->call, "/tag", tag);
    snprintf(out->tag, sizeof out->tag, "%s", tag);
    out->request.tag = out->tag;
    /* The client of a pin does not wait for the download. */
    out->request.checks_space = hold_parse_tag(tag, NULL) == HOLD_PIN;
}

static void read_keep(struct json_in *in, const char *name,
                      enum transfer_keep *out)
{
    if (name != NULL && (name[0] == '\0' || !transfer_keep_parse(name, out)))
        json_in_refuse(in, "keep", "the value must be collection or cache");
}

static void read_priority(struct json_in *in, const char *name,
                          enum priority *out)
{
    if (name != NULL && !priority_parse(name, out))
        json_in_refuse(in, "priority",
                       "the value must be low, normal, high or critical");
}

static bool read_range(const json_t *pair, struct range *out)
{
    const json_t *begin = json_array_get(pair, 0);
    const json_t *end = json_array_get(pair, 1);

    if (json_array_size(pair) != 2 || !json_is_integer(begin) ||
        !json_is_integer(end) || json_integer_value(begin) < 0)
        return false;
    out->begin = (uint64_t)json_integer_value(begin);
    out->end = (uint64_t)json_integer_value(end);
    return json_integer_value(end) > json_integer_value(begin);
}

static void read_ranges(struct json_in *in, const json_t *ranges,
                        struct transfer_start_job *out)
{
    size_t len = json_array_size(ranges);

    if (len > RANGES_MAX) {
        json_in_refuse(in, "ranges", "at most %d ranges are allowed",
                       RANGES_MAX);
        return;
    }
    for (size_t i = 0; i < len && !in->failed; i++) {
        if (!read_range(json_array_get(ranges, i), &out->first[i]))
            json_in_refuse(in, "ranges",
                           "range %zu must be [begin, end] in bytes", i);
    }
    out->request.first_len = len;
}

static void read_base(struct json_in *in, const char *hash,
                      struct transfer_start_job *out)
{
    const json_t *is_automatic = json_in_any(in, "automatic_base");

    if (is_automatic != NULL && !json_is_boolean(is_automatic))
        json_in_refuse(in, "automatic_base", "the value must be true or false");
    if (hash == NULL || in->failed)
        return;
    out->request.is_base_optional = json_is_true(is_automatic);
    if (hash_parse(hash, &out->base) != ERR_OK)
        json_in_refuse(in, "base", "the value must be a hash");
    else if (out->request.is_sequence)
        json_in_refuse(in, "base", "only a blob of format raw can have a base");
    out->request.base = &out->base;
}

static void read_name(struct json_in *in, const char *name,
                      struct transfer_start_job *out)
{
    if (name == NULL || in->failed)
        return;
    if (!store_name_is_valid(name, strlen(name)))
        json_in_refuse(in, "name",
                       "the value must be a file name of 1 to %d bytes",
                       STORE_NAME_MAX);
    snprintf(out->name, sizeof out->name, "%s", name);
    out->request.name = out->name;
}

void read_transfer_options(struct json_in *in, struct transfer_request *out,
                           uint64_t *deadline_ms)
{
    double deadline_s = 0;

    if (!in->failed)
        in->failed = !long_poll_read_wait(in->call, &(uint64_t){0});
    snprintf(out->request_id, sizeof out->request_id, "%s", in->call->id);
    out->has_priority = true;
    out->priority = PRIORITY_NORMAL;
    read_priority(in, json_in_text(in, "priority"), &out->priority);
    json_in_integer(in, "max_bps", 0, BUCKET_MAX_RATE, &out->max_bps);
    json_in_number(in, "deadline_s", 0.001, 366.0 * 86400, &deadline_s);
    *deadline_ms = (uint64_t)(deadline_s * 1000);
}

static void read_start(struct json_in *in, struct transfer_start_job *out)
{
    struct transfer_request *rq = &out->request;
    const char *ticket = json_in_text(in, "ticket");
    const char *hash = json_in_text(in, "hash");
    json_t *peers = json_in_array(in, "peers");
    const char *format = json_in_text(in, "format");
    const char *base = json_in_text(in, "base");
    const char *name = json_in_text(in, "name");

    read_transfer_options(in, rq, &out->deadline_ms);
    read_keep(in, json_in_text(in, "keep"), &rq->keep);
    read_ranges(in, json_in_array(in, "ranges"), out);
    read_tag(in, json_in_text(in, "tag"), out);
    if (in->failed)
        return;
    if ((ticket != NULL) == (hash != NULL))
        json_in_refuse(
            in, "", "the request must have exactly one of `ticket` and `hash`");
    else if (ticket != NULL && format != NULL)
        json_in_refuse(in, "format", "the ticket already specifies the format");
    else if (ticket != NULL)
        read_ticket(in, ticket, out);
    else if (hash_parse(hash, &rq->hash) != ERR_OK)
        json_in_refuse(in, "hash", "the value must be a hash");
    if (in->failed)
        return;
    read_format(in, format, &rq->is_sequence);
    read_base(in, base, out);
    read_name(in, name, out);
    read_peers(in, peers, out);
}

void handle_transfer_start(struct call *c)
{
    struct transfer_start_job *start =
        call_job(c, sizeof *start, start_run, start_release);
    struct json_in in;

    if (start == NULL)
        return;
    start->sources = calloc(TRANSFER_MAX_SOURCES, sizeof *start->sources);
    if (start->sources == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    start->request.sources = start->sources;
    start->request.first = start->first;
    start->request.is_bare_hash = true;
    if (!json_in_open(&in, c))
        return;
    read_start(&in, start);
    if (json_in_end(&in))
        call_run_any(c, start_answered);
}

/* ---- http: get, patch, cancel -------------------------------------------*/

bool parse_transfer_id(const struct call *c, const char *text, uint64_t *out)
{
    struct event_since id;

    if (!event_since_parse(text, daemon_transfer_tag(c->daemon), &id) ||
        id.is_foreign || id.number == 0)
        return false;
    *out = id.number;
    return true;
}

bool read_transfer_id(struct call *c, uint64_t *out)
{
    if (parse_transfer_id(c, c->args[0], out))
        return true;
    reply_problem(c, PROBLEM_TRANSFER_NOT_FOUND,
                  "this node has no transfer '%.60s'", c->args[0]);
    return false;
}

/* A job about the transfer that the path names. NULL: replied. */
static struct transfer_job *make_job(struct call *c, job_fn *run)
{
    struct transfer_job *job = call_job(c, sizeof *job, run, transfer_release);

    return job != NULL && read_transfer_id(c, &job->id) ? job : NULL;
}

static void transfer_answered(struct call *c)
{
    const struct transfer_job *job = c->job;
    char etag[ETAG_MAX];

    transfer_etag(&job->transfer->info, etag);
    reply_json(
        c, 200,
        json_transfer(&job->transfer->info, daemon_transfer_tag(c->daemon)));
    reply_etag(c, etag, ETAG_PARTIAL);
}

void handle_transfer_get(struct call *c)
{
    uint64_t id;

    if (read_transfer_id(c, &id) && !transfer_wait(c, id) &&
        make_job(c, get_run) != NULL)
        call_run(c, SUBJECT_TRANSFER, transfer_answered);
}

void handle_transfer_cancel(struct call *c)
{
    if (make_job(c, cancel_run) != NULL)
        call_run(c, SUBJECT_TRANSFER, reply_no_content);
}

#define PATCH_STATES "the value must be paused or running"

/* Every state that GET reports is accepted. "queued" means the same as "running". */
static void read_patch_state(struct json_in *in, const char *text,
                             struct transfer_job *job)
{
    enum transfer_state s = 0;

    while (s < TRANSFER_CANCELLED && strcmp(text, transfer_state_name(s)) != 0)
        s++;
    if (strcmp(text, transfer_state_name(s)) != 0)
        json_in_refuse(in, "state", PATCH_STATES);
    job->patch.has_paused = true;
    job->patch.is_paused = s == TRANSFER_PAUSED;
    job->names_end = s >= TRANSFER_COMPLETED;
    job->end = s;
}

static void read_patch(struct json_in *in, struct transfer_job *job)
{
    struct transfer_patch *out = &job->patch;
    const char *state = json_in_text(in, "state");
    const char *priority = json_in_text(in, "priority");
    uint64_t position = 0;

    out->max_bps = UINT64_MAX;
    json_in_integer(in, "max_bps", 0, BUCKET_MAX_RATE, &out->max_bps);
    json_in_integer(in, "position", 1, 1000000, &position);
    read_priority(in, priority, &out->priority);
    if (state != NULL)
        read_patch_state(in, state, job);
    out->has_priority = priority != NULL;
    out->has_max_bps = out->max_bps != UINT64_MAX;
    out->position = (size_t)position;
}

static void patch_answered(struct call *c)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_RANGE)
        reply_invalid(c, "/state", PATCH_STATES);
    else if (job->err != ERR_OK)
        reply_err(c, job->err, SUBJECT_TRANSFER, &job->em);
    else
        transfer_answered(c);
}

void handle_transfer_patch(struct call *c)
{
    struct transfer_job *patch = make_job(c, patch_run);
    struct json_in in;

    if (patch == NULL || !json_in_open(&in, c))
        return;
    read_patch(&in, patch);
    if (json_in_end(&in))
        call_run_any(c, patch_answered);
}

/* ---- http: lists --------------------------------------------------------*/

static void list_answered(struct call *c)
{
    const struct transfer_list_job *list = c->job;
    const char *tag = daemon_transfer_tag(c->daemon);
    json_t *items = json_array();
    char next[40];

    for (size_t i = 0; i < list->len; i++)
        items = json_push(items, json_transfer(&list->items[i]->info, tag));
    if (list->more)
        snprintf(next, sizeof next, "%s-%" PRIu64, tag,
                 list->items[list->len - 1]->info.id);
    reply_transfer_page(c, items, list->more ? next : NULL);
}

static bool read_state(struct call *c, struct transfer_list_job *list)
{
    const char *text = uri_param(&c->uri, "state");

    if (text == NULL)
        return true;
    for (int s = TRANSFER_QUEUED; s <= TRANSFER_CANCELLED; s++) {
        if (strcmp(text, transfer_state_name((enum transfer_state)s)) == 0) {
            list->filter.has_state = true;
            list->filter.state = (enum transfer_state)s;
            return true;
        }
    }
    return refuse_param(c, "state", "unknown transfer state");
}

static bool read_cursor(struct call *c, struct transfer_list_job *list)
{
    const char *text = uri_param(&c->uri, "cursor");

    if (text == NULL || parse_transfer_id(c, text, &list->before))
        return true;
    reply_bad_cursor(c);
    return false;
}

/* The first hex digits of an id, or all of them. */
static bool read_source(struct call *c, struct transfer_list_job *list)
{
    const char *text = uri_param(&c->uri, "peer");
    size_t len = text != NULL ? strlen(text) : 0;

    if (text == NULL)
        return true;
    if (len < 8 || len >= sizeof list->filter.peer ||
        strspn(text, "0123456789abcdef") != len)
        return refuse_param(
            c, "peer",
            "the value must be the name of a peer, or 8 to 64 hex "
            "digits of its id");
    memcpy(list->filter.peer, text, len + 1);
    return true;
}

static void list_downloads(struct call *c)
{
    struct transfer_list_job *list =
        call_job(c, sizeof *list, list_run, list_release);

    if (list != NULL && read_limit(c, &list->limit) && read_state(c, list) &&
        read_source(c, list) && read_cursor(c, list))
        call_run(c, SUBJECT_TRANSFER, list_answered);
}

void handle_transfer_list(struct call *c)
{
    const char *text = uri_param(&c->uri, "direction");

    if (text == NULL || strcmp(text, "download") == 0)
        list_downloads(c);
    else if (strcmp(text, "upload") == 0)
        handle_uploads(c);
    else
        reply_invalid(c, "?direction", "the value must be download or upload");
}

/* ---- http: statistics, for charts ---------------------------------------*/

/* What has moved between this node and others, for charts. */
static json_t *json_totals(const struct traffic_bytes *b)
{
    return json_pack("{s:o, s:o}", "in", json_u64(b->in), "out",
                     json_u64(b->out));
}

static json_t *json_rates(const struct traffic_bytes *b)
{
    return json_pack("{s:o, s:o}", "in_bps", json_u64(b->in), "out_bps",
                     json_u64(b->out));
}

static json_t *json_traffic(const struct traffic_peer *p)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "id", json_node_id(&p->id),
                     "in", json_u64(p->total.in), "out", json_u64(p->total.out),
                     "in_bps", json_u64(p->rate.in), "out_bps",
                     json_u64(p->rate.out));
}

static json_t *json_points(const struct traffic_bytes *at, size_t len,
                           uint64_t from_ms, int step_s)
{
    json_t *in = json_array(), *out = json_array();

    for (size_t i = 0; i < len; i++) {
        in = json_push(in, json_u64(at[i].in));
        out = json_push(out, json_u64(at[i].out));
    }
    return json_pack("{s:o, s:i, s:o, s:o}", "from", json_time(from_ms),
                     "step_s", step_s, "in", in, "out", out);
}

static json_t *json_counts(const struct transfer_counts *n)
{
    return json_pack("{s:o, s:o, s:o}", "queued", json_u64(n->queued),
                     "running", json_u64(n->running), "paused",
                     json_u64(n->paused));
}

static void stats_answered(struct call *c)
{
    const struct transfer_stats_job *stats = c->job;
    const struct traffic_view *v = stats->view;

    reply_json(
        c, 200,
        json_pack(
            "{s:o, s:o, s:o, s:o, s:o, s:o}", "totals", json_totals(&v->total),
            "rates", json_rates(&v->rate), "peers",
            json_list(v->peers, v->peers_len, json_traffic), "seconds",
            json_points(v->seconds, v->seconds_len, stats->seconds_from_ms, 1),
            "minutes",
            json_points(stats->minutes, stats->minutes_len,
                        stats->minutes_from_ms, 60),
            "counts", json_counts(&stats->counts)));
}

void handle_transfer_stats(struct call *c)
{
    if (call_job(c, sizeof(struct transfer_stats_job), stats_run,
                 stats_release))
        call_run(c, SUBJECT_TRANSFER, stats_answered);
}

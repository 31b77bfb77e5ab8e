#include "cli/cmd/configs/follow_node.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "cli/client/get_copy.h"
#include "cli/cmd/configs/content_hash.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/util/opts.h"
#include "formats/file_tree.h"

/* Seconds; a long poll must end before API_STALL_S. */
#define LONG_POLL "50"

enum { REPORT_PATH_SIZE = 1024 + 1, NUMBER_SIZE = 24 };

static enum err translate(enum err e)
{
    return e == ERR_CONFLICT ? ERR_AGAIN : e;
}

static enum err fail_response(struct errmsg *em)
{
    err_set(em, "The node sent an invalid description of the revision.");
    return ERR_PROTO;
}

/* `v` is a configuration, a problem, or NULL. */
static void read_refusal(const json_t *v, struct node_refusal *out)
{
    const json_t *refused = json_object_get(v, "refused");

    out->revision = (json_int_t)api_u64(refused, "revision", 0);
    out->attempt = (json_int_t)api_u64(refused, "attempt", 0);
    out->counter = api_u64(refused, "counter", 0);
    err_set(&out->reason,
            "The node refuses revision %" JSON_INTEGER_FORMAT ", because %s.",
            out->revision, api_str(refused, "reason"));
}

/* As api_call(), but also reads the refusal from a problem. `*out` is then the problem's `delivery`,
 * which has the fields of a configuration without a current revision. */
static enum err get_configuration(struct cli *c, const char *path, json_t **out,
                                  struct node_refusal *refusal,
                                  struct errmsg *em)
{
    const struct http_request rq = {
        .method = "GET", .path = path, .stall_s = API_STALL_S};
    reply_auto_t reply = {0};
    json_auto_t *problem = NULL;
    enum err e = http_send(c->http, &rq, &reply, em);

    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    else
        problem_read_code(&reply, c->problem);
    if (e == ERR_OK)
        e = api_parse(&reply, out, em);
    if (e == ERR_OK)
        read_refusal(*out, refusal);
    else if (e == ERR_NOT_FOUND &&
             api_parse(&reply, &problem, &(struct errmsg){0}) == ERR_OK)
        read_refusal(problem, refusal);
    else
        *refusal = (struct node_refusal){0};
    if (problem != NULL)
        *out = json_incref(json_object_get(problem, "delivery"));
    return e;
}

/* `v` has the fields of a revision. */
static void read_revision(const json_t *v, struct revision *r)
{
    const char *mode = api_str(v, "mode");

    r->number = (json_int_t)api_u64(v, "revision", 0);
    r->is_rollback = api_u64(v, "rollback_of", 0) > 0;
    r->file_count = api_u64(v, "files", 0);
    r->is_file = strcmp(api_str(v, "kind"), "file") == 0;
    r->mode = ((*mode != '\0' ? (unsigned)strtoul(mode, NULL, 8) : ~0u) &
               MANIFEST_FOLDER_MODE) |
              S_IRWXU;
    snprintf(r->hash, sizeof r->hash, "%s", api_str(v, "hash"));
    snprintf(r->origin.revision, sizeof r->origin.revision,
             "%" JSON_INTEGER_FORMAT, r->number);
    r->statement = revision_statement(r->origin.config, v);
    snprintf(r->signature, sizeof r->signature, "%s",
             api_str(json_array_get(json_object_get(v, "signatures"), 0),
                     "signature"));
}

bool revision_of_record(const json_t *record, struct revision *r)
{
    read_revision(record, r);
    r->mode = (unsigned)api_u64(record, "mode", 0);
    r->is_signed = api_flag(record, "signed");
    return r->number > 0 && hash_parse(r->hash, &r->statement.hash) == ERR_OK;
}

/* Returns false if the response lacks a field. */
static bool read_release(const json_t *v, struct follow_offer *o)
{
    const json_t *release = json_object_get(v, "release");
    const json_t *staged = json_object_get(v, "staged");
    const json_t *fallbacks = json_object_get(v, "fallbacks");
    const char *instance = api_str(v, "instance");
    struct hash digest;

    o->staged = (int64_t)api_u64(staged, "revision", 0);
    o->settle_ms = api_u64(staged, "settle_s", 0) * 1000;
    o->wants_watch =
        json_is_object(release) ? api_flag(release, "watch") : o->staged > 0;
    o->wants_heartbeat = api_flag(release, "heartbeat");
    (void)!hash_parse(
        api_str(json_is_object(release) ? release : staged, "hash"),
        &o->release);
    for (size_t i = 0;
         i < json_array_size(fallbacks) && i < FOLLOW_FALLBACKS_MAX; i++) {
        const char *text = json_string_value(json_array_get(fallbacks, i));

        if (text != NULL &&
            hash_parse(text, &o->fallbacks[o->fallbacks_len]) == ERR_OK)
            o->fallbacks_len++;
    }
    hash_bytes(instance, strlen(instance), &digest);
    memcpy(&o->instance, &digest, sizeof o->instance);
    o->instance |= 1;
    return *instance != '\0' && json_is_array(fallbacks);
}

static void query_number(struct path *p, const char *name, uint64_t value)
{
    char number[NUMBER_SIZE];

    snprintf(number, sizeof number, "%" PRIu64, value);
    path_query(p, name, number);
}

static void query_change(struct path *p, const struct node_response *r)
{
    query_number(p, "after", (uint64_t)r->offer.revision.number);
    path_query(p, "wait", LONG_POLL);
    if (r->offer.attempt > 0)
        query_number(p, "attempt", (uint64_t)r->offer.attempt);
    query_number(p, "refused", (uint64_t)r->refusal.revision);
    if (r->offer.sequence > 0)
        query_number(p, "sequence", r->offer.sequence);
}

static enum err offer_revision(const json_t *v, struct node_response *r,
                               struct errmsg *em)
{
    struct follow_offer *o = &r->offer;

    read_revision(v, &r->revision);
    o->revision = (struct follow_revision){r->revision.number,
                                           r->revision.statement.hash};
    o->is_rollback = r->revision.is_rollback;
    o->counter = r->revision.statement.counter;
    return o->revision.number > 0 && text_is_hash(r->revision.hash)
               ? ERR_OK
               : fail_response(em);
}

enum err revision_read(struct cli *c, const char *name, bool takes_stages,
                       struct node_response *r, struct errmsg *em)
{
    struct follow_offer *o = &r->offer;
    const json_t *staged;
    json_auto_t *v = NULL;
    path_auto_t p = {0};
    bool has_current;
    enum err e;

    path_start(&p, "/api/v1/configs/");
    path_segment(&p, name);
    if (r->is_long_poll)
        query_change(&p, r);
    e = get_configuration(c, path_text(&p), &v, &r->refusal, em);
    r->revision = (struct revision){.origin.config = name};
    *o = (struct follow_offer){.refused = r->refusal.revision};
    has_current = e != ERR_NOT_FOUND || o->refused == 0;
    if (e != ERR_OK && strcmp(c->problem, "scope_missing") == 0)
        err_set(em,
                "%s\nTo report its status too, a follower needs the scope "
                "configs:follow.",
                em->text);
    if (e != ERR_OK && has_current)
        return translate(e);
    o->is_confirmed = api_flag(v, "confirmed");
    o->attempt = (int64_t)api_u64(v, "attempt", (uint64_t)r->refusal.attempt);
    o->epoch = api_u64(v, "epoch", 0);
    o->sequence = api_u64(v, "sequence", 0);
    if (!read_release(v, o))
        return fail_response(em);
    staged = json_object_get(v, "staged");
    if (takes_stages && api_flag(staged, "offered"))
        return offer_revision(staged, r, em);
    return has_current ? offer_revision(v, r, em) : ERR_OK;
}

/* stage_revision() then verifies the written files against the list. A follower without keys also
 * needs this check: between two requests, a member can give the number to an older signed revision. */
static enum err verify_list(const struct revision *r, struct errmsg *em)
{
    struct hash hash;
    enum err e = content_hash(&r->list, &hash);

    if (e == ERR_NOMEM ||
        (e == ERR_OK && hash_equal(&hash, &r->statement.hash)))
        return e;
    err_set(em, "The follower refuses it, because the node's list of files "
                "does not have the signed hash.");
    return ERR_MISMATCH;
}

enum err revision_list(struct cli *c, struct revision *r, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    blob_origin_path(&p, &r->origin, "/content", NULL);
    e = pages_walk(c, &p, file_list_add, &r->list, em);
    if (e != ERR_OK)
        return translate(e);
    if (r->is_file && (r->list.len != 1 || r->list.files != 1))
        return fail_response(em);
    if ((*r->signature != '\0' || r->is_signed) &&
        (e = verify_list(r, em)) != ERR_OK)
        return e;
    /* The follower would delete the files that a foreign list omits. */
    if (r->list.files < r->file_count)
        return fail_response(em);
    /* The node has fetched all files before it listed them. */
    for (size_t i = 0; i < r->list.len; i++)
        r->list.blobs[i].is_held = true;
    r->files = inventory_of_list(&r->list, r->is_file);
    return r->files != NULL ? ERR_OK : ERR_NOMEM;
}

enum err revision_download(struct cli *c, const struct revision *r,
                           struct tree_writer *writer, size_t *count,
                           struct errmsg *em)
{
    const atomic_bool may_write = true;
    const uint64_t total = PROGRESS_UNKNOWN;
    size_t *wanted = calloc(r->list.len + 1, sizeof *wanted);
    struct copy_config config = {.list = &r->list,
                                 .origin = &r->origin,
                                 .writer = writer,
                                 .wanted = wanted,
                                 .label = "",
                                 .total = &total,
                                 .may_write = &may_write};
    struct cli quiet = *c;
    enum err e;

    if (wanted == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < r->list.len; i++)
        if (tree_writer_wants(writer, i))
            wanted[config.len++] = i;
    quiet.quiet = true;
    writer->config.fetch = copy_fill;
    e = config.len > 0 ? copy_files(&quiet, &config, em) : ERR_OK;
    free(wanted);
    *count = config.len;
    return translate(e);
}

void revision_clear(struct revision *r)
{
    file_list_clear(&r->list);
    json_decref(r->files);
}

/* These two return NULL for zero. */
static json_t *pack_number(int64_t number)
{
    return number > 0 ? json_integer(number) : NULL;
}

static json_t *pack_hash(const struct hash *hash)
{
    char text[HASH_TEXT_SIZE];

    hash_format(hash, text);
    return follow_has_hash(hash) ? json_string(text) : NULL;
}

static json_t *pack_outcome(const struct follow_report *r)
{
    const struct follow_message *m = &r->message;
    /* A refusal may come without a configuration, and thus without an epoch. */
    bool is_refusal = r->status.cause == FOLLOW_CAUSE_REFUSAL;
    char path[REPORT_PATH_SIZE], reason[ERRMSG_MAX];

    utf8_copy_text(path, sizeof path, r->path, strlen(r->path));
    utf8_copy_text(reason, sizeof reason, m->reason.text,
                   strlen(m->reason.text));
    /* Without `stages`, a node of 0.9.0 offers no staged revision to the follower. */
    return json_pack(
        "{s:s, s:b, s:o?, s:o?, s:o?, s:b, s:o*, s:o*, s:o*}", "path", path,
        "once", (int)r->options.is_once, "revision",
        pack_number(r->status.applied), "failed_revision",
        pack_number(r->status.failed.number), "error",
        *reason == '\0'
            ? NULL
            : json_sprintf("%s%s%s", reason, *m->output != '\0' ? "\n" : "",
                           m->output),
        "stages", 1, "attempt", pack_number(r->status.attempt), "counter",
        pack_number(
            (int64_t)(is_refusal ? r->refusal.counter : r->status.counter)),
        "epoch", pack_number(is_refusal ? 0 : (int64_t)r->offer.epoch));
}

static json_t *pack_health(const struct follow_report *r)
{
    static const char *const names[] = {[FOLLOW_UNKNOWN] = "unknown",
                                        [FOLLOW_UP] = "up",
                                        [FOLLOW_DOWN] = "down"};
    const struct follow_status *s = &r->status;

    return json_pack(
        "{s:o*, s:o*, s:s, s:b, s:b, s:b, s:b}", "hash", pack_hash(&s->hash),
        "failed_hash", pack_hash(&s->failed.hash), "health",
        r->options.has_health ? names[s->health] : "none", "trial",
        (int)s->is_on_trial, "checked", (int)s->is_checked, "stopped",
        (int)r->is_stopped, "presence", (int)!r->options.is_once);
}

enum err follow_report_send(struct cli *c, const struct follow_report *report,
                            struct errmsg *em)
{
    const struct thing t = {.method = "POST",
                            .prefix = "/api/v1/configs/",
                            .name = report->name,
                            .suffix = "/followers"};
    json_auto_t *body = pack_outcome(report), *response = NULL;
    enum err e;

    if (body == NULL || json_object_update_new(body, pack_health(report)) != 0)
        return ERR_NOMEM;
    e = thing_call(c, &t, body, &response, em);
    /* A report that counts as delivered is not repeated. The node's response has no body. */
    if (response != NULL) {
        err_set(em, "the response is unexpected; is it a firn node?");
        return ERR_PROTO;
    }
    return translate(e);
}

enum err follow_presence_send(struct cli *c, const char *name, const char *path,
                              struct errmsg *em)
{
    char text[REPORT_PATH_SIZE];
    json_auto_t *v = NULL;
    path_auto_t p = {0};

    utf8_copy_text(text, sizeof text, path, strlen(path));
    path_start(&p, "/api/v1/configs/");
    path_segment(&p, name);
    path_query(&p, "presence", text);
    path_query(&p, "wait", LONG_POLL);
    return get_configuration(c, path_text(&p), &v, &(struct node_refusal){0},
                             em);
}

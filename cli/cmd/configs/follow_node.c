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
#include "cli/cmd/configs/publish_status.h"
#include "cli/util/opts.h"
#include "formats/file_tree.h"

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

    out->is_supported = refused != NULL;
    out->revision = (json_int_t)api_u64(refused, "revision", 0);
    out->attempt = (json_int_t)api_u64(refused, "attempt", 0);
    out->counter = api_u64(refused, "counter", 0);
    err_set(&out->reason,
            "The node refuses revision %" JSON_INTEGER_FORMAT ", because %s.",
            out->revision, api_str(refused, "reason"));
}

/* As api_call(), but also reads the refusal from a problem. */
static enum err get_configuration(struct cli *c, const char *path, json_t **out,
                                  struct node_refusal *refusal,
                                  struct errmsg *em)
{
    const struct http_request rq = {
        .method = "GET", .path = path, .stall_s = API_STALL_S};
    struct http_reply reply = {0};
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
        refusal->is_supported = false; /* an older node may respond next */
    http_reply_clear(&reply);
    return e;
}

/* `v` has the fields of a revision. */
static void read_revision(const json_t *v, struct revision *r)
{
    const char *mode = api_str(v, "mode");

    r->number = (json_int_t)api_u64(v, "revision", 0);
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
    r->is_signed = json_is_true(json_object_get(record, "signed"));
    return r->number > 0 && hash_parse(r->hash, &r->statement.hash) == ERR_OK;
}

enum err revision_read(struct cli *c, struct revision *r, json_int_t after,
                       json_int_t attempt, unsigned wait_s,
                       struct node_refusal *refusal, struct errmsg *em)
{
    char number[NUMBER_SIZE];
    const json_t *staged;
    json_auto_t *v = NULL;
    path_auto_t p = {0};
    enum err e;

    path_start(&p, "/api/v1/configs/");
    path_segment(&p, r->origin.config);
    if (wait_s > 0) {
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, after);
        path_query(&p, "after", number);
        snprintf(number, sizeof number, "%u", wait_s);
        path_query(&p, "wait", number);
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, attempt);
        path_query(&p, "attempt", attempt > 0 ? number : NULL);
        snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT,
                 refusal->revision);
        path_query(&p, "refused", refusal->is_supported ? number : NULL);
        snprintf(number, sizeof number, "%" PRIu64, r->sequence);
        path_query(&p, "sequence",
                   r->sequence > 0 && refusal->is_supported ? number : NULL);
    }
    e = get_configuration(c, path_text(&p), &v, refusal, em);
    if (e != ERR_OK && strcmp(c->problem, "scope_missing") == 0)
        err_set(em,
                "%s\nTo report its status too, a follower needs the scope "
                "configs:follow.",
                em->text);
    if (e != ERR_OK)
        return translate(explain_old_node(c, e, em));
    staged = json_object_get(v, "staged");
    r->attempt = (json_int_t)api_u64(v, "attempt", 0);
    r->epoch = api_u64(v, "epoch", 0);
    r->is_confirmed = json_is_true(json_object_get(v, "confirmed"));
    r->sequence = api_u64(v, "sequence", 0);
    r->staged = (json_int_t)api_u64(staged, "revision", 0);
    r->settle_s = api_u64(staged, "settle_s", 0);
    read_revision(r->takes_stages &&
                          json_is_true(json_object_get(staged, "offered"))
                      ? staged
                      : v,
                  r);
    return r->number > 0 && text_is_hash(r->hash) ? ERR_OK : fail_response(em);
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
    /* pages_walk() also succeeds if a signal has ended it early. */
    if (e != ERR_OK || interrupt_seen())
        return e != ERR_OK ? translate(e) : ERR_CANCELLED;
    if (r->is_file && (r->list.len != 1 || r->list.files != 1))
        return fail_response(em);
    if ((*r->signature != '\0' || r->is_signed) &&
        (e = verify_list(r, em)) != ERR_OK)
        return e;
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

static json_t *pack_revision(json_int_t number)
{
    return number > 0 ? json_integer(number) : json_null();
}

enum err follow_report_send(struct cli *c, const struct follow_report *report,
                            struct errmsg *em)
{
    const struct thing t = {.method = "POST",
                            .prefix = "/api/v1/configs/",
                            .name = report->name,
                            .suffix = "/followers"};
    char path[REPORT_PATH_SIZE], reason[ERRMSG_MAX];
    json_auto_t *body = NULL;
    enum err e;

    utf8_copy_text(path, sizeof path, report->path, strlen(report->path));
    utf8_copy_text(reason, sizeof reason, report->reason,
                   strlen(report->reason));
    body = json_pack("{s:s, s:b, s:o, s:o, s:o}", "path", path, "once",
                     (int)report->is_once, "revision",
                     pack_revision(report->applied), "failed_revision",
                     pack_revision(report->failed), "error",
                     *report->reason == '\0'
                         ? json_null()
                         : json_sprintf("%s%s%s", reason,
                                        *report->output != '\0' ? "\n" : "",
                                        report->output));
    e = body != NULL ? ERR_OK : ERR_NOMEM;
    if (e == ERR_OK && report->takes_stages &&
        json_object_set_new(body, "stages", json_true()) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK && report->attempt > 0 &&
        json_object_set_new(body, "attempt", json_integer(report->attempt)) !=
            0)
        e = ERR_NOMEM;
    if (e == ERR_OK && report->counter > 0 &&
        json_object_set_new(body, "counter",
                            json_integer((json_int_t)report->counter)) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK && report->epoch > 0 &&
        json_object_set_new(body, "epoch",
                            json_integer((json_int_t)report->epoch)) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK)
        e = thing_call(c, &t, body, NULL, em);
    return translate(e);
}

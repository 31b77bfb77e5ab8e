/* GET /blobs/{hash}/holds: why this node keeps a file, and the commands that release it. */
#include "server/api/files/holds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "server/api/routes.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct holds_job {
    struct http_job job;
    struct hash hash;
    /* ---- */
    struct hold_item *at;
    size_t len;
};

/* A token's rules apply to the name of an image, without its version. */
bool caller_may_see_hold(const struct caller *who, enum hold_kind kind,
                         const char *name)
{
#define SCOPE_OF(name, text, blocks, reason, prefix, is_reserved, drain,       \
                 scope, release)                                               \
    SCOPE_##scope##_READ,
    static const enum scope scopes[] = {HOLD_KINDS(SCOPE_OF)};
    char head[IMAGE_NAME_SIZE];

    snprintf(head, sizeof head, "%.*s", (int)strcspn(name, ":"), name);
    return caller_may_name(who, scopes[kind], head);
}

bool caller_may_see_item(const struct caller *who, const struct hold_item *item)
{
    return caller_may_see_hold(
        who, item->kind,
        item->kind == HOLD_OVERLAY && !item->is_on_version ? "" : item->name);
}

static void on_listed(enum err e, const struct hold_item *at, size_t len,
                      void *arg)
{
    struct holds_job *j = arg;

    if (e == ERR_OK && job_is_open(&j->job)) {
        j->at = calloc(len, sizeof *at);
        if (j->at != NULL) {
            memcpy(j->at, at, len * sizeof *at);
            j->len = len;
        } else {
            e = ERR_NOMEM;
        }
    }
    job_finish(&j->job, e);
}

static void run_list(void *arg)
{
    struct holds_job *j = arg;

    if (j->job.daemon->fleet->holds != NULL)
        holds_list(j->job.daemon->fleet->holds, &j->hash, true,
                   job_watch_reader(&j->job), on_listed, j);
    else
        job_finish(&j->job, ERR_CLOSED);
}

static void release_list(void *arg)
{
    free(((struct holds_job *)arg)->at);
}

static json_t *json_command(const struct hold_item *item)
{
    const char *command = hold_kinds[item->kind].release;
    const char *first = item->arguments[0], *second = item->arguments[1];

    if (item->is_superseded)
        return json_string("firn prune --superseded");
    /* After a join, the cluster can have other content as this version. */
    if (item->is_unlisted)
        return json_sprintf("%s %s%s", hold_kinds[HOLD_TAG].release,
                            hold_kinds[HOLD_IMAGE].prefix,
                            shell_word(first).text);
    if (command == NULL || *first == '\0')
        return json_null();
    return json_sprintf("%s%s %s%s%s", command,
                        *first == '-' || *second == '-' ? " --" : "",
                        shell_word(first).text, *second != '\0' ? " " : "",
                        *second != '\0' ? shell_word(second).text : "");
}

static json_t *json_hold(const struct call *c, const struct hold_item *item)
{
    bool is_visible = caller_may_see_item(&c->caller, item);

    return json_pack(
        "{s:s, s:s?, s:o, s:o}", "kind", hold_kinds[item->kind].text, "name",
        is_visible ? item->name : NULL, "hash", json_hash(&item->hash),
        "release", is_visible ? json_command(item) : json_null());
}

static void reply_holds(struct call *c)
{
    const struct holds_job *j = c->job;
    json_t *items = json_array(), *versions = json_array();

    for (size_t i = 0; i < j->len; i++)
        if (j->at[i].is_on_version)
            versions = json_push(versions, json_hold(c, &j->at[i]));
        else
            items = json_push(items, json_hold(c, &j->at[i]));
    reply_json(
        c, 200,
        json_pack("{s:o, s:o}", "holds", items, "version_holds", versions));
}

void handle_file_holds(struct call *c)
{
    struct holds_job *j = call_job(c, sizeof *j, run_list, release_list);

    if (j != NULL && read_hash(c, c->args[0], &j->hash))
        call_run(c, SUBJECT_BLOB, reply_holds);
}

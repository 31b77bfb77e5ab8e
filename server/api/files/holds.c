/* GET /files/{hash}/holds: why this node keeps a file, and the commands that release it. */
#include "server/api/files/holds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/api/routes.h"
#include "server/holds/holds.h"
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

    if (j->job.daemon->holds != NULL)
        holds_list(j->job.daemon->holds, &j->hash, on_listed, j);
    else
        job_finish(&j->job, ERR_CLOSED);
}

static void release_list(void *arg)
{
    free(((struct holds_job *)arg)->at);
}

/* Append a word for a POSIX shell. Any member can choose a name. */
static char *append_word(char *to, const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyz"
                                "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-:/@+";
    bool is_quoted = word[strspn(word, plain)] != '\0';

    *to++ = ' ';
    if (is_quoted)
        *to++ = '\'';
    for (; *word != '\0'; word++) {
        if (*word == '\'')
            to = mempcpy(to, "'\\'", 3);
        *to++ = *word;
    }
    if (is_quoted)
        *to++ = '\'';
    *to = '\0';
    return to;
}

static json_t *json_command(const struct hold_item *item)
{
    const char *command = hold_kinds[item->kind].release;
    char words[4 * sizeof item->arguments + 8], *to = words;

    if (item->is_superseded)
        return json_string("firn prune --superseded");
    if (command == NULL || *item->arguments[0] == '\0')
        return json_null();
    if (*item->arguments[0] == '-' || *item->arguments[1] == '-')
        to = append_word(to, "--");
    for (size_t i = 0; i < 2 && *item->arguments[i] != '\0'; i++)
        to = append_word(to, item->arguments[i]);
    return json_sprintf("%s%s", command, words);
}

static json_t *json_hold(const struct call *c, const struct hold_item *item)
{
    bool is_visible = caller_may_see_hold(
        &c->caller, item->kind,
        item->kind == HOLD_OVERLAY && !item->is_on_version ? "" : item->name);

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

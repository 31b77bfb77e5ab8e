#include "cli/cmd/files/change.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/shell.h"
#include "cli/client/resolve.h"
#include "cli/util/confirm.h"
#include "cli/util/human.h"
#include "cli/util/opts.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "store/named/hold_kinds.h"

#define WAIT_S "3600" /* for the copies */

struct file_change file_change_make(const struct opts *o, const char *name)
{
    return (struct file_change){.name = name,
                                .waits = opts_has(o, "wait"),
                                .consent = opts_has(o, "force") ? CONSENT_FORCED
                                           : confirm_is_needed(o)
                                               ? CONSENT_ASK
                                               : CONSENT_NONE};
}

void file_change_set_mode(struct file_change *f, unsigned mode)
{
    snprintf(f->mode, sizeof f->mode, "%03o", mode & 0777);
}

void file_change_set_mtime(struct file_change *f, const struct manifest_time *t)
{
    if (t->is_known)
        manifest_time_format(t, f->mtime);
}

static bool is_foreign_refusal(const struct cli *c)
{
    return strcmp(c->problem, "foreign_file") == 0;
}

bool file_is_consumer_refusal(const struct cli *c)
{
    return strcmp(c->problem, "cluster_consumer") == 0;
}

bool file_needs_question(const struct cli *c, const struct file_change *f)
{
    return is_foreign_refusal(c) && f->consent == CONSENT_ASK;
}

/* ---- requests ---- */

static void add_query(struct path *p, const char *name, const char *value)
{
    if (value != NULL && *value != '\0')
        path_query(p, name, value);
}

static void start_path(const struct file_change *f, struct path *out)
{
    path_file(out, f->name);
    if (f->consent != CONSENT_FORCED && *f->confirmed == '\0')
        path_query(out, "only_own", "true");
}

void file_change_path(const struct file_change *f, struct path *out)
{
    start_path(f, out);
    add_query(out, "mode", f->mode);
    add_query(out, "mtime", f->mtime);
    add_query(out, "file_name", f->file_name);
    add_query(out, "wait", f->waits ? WAIT_S : NULL);
}

/* `*out` is the response, which may be a problem, or NULL. The request has no time limit, because the
 * node may be fetching the content, or waiting for its copies. */
static enum err send_change(struct cli *c, const struct file_change *f,
                            const char *method, struct path *path, json_t **out,
                            struct errmsg *em)
{
    char etag[HASH_TEXT_SIZE + 2];
    struct http_request rq = {.method = method, .path = path_text(path)};
    reply_auto_t reply = {0};
    enum err e;

    snprintf(etag, sizeof etag, "\"%s\"", f->confirmed);
    rq.if_match = *f->confirmed != '\0' ? etag : NULL;
    *out = NULL;
    *c->problem = '\0';
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (e == ERR_OK && reply.status != 204)
        return api_parse(&reply, out, em);
    if (is_foreign_refusal(c))
        *out =
            json_loadb((const char *)reply.body.ptr, reply.body.len, 0, NULL);
    if (strcmp(c->problem, "precondition_failed") == 0)
        problem_reword(em, "The file has changed since you confirmed. Run the "
                           "command again.");
    return e;
}

/* ---- the file of another member ---- */

/* `old` is the item of the file that the change would end. */
static enum err confirm(struct cli *c, struct file_change *f, const char *verb,
                        const json_t *old, struct errmsg *em)
{
    const char *writer = api_str(old, "writer_name");
    char who[64], size[HUMAN_SIZE], age[HUMAN_SIZE], question[512];
    uint64_t now_ms = clock_wall_ms(), written_ms = now_ms;

    term_clean(*writer != '\0' ? writer : api_str(old, "writer"), who,
               sizeof who);
    human_size(api_u64(old, "size", 0), size);
    (void)when_parse(api_str(old, "time"), &written_ms);
    human_age(now_ms > written_ms ? (now_ms - written_ms) / 1000 : 0, age);
    if (f->consent != CONSENT_ASK || f->defers_question) {
        err_set(em,
                "%s wrote the %s \"%s\" (%s, %s ago). To %s it in the whole "
                "cluster, add --force.",
                who, api_str(old, "kind"),
                manifest_show(slice_of_string(f->name)).text, size, age, verb);
        return ERR_CONFLICT;
    }
    snprintf(question, sizeof question,
             "%s wrote \"%s\" (%s, %s ago). Do you want to %s it in the whole "
             "cluster?",
             who, manifest_show(slice_of_string(f->name)).text, size, age,
             verb);
    progress_erase();
    *c->problem = '\0';
    if (!confirm_ask(question)) {
        err_set(em, "The file was not changed.");
        return ERR_CANCELLED;
    }
    snprintf(f->confirmed, sizeof f->confirmed, "%s", api_str(old, "hash"));
    err_set(em, "%s", "");
    return ERR_OK;
}

enum err file_check(struct cli *c, struct file_change *f, uint64_t size,
                    bool *is_consumer, struct errmsg *em)
{
    json_auto_t *response = NULL;
    path_auto_t p = {0};
    const json_t *old;
    enum err e;

    start_path(f, &p);
    path_query(&p, "dry_run", "true");
    add_query(&p, "kind", f->kind);
    e = send_change(c, f, "PUT", &p, &response, em);
    *is_consumer = api_is_absent(c, e, API_ABSENT("cluster_consumer"), em);
    if (!is_foreign_refusal(c))
        return *is_consumer ? ERR_OK : e;
    old = json_object_get(response, "file");
    /* Writing the same content needs no consent, and only the upload shows whether it is the same. */
    if (f->consent == CONSENT_NONE && size == api_u64(old, "size", 0) &&
        api_is_absent(c, e, API_ABSENT("foreign_file"), em))
        return ERR_OK;
    return confirm(c, f, "replace", old, em);
}

static enum err send_once(struct cli *c, const struct file_change *f,
                          bool is_deletion, json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};

    if (is_deletion) {
        start_path(f, &p);
    } else {
        file_change_path(f, &p);
        add_query(&p, "hash", f->hash);
        add_query(&p, "kind", f->kind);
    }
    return send_change(c, f, is_deletion ? "DELETE" : "PUT", &p, out, em);
}

static enum err send_with_consent(struct cli *c, struct file_change *f,
                                  bool is_deletion, json_t **item,
                                  struct errmsg *em)
{
    json_auto_t *first = NULL, *second = NULL;
    enum err e = send_once(c, f, is_deletion, &first, em);

    if (is_foreign_refusal(c)) {
        e = confirm(c, f, is_deletion ? "delete" : "replace",
                    json_object_get(first, "file"), em);
        if (e == ERR_OK)
            e = send_once(c, f, is_deletion, &second, em);
    }
    *item = e == ERR_OK ? json_incref(second != NULL ? second : first) : NULL;
    return e;
}

enum err file_write(struct cli *c, struct file_change *f, json_t **item,
                    struct errmsg *em)
{
    return send_with_consent(c, f, false, item, em);
}

enum err file_delete(struct cli *c, struct file_change *f, json_t **item,
                     struct errmsg *em)
{
    return send_with_consent(c, f, true, item, em);
}

/* ---- tags ---- */

/* The tag would write this file too, but without its mode and its file name, and without asking. */
static enum err write_file_of_tag(struct cli *c, const struct file_change *f,
                                  const char *tag, struct errmsg *em)
{
    struct file_change copy = *f;
    json_auto_t *item = NULL;
    enum err e;

    if ((f->name != NULL && strcmp(f->name, tag) == 0) ||
        file_name_fault(slice_of_string(tag)) != NULL ||
        hold_parse_tag(tag, NULL) != HOLD_TAG)
        return ERR_OK;
    copy.name = tag;
    if (f->name != NULL)
        *copy.confirmed = '\0';
    e = file_write(c, &copy, &item, em);
    file_note_replacement(c, item);
    return api_is_absent(c, e,
                         API_ABSENT("folder_conflict", "cluster_consumer"), em)
               ? ERR_OK
               : e;
}

enum err file_set_tag(struct cli *c, const struct file_change *f,
                      const char *tag, const char *hash, bool is_collection,
                      struct errmsg *em)
{
    const struct thing t = {.method = "PUT",
                            .prefix = "/api/v1/tags/",
                            .name = tag,
                            .query = "?keep=tag",
                            .is_slow = true};
    json_auto_t *body = json_pack("{s:s, s:s*}", "hash", hash, "format",
                                  is_collection ? "hash_seq" : NULL);
    enum err e = body != NULL ? write_file_of_tag(c, f, tag, em) : ERR_NOMEM;

    return e == ERR_OK ? thing_call(c, &t, body, NULL, em) : e;
}

/* ---- notes ---- */

/* A terminal shows neither control characters nor invalid UTF-8, so such a value is escaped. */
static void put_option(const char *option, const char *value)
{
    char shown[FILE_NAME_SIZE];

    if (*value == '\0')
        return;
    fprintf(stderr, " --%s%c", option, *value == '-' ? '=' : ' ');
    term_clean(value, shown, sizeof shown);
    if (strcmp(shown, value) == 0) {
        fputs(shell_word(value).text, stderr);
        return;
    }
    fputs("$'", stderr);
    for (const unsigned char *at = (const void *)value; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~' || *at == '\'' || *at == '\\')
            fprintf(stderr, "\\%03o", *at);
        else
            fputc(*at, stderr);
    }
    fputc('\'', stderr);
}

static void note_undo(const struct cli *c, const char *verb, const json_t *old)
{
    char name[FILE_NAME_SIZE], file_name[MANIFEST_PART_MAX + 1];

    if (c->quiet || c->json)
        return;
    resolve_item_name(old, name);
    resolve_item_text(old, "file_name", file_name, sizeof file_name);
    fflush(stdout);
    cli_note(c, "%s %s. To undo that, run:", verb,
             manifest_show(slice_of_string(name)).text);
    fputs("  firn add", stderr);
    put_option("name", name);
    put_option("hash", api_str(old, "hash"));
    put_option("mode", api_str(old, "mode"));
    put_option("mtime", api_str(old, "mtime"));
    put_option("file-name", file_name);
    fputs(strcmp(api_str(old, "kind"), "folder") == 0 ? " --folder\n" : "\n",
          stderr);
}

void file_note_deletion(const struct cli *c, const json_t *old)
{
    note_undo(c, "Deleted", old);
}

void file_note_replacement(const struct cli *c, const json_t *item)
{
    const json_t *old = json_object_get(item, "previous");
    static bool is_isolation_noted;

    if (api_flag(item, "isolated") && !is_isolation_noted) {
        is_isolation_noted = true;
        cli_note(c,
                 "No other member responds, so only this node has what you "
                 "have stored. It will replace any version that was written "
                 "elsewhere until now; `firn ls --former` then lists those.");
    }
    if (json_is_object(old) &&
        strcmp(api_str(old, "hash"), api_str(item, "hash")) != 0)
        note_undo(c, "Replaced", old);
}

void file_note_consumer(const struct cli *c)
{
    static bool is_noted;

    if (!is_noted)
        cli_note(c, "This node is a consumer, so it keeps the content as a "
                    "blob, and not as a file of the cluster.");
    is_noted = true;
}

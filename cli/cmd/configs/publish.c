/* firn publish: the options and help of all its actions, and the actions that change a
 * configuration. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/shell.h"
#include "cli/client/delta_body.h"
#include "cli/client/upload.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/configs/publish_sign.h"
#include "cli/cmd/configs/publish_status.h"
#include "cli/cmd/configs/publish_tar.h"
#include "cli/cmd/configs/publish_tree.h"
#include "cli/cmd/labels.h"
#include "cli/cmd/rollouts.h"
#include "cli/util/human.h"
#include "cli/util/stat_cache.h"
#include "cli/util/tree_read.h"

#define NODE_WAIT_MAX_S 600

static bool parse_revision(const char *text, uint64_t *out)
{
    size_t len = strlen(text);

    *out = strtoull(text, NULL, 10);
    return len > 0 && len < 16 && strspn(text, "0123456789") == len;
}

/* Send `rq` to the configuration, with the condition of --if-revision. `out` may be NULL. */
static enum err send_change(struct cli *c, const struct opts *o,
                            struct http_request rq, json_t **out,
                            struct errmsg *em)
{
    const char *expected = opts_value(o, "if-revision");
    reply_auto_t reply = {0};
    char etag[HTTP_ETAG_SIZE];
    uint64_t revision = 0;
    enum err e;

    if (expected != NULL && !parse_revision(expected, &revision)) {
        err_set(em, "--if-revision must be a revision, or 0 for a new name");
        return ERR_INVALID;
    }
    snprintf(etag, sizeof etag, "\"%" PRIu64 "\"", revision);
    rq.if_match = revision != 0 ? etag : NULL;
    rq.if_none_match = expected != NULL && revision == 0 ? "*" : NULL;
    rq.stall_s = NODE_WAIT_MAX_S + API_STALL_S;
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (reply.status == 412)
        err_set(em,
                "The current revision of %s is %.*s, so nothing was changed.",
                opts_arg(o, 0),
                reply.etag[0] == '"' ? (int)strcspn(reply.etag + 1, "\"") : 4,
                reply.etag[0] == '"' ? reply.etag + 1 : "none");
    if (e == ERR_OK && out != NULL)
        e = api_parse(&reply, out, em);
    return e;
}

static void start_path(struct path *p, const struct opts *o, const char *suffix)
{
    path_start(p, CONFIGS_PATH "/");
    path_segment(p, opts_arg(o, 0));
    path_fixed(p, suffix);
}

static enum err print_revision(const struct cli *c, const json_t *v,
                               bool is_signed)
{
    uint64_t revision = api_u64(v, "revision", 0),
             files = api_u64(v, "files", 0);
    const char *name = api_str(v, "name");
    const char *stages = api_str(json_object_get(v, "staged"), "stages");
    char size[HUMAN_SIZE];

    if (c->json)
        return cli_print_json(v);
    human_size(api_u64(v, "bytes", 0), size);
    if (c->quiet)
        printf("%" PRIu64 "\n", revision);
    else if (!api_flag(v, "changed"))
        printf("Revision %" PRIu64 " of %s already has this content%s.\n",
               revision, name, is_signed ? ", and was signed again" : "");
    else if (api_u64(v, "rollback_of", 0) != 0)
        printf("Published revision %" PRIu64 " of %s with the content of "
               "revision %" PRIu64 ".\n",
               revision, name, api_u64(v, "rollback_of", 0));
    else
        printf("Published revision %" PRIu64 " of %s (%" PRIu64
               " %s, %s)%s%s.\n",
               revision, name, files, files == 1 ? "file" : "files", size,
               *stages != '\0' ? " in the stages " : "", stages);
    return ERR_OK;
}

static void add_plan(struct path *p, const struct opts *o)
{
    if (!publish_has_plan(o))
        return;
    path_query(p, "tolerate", opts_value(o, "tolerate"));
    path_query(p, "stages", opts_value(o, "stages"));
    path_query(p, "settle", opts_value(o, "settle"));
    path_query(p, "stage_timeout", opts_value(o, "timeout"));
}

static void warn_of_stages(struct cli *c, const char *plan)
{
    char *copy = strdup(plan), *rest = copy, *stage;

    while ((stage = strsep(&rest, ",")) != NULL)
        labels_warn_unmatched_one(c, stage);
    free(copy);
}

/* Send a request that makes a revision, and print the result. */
static enum err make_revision(struct cli *c, const struct opts *o,
                              struct path *p, struct http_request rq,
                              struct published *out, struct errmsg *em)
{
    json_auto_t *v = NULL;
    unsigned timeout_s;
    char wait[16];
    enum err e = publish_timeout(o, &timeout_s, em);

    snprintf(wait, sizeof wait, "%u",
             timeout_s < NODE_WAIT_MAX_S ? timeout_s : NODE_WAIT_MAX_S);
    path_query(p, "wait", wait);
    add_plan(p, o);
    rq.path = path_text(p);
    if (e == ERR_OK)
        e = send_change(c, o, rq, &v, em);
    if (e == ERR_OK)
        e = print_revision(c, v, signer_is_requested(o));
    fflush(stdout);
    if (e == ERR_OK && json_is_false(json_object_get(v, "replicated")))
        cli_note(c, "Warning: no other member has a replica yet. If this node "
                    "is lost, so is the revision.");
    *out = published_read(v);
    if (e == ERR_OK && publish_has_plan(o))
        publish_warn(c, o);
    if (e == ERR_OK && opts_has(o, "stages"))
        warn_of_stages(c, opts_value(o, "stages"));
    if (e == ERR_OK && opts_has(o, "stages") && api_flag(v, "changed") &&
        json_is_null(json_object_get(v, "staged")))
        cli_note(c, "The first revision has no stages, because no follower has "
                    "reported yet.");
    return e;
}

static enum err put_tree(struct cli *c, const struct opts *o,
                         const struct signer *signer,
                         const struct tar_source *tar, struct http_request body,
                         struct published *out, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e = ERR_OK;

    start_path(&p, o, "");
    path_query(&p, "kind", tar->is_file ? "file" : NULL);
    path_query(&p, "links", opts_has(o, "links") ? "true" : NULL);
    path_query(&p, "reuse", tar->reuses ? "true" : NULL);
    path_query(&p, "message", opts_value(o, "message"));
    if (signer != NULL)
        e = publish_sign_tree(c, signer, opts_arg(o, 0), tar->list, &p, em);
    body.method = "PUT";
    body.awaits_consent = true;
    return e == ERR_OK ? make_revision(c, o, &p, body, out, em) : e;
}

/* The current revision may be another publisher's, or the node may lack its content.
 * None of these problems follows a publication. */
static bool is_reuse_refused(const struct cli *c)
{
    static const char *const codes[] = {
        "invalid_request", "config_not_found", "collection_not_found",
        "blob_partial",    "file_missing",     "hash_mismatch"};

    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(c->problem, codes[i]) == 0)
            return true;
    return false;
}

/* Returns ERR_AGAIN if the archive must be sent as it is. */
static enum err put_tree_delta(struct cli *c, const struct opts *o,
                               const struct signer *signer,
                               struct tar_source *tar, struct published *out,
                               struct errmsg *em)
{
    const struct delta_source source = {
        .read = tar_source_read, .rewind = tar_source_rewind, .arg = tar};
    uint64_t bytes = tar_source_bytes(tar);
    struct delta_body delta;
    path_auto_t base = {0};
    enum err e = ERR_AGAIN;

    if (bytes < DELTA_MIN || upload_is_local(c) ||
        delta_body_open(&delta, &source, NULL, bytes) != ERR_OK)
        return e;
    start_path(&base, o, "/upload-base");
    if (delta_body_find_base(c, &delta, &base))
        e = put_tree(c, o, signer, tar,
                     delta_body_request(&delta, 0, UINT64_MAX), out, em);
    /* If files were reused, the caller first tries a delta of all files. */
    if (e != ERR_OK &&
        (strcmp(c->problem, "unsupported_media_type") == 0 ||
         (delta.base != NULL && !tar->reuses && is_reuse_refused(c)))) {
        *em = (struct errmsg){0};
        c->problem[0] = '\0';
        tar_source_rewind(tar);
        e = ERR_AGAIN;
    }
    delta_body_close(&delta, e == ERR_OK);
    return e;
}

static enum err upload_tree(struct cli *c, const struct opts *o,
                            const struct signer *signer, struct tar_source *tar,
                            struct published *out, struct errmsg *em)
{
    const struct http_request plain = {.read = tar_source_read,
                                       .rewind = tar_source_rewind,
                                       .arg = tar,
                                       .size = HTTP_SIZE_UNKNOWN,
                                       .type = "application/x-tar"};
    enum err e = put_tree_delta(c, o, signer, tar, out, em);

    return e == ERR_AGAIN ? put_tree(c, o, signer, tar, plain, out, em) : e;
}

/* Send only the files that have changed since this name was last published, or else all files. A
 * signature always covers what was read, and never a cached hash. */
static enum err upload_changes(struct cli *c, const struct opts *o,
                               const struct signer *signer,
                               const struct tree_list *list,
                               struct published *out, struct errmsg *em)
{
    struct stat_cache *cache;
    struct tar_source tar;
    char scope[128];
    enum err e;

    snprintf(scope, sizeof scope, "config:%s", opts_arg(o, 0));
    cache = stat_cache_open(list, scope, opts_has(o, "checksum"));
    tar_source_init(&tar, list, cache, true, em);
    e = upload_tree(c, o, signer, &tar, out, em);
    if (e != ERR_OK && tar.reuses && is_reuse_refused(c)) {
        *em = (struct errmsg){0};
        c->problem[0] = '\0';
        tar_source_clear(&tar);
        tar_source_init(&tar, list, cache, false, em);
        e = upload_tree(c, o, signer, &tar, out, em);
    }
    tar_source_clear(&tar);
    stat_cache_close(cache);
    return e;
}

static enum err publish_path(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    struct tree_list list = {0};
    struct published made = {0};
    struct signer *signer = NULL;
    enum err e = publish_tree_read(c, opts_arg(o, 1), o, &list, em);

    if (e == ERR_OK)
        e = signer_check_config(c, o, opts_arg(o, 0), em);
    if (e == ERR_OK)
        e = signer_open(c, o, &signer, em);
    if (e == ERR_OK)
        e = upload_changes(c, o, signer, &list, &made, em);
    signer_close(signer);
    tree_list_clear(&list);
    return e == ERR_OK && opts_has(o, "wait") ? publish_wait(c, o, &made, em)
                                              : e;
}

/* Revision 0 selects the default. The caller frees `*out`. */
static enum err format_rollback(struct cli *c, const struct opts *o,
                                uint64_t revision, char **out,
                                struct errmsg *em)
{
    json_auto_t *body = json_pack(
        "{s:o, s:s?}", "revision",
        revision != 0 ? json_integer((json_int_t)revision) : json_null(),
        "message", opts_value(o, "message"));
    struct signer *signer = NULL;
    enum err e;

    if (body == NULL) {
        err_set(em, "the message must be UTF-8");
        return ERR_INVALID;
    }
    e = signer_check_config(c, o, opts_arg(o, 0), em);
    if (e == ERR_OK)
        e = signer_open(c, o, &signer, em);
    if (e == ERR_OK && signer != NULL)
        e = publish_sign_rollback(c, signer, opts_arg(o, 0), revision, body,
                                  em);
    if (e == ERR_OK && (*out = json_dumps(body, JSON_COMPACT)) == NULL)
        e = ERR_NOMEM;
    signer_close(signer);
    return e;
}

static enum err publish_rollback(struct cli *c, const struct opts *o,
                                 struct errmsg *em)
{
    const char *target = opts_arg(o, 1);
    struct published made = {0};
    uint64_t revision = 0;
    path_auto_t p = {0};
    char *text = NULL;
    enum err e;

    if (target != NULL &&
        (!parse_revision(target, &revision) || revision == 0)) {
        err_set(em,
                "the revision must be a positive number; see `firn publish "
                "--history %s`",
                shell_word(opts_arg(o, 0)).text);
        return ERR_INVALID;
    }
    e = format_rollback(c, o, revision, &text, em);
    if (e != ERR_OK)
        return e;
    start_path(&p, o, "/rollback");
    e = make_revision(c, o, &p,
                      (struct http_request){.method = "POST", .json = text},
                      &made, em);
    free(text);
    return e == ERR_OK && opts_has(o, "wait") ? publish_wait(c, o, &made, em)
                                              : e;
}

static enum err publish_delete(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    start_path(&p, o, "");
    path_query(&p, "force", opts_has(o, "force") ? "true" : NULL);
    e = send_change(
        c, o, (struct http_request){.method = "DELETE", .path = path_text(&p)},
        NULL, em);
    if (e == ERR_OK)
        cli_note(c, "Deleted %s. Its followers keep their files.",
                 opts_arg(o, 0));
    return e;
}

/* ---- choosing the action ---- */

static const struct opt publish_options[] = {
    {"message", 'm', "TEXT", OPT_NOTHING,
     "describe the revision in the history"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "skip matching paths; can be repeated"},
    {"exclude-from", 0, "FILE", OPT_FILES,
     "read a list of rsync, or a .gitignore file"},
    {"links", 0, NULL, OPT_NOTHING,
     "allow symbolic links that leave the folder"},
    {"checksum", 0, NULL, OPT_NOTHING, "also read files that seem unchanged"},
    SIGNER_OPT_SIGN,
    SIGNER_OPT_EXPIRES,
    SIGNER_OPT_UNSIGNED,
    {"if-revision", 0, "N", OPT_NOTHING,
     "fail unless N is the current revision; 0: a new name"},
    {"stages", 0, "SIZES", OPT_NOTHING,
     "deliver in stages, as in 1,25%,100% or site=a,10", .is_list = true},
    {"settle", 0, "TIME", OPT_NOTHING,
     "a stage must stay healthy this long (10s)"},
    {"wait", 0, NULL, OPT_NOTHING, "wait until the followers have applied it"},
    {"timeout", 0, "TIME", OPT_NOTHING,
     "wait so long for a replica and for followers (60s)"},
    ROLLOUT_OPT_TOLERATE,
    ROLLOUT_OPT_ALLOW_OFFLINE,
    {"status", 0, NULL, OPT_NOTHING, "show which follower has which revision"},
    {"history", 0, NULL, OPT_NOTHING, "list the latest ten revisions"},
    {"rollback", 0, NULL, OPT_NOTHING, "publish an earlier revision again"},
    {"pause", 0, NULL, OPT_NOTHING, "start no further stage"},
    {"resume", 0, NULL, OPT_NOTHING, "continue after a pause or a halt"},
    {"list", 0, NULL, OPT_NOTHING, "list all configurations"},
    {"delete", 0, NULL, OPT_NOTHING, "delete the configuration"},
    {"force", 0, NULL, OPT_NOTHING, "delete it even if followers run"},
    {"forget", 0, NULL, OPT_NOTHING,
     "drop a follower from the status and the release"},
    {0},
};

static const struct publish_action {
    const char *option; /* NULL: the default */
    const char *usage;
    size_t min_args, max_args;
    const char *allows; /* other options */
    cmd_fn *run;
} actions[] = {
    {"status", "--status NAME", 1, 1, "wait timeout tolerate allow-offline",
     publish_status},
    {"pause", "--pause NAME", 1, 1, "", publish_pause},
    {"resume", "--resume NAME", 1, 1, "wait timeout tolerate allow-offline",
     publish_pause},
    {"history", "--history NAME", 1, 1, "", publish_history},
    {"rollback", "--rollback NAME [REVISION]", 1, 2,
     "message sign expires unsigned if-revision stages settle wait timeout "
     "tolerate allow-offline",
     publish_rollback},
    {"list", "--list", 0, 0, "", publish_list},
    {"delete", "--delete NAME", 1, 1, "if-revision force", publish_delete},
    {"forget", "--forget NAME NODE [PATH]", 2, 3, "", publish_forget},
    {NULL, "NAME PATH", 2, 2,
     "message exclude exclude-from links checksum sign expires unsigned "
     "if-revision "
     "stages settle wait timeout tolerate allow-offline",
     publish_path},
};

/* A token that may not read the configuration does not know it either. */
static enum err is_published(struct cli *c, const char *name, bool *out,
                             struct errmsg *em)
{
    const struct thing t = {
        .method = "GET", .prefix = CONFIGS_PATH "/", .name = name};
    enum err e = thing_call(c, &t, NULL, NULL, em);

    *out = e == ERR_OK;
    return api_is_absent(c, e,
                         API_ABSENT("config_not_found", "invalid_request",
                                    "scope_missing"),
                         em)
               ? ERR_OK
               : e;
}

/* `firn publish rollback nginx` would publish the folder "nginx" as a new configuration "rollback". */
static enum err check_dashes(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const struct publish_action *a = actions;
    bool has_path = false, has_action = true;
    enum err e;

    if (opts_args(o) < 2)
        return ERR_OK;
    while (a->option != NULL && strcmp(a->option, opts_arg(o, 0)) != 0)
        a++;
    /* No name has a slash. */
    if (a->option == NULL || strchr(opts_arg(o, 1), '/') != NULL)
        return ERR_OK;
    e = is_published(c, opts_arg(o, 1), &has_path, em);
    if (e == ERR_OK && has_path)
        e = is_published(c, a->option, &has_action, em);
    if (e != ERR_OK || has_action)
        return e;
    err_set(em,
            "%s is a configuration. Did you mean `firn publish --%s %s`?\n"
            "To publish a path under the name \"%s\", write it as ./%s.",
            opts_arg(o, 1), opts_arg(o, 0), opts_arg(o, 1), opts_arg(o, 0),
            opts_arg(o, 1));
    return ERR_INVALID;
}

static enum err cmd_publish(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    const struct publish_action *a = actions;

    while (a->option != NULL && !opts_has(o, a->option))
        a++;
    if (a->option == NULL) {
        enum err e = check_dashes(c, o, em);

        if (e != ERR_OK)
            return e;
    }
    for (const struct opt *other = publish_options; other->name != NULL;
         other++) {
        if (opts_has(o, other->name) &&
            strstr(a->allows, other->name) == NULL &&
            (a->option == NULL || strcmp(a->option, other->name) != 0)) {
            err_set(em, "--%s does not apply to `firn publish %s`", other->name,
                    a->usage);
            return ERR_INVALID;
        }
    }
    if (opts_has(o, "settle") && !opts_has(o, "stages")) {
        err_set(em, "--settle needs --stages.");
        return ERR_INVALID;
    }
    if (strstr(a->allows, "stages") != NULL && opts_has(o, "allow-offline") &&
        !opts_has(o, "wait") && !publish_has_plan(o)) {
        err_set(em, "--allow-offline needs --wait.");
        return ERR_INVALID;
    }
    if (opts_args(o) > 0 && *opts_arg(o, 0) == '\0') {
        err_set(em, "The name must not be empty.");
        return ERR_INVALID;
    }
    if (opts_args(o) >= a->min_args && opts_args(o) <= a->max_args)
        return a->run(c, o, em);
    err_set(em, "usage: firn publish %s\nSee `firn help publish`.", a->usage);
    return ERR_INVALID;
}

const struct cmd publish_commands[] = {
    {.name = "publish",
     .synopsis = "[NAME [PATH]]",
     .summary = "publish configuration files for followers",
     .help =
         "Store the file or folder PATH as the next revision of the "
         "configuration\n"
         "NAME. `firn follow` applies it on other members. The command returns "
         "once\n"
         "another member has the content. Unchanged content makes no "
         "revision, but\n"
         "followers that have failed try again at once.\n"
         "\n"
         "With --wait, the command also waits for all followers, except those "
         "that\n"
         "run with --once. It exits with 1 if a follower fails, and with 6 "
         "after\n"
         "--timeout, as when a host is offline.\n"
         "\n"
         "With --stages, the cluster offers the revision to a few hosts at a "
         "time. A\n"
         "stage is a number of hosts, a percentage or a label, and the last "
         "size\n"
         "repeats. The next stage starts when each follower has stayed healthy "
         "for\n"
         "--settle; see `firn follow --health`. A failure halts the rollout, "
         "and so\n"
         "does a stage that exceeds --timeout (5m).\n"
         "\n"
         "--tolerate lets the release finish without some hosts that have "
         "failed,\n"
         "are offline or do not report. The command names them. Publishing "
         "the\n"
         "same content again joins its release, with the new options.\n"
         "\n"
         "Instead of PATH, --status, --history, --pause, --resume and --delete "
         "take\n"
         "only NAME. --rollback takes NAME and a revision, by default the "
         "latest one\n"
         "that followers have not rejected, and publishes that content under a "
         "new\n"
         "number. --forget takes NAME, a node and optionally the path of a "
         "follower\n"
         "that no longer runs, or that the present release should skip.\n"
         "\n"
         "With --sign, unchanged content gets a new signature, and --rollback\n"
         "accepts only a revision that has a trusted signature. If a revision "
         "in the\n"
         "history is signed, publishing needs a key or --unsigned.\n"
         "\n"
         "Publishing needs a cluster, and the scope configs:publish.",
     .options = publish_options,
     .max_args = 3,
     .complete = OPT_FILES,
     .can_fail_over = true,
     .exec = cmd_publish},
    {0},
};

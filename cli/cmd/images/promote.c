/* firn images promote and firn images rollback. */

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/shell.h"
#include "cli/client/signer.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/rollouts.h"

#define NOTICE_MS 10000
#define VERSION_SIZE sizeof((struct image_ref){0}.version)
#define SIGN_ATTEMPTS 5
#define NODE_TIMEOUT_MAX_S 86400
#define TWIN_MS 1500   /* a job polls several times in this period */
#define TRANSIT_MS 250 /* by which a poll on another member can seem younger */

/* A move of a channel, and its condition. */
struct move_request {
    const char *channel;
    char etag[HTTP_ETAG_SIZE]; /* that the channel must have; "": any */
    const char *rollback_from; /* NULL: the move is a promotion */
};

/* Get the ETag of a channel, provided that it points to the version `from`. */
static enum err check_channel(struct cli *c, const char *name,
                              const char *channel, const char *from, char *etag,
                              struct errmsg *em)
{
    json_auto_t *now = NULL;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, name, channel, "");
    e = api_read(c, path_text(&p), etag, &now, em);
    if (e == ERR_NOT_FOUND) {
        err_set(em, "The channel %s does not exist. Omit --from to create it.",
                channel);
        e = ERR_CONFLICT;
    } else if (e == ERR_OK && *etag == '\0') {
        err_set(em, "--from cannot be checked, because the response has no "
                    "ETag. Does a proxy remove that header?");
        e = ERR_REFUSED;
    } else if (e == ERR_OK && strcmp(api_str(now, "version"), from) != 0) {
        err_set(em,
                "The channel %s points at %s, not at %s, and was not changed.",
                channel, api_str(now, "version"), from);
        e = ERR_CONFLICT;
    }
    return e;
}

/* The statement of a channel that points at `image`. `item` is from `signed_channels`, or NULL. */
static struct statement channel_statement(const struct image_ref *ref,
                                          const char *channel,
                                          const json_t *image,
                                          const json_t *item)
{
    struct statement s = {.kind = STATEMENT_CHANNEL};

    STATEMENT_SET(s.name, ref->name);
    STATEMENT_SET(s.channel, channel);
    if (hash_parse(api_str(image, "hash"), &s.hash) == ERR_OK)
        STATEMENT_SET(s.version, api_str(image, "version"));
    signer_read_counter(item, &s);
    return s;
}

/* Any member can choose the version behind `latest` or an unverified channel. A valid signature is
 * not enough, because only a node that trusts the key detects a replay. */
static enum err check_source(const struct image_ref *ref, const json_t *image,
                             struct errmsg *em)
{
    const char *version = api_str(image, "version");

    if (strcmp(version, ref->version) != 0 &&
        !signers_are_trusted(image_signed_channel(image, ref->version)))
        err_set(
            em,
            "The node has not verified %s:%s, so any member may have chosen "
            "its version. To sign the channel, name the version that you have "
            "chosen, as in %s:VERSION.",
            ref->name, ref->version, ref->name);
    else if (json_array_size(json_object_get(image, "signatures")) == 0)
        err_set(
            em,
            "%s:%s is not signed, so hosts could not serve the channel. "
            "Any member may have added it. If you have built it, run `firn "
            "images sign %s:%s --hash HASH` with the hash of your own file.",
            ref->name, version, ref->name, version);
    else
        return ERR_OK;
    return ERR_REFUSED;
}

static enum err send_move(struct cli *c, const char *name,
                          const struct move_request *m, const char *etag,
                          const json_t *body, json_t **out, struct errmsg *em)
{
    bool is_rollback = m->rollback_from != NULL;
    path_auto_t p = {0};

    image_path(&p, name, m->channel, is_rollback ? "/rollback" : "");
    return api_call_if(c, is_rollback ? "POST" : "PUT", path_text(&p), etag,
                       body, out, em);
}

/* Add the signature to `body`. `etag` receives the ETag of the channel. */
static enum err sign_channel(struct cli *c, const struct signer *signer,
                             struct statement *s, const struct image_ref *ref,
                             json_t *body, char *etag, struct errmsg *em)
{
    json_auto_t *now = NULL;
    struct statement previous;
    path_auto_t p = {0};
    const json_t *item;
    enum err e;

    image_path(&p, ref->name, s->channel, "");
    e = api_read(c, path_text(&p), etag, &now, em);
    item = image_signed_channel(now, s->channel);
    previous = channel_statement(ref, s->channel, now, item);
    s->counter = signer_next_counter(signer, &previous, item);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        return e;
    *em = (struct errmsg){0};
    return signer_sign_request(signer, s, body, em);
}

/* Hosts refuse a counter that is lower than that of a concurrent move, so the move is signed again
 * if the channel has changed meanwhile. */
static enum err put_signed(struct cli *c, const struct signer *signer,
                           const struct move_request *m, struct statement *s,
                           const struct image_ref *ref, json_t *body,
                           json_t **out, struct errmsg *em)
{
    const char *etag = m->etag;

    for (unsigned attempt = 1;; attempt++) {
        char seen[HTTP_ETAG_SIZE] = "";
        enum err e = sign_channel(c, signer, s, ref, body, seen, em);

        if (e != ERR_OK)
            return e;
        e = send_move(c, ref->name, m,
                      *etag != '\0' || attempt == SIGN_ATTEMPTS ? etag : seen,
                      body, out, em);
        if (e == ERR_OK || *etag != '\0' || attempt == SIGN_ATTEMPTS ||
            (strcmp(c->problem, "precondition_failed") != 0 &&
             (attempt > 1 || *seen == '\0' ||
              strcmp(c->problem, "signature_rejected") != 0)))
            return e;
    }
}

/* The node predicts whether hosts would ignore the move. */
static enum err check_unsigned(struct cli *c, const struct opts *o,
                               const char *name, const char *version,
                               const char *channel, struct errmsg *em)
{
    json_auto_t *image = NULL;
    path_auto_t p = {0};
    const json_t *item;
    enum err e;
    size_t i;

    if (!signer_is_undecided(o))
        return ERR_OK;
    image_path(&p, name, version, "");
    path_query(&p, "channel", channel);
    e = api_call(c, "GET", path_text(&p), NULL, &image, em);
    json_array_foreach(json_object_get(image, "warnings"), i, item)
    {
        if (strcmp(api_str(item, "code"), "unsigned_move") == 0)
            return signer_refuse_unsigned(name, em);
    }
    return e;
}

/* `moved` is the response to a move, or describes a rollback. */
static void print_warnings(const json_t *moved)
{
    const json_t *warnings = json_object_get(moved, "warnings"), *item;
    size_t i;

    json_array_foreach(warnings, i, item)
    {
        cli_warn("%s%s", api_str(item, "text"),
                 strcmp(api_str(item, "code"), "few_replicas") == 0
                     ? " To add replicas, use `firn images copies`."
                     : "");
    }
}

/* `signer` may be NULL. */
static enum err set_channel(struct cli *c, const struct opts *o,
                            const struct signer *signer,
                            const struct image_ref *ref, const json_t *image,
                            const struct move_request *m, struct errmsg *em)
{
    const char *version = api_str(image, "version"), *channel = m->channel;
    json_auto_t *body =
        json_pack("{s:s, s:s*, s:s*}", "version", version, "hash",
                  signer != NULL ? api_str(image, "hash") : NULL, "from",
                  m->rollback_from);
    json_auto_t *now = NULL;
    struct statement s = channel_statement(ref, channel, image, NULL);
    enum err e = signer != NULL ? check_source(ref, image, em) : ERR_OK;

    if (e == ERR_OK && signer != NULL)
        e = put_signed(c, signer, m, &s, ref, body, &now, em);
    else if (e == ERR_OK)
        e = send_move(c, ref->name, m, m->etag, body, &now, em);
    if (e == ERR_OK)
        print_warnings(now);
    if (e == ERR_OK && c->json)
        e = cli_print_json(now);
    else if (e == ERR_OK)
        cli_note(c, "%s:%s now points at %s:%s", ref->name, channel, ref->name,
                 version);
    return e;
}

/* ---- --wait and --preload ---- */

/* Start or join the release of the version that `path` names. `preload` is that version, or NULL.
 * The parameters `version` and `stage_timeout` declare the preload part of a promotion. */
static enum err join_release(struct cli *c, const struct path *path,
                             const struct rollout_wait *w, const char *preload,
                             struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:s*}", "preload", preload);
    char timeout[16];
    path_auto_t p = {0};

    snprintf(timeout, sizeof timeout, "%u",
             (unsigned)min_u64(max_u64(w->timeout_s, 1), NODE_TIMEOUT_MAX_S));
    path_copy(&p, path);
    path_query(&p, "tolerate", w->tolerate);
    path_query(&p, "stage_timeout", w->tolerate != NULL ? timeout : NULL);
    return body != NULL ? api_call(c, "PATCH", path_text(&p), body, NULL, em)
                        : ERR_NOMEM;
}

static enum err end_preload(struct cli *c, const struct path *rule,
                            const char *version, struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:n}", "preload");
    path_auto_t p = {0};

    path_copy(&p, rule);
    path_query(&p, "version", version);
    return body != NULL ? api_call(c, "PATCH", path_text(&p), body, NULL, em)
                        : ERR_NOMEM;
}

struct preload {
    char version[VERSION_SIZE]; /* "": the channel has no preload */
    bool is_wanted;
};

/* A preload is wanted if it is not part of a promotion, or if a job polls it within `wait_ms` from now.
 * An earlier poll may have been the job's last. If the node cannot know, the result is `if_unknown`. */
static enum err find_preload(struct cli *c, struct path *rule, uint64_t wait_ms,
                             bool if_unknown, struct preload *out,
                             struct errmsg *em)
{
    for (uint64_t began_ms = clock_mono_ms(), waited_ms = 0;;
         waited_ms = clock_mono_ms() - began_ms) {
        json_auto_t *v = NULL;
        bool is_undecided = false;
        enum err e =
            api_find(c, path_text(rule),
                     API_ABSENT("rollout_not_found", "no_cluster"), &v, em);

        *out = (struct preload){0};
        snprintf(out->version, sizeof out->version, "%s",
                 api_flag(v, "preloading") ? api_str(v, "version") : "");
        if (*out->version == '\0' || waited_ms >= wait_ms)
            return e;
        if (json_is_false(json_object_get(v, "promotion")))
            out->is_wanted = true;
        else if (json_is_false(json_object_get(v, "attended")))
            out->is_wanted = false;
        else if (!json_is_integer(json_object_get(v, "polled_ms")))
            out->is_wanted = if_unknown;
        else if (api_u64(v, "polled_ms", 0) + TRANSIT_MS < waited_ms)
            out->is_wanted = true;
        else
            is_undecided = true;
        if (!is_undecided)
            return ERR_OK;
        (void)poll(NULL, 0, 100);
    }
}

/* A move ends the preload by itself. If the channel has not moved, a twin job may still need it. */
static void leave_preload(const struct cli *c, struct path *rule,
                          const char *own, bool has_moved)
{
    struct errmsg why = {0};
    struct preload preload;
    struct cli quiet = *c;
    enum err e;

    interrupt_clear();
    e = find_preload(&quiet, rule, has_moved ? 0 : TWIN_MS, false, &preload,
                     &why);
    if (e == ERR_OK && !preload.is_wanted && strcmp(preload.version, own) == 0)
        e = end_preload(&quiet, rule, own, &why);
    if (e != ERR_OK && !has_moved)
        cli_warn("The preload of the version %s may continue; see `firn images "
                 "rollout --status`.\n%s",
                 own, why.text);
}

/* The channel has moved, so only the wait decides the result. */
static void join_after_move(struct cli *c, const struct path *path,
                            const struct rollout_wait *w)
{
    struct errmsg why = {0};

    /* The node refuses the request if the release has already ended. */
    if (join_release(c, path, w, NULL, &why) != ERR_OK && *c->problem == '\0')
        cli_warn("The cluster may not record the outcome of this release.\n%s",
                 why.text);
}

/* The node checks the rollout and --tolerate before anything changes. */
static enum err prepare_wait(struct cli *c, const struct opts *o,
                             const struct path *rule, struct rollout_wait *w,
                             struct errmsg *em)
{
    json_auto_t *rollout = NULL;
    path_auto_t p = {0};
    enum err e = rollout_wait_start(o, w, em);

    path_copy(&p, rule);
    path_query(&p, "tolerate", w->tolerate);
    if (e == ERR_OK)
        e = api_call(c, "GET", path_text(&p), NULL, &rollout, em);
    rollout_print_warnings(rollout);
    /* The leader gives up on slow hosts only at the timeout. */
    if (w->tolerate != NULL)
        w->end_ms += NOTICE_MS;
    else
        w->tolerate = "0";
    return e;
}

static enum err check_wait_options(const struct opts *o, struct errmsg *em)
{
    if (opts_has(o, "wait") || opts_has(o, "preload") ||
        !(opts_has(o, "timeout") || opts_has(o, "allow-offline") ||
          opts_has(o, "tolerate")))
        return ERR_OK;
    err_set(
        em,
        "--tolerate, --timeout and --allow-offline need --wait or --preload.");
    return ERR_INVALID;
}

/* set_channel(), with the waits that the options ask for. A channel without a rollout does not move. */
static enum err move_channel(struct cli *c, const struct opts *o,
                             const struct signer *signer,
                             const struct image_ref *ref, const json_t *image,
                             const struct move_request *m, struct errmsg *em)
{
    const char *version = api_str(image, "version"), *channel = m->channel;
    bool preloads = opts_has(o, "preload");
    struct rollout_wait wait = {0};
    path_auto_t rule = {0}, p = {0};
    enum err e = check_wait_options(o, em);

    if (e == ERR_OK)
        e = check_unsigned(c, o, ref->name, version, channel, em);
    if (e != ERR_OK || !(preloads || opts_has(o, "wait")))
        return e != ERR_OK ? e : set_channel(c, o, signer, ref, image, m, em);
    image_path(&rule, ref->name, channel, "/rollout");
    path_copy(&p, &rule);
    path_query(&p, "version", version);
    e = signer != NULL ? check_source(ref, image, em) : ERR_OK;
    if (e == ERR_OK)
        e = prepare_wait(c, o, &rule, &wait, em);
    preloads &= e == ERR_OK;
    if (preloads)
        e = join_release(c, &p, &wait, version, em);
    if (e == ERR_OK && preloads)
        e = rollout_wait(c, &p, &wait, em);
    if (e != ERR_OK && preloads && api_contains(image, "channels", channel))
        err_set(em, "%s\nThe channel pointed at %s:%s already.", em->text,
                ref->name, version);
    else if (e != ERR_OK && e != ERR_INVALID)
        err_set(em, "%s%sThe channel was not moved.", em->text,
                *em->text != '\0' ? "\n" : "");
    if (e == ERR_OK)
        e = set_channel(c, o, signer, ref, image, m, em);
    if (preloads) {
        leave_preload(c, &rule, version, e == ERR_OK);
        /* The targets only have to notice the move, which the timeout must not cut short. */
        wait.end_ms = max_u64(wait.end_ms, clock_mono_ms() + NOTICE_MS);
    } else if (e == ERR_OK && wait.tolerate != NULL) {
        join_after_move(c, &p, &wait);
    }
    return e == ERR_OK ? rollout_wait(c, &p, &wait, em) : e;
}

enum err cmd_images_promote(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    struct image_ref ref, typed = {0};
    const char *channel = typed.name;
    const char *from = opts_value(o, "from");
    struct move_request m = {0};
    struct signer *signer = NULL;
    json_auto_t *image = NULL;
    enum err e = image_ref_read(opts_arg(o, 0),
                                last > 1 ? opts_arg(o, 1) : NULL, &ref, em);

    if (e == ERR_OK)
        e = image_ref_read(opts_arg(o, last), NULL, &typed, em);
    if (typed.version[0] != '\0') /* "debian:stable" */
        channel = typed.version;
    if (e == ERR_OK)
        e = image_ref_check(channel, em);
    if (e == ERR_OK)
        e = signer_open(c, o, &signer, em);
    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK && *ref.version == '\0' && signer != NULL) {
        err_set(em, "the version is missing: firn images promote %s:VERSION %s",
                ref.name, shell_word(channel).text);
        e = ERR_INVALID;
    } else if (e == ERR_OK && *ref.version == '\0') {
        err_set(em,
                "the version is missing; the latest is %s: firn images promote "
                "%s:%s %s",
                api_str(image, "version"), ref.name, api_str(image, "version"),
                shell_word(channel).text);
        e = ERR_INVALID;
    }
    m.channel = channel;
    if (e == ERR_OK && from != NULL)
        e = check_channel(c, ref.name, channel, from, m.etag, em);
    if (e == ERR_OK)
        e = move_channel(c, o, signer, &ref, image, &m, em);
    signer_close(signer);
    return cli_result(e, em, "images promote %s", opts_arg(o, 0));
}

/* ---- rollback ---- */

/* Any member can write the history, so only a signature proves that `image` was a target. */
static enum err check_signing(const struct signer *signer,
                              const struct image_ref *ref,
                              const json_t *previous, const json_t *image,
                              struct errmsg *em)
{
    struct statement s = channel_statement(ref, ref->version, image, previous);

    if (signer_recognizes(signer, &s, previous))
        return ERR_OK;
    err_set(em,
            "The move of %s to %s is signed neither by this key nor by one "
            "that the node trusts, so any member may have chosen that "
            "version. Promote the version that you want instead.",
            ref->version, s.version);
    return ERR_REFUSED;
}

/* The node chooses the target. The client needs it beforehand for a signature, a preload or a wait. */
static enum err roll_back(struct cli *c, const struct opts *o,
                          const struct signer *signer,
                          const struct image_ref *ref, const char *from,
                          struct errmsg *em)
{
    const struct move_request m = {.channel = ref->version,
                                   .rollback_from = from};
    json_auto_t *rollback = NULL, *image = NULL;
    struct image_ref target = *ref;
    const json_t *previous;
    path_auto_t p = {0};
    enum err e;

    image_path(&p, ref->name, ref->version, "/rollback");
    path_query(&p, "from", from);
    e = api_call(c, "GET", path_text(&p), NULL, &rollback, em);
    previous = json_object_get(rollback, "previous");
    snprintf(target.version, sizeof target.version, "%s",
             api_str(previous, "version"));
    if (e == ERR_OK && *target.version == '\0') {
        err_set(em, "The response names no previous version.");
        e = ERR_PROTO;
    }
    if (e == ERR_OK)
        e = image_query(c, &target, &image, em);
    if (e == ERR_OK && signer != NULL)
        e = check_signing(signer, ref, previous, image, em);
    if (e != ERR_OK)
        return e;
    print_warnings(rollback);
    return move_channel(c, o, signer, &target, image, &m, em);
}

/* The channel has not moved yet, so a move back would undo the release before it. */
static enum err cancel_preload(struct cli *c, const struct path *rule,
                               const struct image_ref *ref, const char *version,
                               const char *current, struct errmsg *em)
{
    char etag[HTTP_ETAG_SIZE];
    enum err e = end_preload(c, rule, version, em);

    if (e == ERR_OK)
        e = check_channel(c, ref->name, ref->version, current, etag, em);
    if (e == ERR_OK)
        fprintf(stderr,
                "Ended the preload of %s:%s. %s:%s still points at %s:%s; the "
                "channel has not moved. To move it back, add --from %s.\n",
                ref->name, version, ref->name, ref->version, ref->name, current,
                current);
    return e;
}

enum err cmd_images_rollback(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    const char *from = opts_value(o, "from");
    struct signer *signer = NULL;
    struct preload preload = {0};
    path_auto_t rule = {0};
    json_auto_t *current = NULL;
    struct image_ref ref;
    enum err e = image_ref_read(opts_arg(o, 0), NULL, &ref, em);

    if (e == ERR_OK && *ref.version == '\0') {
        err_set(em, "the channel is missing: firn images rollback %s:CHANNEL",
                ref.name);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = signer_open(c, o, &signer, em);
    if (e == ERR_OK && from == NULL) {
        image_path(&rule, ref.name, ref.version, "/rollout");
        e = find_preload(c, &rule, UINT64_MAX, true, &preload, em);
    }
    if (e == ERR_OK)
        e = image_find(c, &ref, &current, em);
    if (e == ERR_OK && preload.is_wanted &&
        strcmp(preload.version, api_str(current, "version")) != 0)
        e = cancel_preload(c, &rule, &ref, preload.version,
                           api_str(current, "version"), em);
    else if (e == ERR_OK)
        e = roll_back(c, o, signer, &ref,
                      from != NULL ? from : api_str(current, "version"), em);
    signer_close(signer);
    return cli_result(e, em, "images rollback %s", opts_arg(o, 0));
}

#include "cli/cmd/configs/follow_trust.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/client/api.h"
#include "cli/client/signer.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_node.h"
#include "cli/cmd/configs/follow_settings.h"
#include "cli/cmd/configs/follow_target.h"
#include "cli/util/opts.h"
#include "trust/counters.h"

#define STATE_FILE "trust"
#define COUNTERS_FILE "counters"

/* ---- the state ---- */

/* Write the state with these fields, unless it has them. Takes `fields`. */
static enum err update_state(struct follow_trust *trust, json_t *fields,
                             struct errmsg *em)
{
    json_auto_t *state =
        trust->state != NULL ? json_copy(trust->state) : json_object();
    enum err e =
        json_object_update_new(state, fields) == 0 ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK && !json_equal(state, trust->state))
        e = target_save(trust->target, STATE_FILE, state, em);
    if (e == ERR_OK) {
        json_decref(trust->state);
        trust->state = json_incref(state);
    }
    return e;
}

static enum err forget_state(struct follow_trust *trust, struct errmsg *em)
{
    json_decref(trust->state);
    trust->state = NULL;
    return unlinkat(trust->target->work_fd, STATE_FILE, 0) == 0 ||
                   errno == ENOENT
               ? ERR_OK
               : follow_fail_errno(trust->target->work, em);
}

/* The caller always clears `out`. The errors are those of publishers_add(). */
static enum err parse_entries(const json_t *entries, struct publishers *out,
                              struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < json_array_size(entries); i++) {
        const char *entry = json_string_value(json_array_get(entries, i));

        e = publishers_add(out, entry != NULL ? entry : "", em);
    }
    if (e == ERR_INVALID)
        err_wrap(em, "trust.publishers is invalid");
    return e;
}

/* ---- where the keys come from ---- */

static enum err take_options(struct follow_trust *trust, const struct opts *o,
                             struct errmsg *em)
{
    json_auto_t *entries = json_array();
    enum err e = entries != NULL ? ERR_OK : ERR_NOMEM;
    bool forgets = false;
    const char *key;

    for (size_t i = 0;
         e == ERR_OK && (key = opts_nth(o, "publisher", i)) != NULL; i++) {
        struct minisign_public parsed;
        char text[MINISIGN_PUBLIC_SIZE];

        if (strcmp(key, "none") == 0) {
            forgets = true;
        } else if (signer_load_public(key, &parsed) != ERR_OK) {
            err_set(em, "--publisher must be none, a readable .pub file in "
                        "UTF-8, or a public key, which has "
                        "56 characters and begins with RW.");
            e = ERR_INVALID;
        } else {
            minisign_public_format(&parsed, text);
            if (json_array_append_new(
                    entries, json_sprintf("publisher %s *", text)) != 0)
                e = ERR_NOMEM;
        }
    }
    if (e == ERR_OK)
        e = forgets ? forget_state(trust, em)
                    : target_load(trust->target, STATE_FILE, &trust->state, em);
    if (e == ERR_OK && json_array_size(entries) > 0)
        e = update_state(
            trust, json_pack("{s:b, s:O}", "given", 1, "publishers", entries),
            em);
    return e;
}

/* Settings that cannot be read leave the remembered keys. ERR_INVALID if they are malformed. */
static enum err take_settings(struct follow_trust *trust, struct errmsg *em)
{
    struct publishers list = {0};
    json_auto_t *entries = NULL;
    enum err e;

    if (api_flag(trust->state, "given"))
        return ERR_OK;
    e = settings_read_publishers(&entries, em);
    if (e == ERR_OK)
        e = parse_entries(entries, &list, em);
    if (e == ERR_OK && entries != NULL &&
        (trust->state != NULL ||
         publishers_protect(&list, STATEMENT_CONFIG, trust->name)))
        e = update_state(trust, json_pack("{s:O}", "publishers", entries), em);
    publishers_clear(&list);
    return e == ERR_PARSE ? ERR_INVALID : e;
}

enum err follow_trust_open(struct follow_trust *trust, const struct target *t,
                           const char *name, const struct opts *o,
                           struct errmsg *em)
{
    char path[PATH_MAX + sizeof "/" COUNTERS_FILE];
    enum err e;

    *trust = (struct follow_trust){.target = t, .name = name};
    snprintf(path, sizeof path, "%s/" COUNTERS_FILE, t->work);
    e = take_options(trust, o, em);
    if (e != ERR_OK)
        return e;
    /* While the settings are malformed, follow_trust_check() refuses each revision. */
    e = take_settings(trust, em);
    if (e != ERR_OK && e != ERR_INVALID)
        return e;
    *em = (struct errmsg){0};
    return counters_open(path, &trust->counters, em);
}

void follow_trust_close(struct follow_trust *trust)
{
    json_decref(trust->state);
    counters_close(trust->counters);
}

/* ---- checking a revision ---- */

/* Returns NULL, with a clause in `em`, if the revision is refused. The node names the cluster, so a
 * statement for another one must not pass with a counter of its own. */
static const struct publisher *
find_signer(const struct follow_trust *trust, const struct publishers *list,
            const struct revision *r, const char *cluster, struct errmsg *em)
{
    const char *known = api_str(trust->state, "cluster");
    const struct publisher *by = NULL;
    char key_id[MINISIGN_ID_SIZE];
    uint64_t id;
    enum err e;

    if (!publishers_protect(list, STATEMENT_CONFIG, trust->name)) {
        err_set(em, "trust.publishers no longer has a key for this name. Add "
                    "one, or start the follower once with `--publisher none`");
        return NULL;
    }
    e = counters_check(trust->counters, list, &r->statement, r->signature,
                       clock_wall_ms(), &by, em);
    if (e == ERR_ACCESS && api_flag(trust->state, "given") &&
        minisign_signature_id(r->signature, &id) == ERR_OK) {
        minisign_id_format(id, key_id);
        err_set(em, "its key %s is not among the keys of --publisher", key_id);
    }
    if (e != ERR_OK)
        return NULL;
    if (*known == '\0' || strcmp(known, cluster) == 0)
        return by;
    err_set(em, "it is signed for another cluster. If this host has changed "
                "its cluster, start the follower once with `--publisher none` "
                "before its keys");
    return NULL;
}

/* The counter is durable before any file of the revision is written. */
static enum err store_counter(struct follow_trust *trust,
                              const struct publisher *by,
                              const struct revision *r, struct errmsg *em)
{
    enum err e =
        counters_accept(trust->counters, by, &r->statement, r->signature, NULL);

    if (e == ERR_OK)
        e = counters_save(trust->counters);
    if (e != ERR_OK)
        err_set(em, "%s/" COUNTERS_FILE ": %s", trust->target->work,
                err_text(e));
    return e;
}

enum err follow_trust_check(struct follow_trust *trust, struct revision *r,
                            struct errmsg *em)
{
    const struct publisher *by = NULL;
    struct publishers list = {0};
    char cluster[HASH_TEXT_SIZE];
    enum err e = take_settings(trust, em);

    if (e == ERR_OK && trust->state == NULL)
        return ERR_OK;
    hash_format(&r->statement.cluster, cluster);
    if (e == ERR_OK)
        e = parse_entries(json_object_get(trust->state, "publishers"), &list,
                          em);
    if (e == ERR_INVALID ||
        (e == ERR_OK &&
         (by = find_signer(trust, &list, r, cluster, em)) == NULL)) {
        err_set(em, "The follower refuses it, because %s.", em->text);
        e = ERR_CONFLICT;
    }
    if (e == ERR_OK)
        e = update_state(trust, json_pack("{s:s}", "cluster", cluster), em);
    if (e == ERR_OK)
        e = store_counter(trust, by, r, em);
    publishers_clear(&list);
    r->is_signed = e == ERR_OK;
    return e;
}

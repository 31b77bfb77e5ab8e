#include "cli/cmd/configs/publish_sign.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/minmax.h"
#include "cli/client/get_list.h"
#include "cli/cmd/configs/content_hash.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/publish_status.h"
#include "cli/cmd/configs/publish_tar.h"
#include "cli/util/tree_read.h"

/* The node removes these bits from every mode. */
#define MODE_MASK 022u

/* ---- the history ---- */

/* The caller releases `*out`, an array with the newest revision first. */
static enum err read_history(struct cli *c, const char *name, json_t **out,
                             struct errmsg *em)
{
    const struct thing t = {.method = "GET",
                            .prefix = CONFIGS_PATH "/",
                            .name = name,
                            .suffix = "/revisions"};
    json_auto_t *list = NULL;
    enum err e = thing_call(c, &t, NULL, &list, em);

    *out = json_incref(json_object_get(list, "items"));
    return e;
}

/* The current revision may be a replay, so an earlier one can have the highest counter. */
static uint64_t next_counter(const struct signer *signer, const char *name,
                             const json_t *history)
{
    uint64_t counter = signer_next_counter(signer, NULL, NULL);
    const json_t *item;
    size_t i;

    json_array_foreach(history, i, item)
    {
        struct statement s = revision_statement(name, item);

        counter = max_u64(counter, signer_next_counter(signer, &s, item));
    }
    return counter;
}

/* ---- new content ---- */

static enum err hash_source(const struct signer *signer, const char *path,
                            struct listed_blob *out, struct errmsg *em)
{
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    enum err e = fd >= 0 ? file_hash(fd, -1, out->hash, &out->space) : ERR_IO;

    if (e == ERR_IO)
        e = follow_fail_errno(path, em);
    if (e == ERR_OK && signer_is_key_file(signer, fd)) {
        err_set(em,
                "%s is the publisher key, and every member could read it. Move "
                "it out of the published folder.",
                path);
        e = ERR_REFUSED;
    }
    if (fd >= 0)
        close(fd);
    return e;
}

/* List the entries that the node makes of the tar stream. `out` has space for all entries of `tree`,
 * and borrows their paths. */
static enum err list_content(const struct signer *signer,
                             const struct tree_list *tree, bool is_file,
                             struct file_list *out, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < tree->len; i++) {
        struct manifest_entry entry = tree->entries[i];
        size_t top = is_file ? 0 : manifest_top(&entry.path).len + 1;

        if (top > entry.path.len)
            continue;
        entry.path = (struct slice){entry.path.ptr + top, entry.path.len - top};
        entry.mode &= ~MODE_MASK;
        if (out->len > 0 &&
            manifest_implies(&entry, &out->entries[out->len - 1]))
            out->len--;
        if (entry.kind == MANIFEST_FILE)
            e = hash_source(signer, tree->sources[i], &out->blobs[out->len],
                            em);
        out->entries[out->len++] = entry;
    }
    return e;
}

static enum err describe_tree(const struct signer *signer,
                              const struct tree_list *tree,
                              struct statement *out, struct errmsg *em)
{
    struct file_list list = {.entries = calloc(tree->len, sizeof *list.entries),
                             .blobs = calloc(tree->len, sizeof *list.blobs)};
    enum err e = ERR_NOMEM;

    out->is_file = tar_is_single_file(tree);
    out->mode = tar_top_mode(tree) & ~MODE_MASK;
    if (list.entries != NULL && list.blobs != NULL)
        e = list_content(signer, tree, out->is_file, &list, em);
    if (e == ERR_OK)
        e = content_hash(&list, &out->hash);
    free(list.entries);
    free(list.blobs);
    return e;
}

static void add_signature(struct path *query, const struct statement *s,
                          const char *signature)
{
    char text[HASH_TEXT_SIZE];

    signature_add_query(query, signature);
    snprintf(text, sizeof text, "%" PRIu64, s->counter);
    path_query(query, "counter", text);
    statement_format_expiry(s->expires_s, text);
    path_query(query, "expires", text);
    /* The node refuses the upload if a file changes in the meantime. */
    hash_format(&s->hash, text);
    path_query(query, "hash", text);
}

enum err publish_sign_tree(struct cli *c, const struct signer *signer,
                           const char *name, const struct tree_list *tree,
                           struct path *query, struct errmsg *em)
{
    struct statement s = {.kind = STATEMENT_CONFIG};
    char signature[MINISIGN_SIGNATURE_SIZE];
    json_auto_t *history = NULL;
    enum err e = describe_tree(signer, tree, &s, em);

    if (e == ERR_OK) {
        e = read_history(c, name, &history, em);
        if (strcmp(c->problem, "config_not_found") == 0) {
            *em = (struct errmsg){0};
            e = ERR_OK;
        }
    }
    STATEMENT_SET(s.name, name);
    s.counter = next_counter(signer, name, history);
    if (e == ERR_OK)
        e = signer_sign(signer, &s, signature, em);
    if (e == ERR_OK)
        add_signature(query, &s, signature);
    return e;
}

/* ---- rollbacks ---- */

static bool is_same_content(const struct statement *a,
                            const struct statement *b)
{
    return hash_equal(&a->hash, &b->hash) && a->is_file == b->is_file &&
           a->mode == b->mode;
}

static bool has_outcome(const json_t *revision, const char *outcome)
{
    return strcmp(api_str(revision, "outcome"), outcome) == 0;
}

/* As the node's default, but among the recognized revisions. Their counters order them, because a
 * member can replay an old one under a high number. */
static const json_t *find_previous(const struct signer *signer,
                                   const char *name, const json_t *history)
{
    const json_t *newest = json_array_get(history, 0), *best = NULL, *item;
    struct statement now = revision_statement(name, newest);
    uint64_t restored = signer_recognizes(signer, &now, newest)
                            ? api_u64(newest, "rollback_of", 0)
                            : 0;
    size_t i;

    json_array_foreach(history, i, item)
    {
        struct statement s = revision_statement(name, item);

        if (has_outcome(item, "staged") || has_outcome(item, "abandoned") ||
            has_outcome(item, "rejected"))
            continue;
        if ((has_outcome(newest, "staged") ||
             ((restored == 0 || api_u64(item, "revision", 0) < restored) &&
              !api_flag(item, "rolled_back") && !is_same_content(&s, &now))) &&
            s.counter > api_u64(best, "counter", 0) &&
            signer_recognizes(signer, &s, item))
            best = item;
    }
    return best;
}

static const json_t *find_numbered(const json_t *history, uint64_t revision)
{
    const json_t *item;
    size_t i;

    json_array_foreach(history, i, item)
    {
        if (api_u64(item, "revision", 0) == revision)
            return item;
    }
    return NULL;
}

static enum err sign_target(const struct signer *signer, const char *name,
                            const json_t *history, uint64_t revision,
                            json_t *body, struct errmsg *em)
{
    const json_t *target = revision != 0 ? find_numbered(history, revision)
                                         : find_previous(signer, name, history);
    struct statement s = revision_statement(name, target);

    if (target == NULL) {
        err_set(em,
                "The configuration %s has no %s revision with a trusted "
                "signature%s. See `firn publish --history %s`.",
                name, revision != 0 ? "such" : "earlier",
                revision != 0 ? ""
                              : ", except for rejected or rolled back ones",
                name);
        return ERR_NOT_FOUND;
    }
    if (!signer_recognizes(signer, &s, target)) {
        err_set(em,
                "Revision %" PRIu64
                " of %s is signed neither by this key nor by one that the node "
                "trusts, so any member may have written it. Publish the "
                "content from its source instead.",
                revision, name);
        return ERR_REFUSED;
    }
    if (json_object_set(body, "revision",
                        json_object_get(target, "revision")) != 0)
        return ERR_NOMEM;
    s.counter = next_counter(signer, name, history);
    return signer_sign_request(signer, &s, body, em);
}

enum err publish_sign_rollback(struct cli *c, const struct signer *signer,
                               const char *name, uint64_t revision,
                               json_t *body, struct errmsg *em)
{
    json_auto_t *history = NULL;
    enum err e = read_history(c, name, &history, em);

    if (e == ERR_OK)
        e = sign_target(signer, name, history, revision, body, em);
    return e;
}

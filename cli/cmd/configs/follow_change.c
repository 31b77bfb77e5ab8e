#include "cli/cmd/configs/follow_change.h"

#include <string.h>
#include <sys/stat.h>

#include "cli/cmd/configs/follow_copy.h"
#include "cli/cmd/configs/follow_drift.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_record.h"

enum { NAMED_MAX = 5 }; /* files that a refusal names */

static json_t *own_record(const struct follow_change *ch)
{
    return target_record_of(&ch->target, ch->options.name);
}

/* ---- the present content ---- */

/* Read the inventory of the path. ERR_CONFLICT if replacing the path would lose a file that is
 * neither the follower's nor part of the revision. */
static enum err survey_path(const struct follow_change *ch, json_t *files,
                            json_t **present, struct errmsg *em)
{
    json_auto_t *known =
        json_pack("[O,O?]", files, json_object_get(own_record(ch), "files"));
    enum err e = known != NULL
                     ? inventory_scan(ch->target.path, known, present, em)
                     : ERR_NOMEM;
    struct errmsg names = {0};
    size_t count = 0;
    const char *key;
    json_t *value;

    json_object_foreach(e == ERR_OK && !ch->options.is_forced ? *present : NULL,
                        key, value)
    {
        if (!inventory_is_known(known, key, value) && ++count <= NAMED_MAX)
            err_set(&names, "%s%s%.60s", names.text, count > 1 ? ", " : "",
                    *key != '\0' ? key + 1 : strrchr(ch->target.path, '/') + 1);
    }
    if (count == 0)
        return e;
    if (count > NAMED_MAX)
        err_set(&names, "%s and %zu more", names.text, count - NAMED_MAX);
    err_set(em,
            "The follower would delete content that it did not write: "
            "%s. " FOLLOW_UNDO_ADVICE ", or follow with --force.",
            names.text);
    return ERR_CONFLICT;
}

static bool was_file(const struct follow_change *ch)
{
    return api_flag(own_record(ch), "was_file");
}

/* A file in place of a folder is a mistake of the publisher or of the command line, so not even
 * --force allows it. The exception is a folder that a revision has put in place of a file, which
 * would otherwise block all later revisions. */
static enum err check_kind(const struct follow_change *ch,
                           const struct revision *r, struct errmsg *em)
{
    struct stat st;

    if (!r->is_file || was_file(ch) ||
        !(lstat(ch->target.path, &st) == 0 ? S_ISDIR(st.st_mode)
                                           : ch->options.has_slash))
        return ERR_OK;
    err_set(em,
            "The revision is a single file, but %s names a folder. Follow the "
            "path of a file, or publish a folder.",
            ch->target.path);
    return ERR_CONFLICT;
}

/* Without a signature, the hash in the record was only the node's claim. */
bool change_is_needless(const struct target *t, const struct revision *r)
{
    const json_t *own = target_record_of(t, r->origin.config);
    json_t *files = json_object_get(own, "files");
    json_auto_t *known = json_pack("[O?]", files), *present = NULL;
    bool has = strcmp(api_str(own, "hash"), r->hash) == 0 &&
               (!r->is_signed || api_flag(own, "signed")) &&
               inventory_is_folder(files) != r->is_file &&
               (r->is_file || api_u64(own, "mode", 0) == r->mode) &&
               inventory_scan(t->path, known, &present, NULL) == ERR_OK &&
               json_equal(present, files);

    return has;
}

/* ---- fetching ---- */

enum err change_begin(struct follow_change *ch, const struct target *t,
                      const struct revision *r, bool keeps_copy)
{
    change_clear(ch);
    ch->target = *t;
    ch->target.record = json_copy(t->record);
    ch->is_return = r == NULL;
    if (r != NULL)
        ch->revision = *r;
    if (keeps_copy && (ch->fallback = record_as_fallback(t->record)) == NULL)
        return ERR_NOMEM;
    return t->record == NULL || ch->target.record != NULL ? ERR_OK : ERR_NOMEM;
}

void change_clear(struct follow_change *ch)
{
    revision_clear(&ch->revision);
    json_decref(ch->target.record);
    json_decref(ch->fallback);
    *ch = (struct follow_change){.options = ch->options};
}

/* Without a copy, the node fetches the fallback now, because the new revision may cut the host off. */
static void keep_fallback(struct follow_change *ch, struct cli *c,
                          const json_t *present)
{
    json_t *files = json_object_get(own_record(ch), "files");
    struct revision previous = {.origin.config = ch->options.name};
    struct errmsg em = {0};

    if (json_equal(present, files)) {
        if (copy_save(&ch->target, files, ch->fallback, &em) == ERR_OK ||
            interrupt_seen())
            return;
        cli_note(c,
                 "A return will need the node, because the previous content "
                 "cannot be copied: %s",
                 em.text);
    }
    if (revision_of_record(ch->fallback, &previous) &&
        revision_list(c, &previous, &em) != ERR_OK && !interrupt_seen())
        cli_note(c, "The node may lack the previous content for a return: %s",
                 em.text);
    revision_clear(&previous);
}

/* If `copy` is NULL, the list and the files come from the node. */
static enum err write_revision(struct follow_change *ch, struct cli *c,
                               const struct follow_copy *copy,
                               struct errmsg *em)
{
    struct stage_options options = ch->options.stage;
    struct revision *r = &ch->revision;
    json_auto_t *present = NULL;
    enum err e = copy == NULL ? revision_list(c, r, em) : ERR_OK;

    if (e != ERR_OK)
        return e;
    options.copy = copy;
    e = check_kind(ch, r, em);
    if (e == ERR_OK)
        e = survey_path(ch, r->files, &present, em);
    ch->is_unsuitable = e != ERR_OK;
    if (e == ERR_OK)
        e = target_begin(&ch->target, em);
    if (e == ERR_OK)
        e = stage_revision(c, &ch->target, r, present, options, &ch->downloaded,
                           em);
    if (e == ERR_OK && ch->fallback != NULL)
        keep_fallback(ch, c, present);
    return e;
}

/* The follower has accepted this content before, so its signature counter stays. */
static enum err write_fallback(struct follow_change *ch, struct cli *c,
                               struct errmsg *em)
{
    const json_t *fallback = record_fallback(own_record(ch));
    struct revision r = {.origin.config = ch->options.name};
    struct follow_copy copy;
    enum err e;

    if (!revision_of_record(fallback, &r))
        return ERR_CORRUPT;
    ch->revision = r;
    e = copy_open(&copy, &ch->target, fallback, &ch->revision);
    if (e == ERR_OK)
        e = write_revision(ch, c, &copy, em);
    copy_close(&copy);
    if (e == ERR_OK || e == ERR_NO_SPACE || ch->is_unsuitable)
        return e;
    revision_clear(&ch->revision);
    ch->revision = r;
    target_prune(&ch->target, c);
    return write_revision(ch, c, NULL, em);
}

enum err change_fetch(struct follow_change *ch, struct cli *c,
                      struct errmsg *em)
{
    return ch->is_return ? write_fallback(ch, c, em)
                         : write_revision(ch, c, NULL, em);
}

/* ---- swapping ---- */

enum err change_swap(const struct follow_change *ch, struct target *t,
                     const struct follow_content *next, const char *reason,
                     struct errmsg *em)
{
    const struct revision *r = &ch->revision;
    json_t *fallback =
        ch->fallback != NULL ? ch->fallback : record_fallback(own_record(ch));
    json_auto_t *present = NULL, *record = NULL, *deletable = NULL;
    /* The path may have been edited during the download. */
    enum err e = survey_path(ch, r->files, &present, em);

    if (e == ERR_OK) {
        bool is_folder = inventory_is_folder(present);
        bool is_file = !is_folder && json_object_size(present) > 0;
        bool keeps_folder = ch->options.is_in_place && is_folder && !r->is_file;

        record = json_pack(
            "{s:s, s:b, s:b, s:I, s:s, s:i, s:i, s:I, s:I, s:b, s:O}", "name",
            ch->options.name, "shared", (int)ch->options.stage.shares_files,
            "signed", (int)r->is_signed, "revision", r->number, "hash", r->hash,
            "mode", (int)r->mode, "local_mode", (int)r->local_mode, "owner",
            (json_int_t)r->owner, "group", (json_int_t)r->group, "was_file",
            (int)(!r->is_file && (is_file || was_file(ch))), "files", r->files);
        deletable = ch->options.is_forced
                        ? json_true()
                        : json_pack("[O,O]", present, r->files);
        e = deletable != NULL &&
                    record_update(record, next, fallback, reason) == ERR_OK
                ? target_swap_in(t, record, deletable,
                                 keeps_folder ? present : NULL, em)
                : ERR_NOMEM;
    }
    return e;
}

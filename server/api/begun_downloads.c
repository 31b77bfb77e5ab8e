#include "server/api/begun_downloads.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/statefile.h"
#include "base/units.h"
#include "base/workers.h"

#define MEMORY_MS (24 * 3600 * UINT64_C(1000))
#define DOWNLOADS_MAX 1024
#define SAVE_GAP_MS 5000

struct begun_downloads {
    struct loop *loop;
    struct workers *workers;
    struct list rows; /* oldest first */
    size_t len;
    char path[PATH_MAX + 16];
    bool has_changed; /* since the latest save began */
    uint64_t save_ms; /* loop time from which a change is saved */
    bool has_failed;  /* the latest save */
    bool is_saving;   /* a worker owns the fields below */
    struct work save;
    struct buf text;
    enum err save_err;
};

static struct begun_download *to_row(struct list *node)
{
    return LIST_ENTRY(node, struct begun_download, node);
}

static struct begun_download *find_row(struct begun_downloads *t,
                                       const struct hash *id)
{
    LIST_FOREACH (it, tmp, &t->rows)
        if (hash_equal(&to_row(it)->id, id))
            return to_row(it);
    return NULL;
}

static void forget_row(struct begun_downloads *t, struct begun_download *d)
{
    list_remove(&d->node);
    free(d);
    t->len--;
}

/* Replaces `old`, which is the row with the same id, or NULL. */
static enum err put_row(struct begun_downloads *t, struct begun_download *old,
                        const struct begun_download *row)
{
    struct begun_download *d = old;

    if (d == NULL && t->len == DOWNLOADS_MAX)
        d = to_row(t->rows.next);
    if (d != NULL)
        list_remove(&d->node);
    else if ((d = malloc(sizeof *d)) != NULL)
        t->len++;
    else
        return ERR_NOMEM;
    *d = *row;
    list_push_back(&t->rows, &d->node);
    return ERR_OK;
}

/* ---- the file: lines "ID BEGUN-MS IS-OUTDATED TARGET" -----------------------*/

/* The target becomes a header of a response. */
static bool is_valid_target(const char *text)
{
    size_t len = 0;

    while (text[len] > ' ' && text[len] < 0x7f)
        len++;
    return text[len] == '\0' && len > 0 && len < DOWNLOAD_TARGET_SIZE;
}

static enum err parse_row(char *line, void *arg)
{
    const char *id = strsep(&line, " ");
    const char *begun = strsep(&line, " ");
    const char *is_outdated = strsep(&line, " ");
    struct begun_download row = {0};

    if (line == NULL || hash_parse(id, &row.id) != ERR_OK ||
        !units_parse_count(begun, &row.begun_ms) || !is_valid_target(line))
        return ERR_CORRUPT;
    row.is_outdated = strcmp(is_outdated, "1") == 0;
    snprintf(row.target, sizeof row.target, "%s", line);
    return put_row(arg, find_row(arg, &row.id), &row);
}

static const struct statefile downloads_file = {.magic = "firn-downloads",
                                                .version = 1,
                                                .parse_line = parse_row,
                                                .needs_final_newline = true,
                                                .skips_damage = true};

static enum err format_rows(struct begun_downloads *t)
{
    enum err e = statefile_header(&downloads_file, &t->text);
    char id[HASH_TEXT_SIZE];

    LIST_FOREACH (it, tmp, &t->rows) {
        const struct begun_download *d = to_row(it);

        hash_format(&d->id, id);
        if (e == ERR_OK)
            e = buf_printf(&t->text, "%s %" PRIu64 " %d %s\n", id, d->begun_ms,
                           d->is_outdated, d->target);
    }
    return e;
}

/* An outdated file is worse than none: it would send a client to a version that it has left. */
static void write_file(struct work *w)
{
    struct begun_downloads *t = LIST_ENTRY(w, struct begun_downloads, save);

    if (t->save_err == ERR_OK)
        t->save_err = buf_save(&t->text, t->path);
    if (t->save_err != ERR_OK)
        (void)unlink(t->path);
}

static void save_if_due(struct begun_downloads *t)
{
    if (t->is_saving || !t->has_changed || loop_now_ms(t->loop) < t->save_ms)
        return;
    t->is_saving = true;
    t->has_changed = false;
    t->save_ms = loop_now_ms(t->loop) + SAVE_GAP_MS;
    buf_init(&t->text, SIZE_MAX);
    t->save_err = format_rows(t);
    workers_submit(t->workers, &t->save);
}

static void save_at_once(struct begun_downloads *t)
{
    t->save_ms = 0;
    save_if_due(t);
}

static void finish_save(struct work *w)
{
    struct begun_downloads *t = LIST_ENTRY(w, struct begun_downloads, save);

    if (t->save_err != ERR_OK && !t->has_failed)
        log_warn(LOG_HTTP, "cannot save %s: %s", t->path,
                 err_text(t->save_err));
    t->has_failed = t->save_err != ERR_OK;
    t->is_saving = false;
    buf_clear(&t->text);
    save_if_due(t);
}

/* ---- the table --------------------------------------------------------------*/

enum err begun_downloads_new(struct loop *loop, struct workers *workers,
                             const char *data_dir, struct begun_downloads **out)
{
    struct begun_downloads *t = calloc(1, sizeof *t);
    struct errmsg em = {0};
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    t->loop = loop;
    t->workers = workers;
    t->save = (struct work){.run = write_file, .done = finish_save};
    list_init(&t->rows);
    snprintf(t->path, sizeof t->path, "%s/downloads", data_dir);
    e = statefile_read(&downloads_file, t->path, t, &em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_HTTP, "a resumed download may get another version: %s",
                 em.text);
    *out = t;
    return ERR_OK;
}

void begun_downloads_free(struct begun_downloads *t)
{
    if (t == NULL)
        return;
    t->has_changed |= t->has_failed;
    save_at_once(t);
    while (t->is_saving)
        loop_run_once(t->loop, 100);
    while (t->len > 0)
        forget_row(t, to_row(t->rows.next));
    free(t);
}

void begun_downloads_tick(struct begun_downloads *t)
{
    uint64_t now = clock_wall_ms();

    LIST_FOREACH (it, tmp, &t->rows) {
        uint64_t begun = to_row(it)->begun_ms;

        /* The clock may have been set back. */
        if ((now > begun ? now - begun : begun - now) < MEMORY_MS)
            break;
        forget_row(t, to_row(it));
    }
    save_if_due(t);
}

const struct begun_download *begun_downloads_find(struct begun_downloads *t,
                                                  const struct hash *id)
{
    return find_row(t, id);
}

enum err begun_downloads_begin(struct begun_downloads *t, const struct hash *id,
                               const char *target)
{
    struct begun_download row = {.id = *id, .begun_ms = clock_wall_ms()};
    struct begun_download *old = find_row(t, id);
    bool has_moved = old != NULL && strcmp(old->target, target) != 0;
    enum err e;

    snprintf(row.target, sizeof row.target, "%s", target);
    e = put_row(t, old, &row);
    t->has_changed = true;
    if (has_moved)
        save_at_once(t);
    return e;
}

void begun_downloads_inspect(struct begun_downloads *t, const struct hash *id,
                             const char *target)
{
    struct begun_download *d = find_row(t, id);

    if (d == NULL || d->is_outdated == (strcmp(d->target, target) != 0))
        return;
    d->is_outdated = !d->is_outdated;
    t->has_changed = true;
    save_at_once(t);
}

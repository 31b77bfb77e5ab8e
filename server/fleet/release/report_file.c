/* Each line has an encoded set, and the wall clock at which its ages were measured:
 *
 *     firn-reports 1
 *     SAVED_MS BASE64 */
#include "server/fleet/release/report_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/statefile.h"
#include "base/units.h"
#include "base/workers.h"
#include "server/node/node.h"

#define SAVE_GAP_MS 3000

struct report_file {
    struct node *node;
    const struct report_file_ops *ops;
    void *arg;
    char path[PATH_MAX + 16];
    uint64_t due_ms;
    bool is_outdated;
    bool is_failing; /* the error of the latest write was logged */
    bool is_writing; /* a worker owns the fields below */
    struct work write;
    struct buf text;
    enum err write_err;
};

static void add_age(struct report_set *s, uint64_t ms)
{
    s->started_ms -= (int64_t)ms;
    for (size_t i = 0; i < s->len; i++)
        s->at[i]->report.made_ms = sub_or_zero(s->at[i]->report.made_ms, ms);
}

static enum err parse_line(char *line, void *arg)
{
    const struct report_file *f = arg;
    const char *saved = strsep(&line, " ");
    struct report_set s;
    uint64_t saved_ms;
    struct cursor c;
    size_t len;
    enum err e;

    if (line == NULL || !units_parse_count(saved, &saved_ms) ||
        base64_parse(line, strlen(line), (uint8_t *)line, &len) != ERR_OK)
        return ERR_CORRUPT;
    cursor_init(&c, line, len);
    e = report_set_read(&c, loop_now_ms(f->node->loop), &s);
    if (e == ERR_OK) {
        add_age(&s, sub_or_zero(clock_wall_ms(), saved_ms));
        f->ops->restore(&s, f->arg);
    }
    report_set_clear(&s);
    return e == ERR_OK || e == ERR_NOMEM ? e : ERR_CORRUPT;
}

static const struct statefile reports_format = {.magic = "firn-reports",
                                                .version = 1,
                                                .parse_line = parse_line,
                                                .skips_damage = true};

static enum err format_line(struct report_file *f, const struct report_set *s)
{
    char *text = NULL;
    struct buf bytes;
    enum err e;

    buf_init(&bytes, SIZE_MAX);
    e = report_set_write(s, loop_now_ms(f->node->loop), &bytes);
    if (e == ERR_OK && (text = malloc(BASE64_SIZE(bytes.len))) == NULL)
        e = ERR_NOMEM;
    if (e == ERR_OK) {
        base64_format(bytes.ptr, bytes.len, text);
        e = buf_printf(&f->text, "%" PRIu64 " %s\n", clock_wall_ms(), text);
    }
    free(text);
    buf_clear(&bytes);
    return e;
}

static void write_file(struct work *w)
{
    struct report_file *f = LIST_ENTRY(w, struct report_file, write);

    if (f->write_err == ERR_OK)
        f->write_err = buf_save(&f->text, f->path);
}

static void on_written(struct work *w)
{
    struct report_file *f = LIST_ENTRY(w, struct report_file, write);

    if (f->write_err != ERR_OK && !f->is_failing)
        log_warn(LOG_NODE, "cannot save %s: %s", f->path,
                 err_text(f->write_err));
    f->is_failing = f->write_err != ERR_OK;
    f->is_outdated |= f->is_failing;
    f->is_writing = false;
    f->due_ms = loop_now_ms(f->node->loop) + SAVE_GAP_MS;
    buf_clear(&f->text);
}

static void write_if_outdated(struct report_file *f)
{
    const struct report_set *s;
    size_t it = 0;

    if (!f->is_outdated || f->is_writing || disk_is_stalled())
        return;
    buf_init(&f->text, SIZE_MAX);
    f->write_err = statefile_header(&reports_format, &f->text);
    while (f->write_err == ERR_OK && (s = f->ops->next(&it, f->arg)) != NULL)
        f->write_err = format_line(f, s);
    f->is_outdated = false;
    f->is_writing = true;
    f->write = (struct work){.run = write_file, .done = on_written};
    workers_submit(f->node->workers, &f->write);
}

static void wait_for_write(const struct report_file *f)
{
    while (f->is_writing)
        loop_run_once(f->node->loop, 100);
}

void report_file_note_change(struct report_file *f)
{
    f->is_outdated |= !node_is_consumer(f->node, &f->node->key.id);
}

void report_file_tick(struct report_file *f)
{
    if (loop_now_ms(f->node->loop) >= f->due_ms)
        write_if_outdated(f);
}

enum err report_file_open(struct node *n, const struct report_file_ops *ops,
                          void *arg, struct report_file **out)
{
    struct report_file *f = malloc(sizeof *f);
    struct errmsg em = {0};
    enum err e = ERR_OK;

    if (f == NULL)
        return ERR_NOMEM;
    *f = (struct report_file){.node = n, .ops = ops, .arg = arg};
    snprintf(f->path, sizeof f->path, "%s/reports", n->data_dir);
    /* The file of a demoted member is outdated. */
    if (!node_is_consumer(n, &n->key.id))
        e = statefile_read(&reports_format, f->path, f, &em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_NODE, "%s; the progress of offline hosts may be missing",
                 em.text);
    *out = f;
    return ERR_OK;
}

void report_file_close(struct report_file *f)
{
    if (f == NULL)
        return;
    wait_for_write(f);
    write_if_outdated(f);
    wait_for_write(f);
    free(f);
}

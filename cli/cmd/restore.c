/* firn restore: like `firn backup`, the client works on the data directory itself, with the rights
 * of its user. The node is stopped, so it cannot decide anything. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/omissions.h"
#include "cli/cmd/restore_dir.h"
#include "cli/util/human.h"
#include "cli/util/progress.h"
#include "cli/util/table.h"
#include "raft/dump.h"
#include "store/lock.h"
#include "store/restore/restore.h"

#define TIME_SIZE 32

/* Without --data-dir, the user means the node that other commands reach. The lock cannot protect
 * that node if it runs elsewhere, or on a directory that the settings do not name. */
static enum err check_node(struct cli *c, const char *given, struct errmsg *em)
{
    json_auto_t *node = NULL;
    struct addr where;

    if (c->node != NULL || (given == NULL && !http_is_here(c->http, &where))) {
        err_set(em, "the node is on another machine; run `firn restore` there");
        return ERR_INVALID;
    }
    if (given != NULL)
        return ERR_OK;
    node = api_hint(c, "/api/v1/node");
    if (node == NULL)
        return ERR_OK;
    err_set(em,
            "the node is running, with its data in %s; stop it first, for "
            "example with `sudo systemctl stop firnd`",
            api_data_dir(node));
    return ERR_BUSY;
}

/* ---- progress ---- */

struct display {
    const struct cli *c;
    struct progress bar;
    bool has_started;
    enum restore_phase phase;
};

static void show_progress(void *arg, enum restore_phase phase, uint64_t done,
                          uint64_t total)
{
    struct display *d = arg;
    const char *label = phase == RESTORE_COPYING ? "Copying" : "Verifying";
    char size[HUMAN_SIZE];

    if (!d->has_started || phase != d->phase) {
        progress_end(&d->bar);
        progress_start(&d->bar, cli_shows_progress(d->c), label, 0, total,
                       clock_mono_ms());
        human_size(total, size);
        if (!cli_shows_progress(d->c))
            cli_note(d->c, "%s %s of blobs.", label, size);
        d->has_started = true;
        d->phase = phase;
    }
    progress_update(&d->bar, done, total, clock_mono_ms());
}

/* ---- the result ---- */

static void format_time(uint64_t unix_ms, const char *format,
                        char out[static TIME_SIZE])
{
    time_t s = (time_t)(unix_ms / 1000);
    struct tm tm;

    if (gmtime_r(&s, &tm) == NULL || strftime(out, TIME_SIZE, format, &tm) == 0)
        *out = '\0';
}

/* A path need not be UTF-8. */
static json_t *json_path(const char *path)
{
    char text[RESTORE_PATH_SIZE];

    utf8_copy_text(text, sizeof text, path, strlen(path));
    return json_string(text);
}

static enum err print_json(const struct restore *r)
{
    char id[NODE_ID_HEX_SIZE], time[TIME_SIZE];
    json_t *former = json_array();
    json_auto_t *v = NULL;

    node_id_hex(&r->id, id);
    format_time(r->backup_ms, "%Y-%m-%dT%H:%M:%SZ", time);
    for (size_t i = 0; i < r->former_len; i++)
        json_array_append_new(former, json_path(r->former[i]));
    v = json_pack("{s:o, s:s, s:s, s:I, s:I, s:o, s:o, s:o, s:o, s:o}",
                  "data_dir", json_path(r->to), "id", id, "backup_time", time,
                  "blobs", (json_int_t)r->blobs, "bytes", (json_int_t)r->bytes,
                  "former", former, "damaged", omissions_json(&r->damaged),
                  "incomplete", omissions_json(&r->incomplete), "skipped",
                  omissions_json(&r->skipped), "unlisted",
                  omissions_json(&r->unlisted));
    return v != NULL ? cli_print_json(v) : ERR_NOMEM;
}

static void print_summary(const struct restore *r)
{
    char id[NODE_ID_SHORT_SIZE], size[HUMAN_SIZE], time[TIME_SIZE];

    node_id_short(&r->id, id);
    human_size(r->bytes, size);
    format_time(r->backup_ms, "%Y-%m-%d %H:%M UTC", time);
    printf("Restored node %s in ", id);
    term_put(stdout, r->to);
    printf(": %" PRIu64 " blob%s, %s, as of %s.\n", r->blobs,
           r->blobs == 1 ? "" : "s", size, time);
    if (r->has_former_id && !node_id_equal(&r->former_id, &r->id)) {
        node_id_short(&r->former_id, id);
        printf("The former data belongs to another node, %s.\n", id);
    }
}

static void print_command(const char *before, const char *path)
{
    printf("       %s", before);
    term_put(stdout, shell_word(path).text);
    putchar('\n');
}

static void print_start(const struct restore *r, const struct restore_dir *d)
{
    printf("  1. Make sure that this node runs on no other machine, and start "
           "it:\n");
    if (d->is_service)
        printf("       sudo systemctl start firnd\n");
    else
        print_command("firnd --data_dir=", r->to);
    if (!d->is_service && r->is_created && geteuid() == 0)
        printf(
            "     If the node has its own account, first give it the directory "
            "with `chown -R`.\n");
}

static void print_return(const struct restore *r, const struct restore_dir *d)
{
    printf("       %sfirn restore ", geteuid() == 0 ? "sudo " : "");
    term_put(stdout, shell_word(r->former[0]).text);
    if (!d->is_service) {
        printf(" --data-dir ");
        term_put(stdout, shell_word(r->to).text);
    }
    putchar('\n');
}

static void print_next_steps(const struct restore *r,
                             const struct restore_dir *d)
{
    int step = 2;

    printf("\nNext steps:\n");
    print_start(r, d);
    if (r->is_member)
        printf(
            "  %d. If the node was the only voter, or you have restored all "
            "full members,\n"
            "     wait until `firn nodes` shows the others as online, and run\n"
            "     `firn cluster recover`. See docs/backup.md.\n",
            step++);
    printf("  %d. Repeat what you have changed since the backup, above all "
           "revocations of\n"
           "     tokens, passwords and shares. Register newer VM disks again "
           "with\n"
           "     `firn images overlay --register`.\n",
           step++);
    printf("  %d. Check the node with `firn doctor`.\n", step++);
    if (r->former_len > 0)
        printf("  %d. When you no longer need the former data, delete it:\n",
               step);
    for (size_t i = 0; i < r->former_len; i++)
        print_command(geteuid() == 0 ? "sudo rm -r " : "rm -r ", r->former[i]);
    if (r->former_len > 0) {
        printf(
            "     To return to that data instead, stop the node, and run:\n");
        print_return(r, d);
    }
    if (r->earlier > 0)
        printf("     The data directory also has the former data of %" PRIu64
               " earlier restore%s,\n"
               "     in " RESTORE_FORMER_PREFIX "*.\n",
               r->earlier, r->earlier == 1 ? "" : "s");
}

static void print_warnings(const struct restore *r)
{
    if (r->damaged.count > 0)
        cli_warn(
            "the backup has no intact copy of %s. The node fetches damaged "
            "blobs from peers that have them.",
            omissions_text(&r->damaged).text);
    if (r->incomplete.count > 0)
        cli_warn("the backup has no complete copy of %s, because the node had "
                 "none. Add or fetch %s again.",
                 omissions_text(&r->incomplete).text,
                 r->incomplete.count == 1 ? "that file" : "those files");
    if (r->skipped.count > 0)
        cli_warn("links and special files are not restored: %s",
                 omissions_text(&r->skipped).text);
    if (r->unlisted.count > 0)
        cli_warn("your own files stay as they are, and are not restored: %s",
                 omissions_text(&r->unlisted).text);
}

static enum err print_restored(const struct cli *c, const struct restore *r,
                               const struct restore_dir *d)
{
    print_warnings(r);
    if (c->json)
        return print_json(r);
    if (c->quiet) {
        term_put(stdout, r->to);
        putchar('\n');
    } else {
        print_summary(r);
        print_next_steps(r, d);
    }
    return ERR_OK;
}

static void explain(const struct restore *r, enum err e, struct errmsg *em)
{
    if (e == ERR_MISMATCH && *em->text == '\0')
        err_set(em,
                "%.100s has damaged or missing files: %.300s\nUse another "
                "backup, or restore the rest of this one with --force.",
                r->from, omissions_text(&r->damaged).text);
    else if (e == ERR_CANCELLED)
        err_set(em, "interrupted; the data directory is unchanged");
    else if (e == ERR_NO_SPACE)
        err_append(
            em, "\nThe copy must fit beside the former data. Free some space, "
                "or empty blobs/ in the data directory if you no longer need "
                "that data.");
    else if (e == ERR_ACCESS && geteuid() != 0)
        err_append(em,
                   "\nRun the command with sudo, or as the account that runs "
                   "the node.");
}

static enum err cmd_restore(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    const char *given = opts_value(o, "data-dir");
    struct display display = {.c = c};
    struct restore_dir dir;
    struct restore r = {.from = opts_arg(o, 0),
                        .to = dir.path,
                        .accepts_damage = opts_has(o, "force"),
                        .is_stopped = interrupt_seen,
                        .on_progress = show_progress,
                        .arg = &display,
                        .check_dump = dump_check};
    enum err e;

    if (*r.from == '\0') {
        err_set(em, "restore: BACKUP is empty");
        return ERR_INVALID;
    }
    e = check_node(c, given, em);
    if (e == ERR_OK)
        e = restore_dir_find(given, &dir, em);
    if (e == ERR_OK)
        e = restore_run(&r, em);
    progress_end(&display.bar);
    if (e == ERR_OK)
        return print_restored(c, &r, &dir);
    explain(&r, e, em);
    return cli_result(e, em, "restore");
}

/* ---- options and help ---- */

static const struct opt restore_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory (default: that of firnd)"},
    {"force", 0, NULL, OPT_NOTHING, "restore a backup that has damaged files"},
    {0},
};

const struct cmd restore_commands[] = {
    {.name = "restore",
     .synopsis = "BACKUP",
     .summary = "replace the data of a stopped node with a backup",
     .help =
         "Copy BACKUP, a directory that `firn backup` has written, into the\n"
         "data directory of the local node. The node must be stopped. The\n"
         "command verifies the copy before it changes anything, never writes\n"
         "to BACKUP, and prints the next steps. It requires root or the\n"
         "account that runs the node.\n"
         "\n"
         "The former data moves into the subdirectory before-restore-TIME, so\n"
         "the disk needs space for both. Files that the node has not created\n"
         "stay in place. If the command is interrupted, run it again. Until\n"
         "then, the node has its former data or refuses to start.\n"
         "\n"
         "  sudo firn restore /backup/firn\n"
         "\n"
         "See also docs/backup.md.",
     .options = restore_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_FILES,
     .exec = cmd_restore},
    {0},
};

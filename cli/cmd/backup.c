/* firn backup: the client reads the data directory itself, with the rights of
 * the user who runs it. So secret keys do not pass the REST interface, which
 * everybody on this machine can use, and DIR is what this user sees and may
 * write to, not what the node can reach from its sandbox. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cmd/cmd.h"
#include "cli/cmd/omissions.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "store/backup.h"

/* A line of advice below what went wrong. */
static void add_hint(struct errmsg *em, const char *hint)
{
    size_t len = strlen(em->text);

    snprintf(em->text + len, sizeof em->text - len, "\n%s", hint);
}

static enum err ask_data_dir(struct cli *c, json_t **node, const char **out,
                             struct errmsg *em)
{
    struct addr where;
    enum err e;

    if (!http_is_here(c->http, &where)) {
        err_set(em, "the node is on another machine; run `firn backup` there");
        return ERR_INVALID;
    }
    e = api_call(c, "GET", "/api/v1/node", NULL, node, em);
    if (e == ERR_UNREACHABLE)
        add_hint(em, "If the node is stopped, use --data-dir DIR.");
    if (e != ERR_OK)
        return e;
    *out = api_data_dir(*node);
    if (**out != '/') {
        err_set(em,
                "the node reports its data directory as \"%s\"; give the "
                "complete path with --data-dir. Such a backup can lack the "
                "latest writes to a cluster's keys. To include them, restart "
                "the node with an absolute data_dir",
                *out);
        return ERR_INVALID;
    }
    return ERR_OK;
}

/* Returns the node at the URL if it runs on the data directory `dir`, or NULL. A job can then give
 * --data-dir whether or not the node runs. */
static json_t *hint_node_of(struct cli *c, const char *dir)
{
    struct stat given, used;
    struct addr where;
    json_t *node =
        http_is_here(c->http, &where) ? api_hint(c, "/api/v1/node") : NULL;

    if (*api_data_dir(node) == '/' && stat(api_data_dir(node), &used) == 0 &&
        stat(dir, &given) == 0 && given.st_dev == used.st_dev &&
        given.st_ino == used.st_ino)
        return node;
    json_decref(node);
    return NULL;
}

/* Find a revision that includes every acknowledged write. A follower acknowledges a write before it
 * applies it, so only the leader can confirm that revision. No failure prevents the backup. */
static void ask_revision(struct cli *c, const json_t *node, struct backup *b)
{
    const json_t *membership = json_object_get(node, "cluster"), *keys;
    json_auto_t *cluster = NULL, *list = NULL;
    const char *state;
    bool is_saving;

    /* A recovery never uses the keys of a consumer. */
    if (api_flag(membership, "consumer") ||
        strcmp(api_str(membership, "state"), "member") != 0)
        return;
    /* This read also waits for the end of an election. */
    list = api_hint(c, "/api/v1/cluster/kv?limit=1");
    cluster = api_hint(c, "/api/v1/cluster");
    keys = json_object_get(cluster, "keys");
    state = api_str(keys, "state");
    /* In the other states, no Raft process saves the keys. */
    is_saving = strcmp(state, "ready") == 0 || strcmp(state, "no_leader") == 0;
    b->may_lack_writes = list == NULL || !is_saving;
    if (is_saving)
        b->revision = api_u64(list != NULL ? list : keys, "revision", 0);
}

/* The backup is right nevertheless. --quiet and --json suppress no damage of the node. */
static void print_notes(const struct cli *c, const struct backup *b)
{
    const struct cli loud = {0};

    if (b->unlisted.count > 0)
        cli_note(c, "Not copied, because the node has not created them: %s",
                 omissions_text(&b->unlisted).text);
    if (b->kept > 0)
        cli_note(&loud,
                 "Warning: %" PRIu64
                 " %s damaged or incomplete on the node, so "
                 "the backup keeps its earlier copy. `firn ls --here` shows "
                 "which are "
                 "incomplete.",
                 b->kept, b->kept == 1 ? "file is" : "files are");
    if (b->kept_files.count > 0)
        cli_note(&loud,
                 "Warning: the node has lost %s, so the backup keeps its "
                 "earlier copy. "
                 "Copy each such file back to %s, or delete it in the backup.",
                 omissions_text(&b->kept_files).text, b->from);
}

/* Print each gap of a finished backup. ERR_MISMATCH if it has any. */
static enum err report_gaps(const struct backup *b, struct errmsg *em)
{
    const struct cli loud = {0};

    if (b->incomplete.count == 0 && b->lost == 0 && !b->may_lack_writes)
        return ERR_OK;
    if (b->incomplete.count > 0)
        cli_note(&loud,
                 "The backup has no complete copy of %s, because the node has "
                 "none. Add or fetch %s again, or run `firn rm`.",
                 omissions_text(&b->incomplete).text,
                 b->incomplete.count == 1 ? "that file" : "those files");
    if (b->lost > 0)
        cli_note(
            &loud,
            "The data of %" PRIu64 " file%s is missing on the node's disk. "
            "`firn ls --here -q | xargs firn verify` identifies %s.",
            b->lost, b->lost == 1 ? "" : "s", b->lost == 1 ? "it" : "them");
    if (b->may_lack_writes)
        cli_note(&loud,
                 "The backup may lack the latest writes to the cluster's keys, "
                 "because it omits the Raft log. Repeat it %s a majority. "
                 "Alternatively, copy the complete data directory with `cp -a` "
                 "while the node is stopped. If the majority is lost "
                 "permanently, `firn cluster recover` keeps the writes in the "
                 "log of the node or of that copy.",
                 b->is_running ? "when the node reaches"
                               : "when the node runs and reaches");
    err_set(em, "the backup in %s is incomplete, but has everything else",
            b->to);
    return ERR_MISMATCH;
}

static enum err print_made(const struct cli *c, const struct backup *b)
{
    char all[HUMAN_SIZE], copied[HUMAN_SIZE];
    enum err e;
    json_t *v;

    if (c->json) {
        v = json_pack(
            "{s:s, s:I, s:I, s:I, s:I, s:I, s:o, s:o}", "dir", b->to, "blobs",
            (json_int_t)b->blobs, "bytes", (json_int_t)b->bytes, "copied_bytes",
            (json_int_t)b->copied_bytes, "lost", (json_int_t)b->lost, "kept",
            (json_int_t)b->kept + (json_int_t)b->kept_files.count, "incomplete",
            omissions_json(&b->incomplete), "unlisted",
            omissions_json(&b->unlisted));
        e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
        json_decref(v);
        return e;
    }
    term_put(stdout, b->to);
    if (!c->quiet) {
        human_size(b->bytes, all);
        human_size(b->copied_bytes, copied);
        printf("  %" PRIu64 " blob%s, %s, %s of them copied now", b->blobs,
               b->blobs == 1 ? "" : "s", all, copied);
    }
    putchar('\n');
    return ERR_OK;
}

static enum err cmd_backup(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct backup b = {.from = opts_value(o, "data-dir"),
                       .to = opts_arg(o, 0),
                       .is_stopped = interrupt_seen};
    json_auto_t *node = NULL;
    enum err e = ERR_OK;

    if (*b.to == '\0') {
        err_set(em, "backup: DIR is empty");
        return ERR_INVALID;
    }
    if (b.from == NULL)
        e = ask_data_dir(c, &node, &b.from, em);
    else
        node = hint_node_of(c, b.from);
    b.is_running = e == ERR_OK && node != NULL;
    if (b.is_running)
        ask_revision(c, node, &b);
    if (e == ERR_OK) {
        e = backup_make(&b, em);
        if (e == ERR_ACCESS && geteuid() == 0)
            add_hint(em, "On NFS with root_squash, root has only the rights of "
                         "the export's anonymous user, usually nobody.");
        else if (e == ERR_ACCESS)
            add_hint(em, "Run the command with sudo, or as the account that "
                         "runs the node.");
        if (e == ERR_OK)
            e = print_made(c, &b);
    }
    if (e != ERR_OK)
        return e;
    print_notes(c, &b);
    e = report_gaps(&b, em);
    if (b.is_db_damaged) {
        err_set(em,
                "backup: the node's firn.db is damaged, and so is its copy; "
                "keep your earlier backups, and see docs/backup.md");
        return ERR_CORRUPT;
    }
    return e;
}

/* ---- options and help ---- */

static const struct opt backup_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory of a node that is not running"},
    {0},
};

const struct cmd backup_commands[] = {
    {.name = "backup",
     .synopsis = "DIR",
     .summary = "copy all data of the node to a directory",
     .help =
         "Copy a consistent snapshot of the local node to DIR, even while the\n"
         "node is running. The backup contains files, tags, documents,\n"
         "settings changed at run time, and the node's secret keys. DIR must\n"
         "be new, empty or an earlier backup. If it is an earlier backup,\n"
         "only the changes are copied. If DIR is on the same file system as\n"
         "the data directory, files are copied as reflinks or hard links and\n"
         "take no additional space.\n"
         "\n"
         "The exit code is 5 if the backup has finished, but lacks a file "
         "that\n"
         "is damaged on the node, or may lack writes to the cluster's keys.\n"
         "\n"
         "The command reads the data directory directly, so it requires root\n"
         "or the account that runs the node. To restore a backup, use\n"
         "`firn restore`.\n"
         "\n"
         "  sudo firn backup /backup/firn\n"
         "\n"
         "See also docs/backup.md.",
     .options = backup_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_FILES,
     .exec = cmd_backup},
    {0},
};

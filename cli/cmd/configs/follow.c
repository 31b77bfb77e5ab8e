/* firn follow: keeps a path equal to the current revision of a configuration.
 *
 *   1. finish what an earlier process has left: an unchecked revision, a pending --exec
 *   2. wait for a revision
 *   3. refuse it if it lacks a required signature, or if the path has files that the follower did not write
 *   4. stage it, and swap it in
 *   5. run --check; then delete the previous content and run --exec, or restore that content
 *   6. with stages or --health, the revision is on trial: run --health until it has settled, and
 *      return to the previous revision if that or --exec fails
 *   7. report the outcome to the node, and continue with 2
 *
 * Errors of the node and of the disk, and a failed --exec, are retried with backoff. Any other
 * failure stands until the next publication or the next start. */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/signer.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/configs/follow_hook.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_node.h"
#include "cli/cmd/configs/follow_stage.h"
#include "cli/cmd/configs/follow_target.h"
#include "cli/cmd/configs/follow_trust.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

enum {
    HOOK_TIMEOUT_S = 60,
    RETRY_FIRST_MS = 200,
    RETRY_NODE_MS = 5000, /* the longest wait for a node that is down */
    RETRY_EXEC_FIRST_MS = 2000,
    RETRY_EXEC_MAX_MS = 300000,
    QUIET_RETRIES =
        2, /* a failure that may be temporary is reported only after these */
    HEALTH_MS =
        900, /* between runs of --health; less than the shortest long poll */
    RETRY_RETURN_MS = 5000,
    NAMED_MAX = 5, /* files that a refusal names */
};

struct follower {
    struct cli *c;
    const char *name;
    bool is_once, is_forced, is_in_place, allows_links;
    bool has_slash; /* the path was given as that of a folder */
    struct hook check, exec, health;
    char cwd[PATH_MAX];
    struct target target;
    struct follow_trust trust;
    struct node_refusal refusal; /* in the latest response */
    struct backoff exec_backoff;
    uint64_t
        exec_due_ms; /* of the next retry while target.needs_exec; clock_mono_ms() */

    uint64_t sequence; /* as in struct revision */

    /* The trial of the content at the path; times are those of clock_mono_ms(). */
    struct {
        uint64_t end_ms; /* 0: it has not started */
        uint64_t
            due_ms; /* of the next run of --health, or of the next attempt to return */
        bool has_failed;
    } trial;

    /* The latest attempt. */
    json_int_t revision;       /* 0: none */
    char hash[HASH_TEXT_SIZE]; /* of that revision */
    json_int_t attempt;        /* as in struct revision */
    uint64_t counter;          /* of its signature; 0: none */
    uint64_t epoch;            /* as in struct revision */
    enum err result;
    struct errmsg reason;
    char output[HOOK_OUTPUT_SIZE];
    bool is_reported;
    bool is_staged;     /* the revision is not the current one yet */
    bool is_unsuitable; /* the path was refused before anything was written */
    bool is_untrusted;  /* follow_trust_check() has failed */
    unsigned retries;   /* of that revision or of its report */

    bool is_admitted; /* the node has accepted a request */
    bool is_in_step;  /* the latest request has returned the current revision */
    struct errmsg printed; /* the latest error, which is not printed again */
};

static json_int_t revision_of(const json_t *record)
{
    return json_integer_value(json_object_get(record, "revision"));
}

/* The record of the path, unless it is that of another configuration. */
static json_t *own_record(const struct follower *f)
{
    json_t *record = f->target.record;

    return strcmp(api_str(record, "name"), f->name) == 0 ? record : NULL;
}

static bool has_command(const struct hook *hook)
{
    return hook->command != NULL && *hook->command != '\0';
}

/* NULL: the content at the path is not on trial. */
static json_t *trial_of(const struct follower *f)
{
    return json_object_get(own_record(f), "trial");
}

/* --check could edit a shared file in place, and then fail. With --in-place, a new link would cause
 * an event for a program that watches an unchanged file. */
static bool shares_files(const struct follower *f)
{
    return !has_command(&f->check) && !f->is_in_place;
}

/* ---- the commands ---- */

static void print_output(const struct follower *f, const char *indent)
{
    char output[HOOK_OUTPUT_SIZE], *rest = output, *line;

    memcpy(output, f->output, sizeof output);
    while (f->output[0] != '\0' && (line = strsep(&rest, "\n")) != NULL) {
        fputs(indent, stderr);
        term_line(stderr, line);
    }
}

static enum err run_hook(struct follower *f, const struct hook *hook,
                         const json_t *record, struct errmsg *em)
{
    char number[24];
    enum err e;

    snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT,
             revision_of(record));
    if (setenv("FIRN_FOLLOW_NAME", api_str(record, "name"), 1) != 0 ||
        setenv("FIRN_FOLLOW_REVISION", number, 1) != 0 ||
        setenv("FIRN_FOLLOW_PATH", f->target.path, 1) != 0)
        return ERR_NOMEM;
    /* The command may run published files, and every member can read its output. */
    unsetenv(SIGNER_ENV);
    /* If the working directory is inside the path, it has moved with the previous content. */
    (void)!chdir(f->cwd);
    e = hook_run(hook, f->output, em);
    if (e != ERR_OK)
        return e;
    if (!f->c->quiet && !f->c->json && hook != &f->health)
        print_output(f, "");
    f->output[0] = '\0';
    return ERR_OK;
}

static enum err check_content(struct follower *f, struct errmsg *em)
{
    enum err e = run_hook(f, &f->check, f->target.unchecked, em), restored;
    struct errmsg why = {0};
    struct stat st;

    if (e == ERR_OK) {
        backoff_reset(&f->exec_backoff);
        memset(&f->trial, 0, sizeof f->trial);
        return target_accept(&f->target, em);
    }
    restored = target_restore(&f->target, &why);
    if (restored != ERR_OK)
        err_set(em, "%s, and restoring the previous content failed: %s",
                em->text, why.text);
    else if (lstat(f->target.path, &st) != 0)
        err_set(em, "%s; the new content was removed.", em->text);
    else
        err_set(em, "%s; the previous content was restored.", em->text);
    return e;
}

/* Run the commands that the state of the path requires. */
static enum err finish_swap(struct follower *f, struct errmsg *em)
{
    enum err e = f->target.unchecked != NULL ? check_content(f, em) : ERR_OK;

    /* A program such as update-ca-certificates also reads the private folder. */
    target_prune(&f->target, f->c);
    if (e != ERR_OK || !f->target.needs_exec)
        return e;
    if (interrupt_seen())
        return ERR_CANCELLED;
    e = run_hook(f, &f->exec, f->target.record, em);
    f->exec_due_ms = clock_mono_ms() + backoff_fail(&f->exec_backoff, 0);
    if (e == ERR_OK)
        return target_settle(&f->target, em);
    if (json_object_get(trial_of(f), "fallback") == NULL)
        err_set(em, "%s; the new content remains.", em->text);
    return e;
}

/* ---- applying a revision ---- */

/* Read the inventory of the path. ERR_CONFLICT if replacing the path would lose a file that is
 * neither the follower's nor part of the revision. */
static enum err survey_path(const struct follower *f, json_t *files,
                            json_t **present, struct errmsg *em)
{
    json_auto_t *known =
        json_pack("[O,O?]", files, json_object_get(own_record(f), "files"));
    enum err e = known != NULL
                     ? inventory_scan(f->target.path, known, present, em)
                     : ERR_NOMEM;
    struct errmsg names = {0};
    size_t count = 0;
    const char *key;
    json_t *value;

    json_object_foreach(e == ERR_OK && !f->is_forced ? *present : NULL, key,
                        value)
    {
        if (!inventory_is_known(known, key, value) && ++count <= NAMED_MAX)
            err_set(&names, "%s%s%.60s", names.text, count > 1 ? ", " : "",
                    *key != '\0' ? key + 1 : strrchr(f->target.path, '/') + 1);
    }
    if (count == 0)
        return e;
    if (count > NAMED_MAX)
        err_set(&names, "%s and %zu more", names.text, count - NAMED_MAX);
    err_set(em,
            "The follower would delete content that it did not write: %s. Move "
            "that content away and start the follower again, or use --force.",
            names.text);
    return ERR_CONFLICT;
}

static bool was_file(const struct follower *f)
{
    return json_is_true(json_object_get(own_record(f), "was_file"));
}

/* A file in place of a folder is a mistake of the publisher or of the command line, so not even
 * --force allows it. The exception is a folder that a revision has put in place of a file, which
 * would otherwise block all later revisions. */
static enum err check_kind(const struct follower *f, const struct revision *r,
                           struct errmsg *em)
{
    struct stat st;

    if (!r->is_file || was_file(f) ||
        !(lstat(f->target.path, &st) == 0 ? S_ISDIR(st.st_mode) : f->has_slash))
        return ERR_OK;
    err_set(em,
            "The revision is a single file, but %s names a folder. Follow the "
            "path of a file, or publish a folder.",
            f->target.path);
    return ERR_CONFLICT;
}

/* `marks` has further fields of the record. */
static enum err swap_staged(struct follower *f, const struct revision *r,
                            json_t *marks, struct errmsg *em)
{
    json_auto_t *present = NULL, *record = NULL, *deletable = NULL;
    /* The path may have been edited during the download. */
    enum err e = survey_path(f, r->files, &present, em);

    if (e == ERR_OK) {
        bool is_folder = inventory_is_folder(present);
        bool is_file = !is_folder && json_object_size(present) > 0;
        bool keeps_folder = f->is_in_place && is_folder && !r->is_file;

        record = json_pack(
            "{s:s, s:b, s:b, s:I, s:s, s:i, s:i, s:b, s:O}", "name", f->name,
            "shared", (int)shares_files(f), "signed", (int)r->is_signed,
            "revision", r->number, "hash", r->hash, "mode", (int)r->mode,
            "local_mode", (int)r->local_mode, "was_file",
            (int)(!r->is_file && (is_file || was_file(f))), "files", r->files);
        deletable =
            f->is_forced ? json_true() : json_pack("[O,O]", present, r->files);
        e = deletable != NULL && json_object_update(record, marks) == 0
                ? target_swap_in(&f->target, record, deletable,
                                 keeps_folder ? present : NULL, em)
                : ERR_NOMEM;
    }
    return e;
}

static enum err replace_path(struct follower *f, struct revision *r,
                             json_t *marks, size_t *fetched, struct errmsg *em)
{
    const struct stage_options options = {.allows_links = f->allows_links,
                                          .shares_files = shares_files(f)};
    json_auto_t *present = NULL;
    enum err e = revision_list(f->c, r, em);

    if (e != ERR_OK)
        return e;
    e = check_kind(f, r, em);
    if (e == ERR_OK)
        e = survey_path(f, r->files, &present, em);
    f->is_unsuitable = e != ERR_OK;
    if (e == ERR_OK)
        e = target_begin(&f->target, em);
    if (e == ERR_OK) {
        e = stage_revision(f->c, &f->target, r, present, options, fetched, em);
        if (e == ERR_OK)
            e = swap_staged(f, r, marks, em);
        if (f->target.unchecked == NULL)
            target_prune(&f->target, f->c);
    }
    /* Content that is in place must be checked, even if flushing it has failed. */
    return f->target.unchecked != NULL ? finish_swap(f, em) : e;
}

/* Returns whether the follower has written the content of `r`, and the path still has it. Without a
 * signature, the hash in the record was only the node's claim. */
static bool has_content(const struct follower *f, const struct revision *r)
{
    json_t *files = json_object_get(own_record(f), "files");
    json_auto_t *known = json_pack("[O?]", files), *present = NULL;
    bool has =
        strcmp(api_str(own_record(f), "hash"), r->hash) == 0 &&
        (!r->is_signed ||
         json_is_true(json_object_get(own_record(f), "signed"))) &&
        inventory_is_folder(files) != r->is_file &&
        (r->is_file || api_u64(own_record(f), "mode", 0) == r->mode) &&
        inventory_scan(f->target.path, known, &present, NULL) == ERR_OK &&
        json_equal(present, files);

    return has;
}

static void print_applied(const struct follower *f, size_t fetched)
{
    json_auto_t *v = NULL;

    cli_note(f->c,
             "Applied revision %" JSON_INTEGER_FORMAT
             " of %s to %s (%zu file%s downloaded).",
             f->revision, f->name, f->target.path, fetched,
             fetched == 1 ? "" : "s");
    if (f->c->quiet && !f->c->json) {
        printf("%" JSON_INTEGER_FORMAT "\n", f->revision);
        (void)!output_flush();
    }
    if (!f->c->json)
        return;
    v = json_pack("{s:s, s:I, s:s, s:I}", "name", f->name, "revision",
                  f->revision, "hash", f->hash, "downloaded",
                  (json_int_t)fetched);
    if (v != NULL && cli_print_json(v) == ERR_OK)
        (void)!output_flush();
}

/* The last revision that was not on trial, or NULL. */
static json_t *make_fallback(const struct follower *f)
{
    json_t *own = own_record(f);

    if (own == NULL || trial_of(f) != NULL)
        return json_incref(json_object_get(trial_of(f), "fallback"));
    return json_pack(
        "{s:I, s:s, s:s, s:O?, s:O?}", "revision", revision_of(own), "hash",
        api_str(own, "hash"), "kind",
        inventory_is_folder(json_object_get(own, "files")) ? "folder" : "file",
        "mode", json_object_get(own, "mode"), "signed",
        json_object_get(own, "signed"));
}

/* The marks of a new revision for swap_staged(). The node fetches the fallback now, so that the
 * return works even if the new revision cuts the host off. */
static json_t *prepare_trial(struct follower *f, const struct revision *r)
{
    struct revision previous = {.origin.config = f->name};
    struct cli quiet = *f->c;
    json_t *fallback;

    if (!f->is_staged && !has_command(&f->health))
        return json_object();
    fallback = make_fallback(f);
    if (revision_of_record(fallback, &previous))
        (void)!revision_list(&quiet, &previous, &(struct errmsg){0});
    revision_clear(&previous);
    return json_pack("{s:{s:I, s:o*}}", "trial", "settle_s",
                     (json_int_t)(f->is_staged ? r->settle_s : 0), "fallback",
                     fallback);
}

static enum err apply_revision(struct follower *f, struct revision *r,
                               struct errmsg *em)
{
    size_t fetched = 0;
    enum err e = f->target.unchecked != NULL ? finish_swap(f, em) : ERR_OK;

    if (e != ERR_OK)
        return e;
    if (!has_content(f, r)) {
        json_auto_t *marks = prepare_trial(f, r);

        e = replace_path(f, r, marks, &fetched, em);
    } else if (revision_of(f->target.record) != r->number ||
               f->target.needs_exec) {
        e = target_renumber(&f->target, r->number, em);
        if (e == ERR_OK)
            e = finish_swap(f, em);
    } else {
        /* cron mails all output. */
        if (!f->is_once || term_is_tty(stderr))
            cli_note(f->c,
                     "%s already has revision %" JSON_INTEGER_FORMAT " of %s.",
                     f->target.path, r->number, f->name);
        return ERR_OK;
    }
    if (e == ERR_OK)
        print_applied(f, fetched);
    return e;
}

/* ---- attempts and their outcome ---- */

static bool is_attempted(const struct follower *f, json_int_t revision,
                         const char *hash)
{
    return revision == f->revision && strcmp(hash, f->hash) == 0;
}

static void begin_attempt(struct follower *f, json_int_t revision,
                          const char *hash)
{
    if (!is_attempted(f, revision, hash)) {
        f->retries = 0;
        f->is_reported = false;
    }
    if (revision == revision_of(own_record(f)))
        memset(&f->trial, 0, sizeof f->trial);
    f->revision = revision;
    snprintf(f->hash, sizeof f->hash, "%s", hash);
    f->reason.text[0] = f->output[0] = '\0';
}

/* Returns whether the message was printed. */
static bool complain_once(struct follower *f, enum err e,
                          const struct errmsg *em)
{
    if (interrupt_seen() || strcmp(f->printed.text, em->text) == 0)
        return false;
    f->printed = *em;
    cli_complain(e, em);
    return true;
}

static void end_attempt(struct follower *f, enum err e)
{
    struct errmsg em = {0};

    f->is_reported &= e == f->result;
    f->result = e;
    if (e == ERR_OK) {
        f->printed = em;
        return;
    }
    if (f->reason.text[0] == '\0')
        err_set(&f->reason, "%s", err_text(e));
    err_set(&em, "Revision %" JSON_INTEGER_FORMAT " of %s failed: %s",
            f->revision, f->name, f->reason.text);
    if (complain_once(f, e, &em))
        print_output(f, "      ");
}

/* A follower without --check was killed after its swap, and this one has --check. The revision is
 * then staged again, without shared files. */
static void undo_shared_swap(struct follower *f)
{
    if (!json_is_true(json_object_get(f->target.unchecked, "shared")) ||
        shares_files(f))
        return;
    /* After a failure, resume_swap() checks the content, or reports the error. */
    (void)!target_restore(&f->target, NULL);
}

/* This needs no node, so that unchecked content does not stay while the node is down. */
static void resume_swap(struct follower *f)
{
    const struct target *t = &f->target;
    const json_t *record = t->unchecked != NULL ? t->unchecked : t->record;

    if ((t->unchecked == NULL && !t->needs_exec) ||
        strcmp(api_str(record, "name"), f->name) != 0)
        return;
    begin_attempt(f, revision_of(record), api_str(record, "hash"));
    end_attempt(f, finish_swap(f, &f->reason));
    if (f->result == ERR_OK)
        print_applied(f, 0);
}

static bool needs_retry(const struct follower *f)
{
    /* Waiting does not help with a failed check, a refusal or an unsuitable path. retry_exec()
     * repeats a failed --exec. */
    return f->result != ERR_OK && f->result != ERR_CONFLICT &&
           f->result != ERR_UNSUPPORTED;
}

/* ---- the trial ---- */

static bool is_own_attempt(const struct follower *f)
{
    return is_attempted(f, revision_of(own_record(f)),
                        api_str(own_record(f), "hash"));
}

/* The follower decides this itself, and applies only content that it has accepted before. Its
 * signature counter therefore stays. The mark `returned_from` is for keeps_content(). */
static enum err return_to_fallback(struct follower *f, struct errmsg *em)
{
    json_auto_t *marks =
        json_pack("{s:I}", "returned_from", revision_of(own_record(f)));
    struct revision r = {.origin.config = f->name};
    char output[HOOK_OUTPUT_SIZE];
    enum err e = ERR_CORRUPT;

    memcpy(output, f->output, sizeof output);
    if (revision_of_record(json_object_get(trial_of(f), "fallback"), &r))
        e = replace_path(f, &r, marks, &(size_t){0}, em);
    memcpy(f->output, output, sizeof output);
    revision_clear(&r);
    if (e == ERR_OK)
        cli_note(f->c,
                 "Returned %s to revision %" JSON_INTEGER_FORMAT " of %s.",
                 f->target.path, r.number, f->name);
    return e;
}

/* `cause` is NULL if the failure has been recorded already. */
static void fail_trial(struct follower *f, const struct errmsg *cause)
{
    json_int_t fallback = revision_of(json_object_get(trial_of(f), "fallback"));
    bool is_outcome = cause != NULL && is_own_attempt(f);
    struct errmsg why = {0};
    enum err e;

    if (is_outcome) {
        f->reason = *cause;
        end_attempt(f, ERR_CONFLICT);
    }
    f->trial.has_failed = true;
    if (fallback == 0)
        return;
    e = return_to_fallback(f, &why);
    f->trial.due_ms = clock_mono_ms() + RETRY_RETURN_MS;
    if (e != ERR_OK) {
        err_wrap(&why, "Returning to revision %" JSON_INTEGER_FORMAT " failed",
                 fallback);
        complain_once(f, e, &why);
    }
    if (is_outcome && e == ERR_OK)
        err_set(&f->reason,
                "%s; the follower returned to revision %" JSON_INTEGER_FORMAT
                ".",
                f->reason.text, fallback);
    else if (is_outcome)
        err_set(&f->reason, "%s. %s", f->reason.text, why.text);
    f->is_reported &= !is_outcome && e != ERR_OK;
}

/* Does the follower have something to do at trial.due_ms? */
static bool is_trial_running(const struct follower *f)
{
    bool can_return = json_object_get(trial_of(f), "fallback") != NULL;

    return trial_of(f) != NULL && f->target.unchecked == NULL &&
           (can_return || !(f->trial.has_failed || f->target.needs_exec));
}

/* The first run of --health is delayed, because a reload takes effect after its command has ended. */
static void continue_trial(struct follower *f)
{
    uint64_t now = clock_mono_ms();
    char output[HOOK_OUTPUT_SIZE];
    struct errmsg why = {0};
    enum err e;

    if (!is_trial_running(f) || interrupt_seen() || now < f->trial.due_ms)
        return;
    if (f->trial.has_failed || f->target.needs_exec) {
        why = f->reason;
        fail_trial(f, f->trial.has_failed ? NULL : &why);
        return;
    }
    if (f->trial.end_ms == 0) {
        f->trial.end_ms = now + api_u64(trial_of(f), "settle_s", 0) * 1000;
        f->trial.due_ms = now + (has_command(&f->health) ? HEALTH_MS : 0);
        if (now < f->trial.due_ms)
            return;
    }
    memcpy(output, f->output, sizeof output);
    e = run_hook(f, &f->health, f->target.record, &why);
    if (!is_own_attempt(f))
        memcpy(f->output, output, sizeof output);
    f->trial.due_ms = now + HEALTH_MS;
    f->retries = 0;
    if (e == ERR_CONFLICT)
        fail_trial(f, &why);
    else if (e == ERR_OK && now >= f->trial.end_ms)
        e = target_end_trial(&f->target, &why);
    if (e != ERR_OK && e != ERR_CONFLICT)
        complain_once(f, e, &why);
}

/* ---- reports ---- */

static void report_outcome(struct follower *f)
{
    struct follow_report report = {
        .name = f->name,
        .path = f->target.path,
        .is_once = f->is_once,
        .takes_stages = f->sequence != 0,
        .applied = revision_of(own_record(f)),
        .failed = f->result != ERR_OK ? f->revision : 0,
        .attempt = f->attempt,
        .counter = f->counter,
        .epoch = f->epoch,
        .reason = f->result != ERR_OK ? f->reason.text : "",
        .output = f->output};
    struct errmsg em = {0};
    enum err e;

    /* A failure would halt the stages. For one that may pass, their timeout decides. */
    if (f->is_staged && needs_retry(f))
        report.failed = 0;
    if (trial_of(f) != NULL && f->result == ERR_OK &&
        f->refusal.revision < f->revision)
        return;
    if (trial_of(f) != NULL && report.failed == 0)
        report.applied = revision_of(json_object_get(trial_of(f), "fallback"));
    if (f->refusal.revision > 0 &&
        (f->refusal.revision >= f->revision || report.failed == 0)) {
        report.failed = f->refusal.revision;
        report.counter = f->refusal.counter;
        report.epoch = 0; /* a refusal may come without a configuration */
        report.reason = f->refusal.reason.text;
        report.output = "";
    }
    /* A mistyped path must not stay in the status. */
    if (f->is_once && f->is_unsuitable && own_record(f) == NULL)
        return;
    /* Each report is a write of the cluster, and a failure ends `firn publish --wait`. */
    if (f->is_reported ||
        (needs_retry(f) && !f->is_once && f->retries < QUIET_RETRIES))
        return;
    e = follow_report_send(f->c, &report, &em);
    f->is_reported = e == ERR_OK;
    if (e == ERR_OK)
        return;
    err_wrap(&em, "The status of %s was not reported", f->name);
    complain_once(f, e, &em);
}

/* ---- the loop ---- */

static bool is_exec_pending(const struct follower *f)
{
    return f->target.needs_exec && f->target.unchecked == NULL &&
           own_record(f) != NULL;
}

/* This needs no node. If a later revision has failed meanwhile, its outcome remains the status. */
static void retry_exec(struct follower *f)
{
    const json_t *record = f->target.record;
    char output[HOOK_OUTPUT_SIZE];
    struct errmsg em = {0};

    if (!is_exec_pending(f) || clock_mono_ms() < f->exec_due_ms)
        return;
    if (is_attempted(f, revision_of(record), api_str(record, "hash"))) {
        resume_swap(f);
        if (f->is_in_step && !interrupt_seen())
            report_outcome(f);
        return;
    }
    memcpy(output, f->output, sizeof output);
    (void)!finish_swap(f, &em);
    memcpy(f->output, output, sizeof output);
}

/* The wait for a new revision is also the backoff, so that a retry does not delay that revision. */
static unsigned choose_wait(const struct follower *f)
{
    uint64_t wait_s = REVISION_WAIT_MAX_S, now_ms = clock_mono_ms();

    if (!f->is_in_step)
        return 0;
    if (f->revision > 0 && (needs_retry(f) || !f->is_reported) &&
        f->retries < 6)
        wait_s = 1u << f->retries;
    if (is_exec_pending(f))
        wait_s =
            min_u64(wait_s, sub_or_zero(f->exec_due_ms, now_ms) / 1000 + 1);
    return is_trial_running(f) ? 1 : (unsigned)wait_s;
}

/* A lower number is valid after a recovery or in another cluster, but only the leader knows that. */
static bool is_stale(const struct follower *f, const struct revision *r)
{
    return !r->is_confirmed &&
           (r->number < f->revision || r->number < revision_of(own_record(f)));
}

/* While stages are under way, the node offers the current revision to the followers outside them. A
 * follower that has tried a staged revision keeps what it has, because only a new publication may
 * take it back. A follower with keys may have stored the counter of such a revision. */
static bool keeps_content(const struct follower *f, const struct revision *r)
{
    json_int_t own = revision_of(own_record(f));
    json_int_t tried = (json_int_t)api_u64(own_record(f), "returned_from", 0);

    return r->number < r->staged && own >= r->number && own <= r->staged &&
           (own > r->number || tried > r->number || f->revision > r->number ||
            f->trust.state != NULL);
}

/* The node does not serve a revision that it refuses, so no attempt announces it. */
static void announce_refusal(struct follower *f,
                             const struct node_refusal *before)
{
    const struct node_refusal *now = &f->refusal;
    struct errmsg em = {0};

    f->is_reported &= now->attempt == before->attempt;
    if (now->revision == before->revision &&
        (now->revision == 0 ||
         strcmp(now->reason.text, before->reason.text) == 0))
        return;
    f->is_reported = false;
    if (now->revision == 0)
        return;
    err_set(&em, "%s: %s", f->name, now->reason.text);
    cli_complain(ERR_CONFLICT, &em);
}

/* The signature is checked each time, because it can be renewed or expire, and the keys can change. */
static void attempt_revision(struct follower *f, struct revision *r,
                             bool is_republished)
{
    struct errmsg why = {0};
    enum err e = follow_trust_check(&f->trust, r, &why);

    if (e != ERR_OK) {
        f->is_reported &= strcmp(why.text, f->reason.text) == 0;
        begin_attempt(f, r->number, r->hash);
        f->reason = why;
        end_attempt(f, e);
    } else if (!is_attempted(f, r->number, r->hash) || needs_retry(f) ||
               is_republished || f->is_untrusted) {
        f->is_reported &= !f->is_untrusted;
        begin_attempt(f, r->number, r->hash);
        end_attempt(f, apply_revision(f, r, &f->reason));
    }
    f->is_untrusted = e != ERR_OK;
}

/* With --once, nothing continues the trial later. */
static void finish_step(struct follower *f)
{
    continue_trial(f);
    while (f->is_once && is_trial_running(f) && !f->trial.has_failed &&
           !interrupt_seen()) {
        (void)poll(NULL, 0, HEALTH_MS);
        continue_trial(f);
    }
    if (!interrupt_seen())
        report_outcome(f);
}

/* The outcome of the latest attempt remains the status. */
static void keep_content(struct follower *f, const struct revision *r)
{
    if (f->revision < revision_of(own_record(f)) || needs_retry(f)) {
        begin_attempt(f, revision_of(own_record(f)),
                      api_str(own_record(f), "hash"));
        end_attempt(f, ERR_OK);
    }
    if (f->result == ERR_OK || f->revision == r->number)
        f->attempt = r->attempt;
    f->is_reported &= r->epoch == f->epoch;
    f->epoch = r->epoch;
    f->is_in_step = true;
    finish_step(f);
}

/* Wait for a revision, apply it, and report the outcome. Returns the error of the first step. */
static enum err follow_step(struct follower *f, struct errmsg *em)
{
    struct revision r = {.origin.config = f->name,
                         .takes_stages = !f->is_once,
                         .sequence = f->sequence};
    unsigned wait_s = choose_wait(f);
    const struct node_refusal before = f->refusal;
    enum err e = revision_read(f->c, &r, f->revision, f->attempt, wait_s,
                               &f->refusal, em);
    bool is_republished;

    announce_refusal(f, &before);
    if (e == ERR_NOT_FOUND && f->refusal.revision > 0) {
        /* The node serves no revision, so the next request waits for any. */
        begin_attempt(f, 0, "");
        f->result = ERR_OK;
        f->attempt = f->refusal.attempt;
        f->is_in_step = true;
        report_outcome(f);
        return ERR_OK;
    }
    f->is_reported &= (r.sequence != 0) == (f->sequence != 0);
    f->sequence = r.sequence;
    if (e == ERR_OK && keeps_content(f, &r)) {
        keep_content(f, &r);
        return ERR_OK;
    }
    f->is_in_step = e == ERR_OK && !is_stale(f, &r);
    /* After a long poll, the next request asks the leader. */
    if (e != ERR_OK || (!f->is_in_step && wait_s > 0))
        return e;
    if (!f->is_in_step) {
        err_set(em,
                "The node knows only an earlier revision of %s, and cannot "
                "reach the majority of its cluster. %s keeps its content.",
                f->name, f->target.path);
        return ERR_AGAIN;
    }
    f->retries += wait_s > 0;
    is_republished =
        f->result != ERR_OK && f->attempt != 0 && r.attempt != f->attempt;
    f->is_reported &= r.statement.counter == f->counter && r.epoch == f->epoch;
    f->epoch = r.epoch;
    f->counter = r.statement.counter;
    f->attempt = r.attempt;
    if (is_republished) {
        f->is_reported = false;
        backoff_reset(&f->exec_backoff);
    }
    f->is_staged = r.number == r.staged;
    attempt_revision(f, &r, is_republished);
    revision_clear(&r);
    finish_step(f);
    return ERR_OK;
}

/* Returns whether the error is that of a wrong command line, login or version. */
static bool is_refusal(const struct cli *c, enum err e)
{
    static const char *const codes[] = {"invalid_request", "route_not_found",
                                        "scope_missing", "token_required"};

    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (strcmp(c->problem, codes[i]) == 0)
            return true;
    return e == ERR_INVALID;
}

static enum err follow_until_stopped(struct follower *f, struct errmsg *em)
{
    struct backoff backoff;
    bool was_missing = false;

    backoff_init(&backoff, RETRY_FIRST_MS, RETRY_NODE_MS);
    while (!interrupt_seen()) {
        uint64_t began_ms = clock_mono_ms(), took_ms, wait_ms;
        struct errmsg why = {0};
        enum err e = follow_step(f, &why);
        bool is_missing =
            e != ERR_OK && strcmp(f->c->problem, "config_not_found") == 0;

        /* Later, a refusal can come from a node that is starting. */
        if (e != ERR_OK && !f->is_admitted && is_refusal(f->c, e)) {
            *em = why;
            return e;
        }
        f->is_admitted |= e == ERR_OK || is_missing;
        if (is_missing && !was_missing)
            cli_note(f->c,
                     "No configuration is named \"%s\". Waiting until one is "
                     "published.",
                     f->name);
        was_missing = is_missing;
        if (e == ERR_OK) {
            backoff_reset(&backoff);
        } else if (is_missing) {
            /* The next request waits for any revision. */
            f->revision = 0;
            f->is_in_step = true;
        } else {
            /* Another cluster has neither this revision nor the report. */
            if (strcmp(f->c->problem, "no_cluster") == 0)
                f->revision = 0;
            complain_once(f, e, &why);
            http_choose_again(f->c->http);
        }
        if (e != ERR_OK)
            continue_trial(f);
        retry_exec(f);
        /* The duration of the request counts, so a long poll is repeated at once. */
        took_ms = clock_mono_ms() - began_ms;
        wait_ms = backoff_fail(&backoff, 0);
        if (took_ms < wait_ms && !interrupt_seen())
            (void)poll(NULL, 0, (int)(wait_ms - took_ms));
    }
    return ERR_OK;
}

static enum err follow_once(struct follower *f, struct errmsg *em)
{
    enum err e = follow_step(f, em);

    if (e != ERR_OK)
        return e;
    if (f->result == ERR_OK && f->refusal.revision > 0)
        return ERR_CONFLICT;
    /* end_attempt() has printed the reason. ERR_INVALID would blame the command line. */
    return f->result == ERR_INVALID ? ERR_REFUSED : f->result;
}

static enum err cmd_follow(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct follower f = {
        .c = c,
        .name = opts_arg(o, 0),
        .is_once = opts_has(o, "once"),
        .is_forced = opts_has(o, "force"),
        .is_in_place = opts_has(o, "in-place"),
        .allows_links = opts_has(o, "links"),
        .check = {"--check", opts_value(o, "check"), HOOK_TIMEOUT_S},
        .exec = {"--exec", opts_value(o, "exec"), 0},
        .health = {"--health", opts_value(o, "health"), 0}};
    enum err e = opts_seconds(o, "timeout", &f.check.timeout_s, em);

    if (e != ERR_OK)
        return e;
    if (http_is_forwarded(c->http)) {
        err_set(em, "`firn follow` writes files on this machine, so it does "
                    "not accept --node.");
        return ERR_INVALID;
    }
    if (*f.name == '\0' || *opts_arg(o, 1) == '\0') {
        err_set(em, "The name and the path must not be empty.");
        return ERR_INVALID;
    }
    f.has_slash = strchr(opts_arg(o, 1), '\0')[-1] == '/';
    f.exec.timeout_s = f.health.timeout_s = f.check.timeout_s;
    backoff_init(&f.exec_backoff, RETRY_EXEC_FIRST_MS, RETRY_EXEC_MAX_MS);
    if (getcwd(f.cwd, sizeof f.cwd) == NULL)
        memcpy(f.cwd, "/", sizeof "/");
    e = target_open(&f.target, opts_arg(o, 1), em);
    if (e == ERR_OK)
        e = follow_trust_open(&f.trust, &f.target, f.name, o, em);
    if (e == ERR_OK) {
        undo_shared_swap(&f);
        target_prune(&f.target, c);
        resume_swap(&f);
        e = f.is_once ? follow_once(&f, em) : follow_until_stopped(&f, em);
        /* A signal has also interrupted the deletion of rejected or staged content. */
        if (interrupt_seen()) {
            interrupt_clear();
            target_prune(&f.target, c);
        }
    }
    follow_trust_close(&f.trust);
    target_close(&f.target);
    return e;
}

static const struct opt follow_options[] = {
    {"check", 0, "COMMAND", OPT_NOTHING,
     "test the new content; a failure restores the old"},
    {"exec", 0, "COMMAND", OPT_NOTHING, "run this after the check has passed"},
    {"health", 0, "COMMAND", OPT_NOTHING,
     "test the service after --exec; a failure undoes both"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "end a command that has run this long (60)"},
    {"once", 0, NULL, OPT_NOTHING, "apply the current revision and exit"},
    {"in-place", 0, NULL, OPT_NOTHING,
     "keep the folder, and rename each file into it"},
    {"links", 0, NULL, OPT_NOTHING,
     "allow symbolic links that leave the folder"},
    {"publisher", 0, "KEY", OPT_FILES,
     "require this key or .pub file; can be repeated"},
    {"force", 'f', NULL, OPT_NOTHING,
     "also replace files that the follower did not write"},
    {0},
};

const struct cmd follow_commands[] = {
    {.name = "follow",
     .synopsis = "NAME PATH",
     .summary = "keep a file or folder equal to a configuration",
     .help =
         "Apply each revision of the configuration NAME to PATH, until Ctrl-C "
         "or\n"
         "SIGTERM. The follower downloads the changed files, replaces PATH\n"
         "atomically, and runs --check. If the check fails, the follower "
         "restores\n"
         "the previous content; otherwise it runs --exec. `firn publish "
         "--status`\n"
         "shows the outcome. A token needs only the scope configs:follow.\n"
         "\n"
         "The commands run in /bin/sh, with the variables FIRN_FOLLOW_NAME,\n"
         "FIRN_FOLLOW_REVISION and FIRN_FOLLOW_PATH. Without --force, a "
         "revision\n"
         "fails if PATH has a file that was added or edited locally.\n"
         "\n"
         "--health runs a second after --exec, and in a stage every second "
         "until\n"
         "`firn publish --settle` has passed. If it fails, the follower "
         "returns to\n"
         "its previous revision and runs --exec again. With --health or in a "
         "stage,\n"
         "a failed --exec has the same effect.\n"
         "\n"
         "Any other failed --exec is retried with backoff. Use --in-place if a "
         "program\n"
         "watches the folder with inotify, or if a container mounts it.\n"
         "\n"
         "The follower verifies signatures with the keys of --publisher, or "
         "else\n"
         "with trust.publishers in this host's settings file. It remembers "
         "the\n"
         "keys for PATH. `--publisher none` forgets them.\n"
         "\n"
         "With --once, the exit code is 0 if PATH has the current revision and "
         "the\n"
         "commands have succeeded. With --json or --quiet, the follower prints "
         "a\n"
         "line for each revision that it applies.",
     .options = follow_options,
     .min_args = 2,
     .max_args = 2,
     .complete = OPT_FILES,
     .exec = cmd_follow},
    {0},
};

#include "cli/cmd/configs/follow_loop.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/cmd/configs/follow_drift.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/configs/follow_job.h"
#include "cli/cmd/configs/follow_record.h"
#include "cli/util/output.h"
#include "cli/util/table.h"

enum {
    PRESENCE_PAUSE_MS = 3000,
    OWNER_RETRIES = 3,
    INSPECT_MS = 500, /* and a millisecond for each entry of the path */
    /* For each revision, because a service may delete a file at every reload. */
    RESTORES_MAX = 3,
    LAST_REPORT_MS = 1000,
    WAIT_MAX_MS = 1000
};

struct follower {
    struct cli *c;
    const struct follow_config *config;
    const char *name;
    struct target *target;
    struct follow_trust *trust;
    char cwd[PATH_MAX];
    struct follow_core core;
    struct node_response latest; /* that the core has accepted */

    /* While a job runs, it owns the field that follows it. */
    struct follow_job reader; /* uses the connection of `c` */
    struct node_response response;
    struct follow_job reporter;
    struct follow_report report;
    struct follow_job fetcher;
    struct follow_change change;
    struct follow_job presence;
    atomic_bool has_presence_failed;
    struct http *node;        /* the model for connections; it sends nothing */
    atomic_bool has_rollback; /* a job ends a probe, which may hang */

    struct follow_drift drift;
    uint64_t inspect_due_ms;
    unsigned restores; /* of the revision at the path */

    struct follow_message messages[FOLLOW_CAUSES];
    struct errmsg printed[FOLLOW_CAUSES]; /* not printed again */
    size_t downloaded;                    /* files of the content at the path */
    bool is_unsuitable;                   /* as in struct follow_change */
    bool is_admitted;                     /* the node has accepted a request */
    bool is_missing;                      /* the configuration */
    unsigned owner_retries;               /* see awaits_owner_token() */
};

static json_t *own_record(const struct follower *f)
{
    return target_record_of(f->target, f->name);
}

static json_t *own_files(const struct follower *f)
{
    return json_object_get(own_record(f), "files");
}

/* Waiting does not help with a failed command, a refusal or an unsuitable path. */
static enum follow_result classify(enum err e)
{
    if (e == ERR_OK)
        return FOLLOW_OK;
    return e == ERR_CONFLICT || e == ERR_UNSUPPORTED ? FOLLOW_FAILED
                                                     : FOLLOW_DELAYED;
}

/* ---- messages ---- */

static void print_output(const struct follow_message *m, const char *indent)
{
    char output[HOOK_OUTPUT_SIZE], *rest = output, *line;

    memcpy(output, m->output, sizeof output);
    while (m->output[0] != '\0' && (line = strsep(&rest, "\n")) != NULL) {
        fputs(indent, stderr);
        term_line(stderr, line);
    }
}

/* Returns whether the message was printed. */
static bool complain_once(struct follower *f, enum follow_cause cause,
                          enum err e, const struct errmsg *em)
{
    if (interrupt_seen() || strcmp(f->printed[cause].text, em->text) == 0)
        return false;
    f->printed[cause] = *em;
    cli_complain(e, em);
    return true;
}

static void keep_message(struct follower *f, enum follow_cause cause,
                         struct follow_message *m)
{
    if (m->reason.text[0] == '\0')
        err_set(&m->reason, "%s", err_text(m->error));
    /* The text of an obstacle can differ at each retry. */
    if (m->error != f->messages[cause].error ||
        (m->error == ERR_CONFLICT &&
         strcmp(m->reason.text, f->messages[cause].reason.text) != 0))
        follow_on_message(&f->core, cause);
    f->messages[cause] = *m;
}

static void announce_failure(struct follower *f, enum follow_cause cause,
                             int64_t revision, struct follow_message *m)
{
    struct errmsg em = {0};

    keep_message(f, cause, m);
    err_set(&em, "Revision %" PRId64 " of %s failed: %s", revision, f->name,
            m->reason.text);
    if (complain_once(f, cause, m->error, &em))
        print_output(m, "      ");
}

/* `m` is the result of a fetch or an installation. */
static void announce_change(struct follower *f, struct follow_message *m)
{
    struct follow_message stuck = f->messages[FOLLOW_CAUSE_SERVICE];

    if (m->error == ERR_OK)
        return;
    if (!f->core.is_return) {
        announce_failure(f, FOLLOW_CAUSE_CHANGE, f->core.fetched.number, m);
        return;
    }
    err_wrap(&m->reason, "Returning to revision %" PRId64 " failed",
             f->core.fetched.number);
    complain_once(f, FOLLOW_CAUSE_STUCK, m->error, &m->reason);
    err_set(&stuck.reason, "%s. %s", stuck.reason.text, m->reason.text);
    keep_message(f, FOLLOW_CAUSE_STUCK, &stuck);
}

static void print_applied(struct follower *f)
{
    int64_t revision = f->core.content.revision.number;
    json_auto_t *v = NULL;

    memset(f->printed, 0, sizeof f->printed);
    if (f->core.content.blamed.number > 0) {
        cli_note(f->c, "Returned %s to revision %" PRId64 " of %s.",
                 f->target->path, revision, f->name);
        return;
    }
    cli_note(f->c,
             "Applied revision %" PRId64
             " of %s to %s (%zu file%s downloaded).",
             revision, f->name, f->target->path, f->downloaded,
             f->downloaded == 1 ? "" : "s");
    if (f->c->quiet && !f->c->json) {
        printf("%" PRId64 "\n", revision);
        (void)!output_flush();
    }
    if (!f->c->json)
        return;
    v = json_pack("{s:s, s:I, s:s, s:I}", "name", f->name, "revision",
                  (json_int_t)revision, "hash", api_str(own_record(f), "hash"),
                  "downloaded", (json_int_t)f->downloaded);
    if (v != NULL && cli_print_json(v) == ERR_OK)
        (void)!output_flush();
}

/* ---- the commands ---- */

static void run_hook(struct follower *f, const struct hook *hook,
                     const json_t *record, struct follow_message *m)
{
    bool is_probe = hook == &f->config->health;
    const struct hook_context context = {
        .name = f->name,
        .revision = api_u64(record, "revision", 0),
        .path = f->target->path,
        .stop = is_probe ? &f->has_rollback : NULL};

    /* If the working directory is inside the path, it has moved with the previous content. */
    (void)!chdir(f->cwd);
    m->error = hook_run(hook, &context, m->output, &m->reason);
    if (m->error != ERR_OK)
        return;
    if (!f->c->quiet && !f->c->json && !is_probe)
        print_output(m, "");
    m->output[0] = '\0';
}

/* Accept the unchecked content, or restore the previous one. */
static void check_content(struct follower *f, struct follow_message *m)
{
    struct errmsg *em = &m->reason, why = {0};
    struct stat st;

    run_hook(f, &f->config->check, f->target->unchecked, m);
    if (m->error == ERR_OK) {
        m->error = target_accept(f->target, em);
        /* The content is accepted even if flushing has failed; target_settle() flushes again. */
        if (f->target->unchecked == NULL)
            m->error = ERR_OK;
    } else if (target_restore(f->target, &why) != ERR_OK) {
        err_set(em, "%s, and restoring the previous content failed: %s",
                em->text, why.text);
    } else if (lstat(f->target->path, &st) != 0) {
        err_set(em, "%s; the new content was removed.", em->text);
    } else {
        err_set(em, "%s; the previous content was restored.", em->text);
    }
}

/* Unchecked content remains only after an error of the disk. */
static enum err restore_path(struct follower *f, struct errmsg *em)
{
    enum err e =
        f->target->unchecked != NULL ? target_restore(f->target, em) : ERR_OK;

    target_prune(f->target, f->c);
    return e;
}

static void run_exec(struct follower *f)
{
    const struct follow_content *content = &f->core.content;
    struct follow_message m = {0};

    m.error = restore_path(f, &m.reason);
    if (m.error == ERR_OK)
        run_hook(f, &f->config->exec, own_record(f), &m);
    if (m.error == ERR_CANCELLED)
        return;
    if (m.error == ERR_OK && f->target->needs_exec) {
        if (!f->core.options.is_once)
            drift_reset(&f->drift, f->target->path, own_files(f));
        m.error = target_settle(f->target, &m.reason);
        if (m.error == ERR_OK)
            print_applied(f);
    } else if (m.error != ERR_OK && content->fallback.number == 0 &&
               content->blamed.number == 0) {
        err_set(&m.reason, "%s; the new content remains.", m.reason.text);
    }
    follow_on_exec(&f->core, m.error == ERR_OK, clock_mono_ms());
    if (m.error != ERR_OK)
        announce_failure(f, FOLLOW_CAUSE_SERVICE, content->revision.number, &m);
}

static void run_probe(struct follower *f)
{
    int64_t revision = f->core.content.revision.number;
    bool was_down = f->core.health == FOLLOW_DOWN;
    struct follow_message m = {0};

    run_hook(f, &f->config->health, own_record(f), &m);
    follow_on_probe(&f->core, classify(m.error), clock_mono_ms());
    if (!was_down && f->core.health == FOLLOW_DOWN) {
        announce_failure(f, FOLLOW_CAUSE_SERVICE, revision, &m);
        if (f->core.is_passive)
            cli_note(f->c,
                     "The service has been down since the follower started. "
                     "Without a change to apply, --exec does not run.");
    } else if (was_down && f->core.health == FOLLOW_UP) {
        f->printed[FOLLOW_CAUSE_SERVICE] = (struct errmsg){0};
        cli_note(f->c,
                 "The service is healthy again with revision %" PRId64
                 " of %s.",
                 revision, f->name);
    } else if (m.error == ERR_IO) {
        complain_once(f, FOLLOW_NO_CAUSE, m.error, &m.reason);
    }
}

/* ---- the path ---- */

static void verify_offer(struct follower *f)
{
    struct follow_message m = {0};

    m.error = follow_trust_check(f->trust, &f->latest.revision, &m.reason);
    follow_on_verify(&f->core, classify(m.error), clock_mono_ms());
    if (m.error != ERR_OK)
        announce_failure(f, FOLLOW_CAUSE_CHANGE, f->core.wanted.number, &m);
}

static void compare_offer(struct follower *f)
{
    int64_t before = f->core.content.revision.number;
    bool is_same = change_is_needless(f->target, &f->latest.revision);

    follow_on_compare(&f->core, is_same, clock_mono_ms());
    if (!is_same || f->target->needs_exec)
        return;
    f->downloaded = 0;
    if (f->core.content.revision.number != before)
        print_applied(f);
    else if (!f->core.options.is_once ||
             term_is_tty(stderr)) /* cron mails all output */
        cli_note(f->c, "%s already has revision %" PRId64 " of %s.",
                 f->target->path, before, f->name);
}

/* Report drift, restore deleted files, and retry a revision that a local change has blocked. */
static void inspect_path(struct follower *f)
{
    struct follow_core *core = &f->core;
    struct follow_message m = {.error = ERR_CONFLICT};
    const char *key = NULL;
    bool has_changed;

    if (core->options.is_once || core->files != FILES_NONE ||
        clock_mono_ms() < f->inspect_due_ms)
        return;
    has_changed = drift_scan(&f->drift, f->target->path, own_files(f));
    f->inspect_due_ms =
        clock_mono_ms() + INSPECT_MS + json_object_size(f->drift.present);
    if (core->result != FOLLOW_OK) {
        (void)follow_on_inspect(
            core, false, has_changed && f->is_unsuitable && !core->is_return);
        return;
    }
    if (!f->target->needs_exec)
        key = drift_find(&f->drift, own_files(f), f->config->change.is_forced);
    /* While the path changes, an editor or `rm -r` may still be at work. */
    f->restores += follow_on_inspect(
        core, key != NULL,
        key != NULL && !has_changed && f->restores < RESTORES_MAX &&
            drift_is_restorable(&f->drift, own_files(f)));
    if (key == NULL || !core->has_drift) {
        f->printed[FOLLOW_CAUSE_DRIFT] = (struct errmsg){0};
        return;
    }
    err_set(
        &m.reason, "%.100s%.60s was %s on the host. " FOLLOW_UNDO_ADVICE ".",
        f->target->path, key,
        json_object_get(f->drift.present, key) != NULL ? "edited" : "deleted");
    if (core->step == CHANGE_NONE)
        announce_failure(f, FOLLOW_CAUSE_DRIFT, core->wanted.number, &m);
    else
        keep_message(f, FOLLOW_CAUSE_DRIFT, &m);
}

static void discard_files(struct follower *f)
{
    job_stop(&f->fetcher, 0);
    change_clear(&f->change);
    target_prune(f->target, f->c);
}

static enum err fetch_files(struct cli *c, void *arg, struct errmsg *em)
{
    struct follower *f = arg;
    enum err e = change_fetch(&f->change, c, em);

    if (e == ERR_OK && f->change.revision.is_rollback)
        atomic_store(&f->has_rollback, true);
    return e;
}

static void end_fetch(struct follower *f, enum err e, const struct errmsg *em)
{
    f->is_unsuitable = f->change.is_unsuitable;
    if (e != ERR_OK)
        discard_files(f);
    announce_change(f, &(struct follow_message){.error = e, .reason = *em});
    follow_on_fetch(&f->core, classify(e), clock_mono_ms());
}

static void start_fetch(struct follower *f)
{
    struct errmsg em = {0};
    enum err e = restore_path(f, &em);

    if (e == ERR_OK)
        e = change_begin(&f->change, f->target,
                         f->core.is_return ? NULL : &f->latest.revision,
                         f->core.keeps_copy);
    if (e == ERR_OK)
        job_start(&f->fetcher, f->node);
    else
        end_fetch(f, e, &em);
}

static void install_files(struct follower *f)
{
    struct follow_message m = {0}, blame = f->messages[FOLLOW_CAUSE_SERVICE];

    err_set(&blame.reason, "%s; the follower returned to revision %" PRId64 ".",
            blame.reason.text, f->core.fetched.number);
    m.error = change_swap(&f->change, f->target, &f->core.next,
                          blame.reason.text, &m.reason);
    f->is_unsuitable = m.error == ERR_CONFLICT;
    if (f->core.fetched.number != f->core.content.revision.number)
        f->restores = 0;
    /* Content that is in place must be checked, even if flushing it has failed. */
    if (f->target->unchecked != NULL)
        check_content(f, &m);
    if (m.error == ERR_OK)
        f->downloaded = f->change.downloaded;
    if (m.error == ERR_OK && f->core.is_return)
        keep_message(f, FOLLOW_CAUSE_BLAME, &blame);
    discard_files(f);
    announce_change(f, &m);
    follow_on_install(&f->core, classify(m.error), clock_mono_ms());
}

static void save_content(struct follower *f)
{
    json_t *record = own_record(f);
    struct errmsg em = {0};
    enum err e = record_update(record, &f->core.content,
                               record_fallback(record), record_reason(record));

    if (e == ERR_OK)
        e = target_save_record(f->target, &em);
    if (e != ERR_OK)
        complain_once(f, FOLLOW_NO_CAUSE, e, &em);
    follow_on_save(&f->core, e == ERR_OK, clock_mono_ms());
}

/* ---- the node ---- */

static enum err read_offer(struct cli *c, void *arg, struct errmsg *em)
{
    struct follower *f = arg;
    int64_t before = f->response.offer.revision.number;
    enum err e =
        revision_read(c, f->name, !f->config->rules.is_once, &f->response, em);

    if (e == ERR_OK && f->response.offer.is_rollback &&
        f->response.offer.revision.number != before)
        atomic_store(&f->has_rollback, true);
    if (e != ERR_OK && e != ERR_NOT_FOUND && e != ERR_CANCELLED)
        http_choose_again(c->http);
    return e;
}

/* The node does not serve a revision that it refuses, so no change announces it. */
static void announce_refusal(struct follower *f)
{
    struct follow_message m = {.error = ERR_CONFLICT,
                               .reason = f->latest.refusal.reason};

    if (f->latest.refusal.revision == 0)
        return;
    keep_message(f, FOLLOW_CAUSE_REFUSAL, &m);
    err_set(&m.reason, "%s: %s", f->name, m.reason.text);
    complain_once(f, FOLLOW_CAUSE_REFUSAL, m.error, &m.reason);
}

static enum err take_offer(struct follower *f, struct errmsg *em)
{
    if (follow_on_offer(&f->core, &f->response.offer, f->trust->state != NULL,
                        clock_mono_ms())) {
        /* A new job must not rely on an earlier inspection. */
        if (f->latest.offer.sequence != f->response.offer.sequence)
            f->inspect_due_ms = 0;
        f->latest = f->response;
        announce_refusal(f);
        return ERR_OK;
    }
    /* After a long poll, the next request asks the leader. */
    if (f->response.is_long_poll)
        return ERR_OK;
    err_set(em,
            "The node knows only an earlier revision of %s, and cannot "
            "reach the majority of its cluster. %s keeps its content.",
            f->name, f->target->path);
    return ERR_AGAIN;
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

/* A starting node accepts requests shortly before it has saved its new owner token. */
static bool awaits_owner_token(struct follower *f)
{
    return strcmp(f->reader.cli.problem, "token_required") == 0 &&
           http_login(f->c->http)->is_owner &&
           f->owner_retries++ < OWNER_RETRIES;
}

/* The reader may have changed from the node's port to its socket. With its first response, it has also
 * learned how to distinguish the node from a proxy. */
static enum err choose_node(struct follower *f, struct errmsg *em)
{
    if (f->node != NULL && f->response.is_long_poll &&
        strcmp(http_base(f->node), http_base(f->c->http)) == 0)
        return ERR_OK;
    http_free(f->node);
    f->node = NULL;
    return http_new_worker(f->c->http, &f->node, em);
}

/* Unlike the reader, this job continues while a command blocks the loop. */
static enum err send_presence_hints(struct cli *c, void *arg, struct errmsg *em)
{
    struct follower *f = arg;

    while (!atomic_load(&f->presence.stop)) {
        if (follow_presence_send(c, f->name, f->target->path, em) != ERR_OK)
            atomic_store(&f->has_presence_failed, true);
        (void)poll(NULL, 0, PRESENCE_PAUSE_MS); /* job_stop() interrupts it */
    }
    return ERR_CANCELLED;
}

/* After a failure, the job takes the reader's address and login. */
static void renew_presence(struct follower *f)
{
    if (f->core.options.is_once)
        return;
    if (atomic_load(&f->has_presence_failed))
        job_stop(&f->presence, 0);
    if (!f->presence.has_thread) {
        (void)job_join(&f->presence);
        atomic_store(&f->has_presence_failed, false);
        job_start(&f->presence, f->node);
    }
}

/* An error ends the follower. */
static enum err end_read(struct follower *f, struct errmsg *em)
{
    struct follow_job *j = &f->reader;
    enum err e = j->result;
    bool is_missing =
        e != ERR_OK && strcmp(j->cli.problem, "config_not_found") == 0;

    if (e == ERR_OK)
        e = take_offer(f, &j->em);
    else if (is_missing)
        follow_on_no_offer(&f->core, FOLLOW_NO_CONFIG);
    else
        follow_on_no_offer(&f->core, strcmp(j->cli.problem, "no_cluster") == 0
                                         ? FOLLOW_NO_CLUSTER
                                         : FOLLOW_NO_NODE);
    /* Later, a refusal can come from a node that is starting. */
    if (e != ERR_OK && (f->core.options.is_once ||
                        (!f->is_admitted && is_refusal(&j->cli, e) &&
                         !awaits_owner_token(f)))) {
        *f->c = j->cli;
        *em = j->em;
        return e;
    }
    if (is_missing && !f->is_missing)
        cli_note(
            f->c,
            "No configuration is named \"%s\". Waiting until one is published.",
            f->name);
    else if (e != ERR_OK && !is_missing)
        complain_once(f, FOLLOW_NO_CAUSE, e, &j->em);
    f->is_admitted |= e == ERR_OK || is_missing;
    f->is_missing = is_missing;
    e = choose_node(f, em);
    if (e == ERR_OK && j->result == ERR_OK)
        renew_presence(f);
    return e;
}

static enum err send_report(struct cli *c, void *report, struct errmsg *em)
{
    return follow_report_send(c, report, em);
}

static void start_report(struct follower *f)
{
    /* A mistyped path must not stay in the status. */
    if (f->core.options.is_once && f->is_unsuitable && own_record(f) == NULL) {
        follow_on_report(&f->core, true, clock_mono_ms());
        return;
    }
    f->report =
        (struct follow_report){.name = f->name,
                               .path = f->target->path,
                               .options = f->core.options,
                               .offer = f->core.offer,
                               .refusal = f->latest.refusal,
                               .status = f->core.sent,
                               .message = f->messages[f->core.sent.cause]};
    job_start(&f->reporter, f->node);
}

static void end_report(struct follower *f)
{
    struct follow_job *j = &f->reporter;

    follow_on_report(&f->core, j->result == ERR_OK, clock_mono_ms());
    if (j->result == ERR_OK)
        return;
    /* The usual advice is about a lost write, and would seem to concern the files. */
    if (strcmp(j->cli.problem, "kv_no_majority") == 0)
        err_set(&j->em,
                "the node reaches no majority of its cluster. This does not "
                "affect %s.",
                f->target->path);
    err_wrap(&j->em, "The status of %s was not reported", f->name);
    complain_once(f, FOLLOW_NO_CAUSE, j->result, &j->em);
}

/* Repeat the latest report, so that a release need not wait for this follower's silence. */
static void report_stop(struct follower *f)
{
    if (f->core.options.is_once || f->report.offer.instance == 0 ||
        f->core.offer.instance == 0)
        return;
    f->report.is_stopped = true;
    f->report.status.is_checked = false;
    job_start(&f->reporter, f->node);
    job_stop(&f->reporter, LAST_REPORT_MS);
}

/* ---- the loop ---- */

/* Check what an earlier process has left. That needs no node. */
static void start_core(struct follower *f)
{
    struct target *t = f->target;
    struct follow_revision left = record_content(t->unchecked).revision;
    struct follow_message m = {0};
    struct follow_content stored;

    /* --check must not see files that a follower without it has shared. They are staged again. */
    if (api_flag(t->unchecked, "shared") &&
        !f->config->change.stage.shares_files)
        (void)!target_restore(t, NULL);
    if (strcmp(api_str(t->unchecked, "name"), f->name) == 0)
        check_content(f, &m);
    target_prune(t, f->c);
    stored = record_content(own_record(f));
    stored.needs_exec = t->needs_exec && stored.revision.number > 0;
    follow_init(&f->core, f->config->rules, &stored, clock_mono_ms());
    f->messages[FOLLOW_CAUSE_BLAME].error = ERR_CONFLICT;
    err_set(&f->messages[FOLLOW_CAUSE_BLAME].reason, "%s",
            record_reason(own_record(f)));
    if (m.error != ERR_OK)
        announce_failure(f, FOLLOW_CAUSE_CHANGE, left.number, &m);
    if (classify(m.error) == FOLLOW_FAILED)
        follow_on_leftover(&f->core, &left);
}

/* The limit covers a signal that arrives directly before the call. */
static void await_event(const struct follower *f)
{
    struct pollfd wake = {.fd = f->reader.wake_fd, .events = POLLIN};
    uint64_t ms = sub_or_zero(f->core.wake_ms, clock_mono_ms());

    if (poll(&wake, 1, (int)min_u64(ms, WAIT_MAX_MS)) > 0)
        (void)eventfd_read(wake.fd, &(eventfd_t){0});
}

static void start_read(struct follower *f)
{
    f->response.is_long_poll = f->core.is_in_step;
    job_start(&f->reader, NULL);
}

static enum err run_actions(struct follower *f, struct errmsg *em)
{
    static void (*const perform[])(struct follower *) = {
        [FOLLOW_READ] = start_read,       [FOLLOW_REPORT] = start_report,
        [FOLLOW_VERIFY] = verify_offer,   [FOLLOW_COMPARE] = compare_offer,
        [FOLLOW_FETCH] = start_fetch,     [FOLLOW_DISCARD] = discard_files,
        [FOLLOW_INSTALL] = install_files, [FOLLOW_EXEC] = run_exec,
        [FOLLOW_PROBE] = run_probe,       [FOLLOW_SAVE] = save_content};
    enum err e = choose_node(f, em);

    while (e == ERR_OK && !interrupt_seen()) {
        enum follow_action action = follow_next(&f->core, clock_mono_ms());

        if (action == FOLLOW_EXIT) {
            e = f->messages[follow_describe(&f->core).cause].error;
            /* ERR_INVALID would blame the command line. */
            return e == ERR_INVALID ? ERR_REFUSED : e;
        }
        if (action == FOLLOW_WAIT)
            await_event(f);
        else
            perform[action](f);
        atomic_store(&f->has_rollback, false);
        if (job_join(&f->fetcher))
            end_fetch(f, f->fetcher.result, &f->fetcher.em);
        if (job_join(&f->reporter))
            end_report(f);
        if (job_join(&f->reader))
            e = end_read(f, em);
        inspect_path(f);
    }
    return e == ERR_OK && f->core.options.is_once ? ERR_CANCELLED : e;
}

enum err follow_run(struct cli *c, const struct follow_config *config,
                    struct target *target, struct follow_trust *trust,
                    struct errmsg *em)
{
    int wake_fd = eventfd(0, EFD_CLOEXEC);
    struct follower f = {
        .c = c,
        .config = config,
        .name = config->change.name,
        .target = target,
        .trust = trust,
        .reader = {.run = read_offer, .arg = &f, .wake_fd = wake_fd, .cli = *c},
        .reporter = {.run = send_report,
                     .arg = &f.report,
                     .wake_fd = wake_fd,
                     .cli = *c},
        .fetcher = {.run = fetch_files,
                    .arg = &f,
                    .wake_fd = wake_fd,
                    .cli = *c},
        .presence = {.run = send_presence_hints,
                     .arg = &f,
                     .wake_fd = wake_fd,
                     .cli = *c},
        .change.options = config->change};
    enum err e;

    if (wake_fd < 0)
        return follow_fail_errno("eventfd", em);
    f.reporter.cli.http = f.fetcher.cli.http = f.presence.cli.http = NULL;
    if (getcwd(f.cwd, sizeof f.cwd) == NULL)
        memcpy(f.cwd, "/", sizeof "/");
    start_core(&f);
    e = run_actions(&f, em);
    job_stop(&f.reader, 0);
    job_stop(&f.reporter, 0);
    job_stop(&f.fetcher, 0);
    job_stop(&f.presence, 0);
    /* A signal has also interrupted the deletion of rejected or staged content. */
    interrupt_clear();
    discard_files(&f);
    if (e == ERR_OK)
        report_stop(&f);
    http_free(f.reporter.cli.http);
    http_free(f.fetcher.cli.http);
    http_free(f.presence.cli.http);
    http_free(f.node);
    drift_clear(&f.drift);
    close(wake_fd);
    return e;
}

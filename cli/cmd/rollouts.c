#include "cli/cmd/rollouts.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/failover.h"
#include "cli/client/watch.h"
#include "cli/cmd/configs/follow_drift.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

#define DEFAULT_TIMEOUT_S 1800
#define POLL_FIRST_MS 50
#define POLL_MAX_MS 500
#define POLL_GROWTH 16 /* a pause adds about one part in so many to the wait */
/* The least and the most time between two lines of progress. */
#define NOTE_MIN_MS 1000
#define NOTE_MAX_MS 10000
#define NAMED_MAX 3

/* ---- printing ---- */

static bool has(const json_t *v, const char *field, const char *value)
{
    return strcmp(api_str(v, field), value) == 0;
}

static uint64_t count(const json_t *rollout, const char *state)
{
    return api_u64(json_object_get(rollout, "counts"), state, 0);
}

static const char *name_of(const json_t *target)
{
    return api_str(target, *api_str(target, "name") != '\0' ? "name" : "node");
}

/* Append the targets for which the current stage waits. */
static void add_awaited(const json_t *rollout, struct errmsg *line)
{
    const json_t *target;
    size_t i, len = 0;

    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        if (has(target, "state", "done") || api_flag(target, "skipped") ||
            (api_flag(rollout, "staged") && api_u64(target, "stage", 0) == 0))
            continue;
        if (len++ < NAMED_MAX)
            err_append(line, "%s%s", len == 1 ? " Waiting for " : ", ",
                       name_of(target));
    }
    if (len > NAMED_MAX)
        err_append(line, " and %zu more", len - NAMED_MAX);
    if (len > 0)
        err_append(line, ".");
}

/* The estimate for a configuration comes from its plan, and so is wrong once a stage is overdue. */
static void note_progress(const struct cli *c, const json_t *rollout,
                          bool is_overdue)
{
    struct errmsg line = {0};
    char left[HUMAN_SIZE];

    if (api_u64(rollout, "stage", 0) > 0)
        err_set(&line, "Stage %" PRIu64 " of %" PRIu64 ": ",
                api_u64(rollout, "stage", 0), api_u64(rollout, "stages", 0));
    else if (api_flag(rollout, "preloading"))
        err_set(&line, "Preloading%s: ",
                json_is_false(json_object_get(rollout, "attended"))
                    ? ", but no job waits to move the channel"
                    : "");
    err_set(&line, "%s%s", line.text, api_str(rollout, "summary"));
    if (count(rollout, "offline") > 0)
        err_set(&line, "%s %" PRIu64 " %s offline.", line.text,
                count(rollout, "offline"),
                count(rollout, "offline") == 1 ? "is" : "are");
    human_age(api_u64(rollout, "remaining_s", 0), left);
    if (api_flag(rollout, "paused"))
        err_set(&line, "%s The rollout is paused.", line.text);
    else if (api_u64(rollout, "remaining_s", 0) > 0 &&
             !(is_overdue && has(rollout, "kind", "config")))
        err_set(&line, "%s About %s left.", line.text, left);
    if (is_overdue && !api_flag(rollout, "paused") &&
        !api_flag(rollout, "cut_off"))
        add_awaited(rollout, &line);
    cli_note(c, "%s", line.text);
}

/* A local change on a host blocks a rollback too. */
static bool has_only_local_failures(const json_t *rollout)
{
    const json_t *target;
    size_t i, local = 0;

    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        local += has(target, "state", "failed") &&
                 strstr(api_str(target, "reason"), FOLLOW_UNDO_ADVICE) != NULL;
    }
    return local > 0 && local >= count(rollout, "failed");
}

/* Append the commands that continue or undo a rollout that has stopped. */
static void add_next_steps(const json_t *rollout, struct errmsg *em)
{
    const char *name = api_str(rollout, "name");
    bool is_paused = api_flag(rollout, "paused");
    bool has_failed =
        has(rollout, "state", "failed") ||
        (has(rollout, "outcome", "impossible") && count(rollout, "failed") > 0);

    if (has(rollout, "kind", "image") && is_paused &&
        !has(rollout, "outcome", "impossible"))
        err_set(em, "%s\nTo continue: firn images rollout %s:%s --resume",
                em->text, name, api_str(rollout, "channel"));
    if (!has(rollout, "kind", "config") || !(is_paused || has_failed))
        return;
    if (api_flag(rollout, "staged") || has(rollout, "phase", "halted"))
        err_set(em, "%s\nTo continue:  firn publish --resume %s", em->text,
                name);
    /* A second rollback would go further back, unless it names its revision. */
    if (json_is_null(json_object_get(rollout, "rollback_to")) ||
        has_only_local_failures(rollout) ||
        (api_flag(rollout, "rollback") && !api_flag(rollout, "staged")))
        return;
    err_set(em, "%s\nTo roll back: firn publish --rollback %s", em->text, name);
    if (api_u64(rollout, "rollback_to", 0) > 0)
        err_set(em, "%s %" PRIu64, em->text,
                api_u64(rollout, "rollback_to", 0));
}

void rollout_print_warnings(const json_t *rollout)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(rollout, "warnings"), i, item)
    {
        cli_warn("%s", api_str(item, "text"));
    }
}

void rollout_note_next_steps(const struct cli *c, const json_t *rollout)
{
    struct errmsg steps = {0};
    char *rest = steps.text;
    const char *line;

    add_next_steps(rollout, &steps);
    while ((line = strsep(&rest, "\n")) != NULL)
        if (*line != '\0')
            cli_note(c, "%s", line);
}

void rollout_note_summary(const struct cli *c, const json_t *rollout)
{
    const json_t *target;
    size_t i;

    fflush(stdout);
    note_progress(c, rollout, false);
    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        const char *reason = api_str(target, "reason");

        if (api_flag(target, "stalled") && has(rollout, "kind", "config"))
            cli_note(c, "%s: %.*s", name_of(target), (int)strcspn(reason, "\n"),
                     reason);
    }
    rollout_note_next_steps(c, rollout);
}

static void put_target(struct table *t, const json_t *rollout,
                       const json_t *target)
{
    uint64_t done = api_u64(target, "bytes_done", 0);
    const char *reason = api_str(target, "reason");

    table_cell(t, name_of(target));
    if (t->columns_len == 1)
        return;
    table_cell(t, api_str(target, t->is_tty ? "phase" : "state"));
    if (has(target, "state", "pending") && done > 0 &&
        !has(target, "phase", "confirming"))
        table_cellf(
            t, "%u %%%s", human_percent(done, api_u64(rollout, "size", 0)),
            api_flag(target, "yielding") ? ", yielding to other traffic" : "");
    else
        table_cellf(t, "%.*s", (int)strcspn(reason, "\n"), reason);
}

enum err rollout_print(const struct cli *c, const json_t *rollout)
{
    static const struct table_column columns[] = {
        {"NODE"}, {"STATE"}, {"DETAIL"}};
    const json_t *target;
    table_auto_t t = {0};
    enum err e;
    size_t i;

    if (c->json)
        return cli_print_json(rollout);
    table_init(&t, columns, c->quiet ? 1 : 3, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        put_target(&t, rollout, target);
    }
    e = table_print(&t);
    rollout_note_summary(c, rollout);
    return e;
}

/* The reason of a follower can include the output of a command. */
static void print_missing(const json_t *target, const char *reason)
{
    char *copy = strdup(reason), *rest = copy;
    const char *line, *indent = ": ";

    fputs("  ", stderr);
    term_put(stderr, name_of(target));
    while ((line = strsep(&rest, "\n")) != NULL) {
        if (*line == '\0' && line != copy)
            continue;
        fputs(indent, stderr);
        term_line(stderr, line);
        indent = "      ";
    }
    free(copy);
}

static void list_missing(const json_t *rollout)
{
    const json_t *target;
    size_t i;

    fflush(stdout);
    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        if (!has(target, "state", "done"))
            print_missing(target, api_str(target, "reason"));
        else if (api_flag(target, "skipped"))
            print_missing(target, "the release has not waited for it");
    }
}

/* ---- waiting ---- */

enum err rollout_wait_start(const struct opts *o, struct rollout_wait *out,
                            struct errmsg *em)
{
    enum err e;

    *out =
        (struct rollout_wait){.timeout_s = DEFAULT_TIMEOUT_S,
                              .has_timeout = opts_has(o, "timeout"),
                              .tolerate = opts_value(o, "tolerate"),
                              .allows_offline = opts_has(o, "allow-offline")};
    e = opts_seconds(o, "timeout", &out->timeout_s, em);
    out->end_ms = clock_mono_ms() + out->timeout_s * UINT64_C(1000);
    return e;
}

static bool has_advanced(const json_t *before, const json_t *now)
{
    return !json_equal(json_object_get(before, "counts"),
                       json_object_get(now, "counts")) ||
           api_u64(before, "stage", 0) != api_u64(now, "stage", 0) ||
           !has(before, "state", api_str(now, "state"));
}

/* Only the member that accepted a preload knows that its version was deleted, and that member may
 * have failed. A query of the version goes to all listed members. After an error, the wait continues. */
static bool hint_version_is_lost(struct cli *c, const json_t *rollout,
                                 struct errmsg *em)
{
    const char *name = api_str(rollout, "name"),
               *version = api_str(rollout, "version");
    path_auto_t p = {0};

    if (!failover_is_enabled(c->http) || !api_flag(rollout, "preloading") ||
        !has(rollout, "hash", ""))
        return false;
    path_start(&p, "/api/v1/images/");
    path_segment(&p, name);
    path_fixed(&p, "/");
    path_segment(&p, version);
    if (api_call(c, "GET", path_text(&p), NULL, NULL, NULL) != ERR_NOT_FOUND)
        return false;
    err_set(
        em,
        "%s:%s was deleted during its preload, or only a failed member has it.",
        name, version);
    return true;
}

/* `*last` receives each response. Returns ERR_OK also at the end of the time. */
static enum err poll_rollout(struct cli *c, struct path *path,
                             struct rollout_wait *w, json_t **last,
                             struct errmsg *em)
{
    json_auto_t *noted = NULL;
    uint64_t noted_ms = clock_mono_ms(), advanced_ms = noted_ms;
    struct watch watch = {.c = c,
                          .limit = WATCH_DEADLINE,
                          .interval_ms = POLL_FIRST_MS,
                          .warns_if_stale = true};
    enum err e;

    do {
        json_t *rollout = NULL;
        uint64_t now;

        e = api_call(c, "GET", path_text(path), NULL, &rollout, em);
        now = clock_mono_ms();
        /* The default timeout leaves time for any number of stages. */
        if (e == ERR_OK && *last == NULL && !w->has_timeout)
            w->end_ms += api_u64(rollout, "remaining_s", 0) * 1000;
        watch.deadline_ms = w->end_ms;
        if (e != ERR_OK)
            continue;
        json_decref(*last);
        *last = rollout;
        if (now >= w->end_ms || !has(rollout, "outcome", "open"))
            break;
        if (hint_version_is_lost(c, rollout, em))
            return ERR_CONFLICT;
        if (now >= noted_ms + (has_advanced(noted, rollout) ? NOTE_MIN_MS
                                                            : NOTE_MAX_MS)) {
            uint64_t settle_s =
                api_u64(json_object_get(rollout, "release"), "settle_s", 0);

            if (has_advanced(noted, rollout))
                advanced_ms = now;
            note_progress(c, rollout, (now - advanced_ms) / 1000 > settle_s);
            json_decref(noted);
            noted = json_incref(rollout);
            noted_ms = now;
        }
        watch.interval_ms = min_u64(
            watch.interval_ms + watch.interval_ms / POLL_GROWTH, POLL_MAX_MS);
    } while (watch_next(&watch, &e, em));
    return e;
}

static void note_success(const struct cli *c, const json_t *rollout)
{
    uint64_t ignored = api_u64(rollout, "ignored", 0);

    note_progress(c, rollout, false);
    if (!c->quiet || api_u64(rollout, "tolerated", 0) > 0)
        list_missing(rollout);
    if (ignored > 0)
        cli_note(
            c, "%" PRIu64 " %s with --once, and will catch up at the next run.",
            ignored, ignored == 1 ? "follower runs" : "followers run");
}

/* Only a preload ends with its job. */
static void add_continuation(const json_t *rollout, struct errmsg *em)
{
    if (rollout != NULL && !api_flag(rollout, "preloading") &&
        !api_flag(rollout, "paused"))
        err_set(em, "%s%sThe rollout continues without this command.", em->text,
                *em->text != '\0' ? "\n" : "");
}

enum err rollout_poll(struct cli *c, const struct path *path,
                      struct rollout_wait *w, json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};
    enum err e;

    *out = NULL;
    path_copy(&p, path);
    path_query(&p, "allow_offline", w->allows_offline ? "true" : NULL);
    path_query(&p, "tolerate", w->tolerate);
    e = poll_rollout(c, &p, w, out, em);
    if (e == ERR_CANCELLED)
        add_continuation(*out, em);
    return e;
}

static bool has_absent_follower(const json_t *rollout)
{
    const json_t *target;
    size_t i;

    json_array_foreach(json_object_get(rollout, "targets"), i, target)
    {
        if (!has(target, "state", "done") &&
            (has(target, "state", "offline") || api_flag(target, "stopped")))
            return has(rollout, "kind", "config");
    }
    return false;
}

enum err rollout_conclude(const struct cli *c, const json_t *rollout,
                          const struct rollout_wait *w, struct errmsg *em)
{
    enum err e;

    if (has(rollout, "outcome", "success")) {
        note_success(c, rollout);
        return ERR_OK;
    }
    list_missing(rollout);
    e = has(rollout, "outcome", "open") ? ERR_TIMEOUT : ERR_CONFLICT;
    err_set(em, "%s%s", e == ERR_TIMEOUT ? "The wait has timed out. " : "",
            api_str(rollout, "summary"));
    if (e == ERR_TIMEOUT)
        add_continuation(rollout, em);
    if (e == ERR_TIMEOUT && count(rollout, "offline") > 0 && !w->allows_offline)
        err_set(em, "%s\n--allow-offline does not wait for offline targets.",
                em->text);
    if (e == ERR_TIMEOUT && has_absent_follower(rollout))
        err_append(em,
                   "\nIf a follower will not return, remove it with `firn "
                   "publish --forget %s NODE`.",
                   api_str(rollout, "name"));
    if (count(rollout, "done") > 0 &&
        count(rollout, "offline") + count(rollout, "failed") > 0 &&
        !api_flag(rollout, "staged"))
        err_set(em,
                "%s\nThe wait tolerates %" PRIu64
                " of the hosts; see --tolerate.",
                em->text, api_u64(rollout, "tolerated", 0));
    add_next_steps(rollout, em);
    return e;
}

enum err rollout_wait(struct cli *c, const struct path *path,
                      struct rollout_wait *w, struct errmsg *em)
{
    json_auto_t *rollout = NULL;
    enum err e = rollout_poll(c, path, w, &rollout, em);

    return e == ERR_OK ? rollout_conclude(c, rollout, w, em) : e;
}

#include "cli/cmd/configs/publish_status.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/client/signer.h"
#include "cli/client/watch.h"
#include "cli/cmd/rollouts.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

#define DEFAULT_TIMEOUT_S 60

/* ---- tables ---- */

typedef void row_fn(struct table *t, const json_t *item);

/* For a table of one column, `put_row` must add only the first cell. */
static enum err print_list(const struct cli *c, const json_t *list,
                           const struct table_column *columns, size_t len,
                           row_fn *put_row)
{
    const json_t *items = json_object_get(list, "items"), *item;
    table_auto_t t = {0};
    size_t i;

    if (c->json)
        return cli_print_items(items);
    table_init(&t, columns, len, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, item)
    {
        put_row(&t, item);
    }
    return table_print(&t);
}

static void put_number(struct table *t, const json_t *item, const char *key)
{
    if (json_is_integer(json_object_get(item, key)))
        table_cellf(t, "%" PRIu64, api_u64(item, key, 0));
    else
        table_cell(t, "-");
}

static void put_time(struct table *t, const char *time)
{
    char text[HUMAN_SIZE];
    uint64_t ms, now_ms = clock_wall_ms();

    if (!t->is_tty || !when_parse(time, &ms)) {
        table_cell(t, time);
        return;
    }
    human_age(now_ms > ms ? (now_ms - ms) / 1000 : 0, text);
    table_cellf(t, "%s ago", text);
}

/* The last column, SIGNED BY, appears only if an item has a signature. */
static size_t count_columns(const struct cli *c, const json_t *list, size_t len)
{
    const json_t *item;
    bool is_signed = false;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        is_signed |= json_object_get(item, "signatures") != NULL;
    }
    return c->quiet ? 1 : is_signed ? len : len - 1;
}

static void put_signers(struct table *t, const json_t *item)
{
    char text[SIGNERS_TEXT_SIZE];

    signers_describe(item, text);
    table_cell(t, *text != '\0' ? text : "-");
}

static const char *node_label(const json_t *item)
{
    return api_str(item,
                   *api_str(item, "node_name") != '\0' ? "node_name" : "node");
}

static enum err get_list(struct cli *c, const char *name, const char *suffix,
                         json_t **out, struct errmsg *em)
{
    const struct thing list = {.method = "GET",
                               .prefix = CONFIGS_PATH "/",
                               .name = name,
                               .suffix = suffix};

    return thing_call(c, &list, NULL, out, em);
}

/* ---- --list and --history ---- */

static void put_configuration(struct table *t, const json_t *item)
{
    static const char *const states[] = {"applied", "failed", "pending",
                                         "offline"};

    table_cell(t, api_str(item, "name"));
    if (t->columns_len == 1)
        return;
    put_number(t, item, "revision");
    put_time(t, api_str(item, "published"));
    table_cellf(t, "%" PRIu64 "/%" PRIu64, api_u64(item, "replicas", 0),
                api_u64(item, "replicas_wanted", 0));
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        put_number(t, json_object_get(item, "followers"), states[i]);
    if (t->columns_len == 9)
        put_signers(t, item);
}

/* The list lacks a configuration of which the node serves no revision. */
static void note_refusals(const struct cli *c, const json_t *list)
{
    json_auto_t *trust = api_hint(c, "/api/v1/trust");
    const json_t *item;
    size_t i, count = 0;

    json_array_foreach(json_object_get(trust, "refusals"), i, item)
    {
        count += strcmp(api_str(item, "kind"), "config") == 0;
    }
    fflush(stdout);
    if (count > 0)
        cli_note(c,
                 "The node refuses the newest revision of %zu configuration%s. "
                 "See `firn publisher refusals`.",
                 count, count == 1 ? "" : "s");
    else if (json_array_size(json_object_get(list, "items")) == 0)
        cli_note(c, "No configurations. On a member of a cluster, run `firn "
                    "publish NAME PATH`.");
}

static void note_staged(const struct cli *c, const json_t *list)
{
    const json_t *item;
    size_t i;

    fflush(stdout);
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        const json_t *staged = json_object_get(item, "staged");

        if (json_is_object(staged))
            cli_note(c,
                     "The rollout of revision %" PRIu64
                     " of %s is %s. See `firn publish --status %s`.",
                     api_u64(staged, "revision", 0), api_str(item, "name"),
                     api_str(staged, "state"), api_str(item, "name"));
    }
}

enum err publish_list(struct cli *c, const struct opts *o, struct errmsg *em)
{
    static const struct table_column columns[] = {
        {"NAME"},
        {"REVISION", true},
        {"PUBLISHED", .spare = 2},
        {"REPLICAS", true, .spare = 1},
        {"APPLIED", true},
        {"FAILED", true},
        {"PENDING", true},
        {"OFFLINE", true},
        {"SIGNED BY"}};
    json_auto_t *list = NULL;
    enum err e = api_call(c, "GET", CONFIGS_PATH, NULL, &list, em);

    if (e == ERR_OK)
        e = print_list(c, list, columns, count_columns(c, list, 9),
                       put_configuration);
    if (e == ERR_OK)
        note_staged(c, list);
    if (e == ERR_OK)
        note_refusals(c, list);
    return e;
}

static void put_revision(struct table *t, const json_t *item)
{
    const char *by = api_str(item, "by"), *message = api_str(item, "message");
    uint64_t restored = api_u64(item, "rollback_of", 0);

    put_number(t, item, "revision");
    if (t->columns_len == 1)
        return;
    put_time(t, api_str(item, "published"));
    table_cellf(t, "%s%s%s", by, *by != '\0' ? "@" : "", node_label(item));
    put_number(t, item, "files");
    if (t->is_tty)
        table_cell(t, api_str(item, "outcome"));
    if (restored != 0)
        table_cellf(t, "rollback to %" PRIu64 "%s%s", restored,
                    *message != '\0' ? ": " : "", message);
    else
        table_cell(t, message);
    if (t->columns_len == (t->is_tty ? 7 : 6))
        put_signers(t, item);
}

enum err publish_history(struct cli *c, const struct opts *o, struct errmsg *em)
{
    static const struct table_column columns[] = {
        {"REVISION", true},      {"PUBLISHED"}, {"BY"},       {"FILES", true},
        {"OUTCOME", .spare = 1}, {"MESSAGE"},   {"SIGNED BY"}};
    /* The lines in a pipe have no outcome, because scripts count their fields. */
    size_t len = term_is_tty(stdout) ? 7 : 6;
    json_auto_t *list = NULL;
    enum err e = get_list(c, opts_arg(o, 0), "/revisions", &list, em);

    return e == ERR_OK ? print_list(c, list, columns,
                                    count_columns(c, list, len), put_revision)
                       : e;
}

/* ---- --status and --wait ---- */

static bool runs_once(const json_t *item)
{
    return api_flag(item, "once");
}

/* A pending follower that runs with --once counts as "once", because it applies nothing until its
 * next run. */
static const char *counted_state(const json_t *item)
{
    const char *state = api_str(item, "state");

    if (api_flag(item, "forgotten") && strcmp(state, "applied") != 0)
        return "forgotten";
    return runs_once(item) && strcmp(state, "pending") == 0 ? "once" : state;
}

static size_t count_state(const json_t *list, const char *state)
{
    const json_t *item;
    size_t i, count = 0;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        count += strcmp(counted_state(item), state) == 0;
    }
    return count;
}

static const char *current_error(const json_t *item)
{
    return strcmp(api_str(item, "state"), "failed") == 0
               ? api_str(item, "error")
               : "";
}

static const char *remark_on(const json_t *item)
{
    if (json_is_false(json_object_get(item, "online")))
        return strcmp(api_str(item, "state"), "offline") != 0 ? " (offline)"
                                                              : "";
    if (api_flag(item, "stopped"))
        return " (stopped)";
    if (strcmp(api_str(item, "health"), "down") == 0)
        return " (service down)";
    if (api_flag(item, "outdated"))
        return " (outdated)";
    return api_flag(item, "trial") ? " (on trial)" : "";
}

/* A terminal gets the errors below the table, where they are not cut. */
static void put_follower(struct table *t, const json_t *item)
{
    const char *state = api_str(item, "state");

    table_cell(t, node_label(item));
    if (t->columns_len == 1)
        return;
    table_cellf(t, "%s%s%s", state,
                t->is_tty && runs_once(item) ? " (--once)" : "",
                t->is_tty ? remark_on(item) : "");
    put_number(t, item, "revision");
    put_time(t, api_str(item, "reported"));
    table_cell(t, api_str(item, "path"));
    if (t->is_tty)
        return;
    table_cell(t, current_error(item));
    table_cell(t, runs_once(item) ? "once" : "continuous");
}

static void print_error(const json_t *item)
{
    char *copy = strdup(current_error(item)), *rest = copy;
    const char *line;

    if (copy != NULL && *copy != '\0') {
        putchar('\n');
        term_put(stdout, node_label(item));
        putchar(':');
        term_line(stdout, api_str(item, "path"));
    }
    while ((line = strsep(&rest, "\n")) != NULL) {
        if (*line != '\0') {
            fputs("  ", stdout);
            term_line(stdout, line);
        }
    }
    free(copy);
}

static enum err print_followers(const struct cli *c, const json_t *list)
{
    static const struct table_column columns[] = {{"NODE"},
                                                  {"STATE"},
                                                  {"REVISION", true},
                                                  {"REPORTED", .spare = 1},
                                                  {"PATH"},
                                                  {"ERROR"},
                                                  {"RUNS"}};
    bool is_tty = term_is_tty(stdout);
    size_t i, len = is_tty ? 5 : 7;
    enum err e = print_list(c, list, columns, c->quiet ? 1 : len, put_follower);
    const json_t *item;

    if (e != ERR_OK || !is_tty || c->json || c->quiet)
        return e;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        print_error(item);
    }
    return ERR_OK;
}

static void note_summary(const struct cli *c, const char *name,
                         const json_t *list)
{
    size_t all = json_array_size(json_object_get(list, "items"));
    size_t offline = count_state(list, "offline");
    size_t once = count_state(list, "once");

    fflush(stdout);
    if (all == 0)
        cli_note(
            c, "No follower has reported on %s yet. `firn follow` starts one.",
            name);
    else
        cli_note(c, "Revision %" PRIu64 " of %s is applied by %zu of %zu %s.",
                 api_u64(list, "revision", 0), name,
                 count_state(list, "applied"), all,
                 all == 1 ? "follower" : "followers");
    if (offline > 0)
        cli_note(c, "%zu %s offline, and will catch up later.", offline,
                 offline == 1 ? "follower is" : "followers are");
    if (once > 0)
        cli_note(c, "%zu %s with --once, and will catch up at the next run.",
                 once, once == 1 ? "follower runs" : "followers run");
}

enum err publish_timeout(const struct opts *o, unsigned *out_s,
                         struct errmsg *em)
{
    *out_s = DEFAULT_TIMEOUT_S;
    return opts_seconds(o, "timeout", out_s, em);
}

struct published published_read(const json_t *v)
{
    struct published p = {.revision = api_u64(v, "revision", 0)};

    snprintf(p.hash, sizeof p.hash, "%s",
             api_str(json_object_get(v, "release"), "hash"));
    return p;
}

bool publish_has_plan(const struct opts *o)
{
    return opts_has(o, "stages") || opts_has(o, "tolerate");
}

/* `own` may be NULL for the newest release. */
static void start_rollout_path(struct path *p, const struct opts *o,
                               const struct published *own)
{
    char number[24];

    path_start(p, CONFIGS_PATH "/");
    path_segment(p, opts_arg(o, 0));
    path_fixed(p, "/rollout");
    if (own == NULL)
        return;
    snprintf(number, sizeof number, "%" PRIu64, own->revision);
    path_query(p, "revision", number);
    path_query(p, "hash", *own->hash != '\0' ? own->hash : NULL);
}

/* The wait for stages or with a tolerance. It leaves time for any number of stages, and needs a target. */
static enum err wait_for_plan(struct cli *c, const struct opts *o,
                              const struct published *own, struct errmsg *em)
{
    struct rollout_wait wait;
    path_auto_t p = {0};
    enum err e = rollout_wait_start(o, &wait, em);

    /* Another job may give the release a tolerance that this one does not have. */
    if (wait.tolerate == NULL && opts_has(o, "stages") && *own->hash != '\0')
        wait.tolerate = "0";
    start_rollout_path(&p, o, own);
    return e == ERR_OK ? rollout_wait(c, &p, &wait, em) : e;
}

/* Is `own` certainly the newest release, and without a follower that runs continuously? */
static bool lacks_targets(const json_t *rollout, const struct published *own)
{
    struct published newest = published_read(rollout);

    return api_flag(rollout, "confirmed") && !api_flag(rollout, "cut_off") &&
           json_array_size(json_object_get(rollout, "targets")) == 0 &&
           newest.revision == own->revision &&
           strcmp(newest.hash, own->hash) == 0;
}

/* A follower with --once is not a target, so nobody waits for it. A failure that it has already
 * reported still counts. */
static enum err check_once(const json_t *list, const struct published *own,
                           struct errmsg *em)
{
    const json_t *item;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        const char *error = api_str(item, "error");

        if (!runs_once(item) || strcmp(counted_state(item), "failed") != 0 ||
            api_u64(item, "failed_revision", 0) != own->revision)
            continue;
        err_set(em, "Revision %" PRIu64 " has failed on %s: %.*s",
                own->revision, node_label(item), (int)strcspn(error, "\n"),
                error);
        return ERR_CONFLICT;
    }
    return ERR_OK;
}

/* The wait for a revision that all hosts get at once. It succeeds without any target, because a first
 * revision precedes its followers, and cron may run them all. */
static enum err wait_for_all(struct cli *c, const struct opts *o,
                             const struct published *own, struct errmsg *em)
{
    struct rollout_wait wait = {.has_timeout = true,
                                .allows_offline = opts_has(o, "allow-offline"),
                                .tolerate = "0"};
    json_auto_t *rollout = NULL, *list = NULL;
    path_auto_t p = {0};
    enum err e = publish_timeout(o, &wait.timeout_s, em);

    wait.end_ms = clock_mono_ms() + wait.timeout_s * UINT64_C(1000);
    start_rollout_path(&p, o, own);
    if (e == ERR_OK)
        e = rollout_poll(c, &p, &wait, &rollout, em);
    if (e == ERR_OK &&
        (opts_has(o, "status") || api_u64(rollout, "ignored", 0) > 0))
        e = get_list(c, opts_arg(o, 0), "/followers", &list, em);
    if (e == ERR_OK && opts_has(o, "status"))
        e = print_followers(c, list);
    if (e == ERR_OK && lacks_targets(rollout, own))
        note_summary(c, opts_arg(o, 0), list);
    else if (e == ERR_OK)
        e = rollout_conclude(c, rollout, &wait, em);
    return e == ERR_OK ? check_once(list, own, em) : e;
}

enum err publish_wait(struct cli *c, const struct opts *o,
                      const struct published *own, struct errmsg *em)
{
    return publish_has_plan(o) ? wait_for_plan(c, o, own, em)
                               : wait_for_all(c, o, own, em);
}

/* ---- stages ---- */

enum err publish_pause(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *body = json_pack("{s:b}", "paused", (int)opts_has(o, "pause"));
    json_auto_t *rollout = NULL;
    path_auto_t p = {0};
    struct published own;
    enum err e;

    start_rollout_path(&p, o, NULL);
    path_query(&p, "tolerate", opts_value(o, "tolerate"));
    e = body != NULL ? api_call(c, "PATCH", path_text(&p), body, &rollout, em)
                     : ERR_NOMEM;
    if (e != ERR_OK)
        return e;
    own = published_read(rollout);
    if (opts_has(o, "wait"))
        return wait_for_plan(c, o, &own, em);
    if (c->json)
        return cli_print_json(rollout);
    rollout_note_summary(c, rollout);
    return ERR_OK;
}

void publish_warn(const struct cli *c, const struct opts *o)
{
    json_auto_t *rollout = NULL;
    path_auto_t p = {0};

    start_rollout_path(&p, o, NULL);
    rollout = api_hint(c, path_text(&p));
    rollout_print_warnings(rollout);
}

/* A follower outside the started stages has applied the current revision, but not the staged one. */
static void mark_waiting(json_t *list, uint64_t staged)
{
    json_t *item;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (strcmp(api_str(item, "state"), "applied") == 0 &&
            api_u64(item, "revision", 0) < staged)
            json_object_set_new(item, "state", json_string("waiting"));
    }
}

static void note_lost_revisions(const struct cli *c, const json_t *list,
                                uint64_t newest)
{
    const json_t *item;
    size_t i, count = 0;

    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        count += strcmp(api_str(item, "state"), "pending") == 0 &&
                 api_u64(item, "revision", 0) > newest;
    }
    if (count > 0)
        cli_note(c,
                 "%zu %s a revision that the cluster no longer has. After a "
                 "recovery, publish those files again.",
                 count, count == 1 ? "follower runs" : "followers run");
}

/* Only the rollout shows whether the newest revision is staged. The followers may all have the
 * current revision although the stages have halted. */
static enum err wait_for_newest(struct cli *c, const struct opts *o,
                                struct errmsg *em)
{
    struct watch watch = {.c = c, .limit = WATCH_LAST_ERROR};
    json_auto_t *rollout = NULL;
    struct published own;
    path_auto_t p = {0};
    unsigned timeout_s;
    enum err e = publish_timeout(o, &timeout_s, em);

    if (e != ERR_OK)
        return e;
    watch.deadline_ms = clock_mono_ms() + (uint64_t)timeout_s * 1000;
    start_rollout_path(&p, o, NULL);
    /* A node is busy until it has read the reports of the followers. */
    do
        e = api_call(c, "GET", path_text(&p), NULL, &rollout, em);
    while (strcmp(c->problem, "too_busy") == 0 && watch_next(&watch, &e, em));
    if (e != ERR_OK)
        return e;
    own = published_read(rollout);
    return api_flag(rollout, "staged") ? wait_for_plan(c, o, &own, em)
                                       : publish_wait(c, o, &own, em);
}

static enum err print_status(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    json_auto_t *list = NULL, *rollout = NULL;
    enum err e = get_list(c, opts_arg(o, 0), "/followers", &list, em);
    struct published own;
    path_auto_t p = {0};
    bool is_staged;

    start_rollout_path(&p, o, NULL);
    /* A busy node has not read all reports yet, and a cut-off one cannot. Its rows are still useful. */
    if (e == ERR_OK)
        e = api_find(
            c, path_text(&p),
            API_ABSENT("config_not_found", "too_busy", "kv_no_majority"),
            &rollout, em);
    own = published_read(rollout);
    is_staged = api_flag(rollout, "staged");
    if (e == ERR_OK && api_flag(rollout, "cut_off"))
        cli_warn("The rows of other hosts may be missing or out of date.");
    if (e == ERR_OK && is_staged && !c->json && term_is_tty(stdout))
        mark_waiting(list, own.revision);
    if (e == ERR_OK)
        e = print_followers(c, list);
    if (e == ERR_OK && (is_staged || api_flag(rollout, "cut_off") ||
                        json_is_false(json_object_get(rollout, "confirmed")))) {
        rollout_note_summary(c, rollout);
    } else if (e == ERR_OK) {
        note_summary(c, opts_arg(o, 0), list);
        rollout_note_next_steps(c, rollout);
    }
    if (e == ERR_OK && api_flag(rollout, "confirmed"))
        note_lost_revisions(c, list, own.revision);
    return e;
}

enum err publish_status(struct cli *c, const struct opts *o, struct errmsg *em)
{
    return opts_has(o, "wait") ? wait_for_newest(c, o, em)
                               : print_status(c, o, em);
}

/* ---- --forget ---- */

/* The list of followers names the nodes, so a publisher needs no scope for the members. */
static enum err find_node(const json_t *list, const struct opts *o,
                          const char **id, struct errmsg *em)
{
    const char *word = opts_arg(o, 1);
    const json_t *item;
    size_t i;

    *id = NULL;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        const char *node = api_str(item, "node");

        if (strcmp(api_str(item, "node_name"), word) != 0 &&
            (strlen(word) < 8 || strncmp(node, word, strlen(word)) != 0))
            continue;
        if (*id != NULL && strcmp(*id, node) != 0) {
            err_set(em, "Several nodes match \"%s\". Specify the id.", word);
            return ERR_CONFLICT;
        }
        *id = node;
    }
    if (*id != NULL)
        return ERR_OK;
    err_set(em, "No node \"%s\" follows %s. See `firn publish --status %s`.",
            word, opts_arg(o, 0), opts_arg(o, 0));
    return ERR_NOT_FOUND;
}

enum err publish_forget(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_auto_t *list = NULL;
    const char *id = NULL;
    path_auto_t p = {0};
    enum err e = get_list(c, opts_arg(o, 0), "/followers", &list, em);

    if (e == ERR_OK)
        e = find_node(list, o, &id, em);
    path_start(&p, CONFIGS_PATH "/");
    path_segment(&p, opts_arg(o, 0));
    path_fixed(&p, "/followers");
    path_query(&p, "node", id);
    path_query(&p, "path", opts_arg(o, 2));
    return e == ERR_OK ? api_call(c, "DELETE", path_text(&p), NULL, NULL, em)
                       : e;
}

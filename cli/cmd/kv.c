/* firn kv: consistent keys and locks. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/units.h"
#include "cli/client/infile.h"
#include "cli/client/watch.h"
#include "cli/cmd/cmd.h"
#include "cli/util/output.h"
#include "cli/util/supervisor.h"
#include "cli/util/table.h"

#define KV_PATH "/api/v1/cluster/kv"
#define CHANGES_PATH "/api/v1/cluster/changes"
#define TXN_PATH "/api/v1/cluster/txn"
#define VALUE_MAX (64u << 10)

struct kv_call {
    const char *method; /* PUT, DELETE, or POST: renew */
    const char *key;
    const char *value;    /* for PUT: the value, or NULL for none */
    size_t value_len;     /* 0: strlen(value) */
    const char *ttl;      /* seconds, or NULL */
    uint64_t revision;    /* required revision of the key; 0: any */
    bool is_new;          /* the key must not exist yet */
    uint64_t deadline_ms; /* on clock_mono_ms(); 0: none */
};

/* An unset shell variable yields an empty argument. Returns false with the reason in `em`. */
static bool check_key(const char *key, struct errmsg *em)
{
    if (*key == '\0')
        err_set(em, "The name of a key or lock cannot be empty.");
    return *key != '\0';
}

/* ---- calls --------------------------------------------------------------*/

static enum err take_revision(const struct http_reply *r, uint64_t *revision,
                              struct errmsg *em)
{
    json_auto_t *doc = NULL;
    enum err e;

    if (revision == NULL || r->body.len == 0)
        return ERR_OK;
    e = api_parse(r, &doc, em);
    if (e == ERR_OK)
        *revision = api_u64(doc, "revision", 0);
    return e;
}

/* Sets `*revision`, if `revision` is not NULL, to the key's new revision.
 *   ERR_CONFLICT  the condition `revision` or `is_new` is not met
 * or as http_send() and api_problem() */
static enum err kv_change(struct cli *c, const struct kv_call *call,
                          uint64_t *revision, struct errmsg *em)
{
    size_t len = call->value_len == 0 && call->value != NULL
                     ? strlen(call->value)
                     : call->value_len;
    struct slice rest = {(const uint8_t *)call->value, len};
    struct http_request rq = {.method = call->method,
                              .stall_s = API_STALL_S,
                              .deadline_ms = call->deadline_ms,
                              .if_none_match = call->is_new ? "*" : NULL};
    reply_auto_t reply = {0};
    char match[32];
    path_auto_t p = {0};
    enum err e;

    if (!check_key(call->key, em))
        return ERR_INVALID;
    snprintf(match, sizeof match, "\"%" PRIu64 "\"", call->revision);
    if (call->revision != 0)
        rq.if_match = match;
    if (strcmp(call->method, "PUT") == 0) {
        rq.read = http_read_slice;
        rq.size = rest.len;
        rq.arg = &rest;
    }
    path_start(&p, KV_PATH "/");
    path_segment(&p, call->key);
    path_query(&p, "ttl", call->ttl);
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (e == ERR_OK)
        e = take_revision(&reply, revision, em);
    return e;
}

/* Reads one page of the keys that begin with `prefix`. */
static enum err read_page(struct cli *c, const char *prefix, const char *cursor,
                          const char *limit, const char *consistency,
                          json_t **out, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, KV_PATH);
    path_query(&p, "prefix", prefix);
    path_query(&p, "cursor", cursor);
    path_query(&p, "limit", limit);
    path_query(&p, "consistency", consistency);
    return api_call(c, "GET", path_text(&p), NULL, out, em);
}

/* Reads a key's revision and value. ERR_NOT_FOUND: the key does not exist. */
static enum err kv_read(struct cli *c, const char *key, json_t **out,
                        struct errmsg *em)
{
    json_t *page = NULL, *item;
    enum err e = read_page(c, key, NULL, "1", NULL, &page, em);

    /* A key sorts before all longer keys that begin with it. */
    item = json_array_get(json_object_get(page, "items"), 0);
    if (e == ERR_OK && strcmp(api_str(item, "key"), key) != 0)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK)
        *out = json_incref(item);
    json_decref(page);
    return e;
}

/* One long poll for changes after revision *since to keys that
 * begin with `prefix`, and advances *since. */
static enum err kv_wait(struct watch *w, const char *prefix, uint64_t *since,
                        json_t **out, struct errmsg *em)
{
    char after[24];
    path_auto_t p = {0};
    enum err e;

    snprintf(after, sizeof after, "%" PRIu64, *since);
    path_start(&p, CHANGES_PATH);
    path_query(&p, "prefix", prefix);
    path_query(&p, "since", after);
    e = watch_poll(w, &p, out, em);
    if (e == ERR_OK)
        *since = api_u64(*out, "next", *since);
    return e;
}

/* ---- commands -----------------------------------------------------------*/

/* Prints the value unchanged, except that control characters are escaped on
 * a terminal. */
static enum err cmd_kv_get(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    bool is_screen = term_is_tty(stdout);
    struct http_request rq = {
        .method = "GET", .accept = "*/*", .stall_s = API_STALL_S};
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    if (!check_key(opts_arg(o, 0), em))
        return ERR_INVALID;
    path_start(&p, KV_PATH "/");
    path_segment(&p, opts_arg(o, 0));
    path_query(&p, "consistency", opts_has(o, "local") ? "local" : NULL);
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    problem_read_code(&reply, c->problem);
    if (e == ERR_OK && *reply.etag == '\0' && !reply.has_request_id) {
        err_set(em, "the response has no ETag; is it a firn node?");
        e = ERR_PROTO;
    }
    if (e == ERR_OK && !is_screen && reply.body.len > 0 &&
        fwrite(reply.body.ptr, reply.body.len, 1, stdout) != 1)
        e = ERR_IO;
    if (e == ERR_OK && is_screen)
        e = buf_add_u8(&reply.body, '\0');
    if (e == ERR_OK && is_screen)
        term_line(stdout, (const char *)reply.body.ptr);
    if (strcmp(c->problem, "kv_not_found") == 0) {
        err_set(em, "No key \"%.256s\". See `firn kv ls`.", opts_arg(o, 0));
        return e;
    }
    return cli_result(e == ERR_OK ? output_flush() : e, em, "kv get %s",
                      opts_arg(o, 0));
}

/* Reads a value from standard input. */
static enum err read_value(char **out, size_t *len, struct errmsg *em)
{
    char *value = malloc(VALUE_MAX + 1);

    if (value == NULL)
        return ERR_NOMEM;
    *len = fread(value, 1, VALUE_MAX + 1, stdin);
    if (ferror(stdin) || *len > VALUE_MAX) {
        free(value);
        err_set(em, ferror(stdin)
                        ? "standard input cannot be read"
                        : "a value can be at most 64 KiB; add larger content "
                          "as a file, and store its hash in the key");
        return ferror(stdin) ? ERR_IO : ERR_INVALID;
    }
    *out = value;
    return ERR_OK;
}

static enum err read_revision(const struct opts *o, struct kv_call *call,
                              struct errmsg *em)
{
    return opts_u64(o, "revision", INT64_MAX, &call->revision, em);
}

static enum err cmd_kv_set(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *ttl = opts_value(o, "ttl");
    struct kv_call call = {.method = "PUT",
                           .key = opts_arg(o, 0),
                           .value = opts_arg(o, 1),
                           .is_new = opts_has(o, "new")};
    uint64_t seconds, revision = 0;
    char *typed = NULL, text[24];
    enum err e = read_revision(o, &call, em);

    if (e == ERR_OK && ttl != NULL && !units_parse_seconds(ttl, &seconds)) {
        err_set(em, "--ttl takes a time like 30s, 10m or 1h");
        e = ERR_INVALID;
    }
    if (e == ERR_OK && ttl != NULL) {
        snprintf(text, sizeof text, "%" PRIu64, seconds);
        call.ttl = text;
    }
    if (e == ERR_OK && call.value == NULL) {
        e = read_value(&typed, &call.value_len, em);
        call.value = call.value_len > 0 ? typed : "";
    }
    if (e == ERR_OK)
        e = kv_change(c, &call, &revision, em);
    free(typed);
    if (e == ERR_OK && c->json)
        printf("{\"revision\": %" PRIu64 "}\n", revision);
    return cli_result(e, em, "kv set %s", opts_arg(o, 0));
}

static enum err rm_one(struct cli *c, const struct opts *o, const char *key,
                       struct errmsg *em)
{
    struct kv_call call = {.method = "DELETE", .key = key};
    enum err e = read_revision(o, &call, em);

    return e == ERR_OK ? kv_change(c, &call, NULL, em) : e;
}

/* Sends a transaction or a deletion by prefix, and prints the result. */
static enum err transact(struct cli *c, const char *method, const char *path,
                         const json_t *body, struct errmsg *em)
{
    json_auto_t *doc = NULL;
    enum err e = api_call(c, method, path, body, &doc, em);
    uint64_t deleted = api_u64(doc, "deleted", 0);
    size_t written = json_array_size(json_object_get(doc, "writes"));

    if (e == ERR_OK && c->json)
        e = cli_print_json(doc);
    else if (e == ERR_OK && body == NULL)
        cli_note(c, "Deleted %" PRIu64 " key%s.", deleted,
                 deleted == 1 ? "" : "s");
    else if (e == ERR_OK)
        cli_note(c, "Wrote %zu key%s and deleted %" PRIu64 ".", written,
                 written == 1 ? "" : "s", deleted);
    return e;
}

static enum err rm_prefix(struct cli *c, const struct opts *o,
                          const char *prefix, struct errmsg *em)
{
    path_auto_t p = {0};

    path_start(&p, KV_PATH);
    path_query(&p, "prefix", prefix);
    path_query(&p, "all", opts_has(o, "all") ? "true" : NULL);
    return transact(c, "DELETE", path_text(&p), NULL, em);
}

static enum err cmd_kv_rm(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    bool is_prefix = opts_has(o, "prefix");

    if (opts_has(o, is_prefix ? "revision" : "all")) {
        err_set(em, is_prefix ? "--revision cannot be combined with --prefix"
                              : "--all requires --prefix");
        return ERR_INVALID;
    }
    for (size_t i = 0; is_prefix && i < opts_args(o); i++)
        if (*opts_arg(o, i) == '\0' && !opts_has(o, "all")) {
            err_set(em, "An empty prefix deletes all keys. Add --all to "
                        "confirm.");
            return ERR_INVALID;
        }
    return cli_each(c, o, 0, "kv rm", is_prefix ? rm_prefix : rm_one);
}

#define TXN_FILE_MAX (2u << 20)

static enum err read_txn(struct infile *f, json_t **out, struct errmsg *em)
{
    struct buf bytes;
    json_error_t error;
    bool is_complete;
    enum err e;

    buf_init(&bytes, TXN_FILE_MAX);
    e = infile_read_text(f, SIZE_MAX, &bytes, &is_complete);
    if (e == ERR_TOO_LARGE)
        err_set(em, "a transaction can have at most 256 KiB of keys and "
                    "values");
    if (e == ERR_OK && bytes.len == 0) {
        err_set(em, "the input is empty");
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        *out = json_loadb((const char *)bytes.ptr, bytes.len,
                          JSON_REJECT_DUPLICATES, &error);
    if (e == ERR_OK && *out == NULL) {
        err_set(em, "line %d is not valid JSON: %s", error.line, error.text);
        e = ERR_INVALID;
    }
    buf_clear(&bytes);
    return e;
}

static enum err cmd_kv_txn(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    atomic_uint_fast64_t count = 0; /* instead of a progress bar */
    json_auto_t *txn = NULL;
    struct infile f;
    enum err e = infile_open(&f, opts_args(o) > 0 ? opts_arg(o, 0) : "-", em);

    if (e == ERR_OK) {
        f.count = &count;
        f.em = em;
        e = read_txn(&f, &txn, em);
        infile_close(&f);
    }
    problem_expect_user_fields();
    if (e == ERR_OK)
        e = transact(c, "POST", TXN_PATH, txn, em);
    return cli_result(e, em, "kv txn");
}

static void print_item(const struct cli *c, const json_t *item)
{
    const json_t *value = json_object_get(item, "value");

    if (c->quiet || api_flag(item, "deleted")) {
        term_put(stdout, c->quiet ? "" : "deleted  ");
        term_line(stdout, api_str(item, "key"));
        return;
    }
    term_put(stdout, api_str(item, "key"));
    fputs(term_is_tty(stdout) ? "  " : "\t", stdout);
    term_line(stdout,
              json_is_string(value) ? json_string_value(value) : "(no text)");
}

static enum err print_items(const struct cli *c, const json_t *items)
{
    const json_t *item;
    size_t i;

    if (c->json)
        return cli_print_items(items);
    json_array_foreach(items, i, item) print_item(c, item);
    return output_flush();
}

static enum err cmd_kv_ls(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    const char *strength = opts_has(o, "local") ? "local" : NULL;
    char *cursor = NULL;
    enum err e = ERR_OK;

    do {
        json_auto_t *page = NULL;

        e = read_page(c, opts_arg(o, 0), cursor, "1000", strength, &page, em);
        if (e == ERR_OK)
            e = print_items(c, json_object_get(page, "items"));
        free(cursor);
        cursor = json_is_string(json_object_get(page, "next"))
                     ? strdup(api_str(page, "next"))
                     : NULL;
    } while (e == ERR_OK && cursor != NULL);
    free(cursor);
    return e;
}

static enum err cmd_kv_watch(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    struct watch w = {.c = c,
                      .limit = WATCH_FIRST_ERROR,
                      .is_endless = true,
                      .warns_if_stale = true,
                      .may_move = true};
    json_auto_t *now = NULL;
    uint64_t since;
    enum err e = read_page(c, opts_arg(o, 0), NULL, "1", NULL, &now, em);

    if (e != ERR_OK)
        return interrupt_seen() ? ERR_OK : e;
    since = api_u64(now, "revision", 0);
    do {
        json_auto_t *doc = NULL;

        e = kv_wait(&w, opts_arg(o, 0), &since, &doc, em);
        if (e == ERR_OK && api_flag(doc, "lost"))
            cli_warn("some changes were missed; `firn kv ls` lists all keys");
        if (e == ERR_OK)
            e = print_items(c, json_object_get(doc, "items"));
        if (e == ERR_OK)
            e = output_flush();
    } while (watch_next(&w, &e, em));
    return e;
}

/* ---- lock ---- */

/* firn kv lock: runs a command on one node at a time.
 *
 * The lock is a key with a time to live, which is renewed while the command
 * runs. The leader measures the lease from the time it writes a renewal.
 * This program measures it from the earlier time at which it sent the
 * renewal, so the command ends before another node can take the lock. Time
 * during which the machine is suspended counts too.
 *
 * A supervisor process (util/supervisor.h) enforces these times, also when
 * this program is killed. For fencing, programs can compare
 * FIRN_LOCK_REVISION, which increases with each holder. */

#define TTL_S 15
#define CALL_MS 2000
#define POLL_MS 20

struct kv_lock {
    struct cli *c;
    char key[600];
    uint64_t revision;
    uint64_t ttl_ms;
    uint64_t sure_ms; /* when the last successful renewal was sent */
    struct supervisor supervisor;
    struct errmsg renewal_error; /* of the latest renewal that has failed */
};

/* ---- getting it ---------------------------------------------------------*/

static void hint_holder(const struct cli *c, const struct kv_lock *l)
{
    json_auto_t *item = NULL;

    if (kv_read(l->c, l->key, &item, NULL) == ERR_OK)
        cli_note(c, "waiting for %s", api_str(item, "value"));
}

static void give_back(struct kv_lock *l);

/* ERR_CONFLICT: another process holds the lock, or the response took so long
 * that the lease may have expired. */
static enum err try_lock(struct kv_lock *l, const char *holder,
                         struct errmsg *em)
{
    enum err e;
    char ttl[24];
    struct kv_call call = {.method = "PUT",
                           .key = l->key,
                           .value = holder,
                           .ttl = ttl,
                           .is_new = true};

    snprintf(ttl, sizeof ttl, "%" PRIu64, l->ttl_ms / 1000);
    l->sure_ms = supervisor_now_ms();
    e = kv_change(l->c, &call, &l->revision, em);
    if (e != ERR_OK || supervisor_now_ms() < l->sure_ms + l->ttl_ms / 2)
        return e;
    give_back(l);
    l->revision = 0;
    return ERR_CONFLICT;
}

/* "HOST, process PID, node NAME"; the dashboard parses this format. The node is
 * omitted if the caller may not read its name. */
static enum err describe_holder(struct cli *c, char *out, size_t size,
                                struct errmsg *em)
{
    json_auto_t *node = NULL;
    char host[256] = "";
    enum err e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);

    if (e != ERR_OK && e != ERR_REFUSED)
        return e;
    em->text[0] = '\0';
    (void)!gethostname(host, sizeof host - 1);
    snprintf(out, size, "%s, process %d%s%s", host, (int)getpid(),
             e == ERR_OK ? ", node " : "", api_str(node, "name"));
    return ERR_OK;
}

/* An attempt whose response was lost is safe to repeat: if it has taken the lock, that lease expires
 * unused. `until_ms` is on clock_mono_ms(). */
static enum err get_lock(struct kv_lock *l, uint64_t until_ms,
                         struct errmsg *em)
{
    struct watch w = {.c = l->c,
                      .limit = WATCH_FIRST_ERROR,
                      .deadline_ms = until_ms,
                      .warns_if_stale = true,
                      .may_move = true};
    char holder[600];
    uint64_t since = 0;
    enum err e = describe_holder(l->c, holder, sizeof holder, em);

    if (e != ERR_OK || (e = try_lock(l, holder, em)) != ERR_CONFLICT)
        return e;
    hint_holder(l->c, l);
    for (e = ERR_OK; watch_next(&w, &e, em);) {
        json_auto_t *changes = NULL;

        e = kv_wait(&w, l->key, &since, &changes, em);
        if (e != ERR_OK)
            continue;
        e = try_lock(l, holder, em);
        if (e == ERR_OK)
            return e;
        if (e == ERR_CONFLICT)
            e = ERR_OK;
    }
    if (e != ERR_OK)
        return e;
    err_set(em, "another process holds the lock");
    return ERR_TIMEOUT;
}

/* ---- the command --------------------------------------------------------*/

static struct supervisor_deadlines lease_deadlines(const struct kv_lock *l)
{
    return (struct supervisor_deadlines){
        .term_ms = l->sure_ms + l->ttl_ms * 6 / 10,
        .kill_ms = l->sure_ms + l->ttl_ms * 8 / 10};
}

static enum err start_command(struct kv_lock *l, const struct opts *o,
                              struct errmsg *em)
{
    size_t len = opts_args(o) - 1;
    char **argv = calloc(len + 1, sizeof *argv), number[24];
    enum err e = ERR_NOMEM;

    snprintf(number, sizeof number, "%" PRIu64, l->revision);
    if (argv != NULL && setenv("FIRN_LOCK_REVISION", number, 1) == 0) {
        for (size_t i = 0; i < len; i++)
            argv[i] = (char *)(uintptr_t)opts_arg(o, i + 1);
        e = supervisor_start(&l->supervisor, argv, lease_deadlines(l));
    }
    free(argv);
    if (e != ERR_OK)
        err_set(em, "start %s: %s", opts_arg(o, 1), err_text(e));
    return e;
}

/* Returns false if the lock is lost or may be lost. */
static bool renew_lock(struct kv_lock *l, uint64_t end_ms)
{
    uint64_t sent = supervisor_now_ms(),
             left = end_ms - sent < CALL_MS ? end_ms - sent : CALL_MS;
    struct kv_call call = {.method = "POST",
                           .key = l->key,
                           .revision = l->revision,
                           .deadline_ms = clock_mono_ms() + left};
    enum err e = kv_change(l->c, &call, NULL, &l->renewal_error);

    if (e == ERR_OK)
        l->sure_ms = sent;
    /* The lock has expired or has another holder, so a retry cannot succeed. */
    return e != ERR_CONFLICT && e != ERR_NOT_FOUND;
}

static void note_ended_command(const struct kv_lock *l, bool is_lost)
{
    const char *why = l->renewal_error.text;

    if (!is_lost && *why != '\0')
        cli_note(l->c, "A renewal has failed: %.*s", (int)strcspn(why, "\n"),
                 why);
    cli_note(l->c,
             "The command was ended because the lock could not be renewed.");
}

/* Renew the lease until the command has ended. Returns its exit code. */
static int run_command(struct kv_lock *l)
{
    uint64_t tried_ms = supervisor_now_ms();
    bool is_ending = false, is_lost = false;
    int code;

    while (!supervisor_wait(&l->supervisor, POLL_MS, &code)) {
        uint64_t now = supervisor_now_ms(),
                 term_ms = lease_deadlines(l).term_ms;
        struct supervisor_deadlines next;

        if (!is_lost && now < term_ms && now - tried_ms >= l->ttl_ms / 5) {
            tried_ms = now;
            is_lost = !renew_lock(l, term_ms);
        } else if (is_ending || !interrupt_seen()) {
            continue;
        }
        is_ending = interrupt_seen();
        next = lease_deadlines(l);
        if (is_ending || is_lost)
            next.term_ms = 0;
        if (is_lost)
            next.kill_ms = 0;
        supervisor_set_deadlines(&l->supervisor, next);
    }
    if (!is_ending &&
        (is_lost || supervisor_now_ms() >= lease_deadlines(l).term_ms))
        note_ended_command(l, is_lost);
    return code;
}

static void give_back(struct kv_lock *l)
{
    struct kv_call call = {
        .method = "DELETE", .key = l->key, .revision = l->revision};
    struct errmsg why = {0};
    enum err e;

    interrupt_clear();
    call.deadline_ms = clock_mono_ms() + CALL_MS;
    e = kv_change(l->c, &call, NULL, &why);
    /* A lock that is gone or has another holder needs no release. */
    if (e != ERR_OK && e != ERR_CONFLICT && e != ERR_NOT_FOUND)
        cli_note(l->c,
                 "the lock could not be released; it expires in %" PRIu64
                 " s: %.*s",
                 l->ttl_ms / 1000, (int)strcspn(why.text, "\n"), why.text);
}

static bool read_time(const struct opts *o, const char *name, uint64_t *seconds,
                      struct errmsg *em)
{
    const char *text = opts_value(o, name);

    if (text == NULL || units_parse_seconds(text, seconds))
        return true;
    err_set(em, "--%s takes a time like 30s, 10m or 1h", name);
    return false;
}

static enum err cmd_kv_lock(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    uint64_t ttl_s = TTL_S, timeout_s = UINT64_MAX / 4000;
    struct kv_lock l = {.c = c};
    int code;
    enum err e;

    if (!check_key(opts_arg(o, 0), em) || !read_time(o, "ttl", &ttl_s, em) ||
        !read_time(o, "timeout", &timeout_s, em))
        return ERR_INVALID;
    l.ttl_ms = ttl_s * 1000;
    if ((size_t)snprintf(l.key, sizeof l.key, "locks/%s", opts_arg(o, 0)) >=
        sizeof l.key) {
        err_set(em, "the name of the lock is too long");
        return ERR_INVALID;
    }
    e = get_lock(&l, clock_mono_ms() + timeout_s * 1000, em);
    if (e == ERR_OK)
        e = start_command(&l, o, em);
    if (e != ERR_OK) {
        if (l.revision != 0)
            give_back(&l);
        return cli_result(e, em, "kv lock %s", opts_arg(o, 0));
    }
    code = run_command(&l);
    give_back(&l);
    http_free(c->http);
    exit(code);
}

/* ---- options and help ---- */

static const struct opt read_options[] = {
    {"local", 0, NULL, OPT_NOTHING,
     "read this node's copy, even without a majority"},
    {0},
};

static const struct opt set_options[] = {
    {"ttl", 0, "TIME", OPT_NOTHING, "delete the key after this time"},
    {"new", 0, NULL, OPT_NOTHING, "write only if the key does not exist"},
    {"revision", 0, "N", OPT_NOTHING,
     "write only if the key has this revision"},
    {0},
};

static const struct opt rm_options[] = {
    {"revision", 0, "N", OPT_NOTHING,
     "delete only if the key has this revision"},
    {"prefix", 0, NULL, OPT_NOTHING, "delete all keys that begin with KEY"},
    {"all", 0, NULL, OPT_NOTHING,
     "allow an empty prefix, which matches all keys"},
    {0},
};

static const struct opt lock_options[] = {
    {"ttl", 0, "TIME", OPT_NOTHING,
     "lock expiry time if not renewed (default 15s)"},
    {"timeout", 0, "TIME", OPT_NOTHING, "maximum time to wait for the lock"},
    {0},
};

static const struct cmd kv_subcommands[] = {
    {.name = "kv get",
     .synopsis = "KEY",
     .summary = "print a value",
     .help = "Print the value of a key.",
     .options = read_options,
     .min_args = 1,
     .max_args = 1,
     .can_fail_over = true,
     .exec = cmd_kv_get},
    {.name = "kv set",
     .synopsis = "KEY [VALUE]",
     .summary = "write a value",
     .help = "Write a value. Without VALUE, the value is read from standard\n"
             "input.",
     .options = set_options,
     .min_args = 1,
     .max_args = 2,
     .can_fail_over = true,
     .exec = cmd_kv_set},
    {.name = "kv rm",
     .synopsis = "KEY...",
     .summary = "delete keys",
     .help = "Delete keys. With --prefix, all keys that begin with KEY are\n"
             "deleted at once, except for the reserved keys below firn/.",
     .options = rm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .can_fail_over = true,
     .exec = cmd_kv_rm},
    {.name = "kv txn",
     .synopsis = "[FILE]",
     .summary = "change several keys at once",
     .help =
         "Apply a transaction from FILE or standard input. If all its\n"
         "conditions hold, its deletions and then its writes take effect\n"
         "together. Otherwise nothing changes. The transaction is JSON:\n"
         "\n"
         "  {\"conditions\": [{\"key\": \"app/released\", \"value\": "
         "\"v42\"},\n"
         "                  {\"key\": \"app/frozen\", \"exists\": false},\n"
         "                  {\"key\": \"app/config\", \"revision\": 17}],\n"
         "   \"deletes\": [{\"key\": \"app/next\"}, {\"prefix\": "
         "\"canary/\"}],\n"
         "   \"writes\": [{\"key\": \"app/released\", \"value\": \"v43\"},\n"
         "              {\"key\": \"app/busy\", \"value\": \"1\", \"ttl_s\": "
         "60}]}",
     .max_args = 1,
     .can_fail_over = true,
     .exec = cmd_kv_txn},
    {.name = "kv ls",
     .synopsis = "[PREFIX]",
     .summary = "list keys and values",
     .help =
         "List all keys, or those that begin with PREFIX, and their values.",
     .options = read_options,
     .max_args = 1,
     .can_fail_over = true,
     .exec = cmd_kv_ls},
    {.name = "kv watch",
     .synopsis = "[PREFIX]",
     .summary = "print changes as they happen",
     .help =
         "Print changes as they happen, until interrupted. After a restart of\n"
         "the node, the command continues where it stopped, or warns that\n"
         "changes were missed. It also warns if the node is cut off from its\n"
         "cluster. With several URLs, it then continues on another member.\n"
         "It fails if no node responds for 30 seconds.",
     .max_args = 1,
     .exec = cmd_kv_watch},
    {.name = "kv lock",
     .synopsis = "NAME -- COMMAND...",
     .summary = "run a command on one node at a time",
     .help =
         "Acquire the cluster-wide lock NAME, run COMMAND, and release the\n"
         "lock. The exit code is that of COMMAND. The lock is stored as the\n"
         "key locks/NAME.\n"
         "\n"
         "If this node loses contact with the majority of the cluster,\n"
         "COMMAND receives SIGTERM and then SIGKILL before anyone else can\n"
         "acquire the lock. The environment variable FIRN_LOCK_REVISION holds\n"
         "a fencing token: a number that increases with each new holder of\n"
         "the lock. If COMMAND passes this token to a service, the service\n"
         "can reject any token lower than the highest it has seen.",
     .options = lock_options,
     .min_args = 2,
     .max_args = CMD_MANY,
     .exec = cmd_kv_lock},
    {0},
};

const struct cmd kv_commands[] = {
    {.name = "kv",
     .synopsis = "COMMAND",
     .summary = "manage consistent keys and locks",
     .help =
         "Consistent keys have the same value on all nodes of the cluster. A\n"
         "write succeeds once a majority of the voters (the members that vote\n"
         "on each write) has stored it on disk; without a majority, writes\n"
         "fail. Use these keys for values that must never differ, such as the\n"
         "released version or the owner of a job. In contrast, the keys of a\n"
         "document (`firn docs`) can be written at any time, and the nodes\n"
         "agree on their values later.\n"
         "\n"
         "  firn kv set app/released v42\n"
         "  firn kv get app/released                      # on any node\n"
         "  firn kv lock backup -- /usr/local/bin/backup  # one at a time\n"
         "\n"
         "See also docs/kv.md.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = kv_subcommands},
    {0},
};

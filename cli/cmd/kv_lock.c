/* firn kv lock: a command that runs on one machine at a time.
 *
 * The lock is a key with a time to live. While the command runs, it is renewed. The
 * leader counts the time from when the renewal is written, this program from when it was
 * sent, which is earlier: so the command has ended before anybody else gets the lock. A
 * machine that was suspended counts that time too.
 *
 * A supervisor process (kv_supervisor.h) enforces these times, also when this program is
 * killed. Programs that must be sure compare FIRN_LOCK_REVISION, which rises with each
 * holder. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/cmd/kv.h"
#include "cli/cmd/kv_supervisor.h"
#include "cli/commands.h"
#include "cli/util/opts.h"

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
};

/* ---- getting it ---------------------------------------------------------*/

static void say_who(const struct cli *c, const struct kv_lock *l)
{
    struct errmsg ignored = {0};
    json_t *item = NULL;

    if (kv_read(l->c, l->key, &item, &ignored) == ERR_OK)
        cli_note(c, "waiting for %s", api_str(item, "value"));
    json_decref(item);
}

static void give_back(struct kv_lock *l);

/* ERR_CONFLICT: somebody has it, or may have it by now, because the answer was on its way
 * for so long. */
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

static enum err wait_for_change(struct kv_lock *l, uint64_t *since,
                                uint64_t until_ms, struct errmsg *em)
{
    uint64_t now = supervisor_now_ms(), left = (until_ms - now) / 1000 + 1;
    json_t *doc = NULL;
    enum err e;

    if (now >= until_ms) {
        err_set(em, "the lock is not free");
        return ERR_TIMEOUT;
    }
    e = kv_wait(l->c, l->key, left < 10 ? (unsigned)left : 10, since, &doc, em);
    json_decref(doc);
    return interrupt_seen() ? ERR_CANCELLED : e;
}

static enum err get_lock(struct kv_lock *l, uint64_t until_ms,
                         struct errmsg *em)
{
    char host[256] = "", holder[300];
    uint64_t since = 0;
    bool has_said = false;
    enum err e;

    (void)!gethostname(host, sizeof host - 1);
    snprintf(holder, sizeof holder, "%s, process %d", host, (int)getpid());
    while ((e = try_lock(l, holder, em)) == ERR_CONFLICT) {
        em->text[0] = '\0';
        if (!has_said)
            say_who(l->c, l);
        has_said = true;
        e = wait_for_change(l, &since, until_ms, em);
        if (e != ERR_OK)
            return e;
    }
    return e;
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

/* False: the lock is lost, or may be. */
static bool renew_lock(struct kv_lock *l, uint64_t end_ms)
{
    uint64_t sent = supervisor_now_ms(),
             left = end_ms - sent < CALL_MS ? end_ms - sent : CALL_MS;
    struct kv_call call = {.method = "POST",
                           .key = l->key,
                           .revision = l->revision,
                           .deadline_ms = clock_mono_ms() + left};
    struct errmsg ignored = {0};
    enum err e = kv_change(l->c, &call, NULL, &ignored);

    if (e == ERR_OK)
        l->sure_ms = sent;
    /* Another one has it, or nobody: it cannot come back. */
    return e != ERR_CONFLICT && e != ERR_NOT_FOUND;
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
        cli_note(l->c, "The command was ended because the lock could not be "
                       "renewed.");
    return code;
}

static void give_back(struct kv_lock *l)
{
    struct kv_call call = {
        .method = "DELETE", .key = l->key, .revision = l->revision};
    struct errmsg ignored = {0};

    interrupt_clear();
    call.deadline_ms = clock_mono_ms() + CALL_MS;
    if (kv_change(l->c, &call, NULL, &ignored) != ERR_OK)
        cli_note(l->c, "the lock is free after %" PRIu64 " s",
                 l->ttl_ms / 1000);
}

static bool read_time(const struct opts *o, const char *name, uint64_t *seconds,
                      struct errmsg *em)
{
    const char *text = opts_value(o, name);

    if (text == NULL || kv_seconds(text, seconds))
        return true;
    err_set(em, "--%s takes a time like 30s, 10m or 1h", name);
    return false;
}

enum err cmd_kv_lock(struct cli *c, const struct opts *o, struct errmsg *em)
{
    uint64_t ttl_s = TTL_S, timeout_s = UINT64_MAX / 4000;
    struct kv_lock l = {.c = c};
    int code;
    enum err e;

    if (!read_time(o, "ttl", &ttl_s, em) ||
        !read_time(o, "timeout", &timeout_s, em))
        return ERR_INVALID;
    l.ttl_ms = ttl_s * 1000;
    if ((size_t)snprintf(l.key, sizeof l.key, "locks/%s", opts_arg(o, 0)) >=
        sizeof l.key) {
        err_set(em, "the name is too long");
        return ERR_INVALID;
    }
    e = get_lock(&l, supervisor_now_ms() + timeout_s * 1000, em);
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

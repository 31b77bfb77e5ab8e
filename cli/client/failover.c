#include "cli/client/failover.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/rng.h"
#include "cli/client/doubt.h"
#include "cli/client/problems.h"
#include "cli/util/cli.h"

#define MEMBERS_MAX 64
#define SEPARATORS ", \t\r\n"
/* A member is probed after this much silence. Together with PROBE_MS, it stays below the five
 * seconds after which a preload counts as unattended. */
#define SILENCE_MS 1000
#define PROBE_MS 2000
#define SLOW_PROBE_MS 6000 /* where a false alarm is expensive */
#define RECHECK_MS 2000    /* between the probes of a member that responds */
#define PAUSE_MS 200
#define ELECTION_MS 5000 /* a read waits this long for a confirmed result */
#define GIVE_UP_MS 30000 /* after the first failure of a request */
#define KEY_LIFE_MS                                                            \
    1800000 /* half of the time for which the cluster keeps a key */
#define RESTARTS_MAX 8
#define DRAWS_MAX                                                              \
    4 /* connections to a shared address in one search for a member */
#define TAKEOVER_MS 5000 /* a floating address may have no holder for so long */

enum member_state {
    MEMBER_SILENT,
    MEMBER_DOWN,
    MEMBER_MISADDRESSED,
    MEMBER_UNVERIFIED,
    MEMBER_CONSUMER,
    MEMBER_OUTSIDE,
    MEMBER_CUT_OFF,
    MEMBER_READY
};

static const char *const reasons[] = {
    [MEMBER_SILENT] = "does not respond",
    [MEMBER_DOWN] = "is unavailable",
    [MEMBER_MISADDRESSED] = "is not a node, or refuses this host name",
    [MEMBER_UNVERIFIED] =
        "cannot be verified with the token, which may be wrong or revoked",
    [MEMBER_CONSUMER] = "is a consumer",
    [MEMBER_OUTSIDE] = "is not in a cluster",
    [MEMBER_CUT_OFF] = "cannot reach a majority",
    [MEMBER_READY] = "has not completed the request"};

struct listed_member {
    struct http *probe; /* see add_member() */
    enum member_state state;
    uint64_t probed_ms;
    bool is_idempotent; /* it recognizes an Idempotency-Key */
    bool is_excluded;   /* from the running request */
    bool is_full;       /* it has reported a lack of space */
};

struct failover {
    struct http *http; /* the owner */
    enum failover_mode mode;
    struct listed_member members[MEMBERS_MAX], *current;
    size_t len;
    struct listed_member *successor; /* of a member that has failed, or NULL */
    unsigned restarts;
    bool seeks_space;         /* a search omits the members that are full */
    struct errmsg full_error; /* see failover_leave_full() */

    /* A shared address is the only entry of `members`, and its probe is `http`. */
    bool is_shared;
    struct http_member chosen; /* has served the requests so far */
    struct http_member full[DRAWS_MAX];
    size_t full_len;
    uint64_t takeover_ms; /* the end of the wait for the first member */

    /* of the running request */
    struct http_member excluded[DRAWS_MAX]; /* at a shared address */
    size_t excluded_len;
    char target[1024]; /* "METHOD PATH", without the query */
    bool is_repeatable;
    uint64_t bytes, active_ms;

    char key[33];
    uint64_t key_ms; /* when the key was created */
};

/* ---- choosing a member ---- */

static enum member_state read_state(const struct http_reply *r)
{
    /* A proxy may remove the header, or respond in place of the node. */
    if (*r->member == '\0')
        return r->status == 200  ? MEMBER_READY
               : r->status < 500 ? MEMBER_MISADDRESSED
                                 : MEMBER_DOWN;
    return strcmp(r->member, "ready") == 0         ? MEMBER_READY
           : strcmp(r->member, "no_majority") == 0 ? MEMBER_CUT_OFF
           : strcmp(r->member, "consumer") == 0    ? MEMBER_CONSUMER
                                                   : MEMBER_OUTSIDE;
}

static enum member_state probe(struct listed_member *m, uint64_t timeout_ms)
{
    const struct http_request rq = {.method = "GET",
                                    .path = "/readyz",
                                    .accept = "*/*",
                                    .deadline_ms =
                                        clock_mono_ms() + timeout_ms};
    reply_auto_t reply = {0};
    enum err e = http_attempt(m->probe, &rq, &reply, NULL);

    m->state = e == ERR_OK        ? read_state(&reply)
               : e == ERR_AUTH    ? MEMBER_UNVERIFIED
               : e == ERR_TIMEOUT ? MEMBER_SILENT
               : e == ERR_PROTO   ? MEMBER_MISADDRESSED
                                  : MEMBER_DOWN;
    if (m->state >= MEMBER_CUT_OFF)
        m->is_idempotent = reply.is_idempotent;
    m->probed_ms = clock_mono_ms();
    return m->state;
}

/* The first member that is ready, or else the first that only lacks a majority, or NULL. */
static struct listed_member *find_first(struct failover *f, uint64_t timeout_ms)
{
    struct listed_member *fallback = NULL;

    for (struct listed_member *m = f->members; m < f->members + f->len; m++) {
        if (probe(m, timeout_ms) == MEMBER_READY)
            return m;
        if (m->state == MEMBER_CUT_OFF && fallback == NULL)
            fallback = m;
    }
    return fallback;
}

static bool is_bound_to(struct failover *f, const struct http_member *m)
{
    return strcmp(http_login(f->http)->member.id, m->id) == 0;
}

static bool is_bound_to_excluded(struct failover *f)
{
    for (size_t i = 0; i < f->excluded_len; i++)
        if (is_bound_to(f, &f->excluded[i]))
            return true;
    for (size_t i = 0; f->seeks_space && i < f->full_len; i++)
        if (is_bound_to(f, &f->full[i]))
            return true;
    return false;
}

/* Bind to a ready member at the shared address, which may be the present one. If there is none, as
 * during an election, a member that still responds is kept. */
static bool draw_member(struct failover *f)
{
    struct http_login *login = http_login(f->http), before = *login;
    enum member_state state = f->current->state;

    for (unsigned i = 0; i < DRAWS_MAX; i++) {
        login->is_proven = false;
        if (probe(f->current, SLOW_PROBE_MS) == MEMBER_READY &&
            !is_bound_to_excluded(f))
            return true;
        if (f->current->state < MEMBER_CUT_OFF)
            break;
    }
    if (state >= MEMBER_CUT_OFF) {
        *login = before;
        f->current->state = state;
    }
    return false;
}

/* Set `successor` to another member that is ready. Returns false if there is none. */
static bool find_successor(struct failover *f)
{
    size_t at = (size_t)(f->current - f->members);

    if (f->is_shared && f->successor == NULL && draw_member(f))
        f->successor = f->current;
    for (size_t i = 1; i < f->len && f->successor == NULL; i++) {
        struct listed_member *m = &f->members[(at + i) % f->len];

        if (!m->is_excluded && !(f->seeks_space && m->is_full) &&
            probe(m, PROBE_MS) == MEMBER_READY)
            f->successor = m;
    }
    return f->successor != NULL;
}

/* Like find_successor(), after the current member has refused a request for lack of space. */
static bool find_space(struct failover *f)
{
    bool is_found;

    if (f->full_len == DRAWS_MAX)
        return false;
    if (f->is_shared)
        f->full[f->full_len++] = http_login(f->http)->member;
    else
        f->current->is_full = true;
    f->successor = NULL;
    f->seeks_space = true;
    is_found = find_successor(f);
    f->seeks_space = false;
    return is_found;
}

static void warn_of_change(const struct listed_member *from,
                           const struct listed_member *to)
{
    cli_warn("%s %s; using %s instead.", http_base(from->probe),
             from->is_full && from->state >= MEMBER_CUT_OFF
                 ? "is out of storage space"
                 : reasons[from->state],
             http_base(to->probe));
}

static void adopt_bound_member(struct failover *f)
{
    if (!is_bound_to(f, &f->chosen) && f->excluded_len == 0)
        cli_warn("%s now leads to another member.", http_base(f->http));
    f->chosen = http_login(f->http)->member;
}

static enum err use_successor(struct failover *f, struct errmsg *em)
{
    enum err e;

    if (f->is_shared) {
        adopt_bound_member(f);
        f->successor = NULL;
        return ERR_OK;
    }
    e = http_change_node(f->http, http_base(f->successor->probe), em);
    if (e != ERR_OK)
        return e;
    if (!f->current->is_excluded && f->successor != f->current)
        warn_of_change(f->current, f->successor);
    f->current = f->successor;
    f->successor = NULL;
    return ERR_OK;
}

/* The path or password of a single URL may contain a comma too. */
static bool is_list(const char *urls)
{
    const char *rest = strchr(urls, ',');

    return rest != NULL && strncmp(urls, "unix:", strlen("unix:")) != 0 &&
           (strstr(rest, "://") != NULL ||
            (strchr(rest, ':') != NULL && strchr(rest, '@') == NULL));
}

static enum err add_member(struct failover *f, const char *url,
                           struct errmsg *em)
{
    struct http *h;
    enum err e;

    if (f->len == MEMBERS_MAX) {
        err_set(em, "A list can have at most %d URLs.", MEMBERS_MAX);
        return ERR_INVALID;
    }
    e = http_new(url, &h, em);
    if (e != ERR_OK)
        return e;
    /* A token of the cluster is sent only after the node has proved that it knows it. */
    if (!http_login(h)->is_cluster)
        explicit_bzero(http_login(h)->token, sizeof http_login(h)->token);
    f->members[f->len++].probe = h;
    return ERR_OK;
}

static enum err read_list(struct failover *f, const char *urls,
                          struct errmsg *em)
{
    char *copy = strdup(urls), *rest = copy;
    enum err e = copy != NULL ? ERR_OK : ERR_NOMEM;
    const char *url;

    while (e == ERR_OK && (url = strsep(&rest, SEPARATORS)) != NULL)
        if (*url != '\0')
            e = add_member(f, url, em);
    free(copy);
    return e;
}

static enum err choose_first(struct failover *f, struct errmsg *em)
{
    f->current = find_first(f, PROBE_MS);
    if (f->current == NULL)
        f->current = find_first(f, SLOW_PROBE_MS);
    if (interrupt_seen())
        return ERR_CANCELLED;
    if (f->current == NULL) {
        err_set(em, "None of the listed members is usable.");
        for (size_t i = 0; i < f->len; i++)
            err_append(em, "\n%s %s.", http_base(f->members[i].probe),
                       reasons[f->members[i].state]);
        return ERR_UNREACHABLE;
    }
    for (const struct listed_member *m = f->members; m < f->current; m++)
        warn_of_change(m, f->current);
    if (f->current->state == MEMBER_CUT_OFF)
        cli_warn("no listed member has a majority, so the command may wait. "
                 "`firn doctor` on a member shows the cause.");
    return http_new(http_base(f->current->probe), &f->http, em);
}

static enum err connect_single(const char *url, enum failover_mode mode,
                               struct http **out, struct errmsg *em)
{
    struct failover *f;
    struct http *h;
    enum err e = http_new(url, &h, em);

    if (e != ERR_OK)
        return e;
    if (mode != FAILOVER_NEVER && http_login(h)->is_cluster &&
        strncmp(http_base(h), "https:", strlen("https:")) == 0) {
        f = malloc(sizeof *f);
        if (f == NULL) {
            http_free(h);
            return ERR_NOMEM;
        }
        *f = (struct failover){.http = h,
                               .mode = mode,
                               .members = {{.probe = h}},
                               .current = f->members,
                               .len = 1,
                               .is_shared = true};
        http_set_failover(h, f);
    }
    *out = h;
    return ERR_OK;
}

/* A shared address is contacted by the first request, so that a usage error needs no node. */
static enum err choose_first_shared(struct failover *f, struct errmsg *em)
{
    enum err e;

    if (f->takeover_ms == 0)
        f->takeover_ms = clock_mono_ms() + TAKEOVER_MS;
    while ((e = http_bind(f->http, em)) != ERR_OK) {
        if (e == ERR_AUTH || interrupt_seen() ||
            clock_mono_ms() >= f->takeover_ms)
            return e;
        err_set(em, "%s", "");
        (void)poll(NULL, 0, PAUSE_MS);
    }
    if (probe(f->current, SLOW_PROBE_MS) != MEMBER_READY)
        (void)draw_member(f);
    f->chosen = http_login(f->http)->member;
    return ERR_OK;
}

enum err failover_connect(const char *urls, enum failover_mode mode,
                          struct http **out, struct errmsg *em)
{
    struct failover *f;
    enum err e;

    if (!is_list(urls))
        return connect_single(urls, mode, out, em);
    f = calloc(1, sizeof *f);
    e = f != NULL ? read_list(f, urls, em) : ERR_NOMEM;
    if (e == ERR_OK)
        e = choose_first(f, em);
    if (e != ERR_OK) {
        failover_free(f);
        return e;
    }
    f->mode = mode;
    http_set_failover(f->http, f);
    *out = f->http;
    return ERR_OK;
}

void failover_free(struct failover *f)
{
    for (size_t i = 0; f != NULL && !f->is_shared && i < f->len; i++)
        http_free(f->members[i].probe);
    free(f);
}

/* ---- one attempt ---- */

enum attempt_result {
    ATTEMPT_FINAL,
    ATTEMPT_MISSING, /* the member may not have received a version or the token yet */
    ATTEMPT_STALE,   /* the leader has not confirmed the response */
    ATTEMPT_FULL,    /* the member lacks the space, and has changed nothing */
    ATTEMPT_REFUSED, /* the member has failed, and has changed nothing */
    ATTEMPT_LOST     /* the member has failed, possibly after the change */
};

/* These are the operations with the parameter IdempotencyKey in openapi.yaml. A PUT of an image has
 * it only for a channel; versions are added in FAILOVER_SEQUENCE. */
static bool takes_key(const char *target)
{
    static const char *const patterns[] = {"* /api/v1/configs/*",
                                           "POST /api/v1/configs/*/rollback",
                                           "PATCH /api/v1/configs/*/rollout",
                                           "PUT /api/v1/images/*/*",
                                           "POST /api/v1/images/*/*/rollback",
                                           "* /api/v1/images/*/*/rollout"};

    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], target, FNM_PATHNAME) == 0)
            return true;
    return false;
}

static enum attempt_result judge_attempt(enum err e, const struct http_reply *r)
{
    static const struct {
        const char *code;
        enum attempt_result result;
    } problems[] = {{"image_not_found", ATTEMPT_MISSING},
                    {"channel_unresolved", ATTEMPT_MISSING},
                    {"no_space", ATTEMPT_FULL},
                    {"kv_no_majority", ATTEMPT_REFUSED},
                    {"too_busy", ATTEMPT_LOST},
                    {"kv_unknown", ATTEMPT_LOST},
                    {"shutting_down", ATTEMPT_LOST},
                    {"timeout", ATTEMPT_LOST}};
    char code[PROBLEM_CODE_SIZE];

    if (r->is_broken)
        return r->was_sent ? ATTEMPT_LOST : ATTEMPT_REFUSED;
    if (e != ERR_OK || r->is_from_service)
        return ATTEMPT_FINAL;
    problem_read_code(r, code);
    for (size_t i = 0; i < sizeof problems / sizeof *problems; i++)
        if (r->status >= 400 && strcmp(code, problems[i].code) == 0)
            return problems[i].result;
    if (http_is_proxy_failure(r))
        return ATTEMPT_LOST;
    return r->status == 401    ? ATTEMPT_MISSING
           : *r->stale != '\0' ? ATTEMPT_STALE
                               : ATTEMPT_FINAL;
}

bool failover_should_abort(struct failover *f, uint64_t bytes)
{
    /* A second connection to a shared address says nothing about the first. */
    if (f->mode == FAILOVER_NEVER || f->is_shared)
        return false;
    if (bytes == f->bytes && clock_mono_ms() < f->active_ms + SILENCE_MS)
        return false;
    /* A member without a majority may still report that it has changed nothing. */
    if (bytes == f->bytes &&
        (f->is_repeatable ? probe(f->current, PROBE_MS) < MEMBER_READY
                          : probe(f->current, SLOW_PROBE_MS) < MEMBER_CUT_OFF))
        (void)find_successor(f);
    f->bytes = bytes;
    f->active_ms = clock_mono_ms();
    return f->successor != NULL;
}

static enum err attempt(struct failover *f, struct http_request rq,
                        struct http_reply *out, struct errmsg *em)
{
    bool has_key = f->mode == FAILOVER_REQUEST && !http_is_read(&rq) &&
                   f->current->is_idempotent && takes_key(f->target);
    enum err e;

    f->is_repeatable =
        f->mode == FAILOVER_REQUEST && (has_key || http_is_read(&rq));
    f->active_ms = clock_mono_ms();
    rq.idempotency_key = has_key ? f->key : NULL;
    e = http_attempt(f->http, &rq, out, em);
    f->current->is_full |= !f->is_shared && strcmp(out->stale, "no_space") == 0;
    if (!http_is_read(&rq) && judge_attempt(e, out) == ATTEMPT_LOST)
        doubt_add(http_doubt(f->http), &rq);
    return e;
}

/* A member that is cut off still responds to the polls of a wait. */
static bool fails_recheck(struct failover *f)
{
    return clock_mono_ms() >= f->current->probed_ms + RECHECK_MS &&
           probe(f->current,
                 f->mode == FAILOVER_REQUEST ? PROBE_MS : SLOW_PROBE_MS) !=
               MEMBER_READY;
}

/* ---- repeating a request ---- */

/* Returns false if enough members have been tried. */
static bool exclude_current(struct failover *f)
{
    if (f->excluded_len == DRAWS_MAX)
        return false;
    if (f->is_shared)
        f->excluded[f->excluded_len++] = http_login(f->http)->member;
    else
        f->current->is_excluded = true;
    return true;
}

/* Pause, and return true, if the request should be sent again. `successor` may then be set. */
static bool prepare_repetition(struct failover *f,
                               const struct http_request *rq,
                               enum attempt_result result, uint64_t failing_ms)
{
    const struct listed_member *next;

    if (result == ATTEMPT_FINAL || interrupt_seen() ||
        (rq->read != NULL && rq->read != http_read_slice &&
         rq->rewind == NULL) ||
        (result == ATTEMPT_LOST && !f->is_repeatable) ||
        (result == ATTEMPT_STALE && !(f->is_repeatable && http_is_read(rq))) ||
        failing_ms >= (result == ATTEMPT_STALE ? ELECTION_MS : GIVE_UP_MS))
        return false;
    if (result == ATTEMPT_MISSING && !exclude_current(f))
        return false;
    if (result == ATTEMPT_FULL && !find_space(f))
        return false;
    if (result != ATTEMPT_MISSING && failing_ms > 0)
        (void)poll(NULL, 0, PAUSE_MS);
    if (!find_successor(f) && result == ATTEMPT_MISSING)
        return false;
    next = f->successor != NULL ? f->successor : f->current;
    return !doubt_contains(http_doubt(f->http), rq) ||
           (next->is_idempotent && clock_mono_ms() < f->key_ms + KEY_LIFE_MS);
}

static void swap_replies(struct http_reply *a, struct http_reply *b)
{
    struct http_reply old = *a;

    *a = *b;
    *b = old;
}

static enum err send_to_any(struct failover *f, const struct http_request *rq,
                            struct http_reply *out, struct errmsg *em)
{
    struct slice body = rq->read == http_read_slice ? *(struct slice *)rq->arg
                                                    : (struct slice){0};
    reply_auto_t first_full = {0};
    uint64_t failed_ms = 0;

    /* A caller that sends a doubtful write in another form must not get a new key. */
    if (!http_is_read(rq) && !doubt_contains(http_doubt(f->http), rq)) {
        snprintf(f->key, sizeof f->key, "%016" PRIx64 "%016" PRIx64, rng_u64(),
                 rng_u64());
        f->key_ms = clock_mono_ms();
    }
    for (;;) {
        enum err e = f->successor != NULL ? use_successor(f, em) : ERR_OK;
        enum attempt_result result;
        bool is_repeated;

        if (e != ERR_OK)
            return e;
        e = attempt(f, *rq, out, em);
        /* During an election, the address may have moved without a successor. */
        if (f->is_shared)
            adopt_bound_member(f);
        /* The caller may have received a part of the body. */
        if (rq->write != NULL && out->status / 100 == 2)
            return e;
        if (failed_ms == 0)
            failed_ms = clock_mono_ms();
        result = judge_attempt(e, out);
        is_repeated =
            prepare_repetition(f, rq, result, clock_mono_ms() - failed_ms);
        /* If all members are full, the caller gets the response of the first. */
        if (result == ATTEMPT_FULL && is_repeated == (first_full.status == 0))
            swap_replies(out, &first_full);
        if (!is_repeated)
            return e;
        http_reply_clear(out);
        if (em != NULL)
            *em = (struct errmsg){0};
        if (rq->read == http_read_slice)
            *(struct slice *)rq->arg = body;
        else if (rq->read != NULL)
            rq->rewind(rq->arg);
    }
}

/* ---- sequences ---- */

/* The other members are not ready while they elect a leader. */
static void await_successor(struct failover *f)
{
    uint64_t end_ms = clock_mono_ms() + GIVE_UP_MS;

    /* If only the connection has failed, the member still has the upload. */
    if (f->is_shared && probe(f->current, SLOW_PROBE_MS) == MEMBER_READY)
        f->successor = f->current;
    while (!find_successor(f) && !interrupt_seen() &&
           clock_mono_ms() < end_ms &&
           probe(f->current, PROBE_MS) != MEMBER_READY)
        (void)poll(NULL, 0, PAUSE_MS);
    if (f->successor == NULL && f->current->state == MEMBER_READY)
        f->successor = f->current;
}

static bool must_restart(struct failover *f)
{
    return f->is_shared ? !is_bound_to(f, &f->chosen) : f->successor != NULL;
}

static enum err send_in_sequence(struct failover *f,
                                 const struct http_request *rq,
                                 struct http_reply *out, struct errmsg *em)
{
    if (!must_restart(f)) {
        enum err e;

        f->successor = NULL;
        e = attempt(f, *rq, out, em);
        if (judge_attempt(e, out) >= ATTEMPT_REFUSED)
            await_successor(f);
        if (!must_restart(f))
            return e;
    }
    if (f->is_shared)
        f->successor = f->current;
    err_set(em, "%s %s.", http_base(f->current->probe),
            f->is_shared ? "now leads to another member"
                         : reasons[f->current->state]);
    return ERR_IO;
}

enum err failover_send(struct failover *f, const struct http_request *rq,
                       struct http_reply *out, struct errmsg *em)
{
    enum err e;

    *out = (struct http_reply){0};
    if (rq->path == NULL)
        return ERR_NOMEM;
    snprintf(f->target, sizeof f->target, "%s %.*s", rq->method,
             (int)strcspn(rq->path, "?"), rq->path);
    if (f->mode == FAILOVER_NEVER)
        return attempt(f, *rq, out, em);
    e = f->is_shared && f->current->probed_ms == 0 ? choose_first_shared(f, em)
                                                   : ERR_OK;
    out->is_broken = e != ERR_OK;
    if (e != ERR_OK)
        return e;
    if (f->successor == NULL && http_is_read(rq) && fails_recheck(f))
        (void)find_successor(f);
    e = f->mode == FAILOVER_SEQUENCE ? send_in_sequence(f, rq, out, em)
                                     : send_to_any(f, rq, out, em);
    for (size_t i = 0; i < f->len; i++)
        f->members[i].is_excluded = false;
    f->excluded_len = 0;
    return e;
}

bool failover_is_enabled(const struct http *h)
{
    return http_failover(h) != NULL && http_failover(h)->mode != FAILOVER_NEVER;
}

bool failover_has_list(const struct http *h)
{
    return http_failover(h) != NULL && !http_failover(h)->is_shared;
}

void failover_set_mode(struct http *h, enum failover_mode mode)
{
    if (failover_is_enabled(h))
        http_failover(h)->mode = mode;
}

bool failover_restart(struct http *h)
{
    struct failover *f = http_failover(h);

    return f != NULL && f->successor != NULL && f->restarts++ < RESTARTS_MAX &&
           use_successor(f, NULL) == ERR_OK;
}

bool failover_move(struct http *h)
{
    struct failover *f = http_failover(h);

    if (f == NULL || http_is_forwarded(h) || !find_successor(f))
        return false;
    (void)probe(f->current, PROBE_MS); /* for the reason in the warning */
    return use_successor(f, NULL) == ERR_OK;
}

bool failover_leave_full(struct cli *c, struct errmsg *em)
{
    struct failover *f = http_failover(c->http);

    if (f == NULL || strcmp(c->problem, "no_space") != 0 ||
        http_is_forwarded(c->http) || interrupt_seen())
        return false;
    if (*f->full_error.text == '\0')
        f->full_error = *em;
    if (!find_space(f) || use_successor(f, NULL) != ERR_OK) {
        *em = f->full_error;
        return false;
    }
    *em = (struct errmsg){0};
    *c->problem = '\0';
    return true;
}

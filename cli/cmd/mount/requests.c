#include "cli/cmd/mount/requests.h"

#include <assert.h>
#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/client/fleet_view.h"

#define RUNNING_MAX 32 /* requests of one open file */
#define SPARE_MAX 32   /* connections that are kept for later requests */
#define BACKOFF_MIN_MS 20
#define BACKOFF_MAX_MS 500
#define PROBLEM_MAX (64u << 10) /* bytes of an error response */
/* Most programs do not expect EINTR from a file, so a signal ends only a request that waits. */
#define SIGNAL_GRACE_MS 500
#define SAME_REPORT_MS 60000
#define NEXT_REPORT_MS 1000

struct requests {
    struct http *node;
    CURLM *multi;
    struct list pending; /* struct fs_request, oldest first */
    struct http *spare[SPARE_MAX];
    size_t spare_len;
    bool
        has_changed; /* a request has ended since the last pass over `pending` */
    bool is_node_down;
    struct errmsg reported; /* the latest message */
    uint64_t reported_ms;
};

/* ---- messages ---- */

/* Many requests fail for the same reason, so messages are limited. */
static void report(struct fs_request *r, bool is_final, struct errmsg *em)
{
    struct requests *rs = r->owner;
    uint64_t now = clock_mono_ms(), pause_ms = is_final ? 0 : NEXT_REPORT_MS;

    if (r->subject[0] != '\0')
        err_wrap(em, "%s", r->subject);
    if (!is_final)
        err_wrap(em, "waiting");
    if (strcmp(em->text, rs->reported.text) == 0)
        pause_ms = SAME_REPORT_MS;
    if (rs->reported_ms != 0 && now - rs->reported_ms < pause_ms)
        return;
    rs->reported = *em;
    rs->reported_ms = now;
    cli_complain(ERR_IO, em);
}

static void note_node_state(struct requests *rs, enum err e)
{
    if (e == ERR_OK && rs->is_node_down) {
        fputs("firn: the node responds again\n", stderr);
        rs->reported_ms = 0;
    }
    if (e == ERR_OK || e == ERR_UNREACHABLE)
        rs->is_node_down = e != ERR_OK;
}

int request_reject(struct fs_request *r)
{
    struct errmsg em;

    err_set(&em, "the node sent an unexpected response");
    report(r, true, &em);
    return EIO;
}

json_t *request_parse(const struct fs_request *r)
{
    json_t *v = NULL;

    return api_parse(&r->reply, &v, NULL) == ERR_OK ? v : NULL;
}

/* ---- one attempt ---- */

/* A new connection looks up the login again, which may have changed with a restart. */
static void drop_spares(struct requests *rs)
{
    while (rs->spare_len > 0)
        http_free(rs->spare[--rs->spare_len]);
}

static enum err start_attempt(struct fs_request *r, struct errmsg *em)
{
    struct requests *rs = r->owner;
    struct http *h = rs->spare_len > 0 ? rs->spare[--rs->spare_len] : NULL;
    enum err e = h != NULL ? ERR_OK : http_new_worker(rs->node, &h, em);

    snprintf(r->range, sizeof r->range, "bytes=%" PRIu64 "-%" PRIu64, r->offset,
             r->offset + r->len - 1);
    r->rq =
        (struct http_request){.method = r->method != NULL ? r->method : "GET",
                              .path = path_text(&r->path),
                              .accept = r->len > 0 ? "*/*" : NULL,
                              .range = r->len > 0 ? r->range : NULL,
                              .stall_s = API_STALL_S};
    http_reply_clear(&r->reply);
    if (e == ERR_OK) {
        http_skip_fleet_view(h, true);
        e = http_begin(h, &r->rq, &r->reply, &r->curl);
    }
    if (e != ERR_OK) {
        http_free(h);
        return e;
    }
    if (r->len > 0)
        buf_init(&r->reply.body, r->len + PROBLEM_MAX);
    curl_easy_setopt(r->curl, CURLOPT_PRIVATE, r);
    if (buf_reserve(&r->reply.body, r->len) != ERR_OK ||
        curl_multi_add_handle(rs->multi, r->curl) != CURLM_OK) {
        (void)!http_end(h, CURLE_OUT_OF_MEMORY, NULL);
        http_free(h);
        return ERR_NOMEM;
    }
    r->http = h;
    if (r->running != NULL)
        ++*r->running;
    return ERR_OK;
}

static enum err end_attempt(struct fs_request *r, CURLcode result,
                            struct errmsg *em)
{
    struct requests *rs = r->owner;
    enum err e;

    curl_multi_remove_handle(rs->multi, r->curl);
    e = http_end(r->http, (int)result, em);
    if (rs->spare_len < SPARE_MAX)
        rs->spare[rs->spare_len++] = r->http;
    else
        http_free(r->http);
    r->http = NULL;
    if (r->running != NULL)
        --*r->running;
    rs->has_changed = true;
    return e;
}

/* ---- the result of an attempt ---- */

/* Returns an error number for request_done_fn, or EAGAIN if another attempt may succeed. */
static int classify_failure(enum err e)
{
    switch (e) {
    case ERR_UNREACHABLE:
    case ERR_RESET:
    case ERR_TIMEOUT:
    case ERR_IO:
        return EAGAIN;
    case ERR_NOMEM:
        return ENOMEM;
    default:
        return EIO;
    }
}

/* As classify_failure(). A node that has just started knows no peers yet, so `blob_not_found` is
 * temporary too. */
static int classify_status(const struct http_reply *reply)
{
    char code[PROBLEM_CODE_SIZE];
    long status = reply->status;

    if (status >= 200 && status <= 299)
        return 0;
    problem_read_code(reply, code);
    if (strcmp(code, "image_not_found") == 0)
        return ENOENT;
    if (status == 401 || status == 403)
        return EACCES;
    return status >= 500 || status == 408 || status == 409 || status == 429 ||
                   strcmp(code, "blob_not_found") == 0
               ? EAGAIN
               : EIO;
}

static void stop_request(struct fs_request *r)
{
    if (r->http != NULL)
        (void)!end_attempt(r, CURLE_ABORTED_BY_CALLBACK, NULL);
    list_remove(&r->node);
}

static void finish_request(struct fs_request *r, int errnum)
{
    stop_request(r);
    r->owner->has_changed = true;
    r->done(r, errnum);
}

static void retry_later(struct fs_request *r)
{
    r->due_ms = clock_mono_ms() + backoff_fail(&r->backoff, 0);
}

static void handle_result(struct fs_request *r, enum err e, struct errmsg *em)
{
    int errnum = e != ERR_OK ? classify_failure(e) : classify_status(&r->reply);

    note_node_state(r->owner, e);
    if (e == ERR_UNREACHABLE)
        drop_spares(r->owner);
    if (errnum == EACCES && !r->has_renewed_login) {
        r->has_renewed_login = true;
        drop_spares(r->owner);
        http_choose_again(r->owner->node);
        return;
    }
    /* A missing name is an ordinary result, except for a read. */
    if (errnum != 0 && (r->len > 0 || errnum != ENOENT)) {
        if (e == ERR_OK)
            (void)!api_problem(&r->reply, em);
        else if (em->text[0] == '\0')
            err_set(em, "%s", err_text(e));
        report(r, errnum != EAGAIN, em);
    }
    if (e == ERR_UNREACHABLE && r->is_optional)
        finish_request(r, EHOSTDOWN);
    else if (errnum == EAGAIN)
        retry_later(r);
    else
        finish_request(r, errnum);
}

static void collect_results(struct requests *rs)
{
    const CURLMsg *msg;
    int left;

    while ((msg = curl_multi_info_read(rs->multi, &left)) != NULL) {
        CURLcode result = msg->data.result;
        struct errmsg em = {0};
        struct fs_request *r;

        curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, &r);
        curl_multi_remove_handle(rs->multi, r->curl);
        if (!http_must_repeat(r->http, (int)result) ||
            curl_multi_add_handle(rs->multi, r->curl) != CURLM_OK)
            handle_result(r, end_attempt(r, result, &em), &em);
    }
}

/* ---- scheduling ---- */

static void expire_request(struct fs_request *r)
{
    struct errmsg em;

    if (!r->is_interrupted && r->req != NULL && r->due_ms != REQUEST_FOREVER) {
        err_set(&em, "the node did not deliver the data in time");
        report(r, true, &em);
    }
    finish_request(r, r->is_interrupted ? EINTR : EHOSTDOWN);
}

/* Returns the time at which a request next needs attention, other than for its connection. */
static uint64_t start_due(struct requests *rs, uint64_t now)
{
    uint64_t next = REQUEST_FOREVER;

    rs->has_changed = false;
    LIST_FOREACH (it, tmp, &rs->pending) {
        struct fs_request *r = LIST_ENTRY(it, struct fs_request, node);
        struct errmsg em;
        enum err e;

        if (now >= r->deadline_ms) {
            expire_request(r);
            continue;
        }
        if (r->deadline_ms < next)
            next = r->deadline_ms;
        if (r->http != NULL ||
            (r->running != NULL && *r->running >= RUNNING_MAX))
            continue;
        if (now < r->due_ms) {
            next = r->due_ms < next ? r->due_ms : next;
            continue;
        }
        em.text[0] = '\0';
        e = start_attempt(r, &em);
        if (e != ERR_OK) {
            rs->has_changed = true;
            handle_result(r, e, &em);
        }
    }
    return next;
}

bool requests_run(struct requests *rs, const int fds[static 2])
{
    struct curl_waitfd waits[2] = {{.fd = fds[0], .events = CURL_WAIT_POLLIN},
                                   {.fd = fds[1], .events = CURL_WAIT_POLLIN}};
    uint64_t now = clock_mono_ms(), wait_ms = start_due(rs, now) - now;
    int running;

    curl_multi_perform(rs->multi, &running);
    collect_results(rs);
    if (rs->has_changed)
        wait_ms = 0;
    curl_multi_poll(rs->multi, waits, 2,
                    wait_ms < INT_MAX ? (int)wait_ms : INT_MAX, NULL);
    return waits[0].revents != 0;
}

bool requests_has_pending(const struct requests *rs)
{
    return !list_is_empty(&rs->pending);
}

void requests_suspend(struct requests *rs)
{
    LIST_FOREACH (it, tmp, &rs->pending) {
        struct fs_request *r = LIST_ENTRY(it, struct fs_request, node);

        if (r->http != NULL)
            (void)!end_attempt(r, CURLE_ABORTED_BY_CALLBACK, NULL);
    }
}

void requests_abort(struct requests *rs)
{
    LIST_FOREACH (it, tmp, &rs->pending) {
        struct fs_request *r = LIST_ENTRY(it, struct fs_request, node);

        if (r->req != NULL)
            finish_request(r, ENOTCONN);
    }
}

enum err requests_new(struct http *node, struct requests **out)
{
    struct requests *rs = calloc(1, sizeof *rs);

    if (rs == NULL || (rs->multi = curl_multi_init()) == NULL) {
        free(rs);
        return ERR_NOMEM;
    }
    rs->node = node;
    list_init(&rs->pending);
    curl_multi_setopt(rs->multi, CURLMOPT_MAXCONNECTS, (long)SPARE_MAX);
    *out = rs;
    return ERR_OK;
}

void requests_free(struct requests *rs)
{
    if (rs == NULL)
        return;
    assert(!requests_has_pending(rs));
    drop_spares(rs);
    curl_multi_cleanup(rs->multi);
    free(rs);
}

/* ---- a request ---- */

static void on_interrupt(fuse_req_t req, void *arg)
{
    struct fs_request *r = arg;
    uint64_t end_ms = clock_mono_ms() + SIGNAL_GRACE_MS;

    r->is_interrupted = true;
    if (end_ms < r->deadline_ms)
        r->deadline_ms = end_ms;
}

void request_init(struct fs_request *r, struct requests *rs, fuse_req_t req,
                  uint64_t timeout_ms, request_done_fn *done)
{
    *r = (struct fs_request){.req = req, .owner = rs, .done = done};
    r->deadline_ms = timeout_ms == REQUEST_FOREVER
                         ? REQUEST_FOREVER
                         : clock_mono_ms() + timeout_ms;
    if (req != NULL)
        fuse_req_interrupt_func(req, on_interrupt, r);
}

void request_send(struct fs_request *r, uint64_t delay_ms)
{
    assert(!list_is_linked(&r->node));
    r->due_ms = clock_mono_ms() + delay_ms;
    backoff_init(&r->backoff, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
    r->has_renewed_login = false;
    list_push_back(&r->owner->pending, &r->node);
}

void request_sleep(struct fs_request *r)
{
    request_send(r, 0);
    r->due_ms = REQUEST_FOREVER;
}

void request_wake(struct fs_request *r)
{
    r->deadline_ms = 0;
    r->owner->has_changed = true;
}

void request_clear(struct fs_request *r)
{
    stop_request(r);
    path_clear(&r->path);
    http_reply_clear(&r->reply);
}

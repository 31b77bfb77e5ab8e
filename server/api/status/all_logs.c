#include "server/api/status/all_logs.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/text.h"
#include "server/api/auth/login.h"
#include "server/api/cluster/nodes.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/log_merge.h"
#include "server/api/status/shipping.h"
#include "server/findings/member_status.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* Together, all calls use at most half of FORWARD_MAX. */
#define CALLS_MAX 4
#define FORWARDS_MAX 32 /* of one call */
#define SEARCHES_MAX 4  /* of one call */
#define QUERY_MS 5000   /* for one response of a member */
#define CALL_MS 15000
/* A forwarded request can resume a connection only if the connection waits for nothing else, so the
 * call polls its requests. */
#define POLL_MS 5
#define TAIL_MAX 1000

struct log_member {
    struct member_report report;
    struct log_source *source;
    enum {
        STEP_QUERY,  /* needs a forwarded request, or has one */
        STEP_SEARCH, /* needs a search for its shipped lines, or has one */
        STEP_DONE
    } step;
    struct log_query query;
    struct forward *forward;
    struct buf body;
    uint64_t deadline_ms; /* of `forward` */
    struct http_job *search;
    json_t *shipped; /* an item of `shipped_nodes` */
    /* Why lines are missing, unless `detail` is empty. */
    enum problem problem;
    char detail[256];
};

/* The state of a call. */
struct all_logs {
    struct call *call;
    struct daemon *daemon;
    struct log_filter filter;
    bool has_login, has_cursor;
    uint64_t deadline_ms;
    struct log_merge merge;
    struct log_member *members; /* as many as merge.sources */
    size_t forwards, searches;  /* in progress */
    enum err error;             /* ends the call */
};

static void end_requests(struct all_logs *a, struct log_member *m)
{
    if (m->forward != NULL) {
        forward_leave(m->forward);
        a->forwards--;
    }
    a->searches -= m->search != NULL;
    job_unref(m->search);
    m->forward = NULL;
    m->search = NULL;
    buf_clear(&m->body);
}

static void free_all_logs(void *arg)
{
    struct all_logs *a = arg;

    for (size_t i = 0; i < a->merge.sources_len; i++) {
        end_requests(a, &a->members[i]);
        json_decref(a->members[i].shipped);
    }
    atomic_fetch_sub(&a->daemon->log_merges, 1);
    log_merge_clear(&a->merge);
    free(a->merge.sources);
    free(a->members);
    free(a);
}

static void fail_member(struct log_member *m, enum problem p,
                        const char *detail)
{
    m->step = STEP_DONE;
    m->problem = p;
    utf8_copy_text(m->detail, sizeof m->detail, detail, strlen(detail));
}

/* Takes over `response`. Returns false if the member has failed. */
static bool add_response(struct all_logs *a, struct log_member *m,
                         json_t *response)
{
    enum err e = log_merge_add(&a->merge, m->source, &m->query, response);

    json_decref(response);
    if (e == ERR_PROTO)
        fail_member(m, PROBLEM_NODE_UNREACHABLE,
                    "the log lines of the node are malformed");
    else if (e != ERR_OK)
        a->error = e;
    return e == ERR_OK;
}

/* ---- lines that are on this node ----------------------------------------*/

/* Merge `shipped`, or this node's own log if it is NULL. */
static void read_lines(struct all_logs *a, struct log_member *m,
                       const struct shipped_lines *shipped)
{
    m->step = STEP_DONE;
    while (log_merge_query(&a->merge, m->source, &m->query)) {
        struct log_page p = {.filter = a->filter, .limit = m->query.limit};

        if (!log_page_fill(&p, a->daemon->log, shipped, m->query.range)) {
            json_decref(p.items);
            fail_member(m, PROBLEM_STORAGE_FAILED, LOG_PAGE_UNREADABLE);
            return;
        }
        if (!add_response(a, m,
                          json_pack("{s:o, s:o, s:b}", "items", p.items, "next",
                                    json_u64(p.next), "lost", (int)p.is_lost)))
            return;
    }
}

/* The member has already failed, and stays missing unless the search finds lines. */
static void poll_search(struct all_logs *a, struct log_member *m)
{
    const struct shipped_lines *lines;
    json_t *about;
    enum err e = search_get_lines(m->search, &lines, &about);

    if (e == ERR_AGAIN)
        return;
    m->step = STEP_DONE;
    if (e == ERR_OK) {
        *m->detail = '\0';
        m->shipped = json_incref(about);
        read_lines(a, m, lines);
    } else if (e == ERR_LIMIT) {
        fail_member(m, PROBLEM_TOO_BUSY,
                    "the node cannot be reached, and too many searches for "
                    "shipped lines are in progress");
    } else if (e != ERR_NOT_FOUND) {
        a->error = e;
    }
    end_requests(a, m);
}

static void start_search(struct all_logs *a, struct log_member *m)
{
    m->search = search_shipped(a->daemon, &m->report.host.id);
    if (m->search != NULL)
        a->searches++;
    else
        a->error = ERR_NOMEM;
}

/* ---- lines of an online member ------------------------------------------*/

static enum err write_target(const struct all_logs *a,
                             const struct log_query *q, struct buf *out)
{
    static const char *const filters[] = {"level", "subject", "text"};
    enum err e = buf_printf(out, "/api/v1/logs?limit=%zu", q->limit);

    if (e == ERR_OK && q->range.id != LINES_NEWEST_FIRST.id)
        e = buf_printf(out, "&%s=%" PRIu64,
                       q->range.is_forward ? "since" : "before", q->range.id);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        const char *value = uri_param(&a->call->uri, filters[i]);

        if (e == ERR_OK && value != NULL)
            e = buf_printf(out, "&%s=", filters[i]);
        if (e == ERR_OK && value != NULL)
            e = buf_add_query_value(out, value);
    }
    return e;
}

static void start_query(struct all_logs *a, struct log_member *m)
{
    struct forward_request r = {.method = slice_of_string("GET")};
    char id[NODE_ID_HEX_SIZE];
    struct buf target;

    if (!log_merge_query(&a->merge, m->source, &m->query)) {
        m->step = STEP_DONE;
        return;
    }
    node_id_hex(&m->report.host.id, id);
    buf_init(&target, URI_MAX);
    a->error = write_target(a, &m->query, &target);
    r.target = (struct slice){target.ptr, target.len};
    if (a->error == ERR_OK)
        a->error = forward_as_caller(a->call, &(struct forward_to){.node = id},
                                     r, UINT_MAX, &m->forward);
    buf_clear(&target);
    if (a->error != ERR_OK)
        return;
    a->forwards++;
    m->deadline_ms = clock_mono_ms() + QUERY_MS;
    buf_init(&m->body, LOG_MERGE_RESPONSE_MAX);
    forward_put_end(m->forward);
}

/* Shipped lines move the cursor past the lines that were not shipped. A member that still counts
 * as online is therefore replaced by its shipped lines only on the first page. */
static void fail_query(struct all_logs *a, struct log_member *m, enum problem p,
                       const char *detail)
{
    fail_member(m, p, detail);
    if (!a->has_cursor && p == PROBLEM_NODE_UNREACHABLE)
        m->step = STEP_SEARCH;
}

static void read_reply(struct all_logs *a, struct log_member *m)
{
    unsigned status = forward_answer(m->forward)->status;
    json_t *doc = json_loadb((char *)m->body.ptr, m->body.len, 0, NULL);
    const char *detail = json_string_value(json_object_get(doc, "detail"));

    if (status == 200)
        (void)add_response(a, m, json_incref(doc));
    else
        fail_member(m, PROBLEM_NODE_REFUSED,
                    detail != NULL && *detail != '\0'
                        ? detail
                        : "the node refuses the request");
    json_decref(doc);
}

static void poll_query(struct all_logs *a, struct log_member *m)
{
    struct errmsg em;
    /* The end is read first, so that no bytes that precede it are missed. */
    enum forward_end end = forward_ended(m->forward, &em);
    size_t held = forward_held(m->forward);
    enum err e = buf_reserve(&m->body, held);

    if (e == ERR_OK && held > 0)
        m->body.len +=
            forward_take(m->forward, m->body.ptr + m->body.len, held);
    if (e != ERR_OK)
        fail_member(m, PROBLEM_NODE_UNREACHABLE,
                    "the response of the node is too large");
    else if (end == FORWARD_DONE)
        read_reply(a, m);
    else if (end != FORWARD_RUNNING)
        fail_query(a, m, forward_problem(end), em.text);
    else if (clock_mono_ms() >= m->deadline_ms)
        fail_query(a, m, PROBLEM_NODE_UNREACHABLE,
                   "the node did not respond in time");
    else
        return;
    end_requests(a, m);
}

/* ---- the call -----------------------------------------------------------*/

static void advance_member(struct all_logs *a, struct log_member *m)
{
    if (m->forward != NULL)
        poll_query(a, m);
    else if (m->search != NULL)
        poll_search(a, m);
    if (a->error != ERR_OK || m->forward != NULL || m->search != NULL)
        return;
    if (m->step == STEP_QUERY && a->forwards < FORWARDS_MAX)
        start_query(a, m);
    else if (m->step == STEP_SEARCH && a->searches < SEARCHES_MAX)
        start_search(a, m);
}

static json_t *json_missing(const struct log_member *m)
{
    return json_pack("{s:o, s:s, s:s, s:s}", "id",
                     json_node_id(&m->report.host.id), "name",
                     m->report.host.name, "code", problem_code(m->problem),
                     "detail", m->detail);
}

static void reply_merged(struct all_logs *a)
{
    json_t *missing = json_array(), *shipped = json_array(), *doc;
    bool has_newer;

    for (size_t i = 0; i < a->merge.sources_len; i++) {
        struct log_member *m = &a->members[i];

        end_requests(a, m);
        if (m->step != STEP_DONE)
            fail_member(m, PROBLEM_NODE_UNREACHABLE,
                        "the lines of the node were not read in time");
        if (*m->detail != '\0')
            missing = json_push(missing, json_missing(m));
        else if (m->shipped != NULL)
            shipped = json_push(shipped, json_incref(m->shipped));
    }
    doc = json_merge(log_merge_finish(&a->merge, clock_wall_ms(), &has_newer),
                     json_pack("{s:o, s:o, s:o}", "missing_nodes", missing,
                               "shipped_nodes", shipped, "subjects",
                               json_log_subjects()));
    reply_json(a->call, 200, json_incref(doc));
    if (has_newer && a->call->status == 200)
        reply_next_link(a->call,
                        json_string_value(json_object_get(doc, "next_cursor")));
    json_decref(doc);
}

struct pause_job {
    struct http_job job;
    struct long_poll poll;
};

static void pause_run(void *arg)
{
    struct pause_job *j = arg;

    j->poll.wait_ms = POLL_MS;
    (void)long_poll_start(&j->poll, &j->job);
}

static void advance_call(struct call *c)
{
    struct all_logs *a = c->state;
    struct pause_job *j;
    bool is_done = true;

    for (size_t i = 0; i < a->merge.sources_len && a->error == ERR_OK; i++) {
        advance_member(a, &a->members[i]);
        is_done &= a->members[i].step == STEP_DONE;
    }
    if (a->error != ERR_OK) {
        reply_err(c, a->error, SUBJECT_NODE, NULL);
    } else if (is_done || clock_mono_ms() >= a->deadline_ms ||
               client_has_left(call_socket(c))) {
        reply_merged(a);
        /* A client that reads slowly must not count against CALLS_MAX. */
        free_all_logs(a);
        c->state = NULL;
        c->state_free = NULL;
    } else if ((j = call_job(c, sizeof *j, pause_run, NULL)) != NULL) {
        j->job.timeout_ms = 0;
        call_run(c, SUBJECT_NODE, advance_call);
    }
}

/* ---- the start ----------------------------------------------------------*/

struct log_members_job {
    struct http_job job;
    /* ---- */
    struct member_report *reports; /* this node is the first */
    size_t len;
};

static void members_run(void *arg)
{
    struct log_members_job *j = arg;

    job_finish(&j->job,
               member_describe_all(j->job.daemon, &j->reports, &j->len));
}

static void members_release(void *arg)
{
    free(((struct log_members_job *)arg)->reports);
}

static int compare_reports(const void *a, const void *b)
{
    const struct member_report *x = a, *y = b;

    return node_id_compare(&x->host.id, &y->host.id);
}

static void start_member(struct all_logs *a, struct log_member *m,
                         bool is_on_consumer)
{
    if (m->report.host.is_self) {
        read_lines(a, m, NULL);
    } else if (!a->has_login) {
        fail_member(m, PROBLEM_LOGIN_ENDS_HERE,
                    "reading another node requires a login at this node");
    } else if (is_on_consumer) {
        fail_member(m, PROBLEM_NODE_REFUSED,
                    "a consumer cannot read the logs of other nodes");
    } else if (m->report.state == MEMBER_OFFLINE) {
        fail_member(m, PROBLEM_NODE_UNREACHABLE,
                    "the node is offline, and no shipped lines of it were "
                    "found");
        m->step = STEP_SEARCH;
    }
}

static void start_members(struct call *c)
{
    struct log_members_job *j = c->job;
    struct all_logs *a = c->state;
    bool is_on_consumer = j->reports[0].host.role == HOST_CONSUMER;

    a->members = calloc(j->len, sizeof *a->members);
    a->merge.sources = calloc(j->len, sizeof *a->merge.sources);
    if (a->members == NULL || a->merge.sources == NULL) {
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
        return;
    }
    a->merge.sources_len = j->len;
    qsort(j->reports, j->len, sizeof *j->reports, compare_reports);
    for (size_t i = 0; i < a->merge.sources_len; i++) {
        struct log_member *m = &a->members[i];

        m->report = j->reports[i];
        m->source = &a->merge.sources[i];
        m->source->id = m->report.host.id;
        m->source->name = m->report.host.name;
    }
    a->error = log_merge_init(&a->merge);
    for (size_t i = 0; i < a->merge.sources_len && a->error == ERR_OK; i++)
        start_member(a, &a->members[i], is_on_consumer);
    advance_call(c);
}

/* Returns false after replying. */
static bool read_start(struct call *c, struct line_range range,
                       struct all_logs *a)
{
    const char *cursor = uri_param(&c->uri, "cursor");
    bool is_at_end = range.id == LINES_NEWEST_FIRST.id;
    struct log_merge *m = &a->merge;
    uint64_t tail = 0;

    if (!read_line_number(c, "tail", &tail))
        return false;
    if (uri_param(&c->uri, "tail") != NULL &&
        (tail == 0 || tail > TAIL_MAX || !is_at_end))
        return refuse_param(
            c, "tail",
            "the value must be from 1 to %d, and cannot be combined "
            "with since or before",
            TAIL_MAX);
    a->has_cursor = cursor != NULL;
    if (cursor == NULL) {
        m->is_at_end = is_at_end;
        m->tail = tail;
        m->start.is_forward = range.is_forward;
        m->start.base =
            min_u64(range.is_forward ? range.id : max_u64(range.id, 1) - 1,
                    LOG_NUMBER_MAX);
    } else if (!log_cursor_parse(cursor, &m->start)) {
        return refuse_param(c, "cursor",
                            "the cursor must be the `next_cursor` or "
                            "`previous_cursor` value from a previous response");
    }
    return true;
}

/* Local access without a login, and a request that a member has forwarded, extend only to this
 * node. Returns false after replying. */
static bool find_reader(struct call *c, struct all_logs *a)
{
    const struct caller local = c->caller;

    a->has_login = call_find_forwarder(c);
    if (!a->has_login)
        c->caller = local;
    a->filter.reader = c->caller;
    return call_check_route(c);
}

void list_all_logs(struct call *c, const struct log_page *page,
                   struct line_range range)
{
    struct all_logs *a = call_state(c, sizeof *a, free_all_logs);

    if (a == NULL)
        return;
    a->call = c;
    a->daemon = c->daemon;
    a->filter = page->filter;
    a->merge.limit = page->limit;
    a->deadline_ms = clock_mono_ms() + CALL_MS;
    if (atomic_fetch_add(&c->daemon->log_merges, 1) >= CALLS_MAX)
        reply_problem(c, PROBLEM_TOO_BUSY,
                      "this node already merges the logs of all nodes for %d "
                      "requests",
                      CALLS_MAX);
    else if (read_start(c, range, a) && find_reader(c, a) &&
             call_job(c, sizeof(struct log_members_job), members_run,
                      members_release) != NULL)
        call_run(c, SUBJECT_NODE, start_members);
}

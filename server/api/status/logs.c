/* GET /logs: the lines of the node's log, or the shipped lines of another node. The http thread
 * reads the node's own lines itself, so they remain available while the loop is stalled. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/api/status/shipping.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/logs/own_log.h"

#define TEXT_MAX 200 /* bytes of the string to search for */

struct log_filter {
    enum log_level level;    /* the minimum */
    int subject;             /* enum log_subject; -1: any */
    char text[TEXT_MAX + 1]; /* a substring of the line, in any case */
    struct caller reader;
};

/* Ends at the first line after `since` that passes the filter. */
struct log_wait {
    struct http_job job;
    struct log_filter filter;
    uint64_t since;
    struct long_poll poll;
};

static bool may_read_all(const struct caller *who)
{
    return caller_may_read(who, ACL_BLOB) &&
           caller_may_read(who, ACL_DOCUMENT) &&
           caller_may_read(who, ACL_IMAGE);
}

/* Log lines can name blobs, documents and images; the lines of a request quote its
 * path. A subject of a later version may name anything. */
static bool may_read(const struct caller *who, const struct log_entry *e)
{
    char id[CALL_ID_SIZE];

    switch (e->subject) {
    case LOG_STORE:
    case LOG_BLOBS:
        return caller_may_read(who, ACL_BLOB);
    case LOG_DOCS:
        return caller_may_read(who, ACL_DOCUMENT);
    case LOG_IMAGES:
        return caller_may_read(who, ACL_IMAGE);
    case LOG_HTTP:
        return sscanf(e->text, CALL_LOG_SCAN, id) != 1 || may_read_all(who);
    case LOG_SUBJECT_COUNT:
        return may_read_all(who);
    default:
        return true;
    }
}

static bool passes(const struct log_filter *f, const struct log_entry *e)
{
    return e->level >= f->level &&
           (f->subject < 0 || e->subject == (enum log_subject)f->subject) &&
           strcasestr(e->text, f->text) != NULL && may_read(&f->reader, e);
}

/* ---- on the loop: waiting -----------------------------------------------*/

static bool has_new_line(struct long_poll *p)
{
    struct log_wait *w = LIST_ENTRY(p, struct log_wait, poll);
    struct log_entry e;

    while (log_ring_after(w->since, &e)) {
        if (passes(&w->filter, &e))
            return true;
        w->since = e.number;
    }
    return false;
}

static void wait_run(void *arg)
{
    struct log_wait *w = arg;

    w->poll.is_ready = has_new_line;
    (void)long_poll_start(&w->poll, &w->job);
}

/* ---- http ---------------------------------------------------------------*/

/* Bytes that are not valid UTF-8 become question marks. */
static json_t *json_log_text(char *text)
{
    size_t left = strlen(text), len;

    for (char *s = text; left > 0; s += len, left -= len) {
        len = utf8_len(s, left);
        if (len == 0) {
            *s = '?';
            len = 1;
        }
    }
    return json_string(text);
}

/* The id of the request that logged the line, or null. */
static json_t *json_request_id(const struct log_entry *e)
{
    char id[CALL_ID_SIZE];

    if (sscanf(e->text, CALL_LOG_SCAN, id) != 1)
        return json_null();
    return json_string(id);
}

static json_t *json_log_entry(struct log_entry *e)
{
    json_t *request_id = json_request_id(e);
    bool is_known = e->subject < LOG_SUBJECT_COUNT;

    return json_pack("{s:o, s:o, s:s, s:s, s:o, s:o}", "seq",
                     json_u64(e->number), "time", json_time(e->wall_ms),
                     "level", log_level_name(e->level), "subject",
                     log_subject_name(is_known ? e->subject : LOG_BASE), "text",
                     json_log_text(e->text), "request_id", request_id);
}

/* The first `limit` lines after a number, or the latest `limit` lines. */
struct log_page {
    struct log_filter filter;
    size_t limit;
    bool is_forward;
    json_t *items;
    uint64_t next; /* the cursor for the next request */
    bool has_more;
};

static bool add_entry(struct log_entry *e, void *arg)
{
    struct log_page *p = arg;
    bool is_match = passes(&p->filter, e);
    size_t len = json_array_size(p->items);

    if (is_match && len == p->limit) {
        p->has_more = true;
        return false;
    }
    if (e->number > p->next && (len < p->limit || !p->is_forward))
        p->next = e->number;
    if (is_match && json_array_insert_new(p->items, p->is_forward ? len : 0,
                                          json_log_entry(e)) != 0) {
        json_decref(p->items);
        p->items = NULL;
    }
    return p->items != NULL &&
           (p->is_forward || json_array_size(p->items) < p->limit);
}

static bool add_shipped_line(uint64_t id, struct slice line, void *arg)
{
    struct log_entry e;

    return !log_entry_decode(line, LOG_DEBUG, &e) || add_entry(&e, arg);
}

/* Returns false if the page would skip lines that could not be read. The newest lines are useful
 * even then, because they may explain the failure of the disk. */
static bool fill_page(struct call *c, struct log_page *p, uint64_t since)
{
    struct line_range range =
        since > 0 ? (struct line_range){true, since} : LINES_NEWEST_FIRST;

    p->is_forward = range.is_forward;
    p->next = since;
    p->items = json_array();
    if (call_shipped(c) != NULL) {
        shipped_walk(call_shipped(c), range, add_shipped_line, p);
        return true;
    }
    return own_log_walk(c->daemon->log, range, p->filter.level, add_entry, p) ==
               ERR_OK ||
           !range.is_forward;
}

static bool read_filter(struct call *c, struct log_filter *out)
{
    const char *levels[LOG_OFF], *subject = uri_param(&c->uri, "subject");
    const char *text = uri_param(&c->uri, "text");
    int level;

    for (int i = 0; i < LOG_OFF; i++)
        levels[i] = log_level_name((enum log_level)i);
    if (!read_enum(c, "level", levels, LOG_OFF, &level))
        return false;
    *out = (struct log_filter){
        .level = (enum log_level)level, .subject = -1, .reader = c->caller};
    if (text != NULL &&
        snprintf(out->text, sizeof out->text, "%s", text) > TEXT_MAX) {
        reply_invalid(c, "?text", "the text must not exceed %d bytes",
                      TEXT_MAX);
        return false;
    }
    for (int i = 0; i < LOG_SUBJECT_COUNT && subject != NULL; i++)
        if (strcmp(subject, log_subject_name((enum log_subject)i)) == 0)
            out->subject = i;
    if (subject == NULL || out->subject >= 0)
        return true;
    reply_invalid(c, "?subject", "unknown log subject '%.40s'", subject);
    return false;
}

static json_t *json_subjects(void)
{
    json_t *out = json_array();

    for (int i = 0; i < LOG_SUBJECT_COUNT; i++)
        out =
            json_push(out, json_string(log_subject_name((enum log_subject)i)));
    return out;
}

static void reply_lines(struct call *c, const struct log_page *p,
                        uint64_t since)
{
    bool is_lost = since > 0 && call_shipped(c) == NULL &&
                   own_log_has_gap(c->daemon->log, since);
    json_t *doc = json_pack("{s:o, s:b, s:o}", "items", p->items, "lost",
                            (int)is_lost, "subjects", json_subjects());

    reply_feed(c, json_put_shipped(doc, c), p->next, p->has_more);
}

static void wait_for_line(struct call *c, const struct log_filter *f,
                          uint64_t since)
{
    struct log_wait *w = call_job(c, sizeof *w, wait_run, NULL);

    if (w == NULL || !long_poll_prepare(&w->poll, c))
        return;
    w->filter = *f;
    w->since = since;
    call_run(c, SUBJECT_NODE, handle_logs);
}

/* Runs again after its job. */
void handle_logs(struct call *c)
{
    bool has_node = uri_param(&c->uri, "node") != NULL;
    uint64_t since, wait_ms = 0;
    struct moment after = {0};
    struct log_page page = {0};

    if (!read_filter(c, &page.filter) || !read_limit(c, &page.limit) ||
        !read_moment(c, "since", &after) || !long_poll_read_wait(c, &wait_ms))
        return;
    /* The number of a line is also its time in milliseconds. */
    since = moment_ms(after);
    if (!read_line_number(c, "cursor", &since))
        return;
    if (has_node && wait_ms > 0) {
        reply_invalid(c, "?wait", "a request for shipped lines cannot wait");
        return;
    }
    if (has_node && call_shipped(c) == NULL) {
        call_collect(c, LOG_KIND_LOG, handle_logs);
        return;
    }
    if (!fill_page(c, &page, since)) {
        json_decref(page.items);
        reply_problem(
            c, PROBLEM_STORAGE_FAILED,
            "the log file cannot be read; only the newest lines are available");
        return;
    }
    /* A request that already has a job has finished waiting. */
    if (wait_ms == 0 || c->job != NULL || json_array_size(page.items) > 0) {
        reply_lines(c, &page, since);
        return;
    }
    json_decref(page.items);
    wait_for_line(c, &page.filter, page.next);
}

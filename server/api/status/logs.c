/* GET /logs: the latest lines of the node's log. The http thread reads them itself, so
 * they remain available while the loop is stalled. Only a request that waits for a
 * line runs a job. */
#include "base/log_ring.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"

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

/* Log lines can name blobs, documents and images; the lines of a request quote its
 * path. */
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
        return sscanf(e->text, CALL_LOG_SCAN, id) != 1 ||
               (caller_may_read(who, ACL_BLOB) &&
                caller_may_read(who, ACL_DOCUMENT) &&
                caller_may_read(who, ACL_IMAGE));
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

/* Find the next line after `*since` that passes the filter. `*since` becomes the
 * number of that line, or of the newest line if none passes. */
static bool next_line(const struct log_filter *f, uint64_t *since,
                      struct log_entry *out)
{
    while (log_ring_after(*since, out)) {
        *since = out->number;
        if (passes(f, out))
            return true;
    }
    return false;
}

/* ---- on the loop: waiting -----------------------------------------------*/

static bool has_new_line(struct long_poll *p)
{
    struct log_wait *w = LIST_ENTRY(p, struct log_wait, poll);
    struct log_entry e;

    return next_line(&w->filter, &w->since, &e);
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

    return json_pack("{s:o, s:o, s:s, s:s, s:o, s:o}", "seq",
                     json_u64(e->number), "time", json_time(e->wall_ms),
                     "level", log_level_name(e->level), "subject",
                     log_subject_name(e->subject), "text",
                     json_log_text(e->text), "request_id", request_id);
}

/* At most `limit` lines after `*since`. `*since` becomes the cursor for the next
 * request. */
static json_t *lines_after(const struct log_filter *f, size_t limit,
                           uint64_t *since)
{
    json_t *items = json_array();
    struct log_entry e;

    while (limit-- > 0 && next_line(f, since, &e))
        items = json_push(items, json_log_entry(&e));
    return items;
}

/* The latest `limit` lines, and the number of the newest line. */
static json_t *last_lines(const struct log_filter *f, size_t limit,
                          uint64_t *newest)
{
    json_t *items = json_array();
    struct log_entry e = {.number = UINT64_MAX};

    *newest = 0;
    while (limit > 0 && items != NULL && log_ring_before(e.number, &e)) {
        if (*newest == 0)
            *newest = e.number;
        if (!passes(f, &e))
            continue;
        limit--;
        if (json_array_insert_new(items, 0, json_log_entry(&e)) != 0) {
            json_decref(items);
            items = NULL;
        }
    }
    return items;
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

static void reply_lines(struct call *c, const struct log_filter *f,
                        size_t limit, uint64_t since)
{
    bool is_lost = since > 0 && since < log_ring_lost();
    json_t *items = since > 0 ? lines_after(f, limit, &since)
                              : last_lines(f, limit, &since);
    uint64_t ahead = since;
    struct log_entry e;

    reply_feed(c,
               json_pack("{s:o, s:b, s:o}", "items", items, "lost",
                         (int)is_lost, "subjects", json_subjects()),
               since, next_line(f, &ahead, &e));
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

void handle_logs(struct call *c)
{
    uint64_t since, at, wait_ms = 0;
    struct moment after = {0};
    struct log_filter filter;
    struct log_entry e;
    size_t limit;

    if (!read_filter(c, &filter) || !read_limit(c, &limit) ||
        !read_moment(c, "since", &after) || !long_poll_read_wait(c, &wait_ms))
        return;
    /* The number of a line is also its time in milliseconds. */
    since = moment_ms(after);
    if (!read_line_number(c, "cursor", &since))
        return;
    at = since;
    /* A request that already has a job has finished waiting. */
    if (wait_ms == 0 || c->job != NULL || next_line(&filter, &at, &e))
        reply_lines(c, &filter, limit, since);
    else
        wait_for_line(c, &filter, at);
}

/* Writing many entries in one request, one entry per line.
 *
 *     http: take: lines of a chunk -> batch -> post ----> loop: doc_write
 *           reads the next chunk                               |
 *           too much in flight: suspends <----- on_written ----+
 *     http: end: waits for all batches, replies
 *
 * json_lines_convert() first turns the other forms of the body into lines.
 *
 * Each line is written as soon as it arrives, and the next batch is read while the
 * previous one is signed and stored. The memory in flight is bounded for a body of any
 * length. Batches take effect in order, and a line that fails does not stop the
 * others. */
#include "server/api/docs/entry_lines.h"
#include "server/api/auth/login.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/escape.h"
#include "base/text.h"
#include "formats/entry_fields.h"
#include "formats/json_text.h"
#include "server/api/blobs/blobs.h"
#include "server/api/docs/documents.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/http/server.h"

/* The longest key and value, with every byte escaped. */
#define LINE_MAX_BYTES (6 * (STORE_INLINE_MAX + DOC_WRITE_KEY_MAX) + 256)
/* Sizes a batch. With shorter lines, a batch reaches its maximum count earlier. */
#define LINE_USUAL_BYTES 64
#define CONVERT_BYTES 32768

/* The limit for batches in flight: enough to sign the next ones during a commit. */
#define BUSY_BYTES (8u << 20)

struct lines;

/* Lines that are written together. */
struct line_batch {
    struct lines *lines; /* a reference, taken when posted */
    struct doc_write_job *job;
    size_t used, size; /* of job->bytes */
    size_t max;        /* capacity, in writes */
    size_t cost;
    uint64_t numbers[]; /* line number of each write */
};

struct lines {
    /* Only the http thread uses these fields. */
    const char *doc;
    const struct caller *caller;
    bool has_author;
    struct node_id author;
    struct json_lines input;
    struct buf partial; /* the incomplete current line */
    bool is_too_long;   /* skip the rest of the current line */
    uint64_t number;    /* of the last line read */
    struct line_batch *batch;
    bool has_posted, has_ended;

    struct api *api;
    struct MHD_Connection *conn;
    pthread_mutex_t lock;
    int refs;          /* under the lock, as all that follows */
    size_t busy;       /* bytes of the batches in flight */
    bool is_suspended; /* suspended until busy <= wakes_at */
    size_t wakes_at;
    struct line_report report;
    enum err err; /* the first error of an entire batch */
    enum subject subject;
    bool is_limited; /* see struct doc_ref */
    struct errmsg em;
    struct decision denied;
};

/* ---- one line -----------------------------------------------------------
 *
 * Lines have their own parser because jansson needs over ten times the CPU time for
 * one. That would add a fifth to the cost of writing entries with values of 1 KiB, and
 * double it with values of 16 KiB. */

struct line_reader {
    const char *at, *end;
    uint8_t *output; /* the unused part of the output */
    struct errmsg *em;
    unsigned seen; /* a bit for each field */
};

/* FIELDS also stands for a field that is ignored. */
enum field { KEY, KEY_B64, VALUE, VALUE_B64, OMITTED, DELETE, PREFIX, FIELDS };

static const char *const names[FIELDS] = {
    [KEY] = "key",
    [KEY_B64] = "key_b64",
    [VALUE] = "value",
    [VALUE_B64] = "value_b64",
    [DELETE] = "delete",
    [PREFIX] = "prefix",
    [OMITTED] = "value_omitted",
};

static enum err reject_line(struct line_reader *r, const char *what)
{
    err_set(r->em, "%s", what);
    return ERR_PARSE;
}

static void skip_space(struct line_reader *r)
{
    while (r->at < r->end &&
           (*r->at == ' ' || *r->at == '\t' || *r->at == '\r'))
        r->at++;
}

/* Consume `c`, and any white space around it, if `c` is next. */
static bool consume_char(struct line_reader *r, char c)
{
    skip_space(r);
    if (r->at == r->end || *r->at != c)
        return false;
    r->at++;
    skip_space(r);
    return true;
}

static bool read_hex(struct line_reader *r, uint32_t *out)
{
    *out = 0;
    if (r->end - r->at < 4)
        return false;
    for (int i = 0; i < 4; i++) {
        int v = hex_value(*r->at++);

        if (v < 0)
            return false;
        *out = *out << 4 | (uint32_t)v;
    }
    return true;
}

/* Read the code point after "\u". Above U+FFFF it is written as a surrogate pair. */
static bool read_code(struct line_reader *r, uint32_t *out)
{
    uint32_t low;

    if (!read_hex(r, out) || (*out >= 0xdc00 && *out <= 0xdfff))
        return false;
    if (*out < 0xd800 || *out > 0xdfff)
        return true;
    if (r->end - r->at < 2 || r->at[0] != '\\' || r->at[1] != 'u')
        return false;
    r->at += 2;
    if (!read_hex(r, &low) || low < 0xdc00 || low > 0xdfff)
        return false;
    *out = 0x10000 + ((*out - 0xd800) << 10) + (low - 0xdc00);
    return true;
}

static size_t write_utf8(uint32_t code, uint8_t *out)
{
    size_t len = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
    static const uint8_t heads[] = {0, 0x00, 0xc0, 0xe0, 0xf0};

    for (size_t i = len - 1; i > 0; i--, code >>= 6)
        out[i] = (uint8_t)(0x80 | (code & 0x3f));
    out[0] = (uint8_t)(heads[len] | code);
    return len;
}

/* Read the escape sequence after a backslash. */
static bool read_escape(struct line_reader *r, uint8_t **to)
{
    static const char from[] = "\"\\/bfnrt", into[] = "\"\\/\b\f\n\r\t";
    const char *known;
    uint32_t code;

    if (r->at == r->end)
        return false;
    if (*r->at == 'u') {
        r->at++;
        if (!read_code(r, &code))
            return false;
        *to += write_utf8(code, *to);
        return true;
    }
    known = *r->at != '\0' ? strchr(from, *r->at) : NULL;
    if (known == NULL)
        return false;
    r->at++;
    *(*to)++ = (uint8_t)into[known - from];
    return true;
}

/* Count the following ASCII characters that need no decoding. */
static size_t count_plain(const struct line_reader *r)
{
    const char *at = r->at;

    while (at < r->end && *at >= ' ' && *at <= '~' && *at != '"' && *at != '\\')
        at++;
    return (size_t)(at - r->at);
}

/* Decode a string into the output buffer, without advancing the buffer. */
static enum err read_text(struct line_reader *r, struct slice *out)
{
    uint8_t *to = r->output;

    if (r->at == r->end || *r->at != '"')
        return reject_line(r, "a quoted string is required");
    r->at++;
    while (r->at < r->end && *r->at != '"') {
        size_t len = count_plain(r);

        if (len == 0)
            len = utf8_len(r->at, (size_t)(r->end - r->at));
        if (len == 0 || (uint8_t)*r->at < 0x20)
            return reject_line(r, "a string is not UTF-8, or contains an "
                                  "unescaped control character");
        if (*r->at == '\\') {
            r->at++;
            if (!read_escape(r, &to))
                return reject_line(
                    r, "a string contains an invalid escape sequence");
            continue;
        }
        memcpy(to, r->at, len);
        to += len;
        r->at += len;
    }
    if (r->at == r->end)
        return reject_line(r, "a string has no closing quote");
    r->at++;
    *out = (struct slice){r->output, (size_t)(to - r->output)};
    return ERR_OK;
}

static enum err read_json_flag(struct line_reader *r, bool *out)
{
    size_t left = (size_t)(r->end - r->at);

    *out = left >= 4 && memcmp(r->at, "true", 4) == 0;
    if (!*out && (left < 5 || memcmp(r->at, "false", 5) != 0))
        return reject_line(r, "delete and prefix must be true or false");
    r->at += *out ? 4 : 5;
    return ERR_OK;
}

static enum err read_bytes(struct line_reader *r, bool is_base64,
                           struct slice *out)
{
    enum err e = read_text(r, out);

    if (e == ERR_OK && is_base64 &&
        base64_parse((const char *)out->ptr, out->len, r->output, &out->len) !=
            ERR_OK)
        return reject_line(r, "a string is not valid base64");
    if (e == ERR_OK)
        r->output += out->len;
    return e;
}

/* Copy a JSON value without its white space into the output buffer, without advancing the buffer. */
static enum err read_json(struct line_reader *r, struct slice *out)
{
    struct json_scan scan = {0};

    for (size_t len = 0;; r->at++) {
        enum json_step step =
            json_scan_byte(&scan, r->at < r->end ? (uint8_t)*r->at : -1);

        *out = (struct slice){r->output, len};
        if (step == JSON_STEP_END)
            return ERR_OK;
        if (step == JSON_STEP_INVALID)
            return reject_line(r, ENTRY_VALUE_INVALID);
        if (step == JSON_STEP_KEEP)
            r->output[len++] = (uint8_t)*r->at;
    }
}

static enum err read_value(struct line_reader *r, struct slice *out)
{
    enum err e;

    if (r->at < r->end && *r->at == '"')
        return read_bytes(r, false, out);
    e = read_json(r, out);
    if (e == ERR_OK && out->ptr[0] == 'n')
        return reject_line(r, ENTRY_VALUE_NULL);
    r->output += out->len;
    return e;
}

static enum err read_name(struct line_reader *r, enum field *out)
{
    struct slice name;
    enum err e = read_text(r, &name);

    if (e != ERR_OK)
        return e;
    for (*out = 0; *out < FIELDS; (*out)++) {
        if (strlen(names[*out]) == name.len &&
            memcmp(names[*out], name.ptr, name.len) == 0)
            break;
    }
    if (*out == FIELDS)
        return entry_field_is_read_only(name)
                   ? ERR_OK
                   : reject_line(r, "the line has an unknown field");
    if ((r->seen & 1u << *out) != 0)
        return reject_line(r, "the line has a duplicate field");
    r->seen |= 1u << *out;
    return ERR_OK;
}

static enum err read_field(struct line_reader *r, struct doc_line *out)
{
    enum field f;
    enum err e = read_name(r, &f);

    if (e != ERR_OK)
        return e;
    if (!consume_char(r, ':'))
        return reject_line(r, "a colon is missing");
    switch (f) {
    case KEY:
    case KEY_B64:
        return read_bytes(r, f == KEY_B64, &out->key);
    case VALUE:
        return read_value(r, &out->value);
    case VALUE_B64:
        return read_bytes(r, true, &out->value);
    case OMITTED:
        return reject_line(r, ENTRY_VALUE_OMITTED);
    case FIELDS:
        return read_json(r, &(struct slice){0});
    case DELETE:
        return read_json_flag(r, &out->deletes);
    default:
        return read_json_flag(r, &out->may_remove);
    }
}

static enum err check_fields(struct line_reader *r, const struct doc_line *line)
{
    unsigned keys = r->seen & (1u << KEY | 1u << KEY_B64);
    unsigned values = r->seen & (1u << VALUE | 1u << VALUE_B64);

    if (keys == 0 || (keys & (keys - 1)) != 0)
        return reject_line(r,
                           "the line must have exactly one of key and key_b64");
    if ((values & (values - 1)) != 0 || (values != 0) == line->deletes)
        return reject_line(
            r, "the line must have exactly one of value, value_b64 and delete");
    return ERR_OK;
}

enum err doc_line_parse(const char *text, size_t len, uint8_t *output,
                        size_t *used, struct doc_line *out, struct errmsg *em)
{
    struct line_reader r = {
        .at = text, .end = text + len, .output = output, .em = em};
    struct doc_line line = {0};
    enum err e = ERR_OK;

    if (!consume_char(&r, '{'))
        return reject_line(&r, "the line must be a JSON object in UTF-8");
    do {
        e = read_field(&r, &line);
    } while (e == ERR_OK && consume_char(&r, ','));
    if (e == ERR_OK && !consume_char(&r, '}'))
        e = reject_line(&r, "a comma or the closing brace is missing");
    if (e == ERR_OK && r.at != r.end)
        e = reject_line(&r, "the line continues after the object");
    if (e == ERR_OK)
        e = check_fields(&r, &line);
    if (e != ERR_OK)
        return e;
    *used = (size_t)(r.output - output);
    *out = line;
    return ERR_OK;
}

/* ---- the report ---------------------------------------------------------*/

void line_report_fail(struct line_report *r, uint64_t line, enum problem p,
                      const char *detail)
{
    size_t at = r->errors_len;

    r->failed++;
    while (at > 0 && r->errors[at - 1].line > line)
        at--;
    if (at == LINE_ERRORS_MAX)
        return;
    if (r->errors_len == LINE_ERRORS_MAX)
        r->errors_len--;
    memmove(&r->errors[at + 1], &r->errors[at],
            (r->errors_len - at) * sizeof r->errors[0]);
    r->errors_len++;
    r->errors[at] = (struct line_error){.line = line, .problem = p};
    snprintf(r->errors[at].detail, sizeof r->errors[at].detail, "%s", detail);
}

static void report_failed_write(struct line_report *r, uint64_t line,
                                const struct doc_write *w)
{
    switch (w->err) {
    case ERR_NOT_FOUND:
        line_report_fail(r, line, PROBLEM_DOC_KEY_NOT_FOUND,
                         "the key does not exist");
        break;
    case ERR_RANGE:
        line_report_fail(r, line, PROBLEM_INVALID_REQUEST,
                         "the key is too long");
        break;
    case ERR_INVALID:
        line_report_fail(r, line, PROBLEM_DOC_VALUE_EMPTY,
                         "the value is empty");
        break;
    default:
        line_report_fail(r, line, problem_from_err(w->err, SUBJECT_DOC),
                         err_text(w->err));
        break;
    }
}

void line_report_add(struct line_report *r, const struct doc_write *writes,
                     const uint64_t *numbers, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (writes[i].err != ERR_OK)
            report_failed_write(r, numbers[i], &writes[i]);
        else if (writes[i].content == DOC_NOTHING)
            r->deleted++;
        else
            r->written++;
    }
}

static json_t *json_line_error(const struct line_error *e)
{
    return json_pack("{s:o, s:s, s:s}", "line", json_u64(e->line), "code",
                     problem_code(e->problem), "detail", e->detail);
}

json_t *line_report_json(const struct line_report *r, uint64_t lines)
{
    return json_pack("{s:o, s:o, s:o, s:o, s:o}", "lines", json_u64(lines),
                     "written", json_u64(r->written), "deleted",
                     json_u64(r->deleted), "failed", json_u64(r->failed),
                     "errors",
                     json_list(r->errors, r->errors_len, json_line_error));
}

/* ---- on the loop: a batch is written ------------------------------------*/

static void lines_unref(struct lines *l)
{
    int left;

    pthread_mutex_lock(&l->lock);
    left = --l->refs;
    pthread_mutex_unlock(&l->lock);
    if (left > 0)
        return;
    pthread_mutex_destroy(&l->lock);
    free(l);
}

static void batch_free(struct line_batch *b)
{
    if (b != NULL && b->job != NULL)
        job_unref(&b->job->job);
    free(b);
}

static void lines_free(void *state)
{
    struct lines *l = state;

    buf_clear(&l->partial);
    batch_free(l->batch);
    lines_unref(l);
}

/* The caller holds the lock. */
static void note_results(struct lines *l, const struct line_batch *b)
{
    const struct doc_write_job *w = b->job;

    if (w->is_settled)
        line_report_add(&l->report, w->writes, b->numbers, w->len);
    if (w->job.err == ERR_OK || l->err != ERR_OK)
        return;
    l->err = w->job.err;
    l->em = w->job.em;
    l->denied = w->job.denied;
    l->is_limited = w->ref.is_limited;
    l->subject = l->err == ERR_NOT_FOUND && w->ref.is_known ? SUBJECT_AUTHOR
                                                            : SUBJECT_DOC;
}

static void on_written(void *arg)
{
    struct http_job *job = arg;
    struct line_batch *b = job->owner;
    struct lines *l = b->lines;

    pthread_mutex_lock(&l->lock);
    note_results(l, b);
    l->busy -= b->cost;
    if (l->is_suspended && l->busy <= l->wakes_at) {
        l->is_suspended = false;
        api_resume(l->api, l->conn);
    }
    pthread_mutex_unlock(&l->lock);
    batch_free(b);
    lines_unref(l);
}

/* ---- http: batches ------------------------------------------------------*/

/* Start a batch for lines with a total of `bytes`, up to DOC_WRITE_MAX writes. */
static enum err begin_batch(struct lines *l, size_t bytes)
{
    size_t max = bytes / LINE_USUAL_BYTES + 1;
    struct line_batch *b;

    if (max > DOC_WRITE_MAX)
        max = DOC_WRITE_MAX;
    b = calloc(1, sizeof *b + max * sizeof b->numbers[0]);
    if (b == NULL)
        return ERR_NOMEM;
    l->batch = b;
    b->max = max;
    b->size = bytes + 2;
    b->cost = b->size + sizeof *b + sizeof *b->job +
              max * (sizeof b->numbers[0] + sizeof b->job->writes[0]);
    b->job = job_new(sizeof *b->job, doc_write_run, doc_write_release);
    if (b->job == NULL)
        return ERR_NOMEM;
    b->job->writes = calloc(max, sizeof b->job->writes[0]);
    b->job->bytes = malloc(b->size);
    if (b->job->writes == NULL || b->job->bytes == NULL)
        return ERR_NOMEM;
    doc_ref_init(&b->job->ref, l->doc);
    b->job->job.caller = *l->caller;
    b->job->has_author = l->has_author;
    b->job->author = l->author;
    return ERR_OK;
}

/* Post the current batch without waiting for its result. */
static void post_batch(struct lines *l)
{
    struct line_batch *b = l->batch;

    if (b == NULL)
        return;
    l->batch = NULL;
    l->has_posted = true;
    b->lines = l;
    b->job->job.owner = b;
    b->job->job.done = on_written;
    pthread_mutex_lock(&l->lock);
    l->refs++;
    l->busy += b->cost;
    pthread_mutex_unlock(&l->lock);
    daemon_post(api_daemon(l->api), &b->job->job);
}

/* Suspend the connection until at most `bytes` are in flight. Returns false if no wait
 * is needed, or if the node is stopping, in which case an error was replied. */
static bool wait_for(struct call *c, struct lines *l, size_t bytes)
{
    pthread_mutex_lock(&l->lock);
    l->wakes_at = bytes;
    l->is_suspended = l->busy > bytes && call_wait(c);
    pthread_mutex_unlock(&l->lock);
    return c->is_waiting;
}

/* ---- http: lines --------------------------------------------------------*/

static void fail_line(struct lines *l, enum problem p, const char *detail)
{
    pthread_mutex_lock(&l->lock);
    line_report_fail(&l->report, l->number, p, detail);
    pthread_mutex_unlock(&l->lock);
}

static void add_write(struct lines *l, const struct doc_line *line)
{
    struct line_batch *b = l->batch;

    b->numbers[b->job->len] = l->number;
    b->job->writes[b->job->len++] = (struct doc_write){
        .key = line->key,
        .content = line->deletes ? DOC_NOTHING : DOC_BYTES,
        .bytes = line->value,
        .may_remove = line->may_remove,
    };
    if (b->job->len == b->max)
        post_batch(l);
}

static bool is_blank(const char *text, size_t len)
{
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t' ||
                       text[len - 1] == '\r'))
        len--;
    return len == 0;
}

/* Process a complete line. `left` is the number of bytes that remain in the chunk. */
static enum err end_line(struct lines *l, const char *text, size_t len,
                         size_t left)
{
    struct errmsg em = {0};
    struct doc_line line;
    enum err e = ERR_OK;
    size_t used;

    l->number++;
    if (is_blank(text, len))
        return ERR_OK;
    if (l->batch != NULL && l->batch->size - l->batch->used < len + 2)
        post_batch(l);
    if (l->batch == NULL)
        e = begin_batch(l, len + left);
    if (e != ERR_OK)
        return e;
    if (doc_line_parse(text, len, l->batch->job->bytes + l->batch->used, &used,
                       &line, &em) != ERR_OK) {
        fail_line(l, PROBLEM_INVALID_REQUEST, em.text);
    } else if (line.value.len > STORE_INLINE_MAX) {
        fail_line(l, PROBLEM_TOO_LARGE,
                  "a value in a line must have at most 16384 bytes; write a "
                  "larger value with PUT");
    } else {
        l->batch->used += used;
        add_write(l, &line);
    }
    return ERR_OK;
}

/* Buffer the start of a line until the rest arrives, unless the line is too long. */
static enum err keep_part(struct lines *l, const char *text, size_t len)
{
    if (l->partial.len + len > LINE_MAX_BYTES) {
        l->is_too_long = true;
        l->partial.len = 0;
    }
    return l->is_too_long ? ERR_OK : buf_add(&l->partial, text, len);
}

/* Process the end of a line, whose start may have arrived in an earlier chunk. */
static enum err end_part(struct lines *l, const char *text, size_t len,
                         size_t left)
{
    enum err e = ERR_OK;

    if (l->partial.len == 0 && !l->is_too_long && len <= LINE_MAX_BYTES)
        return end_line(l, text, len, left);
    e = keep_part(l, text, len);
    if (e == ERR_OK && !l->is_too_long)
        e = end_line(l, (const char *)l->partial.ptr, l->partial.len, left);
    if (l->is_too_long) {
        l->number++;
        fail_line(l, PROBLEM_TOO_LARGE,
                  "the line is too long: a value may have at most 16384 bytes");
    }
    l->is_too_long = false;
    l->partial.len = 0;
    return e;
}

/* ---- http: the body -----------------------------------------------------*/

static bool has_failed(struct lines *l)
{
    bool failed;

    pthread_mutex_lock(&l->lock);
    failed = l->err != ERR_OK;
    pthread_mutex_unlock(&l->lock);
    return failed;
}

/* No batch may be in flight. */
static void reply_report(struct call *c, const struct lines *l)
{
    const struct line_report *r = &l->report;
    json_t *report;

    if (l->denied.verdict != ACL_ALLOWED) {
        reply_denied(c, l->denied);
        return;
    }
    if (l->err == ERR_ACCESS && l->is_limited) {
        reply_consumer(c, DOC_CONSUMER_ACTION);
        return;
    }
    report = line_report_json(r, l->number);
    if (l->err != ERR_OK)
        reply_problem_with(
            c, problem_from_err(l->err, l->subject), report, "%.255s: %s",
            l->doc, l->em.text[0] != '\0' ? l->em.text : err_text(l->err));
    else if (r->failed > 0)
        reply_problem_with(c, PROBLEM_DOC_LINES_FAILED, report,
                           "%" PRIu64 " of %" PRIu64
                           " %s failed; the first is %s %" PRIu64 ": %s",
                           r->failed, l->number,
                           l->input.is_list ? "entries" : "lines",
                           l->input.is_list ? "entry" : "line",
                           r->errors[0].line, r->errors[0].detail);
    else
        reply_json(c, 200, report);
}

/* Process the next bytes of the body. */
static enum err read_lines(struct lines *l, struct slice in, bool is_last)
{
    char text[CONVERT_BYTES];
    enum err e = ERR_OK;
    size_t len;

    while (e == ERR_OK &&
           (len = json_lines_convert(&l->input, &in, is_last, (uint8_t *)text,
                                     sizeof text)) > 0) {
        for (size_t at = 0; at < len && e == ERR_OK;) {
            const char *end = memchr(text + at, '\n', len - at);
            size_t to = end != NULL ? (size_t)(end - text) : len;

            e = end != NULL ? end_part(l, text + at, to - at, len - to + in.len)
                            : keep_part(l, text + at, to - at);
            at = to + 1;
        }
    }
    return e;
}

static size_t take(struct call *c, const char *bytes, size_t len)
{
    struct lines *l = c->state;
    bool failed = has_failed(l);
    enum err e = ERR_OK;

    if (wait_for(c, l, failed ? 0 : BUSY_BYTES))
        return 0;
    if (failed && c->response == NULL)
        reply_report(c, l);
    if (c->response == NULL)
        e = read_lines(l, (struct slice){(const uint8_t *)bytes, len}, false);
    post_batch(l);
    if (e != ERR_OK)
        reply_err(c, e, SUBJECT_NODE, NULL);
    return len;
}

static enum err end_input(struct lines *l)
{
    enum err e = read_lines(l, (struct slice){0}, true);

    l->has_ended = true;
    if (e == ERR_OK && json_lines_is_open(&l->input)) {
        l->number++;
        fail_line(l, PROBLEM_INVALID_REQUEST, ENTRY_LIST_OPEN);
    } else if (e == ERR_OK && (l->partial.len > 0 || l->is_too_long)) {
        e = end_part(l, "", 0, 0);
    }
    return e;
}

/* Runs again after each wait. */
static void end(struct call *c)
{
    struct lines *l = c->state;
    enum err e = l->has_ended ? ERR_OK : end_input(l);

    /* If the body had no lines, post an empty batch to check that the document exists. */
    if (e == ERR_OK && !l->has_posted && l->batch == NULL)
        e = begin_batch(l, 0);
    if (e != ERR_OK) {
        reply_err(c, e, SUBJECT_NODE, NULL);
        return;
    }
    post_batch(l);
    if (!wait_for(c, l, 0) && c->response == NULL)
        reply_report(c, l);
}

void handle_doc_lines(struct call *c)
{
    struct lines *l;

    if (!upload_is_welcome(c))
        return;
    l = call_state(c, sizeof *l, lines_free);
    if (l == NULL)
        return;
    l->api = c->api;
    l->conn = c->conn;
    l->doc = c->args[0];
    l->caller = &c->caller;
    l->refs = 1;
    pthread_mutex_init(&l->lock, NULL);
    buf_init(&l->partial, LINE_MAX_BYTES);
    c->take = take;
    c->end = end;
    (void)read_author(c, &l->has_author, &l->author);
}

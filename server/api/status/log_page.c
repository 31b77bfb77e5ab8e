#include "server/api/status/log_page.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "crypto/hash.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/logs/collect.h"
#include "server/logs/own_log.h"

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

bool log_filter_passes(const struct log_filter *f, const struct log_entry *e)
{
    return e->level >= f->level &&
           (f->subject < 0 || e->subject == (enum log_subject)f->subject) &&
           strcasestr(e->text, f->text) != NULL && may_read(&f->reader, e);
}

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

json_t *json_log_entry(struct log_entry *e)
{
    json_t *request_id = json_request_id(e);
    bool is_known = e->subject < LOG_SUBJECT_COUNT;

    return json_pack("{s:o, s:o, s:s, s:s, s:o, s:o}", "seq",
                     json_u64(e->number), "time", json_time(e->wall_ms),
                     "level", log_level_name(e->level), "subject",
                     log_subject_name(is_known ? e->subject : LOG_BASE), "text",
                     json_log_text(e->text), "request_id", request_id);
}

static bool add_entry(struct log_entry *e, void *arg)
{
    struct log_page *p = arg;
    bool is_match = log_filter_passes(&p->filter, e);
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

bool log_page_fill(struct log_page *p, const struct own_log *own,
                   const struct shipped_lines *shipped, struct line_range range)
{
    enum err e;

    p->is_forward = range.is_forward;
    p->next = range.is_forward ? range.id : 0;
    p->items = json_array();
    if (shipped != NULL) {
        shipped_walk(shipped, range, add_shipped_line, p);
        return true;
    }
    e = own_log_walk(own, range, p->filter.level, add_entry, p);
    p->is_lost = range.is_forward && own_log_has_gap(own, range.id);
    return e == ERR_OK ||
           (!range.is_forward && range.id == LINES_NEWEST_FIRST.id);
}

bool read_log_filter(struct call *c, struct log_filter *out)
{
    const char *levels[LOG_OFF], *subject = uri_param(&c->uri, "subject");
    const char *text = uri_param(&c->uri, "text");
    struct hash hash;
    int level;

    for (int i = 0; i < LOG_OFF; i++)
        levels[i] = log_level_name((enum log_level)i);
    if (!read_enum(c, "level", levels, LOG_OFF, &level))
        return false;
    *out = (struct log_filter){
        .level = (enum log_level)level, .subject = -1, .reader = c->caller};
    if (text != NULL &&
        snprintf(out->text, sizeof out->text, "%s", text) > LOG_FILTER_TEXT_MAX)
        return refuse_param(c, "text", "the text must not exceed %d bytes",
                            LOG_FILTER_TEXT_MAX);
    /* Log lines abbreviate hashes and node ids. */
    if (hash_parse(out->text, &hash) == ERR_OK)
        hash_format_short(&hash, out->text);
    for (int i = 0; i < LOG_SUBJECT_COUNT && subject != NULL; i++)
        if (strcmp(subject, log_subject_name((enum log_subject)i)) == 0)
            out->subject = i;
    if (subject == NULL || out->subject >= 0)
        return true;
    return refuse_param(c, "subject", "unknown log subject '%.40s'", subject);
}

json_t *json_log_subjects(void)
{
    json_t *out = json_array();

    for (int i = 0; i < LOG_SUBJECT_COUNT; i++)
        out =
            json_push(out, json_string(log_subject_name((enum log_subject)i)));
    return out;
}

#include "server/api/status/log_merge.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "server/api/status/log_page.h"
#include "server/http/json.h"

/* A node that is no longer listed may return, so a cursor keeps its entry up to this length. */
#define CURSOR_KEPT_MAX 400

struct merged_line {
    /* The time of the line, clamped so that the lines of a node stay in order even if its clock was
     * set back. */
    uint64_t sort_ms;
    uint64_t number;
    struct log_source *source;
    json_t *item;
};

enum err log_merge_init(struct log_merge *m)
{
    m->lines = calloc(m->limit + 1, sizeof *m->lines);
    for (size_t i = 0; i < m->sources_len; i++) {
        struct log_source *s = &m->sources[i];

        s->has_bounds = !m->is_at_end;
        s->low = s->high = log_cursor_take(&m->start, &s->id);
        s->sort_ms = m->start.is_forward ? 0 : UINT64_MAX;
    }
    return m->lines != NULL ? ERR_OK : ERR_NOMEM;
}

void log_merge_clear(struct log_merge *m)
{
    while (m->len > 0)
        json_decref(m->lines[--m->len].item);
    free(m->lines);
    m->lines = NULL;
}

/* ---- the page -----------------------------------------------------------*/

static bool keeps_oldest(const struct log_merge *m)
{
    return m->start.is_forward || m->tail > 0;
}

static bool precedes(const struct merged_line *a, const struct merged_line *b)
{
    if (a->sort_ms != b->sort_ms)
        return a->sort_ms < b->sort_ms;
    return a->source != b->source ? a->source < b->source
                                  : a->number < b->number;
}

/* Leave the line to the adjacent page. */
static void drop_line(const struct log_merge *m, struct merged_line *line)
{
    struct log_source *s = line->source;

    s->is_cut = true;
    if (keeps_oldest(m))
        s->high = min_u64(s->high, line->number - 1);
    else
        s->low = max_u64(s->low, line->number);
    json_decref(line->item);
}

static void insert_line(struct log_merge *m, const struct merged_line *line)
{
    size_t at = m->len;

    while (at > 0 && precedes(line, &m->lines[at - 1]))
        at--;
    memmove(&m->lines[at + 1], &m->lines[at], (m->len - at) * sizeof *line);
    m->lines[at] = *line;
    if (m->len < m->limit) {
        m->len++;
    } else if (keeps_oldest(m)) {
        drop_line(m, &m->lines[m->len]);
    } else {
        drop_line(m, &m->lines[0]);
        memmove(m->lines, &m->lines[1], m->len * sizeof *line);
    }
}

/* ---- queries ------------------------------------------------------------*/

static size_t count_wanted(const struct log_merge *m,
                           const struct log_source *s)
{
    return (m->tail > 0 ? m->tail : m->limit) - s->lines_read;
}

bool log_merge_query(const struct log_merge *m, const struct log_source *s,
                     struct log_query *out)
{
    if (s->is_exhausted || count_wanted(m, s) == 0 ||
        (s->is_cut && m->tail == 0) ||
        (!m->start.is_forward && s->has_bounds && s->low == 0))
        return false;
    out->limit = min_u64(count_wanted(m, s), LOG_MERGE_BATCH);
    /* A node takes `since=0` as a request for its latest lines. */
    if (m->start.is_forward)
        out->range = (struct line_range){true, max_u64(s->high, 1)};
    else if (!s->has_bounds)
        out->range = LINES_NEWEST_FIRST;
    else
        out->range = (struct line_range){false, s->low + 1};
    return true;
}

/* ---- responses ----------------------------------------------------------*/

static uint64_t number_of(const json_t *item)
{
    return (uint64_t)json_integer_value(json_object_get(item, "seq"));
}

/* The subject of a later version becomes LOG_SUBJECT_COUNT. */
static bool read_item(const json_t *item, struct log_entry *out)
{
    const char *time, *level, *subject, *text;
    struct moment moment;

    if (json_unpack((json_t *)item, "{s:s, s:s, s:s, s:s}", "time", &time,
                    "level", &level, "subject", &subject, "text", &text) != 0 ||
        !moment_parse(time, &moment))
        return false;
    out->number = number_of(item);
    out->wall_ms = moment_ms(moment);
    out->level = LOG_DEBUG;
    while (out->level < LOG_OFF &&
           strcmp(level, log_level_name(out->level)) != 0)
        out->level++;
    out->subject = LOG_BASE;
    while (out->subject < LOG_SUBJECT_COUNT &&
           strcmp(subject, log_subject_name(out->subject)) != 0)
        out->subject++;
    snprintf(out->text, sizeof out->text, "%s", text);
    return out->level != LOG_OFF && out->wall_ms > 0 &&
           out->wall_ms <= LOG_NUMBER_MAX;
}

static bool is_valid_response(const struct log_query *q, const json_t *items,
                              uint64_t next)
{
    struct log_entry entry;
    uint64_t last = 0;

    if (!json_is_array(items) || json_array_size(items) > q->limit)
        return false;
    for (size_t i = 0; i < json_array_size(items); i++) {
        if (!read_item(json_array_get(items, i), &entry) ||
            entry.number <= last || !line_is_in(q->range, entry.number))
            return false;
        last = entry.number;
    }
    return last <= next && next <= LOG_NUMBER_MAX;
}

/* Add the items in the direction of the merge. */
static enum err add_items(struct log_merge *m, struct log_source *s,
                          const json_t *items)
{
    bool is_forward = m->start.is_forward;
    size_t len = json_array_size(items);
    struct log_entry entry;

    for (size_t i = 0; i < len; i++) {
        json_t *item;

        if (!read_item(json_array_get(items, is_forward ? i : len - 1 - i),
                       &entry))
            return ERR_PROTO;
        item = json_put(json_log_entry(&entry), "node", json_string(s->name));
        item = json_put(item, "node_id", json_node_id(&s->id));
        if (item == NULL)
            return ERR_NOMEM;
        s->sort_ms = is_forward ? max_u64(s->sort_ms, entry.wall_ms)
                                : min_u64(s->sort_ms, entry.wall_ms);
        s->lines_read++;
        insert_line(m,
                    &(struct merged_line){s->sort_ms, entry.number, s, item});
    }
    return ERR_OK;
}

enum err log_merge_add(struct log_merge *m, struct log_source *s,
                       const struct log_query *q, const json_t *response)
{
    const json_t *items = json_object_get(response, "items");
    uint64_t next =
        (uint64_t)json_integer_value(json_object_get(response, "next"));

    if (!is_valid_response(q, items, next))
        return ERR_PROTO;
    s->has_response = true;
    /* The lines of a source that was cut in the meantime all belong to the adjacent page. */
    if (s->is_cut && m->tail == 0)
        return ERR_OK;
    s->is_exhausted = json_array_size(items) < q->limit;
    if (m->start.is_forward) {
        m->is_lost |=
            s->high > 0 && json_is_true(json_object_get(response, "lost"));
        s->high = max_u64(s->high, next);
    } else {
        if (!s->has_bounds)
            s->high = next;
        s->has_bounds |= next > 0;
        s->low = s->is_exhausted ? 0 : number_of(json_array_get(items, 0)) - 1;
    }
    return add_items(m, s, items);
}

/* ---- the result ---------------------------------------------------------*/

static json_t *json_cursor(const struct log_merge *m, bool is_forward)
{
    struct log_cursor c = {.is_forward = is_forward, .base = m->start.base};
    enum err e = ERR_OK;
    json_t *out;
    char *text;

    for (size_t i = 0; i < m->sources_len && e == ERR_OK; i++) {
        const struct log_source *s = &m->sources[i];
        uint64_t number = is_forward ? s->high : s->low;

        e = log_cursor_add(&c, s->id.b, s->has_bounds ? number : c.base);
    }
    for (size_t i = 0;
         i < m->start.len && c.len < CURSOR_KEPT_MAX && e == ERR_OK; i++)
        e = log_cursor_add(&c, m->start.at[i].key, m->start.at[i].number);
    text = e == ERR_OK ? log_cursor_format(&c) : NULL;
    out = json_string(text);
    free(text);
    return out;
}

json_t *log_merge_finish(struct log_merge *m, uint64_t now_ms, bool *has_newer)
{
    json_t *items = json_array();
    bool has_older = false;
    uint64_t next;

    /* A node that has not reported the end of its log continues at the start of this page. */
    if (m->is_at_end)
        m->start.base =
            m->len > 0 ? min_u64(m->lines[0].sort_ms - 1, now_ms) : now_ms;
    next = m->len > 0 ? 0 : m->start.base;
    for (size_t i = 0; i < m->len; i++) {
        items = json_push(items, json_incref(m->lines[i].item));
        next = max_u64(next, m->lines[i].number);
    }
    *has_newer = false;
    for (size_t i = 0; i < m->sources_len; i++) {
        const struct log_source *s = &m->sources[i];

        if (!s->has_response)
            continue;
        has_older |= s->low > 0;
        *has_newer |= (keeps_oldest(m) && s->is_cut) ||
                      (m->start.is_forward && !s->is_exhausted);
    }
    return json_pack("{s:o, s:b, s:o, s:o, s:o}", "items", items, "lost",
                     (int)m->is_lost, "next", json_u64(next), "previous_cursor",
                     has_older ? json_cursor(m, false) : json_null(),
                     "next_cursor", json_cursor(m, true));
}

#include "server/api/status/log_merge.h"

#include <stdlib.h>
#include <string.h>

#include "server/http/json.h"
#include "test.h"

#define NOW_MS UINT64_C(1790000000000)
#define NODES 5
#define LINES 500

/* Node 0 and 1 have equal times, 2 is a day behind, 3 logs in bursts, and the clock of 4 is set
 * back again and again. All ids have the same key in a cursor. */
static uint64_t number_at(size_t node, size_t line)
{
    if (node == 3)
        return NOW_MS - 9000000 + line / 200 * 3000000 + line;
    return NOW_MS + line * 7 - (node == 2 ? 86400000 : 0);
}

static json_t *json_line_at(size_t node, size_t line)
{
    uint64_t number = number_at(node, line);

    return json_pack(
        "{s:o, s:o, s:s, s:s, s:o}", "seq", json_u64(number), "time",
        json_time(number - (node == 4 ? line % 9 * 50 : 0)), "level", "info",
        "subject", "node", "text", json_sprintf("%zu", node * LINES + line));
}

static json_t *respond(size_t node, const struct log_query *q)
{
    json_t *items = json_array();
    uint64_t next = q->range.is_forward ? q->range.id : 0;

    for (size_t i = 0; i < LINES && json_array_size(items) < q->limit; i++) {
        size_t line = q->range.is_forward ? i : LINES - 1 - i;

        if (!line_is_in(q->range, number_at(node, line)))
            continue;
        if (number_at(node, line) > next)
            next = number_at(node, line);
        json_array_insert_new(items,
                              q->range.is_forward ? json_array_size(items) : 0,
                              json_line_at(node, line));
    }
    return json_pack("{s:o, s:o}", "items", items, "next", json_u64(next));
}

struct merge_walk {
    size_t limit, tail;
    size_t pages;
    unsigned seen[NODES * LINES];
};

/* On the first pages, one node after another fails after a single response, or without any. */
static json_t *read_page(struct merge_walk *w, const char *cursor)
{
    struct log_source sources[NODES] = {0};
    struct log_merge m = {.limit = w->limit,
                          .is_at_end = cursor == NULL,
                          .tail = cursor == NULL ? w->tail : 0,
                          .sources = sources,
                          .sources_len = NODES};
    bool has_newer;
    json_t *page;

    CHECK(cursor == NULL || log_cursor_parse(cursor, &m.start));
    for (size_t i = 0; i < NODES; i++) {
        sources[i].id.b[31] = (uint8_t)i;
        sources[i].name = "node";
    }
    CHECK_OK(log_merge_init(&m));
    for (size_t i = 0; i < NODES; i++) {
        size_t left = w->tail == 0 && w->pages == i ? i % 2 : 200;
        struct log_query q;

        for (; left > 0 && log_merge_query(&m, &sources[i], &q); left--) {
            json_t *response = respond(i, &q);

            CHECK_OK(log_merge_add(&m, &sources[i], &q, response));
            json_decref(response);
        }
    }
    page = log_merge_finish(&m, NOW_MS + 5000, &has_newer);
    log_merge_clear(&m);
    w->pages++;
    return page;
}

static size_t count_lines(struct merge_walk *w, const json_t *page)
{
    const json_t *items = json_object_get(page, "items"), *item;
    size_t i;

    CHECK(json_array_size(items) <= w->limit);
    json_array_foreach(items, i, item)
    {
        const char *text = json_string_value(json_object_get(item, "text"));

        w->seen[strtoul(text, NULL, 10)]++;
    }
    return json_array_size(items);
}

static void follow_cursor(struct merge_walk *w, json_t *page, const char *name)
{
    size_t len = 1;

    json_incref(page);
    while ((len > 0 || w->pages <= NODES) &&
           json_is_string(json_object_get(page, name))) {
        json_t *next =
            read_page(w, json_string_value(json_object_get(page, name)));

        json_decref(page);
        page = next;
        len = count_lines(w, page);
    }
    json_decref(page);
}

TEST(log_merge, both_cursors_together_return_each_line_once)
{
    static const size_t limits[] = {97, LOG_MERGE_BATCH, 400};

    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        struct merge_walk w = {.limit = limits[i]};
        json_t *first = read_page(&w, NULL);

        CHECK_EQ_U64(count_lines(&w, first), w.limit);
        follow_cursor(&w, first, "previous_cursor");
        w.pages = 0;
        follow_cursor(&w, first, "next_cursor");
        json_decref(first);
        for (size_t line = 0; line < (size_t)NODES * LINES; line++)
            CHECK_EQ_U64(w.seen[line], 1);
    }
}

TEST(log_merge, a_tail_has_the_latest_lines_of_each_node)
{
    struct merge_walk w = {.limit = 300, .tail = 250};
    json_t *first = read_page(&w, NULL);

    count_lines(&w, first);
    follow_cursor(&w, first, "next_cursor");
    json_decref(first);
    for (size_t line = 0; line < (size_t)NODES * LINES; line++)
        CHECK_EQ_U64(w.seen[line], line % LINES >= LINES - w.tail);
}

TEST(log_merge, a_cursor_of_300_nodes_fits_into_a_url)
{
    static struct log_cursor c = {.base = NOW_MS}, parsed;
    struct node_id id = {0};
    char *text;

    for (size_t i = 0; i < 300; i++) {
        memcpy(id.b, &i, sizeof i);
        CHECK_OK(log_cursor_add(&c, id.b, LOG_NUMBER_MAX - i));
    }
    text = log_cursor_format(&c);
    CHECK(strlen(text) <= 4500);
    CHECK(log_cursor_parse(text, &parsed));
    CHECK_EQ_U64(log_cursor_take(&parsed, &id), LOG_NUMBER_MAX - 299);
    CHECK_EQ_U64(log_cursor_take(&parsed, &id), NOW_MS);
    free(text);
}

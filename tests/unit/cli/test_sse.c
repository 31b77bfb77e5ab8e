#include <stdio.h>
#include <string.h>

#include "base/event_types.h"
#include "cli/cmd/events.h"
#include "test.h"

/* Events as "type|id|data;" */
struct seen {
    char text[1024];
};

static enum err note(const struct sse_event *ev, void *arg)
{
    struct seen *s = arg;
    size_t len = strlen(s->text);

    snprintf(s->text + len, sizeof s->text - len, "%s|%s|%s;", ev->type, ev->id,
             ev->data);
    return ERR_OK;
}

/* Feed in pieces of `step` bytes. */
static void check_in_steps(const char *stream, size_t len, size_t step,
                           const char *want)
{
    struct seen seen = {""};
    struct sse_parser s;

    sse_init(&s);
    for (size_t at = 0; at < len; at += step) {
        size_t n = len - at < step ? len - at : step;

        CHECK_OK(sse_feed(&s, stream + at, n, note, &seen));
    }
    sse_clear(&s);
    CHECK_STR(seen.text, want);
}

static void check(const char *stream, const char *want)
{
    for (size_t step = 1; step <= strlen(stream); step++)
        check_in_steps(stream, strlen(stream), step, want);
}

TEST(sse, event_with_type_id_and_data)
{
    check("id: 7\nevent: progress\ndata: {\"a\":1}\n\n",
          "progress|7|{\"a\":1};");
}

TEST(sse, lines_end_by_lf_crlf_or_cr)
{
    check("data: a\n\ndata: b\r\n\r\ndata: c\r\r",
          "message||a;message||b;message||c;");
}

TEST(sse, data_lines_are_joined_by_lf)
{
    check("data: a\ndata\ndata:  b\n\n", "message||a\n\n b;");
}

TEST(sse, comments_unknown_fields_and_empty_events_change_nothing)
{
    check(": beat\n\nfoo: bar\n\nevent: x\n\ndata: 1\n\n", "message||1;");
}

TEST(sse, id_holds_until_another_comes)
{
    check("id: 1\ndata: a\n\ndata: b\n\nid\ndata: c\n\n",
          "message|1|a;message|1|b;message||c;");
}

TEST(sse, byte_order_mark_only_at_the_start)
{
    check("\xef\xbb\xbf"
          "data: a\n\n\xef\xbb\xbf"
          "data: b\n\n",
          "message||a;");
}

TEST(sse, event_cut_off_by_the_end_is_dropped)
{
    check("data: a\n\ndata: b\n", "message||a;");
}

TEST(sse, id_with_nul_is_ignored)
{
    static const char stream[] = "id: 5\nid: 1\0002\ndata: a\n\n";

    check_in_steps(stream, sizeof stream - 1, 3, "message|5|a;");
}

TEST(sse, restart_drops_the_half_event_and_keeps_the_id)
{
    struct seen seen = {""};
    struct sse_parser s;

    sse_init(&s);
    CHECK_OK(sse_feed(&s, "id: 4\ndata: a\n\ndata: lost", 24, note, &seen));
    sse_restart(&s);
    CHECK_STR(sse_last_id(&s), "4");
    CHECK_OK(sse_feed(&s, "data: b\n\n", 9, note, &seen));
    CHECK_STR(seen.text, "message|4|a;message|4|b;");
    sse_clear(&s);
}

TEST(sse, stream_resumes_before_an_event_that_was_cut_off)
{
    static const char stream[] = "id: 4\ndata: a\n\nid: 5\ndata: b\n\n";
    const size_t first_len = strlen("id: 4\ndata: a\n\n");

    for (size_t cut = 0; cut < strlen(stream); cut++) {
        bool has_first = cut >= first_len;
        struct seen seen = {""};
        struct sse_parser s;

        sse_init(&s);
        CHECK_OK(sse_feed(&s, stream, cut, note, &seen));
        CHECK_STR(sse_last_id(&s), has_first ? "4" : "");
        /* A heartbeat on the next connection must not confirm the lost id. */
        sse_restart(&s);
        CHECK_OK(sse_feed(&s, ": beat\n\n", 8, note, &seen));
        CHECK_STR(sse_last_id(&s), has_first ? "4" : "");
        sse_clear(&s);
    }
}

TEST(sse, id_without_data_moves_the_position)
{
    struct seen seen = {""};
    struct sse_parser s;

    sse_init(&s);
    CHECK_OK(sse_feed(&s, "id: 9\n\n", 7, note, &seen));
    CHECK_STR(sse_last_id(&s), "9");
    CHECK_STR(seen.text, "");
    sse_clear(&s);
}

TEST(sse, status_comment_is_bounded_and_ends_with_its_connection)
{
    struct seen seen = {""};
    struct sse_parser s;

    sse_init(&s);
    CHECK_OK(
        sse_feed(&s, ": status stale\n\n: still here\n\n", 30, note, &seen));
    CHECK(strcmp(s.status, "stale") == 0);
    CHECK_OK(sse_feed(&s, ": status 012345678901234567890123456789\n", 40, note,
                      &seen));
    CHECK_EQ_U64(strlen(s.status), sizeof s.status - 1);
    sse_restart(&s);
    CHECK_EQ_U64(strlen(s.status), 0);
    sse_clear(&s);
}

TEST(sse, line_without_end_is_refused_at_the_ceiling)
{
    static char piece[64 * 1024];
    struct seen seen = {""};
    enum err e = ERR_OK;
    struct sse_parser s;
    size_t fed = 0;

    memset(piece, 'x', sizeof piece);
    sse_init(&s);
    while (e == ERR_OK && fed < 2 * SSE_MAX_LINE) {
        e = sse_feed(&s, piece, sizeof piece, note, &seen);
        fed += sizeof piece;
    }
    CHECK_ERR(e, ERR_TOO_LARGE);
    sse_clear(&s);
}

static enum err refuse(const struct sse_event *ev, void *arg)
{
    return ERR_CLOSED;
}

TEST(sse, refusal_of_the_reader_ends_the_feeding)
{
    struct sse_parser s;

    sse_init(&s);
    CHECK_ERR(sse_feed(&s, "data: a\n\ndata: b\n\n", 18, refuse, NULL),
              ERR_CLOSED);
    sse_clear(&s);
}

TEST(sse, every_event_type_has_a_formatter)
{
    for (enum event_type t = 0; t < EVENT_TYPE_COUNT; t++)
        CHECK(events_find_formatter(event_type_name(t)) != NULL);
}

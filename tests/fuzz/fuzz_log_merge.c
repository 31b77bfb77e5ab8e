/* links: firn_server_api */
/* The cursor of the merged log, and the responses of members. A page never exceeds its limit, and
 * its cursors are valid whatever the members respond.
 *
 * Input: a JSON array of a cursor, followed by the responses. The first page has no cursor. */
#include "fuzz.h"
#include "server/api/status/log_merge.h"

static void merge_responses(const json_t *input, size_t tail)
{
    const char *cursor = json_string_value(json_array_get(input, 0));
    struct log_source sources[] = {{.id.b = {1}, .name = "a"},
                                   {.id.b = {2}, .name = "b"}};
    struct log_merge m = {.limit = 3,
                          .is_at_end = cursor == NULL,
                          .tail = cursor == NULL ? tail : 0,
                          .sources = sources,
                          .sources_len = 2};
    struct log_query q;
    bool has_newer;
    json_t *page;

    if (cursor != NULL && !log_cursor_parse(cursor, &m.start))
        return;
    REQUIRE_OK(log_merge_init(&m));
    for (size_t i = 1; i < json_array_size(input); i++)
        if (log_merge_query(&m, &sources[i % 2], &q))
            REQUIRE(log_merge_add(&m, &sources[i % 2], &q,
                                  json_array_get(input, i)) != ERR_NOMEM);
    page = log_merge_finish(&m, 1000, &has_newer);
    REQUIRE(page != NULL);
    REQUIRE(json_array_size(json_object_get(page, "items")) <= m.limit);
    for (size_t i = 0; i < 2; i++) {
        cursor = json_string_value(
            json_object_get(page, i ? "previous_cursor" : "next_cursor"));
        REQUIRE(cursor == NULL || log_cursor_parse(cursor, &m.start));
    }
    json_decref(page);
    log_merge_clear(&m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    json_t *input = json_loadb((const char *)data, len, 0, NULL);

    merge_responses(input, 0);
    merge_responses(input, 4);
    json_decref(input);
    return 0;
}

#include "server/api/docs/entry_lines.h"

#include <stdlib.h>
#include <string.h>

#include "test.h"

static struct line_report r;

static const char *json(void)
{
    static char text[512];
    json_t *doc = line_report_json(&r, 9);
    char *all = json_dumps(doc, JSON_COMPACT);

    snprintf(text, sizeof text, "%s", all);
    free(all);
    json_decref(doc);
    return text;
}

TEST(line_report, results_are_counted_and_failures_explained)
{
    static const struct doc_write writes[] = {
        {.err = ERR_OK},
        {.err = ERR_OK, .content = DOC_NOTHING},
        {.err = ERR_NOT_FOUND, .content = DOC_NOTHING},
    };
    static const uint64_t numbers[] = {1, 2, 5};

    r = (struct line_report){0};
    line_report_fail(&r, 7, PROBLEM_INVALID_REQUEST, "what");
    line_report_add(&r, writes, numbers, 3);
    CHECK_STR(json(),
              "{\"lines\":9,\"written\":1,\"deleted\":1,\"failed\":2,"
              "\"errors\":[{\"line\":5,\"code\":\"doc_key_not_found\","
              "\"detail\":\"the key does not exist\"},{\"line\":7,\"code\":"
              "\"invalid_request\",\"detail\":\"what\"}]}");
}

TEST(line_report, the_first_failures_are_kept_in_whatever_order_they_come)
{
    r = (struct line_report){0};
    for (uint64_t line = 1000; line > 0; line--)
        line_report_fail(&r, line, PROBLEM_INTERNAL, "x");
    line_report_fail(&r, 500, PROBLEM_INTERNAL, "x");
    CHECK_EQ_U64(r.failed, 1001);
    CHECK_EQ_U64(r.errors_len, LINE_ERRORS_MAX);
    for (size_t i = 0; i < LINE_ERRORS_MAX; i++)
        CHECK_EQ_U64(r.errors[i].line, i + 1);
}
